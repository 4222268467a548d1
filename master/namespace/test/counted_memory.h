/* counted_memory.h: stands between a test program of one thread and malloc(), so that a case can say that
 * nothing is left, or that nothing grows, in every build. What is freed is overwritten first, and
 * the program aborts if it is written to before the next free(). */
#ifndef ASSAY_MASTER_NAMESPACE_TEST_COUNTED_MEMORY_H
#define ASSAY_MASTER_NAMESPACE_TEST_COUNTED_MEMORY_H

#include <stddef.h>

struct counted_memory {
  size_t blocks, bytes; /* that are not freed */
  size_t calls;         /* that asked for memory, ever */
};

struct counted_memory counted_memory(void);

#endif
