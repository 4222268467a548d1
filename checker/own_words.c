/* own_words.c: the classes and reasons that a user's model or check gives. */
#include <string.h>

#include "checker/checker.h"
#include "histories/canonical.h"

/* A class goes into file names and lists of known findings, where a colon separates it from its title. */
bool own_class_is_valid(struct text json) {
  static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 _.-";
  if (!json.data || *json.data != '"')
    return false;
  const struct text name = without_quotes(json);
  return name.size > 0 && name.size <= OWN_CLASS_MAX && strspn(name.data, allowed) == name.size;
}

const char *own_class_keep(struct text json) {
  static struct words classes;
  const struct text name = without_quotes(json);
  for (size_t i = 0; i < classes.count; i++)
    if (text_equal(name, text_of(classes.items[i])))
      return classes.items[i];
  words_add(&classes, "%.*s", (int)name.size, name.data);
  return classes.items[classes.count - 1];
}

void own_reason_append(struct text json, struct bytes *out) {
  if (spells_null(json))
    return;
  struct bytes canonical = {0};
  canonical_append(json, &canonical);
  const struct text why = *json.data == '"' ? without_quotes(text_of_bytes(&canonical)) : json;
  bytes_append_shown(out, why.data, why.size);
  bytes_free(&canonical);
}
