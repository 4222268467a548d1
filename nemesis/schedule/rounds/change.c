#include "nemesis/schedule/rounds/change.h"

#include <stdio.h>
#include <string.h>

#define TOTAL_LOSS_CHANCE 0.5 /* That a power loss keeps no unsynced data, before the usual draw */

/* ---- Nodes ---- */

enum preference { LEAST_RECENTLY_HIT, MOST_RECENTLY_HIT, FIRST_TO_LEAVE, ANY_NODE };

static uint64_t rank_of(const struct round_player *player, size_t node, enum preference preference) {
  switch (preference) {
  case LEAST_RECENTLY_HIT:
    return UINT64_MAX - player->nodes[node].hit_round;
  case MOST_RECENTLY_HIT:
    return player->nodes[node].hit_round;
  case FIRST_TO_LEAVE:
    return UINT64_MAX - player->nodes[node].left_round;
  default:
    return 0;
  }
}

/* Returns a set with one of the candidates, or the empty set if there are none. Ties are drawn. */
static unsigned pick(struct round_player *player, unsigned candidates, enum preference preference) {
  unsigned best = 0;
  uint64_t best_rank = 0, ties = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    const uint64_t rank = rank_of(player, i, preference);
    if (!(candidates >> i & 1) || rank < best_rank)
      continue;
    ties = rank > best_rank ? 1 : ties + 1;
    best_rank = rank;
    if (random_below(&player->random, ties) == 0)
      best = 1u << i;
  }
  return best;
}

static unsigned running_nodes(const struct facts *facts) {
  unsigned nodes = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    nodes |= (unsigned)(facts->free[i] && !facts->outside[i]) << i;
  return nodes;
}

/* Without the query `primary`, a node leads if it alone has acknowledged writes. */
static unsigned leader_among(const struct round_player *player, unsigned nodes, const struct facts *facts) {
  if (!facts->leaderless)
    return facts->primary >= 0 ? nodes & 1u << facts->primary : 0;
  return round_count(player->writers & nodes) == 1 ? player->writers & nodes : 0;
}

static unsigned choose_first_leaver(struct round_player *player, struct round *round, unsigned present,
                                    const struct facts *facts) {
  const unsigned leader = leader_among(player, present, facts);
  enum round_word *out = &round->of[ROUND_OUT];
  if ((*out == OUT_LEADER || *out == OUT_FOLLOWER) && (leader == 0 || leader == present))
    *out = OUT_AHEAD;
  if (*out == OUT_LEADER)
    return leader;
  return pick(player, *out == OUT_FOLLOWER ? present & ~leader : present,
              *out == OUT_RETURNED ? MOST_RECENTLY_HIT : LEAST_RECENTLY_HIT);
}

static void choose_absent(struct round_player *player, struct round_change *change, unsigned present,
                          const struct facts *facts) {
  struct round *round = &change->round;
  if (round_has_leaver(round))
    change->leaving = choose_first_leaver(player, round, present, facts);
  else if (round->of[ROUND_OUT] == OUT_SAME)
    change->staying = player->out;
  if (round->of[ROUND_OUT] == OUT_FOLLOWER)
    present &= ~leader_among(player, present, facts);
  for (size_t count = 1; change->leaving != 0 && count < round_minority(player->limits.nodes); count++)
    if (round->of[ROUND_WIDTH] == WIDTH_MOST)
      change->leaving |= pick(player, present & ~change->leaving, LEAST_RECENTLY_HIT);
    else if (round->of[ROUND_WIDTH] == WIDTH_OVERLAP)
      change->staying |= pick(player, player->out & ~change->staying, FIRST_TO_LEAVE);
  if ((change->leaving | change->staying) == 0) {
    round->of[ROUND_OUT] = OUT_NONE;
    round->of[ROUND_WHY] = round->of[ROUND_WIDTH] = NO_WORD;
  }
}

static unsigned choose_bounced(struct round_player *player, const struct round_change *change,
                               unsigned running) {
  const struct round *round = &change->round;
  const enum round_word cause = round_words[round->of[ROUND_BOUNCE]].cause;
  const unsigned members = player->limits.members, returning = player->out & ~change->staying;
  if (cause == NO_WORD)
    return 0;
  if (round_bounces_all(round)) {
    const unsigned reached =
        running & members & ~(round->of[ROUND_WHY] == WHY_PARTITION ? 0 : change->leaving);
    return reached == members || player->limits.faults[cause][HITS_ONE] ? reached : 0;
  }
  /* A node that catches up makes file operations that no other does. */
  if (round_has_crash_point(round) && returning != 0)
    return pick(player, returning, ANY_NODE);
  /* The nodes of both majorities carry the last writes. One that has just been through something may hold a
   * wrong log, which only a restart shows. */
  return pick(player, running & members & ~player->out & ~change->leaving,
              random_chance(&player->random, 0.5) ? MOST_RECENTLY_HIT : ANY_NODE);
}

static void note_damage(struct round_change *change, enum round_word cause, unsigned nodes) {
  change->crashed |= round_cause_crashes(cause) ? nodes : 0;
  change->unpowered |= cause == WHY_POWER_LOSS ? nodes : 0;
}

struct round_change round_change_choose(struct round_player *player, const struct round *round,
                                        const struct facts *facts) {
  struct round_change change = {*round, .crashed = player->crashed, .unpowered = player->unpowered};
  const unsigned running = running_nodes(facts);
  choose_absent(player, &change, running & player->limits.members & ~player->out, facts);
  change.bounced = choose_bounced(player, &change, running);
  if (change.bounced == 0)
    change.round.of[ROUND_BOUNCE] = BOUNCE_NONE;
  note_damage(&change, change.round.of[ROUND_WHY], change.leaving);
  note_damage(&change, round_words[change.round.of[ROUND_BOUNCE]].cause, change.bounced);
  assert(round_count(change.leaving | change.staying) <= round_minority(player->limits.nodes));
  return change;
}

/* ---- Faults ---- */

/* The steps of a change are a nanosecond apart, because the schedule takes those of rounds in their order. */
enum change_step { STEP_CRASH, STEP_LEAVE, STEP_RECONNECT, STEP_CUT, STEP_RETURN, STEP_POINT };

static void set_number(struct planned_fault *entry, const char *name, double value) {
  snprintf(entry->number_names[entry->number_count], NUMBER_NAME_SIZE, "%s", name);
  entry->numbers[entry->number_count++] = value;
}

static struct planned_fault entry_of(struct round_player *player, const struct fault *fault, unsigned targets,
                                     int64_t at_ns) {
  assert(fault);
  struct planned_fault entry = {.fault = fault,
                                .kind = fault->kind,
                                .at_ns = at_ns,
                                .for_ns = DURATION_UNTIL_END,
                                .whom = targets != 0 ? WHOM_LISTED : WHOM_ALL,
                                .primary = -1,
                                .draw = random_next(&player->random),
                                .round = player->current.number};
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    entry.targets[i] = targets >> i & 1;
  if (fault->kind == FAULT_POWER_LOSS && random_chance(&player->random, TOTAL_LOSS_CHANCE))
    set_number(&entry, "keeps", 0);
  return entry;
}

static const struct fault *fault_on_node(const struct round_player *player, enum round_word cause,
                                         unsigned node, const struct facts *facts) {
  const struct fault *const *faults = player->limits.faults[cause];
  return facts->primary >= 0 && node == 1u << facts->primary && faults[HITS_PRIMARY] ? faults[HITS_PRIMARY]
                                                                                     : faults[HITS_ONE];
}

static void add_bounce(struct round_player *player, struct script *script, const struct fault *fault,
                       unsigned targets, int64_t now_ns) {
  const bool is_point = fault_is_crash_point(fault);
  struct planned_fault entry =
      entry_of(player, fault, targets, now_ns - script->began_ns + (is_point ? STEP_POINT : STEP_CRASH));
  entry.for_ns = is_point ? player->second_ns : STEP_RETURN - STEP_CRASH;
  entry.is_bounce = true;
  script_add(script, &entry, now_ns);
}

static void add_bounces(struct round_player *player, const struct round_change *change, struct script *script,
                        const struct facts *facts, int64_t now_ns) {
  const struct round *round = &change->round;
  const enum round_word cause = round_words[round->of[ROUND_BOUNCE]].cause;
  if (round_has_crash_point(round)) {
    add_bounce(player, script, player->limits.faults[cause][HITS_POINT], change->bounced, now_ns);
  } else if (round_bounces_all(round) && change->bounced == player->limits.members) {
    add_bounce(player, script, player->limits.faults[cause][HITS_ALL],
               change->bounced | player->limits.others, now_ns);
  } else {
    for (unsigned node = 1; node <= change->bounced; node <<= 1)
      if (change->bounced & node)
        add_bounce(player, script, fault_on_node(player, cause, node, facts), node, now_ns);
  }
}

/* Only one partition can be active, so a new one replaces it whenever its nodes change. */
static void add_partition(struct round_player *player, struct script *script, const struct facts *facts,
                          int64_t now_ns) {
  const struct fault *fault = round_count(player->cut_off) == 1
                                  ? fault_on_node(player, WHY_PARTITION, player->cut_off, facts)
                                  : player->limits.faults[WHY_PARTITION][HITS_MINORITY];
  const struct planned_fault entry =
      entry_of(player, fault, player->cut_off, now_ns - script->began_ns + STEP_CUT);
  script_add(script, &entry, now_ns);
}

void round_change_schedule(struct round_player *player, const struct round_change *change,
                           struct schedule *schedule, const struct facts *facts, int64_t now_ns) {
  struct script *script = &schedule->script;
  const enum round_word why = change->round.of[ROUND_WHY];
  const unsigned cut_off = (player->cut_off & change->staying) | (why == WHY_PARTITION ? change->leaving : 0);
  const bool has_new_cut = cut_off != player->cut_off;
  for (struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++) {
    if (at->plan.round == 0)
      continue;
    if (at->aim.cuts && has_new_cut)
      at->heal_ns = now_ns + STEP_RECONNECT;
    else if (!at->aim.cuts && !(aim_targets(&at->aim) & change->staying))
      at->heal_ns = now_ns + STEP_RETURN;
  }
  add_bounces(player, change, script, facts, now_ns);
  for (unsigned node = 1; why != WHY_PARTITION && node <= change->leaving; node <<= 1) {
    if (!(change->leaving & node))
      continue;
    const struct planned_fault entry = entry_of(player, fault_on_node(player, why, node, facts), node,
                                                now_ns - script->began_ns + STEP_LEAVE);
    script_add(script, &entry, now_ns);
  }
  player->cut_off = cut_off;
  if (has_new_cut && cut_off != 0)
    add_partition(player, script, facts, now_ns);
}

static void add_delay(struct round_player *player, struct script *script, const struct fault *fault,
                      int64_t delay_ns, int64_t now_ns) {
  if (delay_ns == 0 || !fault)
    return;
  struct planned_fault entry = entry_of(player, fault, 0, now_ns - script->began_ns);
  set_number(&entry, "delay_ms", (double)delay_ns / NS_PER_MS);
  script_add(script, &entry, now_ns);
}

void round_change_schedule_background(struct round_player *player, struct schedule *schedule,
                                      int64_t now_ns) {
  assert(player->current.number == 0);
  add_delay(player, &schedule->script, player->limits.slow_disks, player->plan.disk_delay_ns, now_ns);
  add_delay(player, &schedule->script, player->limits.slow_links, player->plan.link_delay_ns, now_ns);
}
