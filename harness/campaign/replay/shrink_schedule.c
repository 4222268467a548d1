#include "harness/campaign/replay/shrink_schedule.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "harness/campaign/replay/fault_search.h"
#include "harness/campaign/replay/tries.h"
#include "harness/campaign/replay/violation_time.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/class.h"
#include "harness/judge/places/places.h"
#include "harness/report/rounds.h"
#include "harness/store/recorded_schedule.h"
#include "harness/store/store.h"

#define FIRST_FAULT_MS 3000
#define AFTER_LAST_MS 5000
#define AFTER_LAST_MIN_MS 1000
#define FAILURES_MAX 3
/* What a crash at one place destroys depends on the files of that moment. A single crash point is quick, so
 * it is repeated for about this long, and at least this often. */
#define BURST_MS 20000
#define BURST_MIN 8
#define BURST_GAP_MS 1000

struct shrink {
  const struct shrink_settings *settings;
  struct replayed replayed;
  struct tries tries;
  struct fault_search search;
  int64_t began_ns;
  int64_t violation_ms;     /* Time of the violation after the start of the load; 0 if unknown */
  int64_t failures;         /* The number of failed tries in a row */
  struct words tried_paths; /* Of the schedules, by the numbers of their candidates */
  char *result_path;
  FILE *out;
};

/* ---- Schedules ---- */

/* Returns how many faults began until that time, but at least 1. */
static size_t count_until(const json_t *faults, int64_t time_ms) {
  size_t count = json_array_size(faults);
  while (count > 1 && document_integer(json_array_get(faults, count - 1), "at_ms", 0) > time_ms)
    count--;
  return count;
}

/* Finds the time of the violation. The faults that began later cannot have caused it. A final read may show
 * a loss that is later than the counterexample, so the search also tries the whole schedule. */
static void find_suspects(struct shrink *shrink) {
  const json_t *faults = json_object_get(shrink->replayed.schedule, "faults");
  const struct violation_time time = violation_time_of(&shrink->replayed);
  shrink->violation_ms = time.shown_ms;
  shrink->search.earliest = time.first_ms > 0 ? count_until(faults, time.first_ms) : 0;
  const json_t *violation = shrink->replayed.violation;
  const json_t *crash = violation ? crash_points_suspect(violation, class_name(violation).text) : NULL;
  shrink->search.knows_cause = document_boolean(crash, "exited", false);
  if (shrink->search.knows_cause)
    shrink->violation_ms = document_integer(crash, "at_ms", 0);
  if (crash)
    shrink->search.likeliest = count_until(faults, document_integer(crash, "at_ms", 0));
  shrink->search.suspects = count_until(faults, shrink->violation_ms > 0 ? shrink->violation_ms : INT64_MAX);
}

static int64_t burst_gap_ms(const struct shrink *shrink) {
  return (int64_t)ceil(BURST_GAP_MS * replayed_time_scale(&shrink->replayed));
}

static int64_t burst_of(const struct shrink *shrink, const json_t *fault) {
  const double count = BURST_MS / (fabs(document_number(fault, "took_ms", 0)) + (double)burst_gap_ms(shrink));
  return json_object_get(fault, "place") ? (int64_t)fmax(count, BURST_MIN) : 0;
}

/* Returns the schedule of a candidate, with the duration of its load. A run without faults lasts until
 * shortly after the time of the violation. */
static json_t *schedule_of(const struct shrink *shrink, const struct candidate *candidate) {
  const struct replayed *replayed = &shrink->replayed;
  if (candidate->repeats == 0) {
    json_t *schedule = json_deep_copy(replayed->schedule);
    schedule_set_load_ms(schedule, replayed_time_ns(replayed) / NS_PER_MS);
    return schedule;
  }
  const double scale = replayed_time_scale(replayed),
               load_ms = (double)replayed_time_ns(replayed) / NS_PER_MS;
  const double after_ms = fmax(AFTER_LAST_MIN_MS, fmin(AFTER_LAST_MS * scale, load_ms / 2));
  const struct schedule_part part = {.keep = candidate->set,
                                     .repeats = candidate->repeats,
                                     .first_ms = (int64_t)(FIRST_FAULT_MS * scale),
                                     .after_ms = (int64_t)after_ms,
                                     .burst_gap_ms = burst_gap_ms(shrink)};
  json_t *schedule = partial_schedule(replayed->schedule, &part);
  if (candidate->size == 0)
    schedule_set_load_ms(schedule, (int64_t)(shrink->violation_ms > 0
                                                 ? fmin(load_ms, (double)shrink->violation_ms + after_ms)
                                                 : load_ms));
  return schedule;
}

/* ---- Tries ---- */

static void print_try(const struct shrink *shrink, const struct candidate *candidate,
                      enum try_outcome outcome) {
  static const char *const words[TRY_OUTCOMES] = {"recurred", "not found", "not found", NULL, "failed"};
  const char *word = words[outcome] ?: result_verdict_name(shrink->tries.last, ""), *separator = ": ";
  if (outcome == TRY_INCONCLUSIVE && stops_count() > 0)
    word = "interrupted";
  else if (outcome == TRY_INCONCLUSIVE && candidate->size == 0) /* An empty schedule is always vacuous. */
    word = words[TRY_CLEAN];
  fprintf(shrink->out, "%-11s ", shown(word));
  if (candidate->size == 0)
    fprintf(shrink->out, "without any fault");
  else
    fprintf(shrink->out, "%zu fault%s%s", candidate->size, candidate->size == 1 ? "" : "s",
            candidate->repeats == 0 ? " as recorded" : "");
  if (candidate->repeats > 1)
    fprintf(shrink->out, ", %" PRId64 " times", candidate->repeats);
  for (size_t i = 0; i < shrink->search.count && candidate->repeats > 0; i++)
    if (candidate->set[i]) {
      fprintf(shrink->out, "%s%s #%zu", separator, shown(shrink->search.names[i]), i + 1);
      separator = ", ";
    }
  if (outcome == TRY_OTHER) {
    tries_print_class(shrink->out, &shrink->replayed, shrink->tries.last, "; ", "");
    if (*document_string(shrink->tries.last, "run", ""))
      fprintf(shrink->out, " (%s)", shown(document_string(shrink->tries.last, "run", "")));
  }
  fputc('\n', shrink->out);
  fflush(shrink->out);
}

/* Writes the schedule of a candidate that has none yet. */
static struct try_plan plan_try(struct shrink *shrink, const struct candidate *candidate) {
  struct words *paths = &shrink->tried_paths;
  while (paths->count < candidate->number)
    words_add(paths, "%s/schedule-tried-%d-%zu.json", shrink->replayed.run, (int)getpid(), paths->count + 1);
  json_t *schedule = schedule_of(shrink, candidate);
  const struct try_plan plan = {paths->items[candidate->number - 1], schedule_load_ms(schedule) * NS_PER_MS};
  if (!file_exists(plan.schedule))
    document_write(plan.schedule, schedule, &shrink->tries.error);
  json_decref(schedule);
  return plan;
}

static bool try_next(struct shrink *shrink, enum try_outcome *outcome) {
  const struct choices *upcoming = &shrink->search.upcoming;
  const size_t count = MIN(upcoming->count, (size_t)(shrink->tries.jobs.wanted ?: JOBS_MAX));
  struct try_plan plans[JOBS_MAX];
  for (size_t i = 0; i < count; i++)
    plans[i] = plan_try(shrink, upcoming->items[i]);
  return shrink->tries.error.code == 0 && tries_run(&shrink->tries, plans, count, outcome);
}

static void run_candidate(void *context, const struct candidate *candidate, struct recurrence *tally) {
  struct shrink *shrink = context;
  struct tries *tries = &shrink->tries;
  enum try_outcome outcome;
  if (tally == &candidate->measured && tally->tries == 0)
    fprintf(shrink->out, "measuring how often the violation recurs\n");
  assert(shrink->search.upcoming.items[0] == candidate);
  if (try_next(shrink, &outcome)) {
    tries_measure(outcome, tally);
    if (shrink->settings->on_try)
      shrink->settings->on_try(shrink->settings->context, tries->last);
    print_try(shrink, candidate, outcome);
    shrink->failures = outcome == TRY_FAILED ? shrink->failures + 1 : 0;
    /* Once the system has run, a failure may be due to these faults, so the search moves on. */
    if (outcome == TRY_FAILED && tries->ended[TRY_FAILED] < tries->count && tally == &candidate->searched)
      tally->tries++;
    if (outcome == TRY_RECURRED && !shrink->replayed.violation)
      shrink->replayed.violation = json_incref(tries->last);
    if (outcome == TRY_RECURRED &&
        tally == &candidate->searched) { /* It survives if this process is killed. */
      json_t *schedule = schedule_of(shrink, candidate);
      document_write(shrink->result_path, schedule, &tries->error);
      json_decref(schedule);
    }
  }
}

/* The measurement gets the last third of the budget. No try begins that would end after the budget, except a
 * first one whose length is unknown. */
static bool is_over(void *context, const struct candidate *candidate, bool wants_reserve) {
  const struct shrink *shrink = context;
  const int64_t budget_ns = shrink->settings->budget_ns, spent_ns = time_monotonic_ns() - shrink->began_ns,
                overhead_ns = shrink->tries.overhead_ns ?: shrink->settings->overhead_ns;
  if (!tries_can_continue(&shrink->tries) || shrink->failures >= FAILURES_MAX)
    return true;
  if (shrink->tries.count == 0 && overhead_ns == 0)
    return false;
  json_t *schedule = schedule_of(shrink, candidate);
  const int64_t try_ns = schedule_load_ms(schedule) * NS_PER_MS + overhead_ns;
  json_decref(schedule);
  return spent_ns + try_ns > budget_ns || (wants_reserve && spent_ns >= budget_ns / 3 * 2);
}

/* ---- The result ---- */

static bool is_out_of_time(const struct shrink *shrink) {
  return shrink->search.is_cut_short && tries_can_continue(&shrink->tries);
}

static json_t *result_json(const struct shrink *shrink) {
  const struct candidate none = {.size = shrink->search.count}, *best = shrink->search.best ?: &none;
  json_t *object = tries_json(&shrink->tries);
  json_object_update_new(object, json_pack("{s:b, s:b, s:s?}", "found", best != &none, "out_of_time",
                                           is_out_of_time(shrink), "schedule",
                                           as_utf8(best != &none ? shrink->result_path : NULL)));
  document_set(object, "faults", best->size);
  document_set(object, "repeats", best->repeats ?: 1);
  document_set(object, "of", shrink->search.count);
  document_set(object, "runs", shrink->tries.count);
  document_set(object, "tries", best->measured.tries);
  document_set(object, "recurred", best->measured.recurred);
  return object;
}

static void print_found(const struct shrink *shrink, const char *runs) {
  const struct candidate *best = shrink->search.best;
  const struct replay_request *request = &shrink->settings->request;
  if (best->size == 0)
    printf("it fails without any fault (%s)\n", runs);
  else if (best->repeats > 1)
    printf("%zu of %zu faults are enough, injected %" PRId64 " times (%s)\n", best->size,
           shrink->search.count, best->repeats, runs);
  else
    printf("%zu of %zu faults are enough (%s)\n", best->size, shrink->search.count, runs);
  if (best->measured.tries > 0)
    printf("the violation (%s) then recurred in %" PRId64 " of %" PRId64 " tries\n",
           shown(class_name(shrink->replayed.violation).text), best->measured.recurred, best->measured.tries);
  if (is_out_of_time(shrink))
    printf("the time ran out; a larger --time-budget may give fewer faults or a better measurement\n");
  json_t *schedule = schedule_of(shrink, best), *lines = rounds_lines(schedule, INT64_MAX);
  for (size_t i = 0; i < json_array_size(lines); i++)
    printf("%s%-8s %s\n", i == 0 ? "\n" : "", i == 0 ? "rounds" : "",
           shown(json_string_value(json_array_get(lines, i))));
  json_decref(lines);
  json_decref(schedule);
  printf("\nschedule %s\nagain    assay replay %s --schedule %s%s%s%s%s\n", shown(shrink->result_path),
         shell_word(shrink->replayed.run), shell_word(shrink->result_path),
         request->system ? " --system " : "", request->system ? shell_word(request->system) : "",
         request->trust ? " --trust" : "", store_flag_of_run(shrink->replayed.run));
}

static void print_text(const struct shrink *shrink) {
  const struct tries *tries = &shrink->tries;
  char runs[60];
  snprintf(runs, sizeof runs, "%" PRId64 " run%s%s", tries->count, tries->count == 1 ? "" : "s",
           stops_count() > 0 ? "; interrupted" : "");
  printf("\n");
  tries_print_others(stdout, tries);
  if (shrink->search.best)
    print_found(shrink, runs);
  else if (stops_count() > 0)
    printf("not reproduced in %s\n", runs);
  else if (is_out_of_time(shrink))
    printf(
        "not reproduced in %s: the time ran out before all candidates had their tries; raise --time-budget\n",
        runs);
  else if (tries->refused || tries->ended[TRY_CLEAN] + tries->ended[TRY_OTHER] == 0)
    printf("not reproduced in %s, which were inconclusive. The last one: %s\n", runs,
           shown_lines(result_reason(tries->last).text));
  else
    printf("not reproduced in %s: more --tries may help\n", runs);
}

static int finish(struct shrink *shrink, struct error *error) {
  const struct candidate *best = shrink->search.best;
  if (best) {
    json_t *schedule = schedule_of(shrink, best);
    if (document_write(shrink->result_path, schedule, &shrink->tries.error) == 0 && !shrink->settings->output)
      tries_store(&shrink->tries, schedule, best->measured);
    json_decref(schedule);
  }
  for (const struct candidate *tried = shrink->search.candidates; !best && tried; tried = tried->next)
    if (tried->repeats == 0 && !shrink->settings->output)
      tries_store(&shrink->tries, shrink->replayed.schedule, tried->searched);
  if (shrink->tries.error.code != 0)
    return error_set(error, ERR_IO, "%s", shrink->tries.error.message);
  if (stops_count() == 0 && shrink->failures >= (best ? FAILURES_MAX : 1))
    return error_set(error, ERR_IO, "%s: %s", document_string(shrink->tries.last, "run", ""),
                     result_reason(shrink->tries.last).text);
  if (shrink->settings->result)
    *shrink->settings->result = result_json(shrink);
  else if (shrink->settings->json)
    document_print(result_json(shrink));
  else
    print_text(shrink);
  return best ? EXIT_VALID : EXIT_UNKNOWN;
}

static int shrink_faults(struct shrink *shrink, struct error *error) {
  const json_t *faults = json_object_get(shrink->replayed.schedule, "faults");
  if (json_array_size(faults) == 0 || shrink->replayed.keeps_faults)
    return error_set(error, ERR_BAD_INPUT, "%s recorded no fault: there is nothing to shrink",
                     shrink->replayed.run);
  int status = store_run_check_files(shrink->replayed.run, error);
  if (status != 0)
    return status;
  struct words names = {0};
  int64_t *bursts = xcalloc(json_array_size(faults), sizeof *bursts),
          *rounds = xcalloc(json_array_size(faults), sizeof *rounds);
  bool has_rounds = false;
  for (size_t i = 0; i < json_array_size(faults); i++) {
    words_add(&names, "%s", document_string(json_array_get(faults, i), "fault", "?"));
    bursts[i] = burst_of(shrink, json_array_get(faults, i));
    rounds[i] = document_integer(json_array_get(faults, i), "round", 0);
    has_rounds |= rounds[i] != 0;
  }
  shrink->search = (struct fault_search){.count = names.count,
                                         .names = (const char *const *)names.items,
                                         .bursts = bursts,
                                         .rounds = has_rounds ? rounds : NULL,
                                         .tries = shrink->settings->tries,
                                         .run = run_candidate,
                                         .is_over = is_over,
                                         .context = shrink};
  find_suspects(shrink);
  tries_begin(&shrink->tries, &shrink->replayed, shrink->out);
  shrink->tries.on_spare = shrink->settings->on_try;
  shrink->tries.context = shrink->settings->context;
  fault_search_run(&shrink->search);
  tries_cancel(&shrink->tries);
  status = finish(shrink, error);
  for (size_t i = 0; i < shrink->tried_paths.count; i++)
    remove(shrink->tried_paths.items[i]);
  words_free(&shrink->tried_paths);
  tries_end(&shrink->tries);
  fault_search_free(&shrink->search);
  words_free(&names);
  free(bursts);
  free(rounds);
  return status;
}

int shrink_schedule(const struct shrink_settings *settings, struct error *error) {
  struct shrink shrink = {
      .settings = settings, .began_ns = time_monotonic_ns(), .out = settings->json ? stderr : stdout};
  if (replayed_open(&settings->request, &shrink.replayed, error) != 0)
    return ERR_BAD_INPUT;
  shrink.result_path = path_join(shrink.replayed.run, settings->output ?: SHRUNK_SCHEDULE_FILE);
  if (settings->violation) {
    json_decref(shrink.replayed.violation);
    shrink.replayed.violation = json_incref(settings->violation);
  }
  const int exit_code = shrink_faults(&shrink, error);
  free(shrink.result_path);
  replayed_close(&shrink.replayed);
  return exit_code;
}
