/* fault.h: the definition of a fault. Each fault is an entry in the catalogue that specifies the action (its
 * kind), the nodes it may target, and its parameters. */
#ifndef ASSAY_NEMESIS_SCHEDULE_FAULT_H
#define ASSAY_NEMESIS_SCHEDULE_FAULT_H

#include "nemesis/schedule/crash/place.h"
#include "nemesis/schedule/faults.h"

/* The range of the rate that a fault may give a clock, in clock seconds per true second. */
#define CLOCK_RATE_MIN 0.01
#define CLOCK_RATE_MAX 100.0

/* The action that a fault performs, independent of its targets. */
enum fault_kind {
  /* The simulator supports every kind before FAULT_KINDS_MODELLED. */
  FAULT_PARTITION,         /* Links are cut in both directions. */
  FAULT_PARTITION_ONE_WAY, /* Links are cut in one direction only. */
  FAULT_PARTITION_BRIDGE,  /* Two halves are connected through one node only. */
  FAULT_LINK_DELAY,
  FAULT_LINK_MESS,
  FAULT_PARTITION_CLIENTS, /* Clients cannot reach the targets. Simulator only. */
  FAULT_POWER_LOSS,        /* The node is killed, and unsynced data may be lost. */
  FAULT_KILL,              /* The process is killed; unsynced data survives in the page cache. */
  FAULT_PAUSE,
  FAULT_PARTITION_STALLED, /* The node is paused and isolated, then resumed while still isolated. */
  FAULT_STOP,              /* The node is shut down gracefully. */
  FAULT_WIPE,              /* The node loses its disk and rejoins the cluster. */
  FAULT_DISK_FULL,
  FAULT_DISK_SLOW,
  FAULT_DISK_ERROR_SYNC,
  FAULT_DISK_HANG_READS, /* Reads from the row store hang. Simulator only. */
  FAULT_DISK_ROT,
  FAULT_CLOCK_JUMP,
  FAULT_CLOCK_DRIFT,
  FAULT_MEMBERSHIP_ADD,
  FAULT_MEMBERSHIP_PROMOTE, /* Simulator only. */
  FAULT_MEMBERSHIP_DEMOTE,
  FAULT_MEMBERSHIP_REMOVE,
  FAULT_MEMBERSHIP_TRANSFER,
  /* Kinds that apply only to masters that keep their journal in shared files. */
  FAULT_STORE_SLOW,  /* The targets' requests to the shared store are delayed. */
  FAULT_STORE_HANG,  /* The targets' requests to the shared store hang until the fault is healed. */
  FAULT_STORE_ERROR, /* The targets' requests to the shared store fail. */
  FAULT_STORE_FULL,
  FAULT_STORE_LATE,     /* The targets see changes to the store's directories late. */
  FAULT_ZOOKEEPER_CUT,  /* The targets cannot reach any ZooKeeper server. */
  FAULT_ZOOKEEPER_KILL, /* The ZooKeeper servers on the target nodes are killed. */
  FAULT_ZOOKEEPER_PAUSE,
  FAULT_KINDS_MODELLED,
  /* Kinds that the simulator does not support. */
  FAULT_KILL_ROLLING = FAULT_KINDS_MODELLED,
  FAULT_KILL_LOOP,
  FAULT_OLD_BUILD,
  FAULT_LINK_SHAPE, /* Packets are lost, duplicated, corrupted or delayed. */
  FAULT_LINK_SLOW_CLOSE,
  FAULT_LINK_FLAP,
  FAULT_LINK_CLIENTS, /* The packets between the targets and their clients are delayed or slowed. */
  FAULT_LINK_CLIENTS_CUT,
  FAULT_CLOCK_STROBE,
  FAULT_DISK_QUOTA,
  FAULT_DISK_ERROR_WRITE,
  FAULT_DISK_ERROR_READ,
  FAULT_DISK_ERROR_ONCE,
  FAULT_SNAPSHOT_KILL_TAKING,
  FAULT_SNAPSHOT_KILL_SENDING,
  FAULT_SNAPSHOT_KILL_INSTALLING,
  FAULT_SNAPSHOT_PAUSE_INSTALLING,
  FAULT_SNAPSHOT_LAG,
  FAULT_SNAPSHOT_LAG_KILL,
  FAULT_DESCRIPTORS,
  FAULT_MEMORY,
  FAULT_PROCESSOR,
  FAULT_MEMBERSHIP_REPLACE,
  FAULT_MEMBERSHIP_CUT,
  FAULT_COMMAND,
  FAULT_POINT_KILL, /* The two kinds of crash points */
  FAULT_POINT_POWER_LOSS,
  FAULT_UPGRADE,
  FAULT_KINDS
};

#define ROLE_NAME_SIZE 32

/* The groups of nodes that run the same program. All zero for a cluster without roles. */
struct roles {
  size_t count;
  const char *names[CLUSTER_NODES_MAX];
  bool serves[CLUSTER_NODES_MAX]; /* For each role: whether it serves clients, and so can have a primary. */
  size_t of[CLUSTER_NODES_MAX];   /* For each node: the index of its role. */
};

/* How far a rolling upgrade has come at a node. */
enum upgrade_state { UPGRADE_NONE, UPGRADE_DUE, UPGRADE_DONE };

/* The caller's latest view of the cluster, used to choose a fault's targets and while the fault is active. */
struct facts {
  size_t nodes;
  size_t initial_members;          /* Number of initial members; 0 means all nodes. */
  bool leaderless;                 /* The system never reports a primary. */
  bool has_shards;                 /* `primary` is just one of several leaders. */
  int primary;                     /* Index of the primary, or -1 if unknown. */
  int old_primary;                 /* Index of the previous primary, or -1 if unknown. */
  bool free[CLUSTER_NODES_MAX];    /* The node is running and not paused. */
  bool outside[CLUSTER_NODES_MAX]; /* The node is not a member of the journal. */
  bool standby[CLUSTER_NODES_MAX]; /* The node is a non-voting member. */
  bool last[CLUSTER_NODES_MAX];    /* The node was a target of the most recent fault. */
  bool stepper[CLUSTER_NODES_MAX]; /* The node took the step that triggered this fault. */
  bool drawn;                      /* The fault is random (chosen by the planner), not scripted. */
  bool plans_overlaps;             /* The plan includes faults that prefer to overlap with others. */
  struct node_facts node[CLUSTER_NODES_MAX];
  enum upgrade_state upgrade[CLUSTER_NODES_MAX];
  const char *lacks[CAPABILITIES]; /* Why the cluster lacks each capability; NULL if it has it. */
  bool simulated;                  /* The cluster runs in the simulator. */
  bool external;                   /* Assay did not start the nodes, so only FAULT_COMMAND is possible. */
  bool has_commands;               /* The user gave --inject and --heal. */
  struct roles roles;
  const char *role;      /* Name of the only role that the fault may target; NULL for any role. */
  const size_t *renamed; /* The node that plays each one of recorded rounds; NULL if they are the same */
  int *stage; /* State that the fault keeps between its actions, initially 0. Set only during an action. */
};

/* A fault parameter, generated when the targets are chosen. If it has a unit, its name ends in it, as in
 * "delay_ms". */
struct aim_number {
  const char *name; /* Static string. A name that ends in "_node" holds a node number, counted from 1. */
  double value;
};
#define AIM_NUMBERS_MAX 8

/* The targets and parameters of one fault injection. An aim holds every random choice, so it can be recorded
 * and replayed. */
struct aim {
  const struct fault *fault;
  bool targets[CLUSTER_NODES_MAX];
  bool cuts; /* The fault cuts links, and `hears` is valid. */
  /* hears[a * nodes + b] is true if packets from b reach a. */
  bool hears[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  bool shapes; /* The fault shapes traffic, and `shaped` is valid. */
  /* shaped[a * nodes + b] is true if packets from b to a are shaped. */
  bool shaped[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  struct aim_number numbers[AIM_NUMBERS_MAX];
  size_t number_count;
  /* Only for a crash point: the moments that a schedule names for the crash and for the one before the
   * recovery, and how long to wait for a place. */
  struct crash_moment moment, first;
  int64_t wait_ns;
};

/* Returns the targets as a set, in which bit 0 is the first node. */
unsigned aim_targets(const struct aim *aim);

/* Adds or replaces a parameter. `name` is not copied and must outlive the aim. */
void aim_set(struct aim *aim, const char *name, double value);
bool aim_has(const struct aim *aim, const char *name);
/* Returns true if the parameter with that name holds a node number. */
bool aim_names_node(const char *name);
/* Returns the parameter with that name, or 0 if there is none. */
double aim_get(const struct aim *aim, const char *name);

/* The resources that a fault affects while it is active. Two faults that affect the same resource are never
 * active together. Links, shapes, membership and places are cluster-wide resources; the others are per node.
 */
enum touches {
  TOUCHES_LINKS = 1, /* Which links are cut */
  TOUCHES_PROCESSES = 2,
  TOUCHES_DISKS = 4, /* The behaviour of disks. */
  TOUCHES_CLOCKS = 8,
  TOUCHES_LIMITS = 16,
  TOUCHES_MEMBERS = 32,
  TOUCHES_ZOOKEEPER = 64,
  TOUCHES_STORE = 128,
  /* The contents of disks. Separate from TOUCHES_DISKS, so that a slow disk can lose power. */
  TOUCHES_STORED = 256,
  TOUCHES_PLACES = 512,
  TOUCHES_SHAPES = 1024, /* How the links that are not cut treat packets */
};

/* The distribution of a fault parameter. Orders of magnitude matter more than exact values, so DRAW_LOG falls
 * between 1 and 2 as often as between 10 and 20. */
enum draw {
  /* Log-uniform from `low` to `high`, rounded to three significant digits so that it is easy to retype. */
  DRAW_LOG,
  DRAW_LOG_WHOLE, /* Log-uniform from `low` to `high`, rounded to an integer. */
  DRAW_WHOLE,     /* An integer from `low` to `high`, multiplied by `by`. */
  DRAW_EITHER,    /* `high` with probability `by`, otherwise `low`. */
  DRAW_SHARE,     /* A random fraction of the previous parameter. */
  DRAW_FASTER,    /* 1 + x, where x is log-uniform from `low` to `high`. */
  DRAW_SLOWER,    /* 1 / (1 + x), where x is log-uniform from `low` to `high`. */
  DRAW_ERRNO,     /* EIO half of the time, otherwise ENOSPC or EDQUOT. */
  DRAW_KEEPS, /* What a power loss keeps: 0, 1 or 3. Only a schedule gives 2, which leaves gaps in appends. */
  DRAW_SEED,  /* A seed for the random choices made while the fault is injected. */
};
struct drawn_number {
  const char *name;
  enum draw draw;
  double low, high, by;
};

/* The arguments of a fault's `aim` function, which stores the chosen targets in `aim`. On entry, `aim` holds
 * the generated parameters and is otherwise zero. */
struct aiming {
  const struct fault *fault;
  const struct facts *facts;
  struct random *random;
  struct aim *aim;
  struct error *error; /* Set to ERR_UNAVAILABLE, with the reason, if there is no suitable target now. */
};

struct fault {
  struct fault_description description;
  enum fault_kind kind;
  unsigned needs;   /* CAPABILITY_BITs that the cluster must have. */
  unsigned touches; /* Bit set of enum touches. */
  bool at_primary;  /* The fault can be injected only while a primary is identified and running. */
  /* The planner never overlaps this fault with another, because it targets a majority or all nodes, or
   * already combines two failures. */
  bool alone;
  /* The fault reveals little by itself, so it overlaps with the previous fault whenever possible. The
   * previous fault then stays active until this one is healed. */
  bool prefers_overlap;
  /* A target may exit by itself with EXIT_HARNESS. It then stays down until the fault is healed. If it exits
   * just after the heal, it is restarted at once. */
  bool may_exit;
  bool backwards; /* The clock is set back or slowed. */
  bool ring;      /* The partition is a ring of all nodes. */
  bool simulated; /* Only the simulator supports the fault. */
  /* "all" does not select the fault; it must be selected by name or family. Only some clusters support it,
   * and including it would change the plan that a seed produces on the others. */
  bool named_only;
  bool restarts_first; /* The crash point begins with a kill, to reach the steps of recovery. */
  const char *made_of; /* For a crash point, the ordinary faults that it amounts to */
  size_t action;       /* For FAULT_COMMAND, the number of the system's action, from 1; 0 for --inject */
  bool is_brief; /* It has nothing to undo, so an overlapping fault comes early, and a scripted one ends with
                    its work. */
  size_t nodes_min;
  /* Number of copies in the planner's deck (struct deck), and so the fault's relative frequency; 0 means
   * one. */
  size_t cards;
  int64_t duration_min_ns; /* Minimum duration that the planner gives the fault. */
  struct drawn_number numbers[6];
  int (*aim)(const struct aiming *aiming);
  /* Timing of further actions while the fault is active; 0 if it has none. The first action (step 0) is due
   * `act_after_ns` after the injection, or halfway through the fault's duration if that is earlier. If
   * `act_every_ns` > 0, the action repeats at that interval. */
  int64_t act_after_ns, act_every_ns;
};

static inline bool fault_touches_only_links(const struct fault *fault) {
  return fault->touches == TOUCHES_LINKS || fault->touches == TOUCHES_SHAPES;
}

#define CRASH_POINT_FAULTS 12

/* A crash point ends with its last action; its duration only limits the wait for a place. Accepts NULL. */
static inline bool fault_is_crash_point(const struct fault *fault) {
  return fault && (fault->touches & TOUCHES_PLACES);
}

/* Checks that the cluster has enough nodes and the required capabilities, then chooses targets and
 * parameters. Returns ERR_UNSUPPORTED if the fault can never be injected into this cluster, or
 * ERR_UNAVAILABLE if it cannot be injected now. Only membership faults can target non-members. */
int fault_aim(const struct fault *fault, const struct facts *facts, struct random *random, struct aim *aim,
              struct error *error);

/* Returns true, with the reason in `error`, if the fault can never be injected into this cluster. */
bool fault_unsuitable(const struct fault *fault, const struct facts *facts, struct error *error);

/* Returns the primary if it is known, running and not paused; otherwise -1. */
int facts_primary(const struct facts *facts);

/* Stores `count` distinct random nodes for which facts->free is true in `nodes`. Returns false if there are
 * not enough. */
bool facts_pick(const struct facts *facts, struct random *random, size_t count, size_t *nodes);

/* Returns true if the two faults must not be active at the same time. */
bool fault_conflicts(const struct fault *fault, const struct aim *aim, const struct fault *other,
                     const struct aim *other_aim);

/* ---- Faults without effect (effect.c) ---- */

/* Returns ERR_UNAVAILABLE, with the cause, if injecting the aim would change nothing. */
int aim_check_effect(const struct aim *aim, const struct facts *facts, struct error *error);

/* ---- Roles (roles.c) ---- */

/* Returns the index of the role with that name, or -1. */
int facts_find_role(const struct facts *facts, const char *name);
/* Returns true if the fault may target the nodes of that role: facts->role names it, or is NULL. */
bool facts_allow_role(const struct facts *facts, size_t role);
size_t facts_role_size(const struct facts *facts, size_t role);
/* Returns true if some role that the fault may target has three nodes or more. A cluster without roles counts
 * as one role. */
bool facts_have_minority(const struct facts *facts);
/* Returns the first running leader in the set `among`, searching cyclically from node `from`, or -1. */
int facts_next_leader(const struct facts *facts, size_t from, const bool *among);

/* Sets `role`, which may be NULL. With shards, a leader of that role becomes `primary`. */
void facts_set_role(struct facts *facts, const char *role);

/* Returns a copy of the facts in which `free` is false for the nodes of other roles, and `primary` is -1 if
 * it has another role. */
struct facts facts_within_role(const struct facts *facts, size_t role);
/* Returns true, with the reason, if the fault can never be aimed at facts->role. */
bool role_unsuitable(const struct fault *fault, const struct facts *facts, struct error *error);

/* Chooses the role at which a random fault is aimed. Among the words of a valid list, such as "kill@worker",
 * that select the fault and whose role suits it, picks one with the seed `draw`. Stores the role of that
 * word, or "" if it has none. Returns false if there is no such word. If no word of the list has a role,
 * stores "" and returns true. */
bool catalogue_pick_role(const char *list, const struct fault *fault, const struct facts *facts,
                         uint64_t draw, char role[ROLE_NAME_SIZE]);
/* Removes the faults for which catalogue_pick_role() returns false. */
void catalogue_drop_unsuited(const char *list, const struct facts *facts, const struct fault **faults,
                             size_t *count);
/* Returns ERR_BAD_INPUT if a word of a valid list has an unknown role, or one that suits none of its faults.
 */
int catalogue_check_roles(const char *list, const struct facts *facts, struct error *error);

/* Target selection functions shared by several families. */
int aim_at_one(const struct aiming *aiming); /* Targets a random node. */
int aim_at_primary(const struct aiming *aiming);
/* With probability 1/2 targets the primary, if it is running; otherwise targets a random node. */
int aim_at_primary_or_one(const struct aiming *aiming);
int aim_at_follower(const struct aiming *aiming); /* Targets a node that is not known to be the primary. */
int aim_at_minority(const struct aiming *aiming); /* Targets the largest minority of each role. */
int aim_at_majority(const struct aiming *aiming); /* Targets the smallest majority of each role. */
int aim_at_all(const struct aiming *aiming);

/* If the aim cuts links, isolates the targets from all other nodes in both directions. If it shapes links,
 * shapes all links of the targets. */
void aim_surround(struct aim *aim, size_t nodes);

/* -- The catalogue: one file per family or group of related families ------------------------------------- */

struct fault_table {
  const struct fault *faults;
  size_t count;
};

extern const struct fault_table partition_faults, process_faults, lifecycle_faults, link_faults, clock_faults,
    disk_faults, snapshot_faults, resource_faults, membership_faults, zookeeper_faults, store_faults,
    crash_point_faults, upgrade_faults;
extern struct fault_table command_faults;

#define FAMILIES_MAX 24

/* Stores the faults that a list selects, in catalogue order and without duplicates. Returns ERR_BAD_INPUT in
 * the same cases as fault_list_check(). */
int catalogue_select(const char *list, const struct fault **faults, size_t *count, struct error *error);

/* Returns the fault with exactly that name, or NULL. fault_named() also accepts kind names. */
const struct fault *catalogue_find(const char *name);

#endif
