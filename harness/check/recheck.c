#include "harness/check/recheck.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A history is checked again when it has grown by this fraction. */
#define GROWTH 0.2
#define BUDGET_NS (10 * NS_PER_S)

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

static int read_whole(const struct recheck *recheck, struct history **history, struct error *error) {
  char merged[] = "/tmp/assay-follow-XXXXXX";
  const int file = mkstemp(merged);
  if (file < 0)
    return error_set_errno(error, ERR_IO, "cannot create a file in /tmp");
  close(file);
  struct history *all = NULL;
  int status = history_merge((const char *const *)recheck->paths, recheck->count, merged, NULL, error);
  if (status == 0)
    status = history_read_as(merged, &(struct read_options){.dialect.conventions.is_of_run = true}, &all,
                             NULL, error);
  unlink(merged);
  if (status == 0)
    *history = cut_off(all, whole_until_ns(recheck));
  history_free(all);
  return status;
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

static void find_culprit(const struct history *counterexample, struct culprit *culprit) {
  for (size_t i = 0; counterexample && i < counterexample->count; i++) {
    const struct operation *operation = &counterexample->operations[i];
    if (operation->complete_event == NO_EVENT || operation->complete_time_ns < culprit->completed_ns)
      continue;
    culprit->completed_ns = operation->complete_time_ns;
    culprit->process = operation->process;
    operation_print(operation, culprit->text, sizeof culprit->text);
  }
}

int recheck_look(struct recheck *recheck, bool last, struct culprit *culprit, struct error *error) {
  struct history *history = NULL;
  struct check_result result = {0};
  const struct check_options options = {.time_budget_ns = BUDGET_NS, .threads = 1, .minimise = true};
  if (recheck->verdict == VERDICT_INVALID || whole_until_ns(recheck) == 0 || !(has_grown(recheck) || last))
    return 0;
  int status = read_whole(recheck, &history, error);
  if (!history)
    return status;
  history->conventions.consistency = recheck->consistency;
  status = check_history(history, &options, &result, error);
  if (status == 0) {
    /* At the level eventual, a run is vacuous until its final read. */
    recheck->verdict = result.verdict == VERDICT_VACUOUS ? VERDICT_VALID : result.verdict;
    recheck->operations = history->count;
    find_culprit(result.counterexample, culprit);
  }
  check_result_free(&result);
  history_free(history);
  return status;
}
