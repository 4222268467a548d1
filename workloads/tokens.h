/* tokens.h: passes the token of each grant of a lock to its release, and sometimes first tries an old one.
 *
 * The system must refuse the old token although the holder sends it. The client then still holds the lock,
 * and its lapse (leases.h) stays open:
 *
 *   client 3   ├─acquire → 41─┤ ├─release 41─┤
 *   client 5                                   ├─acquire → 42─┤ ├─release 41: held─┤ ├─release 42─┤ */
#ifndef ASSAY_WORKLOADS_TOKENS_H
#define ASSAY_WORKLOADS_TOKENS_H

#include "workloads/process.h"

/* Gives a release of the load its token, if the grant had one. The value points into the session. */
void tokens_attach(struct client_session *session, struct arguments *call);

/* Call this before the session's acquire is sent. */
void tokens_begin(struct client_session *session, const struct lease *lease);
/* Takes the result of the session's successful acquire. */
void tokens_learn(struct client_session *session, const struct lease *lease, struct text result);

/* Returns true if the session has sent an old token, and that has failed as it should. */
static inline bool tokens_kept_lock(const struct client_session *session, const struct reply *reply) {
  return session->sends_old_token && reply->outcome == OUTCOME_FAIL;
}

void tokens_free(struct client_process *process);

#endif
