/* form.c: finds the keys and versions in the values of a history, and splits them off. */
#include <inttypes.h>

#include "histories/jscan.h"
#include "histories/meaning/internal.h"

bool split_pair(struct text value, struct text *first, struct text *second) {
  struct text items[2];
  if (jscan_items(value, items, 2) != 2)
    return false;
  *first = items[0];
  *second = items[1];
  return true;
}

static bool is_pair(struct text value) {
  struct text first, second;
  return split_pair(value, &first, &second);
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

/* Decides the format of a history that has only writes and cas. The value of a cas may be [key, [expected,
 * new]], or [expected, new] with a list as the new value. It is the latter if some operation wrote its first
 * item as a whole value. */
static int guess_without_reads(const struct history *history, bool *keys, struct error *error) {
  const struct operation *end = history->operations + history->count;
  struct value_set as_keys = {0}, as_values = {0};
  struct text first = {0}, second = {0};
  int status = 0;
  for (const struct operation *at = history->operations; at < end; at++) {
    split_pair(operation_input(at), &first, &second);
    value_set_add(&as_values, is_called(at, "cas") ? second : operation_input(at));
    if (!is_called(at, "cas"))
      value_set_add(&as_keys, first);
  }
  *keys = true;
  for (const struct operation *at = history->operations; at < end && status == 0; at++) {
    const struct text value = operation_input(at);
    if (!is_called(at, "cas") || !split_pair(value, &first, &second) || !value_set_has(&as_values, first))
      continue;
    *keys = false;
    if (value_set_has(&as_keys, first))
      status =
          error_set(error, ERR_BAD_INPUT,
                    "index %" PRIu64 ": %.*s may be [key, [expected, new]] or [expected, new]; choose with "
                    "--keys in-values or --keys none",
                    at->invoke_index, (int)(value.size > 60 ? 60 : value.size), value.data);
  }
  value_set_free(&as_keys);
  value_set_free(&as_values);
  return status;
}

/* Returns true for a cas whose value is [key, expected, new], as some tests write it. */
static bool is_flat_cas(const struct operation *operation) {
  struct text items[3];
  return is_called(operation, "cas") && jscan_items(operation_input(operation), items, 3) == 3;
}

/* Detects Jepsen's independent objects: every value is [key, value], and a call without an argument has [key,
 * null]. */
static int guess_keys(const struct history *history, const struct model_entry *model, bool *keys,
                      struct error *error) {
  bool has_null_argument = false, has_cas = false, has_flat_cas = false;
  *keys = false;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    struct text key, value;
    if (model->functions && !operation->arguments->key.data && is_flat_cas(operation)) {
      has_flat_cas = true;
      continue;
    }
    if (operation->arguments->key.data || !split_pair(operation_input(operation), &key, &value))
      return 0;
    const bool cas = model->functions && is_called(operation, "cas");
    if (cas && !is_pair(value))
      return 0;
    has_cas |= cas;
    if (model->kind == OBJECT_REGISTER && !is_called(operation, "read") && !is_called(operation, "delete"))
      continue;
    has_null_argument |= spells_null(value);
  }
  *keys = has_null_argument || has_flat_cas;
  return *keys || !has_cas ? 0 : guess_without_reads(history, keys, error);
}

/* Rejects a queue or stack history whose items may be either [key, value] or plain two-item lists, because
 * dequeues and pops are invoked with null. Accepts the history if all items have the same first element,
 * because both readings then agree. */
static int refuse_unclear_items(const struct history *history, struct error *error) {
  const struct operation *first = NULL;
  bool several = false, taken = false;
  struct text first_key = {0};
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
    first_key = first ? first_key : key;
    first = first ? first : operation;
    several |= !canonical_equal(key, first_key);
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

int settle_form(const struct history *history, struct meaning *meaning, struct error *error) {
  const struct model_entry *model = meaning->model;
  const bool guesses = history->keys == KEYS_GUESSED && !model->spans_keys;
  meaning->keys_in_values = history->keys == KEYS_IN_VALUES;
  if (model->kind == OBJECT_REGISTER) {
    const bool without_keys = !meaning->keys_in_values && has_versions(history, false, model->has_versions);
    if (without_keys || (history->keys != KEYS_NONE && has_versions(history, true, model->has_versions))) {
      meaning->model = &model_table[MODEL_VERSIONED_REGISTER];
      meaning->keys_in_values = !without_keys;
    }
  } else if (guesses && refuse_unclear_items(history, error) != 0) {
    return ERR_BAD_INPUT;
  }
  if (!guesses || meaning->model->has_versions)
    return 0;
  const int status = guess_keys(history, model, &meaning->keys_in_values, error);
  if (!meaning->keys_in_values && model->kind == OBJECT_COUNTER) /* It cannot hold a pair. */
    meaning->keys_in_values = reads_keyed_totals(history, true);
  return status;
}

/* ---- One call ---- */

/* Removes the key from a result of the form [key, value]. Other results are left unchanged, because some
 * clients omit the key. For example, a set read that returns [1, 2] has two elements and no key. */
static int strip_key(const struct operation *operation, const struct model_entry *model,
                     const struct function *function, struct call_content *content, struct error *error) {
  struct text key, value;
  if (!split_pair(content->output, &key, &value) ||
      (model->kind == OBJECT_SET && is_called(operation, "read") && !spells_null(value) &&
       *value.data != '['))
    return 0;
  if (!content->key.data)
    content->key = key;
  if (canonical_equal(key, content->key))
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

int meaning_split(const struct meaning *meaning, const struct operation *operation,
                  const struct function *function, struct call_content *content, struct error *error) {
  *content = (struct call_content){.key = operation->arguments->key, .input = operation_input(operation)};
  if (operation->outcome == OUTCOME_OK)
    content->output = operation_output(operation);
  int result = 0;
  if (meaning->keys_in_values && is_flat_cas(operation)) {
    if (canonical_equal(content->input, content->output))
      content->output = (struct text){0};
    struct text items[3] = {0};
    jscan_items(content->input, items, 3);
    *content = (struct call_content){items[0], items[2], content->output, items[1]};
  } else if (meaning->keys_in_values) {
    /* A function without an argument may have the bare key, or [key], in its place. */
    if (!split_pair(content->input, &content->key, &content->input) && !content->key.data && function &&
        !function_forms[function_named(operation->arguments->function)].takes_value) {
      if (jscan_items(content->input, &content->key, 1) != 1)
        content->key = content->input;
      content->input = (struct text){0};
    }
    result = strip_key(operation, meaning->model, function, content, error);
  }
  struct text version;
  if (meaning->model->has_versions)
    split_pair(content->input, &version, &content->input);
  return result;
}
