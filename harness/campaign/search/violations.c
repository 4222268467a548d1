/* violations.c: turns the violations of a search's runs into findings, and shrinks those. */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "harness/campaign/jobs/overload.h"
#include "harness/campaign/replay/shrink_schedule.h"
#include "harness/campaign/replay/violation_time.h"
#include "harness/campaign/search/internal.h"
#include "harness/report/rounds.h"
#include "harness/run/runner/runner.h"
#include "harness/store/store.h"

#define NEW_FINDINGS_MAX 100
#define SHRINK_PART 3 /* Shrinking gets at most this part of the budget. */
#define SHRINK_MAX_NS (600 * NS_PER_S)

/* Removes a run from the store and from its result. One with a stuck mount cannot be removed. */
static void discard(json_t *result, const char *member) {
  const char *run = document_string(result, member, "");
  struct error error = {0};
  if (run[0] == '\0' || json_object_get(result, "teardown_error"))
    return;
  if (directory_remove(run, &error) != 0)
    fprintf(stderr, "assay run: warning: %s\n", error.message);
  json_object_set_new(result, member, json_string(""));
}

void search_discard(const struct search *search, json_t *result) {
  if (json_object_get(result, UNCONFIRMED))
    return;
  discard(result, "run");
  for (const struct finding *at = search->findings.first; at; at = at->next)
    if (document_is(at->document, "run", document_string(result, CROWDED_RUN, "")))
      return;
  discard(result, CROWDED_RUN);
}

/* A node that crashes at every start makes the test itself fail, which a search would otherwise tolerate.
 * It must not tolerate a run that has lost the evidence of a possible defect either. */
static void note_undecided(struct search *search, const json_t *result, unsigned exempt) {
  struct judgement judgement = result_judgement(result);
  FOR_EACH_ENTRY (entry, &judgement) {
    if (entry->status != IS_UNDECIDED || (exempt >> entry->check & 1) || search->undecided.size > 0 ||
        findings_cover(&search->findings, &(struct finding_key){entry->class, ~0u}))
      continue;
    if (document_lists(json_object_get(result, UNCONFIRMED), entry->class.text))
      bytes_append_format(&search->undecided, "%s Replay that run, or lower --jobs.",
                          entry->text + strlen("Unknown: "));
    else if (entry->warning == warning_find(CODE_FAST_TIME))
      bytes_append_format(&search->undecided, "no run at the true rate has decided the %s in %s.",
                          entry->class.text, document_string(result, "run", ""));
    else if (entry->warning == warning_find("unseen-sync") ||
             entry->warning == warning_find("unsupported-call"))
      bytes_append_format(&search->undecided, "a limit of this machine (%s) may explain the %s in %s.",
                          entry->warning->code, entry->class.text, document_string(result, "run", ""));
    else if (strcmp(entry->class.text, CLASS_CLIENT_EXIT) == 0 ||
             strcmp(entry->class.text, CLASS_ERASED_LOG) == 0)
      bytes_append_format(&search->undecided, "%s See %s.", entry->text + strlen("Unknown: "),
                          document_string(result, "run", ""));
    else if (entry->check == CHECK_CRASH)
      bytes_append_format(&search->undecided, "a node crashed in %s, where the test itself failed too.",
                          document_string(result, "run", ""));
  }
  judgement_free(&judgement);
}

/* Most gaps only say that a run tested too little, which later runs make up for. These may each be the one
 * sign of a rare defect. */
static void note_suspicious_gaps(struct search *search, const json_t *result) {
  struct judgement judgement = result_judgement(result);
  FOR_EACH_ENTRY (entry, &judgement) {
    if (result_verdict(result) == RUN_VACUOUS && entry->is_essential && search->undecided.size == 0 &&
        (strcmp(entry->class.text, "rejoin") == 0 || entry->warning == warning_find("unchecked-locks")))
      bytes_append_format(&search->undecided, "%s See %s.", entry_reason(entry).text,
                          document_string(result, "run", ""));
  }
  judgement_free(&judgement);
}

void search_note_problems(struct search *search, const json_t *result, unsigned exempt) {
  note_suspicious_gaps(search, result);
  if (!search->shrinking)
    note_undecided(search, result, exempt);
}

void search_note_space(struct search *search, const json_t *result) {
  const char *error = document_string(result, "error", NULL);
  search->is_out_of_space |= document_boolean(result, "out_of_space", false) ||
                             (error && space_explains(search->settings->store, error));
  if (search->is_out_of_space)
    search->failure = "the test machine ran out of disk space";
}

/* ---- Findings ---- */

void search_note_hiding(struct search *search) {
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

/* Returns the lines for the rounds that led up to the violation, or NULL. */
static json_t *describe_rounds(json_t *violation) {
  struct replayed replayed = {.run = xstrdup(document_string(violation, "run", "")),
                              .violation = json_incref(violation)};
  replayed.schedule = document_read_in(replayed.run, "schedule.json", NULL);
  replayed.parameters = document_read_in(replayed.run, "test.json", NULL);
  json_t *lines = rounds_lines(replayed.schedule, INT64_MAX);
  if (lines) { /* Only then is it worth reading the history. */
    const struct violation_time time = violation_time_of(&replayed);
    json_decref(lines);
    lines = rounds_lines(replayed.schedule, time.first_ms ?: time.shown_ms ?: INT64_MAX);
  }
  replayed_close(&replayed);
  return lines;
}

bool search_add_violations(struct search *search, const json_t *result, unsigned exempt,
                           const char *episode) {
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
    struct finding *added =
        findings_add(&search->findings, (struct finding){key, .document = json_incref(violation),
                                                         .rank = rank, .episode = episode,
                                                         .found_ns = time_monotonic_ns() - search->began_ns});
    const struct finding *leader = added->leader;
    has_new |= leader == added;
    if (leader == added)
      added->rounds = describe_rounds(violation);
    keeps |= leader == added || leader->runs <= RUNS_KEPT;
    fprintf(search->series.out, "  %s %s (%s)%s\n", leader->known ? "known   " : "new     ",
            shown(leader->key.class.text), kinds_text(leader->key.kinds).text,
            leader->runs > 1 ? ", as in an earlier run" : "");
  }
  if (findings_count_new(&search->findings) >= NEW_FINDINGS_MAX)
    search->failure =
        "it has too many findings; if log errors differ only in a name, mark one with a * in its place";
  if (has_new)
    json_decref(search_store(search, false));
  json_decref(counted);
  json_decref(violations);
  return keeps;
}

/* ---- Shrinking ---- */

static void on_try(void *context, json_t *result) {
  search_note_space(context, result);
  search_note_problems(context, result, 0);
  if (!search_add_violations(context, result, 0, EPISODE_SHRINKING))
    search_discard(context, result);
}

static bool awaits_shrinking(const struct finding *finding) {
  return finding_is_new(finding) && !finding->shrunk && finding->key.kinds != 0;
}

/* Gives a finding the kinds of its shrunk schedule, and the place if a single fault remains. */
static void narrow(struct finding *finding, const json_t *faults) {
  unsigned kinds = 0;
  assert(!finding->injected);
  finding->injected = json_object();
  for (size_t i = 0; i < json_array_size(faults); i++) {
    const char *name = document_string(json_array_get(faults, i), "fault", "");
    kinds |= kinds_of_fault(name);
    document_set(finding->injected, name, document_integer(finding->injected, name, 0) + 1);
  }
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
  char jobs[COUNT_TEXT_SIZE];
  snprintf(jobs, sizeof jobs, "%" PRId64, jobs_at_once(&search->series.jobs));
  const struct file_name output = finding_file(finding, "schedule-shrunk");
  const struct shrink_settings settings = {.request = {.program = "assay run",
                                                       .store = search->settings->store,
                                                       .run = document_string(finding->document, "run", ""),
                                                       .jobs = jobs,
                                                       .is_own = true},
                                           .tries = 2,
                                           .budget_ns = budget_ns,
                                           .overhead_ns = finding->key.crash ? 0 : search->overhead_ns,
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
  if (faults) {
    narrow(finding, faults);
    json_decref(finding->rounds);
    finding->rounds = rounds_lines(schedule, INT64_MAX);
  }
  json_decref(schedule);
  findings_regroup(&search->findings);
}

/* It waits for the first round of episodes, which
 * may show the same violation with fewer faults, and leaves time for findings that are yet to come. */
bool search_shrink_next(struct search *search, bool has_more_runs) {
  const int64_t left_ns = search_time_left_ns(search) - search->overhead_ns;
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
  if (search->series.jobs.first)
    return true;
  while (shares > 1 && usable_ns / shares < 3 * run_ns) /* Fewer tries rarely achieve anything. */
    shares--;
  const int64_t most_ns = system_scale_ns(search->settings->cluster.system, SHRINK_MAX_NS);
  shrink(search, first, usable_ns / shares < most_ns ? usable_ns / shares : most_ns);
  return true;
}
