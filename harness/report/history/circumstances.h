/* circumstances.h: the context of the operations, for the scripts of a page: which node was the primary,
 * which faults were active, and when the fault-free period was. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_CIRCUMSTANCES_H
#define ASSAY_HARNESS_REPORT_HISTORY_CIRCUMSTANCES_H

#include "harness/check/explanation.h"

struct time_axis {
  bool timed;   /* the axis is in nanoseconds; otherwise it counts events */
  int64_t zero; /* history time of the origin */
};

/* Adds three lists of periods to `data`. Each period has `from` and, if it ended, `to`, both relative to
 * `axis->zero`, and these members:
 *   leaderships    node, term
 *   faults         name, family, targets, and `hits`: [node, effect on the node or null]
 *   availability   what ("fault-free", "stall", "broken"), text
 * Also adds `nodes`, the number of nodes, which is 0 without a timeline. Without a timeline, the faults come
 * from the history's nemesis lines. */
void circumstances_add(json_t *data, const struct explanation_source *source, const json_t *availability,
                       const struct time_axis *axis);

#endif
