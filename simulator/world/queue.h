/* queue.h: what will happen, in the order of time and then of scheduling; and the memory events live in.
 *
 * An event is a member of whatever it is about (a timer, a frame, a disk): nothing is allocated to schedule
 * it, and moving or cancelling it leaves nothing dead behind.
 *
 *     [ at 9 s ][ at 300 ms ] … [ at 7 ns, 2nd ][ at 7 ns, 1st ][ at 5 ns ] ──▶ the next event
 *
 * The queue is an array in order. Some forty events wait, and most new ones (turns, frames) come before all
 * but a few of them: moving those few aside costs a fraction of what a heap does.
 */
#ifndef ASSAY_SIMULATOR_WORLD_QUEUE_H
#define ASSAY_SIMULATOR_WORLD_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/base.h"

struct sim_world_node;
struct sim_event;

enum sim_event_kind {
  EVENT_OUTSIDE, /* sim_at() */
  EVENT_RESUME,  /* the end of a pause */
  EVENT_TIMER,
  EVENT_TURN, /* deferred calls */
  EVENT_FRAME,
  EVENT_MESSAGE, /* of a client */
  EVENT_DISK,
  EVENT_STORE
};

/* Events that wait for something else than a time, in order. */
struct event_list {
  struct sim_event *first, *last;
};

struct sim_event {
  /* `happens` is false when the world, or the life of the node it belongs to, ends before: it only frees what
   * it owns then. The event is in no queue while it runs. */
  void (*run)(struct sim_event *event, bool happens);
  struct sim_world_node *node; /* whose pause puts it off, whose death undoes it; NULL: nobody's */
  uint64_t life;               /* of the node; 0: any */
  struct event_list *list;     /* it waits in, or NULL */
  struct sim_event *previous, *next;
  int64_t at_ns; /* while it is queued */
  bool queued;
  enum sim_event_kind kind;
};

struct queued {
  int64_t at_ns;
  struct sim_event *event;
};

struct queue {
  struct queued *items; /* the next one last */
  size_t count, capacity;
};

/* Schedules an event that is in no list, or moves one that is scheduled; it comes after others of that time.
 */
void queue_set(struct queue *queue, struct sim_event *event, int64_t at_ns);
void queue_remove(struct queue *queue, struct sim_event *event);
/* The event that is next; NULL: there is none. */
static inline struct sim_event *queue_next(const struct queue *queue) {
  return queue->count > 0 ? queue->items[queue->count - 1].event : NULL;
}
/* Removes that one, which must be there. */
static inline void queue_remove_next(struct queue *queue) {
  assert(queue->count > 0);
  queue->items[--queue->count].event->queued = false;
}
void queue_free(struct queue *queue);

void list_append(struct event_list *list, struct sim_event *event);
void list_remove(struct sim_event *event);
/* Moves all to the end of another list. */
void list_move(struct event_list *from, struct event_list *to);

/* -- memory by size class: what comes and goes with every event -- */
#define POOL_CLASSES 8 /* 64 bytes … 8 KiB; larger blocks come from malloc */
#define POOL_SMALLEST_BITS 6

struct pool_block {
  struct pool_block *next;
};

struct memory_pool {
  struct pool_block *free[POOL_CLASSES];
};

static inline size_t pool_class(size_t size) {
  const size_t last = (size - 1) | (((size_t)1 << POOL_SMALLEST_BITS) - 1);
  return (size_t)(64 - __builtin_clzll(last)) - POOL_SMALLEST_BITS;
}

/* `size` > 0. Not cleared. */
static inline void *pool_take(struct memory_pool *pool, size_t size) {
  const size_t class = pool_class(size);
  if (class >= POOL_CLASSES)
    return xmalloc(size);
  struct pool_block *block = pool->free[class];
  if (!block)
    return xmalloc((size_t)1 << (class + POOL_SMALLEST_BITS));
  pool->free[class] = block->next;
  return block;
}

/* `size` is what it was taken with. */
static inline void pool_give(struct memory_pool *pool, void *memory, size_t size) {
  const size_t class = pool_class(size);
  if (class >= POOL_CLASSES) {
    free(memory);
    return;
  }
  struct pool_block *block = memory;
  block->next = pool->free[class];
  pool->free[class] = block;
}

void pool_free(struct memory_pool *pool);

#endif
