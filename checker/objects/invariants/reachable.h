/* reachable.h: the totals that subsets of a counter's adds can give. */
#ifndef ASSAY_CHECKER_OBJECTS_INVARIANTS_REACHABLE_H
#define ASSAY_CHECKER_OBJECTS_INVARIANTS_REACHABLE_H

#include "checker/objects/models/counter.h"
#include "checker/objects/order.h"

struct total_range {
  total low, high;
};

struct reachable {
  struct total_range *ranges; /* Ascending, with gaps between them. The caller frees them. */
  size_t count;
};

/* Starts from the lowest total, to which each add that had not completed at `event` may contribute its
 * magnitude. This is the subset-sum problem, so it returns no ranges if they exceed the budget. */
struct reachable reachable_find(const struct object_calls *part, uint32_t event, total lowest,
                                const struct order_budget *budget);
bool reachable_has(const struct reachable *totals, total value);

#endif
