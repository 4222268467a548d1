/* Tests whole simulations: a correct cluster passes, a seed always gives the same run, and a defective
 * journal is caught. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/histories.h"
#include "simulator/test/fault_free_plan.h"
#include "simulator/test/lying_journal.h"

static struct simulation_result run(uint64_t seed, const struct plan_options *drawn,
                                    const struct simulation_options *options) {
  struct plan plan;
  struct error error;
  struct simulation_result result;
  cr_assert_eq(plan_draw(seed, drawn, &plan, &error), 0, "%s", error.message);
  simulate(&plan, options, &result);
  plan_free(&plan);
  return result;
}

static void expect_pass(uint64_t seed, const struct plan_options *drawn) {
  const struct simulation_options options = {.journal = raft_journal_new, .check = true};
  struct simulation_result result = run(seed, drawn, &options);
  cr_assert_eq(result.evidence, EVIDENCE_NONE, "seed %llu: %s %s: %s", (unsigned long long)seed,
               evidence_name(result.evidence), result.invariant, result.text);
  cr_assert_gt(result.ok, 0, "seed %llu: no operation succeeded", (unsigned long long)seed);
  simulation_result_free(&result);
}

Test(simulation, a_correct_cluster_passes) {
  for (uint64_t seed = 1; seed <= 60; seed++) {
    const struct plan_options drawn = {.nodes = seed % 2 ? 3 : 5};
    expect_pass(seed, &drawn);
  }
}

/* -- determinism ---------------------------------------------------------------------------------------- */

static void sum_transitions(void *context, const struct transition *transition) {
  (*(uint64_t *)context) += transition->number;
}

Test(simulation, two_hundred_seeds_run_twice_are_the_same) {
  const struct simulation_options once = {.journal = raft_journal_new};
  uint64_t before = 0;
  for (uint64_t seed = 1000; seed < 1200; seed++) {
    uint64_t sum = 0;
    /* Tracing and keeping the history must not change the run. */
    const struct simulation_options again = {.journal = raft_journal_new,
                                             .keep_history = seed % 2,
                                             .trace = seed % 10 ? NULL : sum_transitions,
                                             .trace_context = &sum};
    const struct plan_options drawn = {.duration_ns = 20 * NS_PER_S};
    struct simulation_result first = run(seed, &drawn, &once), second = run(seed, &drawn, &again);
    cr_assert_eq(first.digest, second.digest, "seed %llu", (unsigned long long)seed);
    cr_assert_eq(first.transitions, second.transitions);
    cr_assert_eq(first.operations, second.operations);
    cr_assert_neq(first.digest, before, "two seeds have one digest");
    before = first.digest;
    simulation_result_free(&first);
    simulation_result_free(&second);
  }
}

Test(simulation, a_run_stops_at_until) {
  const struct simulation_options options = {.journal = raft_journal_new, .until = 500};
  const struct plan plan = fault_free_plan();
  struct simulation_result result;
  simulate(&plan, &options, &result);
  cr_assert_eq(result.transitions, 499);
  cr_assert_eq(result.evidence, EVIDENCE_NONE);
  simulation_result_free(&result);
}

Test(simulation, omitted_operations_are_skipped_without_renumbering) {
  const struct simulation_options options = {.journal = raft_journal_new, .keep_history = true};
  uint64_t omitted[10] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9};
  struct plan plan = fault_free_plan();
  struct simulation_result all, fewer;
  plan.operations = 100;
  simulate(&plan, &options, &all);
  plan.omitted = omitted;
  plan.omitted_count = ARRAY_SIZE(omitted);
  simulate(&plan, &options, &fewer);
  cr_assert_eq(fewer.operations, all.operations - ARRAY_SIZE(omitted));
  cr_assert_eq(all.evidence, EVIDENCE_NONE);
  cr_assert_eq(fewer.evidence, EVIDENCE_NONE, "%s", fewer.text);
  simulation_result_free(&all);
  simulation_result_free(&fewer);
}

/* -- defective journals ---------------------------------------------------------------------------------- */

static void expect(enum lie lie, enum evidence evidence, const char *invariant) {
  const struct simulation_options options = {.journal = lying_journal_new};
  struct plan plan = fault_free_plan();
  struct simulation_result result;
  lying_journal_lie(lie);
  /* Some lies are harmless if the lying node happens to be the leader, so try several seeds. */
  for (simulate(&plan, &options, &result); result.evidence != evidence && plan.seed < 10;
       simulate(&plan, &options, &result))
    plan.seed++;
  lying_journal_lie(LIE_NONE);
  cr_assert_eq(result.evidence, evidence, "lie %d is reported as %s %s: %s", (int)lie,
               evidence_name(result.evidence), result.invariant, result.text);
  cr_assert_str_eq(result.invariant, invariant, "lie %d is reported as %s: %s", (int)lie, result.invariant,
                   result.text);
  if (evidence != EVIDENCE_NONE)
    cr_assert_gt(result.at, 0);
  simulation_result_free(&result);
}

Test(simulation, every_lie_has_the_expected_finding) {
  expect(LIE_NONE, EVIDENCE_NONE, "");
  expect(LIE_LEADS_TOO, EVIDENCE_INVARIANT, "election-safety");
  expect(LIE_SHORT_LOG, EVIDENCE_INVARIANT, "leader-completeness");
  expect(LIE_SKIPS, EVIDENCE_INVARIANT, "commit-monotonic");
  expect(LIE_EMPTIES, EVIDENCE_INVARIANT, "state-machine-safety");
  expect(LIE_NEVER_LEADS, EVIDENCE_LIVENESS, "");
  expect(LIE_FATAL, EVIDENCE_FATAL, "");
  expect(LIE_NEVER_RESTS, EVIDENCE_INVARIANT, "comes-to-rest");
  expect(LIE_NEVER_CLOSES, EVIDENCE_INVARIANT, "ends-when-told");
}

static char last_invariant[32];

static size_t count_evidence(struct plan plan, enum lie lie, enum evidence evidence) {
  size_t count = 0;
  plan.operations = 20;
  for (plan.seed = 1; plan.seed <= 10; plan.seed++) {
    struct simulation_result result;
    lying_journal_lie(lie);
    simulate(&plan, &(struct simulation_options){.journal = lying_journal_new}, &result);
    count += result.evidence == evidence;
    if (result.evidence == EVIDENCE_INVARIANT)
      memcpy(last_invariant, result.invariant, sizeof last_invariant);
    simulation_result_free(&result);
  }
  lying_journal_lie(LIE_NONE);
  return count;
}

Test(simulation, only_an_outage_shows_that_a_majority_is_not_enough) {
  struct plan plan = fault_free_plan();
  cr_assert_eq(count_evidence(plan, LIE_NEEDS_ALL, EVIDENCE_NONE), 10);
  plan.outage = true;
  cr_assert_eq(count_evidence(plan, LIE_NONE, EVIDENCE_NONE), 10);
  cr_assert_geq(count_evidence(plan, LIE_NEEDS_ALL, EVIDENCE_LIVENESS), 5);
}

Test(simulation, only_a_follower_loss_shows_a_leader_that_stays_busy) {
  struct plan plan = fault_free_plan();
  cr_assert_eq(count_evidence(plan, LIE_WAITS_FOR_ALL, EVIDENCE_NONE), 10);
  plan.desertions = 2;
  cr_assert_eq(count_evidence(plan, LIE_NONE, EVIDENCE_NONE), 10);
  cr_assert_gt(count_evidence(plan, LIE_WAITS_FOR_ALL, EVIDENCE_INVARIANT), 0);
  cr_assert_str_eq(last_invariant, "comes-to-rest");
}

Test(simulation, an_outage_shows_a_leader_that_does_not_step_down) {
  struct plan plan = fault_free_plan();
  plan.outage = plan.promises = true;
  cr_assert_eq(count_evidence(plan, LIE_NONE, EVIDENCE_NONE), 10);
  cr_assert_gt(count_evidence(plan, LIE_LEADS_ALONE, EVIDENCE_INVARIANT), 0);
  cr_assert_str_eq(last_invariant, "leads-with-majority");
}

Test(simulation, the_reported_result_of_a_change_is_checked) {
  struct planned_fault faults[] = {
      {.kind = FAULT_MEMBERSHIP_TRANSFER, .at_ns = 3 * NS_PER_S, .whom = WHOM_FOLLOWER, .primary = -1},
      {.kind = FAULT_MEMBERSHIP_DEMOTE, .at_ns = 6 * NS_PER_S, .whom = WHOM_FOLLOWER, .primary = -1}};
  struct plan plan = fault_free_plan();
  plan.faults = faults;
  plan.fault_count = ARRAY_SIZE(faults);
  cr_assert_eq(count_evidence(plan, LIE_NONE, EVIDENCE_NONE), 10);
  cr_assert_eq(count_evidence(plan, LIE_CHANGES_NOTHING, EVIDENCE_INVARIANT), 10);
  cr_assert_str_eq(last_invariant, "changed-as-told");
  cr_assert_eq(count_evidence(plan, LIE_TAKES_ANY_CHANGE, EVIDENCE_INVARIANT), 10);
  cr_assert_str_eq(last_invariant, "changed-as-told");
}

Test(simulation, a_final_transfer_is_one_more_election) {
  struct plan plan = fault_free_plan();
  struct simulation_result result;
  plan.last_hand_over = true;
  simulate(&plan, &(struct simulation_options){.journal = raft_journal_new}, &result);
  cr_assert(result.evidence == EVIDENCE_NONE && result.elections == 2);
  simulation_result_free(&result);
}

Test(simulation, only_a_restart_shows_that_nodes_cannot_start_again) {
  struct plan plan = fault_free_plan();
  cr_assert_eq(count_evidence(plan, LIE_STARTS_ONCE, EVIDENCE_NONE), 10);
  plan.restart = true;
  cr_assert_eq(count_evidence(plan, LIE_NONE, EVIDENCE_NONE), 10);
  cr_assert_eq(count_evidence(plan, LIE_STARTS_ONCE, EVIDENCE_FATAL), 10);
}

static void expect_kept(enum lie lie, const char *expected_text) {
  const struct simulation_options options = {.journal = lying_journal_new};
  struct plan plan = fault_free_plan();
  struct simulation_result result;
  plan.snapshot_threshold = 20;
  plan.snapshot_trailing = 10;
  plan.segment_size = 2048;
  lying_journal_lie(lie);
  simulate(&plan, &options, &result);
  lying_journal_lie(LIE_NONE);
  cr_expect_str_eq(result.invariant, expected_text ? "bounded-storage" : "", "lie %d: %s", (int)lie,
                   result.text);
  cr_expect(!expected_text || strstr(result.text, expected_text), "lie %d: %s", (int)lie, result.text);
  simulation_result_free(&result);
}

Test(simulation, storage_leaks_are_detected) {
  expect_kept(LIE_NONE, NULL);
  expect_kept(LIE_KEEPS_LOG, "last compacted its log at 0");
  expect_kept(LIE_KEEPS_TRAIL, "keeps entries from 1,");
  expect_kept(LIE_KEEPS_FILES, "keeps the file");
  expect_kept(LIE_KEEPS_SNAPSHOTS, "keeps a snapshot");
}

Test(simulation, a_confirmation_without_a_quorum_shows_in_the_history) {
  const struct simulation_options options = {.journal = lying_journal_new, .check = true, .minimise = true};
  const struct plan_options drawn = {.faults = "partition,pause,partition-stalled"};
  size_t found = 0;
  lying_journal_lie(LIE_CONFIRMS);
  for (uint64_t seed = 1; seed <= 3000 && found == 0; seed++) {
    struct simulation_result result = run(seed, &drawn, &options);
    if (result.evidence == EVIDENCE_HISTORY) {
      found++;
      cr_assert_leq(result.counterexample_count, 10);
      cr_assert_not_null(result.explanation);
    } else {
      cr_assert_str_eq(result.invariant, "confirmed-afresh", "seed %llu: %s", (unsigned long long)seed,
                       result.text);
    }
    simulation_result_free(&result);
  }
  lying_journal_lie(LIE_NONE);
  cr_assert_eq(found, 1);
}
