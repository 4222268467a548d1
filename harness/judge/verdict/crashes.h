/* crashes.h: finds panics, and node exits that Assay did not cause. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_CRASHES_H
#define ASSAY_HARNESS_JUDGE_VERDICT_CRASHES_H

#include <jansson.h>

#include "harness/settings/settings.h"
#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

/* A crash this soon after a heal is attributed to the fault, because a system call that failed just before
 * the heal may take a moment to end the process. */
#define CRASH_AFTER_HEAL_NS NS_PER_S

/* Returns 2 for "n2", and 0 for a name that is not a node's. */
int32_t node_number_of(const char *node);

/* Returns true if an operation began at the node at `from_ns` or later, and succeeded before `to_ns`. */
bool node_served_between(const struct history *history, int32_t number, int64_t from_ns, int64_t to_ns);

/* Returns true for the reason of an exit by a signal such as SIGSEGV. */
bool reason_is_fatal_signal(const char *reason);

/* Returns the member "crashes" of result.json (docs/reference/results.md). `logged` is from
 * log_panics_find(). It and `history` may be NULL. */
json_t *crashes_find(const struct settings *settings, const struct timeline *timeline,
                     const struct history *history, const json_t *logged);

#endif
