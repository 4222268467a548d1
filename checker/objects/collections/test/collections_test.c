/* Tests the direct decisions for queues, stacks and sets. Small histories are compared with brute force, and
 * every linearization is replayed. ASSAY_MODELS_SEEDS sets the number of histories. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "checker/objects/collections/pairs.h"
#include "checker/objects/collections/test/plain.h"
#include "checker/objects/collections/test/played.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/objects.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"
#include "histories/test/parsed.h"

#define ONE_OF(random, ...)                                                                                  \
  ((const double[]){                                                                                         \
      __VA_ARGS__})[random_below(random, sizeof((const double[]){__VA_ARGS__}) / sizeof(double))]

static struct play any_play(const struct object_model *model, struct random *random) {
  struct play play = {.model = model};
  play.operations = (uint32_t)random_between(random, 3, 14);
  play.clients = (uint32_t)random_between(random, 2, 5);
  play.given = (uint32_t)ONE_OF(random, 0, 0, 0, 1, 2);
  play.lies = (uint32_t)ONE_OF(random, 0, 1, 2, 3);
  play.puts = ONE_OF(random, 0.3, 0.5, 0.6);
  play.lists = model == &set_model ? ONE_OF(random, 0, 0.4, 0.6) : ONE_OF(random, 0, 0, 0.3);
  play.contains = ONE_OF(random, 0, 0.4, 1);
  play.silent = ONE_OF(random, 0, 0, 0.5);
  play.repeats = ONE_OF(random, 0, 0, 0, 0.2);
  play.slow = ONE_OF(random, 0, 0.2);
  play.unknown_puts = ONE_OF(random, 0, 0.2);
  play.unknown_others = ONE_OF(random, 0, 0.2, 0.4);
  play.lost = ONE_OF(random, 0, 0.5);
  play.late = ONE_OF(random, 0, 0.5);
  return play;
}

struct collections_tally {
  uint64_t valid, invalid;
  uint64_t branches; /* Number of histories that needed backtracking */
};

/* Checks the model's decision. Returns a description of the error, or NULL. */
static const char *judge(const struct object_model *model, struct object_calls *part, bool is_valid,
                         bool may_be_open, struct collections_tally *tally) {
  struct order_budget budget = {.deadline_ns = INT64_MAX, .memory_limit = UINT64_MAX, .state_limit = 100000};
  struct order order = {0};
  if (!model->decide(part, &budget, &order))
    return may_be_open ? NULL : "it is not decided";
  tally->branches += budget.branches > 0;
  ++*(order.calls ? &tally->valid : &tally->invalid);
  if (order.calls) {
    const bool is_right = plain_allows(model, part, &order);
    free(order.calls);
    return is_right ? NULL : "the order is not a linearization";
  }
  if (is_valid || plain_has_order(model, part))
    return "it has an order";
  return order.stuck < part->given || part->calls[order.stuck].complete == NO_EVENT
             ? "the call that is stuck never completed"
             : NULL;
}

static const char *const initial_lists[] = {"null", "[1]", "[1,2]"};

static void make_objects(const struct history *history, uint32_t given, struct objects *objects) {
  struct error error = {0};
  if (objects_make(history, NULL, history_initial(history), objects, &error) != 0 ||
      objects_fill(objects, text_of(initial_lists[given]), &error) != 0)
    cr_assert_fail("%s", error.message);
}

static bool may_decline(const struct play *play) {
  if (play->model == &set_model)
    return play->repeats > 0 && play->lists > 0;
  return play->silent > 0 || (play->repeats > 0 && play->model != &queue_model);
}

static void compare(const struct play *play, struct random *random, uint64_t seed,
                    struct collections_tally *tally) {
  struct history *history = played(play, random);
  struct objects objects;
  make_objects(history, play->given, &objects);
  const char *wrong = judge(play->model, &objects.parts[0], play->lies == 0, may_decline(play), tally);
  if (wrong)
    cr_assert_fail("%s, seed %" PRIu64 ": %s", play->model->entry->name, seed, wrong);
  objects_free(&objects);
  history_free(history);
}

static uint64_t count_seeds(void) {
  return seeds_to_try("ASSAY_MODELS_SEEDS", 20000);
}

static struct collections_tally compare_all(const struct object_model *model, uint64_t seeds,
                                            struct play (*make_play)(const struct object_model *model,
                                                                     struct random *random)) {
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < seeds; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = make_play(model, &random);
    compare(&play, &random, seed, &tally);
  }
  return tally;
}

static void compare_small(const struct object_model *model) {
  const uint64_t seeds = count_seeds();
  const struct collections_tally tally = compare_all(model, seeds, any_play);
  /* The test is meaningful only if both verdicts occur. */
  cr_assert(tally.valid > seeds / 10 && tally.invalid > seeds / 10, "%" PRIu64 ", %" PRIu64, tally.valid,
            tally.invalid);
}

/* Checks that valid histories too large for brute force get a correct linearization. */
static void find_orders(const struct object_model *model) {
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < count_seeds() / 100; seed++) {
    struct random random;
    random_seed(&random, seed);
    struct play play = any_play(model, &random);
    play.operations = (uint32_t)random_between(&random, 30, 500);
    play.clients = (uint32_t)ONE_OF(&random, 3, 6, 16, 64);
    play.lies = 0;
    play.silent = 0;
    compare(&play, &random, seed, &tally);
  }
}

Test(queues, agree_with_brute_force) {
  compare_small(&queue_model);
}

Test(unordered_queues, agree_with_brute_force) {
  compare_small(&unordered_queue_model);
}

Test(stacks, agree_with_brute_force) {
  compare_small(&stack_model);
}

Test(sets, agree_with_brute_force) {
  compare_small(&set_model);
}

Test(queues, are_linearized_with_many_clients) {
  find_orders(&queue_model);
}

Test(unordered_queues, are_linearized_with_many_clients) {
  find_orders(&unordered_queue_model);
}

Test(stacks, are_linearized_with_many_clients) {
  find_orders(&stack_model);
}

Test(sets, are_linearized_with_many_clients) {
  find_orders(&set_model);
}

/* ---- Repeated values ---- */

static struct play repeating_play(const struct object_model *model, struct random *random) {
  struct play play = any_play(model, random);
  play.repeats = ONE_OF(random, 0.4, 0.7, 0.9);
  play.values = (uint32_t)ONE_OF(random, 0, 2, 3, 5);
  play.reports = ONE_OF(random, 0, 0, 0.5, 1);
  play.silent = 0;
  play.lists = model == &set_model ? 0 : play.lists;
  return play;
}

static void compare_repeating(const struct object_model *model) {
  const uint64_t seeds = 5 * count_seeds();
  const struct collections_tally tally = compare_all(model, seeds, repeating_play);
  cr_assert(tally.valid > seeds / 10 && tally.invalid > seeds / 20, "%" PRIu64 ", %" PRIu64, tally.valid,
            tally.invalid);
}

Test(queues, with_repeated_values_agree_with_brute_force) {
  compare_repeating(&queue_model);
}

Test(sets, with_returning_elements_agree_with_brute_force) {
  compare_repeating(&set_model);
}

/* The guess decides most small histories, so this runs the search alone. */
static enum order_end guess_nothing(const struct pairs *pairs, struct order_budget *budget,
                                    struct order *order) {
  (void)pairs;
  (void)budget;
  (void)order;
  return ORDER_BUDGET;
}

static enum order_end searched;

static enum order_end only_search(struct pairs *pairs, struct order_budget *budget, uint32_t *stuck) {
  searched = pairs_align(pairs, budget, stuck);
  return ORDER_BUDGET;
}

Test(queues, have_pairs_exactly_if_they_have_an_order) {
  uint64_t counts[ORDER_BUDGET + 1] = {0};
  for (uint64_t seed = 0; seed < 5 * count_seeds(); seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = repeating_play(&queue_model, &random);
    struct history *history = played(&play, &random);
    struct objects objects;
    make_objects(history, play.given, &objects);
    struct order_budget budget = {.deadline_ns = INT64_MAX, .memory_limit = UINT64_MAX};
    struct order order;
    searched = ORDER_BUDGET;
    pairs_decide(&objects.parts[0], (struct pairs_method){false, guess_nothing, only_search}, &budget,
                 &order);
    if (searched != ORDER_BUDGET &&
        (searched == ORDER_FOUND) != plain_has_order(&queue_model, &objects.parts[0]))
      cr_assert_fail("seed %" PRIu64, seed);
    counts[searched]++;
    objects_free(&objects);
    history_free(history);
  }
  cr_assert(counts[ORDER_FOUND] > count_seeds() && counts[ORDER_NONE] > count_seeds() / 4);
}

/* Every unknown outcome takes effect, so a search that wastes one finds no order. */
Test(queues, that_need_all_their_unknown_outcomes_are_linearized) {
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < count_seeds(); seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = {.model = &queue_model,
                              .operations = (uint32_t)random_between(&random, 15, 150),
                              .clients = (uint32_t)random_between(&random, 1, 3),
                              .values = (uint32_t)random_between(&random, 2, 4),
                              .puts = ONE_OF(&random, 0.4, 0.6),
                              .unknown_puts = ONE_OF(&random, 0.05, 0.1, 0.3),
                              .unknown_others = ONE_OF(&random, 0.05, 0.1, 0.3)};
    compare(&play, &random, seed, &tally);
  }
}

/* The state limit of judge() makes this fail if the search is exponential. */
Test(collections, with_few_values_are_linearized_within_linear_effort) {
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < count_seeds() / 100; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = {.model = seed % 2 ? &queue_model : &set_model,
                              .operations = 2000,
                              .clients = (uint32_t)ONE_OF(&random, 2, 5, 10),
                              .values = (uint32_t)ONE_OF(&random, 2, 5, 200),
                              .puts = 0.5,
                              .contains = 0.5,
                              .unknown_puts = ONE_OF(&random, 0, 0.01, 0.05),
                              .unknown_others = ONE_OF(&random, 0, 0.01, 0.05),
                              .lost = 0.5,
                              .late = 0.25};
    compare(&play, &random, seed, &tally);
  }
}

Test(queues, with_repeated_values_get_a_short_counterexample) {
  uint64_t fronts = 0, long_ones = 0;
  for (uint64_t seed = 0; seed < count_seeds() / 40; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = {.model = &queue_model,
                              .operations = 400,
                              .clients = 4,
                              .given = (uint32_t)ONE_OF(&random, 0, 0, 2),
                              .lies = 1,
                              .values = (uint32_t)ONE_OF(&random, 3, 5, 20),
                              .puts = 0.52,
                              .lists = ONE_OF(&random, 0, 0, 0.01),
                              .unknown_puts = ONE_OF(&random, 0, 0.01),
                              .unknown_others = ONE_OF(&random, 0, 0.01)};
    struct history *history = played(&play, &random);
    struct check_result result =
        checked(history, (struct check_options){.minimise = true, .initial = initial_lists[play.given]});
    cr_assert_neq(result.verdict, VERDICT_UNKNOWN);
    if (result.verdict == VERDICT_INVALID) {
      struct check_result alone = checked(result.counterexample, (struct check_options){0});
      cr_assert_eq(alone.verdict, VERDICT_INVALID, "seed %" PRIu64, seed);
      long_ones += result.counterexample->count > 50;
      fronts += strstr(result.explanation, "which leaves the queue") != NULL;
      check_result_free(&alone);
    }
    check_result_free(&result);
    history_free(history);
  }
  cr_assert_gt(fronts, count_seeds() / 400, "%" PRIu64, fronts);
  cr_assert_leq(long_ones, fronts / 20, "%" PRIu64 " of %" PRIu64, long_ones, fronts);
}

/* ---- Blocks of a stack that compete for pops of unknown outcome ---- */

#define STEPS 18u

/* Generates one call per step. A push completes in its step; a pop of the latest value completes soon, late
 * or never. */
static void write_steps(struct random *random, struct call calls[STEPS]) {
  uint32_t held[STEPS], size = 0;
  for (uint32_t step = 0; step < STEPS; step++) {
    struct call *call = &calls[step];
    const uint32_t event = step * (STEPS + 1), what = (uint32_t)random_below(random, 11);
    *call = (struct call){.operation = step, .invoke = event, .complete = event + 1, .function = TAKE_OUT};
    if (what < 2 && step > 0) {
      call->complete = NO_EVENT;
      call->outcome = OUTCOME_INFO;
    } else if (what < 6 && size > 0) {
      call->output.atom = held[--size];
      call->complete += (uint32_t)ONE_OF(random, 0, 2, 5, 8, 12) * (STEPS + 1) + step;
    } else {
      call->function = PUT_IN;
      call->input.atom = step + 1;
      if (size == 0 || random_chance(random, 0.3))
        held[size++] = call->input.atom;
    }
  }
}

Test(stacks, distribute_pops_of_unknown_outcome) {
  const struct atoms atoms = {.count = STEPS + 1};
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < count_seeds(); seed++) {
    struct random random;
    struct call calls[STEPS];
    random_seed(&random, seed);
    write_steps(&random, calls);
    struct object_calls part = {.calls = calls, .count = STEPS, .atoms = &atoms};
    const char *wrong = judge(&stack_model, &part, false, false, &tally);
    if (wrong)
      cr_assert_fail("seed %" PRIu64 ": %s", seed, wrong);
  }
  cr_assert_gt(tally.branches, count_seeds() / 1000, "%" PRIu64, tally.branches);
}

/* ---- Reasons ---- */

/* Checks that the counterexample has no linearization and gives the same reason on its own. Returns false in
 * the one allowed exception: a searched counterexample that was extended to hold for the whole history. */
static bool examine(const struct play *play, const struct check_result *result, uint64_t seed) {
  struct objects objects;
  make_objects(result->counterexample, play->given, &objects);
  cr_assert_not(plain_has_order(play->model, &objects.parts[0]), "%s", result->explanation);
  objects_free(&objects);
  struct check_result alone = checked(result->counterexample, (struct check_options){.minimise = true});
  cr_assert_eq(alone.verdict, VERDICT_INVALID);
  const bool is_same =
      strncmp(alone.explanation, result->explanation, strcspn(result->explanation, "\n")) == 0;
  cr_assert(is_same || strstr(result->explanation, "cannot be linearized"), "seed %" PRIu64 ": %s\nalone: %s",
            seed, result->explanation, alone.explanation);
  check_result_free(&alone);
  return is_same;
}

Test(collections, have_reasons_only_when_they_have_no_order) {
  const struct object_model *models[] = {&queue_model, &unordered_queue_model, &stack_model, &set_model};
  uint64_t shorter_alone = 0;
  for (uint64_t seed = 0; seed < count_seeds() / 2; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = any_play(models[seed % ARRAY_SIZE(models)], &random);
    struct history *history = played(&play, &random);
    struct check_result result =
        checked(history, (struct check_options){.minimise = true, .initial = initial_lists[play.given]});
    struct objects objects;
    make_objects(history, play.given, &objects);
    if (result.verdict == VERDICT_INVALID)
      shorter_alone += !examine(&play, &result, seed);
    else
      cr_assert_eq(explain_refute(play.model, history, &objects.parts[0], INT64_MAX), NONE, "seed %" PRIu64,
                   seed);
    objects_free(&objects);
    check_result_free(&result);
    history_free(history);
  }
  cr_assert_leq(shorter_alone, count_seeds() / 2000, "%" PRIu64, shorter_alone);
}

Test(sets, with_independent_elements_get_a_counterexample_on_one) {
  uint64_t searched_for = 0;
  for (uint64_t seed = 0; seed < count_seeds() / 100; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = {.model = &set_model,
                              .operations = 200,
                              .clients = 8,
                              .lies = 2,
                              .values = 3,
                              .puts = 0.4,
                              .contains = 0.3,
                              .reports = 1};
    struct history *history = played(&play, &random);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    const struct history *example = result.counterexample;
    for (size_t i = 0; example && i < example->count; i++)
      cr_assert(text_equal(operation_input(&example->operations[i]), operation_input(example->operations)),
                "seed %" PRIu64 ": %s", seed, result.explanation);
    searched_for += example && strstr(result.explanation, "cannot be linearized");
    check_result_free(&result);
    history_free(history);
  }
  cr_assert_gt(searched_for, 0);
}

#define ASK(process, f, value)                                                                               \
  "{\"process\":" #process ",\"type\":\"invoke\",\"f\":\"" #f "\",\"value\":" value "}\n"
#define DID(process, f, value)                                                                               \
  "{\"process\":" #process ",\"type\":\"ok\",\"f\":\"" #f "\",\"value\":" value "}\n"
#define PUT(f, value) ASK(0, f, value) DID(0, f, value)
#define GET(f, value) ASK(0, f, "null") DID(0, f, value)

static const struct {
  const char *lines, *explanation;
} reasons[] = {
    {ASK(1, dequeue, "null") PUT(enqueue, "1") PUT(enqueue, "2") GET(dequeue, "2") GET(dequeue, "1"),
     "dequeue (index 5) returned 2, but 1 was in front of it: enqueue 1 (index 1) had completed before enqueue 2 (index 3) began, and no operation had taken 1 out; dequeue (index 0) cannot explain this, because of dequeue (index 7)"},
    {ASK(1, dequeue, "null") PUT(enqueue, "1") PUT(enqueue, "2") GET(dequeue, "null"),
     "dequeue (index 5) returned nothing, but 2 values that were never returned were there before it began, and only 1 can have been taken unseen: by dequeue (index 0), of unknown outcome; they came from enqueue 1 (index 1) and enqueue 2 (index 3)"},
    {PUT(enqueue, "1") ASK(1, dequeue, "null") PUT(enqueue, "2") GET(dequeue, "1") DID(1, dequeue, "null"),
     "dequeue (index 2) returned nothing, but there was always an item: enqueue 1 (index 0) had completed before it began, enqueue 2 (index 3) had completed before dequeue (index 5) began, which returned 1, and no operation had taken 2 out"},
    {"{\"history\":1,\"model\":\"queue\"}\n" PUT(enqueue, "1") PUT(enqueue, "2") PUT(enqueue, "3")
         GET(drain, "[1,3,2]"),
     "drain (index 6) returned 3 before 2, which cannot be linearized with enqueue 2 (index 2) and enqueue 3 (index 4)"},
    {PUT(add, "1") ASK(1, add, "2") ASK(2, add, "3") ASK(3, read, "null") GET(read, "[1,2]")
         DID(3, read, "[1,3]"),
     "read (index 4) shows 3 but lacks 2, which cannot be linearized with add 2 (index 2), add 3 (index 3) and read (index 5) that shows 2 but lacks 3"},
    {PUT(add, "1") ASK(1, read, "null") PUT(add, "2") PUT(add, "3") DID(1, read, "[1,3]"),
     "read (index 2) shows 3 but lacks 2, which cannot be linearized with add 2 (index 3) and add 3 (index 5)"},
};

Test(collections, explain_their_violations) {
  for (size_t i = 0; i < ARRAY_SIZE(reasons); i++) {
    struct history *history = parsed(reasons[i].lines);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    cr_assert_eq(result.verdict, VERDICT_INVALID);
    cr_expect_str_eq(result.method, "direct");
    cr_expect_str_eq(result.explanation, reasons[i].explanation);
    check_result_free(&result);
    history_free(history);
  }
}
