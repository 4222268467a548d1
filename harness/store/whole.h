/* whole.h: is a run's history all that the run recorded? A file that was cut at the end of a line reads well,
 * and proves nothing of the rest. Only result.json tells. */
#ifndef ASSAY_HARNESS_STORE_WHOLE_H
#define ASSAY_HARNESS_STORE_WHOLE_H

#include "checker/checker.h"

/* When `path` is the history of a run, and has fewer operations or answers than the result.json beside it
 * counts: adds that to the explanation, and a valid verdict becomes VERDICT_UNKNOWN. A violation stays one.
 * Runs that were killed have no count, and other files no run: of these nothing changes. */
void store_demand_whole(const char *path, const struct history *history, struct check_result *result);

#endif
