#include "histories/transaction.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

#define STEP_FORMS "[\"r\", key, value], [\"append\", key, element] or [\"w\", key, value]"

/* ---- Recognising transactions ---- */

/* Reads one micro-operation, such as ["r", 1, null]. */
static bool take_micro_operation(struct jscan *json) {
  static const char *const names[] = {"r", "w", "read", "write", "append"};
  struct jscan_string name;
  size_t known = 0, count = 1;
  if (jscan_peek(json) != '[' || !jscan_begin_array(json) || !jscan_next_element(json) ||
      jscan_peek(json) != '"' || !jscan_take_string(json, &name))
    return false;
  while (known < ARRAY_SIZE(names) && !jscan_string_is(&name, names[known]))
    known++;
  while (jscan_next_element(json) && jscan_skip(json, NULL))
    count++;
  return known < ARRAY_SIZE(names) && count > 1;
}

static bool take_transaction(struct jscan *json) {
  size_t count = 0;
  if (jscan_peek(json) != '[')
    return false;
  jscan_begin_array(json);
  for (; jscan_next_element(json); count++)
    if (!take_micro_operation(json))
      return false;
  return count > 0;
}

bool is_transaction(struct text value) {
  if (!value.data)
    return false;
  struct jscan json = jscan_make(value.data, value.size), after_key = json;
  if (take_transaction(&json))
    return true;
  return jscan_peek(&after_key) == '[' && jscan_begin_array(&after_key) && jscan_next_element(&after_key) &&
         jscan_skip(&after_key, NULL) && jscan_next_element(&after_key) && take_transaction(&after_key);
}

bool operation_is_transaction(const struct operation *operation) {
  const struct text input = operation_input(operation);
  if (operation->arguments->kind != OPERATION_CALL || (input.data && *input.data != '['))
    return false;
  return text_equal(operation->arguments->function, text_of(TRANSACTION_FUNCTION)) || is_transaction(input);
}

enum model_id history_transaction_model(const struct history *history) {
  if (family_of(model_traits(history->model))->has_steps)
    return model_named(history->model);
  struct transaction transaction = {0};
  bool has_write = false, has_registers = false;
  for (size_t i = 0;
       i < history->count && !has_write && transaction_read(&history->operations[i], &transaction, NULL) == 0;
       i++)
    for (size_t at = 0; at < transaction.count && !has_write; at++) {
      const struct transaction_step *step = &transaction.steps[at];
      has_write = step->is_write;
      has_registers =
          has_write ? step->replaces : has_registers || (step->value.data && *step->value.data != '[');
    }
  free(transaction.steps);
  return has_registers ? MODEL_RW_REGISTER : MODEL_LIST_APPEND;
}

/* ---- Levels ---- */

bool history_records_order(const struct history *history, enum transaction_order order) {
  if (order == ORDER_OF_SESSIONS)
    return history->sessionless_line == 0;
  return order == ORDER_FREE || (!history->lacks_invocations && history->clock.tied_line == 0);
}

/* Elle takes ["r", 7] for an empty read. But if all reads are like that, the recorder may repeat its
 * invocations without the results. Returns the first such operation, or NULL. */
static const struct operation *find_without_results(const struct history *history) {
  struct transaction transaction = {0};
  const struct operation *first = NULL;
  bool has_results = history->conventions.missing_is_null || history->lacks_invocations;
  for (size_t i = 0; i < history->count && !has_results; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome != OUTCOME_OK ||
        transaction_parse(operation_output(operation), true, &transaction))
      continue;
    for (size_t step = 0; step < transaction.count; step++) {
      has_results |= !transaction.steps[step].is_write && !transaction.steps[step].is_short;
      if (!first && transaction.steps[step].is_short)
        first = operation;
    }
  }
  free(transaction.steps);
  return has_results ? NULL : first;
}

static bool has_no_steps(struct text json) {
  return !json.data || text_equal(json, text_of("[]"));
}

/* Returns an info without steps, or NULL. An empty list counts only if the recorder writes it for steps that
 * come later. */
static const struct operation *find_unknown_steps(const struct history *history) {
  const struct operation *first = NULL;
  bool omits_steps = false;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (!has_no_steps(operation_input(at)) || !operation_is_transaction(at))
      continue;
    omits_steps |=
        !operation_input(at).data || (at->outcome == OUTCOME_OK && !has_no_steps(operation_output(at)));
    first = !first && at->outcome == OUTCOME_INFO ? at : first;
  }
  return omits_steps ? first : NULL;
}

int history_isolation(const struct history *history, struct consistency *level, struct error *error) {
  *level = history->conventions.consistency;
  const struct operation *bare = find_without_results(history), *unknown = find_unknown_steps(history);
  if (unknown)
    return error_set(
        error, ERR_BAD_INPUT,
        "index %" PRIu64
        ": this transaction may have taken effect, but its steps are unknown; record them in its invocation or its info",
        unknown->invoke_index);
  if (bare)
    return error_set(
        error, ERR_BAD_INPUT,
        "index %" PRIu64
        ": no read has a result; record [\"r\", key, value], or pass --missing-is-null if all these keys were empty",
        bare->invoke_index);
  if (history->unordered_line != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "line %" PRIu32
                     ": a set has no order; record the steps of a transaction, and the list that a read "
                     "returned, as vectors: [1 2]",
                     history->unordered_line);
  if (!consistency_is_weak(*level)) {
    enum transaction_order order = ORDER_OF_TIME;
    while (level->level == CONSISTENCY_UNSPECIFIED && !history_records_order(history, order))
      order--;
    *level = consistency_of_transactions(ISOLATION_SERIALIZABLE, order);
  }
  if (consistency_check_model(*level, model_table[MODEL_LIST_APPEND].name, error) != 0)
    return ERR_BAD_INPUT;
  if (history_records_order(history, consistency_order(*level)))
    return 0;
  if (!history->lacks_invocations)
    return error_set(
        error, ERR_BAD_INPUT,
        "line %" PRIu32
        ": the level %s needs processes that run one transaction at a time, but this one has no process or overlaps another of its process; record one process per connection, or name its member with --member NAME=process",
        history->sessionless_line, consistency_name(*level).text);
  return error_set(
      error, ERR_BAD_INPUT,
      "the level %s needs %s, and this history has none; record them, or pass --consistency %s",
      consistency_name(*level).text, consistency_order(*level) == ORDER_OF_TIME ? "invocations" : "processes",
      consistency_name(consistency_of_transactions(consistency_isolation(*level), ORDER_FREE)).text);
}

/* ---- Steps ---- */

/* A scanner for JSON that is known to be valid. It is several times faster than struct jscan. */
static inline const char *skip_separators(const char *at) {
  while (*at == ',' || *at == ' ' || *at == '\t' || *at == '\r')
    at++;
  return at;
}

static inline const char *skip_string(const char *at) {
  for (at++; *at != '"'; at++)
    at += *at == '\\';
  return at + 1;
}

static const char *skip_container(const char *at) {
  for (size_t depth = 0;;) {
    at += strcspn(at, "[]{}\"");
    assert(*at != '\0');
    if (*at == '"') {
      at = skip_string(at);
      continue;
    }
    depth = *at == '[' || *at == '{' ? depth + 1 : depth - 1;
    at++;
    if (depth == 0)
      return at;
  }
}

/* Returns the next item of a list, or an absent text before the closing bracket. */
static inline struct text next_item(const char **position) {
  const char *begin = skip_separators(*position), *at = begin;
  if (*at == '"')
    at = skip_string(at);
  else if (*at == '[' || *at == '{')
    at = skip_container(at);
  else
    while (*at != ',' && *at != ']' && *at > ' ')
      at++;
  *position = at;
  return at > begin ? text_make(begin, (size_t)(at - begin)) : (struct text){0};
}

/* Parses the step whose opening bracket is at `*at`. */
static const char *take_step(const char **at, bool has_result, struct transaction_step *step) {
  if (*(*at)++ != '[')
    return "each step of a transaction must be " STEP_FORMS;
  const struct text name = next_item(at);
  step->replaces = text_equal(name, text_of("\"w\"")) || text_equal(name, text_of("\"write\""));
  step->is_write = step->replaces || text_equal(name, text_of("\"append\""));
  step->key = next_item(at);
  step->value = next_item(at);
  step->is_short = !step->value.data;
  *at = skip_separators(*at);
  if (!step->is_write && !text_equal(name, text_of("\"r\"")) && !text_equal(name, text_of("\"read\"")))
    return "each step of a transaction must be " STEP_FORMS;
  if (*(*at)++ != ']' || !step->key.data || (!step->value.data && step->is_write))
    return "each step of a transaction must be " STEP_FORMS;
  if (step->replaces)
    return spells_null(step->value) ? "a write needs a value other than null" : NULL;
  if (step->is_write)
    return spells_null(step->value) ? "an append needs an element other than null" : NULL;
  if (!has_result || spells_null(step->value))
    step->value = (struct text){0};
  return NULL;
}

const char *transaction_misfit(const struct transaction *transaction, enum model_id model) {
  assert(model_table[model].family == TRANSACTION_FAMILY);
  for (size_t i = 0; i < transaction->count; i++) {
    const struct transaction_step *step = &transaction->steps[i];
    if (step->is_write && step->replaces != (model == MODEL_RW_REGISTER))
      return step->replaces
                 ? "the model list-append has no step \"w\"; use --model rw-register for a history without appends"
                 : "the model rw-register has no step \"append\"; use --model list-append for a history without writes";
    if (model == MODEL_LIST_APPEND && !step->is_write && step->value.data && *step->value.data != '[')
      return "a read must return a list or null";
  }
  return NULL;
}

const char *transaction_parse(struct text json, bool has_results, struct transaction *transaction) {
  transaction->count = 0;
  if (!json.data || *json.data != '[')
    return "the value of a transaction must be a list of steps, each " STEP_FORMS;
  for (const char *at = skip_separators(json.data + 1); *at != ']'; at = skip_separators(at)) {
    ARRAY_MAKE_ROOM(transaction->steps, transaction->count, transaction->capacity);
    const char *problem = take_step(&at, has_results, &transaction->steps[transaction->count++]);
    if (problem)
      return problem;
  }
  return NULL;
}

/* Returns true if `whole` has the appends of `part`, in the same order. */
static bool has_appends_of(const struct transaction *whole, const struct transaction *part) {
  size_t at = 0;
  for (size_t i = 0; i < part->count; i++) {
    const struct transaction_step *wanted = &part->steps[i];
    bool is_found = !wanted->is_write;
    for (; !is_found && at < whole->count; at++)
      is_found = whole->steps[at].is_write && canonical_equal(whole->steps[at].key, wanted->key) &&
                 canonical_equal(whole->steps[at].value, wanted->value);
    if (!is_found)
      return false;
  }
  return true;
}

struct text transaction_attempted(struct text invoked, struct text completed) {
  if (has_no_steps(invoked))
    return completed;
  struct transaction before = {0}, after = {0};
  struct text fuller = invoked;
  if (!transaction_parse(invoked, false, &before) && !transaction_parse(completed, false, &after) &&
      !has_appends_of(&before, &after))
    fuller = has_appends_of(&after, &before) ? completed : (struct text){0};
  free(before.steps);
  free(after.steps);
  return fuller;
}

const char *transaction_parse_result(struct text input, struct text output, struct transaction *transaction) {
  static const char differs[] =
      "the steps of the ok differ from those of its invocation; an ok must repeat them "
      "in the same order, with what each read returned";
  const char *problem = transaction_parse(output, true, transaction);
  if (problem || has_no_steps(input) || input.data == output.data)
    return problem;
  if (*input.data != '[')
    return differs;
  const char *at = skip_separators(input.data + 1);
  for (const struct transaction_step *done = transaction->steps;
       done < transaction->steps + transaction->count; done++) {
    struct transaction_step invoked;
    if (*at == ']' || take_step(&at, false, &invoked) || invoked.is_write != done->is_write ||
        invoked.replaces != done->replaces || !canonical_equal(invoked.key, done->key) ||
        (done->is_write && !canonical_equal(invoked.value, done->value)))
      return differs;
    at = skip_separators(at);
  }
  return *at == ']' ? NULL : differs;
}

int transaction_read(const struct operation *operation, struct transaction *transaction,
                     struct error *error) {
  const struct text output = operation_output(operation);
  const bool is_ok = operation->outcome == OUTCOME_OK;
  struct text input = operation_input(operation);
  if (!input.data && operation->outcome == OUTCOME_FAIL)
    input = text_of("[]");
  const char *problem = is_ok && output.data ? transaction_parse_result(input, output, transaction)
                                             : transaction_parse(input, false, transaction);
  for (size_t i = 0; !problem && is_ok && !output.data && i < transaction->count; i++)
    if (!transaction->steps[i].is_write)
      problem = "the ok has no \"value\"; it must repeat the steps, with what each read returned";
  if (operation->arguments->key.data)
    problem = "a transaction has its keys in its steps; check each \"key\" as a history of its own, or pass "
              "--member key=" NAME_IGNORED;
  if (!problem)
    return 0;
  const struct text function = operation->arguments->function;
  if (!is_transaction(input) && !text_equal(function, text_of(TRANSACTION_FUNCTION)))
    return error_set(
        error, ERR_BAD_INPUT,
        "index %" PRIu64
        ": %s; to leave out the operations that are not transactions, pass --function %s=" NAME_IGNORED,
        operation->invoke_index, problem, shell_word(excerpt_of(function).text));
  return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s", operation->invoke_index, problem);
}

int transaction_read_as(const struct operation *operation, enum model_id model,
                        struct transaction *transaction, struct error *error) {
  if (transaction_read(operation, transaction, error) != 0)
    return ERR_BAD_INPUT;
  const char *problem = transaction_misfit(transaction, model);
  return problem ? error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s", operation->invoke_index, problem)
                 : 0;
}

const char *transaction_step_name(const struct transaction_step *step) {
  if (!step->is_write)
    return "r";
  return step->replaces ? "w" : "append";
}

void transaction_encode(const struct transaction *transaction, bool has_results, struct bytes *out) {
  bytes_append_u8(out, '[');
  for (size_t i = 0; i < transaction->count; i++) {
    const struct transaction_step *step = &transaction->steps[i];
    const struct text value =
        step->value.data && (step->is_write || has_results) ? step->value : text_of("null");
    bytes_append_format(out, "%s[\"%s\",%.*s,%.*s]", i > 0 ? "," : "", transaction_step_name(step),
                        (int)step->key.size, step->key.data, (int)value.size, value.data);
  }
  bytes_append_format(out, "]");
}
