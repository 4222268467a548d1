/* supervisor.h: described_operations, for nodes whose protocol the harness does not know. The supervisor
 * runs the system's setup once the nodes have started, polls for the primary if the system reports one, and
 * restarts nodes that exit. It also uses the system's client for leadership transfers (transfer.h) and
 * replica digests (digests.h). */
#ifndef ASSAY_HARNESS_CLUSTER_DESCRIBED_SUPERVISOR_H
#define ASSAY_HARNESS_CLUSTER_DESCRIBED_SUPERVISOR_H

#include "systems/description.h"

/* Appends the last `lines` lines of a log under a heading, if it has any. Leaves out the first of these lines
 * until the rest has at most `bytes` bytes, or is one line. */
void supervisor_append_log(struct bytes *text, const char *path, size_t lines, size_t bytes);

/* Returns how long the system may take to be set up; 0 if it has neither `setup` nor `setup-time`. */
int64_t supervisor_setup_limit_ns(const struct system_description *system);

#endif
