/* violations.h: assigns the violations in a history of the model s3 to features. */
#ifndef ASSAY_HARNESS_FEATURES_VIOLATIONS_H
#define ASSAY_HARNESS_FEATURES_VIOLATIONS_H

#include "harness/verdict/verdict.h"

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

#endif
