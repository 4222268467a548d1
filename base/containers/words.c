#include "base/containers/words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"

void words_add(struct words *words, const char *format, ...) {
  va_list arguments;
  words->items = xrealloc((void *)words->items, (words->count + 2) * sizeof *words->items);
  va_start(arguments, format);
  if (vasprintf(&words->items[words->count++], format, arguments) < 0)
    abort();
  va_end(arguments);
  words->items[words->count] = NULL;
}

void words_add_all(struct words *words, const char *const *more) {
  for (; more && *more; more++)
    words_add(words, "%s", *more);
}

bool words_have(const struct words *words, const char *word) {
  for (size_t i = 0; i < words->count; i++)
    if (strcmp(words->items[i], word) == 0)
      return true;
  return false;
}

void words_free(struct words *words) {
  for (size_t i = 0; i < words->count; i++)
    free(words->items[i]);
  free((void *)words->items);
  *words = (struct words){0};
}

struct words words_of_lists(const char *const *lists) {
  struct words words = {0};
  for (; *lists; lists++)
    for (const char *at = *lists, *last = at + strlen(at); at <= last; at += strcspn(at, ",") + 1) {
      at += strspn(at, " ");
      words_add(&words, "%.*s", (int)strcspn(at, ","), at);
    }
  return words;
}
