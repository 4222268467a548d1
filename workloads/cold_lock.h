/* cold_lock.h: tests whether a lock survives the faults.
 *
 * A busy client gets an unknown outcome in any crash, after which its locks may lapse (leases.h). So one more
 * client acquires a lock before the faults, and then sends nothing:
 *
 *   holder       acquire ok ·········· faults ··········               acquire another lock
 *   challenger                                           acquire ok?
 *
 * If the challenger gets the lock, the holder's next call shows whether its client exits, as one must whose
 * session has ended. The result is the event {"event": "cold-lock", "key", "acquired_ns", "state"}, with the
 * state "held", "lapsed" (the client exited), "gone" (it did not) or "untried". */
#ifndef ASSAY_WORKLOADS_COLD_LOCK_H
#define ASSAY_WORKLOADS_COLD_LOCK_H

#include "workloads/process.h"

/* Call this with each result of the load. A lock is acquired at the first node that has granted one. */
void cold_lock_begin(struct client_process *process, const struct reply *reply);

/* Returns true while the faults should wait for the lock. */
bool cold_lock_is_awaited(const struct client_process *process);

/* Call this once the load has ended and all clients are idle. Returns true if it has started an operation. */
bool cold_lock_challenge(struct client_process *process);

/* Returns false if the session's operation is not one of this test. */
bool cold_lock_answered(struct client_session *session, const struct reply *reply);

#endif
