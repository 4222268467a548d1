/* Tests fault selection, targets and parameters. nemesis/test/table/ checks that faults take effect. */
#include <criterion/criterion.h>
#include <math.h>
#include <string.h>

#include "nemesis/schedule/fault.h"

#define SEEDS 400

static struct aim aim_of(const char *name, size_t nodes, int primary, uint64_t seed) {
  const struct fault *fault = catalogue_find(name);
  struct facts facts = {.nodes = nodes, .primary = primary, .old_primary = -1};
  struct random random;
  struct aim aim;
  struct error error = {0};
  random_seed(&random, seed);
  for (size_t i = 0; i < nodes; i++)
    facts.free[i] = true;
  cr_assert(fault, "%s", name);
  cr_assert_eq(fault_aim(fault, &facts, &random, &aim, &error), 0, "%s", error.message);
  return aim;
}

static size_t count_shaped(const struct aim *aim, size_t nodes) {
  size_t count = 0;
  for (size_t i = 0; i < nodes * nodes; i++)
    count += aim->shaped[i];
  return count;
}

static bool is_at_clients(const struct fault *fault) {
  return fault->needs & CAPABILITY_BIT(CAN_SHAPE_CLIENTS);
}

Test(link_faults, some_links_are_shaped_but_never_from_a_node_to_itself) {
  for (size_t i = 0; i < link_faults.count; i++)
    for (size_t nodes = 2; nodes <= 5 && !is_at_clients(&link_faults.faults[i]); nodes++)
      for (uint64_t seed = 0; seed < SEEDS; seed++) {
        const char *name = link_faults.faults[i].description.name;
        const struct aim aim = aim_of(name, nodes, (int)(seed % nodes), seed);
        cr_assert(aim.shapes && !aim.cuts && count_shaped(&aim, nodes) > 0, "%s", name);
        for (size_t a = 0; a < nodes; a++) {
          cr_assert_not(aim.shaped[a * nodes + a]);
          for (size_t b = 0; b < nodes; b++)
            cr_assert(!aim.shaped[a * nodes + b] || aim.targets[a] || aim.targets[b], "%s", name);
        }
        const struct aim again = aim_of(name, nodes, (int)(seed % nodes), seed);
        cr_assert_eq(memcmp(aim.shaped, again.shaped, sizeof aim.shaped), 0);
        for (size_t k = 0; k < aim.number_count; k++)
          cr_assert_eq(aim.numbers[k].value, again.numbers[k].value);
      }
}

Test(link_faults, the_primary_is_targeted_often_and_every_pattern_occurs) {
  size_t at_primary = 0, everywhere = 0, one_way = 0, both_ways = 0, scattered = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct aim aim = aim_of("link-loss", 5, 2, seed);
    const size_t shaped = count_shaped(&aim, 5);
    size_t targets = 0;
    for (size_t i = 0; i < 5; i++)
      targets += aim.targets[i];
    everywhere += shaped == 20;
    at_primary += targets == 1 && aim.targets[2];
    one_way += targets == 1 && shaped == 4;
    both_ways += targets == 1 && shaped == 8;
    scattered += targets > 1 && shaped < 20;
  }
  cr_assert(at_primary > SEEDS * 2 / 5 && at_primary < SEEDS * 7 / 10, "%zu", at_primary);
  cr_assert(everywhere > 20 && scattered > 20 && both_ways > 50 && one_way > 100,
            "%zu everywhere, %zu scattered, %zu both ways, %zu one way", everywhere, scattered, both_ways,
            one_way);
}

static void expect_range(const char *fault, const char *number, double least, double most) {
  double lowest = 1e9, highest = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct aim aim = aim_of(fault, 3, -1, seed);
    const double value = aim_get(&aim, number);
    cr_assert(value >= least * 0.99 && value <= most * 1.01, "%s: %s is %g", fault, number, value);
    lowest = value < lowest ? value : lowest;
    highest = value > highest ? value : highest;
  }
  cr_assert(lowest < least + (most - least) / 4 && highest > least + (most - least) / 2, "%s: %s is %g to %g",
            fault, number, lowest, highest);
}

Test(link_faults, parameters_cover_their_whole_range) {
  expect_range("link-delay", "delay_ms", 5, 1500);
  expect_range("link-delay", "jitter_ms", 0, 1500);
  expect_range("link-loss", "loss_percent", 1, 40);
  expect_range("link-duplicate", "duplicate_percent", 5, 80);
  expect_range("link-reorder", "reorder_percent", 10, 80);
  expect_range("link-corrupt", "corrupt_percent", 1, 30);
  expect_range("link-rate", "rate_kb_per_s", 2, 1000);
  expect_range("link-flap", "down_ms", 100, 600);
}

Test(link_faults, one_node_has_links_only_to_its_clients) {
  const struct facts alone = {.nodes = 1, .primary = 0, .old_primary = -1, .free = {true}};
  for (size_t i = 0; i < link_faults.count; i++)
    cr_assert_neq(fault_unsuitable(&link_faults.faults[i], &alone, NULL),
                  is_at_clients(&link_faults.faults[i]));
}

Test(clock_faults, targets_and_offsets_cover_their_whole_range) {
  const struct facts facts = {
      .nodes = 5, .primary = 2, .old_primary = -1, .free = {true, true, true, true, true}};
  const struct fault *fault = catalogue_find("clock-jump-back");
  size_t sizes[6] = {0}, primary_alone = 0, others = 0;
  double least = INFINITY, most = 0;
  for (uint64_t seed = 0; seed < 400; seed++) {
    struct random random;
    struct aim aim;
    random_seed(&random, seed);
    cr_assert_eq(fault_aim(fault, &facts, &random, &aim, NULL), 0);
    size_t count = 0;
    for (size_t i = 0; i < facts.nodes; i++)
      count += aim.targets[i];
    sizes[count]++;
    primary_alone += count == 1 && aim.targets[2];
    others += count == 4 && !aim.targets[2];
    least = fmin(least, aim_get(&aim, "offset_ms"));
    most = fmax(most, aim_get(&aim, "offset_ms"));
  }
  cr_expect(sizes[0] == 0 && sizes[2] > 10 && sizes[3] == 0);
  cr_expect(sizes[4] == others && others > 10 && sizes[5] > 10);
  cr_expect(primary_alone > 150);
  cr_expect(least >= 10 && least < 20 && most > 18e6 && most <= 36e6, "%g to %g ms", least, most);
}

Test(disk_faults, power_loss_may_overlap_slow_disks_but_not_failing_ones) {
  const struct aim loss = aim_of("disk-power-loss-all", 3, 0, 1);
  const struct aim slow = aim_of("disk-slow-all", 3, 0, 1);
  cr_assert_not(fault_conflicts(loss.fault, &loss, slow.fault, &slow));
  for (const char *const *name =
           (const char *const[]){"disk-error-sync", "disk-error-once", "disk-full-all", NULL};
       *name; name++) {
    const struct aim fails = aim_of(*name, 3, 0, 1);
    cr_assert(fault_conflicts(loss.fault, &loss, fails.fault, &fails), "%s", *name);
    cr_assert(fault_conflicts(slow.fault, &slow, fails.fault, &fails), "%s", *name);
  }
}

/* ---- Selection by name ---- */

Test(catalogue, all_omits_the_faults_that_must_be_named) {
  const struct fault *faults[FAULTS_MAX];
  size_t count, every = 0;
  for (const struct fault_description *fault = fault_list(); fault->name; fault++)
    every++;
  catalogue_select("all", faults, &count, NULL);
  for (size_t i = 0; i < count; i++)
    cr_assert(!faults[i]->named_only, "%s", faults[i]->description.name);
  const size_t usual = count;
  catalogue_select("zookeeper,store,command,crash-point,upgrade", faults, &count, NULL);
  cr_assert(count > 0 && usual + count == every, "%zu and %zu of %zu", usual, count, every);
}

Test(catalogue, lists_select_by_name_and_family) {
  struct error error = {0};
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  cr_assert_eq(catalogue_select("kill, partition-ring,kill-all", faults, &count, &error), 0, "%s",
               error.message);
  cr_assert_eq(count, 6);
  cr_assert_str_eq(faults[0]->description.name, "partition-ring");
  cr_assert_eq(fault_list_check("all", &error), 0);
  cr_assert_eq(fault_list_check("none", &error), 0);
  const char *const wrong[] = {"", "partitions", "kill,", "kill,clocks", "Kill"};
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
    cr_assert_eq(fault_list_check(wrong[i], &error), ERR_BAD_INPUT, "'%s'", wrong[i]);
    cr_assert(strstr(error.message, ", partition, pause, kill") &&
                  strstr(error.message, "assay nemesis list"),
              "%s", error.message);
  }
}

Test(upgrade, takes_each_node_once_and_the_primary_last) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const size_t nodes = 1 + seed % 5;
    struct facts facts = {.nodes = nodes, .primary = (int)(seed / 5 % nodes), .old_primary = -1};
    struct random random;
    struct aim aim;
    random_seed(&random, seed);
    for (size_t i = 0; i < nodes; i++) {
      facts.free[i] = true;
      facts.upgrade[i] = UPGRADE_DUE;
    }
    cr_assert_eq(fault_aim(catalogue_find("old-build"), &facts, &random, &aim, NULL), ERR_UNAVAILABLE);
    for (size_t left = nodes; left > 0; left--) {
      cr_assert_eq(fault_aim(catalogue_find(UPGRADE), &facts, &random, &aim, NULL), 0);
      const size_t node = (size_t)((bool *)memchr(aim.targets, true, nodes) - aim.targets);
      cr_assert_eq(facts.upgrade[node], UPGRADE_DUE);
      cr_assert_eq((int)node == facts.primary, left == 1);
      aim.fault = catalogue_find("membership-wipe");
      cr_assert_eq(aim_check_effect(&aim, &facts, NULL) != 0, left == 1);
      facts.upgrade[node] = UPGRADE_DONE;
      cr_assert_eq(fault_aim(catalogue_find("old-build"), &facts, &random, &aim, NULL), 0);
      cr_assert_eq(facts.upgrade[(bool *)memchr(aim.targets, true, nodes) - aim.targets], UPGRADE_DONE);
    }
    cr_assert_eq(fault_aim(catalogue_find(UPGRADE), &facts, &random, &aim, NULL), ERR_UNAVAILABLE);
  }
}
