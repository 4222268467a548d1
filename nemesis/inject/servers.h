/* servers.h: measures whether a fault reached the servers of its targets. A node is only a command, whose
 * server may run elsewhere, keep its data elsewhere, or bypass the injected clock. The rules in
 * schedule/effect.c judge the measurements. */
#ifndef ASSAY_NEMESIS_INJECT_SERVERS_H
#define ASSAY_NEMESIS_INJECT_SERVERS_H

#include "nemesis/cluster/cluster.h"
#include "nemesis/inject/layers.h"
#include "nemesis/schedule/schedule.h"

/* Starts as zeros. */
struct servers {
  struct server {
    int port;         /* Where it was last seen to listen for clients, or 0 */
    ino_t listener;   /* That socket before the last fault on its processes, or 0 */
    uint64_t program; /* Identifies what held it before the last change of build, or is 0 */
    /* The start time of the last process that was seen under load, and the counters of its disk then */
    int64_t started_ns;
    struct disk_counters disk;
    bool has_written, has_synced; /* Under load */
    bool had_data;                /* Before the last wipe */
  } of[CLUSTER_NODES_MAX];
  struct layers layers;
};

/* Call this when the load begins, and whenever more operations have succeeded. */
void servers_note_load(struct servers *servers, struct cluster *cluster);

/* Returns true if the node runs, and listens for clients if it ever did. */
bool servers_is_up(struct servers *servers, const struct cluster *cluster, size_t node);

/* Returns true if a process of the node listens, but does not read the injected clock. */
bool servers_bypasses_clock(struct servers *servers, const struct cluster *cluster, size_t node);

/* Call the first before a fault is installed, and the second before its heal, to add to its evidence. */
void servers_watch(struct servers *servers, struct cluster *cluster, const struct aim *aim);
void servers_measure(struct servers *servers, struct cluster *cluster, struct present *present);

#endif
