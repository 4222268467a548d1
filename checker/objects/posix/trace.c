/* trace.c: says what the names of an impossible call held, and what had become of the file that it read. */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/subset.h"
#include "checker/objects/posix/posix.h"

#define MOVES_SHOWN 4u
#define ENTRIES_SHOWN 6u

struct trace {
  struct reason *reason;
  const struct call *culprit;
  uint32_t origin; /* The call that wrote the file that the culprit read, or NO_CALL */
  uint32_t place;  /* The name of that file, or ABSENT */
  uint32_t moves;
  uint32_t name_changer, target_changer; /* The last calls that changed the culprit's names, or NO_CALL */
  bool may_be_stale;
  const struct call *calls;
  const uint32_t *later; /* The calls of the order that the culprit may precede */
  uint32_t later_count;
};

/* Empty files cannot be told apart, so they have no origin. */
uint32_t posix_find_origin(const struct object_calls *part, uint32_t reader) {
  const struct call *read = &part->calls[reader];
  if (read->function != POSIX_READFILE || read->outcome != OUTCOME_OK)
    return NO_CALL;
  for (uint32_t i = part->count; i-- > part->given;) {
    const struct call *call = &part->calls[i];
    if ((call->function == POSIX_LINK || call->function == POSIX_REPLACE) &&
        call->posix.entry == read->posix.entry && call->invoke < read->complete)
      return i;
  }
  return NO_CALL;
}

/* Unlike reason_name(), this does not add the call to the counterexample. */
static void mention(struct reason *reason, const char *before, uint32_t call) {
  const struct operation *operation = reason_operation(reason, call);
  reason_append(reason, "%s%s (index %" PRIu64 ")", before, operation->arguments->function.data,
                operation->invoke_index);
}

static void describe_origin(const struct trace *trace) {
  struct reason *reason = trace->reason;
  const struct call *origin = &reason->part->calls[trace->origin];
  reason_append(reason, "\nThe file ");
  reason_value(reason, origin->posix.entry);
  mention(reason, " was written by ", trace->origin);
  reason_append(reason, " as ");
  reason_value(reason, origin->posix.name);
  if (origin->outcome != OUTCOME_OK)
    reason_append(reason, origin->outcome == OUTCOME_FAIL ? ", which failed" : ", with an unknown outcome");
}

static bool uses(const struct call *call, uint32_t name) {
  return call->posix.name == name || call->posix.target == name;
}

static void follow_change(struct trace *trace, uint32_t at) {
  struct reason *reason = trace->reason;
  const struct call *change = &reason->part->calls[at];
  if (uses(change, trace->culprit->posix.name))
    trace->name_changer = at;
  if (uses(change, trace->culprit->posix.target))
    trace->target_changer = at;
  if (at == trace->origin) {
    trace->place = change->posix.name;
  } else if (change->posix.target == trace->place) {
    mention(reason, change->function == POSIX_UNLINK ? ", and removed by " : ", and overwritten by ", at);
    trace->place = ABSENT;
  } else if (change->posix.name == trace->place) {
    trace->place = change->posix.target;
    if (++trace->moves <= MOVES_SHOWN) {
      reason_append(reason, ", moved to ");
      reason_value(reason, trace->place);
      mention(reason, " by ", at);
    } else if (trace->moves == MOVES_SHOWN + 1) {
      reason_append(reason, ", moved again");
    }
  }
}

static void describe_entry(struct reason *reason, uint32_t entry, uint32_t changer) {
  if (entry == ABSENT || entry == DIRECTORY) {
    reason_append(reason, entry == ABSENT ? " absent" : " a directory");
  } else if (atoms_text(reason->part->atoms, entry).size == 0) {
    reason_append(reason, " an empty file");
  } else {
    reason_append(reason, " the file ");
    reason_value(reason, entry);
  }
  if (changer != NO_CALL)
    mention(reason, " after ", changer);
}

/* At the level `stale`, the culprit may see any state since its earlier invocation, so this lists them all.
 */
static void describe_name(const struct trace *trace, struct object_state *state, uint32_t name,
                          uint32_t changer) {
  struct reason *reason = trace->reason;
  uint32_t entry = posix_entry(state, name), changes = 0;
  reason_value(reason, name);
  reason_append(reason, " is");
  describe_entry(reason, entry, trace->may_be_stale ? NO_CALL : changer);
  if (changer == NO_CALL && !trace->may_be_stale)
    reason_append(reason, " from the start");
  for (uint32_t i = 0; trace->may_be_stale && i < trace->later_count; i++) {
    const bool fits = reason->model->apply(state, &trace->calls[trace->later[i]]);
    assert(fits);
    if (posix_entry(state, name) != entry && changes++ < ENTRIES_SHOWN) {
      reason_append(reason, ", then");
      describe_entry(reason, posix_entry(state, name), trace->later[i]);
    }
    entry = posix_entry(state, name);
  }
  if (changes > ENTRIES_SHOWN)
    reason_append(reason, ", and so on (%" PRIu32 " changes)", changes);
  state_roll_back(state, 0);
}

/* Returns true for a change that failed as it would if it had just been made. */
static bool is_refused_as_done(const struct call *call) {
  if (call->outcome != OUTCOME_FAIL || call->function >= POSIX_READFILE || call->function == POSIX_REPLACE)
    return false;
  return call->error == (call->posix.entry == ABSENT ? POSIX_ENOENT : POSIX_EEXIST);
}

static void describe_state(const struct trace *trace, struct object_state *state) {
  struct reason *reason = trace->reason;
  const struct call *culprit = trace->culprit;
  const struct function *function = &reason->model->entry->functions[culprit->function];
  const unsigned errors = posix_errors(state, culprit);
  reason_append(reason, "\nIn one order of the earlier operations, %s",
                trace->may_be_stale ? "within the bound " : "");
  describe_name(trace, state, culprit->posix.name, trace->name_changer);
  if (culprit->posix.target != culprit->posix.name) {
    reason_append(reason, trace->may_be_stale ? "; " : " and ");
    describe_name(trace, state, culprit->posix.target, trace->target_changer);
  }
  if (trace->may_be_stale)
    reason_append(reason, "; no moment gives this result");
  else if (errors != 0)
    reason_append(reason, ", so the %s must fail with %s", function->name,
                  function->errors[__builtin_ctz(errors)]);
  else if (culprit->outcome == OUTCOME_FAIL)
    reason_append(reason, ", so the %s must succeed", function->name);
  reason_append(reason, ".");
  if (errors == 0 && is_refused_as_done(culprit))
    reason_append(
        reason,
        " A stale cache gives this error, and so does a retransmitted request that is executed twice.");
}

/* Prefers a rename that did not fail. */
static void describe_replacement(struct reason *reason, const struct call *culprit) {
  const struct call *calls = reason->part->calls, *found = NULL;
  for (const struct call *call = calls + reason->part->given; call < calls + reason->part->count; call++)
    if ((call->function == POSIX_RENAME || call->function == POSIX_REPLACE) && call != culprit &&
        call->posix.target == culprit->posix.name && call->invoke < culprit->complete &&
        call->complete > culprit->invoke && (!found || call->outcome != OUTCOME_FAIL))
      found = call;
  if (!found)
    return;
  mention(reason, " A ", (uint32_t)(found - calls));
  reason_append(reason,
                " onto that name was in progress%s, but it must be atomic and never leave the name absent.",
                found->outcome == OUTCOME_FAIL ? " and failed" : "");
}

/* A report contrasts the culprit with the last operation that has the role REASON_CHANGED. */
static void mark_changes(struct reason *reason, const struct call *culprit) {
  for (struct named_operation *named = reason->operations; named < reason->operations + reason->count;
       named++) {
    const struct call *call = &reason->part->calls[subset_find_call(reason->part, named->operation)];
    if (call != culprit && call->effect != EFFECT_NONE && uses(call, culprit->posix.name))
      named->role = REASON_CHANGED;
  }
}

void posix_trace(struct reason *reason, uint32_t culprit, const struct order *order, uint32_t earliest) {
  struct trace trace = {reason, &reason->part->calls[culprit], posix_find_origin(reason->part, culprit),
                        .name_changer = NO_CALL, .target_changer = NO_CALL};
  struct object_calls past = calls_before(reason->part, trace.culprit->complete);
  struct object_state state = state_make(reason->model, &past, NULL);
  trace.may_be_stale =
      reason->history->conventions.consistency.bound_ns > 0 && trace.culprit->effect == EFFECT_NONE;
  trace.calls = past.calls;
  trace.later = order->calls + earliest;
  trace.later_count = order->count - earliest;
  if (trace.origin != NO_CALL)
    describe_origin(&trace);
  for (uint32_t i = 0; i < earliest; i++) {
    const bool fits = reason->model->apply(&state, &past.calls[order->calls[i]]);
    assert(fits);
    if (state.undo.bytes.size > 0)
      follow_change(&trace, order->calls[i]);
    bytes_clear(&state.undo.bytes);
  }
  if (trace.origin != NO_CALL)
    reason_append(reason, ".");
  describe_state(&trace, &state);
  if (posix_finds_nothing(trace.culprit))
    describe_replacement(reason, trace.culprit);
  mark_changes(reason, trace.culprit);
  state_free(&state, &past);
  free(past.calls);
}
