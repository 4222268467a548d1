/* save.c: saves the details of a failed seed, so that it can be understood without running it again. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/common/document.h"
#include "harness/common/live.h"
#include "harness/common/stops.h"
#include "harness/master/sim/sim.h"
#include "harness/settings/bugs.h"
#include "histories/histories.h"

/* Time limit for the child process, in case a simulation hangs. Shrinking is also bounded by
 * --shrink-runs. */
#define TIMEOUT_NS (15 * 60 * NS_PER_S)

/* Shared memory that the child process writes and the parent reads, even if the child dies. */
struct details_shared {
  struct sim_details details;
  struct shrink_progress progress;
  bool done;
};

struct failure_saving {
  const struct sim_settings *settings;
  const struct seed_record *record;
  const char *directory;
  struct details_shared *shared;
};

/* -- The child process ----------------------------------------------------------------------------------- */

static void note_failure(struct failure_saving *saving, const struct error *error) {
  snprintf(saving->shared->details.note, sizeof saving->shared->details.note, "%s", error->message);
}

static void on_shrink(void *context, const struct shrink_progress *progress) {
  struct failure_saving *saving = context;
  saving->shared->progress = *progress;
}

static int save_history(const char *directory, const char *name, const struct history *history,
                        struct error *error) {
  if (!history)
    return 0;
  char *path = path_join(directory, name);
  const int status = history_save(history, path, error);
  free(path);
  return status;
}

static int save_text(const char *directory, const char *name, const char *text, struct error *error) {
  if (!text)
    return 0;
  char *path = path_join(directory, name);
  struct bytes content = {0};
  bytes_append_format(&content, "%s\n", text);
  const int status = file_replace(path, content.data, content.size, error);
  bytes_free(&content);
  free(path);
  return status;
}

static int save_events(const char *directory, const struct bytes *events, struct error *error) {
  char *path = path_join(directory, "events.jsonl");
  const int status = file_replace(path, events->data, events->size, error);
  free(path);
  return status;
}

/* Runs a plan once with all recording enabled and saves the files. events.jsonl is written only for the
 * original plan, to match history.jsonl. */
static int trace_run(struct failure_saving *saving, const struct plan *plan, bool shrunk,
                     struct error *error) {
  char *trace = path_join(saving->directory, "trace.txt"),
       *sequence = path_join(saving->directory, "sequence.svg");
  struct simulation_options options = sim_run_options(saving->settings);
  struct simulation_result result = {0};
  struct recording recording;
  struct bytes events = {0};
  options.events = shrunk ? NULL : &events;
  options.minimise = true;
  options.keep_history = true;
  int status = recording_open(&recording, saving->settings, plan, trace, sequence, &options, error);
  if (status == 0) {
    simulate(plan, &options, &result);
    struct sim_details *details = &saving->shared->details;
    details->counterexample = result.counterexample ? result.counterexample->count : 0;
    sim_explain(&result, details->explanation, sizeof details->explanation);
    status = recording_close(&recording, &result, saving->record->seed, error);
  }
  if (status == 0)
    status =
        save_history(saving->directory, shrunk ? "shrunk.jsonl" : "history.jsonl", result.history, error);
  if (status == 0 && !shrunk)
    status = save_events(saving->directory, &events, error);
  if (status == 0)
    status = save_history(saving->directory, "counterexample.jsonl", result.counterexample, error);
  if (status == 0)
    status = save_text(saving->directory, "explanation.txt", result.explanation, error);
  simulation_result_free(&result);
  bytes_free(&events);
  free(trace);
  free(sequence);
  return status;
}

static int save_shrunk(struct failure_saving *saving, const struct plan *plan, struct error *error) {
  const struct simulation_options options = sim_run_options(saving->settings);
  struct plan smaller = {0};
  struct simulation_result result = {0};
  plan_shrink(plan, &options, (size_t)saving->settings->shrink_runs, on_shrink, saving, &smaller, &result);
  saving->shared->details.shrunk = true;
  saving->shared->details.faults = smaller.fault_count;
  saving->shared->details.operations = result.operations;
  simulation_result_free(&result);
  char *path = path_join(saving->directory, "shrunk.json");
  int status = plan_write(&smaller, path, error);
  if (status == 0)
    status = trace_run(saving, &smaller, true, error);
  free(path);
  plan_free(&smaller);
  return status;
}

static void make_details(struct failure_saving *saving, bool shrink) {
  struct error error = {0};
  struct plan plan = {0};
  if (saving->settings->bug)
    bugs_enable(saving->settings->bug);
  int status = sim_plan_of(saving->settings, saving->record->seed, &plan, &error);
  if (status == 0) {
    saving->shared->details.faults = plan.fault_count;
    saving->shared->details.operations = saving->record->operations;
    status = trace_run(saving, &plan, false, &error);
  }
  if (status == 0 && shrink)
    status = save_shrunk(saving, &plan, &error);
  if (status != 0)
    note_failure(saving, &error);
  plan_free(&plan);
  saving->shared->done = true;
}

/* -- The parent process ---------------------------------------------------------------------------------- */

static void show(struct live *live, const struct failure_saving *saving) {
  const struct shrink_progress *progress = &saving->shared->progress;
  char line[300];
  snprintf(line, sizeof line, "seed %" PRIu64 ": shrinking, run %zu: %zu faults, %zu operations",
           saving->record->seed, progress->runs, progress->faults, progress->operations);
  if (progress->runs > 0 && saving->settings->progress)
    live_line(live, line);
}

/* Waits for the child and returns its wait status. Kills it on timeout or on a stop signal. */
static int await(const struct failure_saving *saving, pid_t pid) {
  struct live live;
  live_open(&live, stderr);
  const int handle = pidfd_open(pid, 0);
  const int64_t end_ns = time_monotonic_ns() + TIMEOUT_NS;
  struct pollfd waiting = {.fd = handle, .events = POLLIN};
  while (handle >= 0 && poll(&waiting, 1, 100) <= 0) {
    show(&live, saving);
    if (time_monotonic_ns() > end_ns || stops_count() > 0)
      kill(pid, SIGKILL);
  }
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
    continue;
  if (handle >= 0)
    close(handle);
  live_close(&live);
  return status;
}

static void explain_death(const struct failure_saving *saving, int status, int log) {
  char last_line[300];
  pool_last_log_line(log, last_line, sizeof last_line);
  snprintf(saving->shared->details.note, sizeof saving->shared->details.note,
           "trace.txt ends where the process died (signal %d, %s)%s%s; a run that crashes its process "
           "is not shrunk",
           WTERMSIG(status), strsignal(WTERMSIG(status)), last_line[0] ? ": " : "", last_line);
}

void sim_save_details(const struct sim_settings *settings, const struct seed_record *record,
                      const char *directory, bool shrink, struct sim_details *details) {
  struct details_shared *shared =
      mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  *details = (struct sim_details){0};
  if (shared == MAP_FAILED) {
    snprintf(details->note, sizeof details->note, "cannot map shared memory");
    return;
  }
  struct failure_saving saving = {
      .settings = settings, .record = record, .directory = directory, .shared = shared};
  const int log = memfd_create("words", MFD_CLOEXEC);
  fflush(NULL);
  const pid_t pid = spawn_fork(SIGKILL);
  if (pid == 0) {
    pool_become_worker(log);
    make_details(&saving, shrink);
    _exit(0);
  }
  const int status = pid > 0 ? await(&saving, pid) : 0;
  if (pid < 0)
    snprintf(shared->details.note, sizeof shared->details.note, "cannot start a process");
  else if (!shared->done && stops_count() > 0)
    snprintf(shared->details.note, sizeof shared->details.note, "interrupted before all files were written");
  else if (!shared->done && WIFSIGNALED(status))
    explain_death(&saving, status, log);
  *details = shared->details;
  close(log);
  munmap(shared, sizeof *shared);
}

static int write_plan(const struct sim_settings *settings, const struct seed_record *record,
                      const char *directory, struct error *error) {
  struct plan plan = {0};
  int status = sim_plan_of(settings, record->seed, &plan, error);
  if (status == 0) {
    char *path = path_join(directory, "plan.json");
    status = plan_write(&plan, path, error);
    free(path);
    plan_free(&plan);
  }
  return status;
}

/* Returns true if the file of --plan is inside `directory`, which must then not be emptied. */
static bool holds_plan(const struct sim_settings *settings, const char *directory) {
  char *plan = settings->plan_path ? realpath(settings->plan_path, NULL) : NULL;
  char *place = realpath(directory, NULL);
  const size_t length = place ? strlen(place) : 0;
  const bool holds = plan && place && strncmp(plan, place, length) == 0 && plan[length] == '/';
  free(plan);
  free(place);
  return holds;
}

static char *directory_of(const struct sim_settings *settings, uint64_t seed) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s/sim/%s%s%" PRIu64 "%s", settings->store, settings->bug ? settings->bug : "",
                      settings->bug ? "-" : "", seed, settings->plan_path ? "-plan" : "");
  bytes_append_u8(&path, 0);
  while (holds_plan(settings, (const char *)path.data)) {
    path.size--;
    bytes_append(&path, "-again", sizeof "-again");
  }
  return (char *)path.data;
}

int sim_save(const struct sim_settings *settings, const struct seed_record *record, char **directory,
             struct error *error) {
  char *made = directory_of(settings, record->seed);
  int status = directory_remove(made, error);
  if (status == 0)
    status = directory_make(made, error);
  if (status == 0)
    status = write_plan(settings, record, made, error);
  if (status == 0)
    *directory = made;
  else
    free(made);
  return status;
}

json_t *sim_record_json(const struct sim_settings *settings, const struct seed_record *record,
                        const char *directory, const struct sim_details *details) {
  char command[SIM_COMMAND_SIZE], digest[20];
  snprintf(digest, sizeof digest, "%016" PRIx64, record->digest);
  json_t *object = json_pack("{s:I, s:s}", "seed", (json_int_t)record->seed, "kind", seed_kind(record));
  if (record->evidence == EVIDENCE_INVARIANT)
    json_object_set_new(object, "invariant", json_string(record->invariant));
  else if (seed_failed(record))
    json_object_set_new(object, "verdict", json_string("invalid"));
  else
    json_object_set_new(object, "verdict",
                        json_string(record->evidence == EVIDENCE_UNKNOWN ? "unknown" : "valid"));
  json_t *rest = json_pack("{s:s, s:s?, s:I, s:f, s:s, s:f, s:I, s:s}", "text", record->text, "bug",
                           settings->bug, "transition", (json_int_t)record->at, "at_seconds",
                           (double)record->at_ns / 1e9, "digest", digest, "simulated_seconds",
                           (double)record->simulated_ns / 1e9, "operations", (json_int_t)record->operations,
                           "command", as_utf8(sim_rerun_command(settings, record->seed, command)));
  json_object_update_new(object, rest);
  if (directory) {
    json_object_set_new(object, "trace", json_string(as_utf8(directory)));
    json_object_set_new(
        object, "plan",
        json_pack("s+", as_utf8(directory), details && details->shrunk ? "/shrunk.json" : "/plan.json"));
  }
  if (details) {
    json_object_set_new(object, "shrunk", json_boolean(details->shrunk));
    document_set(object, "plan_faults", details->faults);
    document_set(object, "plan_operations", details->operations);
    document_set(object, "counterexample_operations", details->counterexample);
    json_object_set_new(object, "note", json_string(details->note));
  }
  return object;
}

static void print_saved(FILE *out, const char *directory, const struct sim_details *details) {
  fprintf(out, "%s", shown(directory));
  if (details->shrunk)
    fprintf(out, ": shrunk to %zu fault%s and %zu operation%s", details->faults,
            details->faults == 1 ? "" : "s", details->operations, details->operations == 1 ? "" : "s");
  if (details->counterexample > 0)
    fprintf(out, ", counterexample of %zu", details->counterexample);
  fprintf(out, "%s%s\n%s", details->note[0] ? "; " : "", details->note, details->explanation);
  fflush(out);
}

json_t *sim_finish_failure(const struct sim_settings *settings, const struct seed_record *record,
                           const char *directory, size_t number, FILE *out) {
  const bool detailed = number < (size_t)settings->details && !record->stuck && stops_count() == 0;
  struct sim_details details = {0};
  if (detailed) {
    sim_save_details(settings, record, directory,
                     !settings->no_shrink && record->signal == 0 && seed_failed(record), &details);
    print_saved(out, directory, &details);
  } else if (stops_count() > 0) {
    fprintf(out, "%s\n", shown(directory));
  }
  json_t *failure = sim_record_json(settings, record, directory, detailed ? &details : NULL);
  sim_junit_add_failure(settings, failure, details.explanation);
  return failure;
}

int sim_write_failure(const struct sim_settings *settings, const char *directory, json_t *object,
                      struct error *error) {
  const int status = document_write_in(directory, "result.json", object, error);
  if (settings->json)
    document_print(json_incref(object));
  return status;
}
