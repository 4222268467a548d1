/* queue.c: builds a linearization of a queue's calls, value by value in dequeue order.
 *
 * The horizon is the last possible moment of the most urgent unplaced enqueue. The algorithm is greedy and
 * never backtracks:
 *
 *   1. A call that finds the queue empty is placed now, unless that is after the horizon. All unplaced
 *      enqueues can wait until then.
 *   2. Otherwise the value that can be dequeued first is dequeued. In a FIFO queue, only a value whose
 *      enqueue has begun by the horizon is eligible.
 *   3. Leftovers are interchangeable, and so are blind takes. So the only candidate among them is the
 *      leftover that sets the horizon, paired with the blind take that began first. */
#include <stdlib.h>

#include "base/containers/heap.h"
#include "checker/objects/collections/pairs.h"

struct queue_walk {
  const struct pairs *pairs;
  const struct window *windows;
  bool is_fifo;
  uint32_t *limits;   /* For each enqueue: the last moment at which it can take effect */
  uint32_t *enqueues; /* The enqueues, sorted by `limits`; must be freed */
  uint32_t enqueue_count;
  struct heap takes, empties; /* Candidates for the next call, keyed by earliest moment */
  bool *is_placed;
  struct placement *placements;
  uint32_t placement_count;
  uint32_t entered; /* Earliest moment at which the next enqueue can be placed */
  uint32_t now;     /* Earliest moment at which the next dequeue can be placed */
  /* Cursors. `urgent` is the index in `enqueues` of the first unplaced enqueue. `due` is the moment at which
   * the next unplaced dequeue with a known outcome completes. `blind` and `drain` are the call indices of the
   * next blind take and the next drain. */
  uint32_t urgent, due, blind, drain;
  uint32_t begun;     /* Only a value whose enqueue has a call index below this may be dequeued next */
  uint32_t leftovers; /* Number of unplaced leftovers */
  /* True if the end of a drain was placed while leftovers were unplaced. The drain might have removed them,
   * so a dead end is then inconclusive. */
  bool is_unsure;
};

/* Returns true if `call` belongs to the same drain as the previous call, and so must take effect after it. */
static bool follows(const struct queue_walk *walk, uint32_t call) {
  const struct object_calls *part = walk->pairs->part;
  return call > part->given && call < part->count &&
         part->calls[call - 1].operation == part->calls[call].operation;
}

static bool takes_next(const struct queue_walk *walk, uint32_t call) {
  return follows(walk, call) && walk->pairs->role[call] == PAIR_TAKE;
}

/* Computes and sorts the enqueues' limits. A value must be enqueued before it is dequeued, and before any
 * value that the same drain removed after it. */
static void list_enqueues(struct queue_walk *walk) {
  const struct pairs *pairs = walk->pairs;
  uint32_t next_limit = NO_MOMENT;
  for (uint32_t call = pairs->part->count; call-- > 0;) {
    uint32_t put = call, last = walk->windows[call].last;
    if (pairs->role[call] == PAIR_TAKE) {
      put = pairs->partners[call];
      last = earlier_of(last, walk->windows[put].last);
      last = next_limit = walk->is_fifo && takes_next(walk, call + 1) ? earlier_of(last, next_limit) : last;
    } else if (pairs->role[call] == PAIR_LEFTOVER) {
      walk->leftovers++;
    } else {
      continue;
    }
    walk->limits[put] = last;
    /* `placements` serves as scratch space for sorting here. */
    walk->placements[walk->enqueue_count++] = (struct placement){last, put};
  }
  walk->enqueues = placements_merge(walk->placements, walk->enqueue_count, pairs->moments.end);
}

static void place(struct queue_walk *walk, uint32_t call, uint32_t moment) {
  walk->is_placed[call] = true;
  walk->placements[walk->placement_count++] = (struct placement){moment, call};
}

/* Returns the first moment at which the take can remove its value. */
static uint32_t first_exit(const struct queue_walk *walk, uint32_t take) {
  return later_of(walk->windows[take].first, walk->windows[walk->pairs->partners[take]].first);
}

/* Makes the call a candidate, unless it must wait for another call. */
static void offer(struct queue_walk *walk, uint32_t call) {
  const struct pairs *pairs = walk->pairs;
  if (follows(walk, call) && pairs->role[call - 1] == PAIR_TAKE && !walk->is_placed[call - 1])
    return;
  if (pairs->role[call] == PAIR_EMPTY)
    heap_add(&walk->empties, walk->windows[call].first, call);
  else if (pairs->role[call] == PAIR_TAKE && pairs->partners[call] < walk->begun)
    heap_add(&walk->takes, first_exit(walk, call), call);
}

/* Advances the cursors past the placed calls, and returns the horizon. */
static uint32_t look_ahead(struct queue_walk *walk) {
  const struct pairs *pairs = walk->pairs;
  while (walk->urgent < walk->enqueue_count && walk->is_placed[walk->enqueues[walk->urgent]])
    walk->urgent++;
  for (; walk->due < pairs->moments.end; walk->due++) {
    const uint32_t call = pairs->moments.due[walk->due];
    if (!walk->is_placed[call] && (pairs->role[call] == PAIR_TAKE || pairs->role[call] == PAIR_EMPTY))
      break;
  }
  const uint32_t horizon =
      walk->urgent < walk->enqueue_count ? walk->limits[walk->enqueues[walk->urgent]] : NO_MOMENT;
  while (walk->begun < pairs->part->count && (!walk->is_fifo || walk->windows[walk->begun].first <= horizon))
    if (pairs->role[walk->begun++] == PAIR_PUT)
      offer(walk, pairs->partners[walk->begun - 1]);
  return horizon;
}

static void enqueue(struct queue_walk *walk, uint32_t put) {
  const uint32_t moment = later_of(walk->entered, walk->windows[put].first);
  place(walk, put, moment);
  walk->entered = walk->is_fifo ? moment : walk->entered;
}

static void place_empty(struct queue_walk *walk) {
  const struct pairs *pairs = walk->pairs;
  const uint32_t call = heap_take(&walk->empties);
  walk->entered = walk->now = later_of(walk->now, walk->windows[call].first);
  place(walk, call, walk->now);
  walk->is_unsure |= pairs->part->calls[call].function == DRAIN && walk->leftovers > 0;
  while (follows(walk, walk->drain + 1) && walk->is_placed[walk->drain + 1])
    walk->drain = pairs_next(pairs, walk->drain + 1, PAIR_DRAIN);
}

static void take_known(struct queue_walk *walk) {
  const uint32_t take = heap_take(&walk->takes);
  enqueue(walk, walk->pairs->partners[take]);
  place(walk, take, walk->now);
  if (follows(walk, take + 1))
    offer(walk, take + 1);
}

/* Returns the first moment from now on at which `call` can remove the leftover `put`. Returns NO_MOMENT if
 * there is no such call or `put` is not a leftover. */
static uint32_t first_chance(const struct queue_walk *walk, uint32_t call, uint32_t put) {
  if (call == walk->pairs->part->count || walk->pairs->role[put] != PAIR_LEFTOVER)
    return NO_MOMENT;
  return later_of(walk->now, later_of(walk->windows[call].first, walk->windows[put].first));
}

/* Dequeues the next value. Returns false if that happens too late for the call that completes next. */
static bool take_next(struct queue_walk *walk) {
  const uint32_t take = heap_first(&walk->takes), put = walk->enqueues[walk->urgent];
  const uint32_t known = take == NONE ? NO_MOMENT : later_of(walk->now, first_exit(walk, take)),
                 drained = first_chance(walk, walk->drain, put), blind = first_chance(walk, walk->blind, put);
  walk->now = earlier_of(known, earlier_of(drained, blind));
  if (walk->now > walk->due)
    return false;
  if (walk->now == known) {
    take_known(walk);
    return true;
  }
  enqueue(walk, put);
  walk->leftovers--;
  if (walk->now < drained) {
    place(walk, walk->blind, walk->now);
    walk->blind = pairs_next(walk->pairs, walk->blind + 1, PAIR_BLIND);
  }
  return true;
}

static bool walk_through(struct queue_walk *walk) {
  const struct pairs *pairs = walk->pairs;
  for (uint32_t call = 0; call < pairs->part->count; call++)
    if (pairs->role[call] == PAIR_DRAIN)
      place(walk, call, walk->windows[call].first);
    else if (pairs->role[call] == PAIR_EMPTY)
      offer(walk, call);
  for (uint32_t horizon = look_ahead(walk); walk->due < pairs->moments.end; horizon = look_ahead(walk)) {
    const uint32_t empty = heap_first(&walk->empties);
    if (empty != NONE && later_of(walk->now, walk->windows[empty].first) <= horizon)
      place_empty(walk);
    else if (!take_next(walk))
      return false;
  }
  for (uint32_t i = walk->urgent; i < walk->enqueue_count; i++)
    if (!walk->is_placed[walk->enqueues[i]])
      enqueue(walk, walk->enqueues[i]);
  return true;
}

static enum order_end arrange(const struct pairs *pairs, bool is_fifo, struct order *order) {
  const uint32_t count = pairs->part->count;
  struct region memory = {0};
  struct queue_walk walk = {.pairs = pairs,
                            .windows = pairs->moments.windows,
                            .is_fifo = is_fifo,
                            .limits = region_take(&memory, count * sizeof *walk.limits),
                            .is_placed = region_take(&memory, count * sizeof *walk.is_placed),
                            .placements = xmalloc((count + (size_t)1) * sizeof *walk.placements),
                            .due = 1,
                            .blind = pairs_next(pairs, 0, PAIR_BLIND),
                            .drain = pairs_next(pairs, 0, PAIR_DRAIN)};
  list_enqueues(&walk);
  const bool found = walk_through(&walk);
  free(walk.enqueues);
  free(walk.takes.entries);
  free(walk.empties.entries);
  region_free(&memory);
  *order = found ? order_of_placements(pairs->part, walk.placements, walk.placement_count, pairs->moments.end)
                 : (struct order){.stuck = pairs->moments.due[walk.due]};
  free(walk.placements);
  if (found)
    return ORDER_FOUND;
  return walk.is_unsure ? ORDER_BUDGET : ORDER_NONE;
}

static enum order_end arrange_fifo(const struct pairs *pairs, struct order_budget *budget,
                                   struct order *order) {
  (void)budget;
  return arrange(pairs, true, order);
}

static enum order_end arrange_unordered(const struct pairs *pairs, struct order_budget *budget,
                                        struct order *order) {
  (void)budget;
  return arrange(pairs, false, order);
}

bool decide_queue(struct object_calls *part, struct order_budget *budget, struct order *order) {
  return pairs_decide(part, (struct pairs_method){false, arrange_fifo, pairs_align}, budget, order);
}

bool decide_unordered_queue(struct object_calls *part, struct order_budget *budget, struct order *order) {
  return pairs_decide(part, (struct pairs_method){false, arrange_unordered}, budget, order);
}
