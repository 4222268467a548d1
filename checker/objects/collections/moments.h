/* moments.h: time as far as it matters to one object.
 *
 * A call can always wait until the next completion. So there is one moment right before each, numbered from
 * 1, and one behind the last. Calls that take effect in the same moment may do so in any order.
 *
 *      p1  ├──── a ────┤     ├── c ──…          a: moment 1       c: from 2 on
 *      p2       ├─────── b ───────┤             b: 1 to 2
 *                     1          2     3
 *
 * The calls that make what the object holds at first have the first moments, one each. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_MOMENTS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_MOMENTS_H

#include "checker/common/placement.h"
#include "checker/objects/order.h"

/* Later than every moment. */
#define NO_MOMENT UINT32_MAX

/* The moments in which a call may take effect, both included. `last` is NO_MOMENT if it never completed. */
struct window {
  uint32_t first, last;
};

struct moments {
  struct window *windows; /* by call; `first` never falls from one to the next */
  uint32_t *due;          /* by moment, below `end`: the call whose last it is */
  uint32_t end;           /* the moment behind the last completion */
};

/* They live as long as `memory`. */
struct moments moments_make(struct region *memory, const struct object_calls *part);

static inline uint32_t earlier_of(uint32_t a, uint32_t b) {
  return a < b ? a : b;
}

static inline uint32_t later_of(uint32_t a, uint32_t b) {
  return a > b ? a : b;
}

/* The order of calls that have their places: by `event`, which is at most `last`, then as they stand. Those
 * that make what the object holds at first are no part of it. */
struct order order_of_placements(const struct object_calls *part, struct placement *placements,
                                 uint32_t count, uint32_t last);

#endif
