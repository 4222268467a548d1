/* state.h: the saved state of the cluster that `assay cluster up` runs in a store, which other commands use
 * to connect to it.
 *
 * The supervisor holds a lock on STORE/cluster/lock, which contains its pid, as long as any part of the
 * cluster runs. STORE/cluster/state.json is written once the cluster is up, and is valid only while that lock
 * is held. If the supervisor has died, loading and locking wait briefly for the rest of the cluster to end.
 */
#ifndef ASSAY_HARNESS_CLUSTER_STATE_H
#define ASSAY_HARNESS_CLUSTER_STATE_H

#include <jansson.h>
#include <sys/types.h>

#include "base/base.h"
#include "nemesis/nemesis.h"

struct cluster_state {
  enum provider provider;
  pid_t supervisor;
  pid_t sandbox; /* pid of the sandbox; 0 with the host provider */
  uint64_t cluster_id;
  char certificates[4096]; /* directory with the TLS certificates; "" without TLS */
  size_t workers;          /* number of workers, named worker-1, worker-2, … */
  size_t count;
  char names[CLUSTER_NODES_MAX][16];
  char addresses[CLUSTER_NODES_MAX][32];
};

/* Loads the state of the cluster in `store`. Returns ERR_NOT_FOUND if no cluster is running, and removes any
 * stale state file. Returns ERR_UNAVAILABLE while a cluster is starting or stopping; then only `supervisor`
 * is set, and it is 0 if there is no supervisor yet. */
int cluster_state_load(const char *store, struct cluster_state *state, struct error *error);

/* Copies the node names and addresses from the "nodes" array of a "cluster" event (owner.h). */
void cluster_state_take_nodes(struct cluster_state *state, const json_t *nodes);

/* Returns the state as JSON, which the caller must json_decref(). Takes ownership of `nodes`. */
json_t *cluster_state_json(const struct cluster_state *state, json_t *nodes);
/* Prints the names and addresses of the nodes, as text or as JSON. */
void cluster_state_print(const struct cluster_state *state, bool json);
void cluster_state_print_workers(const struct cluster_state *state);

int cluster_state_save(const char *store, const struct cluster_state *state, struct error *error);
void cluster_state_remove(const char *store);

/* Takes the cluster lock for this process and its children. Returns its descriptor, ERR_OVERLOADED if a
 * cluster is already running, or another error. */
int cluster_state_lock(const char *store, struct error *error);

/* Writes the pid of this process, the supervisor, into the lock file. */
void cluster_state_own(int lock);

/* Enters the cluster's sandbox, if it has one. The process must be single-threaded. */
int cluster_state_join(const struct cluster_state *state, struct error *error);

#endif
