#include "checker/objects/reading/results.h"

#include <inttypes.h>
#include <stdlib.h>

/* The results of the successful calls of one function. */
struct result_tally {
  size_t all, zeros, ones, nulls;
  size_t confirmations; /* Words such as "OK" */
  /* The following count only results that are more than an acknowledgement. */
  size_t trues, falses, others;
  size_t without_argument; /* Of the others */
};

static bool is_write_result(const struct objects *objects, const struct call *call) {
  return call->outcome == OUTCOME_OK && function_forms[objects_function(objects, call)].returns != 0;
}

/* Returns true if the result only repeats the request or confirms it. */
static bool is_plain(const struct objects *objects, const struct call *call, uint32_t key) {
  const uint32_t result = call->output.atom;
  if (result == ATOM_NULL || result == call->input.atom)
    return true;
  const enum known_function function = objects_function(objects, call);
  if (function == FUNCTION_CAS && atoms_length(&objects->atoms, call->input) == 2 &&
      result == atoms_items(&objects->atoms, call->input)[1])
    return !spells_flag(objects_json(objects, result));
  return (result == key && !function_forms[function].takes_value) ||
         spells_acknowledgement(objects_json(objects, result));
}

static void count_results(struct objects *objects, const struct call_list *list,
                          struct result_tally *tallies) {
  for (size_t i = 0; i < list->count; i++) {
    const struct call *call = &list->calls[i];
    if (!is_write_result(objects, call))
      continue;
    const enum known_function function = objects_function(objects, call);
    const struct text result = objects_json(objects, call->output.atom);
    struct result_tally *tally = &tallies[function];
    tally->all++;
    tally->zeros += text_equal(result, text_of("0"));
    tally->ones += text_equal(result, text_of("1"));
    tally->nulls += call->output.atom == ATOM_NULL;
    if (call->output.atom != call->input.atom && result.size > 2 && *result.data == '"' &&
        spells_acknowledgement(result) &&
        tally->confirmations++ + tally->trues + tally->falses + tally->others == 0)
      objects->results[function].example = call->operation;
    if (is_plain(objects, call, list->keys[i]))
      continue;
    if (tally->falses + tally->others == 0)
      objects->results[function].example = call->operation;
    if (spells_flag(result)) {
      ++*(*result.data == 't' ? &tally->trues : &tally->falses);
    } else {
      tally->others++;
      tally->without_argument += call->input.atom == ATOM_NULL;
    }
  }
}

static struct receipt_call receipt_call_of(const struct objects *objects, const struct call *call,
                                           uint32_t key) {
  struct receipt_call write = {.function = objects_function(objects, call),
                               .key = objects_json(objects, key),
                               .argument = objects_json(objects, call->input.atom),
                               .result = objects_json(objects, call->output.atom),
                               .is_plain = is_plain(objects, call, key),
                               .invoke = call->invoke,
                               .complete = call->complete};
  if (write.function == FUNCTION_CAS && atoms_length(&objects->atoms, call->input) == 2) {
    write.expected = objects_json(objects, atoms_items(&objects->atoms, call->input)[0]);
    write.argument = objects_json(objects, atoms_items(&objects->atoms, call->input)[1]);
  }
  return write;
}

/* Fills `objects->writes` and the counts of `receipts`. */
static void list_writes(struct objects *objects, const struct call_list *list, struct receipts *receipts) {
  assert(!objects->writes);
  objects->writes = xmalloc(list->count * sizeof *objects->writes);
  for (size_t i = 0; i < list->count; i++) {
    const struct receipt_call write = receipt_call_of(objects, &list->calls[i], list->keys[i]);
    if (list->calls[i].outcome != OUTCOME_FAIL)
      receipts_add_write(receipts, &write);
  }
  for (size_t i = 0; i < list->count; i++) {
    const struct call *call = &list->calls[i];
    if (!is_write_result(objects, call))
      continue;
    const struct receipt_call write = receipt_call_of(objects, call, list->keys[i]);
    struct write_result *listed = &objects->writes[objects->write_count++];
    *listed = (struct write_result){.operation = call->operation,
                                    .argument = call->input.atom,
                                    .result = call->output.atom,
                                    .function = write.function};
    listed->kind = receipts_add_result(receipts, &write, &listed->may_be_initial);
  }
}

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

/* Chooses between receipts and previous values. result_doubts.c tries the other meanings. */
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
static bool returns_receipt(const struct objects *objects, const struct call_list *list,
                            enum known_function function) {
  bool *is_value = xcalloc(objects->atoms.count, sizeof *is_value), found = false;
  for (size_t i = 0; i < list->count && function_may_return(function, RETURNS_PREVIOUS); i++) {
    const struct value input = list->calls[i].input;
    is_value[input.atom] = true;
    for (uint32_t item = 0; item < atoms_length(&objects->atoms, input); item++)
      is_value[atoms_items(&objects->atoms, input)[item]] = true;
  }
  for (size_t i = 0; i < list->count; i++) {
    const struct call *call = &list->calls[i];
    found |= objects_function(objects, call) == function && !is_plain(objects, call, list->keys[i]) &&
             !is_value[call->output.atom] && !spells_flag(objects_json(objects, call->output.atom));
  }
  free(is_value);
  return found;
}

int results_refuse(const struct history *history, const struct objects *objects, enum known_function function,
                   const char *why, enum returns likely, struct error *error) {
  const struct operation *example = &history->operations[objects->results[function].example];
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

static int choose_meanings(const struct history *history, struct objects *objects,
                           const struct call_list *list, struct receipts *receipts, struct error *error) {
  const struct conventions *conventions = &history->conventions;
  struct result_tally tallies[KNOWN_FUNCTIONS] = {0};
  count_results(objects, list, tallies);
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const struct result_tally *tally = &tallies[function];
    struct write_results *results = &objects->results[function];
    results->meaning = conventions->returns[function];
    /* Redis answers a conditional write with "OK" or null. */
    const bool may_null_refuse = tally->nulls > 0 && tally->confirmations > 0 &&
                                 !objects->model->accumulates && !conventions->is_of_library;
    if (results->meaning != RETURNS_GUESSED || conventions->is_of_run ||
        (tally->trues + tally->falses + tally->others == 0 && !may_null_refuse))
      continue;
    results->is_guessed = true;
    if (objects->model->accumulates) {
      results->meaning = tally->others > 0 || function == FUNCTION_DELETE ? RETURNS_WRITTEN : RETURNS_SUCCESS;
      continue;
    }
    results->meaning = guess_by_form(function, tally);
    if (conventions->is_of_library && results->meaning != RETURNS_WRITTEN &&
        returns_receipt(objects, list, function))
      results->meaning = RETURNS_IGNORED;
    if (results->meaning == RETURNS_GUESSED) {
      if (!objects->writes)
        list_writes(objects, list, receipts);
      guess_by_values(function, tally, receipts, results);
    }
    results->is_always_false = tally->falses == tally->all;
    if (function == FUNCTION_ADD && results->meaning == RETURNS_WRITTEN && !history->model.data)
      return results_refuse(
          history, objects, function,
          " without an argument, as in a counter or a sequence (--function add=incr), or else in a set",
          RETURNS_WRITTEN, error);
  }
  return 0;
}

/* ---- Changing the calls ---- */

static void take_previous(const struct objects *objects, struct call *call) {
  if (call->output.atom == objects->empty)
    call->output = (struct value){0};
  call->report = REPORT_PREVIOUS;
  call->effect = EFFECT_ANY;
  if (objects_function(objects, call) != FUNCTION_CAS || atoms_length(&objects->atoms, call->input) != 2)
    return;
  call->report = REPORT_NONE;
  if (call->output.atom != atoms_items(&objects->atoms, call->input)[0]) { /* It failed, and so only read. */
    call->function = 0;
    call->effect = EFFECT_NONE;
    assert(function_forms[objects_function(objects, call)].result == RESULT_VALUE);
  }
}

/* Returns false if the result is not a flag. */
static bool take_flag(const struct objects *objects, struct call *call, uint32_t key) {
  const struct write_results *results = &objects->results[objects_function(objects, call)];
  const struct text result = objects_json(objects, call->output.atom);
  const bool is_true = has_word(" true 1 ", result);
  if (is_plain(objects, call, key) && results->is_guessed)
    return true;
  if (!is_true && !has_word(" false 0 ", result))
    return is_plain(objects, call, key);
  if (results->meaning == RETURNS_CHANGED) {
    call->report = is_true ? REPORT_CHANGED : REPORT_UNCHANGED;
    call->effect = EFFECT_ANY;
  } else if (!is_true) {
    call->outcome = OUTCOME_FAIL;
    call->effect = EFFECT_NONE;
  }
  return true;
}

/* Reads the result of a write as a total or a version, which the model validates. It may equal the argument
 * by chance. */
static void take_number(const struct objects *objects, struct call *call, uint32_t key,
                        enum returns meaning) {
  int64_t number;
  const bool is_number = atoms_integer(&objects->atoms, call->output.atom, &number);
  if (!is_number && is_plain(objects, call, key))
    return;
  call->report = meaning == RETURNS_PREVIOUS ? REPORT_PREVIOUS : REPORT_NEW;
  call->effect = EFFECT_ANY;
}

int results_interpret(const struct history *history, struct text initial, struct objects *objects,
                      struct call_list *list, struct error *error) {
  if (!objects->model->entry->functions || objects->model == &versioned_register_model)
    return 0; /* These models interpret results themselves. */
  struct receipts receipts;
  receipts_begin(&receipts, initial, history->conventions.empty);
  const int status = choose_meanings(history, objects, list, &receipts, error);
  receipts_free(&receipts);
  if (status != 0)
    return status;
  bool has_meanings = false;
  for (enum known_function function = 0; function < KNOWN_FUNCTIONS; function++)
    has_meanings |= objects->results[function].meaning != RETURNS_GUESSED;
  if (!has_meanings && !objects->has_failures)
    return 0;
  size_t kept = 0;
  for (size_t i = 0; i < list->count; i++) {
    struct call *call = &list->calls[i];
    const enum known_function function = objects_function(objects, call);
    struct write_results *results = &objects->results[function];
    const enum returns meaning = call->outcome == OUTCOME_OK ? results->meaning : RETURNS_IGNORED;
    const bool has_numbers = objects->model->accumulates;
    if (has_numbers && meaning == RETURNS_CHANGED)
      return error_set(error, ERR_BAD_INPUT,
                       "the model %s has no results that mean changed; pass --returns %s=ignored",
                       objects->model->entry->name, function_forms[function].name.data);
    if (has_numbers && (meaning == RETURNS_PREVIOUS || meaning == RETURNS_WRITTEN)) {
      take_number(objects, call, list->keys[i], meaning);
    } else if (meaning == RETURNS_PREVIOUS) {
      take_previous(objects, call);
    } else if (meaning == RETURNS_WRITTEN && call->output.atom != ATOM_NULL &&
               (call->input.atom == ATOM_NULL || !is_plain(objects, call, list->keys[i]))) {
      call->input = call->output;
    } else if ((meaning == RETURNS_CHANGED || meaning == RETURNS_SUCCESS) &&
               !take_flag(objects, call, list->keys[i])) {
      results->example = call->operation;
      return results_refuse(history, objects, function, ", which is neither true nor false", RETURNS_GUESSED,
                            error);
    }
    if (!has_numbers && results->meaning == RETURNS_WRITTEN && call->outcome == OUTCOME_INFO &&
        call->input.atom == ATOM_NULL) {
      objects->unknown_write = &history->operations[call->operation];
    } else if (call->outcome == OUTCOME_FAIL &&
               (!objects->model->entry->functions[call->function].errors[0] ||
                (function == FUNCTION_DELETE && call->input.atom == ATOM_NULL))) {
      results->ineffective++;
    } else {
      list->keys[kept] = list->keys[i];
      list->calls[kept++] = *call;
    }
  }
  list->count = kept;
  return 0;
}
