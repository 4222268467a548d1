/* queue.c: the FIFO queue model. A dequeue returns null, or fails with "empty", if the queue is empty. A
 * drain dequeues until the queue is empty.
 *
 * The search handles only what collections/queue.c cannot decide: histories in which some values are enqueued
 * twice. Two facts prune it. An item that is enqueued once and dequeued once cannot be queued after an item
 * whose dequeue began after its own had ended. And items that no dequeue is known to have removed are
 * interchangeable. So the search skips orders of concurrent enqueues that are equivalent or cannot
 * succeed. */
#include "checker/objects/explain/explain.h"
#include "checker/objects/models/takers.h"

#include <stdlib.h>

enum { ENQUEUE = PUT_IN, DEQUEUE = TAKE_OUT };

/* The state of a queue. Items are stored in enqueue order, and a position is never reused. */
struct queue_content {
  struct hash sum; /* Sum of the hashes of the queued items with their positions */
  uint32_t head, tail;
  uint64_t latest; /* The latest invocation event among the known dequeues of the items enqueued so far */
  uint64_t drains; /* Number of running drains with unreported items; each may remove the head at any time */
  /* Index in dequeue_times.completions of the first dequeue whose item is not enqueued yet */
  uint64_t missing;
  uint32_t items[];
};

/* The completions of the dequeues whose item was enqueued once and dequeued once, in ascending order. */
struct dequeue_times {
  uint32_t puts;          /* Total number of enqueues */
  uint32_t completions[]; /* Event numbers; ends with NO_EVENT */
};

static int compare_takers(const void *a, const void *b) {
  const struct call *x = *(struct call *const *)a, *y = *(struct call *const *)b;
  return COMPARE(x->taker.complete, y->taker.complete);
}

static size_t prepare(struct object_calls *part) {
  const uint32_t puts = find_takers(part);
  struct dequeue_times *dequeue_times =
      xmalloc(sizeof *dequeue_times + (puts + (size_t)1) * sizeof(uint32_t));
  struct call **sorted = xmalloc((puts + (size_t)1) * sizeof *sorted);
  uint32_t count = 0;
  for (uint32_t i = 0; i < part->count; i++)
    if (part->calls[i].function == ENQUEUE && part->calls[i].taker.complete != NO_EVENT)
      sorted[count++] = &part->calls[i];
  qsort(sorted, count, sizeof(struct call *), compare_takers);
  for (uint32_t i = 0; i < count; i++) {
    sorted[i]->taker.rank = i;
    dequeue_times->completions[i] = sorted[i]->taker.complete;
  }
  dequeue_times->completions[count] = NO_EVENT;
  dequeue_times->puts = puts;
  free(sorted);
  part->knowledge = dequeue_times;
  return sizeof(struct queue_content) + puts * (sizeof(uint32_t) + sizeof(bool));
}

static void forget(struct object_calls *part) {
  free(part->knowledge);
  part->knowledge = NULL;
}

/* An enqueue of unknown outcome can be omitted if its item was never dequeued. The only enqueue that a
 * dequeue needs before it is that of its own item. */
static bool is_of_use(const struct call *call, const struct call *other) {
  if (other->function != ENQUEUE)
    return true;
  if (call->function == DEQUEUE)
    return other->watched && call->slot == other->slot;
  return other->watched || other->complete != NO_EVENT;
}

static void mark_enqueued(struct object_state *state, struct queue_content *queue, uint32_t rank) {
  const struct dequeue_times *dequeue_times = state->knowledge;
  bool *put = (bool *)(queue->items + dequeue_times->puts);
  state_change(state, &put[rank], sizeof *put);
  put[rank] = true;
  while (dequeue_times->completions[queue->missing] != NO_EVENT && put[queue->missing])
    queue->missing++;
}

/* Enqueues an item. Returns false if that contradicts the known dequeues, for example if an item that was
 * dequeued before this item's dequeue began is not enqueued yet. */
static bool enqueue(struct object_state *state, struct queue_content *queue, const struct call *call) {
  const struct dequeue_times *dequeue_times = state->knowledge;
  if (call->taker.complete < queue->latest || dequeue_times->completions[queue->missing] < call->taker.invoke)
    return false;
  state_change(state, queue, sizeof *queue);
  if (call->taker.invoke > queue->latest)
    queue->latest = call->taker.invoke;
  if (call->taker.complete != NO_EVENT)
    mark_enqueued(state, queue, call->taker.rank);
  queue->sum = hash_sum(queue->sum, hash_pair(call->slot, queue->tail));
  queue->items[queue->tail++] =
      call->slot; /* Entries past the tail are ignored, so this write needs no undo. */
  return true;
}

static bool dequeue(struct object_state *state, struct queue_content *queue) {
  state_change(state, queue, sizeof *queue);
  queue->sum = hash_difference(queue->sum, hash_pair(queue->items[queue->head], queue->head));
  queue->head++;
  return true;
}

static void count_drains(struct object_state *state, struct queue_content *queue, uint64_t more) {
  state_change(state, &queue->drains, sizeof queue->drains);
  queue->drains += more;
}

/* Lets a running drain empty the queue. Returns false if items remain because no drain is running. */
static bool take_all(struct object_state *state, struct queue_content *queue) {
  while (queue->drains > 0 && queue->head < queue->tail)
    dequeue(state, queue);
  return queue->head == queue->tail;
}

static bool drain(struct object_state *state, struct queue_content *queue, const struct call *call) {
  if (call->outcome == OUTCOME_OK && !take_all(state, queue))
    return false;
  count_drains(state, queue, call->outcome == OUTCOME_OK ? UINT64_MAX : 1);
  return true;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct queue_content *queue = state->memory;
  if (call->function == ENQUEUE)
    return call->outcome == OUTCOME_FAIL || enqueue(state, queue, call);
  if (call->function == DRAIN)
    return drain(state, queue, call);
  if (call->outcome == OUTCOME_INFO)
    return queue->head == queue->tail || dequeue(state, queue);
  if (call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL)
    return take_all(state, queue);
  while (queue->drains > 0 && queue->head < queue->tail && queue->items[queue->head] != call->output.atom)
    dequeue(state, queue);
  return queue->head < queue->tail && queue->items[queue->head] == call->output.atom && dequeue(state, queue);
}

const struct object_model queue_model = {
    .entry = &model_table[MODEL_QUEUE],
    .drain = DRAIN,
    .drained = DEQUEUE,
    .contents = CONTENTS_LIST,
    .filling = ENQUEUE,
    .find_seen = find_taken,
    .decode = find_missing_item,
    .prepare = prepare,
    .forget = forget,
    .compared = sizeof(struct queue_content),
    .decide = decide_queue,
    .is_of_use = is_of_use,
    .apply = apply,
    .explain = explain_queue,
};
