/* losses.h: counts what the final read found to be lost, duplicated or unexpected
 * (docs/reference/verdicts-and-results.md). */
#ifndef ASSAY_HARNESS_CHECK_LOSSES_LOSSES_H
#define ASSAY_HARNESS_CHECK_LOSSES_LOSSES_H

#include <jansson.h>

#include "checker/checker.h"
#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

/* Returns a new object for the member `final_read` of result.json:
 *
 *   {"acknowledged": N, "lost": N, "duplicated": N, "unexpected": N, "recovered": N,
 *    "examples": {"lost": [{"key": …, "value": …}, …], …}}
 *
 * Queues and stacks also have "missing" and "unknown_dequeues". An example of a file system is {"path": …}.
 * All counts are 0 for a lock. The counts of lost and unexpected items are lower bounds: no legal behaviour
 * contributes to them. Objects must start empty, as they do in a run.
 *
 * `final_read_began_ns` is on the history's clock; 0 means that there was no final read. */
json_t *losses_count(const struct history *history, int64_t final_read_began_ns);
/* Likewise for the reads that are marked as final, of which there is one. Registers may start at `initial`.
 * An example is the pair of the JSON texts of its key and its value.
 */
json_t *losses_count_marked(const struct history *history, struct text initial);

/* Returns the number of lost and unexpected items, each of which is a violation. Accepts NULL. */
int64_t losses_violations(const json_t *losses);

/* gaps.c: adds "gap_at" with a node that lacks items which others have, if lag cannot explain that. */
void losses_note_gap(json_t *losses, const struct history *history, const struct timeline *timeline);
/* Also adds it if the writes contradict each other and every node lacks items. Accepts NULL for `losses`. */
void losses_note_divergence(json_t *losses, const struct history *history, const struct timeline *timeline,
                            const struct check_result *check);

/* extent.c: if reads lagged during the load, adds "may_be_delayed" if the final read lacks only the last
 * writes, or else "reads_lagged" if it lacks no old one. Call it only if the final read did not wait. */
void losses_note_delay(json_t *losses, const struct history *history, const struct timeline *timeline,
                       const struct check_result *check);

/* Returns true if some node has each lost item, and those that lack it may yet get it. */
bool losses_are_only_at_laggards(const json_t *losses);
/* Returns true if lagging reads cannot explain the lost items. Accepts NULL. */
bool losses_are_certain(const json_t *losses);

#define LOST_DATA "Lost data"
#define LOST_OR_DELAYED_DATA "Lost or delayed data"
/* Returns LOST_DATA, "Lost or delayed data", or NULL if `losses` is NULL or shows neither. What one of two
 * writing primaries lacks is not delayed. */
const char *losses_title(const json_t *losses, bool has_two_writers);

/* If there is a title, withdraws what the check says about other levels. If `losses` has the member "unread"
 * and shows that all data is there, withdraws the check's claim of a loss. */
void losses_correct_levels(const json_t *losses, struct check_result *check);

/* Returns the name of the check's anomaly, or NULL if it would suggest that lost data is only late. */
const char *losses_anomaly(const struct check_result *check);

#endif
