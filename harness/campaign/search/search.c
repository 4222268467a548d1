#include "harness/campaign/search/search.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/manual/manual.h"
#include "harness/campaign/replay/shrink_schedule.h"
#include "harness/campaign/search/control.h"
#include "harness/campaign/search/internal.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/features/features.h"
#include "harness/report/summary.h"
#include "harness/run/runner/runner.h"
#include "harness/store/store.h"

#define FAILURES_IN_ROW_MAX 5
#define NEW_FINDINGS_MAX 100
#define CONTROLS_MAX 2
#define SHRINK_PART 3 /* Shrinking gets at most this part of the budget. */
#define SHRINK_MAX_NS (600 * NS_PER_S)

static int64_t time_left_ns(const struct search *search) {
  return search->began_ns + search->settings->search_ns - time_monotonic_ns();
}

/* Removes a run from the store and from its result. One with a stuck mount cannot be removed. */
static void discard(json_t *result) {
  const char *run = document_string(result, "run", "");
  struct error error = {0};
  if (run[0] == '\0' || json_object_get(result, "teardown_error"))
    return;
  if (directory_remove(run, &error) != 0)
    fprintf(stderr, "assay run: warning: %s\n", error.message);
  json_object_set_new(result, "run", json_string(""));
}

static void note_space(struct search *search, const json_t *result) {
  const char *error = document_string(result, "error", NULL);
  search->is_out_of_space |= document_boolean(result, "out_of_space", false) ||
                             (error && space_explains(search->settings->store, error));
  if (search->is_out_of_space)
    search->failure = "the test machine ran out of disk space";
}

/* ---- Findings ---- */

/* Tells later runs what to avoid: the place of a finding if it has one, and else its faults. */
static void note_hiding(struct search *search) {
  struct strategy *strategy = &search->strategy;
  strategy->hiding_count = 0;
  for (const struct finding *at = search->findings.first; at; at = at->next) {
    if (!finding_depends_on_faults(&at->key))
      continue;
    if (at->leader == at && at->key.kinds != 0 && !at->key.crash &&
        strategy->hiding_count < STRATEGY_HIDING_MAX)
      strategy->hiding[strategy->hiding_count++] = at->key.kinds;
    if (at->known)
      continue;
    const bool needs_power_loss = kinds_include(at->leader->key.kinds, kinds_named("power-loss"));
    strategy->has_power_finding |= needs_power_loss;
    /* A file of the first start is lost at any place, so that place gets another try with --synced-start. */
    if (!needs_power_loss ||
        document_boolean(json_object_get(at->document, CRASH_POINTS), "synced_start", false))
      crash_points_avoid(search->series.crash_points, at->key.crash ?: at->leader->key.crash);
  }
}

/* Adds the violations of a result, and returns true if its run is worth keeping. A try of the shrinker adds
 * only what is new. */
static bool add_violations(struct search *search, const json_t *result, unsigned exempt) {
  json_t *violations = class_split(result, exempt), *counted = json_object(), *violation;
  const struct finding *shrinking = search->shrinking;
  bool keeps = false, has_new = false;
  size_t rank;
  json_array_foreach(violations, rank, violation) {
    const struct finding_key key = finding_key_of(violation);
    struct finding *cover = findings_cover(&search->findings, &key);
    if (cover)
      finding_absorb(cover, &key);
    if (cover && cover->messages) { /* A run counts once, however many messages it has. */
      if (json_object_get(counted, cover->key.class.text))
        continue;
      json_object_set_new(counted, cover->key.class.text, json_true());
    }
    if (shrinking && (cover || strcmp(key.class.text, shrinking->key.class.text) == 0))
      continue;
    const struct finding *added = findings_add(
        &search->findings, (struct finding){key, .document = json_incref(violation), .rank = rank,
                                            .episode = shrinking ? "shrinking" : search->title,
                                            .found_ns = time_monotonic_ns() - search->began_ns});
    const struct finding *leader = added->leader;
    has_new |= leader == added;
    keeps |= leader == added || leader->runs <= RUNS_KEPT;
    fprintf(search->series.out, "  %s %s (%s)%s\n", leader->known ? "known   " : "new     ",
            shown(leader->key.class.text), kinds_text(leader->key.kinds).text,
            leader->runs > 1 ? ", as in an earlier run" : "");
  }
  if (findings_count_new(&search->findings) >= NEW_FINDINGS_MAX)
    search->failure =
        "it has too many findings; if log errors differ only in a name, mark one with a * in its place";
  if (has_new)
    json_decref(search_store(search));
  json_decref(counted);
  json_decref(violations);
  return keeps;
}

/* ---- Shrinking ---- */

static void on_try(void *context, json_t *result) {
  note_space(context, result);
  if (!add_violations(context, result, 0))
    discard(result);
}

static bool awaits_shrinking(const struct finding *finding) {
  return finding_is_new(finding) && !finding->shrunk && finding->key.kinds != 0;
}

/* Gives a finding the kinds of its shrunk schedule, and the place if a single fault remains. */
static void narrow(struct finding *finding, const json_t *faults) {
  unsigned kinds = 0;
  for (size_t i = 0; i < json_array_size(faults); i++)
    kinds |= kinds_of_fault(document_string(json_array_get(faults, i), "fault", ""));
  finding->key.kinds = finding->key.crash ? kinds : finding->key.kinds & kinds;
  if (document_integer(finding->shrunk, "faults", 0) > 1 || !finding_depends_on_faults(&finding->key))
    return;
  const json_t *entry = json_array_get(faults, 0);
  json_decref(finding->key.crash);
  finding->key.crash = NULL;
  if (json_object_get(entry, "place"))
    finding->key.crash =
        json_pack("{s:O, s:O, s:O*}", "fault", json_object_get(entry, "fault"), "place",
                  json_object_get(entry, "place"), "preceding", json_object_get(entry, "_preceding"));
}

static void shrink(struct search *search, struct finding *finding, int64_t budget_ns) {
  const struct file_name output = finding_file(finding, "schedule-shrunk");
  const struct shrink_settings settings = {.request = {.program = "assay run",
                                                       .store = search->settings->store,
                                                       .run = document_string(finding->document, "run", ""),
                                                       .is_own = true},
                                           .tries = 2,
                                           .budget_ns = budget_ns,
                                           .json = search->settings->json,
                                           .violation = finding->document,
                                           .output = finding->rank > 0 ? output.text : NULL,
                                           .on_try = on_try,
                                           .context = search,
                                           .result = &finding->shrunk};
  const int64_t began_ns = time_monotonic_ns();
  struct error error = {0};
  char budget[COUNT_TEXT_SIZE];
  fprintf(search->series.out, "shrinking seed %" PRId64 " for up to %s: %s\n",
          document_integer(finding->document, "seed", 0), duration_text(budget_ns, budget),
          shown(finding->key.class.text));
  fflush(search->series.out);
  search->shrinking = finding;
  if (shrink_schedule(&settings, &error) < 0) {
    fprintf(search->series.out, "  not shrunk: %s\n", shown_lines(error.message));
    finding->shrunk = json_pack("{s:b}", "found", false);
  }
  assert(finding->shrunk);
  search->shrinking = NULL;
  search->shrinking_ns += time_monotonic_ns() - began_ns;

  const char *path = document_string(finding->shrunk, "schedule", NULL);
  json_t *schedule = path ? document_read(path, NULL) : NULL, *faults = json_object_get(schedule, "faults");
  if (faults)
    narrow(finding, faults);
  json_decref(schedule);
  findings_regroup(&search->findings);
}

/* Shrinks one finding if that is due, and then returns true. It waits for the first round of episodes, which
 * may show the same violation with fewer faults, and leaves time for findings that are yet to come. */
static bool shrink_next(struct search *search, bool has_more_runs) {
  const int64_t left_ns = time_left_ns(search) - search->overhead_ns;
  const int64_t allowed_ns = search->settings->search_ns / SHRINK_PART - search->shrinking_ns;
  const int64_t run_ns = search->strategy.time_ns + search->overhead_ns;
  const bool is_last_chance = !has_more_runs || left_ns < allowed_ns + run_ns / 2;
  const int64_t usable_ns = (int64_t)fmax(0, fmin((double)left_ns, (double)allowed_ns));
  struct finding *first = NULL;
  int64_t shares = !is_last_chance;
  for (struct finding *at = search->findings.first; at; at = at->next)
    if (awaits_shrinking(at)) {
      if (!first || (at->key.crash && !first->key.crash))
        first = at;
      shares++;
    }
  /* A finding with a place usually needs a single try, so it comes first and is worth an overrun. */
  if (!first || search->failure || (usable_ns < run_ns && !(first->key.crash && search->shrinking_ns == 0)) ||
      !(is_last_chance || strategy_has_tried_all(&search->strategy)))
    return false;
  while (shares > 1 && usable_ns / shares < 3 * run_ns) /* Fewer tries rarely achieve anything. */
    shares--;
  const int64_t most_ns = system_scale_ns(search->settings->cluster.system, SHRINK_MAX_NS);
  shrink(search, first, usable_ns / shares < most_ns ? usable_ns / shares : most_ns);
  return true;
}

/* ---- Runs ---- */

/* A node that crashes at every start makes the test itself fail, which a search would otherwise tolerate. */
static void note_undecided_crash(struct search *search, const json_t *result) {
  struct judgement judgement = result_judgement(result);
  FOR_EACH_ENTRY (entry, &judgement)
    if (entry->check == CHECK_CRASH && entry->status == IS_UNDECIDED && !search->run_with_crash &&
        !findings_cover(&search->findings, &(struct finding_key){entry->class, ~0u}))
      search->run_with_crash = xstrdup(document_string(result, "run", ""));
  judgement_free(&judgement);
}

static json_t *perform(struct search *search, struct settings settings, const char *title) {
  const int64_t elapsed_s = (time_monotonic_ns() - search->began_ns) / NS_PER_S;
  const int64_t budget_s = settings.search_ns / NS_PER_S;
  search->title = text_begins(text_of(title), text_of("trial")) ? "trial" : title;
  settings.required = (struct flag_list){0}; /* The search as a whole must meet --require. */
  if (!settings.crashes_name && !settings.cluster.system->traits.exits_cleanly &&
      !settings.cluster.system->external)
    settings.crashes_name = "panic";
  char *command = settings_command(&settings);
  fprintf(search->series.out, "[%" PRId64 ":%02d of %" PRId64 ":%02d] %s: %s\n", elapsed_s / 60,
          (int)(elapsed_s % 60), budget_s / 60, (int)(budget_s % 60), title, command);
  fflush(search->series.out);
  free(command);
  json_t *result = series_perform(&settings, -1);
  note_undecided_crash(search, result);
  note_space(search, result);
  return result;
}

static void note_setting(struct search *search, const char *name, json_t *value) {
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
 * itself, and a system that stays down explains why situations were missed. */
static bool is_conclusive(const json_t *result) {
  struct judgement judgement = result_judgement(result);
  const bool needs_situations =
      !result_violates(result, CHECK_LIVENESS) && !result_violates(result, CHECK_FINAL_READ);
  bool has_doubt = false;
  FOR_EACH_ENTRY (entry, &judgement)
    has_doubt |= entry->status == IS_UNDECIDED || (entry->is_essential && needs_situations);
  judgement_free(&judgement);
  return (!has_doubt || result_violates(result, CHECK_HISTORY)) && document_integer(result, "ok", 0) > 0;
}

static void record(struct search *search, const struct settings *settings, json_t *result,
                   int64_t elapsed_ns) {
  struct series *series = &search->series;
  const enum run_class class = result_verdict(result);
  series_print_run(series, settings->seed, result);
  bool keeps = class == RUN_INVALID ? add_violations(search, result, 0) : series->counts[class] < RUNS_KEPT;
  if (class == RUN_VACUOUS && document_integer(json_object_get(result, "final_read"), "unread", 0) > 0)
    keeps |= search->runs_with_unread++ < RUNS_KEPT;
  keeps |= caveats_add_up(series->caveats, result);
  if (!keeps)
    discard(result);
  summary_add_to_junit(settings, result, elapsed_ns);
  series_add(series, settings->seed, result, is_conclusive(result));
  if (is_conclusive(result)) {
    pool_count(&search->strategy.pool, result, class == RUN_VALID);
    note_setting(search, "nodes", json_integer(settings->cluster.nodes));
    note_setting(search, "clients", json_integer(settings->clients));
    note_setting(search, "rate", json_real(settings->rate));
    note_setting(search, "request_timeout_ns", json_integer(settings->request_timeout_ns));
    note_setting(search, "time_ns", json_integer(settings->time_ns));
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

/* A system that does not serve under a variation may just not support it. Any other violation counts. */
#define CHECKS_OF_SERVICE (1u << CHECK_LIVENESS | 1u << CHECK_CALM)
static bool passes_trial(const json_t *result) {
  return is_conclusive(result) && !result_violates(result, CHECK_LIVENESS) &&
         !result_violates(result, CHECK_CALM);
}

/* A limit on connections leaves some clients served, and an overloaded system responds within a longer
 * timeout. Returns true if neither explains a failed trial of many clients, and then records the run that
 * shows it. */
static bool hangs(struct search *search, struct settings settings) {
  const int64_t began_ns = time_monotonic_ns(), factor = settings.clients / search->settings->clients;
  settings.request_timeout_ns *= factor;
  settings.live_within_ns += 2 * settings.request_timeout_ns;
  json_t *result = perform(search, settings, "trial of many clients with a longer timeout");
  const json_t *read = json_object_get(result, "final_read");
  const int64_t items = document_integer(read, "items", 0);
  const bool was_silent =
      items > 0 ? document_integer(read, "unread", 0) == items
                : document_integer(result, "longest_gap_ms", 0) * NS_PER_MS >= settings.request_timeout_ns;
  const bool has_hung =
      was_silent && !passes_trial(result) && document_integer(result, "ok", 0) > 0 && stops_count() == 0;
  search->has_hung = has_hung && !result_violates(result, CHECK_LIVENESS);
  if (has_hung || (passes_trial(result) && result_is_invalid(result)))
    record(search, &settings, result, time_monotonic_ns() - began_ns);
  else if (!add_violations(search, result, CHECKS_OF_SERVICE))
    discard(result);
  json_decref(result);
  return has_hung;
}

static void try_variation(struct search *search, enum variation variation, int64_t seed) {
  const struct settings settings = strategy_trial(&search->strategy, variation, seed);
  const int64_t began_ns = time_monotonic_ns();
  char title[100];
  snprintf(title, sizeof title, "trial of %s", variation_name(variation));
  json_t *result = perform(search, settings, title);
  const struct reason reason = result_reason(result);
  const bool works = passes_trial(result),
             keeps = !works && add_violations(search, result, CHECKS_OF_SERVICE);
  search->strategy.variations[variation] = works ? VARIATION_WORKS : VARIATION_FAILS;
  if (search->is_out_of_space || (works && result_is_invalid(result))) {
    record(search, &settings, result, time_monotonic_ns() - began_ns);
  } else if (works || stops_count() > 0 || (variation == VARIATION_MANY_CLIENTS && hangs(search, settings))) {
    if (!keeps)
      discard(result);
  } else {
    fprintf(search->series.out, "  continuing without %s: %s\n", variation_name(variation),
            shown(document_string(result, "sentence", ""))); /* The summary has the details. */
    json_array_append_new(search->failed_variations,
                          json_pack("{s:s, s:s, s:s, s:s}", "name", variation_name(variation), "sentence",
                                    as_utf8(reason.text), "run", document_string(result, "run", ""),
                                    "command", document_string(result, "command", "")));
  }
  json_decref(result);
}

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

/* If a known finding under kills may explain a violation under power losses, repeats the run with kills. */
static void run_control(struct search *search, struct settings settings, const char *run) {
  struct error error = {0};
  char *schedule = awaits_kills(search, run) ? control_write_schedule(run, &error) : NULL;
  if (error.code != 0)
    fprintf(stderr, "assay run: warning: %s\n", error.message);
  settings = settings_with_only(&settings, schedule);
  for (int i = 0; schedule && i < CONTROLS_MAX && awaits_kills(search, run) && stops_count() == 0; i++) {
    const int64_t began_ns = time_monotonic_ns();
    settings.seed++;
    json_t *result = perform(search, settings, "control with kills");
    record(search, &settings, result, time_monotonic_ns() - began_ns);
    json_decref(result);
  }
  free(schedule);
}

static void run_planned(struct search *search, struct planned_run *run) {
  const int64_t covered = document_integer(search->series.crash_points, "covered", 0);
  if (run->has_crash_points && search->series.crash_points)
    run->settings.places = search->summary_path;
  const int64_t began_ns = time_monotonic_ns();
  json_t *result = perform(search, run->settings, run->name);
  const int64_t elapsed_ns = time_monotonic_ns() - began_ns, overhead_ns = elapsed_ns - run->settings.time_ns;
  if (strcmp(search->settings->cluster.provider_name, "host") != 0 &&
      !run->has_crash_points) /* The user chose the former, and not the latter. */
    json_object_update(search->unavailable, json_object_get(result, "faults_unavailable"));
  if ((pool_note_lacks(&search->strategy.pool, result) && result_verdict(result) == RUN_VACUOUS) ||
      drop_placeless(search, run, result)) {
    fprintf(search->series.out, "  continuing with other faults: %s\n",
            shown_lines(result_reason(result).text));
    discard(result);
  } else if (rotation_drop_unsupported(&search->strategy.rotation, &run->settings, result)) {
    fprintf(search->series.out, "  continuing without the workload %s, which the mount does not support\n",
            run->settings.workload);
    features_add_up(search->series.features, json_object_get(result, "features"));
    discard(result);
  } else {
    strategy_record(&search->strategy, run, result, is_conclusive(result));
    record(search, &run->settings, result, elapsed_ns);
    search->strategy.episodes[run->episode].has_advanced =
        document_integer(search->series.crash_points, "covered", 0) > covered;
    run_control(search, run->settings, document_string(result, "run", ""));
  }
  if (overhead_ns > 0 && (search->overhead_ns == 0 || overhead_ns < search->overhead_ns))
    search->overhead_ns = overhead_ns;
  strategy_note_overhead(&search->strategy, search->overhead_ns);
  json_decref(result);
}

static void run_next(struct search *search) {
  const struct settings *settings = search->settings;
  const int64_t seed =
      (settings->seeds ? (int64_t)settings->first_seed : settings->seed) + (int64_t)search->series.done;
  struct planned_run run;
  if (!strategy_draw(&search->strategy, seed, time_left_ns(search) - search->overhead_ns, &run))
    search->failure = "none of the faults can be injected";
  else if (search->strategy.variations[run.size] == VARIATION_UNTRIED)
    try_variation(search, run.size, seed);
  else if (search->strategy.variations[run.load] == VARIATION_UNTRIED)
    try_variation(search, run.load, seed);
  else
    run_planned(search, &run);
  planned_run_free(&run);
}

/* ---- The search ---- */

static bool has_more_runs(const struct search *search) {
  const struct settings *settings = search->settings;
  if (search->failure || (settings->stop_at_first && findings_count_new(&search->findings) > 0) ||
      (settings->seeds && search->series.done > settings->last_seed - settings->first_seed))
    return false;
  return search->series.done == 0 || !rotation_has_tried_all(&search->strategy.rotation) ||
         strategy_needs_replacement(&search->strategy) ||
         time_left_ns(search) >= search->strategy.time_ns + search->overhead_ns;
}

static int load_known(struct search *search, struct error *error) {
  const struct settings *settings = search->settings;
  const char *name = settings->cluster.system_name, *folder = settings->cluster.system->directory;
  if (settings->known)
    search->known_directory = xstrdup(settings->known);
  else if (name && folder && file_is_same(name, folder))
    search->known_directory = path_join(name, "known");
  if (!settings->known && !(search->known_directory && file_exists(search->known_directory)))
    return 0;
  return known_load(&search->findings, search->known_directory, error);
}

static void point_latest(const struct search *search) {
  const struct finding *finding = search->findings.first;
  while (finding && !finding_is_new(finding))
    finding = finding->next;
  const char *time = finding ? strrchr(document_string(finding->document, "run", ""), '/') : NULL;
  char *target = time ? path_join(search->settings->name, time + 1) : NULL;
  if (target)
    store_point_latest(search->settings->store, target, NULL);
  else
    store_repair_latest(search->settings->store, NULL);
  free(target);
}

static int explore(struct search *search) {
  const struct settings *settings = search->settings;
  while (stops_count() == 0) {
    const bool has_more = has_more_runs(search);
    note_hiding(search);
    json_decref(search_store(search));
    if (shrink_next(search, has_more))
      continue;
    search->is_finished = !has_more;
    if (search->is_finished)
      break;
    run_next(search);
  }
  point_latest(search);
  json_t *summary = search_store(search);
  const int exit_code = verdict_result_exit_code(summary);
  search_report(search, summary);
  if (settings->json)
    document_print(json_incref(summary));
  json_decref(summary);
  return exit_code;
}

int search_for_findings(const struct settings *settings) {
  assert(settings->search_ns > 0 && !settings->delegated);
  struct search search = {.settings = settings,
                          .began_ns = time_monotonic_ns(),
                          .tried_settings = json_object(),
                          .unavailable = json_object(),
                          .failed_variations = json_array()};
  struct error error = {0};
  series_begin(&search.series, settings);
  strategy_init(&search.strategy, settings);
  int exit_code = load_known(&search, &error) ?: search_claim_summary(&search, &error) ?: explore(&search);
  if (exit_code < 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    exit_code = exit_code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
  }
  series_end(&search.series);
  strategy_free(&search.strategy);
  findings_free(&search.findings);
  json_decref(search.tried_settings);
  json_decref(search.unavailable);
  json_decref(search.failed_variations);
  free(search.known_directory);
  free(search.run_with_crash);
  free(search.summary_path);
  return exit_code;
}
