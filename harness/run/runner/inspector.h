/* inspector.h: looks at the nodes from outside: which of them listen, wait to retransmit, or work. It makes
 * no trial connection, because that would appear in the node's log, and some servers block a host after
 * failed handshakes.
 *
 * A survey can take seconds on a busy machine. It therefore runs in the loop's thread pool, one at a time,
 * and questions are answered from the last one. A node's processes are those whose working directory is
 * RUN/nodes/NAME or below, and all others in their network namespaces. A node on another machine has none. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_INSPECTOR_H
#define ASSAY_HARNESS_RUN_RUNNER_INSPECTOR_H

#include <uv.h>

#include "harness/run/runner/work.h"
#include "nemesis/schedule/faults.h"

struct node_view {
  bool listens;          /* On its port */
  bool listens_anywhere; /* On any TCP port */
  int64_t retransmit_ns; /* When its last pending retransmission is due; 0 if it has none */
  struct work work;
};

struct inspector_node {
  char name[24];
  int port;
  bool has_listened;
  struct node_view view; /* The result of the last survey */
  /* The thread of a survey in progress owns these. */
  struct node_view found;
  struct log_reader log;
};

/* What a survey looks for, apart from listeners. */
enum inspector_topic { SURVEY_RETRANSMISSIONS = 1, SURVEY_WORK = 2, SURVEY_CLIENTS = 4 };

/* The owner sets the first four members of a zeroed struct, which must stay valid until the loop has ended.
 */
struct inspector {
  uv_loop_t *loop;
  const char *run;                              /* The run's directory */
  void (*done)(void *context, unsigned topics); /* Called after each survey with a topic */
  void *context;
  struct inspector_node nodes[CLUSTER_NODES_MAX];
  size_t count;
  int64_t clients_retransmit_ns; /* For SURVEY_CLIENTS: as in struct node_view. Valid during `done`. */
  uv_work_t job;
  bool is_running;
  bool is_outdated;        /* The survey in progress began before inspector_forget(). */
  unsigned topics, wanted; /* Of the survey in progress, and of the next one */
  int64_t ended_ns;        /* The end of the last survey, or 0 */
};

/* Adds the node `name` with the address HOST:PORT. All nodes must be added before the first question. */
void inspector_add_node(struct inspector *inspector, const char *name, const char *address);

/* Returns true if the last survey found a TCP socket that listens on the node's port, and starts another
 * survey if one is due. */
bool inspector_listens(struct inspector *inspector, size_t node);

/* Returns true if the last survey found the node's port closed, or all ports if it never used that one. */
bool inspector_is_closed(const struct inspector *inspector, size_t node);

/* Discards what is known of listeners, because nodes may have closed their ports since. */
void inspector_forget(struct inspector *inspector);

/* Starts a survey with these topics as soon as possible. */
void inspector_request(struct inspector *inspector, unsigned topics);

/* Returns true if a request for the topic has no result yet. */
bool inspector_is_pending(const struct inspector *inspector, enum inspector_topic topic);

void inspector_free(struct inspector *inspector);

#endif
