/* catch_up.h: lets the subscriptions of the load catch up, before the final read of a change stream.
 *
 * The final read opens new subscriptions, so it would pass one that has stayed open but delivers nothing.
 * Here each client polls its keys where it stopped, in rounds, until it has what the load has seen. If none
 * advances for a long time, the empty polls of one more round are final. */
#ifndef ASSAY_WORKLOADS_FINAL_CATCH_UP_H
#define ASSAY_WORKLOADS_FINAL_CATCH_UP_H

#include "workloads/process.h"

struct catch_up;

/* `limit_ns` is that long time. */
struct catch_up *catch_up_new(struct client_process *process, int64_t limit_ns);
void catch_up_free(struct catch_up *catch_up); /* Accepts NULL */

/* Submits the first poll of each client that is behind. The round is over once no session is busy. */
void catch_up_begin_round(struct catch_up *catch_up);
/* Returns true if this response shows that the subscription has stopped. */
bool catch_up_is_final(const struct catch_up *catch_up, const struct client_session *session,
                       const struct reply *reply);
/* Takes the response, and submits the session's next poll of the round. */
void catch_up_answered(struct catch_up *catch_up, struct client_session *session, const struct reply *reply);
/* Returns true if another round must follow. */
bool catch_up_end_round(struct catch_up *catch_up);

#endif
