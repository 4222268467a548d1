/* convergence.h: decides how long the final read waits for replicas that lag. This module does no I/O.
 *
 * Trial rounds read the items at every node. Those on which the nodes disagree are read again, as long as
 * some node keeps returning states that it has not returned before. */
#ifndef ASSAY_WORKLOADS_FINAL_CONVERGENCE_H
#define ASSAY_WORKLOADS_FINAL_CONVERGENCE_H

#include "workloads/workloads.h"

struct convergence;

/* The wait ends after `period_ns` without a new state, sooner if none has come at all, and after
 * PROGRESS_PERIODS in any case. */
struct convergence *convergence_new(size_t item_count, int64_t period_ns, int64_t now_ns);
void convergence_free(struct convergence *convergence);

/* Returns true if this round must read the item. */
bool convergence_needs(const struct convergence *convergence, size_t item);

/* Returns a number that is equal for equal data. The state of an item is the sum over its reads. */
uint64_t convergence_state_of(const struct answer *answer);

/* Records the state that a node has returned in this round. */
void convergence_note(struct convergence *convergence, size_t node, size_t item, uint64_t state);

/* Returns true if another round should follow. */
bool convergence_end_round(struct convergence *convergence, int64_t now_ns);

#endif
