/* stack.c: the stack model, with push and pop. A pop returns null, or fails with "empty", if the stack is
 * empty.
 *
 * The search handles only what collections/stack.c cannot decide: histories in which some values are pushed
 * twice. Two facts prune it. An item cannot be on top of an item whose pop completed before its own pop
 * began. And an item whose push never completed can be assumed to be pushed just before its pop, if at all:
 * the calls in between are equally valid without it. */
#include "checker/objects/explain/explain.h"
#include "checker/objects/models/takers.h"

enum { PUSH = PUT_IN, POP = TAKE_OUT };

struct pile {
  struct hash sum; /* Sum of the hashes of the items with their positions */
  uint64_t height;
  struct {
    uint32_t item;
    /* The earliest completion event among the pops of this item and the items below it. Only pops that
     * find_takers() identified count. */
    uint32_t soonest;
  } items[];
};

static size_t prepare(struct object_calls *part) {
  return sizeof(struct pile) + find_takers(part) * sizeof(((struct pile *)NULL)->items[0]);
}

static bool is_of_use(const struct call *call, const struct call *other) {
  if (other->function == POP)
    return true;
  return call->function == PUSH ? other->complete != NO_EVENT : other->watched && call->slot == other->slot;
}

static bool push(struct object_state *state, struct pile *pile, const struct call *call) {
  const uint32_t below = pile->height > 0 ? pile->items[pile->height - 1].soonest : NO_EVENT;
  if (call->taker.invoke > below)
    return false;
  state_change(state, pile, sizeof *pile);
  state_change(state, &pile->items[pile->height], sizeof pile->items[0]);
  pile->sum = hash_sum(pile->sum, hash_pair(call->slot, pile->height));
  pile->items[pile->height].item = call->slot;
  pile->items[pile->height++].soonest = call->taker.complete < below ? call->taker.complete : below;
  return true;
}

static bool pop(struct object_state *state, struct pile *pile) {
  state_change(state, pile, sizeof *pile);
  pile->height--;
  pile->sum = hash_difference(pile->sum, hash_pair(pile->items[pile->height].item, pile->height));
  return true;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct pile *pile = state->memory;
  const bool empty = pile->height == 0;
  if (call->function == PUSH)
    return call->outcome == OUTCOME_FAIL || push(state, pile, call);
  if (call->outcome == OUTCOME_INFO)
    return empty || pop(state, pile);
  if (call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL)
    return empty;
  return !empty && pile->items[pile->height - 1].item == call->output.atom && pop(state, pile);
}

const struct object_model stack_model = {
    .entry = &model_table[MODEL_STACK],
    .contents = CONTENTS_LIST,
    .filling = PUSH,
    .decode = find_missing_item,
    .find_seen = find_taken,
    .prepare = prepare,
    .compared = sizeof(struct pile),
    .decide = decide_stack,
    .is_of_use = is_of_use,
    .apply = apply,
    .explain = explain_queue,
};
