#include "histories/dialect/fields.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "histories/jscan.h"
#include "histories/lines/put.h"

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
    [FIELD_TIME] =
        {"time",
         " time t ts timestamp at when date datetime asctime loggedat eventtime wall wallclock unixtime nanotime currenttime "},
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
    [FIELD_DURATION] = {"duration", " duration dur latency elapsed took "},
    [FIELD_IGNORED] = {NAME_IGNORED,
                       " index seq sequence line opid requestid reqid trace traceid spanid uuid "
                       "host hostname server endpoint leader replica nodeid session attempt "
                       "attempts retries level logger msg message note comment debug meta metadata "
                       "final isfinal finalread phase term commit seektobeginning pollms rebalancelog "},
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

static bool field_is_of_input(struct text path) {
  return is_inside(path, inputs);
}

static bool field_is_of_output(struct text path) {
  return is_inside(path, outputs);
}

static enum field_role role_spelled(struct text word) {
  for (enum field_role role = FIELD_PROCESS; role < FIELD_ROLES; role++)
    if (has_word(roles[role].spellings, word))
      return role;
  return FIELD_OTHER;
}

/* Returns the role of a name with words for a time, such as "starttimens" or "tstart". Without `has_unit`, a
 * final "s" is a plural. */
static enum field_role role_of_time(struct text word, bool has_unit) {
  for (size_t size = 1; size < word.size; size++) {
    const struct text front = text_make(word.data, size),
                      back = text_make(word.data + size, word.size - size);
    const bool is_unit = time_unit_named(back) != UNIT_NONE && (has_unit || back.size > 1);
    enum field_role role = FIELD_OTHER;
    if (is_unit && has_word(" unix epoch mono monotonic now ", front))
      role = FIELD_TIME;
    else if (is_unit || has_word(" time timestamp ts at date unix epoch utc iso in mono ", back))
      role = role_spelled(front) ?: role_of_time(front, has_unit && !is_unit);
    else if (has_word(" t ts time timestamp ", front) &&
             has_word(" start begin call invoke end finish return ", back))
      role = role_spelled(back);
    if (role == FIELD_TIME || role >= FIELD_CALL)
      return role;
    if (role == FIELD_RESULT)
      return FIELD_RETURN;
  }
  return FIELD_OTHER;
}

#define NAME_LETTERS_MAX 32

/* Returns the letters and digits of the last part of a path. */
static struct text letters_of(struct text path, char letters[NAME_LETTERS_MAX]) {
  size_t size = 0;
  for (size_t i = 0; i < path.size; i++)
    if (path.data[i] == '.')
      size = 0;
    else if (isalnum((unsigned char)path.data[i]) && size < NAME_LETTERS_MAX)
      letters[size++] = path.data[i];
  return text_make(letters, size);
}

bool field_may_name_node(struct text path) {
  char letters[NAME_LETTERS_MAX];
  return has_word(" nodeid nodename host hostname server serverid endpoint replica replicaid instance peer "
                  "address addr site ",
                  letters_of(path, letters));
}

bool field_may_name_process(struct text path) {
  char letters[NAME_LETTERS_MAX];
  const struct text word = letters_of(path, letters);
  return has_word(roles[FIELD_PROCESS].spellings, word) ||
         has_word(" session sessionid sid connection connectionid conn connid workerid ", word);
}

enum field_role field_role_guessed(struct text path) {
  char letters[NAME_LETTERS_MAX];
  const struct text word = letters_of(path, letters);
  const enum field_role role = role_spelled(word) ?: role_of_time(word, time_unit_in_name(path) != UNIT_NONE);
  if (role == FIELD_DURATION && (field_is_of_input(path) || field_is_of_output(path)))
    return FIELD_IGNORED;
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

static struct field_name name_of(struct text path) {
  const enum field_role own = field_role_named(path);
  const char *dot = memrchr(path.data, '.', path.size);
  return (struct field_name){.own_role = (uint8_t)(own < FIELD_RESULT ? own : FIELD_OTHER),
                             .guessed_role = field_role_guessed(path),
                             .unit = time_unit_in_name(path),
                             .is_of_input = field_is_of_input(path),
                             .is_of_output = field_is_of_output(path),
                             .is_message = has_word(inputs, path) || has_word(outputs, path),
                             .is_argument =
                                 field_is_of_input(path) || has_word(" input in arg args argument ", path),
                             .marks_final = has_word(FINAL_MEMBERS, path),
                             .may_name_node = field_may_name_node(path),
                             .is_key = has_word(" key ", dot ? text_of(dot + 1) : path)};
}

static void add_known(struct fields *fields, struct known_path known) {
  ARRAY_MAKE_ROOM(fields->known, fields->known_count, fields->known_capacity);
  fields->known[fields->known_count++] = known;
}

/* Reads the name of the next member, or returns NULL at the end. The objects of a file mostly repeat their
 * names in the same order, so the expected one is compared first. */
static const struct known_path *next_path(struct fields *fields, struct jscan *json, struct text outer) {
  const struct known_path *expected = &fields->known[fields->known[fields->last].next];
  const size_t offset = outer.data ? outer.size + (size_t)1 : 0;
  struct text path = expected->path;
  if (!path.data || expected->outer != outer.number ||
      !jscan_next_member_is(json, text_make(path.data + offset, path.size - offset))) {
    struct jscan_string name;
    if (!jscan_next_member(json, &name))
      return NULL;
    path = path_of(fields, outer, name.raw);
    if (path.number == fields->known_count)
      add_known(fields, (struct known_path){path, name_of(path), outer.number, 0});
    fields->known[fields->last].next = path.number;
  }
  assert(path.number < fields->known_count);
  fields->last = path.number;
  return &fields->known[path.number];
}

/* Python writes Infinity or NaN as the return time of an operation that never returned. */
static bool skip_endless_time(struct jscan *json) {
  static const struct text words[] = {TEXT("Infinity"), TEXT("NaN")};
  jscan_peek(json);
  for (size_t i = 0; i < ARRAY_SIZE(words); i++)
    if (text_begins(text_make(json->at, (size_t)(json->end - json->at)), words[i])) {
      json->at += words[i].size;
      return true;
    }
  return false;
}

/* The recursion is bounded by the length of the paths in `renames`. */
static void read_members(struct fields *fields, struct jscan *json, struct text outer,
                         const struct name_map *renames, enum field_naming naming) {
  jscan_begin_object(json);
  for (const struct known_path *known; (known = next_path(fields, json, outer)) != NULL;) {
    const enum field_role given =
        renames->count > 0 ? field_role_named(name_map_find(renames, known->path)) : FIELD_OTHER;
    if (given == FIELD_OTHER && jscan_peek(json) == '{' &&
        ((naming == NAMES_OF_RECORDS && known->name.is_message) || renames_member_of(renames, known->path))) {
      read_members(fields, json, known->path, renames, naming);
      continue;
    }
    ARRAY_MAKE_ROOM(fields->all, fields->count, fields->capacity);
    struct field *field = &fields->all[fields->count];
    field->path = known->path;
    field->name = known->name;
    field->role = naming == NAMES_OF_LINES ? known->name.own_role : known->name.guessed_role;
    field->role = given ?: field->role;
    field->is_renamed = given != FIELD_OTHER;
    field->json = text_of("null");
    const bool is_time = field->role >= FIELD_CALL && field->role <= FIELD_DURATION;
    fields->count += (is_time && skip_endless_time(json)) || jscan_skip(json, &field->json);
  }
}

bool fields_read(struct fields *fields, struct text object, const struct name_map *renames,
                 enum field_naming naming) {
  struct jscan json = jscan_make(object.data, object.size);
  if (!fields->paths) {
    fields->paths = history_new();
    add_known(fields, (struct known_path){0});
  }
  fields->count = fields->last = 0;
  read_members(fields, &json, (struct text){0}, renames, naming);
  return jscan_end(&json);
}

const struct field *fields_find(const struct fields *fields, enum field_role role) {
  const struct field *best = NULL;
  for (size_t i = 0; i < fields->count; i++) {
    const struct field *field = &fields->all[i];
    if (field->role == role && (!best || field->is_renamed > best->is_renamed ||
                                (field->is_renamed == best->is_renamed && spells_null(best->json))))
      best = field;
  }
  return best;
}

struct text fields_get(const struct fields *fields, enum field_role role) {
  const struct field *field = fields_find(fields, role);
  return field ? field->json : (struct text){0};
}

void fields_free(struct fields *fields) {
  free(fields->all);
  history_free(fields->paths);
  free(fields->known);
  *fields = (struct fields){0};
}

/* ---- Writing ---- */

void member_append(struct bytes *out, struct text name, struct text json) {
  if (!json.data)
    return;
  PUT(out, ",\"");
  put(out, name.data, name.size);
  PUT(out, "\":");
  put(out, json.data, json.size);
}

static bool is_part_of_key(const struct field *field) {
  return field->role == FIELD_KEY && !spells_null(field->json);
}

void member_append_key(struct bytes *out, const struct fields *fields) {
  size_t parts = 0;
  for (size_t i = 0; i < fields->count; i++)
    parts += is_part_of_key(&fields->all[i]);
  if (parts > 1)
    PUT(out, ",\"key\":");
  const size_t start = out->size;
  for (size_t i = 0; parts > 0 && i < fields->count; i++)
    if (is_part_of_key(&fields->all[i]))
      member_append(out, parts > 1 ? fields->all[i].path : text_of("key"), fields->all[i].json);
  if (parts > 1) {
    out->data[start] = '{';
    PUT(out, "}");
  }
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
