/* Records random histories of a sometimes broken store, whose clients report absence and mismatches as
 * errors, and compares the verdicts with those of the same results in Assay's own spelling. */
#include "checker/bench/confirmed.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define SEEDS 300
#define PROCESSES 3

struct spelling {
  const char *absent, *mismatch; /* An absent key is a read of null if `absent` is NULL. */
};

static void complete(struct bytes *line, int process, const char *type, const char *function,
                     const char *value, const char *error) {
  bytes_append_format(line, "{:process %d :type :%s :f :%s :value %s :error %s}\n", process, type, function,
                      value, error);
}

/* Each operation takes effect at its invocation, and completes when its process is next chosen. */
static struct history *record(uint64_t seed, struct spelling spelling) {
  struct random random;
  struct bytes lines = {0}, pending[PROCESSES] = {0};
  int values[2] = {0}; /* By key; 0 is absent. */
  random_seed(&random, seed);
  for (int i = 0; i < 14; i++) {
    const int process = (int)random_below(&random, PROCESSES), key = (int)random_below(&random, 2),
              from = 1 + (int)random_below(&random, 2), to = 1 + (int)random_below(&random, 2);
    const int seen = random_below(&random, 12) == 0 ? (int)random_below(&random, 3) : values[key];
    const char *function = (const char *[]){"write", "read", "read", "cas", "cas"}[random_below(&random, 5)];
    if (*function == 'c' && seen == 0 && !spelling.absent)
      function = "read";
    char input[48], output[48];
    if (*function == 'c')
      snprintf(input, sizeof input, "[%d [%d %d]]", key, from, to);
    else
      snprintf(input, sizeof input, *function == 'w' ? "[%d %d]" : "[%d nil]", key, to);
    snprintf(output, sizeof output, seen ? "[%d %d]" : "[%d nil]", key, seen);
    bytes_append(&lines, pending[process].data, pending[process].size);
    bytes_clear(&pending[process]);
    complete(&lines, process, "invoke", function, input, "nil");
    if (*function != 'w' && seen == 0 && spelling.absent)
      complete(&pending[process], process, "fail", function, input, spelling.absent);
    else if (*function == 'c' && seen != from)
      complete(&pending[process], process, "fail", function, input, spelling.mismatch);
    else
      complete(&pending[process], process, "ok", function, *function == 'r' ? output : input, "nil");
    if (*function == 'w' || (*function == 'c' && seen == from))
      values[key] = to;
  }
  for (int process = 0; process < PROCESSES; process++) {
    bytes_append(&lines, pending[process].data, pending[process].size);
    bytes_free(&pending[process]);
  }
  struct history *history = parsed_bytes(lines.data, lines.size, NULL);
  bytes_free(&lines);
  return history;
}

/* Returns the verdict, or ERR_BAD_INPUT. */
static int verdict_of(uint64_t seed, struct spelling spelling, struct consistency level) {
  struct history *history = record(seed, spelling);
  struct check_result result;
  struct error why = {0};
  history->conventions.consistency = level;
  const int status = check_history(history, &(struct check_options){.minimise = true}, &result, &why);
  const int verdict = status ?: (int)result.verdict;
  if (verdict == VERDICT_VALID)
    cr_assert(is_confirmed(history, NULL, &result, &why), "seed %" PRIu64 ": %s", seed, why.message);
  if (verdict == VERDICT_INVALID) {
    struct check_result again = checked(result.counterexample, (struct check_options){0});
    cr_assert_eq(again.verdict, VERDICT_INVALID, "seed %" PRIu64 ": %s", seed, result.explanation);
    check_result_free(&again);
  }
  check_result_free(&result);
  history_free(history);
  return verdict;
}

static const struct spelling own = {NULL, ":mismatch"}, meaningless = {":busy", ":busy"};

Test(errors, those_of_maelstrom_are_results) {
  static const struct spelling maelstrom[] = {{"[:key-does-not-exist \"no\"]", "[:precondition-failed nil]"},
                                              {"[20 \"not found\"]", "[22 \"values did not match\"]"}};
  static const enum consistency_level levels[] = {CONSISTENCY_LINEARIZABLE, CONSISTENCY_SEQUENTIAL,
                                                  CONSISTENCY_ORDERED_SEQUENTIAL};
  int invalid = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const struct consistency level = {levels[seed % ARRAY_SIZE(levels)]};
    const int expected = verdict_of(seed, own, level);
    invalid += expected == VERDICT_INVALID;
    cr_assert_eq(verdict_of(seed, maelstrom[seed % 2], level), expected, "seed %" PRIu64, seed);
  }
  cr_expect(invalid > SEEDS / 10 && invalid < SEEDS / 2, "%d", invalid);
}

Test(errors, a_likely_meaning_is_refused_only_if_it_changes_the_verdict) {
  static const struct spelling likely[] = {{":not-found", ":cas-failed"},
                                           {"\"nats: key not found\"", "\"nats: wrong last sequence: 7\""},
                                           {"{:code \"NoSuchKey\"}", "\"412 Precondition Failed\""},
                                           {"\"zk: node does not exist\"", "\"BadVersionException\""},
                                           {"[:unknown \"KEY_NOT_FOUND\"]", "412"}};
  int refused = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    const int strict = verdict_of(seed, own, (struct consistency){0}),
              lenient = verdict_of(seed, meaningless, (struct consistency){0});
    refused += strict != lenient;
    cr_assert_eq(verdict_of(seed, likely[seed % ARRAY_SIZE(likely)], (struct consistency){0}),
                 strict == lenient ? strict : ERR_BAD_INPUT, "seed %" PRIu64, seed);
  }
  cr_expect_gt(refused, SEEDS / 20);
}

Test(errors, those_about_something_else_mean_nothing) {
  static const struct spelling others[] = {{"\"leader not found\"", "\"term mismatch\""},
                                           {"[:node-not-found \"no such key\"]", "\"checksum mismatch\""},
                                           {"\"NoNodeAvailableException\"", "\"timeout after 412 ms\""}};
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    cr_assert_eq(verdict_of(seed, others[seed % ARRAY_SIZE(others)], (struct consistency){0}),
                 verdict_of(seed, meaningless, (struct consistency){0}), "seed %" PRIu64, seed);
}
