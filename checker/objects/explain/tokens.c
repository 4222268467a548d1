/* tokens.c: explains a token of a lock that repeats, goes back, or releases a newer grant. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"

struct token_context {
  struct reason *reason;
  const struct call *calls;
  uint32_t *first_grants; /* Indexed by token: the first grant of it to complete, or NO_CALL */
  uint32_t *grants;       /* Those that have completed so far, in that order */
  uint32_t *newest;       /* The newest grant in each prefix of `grants` */
  uint32_t count;
};

/* Tokens without an order have only that of real time. */
static bool is_newer(const struct call *grant, const struct call *than) {
  return grant->is_unordered ? grant->invoke > than->invoke : lock_token(grant) > lock_token(than);
}

/* Returns the newest grant that completed before the event, or NO_CALL. */
static uint32_t newest_before(const struct token_context *context, uint32_t event) {
  const uint32_t earlier =
      COUNT_WHILE(i, context->count, context->calls[context->grants[i]].complete < event);
  return earlier > 0 ? context->newest[earlier - 1] : NO_CALL;
}

/* Returns the first release or lapse that may have ended the grant before the event, or NO_CALL. */
static uint32_t find_end(const struct token_context *context, uint32_t grant, uint32_t event) {
  const struct reason *reason = context->reason;
  const struct call *granted = &context->calls[grant];
  for (uint32_t i = 0; i < reason->part->count && context->calls[i].invoke < event; i++) {
    const struct call *call = &context->calls[i];
    if (call->outcome == OUTCOME_FAIL || call->complete < granted->invoke || reason_is(reason, i, "acquire"))
      continue;
    const bool fits_owner = !reason->model->by_process || lock_owner(reason->part, i) == granted->process;
    const bool fits_token = lock_token(call) == NO_TOKEN || lock_token(call) == lock_token(granted);
    if (fits_owner && fits_token)
      return i;
  }
  return NO_CALL;
}

/* Returns a grant with a greater token that must have preceded this one, or NO_CALL. */
static uint32_t find_greater(const struct token_context *context, uint32_t grant) {
  const struct call *call = &context->calls[grant];
  if (call->is_unordered)
    return NO_CALL;
  const uint32_t before = newest_before(context, call->invoke);
  if (before != NO_CALL && is_newer(&context->calls[before], call))
    return before;
  /* An acquire that waits for the lock overlaps the earlier grants. It follows them all the same, unless its
   * own grant may have ended by then. */
  const uint32_t meanwhile = newest_before(context, call->complete);
  if (meanwhile != NO_CALL && is_newer(&context->calls[meanwhile], call) &&
      find_end(context, grant, context->calls[meanwhile].complete) == NO_CALL)
    return meanwhile;
  return NO_CALL;
}

/* Returns a grant that had replaced the token of the release before that began, or NO_CALL. */
static uint32_t find_replacement(const struct token_context *context, uint32_t release) {
  const struct call *call = &context->calls[release];
  const uint32_t newest = newest_before(context, call->invoke);
  if (newest == NO_CALL)
    return NO_CALL;
  if (!call->is_unordered)
    return lock_token(&context->calls[newest]) > lock_token(call) ? newest : NO_CALL;
  const uint32_t own = context->first_grants[lock_token(call)];
  return own != NO_CALL && context->calls[own].complete < context->calls[newest].invoke ? newest : NO_CALL;
}

/* ---- The sentence ---- */

static void describe_grant(const struct token_context *context, uint32_t grant, uint32_t earlier,
                           enum anomaly anomaly) {
  struct reason *reason = context->reason;
  reason->subject.anomaly = anomaly;
  reason_name_contradicted(reason, grant);
  reason_append(reason, " returned the token ");
  reason_value(reason, context->calls[grant].output.atom);
  reason_append(reason, ", but ");
  reason_name(reason, earlier);
  if (anomaly == ANOMALY_REPEATED_TOKEN) {
    reason_append(reason, " had already returned the same token");
  } else {
    reason_append(reason, " had already returned the greater token ");
    reason_value(reason, context->calls[earlier].output.atom);
  }
  /* Without the release between them, the counterexample would seem to show two holders. */
  const uint32_t end = find_end(context, earlier, context->calls[grant].complete);
  if (end != NO_CALL && context->calls[end].outcome == OUTCOME_OK &&
      context->calls[end].invoke > context->calls[earlier].complete) {
    reason_append(reason, ", before ");
    reason_name(reason, end);
  }
}

static void describe_release(const struct token_context *context, uint32_t release, uint32_t newer) {
  struct reason *reason = context->reason;
  const uint32_t own = context->first_grants[lock_token(&context->calls[release])];
  reason->subject.anomaly = ANOMALY_OLD_TOKEN_RELEASED;
  reason_name_contradicted(reason, release);
  reason_append(reason, " succeeded with the old token ");
  reason_value(reason, context->calls[release].input.atom);
  if (own != NO_CALL) {
    reason_append(reason, " of ");
    reason_name(reason, own);
  }
  reason_append(reason, ", but ");
  reason_name(reason, newer);
  reason_append(reason, " had already returned the newer token ");
  reason_value(reason, context->calls[newer].output.atom);
}

/* ---- The calls in the order of their completions ---- */

static bool explain_grant(struct token_context *context, uint32_t grant) {
  uint32_t *first = &context->first_grants[lock_token(&context->calls[grant])];
  if (*first != NO_CALL) {
    describe_grant(context, grant, *first, ANOMALY_REPEATED_TOKEN);
    return true;
  }
  const uint32_t greater = find_greater(context, grant);
  if (greater != NO_CALL) {
    describe_grant(context, grant, greater, ANOMALY_TOKEN_GOES_BACK);
    return true;
  }
  *first = grant;
  const uint32_t newest = newest_before(context, NO_EVENT);
  const bool is_newest = newest == NO_CALL || is_newer(&context->calls[grant], &context->calls[newest]);
  context->grants[context->count] = grant;
  context->newest[context->count++] = is_newest ? grant : newest;
  return false;
}

static bool explain_release(const struct token_context *context, uint32_t release) {
  const uint32_t newer = find_replacement(context, release);
  if (newer != NO_CALL)
    describe_release(context, release, newer);
  return newer != NO_CALL;
}

bool explain_tokens(struct reason *reason) {
  const struct object_calls *part = reason->part;
  const uint32_t last_token = lock_last_token(part);
  if (last_token == NO_TOKEN)
    return false;
  struct region memory = {0};
  struct token_context context = {.reason = reason,
                                  .calls = part->calls,
                                  .first_grants =
                                      region_take(&memory, (last_token + (size_t)1) * sizeof(uint32_t)),
                                  .grants = region_take(&memory, part->count * sizeof(uint32_t)),
                                  .newest = region_take(&memory, part->count * sizeof(uint32_t))};
  for (uint32_t token = 0; token <= last_token; token++)
    context.first_grants[token] = NO_CALL;
  uint32_t count;
  uint32_t *order = calls_by_completion(part, &count);
  bool found = false;
  for (uint32_t i = 0; i < count && !found; i++) {
    const struct call *call = &part->calls[order[i]];
    if (call->outcome != OUTCOME_OK || lock_token(call) == NO_TOKEN)
      continue;
    found = reason_is(reason, order[i], "acquire") ? explain_grant(&context, order[i])
                                                   : explain_release(&context, order[i]);
  }
  free(order);
  region_free(&memory);
  return found;
}
