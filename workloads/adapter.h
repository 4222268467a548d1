/* adapter.h: runs external client programs for a system that has no built-in client.
 *
 * A program reads one operation per line on its standard input, as JSON, and writes one response per line to
 * its standard output (docs/reference/client-protocol.md). Each process stays connected to one node, so a
 * deposed leader keeps receiving requests. A process that exits, breaks the protocol or times out is
 * replaced. The requests that it has read get an unknown outcome. Requests that it has not read fail with
 * "no-client", because they cannot take effect.
 *
 * A process that has not read anything yet is still starting. Its requests fail at their timeout, but the
 * process is not killed for that. */
#ifndef ASSAY_WORKLOADS_ADAPTER_H
#define ASSAY_WORKLOADS_ADAPTER_H

#include <uv.h>

#include "master/client/client.h"
#include "systems/description.h"

/* A fail is prompt if it comes within the timeout divided by this. A later one may be the client's own
 * timeout, so it does not show that the node responded. */
#define PROMPT_FAIL_DIVISOR 10

struct adapter;

/* A program that has exited with an error while it had requests to answer. */
struct adapter_exit {
  size_t node; /* From 0 */
  const char *reason;
  int64_t sent_ns; /* When the first of those requests was submitted */
  /* Each of their clients has had an ok since this time, or its program has started since. */
  int64_t connected_ns;
};

struct adapter_options {
  const struct system_description *system; /* Must outlive the adapter. */
  const char *const *addresses;            /* "host:port" of each node. Must outlive the adapter. */
  size_t address_count;
  size_t clients;     /* Number of logical clients. Each has at most one pending operation. */
  size_t per_program; /* Logical clients per program; 0 uses the description's value. */
  size_t preferred;   /* Index of the node that the first client connects to. */
  size_t line_limit;  /* As in struct child */
  int64_t timeout_ns;
  int64_t live_within_ns; /* The time that the system has to recover; 0 if none applies. */
  /* Called once, from the loop, if a program cannot be started or sends an invalid response. None of its
   * responses can then be trusted. May be NULL. */
  void (*broken)(void *context, const char *why);
  /* Called if the built-in S3 client cannot go on, through no fault of the store. May be NULL. */
  void (*fatal)(void *context, struct text why);
  void (*died)(void *context, const struct adapter_exit *exit); /* May be NULL. */
  void *context;
  uint64_t *paged_listings; /* Counts that client's listings of several pages. May be NULL. */
};

/* Starts the programs. */
int adapter_open(uv_loop_t *loop, const struct adapter_options *options, struct adapter **adapter,
                 struct error *error);

/* Starts one extra program per node, for status queries that must not queue up after operations. The client
 * index is the node index. A node whose address is NULL gets none. A program that cannot be started is logged
 * and never responds. */
struct adapter *adapter_open_questions(uv_loop_t *loop, const struct system_description *system,
                                       const char *const *addresses, size_t address_count,
                                       int64_t timeout_ns);

/* Submits a call or a file system operation for logical client `client`. For a file system operation,
 * `request` must stay valid until the callback. The callback runs once, from the loop, and the reply is valid
 * only during it. It runs shortly after the timeout at the latest, unless the process has not responded to
 * anything yet. ANSWER_UNSUPPORTED means that the program does not support the operation. */
void adapter_submit(struct adapter *adapter, size_t client, const struct request *request,
                    master_answer_callback *callback, void *context);

/* Like adapter_submit(), for a question that the program answers itself, such as which call comes next.
 * `members` are those of the line. An ok has the whole answer as its value. The answer says nothing about the
 * node. */
void adapter_ask(struct adapter *adapter, size_t client, struct text members,
                 master_answer_callback *callback, void *context);

/* The latest results that one node's clients have received. */
struct adapter_node {
  int64_t ok_ns; /* Time of the last ok (at a mount, of a write); 0 if there was none. */
  /* Time of the last ok, or of a prompt fail; 0 if there was none. */
  int64_t response_ns;
  char error[200]; /* The last error since the last ok, or "". */
};
const struct adapter_node *adapter_node(const struct adapter *adapter, size_t node);

/* Returns the index of the node to which a logical client is connected. */
size_t adapter_node_of(const struct adapter *adapter, size_t client);

/* Returns true if some program has sent a valid response. */
bool adapter_has_answered(const struct adapter *adapter);

/* Returns the incarnation number of the client's program. It changes each time the program is restarted. */
uint64_t adapter_program(const struct adapter *adapter, size_t client);

/* Returns true if that incarnation of the client's program has exited or been killed. */
bool adapter_has_ended(const struct adapter *adapter, size_t client, uint64_t incarnation);

/* Kills the programs. Pending operations get no callback. The adapter is freed once the loop has run. Accepts
 * NULL. */
void adapter_close(struct adapter *adapter);

#endif
