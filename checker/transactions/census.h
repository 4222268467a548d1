/* census.h: counts the cycles of each kind.
 *
 * One wrong read lies on countless cycles, of almost every kind. So the simplest cycles are counted first,
 * and the dependencies that they blame are then removed, until the graph has no cycle left. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_CENSUS_H
#define ASSAY_CHECKER_TRANSACTIONS_CENSUS_H

#include "checker/transactions/shape.h"

struct cycle_kind {
  struct cycle_names names;
  uint32_t count;       /* Different sets of transactions */
  struct cycle example; /* A shortest one */
};

struct cycle_census {
  struct cycle_kind *kinds;
  uint32_t count, capacity;
  bool is_complete; /* False if the deadline has passed */
};

/* Counts the cycles that `level` forbids. */
struct cycle_census cycle_census_take(const struct dependencies *graph, struct consistency level,
                                      int64_t deadline_ns);
void cycle_census_free(struct cycle_census *census);

#endif
