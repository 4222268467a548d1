/* firewall.h: the nodes' packet filter: one nftables table, `ip assay`, in each node's network namespace.
 *
 * A node drops incoming packets from the hosts that it is cut off from. The other direction stays open, which
 * makes one-way partitions possible. Each rule counts the packets it drops, as proof that the fault took
 * effect. A second table can count what a node does receive from the others. */
#ifndef ASSAY_NEMESIS_CLUSTER_FIREWALL_H
#define ASSAY_NEMESIS_CLUSTER_FIREWALL_H

#include <stddef.h>
#include <stdint.h>

#include "base/base.h"
#include "nemesis/nemesis.h"

/* The request and the result for one node's packet filter. The struct does not own its strings. */
struct firewall_job {
  int network;                                  /* Descriptor of the node's network namespace. */
  const char *name;                             /* Node name, for messages. */
  const char *dropped_hosts[CLUSTER_NODES_MAX]; /* Source addresses to drop. */
  size_t dropped_count;
  int dropped_port;         /* TCP source port to drop, from any host; 0 for none. */
  size_t rules_found;       /* Output: number of Assay's rules that the kernel lists. */
  uint64_t packets_dropped; /* Output: number of packets that those rules dropped. */
  uint64_t bytes_received;  /* Output: see firewall_start_counting(). */
};

/* Replaces the rules in each namespace in one transaction, and removes the table if no rules are needed. Then
 * reads the rules back from the kernel to verify them. */
int firewall_replace(struct firewall_job *jobs, size_t count, struct error *error);

/* Makes each namespace count the bytes that it accepts from these hosts, other than through its loopback. */
int firewall_start_counting(struct firewall_job *jobs, size_t count, const char *const *hosts,
                            struct error *error);

/* Reads the current rules from the kernel and fills in each job's output fields. */
int firewall_list(struct firewall_job *jobs, size_t count, struct error *error);

#endif
