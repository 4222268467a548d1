/* detection.h: `assay bugs`, which measures how quickly each named defect is detected.
 *
 * A detection is the effort from a fresh start to the first failure. In the simulator, each detection
 * searches its own range of seeds. On real processes, it repeats `assay run` with a new seed each time. */
#ifndef ASSAY_HARNESS_MASTER_BUGS_DETECTION_H
#define ASSAY_HARNESS_MASTER_BUGS_DETECTION_H

#include <jansson.h>

#include "harness/settings/bugs.h"

#define DETECTIONS_MAX 20

struct bugs_settings {
  struct flag_list names;
  const char *names_text, *where, *store;
  bool simulator, processes;
  int64_t ranges, seeds, jobs, range_budget_ns; /* settings for the simulator */
  int64_t time_ns, tries, minutes, first_seed;  /* settings for real processes */
  bool progress, json, markdown;
};

struct detection {
  bool found;
  int64_t seeds; /* Number of seeds (simulator) or runs (processes) tried, including the one that failed. */
  double simulated_seconds; /* simulator only */
  double wall_seconds;
  char evidence[64];     /* kind of failure: "invariant election-safety", "history", … */
  size_t counterexample; /* operations in the counterexample; 0 if none was produced */
  bool doubtful;         /* the counterexample alone passes, or fails for another reason */
};

/* The result of searching for one defect, either in the simulator or on processes. */
struct finding {
  const char *bug;
  const char *where;  /* "simulator" or "processes" */
  const char *reason; /* why the search was skipped; NULL if it ran */
  struct detection detections[DETECTIONS_MAX];
  size_t count;
};

size_t finding_found(const struct finding *finding);
/* finding_median() and finding_worst() return the detection with the median and with the highest effort.
 * Detections that did not find the defect rank last; if such a detection is selected, the result is NULL. */
const struct detection *finding_median(const struct finding *finding);
const struct detection *finding_worst(const struct finding *finding);
/* Returns true if at least four in five detections found the defect. */
bool finding_holds(const struct finding *finding);
/* Returns the number of operations in the smallest counterexample, or 0 if no detection produced one. */
size_t finding_counterexample(const struct finding *finding);
/* Returns the most frequent kind of failure, or "" if the defect was never found. */
const char *finding_evidence(const struct finding *finding);
/* Returns the number of detections whose counterexample, checked on its own, did not give the same
 * explanation. */
size_t finding_doubtful(const struct finding *finding);
json_t *finding_json(const struct finding *finding);

/* Checks the counterexample in `directory` on its own and returns true if it fails for the same
 * reason (see explanation_reason_size()). If `reason` came from an unsatisfiable core or is NO_SHORT_REASON,
 * any explanation is accepted. On a mismatch, logs a warning with the actual result and returns false. */
bool bugs_reason_holds(const char *directory, const char *reason);

/* Search for a defect in the simulator or on real processes. Both stop when all detections are done, a limit
 * is reached or a stop signal arrives (harness/common/stops.h), and leave the results so far in `finding`.
 * They return an error only if the search itself failed. */
int bugs_simulate(const struct bugs_settings *settings, const char *bug, struct finding *finding,
                  struct error *error);
int bugs_run(const struct bugs_settings *settings, const char *bug, struct finding *finding,
             struct error *error);

#endif
