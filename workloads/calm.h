/* calm.h: what a service promises while nothing is lost, and the judge of it (docs/calm.md).
 *
 * A history stays linearizable when every operation ends unknown, or after an hour. While faults last nothing
 * more can be asked; in calm weather it can:
 *
 *              fault        calm period                        fault
 *   time    ---#####-----[-----------------<hand-over>------]--#####---
 *   a             |-----------|                                         began before: not judged
 *   b                       |-----|                                     judged
 *   c                                   |--------|                      judged, and may take longer
 *   d                                                    |--------|     its wait until ] is judged, not its
 * end
 *
 * Pure: who knows the weather, the simulator or a run of real processes, says when it was calm. */
#ifndef ASSAY_WORKLOADS_CALM_H
#define ASSAY_WORKLOADS_CALM_H

#include "histories/histories.h"

/* On the history's clock, both ends included. */
struct calm_span {
  int64_t from_ns, to_ns;
};

/* All of it is borrowed. */
struct calm_weather {
  /* In order of time and apart. None lasts beyond the end of the record: who has no completion has waited
   * until the end of its period. */
  const struct calm_span *periods;
  size_t period_count;
  /* Planned hand-overs, each from the request until the successor serves; in any order. */
  const struct calm_span *hand_overs;
  size_t hand_over_count;
  /* True for an operation to which nothing is promised, as to those of a client that knows one node only.
   * NULL: there is none. */
  bool (*exempt)(void *context, const struct operation *operation);
  void *context;
};

struct calm_bounds {
  int64_t answer_ns;    /* from an invocation to its completion, at most */
  int64_t hand_over_ns; /* so much longer for each hand-over that the operation meets */
  uint64_t errors;      /* unknown outcomes and refusals that meet no hand-over, at most, in all periods */
};

/* An error is an unknown outcome or a refusal ("not-primary", "overloaded", "refused"). What the state
 * explains ("not-found", "mismatch" of a cas) is an answer, and so is "unsupported". */
enum calm_promise {
  CALM_IN_TIME,   /* every operation ends within the bound */
  CALM_ERRORS,    /* errors are no more than the bound */
  CALM_HAND_OVER, /* no operation that meets a hand-over ends in an error */
  CALM_PROMISES
};

/* "answer-time", "errors", "hand-over" */
const char *calm_promise_name(enum calm_promise promise);

/* The operations that count against one promise. */
struct calm_tally {
  bool broken;
  uint64_t count;
  size_t first;                  /* position in the history, if count > 0; and of that operation: */
  int64_t waited_ns, allowed_ns; /* how long it waited in its period, and how long it might have */
};

struct calm_result {
  uint64_t judged;           /* operations that began in a calm period and are not exempt */
  uint64_t unknown, refused; /* of them, at hand-overs too */
  int64_t slowest_ns;        /* the longest that one of them waited in its period */
  struct calm_tally promises[CALM_PROMISES];
};

/* True when all promises were kept. One pass over the operations; allocates nothing. */
bool calm_judge(const struct history *history, const struct calm_weather *weather,
                const struct calm_bounds *bounds, struct calm_result *result);

#define CALM_TEXT_SIZE 512 /* holds what calm_say() says, unless a path is very long */

/* One line for people about a promise that `result` has as broken: by how many operations, and by which
 * first. Times count from `origin_ns`. NUL-terminated, truncated to fit. */
void calm_say(const struct history *history, const struct calm_bounds *bounds,
              const struct calm_result *result, enum calm_promise promise, int64_t origin_ns, char *out,
              size_t size);

#endif
