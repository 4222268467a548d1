/* losses.h: counts what the final read found to be lost, duplicated or unexpected
 * (docs/reference/verdicts-and-results.md). */
#ifndef ASSAY_HARNESS_RUN_LOSSES_LOSSES_H
#define ASSAY_HARNESS_RUN_LOSSES_LOSSES_H

#include <jansson.h>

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

/* Returns the number of lost and unexpected items, each of which is a violation. Accepts NULL. */
int64_t losses_violations(const json_t *losses);

#endif
