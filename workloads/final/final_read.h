/* final_read.h: reads every item of a plan at every node after the load has ended
 * (docs/reference/verdicts-and-results.md). */
#ifndef ASSAY_WORKLOADS_FINAL_READ_H
#define ASSAY_WORKLOADS_FINAL_READ_H

#include "workloads/process.h"

/* Starts the final read. No operation of the load may be outstanding. Prints the event "final-read" at the
 * end, unless the process stops first. */
void final_read_begin(struct client_process *process);

/* Starts the final read proper, if its trial rounds have printed the event "compared". */
void final_read_resume(struct final_read *read);

/* Returns true in a trial round, or if a log ends too early but its node has time left to catch up. Such a
 * read is not marked as final, so that a history which ends here shows no loss. */
bool final_read_still_waits(const struct client_session *session, const struct reply *reply);

/* Handles the result of the session's operation, which has already been written to the history. */
void final_read_answered(struct client_session *session, const struct reply *reply);

/* Handles a question to which the session's client has answered no call (an ok), or nothing. */
void final_read_not_chosen(struct client_session *session, const struct reply *reply);

/* Until the process stops, sends rounds of reads to the nodes for which final_read_can_probe() holds, and
 * prints the event "stats" after each round. Has no effect before the final read has ended. */
void final_read_probe(struct final_read *read);

/* Returns true if the node, counted from 0, responded to reads at the end of the load. */
bool final_read_can_probe(const struct final_read *read, size_t node);

/* Accepts NULL. */
void final_read_free(struct final_read *read);

#endif
