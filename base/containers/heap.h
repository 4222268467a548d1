/* heap.h: a binary min-heap of numbers with 32-bit keys. Of equal keys, the lower number comes first. */
#ifndef ASSAY_CONTAINERS_HEAP_H
#define ASSAY_CONTAINERS_HEAP_H

#include "base/bytes.h"

/* A zeroed structure is a valid empty heap. The owner frees `entries`. */
struct heap {
  uint64_t *entries; /* key << 32 | number */
  size_t count, capacity;
};

void heap_add(struct heap *heap, uint32_t key, uint32_t number);
/* Removes the first entry and returns its number. The heap must not be empty. */
uint32_t heap_take(struct heap *heap);

/* These return the key and the number of the first entry, or UINT32_MAX if the heap is empty. */
static inline uint32_t heap_first_key(const struct heap *heap) {
  return heap->count > 0 ? (uint32_t)(heap->entries[0] >> 32) : UINT32_MAX;
}
static inline uint32_t heap_first(const struct heap *heap) {
  return heap->count > 0 ? (uint32_t)heap->entries[0] : UINT32_MAX;
}

#endif
