#include "base/secrets/recognise.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/secrets/arguments.h"
#include "base/secrets/shape.h"
#include "base/secrets/usages.h"

#define WORD_MAX 12 /* The longest ordinary word */

#define SETTINGS                                                                                             \
  "*_@(file|path|dir|name|user|mode|type|check|policy|backend|encryption|ttl|timeout|url|endpoint)"

static bool matches(const char *pattern, struct text text) {
  char copy[100];
  return text.size < sizeof copy && snprintf(copy, sizeof copy, "%.*s", (int)text.size, text.data) >= 0 &&
         fnmatch(pattern, copy, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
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

static const struct text passwords[] = {
    TEXT("password"),   TEXT("passwd"),    TEXT("passphrase"), TEXT("secret"),  TEXT("requirepass"),
    TEXT("masterauth"), TEXT("storepass"), TEXT("keypass"),    TEXT("sshpass"), TEXT("dbpass"),
    TEXT(" pwd"),       TEXT(" pw"),       TEXT(" pass")};
static const struct text tokens[] = {TEXT("token"),      TEXT("credential"), TEXT("credentials"),
                                     TEXT("apikey"),     TEXT("accesskey"),  TEXT("secretkey"),
                                     TEXT("privatekey"), TEXT("authkey"),    TEXT(" bearer")};

/* Every word of a log is looked up. For its last two bytes, these have a bit for each label that ends so. */
static uint16_t passwords_by_ending[1 << 10], tokens_by_ending[1 << 10];
static_assert(ARRAY_SIZE(passwords) <= 16 && ARRAY_SIZE(tokens) <= 16, "each label has a bit");

static size_t hash_of_ending(struct text name) {
  assert(name.size >= 2);
  return ((uint8_t)name.data[name.size - 2] & 31U) << 5 | ((uint8_t)name.data[name.size - 1] & 31U);
}

__attribute__((constructor)) static void index_labels(void) {
  for (size_t i = 0; i < ARRAY_SIZE(passwords); i++)
    passwords_by_ending[hash_of_ending(passwords[i])] |= (uint16_t)(1U << i);
  for (size_t i = 0; i < ARRAY_SIZE(tokens); i++)
    tokens_by_ending[hash_of_ending(tokens[i])] |= (uint16_t)(1U << i);
}

static bool ends_with_any(struct text name, const struct text *labels, unsigned candidates) {
  for (; candidates != 0; candidates &= candidates - 1)
    if (ends_with(name, labels[__builtin_ctz(candidates)]))
      return true;
  return false;
}

static enum secret_kind kind_of_label(struct text name) {
  if (name.size <= strlen("PWD") || text_begins(name, text_of("--no-")))
    return SECRET_NONE;
  const size_t ending = hash_of_ending(name);
  if (ends_with_any(name, passwords, passwords_by_ending[ending]))
    return SECRET_PASSWORD;
  return ends_with_any(name, tokens, tokens_by_ending[ending]) ? SECRET_TOKEN : SECRET_NONE;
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
         (kind == SECRET_PASSWORD || !secret_is_ordinary(value)) && !text_begins(value, text_of("./")) &&
         !shape_is_well_known(value);
}

/* ---- Labelled values ---- */

static struct text bare_value(const struct scan *scan, const char *at) {
  struct text value = scan_until(scan, at, " \"'\\<"), first = scan_until(scan, at, " \"'\\<,;&");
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
         ((source == IN_CODE || source == IN_CONFIGURATION) &&
          fnmatch("@(*$[{(]*|*$[A-Z][A-Z_]*|+([a-z_.])[[]*|+([a-z_.])\\(*)", name, FNM_EXTMATCH) == 0);
}

bool scan_offer(const struct scan *scan, struct text value, enum secret_kind kind) {
  if (!secret_is_possible(value, kind) || is_reference(value, scan->source))
    return false;
  assert(value.data >= scan->begin && value.data + value.size <= scan->end);
  scan->found(scan->context, value, kind);
  return true;
}

/* A log also has prose, such as "bad token: expired". */
static bool is_value_in_log(const struct scan *scan, struct text value, enum secret_kind kind,
                            bool may_be_prose) {
  if (kind == SECRET_PASSWORD && !may_be_prose)
    return true;
  if (kind == SECRET_PASSWORD && count_if(value, isspace) > 0)
    return false;
  if (kind == SECRET_PASSWORD)
    return secret_is_ordinary(value) ? !shape_is_prose(scan, value) : !shape_is_message_word(value);
  return value.size >= WORD_MAX && count_if(value, isspace) == 0 &&
         (count_if(value, isdigit) > 0 || (!may_be_prose && count_if(value, isupper) > 0));
}

/* Returns the byte that assigns the value, a blank if there is only that, or 0. Advances *at to the value. */
static char take_sign(const struct scan *scan, struct text label, const char **at) {
  const char *start = *at, *place = scan_skip(scan, start, " \t");
  if (scan->source == IN_CODE && scan->end - place > 7 && memcmp(place, ": str =", 7) == 0)
    place += strlen(": str ");
  const char sign = scan_byte(scan, place);
  const bool is_default = sign == ',' && scan->source == IN_CODE &&
                          matches("*@(getenv|environ.get)[(]?", scan_line_before(scan, label.data));
  *at = place;
  if (!is_one_of(sign, ":=") && !is_default && !(sign == '>' && scan_byte(scan, label.data - 1) == '<'))
    return place > start ? ' ' : '\0';
  *at = scan_skip(scan, place + 1, sign == ':' ? "-=" : ""); /* ${PASSWORD:-default} */
  if (is_one_of(sign, ":,") || place > start)                /* In `password= user=a`, the value is empty. */
    *at = scan_skip(scan, *at, " \t");
  return sign;
}

/* Returns the rest of a line of YAML, without its comment. */
static struct text rest_of_line(const struct scan *scan, const char *at) {
  struct text value = scan_until(scan, at, "");
  const char *comment = memmem(at, value.size, " #", 2);
  value.size = comment ? (uint32_t)(comment - at) : value.size;
  while (value.size > 0 && is_one_of(at[value.size - 1], " ,;"))
    value.size--;
  return value;
}

static struct text value_after(const struct scan *scan, struct text label, enum secret_kind kind) {
  const struct text before = scan_line_before(scan, label.data), none = {0};
  const char *at = scan_skip(scan, label.data + label.size, "\\\"']");
  const bool is_label_quoted = at > label.data + label.size;
  const bool is_in_string = !is_label_quoted && count_if(before, is_quote) % 2 == 1;
  const bool is_setting = scan->source == IN_CONFIGURATION && count_if(before, isspace) == before.size;
  const char sign = take_sign(scan, label, &at),
             *quote = scan_skip(scan, at, scan->source == IN_CODE ? "\\br" : "\\");
  const bool is_quoted = is_quote(scan_byte(scan, quote));
  if (sign == '\0' || (is_label_quoted && (sign == ' ' || !is_quoted)) ||
      (scan->source == IN_CODE && !is_quoted && !is_in_string))
    return none;
  if (is_quoted &&
      is_one_of(scan_byte(scan, quote + 1), " ,:;)]}.")) /* The quote ends a string such as "password: ". */
    return none;
  struct text value = is_setting && sign == ':' ? rest_of_line(scan, at) : bare_value(scan, at);
  if (text_equal(value, text_of("PASSWORD("))) /* SET PASSWORD = PASSWORD('V') */
    return none;
  if (is_quoted)
    value = scan_until(scan, quote + 1, *quote == '"' ? "\"\\" : "'\"\\");
  const bool is_directive =
      sign == ' ' && (matches("@(-*|requirepass|masterauth|bearer|basic)", label) ||
                      (is_setting && rest_of_line(scan, at).size <= value.size + 2 * is_quoted));
  if (sign == ' ' && !is_directive && !(is_quoted && kind == SECRET_PASSWORD))
    return none;
  if (scan->source != IN_LOG && memchr(before.data, '#', before.size) && secret_is_ordinary(value))
    return none; /* A word of a comment */
  const bool may_be_prose = sign != '=' && !is_label_quoted && !is_directive;
  return (scan->source != IN_LOG && !is_in_string) || is_value_in_log(scan, value, kind, may_be_prose) ? value
                                                                                                       : none;
}

static struct text password_of_url(const struct scan *scan, const char *at) {
  const struct text authority = scan_until(scan, at, " /\"'\\,");
  const char *colon = memchr(at, ':', authority.size), *end = memrchr(at, '@', authority.size);
  return colon && end && colon < end ? text_make(colon + 1, (size_t)(end - colon - 1)) : text_of(NULL);
}

/* Returns the password after a user's name and its colon, as in app:V@tcp(db) or admin:V. */
static struct text password_of_user(const struct scan *scan, struct text user) {
  const struct text value = scan_until(scan, user.data + user.size + 1, " \"'\\,;@<)]}");
  const char *end = value.data + value.size;
  const struct text rest = text_make(end, (size_t)(scan->end - end));
  /* MySQL's driver for Go */
  if (text_begins(rest, text_of("@tcp(")))
    return value;
  if (!shape_is_random(value))
    return text_of(NULL);
  /* After another word, a random value may be an id. */
  const bool is_login = text_begins(rest, text_of("@")) || matches("@(user|admin|root|default)", user);
  return is_login && scan->source != IN_HISTORY ? value : text_of(NULL);
}

/* Returns the value in a list such as ["--password", "V"], or in PASSWORD('V'). */
static struct text value_in_list(const struct scan *scan, struct text label, enum secret_kind kind) {
  const char *end = label.data + label.size;
  const char next = scan_byte(scan, end);
  const bool is_call = next == '(' && text_equal(label, text_of("PASSWORD"));
  const bool is_item = is_one_of(next, "\\\"',") && matches("@(-*|requirepass|masterauth)", label);
  struct arguments arguments = {scan, end, end};
  struct argument argument;
  if (!(is_call || is_item) || !arguments_next(&arguments, &argument) || !argument.is_literal)
    return text_of(NULL);
  const struct text value = argument_value(argument, 0);
  if (is_call && !argument.is_quoted)
    return text_of(NULL);
  return is_value_in_log(scan, value, kind, !argument.is_quoted) ? value : text_of(NULL);
}

/* Offers the value that the word labels. Returns the place at which the search continues. */
static const char *take_labelled(const struct scan *scan, struct text word) {
  const char *end = word.data + word.size;
  if (scan->end - end > 3 && memcmp(end, "://", 3) == 0) {
    const struct text password = password_of_url(scan, end + 3);
    return scan_offer(scan, password, SECRET_PASSWORD) ? password.data + password.size : end;
  }
  /* A time of day also has colons. */
  if (scan_byte(scan, end) == ':' && isalpha((unsigned char)word.data[0])) {
    const struct text password = password_of_user(scan, word);
    if (password.size > 0 && scan_offer(scan, password, SECRET_PASSWORD))
      return password.data + password.size;
  }
  enum secret_kind kind = text_equal(word, text_of("Basic")) ? SECRET_TOKEN : kind_of_label(word);
  /* REDISCLI_AUTH=V. As a label anywhere, "auth" would mask the names of methods. */
  if (scan_byte(scan, end) == '=' && word.size > strlen("_AUTH") &&
      memcmp(end - strlen("_AUTH"), "_AUTH", strlen("_AUTH")) == 0)
    kind = secret_kind_of_variable(word);
  if (kind == SECRET_NONE || scan->source == IN_HISTORY)
    return end;
  struct text value = value_after(scan, word, kind);
  if (value.size == 0)
    value = value_in_list(scan, word, kind);
  return scan_offer(scan, value, kind) ? value.data + value.size : end;
}

static bool is_in_word(char byte) {
  static const bool table[UINT8_MAX + 1] = {['0' ... '9'] = true, ['A' ... 'Z'] = true, ['a' ... 'z'] = true,
                                            ['_'] = true,         ['-'] = true,         ['.'] = true};
  return table[(unsigned char)byte];
}

void secret_find_all(struct text text, enum secret_source source, secret_found_fn *found, void *context) {
  if (text.size == 0)
    return;
  const struct scan scan = {text.data, text.data + text.size, source, found, context};
  for (const char *at = scan.begin; at < scan.end;) {
    const char *start = at;
    while (at < scan.end && is_in_word(*at))
      at++;
    if (at == start) {
      at++;
      continue;
    }
    const struct text word = text_make(start, (size_t)(at - start));
    usages_find(&scan, word);
    at = take_labelled(&scan, word);
  }
}
