/* timeline.h: the faults, primaries and phases of a run, read from its events.jsonl. */
#ifndef ASSAY_HARNESS_STORE_TIMELINE_TIMELINE_H
#define ASSAY_HARNESS_STORE_TIMELINE_TIMELINE_H

#include <jansson.h>

#include "base/base.h"

struct timeline_fault {
  int64_t number;    /* Identifies the events that belong to one fault */
  char name[48];     /* For example "partition-halves" */
  char family[24];   /* For example "partition" */
  char targets[128]; /* For example "n1 n2" */
  char reason[256];  /* The reason why the fault was skipped, partial or idle; otherwise empty */
  int64_t installed_ns, healed_ns; /* `healed_ns` is 0 if it was never healed */
  bool skipped;                    /* If true, `installed_ns` is the time at which it was skipped */
  bool lacking;                    /* True if the fault was skipped because the cluster does not support it */
  bool partial;                    /* True if it was installed but a later step failed; see `reason` */
  bool idle;                       /* True if it was installed but had no effect; see `reason` */
  /* When the user's commands began, which may have had an effect even if the fault was skipped; otherwise 0
   */
  int64_t work_began_ns;
  bool awaited_failover; /* A node wrote while it was cut off, and no other took over within the limit. */
  int64_t heal_began_ns; /* 0 if it is not recorded */
  json_t *evidence;      /* The measurements at the heal, or NULL */
  int64_t ended_ns;      /* Like `healed_ns`, but before a drifted clock returned to the true time */
  /* Number of the schedule entry that requested the fault, from 1; 0 for a random fault */
  int64_t schedule_entry;
  bool optional;                   /* True if the schedule marks that entry as optional */
  int64_t writes_torn, syncs_torn; /* From the evidence of a power loss */
  json_t *crash; /* Where a crash point last crashed its targets at `crashed_ns`; NULL if it did not */
  int64_t crashed_ns;
  json_t *event; /* The event that the nemesis logged */
};

struct timeline_primary {
  int64_t time_ns;
  char node[16]; /* Name of the primary from `time_ns` on; empty if no primary was observed */
  uint64_t term; /* With `counts_terms`, only a count of the elections; see timeline_term() */
  /* Only with groups (groups.h): */
  const struct timeline_leadership *claim; /* The node's last claim to the group before it was replaced */
  const struct timeline_primary *previous; /* The leader that it replaced, or NULL */
  int64_t replaced_ns;                     /* 0 if it never was */
};

/* An interval in which a node reported being primary of a term, which is 0 if it has none. Intervals of
 * different nodes may overlap. */
struct timeline_leadership {
  char node[16];
  uint64_t term;
  int64_t from_ns,
      last_ns; /* Times of the first and last such report; `last_ns` is 0 if it lasted until the end */
  /* Time at which the node first reported another role or term, or failed to report; 0 if that never
   * happened */
  int64_t gone_ns;
  const char *group;  /* A key of the timeline's `groups`, so equal groups have equal pointers; or NULL */
  int64_t group_term; /* -1 if the answer has none. Unlike `term`, it does not appear in the history. */
  bool is_repeated;   /* The node made the same claim before it stopped answering */
  bool is_denied;     /* The node has since given an answer without this claim */
};

/* An interval in which the test harness, not the system under test, was delayed, for example by an overloaded
 * machine (harness/run/runner/watch.h). */
struct timeline_stall {
  /* The source of the delay: "processors" (a timer of the harness fired late), "disk" (an fsync was slow),
   * "stack traces" (the runner saved them), or the name of a client process that reported late, such as
   * "client-0" */
  char of[16];
  int64_t from_ns, to_ns;
};

/* A client that connects to only one node. */
struct timeline_client {
  int64_t process; /* Its process number in the history */
  char node[16];
};

struct timeline_final_read {
  /* Start and end of the final read; `began_ns` is 0 if the run ended before it */
  int64_t began_ns, ended_ns;
  int64_t trial_ns; /* Start of the trial rounds before it; 0 if it had none */
  int64_t clients;  /* Number of client processes that completed the final read */
  int64_t items, unread;
  char node[16], error[200]; /* The node and error of an item that could not be read */
};

/* Returns when the reads after the load began, or 0. */
static inline int64_t final_read_first_ns(const struct timeline_final_read *read) {
  return read->trial_ns ?: read->began_ns;
}

/* The results of the workload `data` (harness/master/data/client.c). */
struct timeline_data {
  int64_t clients;              /* Number of data clients that completed the final read */
  int64_t intact, lost, unread; /* Numbers of acknowledged files of those clients */
  char loss[500];               /* Describes the first lost block, or is empty */
  char error[500];              /* Describes a block that could not be read, or is empty */
};

enum replicas_verdict { REPLICAS_NOT_COMPARED, REPLICAS_NOT_COMPARABLE, REPLICAS_EQUAL, REPLICAS_DIVERGED };

struct timeline {
  struct timeline_fault *faults;
  size_t fault_count;
  struct timeline_primary *primaries;
  size_t primary_count;
  struct timeline_leadership *leaderships; /* Sorted by start; empty if the run recorded no roles */
  size_t leadership_count;
  bool counts_terms;       /* No leadership has a `term` */
  json_t *groups;          /* Its keys are the groups that nodes have named; NULL if there are none */
  json_t *standbys;        /* Its keys are the nodes that have reported that role; may be NULL */
  bool has_unnamed_groups; /* Several nodes are steady primaries, but of what is unknown */
  struct {
    int64_t time_ns, unix_ns; /* One moment on both clocks; 0 if the run did not record it */
    int64_t utc_offset_seconds;
  } wall_clock;
  struct timeline_stall *stalls;
  size_t stall_count;
  struct timeline_client *one_node_clients;
  size_t one_node_client_count;
  size_t node_count; /* Number of nodes in the cluster; 0 if the events do not record it */
  /* Times at which the load and the faults began, and at which the final healing began; 0 if the run did not
   * get that far */
  int64_t load_began_ns, load_ended_ns;
  /* Time at which the clients stopped the load: the start of --settle, of the final read or of their shutdown
   */
  int64_t drained_ns;
  bool liveness_known, live;
  bool all_nodes_responded; /* The recovery check saw a response from every node, and required it. */
  int64_t liveness_known_ns;
  int64_t recovered_ns; /* Time at which the recovery from the last fault was confirmed, or 0 */
  json_t *not_live;     /* The event that names the nodes that did not recover, or NULL */
  struct timeline_final_read final_read;
  struct timeline_data data;
  json_t *places;          /* The event with the coverage of crash points, or NULL */
  json_t *true_rate;       /* The event that ended fast time, or NULL */
  json_t *outside_volumes; /* The event with the files that changed there, or NULL */
  json_t *probe;           /* The event of harness/settings/probe.h, or NULL */
  int64_t paged_listings;
  int64_t named_oks, oks; /* Successes whose response named its node, and all of them */
  char duplicate_id[300]; /* Describes an id that the system issued twice, or is empty */
  int64_t interrupted_ns; /* Time at which the user interrupted the run, or 0 */
  /* A message that describes how the nodes disagree on the cluster's membership; empty if no disagreement was
   * found */
  char members[400];
  enum replicas_verdict replicas;
  /* The "nodes" member of the last "replicas" event; NULL if the replicas were not compared */
  bool has_compared_alone; /* They differed for long, and at the end no other run was active. */
  json_t *replica_nodes;
  json_t *followed;     /* The final event of the online check; NULL if there was none or it was stopped */
  json_t *violation;    /* The violation that the online check found, or NULL */
  json_t *notices;      /* Array of the "notice" events; NULL if there are none */
  json_t *client_exits; /* The events of clients that died on a request, or NULL */
  json_t *unavailable;  /* {FAULT: reason} for requested faults that cannot be injected; may be NULL */
  json_t *asked;        /* The names of the faults that had to take effect; may be NULL */
  json_t *rounds;       /* The events that ended the rounds of --rounds, or NULL */
  json_t *cold_locks;   /* The events of workloads/cold_lock.h, or NULL */
  json_t *followers;    /* {NODE: whether it followed the others again} (run/runner/rejoin.h); may be NULL */
  size_t event_count;
  int64_t began_ns;   /* The time of the first event */
  size_t defect_line; /* The first malformed or unterminated line, from 1; 0 if there is none */
  /* The remaining fields are derived from the events. */
  size_t elections; /* Number of new terms with a primary, not counting the first */
  /* The longest period from the loss of a primary until the next one was observed. If none followed, the
   * period ends at `drained_ns`. */
  int64_t longest_without_primary_ns;
  bool had_overtime;     /* The load went on after --time */
  bool had_disk_failure; /* A simulated disk has failed, which no fault intended. */
  bool awaited_write;    /* No fault began, because no write succeeded in time */
};

/* Returns true if the fault counts as survived. */
static inline bool timeline_fault_counts(const struct timeline_fault *fault) {
  return !fault->skipped && !fault->idle;
}

/* Returns the term as the system knows it, or 0. */
static inline uint64_t timeline_term(const struct timeline *timeline,
                                     const struct timeline_primary *primary) {
  return timeline->counts_terms ? 0 : primary->term;
}

static inline bool timeline_has_shards(const struct timeline *timeline) {
  return timeline->has_unnamed_groups || json_object_size(timeline->groups) > 1;
}

/* Returns the name of the primary at a time, or "" if there is none or the system has shards. */
const char *timeline_primary_at(const struct timeline *timeline, int64_t at_ns);

/* Returns the fault that was active last at or before the time, or NULL. Of several, it is the newest. */
const struct timeline_fault *timeline_last_fault(const struct timeline *timeline, int64_t by_ns);

/* Returns the first fault that was active at or after the time, or NULL. */
const struct timeline_fault *timeline_next_fault(const struct timeline *timeline, int64_t from_ns);

/* Returns true if the fault was active at some time between the two times. */
bool timeline_fault_was_on(const struct timeline_fault *fault, int64_t from_ns, int64_t to_ns);

/* Returns true for a kill, a stop or a power loss. */
bool timeline_fault_restarts(const struct timeline_fault *fault);

/* Returns when the fault may first have affected the system. */
static inline int64_t timeline_fault_began_ns(const struct timeline_fault *fault) {
  return fault->work_began_ns ?: fault->installed_ns;
}

/* Returns the step of an upgrade after `step`, or the first if that is NULL. A step that failed is one too.
 */
const struct timeline_fault *timeline_next_upgrade(const struct timeline *timeline,
                                                   const struct timeline_fault *step);

/* Returns true for a power loss that took effect. */
bool timeline_fault_cuts_power(const struct timeline_fault *fault);

/* Returns a set in which bit N stands for the target N. */
unsigned timeline_fault_targets(const struct timeline_fault *fault);

/* Returns true if the fault targeted the node (numbered from 1) or cut it off from a majority. */
bool timeline_fault_hits(const struct timeline *timeline, const struct timeline_fault *fault, int32_t node);

/* Returns true if the fault cut the node off from every other one. */
bool timeline_fault_isolates(const struct timeline *timeline, const struct timeline_fault *fault,
                             int32_t node);

/* Returns the fault's effect on the node: "cut off", "paused", "stopped" or "killed and down". Returns NULL
 * for any other effect. The caller must check that the fault hit this node, with timeline_fault_hits(). */
const char *timeline_fault_effect(const struct timeline *timeline, const struct timeline_fault *fault,
                                  int32_t node);

/* Reads a timeline. Skips malformed lines, such as a torn last line, because the run may have been killed. */
int timeline_read(const char *path, struct timeline *timeline, struct error *error);
void timeline_free(struct timeline *timeline);

#endif
