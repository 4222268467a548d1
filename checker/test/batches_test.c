/* Tests batches that connect several names. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"

/* Completes a batch of two items, of which the second returns `version`. */
static void answer_version(struct history *history, size_t batch, uint64_t version) {
  struct answer items[] = {{0}, {.seen = SEEN_VERSION, .version = version}};
  answer_ok(history, batch, (struct answer){.seen = SEEN_ANSWERS, .items = items, .item_count = 2});
}

/* Asserts that brute force and each engine find an order. */
static void expect_holds(struct history *history) {
  cr_expect(naive_linearizable(history));
  for (enum check_engine engine = ENGINE_AUTO; engine <= ENGINE_SEARCH; engine++) {
    struct check_result result = checked(history, (struct check_options){.engine = engine});
    cr_expect_eq(result.verdict, VERDICT_VALID);
    cr_expect(naive_accepts(history, result.linearization, result.linearization_count));
    check_result_free(&result);
  }
  history_free(history);
}

Test(batches, a_batch_sees_earlier_changes_to_a_file_that_it_renames) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 1, 1, create("/a")), (struct answer){0});
  struct arguments items[] = {{.kind = OPERATION_RENAME, .path = text_of("/a"), .destination = text_of("/b")},
                              set("/b", "v")};
  const size_t batch =
      ask(history, 2, 2, (struct arguments){.kind = OPERATION_BATCH, .items = items, .item_count = 2});
  const size_t before = ask(history, 3, 3, set("/a", "v"));
  answer_version(history, batch, 3);
  answer_ok(history, before, (struct answer){0});
  expect_holds(history);
}

Test(batches, a_failed_batch_depends_on_the_file_that_it_renamed) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 1, 1, create("/a")), (struct answer){0});
  const struct arguments complete = {.kind = OPERATION_COMPLETE, .path = text_of("/a")};
  const size_t before = ask(history, 2, 2, complete);
  struct arguments items[] = {
      {.kind = OPERATION_RENAME, .path = text_of("/a"), .destination = text_of("/b")},
      {.kind = OPERATION_COMPLETE, .path = text_of("/b")},
  };
  const size_t batch =
      ask(history, 3, 3, (struct arguments){.kind = OPERATION_BATCH, .items = items, .item_count = 2});
  const struct answer refusal = {.code = ANSWER_ALREADY_COMPLETED, .seen = SEEN_AT, .at = 1};
  history_complete(history, batch, OUTCOME_FAIL, &refusal, 0);
  answer_ok(history, before, (struct answer){0});
  expect_holds(history);
}

/* The commit names no path, and overlaps a batch that connects two names. */
Test(batches, a_block_is_found_in_its_file) {
  struct history *history = history_new();
  answer_ok(history, ask(history, 1, 1, create("/a")), (struct answer){0});
  answer_ok(history,
            ask(history, 2, 2, (struct arguments){.kind = OPERATION_ADD_BLOCK, .path = text_of("/a")}),
            (struct answer){0});
  struct arguments items[] = {create("/b"), set("/a", "v")};
  const size_t batch =
      ask(history, 3, 3, (struct arguments){.kind = OPERATION_BATCH, .items = items, .item_count = 2});
  const size_t commit =
      ask(history, 4, 4, (struct arguments){.kind = OPERATION_COMMIT_BLOCK, .block = 2, .length = 1});
  answer_version(history, batch, 3);
  answer_ok(history, commit, (struct answer){0});
  expect_holds(history);
}

/* A batch that only renames the root to itself touches no name. */
Test(batches, an_operation_without_names_gets_a_place) {
  struct history *history = history_new();
  struct arguments stay[] = {
      {.kind = OPERATION_RENAME, .path = text_of("/"), .destination = text_of("/")},
  };
  const size_t staying =
      ask(history, 1, 1, (struct arguments){.kind = OPERATION_BATCH, .items = stay, .item_count = 1});
  struct arguments items[] = {set("/", "v"), create("/a")};
  const size_t batch =
      ask(history, 2, 2, (struct arguments){.kind = OPERATION_BATCH, .items = items, .item_count = 2});
  answer_ok(history, batch, (struct answer){0});
  answer_ok(history, staying, (struct answer){0});
  answer_ok(history, ask(history, 3, 3, create("/b")), (struct answer){0});
  expect_holds(history);
}
