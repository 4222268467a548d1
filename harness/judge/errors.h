/* errors.h: the table of a history's errors, counted by function, outcome and text. */
#ifndef ASSAY_HARNESS_JUDGE_ERRORS_H
#define ASSAY_HARNESS_JUDGE_ERRORS_H

#include <jansson.h>

#include "histories/histories.h"

/* Appends the table, most frequent error first, unless every operation succeeded. `history` may be NULL.
 * Times count from `zero_ns`. */
void errors_append(struct bytes *page, const struct history *history, int64_t zero_ns);

/* Returns the member "errors" of result.json, which does not distinguish functions. `history` may be NULL. */
json_t *errors_commonest(const struct history *history);

#endif
