/* trial.h: the internal state of `assay system try`: the running nodes, with one client for each. */
#ifndef ASSAY_HARNESS_CLI_SYSTEM_TRIAL_H
#define ASSAY_HARNESS_CLI_SYSTEM_TRIAL_H

#include <uv.h>

#include "harness/settings/cluster.h"
#include "histories/histories.h"
#include "workloads/adapter.h"
#include "workloads/chosen/choices.h"

struct trial {
  struct cluster_settings settings;
  char *directory;
  size_t nodes;        /* number of nodes that serve clients */
  size_t writer;       /* index of the node that gets the writes: n1, or the primary after a refusal */
  size_t primary;      /* index of the last node that reported being the primary */
  int64_t start_ns;    /* time allowed for a node or a client to start */
  int64_t lag_ns;      /* time allowed for a replica to catch up */
  int64_t serve_by_ns; /* deadline for a correct response to the first request */
  int crashed;         /* index of the node that exited unexpectedly, or -1 */
  char token[256];     /* what the last acquire returned, as JSON; empty if that is not a token */
  uv_loop_t loop;
  uv_timer_t pulse; /* wakes the loop so that waiting code can check its deadline */
  struct cluster *cluster;
  void *supervisor; /* the state of described_operations */
  struct adapter *adapter;
  const char *addresses[CLUSTER_NODES_MAX];
  bool prepared, killed, closed;
  bool led;                 /* some node has reported being the primary */
  unsigned plain_primaries; /* Bit set of the nodes that claim the role without naming a group */
  char failure[600];        /* why the trial was aborted; "" while it continues */
  struct history *history;  /* all operations so far, each with its own process number */
  size_t wrong, supported;
  struct choices *choices; /* NULL unless the clients choose their calls */
  struct declaration declaration;
};

/* -- Defined in try.c ------------------------------------------------------------------------------------ */

/* Sends a request through the client of `node`, counted from `writer`, and waits for the result. Returns the
 * new last operation of the history, which is valid until the next request. It has no completion if the trial
 * was aborted meanwhile. */
const struct operation *trial_call(struct trial *trial, size_t node, const struct arguments *args);

/* Waits, for a limited time, until each node responds to `read`. A node that is still starting could miss the
 * first write. */
void trial_await_replicas(struct trial *trial, const struct arguments *read);

/* Returns how long a request may be retried: `lag_ns` or, for the trial's first request, the time left until
 * `serve_by_ns` if that is longer. */
int64_t trial_time_limit_ns(const struct trial *trial, bool first);

/* Aborts the trial if any result so far was wrong. Call it right after the first request. */
void trial_end_unless_served(struct trial *trial);

/* Sends a request after all nodes were killed, and prints the result. A success, or an error that describes
 * the data (such as "not found"), counts as wrong, because the client must have fabricated it. */
void trial_call_without_nodes(struct trial *trial, const struct arguments *args);

extern const char *const trial_outcomes[]; /* The name of each enum outcome */

/* The checks of each family, defined in try_calls.c, try_files.c and try_chosen.c. Each prints one line per
 * result and counts the wrong ones. */

void try_objects(struct trial *trial);
void try_transactions(struct trial *trial);
void try_logs(struct trial *trial);
void try_functions_without_nodes(struct trial *trial);

/* For clients that choose their calls. It sets `choices` and `declaration`. */
void try_chosen(struct trial *trial);
void try_chosen_without_nodes(struct trial *trial);

void try_files(struct trial *trial);
void try_files_without_nodes(struct trial *trial);

#endif
