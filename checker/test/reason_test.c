/* Tests that explanations are self-contained. A counterexample must contain every operation that its
 * explanation names and nothing superfluous. It must be contradictory regardless of the rest of its history,
 * and give the same explanation when checked on its own. */
#include <criterion/criterion.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checker/bench/simulator.h"
#include "checker/fs/counterexample/counterexample.h"
#include "checker/test/checked.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"

/* -- Small random histories, compared with brute force --------------------------------------------------- */

#define WRONG_MAX 5 /* maximum number of failures to print */
#define SMALL 6     /* counterexamples up to this size must be minimal */
#define FEW 8       /* maximum size of a counterexample for any defect */

struct reason_tally {
  size_t invalid, wrong;
  const char *name;
  uint64_t seed;
};

/* Uses generous time limits, so that the result does not depend on the machine's load. */
static struct check_result check(const struct history *history) {
  return checked(history, (struct check_options){.time_budget_ns = 200 * NS_PER_S,
                                                 .minimise = true,
                                                 .minimise_time_ns = 60 * NS_PER_S});
}

static void complain(struct reason_tally *tally, const char *what, const struct check_result *found) {
  if (tally->wrong++ >= WRONG_MAX)
    return;
  fprintf(stderr, "%s %" PRIu64 ": %s: %s\n", tally->name, tally->seed, what, found->explanation);
  random_history_print(found->counterexample);
}

static void mark(const struct history *history, const struct history *part, bool *marks) {
  memset(marks, false, history->count);
  for (size_t i = 0; i < history->count; i++)
    for (size_t j = 0; j < part->count; j++)
      marks[i] |= history->operations[i].invoke_index == part->operations[j].invoke_index;
}

/* Returns the end of the first line. A second line may refer to operations outside the counterexample. */
static const char *end_of_reason(const struct check_result *found) {
  return found->explanation + strcspn(found->explanation, "\n");
}

static bool names_only_its_own(const struct check_result *found) {
  const char *end = end_of_reason(found);
  for (const char *at = found->explanation; (at = strstr(at, "(index ")) != NULL && at < end; at++) {
    const uint64_t index = strtoull(at + strlen("(index "), NULL, 10);
    bool known = false;
    for (size_t i = 0; i < found->counterexample->count; i++)
      known |= found->counterexample->operations[i].invoke_index == index;
    if (!known)
      return false;
  }
  return true;
}

static bool says_the_same(const struct check_result *found, const struct check_result *again) {
  /* For a solver core, compare only the verdict. Checked on its own, it lacks the operations that created its
   * files, and so fails for another reason. */
  if (explanation_is_of_core(found->explanation))
    return again->verdict == VERDICT_INVALID;
  const size_t length = explanation_reason_size(found->explanation);
  return again->verdict == VERDICT_INVALID && explanation_reason_size(again->explanation) == length &&
         strncmp(again->explanation, found->explanation, length) == 0 &&
         count_needed(again) == count_needed(found);
}

static bool holds_for(const struct history *history, const struct history *part, const struct claim *claim) {
  uint32_t positions[RANDOM_OPERATIONS_MAX];
  for (uint32_t i = 0; i < history->count; i++)
    positions[i] = i;
  const struct failure failure = {
      .history = history, .positions = positions, .count = (uint32_t)history->count};
  return claim_holds(&failure, part, claim);
}

static struct check_result check_part(const struct history *history, const bool *keep, struct claim *claim) {
  const struct check_options options = {.minimise = true};
  struct history *part = history_subset(history, keep, NULL);
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_and_claim(part, &options, &result, claim, &error), 0, "%s", error.message);
  history_free(part);
  return result;
}

/* Returns true if the counterexample is minimal. With one or two operations, the explanation must name them
 * all. With more, removing any one must leave operations that can be explained, or whose reason is false for
 * the whole history, or whose reason is weaker because it relies on an empty initial state. Large
 * counterexamples are not checked. */
static bool is_minimal(const struct history *history, const struct check_result *found) {
  const struct history *counterexample = found->counterexample;
  bool keep[RANDOM_OPERATIONS_MAX], minimal = true;
  if (counterexample->count > SMALL)
    return true;
  struct claim whole, rest;
  memset(keep, true, counterexample->count);
  struct check_result again = check_part(counterexample, keep, &whole);
  for (size_t i = 0; i < counterexample->count && minimal; i++) {
    if (count_needed(found) <= 2 || is_remarked(found, i)) {
      minimal = names_index(found->explanation, counterexample->operations[i].invoke_index);
      continue;
    }
    keep[i] = false;
    struct check_result result = check_part(counterexample, keep, &rest);
    minimal = result.verdict != VERDICT_INVALID ||
              (whole.kind == CLAIM_OCCUPANT && rest.kind != CLAIM_OCCUPANT) ||
              !holds_for(history, result.counterexample, &rest);
    keep[i] = true;
    free(rest.path);
    check_result_free(&result);
  }
  free(whole.path);
  check_result_free(&again);
  return minimal;
}

static void examine(struct reason_tally *tally, const struct history *history) {
  struct check_result found = check(history);
  if (found.verdict == VERDICT_INVALID) {
    bool marks[RANDOM_OPERATIONS_MAX];
    tally->invalid++;
    mark(history, found.counterexample, marks);
    struct check_result again = check(found.counterexample);
    if (naive_linearizable(found.counterexample))
      complain(tally, "can be explained", &found);
    else if (!says_the_same(&found, &again))
      complain(tally, again.explanation, &found);
    else if (!names_only_its_own(&found))
      complain(tally, "names an operation that is not in it", &found);
    else if (!naive_contradicts(history, marks))
      complain(tally, "does not hold for the whole history", &found);
    else if (!is_minimal(history, &found))
      complain(tally, "could be smaller", &found);
    check_result_free(&again);
  }
  check_result_free(&found);
}

Test(reason, holds_for_random_histories, .timeout = 100) {
  struct reason_tally tally = {.name = "random"};
  for (tally.seed = 1; tally.seed <= 2000; tally.seed++) {
    struct history *history = random_history(tally.seed);
    examine(&tally, history);
    history_free(history);
  }
  cr_assert_gt(tally.invalid, 200);
  cr_assert_eq(tally.wrong, 0, "%zu of %zu", tally.wrong, tally.invalid);
}

static void examine_fault(enum random_fault fault, const char *name) {
  struct reason_tally tally = {.name = name};
  for (tally.seed = 1; tally.seed <= 2000; tally.seed++) {
    struct history *history = random_faulty_history(tally.seed, fault);
    examine(&tally, history);
    history_free(history);
  }
  cr_assert_gt(tally.invalid, 40, "%zu", tally.invalid);
  cr_assert_eq(tally.wrong, 0, "%zu of %zu", tally.wrong, tally.invalid);
}

Test(reason, holds_for_stale_reads, .timeout = 100) {
  examine_fault(FAULT_STALE, "stale");
}

Test(reason, holds_for_lost_mutations, .timeout = 100) {
  examine_fault(FAULT_LOST, "lost");
}

Test(reason, holds_for_late_mutations, .timeout = 100) {
  examine_fault(FAULT_LATE, "late");
}

Test(reason, holds_for_doubled_mutations, .timeout = 100) {
  examine_fault(FAULT_TWICE, "twice");
}

/* ---- Directories that move ---- */

#define MOVING_DIRECTORIES 3
#define MOVES 9

/* Appends the path of directory `moved`. `parents` has the parent of each directory, or -1 for the root. */
static void append_place(struct bytes *path, const int *parents, int moved) {
  if (parents[moved] >= 0)
    append_place(path, parents, parents[moved]);
  bytes_append_format(path, "/m%d", moved);
}

static struct text place_of(struct history *history, const int *parents, int moved) {
  struct bytes path = {0};
  append_place(&path, parents, moved);
  const struct text text = history_text(history, (const char *)path.data, path.size);
  bytes_free(&path);
  return text;
}

/* Generates a history in which directories are renamed into each other and looked up. Some renames have an
 * unknown outcome, and some are acknowledged without taking effect. */
static struct history *moving_history(uint64_t seed) {
  struct random random;
  struct history *history = history_new();
  int parents[MOVING_DIRECTORIES];
  random_seed(&random, seed);
  for (int i = 0; i < MOVING_DIRECTORIES; i++) {
    parents[i] = -1;
    const struct arguments mkdir = {.kind = OPERATION_MKDIR, .path = place_of(history, parents, i)};
    answer_ok(history, ask(history, i, 0, mkdir), (struct answer){0});
  }
  for (int process = 0; process < MOVES; process++) {
    const int moved = (int)random_below(&random, MOVING_DIRECTORIES), from = parents[moved];
    const int to = (int)random_below(&random, MOVING_DIRECTORIES + 1) - 1;
    struct arguments arguments = {.kind = OPERATION_STAT, .path = place_of(history, parents, moved)};
    int above = to;
    while (above >= 0 && above != moved)
      above = parents[above];
    if (above == moved || to == from) {
      answer_ok(history, ask(history, process, 0, arguments), (struct answer){0});
      continue;
    }
    parents[moved] = to;
    arguments.kind = OPERATION_RENAME;
    arguments.destination = place_of(history, parents, moved);
    const size_t position = ask(history, process, 0, arguments);
    if (random_below(&random, 4) > 0)
      answer_ok(history, position, (struct answer){0});
    if (random_below(&random, 5) == 0)
      parents[moved] = from;
  }
  return history;
}

/* Returns true if the history has a mutation that contradicts a reason of the form "no operation ... can have
 * created". */
static bool denies_what_was_made(const struct history *history, const struct check_result *found) {
  const char *denial = strstr(found->explanation, "can have created /");
  const struct operation *wrong = &found->counterexample->operations[0];
  for (size_t i = 0; denial && i < history->count; i++) {
    const struct operation *maker = &history->operations[i];
    const struct text made =
        maker->arguments->kind == OPERATION_MKDIR ? maker->arguments->path : maker->arguments->destination;
    if (maker->invoke_index < wrong->invoke_index &&
        text_equal(made, text_of(denial + strlen("can have created "))))
      return true;
  }
  return false;
}

Test(reason, holds_for_moving_directories, .timeout = 200) {
  struct reason_tally tally = {.name = "moving"};
  for (tally.seed = 1; tally.seed <= 500; tally.seed++) {
    struct history *history = moving_history(tally.seed);
    struct check_result found = check(history);
    if (found.verdict == VERDICT_INVALID) {
      bool marks[RANDOM_OPERATIONS_MAX];
      tally.invalid++;
      mark(history, found.counterexample, marks);
      if (!naive_contradicts(history, marks) || denies_what_was_made(history, &found))
        complain(&tally, "does not hold for the whole history", &found);
      else if (!names_only_its_own(&found))
        complain(&tally, "names an operation that is not in it", &found);
    }
    check_result_free(&found);
    history_free(history);
  }
  cr_assert_gt(tally.invalid, 100);
  cr_assert_eq(tally.wrong, 0, "%zu of %zu", tally.wrong, tally.invalid);
}

/* -- Rejected operations that took effect anyway --------------------------------------------------------- */

static size_t do_one(struct history *history, uint64_t op_id, const struct arguments *args,
                     enum outcome outcome, const struct answer *answer) {
  const size_t position = history_invoke(history, 1, op_id, args, 0);
  history_complete(history, position, outcome, answer, 0);
  return position;
}

#define PATH(text) history_text(history, text, strlen(text))

Test(reason, an_impossible_result_is_its_own_counterexample) {
  static const char text[] =
      "{\"history\":1,\"model\":\"fs\"}\n"
      "{\"time\":0,\"process\":0,\"type\":\"invoke\",\"f\":\"create\",\"value\":{\"path\":\"/f\"}}\n"
      "{\"time\":1,\"process\":0,\"type\":\"ok\",\"f\":\"create\",\"value\":{}}\n"
      "{\"time\":2,\"process\":0,\"type\":\"invoke\",\"f\":\"set\",\"value\":{\"path\":\"/f\",\"value\":\"x\",\"if_version\":1}}\n"
      "{\"time\":3,\"process\":0,\"type\":\"ok\",\"f\":\"set\",\"value\":{\"version\":3}}\n";
  struct history *history;
  struct check_result result;
  struct error warning, error;
  cr_assert_eq(history_parse("set", text, sizeof text - 1, &history, &warning, &error), 0, "%s",
               error.message);
  cr_assert_eq(check_history(history, &(struct check_options){.minimise = true}, &result, &error), 0);
  cr_assert_eq(result.verdict, VERDICT_INVALID);
  cr_assert_eq(result.counterexample->count, 1);
  cr_assert(strstr(result.explanation, "increases the requested version by one"), "%s", result.explanation);
  check_result_free(&result);
  history_free(history);
}

static void append_operation(struct bytes *text, const char *f, const char *path, const char *result) {
  bytes_append_format(
      text,
      "{\"time\":%zu,\"process\":0,\"type\":\"invoke\",\"f\":\"%s\",\"value\":{\"path\":\"%s\"}}\n"
      "{\"time\":%zu,\"process\":0,\"type\":\"ok\",\"f\":\"%s\",\"value\":{%s}}\n",
      text->size, f, path, text->size + 1, f, result);
}

/* Each history creates all entries of a listing but one, so only that one can be to blame. */
Test(reason, blames_the_invented_entry_of_a_listing, .timeout = 200) {
  for (int entries = 1; entries <= 20; entries++)
    for (int invented = 0; invented < entries; invented += 1 + entries / 5) {
      struct bytes text = {0}, listing = {0};
      char path[16];
      bytes_append_format(&text, "{\"history\":1,\"model\":\"fs\"}\n");
      append_operation(&text, "mkdir", "/d", "");
      for (int i = 0; i < entries; i++) {
        snprintf(path, sizeof path, "/d/%c", 'a' + i);
        if (i != invented)
          append_operation(&text, "mkdir", path, "");
        bytes_append_format(&listing, "%s{\"name\":\"%c\"}", i == 0 ? "\"entries\":[" : ",", 'a' + i);
      }
      bytes_append(&listing, "]", 2);
      append_operation(&text, "list", "/d", (const char *)listing.data);
      struct history *history;
      struct error warning, error;
      cr_assert_eq(history_parse("list", (const char *)text.data, text.size, &history, &warning, &error), 0,
                   "%s", error.message);
      struct check_result result = check(history);
      cr_assert_eq(result.verdict, VERDICT_INVALID);
      for (int i = 0; i < entries; i++) {
        snprintf(path, sizeof path, " no /d/%c", 'a' + i);
        cr_assert(i == invented || !strstr(result.explanation, path), "%s", result.explanation);
      }
      check_result_free(&result);
      history_free(history);
      bytes_free(&text);
      bytes_free(&listing);
    }
}

/* With blocks in the history, only the creator rules out the stat. Alone, its version would too. */
Test(reason, omits_a_version_that_is_impossible_only_out_of_context) {
  struct history *history = history_new();
  const struct arguments changes[] = {
      create("/f"),
      {.kind = OPERATION_ADD_BLOCK, .path = PATH("/f")},
      {.kind = OPERATION_CREATE, .path = PATH("/f"), .overwrite = true},
  };
  for (size_t i = 0; i < ARRAY_SIZE(changes); i++)
    answer_ok(history, ask(history, 1, i + 1, changes[i]), (struct answer){0});
  answer_ok(history, ask(history, 1, 0, (struct arguments){.kind = OPERATION_STAT, .path = PATH("/f")}),
            (struct answer){.seen = SEEN_VERSION | SEEN_CREATOR, .version = 2, .creator = 1});
  struct check_result found = check(history), again = check(found.counterexample);
  cr_expect(strstr(found.explanation, "returned creator 1, but create /f"), "%s", found.explanation);
  cr_expect(says_the_same(&found, &again), "%s\nalone: %s", found.explanation, again.explanation);
  check_result_free(&again);
  check_result_free(&found);
  history_free(history);
}

Test(reason, names_a_rejected_operation_that_would_explain_the_result) {
  static const struct answer fine = {.code = ANSWER_OK}, refused = {.code = ANSWER_REFUSED},
                             lacking = {.code = ANSWER_NOT_FOUND};
  const enum operation_kind kinds[] = {OPERATION_DELETE, OPERATION_RENAME};
  for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
    struct history *history = history_new();
    do_one(history, 1, &(struct arguments){.kind = OPERATION_MKDIR, .path = PATH("/d")}, OUTCOME_OK, &fine);
    do_one(history, 2, &(struct arguments){.kind = OPERATION_MKDIR, .path = PATH("/e")}, OUTCOME_OK, &fine);
    do_one(history, 3, &(struct arguments){.kind = OPERATION_CREATE, .path = PATH("/d/f")}, OUTCOME_OK,
           &fine);
    do_one(history, 4, &(struct arguments){.kind = OPERATION_DELETE, .path = PATH("/d/g")}, OUTCOME_FAIL,
           &refused);
    const size_t culprit = do_one(
        history, 5,
        &(struct arguments){
            .kind = kinds[i], .path = PATH("/d/f"), .destination = i == 1 ? PATH("/e/f") : (struct text){0}},
        OUTCOME_FAIL, &refused);
    do_one(history, 0, &(struct arguments){.kind = OPERATION_STAT, .path = PATH("/d/f")}, OUTCOME_FAIL,
           &lacking);
    struct check_result found = check(history), again = check(found.counterexample);
    cr_assert_eq(found.verdict, VERDICT_INVALID);
    cr_expect(names_index(end_of_reason(&found), history->operations[culprit].invoke_index), "%s",
              found.explanation);
    cr_expect_eq(found.counterexample->count, 3);
    cr_expect(says_the_same(&found, &again), "%s", again.explanation);
    check_result_free(&again);
    check_result_free(&found);
    history_free(history);
  }
}

Test(reason, names_no_rejected_operation_that_explains_nothing) {
  static const struct answer fine = {.code = ANSWER_OK}, exists = {.code = ANSWER_EXISTS};
  struct history *history = history_new();
  const struct arguments delete = {.kind = OPERATION_DELETE, .path = PATH("/f")}, make = create("/f");
  do_one(history, 1, &make, OUTCOME_OK, &fine);
  do_one(history, 2, &delete, OUTCOME_FAIL, &(struct answer){.code = ANSWER_REFUSED});
  do_one(history, 3, &delete, OUTCOME_OK, &fine);
  do_one(history, 4, &make, OUTCOME_FAIL, &(struct answer){.code = ANSWER_UNSUPPORTED});
  const size_t fails_later = ask(history, 2, 5, make);
  do_one(history, 6, &make, OUTCOME_FAIL, &exists);
  history_complete(history, fails_later, OUTCOME_FAIL, &exists, 0);
  struct check_result found = check(history);
  cr_assert_eq(found.verdict, VERDICT_INVALID);
  cr_expect_str_eq(end_of_reason(&found),
                   "\ncreate /f (index 8) failed: if it took effect anyway, that may explain the result");
  check_result_free(&found);
  history_free(history);
}

/* -- Longer histories ------------------------------------------------------------------------------------ */

Test(reason, is_reproduced_by_the_counterexample_of_a_long_history, .timeout = 200) {
  size_t invalid = 0, large = 0;
  for (enum defect defect = DEFECT_NONE + 1; defect < DEFECTS; defect++)
    for (uint64_t seed = 1; seed <= 40; seed++) {
      const struct history_simulation simulation = {.seed = seed,
                                                    .clients = 8,
                                                    .operations = 300,
                                                    .rotation = 300,
                                                    .files = 4,
                                                    .defect = defect,
                                                    .unknown = seed % 2 == 0 ? 0.02 : 0};
      struct history *history = simulate_history(&simulation);
      struct check_result found = check(history);
      if (found.verdict == VERDICT_INVALID) {
        struct check_result again = check(found.counterexample);
        invalid++;
        cr_assert(says_the_same(&found, &again) && names_only_its_own(&found),
                  "%s %" PRIu64 ": %s\nalone: %s", defect_name(defect), seed, found.explanation,
                  again.explanation);
        large += found.counterexample->count > SMALL;
        check_result_free(&again);
      }
      check_result_free(&found);
      history_free(history);
    }
  cr_assert_gt(invalid, 200);
  cr_assert_lt(large, invalid / 20);
}

Test(reason, is_reproduced_with_many_clients, .timeout = 200) {
  struct history_simulation cases[] = {
      {.defect = DEFECT_LAGGING, .seed = 26},     /* a suspected delete would add a contradiction */
      {.defect = DEFECT_LOST_WRITE, .seed = 129}, /* every reason of an excerpt is disproved */
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    cases[i].clients = 32;
    cases[i].operations = cases[i].rotation = 1000;
    cases[i].files = 4;
    cases[i].unknown = 0.02;
    struct history *history = simulate_history(&cases[i]);
    struct check_result found = check(history), again = check(found.counterexample);
    cr_expect(says_the_same(&found, &again) && names_only_its_own(&found), "%s\nalone: %s", found.explanation,
              again.explanation);
    check_result_free(&again);
    check_result_free(&found);
    history_free(history);
  }
}

static struct history *simulate(enum defect defect, uint64_t seed) {
  const struct history_simulation simulation = {
      .seed = seed, .clients = 8, .operations = 300, .rotation = 300, .files = 4, .defect = defect};
  return simulate_history(&simulation);
}

static size_t count_contradicted(const struct check_result *result) {
  size_t count = 0;
  for (size_t i = 0; i < result->counterexample->count; i++)
    count += result->roles[i] == REASON_CONTRADICTED;
  return count;
}

Test(reason, counterexamples_are_small, .timeout = 200) {
  for (enum defect defect = DEFECT_NONE + 1; defect < DEFECTS; defect++)
    for (uint64_t seed = 1; seed < 10; seed++) {
      struct history *history = simulate(defect, seed);
      struct check_result result = check(history);
      if (result.verdict != VERDICT_VALID) { /* a defect may have no visible effect */
        cr_assert_eq(result.verdict, VERDICT_INVALID);
        cr_assert_leq(result.counterexample->count, FEW, "%s, seed %lu: %zu operations", defect_name(defect),
                      (unsigned long)seed, result.counterexample->count);
        cr_assert_not(naive_linearizable(result.counterexample), "%s, seed %lu", defect_name(defect),
                      (unsigned long)seed);
        cr_assert_eq(count_contradicted(&result), 1);
      }
      check_result_free(&result);
      history_free(history);
    }
}
