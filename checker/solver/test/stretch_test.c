/* Stretches of long histories. checker-brute holds the solver against brute force on short ones. */
#include <criterion/criterion.h>

#include <inttypes.h>

#include "checker/bench/bench.h"
#include "checker/local/local.h"
#include "checker/solver/stretch.h"

static struct history *history_of(const char *text, uint64_t seed) {
  struct history_case item;
  struct error error;
  cr_assert_eq(history_case_parse(text, &item, &error), 0, "%s", error.message);
  return history_case_make(&item, seed);
}

static bool is_refuted(const struct problem *problem, struct stretch stretch, const bool *required,
                       uint64_t work) {
  struct all_touches touches;
  cr_assert(touches_make(&touches, problem, UINT64_MAX) && touches.complete);
  struct solver_limit limit = {work, INT64_MAX, UINT64_MAX};
  struct core *core = stretch_solve(problem, &touches, stretch, required, &limit).core;
  const bool refuted = core != NULL;
  free(core);
  touches_free(&touches);
  return refuted;
}

Test(stretch, none_of_a_valid_history_is_refuted, .timeout = 280) {
  static const char *const cases[] = {"nested:4x600:20%:late",
                                      "nested:8x600:5%:dirs=1:late:batches",
                                      "nested:8x600:5%:late:anonymous",
                                      "nested:8x600:5%:bursts",
                                      "nested:8x600:5%:long",
                                      "nested:4x600:unseen",
                                      "hot:8x600:5%",
                                      "wide:8x600:5%"};
  for (uint64_t seed = 1; seed <= 30 * ARRAY_SIZE(cases); seed++) {
    const char *text = cases[seed % ARRAY_SIZE(cases)];
    struct history *history = history_of(text, seed);
    struct problem *problem = problem_of_history(history);
    struct random random;
    random_seed(&random, seed);
    const uint32_t since = seed % 5 == 0 ? 0 : (uint32_t)random_below(&random, problem->event_count - 300);
    cr_assert_not(is_refuted(problem, (struct stretch){since, since + 300, since}, NULL, 3000000),
                  "%s, seed %" PRIu64, text, seed);
    problem_free(problem);
    history_free(history);
  }
}

/* With the order that the local search has found, a solution is near: so these can be as busy as any. */
Test(stretch, the_clauses_allow_an_order_of_a_busy_history, .timeout = 280) {
  static const char *const cases[] = {"nested:64x2k:5%:late", "nested:32x2k:10%:late:batches:dirs=1",
                                      "nested:32x2k:5%:late:anonymous", "hot:64x2k:5%"};
  for (uint64_t seed = 1; seed <= 5 * ARRAY_SIZE(cases); seed++) {
    const char *text = cases[seed % ARRAY_SIZE(cases)];
    struct history *history = history_of(text, seed);
    struct problem *problem = problem_of_history(history);
    struct local_search *local = local_new(problem, UINT64_MAX);
    struct local_progress progress;
    while (local_run(local, UINT32_MAX, &progress) != LOCAL_MENDED)
      continue;
    struct solver_limit limit = {UINT64_MAX, INT64_MAX, UINT64_MAX};
    const struct stretch stretch = {problem->event_count / 2, problem->event_count / 2 + 800,
                                    problem->event_count / 2};
    cr_assert(stretch_solve(problem, local_touches(local), stretch, NULL, &limit).possible,
              "%s, seed %" PRIu64, text, seed);
    local_free(local);
    problem_free(problem);
    history_free(history);
  }
}

/* Two sets answer version 2. Had the renames of unknown outcome come between them, each would have met
 * another file; the versions of the directory leave no room for that, unless the second stat shows version 6.
 */
static struct history *swapped_files(unsigned last_version) {
  static const char *const lines[][3] = {{"mkdir", "{'path':'/d'}", "{'creator':1}"},
                                         {"create", "{'path':'/d/f'}", "{'creator':2}"},
                                         {"create", "{'path':'/d/h'}", "{'creator':3}"},
                                         {"rename", "{'src':'/d/f','dst':'/d/g'}", NULL},
                                         {"rename", "{'src':'/d/h','dst':'/d/f'}", NULL},
                                         {"stat", "{'path':'/d'}", "{'version':3}"},
                                         {"set", "{'path':'/d/f','value':'x'}", "{'version':2}"},
                                         {"create", "{'path':'/d/a'}", "{'creator':8}"},
                                         {"set", "{'path':'/d/f','value':'y'}", "{'version':2}"},
                                         {"stat", "{'path':'/d'}", NULL}};
  struct bytes text = {0};
  bytes_append_format(&text, "{'history':1,'model':'fs'}\n");
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
    char head[80];
    const int size = snprintf(head, sizeof head, "{'time':%zu,'process':%zu,'f':'%s',", i, i, lines[i][0]);
    if (strcmp(lines[i][0], "stat") != 0)
      snprintf(head + size, sizeof head - (size_t)size, "'op':%zu,", i + 1);
    bytes_append_format(&text, "%s'type':'invoke','value':%s}\n", head, lines[i][1]);
    if (i + 1 == ARRAY_SIZE(lines))
      bytes_append_format(&text, "%s'type':'ok','value':{'version':%u}}\n", head, last_version);
    else if (lines[i][2] != NULL)
      bytes_append_format(&text, "%s'type':'ok','value':%s}\n", head, lines[i][2]);
  }
  for (size_t i = 0; i < text.size; i++)
    text.data[i] = text.data[i] == '\'' ? '"' : text.data[i];
  struct history *history;
  struct error warning, error;
  cr_assert_eq(history_parse("swapped", (const char *)text.data, text.size, &history, &warning, &error), 0,
               "%s", error.message);
  bytes_free(&text);
  return history;
}

Test(stretch, versions_of_a_directory_tell_what_unknown_outcomes_did) {
  for (unsigned version = 3; version <= 7; version++) {
    struct history *history = swapped_files(version);
    struct problem *problem = problem_of_history(history);
    cr_assert_eq(is_refuted(problem, (struct stretch){1, problem->event_count, 0}, NULL, UINT64_MAX),
                 version != 6, "%u", version);
    problem_free(problem);
    history_free(history);
  }
}

Test(stretch, no_answer_of_a_minimised_core_can_be_left_out, .timeout = 280) {
  uint32_t refuted = 0, shrunk = 0;
  for (uint64_t seed = 1; seed <= 40; seed++) {
    struct history *history = history_of("nested:8x300:10%:late:lost", seed);
    struct problem *problem = problem_of_history(history);
    struct all_touches touches;
    cr_assert(touches_make(&touches, problem, UINT64_MAX));
    const struct solver_limit limit = {STRETCH_WORK_MIN, INT64_MAX, UINT64_MAX};
    struct core *core = stretch_refute_around(problem, &touches, problem->step_count * 6 / 10, limit,
                                              &(struct possible_stretches){0});
    struct core *smallest = core != NULL ? core_minimise(problem, core, INT64_MAX) : NULL;
    bool *required = xcalloc(problem->step_count, sizeof *required);
    for (uint32_t i = 0; smallest != NULL && i < smallest->count; i++)
      required[smallest->steps[i]] = true;
    cr_assert(smallest == NULL || is_refuted(problem, smallest->stretch, required, UINT64_MAX));
    for (uint32_t i = 0; smallest != NULL && i < smallest->count; i++) {
      required[smallest->steps[i]] = false;
      cr_assert_not(is_refuted(problem, smallest->stretch, required, UINT64_MAX), "seed %" PRIu64, seed);
      required[smallest->steps[i]] = true;
    }
    refuted += core != NULL;
    shrunk += smallest != NULL && smallest->count < core->count;
    free(required);
    free(smallest);
    free(core);
    touches_free(&touches);
    problem_free(problem);
    history_free(history);
  }
  cr_assert(refuted >= 10 && shrunk >= 3, "%u refuted, %u shrunk", refuted, shrunk);
}

/* Neither the exact pass nor the story of one name decides these. */
Test(stretch, a_lost_set_among_hundreds_of_time_outs_is_found, .timeout = 280) {
  static const uint64_t seeds[] = {4, 8, 26};
  for (size_t i = 0; i < ARRAY_SIZE(seeds); i++) {
    struct history *history = history_of("nested:64x10k:5%:late:lost", seeds[i]);
    struct check_result result, alone;
    struct error error;
    cr_assert_eq(check_history(history, &(struct check_options){0}, &result, &error), 0);
    cr_assert_eq(result.verdict, VERDICT_INVALID);
    cr_assert(strstr(result.explanation, "whichever of the history's other mutations"), "%s",
              result.explanation);
    cr_assert_lt(result.counterexample->count, 200);
    cr_assert_eq(check_history(result.counterexample, &(struct check_options){0}, &alone, &error), 0);
    cr_assert_eq(alone.verdict, VERDICT_INVALID);
    check_result_free(&alone);
    check_result_free(&result);
    history_free(history);
  }
}
