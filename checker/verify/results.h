/* results.h: interprets the results of writes. Like calls.h, this is assay-verify's own implementation of the
 * manual (docs/reference/other-recorders.md), except for the spellings and the recognition of receipts
 * (histories/dialect/). */
#ifndef ASSAY_CHECKER_VERIFY_RESULTS_H
#define ASSAY_CHECKER_VERIFY_RESULTS_H

#include "checker/verify/calls.h"

/* Gives the results their meaning. Returns the position of a call whose result has none, or `read->count`. */
size_t verified_results_apply(const struct conventions *conventions, struct text initial,
                              struct verified_calls *read);

#endif
