/* whole.h: detects a run's history that was truncated. A file that was cut at the end of a line parses
 * correctly, so only the counts in result.json reveal the loss. */
#ifndef ASSAY_HARNESS_STORE_WHOLE_H
#define ASSAY_HARNESS_STORE_WHOLE_H

#include "checker/checker.h"
#include "harness/common/document.h"

/* If a run's history has fewer operations or completions than its result.json counts, adds that
 * to the explanation and changes a valid verdict to VERDICT_UNKNOWN. An invalid verdict stays. Has no effect
 * if that result, `of_run`, is NULL. */
void store_demand_whole(const json_t *of_run, const struct history *history, struct check_result *result);

#endif
