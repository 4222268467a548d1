/* verdict.h: decides the verdict of a run and builds its result.json. docs/reference/verdicts-and-results.md
 * defines both. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_VERDICT_H
#define ASSAY_HARNESS_JUDGE_VERDICT_VERDICT_H

#include <jansson.h>

#include "checker/checker.h"
#include "harness/judge/situations/traffic.h"
#include "harness/judge/statistics.h"
#include "harness/judge/verdict/reader.h"
#include "harness/judge/verdict/strength.h"
#include "harness/settings/settings.h"
#include "harness/store/outcome.h"
#include "harness/store/timeline/timeline.h"

struct run_evidence {
  const struct settings *settings;
  const char *run;
  const char *command;                  /* command line that reproduces the run */
  const struct runner_outcome *outcome; /* how the runner ended */
  const struct timeline *timeline;
  const struct history *history;       /* NULL if no history could be read */
  const struct statistics *statistics; /* this and the next two describe `history` */
  const struct strength *strength;
  const struct traffic *traffic;
  const struct check_result *check; /* NULL if the history was not checked */
  bool has_lenient_model;           /* see lenient_model.h */
  json_t *availability;             /* from bounds_check(); NULL with --availability off */
  /* Each of the next three fields is NULL if it was not determined. */
  json_t *crashes, *log_errors; /* from crashes.h and harness/store/logs/errors.h */
  json_t *losses;               /* from losses_count() */
  json_t *assertions;           /* from log_assertions_find(); NULL if the system has none */
  double parse_seconds, count_seconds;
  const char *error; /* error during the analysis; NULL if none */
  json_t *result;    /* the members of result.json, while verdict_result() applies the checks */
  /* The rest is set only for a run that is judged again. */
  const char *damage;    /* a file that is missing or truncated; NULL if none */
  int64_t responses;     /* the number of ok and fail that its history had; 0 if unknown */
  unsigned unrepeatable; /* bit set of the checks whose evidence is not stored; their results come from
                            `recorded` */
  json_t *recorded;      /* the result of its earlier analysis; NULL if none */
};

static inline bool evidence_supports(const struct run_evidence *evidence, enum check check) {
  return !(evidence->unrepeatable >> check & 1);
}

/* Returns an error if the history ends with an S3 store refusing the credentials. */
int verdict_check_credentials(const struct run_evidence *evidence, struct error *error);

/* Returns result.json, with the members that docs/reference/results.md guarantees and some
 * others. The caller must json_decref() it. */
json_t *verdict_result(const struct run_evidence *evidence);

/* Returns a result without a verdict, for a run whose analysis failed or never started. Without an `error`,
 * the user has interrupted it, and the verdict is "unknown". */
json_t *verdict_failure(const char *run, const char *command, int64_t seed, const char *error);

#endif
