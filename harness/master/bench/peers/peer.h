/* peer.h: starts the nodes of a peer system on loopback, from its description in systems/. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_PEERS_PEER_H
#define ASSAY_HARNESS_MASTER_BENCH_PEERS_PEER_H

#include "base/base.h"
#include "harness/master/bench/system.h"
#include "systems/description.h"

struct peer {
  const struct system_options *options;
  const char *name; /* name of the system description, such as "etcd" */
  struct system_description *system;
  struct cluster *nodes;
};

/* Returns ERR_UNSUPPORTED with installation advice if `program` is not in $PATH. */
int peer_need_program(const char *peer, const char *program, struct error *error);

/* Starts the nodes. `variables` are extra "NAME=value" settings for their commands and `arguments` are extra
 * arguments; both lists are NULL-terminated and may be NULL. Call peer_end() even if this fails. */
int peer_start(struct peer *peer, const char *name, const struct system_options *options,
               const char *const *variables, const char *const *arguments, struct error *error);

size_t peer_pids(const struct peer *peer, pid_t pids[CLUSTER_NODES_MAX]);

/* Kills all nodes, waits for them to exit and releases their ports. */
void peer_end(struct peer *peer);

/* A status query for finding the leader, and the substrings to look for in the response. */
struct peer_query {
  const char *text;
  const char *leads[2]; /* either one means that the node is the leader; the second may be NULL */
  const char *serves;   /* means that the node knows a leader, possibly itself */
};

/* Waits until exactly one node is the leader and all nodes know a leader, and stores the leader's port on
 * 127.0.0.1 in *port. Fails after SYSTEM_START_WITHIN_NS or if a node exits. */
int peer_await(struct peer *peer, const struct peer_query *question, int *port, struct error *error);

#endif
