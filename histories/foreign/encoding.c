#include "histories/foreign/encoding.h"

#include <string.h>

#include "histories/jscan.h"
#include "histories/lines/put.h"

#define REPLACEMENT 0xFFFD
#define BYTE_ORDER_MARK 0xFEFF

static unsigned unit_at(enum encoding encoding, const char *at) {
  const unsigned char *bytes = (const unsigned char *)at;
  return encoding == ENCODING_UTF16_LITTLE ? bytes[0] | (unsigned)bytes[1] << 8
                                           : bytes[1] | (unsigned)bytes[0] << 8;
}

/* Returns true if the text, read as two-byte units, begins with a byte order mark or two ASCII characters. */
static bool is_utf16(enum encoding encoding, struct text text) {
  if (text.size < 2)
    return false;
  const unsigned first = unit_at(encoding, text.data);
  if (first == BYTE_ORDER_MARK || text.size < 4)
    return first == BYTE_ORDER_MARK;
  const unsigned second = unit_at(encoding, text.data + 2);
  return first > 0 && first < 0x80 && second > 0 && second < 0x80;
}

static bool has_old_line_ends(struct text text) {
  const char *end = memchr(text.data, '\r', text.size);
  return end && end + 1 < text.data + text.size && !memchr(text.data, '\n', text.size);
}

enum encoding encoding_recognise(struct text beginning) {
  if (beginning.size == 0)
    return ENCODING_UTF8;
  if (is_utf16(ENCODING_UTF16_LITTLE, beginning))
    return ENCODING_UTF16_LITTLE;
  if (is_utf16(ENCODING_UTF16_BIG, beginning))
    return ENCODING_UTF16_BIG;
  return has_old_line_ends(beginning) ? ENCODING_OLD_MAC : ENCODING_UTF8;
}

static void put_character(struct bytes *out, unsigned point) {
  out->size += utf8_put(put_room(out, 4), point);
}

/* Decodes UTF-16 (RFC 2781, section 2.2). */
static void convert_utf16(enum encoding encoding, struct text text, struct read_budget *budget,
                          struct bytes *out) {
  const char *at = text.data, *end = at + text.size;
  for (; end - at >= 2 && !read_budget_spent(budget); at += 2) {
    const unsigned unit = unit_at(encoding, at), next = end - at >= 4 ? unit_at(encoding, at + 2) : 0;
    if (at == text.data && unit == BYTE_ORDER_MARK)
      continue;
    if (unit < 0xD800 || unit > 0xDFFF) {
      put_character(out, unit);
    } else if (unit < 0xDC00 && next >= 0xDC00 && next <= 0xDFFF) {
      put_character(out, 0x10000 + ((unit - 0xD800) << 10) + (next - 0xDC00));
      at += 2;
    } else {
      put_character(out, REPLACEMENT);
    }
  }
}

void encoding_convert(enum encoding encoding, struct text text, struct read_budget *budget,
                      struct bytes *out) {
  if (encoding != ENCODING_OLD_MAC) {
    convert_utf16(encoding, text, budget, out);
    return;
  }
  char *copy = put_room(out, text.size);
  for (size_t i = 0; i < text.size; i++)
    copy[i] = text.data[i] == '\r' ? '\n' : text.data[i];
  out->size += text.size;
}

/* Returns the first byte that is not valid UTF-8, or `end`. */
static const char *skip_utf8(const char *at, const char *end) {
  while (at < end) {
    uint64_t eight;
    if (end - at >= (ptrdiff_t)sizeof eight) {
      memcpy(&eight, at, sizeof eight);
      if ((eight & UINT64_C(0x8080808080808080)) == 0) {
        at += sizeof eight;
        continue;
      }
    }
    const size_t length = utf8_length(at, (size_t)(end - at));
    if (length == 0)
      break;
    at += length;
  }
  return at;
}

bool encoding_sanitise(struct text text, struct read_budget *budget, struct bytes *out) {
  const char *start = text.data, *end = start + text.size, *at = skip_utf8(start, end);
  if (at == end)
    return false;
  for (; at < end; at = skip_utf8(start, end)) {
    if (read_budget_spent(budget))
      return true;
    put(out, start, (size_t)(at - start));
    put_character(out, (unsigned char)*at);
    start = at + 1;
  }
  put(out, start, (size_t)(end - start));
  return true;
}
