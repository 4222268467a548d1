/* Tests that objects share the budget. A model with a scripted search simulates hard objects, so the
 * tests do not depend on which histories are hard. */
#include <unistd.h>

#include "checker/objects/decision.h"
#include "checker/test/checked.h"

enum { VALID, INVALID, ENDLESS, HUGE, LATE_VALID, LATE_INVALID, LARGE };

#define MEMORY 1000u

static const struct function functions[] = {{"v"}, {"i"}, {"e"}, {"h"}, {"V"}, {"I"}, {"l"}, {0}};

/* A late object is decided by its second search. */
static enum order_end scripted(const struct object_calls *part, struct order_budget *budget,
                               struct order *order) {
  const uint32_t kind = part->calls[0].function;
  const bool waits = kind == ENDLESS || (kind >= LATE_VALID && kind != LARGE && part->calls[0].slot++ == 0);
  *order = (struct order){0};
  while (waits && !order_budget_is_spent(budget, 0) && time_monotonic_ns() < budget->deadline_ns)
    usleep(200);
  if (waits || kind == HUGE || (kind == LARGE && budget->memory_limit < MEMORY))
    return ORDER_BUDGET;
  if (kind == INVALID || kind == LATE_INVALID)
    return ORDER_NONE;
  *order = (struct order){.calls = xcalloc(1, sizeof(uint32_t)), .count = 1};
  return ORDER_FOUND;
}

static const struct object_model model = {.entry = &(const struct model_entry){"scripted", functions},
                                          .find_order = scripted};

/* Returns a history with one key for each letter. */
static struct history *history_of(const char *letters) {
  struct history *history = history_new();
  history->model = text_of(model.entry->name);
  for (int i = 0; letters[i]; i++) {
    char key[16];
    snprintf(key, sizeof key, "%d", i);
    const struct arguments call = {
        .kind = OPERATION_CALL, .function = text_make(letters + i, 1), .key = text_of(key)};
    answer_ok(history, ask(history, 0, 0, call), (struct answer){0});
  }
  return history;
}

static enum verdict decide_on(uint32_t threads, const char *letters, int64_t time_ns) {
  struct history *history = history_of(letters);
  struct objects objects;
  struct order_budget budget = {.deadline_ns = time_monotonic_ns() + time_ns, .memory_limit = MEMORY};
  cr_assert_eq(objects_make(history, &model, history_initial(history), &objects, NULL), 0);
  struct decision decision = decision_make(history, &objects, threads, &budget);
  const enum verdict verdict = decision.verdict;
  if (verdict == VERDICT_VALID)
    cr_assert_eq(decision.placement_count, strlen(letters));
  decision_free(&decision);
  objects_free(&objects);
  history_free(history);
  return verdict;
}

static enum verdict decide(const char *letters, int64_t time_ns) {
  const enum verdict verdict = decide_on(1, letters, time_ns);
  cr_assert_eq(decide_on(3, letters, time_ns), verdict, "%s", letters);
  return verdict;
}

Test(decision, undecided_keys_hide_no_violation) {
  cr_assert_eq(decide("ei", 60 * NS_PER_S), VERDICT_INVALID);
  cr_assert_eq(decide("hvi", 60 * NS_PER_S), VERDICT_INVALID);
  cr_assert_eq(decide("eeeeeeeeeeeeeeeeeeeei", 50 * NS_PER_MS), VERDICT_INVALID);
  cr_assert_eq(decide("eI", 10 * NS_PER_S), VERDICT_INVALID);
}

Test(decision, keys_that_need_longer_are_searched_again) {
  cr_assert_eq(decide("VvV", 60 * NS_PER_S), VERDICT_VALID);
}

Test(decision, a_key_gets_all_memory_if_its_share_is_too_small) {
  cr_assert_eq(decide("llll", 60 * NS_PER_S), VERDICT_VALID);
}

Test(decision, an_unknown_verdict_names_the_undecided_keys) {
  struct history *history = history_of("vevh");
  struct check_result result =
      checked(history, (struct check_options){.object_model = &model, .time_budget_ns = 50 * NS_PER_MS});
  cr_assert_eq(result.verdict, VERDICT_UNKNOWN);
  cr_assert_str_eq(result.explanation,
                   "the budget ran out during the search of key 1 at index 2, of key 3 at "
                   "index 6; undecided keys: 2, valid keys: 2");
  check_result_free(&result);
  history_free(history);
}
