/* objects.c: each object is a list, whose last item is the value of a register, lock or name. */
#include "harness/judge/situations/test/objects.h"

#include <stdio.h>

static json_t *list_of(json_t *store, const char *key, const json_t *name) {
  char path[200];
  snprintf(path, sizeof path, "%s/%s", key, json_string_value(name) ?: "");
  if (!json_object_get(store, path))
    json_object_set_new(store, path, json_array());
  return json_object_get(store, path);
}

static json_t *last_of(const json_t *list) {
  return json_array_get(list, json_array_size(list) - 1);
}

static json_t *transact(json_t *store, json_t *steps, bool has_lists) {
  for (size_t i = 0; i < json_array_size(steps); i++) {
    json_t *step = json_array_get(steps, i), *list = list_of(store, "", json_array_get(step, 1));
    if (json_is_null(last_of(step)))
      json_array_set_new(step, 2, has_lists ? json_copy(list) : json_incref(last_of(list) ?: json_null()));
    else
      json_array_append(list, last_of(step));
  }
  return json_incref(steps);
}

static const char *move(json_t *from, json_t *to) {
  if (last_of(to) && json_is_object(last_of(to)) != json_is_object(last_of(from)))
    return json_is_object(last_of(to)) ? "\"EISDIR\"" : "\"ENOTDIR\"";
  json_array_append(to, last_of(from));
  json_array_clear(from);
  return NULL;
}

static const char *use_name(json_t *store, const struct arguments *call, json_t *value, json_t **result) {
  const struct text f = call->function;
  json_t *list = list_of(store, call->key.data, json_array_get(value, 0) ?: value), *found = last_of(list);
  if (found && has_word(" link create mkdir ", f))
    return "\"EEXIST\"";
  if (!found && has_word(" rename unlink rmdir readfile lstat ", f))
    return "\"ENOENT\"";
  if (json_is_object(found) && has_word(" replace unlink readfile ", f))
    return "\"EISDIR\"";
  if (!json_is_object(found) && has_word(" rmdir ", f))
    return "\"ENOTDIR\"";
  if (has_word(" rename ", f))
    return move(list, list_of(store, call->key.data, last_of(value)));
  if (has_word(" unlink rmdir ", f))
    json_array_clear(list);
  else if (has_word(" replace link ", f))
    json_array_append(list, last_of(value));
  else if (has_word(" create mkdir ", f))
    json_array_append_new(list, has_word(" mkdir ", f) ? json_object() : json_string(""));
  else if (has_word(" lstat ", f))
    *result = json_string(json_is_object(found) ? "directory" : "file");
  else
    *result = has_word(" readdir ", f) ? json_boolean(found) : json_incref(found);
  return NULL;
}

static json_t *read_list(json_t *list, enum model_id model, struct text f, const json_t *value) {
  const size_t count = json_array_size(list);
  json_int_t sum = 0;
  bool is_found = false;
  for (size_t i = 0; i < count; i++) {
    sum += json_integer_value(json_array_get(list, i));
    is_found |= !value || json_equal(json_array_get(list, i), value);
  }
  if (has_word(" exists contains ", f))
    return json_boolean(is_found);
  if (model == MODEL_COUNTER)
    return json_integer(sum);
  if (model == MODEL_VERSIONED_KEY_VALUE && count > 0)
    return json_pack("[IO]", (json_int_t)count, last_of(list));
  return model == MODEL_SET ? json_copy(list) : json_incref(last_of(list));
}

static const char *use_list(json_t *list, enum model_id model, struct text f, json_t *value,
                            json_t **result) {
  const size_t count = json_array_size(list);
  const json_t *expected = json_array_get(value, 0);
  if (expected && (model == MODEL_VERSIONED_KEY_VALUE ? json_integer_value(expected) != (json_int_t)count
                                                      : !json_equal(expected, last_of(list) ?: json_null())))
    return "\"mismatch\"";
  if (has_word(" acquire ", f) && count > 0)
    return "\"held\"";
  if (has_word(" dequeue pop ", f)) {
    const size_t index = model == MODEL_STACK ? count - 1 : 0;
    *result = json_incref(json_array_get(list, index));
    return json_array_remove(list, index) == 0 ? NULL : "\"empty\"";
  }
  if (has_word(" delete release ", f))
    json_array_clear(list);
  else if (function_answers(f))
    *result = read_list(list, model, f, value);
  else
    json_array_append(list, expected ? last_of(value) : value ?: json_true());
  return NULL;
}

static json_t *use_log(json_t *log, struct text f, json_t *value) {
  if (!function_answers(f)) {
    json_array_append(log, value ?: json_null());
    return json_integer((json_int_t)json_array_size(log) - 1);
  }
  json_t *entries = json_array();
  for (json_int_t offset = json_integer_value(value); offset < (json_int_t)json_array_size(log); offset++)
    json_array_append_new(entries, json_pack("[IO]", offset, json_array_get(log, (size_t)offset)));
  return entries;
}

const char *objects_execute(json_t *store, enum model_id model, const struct arguments *call,
                            json_t **result) {
  json_t *value = json_loadb(call->value.data, call->value.size, JSON_DECODE_ANY, NULL);
  const char *error = NULL;
  *result = NULL;
  if (model == MODEL_LIST_APPEND || model == MODEL_RW_REGISTER)
    *result = transact(store, value, model == MODEL_LIST_APPEND);
  else if (family_of(&model_table[model])->has_offsets)
    *result = use_log(list_of(store, call->key.data, NULL), call->function, value);
  else if (model == MODEL_POSIX)
    error = use_name(store, call, value, result);
  else
    error = use_list(list_of(store, call->key.data, NULL), model, call->function, value, result);
  json_decref(value);
  return error;
}
