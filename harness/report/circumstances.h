/* circumstances.h: what happened around the operations, for the scripts of a page: who was primary, which
 * faults were on, when the weather was calm. */
#ifndef ASSAY_HARNESS_REPORT_CIRCUMSTANCES_H
#define ASSAY_HARNESS_REPORT_CIRCUMSTANCES_H

#include "harness/check/story.h"

struct time_axis {
  bool timed;   /* it counts nanoseconds; else events */
  int64_t zero; /* what the history calls its beginning */
};

/* Adds to `data` lists of periods, each with `from` and, if it ended, `to` on that axis:
 *   reigns   node, term
 *   faults   name, family, targets, and `hits`: [node, what became of it or null]
 *   calm     what ("calm", "stall", "broken"), text
 * and `nodes`, how many there are, or 0. Without a timeline, faults are those of the history's own lines. */
void circumstances_add(json_t *data, const struct story_source *source, const json_t *calm,
                       const struct time_axis *axis);

#endif
