/* late_failures.c: linked into every test. Criterion prints an assertion that fails in a .fini function, and
 * lets the test pass. With this the program fails. */
#include <criterion/criterion.h>
#include <criterion/hooks.h>

static bool any_failed;

ReportHook(ASSERT)(struct criterion_assert_stats *assertion) {
  any_failed |= !assertion->passed;
}

ReportHook(POST_ALL)(struct criterion_global_stats *all) {
  if (any_failed && all->tests_failed == 0) {
    all->tests_failed++;
    all->tests_passed--;
  }
}
