#include "master/limits.h"

#include <stdlib.h>

#define SMALL_SHARE 0.75
#define SMALL_DOUBLINGS 4 /* a small value is less than 2^SMALL_DOUBLINGS times its lower bound */

#define ALL_LIMITS(LIMIT) COMMON_LIMITS(LIMIT) RARE_LIMITS(LIMIT) PROCESS_LIMITS(LIMIT)
#define AS_VALUE(name, production, low, high, simulated, small) .name = (production),
#define AS_ENTRY(name, production, low, high, simulated, small)                                              \
  {#name, &of_process.name, production, low, high, small},

struct limit_entry {
  const char *name;
  size_t *value;
  size_t production, low, high, small;
};

static struct master_limits of_process = {ALL_LIMITS(AS_VALUE)};
static const struct limit_entry entries[] = {ALL_LIMITS(AS_ENTRY)};
_Static_assert(ARRAY_SIZE(entries) == sizeof of_process / sizeof(size_t), "every limit must be in a table");

const struct master_limits *master_limits(const struct master_limits *given) {
  return given ? given : &of_process;
}

void master_limits_draw(uint64_t seed) {
  struct random random;
  random_seed(&random, seed);
  for (const struct limit_entry *limit = entries; limit < entries + ARRAY_SIZE(entries); limit++) {
    *limit->value = limit->production;
    if (limit->small == 0 || !random_chance(&random, SMALL_SHARE))
      continue;
    const size_t least = limit->small << random_below(&random, SMALL_DOUBLINGS);
    const size_t drawn = least + (size_t)random_below(&random, least);
    if (drawn < limit->production)
      *limit->value = drawn;
  }
}

static int set_limit(const struct limit_entry *limit, const char *text, struct error *error) {
  char *end;
  const unsigned long long value = strtoull(text, &end, 10);
  if (*text < '0' || *text > '9' || *end != '\0' || value < limit->low || value > limit->high)
    return error_set(error, ERR_BAD_INPUT, "--limit %s takes a number from %zu to %zu, not '%s'", limit->name,
                     limit->low, limit->high, text);
  *limit->value = (size_t)value;
  return 0;
}

int master_limits_assign(const char *assignment, struct error *error) {
  const size_t size = strcspn(assignment, "=");
  for (size_t i = 0; i < ARRAY_SIZE(entries) && assignment[size] == '='; i++)
    if (text_equal(text_make(assignment, size), text_of(entries[i].name)))
      return set_limit(&entries[i], assignment + size + 1, error);
  return error_set(
      error, ERR_BAD_INPUT,
      "--limit takes NAME=NUMBER with a name from master/limits.h, as in segment_size=65536, not '%s'",
      assignment);
}

void master_limits_log(void) {
  for (size_t i = 0; i < ARRAY_SIZE(entries); i++)
    if (*entries[i].value != entries[i].production)
      log_info("limit %s=%zu", entries[i].name, *entries[i].value);
}
