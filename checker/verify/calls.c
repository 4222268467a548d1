#include "checker/verify/calls.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/verify/results.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

struct text verified_unless_null(struct text json) {
  return text_equal(json, text_of("null")) ? (struct text){0} : json;
}

bool verified_list_split(struct text json, struct text *items, size_t count) {
  if (!verified_is_list(json))
    return false;
  struct jscan list = jscan_make(json.data, json.size);
  jscan_begin_array(&list);
  for (size_t i = 0; i < count; i++) {
    if (!jscan_next_element(&list) || !jscan_skip(&list, &items[i]))
      return false;
    items[i] = verified_unless_null(items[i]);
  }
  return !jscan_next_element(&list);
}

static bool invokes(const struct operation *operation, const char *function) {
  return text_equal(operation->arguments->function, text_of(function));
}

/* ---- Choosing the model ---- */

/* Returns true if the model has all functions of the history. A queue with a drain is assumed to be
 * unordered. */
static bool suits(enum model_id model, const struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    if (model_function(&model_table[model], history->operations[i].arguments->function) < 0 ||
        (model == MODEL_QUEUE && invokes(&history->operations[i], "drain")))
      return false;
  return model_table[model].is_guessable;
}

static bool is_number(struct text json) {
  return json.data && (*json.data == '-' || (*json.data >= '0' && *json.data <= '9'));
}

/* Returns true if a read returns a number, or if all return [their key, a number]. The adds [0, 0] and [0, n]
 * alone remain those of a set. */
static bool is_counter(const struct history *history) {
  bool has_keys = history->keys != KEYS_NONE, has_total = false, adds_zero = false;
  size_t adds = 0;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    struct text given[2], result[2];
    has_keys = has_keys && verified_list_split(operation_input(at), given, 2);
    adds += invokes(at, "add");
    adds_zero |= canonical_equal(operation_input(at), text_of("[0,0]"));
    if (!invokes(at, "read") || at->outcome != OUTCOME_OK || !operation_output(at).data)
      continue;
    if (is_number(operation_output(at)))
      return true;
    has_keys = has_keys && verified_list_split(operation_output(at), result, 2) &&
               canonical_equal(given[0], result[0]) && !verified_is_list(result[1]);
    has_total |= has_keys && result[1].data;
  }
  return has_keys && has_total && adds > 0 && !(adds == 2 && adds_zero);
}

static int choose_model(const struct history *history, enum model_id *model, struct error *error) {
  const struct text name = history->model;
  *model = name.data ? model_named(name) : 0;
  while (!name.data && *model < MODEL_COUNT && !suits(*model, history))
    ++*model;
  if (!name.data && *model == MODEL_SET && is_counter(history))
    *model = MODEL_COUNTER;
  if (*model < MODEL_COUNT)
    return 0;
  if (name.data)
    return error_set(error, ERR_BAD_INPUT, "unknown model \"%.40s\"; the models are %s", name.data,
                     model_names(false).text);
  return error_set(error, ERR_BAD_INPUT, "no model has all of its operations; the models are %s",
                   model_names(false).text);
}

/* ---- Detecting keys and versions ---- */

/* Returns true if the values are versioned: every invocation has [null, …], because only results have a
 * version. With `after_keys`, each value is first unwrapped from [key, value]. Unless the history names the
 * versioned model (`named`), it must also have a read or, with keys, a write: [null, 1] might be just a
 * value. */
static bool has_versions(const struct history *history, bool after_keys, bool named) {
  bool shown = named;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    struct text pair[2] = {{0}, operation_input(operation)};
    if ((after_keys && !verified_list_split(pair[1], pair, 2)) || !verified_list_split(pair[1], pair, 2) ||
        pair[0].data)
      return false;
    if (invokes(operation, "read") ? pair[1].data != NULL
                                   : invokes(operation, "cas") && !verified_list_split(pair[1], pair, 2))
      return false;
    shown |= invokes(operation, "read") || (after_keys && invokes(operation, "write"));
  }
  return shown;
}

/* For a register history without reads in which every cas is [a, [b, c]]: returns true if some `a` is a
 * written value, and therefore not a key. */
static bool cas_expects_pairs(const struct history *history) {
  struct history *texts = history_new();
  struct bytes canonical = {0};
  bool expects = false;
  for (int pass = 0; pass < 2; pass++) /* Number the written values first, then the expected ones. */
    for (size_t i = 0, written = texts->text_count; i < history->count; i++) {
      const struct operation *operation = &history->operations[i];
      struct text pair[2] = {{0}, operation_input(operation)};
      if (invokes(operation, "cas"))
        verified_list_split(pair[1], pair, 2);
      if (!pair[1 - pass].data)
        continue;
      bytes_clear(&canonical);
      canonical_append(pair[1 - pass], &canonical);
      expects |= history_text(texts, (const char *)canonical.data, canonical.size).number <= written;
    }
  bytes_free(&canonical);
  history_free(texts);
  return expects;
}

/* Returns true if all values are [key, value], and an invocation with [key, null] or a cas confirms that. */
static bool has_keys_in_values(const struct history *history, bool of_registers) {
  bool shown = false, has_cas = false;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const bool cas = invokes(operation, "cas");
    struct text items[3];
    if (operation->arguments->key.data)
      return false;
    if (cas && verified_list_split(operation_input(operation), items, 3)) {
      shown = true;
      continue;
    }
    if (!verified_list_split(operation_input(operation), items, 2))
      return false;
    shown |= !items[1].data && (!of_registers || invokes(operation, "read") || invokes(operation, "delete"));
    has_cas |= cas;
    if (cas && !verified_list_split(items[1], items, 2))
      return false;
  }
  return shown || (has_cas && !cas_expects_pairs(history));
}

static void choose_form(const struct history *history, struct verified_calls *read) {
  const bool of_registers = read->model <= MODEL_VERSIONED_REGISTER,
             named = read->model == MODEL_VERSIONED_REGISTER;
  read->keys_in_values = history->keys == KEYS_IN_VALUES;
  if (of_registers && history->keys != KEYS_IN_VALUES && has_versions(history, false, named)) {
    read->model = MODEL_VERSIONED_REGISTER;
  } else if (of_registers && history->keys != KEYS_NONE && has_versions(history, true, named)) {
    read->model = MODEL_VERSIONED_REGISTER;
    read->keys_in_values = true;
  } else if (history->keys == KEYS_GUESSED && !named) {
    read->keys_in_values = has_keys_in_values(history, of_registers);
  }
}

/* ---- Parsing one call: each function returns NULL or an error message ---- */

static const char *strip_key(enum model_id model, struct verified_call *call) {
  struct text pair[2];
  if (verified_list_split(call->input, pair, 2)) {
    call->key = pair[0];
    call->input = pair[1];
  } else if (!call->key.data &&
             has_word(" read get head list delete exists dequeue drain pop acquire release incr decr ",
                      call->function)) {
    call->key = verified_list_split(call->input, pair, 1) ? pair[0] : call->input;
    call->input = (struct text){0};
  }
  /* A result may omit its key. In particular, a set of two elements is not [key, value]. */
  if (!verified_list_split(call->output, pair, 2) ||
      (model == MODEL_SET && verified_call_is(call, "read") && pair[1].data && !verified_is_list(pair[1])))
    return NULL;
  if (!call->key.data)
    call->key = pair[0];
  call->output = pair[1];
  const bool has_result = function_answers(call->function) || model == MODEL_VERSIONED_REGISTER;
  return has_result && !canonical_equal(call->key, pair[0])
             ? "the result has a different key than the invocation"
             : NULL;
}

static const char *strip_version(struct verified_call *call) {
  struct text pair[2];
  if (verified_list_split(call->input, pair, 2))
    call->input = pair[1];
  if (!call->output.data)
    return NULL;
  if (!verified_list_split(call->output, pair, 2))
    return "a result must be a list of two: [version, value]";
  call->version = pair[0];
  call->output = pair[1];
  return NULL;
}

static const char *split_values(const struct verified_calls *read, struct verified_call *call) {
  const bool cas = verified_call_is(call, "cas");
  struct text items[3];
  const bool flat = cas && read->keys_in_values && verified_list_split(call->input, items, 3);
  const char *fault = read->keys_in_values && !flat ? strip_key(read->model, call) : NULL;
  if (!fault && read->model == MODEL_VERSIONED_REGISTER)
    fault = strip_version(call);
  if (fault || !cas)
    return fault;
  if (flat && canonical_equal(call->input, call->output))
    call->output = (struct text){0};
  if (flat)
    call->key = items[0];
  else if (!verified_list_split(call->input, items + 1, 2))
    return "a cas must have two values: [expected, new]";
  call->expected = items[1];
  call->input = items[2];
  return NULL;
}

static const char *find_fault(enum model_id model, const struct verified_call *call) {
  if (model == MODEL_SET && verified_call_is(call, "read") && call->output.data &&
      !verified_is_list(call->output))
    return "the \"value\" that a read of a set returns must be a list";
  const bool puts = verified_call_is(call, "put") || verified_call_is(call, "append") ||
                    verified_call_is(call, "enqueue") || verified_call_is(call, "push");
  return puts && !call->input.data && model != MODEL_VERSIONED_KEY_VALUE
             ? "\"value\" is missing: this operation needs a value to store"
             : NULL;
}

static enum verified_end end_of(const struct operation *operation, bool refused) {
  if (operation->outcome == OUTCOME_OK)
    return END_DONE;
  if (operation->outcome == OUTCOME_INFO)
    return END_UNKNOWN;
  return refused ? END_REFUSED : END_NOTHING;
}

static const char *read_call(const struct verified_calls *read, const struct operation *operation,
                             struct verified_call *call) {
  const struct model_entry *model = &model_table[read->model];
  const bool refused = model_checks_error(model, operation->arguments->function, operation_output(operation));
  *call = (struct verified_call){.function = operation->arguments->function,
                                 .end = end_of(operation, refused),
                                 .error = operation_output(operation),
                                 .process = operation->process,
                                 .invoke = operation->invoke_event,
                                 .complete = operation->complete_event,
                                 .key = verified_unless_null(operation->arguments->key),
                                 .input = verified_unless_null(operation_input(operation))};
  if (call->end == END_NOTHING)
    return NULL;
  if (model_function(model, call->function) < 0)
    return "the model has no such operation; choose another with --model";
  if (call->end == END_DONE)
    call->output = verified_unless_null(operation_output(operation));
  return split_values(read, call);
}

static int reject(const struct verified_calls *read, const struct operation *operation, const char *fault,
                  struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %.40s of a %s: %s", operation->invoke_index,
                   shown(operation->arguments->function.data), model_table[read->model].name, fault);
}

int verified_calls_read(const struct history *history, struct text initial, struct verified_calls *read,
                        struct error *error) {
  *read = (struct verified_calls){0};
  if (choose_model(history, &read->model, error) != 0)
    return ERR_BAD_INPUT;
  if (history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  choose_form(history, read);
  read->count = history->count;
  read->calls = xmalloc((history->count + 1) * sizeof *read->calls);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const char *fault = read_call(read, operation, &read->calls[i]);
    if (fault)
      return reject(read, operation, fault, error);
  }
  const size_t unclear = verified_results_apply(&history->conventions, initial, read);
  if (unclear < read->count)
    return reject(read, &history->operations[unclear],
                  "the meaning of its result is unclear; give it with --returns", error);
  for (size_t i = 0; i < history->count; i++) {
    const char *fault = read->calls[i].end == END_NOTHING ? NULL : find_fault(read->model, &read->calls[i]);
    if (fault)
      return reject(read, &history->operations[i], fault, error);
    read->has_keys |= read->calls[i].end != END_NOTHING && read->calls[i].key.data;
  }
  return 0;
}
