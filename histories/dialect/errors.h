/* errors.h: finds the errors that are results, because they say "absent" or "mismatch"
 * (docs/reference/other-recorders.md#errors). */
#ifndef ASSAY_HISTORIES_DIALECT_ERRORS_H
#define ASSAY_HISTORIES_DIALECT_ERRORS_H

#include "histories/histories.h"

enum error_meaning { MEANS_UNSTATED, MEANS_ABSENT, MEANS_MISMATCH, MEANS_NOTHING, ERROR_MEANINGS };

/* Returns the meaning that --error calls `name`, or MEANS_UNSTATED. */
enum error_meaning error_meaning_named(struct text name);

/* Returns what the pairs of --error say about an error, which is JSON. The longest text decides. */
enum error_meaning error_meaning_given(const struct name_map *errors, struct text error);

bool error_may_be_result(const struct name_map *errors, enum known_function function, struct text error);

/* Turns the definite errors into results, and adds a candidate for those that only seem to be. */
void errors_conclude(struct history *history, const struct name_map *errors);

/* Gives an operation the result that is its value in that candidate. */
void errors_take_result(struct history *history, size_t position, struct text result);

#endif
