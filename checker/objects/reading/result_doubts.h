/* result_doubts.h: the other plausible meanings of the results of writes. See doubts.h. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_RESULT_DOUBTS_H
#define ASSAY_CHECKER_OBJECTS_READING_RESULT_DOUBTS_H

#include "checker/objects/reading/doubts.h"

/* Finds the next doubt about results that were taken for receipts or previous values. `*position` starts at
 * 0. Returns false if there is none. */
bool result_doubts_next(size_t *position, const struct doubted *doubted, struct doubt *doubt);

#endif
