/* store.h: the store of runs. Each run is a directory STORE/<test>/<UTC time>/ with these files:
 *
 *   test.json             parameters, seed, versions, kernel and command line; written before anything runs
 *   .origin               marks a run that this user made here (origin.h)
 *   .fingerprints         identifies the secrets that are not masked yet (harness/store/privacy/masking.h)
 *   system/               a copy of the system's description and client (harness/store/system_copy.h)
 *   parts/                the history of each process; removed once they are merged
 *   history.jsonl.zst     the merged history; history.jsonl until it is checked, with --no-compress,
 *                         and in old runs
 *   events.jsonl          the events that the runner, the nemesis and the clients logged
 *   evidence.json         what else the verdict needs (harness/judge/evidence.h)
 *   schedule.json         the faults that were actually injected, with their times
 *   result.json           the verdict and all counters
 *   certificate           if valid: a linearization
 *   counterexample.jsonl  if invalid: a minimal non-linearizable history
 *   report.html           a summary of the whole run
 *   nodes/<name>/         the log of a master or worker; also its data and cores if the run ended badly
 *   logs/                 standard error of the nemesis and the clients; stack traces of hung processes
 *   kernel.log, diagnostics.txt   if the run ended badly: see harness/run/diagnose.h
 *
 * STORE/latest and STORE/<test>/latest are symbolic links to the newest runs. */
#ifndef ASSAY_HARNESS_STORE_STORE_H
#define ASSAY_HARNESS_STORE_STORE_H

#include <jansson.h>

#include "base/base.h"
#include "base/containers/words.h"
#include "histories/packed/packed_file.h"

/* The name of a run's history, without PACKED_SUFFIX. */
#define STORE_HISTORY "history.jsonl"
#define STORE_EVIDENCE "evidence.json"
/* The run's copy of its system's folder. */
#define STORE_SYSTEM "system"
/* The sizes of the nodes' logs over time. */
#define STORE_LOG_SIZES "logs/sizes.jsonl"
/* A format for the answer of a node, such as "n1", to the query `dump`. */
#define STORE_DUMP "logs/dump-%s.json"
/* The assertions of the clients, if they have any. */
#define STORE_CLIENT_ASSERTIONS "logs/assertions.log"
/* The result of `assay compare`, in STORE/compare/TIME/. */
#define COMPARISON_FILE "comparison.json"

/* Returns true if a test's name is usable as a directory name: it has 1 to 100 letters, digits, '.', '_' and
 * '-', does not start with a dot, and is not "latest" or "cluster". */
bool store_name_valid(const char *name);

/* Creates the directory of a new run with parts/, logs/ and nodes/, and points both links at it. The name
 * is unique even if two runs start in the same second. Sets *run to the absolute path, which the caller
 * frees. */
int store_run_new(const char *store, const char *test, char **run, struct error *error);

/* Resolves `argument` to a run's directory. It may be a directory, or "latest", TEST/latest (the newest run
 * of a test) or TEST/TIME in the store. The caller frees *run. */
int store_run_find(const char *store, const char *argument, char **run, struct error *error);

/* Returns ERR_IO if reading the run in `directory` could block or merge foreign files: a file that commands
 * read, such as test.json, is a FIFO, a socket or a device, or parts/ is or contains a symbolic link. */
int store_run_check_files(const char *directory, struct error *error);

/* Resolves `argument` to a history. It may be a file (FILE.zst if only that exists), "-" for standard input,
 * a directory with an Assay or Jepsen history, or a run as for store_run_find(). The history of a killed run
 * is recovered first; a run in progress is refused. The caller frees *path. */
int store_history_find(const char *store, const char *argument, char **path, struct error *error);

/* Returns the current path of a run's file, RUN/NAME or RUN/NAME.zst, or NULL if neither exists. The caller
 * frees it. history_read() accepts either path. packed_file_open() and packed_file_read() stream the
 * uncompressed bytes, even if the file gets compressed meanwhile. */
char *store_run_file(const char *run, const char *name);

/* Like store_run_file(), for the history. Returns NULL for a running or killed run, whose history is still in
 * parts/. */
char *store_run_history(const char *run);

/* Compresses a run's history with packed_file_compress(). The caller must hold the run's lock. */
int store_run_compress(const char *run, struct error *error);

/* Locks a run. `assay run` holds the lock until it exits, and other commands hold it while they modify the
 * run. Returns a file descriptor to close(), or -1 with errno, which is EWOULDBLOCK if another process holds
 * the lock. */
int store_run_lock(const char *run);

/* Returns the newest run in a test's directory, or NULL. The caller frees it. */
char *store_newest_run(const char *test_directory);

/* Returns true while another process, such as `assay run`, holds the run's lock. */
bool store_run_is_running(const char *run);

/* Protects runs of a test from `assay prune` until this process ends: those that begin from now on, or one
 * that exists. A failure only leaves them unprotected. */
void store_hold_new_runs(const char *store, const char *test);
void store_hold_run(const char *run);
/* Returns true while a process protects the run in one of these ways. */
bool store_run_is_held(const char *run);

/* One run as `assay list` shows it. A document is NULL if it is missing or unreadable. */
struct store_run {
  char *directory;
  char *test, *time;
  bool is_link;       /* True if `directory` is a symbolic link */
  json_t *parameters; /* An excerpt of test.json with only "seed" and "format" */
  /* An excerpt of result.json with only "verdict", "interrupted", "operations", "seconds" and "format" */
  json_t *result;
  bool has_result; /* True if result.json exists, even if it is unreadable */
};

/* A directory is a run if it contains one of the files in the NULL-terminated store_run_marks. The exception
 * is a directory with STORE_SEED_MARK and no test.json, which holds a simulation. */
#define STORE_SEED_MARK "plan.json"
extern const char *const store_run_marks[];

/* Returns the start of a run in seconds since the epoch, from the name that store_run_new() gave it. Returns
 * -1 for any other name. */
int64_t store_time_of_name(const char *name);

/* Returns the last two components of a run's path, TEST/TIME, which a move of its store does not change. */
const char *store_run_name(const char *run);

/* Lists the runs of a store, oldest first. Unreadable directories are included, because they may be runs. */
int store_list(const char *store, struct store_run **runs, size_t *count, struct error *error);
void store_list_free(struct store_run *runs, size_t count);

/* Returns the name of the file that makes a run "damaged", or NULL: an unreadable test.json, or a result.json
 * without a verdict. */
const char *store_run_damage(const struct store_run *run);

/* Returns true if a later version stored the run, so that its verdict may mean something else. */
bool store_run_is_newer(const struct store_run *run);

/* store_run_state() returns a run's verdict, or "failed" (the harness failed), "interrupted" (by the user),
 * "running", "unfinished" (the harness was killed), "damaged" or "newer". */
#define STORE_ENDED_STATES                                                                                   \
  "valid", "invalid", "unknown", "vacuous", "failed", "interrupted", "unfinished", "damaged"
const char *store_run_state(const struct store_run *run);

/* Appends DIRECTORY/NAME to `paths` for each entry other than "." and "..". `order` is as for scandir(), and
 * may be NULL. Returns 0, or -1 with errno set. */
int directory_list(const char *directory, int (*order)(const struct dirent **, const struct dirent **),
                   struct words *paths);

/* Returns true if DIRECTORY/NAME exists. */
bool directory_holds(const char *directory, const char *name);

/* Returns the disk usage of a directory, in bytes. */
uint64_t directory_size(const char *path);

/* Atomically points STORE/latest at `target`, such as TEST/TIME. */
int store_point_latest(const char *store, const char *target, struct error *error);

/* Points each link `latest` whose target is gone at the newest run, or removes it if there is none. */
int store_repair_latest(const char *store, struct error *error);

/* Returns " --store DIR" for a command that adds runs to the store of this run, or "" if that is the default.
 * The result is valid until the next call. */
const char *store_flag_of_run(const char *run);

/* Returns the last `lines` lines of a file, masked and each prefixed with `indent`, or "" if there are none.
 * The caller frees the text. */
char *file_tail(const char *path, size_t lines, const char *indent);

#endif
