/* sim.h: `assay sim`, which runs seeds in the simulator and inspects, saves and shrinks failures. */
#ifndef ASSAY_HARNESS_MASTER_SIM_SIM_H
#define ASSAY_HARNESS_MASTER_SIM_SIM_H

#include <jansson.h>

#include "base/base.h"
#include "harness/common/junit/junit.h"
#include "harness/master/sim/pool.h"
#include "harness/settings/journal_flags.h"
#include "simulator/simulator.h"

#define SIM_PROGRAM "assay sim"

/* Maximum number of failures that are printed individually. The totals count all of them. */
#define SIM_PRINTED_MAX 20

struct sim_settings {
  /* Selection of the seeds, plans and faults to simulate. */
  const char *seeds_text, *seed_text, *plan_path, *schedule_path;
  uint64_t first, last;   /* inclusive range of seeds */
  struct plan plan;       /* the plan read from --plan */
  struct script scripted; /* the scripted faults read from --schedule */
  int64_t nodes, time_ns;
  const char *workload, *reads, *faults, *bug;
  struct journal_flags journal;
  struct shared_journal_options shared; /* the fence and policy that `journal` resolved to */
  bool no_check;
  /* Parallelism, limits and output. */
  int64_t jobs, time_budget_ns, transition_budget, seed_budget_ns;
  bool stop_at_first, progress, json;
  struct junit *junit; /* NULL without --junit */
  /* Guided search. */
  const char *corpus;
  int64_t runs; /* -1 if not given */
  bool minimise;
  /* Running a range in parts and merging them. */
  const char *part_path;
  bool merge;
  char **merged; /* the files to merge; points into argv */
  size_t merged_count;
  /* Saving failures. */
  const char *store;
  int64_t details, shrink_runs;
  bool shrink, no_shrink;
  /* Debugging one run. */
  bool trace, digest;
  const char *trace_path, *sequence_path, *from_text, *to_text;
  uint64_t from, to;
  int64_t from_ns, to_ns;
  int64_t until, break_at;
};

/* Parses and validates a command line. Returns -1 to continue, or an exit code after printing a message. In
 * both cases the caller passes settings->junit to junit_finish(). */
int sim_settings_parse(struct sim_settings *settings, int argc, char **argv);
void sim_settings_free(struct sim_settings *settings);
/* Resolves the journal flags. A defect of the shared journal also selects defaults under which a master
 * without the defect passes. */
int sim_choose_journal(struct sim_settings *settings, struct error *error);
/* Returns true if a flag for debugging one run was given. Such a run executes in this process. */
bool sim_debugs_one_run(const struct sim_settings *settings);

/* Returns a copy of the settings as if `--plan path` had replaced all flags that control plan generation. It
 * owns a copy of the plan; free it with sim_settings_free(). */
struct sim_settings sim_settings_for_plan(const struct sim_settings *settings, const struct plan *plan,
                                          const char *path);

/* Returns the pool options for these settings. The caller adds the callbacks. */
struct seed_pool_options sim_pool_options(const struct sim_settings *settings);
struct plan_options sim_draw_options(const struct sim_settings *settings);
/* Returns the options for a plain run, which keeps no history and does not minimise counterexamples. */
struct simulation_options sim_run_options(const struct sim_settings *settings);
/* Generates the plan for a seed, or copies the plan from --plan. Returns 0 or an error. The caller must
 * plan_free() it. */
int sim_plan_of(const struct sim_settings *settings, uint64_t seed, struct plan *plan, struct error *error);
/* Appends the flags that affect what a seed does, each preceded by a space. */
void sim_append_flags(const struct sim_settings *settings, struct bytes *text);
/* sim_rerun_command() writes the command that reruns one seed to `out`, and returns `out`. */
#define SIM_COMMAND_SIZE 1024
const char *sim_rerun_command(const struct sim_settings *settings, uint64_t seed, char out[SIM_COMMAND_SIZE]);

/* Prints the error of a command that cannot continue, and adds it to the JUnit report. */
void sim_report_error(const struct sim_settings *settings, const struct error *error);

/* -- Debugging one seed in this process (debug.c) -------------------------------------------------------- */

int sim_debug_run(struct sim_settings *settings);

/* -- The guided search (search.c), which returns an exit code -------------------------------------------- */

int sim_search(const struct sim_settings *settings);

/* -- Saving failed seeds (save.c) ------------------------------------------------------------------------ */

/* Creates STORE/sim/[<bug>-]<seed>[-plan]/ and writes the plan there. An earlier directory of that name is
 * replaced; if it holds the plan being run, "-again" is appended to the new name instead. The caller frees
 * *directory. result.json and the files of sim_save_details() are added later. */
int sim_save(const struct sim_settings *settings, const struct seed_record *record, char **directory,
             struct error *error);

struct sim_details {
  bool shrunk;
  /* Numbers of faults and of operations. They describe the shrunk plan if `shrunk` is set, else the original
   * one. */
  size_t faults, operations;
  size_t counterexample;  /* operations in the counterexample; 0 if there is none */
  char note[600];         /* why some details are missing, or "" */
  char explanation[4000]; /* the counterexample in human-readable form, or "" */
};

/* Reruns the seed in a child process, which may crash and is killed on timeout. Writes history.jsonl,
 * events.jsonl, counterexample.jsonl, explanation.txt, trace.txt and sequence.svg next to plan.json. With
 * `shrink`, it also writes the shrunk plan to shrunk.json and its history to shrunk.jsonl; the
 * counterexample, explanation, trace and diagram then describe the shrunk plan. */
void sim_save_details(const struct sim_settings *settings, const struct seed_record *record,
                      const char *directory, bool shrink, struct sim_details *details);

/* Returns the JSON object for a failed seed, as `assay sim --json` prints it. */
json_t *sim_record_json(const struct sim_settings *settings, const struct seed_record *record,
                        const char *directory, const struct sim_details *details);

/* Finishes a failure whose plan is saved in `directory`, and adds it to the JUnit report. `number` is the
 * count of earlier failures. If it is below --details, saves the details and prints them to `out`, unless the
 * seed was stuck or a stop signal has arrived. Returns the object from sim_record_json(). */
json_t *sim_finish_failure(const struct sim_settings *settings, const struct seed_record *record,
                           const char *directory, size_t number, FILE *out);
/* Writes `object` to result.json in `directory`, and prints it if --json was given. */
int sim_write_failure(const struct sim_settings *settings, const char *directory, json_t *object,
                      struct error *error);

/* -- Trace files (trace.c) ------------------------------------------------------------------------------- */

/* A buffered trace file that survives a crash, because a handler for fatal signals flushes the buffer. A
 * process can have only one open at a time. */
struct trace_file;
int trace_file_open(const char *path, struct trace_file **file,
                    struct error *error); /* the path "-" means standard output */
void trace_file_add(struct trace_file *file, const struct transition *transition);
int trace_file_close(struct trace_file *file, struct error *error);

/* The outputs that are recorded during a run: a trace, a sequence diagram, or both. */
struct recording {
  const struct sim_settings *settings; /* selects the range to record, with --from and --to */
  struct trace_file *trace;
  struct sequence *sequence;
  const char *sequence_path;
};
/* Opens the outputs; either path may be NULL. Stores a pointer to `recording` in `options`, so it must not be
 * moved afterwards. */
int recording_open(struct recording *recording, const struct sim_settings *settings, const struct plan *plan,
                   const char *trace_path, const char *sequence_path, struct simulation_options *options,
                   struct error *error);
int recording_close(struct recording *recording, const struct simulation_result *result, uint64_t seed,
                    struct error *error);

/* ---- A range of seeds in parts (parts.c) ---- */

/* The data that --part saves for a range in addition to its totals. */
struct sim_part {
  struct bytes digests;
  json_t *failures; /* array of objects from sim_record_json() */
};
/* Creates the directory of `path` and checks that it is writable. Call it before running the seeds. */
int sim_part_prepare(const char *path, struct error *error);
/* Adds the digest of a seed. Call it for every seed, in order. */
void sim_part_add(struct sim_part *part, const struct seed_record *record);
/* Writes the part atomically to settings->part_path. */
int sim_part_write(const struct sim_settings *settings, const struct sim_part *part,
                   const struct pool_totals *totals, struct error *error);
/* Merges the parts in settings->merged and prints what a single process would have printed. Returns that
 * process's exit code. Prints an error and returns EXIT_USAGE unless the parts cover one range without
 * overlap and have the same build and flags. */
int sim_merge_parts(const struct sim_settings *settings);

/* ---- The JUnit report (junit_cases.c). These functions do nothing without --junit. ---- */

/* Adds the case of one result of sim_record_json(). `explanation` may be empty. */
void sim_junit_add_failure(const struct sim_settings *settings, const json_t *failure,
                           const char *explanation);
/* Adds one case for all passing seeds, and one for the failures that have no case of their own. Call it after
 * the last sim_junit_add_failure(). `unit` is "seed" or "run". If `incomplete` is true, the case of the
 * passing seeds fails as unknown. */
void sim_junit_add_totals(const struct sim_settings *settings, const struct pool_totals *totals,
                          const char *unit, bool incomplete);

/* -- Totals, as text and as JSON (totals.c) -------------------------------------------------------------- */

/* Formats the counterexample and its explanation as indented lines, or "" if there is none. */
void sim_explain(const struct simulation_result *result, char *out, size_t size);

json_t *sim_totals_json(const struct pool_totals *totals, size_t jobs);
/* Prints the totals. `unit` names what was run: "seed" or "run". */
void sim_totals_print(FILE *out, const struct pool_totals *totals, const char *unit);
/* Formats the progress line: the seeds done, the simulation speed and the failures by kind. */
void sim_progress_text(const struct pool_totals *totals, uint64_t seeds, char *out, size_t size);
int sim_exit_code(const struct pool_totals *totals);

#endif
