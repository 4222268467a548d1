/* explanation.h: describes a violation in an operator's terms: which nodes gave the contradictory responses,
 * in which term and when, which node was primary, and which faults were active. */
#ifndef ASSAY_HARNESS_CHECK_EXPLANATION_H
#define ASSAY_HARNESS_CHECK_EXPLANATION_H

#include <jansson.h>
#include <stdio.h>

#include "checker/checker.h"
#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

struct explanation_source {
  const struct history *history;        /* The whole history; NULL if only the counterexample is available */
  const struct history *counterexample; /* NULL if the violation is not in the history */
  const struct timeline *timeline;      /* NULL if faults and elections are unknown */
  /* The role of each operation of the counterexample, as in struct check_result; may be NULL */
  const enum reason_role *roles;
  const char *anomaly; /* Name of the anomaly, such as "stale read"; may be NULL */
  /* True if reads went only to primaries, so a node that answers one believes it is primary */
  bool primary_reads;
};

/* Returns the moment from which times are counted: the start of the load if `timeline` records it, or else
 * the first invocation. An operation from before the load has a negative time. */
int64_t explanation_zero_ns(const struct history *history, const struct timeline *timeline);

/* Returns the explanation as a JSON object, which the caller json_decref()s;
 * docs/reference/results.md describes its members. Returns NULL if no response in the
 * counterexample names its node. Without a counterexample, returns NULL unless two nodes were primary in the
 * same term. */
json_t *explanation_make(const struct explanation_source *source);

/* Returns true if the explanation, which may be NULL, shows that two primaries acknowledged writes side by
 * side. */
bool explanation_has_two_writers(const json_t *explanation);

/* Prints the events of an explanation, one per line. `explanation` and `counterexample` may be NULL. */
void explanation_print_events(FILE *out, const json_t *explanation, const struct history *counterexample);

/* explanation_time() formats a time such as "4.703 s" into `out`, and returns `out`. Times below 10 ms get
 * more precision. A negative one becomes "1.486 s before the load", or TIME_OF_START_UP in the narrow cell of
 * a table. */
#define TIME_OF_START_UP "start-up"
#define EXPLANATION_TIME_SIZE 64
const char *explanation_time(int64_t at_ns, char out[EXPLANATION_TIME_SIZE]);
const char *explanation_time_cell(int64_t at_ns, char out[EXPLANATION_TIME_SIZE]);

struct wall_time {
  char full[80];   /* As in RFC 3339, in the time zone of the run */
  char of_day[40]; /* Such as "06:48:47.744" */
};
/* Returns a time of the history on the wall clock. Both texts are empty if that is unknown, or `timeline` is
 * NULL. */
struct wall_time explanation_wall_time(const struct timeline *timeline, int64_t time_ns);

/* Formats "n2, term 4", or "n2" if the term is 0, into `out`. Returns `out`. */
const char *explanation_place(int64_t node, uint64_t term, char out[EXPLANATION_TIME_SIZE]);

/* Formats "4.703 s to 4.812 s", or "4.703 s" if both times print the same, into `out`. Returns `out`. */
const char *explanation_span(int64_t from_ns, int64_t to_ns, char out[EXPLANATION_TIME_SIZE]);

#endif
