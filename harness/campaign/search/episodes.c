#include "harness/campaign/search/episodes.h"

#include <string.h>

#include "harness/campaign/search/pool.h"
#include "nemesis/schedule/schedule.h"

#define POINTS(suffix) CRASH_POINT "-kill-" suffix "," CRASH_POINT "-power-" suffix
#define LEASE_CLOCKS "clock-jump-back,clock-jump-forward,clock-drift-slow"

/* After the turns (turns.h), a search takes them in this order, so that a short search has the most
 * productive ones. */
const struct episode episodes[] = {
    {"isolation", "partition-primary", "partition-one", 1000, 4000, VARIATION_SHORT_TIMEOUT,
     "failover:partition", .length = 2, .is_turn = true},
    /* Only a user who names I/O errors gets this episode, and at its low rate many errors hit no call. */
    {"io-error", "disk-error-sync", "disk-error-write,disk-error-once", 300, 300,
     .follow_ups = FOLLOW_UPS_USUAL, .rate = LOW_RATE, .length = 4, .is_turn = true},
    {"named", "none", "none", 400, 1200, .follow_ups = FOLLOW_UPS_USUAL, .is_of_named = true},
    {"lease", "partition-primary", "partition-one", 700, 1000, VARIATION_SHORT_TIMEOUT, "failover:partition",
     .premise = LEASE_CLOCKS, .follow_ups = LEASE_CLOCKS, .length = 3, .needs_primary = true},
    {UPGRADE, "kill-primary,kill-one,partition-primary", UPGRADE, 500, 1000, .partner = UPGRADE, .length = 2},
    {"outage", "kill-all", "kill-majority", 700, 300, .is_turn = true},
    {"admin", "kill-primary,kill-one,partition-primary", ACTION, 500, 1500, .partner = ACTION, .length = 2},
    {"members", "kill-primary,kill-one,partition-primary", MEMBER_CHANGES, 500, 1500,
     .partner = MEMBER_CHANGES, .length = 3},
    {"catch-up", POINTS("lagging"), "none", 300, 1500, .rate = FULL_RATE, .length = 3},
    {"relapse", "disk-power-loss-one", "kill-one", 400, 200, .follow_ups = FOLLOW_UPS_USUAL},
    {"recovery", POINTS("recovery") "," POINTS("recovery-all"), "none", 300, 1500, .rate = FULL_RATE,
     .length = 3},
    {"rejoin", "partition-primary", "partition-one", 400, 300, VARIATION_NONE, "failover:partition",
     .follow_ups = FOLLOW_UPS_USUAL, .rate = LOW_RATE, .length = 2},
    /* What a store saves between two steps in memory is wrong only while it is busy, as when it catches up.
     */
    {"churn", "kill-one", "none", 300, 10, .rate = PEAK_RATE, .length = 3},
    {"power-loss", "disk-power-loss-all", "disk-power-loss-majority", 1000, 200, .is_turn = true},
    {"crash", "kill-primary", "kill-one", 700, 500, .goal = "failover:kill",
     .follow_ups = FOLLOW_UPS_USUAL ",partition-one,pause-one"},
    {"stall", "pause-primary,partition-stalled", "pause-one", 1000, 4000, VARIATION_LONG_TIMEOUT,
     "failover:pause", .is_turn = true},
    {"routine", ACTION, "none", 300, 1500, .length = 2},
    {"upkeep", POINTS("one"), "none", 200, 1500, .strikes = ACTION, .strike_every_ms = 1000, .length = 3},
    {"lag", "link-delay", "link", 300, 2000, .strikes = "kill-primary,kill-one", .strike_every_ms = 3000,
     .premise = "kill-all"},
    {"shutdown", "stop-primary,stop-one", "none", 1000, 500, .is_turn = true},
    {"detour", "link-delay", "link", 200, 2000, .strikes = "partition-primary,partition-one,pause-primary",
     .strike_every_ms = 2500},
    {SWARM},
    {"journal", POINTS("one") "," POINTS("all"), "none", 200, 1500, VARIATION_ONE_NODE, .rate = FULL_RATE,
     .length = 3},
    {"backlog", "disk-power-loss-all", "none", 600, 600, VARIATION_ONE_NODE, .strikes = "disk-slow-all",
     .strike_every_ms = 800, .rate = FULL_RATE},
    {"transfer", "link-delay", "none", 400, 1500, VARIATION_MANY_CLIENTS, .partner = "membership-transfer",
     .length = 3},
    {SWARM},
    {"split", "partition", "none", 500, 2500, VARIATION_OTHER_SIZE, .strikes = "kill-one",
     .strike_every_ms = 3000, .premise = "kill-all"},
    {SWARM},
    {"return", POINTS("deposed"), "none", 500, 2500, .deposes = true},
    {"skew", "clock", "none", 300, 4000, .strikes = "partition-primary,partition-one,pause-primary",
     .strike_every_ms = 5000},
    {SWARM},
};
static_assert(ARRAY_SIZE(episodes) == STRATEGY_EPISODES, "STRATEGY_EPISODES must match the table");

size_t episode_first_of_goal(size_t episode) {
  assert(episode < STRATEGY_EPISODES && episodes[episode].goal);
  size_t first = 0;
  while (strcmp(episodes[first].goal ?: "", episodes[episode].goal) != 0)
    first++;
  return first;
}
