#include "workloads/chosen/choosing.h"

#include <stdio.h>

#include "workloads/final/final_read.h"

/* Without a rate, a client that has nothing to call would otherwise keep two processors busy. */
#define REST_MS 5
#define LOST_QUESTIONS_MAX 3

static void on_rested(uv_timer_t *timer) {
  struct client_process *process = timer->data;
  for (struct client_session *session; (session = session_queue_pop(&process->resting));)
    session_queue_push(&process->idle, session);
  sessions_start_due(process);
}

/* A client that has nothing to call uses up its key, which may have no objects left. One that does not answer
 * does not, because the same keys must be in use after an outage. */
static void rest(struct client_session *session, const struct reply *reply) {
  struct client_process *process = session->process;
  if (reply->outcome != OUTCOME_OK && !session->repeats) {
    const struct arguments question = {
        .kind = OPERATION_CALL, .function = text_of(CHOICE_FUNCTION), .key = text_of(session->question.key)};
    generator_learn(process->generator, session->index, &question, OUTCOME_FAIL,
                    &(struct answer){.code = ANSWER_REFUSED});
  }
  if (process->started == 0 && reply->outcome == OUTCOME_OK && !process->has_rested)
    fprintf(stderr, "no call yet: the client of n%d answered \"" CHOICE_FUNCTION "\" with \"f\":null\n",
            (int)reply->node);
  process->has_rested |= reply->outcome == OUTCOME_OK;
  session_queue_push(&process->resting, session);
  if (!uv_is_active((uv_handle_t *)&process->rest_timer))
    uv_timer_start(&process->rest_timer, on_rested, REST_MS, 0);
}

/* A question needs no server. If program after program fails at it, the unread keys must not be blamed on the
 * node. One program for several clients may have been ended for another's call. */
static int check_final_question(struct client_session *session, const struct reply *reply,
                                struct error *error) {
  if (!session->question.is_final || reply->outcome != OUTCOME_INFO ||
      ++session->lost_questions < LOST_QUESTIONS_MAX)
    return 0;
  const bool has_ended = text_equal(reply->answer.value, text_of("\"client-ended\""));
  if (!has_ended && session->process->options->system->clients > 1)
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "the client of n%d %s on \"" CHOICE_FUNCTION
      "\" with \"final\" for the key %s, step %zu; see its log and docs/reference/client-protocol.md",
      (int)reply->node, has_ended ? "keeps exiting" : "keeps hanging", session->question.key,
      session->question.step);
}

static int take_choice(struct client_session *session, const struct reply *reply, struct choice *choice,
                       struct error *error) {
  const int status = check_final_question(session, reply, error);
  if (status != 0 || reply->outcome != OUTCOME_OK)
    return status;
  return choices_take(session->process->choices, &session->question, reply->node, reply->answer.value, choice,
                      error);
}

static void on_chosen(void *context, const struct reply *reply) {
  struct client_session *session = context;
  struct client_process *process = session->process;
  struct choice choice = {0};
  struct error error;
  if (process->closing)
    return;
  assert(!session->busy && process->choosing > 0);
  process->choosing--;
  process->busy--;
  if (take_choice(session, reply, &choice, &error) != 0) {
    process_fail(process, EXIT_HARNESS, &error);
    return;
  }
  session->has_more = choice.has_more;
  const bool is_wanted = !process->stopping && (session->question.is_final || !process->load_ended);
  if (is_wanted && choice.call.function.data) {
    session_submit(session, &choice.call);
    return;
  }
  if (is_wanted && session->question.is_final)
    final_read_not_chosen(session, reply);
  else if (is_wanted)
    rest(session, reply);
  process_session_ended(process);
}

static void ask(struct client_session *session, struct choice_request request, struct text key) {
  struct client_process *process = session->process;
  assert(!session->busy && key.size < sizeof request.key);
  snprintf(request.key, sizeof request.key, "%.*s", (int)key.size, key.data);
  session->question = request;
  process->choosing++;
  process->busy++;
  adapter_ask(session->adapter, session_client(session),
              choices_question(process->choices, &session->question), on_chosen, session);
}

void choosing_begin(struct client_session *session, const struct arguments *drawn) {
  ask(session, (struct choice_request){.prefers_read = drawn->role == CALL_READS}, drawn->key);
}

void choosing_begin_final(struct client_session *session, struct text key, size_t step) {
  ask(session, (struct choice_request){.is_final = true, .step = step}, key);
}
