/* violation_time.h: finds out when a stored run went wrong, because later faults cannot be the cause. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_VIOLATION_TIME_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_VIOLATION_TIME_H

#include "harness/campaign/replay/replay.h"

/* The times count from the start of the load, and are 0 if unknown. */
struct violation_time {
  int64_t shown_ms; /* The end of the counterexample, which may be a loss in the final read */
  int64_t first_ms; /* The first result that no order explains, or for a crash the first one */
};

struct violation_time violation_time_of(const struct replayed *replayed);

#endif
