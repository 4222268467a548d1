/* Availability bounds for fault-free periods, and their checker (docs/reference/verdicts-and-results.md).
 *
 * A history is linearizable even if every operation has an unknown outcome or takes an hour. During faults
 * nothing more can be required, but during a fault-free period it can:
 *
 *              fault     fault-free period                     fault
 *   time    ---#####-----[-----------------<transfer->------]--#####---
 *   a             |-----------|                                       started earlier: not checked
 *   b                       |-----|                                   checked
 *   c                                   |--------|                    checked, with a higher bound
 *   d                                                    |--------|   only its wait up to ] is checked
 *
 * This module does no I/O. The caller, the simulator or a run of real processes, supplies the periods. */
#ifndef ASSAY_WORKLOADS_AVAILABILITY_H
#define ASSAY_WORKLOADS_AVAILABILITY_H

#include "histories/histories.h"

/* A time interval on the history's clock. Both ends are included. */
struct availability_span {
  int64_t from_ns, to_ns;
};

/* The fault-free periods of a run. The struct owns none of the memory that it points to. */
struct availability_periods {
  /* Sorted and non-overlapping. No period may extend beyond the end of the history, because an operation
   * without a completion counts as waiting until the end of its period. */
  const struct availability_span *periods;
  size_t period_count;
  /* Planned leadership transfers, in any order. Each lasts from the request until the successor serves. */
  const struct availability_span *transfers;
  size_t transfer_count;
  /* Returns true for an operation to which the bounds do not apply, such as one from a client that knows only
   * one node. May be NULL. */
  bool (*exempt)(void *context, const struct operation *operation);
  void *context;
};

struct availability_bounds {
  int64_t answer_ns;   /* Maximum time from an invocation to its completion. */
  int64_t transfer_ns; /* Extra time allowed for each leadership transfer that the operation overlaps. */
  uint64_t errors; /* Maximum total number of unknown outcomes and refusals outside leadership transfers. */
};

/* The bounds that are checked. An error is an unknown outcome or a refusal ("not-primary", "overloaded",
 * "refused"). A failure that the state explains ("not-found", or "mismatch" for a cas) is not an error, and
 * neither is "unsupported". */
enum availability_rule {
  AVAILABILITY_RESPONSE_TIME, /* Every operation completes within the time bound. */
  AVAILABILITY_ERRORS,        /* The number of errors does not exceed the bound. */
  AVAILABILITY_TRANSFER,      /* No operation that overlaps a leadership transfer ends in an error. */
  AVAILABILITY_RULES
};

/* Returns true for a fail that is an error in that sense. */
bool availability_is_refusal(const struct operation *operation);

/* Returns "answer-time", "errors" or "hand-over". */
const char *availability_rule_name(enum availability_rule promise);

/* The operations that count against one bound: the slow ones, or those that ended in an error. */
struct availability_tally {
  bool broken;
  uint64_t count;
  size_t first; /* Position of the first such operation in the history, if count > 0. */
  /* How long the operation `first` waited within its period, and how long it was allowed to. */
  int64_t waited_ns, allowed_ns;
};

struct availability_result {
  uint64_t judged; /* Number of non-exempt operations that began in a fault-free period. */
  /* Numbers of `judged` operations that ended with an unknown outcome or were refused, including during
   * transfers. */
  uint64_t unknown, refused;
  int64_t slowest_ns; /* The longest wait of any `judged` operation, counted up to the end of its period. */
  struct availability_tally promises[AVAILABILITY_RULES];
};

/* Returns true if all bounds were met. Makes one pass over the operations and allocates nothing. */
bool availability_judge(const struct history *history, const struct availability_periods *periods,
                        const struct availability_bounds *bounds, struct availability_result *result);

/* Large enough for the text of availability_explain(), unless a path is very long. */
#define AVAILABILITY_TEXT_SIZE 512

/* Writes a human-readable line about a bound that `result` shows as violated: the number of offending
 * operations, and the first one. Times are relative to `origin_ns`. The text is NUL-terminated and truncated
 * to fit. */
void availability_explain(const struct history *history, const struct availability_bounds *bounds,
                          const struct availability_result *result, enum availability_rule promise,
                          int64_t origin_ns, char *out, size_t size);

#endif
