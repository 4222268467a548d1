#include "histories/dialect/fields.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "histories/foreign/recorders.h"
#include "histories/jscan.h"

/* ---- Roles ---- */

static const struct {
  const char *name;
  const char *spellings; /* Letters and digits only, as for has_word() */
} roles[FIELD_ROLES] = {
    [FIELD_OTHER] = {"", ""},
    [FIELD_PROCESS] = {"process",
                       " process processid proc p pid client clientid thread threadid tid worker "},
    [FIELD_TYPE] = {"type", " type status outcome event "},
    [FIELD_F] = {"f", " f fn func function op optype operation method kind action cmd command "},
    [FIELD_KEY] = {"key",
                   " key k keyid keyname object obj objectid register reg name path lock lockname lockid "
                   "resource queue topic var variable "},
    [FIELD_VALUE] = {"value", " value v val arg args argument input in item element elem data payload new "
                              "newvalue newval to "},
    [FIELD_ERROR] = {"error", " error err errmsg errormessage exception exc "},
    [FIELD_TIME] = {"time", " time t ts timestamp "},
    [FIELD_NODE] = {"node", " node "},
    [FIELD_RESULT] = {"result", " result res ret retval returnvalue returned output out answer response resp "
                                "reply prev previous prevvalue got observed "},
    [FIELD_EXPECTED] = {"expected", " expected expectedvalue expect old oldvalue oldval from "},
    [FIELD_SUCCESS] = {"success",
                       " success succeeded ok swapped applied added inserted removed deleted changed "
                       "acquired "},
    [FIELD_FOUND] = {"found", " found exists existed present "},
    [FIELD_VERSION] = {"version", ""},
    [FIELD_UNKNOWN] = {"unknown", " unknown timeout timedout indeterminate "},
    [FIELD_CALL] = {"call", " call called start started begin invoke invoked invocation "},
    [FIELD_RETURN] = {"return", " return end ended finish finished complete completed completion "},
    [FIELD_IGNORED] =
        {NAME_IGNORED,
         " index seq sequence line opid requestid reqid trace traceid spanid uuid latency duration "
         "elapsed wall date host hostname server endpoint leader replica nodeid session attempt "
         "attempts retries level logger msg message note comment debug meta metadata "
         "final phase term commit "},
};

const char *field_role_name(enum field_role role) {
  assert(role < FIELD_ROLES);
  return roles[role].name;
}

enum field_role field_role_named(struct text name) {
  for (enum field_role role = FIELD_PROCESS; role < FIELD_ROLES; role++)
    if (text_equal(name, text_of(roles[role].name)))
      return role;
  return FIELD_OTHER;
}

static const char inputs[] = " input in request req args ", outputs[] = " output out response resp reply ";

static bool is_inside(struct text path, const char *objects) {
  const char *dot = path.size > 0 ? memchr(path.data, '.', path.size) : NULL;
  return dot && has_word(objects, text_make(path.data, (size_t)(dot - path.data)));
}

bool field_is_of_input(struct text path) {
  return is_inside(path, inputs);
}

bool field_is_of_output(struct text path) {
  return is_inside(path, outputs);
}

static enum field_role role_spelled(struct text word) {
  for (enum field_role role = FIELD_PROCESS; role < FIELD_ROLES; role++)
    if (has_word(roles[role].spellings, word))
      return role;
  return FIELD_OTHER;
}

/* Returns the role of a name that ends with a word for a time, such as "startns". */
static enum field_role role_of_time(struct text word) {
  static const char endings[] = " time timestamp ts at ns us ms nanos micros millis timens timeus timems ";
  for (size_t size = 1; size < word.size; size++) {
    if (!has_word(endings, text_make(word.data + size, word.size - size)))
      continue;
    const enum field_role role = role_spelled(text_make(word.data, size));
    if (role == FIELD_CALL || role == FIELD_RETURN || role == FIELD_TIME || role == FIELD_IGNORED)
      return role;
    if (role == FIELD_RESULT)
      return FIELD_RETURN;
  }
  return FIELD_OTHER;
}

int64_t field_time_unit_ns(struct text path) {
  static const struct {
    const char *spellings;
    int64_t ns;
  } units[] = {{" ns nanos ", 1}, {" us micros ", NS_PER_US}, {" ms millis ", NS_PER_MS}};
  for (size_t at = 1; at < path.size; at++) {
    const bool begins_word =
        !isalpha((unsigned char)path.data[at - 1]) ||
        (islower((unsigned char)path.data[at - 1]) && isupper((unsigned char)path.data[at]));
    for (size_t i = 0; begins_word && i < ARRAY_SIZE(units); i++)
      if (has_word(units[i].spellings, text_make(path.data + at, path.size - at)))
        return units[i].ns;
  }
  return 0;
}

enum field_role field_role_guessed(struct text path) {
  char letters[24];
  size_t size = 0;
  for (size_t i = 0; i < path.size; i++)
    if (path.data[i] == '.')
      size = 0;
    else if (isalnum((unsigned char)path.data[i]) && size < sizeof letters)
      letters[size++] = path.data[i];
  const struct text word = text_make(letters, size);
  const enum field_role role = role_spelled(word) ?: role_of_time(word);
  if (field_is_of_output(path) && (role == FIELD_VALUE || role == FIELD_EXPECTED))
    return FIELD_RESULT;
  /* Inside a request, "start" and "end" are the bounds of a range. */
  if (field_is_of_input(path) && role >= FIELD_RESULT && role != FIELD_EXPECTED && role != FIELD_IGNORED)
    return FIELD_OTHER;
  return role;
}

/* ---- Reading ---- */

static bool renames_member_of(const struct name_map *renames, struct text path) {
  for (size_t i = 0; i < renames->count; i++) {
    const struct text theirs = renames->all[i].theirs;
    if (theirs.size > path.size && theirs.data[path.size] == '.' &&
        strncasecmp(theirs.data, path.data, path.size) == 0)
      return true;
  }
  return false;
}

static struct text path_of(struct fields *fields, struct text outer, struct text name) {
  struct bytes path = {0};
  if (!outer.data)
    return history_text(fields->paths, name.data, name.size);
  bytes_append(&path, outer.data, outer.size);
  bytes_append_u8(&path, '.');
  bytes_append(&path, name.data, name.size);
  const struct text kept = history_text(fields->paths, (const char *)path.data, path.size);
  bytes_free(&path);
  return kept;
}

static enum field_role role_of(struct fields *fields, struct text path, enum field_naming naming) {
  if (naming == NAMES_OF_LINES) {
    const enum field_role role = field_role_named(path);
    return role < FIELD_RESULT ? role : FIELD_OTHER;
  }
  const size_t known = fields->guesses.count;
  struct field_guess *guess = hash_table_add(&fields->guesses, sizeof *guess, path.number);
  if (fields->guesses.count > known)
    guess->role = field_role_guessed(path);
  return guess->role;
}

/* The recursion is bounded by the length of the paths in `renames`. */
static void read_members(struct fields *fields, struct jscan *json, struct text outer,
                         const struct name_map *renames, enum field_naming naming) {
  struct jscan_string name;
  jscan_begin_object(json);
  while (jscan_next_member(json, &name)) {
    struct field field = {.path = path_of(fields, outer, name.raw)};
    field.role = field_role_named(name_map_find(renames, field.path));
    field.is_renamed = field.role != FIELD_OTHER;
    if (!field.is_renamed && jscan_peek(json) == '{' &&
        (renames_member_of(renames, field.path) ||
         (naming == NAMES_OF_RECORDS && (has_word(inputs, field.path) || has_word(outputs, field.path))))) {
      read_members(fields, json, field.path, renames, naming);
    } else if (jscan_skip(json, &field.json)) {
      field.role = field.role ?: role_of(fields, field.path, naming);
      ARRAY_MAKE_ROOM(fields->all, fields->count, fields->capacity);
      fields->all[fields->count++] = field;
    }
  }
}

bool fields_read(struct fields *fields, struct text object, const struct name_map *renames,
                 enum field_naming naming) {
  struct jscan json = jscan_make(object.data, object.size);
  if (!fields->paths)
    fields->paths = history_new();
  fields->count = 0;
  read_members(fields, &json, (struct text){0}, renames, naming);
  return jscan_end(&json);
}

bool fields_read_repaired(struct fields *fields, struct text *object, const struct name_map *renames,
                          enum field_naming naming) {
  if (fields_read(fields, *object, renames, naming))
    return true;
  bytes_clear(&fields->repaired);
  sanitise_json(*object, &fields->repaired);
  *bytes_reserve(&fields->repaired, 1) = '\0';
  *object = text_of_bytes(&fields->repaired);
  return fields_read(fields, *object, renames, naming);
}

struct text fields_get(const struct fields *fields, enum field_role role) {
  const struct field *best = NULL;
  for (size_t i = 0; i < fields->count; i++) {
    const struct field *field = &fields->all[i];
    if (field->role == role && (!best || field->is_renamed > best->is_renamed ||
                                (field->is_renamed == best->is_renamed && spells_null(best->json))))
      best = field;
  }
  return best ? best->json : (struct text){0};
}

void fields_free(struct fields *fields) {
  free(fields->all);
  bytes_free(&fields->repaired);
  history_free(fields->paths);
  hash_table_free(&fields->guesses, sizeof(struct field_guess));
  *fields = (struct fields){0};
}

/* ---- Writing ---- */

void member_append(struct bytes *out, struct text name, struct text json) {
  if (!json.data)
    return;
  bytes_append(out, ",\"", 2);
  bytes_append(out, name.data, name.size);
  bytes_append(out, "\":", 2);
  bytes_append(out, json.data, json.size);
}

void member_append_key(struct bytes *out, const struct fields *fields) {
  struct bytes parts = {0};
  const struct field *first = NULL;
  bool is_composite = false;
  for (const struct field *field = fields->all; field < fields->all + fields->count; field++) {
    if (field->role != FIELD_KEY || spells_null(field->json))
      continue;
    is_composite = first != NULL;
    first = first ? first : field;
    member_append(&parts, field->path, field->json);
  }
  if (is_composite)
    bytes_append_format(out, ",\"key\":{%.*s}", (int)parts.size - 1, (const char *)parts.data + 1);
  else if (first)
    member_append(out, text_of("key"), first->json);
  bytes_free(&parts);
}

void member_append_argument(struct bytes *out, enum known_function function, struct text expected,
                            struct text value) {
  if (function == FUNCTION_CAS && expected.data && value.data)
    bytes_append_format(out, ",\"value\":[%.*s,%.*s]", (int)expected.size, expected.data, (int)value.size,
                        value.data);
  else
    member_append(out, text_of("value"), value);
  if (function != FUNCTION_CAS && !spells_zero(expected)) /* The parser reports it. */
    member_append(out, text_of("expected"), expected);
}

struct text result_of_members(enum known_function function, struct text result, struct text success,
                              struct text found) {
  if (function_forms[function].result == RESULT_VALUE)
    return has_word(" false 0 ", found) ? text_of("null") : result;
  if (!spells_zero(result) && !has_word(" false 0 ", success))
    return result;
  if (!spells_null(found) && (function_forms[function].result == RESULT_FLAG || function == FUNCTION_DELETE))
    return found;
  return spells_null(success) ? result : success;
}

void member_append_result(struct bytes *out, enum known_function function, struct text result,
                          struct text version) {
  if (function_forms[function].result == RESULT_VALUE && !spells_null(version) && !spells_null(result))
    bytes_append_format(out, ",\"value\":[%.*s,%.*s]", (int)version.size, version.data, (int)result.size,
                        result.data);
  else if ((function == FUNCTION_PUT || function == FUNCTION_CAS) && !spells_zero(version) &&
           !text_equal(result, text_of("false")))
    member_append(out, text_of("value"), version);
  else
    member_append(out, text_of("value"), result);
}

struct text function_renamed(const struct dialect *dialect, struct text json) {
  if (!json.data || spells_null(json) || *json.data == '[' || *json.data == '{')
    return (struct text){0};
  const struct text theirs = without_quotes(json), ours = name_map_find(&dialect->functions, theirs);
  return ours.data ? ours : theirs;
}

static void append_value(const struct fields *fields, enum known_function function, struct bytes *out) {
  const struct text value = fields_get(fields, FIELD_VALUE), expected = fields_get(fields, FIELD_EXPECTED);
  struct text result = {0};
  const bool is_ok = has_word(" \"ok\" ", fields_get(fields, FIELD_TYPE));
  const struct text version = fields_get(fields, FIELD_VERSION);
  if (is_ok)
    result = result_of_members(function, fields_get(fields, FIELD_RESULT), fields_get(fields, FIELD_SUCCESS),
                               fields_get(fields, FIELD_FOUND));
  if (result.data || (is_ok && version.data))
    member_append_result(out, function, result.data ? result : value, version);
  else
    member_append_argument(out, function, expected, value);
}

bool fields_write_line(const struct fields *fields, const struct dialect *dialect, struct bytes *out) {
  const struct text function = function_renamed(dialect, fields_get(fields, FIELD_F));
  if (text_equal(function, text_of(NAME_IGNORED)))
    return false;
  if (function.data)
    bytes_append_format(out, "{\"f\":\"%.*s\"", (int)function.size, function.data);
  else
    bytes_append_format(out, "{\"f\":null");
  const bool is_unknown = has_word(" true 1 ", fields_get(fields, FIELD_UNKNOWN)) &&
                          has_word(" \"ok\" \"fail\" ", fields_get(fields, FIELD_TYPE));
  for (enum field_role role = FIELD_PROCESS; role < FIELD_RESULT; role++)
    if (role == FIELD_VALUE)
      append_value(fields, function_named(function), out);
    else if (role == FIELD_KEY)
      member_append_key(out, fields);
    else if (role == FIELD_TYPE && is_unknown)
      member_append(out, text_of("type"), text_of("\"info\""));
    else if (role != FIELD_F)
      member_append(out, text_of(roles[role].name), fields_get(fields, role));
  for (size_t i = 0; i < fields->count; i++)
    if (fields->all[i].role == FIELD_OTHER)
      member_append(out, fields->all[i].path, fields->all[i].json);
  bytes_append_format(out, "}");
  return true;
}
