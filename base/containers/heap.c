#include "base/containers/heap.h"

/* Moves `entry` up from the free position `at` to where it belongs. */
static void rise(uint64_t *entries, size_t at, uint64_t entry) {
  for (; at > 0 && entries[(at - 1) / 2] > entry; at = (at - 1) / 2)
    entries[at] = entries[(at - 1) / 2];
  entries[at] = entry;
}

void heap_add(struct heap *heap, uint32_t key, uint32_t number) {
  ARRAY_MAKE_ROOM(heap->entries, heap->count, heap->capacity);
  rise(heap->entries, heap->count++, (uint64_t)key << 32 | number);
}

/* The last entry usually belongs near the leaves, so the free position first sinks all the way. */
uint32_t heap_take(struct heap *heap) {
  assert(heap->count > 0);
  uint64_t *entries = heap->entries;
  const uint32_t first = heap_first(heap);
  const size_t count = --heap->count;
  size_t at = 0;
  for (size_t child = 1; child < count; at = child, child = 2 * child + 1) {
    child += entries[child + 1] < entries[child]; /* entries[count] is still the last entry. */
    if (child == count)
      break;
    entries[at] = entries[child];
  }
  rise(entries, at, entries[count]);
  return first;
}
