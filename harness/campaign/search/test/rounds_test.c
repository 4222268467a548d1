/* Plans rounds, plays them as planned, and compares the coverage with a count by brute force. */
#include <criterion/criterion.h>

#include "harness/campaign/search/rounds/plans.h"
#include "harness/common/document.h"

static struct round_coverage coverage, other;

static void tear_down(void) {
  round_coverage_free(&coverage);
  round_coverage_free(&other);
}

TestSuite(rounds, .fini = tear_down);

static struct round_space space_of(const char *faults, size_t nodes, bool has_primary) {
  const struct facts facts = {.nodes = nodes, .leaderless = !has_primary};
  return (struct round_space){round_limits_of(faults, "", &facts),
                              1u << round_setting_of_size(nodes) | 1u << SETTING_HIGH_LOAD |
                                  1u << SETTING_NOTHING_SLOW,
                              has_primary, true};
}

static void play(struct round_coverage *into, const struct round_space *space, uint64_t seed) {
  struct round_plan plan = {0};
  struct random random;
  random_seed(&random, seed);
  round_plan_extend(&plan, 20, space, into, &random);
  round_coverage_reserve(into, space->settings, &plan);
  json_t *rows = json_array(), *result = json_pack("{s:o}", "rounds", rows);
  for (size_t i = 0; i < plan.count; i++) {
    struct bytes text = {0};
    cr_assert(round_space_has(space, &plan.rounds[i]));
    round_append(&plan.rounds[i], &text);
    json_array_append_new(rows, json_pack("{s:s, s:i}", "round", (const char *)text.data, "for_ms", 500));
    bytes_free(&text);
  }
  round_coverage_record(into, space->settings, result);
  json_decref(result);
}

static const struct {
  const char *faults;
  size_t nodes;
  bool has_primary;
} cases[] = {{"partition,pause,disk-power-loss-one", 3, false},
             {"survivable,crash-point", 1, true},
             {"kill-all", 3, true},
             {"partition,kill-one", 5, true},
             {"survivable,crash-point", 3, true}};

Test(rounds, the_possible_pairs_are_those_of_all_sequences_of_two) {
  for (size_t i = 0; i + 1 < ARRAY_SIZE(cases); i++) {
    const struct round_space space = space_of(cases[i].faults, cases[i].nodes, cases[i].has_primary);
    struct pairs counted = {0};
    struct round before, round;
    other.tried = (struct combinations){0};
    pairs_add_space(&counted, &space);
    for (size_t first = 0; round_space_next(&space, &first, &before);)
      for (size_t second = 0; round_space_next(&space, &second, &round);)
        if (round_space_may_follow(&space, &before, &round))
          combinations_add(&other.tried, round_values(space.settings, &before, &round));
    cr_expect_arr_eq(&counted, &other.tried.pairs, sizeof counted, "case %zu", i);
  }
}

Test(rounds, a_long_search_covers_every_pair) {
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const struct round_space space = space_of(cases[i].faults, cases[i].nodes, cases[i].has_primary);
    struct pairs possible = {0};
    pairs_add_space(&possible, &space);
    round_coverage_free(&coverage);
    coverage = (struct round_coverage){0};
    uint64_t runs = 0;
    while (pairs_count(&coverage.covered.pairs, NULL) < pairs_count(&coverage.covered.pairs, &possible)) {
      cr_assert_lt(runs, 80, "case %zu has %ld of %ld", i, pairs_count(&coverage.covered.pairs, NULL),
                   pairs_count(&possible, NULL));
      play(&coverage, &space, runs++);
    }
    cr_expect_eq(pairs_count(&coverage.covered.pairs, NULL), pairs_count(&possible, NULL), "case %zu", i);
  }
}

Test(rounds, a_summary_restores_the_coverage_or_only_guides) {
  const struct round_space space = space_of("survivable", 5, true);
  for (uint64_t seed = 0; seed < 5; seed++)
    play(&coverage, &space, seed);
  json_t *member = round_coverage_json(&coverage, NULL);
  round_coverage_absorb(&other, member, false);
  cr_expect(other.played == 0 && pairs_count(&other.covered.pairs, NULL) == 0);
  cr_expect_arr_eq(&other.tried, &coverage.covered, sizeof other.tried);
  round_coverage_absorb(&other, member, true);
  cr_expect_arr_eq(&other.covered, &coverage.covered, sizeof other.covered);
  cr_expect_eq(other.played, 100);
  json_decref(member);
}

Test(rounds, each_pair_belongs_to_one_shard) {
  struct pairs foreign[3] = {0}, all = {0};
  for (int64_t shard = 1; shard <= 3; shard++)
    pairs_add_foreign(&foreign[shard - 1], shard, 3);
  for (size_t i = 0; i < ROUND_VALUES; i++) {
    all.with[i] = foreign[0].with[i] | foreign[1].with[i];
    cr_assert_eq(foreign[0].with[i] & foreign[1].with[i] & foreign[2].with[i], 0);
    cr_assert_eq(foreign[0].with[i] ^ foreign[1].with[i] ^ foreign[2].with[i], 0);
  }
  cr_expect_gt(2 * pairs_count(&foreign[0], NULL), pairs_count(&all, NULL));
}

Test(rounds, a_round_whose_event_did_not_come_covers_no_end) {
  const unsigned settings = space_of("survivable", 3, true).settings;
  json_t *result =
      json_pack("{s:[{s:s, s:i}], s:i}", "rounds", "round", "leader:pause:8s", "for_ms", 8000, "speed", 2);
  round_coverage_record(&coverage, settings, result);
  cr_expect_str_eq(json_string_value(json_array_get(coverage.records, 0)),
                   "leader pause +none few-nodes high-load nothing-slow");
  cr_expect_eq(coverage.longest_absence_ms, 16000);
  json_decref(result);
}
