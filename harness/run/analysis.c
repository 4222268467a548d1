#include "harness/run/analysis.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/availability/bounds.h"
#include "harness/check/checked.h"
#include "harness/document.h"
#include "harness/replay/recorded_schedule.h"
#include "harness/report/report.h"
#include "harness/run/losses/losses.h"
#include "harness/stops.h"
#include "harness/store/parts.h"
#include "harness/store/store.h"
#include "harness/verdict/crashes.h"
#include "harness/verdict/focus.h"
#include "harness/verdict/verdict.h"

/* Time allowed on top of the checker's budget for reading, merging, minimising and rendering. */
#define ANALYSIS_GRACE_NS (300 * NS_PER_S)

/* -- The analysis process -------------------------------------------------------------------------------- */

struct analysis {
  const struct recorded_run *recorded;
  struct run_evidence evidence;
  struct timeline timeline;
  struct statistics statistics;
  struct strength strength;
  struct traffic traffic;
  struct history *history;
  struct check_result check;
  struct error error;
};

static void read_history(struct analysis *analysis, const char *path) {
  struct error warning = {0};
  const int64_t began_ns = time_monotonic_ns();
  if (history_read_as(path, &(struct read_options){.dialect.conventions.is_of_run = true}, &analysis->history,
                      &warning, &analysis->error) != 0)
    return;
  if (warning.code != 0)
    log_warn("%s", warning.message);
  analysis->evidence.parse_seconds = (double)(time_monotonic_ns() - began_ns) / 1e9;
  statistics_make(analysis->history, &analysis->timeline, &analysis->statistics);
  analysis->strength = strength_measure(analysis->history, &analysis->timeline);
  if (analysis->evidence.settings->cluster.system->has_mounts) /* No mount is a leader. */
    analysis->strength.faults_on_leader = -1;
  analysis->evidence.strength = &analysis->strength;
  const int64_t counting_ns = time_monotonic_ns();
  settings_shapes(analysis->recorded->settings, &analysis->traffic.shapes);
  traffic_count(analysis->history, &analysis->timeline, &analysis->traffic);
  analysis->evidence.traffic = &analysis->traffic;
  analysis->evidence.count_seconds = time_seconds_since(counting_ns);
  if (analysis->timeline.final_read.began_ns != 0)
    analysis->evidence.losses = losses_count(analysis->history, analysis->timeline.final_read.began_ns);
  analysis->evidence.history = analysis->history;
  analysis->evidence.statistics = &analysis->statistics;
}

static void check_availability(struct analysis *analysis) {
  const struct settings *settings = analysis->recorded->settings;
  const struct availability_bounds bounds = {.answer_ns = settings->availability_response_ns,
                                             .transfer_ns = settings->availability_transfer_ns,
                                             .errors = (uint64_t)settings->availability_errors};
  if (settings->availability != AVAILABILITY_OFF)
    analysis->evidence.availability = bounds_check(analysis->history, &analysis->timeline, &bounds,
                                                   settings->availability == AVAILABILITY_REQUIRE);
}

static void find_crashes(struct analysis *analysis) {
  const struct settings *settings = analysis->recorded->settings;
  const char *pattern = settings->cluster.system->log_errors;
  analysis->evidence.crashes = crashes_find(settings, &analysis->timeline, analysis->history);
  if (pattern)
    analysis->evidence.log_errors = log_errors_find(analysis->recorded->run, pattern, &analysis->error);
}

static void check(struct analysis *analysis) {
  const struct settings *settings = analysis->recorded->settings;
  const struct check_options options = {.time_budget_ns = settings->time_budget_ns,
                                        .memory_budget = (uint64_t)settings->memory_budget,
                                        .threads = processor_count(),
                                        .weaker_budget_ns = WEAKER_BUDGET_NS,
                                        .minimise = true};
  if (check_history(analysis->history, &options, &analysis->check, &analysis->error) != 0)
    return;
  analysis->evidence.check = &analysis->check;
  if (settings_settle_ns(settings) == 0)
    losses_note_delay(analysis->evidence.losses, analysis->history, &analysis->timeline, &analysis->check);
  focus_on_worst(analysis->history, &analysis->timeline, analysis->evidence.losses, &analysis->check);
  losses_correct_levels(analysis->evidence.losses, &analysis->check);
}

static void write_proof(struct analysis *analysis) {
  const char *run = analysis->recorded->run;
  const struct check_result *check = &analysis->check;
  char *path = NULL;
  if (check->verdict == VERDICT_VALID && !consistency_is_invariant(check->consistency)) {
    path = path_join(run, "certificate");
    certificate_write(analysis->history, check, path, &analysis->error);
  } else if (check->counterexample) {
    path = path_join(run, "counterexample.jsonl");
    history_save(check->counterexample, path, &analysis->error);
  }
  free(path);
}

static void write_schedule(const struct analysis *analysis) {
  const struct settings *settings = analysis->recorded->settings;
  json_t *schedule = recorded_schedule(&analysis->timeline, settings->cluster.nodes, settings->seed);
  struct error error = {0};
  if (document_write_in(analysis->recorded->run, "schedule.json", schedule, &error) != 0)
    log_warn("%s", error.message);
  json_decref(schedule);
}

static int write_result(struct analysis *analysis) {
  if (analysis->error.code != 0)
    analysis->evidence.error = analysis->error.message;
  json_t *result = verdict_result(&analysis->evidence);
  struct error error = {0};
  const int status = document_write_in(analysis->recorded->run, "result.json", result, &error);
  if (status != 0)
    log_error("%s", error.message);
  json_decref(result);
  return status;
}

static int analyse(const struct recorded_run *recorded) {
  struct analysis analysis = {.recorded = recorded};
  analysis.evidence = (struct run_evidence){.settings = recorded->settings,
                                            .run = recorded->run,
                                            .command = recorded->command,
                                            .outcome = recorded->outcome,
                                            .timeline = &analysis.timeline};
  char *events = path_join(recorded->run, "events.jsonl");
  char *history = path_join(recorded->run, STORE_HISTORY);
  struct error error = {0};
  if (timeline_read(events, &analysis.timeline, &error) != 0 &&
      (!recorded->outcome->interrupted || file_exists(events)))
    log_warn("%s", error.message);
  write_schedule(&analysis);
  const int merged = parts_merge(recorded->run, &analysis.error);
  if (merged == 0)
    read_history(&analysis, history);
  else if (merged == ERR_NOT_FOUND && recorded->outcome->interrupted)
    analysis.error = (struct error){0}; /* interrupted before anything was recorded */
  if (analysis.history) {
    check_availability(&analysis);
    check(&analysis);
    verdict_check_credentials(&analysis.evidence, &analysis.error);
  }
  find_crashes(&analysis);
  if (analysis.evidence.check)
    write_proof(&analysis);
  int status = write_result(&analysis);
  if (status == 0 && analysis.evidence.check && !recorded->settings->no_compress &&
      store_run_compress(recorded->run, &error) != 0)
    log_warn("cannot compress the history: %s (retry with assay compress %s)", error.message,
             shell_word(recorded->run));
  if (status == 0 && report_write(recorded->run, analysis.history, &error) != 0)
    log_warn("cannot write report.html: %s (retry with assay report %s)", error.message,
             shell_word(recorded->run));
  json_decref(analysis.evidence.availability);
  json_decref(analysis.evidence.crashes);
  json_decref(analysis.evidence.log_errors);
  json_decref(analysis.evidence.losses);
  check_result_free(&analysis.check);
  statistics_free(&analysis.statistics);
  history_free(analysis.history);
  timeline_free(&analysis.timeline);
  free(events);
  free(history);
  return status == 0 ? 0 : EXIT_HARNESS;
}

/* -- The parent process ---------------------------------------------------------------------------------- */

struct child_ending {
  enum stops_wait how;
  int status; /* status from waitpid() */
};

/* Runs the analysis in a child process, and kills it on timeout or on a stop signal. Returns false if fork()
 * fails. */
static bool run_analysis(const struct recorded_run *recorded, struct child_ending *ending) {
  fflush(NULL);
  const pid_t pid = spawn_fork(SIGKILL);
  if (pid == 0)
    _exit(analyse(recorded));
  if (pid < 0)
    return false;
  ending->how = stops_reap(pid, recorded->settings->time_budget_ns + ANALYSIS_GRACE_NS, &ending->status);
  return true;
}

static void explain_ending(const struct child_ending *ending, const char *run, char *out, size_t size) {
  char how[100];
  if (ending->how == WAIT_TOO_LONG)
    snprintf(how, sizeof how, "was killed long after its time budget expired");
  else if (WIFSIGNALED(ending->status))
    snprintf(how, sizeof how, "was killed by signal %d (%s)", WTERMSIG(ending->status),
             strsignal(WTERMSIG(ending->status)));
  else
    snprintf(how, sizeof how, "exited with code %d", WEXITSTATUS(ending->status));
  snprintf(out, size, "the analysis %s; the history is kept, so you can retry with assay check %s", how,
           shell_word(run));
}

/* Writes a result that holds until the analysis replaces it, because SIGKILL often follows SIGTERM within
 * seconds. Returns that result, or NULL if the run was not interrupted. */
static json_t *write_provisional_result(const struct recorded_run *recorded) {
  if (!recorded->outcome->interrupted)
    return NULL;
  json_t *result = verdict_interrupted(recorded->run, recorded->command, recorded->settings->seed);
  document_write_in(recorded->run, "result.json", result, NULL);
  return result;
}

json_t *analyse_run(const struct recorded_run *recorded) {
  char why[sizeof recorded->outcome->message] = "cannot start a process for the analysis";
  struct child_ending ending = {0};
  json_t *result = NULL, *provisional = write_provisional_result(recorded);
  if (run_analysis(recorded, &ending)) {
    explain_ending(&ending, recorded->run, why, sizeof why);
    if (recorded->outcome->ending == RUNNER_FAILED && recorded->outcome->message[0] != '\0')
      snprintf(why, sizeof why, "%s", recorded->outcome->message);
    result = document_read_in(recorded->run, "result.json", NULL);
  }
  if (!result || json_equal(result, provisional)) {
    json_decref(result);
    result = ending.how == WAIT_STOPPED
                 ? verdict_interrupted(recorded->run, recorded->command, recorded->settings->seed)
                 : verdict_failure(recorded->run, recorded->command, recorded->settings->seed, why);
    document_write_in(recorded->run, "result.json", result, NULL);
  }
  json_decref(provisional);
  return result;
}
