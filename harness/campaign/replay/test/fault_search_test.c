/* Runs the search against a modelled bug: each injection of all of its faults triggers it with some rate. */
#include <criterion/criterion.h>

#include "base/random.h"
#include "harness/campaign/replay/fault_search.h"

#define FAULTS 12

struct bug {
  struct random random;
  bool needs[FAULTS];
  uint64_t percent;
  bool needs_recorded_timing;
  size_t likeliest, earliest;
  int runs, runs_max, runs_without_faults;
};

static void run(void *context, const struct candidate *candidate, struct recurrence *tally) {
  struct bug *bug = context;
  bool possible = !bug->needs_recorded_timing || candidate->repeats == 0, hit = false;
  for (size_t i = 0; i < FAULTS; i++)
    possible &= candidate->set[i] || !bug->needs[i];
  for (int64_t i = 0; possible && i < (candidate->repeats ?: 1); i++)
    hit |= random_below(&bug->random, 100) < bug->percent;
  bug->runs++;
  bug->runs_without_faults += candidate->size == 0;
  tally->tries++;
  tally->recurred += hit;
}

static bool is_over(void *context, const struct candidate *candidate, bool wants_reserve) {
  (void)candidate;
  const struct bug *bug = context;
  return bug->runs_max > 0 && bug->runs >= (wants_reserve ? bug->runs_max * 2 / 3 : bug->runs_max);
}

static struct fault_search search_for(struct bug *bug) {
  static const char *const names[FAULTS] = {"a", "b", "c", "a", "b", "c", "a", "b", "c", "a", "b", "c"};
  struct fault_search search = {.count = FAULTS,
                                .suspects = FAULTS - 1,
                                .names = names,
                                .likeliest = bug->likeliest,
                                .earliest = bug->earliest,
                                .tries = 3,
                                .run = run,
                                .is_over = is_over,
                                .context = bug};
  fault_search_run(&search);
  return search;
}

Test(fault_search, a_certain_bug_gives_exactly_its_faults) {
  for (uint64_t seed = 0; seed < 500; seed++) {
    struct bug bug = {.percent = 100};
    random_seed(&bug.random, seed);
    for (uint64_t i = 0; i <= seed % 4; i++)
      bug.needs[random_below(&bug.random, FAULTS)] = true;
    struct fault_search search = search_for(&bug);
    cr_assert(search.best && search.best->repeats == 1 && !search.is_cut_short, "seed %d", (int)seed);
    cr_assert_arr_eq(search.best->set, bug.needs, FAULTS, "seed %d", (int)seed);
    cr_assert(search.best->measured.tries == 5 && search.best->measured.recurred == 5);
    cr_assert_eq(bug.runs_without_faults, 1);
    fault_search_free(&search);
  }
}

Test(fault_search, a_right_guess_needs_two_tries_and_a_wrong_one_does_no_harm) {
  for (size_t guess = 0; guess < FAULTS; guess++) {
    struct bug bug = {
        .percent = 100, .needs[2] = true, .likeliest = guess + 1, .runs_max = guess == 2 ? 3 : 0};
    random_seed(&bug.random, 1);
    struct fault_search search = search_for(&bug);
    cr_assert(search.best && search.best->size == 1 && search.best->set[2] && bug.runs_without_faults == 1);
    fault_search_free(&search);
  }
}

Test(fault_search, the_first_try_with_faults_drops_those_after_the_first_violation) {
  for (size_t guess = 0; guess < 2; guess++) {
    struct bug bug = {
        .percent = 100, .needs = {true, true}, .earliest = 2, .likeliest = guess * FAULTS, .runs_max = 3};
    random_seed(&bug.random, 1);
    struct fault_search search = search_for(&bug);
    cr_assert(search.best && search.best->size == 2);
    fault_search_free(&search);
  }
}

Test(fault_search, the_fault_of_a_rare_race_is_repeated) {
  int repeated = 0;
  for (uint64_t seed = 0; seed < 200; seed++) {
    struct bug bug = {.percent = 20, .needs[FAULTS - 2] = true};
    random_seed(&bug.random, seed);
    struct fault_search search = search_for(&bug);
    cr_assert(!search.best || search.best->set[FAULTS - 2]);
    repeated += search.best && search.best->repeats > 1;
    fault_search_free(&search);
  }
  cr_expect_geq(repeated, 160, "%d", repeated);
}

Test(fault_search, a_small_budget_reaches_the_recorded_schedule_and_measures_it) {
  struct bug bug = {.percent = 100, .needs_recorded_timing = true, .runs_max = 9};
  random_seed(&bug.random, 1);
  struct fault_search search = search_for(&bug);
  cr_assert(search.best && search.best->repeats == 0 && search.is_cut_short);
  cr_expect_eq(search.best->measured.recurred, 3);
  fault_search_free(&search);
}

/* The first fault lasts through all rounds, which have two or three faults. */
static const int64_t rounds[FAULTS] = {0, 1, 1, 2, 2, 2, 4, 4, 5, 5, 6, 6};
static bool has_split_round;

static void run_rounds(void *context, const struct candidate *candidate, struct recurrence *tally) {
  const struct bug *bug = context;
  for (size_t i = 1; i < FAULTS && bug->runs < 3; i++)
    has_split_round |= rounds[i] == rounds[i - 1] && candidate->set[i] != candidate->set[i - 1];
  run(context, candidate, tally);
}

Test(fault_search, whole_rounds_go_before_single_faults) {
  static const char *const names[FAULTS] = {"a", "b", "c", "b", "c", "b", "c", "b", "c", "b", "c", "b"};
  for (size_t first = 1; first + 3 < FAULTS; first++) {
    struct bug bug = {.percent = 100};
    random_seed(&bug.random, first);
    bug.needs[0] = first % 2;
    bug.needs[first] = bug.needs[first + 3] = true;
    struct fault_search search = {.count = FAULTS,
                                  .suspects = FAULTS,
                                  .names = names,
                                  .rounds = rounds,
                                  .tries = 2,
                                  .run = run_rounds,
                                  .is_over = is_over,
                                  .context = &bug};
    fault_search_run(&search);
    cr_assert(search.best && !has_split_round, "from %zu", first);
    cr_assert_arr_eq(search.best->set, bug.needs, FAULTS, "from %zu", first);
    fault_search_free(&search);
  }
}
