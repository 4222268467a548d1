/* records.h: sorts records that are already almost in order. */
#ifndef ASSAY_CHECKER_COMMON_RECORDS_H
#define ASSAY_CHECKER_COMMON_RECORDS_H

#include <stddef.h>
#include <stdint.h>

struct sort_record {
  uint32_t group, number;
  uint64_t key;
};

/* Sorts by group, then key, then number. It is fast if each group is almost sorted already. Frees `records`
 * and returns a new array that the caller frees. All groups must be less than `group_count`. */
struct sort_record *records_sort(struct sort_record *records, uint32_t count, uint32_t group_count);

/* Sorts numbers in place by key, then by number. The key of n is `stride` * n bytes after `keys`. */
void numbers_sort(uint32_t *numbers, uint32_t count, const uint32_t *keys, size_t stride);
/* Returns the numbers below `count`, sorted in the same way by keys[number]. The caller frees them. */
uint32_t *numbers_by_key(const uint32_t *keys, uint32_t count);

#endif
