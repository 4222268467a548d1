/* results.c: decides what the results of writes mean. */
#include <inttypes.h>

#include "histories/jscan.h"
#include "histories/meaning/internal.h"

/* The results of the successful calls of one function. */
struct result_tally {
  size_t all, zeros, ones, nulls;
  size_t confirmations; /* Words such as "OK" */
  /* The following count only results that are more than an acknowledgement. */
  size_t trues, falses, others;
  size_t without_argument; /* Of the others */
};

struct results_survey {
  const struct history *history;
  struct meaning *meaning;
  struct recent_name {
    uint32_t number; /* Of a function's name in the history */
    enum known_function function;
  } recent[32]; /* A cache of function_named() */
  struct result_tally tallies[KNOWN_FUNCTIONS];
  struct receipts receipts;
  struct bytes canonical, result; /* Scratch buffers */
};

/* ---- Reading the writes ---- */

static inline enum known_function function_at(struct results_survey *survey, size_t position) {
  const struct text name = survey->history->operations[position].arguments->function;
  struct recent_name *recent = &survey->recent[name.number % ARRAY_SIZE(survey->recent)];
  if (name.number == 0 || recent->number != name.number)
    *recent = (struct recent_name){name.number, model_function(survey->meaning->model, name) < 0
                                                    ? FUNCTION_OTHER
                                                    : function_named(name)};
  return recent->function;
}

/* Returns one spelling for equal values. It is valid until the next call. */
static struct text normalised(struct results_survey *survey, struct text json) {
  if (!json.data || canonical_is(json))
    return json.data ? json : text_of("null");
  bytes_clear(&survey->canonical);
  bytes_clear(&survey->result);
  canonical_append(json, &survey->canonical);
  canonical_write(text_of_bytes(&survey->canonical), &survey->result);
  bytes_append_u8(&survey->result, 0);
  return text_make((const char *)survey->result.data, survey->result.size - 1);
}

/* Returns true if the result only repeats the request or confirms it. */
static bool is_plain(const struct receipt_call *write) {
  struct text first, second;
  if (spells_null(write->result))
    return true;
  if (canonical_equal(write->result, write->argument))
    return !write->expected.data || !spells_flag(write->result);
  if (write->expected.data && split_pair(write->result, &first, &second))
    return canonical_equal(first, write->expected) && canonical_equal(second, write->argument);
  return (!function_forms[write->function].takes_value && canonical_equal(write->result, write->key)) ||
         spells_acknowledgement(write->result);
}

static struct receipt_call call_at(struct results_survey *survey, size_t position) {
  /* With this function, a result under another key is no error. The user of the meaning reports it. */
  static const struct function any_write = {.effect = EFFECT_BLIND};
  const struct operation *operation = &survey->history->operations[position];
  struct call_content content;
  meaning_split(survey->meaning, operation, &any_write, &content, NULL);
  struct receipt_call call = {function_at(survey, position),
                              content.key,
                              content.input,
                              content.expected,
                              normalised(survey, content.output),
                              .invoke = operation->invoke_event,
                              .complete = operation->complete_event};
  if (call.function == FUNCTION_CAS && !call.expected.data)
    split_pair(content.input, &call.expected, &call.argument);
  call.is_plain = is_plain(&call);
  return call;
}

/* Returns the bit set of the writes that return more than null or their argument. Most histories have none.
 */
static unsigned find_answering(struct results_survey *survey) {
  const struct history *history = survey->history;
  unsigned functions = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const enum known_function function = function_at(survey, i);
    if (function_forms[function].returns == 0 || operation->outcome != OUTCOME_OK ||
        (history->conventions.is_of_run && history->conventions.returns[function] == RETURNS_GUESSED))
      continue;
    const struct text result = operation_output(operation);
    if (result.data && !text_equal(result, operation_input(operation)))
      functions |= 1u << function;
  }
  return functions;
}

static void count_result(struct results_survey *survey, uint32_t position) {
  const struct receipt_call write = call_at(survey, position);
  const struct text result = write.result;
  struct result_tally *tally = &survey->tallies[write.function];
  tally->all++;
  tally->zeros += text_equal(result, text_of("0"));
  tally->ones += text_equal(result, text_of("1"));
  tally->nulls += spells_null(result);
  if (result.size > 2 && *result.data == '"' && spells_acknowledgement(result) &&
      (write.expected.data || !canonical_equal(result, write.argument)) &&
      tally->confirmations++ + tally->trues + tally->falses + tally->others == 0)
    survey->meaning->results[write.function].example = position;
  if (write.is_plain)
    return;
  survey->meaning->readings[position].is_informative = true;
  if (tally->falses + tally->others == 0)
    survey->meaning->results[write.function].example = position;
  if (spells_flag(result)) {
    ++*(*result.data == 't' ? &tally->trues : &tally->falses);
  } else {
    tally->others++;
    tally->without_argument += spells_null(write.argument);
  }
}

/* Completes the readings and the counts of the receipts. */
static void find_kinds(struct results_survey *survey) {
  const struct history *history = survey->history;
  survey->meaning->has_kinds = true;
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome != OUTCOME_FAIL &&
        function_forms[function_at(survey, i)].returns != 0) {
      const struct receipt_call write = call_at(survey, i);
      receipts_add_write(&survey->receipts, &write);
    }
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_OK && function_forms[function_at(survey, i)].returns != 0) {
      const struct receipt_call write = call_at(survey, i);
      bool may_be_initial;
      survey->meaning->readings[i].kind = receipts_add_result(&survey->receipts, &write, &may_be_initial) & 7;
      survey->meaning->readings[i].may_be_initial = may_be_initial;
    }
}

/* ---- Guessing ---- */

/* Returns the meaning that the form of the results shows, or RETURNS_GUESSED. */
static enum returns guess_by_form(enum known_function function, const struct result_tally *tally) {
  if (tally->without_argument > 0 && function_may_return(function, RETURNS_WRITTEN))
    return RETURNS_WRITTEN;
  if (tally->others > 0 || tally->trues + tally->falses == 0)
    return RETURNS_GUESSED;
  if (function_may_return(function, RETURNS_CHANGED))
    return RETURNS_CHANGED;
  /* A write or put that returns false may have failed, or may have replaced a value. */
  if (tally->falses > 0 && !function_is_conditional(function) &&
      function_may_return(function, RETURNS_PREVIOUS))
    return RETURNS_GUESSED;
  return RETURNS_SUCCESS;
}

/* Chooses between receipts and previous values. The checker also tries the other meanings. */
static void guess_by_values(enum known_function function, const struct result_tally *tally,
                            const struct receipts *receipts, struct write_results *results) {
  const bool are_bits = tally->others == 0 || tally->zeros + tally->ones == tally->all;
  const bool is_constant = tally->zeros == tally->all || tally->ones == tally->all;
  const enum receipts_judgement judgement = receipts_judge(receipts, function);
  results->meaning = judgement == RECEIPTS_NONE && !are_bits ? RETURNS_PREVIOUS : RETURNS_IGNORED;
  if (results->meaning == RETURNS_PREVIOUS || tally->falses + tally->others == 0)
    return;
  if (are_bits && function_may_return(function, RETURNS_CHANGED))
    results->stricter = RETURNS_CHANGED;
  else if (judgement != RECEIPTS_EVIDENT && !is_constant)
    results->stricter = RETURNS_PREVIOUS;
}

/* Returns true if the function returned something that is neither a flag nor a value of the history. */
static bool returns_receipt(struct results_survey *survey, enum known_function function) {
  const struct history *history = survey->history;
  struct value_set values = {0};
  bool found = false;
  for (size_t i = 0; i < history->count && function_may_return(function, RETURNS_PREVIOUS); i++) {
    if (history->operations[i].outcome == OUTCOME_FAIL && !operation_observes_state(&history->operations[i]))
      continue;
    struct call_content content;
    meaning_split(survey->meaning, &history->operations[i], NULL, &content, NULL);
    value_set_add(&values, content.input);
    value_set_add(&values, content.expected);
    struct jscan list = jscan_make(content.input.data ?: "", content.input.size);
    if (jscan_begin_array(&list))
      for (struct text item; jscan_next_element(&list) && jscan_skip(&list, &item);)
        value_set_add(&values, item);
  }
  for (size_t i = 0; i < history->count && !found; i++)
    if (survey->meaning->readings[i].is_informative && function_at(survey, i) == function) {
      const struct text result = call_at(survey, i).result;
      found = !spells_flag(result) && !value_set_has(&values, result);
    }
  value_set_free(&values);
  return found;
}

static void choose_meaning(struct results_survey *survey, enum known_function function) {
  const struct conventions *conventions = &survey->history->conventions;
  const struct result_tally *tally = &survey->tallies[function];
  const bool returns_numbers = survey->meaning->model->returns_numbers;
  struct write_results *results = &survey->meaning->results[function];
  results->meaning = conventions->returns[function];
  /* Redis answers a conditional write with "OK" or null. */
  const bool may_null_refuse =
      tally->nulls > 0 && tally->confirmations > 0 && !returns_numbers && !conventions->is_of_library;
  if (results->meaning != RETURNS_GUESSED ||
      (tally->trues + tally->falses + tally->others == 0 && !may_null_refuse))
    return;
  assert(!conventions->is_of_run);
  results->is_guessed = true;
  if (returns_numbers) {
    results->meaning = tally->others > 0 || function == FUNCTION_DELETE ? RETURNS_WRITTEN : RETURNS_SUCCESS;
    return;
  }
  results->meaning = guess_by_form(function, tally);
  if (conventions->is_of_library && results->meaning != RETURNS_WRITTEN && returns_receipt(survey, function))
    results->meaning = RETURNS_IGNORED;
  if (results->meaning == RETURNS_GUESSED) {
    if (!survey->meaning->has_kinds)
      find_kinds(survey);
    guess_by_values(function, tally, &survey->receipts, results);
  }
  results->is_always_false = tally->falses == tally->all;
}

int settle_results(const struct history *history, struct text initial, struct meaning *meaning,
                   struct error *error) {
  if (!meaning->model->functions || meaning->model->has_versions)
    return 0; /* These models interpret results themselves. */
  struct results_survey survey = {.history = history, .meaning = meaning};
  const unsigned answering = find_answering(&survey);
  for (uint32_t i = 0; i < history->count && answering != 0; i++)
    if (history->operations[i].outcome == OUTCOME_OK && (answering >> function_at(&survey, i) & 1))
      count_result(&survey, i);
  receipts_begin(&survey.receipts, initial, history->conventions.empty);
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++)
    choose_meaning(&survey, function);
  receipts_free(&survey.receipts);
  bytes_free(&survey.canonical);
  bytes_free(&survey.result);
  const struct write_results *add = &meaning->results[FUNCTION_ADD];
  if (add->is_guessed && add->meaning == RETURNS_WRITTEN && !meaning->model->returns_numbers &&
      !history->model.data)
    return meaning_refuse_results(
        history, meaning, FUNCTION_ADD,
        " without an argument, as in a counter or a sequence (--function add=incr), or else in a set",
        RETURNS_WRITTEN, error);
  return 0;
}

int meaning_refuse_results(const struct history *history, const struct meaning *meaning,
                           enum known_function function, const char *why, enum returns likely,
                           struct error *error) {
  const struct operation *example = &history->operations[meaning->results[function].example];
  const char *name = function_forms[function].name.data;
  struct bytes choices = {0};
  if (history->conventions.is_of_library)
    return error_set(error, ERR_BAD_INPUT,
                     "index %" PRIu64 ": %s returned %s%s; record NULL if the result is not to be checked",
                     example->invoke_index, name, excerpt_of(operation_output(example)).text, why);
  returns_append_choices(&choices, function);
  error_set(error, ERR_BAD_INPUT,
            "index %" PRIu64
            ": %s returned %s%s; say what it returns, as with --returns %s=%s (the choices are %s)",
            example->invoke_index, name, excerpt_of(operation_output(example)).text, why, name,
            returns_names[likely] ?: "MEANING", (const char *)choices.data);
  bytes_free(&choices);
  return ERR_BAD_INPUT;
}
