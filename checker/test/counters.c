/* counters: prints the checker's statistics for simulated histories, one line each. Builds from different
 * compilers must print the same output (ci/tools/counters); a difference means that the checker depends on
 * something other than the history. */
#include <inttypes.h>
#include <stdio.h>

#include "checker/bench/bench.h"

/* All cases are decided well within the time budget, even without optimisation. */
static const char *const cases[] = {"hot:4x20k",
                                    "hot:16x20k",
                                    "hot:64x10k",
                                    "wide:16x20k",
                                    "wide:64x20k:1%",
                                    "tenant:16x20k",
                                    "tenant:16x20k:1%",
                                    "hot:16x10k:1%",
                                    "hot:16x10k:hints",
                                    "wide:64x20k:1%:hints",
                                    "hot:16x5k:stale",
                                    "hot:16x5k:lost",
                                    "hot:16x5k:half-delete",
                                    "tenant:16x10k:reorder"};

static int print_counters(const char *text, uint64_t seed, enum check_engine engine) {
  struct history_case item;
  struct error error = {0};
  struct check_result result;
  if (history_case_parse(text, &item, &error) != 0) {
    fprintf(stderr, "counters: %s\n", error.message);
    return EXIT_HARNESS;
  }
  struct history *history = history_case_make(&item, seed);
  const struct check_options options = {.engine = engine, .time_budget_ns = 600 * NS_PER_S};
  const int status = check_history(history, &options, &result, &error);
  if (status == 0) {
    const struct check_counters *counters = &result.counters;
    printf("%s %" PRIu64 " %s %s states %" PRIu64 " branches %" PRIu64 " absorbed %" PRIu64 " memo %" PRIu64
           " components %" PRIu64 " dropped %" PRIu64 " promoted %" PRIu64 " order %016" PRIx64 "\n",
           text, seed, verdict_name(result.verdict), result.method, counters->states, counters->branches,
           counters->absorbed, counters->memo_hits, counters->components, counters->unknown_dropped,
           counters->unknown_promoted,
           checksum(result.linearization, result.linearization_count * sizeof *result.linearization));
    check_result_free(&result);
  } else {
    fprintf(stderr, "counters: %s\n", error.message);
  }
  history_free(history);
  return status == 0 ? EXIT_VALID : EXIT_HARNESS;
}

int main(int argc, char **argv) {
  int64_t seeds = 3;
  const struct flag flags[] = {{"seeds", FLAG_INT, &seeds, "N", "number of histories for each case", 1, 1e6}};
  const struct flag_set set = {"counters", "print the checker's statistics for simulated histories", NULL,
                               flags, ARRAY_SIZE(flags)};
  int positional;
  int code = flags_parse_or_exit_code(&set, argc, argv, &positional);
  if (code >= 0)
    return code;
  code = EXIT_VALID;
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    for (int64_t seed = 1; seed <= seeds; seed++)
      for (enum check_engine engine = ENGINE_AUTO; engine <= ENGINE_SEARCH && code == EXIT_VALID; engine++)
        code = print_counters(cases[i], (uint64_t)seed, engine);
  return code;
}
