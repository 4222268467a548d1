/* clock.c: faults that offset clocks or make them run fast or slow. Healing restores the correct time.
 *
 * A jump moves only the wall clock. Drift also affects the monotonic clock, and therefore the node's
 * timeouts: a fast follower times out early, and a slow primary sends its heartbeats late. Code that relies
 * on a clock for safety fails when the primary's clock is behind or slow while the other nodes elect a new
 * primary. */
#include "nemesis/schedule/fault.h"

#define STROBE_TICK_MS 10

/* Targets every running node except the primary. Returns false if there is none. */
static bool all_but_primary(const struct aiming *aiming) {
  bool any = false;
  for (size_t i = 0; i < aiming->facts->nodes; i++) {
    aiming->aim->targets[i] = aiming->facts->free[i] && (int)i != aiming->facts->primary;
    any = any || aiming->aim->targets[i];
  }
  return any;
}

/* Targets the primary half of the time. Otherwise targets one node, a minority, all nodes but the primary, or
 * all nodes. */
static int aim_somewhere(const struct aiming *aiming) {
  const uint64_t draw = random_below(aiming->random, 8);
  const int primary = facts_primary(aiming->facts);
  if (draw < 4 && primary >= 0) {
    aiming->aim->targets[primary] = true;
    return 0;
  }
  if (draw == 5 && facts_have_minority(aiming->facts))
    return aim_at_minority(aiming);
  if (draw == 6 && primary >= 0 && all_but_primary(aiming))
    return 0;
  return draw == 7 ? aim_at_all(aiming) : aim_at_one(aiming);
}

#define CLOCK(suffix, summary)                                                                               \
  .description = {"clock-" suffix, "clock", summary}, .needs = CAPABILITY_BIT(CAN_CLOCK),                    \
  .touches = TOUCHES_CLOCKS, .nodes_min = 1, .aim = aim_somewhere

static const struct fault faults[] = {
    {CLOCK("jump-forward", "set wall clocks forward by 10 ms to 10 h"), .kind = FAULT_CLOCK_JUMP,
     .numbers = {{"offset_ms", DRAW_LOG_WHOLE, 10, 36e6}}},
    {CLOCK("jump-back", "set wall clocks back by 10 ms to 10 h"), .kind = FAULT_CLOCK_JUMP, .backwards = true,
     .numbers = {{"offset_ms", DRAW_LOG_WHOLE, 10, 36e6}}},
    {CLOCK("strobe", "make wall clocks jump forward and back every 10 to 100 ms"), .kind = FAULT_CLOCK_STROBE,
     .numbers = {{"offset_ms", DRAW_LOG_WHOLE, 10, 10e3}, {"every_ms", DRAW_WHOLE, 1, 10, STROBE_TICK_MS}},
     .act_after_ns = STROBE_TICK_MS * NS_PER_MS, .act_every_ns = STROBE_TICK_MS * NS_PER_MS},
    {CLOCK("drift-fast", "make wall and monotonic clocks run up to 10 times faster"),
     .kind = FAULT_CLOCK_DRIFT, .numbers = {{"rate", DRAW_FASTER, 0.01, 9}}},
    {CLOCK("drift-slow", "make wall and monotonic clocks run up to 10 times slower"),
     .kind = FAULT_CLOCK_DRIFT, .backwards = true, .numbers = {{"rate", DRAW_SLOWER, 0.01, 9}}},
};
const struct fault_table clock_faults = {faults, ARRAY_SIZE(faults)};
