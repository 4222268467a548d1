/* example.h: tells an example from the history of a test, which must show more to pass. */
#ifndef ASSAY_CHECKER_COMMON_EXAMPLE_H
#define ASSAY_CHECKER_COMMON_EXAMPLE_H

#include "histories/histories.h"

/* Returns true for a few operations with hardly any failure, as people write them to try a rule. */
static inline bool history_is_example(const struct history *history) {
  if (history->count >= MANY_TRIES)
    return false;
  size_t failed = 0, unknown = 0;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    failed += at->outcome == OUTCOME_FAIL && !operation_observes_state(at);
    unknown += at->outcome == OUTCOME_INFO;
  }
  /* An example may show what a failure means, or how a few unknown outcomes combine. */
  return failed <= 1 && unknown <= 3;
}

#endif
