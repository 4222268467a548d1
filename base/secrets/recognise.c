#include "base/secrets/recognise.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"

#define WORD_MAX 12 /* The longest ordinary word */
#define VALUE_MAX 8192
#define LINE_SEARCHED_MAX 400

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

/* Ignores case and separators, so that "apikey" also ends X-Api-Key. A leading blank stands for the start of
 * a word. */
static bool ends_with(struct text name, struct text ending) {
  while (ending.size > 0 && ending.data[ending.size - 1] != ' ') {
    if (name.size-- == 0 || (name.data[name.size] | ' ') != ending.data[--ending.size])
      return false;
    if (ending.size > 1 && name.size > 0 && ispunct((unsigned char)name.data[name.size - 1]))
      name.size--;
  }
  return ending.size == 0 || name.size == 0 || ispunct((unsigned char)name.data[name.size - 1]);
}

/* Every word of a log gets here, which is too much for fnmatch(). */
static enum secret_kind kind_of_label(struct text name) {
  static const struct text passwords[] = {TEXT("password"),  TEXT("passwd"),      TEXT("passphrase"),
                                          TEXT("secret"),    TEXT("requirepass"), TEXT("masterauth"),
                                          TEXT("storepass"), TEXT("sshpass"),     TEXT("dbpass"),
                                          TEXT(" pwd"),      TEXT(" pw"),         TEXT(" pass")};
  static const struct text tokens[] = {TEXT("token"),      TEXT("credential"), TEXT("credentials"),
                                       TEXT("apikey"),     TEXT("accesskey"),  TEXT("secretkey"),
                                       TEXT("privatekey"), TEXT("authkey"),    TEXT(" bearer")};
  if (name.size <= strlen("PWD") || text_begins(name, text_of("--no-")))
    return SECRET_NONE;
  for (size_t i = 0; i < ARRAY_SIZE(passwords); i++)
    if (ends_with(name, passwords[i]))
      return SECRET_PASSWORD;
  for (size_t i = 0; i < ARRAY_SIZE(tokens); i++)
    if (ends_with(name, tokens[i]))
      return SECRET_TOKEN;
  return SECRET_NONE;
}

enum secret_kind secret_kind_of_variable(struct text name) {
  const enum secret_kind kind = kind_of_label(name);
  if (kind != SECRET_NONE)
    return kind;
  const bool is_secret = matches(
      "@(*@(passw|secret|token|credential|access_key|api_key)*|*[!y]pass|*_@(key|cookie|auth)|s3_headers)",
      name);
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
             "assay|*assay-test|postgres|mysql|mariadb|redis|cassandra|neo4j)",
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
static bool is_reference(struct text value, enum secret_source source) {
  char name[100];
  snprintf(name, sizeof name, "%.*s", (int)value.size, value.data);
  return is_one_of(name[0], "$%<[{(`?=+-") || getenv(name) || text_begins(value, text_of("ASSAY_")) ||
         (source == IN_CODE && strchr(name, '{')) ||
         (source != IN_LOG &&
          fnmatch("@(*$[{(]*|*$[A-Z][A-Z_]*|+([a-z_.])[[]*|+([a-z_.])\\(*)", name, FNM_EXTMATCH) == 0);
}

/* A log also has prose, such as "bad token: expired". */
static bool is_value_in_log(struct text value, enum secret_kind kind, bool may_be_prose) {
  if (kind == SECRET_PASSWORD)
    return !may_be_prose || (!secret_is_ordinary(value) && count_if(value, isspace) == 0);
  return value.size >= WORD_MAX && count_if(value, isspace) == 0 &&
         (count_if(value, isdigit) > 0 || (!may_be_prose && count_if(value, isupper) > 0));
}

/* Returns the byte that assigns the value, a blank if there is only that, or 0. Advances *at to the value. */
static char take_sign(const struct scan *scan, struct text label, const char **at) {
  const char *start = *at, *place = skip(scan, start, " \t");
  if (scan->source == IN_CODE && scan->end - place > 7 && memcmp(place, ": str =", 7) == 0)
    place += strlen(": str ");
  const char sign = byte_at(scan, place);
  const bool is_default = sign == ',' && scan->source == IN_CODE &&
                          matches("*@(getenv|environ.get)[(]?", line_before(scan, label.data));
  *at = place;
  if (!is_one_of(sign, ":=") && !is_default && !(sign == '>' && byte_at(scan, label.data - 1) == '<'))
    return place > start ? ' ' : '\0';
  *at = skip(scan, place + 1, sign == ':' ? "-=" : ""); /* ${PASSWORD:-default} */
  if (is_one_of(sign, ":,") || place > start)           /* In `password= user=a`, the value is empty. */
    *at = skip(scan, *at, " \t");
  return sign;
}

/* Returns the rest of a line of YAML, without its comment. */
static struct text rest_of_line(const struct scan *scan, const char *at) {
  struct text value = until(scan, at, "");
  const char *comment = memmem(at, value.size, " #", 2);
  value.size = comment ? (uint32_t)(comment - at) : value.size;
  while (value.size > 0 && is_one_of(at[value.size - 1], " ,;"))
    value.size--;
  return value;
}

static struct text value_after(const struct scan *scan, struct text label, enum secret_kind kind) {
  const struct text before = line_before(scan, label.data), none = {0};
  const char *at = skip(scan, label.data + label.size, "\\\"']");
  const bool is_label_quoted = at > label.data + label.size;
  const bool is_in_string = !is_label_quoted && count_if(before, is_quote) % 2 == 1;
  const bool is_setting = scan->source == IN_CONFIGURATION && count_if(before, isspace) == before.size;
  const char sign = take_sign(scan, label, &at),
             *quote = skip(scan, at, scan->source == IN_CODE ? "\\br" : "\\");
  const bool is_quoted = is_quote(byte_at(scan, quote));
  if (sign == '\0' || (is_label_quoted && (sign == ' ' || !is_quoted)) ||
      (scan->source == IN_CODE && !is_quoted && !is_in_string))
    return none;
  if (is_quoted &&
      is_one_of(byte_at(scan, quote + 1), " ,:;)]}.")) /* The quote ends a string such as "password: ". */
    return none;
  struct text value = is_setting && sign == ':' ? rest_of_line(scan, at) : bare_value(scan, at);
  if (is_quoted)
    value = until(scan, quote + 1, *quote == '"' ? "\"\\" : "'\"\\");
  const bool is_directive =
      sign == ' ' && (matches("@(--*|requirepass|masterauth|bearer|basic)", label) ||
                      (is_setting && rest_of_line(scan, at).size <= value.size + 2 * is_quoted));
  if (sign == ' ' && !is_directive && !(is_quoted && kind == SECRET_PASSWORD))
    return none;
  if (scan->source != IN_LOG && memchr(before.data, '#', before.size) && secret_is_ordinary(value))
    return none; /* A word of a comment */
  const bool may_be_prose = sign != '=' && !is_label_quoted && !is_directive;
  return (scan->source != IN_LOG && !is_in_string) || is_value_in_log(value, kind, may_be_prose) ? value
                                                                                                 : none;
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
    else if (text_equal(label, text_of("BY")) && matches("*identified ", line_before(&scan, start)))
      kind = SECRET_PASSWORD;
    *offset += label.size + 1;
    if (kind == SECRET_NONE)
      continue;
    const struct text value = is_url ? password_of_url(&scan, at + 3) : value_after(&scan, label, kind);
    if (secret_is_possible(value, kind) && !is_reference(value, source)) {
      *offset = (size_t)(value.data - text.data) + value.size;
      assert(*offset <= text.size);
      return value;
    }
  }
  return text_of(NULL);
}
