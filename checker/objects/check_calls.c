#include "checker/objects/check_calls.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/objects/decision.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/initial.h"
#include "histories/jscan.h"

struct calls_check {
  const struct history *history;
  const struct check_options *options;
  struct check_result *result;
  struct objects objects;
  struct order_budget budget;
  struct decision decision;
  struct text initial; /* Initial value of the objects as JSON; `data` is NULL if none was given */
};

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

static bool is_one_of(const struct jscan_string *name, const char *const *names) {
  while (*names && !jscan_string_is(name, *names))
    names++;
  return *names != NULL;
}

/* Returns the header for a counterexample: the header of the whole history, plus the model, key format and
 * initial value that this check was given or detected. The counterexample is then read in the same way on its
 * own. */
static struct text header_of(const struct calls_check *check, struct history *subset) {
  static const char *const own[] = {"history", "model", "keys", "initial", NULL};
  const struct text old = check->history->header;
  struct bytes header = {0};
  struct jscan json = jscan_make(old.data, old.size);
  struct jscan_string name;
  struct text value;
  bool lists = false;
  for (size_t i = 0; i < subset->count; i++)
    lists |=
        subset->operations[i].arguments->value.data && *subset->operations[i].arguments->value.data == '[';
  bytes_append_format(&header, "{\"history\":1,\"model\":\"%s\"", check->objects.model->name);
  if (lists)
    bytes_append_format(&header, ",\"keys\":\"%s\"",
                        check->objects.form.keys_in_values ? "in-values" : "none");
  if (check->initial.data)
    bytes_append_format(&header, ",\"initial\":%.*s", (int)check->initial.size, check->initial.data);
  if (old.data && jscan_begin_object(&json))
    while (jscan_next_member(&json, &name) && jscan_skip(&json, &value))
      if (!is_one_of(&name, own))
        bytes_append_format(&header, ",\"%.*s\":%.*s", (int)name.raw.size, name.raw.data, (int)value.size,
                            value.data);
  bytes_append_u8(&header, '}');
  const struct text text = history_text(subset, (const char *)header.data, header.size);
  bytes_free(&header);
  return text;
}

static void store_reason(struct calls_check *check, const struct reason *reason) {
  const struct history *history = check->history;
  struct check_result *result = check->result;
  bool *keep = xcalloc(history->count + 1, sizeof *keep);
  result->roles = xmalloc((reason->count + (size_t)1) * sizeof *result->roles);
  for (uint32_t i = 0; i < reason->count; i++) {
    keep[reason->operations[i].operation] = true;
    result->roles[i] = reason->operations[i].role;
  }
  result->counterexample = history_subset(history, keep, NULL);
  result->counterexample->model = text_of(check->objects.model->name);
  result->counterexample->header = header_of(check, result->counterexample);
  result->explanation = strndup((const char *)reason->text.data, reason->text.size);
  result->anomaly = anomaly_name(reason->anomaly);
  free(keep);
}

static void explain_failure(struct calls_check *check) {
  const int64_t start_ns = time_monotonic_ns();
  const int64_t end_ns = check->options->minimise ? start_ns + time_to_reduce(check) : start_ns;
  struct reason reason;
  explain_calls(check->objects.model, check->history, check->decision.failed, check->decision.stuck, end_ns,
                &reason);
  store_reason(check, &reason);
  reason_free(&reason);
  check->result->minimise_seconds = (double)(time_monotonic_ns() - start_ns) / (double)NS_PER_S;
}

/* ---- Initial values ---- */

/* Gives the objects their initial value, from the options or else from the history's header. */
static int apply_initial_value(struct calls_check *check, struct error *error) {
  const char *given = check->options->initial;
  const struct text header = check->history->header;
  struct jscan json = given ? jscan_make(given, strlen(given)) : jscan_make(header.data, header.size);
  struct jscan_string name;
  if (given && (!jscan_skip(&json, &check->initial) || !jscan_end(&json)))
    return error_set(error, ERR_BAD_INPUT, "the initial value is not valid JSON: %.40s", given);
  if (!given && header.data && jscan_begin_object(&json))
    while (jscan_next_member(&json, &name))
      jscan_skip(&json, jscan_string_is(&name, "initial") ? &check->initial : NULL);
  return check->initial.data ? objects_fill(&check->objects, check->initial, error) : 0;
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

/* Adds a hint to the explanation if some initial value would make the history valid. */
static void suggest_initial(struct calls_check *check) {
  const struct object_model *model = check->objects.model;
  const int64_t now_ns = time_monotonic_ns(), share_ns = check->options->time_budget_ns / 10;
  char *initial = NULL;
  if (check->decision.undecided_count == 0)
    initial = initial_guess(&check->objects, (uint32_t)(check->decision.failed - check->objects.parts),
                            check->decision.stuck, check->options->memory_budget,
                            now_ns + (share_ns < NS_PER_S ? share_ns : NS_PER_S));
  /* Record a null initial value. Checked alone, the counterexample might otherwise suggest a value that does
   * not fit the rest of the history. */
  if (!initial) {
    check->initial = text_of("null");
    check->result->counterexample->header = header_of(check, check->result->counterexample);
    return;
  }
  struct bytes text = {0};
  const char *noun = strrchr(model->name, '-') ? strrchr(model->name, '-') + 1 : model->name;
  const char *which = check->objects.part_count > 1 ? "each" : "the";
  bytes_append_format(&text, "%s\nValid if ", check->result->explanation);
  if (*initial == '{' && check->decision.failed->key != ATOM_NULL)
    bytes_append_format(&text, "the keys initially hold %s", shown(initial));
  else if (model->contents == CONTENTS_PROCESS)
    bytes_append_format(&text, "%s %s is initially held by process %s", which, noun, initial);
  else if (model->contents == CONTENTS_FLAG)
    bytes_append_format(&text, "%s %s is initially held", which, noun);
  else
    bytes_append_format(&text, "%s %s initially holds %s", which, model == &key_value_model ? "key" : noun,
                        shown(initial));
  if (!check->options->in_program)
    append_flag(&text, initial);
  bytes_append_u8(&text, 0);
  free(check->result->explanation);
  check->result->explanation = (char *)text.data;
  free(initial);
}

/* Maximum number of undecided objects that an explanation names. */
#define UNDECIDED_SHOWN 3u

static void explain_unknown(struct calls_check *check) {
  const struct decision *decision = &check->decision;
  struct bytes text = {0};
  bytes_append_format(&text, "the budget ran out during the search");
  for (uint32_t i = 0; i < decision->undecided_count && i < UNDECIDED_SHOWN; i++) {
    const struct object_calls *part = decision->undecided[i].part;
    const struct call *stuck = &part->calls[decision->undecided[i].stuck];
    bytes_append_format(&text, "%s", i > 0 ? "," : "");
    if (check->objects.part_count == 1)
      check->result->proved_events = stuck->complete;
    else
      bytes_append_format(&text, " of key %s", excerpt_of(part->atoms->table.texts[part->key]).text);
    if (stuck->operation != NO_OPERATION)
      bytes_append_format(&text, " at index %" PRIu64,
                          check->history->operations[stuck->operation].invoke_index);
  }
  if (check->objects.part_count > 1)
    bytes_append_format(&text, "; undecided keys: %" PRIu32 ", linearizable keys: %" PRIu32,
                        decision->undecided_count, check->objects.part_count - decision->undecided_count);
  bytes_append_u8(&text, 0);
  check->result->explanation = (char *)text.data;
}

int check_calls(const struct history *history, const struct check_options *options,
                struct check_result *result, struct error *error) {
  *result = (struct check_result){.method = "search"};
  struct calls_check check = {.history = history, .options = options, .result = result};
  const int64_t start_ns = time_monotonic_ns();
  int status = objects_make(history, options->object_model, &check.objects, error);
  if (status != 0)
    return status;
  status = apply_initial_value(&check, error);
  if (status != 0) {
    objects_free(&check.objects);
    return status;
  }
  check.budget.deadline_ns = start_ns + options->time_budget_ns;
  check.budget.memory_limit = options->memory_budget;
  check.decision = decision_make(history, &check.objects, &check.budget);
  result->verdict = check.decision.verdict;
  result->method = check.decision.method;
  if (result->verdict == VERDICT_VALID)
    merge_orders(&check);
  result->seconds = (double)(time_monotonic_ns() - start_ns) / (double)NS_PER_S;
  if (result->verdict == VERDICT_INVALID)
    explain_failure(&check);
  if (result->verdict == VERDICT_INVALID && !check.initial.data && options->minimise)
    suggest_initial(&check);
  else if (result->verdict == VERDICT_UNKNOWN)
    explain_unknown(&check);
  result->peak_bytes = check.budget.peak_bytes;
  result->counters = (struct check_counters){
      .states = check.budget.states,
      .branches = check.budget.branches,
      .absorbed = check.budget.absorbed,
      .memo_hits = check.budget.seen,
      .components = check.objects.part_count,
  };
  decision_free(&check.decision);
  objects_free(&check.objects);
  return 0;
}
