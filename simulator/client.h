/* client.h: clients of the masters, in the modelled world: master/client on virtual time. */
#ifndef ASSAY_SIMULATOR_CLIENT_H
#define ASSAY_SIMULATOR_CLIENT_H

#include "master/client/client.h"
#include "simulator/cluster_internal.h"

#define CLIENT_CONNECT_NS                                                                                    \
  (500 * NS_PER_MS) /* after which the library gives up a node that does not greet                           \
                     */

struct sim_client_options {
  size_t number; /* in the world */
  size_t first;  /* the node that it tries first, from 0 */
  bool only_first;
  bool learns; /* the addresses that it is told of */
  bool single_attempts;
  bool any_node; /* for reads alone: stays with whatever node answers */
};

/* To be closed before the cluster is freed; its memory goes with the world. */
struct master_client *sim_client_open(struct sim_cluster *cluster, const struct sim_client_options *options);

/* The longest that a late message is held: longer than its client waits for it. */
static inline int64_t sim_latest_message_ns(const struct plan *plan) {
  return plan->request_timeout_ns * 3 / 2;
}

/* The process of a node is gone: connections to it break, or are silent. */
void sim_connections_break(struct sim_cluster *cluster, size_t node);

#endif
