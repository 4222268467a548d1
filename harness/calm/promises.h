/* promises.h: the promises of calm weather (workloads/calm.h) in a run of real processes: when it was calm,
 * what the machine excuses, and the member `calm` of result.json. docs/calm.md tells the rules. */
#ifndef ASSAY_HARNESS_CALM_PROMISES_H
#define ASSAY_HARNESS_CALM_PROMISES_H

#include <jansson.h>

#include "harness/check/timeline.h"
#include "workloads/workloads.h"

/* From the start of the load, or from when the cluster is live again, until the weather counts as calm: a
 * client gives up a connection that a fault has left silent only after so long. */
#define PROMISES_SETTLE_NS NS_PER_S

/* A delay of the harness's own that is longer than this is a stall. An operation waits for processors and
 * disks several times, so a part of the bound is enough to break it. */
static inline int64_t promises_stall_ns(int64_t answer_ns) {
  return answer_ns / 10;
}

/* `required`: a broken promise makes the run invalid. The caller json_decref()s. */
json_t *promises_judge(const struct history *history, const struct timeline *timeline,
                       const struct calm_bounds *bounds, bool required);

/* Of what promises_judge() made, or of NULL: the sentence of the first promise that was broken, if that makes
 * the run invalid; else NULL. It lives as long as `calm`. */
const char *promises_violation(const json_t *calm);

#endif
