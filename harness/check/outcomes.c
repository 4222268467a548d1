#include "harness/check/outcomes.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/settings/settings.h"
#include "histories/transaction.h"
#include "histories/values/log_call.h"

#define FUNCTIONS_SHOWN 20u

/* What all operations of one function have in common. */
struct function_slot {
  uint64_t name;                /* The address of its interned name */
  size_t position;              /* In `functions`, plus 1 */
  bool is_control;              /* It neither reads nor writes, as a subscription to a log */
  bool may_be_refused;          /* A fail is one of its normal ends, with or without a known error. */
  const struct function *known; /* In the model, or NULL */
};

struct counting {
  struct outcomes outcomes;
  struct hash_table slots;
  struct transaction transaction;
  const struct model_entry *model;
};

static const struct function_slot *slot_of(struct counting *counting, const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  const bool is_call = arguments->kind == OPERATION_CALL;
  const char *name = is_call ? arguments->function.data : operation_name(arguments->kind);
  struct function_slot *slot = hash_table_add(&counting->slots, sizeof *slot, (uint64_t)(uintptr_t)name);
  struct outcomes *outcomes = &counting->outcomes;
  if (slot->position != 0)
    return slot;
  const struct text text = is_call ? arguments->function : text_of(name);
  const enum known_function known = function_named(text);
  const int index = model_function(counting->model, text);
  slot->known = index < 0 ? NULL : &counting->model->functions[index];
  slot->is_control = known == FUNCTION_LAPSE ||
                     (family_of(counting->model)->has_offsets && log_function_of(operation) >= LOG_TRIM);
  slot->may_be_refused = family_of(counting->model)->has_steps || function_is_conditional(known) ||
                         known == FUNCTION_OTHER || has_word(" dequeue pop ", text);
  ARRAY_MAKE_ROOM(outcomes->functions, outcomes->count, outcomes->capacity);
  outcomes->functions[outcomes->count++] = (struct function_outcomes){
      text, .is_read = is_call ? call_answers(arguments) : !operation_is_mutation(arguments->kind)};
  slot->position = outcomes->count;
  return slot;
}

static void add_attempt(struct attempts *attempts, bool applies, bool succeeded) {
  attempts->tried += applies;
  attempts->succeeded += applies && succeeded;
}

static bool is_checked_failure(const struct function_slot *slot, const struct operation *operation) {
  return operation->outcome == OUTCOME_FAIL &&
         (slot->known ? function_error(slot->known, operation_output(operation)) >= 0
                      : operation_observes_state(operation));
}

static bool mentions_any(struct text error, const char *const *words) {
  for (; error.data && *words; words++)
    if (strcasestr(error.data, *words))
      return true;
  return false;
}

/* Returns true if a failure is a correct system's answer, and not a sign that it did not work. */
static bool is_normal_refusal(const struct function_slot *slot, bool is_read,
                              const struct operation *operation) {
  static const char *const of_state[] = {"full", "duplicate", "exists", "lock wait", NULL};
  static const char *const of_outage[] = {"timeout", "timed",    "unavailable", "connect",
                                          "leader",  "internal", "implemented", NULL};
  const struct text error = operation_output(operation);
  if (operation->outcome != OUTCOME_FAIL)
    return false;
  if (!is_read && mentions_any(error, of_state) && !mentions_any(error, (const char *const[]){"disk", NULL}))
    return true;
  return slot->may_be_refused && !mentions_any(error, of_outage);
}

static void count_operation(struct counting *counting, const struct operation *operation) {
  struct outcomes *outcomes = &counting->outcomes;
  const struct function_slot *slot = slot_of(counting, operation);
  struct function_outcomes *function = &outcomes->functions[slot->position - 1];
  const bool is_ok = operation->outcome == OUTCOME_OK,
             has_result = is_ok || operation->may_be_result || is_checked_failure(slot, operation);
  function->ok += is_ok && !operation->was_failure;
  function->fail += operation->outcome == OUTCOME_FAIL || operation->was_failure;
  function->info += operation->outcome == OUTCOME_INFO;
  /* The client of a run says "unsupported" once for each function that the system lacks. */
  if (slot->is_control ||
      (!has_result && text_equal(operation_output(operation), text_of("\"unsupported\""))))
    return;
  function->tries++;
  function->results += has_result;
  const bool is_refusal = !has_result && is_normal_refusal(slot, function->is_read, operation);
  const bool has_ended = operation->complete_event != NO_EVENT;
  outcomes->refusals += is_refusal;
  function->refusals += is_refusal;
  if (!has_result && has_ended && function->since_result == 0)
    function->results_before_stop = outcomes->all.succeeded;
  function->since_result = has_result ? 0 : function->since_result + has_ended;
  function->misses = has_result || is_refusal ? 0 : function->misses + has_ended;
  bool reads = function->is_read, writes = !reads;
  if (family_of(counting->model)->has_steps) {
    const struct text steps = operation_input(operation).size > strlen("[]") ? operation_input(operation)
                                                                             : operation_output(operation);
    const size_t count =
        transaction_parse(steps, false, &counting->transaction) ? 0 : counting->transaction.count;
    reads = writes = false;
    for (size_t i = 0; i < count; i++)
      *(counting->transaction.steps[i].is_write ? &writes : &reads) = true;
  }
  add_attempt(&outcomes->all, true, has_result);
  add_attempt(&outcomes->writes, writes, is_ok);
  add_attempt(&outcomes->reads, reads, has_result);
  outcomes->unanswered_writes += writes && !has_result && !is_refusal;
}

struct outcomes outcomes_count(const struct history *history, const struct model_entry *model) {
  struct counting counting = {.model = model};
  for (size_t i = 0; i < history->count; i++)
    count_operation(&counting, &history->operations[i]);
  hash_table_free(&counting.slots, sizeof(struct function_slot));
  free(counting.transaction.steps);
  return counting.outcomes;
}

int64_t outcomes_results_needed(int64_t operations, int64_t writes, int64_t floor) {
  return writes < 3 * floor ? (operations + 9) / 10 : 0;
}

static void add_function_warning(const struct outcomes *outcomes, const struct function_outcomes *function,
                                 bool has_few, struct warnings *warnings) {
  const struct excerpt name = excerpt_of(function->name);
  const int64_t unanswered = function->tries - function->results - function->refusals;
  const bool is_always_refused = !function->is_read && function->ok == 0 && function->tries >= MANY_TRIES;
  if (function->tries > 0 && (function->results == 0 || is_always_refused)) {
    /* A cas or a lock may be refused many times, but not without end if no refusal can be checked. */
    const bool is_gap =
        unanswered >= MANY_TRIES || (function->results == 0 && function->tries >= 3 * MANY_TRIES);
    warnings_add(warnings, warning_gap_if(is_gap, WARNING_FAILING_FUNCTION), "%s never succeeded in %s",
                 name.text, quantity_of(function->tries, "call").text);
  } else if (function->misses >= MANY_TRIES || function->since_result >= FLOOR_DEFAULT) {
    /* A test may end during a fault, which stops all functions. It is a gap if the others went on for long,
     * or if most of the calls came after the stop. Normal refusals may go on for ever, as those of a lock
     * whose holder died. */
    const bool went_on = outcomes->all.succeeded - function->results_before_stop >= MANY_TRIES,
               is_most =
                   function->since_result >= FLOOR_DEFAULT && 2 * function->since_result > function->tries;
    const bool is_long = is_most || (went_on && 4 * function->since_result > function->tries);
    warnings_add(
        warnings, warning_gap_if(is_long && function->misses >= MANY_TRIES, WARNING_STOPPED_FUNCTION),
        "%s stopped working: its last %s calls had no result", name.text, COUNT_TEXT(function->since_result));
  } else if (!has_few && function->results < FLOOR_DEFAULT &&
             10 * function->results < function->tries - function->refusals) {
    warnings_add(warnings, warning_gap_if(function->tries >= FLOOR_DEFAULT, WARNING_FEW_RESULTS),
                 "only %s of %s calls of %s had a result that can be checked", COUNT_TEXT(function->results),
                 COUNT_TEXT(function->tries), name.text);
  }
}

void outcomes_add_warnings(const struct outcomes *outcomes, struct warnings *warnings) {
  const struct attempts all = outcomes->all;
  const int64_t writes = outcomes->writes.succeeded;
  const int64_t not_refused = all.tried - outcomes->refusals;
  const bool has_few = all.succeeded < outcomes_results_needed(all.tried, writes, FLOOR_DEFAULT);
  const bool is_gap = not_refused >= FLOOR_DEFAULT &&
                      all.succeeded < outcomes_results_needed(not_refused, writes, FLOOR_DEFAULT);
  if (has_few)
    warnings_add(warnings, warning_gap_if(is_gap, WARNING_FEW_RESULTS),
                 "only %s of %s operations had a result that can be checked", COUNT_TEXT(all.succeeded),
                 COUNT_TEXT(all.tried));
  /* The function "txn" has both reads and writes, and its reads can hide that nearly no write works. */
  if (!has_few && outcomes->count == 1 && outcomes->unanswered_writes >= FLOOR_DEFAULT &&
      10 * writes < outcomes->unanswered_writes && writes < FLOOR_DEFAULT)
    warnings_add(warnings, WARNING_FEW_RESULTS, "only %s of %s writes succeeded", COUNT_TEXT(writes),
                 COUNT_TEXT(outcomes->writes.tried));
  /* Of a model with very many functions, only those are named that were called often enough for a gap. */
  for (size_t i = 0; i < outcomes->count; i++)
    if (i < FUNCTIONS_SHOWN || outcomes->functions[i].tries >= MANY_TRIES)
      add_function_warning(outcomes, &outcomes->functions[i], is_gap, warnings);
}

void outcomes_append(const struct outcomes *outcomes, struct bytes *text) {
  for (size_t i = 0; i < outcomes->count && i < FUNCTIONS_SHOWN; i++) {
    const struct function_outcomes *function = &outcomes->functions[i];
    bytes_append_format(text, "%s%s %s ok, %s fail, %s info", i == 0 ? "Outcomes: " : "; ",
                        excerpt_of(function->name).text, COUNT_TEXT(function->ok), COUNT_TEXT(function->fail),
                        COUNT_TEXT(function->info));
  }
  if (outcomes->count > 0)
    bytes_append_format(text,
                        outcomes->count > FUNCTIONS_SHOWN ? "; --json has the other functions.\n" : ".\n");
}

static json_t *counts_json(const struct function_outcomes *counts) {
  return json_pack("{s:I, s:I, s:I}", "ok", (json_int_t)counts->ok, "fail", (json_int_t)counts->fail, "info",
                   (json_int_t)counts->info);
}

void outcomes_add_members(const struct outcomes *outcomes, json_t *object) {
  struct function_outcomes total = {0};
  json_t *functions = json_object();
  for (const struct function_outcomes *at = outcomes->functions; at < outcomes->functions + outcomes->count;
       at++) {
    json_object_set_new(functions, as_utf8(at->name.data), counts_json(at));
    total.ok += at->ok;
    total.fail += at->fail;
    total.info += at->info;
  }
  json_object_update_new(object, counts_json(&total));
  json_object_set_new(object, "per_operation", functions);
}

void outcomes_free(struct outcomes *outcomes) {
  free(outcomes->functions);
  *outcomes = (struct outcomes){0};
}
