#include "checker/objects/recognise.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"
#include "histories/transaction.h"

/* Stores up to `most` items of a JSON list in `items`. Returns the number of items, capped at `most` + 1, or
 * 0 if the value is not a list. */
static size_t split_list(struct text value, struct text *items, size_t most) {
  struct text item;
  size_t count = 0;
  if (!value.data || *value.data != '[')
    return 0;
  struct jscan json = jscan_make(value.data, value.size);
  jscan_begin_array(&json);
  for (; count <= most && jscan_next_element(&json) && jscan_skip(&json, &item); count++)
    if (count < most)
      items[count] = item;
  return count;
}

/* Splits a list of two values. Returns false, and leaves the outputs unchanged, for any other value. */
static bool split_pair(struct text value, struct text *first, struct text *second) {
  struct text items[2];
  if (split_list(value, items, 2) != 2)
    return false;
  *first = items[0];
  *second = items[1];
  return true;
}

static bool is_pair(struct text value) {
  struct text first, second;
  return split_pair(value, &first, &second);
}

static inline bool is_called(const struct operation *operation, const char *function) {
  return text_equal(operation->arguments->function, text_of(function));
}

static bool is_register(const struct object_model *model) {
  return model == &register_model || model == &cas_register_model || model == &versioned_register_model;
}

/* ---- Versions ---- */

/* Returns true if the values are versioned: a read is invoked with [null, null], a write with [null, value]
 * and a cas with [null, [expected, new]]. The version appears only in the result. */
static bool has_versions(const struct history *history, bool keys_in_values, bool is_named) {
  bool found = is_named;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    struct text value = operation_input(operation), version;
    if ((keys_in_values && !split_pair(value, &version, &value)) || !split_pair(value, &version, &value) ||
        !spells_null(version) || (is_called(operation, "read") && !spells_null(value)) ||
        (is_called(operation, "cas") && !is_pair(value)))
      return false;
    /* Without keys, a write of [null, 1] proves nothing: the register may simply hold that list. */
    found |= is_called(operation, "read") || (keys_in_values && is_called(operation, "write"));
  }
  return found;
}

/* ---- Keys ---- */

/* Data for deciding the format of a history that has only writes and cas. The value of a cas may be [key,
 * [expected, new]], or [expected, new] with a list as the new value. It is read as [expected, new] if some
 * operation wrote its first item as a whole value. */
struct form_hints {
  /* For each operation: the atom of the first item of its value, and the atom of the value that it writes if
   * there are no keys (for a cas, the second item) */
  uint32_t *first, *whole;
  bool *is_key, *is_value; /* Indexed by atom */
};

static int decide_keys(const struct history *history, const struct form_hints *hints, bool *keys,
                       struct error *error) {
  for (size_t i = 0; i < history->count; i++) {
    const bool cas = is_called(&history->operations[i], "cas");
    hints->is_value[hints->whole[i]] = true;
    hints->is_key[hints->first[i]] |= !cas;
  }
  *keys = true;
  for (size_t i = 0; i < history->count; i++) {
    const uint32_t expected = hints->first[i];
    if (!is_called(&history->operations[i], "cas") || !hints->is_value[expected])
      continue;
    const struct text value = operation_input(&history->operations[i]);
    if (hints->is_key[expected])
      return error_set(
          error, ERR_BAD_INPUT,
          "index %" PRIu64 ": %.*s may be [key, [expected, new]] or [expected, new]; choose with "
          "--keys in-values or --keys none",
          history->operations[i].invoke_index, (int)(value.size > 60 ? 60 : value.size), value.data);
    *keys = false;
  }
  return 0;
}

static int guess_without_reads(const struct history *history, struct atoms *atoms, bool *keys,
                               struct error *error) {
  struct form_hints hints = {.first = xcalloc(history->count + 1, sizeof(uint32_t)),
                             .whole = xcalloc(history->count + 1, sizeof(uint32_t))};
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    struct text first = {0}, second = {0};
    split_pair(operation_input(operation), &first, &second);
    hints.first[i] = atoms_add(atoms, first).atom;
    hints.whole[i] = atoms_add(atoms, is_called(operation, "cas") ? second : operation_input(operation)).atom;
  }
  hints.is_key = xcalloc(atoms->count, sizeof(bool));
  hints.is_value = xcalloc(atoms->count, sizeof(bool));
  const int result = decide_keys(history, &hints, keys, error);
  free(hints.first);
  free(hints.whole);
  free(hints.is_key);
  free(hints.is_value);
  return result;
}

/* Returns true for a cas whose value is [key, expected, new], as some tests write it. */
static bool is_flat_cas(const struct operation *operation) {
  struct text items[3];
  return is_called(operation, "cas") && split_list(operation_input(operation), items, 3) == 3;
}

/* Detects Jepsen's independent objects: every value is [key, value], and a call without an argument has [key,
 * null]. */
static int guess_keys(const struct history *history, const struct object_model *model, struct atoms *atoms,
                      bool *keys, struct error *error) {
  bool has_null_argument = false, has_cas = false, has_flat_cas = false;
  *keys = false;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    struct text key, value;
    if (model->entry->functions && !operation->arguments->key.data && is_flat_cas(operation)) {
      has_flat_cas = true;
      continue;
    }
    if (operation->arguments->key.data || !split_pair(operation_input(operation), &key, &value))
      return 0;
    const bool cas = model->entry->functions && is_called(operation, "cas");
    if (cas && !is_pair(value))
      return 0;
    has_cas |= cas;
    if (is_register(model) && !is_called(operation, "read") && !is_called(operation, "delete"))
      continue;
    has_null_argument |= spells_null(value);
  }
  *keys = has_null_argument || has_flat_cas;
  return *keys || !has_cas ? 0 : guess_without_reads(history, atoms, keys, error);
}

/* Rejects a queue or stack history whose items may be either [key, value] or plain two-item lists, because
 * dequeues and pops are invoked with null. Accepts the history if all items have the same first element,
 * because both readings then agree. */
static int refuse_unclear_items(const struct history *history, struct atoms *atoms, struct error *error) {
  const struct operation *first = NULL;
  bool several = false, taken = false;
  uint32_t first_key = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const bool takes = is_called(operation, "dequeue") || is_called(operation, "pop"),
               answered = takes && operation->outcome == OUTCOME_OK;
    struct text key, value;
    if (operation->arguments->key.data || (takes && !spells_null(operation_input(operation))) ||
        (answered && !is_pair(operation_output(operation))))
      return 0;
    taken |= answered;
    if (takes)
      continue;
    if ((!is_called(operation, "enqueue") && !is_called(operation, "push")) ||
        !split_pair(operation_input(operation), &key, &value))
      return 0;
    const uint32_t atom = atoms_add(atoms, key).atom;
    first_key = first ? first_key : atom;
    first = first ? first : operation;
    several |= atom != first_key;
  }
  if (!taken || !several)
    return 0;
  const struct text value = operation_input(first);
  return error_set(error, ERR_BAD_INPUT,
                   "index %" PRIu64
                   ": %.*s may be [key, value] or a value that is a list; choose with --keys "
                   "in-values or --keys none",
                   first->invoke_index, (int)(value.size > 60 ? 60 : value.size), value.data);
}

int recognise_form(const struct history *history, const struct object_model *model, struct atoms *atoms,
                   struct form *form, struct error *error) {
  /* A program's model may span what looks like keys, as a transfer between two accounts does. */
  const bool guess = history->keys == KEYS_GUESSED && strcmp(model->entry->name, PROGRAM_MODEL_NAME) != 0,
             in_values = history->keys == KEYS_IN_VALUES;
  const bool is_named = model == &versioned_register_model;
  *form = (struct form){.keys_in_values = in_values, .versioned = is_named};
  if (guess && !is_register(model) && refuse_unclear_items(history, atoms, error) != 0)
    return ERR_BAD_INPUT;
  if (!is_register(model))
    return guess ? guess_keys(history, model, atoms, &form->keys_in_values, error) : 0;
  if (!in_values && has_versions(history, false, is_named)) {
    form->versioned = true;
    return 0;
  }
  if ((guess || in_values) && has_versions(history, true, is_named)) {
    *form = (struct form){.keys_in_values = true, .versioned = true};
    return 0;
  }
  return guess && !is_named ? guess_keys(history, model, atoms, &form->keys_in_values, error) : 0;
}

/* ---- One call ---- */

/* Removes the key from a result of the form [key, value]. Other results are left unchanged, because some
 * clients omit the key. For example, a set read that returns [1, 2] has two elements and no key. */
static int strip_key(const struct operation *operation, const struct object_model *model,
                     const struct function *function, struct atoms *atoms, struct call_content *content,
                     struct error *error) {
  struct text key, value;
  if (!split_pair(content->output, &key, &value) ||
      (model == &set_model && is_called(operation, "read") && !spells_null(value) && *value.data != '['))
    return 0;
  if (!content->key.data)
    content->key = key;
  if (atoms_add(atoms, key).atom == atoms_add(atoms, content->key).atom)
    content->output = value;
  else if (function && function->effect != EFFECT_BLIND && function->effect != EFFECT_OVERWRITE)
    return error_set(error, ERR_BAD_INPUT,
                     "index %" PRIu64
                     ": the result has key %.*s, but the invocation has key %.*s; a result must "
                     "be [key, value] with the key of its invocation",
                     operation->complete_index, (int)(key.size > 40 ? 40 : key.size), key.data,
                     (int)(content->key.size > 40 ? 40 : content->key.size), content->key.data);
  return 0;
}

static void split_flat_cas(struct atoms *atoms, struct call_content *content) {
  struct text items[3];
  struct bytes values = {0};
  split_list(content->input, items, 3);
  bytes_append_format(&values, "[%.*s,%.*s]", (int)items[1].size, items[1].data, (int)items[2].size,
                      items[2].data);
  content->key = items[0];
  content->input = history_text(atoms->texts, (const char *)values.data, values.size);
  bytes_free(&values);
}

int split_call(const struct form *form, const struct operation *operation, const struct object_model *model,
               const struct function *function, struct atoms *atoms, struct call_content *content,
               struct error *error) {
  *content = (struct call_content){.key = operation->arguments->key, .input = operation_input(operation)};
  if (operation->outcome == OUTCOME_OK)
    content->output = operation_output(operation);
  int result = 0;
  if (form->keys_in_values && is_flat_cas(operation)) {
    if (canonical_equal(content->input, content->output))
      content->output = (struct text){0};
    split_flat_cas(atoms, content);
  } else if (form->keys_in_values) {
    /* A function without an argument may have the bare key, or [key], in its place. */
    if (!split_pair(content->input, &content->key, &content->input) && !content->key.data && function &&
        !function_forms[function_named(operation->arguments->function)].takes_value) {
      if (split_list(content->input, &content->key, 1) != 1)
        content->key = content->input;
      content->input = (struct text){0};
    }
    result = strip_key(operation, model, function, atoms, content, error);
  }
  struct text version;
  if (form->versioned)
    split_pair(content->input, &version, &content->input);
  return result;
}

/* ---- Unsupported workloads ---- */

enum workload {
  TRANSACTIONS,
  BANK,
  COUNTER,
  MULTI_REGISTER,
  LISTS,
  LOG,
  UNIQUE_IDS,
  BROADCAST,
  COMMENTS,
  WORKLOAD_COUNT
};

static const struct {
  const char *what, *instead;
  const char *models;    /* Model names in other tools, each between spaces */
  const char *functions; /* Functions that only this workload has */
} unsupported[WORKLOAD_COUNT] = {
    [TRANSACTIONS] =
        {"transactions of several reads and writes",
         "Elle and elle-cli check them (--model rw-register, long-fork); Assay checks those that "
         "append to lists (--model list-append)",
         " txn rw-register long-fork txn-rw-register ", " txn "},
    [BANK] = {"bank transfers",
              "elle-cli checks them (--model bank), and so can a model of your own (--model-command)",
              " bank ", " transfer "},
    [COUNTER] = {"updates of an eventually consistent counter",
                 "elle-cli checks them (--model counter); Assay's model counter is linearizable",
                 " g-counter pn-counter ", " "},
    [MULTI_REGISTER] =
        {"accesses to several registers at once",
         "Knossos checks them (its model multi-register); for one key per operation, pass flags such as --member value.k=key",
         " multi-register ", " "},
    [LISTS] = {"appends to lists",
               "record them as transactions such as [[\"append\", key, element]] (--model list-append)",
               " append ", " "},
    [LOG] = {"operations on a Kafka-style log", "Jepsen's own workload checks them", " kafka ", " send "},
    [UNIQUE_IDS] = {"requests for unique ids", "Jepsen's own checker unique-ids checks them", " unique-ids ",
                    " generate "},
    [BROADCAST] = {"broadcasts", "Maelstrom checks them", " broadcast ", " broadcast "},
    [COMMENTS] = {"inserts that are read together", "elle-cli checks them (--model comments, sequential)",
                  " comments sequential ", " "},
};

/* Returns the unsupported workload that an operation belongs to, or WORKLOAD_COUNT if there is none. Its
 * function alone need be considered only once. */
static enum workload workload_of(const struct operation *operation, bool is_new_function) {
  const struct text argument = operation_input(operation);
  if (argument.data && *argument.data == '[' && is_transaction(argument))
    return TRANSACTIONS;
  if (argument.data && *argument.data == '{' && is_called(operation, "read"))
    return MULTI_REGISTER;
  enum workload workload = is_new_function ? 0 : WORKLOAD_COUNT;
  while (workload < WORKLOAD_COUNT &&
         !has_word(unsupported[workload].functions, operation->arguments->function))
    workload++;
  return workload;
}

static int refuse(enum workload workload, const char *place, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "%sthese operations are %s, which no model supports; %s", place,
                   unsupported[workload].what, unsupported[workload].instead);
}

/* Adds an operation to the traits. Returns true if it is the first with its function. */
static bool add_traits(struct traits *traits, struct text_table *functions,
                       const struct operation *operation) {
  const uint32_t known = functions->count;
  const bool is_new = text_table_add(functions, operation->arguments->function) == known;
  const bool read = is_called(operation, "read");
  if (is_new) {
    traits->only_reads &= read;
    traits->adds |= is_called(operation, "add");
    traits->appends |= is_called(operation, "append");
    traits->reads |= read;
  }
  const char *answer = read && operation->outcome == OUTCOME_OK ? operation_output(operation).data : NULL;
  if (answer) {
    traits->reads_objects |= *answer == '{';
    traits->reads_numbers |= *answer == '-' || (*answer >= '0' && *answer <= '9');
  }
  return is_new;
}

int traits_find(const struct history *history, struct traits *traits, struct error *error) {
  struct text_table functions = {0};
  enum workload workload = WORKLOAD_COUNT;
  char place[40];
  *traits = (struct traits){.only_reads = true};
  for (size_t i = 0; i < history->count && workload == WORKLOAD_COUNT; i++) {
    const bool is_new = add_traits(traits, &functions, &history->operations[i]);
    if (is_new) {
      ARRAY_MAKE_ROOM(traits->first_uses, traits->function_count, traits->capacity);
      traits->first_uses[traits->function_count++] = i;
    }
    workload = workload_of(&history->operations[i], is_new);
    if (workload != WORKLOAD_COUNT)
      snprintf(place, sizeof place, "index %" PRIu64 ": ", history->operations[i].invoke_index);
  }
  text_table_free(&functions);
  if (workload != WORKLOAD_COUNT)
    return refuse(workload, place, error);
  if (traits->only_reads && traits->reads_objects)
    return refuse(BANK, "", error);
  return traits->appends && traits->reads ? refuse(LISTS, "", error) : 0;
}

/* Returns true if every read returns [its key, a number]. That is a counter and not a set of two elements,
 * except that both readings agree on the adds [0, 0] and [0, n] alone. */
static bool has_keyed_counters(const struct history *history) {
  size_t adds = 0, counts = 0;
  bool adds_zero = false;
  for (size_t i = 0; i < history->count && history->keys != KEYS_NONE; i++) {
    const struct operation *operation = &history->operations[i];
    struct text key, value, read_key;
    if (!split_pair(operation_input(operation), &key, &value))
      return false;
    adds += is_called(operation, "add");
    adds_zero |= text_equal(key, text_of("0")) && text_equal(value, key);
    if (!is_called(operation, "read") || operation->outcome != OUTCOME_OK ||
        !operation_output(operation).data)
      continue;
    if (!split_pair(operation_output(operation), &read_key, &value) || !canonical_equal(key, read_key) ||
        *value.data == '[')
      return false;
    counts += !spells_null(value);
  }
  return counts > 0 && !(adds == 2 && adds_zero);
}

bool reads_totals(const struct history *history, const struct traits *traits) {
  return traits->adds && (traits->reads_numbers || has_keyed_counters(history));
}

int reject_unsupported_model(struct text name, struct error *error) {
  for (enum workload workload = 0; workload < WORKLOAD_COUNT; workload++)
    if (has_word(unsupported[workload].models, name))
      return refuse(workload, "", error);
  return 0;
}
