#include "checker/objects/models/stored_value.h"

static struct stored_value appended(const struct object_state *state, struct stored_value value,
                                    uint32_t atom) {
  if (atom == ATOM_NULL)
    return value;
  const struct text text = state->model->contents == CONTENTS_TEXT ? atoms_text(state->atoms, atom)
                                                                   : atoms_json(state->atoms, atom);
  for (uint32_t i = 0; i < text.size; i++)
    value.text = hash_with(value.text, (unsigned char)text.data[i] + UINT64_C(1));
  value.is_present = true;
  return value;
}

/* Returns true if the object can be read as this value. A missing key can be read as "". */
static bool reads_as(const struct object_state *state, uint32_t atom) {
  const struct stored_value *value = state->memory;
  if (atom == ATOM_NULL)
    return !value->is_present;
  return hash_equal(value->text, appended(state, (struct stored_value){0}, atom).text);
}

static bool store(struct object_state *state, struct stored_value before, uint32_t atom) {
  struct stored_value *value = state->memory;
  const struct stored_value after = appended(state, before, atom);
  if (after.is_present != value->is_present || !hash_equal(after.text, value->text)) {
    state_change(state, value, sizeof *value);
    *value = after;
  }
  return true;
}

static bool compare_and_set(struct object_state *state, const struct call *call) {
  const struct stored_value *value = state->memory;
  const uint32_t *pair = atoms_items(state->atoms, call->input);
  assert(atoms_length(state->atoms, call->input) == 2);
  if (!reads_as(state, pair[0]))
    return call->outcome != OUTCOME_OK;
  if (call->outcome == OUTCOME_FAIL) /* A store may distinguish a missing key from "". */
    return pair[0] != ATOM_NULL && !value->is_present;
  return store(state, (struct stored_value){0}, pair[1]);
}

bool stored_value_apply(struct object_state *state, const struct call *call) {
  const struct stored_value *value = state->memory;
  const enum report report = call_report(call);
  if (report == REPORT_PREVIOUS ? !reads_as(state, call->output.atom)
                                : report != REPORT_NONE && value->is_present != (report == REPORT_CHANGED))
    return false;
  switch (function_named(text_of(state->model->entry->functions[call->function].name))) {
  case FUNCTION_READ:
  case FUNCTION_GET:
    return call->outcome != OUTCOME_OK || reads_as(state, call->output.atom);
  case FUNCTION_EXISTS:
    return call->output.atom == ATOM_NULL || text_equal(atoms_json(state->atoms, call->output.atom),
                                                        text_of(value->is_present ? "true" : "false"));
  case FUNCTION_CAS:
    return compare_and_set(state, call);
  case FUNCTION_APPEND:
    return store(state, *value, call->input.atom);
  case FUNCTION_DELETE:
    return store(state, (struct stored_value){0}, ATOM_NULL);
  default:
    return store(state, (struct stored_value){0}, call->input.atom);
  }
}
