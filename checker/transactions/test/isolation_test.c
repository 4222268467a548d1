/* Compares the checker of transactions with trying all orders, and with databases whose level is known.
 * ASSAY_MODELS_SEEDS=N in the environment makes a longer run. */
#include <criterion/criterion.h>

#include "checker/checker.h"
#include "checker/test/seeds.h"
#include "checker/transactions/test/database.h"
#include "checker/verify/verify.h"

static struct consistency level_at(uint64_t rank) {
  return consistency_of_transactions(rank / TRANSACTION_ORDERS % ISOLATIONS, rank % TRANSACTION_ORDERS);
}

static const char *printed(const struct history *history) {
  static struct bytes text;
  bytes_clear(&text);
  bytes_append_format(&text, "%s\n", consistency_name(history->conventions.consistency).text);
  history_print(history, 20, "", &text);
  return (const char *)text.data;
}

static bool accepts(const struct history *history, const struct check_result *result) {
  struct bytes certificate = {0};
  struct verification verification;
  certificate_print(history, result, &certificate);
  const int status = verify_certificate(history, "c", text_of_bytes(&certificate), &verification, NULL);
  bytes_free(&certificate);
  return status == 0 && verification.accepted;
}

/* Criterion's assertions are too slow for millions of calls. */
#define REQUIRE(condition, history, seed)                                                                    \
  do {                                                                                                       \
    if (!(condition))                                                                                        \
      cr_assert_fail("%s, seed %llu: %s", #condition, (unsigned long long)(seed), printed(history));         \
  } while (0)

/* Returns the levels that hold, as a bit set. */
static unsigned compare_with_all_orders(const struct database *database, uint64_t seed) {
  struct history *history = database_run(database, seed);
  struct check_result result;
  unsigned holds = 0;
  history->conventions.consistency = level_at(seed);
  const struct check_options options = {
      .minimise = true, .surveys = seed % 5 == 0, .weaker_budget_ns = 60 * NS_PER_S};
  REQUIRE(check_history(history, &options, &result, NULL) == 0, history, seed);
  for (unsigned rank = 0; rank < TRANSACTION_LEVELS; rank++) {
    const bool is_valid = some_order_explains(history, level_at(rank));
    struct history other = *history;
    other.conventions.consistency = level_at(rank);
    REQUIRE(result.levels[rank] == (is_valid ? GUARANTEE_HOLDS : GUARANTEE_FAILS), &other, seed);
    if (result.verdict == VERDICT_VALID && !is_valid) /* No certificate can prove a level that fails. */
      REQUIRE(!accepts(&other, &result), &other, seed);
    holds |= (unsigned)is_valid << rank;
  }
  REQUIRE(result.verdict == (holds >> seed % TRANSACTION_LEVELS & 1 ? VERDICT_VALID : VERDICT_INVALID),
          history, seed);
  if (result.verdict == VERDICT_VALID)
    REQUIRE(accepts(history, &result), history, seed);
  else
    REQUIRE(result.anomaly && !some_order_explains(result.counterexample, result.consistency), history, seed);
  REQUIRE(result.survey.undecided == 0, history, seed);
  for (uint32_t i = 1; i < result.survey.count; i++)
    REQUIRE(!some_order_explains(result.survey.kinds[i].counterexample, result.consistency), history, seed);
  check_result_free(&result);
  history_free(history);
  return holds;
}

static uint64_t seed_count(uint64_t usual) {
  return seeds_to_try("ASSAY_MODELS_SEEDS", usual);
}

static void compare_small_histories(bool has_registers) {
  unsigned alone[TRANSACTION_LEVELS] = {0}; /* How often a level fails although all weaker ones hold */
  struct random random;
  random_seed(&random, 1);
  for (uint64_t seed = 0; seed < seed_count(100000); seed++) {
    const uint64_t bits = random_next(&random);
    const struct database database = {.has_registers = has_registers,
                                      .dirty = (bits >> 8 & 3) == 0 ? 0.7 : 0,
                                      .transactions = 2 + (unsigned)(seed / 12 % 4),
                                      .clients = 1 + (bits & 3),
                                      .keys = 1 + (unsigned)(seed / 48 % 3),
                                      .most_steps = bits & 4 ? 4 : 2,
                                      .most_appends = 32,
                                      .reads = 0.5,
                                      .unknown = (double)(bits >> 3 & 1) * 0.25,
                                      .old_snapshot = (double)(bits >> 4 & 1) * 0.6,
                                      .any_version = (double)(bits >> 5 & 1) * 0.3,
                                      .no_abort = (double)(bits >> 6 & 1) * 0.8,
                                      .nonsense = (double)(bits >> 7 & 1) * 0.15};
    const unsigned holds = compare_with_all_orders(&database, seed);
    for (unsigned rank = 0; rank < TRANSACTION_LEVELS; rank++)
      alone[rank] += !(holds >> rank & 1) && (rank % 3 == 0 || (holds >> (rank - 1) & 1)) &&
                     (rank < 3 || (holds >> (rank - 3) & 1));
  }
  for (unsigned rank = 0; rank < TRANSACTION_LEVELS; rank++)
    cr_expect_gt(alone[rank], 0, "no history separates %s", consistency_name(level_at(rank)).text);
}

Test(isolation, small_histories_agree_with_all_orders_at_all_levels) {
  compare_small_histories(false);
}

Test(isolation, small_histories_on_registers_agree_with_all_orders_at_all_levels) {
  compare_small_histories(true);
}

/* Most reads show nothing here, so snapshot isolation depends on the search for an order of the appends. */
Test(isolation, unseen_appends_agree_with_all_orders) {
  unsigned valid = 0, invalid = 0;
  for (uint64_t i = 0; i < seed_count(100000) / 25; i++) {
    const struct database database = {.transactions = 6,
                                      .clients = 30,
                                      .keys = 4 + (unsigned)(i % 5),
                                      .most_steps = 4,
                                      .most_appends = 32,
                                      .reads = 0.4,
                                      .old_snapshot = 1,
                                      .no_abort = 1};
    const unsigned holds = compare_with_all_orders(&database, TRANSACTION_LEVELS * i + 6 + i % 3);
    valid += (holds >> 6 & 1) && !(holds >> 9 & 1);
    invalid += !(holds >> 6 & 1);
  }
  cr_assert(valid > 100 && invalid > 100, "%u, %u", valid, invalid);
}

/* Many writers of few keys leave the verdict to the search. */
Test(isolation, blind_writes_agree_with_all_orders) {
  unsigned valid = 0, invalid = 0;
  for (uint64_t seed = 0; seed < seed_count(100000) / 25; seed++) {
    const struct database database = {.has_registers = true,
                                      .transactions = 7,
                                      .clients = 2,
                                      .keys = 3 + (unsigned)(seed % 5),
                                      .most_steps = 4,
                                      .most_appends = 32,
                                      .reads = 0.4,
                                      .old_snapshot = 0.3,
                                      .no_abort = 1};
    const unsigned holds = compare_with_all_orders(&database, seed);
    valid += (holds >> 9 & 1) && !(holds >> 11 & 1);
    invalid += !(holds >> 9 & 1);
  }
  cr_assert(valid > 100 && invalid > 100, "%u, %u", valid, invalid);
}

#define EITHER_VERDICT VERDICT_VACUOUS

/* Checks the verdict, and its certificate or counterexample. */
static void check_large(const struct database *database, uint64_t seed, struct consistency level,
                        enum verdict expected) {
  struct history *history = database_run(database, seed);
  struct check_result result;
  history->conventions.consistency = level;
  REQUIRE(check_history(history, &(struct check_options){.minimise = true}, &result, NULL) == 0, history,
          seed);
  REQUIRE(result.verdict == expected || (expected == EITHER_VERDICT && result.verdict != VERDICT_UNKNOWN),
          history, seed);
  if (result.verdict == VERDICT_VALID) {
    REQUIRE(accepts(history, &result), history, seed);
  } else {
    struct check_result again;
    REQUIRE(result.counterexample->count <= (database->has_registers ? 12 : 6), result.counterexample, seed);
    REQUIRE(check_history(result.counterexample, &(struct check_options){0}, &again, NULL) == 0, history,
            seed);
    REQUIRE(again.verdict == VERDICT_INVALID, result.counterexample, seed);
    check_result_free(&again);
  }
  check_result_free(&result);
  history_free(history);
}

Test(isolation, large_histories_have_the_level_of_their_database) {
  for (uint64_t seed = 0; seed < seed_count(100000) / 4000; seed++) {
    struct database database = {.transactions = 3000,
                                .clients = 5 + 10 * (unsigned)(seed % 3),
                                .keys = 8u << (seed % 4),
                                .most_steps = 4,
                                .most_appends = 4u << (seed % 3),
                                .reads = seed % 2 ? 0.5 : 0.2,
                                .unknown = 0.05};
    check_large(&database, seed, consistency_of_transactions(ISOLATION_SNAPSHOT, seed / 2 % 3),
                VERDICT_VALID);
    /* With fewer reads or more keys, an anomaly may not show. */
    const enum verdict if_shown = seed % 4 == 1 ? VERDICT_INVALID : EITHER_VERDICT;
    check_large(&database, seed, consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME),
                if_shown);
    database.old_snapshot = 0.3;
    check_large(&database, seed, consistency_of_transactions(ISOLATION_SNAPSHOT, ORDER_FREE), VERDICT_VALID);
    check_large(&database, seed, consistency_of_transactions(ISOLATION_SNAPSHOT, ORDER_OF_TIME),
                VERDICT_INVALID);
    database.no_abort = 0.5;
    check_large(&database, seed, consistency_of_transactions(ISOLATION_SNAPSHOT, ORDER_FREE), if_shown);
  }
}

Test(isolation, large_histories_on_registers_have_the_level_of_their_database) {
  for (uint64_t seed = 0; seed < seed_count(100000) / 4000; seed++) {
    struct database database = {.has_registers = true,
                                .checks_reads = seed % 2,
                                .transactions = 2000,
                                .clients = 5 + 10 * (unsigned)(seed % 3),
                                .keys = 8u << (seed / 2 % 4),
                                .most_steps = 4,
                                .most_appends = 32,
                                .reads = 0.5,
                                .unknown = 0.05};
    const enum isolation isolation = database.checks_reads ? ISOLATION_SERIALIZABLE : ISOLATION_SNAPSHOT;
    check_large(&database, seed, consistency_of_transactions(isolation, ORDER_OF_TIME), VERDICT_VALID);
    database.old_snapshot = 0.3;
    check_large(&database, seed, consistency_of_transactions(isolation, ORDER_FREE), VERDICT_VALID);
    check_large(&database, seed, consistency_of_transactions(isolation, ORDER_OF_TIME), VERDICT_INVALID);
  }
}
