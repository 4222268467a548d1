/* pool.h: the components of a history (components.h) are decided apart, by a pool of threads.
 *
 *   thread 1   components 0 … 17      40 … 58   …
 *   thread 2   components 18 … 39     59 …      …
 *
 * A thread takes as many of them at once as make a few thousand operations.
 *
 * What comes out, counters too, is what one thread would find that takes one component after the other and
 * stops at the first that is not linearizable. Only budgets of time may make a difference. */
#ifndef ASSAY_CHECKER_POOL_H
#define ASSAY_CHECKER_POOL_H

#include "checker/checker.h"
#include "checker/common/components.h"
#include "checker/search/search.h"

struct component_pool_options {
  enum check_engine engine;
  unsigned threads;      /* at least 1 */
  int64_t deadline_ns;   /* monotonic */
  uint64_t memory_limit; /* bytes, of all threads together */
};

struct pool_verdict {
  uint32_t failed;       /* the first component that is not linearizable, NONE: all that were decided are */
  uint32_t failed_event; /* of the history: how far it can be explained */
  struct search_result found; /* how its search ended, without the order; all zero when the frontier did. The
                                 caller search_result_free()s it */
  uint32_t undecided;         /* components */
  uint32_t proved_events;     /* of the history, from the first: they can be explained together */
  const char *method;         /* what decided; static */
  enum search_pass pass;      /* method "search": the latest that any component needed */
  uint64_t peak_bytes;
  uint32_t *order; /* positions in the history: a linearization; NULL when not all are. The caller frees it */
  size_t order_count;
};

/* Adds to `counters`. */
void pool_decide(const struct history *history, const struct components *components,
                 const struct component_pool_options *options, struct check_counters *counters,
                 struct pool_verdict *verdict);

#endif
