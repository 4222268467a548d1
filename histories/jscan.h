/* jscan.h: a pull scanner for one JSON text (RFC 8259), used for the lines of a history. Its names start with
 * jscan_, because jansson owns the prefix json_.
 *
 * The scanner makes one pass and returns members and values as it meets them, without building a tree. The
 * caller drives it:
 *
 *   jscan_begin_object(&json);
 *   while (jscan_next_member(&json, &key))
 *     … jscan_signed / jscan_take_string / jscan_skip …
 *
 * The first error is stored in `problem` and makes all later calls return false, so the caller needs to check
 * only once.
 *
 * The text must be followed by one readable sentinel byte that cannot continue a JSON text: the newline that
 * ends the line, or NUL. A newline inside the text is an error, because a history has one object per line. */
#ifndef ASSAY_HISTORIES_JSCAN_H
#define ASSAY_HISTORIES_JSCAN_H

#include "histories/histories.h"

/* The nesting limit, which bounds the scanner's recursion. */
#define JSCAN_MAX_DEPTH 64
#define JSCAN_TOO_DEEP "lists and objects are nested more than 64 deep"

struct jscan {
  const char *begin, *at, *end;
  const char *problem; /* The first error, as a static string; NULL if there is none */
  struct text member;  /* The raw text of the last key, to locate an error */
  bool padded;         /* True if SCAN_SIZE bytes after the end are known to be readable (scan.h) */
  bool first;          /* True until the first member or element of the innermost container is read */
  bool strict;         /* True if unknown members are errors */
};

/* The raw text of a string, without its quotes. */
struct jscan_string {
  struct text raw;
  bool escaped; /* True if it contains an escape */
};

static inline struct jscan jscan_make(const char *data, size_t size) {
  return (struct jscan){.begin = data, .at = data, .end = data + size};
}

/* Records an error. Returns false, so that callers can write `return jscan_fail(…)`. */
bool jscan_fail(struct jscan *json, const char *problem);

/* Skips white space and returns the first byte of the next value, or '\n' or NUL at the end. */
static inline char jscan_peek(struct jscan *json) {
  while (*json->at == ' ' || *json->at == '\t' || *json->at == '\r')
    json->at++;
  return *json->at;
}

bool jscan_begin_object(struct jscan *json);
/* Reads the key of the next member; its value follows. Returns false at the end of the object, or on an error
 * (see `problem`). */
bool jscan_next_member(struct jscan *json, struct jscan_string *key);
/* Reads the key of the next member if it is `raw` and is followed by its colon. Otherwise it reads nothing.
 */
static inline bool jscan_next_member_is(struct jscan *json, struct text raw) {
  if (json->problem || (!json->first && *json->at != ','))
    return false;
  const char *at = json->at + !json->first;
  at += *at == ' ';
  if (json->end - at < (ptrdiff_t)raw.size + 3 || *at != '"' || bytes_differ(at + 1, raw.data, raw.size) ||
      memcmp(at + 1 + raw.size, "\":", 2) != 0)
    return false;
  json->at = at + raw.size + 3;
  json->first = false;
  return true;
}
bool jscan_begin_array(struct jscan *json);
bool jscan_next_element(struct jscan *json);

bool jscan_take_string(struct jscan *json, struct jscan_string *string);
/* These read an integer. Any other number is an error. */
bool jscan_unsigned(struct jscan *json, uint64_t *value);
bool jscan_signed(struct jscan *json, int64_t *value);
bool jscan_boolean(struct jscan *json, bool *value);
/* Skips a null. Returns false, without an error, if the next value is something else. */
bool jscan_skip_null(struct jscan *json);
static inline bool jscan_null(struct jscan *json) {
  return jscan_peek(json) == 'n' && jscan_skip_null(json);
}
/* Validates and skips any value. Sets `span`, unless it is NULL, to the value's text. */
bool jscan_skip(struct jscan *json, struct text *span);
/* Checks that only white space is left. */
bool jscan_end(struct jscan *json);

/* Returns true if `data` is exactly one JSON value. `data` must be followed by a sentinel byte. */
bool jscan_is_valid(const char *data, size_t size);

/* Stores the members of a JSON object that have the `count` names in `found`; the others become absent.
 * Returns false unless `object` is one valid object with no other member, and none twice. */
bool jscan_members(struct text object, const char *const *names, size_t count, struct text *found);
/* Like jscan_members(), but ignores other members. */
bool jscan_some_members(struct text object, const char *const *names, size_t count, struct text *found);

/* Stores up to `most` items of a valid JSON list in `items`. Returns the number of items, capped at `most` +
 * 1, or 0 if the value is not a list. */
size_t jscan_items(struct text value, struct text *items, size_t most);

/* Copies the unescaped string into `out`, which must have space for raw.size bytes. Returns its size. */
size_t jscan_unescape(const struct jscan_string *string, char *out);
/* Returns the string without escapes. A string that has escapes is unescaped into the buffer `room` of `size`
 * bytes; if it is too long for that, an empty text is returned. */
struct text jscan_resolve(const struct jscan_string *string, char *room, size_t size);
bool jscan_string_is(const struct jscan_string *string, const char *text);

/* Encodes a code point (at most U+10FFFF, not a surrogate) as UTF-8. Returns the number of bytes, at most
 * 4. */
size_t utf8_put(char *out, unsigned point);

#endif
