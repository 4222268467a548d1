/* requested.h: compares the faults that were requested with those that the nemesis injected.
 *
 * Every scripted fault in a schedule is required, unless it is marked optional. A name in --nemesis (a fault,
 * family or mix) counts as unmet only if this cluster supports none of its faults. settings/asked.h decides
 * which names must also take effect. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_REQUESTED_H
#define ASSAY_HARNESS_JUDGE_VERDICT_REQUESTED_H

#include <jansson.h>

#include "harness/common/document.h"
#include "harness/settings/settings.h"
#include "harness/store/timeline/timeline.h"

/* Returns true if any fault was requested. */
bool requested_any_fault(const struct settings *settings);
bool requested_random_faults(const struct settings *settings); /* Ignores the schedule. */

/* Calls `take` for each family or fault among the random faults, with mixes expanded. */
void requested_visit(const struct settings *settings, void (*take)(void *context, const char *word),
                     void *context);

/* Returns how many of the faults that `word` selects took effect. It is a fault, family or mix, or "all". */
size_t requested_count_installed(const struct timeline *timeline, const char *word);

/* Returns why the first of those faults, or of any if `word` is NULL, was skipped. If none was, returns "the
 * run ended before it was due". */
const char *requested_skip_reason(const struct timeline *timeline, const char *word);

/* Returns the first fault of `word` that was skipped or had no effect, or NULL. */
const struct timeline_fault *requested_first_missed(const struct timeline *timeline, const char *word);

/* Summarises the injected faults, such as "4 partitions, 1 pause and 3 link faults" or "no fault". A fault
 * without evidence can still cause a violation, so `with_idle` includes those. */
struct quantity requested_describe(const struct timeline *timeline, bool with_idle);

/* Returns the requested families and faults that never took effect, as {"partition": reason}. The caller must
 * json_decref() it. */
json_t *requested_missing(const struct settings *settings, const struct timeline *timeline);

/* Returns those of requested_missing() that this machine, provider or system cannot inject at all. */
json_t *requested_unavailable(const struct settings *settings, const struct timeline *timeline);

/* Returns the required faults that were skipped or only partly injected, as [{"fault": "kill-all", "entry":
 * 2, "reason": …}]. "entry" is the number of the schedule entry, and is omitted for a fault named on the
 * command line. The caller must json_decref() the array. */
json_t *requested_unmet(const struct settings *settings, const struct timeline *timeline);

/* Appends why the faults of such an array cannot be injected, with the remedy for this machine. */
void requested_explain_refusal(const struct settings *settings, const json_t *refused, struct bytes *text);

#endif
