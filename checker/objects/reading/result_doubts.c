#include "checker/objects/reading/result_doubts.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

static bool is_guessed_as(const struct objects *objects, enum known_function function, enum returns meaning) {
  return objects->meaning.results[function].is_guessed &&
         objects->meaning.results[function].meaning == meaning;
}

static bool has_tokens(const struct objects *objects, enum known_function function) {
  return returns_tokens(objects->meaning.results[function].meaning);
}

/* Returns true if the call is a write whose result was taken for a receipt or a previous value, or an acquire
 * that returned something like 0 among tokens. */
static bool is_doubtful(const struct objects *objects, const struct write_result *write) {
  if (has_tokens(objects, write->function))
    return objects->meaning.results[write->function].is_guessed &&
           !objects->meaning.readings[write->operation].is_sure_grant &&
           !text_equal(objects_json(objects, write->result), text_of("false"));
  return is_guessed_as(objects, write->function, RETURNS_IGNORED) ||
         is_guessed_as(objects, write->function, RETURNS_PREVIOUS);
}

static void reread(const struct doubted *doubted, struct doubt *doubt, enum known_function function,
                   enum returns meaning) {
  if (!doubt->other)
    doubt->other = history_copy(doubted->history);
  doubt->other->conventions.returns[function] = meaning;
  doubt->has_doubts = doubted->verdict == VERDICT_INVALID;
}

/* ---- Results that may report a failure ---- */

/* What the results of one function have in common. */
struct result_profile {
  size_t all, zeros, ones, codes, confirmations, known;
  uint64_t shape;  /* Of the last result */
  bool has_shapes; /* True if the results differ in their shape */
};

/* Returns a hash of a list or an object without its strings and numbers, except 0. All other values have one
 * shape. */
static uint64_t shape_of(struct text json) {
  uint64_t shape = 0;
  bool is_quoted = false;
  for (size_t i = 0; i < json.size && strchr("[{", *json.data); i++) {
    const char letter = json.data[i];
    const bool is_zero =
        letter == '0' && !isdigit((unsigned char)json.data[i - 1]) && strchr(",]}", json.data[i + 1]);
    is_quoted ^= letter == '"';
    if (is_quoted)
      i += letter == '\\';
    else if (is_zero || strchr("[]{},:tfn", letter))
      shape = hash_word(shape + (uint64_t)letter);
  }
  return shape;
}

static void make_profiles(const struct objects *objects, struct result_profile *profiles) {
  for (const struct write_result *write = objects->writes; write < objects->writes + objects->write_count;
       write++) {
    const struct text result = objects_json(objects, write->result);
    struct result_profile *profile = &profiles[write->function];
    const uint64_t shape = shape_of(result);
    profile->has_shapes |= profile->all > 0 && shape != profile->shape;
    profile->shape = shape;
    profile->all++;
    profile->known += write->kind == RESULT_KNOWN || write->kind == RESULT_EXTENDED;
    profile->zeros += text_equal(result, text_of("0"));
    profile->ones += text_equal(result, text_of("1"));
    profile->codes += spells_http_status(result);
    profile->confirmations +=
        spells_null(result) || spells_acknowledgement(result) || text_equal(result, text_of("true"));
  }
}

/* Returns true if 0 occurs, and is not just the first of the numbers 0, 1, 2 … of each key. */
static bool is_zero_special(const struct objects *objects, const struct result_profile *profile) {
  const bool are_offsets = profile->zeros <= objects->part_count && profile->ones > 0 &&
                           profile->zeros + profile->ones < profile->all;
  return profile->zeros > 0 && !are_offsets;
}

static bool may_have_no_effect(enum known_function function) {
  return function_is_conditional(function) || function_may_return(function, RETURNS_CHANGED);
}

typedef bool result_test(const struct objects *objects, const struct result_profile *profile,
                         const struct write_result *write);

/* As in "no row was changed", or an acquire without a token. */
static bool may_be_refusal(const struct objects *objects, const struct result_profile *profile,
                           const struct write_result *write) {
  const struct text result = objects_json(objects, write->result);
  if (is_guessed_as(objects, write->function, RETURNS_PREVIOUS) && profile->known > 0)
    return false;
  if (!text_equal(result, text_of("0")))
    return write->kind == RESULT_NOTHING || text_equal(result, text_of("[]"));
  if (may_have_no_effect(write->function))
    return is_zero_special(objects, profile) || !write->may_be_initial;
  return profile->zeros < profile->all && is_zero_special(objects, profile);
}

static bool may_be_error(const struct objects *objects, const struct result_profile *profile,
                         const struct write_result *write) {
  const struct text result = objects_json(objects, write->result);
  if (write->kind == RESULT_NOTHING || write->kind == RESULT_EXTENDED || text_equal(result, text_of("0")))
    return false;
  /* A response that varies in its shape may show a refusal in a way that Assay does not know. */
  if (function_is_conditional(write->function) && profile->has_shapes && profile->known == 0)
    return true;
  if (profile->codes == profile->all)
    return *without_quotes(result).data != '2';
  const bool may_be_status =
      is_guessed_as(objects, write->function, RETURNS_IGNORED) || 2 * profile->zeros >= profile->all;
  if (may_be_status && is_zero_special(objects, profile))
    return !may_have_no_effect(write->function) || !text_equal(result, text_of("1")); /* An exit status */
  if (write->kind == RESULT_PLAIN || write->kind == RESULT_KNOWN)
    return false;
  return profile->confirmations > 0 || write->kind == RESULT_BLANK || *result.data == '-' ||
         spells_error(result);
}

static void explain_outcome(const struct doubted *doubted, const struct result_profile *profile,
                            const struct write_result *example, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct text result = objects_json(objects, example->result);
  const char *name = function_forms[example->function].name.data;
  struct bytes fix = {0};
  if (text_equal(result, text_of("false")) ||
      (text_equal(result, text_of("0")) && profile->zeros + profile->ones == profile->all))
    bytes_append_format(
        &fix, "pass --returns %s=%s", name,
        returns_names[function_may_return(example->function, RETURNS_CHANGED) ? RETURNS_CHANGED
                                                                              : RETURNS_SUCCESS]);
  else
    bytes_append_format(&fix, "record the operation as fail or info");
  error_set(
      &doubt->refusal, ERR_BAD_INPUT,
      "index %" PRIu64
      ": %s returned %s, and the verdict depends on whether that reports a failure; %s if it does, or pass --returns %s=%s if it does not",
      doubted->history->operations[example->operation].invoke_index, name, excerpt_of(result).text,
      (const char *)fix.data, name,
      returns_names[profile->known > 0 || has_tokens(objects, example->function)
                        ? objects->meaning.results[example->function].meaning
                        : RETURNS_IGNORED]);
  bytes_free(&fix);
}

/* Previous values that fit into a linearization are no coincidence. Nor is it one if writes that return null
 * in place of "OK" all took effect, unless they are conditional. */
static bool is_confirmed_by_pass(const struct objects *objects, const struct result_profile *profile,
                                 enum known_function function) {
  if (is_guessed_as(objects, function, RETURNS_PREVIOUS) ||
      (objects->meaning.results[function].stricter == RETURNS_PREVIOUS && profile->known >= profile->zeros))
    return true;
  return !function_is_conditional(function) && profile->confirmations == profile->all;
}

/* Gives the writes that pass `test` another outcome, and ignores the other results of their functions. */
static bool doubt_outcomes(const struct doubted *doubted, struct doubt *doubt, result_test *test,
                           enum outcome outcome) {
  const struct objects *objects = doubted->objects;
  const struct write_result *end = objects->writes + objects->write_count, *example = NULL;
  struct result_profile profiles[KNOWN_FUNCTIONS] = {0};
  bool is_affected[KNOWN_FUNCTIONS] = {false};
  make_profiles(objects, profiles);
  for (const struct write_result *write = objects->writes; write < end; write++) {
    const struct result_profile *profile = &profiles[write->function];
    if (!is_doubtful(objects, write) || is_affected[write->function] ||
        (doubted->verdict == VERDICT_VALID && is_confirmed_by_pass(objects, profile, write->function)) ||
        !test(objects, profile, write))
      continue;
    if (!example ||
        function_may_return(example->function, RETURNS_CHANGED)) /* Their failures matter least. */
      example = write;
    is_affected[write->function] = true;
    reread(doubted, doubt, write->function,
           has_tokens(objects, write->function) ? objects->meaning.results[write->function].meaning
                                                : RETURNS_SUCCESS);
  }
  if (!example)
    return false;
  for (const struct write_result *write = objects->writes; write < end; write++) {
    if (!is_affected[write->function])
      continue;
    const bool fails = test(objects, &profiles[write->function], write);
    if (has_tokens(objects, write->function) && !(fails && is_doubtful(objects, write)))
      continue; /* The other reading checks the tokens too. */
    struct answer *answer = history_change_answer(doubt->other, write->operation);
    answer->value = fails && outcome == OUTCOME_FAIL ? text_of("false") : (struct text){0};
    const bool is_error = write->kind == RESULT_NOVEL && spells_error(objects_json(objects, write->result));
    if (fails ? outcome == OUTCOME_INFO : is_error) {
      answer->code = ANSWER_OTHER;
      doubt->other->operations[write->operation].outcome = OUTCOME_INFO;
    }
  }
  explain_outcome(doubted, &profiles[example->function], example, doubt);
  /* An explanation must not rest on the effect of a write that probably had none. */
  const struct result_profile *profile = &profiles[example->function];
  if (outcome == OUTCOME_INFO)
    doubt->is_better = profile->zeros == 0;
  else
    doubt->is_better = function_is_conditional(example->function) && !profile->has_shapes;
  return true;
}

static bool doubt_refusals(const struct doubted *doubted, struct doubt *doubt) {
  return doubt_outcomes(doubted, doubt, may_be_refusal, OUTCOME_FAIL);
}

/* A write of unknown outcome permits more than a successful one, so only a failure can contradict a pass. */
static bool doubt_errors(const struct doubted *doubted, struct doubt *doubt) {
  return doubt_outcomes(doubted, doubt, may_be_error,
                        doubted->verdict == VERDICT_VALID ? OUTCOME_FAIL : OUTCOME_INFO);
}

/* ---- Receipts that may say more ---- */

/* 0 and 1 may say whether anything changed. Other results may be previous values, with an undeclared initial
 * value in place of null. */
static bool doubt_stricter(const struct doubted *doubted, struct doubt *doubt) {
  for (enum known_function function = 0; function < FUNCTION_OTHER && doubted->verdict == VERDICT_VALID;
       function++) {
    const enum returns meaning = doubted->objects->meaning.results[function].stricter;
    if (meaning == RETURNS_GUESSED)
      continue;
    reread(doubted, doubt, function, meaning);
    meaning_refuse_results(doubted->history, &doubted->objects->meaning, function,
                           ", and the verdict depends on what that means", meaning, &doubt->refusal);
  }
  for (size_t i = 0; doubt->other && i < doubted->objects->write_count; i++) {
    const struct write_result *write = &doubted->objects->writes[i];
    if (write->may_be_initial &&
        doubted->objects->meaning.results[write->function].stricter == RETURNS_PREVIOUS)
      history_change_answer(doubt->other, write->operation)->value = (struct text){0};
  }
  return doubt->other != NULL;
}

/* The new text that an append returns shows the previous one. */
static bool doubt_new_texts(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct write_result *end = objects->writes + objects->write_count;
  size_t extended = 0, others = 0;
  for (const struct write_result *write = objects->writes; write < end; write++) {
    extended += write->kind == RESULT_EXTENDED;
    others +=
        write->function == FUNCTION_APPEND && write->kind != RESULT_EXTENDED && write->kind != RESULT_PLAIN;
  }
  if (doubted->verdict != VERDICT_VALID || extended == 0 || extended < others ||
      !is_guessed_as(objects, FUNCTION_APPEND, RETURNS_IGNORED))
    return false;
  reread(doubted, doubt, FUNCTION_APPEND, RETURNS_PREVIOUS);
  struct bytes previous = {0};
  for (const struct write_result *write = objects->writes; write < end; write++) {
    if (write->function != FUNCTION_APPEND)
      continue;
    const struct text whole = atoms_text(&objects->atoms, write->result),
                      added = atoms_text(&objects->atoms, write->argument);
    const bool ends_with_it =
        whole.size >= added.size && memcmp(whole.data + whole.size - added.size, added.data, added.size) == 0;
    if (!ends_with_it) { /* No linearization has this new text. */
      history_free(doubt->other);
      doubt->other = NULL;
      break;
    }
    bytes_clear(&previous);
    bytes_append_format(&previous, "\"%.*s\"", (int)(whole.size - added.size), whole.data);
    history_change_answer(doubt->other, write->operation)->value =
        history_text(doubt->other, (const char *)previous.data, previous.size);
  }
  bytes_free(&previous);
  error_set(
      &doubt->refusal, ERR_BAD_INPUT,
      "the history is invalid if each append returns the new text, as it appears to; pass --returns append=ignored only if it does not");
  return true;
}

/* Adds without reads are taken for those of a set, but they may return the totals of a counter. */
static bool doubt_counter(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  if (doubted->verdict != VERDICT_VALID || doubted->history->model.data ||
      !is_guessed_as(objects, FUNCTION_ADD, RETURNS_IGNORED) ||
      objects->meaning.results[FUNCTION_ADD].stricter != RETURNS_GUESSED)
    return false;
  reread(doubted, doubt, FUNCTION_ADD, RETURNS_WRITTEN);
  doubt->other->model = text_of(counter_model.entry->name);
  error_set(
      &doubt->refusal, ERR_BAD_INPUT,
      "the verdict depends on whether add returns the total of a counter; pass --model counter if it does, or --model set");
  return true;
}

/* A read returns a result of a write that is no argument of any call. */
static bool doubt_written(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *end = objects->calls + objects->call_count;
  if (doubted->verdict != VERDICT_INVALID)
    return false;
  bool *is_unexplained = xcalloc(objects->atoms.count, sizeof *is_unexplained);
  for (const struct call *call = objects->calls; call < end; call++) {
    /* A cas that returned another previous value has become a read, but has kept its argument. */
    if (function_forms[objects_function(objects, call)].result != RESULT_VALUE ||
        (call->input.atom != ATOM_NULL && call->input.atom != call->output.atom))
      continue;
    is_unexplained[call->output.atom] = true;
    for (uint32_t item = 0; item < atoms_length(&objects->atoms, call->output); item++)
      is_unexplained[atoms_items(&objects->atoms, call->output)[item]] = true;
  }
  for (const struct call *call = objects->calls; call < end; call++)
    is_unexplained[call->input.atom] = false;
  for (const struct write_result *write = objects->writes; write < objects->writes + objects->write_count;
       write++) {
    if (write->kind == RESULT_NOTHING || !is_unexplained[write->result] || !is_doubtful(objects, write) ||
        !function_may_return(write->function, RETURNS_WRITTEN))
      continue;
    reread(doubted, doubt, write->function, RETURNS_WRITTEN);
    meaning_refuse_results(
        doubted->history, &objects->meaning, write->function,
        ", and the history is invalid unless such results are the values that were written", RETURNS_WRITTEN,
        &doubt->refusal);
    break;
  }
  free(is_unexplained);
  return doubt->other != NULL;
}

/* ---- Previous values ---- */

static bool doubt_previous(const struct doubted *doubted, struct doubt *doubt) {
  for (enum known_function function = 0; function < FUNCTION_OTHER && doubted->verdict == VERDICT_INVALID;
       function++) {
    if (function == FUNCTION_CAS || !is_guessed_as(doubted->objects, function, RETURNS_PREVIOUS))
      continue;
    reread(doubted, doubt, function, RETURNS_IGNORED);
    meaning_refuse_results(doubted->history, &doubted->objects->meaning, function,
                           ", and the history is invalid if such results are previous values",
                           RETURNS_PREVIOUS, &doubt->refusal);
  }
  doubt->is_better = true;
  return doubt->other != NULL;
}

/* A cas that returns the previous value may have failed, so neither reading is weaker than the other. */
static bool doubt_cas(const struct doubted *doubted, struct doubt *doubt) {
  const bool is_previous = is_guessed_as(doubted->objects, FUNCTION_CAS, RETURNS_PREVIOUS);
  if (doubted->verdict != VERDICT_INVALID ||
      !(is_previous || is_guessed_as(doubted->objects, FUNCTION_CAS, RETURNS_IGNORED)))
    return false;
  reread(doubted, doubt, FUNCTION_CAS, is_previous ? RETURNS_IGNORED : RETURNS_PREVIOUS);
  meaning_refuse_results(doubted->history, &doubted->objects->meaning, FUNCTION_CAS,
                         ", and the verdict depends on whether such results are previous values",
                         RETURNS_PREVIOUS, &doubt->refusal);
  return true;
}

bool result_doubts_next(size_t *position, const struct doubted *doubted, struct doubt *doubt) {
  /* A reading that replaces the first one no longer has guessed meanings, so doubt_previous() comes late. */
  static doubt_finder *const finders[] = {doubt_stricter, doubt_refusals, doubt_errors,   doubt_new_texts,
                                          doubt_counter,  doubt_written,  doubt_previous, doubt_cas};
  assert(doubted->verdict == VERDICT_VALID || doubted->verdict == VERDICT_INVALID);
  while (doubted->objects->write_count > 0 && *position < ARRAY_SIZE(finders)) {
    *doubt = (struct doubt){0};
    if (finders[(*position)++](doubted, doubt))
      return true;
  }
  return false;
}
