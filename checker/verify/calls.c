#include "checker/verify/calls.h"

#include <inttypes.h>
#include <stdlib.h>

#include "histories/canonical.h"
#include "histories/jscan.h"
#include "histories/meaning/meaning.h"

struct text verified_unless_null(struct text json) {
  return text_equal(json, text_of("null")) ? (struct text){0} : json;
}

bool verified_list_split(struct text json, struct text *items, size_t count) {
  const bool fits = jscan_items(json, items, count) == count;
  for (size_t i = 0; fits && i < count; i++)
    items[i] = verified_unless_null(items[i]);
  return fits;
}

/* ---- Parsing one call: each function returns NULL or an error message ---- */

static const char *strip_version(struct verified_call *call) {
  struct text pair[2];
  if (!call->output.data)
    return NULL;
  if (!verified_list_split(call->output, pair, 2))
    return "a result must be a list of two: [version, value]";
  call->version = pair[0];
  call->output = pair[1];
  return NULL;
}

static const char *split_values(const struct meaning *meaning, const struct operation *operation,
                                struct verified_call *call) {
  const int function = model_function(meaning->model, call->function);
  struct call_content content;
  if (function < 0)
    return "the model has no such operation; choose another with --model";
  call->function = text_of(meaning->model->functions[function].name); /* It may have been an alias. */
  if (meaning_split(meaning, operation, &meaning->model->functions[function], &content, NULL) != 0)
    return "the result has a different key than the invocation";
  struct text pair[2] = {content.expected, content.input};
  if (verified_call_is(call, "cas") && !content.expected.data && !verified_list_split(content.input, pair, 2))
    return "a cas must have two values: [expected, new]";
  call->key = verified_unless_null(content.key);
  call->expected = verified_unless_null(pair[0]);
  call->input = verified_unless_null(pair[1]);
  call->output = verified_unless_null(content.output);
  return meaning->model->has_versions ? strip_version(call) : NULL;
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

static const char *read_call(const struct meaning *meaning, const struct operation *operation,
                             struct verified_call *call) {
  const bool refused =
      model_checks_error(meaning->model, operation->arguments->function, operation_output(operation));
  *call = (struct verified_call){.function = operation->arguments->function,
                                 .end = end_of(operation, refused),
                                 .error = operation_output(operation),
                                 .process = operation->process,
                                 .invoke = operation->invoke_event,
                                 .complete = operation->complete_event,
                                 .key = verified_unless_null(operation->arguments->key),
                                 .input = verified_unless_null(operation_input(operation))};
  if (call->end == END_REFUSED && text_equal(call->error, text_of(KEY_DOES_NOT_EXIST))) {
    call->end = END_DONE; /* Its previous value is null, and it wrote nothing. */
    call->returns = RETURNS_PREVIOUS;
    call->only_reads = true;
  }
  return call->end == END_NOTHING ? NULL : split_values(meaning, operation, call);
}

/* ---- The results of writes (docs/reference/other-recorders.md) ---- */

/* Returns false if the result cannot have this meaning. */
static bool apply(struct verified_call *call, enum returns meaning, bool is_guessed) {
  if (meaning == RETURNS_WRITTEN && call->end == END_UNKNOWN && !call->input.data)
    call->end = END_NOTHING;
  if (call->end != END_DONE || call->only_reads || meaning == RETURNS_IGNORED)
    return true;
  if (meaning == RETURNS_WRITTEN) {
    if (!call->input.data || !call->only_confirms)
      call->input = call->output;
    return true;
  }
  if (returns_tokens(meaning)) {
    if (text_equal(call->output, text_of("false")))
      call->end = END_REFUSED;
    return true;
  }
  if (meaning == RETURNS_PREVIOUS) {
    call->returns = meaning;
    if (verified_call_is(call, "cas") && !canonical_equal(call->output, call->expected))
      call->only_reads = true;
    return true;
  }
  const bool is_true =
                 canonical_equal(call->output, text_of("1")) || text_equal(call->output, text_of("true")),
             is_false =
                 canonical_equal(call->output, text_of("0")) || text_equal(call->output, text_of("false"));
  if ((is_guessed && call->only_confirms) || is_true == is_false)
    return call->only_confirms;
  call->returns = meaning;
  call->output = text_of(is_true ? "true" : "false");
  if (meaning == RETURNS_SUCCESS && is_false)
    call->end = has_word(" cas acquire release ", call->function) ? END_REFUSED : END_NOTHING;
  return true;
}

static bool apply_to_number(struct verified_call *call, enum returns meaning, bool is_guessed) {
  const bool is_number = call->output.data && strchr("-0123456789", *call->output.data);
  const bool was_refused = call->end == END_REFUSED, was_done = call->end == END_DONE;
  if (meaning == RETURNS_SUCCESS || meaning == RETURNS_IGNORED) {
    if (!apply(call, meaning, is_guessed))
      return false;
  } else if (was_done && (is_number || !call->only_confirms)) {
    call->returns = meaning == RETURNS_PREVIOUS ? meaning : RETURNS_WRITTEN;
  }
  /* Only a delete with a condition can be refused. */
  if (verified_call_is(call, "delete") && (was_refused || (was_done && call->end == END_NOTHING)))
    call->end = call->input.data ? END_REFUSED : END_NOTHING;
  return true;
}

/* Returns the position of a call whose result cannot have its meaning, or `read->count`. */
static size_t apply_results(const struct meaning *meaning, struct text empty, struct verified_calls *read) {
  for (size_t i = 0; i < read->count; i++) {
    struct verified_call *call = &read->calls[i];
    const enum known_function function =
        has_word(" head list ", call->function) ? FUNCTION_GET : function_named(call->function);
    const struct write_results *results = &meaning->results[function];
    const enum returns returns = results->meaning == RETURNS_GUESSED ? RETURNS_IGNORED : results->meaning;
    if ((function_forms[function].result == RESULT_VALUE || returns == RETURNS_PREVIOUS) && empty.data &&
        canonical_equal(call->output, empty))
      call->output = (struct text){0};
    if (!(meaning->model->returns_numbers ? apply_to_number : apply)(call, returns, results->is_guessed))
      return i;
  }
  return read->count;
}

static int reject(const struct verified_calls *read, const struct operation *operation, const char *fault,
                  struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s of a %s: %s", operation->invoke_index,
                   shortened(shown(operation->arguments->function.data), 40), model_table[read->model].name,
                   fault);
}

static int read_calls(const struct history *history, const struct meaning *meaning,
                      struct verified_calls *read, struct error *error) {
  if (!meaning->model && history->model.data)
    return error_set(error, ERR_BAD_INPUT, "unknown model \"%s\"; the models are %s",
                     shortened(history->model.data, 40), model_names(false).text);
  if (!meaning->model)
    return error_set(error, ERR_BAD_INPUT, "no model has all of its operations; the models are %s",
                     model_names(false).text);
  if (history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  read->model = (enum model_id)(meaning->model - model_table);
  read->keys_in_values = meaning->keys_in_values;
  read->grants = meaning->results[FUNCTION_ACQUIRE].meaning;
  read->count = history->count;
  read->calls = xmalloc((history->count + 1) * sizeof *read->calls);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const char *fault = read_call(meaning, operation, &read->calls[i]);
    if (fault)
      return reject(read, operation, fault, error);
    read->calls[i].operation = operation;
    read->calls[i].only_confirms = !meaning->readings[i].is_informative;
    if (meaning->readings[i].has_token)
      read->calls[i].token =
          verified_call_is(&read->calls[i], "acquire") ? read->calls[i].output : read->calls[i].input;
  }
  const size_t unclear = apply_results(meaning, history->conventions.empty, read);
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

int verified_calls_read(const struct history *history, struct text initial, struct verified_calls *read,
                        struct error *error) {
  struct meaning meaning;
  *read = (struct verified_calls){0};
  /* An ambiguous history is verified in its likeliest reading, which the result names. */
  meaning_settle(history, NULL, initial, &meaning, NULL);
  const int status = read_calls(history, &meaning, read, error);
  meaning_free(&meaning);
  return status;
}
