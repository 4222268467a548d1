/* touches.c: finds the writes of an entry in a dump. Only the server knows how it stores a key, so a write
 * belongs to an entry whose name contains its key. */
#include <stdlib.h>
#include <sys/param.h>

#include "harness/check/keys.h"
#include "harness/judge/divergence/internal.h"
#include "histories/jscan.h"
#include "workloads/workloads.h"

#define LAST_WRITES 3
/* A longer key is closer to the entry than any number of other names can make a shorter one. */
#define KEY_WEIGHT (JSCAN_MAX_DEPTH + 2)

struct origin {
  struct words scalars; /* Of one dump's value */
  size_t matches;
  const struct operation *operation;
};

struct search {
  const struct difference *difference;
  size_t closeness;                          /* Of the operations so far */
  const struct operation *last[LAST_WRITES]; /* The newest first */
  struct origin origins[CLUSTER_NODES_MAX];
};

static bool names_key(const struct difference *difference, const char *key) {
  bool is_named = text_names_key(text_of(difference->name), key);
  for (size_t i = 0; difference->is_item && i < CLUSTER_NODES_MAX; i++)
    is_named |= text_names_key(text_of(difference->values[i]), key);
  return is_named;
}

/* Returns 0 unless the operation has the entry's key. A key may hold many entries, such as the tables of a
 * namespace, so further names in the value count too. */
static size_t closeness_of(const struct difference *difference, const struct operation *operation,
                           const struct words *keys) {
  size_t closeness = 0;
  for (size_t i = 0; i < keys->count; i++)
    if (names_key(difference, keys->items[i]))
      closeness = MAX(closeness, KEY_WEIGHT * strlen(keys->items[i]));
  if (closeness == 0 || operation->arguments->kind != OPERATION_CALL)
    return closeness;
  struct words scalars = {};
  keys_add_of_json(&scalars, operation_input(operation));
  for (size_t i = 0; i < difference->path.count; i++)
    closeness += words_have(&scalars, difference->path.items[i]);
  words_free(&scalars);
  return closeness;
}

static void note_origin(struct origin *origin, const struct operation *operation, const struct words *keys) {
  size_t matches = 0;
  for (size_t i = 0; i < origin->scalars.count; i++) {
    const char *scalar = origin->scalars.items[i];
    matches += !words_have(keys, scalar) && (text_names_key(operation_input(operation), scalar) ||
                                             text_names_key(operation_output(operation), scalar));
  }
  if (matches == 0 || matches < origin->matches)
    return;
  origin->matches = matches;
  origin->operation = operation;
}

static void note_write(struct search *search, const struct operation *operation, const struct words *keys) {
  const size_t closeness = closeness_of(search->difference, operation, keys);
  if (closeness == 0 || closeness < search->closeness)
    return;
  if (closeness > search->closeness) {
    memset((void *)search->last, 0, sizeof search->last);
    for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
      search->origins[i] = (struct origin){search->origins[i].scalars};
  }
  search->closeness = closeness;
  memmove((void *)(search->last + 1), (const void *)search->last, sizeof search->last - sizeof *search->last);
  search->last[0] = operation;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    note_origin(&search->origins[i], operation, keys);
}

static void add_touch(struct touches *touches, const struct operation *operation) {
  size_t at = 0;
  while (at < touches->count && operation && touches->operations[at] < operation)
    at++;
  if (!operation || (at < touches->count && touches->operations[at] == operation))
    return;
  assert(touches->count < TOUCHES_MAX);
  for (size_t i = touches->count++; i > at; i--)
    touches->operations[i] = touches->operations[i - 1];
  touches->operations[at] = operation;
}

void touches_find(const struct history *history, const struct differences *found,
                  struct touches out[DIFFERENCES_MAX]) {
  const size_t count = MIN(found->count, DIFFERENCES_MAX);
  struct search searches[DIFFERENCES_MAX] = {};
  for (size_t i = 0; i < count; i++) {
    searches[i].difference = &found->first[i];
    for (size_t dump = 0; dump < CLUSTER_NODES_MAX; dump++)
      keys_add_of_json(&searches[i].origins[dump].scalars, text_of(found->first[i].values[dump]));
  }
  for (size_t position = 0; position < history->count && count > 0; position++) {
    const struct operation *operation = &history->operations[position];
    if (operation->outcome == OUTCOME_FAIL || !workload_is_recorded_write(operation))
      continue;
    struct words keys = {};
    keys_add_of_operation(&keys, operation);
    for (size_t i = 0; i < count; i++)
      note_write(&searches[i], operation, &keys);
    words_free(&keys);
  }
  for (size_t i = 0; i < count; i++) {
    out[i] = (struct touches){};
    for (size_t k = 0; k < LAST_WRITES; k++)
      add_touch(&out[i], searches[i].last[k]);
    for (size_t dump = 0; dump < CLUSTER_NODES_MAX; dump++) {
      add_touch(&out[i], searches[i].origins[dump].operation);
      words_free(&searches[i].origins[dump].scalars);
    }
  }
}
