/* simulator.h: the public header of simulator/, which runs a whole cluster in one thread, on virtual time,
 * from one seed.
 *
 *   seed ── plan_draw ──▶ plan ── simulate ──▶ result (finding, history, digest)
 *                          ▲  │                   │
 *                   JSON ──┘  └──▶ JSON           └── plan_shrink ──▶ a smaller plan with the same finding
 *
 * The master's core (namespace, tables, primary), the journal's driver and the workloads are the production
 * code. The network, disks, clocks and processes are modelled. A *plan* is everything that a run depends on:
 * parameters, environment, workload and fault schedule. All of it is generated from the seed, even the
 * probabilities ("swarm testing", Groce et al., ISSTA 2012). simulate() is a pure function of its plan: two
 * runs of a plan with the same binary are identical, and have the same digest. */
#ifndef ASSAY_SIMULATOR_H
#define ASSAY_SIMULATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"
#include "master/raft/raft_journal.h"
#include "master/shared/shared_journal.h"
#include "nemesis/schedule/script.h"
#include "simulator/plan/environment.h"

struct history; /* Only declared, because names in histories/histories.h clash with the master's core. */

#define SIMULATOR_CLIENTS_MAX 16

/* ---- Plans ---- */

struct plan {
  uint64_t seed;       /* seeds all randomness during the run */
  size_t nodes;        /* 3 or 5 */
  size_t members;      /* size of the initial configuration; the other nodes wait to be added */
  int64_t duration_ns; /* Length of the fault phase. After it, all faults heal and liveness is checked. */
  /* Settings of the journal and the primary. */
  unsigned election_timeout_ms, heartbeat_ms;
  uint64_t snapshot_threshold, snapshot_trailing;
  uint64_t segment_size;
  size_t cache_size;           /* the journal's entry cache, in bytes */
  size_t row_cache_size;       /* the primary's row cache, in bytes */
  size_t write_size;           /* dirty bytes at which the primary writes its rows */
  struct master_limits limits; /* a limit of 0 selects the production value */
  /* Number of queued requests at which a primary is overloaded. 0 selects the production value. */
  size_t queue_limit;
  size_t listing_piece;  /* names that a primary lists per loop iteration; 0 selects 2 */
  size_t snapshot_piece; /* bytes of a snapshot per frame; 0 selects 48 */
  /* Entries between checkpoints of the shared journal; 0 derives 2 to 17 from snapshot_threshold. */
  uint64_t checkpoint_every;
  struct environment environment;
  /* The cluster's past: the log entries, terms, inode ids and client numbers that it has used up before the
   * run, and the time for which it has served. */
  uint64_t past_entries, past_terms, past_inodes, past_clients, past_ms;
  uint64_t uptime_ms; /* the machines' monotonic clocks at the start; 0 selects up to 12 days */
  /* Probabilities of injected errors, in effect until healing. */
  double refused_batches; /* the journal rejects a batch */
  double lost_answers;    /* a client's connection breaks instead of delivering a response */
  double late_messages;   /* a request or response is delayed by up to 1.5 request timeouts */
  double subtree_deletes; /* a mutation is replaced by a delete of one of its ancestors */
  /* The row store fails at a step of a snapshot. Its other operations fail with a lower probability. */
  double table_errors;
  double call_errors;    /* see sim_fail_calls() */
  double odd_operations; /* an operation is changed into one that no workload generates */
  /* An operation is replaced by a mount, an unmount, or an operation on a path below a mount. */
  double mount_operations;
  size_t backups; /* approximate number of backups and checkpoints requested in the run */
  /* Settings of the clients. */
  const char *workload; /* static string */
  size_t clients;
  size_t any_readers; /* The first `any_readers` clients may send their reads to any node. */
  /* Number of clients that share one connection and client number, and so the number of operations
   * outstanding under that number. 0 means 1. */
  size_t outstanding;
  bool single_attempts;  /* the clients on the second connection never retry */
  bool hints;            /* clients that are given one address follow redirects */
  bool reports;          /* simulated workers send block reports to each node */
  bool worker;           /* a simulated worker registers and queries its own state */
  bool prefix_names;     /* some names are prefixes of other names */
  double races;          /* probability that a mutation wakes idle clients to access the same paths */
  double election_wakes; /* probability that an election wakes an idle client */
  /* mean time between a response and the client's next operation, within an active period */
  int64_t think_ns;
  int64_t burst_ns, silence_ns; /* mean lengths of the clients' active and idle periods */
  int64_t request_timeout_ns, attempt_timeout_ns;
  uint64_t operations_per_set;
  /* Total number of operations, over all clients, after which the clients stop until healing. */
  uint64_t operations;
  /* Availability checks. */
  bool promises;     /* check the availability bounds in fault-free periods */
  size_t volleys;    /* number of probe bursts (simultaneous requests) after healing */
  size_t hand_overs; /* number of the `volleys` probe bursts that coincide with a leadership transfer */
  /* Scenarios that run after healing. */
  /* Number of times that a follower is lost during a snapshot or leadership transfer. Each time, it stays
   * away until the other nodes are idle. */
  size_t desertions;
  size_t overtakings;  /* number of times a snapshot overtakes a follower's store read */
  bool outage;         /* a voter is lost, and the others must serve without it */
  bool recovery;       /* all nodes but one are lost for good, and --recover makes a cluster of that one */
  bool restore;        /* all nodes are lost for good, and new ones are restored from a backup */
  bool last_questions; /* Once idle: list mounts, persist files, and check that idle clients expire. */
  bool last_hand_over; /* the last leader steps down and must keep no leader state */
  bool restart;        /* finally, all nodes lose power and must recover all their state */
  struct planned_fault *faults; /* sorted by at_ns */
  size_t fault_count;
  /* Operations that the shrinker removed: they are generated but not executed. Ascending numbers, counted
   * from 0 in the order of generation. */
  uint64_t *omitted;
  size_t omitted_count;
};

struct plan_options {
  size_t nodes;         /* 0 selects 3 or 5 at random */
  int64_t duration_ns;  /* 0 selects a random duration */
  const char *workload; /* NULL selects a random workload */
  const char *reads;    /* "primary" or "any": where all clients read; NULL selects at random */
  /* Comma-separated fault names or families (network, process, disk, clock, membership, snapshot, store,
   * zookeeper) to choose from; NULL allows all. */
  const char *faults;
  /* Plan for the shared journal, which adds store and ZooKeeper faults. The rest of a seed's plan is
   * unchanged. */
  bool shared;
  const struct script *script; /* scripted faults from plan_read_schedule(); NULL for random ones */
};

int plan_draw(uint64_t seed, const struct plan_options *options, struct plan *plan, struct error *error);
void plan_copy(const struct plan *from, struct plan *to);
void plan_free(struct plan *plan); /* frees the plan's arrays, not the struct */
/* plan_write() writes a plan as a JSON object. plan_read() reads one, and validates the name and range of
 * every member. */
int plan_write(const struct plan *plan, const char *path, struct error *error);
int plan_read(const char *path, struct plan *plan, struct error *error);

/* Reads the faults of a real run's schedule, or of another plan, for a simulation of `*nodes` nodes. Skips
 * faults that the simulator lacks and writes their comma-separated names to `missing`. The caller must call
 * script_free(). */
#define MISSING_FAULTS_SIZE 400
int plan_read_schedule(const char *path, size_t *nodes, struct script *script,
                       char missing[MISSING_FAULTS_SIZE], struct error *error);

/* -- Running a plan -------------------------------------------------------------------------------------- */

enum evidence {
  EVIDENCE_NONE,
  EVIDENCE_INVARIANT, /* an internal invariant was violated; see result.invariant */
  EVIDENCE_HISTORY,   /* the clients' history is not linearizable */
  EVIDENCE_LIVENESS,  /* the cluster did not recover in time after healing */
  EVIDENCE_FATAL,     /* a node exited although no fault explains it */
  EVIDENCE_UNKNOWN    /* the checker's budget was exhausted; not a finding */
};
const char *evidence_name(enum evidence evidence);

/* One traced event. `text` is valid only during the trace callback. */
struct transition {
  uint64_t number; /* event number, as used by --until and --break-at */
  int64_t time_ns;
  /* Static string, e.g. "send", "deliver", "drop", "disk", "timer", "role", "commit", "invoke", "ok" or
   * "fault". */
  const char *kind;
  int node;       /* node index from 0; -1 for none; -2 - i for client i */
  int peer;       /* the other end of a send, deliver or drop; otherwise -1 */
  uint64_t frame; /* id that links a send to its delivery or drop; 0 if none */
  const char *text;
};

typedef struct journal *journal_factory(const struct raft_journal_options *options, const struct world *world,
                                        const struct state_machine *state);

struct sim_cluster;
struct sim_faults;

/* The transition that a simulation is carrying out, and its simulated time. */
struct sim_progress {
  uint64_t transition;
  int64_t at_ns;
};

struct simulation_options {
  journal_factory *journal; /* raft_journal_new, or another journal's constructor */
  /* If not NULL, the nodes use the shared journal with this fence, policy and quiet period, and `journal` is
   * ignored. If the fence does not stop a former primary from writing, most violated invariants are only
   * traced and are not findings. */
  const struct shared_journal_options *shared;
  bool check;        /* check the history for linearizability, unless the run already has a finding */
  bool minimise;     /* also find a minimal counterexample */
  uint64_t until;    /* stop before this transition; 0 for never */
  uint64_t break_at; /* raise SIGTRAP before this transition; 0 for never */
  /* Updated before each transition, or NULL. In shared memory, it shows where the process crashed. */
  struct sim_progress *progress;
  bool keep_history;
  /* If not NULL, receives faults and role changes in the format of a run's events.jsonl. */
  struct bytes *events;
  void (*trace)(void *context, const struct transition *transition); /* may be NULL */
  void *trace_context;
  /* For simulator/guide: called once, before the first event. May be NULL. */
  void (*watch)(void *context, const struct sim_cluster *cluster, const struct sim_faults *faults);
  void *watch_context;
  /* Formats a journal frame for the trace. If NULL, the trace shows only the frame's size. */
  void (*frame_print)(const void *frame, size_t frame_size, char *out, size_t size);
};

struct simulation_result {
  enum evidence evidence;
  char invariant[32]; /* "election-safety", "state-machine-safety", … or "" */
  char text[512];     /* human-readable description of the finding */
  uint64_t at;        /* number of the transition that revealed the finding */
  int64_t at_ns;
  uint64_t digest; /* hash of every transition, frame, disk write, response and table */
  uint64_t transitions;
  int64_t simulated_ns;
  uint64_t operations, ok, fail, info;
  uint64_t promised; /* number of operations checked against the availability bounds */
  uint64_t elections, snapshots_sent, crashes;
  uint64_t faults[FAULT_KINDS_MODELLED]; /* number of faults that took effect, by kind */
  size_t counterexample_count;           /* number of operations in the counterexample */
  struct history *history;               /* NULL unless options.keep_history is set */
  struct history *counterexample;        /* set for EVIDENCE_HISTORY with options.minimise */
  char *explanation;                     /* explains the counterexample; may be NULL */
};

/* Runs a plan. Cannot fail: anything that goes wrong in the cluster is reported as a finding. */
void simulate(const struct plan *plan, const struct simulation_options *options,
              struct simulation_result *result);
void simulation_result_free(struct simulation_result *result);

/* -- Viewing a run --------------------------------------------------------------------------------------- */

/* transition_print() formats a transition as one aligned line without a newline, truncated to fit: "1042
 * 3.214567 n1 > n3 deliver append …". Messages show sender > receiver. Clients are c1, c2, …, and "-" is the
 * world itself. */
#define TRANSITION_TEXT_SIZE 1024
void transition_print(const struct transition *transition, char out[TRANSITION_TEXT_SIZE]);

/* Options of a message sequence diagram. It has a lifeline for each node and client, and shows messages, role
 * changes, faults and the clients' results. */
struct sequence_options {
  size_t nodes, clients;
  int64_t from_ns, to_ns; /* time range to show; to_ns 0 means to the end */
  uint64_t from, to;      /* range of transition numbers to show; `to` 0 means to the end */
  size_t rows_max;        /* show at most the last rows_max rows; 0 selects 400 */
};

struct sequence;

struct sequence *sequence_new(const struct sequence_options *options); /* copies the options */
void sequence_add(struct sequence *sequence, const struct transition *transition);
/* Writes the diagram as an SVG file with light and dark colour schemes. */
int sequence_write(const struct sequence *sequence, const char *title, const char *path, struct error *error);
void sequence_free(struct sequence *sequence);

/* ---- Shrinking ---- */

struct shrink_progress {
  size_t runs, faults, operations;
};

/* Searches for a smaller plan with the same kind of finding and the same invariant: fewer faults, operations
 * and clients, a shorter run and a milder environment. The search is deterministic and stops after `runs_max`
 * simulations, but always runs at least two. `progress` may be NULL. */
void plan_shrink(const struct plan *plan, const struct simulation_options *options, size_t runs_max,
                 void (*progress)(void *context, const struct shrink_progress *progress), void *context,
                 struct plan *smaller, struct simulation_result *result);

#endif
