/* state.c: the state of one object, with an undo log (model.h). */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/model.h"

struct state_change {
  void *at;
  size_t size;
};

void state_change(struct object_state *state, void *at, size_t size) {
  const struct state_change change = {at, size};
  bytes_append(&state->undo.bytes, at, size);
  bytes_append(&state->undo.bytes, &change, sizeof change);
}

void state_roll_back(struct object_state *state, size_t mark) {
  struct bytes *log = &state->undo.bytes;
  while (log->size > mark) {
    struct state_change change;
    log->size -= sizeof change;
    memcpy(&change, log->data + log->size, sizeof change);
    log->size -= change.size;
    memcpy(change.at, log->data + log->size, change.size);
  }
}

struct object_state state_make(const struct object_model *model, struct object_calls *part,
                               const struct order_budget *budget) {
  struct object_state state = {.model = model, .atoms = part->atoms, .budget = budget};
  if (model->enter)
    model->enter(model, part);
  state.memory = xcalloc(1, (model->prepare ? model->prepare(part) : model->compared) + 1);
  state.knowledge = part->knowledge;
  for (uint32_t i = 0; i < part->given; i++) {
    const bool possible = model->apply(&state, &part->calls[i]);
    assert(possible);
    bytes_clear(&state.undo.bytes);
  }
  return state;
}

bool state_allows(struct object_state *state, const struct call *call) {
  const size_t mark = state->undo.bytes.size;
  const bool allows = state->model->apply(state, call);
  state_roll_back(state, mark);
  return allows;
}

void state_free(struct object_state *state, struct object_calls *part) {
  bytes_free(&state->undo.bytes);
  free(state->memory);
  if (state->model->forget)
    state->model->forget(part);
}
