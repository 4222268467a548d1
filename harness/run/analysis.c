#include "harness/run/analysis.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/check/focus.h"
#include "harness/check/lenient_model.h"
#include "harness/check/losses/losses.h"
#include "harness/check/rules.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/assertions.h"
#include "harness/judge/bounds.h"
#include "harness/judge/evidence.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/effects.h"
#include "harness/report/report.h"
#include "harness/store/logs/assertions.h"
#include "harness/store/logs/ending.h"
#include "harness/store/logs/errors.h"
#include "harness/store/logs/panics.h"
#include "harness/store/parts.h"
#include "harness/store/recorded_schedule.h"
#include "harness/store/store.h"

/* Time allowed on top of the checker's budget for reading, merging, minimising and rendering. */
#define ANALYSIS_GRACE_NS (300 * NS_PER_S)
#define MODEL_LINES_SHOWN 6

/* -- The analysis process -------------------------------------------------------------------------------- */

struct analysis {
  struct run_evidence evidence;
  struct timeline timeline;
  struct statistics statistics;
  struct strength strength;
  struct traffic traffic;
  struct history *history;
  struct check_result check;
  struct error error;
  struct bytes model_failure; /* A longer text for `error`, or empty */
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
  effects_review(analysis->history, &analysis->timeline);
  statistics_make(analysis->history, &analysis->timeline, &analysis->statistics);
  analysis->strength = strength_measure(analysis->history, &analysis->timeline);
  if (analysis->evidence.settings->cluster.system->has_mounts) /* No mount is a leader. */
    analysis->strength.faults_on_leader = -1;
  analysis->evidence.strength = &analysis->strength;
  const int64_t counting_ns = time_running_ns();
  if (evidence_supports(&analysis->evidence, CHECK_SITUATIONS)) {
    settings_shapes(analysis->evidence.settings, &analysis->traffic.shapes);
    traffic_count(analysis->history, &analysis->timeline, &analysis->traffic);
  }
  analysis->evidence.traffic = &analysis->traffic;
  analysis->evidence.count_seconds = time_seconds_since(counting_ns);
  if (analysis->timeline.final_read.began_ns != 0) {
    /* Only the model knows what a chosen call has stored, so only the checker can find its loss. */
    analysis->evidence.losses = model_is_chosen(analysis->history->model.data)
                                    ? json_object()
                                    : losses_count(analysis->history, analysis->timeline.final_read.began_ns);
    document_set(analysis->evidence.losses, "unread", analysis->timeline.final_read.unread);
    losses_note_gap(analysis->evidence.losses, analysis->history, &analysis->timeline);
  }
  analysis->evidence.history = analysis->history;
  analysis->evidence.statistics = &analysis->statistics;
}

static void check_availability(struct analysis *analysis) {
  const struct settings *settings = analysis->evidence.settings;
  const struct availability_bounds bounds = {.answer_ns = settings->availability_response_ns,
                                             .transfer_ns = settings->availability_transfer_ns,
                                             .errors = (uint64_t)settings->availability_errors};
  if (settings->availability != AVAILABILITY_OFF)
    analysis->evidence.availability = bounds_check(analysis->history, &analysis->timeline, &bounds,
                                                   settings->availability == AVAILABILITY_REQUIRE);
}

static void find_crashes(struct analysis *analysis) {
  const struct settings *settings = analysis->evidence.settings;
  const char *pattern = settings->cluster.system->log_errors;
  json_t *logged = log_panics_find(analysis->evidence.run);
  analysis->evidence.crashes = crashes_find(settings, &analysis->timeline, analysis->history, logged);
  json_decref(logged);
  if (pattern)
    analysis->evidence.log_errors = log_errors_find(analysis->evidence.run, pattern, &analysis->error);
  /* The pattern may have matched a secret, which is masked by now. */
  if (json_array_size(analysis->evidence.log_errors) == 0 && !analysis->evidence.unrepeatable)
    json_array_extend(analysis->evidence.log_errors,
                      json_object_get(analysis->evidence.recorded, "log_errors"));
}

static void find_assertions(struct analysis *analysis) {
  const struct cluster_settings *cluster = &analysis->evidence.settings->cluster;
  const struct assertion_search search = {analysis->evidence.run, cluster->system,
                                          analysis->timeline.load_began_ns,
                                          cluster->provider == PROVIDER_SSH};
  if (cluster->system->traits.is_self_contained)
    return;
  analysis->evidence.assertions = log_assertions_find(&search, &analysis->error);
  assertions_keep_failures(analysis->evidence.assertions,
                           json_object_get(analysis->evidence.recorded, "assertions"));
}

/* A user's programs are slower than the checker, so their default budget grows with the run. */
static int64_t time_budget_ns(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const bool grows = (system->check || model_is_program(text_of(system->model))) &&
                     settings->time_budget_ns == settings_initial.time_budget_ns;
  return settings->time_budget_ns + (grows ? settings->time_ns : 0);
}

/* Adds what a user needs after a failure of the model or the check. */
static void describe_model_failure(struct analysis *analysis, const char *log, const char *program) {
  char *tail = log ? log_last_lines(log, 0, INT64_MAX, MODEL_LINES_SHOWN) : xstrdup("");
  bytes_append_format(&analysis->model_failure, "%s\n", analysis->error.message);
  if (*tail)
    bytes_append_format(&analysis->model_failure, "last lines of %s:\n%s", log, tail);
  bytes_append_format(&analysis->model_failure, "The history is kept. Fix the %s, and run assay judge %s",
                      program, shell_word(analysis->evidence.run));
  free(tail);
}

static int decide(struct analysis *analysis, bool stores) {
  const struct settings *settings = analysis->evidence.settings;
  struct model_command model = model_command_of(settings->cluster.system),
                       rules = rules_command_of(settings->cluster.system);
  char *log = stores ? path_join(analysis->evidence.run, "logs/model.log") : NULL;
  model.log = rules.log = log;
  /* A user's model may give each violation its own class, and a known one must not hide the others. */
  const struct check_options options = {.time_budget_ns = time_budget_ns(settings),
                                        .memory_budget = (uint64_t)settings->memory_budget,
                                        .threads = processor_count(),
                                        .weaker_budget_ns = WEAKER_BUDGET_NS,
                                        .minimise = true,
                                        .surveys = model.command != NULL};
  const int status =
      check_with_rules(&model, &rules, analysis->history, &options, &analysis->check, &analysis->error);
  if (status != 0 && (model.command || rules.command))
    describe_model_failure(analysis, log, !rules.command ? "model" : model.command ? "program" : "check");
  analysis->evidence.has_lenient_model = status == 0 && model.command &&
                                         analysis->check.verdict == VERDICT_VALID &&
                                         model_is_lenient(&model, analysis->history);
  free(log);
  return status;
}

static void check(struct analysis *analysis, bool stores) {
  const struct settings *settings = analysis->evidence.settings;
  if (decide(analysis, stores) != 0)
    return;
  analysis->evidence.check = &analysis->check;
  losses_note_divergence(analysis->evidence.losses, analysis->history, &analysis->timeline, &analysis->check);
  if (settings_settle_ns(settings) == 0)
    losses_note_delay(analysis->evidence.losses, analysis->history, &analysis->timeline, &analysis->check);
  focus_on_worst(analysis->history, &analysis->timeline, analysis->evidence.losses, &analysis->check);
  losses_correct_levels(analysis->evidence.losses, &analysis->check);
  if (analysis->timeline.final_read.began_ns == 0 && analysis->check.weaker.has_loss)
    check_result_set_findings(&analysis->check,
                              "The run had no final read, so the missing write may have appeared later.");
}

static void write_proof(struct analysis *analysis) {
  const struct check_result *check = &analysis->check;
  char *path =
      path_join(analysis->evidence.run, check->counterexample ? "counterexample.jsonl" : "certificate");
  unlink(path); /* A run from elsewhere may have a link there. */
  if (check->counterexample)
    history_save(check->counterexample, path, &analysis->error);
  else if (check->verdict == VERDICT_VALID && !consistency_is_invariant(check->consistency))
    certificate_write(analysis->history, check, path, &analysis->error);
  free(path);
}

static void write_schedule(const struct analysis *analysis) {
  const struct settings *settings = analysis->evidence.settings;
  json_t *schedule = recorded_schedule(&analysis->timeline, settings->cluster.nodes, settings->seed);
  struct error error = {0};
  if (document_write_in(analysis->evidence.run, "schedule.json", schedule, &error) != 0)
    log_warn("%s", error.message);
  json_decref(schedule);
}

static void store_result(const struct analysis *analysis, json_t *result, bool compresses) {
  const char *run = analysis->evidence.run;
  struct error error = {0};
  if (document_write_in(run, "result.json", result, &error) != 0) {
    log_error("%s", error.message);
    return;
  }
  if (compresses && store_run_compress(run, &error) != 0)
    log_warn("cannot compress the history: %s (retry with assay compress %s)", error.message,
             shell_word(run));
  if (report_write(run, analysis->history, &error) != 0)
    log_warn("cannot write report.html: %s (retry with assay report %s)", error.message, shell_word(run));
}

json_t *analyse(const struct run_evidence *recorded, bool stores) {
  struct analysis analysis = {*recorded};
  struct run_evidence *evidence = &analysis.evidence;
  char *events = path_join(recorded->run, "events.jsonl"), *history = path_join(recorded->run, STORE_HISTORY),
       *stored = store_run_history(recorded->run);
  struct error error = {0};
  evidence->timeline = &analysis.timeline;
  if (timeline_read(events, &analysis.timeline, &error) != 0 &&
      (!recorded->outcome->interrupted || file_exists(events)))
    analysis.error = error;
  int merged = 0;
  if (!stored) /* Merging would hide that a part is missing. */
    merged = recorded->damage ? ERR_CORRUPT : parts_merge(recorded->run, &analysis.error);
  if (merged == 0)
    read_history(&analysis, stored ?: history);
  else if (merged == ERR_NOT_FOUND && recorded->outcome->interrupted)
    analysis.error = (struct error){0}; /* interrupted before anything was recorded */
  evidence->responses = analysis.statistics.ok + analysis.statistics.fail;
  if (evidence->responses < recorded->responses)
    evidence->damage = "the history";
  stores &= !evidence->damage;
  if (stores) {
    evidence_write(evidence);
    write_schedule(&analysis);
  }
  if (analysis.history) {
    check_availability(&analysis);
    check(&analysis, stores);
    verdict_check_credentials(evidence, &analysis.error);
  }
  find_crashes(&analysis);
  find_assertions(&analysis);
  if (stores && evidence->check)
    write_proof(&analysis);
  evidence->error = analysis.error.code != 0 && !evidence->damage ? analysis.error.message : NULL;
  if (evidence->error && analysis.model_failure.size > 0)
    evidence->error = (const char *)analysis.model_failure.data;
  json_t *result = verdict_result(evidence);
  if (stores)
    store_result(&analysis, result,
                 evidence->check && !recorded->settings->no_compress && file_exists(history));
  json_decref(analysis.evidence.availability);
  json_decref(analysis.evidence.crashes);
  json_decref(analysis.evidence.log_errors);
  json_decref(analysis.evidence.assertions);
  json_decref(analysis.evidence.losses);
  check_result_free(&analysis.check);
  bytes_free(&analysis.model_failure);
  statistics_free(&analysis.statistics);
  history_free(analysis.history);
  timeline_free(&analysis.timeline);
  free(events);
  free(history);
  free(stored);
  return result;
}

/* -- The parent process ---------------------------------------------------------------------------------- */

/* Runs the analysis in a child process, and kills it on timeout or on a stop signal. Returns the result for
 * the case that the child has stored none. */
static json_t *run_analysis(const struct run_evidence *recorded) {
  char how[100] = "could not store its result", why[sizeof recorded->outcome->message];
  int status = 0;
  fflush(NULL);
  const pid_t pid = spawn_fork(SIGKILL);
  time_watch_stalls(); /* In both processes */
  if (pid == 0)
    _exit(analyse(recorded, true) == NULL);
  const enum stops_wait ending =
      pid < 0 ? WAIT_ENDED : stops_reap(pid, time_budget_ns(recorded->settings) + ANALYSIS_GRACE_NS, &status);
  if (pid < 0)
    snprintf(how, sizeof how, "could not start");
  else if (ending == WAIT_TOO_LONG)
    snprintf(how, sizeof how, "was killed long after its time budget expired");
  else if (WIFSIGNALED(status))
    snprintf(how, sizeof how, "was killed by signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
  else if (status != 0)
    snprintf(how, sizeof how, "exited with code %d", WEXITSTATUS(status));
  snprintf(why, sizeof why, "the analysis %s; retry with assay judge %s", how, shell_word(recorded->run));
  if (recorded->outcome->ending == RUNNER_FAILED && recorded->outcome->message[0] != '\0')
    snprintf(why, sizeof why, "%s", recorded->outcome->message);
  return verdict_failure(recorded->run, recorded->command, recorded->settings->seed,
                         ending == WAIT_STOPPED ? NULL : why);
}

json_t *analyse_run(const struct run_evidence *recorded) {
  json_t *provisional = verdict_failure(recorded->run, recorded->command, recorded->settings->seed, NULL);
  if (recorded->outcome->interrupted) /* SIGKILL often follows SIGTERM within seconds. */
    document_write_in(recorded->run, "result.json", provisional, NULL);
  json_t *failure = run_analysis(recorded), *result = document_read_in(recorded->run, "result.json", NULL);
  const bool has_failed = !result || json_equal(result, provisional);
  if (recorded->outcome->out_of_space)
    json_object_set_new(failure, "out_of_space", json_true());
  if (has_failed)
    document_write_in(recorded->run, "result.json", failure, NULL);
  json_decref(provisional);
  json_decref(has_failed ? result : failure);
  return has_failed ? failure : result;
}
