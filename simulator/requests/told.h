/* told.h: what the client library and the specification promise of an answer, and no history shows.
 *
 *   request-time-out   it comes within the time-out; and a client that retries gives up no sooner, unless the
 *                      master has said why asking again would not help
 *   refused-for-sure   a mutation is reported as refused only when each attempt that came to a node was
 *   names-in-order     the names of a listing ascend, byte by byte */
#ifndef ASSAY_SIMULATOR_REQUESTS_TOLD_H
#define ASSAY_SIMULATOR_REQUESTS_TOLD_H

#include "operations/request.h"

/* The invariant that the reply violates, static; NULL: none. `open_attempts`: that came to a node, and of
 * which the client has heard no refusal. */
static inline const char *told_violates(const struct reply *reply, int64_t took_ns, int64_t timeout_ns,
                                        bool retries, unsigned open_attempts) {
  const struct answer *answer = &reply->answer;
  const bool settled = answer->code == ANSWER_OK || answer_is_observation(answer->code);
  if (took_ns > timeout_ns || (took_ns < timeout_ns && retries && !settled && !reply->message))
    return "request-time-out";
  if (reply->outcome == OUTCOME_FAIL && !settled && open_attempts > 0)
    return "refused-for-sure";
  for (size_t i = 1; i < answer->entry_count; i++)
    if (text_order(answer->entries[i - 1].name, answer->entries[i].name) >= 0)
      return "names-in-order";
  return NULL;
}

#endif
