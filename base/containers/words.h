/* words.h: builds the argument vector for a child process. */
#ifndef ASSAY_BASE_CONTAINERS_WORDS_H
#define ASSAY_BASE_CONTAINERS_WORDS_H

#include <stdbool.h>
#include <stddef.h>

/* A zeroed structure is a valid empty list. */
struct words {
  char **items; /* NULL-terminated array, or NULL while the list is empty */
  size_t count;
};
void words_add(struct words *words, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Appends a flag such as "--id" and its formatted value as two arguments. */
#define words_add_flag(words, flag, ...) (words_add(words, "%s", flag), words_add(words, __VA_ARGS__))
/* Appends all strings of a NULL-terminated array. */
void words_add_all(struct words *words, const char *const *more);
/* Returns the items of comma-separated lists, without leading spaces. `lists` ends with NULL. */
struct words words_of_lists(const char *const *lists);
bool words_have(const struct words *words, const char *word);

void words_free(struct words *words);

#endif
