#include "checker/objects/etcd/facts.h"

#include <stdlib.h>

/* One value of one key. */
struct value_fact {
  uint64_t id;
  uint32_t writers;
  bool is_seen;
  int64_t mod_revision; /* With which some result showed it; at most 0 if none did */
};

static uint64_t id_of(struct text key, struct text value) {
  return (uint64_t)key.number << 32 | value.number;
}

int etcd_key_order(struct text a, struct text b) {
  assert(a.size >= 2 && b.size >= 2);
  return bytes_order(a.data + 1, a.size - 2, b.data + 1, b.size - 2);
}

bool etcd_may_write(const struct etcd_operation *operation) {
  for (const struct etcd_steps *steps = operation->branches; steps < operation->branches + 2; steps++)
    for (size_t i = 0; i < steps->count; i++)
      if (steps->all[i].kind != ETCD_STEP_GET)
        return true;
  return operation->function > ETCD_OP_TXN;
}

bool etcd_surely_wrote(const struct etcd_operation *operation) {
  const struct etcd_steps *steps = &operation->branches[operation->succeeded];
  for (size_t i = 0; i < steps->count && i < operation->result_count; i++)
    if ((steps->all[i].kind == ETCD_STEP_PUT && steps->all[i].lease == 0) ||
        operation->results[i].deleted > 0)
      return true;
  return false;
}

/* ---- Collecting ---- */

static void add_writer(struct etcd_facts *facts, struct text key, struct text value) {
  struct value_fact *fact = hash_table_add(&facts->values, sizeof *fact, id_of(key, value));
  uint32_t *slot = key_table_place(&facts->key_slots, key.number);
  fact->writers++;
  if (*slot != NONE)
    return;
  ARRAY_MAKE_ROOM(facts->keys, facts->key_count, facts->key_capacity);
  *slot = facts->key_count++;
  facts->keys[*slot] = key;
}

static void add_lease(struct etcd_facts *facts, int64_t lease) {
  uint32_t *slot = key_table_place(&facts->lease_slots, (uint64_t)lease);
  if (*slot != NONE)
    return;
  ARRAY_MAKE_ROOM(facts->leases, facts->lease_count, facts->lease_capacity);
  *slot = facts->lease_count++;
  facts->leases[*slot] = lease;
}

static void add_puts(struct etcd_facts *facts, const struct call *call, const struct etcd_steps *steps) {
  for (size_t i = 0; i < steps->count; i++) {
    const struct etcd_step *step = &steps->all[i];
    if (step->kind == ETCD_STEP_PUT)
      add_writer(facts, step->key, step->value);
    if (step->lease == 0 || (call->complete == NO_EVENT && steps->count == 1))
      continue;
    uint32_t *use = key_table_place(&facts->lease_uses, (uint64_t)step->lease);
    if (*use == NONE || call->complete > *use)
      *use = call->complete - (call->complete == NONE);
  }
}

static void add_request(struct etcd_facts *facts, const struct call *call) {
  const struct etcd_operation *operation = call->etcd;
  add_puts(facts, call, &operation->branches[false]);
  add_puts(facts, call, &operation->branches[true]);
  for (size_t i = 0; i < operation->condition_count; i++)
    *key_table_place(&facts->mentioned, (uint64_t)operation->conditions[i].expected) = 0;
  for (size_t i = 0; operation->function == ETCD_OP_STATE && i < operation->results->pair_count; i++)
    add_writer(facts, operation->results->pairs[i].key, operation->results->pairs[i].value);
  for (size_t i = 0; i < operation->lease_count; i++)
    add_lease(facts, operation->leases[i]);
  if (operation->function == ETCD_OP_GRANT)
    add_lease(facts, operation->argument);
  if (operation->function == ETCD_OP_COMPACT && operation->argument > facts->last_revision)
    facts->last_revision = operation->argument;
}

static void add_observation(struct etcd_facts *facts, const struct etcd_pair *pair, int64_t revision) {
  struct value_fact *fact = hash_table_add(&facts->values, sizeof *fact, id_of(pair->key, pair->value));
  fact->is_seen = true;
  if (pair->mod_revision == ETCD_OMITTED)
    return;
  fact->mod_revision = pair->mod_revision;
  *key_table_place(&facts->mentioned, (uint64_t)pair->mod_revision) = 0;
  ARRAY_MAKE_ROOM(facts->by_key, facts->observation_count, facts->observation_capacity);
  facts->by_key[facts->observation_count++] = (struct etcd_observation){pair, revision};
}

static void add_response(struct etcd_facts *facts, const struct etcd_operation *operation) {
  if (operation->revision > facts->last_revision)
    facts->last_revision = operation->revision;
  if (etcd_surely_wrote(operation))
    *key_table_place(&facts->claimed, (uint64_t)operation->revision) = 0;
  if (operation->argument != 0 && operation->argument != operation->revision)
    return; /* The contents of an old revision are not checked. */
  for (size_t i = 0; i < operation->result_count; i++)
    for (size_t j = 0; j < operation->results[i].pair_count; j++)
      add_observation(facts, &operation->results[i].pairs[j],
                      operation->revision - etcd_may_write(operation));
}

static int compare_keys(const void *a, const void *b) {
  return etcd_key_order(*(const struct text *)a, *(const struct text *)b);
}

static int compare_by_key(const void *a, const void *b) {
  const struct etcd_observation *x = a, *y = b;
  return COMPARE(x->pair->key.number, y->pair->key.number) ?: COMPARE(x->revision, y->revision);
}

static int compare_by_mod(const void *a, const void *b) {
  const struct etcd_observation *x = a, *y = b;
  return COMPARE(x->pair->mod_revision, y->pair->mod_revision);
}

struct etcd_facts *etcd_facts_new(const struct object_calls *part) {
  struct etcd_facts *facts = xcalloc(1, sizeof *facts);
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    add_request(facts, call);
    if (i >= part->given && call->outcome == OUTCOME_OK)
      add_response(facts, call->etcd);
    facts->observes_compaction |= call->outcome == OUTCOME_FAIL;
  }
  if (facts->key_count > 0)
    qsort(facts->keys, facts->key_count, sizeof *facts->keys, compare_keys);
  for (uint32_t i = 0; i < facts->key_count; i++)
    *key_table_place(&facts->key_slots, facts->keys[i].number) = i;
  const size_t size = facts->observation_count * sizeof *facts->by_key;
  if (size > 0) {
    facts->by_mod = memcpy(xmalloc(size), facts->by_key, size);
    qsort(facts->by_key, facts->observation_count, sizeof *facts->by_key, compare_by_key);
    qsort(facts->by_mod, facts->observation_count, sizeof *facts->by_mod, compare_by_mod);
  }
  return facts;
}

void etcd_facts_free(struct etcd_facts *facts) {
  key_table_free(&facts->key_slots);
  key_table_free(&facts->lease_slots);
  key_table_free(&facts->claimed);
  key_table_free(&facts->mentioned);
  key_table_free(&facts->lease_uses);
  hash_table_free(&facts->values, sizeof(struct value_fact));
  free(facts->keys);
  free(facts->leases);
  free(facts->by_key);
  free(facts->by_mod);
  free(facts);
}

/* ---- Queries ---- */

uint32_t etcd_visible_value(const struct etcd_facts *facts, struct text key, struct text value) {
  const struct value_fact *fact = hash_table_find(&facts->values, sizeof *fact, id_of(key, value));
  return fact && fact->is_seen ? value.number : 0;
}

int64_t etcd_visible_revision(const struct etcd_facts *facts, int64_t mod_revision) {
  return key_table_find(&facts->mentioned, (uint64_t)mod_revision) == NONE ? 0 : mod_revision;
}

bool etcd_revision_is_open(const struct etcd_facts *facts, int64_t revision) {
  return revision <= facts->last_revision && key_table_find(&facts->claimed, (uint64_t)revision) == NONE;
}

bool etcd_allows_write(const struct etcd_facts *facts, int64_t revision, struct text key, struct text value) {
  const struct value_fact *fact = hash_table_find(&facts->values, sizeof *fact, id_of(key, value));
  if (fact && fact->writers == 1 && fact->mod_revision > 0 && fact->mod_revision != revision)
    return false;
  const struct etcd_observation now = {&(struct etcd_pair){.key = key}, revision};
  const size_t next = COUNT_WHILE(i, facts->observation_count, compare_by_key(&facts->by_key[i], &now) < 0);
  return next == facts->observation_count || facts->by_key[next].pair->key.number != key.number ||
         facts->by_key[next].pair->mod_revision >= revision;
}

const struct etcd_pair *etcd_written_at(const struct etcd_facts *facts, int64_t revision) {
  const size_t at = COUNT_WHILE(i, facts->observation_count, facts->by_mod[i].pair->mod_revision < revision);
  return at < facts->observation_count && facts->by_mod[at].pair->mod_revision == revision
             ? facts->by_mod[at].pair
             : NULL;
}

bool etcd_lease_is_used_after(const struct etcd_facts *facts, int64_t lease, uint32_t event) {
  const uint32_t use = key_table_find(&facts->lease_uses, (uint64_t)lease);
  return use != NONE && use > event;
}
