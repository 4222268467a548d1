/* cycle.h: draws a cycle of dependencies between transactions. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_CYCLE_H
#define ASSAY_HARNESS_REPORT_HISTORY_CYCLE_H

#include <jansson.h>

#include "histories/histories.h"

/* `cycle` is the member of that name in a result. Appends nothing if it is NULL or empty, or does not fit the
 * counterexample. */
void cycle_append(struct bytes *page, const json_t *cycle, const struct history *counterexample,
                  const struct history *whole);

#endif
