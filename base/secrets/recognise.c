#include "base/secrets/recognise.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"

#define WORD_MAX 12 /* The longest ordinary word */
#define VALUE_MAX 8192
#define LINE_SEARCHED_MAX 400

#define PASSWORDS                                                                                            \
  "@(*@(password|passwd|passphrase|secret|requirepass|masterauth|storepass|sshpass|_pwd|_pw)|?(*[-_.])pass)"
#define TOKENS "@(*@(token|credential?(s)|@(api|access|secret|private|auth)?([-_.])key|_auth)|bearer)"
#define SETTINGS                                                                                             \
  "*_@(file|path|dir|name|user|mode|type|check|policy|backend|encryption|ttl|timeout|url|endpoint)"

static bool matches(const char *pattern, struct text text) {
  char copy[100];
  return text.size < sizeof copy && snprintf(copy, sizeof copy, "%.*s", (int)text.size, text.data) >= 0 &&
         fnmatch(pattern, copy, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static bool is_one_of(char byte, const char *set) {
  return byte != '\0' && strchr(set, byte);
}

static size_t count_if(struct text text, int (*test)(int)) {
  size_t count = 0;
  for (size_t i = 0; i < text.size; i++)
    count += test((unsigned char)text.data[i]) != 0;
  return count;
}

/* ---- Names and values ---- */

static enum secret_kind kind_of_label(struct text name) {
  /* Every word of a log gets here, and fnmatch() is slow. */
  static const char endings[][4] = {"ord", "swd", "ase", "ret", "ass", "uth", "pwd",
                                    "_pw", "ken", "ial", "als", "key", "rer"};
  for (size_t i = 0; name.size > 3 && i < ARRAY_SIZE(endings); i++) {
    const char *end = name.data + name.size - 3;
    if ((end[2] | ' ') != endings[i][2] || strncasecmp(end, endings[i], 3) != 0 || matches("--no-*", name))
      continue;
    if (matches(PASSWORDS, name))
      return SECRET_PASSWORD;
    return matches(TOKENS, name) ? SECRET_TOKEN : SECRET_NONE;
  }
  return SECRET_NONE;
}

enum secret_kind secret_kind_of_variable(struct text name) {
  if (kind_of_label(name) != SECRET_NONE)
    return kind_of_label(name);
  const bool is_secret =
      matches("@(*@(passw|secret|token|credential|access_key|api_key)*|*_@(key|cookie)|s3_headers)", name);
  return is_secret && !matches(SETTINGS, name) && !matches("*tokeni[sz]er*", name) ? SECRET_TOKEN
                                                                                   : SECRET_NONE;
}

bool secret_is_ordinary(struct text value) {
  if (value.size < 6 || (count_if(value, isalpha) == 0 && count_if(value, isascii) == value.size))
    return true;
  return value.size <= WORD_MAX &&
         count_if(value, islower) + (isupper((unsigned char)value.data[0]) != 0) == value.size;
}

bool secret_is_possible(struct text value, enum secret_kind kind) {
  char top[32] = "";
  const char *slash =
      value.size > 1 && value.data[0] == '/' ? memchr(value.data + 1, '/', value.size - 1) : NULL;
  if (slash)
    snprintf(top, sizeof top, "%.*s", (int)(slash - value.data), value.data);
  return kind != SECRET_NONE && value.size >= SECRET_SIZE_MIN && !(slash && file_exists(top)) &&
         !text_begins(value, text_of(SECRET_MASK)) &&
         (kind == SECRET_PASSWORD || !secret_is_ordinary(value)) &&
         !matches(
             "@(./*|true|false|none|null|auto|default|enabled|disabled|required|password|secret|admin|root|guest|test|user|"
             "assay|postgres|mysql|mariadb|redis|cassandra|neo4j)",
             value);
}

/* ---- Labelled values ---- */

struct scan {
  const char *begin, *end;
  enum secret_source source;
};

static char byte_at(const struct scan *scan, const char *at) {
  return (char)(at >= scan->begin && at < scan->end ? *at : '\n');
}

static const char *skip(const struct scan *scan, const char *at, const char *set) {
  while (is_one_of(byte_at(scan, at), set))
    at++;
  return at;
}

/* Also ends at a control character. */
static struct text until(const struct scan *scan, const char *from, const char *set) {
  const char *at = from;
  while (at - from < VALUE_MAX && (unsigned char)byte_at(scan, at) >= ' ' && !is_one_of(*at, set))
    at++;
  return text_make(from, (size_t)(at - from));
}

static struct text line_before(const struct scan *scan, const char *end) {
  const char *at = end;
  while (end - at < LINE_SEARCHED_MAX && byte_at(scan, at - 1) != '\n')
    at--;
  return text_make(at, (size_t)(end - at));
}

static int is_quote(int byte) {
  return byte == '"' || byte == '\'';
}

static struct text bare_value(const struct scan *scan, const char *at) {
  struct text value = until(scan, at, " \"'\\<"), first = until(scan, at, " \"'\\<,;&");
  if (memchr(at + first.size, '=', value.size - first.size))
    value = first;
  while (value.size > 0 && is_one_of(at[value.size - 1], ",;)]}"))
    value.size--;
  return value;
}

/* Returns true for a variable, a placeholder, a flag or a call. */
static bool is_reference(struct text value) {
  char name[100];
  snprintf(name, sizeof name, "%.*s", (int)value.size, value.data);
  return is_one_of(name[0], "$%<[(`?=+-") || strchr(name, '{') || fnmatch("*$[A-Z(]*", name, 0) == 0 ||
         fnmatch("+([a-z_.])[([]*", name, FNM_EXTMATCH) == 0 || getenv(name) ||
         text_begins(value, text_of("ASSAY_"));
}

/* A log also has prose, such as "bad token: expired". */
static bool is_value_in_log(struct text value, enum secret_kind kind, bool may_be_prose) {
  if (kind == SECRET_PASSWORD)
    return !may_be_prose || (!secret_is_ordinary(value) && count_if(value, isspace) == 0);
  return value.size >= WORD_MAX && count_if(value, isspace) == 0 &&
         (count_if(value, isdigit) > 0 || (!may_be_prose && count_if(value, isupper) > 0));
}

/* Returns true if a blank is enough after the label, as in a flag or a directive. */
static bool needs_no_sign(const struct scan *scan, struct text label, struct text value) {
  const struct text before = line_before(scan, label.data);
  return matches("@(--*|requirepass|masterauth|bearer|basic)", label) ||
         (scan->source == IN_CONFIGURATION && count_if(before, isspace) == before.size &&
          byte_at(scan, skip(scan, value.data + value.size, " \r\"';")) == '\n');
}

static struct text value_after(const struct scan *scan, struct text label, enum secret_kind kind) {
  const char *end = label.data + label.size, *closed = skip(scan, end, "\\\"']"),
             *sign = skip(scan, closed, " \t");
  const bool has_sign = is_one_of(byte_at(scan, sign), ":=") ||
                        (byte_at(scan, sign) == '>' && byte_at(scan, label.data - 1) == '<');
  const char *at =
      skip(scan, sign + has_sign, byte_at(scan, sign) == ':' ? "-=" : ""); /* ${PASSWORD:-default} */
  if (byte_at(scan, sign) != '=' || sign > closed) /* In `password= user=a`, it is empty. */
    at = skip(scan, at, " \t");
  if (is_quote(byte_at(scan, skip(scan, at, "\\"))))
    at = skip(scan, at, "\\");
  const bool is_in_string = closed == end && count_if(line_before(scan, label.data), is_quote) % 2 == 1;
  const bool is_quoted = is_quote(byte_at(scan, at));
  const struct text value =
      is_quoted ? until(scan, at + 1, *at == '"' ? "\"\\" : "'\"\\") : bare_value(scan, at);
  /* The quote may instead end a string such as "password: ". */
  if (is_quoted ? is_one_of(byte_at(scan, at + 1), " ,:;)]}.")
                : closed > end || (scan->source == IN_CODE && !is_in_string))
    return text_of(NULL);
  if (!has_sign && (sign == closed || closed > end ||
                    !(needs_no_sign(scan, label, value) || (is_quoted && kind == SECRET_PASSWORD))))
    return text_of(NULL);
  const bool may_be_prose = byte_at(scan, sign) != '=' && closed == end && !needs_no_sign(scan, label, value);
  if ((scan->source == IN_LOG || is_in_string) && !is_value_in_log(value, kind, may_be_prose))
    return text_of(NULL);
  return value;
}

static struct text password_of_url(const struct scan *scan, const char *at) {
  const struct text authority = until(scan, at, " /\"'\\,");
  const char *colon = memchr(at, ':', authority.size), *end = memrchr(at, '@', authority.size);
  return colon && end && colon < end ? text_make(colon + 1, (size_t)(end - colon - 1)) : text_of(NULL);
}

struct text secret_next_labelled(struct text text, size_t *offset, enum secret_source source) {
  while (*offset < text.size) {
    const struct scan scan = {text.data, text.data + text.size, source};
    const char *start = text.data + *offset, *at = start;
    while (at < scan.end && (isalnum((unsigned char)*at) || *at == '_' || *at == '-' || *at == '.'))
      at++;
    const struct text label = text_make(start, (size_t)(at - start));
    const bool is_url = scan.end - at > 3 && memcmp(at, "://", 3) == 0;
    enum secret_kind kind = is_url ? SECRET_PASSWORD : kind_of_label(label);
    if (text_equal(label, text_of("Basic")))
      kind = SECRET_TOKEN;
    *offset += label.size + 1;
    if (kind == SECRET_NONE)
      continue;
    const struct text value = is_url ? password_of_url(&scan, at + 3) : value_after(&scan, label, kind);
    if (secret_is_possible(value, kind) && !is_reference(value)) {
      *offset = (size_t)(value.data - text.data) + value.size;
      assert(*offset <= text.size);
      return value;
    }
  }
  return text_of(NULL);
}
