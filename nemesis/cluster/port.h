/* port.h: finds the socket that listens on a local node's port for clients, and so identifies its server. */
#ifndef ASSAY_NEMESIS_CLUSTER_PORT_H
#define ASSAY_NEMESIS_CLUSTER_PORT_H

#include "nemesis/cluster/cluster.h"

/* Returns the inode of the TCP socket, or 0 if there is none. The node need not be running. */
ino_t port_listener(const struct cluster_node *node);

/* Returns true if a process that the node's signals reach holds the socket, or hides its descriptors. */
bool port_is_within_reach(const struct cluster_node *node, ino_t listener);

#endif
