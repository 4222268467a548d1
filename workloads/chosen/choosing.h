/* choosing.h: asks the client of a session for its next call, and submits that.
 *
 *   idle --question--> choosing --a call--> busy, as in process.h
 *                          └--no call, or no answer--> resting --> idle
 *
 * Nothing is recorded before the call is known, so a question that times out leaves no trace in the history.
 */
#ifndef ASSAY_WORKLOADS_CHOSEN_CHOOSING_H
#define ASSAY_WORKLOADS_CHOSEN_CHOOSING_H

#include "workloads/process.h"

/* Asks for a call of the load. `drawn` is from workload_chosen. */
void choosing_begin(struct client_session *session, const struct arguments *drawn);

/* Asks for a call of the final read of a key. If there is none, final_read_not_chosen() is called. */
void choosing_begin_final(struct client_session *session, struct text key, size_t step);

#endif
