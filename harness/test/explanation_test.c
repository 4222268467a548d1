/* Tests the explanations that are generated from small histories and run events. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "histories/test/parsed.h"

#define MS(ms) ((int64_t)(ms)*NS_PER_MS)

/* One operation of a history, with the node and term that served it. */
struct test_operation {
  bool write;
  int64_t from_ms, to_ms; /* to_ms is 0 if the operation never completed */
  int32_t node;
  uint64_t term, commit;
};

static struct history *history_of(const struct test_operation *operations, size_t count) {
  struct history *history = history_new();
  for (size_t i = 0; i < count; i++) {
    const struct arguments arguments = {.kind = operations[i].write ? OPERATION_MKDIR : OPERATION_STAT,
                                        .path = text_of("/a")};
    const struct answer answer = {.code = ANSWER_OK};
    const size_t at = history_invoke(history, (int64_t)i, i + 1, &arguments, MS(operations[i].from_ms));
    if (operations[i].to_ms == 0)
      continue;
    history_complete(history, at, OUTCOME_OK, &answer, MS(operations[i].to_ms));
    struct operation *operation = &history->operations[at];
    operation->node = operations[i].node;
    history_set_hints(history, operation, (struct hints){operations[i].commit, operations[i].term});
    /* The operations were added sequentially; these times may make them overlap. */
    operation->invoke_time_ns = MS(operations[i].from_ms);
    operation->complete_time_ns = MS(operations[i].to_ms);
  }
  return history;
}

/* Returns the event of a partition that isolates `node`, in the form that link faults record. The test
 * releases it. */
static json_t *cut_off(const char *node, const char *other, const char *third) {
  return json_pack("{s:{s:[s], s:[s], s:[s, s]}}", "grudge", other, node, third, node, node, other, third);
}

static struct timeline_fault fault_of(const char *name, const char *family, const char *targets,
                                      int64_t from_ms, int64_t to_ms) {
  struct timeline_fault fault = {.installed_ns = MS(from_ms), .healed_ns = MS(to_ms)};
  snprintf(fault.name, sizeof fault.name, "%s", name);
  snprintf(fault.family, sizeof fault.family, "%s", family);
  snprintf(fault.targets, sizeof fault.targets, "%s", targets);
  return fault;
}

struct fixture {
  struct timeline_fault faults[4];
  struct timeline_primary primaries[4];
  struct timeline_leadership leaderships[2];
  struct timeline timeline;
  const enum reason_role *roles; /* NULL if the roles are unknown */
  bool primary_reads;
};

/* Returns a fixture in which n1 is the primary of term 3 from the start, and n2 that of term 4 from 5.1 s. */
static struct fixture two_terms(void) {
  struct fixture fixture = {.primary_reads = true,
                            .primaries = {{MS(10), "n1", 3}, {MS(4800), "", 3}, {MS(5100), "n2", 4}},
                            .timeline = {.load_began_ns = 1, .primary_count = 3}};
  return fixture;
}

static json_t *explain(struct fixture *fixture, const struct test_operation *operations, size_t count) {
  struct history *history = history_of(operations, count);
  fixture->timeline.faults = fixture->faults;
  fixture->timeline.primaries = fixture->primaries;
  fixture->timeline.leaderships = fixture->leaderships;
  const struct explanation_source source = {.history = history,
                                            .counterexample = history,
                                            .timeline = &fixture->timeline,
                                            .roles = fixture->roles,
                                            .primary_reads = fixture->primary_reads};
  json_t *explanation = explanation_make(&source);
  history_free(history);
  return explanation;
}

static void expect(json_t *explanation, const char *kind, const char *sentence) {
  cr_assert_not_null(explanation);
  cr_expect_str_eq(document_string(explanation, "sentence", ""), sentence);
  cr_expect_str_eq(document_string(explanation, "kind", ""), kind);
  json_decref(explanation);
}

static const struct test_operation first = {.write = true, .from_ms = 0, .to_ms = 100, .node = 1, .term = 3};

Test(explanation, an_old_primary_that_responds_after_its_successor_took_over_is_a_split_brain) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("partition-stalled", "partition", "n1", 4700, 0);
  fixture.faults[0].event = cut_off("n1", "n2", "n3");
  fixture.timeline.fault_count = 1;
  const struct test_operation operations[] = {
      first, {true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 1, 3, 0}};
  json_t *explanation = explain(&fixture, operations, 3);
  const json_t *answer = json_object_get(explanation, "answer"),
               *competitor = json_object_get(explanation, "rival");
  const json_t *fault = json_array_get(json_object_get(answer, "faults"), 0);
  cr_expect_eq(document_integer(answer, "operation", 0), 3);
  cr_expect_eq(document_integer(answer, "node", 0), 1);
  cr_expect_eq(document_integer(answer, "term", 0), 3);
  cr_expect_eq(document_integer(answer, "at_ns", 0), MS(5700) - 1);
  cr_expect_str_eq(document_string(fault, "fault", ""), "partition-stalled");
  cr_expect_str_eq(document_string(fault, "effect", ""), "cut off");
  cr_expect_eq(document_integer(competitor, "node", 0), 2);
  cr_expect_eq(document_integer(competitor, "term", 0), 4);
  cr_expect_eq(document_integer(competitor, "since_ns", 0), MS(5100) - 1);
  expect(
      explanation, "split-brain",
      "split brain: n1, cut off since 4.700 s (partition-stalled), still answered [3] as primary of term 3 at "
      "5.700 s; n2 was primary of term 4 since 5.100 s");
  json_decref(fixture.faults[0].event);
}

Test(explanation, the_next_primary_is_known_from_its_writes_too) {
  struct fixture fixture = two_terms();
  fixture.timeline.primary_count = 1;
  const struct test_operation operations[] = {
      first, {true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 1, 3, 0}};
  expect(explain(&fixture, operations, 3), "split-brain",
         "split brain: n1 still answered [3] as primary of term 3 at 5.700 s; n2 was primary of term 4 since "
         "5.450 s");
}

Test(explanation, a_response_that_was_only_late_is_not_a_split_brain) {
  struct fixture fixture = two_terms();
  const struct test_operation operations[] = {
      first, {false, 5000, 5700, 1, 3, 0}, {true, 5400, 5750, 2, 4, 0}};
  expect(
      explain(&fixture, operations, 3), "other",
      "n1 answered [1] and [2] from 0.100 s to 5.700 s as primary of term 3; n2 answered [3] at 5.750 s as "
      "primary of term 4. No fault was active during these operations, or before");
}

Test(explanation, two_writers_in_one_term_are_a_split_brain) {
  struct fixture fixture = two_terms();
  const struct test_operation operations[] = {
      {true, 5400, 5450, 2, 4, 0}, {true, 5600, 5700, 1, 4, 0}, {false, 5800, 5900, 2, 4, 0}};
  expect(
      explain(&fixture, operations, 3), "split-brain",
      "split brain: n1 answered [2] as primary of term 4 at 5.700 s; n2 was primary of the same term 4 since "
      "5.100 s");
}

Test(explanation, a_deposed_primary_that_answers_reads_in_the_new_term_is_a_split_brain) {
  struct fixture fixture = two_terms();
  const struct test_operation operations[] = {{true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 1, 4, 0}};
  expect(
      explain(&fixture, operations, 2), "split-brain",
      "split brain: n1 answered [2] like a primary in term 4 at 5.700 s; n2 was primary of the same term 4 "
      "since 5.100 s");
}

Test(explanation, a_former_primary_is_blamed_only_if_it_was_seen_as_primary) {
  struct fixture fixture = two_terms();
  fixture.primary_reads = false;
  const struct test_operation operations[] = {
      first, {true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 1, 3, 0}};
  expect(explain(&fixture, operations, 3), "other",
         "n1 answered [1] at 0.100 s as primary of term 3; n2 answered [2] at 5.450 s as primary of term 4; "
         "n1 answered [3] at 5.700 s in term 3. No fault was active during these operations, or before");
  fixture.leaderships[0] = (struct timeline_leadership){"n1", 3, MS(10), MS(5650), MS(5750)};
  fixture.timeline.leadership_count = 1;
  json_t *explanation = explain(&fixture, operations, 3);
  cr_expect_str_eq(document_string(explanation, "kind", ""), "other",
                   "it was last seen as primary before it responded");
  json_decref(explanation);
  fixture.leaderships[0].last_ns = MS(5800);
  expect(explain(&fixture, operations, 3), "split-brain",
         "split brain: n1 still answered [3] as primary of term 3 at 5.700 s; n2 was primary of term 4 since "
         "5.100 s");
}

/* Nodes that lose their stored term may hold two elections in the same term. */
Test(explanation, consecutive_primaries_are_not_a_split_brain) {
  struct fixture fixture = two_terms();
  fixture.primaries[3] = (struct timeline_primary){MS(5500), "", 4};
  fixture.timeline.primary_count = 4;
  const struct test_operation operations[] = {{true, 5400, 5450, 2, 4, 0}, {true, 5600, 5700, 1, 4, 0}};
  json_t *explanation = explain(&fixture, operations, 2);
  cr_expect_str_eq(document_string(explanation, "kind", ""), "other");
  json_decref(explanation);
  fixture = two_terms();
  fixture.faults[0] = fault_of("kill-all", "kill", "n1 n2 n3", 5200, 5300);
  fixture.timeline.fault_count = 1;
  const struct test_operation again[] = {first, {true, 5400, 5450, 1, 3, 0}};
  explanation = explain(&fixture, again, 2);
  cr_expect_str_eq(document_string(explanation, "kind", ""), "other", "n1 was killed after n2 took over");
  json_decref(explanation);
}

Test(explanation, a_standby_that_may_serve_reads_is_not_a_split_brain) {
  struct fixture fixture = two_terms();
  fixture.primary_reads = false;
  const struct test_operation operations[] = {{true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 3, 4, 0}};
  expect(
      explain(&fixture, operations, 2), "other",
      "n2 answered [1] at 5.450 s as primary of term 4; n3 answered [2] at 5.700 s as a standby in term 4, "
      "whose primary was n2. No fault was active during these operations, or before");
}

Test(explanation, a_read_from_an_older_index_than_an_earlier_result_is_stale) {
  struct fixture fixture = two_terms();
  fixture.primary_reads = false;
  struct test_operation operations[] = {{true, 5400, 5450, 2, 4, 70}, {false, 5600, 5700, 3, 4, 60}};
  expect(
      explain(&fixture, operations, 2), "stale-read",
      "stale read: n3 answered [2] at 5.700 s from the state at log index 60, as a standby in term 4, whose "
      "primary was n2; n2 had answered [1] from index 70 at 5.450 s");
  operations[0].to_ms = 5650; /* now the operations overlap, so the read may come first */
  json_t *explanation = explain(&fixture, operations, 2);
  cr_expect_str_eq(document_string(explanation, "kind", ""), "other");
  json_decref(explanation);
}

Test(explanation, a_write_that_is_lost_with_its_node_names_the_kill) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("kill-primary", "kill", "n1", 4750, 6000);
  fixture.faults[1] = fault_of("pause-one", "pause", "n3", 100, 200); /* healed long before */
  fixture.timeline.fault_count = 2;
  const struct test_operation operations[] = {{true, 4700, 4740, 1, 3, 0}, {false, 6500, 6510, 2, 4, 0}};
  expect(explain(&fixture, operations, 2), "other",
         "n1 answered [1] at 4.740 s as primary of term 3; n2 answered [2] at 6.510 s as primary of term 4. "
         "Faults during these operations: kill-primary n1 at 4.750 s");
}

Test(explanation, a_write_whose_log_index_a_later_primary_reused_is_lost) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("kill-primary", "kill", "n1", 4750, 6000);
  fixture.timeline.fault_count = 1;
  struct test_operation operations[] = {
      {true, 4700, 4740, 1, 3, 70}, {true, 5200, 5210, 2, 4, 69}, {false, 6500, 6510, 2, 4, 80}};
  expect(
      explain(&fixture, operations, 3), "lost-write",
      "lost write: n1 had answered [1] at 4.740 s as primary of term 3 with log index 70, and was killed and down "
      "from 4.750 s on (kill-primary); n2, primary of term 4 since 5.100 s, wrote its own entries from index 69 on");
  operations[1].commit = 71;
  json_t *explanation = explain(&fixture, operations, 3);
  cr_expect_str_eq(document_string(explanation, "kind", ""), "other",
                   "the new primary continues after the write");
  json_decref(explanation);
}

Test(explanation, a_repeated_fault_is_named_once) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("kill-primary", "kill", "n1", 4750, 5000);
  fixture.faults[1] = fault_of("kill-primary", "kill", "n1", 5500, 6000);
  fixture.timeline.fault_count = 2;
  const struct test_operation operations[] = {{true, 4700, 4740, 2, 0, 0}, {false, 4745, 6510, 1, 0, 0}};
  json_t *explanation = explain(&fixture, operations, 2);
  const char *sentence = document_string(explanation, "sentence", "");
  cr_expect(strstr(sentence, "(kill-primary) and again from 5.500 s to 6.000 s,"), "%s", sentence);
  json_decref(explanation);
}

Test(explanation, no_node_is_called_primary_unless_that_is_known) {
  struct fixture fixture = {.primary_reads = true,
                            .primaries = {{MS(10), "", 0}},
                            .timeline = {.load_began_ns = 1, .primary_count = 1}};
  const struct test_operation operations[] = {{false, 100, 110, 1, 3, 0}, {false, 200, 210, 2, 4, 0}};
  expect(
      explain(&fixture, operations, 2), "other",
      "n1 answered [1] at 0.110 s in term 3; n2 answered [2] at 0.210 s in term 4. No fault was active during these operations, or before");
}

/* Explains a run whose replicas diverged although its history is linearizable. */
static json_t *explain_without_counterexample(struct fixture *fixture,
                                              const struct test_operation *operations, size_t count) {
  struct history *history = history_of(operations, count);
  fixture->timeline.primaries = fixture->primaries;
  json_t *explanation = explanation_make(&(struct explanation_source){
      .history = history, .timeline = &fixture->timeline, .primary_reads = true});
  history_free(history);
  return explanation;
}

Test(explanation, two_primaries_of_one_term_are_reported_without_a_counterexample) {
  struct fixture fixture = two_terms();
  const struct test_operation operations[] = {
      {true, 0, 5200, 2, 4, 0}, {true, 6000, 6100, 3, 4, 0}, {true, 6200, 6300, 2, 4, 0}};
  expect(explain_without_counterexample(&fixture, operations, 3), "split-brain",
         "split brain: n2 and n3 were both primary of term 4, since 5.100 s and since 6.100 s");
  fixture.primaries[3] = (struct timeline_primary){MS(5500), "", 4};
  fixture.timeline.primary_count = 4;
  expect(
      explain_without_counterexample(&fixture, operations, 2), "election-safety",
      "election safety: n2 and n3 were both primary of term 4, one after the other, since 5.100 s and since "
      "6.100 s");
  cr_expect_null(explain_without_counterexample(&fixture, operations, 1),
                 "normal elections need no explanation");
}

Test(explanation, n1_is_not_n10) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("pause-one", "pause", "n10 n2", 4700, 0);
  fixture.timeline.fault_count = 1;
  const struct test_operation operations[] = {
      first, {true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 1, 3, 0}};
  expect(explain(&fixture, operations, 3), "split-brain",
         "split brain: n1 still answered [3] as primary of term 3 at 5.700 s; n2 was primary of term 4 since "
         "5.100 s. The last fault was pause-one n10 n2, since 4.700 s");
}

Test(explanation, there_is_no_explanation_without_nodes) {
  struct fixture fixture = two_terms();
  const struct test_operation operations[] = {
      {true, 1, 2, -1, 0, 0}, {false, 3, 4, -1, 0, 0}, {true, 5, 0, -1, 0, 0}};
  cr_expect_null(explain(&fixture, operations, 3));
  cr_expect_null(explanation_make(&(struct explanation_source){0}));
}

Test(explanation, a_system_without_terms_still_gets_node_names) {
  struct fixture fixture = {0};
  fixture.faults[0] = fault_of("partition-stalled", "partition", "n1", 4700, 0);
  fixture.faults[0].event = cut_off("n1", "n2", "n3");
  fixture.timeline = (struct timeline){.load_began_ns = 1, .fault_count = 1};
  const struct test_operation operations[] = {{true, 5400, 5450, 2, 0, 0}, {false, 5600, 5700, 1, 0, 0}};
  expect(
      explain(&fixture, operations, 2), "other",
      "n2 answered [1] at 5.450 s; n1, cut off since 4.700 s (partition-stalled), answered [2] at 5.700 s. "
      "Faults during these operations: partition-stalled n1 at 4.700 s");
  /* If the roles identify the contradicted operation, the explanation leads with it. */
  static const enum reason_role roles[] = {REASON_MADE, REASON_CONTRADICTED};
  fixture.roles = roles;
  expect(
      explain(&fixture, operations, 2), "other",
      "n1, cut off since 4.700 s (partition-stalled), answered [2] (stat /a -> ok) at 5.700 s, after n2 had answered [1] (mkdir /a -> ok) at 5.450 s. Faults during these operations: partition-stalled n1 at 4.700 s");
  json_decref(fixture.faults[0].event);
}

Test(explanation, a_failed_operation_is_named_with_its_anomaly_and_the_time_since_the_load_began) {
  struct history *history = parsed(
      "{\"history\":1,\"model\":\"cas-register\"}\n"
      "{\"time\":1000000000,\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}\n"
      "{\"time\":3000000000,\"process\":0,\"type\":\"ok\",\"f\":\"write\",\"node\":2}\n"
      "{\"time\":4000000000,\"process\":1,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[1,2]}\n"
      "{\"time\":5000000000,\"process\":1,\"type\":\"fail\",\"f\":\"cas\",\"error\":\"mismatch\",\"node\":1}\n");
  static const enum reason_role roles[] = {REASON_MADE, REASON_CONTRADICTED};
  const struct timeline timeline = {.load_began_ns = 2 * NS_PER_S};
  json_t *explanation = explanation_make(&(struct explanation_source){
      .counterexample = history, .timeline = &timeline, .roles = roles, .anomaly = "stale read"});
  cr_expect_eq(document_integer(json_object_get(explanation, "answer"), "operation", 0), 2);
  expect(explanation, "other",
         "stale read: n1 answered [2] (cas [1,2] -> fail \"mismatch\") at 3.000 s, after n2 had answered [1] "
         "(write 1 -> ok) at 1.000 s. No fault was active during these operations, or before");
  history_free(history);
}

Test(explanation, without_events_the_explanation_uses_only_the_history) {
  const struct test_operation operations[] = {first, {true, 5400, 0, -1, 0, 0}, {false, 5600, 5700, 2, 4, 0}};
  struct history *history = history_of(operations, 3);
  expect(explanation_make(&(struct explanation_source){.counterexample = history}), "other",
         "n1 answered [1] at 0.100 s as primary of term 3; n2 answered [3] at 5.700 s in term 4");
  history_free(history);
}

Test(explanation, events_are_sorted_by_time_and_include_the_preceding_primary) {
  struct fixture fixture = two_terms();
  fixture.faults[0] = fault_of("kill-one", "kill", "n3", 5500, 5650);
  fixture.timeline.fault_count = 1;
  const struct test_operation operations[] = {{true, 5400, 5450, 2, 4, 0}, {false, 5600, 5700, 2, 4, 0}};
  json_t *explanation = explain(&fixture, operations, 2), *events = json_object_get(explanation, "events");
  static const char *const expected[] = {"primary", "invoke", "answer", "fault",
                                         "invoke",  "healed", "answer"};
  cr_assert_eq(json_array_size(events), ARRAY_SIZE(expected));
  for (size_t i = 0; i < ARRAY_SIZE(expected); i++)
    cr_expect_str_eq(document_string(json_array_get(events, i), "event", ""), expected[i], "%zu", i);
  cr_expect_eq(document_integer(json_array_get(events, 0), "at_ns", 0), MS(5100) - 1);
  cr_expect_eq(document_integer(json_array_get(events, 6), "operation", 0), 2);
  json_decref(explanation);
}

/* Generates random histories of a correct cluster and checks that no node is blamed. In them, each term has
 * one primary, no request sent after a takeover is served in an older term, and the log only grows. */
Test(explanation, correct_clusters_are_never_blamed) {
  struct random random;
  random_seed(&random, 7);
  for (int round = 0; round < 3000; round++) {
    struct fixture fixture = two_terms();
    struct test_operation operations[12];
    int64_t now_ms = 0;
    uint64_t term = 1, index = 0;
    int32_t leader = 1;
    fixture.primary_reads = random_chance(&random, 0.5);
    fixture.timeline.primary_count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
      now_ms += random_between(&random, 1, 50);
      if (random_chance(&random, 0.3)) {
        term += (uint64_t)random_between(&random, 1, 2);
        leader = (int32_t)random_between(&random, 1, 3);
        /* The observer sees only some elections, and sees them late. */
        if (fixture.timeline.primary_count < 4 && random_chance(&random, 0.7)) {
          struct timeline_primary *primary = &fixture.primaries[fixture.timeline.primary_count++];
          *primary =
              (struct timeline_primary){.time_ns = MS(now_ms + random_between(&random, 0, 20)), .term = term};
          snprintf(primary->node, sizeof primary->node, "n%d", leader);
        }
      }
      const bool write = random_chance(&random, 0.5);
      const bool standby = !write && !fixture.primary_reads && random_chance(&random, 0.5);
      /* A response may arrive long after the next election. */
      operations[i] = (struct test_operation){
          write, now_ms,        now_ms + random_between(&random, 1, 400), standby ? leader % 3 + 1 : leader,
          term,  index += write};
    }
    json_t *explanation = explain(&fixture, operations, ARRAY_SIZE(operations));
    cr_assert_str_eq(document_string(explanation, "kind", ""), "other", "%s",
                     document_string(explanation, "sentence", ""));
    json_decref(explanation);
  }
}
