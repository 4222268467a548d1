/* disk.c: disk faults: power loss, full disks, slow disks, I/O errors and data corruption (bit rot).
 *
 * A master may react as follows. It may reject writes while its disk is full and resume when there is space
 * again. It may exit with EXIT_HARNESS and a reason when a call fails and leaves the state of the data
 * unknown. It may refuse to start from corrupt data. It must never lose a write that it has acknowledged;
 * such a loss shows up in the history. */
#include "nemesis/schedule/fault.h"

/* Targets the primary half of the time, if it is known, because responses wait for the primary's disk.
 * Otherwise targets a random node. */
static int aim_at_some(const struct aiming *aiming) {
  const bool primary = random_chance(aiming->random, 0.5) && facts_primary(aiming->facts) >= 0;
  if (!primary)
    return aim_at_one(aiming);
  aiming->aim->targets[facts_primary(aiming->facts)] = true;
  return 0;
}

/* Targets one node for corruption. All nodes of the roles that the fault may target must be running, because
 * the others must supply whatever the target loses. */
static int aim_rot(const struct aiming *aiming) {
  for (size_t i = 0; i < aiming->facts->nodes; i++)
    if (!aiming->facts->free[i] && facts_allow_role(aiming->facts, aiming->facts->roles.of[i]))
      return error_set(aiming->error, ERR_UNAVAILABLE, "another node is already down");
  return aim_at_one(aiming);
}

#define DISK(suffix, summary)                                                                                \
  .description = {"disk-" suffix, "disk", summary}, .needs = CAPABILITY_BIT(CAN_DISK)
#define LOSS(whom, summary)                                                                                  \
  DISK("power-loss-" whom, summary), .kind = FAULT_POWER_LOSS,                                               \
                                     .touches = TOUCHES_PROCESSES | TOUCHES_STORED,                          \
                                     .numbers = {{"keeps", DRAW_KEEPS}, {"draw", DRAW_SEED}}
/* A node that starts on a full disk may exit, so these faults exclude process faults on the same node. */
#define FULL(of, summary)                                                                                    \
  DISK(of, summary), .touches = TOUCHES_PROCESSES | TOUCHES_DISKS, .nodes_min = 1,                           \
                     .numbers = {{"for_all", DRAW_EITHER, 0, 1, 0.5}}
#define SLOW(whom, summary)                                                                                  \
  DISK("slow-" whom, summary), .kind = FAULT_DISK_SLOW, .touches = TOUCHES_DISKS, .nodes_min = 1,            \
                               .numbers = {{"delay_ms", DRAW_LOG_WHOLE, 10, 1000}}
#define ERRORS(call, summary)                                                                                \
  DISK("error-" call, summary), .touches = TOUCHES_DISKS | TOUCHES_STORED, .may_exit = true, .nodes_min = 1, \
                                .aim = aim_at_some,                                                          \
                                .numbers = {{"chance", DRAW_EITHER, 0.05, 1, 0.5}, {"draw", DRAW_SEED}}

static const struct fault faults[] = {
    {LOSS("one", "cut power to a random node; unsynced data may be lost"), .nodes_min = 1, .aim = aim_at_one},
    {LOSS("primary", "cut power to the primary; unsynced data may be lost"), .nodes_min = 1,
     .at_primary = true, .aim = aim_at_primary},
    {LOSS("minority", "cut power to the largest minority; unsynced data may be lost"), .nodes_min = 3,
     .aim = aim_at_minority},
    {LOSS("majority", "cut power to the smallest majority; unsynced data may be lost"), .nodes_min = 2,
     .alone = true, .aim = aim_at_majority},
    {LOSS("all", "cut power to all nodes at once; unsynced data may be lost"), .nodes_min = 1, .alone = true,
     .cards = 2, .aim = aim_at_all},
    {FULL("full-one", "fill the disk of a random node"), .kind = FAULT_DISK_FULL, .aim = aim_at_one},
    {FULL("full-primary", "fill the primary's disk"), .kind = FAULT_DISK_FULL, .at_primary = true,
     .aim = aim_at_primary},
    {FULL("full-all", "fill the disks of all nodes"), .kind = FAULT_DISK_FULL, .alone = true,
     .aim = aim_at_all},
    {SLOW("one", "delay each fsync on a random node by 10 ms to 1 s"), .aim = aim_at_one},
    {SLOW("primary", "delay each fsync on the primary by 10 ms to 1 s"), .at_primary = true,
     .aim = aim_at_primary},
    {SLOW("all", "delay each fsync on all nodes by 10 ms to 1 s"), .alone = true, .aim = aim_at_all},
    {ERRORS("sync", "fail an fsync with EIO and lose the data it should have synced"),
     .kind = FAULT_DISK_ERROR_SYNC},
    {ERRORS("write", "fail writes with EIO"), .kind = FAULT_DISK_ERROR_WRITE},
    {ERRORS("read", "fail reads with EIO"), .kind = FAULT_DISK_ERROR_READ},
    {DISK("rot-one", "flip a bit in one of a node's files, or truncate the file"), .kind = FAULT_DISK_ROT,
     .touches = TOUCHES_PROCESSES | TOUCHES_DISKS | TOUCHES_STORED, .alone = true, .may_exit = true,
     .nodes_min = 3,
     .numbers = {{"cut", DRAW_EITHER, 0, 1, 0.3}, {"of_log", DRAW_EITHER, 0, 1, 0.5}, {"draw", DRAW_SEED}},
     .aim = aim_rot},
    {DISK("error-once", "fail a single call on any file with EIO, ENOSPC or EDQUOT"),
     .kind = FAULT_DISK_ERROR_ONCE, .touches = TOUCHES_DISKS | TOUCHES_STORED, .may_exit = true,
     .nodes_min = 1, .cards = 2, .numbers = {{"errno", DRAW_ERRNO}, {"draw", DRAW_SEED}}, .aim = aim_at_some},
    {FULL("quota-one", "exhaust a random node's disk quota; the disk still has space"),
     .kind = FAULT_DISK_QUOTA, .aim = aim_at_one},
    {FULL("quota-all", "exhaust every node's disk quota; the disks still have space"),
     .kind = FAULT_DISK_QUOTA, .alone = true, .aim = aim_at_all},
};
const struct fault_table disk_faults = {faults, ARRAY_SIZE(faults)};
