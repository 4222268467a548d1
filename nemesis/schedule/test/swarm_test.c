/* Tests that a swarm plans only faults that can be injected, and always at least one. */
#include <criterion/criterion.h>

#include "nemesis/schedule/schedule.h"

#define SEEDS 10000
#define TURNS 12

/* What a cluster of etcd can have. That it ignores injected clocks shows only once it runs. */
#define OF_ETCD                                                                                              \
  (CAPABILITY_BIT(CAN_FILTER) | CAPABILITY_BIT(CAN_SHAPE) | CAPABILITY_BIT(CAN_DISK) |                       \
   CAPABILITY_BIT(CAN_CLOCK) | CAPABILITY_BIT(CAN_LIMIT) | CAPABILITY_BIT(CAN_TRANSFER))

/* As in a run, the cluster gets only the capabilities that the list needs. */
static struct facts cluster_for(const char *list, uint64_t seed, size_t nodes, unsigned possible) {
  struct facts facts = {.nodes = nodes};
  const unsigned prepared = possible & fault_list_needs(list, seed);
  for (int i = 0; i < CAPABILITIES; i++)
    facts.lacks[i] = prepared & CAPABILITY_BIT(i) ? NULL : "lacking";
  return facts;
}

static void expect_injectable(struct schedule *schedule, const struct facts *facts, uint64_t seed) {
  for (int turn = 0; turn < TURNS; turn++) {
    if (!schedule->has_next || fault_unsuitable(schedule->next.fault, facts, NULL))
      cr_assert_fail("%s, %zu nodes, seed %d: %s", schedule->list, facts->nodes, (int)seed,
                     schedule->has_next ? schedule->next.fault->description.name : "no fault");
    schedule_skipped(schedule, WHICH_DRAWN, false, 0);
  }
}

static void expect_faults(const char *list, size_t nodes, unsigned possible) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct schedule schedule = {0};
    struct facts facts = cluster_for(list, seed, nodes, possible);
    schedule_draw(&schedule, &(struct schedule_options){.list = list, .seed = seed}, &facts, NULL);
    schedule_begin(&schedule, 0);
    expect_injectable(&schedule, &facts, seed);
    facts.lacks[CAN_CLOCK] = "ignored";
    schedule_note_lack(&schedule, CAN_CLOCK, &facts);
    schedule_skipped(&schedule, WHICH_DRAWN, false, 0);
    expect_injectable(&schedule, &facts, seed);
  }
}

Test(swarm, every_seed_has_faults_for_etcd) {
  expect_faults("swarm", 1, OF_ETCD);
  expect_faults("swarm", 3, OF_ETCD);
}

Test(swarm, every_seed_has_faults_for_a_cluster_without_capabilities) {
  expect_faults("swarm", 1, 0);
}

Test(swarm, the_cluster_is_prepared_for_the_only_possible_family) {
  expect_faults("disk,clock,snapshot,partition,swarm", 1, OF_ETCD);
}

Test(swarm, a_list_without_swarm_keeps_its_faults) {
  struct schedule schedule = {0};
  const struct facts facts = {.nodes = 3};
  cr_assert_eq(schedule_draw(&schedule, &(struct schedule_options){.list = "clock"}, &facts, NULL), 0);
  schedule_note_lack(&schedule, CAN_CLOCK, &facts);
  schedule_begin(&schedule, 0);
  cr_assert(schedule.has_next);
}
