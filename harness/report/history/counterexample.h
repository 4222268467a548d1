/* counterexample.h: renders a counterexample as a list of operations with a timing diagram. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_COUNTEREXAMPLE_H
#define ASSAY_HARNESS_REPORT_HISTORY_COUNTEREXAMPLE_H

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

/* Appends one row per operation, with its full text, process, node, term and times, and a bar from its
 * invocation to its completion. Rows above them show the primaries and the active faults. Events are evenly
 * spaced regardless of their times. `timeline` may be NULL. Times are relative to `zero_ns`, and are omitted
 * if the history has none. `contradicted` is the position in the counterexample of the operation to show in
 * red. `aliases` comes from aliases_new(). */
void counterexample_append(struct bytes *page, const struct history *counterexample,
                           const struct history *whole, size_t contradicted, const json_t *aliases,
                           const struct timeline *timeline, int64_t zero_ns);

#endif
