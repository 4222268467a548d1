/* marked.h: judges the reads that a recorded history marks as final, as a run judges its final read
 * (docs/reference/invariants.md#final-reads). */
#ifndef ASSAY_HARNESS_CHECK_LOSSES_MARKED_H
#define ASSAY_HARNESS_CHECK_LOSSES_MARKED_H

#include "checker/checker.h"
#include "harness/check/outcomes.h"

/* For a valid `result`, returns how many keys the marked reads tried and read, and may add a warning. With
 * `has_waited`, it becomes invalid if they lack acknowledged data. An invalid result then names no weaker
 * level. `initial` is JSON or absent. */
struct attempts marked_reads_judge(const struct history *history, struct text initial, bool has_waited,
                                   struct check_result *result);

#endif
