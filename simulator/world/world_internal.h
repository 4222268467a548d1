/* world_internal.h: what the files of the world share: world.c (events, lives, chance, digest), clock.c,
 * network.c, disk.c, store.c. */
#ifndef ASSAY_SIMULATOR_WORLD_WORLD_INTERNAL_H
#define ASSAY_SIMULATOR_WORLD_WORLD_INTERNAL_H

#include "simulator/world/queue.h"
#include "simulator/world/world.h"

#define NODES_MAX SIMULATOR_NODES_MAX
#define DISK_SLOWEST_NS 3e9 /* a request of a disk that takes longer is one of a disk that has failed */
/* … one that asks for client numbers, and one that reports to each node */
#define CLIENTS_MAX (SIMULATOR_CLIENTS_MAX + 2 + SIMULATOR_NODES_MAX)

/* -- clock.c -- */

/* Both clocks of a node are what they were at `since_ns`, and what has gone by since, 1 + drift times. */
struct clock {
  int64_t since_ns, monotonic_ns, wall_ns;
  double drift;
};

struct timer {
  struct sim_event event;
  struct sim_world_node *node;
  void (*fired)(void *owner);
  void *owner;
  int64_t at_ns; /* by the node's clock; while it is set */
  bool set;
  struct timer *previous, *next; /* of the node's */
};

/* -- network.c -- */

struct sim_link {
  struct random random;
  bool up;
  uint64_t cuts; /* a frame that was sent before the last one is lost */
};

/* Between clients and one node. */
struct client_link {
  struct random random;
  bool up;
  uint64_t cuts;
  int64_t last_ns[CLIENTS_MAX][2]; /* when the last message of a client arrives: from the node, to it */
};

/* -- disk.c -- */

#define SIM_NAME_SIZE 64 /* of a file, with the zero at its end */

struct sim_file {
  char name[SIM_NAME_SIZE];
  struct bytes content;      /* what is read */
  struct unsynced *unsynced; /* NULL: all of that is durable */
  bool unnamed;              /* its name is not */
  uint64_t last_entry;       /* the highest that a write to it has held; 0: none has */
  size_t references;         /* the directory, handles, requests */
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
  struct sim_disk_request *first, **end; /* the first one is under way */
  bool full, refuses_all, sync_broken;
  double factor;
  uint64_t misread_at; /* the transition in which it last gave wrong bytes, or none; 0: never */
};

/* -- steps.c -- */

/* What a node's writes have told of its log, whether they came to their end or not. */
struct written_log {
  bool known; /* it is one of master/raft */
  uint64_t term, vote, last;
  /* -- durability.c, in this life -- */
  uint64_t writing_term, writing_first; /* of the write under way: a new term, the first entry; 0: none */
  bool writing_vote;                    /* … a vote in a term that was written before */
  uint64_t said_term, said_stored; /* the highest term that its frames named, and what it stores in that */
};

struct step_listener {
  unsigned steps; /* 1 << step */
  void (*stepped)(void *owner, size_t node, enum step step);
  void *owner;
  struct bytes written; /* the write that is looked at */
};

/* -- store.c -- */

struct rows {
  struct random random;
  struct row_store *kept;               /* a memory store: what is durable */
  struct sim_store *open;               /* of this life, or NULL */
  struct row_store_functions functions; /* of `open` */
  uint64_t received_index;              /* as in struct sim_kept */
  bool reads_hang;
  double errors; /* as in sim_fail_store() */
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
  uint64_t life;    /* from 1 */
  uint64_t machine; /* how often it was wiped: frames of another machine are lost */
  struct random random, loop_random;
  bool paused;
  struct sim_event resume;
  struct event_list waiting; /* put off by the pause */
  struct clock clock;
  struct timer *timers;
  struct sim_event turn;
  struct deferred_calls deferred, running;
  void (*received)(void *owner, uint64_t peer, const void *frame, size_t size);
  void *receiver;
  bool delayed;
  struct event_list held; /* frames from it, while it is delayed */
  struct client_link clients;
  struct sim_disk disk;
  struct written_log log;
  struct rows rows;
};

struct after {
  void (*run)(void *owner, bool happens);
  void *owner;
};

struct sim_world {
  struct sim_world_options options;
  bool page_cache; /* as in its first weather */
  struct step_listener listener;
  struct sim_noted early;
  int64_t now_ns;
  uint64_t transitions, digest, frames;
  const struct sim_world_node *acting;       /* NULL: nobody */
  void (*happened)(void *watcher, int node); /* NULL: nobody watches */
  void *watcher;
  struct queue queue;
  struct event_list ready; /* comes before anything in the queue: put off by a pause that is over */
  struct memory_pool pool;
  struct after *afters; /* of the event that happens now */
  size_t after_count, after_capacity;
  struct sim_link links[NODES_MAX][NODES_MAX]; /* from, to */
  struct sim_world_node nodes[NODES_MAX];
  size_t node_count;
  struct sim_shared *shared;       /* NULL: there is no shared store, */
  struct sim_zookeeper *zookeeper; /* … and no ZooKeeper */
};

/* Schedules or moves an event; not before now. */
void sim_schedule(struct sim_world *world, struct sim_event *event, int64_t at_ns);
/* Takes it out of whatever it waits in. */
void sim_cancel(struct sim_world *world, struct sim_event *event);

/* A few draws that follow from one of a stream (splitmix64), so that what is done with them shifts nothing
 * that is drawn later. */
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

/* -- disk.c -- */
void sim_disk_functions(struct world *interface);
void sim_disk_open(struct sim_world_node *node);
void sim_disk_crash(struct sim_world_node *node, bool orderly);
/* Answers the oldest request that a crash left; false when there is none. */
bool sim_disk_refuse_first(struct sim_world_node *node);
void sim_disk_lose_power(struct sim_world_node *node);
void sim_disk_free(struct sim_world_node *node);

/* -- page_cache.c -- */
/* Durable at once. `data` NULL: zeros. */
void sim_file_write(struct sim_file *file, uint64_t offset, const void *data, size_t size);
/* Its name and its dirty bytes become durable. */
void sim_file_sync(struct sim_file *file);
/* Of a write whose end nobody knows, nothing, a beginning, or scattered blocks become durable. */
void sim_file_tear(struct sim_file *file, uint64_t offset, const struct bytes *data, struct random *random);
/* The same, but all of it is read until the power goes. `dirty`: a later sync writes it. */
void sim_file_cache(struct sim_file *file, uint64_t offset, const struct bytes *data, bool dirty,
                    struct random *random);
/* What is not durable is gone. */
void sim_file_lose_cache(struct sim_file *file);

/* -- steps.c -- */
void sim_step(struct sim_world_node *node, enum step step);
/* Those that a write to a file of its disk is, which begins. */
void sim_step_write(struct sim_world_node *node, struct sim_file *file, const struct iovec *vectors,
                    size_t vector_count);

/* -- durability.c -- */
/* Before `node->log` has taken it in. */
void sim_durability_write_begins(struct sim_world_node *node, const struct raft_write *write);
void sim_durability_write_ends(struct sim_world_node *node);
void sim_durability_send(struct sim_world_node *node, const void *frame, size_t size);
void sim_durability_crash(struct sim_world_node *node);

/* -- shared_store.c; without a shared store all of these do nothing -- */
void sim_shared_open(struct sim_world *world);
void sim_shared_crash(struct sim_world_node *node);
bool sim_shared_refuse_first(struct sim_world_node *node); /* as sim_disk_refuse_first() */
void sim_shared_free(struct sim_world *world);

/* -- zookeeper.c -- */
void sim_zookeeper_open(struct sim_world *world);
/* Before the events that are left are undone, and after. */
void sim_zookeeper_stop(struct sim_world *world);
void sim_zookeeper_free(struct sim_world *world);

/* -- store.c -- */
void sim_rows_open(struct sim_world_node *node);
void sim_rows_crash(struct sim_world_node *node, bool orderly);
void sim_rows_lose_power(struct sim_world_node *node);
void sim_rows_have_room(struct sim_world_node *node);
void sim_rows_wipe(struct sim_world_node *node);
void sim_rows_free(struct sim_world_node *node);

#endif
