/* Tests checking the components or the keys of a history in parallel. */
#include <criterion/criterion.h>

#include <stdatomic.h>
#include <string.h>
#include <time.h>

#include "checker/bench/bench.h"
#include "checker/test/checked.h"

int __wrap_clock_gettime(clockid_t clock, struct timespec *now);

/* A search that exceeds its first time limit is repeated and counted twice, which happens on a busy machine.
 * This clock advances by one nanosecond per reading. A stronger memory order would hide races. */
int __wrap_clock_gettime(clockid_t clock, struct timespec *now) {
  static _Atomic int64_t next_ns = NS_PER_S;
  const int64_t now_ns = atomic_fetch_add_explicit(&next_ns, 1, memory_order_relaxed);
  (void)clock;
  *now = (struct timespec){.tv_sec = now_ns / NS_PER_S, .tv_nsec = now_ns % NS_PER_S};
  return 0;
}

static struct history *make(const char *text, uint64_t seed) {
  struct history_case item;
  struct error error = {0};
  cr_assert_eq(history_case_parse(text, &item, &error), 0, "%s", error.message);
  return history_case_make(&item, seed);
}

static struct check_result check(const struct history *history, unsigned threads) {
  return checked(
      history,
      (struct check_options){.engine = ENGINE_SEARCH, .threads = threads, .time_budget_ns = 1000 * NS_PER_S});
}

/* Asserts that the result is the same for any number of threads, apart from time and memory. */
static void same_results(const char *text, uint64_t seed, enum verdict verdict) {
  struct history *history = make(text, seed);
  struct check_result alone = check(history, 1);
  cr_expect_eq(alone.verdict, verdict, "%s: %s", text, verdict_name(alone.verdict));
  cr_expect(alone.counters.components > 8, "%s has too few components", text);
  for (unsigned threads = 2; threads <= 8; threads *= 2) {
    struct check_result together = check(history, threads);
    cr_expect_eq(together.verdict, alone.verdict);
    cr_assert_str_eq(together.method, alone.method);
    cr_expect(memcmp(&together.counters, &alone.counters, sizeof alone.counters) == 0, "%s: counters", text);
    cr_assert_eq(together.linearization_count, alone.linearization_count);
    cr_expect(alone.linearization_count == 0 ||
                  memcmp(together.linearization, alone.linearization,
                         alone.linearization_count * sizeof *alone.linearization) == 0,
              "%s: the order differs", text);
    cr_assert_eq(together.counterexample == NULL, alone.counterexample == NULL);
    for (size_t i = 0; alone.counterexample && i < alone.counterexample->count; i++)
      cr_assert_eq(together.counterexample->operations[i].invoke_index,
                   alone.counterexample->operations[i].invoke_index);
    check_result_free(&together);
  }
  check_result_free(&alone);
  history_free(history);
}

Test(parts, threads_find_the_same_order) {
  same_results("tenant:16x20k", 1, VERDICT_VALID);
  same_results("tenant:16x20k:1%", 2, VERDICT_VALID);
}

Test(keys, threads_find_the_same_order) {
  same_results("cas-register:8x30k:1%:values=5:keys=40", 1, VERDICT_VALID);
  same_results("key-value:8x30k:1%:keys=40", 2, VERDICT_VALID);
  same_results("queue:8x30k:1%:values=5:keys=40", 3, VERDICT_VALID);
  same_results("set:8x30k:1%:values=5:keys=40", 4, VERDICT_VALID);
}

Test(keys, threads_find_the_same_violation) {
  same_results("register:8x30k:keys=40:lagging", 1, VERDICT_INVALID);
  same_results("queue:8x30k:keys=40:lost", 2, VERDICT_INVALID);
}

Test(parts, threads_find_the_same_violation) {
  same_results("tenant:16x20k:stale", 1, VERDICT_INVALID);
  same_results("tenant:16x20k:lagging", 2, VERDICT_INVALID);
}
