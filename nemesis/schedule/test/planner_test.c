/* Tests the planner on a virtual cluster with virtual time, over many seeds. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/schedule/schedule.h"

#define SEEDS 400

enum planner_node_state { RUNS, IS_PAUSED, IS_DOWN };

struct planner_world {
  size_t nodes; /* Initial nodes. There is also a spare node unless the cluster is at its maximum size. */
  struct random random;
  int64_t now_ns, primary_known_ns;
  enum planner_node_state states[CLUSTER_NODES_MAX];
  bool hears[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  bool cut;
  unsigned touched[CLUSTER_NODES_MAX]; /* The enum touches bits of the active faults of other families. */
  const char *no_links;
};

struct planner_tally {
  size_t installed, skipped, overlapped, stalled, acts;
  size_t by_family[FAMILIES_MAX];
  char kinds[4096]; /* Names of the installed faults, each followed by a comma. */
  size_t kind_counts[FAULTS_MAX];
};

static const char *const family_names[] = {"partition", "pause", "kill"};
#define OTHER_FAMILY ARRAY_SIZE(family_names)

static size_t family_index(const struct fault *fault) {
  size_t i = 0;
  while (i < OTHER_FAMILY && strcmp(fault->description.family, family_names[i]) != 0)
    i++;
  return i;
}

static struct facts facts_of(const struct planner_world *world) {
  const bool spare = world->nodes < CLUSTER_NODES_MAX;
  struct facts facts = {
      .nodes = world->nodes + spare,
      .initial_members = world->nodes,
      .primary = -1,
      .old_primary = -1,
      .lacks = {[CAN_FILTER] = world->no_links,
                [CAN_SPARE] = spare ? NULL : "the cluster already has the maximum number of nodes"}};
  if (spare)
    facts.outside[world->nodes] = true;
  for (size_t i = 0; i < world->nodes; i++) {
    facts.free[i] = world->states[i] == RUNS;
    if (facts.free[i] && world->now_ns >= world->primary_known_ns)
      facts.primary = (int)i;
  }
  return facts;
}

/* Applies a fault that leaves its targets running. Fails if it has no target or conflicts with another. */
static void touch(struct planner_world *world, const struct fault *fault, const struct aim *aim,
                  enum schedule_turn turn) {
  size_t count = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    if (!aim->targets[i])
      continue;
    cr_assert(i < world->nodes || (fault->touches & TOUCHES_MEMBERS), "%s targets a non-member",
              fault->description.name);
    count++;
    cr_assert_eq(world->touched[i] & fault->touches, turn == TURN_INSTALL ? 0 : fault->touches);
    if (turn != TURN_ACT)
      world->touched[i] ^= fault->touches;
  }
  cr_assert_gt(count, 0, "%s has no target", fault->description.name);
}

/* Applies a fault to the virtual cluster, and fails the test on any illegal step. */
static void apply(struct planner_world *world, const struct fault *fault, const struct aim *aim,
                  enum schedule_turn turn) {
  const size_t family = family_index(fault), n = world->nodes;
  const bool install = turn == TURN_INSTALL;
  if (family == OTHER_FAMILY) {
    touch(world, fault, aim, turn);
    return;
  }
  cr_assert_eq(aim->cuts, family == 0);
  if (family == 0) {
    cr_assert_eq(world->cut, !install, "two partitions at once, or none to heal");
    world->cut = turn != TURN_HEAL;
    for (size_t i = 0; fault->act_after_ns > 0 && i < n; i++)
      if (aim->targets[i]) {
        cr_assert(!install || world->states[i] == RUNS);
        world->states[i] = install ? IS_PAUSED : RUNS;
      }
    return;
  }
  const enum planner_node_state affected = family == 1 ? IS_PAUSED : IS_DOWN;
  size_t count = 0;
  for (size_t i = 0; i < n; i++) {
    if (!aim->targets[i])
      continue;
    count++;
    cr_assert_eq(world->states[i], install ? RUNS : affected, "%s of node %zu in state %d",
                 fault->description.name, i, (int)world->states[i]);
    world->states[i] = install ? affected : RUNS;
  }
  cr_assert_gt(count, 0);
}

static void check_present(const struct schedule *schedule) {
  cr_assert_leq(schedule->present_count, OVERLAP_MAX);
  if (schedule->present_count < 2)
    return;
  const struct fault *a = schedule->present[0].plan.fault, *b = schedule->present[1].plan.fault;
  cr_assert_eq(a->touches & b->touches, 0);
  cr_assert(!a->alone && !b->alone);
}

static void install(struct planner_world *world, struct schedule *schedule, struct planner_tally *tally) {
  struct aim aim;
  struct error error = {0};
  const struct facts facts = facts_of(world);
  const struct nemesis_plan *plan = schedule_plan(schedule, WHICH_DRAWN);
  const int status = schedule_aim(schedule, WHICH_DRAWN, &facts, &aim, &error);
  if (status != 0) {
    cr_assert_gt(strlen(error.message), 0);
    tally->skipped++;
    cr_assert(!schedule_skipped(schedule, WHICH_DRAWN, status == ERR_UNAVAILABLE, world->now_ns));
    return;
  }
  const struct fault *fault = plan->fault;
  apply(world, fault, &aim, TURN_INSTALL);
  world->now_ns += (int64_t)random_below(&world->random, 50 * NS_PER_MS);
  tally->installed++;
  tally->by_family[family_index(fault)]++;
  tally->stalled += fault->act_after_ns > 0 && fault->act_every_ns == 0;
  if (!strstr(tally->kinds, fault->description.name)) {
    const size_t length = strlen(tally->kinds);
    snprintf(tally->kinds + length, sizeof tally->kinds - length, "%s,", fault->description.name);
  }
  schedule_installed(schedule, WHICH_DRAWN, &aim, world->now_ns);
  tally->overlapped += schedule->present_count == 2;
  check_present(schedule);
  /* The primary is unknown for a while, as during an election. */
  world->primary_known_ns = world->now_ns + (int64_t)random_below(&world->random, 1500 * NS_PER_MS);
}

static void act(struct planner_world *world, struct schedule *schedule, struct planner_tally *tally,
                size_t which) {
  const struct present *present = &schedule->present[which];
  apply(world, present->plan.fault, &present->aim, TURN_ACT);
  tally->acts += present->plan.fault->act_every_ns == 0;
  schedule_act_done(schedule, which, false, world->now_ns);
}

static void heal(struct planner_world *world, struct schedule *schedule, size_t which) {
  const struct present present = schedule->present[which];
  apply(world, present.plan.fault, &present.aim, TURN_HEAL);
  world->now_ns += (int64_t)random_below(&world->random, 50 * NS_PER_MS);
  schedule_healed(schedule, which, world->now_ns);
  world->primary_known_ns = world->now_ns + (int64_t)random_below(&world->random, 700 * NS_PER_MS);
}

static bool turn(struct planner_world *world, struct schedule *schedule, struct planner_tally *tally,
                 int64_t until_ns) {
  size_t which = 0;
  const int64_t when_ns = schedule_when(schedule);
  if (when_ns > until_ns)
    return false;
  if (when_ns > world->now_ns)
    world->now_ns = when_ns;
  const enum schedule_turn due = schedule_turn(schedule, world->now_ns, &which);
  cr_assert_neq(due, TURN_NONE, "nothing is due at the time that schedule_when() returned");
  if (due == TURN_INSTALL)
    install(world, schedule, tally);
  else if (due == TURN_HEAL)
    heal(world, schedule, which);
  else
    act(world, schedule, tally, which);
  return true;
}

static struct planner_world world_new(uint64_t seed, size_t nodes) {
  struct planner_world world = {.nodes = nodes};
  random_seed(&world.random, seed * 31 + 7);
  return world;
}

static struct schedule schedule_new(const char *families, uint64_t seed, const struct planner_world *world) {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  struct error error = {0};
  struct schedule schedule = {0};
  cr_assert_eq(catalogue_select(families, faults, &count, &error), 0, "%s", error.message);
  const struct facts facts = facts_of(world);
  planner_init(&schedule.planner, seed, faults, count, &facts, 0, 0);
  return schedule;
}

static struct planner_tally run(struct planner_world *world, const char *families, uint64_t seed,
                                int64_t seconds) {
  struct schedule schedule = schedule_new(families, seed, world);
  struct planner_tally tally = {0};
  schedule_begin(&schedule, 0);
  while (turn(world, &schedule, &tally, seconds * NS_PER_S))
    ;
  schedule_end(&schedule, world->now_ns);
  while (turn(world, &schedule, &tally, NEVER - 1))
    ;
  cr_assert_eq(schedule.present_count, 0);
  cr_assert(!world->cut, "links are still cut");
  cr_assert(tally.acts == tally.stalled || tally.acts + 1 == tally.stalled,
            "%zu second actions of %zu; only the last may be missing", tally.acts, tally.stalled);
  for (size_t i = 0; i < world->nodes; i++)
    cr_assert_eq(world->states[i], RUNS, "node %zu is still paused or down", i);
  return tally;
}

Test(planner, three_families_have_three_faults_each_in_a_minute) {
  size_t overlapped = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    for (size_t nodes = 3; nodes <= 5; nodes += 2) {
      struct planner_world world = world_new(seed, nodes);
      const struct planner_tally tally = run(&world, "partition,pause,kill", seed, 60);
      for (size_t i = 0; i < ARRAY_SIZE(family_names); i++)
        cr_assert_geq(tally.by_family[i], 3, "seed %d, %zu nodes: %s occurred %zu times", (int)seed, nodes,
                      family_names[i], tally.by_family[i]);
      overlapped += tally.overlapped;
    }
  cr_assert(overlapped > SEEDS && overlapped < 8 * SEEDS, "%zu overlaps", overlapped);
}

Test(planner, the_worst_case_still_leaves_time_for_nine_faults) {
  /* The defaults were chosen to meet this bound with the longest possible intervals and durations. */
  const int64_t cycle_ns = INTERVAL_DEFAULT_NS * 3 / 2 + DURATION_DEFAULT_NS * 3 / 2;
  cr_assert_lt(NS_PER_S + 8 * cycle_ns + 9 * (250 * NS_PER_MS), 60 * NS_PER_S);
}

Test(planner, primary_is_isolated_early_and_often) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct planner_world world = world_new(seed, 3);
    struct schedule schedule = schedule_new("partition,kill", seed, &world);
    struct nemesis_plan plan;
    size_t at_primary = 0, partitions = 0, stalled = 0;
    for (int i = 0; i < 12; i++) {
      cr_assert(planner_next(&schedule.planner, &plan));
      if (family_index(plan.fault) != 0)
        continue;
      partitions++;
      at_primary += plan.fault->at_primary;
      stalled += plan.fault->act_after_ns > 0;
      cr_assert(partitions != 1 || plan.fault->at_primary);
    }
    cr_assert(partitions == 6 && at_primary == 3 && stalled == 2);
  }
}

Test(planner, every_fault_is_eventually_injected) {
  for (size_t nodes = 1; nodes <= CLUSTER_NODES_MAX; nodes++) {
    struct planner_world world = world_new(nodes, nodes);
    const struct planner_tally tally = run(&world, "all", 5, 1800);
    for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
      const struct fault *faults[FAULTS_MAX];
      size_t count;
      catalogue_select(fault->name, faults, &count, NULL);
      const struct facts facts = facts_of(&world);
      cr_assert_eq(strstr(tally.kinds, fault->name) != NULL,
                   !fault_unsuitable(faults[0], &facts, NULL) && !faults[0]->named_only, "%s with %zu nodes",
                   fault->name, nodes);
    }
  }
}

Test(planner, unsuitable_families_are_skipped_and_the_others_continue) {
  struct planner_world world = world_new(1, 3);
  world.no_links = "the host provider cannot cut links";
  const struct planner_tally tally = run(&world, "partition,kill", 1, 60);
  cr_assert(tally.skipped >= 3 && tally.skipped < 20 && tally.by_family[0] == 0 && tally.by_family[2] >= 3,
            "%zu skipped", tally.skipped);
  struct planner_world lonely = world_new(2, 3);
  lonely.no_links = world.no_links;
  const struct planner_tally nothing = run(&lonely, "partition", 2, 60);
  cr_assert(nothing.installed == 0 && nothing.skipped >= 10 && nothing.skipped < 100);
}

Test(planner, none_plans_nothing) {
  struct planner_world world = world_new(1, 3);
  struct schedule schedule = schedule_new("none", 1, &world);
  schedule_begin(&schedule, 0);
  cr_assert_eq(schedule_when(&schedule), NEVER);
}

Test(planner, a_seed_gives_the_same_plan_whatever_the_cluster_does) {
  const struct fault *faults[3][200] = {{0}};
  int64_t durations[3][200] = {{0}};
  for (int round = 0; round < 3; round++) {
    struct planner_world world = world_new(7, 5);
    struct schedule schedule = schedule_new("all", 99, &world);
    for (int i = 0; i < 200; i++) {
      struct nemesis_plan plan;
      struct aim aim;
      cr_assert(planner_next(&schedule.planner, &plan));
      faults[round][i] = plan.fault;
      durations[round][i] = plan.duration_ns;
      struct facts facts = facts_of(&world);
      facts.primary = round == 2 ? -1 : 0;
      /* In the last round no primary is ever known, so membership faults cannot be aimed at all. */
      if (!(plan.fault->touches & TOUCHES_MEMBERS) &&
          fault_aim(plan.fault, &facts, &plan.aim, &aim, NULL) == ERR_UNAVAILABLE)
        cr_assert(planner_substitute(&schedule.planner, &plan) && !plan.fault->at_primary);
      cr_assert(faults[round][i] == faults[0][i] && durations[round][i] == durations[0][i]);
    }
  }
}

/* At least a quarter of the faults must overlap, and the links must stay slow for the whole of an overlapping
 * leadership transfer. */
Test(planner, a_leadership_transfer_overlaps_another_fault) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct planner_world world = world_new(seed, 3);
    struct schedule schedule = schedule_new("link-delay,membership-transfer", seed, &world);
    struct planner_tally tally = {0};
    schedule_begin(&schedule, 0);
    while (turn(&world, &schedule, &tally, 120 * NS_PER_S))
      if (schedule.present_count == 2)
        cr_assert(schedule.present[1].plan.fault->prefers_overlap &&
                  schedule.present[0].heal_ns == schedule.present[1].heal_ns);
    cr_assert(tally.overlapped >= 5 && 4 * tally.overlapped >= tally.installed, "%zu of %zu",
              tally.overlapped, tally.installed);
  }
}

Test(planner, leadership_goes_to_the_target_of_the_other_fault) {
  for (uint64_t seed = 0; seed < 50; seed++)
    for (size_t hit = 0; hit < 5; hit++) {
      struct facts facts = {.nodes = 5, .primary = 2, .old_primary = -1, .drawn = true};
      struct random random;
      struct aim aim;
      memset(facts.free, true, sizeof facts.free);
      facts.last[hit] = true;
      random_seed(&random, seed);
      cr_assert_eq(fault_aim(catalogue_find("membership-transfer"), &facts, &random, &aim, NULL), 0);
      cr_assert(aim.targets[2]);
      cr_assert(hit == 2 ? aim_get(&aim, "to_node") != 3 : aim_get(&aim, "to_node") == (double)hit + 1);
    }
}

/* Without a delay on its incoming links, the old primary would almost never learn of its successor late. */
Test(planner, the_primarys_links_are_delayed_when_transfers_are_planned) {
  for (uint64_t seed = 0; seed < 50; seed++) {
    struct facts facts = {.nodes = 3, .primary = 1, .old_primary = -1, .plans_overlaps = true};
    struct random random;
    struct aim aim;
    memset(facts.free, true, sizeof facts.free);
    random_seed(&random, seed);
    cr_assert_eq(fault_aim(catalogue_find("link-delay"), &facts, &random, &aim, NULL), 0);
    cr_assert(aim.targets[1] && !aim.targets[0] && !aim.targets[2]);
    cr_assert(aim_get(&aim, "delay_ms") >= 200 &&
              aim_get(&aim, "jitter_ms") <= aim_get(&aim, "delay_ms") / 2);
  }
}

Test(planner, different_seeds_give_different_plans) {
  size_t same = 0;
  struct planner_world world = world_new(7, 5);
  struct schedule a = schedule_new("all", 1, &world), b = schedule_new("all", 2, &world);
  for (int i = 0; i < 100; i++) {
    struct nemesis_plan x, y;
    planner_next(&a.planner, &x);
    planner_next(&b.planner, &y);
    same += x.fault == y.fault;
  }
  cr_assert_lt(same, 50);
}

/* ---- Members ---- */

static struct facts facts_with(size_t nodes, size_t initial_members) {
  struct facts facts = {.nodes = nodes, .initial_members = initial_members, .primary = -1, .old_primary = -1};
  memset(facts.free, true, sizeof facts.free);
  return facts;
}

static bool aims(const char *name, const struct facts *facts, uint64_t seed, struct aim *aim) {
  struct random random;
  random_seed(&random, seed);
  return fault_aim(catalogue_find(name), facts, &random, aim, NULL) == 0;
}

static size_t count_in(const bool *nodes) {
  size_t count = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    count += nodes[i];
  return count;
}

/* n1 was removed and n6 has joined, so halves, majorities and node numbers refer to n2 to n6. */
Test(members, non_members_are_never_targeted_or_counted) {
  struct facts facts = facts_with(6, 5);
  facts.outside[0] = facts.has_commands = true;
  for (uint64_t seed = 0; seed < 200; seed++) {
    struct aim aim;
    facts.primary = 1 + (int)(seed % 5);
    for (const struct fault_description *it = fault_list(); it->name; it++) {
      if (strcmp(it->family, "membership") == 0)
        continue;
      cr_assert(aims(it->name, &facts, seed, &aim), "%s", it->name);
      cr_assert(!aim.targets[0], "%s targets a non-member", it->name);
      for (size_t i = 0; aim.cuts && i < 6; i++)
        cr_assert(aim.hears[i] && aim.hears[i * 6] && aim.hears[i * 6 + i], "%s", it->name);
    }
    cr_assert(aims("kill-majority", &facts, seed, &aim) && count_in(aim.targets) == 3);
    cr_assert(aims("kill-all", &facts, seed, &aim) && count_in(aim.targets) == 5);
    cr_assert(aims("partition-primary", &facts, seed, &aim) && aim.targets[facts.primary]);
    cr_assert(aims("snapshot-lag", &facts, seed, &aim));
    cr_assert(aim.targets[(size_t)aim_get(&aim, "lagging_node") - 1]);
  }
}

Test(members, a_standby_does_not_count_towards_a_majority) {
  struct facts facts = facts_with(5, 5);
  facts.standby[1] = facts.standby[4] = true;
  for (uint64_t seed = 0; seed < 200; seed++) {
    struct aim aim;
    cr_assert(aims("kill-majority", &facts, seed, &aim) && count_in(aim.targets) == 2);
    cr_assert(!aim.targets[1] && !aim.targets[4]);
    cr_assert(aims("pause-minority", &facts, seed, &aim) && count_in(aim.targets) == 1);
  }
  facts.standby[2] = true;
  struct aim aim;
  cr_assert(!aims("kill-minority", &facts, 1, &aim), "two voters have no minority");
}

/* The voters that keep running must always be able to commit. */
Test(members, a_voter_that_the_others_need_is_never_removed) {
  static const char *const takers[] = {"membership-remove-one", "membership-remove-primary",
                                       "membership-replace", "membership-demote", "membership-wipe"};
  for (size_t nodes = 3; nodes <= 7; nodes++)
    for (uint64_t seed = 0; seed < 300; seed++) {
      struct random random;
      struct aim aim;
      struct facts facts = facts_with(nodes + 1, nodes);
      random_seed(&random, seed);
      facts.outside[nodes] = true;
      for (size_t i = 0; i < nodes; i++) {
        facts.free[i] = random_chance(&random, 0.7);
        facts.standby[i] = random_chance(&random, 0.2);
        if (facts.free[i] && !facts.standby[i])
          facts.primary = (int)i;
      }
      const char *name = takers[seed % ARRAY_SIZE(takers)];
      if (!aims(name, &facts, seed, &aim))
        continue;
      size_t others = 0, running = 0;
      cr_assert_eq(count_in(aim.targets), 1);
      for (size_t i = 0; i < nodes; i++)
        if (!aim.targets[i] && !facts.standby[i]) {
          others++;
          running += facts.free[i];
        }
      cr_assert(running > others / 2, "%s leaves %zu of %zu", name, running, others);
      cr_assert(facts.primary >= 0);
    }
}

Test(members, membership_faults_need_a_known_primary) {
  struct facts facts = facts_with(4, 3);
  facts.outside[3] = true;
  for (const struct fault_description *it = fault_list(); it->name; it++) {
    struct aim aim;
    struct error error = {0};
    struct random random;
    if (strcmp(it->family, "membership") != 0)
      continue;
    random_seed(&random, 1);
    cr_assert_eq(fault_aim(catalogue_find(it->name), &facts, &random, &aim, &error), ERR_UNAVAILABLE);
    cr_assert_str_eq(error.message, "no primary is known", "%s: %s", it->name, error.message);
  }
}

/* -- Multi-step injections ------------------------------------------------------------------------------- */

Test(planner, an_injection_in_progress_is_polled_and_can_fail) {
  struct planner_world world = world_new(1, 3);
  struct schedule schedule = schedule_new("membership-add", 1, &world);
  struct aim aim;
  size_t which;
  const struct facts facts = facts_of(&world);
  struct error error = {0};
  schedule_begin(&schedule, 0);
  int64_t now_ns = schedule_when(&schedule);
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_INSTALL);
  cr_assert_eq(schedule_aim(&schedule, which, &facts, &aim, &error), 0, "%s", error.message);
  schedule_began(&schedule, which, &aim, &(struct fault_observation){.primary = 0}, now_ns);
  for (int i = 0; i < 5; i++) {
    now_ns = schedule_when(&schedule);
    cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_ACT);
    cr_assert(schedule.present[which].begins);
    schedule_waits(&schedule, which, now_ns);
  }
  const int64_t duration_ns = schedule.present[0].plan.duration_ns;
  schedule_took_effect(&schedule, 0, now_ns);
  cr_assert_eq(schedule_when(&schedule), now_ns + duration_ns,
               "the duration must start when the fault takes effect");
  now_ns += duration_ns;
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_HEAL);
  schedule_ends(&schedule, which, now_ns);
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_NONE);
  now_ns = schedule_when(&schedule);
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_HEAL);
  schedule_healed(&schedule, which, now_ns);
  cr_assert_eq(schedule.present_count, 0);
  now_ns = schedule_when(&schedule);
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_INSTALL, "the next fault must follow");
  cr_assert_eq(schedule_aim(&schedule, which, &facts, &aim, &error), 0);
  schedule_began(&schedule, which, &aim, &(struct fault_observation){.primary = 0}, now_ns);
  error_set(&error, ERR_UNAVAILABLE, "there is no leader");
  schedule_failed(&schedule, 0, &error, now_ns);
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_HEAL,
               "a failed injection must be undone at once");
}

/* ---- Shapes ---- */

static struct aim shape(const char *name, size_t nodes, uint64_t seed, int primary) {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  struct facts facts = {.nodes = nodes, .primary = primary};
  struct aim aim;
  struct random random;
  struct error error = {0};
  random_seed(&random, seed);
  memset(facts.free, true, sizeof facts.free);
  cr_assert_eq(catalogue_select(name, faults, &count, NULL), 0);
  cr_assert_eq(count, 1);
  cr_assert_eq(fault_aim(faults[0], &facts, &random, &aim, &error), 0, "%s", error.message);
  for (size_t i = 0; aim.cuts && i < nodes; i++)
    cr_assert(aim.hears[i * nodes + i], "a node is cut off from itself");
  return aim;
}

static size_t count_targets(const struct aim *aim) {
  size_t count = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    count += aim->targets[i];
  return count;
}

#define EACH_CLUSTER(least)                                                                                  \
  for (size_t n = (least); n <= CLUSTER_NODES_MAX; n++)                                                      \
    for (uint64_t seed = 0; seed < 50; seed++)

/* Checks that each node receives packets from exactly the nodes on its own side. */
static void check_sides(const struct aim *aim, size_t n) {
  for (size_t a = 0; a < n; a++)
    for (size_t b = 0; b < n; b++)
      cr_assert_eq(aim->hears[a * n + b], aim->targets[a] == aim->targets[b]);
}

Test(shapes, halves_one_and_primary_are_two_sides) {
  EACH_CLUSTER(2) {
    struct aim aim = shape("partition-halves", n, seed, -1);
    cr_assert_eq(count_targets(&aim), n / 2);
    check_sides(&aim, n);
    aim = shape("partition-one", n, seed, -1);
    cr_assert_eq(count_targets(&aim), 1);
    check_sides(&aim, n);
    const size_t primary = seed % n;
    aim = shape("partition-primary", n, seed, (int)primary);
    cr_assert(count_targets(&aim) == 1 && aim.targets[primary]);
    check_sides(&aim, n);
  }
}

Test(shapes, ring_gives_each_node_a_different_majority) {
  EACH_CLUSTER(3) {
    const struct aim aim = shape("partition-ring", n, seed, -1);
    for (size_t a = 0; a < n; a++) {
      size_t heard = 0;
      for (size_t b = 0; b < n; b++)
        heard += aim.hears[a * n + b];
      cr_assert_eq(heard, n / 2 + 1);
      /* A node is in the middle of an odd-sized window, so the links are symmetric. */
      for (size_t b = 0; (n / 2 + 1) % 2 == 1 && b < n; b++)
        cr_assert_eq(aim.hears[a * n + b], aim.hears[b * n + a]);
      for (size_t b = 0; b < a; b++)
        cr_assert(memcmp(&aim.hears[a * n], &aim.hears[b * n], n) != 0, "two nodes have the same window");
    }
  }
}

Test(shapes, bridge_connects_two_halves) {
  EACH_CLUSTER(3) {
    const struct aim aim = shape("partition-bridge", n, seed, -1);
    cr_assert_eq(count_targets(&aim), 1);
    size_t bridge = 0, smaller = n;
    while (!aim.targets[bridge])
      bridge++;
    for (size_t a = 0; a < n; a++) {
      size_t heard = 0;
      for (size_t b = 0; b < n; b++) {
        heard += aim.hears[a * n + b];
        cr_assert_eq(aim.hears[a * n + b], aim.hears[b * n + a]);
        /* Two connected nodes other than the bridge have the same links. */
        if (a != bridge && b != bridge && aim.hears[a * n + b])
          cr_assert_eq(memcmp(&aim.hears[a * n], &aim.hears[b * n], n), 0);
      }
      cr_assert(a != bridge || heard == n);
      smaller = heard < smaller ? heard : smaller;
    }
    cr_assert_eq(smaller, (n - 1) / 2 + 1);
  }
}

Test(shapes, one_way_cuts_no_link_in_both_directions) {
  size_t deaf_primary = 0, mute_primary = 0, single = 0;
  EACH_CLUSTER(2) {
    const size_t primary = seed % n;
    const struct aim aim = shape("partition-one-way", n, seed, (int)primary);
    size_t cut = 0, not_heard = 0, not_hearing = 0;
    for (size_t a = 0; a < n; a++)
      for (size_t b = 0; b < n; b++) {
        cr_assert(aim.hears[a * n + b] || aim.hears[b * n + a]);
        cut += !aim.hears[a * n + b];
        not_hearing += a == primary && !aim.hears[a * n + b];
        not_heard += b == primary && !aim.hears[a * n + b];
      }
    cr_assert(cut == 1 || cut == n - 1);
    deaf_primary += not_hearing == n - 1;
    mute_primary += not_heard == n - 1;
    single += cut == 1 && n > 2;
  }
  cr_assert(deaf_primary > 40 && mute_primary > 40 && single > 40, "%zu %zu %zu", deaf_primary, mute_primary,
            single);
}

Test(shapes, process_faults_have_as_many_targets_as_their_name_says) {
  EACH_CLUSTER(3) {
    const int primary = (int)(seed % n);
    const struct {
      const char *whom;
      size_t count;
    } expected[] = {
        {"one", 1}, {"minority", (n - 1) / 2}, {"majority", n / 2 + 1}, {"all", n}, {"primary", 1}};
    for (size_t i = 0; i < ARRAY_SIZE(expected); i++)
      for (int kill = 0; kill < 2; kill++) {
        char name[32];
        snprintf(name, sizeof name, "%s-%s", kill ? "kill" : "pause", expected[i].whom);
        const struct aim aim = shape(name, n, seed, primary);
        cr_assert_eq(count_targets(&aim), expected[i].count);
        cr_assert(strcmp(expected[i].whom, "primary") != 0 || aim.targets[primary]);
      }
  }
}

Test(shapes, a_primary_that_is_down_is_not_a_target) {
  struct facts facts = {.nodes = 3, .primary = 1, .old_primary = -1, .free = {true, false, true}};
  cr_assert_eq(facts_primary(&facts), -1);
  struct error error = {0};
  struct aim aim;
  struct random random;
  random_seed(&random, 1);
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  catalogue_select("kill-primary", faults, &count, NULL);
  cr_assert_eq(fault_aim(faults[0], &facts, &random, &aim, &error), ERR_UNAVAILABLE);
  cr_assert_str_eq(error.message, "no primary is known");
  catalogue_select("kill-all", faults, &count, NULL);
  cr_assert_eq(fault_aim(faults[0], &facts, &random, &aim, &error), ERR_UNAVAILABLE);
}
