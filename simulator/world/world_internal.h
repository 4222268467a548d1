/* world_internal.h: declarations shared by the files of simulator/world. */
#ifndef ASSAY_SIMULATOR_WORLD_WORLD_INTERNAL_H
#define ASSAY_SIMULATOR_WORLD_WORLD_INTERNAL_H

#include "simulator/world/archive.h"
#include "simulator/world/queue.h"
#include "simulator/world/world.h"

#define NODES_MAX SIMULATOR_NODES_MAX
/* Cap on the duration of a disk request. A real disk that is slower would count as failed. */
#define DISK_SLOWEST_NS 3e9
/* The plan's clients, plus one that reserves client numbers, the worker, and one reporter per node. */
#define CLIENTS_MAX (SIMULATOR_CLIENTS_MAX + 2 + SIMULATOR_NODES_MAX)

/* -- clock.c -- */

/* A node's two clocks. Each reads its stored value + (now - since_ns) * (1 + drift). */
struct clock {
  int64_t since_ns, monotonic_ns, wall_ns;
  double drift;
};

struct timer {
  struct sim_event event;
  struct sim_world_node *node;
  void (*fired)(void *owner);
  void *owner;
  int64_t at_ns; /* expiry time on the node's clock; valid while set */
  bool set;
  struct timer *previous, *next; /* in the node's list of timers */
};

/* -- network.c -- */

struct sim_link {
  struct random random;
  bool up;
  uint64_t cuts;                /* number of cuts; a frame sent before the last cut is lost */
  uint64_t delivered;           /* checksum of the last frame that arrived */
  struct frame_archive archive; /* empty unless the environment replays frames */
};

/* The link between all clients and one node. */
struct client_link {
  struct random random;
  bool up;
  uint64_t cuts;
  /* Arrival time of each client's last message: [0] from the node, [1] to the node. */
  int64_t last_ns[CLIENTS_MAX][2];
};

/* -- disk.c -- */

#define SIM_NAME_SIZE 64 /* size of a file name, including the NUL */

struct sim_file {
  char name[SIM_NAME_SIZE];
  struct bytes content;      /* the visible contents */
  struct unsynced *unsynced; /* NULL if all contents are durable */
  bool unnamed;              /* the directory entry is not durable yet */
  bool leftover;             /* its removal has failed */
  uint64_t last_entry;       /* highest log index written to the file; 0 if none */
  size_t references;         /* from the directory, handles and requests */
};

struct disk_file {
  struct sim_world_node *node;
  struct sim_file *file;
};

struct sim_disk {
  struct random random;
  struct sim_event event;
  struct sim_file **files;
  size_t file_count, file_capacity;
  struct sim_disk_request *first, **end; /* the first request is in progress */
  bool full, refuses_all, sync_broken;
  double factor;
};

/* -- call_errors.c -- */

/* How often a call is made. The value divides the probability that it fails. */
enum call_frequency { CALL_RARE = 1, CALL_COMMON = 10, CALL_FREQUENT = 100 };

struct call_errors {
  struct random random;
  double chance;
  uint64_t excused_until; /* the node may exit in the transitions before this one */
};

/* -- steps.c -- */

/* The state of a node's log as inferred from its writes, including unfinished ones. */
struct written_log {
  bool known; /* the log has the format of master/raft */
  uint64_t term, vote, last;
  /* -- durability.c; reset at a crash -------------------------------------------------------------------- */
  uint64_t writing_term, writing_first; /* new term and first entry of the current write, or 0 */
  bool writing_vote;                    /* the current write has a vote for an already written term */
  /* Highest term that the node has sent in a frame, and highest index that it has acknowledged in that
   * term. */
  uint64_t sent_term, sent_stored;
  /* -- durability.c; kept at a crash -- */
  struct sim_durable_log durable, after_write; /* now, and once the current write has completed */
};

struct step_listener {
  unsigned steps; /* mask of 1 << step */
  void (*stepped)(void *owner, size_t node, enum step step);
  void *owner;
  struct bytes written; /* scratch copy of the write being inspected */
};

/* -- store.c -- */

struct rows {
  struct random random;
  struct row_store *kept;               /* memory store with the durable rows */
  struct sim_store *open;               /* the current incarnation's store, or NULL */
  struct row_store_functions functions; /* the functions of `open` */
  uint64_t received_index;              /* index of a partly received snapshot; 0 if none */
  bool reads_hang;
  double errors; /* error probability, set by sim_fail_store() */
};

/* -- world.c -- */

struct deferred_call {
  void (*run)(void *owner);
  void *owner;
};

struct deferred_calls {
  struct deferred_call *calls;
  size_t count, capacity;
};

struct sim_world_node {
  struct sim_world *sim;
  struct world interface;
  size_t number;
  bool alive;
  uint64_t incarnation; /* counted from 1 */
  uint64_t machine;     /* number of wipes; frames of an earlier machine are lost */
  struct random random, loop_random;
  bool paused;
  struct sim_event resume;
  struct event_list waiting; /* events delayed by the pause */
  struct clock clock;
  struct timer *timers;
  struct sim_event turn;
  struct deferred_calls deferred, running;
  void (*received)(void *owner, uint64_t peer, const void *frame, size_t size);
  void *receiver;
  bool delayed;
  struct event_list held; /* frames from this node, held while `delayed` is set */
  struct client_link clients;
  struct sim_disk disk;
  struct call_errors errors;
  struct sim_heard heard;
  struct written_log log;
  struct rows rows;
};

struct after {
  void (*run)(void *owner, bool happens);
  void *owner;
};

struct sim_world {
  struct sim_world_options options;
  bool page_cache; /* fixed by the initial environment */
  struct step_listener listener;
  struct sim_noted early;
  int64_t now_ns;
  uint64_t transitions, digest, frames;
  const struct sim_world_node *acting;       /* node of the current event, or NULL */
  void (*happened)(void *watcher, int node); /* may be NULL */
  void *watcher;
  struct queue queue;
  /* Events released by the end of a pause or a link delay. They run before those in `queue`. */
  struct event_list ready;
  struct memory_pool pool;
  struct after *afters; /* calls to make at the end of the current event */
  size_t after_count, after_capacity;
  struct sim_link links[NODES_MAX][NODES_MAX]; /* indexed by [from][to] */
  struct sim_world_node nodes[NODES_MAX];
  size_t node_count;
  struct sim_shared *shared;       /* NULL unless options.shared is set */
  struct sim_zookeeper *zookeeper; /* NULL unless options.shared is set */
};

/* Schedules or reschedules an event. A time in the past means now. */
void sim_schedule(struct sim_world *world, struct sim_event *event, int64_t at_ns);
/* Removes the event from the queue or list that holds it. */
void sim_cancel(struct sim_world *world, struct sim_event *event);

/* Derives more random numbers from one value of a stream (splitmix64), so that using more or fewer of them
 * does not shift the stream. */
static inline uint64_t draw_bits(uint64_t *draw) {
  uint64_t z = (*draw += UINT64_C(0x9e3779b97f4a7c15));
  z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
  z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
  return z ^ (z >> 31);
}

/* Uniform in [0, most]. */
static inline int64_t draw_up_to(uint64_t *draw, int64_t most) {
  return (int64_t)(((unsigned __int128)draw_bits(draw) * ((uint64_t)most + 1)) >> 64);
}

static inline bool draw_chance(uint64_t *draw, double probability) {
  const uint64_t bits = draw_bits(draw);
  return probability > 0 && (double)(bits >> 11) * 0x1p-53 < probability;
}

/* -- clock.c -- */
void sim_clock_functions(struct world *interface);
void sim_clock_open(struct sim_world_node *node);
void sim_clock_crash(struct sim_world_node *node);
void sim_clock_lose_power(struct sim_world_node *node);

/* -- network.c -- */
void sim_network_functions(struct world *interface);
void sim_network_open(struct sim_world *world);
/* Drops the archived frames from and to a machine. */
void sim_network_forget(struct sim_world_node *node);

/* -- call_errors.c -- */
/* Decides whether a call fails. `what` describes the failure for the trace. */
bool sim_call_fails(struct sim_world_node *node, enum call_frequency frequency, const char *what);
/* Decides whether a call that fails has its effect all the same. */
bool sim_failed_call_acts(struct sim_world_node *node);
/* Allows the node to exit in the current event. Returns ERR_IO, and sets `error` unless it is NULL. */
int sim_disk_error(struct sim_world_node *node, struct error *error);

/* -- disk.c -- */
void sim_disk_functions(struct world *interface);
void sim_disk_open(struct sim_world_node *node);
void sim_disk_crash(struct sim_world_node *node, bool orderly);
/* Completes the oldest request that was pending at a crash. Returns false if there is none. */
bool sim_disk_refuse_first(struct sim_world_node *node);
void sim_disk_lose_power(struct sim_world_node *node);
void sim_disk_free(struct sim_world_node *node);

/* -- page_cache.c -- */
/* Writes durably at once. If `data` is NULL, writes zeros. */
void sim_file_write(struct sim_file *file, uint64_t offset, const void *data, size_t size);
/* Makes the file's name and dirty bytes durable. */
void sim_file_sync(struct sim_file *file);
/* Applies a torn write: nothing, a prefix or scattered blocks of it become durable. */
void sim_file_tear(struct sim_file *file, uint64_t offset, const struct bytes *data, struct random *random);
/* Like sim_file_tear(), but reads see all the data until a power loss. If `dirty`, a later sync makes it
 * durable. */
void sim_file_cache(struct sim_file *file, uint64_t offset, const struct bytes *data, bool dirty,
                    struct random *random);
/* Discards everything that is not durable. */
void sim_file_lose_cache(struct sim_file *file);

/* -- steps.c -- */
void sim_step(struct sim_world_node *node, enum step step);
/* Reports the steps that a newly submitted disk write represents. */
void sim_step_write(struct sim_world_node *node, struct sim_file *file, const struct iovec *vectors,
                    size_t vector_count);

/* -- durability.c -- */
/* Must be called before `node->log` is updated for the write. */
void sim_durability_write_begins(struct sim_world_node *node, const struct raft_write *write);
void sim_durability_write_ends(struct sim_world_node *node);
void sim_durability_send(struct sim_world_node *node, const void *frame, size_t size);
void sim_durability_crash(struct sim_world_node *node);

/* -- shared_store.c; all but sim_shared_open() do nothing if there is no shared store -------------------- */
void sim_shared_open(struct sim_world *world);
void sim_shared_crash(struct sim_world_node *node);
/* Fails the oldest shared-store request that was pending at a crash. Returns false if there is none. */
bool sim_shared_refuse_first(struct sim_world_node *node);
void sim_shared_free(struct sim_world *world);

/* -- zookeeper.c -- */
void sim_zookeeper_open(struct sim_world *world);
/* Call sim_zookeeper_stop() before the remaining events are cancelled, and sim_zookeeper_free() after. */
void sim_zookeeper_stop(struct sim_world *world);
void sim_zookeeper_free(struct sim_world *world);

/* -- store.c -- */
void sim_rows_open(struct sim_world_node *node);
void sim_rows_crash(struct sim_world_node *node, bool orderly);
void sim_rows_lose_power(struct sim_world_node *node);
void sim_rows_have_space(struct sim_world_node *node);
void sim_rows_wipe(struct sim_world_node *node);
void sim_rows_free(struct sim_world_node *node);

#endif
