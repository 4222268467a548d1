/* pool.h: runs many seeds in a pool of worker processes.
 *
 *             ┌ socket ─ worker: generate a plan, simulate ┐   If a worker crashes or times out, its seed
 *   parent ───┤                                            ├   counts as failed and a new worker is
 *             └ socket ─ worker …                          ┘   started.
 *
 * Workers finish in any order, but results are counted in seed order. The output and the overall digest are
 * therefore the same for any number of jobs. */
#ifndef ASSAY_HARNESS_MASTER_SIM_POOL_H
#define ASSAY_HARNESS_MASTER_SIM_POOL_H

#include "base/base.h"
#include "simulator/simulator.h"

#define SIM_JOBS_MAX 64
#define SIM_SEED_MAX (UINT64_MAX >> 1) /* fits the signed 64-bit integers of files and reports */

/* The result of one seed. A worker sends it over its socket as raw bytes. */
struct seed_record {
  uint64_t seed;
  enum evidence evidence;
  int signal; /* signal that killed the worker; 0 if none */
  bool stuck; /* the seed exceeded its wall-clock limit */
  char invariant[32];
  char text[512];
  uint64_t at, digest, transitions;
  int64_t at_ns, simulated_ns, cpu_ns;
  uint64_t operations, ok, fail, info, elections, snapshots_sent, crashes;
  uint64_t faults[FAULT_KINDS_MODELLED];
};

bool seed_failed(const struct seed_record *record);
/* Returns the kind of result: "invariant", "history", "liveness", "fatal", "crash", "stuck", "unknown" or
 * "none". */
const char *seed_kind(const struct seed_record *record);
/* Builds the record for a simulation that ran in this process. */
struct seed_record seed_record_of(uint64_t seed, const struct simulation_result *result, int64_t cpu_ns);

struct pool_totals {
  uint64_t seeds, failed, unknown;
  uint64_t first_failed; /* lowest failing seed; undefined if `failed` is 0 */
  uint64_t kinds[8];     /* number of seeds of each kind, indexed as for pool_kind_name() */
  uint64_t digest;       /* all seeds' digests, folded in seed order */
  uint64_t transitions, operations, ok, fail, info, elections, snapshots_sent, crashes;
  uint64_t faults[FAULT_KINDS_MODELLED];
  int64_t simulated_ns, cpu_ns, wall_ns;
  bool interrupted, out_of_time; /* reasons why some seeds were not run */
};

/* Folds one seed into the overall digest, which starts at 0. */
uint64_t pool_fold_digest(uint64_t so_far, uint64_t seed, uint64_t digest);

#define POOL_KINDS 8
const char *pool_kind_name(size_t kind);

/* A source of runs that are not generated from seeds. Its runs are numbered from 1, and these numbers take
 * the place of seeds. `context` is the one in the pool's options. */
struct run_source {
  /* Returns the number of the last run whose result must have been passed to `each` before `run` can be
   * prepared. */
  uint64_t (*awaits)(uint64_t run);
  /* Prepares a run in the parent. Called once per run, in order, before a worker gets it. An error stops the
   * pool. */
  int (*prepare)(void *context, uint64_t run, struct error *error);
  /* Executes a run in a worker, which may have been forked before the run was prepared. */
  void (*run)(void *context, uint64_t run, const struct simulation_options *options,
              struct simulation_result *result);
};

struct seed_pool_options {
  uint64_t first, last;            /* inclusive range of seeds */
  const struct plan *plan;         /* if set, run only this plan; `first` and `last` are its seed */
  const struct run_source *source; /* if set, take the runs from this source instead */
  struct plan_options draw;        /* options for generating plans */
  struct simulation_options simulation;
  const char *bug; /* defect to enable, in the workers only; NULL if none */
  size_t jobs;
  int64_t time_budget_ns; /* wall-clock limit for starting new seeds; 0 for none */
  /* Stop after the seed that brings the total number of transitions to this value; 0 for no limit. */
  uint64_t transition_budget;
  int64_t seed_budget_ns; /* wall-clock limit for one seed */
  bool stop_at_first;     /* stop after the lowest failing seed */
  /* Called with the result of each seed, in seed order. */
  void (*each)(void *context, const struct seed_record *record);
  /* Called about ten times a second to show progress. May be NULL. */
  void (*tick)(void *context, const struct pool_totals *totals);
  void *context;
};

/* Returns the default number of jobs: one per CPU, up to SIM_JOBS_MAX. */
unsigned pool_jobs(void);

/* Runs the seeds. After a stop signal (harness/common/stops.h), only the seeds that are already queued at
 * workers still run. Returns ERR_IO if a worker cannot be started or exits by itself. */
int pool_run(const struct seed_pool_options *options, struct pool_totals *totals, struct error *error);

/* Sets up a forked process as a worker: it dumps no core and ignores terminal signals.
 * Its standard error is redirected to the descriptor `log`. */
void pool_become_worker(int log);
/* Copies the last line of a worker's log to `out`, with unprintable bytes escaped. The result is "" if the
 * log is empty. */
void pool_last_log_line(int log, char *out, size_t size);

#endif
