#include <criterion/criterion.h>
#include <math.h>

#include "harness/common/document.h"
#include "harness/judge/recurrence.h"
#include "harness/test/scratch.h"

TestSuite(recurrence, SCRATCH);

static double binomial(int tries, int hits, double rate) {
  return exp(lgamma(tries + 1) - lgamma(hits + 1) - lgamma(tries - hits + 1)) * pow(rate, hits) *
         pow(1 - rate, tries - hits);
}

/* Returns the probability that a bug passes, or 0 if its rate would be assumed. */
static double passes(int tries, int hits, double rate, double risk) {
  const struct recurrence measured = {tries, hits};
  return recurrence_assumed_rate(measured) > 0
             ? 0
             : pow(1 - rate, (double)recurrence_tries_needed(measured, risk));
}

/* The sums cover every outcome of ten replays, and of replays until the fifth recurrence. */
Test(recurrence, a_bug_of_any_rate_passes_with_at_most_the_risk) {
  static const double risks[] = {0.05, 0.01, 0.001};
  for (size_t i = 0; i < ARRAY_SIZE(risks); i++)
    for (int percent = 1; percent < 100; percent++) {
      const double rate = percent / 100.0;
      double fixed = 0, sequential = 0;
      for (int hits = 0; hits <= 10; hits++)
        fixed += binomial(10, hits, rate) * passes(10, hits, rate, risks[i]);
      for (int tries = 5; tries <= 30; tries++)
        sequential += binomial(tries - 1, 4, rate) * rate * passes(tries, 5, rate, risks[i]);
      for (int hits = 0; hits < 5; hits++)
        sequential += binomial(30, hits, rate) * passes(30, hits, rate, risks[i]);
      cr_assert(fixed <= risks[i] && sequential <= risks[i], "%d %%: %g and %g", percent, fixed, sequential);
    }
}

Test(recurrence, the_tries_are_those_of_the_manual) {
  static const int cases[][3] = {{5, 5, 8},   {10, 5, 12}, {25, 5, 35},
                                 {10, 1, 90}, {0, 0, 21},  {1000, 0, TRIES_MAX + 1}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    cr_expect_eq(recurrence_tries_needed((struct recurrence){cases[i][0], cases[i][1]}, 0.01), cases[i][2],
                 "case %zu", i);
}

Test(recurrence, tries_of_a_fix_do_not_lower_the_rate) {
  static const struct {
    struct recurrence added;
    bool is_same_system;
    struct recurrence total;
  } steps[] = {{{9, 0}, false, {0, 0}}, {{2, 0}, true, {2, 0}}, {{4, 3}, false, {6, 3}},
               {{9, 9}, false, {6, 3}}, {{7, 0}, true, {6, 3}}, {{2, 1}, true, {15, 4}}};
  json_t *schedule = json_pack("{s:[i]}", "faults", 1), *edited = json_pack("{s:[i]}", "faults", 2);
  for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
    cr_assert_eq(recurrence_store(scratch, schedule, steps[i].added, steps[i].is_same_system, NULL), 0);
    json_t *stored = document_read_in(scratch, RECURRENCE_FILE, NULL);
    const struct recurrence found = recurrence_find(stored, schedule);
    cr_expect(found.tries == steps[i].total.tries && found.recurred == steps[i].total.recurred, "step %zu",
              i);
    cr_expect_eq(recurrence_find(stored, edited).tries, 0);
    json_decref(stored);
  }
  json_decref(schedule);
  json_decref(edited);
}
