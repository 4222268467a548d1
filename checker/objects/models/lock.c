/* lock.c: the lock and mutex models, with acquire and release. A lock can be released only by its holder; a
 * mutex can be released by any process, as in Knossos. Either call fails with "held" if the lock is in the
 * wrong state for it.
 *
 * A lapse is a release that the named process did not request: the process ended, and the system revoked its
 * lock. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"

enum { ACQUIRE, RELEASE, LAPSE };

struct holder {
  int64_t process; /* The holder of a lock; always 0 for a mutex */
  int64_t held;
};

int64_t lock_owner(const struct object_calls *part, uint32_t at) {
  const struct call *call = &part->calls[at];
  return call->function == LAPSE ? strtoll(atoms_text(part->atoms, call->input.atom).data, NULL, 10)
                                 : call->process;
}

static size_t find_owners(struct object_calls *part) {
  for (uint32_t i = 0; i < part->count; i++)
    part->calls[i].process = lock_owner(part, i);
  return sizeof(struct holder);
}

static bool apply(struct object_state *state, const struct call *call) {
  struct holder *holder = state->memory;
  const bool acquire = call->function == ACQUIRE;
  const int64_t process = state->model->by_process ? call->process : 0;
  const bool possible = acquire ? !holder->held : holder->held && holder->process == process;
  if (call->outcome == OUTCOME_FAIL)
    return !possible;
  if (!possible)
    return call->outcome == OUTCOME_INFO;
  state_change(state, holder, sizeof *holder);
  *holder = acquire ? (struct holder){process, true} : (struct holder){0};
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
    .compared = sizeof(struct holder),
    .apply = apply,
    .explain = explain_mutex,
};
