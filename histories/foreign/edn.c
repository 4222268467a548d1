#include "histories/foreign/edn.h"

#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"
#include "histories/lines/encode.h"
#include "histories/lines/lines.h"
#include "histories/lines/put.h"
#include "histories/transaction.h"

struct edn edn_make(struct text text) {
  return (struct edn){.at = text.data, .end = text.data + text.size};
}

static bool fail(struct edn *edn, const char *problem) {
  if (!edn->problem) {
    edn->problem = problem;
    edn->ended |= edn->at >= edn->end;
  }
  return false;
}

static char byte_at(const struct edn *edn, size_t offset) {
  return (size_t)(edn->end - edn->at) > offset ? edn->at[offset] : '\0';
}

static inline bool is_digit(char byte) {
  return byte >= '0' && byte <= '9';
}

enum edn_byte_class {
  SPACE = 1 << 0,
  ENDS_WORD = 1 << 1, /* Ends a number, symbol or keyword; includes white space */
  ODD = 1 << 2,       /* Needs an escape in JSON, or is not ASCII */
  PREFIX = 1 << 3,    /* May begin a comment, tag, metadata or discarded value */
};

static const uint8_t classes[256] = {
    [0] = ENDS_WORD,
    [1 ... 8] = ODD,
    ['\t' ... '\r'] = SPACE | ENDS_WORD,
    [0x0E ... 0x1F] = ODD,
    [' '] = SPACE | ENDS_WORD,
    [','] = SPACE | ENDS_WORD,
    ['('] = ENDS_WORD,
    [')'] = ENDS_WORD,
    ['['] = ENDS_WORD,
    [']'] = ENDS_WORD,
    ['{'] = ENDS_WORD,
    ['}'] = ENDS_WORD,
    ['"'] = ENDS_WORD,
    [';'] = ENDS_WORD | PREFIX,
    ['\\'] = ENDS_WORD,
    ['^'] = ENDS_WORD | PREFIX,
    ['#'] = PREFIX,
    [0x80 ... 0xFF] = ODD,
};

static inline unsigned class_of(char byte) {
  return classes[(unsigned char)byte];
}

/* Reads a word, and sets `*all` to the union of its bytes' classes. */
static inline struct text take_word(struct edn *edn, unsigned *all) {
  const char *start = edn->at, *at = start;
  unsigned byte_class;
  for (*all = 0; at < edn->end && ((byte_class = class_of(*at)) & ENDS_WORD) == 0; at++)
    *all |= byte_class;
  edn->at = at;
  return text_make(start, (size_t)(at - start));
}

static bool take(struct edn *edn, struct bytes *out, int depth);
static char peek(struct edn *edn, int depth);

/* Skips #_ or ^ together with the following value, or just the tag for #word. */
static void skip_prefix(struct edn *edn, int depth) {
  struct bytes ignored = {0};
  unsigned byte_classes;
  const bool discards = *edn->at == '^' || byte_at(edn, 1) == '_';
  edn->at += *edn->at == '^' ? 1 : 2;
  if (discards)
    take(edn, &ignored, depth + 1);
  else
    take_word(edn, &byte_classes);
  bytes_free(&ignored);
}

static char peek(struct edn *edn, int depth) {
  while (edn->at < edn->end && !edn->problem) {
    const char byte = *edn->at;
    const unsigned byte_class = class_of(byte);
    if ((byte_class & (SPACE | PREFIX)) == 0)
      return byte;
    const char next = byte_at(edn, 1);
    if (byte_class & SPACE)
      edn->at++;
    else if (byte == ';')
      while (edn->at < edn->end && *edn->at != '\n')
        edn->at++;
    else if (byte == '^' || (next != '{' && next != '#' && next != '\0'))
      skip_prefix(edn, depth);
    else
      return byte;
  }
  return '\0';
}

/* Reads a string. Its escapes are the same as JSON's; raw newlines are allowed, and get escaped. */
static bool take_string(struct edn *edn, struct bytes *out) {
  const char *at = edn->at + 1, *start = at;
  PUT(out, "\"");
  for (; at < edn->end && *at != '"'; at++) {
    if (*at == '\\' && at + 1 < edn->end) {
      at++;
    } else if ((unsigned char)*at < ' ') {
      put(out, start, (size_t)(at - start));
      bytes_append_format(out, "\\u%04x", (unsigned)(unsigned char)*at);
      start = at + 1;
    }
  }
  if (at >= edn->end) {
    edn->ended = true;
    return fail(edn, "unterminated string");
  }
  put(out, start, (size_t)(at + 1 - start));
  edn->at = at + 1;
  return true;
}

/* Reads a character literal, such as \a or \newline. */
static bool take_character(struct edn *edn, struct bytes *out) {
  static const struct {
    const char *name, *character;
  } named[] = {{"newline", "\n"}, {"space", " "}, {"tab", "\t"}, {"return", "\r"}};
  edn->at++;
  if (edn->at >= edn->end)
    return fail(edn, "expected a character after the backslash");
  struct text word = text_make(edn->at++, 1);
  unsigned byte_classes;
  word.size += take_word(edn, &byte_classes).size;
  for (size_t i = 0; i < ARRAY_SIZE(named); i++)
    if (text_equal(word, text_of(named[i].name)))
      word = text_of(named[i].character);
  encode_value_string(out, word);
  return true;
}

/* Appends a number that JSON can represent, without Clojure's type suffix N or M. Returns false for any other
 * word. */
static bool take_number(struct text word, struct bytes *out) {
  if (word.data[word.size - 1] == 'N' || word.data[word.size - 1] == 'M')
    word.size--;
  if (word.size > 1 && word.data[0] == '+') {
    word.data++;
    word.size--;
  }
  if (word.size == 0 || !(word.data[0] == '-' || is_digit(word.data[0])))
    return false;
  size_t digits = 0;
  while (digits < word.size && is_digit(word.data[digits]))
    digits++;
  if (digits < word.size || (digits > 1 && word.data[0] == '0')) {
    char room[64], *copy = word.size < sizeof room ? room : xmalloc((size_t)word.size + 1);
    memcpy(copy, word.data, word.size);
    copy[word.size] = '\0';
    const bool valid = jscan_is_valid(copy, word.size);
    if (copy != room)
      free(copy);
    if (!valid)
      return false;
  }
  put(out, word.data, word.size);
  return true;
}

static inline bool is(struct text word, const char *name, size_t size) {
  return word.size == size && memcmp(word.data, name, size) == 0;
}

#define IS(word, literal) is(word, literal, sizeof(literal) - 1)

/* Appends a name as a JSON string. Most names need no escapes. */
static void put_name(struct text name, unsigned byte_classes, struct bytes *out) {
  if (byte_classes & ODD) {
    encode_value_string(out, name);
    return;
  }
  char *to = put_room(out, (size_t)name.size + 2);
  to[0] = '"';
  memcpy(to + 1, name.data, name.size);
  to[name.size + 1] = '"';
  out->size += (size_t)name.size + 2;
}

static bool take_atom(struct edn *edn, struct bytes *out) {
  unsigned byte_classes;
  struct text word = take_word(edn, &byte_classes);
  if (word.size == 0)
    return fail(edn, "expected a value");
  /* Text that was copied from a web page has these between its values, which would become one symbol. */
  if ((byte_classes & ODD) && memmem(word.data, word.size, "\u00A0", strlen("\u00A0")))
    return fail(edn, "a no-break space outside a string");
  if (word.data[0] == ':')
    put_name(text_make(word.data + 1, word.size - (size_t)1), byte_classes, out);
  else if (IS(word, "nil"))
    PUT(out, "null");
  else if (IS(word, "true") || IS(word, "false"))
    put(out, word.data, word.size);
  else if (!take_number(word, out))
    put_name(word, byte_classes, out);
  return true;
}

/* Reads a map key. JSON keys must be strings, so any other key becomes a string that holds its canonical
 * text. */
static bool take_key(struct edn *edn, struct bytes *out, int depth) {
  const size_t start = out->size;
  if (!take(edn, out, depth))
    return false;
  if (out->data[start] == '"')
    return true;
  struct bytes key = {0};
  bytes_append_u8(out, 0);
  canonical_append(text_make((const char *)out->data + start, out->size - 1 - start), &key);
  out->size = start;
  encode_value_string(out, text_make((const char *)key.data, key.size));
  bytes_free(&key);
  return true;
}

#define PLAIN_SIZE_MAX 32

/* Fast path for the keywords and natural numbers that most of a history consists of. Returns false, and
 * changes nothing, for any other value. */
static inline bool take_plain(struct edn *edn, struct bytes *out, bool allows_number) {
  const char *at = edn->at;
  if (edn->end - at <= PLAIN_SIZE_MAX)
    return false;
  const char *const limit = at + PLAIN_SIZE_MAX;
  char *const start = put_room(out, PLAIN_SIZE_MAX + 1), *to = start;
  if (*at == ':') {
    *to++ = '"';
    for (at++; at < limit && class_of(*at) == 0;)
      *to++ = *at++;
    *to++ = '"';
  } else if (allows_number && (*at != '0' || !is_digit(at[1]))) {
    while (at < limit && is_digit(*at))
      *to++ = *at++;
  }
  if (to == start || !(class_of(*at) & ENDS_WORD))
    return false;
  edn->at = at;
  out->size += (size_t)(to - start);
  return true;
}

/* Like peek(), with a fast path for white space. */
static inline char peek_item(struct edn *edn, int depth) {
  const char *at = edn->at;
  while (at < edn->end && (class_of(*at) & SPACE))
    at++;
  edn->at = at;
  return at < edn->end && !(class_of(*at) & PREFIX) && !edn->problem ? *at : peek(edn, depth);
}

/* Returns true if the unfinished list at `start` is a transaction's read, and has its key but no result yet.
 */
static bool awaits_read_result(const struct bytes *out, size_t start, size_t count) {
  const char *list = (const char *)out->data + start;
  return count == 2 &&
         (strncmp(list, "[\"r\",", 5) == 0 || (out->size - start > 8 && strncmp(list, "[\"read\",", 8) == 0));
}

static bool take_items(struct edn *edn, struct bytes *out, char close, int depth) {
  const bool map = close == '}' && *edn->at == '{', set = *edn->at == '#';
  const size_t start = out->size;
  edn->at += *edn->at == '#' ? 2 : 1;
  put(out, map ? "{" : "[", 1);
  for (size_t count = 0;; count++) {
    const char next = peek_item(edn, depth);
    if (next == close)
      break;
    if (next == '\0')
      return fail(edn, "unterminated list or map");
    if (out->size - start > LINE_MAX_SIZE)
      return fail(edn, "a list or map is longer than 64 MiB");
    if (count > 0)
      PUT(out, ",");
    if (next == '#' && byte_at(edn, 1) == '{' && awaits_read_result(out, start, count))
      edn->sets |= SET_IN_READ_STEP;
    if (map) {
      if (!take_plain(edn, out, false) && !take_key(edn, out, depth + 1))
        return false;
      PUT(out, ":");
      peek_item(edn, depth + 1);
    }
    if (!take_plain(edn, out, true) && !take(edn, out, depth + 1))
      return false;
  }
  edn->at++;
  put(out, map ? "}" : "]", 1);
  if (set) {
    canonical_sort_list(out, start);
    *put_room(out, 1) = '\n'; /* The sentinel of jscan.h */
    edn->sets |=
        is_transaction(text_make(out->data + start, out->size - start)) ? SET_OF_STEPS : SET_ANYWHERE;
  }
  return true;
}

static bool take(struct edn *edn, struct bytes *out, int depth) {
  if (depth > JSCAN_MAX_DEPTH + 1) /* Allow one more level for the operation's map around the value. */
    return fail(edn, JSCAN_TOO_DEEP);
  switch (peek_item(edn, depth)) {
  case '#': /* A set, or ##NaN */
    return byte_at(edn, 1) == '{' ? take_items(edn, out, '}', depth) : take_atom(edn, out);
  case '{':
    return take_items(edn, out, '}', depth);
  case '[':
    return take_items(edn, out, ']', depth);
  case '(':
    return take_items(edn, out, ')', depth);
  case '"':
    return take_string(edn, out);
  case '\\':
    return take_character(edn, out);
  default:
    return !edn->problem && take_atom(edn, out);
  }
}

char edn_peek(struct edn *edn) {
  return peek(edn, 0);
}

bool edn_take(struct edn *edn, struct bytes *out) {
  edn->sets = 0;
  return take(edn, out, 0);
}

bool edn_is_operation(struct edn edn) {
  static const char *const types[] = {":invoke", ":ok", ":fail", ":info"};
  struct bytes ignored = {0};
  unsigned byte_classes;
  bool found = false;
  edn.at += edn_peek(&edn) == '[';
  const char first = edn_peek(&edn);
  if (first != '\0' && !strchr("[({]", first) && edn_take(&edn, &ignored) && edn_peek(&edn) == ':') {
    const struct text type = take_word(&edn, &byte_classes);
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
      found |= text_equal(type, text_of(types[i]));
  }
  bytes_free(&ignored);
  return found;
}

/* ---- Writing ---- */

static bool is_keyword(struct text word) {
  for (size_t i = 0; i < word.size; i++)
    if ((class_of(word.data[i]) & ENDS_WORD) || strchr("/:#@`~'", word.data[i]) ||
        (unsigned char)word.data[i] >= 0x80)
      return false;
  return word.size > 0 && strchr("0123456789+-.", word.data[0]) == NULL;
}

static void write_string(struct text raw, bool keyword, struct bytes *out) {
  keyword = keyword && is_keyword(raw);
  bytes_append(out, keyword ? ":" : "\"", 1);
  bytes_append(out, raw.data, raw.size);
  if (!keyword)
    bytes_append_u8(out, '"');
}

static void write_value(struct jscan *json, bool keyword, struct bytes *out);

/* Elle needs the name of each step as a keyword. Returns false, and reads nothing, for any other value. */
static bool write_transaction(struct jscan *json, struct bytes *out) {
  struct jscan after = *json;
  struct transaction transaction = {0};
  struct text value;
  const bool is_one =
      jscan_skip(&after, &value) && is_transaction(value) && !transaction_parse(value, true, &transaction);
  for (size_t i = 0; is_one && i < transaction.count; i++) {
    const struct transaction_step *step = &transaction.steps[i];
    bytes_append_format(out, "%c[:%s ", i > 0 ? ' ' : '[', transaction_step_name(step));
    edn_write(step->key, out);
    bytes_append_u8(out, ' ');
    edn_write(step->value.data ? step->value : text_of("null"), out);
    bytes_append(out, "]]", i + 1 < transaction.count ? 1 : 2);
  }
  *json = is_one ? after : *json;
  free(transaction.steps);
  return is_one;
}

static void write_object(struct jscan *json, struct bytes *out) {
  struct jscan_string key;
  bytes_append_u8(out, '{');
  jscan_begin_object(json);
  for (bool first = true; jscan_next_member(json, &key); first = false) {
    if (!first)
      bytes_append(out, ", ", 2);
    write_string(key.raw, true, out);
    bytes_append_u8(out, ' ');
    if (jscan_string_is(&key, "value") && write_transaction(json, out))
      continue;
    write_value(
        json, jscan_string_is(&key, "type") || jscan_string_is(&key, "f") || jscan_string_is(&key, "process"),
        out);
  }
  bytes_append_u8(out, '}');
}

static void write_value(struct jscan *json, bool keyword, struct bytes *out) {
  struct jscan_string string;
  struct text span = {0};
  switch (jscan_peek(json)) {
  case '{':
    write_object(json, out);
    break;
  case '[':
    bytes_append_u8(out, '[');
    jscan_begin_array(json);
    for (bool first = true; jscan_next_element(json); first = false) {
      if (!first)
        bytes_append_u8(out, ' ');
      write_value(json, false, out);
    }
    bytes_append_u8(out, ']');
    break;
  case '"':
    if (jscan_take_string(json, &string))
      write_string(string.raw, keyword, out);
    break;
  default:
    jscan_skip(json, &span);
    if (text_equal(span, text_of("null")))
      span = text_of("nil");
    bytes_append(out, span.data, span.size);
    break;
  }
}

void edn_write(struct text text, struct bytes *out) {
  struct jscan json = jscan_make(text.data, text.size);
  write_value(&json, false, out);
}
