/* statistics.h: statistics of a history: counts and latencies per operation, gaps in service, and
 * throughput. */
#ifndef ASSAY_HARNESS_JUDGE_STATISTICS_H
#define ASSAY_HARNESS_JUDGE_STATISTICS_H

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

#define STATISTICS_KINDS 32 /* exceeds the number of functions in any model */

struct operation_statistics {
  struct text name; /* operation name such as "rename", or the function of a call */
  int64_t ok, fail, info;
  int64_t unsupported; /* failures that were "unsupported" (docs/reference/client-protocol.md) */
  int64_t unknown_since_ok;
  int64_t p50_ns, p99_ns, max_ns; /* latencies of the ok operations; 0 if there are none */
};

struct statistics {
  struct operation_statistics kinds[STATISTICS_KINDS]; /* the first `kind_count` entries are used */
  size_t kind_count;
  int64_t operations, ok, fail, info;
  int64_t began_ns, ended_ns; /* times of the first invocation and last event; 0 if empty */
  /* Longest time without a successful operation. It is measured from the start of the load until the clients
   * are asked to stop sending, or until the last event if that is earlier. */
  int64_t longest_gap_ns;
  int64_t longest_gap_at_ns;   /* start time of that gap */
  int64_t longest_recovery_ns; /* longest time from the heal of a fault to the next ok */
  int64_t *ok_times_ns;        /* sorted completion times of the `ok` successful operations */
};

void statistics_make(const struct history *history, const struct timeline *timeline,
                     struct statistics *statistics);
void statistics_free(struct statistics *statistics);

#endif
