/* verdict.h: decides the verdict of a run and builds its result.json. docs/reference/verdicts-and-results.md
 * defines both.
 *
 * The first of these conditions that applies decides the verdict: the history is not linearizable; the probe
 * of an S3 store found a violation; the harness failed; the cluster was not started because a required fault
 * is unavailable; there is a violation outside the history (findings.c); the checker ran out of budget or the
 * run was interrupted; the run missed an essential situation (harness/situations/). */
#ifndef ASSAY_HARNESS_VERDICT_VERDICT_H
#define ASSAY_HARNESS_VERDICT_VERDICT_H

#include <jansson.h>

#include "checker/checker.h"
#include "harness/check/timeline.h"
#include "harness/run/statistics.h"
#include "harness/runner/runner.h"
#include "harness/situations/traffic.h"
#include "harness/verdict/strength.h"

enum violation {
  VIOLATION_NONE,
  VIOLATION_HISTORY,
  VIOLATION_REPLICAS,
  VIOLATION_MEMBERS,
  VIOLATION_LIVENESS,
  VIOLATION_AVAILABILITY,
  VIOLATION_CRASH,
  VIOLATION_LOG,
  VIOLATION_FINAL_READ,
  VIOLATION_IDS,
  VIOLATION_DATA,
  VIOLATION_PROBE
};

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
  json_t *availability;             /* from bounds_check(); NULL with --availability off */
  /* Each of the next three fields is NULL if it was not determined. */
  json_t *crashes, *log_errors; /* from crashes.h */
  json_t *losses;               /* from losses_count() */
  double parse_seconds, count_seconds;
  const char *error; /* error during the analysis; NULL if none */
};

struct decision {
  bool decided; /* false if the harness failed and there is no verdict */
  enum verdict verdict;
  enum violation violation;
  char sentence[4000];
};

/* Returns an error if the history ends with an S3 store refusing the credentials. */
int verdict_check_credentials(const struct run_evidence *evidence, struct error *error);

/* `situations` is from situations_count(). */
void verdict_decide(const struct run_evidence *evidence, const json_t *situations, struct decision *decision);

/* Returns result.json, with the members that docs/reference/verdicts-and-results.md guarantees and some
 * others. The caller must json_decref() it. */
json_t *verdict_result(const struct run_evidence *evidence);

/* Returns a result without a verdict, for a run whose analysis failed or never started. */
json_t *verdict_failure(const char *run, const char *command, int64_t seed, const char *error);

/* Returns the "unknown" result for a run whose analysis was interrupted by the user. */
json_t *verdict_interrupted(const char *run, const char *command, int64_t seed);

/* Returns the exit code for a result. */
int verdict_result_exit_code(const json_t *result);

#endif
