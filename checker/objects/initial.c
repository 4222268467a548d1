#include "checker/objects/initial.h"

#include <stdlib.h>
#include <string.h>

#include "histories/jscan.h"

struct initial_key {
  uint32_t key;     /* Atom of the member's name as a string */
  uint32_t literal; /* Atom of the name parsed as JSON, to match keys that are not strings */
  struct initial_contents filling;
};

/* ---- The contents of one object ---- */

static int wrong_format(const struct object_model *model, const char *wanted, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "the initial value of a %s must be %s", model->entry->name, wanted);
}

static bool is_version(struct text json) {
  struct jscan scanner = jscan_make(json.data, json.size);
  uint64_t version;
  jscan_begin_array(&scanner);
  return jscan_next_element(&scanner) && jscan_unsigned(&scanner, &version) && version < UINT32_MAX / 10;
}

static int check_state(const struct initial *initial, struct value state, struct error *error) {
  struct call setup = {.operation = NO_OPERATION, .function = initial->model->filling, .input = state};
  const char *fault = initial->model->decode ? initial->model->decode(initial->atoms, &setup) : NULL;
  return fault ? error_set(error, ERR_BAD_INPUT, "wrong initial value: %s", fault) : 0;
}

static int parse_contents(const struct initial *initial, struct text json, struct initial_contents *filling,
                          struct error *error) {
  const struct object_model *model = initial->model;
  struct jscan scanner = jscan_make(json.data, json.size);
  bool flag;
  *filling = (struct initial_contents){0};
  if (text_equal(json, text_of("null")))
    return 0;
  filling->value = atoms_add(initial->atoms, json);
  switch (model->contents) {
  case CONTENTS_NONE:
    return error_set(error, ERR_BAD_INPUT, "a %s cannot be given an initial value", model->entry->name);
  case CONTENTS_STATE:
    return check_state(initial, filling->value, error);
  case CONTENTS_VALUE:
  case CONTENTS_TEXT:
    break;
  case CONTENTS_LIST:
    return atoms_is_list(initial->atoms, filling->value)
               ? 0
               : wrong_format(model, "a list, such as [1,2]", error);
  case CONTENTS_VERSIONED:
    return atoms_length(initial->atoms, filling->value) == 2 && is_version(json)
               ? 0
               : wrong_format(model, "[version, value], such as [3,0]", error);
  case CONTENTS_PROCESS:
    if (!jscan_signed(&scanner, &filling->process) || !jscan_end(&scanner))
      return wrong_format(model, "the number of the process that holds it, or null", error);
    break;
  case CONTENTS_FLAG:
    if ((*json.data != 't' && *json.data != 'f') || !jscan_boolean(&scanner, &flag))
      return wrong_format(model, "true if it is held, or false", error);
    if (!flag)
      *filling = (struct initial_contents){0};
    break;
  }
  return 0;
}

/* ---- Contents by key ---- */

static uint32_t add_name(const struct initial *initial, const struct jscan_string *name, uint32_t *literal) {
  const struct text quoted = text_make(name->raw.data - 1, (size_t)name->raw.size + 2);
  const uint32_t key = atoms_add(initial->atoms, quoted).atom;
  const struct text content = atoms_text(initial->atoms, key),
                    text = history_text(initial->atoms->texts, content.data, content.size);
  *literal =
      text.size > 0 && jscan_is_valid(text.data, text.size) ? atoms_add(initial->atoms, text).atom : key;
  return key;
}

static int parse_keys(struct initial *initial, struct text json, struct error *error) {
  struct jscan scanner = jscan_make(json.data, json.size);
  struct jscan_string name;
  struct text value;
  uint32_t capacity = 0;
  jscan_begin_object(&scanner);
  while (jscan_next_member(&scanner, &name) && jscan_skip(&scanner, &value)) {
    struct initial_key key;
    if (parse_contents(initial, value, &key.filling, error) != 0)
      return error->code;
    key.key = add_name(initial, &name, &key.literal);
    ARRAY_MAKE_ROOM(initial->keys, initial->key_count, capacity);
    initial->keys[initial->key_count++] = key;
  }
  return 0;
}

static bool has_keys(const struct objects *objects) {
  for (uint32_t i = 0; i < objects->part_count; i++)
    if (objects->parts[i].key != ATOM_NULL)
      return true;
  return objects->model->contents == CONTENTS_TEXT;
}

int initial_make_same(struct objects *objects, struct text json, struct initial *initial,
                      struct error *error) {
  *initial = (struct initial){.model = objects->model, .atoms = &objects->atoms};
  return parse_contents(initial, json, &initial->all, error);
}

int initial_make(struct objects *objects, struct text json, struct initial *initial, struct error *error) {
  if (*json.data != '{' || !has_keys(objects))
    return initial_make_same(objects, json, initial, error);
  *initial = (struct initial){.model = objects->model, .atoms = &objects->atoms};
  const int result = parse_keys(initial, json, error);
  if (result != 0)
    initial_free(initial);
  return result;
}

void initial_free(struct initial *initial) {
  free(initial->keys);
  *initial = (struct initial){0};
}

/* ---- Setup calls ---- */

static struct initial_contents contents_of(const struct initial *initial, uint32_t key) {
  for (uint32_t i = 0; i < initial->key_count; i++)
    if (initial->keys[i].key == key || initial->keys[i].literal == key)
      return initial->keys[i].filling;
  return initial->all;
}

struct object_calls initial_prepend_calls(const struct initial *initial, const struct object_calls *part) {
  const struct initial_contents filling = contents_of(initial, part->key);
  const bool list = initial->model->contents == CONTENTS_LIST;
  struct object_calls filled = *part;
  filled.given = list ? atoms_length(initial->atoms, filling.value) : filling.value.atom != ATOM_NULL;
  filled.count = part->count + filled.given;
  filled.calls = xcalloc(filled.count + (size_t)1, sizeof *filled.calls);
  for (uint32_t i = 0; i < filled.given; i++)
    filled.calls[i] = (struct call){
        .operation = NO_OPERATION,
        .function = initial->model->filling,
        .process = filling.process,
        .input = list ? (struct value){.atom = atoms_items(initial->atoms, filling.value)[i]} : filling.value,
    };
  if (filled.given > 0 && initial->model->decode)
    initial->model->decode(initial->atoms, filled.calls);
  memcpy(filled.calls + filled.given, part->calls, part->count * sizeof *part->calls);
  return filled;
}
