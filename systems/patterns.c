#include "systems/patterns.h"

#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#define NAME_MAX_BYTES 60

int pattern_check(const struct description_source *source, int line, const char *key, const char *pattern) {
  regex_t compiled;
  char cause[200];
  if (description_matches(pattern, "^[|]|[^\\][|]$"))
    return SOURCE_REFUSE(
        source, line,
        "%s begins or ends with |, so it matches every line: remove it, or write [|] to match it", key);
  if (description_matches(pattern, "(^|[^\\])\\\\d"))
    return SOURCE_REFUSE(source, line,
                         "%s has \\d, which extended regular expressions do not support: write [0-9]", key);
  const int code = regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB);
  if (code == 0) {
    regfree(&compiled);
    return 0;
  }
  regerror(code, &compiled, cause, sizeof cause);
  return SOURCE_REFUSE(source, line, "%s is not an extended regular expression, as grep -E takes it: %s", key,
                       cause);
}

int patterns_take_assertion(const struct description_source *source, int line,
                            struct system_description *system, const char *key, const char *value) {
  const int size = (int)strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-");
  const char *pattern = value + size + strspn(value + size, BLANKS);
  if (!islower((unsigned char)*value) || size > NAME_MAX_BYTES || !isblank((unsigned char)value[size]) ||
      *pattern == '\0')
    return SOURCE_REFUSE(
        source, line,
        "%s takes a name of up to %d lower-case letters, digits and hyphens, and then a pattern, "
        "as in '%s snapshot installed snapshot at [0-9]+'",
        key, NAME_MAX_BYTES, key);
  /* Quotes would be part of the pattern, which would then never match. */
  if (description_matches(pattern, "^(\"[^\"]*\"|'[^']*')$"))
    return SOURCE_REFUSE(source, line,
                         "the pattern of %s is in quotes: remove them, or write [%c] to match one", key,
                         *pattern);
  for (size_t i = 0; i < system->log_assertion_count; i++)
    if (text_equal(text_of(system->log_assertions[i].name), text_make(value, (size_t)size)))
      return SOURCE_REFUSE(source, line, "duplicate name %.*s: rename it, or join the patterns with |", size,
                           value);
  if (system->log_assertion_count == SYSTEM_LOG_ASSERTIONS_MAX)
    return SOURCE_REFUSE(source, line, "too many named patterns: keep at most %d", SYSTEM_LOG_ASSERTIONS_MAX);
  if (pattern_check(source, line, key, pattern) != 0)
    return ERR_BAD_INPUT;
  struct log_assertion *added = &system->log_assertions[system->log_assertion_count++];
  *added = (struct log_assertion){xstrdup(value), xstrdup(pattern), strcmp(key, "log-sometimes") == 0};
  added->name[size] = '\0';
  return 0;
}
