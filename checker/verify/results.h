/* results.h: makes the results of writes part of the calls (docs/reference/other-recorders.md). */
#ifndef ASSAY_CHECKER_VERIFY_RESULTS_H
#define ASSAY_CHECKER_VERIFY_RESULTS_H

#include "checker/verify/calls.h"
#include "histories/meaning/meaning.h"

/* Gives the results their meaning. Returns the position of a call whose result has none, or `read->count`. */
size_t verified_results_apply(const struct meaning *meaning, struct text empty, struct verified_calls *read);

#endif
