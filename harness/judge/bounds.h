/* bounds.h: checks the availability bounds (workloads/availability.h) in a run on real processes. It
 * determines the fault-free period, exempts operations that the machine delayed, and builds the member `calm`
 * of result.json. docs/reference/verdicts-and-results.md describes the rules. */
#ifndef ASSAY_HARNESS_JUDGE_BOUNDS_H
#define ASSAY_HARNESS_JUDGE_BOUNDS_H

#include <jansson.h>

#include "harness/store/timeline/timeline.h"
#include "workloads/workloads.h"

/* Delay from the start of the load, or from the cluster's recovery, to the start of the fault-free period. A
 * client needs this long to abandon a connection that a fault has left unresponsive. */
#define BOUNDS_SETTLE_NS NS_PER_S

/* Returns the threshold above which a delay of the harness itself counts as a stall: a tenth of the response
 * time bound `answer_ns`. An operation waits for CPUs and disks several times, so several such stalls can add
 * up to exceed the bound. */
static inline int64_t bounds_stall_ns(int64_t answer_ns) {
  return answer_ns / 10;
}

/* Checks the bounds and returns the member `calm` of result.json, which the caller must json_decref(). If
 * `required` is set, an exceeded bound makes the run invalid. */
json_t *bounds_check(const struct history *history, const struct timeline *timeline,
                     const struct availability_bounds *bounds, bool required);

#endif
