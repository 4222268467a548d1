#include "nemesis/disk/ranges.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"

/* Replaces the items with the indexes [first, end) by `count` others. */
static void replace(struct ranges *ranges, size_t first, size_t end, const struct byte_range *items,
                    size_t count) {
  assert(first <= end && end <= ranges->count && count <= end - first + 1);
  ARRAY_MAKE_ROOM(ranges->items, ranges->count, ranges->capacity);
  memmove(ranges->items + first + count, ranges->items + end, (ranges->count - end) * sizeof *items);
  memcpy(ranges->items + first, items, count * sizeof *items);
  ranges->count = ranges->count - (end - first) + count;
}

void ranges_add(struct ranges *ranges, uint64_t from, uint64_t to) {
  if (from >= to)
    return;
  const size_t first = COUNT_WHILE(i, ranges->count, ranges->items[i].to < from);
  const size_t end = COUNT_WHILE(i, ranges->count, ranges->items[i].from <= to);
  struct byte_range merged = {from, to};
  if (first < end && ranges->items[first].from < from)
    merged.from = ranges->items[first].from;
  if (first < end && ranges->items[end - 1].to > to)
    merged.to = ranges->items[end - 1].to;
  replace(ranges, first, end, &merged, 1);
}

void ranges_remove(struct ranges *ranges, uint64_t from, uint64_t to) {
  const size_t first = COUNT_WHILE(i, ranges->count, ranges->items[i].to <= from);
  const size_t end = COUNT_WHILE(i, ranges->count, ranges->items[i].from < to);
  if (from >= to || first == end)
    return;
  struct byte_range rest[2];
  size_t count = 0;
  if (ranges->items[first].from < from)
    rest[count++] = (struct byte_range){ranges->items[first].from, from};
  if (ranges->items[end - 1].to > to)
    rest[count++] = (struct byte_range){to, ranges->items[end - 1].to};
  replace(ranges, first, end, rest, count);
}

void ranges_add_all(struct ranges *ranges, const struct ranges *other) {
  for (size_t i = 0; i < other->count; i++)
    ranges_add(ranges, other->items[i].from, other->items[i].to);
}

uint64_t ranges_next(const struct ranges *ranges, uint64_t from) {
  const size_t next = COUNT_WHILE(i, ranges->count, ranges->items[i].to <= from);
  if (next == ranges->count)
    return UINT64_MAX;
  return ranges->items[next].from > from ? ranges->items[next].from : from;
}

bool ranges_next_gap(const struct ranges *ranges, uint64_t from, uint64_t to, struct byte_range *gap) {
  size_t next = COUNT_WHILE(i, ranges->count, ranges->items[i].to <= from);
  *gap = (struct byte_range){from, to};
  if (next < ranges->count && ranges->items[next].from <= from)
    gap->from = ranges->items[next++].to;
  if (next < ranges->count && ranges->items[next].from < to)
    gap->to = ranges->items[next].from;
  return gap->from < gap->to;
}

void ranges_free(struct ranges *ranges) {
  free(ranges->items);
  *ranges = (struct ranges){0};
}
