#include "checker/verify/results.h"

#include "histories/canonical.h"

static bool only_confirms(const struct verified_call *call) {
  struct text pair[2];
  const bool cas = verified_call_is(call, "cas");
  if (cas && verified_list_split(call->output, pair, 2) && canonical_equal(pair[0], call->expected) &&
      canonical_equal(pair[1], call->input))
    return true;
  return !call->output.data || spells_acknowledgement(call->output) ||
         (canonical_equal(call->output, call->input) && !(cas && spells_flag(call->output))) ||
         (has_word(" delete acquire release incr decr ", call->function) &&
          canonical_equal(call->output, call->key));
}

/* Returns true if a write may return a total or a version. */
static bool has_numbers(const struct verified_calls *read) {
  return read->model == MODEL_COUNTER || read->model == MODEL_VERSIONED_KEY_VALUE;
}

static bool returns_receipts(const struct verified_calls *read, struct text initial, struct text empty,
                             enum known_function function) {
  struct receipts receipts;
  receipts_begin(&receipts, initial, empty);
  for (int pass = 0; pass < 2; pass++)
    for (const struct verified_call *call = read->calls; call < read->calls + read->count; call++) {
      const struct receipt_call write = {function_named(call->function),
                                         call->key,
                                         call->input,
                                         call->expected,
                                         call->output,
                                         only_confirms(call),
                                         call->invoke,
                                         call->complete};
      if (pass == 0 && (call->end == END_DONE || call->end == END_UNKNOWN))
        receipts_add_write(&receipts, &write);
      if (pass == 1 && call->end == END_DONE && function_forms[write.function].returns != 0)
        receipts_add_result(&receipts, &write, &(bool){false});
    }
  const bool are_receipts = receipts_judge(&receipts, function) != RECEIPTS_NONE;
  receipts_free(&receipts);
  return are_receipts;
}

/* Returns RETURNS_PREVIOUS for receipts too. */
static enum returns guess(const struct verified_calls *read, struct text function) {
  bool has_flag = false, has_false = false, has_value = false, is_bit = true;
  for (const struct verified_call *call = read->calls; call < read->calls + read->count; call++) {
    if (call->end != END_DONE || !text_equal(call->function, function))
      continue;
    is_bit = is_bit &&
             (canonical_equal(call->output, text_of("0")) || canonical_equal(call->output, text_of("1")));
    if (only_confirms(call))
      continue;
    if (!call->input.data && !spells_flag(call->output) && has_word(" write put add enqueue push ", function))
      return RETURNS_WRITTEN;
    has_flag |= spells_flag(call->output);
    has_false |= text_equal(call->output, text_of("false"));
    has_value |= !spells_flag(call->output);
  }
  if (has_numbers(read))
    return has_value ? RETURNS_WRITTEN : RETURNS_SUCCESS;
  if (!(has_flag || has_value) || is_bit)
    return RETURNS_IGNORED;
  if (has_value)
    return RETURNS_PREVIOUS;
  if (has_word(" add remove delete ", function))
    return RETURNS_CHANGED;
  return has_false && has_word(" write put append ", function) ? RETURNS_IGNORED : RETURNS_SUCCESS;
}

static enum returns choose_meaning(const struct conventions *conventions, struct text initial,
                                   const struct verified_calls *read, struct text name) {
  const enum known_function function = function_named(name);
  if (conventions->returns[function] != RETURNS_GUESSED)
    return conventions->returns[function];
  const enum returns meaning = conventions->is_of_run ? RETURNS_IGNORED : guess(read, name);
  if (meaning == RETURNS_PREVIOUS && returns_receipts(read, initial, conventions->empty, function))
    return RETURNS_IGNORED;
  return meaning;
}

/* Returns false if the result cannot have this meaning. */
static bool apply(struct verified_call *call, enum returns meaning, bool is_guessed) {
  if (meaning == RETURNS_WRITTEN && call->end == END_UNKNOWN && !call->input.data)
    call->end = END_NOTHING;
  if (call->end != END_DONE || meaning == RETURNS_IGNORED)
    return true;
  if (meaning == RETURNS_WRITTEN) {
    if (!call->input.data || !only_confirms(call))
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
  if ((is_guessed && only_confirms(call)) || is_true == is_false)
    return only_confirms(call);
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
  } else if (was_done && (is_number || !only_confirms(call))) {
    call->returns = meaning == RETURNS_PREVIOUS ? meaning : RETURNS_WRITTEN;
  }
  /* Only a delete with a condition can be refused. */
  if (verified_call_is(call, "delete") && (was_refused || (was_done && call->end == END_NOTHING)))
    call->end = call->input.data ? END_REFUSED : END_NOTHING;
  return true;
}

size_t verified_results_apply(const struct conventions *conventions, struct text initial,
                              struct verified_calls *read) {
  enum returns meanings[KNOWN_FUNCTIONS] = {0};
  for (size_t i = 0; i < read->count && read->model != MODEL_VERSIONED_REGISTER; i++) {
    const enum known_function function = function_named(read->calls[i].function);
    if (function_forms[function].returns != 0 && meanings[function] == RETURNS_GUESSED)
      meanings[function] = choose_meaning(conventions, initial, read, read->calls[i].function);
  }
  for (size_t i = 0; i < read->count; i++) {
    struct verified_call *call = &read->calls[i];
    const enum known_function function =
        has_word(" head list ", call->function) ? FUNCTION_GET : function_named(call->function);
    if ((function_forms[function].result == RESULT_VALUE || meanings[function] == RETURNS_PREVIOUS) &&
        conventions->empty.data && canonical_equal(call->output, conventions->empty))
      call->output = (struct text){0};
    const bool is_guessed = conventions->returns[function] == RETURNS_GUESSED;
    if (meanings[function] != RETURNS_GUESSED &&
        !(has_numbers(read) ? apply_to_number(call, meanings[function], is_guessed)
                            : apply(call, meanings[function], is_guessed)))
      return i;
  }
  return read->count;
}
