/* service.h: what clients find at a node. */
#ifndef ASSAY_SIMULATOR_SERVICE_H
#define ASSAY_SIMULATOR_SERVICE_H

#include "master/primary/primary.h"
#include "simulator/cluster_internal.h"

#define SIMULATOR_CLUSTER 77 /* its id */

/* False when nobody is there. */
bool cluster_serves(const struct sim_cluster *cluster, size_t node, uint64_t life);
struct primary_status cluster_status(const struct sim_cluster *cluster, size_t node);
void cluster_ask(struct sim_cluster *cluster, size_t node, const struct request *request,
                 void (*answered)(void *context, const struct reply *reply), void *context);
/* Checks an answer before it leaves; `kind` and `op_id` are those of the request. */
void cluster_check_answer(struct sim_cluster *cluster, size_t node, enum operation_kind kind, uint64_t op_id,
                          const struct reply *reply);
/* The client of a mutation has got a refusal of one attempt. */
void cluster_refused(struct sim_cluster *cluster, uint64_t op_id);

#endif
