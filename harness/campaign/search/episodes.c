#include "harness/campaign/search/episodes.h"

#include <string.h>

#include "harness/campaign/search/pool.h"
#include "nemesis/schedule/schedule.h"

#define POINTS(suffix) CRASH_POINT "-kill-" suffix "," CRASH_POINT "-power-" suffix
#define ADMIN ACTION "," MEMBER_CHANGES
#define LEASE_CLOCKS "clock-jump-back,clock-jump-forward,clock-drift-slow"

/* After the turns (turns.h), a search takes them in this order, so that a short search has the most
 * productive ones. */
const struct episode episodes[] = {
    /* It measures the time of a failover, and holds a partition for a leader that goes on writing. */
    {"isolation", "partition-primary", "partition-one", 1000, 4000, VARIATION_SHORT_TIMEOUT,
     "failover:partition", .length = 2, .is_turn = true},
    /* Only a user who names I/O errors gets this episode, and at its low rate many errors hit no call. */
    {"io-error", "disk-error-sync", "disk-error-write,disk-error-once", 300, 300,
     .follow_ups = FOLLOW_UPS_USUAL, .rate = LOW_RATE, .length = 4, .is_turn = true},
    {"named", "none", "none", 400, 1200, .follow_ups = FOLLOW_UPS_USUAL, .is_of_named = true},
    {"lease", "partition-primary", "partition-one", 700, 1000, VARIATION_SHORT_TIMEOUT, "failover:partition",
     .premise = LEASE_CLOCKS, .follow_ups = LEASE_CLOCKS, .length = 3, .needs_primary = true},
    {UPGRADE, "kill-primary,kill-one,partition-primary", UPGRADE, 500, 1000, .partner = UPGRADE, .length = 2},
    {"rounds", ROUND_EPISODE_FAULTS, "none", 700, 1000, .rounds = MIXED_ROUNDS, .is_turn = true},
    {"absence", "partition-one,pause-one,kill-one,stop-one,disk-power-loss-one", "none", 700, 4000,
     .rate = FULL_RATE, .rounds = LONG_ROUND},
    {"admin", "kill-primary,kill-one,partition-primary", ADMIN, 500, 1500, .partner = ADMIN, .length = 3,
     .shares = 2},
    {"catch-up", POINTS("lagging") "," POINTS("deposed"), "none", 300, 1500, .rate = FULL_RATE, .length = 3},
    {"recovery", POINTS("recovery") "," POINTS("recovery-all"), "none", 300, 1500, .rate = FULL_RATE,
     .length = 3},
    {"upkeep", POINTS("one"), "none", 200, 1500, .strikes = ACTION, .strike_every_ms = 1000, .length = 3},
    {SWARM, .shares = 3},
    {"journal", POINTS("one") "," POINTS("all"), "none", 200, 1500, VARIATION_ONE_NODE, .rate = FULL_RATE,
     .length = 3},
    {"transfer", "link-delay", "none", 400, 1500, VARIATION_MANY_CLIENTS, .partner = "membership-transfer",
     .length = 3},
};
static_assert(ARRAY_SIZE(episodes) == STRATEGY_EPISODES, "STRATEGY_EPISODES must match the table");

size_t episode_first_of_goal(size_t episode) {
  assert(episode < STRATEGY_EPISODES && episodes[episode].goal);
  size_t first = 0;
  while (strcmp(episodes[first].goal ?: "", episodes[episode].goal) != 0)
    first++;
  return first;
}
