#include "harness/campaign/search/turns.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"

static unsigned main_kind(const struct pool_fault *entry) {
  return kinds_main_of(entry->fault->description.name);
}

unsigned turns_kinds(const struct fault_pool *pool, bool (*test)(const struct pool_fault *)) {
  unsigned kinds = 0;
  for (size_t i = 0; i < pool->count; i++)
    if (test(&pool->faults[i]))
      kinds |= main_kind(&pool->faults[i]);
  return kinds;
}

struct pool_subset turns_faults(const struct fault_pool *pool, unsigned kinds) {
  struct pool_subset faults = pool_select(pool, NULL, pool_is_usable);
  for (size_t i = 0; i < pool->count; i++)
    if (!(main_kind(&pool->faults[i]) & kinds))
      pool_subset_remove(&faults, i);
  return faults;
}

void turns_init(struct turns *turns, const struct fault_pool *pool, uint64_t seed) {
  struct random random;
  random_seed(&random, seed ^ 0x7475726e);
  *turns = (struct turns){.asked = turns_kinds(pool, pool_is_usable)};
  for (size_t i = 0; i < KINDS_MAX; i++)
    turns->order[i] = 1u << i;
  random_shuffle(&random, turns->order, KINDS_MAX, sizeof *turns->order);
  const unsigned named = turns_kinds(pool, pool_is_named);
  for (size_t i = 0, first = 0; i < KINDS_MAX; i++) {
    const unsigned kind = turns->order[i];
    if (!(kind & named))
      continue;
    turns->order[i] = turns->order[first];
    turns->order[first++] = kind;
  }
}

void turns_free(struct turns *turns) {
  for (size_t i = 0; i < KINDS_MAX; i++)
    free(turns->reasons[i]);
}

void turns_put_first(struct turns *turns, unsigned kind) {
  size_t at = 0;
  while (turns->order[at] != kind)
    at++;
  memmove(turns->order + 1, turns->order, at * sizeof *turns->order);
  turns->order[0] = kind;
}

/* Shards need not have the same seed, so the deal ignores the order. */
void turns_deal(struct turns *turns, const struct fault_pool *pool, int64_t shard, int64_t shards) {
  assert(shard >= 1 && shard <= shards);
  turns->excused = turns_kinds(pool, pool_was_injected);
  const unsigned open = turns->asked & ~turns->excused;
  int64_t rank = 0;
  for (size_t i = 0; i < KINDS_MAX; i++)
    if ((open >> i & 1) && rank++ % shards != shard - 1)
      turns->excused |= 1u << i;
}

static size_t index_of(unsigned kind) {
  assert(__builtin_popcount(kind) == 1);
  return (size_t)__builtin_ctz(kind);
}

bool turns_have_begun(const struct turns *turns, unsigned kind) {
  return turns->tries[index_of(kind)] > 0;
}

bool turns_are_used_up(const struct turns *turns, unsigned kind) {
  return turns->tries[index_of(kind)] >= TURN_TRIES;
}

/* A follow-up in another kind's turn does not replace the first turn of its own kind. */
unsigned turns_next(const struct turns *turns, const struct fault_pool *pool, size_t count) {
  const unsigned open = turns_kinds(pool, pool_is_usable) & ~turns->excused & ~turns->running,
                 injected = turns_kinds(pool, pool_was_injected);
  unsigned next = 0;
  for (int tries = 0; tries < TURN_TRIES; tries++)
    for (size_t i = 0; i < KINDS_MAX && (size_t)__builtin_popcount(next) < count; i++) {
      const unsigned kind = turns->order[i];
      if ((open & kind) && turns->tries[index_of(kind)] == tries && (tries == 0 || !(injected & kind)))
        next |= kind;
    }
  return next;
}

static void note_reasons(struct turns *turns, unsigned kinds, const json_t *result) {
  const char *name;
  json_t *row;
  json_object_foreach(json_object_get(result, "faults"), name, row) {
    const unsigned kind = kinds_main_of(name) & kinds;
    const char *reason = json_string_value(json_array_get(json_object_get(row, "reasons"), 0));
    if (kind == 0 || !reason)
      continue;
    free(turns->reasons[index_of(kind)]);
    turns->reasons[index_of(kind)] = xstrdup(reason);
  }
}

void turns_record(struct turns *turns, const struct fault_pool *pool, unsigned kinds,
                  const struct settings *settings, const json_t *result) {
  for (size_t i = 0; i < KINDS_MAX; i++)
    turns->tries[i] += (int)(kinds >> i & 1);
  note_reasons(turns, kinds, result);
  turns->load_ns += settings->time_ns;
  const struct pool_subset faults = pool_select(pool, settings->nemesis, NULL);
  for (size_t i = 0; i < pool->count; i++)
    for (size_t name = 0; faults.has[i] && name < NAMES_MAX_SHARED; name++)
      if (pool->faults[i].named_by >> name & 1)
        turns->named_ns[name] += settings->time_ns / (int64_t)faults.count;
}

struct pool_subset turns_neglected_name(const struct turns *turns, const struct fault_pool *pool,
                                        int64_t least_ns) {
  /* A name whose faults never take effect gets no share. */
  uint64_t names = 0, neglected = 0;
  for (size_t i = 0; i < pool->count; i++)
    if (pool_is_usable(&pool->faults[i]) && pool_was_injected(&pool->faults[i]))
      names |= pool->faults[i].named_by;
  const int64_t shares = __builtin_popcount(turns->asked) + __builtin_popcountll(names);
  for (size_t name = 0; name < NAMES_MAX_SHARED; name++) {
    if (!(names >> name & 1) || turns->load_ns / shares - turns->named_ns[name] < least_ns)
      continue;
    least_ns = turns->load_ns / shares - turns->named_ns[name];
    neglected = UINT64_C(1) << name;
  }
  struct pool_subset faults = pool_select(pool, NULL, pool_is_usable);
  for (size_t i = 0; i < pool->count; i++)
    if (!(pool->faults[i].named_by & neglected))
      pool_subset_remove(&faults, i);
  return faults;
}
