/* subset.h: subsets of the calls on one object, for building and confirming counterexamples.
 *
 * `keep` has one flag for each call of the part. The setup calls for the initial value are always kept, and
 * the calls of one operation are all kept if one of them is. */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_SUBSET_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_SUBSET_H

#include "checker/objects/explain/explain.h"
#include "checker/objects/order.h"

/* Returns the position after the last call of the operation that begins at `first`. */
uint32_t subset_operation_end(const struct object_calls *part, uint32_t first);

/* Returns the kept calls. The caller frees `calls`. */
struct object_calls subset_make(const struct object_calls *part, const bool *keep);

/* Returns the number of kept operations. */
uint32_t subset_count(const struct object_calls *part, const bool *keep);

/* These return the first call of an operation, or of the operation that the reason contradicts; NONE if the
 * part lacks it. */
uint32_t subset_find_call(const struct object_calls *part, uint32_t operation);
uint32_t subset_find_blamed(const struct reason *reason, const struct object_calls *part);

/* Sets `keep` for the first call of each operation that the reason names. */
void subset_mark_named(const struct reason *reason, bool *keep);

/* Searches for a linearization with a small budget. */
enum order_end subset_search(const struct object_model *model, struct object_calls *subset,
                             int64_t deadline_ns, uint32_t *stuck);

/* Returns whether the model finds the same short reason in the subset. Supporting calls are not compared. */
bool subset_gives_reason(const struct reason *reason, const struct object_calls *subset);

/* Checks the reason against the calls that it leaves out, and may add calls to the reason to make it hold.
 * Returns false if an omitted call may explain the contradiction. A search that exceeds its budget counts as
 * a confirmation, except for REASON_BY_SEARCH. Defined in confirm.c. */
bool reason_confirm(struct reason *reason, int64_t deadline_ns);

#endif
