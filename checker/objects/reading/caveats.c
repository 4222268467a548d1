#include "checker/objects/reading/caveats.h"

#include <ctype.h>
#include <inttypes.h>

#include "checker/common/example.h"
#include "checker/objects/reading/unseen.h"

/* A recorder that never writes the model's error probably has another word for it, or none. */
static void add_failures(const struct history *history, const struct object_model *model,
                         struct warnings *warnings) {
  const struct operation *first = NULL;
  size_t count = 0;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    const int function =
        at->outcome == OUTCOME_FAIL ? model_function(model->entry, at->arguments->function) : -1;
    if (function < 0 || !model->entry->functions[function].errors[0])
      continue;
    if (model_checks_error(model->entry, at->arguments->function, operation_output(at)))
      return;
    if ((history->conventions.is_of_run && operation_output(at).data) ||
        text_equal(operation_output(at), text_of("\"" NAME_IGNORED "\"")))
      continue;
    first = first ? first : at;
    count++;
  }
  if (first)
    warnings_add(warnings, WARNING_UNCHECKED_ERRORS,
                 "index %" PRIu64
                 ": a failed %s is checked only if its \"error\" is %s, so %zu %s not checked%s",
                 first->invoke_index, first->arguments->function.data,
                 model->entry->functions[model_function(model->entry, first->arguments->function)].errors[0],
                 count, count == 1 ? "failure was" : "failures were",
                 operation_output(first).data && has_word(" cas dequeue pop ", first->arguments->function) &&
                         !history->conventions.is_of_library
                     ? "; --error gives another error a meaning"
                     : "");
}

static void add_failed_reads(const struct history *history, struct warnings *warnings) {
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (at->outcome == OUTCOME_FAIL && spells_absence(operation_output(at)) &&
        has_word(" read get ", at->arguments->function)) {
      warnings_add(warnings, WARNING_UNCHECKED_ERRORS,
                   "index %" PRIu64 ": a %s that fails with %s is not checked; record it as ok with null",
                   at->invoke_index, at->arguments->function.data, operation_output(at).data);
      return;
    }
}

void caveats_add_results(const struct history *history, const struct objects *objects,
                         struct warnings *warnings) {
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const struct write_results *results = &objects->meaning.results[function];
    const char *name = function_forms[function].name.data;
    if (results->is_guessed && (results->meaning == RETURNS_IGNORED || objects->ineffective[function] > 0))
      warnings_add(warnings, WARNING_UNCHECKED_RESULTS,
                   "index %" PRIu64
                   ": %s returned %s, which was taken for %s and not checked; --returns %s=%s confirms that",
                   history->operations[results->example].invoke_index, name,
                   excerpt_of(operation_output(&history->operations[results->example])).text,
                   objects->ineffective[function] > 0 ? "a failure" : "a receipt or status code", name,
                   returns_names[results->meaning]);
  }
}

/* Knossos copies the result of a read into its invocation, so such an argument needs no warning. */
static void add_arguments(const struct history *history, const struct objects *objects,
                          struct warnings *warnings) {
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    const struct function_form *form = &function_forms[objects_function(objects, call)];
    if (form->takes_value || call->input.atom == ATOM_NULL ||
        (objects->model->accumulates && form->result == RESULT_OF_WRITE) ||
        spells_zero(objects_json(objects, call->input.atom)) ||
        (form->result != RESULT_OF_WRITE && call->input.atom == call->output.atom))
      continue;
    const struct operation *operation = &history->operations[call->operation];
    if (!text_equal(operation->arguments->function, form->name))
      continue;
    /* A run passes the result of an acquire to its release, even if that is not a token. */
    if (objects_function(objects, call) == FUNCTION_RELEASE &&
        (objects->meaning.readings[call->operation].has_token || history->conventions.is_of_run))
      continue;
    warnings_add(warnings, WARNING_UNUSED_KEY,
                 "index %" PRIu64 ": %s takes no argument, so %s was not used%s", operation->invoke_index,
                 form->name.data, excerpt_of(objects_json(objects, call->input.atom)).text,
                 objects_key_count(objects) == 0 ? "; if it is a key, pass --keys in-values" : "");
    return;
  }
}

static size_t count_reads(const struct history *history) {
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++)
    count += function_answers(history->operations[i].arguments->function);
  return count;
}

/* Warns if no result can have refuted a write. An empty cell of a table is null, so a column that lacks all
 * results is noticed only here. */
static void add_unobserved(const struct history *history, const struct objects *objects,
                           struct warnings *warnings) {
  const struct text nothing = text_of(objects->model->entry->kind == OBJECT_COUNTER ? "0" : "[]");
  bool has_write = false, may_have_write = false, has_condition = false, has_read = false, has_data = false;
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    if (call->operation == NO_OPERATION)
      continue;
    const struct function *function = &objects->model->entry->functions[call->function];
    const bool is_ok = call->outcome == OUTCOME_OK;
    if (function->effect == EFFECT_NONE || function->removes) {
      has_read |= call->outcome != OUTCOME_INFO;
      has_data = has_data || (is_ok && call->output.atom != ATOM_NULL &&
                              !text_equal(objects_json(objects, call->output.atom), nothing));
    } else {
      has_write |= is_ok;
      may_have_write |= call->outcome != OUTCOME_FAIL;
      has_condition |= is_ok && call->effect == EFFECT_ANY;
    }
    if (may_have_write && has_data)
      return;
  }
  /* An example may show one read that fails. Several without any success are a test that did not work. */
  const bool is_gap = !history_is_example(history) || (!has_read && count_reads(history) > 1);
  const enum warning_code code = warning_gap_if(is_gap, WARNING_NOTHING_OBSERVED);
  if (has_write && has_read)
    warnings_add(warnings, code,
                 "every read returned null, 0 or an empty object, so the verdict says little");
  else if (has_read)
    warnings_add(warnings, code, "no write succeeded, so the verdict says little");
  else if (has_write && !has_condition)
    warnings_add(warnings, code,
                 "no read succeeded and no result of a write was checked, so the verdict says little");
}

/* A word such as :exhausted says that the items were not recorded. Anything else probably holds them. */
static void add_drains(const struct history *history, const struct objects *objects,
                       struct warnings *warnings) {
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    if (call->function != objects->model->drain || call->outcome != OUTCOME_OK)
      continue;
    const struct operation *drain = &history->operations[call->operation];
    const struct text result = operation_output(drain);
    if (result.data &&
        (*result.data == '[' || (*result.data == '"' && isalpha((unsigned char)result.data[1]))))
      continue;
    /* The items that this leaves undelivered are the gap (unseen.c). */
    warnings_add(warnings, warning_gap_if(false, WARNING_UNDELIVERED_ITEMS),
                 "index %" PRIu64 ": the drain returned no list, so it may have taken any items and no loss "
                 "before it can be found; record its items as a list",
                 drain->invoke_index);
    return;
  }
}

static void add_for_store(const struct history *history, const struct objects *objects,
                          struct warnings *warnings) {
  bool was_put[2] = {false}, was_read[2] = {false}; /* Indexed by whether the value is a string */
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    const enum known_function function = objects_function(objects, call);
    const struct text result = objects_json(objects, call->output.atom);
    if (function == FUNCTION_PUT || function == FUNCTION_APPEND)
      was_put[function == FUNCTION_APPEND || *objects_json(objects, call->input.atom).data == '"'] = true;
    else if (function == FUNCTION_GET && !spells_zero(result))
      was_read[*result.data == '"'] = true;
  }
  if (!history->conventions.is_of_run && was_put[0] != was_put[1] && was_read[was_put[0]])
    warnings_add(warnings, WARNING_TEXT_VALUES,
                 "the model key-value compares values as text, so 1 and \"1\" were taken to be equal");
  if (objects->call_count > 0 && objects_key_count(objects) == 0 && history->keys != KEYS_NONE)
    warnings_add(warnings, WARNING_UNUSED_KEY,
                 "no operation has a \"key\", so all were checked on one key; --keys none confirms that");
}

static void add_unchecked(const struct history *history, const struct objects *objects,
                          struct warnings *warnings) {
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    const char *unchecked = objects->model->find_unchecked(call);
    if (unchecked) {
      warnings_add(warnings, WARNING_PARTIAL_CHECK, "index %" PRIu64 ": %s",
                   history->operations[call->operation].invoke_index, unchecked);
      return;
    }
  }
}

static bool has_checked_write(const struct objects *objects) {
  for (size_t i = 0; i < objects->call_count; i++)
    if (objects->calls[i].outcome == OUTCOME_OK && objects->calls[i].effect == EFFECT_ANY)
      return true;
  return false;
}

static bool has_session(const struct objects *objects) {
  struct key_table last_keys = {0}; /* By process */
  bool found = false;
  for (const struct object_calls *part = objects->parts; part < objects->parts + objects->part_count; part++)
    for (uint32_t i = part->given; i < part->count && !found; i++) {
      uint32_t *last_key = key_table_place(&last_keys, part->calls[i].client);
      found = *last_key == part->key;
      *last_key = part->key;
    }
  key_table_free(&last_keys);
  return found;
}

static void add_for_level(const struct history *history, const struct objects *objects,
                          struct warnings *warnings) {
  const struct consistency consistency = history->conventions.consistency;
  const enum warning_code code = warning_gap_if(!history_is_example(history), WARNING_UNTESTED_LEVEL);
  if (consistency.level == CONSISTENCY_WRITES && !has_checked_write(objects))
    warnings_add(
        warnings, code,
        "no write depends on the state, as a cas does, so any such history passes the level writes; stale:TIME checks the reads too");
  if (consistency_has_sessions(consistency) && !has_session(objects))
    warnings_add(warnings, code,
                 "no process has two operations on one key, so the order within processes was not tested");
}

void caveats_add(const struct history *history, const struct objects *objects, struct warnings *warnings) {
  if (!objects->model->entry->functions || history->count == 0)
    return;
  if (objects->has_failures)
    add_failures(history, objects->model, warnings);
  add_for_level(history, objects, warnings);
  if (objects->has_failures && history->conventions.is_of_library) /* Others get both readings. */
    add_failed_reads(history, warnings);
  caveats_add_results(history, objects, warnings);
  if (history->conventions.consistency.level != CONSISTENCY_WRITES &&
      objects->model->entry->kind != OBJECT_IDS)
    add_unobserved(history, objects, warnings);
  unseen_add_warnings(history, objects, warnings);
  if (history->keys != KEYS_NONE)
    add_arguments(history, objects, warnings);
  if (objects->model->drain != 0)
    add_drains(history, objects, warnings);
  if (objects->model->find_unchecked)
    add_unchecked(history, objects, warnings);
  if (objects->model->contents == CONTENTS_TEXT)
    add_for_store(history, objects, warnings);
}

size_t caveats_add_omitted(const struct history *history, const struct objects *objects, const bool *placed,
                           struct warnings *warnings) {
  uint32_t first = NO_OPERATION, count = 0;
  for (size_t i = 0; objects->model->relax && i < objects->call_count; i++) {
    const uint32_t operation = objects->calls[i].operation;
    if (objects->calls[i].is_optional && !placed[operation]) {
      first = operation < first ? operation : first;
      count++;
    }
  }
  if (count > 0)
    warnings_add(warnings, WARNING_OMITTED_RENAMES,
                 "index %" PRIu64 ": this rename succeeded but counts as having had no effect (%" PRIu32
                 " in all), because a cache may have held one file under both names",
                 history->operations[first].invoke_index, count);
  return count;
}
