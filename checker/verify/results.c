#include "checker/verify/results.h"

#include "histories/canonical.h"

/* Returns false if the result cannot have this meaning. */
static bool apply(struct verified_call *call, enum returns meaning, bool is_guessed) {
  if (meaning == RETURNS_WRITTEN && call->end == END_UNKNOWN && !call->input.data)
    call->end = END_NOTHING;
  if (call->end != END_DONE || meaning == RETURNS_IGNORED)
    return true;
  if (meaning == RETURNS_WRITTEN) {
    if (!call->input.data || !call->only_confirms)
      call->input = call->output;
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

size_t verified_results_apply(const struct meaning *meaning, struct text empty, struct verified_calls *read) {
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
