/* effects.h: the evidence of a fault's effect that only the history has. nemesis/schedule/effect.c has the
 * rules. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_EFFECTS_H
#define ASSAY_HARNESS_JUDGE_VERDICT_EFFECTS_H

#include "harness/judge/verdict/judgement.h"
#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

/* Marks the faults that the clients' results refute as idle, and those that they call into question as
 * doubtful. */
void effects_review(const struct history *history, struct timeline *timeline);

/* Adds the caveats about both. */
void effects_add_caveats(const struct timeline *timeline, bool has_two_versions, struct judgement *judgement);

/* Returns a kill that missed a server, beside which the node's next process then failed, or NULL. */
const struct timeline_fault *effects_find_double_start(const struct timeline *timeline);

#endif
