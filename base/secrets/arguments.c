#include "base/secrets/arguments.h"

#include <ctype.h>

/* If one of these follows a quote, that quote ends a string. */
#define AFTER_STRING " ,:;)]}.\r\n"

static bool is_at(const struct scan *scan, const char *at, const char *wanted) {
  return text_begins(text_make(at, (size_t)(scan->end - at)), text_of(wanted));
}

/* ---- Between words ---- */

/* The protocol of Redis has "\r\n$LENGTH\r\n" between words, which a log may escape. Returns its size, or 0.
 */
static size_t size_of_length_line(const struct scan *scan, const char *at) {
  const char *line_break = *at == '\r' ? "\r\n" : "\\r\\n";
  if (!is_at(scan, at, line_break) || scan_byte(scan, at + strlen(line_break)) != '$')
    return 0;
  const char *end = scan_skip(scan, at + strlen(line_break) + 1, "0123456789");
  return is_at(scan, end, line_break) ? (size_t)(end - at) + strlen(line_break) : 0;
}

/* Returns the size of a line break within the command, or 0. */
static size_t size_of_continuation(const struct arguments *arguments, const char *at) {
  const struct scan *scan = arguments->scan;
  const char before = scan_byte(scan, at - 1);
  if (before == '\\' || (arguments->is_list && is_one_of(before, ",[")))
    return 1;
  /* The next item of a list in YAML */
  const char *item = scan_skip(scan, at + 1, " ");
  const bool is_item = item > at + 1 && is_at(scan, item, "- ");
  return is_item ? (size_t)(item - at) + strlen("- ") : 0;
}

/* Returns the size of the separator at `at`, or 0. */
static size_t size_of_separator(const struct arguments *arguments, const char *at) {
  const struct scan *scan = arguments->scan;
  assert(at < scan->end);
  const char next = scan_byte(scan, at + 1);
  switch (*at) {
  case '\n':
    return size_of_continuation(arguments, at);
  case '\r':
    return size_of_length_line(scan, at);
  case '\\':
    return is_one_of(next, "\\\"'\n") ? 1 : size_of_length_line(scan, at);
  case '}': /* ${MYSQL} */
    return at == arguments->start && !is_quote(scan_byte(scan, at - 1));
  case 'b':
  case 'f': /* The prefix of a string in Python */
    return scan->source == IN_CODE && is_quote(next);
  default:
    return is_one_of(*at, " \t,:=[(\"'");
  }
}

/* Advances to the next word. Returns the quote that opens it, or 0. */
static char skip_separators(struct arguments *arguments) {
  const struct scan *scan = arguments->scan;
  const char *at = arguments->at;
  bool has_quote = false, has_gap = false;
  for (size_t size; at < scan->end && (size = size_of_separator(arguments, at)) > 0; at += size) {
    arguments->is_list |= has_quote && is_one_of(*at, ",:");
    has_quote |= is_quote(*at) != 0;
    has_gap |= !is_one_of(*at, "\\\"'");
  }
  arguments->at = at;
  const char before = scan_byte(scan, at - 1);
  return (char)(has_gap && is_quote(before) ? before : '\0');
}

/* ---- Words ---- */

/* A log may show a password such as p&ss without the quotes that a shell needs. */
static bool is_operator(const struct scan *scan, const char *at) {
  if (!is_one_of(*at, ";|&"))
    return false;
  return scan->source != IN_LOG || !isalnum((unsigned char)scan_byte(scan, at + 1));
}

static bool ends_bare_word(const struct scan *scan, const char *start, const char *at) {
  const char byte = scan_byte(scan, at);
  if (isalnum((unsigned char)byte))
    return false;
  if ((unsigned char)byte <= ' ' || is_one_of(byte, "\\\"'`") || is_operator(scan, at))
    return true;
  if (byte == ',')
    return !isalnum((unsigned char)scan_byte(scan, at + 1));
  if (byte == '=')
    return is_at(scan, start, "--");
  return at > start && is_one_of(byte, "<>");
}

/* Returns the end of a word that has no quote before it. A part of it may be quoted, as in -p'V'. */
static const char *end_of_bare_word(const struct scan *scan, const char *start) {
  const char *at = start;
  while (at - start < SCAN_VALUE_MAX && !ends_bare_word(scan, start, at))
    at++;
  if (at == start)
    return at;
  const char *quote = scan_skip(scan, at, "\\");
  const bool expects_value = at[-1] == ':' || (at - start == 2 && start[0] == '-');
  if (!expects_value || !is_quote(scan_byte(scan, quote)))
    return at;
  if (is_one_of(scan_byte(scan, quote + 1), AFTER_STRING))
    return at;
  return quote + 1 + scan_until(scan, quote + 1, (char[]){*quote, '\0'}).size;
}

bool arguments_next(struct arguments *arguments, struct argument *argument) {
  const struct scan *scan = arguments->scan;
  const char quote = skip_separators(arguments);
  const char *start = arguments->at;
  if (is_one_of(scan_byte(scan, start), quote ? ";)]}" : ";)]}#"))
    return false;
  const char *end =
      quote ? start + scan_until(scan, start, (char[]){quote, '\0'}).size : end_of_bare_word(scan, start);
  assert(end <= scan->end);
  arguments->at = end;
  while (end > start && end[-1] == '\\') /* The closing quote is escaped. */
    end--;
  const bool is_key = is_at(scan, arguments->at, "\":");
  *argument = (struct argument){.text = text_make(start, (size_t)(end - start)),
                                .is_quoted = quote != '\0',
                                .is_literal = !is_key && (quote || !arguments->is_list)};
  return end > start;
}

struct text argument_value(struct argument argument, size_t offset) {
  assert(offset <= argument.text.size);
  const char *start = argument.text.data + offset, *end = argument.text.data + argument.text.size;
  bool is_quoted = argument.is_quoted;
  const char *quote = start;
  while (quote < end && *quote == '\\')
    quote++;
  /* -p'V' */
  if (!is_quoted && quote < end && is_quote(*quote)) {
    is_quoted = true;
    start = quote + 1;
    if (start < end && is_one_of(*start, AFTER_STRING))
      return text_make(start, 0);
  }
  const char *at = start;
  while (at < end && !is_one_of(*at, "\\\""))
    at++;
  /* The end of $(...), of a list or of a sentence */
  while (!is_quoted && at > start && is_one_of(at[-1], ")]}:."))
    at--;
  return text_make(start, (size_t)(at - start));
}
