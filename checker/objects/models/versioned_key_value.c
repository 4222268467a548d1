/* versioned_key_value.c: a key whose writes can be conditional on its version, as in etcd, ZooKeeper and
 * MIT's 6.5840. The version counts the writes since the key was created, and is 0 while it is absent.
 *
 * A call's `slot` is the atom of the value that it writes or reads. `expected` is the version of its
 * condition, and `observed` is the version that its result shows it to have found. Either may be ANY_VERSION.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/model.h"
#include "histories/canonical.h"

enum { GET, PUT, CAS, DELETE };
enum { ANY_VERSION = -1 };

/* The search compares only what some call can tell apart. */
struct versioned_key {
  int64_t visible_version; /* At most one above the highest version that a call mentions */
  uint32_t visible_value;  /* NONE unless some get returned the value with this version */
  uint32_t value;
  int64_t version;
};

struct version_facts {
  struct key_table pairs; /* The results of gets */
  int64_t highest;
};

static bool take_version(const struct atoms *atoms, uint32_t atom, int64_t *version) {
  return atoms_integer(atoms, atom, version) && *version >= 0 && *version < INT64_MAX / 2;
}

static bool take_pair(const struct atoms *atoms, struct value pair, int64_t *version, uint32_t *value) {
  if (atoms_length(atoms, pair) != 2)
    return false;
  *value = atoms_items(atoms, pair)[1];
  return take_version(atoms, atoms_items(atoms, pair)[0], version);
}

/* An absent key is null, or has version 0 and the zero value of a Go program. */
static bool take_contents(const struct atoms *atoms, struct value contents, struct call *call) {
  call->numbers.observed = 0;
  call->slot = ATOM_NULL;
  if (contents.atom != ATOM_NULL && !take_pair(atoms, contents, &call->numbers.observed, &call->slot))
    return false;
  if (call->numbers.observed == 0 && spells_zero(atoms_json(atoms, call->slot)))
    call->slot = ATOM_NULL;
  return true;
}

static const char *decode(struct atoms *atoms, struct call *call) {
  call->numbers.expected = call->numbers.observed = ANY_VERSION;
  call->slot = call->function == PUT ? call->input.atom : ATOM_NULL;
  if (call->operation == NO_OPERATION)
    return take_contents(atoms, call->input, call) ? NULL : "it must be [version, value], such as [3,0]";
  if (call->function == GET && call->outcome == OUTCOME_OK && !take_contents(atoms, call->output, call))
    return "a get must return [version, value], or null if the key is absent";
  if (call->function == CAS && !take_pair(atoms, call->input, &call->numbers.expected, &call->slot))
    return "the \"value\" of a cas must be [expected version, new value], with version 0 for an absent key";
  if (call->function == DELETE && call->input.atom != ATOM_NULL &&
      !take_version(atoms, call->input.atom, &call->numbers.expected))
    return "the \"value\" of a delete must be the expected version, or null";
  if (call_report(call) == REPORT_NONE)
    return NULL;
  int64_t version;
  if (call->function == DELETE || call->report != REPORT_NEW ||
      !take_version(atoms, call->output.atom, &version) || version == 0)
    return "a put or cas must return its new version or null, and a delete null; record a refusal as fail with the error "
           "\"mismatch\", or pass --returns F=ignored if every such call took effect";
  call->numbers.observed = version - 1;
  return NULL;
}

static uint64_t pair_of(int64_t version, uint32_t value) {
  return (uint64_t)version << 32 | value;
}

/* Collects the facts. Sets `leads` if versions never decrease, and `watched` if some get
 * returned the call's value. */
static size_t prepare(struct object_calls *part) {
  struct key_table seen = {0};
  struct version_facts *facts = part->knowledge = xcalloc(1, sizeof *facts);
  bool deletes = false;
  for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++) {
    deletes |= call->function == DELETE;
    if (call->numbers.expected > facts->highest)
      facts->highest = call->numbers.expected;
    if (call->numbers.observed > facts->highest)
      facts->highest = call->numbers.observed;
    if (call->function == GET && call->outcome == OUTCOME_OK)
      *key_table_place(&seen, call->slot) =
          *key_table_place(&facts->pairs, pair_of(call->numbers.observed, call->slot)) = 0;
  }
  for (struct call *call = part->calls; call < part->calls + part->count; call++) {
    call->leads = !deletes;
    call->watched = key_table_find(&seen, call->slot) != NONE;
  }
  key_table_free(&seen);
  return sizeof(struct versioned_key);
}

static void forget(struct object_calls *part) {
  struct version_facts *facts = part->knowledge;
  key_table_free(&facts->pairs);
  free(facts);
}

static struct versioned_key key_with(const struct object_state *state, int64_t version, uint32_t value) {
  const struct version_facts *facts = state->knowledge;
  return (struct versioned_key){version > facts->highest ? facts->highest + 1 : version,
                                key_table_find(&facts->pairs, pair_of(version, value)) == NONE ? NONE : value,
                                value, version};
}

static struct hash class_of(const struct object_calls *part, const struct call *call) {
  (void)part;
  return hash_pair((uint64_t)call->numbers.expected, call->watched ? call->slot : NONE);
}

static bool is_outdated(const struct object_state *state, const struct call *call) {
  const struct versioned_key *key = state->memory;
  const int64_t needed =
      call->numbers.observed == ANY_VERSION ? call->numbers.expected : call->numbers.observed;
  return call->leads && call->outcome == OUTCOME_OK && needed != ANY_VERSION && needed < key->version;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct versioned_key *key = state->memory;
  if (call->operation == NO_OPERATION) {
    *key = key_with(state, call->numbers.observed, call->slot);
    return true;
  }
  if (call->numbers.expected != ANY_VERSION && call->numbers.expected != key->version)
    return call->outcome != OUTCOME_OK;
  if (call->outcome == OUTCOME_FAIL ||
      (call->outcome == OUTCOME_OK && call->numbers.observed != ANY_VERSION &&
       call->numbers.observed != key->version))
    return false;
  if (call->function == GET)
    return call->outcome != OUTCOME_OK || call->slot == key->value;
  const struct versioned_key next =
      key_with(state, call->function == DELETE ? 0 : key->version + 1, call->slot);
  if (next.version != key->version || next.value != key->value) {
    state_change(state, key, sizeof *key);
    *key = next;
  }
  return true;
}

static void write_state(const struct object_state *state, struct bytes *json) {
  const struct versioned_key *key = state->memory;
  bytes_append_format(json, "[%" PRId64 ",", key->version);
  canonical_write(atoms_json(state->atoms, key->value), json);
  bytes_append_u8(json, ']');
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  (void)part;
  if (call->function == GET && call->outcome == OUTCOME_OK)
    bytes_append(atoms, &call->output.atom, sizeof call->output.atom);
}

const struct object_model versioned_key_value_model = {
    .entry = &model_table[MODEL_VERSIONED_KEY_VALUE],
    .contents = CONTENTS_STATE,
    .filling = PUT,
    .accumulates = true,
    .decode = decode,
    .prepare = prepare,
    .forget = forget,
    .compared = offsetof(struct versioned_key, value),
    .find_seen = find_seen,
    .class_of = class_of,
    .is_outdated = is_outdated,
    .apply = apply,
    .write_state = write_state,
};
