/* focus.h: finds a counterexample for the worst thing that happened in a run.
 *
 * The checker shows the violation that it meets first, which in a system with lagging replicas is a harmless
 * stale read. Leaving out reads cannot create a violation, so this checks again with only the reads that
 * matter. */
#ifndef ASSAY_HARNESS_CHECK_FOCUS_H
#define ASSAY_HARNESS_CHECK_FOCUS_H

#include "checker/checker.h"
#include "harness/store/timeline/timeline.h"

/* Returns true if the violation is a read, and no fault cut off, paused or killed a node during it. */
bool focus_is_plain_read(const struct timeline *timeline, const struct check_result *check);

/* Replaces the counterexample by one of a split brain or of the `losses`, which may be NULL, unless it is as
 * good. */
void focus_on_worst(const struct history *history, const struct timeline *timeline, const json_t *losses,
                    struct check_result *check);

/* Returns true if `found` shows a write that the final read lacks. Free it in either case. */
bool focus_find_loss(const struct history *history, const struct timeline *timeline,
                     struct check_result *found);

#endif
