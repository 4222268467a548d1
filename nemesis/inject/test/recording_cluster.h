/* recording_cluster.h: replaces the cluster with one that records what the faults ask of it. */
#ifndef ASSAY_NEMESIS_INJECT_TEST_RECORDING_CLUSTER_H
#define ASSAY_NEMESIS_INJECT_TEST_RECORDING_CLUSTER_H

#include "nemesis/cluster/cluster.h"

#define RECORDING_MEMBERS 3 /* The next node is a spare. */

/* Returns the only cluster, with all members running and an empty record. */
struct cluster *recording_reset(void);

/* Sets the time that precedes later calls in the record. */
void recording_set_time(int64_t ms);

/* Returns the calls so far, such as "kill n2; 400 ms: start n2; ". */
const char *recording_text(void);

#endif
