/* mutex.c: explains violations of a lock that any process may release. Acquires and releases must
 * alternate. */
#include "checker/objects/explain/explain.h"

struct turns {
  struct reason *reason;
  uint32_t *calls[2];  /* Indices of the releases [0] and acquires [1] that may have taken effect */
  uint32_t *latest[2]; /* The latest completion in each prefix of `calls` */
  uint32_t count[2];
  struct region memory;
};

static const struct call *call_of(const struct turns *turns, uint32_t call) {
  return &turns->reason->part->calls[call];
}

static void list(struct turns *turns) {
  const uint32_t count = turns->reason->part->count;
  for (int acquire = 0; acquire < 2; acquire++) {
    turns->calls[acquire] = region_take(&turns->memory, count * sizeof(uint32_t));
    turns->latest[acquire] = region_take(&turns->memory, count * sizeof(uint32_t));
  }
  for (uint32_t i = 0; i < count; i++) {
    const struct call *call = call_of(turns, i);
    if (call->outcome == OUTCOME_FAIL)
      continue;
    const bool acquire = reason_is(turns->reason, i, "acquire");
    const uint32_t at = turns->count[acquire]++;
    const uint32_t before = at > 0 ? turns->latest[acquire][at - 1] : 0;
    turns->calls[acquire][at] = i;
    turns->latest[acquire][at] = call->complete > before ? call->complete : before;
  }
}

/* Returns true if an acquire (a release, if `acquire` is false) can have taken effect between the events
 * `begin` and `end`. */
static bool can_be_between(const struct turns *turns, bool acquire, uint32_t begin, uint32_t end) {
  const uint32_t earlier =
      COUNT_WHILE(i, turns->count[acquire], call_of(turns, turns->calls[acquire][i])->invoke < end);
  return earlier > 0 && turns->latest[acquire][earlier - 1] > begin;
}

/* Describes a call that found the lock in the wrong state. `before` is the call that established the state,
 * or NONE for the initial state. */
static void describe(struct reason *reason, uint32_t before, uint32_t call) {
  const bool refused = reason->part->calls[call].outcome == OUTCOME_FAIL;
  const bool held = reason_is(reason, call, "acquire") != refused;
  reason->subject.witness = reason_operation(reason, before);
  reason_name_contradicted(reason, call);
  reason_append(reason, refused ? " was refused, but the lock was %s: " : " succeeded, but the lock was %s: ",
                held ? "held" : "free");
  if (before == NONE) {
    reason_append(reason, "no process had ever acquired it");
    return;
  }
  if (reason->part->calls[before].operation == NO_OPERATION) {
    reason_append(reason, "that was its initial state");
  } else {
    reason_name(reason, before);
    const bool is_again =
        held && !refused && reason->part->calls[before].process == reason->part->calls[call].process;
    reason_append(reason, is_again ? " by the same process had succeeded" : " had succeeded");
  }
  reason_append(reason, ", and no process %s it in between", held ? "released" : "acquired");
}

/* Returns the last successful acquire (release, if `acquire` is false) that completed before `call` began, or
 * NONE. `order` has `count` earlier calls in completion order. */
static uint32_t last_before(const struct turns *turns, const uint32_t *order, uint32_t count, uint32_t call,
                            bool acquire) {
  while (count-- > 0)
    if (call_of(turns, order[count])->complete < call_of(turns, call)->invoke &&
        call_of(turns, order[count])->outcome == OUTCOME_OK &&
        reason_is(turns->reason, order[count], "acquire") == acquire)
      return order[count];
  return NONE;
}

/* Returns true if the call `before` (NONE for the initial state) makes the outcome of `call` impossible. If
 * `call` succeeded, both are acquires or both are releases. If it failed, one is an acquire and the other a
 * release. */
static bool is_wrong(const struct turns *turns, uint32_t before, uint32_t call) {
  const struct call *one = call_of(turns, call), *other = before == NONE ? NULL : call_of(turns, before);
  const bool acquire = reason_is(turns->reason, call, "acquire"), refused = one->outcome == OUTCOME_FAIL;
  if (!other && acquire != refused) /* The lock starts free, which is what this outcome needs. */
    return false;
  if (other && refused && !acquire && lock_tokens_may_differ(one, other))
    return false;
  uint32_t begin = 0;
  if (other)
    begin = other->invoke < one->invoke ? other->invoke : one->invoke;
  return !can_be_between(turns, acquire == refused, begin, one->complete);
}

bool explain_mutex(struct reason *reason) {
  if (explain_tokens(reason))
    return true;
  const struct object_calls *part = reason->part;
  struct turns turns = {.reason = reason};
  uint32_t *order = region_take(&turns.memory, part->count * sizeof *order), count = 0;
  uint32_t last[2] = {NONE, NONE}; /* The last successful release and acquire */
  bool found = false;
  list(&turns);
  for (uint32_t i = 0; i < part->count; i++)
    if (part->calls[i].complete != NO_EVENT)
      order[count++] = i;
  sort_by_completion(part, order, count);
  for (uint32_t i = 0; i < count && !found; i++) {
    const bool acquire = reason_is(reason, order[i], "acquire");
    const bool refused = part->calls[order[i]].outcome == OUTCOME_FAIL;
    const uint32_t before = refused ? last_before(&turns, order, i, order[i], !acquire) : last[acquire];
    found = is_wrong(&turns, before, order[i]);
    if (found)
      describe(reason, before, order[i]);
    if (!refused)
      last[acquire] = order[i];
  }
  region_free(&turns.memory);
  return found;
}
