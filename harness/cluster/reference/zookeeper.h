/* zookeeper.h: runs Debian's ZooKeeper for the shared journal. One server runs in the network of each master,
 * so a partition that isolates a master also separates it from the ZooKeeper quorum. If the nodes share one
 * network, there is a single server.
 *
 * Faults that target nodes do not affect the servers. They stop with the cluster. */
#ifndef ASSAY_HARNESS_CLUSTER_REFERENCE_ZOOKEEPER_H
#define ASSAY_HARNESS_CLUSTER_REFERENCE_ZOOKEEPER_H

#include "harness/settings/cluster.h"

/* Returns ERR_UNSUPPORTED with installation advice if ZooKeeper or Java is missing. */
int zookeeper_installed(struct error *error);

/* Adds the servers to the cluster as sidecars with their data below `directory`, creates the shared store,
 * and adds the flags for both to the masters' command lines. Starts no server. The masters must not be
 * running. Returns ERR_UNSUPPORTED if ZooKeeper or Java is missing. */
int zookeeper_prepare(struct cluster *cluster, const struct cluster_settings *settings, const char *directory,
                      struct error *error);

/* Calls zookeeper_prepare() and starts the servers. */
int zookeeper_start(struct cluster *cluster, const struct cluster_settings *settings, const char *directory,
                    struct error *error);

#endif
