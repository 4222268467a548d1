/* watched_heap.h: counts what a test program of one thread has allocated, to the byte. Memory is filled with
 * nonsense when it is given out and when it is taken back. */
#ifndef ASSAY_MASTER_TABLES_TEST_WATCHED_HEAP_H
#define ASSAY_MASTER_TABLES_TEST_WATCHED_HEAP_H

#include <stdbool.h>
#include <stddef.h>

struct watched_heap {
  size_t bytes;       /* allocated and not freed */
  size_t allocations; /* ever */
  size_t huge_bytes;  /* for which large pages were asked, ever */
  bool refuses_aligned;
};

/* Volatile: a compiler takes it that free() changes no variable. */
extern volatile struct watched_heap watched_heap;

#endif
