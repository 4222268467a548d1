#include "checker/objects/collections/narrow.h"

#include <stdlib.h>

#include "checker/objects/collections/collections.h"

/* State limit of one attempt, plus 4 for each call. An attempt that exceeds the limit is abandoned and drops
 * nothing. */
#define TRY_STATES 20000u
#define TRY_MEMORY (UINT64_C(64) << 20)

/* The state of the reduction. Calls are dropped in groups. A group is either a value, numbered by its atom,
 * or a read-only call, numbered by the atom count plus its index. */
struct narrowing {
  const struct object_model *model;
  const struct object_calls *part;
  struct narrowed left, trial;
  bool *is_gone, *is_listed; /* Indexed by group */
  uint32_t *list;            /* The groups that may be dropped */
  int64_t deadline_ns;
};

/* Returns the value that the call inserts, removes or queries, or NONE. */
static uint32_t value_of(const struct narrowing *narrowing, const struct call *call) {
  if (narrowing->model->entry->kind == OBJECT_SET)
    return call->function == SET_READ ? NONE : call->input.atom;
  if (call->function == PUT_IN)
    return call->input.atom;
  return call->outcome == OUTCOME_OK && call->output.atom != ATOM_NULL ? call->output.atom : NONE;
}

static bool is_read_only(const struct narrowing *narrowing, const struct call *call) {
  if (narrowing->model->entry->kind == OBJECT_SET)
    return call->function == SET_READ || call->function == SET_CONTAINS;
  return call->outcome != OUTCOME_INFO && value_of(narrowing, call) == NONE;
}

/* Returns the group of the call some->calls[at], or NONE if the call is always kept. */
static uint32_t group_of(const struct narrowing *narrowing, const struct narrowed *some, uint32_t at) {
  return is_read_only(narrowing, &some->calls[at]) ? narrowing->part->atoms->count + some->places[at]
                                                   : value_of(narrowing, &some->calls[at]);
}

static bool is_gone(const struct narrowing *narrowing, uint32_t group) {
  return group != NONE && narrowing->is_gone[group];
}

/* Copies the calls and items of `some` that are not dropped into `trial`. */
static void make_trial(struct narrowing *narrowing, const struct narrowed *some) {
  struct narrowed *trial = &narrowing->trial;
  uint32_t items = 0;
  trial->count = 0;
  for (uint32_t i = 0; i < some->count; i++) {
    struct call call = some->calls[i];
    if (is_gone(narrowing, group_of(narrowing, some, i)) || is_gone(narrowing, value_of(narrowing, &call)))
      continue;
    if (narrowing->model->entry->kind == OBJECT_SET && call.function == SET_READ) {
      const uint32_t first = items, *old = atoms_items(&some->atoms, call.output);
      for (uint32_t at = 0; at < atoms_length(&some->atoms, call.output); at++)
        if (!narrowing->is_gone[old[at]])
          trial->atoms.items[items++] = old[at];
      if (call.output.atom < trial->atoms.list_capacity)
        trial->atoms.lists[call.output.atom] = (struct item_range){first, items - first};
    }
    trial->calls[trial->count] = call;
    trial->places[trial->count++] = some->places[i];
  }
}

/* If the calls in `trial` provably have no linearization, makes them the remaining calls (`left`) and returns
 * true. */
static bool accept_trial(struct narrowing *narrowing) {
  const struct narrowed trial = narrowing->trial;
  struct object_calls part = {.calls = trial.calls,
                              .count = trial.count,
                              .given = COUNT_WHILE(i, trial.count, trial.places[i] < narrowing->part->given),
                              .atoms = &trial.atoms};
  struct order_budget budget = {.deadline_ns = INT64_MAX,
                                .memory_limit = TRY_MEMORY,
                                .state_limit = TRY_STATES + 4 * (uint64_t)trial.count};
  struct order order = {0};
  const bool has_none = narrowing->model->decide(&part, &budget, &order) && !order.calls;
  free(order.calls);
  if (has_none) {
    narrowing->trial = narrowing->left;
    narrowing->left = trial;
  }
  return has_none;
}

static uint32_t list_groups(void *context) {
  struct narrowing *narrowing = context;
  uint32_t count = 0;
  for (uint32_t i = 0; i < narrowing->left.count; i++) {
    const uint32_t group = group_of(narrowing, &narrowing->left, i);
    if (group != NONE && !narrowing->is_listed[group]) {
      narrowing->is_listed[group] = true;
      narrowing->list[count++] = group;
    }
  }
  for (uint32_t i = 0; i < count; i++)
    narrowing->is_listed[narrowing->list[i]] = false;
  return count;
}

static bool drop_groups(void *context, uint32_t first, uint32_t end) {
  struct narrowing *narrowing = context;
  if (time_running_ns() > narrowing->deadline_ns)
    return false;
  for (uint32_t i = first; i < end; i++)
    narrowing->is_gone[narrowing->list[i]] = true;
  make_trial(narrowing, &narrowing->left);
  const bool dropped = accept_trial(narrowing);
  for (uint32_t i = first; i < end; i++)
    narrowing->is_gone[narrowing->list[i]] = dropped;
  return dropped;
}

static struct narrowed allocate_calls(struct region *memory, const struct object_calls *part) {
  size_t items = 0;
  for (uint32_t i = 0; i < part->count; i++)
    items += atoms_length(part->atoms, part->calls[i].output);
  struct atoms atoms = *part->atoms;
  atoms.lists = region_take(memory, atoms.list_capacity * sizeof *atoms.lists);
  atoms.items = region_take(memory, items * sizeof *atoms.items);
  return (struct narrowed){.calls = region_take(memory, part->count * sizeof(struct call)),
                           .places = region_take(memory, part->count * sizeof(uint32_t)),
                           .atoms = atoms};
}

/* Starts with the values that were inserted exactly once. Returns false unless their calls provably have no
 * linearization. */
static bool begin(struct narrowing *narrowing, struct region *memory) {
  const struct object_calls *part = narrowing->part;
  const size_t groups = part->atoms->count + (size_t)part->count;
  uint32_t *puts = region_take(memory, part->atoms->count * sizeof *puts);
  narrowing->left = allocate_calls(memory, part);
  narrowing->trial = allocate_calls(memory, part);
  narrowing->is_gone = region_take(memory, groups * sizeof(bool));
  narrowing->is_listed = region_take(memory, groups * sizeof(bool));
  narrowing->list = region_take(memory, part->count * sizeof *narrowing->list);
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    narrowing->left.places[i] = i;
    puts[call->input.atom] += call->function == narrowing->model->filling && call->outcome != OUTCOME_FAIL;
  }
  for (uint32_t atom = 0; atom < part->atoms->count; atom++)
    narrowing->is_gone[atom] = puts[atom] != 1;
  make_trial(narrowing, &(struct narrowed){part->calls, narrowing->left.places, part->count, *part->atoms});
  return accept_trial(narrowing);
}

bool narrow_is_possible(const struct object_model *model, const struct object_calls *part) {
  struct region memory = {0};
  struct narrowed narrowed;
  const bool is_possible = narrow_down(model, part, 0, &memory, &narrowed);
  region_free(&memory);
  return is_possible;
}

/* Drops the calls that remove an unknown value. Such a call is kept only if some inserted value was never
 * returned and the call began before the last completion. */
static void drop_blind(struct narrowing *narrowing) {
  struct narrowed *left = &narrowing->left;
  uint32_t end = 0, kept = 0;
  bool has_leftover = false;
  for (uint32_t i = 0; i < left->count; i++) {
    if (value_of(narrowing, &left->calls[i]) != NONE && left->calls[i].function != PUT_IN)
      narrowing->is_listed[left->calls[i].output.atom] = true;
    if (left->calls[i].complete != NO_EVENT && left->calls[i].complete > end)
      end = left->calls[i].complete;
  }
  for (uint32_t i = 0; i < left->count; i++)
    has_leftover |= left->calls[i].function == PUT_IN && !narrowing->is_listed[left->calls[i].input.atom];
  for (uint32_t i = 0; i < left->count; i++)
    if (group_of(narrowing, left, i) != NONE || (has_leftover && left->calls[i].invoke < end)) {
      left->calls[kept] = left->calls[i];
      left->places[kept++] = left->places[i];
    }
  left->count = kept;
}

bool narrow_down(const struct object_model *model, const struct object_calls *part, int64_t deadline_ns,
                 struct region *memory, struct narrowed *narrowed) {
  struct narrowing narrowing = {.model = model, .part = part, .deadline_ns = deadline_ns};
  if (!begin(&narrowing, memory))
    return false;
  if (time_running_ns() < deadline_ns)
    ddmin(&(struct ddmin_ops){list_groups, drop_groups}, &narrowing);
  if (model->entry->kind != OBJECT_SET)
    drop_blind(&narrowing);
  *narrowed = narrowing.left;
  return true;
}
