/* Tests the cases of `assay bench checker` in every shape: small ones against brute force, and larger ones
 * that are valid by construction. Effort is measured in states, not in seconds. */
#include <criterion/criterion.h>

#include <inttypes.h>

#include "checker/bench/bench.h"
#include "checker/bench/confirmed.h"
#include "checker/verify/verify.h"

static const char *const classes[] = {"hot:%s",
                                      "nested:%s:dirs=1",
                                      "nested:%s:dirs=1:batches",
                                      "nested:%s:dirs=1:anonymous",
                                      "nested:%s:hints",
                                      "register:%s",
                                      "register:%s:values=3",
                                      "cas-register:%s",
                                      "cas-register:%s:values=3:keys=2",
                                      "key-value:%s",
                                      "key-value:%s:values=2",
                                      "set:%s",
                                      "set:%s:values=3",
                                      "set-full:%s",
                                      "queue:%s",
                                      "queue:%s:values=3",
                                      "unordered-queue:%s",
                                      "unordered-queue:%s:values=3",
                                      "stack:%s",
                                      "stack:%s:values=3"};
static const unsigned shapes[] = {0, SHAPE_LATE, SHAPE_BURSTS, SHAPE_LONG, SHAPE_UNSEEN};

static struct history_case parsed_case(const char *text) {
  struct history_case item;
  struct error error;
  cr_assert_eq(history_case_parse(text, &item, &error), 0, "%s", error.message);
  return item;
}

/* Returns the case for a class, with `size` substituted for its %s. */
static struct history_case case_of(const char *class, const char *size, unsigned shape) {
  char text[HISTORY_CASE_NAME_SIZE];
  const char *gap = strstr(class, "%s");
  snprintf(text, sizeof text, "%.*s%s%s", (int)(gap - class), class, size, gap + 2);
  struct history_case item = parsed_case(text);
  item.shapes |= shape;
  return item;
}

/* Returns the verdict, and verifies the certificate of a valid one. */
static enum verdict decide(const struct history *history, const struct history_case *item, uint64_t seed,
                           uint64_t *states) {
  char name[HISTORY_CASE_NAME_SIZE];
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_history(history, &(struct check_options){0}, &result, &error), 0, "%s", error.message);
  const enum verdict verdict = result.verdict;
  cr_assert(verdict != VERDICT_VALID || is_confirmed(history, NULL, &result, &error),
            "%s, seed %" PRIu64 ": %s", history_case_name(item, name), seed, error.message);
  *states = result.counters.states;
  check_result_free(&result);
  return verdict;
}

/* -- Small histories ------------------------------------------------------------------------------------- */

/* Returns true if the certificate can be extended to one that assay-verify's code accepts. Tries every
 * extension. */
static bool has_order(const struct history *history, struct bytes *certificate, unsigned placed) {
  struct verification verification;
  cr_assert_eq(verify_certificate(history, "c", text_of_bytes(certificate), &verification, NULL), 0);
  if (verification.accepted || verification.line > 0)
    return verification.accepted;
  const size_t size = certificate->size;
  uint32_t first_completion = NO_EVENT;
  bool found = false;
  for (size_t i = 0; i < history->count && !found && history->operations[i].invoke_event < first_completion;
       i++) {
    const struct operation *operation = &history->operations[i];
    if (placed >> i & 1)
      continue;
    if (operation->outcome != OUTCOME_INFO && operation->complete_event < first_completion)
      first_completion = operation->complete_event;
    bytes_append_format(certificate, "%" PRIu64 "\n", operation->invoke_index);
    found = has_order(history, certificate, placed | 1u << i);
    certificate->size = size;
  }
  return found;
}

/* Gives one operation the result of another of the same kind, if there are two such operations. */
static void confuse_answers(struct history *history, struct random *random) {
  history->conventions.is_of_run =
      true; /* Writes only repeat their arguments, so their results mean nothing. */
  for (int tries = 0; tries < 30; tries++) {
    struct operation *a = &history->operations[random_below(random, history->count)];
    const struct operation *b = &history->operations[random_below(random, history->count)];
    const enum operation_kind kind = a->arguments->kind;
    if (a == b || (kind != OPERATION_CALL && a->answer == b->answer) || a->outcome == OUTCOME_INFO ||
        b->outcome == OUTCOME_INFO || kind != b->arguments->kind || kind == OPERATION_BATCH ||
        (kind == OPERATION_CALL && !text_equal(a->arguments->function, b->arguments->function)))
      continue;
    *history_change_answer(history, (size_t)(a - history->operations)) = operation_answer(b);
    a->outcome = b->outcome;
    return;
  }
}

Test(shapes, small_histories_agree_with_brute_force, .timeout = 240) {
  struct random random;
  struct bytes certificate = {0};
  size_t invalid = 0, all = 0;
  random_seed(&random, 1);
  for (size_t i = 0; i < ARRAY_SIZE(classes) * ARRAY_SIZE(shapes); i++)
    for (uint64_t seed = 1; seed <= 40; seed++, all++) {
      char name[HISTORY_CASE_NAME_SIZE];
      struct history_case item =
          case_of(classes[i / ARRAY_SIZE(shapes)], "3x100:15%", shapes[i % ARRAY_SIZE(shapes)]);
      item.operations = item.shapes & SHAPE_UNSEEN ? 6 : 8;
      struct history *history = history_case_make(&item, seed);
      uint64_t states;
      confuse_answers(history, &random);
      const enum verdict right = has_order(history, &certificate, 0) ? VERDICT_VALID : VERDICT_INVALID;
      cr_assert_eq(decide(history, &item, seed, &states), right, "%s, seed %" PRIu64 " is %s",
                   history_case_name(&item, name), seed, verdict_name(right));
      invalid += right == VERDICT_INVALID;
      history_free(history);
    }
  cr_assert(invalid > all / 8 && invalid < all - all / 8, "%zu of %zu are invalid", invalid, all);
  bytes_free(&certificate);
}

/* -- Larger histories ------------------------------------------------------------------------------------ */

static void expect_valid(const struct history_case *item, uint64_t seeds, uint64_t states_of_operation) {
  char name[HISTORY_CASE_NAME_SIZE];
  history_case_name(item, name);
  for (uint64_t seed = 1; seed <= seeds; seed++) {
    struct history *history = history_case_make(item, seed);
    uint64_t states;
    cr_assert_eq(decide(history, item, seed, &states), VERDICT_VALID, "%s, seed %" PRIu64, name, seed);
    cr_expect_leq(states, states_of_operation * item->operations, "%s, seed %" PRIu64 ": %" PRIu64 " states",
                  name, seed, states);
    history_free(history);
  }
}

Test(shapes, histories_of_a_correct_server_are_valid, .timeout = 240) {
  for (size_t i = 0; i < ARRAY_SIZE(classes); i++)
    for (size_t j = 0; j < ARRAY_SIZE(shapes); j++) {
      struct history_case item = case_of(classes[i], "8x500:3%", shapes[j]);
      const bool repeats = item.objects.values > 0;
      if (repeats && item.objects.class >= CLASS_QUEUE) /* duplicate items make the search much harder */
        item = case_of(classes[i], "3x100:2%", shapes[j]);
      /* Skip SHAPE_UNSEEN if values repeat, because other operations would read the same values. */
      if (!repeats || shapes[j] != SHAPE_UNSEEN)
        expect_valid(&item, 2, 100);
    }
}

/* ---- The cases themselves ---- */

/* In a register with unique values, some value must be read although a later write had already completed. */
Test(shapes, late_writes_take_effect_after_later_ones) {
  const struct history_case item = parsed_case("register:2x2k:10%:late");
  struct history *history = history_case_make(&item, 1);
  size_t late = 0;
  for (size_t write = 0; write < history->count; write++)
    for (size_t read = write + 50;
         history->operations[write].outcome == OUTCOME_INFO && read < history->count; read++)
      late += operation_input(&history->operations[write]).data &&
              text_equal(operation_output(&history->operations[read]),
                         operation_input(&history->operations[write]));
  cr_assert_gt(late, 0);
  history_free(history);
}

Test(shapes, the_reported_seed_gives_an_invalid_history) {
  const struct history_case item = parsed_case("register:4x200:lost");
  struct checker_bench bench = {.runs = 1};
  size_t skipped = 0;
  for (bench.seed = 1; bench.seed <= 10; bench.seed++) {
    struct checker_figures figures;
    uint64_t states;
    cr_assert_eq(checker_bench_run(&item, &bench, &figures, NULL), 0);
    struct history *history = history_case_make(&item, figures.seed);
    cr_assert_eq(decide(history, &item, figures.seed, &states), VERDICT_INVALID);
    skipped += figures.seed != bench.seed;
    history_free(history);
  }
  cr_assert_gt(skipped, 0, "no lost write was harmless");
}

Test(shapes, target_names_are_canonical_case_names) {
  static const char *const suites[] = {"usual", "hard"};
  for (size_t i = 0; i < ARRAY_SIZE(suites); i++) {
    const struct checker_suite *suite;
    char name[HISTORY_CASE_NAME_SIZE];
    cr_assert_eq(checker_suite_find(suites[i], &suite, NULL), 0);
    for (const struct checker_target *target = suite->targets; target < suite->targets + suite->count;
         target++) {
      const struct history_case item = parsed_case(target->item);
      cr_expect_eq(checker_target_find(history_case_name(&item, name)), target, "%s", target->item);
    }
  }
}

Test(shapes, an_invalid_case_is_reported_with_the_wrong_part) {
  static const char *const wrong[][2] = {
      {"cold:4x1k", "'cold' is not a class"},
      {"hot", "'' is not CLIENTSxOPERATIONS"},
      {"hot:0x1k", "'0x1k' is not"},
      {"hot:4x1k:101%", "'101%' is not between"},
      {"hot:4x1k:soon", "'soon' is neither"},
      {"hot:4x1k:batches", "only to the class nested"},
      {"hot:4x1k:values=3", "only to objects"},
      {"queue:4x1k:hints", "only to file systems"},
      {"set:4x1k:ghost-list", "only to file systems"},
      {"set:4x1k:keys=0", "'keys=0' needs a number"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
    struct history_case item;
    struct error error = {0};
    cr_expect_eq(history_case_parse(wrong[i][0], &item, &error), ERR_BAD_INPUT, "%s", wrong[i][0]);
    cr_expect(strstr(error.message, wrong[i][1]), "%s", error.message);
  }
}
