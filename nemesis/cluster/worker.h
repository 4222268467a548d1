/* worker.h: the worker that shares a node with a reference master. See cluster_add_worker().
 *
 * Every function does nothing for a node without a worker. */
#ifndef ASSAY_NEMESIS_CLUSTER_WORKER_H
#define ASSAY_NEMESIS_CLUSTER_WORKER_H

#include "nemesis/cluster/cluster.h"

/* Name of the worker's directory within the node's data directory. */
#define NODE_WORKER_DIRECTORY "worker"

/* Starts the worker, which must not be running. */
int node_worker_start(struct cluster_node *node, struct error *error);

/* Sends a signal to the worker if it is running. */
void node_worker_signal(struct cluster_node *node, int number);

/* Kills the worker if it is running, and waits for its exit. */
void node_worker_kill(struct cluster_node *node);

/* Records that the node's disk has `fault`, or none if it is NULL. While calls on the disk can fail, a worker
 * may exit, or start without the blocks that it cannot read. It is therefore restarted after such a fault. */
int node_worker_note_disk(struct cluster_node *node, const struct disk_fault *fault, struct error *error);

/* Frees the worker, which must not be running. */
void node_worker_free(struct cluster_node *node);

#endif
