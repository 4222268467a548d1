/* naming.h: names the anomaly of the operation that a reason blames, from all calls on its object. */
#ifndef ASSAY_CHECKER_OBJECTS_NAMING_NAMING_H
#define ASSAY_CHECKER_OBJECTS_NAMING_NAMING_H

#include "checker/anomaly/reads.h"
#include "checker/objects/explain/clash.h"
#include "checker/objects/objects.h"

enum initial_state {
  INITIAL_KNOWN,
  INITIAL_ASSUMED,  /* Nothing says that the object started empty */
  INITIAL_EXPLAINS, /* The same, and another initial value makes the blamed result possible */
};

/* Returns the anomaly, and adds the writes that bear on it to the complete reason for `part`. */
enum anomaly naming_apply(struct objects *objects, const struct object_calls *part,
                          enum initial_state initial, struct reason *reason);

/* ---- For the files of this folder ---- */

struct naming {
  const struct reason *reason;
  const struct object_calls *part; /* The same as reason->part: with the failed writes */
  const bool *shown;               /* For each call: it is in the counterexample */
  uint32_t blamed;                 /* The first call of the blamed operation */
  enum initial_state initial;
};

/* Diagnoses a cell that has one observation for each call and starts as 0. `extended` has the member of
 * struct provenance for each call; if it is NULL, only writes extend what they observe. */
struct diagnosis naming_diagnose(const struct naming *naming, struct observation *observations,
                                 uint32_t value_count, const uint32_t *extended);

/* Calls `diagnose` for the value that the reason is about, or else for a few values that the counterexample
 * writes, and returns the best result. */
struct diagnosis naming_try_values(const struct naming *naming,
                                   struct diagnosis (*diagnose)(const void *context, uint32_t atom),
                                   const void *context);

struct diagnosis diagnose_value(const struct naming *naming); /* Registers and keys */
struct diagnosis diagnose_set(const struct naming *naming);
struct diagnosis diagnose_text(const struct naming *naming);  /* Keys with appends */
struct diagnosis diagnose_items(const struct naming *naming); /* Queues and stacks */
struct diagnosis diagnose_entry(const struct naming *naming); /* The model posix */
struct diagnosis diagnose_lock(const struct naming *naming);

#endif
