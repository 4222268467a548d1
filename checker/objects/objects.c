#include "checker/objects/objects.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/checker.h"
#include "checker/objects/initial.h"
#include "checker/objects/reading/results.h"
#include "checker/objects/reading/tokens.h"
#include "histories/canonical.h"

static const struct object_model *const object_models[OBJECT_MODEL_COUNT] = {
    [MODEL_REGISTER] = &register_model,
    [MODEL_CAS_REGISTER] = &cas_register_model,
    [MODEL_VERSIONED_REGISTER] = &versioned_register_model,
    [MODEL_KEY_VALUE] = &key_value_model,
    [MODEL_SET] = &set_model,
    [MODEL_QUEUE] = &queue_model,
    [MODEL_UNORDERED_QUEUE] = &unordered_queue_model,
    [MODEL_AT_LEAST_ONCE_QUEUE] = &at_least_once_queue_model,
    [MODEL_STACK] = &stack_model,
    [MODEL_LOCK] = &lock_model,
    [MODEL_MUTEX] = &mutex_model,
    [MODEL_COUNTER] = &counter_model,
    [MODEL_VERSIONED_KEY_VALUE] = &versioned_key_value_model,
    [MODEL_ETCD] = &etcd_model,
    [MODEL_S3] = &s3_model,
    [MODEL_POSIX] = &posix_model,
    [MODEL_BANK] = &bank_model,
    [MODEL_UNIQUE_IDS] = &unique_ids_model,
};

bool model_checks_failure(const struct object_model *model, const struct operation *operation) {
  if (model->declaration && declaration_has_error(model->declaration, operation_output(operation)))
    return true;
  return model_checks_error(model->entry, operation->arguments->function, operation_output(operation));
}

static bool is_revealing(const struct object_model *model, const struct operation *operation) {
  return model->declaration && words_have(&model->declaration->reveals, operation->arguments->function.data);
}

static enum effect declared_effect(const struct object_model *model, const struct operation *operation) {
  /* Only a result can reveal something. */
  if (is_revealing(model, operation))
    return operation->outcome == OUTCOME_OK ? EFFECT_ANY : EFFECT_NONE;
  return model->declaration && words_have(&model->declaration->reads, operation->arguments->function.data)
             ? EFFECT_NONE
             : EFFECT_ANY;
}

struct keyed_call {
  struct call call;
  uint32_t key;
};

static void reserve_calls(struct call_list *list, size_t capacity) {
  list->calls = xrealloc(list->calls, capacity * sizeof *list->calls);
  list->keys = xrealloc(list->keys, capacity * sizeof *list->keys);
  list->capacity = capacity;
}

static void append_call(struct call_list *list, const struct keyed_call *keyed) {
  if (list->count == list->capacity)
    reserve_calls(list, 2 * list->capacity);
  list->calls[list->count] = keyed->call;
  list->keys[list->count++] = keyed->key;
}

/* Expands a drain into one call for each item that it returned and a final call that finds the object empty.
 * If the items are unknown, one call starts removing arbitrary items and, if the drain completed, another
 * call stops that. */
static void append_drain(struct call_list *list, const struct objects *objects, struct keyed_call keyed) {
  const struct value items = keyed.call.output;
  const bool ended = keyed.call.outcome != OUTCOME_INFO, refused = keyed.call.outcome == OUTCOME_FAIL;
  keyed.call.output = (struct value){0};
  if (!ended || (!atoms_is_list(&objects->atoms, items) && !refused)) {
    keyed.call.outcome = OUTCOME_INFO;
    keyed.call.complete = ended ? keyed.call.complete : NO_EVENT;
    append_call(list, &keyed);
    keyed.call.outcome = OUTCOME_OK;
    if (ended)
      append_call(list, &keyed);
    return;
  }
  keyed.call.function = objects->model->drained;
  for (uint32_t i = 0; i < atoms_length(&objects->atoms, items); i++) {
    keyed.call.output.atom = atoms_items(&objects->atoms, items)[i];
    append_call(list, &keyed);
  }
  keyed.call.output.atom = ATOM_NULL;
  append_call(list, &keyed);
}

static uint32_t client_of(struct objects *objects, int64_t process) {
  if (process >= 0 && process <= INT32_MAX)
    return (uint32_t)process;
  uint32_t *client = key_table_place(&objects->clients, (uint64_t)process);
  if (*client == NONE)
    *client = INT32_MAX + (uint32_t)objects->clients.far.count;
  return *client;
}

/* Returns the index of a function of the history, or -1 if the model lacks it. */
static int function_of(struct objects *objects, struct text name) {
  const struct model_entry *entry = objects->model->entry;
  struct recent_function *recent = &objects->recent[name.number % ARRAY_SIZE(objects->recent)];
  if (name.number == 0 || recent->number != name.number)
    *recent = (struct recent_function){name.number, entry->functions
                                                        ? model_function(entry, name)
                                                        : (int)text_table_add(&objects->functions, name)};
  return recent->index;
}

static struct text pair_of(struct atoms *atoms, struct text first, struct text second) {
  struct bytes json = {0};
  bytes_append_format(&json, "[%.*s,%.*s]", (int)first.size, first.data, (int)second.size, second.data);
  const struct text pair = history_text(atoms->texts, (const char *)json.data, json.size);
  bytes_free(&json);
  return pair;
}

/* As in results.c, a cas that shows the value counts as a read, but keeps its argument. */
static void become_empty_read(const struct objects *objects, struct call *call) {
  assert(objects_function(objects, call) == FUNCTION_CAS && call->output.atom == ATOM_NULL);
  call->function = 0;
  call->outcome = OUTCOME_OK;
  call->error = 0;
  assert(function_forms[objects_function(objects, call)].result == RESULT_VALUE);
}

static int convert_operation(struct objects *objects, uint32_t position, const struct operation *operation,
                             struct call_list *list, struct error *error) {
  struct keyed_call keyed;
  const struct text name = operation->arguments->function;
  const struct function *known = objects->model->entry->functions;
  const int function = function_of(objects, name);
  if (function < 0)
    return meaning_refuse_function(objects->model->entry, operation, error);
  if (function > UINT16_MAX)
    return error_set(
        error, ERR_BAD_INPUT,
        "index %" PRIu64
        ": the history has more than %d different functions; put arguments into \"value\", not into \"f\"",
        operation->invoke_index, UINT16_MAX + 1);
  struct call_content content;
  if (meaning_split(&objects->meaning, operation, known ? &known[function] : NULL, &content, error) != 0)
    return ERR_BAD_INPUT;
  if (content.expected.data)
    content.input = pair_of(&objects->atoms, content.expected, content.input);
  const enum effect effect = known ? known[function].effect : declared_effect(objects->model, operation);
  const bool is_uncompared = consistency_is_invariant(objects->atoms.history->conventions.consistency) &&
                             objects->model->entry->kind != OBJECT_IDS &&
                             !function_forms[objects->known[function]].takes_value;
  keyed.key = atoms_add(&objects->atoms, content.key).atom;
  keyed.call = (struct call){
      .operation = position,
      .invoke = operation->invoke_event,
      .complete = operation->outcome == OUTCOME_INFO ? NO_EVENT : operation->complete_event,
      .outcome = operation->outcome,
      .function = (uint16_t)function,
      .effect = effect,
      .reveals = is_revealing(objects->model, operation),
      .client = client_of(objects, operation->process),
      .input = (is_uncompared ? atoms_add_verbatim : atoms_add)(&objects->atoms, content.input),
  };
  const bool echoes = content.output.data == content.input.data && content.output.size == content.input.size;
  keyed.call.output = echoes
                          ? keyed.call.input
                          : (is_uncompared ? atoms_add_verbatim : atoms_add)(&objects->atoms, content.output);
  if (model_needs_process(objects->model))
    keyed.call.process = operation->process;
  if (operation->outcome == OUTCOME_FAIL)
    keyed.call.effect = EFFECT_NONE;
  if (known && operation->outcome == OUTCOME_FAIL)
    keyed.call.error =
        (unsigned)function_error(&known[function], operation_output(operation)) & ERROR_UNLISTED;
  if (known && operation->outcome == OUTCOME_FAIL && keyed.call.error != ERROR_UNLISTED &&
      text_equal(operation_output(operation), text_of(KEY_DOES_NOT_EXIST)))
    become_empty_read(objects, &keyed.call);
  if (keyed.call.output.atom == objects->empty &&
      function_forms[objects_function(objects, &keyed.call)].result == RESULT_VALUE)
    keyed.call.output = (struct value){0};
  if (known && function > 0 && function == (int)objects->model->drain)
    append_drain(list, objects, keyed);
  else
    append_call(list, &keyed);
  return 0;
}

/* Returns NULL, or what is wrong with the form of a call. */
static const char *decode_call(struct objects *objects, struct call *call) {
  return objects->model->decode ? objects->model->decode(&objects->atoms, call) : NULL;
}

static int check_forms(const struct history *history, struct objects *objects, const struct call_list *list,
                       struct error *error) {
  for (size_t i = 0; i < list->count; i++) {
    struct call *call = &list->calls[i];
    const enum known_function function = objects_function(objects, call);
    const char *fault = decode_call(objects, call);
    if (function_forms[function].result == RESULT_FLAG && call->outcome == OUTCOME_OK &&
        !history->conventions.is_of_run &&
        (function == FUNCTION_CONTAINS || call->output.atom != ATOM_NULL) &&
        !spells_flag(objects_json(objects, call->output.atom)))
      fault = "the \"value\" that contains or exists returns must be true or false";
    if (fault)
      return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s",
                       history->operations[call->operation].invoke_index, fault);
  }
  return 0;
}

static void remove_observers(const struct objects *objects, struct call_list *list) {
  size_t kept = 0;
  for (size_t i = 0; i < list->count; i++)
    if (!call_observes(objects->model, &list->calls[i])) {
      list->keys[kept] = list->keys[i];
      list->calls[kept++] = list->calls[i];
    }
  list->count = kept;
}

/* Partitions the calls by key with a counting sort. If there is only one object, its array is used as it
 * is. */
static void partition_by_key(struct objects *objects, struct call_list *list) {
  const uint32_t atom_count = objects->atoms.count;
  uint32_t *next = xcalloc(atom_count, sizeof *next), part_count = 0; /* Indexed by key */
  for (size_t i = 0; i < list->count; i++)
    part_count += next[list->keys[i]]++ == 0;
  objects->calls = part_count == 1 ? list->calls : xmalloc((list->count + 1) * sizeof *objects->calls);
  objects->call_count = list->count;
  objects->parts = xmalloc((part_count + (size_t)1) * sizeof *objects->parts);
  for (uint32_t key = 0, first = 0; objects->part_count < part_count; key++) {
    const uint32_t count = next[key];
    if (count == 0)
      continue;
    objects->parts[objects->part_count++] = (struct object_calls){
        .calls = objects->calls + first, .count = count, .key = key, .atoms = &objects->atoms};
    next[key] = first;
    first += count;
  }
  if (part_count == 1)
    list->calls = NULL;
  for (size_t i = 0; list->calls && i < list->count; i++)
    objects->calls[next[list->keys[i]]++] = list->calls[i];
  free(next);
}

static int check_parts(const struct history *history, const struct objects *objects, struct error *error) {
  for (uint32_t i = 0; objects->model->find_misfit && i < objects->part_count; i++) {
    const char *fault;
    const struct call *misfit = objects->model->find_misfit(&objects->parts[i], &fault);
    if (misfit)
      return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s",
                       history->operations[misfit->operation].invoke_index, fault);
  }
  return 0;
}

/* A history that was rewritten for the level stale keeps only its bound. */
static void relax_parts(const struct history *history, const struct objects *objects) {
  const struct consistency consistency = history->conventions.consistency;
  const bool is_rewritten = consistency.level != CONSISTENCY_STALE && consistency.bound_ns > 0;
  if (objects->model->relax && (is_rewritten || consistency.level == CONSISTENCY_WRITES))
    for (uint32_t i = 0; i < objects->part_count; i++)
      objects->model->relax(history, &objects->parts[i]);
}

int objects_make(const struct history *history, const struct object_model *model, struct text initial,
                 struct objects *objects, struct error *error) {
  *objects = (struct objects){.model = model};
  int result = meaning_settle(history, model ? model->entry : NULL, initial, &objects->meaning, error);
  if (result != 0) {
    meaning_free(&objects->meaning);
    return result;
  }
  if (!model || model->entry != objects->meaning.model)
    objects->model = object_models[objects->meaning.model - model_table];
  assert(objects->model->entry == objects->meaning.model);
  atoms_make(&objects->atoms, history);
  objects->empty = atoms_add(&objects->atoms, history->conventions.empty).atom;
  struct call_list list = {0};
  reserve_calls(&list, history->count + 1);
  result = consistency_check_model(history->conventions.consistency, objects->model->entry->name, error);
  if (objects->model->begin)
    objects->model->begin(objects->model, history);
  for (size_t i = 0; objects->model->entry->functions && objects->model->entry->functions[i].name; i++) {
    assert(i < ARRAY_SIZE(objects->known));
    const struct text name = text_of(objects->model->entry->functions[i].name);
    /* Conventions such as --empty apply to all reads of the model s3. */
    objects->known[i] = has_word(" head list ", name) ? FUNCTION_GET : function_named(name);
  }
  for (size_t i = 0; i < history->count && result == 0; i++) {
    const struct operation *operation = &history->operations[i];
    objects->has_failures |= operation->outcome == OUTCOME_FAIL;
    if (operation->outcome == OUTCOME_FAIL && !model_checks_failure(objects->model, operation))
      continue;
    result = convert_operation(objects, (uint32_t)i, operation, &list, error);
  }
  if (result == 0)
    result = results_interpret(history, objects, &list, error) ?: check_forms(history, objects, &list, error);
  if (result == 0) {
    /* The reads are removed only now, because they help to recognise the model and the form. */
    if (history->conventions.consistency.level == CONSISTENCY_WRITES)
      remove_observers(objects, &list);
    tokens_rank(objects, &list);
    partition_by_key(objects, &list);
    relax_parts(history, objects);
    result = check_parts(history, objects, error);
  }
  if (result != 0)
    objects_free(objects);
  free(list.calls);
  free(list.keys);
  return result;
}

int objects_fill(struct objects *objects, struct text json, struct error *error) {
  struct initial initial;
  const int result = initial_make(objects, json, &initial, error);
  if (result != 0)
    return result;
  for (uint32_t i = 0; i < objects->part_count; i++)
    objects->parts[i] = initial_prepend_calls(&initial, &objects->parts[i]);
  objects->filled = true;
  initial_free(&initial);
  return 0;
}

static void list_failures(struct objects *objects, const struct history *history) {
  bool *has_call = xcalloc(history->count, sizeof *has_call);
  for (size_t i = 0; i < objects->call_count; i++)
    has_call[objects->calls[i].operation] = true;
  reserve_calls(&objects->failures, 1);
  for (uint32_t i = 0; i < history->count; i++) {
    struct operation failed = history->operations[i];
    struct error error;
    if (has_call[i] || failed.outcome == OUTCOME_INFO)
      continue;
    failed.outcome = OUTCOME_FAIL; /* It may have been an ok that returned false. */
    failed.complete_event = NO_EVENT;
    /* The verdict ignores these operations, so a malformed one is only left out. */
    if (convert_operation(objects, i, &failed, &objects->failures, &error) == 0 &&
        decode_call(objects, &objects->failures.calls[objects->failures.count - 1]))
      objects->failures.count--;
  }
  free(has_call);
}

struct object_calls objects_with_failures(struct objects *objects, const struct history *history,
                                          const struct object_calls *part) {
  const struct call_list *failures = &objects->failures;
  if (!failures->calls)
    list_failures(objects, history);
  struct object_calls all = *part;
  uint32_t next = 0;
  all.calls = xmalloc((part->count + failures->count) * sizeof *all.calls);
  all.count = 0;
  for (size_t i = 0; i < failures->count; i++) {
    if (failures->keys[i] != part->key)
      continue;
    while (next < part->given ||
           (next < part->count && part->calls[next].operation < failures->calls[i].operation))
      all.calls[all.count++] = part->calls[next++];
    all.calls[all.count++] = failures->calls[i];
  }
  while (next < part->count)
    all.calls[all.count++] = part->calls[next++];
  return all;
}

uint32_t call_written(const struct object_model *model, const struct object_calls *part, uint32_t at) {
  const struct call *call = &part->calls[at];
  const char *name = model->entry->functions[call->function].name;
  if (strcmp(name, "cas") == 0)
    return atoms_items(part->atoms, call->input)[1];
  return call->function == model->filling || strcmp(name, "append") == 0 ? call->input.atom : ATOM_NULL;
}

bool calls_repeat_values(const struct object_model *model, const struct object_calls *part) {
  bool *is_written = xcalloc(part->atoms->count, sizeof *is_written), repeats = false;
  for (uint32_t i = 0; i < part->count && !repeats; i++) {
    const uint32_t value = call_written(model, part, i);
    repeats = is_written[value];
    is_written[value] = value != ATOM_NULL && part->calls[i].outcome == OUTCOME_OK;
  }
  free(is_written);
  return repeats;
}

void objects_free(struct objects *objects) {
  free(objects->failures.calls);
  free(objects->failures.keys);
  free(objects->writes);
  meaning_free(&objects->meaning);
  for (uint32_t i = 0; objects->filled && i < objects->part_count; i++)
    free(objects->parts[i].calls);
  atoms_free(&objects->atoms);
  text_table_free(&objects->functions);
  key_table_free(&objects->clients);
  free(objects->calls);
  free(objects->parts);
  *objects = (struct objects){0};
}
