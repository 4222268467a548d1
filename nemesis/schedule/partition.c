/* partition.c: faults that cut links between nodes. Links to clients are never affected.
 *
 * As in Jepsen, a partition is described by a grudge: for each node, the set of nodes whose packets it drops.
 * The aim stores the complement: the nodes from which each node receives packets. */
#include <string.h>

#include "nemesis/schedule/fault.h"

/* Initializes the aim with all links intact. */
static void begin(const struct aiming *aiming) {
  aiming->aim->cuts = true;
  memset(aiming->aim->hears, true, sizeof aiming->aim->hears);
}

static bool *hears(const struct aiming *aiming, size_t node, size_t other) {
  return &aiming->aim->hears[node * aiming->facts->nodes + other];
}

static void shuffled(const struct aiming *aiming, size_t *order) {
  for (size_t i = 0; i < aiming->facts->nodes; i++)
    order[i] = i;
  random_shuffle(aiming->random, order, aiming->facts->nodes, sizeof *order);
}

/* Isolates the targets from the other nodes, and returns `status`. */
static int isolate_targets(const struct aiming *aiming, int status) {
  aiming->aim->cuts = true;
  aim_surround(aiming->aim, aiming->facts->nodes);
  return status;
}

static int aim_primary(const struct aiming *aiming) {
  return isolate_targets(aiming, aim_at_primary(aiming));
}

static int aim_one(const struct aiming *aiming) {
  return isolate_targets(aiming, aim_at_one(aiming));
}

/* The targets are the smaller half of each role, or one node if no role can be split. */
static int aim_halves(const struct aiming *aiming) {
  const struct facts *facts = aiming->facts;
  size_t order[CLUSTER_NODES_MAX];
  shuffled(aiming, order);
  size_t taken[CLUSTER_NODES_MAX] = {0};
  bool any = false;
  for (size_t i = 0; i < facts->nodes; i++) {
    const size_t role = facts->roles.of[order[i]];
    if (facts_allow_role(facts, role) && taken[role]++ < facts_role_size(facts, role) / 2)
      aiming->aim->targets[order[i]] = any = true;
  }
  return isolate_targets(aiming, any ? 0 : aim_at_one(aiming));
}

/* Arranges the nodes in a random ring. Each node receives packets only from a majority-sized window around
 * itself, so every node sees a majority and no two see the same one. An even-sized window extends further
 * backward than forward, which makes some links one-way. */
static int aim_ring(const struct aiming *aiming) {
  size_t order[CLUSTER_NODES_MAX];
  const size_t n = aiming->facts->nodes, majority = n / 2 + 1, before = majority / 2;
  begin(aiming);
  shuffled(aiming, order);
  for (size_t i = 0; i < n; i++) {
    aiming->aim->targets[order[i]] = true;
    for (size_t outside = majority; outside < n; outside++)
      *hears(aiming, order[i], order[(i + n - before + outside) % n]) = false;
  }
  return 0;
}

/* Splits the cluster into two halves that cannot reach each other. One node, the target, stays connected to
 * both. */
static int aim_bridge(const struct aiming *aiming) {
  size_t order[CLUSTER_NODES_MAX];
  const size_t half = (aiming->facts->nodes - 1) / 2;
  begin(aiming);
  shuffled(aiming, order);
  aiming->aim->targets[order[0]] = true;
  for (size_t i = 1; i <= half; i++)
    for (size_t k = half + 1; k < aiming->facts->nodes; k++)
      *hears(aiming, order[i], order[k]) = *hears(aiming, order[k], order[i]) = false;
  return 0;
}

/* Cuts links in one direction only. The target, usually the primary, loses either its incoming or its
 * outgoing packets, on all its links or on one. */
static int aim_one_way(const struct aiming *aiming) {
  struct random *random = aiming->random;
  const size_t nodes = aiming->facts->nodes;
  const int primary = facts_primary(aiming->facts);
  const bool wants_primary = random_chance(random, 2.0 / 3), drops_incoming = random_chance(random, 0.5),
             to_all = random_chance(random, 2.0 / 3);
  const size_t offset = 1 + (size_t)random_below(random, nodes - 1);
  size_t node;
  begin(aiming);
  if (!facts_pick(aiming->facts, random, 1, &node))
    return error_set(aiming->error, ERR_UNAVAILABLE, "no node is running");
  if (wants_primary && primary >= 0)
    node = (size_t)primary;
  aiming->aim->targets[node] = true;
  for (size_t other = 0; other < nodes; other++)
    if (other != node && (to_all || other == (node + offset) % nodes))
      *(drops_incoming ? hears(aiming, node, other) : hears(aiming, other, node)) = false;
  return 0;
}

/* Time for which partition-stalled keeps the primary paused: longer than an election, but shorter than a
 * client's timeout. */
#define STALL_NS (800 * NS_PER_MS)

#define PARTITION(shape, summary)                                                                            \
  .description = {"partition-" shape, "partition", summary}, .needs = CAPABILITY_BIT(CAN_FILTER),            \
  .touches = TOUCHES_LINKS

static const struct fault faults[] = {
    {PARTITION("primary", "isolate the primary from the other nodes; clients can still reach it"),
     .kind = FAULT_PARTITION, .nodes_min = 2, .at_primary = true, .aim = aim_primary},
    {.description = {"partition-stalled", "partition",
                     "pause and isolate the primary, then resume it after 0.8 s, still isolated"},
     .kind = FAULT_PARTITION_STALLED,
     .needs = CAPABILITY_BIT(CAN_FILTER),
     .touches = TOUCHES_LINKS | TOUCHES_PROCESSES,
     .nodes_min = 3,
     .at_primary = true,
     .alone = true,
     .cards = 2,
     .aim = aim_primary,
     .act_after_ns = STALL_NS},
    {PARTITION("halves", "split the cluster into two halves"), .kind = FAULT_PARTITION, .nodes_min = 2,
     .aim = aim_halves},
    {PARTITION("one", "isolate a random node"), .kind = FAULT_PARTITION, .nodes_min = 2, .aim = aim_one},
    {PARTITION("ring", "let each node reach a different majority of the nodes"), .kind = FAULT_PARTITION,
     .nodes_min = 3, .ring = true, .aim = aim_ring},
    {PARTITION("bridge", "split the cluster into two halves that share one node"),
     .kind = FAULT_PARTITION_BRIDGE, .nodes_min = 3, .aim = aim_bridge},
    {PARTITION("one-way", "drop the incoming or the outgoing packets of a node, usually the primary"),
     .kind = FAULT_PARTITION_ONE_WAY, .nodes_min = 2, .aim = aim_one_way},
};
const struct fault_table partition_faults = {faults, ARRAY_SIZE(faults)};
