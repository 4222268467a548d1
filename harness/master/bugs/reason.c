/* reason.c: verifies that a counterexample, checked on its own, fails with the same explanation. */
#include <stdlib.h>
#include <string.h>

#include "checker/checker.h"
#include "harness/master/bugs/detection.h"

bool bugs_reason_holds(const char *directory, const char *reason) {
  const struct check_options options = {.minimise = true};
  struct history *history = NULL;
  struct check_result result = {0};
  struct error warning = {0}, error = {0};
  char *path = path_join(directory, "counterexample.jsonl");
  int status = history_read_as(path, &(struct read_options){0}, &history, &warning, &error);
  if (status == 0)
    status = check_history(history, &options, &result, &error);
  const char *again = error.message;
  if (status == 0)
    again = result.verdict == VERDICT_INVALID ? result.explanation : verdict_name(result.verdict);
  const size_t length = explanation_reason_size(again);
  const bool same = status == 0 && result.verdict == VERDICT_INVALID &&
                    (explanation_is_of_core(reason) || strstr(reason, NO_SHORT_REASON) == reason ||
                     (length == explanation_reason_size(reason) && strncmp(again, reason, length) == 0));
  if (!same)
    log_warn("%s alone fails for another reason: got: %s; expected: %s", path, again, reason);
  check_result_free(&result);
  history_free(history);
  free(path);
  return same;
}
