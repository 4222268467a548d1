/* queue.c: first in, first out: enqueue and dequeue, which answers null (or fails, "empty") when nothing is
 * there; drain dequeues until nothing is there.
 *
 * The search gets what collections/queue.c leaves undecided: histories in which some values are put in twice.
 * Where an item is put in once and taken out once, its dequeue says when: it cannot stand behind an item
 * whose dequeue began after its own had ended. And items that no dequeue is known to have taken out are all
 * the same. So concurrent enqueues are not tried in orders that differ in nothing, or that nothing can
 * follow. */
#include "checker/objects/explain/explain.h"
#include "checker/objects/models/takers.h"

#include <stdlib.h>

enum { ENQUEUE = PUT_IN, DEQUEUE = TAKE_OUT };

static const struct function functions[] = {
    {"enqueue", EFFECT_BLIND}, {"dequeue", EFFECT_ANY}, {"drain", EFFECT_ANY}, {0}};

/* Items stand in the order in which they came; a place that was left is not used again. */
struct queue_content {
  struct hash sum; /* of the items that wait, each with its place */
  uint32_t head, tail;
  uint64_t latest;  /* event: when the last of all dequeues of what was ever put in began, of those known */
  uint64_t drains;  /* that are not over, and do not tell what they take: at any time whatever is first */
  uint64_t missing; /* of the leavings, the first that was not put in yet */
  uint32_t items[];
};

/* The enqueues of what somebody is known to have taken out, by when that was answered: the sooner, the
 * earlier. */
struct leavings {
  uint32_t puts;       /* all enqueues */
  uint32_t answered[]; /* events; ends with NO_EVENT */
};

static int compare_takers(const void *a, const void *b) {
  const struct call *x = *(struct call *const *)a, *y = *(struct call *const *)b;
  return COMPARE(x->taker.complete, y->taker.complete);
}

static size_t prepare(struct object_calls *part) {
  const uint32_t puts = find_takers(part);
  struct leavings *leavings = xmalloc(sizeof *leavings + (puts + (size_t)1) * sizeof(uint32_t));
  struct call **sorted = xmalloc((puts + (size_t)1) * sizeof *sorted);
  uint32_t count = 0;
  for (uint32_t i = 0; i < part->count; i++)
    if (part->calls[i].function == ENQUEUE && part->calls[i].taker.complete != NO_EVENT)
      sorted[count++] = &part->calls[i];
  qsort(sorted, count, sizeof(struct call *), compare_takers);
  for (uint32_t i = 0; i < count; i++) {
    sorted[i]->rank = i;
    leavings->answered[i] = sorted[i]->taker.complete;
  }
  leavings->answered[count] = NO_EVENT;
  leavings->puts = puts;
  free(sorted);
  part->knowledge = leavings;
  return sizeof(struct queue_content) + puts * (sizeof(uint32_t) + sizeof(bool));
}

static void forget(struct object_calls *part) {
  free(part->knowledge);
  part->knowledge = NULL;
}

/* What nobody took out need not have been put in, if its outcome is unknown. And before an item is taken out
 * only itself must come in. */
static bool is_of_use(const struct call *call, const struct call *other) {
  if (other->function != ENQUEUE)
    return true;
  if (call->function == DEQUEUE)
    return other->watched && call->slot == other->slot;
  return other->watched || other->complete != NO_EVENT;
}

static void strike_off(struct object_state *state, struct queue_content *line, uint32_t rank) {
  const struct leavings *leavings = state->knowledge;
  bool *put = (bool *)(line->items + leavings->puts);
  state_change(state, &put[rank], sizeof *put);
  put[rank] = true;
  while (leavings->answered[line->missing] != NO_EVENT && put[line->missing])
    line->missing++;
}

/* False, too, when what left before this item was asked for is not there yet. */
static bool enqueue(struct object_state *state, struct queue_content *line, const struct call *call) {
  const struct leavings *leavings = state->knowledge;
  if (call->taker.complete < line->latest || leavings->answered[line->missing] < call->taker.invoke)
    return false;
  state_change(state, line, sizeof *line);
  if (call->taker.invoke > line->latest)
    line->latest = call->taker.invoke;
  if (call->taker.complete != NO_EVENT)
    strike_off(state, line, call->rank);
  line->sum = hash_sum(line->sum, hash_pair(call->slot, line->tail));
  line->items[line->tail++] =
      call->slot; /* what stands behind the tail means nothing: no need to take it back */
  return true;
}

static bool dequeue(struct object_state *state, struct queue_content *line) {
  state_change(state, line, sizeof *line);
  line->sum = hash_difference(line->sum, hash_pair(line->items[line->head], line->head));
  line->head++;
  return true;
}

static void count_drains(struct object_state *state, struct queue_content *line, uint64_t more) {
  state_change(state, &line->drains, sizeof line->drains);
  line->drains += more;
}

/* False when somebody else would have to. */
static bool take_all(struct object_state *state, struct queue_content *line) {
  while (line->drains > 0 && line->head < line->tail)
    dequeue(state, line);
  return line->head == line->tail;
}

static bool drain(struct object_state *state, struct queue_content *line, const struct call *call) {
  if (call->outcome == OUTCOME_OK && !take_all(state, line))
    return false;
  count_drains(state, line, call->outcome == OUTCOME_OK ? UINT64_MAX : 1);
  return true;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct queue_content *line = state->memory;
  if (call->function == ENQUEUE)
    return call->outcome == OUTCOME_FAIL || enqueue(state, line, call);
  if (call->function == DRAIN)
    return drain(state, line, call);
  if (call->outcome == OUTCOME_INFO)
    return line->head == line->tail || dequeue(state, line);
  if (call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL)
    return take_all(state, line);
  while (line->drains > 0 && line->head < line->tail && line->items[line->head] != call->output.atom)
    dequeue(state, line);
  return line->head < line->tail && line->items[line->head] == call->output.atom && dequeue(state, line);
}

const struct object_model queue_model = {
    .name = "queue",
    .functions = functions,
    .drain = DRAIN,
    .drained = DEQUEUE,
    .drain_is_odd = true,
    .contents = CONTENTS_LIST,
    .filling = ENQUEUE,
    .find_seen = find_taken,
    .refusal = "\"empty\"",
    .find_fault = find_missing_item,
    .prepare = prepare,
    .forget = forget,
    .compared = sizeof(struct queue_content),
    .decide = decide_queue,
    .is_of_use = is_of_use,
    .apply = apply,
    .explain = explain_queue,
};
