/* Tests the worker pool: the order in which seeds are counted, and the handling of a seed that kills its
 * worker. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "harness/master/sim/sim.h"

struct seen_seeds {
  struct seed_record records[64];
  size_t count;
};

static void note(void *context, const struct seed_record *record) {
  struct seen_seeds *seen = context;
  cr_assert_lt(seen->count, 64);
  seen->records[seen->count++] = *record;
}

static struct seed_pool_options options_of(struct seen_seeds *seen, uint64_t first, uint64_t last,
                                           size_t jobs) {
  const struct sim_settings settings = {.time_ns = 2 * NS_PER_S, .nodes = 3};
  return (struct seed_pool_options){.first = first,
                                    .last = last,
                                    .draw = sim_draw_options(&settings),
                                    .simulation = sim_run_options(&settings),
                                    .jobs = jobs,
                                    .seed_budget_ns = 60 * NS_PER_S,
                                    .each = note,
                                    .context = seen};
}

static struct pool_totals run(const struct seed_pool_options *options) {
  struct pool_totals totals;
  struct error error = {0};
  cr_assert_eq(pool_run(options, &totals, &error), 0, "%s", error.message);
  return totals;
}

Test(pool, results_are_counted_in_seed_order_for_any_number_of_jobs) {
  struct seen_seeds one = {0}, many = {0};
  const struct seed_pool_options alone = options_of(&one, 1, 24, 1), together = options_of(&many, 1, 24, 5);
  const struct pool_totals first = run(&alone), second = run(&together);
  cr_expect_eq(first.seeds, 24);
  cr_expect_eq(first.digest, second.digest);
  cr_expect_eq(first.transitions, second.transitions);
  cr_assert_eq(many.count, 24);
  for (size_t i = 0; i < 24; i++) {
    cr_expect_eq(many.records[i].seed, i + 1);
    cr_expect_eq(many.records[i].digest, one.records[i].digest);
  }
}

static struct journal *die(const struct raft_journal_options *options, const struct world *world,
                           const struct state_machine *state) {
  (void)options, (void)world, (void)state;
  fprintf(stderr, "sim: no reason\n");
  abort();
}

static struct journal *never_end(const struct raft_journal_options *options, const struct world *world,
                                 const struct state_machine *state) {
  (void)options, (void)world, (void)state;
  for (volatile int turn = 0;; turn = !turn)
    continue;
  return NULL;
}

Test(pool, a_seed_that_crashes_its_worker_fails) {
  struct seen_seeds seen = {0};
  struct seed_pool_options options = options_of(&seen, 5, 9, 2);
  options.simulation.journal = die;
  const struct pool_totals totals = run(&options);
  cr_expect_eq(totals.seeds, 5);
  cr_expect_eq(totals.failed, 5);
  cr_expect_eq(totals.first_failed, 5);
  for (size_t i = 0; i < seen.count; i++) {
    cr_expect_eq(seen.records[i].seed, 5 + i);
    cr_expect_str_eq(seed_kind(&seen.records[i]), "crash");
    cr_expect(strstr(seen.records[i].text, "no reason"), "%s", seen.records[i].text);
  }
}

static void abort_after_a_second(void *context, const struct transition *transition) {
  (void)context;
  if (transition->time_ns >= NS_PER_S)
    abort();
}

Test(pool, a_crash_is_reported_with_its_transition_and_time) {
  struct seen_seeds seen = {0};
  struct seed_pool_options options = options_of(&seen, 5, 6, 1);
  options.simulation.trace = abort_after_a_second;
  cr_assert_eq(run(&options).failed, 2);
  for (size_t i = 0; i < seen.count; i++) {
    cr_expect_gt(seen.records[i].at, 0);
    cr_expect(seen.records[i].at_ns >= NS_PER_S && seen.records[i].at_ns < 2 * NS_PER_S);
  }
}

static int *kills_left; /* shared with the workers */

static struct journal *be_killed(const struct raft_journal_options *options, const struct world *world,
                                 const struct state_machine *state) {
  if ((*kills_left)-- > 0)
    raise(SIGKILL);
  return raft_journal_new(options, world, state);
}

Test(pool, a_seed_whose_worker_is_killed_fails_only_the_second_time) {
  kills_left = mmap(NULL, sizeof *kills_left, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (int kills = 1; kills <= 3; kills++) {
    struct seen_seeds seen = {0};
    struct seed_pool_options options = options_of(&seen, 5, 7, 1);
    options.simulation.journal = be_killed;
    *kills_left = kills;
    const struct pool_totals totals = run(&options);
    cr_expect(totals.seeds == 3 && totals.failed == (kills > 1), "%d kills", kills);
  }
}

Test(pool, a_seed_that_never_ends_is_stuck) {
  struct seen_seeds seen = {0};
  struct seed_pool_options options = options_of(&seen, 1, 1, 2);
  options.simulation.journal = never_end;
  options.seed_budget_ns = 200 * NS_PER_MS;
  const struct pool_totals totals = run(&options);
  cr_expect_eq(totals.failed, 1);
  cr_expect_str_eq(seed_kind(&seen.records[0]), "stuck");
}

Test(pool, stop_at_first_ends_with_the_lowest_seed_that_fails) {
  struct seen_seeds seen = {0};
  struct seed_pool_options options = options_of(&seen, 3, 60, 4);
  options.simulation.journal = die;
  options.stop_at_first = true;
  const struct pool_totals totals = run(&options);
  cr_expect_eq(totals.seeds, 1);
  cr_expect_eq(totals.first_failed, 3);
  cr_expect_eq(seen.count, 1);
}

Test(pool, the_totals_decide_the_exit_code) {
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 9}), EXIT_VALID);
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 9, .unknown = 1}), EXIT_UNKNOWN);
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 0}), EXIT_UNKNOWN);
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 9, .interrupted = true}), EXIT_UNKNOWN);
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 9, .out_of_time = true}), EXIT_VALID);
  cr_expect_eq(sim_exit_code(&(struct pool_totals){.seeds = 3, .ok = 9, .unknown = 1, .failed = 1}),
               EXIT_INVALID);
}

Test(sim, a_finding_that_quotes_corrupt_bytes_is_reported_in_full) {
  const struct simulation_result result = {.evidence = EVIDENCE_INVARIANT, .text = "no name \xff\x1b here"};
  const struct seed_record record = seed_record_of(7, &result, 0);
  json_t *object = sim_record_json(&(struct sim_settings){0}, &record, NULL, NULL);
  cr_expect_str_eq(json_string_value(json_object_get(object, "text")), "no name \\xff\\x1b here");
  cr_expect_str_eq(json_string_value(json_object_get(object, "command")), "assay sim --seed 7");
  json_decref(object);
}

Test(sim, the_rerun_command_includes_the_plan_flags) {
  char text[SIM_COMMAND_SIZE];
  const struct sim_settings plain = {0};
  cr_expect_str_eq(sim_rerun_command(&plain, 7, text), "assay sim --seed 7");
  const struct sim_settings full = {.nodes = 5,
                                    .time_ns = 2500 * NS_PER_MS,
                                    .workload = "moves",
                                    .faults = "disk",
                                    .bug = "x",
                                    .no_check = true};
  cr_expect_str_eq(
      sim_rerun_command(&full, 7, text),
      "assay sim --seed 7 --nodes 5 --time 2500ms --workload moves --faults disk --bug x --no-check");
}
