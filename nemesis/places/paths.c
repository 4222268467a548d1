/* paths.c: removes the parts of a path that differ between files of the same kind. */
#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdio.h>

#include "nemesis/places/places.h"

#define DIGITS "0123456789"
#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define RANDOM_SUFFIX_SIZE 6 /* That of mkstemp() */

/* Returns true for letters such as "log", "LOG", "Log" and "currentEpoch". */
static bool is_name(const char *word, size_t size) {
  if (strspn(word, "abcdefABCDEF") >= size)
    return size == 2 && strncmp(word, "db", 2) == 0;
  if (strspn(word, UPPER) >= size || 1 + strspn(word + 1, LOWER) >= size)
    return true;
  for (size_t i = 0; i < size; i += 1 + strspn(word + i + 1, LOWER))
    if (strspn(word + i + 1, LOWER) < 2)
      return false;
  return size > RANDOM_SUFFIX_SIZE;
}

/* Returns how many characters at the start of a word are constant, and stores the size of the word. */
static size_t constant_size(const char *word, size_t *size) {
  if (strncmp(word, "tmp", 3) == 0 && strspn(word + 3, DIGITS LOWER UPPER "_") >= RANDOM_SUFFIX_SIZE) {
    *size = strspn(word, DIGITS LOWER UPPER "_");
    return 3;
  }
  const size_t letters = strspn(word, LOWER UPPER);
  *size = strspn(word, DIGITS LOWER UPPER);
  const bool is_numbered = letters >= 3 && letters + strspn(word + letters, DIGITS) == *size;
  return (letters == *size || is_numbered) && is_name(word, letters) ? letters : 0;
}

void places_generalize(const char *path, char *out, size_t size) {
  char whole[PATH_MAX];
  size_t used = 0;
  assert(size > 8);
  for (size_t step; *path && used + NAME_MAX + 2 < sizeof whole; path += step) {
    if (!strchr(DIGITS LOWER UPPER, *path)) {
      whole[used++] = *path >= ' ' && *path <= '~' ? *path : '?';
      step = 1;
      continue;
    }
    const size_t kept = constant_size(path, &step);
    assert(kept <= NAME_MAX);
    memcpy(whole + used, path, kept);
    used += kept;
    if (kept == 0 && used >= 2 && whole[used - 2] == '*' && strchr("-_", whole[used - 1]))
      used--; /* The groups of an id share one star. */
    else if (kept < step)
      whole[used++] = '*';
  }
  const int half = (int)(size - 4) / 2;
  if (used < size)
    snprintf(out, size, "%.*s", (int)used, whole);
  else
    snprintf(out, size, "%.*s...%.*s", half, whole, half, whole + used - half);
}
