#include "base/pages.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "base/bytes.h"

#define LARGE_PAGE ((size_t)2 << 20)

/* An allocation uses huge pages only if it fills more than half of one. */
static bool is_large(size_t size) {
  return size > LARGE_PAGE / 2;
}

/* Rounds a size up to a whole number of huge pages, at least one. */
static size_t whole_pages(size_t size) {
  return size == 0 ? LARGE_PAGE : (size + LARGE_PAGE - 1) & ~(LARGE_PAGE - 1);
}

size_t pages_round(size_t size) {
  return is_large(size) ? whole_pages(size) : size;
}

/* Maps a zeroed range that is aligned to a huge page. */
static char *map(size_t bytes) {
  char *memory = mmap(NULL, bytes + LARGE_PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED)
    allocation_failed(bytes);
  const size_t before = -(uintptr_t)memory & (LARGE_PAGE - 1);
  if (before > 0)
    munmap(memory, before);
  munmap(memory + before + bytes, LARGE_PAGE - before);
#ifdef MADV_HUGEPAGE
  (void)madvise(memory + before, bytes, MADV_HUGEPAGE); /* only a hint, so a failure is ignored */
#endif
  return memory + before;
}

void *pages_take(size_t size) {
  return is_large(size) ? map(pages_round(size)) : xcalloc(1, size);
}

/* Moves the first `kept` of the `bytes` bytes of `memory` to the mapped range `place` by remapping instead of
 * copying, and unmaps the rest. mremap() cannot span several mappings, so pages are moved one at a time. */
static void move(char *place, char *memory, size_t bytes, size_t kept) {
  for (size_t at = 0; at < kept; at += LARGE_PAGE)
    if (mremap(memory + at, LARGE_PAGE, LARGE_PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, place + at) == MAP_FAILED)
      allocation_failed(kept);
  if (kept < bytes)
    munmap(memory + kept, bytes - kept);
}

void *pages_resize(void *memory, size_t old_size, size_t size) {
  if (!is_large(old_size) && !is_large(size))
    return xrealloc(memory, size);
  const size_t old_bytes = pages_round(old_size), bytes = pages_round(size);
  if (old_bytes == bytes)
    return memory;
  void *other = pages_take(size);
  if (is_large(old_size) && is_large(size)) {
    move(other, memory, old_bytes, old_bytes < bytes ? old_bytes : bytes);
    return other;
  }
  if (memory)
    memcpy(other, memory, old_size < size ? old_size : size);
  pages_free(memory, old_size);
  return other;
}

void *pages_join(void *memory, size_t *capacity, size_t size, void *more, size_t more_capacity,
                 size_t more_size) {
  if (!is_large(*capacity) || !is_large(more_capacity)) {
    if (size + more_size > *capacity) {
      memory = pages_resize(memory, *capacity, size + more_size);
      *capacity = size + more_size;
    }
    if (more_size > 0)
      memcpy((char *)memory + size, more, more_size);
    pages_free(more, more_capacity);
    return memory;
  }
  /* Remap `more` after the last used page of `memory`, then shift its data down to close the gap. This
   * touches no new page. */
  const size_t kept = whole_pages(size), more_kept = whole_pages(more_size);
  char *place = map(kept + more_kept);
  move(place, memory, pages_round(*capacity), kept);
  move(place + kept, more, pages_round(more_capacity), more_kept);
  memmove(place + size, place + kept, more_size);
  *capacity = kept + more_kept;
  return place;
}

void pages_free(void *memory, size_t size) {
  if (is_large(size))
    munmap(memory, pages_round(size));
  else
    free(memory);
}
