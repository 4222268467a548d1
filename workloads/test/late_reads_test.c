/* Tests which reads are repeated, and when. */
#include "workloads/final/late_reads.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define OFFERS 100000

/* Offers one call per nanosecond, with its time as the key. Returns the number of repetitions. */
static int repetitions(const char *function, int64_t delay_ns) {
  struct late_reads *reads = late_reads_new(delay_ns);
  int count = 0, last = (int)delay_ns;
  for (int now = 0; now < OFFERS; now++) {
    char key[16];
    snprintf(key, sizeof key, "%d", now);
    const struct arguments call = {
        .kind = OPERATION_CALL, .function = text_of(function), .key = text_of(key)};
    late_reads_offer(reads, &call, now);
    const struct arguments *late = late_reads_take(reads, now);
    if (!late)
      continue;
    cr_assert_eq(strtol(late->key.data, NULL, 10), now - delay_ns);
    cr_assert_leq(now - last, 5 + delay_ns / LATE_READS_MAX, "a period has no sample");
    last = now;
    count++;
  }
  late_reads_free(reads);
  return count;
}

Test(late_reads, a_sample_of_every_period_returns_after_the_delay) {
  cr_expect_eq(repetitions("read", 100), (OFFERS - 100) / 5);
  cr_expect_gt(repetitions("readfile", OFFERS / 4), 2 * LATE_READS_MAX);
}

Test(late_reads, writes_and_listings_are_never_repeated) {
  cr_expect_eq(repetitions("write", 100) + repetitions("cas", 100) + repetitions("readdir", 100), 0);
  cr_expect_eq(repetitions("read", 0), 0);
}
