/* coverage.c: chooses the places of a crash by how often each has had one, and reports the counts. */
#include <assert.h>

#include "nemesis/places/places.h"

#define COUNT_MAX 1000000

static size_t index_of(const struct fault *fault) {
  assert(fault_is_crash_point(fault));
  return (size_t)(fault - crash_point_faults.faults);
}

static int crashes_by(const struct place_row *row, size_t fault) {
  return row->own.crashes[fault] + row->earlier.crashes[fault];
}

/* Returns true if two faults reach the same code, however they then crash it. */
static bool prepare_alike(const struct fault *one, const struct fault *other) {
  return one->restarts_first == other->restarts_first &&
         (!((one->touches | other->touches) & TOUCHES_LINKS) || one->aim == other->aim);
}

/* The places with the lowest rank are due. Similar faults share the work, and each still gets to every place
 * in the end. A vain wait counts too, so that a rare place does not take all the time. */
static int rank_of(const struct place_row *row, const struct fault *fault) {
  int rank = 3 * crashes_by(row, index_of(fault));
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++)
    if (prepare_alike(fault, &crash_point_faults.faults[i]))
      rank += crashes_by(row, i) + row->own.waits[i] + row->earlier.waits[i];
  return rank;
}

static bool is_covered(const struct place_row *row) {
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++)
    if (crashes_by(row, i) > 0)
      return true;
  return false;
}

static bool suits(const struct place_row *row, const struct fault *fault) {
  return !row->is_avoided && row->place.is_recovering == fault->restarts_first;
}

void places_arm(struct places *table, const struct aim *aim) {
  int lowest = INT32_MAX;
  places_lock(table);
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++)
    if (suits(row, aim->fault) && rank_of(row, aim->fault) < lowest)
      lowest = rank_of(row, aim->fault);
  for (struct place_row *row = table->rows; row < table->rows + table->count; row++) {
    const bool is_due = suits(row, aim->fault) && (rank_of(row, aim->fault) == lowest || !is_covered(row));
    /* A step may pass a place several times, so later visits try the second and third. */
    row->wanted = is_due ? 1 + crashes_by(row, index_of(aim->fault)) / 2 % 3 : 0;
  }
  table->named = aim->moment;
  table->follows_restart = aim->fault->restarts_first;
  table->has_met = false;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    struct node_places *node = &table->nodes[i];
    assert(node->state == TRAP_OPEN);
    memset(node->met, 0, sizeof node->met);
    node->matches = 0;
    if (aim->targets[i] && aim->cuts) { /* What it did before its isolation is over. */
      node->is_recovering = false;
      memset(node->recent, 0, sizeof node->recent);
    }
    node->state = aim->targets[i] ? TRAP_ARMED : TRAP_OPEN;
  }
  places_unlock(table);
}

void places_widen(struct places *table, const struct fault *fault) {
  places_lock(table);
  for (struct place_row *row = table->rows; row < table->rows + table->count; row++) {
    row->own.waits[index_of(fault)] += row->wanted > 0;
    row->wanted = !row->is_avoided;
  }
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    memset(table->nodes[i].met, 0, sizeof table->nodes[i].met);
  places_unlock(table);
}

json_t *places_count_crash(struct node_places *node, const struct fault *fault, struct crash_moment *moment) {
  struct places *table = node->table;
  json_t *calls = json_array();
  places_lock(table);
  assert(node->recent[0] > 0);
  struct place_row *row = &table->rows[node->recent[0] - 1];
  const bool is_early =
      *table->named.place.call ? table->named.is_early : crashes_by(row, index_of(fault)) % 2 == 1;
  *moment = (struct crash_moment){.place = row->place,
                                  .occurrence = node->occurrence,
                                  .is_early = is_early && fault->kind == FAULT_POINT_KILL &&
                                              !call_has_verb(row->place.call, "sync")};
  row->own.crashes[index_of(fault)]++;
  for (size_t i = RECENT_CALLS; i-- > 1;)
    if (node->recent[i] > 0)
      json_array_append_new(calls, json_string(table->rows[node->recent[i] - 1].place.call));
  places_unlock(table);
  return calls;
}

void places_release(struct places *table) {
  if (!table)
    return;
  places_lock(table);
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    table->nodes[i].state = TRAP_OPEN;
  places_unlock(table);
}

/* ---- JSON ---- */

/* Returns a name such as "kill-one". */
static const char *short_name(size_t fault) {
  return crash_point_faults.faults[fault].description.name + sizeof CRASH_POINT;
}

static json_t *counts_json(const int32_t *counts) {
  json_t *object = json_object();
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++)
    if (counts[i] > 0)
      json_object_set_new(object, short_name(i), json_integer(counts[i]));
  return object;
}

json_t *places_json(struct places *table) {
  json_t *rows = json_array();
  places_lock(table);
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++)
    if (row->is_seen || memcmp(&row->own, &(struct place_tally){0}, sizeof row->own) != 0)
      json_array_append_new(rows,
                            json_pack("{s:s, s:s, s:b, s:o, s:o}", "call", row->place.call, "after",
                                      row->place.after, "recovering", row->place.is_recovering, "crashes",
                                      counts_json(row->own.crashes), "waits", counts_json(row->own.waits)));
  places_unlock(table);
  return rows;
}

static void read_counts(const json_t *object, int32_t *counts) {
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++) {
    const json_int_t count = json_integer_value(json_object_get(object, short_name(i)));
    counts[i] = count >= 0 && count < COUNT_MAX ? (int32_t)count : COUNT_MAX;
  }
}

void places_load(struct places *table, const json_t *rows) {
  const json_t *object;
  size_t i;
  places_lock(table);
  json_array_foreach(rows, i, object) {
    struct place_row *row = places_row(table, crash_place_of(object));
    if (!row)
      break;
    read_counts(json_object_get(object, "crashes"), row->earlier.crashes);
    read_counts(json_object_get(object, "waits"), row->earlier.waits);
    row->is_avoided = json_is_true(json_object_get(object, "avoided"));
  }
  places_unlock(table);
}
