/* node_operations.h: what Assay asks of running nodes, beyond starting and stopping their processes.
 *
 * There is one table for each way to reach the nodes. The system's description and traits say which requests
 * it supports, and cluster_lacks() keeps a fault from making another one. */
#ifndef ASSAY_HARNESS_CLUSTER_NODE_OPERATIONS_H
#define ASSAY_HARNESS_CLUSTER_NODE_OPERATIONS_H

#include <jansson.h>

#include "nemesis/nemesis.h"
#include "systems/description.h"

/* Everything that these point to must outlive the state that `open` makes. */
struct node_options {
  uv_loop_t *loop;
  const struct system_description *system;
  struct cluster *cluster;
  struct nemesis *nemesis;  /* Receives the nodes' facts. described_operations also accepts NULL. */
  const char *certificates; /* The directory of the TLS certificates, or NULL */
  bool is_fast;             /* The nodes' clocks run fast, and so do their elections. */
  /* Reports whether the cluster is ready for load. `failure` is set if it never will be. */
  void (*settled)(void *context, bool settled, const char *failure);
  void (*emit)(void *context, json_t *event); /* Takes ownership of one of the events in owner.h. */
  void *context;
};

struct node_operations {
  /* Sets up the nodes, which have started, and begins to emit their roles. */
  int (*open)(const struct node_options *options, void **state, struct error *error);
  /* Queries or changes the members, or transfers the leadership; see struct members_interface. */
  void (*ask_members)(void *state, size_t node, const struct members_request *request,
                      members_callback *callback, void *context);
  /* Emits "replicas" once the nodes' data can be compared, or after the timeout. Call it at most once. */
  void (*compare)(void *state, int64_t timeout_ns);
  /* Fails all pending requests, and calls `closed` from the loop when the state is freed. */
  void (*close)(void *state, void (*closed)(void *context), void *context);
};

extern const struct node_operations described_operations; /* Through a description's commands and client */
extern const struct node_operations reference_operations; /* Through the reference master's protocol */

#endif
