#include "checker/verify/etcd.h"

#include <inttypes.h>
#include <stdlib.h>

#include "histories/values/etcd_operation.h"

struct verified_etcd {
  struct history *texts;
  int64_t revision, compacted;
  struct etcd_pair *pairs; /* The existing keys, in order */
  size_t count, capacity;
  struct hash_table leases; /* Of uint64_t */
  bool has_changed;         /* In the current call */
};

static bool precedes(struct text key, struct text other) {
  const struct text a = without_quotes(key), b = without_quotes(other);
  return bytes_order(a.data, a.size, b.data, b.size) < 0;
}

static size_t position_of(const struct verified_etcd *etcd, struct text key) {
  return COUNT_WHILE(i, etcd->count, precedes(etcd->pairs[i].key, key));
}

/* Returns zeros for an absent key. */
static struct etcd_pair look_up(const struct verified_etcd *etcd, struct text key) {
  const size_t at = position_of(etcd, key);
  return at < etcd->count && text_equal(etcd->pairs[at].key, key) ? etcd->pairs[at] : (struct etcd_pair){0};
}

static bool erase(struct verified_etcd *etcd, struct text key) {
  const size_t at = position_of(etcd, key);
  if (look_up(etcd, key).version == 0)
    return false;
  memmove(etcd->pairs + at, etcd->pairs + at + 1, (--etcd->count - at) * sizeof *etcd->pairs);
  etcd->has_changed = true;
  return true;
}

static void put(struct verified_etcd *etcd, struct etcd_pair pair) {
  erase(etcd, pair.key);
  const size_t at = position_of(etcd, pair.key);
  ARRAY_MAKE_ROOM(etcd->pairs, etcd->count, etcd->capacity);
  memmove(etcd->pairs + at + 1, etcd->pairs + at, (etcd->count++ - at) * sizeof *etcd->pairs);
  etcd->pairs[at] = pair;
  etcd->has_changed = true;
}

/* Returns the correct result, which is valid until the next change. */
static struct etcd_step_result execute_step(struct verified_etcd *etcd, const struct etcd_step *step) {
  const int64_t version = look_up(etcd, step->key).version;
  if (step->kind == ETCD_STEP_DELETE)
    return (struct etcd_step_result){.deleted = erase(etcd, step->key)};
  if (step->kind == ETCD_STEP_PUT) {
    if (step->lease == 0 || hash_table_find(&etcd->leases, sizeof(uint64_t), (uint64_t)step->lease))
      put(etcd, (struct etcd_pair){step->key, step->value, etcd->revision + 1, version + 1, step->lease});
    return (struct etcd_step_result){0};
  }
  const size_t first = position_of(etcd, step->key);
  size_t end = first + (version > 0);
  if (step->end.data)
    end = step->end.size == 3 && step->end.data[1] == '\0' ? etcd->count : position_of(etcd, step->end);
  if (end <= first)
    return (struct etcd_step_result){0};
  const int64_t count = (int64_t)(end - first);
  return (struct etcd_step_result){
      .count = count,
      .pairs = etcd->pairs + first,
      .pair_count = (size_t)(step->limit > 0 && step->limit < count ? step->limit : count)};
}

static bool agrees(int64_t recorded, int64_t correct) {
  return recorded == ETCD_OMITTED || recorded == correct;
}

static bool results_agree(const struct etcd_step_result *recorded, struct etcd_step_result correct) {
  if (recorded->pairs && recorded->pair_count != correct.pair_count)
    return false;
  for (size_t i = 0; recorded->pairs && i < correct.pair_count; i++) {
    const struct etcd_pair *a = &recorded->pairs[i], *b = &correct.pairs[i];
    if (!text_equal(a->key, b->key) || (a->value.data && !text_equal(a->value, b->value)) ||
        !agrees(a->mod_revision, b->mod_revision) || !agrees(a->version, b->version))
      return false;
  }
  return agrees(recorded->count, correct.count) && agrees(recorded->deleted, correct.deleted);
}

static bool execute_steps(struct verified_etcd *etcd, const struct etcd_operation *operation) {
  size_t met = 0;
  for (size_t i = 0; i < operation->condition_count; i++) {
    const struct etcd_pair pair = look_up(etcd, operation->conditions[i].key);
    met += (operation->conditions[i].is_of_version ? pair.version : pair.mod_revision) ==
           operation->conditions[i].expected;
  }
  const bool succeeds = met == operation->condition_count;
  const struct etcd_steps steps = operation->branches[succeeds];
  bool fits =
      !operation->results || (operation->succeeded == succeeds && operation->result_count == steps.count);
  for (size_t i = 0; fits && i < steps.count; i++) {
    const struct etcd_step_result correct = execute_step(etcd, &steps.all[i]);
    fits = !operation->results || results_agree(&operation->results[i], correct);
  }
  return fits;
}

/* Returns the error with which the call fails, or NULL. */
static const char *error_of(const struct verified_etcd *etcd, const struct etcd_operation *operation) {
  const int64_t revision = operation->argument;
  const bool reads = operation->function == ETCD_OP_RANGE && revision != 0,
             compacts = operation->function == ETCD_OP_COMPACT;
  if ((reads && revision < etcd->compacted) || (compacts && revision <= etcd->compacted))
    return "\"compacted\"";
  return (reads || compacts) && revision > etcd->revision ? "\"future-revision\"" : NULL;
}

static bool execute(struct verified_etcd *etcd, const struct verified_call *call,
                    const struct etcd_operation *operation) {
  const char *error = error_of(etcd, operation);
  const int64_t argument = operation->argument;
  if (call->end == END_REFUSED)
    return text_equal(call->error, text_of(error));
  if (error)
    return call->end == END_UNKNOWN;
  etcd->has_changed = false;
  if (operation->function == ETCD_OP_COMPACT) {
    etcd->compacted = argument;
  } else if (operation->function == ETCD_OP_GRANT) {
    hash_table_add(&etcd->leases, sizeof(uint64_t), (uint64_t)argument);
  } else if (operation->function == ETCD_OP_REVOKE) {
    hash_table_remove(&etcd->leases, sizeof(uint64_t), (uint64_t)argument);
    for (size_t i = etcd->count; i-- > 0;)
      if (argument != 0 && etcd->pairs[i].lease == argument)
        erase(etcd, etcd->pairs[i].key);
  } else if ((argument == 0 || argument == etcd->revision) && !execute_steps(etcd, operation)) {
    return false;
  }
  etcd->revision += etcd->has_changed;
  return agrees(operation->revision, etcd->revision);
}

bool verified_etcd_execute(struct verified_etcd *etcd, const struct verified_call *call,
                           struct bytes *found) {
  const int64_t revision = etcd->revision;
  const int function = model_function(&model_table[MODEL_ETCD], call->function);
  const struct text result = call->end == END_DONE && !call->output.data ? text_of("null") : call->output;
  struct etcd_operation operation;
  assert(function >= 0);
  const char *fault =
      etcd_operation_parse(etcd->texts, (enum etcd_function)function, call->input, result, &operation);
  if (fault)
    bytes_append_format(found, "%s", fault);
  else if (!execute(etcd, call, &operation))
    bytes_append_format(found, "the store is at revision %" PRId64 " and gives another result", revision);
  else
    return true;
  return false;
}

const char *verified_etcd_new(struct history *texts, struct text initial, struct verified_etcd **etcd) {
  struct etcd_operation state;
  const char *fault = etcd_operation_parse(texts, ETCD_OP_STATE, initial, (struct text){0}, &state);
  *etcd = xmalloc(sizeof **etcd);
  **etcd = (struct verified_etcd){.texts = texts, .revision = state.revision, .compacted = state.argument};
  for (size_t i = 0; !fault && i < state.results->pair_count; i++)
    put(*etcd, state.results->pairs[i]);
  for (size_t i = 0; i < state.lease_count; i++)
    hash_table_add(&(*etcd)->leases, sizeof(uint64_t), (uint64_t)state.leases[i]);
  return fault;
}

void verified_etcd_free(struct verified_etcd *etcd) {
  if (!etcd)
    return;
  hash_table_free(&etcd->leases, sizeof(uint64_t));
  free(etcd->pairs);
  free(etcd);
}
