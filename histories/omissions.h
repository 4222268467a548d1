/* omissions.h: shows where a counterexample has dropped the elements of a result, so that a list that was cut
 * to nothing does not read like an empty one. */
#ifndef ASSAY_HISTORIES_OMISSIONS_H
#define ASSAY_HISTORIES_OMISSIONS_H

#include "base/base.h"

/* Appends the JSON value `part` with CUT_MARK in place of each run of elements or members that only `whole`
 * has: [2] of [0,1,2,3] gives […,2,…]. Returns false, and appends nothing, if it is not such a part. */
bool omissions_mark(struct bytes *out, struct text part, struct text whole);

#endif
