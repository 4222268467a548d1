#include "checker/common/records.h"

#include <stdlib.h>

#include "base/base.h"

static int compare_records(const void *x, const void *y) {
  const struct sort_record *a = x, *b = y;
  if (a->group != b->group)
    return COMPARE(a->group, b->group);
  return COMPARE(a->key, b->key) ?: COMPARE(a->number, b->number);
}

#define MOVES_OF_RECORD 32u /* average moves per record at which insertion sort falls back to qsort() */

static void insert_each(struct sort_record *records, uint32_t count) {
  uint64_t moves = 0;
  for (uint32_t i = 1; i < count; i++) {
    const struct sort_record moving = records[i];
    uint32_t j = i;
    for (; j > 0 && compare_records(&records[j - 1], &moving) > 0; j--)
      records[j] = records[j - 1];
    records[j] = moving;
    moves += i - j;
    if (moves > MOVES_OF_RECORD * (uint64_t)count) {
      qsort(records, count, sizeof *records, compare_records);
      return;
    }
  }
}

struct sort_record *records_sort(struct sort_record *records, uint32_t count, uint32_t group_count) {
  struct sort_record *sorted = xmalloc((count + (size_t)1) * sizeof *sorted);
  uint32_t *next = xcalloc(group_count + (size_t)1, sizeof *next);
  for (uint32_t i = 0; i < count; i++)
    next[records[i].group + 1]++;
  for (uint32_t i = 1; i < group_count; i++)
    next[i] += next[i - 1];
  for (uint32_t i = 0; i < count; i++)
    sorted[next[records[i].group]++] = records[i];
  free(next);
  free(records);
  insert_each(sorted, count);
  return sorted;
}

struct sort_keys {
  const char *first;
  size_t stride;
};

static uint64_t rank_of(const struct sort_keys *keys, uint32_t number) {
  const uint32_t key = *(const uint32_t *)(const void *)(keys->first + number * keys->stride);
  return (uint64_t)key << 32 | number;
}

static int compare_numbers(const void *a, const void *b, void *keys) {
  return COMPARE(rank_of(keys, *(const uint32_t *)a), rank_of(keys, *(const uint32_t *)b));
}

void numbers_sort(uint32_t *numbers, uint32_t count, const uint32_t *keys, size_t stride) {
  struct sort_keys all = {(const char *)keys, stride};
  uint64_t moves = 0;
  for (uint32_t i = 1; i < count; i++) {
    const uint64_t moving = rank_of(&all, numbers[i]);
    uint32_t j = i;
    for (; j > 0 && rank_of(&all, numbers[j - 1]) > moving; j--)
      numbers[j] = numbers[j - 1];
    numbers[j] = (uint32_t)moving;
    moves += i - j;
    if (moves > MOVES_OF_RECORD * (uint64_t)count) {
      qsort_r(numbers, count, sizeof *numbers, compare_numbers, &all);
      return;
    }
  }
}

uint32_t *numbers_by_key(const uint32_t *keys, uint32_t count) {
  uint32_t *numbers = xmalloc((count + (size_t)1) * sizeof *numbers);
  for (uint32_t i = 0; i < count; i++)
    numbers[i] = i;
  numbers_sort(numbers, count, keys, sizeof *keys);
  return numbers;
}
