/* credentials.c: notices that an S3 store has stopped accepting the user's credentials. Many stores report an
 * expired token like a wrong key, and so does a node that has just restarted. Only the end of the history can
 * tell these apart. */
#include "harness/judge/verdict/verdict.h"

#define REFUSALS_MIN 8

int verdict_check_credentials(const struct run_evidence *evidence, struct error *error) {
  const struct system_description *system = evidence->settings->cluster.system;
  /* After a fault, a store that has forgotten a permanent key has not recovered. */
  if (!system->probe || system->has_mounts || !system->external ||
      (evidence->strength->faults > 0 && !evidence->outcome->has_session_token))
    return 0;
  int refusals = 0;
  for (size_t i = evidence->history->count;
       i-- > 0 && evidence->history->operations[i].outcome != OUTCOME_OK;) {
    const struct text code = without_quotes(operation_output(&evidence->history->operations[i]));
    if (has_word(
            " AccessDenied InvalidAccessKeyId InvalidToken InvalidTokenId RequestTimeTooSkewed SignatureDoesNotMatch Unauthorized ",
            code) &&
        ++refusals == REFUSALS_MIN)
      return error_set(
          error, ERR_UNAVAILABLE,
          "the store stopped accepting the credentials (%.*s); if they have expired, renew them and AWS_SESSION_TOKEN, or use a shorter --time",
          (int)code.size, code.data);
  }
  return 0;
}
