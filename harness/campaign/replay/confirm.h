/* confirm.h: `assay replay --confirm` decides whether the violation of a run is still there. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_CONFIRM_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_CONFIRM_H

#include "harness/campaign/replay/replay.h"

/* `git bisect run` marks a commit as bad on every other code from 1 to 127. */
enum { EXIT_BISECT_SKIP = 125, EXIT_BISECT_ABORT = 128 };

struct confirm_settings {
  int64_t tries_max;
  double risk; /* The accepted probability that a bug which is still there passes */
  bool json;
};

/* Returns the exit code, or ERR_BAD_INPUT if the run has no violation. */
int confirm(const struct replayed *replayed, const struct confirm_settings *settings, struct error *error);

#endif
