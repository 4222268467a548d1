/* etcd_watches.h: the watches of one connection to etcd, for the model change-stream.
 *
 * Each client has at most one watch on a key. It stays open as long as the client's polls continue where the
 * last one ended, and its events are passed on as they arrived. */
#ifndef ASSAY_SYSTEMS_CLIENTS_ETCD_WATCHES_H
#define ASSAY_SYSTEMS_CLIENTS_ETCD_WATCHES_H

#include "systems/clients/grpc.h"
#include "systems/clients/protocol.h"

/* Starts as zeros. */
struct etcd_watches {
  struct etcd_watch *first;
};

/* Makes sure that the poll's client has a watch that continues at the poll's offset. Returns true if that
 * already has something to report. */
bool etcd_watches_prepare(struct etcd_watches *watches, struct grpc *grpc, const struct question *poll);

/* Ends the poll with what its watch has received. */
void etcd_watches_answer(struct etcd_watches *watches, struct question *poll);

/* Call it after grpc_free(). */
void etcd_watches_free(struct etcd_watches *watches);

#endif
