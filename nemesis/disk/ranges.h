/* ranges.h: a set of byte offsets, stored as half-open ranges. */
#ifndef ASSAY_NEMESIS_DISK_RANGES_H
#define ASSAY_NEMESIS_DISK_RANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct byte_range {
  uint64_t from, to;
};

/* Sorted ranges that neither overlap nor touch. A zeroed struct is a valid empty set. */
struct ranges {
  struct byte_range *items;
  size_t count, capacity;
};

/* Add or remove [from, to). Both do nothing if `from` >= `to`. */
void ranges_add(struct ranges *ranges, uint64_t from, uint64_t to);
void ranges_remove(struct ranges *ranges, uint64_t from, uint64_t to);
void ranges_add_all(struct ranges *ranges, const struct ranges *other);
/* Returns the lowest member that is at least `from`, or UINT64_MAX if there is none. */
uint64_t ranges_next(const struct ranges *ranges, uint64_t from);
/* Finds the first part of [from, to) that is not in the set. Returns false if there is none. */
bool ranges_next_gap(const struct ranges *ranges, uint64_t from, uint64_t to, struct byte_range *gap);
/* Frees the memory and leaves an empty set. */
void ranges_free(struct ranges *ranges);

#endif
