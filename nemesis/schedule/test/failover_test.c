/* Runs the schedule against a cluster that replaces its primary after a fixed timeout. */
#include <criterion/criterion.h>

#include "nemesis/schedule/schedule.h"

#define SEEDS 100
#define PLANNED_MAX_NS (DURATION_DEFAULT_NS * 3 / 2)
#define TICK_NS (50 * NS_PER_MS)

struct scenario {
  const char *faults;
  size_t nodes;
  int seconds;
  int64_t timeout_ns; /* A kill is noticed at once. */
  bool is_fixed, holds_all;
  bool writes_alone; /* The primary acknowledges writes while it is isolated. */
};

struct tally {
  int timeouts, long_faults, faults;
  int64_t longest_ns;
};

static void take_turn(struct schedule *schedule, const struct facts *facts, int64_t now_ns,
                      struct tally *tally) {
  size_t which;
  struct aim aim;
  const enum schedule_turn turn = schedule_turn(schedule, now_ns, &which);
  if (turn == TURN_INSTALL && schedule_aim(schedule, which, facts, &aim, NULL) == 0) {
    schedule_installed(schedule, which, &aim, now_ns);
    tally->faults++;
  } else if (turn == TURN_INSTALL) {
    schedule_skipped(schedule, which, false, now_ns);
  } else if (turn == TURN_ACT) {
    schedule_act_done(schedule, which, true, now_ns);
  } else if (turn == TURN_HEAL) {
    const int64_t lasted_ns = now_ns - schedule->present[which].installed_ns;
    tally->long_faults += lasted_ns > PLANNED_MAX_NS + 2 * TICK_NS;
    if (lasted_ns > tally->longest_ns)
      tally->longest_ns = lasted_ns;
    schedule_healed(schedule, which, now_ns);
  }
}

static struct tally run(struct scenario scenario, uint64_t seed) {
  struct schedule schedule = {0};
  struct facts facts = {.nodes = scenario.nodes, .old_primary = -1, .free = {true, true, true}};
  struct tally tally = {0};
  const struct schedule_options options = {.list = scenario.faults,
                                           .seed = seed,
                                           .failover_wait_ns = scenario.is_fixed ? 0 : FAILOVER_WAIT_MAX_NS,
                                           .until_failover_ns = scenario.holds_all ? 20 * NS_PER_S : 0,
                                           .hold_isolated_ns = scenario.is_fixed ? 0 : FAILOVER_WAIT_MAX_NS};
  cr_assert_eq(schedule_draw(&schedule, &options, &facts, NULL), 0);
  schedule_begin(&schedule, 0);
  for (int64_t now_ns = 0; now_ns < scenario.seconds * NS_PER_S; now_ns += TICK_NS) {
    take_turn(&schedule, &facts, now_ns, &tally);
    if (scenario.writes_alone)
      schedule_note_write(&schedule, (size_t)facts.primary, now_ns, now_ns);
    for (const struct present *at = schedule.present; at < schedule.present + schedule.present_count; at++) {
      const bool is_kill = at->plan.fault->kind == FAULT_KILL;
      const int next = (facts.primary + 1) % (int)facts.nodes;
      if (!at->aim.targets[facts.primary] || at->aim.targets[next] ||
          (!is_kill && now_ns - at->installed_ns < scenario.timeout_ns))
        continue;
      facts.primary = next;
      tally.timeouts += !is_kill;
      schedule_note_primary(&schedule, next, now_ns);
    }
  }
  return tally;
}

Test(failover, faults_outlast_a_long_election_timeout_and_end_soon_after_it) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct tally tally = run((struct scenario){"partition", 3, 90, 11 * NS_PER_S}, seed);
    cr_assert_geq(tally.timeouts, 2, "seed %d", (int)seed);
    cr_assert_leq(tally.longest_ns, 11 * NS_PER_S + PLANNED_MAX_NS + 2 * TICK_NS);
  }
}

Test(failover, one_after_a_kill_does_not_count_for_pauses) {
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    cr_assert_gt(run((struct scenario){"kill-primary,pause-primary", 3, 90, 11 * NS_PER_S}, seed).timeouts,
                 0);
}

Test(failover, faults_keep_their_duration_if_waiting_is_forbidden_needless_or_useless) {
  static const struct scenario scenarios[] = {{"partition", 3, 90, 11 * NS_PER_S, .is_fixed = true},
                                              {"partition", 3, 90, NS_PER_S},
                                              {"pause", 1, 90, NEVER},
                                              {"pause-all,pause-majority,partition-ring", 3, 90, NEVER}};
  for (size_t i = 0; i < ARRAY_SIZE(scenarios); i++)
    for (uint64_t seed = 0; seed < SEEDS; seed++)
      cr_assert_eq(run(scenarios[i], seed).long_faults, 0, "scenario %zu, seed %d", i, (int)seed);
}

Test(failover, the_search_ends_if_the_primary_is_never_replaced) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct tally tally = run((struct scenario){"partition", 3, 900, NEVER}, seed);
    cr_assert_eq(tally.longest_ns, FAILOVER_WAIT_MAX_NS);
    cr_assert_leq(tally.long_faults, 3);
  }
}

Test(failover, the_first_fault_is_held_on_request_or_if_the_isolated_primary_writes) {
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    for (int way = 0; way < 3; way++) {
      const struct tally tally = run((struct scenario){"partition-primary", 3, 20, 18 * NS_PER_S,
                                                       .holds_all = way == 1, .writes_alone = way == 2},
                                     seed);
      cr_assert_eq(tally.timeouts, way > 0);
    }
}
