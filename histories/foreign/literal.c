#include "histories/foreign/literal.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "histories/jscan.h"

/* Appends a string in either kind of quotes. Returns its end, or NULL if it has none. */
static const char *take_string(const char *at, const char *end, struct bytes *out) {
  const char quote = *at++;
  bytes_append_u8(out, '"');
  for (; at < end && *at != quote; at++) {
    const bool is_escaped = *at == '\\' && at + 1 < end;
    at += is_escaped;
    if (*at == '"' || (is_escaped && *at != '\''))
      bytes_append_u8(out, '\\');
    bytes_append(out, at, 1);
  }
  bytes_append_u8(out, '"');
  return at < end ? at + 1 : NULL;
}

/* Appends a number or a constant, in quotes if it is a key. Returns its end. */
static const char *take_word(const char *at, const char *end, struct bytes *out) {
  static const char *const constants[][2] = {{"None", "null"}, {"True", "true"}, {"False", "false"}};
  const char *after = at;
  while (after < end && (isalnum((unsigned char)*after) || *after == '-' || *after == '.'))
    after++;
  assert(after > at);
  struct text word = text_make(at, (size_t)(after - at));
  for (size_t i = 0; i < ARRAY_SIZE(constants); i++)
    if (text_equal(word, text_of(constants[i][0])))
      word = text_of(constants[i][1]);
  const size_t quotes = after < end && *after == ':';
  bytes_append(out, "\"", quotes);
  bytes_append(out, word.data, word.size);
  bytes_append(out, "\"", quotes);
  return after;
}

static bool may_differ_from_edn(struct text cell) {
  if (cell.size < 2 || (*cell.data != '{' && *cell.data != '[' && *cell.data != '(') || cell.data[1] == ':')
    return false;
  for (size_t i = 1; i < cell.size; i++)
    if (cell.data[i] == '\'' || isupper((unsigned char)cell.data[i]) ||
        (cell.data[i] == ':' && cell.data[i - 1] != '[') || cell.data[i] == 'u' /* As in null */)
      return true;
  return false;
}

bool literal_append(struct text cell, struct bytes *out) {
  if (!may_differ_from_edn(cell))
    return false;
  const size_t start = out->size;
  const char *at = cell.data, *end = at + cell.size;
  while (at && at < end)
    if (*at == '"' || *at == '\'')
      at = take_string(at, end, out);
    else if (isalnum((unsigned char)*at) || *at == '-')
      at = take_word(at, end, out);
    else if (*at == '(' || *at == ')')
      bytes_append_u8(out, *at++ == '(' ? '[' : ']');
    else
      bytes_append_u8(out, (uint8_t)(*at++ == '\n' ? ' ' : at[-1]));
  *(char *)bytes_reserve(out, 1) = '\n'; /* The sentinel of jscan.h */
  if (at && jscan_is_valid((const char *)out->data + start, out->size - start))
    return true;
  out->size = start;
  return false;
}
