#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdlib.h>

#include "harness/judge/statistics.h"

static void add(struct history *history, enum operation_kind kind, enum outcome outcome, int64_t from_ns,
                int64_t to_ns) {
  const struct arguments arguments = {.kind = kind, .path = text_of("/a")};
  static const enum answer_code codes[] = {
      [OUTCOME_OK] = ANSWER_OK, [OUTCOME_FAIL] = ANSWER_NOT_FOUND, [OUTCOME_INFO] = ANSWER_TIMEOUT};
  const struct answer answer = {.code = codes[outcome]};
  const size_t position =
      history_invoke(history, (int64_t)history->count, history->count + 1, &arguments, from_ns);
  history_complete(history, position, outcome, &answer, to_ns);
}

Test(statistics, counts_and_latencies_by_operation) {
  struct history *history = history_new();
  struct timeline timeline = {0};
  struct statistics statistics;
  for (int64_t i = 0; i < 100; i++)
    add(history, OPERATION_STAT, OUTCOME_OK, 1000 * i, 1000 * i + i + 1);
  add(history, OPERATION_MKDIR, OUTCOME_FAIL, 200000, 200010);
  add(history, OPERATION_MKDIR, OUTCOME_INFO, 200020, 200030);
  statistics_make(history, &timeline, &statistics);
  cr_expect_eq(statistics.operations, 102);
  cr_expect_eq(statistics.ok, 100);
  cr_expect_eq(statistics.fail, 1);
  cr_expect_eq(statistics.info, 1);
  cr_assert_eq(statistics.kind_count, 2);
  cr_expect_str_eq(statistics.kinds[0].name.data, "stat");
  cr_expect_eq(statistics.kinds[0].p50_ns, 51);
  cr_expect_eq(statistics.kinds[0].p99_ns, 100);
  cr_expect_eq(statistics.kinds[0].max_ns, 100);
  cr_expect_str_eq(statistics.kinds[1].name.data, "mkdir");
  cr_expect_eq(statistics.kinds[1].max_ns, 0);
  statistics_free(&statistics);
  history_free(history);
}

/* This happens when a run is drained before its first operation. */
Test(statistics, a_gap_never_starts_before_the_first_operation) {
  struct history *history = history_new();
  const struct timeline timeline = {.drained_ns = 4000};
  struct statistics statistics;
  add(history, OPERATION_STAT, OUTCOME_INFO, 5000, 6000);
  statistics_make(history, &timeline, &statistics);
  cr_expect_eq(statistics.longest_gap_ns, 0);
  cr_expect_eq(statistics.longest_gap_at_ns, 5000);
  statistics_free(&statistics);
  history_free(history);
}

/* Brute-force versions of the longest gap and the longest recovery, which examine every moment. */
static int64_t slow_gap(const struct history *history, int64_t end_ns) {
  int64_t longest = 0, since = history->operations[0].invoke_time_ns;
  for (int64_t now = since; now <= end_ns; now++)
    for (size_t i = 0; i < history->count; i++)
      if ((history->operations[i].outcome == OUTCOME_OK && history->operations[i].complete_time_ns == now) ||
          now == end_ns) {
        longest = now - since > longest ? now - since : longest;
        since = now;
      }
  return longest;
}

static int64_t slow_recovery(const struct history *history, const struct timeline *timeline) {
  int64_t longest = 0;
  for (size_t f = 0; f < timeline->fault_count; f++) {
    if (timeline->faults[f].healed_ns == 0)
      continue;
    int64_t first = history->operations[history->count - 1].complete_time_ns;
    for (size_t i = 0; i < history->count; i++) {
      const struct operation *operation = &history->operations[i];
      if (operation->outcome == OUTCOME_OK && operation->complete_time_ns >= timeline->faults[f].healed_ns &&
          operation->complete_time_ns < first)
        first = operation->complete_time_ns;
    }
    if (first - timeline->faults[f].healed_ns > longest)
      longest = first - timeline->faults[f].healed_ns;
  }
  return longest;
}

Test(statistics, gaps_and_recoveries_agree_with_a_slow_search) {
  struct random random;
  random_seed(&random, 11);
  for (int round = 0; round < 300; round++) {
    struct history *history = history_new();
    const int64_t begin = 1 + random_between(&random, 0, 5);
    int64_t now = begin, end = now;
    const int64_t count = random_between(&random, 1, 12);
    for (int64_t i = 0; i < count; i++) {
      const int64_t from = now;
      now += random_between(&random, 1, 15);
      add(history, OPERATION_STAT, (enum outcome)random_below(&random, 3), from, now);
      end = now;
      now += random_between(&random, 0, 5);
    }
    struct timeline_fault faults[3] = {0};
    struct timeline timeline = {.faults = faults, .fault_count = 3};
    for (size_t f = 0; f < 3; f++)
      faults[f].healed_ns = random_chance(&random, 0.3) ? 0 : random_between(&random, 1, end + 5);
    timeline.drained_ns = random_chance(&random, 0.3) ? 0 : random_between(&random, begin, end + 5);
    const int64_t asked_until =
        timeline.drained_ns != 0 && timeline.drained_ns < end ? timeline.drained_ns : end;
    struct statistics statistics;
    statistics_make(history, &timeline, &statistics);
    cr_expect_eq(statistics.longest_gap_ns, slow_gap(history, asked_until), "round %d", round);
    cr_expect_eq(statistics.longest_recovery_ns, slow_recovery(history, &timeline), "round %d", round);
    statistics_free(&statistics);
    history_free(history);
  }
}

Test(statistics, the_longest_gap_ends_when_the_clients_drain) {
  static const struct {
    const char *what;
    struct {
      enum outcome outcome;
      int64_t from_ns, to_ns;
    } operations[4];
    size_t count;
    int64_t drained_ns, gap_ns, gap_at_ns;
  } cases[] = {
      {"in the middle",
       {{OUTCOME_OK, 100, 110}, {OUTCOME_INFO, 111, 150}, {OUTCOME_OK, 151, 180}, {OUTCOME_OK, 181, 190}},
       4,
       200,
       70,
       110},
      {"an outage until the end of the load",
       {{OUTCOME_OK, 100, 110}, {OUTCOME_INFO, 111, 150}, {OUTCOME_INFO, 151, 190}, {OUTCOME_FAIL, 191, 230}},
       4,
       200,
       90,
       110},
      {"silence after the load",
       {{OUTCOME_OK, 100, 110}, {OUTCOME_OK, 111, 140}, {OUTCOME_OK, 141, 150}, {OUTCOME_FAIL, 151, 900}},
       4,
       151,
       30,
       110},
      {"a late ok after the load",
       {{OUTCOME_OK, 100, 110}, {OUTCOME_OK, 111, 140}, {OUTCOME_OK, 141, 150}, {OUTCOME_OK, 151, 900}},
       4,
       151,
       30,
       110},
      {"one operation", {{OUTCOME_OK, 100, 130}}, 1, 200, 30, 100},
      {"one operation without a response", {{OUTCOME_INFO, 100, 130}}, 1, 0, 30, 100},
      {"none", {{0}}, 0, 200, 0, 0},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = history_new();
    const struct timeline timeline = {.drained_ns = cases[i].drained_ns};
    struct statistics statistics;
    for (size_t j = 0; j < cases[i].count; j++)
      add(history, OPERATION_STAT, cases[i].operations[j].outcome, cases[i].operations[j].from_ns,
          cases[i].operations[j].to_ns);
    statistics_make(history, &timeline, &statistics);
    cr_expect_eq(statistics.longest_gap_ns, cases[i].gap_ns, "%s: %" PRId64, cases[i].what,
                 statistics.longest_gap_ns);
    cr_expect_eq(statistics.longest_gap_at_ns, cases[i].gap_at_ns, "%s: at %" PRId64, cases[i].what,
                 statistics.longest_gap_at_ns);
    statistics_free(&statistics);
    history_free(history);
  }
}

Test(statistics, an_empty_history_is_all_zero) {
  struct history *history = history_new();
  struct timeline timeline = {0};
  struct statistics statistics;
  statistics_make(history, &timeline, &statistics);
  cr_expect_eq(statistics.operations, 0);
  cr_expect_eq(statistics.longest_gap_ns, 0);
  statistics_free(&statistics);
  history_free(history);
}
