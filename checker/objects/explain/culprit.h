/* culprit.h: finds the culprit, the first result that cannot be linearized together with the earlier
 * results. */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_CULPRIT_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_CULPRIT_H

#include "checker/objects/order.h"

/* Returns the culprit of a part that has no linearization, searching outwards from the call `near`. Sets
 * `before` to a linearization of the calls invoked before the culprit completed; those still pending then,
 * including the culprit, count as having an unknown outcome. Unless `is_exact`, a prefix that is too hard to
 * decide counts as not linearizable. If `deadline_ns` passes, returns `near` and no linearization. */
uint32_t find_first_unexplained(const struct object_model *model, const struct object_calls *part,
                                uint32_t near, bool is_exact, int64_t deadline_ns, struct order *before);

/* Returns the calls invoked before `event`, without the results of those that complete at or after it. The
 * caller frees `calls`. */
struct object_calls calls_before(const struct object_calls *part, uint32_t event);

#endif
