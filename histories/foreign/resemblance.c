#include "histories/foreign/resemblance.h"

#include <ctype.h>
#include <string.h>

#include "base/printable.h"
#include "histories/records/records.h"

#define TYPES " invoke ok fail info "
#define OWN_NAMES " process client type f "

/* ---- Words ---- */

static bool is_in_word(char byte) {
  return ((byte | 32) >= 'a' && (byte | 32) <= 'z') || (byte >= '0' && byte <= '9') || byte == '_' ||
         byte == '-';
}

static struct text word_at(const char *at, const char *end) {
  const char *after = at;
  while (after < end && is_in_word(*after))
    after++;
  return text_make(at, (size_t)(after - at));
}

/* Skips one quote, escape, HTML entity or terminal colour. Returns `at` if there is none. */
static const char *skip_mark(const char *at, const char *end) {
  if (*at == '"' || *at == '\'' || (unsigned char)*at >= 0x80)
    return at + 1;
  if (*at == '\\')
    return at + 1 < end && isalpha((unsigned char)at[1]) ? at + 2 : at + 1;
  if (*at != '&' && *at != '\x1B')
    return at;
  const size_t longest = 12, left = (size_t)(end - at);
  for (size_t i = 1; i < left && i < longest; i++)
    if (*at == '&' ? at[i] == ';' : isalpha((unsigned char)at[i]))
      return at + i + 1;
  return at;
}

/* Skips marks and blanks. */
static const char *skip_marks(const char *at, const char *end) {
  while (at < end) {
    const char *next = *at == ' ' || *at == '\t' ? at + 1 : skip_mark(at, end);
    if (next == at)
      break;
    at = next;
  }
  return at;
}

/* Returns the first word from `at` on, or an empty text at `end`. */
static struct text next_word(const char *at, const char *end) {
  while ((at = skip_marks(at, end)) < end && !is_in_word(*at))
    at++;
  return word_at(at, end);
}

static const char *end_of(struct text text) {
  return text.data + text.size;
}

/* ---- Text ---- */

bool resembles_columns(struct text text) {
  const char *end = end_of(text);
  struct text previous = text_make(text.data, 0);
  for (const char *at = text.data; (at = memchr(at, ':', (size_t)(end - at))) != NULL;) {
    const struct text type = word_at(++at, end);
    const char *next = skip_marks(end_of(type), end);
    /* A map has the same words in a row: {:type :ok :f :read} */
    const bool is_value = text_equal(previous, text_of("type"));
    previous = type;
    if (next == end || *next != ':' || is_value || !has_word(TYPES, type))
      continue;
    /* Only an invocation can introduce a function of the user's own model. */
    const struct text f = word_at(next + 1, end);
    if (function_named(f) != FUNCTION_OTHER || (has_word(" invoke ", type) && !has_word(TYPES, f)))
      return true;
  }
  return false;
}

/* Returns where the value begins if the word is a quoted name or a keyword, and NULL otherwise. */
static const char *value_of_name(struct text word, struct text text) {
  const char *end = end_of(text), *colon = skip_marks(end_of(word), end);
  const bool is_quoted = end_of(word) < end && skip_mark(end_of(word), end) > end_of(word);
  if (is_quoted && colon < end && *colon == ':')
    return skip_marks(colon + 1, end);
  return word.data > text.data && word.data[-1] == ':' ? colon : NULL;
}

/* A log has the same few names on most of its lines, and to guess a role takes long. */
static enum field_role role_of_name(struct text name) {
  static thread_local struct {
    uint64_t hash;
    enum field_role role;
  } known[256];
  const uint64_t hash = checksum(name.data, name.size), place = hash % ARRAY_SIZE(known);
  if (known[place].hash != hash) {
    known[place].hash = hash;
    known[place].role = field_role_guessed(name);
  }
  return known[place].role;
}

/* Rules out most prose at once: a colon begins a keyword or follows a quote in anything that is looked for.
 */
static bool has_name_or_keyword(struct text text) {
  for (const char *at = text.data; (at = memchr(at, ':', (size_t)(end_of(text) - at))) != NULL; at++)
    if ((at + 1 < end_of(text) && isalpha((unsigned char)at[1])) || (at > text.data && !is_in_word(at[-1])) ||
        (at > text.data && strchr("mK", at[-1]))) /* The end of a colour */
      return true;
  return false;
}

static bool has_type_or_function(struct text text) {
  /* Nearly every operation has a type, which is quicker to find. */
  for (int looks_for_function = 0; looks_for_function <= 1; looks_for_function++)
    for (struct text word = next_word(text.data, end_of(text)); word.size > 0;
         word = next_word(end_of(word), end_of(text)))
      if (looks_for_function ? function_named(word) != FUNCTION_OTHER : has_word(TYPES, word))
        return true;
  return false;
}

/* Prose and other logs have many names without quotes, so only all three of an operation count, as in
 * "process=1 type=ok f=read". */
static bool has_bare_names(struct text text) {
  if (!memmem(text.data, text.size, "process", strlen("process")))
    return false;
  unsigned roles = 0;
  for (struct text word = next_word(text.data, end_of(text)); word.size > 0;
       word = next_word(end_of(word), end_of(text)))
    if (end_of(word) < end_of(text) && (*end_of(word) == '=' || *end_of(word) == ':'))
      roles |= 1u << field_role_named(word);
  const unsigned needed = 1u << FIELD_PROCESS | 1u << FIELD_TYPE | 1u << FIELD_F;
  return (roles & needed) == needed;
}

static bool has_quoted_names(struct text text, const struct name_map *renames) {
  const unsigned record = 1u << FIELD_CALL | 1u << FIELD_RETURN;
  const unsigned telling =
      1u << FIELD_PROCESS | 1u << FIELD_TYPE | 1u << FIELD_F | 1u << FIELD_DURATION | record;
  const char *end = end_of(text);
  unsigned certain = 0, all = 0; /* Bit sets of roles */
  bool has_value = false, has_numbered_process = false;
  for (struct text word = next_word(text.data, end); word.size > 0; word = next_word(end_of(word), end)) {
    const char *value = value_of_name(word, text);
    if (!value)
      continue;
    if (text_equal(word, text_of("history")) && value < end && isdigit((unsigned char)*value))
      return true;
    const struct text given = name_map_find(renames, word);
    const enum field_role role = given.data ? field_role_named(given) : role_of_name(word);
    has_value |= role == FIELD_VALUE || role == FIELD_RESULT;
    all |= 1u << role & telling;
    if ((1u << role & telling) && (given.data || has_word(OWN_NAMES, word)))
      certain |= 1u << role;
    has_numbered_process |= role == FIELD_PROCESS && value < end && isdigit((unsigned char)*value);
    const bool has_own_names = __builtin_popcount(certain) >= 2;
    /* The front of a line that was cut, or the back of a record */
    if ((has_own_names && has_numbered_process) || (has_value && (all & record) == record))
      return true;
    /* Two guessed names are too few: any web server logs a "method" and a "status". */
    const bool is_back = has_value && (has_own_names || (certain & 1u << FIELD_F));
    if (is_back || (has_own_names && (certain & 1u << FIELD_PROCESS)) || __builtin_popcount(all) >= 3)
      return (all & 1u << FIELD_CALL) || has_type_or_function(text);
  }
  return false;
}

bool resembles_operation(struct text text, const struct name_map *renames) {
  return (has_name_or_keyword(text) && (has_quoted_names(text, renames) || resembles_columns(text))) ||
         has_bare_names(text);
}

/* ---- Objects ---- */

bool fields_are_header(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++)
    if (text_equal(fields->all[i].path, text_of("history")))
      return !strchr("[{", *fields->all[i].json.data);
  return false;
}

bool fields_may_be_operation(const struct fields *fields) {
  int own = 0;
  bool has_type = false, has_function = false;
  for (size_t i = 0; i < fields->count; i++) {
    const struct field *field = &fields->all[i];
    if (text_begins(field->path, text_of("Input")))
      return true;
    own += field->role <= FIELD_F && (field->is_renamed || has_word(OWN_NAMES, field->path));
  }
  if (own >= 2 && fields_get(fields, FIELD_PROCESS).data)
    return true;
  for (size_t i = 0; i < fields->count; i++) {
    has_type |= has_word(TYPES, without_quotes(fields->all[i].json));
    has_function |= function_named(without_quotes(fields->all[i].json)) != FUNCTION_OTHER;
  }
  const bool has_time = fields_get(fields, FIELD_CALL).data || fields_get(fields, FIELD_RETURN).data;
  return (has_function && (own >= 2 || has_type || has_time)) ||
         (has_time && fields_get(fields, FIELD_F).data) || fields_are_record(fields);
}

bool fields_are_operation(const struct fields *fields) {
  if (is_nemesis(without_quotes(fields_get(fields, FIELD_PROCESS))) || fields_are_record(fields))
    return true;
  /* A logger may call its level "type" or "status" and name its process, but it has no function. */
  for (size_t i = 0; i < fields->count; i++) {
    const struct text type = without_quotes(fields->all[i].json);
    if (fields->all[i].role == FIELD_TYPE && has_word(TYPES, type))
      return fields_find(fields, FIELD_F) ||
             (fields_find(fields, FIELD_PROCESS) && !has_word(" info ", type));
  }
  return false;
}

bool fields_hold_operation(const struct fields *fields, const struct name_map *renames) {
  for (size_t i = 0; i < fields->count; i++)
    if (resembles_operation(fields->all[i].json, renames))
      return true;
  return false;
}

/* ---- Advice ---- */

static bool is_utf8(struct text text) {
  for (size_t at = 0, length; at < text.size; at += length) {
    length = utf8_length(text.data + at, text.size - at);
    if (length == 0)
      return false;
  }
  return true;
}

const char *conversion_advice(struct text line) {
  static const struct {
    const char *sign, *advice;
  } causes[] = {
      {"\x1B[", "; it has terminal colours, which sed 's/\\x1b\\[[0-9;]*[mK]//g' removes"},
      {"&quot;", "; it has HTML entities, which sed 's/&quot;/\"/g' converts"},
      {"\u201D:", "; it has typographic quotes, which sed 's/\u201C/\"/g; s/\u201D/\"/g' converts"},
      {"\"\":", "; it is quoted as a cell of CSV, which sed 's/^\"//; s/\",*$//; s/\"\"/\"/g' undoes"},
      {"':", "; it has a Python dictionary, so write it with json.dumps()"},
      {"\u00A0", "; it has no-break spaces, which sed 's/\\xc2\\xa0/ /g' converts"},
      {"type=", "; name=value is not read, so log each operation as JSON"},
      {"NaN", "; JSON has no NaN, which jq -c . converts to null"},
      {"Infinity", "; JSON has no Infinity, which jq -c . converts to a number"},
  };
  if (memchr(line.data, '\0', line.size))
    return "; this is not UTF-8 text, and the command file shows what it is: unpack an archive, or convert text with a "
           "command such as iconv -f UTF-16 -t UTF-8";
  if (!is_utf8(line))
    return "; this is not UTF-8 text: convert it with a command such as iconv -f LATIN1 -t UTF-8";
  for (size_t i = 0; i < ARRAY_SIZE(causes); i++)
    if (memmem(line.data, line.size, causes[i].sign, strlen(causes[i].sign)))
      return causes[i].advice;
  return "";
}
