/* faults.h: the public header of nemesis/schedule/, which defines every fault that can be injected into a
 * cluster.
 *
 * This folder does no I/O. Given the time, the cluster's state and random numbers, it decides each fault's
 * targets, parameters and timing. nemesis/ injects the faults into real processes, and simulator/ into a
 * simulated cluster. Both use the same fault names and read and write the same schedules. */
#ifndef ASSAY_NEMESIS_SCHEDULE_FAULTS_H
#define ASSAY_NEMESIS_SCHEDULE_FAULTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"

#define CLUSTER_NODES_MAX 9

#define LINK_CLIENTS "link-clients-" /* It begins the name of each fault on the links of clients. */

/* Features that a cluster may support and that faults may need. Sending signals to processes is always
 * possible. */
enum capability {
  CAN_FILTER,        /* Drop packets between nodes. */
  CAN_SHAPE,         /* Delay, drop, duplicate, reorder, corrupt and rate-limit packets. */
  CAN_DISK,          /* Inject disk errors and discard unsynced data. */
  CAN_CLOCK,         /* Shift a node's clock. */
  CAN_LIMIT,         /* Limit memory, CPU time or file descriptors. */
  CAN_OLD_BUILD,     /* Start nodes with an older build. */
  CAN_SNAPSHOT,      /* Make nodes take a snapshot every few hundred entries. */
  CAN_TRANSFER,      /* Transfer leadership to another node. */
  CAN_MEMBERS,       /* Change the membership of the journal. */
  CAN_SPARE,         /* Start an additional node. */
  CAN_ZOOKEEPER,     /* Inject faults into the ZooKeeper servers (one per node). */
  CAN_STORE,         /* Inject faults into the store that all masters share. */
  CAN_PLACES,        /* Hold a node at a file operation. */
  CAN_DEMOTE,        /* Make a member a standby. */
  CAN_UPGRADE,       /* Start the cluster with an older build. */
  CAN_SHAPE_CLIENTS, /* Shape the packets between a node and its clients. */
  CAPABILITIES,
};
#define CAPABILITY_BIT(capability) (1u << (capability))
#define CAPABILITIES_OF_MEMBERS                                                                              \
  (CAPABILITY_BIT(CAN_TRANSFER) | CAPABILITY_BIT(CAN_MEMBERS) | CAPABILITY_BIT(CAN_SPARE) |                  \
   CAPABILITY_BIT(CAN_DEMOTE))
#define MOUNTS_HAVE_NO_CLIENT_LINKS "the clients of a mount have no links of their own"
#define SHARED_HAS_NO_MEMBERS "a shared journal has no members to change: use --journal raft"

/* The state of a node, as last polled by the cluster's owner. */
struct node_facts {
  bool known; /* The node responded recently. If false, the fields below hold its last response. */
  bool primary;
  uint64_t term, commit_index, applied_index, first_index, last_index;
  /* The node's current snapshot activity, and the number of snapshots it has begun to take, send or install
   * since it started. */
  bool takes_snapshot, sends_snapshot, installs_snapshot;
  uint64_t snapshots_begun;
  bool has_shards; /* The nodes have named several groups, each with its own primary. */
  int predecessor; /* Number of the node, from 1, whose group this one last took over; 0 if none. */
};

struct fault_description {
  const char *name;   /* "partition-halves", "pause-primary", … */
  const char *family; /* "partition", "pause", "kill" */
  const char *summary;
};
const struct fault_description *fault_list(void); /* Returns all faults; the last entry has a NULL name. */

/* A process tests one system, whose actions join the catalogue as the faults "action-NAME". An action that
 * `is_alone` never overlaps with another command. */
#define ACTION "action"
#define ACTIONS_MAX 12
void catalogue_clear_actions(void);
void catalogue_add_action(const char *name, bool has_undo, bool is_alone);

/* The fault, and its family, that takes one node of a cluster from the old build to the current one. */
#define UPGRADE "upgrade"

/* A named set of faults. */
struct fault_mix {
  const char *name;
  const char *faults;               /* Comma-separated families and faults. */
  int64_t interval_ns, duration_ns; /* Mean interval and duration; 0 for the defaults. */
  const char *summary;
};
const struct fault_mix *fault_mixes(void); /* Returns all mixes; the last entry has a NULL name. */

/* Returns the mix with that name, or NULL. */
const struct fault_mix *mix_find(const char *name);

/* Validates a fault list: comma-separated families, faults and mixes, or "all" or "none". With "swarm", the
 * seed picks a subset. "all" omits faults that only some clusters support (see `named_only` in struct fault).
 * "WORD@ROLE" restricts those faults to one role; the role is not checked here. Returns ERR_BAD_INPUT with
 * the unknown word and the valid ones. */
int fault_list_check(const char *list, struct error *error);

/* Returns true if the list contains "swarm". */
bool catalogue_is_swarm(const char *list);

#define FAULTS_MAX 128

/* Stores the faults of a valid list in `selected`, in catalogue order, and returns their number. If the list
 * contains "swarm" and a fault that suits every cluster, these are the faults that `seed` picks. */
size_t fault_list_select(const char *list, uint64_t seed,
                         const struct fault_description *selected[FAULTS_MAX]);

/* Returns the CAPABILITY_BITs that the faults of a valid list need. */
unsigned fault_list_needs(const char *list, uint64_t seed);

/* Validates a pace such as "FAULTS=30s". Those faults are taken out of the normal rotation and injected at
 * that mean interval. */
int fault_pace_check(const char *pace, struct error *error);

/* Validates a fault list, which must select a fault that can follow another (follow_up.h). */
int fault_follow_ups_check(const char *list, struct error *error);

#endif
