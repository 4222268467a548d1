/* entries.c: translates one name of the model posix into a cell. */
#include <stdlib.h>

#include "checker/objects/naming/naming.h"
#include "checker/objects/posix/posix.h"

/* The values of the cell. Unless the blamed call returned contents, every entry counts as BLAMED. */
enum { NOTHING, BLAMED, OTHER, CELL_VALUES };

struct entry_cell {
  uint32_t name;
  uint32_t contents;       /* What the blamed call read, or ABSENT */
  bool is_missed;          /* The blamed call found nothing */
  struct key_table places; /* The names that can have held those contents */
};

static uint32_t value_of(const struct entry_cell *cell, uint32_t entry) {
  if (entry == ABSENT)
    return NOTHING;
  return cell->contents == ABSENT || entry == cell->contents ? BLAMED : OTHER;
}

static bool may_move_contents(const struct entry_cell *cell, const struct call *call) {
  return call->function == POSIX_RENAME && key_table_find(&cell->places, call->posix.name) != NONE;
}

/* Ignores time and failures, so it finds too many places rather than too few. */
static void find_places(struct entry_cell *cell, const struct object_calls *part) {
  for (bool has_grown = true; has_grown;) {
    has_grown = false;
    for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++) {
      if (part->given > 0 &&
          posix_initial_entry(part->atoms, part->calls, call->posix.name) == cell->contents)
        *key_table_place(&cell->places, call->posix.name) = 0;
      if (may_move_contents(cell, call) ||
          (call->function < POSIX_READFILE && call->posix.entry == cell->contents)) {
        uint32_t *mark = key_table_place(&cell->places, call->posix.target);
        has_grown |= *mark == NONE;
        *mark = 0;
      }
    }
  }
}

static bool finds_something(const struct call *call) {
  if (call->outcome == OUTCOME_OK)
    return call->function != POSIX_REPLACE;
  const bool renames = call->function == POSIX_REPLACE || call->function == POSIX_RENAME;
  return call->complete != NO_EVENT && call->error != POSIX_ENOENT && !renames;
}

static uint32_t seen_by(const struct entry_cell *cell, const struct call *call) {
  if (posix_finds_nothing(call))
    return NOTHING;
  if (call->function == POSIX_READFILE && call->outcome == OUTCOME_OK)
    return value_of(cell, call->posix.entry);
  return cell->contents == ABSENT && finds_something(call) ? BLAMED : NOT_ANY;
}

static struct observation observe(const struct entry_cell *cell, const struct object_calls *part,
                                  uint32_t at) {
  const struct call *call = &part->calls[at];
  const bool renames = call->function == POSIX_RENAME;
  struct observation observation = call_observation(part, at);
  if (at < part->given) {
    observation.written = value_of(cell, posix_initial_entry(part->atoms, call, cell->name));
  } else if (call->posix.name == cell->name) {
    observation.seen = seen_by(cell, call);
    if (call->function < POSIX_READFILE && !(renames && call->posix.target == cell->name))
      observation.written = value_of(cell, call->posix.entry);
  } else if (call->posix.target == cell->name) {
    observation.written = cell->contents == ABSENT || may_move_contents(cell, call) ? BLAMED : OTHER;
  }
  /* A rename that is not atomic may remove its target first, which is not a stale read. */
  if (call->posix.target == cell->name && (renames || call->function == POSIX_REPLACE) && cell->is_missed) {
    if (call->outcome == OUTCOME_FAIL)
      observation.written = NOT_ANY;
    observation.attempted = NOTHING;
  }
  return observation;
}

/* Keeps only the names that the simplified cell proves. */
static enum anomaly narrow(const struct entry_cell *cell, const struct call *blamed, enum anomaly anomaly) {
  if (anomaly == ANOMALY_LOST_UPDATE)
    return posix_finds_nothing(blamed) ? ANOMALY_DOUBLE_CREATE : ANOMALY_DOUBLE_DELETE;
  if (blamed->function < POSIX_READFILE)
    return ANOMALY_NONE;
  const bool is_outdated = anomaly == ANOMALY_STALE_READ || anomaly == ANOMALY_LOST_WRITE;
  const bool is_unwritten = anomaly == ANOMALY_UNWRITTEN_VALUE && cell->contents != ABSENT;
  return is_outdated || is_unwritten ? anomaly : ANOMALY_NONE;
}

/* The remarks are left out, because the window and its trace already show the writes. */
struct diagnosis diagnose_entry(const struct naming *naming) {
  const struct object_calls *part = naming->part;
  const struct call *blamed = &part->calls[naming->blamed];
  struct entry_cell cell = {blamed->posix.name,
                            blamed->function == POSIX_READFILE ? blamed->posix.entry : ABSENT,
                            posix_finds_nothing(blamed)};
  struct observation *observations = xmalloc(part->count * sizeof *observations);
  if (cell.contents != ABSENT)
    find_places(&cell, part);
  for (uint32_t i = 0; i < part->count; i++)
    observations[i] = observe(&cell, part, i);
  const enum anomaly anomaly = naming_diagnose(naming, observations, CELL_VALUES, NULL).anomaly;
  free(observations);
  key_table_free(&cell.places);
  return (struct diagnosis){.anomaly = narrow(&cell, blamed, anomaly)};
}
