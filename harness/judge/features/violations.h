/* violations.h: assigns the violations in a history of the model s3 to features. */
#ifndef ASSAY_HARNESS_JUDGE_FEATURES_VIOLATIONS_H
#define ASSAY_HARNESS_JUDGE_FEATURES_VIOLATIONS_H

#include "harness/judge/verdict/verdict.h"

enum feature {
  FEATURE_PUT,
  FEATURE_DELETE,
  FEATURE_LIST,
  FEATURE_SWAP,
  FEATURE_CREATE,
  FEATURE_MULTIPART,
  FEATURE_COMBINED,
  FEATURES
};

struct feature_violations {
  json_t *kinds;     /* An array of {"anomaly", "keys", "explanation"}, which the caller must json_decref() */
  int64_t lost;      /* Objects whose last acknowledged write the final read missed */
  unsigned shared;   /* Bit set of the features that all keys with these violations have used */
  const char *doubt; /* Why the absence of violations proves nothing, or NULL */
};

void violations_assign(const struct run_evidence *evidence, struct feature_violations found[FEATURES]);

/* ---- The steps, which the table of a mount shares ---- */

/* Checks the marked operations, and returns them. The caller frees them after `check`. */
struct history *violations_check(const struct run_evidence *evidence, const bool *keep,
                                 struct check_result *check, struct feature_violations *found);
void violations_add(json_t *kinds, const char *anomaly, int64_t keys, const char *explanation);
/* Returns true if the final read of `part` is wrong. At the weaker levels, only this finds a loss. */
bool violations_find_losses(const struct run_evidence *evidence, const struct history *part,
                            struct feature_violations *found, bool is_explained);

#endif
