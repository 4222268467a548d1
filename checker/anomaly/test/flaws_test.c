/* Compares the names of anomalies with the flaws that caused them. ASSAY_FLAWS_SEEDS sets the number of
 * histories and prints how many had a name. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "checker/anomaly/test/defective.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"

/* What can really happen in a store with each flaw. */
static const char *const true_names[FLAW_NONE + 1] = {
    [FLAW_LAG] =
        "|stale read|non-monotonic read|duplicate delivery|out-of-order delivery|lost lock|refusal of a free lock|",
    [FLAW_LOST_WRITE] =
        ("|stale read|lost write|lost update|double create|double delete|lost item|two lock holders|"
         "lost lock|refusal of a free lock|release of a lock that was not held|"),
    [FLAW_FAILED_WRITE] = "|dirty read|unexpected item|",
    [FLAW_DUPLICATE] = "|duplicate write|duplicate delivery|",
    [FLAW_INITIAL] = "|read of a value that was never written|unexpected item|",
    [FLAW_NONE] = "",
};

static bool is_true(const char *name, enum flaw flaw) {
  char word[80];
  snprintf(word, sizeof word, "|%s|", name);
  return strstr(true_names[flaw], word) != NULL;
}

static bool has_failure(const struct history *history) {
  bool found = false;
  for (size_t i = 0; i < history->count; i++)
    found |= history->operations[i].outcome == OUTCOME_FAIL;
  return found;
}

struct share {
  size_t invalid, named;
};

static void expect_truth(const struct defective_store *store, const struct check_result *result) {
  char *about;
  cr_assert_geq(asprintf(&about, "seed %" PRIu64 ", %s, flaw %d: %s: %s", store->seed, result->model,
                         store->flaw, result->anomaly ?: "no name", result->explanation),
                0);
  cr_expect(!result->anomaly || is_true(result->anomaly, store->flaw), "false name: %s", about);
  if (store->flaw == FLAW_FAILED_WRITE && result->anomaly)
    cr_expect(has_failure(result->counterexample), "the failed write is missing: %s", about);
  if (store->flaw == FLAW_INITIAL && store->model != STORE_FS && !store->repeats_values)
    cr_expect(strstr(result->explanation, "--initial"), "no hint: %s", about);
  struct check_result alone = checked(result->counterexample, (struct check_options){0});
  cr_expect_eq(alone.verdict, VERDICT_INVALID, "%s", about);
  check_result_free(&alone);
  free(about);
}

Test(flaws, get_no_false_name) {
  struct share shares[2] = {0}; /* With unique and with repeated values */
  for (uint64_t seed = 0; seed < seeds_to_try("ASSAY_FLAWS_SEEDS", 10000); seed++) {
    const struct defective_store store = {.seed = seed,
                                          .model = seed % STORE_MODELS,
                                          .flaw = seed / STORE_MODELS % FLAW_NONE,
                                          .repeats_values = seed / STORE_MODELS / FLAW_NONE % 2,
                                          .key = 1};
    struct history *history = history_new();
    defective_run(&store, history);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    if (result.verdict == VERDICT_INVALID) {
      /* A lock has only the values free and held. */
      struct share *share =
          &shares[store.repeats_values || store.model == STORE_LOCK || store.model == STORE_MUTEX];
      expect_truth(&store, &result);
      share->invalid++;
      share->named += result.anomaly != NULL;
    }
    check_result_free(&result);
    history_free(history);
  }
  if (getenv("ASSAY_FLAWS_SEEDS"))
    printf("named: %zu of %zu with unique values, %zu of %zu with repeated values\n", shares[0].named,
           shares[0].invalid, shares[1].named, shares[1].invalid);
  cr_assert_gt(shares[0].invalid, 0);
  cr_expect_geq(10 * shares[0].named, 9 * shares[0].invalid, "%zu of %zu", shares[0].named,
                shares[0].invalid);
}

Test(flaws, get_no_false_sentence_about_levels) {
  unsigned bounds = 0, losses = 0;
  for (uint64_t seed = 0; seed < 600; seed++) {
    const struct defective_store store = {
        .seed = seed, .model = seed % STORE_QUEUE, .flaw = seed % 2 ? FLAW_LAG : FLAW_LOST_WRITE, .key = 1};
    struct history *history = history_new();
    defective_run(&store, history);
    struct check_result result =
        checked(history, (struct check_options){.minimise = true, .weaker_budget_ns = 60 * NS_PER_S});
    const char *text = result.weaker.findings ?: "";
    const bool claims_level = strstr(text, "Writes are") || strstr(text, "sequential");
    if (store.flaw == FLAW_LAG) {
      cr_expect(!strstr(text, "los"), "seed %" PRIu64 ": %s", seed, text);
      bounds += claims_level;
    } else if (anomaly_is_loss(result.anomaly)) {
      const struct history *shown = result.counterexample;
      const bool is_last = shown->operations[shown->count - 1].invoke_index ==
                           history->operations[history->count - 1].invoke_index;
      cr_expect(!claims_level || is_last, "seed %" PRIu64 ": %s", seed, text);
      losses += result.weaker.has_loss;
    }
    check_result_free(&result);
    history_free(history);
  }
  cr_expect(bounds > 100 && losses > 20, "%u, %u", bounds, losses);
}

#define STORES 6

/* Returns the number of stores whose history alone is invalid with this name. */
static uint32_t count_alone(const struct check_result alone[STORES], const char *anomaly) {
  uint32_t count = 0;
  for (int i = 0; i < STORES; i++)
    count += alone[i].verdict == VERDICT_INVALID && strcmp(alone[i].anomaly ?: "", anomaly ?: "") == 0;
  return count;
}

/* Puts several stores into one history. Returns the number of kinds that its survey lists. */
static uint32_t survey_stores(uint64_t seed, bool has_flaws) {
  struct history *history = history_new();
  struct check_result alone[STORES];
  uint32_t invalid = 0, listed = 0;
  for (unsigned i = 0; i < STORES; i++) {
    const struct defective_store store = {.seed = seed * STORES + i,
                                          .model = seed % STORE_MODELS,
                                          .flaw = has_flaws ? (seed / STORE_MODELS + i) % (FLAW_NONE + 1)
                                                            : FLAW_NONE,
                                          .key = i + 1};
    struct history *part = history_new();
    defective_run(&store, history);
    defective_run(&store, part);
    alone[i] = checked(part, (struct check_options){.minimise = true});
    invalid += alone[i].verdict == VERDICT_INVALID;
    history_free(part);
  }
  struct check_result all = checked(history, (struct check_options){.minimise = true, .surveys = true});
  const uint32_t count = all.survey.count;
  cr_assert_eq(all.verdict, invalid > 0 ? VERDICT_INVALID : VERDICT_VALID, "seed %" PRIu64, seed);
  for (uint32_t i = 0; i < count; i++) {
    const struct anomaly_kind *kind = &all.survey.kinds[i];
    struct check_result again = checked(kind->counterexample, (struct check_options){0});
    cr_expect_eq(again.verdict, VERDICT_INVALID, "seed %" PRIu64 ": %s", seed, kind->explanation);
    cr_expect_eq(kind->count, count_alone(alone, kind->anomaly), "seed %" PRIu64 ": %s", seed,
                 kind->explanation);
    listed += kind->count;
    check_result_free(&again);
  }
  cr_expect_eq(listed, invalid, "seed %" PRIu64, seed);
  cr_expect_eq(all.survey.undecided, 0);
  for (int i = 0; i < STORES; i++)
    check_result_free(&alone[i]);
  check_result_free(&all);
  history_free(history);
  return count;
}

Test(survey, agrees_with_checking_each_part_alone) {
  uint32_t kinds = 0;
  for (uint64_t seed = 0; seed < 240; seed++)
    kinds += survey_stores(seed, true);
  cr_assert_gt(kinds, 2 * 240);
}

Test(survey, lists_nothing_for_a_valid_history) {
  for (uint64_t seed = 0; seed < 240; seed++)
    cr_assert_eq(survey_stores(seed, false), 0, "seed %" PRIu64, seed);
}
