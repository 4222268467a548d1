/* unordered_queue.c: a queue whose items may be dequeued in any order. It has the same functions as queue.c.
 *
 * Only a call that finds the queue empty depends on more than one value. So an enqueue helps only a dequeue
 * of the same value, and a removal helps only a concurrent call that finds the queue empty. (So does the
 * enqueue of an item that a drain removes before other items.) The search handles only what
 * collections/queue.c cannot decide. */
#include "checker/objects/explain/explain.h"
#include "checker/objects/models/takers.h"

#include <stdlib.h>

enum { ENQUEUE = PUT_IN, DEQUEUE = TAKE_OUT };

struct bag {
  struct hash sum; /* Sum of the hashes of the queued values */
  uint32_t size;
  uint32_t drains; /* Number of running drains with unreported items; each may remove any item at any time */
  uint32_t waiting[]; /* For each slot: the number of queued copies of that value */
};

static bool finds_empty(const struct call *call) {
  return (call->function == DRAIN && call->outcome == OUTCOME_OK) ||
         (call->function == DEQUEUE && call->outcome != OUTCOME_INFO &&
          (call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL));
}

/* Marks the calls that complete while a call that finds the queue empty is pending. */
static void find_watched(struct object_calls *part) {
  struct {
    uint32_t invoke, last; /* `last` is the latest completion up to this entry */
  } *watches = xmalloc((part->count + (size_t)1) * sizeof *watches);
  uint32_t count = 0;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (!finds_empty(call))
      continue;
    watches[count].invoke = call->invoke;
    watches[count].last =
        count > 0 && watches[count - 1].last > call->complete ? watches[count - 1].last : call->complete;
    count++;
  }
  for (uint32_t i = 0; i < part->count; i++) {
    struct call *call = &part->calls[i];
    const uint32_t begun = COUNT_WHILE(j, count, watches[j].invoke < call->complete);
    call->watched = begun > 0 && watches[begun - 1].last >= call->complete;
  }
  free(watches);
}

/* Returns true if the next call belongs to the same drain, and so must wait for this one. */
static bool has_next(const struct object_calls *part, const struct call *call) {
  return call + 1 < part->calls + part->count && call[1].operation == call->operation;
}

static size_t prepare(struct object_calls *part) {
  struct call **sorted = sort_by_item(part);
  uint32_t slots = 0;
  bool silent = false; /* True if a completed drain did not report its items, and so may have removed any */
  for (uint32_t i = 0; i < part->count; i++)
    silent |= part->calls[i].function == DRAIN && part->calls[i].outcome == OUTCOME_OK;
  for (uint32_t first = 0, end; first < part->count; first = end, slots++) {
    bool leads = silent;
    for (end = first; end < part->count && item_of(sorted[end]) == item_of(sorted[first]); end++) {
      sorted[end]->slot = slots;
      leads |= sorted[end]->function == DEQUEUE && has_next(part, sorted[end]);
    }
    for (uint32_t i = first; i < end; i++)
      sorted[i]->leads = leads;
  }
  free(sorted);
  find_watched(part);
  return sizeof(struct bag) + slots * sizeof(uint32_t);
}

static bool is_of_use(const struct call *call, const struct call *other) {
  if (other->function != ENQUEUE)
    return call->watched;
  return (call->watched && other->leads) ||
         (call->function == DEQUEUE && call->slot == other->slot && call->outcome == OUTCOME_OK);
}

static void move(struct object_state *state, struct bag *bag, uint32_t slot, bool in) {
  const struct hash hash = hash_pair(slot, 1);
  state_change(state, bag, sizeof *bag);
  state_change(state, &bag->waiting[slot], sizeof bag->waiting[slot]);
  bag->sum = in ? hash_sum(bag->sum, hash) : hash_difference(bag->sum, hash);
  bag->size += in ? 1 : UINT32_MAX;
  bag->waiting[slot] += in ? 1 : UINT32_MAX;
}

/* Removes an arbitrary item. The choice does not matter, because an empty result needs them all removed. */
static void take_any(struct object_state *state, struct bag *bag) {
  uint32_t slot = 0;
  while (bag->waiting[slot] == 0)
    slot++;
  move(state, bag, slot, false);
}

static void count_drains(struct object_state *state, struct bag *bag, uint32_t more) {
  state_change(state, &bag->drains, sizeof bag->drains);
  bag->drains += more;
}

static bool apply_empty(struct object_state *state, struct bag *bag, const struct call *call) {
  while (bag->drains > 0 && bag->size > 0)
    take_any(state, bag);
  if (call->function == DRAIN)
    count_drains(state, bag, UINT32_MAX);
  return bag->size == 0;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct bag *bag = state->memory;
  if (finds_empty(call))
    return apply_empty(state, bag, call);
  if (call->function == ENQUEUE) {
    if (call->outcome != OUTCOME_FAIL)
      move(state, bag, call->slot, true);
  } else if (call->function == DRAIN) {
    count_drains(state, bag, 1);
  } else if (call->outcome == OUTCOME_INFO) {
    if (bag->size > 0)
      take_any(state, bag);
  } else if (bag->waiting[call->slot] == 0) {
    return false;
  } else {
    move(state, bag, call->slot, false);
  }
  return true;
}

const struct object_model unordered_queue_model = {
    .entry = &model_table[MODEL_UNORDERED_QUEUE],
    .drain = DRAIN,
    .drained = DEQUEUE,
    .contents = CONTENTS_LIST,
    .filling = ENQUEUE,
    .decode = find_missing_item,
    .find_seen = find_taken,
    .prepare = prepare,
    .compared = sizeof(struct bag),
    .decide = decide_unordered_queue,
    .is_of_use = is_of_use,
    .apply = apply,
    .explain = explain_queue,
};
