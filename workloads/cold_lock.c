#include "workloads/cold_lock.h"

#include <stdio.h>

#include "workloads/generator.h"
#include "workloads/leases.h"

#define HOLDER_TRIES 3

/* The clients of a mount die with their node, and their locks with them. */
static bool applies(const struct client_process *process) {
  return leases_matter(process) && !process->options->system->has_mounts && process->options->operations == 0;
}

static void acquire(struct client_session *session, const char *key) {
  session->process->cold_lock.busy = session;
  session_submit(session, &(struct arguments){
                              .kind = OPERATION_CALL, .function = text_of("acquire"), .key = text_of(key)});
}

static void try_to_hold(struct client_process *process) {
  struct cold_lock *lock = &process->cold_lock;
  lock->tries++;
  snprintf(lock->key, sizeof lock->key, "%s", generator_take_cold_key(process->generator));
  acquire(lock->holder, lock->key);
}

void cold_lock_begin(struct client_process *process, const struct reply *reply) {
  struct cold_lock *lock = &process->cold_lock;
  struct error error;
  if (lock->step != COLD_LOCK_NONE || reply->outcome != OUTCOME_OK || process->stopping ||
      process->load_ended || !applies(process))
    return;
  lock->step = COLD_LOCK_ACQUIRING;
  if (sessions_add(process, reply->node - 1, &lock->holder, &error) != 0)
    process_fail(process, EXIT_HARNESS, &error);
  else
    try_to_hold(process);
}

bool cold_lock_is_awaited(const struct client_process *process) {
  return process->cold_lock.step == COLD_LOCK_ACQUIRING;
}

static void conclude(struct client_process *process, const char *state) {
  struct cold_lock *lock = &process->cold_lock;
  lock->step = COLD_LOCK_DONE;
  event_cold_lock(lock->key, lock->acquired_ns, state);
}

/* The clients of the load take turns, because only those at some nodes may be served. */
bool cold_lock_challenge(struct client_process *process) {
  struct cold_lock *lock = &process->cold_lock;
  if (lock->step == COLD_LOCK_HELD) {
    lock->step = COLD_LOCK_CHALLENGING;
    lock->tries = 0;
  }
  if (lock->step != COLD_LOCK_CHALLENGING)
    return false;
  const size_t clients = (size_t)process->options->clients;
  if (lock->tries == 2 * process->options->address_count) {
    conclude(process, "untried");
    return false;
  }
  acquire(&process->sessions[lock->tries++ % clients], lock->key);
  return true;
}

static void take_acquire(struct client_process *process, const struct reply *reply) {
  struct cold_lock *lock = &process->cold_lock;
  if (reply->outcome == OUTCOME_OK) {
    lock->step = COLD_LOCK_HELD;
    lock->acquired_ns = process->last_event_ns;
    lock->program = adapter_program(lock->holder->adapter, 0);
  } else if (lock->tries < HOLDER_TRIES && !process->stopping && !process->load_ended) {
    try_to_hold(process);
  } else {
    conclude(process, "untried");
  }
}

/* After any other error, the next idle moment brings another challenge. */
static void take_challenge(struct client_process *process, const struct reply *reply) {
  struct cold_lock *lock = &process->cold_lock;
  if (reply->outcome == OUTCOME_FAIL && text_equal(reply->answer.value, text_of(LOCK_REFUSED))) {
    conclude(process, "held");
  } else if (reply->outcome == OUTCOME_OK && !process->stopping) {
    lock->step = COLD_LOCK_WAKING;
    acquire(lock->holder, generator_take_cold_key(process->generator));
  }
}

bool cold_lock_answered(struct client_session *session, const struct reply *reply) {
  struct client_process *process = session->process;
  struct cold_lock *lock = &process->cold_lock;
  if (session != lock->busy)
    return false;
  lock->busy = NULL;
  if (lock->step == COLD_LOCK_ACQUIRING)
    take_acquire(process, reply);
  else if (lock->step == COLD_LOCK_CHALLENGING)
    take_challenge(process, reply);
  else
    conclude(process, adapter_has_ended(lock->holder->adapter, 0, lock->program) ? "lapsed" : "gone");
  return true;
}
