/* rejoin.h: decides whether a node that serves no requests has rejoined its cluster. The caller supplies the
 * measurements.
 *
 * To its clients, a healthy follower looks just like a node that was left outside, or that hangs. But it
 * receives the writes. So a node *follows* if what it gets from the other nodes after the faults is
 *
 *   - a quarter of what it got in the same time before the first fault, or
 *   - enough to carry each operation, in case it was still catching up at that time, or the load has slowed.
 */
#ifndef ASSAY_HARNESS_RUN_RUNNER_REJOIN_H
#define ASSAY_HARNESS_RUN_RUNNER_REJOIN_H

#include "nemesis/nemesis.h"

/* Counts since the start of the cluster */
struct traffic_sample {
  int64_t time_ns;    /* 0 if there is no sample */
  int64_t operations; /* The successes of all clients */
  int64_t bytes[CLUSTER_NODES_MAX];
};

/* A zeroed struct is the initial state. */
struct rejoin {
  struct traffic_sample load, first_fault, recovery;
  bool follows[CLUSTER_NODES_MAX];
};

/* The first two samples must be those of the start of the load and of the first fault. */
void rejoin_note(struct rejoin *rejoin, const struct traffic_sample *sample, bool has_recovered);

enum following {
  FOLLOWING_UNKNOWN, /* It received nothing before the faults either, or that was not measured. */
  FOLLOWING_YES,
  FOLLOWING_NOT_YET,
};
enum following rejoin_state(const struct rejoin *rejoin, size_t node);

#endif
