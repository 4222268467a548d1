/* cold.h: generates data that the load writes once and only the final read looks at.
 *
 * The load overwrites its working sets so often that it would hide the loss of old data. Cold writes go to
 * the sets of a separate group, with the same functions and the same form of keys and paths. They are spread
 * over the whole load, so every fault finds both old and recent ones.
 *
 * A later write would also hide a lost removal. So the first item of most sets is removed again, once. */
#ifndef ASSAY_WORKLOADS_FINAL_COLD_H
#define ASSAY_WORKLOADS_FINAL_COLD_H

#include "workloads/generator.h"

#define COLD_GROUP 999       /* Higher than the group of any client. */
#define COLD_ELEMENTS_MAX 64 /* Maximum number of elements in one key of a set, queue or stack. */
#define COLD_REMOVED 0       /* The object of a set that may be removed again. */

/* All zero is the initial state. */
struct cold_data {
  struct working_set set;         /* The set that receives the cold writes. */
  struct working_set removal_set; /* The set of the last removal, which points into it. */
  uint64_t set_count;
  bool is_removal_due;
  size_t step; /* Number of keys taken from `set`, or of file system operations on it. */
  uint64_t elements_per_key, elements_left;
  bool can_set;       /* A `set` of a file's value has succeeded, so the client supports it. */
  uint64_t successes; /* Number of successful operations since the last cold write. */
  int64_t written_ns;
  unsigned delay_percent; /* Lengthens the gap before the next cold write. */
};

bool cold_is_due(const struct cold_data *cold, int64_t now_ns);

/* Generates the next cold write or removal. `draw->set` must be `&cold->set`. */
void cold_draw(struct cold_data *cold, struct draw *draw, int64_t now_ns);

/* Records the outcome of any operation of the load. `note` is that of its client. */
void cold_learn(struct cold_data *cold, const struct note *note, const struct arguments *arguments,
                enum outcome outcome);

/* Returns an unused key that the final read will cover, and that is never removed. It is valid until the next
 * call on `cold`. */
const char *cold_take_key(struct cold_data *cold, const struct generator *generator);

#endif
