/* weaker.h: finds the guarantees that an invalid history still keeps. */
#ifndef ASSAY_CHECKER_WEAKER_H
#define ASSAY_CHECKER_WEAKER_H

#include "checker/common/rewrite.h"

/* Fills in `result->weaker` by calling `check` at other levels until `deadline_ns`. */
void weaker_find(const struct history *history, history_checker *check, const struct check_options *options,
                 int64_t deadline_ns, struct check_result *result);

#endif
