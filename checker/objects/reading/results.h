/* results.h: makes the results of writes part of the calls. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_RESULTS_H
#define ASSAY_CHECKER_OBJECTS_READING_RESULTS_H

#include "checker/objects/objects.h"

/* Changes the calls according to `objects->meaning`. A call that reports that it had no effect gets
 * OUTCOME_FAIL. Returns ERR_BAD_INPUT if a result cannot have its meaning. */
int results_interpret(const struct history *history, struct objects *objects, struct call_list *list,
                      struct error *error);

#endif
