/* pool.h: checks the components of a history (components.h) independently on a thread pool.
 *
 *   thread 1   components 0 … 17      40 … 58   …
 *   thread 2   components 18 … 39     59 …      …
 *
 * Each thread takes a batch of components with a few thousand operations in total.
 *
 * The result, including the counters, is the same as if one thread had checked the components in order and
 * stopped at the first that is not linearizable. Only a time budget can make it differ. */
#ifndef ASSAY_CHECKER_FS_POOL_H
#define ASSAY_CHECKER_FS_POOL_H

#include "checker/checker.h"
#include "checker/common/components.h"
#include "checker/fs/search/search.h"

struct component_pool_options {
  unsigned threads;      /* at least 1 */
  int64_t deadline_ns;   /* on the monotonic clock */
  uint64_t memory_limit; /* in bytes, for all threads together */
  bool omits_order;      /* the verdict needs no linearization */
  bool is_brief;         /* a component that needs many states stays undecided */
};

struct pool_verdict {
  uint32_t failed;       /* first component that is not linearizable, or NONE */
  uint32_t failed_event; /* index of the history event at which that component fails */
  /* Result of the failed component's search, without the order. The
   * caller frees it with search_result_free(). */
  struct search_result found;
  uint32_t undecided;     /* number of undecided components */
  uint32_t proved_events; /* number of leading history events that are known to be linearizable */
  const char *method;     /* static name of the deciding method */
  /* for the method "search", the latest of the search passes that any component needed */
  enum search_pass pass;
  uint64_t peak_bytes;
  /* linearization as indexes into the history; NULL unless all components are linearizable. The caller frees
   * it. */
  uint32_t *order;
  size_t order_count;
};

/* Checks all components, fills in `verdict`, and adds the statistics to `counters`. */
void pool_decide(const struct history *history, const struct components *components,
                 const struct component_pool_options *options, struct check_counters *counters,
                 struct pool_verdict *verdict);

#endif
