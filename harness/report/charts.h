/* charts.h: a run over time: the latency scatter, throughput, and what was broken when. All three share one
 * time axis, so that they can be read together from top to bottom. */
#ifndef ASSAY_HARNESS_REPORT_CHARTS_H
#define ASSAY_HARNESS_REPORT_CHARTS_H

#include "harness/check/timeline.h"
#include "histories/histories.h"

struct chart {
  const struct history *history;
  const struct timeline *timeline;
  int64_t began_ns, ended_ns;           /* of the time axis */
  const struct history *counterexample; /* its operations are marked; NULL: there is none */
  int64_t violation_ns;                 /* when the answer was given that cannot be right; 0: not known */
  const json_t *calm;                   /* that member of result.json; NULL: there is none */
};

struct chart chart_of(const struct history *history, const struct timeline *timeline);

/* A canvas, the data that page.js draws on it, and a line that says how much of the history that is. At most
 * 20 000 points: where there are more, of each run of neighbours the first and the slowest. */
void chart_append_scatter(struct bytes *page, const struct chart *chart);

/* Answers a second, stacked by outcome. */
void chart_append_throughput(struct bytes *page, const struct chart *chart);

/* One lane for the operations of the counterexample, one for who was primary, one a fault, and one for calm
 * weather and the machine's stalls. */
void chart_append_lanes(struct bytes *page, const struct chart *chart);

#endif
