/* explorer.h: the part of a page in which one zooms through a history: nodes, faults, processes, latency and
 * throughput over one time axis. This side writes what there is to know; the scripts in script/ draw it. */
#ifndef ASSAY_HARNESS_REPORT_EXPLORER_H
#define ASSAY_HARNESS_REPORT_EXPLORER_H

#include "checker/checker.h"
#include "harness/check/story.h"

struct explorer_source {
  struct story_source told;          /* its history may be NULL */
  const json_t *story;               /* what story_tell() made of it, or NULL */
  const char *explanation;           /* the checker's, or NULL */
  const json_t *calm;                /* that member of result.json, or NULL */
  bool valid;                        /* the history is linearizable */
  const struct check_result *result; /* of its check; NULL: that is over, and forgotten */
  const char *initial;               /* as in check_options */
};

/* What is wrong in words, the charts, and the counterexample step by step: of each what there is. */
void explorer_append(struct bytes *page, const struct explorer_source *source);

/* How many operations the history had of which this page was made; 0: it has no charts. */
size_t explorer_total(const char *page);

#endif
