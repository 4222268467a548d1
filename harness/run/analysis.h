/* analysis.h: turns the partial histories that a run's processes recorded into its history, verdict and
 * report. */
#ifndef ASSAY_HARNESS_RUN_ANALYSIS_H
#define ASSAY_HARNESS_RUN_ANALYSIS_H

#include "harness/judge/verdict/verdict.h"

/* Merges parts/ into history.jsonl unless that exists, and applies all checks. `recorded` needs the settings,
 * run, command and outcome. If `stores` is set and the run is not damaged, writes schedule.json, the
 * certificate or counterexample.jsonl, result.json and report.html, and compresses the history. Returns the
 * result, which the caller frees. */
json_t *analyse(const struct run_evidence *recorded, bool stores);

/* Analyses and stores in a separate process, so no recorded data is lost if it runs out of memory or is
 * killed. It is killed if it far exceeds the checker's time budget or a stop signal arrives
 * (harness/common/stops.h). A failed analysis also yields a result, which describes the failure. */
json_t *analyse_run(const struct run_evidence *recorded);

#endif
