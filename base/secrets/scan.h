/* scan.h: the text that is being searched for secrets, for the files of this folder. */
#ifndef ASSAY_BASE_SECRETS_SCAN_H
#define ASSAY_BASE_SECRETS_SCAN_H

#include "base/secrets/recognise.h"

#define SCAN_VALUE_MAX 8192
#define SCAN_LINE_MAX 400

struct scan {
  const char *begin, *end;
  enum secret_source source;
  secret_found_fn *found;
  void *context;
};

static inline bool is_one_of(char byte, const char *set) {
  return byte != '\0' && strchr(set, byte);
}

static inline int is_quote(int byte) {
  return byte == '"' || byte == '\'';
}

/* Outside the text, every byte is a line break. */
static inline char scan_byte(const struct scan *scan, const char *at) {
  return (char)(at >= scan->begin && at < scan->end ? *at : '\n');
}

static inline const char *scan_skip(const struct scan *scan, const char *at, const char *set) {
  while (at < scan->end && is_one_of(*at, set))
    at++;
  return at;
}

/* Also ends at a control character. */
static inline struct text scan_until(const struct scan *scan, const char *from, const char *set) {
  const char *at = from;
  while (at - from < SCAN_VALUE_MAX && (unsigned char)scan_byte(scan, at) >= ' ' && !is_one_of(*at, set))
    at++;
  return text_make(from, (size_t)(at - from));
}

static inline struct text scan_line_before(const struct scan *scan, const char *end) {
  const char *at = end;
  while (end - at < SCAN_LINE_MAX && scan_byte(scan, at - 1) != '\n')
    at--;
  return text_make(at, (size_t)(end - at));
}

/* Passes the value to `found` and returns true, unless it cannot be a secret or only refers to one. */
bool scan_offer(const struct scan *scan, struct text value, enum secret_kind kind);

#endif
