/* recorded.c: counts the situations that a history shows without its run. A test may be meant to be short,
 * so one is essential only if the test tried to reach it. */
#include "harness/judge/situations/internal.h"
#include "harness/settings/settings.h"

static void count_attempts(struct census *census, struct attempts attempts, bool matters, const char *noun) {
  if (attempts.tried > 0)
    census_add(census, (struct situation_row){attempts.succeeded, 1, matters && attempts.tried >= MANY_TRIES},
               "no %s succeeded in %s", noun, quantity_of(attempts.tried, "attempt").text);
}

void count_recorded_writes(struct census *census) {
  count_attempts(census, census->checked->outcomes.writes, true, "write");
}

void count_recorded_reads(struct census *census) {
  const struct checked *checked = census->checked;
  count_attempts(census, checked->outcomes.reads, checked->result.consistency.level != CONSISTENCY_WRITES,
                 "read");
}

/* A run's minimum gives only a warning here, because published histories with a right verdict miss it. */
void count_recorded_results(struct census *census) {
  const struct outcomes *outcomes = &census->checked->outcomes;
  const struct attempts all = outcomes->all;
  if (all.tried - outcomes->refusals >= FLOOR_DEFAULT)
    census_add(census, (struct situation_row){all.succeeded, FLOOR_DEFAULT / 10, true},
               "only %s of %s operations had a result that can be checked", COUNT_TEXT(all.succeeded),
               COUNT_TEXT(all.tried));
}

void count_recorded_final_read(struct census *census) {
  const struct attempts keys = census->checked->outcomes.final_keys;
  if (keys.tried > 0)
    census_add(census, (struct situation_row){keys.succeeded, keys.tried, true},
               "the final reads got no result for %s of %s, so a loss would not show",
               COUNT_TEXT(keys.tried - keys.succeeded), quantity_of(keys.tried, "key").text);
}
