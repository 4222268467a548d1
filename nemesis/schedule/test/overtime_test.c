/* Runs the schedule for a short time, and then its overtime, against clusters of several kinds. */
#include <criterion/criterion.h>
#include <string.h>

#include "nemesis/schedule/overtime.h"

#define SEEDS 100
#define TICK_NS (50 * NS_PER_MS)
#define LIMIT_NS FAILOVER_WAIT_MAX_NS

enum writers {
  NO_WRITER_IS_CUT_OFF, /* A node needs a majority. */
  ONLY_N1_WRITES,       /* Until `failover_ns` into a partition; then n2 does too. */
  ALL_WRITE,
};

struct scenario {
  const char *faults;
  int64_t time_ns;
  const char *idle; /* The family that never has an effect, or NULL */
  enum writers writers;
  int64_t failover_ns;
  int64_t duration_ns;
};

struct outcome {
  int64_t ended_ns;
  size_t unmet;
  int idle_faults, failovers, waits_in_vain;
};

struct world {
  struct scenario scenario;
  struct facts facts;
  struct schedule schedule;
  struct overtime overtime;
  struct outcome outcome;
};

static void heal(struct world *world, size_t which, int64_t now_ns) {
  const struct present *present = &world->schedule.present[which];
  if (strcmp(present->plan.fault->description.family, world->scenario.idle ?: "") == 0)
    world->outcome.idle_faults++;
  else
    overtime_note_effect(&world->overtime, &present->aim);
  world->outcome.failovers += present->has_isolated_writer && present->has_failed_over;
  world->outcome.waits_in_vain += present_has_waited_in_vain(present, &world->schedule.failover, now_ns);
  schedule_healed(&world->schedule, which, now_ns);
}

static void take_turn(struct world *world, int64_t now_ns) {
  struct schedule *schedule = &world->schedule;
  size_t which;
  struct aim aim;
  const enum schedule_turn turn = schedule_turn(schedule, now_ns, &which);
  if (turn == TURN_INSTALL && schedule_aim(schedule, which, &world->facts, &aim, NULL) == 0)
    schedule_installed(schedule, which, &aim, now_ns);
  else if (turn == TURN_INSTALL)
    schedule_skipped(schedule, which, false, now_ns);
  else if (turn == TURN_ACT)
    schedule_act_done(schedule, which, true, now_ns);
  else if (turn == TURN_HEAL)
    heal(world, which, now_ns);
}

static bool acknowledges(const struct world *world, size_t node, int64_t now_ns) {
  const struct present *partition = NULL;
  for (size_t i = 0; i < world->schedule.present_count; i++)
    if (world->schedule.present[i].aim.cuts)
      partition = &world->schedule.present[i];
  if (!partition || world->scenario.writers == ALL_WRITE)
    return true;
  const unsigned side = failover_side_of(&partition->aim, 3, node);
  if (world->scenario.writers == NO_WRITER_IS_CUT_OFF)
    return __builtin_popcount(side) > 1;
  return (side & 1) || (node == 1 && now_ns - partition->installed_ns > world->scenario.failover_ns);
}

static struct outcome run(struct scenario scenario, uint64_t seed) {
  struct world *world = xcalloc(1, sizeof *world);
  world->scenario = scenario;
  world->facts = (struct facts){
      .nodes = 3, .leaderless = true, .primary = -1, .old_primary = -1, .free = {true, true, true}};
  const struct schedule_options options = {.list = scenario.faults,
                                           .seed = seed,
                                           .duration_ns = scenario.duration_ns,
                                           .hold_isolated_ns = LIMIT_NS};
  cr_assert_eq(schedule_draw(&world->schedule, &options, &world->facts, NULL), 0);
  overtime_init(&world->overtime, scenario.faults, scenario.faults, &world->facts, DURATION_DEFAULT_NS);
  schedule_begin(&world->schedule, 0);
  char reason[100];
  int64_t now_ns = 0;
  for (;; now_ns += TICK_NS) {
    cr_assert_lt(now_ns, scenario.time_ns + 3 * LIMIT_NS, "seed %d never ends", (int)seed);
    if (now_ns >= scenario.time_ns && !world->schedule.is_closed)
      overtime_begin(&world->overtime, &world->schedule, now_ns);
    if (world->schedule.is_closed &&
        !overtime_continue(&world->overtime, &world->schedule, now_ns, reason, sizeof reason))
      break;
    take_turn(world, now_ns);
    for (size_t node = 0; node < 3; node++)
      if (acknowledges(world, node, now_ns))
        schedule_note_write(&world->schedule, node, now_ns, now_ns);
  }
  struct outcome outcome = world->outcome;
  outcome.ended_ns = now_ns;
  for (size_t i = 0; i < world->overtime.count; i++)
    outcome.unmet += !world->overtime.demands[i].is_met;
  overtime_free(&world->overtime);
  free(world);
  return outcome;
}

Test(overtime, every_name_takes_effect_however_short_the_time) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct outcome outcome =
        run((struct scenario){"partition,pause,kill-all,kill-one,disk-power-loss-all", NS_PER_S}, seed);
    cr_assert_eq(outcome.unmet, 0, "seed %d", (int)seed);
    cr_assert_leq(outcome.ended_ns, 20 * NS_PER_S, "seed %d", (int)seed);
  }
}

Test(overtime, a_run_that_has_done_what_was_asked_ends_on_time) {
  for (enum writers writers = NO_WRITER_IS_CUT_OFF; writers <= ALL_WRITE; writers += ALL_WRITE)
    for (uint64_t seed = 0; seed < SEEDS; seed++)
      cr_assert_leq(
          run((struct scenario){"partition,pause,kill", 30 * NS_PER_S, .writers = writers}, seed).ended_ns,
          30 * NS_PER_S + (writers == ALL_WRITE ? DURATION_DEFAULT_NS + TICK_NS : 0));
}

Test(overtime, a_fault_without_effect_gets_a_bounded_number_of_tries) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct outcome outcome = run((struct scenario){"pause,disk-power-loss-all", TICK_NS, "disk"}, seed);
    cr_assert_eq(outcome.unmet, 1);
    cr_assert_eq(outcome.idle_faults, DEMAND_TRIES);
  }
}

Test(overtime, a_fault_that_is_longer_than_the_run_still_ends_with_it) {
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    cr_assert_leq(
        run((struct scenario){"pause", 10 * NS_PER_S, .duration_ns = 3600 * NS_PER_S}, seed).ended_ns,
        10 * NS_PER_S + TICK_NS);
}

Test(overtime, an_isolated_writer_is_held_until_a_slow_failover_although_no_leader_is_known) {
  int runs_with_failover = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct outcome outcome = run(
        (struct scenario){"partition-one,kill", 20 * NS_PER_S, NULL, ONLY_N1_WRITES, 40 * NS_PER_S}, seed);
    cr_assert_eq(outcome.waits_in_vain + (int)outcome.unmet, 0);
    cr_assert_eq(outcome.failovers > 0, outcome.ended_ns > 40 * NS_PER_S, "seed %d: %d failovers in %.2f s",
                 (int)seed, outcome.failovers, (double)outcome.ended_ns / 1e9);
    runs_with_failover += outcome.failovers > 0;
  }
  cr_expect_gt(runs_with_failover, SEEDS / 3);
}

Test(overtime, a_system_without_failover_is_held_only_once) {
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    cr_assert_eq(run((struct scenario){"partition-one", 300 * NS_PER_S, NULL, ONLY_N1_WRITES, NEVER}, seed)
                     .waits_in_vain,
                 1);
}
