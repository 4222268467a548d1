/* leases.h: records locks that are lost without a release because their holder has exited.
 *
 * The system then reclaims the lock, through a lease or a broken connection, and grants it to another client.
 * Unless the history records that, two clients appear to hold the lock at once. The exact time is unknown,
 * and may be before the exit was noticed. So before each acquire, a synthetic process with a negative number
 * invokes a "lapse" of the client's lock, which may take effect at any time. The lapse completes as a fail
 * (it never happened) once the client has released the lock or has failed to acquire it. Otherwise it stays
 * open.
 *
 *   client  17   ├─acquire─ok─┤                 ├─release─ok─┤
 *   process -1  ├─lapse 17────────────────────────────────────── fail ┤ */
#ifndef ASSAY_WORKLOADS_LEASES_H
#define ASSAY_WORKLOADS_LEASES_H

#include "workloads/process.h"

/* Returns true if the system's model is a lock. Otherwise the other functions in this header do nothing. */
bool leases_matter(const struct client_process *process);

/* Returns the session's lease for the key, or NULL. */
struct lease *lease_of_key(const struct client_session *session, struct text key);

/* Records a lapse for an acquire. Call it before the invocation is written. */
int lease_begin(struct client_session *session, struct error *error);

/* Call this before the completion is written. If the program was restarted after it acquired the lock, its
 * response to a release says nothing about that lock, so the outcome becomes info. */
void lease_adjust_reply(const struct client_session *session, struct reply *reply);

/* Completes the lapse as a fail if the acquire failed or the lock was released. After an unknown outcome,
 * forgets all of the session's leases and leaves their lapses open. Call it after the completion is
 * written. */
int lease_settle(struct client_session *session, const struct reply *reply, struct error *error);

#endif
