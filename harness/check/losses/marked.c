#include "harness/check/losses/marked.h"

#include <inttypes.h>
#include <stdlib.h>

#include "harness/check/losses/losses.h"
#include "harness/common/document.h"
#include "histories/canonical.h"
#include "histories/meaning/meaning.h"
#include "histories/transaction.h"

/* A history in the form of a run: it names its model and level, and its values have no keys. */
struct plain_history {
  struct history view;
  struct plain_call {
    struct arguments arguments;
    struct answer answer;
  } * calls; /* NULL if the view has the original operations */
  const struct model_entry *model;
  const struct operation
      *uncountable; /* The first call that a run could not send, and so losses.h does not know */
  struct transaction accesses;
};

static bool is_countable(const struct meaning *meaning, enum known_function function, struct text name,
                         const struct call_content *content) {
  const enum returns returns = meaning->results[function].meaning;
  return has_word(" read get exists write put delete cas add incr contains enqueue dequeue ", name) &&
         !content->expected.data && (returns != RETURNS_WRITTEN || meaning->model->kind == OBJECT_COUNTER) &&
         (function != FUNCTION_CAS || returns != RETURNS_PREVIOUS) &&
         (meaning->model->kind != OBJECT_COUNTER || !content->input.data || *content->input.data != '-');
}

static void make_plain_calls(struct plain_history *plain, struct text initial) {
  const struct history original = plain->view;
  struct meaning meaning;
  meaning_settle(&original, plain->model, initial, &meaning, NULL);
  plain->view.keys = meaning.keys_in_values ? KEYS_IN_VALUES : KEYS_NONE;
  plain->view.operations = xmalloc(original.count * sizeof *original.operations);
  plain->calls = xmalloc(original.count * sizeof *plain->calls);
  for (size_t i = 0; i < original.count; i++) {
    struct operation *operation = &plain->view.operations[i];
    struct plain_call *call = &plain->calls[i];
    struct call_content content;
    *operation = original.operations[i];
    const struct text name = operation->arguments->function;
    const enum known_function known = function_named(name);
    const int function = model_function(plain->model, name);
    meaning_split(&meaning, operation, function < 0 ? NULL : &plain->model->functions[function], &content,
                  NULL);
    if (!plain->uncountable && !is_countable(&meaning, known, name, &content))
      plain->uncountable = &original.operations[i];
    *call = (struct plain_call){operation_arguments(operation), operation_answer(operation)};
    call->arguments.key = content.key;
    call->arguments.value = content.input;
    if (known == FUNCTION_INCR) {
      call->arguments.function = function_forms[FUNCTION_ADD].name;
      call->arguments.value = spells_null(content.input) ? text_of("1") : content.input;
    }
    const bool is_empty =
        original.conventions.empty.data && canonical_equal(content.output, original.conventions.empty);
    if (operation->outcome == OUTCOME_OK)
      call->answer.value = is_empty ? (struct text){0} : content.output;
    if (meaning.results[known].meaning == RETURNS_SUCCESS && has_word(" false 0 ", content.output))
      operation->outcome = OUTCOME_FAIL;
    operation->arguments = &call->arguments;
    operation->answer = &call->answer;
    operation->numbers.input = operation->numbers.output = 0;
  }
  meaning_free(&meaning);
}

/* Lists what an operation reads and writes, as the steps of a transaction. */
static const struct transaction *accesses_of(struct plain_history *plain, const struct operation *operation) {
  struct transaction *accesses = &plain->accesses;
  accesses->count = 0;
  if (!family_of(plain->model)->has_steps) {
    ARRAY_MAKE_ROOM(accesses->steps, accesses->count, accesses->capacity);
    accesses->steps[accesses->count++] = (struct transaction_step){
        .is_write = !function_answers(operation->arguments->function),
        .key = operation->arguments->key.data ? operation->arguments->key : text_of("null"),
        .value = operation_input(operation)};
  } else if (transaction_read(operation, accesses, NULL) != 0) {
    accesses->count = 0;
  }
  return accesses;
}

/* ---- Keys without a final read ---- */

struct key_use {
  uint64_t hash;
  bool is_written, is_tried, is_read;
};

/* Only a key with an acknowledged write can lose one. A run also reads others, at nodes that may refuse. */
static struct attempts count_keys(struct plain_history *plain, struct warnings *warnings) {
  const struct history *view = &plain->view;
  struct hash_table uses = {0};
  bool has_final_read = false;
  for (const struct operation *at = view->operations; at < view->operations + view->count; at++) {
    if (!at->is_final && at->outcome != OUTCOME_OK)
      continue;
    const struct transaction *accesses = accesses_of(plain, at);
    for (const struct transaction_step *step = accesses->steps; step < accesses->steps + accesses->count;
         step++) {
      struct key_use *use = hash_table_add(&uses, sizeof *use, checksum(step->key.data, step->key.size));
      use->is_written |= step->is_write && at->outcome == OUTCOME_OK;
      use->is_tried |= !step->is_write && at->is_final;
      has_final_read |= use->is_tried;
      use->is_read |= !step->is_write && at->is_final && operation_observes_state(at);
    }
  }
  struct attempts keys = {0};
  int64_t untried = 0;
  for (size_t i = 0; i < hash_table_places(&uses); i++) {
    const struct key_use *use = hash_table_at(&uses, sizeof *use, i);
    if (!use || !use->is_written)
      continue;
    keys.tried += use->is_tried;
    keys.succeeded += use->is_read;
    untried += !use->is_tried;
  }
  hash_table_free(&uses, sizeof(struct key_use));
  if (has_final_read && untried > 0 && !view->conventions.is_of_run &&
      !warnings_have(warnings, WARNING_UNREAD_WRITES))
    warnings_add(warnings,
                 warning_gap_if(is_much_of((uint64_t)untried, (uint64_t)(untried + keys.tried)),
                                WARNING_UNREAD_WRITES),
                 "the final reads omit %s with acknowledged writes, whose loss may not show",
                 quantity_of(untried, "key").text);
  return keys;
}

/* ---- Losses ---- */

/* The other levels find every loss themselves. So does a run's bound on staleness, for which it has waited.
 */
static bool can_hide_loss(const struct plain_history *plain) {
  const struct consistency level = plain->view.conventions.consistency;
  return plain->model->redelivers ||
         (consistency_allows_stale_reads(level) && !consistency_is_invariant(level) &&
          !(level.level == CONSISTENCY_STALE && plain->view.conventions.is_of_run));
}

/* Keeps the final reads of the key. An element needs only its own write, and a value all that the key held.
 */
static bool *select_proof(struct plain_history *plain, struct text key, struct text value,
                          bool has_elements) {
  const struct history *view = &plain->view;
  bool *keep = xcalloc(view->count, sizeof *keep);
  for (size_t i = 0; i < view->count; i++) {
    const struct operation *at = &view->operations[i];
    const struct transaction *accesses = accesses_of(plain, at);
    const bool is_delivery =
        plain->model->redelivers && at->outcome == OUTCOME_OK && !spells_null(operation_output(at));
    for (const struct transaction_step *step = accesses->steps; step < accesses->steps + accesses->count;
         step++)
      if (!canonical_equal(step->key, key))
        continue;
      else if (step->is_write)
        keep[i] |= at->outcome != OUTCOME_FAIL && (!has_elements || canonical_equal(step->value, value));
      else
        keep[i] |= at->is_final ? operation_observes_state(at) && !is_delivery
                                : !has_elements && at->outcome == OUTCOME_OK;
  }
  return keep;
}

static void refute(struct plain_history *plain, const struct history *history, const json_t *losses,
                   struct check_result *result) {
  const json_t *example = json_array_get(json_object_get(json_object_get(losses, "examples"), "lost"), 0);
  const struct text key = text_of(json_string_value(json_array_get(example, 0))),
                    value = text_of(json_string_value(json_array_get(example, 1)));
  assert(key.data && value.data);
  const enum object_kind kind = plain->model->kind;
  const bool is_list = plain->model == &model_table[MODEL_LIST_APPEND],
             has_elements = is_list || kind == OBJECT_SET || kind == OBJECT_ITEMS;
  bool *keep = select_proof(plain, key, value, has_elements);
  result->verdict = VERDICT_INVALID;
  result->anomaly = kind == OBJECT_ITEMS ? "lost item" : (is_list ? "lost append" : "lost write");
  result->counterexample = history_subset(history, keep, NULL);
  result->counterexample->model = plain->view.model;
  result->counterexample->keys = plain->view.keys;
  result->counterexample->conventions.consistency = result->consistency;
  const char *why = kind == OBJECT_COUNTER ? ", which is less than the acknowledged adds"
                                           : ", which an acknowledged write had replaced";
  struct bytes text = {0};
  bytes_append_format(
      &text, "a final read%s%s %s %s%s (%s of %s acknowledged %s lost)", spells_null(key) ? "" : " of key ",
      spells_null(key) ? "" : excerpt_of(key).text, has_elements ? "lacks" : "returned",
      excerpt_of(value).text, has_elements ? "" : why, COUNT_TEXT(document_integer(losses, "lost", 0)),
      COUNT_TEXT(document_integer(losses, "acknowledged", 0)), has_elements ? "items" : "keys");
  bytes_append_format(
      &text,
      "\nThe level allows that for other reads. If the test did not wait before its final reads, this may be a delay.");
  result->explanation = (char *)text.data;
  losses_correct_levels(losses, result);
  check_result_set_findings(result, NO_LEVEL_FOR_LOSS);
  warnings_free(&result->warnings);
  free(keep);
}

/* Returns NULL if the losses cannot be counted. */
static json_t *count_losses(const struct plain_history *plain, struct text initial,
                            struct warnings *warnings) {
  static const char consequence[] = "the final reads count as ordinary ones, and this level may hide a loss";
  const struct operation *call = plain->uncountable;
  if (call && !plain->model->redelivers) /* Its check looks at drains, and warns of undelivered items. */
    warnings_add(warnings, WARNING_UNREAD_WRITES, "index %" PRIu64 ": a run has no such %s, so %s",
                 call->invoke_index, excerpt_of(call->arguments->function).text, consequence);
  if (call)
    return NULL;
  if (!spells_zero(initial) && (*initial.data == '{' || plain->model->kind == OBJECT_COUNTER)) {
    warnings_add(warnings, WARNING_UNREAD_WRITES, "with this initial value, %s", consequence);
    return NULL;
  }
  const bool has_values = plain->model->is_register || plain->model == &model_table[MODEL_RW_REGISTER];
  return losses_count_marked(&plain->view, has_values ? initial : (struct text){0});
}

/* Returns true if the writes and the final reads are linearizable, so that no write can be lost. */
static bool shows_all_writes(const struct history *history, struct text initial) {
  bool *keep = xmalloc(history->count);
  for (size_t i = 0; i < history->count; i++)
    keep[i] =
        history->operations[i].is_final || !function_answers(history->operations[i].arguments->function);
  struct history *final = history_subset(history, keep, NULL);
  final->conventions.consistency = (struct consistency){0};
  const struct check_options options = {.initial = initial.data, .time_budget_ns = 10 * NS_PER_S};
  struct check_result result = {0};
  struct error ignored;
  const bool is_valid =
      check_history(final, &options, &result, &ignored) == 0 && result.verdict == VERDICT_VALID;
  check_result_free(&result);
  history_free(final);
  free(keep);
  return is_valid;
}

static void judge_pass(struct plain_history *plain, const struct history *history, struct text initial,
                       struct check_result *result) {
  struct warnings uncounted = {0};
  json_t *losses = count_losses(plain, initial, &uncounted);
  if (uncounted.count > 0 && !shows_all_writes(history, initial))
    warnings_add_all(&result->warnings, &uncounted, NULL);
  warnings_free(&uncounted);
  const int64_t lost = document_integer(losses, "lost", 0);
  if (lost > 0 && result->consistency.level == CONSISTENCY_STALE) {
    warnings_add(&result->warnings, WARNING_MISSED_WRITES,
                 "the final reads lack %s, but began within the bound; wait longer before them",
                 quantity_of(lost, "acknowledged item").text);
  } else if (lost > 0) {
    refute(plain, history, losses, result);
    history_rewrite_header(result->counterexample, initial);
  }
  json_decref(losses);
}

/* Withdraws the other levels if even the weakest has a loss. */
static void judge_other_levels(struct plain_history *plain, struct text initial,
                               struct check_result *result) {
  struct warnings unused = {0};
  plain->view.conventions.consistency = family_of(plain->model)->has_isolation
                                            ? consistency_at_rank(0)
                                            : (struct consistency){CONSISTENCY_SEQUENTIAL};
  json_t *losses = count_losses(plain, initial, &unused);
  if (document_integer(losses, "lost", 0) > 0) {
    losses_correct_levels(losses, result);
    check_result_set_findings(result, "A final read lacks acknowledged data. " NO_LEVEL_FOR_LOSS);
  }
  json_decref(losses);
  warnings_free(&unused);
}

struct attempts marked_reads_judge(const struct history *history, struct text initial, bool has_waited,
                                   struct check_result *result) {
  struct plain_history plain = {*history, .model = model_traits(text_of(result->model))};
  const bool is_valid = result->verdict == VERDICT_VALID,
             names_levels = result->verdict == VERDICT_INVALID && result->weaker.findings &&
                            !consistency_is_invariant(result->consistency) && !history->conventions.is_of_run;
  struct attempts keys = {0};
  if (!(is_valid || names_levels) || !plain.model->functions || family_of(plain.model)->has_offsets ||
      !history_first_final(history))
    return keys;
  plain.view.model = text_of(plain.model->name);
  plain.view.conventions.consistency = result->consistency;
  if (family_of(plain.model)->has_meaning && !history->conventions.is_of_run)
    make_plain_calls(&plain, initial);
  if (is_valid)
    keys = count_keys(&plain, &result->warnings);
  else
    judge_other_levels(&plain, initial, result);
  if (has_waited && keys.succeeded > 0 && can_hide_loss(&plain))
    judge_pass(&plain, history, initial, result);
  if (plain.calls)
    free(plain.view.operations);
  free(plain.calls);
  free(plain.accesses.steps);
  return keys;
}
