#include "harness/store/whole.h"

#include <stdlib.h>

static void report_truncation(struct check_result *result, int64_t has, int64_t had, const char *what) {
  char has_text[COUNT_TEXT_SIZE], had_text[COUNT_TEXT_SIZE];
  struct bytes why = {0};
  if (result->verdict == VERDICT_VALID)
    result->verdict = VERDICT_UNKNOWN;
  else if (result->explanation)
    bytes_append_format(&why, "%s\n", result->explanation);
  bytes_append_format(&why,
                      "the history has only %s of the run's %s %s: it is truncated; get a complete copy",
                      count_text(has, has_text), count_text(had, had_text), what);
  bytes_append_u8(&why, 0);
  free(result->explanation);
  result->explanation = (char *)why.data;
}

void store_demand_whole(const json_t *of_run, const struct history *history, struct check_result *result) {
  if (!of_run)
    return;
  int64_t operations = 0, ok = 0, fail = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->process < 0)
      continue; /* No client invoked this operation, so the run does not count it. */
    operations++;
    ok += operation->outcome == OUTCOME_OK;
    fail += operation->outcome == OUTCOME_FAIL;
  }
  const int64_t run_operations = document_integer(of_run, "operations", 0),
                run_ok = document_integer(of_run, "ok", 0), run_fail = document_integer(of_run, "fail", 0);
  if (operations < run_operations)
    report_truncation(result, operations, run_operations, "operations");
  else if (ok < run_ok)
    report_truncation(result, ok, run_ok, "completions of type ok");
  else if (fail < run_fail)
    report_truncation(result, fail, run_fail, "completions of type fail");
}
