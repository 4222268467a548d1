/* decode.c: validates the calls of the model posix, and sets their member `posix`. */
#include "checker/objects/posix/posix.h"
#include "histories/canonical.h"

static bool is_json(const struct atoms *atoms, uint32_t atom, const char *json) {
  return text_equal(atoms_json(atoms, atom), text_of(json));
}

static bool is_string(const struct atoms *atoms, uint32_t atom) {
  return *atoms_json(atoms, atom).data == '"';
}

static bool is_integer(const struct atoms *atoms, uint32_t atom) {
  int64_t number;
  return atoms_integer(atoms, atom, &number);
}

/* Names are compared as text, so each must have only one spelling. */
static bool is_name(const struct atoms *atoms, uint32_t atom) {
  const struct text path = atoms_text(atoms, atom);
  if (!is_string(atoms, atom))
    return false;
  for (size_t begin = path.data[0] == '/', end = begin; end <= path.size; end++) {
    if (end < path.size && path.data[end] != '/')
      continue;
    if (text_begins(text_of(".."), text_make(path.data + begin, end - begin)))
      return false;
    begin = end + 1;
  }
  return true;
}

/* Returns the [name, entry] among the first `count` items of a setup call that has the name, or NULL. */
static const uint32_t *find_pair(const struct atoms *atoms, const struct call *setup, uint32_t count,
                                 uint32_t name) {
  for (uint32_t i = 0; i < count; i++) {
    const uint32_t *pair = atoms_items(atoms, (struct value){atoms_items(atoms, setup->input)[i]});
    if (pair[0] == name)
      return pair;
  }
  return NULL;
}

/* Validates a list of [name, entry], and gives atoms to the items of those pairs. */
static bool decode_state(struct atoms *atoms, struct call *setup) {
  struct bytes json = {0};
  bool is_right = atoms_is_list(atoms, setup->input);
  for (uint32_t i = 0; i < atoms_length(atoms, setup->input) && is_right; i++) {
    bytes_clear(&json);
    canonical_write(atoms_json(atoms, atoms_items(atoms, setup->input)[i]), &json);
    const struct value pair =
        atoms_add(atoms, history_text(atoms->texts, (const char *)json.data, json.size));
    const uint32_t *items = atoms_items(atoms, pair);
    is_right =
        pair.atom == atoms_items(atoms, setup->input)[i] && atoms_length(atoms, pair) == 2 &&
        is_name(atoms, items[0]) && !find_pair(atoms, setup, i, items[0]) &&
        (is_integer(atoms, items[1]) || is_json(atoms, items[1], "\"\"") || is_json(atoms, items[1], "{}"));
  }
  bytes_free(&json);
  return is_right;
}

uint32_t posix_initial_entry(const struct atoms *atoms, const struct call *setup, uint32_t name) {
  assert(setup->operation == NO_OPERATION);
  const uint32_t *pair = find_pair(atoms, setup, atoms_length(atoms, setup->input), name);
  if (!pair)
    return ABSENT;
  return is_json(atoms, pair[1], "{}") ? DIRECTORY : pair[1];
}

static const char *decode_arguments(struct atoms *atoms, struct call *call) {
  const uint32_t *pair = atoms_length(atoms, call->input) == 2 ? atoms_items(atoms, call->input) : NULL;
  call->posix = (struct posix_call){call->input.atom, call->input.atom, ABSENT};
  if (call->function == POSIX_RENAME) {
    if (!pair)
      return "the \"value\" of a rename must be [old name, new name]";
    call->posix = (struct posix_call){pair[0], pair[1], ABSENT};
  } else if (call->function == POSIX_LINK || call->function == POSIX_REPLACE) {
    if (!pair || !is_integer(atoms, pair[1]))
      return "link and replace publish a private file: their \"value\" must be [name, a whole number for its contents]";
    call->posix = (struct posix_call){pair[0], pair[0], pair[1]};
  } else if (call->function == POSIX_CREATE) {
    call->posix.entry = atoms_add(atoms, text_of("\"\"")).atom;
  } else if (call->function == POSIX_MKDIR) {
    call->posix.entry = DIRECTORY;
  }
  if (is_name(atoms, call->posix.name) && is_name(atoms, call->posix.target))
    return NULL;
  return "\"value\" must have a name, such as \"a/x\", without \".\", \"..\" or an empty component";
}

static const char *decode_result(const struct atoms *atoms, struct call *call) {
  const uint32_t result = call->output.atom;
  switch (call->function) {
  case POSIX_READFILE:
    call->posix.entry = result;
    if (is_integer(atoms, result) || is_string(atoms, result))
      return NULL;
    return "a readfile must return the contents, or \"\" for an empty file; record a missing file as fail with the error \"ENOENT\"";
  case POSIX_LSTAT:
    call->posix.entry = is_json(atoms, result, "\"directory\"") ? DIRECTORY : SOME_FILE;
    if (call->posix.entry == DIRECTORY || is_json(atoms, result, "\"file\"") ||
        is_json(atoms, result, "\"other\""))
      return NULL;
    return "an lstat must return \"file\", \"directory\" or \"other\"; record a missing name as fail with the error \"ENOENT\"";
  case POSIX_READDIR:
    call->posix.entry = is_json(atoms, result, "true") ? SOME_ENTRY : ABSENT;
    if (spells_flag(atoms_json(atoms, result)))
      return NULL;
    return "a readdir must return true or false: record a listing as one operation per name";
  default:
    if (result == ATOM_NULL || result == call->input.atom || is_json(atoms, result, "0") ||
        is_json(atoms, result, "true"))
      return NULL;
    return "a change that succeeded must return null; record an error as fail with its name, such as \"EEXIST\"";
  }
}

const char *posix_decode(struct atoms *atoms, struct call *call) {
  if (call->operation == NO_OPERATION)
    return decode_state(atoms, call)
               ? NULL
               : "it must list distinct names with their contents, as in [[\"a/x\",17],[\"a/directory\",{}]]";
  const char *fault = decode_arguments(atoms, call);
  return fault || call->outcome != OUTCOME_OK ? fault : decode_result(atoms, call);
}

static bool is_below_any(const struct key_table *names, struct text name) {
  for (size_t size = 1; size < name.size; size++)
    if (name.data[size] == '/' && key_table_find(names, checksum(name.data, size)) != NONE)
      return true;
  return false;
}

const struct call *posix_find_misfit(const struct object_calls *part, const char **fault) {
  struct key_table names = {0};
  const struct call *misfit = NULL;
  for (const struct call *call = part->calls; call < part->calls + part->count; call++) {
    const struct text name = atoms_text(part->atoms, call->posix.name),
                      target = atoms_text(part->atoms, call->posix.target);
    *key_table_place(&names, checksum(name.data, name.size)) = 0;
    *key_table_place(&names, checksum(target.data, target.size)) = 0;
  }
  for (const struct call *call = part->calls; call < part->calls + part->count && !misfit; call++)
    if (is_below_any(&names, atoms_text(part->atoms, call->posix.name)) ||
        is_below_any(&names, atoms_text(part->atoms, call->posix.target)))
      misfit = call;
  key_table_free(&names);
  *fault =
      "its name is below that of another operation, but the model posix needs fixed parent directories; leave the operations on them out";
  return misfit;
}
