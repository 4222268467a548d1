/* Tests properties of every verdict, on simulated and hand-written histories. */
#include <criterion/criterion.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checker/bench/simulator.h"
#include "checker/test/checked.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"

/* Allows a long time for minimisation, so that the result does not depend on the machine's load. */
static struct check_result check(const struct history *history, bool minimise) {
  return checked(history, (struct check_options){.minimise = minimise, .minimise_time_ns = 8 * NS_PER_S});
}

static enum verdict verdict_of(const struct history *history) {
  struct check_result result = check(history, false);
  const enum verdict verdict = result.verdict;
  check_result_free(&result);
  return verdict;
}

static struct arguments stat_of(const char *path) {
  return (struct arguments){.kind = OPERATION_STAT, .path = text_of(path)};
}

/* -- Hand-written histories ------------------------------------------------------------------------------ */

Test(checker, empty_history_is_valid) {
  struct history *history = history_new();
  struct check_result result = check(history, true);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_assert_eq(result.linearization_count, 0);
  check_result_free(&result);
  history_free(history);
}

Test(checker, stale_read_is_found_and_explained) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 0, 1, create("/f")), (struct answer){.seen = SEEN_CREATOR, .creator = 1});
  answer_ok(history, ask(history, 0, 2, set("/f", "old")), (struct answer){0});
  answer_ok(history, ask(history, 1, 3, set("/f", "new")), (struct answer){0});
  answer_ok(history, ask(history, 0, 0, stat_of("/f")),
            (struct answer){.seen = SEEN_VALUE, .value = text_of("old")});
  struct check_result result = check(history, true);
  cr_assert_eq(result.verdict, VERDICT_INVALID);
  cr_assert_leq(result.counterexample->count, 4);
  cr_assert_not(naive_linearizable(result.counterexample));
  cr_assert(strstr(result.explanation, "stat /f (index 6)") != NULL, "%s", result.explanation);
  check_result_free(&result);
  history_free(history);
}

Test(checker, a_version_that_goes_back_has_a_small_counterexample) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 0, 1, create("/f")), (struct answer){.seen = SEEN_CREATOR, .creator = 1});
  for (uint64_t i = 2; i < 6; i++)
    answer_ok(history, ask(history, 0, i, set("/f", "v")),
              (struct answer){.seen = SEEN_VERSION, .version = i});
  answer_ok(history, ask(history, 1, 0, stat_of("/f")), (struct answer){.seen = SEEN_VERSION, .version = 4});
  struct check_result result = check(history, true);
  cr_assert_eq(result.verdict, VERDICT_INVALID);
  cr_assert_leq(result.counterexample->count, 3, "%zu operations", result.counterexample->count);
  check_result_free(&result);
  history_free(history);
}

Test(checker, unknown_set_carried_by_a_rename_explains_what_is_read) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 0, 1, create("/f")), (struct answer){0});
  ask(history, 1, 2, set("/f", "carried")); /* never completes */
  struct arguments rename = {.kind = OPERATION_RENAME, .path = text_of("/f"), .destination = text_of("/g")};
  answer_ok(history, ask(history, 0, 3, rename), (struct answer){0});
  answer_ok(history, ask(history, 0, 0, stat_of("/g")),
            (struct answer){.seen = SEEN_VALUE, .value = text_of("carried")});
  cr_assert_eq(verdict_of(history), VERDICT_VALID);
  answer_ok(history, ask(history, 0, 0, stat_of("/g")),
            (struct answer){.seen = SEEN_VALUE, .value = text_of("")});
  cr_assert_eq(verdict_of(history), VERDICT_INVALID);
  history_free(history);
}

/* The second create hides the first, which is then visible only in the directory's version. */
Test(checker, unknown_create_hidden_by_an_overwriting_one_explains_a_version) {
  struct history *history = history_new();
  const struct arguments mkdir = {.kind = OPERATION_MKDIR, .path = text_of("/d")};
  answer_ok(history, ask(history, 0, 1, mkdir), (struct answer){.seen = SEEN_CREATOR, .creator = 1});
  ask(history, 1, 2, create("/d/f")); /* never completes */
  struct arguments over = create("/d/f");
  over.overwrite = true;
  answer_ok(history, ask(history, 0, 3, over), (struct answer){.seen = SEEN_CREATOR, .creator = 3});
  for (uint64_t i = 4; i < 40; i++)
    answer_ok(history, ask(history, 0, i, set("/d/f", "v")), (struct answer){0});
  answer_ok(history, ask(history, 0, 0, stat_of("/d")), (struct answer){.seen = SEEN_VERSION, .version = 3});
  cr_assert_eq(verdict_of(history), VERDICT_VALID);
  answer_ok(history, ask(history, 0, 0, stat_of("/d")), (struct answer){.seen = SEEN_VERSION, .version = 4});
  cr_assert_eq(verdict_of(history), VERDICT_INVALID);
  history_free(history);
}

Test(checker, rejected_operations_are_ignored) {
  struct history *history = history_new();
  const size_t refused = ask(history, 0, 1, create("/f"));
  const struct answer answer = {.code = ANSWER_NOT_PRIMARY};
  history_complete(history, refused, OUTCOME_FAIL, &answer, 0);
  struct check_result result = check(history, true);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_assert_eq(result.linearization_count, 0);
  check_result_free(&result);
  history_free(history);
}

Test(checker, unknown_model_and_reused_op_ids_are_errors) {
  struct history *history = history_new();
  history->model = text_of("ledger");
  const struct check_options options = {0};
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_history(history, &options, &result, &error), ERR_BAD_INPUT);
  cr_assert(strstr(error.message, "ledger") != NULL);
  history->model = text_of("fs");
  answer_ok(history, ask(history, 0, 7, create("/f")), (struct answer){0});
  answer_ok(history, ask(history, 0, 7, create("/g")), (struct answer){0});
  cr_assert_eq(check_history(history, &options, &result, &error), ERR_BAD_INPUT);
  history_free(history);
}

Test(checker, exhausted_budget_gives_unknown_with_the_proved_prefix) {
  const struct history_simulation simulation = {
      .seed = 1, .clients = 32, .operations = 4000, .rotation = 2000, .files = 4, .unknown = 0.05};
  struct history *history = simulate_history(&simulation);
  const struct check_options options = {.time_budget_ns = 1};
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_history(history, &options, &result, &error), 0);
  cr_assert_eq(result.verdict, VERDICT_UNKNOWN);
  cr_assert_lt(result.proved_events, history->event_count);
  check_result_free(&result);
  history_free(history);
}

Test(checker, certificate_names_each_placed_operation_once) {
  const struct history_simulation simulation = {
      .seed = 3, .clients = 8, .operations = 500, .rotation = 200, .files = 4};
  struct history *history = simulate_history(&simulation);
  struct check_result result = check(history, false);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  char path[] = "/tmp/assay-certificate-XXXXXX";
  close(mkstemp(path));
  struct error error = {0};
  cr_assert_eq(certificate_write(history, &result, path, &error), 0, "%s", error.message);
  struct bytes content = {0};
  cr_assert_eq(file_read(path, &content, &error), 0);
  size_t lines = 0;
  for (size_t i = 0; i < content.size; i++)
    lines += content.data[i] == '\n';
  cr_assert_eq(lines, result.linearization_count + 1); /* plus the comment line */
  bytes_free(&content);
  unlink(path);
  check_result_free(&result);
  history_free(history);
}

/* ---- Laws ---- */

/* Removing a constraint must not make a valid history invalid. */
static void laws_hold(uint64_t seed) {
  struct history *history = random_history(seed);
  bool keep[16], weaken[16];
  if (verdict_of(history) == VERDICT_VALID) {
    for (size_t i = 0; i < history->count; i++) {
      const struct operation *operation = &history->operations[i];
      memset(keep, true, sizeof keep);
      memset(weaken, false, sizeof weaken);
      const bool changes =
          operation_is_mutation(operation->arguments->kind) && operation->outcome != OUTCOME_FAIL;
      *(changes ? &weaken[i] : &keep[i]) = changes;
      struct history *less = history_subset(history, keep, weaken);
      cr_assert_eq(verdict_of(less), VERDICT_VALID, "seed %lu, without the result of %zu",
                   (unsigned long)seed, i);
      history_free(less);
    }
  }
  history_free(history);
}

Test(checker, dropping_a_read_or_a_result_keeps_a_history_valid, .timeout = 60) {
  for (uint64_t seed = 1000000; seed < 1003000; seed++)
    laws_hold(seed);
}

/* Lengthens an operation by swapping its completion with the next event of another operation. */
static void stretch(struct history *history, size_t position) {
  struct operation *stretched = &history->operations[position];
  for (size_t i = 0; i < history->count && stretched->complete_event != NO_EVENT; i++) {
    struct operation *other = &history->operations[i];
    uint32_t *next = NULL;
    if (other->invoke_event == stretched->complete_event + 1)
      next = &other->invoke_event;
    else if (other->complete_event == stretched->complete_event + 1)
      next = &other->complete_event;
    if (next) {
      (*next)--;
      stretched->complete_event++;
      return;
    }
  }
}

Test(checker, lengthening_an_operation_keeps_a_history_valid, .timeout = 60) {
  for (uint64_t seed = 2000000; seed < 2003000; seed++) {
    struct history *history = random_history(seed);
    if (verdict_of(history) == VERDICT_VALID) {
      for (size_t i = 0; i < history->count; i++) {
        stretch(history, i); /* each operation is lengthened by one event only */
        cr_assert_eq(verdict_of(history), VERDICT_VALID, "seed %lu, %zu stretched", (unsigned long)seed, i);
      }
    }
    history_free(history);
  }
}

/* -- Simulated histories --------------------------------------------------------------------------------- */

static void correct_server_is_valid(struct history_simulation simulation) {
  struct history *history = simulate_history(&simulation);
  struct check_result result = check(history, false);
  cr_assert_eq(result.verdict, VERDICT_VALID, "seed %lu", (unsigned long)simulation.seed);
  cr_assert(naive_accepts(history, result.linearization, result.linearization_count));
  check_result_free(&result);
  history_free(history);
}

Test(checker, correct_servers_are_valid, .timeout = 60) {
  for (uint64_t seed = 1; seed <= 5; seed++) {
    correct_server_is_valid((struct history_simulation){
        .seed = seed, .clients = 16, .operations = 8000, .rotation = 2000, .files = 8, .unknown = 0.01});
    correct_server_is_valid((struct history_simulation){
        .seed = seed, .clients = 64, .operations = 8000, .rotation = 2000, .files = 8});
  }
}

Test(checker, defects_are_found_and_minimised, .timeout = 100) {
  for (enum defect defect = DEFECT_STALE_READ; defect < DEFECTS; defect++) {
    const struct history_simulation simulation = {
        .seed = 1, .clients = 8, .operations = 4000, .rotation = 1000, .files = 4, .defect = defect};
    struct history *history = simulate_history(&simulation);
    struct check_result result = check(history, true);
    if (result.verdict != VERDICT_VALID) { /* a defect may have no visible effect */
      cr_assert_eq(result.verdict, VERDICT_INVALID);
      /* a partial delete makes several results wrong */
      const size_t few = defect == DEFECT_HALF_DELETE ? 100 : 10;
      cr_assert_leq(result.counterexample->count, few, "%s: %zu operations", defect_name(defect),
                    result.counterexample->count);
      cr_assert_eq(verdict_of(result.counterexample), VERDICT_INVALID);
    }
    check_result_free(&result);
    history_free(history);
  }
}

/* -- Many violations in one history ---------------------------------------------------------------------- */

/* Removes the versions, which would let two results about one inode prove the violation. */
static void forget_versions(struct history *history) {
  for (size_t i = 0; i < history->count; i++) {
    struct answer *answer = history_change_answer(history, i);
    answer->seen &= ~(unsigned)SEEN_VERSION;
    history_change_arguments(history, i)->has_if_version = false;
    if (answer->code == ANSWER_VERSION_MISMATCH)
      answer->code = ANSWER_REFUSED;
  }
}

static void local_reads_are_made_small(uint64_t seed, bool versions) {
  const struct history_simulation simulation = {.seed = seed,
                                                .clients = 24,
                                                .operations = 8000,
                                                .rotation = 2000,
                                                .files = 3,
                                                .unknown = 0.005,
                                                .outages = 3,
                                                .defect = DEFECT_LAGGING};
  struct history *history = simulate_history(&simulation);
  if (!versions)
    forget_versions(history);
  struct check_result result = check(history, true);
  cr_assert_eq(result.verdict, VERDICT_INVALID, "seed %lu", (unsigned long)seed);
  cr_assert_leq(result.counterexample->count, 10, "seed %lu, %s versions: %zu operations",
                (unsigned long)seed, versions ? "with" : "without", result.counterexample->count);
  cr_assert_eq(verdict_of(result.counterexample), VERDICT_INVALID);
  cr_assert_not(naive_linearizable(result.counterexample));
  check_result_free(&result);
  history_free(history);
}

Test(checker, hundreds_of_stale_local_reads_are_minimised, .timeout = 280) {
  for (uint64_t seed = 1; seed <= 3; seed++) {
    local_reads_are_made_small(seed, true);
    local_reads_are_made_small(seed, false);
  }
}
