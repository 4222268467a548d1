/* Compares every model with a brute-force oracle that has its own simple object and tries every order. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "checker/objects/test/small_calls.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"

/* Replays the linearization of a valid history on the oracle. */
static void replay(enum kind kind, struct content initial, const struct small_call *steps, int count,
                   const struct check_result *result) {
  unsigned placed = 0;
  for (size_t i = 0; i < result->linearization_count; i++) {
    const int next = (int)result->linearization[i];
    cr_assert(small_may_be_next(steps, count, placed, next));
    placed |= 1u << next;
  }
  for (int i = 0; i < count; i++)
    cr_assert((placed & 1u << i) || steps[i].complete < 0);
  cr_assert(small_allows_order(kind, initial, steps, result->linearization, result->linearization_count));
}

static enum verdict check(const struct history *history, const char *initial, bool minimise,
                          struct check_result *result) {
  *result = checked(history, (struct check_options){.minimise = minimise, .initial = initial});
  return result->verdict;
}

/* If the explanation suggests an initial value, checks that it makes the history valid exactly if it says so.
 * Returns true if it does. */
static bool try_hint(const struct history *history, const char *explanation) {
  static const char flag[] = "--initial ";
  const char *hint = strstr(explanation, flag);
  if (!hint)
    return false;
  struct check_result result;
  char *initial = xstrdup(hint + strlen(flag)), *begin = initial + (*initial == '\'');
  if (begin > initial)
    *strchr(begin, '\'') = '\0';
  const bool is_valid = strstr(explanation, "\nValid if ") != NULL;
  cr_assert_eq(check(history, begin, false, &result), is_valid ? VERDICT_VALID : VERDICT_INVALID, "%s",
               explanation);
  check_result_free(&result);
  free(initial);
  return is_valid;
}

/* Checks that the counterexample is invalid on its own without further options, also after saving it to a
 * file. */
static void check_again(const struct history *counterexample, bool in_file) {
  char path[] = "/tmp/assay-models-XXXXXX";
  struct history *saved = NULL;
  struct check_result result;
  struct error error = {0};
  if (in_file) {
    close(mkstemp(path));
    cr_assert_eq(history_save(counterexample, path, &error), 0, "%s", error.message);
    cr_assert_eq(history_read(path, &saved, NULL, &error), 0, "%s", error.message);
    unlink(path);
  }
  cr_assert_eq(check(saved ? saved : counterexample, NULL, false, &result), VERDICT_INVALID);
  check_result_free(&result);
  history_free(saved);
}

struct models_tally {
  size_t valid, hints;
};

static void compare(enum kind kind, uint64_t seed, bool is_given, struct models_tally *tally) {
  struct random random;
  char json[4 * ROOM];
  struct small_call steps[CALLS_MAX + 1];
  random_seed(&random, seed);
  const struct content initial = small_initial(&random, kind, json), nothing = {0};
  const int count = small_make(&random, kind, initial, steps);
  struct history *history = small_history(kind, steps, count);
  struct check_result result;
  check(history, is_given && *json ? json : NULL, seed % 8 == 0, &result);
  const bool expected = small_has_order(kind, is_given ? initial : nothing, steps, count);
  cr_assert_eq(result.verdict, expected ? VERDICT_VALID : VERDICT_INVALID, "%s, seed %llu: %s",
               small_model((enum kind)kind), (unsigned long long)seed, verdict_name(result.verdict));
  if (expected)
    replay(kind, is_given ? initial : nothing, steps, count, &result);
  else
    cr_assert(result.counterexample->count > 0 && result.explanation);
  if (!expected && seed % 8 == 0)
    check_again(result.counterexample, seed % 64 == 0);
  tally->valid += expected;
  tally->hints += !expected && try_hint(history, result.explanation);
  check_result_free(&result);
  history_free(history);
}

Test(models, agree_with_brute_force) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 4000);
  for (int kind = 0; kind < KINDS; kind++) {
    struct models_tally tally = {0};
    for (uint64_t seed = 0; seed < seeds; seed++)
      compare((enum kind)kind, seed, seed % 3 > 0, &tally);
    /* The test is meaningful only if both verdicts and some hints occur. */
    cr_assert(tally.valid > seeds / 20 && tally.valid < seeds - seeds / 20 && tally.hints > seeds / 2000,
              "%s: %zu, %zu", small_model((enum kind)kind), tally.valid, tally.hints);
  }
}

/* ---- Registers and keys, in more shapes and with more calls ---- */

static struct small_shape draw_shape(struct random *random, enum kind kind) {
  static const unsigned of_registers[] = {03, 07, 07, 07, 06, 05}, of_keys[] = {03, 07, 07, 017, 037, 05};
  static const double unknown[] = {0, 0.1, 0.2, 0.4};
  /* Brute force is slow on the longest histories, so they are rare. */
  const uint64_t most =
      (kind == REGISTER ? SHAPED_CALLS_MAX : 15) * (random_chance(random, 0.05) ? 3u : 2u) / 3;
  const int calls = 4 + (int)random_below(random, most - 3);
  const int values = (int)random_below(random, 6);
  return (struct small_shape){
      .calls = calls,
      .clients = 2 + (int)random_below(random, 11),
      .values = values == 1 ? 0 : values,
      .functions = (kind == REGISTER ? of_registers : of_keys)[random_below(random, ARRAY_SIZE(of_keys))],
      .odd_texts = random_chance(random, 0.25),
      .unknown = unknown[random_below(random, ARRAY_SIZE(unknown))],
      .lies = (double)random_below(random, 8) / calls,
  };
}

static void compare_shapes(enum kind kind) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 20000);
  uint64_t met[2][2] = {0}; /* Number of histories, indexed by [is valid][needed a search] */
  for (uint64_t seed = 0; seed < seeds; seed++) {
    struct random random;
    struct small_call steps[SHAPED_CALLS_MAX];
    struct check_result result;
    char json[4 * ROOM];
    random_seed(&random, seed);
    const struct content initial = small_initial(&random, kind, json);
    const struct small_shape shape = draw_shape(&random, kind);
    small_make_shaped(&random, kind, &shape, initial, steps);
    struct history *history = small_history(kind, steps, shape.calls);
    const bool valid = check(history, *json ? json : NULL, false, &result) == VERDICT_VALID;
    if (valid)
      replay(kind, initial, steps, shape.calls, &result);
    else
      cr_assert(result.verdict == VERDICT_INVALID && !small_has_order(kind, initial, steps, shape.calls),
                "seed %llu", (unsigned long long)seed);
    met[valid][strcmp(result.method, "direct") != 0]++;
    check_result_free(&result);
    history_free(history);
  }
  for (int i = 0; i < 4; i++)
    cr_assert_gt(met[i / 2][i % 2], seeds / 50, "%d: %llu", i, (unsigned long long)met[i / 2][i % 2]);
}

Test(models, registers_of_many_shapes_agree_with_brute_force) {
  compare_shapes(REGISTER);
}

Test(models, keys_of_many_shapes_agree_with_brute_force) {
  compare_shapes(KEY_VALUE);
}
