#include <criterion/criterion.h>

#include "harness/run/runner/rejoin.h"

/* Returns the state of a node that received these bytes per second before and after the faults. */
static enum following state_after(int64_t before, int64_t after, int64_t operations_per_second) {
  struct rejoin rejoin = {0};
  const int64_t during = 123456;
  rejoin_note(&rejoin, &(struct traffic_sample){NS_PER_S, 0, {0, 5000}}, false);
  rejoin_note(&rejoin, &(struct traffic_sample){2 * NS_PER_S, 300, {0, 5000 + before}}, false);
  for (int64_t second = 0; second < 30; second++)
    rejoin_note(&rejoin,
                &(struct traffic_sample){(10 + second) * NS_PER_S,
                                         900 + second * operations_per_second,
                                         {0, 5000 + before + during + second * after}},
                true);
  return rejoin_state(&rejoin, 1);
}

Test(rejoin, a_node_that_gets_the_writes_again_follows) {
  cr_expect_eq(state_after(30000, 30000, 300), FOLLOWING_YES);
  cr_expect_eq(state_after(30000, 1000, 10), FOLLOWING_YES, "the load has slowed");
  cr_expect_eq(state_after(30000000, 30000, 300), FOLLOWING_YES, "it was loading a snapshot at first");
  cr_expect_eq(state_after(500, 400, 300), FOLLOWING_YES, "a witness gets only heartbeats");
}

Test(rejoin, a_node_that_gets_nothing_or_only_refusals_does_not) {
  cr_expect_eq(state_after(30000, 0, 300), FOLLOWING_NOT_YET);
  cr_expect_eq(state_after(30000, 0, 0), FOLLOWING_NOT_YET);
  cr_expect_eq(state_after(30000, 1000, 300), FOLLOWING_NOT_YET);
}

Test(rejoin, nothing_is_demanded_without_traffic_before_the_faults) {
  cr_expect_eq(state_after(0, 0, 300), FOLLOWING_UNKNOWN);
  cr_expect_eq(rejoin_state(&(struct rejoin){0}, 0), FOLLOWING_UNKNOWN);
}
