#include "harness/check/lenient_model.h"

#include <stdlib.h>

#define BUDGET_NS (10 * NS_PER_S)
#define SAMPLE 20000u /* A longer history is sampled evenly, because its keys may all end empty. */

bool model_is_lenient(const struct model_command *command, const struct history *history) {
  if (!command->command)
    return false;
  bool *keep = xcalloc(history->count + 1, sizeof *keep), has_write = false;
  size_t reads = 0;
  for (size_t i = 0; i < history->count; i += 1 + history->count / SAMPLE) {
    const struct operation *at = &history->operations[i];
    const bool is_read = at->is_final || call_answers(at->arguments);
    keep[i] = at->outcome == OUTCOME_OK && is_read;
    reads += keep[i];
    has_write |= at->outcome == OUTCOME_OK && !is_read;
  }
  struct history *alone = history_subset(history, keep, NULL);
  struct check_result result = {0};
  struct error ignored;
  const bool is_lenient =
      has_write && reads > 0 &&
      model_process_check(command, alone, &(struct check_options){.time_budget_ns = BUDGET_NS}, &result,
                          &ignored) == 0 &&
      result.verdict == VERDICT_VALID;
  check_result_free(&result);
  history_free(alone);
  free(keep);
  return is_lenient;
}
