/* session.c: one logical client. It generates an operation, records the invocation, submits it, and records
 * the response. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "workloads/chosen/choosing.h"
#include "workloads/cold_lock.h"
#include "workloads/final/final_read.h"
#include "workloads/final/plan.h"
#include "workloads/leases.h"
#include "workloads/objects/damage.h"
#include "workloads/tokens.h"

/* Open-loop pacing falls behind while the cluster is unresponsive. It catches up by at most this much. */
#define LAG_MAX_NS (100 * NS_PER_MS)
#define BURST 8
/* Connections to each node of the reference master for the final read. */
#define FINAL_SESSIONS_PER_NODE 8

void session_queue_push(struct session_queue *queue, struct client_session *session) {
  session->next = NULL;
  if (queue->first)
    queue->last->next = session;
  else
    queue->first = session;
  queue->last = session;
}

struct client_session *session_queue_pop(struct session_queue *queue) {
  struct client_session *session = queue->first;
  if (session)
    queue->first = session->next;
  return session;
}

int64_t process_now_ns(struct client_process *process) {
  const int64_t now_ns = time_monotonic_ns();
  process->last_event_ns = now_ns > process->last_event_ns ? now_ns : process->last_event_ns + 1;
  return process->last_event_ns;
}

static int open_session_client(struct client_process *process, size_t client, bool any_node,
                               struct master_client **opened, struct error *error) {
  const struct client_options *options = process->options;
  struct master_client_options client_options = {.addresses = options->addresses,
                                                 .address_count = options->address_count,
                                                 .request_timeout_ns = options->request_timeout_ns,
                                                 .retry = true,
                                                 .any_node = any_node,
                                                 .tls = options->tls};
  if (workload_knows_one_node(client)) {
    const size_t node = ((size_t)options->shard + client / 8 * 2 + client % 2) % options->address_count;
    process->sessions[client].only_node = node + 1;
    client_options.addresses += node;
    client_options.address_count = 1;
    client_options.only_given = true;
  } else {
    /* Consecutive clients work on the same names, so give them different preferred nodes. */
    client_options.preferred = ((size_t)options->shard + client) % options->address_count;
  }
  return master_client_open(&process->loop, &client_options, opened, error);
}

static void on_broken(void *context, const char *why) {
  struct error error = {0};
  error_set(&error, ERR_BAD_INPUT, "%s (see docs/reference/client-protocol.md for the protocol)", why);
  process_fail(context, EXIT_HARNESS, &error);
}

static void on_fatal(void *context, struct text why) {
  struct error error = {0};
  error_set(&error, ERR_UNAVAILABLE, "%.*s", (int)why.size, why.data);
  process_fail(context, EXIT_HARNESS, &error);
}

static int open_adapter(struct client_process *process, size_t clients, size_t first_node,
                        struct adapter **adapter, struct error *error) {
  const struct client_options *options = process->options;
  const struct adapter_options wanted = {.system = options->system,
                                         .addresses = options->addresses,
                                         .address_count = options->address_count,
                                         .clients = clients,
                                         .preferred = first_node,
                                         .timeout_ns = request_timeout_ns(options),
                                         .live_within_ns = options->live_within_ns,
                                         .broken = on_broken,
                                         .fatal = on_fatal,
                                         .died = event_client_exit,
                                         .context = process,
                                         .paged_listings = &process->paged_listings};
  return adapter_open(&process->loop, &wanted, adapter, error);
}

static int open_adapter_sessions(struct client_process *process, struct error *error) {
  const struct client_options *options = process->options;
  process->session_count = (size_t)options->clients;
  const int status = open_adapter(process, process->session_count,
                                  (size_t)options->shard % options->address_count, &process->adapter, error);
  for (size_t i = 0; i < process->session_count; i++) {
    process->sessions[i] =
        (struct client_session){.process = process, .index = i, .adapter = process->adapter};
    session_queue_push(&process->numberless, &process->sessions[i]);
  }
  return status;
}

int sessions_open(struct client_process *process, struct error *error) {
  const struct client_options *options = process->options;
  process->sessions = xcalloc((size_t)options->clients + options->address_count * FINAL_SESSIONS_PER_NODE,
                              sizeof *process->sessions);
  if (options->system)
    return open_adapter_sessions(process, error);
  struct master_client_options client_options = {.addresses = options->addresses,
                                                 .address_count = options->address_count,
                                                 .request_timeout_ns = options->request_timeout_ns,
                                                 .retry = true,
                                                 .tls = options->tls};
  int result = master_client_open(&process->loop, &client_options, &process->control, error);
  for (size_t i = 0; i < (size_t)options->clients && result == 0; i++) {
    struct client_session *session = &process->sessions[i];
    session->process = process;
    session->index = i;
    result = open_session_client(process, i, false, &session->client, error);
    if (result != 0)
      return result;
    process->session_count++;
    if (options->reads_any)
      result = open_session_client(process, i, true, &session->reader, error);
    session_queue_push(&process->numberless, session);
  }
  return result;
}

/* Opens a session for the final read at `node`. A standby of the reference master serves linearizable reads
 * itself. If it cannot, the client library tries another node. */
static int open_final_session(struct client_process *process, size_t node, struct error *error) {
  const struct client_options *options = process->options;
  struct client_session *session = &process->sessions[process->session_count];
  *session =
      (struct client_session){.process = process, .index = process->session_count++, .final_node = node + 1};
  if (options->system)
    return open_adapter(process, 1, node, &session->adapter, error);
  const struct master_client_options client_options = {.addresses = options->addresses,
                                                       .address_count = options->address_count,
                                                       .preferred = node,
                                                       .request_timeout_ns = options->request_timeout_ns,
                                                       .retry = true,
                                                       .any_node = true,
                                                       .tls = options->tls};
  return master_client_open(&process->loop, &client_options, &session->client, error);
}

int sessions_add(struct client_process *process, size_t node, struct client_session **added,
                 struct error *error) {
  assert(process->adapter);
  *added = &process->sessions[process->session_count];
  return open_final_session(process, node, error);
}

int sessions_cover_nodes(struct client_process *process, struct error *error) {
  const size_t wanted = process->options->system ? 1 : FINAL_SESSIONS_PER_NODE;
  int status = 0;
  for (size_t node = 0; node < process->options->address_count; node++) {
    size_t count = 0;
    for (size_t i = 0; i < process->session_count; i++)
      count += process->sessions[i].final_node == node + 1;
    for (; count < wanted && status == 0; count++)
      status = open_final_session(process, node, error);
  }
  return status;
}

void sessions_close(struct client_process *process) {
  adapter_close(process->adapter);
  for (size_t i = 0; i < process->session_count; i++) {
    const struct client_session *session = &process->sessions[i];
    if (session->adapter != process->adapter)
      adapter_close(session->adapter);
    if (session->client)
      master_client_close(session->client, NULL, NULL);
    if (session->reader)
      master_client_close(session->reader, NULL, NULL);
  }
  if (process->control)
    master_client_close(process->control, NULL, NULL);
}

void sessions_free(struct client_process *process) {
  tokens_free(process);
  for (size_t i = 0; i < process->session_count; i++) {
    bytes_free(&process->sessions[i].text);
    bytes_free(&process->sessions[i].postponed.value);
  }
  hash_table_free(&process->torn_files, sizeof(uint64_t));
  tally_free(&process->tally);
  free(process->sessions);
}

/* -- Starting an operation ------------------------------------------------------------------------------- */

static void on_answer(void *context, const struct reply *reply);

/* Returns the op id for a file system mutation. Third-party systems get small numbers, which every JSON
 * parser represents exactly. */
static uint64_t next_op_id(struct client_session *session) {
  const struct client_process *process = session->process;
  const struct client_options *options = process->options;
  return process->adapter ? process->started * (uint64_t)options->shard_count + (uint64_t)options->shard + 1
                          : (uint64_t)session->number << 32 | ++session->sequence;
}

size_t session_client(const struct client_session *session) {
  return session->adapter == session->process->adapter ? session->index : 0;
}

bool session_submit(struct client_session *session, const struct arguments *arguments) {
  struct client_process *process = session->process;
  struct error error;
  assert(!session->busy);
  if (session->process_number == 0)
    numbers_assign_process(session);
  struct request *request = &session->request;
  const bool reads = !operation_is_mutation(arguments->kind);
  request->op_id = reads || arguments->kind == OPERATION_CALL ? 0 : next_op_id(session);
  arguments_keep(arguments, bytes_reserve(&session->text, arguments_size(arguments)), &request->args);
  if (lease_begin(session, &error) != 0 ||
      history_write_invoke(process->writer, session->process_number, request->op_id, &request->args,
                           process_now_ns(process), &error) != 0) {
    process_fail(process, EXIT_HARNESS, &error);
    return false;
  }
  session->invoked_ns = process->last_event_ns;
  session->busy = true;
  process->busy++;
  process->started++;
  if (session->adapter)
    adapter_submit(session->adapter, session_client(session), request, on_answer, session);
  else
    master_client_submit(reads && session->reader ? session->reader : session->client, request, on_answer,
                         session);
  return true;
}

/* Returns the total number of operations that should have started by now. */
static uint64_t due_by_now(struct client_process *process) {
  const struct client_options *options = process->options;
  uint64_t due = UINT64_MAX;
  if (options->rate > 0) {
    const int64_t now_ns = time_monotonic_ns();
    const double step_ns = (double)NS_PER_S / options->rate;
    const int64_t lag_ns = now_ns - process->start_ns - (int64_t)((double)process->started * step_ns);
    if (lag_ns > LAG_MAX_NS)
      process->start_ns += lag_ns - LAG_MAX_NS;
    due = (uint64_t)((double)(now_ns - process->start_ns) / step_ns) + 1;
    if (options->system && model_traits(text_of(options->system->model))->needs_bursts)
      due = (due + BURST - 1) / BURST * BURST;
  }
  if (options->operations > 0 && due > (uint64_t)options->operations)
    due = (uint64_t)options->operations;
  return due;
}

/* No client makes two late reads in a row, so that they cannot displace the writes when a system slows down.
 */
static struct arguments next_operation(struct client_session *session, bool fixed) {
  const struct client_process *process = session->process;
  const struct arguments *late =
      fixed || session->repeats ? NULL : late_reads_take(process->late_reads, process->last_event_ns);
  session->repeats = late != NULL;
  if (late)
    return *late;
  const char *old_key = process->choices ? choices_old_key(process->choices) : NULL;
  session->repeats = old_key != NULL;
  if (old_key)
    return (struct arguments){.kind = OPERATION_CALL,
                              .role = CALL_READS,
                              .function = text_of(CHOICE_FUNCTION),
                              .key = text_of(old_key)};
  struct arguments drawn;
  if (!fixed && generator_cold_is_due(process->generator, session->index, process->last_event_ns) &&
      generator_next_cold(process->generator, session->index, process->last_event_ns, &drawn))
    return drawn;
  if (!fixed && process->options->has_long_lived_keys)
    generator_next_with_long_lived(process->generator, session->index, process->last_event_ns, &drawn);
  else
    generator_next(process->generator, session->index, &drawn);
  if (!fixed)
    generator_sometimes_trim(process->generator, session->index, process->last_event_ns, &drawn);
  return drawn;
}

void sessions_start_due(struct client_process *process) {
  if (process->stopping || process->load_ended || !process->idle.first)
    return;
  const uint64_t due = due_by_now(process);
  /* A load with a fixed number of operations ends without a final read, and must not depend on timing. */
  const bool fixed = process->options->operations > 0;
  while (process->started + process->choosing < due && process->idle.first) {
    struct client_session *session = session_queue_pop(&process->idle);
    struct arguments drawn = next_operation(session, fixed);
    tokens_attach(session, &drawn);
    if (process->choices && text_equal(drawn.function, text_of(CHOICE_FUNCTION)))
      choosing_begin(session, &drawn);
    else if (!session_submit(session, &drawn))
      return;
  }
  if (fixed && process->started >= (uint64_t)process->options->operations)
    process_stop(process);
}

/* -- Completing an operation ----------------------------------------------------------------------------- */

static void count(struct client_process *process, enum outcome outcome, int64_t now_ns) {
  if (outcome == OUTCOME_OK) {
    process->ok++;
    process->last_ok_ns = now_ns;
  } else if (outcome == OUTCOME_FAIL) {
    process->fail++;
  } else {
    process->info++;
  }
}

/* A model need not declare its reads, but the calls that a client chooses for the final read are reads. */
static bool is_write(const struct client_session *session) {
  return !session->question.is_final && workload_is_write(&session->request.args);
}

static void count_write(const struct client_session *session, const struct reply *reply, int64_t now_ns) {
  struct client_process *process = session->process;
  if (!is_write(session))
    return;
  if (reply->outcome == OUTCOME_OK) {
    const size_t node = reply->named_node ?: reply->node;
    if (node >= 1 && node <= process->options->address_count &&
        session->invoked_ns > process->node_write_ns[node - 1])
      process->node_write_ns[node - 1] = session->invoked_ns;
    if (process->writes_ok++ == 0) /* The faults wait for it. */
      process_report_soon(process);
    process->last_write_ns = now_ns;
  } else if (!answer_is_observation(reply->answer.code) && reply->answer.code != ANSWER_UNSUPPORTED) {
    process->last_refused_write_ns = now_ns;
  }
}

/* The client library of the reference master changes nodes by itself, so its results describe no node. */
/* A refusal that the model checks shows that a node serves, as when all locks are held. A mount may refuse
 * from its cache. */
static void count_refusal(const struct client_session *session, const struct reply *reply, int64_t now_ns) {
  struct client_process *process = session->process;
  const struct arguments *args = &session->request.args;
  if (!session->adapter || process->options->system->has_mounts || !reply_is_checked_refusal(args, reply))
    return;
  process->node_checked_ns[reply->node - 1] = process->last_ok_ns = now_ns;
  /* Other models have writes that must succeed, but every call of a lock may find it held for ever. */
  if (args->kind == OPERATION_CALL && has_word(" acquire release ", args->function))
    process->last_write_ns = now_ns;
}

static void count_read(struct client_session *session, const struct reply *reply, int64_t now_ns) {
  const struct client_process *process = session->process;
  const struct arguments *args = &session->request.args;
  if (!session->adapter || is_write(session) ||
      (reply->answer.code == ANSWER_UNSUPPORTED && !process->final_read))
    return;
  const bool prompt =
      now_ns - session->invoked_ns < request_timeout_ns(process->options) / PROMPT_FAIL_DIVISOR;
  enum read_result result = READ_UNKNOWN;
  if (reading_is_answer(args, reply->outcome, &reply->answer))
    result = READ_ANSWERED;
  else if (reply->outcome == OUTCOME_FAIL)
    result = prompt ? READ_REFUSED : READ_LATE;
  assert(reply->node >= 1 && reply->node <= process->options->address_count);
  session->last_read = node_reads_record(&process->node_reads[reply->node - 1], result, reply->answer.value,
                                         process->final_read != NULL, now_ns);
}

/* Returns the node of a completion in the history, or -1. The final read of a queue stays under the client's
 * own node, because a loss is reported only if the last answer of each recorded node is "empty". */
static int32_t recorded_node(const struct client_process *process, const struct reply *reply) {
  if (reply->named_node != 0 && !(process->final_read && read_plan_drains(process->plan)))
    return (int32_t)reply->named_node;
  return reply->node != 0 ? (int32_t)reply->node : -1;
}

static int write_completion(const struct client_session *session, const struct reply *reply, int64_t now_ns,
                            struct error *error) {
  const struct client_process *process = session->process;
  const struct arguments *args = &session->request.args;
  const int32_t node = recorded_node(process, reply);
  if (args->kind == OPERATION_CALL) {
    struct reply recorded = *reply;
    struct bytes memory = {0};
    damage_adjust_reply(session, &recorded, &memory);
    history_writer_add_partial(process->writer, reply->partial);
    const int status = history_write_answered_call(process->writer, session->process_number, args,
                                                   recorded.outcome, &recorded.answer, now_ns, node, error);
    bytes_free(&memory);
    return status;
  }
  return history_write_complete(process->writer, session->process_number, session->request.op_id,
                                reply->outcome, args->kind, &reply->answer, now_ns, node, reply->term,
                                reply->commit, error);
}

/* Passes the result of a load operation to the generator, and starts the next operations. */
static void continue_load(struct client_session *session, const struct reply *reply, int64_t now_ns) {
  struct client_process *process = session->process;
  const struct arguments *args = &session->request.args;
  struct error error;
  read_plan_learn(process->plan, args, reply->outcome, &reply->answer);
  /* The entries that a failed poll has shown are due in the final read too. */
  if (reply->partial.data && !workload_is_write(args))
    read_plan_learn(process->plan, args, OUTCOME_OK, &(struct answer){.value = reply->partial});
  if (process->choices)
    choices_learn(process->choices, &session->question, args, reply->outcome, &reply->answer);
  if (!session->repeats && !tokens_kept_lock(session, reply)) {
    generator_learn(process->generator, session->index, args, reply->outcome, &reply->answer);
    generator_leave_stuck_set(process->generator, session->index, args, reply->outcome, &reply->answer,
                              now_ns);
    if (process->options->reread_ns > 0 && reading_is_answer(args, reply->outcome, &reply->answer))
      late_reads_offer(process->late_reads, args, now_ns);
  }
  if (reply->answer.code == ANSWER_UNSUPPORTED &&
      generator_leave_out(process->generator, args, &error) != 0) {
    process_fail(process, EXIT_HARNESS, &error);
    return;
  }
  if (session->adapter) /* A client of a third-party system stays connected to one node. */
    session->final_node = reply->node;
  cold_lock_begin(process, reply);
  if (reply->outcome == OUTCOME_INFO) {
    session_queue_push(&process->numberless, session);
    numbers_provide(process);
  } else {
    session_queue_push(&process->idle, session);
  }
  sessions_start_due(process);
}

static void refuse_own_call(const struct client_session *session, const struct reply *reply) {
  struct error error;
  error_set(
      &error, ERR_BAD_INPUT,
      "the client of n%d chose the function %s, and then answered that it is unsupported: implement it, or do not choose it",
      (int)reply->node, session->request.args.function.data);
  process_fail(session->process, EXIT_HARNESS, &error);
}

static void complete(struct client_session *session, const struct reply *given) {
  struct client_process *process = session->process;
  const int64_t now_ns = process_now_ns(process);
  struct reply adjusted = *given, *reply = &adjusted;
  /* Do not record a response that arrives during shutdown. A missing completion means an unknown outcome. */
  if (process->closing)
    return;
  assert(session->busy);
  struct error error;
  lease_adjust_reply(session, reply);
  if (process->choices)
    reply->answer.code = choices_code_of(process->choices, reply->outcome, &reply->answer);
  history_writer_mark_final(process->writer, process->final_read && !final_read_still_waits(session, reply));
  if (write_completion(session, reply, now_ns, &error) != 0 || lease_settle(session, reply, &error) != 0 ||
      damage_record_listing(session, reply, &error) != 0) {
    process_fail(process, EXIT_HARNESS, &error);
    return;
  }
  count(process, reply->outcome, now_ns);
  process->named_oks += reply->outcome == OUTCOME_OK && reply->named_node != 0;
  count_write(session, reply, now_ns);
  count_refusal(session, reply, now_ns);
  count_read(session, reply, now_ns);
  if (session->adapter && !process->final_read)
    tally_count(&process->tally, &session->request.args, reply);
  process->busy--;
  session->busy = false;
  session->connected = reply->outcome != OUTCOME_INFO;
  if (reply->outcome == OUTCOME_INFO)
    session->process_number = 0;
  if (process->choices && reply->answer.code == ANSWER_UNSUPPORTED)
    refuse_own_call(session, reply);
  else if (process->final_read)
    final_read_answered(session, reply);
  else if (!cold_lock_answered(session, reply))
    continue_load(session, reply, now_ns);
  if (!process->is_ready && process->ok > 0 && !cold_lock_is_awaited(process)) {
    process->is_ready = true;
    event_plain("ready");
  }
  process_session_ended(process);
}

static void on_answer(void *context, const struct reply *reply) {
  struct client_session *session = context;
  struct client_process *process = session->process;
  if (!damage_postpone(session, reply))
    complete(session, reply);
  while ((session = damage_take_due(process)))
    complete(session, &session->postponed.reply);
}
