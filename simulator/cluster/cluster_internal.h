/* cluster_internal.h: declarations shared by cluster.c (nodes), healing.c (final checks), connection.c
 * (client connections) and sessions.c (client operations and their history). */
#ifndef ASSAY_SIMULATOR_CLUSTER_CLUSTER_INTERNAL_H
#define ASSAY_SIMULATOR_CLUSTER_CLUSTER_INTERNAL_H

#include "simulator/checks/invariants.h"
#include "simulator/checks/rows.h"
#include "simulator/cluster/cluster.h"

struct backups;
struct mounted;
struct operation;
struct primary;
struct request;
struct sessions;
struct sim_worker;
struct under_store;

#define CUTS_KEPT 4

/* A membership change or leadership transfer that a node has accepted. */
struct pending_change {
  bool is_transfer;
  enum journal_change_kind kind;
  size_t node;          /* index of the node that is changed or becomes leader */
  uint64_t term, index; /* the leader's term and configuration index when it accepted */
};

struct sim_node {
  struct sim_cluster *cluster;
  size_t number;
  bool up;     /* the process is running */
  bool ending; /* the node had a fatal error and is about to exit */
  bool dying;  /* the node is being torn down, and its actions are not observed */
  bool joins;  /* the node starts without an initial configuration */
  uint64_t incarnation;
  struct row_store *store;
  struct under_store *under_store; /* NULL if the plan has no mounts */
  struct primary *primary;
  struct journal *journal;
  struct journal_functions intercepted;      /* replaces the journal's functions */
  const struct journal_functions *functions; /* the journal's original functions */
  struct state_machine machine;              /* observer that the journal calls; forwards to `inner` */
  const struct state_machine *inner;         /* the primary's state machine */
  enum journal_role role;
  uint64_t term, leader;
  uint64_t committed_term;                  /* term of the last applied entry */
  uint64_t receiving_index, receiving_term; /* position of the snapshot being received */
  uint64_t last_index;                      /* last log index when the node last ran */
  uint64_t lost_index; /* highest log index that the node had when its disk was wiped; 0 if it never was */
  uint64_t cuts[CUTS_KEPT]; /* indexes of the latest observed log compactions, newest first */
  size_t cut_count;         /* number of compactions since the start or the last installed snapshot */
  uint64_t cut_requested;   /* index of the last compaction requested in this incarnation */
  struct pending_change change;
  bool store_failed; /* the node is exiting because its store failed */
  int64_t exit_expected_until_ns;
  bool closed;
};

/* A run of assay-master --recover. */
struct sim_recovery {
  enum recovery_mode mode; /* applies to every node that starts */
  bool alone;              /* the node becomes the only member; otherwise all nodes become members */
  bool done;
  struct journal_recovery log; /* valid once `done` */
};

/* The rows of a node at one index. */
struct sim_backup {
  bool done; /* the request for it has ended; `index` is 0 if it failed */
  uint64_t index, term;
  const struct store_row **rows;
  size_t count, capacity;
};

struct sim_cluster {
  struct sim_world *world;
  const struct plan *plan;
  const struct simulation_options *options;
  struct master_limits limits; /* the effective limits */
  struct random refusals;
  bool healed, ending;
  bool closes_client;   /* set while a client is being closed, so that its disconnect is not a violation */
  int absent;           /* index of the node that a scenario keeps down and that checks skip; -1 if none */
  double fastest_clock; /* upper bound on the rate of any node's clock, relative to simulated time */
  struct sim_node nodes[SIMULATOR_NODES_MAX];
  struct invariants *invariants;
  struct made_rows *rows;
  struct mounted *mounted;   /* NULL if the plan has no mounts */
  double under_store_errors; /* probability that a chunk of a listing fails */
  struct sessions *sessions;
  struct sim_worker *worker;          /* may be NULL */
  struct backups *backups;            /* may be NULL */
  struct reports *reports;            /* may be NULL */
  struct sim_connection *connections; /* list of open client connections */
  struct sim_recovery recovery;
  struct sim_backup backup;
  bool violated;
  enum evidence evidence;
  char invariant[32], text[512];
  uint64_t violated_at;
  int64_t violated_ns;
  struct sim_noted noted;       /* first violation recorded by cluster_note() */
  void (*elected)(void *owner); /* called when a node becomes leader; may be NULL */
  void *elected_owner;
  void (*offered)(void *owner); /* called when a node takes a snapshot to send; may be NULL */
  void *offered_owner;
  bool changed;           /* a leader has accepted at least one membership change */
  size_t changes_pending; /* number of membership changes and leadership transfers in progress */
  uint64_t crashes, snapshots_installed, client_messages;
};

/* Records a violation and stops the simulation. Only the first one is kept. */
void cluster_violate(struct sim_cluster *cluster, enum evidence evidence, const char *invariant,
                     const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Records a violation but lets the run continue, because its consequences are more informative. It becomes
 * the finding only if the run has no other. */
void cluster_note(struct sim_cluster *cluster, const char *invariant, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Returns the options of a node's Raft journal in a cluster that the first `members` nodes found. */
struct raft_journal_options cluster_journal_options(const struct sim_cluster *cluster, size_t node,
                                                    size_t members);

/* Returns true if the journal's fence does not stop a former primary from writing. */
static inline bool cluster_is_weak(const struct sim_cluster *cluster) {
  return cluster->options->shared && !shared_fence_holds(cluster->options->shared->fence);
}

static inline bool cluster_members_are_fixed(const struct sim_cluster *cluster) {
  return cluster->options->shared != NULL;
}

/* -- observer.c -- */
/* Sets up node->machine for the node's new primary. */
void cluster_observe_primary(struct sim_node *node);
/* Compares the node's tables with the state that the committed entries imply. Returns the tables' hash. */
uint64_t cluster_check_state(struct sim_node *node);

/* -- journal_calls.c -- */
void cluster_intercept_journal(struct sim_node *node);
/* Requests a read confirmation that no client needs, only to check it. */
void cluster_probe_confirmation(struct sim_node *node);

/* -- restore.c -- */
void sim_backup_copy_rows(struct sim_backup *backup, const struct sim_node *node);
void sim_backup_free(struct sim_backup *backup);
/* Restores the first `members` nodes, which must be down and empty, as the members of a new cluster. */
void cluster_restore(struct sim_cluster *cluster, const struct sim_backup *backup, size_t members);
/* Gives the cluster the past that its plan specifies, if any. Call it before any node starts. */
void cluster_start_old(struct sim_cluster *cluster);

/* -- membership.c -- */
/* Passes the node's current configuration to the invariant checks. */
void cluster_observe_membership(struct sim_node *node);
/* Returns true if the configuration of node `as_of` is committed. Also returns true if that node is down or
 * the membership is fixed. */
bool cluster_is_settled(const struct sim_cluster *cluster, size_t as_of);
/* Returns true if `node` is a member (with `voter`, a voter) in the configuration of node `as_of`. */
bool cluster_is_member(const struct sim_cluster *cluster, size_t as_of, size_t node, bool voter);

/* -- storage.c -- */
/* Called just before the node's journal decides whether to compact its log. */
void cluster_observe_cuts(struct sim_node *node);
/* Returns true if a node keeps more data than an idle cluster may, and describes it in `text`. All nodes but
 * the absent one must be up. */
bool cluster_keeps_too_much(const struct sim_cluster *cluster, char *text, size_t size);

/* -- reports.c -- */
struct reports *reports_new(struct sim_cluster *cluster);
void reports_free(struct reports *reports);
/* Records a block whose addition was acknowledged to a client. */
void reports_learn(struct reports *reports, uint64_t block);

/* -- sessions.c -- */
struct sessions *sessions_new(struct sim_cluster *cluster);
void sim_sessions_free(struct sessions *sessions);
/* Called at healing. From now on, the clients have no idle periods and no operation is omitted. Each client
 * stops once one of its operations has succeeded or failed because of the namespace's state. */
void sessions_healed(struct sessions *sessions);
/* Like sessions_healed(), but the clients first start `operations` operations with almost no pauses. */
void sessions_rush(struct sessions *sessions, size_t operations);
/* sessions_arrived() records that a request has reached a node. sessions_refused() records that the refusal
 * of a mutation has reached its client. */
void sessions_arrived(struct sessions *sessions, const struct request *request);
void sessions_refused(struct sessions *sessions, uint64_t op_id);
/* Called when a node becomes leader. */
void sessions_elected(struct sessions *sessions);
void sessions_stop(struct sessions *sessions);
/* Makes some of the stopped clients send one more request, between `at_ns` and `at_ns + within_ns`. */
void sessions_start_probe(struct sessions *sessions, int64_t at_ns, int64_t within_ns, struct random *random);
bool sessions_in_probe(const struct sessions *sessions); /* true while a request of the burst is pending */
/* Returns true if the operation's client is tied to one node or does not retry, so that failures are
 * expected. */
bool sessions_may_fail(const struct sessions *sessions, const struct operation *operation);
/* Returns the number of clients that no master has served since healing, and writes their numbers to `names`.
 * Refusals and timeouts do not count as being served. A client that was given only one address is counted
 * only if it can follow a redirect from that node. */
size_t sessions_waiting(const struct sessions *sessions, char *names, size_t size);
/* -- healing.c: checks that require all nodes to be up and to have applied the same entries -------------- */
/* Returns true if a member has work left that an idle cluster should not have, and describes it in `text`. */
bool cluster_is_busy(struct sim_cluster *cluster, char *text, size_t size);
void cluster_check_end(struct sim_cluster *cluster);

void sessions_report(struct sessions *sessions, struct simulation_result *result);
const struct history *sessions_history(const struct sessions *sessions);
struct history *sessions_take_history(struct sessions *sessions);

#endif
