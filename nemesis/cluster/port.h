/* port.h: finds the socket that listens on a local node's port for clients, and so identifies its server. */
#ifndef ASSAY_NEMESIS_CLUSTER_PORT_H
#define ASSAY_NEMESIS_CLUSTER_PORT_H

#include "nemesis/cluster/cluster.h"

/* Returns the inode of the TCP socket, or 0 if there is none. The node need not be running. If it has its own
 * network, port 0 stands for any port. */
ino_t port_listener(const struct cluster_node *node, int port);

/* Returns the port to which most clients have connected, or 0 if none has or the node shares its network. */
int port_of_clients(const struct cluster_node *node);

/* Returns a process that the node's signals reach and that holds the socket or hides its descriptors, or 0.
 */
pid_t port_holder(const struct cluster_node *node, ino_t listener);

/* Returns such a process that passes `test` and listens on `port`, or on any TCP port if that is 0. */
pid_t port_find_server(const struct cluster_node *node, int port, bool (*test)(pid_t pid));

#endif
