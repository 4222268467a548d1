/* logs.h: the nodes' logs, the faults, the changes of leader and the operations of a violation as one
 * timeline. `assay logs` prints it, and a report shows it. docs/how-to/find-the-faulty-line.md has the rules.
 */
#ifndef ASSAY_HARNESS_REPORT_LOGS_LOGS_H
#define ASSAY_HARNESS_REPORT_LOGS_LOGS_H

#include <jansson.h>

#include "harness/store/logs/dated.h"
#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

struct logs_source {
  const char *run;
  const struct timeline *timeline;
  const json_t *result;                 /* May be NULL */
  const struct history *counterexample; /* May be NULL */
  int64_t zero_ns;                      /* From which times are counted */
};

struct logs_request {
  bool is_complete;       /* Every line between the two times, instead of a choice around the violation */
  int64_t from_ns, to_ns; /* Since `zero_ns`; INT64_MIN and INT64_MAX for no limit */
  unsigned hidden_nodes;  /* Bit 0 stands for the log of n1. */
};

enum logs_row_kind {
  LOGS_LINE,
  LOGS_FAULT,
  LOGS_PRIMARY,
  LOGS_OPERATION,
  LOGS_EXIT,
  LOGS_PHASE,
  LOGS_OMITTED
};

struct logs_row {
  enum logs_row_kind kind;
  int64_t time_ns;  /* As in the history, or LOG_UNDATED */
  int node;         /* From 1, or 0 */
  const char *text; /* Masked, but not escaped */
  bool names_key;   /* Of the violation; only for a line */
};

extern const char *const logs_row_kinds[];

/* Calls `take` for each row, in the order of time, until it returns false. */
void logs_merge(const struct logs_source *source, const struct logs_request *request,
                bool (*take)(void *context, const struct logs_row *row), void *context);

/* Appends the section of a report. Appends nothing for a run without a violation. */
void logs_append(struct bytes *page, const struct logs_source *source);

#endif
