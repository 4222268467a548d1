/* long_lived.h: a working set that stays in use for half a minute, whatever the rate.
 *
 * The other sets may be retired within milliseconds, so that a replica that lags has none of their data while
 * they are read. All clients of a generator send a share of their reads to this set. Its writes become rarer
 * as it ages, which keeps its lists short and gives a short run enough of them. */
#ifndef ASSAY_WORKLOADS_OBJECTS_LONG_LIVED_H
#define ASSAY_WORKLOADS_OBJECTS_LONG_LIVED_H

#include "workloads/generator.h"

#define LONG_LIVED_GROUP 998 /* Higher than the group of any client. */

/* All zero is the initial state. */
struct long_lived {
  struct working_set set;
  uint64_t set_count;
  int64_t began_ns, next_write_ns;
};

/* Sometimes replaces the operation in `draw` with one on the long-lived set, and then returns true.
 * `draw->set` must be `&keys->set`. */
bool long_lived_redraw(struct long_lived *keys, struct draw *draw, int64_t now_ns);

#endif
