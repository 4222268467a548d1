/* number_list.h: a growing array of numbers. */
#ifndef ASSAY_CHECKER_COMMON_NUMBER_LIST_H
#define ASSAY_CHECKER_COMMON_NUMBER_LIST_H

#include "base/base.h"

/* A zeroed struct is empty. The owner frees `items`. */
struct numbers {
  uint32_t *items;
  uint32_t count, capacity;
};

static inline void numbers_add(struct numbers *numbers, uint32_t number) {
  ARRAY_MAKE_ROOM(numbers->items, numbers->count, numbers->capacity);
  numbers->items[numbers->count++] = number;
}

#endif
