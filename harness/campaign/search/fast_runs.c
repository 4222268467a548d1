/* fast_runs.c: the trials of a speed, and the runs at the true rate that decide what fast time has left open
 * (docs/reference/fast-time.md). */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "harness/campaign/search/task.h"
#include "harness/common/stops.h"
#include "harness/store/recorded_schedule.h"

#define AFTER_CRASH_MS 300 /* Before the stretching */
#define UNKNOWN_ONE_IN 50  /* A steady system leaves at most this part of the outcomes unknown. */

static bool has_code(const json_t *result, const char *code) {
  struct judgement judgement = result_judgement(result);
  bool has = false;
  FOR_EACH_ENTRY (entry, &judgement)
    has |= entry->warning == warning_find(code);
  judgement_free(&judgement);
  return has;
}

/* ---- Trials ---- */

/* The query `primary` keeps the true time, and a server may refuse it for that. */
static bool serves_steadily(const struct settings *settings, const json_t *result) {
  const bool lacks_leader =
      settings->cluster.system->reports_primary &&
      json_is_null(json_object_get(json_object_get(result, "evidence"), "faults_on_leader"));
  return !lacks_leader && result_verdict(result) == RUN_VALID &&
         document_integer(result, "elections", 0) == 0 &&
         UNKNOWN_ONE_IN * document_integer(result, "info", 0) <= document_integer(result, "ok", 0);
}

/* Even wrong data is no finding here. Without a fault, its likely cause is a clock that Assay cannot change,
 * such as the time of a file. If it is a bug, the runs at the true rate show it. */
static void conclude_trial(struct search *search, struct task *task, json_t *result) {
  struct speeds *speeds = &search->strategy.speeds;
  const bool is_futile = has_code(result, "true-clocks") || result_is_invalid(result);
  speeds_record_trial(speeds, task->settings.speed, serves_steadily(&task->settings, result) && !is_futile);
  if (is_futile)
    speeds_lower(speeds, 1);
  if (speeds->tolerated < task->settings.speed && stops_count() == 0)
    fprintf(search->series.out, "  continuing %s: %s\n",
            speeds->limit > 1 ? "at a lower speed" : "at the true rate",
            has_code(result, "true-clocks")       ? "not all clocks can be changed"
            : result_verdict(result) == RUN_VALID ? "the system did not serve steadily"
                                                  : shown(document_string(result, "sentence", "")));
  search_discard(search, result);
}

bool search_try_speed(struct search *search) {
  struct strategy *strategy = &search->strategy;
  const int64_t speed = speeds_next_trial(&strategy->speeds, strategy->pacing.failover_ns)
                            ?: speeds_begin_aging_trial(&strategy->speeds);
  if (speed == 0)
    return false;
  strategy->speeds.is_on_trial = true;
  search_launch(search,
                &(struct task){conclude_trial,
                               strategy_speed_trial(strategy, speed, search_next_seed(search)), "trial"},
                "trial of fast time");
  return true;
}

/* ---- Confirmations ---- */

/* Returns the class of the first violation that awaits the true rate, unless a finding covers it or an
 * earlier replay has dismissed it. The text is empty if there is none. */
static struct class_name find_unconfirmed(const struct search *search, const json_t *result) {
  struct judgement judgement = result_judgement(result);
  struct class_name class = {0};
  FOR_EACH_ENTRY (entry, &judgement)
    if (!*class.text && entry->status == IS_UNDECIDED && entry->warning == warning_find(CODE_FAST_TIME) &&
        !json_object_get(search->dismissed, entry->class.text) &&
        !findings_cover(&search->findings, &(struct finding_key){entry->class, kinds_of_result(result)}))
      class = entry->class;
  judgement_free(&judgement);
  return class;
}

/* The fast run stays in the store, because its violation may also be a rare bug. */
static void dismiss(struct search *search, const json_t *fast, const struct class_name *class) {
  const int64_t speed = document_integer(fast, "speed", 1);
  json_t *remark = json_sprintf(
      "At %" PRId64 " times the speed, %s had a violation (%s) that did not recur at the true rate.", speed,
      as_utf8(document_string(fast, "run", "")), as_utf8(class->text));
  fprintf(search->series.out, "  %s\n", shown(json_string_value(remark)));
  json_array_append_new(search->remarks, remark);
  json_object_set_new_nocheck(search->dismissed, class->text, json_true());
  speeds_lower(&search->strategy.speeds, speed);
}

static void conclude_confirmation(struct search *search, struct task *task, json_t *result) {
  search_record(search, task, result);
  const struct class_name class = find_unconfirmed(search, task->fast_result);
  if (!*class.text)
    return;
  if (search_is_conclusive(result) && stops_count() == 0)
    dismiss(search, task->fast_result, &class);
  else
    search_note_problems(search, task->fast_result, 0);
}

/* Later faults cannot have caused a crash. Returns the true time at which the load may end. */
static int64_t relevant_load_ms(const json_t *result, const struct settings *settings,
                                const struct class_name *class) {
  const int64_t load_ms = settings->time_ns / NS_PER_MS + document_integer(result, "overtime_ms", 0);
  const json_t *crashes = json_object_get(json_object_get(result, "crashes"), "nodes");
  const bool is_crash =
      class_is_panic(class->text) || text_begins(text_of(class->text), text_of(usual_classes[CHECK_CRASH]));
  if (!is_crash || json_array_size(crashes) != 1)
    return load_ms;
  return MIN(load_ms, document_integer(json_array_get(crashes, 0), "at_ms", load_ms) + 1);
}

/* Returns a copy of the schedule with the faults that begin before `load_ms`. */
static json_t *earlier_faults(const json_t *recorded, int64_t load_ms) {
  json_t *schedule = json_deep_copy(recorded), *faults = json_object_get(schedule, "faults");
  for (size_t i = json_array_size(faults); i-- > 0;)
    if (document_integer(json_array_get(faults, i), "at_ms", 0) >= load_ms)
      json_array_remove(faults, i);
  return schedule;
}

/* Returns the path of the run's schedule for the true rate, or NULL. Sets the duration of its load. */
static char *write_stretched(const json_t *result, const struct class_name *class, struct settings *settings,
                             struct error *error) {
  const char *run = document_string(result, "run", "");
  json_t *recorded = document_read_in(run, "schedule.json", error);
  if (!recorded)
    return NULL;
  const int64_t load_ms = relevant_load_ms(result, settings, class);
  json_t *test = document_read_in(run, "test.json", NULL), *schedule = earlier_faults(recorded, load_ms),
         *stretched = stretched_schedule(
             schedule, load_ms + AFTER_CRASH_MS + schedule_start_ms(recorded, test), (double)settings->speed);
  json_decref(test);
  char *path = path_join(run, "schedule-confirmation.json");
  /* An empty schedule would make the run vacuous. */
  *settings =
      settings_with_only(settings, json_array_size(json_object_get(stretched, "faults")) > 0 ? path : NULL);
  settings->time_ns = schedule_load_ms(stretched) * NS_PER_MS;
  json_decref(recorded);
  if (document_write(path, stretched, error) != 0) {
    free(path);
    path = NULL;
  }
  json_decref(stretched);
  json_decref(schedule);
  return path;
}

static void launch_confirmation(struct search *search, struct task *task, json_t *result,
                                const struct class_name *class) {
  struct error error = {0};
  task->schedule = stops_count() == 0 ? write_stretched(result, class, &task->settings, &error) : NULL;
  if (!task->schedule) {
    if (error.code != 0)
      fprintf(stderr, "assay run: warning: %s\n", error.message);
    search_note_problems(search, result, 0);
    return;
  }
  task->settings.speed = 1;
  task->fast_result = json_incref(result);
  task->conclude = conclude_confirmation;
  task->episode = "confirmation at the true rate";
  search_launch(search, task, task->episode);
}

/* ---- Planned runs ---- */

bool search_replace_fast_run(struct search *search, struct task *task, json_t *result) {
  struct speeds *speeds = &search->strategy.speeds;
  struct episode_speed *own = &speeds->episodes[task->run.episode];
  const bool has_doubt = has_code(result, CODE_FAST_TIME);
  if (task->settings.speed == 1)
    return false;
  if (has_code(result, "true-clocks"))
    speeds_lower(speeds, 1);
  if (!has_doubt && (search_is_conclusive(result) || speeds->is_given || stops_count() > 0))
    return false;
  const bool keeps = result_is_invalid(result) && search_add_violations(search, result, 0, task->episode);
  const struct class_name class = find_unconfirmed(search, result);
  /* In fast time, a rare bug of this episode could not be told from the effects of the speed. */
  own->stays_true |= has_doubt;
  own->suspected = has_doubt ? 0 : task->settings.speed;
  fprintf(search->series.out,
          "  seed %" PRId64 " does not count, and its episode returns to the true rate: %s\n",
          task->settings.seed, shown(document_string(result, "sentence", "")));
  if (*class.text)
    launch_confirmation(search, task, result, &class);
  else if (!keeps)
    search_return_seed(search, task, result);
  return true;
}
