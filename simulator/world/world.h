/* world.h: the simulated world: events, time, network, disks, clocks and process lifetimes.
 *
 * Each node gets a `struct world` (master/world/world.h). Everything that takes time is an event in one
 * queue, ordered by time and then by scheduling order. Each link, disk and node has its own random stream, so
 * that removing a fault or an operation from a plan changes the rest of the run as little as possible. */
#ifndef ASSAY_SIMULATOR_WORLD_WORLD_H
#define ASSAY_SIMULATOR_WORLD_WORLD_H

#include "master/tables/store.h"
#include "master/world/world.h"
#include "simulator/simulator.h"

struct sim_world;

struct sim_world_options {
  uint64_t seed;
  size_t nodes;
  bool shared; /* also simulate a shared store and ZooKeeper */
  struct environment environment;
  int64_t uptime_ns; /* the monotonic clocks start within a second after this; 0 selects up to 12 days */
  uint64_t until, break_at;      /* stop, or raise SIGTRAP, before this transition; 0 for never */
  struct sim_progress *progress; /* updated before each transition; may be NULL */
  void (*trace)(void *context, const struct transition *transition);
  void *trace_context;
  /* Formats a journal frame for the trace; may be NULL. */
  void (*frame_print)(const void *frame, size_t frame_size, char *out, size_t size);
};

struct sim_world *sim_world_new(const struct sim_world_options *options);
void sim_world_free(struct sim_world *world);

/* -- events and simulated time, which starts at 0 and is independent of the nodes' clocks ---------------- */
int64_t sim_now_ns(const struct sim_world *world);
/* Calls `run` at `at_ns`. The event belongs to no node and survives crashes. If the world ends first,
 * `happens` is false and `run` must only free its resources. */
void sim_at(struct sim_world *world, int64_t at_ns, void (*run)(void *owner, bool happens), void *owner);
/* Calls `run` at the end of the current event, as part of it. For `happens`, see sim_at(). */
void sim_after(struct sim_world *world, void (*run)(void *owner, bool happens), void *owner);
/* Creates a resettable timer that belongs to no node. Free it before the world. */
struct sim_timer *sim_timer_new(struct sim_world *world, void (*fired)(void *owner), void *owner);
void sim_timer_set(struct sim_timer *timer, int64_t at_ns);
void sim_timer_free(struct sim_timer *timer);
/* Runs events until `until_ns` and returns true. Returns false early if `*stop` becomes true or
 * `options.until` is reached. `stop` may be NULL. */
bool sim_run(struct sim_world *world, int64_t until_ns, const bool *stop);
/* Calls `happened` after each event with the event's node, or -1. The callback must not change anything. */
void sim_watch(struct sim_world *world, void (*happened)(void *owner, int node), void *owner);
uint64_t sim_transitions(const struct sim_world *world);
/* Seeds an independent random stream from the world's seed, `name` and `number`. */
void sim_stream(const struct sim_world *world, const char *name, uint64_t number, struct random *random);

/* Mixes a value into the digest of the run. Call it for anything that must be deterministic. */
void sim_fold(struct sim_world *world, uint64_t value);
uint64_t sim_digest(const struct sim_world *world);

/* Returns the node of the current event, or -1. Used to attribute log messages. */
int sim_acting(const struct sim_world *world);

/* sim_trace() adds a line to the trace, if there is one. sim_traced() returns true if there is. */
bool sim_traced(const struct sim_world *world);
void sim_trace(struct sim_world *world, const char *kind, int node, int peer, uint64_t frame,
               const char *format, ...) __attribute__((format(printf, 6, 7)));

/* -- nodes, numbered from 0; a node's id is its number plus one ------------------------------------------ */
/* Returns the interface through which the node accesses the world. */
const struct world *sim_interface(struct sim_world *world, size_t node);
/* Ends the node's process. Its timers and deferred calls are cancelled, and frames to it are lost while it is
 * down. The owner must then free the node's state, using sim_drain_node(). If `orderly`, all pending disk
 * requests complete first. Otherwise the current write may reach only the page cache; in an environment
 * without a page cache, the node also loses power. */
void sim_crash(struct sim_world *world, size_t node, bool orderly);
/* Cuts the power of a node that is down. The disk and the store keep durable data and a random part of the
 * rest, and the monotonic clock restarts. Without a page cache, sim_crash() has already done this. */
void sim_lose_power(struct sim_world *world, size_t node);
/* Fails a crashed node's pending requests with ERR_IO and runs its deferred calls until `*done` is true.
 * Returns false if nothing is left to run and `*done` is still false. */
bool sim_drain_node(struct sim_world *world, size_t node, const bool *done);
/* Starts a new incarnation of the node. */
void sim_revive(struct sim_world *world, size_t node);
bool sim_alive(const struct sim_world *world, size_t node);
/* Pauses the process until `until_ns`. Its events are delayed until then and keep their order. */
void sim_pause(struct sim_world *world, size_t node, int64_t until_ns);
bool sim_paused(const struct sim_world *world, size_t node);

/* Calls `stepped` when a node takes one of `steps`, a mask of 1 << step. Elections cannot be detected here.
 * The callback runs inside the node's code, so it must defer any changes. */
void sim_on_steps(struct sim_world *world, unsigned steps,
                  void (*stepped)(void *owner, size_t node, enum step step), void *owner);

/* A violation that is recorded without stopping the run, because it has not caused visible damage yet. */
struct sim_noted {
  const char *invariant; /* static name; NULL if there is no violation */
  char text[256];
  uint64_t at;
  int64_t at_ns;
};

/* Returns the first master/raft frame that reported a term or entries before they were on the sender's disk
 * (Raft, Figure 2: "updated on stable storage before responding to RPCs"). Only a power loss at that moment
 * would do damage, so the run continues. */
const struct sim_noted *sim_early_send(const struct sim_world *world);

/* The part of a master/raft log whose writes have completed, and that no later write has begun to replace. */
struct sim_durable_log {
  uint64_t term, last;
};
struct sim_durable_log sim_durable_log(const struct sim_world *world, size_t node);

/* The age of a node's knowledge of others, as transition numbers. */
struct sim_heard {
  uint64_t peers[SIMULATOR_NODES_MAX]; /* when the newest frame that it has received from each was sent */
  uint64_t store;                      /* when it made the last request that the shared store has answered */
};
const struct sim_heard *sim_heard(const struct sim_world *world, size_t node);

/* -- network -- */
/* Cuts or restores a link in one direction. Cutting it drops the frames in flight. */
void sim_link(struct sim_world *world, size_t from, size_t to, bool up);
/* While `delayed` is true, holds back all frames from the node. They are delivered
 * together when it becomes false. */
void sim_delay_link(struct sim_world *world, size_t from, bool delayed);
/* Replaces the environment. Any changed clock drift applies from now on. */
void sim_set_environment(struct sim_world *world, const struct environment *environment);
const struct environment *sim_environment(const struct sim_world *world);
void sim_client_link(struct sim_world *world, size_t node, bool up);
/* Sends a one-way message between a client and a node. `run` is called after the network delay, with
 * `happens` false if the message is lost (the node is dead, its client link is down, or the world ends). A
 * message to a node belongs to its current incarnation and waits while it is paused. Messages between one
 * client and one node stay in order. */
void sim_client_message(struct sim_world *world, size_t client, size_t node, bool to_node,
                        void (*run)(void *owner, bool happens), void *owner);

/* -- disks -- */
void sim_fill_disk(struct sim_world *world, size_t node, bool full);
/* Makes the next write's sync fail. Any part of that write may reach the disk. The page cache shows all of
 * it, but no later sync writes it. */
void sim_break_sync(struct sim_world *world, size_t node);
void sim_slow_disk(struct sim_world *world, size_t node, double factor); /* 1 is normal speed */
/* Returns a file's contents, which the caller may modify, or NULL if it does not exist. */
struct bytes *sim_file(struct sim_world *world, size_t node, const char *name);
/* Returns the name of the n-th file, in no particular order, or NULL after the last. */
const char *sim_file_name(struct sim_world *world, size_t node, size_t n);
struct bytes *sim_make_file(struct sim_world *world, size_t node, const char *name);
void sim_drop_file(struct sim_world *world, size_t node, const char *name);
/* Erases the disk and the row store of a node that is down. It then counts as a new machine, so frames in
 * flight to or from it are lost. */
void sim_wipe(struct sim_world *world, size_t node);

/* -- the shared store and ZooKeeper, if options.shared is set -------------------------------------------- */
/* Faults of the shared store, as one node sees them. */
struct sim_store_faults {
  int64_t slower_ns; /* latency added to each request */
  bool hangs;        /* requests get no response, and may or may not be executed */
  bool full;
  double errors; /* probability that a change fails, with full, partial or no effect */
  /* Maximum delay before this node sees other nodes' name changes. Name conflicts are still detected
   * immediately. */
  int64_t late_ns;
};
void sim_set_store_faults(struct sim_world *world, size_t node, const struct sim_store_faults *faults);
/* Faults of a node's ZooKeeper sidecar, or of the node's connection to ZooKeeper. */
struct sim_zookeeper_faults {
  bool cut; /* the node cannot reach any server */
  bool down, paused;
};
void sim_set_zookeeper_faults(struct sim_world *world, size_t node,
                              const struct sim_zookeeper_faults *faults);

/* Row stores keep their rows in a memory_store and share the faults of the node's disk. A write takes time,
 * and waits for space if the disk is full, as in RocksDB. A crash keeps a prefix of the pending writes, each
 * of them whole. */
/* Opens the store for the node's current incarnation. The owner closes it after sim_crash(). The rows
 * persist. */
struct row_store *sim_store(struct sim_world *world, size_t node);
/* Returns the memory_store behind it, which has no latency and no faults. */
struct row_store *sim_durable_rows(struct sim_world *world, size_t node);
/* While `hang` is set, row reads do not complete unless the process ends. Everything else continues. */
void sim_hang_reads(struct sim_world *world, size_t node, bool hang);

/* Sets the probability that taking, beginning to receive, preparing or installing a snapshot fails. Snapshot
 * chunks, writes and asynchronous reads fail far less often. Log reads fail or return a flipped bit with a
 * tenth of this probability. */
void sim_fail_store(struct sim_world *world, size_t node, double chance);
/* Returns true if a row write or read has failed in this incarnation, so that the node must exit. */
bool sim_store_has_failed(const struct sim_world *world, size_t node);
/* Sets the probability of all other failures that world.h, store.h and shared_store.h allow, before or after
 * the call has had its effect. It applies to rare calls, such as removals; frequent calls fail less often. */
void sim_fail_calls(struct sim_world *world, size_t node, double chance);
/* Returns true if the current event gave the node an I/O error or corrupt data, so that it may exit or refuse
 * to start. */
bool sim_has_disk_error(const struct sim_world *world, size_t node);

/* -- data that a running node keeps on disk besides its rows --------------------------------------------- */
struct sim_kept {
  size_t snapshots;        /* number of open checkpoints */
  uint64_t received_index; /* index of a partly received snapshot; 0 if none */
  /* The master/raft log file with the lowest last entry, and the index of that entry. */
  const char *oldest_file; /* NULL if none; valid until the next event */
  uint64_t oldest_file_end;
};
struct sim_kept sim_kept(const struct sim_world *world, size_t node);

/* -- clocks -- */
void sim_jump_clock(struct sim_world *world, size_t node, int64_t by_ns); /* wall clock only */
void sim_drift_clock(struct sim_world *world, size_t node,
                     double drift); /* both clocks run at rate 1 + drift from now on */

#endif
