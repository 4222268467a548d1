/* jobs.h: performs several runs at once, each in a child process (docs/reference/parallel.md).
 *
 * A crowded run with a doubtful result is repeated alone before the caller gets it. The caller must be
 * handling stop signals (harness/common/stops.h). After one, every job soon ends. */
#ifndef ASSAY_HARNESS_CAMPAIGN_JOBS_JOBS_H
#define ASSAY_HARNESS_CAMPAIGN_JOBS_JOBS_H

#include <stdio.h>

#include "harness/campaign/jobs/capacity.h"
#include "harness/campaign/rerun.h"
#include "harness/settings/jobs.h"

struct job {
  struct words words;
  char title[120];
  void *context; /* The caller's */
  /* If this is set, a child that printed no result gets the stored one, or that of a failure. */
  const struct settings *settings;
  int text; /* As for rerun_start() */

  json_t *result; /* NULL only without `settings`, and then `error` has the cause */
  struct error error;
  int64_t began_ns, elapsed_ns;

  enum job_state { JOB_QUEUED, JOB_RUNNING, JOB_SUSPECTED, JOB_REPEATING, JOB_ENDED } state;
  bool is_crowded, is_cancelled;
  int64_t limit; /* jobs_at_once() when it started */
  struct rerun child;
  struct job *next;
};

/* What happens to the result of a crowded run. JOB_DOUBT is overload_doubt(). */
enum job_review { JOB_ACCEPT, JOB_DOUBT, JOB_REPEAT };

struct jobs {
  FILE *out;
  /* Is asked when a crowded run has ended, and again before its repeat. */
  enum job_review (*review)(void *context, struct job *job);
  void *context;
  int64_t wanted;   /* A number, or JOBS_AUTO */
  int64_t limit;    /* The number that is wanted or fits */
  int64_t ceiling;  /* Bounds what fits, unless it is 0 */
  int64_t highest;  /* Of all limits so far */
  double allowance; /* Overload halves it, and it then grows by one in each round. */
  bool has_reduced; /* Since the last run started */
  struct capacity capacity;
  struct job *first; /* All that have not been taken, the oldest first */
};

/* The caller sets `out`, `review`, `context` and `wanted`. */
void jobs_begin(struct jobs *jobs);

/* Returns how many runs may overlap now. */
int64_t jobs_at_once(const struct jobs *jobs);
/* Returns true if a new job would start at once. */
bool jobs_have_room(const struct jobs *jobs);

/* Each queues a job. The first takes ownership of `words`, and the second keeps a pointer to `settings`. */
struct job *jobs_add(struct jobs *jobs, struct words words, const char *title);
struct job *jobs_add_run(struct jobs *jobs, const struct settings *settings, const char *title);

/* Interrupts a job, which must still be taken. */
void jobs_cancel(struct job *job);

/* Starts no job beside another from now on. */
void jobs_run_singly(struct jobs *jobs);

/* Performs jobs until one has ended, and then returns true, or until jobs_at_once() has grown. */
bool jobs_await_change(struct jobs *jobs);
/* Performs jobs until `wanted` has ended, or any if that is NULL. The caller frees the job. */
struct job *jobs_take(struct jobs *jobs, struct job *wanted);
void job_free(struct job *job);

#endif
