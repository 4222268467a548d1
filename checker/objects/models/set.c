/* set.c: the set model, with add, remove, contains, and read, which returns all elements. A set starts
 * empty. */
#include "checker/objects/collections/collections.h"
#include "checker/objects/explain/explain.h"

#include <stdlib.h>

#include "checker/objects/order.h"

enum { ADD = SET_ADD, REMOVE = SET_REMOVE, CONTAINS = SET_CONTAINS, READ = SET_READ };

/* The state of a set. Two sets count as equal if the sums of their members' hashes are equal. */
struct set_content {
  struct hash sum;
  uint8_t present[]; /* Indexed by slot; each value that a call names has a slot */
};

static const char *find_fault(struct atoms *atoms, struct call *call) {
  if (call->function == READ && call->outcome == OUTCOME_OK && call->output.atom != ATOM_NULL &&
      !atoms_is_list(atoms, call->output))
    return "the \"value\" that a read of a set returns must be a list";
  return NULL;
}

static struct hash hash_of(uint32_t atom) {
  return hash_pair(atom, 1);
}

static int compare_inputs(const void *a, const void *b) {
  const struct call *x = *(struct call *const *)a, *y = *(struct call *const *)b;
  return COMPARE(x->input.atom, y->input.atom);
}

static bool is_true(const struct atoms *atoms, uint32_t atom) {
  return text_equal(atoms_json(atoms, atom), text_of("true"));
}

/* Marks the adds of elements that some call observed or removed. Other adds never need to take effect
 * early. */
static void find_watched(struct object_calls *part) {
  struct key_table seen = {0};
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    for (uint32_t j = 0; call->function == READ && j < atoms_length(part->atoms, call->output); j++)
      *key_table_place(&seen, atoms_items(part->atoms, call->output)[j]) = 0;
    if (call->function == REMOVE || call_report(call) != REPORT_NONE ||
        (call->function == CONTAINS && is_true(part->atoms, call->output.atom)))
      *key_table_place(&seen, call->input.atom) = 0;
  }
  for (uint32_t i = 0; i < part->count; i++)
    part->calls[i].watched =
        part->calls[i].function != ADD || key_table_find(&seen, part->calls[i].input.atom) != NONE;
  key_table_free(&seen);
}

static bool is_of_use(const struct call *call, const struct call *other) {
  (void)call;
  return other->watched;
}

static size_t prepare(struct object_calls *part) {
  struct call **sorted = xmalloc((part->count + (size_t)1) * sizeof *sorted);
  uint32_t slots = 0;
  for (uint32_t i = 0; i < part->count; i++) {
    struct call *call = sorted[i] = &part->calls[i];
    call->hash = (struct hash){0};
    const uint32_t *items = atoms_items(part->atoms, call->output);
    if (call->function == READ)
      for (uint32_t j = 0; j < atoms_length(part->atoms, call->output); j++)
        call->hash = hash_sum(call->hash, hash_of(items[j]));
  }
  qsort(sorted, part->count, sizeof(struct call *), compare_inputs);
  for (uint32_t i = 0; i < part->count; i++) {
    slots += i == 0 || sorted[i - 1]->input.atom != sorted[i]->input.atom;
    sorted[i]->slot = slots - 1;
  }
  free(sorted);
  find_watched(part);
  return sizeof(struct set_content) + slots;
}

static void toggle(struct object_state *state, struct set_content *members, const struct call *call) {
  const struct hash hash = hash_of(call->input.atom);
  uint8_t *present = &members->present[call->slot];
  state_change(state, members, sizeof *members);
  state_change(state, present, sizeof *present);
  members->sum = *present ? hash_difference(members->sum, hash) : hash_sum(members->sum, hash);
  *present = !*present;
}

static bool fits_report(const struct call *call, bool present) {
  const bool changes = present != (call->function == ADD);
  return call_report(call) == REPORT_NONE || changes == (call->report == REPORT_CHANGED);
}

/* decide_set() does not require that an add or remove which reports a change makes one. Its refutations hold
 * anyway, and its order is used if it happens to fit. */
static bool decide(struct object_calls *part, struct order_budget *budget, struct order *order) {
  if (!set_is_read_whole(part))
    return decide_set_by_element(part, budget, order);
  if (!decide_set(part, budget, order))
    return false;
  bool has_report = false, fits = true;
  for (uint32_t i = 0; i < part->count && order->calls; i++)
    has_report |= call_report(&part->calls[i]) != REPORT_NONE;
  struct key_table present = {0};
  for (uint32_t i = 0; has_report && fits && i < part->given + order->count; i++) {
    const struct call *call = &part->calls[i < part->given ? i : order->calls[i - part->given]];
    if (call->function != ADD && call->function != REMOVE)
      continue;
    uint32_t *flag = key_table_place(&present, call->input.atom);
    fits = fits_report(call, *flag == true);
    *flag = call->function == ADD;
  }
  key_table_free(&present);
  if (!fits) {
    free(order->calls);
    *order = (struct order){.stuck = NO_CALL};
  }
  return fits;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct set_content *members = state->memory;
  const bool present = members->present[call->slot];
  if (call->outcome == OUTCOME_FAIL)
    return true;
  switch (call->function) {
  case READ:
    return call->outcome != OUTCOME_OK || hash_equal(members->sum, call->hash);
  case CONTAINS:
    return call->outcome != OUTCOME_OK ||
           text_equal(atoms_json(state->atoms, call->output.atom), text_of(present ? "true" : "false"));
  default:
    if (!fits_report(call, present))
      return false;
    if (present != (call->function == ADD))
      toggle(state, members, call);
    return true;
  }
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  if (call->function == CONTAINS && is_true(part->atoms, call->output.atom))
    bytes_append(atoms, &call->input.atom, sizeof call->input.atom);
  if (call->function == READ && atoms_length(part->atoms, call->output) > 0)
    bytes_append(atoms, atoms_items(part->atoms, call->output),
                 atoms_length(part->atoms, call->output) * sizeof(uint32_t));
}

const struct object_model set_model = {
    .entry = &model_table[MODEL_SET],
    .contents = CONTENTS_LIST,
    .filling = ADD,
    .find_seen = find_seen,
    .decode = find_fault,
    .prepare = prepare,
    .compared = sizeof(struct set_content),
    .decide = decide,
    .is_of_use = is_of_use,
    .apply = apply,
    .explain = explain_set,
};
