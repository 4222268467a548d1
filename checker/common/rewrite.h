/* rewrite.h: decides the levels stale and writes as the linearizability of a rewritten history.
 *
 * An observer is a read, or a failure whose error shows the state. For stale, the invocation of each observer
 * moves back by the bound. For writes, the observers are left out. Only the order of events changes: times
 * and indexes stay as they were recorded. */
#ifndef ASSAY_CHECKER_COMMON_REWRITE_H
#define ASSAY_CHECKER_COMMON_REWRITE_H

#include "checker/checker.h"

typedef int history_checker(const struct history *history, const struct check_options *options,
                            struct check_result *result, struct error *error);

/* Returns a history that shares all memory with `history` and has another level. It must not be freed. */
static inline struct history history_at_level(const struct history *history, struct consistency consistency) {
  struct history same = *history;
  same.conventions.consistency = consistency;
  return same;
}

/* Rewrites the history for its level, calls `check` on that, and translates the result back. `observes` is
 * indexed by operation. */
int rewrite_and_check(const struct history *history, const bool *observes, history_checker *check,
                      const struct check_options *options, struct check_result *result, struct error *error);

#endif
