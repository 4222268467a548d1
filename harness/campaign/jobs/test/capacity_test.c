/* Lets --jobs auto follow modelled machines. */
#include <criterion/criterion.h>
#include <math.h>

#include "harness/campaign/jobs/capacity.h"

Test(capacity, settles_at_what_the_scarcest_resource_allows) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 2000; round++) {
    struct usage usage = {.cores = (double)(1 + random_below(&random, 128)),
                          .quota = random_chance(&random, 0.5) ? INFINITY
                                                               : (double)(1 + random_below(&random, 64)),
                          .cores_per_run = (double)(1 + random_below(&random, 40)) / 10,
                          .memory = 64e9,
                          .memory_per_run = (double)(1 + random_below(&random, 80)) * 1e8};
    const double foreign = (double)random_below(&random, (uint64_t)usage.cores);
    int64_t fitting = 1, runs = 1;
    while ((double)(fitting + 1) * usage.cores_per_run <=
               fmin(0.7 * usage.cores - foreign, 0.7 * usage.quota) &&
           (double)(fitting + 1) * usage.memory_per_run <= 0.7 * usage.memory)
      fitting++;
    for (int period = 0; period < 8; period++) {
      usage.runs = (double)runs;
      usage.busy = fmin(usage.cores, foreign + usage.runs * usage.cores_per_run);
      runs = capacity_of(&usage);
      cr_assert(runs >= 1 && runs <= fitting + 1 && runs <= 3 * (int64_t)usage.runs, "round %d", round);
    }
    cr_assert_geq(runs, fitting - 1, "round %d", round);
  }
}

Test(capacity, two_idle_cores_take_two_runs_that_need_most_of_one) {
  struct usage usage = {.runs = 1,
                        .cores = 2,
                        .busy = 0.9,
                        .quota = INFINITY,
                        .cores_per_run = 0.9,
                        .memory = 8e9,
                        .memory_per_run = 1e9};
  cr_expect_eq(capacity_of(&usage), 2);
  usage.busy += 1; /* Another program */
  cr_expect_eq(capacity_of(&usage), 1);
}
