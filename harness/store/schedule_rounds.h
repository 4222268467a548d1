/* schedule_rounds.h: finds the rounds in the entries of a recorded schedule. A round without a fault of its
 * own has no entry, and so counts as a part of the one before it. */
#ifndef ASSAY_HARNESS_STORE_SCHEDULE_ROUNDS_H
#define ASSAY_HARNESS_STORE_SCHEDULE_ROUNDS_H

#include <jansson.h>

#include "base/base.h"

#define ROUND_CHANGE_SLACK_MS 300 /* The first and last steps of a change come this close to its faults. */

struct schedule_round {
  int64_t number;
  size_t first, end;      /* Its entries */
  int64_t from_ms, to_ms; /* It lasts until the next one, or until the last heal. */
  int64_t changed_ms;     /* When its last fault began */
};

/* The caller frees `items`. */
struct schedule_rounds {
  struct schedule_round *items;
  size_t count, capacity;
};

struct schedule_rounds schedule_rounds_of(const json_t *faults);

int64_t schedule_entry_end_ms(const json_t *entry);

/* Returns true if the fault of an earlier round goes on in this one, and does not just end in its change. */
bool schedule_entry_lasts_into(const json_t *entry, const struct schedule_round *round);

/* Returns a time of the schedule as it is once the rounds without any kept entry are cut out. */
int64_t schedule_rounds_shorten(const struct schedule_rounds *rounds, const bool *keep, int64_t time_ms);

#endif
