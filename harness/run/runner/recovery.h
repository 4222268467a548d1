/* recovery.h: decides whether each node has recovered after the last fault was healed. The caller supplies
 * the time.
 *
 * A node has not recovered while one of these holds:
 *   - It crashed, and has since neither served a request nor stayed up for longer than it did before.
 *   - All nodes of the system were seen to serve requests at the same time, and this one has served none
 *     since the heal. Deposed leaders can give that impression for a while, so it does not apply if a single
 *     node served when the faults began, a single node serves now, and all served only briefly.
 *   - All nodes were seen to respond at the same time, with an ok or a prompt refusal, and this one has not
 *     responded since the heal. Where only the leader serves, a node that refuses every request is healthy.
 *   - Under the same condition, it responded to reads at the end of the load, but not after the final read.
 *   - It answered reads after the heal, left items of the final read unread, and has answered none since.
 *
 * service.h decides the same for single functions.
 */
#ifndef ASSAY_HARNESS_RUN_RUNNER_RECOVERY_H
#define ASSAY_HARNESS_RUN_RUNNER_RECOVERY_H

#include <jansson.h>

#include "base/base.h"

#define RECOVERY_NODES_MAX 64
/* How long a deposed leader may go on serving after a heal. */
#define RECOVERY_STEP_DOWN_NS (5 * NS_PER_S)

struct recovery_node {
  char name[24];
  bool has_clients, unreachable;
  int64_t ok_ns;       /* time of its last successful operation; 0 if there was none */
  int64_t response_ns; /* time of its last ok or prompt refusal; 0 if there was none */
  char error[200];     /* the last error that its clients got since its last success */
  int64_t crash_ns;    /* time of its last crash; 0 if there was none */
  int64_t restart_ns;  /* when a fault last restarted it; 0 if none did */
  int64_t stable_ns;   /* time at which it counts as recovered, unless it crashes again */
  bool refuses;        /* it was seen to refuse a request while it listened on its port */
  bool probed;         /* it gets reads after the final read, and its responses can be recognized */
  int64_t read_ns;     /* time of its last response to a read, if it is probed */
  int64_t answer_ns;   /* likewise, of its last answer */
  bool left_unread;    /* in the final read */
};

/* Detects whether all nodes with clients are active at the same time, where active means serving in one
 * instance and responding in the other. A round ends once each of them has been active since `start_ns`. */
struct rounds {
  int64_t start_ns;
  /* Number of consecutive rounds that were too short for the leader to have changed. Once it reaches
   * QUICK_ROUNDS, it stays there, and all nodes count as active at the same time. */
  int quick;
};

struct recovery {
  struct recovery_node nodes[RECOVERY_NODES_MAX];
  size_t count;
  double time_scale;
  int64_t healed_ns;
  int64_t read_ended_ns; /* end of the final read; 0 before that */
  struct rounds serving, responding;
  bool had_fault;
  bool seems_leader_only; /* one node served at the first fault, and all have not served for long since */
  int64_t disturbed_ns;   /* last time at which a fault was active or a node did not serve */
};

void recovery_init(struct recovery *recovery, double time_scale);
/* Declares that all nodes serve at the same time, without waiting to see that. */
void recovery_require_all(struct recovery *recovery);

/* Records the last success, response and error that one client process saw at a node. Call
 * recovery_end_round() after reporting all nodes. */
void recovery_note_answer(struct recovery *recovery, const char *node, int64_t ok_ns, int64_t response_ns,
                          const char *error);
void recovery_end_round(struct recovery *recovery, int64_t now_ns, bool fault_active);

/* Records the last answered read and the last response to a read at a node that the clients will probe. */
void recovery_note_read(struct recovery *recovery, const char *node, int64_t answer_ns, int64_t response_ns);
void recovery_note_unread(struct recovery *recovery, const char *node);
void recovery_note_final_read(struct recovery *recovery, int64_t now_ns);

void recovery_note_crash(struct recovery *recovery, const char *node, int64_t now_ns);
void recovery_note_restart(struct recovery *recovery, const char *node, int64_t now_ns);
void recovery_note_reachable(struct recovery *recovery, const char *node, bool reachable);
void recovery_note_last_heal(struct recovery *recovery, int64_t now_ns);

/* Returns true if the node has had an ok since the last heal. */
bool recovery_has_served(const struct recovery *recovery, const char *node);

/* Returns true if a fault has restarted the node, and it has neither served nor crashed since. */
bool recovery_is_starting(struct recovery *recovery, const char *node);

/* Returns true if the recovery may depend on the node: it has not served since the heal, and no
 * other node is known to be the cause. */
bool recovery_awaits(struct recovery *recovery, const char *node, int64_t now_ns);

/* Returns the time of the node's last ok or prompt refusal, or 0. */
int64_t recovery_last_response_ns(struct recovery *recovery, const char *node);

/* Returns true if all nodes were seen to respond at the same time, so that a silent node fails the run. */
bool recovery_requires_responses(const struct recovery *recovery);

bool recovery_is_complete(const struct recovery *recovery, int64_t now_ns);

/* Returns [{"node", "state", "error"}] for the nodes that have not recovered. `state` is "crashing", "not
 * serving", "not responding" or, for the reference master, "unreachable". If recovery_is_complete() is true,
 * it also lists as "not serving" every node with clients that has served nothing since the heal. */
json_t *recovery_missing(const struct recovery *recovery, int64_t now_ns);

#endif
