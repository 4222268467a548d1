#include "harness/common/seed_range.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Returns true if the text from `text` to `end` is a number no greater than `limit`. */
static bool read_seed(const char *text, const char *end, uint64_t limit, uint64_t *seed) {
  char *stop;
  *seed = strtoull(text, &stop, 10);
  return text[0] >= '0' && text[0] <= '9' && stop == end && *seed <= limit;
}

int seed_parse(const char *text, uint64_t limit, uint64_t *seed, struct error *error) {
  if (read_seed(text, text + strlen(text), limit, seed))
    return 0;
  return error_set(error, ERR_BAD_INPUT, "--seed must be a number from 0 to %" PRIu64 ", not '%s'", limit,
                   text);
}

int seed_range_parse(const char *text, uint64_t limit, uint64_t *first, uint64_t *last, struct error *error) {
  const char *dots = strstr(text, ".."), *end = text + strlen(text);
  if (!read_seed(text, dots ? dots : end, limit, first) ||
      !read_seed(dots ? dots + 2 : text, end, limit, last))
    return error_set(error, ERR_BAD_INPUT,
                     "--seeds must be a range such as 1..1000 or a single seed, from 0 to %" PRIu64
                     ", not '%s'",
                     limit, text);
  if (*last < *first)
    return error_set(error, ERR_BAD_INPUT, "--seeds %s: the last seed is smaller than the first", text);
  return 0;
}
