/* features.h: what one run reaches, and when it first does. Private to simulator/guide. */
#ifndef ASSAY_SIMULATOR_GUIDE_FEATURES_H
#define ASSAY_SIMULATOR_GUIDE_FEATURES_H

#include "simulator/simulator.h"

#define FEATURES_MAX 32768 /* of one run, several times what any has; more are not told */
#define FEATURE_BRANCH (UINT64_C(1) << 63)

struct sighting {
  uint64_t feature; /* a branch has FEATURE_BRANCH, a state has not; means nothing to another build */
  int64_t at_ns;
};

struct sightings {
  size_t count;
  struct sighting items[FEATURES_MAX]; /* in order of time, each feature once */
};

/* simulate(), with the same result, and what it reached. */
void features_simulate(const struct plan *plan, const struct simulation_options *options,
                       struct simulation_result *result, struct sightings *sightings);

#endif
