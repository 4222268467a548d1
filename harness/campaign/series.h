/* series.h: `assay run --seeds A..B`: one run per seed, each in a child process, and one summary. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SERIES_H
#define ASSAY_HARNESS_CAMPAIGN_SERIES_H

#include <stdio.h>

#include "harness/campaign/jobs/jobs.h"
#include "harness/judge/verdict/reader.h"
#include "harness/settings/settings.h"

/* Starts the seeds in order. Returns the most severe exit code of the runs. From most to least severe, the
 * codes are 1 (invalid), 3 (harness failure), 2 (unknown, vacuous or interrupted) and 0. */
int series_run(const struct settings *settings);

/* Performs the single run of `settings` in a child process, with its usual output, and adds the result to the
 * JUnit report. A run with the vagrant provider needs this because it replaces its process. Returns the exit
 * code. */
int series_run_single(const struct settings *settings);

/* ---- The parts of a series, which a search shares ---- */

struct series {
  const struct settings *settings;
  FILE *out; /* for human-readable text */
  struct jobs jobs;
  uint64_t total, done, counts[RUN_CLASSES];
  json_t *runs;                                         /* the member "runs" of the summary */
  json_t *situations, *assertions, *features, *caveats; /* the sums over all runs */
  json_t *crash_points;                                 /* likewise; NULL if no run had any */
  json_t *printed_notices; /* set of the messages printed so far, as object keys */
  bool interrupted;
  const char *stop_reason; /* why no further run starts; NULL while the series continues */
};

/* Stop signals are caught between these two calls. */
void series_begin(struct series *series, const struct settings *settings,
                  enum job_review (*review)(void *context, struct job *job), void *context);
void series_end(struct series *series);

/* Prints the verdict of a run, with the notices in its directory. */
void series_print_run(struct series *series, int64_t seed, const json_t *result);

/* Counts a run, and also its situations if `is_evidence`. Prints the result for --json. */
void series_add(struct series *series, int64_t seed, json_t *result, bool is_evidence);

/* Adds the situations, assertions, places, features and caveats of another summary, but not its runs. */
void series_absorb(struct series *series, const json_t *summary);

/* Appends ": 1 invalid, 2 valid." */
void series_append_counts(const struct series *series, struct bytes *text);
void series_print_situations(FILE *out, const json_t *situations);
/* Prints an element of `runs` with the command that repeats it. */
void series_print_details(FILE *out, const json_t *run);
json_t *series_json(const struct series *series, const char *sentence);

#endif
