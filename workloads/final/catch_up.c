#include "workloads/final/catch_up.h"

#include <stdlib.h>

#include "histories/values/log_call.h"
#include "workloads/final/plan.h"

/* A client whose polls keep failing has shown nothing about its subscriptions. */
#define MISSES_MAX 3

struct subscriber {
  struct subscription subscriptions[KEYS_PER_SET];
  int64_t ends[KEYS_PER_SET]; /* The offset after what the load has seen */
  int object;                 /* The one that it polls */
  unsigned misses;
  struct drawn_text text;
};

struct catch_up {
  struct client_process *process;
  struct subscriber *subscribers; /* By session of the load */
  int64_t limit_ns, progress_ns;
  bool is_behind; /* In this round, some poll has found nothing or has failed. */
  bool is_last_round;
};

struct catch_up *catch_up_new(struct client_process *process, int64_t limit_ns) {
  const size_t count = (size_t)process->options->clients;
  struct catch_up *catch_up = xmalloc(sizeof *catch_up);
  *catch_up =
      (struct catch_up){process, xcalloc(count, sizeof(struct subscriber)), limit_ns, time_running_ns()};
  for (size_t i = 0; i < count; i++)
    for (int object = 0; object < KEYS_PER_SET; object++) {
      struct subscriber *own = &catch_up->subscribers[i];
      own->subscriptions[object] = generator_subscription(process->generator, i, object);
      own->ends[object] = read_plan_end_of(process->plan, text_of(own->subscriptions[object].key));
    }
  return catch_up;
}

void catch_up_free(struct catch_up *catch_up) {
  if (catch_up)
    free(catch_up->subscribers);
  free(catch_up);
}

static void poll_next(struct catch_up *catch_up, struct client_session *session) {
  struct subscriber *own = &catch_up->subscribers[session->index];
  for (; own->object < KEYS_PER_SET && own->misses < MISSES_MAX; own->object++) {
    const struct subscription *subscription = &own->subscriptions[own->object];
    struct arguments poll = {
        .kind = OPERATION_CALL, .function = text_of("poll"), .key = text_of(subscription->key)};
    if (subscription->offset >= own->ends[own->object])
      continue;
    logs_begin_poll(&poll, subscription->offset, &own->text);
    session_submit(session, &poll);
    return;
  }
}

void catch_up_begin_round(struct catch_up *catch_up) {
  struct client_process *process = catch_up->process;
  catch_up->is_behind = false;
  for (size_t i = 0; i < (size_t)process->options->clients && !process->stopping; i++) {
    catch_up->subscribers[i].object = 0;
    poll_next(catch_up, &process->sessions[i]);
  }
}

static int64_t end_of(const struct reply *reply) {
  return reply->outcome == OUTCOME_OK ? log_end_of(text_of("poll"), reply->answer.value) : 0;
}

bool catch_up_is_final(const struct catch_up *catch_up, const struct client_session *session,
                       const struct reply *reply) {
  const struct subscriber *own = &catch_up->subscribers[session->index];
  return catch_up->is_last_round && reply->outcome == OUTCOME_OK &&
         end_of(reply) <= own->subscriptions[own->object].offset;
}

void catch_up_answered(struct catch_up *catch_up, struct client_session *session, const struct reply *reply) {
  struct subscriber *own = &catch_up->subscribers[session->index];
  struct subscription *subscription = &own->subscriptions[own->object];
  const int64_t end = end_of(reply);
  own->misses = reply->outcome == OUTCOME_OK ? 0 : own->misses + 1;
  if (end > subscription->offset) {
    subscription->offset = end;
    catch_up->progress_ns = time_running_ns();
    /* A change of unknown outcome that arrives only now is due in the final read too. */
    read_plan_learn(catch_up->process->plan, &session->request.args, reply->outcome, &reply->answer);
  } else {
    catch_up->is_behind = true;
    own->object++;
  }
  poll_next(catch_up, session);
}

bool catch_up_end_round(struct catch_up *catch_up) {
  const bool goes_on = catch_up->is_behind && !catch_up->is_last_round;
  catch_up->is_last_round = time_running_ns() - catch_up->progress_ns > catch_up->limit_ns;
  return goes_on;
}
