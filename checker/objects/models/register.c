/* register.c: the models register, cas-register and s3: one value with read, write, delete and
 * compare-and-set. In s3 the first two are called get and put, and head and list are reads that may show only
 * presence. */
#include "checker/objects/explain/explain.h"
#include "checker/objects/models/stored_value.h"
#include "checker/objects/registers/accesses.h"

enum { READ, WRITE, DELETE, CAS, HEAD, LIST };

static bool is_read(const struct call *call) {
  return call->function == READ || call->function >= HEAD;
}

static const char *find_fault(struct atoms *atoms, struct call *call) {
  if (call->function == CAS && atoms_length(atoms, call->input) != 2)
    return "the \"value\" of a cas must be a list of two: [expected, new]";
  return NULL;
}

enum { VALUE_NULL = VALUE_OTHER + 1 };

static uint32_t value_of(struct accesses *accesses, struct key_table *values, uint32_t atom) {
  uint32_t *value = key_table_place(values, atom);
  if (*value == NONE)
    *value = atom == ATOM_NULL ? VALUE_NULL : accesses->value_count++;
  return *value;
}

static struct access access_of(struct accesses *accesses, struct key_table *values,
                               const struct object_calls *part, const struct call *call) {
  if (call->function == CAS) {
    const uint32_t *pair = atoms_items(part->atoms, call->input);
    const uint32_t expected = value_of(accesses, values, pair[0]);
    if (call->outcome == OUTCOME_FAIL)
      return (struct access){.kind = ACCESS_REFUSAL, .from = expected};
    return access_of_swap(expected, value_of(accesses, values, pair[1]));
  }
  assert(call->outcome != OUTCOME_FAIL);
  if (call->shows_presence)
    return (struct access){.kind = ACCESS_REFUSAL, .from = VALUE_NULL};
  if (!is_read(call)) {
    const uint32_t new = value_of(accesses, values, call->function == WRITE ? call->input.atom : ATOM_NULL);
    if (call_report(call) == REPORT_NONE)
      return (struct access){.kind = ACCESS_WRITE, .to = new};
    return access_of_swap(
        call->report == REPORT_PREVIOUS ? value_of(accesses, values, call->output.atom) : new, new);
  }
  const uint32_t value = value_of(accesses, values, call->output.atom);
  return (struct access){.kind = ACCESS_READ, .from = value, .to = value};
}

static enum order_end find_order(const struct object_calls *part, struct order_budget *budget,
                                 struct order *order) {
  struct accesses accesses = accesses_make(part->count, VALUE_NULL, VALUE_NULL + 1);
  struct key_table values = {0}; /* Maps atoms to value numbers */
  key_table_announce(&values, 0, part->atoms->count, part->count);
  for (uint32_t i = 0; i < part->count; i++)
    accesses_add(&accesses, part, i, access_of(&accesses, &values, part, &part->calls[i]));
  key_table_free(&values);
  return accesses_order(&accesses, part, budget, order);
}

static bool needs_apply(const struct object_calls *part) {
  for (uint32_t i = 0; i < part->count; i++)
    if (call_report(&part->calls[i]) == REPORT_CHANGED)
      return true;
  return false;
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  if ((is_read(call) && !call->shows_presence && call->outcome == OUTCOME_OK) ||
      call_report(call) == REPORT_PREVIOUS)
    bytes_append(atoms, &call->output.atom, sizeof call->output.atom);
  if (call->function == CAS && call->outcome == OUTCOME_OK)
    bytes_append(atoms, atoms_items(part->atoms, call->input), sizeof(uint32_t));
}

#define REGISTER_MEMBERS(id)                                                                                 \
  .entry = &model_table[id], .contents = CONTENTS_VALUE, .filling = WRITE, .find_seen = find_seen,           \
  .find_order = find_order, .needs_apply = needs_apply, .compared = sizeof(struct stored_value),             \
  .explain = explain_value

const struct object_model register_model = {REGISTER_MEMBERS(MODEL_REGISTER), .decode = find_fault,
                                            .apply = stored_value_apply};
const struct object_model cas_register_model = {REGISTER_MEMBERS(MODEL_CAS_REGISTER), .decode = find_fault,
                                                .apply = stored_value_apply};

/* ---- S3 ---- */

static bool can_be_body(const struct atoms *atoms, uint32_t atom) {
  return atom != ATOM_NULL && !spells_flag(atoms_json(atoms, atom));
}

static const char *decode_s3(struct atoms *atoms, struct call *call) {
  const char *fault = find_fault(atoms, call);
  if (fault)
    return fault;
  if (call->function == WRITE && !can_be_body(atoms, call->input.atom))
    return "the \"value\" of a put must identify the body: it cannot be null, true or false";
  if (call->function == CAS && spells_flag(atoms_json(atoms, atoms_items(atoms, call->input)[1])))
    return "the new value of a cas must identify the body: it cannot be true or false";
  if (call->function < HEAD)
    return NULL;
  if (atoms_is_list(atoms, call->output))
    return "head and list must return the value of their \"key\", true or null: record a listing as one operation per key";
  const struct text result = atoms_json(atoms, call->output.atom);
  call->shows_presence = text_equal(result, text_of("true"));
  if (text_equal(result, text_of("false")))
    call->output = (struct value){0};
  return NULL;
}

static bool apply_s3(struct object_state *state, const struct call *call) {
  if (call->function < HEAD)
    return stored_value_apply(state, call);
  if (call->shows_presence)
    return call->outcome != OUTCOME_OK || ((const struct stored_value *)state->memory)->is_present;
  struct call get = *call;
  get.function = READ;
  return stored_value_apply(state, &get);
}

const struct object_model s3_model = {REGISTER_MEMBERS(MODEL_S3), .decode = decode_s3, .apply = apply_s3};
