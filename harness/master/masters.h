/* masters.h: a synchronous client for commands that talk to masters, either those given with --address or
 * those started by `assay cluster up`. It sends one request at a time and waits for the response. */
#ifndef ASSAY_HARNESS_MASTER_MASTERS_H
#define ASSAY_HARNESS_MASTER_MASTERS_H

#include <uv.h>

#include "base/base.h"
#include "harness/common/commands.h"
#include "harness/common/secure.h"
#include "master/client/client.h"
#include "nemesis/nemesis.h"

struct masters {
  const char *program; /* command name for messages, such as "assay fs put" */
  /* Set by command-line flags. */
  const char *store;
  struct flag_list addresses;
  struct tls_files tls_files;
  int64_t timeout_ns;
  /* Set by masters_open(). */
  uv_loop_t loop;
  struct tls_context *tls; /* NULL without TLS */
  struct master_client *client;
  size_t count;                      /* number of nodes */
  char names[CLUSTER_NODES_MAX][32]; /* node addresses, also used in messages */
  /* Operation id for the next mutation: the client number in the high 32 bits and a sequence number in the
   * low 32. It is 0 until a client number is reserved. */
  uint64_t next_op;
  struct arguments latest; /* the last request; its strings belong to the caller */
  char refusal[300];       /* the server's message about the last request; "" if none */
};

/* Entries for a command's flag table. `to` is a struct masters *, and `timeout` is the help text of
 * --timeout. */
#define MASTERS_FLAGS(to, timeout)                                                                           \
  STORE_FLAG(&(to)->store),                                                                                  \
      FLAG("address", FLAG_LIST, &(to)->addresses, "HOST:PORT",                                              \
           "client address of a node; repeat for each node (default: the cluster in --store)", 0, 0),        \
      TLS_FLAGS(&(to)->tls_files),                                                                           \
      FLAG("timeout", FLAG_DURATION, &(to)->timeout_ns, "TIME", timeout, 1e6, 86400e9)

/* Finds the masters, joins their sandbox and creates a client with `options`, to which it adds the addresses
 * and TLS. Never returns ERR_BAD_INPUT, because a failure here is not a usage error. */
int masters_open(struct masters *masters, struct master_client_options options, struct error *error);
/* Creates a new event loop and client for masters that masters_open() has already found. */
int masters_connect(struct masters *masters, struct master_client_options options, struct error *error);
void masters_close(struct masters *masters);

/* Makes SIGINT, SIGTERM and SIGHUP call `clean` before they terminate the process, so that no partial work is
 * left. Ignored signals stay ignored. `clean` is called from the event loop and must not run that loop. */
void masters_catch_stops(struct masters *masters, void (*clean)(void *context), void *context);
/* Removes the handlers of masters_catch_stops(). Call it before masters_close(). */
void masters_release_stops(void);

/* Reserves a client number for mutations unless one is reserved already. Returns false if no master grants
 * one. */
bool masters_reserve(struct masters *masters);

/* Sends a request and waits for the reply. Pointers in the returned reply are no longer valid; `keep` (may be
 * NULL) is called while they still are. A mutation gets an op id, and the first mutation reserves a client
 * number. */
struct reply masters_call(struct masters *masters, struct arguments args, master_answer_callback *keep,
                          void *context);

/* Queries the status of `count` nodes in parallel, starting at index `first`. A node that does not respond
 * gets the role NODE_UNREACHABLE. `with_hash` also requests the state hash, which is slow to compute. */
void masters_get_status(struct masters *masters, size_t first, size_t count, bool with_hash,
                        struct node_status *nodes);

/* Prints why a request about `subject` failed. If the outcome is unknown or no primary was reached, it also
 * checks the nodes for full disks. Returns the exit code: 0 on success, 1 if the master rejected the request
 * for a reason that a retry would not change (such as "not found"), else EXIT_HARNESS. */
int masters_explain(struct masters *masters, const char *subject, const struct reply *reply);

#endif
