/* runs.c: starts the runs and trials of a search, and records their results. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "harness/campaign/jobs/folder.h"
#include "harness/campaign/jobs/overload.h"
#include "harness/campaign/search/control.h"
#include "harness/campaign/search/task.h"
#include "harness/common/stops.h"
#include "harness/judge/features/features.h"
#include "harness/report/summary.h"

#define FAILURES_IN_ROW_MAX 5
#define CONTROLS_MAX 2
#define OVERRUN_PART 3                 /* Repeats may exceed the budget by this part of it. */
#define LAST_STOP_NS (500 * NS_PER_MS) /* Enough for a panic at SIGTERM */

/* ---- Seeds ---- */

int64_t search_next_seed(const struct search *search) {
  const struct settings *settings = search->settings;
  if (json_array_size(search->spare_seeds) > 0)
    return json_integer_value(json_array_get(search->spare_seeds, 0));
  return (settings->seeds ? (int64_t)settings->first_seed : settings->seed) + (settings->shard ?: 1) - 1 +
         search->seeds_taken * (settings->shards ?: 1);
}

int64_t search_take_seed(struct search *search) {
  const int64_t seed = search_next_seed(search);
  if (json_array_remove(search->spare_seeds, 0) != 0)
    search->seeds_taken++;
  return seed;
}

bool search_has_seeds(const struct search *search) {
  return !search->settings->seeds || (uint64_t)search_next_seed(search) <= search->settings->last_seed;
}

/* ---- Tasks ---- */

/* All checks have ended before the last stop, and etcd's leader then waits for 7 s. Only the first run waits
 * for that. The reference master must exit cleanly, and a mount needs its server to end. Returns 0 for the
 * usual time. */
static int64_t brief_stop_ns(const struct system_description *system) {
  const int64_t stop_ns = system_scale_ns(system, LAST_STOP_NS);
  return system->traits.exits_cleanly || system->has_mounts || system->external || stop_ns >= system->stop_ns
             ? 0
             : stop_ns;
}

void search_launch(struct search *search, struct task *given, const char *title) {
  struct task *task = xmalloc(sizeof *task);
  *task = *given;
  *given = (struct task){0};
  struct settings *settings = &task->settings;
  const int64_t elapsed_s = (time_monotonic_ns() - search->began_ns) / NS_PER_S;
  const int64_t budget_s = settings->search_ns / NS_PER_S;
  /* The search as a whole must meet --require. */
  settings->required =
      settings->cluster.system->require ? (struct flag_list){{REQUIRE_NONE}, 1} : (struct flag_list){0};
  if (search->has_launched && !settings->last_stop_ns)
    settings->last_stop_ns = brief_stop_ns(settings->cluster.system);
  search->has_launched = true;
  char *command = settings_command(settings), name[120];
  fprintf(search->series.out, "[%" PRId64 ":%02d of %" PRId64 ":%02d] %s: %s\n", elapsed_s / 60,
          (int)(elapsed_s % 60), budget_s / 60, (int)(budget_s % 60), title, command);
  fflush(search->series.out);
  free(command);
  snprintf(name, sizeof name, "seed %" PRId64 " (%s)", settings->seed, title);
  jobs_add_run(&search->series.jobs, settings, name)->context = task;
}

void search_note_setting(struct search *search, const char *name, json_t *value) {
  if (!json_object_get(search->tried_settings, name))
    json_object_set_new(search->tried_settings, name, json_array());
  json_t *values = json_object_get(search->tried_settings, name);
  size_t at = 0;
  while (at < json_array_size(values) &&
         json_number_value(json_array_get(values, at)) < json_number_value(value))
    at++;
  if (!json_equal(json_array_get(values, at), value))
    json_array_insert(values, at, value);
  json_decref(value);
}

/* A known violation must not turn a run that tested nothing into evidence. But wrong data is evidence in
 * itself, and a system that stays down explains why situations were missed. A fault without effect does not
 * undo the others of its run. */
bool search_is_conclusive(const json_t *result) {
  struct judgement judgement = result_judgement(result);
  const bool needs_situations =
      !result_violates(result, CHECK_LIVENESS) && !result_violates(result, CHECK_FINAL_READ);
  bool has_doubt = false;
  FOR_EACH_ENTRY (entry, &judgement)
    has_doubt |= entry->status == IS_UNDECIDED ||
                 (entry->is_essential && needs_situations && entry->warning != warning_find("missed-faults"));
  judgement_free(&judgement);
  return (!has_doubt || result_violates(result, CHECK_HISTORY)) && document_integer(result, "ok", 0) > 0;
}

void search_record(struct search *search, const struct task *task, json_t *result) {
  const struct settings *settings = &task->settings;
  struct series *series = &search->series;
  const enum run_class class = result_verdict(result);
  series_print_run(series, settings->seed, result);
  bool keeps = class == RUN_INVALID ? search_add_violations(search, result, 0, task->episode)
                                    : series->counts[class] < RUNS_KEPT;
  if (class == RUN_VACUOUS && document_integer(json_object_get(result, "final_read"), "unread", 0) > 0)
    keeps |= search->runs_with_unread++ < RUNS_KEPT;
  keeps |= caveats_add_up(series->caveats, result);
  if (!keeps)
    search_discard(search, result);
  summary_add_to_junit(settings, result, task->elapsed_ns);
  series_add(series, settings->seed, result, search_is_conclusive(result));
  if (search_is_conclusive(result)) {
    pool_count(&search->strategy.pool, result, class != RUN_INVALID);
    search_note_setting(search, "nodes", json_integer(settings->cluster.nodes));
    search_note_setting(search, "clients", json_integer(settings->clients));
    search_note_setting(search, "rate", json_real(settings->rate));
    search_note_setting(search, "request_timeout_ns", json_integer(settings->request_timeout_ns));
    search_note_setting(search, "speed", json_integer(settings->speed));
    search_note_setting(search, "time_ns", json_integer(settings->time_ns));
  } else {
    search->inconclusive++;
  }
  const bool has_failed =
      class == RUN_FAILED || (class != RUN_INVALID && document_integer(result, "ok", 0) == 0);
  search->failures_in_row = has_failed ? search->failures_in_row + 1 : 0;
  if (search->failure)
    return;
  if (series->done == 1 && document_integer(result, "ok", 0) == 0)
    search->failure = "the first run reported no successful operation";
  else if (search->failures_in_row == FAILURES_IN_ROW_MAX)
    search->failure = "five runs in a row failed";
}

/* ---- Trials ---- */

/* A system that does not serve under a variation may just not support it. Any other violation counts. */
#define CHECKS_OF_SERVICE (1u << CHECK_LIVENESS | 1u << CHECK_CALM)
static bool passes_trial(const json_t *result) {
  return search_is_conclusive(result) && !result_violates(result, CHECK_LIVENESS) &&
         !result_violates(result, CHECK_CALM);
}

/* A trial counts as a run only if it has a finding. */
static void record_trial(struct search *search, struct task *task, json_t *result) {
  if (task->settings.seed == search_next_seed(search))
    search_take_seed(search);
  search_record(search, task, result);
}

static void drop_variation(struct search *search, enum variation variation, const json_t *result) {
  fprintf(search->series.out, "  continuing without %s: %s\n", variation_name(variation),
          shown(document_string(result, "sentence", ""))); /* The summary has the details. */
  json_array_append_new(search->failed_variations,
                        json_pack("{s:s, s:s, s:s, s:s}", "name", variation_name(variation), "sentence",
                                  as_utf8(result_reason(result).text), "run",
                                  document_string(result, "run", ""), "command",
                                  document_string(result, "command", "")));
}

/* A limit on connections leaves some clients served, and an overloaded system responds within a longer
 * timeout. If neither explains a failed trial of many clients, this run shows a hang. */
static void conclude_longer_trial(struct search *search, struct task *task, json_t *result) {
  const json_t *read = json_object_get(result, "final_read");
  const int64_t items = document_integer(read, "items", 0);
  const bool was_silent = items > 0 ? document_integer(read, "unread", 0) == items
                                    : document_integer(result, "longest_gap_ms", 0) * NS_PER_MS >=
                                          task->settings.request_timeout_ns;
  const bool has_hung =
      was_silent && !passes_trial(result) && document_integer(result, "ok", 0) > 0 && stops_count() == 0;
  search->has_hung = has_hung && !result_violates(result, CHECK_LIVENESS);
  if (has_hung || (passes_trial(result) && result_is_invalid(result)))
    record_trial(search, task, result);
  else if (!search_add_violations(search, result, CHECKS_OF_SERVICE, task->episode))
    search_discard(search, result);
  if (!has_hung)
    drop_variation(search, task->variation, task->trial);
  else if (!task->keeps_trial)
    search_discard(search, task->trial);
}

static void conclude_trial(struct search *search, struct task *task, json_t *result) {
  const bool works = passes_trial(result),
             keeps = !works && search_add_violations(search, result, CHECKS_OF_SERVICE, task->episode);
  search->strategy.variations[task->variation] = works ? VARIATION_WORKS : VARIATION_FAILS;
  if (search->is_out_of_space || (works && result_is_invalid(result))) {
    record_trial(search, task, result);
  } else if (works || stops_count() > 0) {
    if (!keeps)
      search_discard(search, result);
  } else if (task->variation == VARIATION_MANY_CLIENTS) {
    task->settings.request_timeout_ns *= task->settings.clients / search->settings->clients;
    task->settings.live_within_ns += 2 * task->settings.request_timeout_ns;
    task->conclude = conclude_longer_trial;
    task->trial = json_incref(result);
    task->keeps_trial = keeps;
    search_launch(search, task, "trial of many clients with a longer timeout");
  } else {
    drop_variation(search, task->variation, result);
  }
}

static void launch_trial(struct search *search, enum variation variation) {
  char title[100];
  snprintf(title, sizeof title, "trial of %s", variation_name(variation));
  search->strategy.variations[variation] = VARIATION_ON_TRIAL;
  search_launch(search,
                &(struct task){conclude_trial,
                               strategy_trial(&search->strategy, variation, search_next_seed(search)),
                               "trial", .variation = variation},
                title);
}

/* ---- Planned runs and their controls ---- */

/* A system that survives kills need not keep files, or write any while it recovers. */
static bool drop_placeless(struct search *search, const struct planned_run *run, const json_t *result) {
  struct fault_pool *pool = &search->strategy.pool;
  const json_t *points = json_object_get(result, CRASH_POINTS);
  if (!run->has_crash_points || result_verdict(result) != RUN_VACUOUS || !points ||
      document_integer(result, "ok", 0) == 0 || document_integer(points, "covered", 0) > 0 ||
      pool_select(pool, run->settings.nemesis, pool_was_injected).count > 0)
    return false;
  return pool_note_lack(pool, run->settings.nemesis,
                        "the nodes changed no file in $DATA while a crash point waited");
}

static bool awaits_kills(const struct search *search, const char *run) {
  for (const struct finding *at = search->findings.first; at; at = at->next)
    if (finding_is_new(at) && document_is(at->document, "run", run) &&
        findings_await_kills(&search->findings, &at->key))
      return true;
  return false;
}

static void conclude_control(struct search *search, struct task *task, json_t *result);

/* If a known finding under kills may explain a violation under power losses, repeats the run with kills. */
static void launch_control(struct search *search, struct task *task) {
  struct error error = {0};
  if (task->controls++ == CONTROLS_MAX || stops_count() > 0 || !awaits_kills(search, task->controlled))
    return;
  task->schedule = task->schedule ?: control_write_schedule(task->controlled, &error);
  if (!task->schedule) {
    fprintf(stderr, "assay run: warning: %s\n", error.message);
    return;
  }
  task->settings = settings_with_only(&task->settings, task->schedule);
  task->settings.seed = search_take_seed(search);
  task->conclude = conclude_control;
  task->episode = "control with kills";
  search_launch(search, task, task->episode);
}

static void conclude_control(struct search *search, struct task *task, json_t *result) {
  search_record(search, task, result);
  launch_control(search, task);
}

/* A run that did not recover says nothing about the time of a start. */
static void note_overhead(struct search *search, const struct task *task, const json_t *result) {
  const json_t *evidence = json_object_get(result, "evidence");
  const int64_t overtime_ns = document_integer(result, "overtime_ms", 0) * NS_PER_MS,
                overhead_ns = task->elapsed_ns - task->settings.time_ns - overtime_ns;
  if (document_integer(evidence, "isolated_writes", 0) +
          document_integer(evidence, "awaited_failover_ms", 0) >
      0)
    search->held_ns += overtime_ns;
  if (overhead_ns <= 0)
    return;
  if (search->overhead_ns == 0 || overhead_ns < search->overhead_ns)
    search->overhead_ns = overhead_ns;
  if (search_is_conclusive(result) && !result_violates(result, CHECK_LIVENESS)) {
    search->overheads_ns += overhead_ns;
    search->overheads++;
    strategy_note_overhead(&search->strategy, search->overheads_ns / search->overheads);
  }
}

void search_return_seed(struct search *search, const struct task *task, json_t *result) {
  json_array_append_new(search->spare_seeds, json_integer(task->settings.seed));
  search_discard(search, result);
}

static void conclude_planned(struct search *search, struct task *task, json_t *result) {
  const struct planned_run *run = &task->run;
  const int64_t covered = document_integer(search->series.crash_points, "covered", 0);
  strategy_release(&search->strategy, run);
  if (!run->has_crash_points) /* The user did not choose those. */
    json_object_update(search->unavailable, json_object_get(result, "faults_unavailable"));
  /* A simultaneous run may have found the same lack first. */
  const bool has_lack = pool_note_lacks(&search->strategy.pool, result) ||
                        pool_select(&search->strategy.pool, run->settings.nemesis, pool_is_lacking).count > 0;
  if ((has_lack && result_verdict(result) == RUN_VACUOUS) || drop_placeless(search, run, result)) {
    search_refuse_lacks(search);
    if (!search->failure)
      fprintf(search->series.out, "  continuing with other faults: %s\n",
              shown_lines(result_reason(result).text));
    search_return_seed(search, task, result);
  } else if (rotation_drop_unsupported(&search->strategy.rotation, &run->settings, result)) {
    fprintf(search->series.out, "  continuing without the workload %s, which the mount does not support\n",
            run->settings.workload);
    features_add_up(search->series.features, json_object_get(result, "features"));
    search_return_seed(search, task, result);
  } else if (!search_replace_fast_run(search, task, result)) {
    if (task->settings.speed > 1)
      search_note_problems(search, result, 0);
    strategy_record(&search->strategy, run, result, search_is_conclusive(result));
    search_record(search, task, result);
    search_refuse_lacks(search);
    note_overhead(search, task, result);
    search->load_ns +=
        MIN(task->settings.time_ns, task->elapsed_ns) * (document_integer(result, "ok", 0) > 0);
    search->strategy.episodes[run->episode].has_advanced =
        document_integer(search->series.crash_points, "covered", 0) > covered;
    task->controlled = xstrdup(document_string(result, "run", ""));
    launch_control(search, task);
  }
}

void search_launch_next(struct search *search) {
  if (search_try_speed(search))
    return;
  search->strategy.jobs = search->series.jobs.highest;
  struct task task = {conclude_planned};
  struct planned_run *run = &task.run;
  const int64_t left_ns =
      strategy_has_turns(&search->strategy) ? search_turn_time_left_ns(search) : search_time_left_ns(search);
  if (!strategy_draw(&search->strategy, search_next_seed(search), left_ns - search->overhead_ns, run)) {
    search->failure = "none of the faults can be injected";
  } else if (search->strategy.variations[run->size] == VARIATION_UNTRIED) {
    launch_trial(search, run->size);
  } else if (search->strategy.variations[run->load] == VARIATION_UNTRIED) {
    launch_trial(search, run->load);
  } else {
    search_take_seed(search);
    strategy_reserve(&search->strategy, run);
    task.settings = run->settings;
    task.episode = run->name;
    if (run->has_crash_points)
      task.settings.places = search_write_places(search);
    search_launch(search, &task, run->name);
  }
  planned_run_free(run);
}

/* ---- Results ---- */

static bool has_new_doubt(const struct search *search, const json_t *result) {
  json_t *violations = class_split(result, 0), *violation;
  bool has = false;
  size_t i;
  json_array_foreach(violations, i, violation) {
    const struct finding_key key = finding_key_of(violation);
    has |= overload_effect_of(violation) != OVERLOAD_NONE && !findings_cover(&search->findings, &key);
  }
  json_decref(violations);
  return has;
}

/* The user has not asked for simultaneous runs, so their clients may share a file in the system's folder. */
static bool may_share_folder(struct search *search) {
  if (search->settings->jobs_name || !folder_has_changed(search->settings, search->began_wall_ns))
    return false;
  if (search->series.jobs.wanted != 1)
    fprintf(search->series.out,
            "  continuing with one run at a time, because files in the system's folder change\n");
  jobs_run_singly(&search->series.jobs);
  return true;
}

/* An inconclusive run is replaced anyway. But failures end a search, and a failed trial narrows it. */
enum job_review search_review(void *context, struct job *job) {
  struct search *search = context;
  struct task *task = job->context;
  const json_t *result = job->result;
  if (may_share_folder(search))
    return JOB_REPEAT;
  if (task->settings.speed > 1 && !search->strategy.speeds.is_given &&
      (!result_is_invalid(result) || !task->run.name))
    return JOB_ACCEPT; /* See fast_runs.c. */
  const bool has_failed =
      task->variation != VARIATION_NONE
          ? !passes_trial(result)
          : result_verdict(result) == RUN_FAILED ||
                (document_integer(result, "ok", 0) == 0 && !document_boolean(result, "refused", false));
  if (!has_failed && !has_new_doubt(search, result))
    return JOB_ACCEPT;
  const int64_t overrun_ns = -search_time_left_ns(search);
  if (search->failure || stops_count() > 0 ||
      overrun_ns > MAX(search->settings->search_ns / OVERRUN_PART, 3 * job->elapsed_ns))
    return JOB_DOUBT;
  if (!task->has_added && result_is_invalid(result)) {
    json_t *certain = json_copy(job->result);
    overload_doubt(certain, NULL);
    search_add_violations(search, certain, 0, task->episode);
    json_decref(certain);
    task->has_added = true;
  }
  return JOB_REPEAT;
}

void search_take_result(struct search *search) {
  struct job *job = jobs_take(&search->series.jobs, NULL);
  struct task *task = job->context;
  task->elapsed_ns = job->elapsed_ns;
  search->runs_ns += job->elapsed_ns;
  search_note_space(search, job->result);
  /* What a run in fast time leaves undecided may not count. */
  if (task->settings.speed == 1 || task->variation != VARIATION_NONE)
    search_note_problems(search, job->result, task->variation != VARIATION_NONE ? CHECKS_OF_SERVICE : 0);
  task->conclude(search, task, job->result);
  planned_run_free(&task->run);
  json_decref(task->trial);
  json_decref(task->fast_result);
  free(task->controlled);
  free(task->schedule);
  free(task);
  job_free(job);
}
