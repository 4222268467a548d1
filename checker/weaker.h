/* weaker.h: finds the guarantees that an invalid history still keeps. */
#ifndef ASSAY_CHECKER_WEAKER_H
#define ASSAY_CHECKER_WEAKER_H

#include "checker/common/rewrite.h"

/* Fills in `result->weaker` by calling `check` at other levels until `deadline_ns`. */
void weaker_find(const struct history *history, history_checker *check, const struct check_options *options,
                 int64_t deadline_ns, struct check_result *result);

/* Adds whether a set or counter that did not pass holds at the levels bounds and eventual. These need no
 * search, so they are tried even if the time has run out. */
void weaker_add_invariants(const struct history *history, history_checker *check,
                           const struct check_options *options, struct check_result *result);

#endif
