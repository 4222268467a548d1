/* listening.h: tracks which nodes listen on their ports, and which wait to retransmit. It reads /proc,
 * because a trial connection would appear in the node's log, and some servers block a host after failed
 * handshakes.
 *
 * One socket table takes about 10 ms to read. A survey of all nodes therefore runs in the loop's thread pool,
 * one at a time, and questions are answered from the last one. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_LISTENING_H
#define ASSAY_HARNESS_RUN_RUNNER_LISTENING_H

#include <uv.h>

#include "nemesis/schedule/faults.h"

struct listening_node {
  char name[24];
  unsigned long port;
  bool listens; /* The result of the last survey, unless that was forgotten */
  bool found;   /* The result of the survey in progress, whose thread owns it */
};

/* The owner sets `loop` and `run` in a zeroed struct, which must stay valid until the loop has ended. */
struct listening {
  uv_loop_t *loop;
  const char *run; /* The run's directory */
  struct listening_node nodes[CLUSTER_NODES_MAX];
  size_t count;
  uv_work_t survey;
  bool is_surveying;
  bool is_outdated;    /* The survey in progress began before listening_forget(). */
  int64_t surveyed_ns; /* The end of the last survey, or 0 */
};

/* Adds the node `name` with the address HOST:PORT. All nodes must be added before the first question. */
void listening_add_node(struct listening *listening, const char *name, const char *address);

/* Returns true if the last survey found a TCP socket that listens on the node's port, and starts another
 * survey if one is due. The node's network namespace is that of any process whose working directory is
 * RUN/nodes/NAME or below, so a node on another machine never listens. */
bool listening_at(struct listening *listening, size_t node);

/* Discards the last survey, because nodes may have closed their ports since. */
void listening_forget(struct listening *listening);

/* Returns when the last pending TCP retransmission of any node is due, or the current time. It blocks while
 * it reads the socket tables. */
int64_t listening_last_retransmission_ns(const struct listening *listening);

#endif
