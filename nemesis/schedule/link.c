/* link.c: faults that degrade the links between nodes with delay, loss, low bandwidth, reordering or
 * flapping. The faults link-clients-* do that to the links between some nodes and all clients.
 *
 * The location and the severity are chosen independently: the same loss rate around the primary, on one
 * direction of one node's links, or on all links makes three different tests. The severity is stored in the
 * aim's parameters, and the traffic shaping is derived from those alone, so a schedule can override them. */
#include <math.h>

#include "nemesis/schedule/fault.h"

static void shape_link(const struct aiming *aiming, size_t from, size_t to) {
  aiming->aim->shaped[to * aiming->facts->nodes + from] = from != to;
}

/* Shapes the node's outgoing packets (`ways` is 0), its incoming packets (1), or both (2). */
static void shape_around(const struct aiming *aiming, size_t node, uint64_t ways) {
  aiming->aim->targets[node] = true;
  for (size_t other = 0; other < aiming->facts->nodes; other++) {
    if (ways != 1)
      shape_link(aiming, node, other);
    if (ways != 0)
      shape_link(aiming, other, node);
  }
}

/* Shapes each direction of each link with probability 1/2, and at least one. The senders become the
 * targets. */
static void shape_some(const struct aiming *aiming, struct random *random) {
  bool any = false;
  for (size_t from = 0; from < aiming->facts->nodes; from++)
    for (size_t to = 0; to < aiming->facts->nodes; to++)
      if (from != to && random_chance(random, 0.5)) {
        shape_link(aiming, from, to);
        aiming->aim->targets[from] = any = true;
      }
  if (!any) {
    shape_link(aiming, 0, 1);
    aiming->aim->targets[0] = true;
  }
}

/* Shapes the primary's links half of the time. Otherwise shapes one node's links, all links, or a random set
 * of link directions. */
static int aim_somewhere(const struct aiming *aiming) {
  const uint64_t draw = random_below(aiming->random, 8), ways = random_below(aiming->random, 3);
  struct random some = random_split(aiming->random);
  const int primary = facts_primary(aiming->facts);
  size_t node;
  aiming->aim->shapes = true;
  if (draw == 7) {
    shape_some(aiming, &some);
    return 0;
  }
  if (draw == 6) {
    for (size_t i = 0; i < aiming->facts->nodes; i++)
      shape_around(aiming, i, 2);
    return 0;
  }
  if (!facts_pick(aiming->facts, aiming->random, 1, &node))
    return error_set(aiming->error, ERR_UNAVAILABLE, "no node is running");
  shape_around(aiming, draw < 4 && primary >= 0 ? (size_t)primary : node, ways);
  return 0;
}

/* Range of the delay when the plan includes leadership transfers (`plans_overlaps`). The delay then applies
 * to the primary's incoming packets, so that the primary still takes part in the transfer but learns late
 * that another node is the leader. */
#define LATE_MIN_MS 300
#define LATE_MAX_MS 1000

static int aim_delay(const struct aiming *aiming) {
  const int primary = facts_primary(aiming->facts);
  if (!aiming->facts->plans_overlaps || primary < 0)
    return aim_somewhere(aiming);
  const double delay_ms = (double)random_between(aiming->random, LATE_MIN_MS, LATE_MAX_MS);
  aim_set(aiming->aim, "delay_ms", delay_ms);
  aim_set(aiming->aim, "jitter_ms", round(delay_ms / 10 * random_unit(aiming->random)));
  aiming->aim->shapes = true;
  shape_around(aiming, (size_t)primary, 1);
  return 0;
}

/* Picks the primary or another node that serves clients, and in one of four faults all of them. */
static int aim_at_served(const struct aiming *aiming) {
  struct facts served = *aiming->facts;
  struct aiming among = *aiming;
  among.facts = &served;
  for (size_t i = 0; i < served.nodes && served.roles.count > 0; i++)
    served.free[i] = served.free[i] && served.roles.serves[served.roles.of[i]];
  const bool takes_all = random_chance(aiming->random, 0.25);
  const int status = aim_at_primary_or_one(&among);
  for (size_t i = 0; i < served.nodes && takes_all; i++)
    aiming->aim->targets[i] |= served.free[i];
  return status;
}

#define THROTTLE_EVERY_NS (250 * NS_PER_MS)
#define FLAP_TICK_MS 50

#define LINK(suffix, summary) LINK_AIMED(suffix, summary, aim_somewhere)
#define LINK_AIMED(suffix, summary, aim_function)                                                            \
  .description = {"link-" suffix, "link", summary}, .needs = CAPABILITY_BIT(CAN_SHAPE),                      \
  .touches = TOUCHES_SHAPES, .nodes_min = 2, .aim = aim_function

/* Assay's own queries and commands use the clients' links, so other faults could not be aimed meanwhile. */
#define CLIENTS(suffix, summary)                                                                             \
  .description = {LINK_CLIENTS suffix, "link", summary},                                                     \
  .needs = CAPABILITY_BIT(CAN_SHAPE) | CAPABILITY_BIT(CAN_SHAPE_CLIENTS), .touches = TOUCHES_SHAPES,         \
  .alone = true, .aim = aim_at_served

static const struct fault faults[] = {
    /* The delay ranges from too short to affect a heartbeat to longer than an election timeout. */
    {LINK_AIMED("delay", "delay packets between nodes by 5 ms to 1.5 s, with jitter", aim_delay),
     .kind = FAULT_LINK_DELAY, .numbers = {{"delay_ms", DRAW_LOG, 5, 1500}, {"jitter_ms", DRAW_SHARE}}},
    {LINK("loss", "drop 1 to 40 % of the packets between nodes"), .kind = FAULT_LINK_SHAPE,
     .numbers = {{"loss_percent", DRAW_LOG, 1, 40}}},
    {LINK("duplicate", "duplicate 5 to 80 % of the packets between nodes"), .kind = FAULT_LINK_SHAPE,
     .numbers = {{"duplicate_percent", DRAW_LOG, 5, 80}}},
    {LINK("reorder", "reorder packets between nodes by 5 to 150 ms"), .kind = FAULT_LINK_SHAPE,
     .numbers = {{"delay_ms", DRAW_LOG, 5, 150}, {"reorder_percent", DRAW_LOG, 10, 80}}},
    {LINK("corrupt", "flip a bit in 1 to 30 % of the packets between nodes"), .kind = FAULT_LINK_SHAPE,
     .numbers = {{"corrupt_percent", DRAW_LOG, 1, 30}}},
    {LINK("rate", "limit the bandwidth between nodes to 2 kB/s to 1 MB/s"), .kind = FAULT_LINK_SHAPE,
     .numbers = {{"rate_kb_per_s", DRAW_LOG, 2, 1000}}},
    {LINK("slow-close", "reduce the bandwidth between nodes step by step"), .kind = FAULT_LINK_SLOW_CLOSE,
     .duration_min_ns = 3 * NS_PER_S, .numbers = {{"rate_kb_per_s", DRAW_LOG, 100, 2000}},
     .act_after_ns = THROTTLE_EVERY_NS, .act_every_ns = THROTTLE_EVERY_NS},
    {LINK("flap", "take links between nodes down and up every 100 to 600 ms"), .kind = FAULT_LINK_FLAP,
     .numbers = {{"down_ms", DRAW_WHOLE, 2, 12, FLAP_TICK_MS}, {"up_ms", DRAW_WHOLE, 2, 12, FLAP_TICK_MS}},
     .act_after_ns = FLAP_TICK_MS * NS_PER_MS, .act_every_ns = FLAP_TICK_MS * NS_PER_MS},
    {LINK("mess", "delay, drop, duplicate, corrupt and reorder packets between nodes"),
     .kind = FAULT_LINK_MESS,
     .numbers = {{"delay_ms", DRAW_LOG, 1, 80},
                 {"jitter_ms", DRAW_SHARE},
                 {"loss_percent", DRAW_LOG, 0.5, 10},
                 {"duplicate_percent", DRAW_LOG, 0.5, 20},
                 {"reorder_percent", DRAW_LOG, 1, 30},
                 {"corrupt_percent", DRAW_LOG, 0.2, 5}}},
    /* The longest delays exceed the default timeout, so a request arrives after its client has given up. */
    {CLIENTS("delay", "delay packets between nodes and their clients by 20 ms to 3 s"),
     .kind = FAULT_LINK_CLIENTS, .numbers = {{"delay_ms", DRAW_LOG, 20, 3000}}},
    {CLIENTS("rate", "limit the bandwidth between nodes and their clients to 2 to 200 kB/s"),
     .kind = FAULT_LINK_CLIENTS, .numbers = {{"rate_kb_per_s", DRAW_LOG, 2, 200}}},
    {CLIENTS("cut", "drop all packets between nodes and their clients"), .kind = FAULT_LINK_CLIENTS_CUT},
};
const struct fault_table link_faults = {faults, ARRAY_SIZE(faults)};
