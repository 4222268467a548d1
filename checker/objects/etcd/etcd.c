/* etcd.c: the model etcd: one store with revisions, transactions, ranges, leases and compaction
 * (docs/reference/etcd-model.md). */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/etcd/facts.h"
#include "checker/objects/order.h"
#include "histories/canonical.h"

enum { ERROR_COMPACTED, ERROR_FUTURE_REVISION }; /* As in the table of models */

/* The state. It is followed by a flag for each lease. */
struct etcd_store {
  struct hash contents;     /* Of the keys and leases, as far as any call can tell them apart */
  int64_t changes;          /* The revision minus 1 */
  int64_t oldest;           /* The compacted revision plus 1 */
  struct etcd_pair pairs[]; /* For each key of the facts; zeros if it is absent */
};

/* The execution of one call. */
struct execution {
  struct object_state *state;
  struct etcd_store *store;
  const struct etcd_facts *facts;
  const struct call *call;
  int64_t revision; /* Before the call */
  bool is_guess;    /* The search tries a call of unknown outcome, so the facts may rule it out. */
  bool has_written;
  struct bytes *words; /* Receives why the result is impossible, unless it is NULL */
};

static bool *lease_flags(const struct object_state *state) {
  const struct etcd_facts *facts = state->knowledge;
  return (bool *)(((struct etcd_store *)state->memory)->pairs + facts->key_count);
}

static int64_t revision_of(const struct object_state *state) {
  return ((const struct etcd_store *)state->memory)->changes + 1;
}

static bool conflict(const struct execution *run, const char *what, int64_t number) {
  if (run->words)
    bytes_append_format(run->words, "%s %" PRId64, what, number);
  return false;
}

static void append_pair(const struct etcd_pair *pair, bool with_lease, struct bytes *json) {
  bytes_append_u8(json, '[');
  canonical_write(pair->key, json);
  bytes_append_u8(json, ',');
  canonical_write(pair->value, json);
  bytes_append_format(json, ",%" PRId64 ",%" PRId64, pair->mod_revision, pair->version);
  if (with_lease && pair->lease != 0)
    bytes_append_format(json, ",%" PRId64, pair->lease);
  bytes_append_u8(json, ']');
}

/* ---- Keys and leases ---- */

static const struct etcd_pair *find(const struct execution *run, struct text key) {
  static const struct etcd_pair absent;
  const uint32_t slot = key_table_find(&run->facts->key_slots, key.number);
  return slot == NONE ? &absent : &run->store->pairs[slot];
}

static struct hash hash_of(const struct etcd_facts *facts, const struct etcd_pair *pair) {
  if (pair->version == 0)
    return (struct hash){0};
  struct hash hash = hash_pair(pair->key.number, etcd_visible_value(facts, pair->key, pair->value));
  hash = hash_with(hash, (uint64_t)etcd_visible_revision(facts, pair->mod_revision));
  return hash_with(hash_with(hash, (uint64_t)pair->version), (uint64_t)pair->lease);
}

/* Replaces a key; zeros delete it. Returns false if the facts rule that out. */
static bool store_pair(struct execution *run, struct text key, struct etcd_pair pair) {
  if (run->is_guess && !etcd_allows_write(run->facts, run->revision + 1, key, pair.value))
    return false;
  struct etcd_store *store = run->store;
  const uint32_t slot = key_table_find(&run->facts->key_slots, key.number);
  assert(slot < run->facts->key_count);
  state_change(run->state, store, sizeof *store);
  state_change(run->state, &store->pairs[slot], sizeof pair);
  store->contents = hash_sum(hash_difference(store->contents, hash_of(run->facts, &store->pairs[slot])),
                             hash_of(run->facts, &pair));
  store->pairs[slot] = pair;
  store->changes = run->revision;
  run->has_written = true;
  return true;
}

static bool has_lease(const struct execution *run, int64_t lease) {
  const uint32_t slot = key_table_find(&run->facts->lease_slots, (uint64_t)lease);
  return slot != NONE && lease_flags(run->state)[slot];
}

static void set_lease(const struct execution *run, int64_t lease, bool exists) {
  if (lease == 0 || has_lease(run, lease) == exists)
    return;
  bool *flag = &lease_flags(run->state)[key_table_find(&run->facts->lease_slots, (uint64_t)lease)];
  state_change(run->state, run->store, sizeof *run->store);
  state_change(run->state, flag, sizeof *flag);
  run->store->contents =
      (exists ? hash_sum : hash_difference)(run->store->contents, hash_pair((uint64_t)lease, 0));
  *flag = exists;
}

static bool revoke_lease(struct execution *run, int64_t lease) {
  for (uint32_t i = 0; i < run->facts->key_count && lease != 0; i++)
    if (run->store->pairs[i].lease == lease && !store_pair(run, run->facts->keys[i], (struct etcd_pair){0}))
      return false;
  set_lease(run, lease, false);
  return !run->is_guess || run->has_written || etcd_lease_is_used_after(run->facts, lease, run->call->invoke);
}

/* ---- Ranges and transactions ---- */

static bool shows(const struct etcd_pair *seen, const struct etcd_pair *pair) {
  return seen->key.number == pair->key.number &&
         (!seen->value.data || seen->value.number == pair->value.number) &&
         (seen->mod_revision == ETCD_OMITTED || seen->mod_revision == pair->mod_revision) &&
         (seen->version == ETCD_OMITTED || seen->version == pair->version);
}

static bool is_within_end(const struct etcd_step *step, struct text key) {
  if (!step->end.data)
    return key.number == step->key.number;
  return text_equal(step->end, text_make("\"\0\"", 3)) || etcd_key_order(key, step->end) < 0;
}

static bool check_get(const struct execution *run, const struct etcd_step *step,
                      const struct etcd_step_result *result) {
  const struct etcd_facts *facts = run->facts;
  int64_t count = 0;
  size_t listed = 0;
  for (uint32_t i = COUNT_WHILE(at, facts->key_count, etcd_key_order(facts->keys[at], step->key) < 0);
       i < facts->key_count && is_within_end(step, facts->keys[i]); i++) {
    const struct etcd_pair *pair = &run->store->pairs[i];
    count += pair->version > 0;
    if (pair->version == 0 || !result->pairs || (step->limit > 0 && count > step->limit))
      continue;
    if (listed < result->pair_count && shows(&result->pairs[listed++], pair))
      continue;
    if (run->words) {
      bytes_append_format(run->words, "key number %" PRId64 " of the range is ", count);
      append_pair(pair, false, run->words);
    }
    return conflict(run, " at revision", run->revision);
  }
  if (listed != result->pair_count)
    return conflict(run, "the number of keys to list is", (int64_t)listed);
  return result->count == ETCD_OMITTED || result->count == count || conflict(run, "the count is", count);
}

/* `result` is NULL if it is unknown. */
static bool run_step(struct execution *run, const struct etcd_step *step,
                     const struct etcd_step_result *result) {
  const struct etcd_pair *old = find(run, step->key);
  const bool deletes = step->kind == ETCD_STEP_DELETE && old->version > 0;
  if (result && result->deleted != ETCD_OMITTED && result->deleted != deletes)
    return conflict(run, "the number of deleted keys is", deletes);
  if (step->kind == ETCD_STEP_GET)
    return !result || check_get(run, step, result);
  if (result && (result->pair_count > 0 || result->count > 0))
    return conflict(run, "the number of keys that a write lists is", 0);
  if (step->kind == ETCD_STEP_PUT && (step->lease == 0 || has_lease(run, step->lease)))
    return store_pair(
        run, step->key,
        (struct etcd_pair){step->key, step->value, run->revision + 1, old->version + 1, step->lease});
  return !deletes || store_pair(run, step->key, (struct etcd_pair){0});
}

static bool run_transaction(struct execution *run, const struct etcd_operation *operation) {
  const struct etcd_step_result *results = run->call->outcome == OUTCOME_OK ? operation->results : NULL;
  bool holds = true;
  for (size_t i = 0; i < operation->condition_count; i++) {
    const struct etcd_condition *condition = &operation->conditions[i];
    const struct etcd_pair *pair = find(run, condition->key);
    holds &= condition->expected == (condition->is_of_version ? pair->version : pair->mod_revision);
  }
  const struct etcd_steps *steps = &operation->branches[holds];
  if (results && operation->succeeded != holds)
    return conflict(run, holds ? "the conditions hold at revision" : "a condition fails at revision",
                    run->revision);
  if (results && operation->result_count != steps->count)
    return conflict(run, "the number of results is", (int64_t)steps->count);
  for (size_t i = 0; i < steps->count; i++)
    if (!run_step(run, &steps->all[i], results ? &results[i] : NULL))
      return false;
  return true;
}

/* Executes a range at a given revision, or a compaction. */
static bool run_at_revision(struct execution *run, const struct etcd_operation *operation) {
  const bool compacts = operation->function == ETCD_OP_COMPACT, failed = run->call->outcome == OUTCOME_FAIL;
  const int64_t compacted = run->store->oldest - 1, wanted = operation->argument;
  const bool is_latest = !compacts && wanted == 0;
  if ((wanted > run->revision) != (failed && run->call->error == ERROR_FUTURE_REVISION))
    return conflict(run, "the revision is", run->revision);
  if ((!is_latest && wanted < compacted + compacts) != (failed && run->call->error == ERROR_COMPACTED))
    return conflict(run, "the compacted revision is", compacted);
  if (failed)
    return true;
  if (!compacts)
    return (!is_latest && wanted != run->revision) || run_transaction(run, operation);
  state_change(run->state, run->store, sizeof *run->store);
  run->store->oldest = wanted + 1;
  return !run->is_guess || run->facts->observes_compaction;
}

static void load_state(struct execution *run, const struct etcd_operation *state) {
  for (size_t i = 0; i < state->results->pair_count; i++)
    store_pair(run, state->results->pairs[i].key, state->results->pairs[i]);
  for (size_t i = 0; i < state->lease_count; i++)
    set_lease(run, state->leases[i], true);
  run->store->changes = state->revision - 1;
  run->store->oldest = state->argument + 1;
}

static bool run_function(struct execution *run, const struct etcd_operation *operation) {
  switch (operation->function) {
  case ETCD_OP_STATE:
    load_state(run, operation);
    return true;
  case ETCD_OP_TXN:
    return (!run->is_guess || etcd_revision_is_open(run->facts, run->revision + 1)) &&
           run_transaction(run, operation);
  case ETCD_OP_GRANT:
    set_lease(run, operation->argument, true);
    return true;
  case ETCD_OP_REVOKE:
    return revoke_lease(run, operation->argument);
  default:
    return run_at_revision(run, operation);
  }
}

static bool execute(struct object_state *state, const struct call *call, struct bytes *words) {
  struct execution run = {
      state,         state->memory,      state->knowledge,
      call,          revision_of(state), .is_guess = call->outcome == OUTCOME_INFO && call->watched,
      .words = words};
  const int64_t reported =
      call->outcome == OUTCOME_OK && call->operation != NO_OPERATION ? call->etcd->revision : ETCD_OMITTED;
  if (reported != ETCD_OMITTED &&
      (reported < run.revision || reported > run.revision + (call->effect != EFFECT_NONE)))
    return conflict(&run, "the revision before the call is", run.revision);
  if (!run_function(&run, call->etcd))
    return false;
  const int64_t revision = revision_of(state);
  if (run.is_guess && run.has_written) {
    const struct etcd_pair *seen = etcd_written_at(run.facts, revision);
    return etcd_revision_is_open(run.facts, revision) && (!seen || shows(seen, find(&run, seen->key)));
  }
  return reported == ETCD_OMITTED || reported == revision ||
         conflict(&run, "the revision after the call is", revision);
}

/* ---- The model ---- */

static const char *decode(struct atoms *atoms, struct call *call) {
  struct etcd_operation *operation = history_allocate(atoms->texts, sizeof *operation);
  const struct text argument = atoms_json(atoms, call->input.atom),
                    result =
                        call->outcome == OUTCOME_OK ? atoms_json(atoms, call->output.atom) : (struct text){0};
  if (*argument.data == '"' ||
      (result.data && *result.data == '"')) /* The text of such an atom is not JSON. */
    return "no argument or result of the model etcd is a string; see docs/reference/etcd-model.md";
  const char *fault =
      etcd_operation_parse(atoms->texts, call->operation == NO_OPERATION ? ETCD_OP_STATE : call->function,
                           argument, result, operation);
  call->etcd = operation;
  if (!etcd_may_write(operation))
    call->effect = EFFECT_NONE;
  return fault;
}

/* Sets `watched` of the calls that the search places. */
static size_t prepare(struct object_calls *part) {
  const struct etcd_facts *facts = part->knowledge = etcd_facts_new(part);
  for (uint32_t i = 0; i < part->count; i++)
    part->calls[i].watched = i >= part->given;
  return sizeof(struct etcd_store) + facts->key_count * sizeof(struct etcd_pair) + facts->lease_count;
}

static void forget(struct object_calls *part) {
  etcd_facts_free(part->knowledge);
}

static struct hash class_of(const struct object_calls *part, const struct call *call) {
  const struct etcd_operation *operation = call->etcd;
  struct hash hash = hash_pair((uint64_t)operation->argument, operation->condition_count);
  for (size_t i = 0; i < operation->condition_count; i++) {
    const struct etcd_condition *condition = &operation->conditions[i];
    hash = hash_with(hash_with(hash, (uint64_t)condition->key.number << 1 | condition->is_of_version),
                     (uint64_t)condition->expected);
  }
  for (uint64_t branch = 0; branch < 2; branch++)
    for (size_t i = 0; i < operation->branches[branch].count; i++) {
      const struct etcd_step *step = &operation->branches[branch].all[i];
      if (step->kind == ETCD_STEP_GET)
        continue;
      hash = hash_with(hash, (uint64_t)step->key.number << 3 | step->kind << 1 | branch);
      hash = hash_with(hash_with(hash, etcd_visible_value(part->knowledge, step->key, step->value)),
                       (uint64_t)step->lease);
    }
  return hash;
}

/* Returns true if the result shows that the call found an earlier revision. */
static bool precedes(const struct call *call, int64_t revision) {
  return call->outcome == OUTCOME_OK && call->etcd->revision != ETCD_OMITTED &&
         call->etcd->revision - etcd_surely_wrote(call->etcd) < revision;
}

static bool is_outdated(const struct object_state *state, const struct call *call) {
  return precedes(call, revision_of(state));
}

/* Refutes a revision that goes back, which no unknown outcome can explain. */
static bool decide(struct object_calls *part, struct order_budget *budget, struct order *order) {
  (void)budget;
  const struct call *calls = part->calls;
  uint32_t count, *ends = calls_by_completion(part, &count), next = 0;
  int64_t newest = 0;
  for (uint32_t i = part->given; i < part->count && order->stuck == NO_CALL; i++) {
    for (; next < count && calls[ends[next]].complete < calls[i].invoke; next++)
      if (calls[ends[next]].etcd->revision > newest)
        newest = calls[ends[next]].etcd->revision;
    if (precedes(&calls[i], newest))
      order->stuck = i;
  }
  free(ends);
  return order->stuck != NO_CALL;
}

static bool apply(struct object_state *state, const struct call *call) {
  return execute(state, call, NULL);
}

static void describe_conflict(struct object_state *state, const struct call *call, struct bytes *words) {
  const size_t mark = state->undo.bytes.size;
  execute(state, call, words);
  state_roll_back(state, mark);
}

static void append_separator(struct bytes *json) {
  if (json->data[json->size - 1] != '[')
    bytes_append_u8(json, ',');
}

static void write_state(const struct object_state *state, struct bytes *json) {
  const struct etcd_store *store = state->memory;
  const struct etcd_facts *facts = state->knowledge;
  bytes_append_format(json, "{\"revision\":%" PRId64 ",\"kvs\":[", revision_of(state));
  for (uint32_t i = 0; i < facts->key_count; i++)
    if (store->pairs[i].version > 0) {
      append_separator(json);
      append_pair(&store->pairs[i], true, json);
    }
  bytes_append_format(json, "],\"compacted\":%" PRId64 ",\"leases\":[", store->oldest - 1);
  for (uint32_t i = 0; i < facts->lease_count; i++)
    if (lease_flags(state)[i]) {
      append_separator(json);
      bytes_append_format(json, "%" PRId64, facts->leases[i]);
    }
  bytes_append_format(json, "]}");
}

static const char *find_unchecked(const struct call *call) {
  if (call->function == ETCD_OP_RANGE && call->etcd->argument > 0 &&
      call->etcd->argument < call->etcd->revision)
    return "the keys that a range returns for an old revision are not checked";
  return NULL;
}

const struct object_model etcd_model = {
    .entry = &model_table[MODEL_ETCD],
    .contents = CONTENTS_STATE,
    .filling = ETCD_OP_TXN,
    .accumulates = true,
    .decode = decode,
    .find_unchecked = find_unchecked,
    .prepare = prepare,
    .forget = forget,
    .compared = sizeof(struct etcd_store),
    .decide = decide,
    .class_of = class_of,
    .is_outdated = is_outdated,
    .apply = apply,
    .write_state = write_state,
    .describe_conflict = describe_conflict,
};
