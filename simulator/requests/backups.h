/* backups.h: an administrator who asks any node, whatever it is doing, for a checkpoint, and at times has it
 * cut its log there, until all heals. A checkpoint holds what was applied when it was asked for; that the log
 * is cut, and that nothing is left waiting, is seen when the cluster comes to rest. */
#ifndef ASSAY_SIMULATOR_REQUESTS_BACKUPS_H
#define ASSAY_SIMULATOR_REQUESTS_BACKUPS_H

#include "simulator/cluster_internal.h"

struct backups *backups_new(struct sim_cluster *cluster);
/* After the nodes have ended. NULL is none. */
void backups_free(struct backups *backups);

#endif
