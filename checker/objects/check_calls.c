#include "checker/objects/check_calls.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/survey.h"
#include "checker/common/rewrite.h"
#include "checker/objects/decision.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/explain/subset.h"
#include "checker/objects/initial.h"
#include "checker/objects/invariants/invariants.h"
#include "checker/objects/naming/naming.h"
#include "checker/objects/reading/caveats.h"
#include "checker/objects/reading/doubts.h"
#include "checker/objects/sessions/sessions.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

struct calls_check {
  const struct history *history;
  struct history *copy; /* `history`, if it is another reading that this struct owns */
  const struct check_options *options;
  struct check_result *result;
  struct objects objects;
  struct order_budget budget;
  struct decision decision;
  struct invariant_check invariants;
  struct text initial; /* Initial value of the objects as JSON; `data` is NULL if none was given */
};

static bool has_invariants(const struct calls_check *check) {
  return consistency_is_invariant(check->history->conventions.consistency);
}

/* Merges the orders of all objects into one linearization. An operation that consists of several calls takes
 * the position of its first call. */
static void merge_orders(const struct calls_check *check) {
  const struct history *history = check->history;
  struct check_result *result = check->result;
  uint32_t *steps =
      placements_merge(check->decision.placements, check->decision.placement_count, history->event_count);
  bool *placed = xcalloc(history->count + 1, sizeof *placed);
  result->linearization = xmalloc((history->count + 1) * sizeof *result->linearization);
  for (uint32_t i = 0; i < check->decision.placement_count; i++) {
    if (!placed[steps[i]])
      result->linearization[result->linearization_count++] = steps[i];
    placed[steps[i]] = true;
  }
  result->omitted_count = caveats_add_omitted(history, &check->objects, placed, &result->warnings);
  free(placed);

  if (result->linearization_count == check->decision.placement_count) {
    free(steps);
    return;
  }
  result->steps = steps;
  result->step_count = check->decision.placement_count;
}

/* ---- Explaining an invalid history ---- */

/* Returns the time limit for minimising a counterexample: the configured limit, or one second. */
static int64_t time_to_reduce(const struct calls_check *check) {
  if (check->options->minimise_time_ns > 0)
    return check->options->minimise_time_ns;
  return NS_PER_S;
}

/* Fixes the meaning of the results in a counterexample, whose few operations might suggest another. */
static void fix_conventions(const struct calls_check *check, struct history *subset) {
  const struct objects *objects = &check->objects;
  const struct object_calls *part = check->decision.failed;
  struct conventions *conventions = &subset->conventions;
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++)
    if (function_may_return(function, objects->meaning.results[function].meaning))
      conventions->returns[function] = objects->meaning.results[function].meaning;
  for (uint32_t i = 0; i < part->count && !conventions->empty.data; i++)
    if (doubts_may_mean_empty(objects, &part->calls[i]))
      conventions->empty = text_of("null");
  for (size_t i = 0; i < subset->count; i++) {
    const struct arguments *arguments = subset->operations[i].arguments;
    const struct text input = operation_input(&subset->operations[i]),
                      result = operation_output(&subset->operations[i]);
    const bool takes_value = function_forms[function_named(arguments->function)].takes_value;
    if (input.data ? *input.data == '[' || !takes_value : result.data && *result.data == '[')
      subset->keys = objects->meaning.keys_in_values ? KEYS_IN_VALUES : KEYS_NONE;
  }
}

/* Returns a state as an initial value. An object is wrapped, or its members would be taken for keys. */
static struct text initial_of_state(const struct objects *objects, uint32_t key, struct text state) {
  struct bytes json = {0};
  if (key != ATOM_NULL && *state.data == '{') {
    bytes_append_u8(&json, '{');
    canonical_write_string(atoms_text(&objects->atoms, key), &json);
    bytes_append_format(&json, ":%.*s}", (int)state.size, state.data);
    state = text_of_bytes(&json);
  }
  state = history_text(objects->atoms.texts, state.data, state.size);
  bytes_free(&json);
  return state;
}

/* The counterexample starts from `initial`, unless the reason has a state of its own. */
static void store_reason(struct calls_check *check, const struct reason *reason, struct text initial) {
  const struct history *history = check->history;
  struct check_result *result = check->result;
  bool *keep = xcalloc(history->count + 1, sizeof *keep);
  result->roles = xmalloc((reason->count + (size_t)1) * sizeof *result->roles);
  for (uint32_t i = 0; i < reason->count; i++) {
    keep[reason->operations[i].operation] = true;
    result->roles[i] = reason->operations[i].role;
  }
  result->counterexample = history_subset(history, keep, NULL);
  for (uint32_t i = 0; i < reason->count; i++)
    if (reason->operations[i].hides_error) {
      result->counterexample->operations[i].outcome = OUTCOME_FAIL;
      *history_change_answer(result->counterexample, i) = (struct answer){.code = ANSWER_REFUSED};
    }
  fix_conventions(check, result->counterexample);
  result->counterexample->model = text_of(check->objects.model->entry->name);
  if (reason->initial.size > 0)
    initial = initial_of_state(&check->objects, check->decision.failed->key, text_of_bytes(&reason->initial));
  history_rewrite_header(result->counterexample, initial);
  result->explanation = strndup((const char *)reason->text.data, reason->text.size);
  free(keep);
}

/* ---- Initial values ---- */

/* Finds the initial value of the objects, in the options or else in the history's header. */
static int find_initial_value(const struct history *history, const struct check_options *options,
                              struct text *initial, struct error *error) {
  const char *given = options->initial;
  struct jscan json = jscan_make(given ?: "", strlen(given ?: ""));
  if (!given)
    *initial = history_initial(history);
  else if (!jscan_skip(&json, initial) || !jscan_end(&json))
    return error_set(error, ERR_BAD_INPUT, "the initial value is not valid JSON: %s", shortened(given, 40));
  return 0;
}

/* Appends the --initial flag with its value quoted for a shell. */
static void append_flag(struct bytes *text, const char *json) {
  const bool plain = strspn(json, "0123456789abcdefghijklmnopqrstuvwxyz.-") == strlen(json);
  bytes_append_format(text, ": --initial ");
  if (!is_printable(json, strlen(json))) {
    bytes_append_shell_word(text, json);
    return;
  }
  bytes_append_format(text, "%s", plain ? "" : "'");
  for (; *json; json++) /* A single quote would end the shell word, so write it as a JSON escape. */
    bytes_append_format(text, *json == '\'' ? "\\u0027" : "%c", *json);
  bytes_append_format(text, "%s", plain ? "" : "'");
}

static struct order_budget budget_to_guess(const struct calls_check *check) {
  const int64_t share_ns = check->options->time_budget_ns / 10;
  return (struct order_budget){.deadline_ns = time_running_ns() + (share_ns < NS_PER_S ? share_ns : NS_PER_S),
                               .memory_limit = check->options->memory_budget};
}

/* Appends a line that suggests initial contents which explain the blamed result. */
static void suggest_initial(const struct calls_check *check, struct initial_guess *guess,
                            struct text contents, struct bytes *text) {
  const struct object_model *model = check->objects.model;
  bool is_valid;
  guess->budget = budget_to_guess(check);
  const char *initial = initial_guess_history(guess, contents, &is_valid).data;
  const char *noun =
      strrchr(model->entry->name, '-') ? strrchr(model->entry->name, '-') + 1 : model->entry->name;
  const char *which = check->objects.part_count > 1 ? "each" : "the";
  bytes_append_format(text, is_valid ? "\nValid if "
                                     : "\nThis result, though perhaps not every other, is possible if ");
  if (*initial == '{' && guess->failed->key != ATOM_NULL)
    bytes_append_format(text, "the keys initially hold %s", shown(initial));
  else if (model->contents == CONTENTS_PROCESS)
    bytes_append_format(text, "%s %s is initially held by process %s", which, noun, initial);
  else if (model->contents == CONTENTS_FLAG)
    bytes_append_format(text, "%s %s is initially held", which, noun);
  else
    bytes_append_format(text, "%s %s initially holds %s", which, strcmp(noun, "value") == 0 ? "key" : noun,
                        shown(initial));
  if (!check->options->in_program)
    append_flag(text, initial);
}

/* ---- Explaining a verdict ---- */

/* Stores only the name if `survey` already has an example of it. */
static void explain_real_time(struct calls_check *check, const struct survey *survey) {
  const int64_t start_ns = time_running_ns();
  const bool minimises = check->options->minimise, guesses = minimises && !check->initial.data;
  const struct object_calls *part = check->decision.failed;
  struct reason reason;
  explain_calls(check->objects.model, check->history, part, check->decision.stuck,
                minimises ? start_ns + time_to_reduce(check) : start_ns, &reason);
  struct initial_guess guess = {&check->objects, part, subset_find_blamed(&reason, part),
                                budget_to_guess(check)};
  for (uint32_t i = guess.blamed, end = subset_operation_end(part, i); i < end;
       i++) /* A drain has a call for each item. */
    guess.blamed = part->calls[i].output.atom == reason.subject.value ? i : guess.blamed;
  const struct text contents = guesses ? initial_guess_object(&guess) : (struct text){0};
  enum initial_state initial = contents.data ? INITIAL_EXPLAINS : INITIAL_ASSUMED;
  if (check->initial.data || check->history->conventions.is_of_run) /* A run uses new keys. */
    initial = INITIAL_KNOWN;
  check->result->anomaly =
      anomaly_name(minimises ? naming_apply(&check->objects, part, initial, &reason) : ANOMALY_NONE);
  if (reason.class) {
    check->result->anomaly = anomaly_name(ANOMALY_REJECTED_CALL);
    check->result->phenomenon = reason.class;
  }
  if (survey_find(survey, check->result->anomaly, check->result->phenomenon)) {
    reason_free(&reason);
    return;
  }
  if (contents.data)
    suggest_initial(check, &guess, contents, &reason.text);
  /* Checked alone, the counterexample must not suggest a value that the history rules out. */
  store_reason(check, &reason, guesses && !contents.data ? text_of("null") : check->initial);
  reason_free(&reason);
}

static void explain_sessions(struct calls_check *check) {
  const int64_t deadline_ns = time_running_ns() + (check->options->minimise ? 4 * time_to_reduce(check) : 0);
  struct reason reason;
  check->result->anomaly = anomaly_name(
      sessions_explain(check->history, &check->objects, check->decision.failed, deadline_ns, &reason));
  store_reason(check, &reason, check->initial);
  reason_free(&reason);
}

static void explain_invariants(struct calls_check *check, const struct survey *survey) {
  const struct object_calls *part = check->decision.failed;
  struct reason reason = {check->objects.model, check->history, part};
  check->budget.deadline_ns =
      INT64_MAX; /* This repeats a check that ended in time, and must agree with it. */
  check->result->anomaly = anomaly_name(invariants_check_part(&check->invariants, part, &reason).anomaly);
  assert(reason.count > 0);
  reason_sort(&reason);
  if (!survey_find(survey, check->result->anomaly, NULL))
    store_reason(check, &reason, check->initial);
  reason_free(&reason);
}

static void explain_failure(struct calls_check *check, const struct survey *survey) {
  const int64_t start_ns = time_running_ns();
  if (consistency_has_sessions(check->history->conventions.consistency))
    explain_sessions(check);
  else if (has_invariants(check))
    explain_invariants(check, survey);
  else
    explain_real_time(check, survey);
  check->result->minimise_seconds = time_seconds_since(start_ns);
}

/* Maximum number of undecided objects that an explanation names. */
#define UNDECIDED_SHOWN 3u

static void explain_unknown(struct calls_check *check) {
  const struct decision *decision = &check->decision;
  struct bytes text = {0};
  const bool has_place = !consistency_has_sessions(check->history->conventions.consistency);
  bytes_append_format(&text, "the budget ran out during the search");
  for (uint32_t i = 0; i < decision->undecided_count && i < UNDECIDED_SHOWN; i++) {
    const struct object_calls *part = decision->undecided[i].part;
    const struct call *stuck = &part->calls[decision->undecided[i].stuck];
    bytes_append_format(&text, "%s", i > 0 ? "," : "");
    if (check->objects.part_count == 1)
      check->result->proved_events = has_place ? stuck->complete : 0;
    else
      bytes_append_format(&text, " of key %s", excerpt_of(atoms_json(part->atoms, part->key)).text);
    if (has_place && stuck->operation != NO_OPERATION)
      bytes_append_format(&text, " at index %" PRIu64,
                          check->history->operations[stuck->operation].invoke_index);
  }
  if (check->objects.part_count > 1)
    bytes_append_format(&text, "; undecided keys: %" PRIu32 ", valid keys: %" PRIu32,
                        decision->undecided_count, check->objects.part_count - decision->undecided_count);
  bytes_append_u8(&text, 0);
  check->result->explanation = (char *)text.data;
}

/* ---- Deciding ---- */

static void check_free(struct calls_check *check) {
  decision_free(&check->decision);
  invariant_check_free(&check->invariants);
  if (check->objects.parts)
    objects_free(&check->objects);
  history_free(check->copy);
  free(check);
}

/* Returns a new check of `history` with the settings and the budget of `like`. */
static struct calls_check *check_new(const struct calls_check *like, const struct history *history) {
  struct calls_check *check = xmalloc(sizeof *check);
  *check = (struct calls_check){
      .history = history, .options = like->options, .result = like->result, .budget = like->budget};
  return check;
}

/* A user's model is one program, or has callbacks that need not be thread-safe. */
static uint32_t count_threads(const struct calls_check *check) {
  return check->options->threads > 0 && check->objects.model->entry->functions ? check->options->threads : 1;
}

static int decide(struct calls_check *check, struct error *error) {
  int status = find_initial_value(check->history, check->options, &check->initial, error);
  if (status == 0)
    status =
        objects_make(check->history, check->options->object_model, check->initial, &check->objects, error);
  if (status == 0 && check->initial.data)
    status = objects_fill(&check->objects, check->initial, error);
  if (status == 0 && consistency_has_sessions(check->history->conventions.consistency))
    status = sessions_validate(check->history, &check->objects, error);
  check->invariants = (struct invariant_check){check->history, &check->objects, &check->budget};
  if (status == 0 && has_invariants(check))
    status = invariants_decide(&check->invariants, &check->decision, error);
  else if (status == 0)
    check->decision = decision_make(check->history, &check->objects, count_threads(check), &check->budget);
  return status;
}

/* Returns ERR_BAD_INPUT unless all plausible readings have the same verdict. May replace `*check` with a
 * reading that explains the verdict better. */
static int resolve_doubts(struct calls_check **check, struct error *error) {
  struct doubts doubts = {.candidate = (*check)->history->candidates};
  const enum verdict verdict = (*check)->decision.verdict;
  for (struct doubt doubt; doubts_next(&doubts, (*check)->history, &(*check)->objects, verdict, &doubt);) {
    struct calls_check *other = check_new(*check, doubt.other);
    other->copy = doubt.other;
    const bool is_decided = doubt.other && decide(other, NULL) == 0;
    const bool is_possible = is_decided || !doubt.other || doubt.has_doubts;
    const bool agrees = is_decided && other->decision.verdict == verdict &&
                        (!doubt.has_doubts || resolve_doubts(&other, NULL) == 0);
    if (is_possible && agrees && (verdict == VERDICT_INVALID ? doubt.is_better : doubt.has_better_warnings)) {
      check_free(*check);
      *check = other;
    } else {
      check_free(other);
    }
    if (is_possible && !agrees)
      return error_set(error, ERR_BAD_INPUT, "%s", doubt.refusal.message);
  }
  return 0;
}

static void decide_part(void *context, uint32_t part, int64_t deadline_ns, struct check_result *result) {
  struct calls_check *check = context;
  struct check_result *whole = check->result;
  struct objects one = {.model = check->objects.model, .parts = &check->objects.parts[part], .part_count = 1};
  check->budget.deadline_ns = deadline_ns;
  decision_free(&check->decision);
  if (has_invariants(check))
    check->decision = (struct decision){invariants_check_part(&check->invariants, one.parts, NULL).verdict,
                                        .failed = one.parts};
  else
    check->decision = decision_make(check->history, &one, 1, &check->budget);
  result->verdict = check->decision.verdict;
  check->result = result;
  if (result->verdict == VERDICT_INVALID)
    explain_failure(check, &whole->survey);
  check->result = whole;
}

static void store_result(struct calls_check *check, int64_t start_ns) {
  struct check_result *result = check->result;
  result->verdict = check->decision.verdict;
  result->method = check->decision.method;
  result->model = check->objects.model->entry->name;
  result->key_count = objects_key_count(&check->objects);
  if (has_invariants(check))
    invariants_report(&check->invariants, result);
  else if (result->verdict == VERDICT_VALID)
    merge_orders(check);
  if (result->verdict == VERDICT_VALID)
    caveats_add(check->history, &check->objects, &result->warnings);
  else
    caveats_add_results(check->history, &check->objects, &result->warnings);
  result->seconds = time_seconds_since(start_ns);
  if (result->verdict == VERDICT_INVALID)
    explain_failure(check, &result->survey);
  else if (result->verdict == VERDICT_UNKNOWN && !has_invariants(check))
    explain_unknown(check);
  result->peak_bytes = check->budget.peak_bytes;
  result->counters = (struct check_counters){
      .states = check->budget.states,
      .branches = check->budget.branches,
      .absorbed = check->budget.absorbed,
      .memo_hits = check->budget.seen,
      .components = check->objects.part_count,
  };
}

static int check_as_recorded(const struct history *history, const struct check_options *options,
                             struct check_result *result, struct error *error) {
  *result = (struct check_result){.method = "search"};
  const int64_t start_ns = time_running_ns();
  const struct calls_check settings = {
      .options = options,
      .result = result,
      .budget = {.deadline_ns = start_ns + options->time_budget_ns, .memory_limit = options->memory_budget}};
  struct calls_check *check = check_new(&settings, history);
  int status = decide(check, error) ?: resolve_doubts(&check, error);
  if (status == 0) {
    store_result(check, start_ns);
    status = doubts_check_violation(history, &check->objects, result, error);
  }
  if (status != 0)
    check_result_free(result);
  if (status == 0 && options->surveys && check->decision.failed) {
    const struct survey_parts parts = {check->objects.part_count,
                                       (uint32_t)(check->decision.failed - check->objects.parts), check,
                                       decide_part};
    survey_make(&parts, settings.budget.deadline_ns, result);
  }
  check_free(check);
  return status;
}

int check_calls(const struct history *history, const struct check_options *options,
                struct check_result *result, struct error *error) {
  if (history->conventions.consistency.level != CONSISTENCY_STALE)
    return check_as_recorded(history, options, result, error);
  struct objects objects;
  struct text initial = {0};
  int status = find_initial_value(history, options, &initial, error);
  if (status == 0)
    status = objects_make(history, options->object_model, initial, &objects, error);
  if (status != 0)
    return status;
  bool *observes = xcalloc(history->count + 1, sizeof *observes);
  for (size_t i = 0; i < objects.call_count; i++)
    observes[objects.calls[i].operation] = call_observes(objects.model, &objects.calls[i]);
  objects_free(&objects);
  status = rewrite_and_check(history, observes, check_as_recorded, options, result, error);
  free(observes);
  return status;
}
