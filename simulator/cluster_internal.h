/* cluster_internal.h: what the files of the cluster share: cluster.c (lives of nodes), healing.c (what heals
 * and what must hold in the end), connection.c (how clients ask) and sessions.c (what clients do, and their
 * history). */
#ifndef ASSAY_SIMULATOR_CLUSTER_INTERNAL_H
#define ASSAY_SIMULATOR_CLUSTER_INTERNAL_H

#include "simulator/cluster.h"
#include "simulator/invariants.h"
#include "simulator/rows.h"

struct backups;
struct mounted;
struct operation;
struct primary;
struct request;
struct sessions;
struct sim_worker;
struct under_store;

#define CUTS_KEPT 4

/* The change of members, or the hand-over, that a node has taken on. */
struct asked_change {
  bool hands_over;
  enum journal_change_kind kind;
  size_t node;          /* that it is about */
  uint64_t term, index; /* then: its term, and the entry of its members */
};

struct sim_node {
  struct sim_cluster *cluster;
  size_t number;
  bool up;     /* there is a process */
  bool ending; /* it has met something fatal and is about to end */
  bool dying;  /* what it does now nobody sees */
  bool joins;  /* it is started without a first configuration */
  uint64_t life;
  struct row_store *store;
  struct under_store *under_store; /* NULL: nothing is mounted */
  struct primary *primary;
  struct journal *journal;
  struct journal_functions refusing;         /* the journal's, if it refuses batches, with … */
  const struct journal_functions *functions; /* … its own behind them */
  struct state_machine machine;              /* the journal's: it observes, and passes on to … */
  const struct state_machine *inner;         /* … the primary's */
  enum journal_role role;
  uint64_t term, leader;
  uint64_t committed_term;                  /* of the entry that it applied last */
  uint64_t receiving_index, receiving_term; /* of the snapshot that is being received */
  uint64_t last_index;                      /* of the log, when it was last up */
  uint64_t lost_index;                      /* of the log that its disk held when that was lost; 0: never */
  uint64_t cuts[CUTS_KEPT]; /* the latest indexes that its log was seen to be cut at, the last first; */
  size_t cut_count;         /* … since it began, or received a snapshot */
  uint64_t cut_asked;       /* the index at which it was last told to cut, in this life */
  struct asked_change change;
  bool store_failed; /* is why it ends */
  int64_t excused_until_ns;
  bool closed;
};

struct sim_cluster {
  struct sim_world *world;
  const struct plan *plan;
  const struct simulation_options *options;
  struct master_limits limits; /* in force */
  struct random refusals;
  bool healed, ending;
  bool closes_client;   /* just now: that is a reason to leave a node */
  int absent;           /* the node that a trial has taken away, of which nothing is expected; -1: none */
  double fastest_clock; /* sim_faults_fastest_clock() */
  struct sim_node nodes[SIMULATOR_NODES_MAX];
  struct invariants *invariants;
  struct made_rows *rows;
  struct mounted *mounted;   /* NULL: nothing is */
  double under_store_errors; /* chance, for each piece of a listing */
  struct sessions *sessions;
  struct sim_worker *worker;          /* NULL: none */
  struct backups *backups;            /* NULL: none */
  struct reports *reports;            /* NULL: none */
  struct sim_connection *connections; /* of clients, open */
  bool violated;
  enum evidence evidence;
  char invariant[32], text[512];
  uint64_t violated_at;
  int64_t violated_ns;
  struct sim_noted noted;       /* the first of cluster_note() */
  void (*elected)(void *owner); /* NULL: nobody asks */
  void *elected_owner;
  void (*offered)(void *owner); /* a node takes a snapshot for another one; NULL: nobody asks */
  void *offered_owner;
  bool changed;         /* a change of membership was asked for */
  size_t changes_asked; /* … and has not ended */
  uint64_t crashes, snapshots_installed, client_messages;
};

/* The first one stays; it stops the world. */
void cluster_violate(struct sim_cluster *cluster, enum evidence evidence, const char *invariant,
                     const char *format, ...) __attribute__((format(printf, 4, 5)));

/* The run goes on, for a harm that comes of it says more: this is the evidence of a run that has no other. */
void cluster_note(struct sim_cluster *cluster, const char *invariant, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The node's tables are held against what the entries make. Returns their hash. */
uint64_t cluster_check_state(struct sim_node *node);

/* Its journal does not keep a former primary from writing. */
static inline bool cluster_is_weak(const struct sim_cluster *cluster) {
  return cluster->options->shared && !shared_fence_holds(cluster->options->shared->fence);
}

static inline bool cluster_members_are_fixed(const struct sim_cluster *cluster) {
  return cluster->options->members_fixed || cluster->options->shared;
}

/* -- membership.c -- */
/* What a node goes by is told to the invariants. */
void cluster_observe_membership(struct sim_node *node);
/* Whether the node is a member, or a voter, as that one has it. */
/* Whether its membership is committed. */
bool cluster_is_settled(const struct sim_cluster *cluster, size_t as_of);
bool cluster_is_member(const struct sim_cluster *cluster, size_t as_of, size_t node, bool voter);

/* -- storage.c -- */
/* Its journal is about to decide whether it cuts its log. */
void cluster_observe_cuts(struct sim_node *node);
/* Whether some node keeps more than a cluster at rest may; `text` says what. All are up, but an absent one.
 */
bool cluster_keeps_too_much(const struct sim_cluster *cluster, char *text, size_t size);

/* -- reports.c -- */
struct reports *reports_new(struct sim_cluster *cluster);
void reports_free(struct reports *reports);
/* A client was told that this block is added. */
void reports_learn(struct reports *reports, uint64_t block);

/* -- sessions.c -- */
struct sessions *sessions_new(struct sim_cluster *cluster);
void sim_sessions_free(struct sessions *sessions);
/* From now on clients do not rest, until each has been answered once; nothing is omitted. */
void sessions_healed(struct sessions *sessions);
/* The same; and before that they begin so many operations, with hardly a rest. */
void sessions_rush(struct sessions *sessions, size_t operations);
/* A request has come to a node; an answer that refuses the mutation has come to its client. */
void sessions_arrived(struct sessions *sessions, const struct request *request);
void sessions_refused(struct sessions *sessions, uint64_t op_id);
/* A node has begun to lead. */
void sessions_elected(struct sessions *sessions);
void sessions_stop(struct sessions *sessions);
/* They have stopped. Some of them ask once more, from `at_ns` on and within `within_ns`. */
void sessions_volley(struct sessions *sessions, int64_t at_ns, int64_t within_ns, struct random *random);
bool sessions_in_volley(const struct sessions *sessions); /* one of those has no answer yet */
/* Whether the client of an operation of their history waits for one node to lead, or asks only once. */
bool sessions_take_chances(const struct sessions *sessions, const struct operation *operation);
/* The clients that nobody answered since the heal; those that know one node only do not count, unless it can
 * tell them of the primary. */
size_t sessions_waiting(const struct sessions *sessions, char *names, size_t size);
/* -- healing.c: everybody is up and has applied the same -- */
/* Whether a member has left something undone that a cluster at rest has not; `text` says what. */
bool cluster_is_busy(struct sim_cluster *cluster, char *text, size_t size);
void cluster_check_end(struct sim_cluster *cluster);

void sessions_report(struct sessions *sessions, struct simulation_result *result);
const struct history *sessions_history(const struct sessions *sessions);
struct history *sessions_take_history(struct sessions *sessions);

#endif
