/* try_files.c: the requests that `assay system try` sends to a file system. They cover each operation, option
 * and error of the specification once.
 *
 * The table lists no expected results, because these depend on what the system supports and how much it
 * reports. Instead, the checker validates each result together with all earlier ones. */
#include <stdio.h>
#include <stdlib.h>

#include "checker/checker.h"
#include "harness/cli/system/trial.h"
#include "workloads/workloads.h"

#define REQUEST(operation, where) .kind = OPERATION_##operation, .path = TEXT(where)

static struct arguments pair[] = {{REQUEST(CREATE, "/a/p")}, {REQUEST(CREATE, "/a/q")}};

static const struct arguments requests[] = {
    {REQUEST(MKDIR, "/a")},
    {REQUEST(CREATE, "/a/f")},
    {REQUEST(STAT, "/a/f")},
    {REQUEST(STAT, "/a/nothing")},
    {REQUEST(EXISTS, "/a/f")},
    {REQUEST(CREATE, "/a/f")},
    {REQUEST(CREATE, "/a")},
    {REQUEST(MKDIR, "/a/f/b")},
    {REQUEST(MKDIR, "/a"), .exist_ok = true},
    {REQUEST(MKDIR, "/a/b/c"), .parents = true},
    {REQUEST(CREATE, "/a/d/e"), .parents = true},
    {REQUEST(CREATE, "/a/f"), .overwrite = true},
    {REQUEST(SET, "/a/f"), .value = TEXT("one")},
    {REQUEST(SET, "/a/f"), .value = TEXT("two"), .has_if_version = true, .if_version = 1},
    {REQUEST(COMPLETE, "/a/f")},
    {REQUEST(COMPLETE, "/a/f")},
    {REQUEST(CREATE, "/a/e")},
    {REQUEST(ADD_BLOCK, "/a/e")},
    {REQUEST(COMPLETE, "/a/e")},
    {.kind = OPERATION_COMMIT_BLOCK, .length = 1024, .worker = 1}, /* try_files() fills in the block id */
    {REQUEST(BLOCKS, "/a/e")},
    {.kind = OPERATION_BATCH, .items = pair, .item_count = ARRAY_SIZE(pair)},
    {REQUEST(RENAME, "/a/f"), .destination = TEXT("/a/e")},
    {REQUEST(RENAME, "/a"), .destination = TEXT("/a/below")},
    {REQUEST(RENAME, "/a/f"), .destination = TEXT("/a/g")},
    {REQUEST(LIST, "/a")},
    {REQUEST(DELETE, "/a")},
    {REQUEST(DELETE, "/a/g")},
    {REQUEST(STAT, "/a")},
    {REQUEST(DELETE, "/a"), .recursive = true},
    {REQUEST(EXISTS, "/a")},
};

static bool is_definite(const struct operation *operation) {
  return operation->outcome == OUTCOME_OK || answer_is_observation(operation->answer->code);
}

/* Returns true if the result of the last operation is consistent with the history. Otherwise stores the
 * reason in *reason, which the caller frees, and marks the outcome as unknown so that it does not invalidate
 * later checks. */
static bool judge_last(struct trial *trial, char **reason) {
  const struct history *history = trial->history;
  struct check_result result;
  if (check_history(history, &(struct check_options){.minimise = true}, &result, NULL) != 0)
    abort(); /* cannot fail: the checker supports the fs model */
  const bool right = result.verdict != VERDICT_INVALID;
  if (!right) {
    *reason = xstrdup(result.explanation);
    struct operation *last = &trial->history->operations[history->count - 1];
    last->outcome = OUTCOME_INFO;
    *history_change_answer(trial->history, history->count - 1) = (struct answer){.code = ANSWER_OTHER};
  }
  check_result_free(&result);
  return right;
}

/* Repeats an operation until the result is correct or `within_ns` has passed, and prints the outcome. A
 * mutation is not repeated once it has succeeded or has failed with an error that describes the data, such as
 * "exists". Returns false if the client does not support the operation. */
static bool try_operation(struct trial *trial, size_t node, const struct arguments *args, int64_t within_ns) {
  const int64_t began_ns = time_monotonic_ns();
  char line[400], *reason = NULL;
  bool right, definite, supported;
  const struct operation *operation;
  do {
    operation = trial_call(trial, node, args);
    operation_print(operation, line, sizeof line);
    free(reason);
    reason = NULL;
    definite = is_definite(operation);
    supported = operation->answer->code != ANSWER_UNSUPPORTED;
    /* A replica may refuse a read, but must not return a wrong result. */
    if (definite)
      right = judge_last(trial, &reason);
    else if (!supported)
      right = !workload_needs(args);
    else
      right = node > 0 && operation->outcome == OUTCOME_FAIL;
  } while (!right && supported && !(definite && operation_is_mutation(args->kind)) && !trial->failure[0] &&
           time_monotonic_ns() - began_ns < within_ns);
  printf("%-6s n%d  %s", right ? "right" : "WRONG", operation->node, line);
  if (!supported)
    printf("   %s", right ? "runs will not use it" : "every workload needs it");
  else if (!right && !definite)
    printf("   expected: ok, or a fail with an error code from docs/reference/specification.md");
  printf("%s%s\n", reason ? "\n           " : "", reason ? reason : "");
  fflush(stdout);
  free(reason);
  trial->wrong += !right;
  return supported;
}

/* Returns the id of the last block that was added, which is the op id of that operation. */
static uint64_t last_block(const struct history *history) {
  size_t i = history->count - 1;
  while (history->operations[i].arguments->kind != OPERATION_ADD_BLOCK)
    i--;
  return history->operations[i].op_id;
}

void try_files(struct trial *trial) {
  trial_await_replicas(trial, &(struct arguments){REQUEST(STAT, "/z")});
  for (size_t i = 0; i < ARRAY_SIZE(requests) && !trial->failure[0]; i++) {
    struct arguments args = requests[i];
    if (args.kind == OPERATION_COMMIT_BLOCK)
      args.block = last_block(trial->history);
    const size_t nodes = operation_is_mutation(args.kind) ? 1 : trial->nodes;
    for (size_t node = 0; node < nodes && !trial->failure[0]; node++)
      if (!try_operation(trial, node, &args, trial_time_limit_ns(trial, i == 0)))
        break;
    if (i == 0)
      trial_end_unless_served(trial);
  }
}

void try_files_without_nodes(struct trial *trial) {
  trial_call_without_nodes(trial, &(struct arguments){REQUEST(MKDIR, "/z")});
  trial_call_without_nodes(trial, &(struct arguments){REQUEST(STAT, "/z")});
}
