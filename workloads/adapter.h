/* adapter.h: a program that speaks for clients to a system that we have no client of.
 *
 * It is told an operation a line on its standard input, as JSON, and answers a line on its standard output
 * (docs/any-system.md). One process stays at one node, so that a leader that was deposed goes on being asked.
 * One that ends, answers something else, or says nothing until the time-out, leaves what it was asked with an
 * unknown outcome, and another one takes its place. */
#ifndef ASSAY_WORKLOADS_ADAPTER_H
#define ASSAY_WORKLOADS_ADAPTER_H

#include <uv.h>

#include "master/client/client.h"
#include "systems/description.h"

struct adapter;

struct adapter_options {
  const struct system_description *system; /* outlives the adapter */
  const char *const *addresses;            /* "host:port" of each node; the same */
  size_t address_count;
  size_t clients;     /* logical ones, each with one operation outstanding at most */
  size_t per_program; /* how many of them one program serves; 0: as the description says */
  size_t preferred;   /* the node that the first of them is at */
  int64_t timeout_ns;
  /* The program cannot be started, or says something that is no answer: nothing that it answered can be
   * believed. May be NULL; called once, from the loop. */
  void (*broken)(void *context, const char *why);
  void *context;
};

/* Starts the programs. */
int adapter_open(uv_loop_t *loop, const struct adapter_options *options, struct adapter **adapter,
                 struct error *error);

/* Further programs, one at each node, whose clients are the nodes' indexes: for questions that must not wait
 * for operations. One that cannot be started is told in the log, and does not answer. */
struct adapter *adapter_open_questions(uv_loop_t *loop, const struct system_description *system,
                                       const char *const *addresses, size_t address_count,
                                       int64_t timeout_ns);

/* Asks a call, or an operation of a file system, for logical client `client`; the request of the latter must
 * stay until it is answered. The callback comes once, from the loop, a little after the time-out at the
 * latest, or after five while no program has ever answered for that client; the reply is valid while it runs.
 * ANSWER_UNSUPPORTED: the program does not know what was asked. */
void adapter_submit(struct adapter *adapter, size_t client, const struct request *request,
                    master_answer_callback *callback, void *context);

/* Which program speaks for the client: another number when another has taken its place. */
uint64_t adapter_program(const struct adapter *adapter, size_t client);

/* Ends the programs. What is outstanding is not answered any more. Frees itself once the loop has run. NULL
 * is fine. */
void adapter_close(struct adapter *adapter);

#endif
