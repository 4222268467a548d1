#include "harness/settings/strict.h"

#include <string.h>

bool strict_allows(const struct strictness *strictness, const char *name) {
  struct words allowed = words_of_lists(strictness->allowed.items);
  bool allows = false;
  for (size_t i = 0; i < allowed.count; i++) {
    const size_t size = strlen(allowed.items[i]);
    allows |= strncmp(name, allowed.items[i], size) == 0 && (name[size] == '\0' || name[size] == ':');
  }
  words_free(&allowed);
  return allows;
}

enum line_kind strict_kind_of(const struct strictness *strictness, const struct warning_kind *kind) {
  if (strict_allows(strictness, kind->code))
    return LINE_NOTE;
  if (kind->line == LINE_UNCHECKED)
    return strictness->is_on ? LINE_GAP : LINE_NOTE;
  return kind->line;
}

void strict_list_names(struct words *names) {
  for (size_t i = 0; i < warning_kind_count; i++)
    words_add(names, "%s", warning_kinds[i].code);
  words_add_all(names, (const char *const[]){ALLOW_PANIC, ALLOW_CRASH, NULL});
}

bool strict_has_name(const char *name) {
  struct words names = {0};
  strict_list_names(&names);
  const bool has = words_have(&names, name);
  words_free(&names);
  return has;
}
