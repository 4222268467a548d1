/* process.c: faults that pause, kill, stop and restart processes, or limit their file descriptors, memory or
 * CPU time. */
#include "nemesis/schedule/fault.h"

/* -- Pause and kill -------------------------------------------------------------------------------------- */

#define PAUSE(whom, summary)                                                                                 \
  .description = {"pause-" whom, "pause", summary}, .kind = FAULT_PAUSE, .touches = TOUCHES_PROCESSES
#define KILL(whom, summary)                                                                                  \
  .description = {"kill-" whom, "kill", summary}, .kind = FAULT_KILL, .touches = TOUCHES_PROCESSES

static const struct fault process_entries[] = {
    {PAUSE("primary", "pause the primary (SIGSTOP), then resume it"), .nodes_min = 1, .at_primary = true,
     .aim = aim_at_primary},
    {PAUSE("one", "pause a random node, then resume it"), .nodes_min = 1, .aim = aim_at_one},
    {PAUSE("minority", "pause the largest minority, then resume it"), .nodes_min = 3, .aim = aim_at_minority},
    {PAUSE("majority", "pause the smallest majority, then resume it"), .nodes_min = 2, .alone = true,
     .aim = aim_at_majority},
    {PAUSE("all", "pause all nodes, then resume them"), .nodes_min = 1, .alone = true, .aim = aim_at_all},
    {KILL("primary", "kill the primary (SIGKILL), then restart it"), .nodes_min = 1, .at_primary = true,
     .aim = aim_at_primary},
    {KILL("one", "kill a random node, then restart it"), .nodes_min = 1, .aim = aim_at_one},
    {KILL("minority", "kill the largest minority, then restart it"), .nodes_min = 3, .aim = aim_at_minority},
    {KILL("majority", "kill the smallest majority, then restart it"), .nodes_min = 2, .alone = true,
     .aim = aim_at_majority},
    {KILL("all", "kill all nodes at once, then restart them"), .nodes_min = 1, .alone = true,
     .aim = aim_at_all},
};
const struct fault_table process_faults = {process_entries, ARRAY_SIZE(process_entries)};

/* -- Other process lifecycle faults ---------------------------------------------------------------------- */

/* In a rolling restart, each node is down for this long, and then up for this long before the next node is
 * killed. */
#define ROLLING_NS (400 * NS_PER_MS)
/* Interval at which kill-loop checks whether the node responds, and kills it again if it does. */
#define LOOP_NS (100 * NS_PER_MS)
/* Minimum duration of pause-long: longer than every default election timeout, lease and request timeout. */
#define LONG_NS (6 * NS_PER_S)

static int aim_rolling(const struct aiming *aiming) {
  aim_set(aiming->aim, "first_node", (double)(1 + random_below(aiming->random, aiming->facts->nodes)));
  return aim_at_all(aiming);
}

/* During an upgrade, only an upgraded node can go back. */
static int aim_downgrade(const struct aiming *aiming) {
  struct facts upgraded = *aiming->facts;
  struct aiming restricted = *aiming;
  for (size_t i = 0; i < upgraded.nodes; i++)
    upgraded.free[i] &= upgraded.upgrade[i] != UPGRADE_DUE;
  restricted.facts = &upgraded;
  if (aim_at_primary_or_one(&restricted) == 0)
    return 0;
  return error_set(aiming->error, ERR_UNAVAILABLE, "no node is running the current build");
}

#define LIFECYCLE(name, summary)                                                                             \
  .description = {name, "lifecycle", summary}, .touches = TOUCHES_PROCESSES, .nodes_min = 1

static const struct fault lifecycle_entries[] = {
    {LIFECYCLE("stop-primary", "shut down the primary (SIGTERM), then restart it"), .kind = FAULT_STOP,
     .at_primary = true, .aim = aim_at_primary},
    {LIFECYCLE("stop-one", "shut down a random node, then restart it"), .kind = FAULT_STOP,
     .aim = aim_at_one},
    {LIFECYCLE("pause-long", "pause the primary for longer than every timeout, then resume it"),
     .kind = FAULT_PAUSE, .at_primary = true, .duration_min_ns = LONG_NS, .aim = aim_at_primary},
    {LIFECYCLE("kill-rolling", "kill and restart the nodes one after another"), .kind = FAULT_KILL_ROLLING,
     .alone = true, .duration_min_ns = 10 * ROLLING_NS, .aim = aim_rolling, .act_after_ns = ROLLING_NS,
     .act_every_ns = ROLLING_NS},
    {LIFECYCLE("kill-loop", "kill a node repeatedly, each time it comes back up"), .kind = FAULT_KILL_LOOP,
     .aim = aim_at_primary_or_one, .act_after_ns = LOOP_NS, .act_every_ns = LOOP_NS},
    {LIFECYCLE("old-build", "restart a node with an older build for a while"), .kind = FAULT_OLD_BUILD,
     .needs = CAPABILITY_BIT(CAN_OLD_BUILD),
     .may_exit = true, /* The old build may reject data that a newer build wrote. */
     .aim = aim_downgrade},
};
const struct fault_table lifecycle_faults = {lifecycle_entries, ARRAY_SIZE(lifecycle_entries)};

/* ---- The rolling upgrade ---- */

/* Leaves the primary to the end, as most manuals demand. */
static int aim_upgrade(const struct aiming *aiming) {
  struct facts old = *aiming->facts;
  struct aiming restricted = *aiming;
  size_t count = 0;
  for (size_t i = 0; i < old.nodes; i++) {
    old.free[i] &= old.upgrade[i] != UPGRADE_DONE;
    count += old.free[i];
  }
  if (count == 0)
    return error_set(aiming->error, ERR_UNAVAILABLE, "no node is running the old build");
  restricted.facts = &old;
  return count == 1 ? aim_at_one(&restricted) : aim_at_follower(&restricted);
}

static const struct fault upgrade_entries[] = {
    {.description = {UPGRADE, UPGRADE, "start on an older build, and upgrade the nodes one after another"},
     .kind = FAULT_UPGRADE,
     .needs = CAPABILITY_BIT(CAN_UPGRADE),
     .touches = TOUCHES_PROCESSES,
     .named_only = true,
     .is_brief = true,
     .nodes_min = 1,
     .aim = aim_upgrade},
};
const struct fault_table upgrade_faults = {upgrade_entries, ARRAY_SIZE(upgrade_entries)};

/* ---- Resources ---- */

/* Minimum duration of a limit: long enough for a node to run into it. */
#define DURATION_MIN_NS (4 * NS_PER_S)
#define TICK_NS (10 * NS_PER_MS)

static int aim_somewhere(const struct aiming *aiming) {
  const int primary = facts_primary(aiming->facts);
  if (primary < 0 || random_chance(aiming->random, 0.5))
    return random_chance(aiming->random, 0.3) && facts_have_minority(aiming->facts) ? aim_at_minority(aiming)
                                                                                    : aim_at_one(aiming);
  aiming->aim->targets[primary] = true;
  return 0;
}

#define LIMITED(name, summary)                                                                               \
  .description = {"resource-" name, "resource", summary},                                                    \
  .needs = CAPABILITY_BIT(CAN_LIMIT) | CAPABILITY_BIT(CAN_SNAPSHOT), .touches = TOUCHES_LIMITS,              \
  .may_exit = true, .nodes_min = 1, .duration_min_ns = DURATION_MIN_NS, .aim = aim_somewhere

static const struct fault resource_entries[] = {
    {LIMITED("descriptors", "let a node open only a few more files and connections"),
     .kind = FAULT_DESCRIPTORS, .numbers = {{"spare_descriptors", DRAW_WHOLE, 0, 4, 1}}},
    {LIMITED("memory", "let a node allocate only a little more memory"), .kind = FAULT_MEMORY,
     .numbers = {{"spare_kib", DRAW_LOG_WHOLE, 4, 1024}}},
    {.description = {"resource-processor", "resource", "let a node run for only a fraction of every 100 ms"},
     .kind = FAULT_PROCESSOR,
     .touches = TOUCHES_PROCESSES,
     .nodes_min = 1,
     .numbers = {{"share_percent", DRAW_WHOLE, 1, 5, 10}},
     .aim = aim_somewhere,
     .act_after_ns = TICK_NS,
     .act_every_ns = TICK_NS},
};
const struct fault_table resource_faults = {resource_entries, ARRAY_SIZE(resource_entries)};
