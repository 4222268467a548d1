#include "workloads/leases.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "workloads/generator.h"
#include "workloads/tokens.h"

bool leases_matter(const struct client_process *process) {
  return process->adapter && !process->choices &&
         model_traits(text_of(process->options->system->model))->kind == OBJECT_LOCK;
}

static bool is_acquire(const struct client_session *session) {
  return text_equal(session->request.args.function, text_of("acquire"));
}

struct lease *lease_of_key(const struct client_session *session, struct text key) {
  for (size_t i = 0; i < LEASES_MAX; i++) {
    const struct lease *lease = &session->leases[i];
    if (lease->process != 0 && text_equal(key, text_of(lease->key)))
      return (struct lease *)lease;
  }
  return NULL;
}

/* Returns the session's lease for the key of its current request, or NULL. */
static struct lease *find(const struct client_session *session) {
  return lease_of_key(session, session->request.args.key);
}

/* A session with an adapter of its own is its only client. */
static uint64_t program_of(const struct client_session *session) {
  return adapter_program(session->adapter,
                         session->adapter == session->process->adapter ? session->index : 0);
}

static struct arguments lapse_of(const struct lease *lease) {
  return (struct arguments){.kind = OPERATION_CALL, .function = text_of("lapse"), .key = text_of(lease->key)};
}

int lease_begin(struct client_session *session, struct error *error) {
  struct client_process *process = session->process;
  if (!leases_matter(process) || !is_acquire(session))
    return 0;
  /* Use a free slot, or else the oldest one, whose key belongs to an earlier working set. Either has the
   * highest `process`. */
  struct lease *lease = session->leases;
  for (size_t i = 1; i < LEASES_MAX; i++)
    if (session->leases[i].process > lease->process)
      lease = &session->leases[i];
  const struct text key = session->request.args.key;
  lease->process = -(process->options->shard + 1 + process->options->shard_count * process->lease_count++);
  snprintf(lease->key, sizeof lease->key, "%.*s", (int)key.size, key.data);
  tokens_begin(session, lease);
  struct arguments lapse = lapse_of(lease);
  char owner[24];
  snprintf(owner, sizeof owner, "%" PRId64, session->process_number);
  lapse.value = text_of(owner);
  return history_write_invoke(process->writer, lease->process, 0, &lapse, process_now_ns(process), error);
}

void lease_adjust_reply(const struct client_session *session, struct reply *reply) {
  if (!leases_matter(session->process) || is_acquire(session))
    return;
  const struct lease *lease = find(session);
  if (!lease || lease->program != program_of(session)) {
    reply->outcome = OUTCOME_INFO;
    reply->answer = (struct answer){.code = ANSWER_OTHER};
  }
}

int lease_settle(struct client_session *session, const struct reply *reply, struct error *error) {
  struct client_process *process = session->process;
  if (!leases_matter(process))
    return 0;
  if (reply->outcome == OUTCOME_INFO) {
    memset(session->leases, 0, sizeof session->leases);
    return 0;
  }
  struct lease *lease = find(session);
  const bool refused = text_equal(reply->answer.value, text_of(LOCK_REFUSED));
  if (is_acquire(session) && reply->outcome == OUTCOME_OK) {
    lease->program = program_of(session);
    tokens_learn(session, lease, reply->answer.value);
  } else if (is_acquire(session) || reply->outcome == OUTCOME_OK || (refused && !session->sends_old_token)) {
    const struct arguments lapse = lapse_of(lease);
    const int64_t ended = lease->process;
    lease->process = 0;
    return history_write_answered_call(process->writer, ended, &lapse, OUTCOME_FAIL,
                                       &(struct answer){.code = ANSWER_REFUSED}, process_now_ns(process), -1,
                                       error);
  }
  return 0;
}
