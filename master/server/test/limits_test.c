#include "master/limits.h"

#include <criterion/criterion.h>

#define SEEDS 200

static void check_draws(const char *name, const size_t *value, size_t production, size_t low,
                        bool may_shrink) {
  size_t smaller = 0;
  for (uint64_t seed = 1; seed <= SEEDS; seed++) {
    master_limits_draw(seed);
    const size_t drawn = *value;
    master_limits_draw(seed + 1);
    master_limits_draw(seed);
    cr_assert(*value == drawn && drawn >= low && drawn <= production, "%s is %zu", name, drawn);
    smaller += drawn < production;
  }
  cr_assert(smaller < SEEDS && (smaller > 0) == may_shrink, "%s is small %zu times", name, smaller);
}

#define CHECK_DRAWS(name, production, low, high, simulated, small)                                           \
  check_draws(#name, &master_limits(NULL)->name, production, low, (small) > 0);

Test(limits, small_values_are_valid_and_follow_from_the_seed){
    COMMON_LIMITS(CHECK_DRAWS) RARE_LIMITS(CHECK_DRAWS) PROCESS_LIMITS(CHECK_DRAWS)}

Test(limits, only_a_valid_assignment_changes_a_limit) {
  static const char *const wrong[] = {
      "",           "flights",    "flights=",   "flight=2",   "flights=0",
      "flights=33", "flights=-1", "flights=2x", "flights= 2", "flights=18446744073709551618"};
  struct error error;
  cr_assert_eq(master_limits_assign("flights=3", &error), 0);
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_assert_eq(master_limits_assign(wrong[i], &error), ERR_BAD_INPUT, "%s", wrong[i]);
  cr_assert_eq(master_limits(NULL)->flights, 3);
}
