/* Tests the reasons for invalid histories of calls. The reason and the counterexample must have the same
 * operations, which must have no linearization and give the same reason on their own. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/objects.h"
#include "checker/objects/test/small_calls.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"
#include "histories/test/parsed.h"

static void check(const struct history *history, const char *initial, struct check_result *result) {
  *result = checked(history, (struct check_options){.minimise = true, .initial = initial});
}

/* ---- Random histories ---- */

static size_t count_names(const char *text, const struct history *history) {
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++)
    count += names_index(text, history->operations[i].invoke_index);
  return count;
}

/* Checks that the counterexample alone gives the same reason. A searched counterexample may have been
 * extended to hold for the whole history, and then has a shorter reason alone; such cases are counted. */
static void expect_same_reason(const struct check_result *result, size_t *shorter_alone) {
  struct check_result again;
  check(result->counterexample, NULL, &again);
  cr_assert_eq(again.verdict, VERDICT_INVALID, "%s", result->explanation);
  if ((strstr(result->explanation, "cannot be linearized") ||
       strstr(result->explanation, "which is impossible")) &&
      strncmp(again.explanation, result->explanation, explanation_reason_size(result->explanation)) != 0) {
    ++*shorter_alone;
    check_result_free(&again);
    return;
  }
  cr_assert(
      explanation_reason_size(again.explanation) == explanation_reason_size(result->explanation) &&
          memcmp(again.explanation, result->explanation, explanation_reason_size(result->explanation)) == 0,
      "%s\nalone: %s", result->explanation, again.explanation);
  if (!strchr(result->explanation, '\n'))
    cr_assert_null(strchr(again.explanation, '\n'), "%s\nalone: %s", result->explanation, again.explanation);
  cr_assert(again.counterexample->count == result->counterexample->count ||
                count_needed(&again) == count_needed(result),
            "%s\nalone: %s", result->explanation, again.explanation);
  check_result_free(&again);
}

/* Copies the steps that are in the counterexample to `shown`, and returns their number. */
static int find_shown(const struct history *history, const struct small_call *steps,
                      const struct history *counterexample, struct small_call *shown) {
  int count = 0;
  for (size_t i = 0, next = 0; i < history->count && next < counterexample->count; i++)
    if (history->operations[i].invoke_index == counterexample->operations[next].invoke_index) {
      shown[count++] = steps[i];
      next++;
    }
  cr_assert_eq((size_t)count, counterexample->count);
  return count;
}

/* If the reason claims to explain the other results, checks that they are linearizable without the
 * contradicted call. */
static void expect_explained(enum kind kind, struct content initial, const struct check_result *result,
                             const struct small_call *shown, int count) {
  struct small_call others[CALLS_MAX + 1];
  int other_count = 0;
  for (int i = 0; i < count; i++)
    if (result->roles[i] != REASON_CONTRADICTED &&
        (shown[i].outcome != OUTCOME_FAIL || !is_remarked(result, (size_t)i)))
      others[other_count++] = shown[i];
  cr_assert_lt(other_count, count);
  if (strstr(result->explanation, " the other results"))
    cr_assert(small_has_order(kind, initial, others, other_count), "%s", result->explanation);
}

/* Checks that the counterexample stays non-linearizable when the operations of unknown outcome are added. */
static void expect_confirmed(enum kind kind, struct content initial, const struct history *history,
                             const struct small_call *steps, const struct check_result *result) {
  struct small_call kept[CALLS_MAX + 1];
  int count = 0;
  for (size_t i = 0; i < history->count; i++)
    if (steps[i].outcome == OUTCOME_INFO ||
        names_index(result->explanation, history->operations[i].invoke_index))
      kept[count++] = steps[i];
  cr_assert_not(small_has_order(kind, initial, kept, count), "%s", result->explanation);
}

static void examine(enum kind kind, uint64_t seed, size_t *invalid, size_t *found, size_t *shorter_alone) {
  struct random random;
  struct small_call steps[CALLS_MAX + 1], shown[CALLS_MAX + 1];
  char json[4 * ROOM] = "";
  random_seed(&random, seed);
  const struct content initial = seed % 3 == 0 ? small_initial(&random, kind, json) : (struct content){0};
  const int count = small_make(&random, kind, initial, steps);
  struct history *history = small_history(kind, steps, count);
  struct check_result result;
  check(history, *json ? json : NULL, &result);
  if (result.verdict == VERDICT_INVALID) {
    const struct history *counterexample = result.counterexample;
    cr_assert_eq(count_names(result.explanation, history), counterexample->count, "%s", result.explanation);
    cr_assert_eq(count_names(result.explanation, counterexample), counterexample->count);
    const int shown_count = find_shown(history, steps, counterexample, shown);
    cr_assert_not(small_has_order(kind, initial, shown, shown_count), "%s", result.explanation);
    expect_explained(kind, initial, &result, shown, shown_count);
    expect_confirmed(kind, initial, history, steps, &result);
    expect_same_reason(&result, shorter_alone);
    ++*invalid;
    *found += strstr(result.explanation, "cannot be linearized") == NULL;
  }
  check_result_free(&result);
  history_free(history);
}

Test(explain, is_consistent_with_the_counterexample) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 3000);
  for (int kind = 0; kind < KINDS; kind++) {
    size_t invalid = 0, found = 0, shorter_alone = 0;
    for (uint64_t seed = 0; seed < seeds; seed++)
      examine((enum kind)kind, seed, &invalid, &found, &shorter_alone);
    cr_assert(invalid > seeds / 20, "%s", small_model((enum kind)kind));
    cr_assert(50 * shorter_alone < invalid, "%s: %zu of %zu", small_model((enum kind)kind), shorter_alone,
              invalid);
    /* Most reasons must be specific, not just a list of calls without a linearization. A mutex often needs a
     * counting argument, so its bar is lower. */
    cr_assert(100 * found > (kind == MUTEX ? 60 : 85) * invalid, "%s: %zu of %zu",
              small_model((enum kind)kind), found, invalid);
  }
}

/* ---- Reasons are minimal ---- */

#define ASK(process, f, value)                                                                               \
  "{\"process\":" process ",\"type\":\"invoke\",\"f\":\"" f "\",\"value\":" value "}\n"
#define DID(process, f, value)                                                                               \
  "{\"process\":" process ",\"type\":\"ok\",\"f\":\"" f "\",\"value\":" value "}\n"
#define DO(f, asked, answer) ASK("0", f, asked) DID("0", f, answer)

static const struct {
  const char *lines, *explanation;
} short_reasons[] = {
    {DO("enqueue", "1", "null") DO("enqueue", "2", "null") ASK("1", "dequeue", "null")
         DO("dequeue", "null", "2") DO("dequeue", "null", "1"),
     "dequeue (index 5) returned 2, but 1 was in front of it: enqueue 1 (index 0) had completed before enqueue 2 "
     "(index 2) began, and no operation had taken 1 out; dequeue (index 4) cannot explain this, because of dequeue (index 7)"},
    {DO("append", "\"b\"", "null") ASK("1", "append", "\"a\"") DO("delete", "null", "null")
         DO("put", "\"b\"", "null") DO("get", "null", "\"aa\""),
     "get (index 7) returned \"aa\", with \"a\" twice, but only append \"a\" (index 2) wrote it"},
    {DO("append", "\"a\"", "null") DO("append", "\"b\"", "null") DO("get", "null", "\"abc\""),
     "get (index 4) returned \"abc\", but no operation ever wrote \"abc\""},
    {DO("append", "\"a\"", "null") DO("get", "null", "\"ab\"") DO("append", "\"b\"", "null"),
     "get (index 2) returned \"ab\", but it ends in \"b\", which no operation had appended yet; there were also append "
     "\"a\" (index 0) and append \"b\" (index 4)"},
};

Test(explain, names_only_the_needed_operations) {
  for (size_t i = 0; i < ARRAY_SIZE(short_reasons); i++) {
    struct history *history = parsed(short_reasons[i].lines);
    struct check_result result;
    check(history, NULL, &result);
    cr_expect_eq(result.verdict, VERDICT_INVALID);
    cr_expect_eq(explanation_reason_size(result.explanation), strlen(short_reasons[i].explanation), "%s",
                 result.explanation);
    cr_expect(strncmp(result.explanation, short_reasons[i].explanation,
                      explanation_reason_size(result.explanation)) == 0,
              "%s", result.explanation);
    check_result_free(&result);
    history_free(history);
  }
}

/* ---- Reasons are sound ---- */

/* Checks that no short reason is found in a valid history. Short reasons are trusted without a search, so
 * that would be a false violation. */
static void expect_nothing(enum kind kind, const struct history *history, const char *initial,
                           uint64_t seed) {
  struct objects objects;
  struct error error = {0};
  cr_assert_eq(objects_make(history, NULL, history_initial(history), &objects, &error), 0, "%s",
               error.message);
  if (*initial)
    cr_assert_eq(objects_fill(&objects, text_of(initial), &error), 0, "%s", error.message);
  for (uint32_t i = 0; i < objects.part_count; i++)
    cr_assert_eq(explain_refute(objects.model, history, &objects.parts[i], INT64_MAX), NONE, "%s, seed %llu",
                 small_model(kind), (unsigned long long)seed);
  objects_free(&objects);
}

Test(explain, finds_no_reason_in_a_valid_history) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 10000);
  for (int kind = 0; kind < KINDS; kind++) {
    size_t valid = 0;
    for (uint64_t seed = 0; seed < seeds; seed++) {
      struct random random;
      struct small_call steps[CALLS_MAX + 1];
      char json[4 * ROOM] = "";
      random_seed(&random, seed);
      const struct content initial =
          seed % 3 == 0 ? small_initial(&random, (enum kind)kind, json) : (struct content){0};
      const int count = small_make(&random, (enum kind)kind, initial, steps);
      if (!small_has_order((enum kind)kind, initial, steps, count))
        continue;
      struct history *history = small_history((enum kind)kind, steps, count);
      expect_nothing((enum kind)kind, history, json, seed);
      history_free(history);
      valid++;
    }
    cr_assert_gt(valid, seeds / 20);
  }
}
