/* workers.h: runs the assay-worker processes of a cluster, on the same loopback interface as the clients.
 *
 * Each worker keeps its blocks and its log in DIRECTORY/nodes/worker-N. Workers reach the masters over the
 * client links, which no fault of the nemesis cuts. workers_add_to_nodes() puts workers under faults instead.
 */
#ifndef ASSAY_HARNESS_CLUSTER_REFERENCE_WORKERS_H
#define ASSAY_HARNESS_CLUSTER_REFERENCE_WORKERS_H

#include <uv.h>

#include "harness/settings/cluster.h"
#include "nemesis/nemesis.h"

/* worker_name() writes the name of a worker to `out` and returns it. Worker 0 is "worker-1". */
#define WORKER_NAME_SIZE 32
const char *worker_name(size_t number, char out[WORKER_NAME_SIZE]);

struct workers;

struct workers_options {
  uv_loop_t *loop;
  const char *certificates; /* directory with the TLS certificates (secure.h); NULL without TLS */
  size_t count;
  const char *directory;   /* receives nodes/worker-1/ and so on */
  struct cluster *cluster; /* its nodes are the masters */
  const struct flag_list
      *mount_roots; /* absolute paths of the directory trees that workers may access; or NULL */
  /* Called when a worker exits unexpectedly. `reason` describes how it exited. */
  void (*died)(void *context, const char *name, const char *reason);
  void *context;
};

/* Starts the workers. They register with the primary once there is one. */
int workers_start(const struct workers_options *options, struct workers **workers, struct error *error);

/* Adds a worker to each initial node of a cluster that has not started; see cluster_add_worker(). The cluster
 * owns these workers. Ignores the options `loop`, `count` and `directory`. */
int workers_add_to_nodes(const struct workers_options *options, struct error *error);

/* Stops the workers with SIGTERM, and with SIGKILL after 10 s. When all have exited, frees `workers` and
 * calls `stopped`. */
void workers_stop(struct workers *workers, void (*stopped)(void *context), void *context);

#endif
