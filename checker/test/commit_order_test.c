/* Tests histories whose results carry a commit index. */
#include <criterion/criterion.h>

#include <string.h>

#include "checker/bench/simulator.h"
#include "checker/test/checked.h"
#include "checker/test/naive.h"

static struct history *simulate(uint64_t seed, double unknown, enum defect defect) {
  const struct history_simulation simulation = {.seed = seed,
                                                .clients = 32,
                                                .operations = 3000,
                                                .rotation = 1000,
                                                .files = 8,
                                                .unknown = unknown,
                                                .defect = defect,
                                                .hints = true};
  return simulate_history(&simulation);
}

static struct check_result check(const struct history *history, bool ignore_hints) {
  return checked(history,
                 (struct check_options){.time_budget_ns = 200 * NS_PER_S, .ignore_hints = ignore_hints});
}

static void order_comes_from_the_indices(double unknown) {
  for (uint64_t seed = 1; seed <= 10; seed++) {
    struct history *history = simulate(seed, unknown, DEFECT_NONE);
    struct check_result result = check(history, false);
    cr_assert_eq(result.verdict, VERDICT_VALID);
    cr_assert_str_eq(result.method, "witness", "seed %lu: %s", (unsigned long)seed,
                     result.hints ? result.hints : "no objection");
    cr_assert(naive_accepts(history, result.linearization, result.linearization_count));
    cr_assert_null(result.hints);
    check_result_free(&result);
    history_free(history);
  }
}

Test(witness, indices_lead_to_an_order) {
  order_comes_from_the_indices(0);
}

Test(witness, unknown_outcomes_are_placed_between_entries) {
  order_comes_from_the_indices(0.005);
}

Test(witness, indices_do_not_hide_a_violation) {
  for (enum defect defect = DEFECT_NONE + 1; defect < DEFECTS; defect++) {
    struct history *history = simulate(1, 0, defect);
    struct check_result result = check(history, false), searched = check(history, true);
    cr_assert_eq(result.verdict, searched.verdict, "%s", defect_name(defect));
    cr_assert(result.verdict == VERDICT_VALID || result.hints == NULL);
    check_result_free(&result);
    check_result_free(&searched);
    history_free(history);
  }
}

Test(witness, a_wrong_index_is_reported_but_the_history_stays_valid) {
  struct history *history = simulate(1, 0, DEFECT_NONE);
  for (size_t i = history->count / 2;; i++)
    if (history->operations[i].outcome == OUTCOME_OK) {
      history_set_hints(history, &history->operations[i], (struct hints){.commit = 1});
      break;
    }
  struct check_result result = check(history, false);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_assert_str_neq(result.method, "witness");
  cr_assert(result.hints && strstr(result.hints, "commit index 1,"), "%s", result.hints);
  check_result_free(&result);
  history_free(history);
}

/* The indices respect real time, but the read claims to have seen an entry without its effect. */
Test(witness, an_index_that_contradicts_its_result_is_reported) {
  static const char lines[] =
      "{\"index\":0,\"time\":1,\"process\":1,\"type\":\"invoke\",\"f\":\"create\",\"value\":{\"path\":\"/a\"}}\n"
      "{\"index\":1,\"time\":2,\"process\":2,\"type\":\"invoke\",\"f\":\"exists\",\"value\":{\"path\":\"/a\"}}\n"
      "{\"index\":2,\"time\":3,\"process\":2,\"type\":\"ok\",\"f\":\"exists\",\"value\":{\"exists\":false},\"commit\":7}\n"
      "{\"index\":3,\"time\":4,\"process\":1,\"type\":\"ok\",\"f\":\"create\",\"value\":{},\"commit\":7}\n";
  struct history *history = NULL;
  struct error error = {0};
  cr_assert_eq(history_parse("lines", lines, strlen(lines), &history, NULL, &error), 0, "%s", error.message);
  struct check_result result = check(history, false);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_assert(result.hints && strstr(result.hints, "exists /a (index 1) returned commit index 7,"), "%s",
            result.hints);
  check_result_free(&result);
  history_free(history);
}
