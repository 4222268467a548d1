#include "histories/canonical.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "histories/jscan.h"
#include "histories/lines/encode.h"

/* ---- Numbers ---- */

/* Integers of up to this many digits are written without an exponent. */
#define PLAIN_DIGITS 40
/* A number whose exponent has more digits than this is left as it is, to avoid overflow. */
#define EXPONENT_DIGITS 17

static bool is_digit(char byte) {
  return byte >= '0' && byte <= '9';
}

static bool is_plain_number(struct text json) {
  const size_t sign = *json.data == '-';
  if (json.size - sign > PLAIN_DIGITS || (sign && json.data[1] == '0'))
    return false;
  for (size_t i = sign; i < json.size; i++)
    if (!is_digit(json.data[i]))
      return false;
  return true;
}

/* A number as its significant digits times a power of ten. */
struct decimal {
  bool negative;
  struct text digits; /* May contain the decimal point */
  size_t count;       /* Number of digits, excluding the point */
  int64_t exponent;
};

/* Parses a number. Returns false if its exponent has too many digits. */
static bool take_decimal(struct text json, struct decimal *decimal) {
  const char *at = json.data, *end = json.data + json.size, *point = NULL;
  *decimal = (struct decimal){.negative = *at == '-'};
  at += decimal->negative;
  const char *first = NULL, *last = NULL;
  for (; at < end && (is_digit(*at) || *at == '.'); at++) {
    if (*at == '.')
      point = at;
    else if (*at != '0')
      last = at;
    if (last && !first)
      first = at;
  }
  if (!first)
    return true;
  const char *digits_end = at;
  if (at < end) {
    const bool down = at[1] == '-';
    at += 1 + (at[1] == '-' || at[1] == '+');
    while (at < end && *at == '0')
      at++;
    if (end - at > EXPONENT_DIGITS)
      return false;
    for (; at < end; at++)
      decimal->exponent = 10 * decimal->exponent + (*at - '0');
    decimal->exponent = down ? -decimal->exponent : decimal->exponent;
  }
  const bool has_point = point && point > first && point < last;
  decimal->digits = text_make(first, (size_t)(last + 1 - first));
  decimal->count = decimal->digits.size - (size_t)has_point;
  /* Add the position of the last significant digit relative to the units digit. */
  if (point)
    decimal->exponent += point > last ? point - 1 - last : point - last;
  else
    decimal->exponent += digits_end - 1 - last;
  return true;
}

static void append_number(struct text json, struct bytes *out) {
  struct decimal decimal;
  if (!take_decimal(json, &decimal)) {
    bytes_append(out, json.data, json.size);
    return;
  }
  if (decimal.count == 0) { /* Zero, including -0 */
    bytes_append_u8(out, '0');
    return;
  }
  if (decimal.negative)
    bytes_append_u8(out, '-');
  for (size_t i = 0; i < decimal.digits.size; i++)
    if (decimal.digits.data[i] != '.')
      bytes_append_u8(out, (uint8_t)decimal.digits.data[i]);
  if (decimal.exponent >= 0 && (uint64_t)decimal.exponent + decimal.count <= PLAIN_DIGITS)
    for (int64_t i = 0; i < decimal.exponent; i++)
      bytes_append_u8(out, '0');
  else
    bytes_append_format(out, "e%" PRId64, decimal.exponent);
}

/* ---- Strings ---- */

/* Appends a string without escapes. Inside a list or object, the required escapes are kept so that it cannot
 * be mistaken for several items. */
static void append_string(const struct jscan_string *string, bool inside, struct bytes *out) {
  if (!string->escaped) {
    bytes_append_u8(out, '"');
    bytes_append(out, string->raw.data, string->raw.size);
    bytes_append_u8(out, '"');
    return;
  }
  char *content = xmalloc((size_t)string->raw.size + 1);
  const size_t size = jscan_unescape(string, content);
  if (inside) {
    encode_string(out, text_make(content, size));
  } else {
    bytes_append_u8(out, '"');
    bytes_append(out, content, size);
    bytes_append_u8(out, '"');
  }
  free(content);
}

/* ---- Lists and objects ---- */

/* The position of a member or item, as offsets because the buffer may still move. */
struct text_span {
  size_t start, size; /* The range of its canonical text */
  size_t json_start, json_size;
};

static int compare_spans(const void *a, const void *b, void *data) {
  const struct text_span *x = a, *y = b;
  return COMPARE(x->size, y->size)
             ?: memcmp((const char *)data + x->start, (const char *)data + y->start, x->size);
}

struct spans {
  struct text_span *items;
  size_t count, capacity;
};

static void append(struct jscan *json, bool inside, struct bytes *out);

static void append_object(struct jscan *json, struct bytes *out) {
  struct jscan_string key;
  struct bytes members = {0};
  struct spans spans = {0};
  jscan_begin_object(json);
  while (jscan_next_member(json, &key)) {
    const size_t start = members.size;
    append_string(&key, true, &members);
    bytes_append_u8(&members, ':');
    append(json, true, &members);
    ARRAY_MAKE_ROOM(spans.items, spans.count, spans.capacity);
    spans.items[spans.count++] = (struct text_span){.start = start, .size = members.size - start};
  }
  if (spans.count > 1)
    qsort_r(spans.items, spans.count, sizeof *spans.items, compare_spans, members.data);
  bytes_append_u8(out, '{');
  for (size_t i = 0; i < spans.count; i++) {
    if (i > 0)
      bytes_append_u8(out, ',');
    bytes_append(out, members.data + spans.items[i].start, spans.items[i].size);
  }
  bytes_append_u8(out, '}');
  free(spans.items);
  bytes_free(&members);
}

static void append(struct jscan *json, bool inside, struct bytes *out) {
  struct jscan_string string;
  struct text span;
  const char first = jscan_peek(json);
  if (first == '"') {
    if (jscan_take_string(json, &string))
      append_string(&string, inside, out);
  } else if (first == '{') {
    append_object(json, out);
  } else if (first == '[') {
    bytes_append_u8(out, '[');
    jscan_begin_array(json);
    for (bool needs_comma = false; jscan_next_element(json); needs_comma = true) {
      if (needs_comma)
        bytes_append_u8(out, ',');
      append(json, true, out);
    }
    bytes_append_u8(out, ']');
  } else if (jscan_skip(json, &span)) {
    if (*span.data != '-' && !is_digit(*span.data))
      bytes_append(out, span.data, span.size);
    else if (is_plain_number(span))
      bytes_append(out, span.data, span.size);
    else
      append_number(span, out);
  }
}

/* ---- Values ---- */

bool canonical_is(struct text json) {
  switch (*json.data) {
  case '"':
    return !memchr(json.data, '\\', json.size);
  case '[':
  case '{':
    return false;
  case 't':
  case 'f':
  case 'n':
    return true;
  default:
    return is_plain_number(json);
  }
}

void canonical_append(struct text json, struct bytes *out) {
  struct jscan scanner = jscan_make(json.data, json.size);
  append(&scanner, false, out);
}

void canonical_write(struct text canonical, struct bytes *out) {
  if (*canonical.data == '"')
    encode_string(out, text_make(canonical.data + 1, canonical.size - (size_t)2));
  else
    bytes_append(out, canonical.data, canonical.size);
}

void canonical_write_string(struct text content, struct bytes *out) {
  encode_string(out, content);
}

bool canonical_take_word(const char *typed, struct bytes *out) {
  const size_t start = out->size, size = strlen(typed);
  bytes_append(out, typed, size + 1);
  for (size_t i = start; i < out->size; i++)
    out->data[i] = out->data[i] == '\n' ? ' ' : out->data[i];
  if (jscan_is_valid((const char *)out->data + start, size))
    return true;
  out->size = start;
  encode_string(out, text_make(typed, size));
  bytes_append_u8(out, 0);
  return size > 0 && !strchr("[{\"", *typed) &&
         jscan_is_valid((const char *)out->data + start, out->size - start - 1);
}

bool canonical_equal(struct text a, struct text b) {
  a = a.data ? a : text_of("null");
  b = b.data ? b : text_of("null");
  if (text_equal(a, b))
    return true;
  if (canonical_is(a) && canonical_is(b))
    return false;
  struct bytes x = {0}, y = {0};
  canonical_append(a, &x);
  canonical_append(b, &y);
  const bool equal = x.size == y.size && memcmp(x.data, y.data, x.size) == 0;
  bytes_free(&x);
  bytes_free(&y);
  return equal;
}

void canonical_sort_list(struct bytes *out, size_t start) {
  struct bytes list = {0}, texts = {0};
  struct spans spans = {0};
  struct text item;
  bytes_append(&list, out->data + start, out->size - start);
  bytes_append_u8(&list, 0);
  struct jscan json = jscan_make((const char *)list.data, list.size - 1);
  jscan_begin_array(&json);
  while (jscan_next_element(&json) && jscan_skip(&json, &item)) {
    const size_t at = texts.size;
    canonical_append(item, &texts);
    ARRAY_MAKE_ROOM(spans.items, spans.count, spans.capacity);
    spans.items[spans.count++] =
        (struct text_span){.start = at,
                           .size = texts.size - at,
                           .json_start = (size_t)(item.data - (const char *)list.data),
                           .json_size = item.size};
  }
  if (!json.problem && spans.count > 1) {
    qsort_r(spans.items, spans.count, sizeof *spans.items, compare_spans, texts.data);
    out->size = start;
    for (size_t i = 0; i < spans.count; i++) {
      bytes_append_u8(out, i ? ',' : '[');
      bytes_append(out, list.data + spans.items[i].json_start, spans.items[i].json_size);
    }
    bytes_append_u8(out, ']');
  }
  free(spans.items);
  bytes_free(&texts);
  bytes_free(&list);
}
