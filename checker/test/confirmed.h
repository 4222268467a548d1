/* confirmed.h: what `assay check --certificate` and `assay-verify` do together, without files. */
#ifndef ASSAY_CHECKER_TEST_CONFIRMED_H
#define ASSAY_CHECKER_TEST_CONFIRMED_H

#include "checker/checker.h"

/* Whether assay-verify's code accepts the certificate of a valid result; if not, `why` (may be NULL) says
 * why. `initial` as in struct check_options. */
bool is_confirmed(const struct history *history, const char *initial, const struct check_result *result,
                  struct error *why);

#endif
