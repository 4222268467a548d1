/* lock.c: explains a lock that two processes hold at once, that is released by a process that does not hold
 * it, or that is refused although it is free. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "histories/recorded.h"

#define NO_INDEX UINT32_MAX

/* A period in which a process held, or may have held, the lock. */
struct lock_hold {
  /* Call indices; `release` is NO_INDEX if the process did not release this hold */
  uint32_t acquire, release;
  /* Events between which the lock was certainly held. `from` is NO_EVENT if there is no such period, and
   * `until` is NO_EVENT if the period never ends. */
  uint32_t from, until;
  /* The completion event of the release, after which the hold has certainly ended; or NO_EVENT */
  uint32_t last;
};

enum lock_violation { TWO_AT_ONCE, NOT_HELD, RELEASE_REFUSED, NOT_FREE, NO_VIOLATION };

struct lock_context {
  struct reason *reason;
  int64_t *owners; /* For each call: the process that acquires, releases or loses the lock */
  uint32_t *order; /* The calls, grouped by owner */
  struct lock_hold *holds;
  uint32_t count;
  enum lock_violation violation;
  uint32_t complete; /* The event at which the violation becomes certain */
  uint32_t calls[3]; /* The contradicted call, the holder's acquire and its release */
};

static const struct call *call_of(const struct lock_context *context, uint32_t call) {
  return &context->reason->part->calls[call];
}

static bool is_acquire(const struct lock_context *context, uint32_t call) {
  return reason_is(context->reason, call, "acquire");
}

static void keep_first(struct lock_context *context, enum lock_violation violation, uint32_t complete,
                       uint32_t contradicted, uint32_t acquire, uint32_t release) {
  if (context->violation != NO_VIOLATION && context->complete <= complete)
    return;
  context->violation = violation;
  context->complete = complete;
  context->calls[0] = contradicted;
  context->calls[1] = acquire;
  context->calls[2] = release;
}

static int compare_owners(const void *a, const void *b, void *context) {
  const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
  const int64_t *owners = context;
  return COMPARE(owners[x], owners[y]) ?: COMPARE(x, y);
}

/* ---- The calls of each process ---- */

/* Starts a hold. `lapsed` is the event until which an earlier lapse of this process may still revoke the
 * lock. */
static void handle_acquire(struct lock_context *context, uint32_t at, uint32_t lapsed) {
  const struct call *call = call_of(context, at);
  context->holds[context->count++] =
      (struct lock_hold){at, NO_INDEX, lapsed > call->invoke ? NO_EVENT : call->complete, NO_EVENT, NO_EVENT};
}

/* Shortens the process's holds, from index `first` on: they may have ended as soon as the lapse began. */
static void lapse(struct lock_context *context, uint32_t at, uint32_t first) {
  const uint32_t invoke = call_of(context, at)->invoke;
  for (uint32_t i = first; i < context->count; i++) {
    struct lock_hold *hold = &context->holds[i];
    if (hold->from > invoke)
      hold->from = NO_EVENT;
    else if (hold->until > invoke)
      hold->until = invoke;
  }
}

/* Returns true if a lapse of the same process began while the call order[place] was pending. */
static bool lapses_meanwhile(const struct lock_context *context, uint32_t place) {
  const struct call *call = call_of(context, context->order[place]);
  for (uint32_t i = place + 1; i < context->reason->part->count; i++) {
    const struct call *next = call_of(context, context->order[i]);
    if (context->owners[context->order[i]] != call->process || next->invoke > call->complete)
      return false;
    if (reason_is(context->reason, context->order[i], "lapse"))
      return true;
  }
  return false;
}

/* Handles a release. `mine` is the process's last hold, or NULL. */
static void handle_release(struct lock_context *context, uint32_t place, struct lock_hold *mine) {
  const uint32_t at = context->order[place];
  const struct call *call = call_of(context, at);
  const bool is_open = mine && mine->release == NO_INDEX;
  if (call->outcome == OUTCOME_FAIL) {
    if (is_open && lock_tokens_may_differ(call, call_of(context, mine->acquire)))
      return;
    if (is_open && mine->from != NO_EVENT && mine->until == NO_EVENT && !lapses_meanwhile(context, place))
      keep_first(context, RELEASE_REFUSED, call->complete, at, mine->acquire, NO_INDEX);
    return;
  }
  if (!is_open) {
    if (call->outcome == OUTCOME_OK)
      keep_first(context, NOT_HELD, call->complete, at, mine ? mine->acquire : NO_INDEX,
                 mine ? mine->release : NO_INDEX);
    return;
  }
  mine->release = at;
  mine->until = mine->until < call->invoke ? mine->until : call->invoke;
  mine->last = call->complete;
}

static void follow_processes(struct lock_context *context) {
  const struct object_calls *part = context->reason->part;
  for (uint32_t i = 0; i < part->count; i++) {
    context->order[i] = i;
    context->owners[i] = lock_owner(part, i);
  }
  qsort_r(context->order, part->count, sizeof *context->order, compare_owners, context->owners);
  struct lock_hold *mine = NULL;
  uint32_t first = 0, lapsed = 0;
  for (uint32_t i = 0; i < part->count; i++) {
    const uint32_t at = context->order[i];
    const struct call *call = call_of(context, at);
    if (i > 0 && context->owners[context->order[i - 1]] != context->owners[at]) {
      mine = NULL;
      first = context->count;
      lapsed = 0;
    }
    if (reason_is(context->reason, at, "lapse")) {
      lapse(context, at, first);
      lapsed = call->complete > lapsed ? call->complete : lapsed;
    } else if (!is_acquire(context, at)) {
      handle_release(context, i, mine);
    } else if (call->outcome != OUTCOME_FAIL) {
      handle_acquire(context, at, lapsed);
      mine = &context->holds[context->count - 1];
    }
  }
}

/* ---- Conflicts between processes ---- */

static int compare_beginnings(const void *a, const void *b) {
  const struct lock_hold *x = a, *y = b;
  return COMPARE(x->from, y->from);
}

static void find_two_at_once(struct lock_context *context) {
  qsort(context->holds, context->count, sizeof *context->holds, compare_beginnings);
  const struct lock_hold *longest = NULL;
  for (uint32_t i = 0; i < context->count && context->holds[i].from != NO_EVENT; i++) {
    const struct lock_hold *hold = &context->holds[i];
    if (longest && hold->from < longest->until)
      keep_first(context, TWO_AT_ONCE, hold->from, hold->acquire, longest->acquire, NO_INDEX);
    if (!longest || hold->until > longest->until)
      longest = hold;
  }
}

static int compare_acquires(const void *a, const void *b) {
  const struct lock_hold *x = a, *y = b;
  return COMPARE(x->acquire, y->acquire);
}

/* Finds a refused acquire that began after every possible holder had released the lock. */
static void find_not_free(struct lock_context *context) {
  const struct object_calls *part = context->reason->part;
  qsort(context->holds, context->count, sizeof *context->holds, compare_acquires);
  uint32_t *latest = xmalloc((context->count + (size_t)1) * sizeof *latest);
  for (uint32_t i = 0; i < context->count; i++)
    latest[i] = i > 0 && context->holds[latest[i - 1]].last > context->holds[i].last ? latest[i - 1] : i;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (!is_acquire(context, i) || call->outcome != OUTCOME_FAIL)
      continue;
    const uint32_t earlier =
        COUNT_WHILE(j, context->count, call_of(context, context->holds[j].acquire)->invoke < call->complete);
    const struct lock_hold *last = earlier > 0 ? &context->holds[latest[earlier - 1]] : NULL;
    if (!last)
      keep_first(context, NOT_FREE, call->complete, i, NO_INDEX, NO_INDEX);
    else if (last->last < call->invoke)
      keep_first(context, NOT_FREE, call->complete, i, last->acquire, last->release);
  }
  free(latest);
}

/* ---- The sentence ---- */

static void name_acquire(const struct lock_context *context) {
  if (call_of(context, context->calls[1])->operation == NO_OPERATION)
    reason_append(context->reason, "the start");
  else
    reason_name(context->reason, context->calls[1]);
}

static void describe(const struct lock_context *context) {
  struct reason *reason = context->reason;
  const uint32_t *calls = context->calls;
  char process[PROCESS_TEXT_SIZE], other[PROCESS_TEXT_SIZE] = "";
  recorded_process_text(reason->history, call_of(context, calls[0])->process, process);
  if (calls[1] != NO_INDEX)
    recorded_process_text(reason->history, call_of(context, calls[1])->process, other);
  reason->subject.witness = reason_operation(reason, calls[2] != NO_INDEX ? calls[2] : calls[1]);
  reason_name_contradicted(reason, calls[0]);
  reason_append(reason, " by process %s", process);
  switch (context->violation) {
  case TWO_AT_ONCE:
    if (call_of(context, calls[0])->process == call_of(context, calls[1])->process)
      reason_append(reason, " acquired the lock again, but that process had already held it since ");
    else
      reason_append(reason, " succeeded, but process %s had held the lock since ", other);
    name_acquire(context);
    reason_append(reason, " and had not released it");
    return;
  case NOT_HELD:
    reason_append(reason, " succeeded, but process %s", process);
    if (calls[1] == NO_INDEX) {
      reason_append(reason, " had never acquired the lock");
      return;
    }
    reason_append(reason, " no longer held the lock: ");
    reason_name(reason, calls[1]);
    reason_append(reason, " was followed by ");
    reason_name(reason, calls[2]);
    return;
  case RELEASE_REFUSED:
    reason_append(reason, " was refused, but process %s had held the lock since ", process);
    name_acquire(context);
    return;
  default:
    reason_append(reason, " was refused, but the lock was free: ");
    if (calls[1] == NO_INDEX) {
      reason_append(reason, "no process had ever acquired it");
      return;
    }
    reason_append(reason, "process %s, the last holder since ", other);
    name_acquire(context);
    reason_append(reason, ", had released it with ");
    reason_name(reason, calls[2]);
  }
}

bool explain_lock(struct reason *reason) {
  if (explain_tokens(reason))
    return true;
  const size_t room = reason->part->count + (size_t)1;
  struct lock_context context = {.reason = reason,
                                 .owners = xmalloc(room * sizeof(int64_t)),
                                 .order = xmalloc(room * sizeof(uint32_t)),
                                 .holds = xmalloc(room * sizeof(struct lock_hold)),
                                 .violation = NO_VIOLATION};
  follow_processes(&context);
  find_two_at_once(&context);
  find_not_free(&context);
  if (context.violation != NO_VIOLATION)
    describe(&context);
  free(context.owners);
  free(context.order);
  free(context.holds);
  return context.violation != NO_VIOLATION;
}
