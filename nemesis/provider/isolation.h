/* isolation.h: makes each node in a sandbox look like a machine of its own: a host name that resolves, and a
 * private /tmp and /dev/shm.
 *
 * Users keep programs, descriptions and runs below /tmp. Entries that exist in the machine's directory when a
 * node starts therefore stay visible and shared; only the entries that the node creates are private. They are
 * in memory and survive a restart of the node, but those in /dev/shm do not survive a reboot. */
#ifndef ASSAY_NEMESIS_PROVIDER_ISOLATION_H
#define ASSAY_NEMESIS_PROVIDER_ISOLATION_H

#include "nemesis/cluster/cluster.h"

struct isolation;

/* Adds the node names to the sandbox's /etc/hosts and prepares the private directories. The nodes must have
 * their addresses. A part that this machine does not allow is left out with a warning. */
struct isolation *isolation_open(const struct cluster *cluster);
void isolation_close(struct isolation *isolation); /* Accepts NULL. */

/* Sets the host name in `options`, and fills `binds` as process_options.binds takes them. Call it before each
 * start of a node. */
int isolation_prepare(const struct isolation *isolation, const struct cluster_node *node,
                      struct process_options *options, struct words *binds, struct error *error);

/* Adds the paths under which this process finds the node's own /tmp, and its changes to its image. */
void isolation_list_private(const struct isolation *isolation, const struct cluster_node *node,
                            struct words *paths);

/* Gives a node that is down a new boot id, and removes its private entries from /dev/shm. */
int isolation_reboot(struct isolation *isolation, const struct cluster_node *node, struct error *error);

#endif
