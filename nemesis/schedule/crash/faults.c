/* faults.c: crashes at a file operation. Some first bring about the steps that a healthy node never takes. */
#include "nemesis/schedule/fault.h"

#define POLL_NS (5 * NS_PER_MS)

static int isolate(const struct aiming *aiming, int status) {
  aiming->aim->cuts = status == 0;
  aim_surround(aiming->aim, aiming->facts->nodes);
  return status;
}

static int aim_lagging(const struct aiming *aiming) {
  return isolate(aiming, aim_at_follower(aiming));
}

static int aim_deposed(const struct aiming *aiming) {
  const int primary = facts_primary(aiming->facts);
  if (primary < 0)
    return aim_lagging(aiming);
  aiming->aim->targets[primary] = true;
  return isolate(aiming, 0);
}

#define NEEDS (CAPABILITY_BIT(CAN_DISK) | CAPABILITY_BIT(CAN_PLACES))
#define TOUCHES (TOUCHES_PROCESSES | TOUCHES_STORED | TOUCHES_PLACES)
#define CONNECTED(whom) .needs = NEEDS, .touches = TOUCHES, .nodes_min = 1, .aim = (whom)
#define ISOLATED(whom)                                                                                       \
  .needs = NEEDS | CAPABILITY_BIT(CAN_FILTER), .touches = TOUCHES | TOUCHES_LINKS, .nodes_min = 2,           \
  .aim = (whom)
#define POINT(name, summary, bases)                                                                          \
  .description = {CRASH_POINT name, CRASH_POINT, summary}, .made_of = (bases), .alone = true,                \
  .named_only = true, .act_after_ns = POLL_NS, .act_every_ns = POLL_NS
#define KILL(name, summary, bases)                                                                           \
  POINT("-kill-" name, "kill " summary, "kill-" bases), .kind = FAULT_POINT_KILL
#define POWER(name, summary, bases)                                                                          \
  POINT("-power-" name, "cut power to " summary, "disk-power-loss-" bases), .kind = FAULT_POINT_POWER_LOSS
/* clang-format off */
#define LOSS {"keeps", DRAW_KEEPS}, {"draw", DRAW_SEED}
#define DOWNTIME {"lag_ms", DRAW_EITHER, 0, 2000, 0.25}
#define LAG {"lag_ms", DRAW_WHOLE, 1, 3, 1000}
/* clang-format on */

static const struct fault faults[] = {
    {KILL("one", "a node at a file operation", "one"), CONNECTED(aim_at_one)},
    {KILL("all", "all nodes when one is at a file operation", "all"), CONNECTED(aim_at_all)},
    {KILL("recovery", "a node at a step of its recovery", "one"), CONNECTED(aim_at_one),
     .restarts_first = true, .cards = 2, .numbers = {DOWNTIME}},
    {KILL("recovery-all", "all nodes at a step of their recovery", "all"), CONNECTED(aim_at_all),
     .restarts_first = true},
    {KILL("lagging", "a follower while it catches up", "one,partition-one"), ISOLATED(aim_lagging),
     .cards = 2, .numbers = {LAG}},
    {KILL("deposed", "a former primary while it rejoins", "one,partition-one"), ISOLATED(aim_deposed),
     .numbers = {LAG}},
    {POWER("one", "a node at a file operation", "one"), CONNECTED(aim_at_one), .numbers = {LOSS}},
    {POWER("all", "all nodes when one is at a file operation", "all"), CONNECTED(aim_at_all),
     .numbers = {LOSS}},
    {POWER("recovery", "a node at a step of its recovery", "one"), CONNECTED(aim_at_one),
     .restarts_first = true, .cards = 2, .numbers = {LOSS, DOWNTIME}},
    {POWER("recovery-all", "all nodes at a step of their recovery", "all"), CONNECTED(aim_at_all),
     .restarts_first = true, .numbers = {LOSS}},
    {POWER("lagging", "a follower while it catches up", "one,partition-one"), ISOLATED(aim_lagging),
     .cards = 2, .numbers = {LOSS, LAG}},
    {POWER("deposed", "a former primary while it rejoins", "one,partition-one"), ISOLATED(aim_deposed),
     .numbers = {LOSS, LAG}},
};
static_assert(ARRAY_SIZE(faults) == CRASH_POINT_FAULTS, "CRASH_POINT_FAULTS must match the table");
const struct fault_table crash_point_faults = {faults, ARRAY_SIZE(faults)};
