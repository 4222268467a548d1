/* upgrade.h: the upgrades of old runs and known findings that need the judge, a history or another result.
 * base/formats/formats.h has all the others. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_UPGRADE_H
#define ASSAY_HARNESS_JUDGE_VERDICT_UPGRADE_H

#include "harness/judge/verdict/verdict.h"

/* Derives the findings of a result that has none. */
struct judgement upgrade_judgement(const json_t *result);

/* For a run without evidence.json. The first adds what `recorded` found for the judgement's current check.
 * The second adds a doubt if the violation of `recorded` was not found again. */
void upgrade_add_recorded(const json_t *recorded, struct judgement *judgement);
void upgrade_add_vanished(const json_t *recorded, struct judgement *judgement);

/* Makes the times of a result count from the start of the load. */
void upgrade_times(json_t *result, const struct history *history, const struct timeline *timeline);

/* These compare a log error of today's `result` with the `pattern` of an original run or a known finding,
 * which may have stored too little to derive its message. The first two return false for an original of
 * today. */
bool upgrade_has_same_words(const json_t *original, const char *pattern, const json_t *result,
                            const char *message);
bool upgrade_has_same_line(const json_t *original, const char *class, const json_t *result);
bool upgrade_finding_matches(const json_t *finding, const char *pattern, const json_t *result,
                             const char *message);

#endif
