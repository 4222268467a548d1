#include "checker/objects/collections/test/plain.h"

#include <stdlib.h>
#include <string.h>

#include "checker/objects/collections/collections.h"

/* The oracle's state. Every function restores it before returning. */
struct plain {
  const struct object_model *model;
  const struct object_calls *part;
  const struct order *order; /* The only order to try; NULL to try all */
  uint32_t *held, size;      /* The atoms in the collection, oldest first */
  uint32_t drains;           /* Number of running drains that do not report their items */
  bool *is_placed;
  uint32_t placed;
  struct hash_table seen; /* Set of struct hash: the visited states */
};

static bool can_go_on(struct plain *plain);

static bool can_go_on_with(struct plain *plain, uint32_t value) {
  plain->held[plain->size++] = value;
  const bool can = can_go_on(plain);
  plain->size--;
  return can;
}

static bool can_go_on_without(struct plain *plain, uint32_t at) {
  const uint32_t value = plain->held[at];
  memmove(&plain->held[at], &plain->held[at + 1], (--plain->size - at) * sizeof value);
  const bool can = can_go_on(plain);
  memmove(&plain->held[at + 1], &plain->held[at], (plain->size++ - at) * sizeof value);
  plain->held[at] = value;
  return can;
}

/* Returns the index of a value, or `size` if it is absent. */
static uint32_t place_of(const struct plain *plain, uint32_t value) {
  uint32_t at = 0;
  while (at < plain->size && plain->held[at] != value)
    at++;
  return at;
}

static bool is_answered_later(const struct plain *plain, uint32_t value) {
  for (uint32_t i = 0; i < plain->part->count; i++)
    if (!plain->is_placed[i] && plain->part->calls[i].output.atom == value)
      return true;
  return false;
}

/* Tries removing `value`. ATOM_NULL means any value, starting with those that no later call returns. */
static bool can_take(struct plain *plain, uint32_t value) {
  for (int later = 0; later <= (value == ATOM_NULL); later++)
    for (uint32_t at = 0; at < plain->size; at++)
      if ((plain->model != &queue_model || at == 0) &&
          (plain->model != &stack_model || at + 1 == plain->size) &&
          (value == ATOM_NULL ? is_answered_later(plain, plain->held[at]) == later
                              : plain->held[at] == value) &&
          can_go_on_without(plain, at))
        return true;
  return false;
}

static bool can_drain(struct plain *plain, const struct call *call) {
  const uint32_t drains = plain->drains;
  plain->drains = call->outcome == OUTCOME_INFO ? drains + 1 : drains - 1;
  const bool can = (call->outcome == OUTCOME_INFO || plain->size == 0) && can_go_on(plain);
  plain->drains = drains;
  return can;
}

static bool can_act_on_list(struct plain *plain, const struct call *call) {
  if (call->function == PUT_IN)
    return can_go_on_with(plain, call->input.atom);
  if (call->function == DRAIN)
    return can_drain(plain, call);
  if (call->output.atom == ATOM_NULL && plain->size == 0)
    return can_go_on(plain);
  return (call->outcome == OUTCOME_INFO || call->output.atom != ATOM_NULL) &&
         can_take(plain, call->output.atom);
}

static bool shows_all(const struct plain *plain, const struct value *answer) {
  bool shows = atoms_length(plain->part->atoms, *answer) == plain->size;
  for (uint32_t at = 0; shows && at < plain->size; at++) {
    shows = false;
    for (uint32_t i = 0; i < atoms_length(plain->part->atoms, *answer) && !shows; i++)
      shows = atoms_items(plain->part->atoms, *answer)[i] == plain->held[at];
  }
  return shows;
}

static bool can_act_on_set(struct plain *plain, const struct call *call) {
  const uint32_t at = place_of(plain, call->input.atom);
  const bool is_there = at < plain->size;
  const bool changes = is_there == (call->function == SET_REMOVE);
  if (call_report(call) != REPORT_NONE && changes != (call_report(call) == REPORT_CHANGED))
    return false;
  if (call->function == SET_ADD)
    return is_there ? can_go_on(plain) : can_go_on_with(plain, call->input.atom);
  if (call->function == SET_REMOVE)
    return is_there ? can_go_on_without(plain, at) : can_go_on(plain);
  const struct text answer = atoms_json(plain->part->atoms, call->output.atom);
  const struct text expected = text_of(is_there ? "true" : "false");
  return call->outcome == OUTCOME_OK &&
         (call->function == SET_READ ? shows_all(plain, &call->output) : text_equal(answer, expected)) &&
         can_go_on(plain);
}

/* Returns the first completion of an unplaced call, or NO_EVENT. */
static uint32_t first_due(const struct plain *plain) {
  uint32_t due = NO_EVENT;
  for (uint32_t i = plain->part->given; i < plain->part->count; i++)
    if (!plain->is_placed[i] && plain->part->calls[i].complete < due)
      due = plain->part->calls[i].complete;
  return due;
}

static bool can_be_next(struct plain *plain, uint32_t next, uint32_t due) {
  const struct call *call = &plain->part->calls[next];
  if (plain->is_placed[next] || call->invoke > due ||
      (next > 0 && call[-1].operation == call->operation && !plain->is_placed[next - 1]))
    return false;
  plain->is_placed[next] = true;
  plain->placed++;
  const bool can = plain->model == &set_model ? can_act_on_set(plain, call) : can_act_on_list(plain, call);
  plain->placed--;
  plain->is_placed[next] = false;
  return can;
}

static bool is_new(struct plain *plain) {
  struct hash hash = hash_pair(plain->placed, 0);
  for (uint32_t i = 0; !plain->order && i < plain->part->count; i++)
    hash = hash_with(hash, plain->is_placed[i]);
  const bool in_order = plain->model == &queue_model || plain->model == &stack_model;
  for (uint32_t at = 0; at < plain->size; at++)
    hash = hash_sum(hash, hash_pair(plain->held[at], in_order ? at + 1 : 1));
  bool added;
  hashes_add(&plain->seen, sizeof hash, hash, &added);
  return added;
}

static bool can_go_on(struct plain *plain) {
  const uint32_t due = first_due(plain);
  if (plain->order ? plain->placed == plain->order->count : due == NO_EVENT)
    return due == NO_EVENT;
  if (!is_new(plain))
    return false;
  if (plain->order && can_be_next(plain, plain->order->calls[plain->placed], due))
    return true;
  for (uint32_t next = 0; !plain->order && next < plain->part->count; next++)
    if (can_be_next(plain, next, due))
      return true;
  return plain->drains > 0 && can_take(plain, ATOM_NULL);
}

bool plain_allows(const struct object_model *model, const struct object_calls *part,
                  const struct order *order) {
  struct plain plain = {.model = model,
                        .part = part,
                        .order = order,
                        .held = xcalloc(part->count, sizeof *plain.held),
                        .is_placed = xcalloc(part->count, sizeof *plain.is_placed)};
  for (; plain.size < part->given; plain.size++) {
    plain.held[plain.size] = part->calls[plain.size].input.atom;
    plain.is_placed[plain.size] = true;
  }
  const bool can = can_go_on(&plain);
  hash_table_free(&plain.seen, sizeof(struct hash));
  free(plain.held);
  free(plain.is_placed);
  return can;
}

bool plain_has_order(const struct object_model *model, const struct object_calls *part) {
  return plain_allows(model, part, NULL);
}
