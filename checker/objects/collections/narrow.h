/* narrow.h: narrows a non-linearizable queue, stack or set history down to a few values.
 *
 * A linearization stays valid if a value is removed from it, together with all calls on that value and its
 * occurrences in read results. It also stays valid if a read-only call is removed. So if the remaining calls
 * have no linearization, neither has the whole history. Calls that remove an unknown value are always
 * kept. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_NARROW_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_NARROW_H

#include "checker/objects/model.h"

struct narrowed {
  struct call *calls; /* Copies of the part's calls */
  uint32_t *places;   /* Index of each call in the part */
  uint32_t count;
  struct atoms atoms; /* A view of the part's atoms that has only the remaining items of a set's reads */
};

/* Returns true if the model's `decide` finds no linearization when only the values that were inserted exactly
 * once are kept. Returns false if there is one or `decide` is inconclusive. */
bool narrow_is_possible(const struct object_model *model, const struct object_calls *part);

/* Drops values and read-only calls until none can be dropped or `deadline_ns` passes. Returns false, without
 * a result, if narrow_is_possible() is false. The result is allocated in `memory`. */
bool narrow_down(const struct object_model *model, const struct object_calls *part, int64_t deadline_ns,
                 struct region *memory, struct narrowed *narrowed);

#endif
