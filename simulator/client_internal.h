/* client_internal.h: what client.c (time, turns) and connection.c (the way to the masters) share. */
#ifndef ASSAY_SIMULATOR_CLIENT_INTERNAL_H
#define ASSAY_SIMULATOR_CLIENT_INTERNAL_H

#include "master/client/world.h"
#include "simulator/client.h"

/* The world of one client. */
struct sim_client {
  struct sim_cluster *cluster;
  size_t number;
  struct random random;
  struct random troubles; /* which messages are late, which answers lost */
  struct master_client *client;
  bool open;         /* else the cluster may be gone: what still comes finds nobody */
  size_t references; /* the client's, until it closes, and those of events and connections */
  struct sim_timer *timer;

  /* where answers of nodes are packed */
  struct rpc_arena arena;
  struct bytes entries, packed;
};

void sim_client_release(struct sim_client *client);

/* connection.c */
struct connection *sim_dial(void *context, const struct connection_target *target,
                            const struct connection_events *events, void *owner);
/* Where clients reach a node. */
const char *sim_address(size_t node);

#endif
