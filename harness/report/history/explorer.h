/* explorer.h: the zoomable part of a report, which shows nodes, faults, processes, latency and throughput on
 * one time axis. This module writes the data, and the scripts in script/ draw it. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_EXPLORER_H
#define ASSAY_HARNESS_REPORT_HISTORY_EXPLORER_H

#include "checker/checker.h"
#include "harness/check/explanation.h"

struct explorer_source {
  struct explanation_source input;   /* its history may be NULL */
  const json_t *diagnosis;           /* the diagnosis of the violation (harness/check), or NULL */
  const char *explanation;           /* the checker's explanation, or NULL */
  const json_t *cycle;               /* for transactions, the "cycle" member of a result, or NULL */
  const json_t *availability;        /* the "calm" member of result.json, or NULL */
  bool valid;                        /* the history is linearizable */
  const struct check_result *result; /* result of the check; NULL if it is no longer available */
  const char *initial;               /* initial value, as in check_options */
};

/* Appends the explanation, the charts and the step-by-step counterexample, as far as each is available. */
void explorer_append(struct bytes *page, const struct explorer_source *source);

/* Returns the number of operations in the history that a page was generated from, or 0 if it has no
 * charts. */
size_t explorer_total(const char *page);

#endif
