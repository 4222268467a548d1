/* table.c: turns the calls of nodes into places. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>

#include "nemesis/places/places.h"

/* Beyond this many places with one verb below one top directory, the names are probably data. */
#define SIMILAR_MAX 48
/* A recovery ends when a place recurs after this many reports of progress. */
#define STEADY_TICKS 2
/* Elections replace small files too, such as that of the term and vote. */
#define SMALL_FILE_MAX 512

struct places *places_new(void) {
  struct places *table = mmap(NULL, sizeof *table, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (table == MAP_FAILED)
    return NULL;
  pthread_mutexattr_t shared;
  pthread_mutexattr_init(&shared);
  pthread_mutexattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&shared, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init(&table->mutex, &shared);
  pthread_mutexattr_destroy(&shared);
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    table->nodes[i].table = table;
  return table;
}

void places_free(struct places *table) {
  if (table)
    munmap(table, sizeof *table);
}

/* A disk that is killed with the lock leaves at most a row that is not counted yet. */
void places_lock(struct places *table) {
  if (pthread_mutex_lock(&table->mutex) == EOWNERDEAD)
    pthread_mutex_consistent(&table->mutex);
}

void places_unlock(struct places *table) {
  pthread_mutex_unlock(&table->mutex);
}

/* Replaces a place by one that stands for all its further siblings, if it has too many. */
static bool merge_if_crowded(const struct places *table, struct crash_place *place) {
  const bool has_directory = strchr(place->call, '/') != NULL;
  const size_t size = strcspn(place->call, has_directory ? "/" : " ") + 1;
  size_t similar = 0;
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++)
    similar += row->place.is_recovering == place->is_recovering &&
               strncmp(row->place.call, place->call, size) == 0 &&
               (has_directory || !strchr(row->place.call, '/'));
  if (similar < SIMILAR_MAX || size + sizeof "**" > sizeof place->call)
    return false;
  memcpy(place->call + size, "**", sizeof "**");
  place->after[0] = '\0';
  return true;
}

static size_t find(const struct places *table, const struct crash_place *place, uint64_t *hash) {
  *hash = checksum_fold(checksum(place->call, strlen(place->call)), place->after, strlen(place->after)) +
          place->is_recovering;
  size_t i = 0;
  while (i < table->count && table->hashes[i] != *hash)
    i++;
  return i;
}

struct place_row *places_row(struct places *table, struct crash_place place) {
  uint64_t hash;
  size_t i = find(table, &place, &hash);
  if (i == table->count && merge_if_crowded(table, &place))
    i = find(table, &place, &hash);
  if (i == PLACES_MAX) {
    table->is_full = true;
    return NULL;
  }
  if (i == table->count) {
    table->rows[i] = (struct place_row){.place = place, .wanted = 1};
    table->hashes[table->count++] = hash;
  }
  return &table->rows[i];
}

void places_note_start(struct node_places *node) {
  places_lock(node->table);
  node->life++;
  node->origin = node->next_origin;
  node->next_origin = (struct place_origin){0};
  node->is_sweeping = false;
  node->is_recovering = node->table->tick > 0;
  memset(node->first_tick, 0, sizeof node->first_tick);
  memset(node->recent, 0, sizeof node->recent);
  places_unlock(node->table);
}

/* The context comes from the same file or directory, so that other threads do not multiply the places. A new
 * name needs none, and a removal only tells the first of a series from the others. */
static struct crash_place place_of(const struct node_places *node, const char *call,
                                   const struct place_context *context) {
  struct crash_place place = {.is_recovering = node->is_recovering};
  const char *last = context->life == node->life ? context->call : "";
  memcpy(place.call, call, strlen(call));
  if (call_has_verb(call, "remove") ? strcmp(last, call) == 0
                                    : !call_has_verb(call, "create") && !call_has_verb(call, "rename"))
    memcpy(place.after, last, strlen(last));
  return place;
}

static void note_recent(struct node_places *node, size_t index) {
  const struct place_row *rows = node->table->rows;
  size_t at = 0;
  while (at + 1 < RECENT_CALLS && node->recent[at] > 0 &&
         strcmp(rows[node->recent[at] - 1].place.call, rows[index].place.call) != 0)
    at++;
  memmove(node->recent + 1, node->recent, at * sizeof *node->recent);
  node->recent[0] = (uint16_t)(index + 1);
}

/* A recovery lasts while a fault waits in it, so that the fault can reach every place that it once had by
 * chance. */
static void track_recovery(struct node_places *node, size_t index) {
  const uint32_t tick = node->table->tick;
  if (node->first_tick[index] == 0)
    node->first_tick[index] = tick;
  if (node->is_recovering && tick < node->first_tick[index] + STEADY_TICKS)
    return;
  if (node->state == TRAP_ARMED)
    node->table->is_steady = true;
  if (node->state != TRAP_ARMED || !node->table->follows_restart)
    node->is_recovering = false;
}

static bool is_due(struct node_places *node, size_t index) {
  struct places *table = node->table;
  const struct place_row *row = &table->rows[index];
  node->occurrence = ++node->met[index];
  if (*table->named.place.call)
    return crash_moment_matches(&table->named, &row->place) && ++node->matches == table->named.occurrence;
  return row->wanted > 0 && node->occurrence >= row->wanted;
}

bool places_meet(struct node_places *node, const char *call, struct place_context *context) {
  struct places *table = node->table;
  assert(strlen(call) < CALL_TEXT_SIZE);
  places_lock(table);
  const struct crash_place place = place_of(node, call, context);
  /* Some recoveries sync every file that they find, which is one step. */
  const bool was_sweeping = node->is_sweeping;
  node->is_sweeping = call_has_verb(call, "sync") && !*place.after;
  const bool counts = table->tick > 0 && node->state <= TRAP_ARMED && !(was_sweeping && node->is_sweeping);
  struct place_row *row = counts ? places_row(table, place) : NULL;
  if (node->state == TRAP_ARMED)
    table->has_called = true;
  context->life = node->life;
  memcpy(context->call, call, strlen(call) + 1);
  bool holds = false;
  if (row) {
    const size_t index = (size_t)(row - table->rows);
    row->calls++;
    table->calls++;
    if (node->is_recovering && node->origin.row > 0)
      row->origin = node->origin;
    note_recent(node, index);
    track_recovery(node, index);
    holds = node->state == TRAP_ARMED && is_due(node, index);
  }
  if (holds)
    node->state = TRAP_HOLDING;
  places_unlock(table);
  return holds;
}

void places_note_size(struct node_places *node, const char *call, int64_t size) {
  struct places *table = node->table;
  assert(call_has_verb(call, "rename") || call_has_verb(call, "remove"));
  places_lock(table);
  if (size > SMALL_FILE_MAX && !node->is_recovering) {
    for (struct place_row *row = table->rows; row < table->rows + table->count; row++)
      row->compacts |= !row->place.is_recovering && strcmp(row->place.call, call) == 0;
    node->compactions += node->compacted_tick != table->tick;
    node->compacted_tick = table->tick;
  }
  places_unlock(table);
}
