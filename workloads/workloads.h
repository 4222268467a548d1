/* workloads.h: the public header of workloads/: the operation generators, and the client process that runs
 * and records their operations. */
#ifndef ASSAY_WORKLOADS_H
#define ASSAY_WORKLOADS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"
#include "histories/declaration.h"
#include "histories/histories.h"
#include "systems/description.h"
#include "workloads/availability.h"

/* -- Generators: seeded and free of I/O, so the simulator uses them too ---------------------------------- */

struct generator;

struct generator_options {
  const char *workload; /* A name from workload_list(). */
  const char *model;    /* Model of a system that is not a file system. If set, `workload` is ignored. */
  /* Functions, operations and options that are never generated: a NULL-terminated array of lists such as
   * "list,mkdir:parents". May be NULL. */
  const char *const *leave_out;
  bool has_uploads;    /* See struct system_description. */
  bool requests_trims; /* See struct retention. */
  uint64_t seed;
  /* Index of this generator within the run. Each generator has its own working sets, unless `shared` is
   * true. */
  uint64_t shard;
  uint64_t shard_count; /* Number of generators in the run. */
  uint64_t name_offset; /* Added to `shard` in keys and paths, so that different runs use different names. */
  bool shared;          /* All shards work on the same paths. */
  /* Use names that are prefixes of each other: "f", "f1", "f1." instead of "f0", "f1", "f2". */
  bool prefix_names;
  /* Number of operations after which a group of clients moves to new directories or keys; 0 for the default
   * of 2000. Operations of read-only clients and most failed calls are not counted. */
  uint64_t operations_per_set;
  const char *mount_workload; /* A name from mount_workloads, or NULL. */
};

/* A workload's name and one-line summary. The array from workload_list() ends with a NULL name. */
struct workload_description {
  const char *name, *summary;
};
const struct workload_description *workload_list(void);
/* Returns "mixed, register, …", for error messages. */
const char *workload_list_names(void);

/* The workload of `assay run` that writes file data (harness/master/data/). It needs real workers and has no
 * generator, so workload_list() omits it. */
#define WORKLOAD_DATA "data"

#define WORKLOAD_BATCH_MAX 6 /* Maximum number of operations in a generated batch. */

/* Creates a generator. Returns ERR_BAD_INPUT, with the valid names, for an unknown workload or a wrong
 * `leave_out`. */
int generator_new(const struct generator_options *options, struct generator **generator, struct error *error);
void generator_free(struct generator *generator);

/* Generates the next operation for logical client `client`. The strings in `arguments` are valid until the
 * next call. */
void generator_next(struct generator *generator, size_t client, struct arguments *arguments);

/* Like generator_next(), but prefers an operation that races with `other`: one on the same path, an ancestor
 * or a descendant. `other` may be NULL. */
void generator_next_against(struct generator *generator, size_t client, const struct arguments *other,
                            struct arguments *arguments);

/* Like generator_next(), but some operations use keys that live long enough for a replica that lags
 * (objects/long_lived.h). File systems, queues and locks have no such keys. */
void generator_next_with_long_lived(struct generator *generator, size_t client, int64_t now_ns,
                                    struct arguments *arguments);

/* Returns true if the client's next operation should come from generator_next_cold(). */
bool generator_cold_is_due(const struct generator *generator, size_t client, int64_t now_ns);

/* Like generator_next(), but generates a write of data that the load never touches again (final/cold.h).
 * Returns false if the model stores no data. */
bool generator_next_cold(struct generator *generator, size_t client, int64_t now_ns,
                         struct arguments *arguments);

/* Stops writing the key that each group wrote last, so that no later write hides its loss in a fault that has
 * just begun or ended. Has no effect on models that do not overwrite keys. The frozen key is still read, to
 * detect a new leader that lags, until the next one is frozen or generator_leave_frozen_keys() is called. */
void generator_freeze_last_writes(struct generator *generator);
void generator_leave_frozen_keys(struct generator *generator);

/* Returns true for a call that has a list of steps. */
bool workload_is_transaction(const struct arguments *operation);
/* Returns true for a mutation of a file system, or a call that returns no data. */
bool workload_is_write(const struct arguments *operation);
/* The same for an operation of a history. */
bool workload_is_recorded_write(const struct operation *operation);

/* If a trim of a log is due, puts it in place of the write that was just generated for the client. */
void generator_sometimes_trim(struct generator *generator, size_t client, int64_t now_ns,
                              struct arguments *arguments);

/* Reports the result of a generated operation, so that the generator can track versions and existing
 * names. */
void generator_learn(struct generator *generator, size_t client, const struct arguments *arguments,
                     enum outcome outcome, const struct answer *answer);

/* Moves the client's group to a new working set if at least 8 file system mutations in a row have failed or
 * timed out, over at least 5 s. That happens when the set's directory is lost or broken. Locks move after
 * 1 s in which all were held, because without leases, those of ended clients stay so. Call it after
 * generator_learn(). */
void generator_leave_stuck_set(struct generator *generator, size_t client, const struct arguments *arguments,
                               enum outcome outcome, const struct answer *answer, int64_t now_ns);

/* Stops generating an operation that the system does not support: a call's function, or a file system
 * operation with at least these options. Does nothing if such an operation has succeeded before. Returns
 * ERR_UNSUPPORTED if no function of the model remains, or if workload_needs() is true for the operation. */
int generator_leave_out(struct generator *generator, const struct arguments *args, struct error *error);

/* Returns true for the operations that every file system workload needs: mkdir, create and stat, without
 * options. */
bool workload_needs(const struct arguments *operation);

/* Returns the number of clients that one process needs so that each of `nodes` nodes has a client that shares
 * its keys with another client. Consecutive clients use consecutive nodes, and processes share no keys. */
size_t workload_clients_to_cover(size_t nodes);

/* Returns true for the two clients in each group that may connect to only one node each. Their operations
 * wait until that node is the primary. The other clients follow the primary. When a new primary appears, some
 * clients therefore write to it at once while others still use the old one, which exposes a split brain. */
static inline bool workload_knows_one_node(size_t client) {
  return client % 8 == 5 || client % 8 == 6;
}

/* ---- The client process: `assay client` ---- */

#define CLIENT_STATS_MS 250 /* Interval between "stats" events. */

/* Visible progress keeps a wait without a user's bound going for at most this many times its default. */
#define PROGRESS_PERIODS 6
/* Replicas that differ have stopped converging if none changes for this part of a period. */
#define QUIET_DIVISOR 3

struct client_options {
  /* The system under test, reached through its own client; NULL for the reference master. */
  const struct system_description *system;
  const struct declaration *declaration; /* Of the system's model-command, if that model is in use */
  const char *const *addresses;          /* See master_client_options.addresses. */
  size_t address_count;
  const char *workload;
  const char *const *leave_out; /* See generator_options.leave_out. */
  const char *history;          /* Path of the history file that this process writes. */
  uint64_t seed;
  /* Number of logical clients, each with one connection and at most one pending operation. */
  int64_t clients;
  int64_t shard, shard_count; /* Index of this client process, and the number of client processes. */
  double rate;                /* Operations per second for the whole process; 0 for no limit. */
  int64_t time_ns;            /* Run time; 0 to run until stopped. */
  int64_t operations;         /* Maximum number of operations; 0 for no limit. */
  int64_t operations_per_set;
  int64_t request_timeout_ns;
  int64_t live_within_ns;   /* See adapter_options.live_within_ns. */
  int64_t reread_ns;        /* Delay of the late reads (final/late_reads.h); 0 for none. */
  bool has_long_lived_keys; /* See generator_next_with_long_lived(). */
  /* Clients read from any node, starting with their preferred one, instead of only from the primary. */
  bool reads_any;
  struct tls_context *tls; /* See master_client_options.tls. */
};

/* Runs the client process until its time or operation limit is reached, it receives SIGTERM, or standard
 * input closes. It then waits up to the request timeout for pending operations. Returns an exit code; the
 * history is complete on disk by then. It prints one JSON object per line on standard output:
 *
 *   {"event": "ready"}                               after the first successful operation
 *   {"event": "stats", "ok": …, "fail": …, "info": …, "operations": …, "last_ok_ns": …}
 *                                                    four times per second
 *   {"event": "done", …}                             at the end
 *   {"event": "error", "message": …}                 on a fatal error
 *   {"event": "one-node", "process": …, "node": …}   for each process number of a single-node client
 *   {"event": "duplicate-id", "message": …}          if the reference master hands out a client number twice
 *
 * It accepts these lines on standard input, and ignores others:
 *
 *   fault       A fault has begun or ended; see generator_freeze_last_writes().
 *   recovered   The system has recovered from the last fault.
 *   pause       Ends the load, and prints {"event": "idle"} once no operation is outstanding.
 *   compare     Ends the load, and reads until the nodes agree or stop converging (final/convergence.h).
 * Prints
 *               {"event": "replicas-differ"} if it has to wait, and {"event": "compared"} at the end.
 *   read        Ends the load and starts the final read (docs/reference/verdicts-and-results.md). That ends
 *               with {"event": "final-read", "items": …, "unread": …}, plus "node" and "error" if items are
 *               unread. The process then idles until it is stopped.
 *   probe       After the final read, keeps checking that the nodes respond; see final_read_probe(). */
int client_run(const struct client_options *options);

#endif
