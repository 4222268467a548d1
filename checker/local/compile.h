/* compile.h: the steps of a problem, taken apart into touches. */
#ifndef ASSAY_CHECKER_LOCAL_COMPILE_H
#define ASSAY_CHECKER_LOCAL_COMPILE_H

#include "checker/common/groups.h"
#include "checker/local/touch.h"

struct all_touches {
  /* One for each cell, which leaves what it holds at first; one that stands behind all others; then those of
   * each step, at least one, in the order in which they take place. */
  struct touch *touches;
  uint32_t count, capacity;
  uint32_t cell_count;    /* paths, then blocks */
  uint32_t *first;        /* by step, and one more */
  struct groups children; /* by cell: those right below it at which something may stand */
  bool complete; /* each path at which something may stand has a cell, and each creator a number of its own */
};

/* False, with nothing to free, when they take more than `bytes_max`. */
bool touches_make(struct all_touches *touches, const struct problem *problem, uint64_t bytes_max);
void touches_free(struct all_touches *touches);

#endif
