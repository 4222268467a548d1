/* owner.h: the owner of a running cluster, used by `assay nemesis` (and so by `assay run`) and by `assay
 * cluster up`. It starts and monitors the nodes and workers, lets the nemesis inject faults, and shuts
 * everything down in order.
 *
 * It reports events as JSON objects: those of the nemesis (nemesis/nemesis.h) and the following, each with a
 * "time_ns" member.
 *
 *   {"event": "notice", "message"}              some requested faults are unavailable and are left out
 *   {"event": "notice", "message", "disk_warning"}   see cluster_disk_warning()
 *   {"event": "notice", "message", "lacking_call"}   see cluster_lacking_disk_call()
 *   {"event": "refused", "link"}                a required fault is unavailable; no node was started
 *   {"event": "cluster", "provider", "link", "nodes": [{"node", "address", "pid"}]}    the nodes started
 *   {"event": "settled", "settled"}             whether all serving nodes respond and one is the primary
 *   {"event": "ready"}                          the cluster has settled for the first time
 *   {"event": "started"}                        the time of the faults has begun
 *   {"event": "role", "node", "role", "term", "before_ns"}    the role that a node reports for itself
 *   {"event": "primary", "node", "term"}        "node" is null if there is no primary
 *   {"event": "members", "agree": false, "message"}
 *   {"event": "worker", "worker", "state": "died", "reason"}
 *   {"event": "healed", "ok", "message"}        result of owner_heal()
 *   {"event": "dumping"}                        the replicas differ, and their data is being saved
 *   {"event": "replicas", "comparable", "equal", "nodes"}     result of owner_compare()
 *   {"event": "processes", "nodes": [{"node", "address", "state", "processes"}]}   see
 * owner_report_processes()
 *   {"event": "error", "message"}               the harness has failed
 *   {"event": "error", "message", "disk_failure", "out_of_space"}   see cluster_check_disks()
 *   {"event": "ended"}                          everything has stopped
 *
 * Without the trait `reports_status`, "role" has no "term" but may have "groups" (claims.h), and the
 * term of "primary" counts the elections. A "notice" with "bad_answer" reports a malformed answer to that
 * query. */
#ifndef ASSAY_HARNESS_CLUSTER_OWNER_H
#define ASSAY_HARNESS_CLUSTER_OWNER_H

#include <jansson.h>
#include <uv.h>

#include "harness/settings/cluster.h"

/* Options of an owner. Everything that they point to must outlive the owner. */
struct owner_options {
  const struct cluster_settings *cluster;
  const char *directory;     /* receives nodes/<name>/ for each master and worker */
  const char *certificates;  /* directory with the TLS certificates (secure.h); NULL without TLS */
  const char *pcap;          /* file for a capture of the network traffic; NULL for none */
  const char *inject, *heal; /* the commands of the fault `command`; NULL for none */
  uint64_t cluster_id;
  int64_t speed, lead_ns; /* as in struct cluster_options */
  int64_t last_stop_ns;   /* how long the nodes may take to exit at the end; 0 for the description's `stop` */
  const struct flag_list *mount_roots; /* mount roots of the workers; NULL if none */
  bool node_workers;   /* run a worker on each node; the "cluster" event has its address as "worker" */
  bool poison;         /* reference masters overwrite the memory that they free, unless MALLOC_CONF is set */
  bool counts_traffic; /* see nemesis_report_traffic() */
  bool keep;           /* keep the data on remote hosts for a later start */
  struct nemesis_options nemesis; /* which faults to inject, and when */
  /* List of the faults that may be injected by hand through `directory` (control.h). NULL disables manual
   * faults. */
  const char *faults;
  /* Comma-separated faults that the cluster must support (see availability_check()). NULL skips that check,
   * which runs before any node starts. */
  const char *required;
  bool waits; /* inject no faults until owner_start_faults() is called */
  void (*event)(void *context, const char *text);
  /* Called after shutdown. `failed` is true if there was an error. */
  void (*ended)(void *context, bool failed);
  void *context;
};

struct owner;

/* Creates the cluster that owner_start() would run, with its network, disks and clocks, but starts no node.
 * `*cluster` must be NULL on entry; the caller passes it to cluster_free(), also after an error. */
int owner_prepare(uv_loop_t *loop, const struct owner_options *options, struct cluster **cluster,
                  struct error *error);

/* Starts the cluster and the nemesis. Returns 0, an error, or OWNER_REFUSED if a required fault is
 * unavailable. Unless it returns 0, nothing is left and an event has reported the reason. */
#define OWNER_REFUSED 1
int owner_start(uv_loop_t *loop, const struct owner_options *options, struct owner **owner,
                struct error *error);

void owner_start_faults(struct owner *owner);
/* See nemesis_finish() and nemesis_report_traffic(). */
void owner_finish_faults(struct owner *owner);
void owner_report_traffic(struct owner *owner);
/* Heals all faults and restarts stopped nodes. Later calls do nothing. */
void owner_heal(struct owner *owner);
void owner_compare(struct owner *owner);
#define OWNER_COMPARE_NS (30 * NS_PER_S) /* how long replicas may take to agree, before `time-scale` */
void owner_note_operations(struct owner *owner, uint64_t operations);
/* Ignores a number that no node has. The first node is 1. */
void owner_note_write(struct owner *owner, uint64_t number, int64_t invoked_ns);

/* See nemesis_hold(). */
void owner_hold(struct owner *owner);
/* Shortens the default time in which the nodes must stop at the end, unless a late exit would be an error. */
void owner_hurry(struct owner *owner);
/* Emits each node's processes, with "pid", "own_pid" (in the process's namespace), "program" and "traced". */
void owner_report_processes(struct owner *owner);
/* Makes owner_end() save the stacks of the nodes, which some of them do not survive. */
void owner_want_stacks(struct owner *owner, const char *why);

/* Heals all faults, stops the masters and then everything else. Calls `ended` last. */
void owner_end(struct owner *owner);

/* If `event` reports a lost node or worker, returns a message with the last lines of its log, which the
 * caller frees. Otherwise returns NULL. */
char *owner_loss(const char *directory, const json_t *event, const struct system_description *system);

#endif
