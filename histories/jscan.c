/* jscan.c: the JSON scanner. A plain byte of a string costs one lookup in `classes`. */
#include "histories/jscan.h"

#include <assert.h>
#include <string.h>

#include "histories/lines/scan.h"

enum jscan_byte_class { PLAIN, QUOTE, ESCAPE, CONTROL, WIDE };

static const uint8_t classes[256] = {
    [0 ... 0x1F] = CONTROL, ['"'] = QUOTE, ['\\'] = ESCAPE, [0x80 ... 0xFF] = WIDE};

bool jscan_fail(struct jscan *json, const char *problem) {
  if (!json->problem)
    json->problem = problem;
  return false;
}

static bool expect(struct jscan *json, char byte, const char *problem) {
  if (json->problem)
    return false;
  if (jscan_peek(json) != byte)
    return jscan_fail(json, problem);
  json->at++;
  return true;
}

/* Returns the value of four hexadecimal digits, or -1. */
static int hexadecimal(const char *at) {
  int value = 0;
  for (int i = 0; i < 4; i++) {
    const char digit = at[i];
    if (digit >= '0' && digit <= '9')
      value = value * 16 + (digit - '0');
    else if ((digit | 32) >= 'a' && (digit | 32) <= 'f')
      value = value * 16 + ((digit | 32) - 'a' + 10);
    else
      return -1;
  }
  return value;
}

/* Returns the length of the escape whose backslash is at `at`, or 0 if it is malformed. A surrogate is valid
 * only in a pair. */
static size_t jscan_escape_length(const char *at) {
  assert(*at == '\\');
  if (at[1] != '\0' && strchr("\"\\/bfnrt", at[1]))
    return 2;
  if (at[1] != 'u')
    return 0;
  const int unit = hexadecimal(at + 2);
  if (unit < 0 || (unit >= 0xDC00 && unit <= 0xDFFF))
    return 0;
  if (unit < 0xD800 || unit > 0xDBFF)
    return 6;
  if (at[6] != '\\' || at[7] != 'u')
    return 0;
  const int low = hexadecimal(at + 8);
  return low >= 0xDC00 && low <= 0xDFFF ? 12 : 0;
}

static inline const char *skip_plain(const struct jscan *json, const char *at) {
  if (json->padded)
    for (size_t size = SCAN_SIZE; size == SCAN_SIZE;)
      at += size = scan_plain(at);
  else
    while (classes[(unsigned char)*at] == PLAIN)
      at++;
  return at;
}

bool jscan_take_string(struct jscan *json, struct jscan_string *string) {
  if (!expect(json, '"', "expected a string"))
    return false;
  const char *start = json->at, *at = start;
  bool escaped = false;
  for (;;) {
    at = skip_plain(json, at);
    size_t length = 0;
    const char *problem = "control character in a string, or unterminated string";
    switch (classes[(unsigned char)*at]) {
    case QUOTE:
      *string = (struct jscan_string){text_make(start, (size_t)(at - start)), escaped};
      json->at = at + 1;
      return true;
    case ESCAPE:
      problem = "malformed escape or unpaired surrogate";
      escaped = true;
      length = jscan_escape_length(at);
      break;
    case WIDE:
      problem = "invalid UTF-8";
      length = utf8_length(at, (size_t)(json->end - at));
      break;
    default:
      break;
    }
    if (length == 0) {
      json->at = at;
      return jscan_fail(json, problem);
    }
    at += length;
  }
}

bool jscan_begin_object(struct jscan *json) {
  json->first = true;
  return expect(json, '{', "expected an object");
}

bool jscan_begin_array(struct jscan *json) {
  json->first = true;
  return expect(json, '[', "expected a list");
}

/* Advances to the next member or element. Returns false at the byte `close`. */
static inline bool next_item(struct jscan *json, char close, const char *problem) {
  if (json->problem)
    return false;
  if (jscan_peek(json) == close) {
    json->at++;
    json->first = false;
    return false;
  }
  if (!json->first) {
    if (*json->at != ',')
      return jscan_fail(json, problem);
    json->at++;
  }
  json->first = false;
  return true;
}

bool jscan_next_member(struct jscan *json, struct jscan_string *key) {
  if (!next_item(json, '}', "expected a comma or the end of the object") || !jscan_take_string(json, key))
    return false;
  json->member = key->raw;
  return expect(json, ':', "expected a colon");
}

bool jscan_next_element(struct jscan *json) {
  return next_item(json, ']', "expected a comma or the end of the list");
}

static inline bool is_digit(char byte) {
  return byte >= '0' && byte <= '9';
}

/* The smallest number with twenty digits. */
#define TWENTY_DIGITS UINT64_C(10000000000000000000)

/* Accepts digits without a leading zero, fraction or exponent. */
bool jscan_unsigned(struct jscan *json, uint64_t *value) {
  static const char *const problem = "expected an integer from 0 to 18446744073709551615";
  if (json->problem)
    return false;
  jscan_peek(json);
  const char *at = json->at;
  uint64_t number = 0;
  if (json->padded)
    at = scan_number(at, &number);
  else
    for (; is_digit(*at); at++)
      number = number * 10 + (uint64_t)(*at - '0');
  const ptrdiff_t digits = at - json->at;
  const bool leading_zero = *json->at == '0' && digits > 1;
  /* Up to 19 digits always fit. Twenty digits fit if they start with 1 and the sum did not wrap around, in
   * which case it still has 20 digits. */
  const bool too_large = digits > 20 || (digits == 20 && (*json->at != '1' || number < TWENTY_DIGITS));
  if (digits == 0 || leading_zero || too_large || *at == '.' || (*at | 32) == 'e')
    return jscan_fail(json, problem);
  json->at = at;
  *value = number;
  return true;
}

bool jscan_signed(struct jscan *json, int64_t *value) {
  static const char *const problem = "expected an integer from -9223372036854775808 to 9223372036854775807";
  if (json->problem)
    return false;
  const bool negative = jscan_peek(json) == '-';
  json->at += negative;
  uint64_t magnitude = 0;
  const uint64_t most = (uint64_t)INT64_MAX + negative;
  if (!is_digit(*json->at) || !jscan_unsigned(json, &magnitude) || magnitude > most) {
    json->problem = NULL;
    return jscan_fail(json, problem);
  }
  *value = (int64_t)(negative ? 0 - magnitude : magnitude);
  return true;
}

static inline bool literal(struct jscan *json, const char *word) {
  const size_t size = strlen(word);
  if ((size_t)(json->end - json->at) < size || memcmp(json->at, word, size) != 0)
    return false;
  json->at += size;
  return true;
}

bool jscan_boolean(struct jscan *json, bool *value) {
  if (json->problem)
    return false;
  *value = jscan_peek(json) == 't';
  return literal(json, *value ? "true" : "false") || jscan_fail(json, "expected true or false");
}

bool jscan_skip_null(struct jscan *json) {
  return !json->problem && literal(json, "null");
}

/* Skips a number (RFC 8259, section 6). */
static bool skip_number(struct jscan *json) {
  const char *at = json->at;
  at += *at == '-';
  if (!is_digit(*at))
    return jscan_fail(json, "expected a JSON value");
  if (*at == '0' && is_digit(at[1]))
    return jscan_fail(json, "a number has a leading zero");
  while (is_digit(*at))
    at++;
  if (*at == '.') {
    if (!is_digit(*++at))
      return jscan_fail(json, "expected a digit after the decimal point");
    while (is_digit(*at))
      at++;
  }
  if ((*at | 32) == 'e') {
    at++;
    at += *at == '+' || *at == '-';
    if (!is_digit(*at))
      return jscan_fail(json, "expected a digit in the exponent");
    while (is_digit(*at))
      at++;
  }
  json->at = at;
  return true;
}

/* Fast path for long lists: skips each positive integer that is directly followed by a comma. */
static inline void skip_integers(struct jscan *json) {
  for (const char *at = json->at; *at >= '1' && *at <= '9';) {
    while (is_digit(*++at))
      ;
    if (*at != ',')
      return;
    json->at = ++at;
  }
}

static bool skip_value(struct jscan *json, int depth) {
  struct jscan_string string;
  const char first = jscan_peek(json);
  if (depth == JSCAN_MAX_DEPTH && (first == '{' || first == '['))
    return jscan_fail(json, JSCAN_TOO_DEEP);
  switch (first) {
  case '"':
    return jscan_take_string(json, &string);
  case '{':
    jscan_begin_object(json);
    while (jscan_next_member(json, &string))
      skip_value(json, depth + 1);
    return !json->problem;
  case '[':
    jscan_begin_array(json);
    while (jscan_next_element(json)) {
      skip_integers(json);
      skip_value(json, depth + 1);
    }
    return !json->problem;
  case 't':
    return literal(json, "true") || jscan_fail(json, "expected a JSON value");
  case 'f':
    return literal(json, "false") || jscan_fail(json, "expected a JSON value");
  case 'n':
    return literal(json, "null") || jscan_fail(json, "expected a JSON value");
  default:
    return skip_number(json);
  }
}

bool jscan_skip(struct jscan *json, struct text *span) {
  if (json->problem)
    return false;
  jscan_peek(json);
  const char *start = json->at;
  if (!skip_value(json, 0))
    return false;
  if (span)
    *span = text_make(start, (size_t)(json->at - start));
  return true;
}

bool jscan_end(struct jscan *json) {
  if (json->problem)
    return false;
  jscan_peek(json);
  return json->at == json->end || jscan_fail(json, "unexpected text after the end of the object");
}

bool jscan_is_valid(const char *data, size_t size) {
  struct jscan json = jscan_make(data, size);
  return jscan_skip(&json, NULL) && jscan_end(&json);
}

size_t utf8_put(char *out, unsigned point) {
  if (point < 0x80) {
    out[0] = (char)point;
    return 1;
  }
  if (point < 0x800) {
    out[0] = (char)(0xC0 | point >> 6);
    out[1] = (char)(0x80 | (point & 63));
    return 2;
  }
  if (point < 0x10000) {
    out[0] = (char)(0xE0 | point >> 12);
    out[1] = (char)(0x80 | (point >> 6 & 63));
    out[2] = (char)(0x80 | (point & 63));
    return 3;
  }
  out[0] = (char)(0xF0 | point >> 18);
  out[1] = (char)(0x80 | (point >> 12 & 63));
  out[2] = (char)(0x80 | (point >> 6 & 63));
  out[3] = (char)(0x80 | (point & 63));
  return 4;
}

size_t jscan_unescape(const struct jscan_string *string, char *out) {
  const char *at = string->raw.data, *end = at + string->raw.size;
  size_t size = 0;
  while (at < end) {
    if (*at != '\\') {
      out[size++] = *at++;
      continue;
    }
    if (at[1] != 'u') {
      static const char letters[] = "bfnrt", meanings[] = "\b\f\n\r\t";
      const char *letter = strchr(letters, at[1]);
      out[size++] = letter ? meanings[letter - letters] : at[1];
      at += 2;
      continue;
    }
    unsigned point = (unsigned)hexadecimal(at + 2);
    at += 6;
    if (point >= 0xD800 && point <= 0xDBFF) {
      point = 0x10000 + ((point - 0xD800) << 10) + ((unsigned)hexadecimal(at + 2) - 0xDC00);
      at += 6;
    }
    size += utf8_put(out + size, point);
  }
  return size;
}

struct text jscan_resolve(const struct jscan_string *string, char *room, size_t size) {
  if (!string->escaped)
    return string->raw;
  return text_make(room, string->raw.size <= size ? jscan_unescape(string, room) : 0);
}

bool jscan_string_is(const struct jscan_string *string, const char *text) {
  char room[64];
  return text_equal(jscan_resolve(string, room, sizeof room), text_of(text));
}

static bool find_members(struct text object, const char *const *names, size_t count, bool allows_others,
                         struct text *found) {
  struct jscan json = jscan_make(object.data, object.size);
  struct jscan_string name;
  memset(found, 0, count * sizeof *found);
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &name)) {
    size_t i = 0;
    while (i < count && !jscan_string_is(&name, names[i]))
      i++;
    const bool is_allowed = i == count ? allows_others : !found[i].data;
    if (!is_allowed || !jscan_skip(&json, i < count ? &found[i] : NULL))
      return false;
  }
  return jscan_end(&json);
}

bool jscan_members(struct text object, const char *const *names, size_t count, struct text *found) {
  return find_members(object, names, count, false, found);
}

bool jscan_some_members(struct text object, const char *const *names, size_t count, struct text *found) {
  return find_members(object, names, count, true, found);
}

size_t jscan_items(struct text value, struct text *items, size_t most) {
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
