/* Queues, stacks and sets that are decided without the search: small ones against brute force, and every
 * order replayed. ASSAY_MODELS_SEEDS says how many of each. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "checker/objects/collections/test/plain.h"
#include "checker/objects/collections/test/played.h"
#include "checker/objects/objects.h"
#include "checker/test/checked.h"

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
};

/* Unless it lies, a history is valid; otherwise brute force says. */
static void compare(const struct play *play, struct random *random, uint64_t seed,
                    struct collections_tally *tally) {
  static const char *const initial[] = {"null", "[1]", "[1,2]"};
  struct history *history = played(play, random);
  struct objects objects;
  struct error error = {0};
  if (objects_make(history, NULL, &objects, &error) != 0 ||
      objects_fill(&objects, text_of(initial[play->given]), &error) != 0)
    cr_assert_fail("%s", error.message);
  struct object_calls *part = &objects.parts[0];
  struct order_budget budget = {.deadline_ns = INT64_MAX, .memory_limit = UINT64_MAX, .state_limit = 100000};
  struct order order = {0};
  const char *wrong = NULL;
  if (!play->model->decide(part, &budget, &order))
    wrong = play->repeats == 0 && play->silent == 0 ? "it is not decided" : NULL;
  else if (order.calls && ++tally->valid)
    wrong = plain_allows(play->model, part, &order) ? NULL : "the order is none";
  else if (++tally->invalid && (play->lies == 0 || plain_has_order(play->model, part)))
    wrong = "it has an order";
  else if (part->calls[order.stuck].complete == NO_EVENT || order.stuck < part->given)
    wrong = "the call that is stuck never completed";
  if (wrong)
    cr_assert_fail("%s, seed %" PRIu64 ": %s", play->model->name, seed, wrong);
  free(order.calls);
  objects_free(&objects);
  history_free(history);
}

static uint64_t count_seeds(void) {
  const char *more = getenv("ASSAY_MODELS_SEEDS");
  return more ? strtoull(more, NULL, 10) : 20000;
}

static void compare_small(const struct object_model *model) {
  const uint64_t seeds = count_seeds();
  struct collections_tally tally = {0};
  for (uint64_t seed = 0; seed < seeds; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct play play = any_play(model, &random);
    compare(&play, &random, seed, &tally);
  }
  /* Both verdicts are met, or this test tests nothing. */
  cr_assert(tally.valid > seeds / 10 && tally.invalid > seeds / 10, "%" PRIu64 ", %" PRIu64, tally.valid,
            tally.invalid);
}

/* Where brute force cannot follow. */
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

Test(queues, of_many_clients_have_their_orders) {
  find_orders(&queue_model);
}

Test(unordered_queues, of_many_clients_have_their_orders) {
  find_orders(&unordered_queue_model);
}

Test(stacks, of_many_clients_have_their_orders) {
  find_orders(&stack_model);
}

Test(sets, of_many_clients_have_their_orders) {
  find_orders(&set_model);
}
