/* lifelines.h: renders the events around a violation as a sequence diagram, with a vertical line for each
 * node and client and an arrow for each request and response. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_LIFELINES_H
#define ASSAY_HARNESS_REPORT_HISTORY_LIFELINES_H

#include <jansson.h>

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

/* Draws the events of a diagnosis (see harness/check) for this counterexample, which may be NULL. The times
 * in the diagnosis are relative to `zero_ns`. Draws nothing if there are too many clients. `contradicted` is
 * the position in the counterexample of the operation to show in red. `aliases` comes from aliases_new(). */
void lifelines_append(struct bytes *page, const json_t *diagnosis, const struct history *counterexample,
                      size_t contradicted, const json_t *aliases, const struct timeline *timeline,
                      int64_t zero_ns);

#endif
