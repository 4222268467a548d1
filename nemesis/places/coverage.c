/* coverage.c: chooses the places of a crash by how often each has had one, and reports the counts. */
#include <assert.h>

#include "nemesis/places/places.h"

#define COUNT_MAX 1000000
#define BUSY_PART 16          /* A call that makes up more than this part of all is on the ordinary path. */
#define UNCOVERED_WAITS_MAX 6 /* After that many, a place without a crash gets no further first crashes. */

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

/* After an isolation, the appends to a log come first, and only by chance in a step of catching up. A crash
 * at a rarer place is more likely to be in that step, and to recur there. */
static bool is_deferred(const struct places *table, const struct place_row *row, const struct fault *fault) {
  if (!(fault->touches & TOUCHES_LINKS))
    return false;
  uint64_t calls = 0;
  for (const struct place_row *other = table->rows; other < table->rows + table->count; other++)
    if (strcmp(other->place.call, row->place.call) == 0)
      calls += other->calls;
  return calls > table->calls / BUSY_PART;
}

/* The places with the lowest rank are due. Similar faults share the work, and each still gets to every place
 * in the end. A wait that timed out counts too, so that a rare place does not take all the time. */
static int rank_of(const struct places *table, const struct place_row *row, const struct fault *fault) {
  int rank = 3 * crashes_by(row, index_of(fault)) + is_deferred(table, row, fault);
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

static int lowest_rank(const struct places *table, const struct fault *fault) {
  int lowest = INT32_MAX;
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++)
    if (suits(row, fault) && rank_of(table, row, fault) < lowest)
      lowest = rank_of(table, row, fault);
  return lowest;
}

static int waits_for(const struct place_row *row) {
  int waits = 0;
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++)
    waits += row->own.waits[i] + row->earlier.waits[i];
  return waits;
}

static struct crash_moment moment_of(const struct places *table, struct place_origin origin) {
  assert(origin.row > 0 && origin.row <= table->count);
  return (struct crash_moment){table->rows[origin.row - 1].place, .is_early = origin.is_early,
                               .occurrence = 1};
}

struct crash_moment places_choose_first(struct places *table, const struct fault *fault) {
  struct crash_moment first = {0};
  places_lock(table);
  const int lowest = lowest_rank(table, fault);
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++) {
    const bool is_due =
        is_covered(row) ? rank_of(table, row, fault) == lowest : waits_for(row) <= UNCOVERED_WAITS_MAX;
    if (!suits(row, fault) || !is_due || waits_for(row) == 0 || row->origin.row == 0 ||
        row->origin.is_power_loss != (fault->kind == FAULT_POINT_POWER_LOSS) ||
        table->rows[row->origin.row - 1].is_avoided)
      continue;
    first = moment_of(table, row->origin);
    if (!is_covered(row))
      break;
  }
  places_unlock(table);
  return first;
}

void places_arm(struct places *table, const struct aim *aim) {
  places_lock(table);
  const int lowest = lowest_rank(table, aim->fault);
  for (struct place_row *row = table->rows; row < table->rows + table->count; row++) {
    const bool is_due =
        suits(row, aim->fault) && (rank_of(table, row, aim->fault) == lowest ||
                                   (!is_covered(row) && !is_deferred(table, row, aim->fault)));
    /* A step may pass a place several times, so later visits try the second and third. */
    row->wanted = is_due ? 1 + crashes_by(row, index_of(aim->fault)) / 2 % 3 : 0;
  }
  table->named = aim->moment;
  table->follows_restart =
      aim->fault->restarts_first &&
      (!*aim->moment.place.call || aim->moment.is_in_any_phase || aim->moment.place.is_recovering);
  table->has_called = table->is_steady = false;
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
  table->named = (struct crash_moment){0};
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
  for (struct node_places *held = table->nodes; held < table->nodes + CLUSTER_NODES_MAX; held++)
    if (held->state == TRAP_HOLDING)
      held->next_origin =
          (struct place_origin){held->recent[0], moment->is_early, fault->kind == FAULT_POINT_POWER_LOSS};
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

static json_t *row_json(const struct places *table, const struct place_row *row) {
  json_t *object = json_pack("{s:s, s:s, s:b, s:o, s:o}", "call", row->place.call, "after", row->place.after,
                             "recovering", row->place.is_recovering, "crashes", counts_json(row->own.crashes),
                             "waits", counts_json(row->own.waits));
  if (row->compacts)
    json_object_set_new(object, "compacts", json_true());
  if (row->origin.row > 0) {
    const struct crash_moment first = moment_of(table, row->origin);
    json_object_set_new(
        object, "origin",
        json_pack("{s:o, s:b}", "place", crash_moment_json(&first), "power", row->origin.is_power_loss));
  }
  return object;
}

json_t *places_json(struct places *table) {
  json_t *rows = json_array();
  places_lock(table);
  for (const struct place_row *row = table->rows; row < table->rows + table->count; row++)
    if (row->calls > 0 || memcmp(&row->own, &(struct place_tally){0}, sizeof row->own) != 0)
      json_array_append_new(rows, row_json(table, row));
  places_unlock(table);
  return rows;
}

static void read_counts(const json_t *object, int32_t *counts) {
  for (size_t i = 0; i < CRASH_POINT_FAULTS; i++) {
    const json_int_t count = json_integer_value(json_object_get(object, short_name(i)));
    counts[i] = count >= 0 && count < COUNT_MAX ? (int32_t)count : COUNT_MAX;
  }
}

static struct place_origin read_origin(struct places *table, const json_t *object) {
  const json_t *place = json_object_get(object, "place");
  const struct crash_place origin = crash_place_of(place);
  const struct place_row *row = *origin.call ? places_row(table, origin) : NULL;
  if (!row)
    return (struct place_origin){0};
  return (struct place_origin){(uint16_t)(row - table->rows + 1),
                               json_is_true(json_object_get(place, "early")),
                               json_is_true(json_object_get(object, "power"))};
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
    row->origin = read_origin(table, json_object_get(object, "origin"));
  }
  places_unlock(table);
}
