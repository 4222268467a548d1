/* final_read.c: see final_read.h.
 *
 * The read proceeds in rounds. In a round, the sessions of each node work through the items that the node has
 * not answered yet. A node has answered an item once it has returned its whole state; a refusal or an unknown
 * outcome is a miss. A node leaves the round after MISSES_MAX misses in a row, and continues with the
 * following item in the next round. Once EMPTY_ROUNDS_MAX rounds have ended since its last answer, the node
 * is queried only for items that would otherwise stay unread. A node that always refuses therefore costs a
 * few operations, however many items there are.
 *
 * A log that ends too early counts as answered, but is polled again until it catches up or the read stalls.
 * One more round then records where it ends.
 *
 * If replicas may lag for an unknown time, trial rounds come first (convergence.h). Their reads are not
 * final. In a change stream, the load's subscriptions first catch up (catch_up.h).
 */
#include "workloads/final/final_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "workloads/chosen/choosing.h"
#include "workloads/final/catch_up.h"
#include "workloads/final/convergence.h"
#include "workloads/final/plan.h"

#define MISSES_MAX 2
#define EMPTY_ROUNDS_MAX 3
/* The pause after a round without progress starts at PAUSE_MIN_MS and doubles up to PAUSE_MAX_MS. */
#define PAUSE_MIN_MS 50
#define PAUSE_MAX_MS 1000
/* The read gives up after this many request timeouts without progress, but not before STALL_MIN_NS. */
#define STALL_TIMEOUTS 5
#define BEHIND_TIMEOUTS 15 /* Replaces STALL_TIMEOUTS while a log is behind. */
#define STALL_MIN_NS (5 * NS_PER_S)
#define TRIAL_PAUSE_MS 500
#define CATCH_UP_PAUSE_MS 200

/* The last result for one item at one node. */
enum item_state {
  ITEM_UNTRIED,
  ITEM_ANSWERED,
  ITEM_BEHIND,
  ITEM_REFUSED,
  ITEM_UNKNOWN,
  ITEM_LATE,
  ITEM_ENDLESS
};

struct node_progress {
  const struct node_reads *reads;
  uint8_t *items;   /* The enum item_state of each item. */
  int64_t *offsets; /* For logs: how far each item has been read. */
  size_t next_item; /* Next item to consider; wraps around. */
  size_t left;      /* Number of items not yet considered in this round. */
  /* The last item that it answered, or else one for which its client has chosen a call. */
  size_t answered_item;
  unsigned misses, empty_rounds;
  bool serves;     /* The node has answered at least one item. */
  bool was_called; /* It has got a call. A client that chooses its calls may have none for any item. */
  bool timed_out;  /* The node's last miss was a timeout, and it has answered no item since. */
  char error[300];
};

/* The state of one session. */
struct reader_state {
  struct reading reading;
  bool probing;   /* The last read was of an unused key. */
  uint64_t state; /* Of the item so far, in a trial round */
};

struct final_read {
  struct client_process *process;
  size_t item_count, node_count;
  struct node_progress *nodes;
  struct reader_state *readers; /* Indexed by session. */
  size_t reader_count;
  struct catch_up *catch_up; /* NULL once its rounds are over */
  struct convergence *trial; /* NULL once the trial rounds are over */
  bool has_waited;           /* A trial round has found a difference. */
  bool is_held;              /* It waits for final_read_resume(). */
  bool progressed;           /* Some item was answered in this round. */
  bool shared;               /* See node_reads_are_shared(). */
  bool is_behind;            /* Some log ended too early in this round. */
  bool is_last_round;        /* The read has stalled, and waits for no log. */
  bool ended;
  int64_t progress_ns;
  uint64_t pause_ms;
};

/* ---- Which items are read ---- */

static bool has_answered(const struct node_progress *node, size_t item) {
  return node->items[item] == ITEM_ANSWERED || node->items[item] == ITEM_BEHIND;
}

/* Returns true if the item counts as unread because of this node, whatever other nodes returned. That is so
 * if the node has served reads in a system where several nodes do, and has not answered this one. It is also
 * so if the node returned more data than was written, if the outcome was unknown or a late fail, or if the
 * item was not tried and the node's last miss was a timeout. A client may report every error as an unknown
 * outcome, so an unknown outcome counts as a refusal if the node has answered no item and its last miss was
 * not a timeout. */
static bool is_open_at(const struct final_read *read, const struct node_progress *node, size_t item) {
  if (read->shared && node->reads->answer_ns != 0)
    return !has_answered(node, item);
  switch (node->items[item]) {
  case ITEM_UNTRIED:
    return node->timed_out;
  case ITEM_UNKNOWN:
    return node->timed_out || node->serves;
  default:
    return node->items[item] == ITEM_LATE || node->items[item] == ITEM_ENDLESS;
  }
}

/* Returns NULL if the item has been read: some node has answered it, and is_open_at() is false for all nodes.
 * Otherwise returns a node to blame, preferably the one that served last. */
static const struct node_progress *unread_at(const struct final_read *read, size_t item) {
  const struct node_progress *failed = read->nodes;
  bool answered = false;
  for (const struct node_progress *node = read->nodes; node < read->nodes + read->node_count; node++) {
    if (is_open_at(read, node, item))
      return node;
    answered |= has_answered(node, item);
    if (node->items[item] != ITEM_UNTRIED && node->reads->answer_ns >= failed->reads->answer_ns)
      failed = node;
  }
  return answered ? NULL : failed;
}

static bool should_ask(const struct final_read *read, const struct node_progress *node, size_t item) {
  if (read->trial)
    return convergence_needs(read->trial, item);
  if (node->items[item] == ITEM_ANSWERED || node->items[item] == ITEM_ENDLESS)
    return false;
  return node->items[item] == ITEM_BEHIND || node->empty_rounds < EMPTY_ROUNDS_MAX || unread_at(read, item);
}

static bool has_work(const struct final_read *read) {
  for (size_t node = 0; node < read->node_count; node++)
    for (size_t item = 0; item < read->item_count; item++)
      if (should_ask(read, &read->nodes[node], item))
        return true;
  return false;
}

static void report(const struct final_read *read) {
  const struct node_progress *cause = NULL;
  size_t unread = 0;
  for (size_t item = 0; item < read->item_count; item++) {
    const struct node_progress *node = unread_at(read, item);
    unread += node != NULL;
    if (!cause)
      cause = node;
  }
  if (cause)
    event_final_read(read->item_count, unread, (size_t)(cause - read->nodes) + 1, cause->error);
  else
    event_final_read(read->item_count, 0, 0, NULL);
}

/* ---- Rounds ---- */

static void send_read(struct client_session *session, struct reader_state *reader) {
  const struct arguments arguments =
      reader->probing ? reading_probe(&reader->reading) : reading_next(&reader->reading);
  if (session->process->choices)
    choosing_begin_final(session, arguments.key, reader->reading.done);
  else
    session_submit(session, &arguments);
}

/* Submits the session's next read. A dequeue with an unknown outcome could hide a lost element, so unless the
 * session's last operation ended in ok or fail, it first tries a dequeue on an unused key. */
static void submit(struct final_read *read, struct client_session *session) {
  struct reader_state *reader = &read->readers[session->index];
  reader->probing = read_plan_drains(read->process->plan) && !session->connected;
  send_read(session, reader);
}

static void take_next_item(struct final_read *read, struct client_session *session) {
  struct node_progress *node = &read->nodes[session->final_node - 1];
  while (node->left > 0 && node->misses < MISSES_MAX) {
    const size_t item = node->next_item;
    node->next_item = (item + 1) % read->item_count;
    node->left--;
    if (should_ask(read, node, item)) {
      reading_begin(&read->readers[session->index].reading, read->process->plan, item);
      read->readers[session->index].reading.offset = node->offsets[item];
      read->readers[session->index].state = 0;
      submit(read, session);
      return;
    }
  }
}

static void end_round(struct final_read *read);

/* A new subscription may have nothing for its first poll, so the next poll must go to the same client. */
static bool takes_part(const struct client_process *process, size_t session) {
  const size_t node = process->sessions[session].final_node;
  for (size_t i = 0; i < session && read_plan_subscribes(process->plan); i++)
    if (process->sessions[i].final_node == node)
      return false;
  return node != 0;
}

static void begin_round(uv_timer_t *timer) {
  struct client_process *process = timer->data;
  struct final_read *read = process->final_read;
  read->progressed = read->is_behind = false;
  for (size_t i = 0; i < read->node_count; i++) {
    read->nodes[i].left = read->item_count;
    read->nodes[i].misses = 0;
  }
  if (read->catch_up)
    catch_up_begin_round(read->catch_up);
  for (size_t i = 0; i < process->session_count && !process->stopping && !read->catch_up; i++)
    if (takes_part(process, i))
      take_next_item(read, &process->sessions[i]);
  if (process->busy == 0 && !process->stopping)
    end_round(read);
}

static void hold(struct final_read *read) {
  convergence_free(read->trial);
  read->trial = NULL;
  read->is_held = true;
  event_plain("compared");
}

void final_read_resume(struct final_read *read) {
  if (!read->is_held || read->process->stopping)
    return;
  read->is_held = false;
  read->progress_ns = time_running_ns();
  uv_timer_start(&read->process->round_timer, begin_round, 0, 0);
}

static void end_trial_round(struct final_read *read) {
  if (!convergence_end_round(read->trial, time_running_ns())) {
    hold(read);
    return;
  }
  if (!read->has_waited)
    event_plain("replicas-differ");
  read->has_waited = true;
  uv_timer_start(&read->process->round_timer, begin_round, TRIAL_PAUSE_MS, 0);
}

static void end_catch_up_round(struct final_read *read) {
  const bool goes_on = catch_up_end_round(read->catch_up);
  if (!goes_on) {
    catch_up_free(read->catch_up);
    read->catch_up = NULL;
    read->progress_ns = time_running_ns();
  }
  uv_timer_start(&read->process->round_timer, begin_round, goes_on ? CATCH_UP_PAUSE_MS : 0, 0);
}

static void end_round(struct final_read *read) {
  struct client_process *process = read->process;
  if (read->catch_up) {
    end_catch_up_round(read);
    return;
  }
  if (read->trial) {
    end_trial_round(read);
    return;
  }
  for (size_t i = 0; i < read->node_count; i++)
    read->nodes[i].empty_rounds++;
  const int64_t stalled_ns = time_running_ns() - read->progress_ns;
  const bool stalled =
      stalled_ns > STALL_MIN_NS && stalled_ns > (read->is_behind ? BEHIND_TIMEOUTS : STALL_TIMEOUTS) *
                                                    request_timeout_ns(process->options);
  read->is_last_round = stalled && read->is_behind && !read->is_last_round;
  if ((stalled && !read->is_last_round) || !has_work(read)) {
    read->ended = true;
    event_counts(process, "stats");
    report(read);
    return;
  }
  uv_timer_start(&process->round_timer, begin_round, read->progressed ? 0 : read->pause_ms, 0);
  if (!read->progressed)
    read->pause_ms = 2 * read->pause_ms < PAUSE_MAX_MS ? 2 * read->pause_ms : PAUSE_MAX_MS;
}

/* ---- Probes after the end ---- */

bool final_read_can_probe(const struct final_read *read, size_t node) {
  const bool has_call = read->process->choices ? read->nodes[node].was_called : read->item_count > 0;
  return has_call && read->nodes[node].reads->responsive;
}

static void probe_nodes(uv_timer_t *timer) {
  struct client_process *process = timer->data;
  struct final_read *read = process->final_read;
  for (size_t node = 0; node < read->node_count && !process->stopping; node++) {
    if (!final_read_can_probe(read, node))
      continue;
    size_t i = 0;
    while (process->sessions[i].final_node != node + 1)
      i++;
    assert(i < read->reader_count);
    struct reader_state *reader = &read->readers[i];
    struct reading *reading = &reader->reading;
    reading_begin(reading, process->plan, read->nodes[node].answered_item);
    /* After a fail on the unused key, ask once for an item that the node has answered, because it may own
     * only some keys. */
    const bool has_failed = process->sessions[i].last_read != READ_ANSWERED && read->nodes[node].serves;
    reader->probing = !(has_failed && reader->probing);
    send_read(&process->sessions[i], reader);
  }
}

void final_read_probe(struct final_read *read) {
  if (read->ended && read->process->busy == 0 && !read->process->stopping)
    uv_timer_start(&read->process->round_timer, probe_nodes, 0, 0);
}

static void end_probe(struct client_process *process) {
  if (process->busy > 0)
    return;
  event_counts(process, "stats");
  uv_timer_start(&process->round_timer, probe_nodes, CLIENT_STATS_MS, 0);
}

/* ---- Results ---- */

static void record_error(struct node_progress *node, const struct arguments *args, struct text error) {
  char operation[PATH_CAPACITY + 32];
  arguments_print(args, operation, sizeof operation);
  text_format(node->error, sizeof node->error, "%s: %.*s", operation, (int)error.size, error.data);
}

static struct text error_of(const struct client_session *session, const struct reply *reply) {
  const struct text value = reply->answer.value;
  /* For a file system operation the parsed response has only an error code, so use the text that the adapter
   * has kept. */
  if (session->adapter && session->request.args.kind != OPERATION_CALL)
    return text_of(adapter_node(session->adapter, session->final_node - 1)->error);
  if (reply->message)
    return text_of(reply->message);
  if (value.size > 2 && value.data[0] == '"')
    return text_make(value.data + 1, value.size - 2);
  return value.size > 0 ? value : text_of(answer_name(reply->answer.code));
}

static void record_miss(struct node_progress *node, size_t item, const struct client_session *session,
                        const struct reply *reply) {
  /* Clients report the timeout of a read as a fail. Some pause after every refusal, so a late fail counts as
   * a timeout only at a node that responded promptly to the load. */
  const bool late = session->last_read == READ_LATE && node->reads->responsive;
  const enum item_state failed = late ? ITEM_LATE : ITEM_REFUSED;
  node->items[item] = reply->outcome == OUTCOME_INFO ? ITEM_UNKNOWN : (uint8_t)failed;
  node->misses++;
  node->timed_out =
      late || (reply->outcome == OUTCOME_INFO && (reply->answer.code == ANSWER_TIMEOUT ||
                                                  text_equal(reply->answer.value, text_of("\"timeout\""))));
  record_error(node, &session->request.args, error_of(session, reply));
}

static void record_answer(struct final_read *read, struct node_progress *node, size_t item) {
  node->items[item] = ITEM_ANSWERED;
  node->misses = node->empty_rounds = 0;
  node->serves = true;
  node->answered_item = item;
  node->timed_out = false;
  read->progressed = true;
  read->progress_ns = time_running_ns();
  read->pause_ms = PAUSE_MIN_MS;
}

/* Returns true if the session continues with the same item. */
static bool take_reply(struct final_read *read, struct client_session *session, const struct reply *reply) {
  struct reader_state *reader = &read->readers[session->index];
  struct node_progress *node = &read->nodes[session->final_node - 1];
  const struct arguments *args = &session->request.args;
  const size_t item = reader->reading.item;
  if (reader->probing && reply->outcome != OUTCOME_INFO)
    return true;
  if (reply->answer.code == ANSWER_UNSUPPORTED && !read_plan_is_supported(read->process->plan)) {
    /* The client has no way to read this item. */
    record_answer(read, node, item);
    return false;
  }
  if (!reading_is_answer(args, reply->outcome, &reply->answer)) {
    record_miss(node, item, session, reply);
    return false;
  }
  const enum reading_state state = reading_learn(&reader->reading, reply->outcome, &reply->answer);
  if (state == READING_COMPLETE || (state == READING_BEHIND && node->items[item] == ITEM_UNTRIED))
    record_answer(read, node, item);
  if (state == READING_BEHIND) {
    read->is_behind = true;
    node->items[item] = ITEM_BEHIND;
  }
  if (state == READING_CONTINUES && reader->reading.offset > 0) /* A long log takes many polls. */
    read->progress_ns = time_running_ns();
  node->offsets[item] = reader->reading.offset;
  if (state == READING_ENDLESS) {
    node->items[item] = ITEM_ENDLESS;
    node->misses++;
    record_error(node, args, text_of("the node returns more data than was ever written"));
  }
  return state == READING_CONTINUES;
}

/* Like take_reply(), in a trial round. */
static bool take_trial_reply(struct final_read *read, struct client_session *session,
                             const struct reply *reply) {
  struct reader_state *reader = &read->readers[session->index];
  struct node_progress *node = &read->nodes[session->final_node - 1];
  if (!reading_is_answer(&session->request.args, reply->outcome, &reply->answer)) {
    node->misses++;
    return false;
  }
  node->misses = 0;
  reader->state += convergence_state_of(&reply->answer);
  if (reading_learn(&reader->reading, reply->outcome, &reply->answer) == READING_CONTINUES)
    return true;
  convergence_note(read->trial, session->final_node - 1, reader->reading.item, reader->state);
  return false;
}

bool final_read_still_waits(const struct client_session *session, const struct reply *reply) {
  const struct final_read *read = session->process->final_read;
  if (read->catch_up)
    return !catch_up_is_final(read->catch_up, session, reply);
  if (read->trial)
    return true;
  return reply->outcome == OUTCOME_OK && !read->is_last_round &&
         reading_is_behind(&read->readers[session->index].reading, &session->request.args, &reply->answer);
}

static void note_chosen_call(struct final_read *read, const struct client_session *session) {
  struct reading *reading = &read->readers[session->index].reading;
  struct node_progress *node = &read->nodes[session->final_node - 1];
  reading->has_more = session->has_more;
  if (!node->was_called)
    node->answered_item = reading->item;
  node->was_called = true;
}

void final_read_answered(struct client_session *session, const struct reply *reply) {
  struct client_process *process = session->process;
  struct final_read *read = process->final_read;
  if (process->stopping)
    return;
  if (read->ended) {
    end_probe(process);
    return;
  }
  read->shared = node_reads_are_shared(process->node_reads, read->node_count);
  if (process->choices)
    note_chosen_call(read, session);
  if (read->catch_up)
    catch_up_answered(read->catch_up, session, reply);
  else if (read->trial ? take_trial_reply(read, session, reply) : take_reply(read, session, reply))
    submit(read, session);
  else
    take_next_item(read, session);
  if (process->busy == 0 && !process->stopping)
    end_round(read);
}

/* No call ends the reading of a key. At step 0, the key has nothing that the client could read, which says
 * nothing about the node. */
static void take_no_call(struct final_read *read, const struct client_session *session,
                         const struct reply *reply) {
  const struct reader_state *reader = &read->readers[session->index];
  struct node_progress *node = &read->nodes[session->final_node - 1];
  const size_t item = reader->reading.item;
  if (reply->outcome != OUTCOME_OK) {
    node->misses++;
    node->items[item] = read->trial ? node->items[item] : ITEM_REFUSED;
    snprintf(node->error, sizeof node->error, "the client did not answer the question about %s",
             session->question.key);
  } else if (read->trial) {
    convergence_note(read->trial, session->final_node - 1, item, reader->state);
  } else if (reader->reading.done > 0) {
    record_answer(read, node, item);
  } else {
    node->items[item] = ITEM_ANSWERED;
  }
}

void final_read_not_chosen(struct client_session *session, const struct reply *reply) {
  struct client_process *process = session->process;
  struct final_read *read = process->final_read;
  if (read->ended) {
    end_probe(process);
    return;
  }
  take_no_call(read, session, reply);
  take_next_item(read, session);
  if (process->busy == 0 && !process->stopping)
    end_round(read);
}

void final_read_begin(struct client_process *process) {
  assert(process->busy == 0 && !process->final_read);
  struct final_read *read = xcalloc(1, sizeof *read);
  *read = (struct final_read){.process = process,
                              .item_count = read_plan_finish(process->plan),
                              .node_count = process->options->address_count,
                              .progress_ns = time_running_ns(),
                              .pause_ms = PAUSE_MIN_MS};
  process->final_read = read;
  read->nodes = xcalloc(read->node_count, sizeof *read->nodes);
  for (size_t i = 0; i < read->node_count; i++)
    read->nodes[i] =
        (struct node_progress){.reads = &process->node_reads[i],
                               .items = xcalloc(read->item_count + 1, sizeof *read->nodes[i].items),
                               .offsets = xcalloc(read->item_count + 1, sizeof *read->nodes[i].offsets)};
  struct error error;
  if (read->item_count > 0 && sessions_cover_nodes(process, &error) != 0) {
    process_fail(process, EXIT_HARNESS, &error);
    return;
  }
  read->reader_count = process->session_count;
  read->readers = xcalloc(read->reader_count, sizeof *read->readers);
  /* A trial would empty a queue. */
  if (process->must_compare && (read->node_count == 1 || read_plan_drains(process->plan))) {
    hold(read);
    return;
  }
  if (read_plan_subscribes(process->plan))
    read->catch_up =
        catch_up_new(process, MAX(BEHIND_TIMEOUTS * request_timeout_ns(process->options), STALL_MIN_NS));
  if (process->must_compare)
    read->trial = convergence_new(read->item_count, process->options->live_within_ns, time_running_ns());
  uv_timer_start(&process->round_timer, begin_round, 0, 0);
}

void final_read_free(struct final_read *read) {
  if (!read)
    return;
  for (size_t i = 0; i < read->node_count; i++) {
    free(read->nodes[i].items);
    free(read->nodes[i].offsets);
  }
  for (size_t i = 0; i < read->reader_count; i++)
    reading_free(&read->readers[i].reading);
  catch_up_free(read->catch_up);
  convergence_free(read->trial);
  free(read->nodes);
  free(read->readers);
  free(read);
}
