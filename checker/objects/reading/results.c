#include "checker/objects/reading/results.h"

#include <stdlib.h>

static bool is_plain(const struct objects *objects, const struct call *call) {
  return !objects->meaning.readings[call->operation].is_informative;
}

static void list_writes(struct objects *objects, const struct call_list *list) {
  objects->writes = xmalloc(list->count * sizeof *objects->writes);
  for (const struct call *call = list->calls; call < list->calls + list->count; call++) {
    const struct result_reading reading = objects->meaning.readings[call->operation];
    const enum known_function function = objects_function(objects, call);
    if (call->outcome == OUTCOME_OK && function_forms[function].returns != 0)
      objects->writes[objects->write_count++] =
          (struct write_result){call->operation, call->input.atom, call->output.atom,
                                function,        reading.kind,     reading.may_be_initial};
  }
}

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
static bool take_flag(const struct objects *objects, struct call *call) {
  const struct write_results *results = &objects->meaning.results[objects_function(objects, call)];
  const struct text result = objects_json(objects, call->output.atom);
  const bool is_true = has_word(" true 1 ", result);
  if (is_plain(objects, call) && results->is_guessed)
    return true;
  if (!is_true && !has_word(" false 0 ", result))
    return is_plain(objects, call);
  if (results->meaning == RETURNS_CHANGED) {
    call->report = is_true ? REPORT_CHANGED : REPORT_UNCHANGED;
    call->effect = EFFECT_ANY;
  } else if (!is_true) {
    call->outcome = OUTCOME_FAIL;
    call->effect = EFFECT_NONE;
  }
  return true;
}

/* An acquire that returns tokens may return false if the lock is held. */
static void take_refusal(const struct objects *objects, struct call *call) {
  if (!text_equal(objects_json(objects, call->output.atom), text_of("false")))
    return;
  call->outcome = OUTCOME_FAIL;
  call->effect = EFFECT_NONE;
}

/* Reads the result of a write as a total or a version, which the model validates. It may equal the argument
 * by chance. */
static void take_number(const struct objects *objects, struct call *call, enum returns meaning) {
  int64_t number;
  const bool is_number = atoms_integer(&objects->atoms, call->output.atom, &number);
  if (!is_number && is_plain(objects, call))
    return;
  call->report = meaning == RETURNS_PREVIOUS ? REPORT_PREVIOUS : REPORT_NEW;
  call->effect = EFFECT_ANY;
}

int results_interpret(const struct history *history, struct objects *objects, struct call_list *list,
                      struct error *error) {
  if (!objects->model->entry->functions || objects->model->entry->has_versions)
    return 0; /* These models interpret results themselves. */
  if (objects->meaning.has_kinds)
    list_writes(objects, list);
  bool has_meanings = false;
  for (enum known_function function = 0; function < KNOWN_FUNCTIONS; function++)
    has_meanings |= objects->meaning.results[function].meaning != RETURNS_GUESSED;
  if (!has_meanings && !objects->has_failures)
    return 0;
  size_t kept = 0;
  for (size_t i = 0; i < list->count; i++) {
    struct call *call = &list->calls[i];
    const enum known_function function = objects_function(objects, call);
    struct write_results *results = &objects->meaning.results[function];
    const enum returns meaning = call->outcome == OUTCOME_OK ? results->meaning : RETURNS_IGNORED;
    const bool has_numbers = objects->model->entry->returns_numbers;
    if (has_numbers && meaning == RETURNS_CHANGED)
      return error_set(error, ERR_BAD_INPUT,
                       "the model %s has no results that mean changed; pass --returns %s=ignored",
                       objects->model->entry->name, function_forms[function].name.data);
    if (has_numbers && (meaning == RETURNS_PREVIOUS || meaning == RETURNS_WRITTEN)) {
      take_number(objects, call, meaning);
    } else if (meaning == RETURNS_PREVIOUS) {
      take_previous(objects, call);
    } else if (meaning == RETURNS_WRITTEN && call->output.atom != ATOM_NULL &&
               (call->input.atom == ATOM_NULL || !is_plain(objects, call))) {
      call->input = call->output;
    } else if (returns_tokens(meaning)) {
      take_refusal(objects, call);
    } else if ((meaning == RETURNS_CHANGED || meaning == RETURNS_SUCCESS) && !take_flag(objects, call)) {
      results->example = call->operation;
      return meaning_refuse_results(history, &objects->meaning, function, ", which is neither true nor false",
                                    RETURNS_GUESSED, error);
    }
    if (!has_numbers && results->meaning == RETURNS_WRITTEN && call->outcome == OUTCOME_INFO &&
        call->input.atom == ATOM_NULL) {
      objects->unknown_write = &history->operations[call->operation];
    } else if (call->outcome == OUTCOME_FAIL &&
               (!objects->model->entry->functions[call->function].errors[0] ||
                (function == FUNCTION_DELETE && call->input.atom == ATOM_NULL))) {
      objects->ineffective[function]++;
    } else {
      list->keys[kept] = list->keys[i];
      list->calls[kept++] = *call;
    }
  }
  list->count = kept;
  return 0;
}
