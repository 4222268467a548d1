#include "harness/check/recheck.h"
#include "histories/canonical.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A history is checked again when it has grown by this fraction. */
#define GROWTH 0.2
/* The checks take at most one part in this many of a processor, so that the load keeps its rate. */
#define SHARE 3
/* The limit for a check is this, plus a multiple of the time that reading took. */
#define BUDGET_NS (10 * NS_PER_S)
#define BUDGET_READS 4

static int64_t whole_until_ns(const struct recheck *recheck) {
  int64_t until_ns = INT64_MAX;
  for (size_t i = 0; i < recheck->count; i++)
    if (recheck->written_ns[i] < until_ns)
      until_ns = recheck->written_ns[i];
  return until_ns;
}

/* Returns the history as it was at `until_ns`: operations that completed later get an unknown outcome. */
static struct history *cut_off(const struct history *history, int64_t until_ns) {
  bool *keep = xcalloc(history->count + 1, sizeof *keep),
       *weaken = xcalloc(history->count + 1, sizeof *weaken);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    keep[i] = operation->invoke_time_ns <= until_ns;
    weaken[i] = operation->complete_event == NO_EVENT || operation->complete_time_ns > until_ns;
  }
  struct history *cut = history_subset(history, keep, weaken);
  free(keep);
  free(weaken);
  return cut;
}

/* The merged lines go through a pipe. A file would take as much space as the history, and writing it would
 * delay the syncs of the system under test. */
struct merging {
  const struct recheck *recheck;
  int ends[2];
  struct error error;
};

static void *merge_into_pipe(void *context) {
  struct merging *merging = context;
  const struct recheck *recheck = merging->recheck;
  struct words paths = {0};
  /* A client that has recorded nothing may have no file. */
  for (size_t i = 0; i < recheck->count; i++)
    if (file_exists(recheck->paths[i]))
      words_add(&paths, "%s", recheck->paths[i]);
  char pipe[32];
  snprintf(pipe, sizeof pipe, "/proc/self/fd/%d", merging->ends[1]);
  history_merge((const char *const *)paths.items, paths.count, pipe, NULL, &merging->error);
  close(merging->ends[1]);
  words_free(&paths);
  return NULL;
}

static int read_merged(const struct recheck *recheck, struct read_budget *budget, struct history **history,
                       struct error *error) {
  struct merging merging = {recheck};
  pthread_t thread;
  if (pipe2(merging.ends, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a pipe");
  errno = pthread_create(&thread, NULL, merge_into_pipe, &merging);
  if (errno != 0)
    return error_set_errno(error, ERR_IO, "cannot start a thread");
  char pipe[32];
  snprintf(pipe, sizeof pipe, "/proc/self/fd/%d", merging.ends[0]);
  const struct read_options options = {.threads = 1, .budget = budget, .dialect.conventions.is_of_run = true};
  const int status = history_read_as(pipe, &options, history, NULL, error);
  /* If the reader stopped early, the merge must not wait for it. */
  for (char rest[1 << 16]; read(merging.ends[0], rest, sizeof rest) > 0;)
    continue;
  pthread_join(thread, NULL);
  close(merging.ends[0]);
  if (merging.error.code == 0)
    return status;
  return error_set(error, merging.error.code, "%s", merging.error.message);
}

/* Returns true if the files have grown enough for another check. */
static bool has_grown(struct recheck *recheck) {
  int64_t bytes = 0;
  for (size_t i = 0; i < recheck->count; i++) {
    struct stat status;
    bytes += stat(recheck->paths[i], &status) == 0 ? status.st_size : 0;
  }
  if ((double)bytes < (1 + GROWTH) * (double)recheck->checked_bytes)
    return false;
  recheck->checked_bytes = bytes;
  return bytes > 0;
}

static void write_request(const struct operation *operation, char *out, size_t size) {
  const struct arguments call = operation_arguments(operation);
  struct bytes line = {0};
  out[0] = '\0';
  if (call.kind != OPERATION_CALL || !call_answers(&call))
    return;
  bytes_append_format(&line, "{\"f\":");
  canonical_write_string(call.function, &line);
  if (call.key.data)
    bytes_append_format(&line, ",\"key\":%.*s", (int)call.key.size, call.key.data);
  if (call.value.data)
    bytes_append_format(&line, ",\"value\":%.*s", (int)call.value.size, call.value.data);
  bytes_append_format(&line, "}");
  if (line.size < size)
    text_copy(out, size, text_of_bytes(&line));
  bytes_free(&line);
}

static void find_culprit(const struct history *counterexample, struct culprit *culprit) {
  for (size_t i = 0; counterexample && i < counterexample->count; i++) {
    const struct operation *operation = &counterexample->operations[i];
    if (operation->complete_event == NO_EVENT || operation->complete_time_ns < culprit->completed_ns)
      continue;
    culprit->completed_ns = operation->complete_time_ns;
    culprit->process = operation->process;
    culprit->node = operation->node;
    write_request(operation, culprit->request, sizeof culprit->request);
    operation_print(operation, culprit->text, sizeof culprit->text);
  }
}

static int check_until(struct recheck *recheck, int64_t until_ns, struct culprit *culprit,
                       struct error *error) {
  /* A rule may need the end of the history. */
  if (recheck->consistency.level == CONSISTENCY_RULES) {
    recheck->verdict = VERDICT_UNKNOWN;
    recheck->is_over = true;
    return 0;
  }
  const int64_t began_ns = time_running_ns();
  struct read_budget budget;
  struct history *all = NULL;
  read_budget_start(&budget, 86400 * NS_PER_S, recheck->memory_budget, false);
  int status = read_merged(recheck, &budget, &all, error);
  struct history *history = status == 0 && all ? cut_off(all, until_ns) : NULL;
  history_free(all);
  if (!history)
    return status;
  history->conventions.consistency = recheck->consistency;
  history->conventions.retention = recheck->retention;
  const struct check_options options = {.time_budget_ns =
                                            BUDGET_NS + BUDGET_READS * (time_running_ns() - began_ns),
                                        .memory_budget = read_budget_memory_left(&budget),
                                        .threads = 1,
                                        .initial = recheck->initial,
                                        .minimise = true};
  struct check_result result = {0};
  status = model_process_check(&recheck->model, history, &options, &result, error);
  if (status == 0) {
    /* At the level eventual, a run is vacuous until its final read. */
    recheck->verdict = result.verdict == VERDICT_VACUOUS ? VERDICT_VALID : result.verdict;
    recheck->is_over = result.verdict == VERDICT_INVALID;
    recheck->operations = history->count;
    find_culprit(result.counterexample, culprit);
  }
  check_result_free(&result);
  history_free(history);
  return status;
}

int recheck_look(struct recheck *recheck, bool last, struct culprit *culprit, struct error *error) {
  const int64_t until_ns = whole_until_ns(recheck), began_ns = time_running_ns();
  const bool is_due = until_ns > recheck->due_ns && has_grown(recheck);
  if (recheck->is_over || !(is_due || last))
    return 0;
  const int status = check_until(recheck, until_ns, culprit, error);
  /* Once all writers have exited, only the last check remains. */
  if (__builtin_add_overflow(until_ns, SHARE * (time_running_ns() - began_ns), &recheck->due_ns))
    recheck->due_ns = INT64_MAX;
  if (status == 0 || (status != ERR_BUDGET && !recheck->model.command))
    return status;
  /* The final check runs when the nodes have stopped and freed their memory. It also reports a user's model
   * that fails, and can be repeated after a fix, which a failed run cannot. */
  if (status != ERR_BUDGET)
    text_format(culprit->failure, sizeof culprit->failure, "%s", error->message);
  recheck->verdict = VERDICT_UNKNOWN;
  recheck->is_over = true;
  return 0;
}
