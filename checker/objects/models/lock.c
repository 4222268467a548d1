/* lock.c: the lock and mutex models, with acquire and release. A lock can be released only by its holder; a
 * mutex can be released by any process, as in Knossos. Either call fails with "held" if the lock is in the
 * wrong state for it.
 *
 * A lapse is a release that the named process did not request: the process ended, and the system revoked its
 * lock.
 *
 * A grant may have a token. It exceeds those of all earlier grants or, if tokens have no order, differs from
 * them. A release that carries a token succeeds only with that of the current grant. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"

enum { ACQUIRE, RELEASE, LAPSE };

struct holder {
  int64_t process; /* The holder of a lock; always 0 for a mutex */
  uint32_t held;
  uint32_t token; /* Of its grant; NO_TOKEN if that is unknown */
};

/* The search compares only the holder. The rest follows from which calls have taken effect. */
struct lock_state {
  struct holder holder;
  uint32_t last_token; /* The last one that a call has shown; with an order, also the greatest */
  bool is_used[];      /* Indexed by token */
};

int64_t lock_owner(const struct object_calls *part, uint32_t at) {
  const struct call *call = &part->calls[at];
  return call->function == LAPSE ? strtoll(atoms_text(part->atoms, call->input.atom).data, NULL, 10)
                                 : call->process;
}

uint32_t lock_token(const struct call *call) {
  /* An explanation may take the result from a call, and so the token from an acquire. */
  return call->function == ACQUIRE && call->outcome != OUTCOME_OK ? NO_TOKEN : call->slot;
}

uint32_t lock_last_token(const struct object_calls *part) {
  uint32_t last = NO_TOKEN;
  for (uint32_t i = 0; i < part->count; i++)
    if (lock_token(&part->calls[i]) > last)
      last = lock_token(&part->calls[i]);
  return last;
}

static size_t size_of_state(struct object_calls *part) {
  return sizeof(struct lock_state) + (lock_last_token(part) + (size_t)1) * sizeof(bool);
}

static size_t find_owners(struct object_calls *part) {
  for (uint32_t i = 0; i < part->count; i++)
    part->calls[i].process = lock_owner(part, i);
  return size_of_state(part);
}

/* Returns true if the earlier grants allow that a new one has the call's token. */
static bool is_fresh(const struct lock_state *lock, const struct call *call) {
  return call->is_unordered ? !lock->is_used[lock_token(call)] : lock_token(call) > lock->last_token;
}

static bool fits_token(const struct lock_state *lock, const struct call *call) {
  if (lock_token(call) == NO_TOKEN)
    return true;
  /* After an acquire of unknown outcome, the release is the first to show the token. */
  if (call->function == ACQUIRE || lock->holder.token == NO_TOKEN)
    return is_fresh(lock, call);
  return lock_token(call) == lock->holder.token;
}

static void use_token(struct object_state *state, uint32_t token) {
  struct lock_state *lock = state->memory;
  state_change(state, &lock->last_token, sizeof lock->last_token);
  state_change(state, &lock->is_used[token], sizeof(bool));
  lock->last_token = token;
  lock->is_used[token] = true;
}

static bool apply(struct object_state *state, const struct call *call) {
  struct lock_state *lock = state->memory;
  struct holder *holder = &lock->holder;
  const bool acquire = call->function == ACQUIRE;
  const int64_t process = state->model->by_process ? call->process : 0;
  const uint32_t token = lock_token(call);
  const bool possible = acquire ? !holder->held : holder->held && holder->process == process;
  /* Even the holder is refused if it does not pass the token of its grant. */
  if (call->outcome == OUTCOME_FAIL)
    return !possible || (token != NO_TOKEN && token != holder->token);
  if (!possible || !fits_token(lock, call))
    return call->outcome == OUTCOME_INFO;
  if (token != NO_TOKEN)
    use_token(state, token);
  state_change(state, holder, sizeof *holder);
  *holder = acquire ? (struct holder){process, true, token} : (struct holder){0};
  return true;
}

const struct object_model lock_model = {
    .entry = &model_table[MODEL_LOCK],
    .contents = CONTENTS_PROCESS,
    .filling = ACQUIRE,
    .prepare = find_owners,
    .compared = sizeof(struct holder),
    .by_process = true,
    .apply = apply,
    .explain = explain_lock,
};

const struct object_model mutex_model = {
    .entry = &model_table[MODEL_MUTEX],
    .contents = CONTENTS_FLAG,
    .filling = ACQUIRE,
    .prepare = size_of_state,
    .compared = sizeof(struct holder),
    .apply = apply,
    .explain = explain_mutex,
};
