/* caveats.h: warns of recorded evidence that a check did not use. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_CAVEATS_H
#define ASSAY_CHECKER_OBJECTS_READING_CAVEATS_H

#include "checker/objects/objects.h"

/* Adds a warning for each reason why the check of `objects` may have missed a violation in `history`. */
void caveats_add(const struct history *history, const struct objects *objects, struct warnings *warnings);
/* Adds only the warnings about results of writes that were not checked. */
void caveats_add_results(const struct history *history, const struct objects *objects,
                         struct warnings *warnings);

/* Warns of successful calls that the order omits, and counts them. `placed` is indexed by operation. */
size_t caveats_add_omitted(const struct history *history, const struct objects *objects, const bool *placed,
                           struct warnings *warnings);

#endif
