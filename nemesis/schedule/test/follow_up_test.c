/* Runs the schedule with follow-ups against a cluster that elects, rejoins and writes at fixed times. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "nemesis/schedule/schedule.h"

#define SEEDS 50
#define TICK_NS (10 * NS_PER_MS)
#define ELECTION_NS (600 * NS_PER_MS)
#define RETURN_NS (900 * NS_PER_MS)

struct scenario {
  const char *faults, *follow_ups;
  bool elects, followers_write;
};

struct tally {
  const struct fault *ordinary[400];
  size_t count;
  int after_heal, after_election, power_losses, clocks_behind, clocks_ahead;
  int64_t soonest_ns, latest_ns; /* From a heal to its follow-up */
};

static void check_follow_up(const struct schedule *schedule, const struct aim *aim, const struct aim *healed,
                            int64_t since_ns, struct tally *tally) {
  tally->power_losses += aim->fault->kind == FAULT_POWER_LOSS;
  if (aim->fault->touches & TOUCHES_CLOCKS) {
    cr_assert(schedule->present_count == 1 && schedule->present->plan.fault->kind == FAULT_PARTITION);
    cr_assert_eq(schedule->next_ns, schedule->present->installed_ns);
    for (size_t i = 0; i < 3; i++)
      cr_assert_eq(aim->targets[i] == schedule->present->aim.targets[i], aim->fault->backwards);
    cr_assert(aim_get(aim, "offset_ms") == 36e6 || aim_get(aim, "rate") == 0.01);
    ++*(aim->fault->backwards ? &tally->clocks_behind : &tally->clocks_ahead);
  } else if (schedule->present_count > 0) {
    cr_assert(faults_may_overlap(aim->fault, schedule->present->plan.fault));
    for (size_t i = 0; i < 3; i++)
      cr_assert_not(aim->targets[i] && schedule->present->aim.targets[i]);
    tally->after_election++;
  } else if (healed) {
    cr_assert_arr_eq(aim->targets, healed->targets, sizeof aim->targets);
    tally->after_heal++;
    tally->soonest_ns = since_ns < tally->soonest_ns ? since_ns : tally->soonest_ns;
    tally->latest_ns = since_ns > tally->latest_ns ? since_ns : tally->latest_ns;
  }
}

static struct tally run(struct scenario scenario, uint64_t seed) {
  struct schedule schedule = {0};
  struct facts facts = {.nodes = 3, .old_primary = -1, .free = {true, true, true}};
  struct tally tally = {.soonest_ns = NEVER};
  struct aim aim, healed = {0};
  int64_t healed_ns = 0;
  const struct schedule_options options = {.list = scenario.faults,
                                           .seed = seed,
                                           .follow_ups = scenario.follow_ups,
                                           .follow_up_scale_ns = FOLLOW_UP_SCALE_NS};
  cr_assert_eq(schedule_draw(&schedule, &options, &facts, NULL), 0);
  schedule_begin(&schedule, 0);
  for (int64_t now_ns = 0; now_ns < 120 * NS_PER_S; now_ns += TICK_NS) {
    size_t which;
    const enum schedule_turn turn = schedule_turn(&schedule, now_ns, &which);
    if (turn == TURN_INSTALL && schedule_aim(&schedule, which, &facts, &aim, NULL) == 0) {
      if (schedule.next.followed)
        check_follow_up(&schedule, &aim, scenario.elects ? NULL : &healed, now_ns - healed_ns, &tally);
      else
        tally.ordinary[tally.count++] = aim.fault;
      schedule_installed(&schedule, which, &aim, now_ns);
    } else if (turn == TURN_INSTALL) {
      schedule_skipped(&schedule, which, false, now_ns);
    } else if (turn == TURN_HEAL) {
      healed = schedule.present[which].aim;
      healed_ns = now_ns;
      schedule_healed(&schedule, which, now_ns);
      cr_assert(schedule.present_count == 0 || !schedule.present->plan.accompanies ||
                schedule.present->heal_ns <= now_ns);
    }
    if (scenario.elects && schedule.present_count > 0 && schedule.present->aim.targets[facts.primary] &&
        now_ns - schedule.present->installed_ns >= ELECTION_NS)
      schedule_note_primary(&schedule, facts.primary = (facts.primary + 1) % 3, now_ns);
    for (size_t i = 0; scenario.followers_write && i < 3; i++)
      schedule_note_write(&schedule, i, healed.targets[i] && now_ns - healed_ns < RETURN_NS ? 0 : now_ns,
                          now_ns);
  }
  return tally;
}

Test(follow_up, hits_the_same_node_soon_after_it_is_back) {
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    for (int writes = 0; writes < 2; writes++) {
      const struct tally tally = run((struct scenario){"partition-one", "kill-one", false, writes}, seed);
      const int64_t back_ns = writes ? RETURN_NS : FOLLOW_UP_SCALE_NS;
      cr_assert_geq(tally.after_heal + 1, (int)tally.count);
      cr_assert(tally.soonest_ns >= back_ns && tally.latest_ns <= back_ns + FOLLOW_UP_SCALE_NS / 4 + TICK_NS);
    }
}

Test(follow_up, a_failed_sync_gets_a_power_loss_at_once) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct tally tally =
        run((struct scenario){"disk-error-sync", "kill-one,disk-power-loss-one"}, seed);
    cr_assert_geq(tally.power_losses + 1, (int)tally.count);
    cr_assert_lt(tally.soonest_ns, FOLLOW_UP_SCALE_NS / 10);
  }
}

Test(follow_up, an_election_gets_only_faults_that_may_overlap) {
  int count = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    count += run((struct scenario){"partition-primary", "kill,partition", true}, seed).after_election;
    cr_assert_eq(run((struct scenario){"kill-primary", "kill", true}, seed).after_election, 0);
  }
  cr_expect_gt(count, SEEDS);
}

Test(follow_up, the_seed_keeps_its_other_faults) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct tally plain = run((struct scenario){"kill-one,pause-one,stop-one"}, seed),
                       followed = run((struct scenario){"kill-one,pause-one,stop-one", "kill-one"}, seed);
    cr_assert(plain.after_heal == 0 && followed.count > 5);
    cr_assert_arr_eq(followed.ordinary, plain.ordinary, followed.count * sizeof(const struct fault *));
  }
}

Test(follow_up, a_list_needs_a_fault_that_can_follow) {
  cr_expect_eq(fault_follow_ups_check("kill,clock", NULL), 0);
  cr_expect_eq(fault_follow_ups_check("kill-primary,clock-strobe", NULL), ERR_BAD_INPUT);
  cr_expect_eq(fault_follow_ups_check("kil", NULL), ERR_BAD_INPUT);
}

Test(follow_up, a_named_clock_fault_accompanies_each_partition) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct tally tally = run((struct scenario){"partition-primary", "clock", true}, seed);
    cr_assert_geq(tally.clocks_behind + tally.clocks_ahead + 1, (int)tally.count);
    cr_assert_leq(abs(tally.clocks_behind - 2 * tally.clocks_ahead), 2);
  }
  cr_expect_eq(run((struct scenario){"kill-one", "clock"}, 1).clocks_behind, 0);
  cr_expect_eq(run((struct scenario){"partition-primary", "all", true}, 1).clocks_behind, 0);
}
