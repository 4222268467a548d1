/* versioned_register.c: a register whose version increases by one with every change, like a key in etcd. A
 * result is [version, value]: what a write or cas created, or what a read observed. A null in a result means
 * unknown and constrains nothing. The register starts as null with version 0. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/registers/versions.h"

enum { READ, WRITE, CAS };

struct versioned_register_content {
  uint32_t version, value;
};

static const char *find_fault(struct atoms *atoms, struct call *call) {
  if (call->function == CAS && atoms_length(atoms, call->input) != 2)
    return "a cas must have two values: [expected, new]";
  if (call->outcome == OUTCOME_OK && call->output.atom != ATOM_NULL && atoms_length(atoms, call->output) != 2)
    return "a result must be a list of two: [version, value]";
  return NULL;
}

bool read_version(const struct atoms *atoms, uint32_t atom, uint32_t *version) {
  const struct text text = atoms_text(atoms, atom);
  *version = 0;
  for (uint32_t i = 0; i < text.size; i++) {
    if (text.data[i] < '0' || text.data[i] > '9' || *version >= UINT32_MAX / 10 - 1)
      return false;
    *version = *version * 10 + (uint32_t)(text.data[i] - '0');
  }
  return text.size > 0;
}

/* Sets each call's `slot` to its reported version plus one, or to 0 if it reports none. */
static size_t prepare(struct object_calls *part) {
  for (uint32_t i = 0; i < part->count; i++) {
    struct call *call = &part->calls[i];
    uint32_t version;
    const bool has_version = call->outcome == OUTCOME_OK && atoms_length(part->atoms, call->output) == 2 &&
                             read_version(part->atoms, atoms_items(part->atoms, call->output)[0], &version);
    call->slot = has_version ? version + 1 : 0;
  }
  return sizeof(struct versioned_register_content);
}

static bool change(struct object_state *state, const struct call *call, uint32_t value) {
  struct versioned_register_content *content = state->memory;
  if (call->slot != 0 && call->slot - 1 != content->version + 1)
    return false;
  state_change(state, content, sizeof *content);
  *content = (struct versioned_register_content){content->version + 1, value};
  return true;
}

static bool read(const struct object_state *state, const struct call *call) {
  const struct versioned_register_content *content = state->memory;
  if (call->outcome != OUTCOME_OK || atoms_length(state->atoms, call->output) != 2)
    return true;
  const uint32_t value = atoms_items(state->atoms, call->output)[1];
  return (call->slot == 0 || call->slot - 1 == content->version) &&
         (value == ATOM_NULL || value == content->value);
}

/* Applies a setup call, which sets the initial value and version. */
static bool begin(struct object_state *state, const struct call *call) {
  const uint32_t *pair = atoms_items(state->atoms, call->input);
  struct versioned_register_content *content = state->memory;
  content->value = pair[1];
  return read_version(state->atoms, pair[0], &content->version);
}

static bool apply(struct object_state *state, const struct call *call) {
  const struct versioned_register_content *content = state->memory;
  if (call->operation == NO_OPERATION)
    return begin(state, call);
  if (call->function == READ)
    return read(state, call);
  if (call->function == WRITE)
    return call->outcome == OUTCOME_FAIL || change(state, call, call->input.atom);
  const uint32_t *pair = atoms_items(state->atoms, call->input);
  const bool matches = content->value == pair[0];
  if (matches && call->outcome != OUTCOME_FAIL)
    return change(state, call, pair[1]);
  return !matches && call->outcome != OUTCOME_OK;
}

/* ---- Deciding without a search ---- */

/* Converts a call into an access whose values are atoms. */
static struct access access_of(const struct object_calls *part, const struct call *call) {
  const uint32_t *pair = atoms_items(part->atoms, call->input);
  if (call->operation == NO_OPERATION)
    return (struct access){.kind = ACCESS_WRITE, .to = pair[1]};
  if (call->function == CAS)
    return (struct access){
        .kind = call->outcome == OUTCOME_FAIL ? ACCESS_REFUSAL : ACCESS_CAS, .from = pair[0], .to = pair[1]};
  if (call->function == WRITE && call->outcome != OUTCOME_FAIL)
    return (struct access){.kind = ACCESS_WRITE, .to = call->input.atom};
  const uint32_t seen =
      atoms_length(part->atoms, call->output) == 2 ? atoms_items(part->atoms, call->output)[1] : ATOM_NULL;
  return (struct access){.kind = ACCESS_READ, .from = seen == ATOM_NULL ? NONE : seen};
}

/* Computes the version that each access reports, relative to the initial version, or NONE if it reports none.
 * Returns false if a successful write or cas reports no version. */
static bool find_reported(const struct object_calls *part, const struct accesses *accesses,
                          uint32_t *reported) {
  uint32_t initial = 0;
  if (part->given > 0)
    read_version(part->atoms, atoms_items(part->atoms, part->calls[0].input)[0], &initial);
  for (uint32_t i = 0; i < accesses->count; i++) {
    const struct access *access = &accesses->all[i];
    const uint32_t slot = part->calls[access->call].slot;
    if (slot == 0 && access_is_definite(access) && access_writes(access))
      return false;
    /* A version below the initial one is impossible, so map it to another impossible version: one above the
     * number of accesses. */
    const uint32_t relative = slot > initial ? slot - 1 - initial : accesses->count + 1;
    reported[i] = slot == 0 ? NONE : relative;
  }
  return true;
}

static bool decide(struct object_calls *part, struct order_budget *budget, struct order *order) {
  (void)budget;
  struct accesses accesses = accesses_make(part->count, ATOM_NULL, part->atoms->count);
  uint32_t *reported = xmalloc((part->count + (size_t)1) * sizeof *reported);
  struct access_order found;
  prepare(part);
  for (uint32_t i = 0; i < part->count; i++)
    accesses_add(&accesses, part, i, access_of(part, &part->calls[i]));
  const bool is_decided =
      find_reported(part, &accesses, reported) && versions_decide(&accesses, reported, &found);
  if (is_decided)
    *order = accesses_as_calls(&accesses, part, found);
  free(reported);
  accesses_free(&accesses);
  return is_decided;
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  (void)part;
  if (call->function == READ && call->outcome == OUTCOME_OK && atoms_length(part->atoms, call->output) == 2)
    bytes_append(atoms, &call->output.atom, sizeof call->output.atom);
}

const struct object_model versioned_register_model = {
    .entry = &model_table[MODEL_VERSIONED_REGISTER],
    .contents = CONTENTS_VERSIONED,
    .filling = WRITE,
    .find_seen = find_seen,
    .decode = find_fault,
    .prepare = prepare,
    .compared = sizeof(struct versioned_register_content),
    .decide = decide,
    .apply = apply,
    .explain = explain_version,
};
