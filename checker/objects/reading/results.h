/* results.h: decides what the results of writes mean, and makes them part of the calls.
 * docs/reference/other-recorders.md has the rules. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_RESULTS_H
#define ASSAY_CHECKER_OBJECTS_READING_RESULTS_H

#include "checker/objects/objects.h"

/* Sets `objects->results` and changes the calls accordingly. A call that reports that it had no effect gets
 * OUTCOME_FAIL. Returns ERR_BAD_INPUT if a result cannot have its meaning. `initial` may be absent. */
int results_interpret(const struct history *history, struct text initial, struct objects *objects,
                      struct call_list *list, struct error *error);

/* Returns ERR_BAD_INPUT with a request to specify what `function` returns. `why` continues the sentence "put
 * returned 7". `likely` is the meaning to suggest, or RETURNS_GUESSED. */
int results_refuse(const struct history *history, const struct objects *objects, enum known_function function,
                   const char *why, enum returns likely, struct error *error);

#endif
