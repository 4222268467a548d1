/* adapter.c: see adapter.h. The states of a call:
 *
 *   WAITING ──sent──▶ SENT ──response──▶ IDLE
 *      ▲ │              └──timeout or exit──▶ info; fail if the program has not read the request
 *      │ └──timeout──▶ fail: the request was never sent
 *      └── submitted while no program runs, or before it was restarted
 *
 * The requests submitted in one loop iteration are sent in one write at its end, so output that was read
 * earlier cannot be mistaken for their responses. Consecutive clients use different nodes. */
#include "workloads/adapter.h"

#include <assert.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/process/assertions.h"
#include "base/secrets/secrets.h"
#include "histories/transaction.h"
#include "histories/values/log_call.h"
#include "workloads/child.h"
#include "workloads/response.h"
#include "workloads/workloads.h"

#define TICK_MS 20
/* Minimum interval between restarts, because a client that cannot connect exits at once. */
#define RESTART_DELAY_NS (200 * NS_PER_MS)
/* Limit of the restart backoff for a program that never responds. */
#define RESTART_DELAY_MAX_NS (2 * NS_PER_S)
/* The backoff is also at most this part of `live_within_ns`. Otherwise a server could be back in time, while
 * no program runs that would notice it. */
#define RESTART_DELAYS_PER_RECOVERY 10
/* A process that reads nothing for at least this long is killed; is_stuck_starting() may allow more.
 * FIRST_START_LIMIT_NS applies until some process has responded, and START_LIMIT_NS afterwards. */
#define FIRST_START_LIMIT_NS (30 * NS_PER_S)
#define START_LIMIT_NS (10 * NS_PER_S)
/* A program may also read its first request and only then load libraries or connect. Each process that times
 * out before its first response gives the next one more time, up to this many additional timeouts. */
#define EXTRA_TIMEOUTS_MAX 4
#define FIRST_EXTRA_TIMEOUTS_MAX 16 /* Replaces EXTRA_TIMEOUTS_MAX until some process has responded. */
#define NO_CLIENT "\"no-client\""
#define COMPLAIN_NS (5 * NS_PER_S)
#define NOT_FOUND 127 /* A shell's exit status for a command that does not exist. */

struct adapter_call {
  enum { IDLE, WAITING, SENT } state;
  struct bytes line;
  const struct arguments *args; /* Arguments of a file system operation; NULL for a call. */
  struct text steps;            /* The value of a transaction; otherwise absent. */
  struct text log_function;     /* The function of a log or a change stream; otherwise absent. */
  struct text partial;          /* See struct hints. It points into the response. */
  bool reads_mount;             /* Its success does not show that the node serves. */
  bool is_question;             /* See adapter_ask(). */
  int64_t submitted_ns;
  int64_t deadline_ns;     /* In running time */
  int64_t ok_submitted_ns; /* Of this client's last request that succeeded */
  int64_t prompt_until_ns; /* See PROMPT_FAIL_DIVISOR. */
  uint64_t offset;         /* Position of the request in the program's input, once it is SENT. */
  uint64_t named_node;     /* The node that the response names, from 1; otherwise 0. */
  master_answer_callback *callback;
  void *context;
};

struct adapter_program {
  bool has_printed_banner; /* Its last line was SDK_BANNER. */
  struct adapter *adapter;
  struct child child;
  size_t node;
  size_t first, count; /* Its logical clients: `count` of them, from `first`, in steps of program_count. */
  size_t waiting;      /* Number of its calls in the WAITING state. */
  struct bytes batch;  /* Buffer for the requests of one write. */
  int64_t started_ns,
      /* `started_ns` is the start time of the process. It is not restarted until `restart_delay_ns` after
       * that. */
      restart_delay_ns;
  uint64_t starts;
  int64_t extra_timeouts; /* Additional timeouts that the process gets for its first response. */
  int64_t reading_ns;     /* When the process was first seen to have read input; 0 while it starts. */
  /* A process in this slot has sent a response, so the slot's start time is included in
   * `slowest_start_ns`. */
  bool measured;
  bool answered; /* The current process has sent a response. */
  bool killed;   /* The process is being killed. */
};

struct adapter {
  struct bytes line; /* The current response, with its secrets masked */
  struct adapter_options options;
  const struct model_entry *model;
  uv_loop_t *loop;
  uv_timer_t timer;
  uv_prepare_t prepare;
  struct adapter_program *programs;
  size_t program_count;
  size_t open; /* Number of open children and libuv handles. */
  struct adapter_call *calls;
  struct adapter_node *nodes;
  /* Longest time from a process's start to its first read, over the first responding process of each slot. */
  int64_t slowest_start_ns;
  int64_t fastest_first_answer_ns; /* Shortest time from a process's first read to its first response. */
  bool answered;                   /* Some program has sent a valid response. */
  bool served;                     /* Some program has responded with ok. */
  int64_t complain_ns;             /* Earliest time for the next "no ok yet" message. */
  bool closing;
};

/* -- Responses ------------------------------------------------------------------------------------------- */

/* Returns the call of the program's client with this index, counted from 0. */
static struct adapter_call *call_of(const struct adapter_program *program, size_t client) {
  return &program->adapter->calls[program->first + client * program->adapter->program_count];
}

static void note_outcome(struct adapter_node *node, const struct adapter_call *call, enum outcome outcome,
                         struct text payload) {
  const int64_t now_ns = time_monotonic_ns();
  if (outcome == OUTCOME_OK || (outcome == OUTCOME_FAIL && now_ns < call->prompt_until_ns))
    node->response_ns = now_ns;
  if (call->reads_mount)
    return;
  if (outcome == OUTCOME_OK) {
    node->ok_ns = now_ns;
    node->error[0] = '\0';
  } else if (payload.data && (node->error[0] == '\0' || !text_equal(payload, text_of(NO_CLIENT)))) {
    const struct text path = call->args ? call->args->path : text_of(NULL);
    text_format(node->error, sizeof node->error, "%.*s%s%.*s", (int)payload.size, payload.data,
                path.data ? " at " : "", (int)path.size, path.data ? path.data : "");
  }
}

/* Completes a call. `payload` is the JSON value of an ok or the error otherwise, and is absent for null.
 * Returns ERR_BAD_INPUT, and leaves the call pending, if it is not a valid file system response. */
static int end_call(struct adapter_program *program, struct adapter_call *call, enum outcome outcome,
                    enum answer_code code, struct text payload, struct error *error) {
  struct reply reply = {.outcome = outcome,
                        .answer = {.code = code, .value = payload},
                        .node = program->node + 1,
                        .named_node = call->named_node,
                        .partial = call->partial};
  struct history *memory = call->args ? history_new() : NULL;
  const int status = memory ? answer_parse(payload, outcome, call->args, memory, &reply.answer, error) : 0;
  if (status == 0) {
    if (!call->is_question || outcome != OUTCOME_OK)
      note_outcome(&program->adapter->nodes[program->node], call, outcome, payload);
    if (!call->is_question && outcome == OUTCOME_OK)
      call->ok_submitted_ns = call->submitted_ns;
    program->waiting -= call->state == WAITING;
    call->state = IDLE;
    call->callback(call->context, &reply);
  }
  history_free(memory);
  return status;
}

/* Completes the calls in the SENT state: as unknown with the error `why` if the program has read the request,
 * otherwise as failed. The caller has already called child_retract(). */
static void give_up(struct adapter_program *program, const char *why) {
  char error[64];
  snprintf(error, sizeof error, "\"%s\"", why);
  for (size_t i = 0; i < program->count && !program->adapter->closing; i++) {
    struct adapter_call *call = call_of(program, i);
    call->prompt_until_ns = 0;
    if (call->state == SENT && call->offset < program->child.input_bytes)
      end_call(program, call, OUTCOME_INFO, ANSWER_OTHER, text_of(error), NULL);
    else if (call->state == SENT)
      end_call(program, call, OUTCOME_FAIL, ANSWER_REFUSED, text_of(NO_CLIENT), NULL);
  }
}

static void kill_program(struct adapter_program *program, const char *why) {
  program->killed = true;
  child_kill(&program->child);
  child_retract(&program->child);
  give_up(program, why);
}

static void note_first_answer(struct adapter_program *program) {
  struct adapter *adapter = program->adapter;
  const int64_t now_ns = time_monotonic_ns();
  if (program->reading_ns == 0)
    program->reading_ns = now_ns;
  if (!adapter->answered || now_ns - program->reading_ns < adapter->fastest_first_answer_ns)
    adapter->fastest_first_answer_ns = now_ns - program->reading_ns;
  if (!program->measured && program->reading_ns - program->started_ns > adapter->slowest_start_ns)
    adapter->slowest_start_ns = program->reading_ns - program->started_ns;
  program->measured = program->answered = adapter->answered = true;
  program->extra_timeouts = 0;
}

/* Returns the number of the node with this name or address, which is given as JSON, or 0. */
static uint64_t find_node(const struct adapter *adapter, struct text json) {
  if (!json.data)
    return 0;
  for (size_t i = 0; i < adapter->options.address_count && json.data[0] == '"'; i++) {
    const struct text given = text_make(json.data + 1, json.size - 2);
    char name[24];
    snprintf(name, sizeof name, "n%zu", i + 1);
    if (text_equal(given, text_of(name)) || text_equal(given, text_of(adapter->options.addresses[i] ?: name)))
      return i + 1;
  }
  return 0;
}

/* Returns NULL if the value of an ok repeats the steps of the call, and otherwise a description. */
static const char *check_steps(const struct adapter *adapter, const struct adapter_call *call,
                               struct text value) {
  const bool has_registers = adapter->model == &model_table[MODEL_RW_REGISTER];
  struct transaction transaction = {0};
  const char *problem =
      transaction_parse_result(call->steps, value, &transaction)
          ?: transaction_misfit(&transaction, has_registers ? MODEL_RW_REGISTER : MODEL_LIST_APPEND);
  for (size_t i = 0; !problem && i < transaction.count; i++)
    if (transaction.steps[i].is_short ||
        (has_registers && transaction.steps[i].value.data && *transaction.steps[i].value.data == '['))
      problem = has_registers ? "with the workload rw-register, a read must return one value or null"
                              : "a read must return a list or null";
  free(transaction.steps);
  return problem;
}

static const char *form_of_result(struct text log_function) {
  if (function_answers(log_function))
    return LOG_ENTRIES_FORM " from 0";
  return text_equal(log_function, text_of("append")) ? LOG_OFFSET_FORM " and not negative"
                                                     : LOG_CHANGE_FORM " and not negative";
}

/* Returns the pending call that a response belongs to, or NULL. */
static struct adapter_call *find_call(const struct adapter_program *program,
                                      const struct parsed_response *response) {
  const int64_t client = response->client < 0 && program->count == 1 ? 0 : response->client;
  struct adapter_call *call =
      client >= 0 && (size_t)client < program->count ? call_of(program, (size_t)client) : NULL;
  return call && call->state == SENT ? call : NULL;
}

/* Completes the call that a response belongs to. Returns NULL, or a description of what is wrong with the
 * response, which may point into `error`. */
static const char *take_answer(struct adapter_program *program, const struct parsed_response *response,
                               struct error *error) {
  static const struct {
    const char *name;
    enum outcome outcome;
    enum answer_code code;
  } types[] = {{"ok", OUTCOME_OK, ANSWER_OK},
               {"fail", OUTCOME_FAIL, ANSWER_REFUSED},
               {"info", OUTCOME_INFO, ANSWER_OTHER},
               {"unsupported", OUTCOME_FAIL, ANSWER_UNSUPPORTED}};
  struct adapter_call *call = find_call(program, response);
  if (response->client < 0 && (program->count > 1 || (call && call->is_question)))
    return "the response lacks the \"client\" of its operation";
  size_t i = 0;
  while (i < ARRAY_SIZE(types) && !jscan_string_is(&response->type, types[i].name))
    i++;
  if (i == ARRAY_SIZE(types))
    return "\"type\" must be \"ok\", \"fail\", \"info\" or \"unsupported\"";
  if (!call)
    return program->count > 1 ? "\"client\" must name a client with a pending operation"
                              : "each operation must get exactly one response";
  const char *problem = call->steps.data && types[i].outcome == OUTCOME_OK
                            ? check_steps(program->adapter, call, response->value)
                            : NULL;
  if (problem)
    return problem;
  const int64_t end = call->log_function.data ? log_end_of(call->log_function, response->value) : 0;
  if (end < 0 && types[i].outcome == OUTCOME_OK)
    return form_of_result(call->log_function);
  if (end > 0 && types[i].outcome != OUTCOME_OK)
    call->partial = response->value;
  call->named_node = find_node(program->adapter, response->node);
  if (response->node.data && call->named_node == 0 && !response_may_name_node(response->node))
    return "\"node\" must be a name such as \"n1\", or an entry of NODES; rename a member that means something else";
  if (!program->answered)
    note_first_answer(program);
  struct text payload = types[i].outcome == OUTCOME_OK ? response->value : response->error;
  if (types[i].code == ANSWER_UNSUPPORTED)
    payload = text_of("\"unsupported\"");
  return end_call(program, call, types[i].outcome, types[i].code, payload, error) == 0 ? NULL
                                                                                       : error->message;
}

/* Reports a faulty client program at once, because its earlier responses may be wrong too. */
static void report_broken(struct adapter *adapter, const char *why) {
  void (*broken)(void *context, const char *why) = adapter->options.broken;
  adapter->options.broken = NULL; /* Report only once. */
  if (broken)
    broken(adapter->options.context, why);
}

/* Until the first ok, periodically logs a failed response, so that the user can see why nothing succeeds. */
static void note_served(const struct adapter_program *program, bool served, const char *line) {
  struct adapter *adapter = program->adapter;
  const int64_t now_ns = time_monotonic_ns();
  adapter->served = adapter->served || served;
  if (adapter->served || now_ns < adapter->complain_ns)
    return;
  adapter->complain_ns = now_ns + COMPLAIN_NS;
  fprintf(stderr, "no ok yet: the client of n%zu answered %s\n", program->node + 1,
          shortened(shown(line), 200));
}

static void take_builtin_members(const struct adapter_options *options,
                                 const struct parsed_response *response) {
  if (response->paged.data && options->paged_listings)
    ++*options->paged_listings;
  if (response->fatal.data && options->fatal)
    options->fatal(options->context, without_quotes(response->fatal));
}

static void on_line(struct child *child, const char *given) {
  struct adapter_program *program = child->context;
  struct adapter *adapter = program->adapter;
  const bool ends_banner = program->has_printed_banner && *given == '\0';
  program->has_printed_banner = text_begins(text_of(given), text_of(SDK_BANNER));
  if (program->killed || adapter->closing || program->has_printed_banner || ends_banner)
    return;
  struct parsed_response response;
  struct error error;
  bytes_clear(&adapter->line);
  bytes_append(&adapter->line, given, strlen(given) + 1);
  char *line = (char *)adapter->line.data;
  const bool is_object = response_parse(line, &response);
  /* The program does not count as having answered, because it may connect only for its first call, and needs
   * the extra time then. */
  struct adapter_call *question = is_object ? find_call(program, &response) : NULL;
  if (question && question->is_question && (response.client >= 0 || adapter->options.system->clients == 1)) {
    end_call(program, question, OUTCOME_OK, ANSWER_OK, text_of(line), NULL);
    return;
  }
  const char *wrong =
      is_object ? take_answer(program, &response, &error) : "a response must be a JSON object on one line";
  if (!wrong) {
    program->restart_delay_ns = RESTART_DELAY_NS;
    note_served(program, jscan_string_is(&response.type, "ok"), line);
    if (adapter->options.system->probe)
      take_builtin_members(&adapter->options, &response);
    return;
  }
  char why[600];
  mask_text(line, strlen(line), MASK_LOG);
  snprintf(why, sizeof why, "the client of n%zu answered %s, but %s", program->node + 1,
           shortened(shown(line), 200), shortened(wrong, 300));
  fprintf(stderr, "%s; it was killed\n", why);
  kill_program(program, "no-answer");
  report_broken(adapter, why);
}

/* ---- Programs ---- */

static void part_closed(struct adapter *adapter) {
  if (--adapter->open > 0)
    return;
  for (size_t i = 0; i < adapter->options.clients; i++)
    bytes_free(&adapter->calls[i].line);
  for (size_t i = 0; i < adapter->program_count; i++)
    bytes_free(&adapter->programs[i].batch);
  bytes_free(&adapter->line);
  free(adapter->calls);
  free(adapter->nodes);
  free(adapter->programs);
  free(adapter);
}

static void report_exit(const struct adapter_program *program) {
  const struct adapter_options *options = &program->adapter->options;
  const struct child *child = &program->child;
  char how[128];
  struct adapter_exit exit = {program->node, child_ending(child, how, sizeof how), INT64_MAX, INT64_MAX};
  for (size_t i = 0; i < program->count; i++) {
    const struct adapter_call *call = call_of(program, i);
    if (call->state != SENT || call->offset >= child->input_bytes)
      continue;
    exit.sent_ns = MIN(exit.sent_ns, call->submitted_ns);
    exit.connected_ns = MIN(exit.connected_ns, MAX(call->ok_submitted_ns, program->started_ns));
  }
  const bool has_failed = child->exit_status != 0 || child->term_signal != 0;
  if (options->died && has_failed && exit.sent_ns != INT64_MAX)
    options->died(options->context, &exit);
  fprintf(stderr, "the client of n%zu exited unexpectedly: %s\n", program->node + 1, exit.reason);
}

static void on_ended(struct child *child) {
  struct adapter_program *program = child->context;
  struct adapter *adapter = program->adapter;
  if (!adapter->closing && !program->killed)
    report_exit(program);
  give_up(program, "client-ended");
  if (!adapter->closing && !adapter->answered && child->exit_status == NOT_FOUND)
    report_broken(adapter, "the program in the client's command was not found");
  part_closed(adapter);
}

static int64_t longest_restart_delay_ns(const struct adapter_options *options) {
  if (options->live_within_ns == 0)
    return RESTART_DELAY_MAX_NS;
  return MIN(RESTART_DELAY_MAX_NS, options->live_within_ns / RESTART_DELAYS_PER_RECOVERY);
}

static int start(struct adapter_program *program, struct error *error) {
  struct adapter *adapter = program->adapter;
  const struct adapter_options *options = &adapter->options;
  char *script;
  if (asprintf(&script, "export TIMEOUT=%.3f; %s", (double)options->timeout_ns / (double)NS_PER_S,
               options->system->client) < 0)
    abort(); /* Out of memory; abort as xmalloc() does. */
  struct words command = system_client_command(options->system, script, options->addresses,
                                               options->address_count, program->node);
  free(script);
  program->child = (struct child){
      .context = program, .line_limit = options->line_limit, .line = on_line, .ended = on_ended};
  program->started_ns = time_monotonic_ns();
  program->starts++;
  program->killed = program->answered = false;
  program->reading_ns = 0;
  const int64_t doubled_ns = MIN(2 * program->restart_delay_ns, longest_restart_delay_ns(options));
  program->restart_delay_ns = MAX(doubled_ns, RESTART_DELAY_NS);
  const int status = child_start(adapter->loop, &program->child, command.items, NULL, error);
  adapter->open += program->child.running;
  words_free(&command);
  return status;
}

/* Returns the timeout of a request that a process reads before its first response. */
static int64_t first_timeout_ns(const struct adapter_program *program) {
  const struct adapter *adapter = program->adapter;
  return (1 + program->extra_timeouts) * adapter->options.timeout_ns + 2 * adapter->fastest_first_answer_ns;
}

static void send_waiting(struct adapter_program *program) {
  if (program->waiting == 0 || !program->child.running || program->killed)
    return;
  bytes_clear(&program->batch);
  for (size_t i = 0; i < program->count; i++) {
    struct adapter_call *call = call_of(program, i);
    if (call->state != WAITING)
      continue;
    call->state = SENT;
    call->offset = program->child.input_bytes + program->batch.size;
    if (program->reading_ns != 0 && !program->answered)
      call->deadline_ns = time_running_ns() + first_timeout_ns(program);
    bytes_append(&program->batch, call->line.data, call->line.size);
  }
  program->waiting = 0;
  bytes_append_u8(&program->batch, 0);
  child_write(&program->child, (const char *)program->batch.data);
}

static void on_prepare(uv_prepare_t *prepare) {
  struct adapter *adapter = prepare->data;
  for (size_t i = 0; i < adapter->program_count && !adapter->closing; i++)
    send_waiting(&adapter->programs[i]);
}

static bool is_stuck_starting(const struct adapter_program *program, int64_t now_ns) {
  const struct adapter *adapter = program->adapter;
  const int64_t elapsed_ns = now_ns - program->started_ns, timeout_ns = adapter->options.timeout_ns;
  if (!adapter->answered)
    return elapsed_ns > FIRST_START_LIMIT_NS && elapsed_ns > 15 * timeout_ns;
  return elapsed_ns > START_LIMIT_NS && elapsed_ns > 5 * timeout_ns &&
         elapsed_ns > 3 * adapter->slowest_start_ns;
}

static void time_out(struct adapter_program *program, int64_t now_ns) {
  child_retract(&program->child);
  if (program->child.input_bytes == 0 && !is_stuck_starting(program, now_ns)) {
    give_up(program, "timeout");
    return;
  }
  if (!program->answered && program->child.input_bytes > 0) {
    const int64_t most = program->adapter->answered ? EXTRA_TIMEOUTS_MAX : FIRST_EXTRA_TIMEOUTS_MAX,
                  more = 2 * program->extra_timeouts + 1;
    program->extra_timeouts = more < most ? more : most;
  }
  kill_program(program, "timeout");
}

/* The time that a process needs to start does not count against the timeout of its first requests. */
static void notice_start(struct adapter_program *program, int64_t now_ns) {
  if (program->reading_ns != 0 || !program->child.running || !child_has_read(&program->child))
    return;
  program->reading_ns = now_ns;
  for (size_t i = 0; i < program->count; i++)
    if (call_of(program, i)->state == SENT)
      call_of(program, i)->deadline_ns = time_running_ns() + first_timeout_ns(program);
}

static void poll_program(struct adapter_program *program, int64_t now_ns) {
  notice_start(program, now_ns);
  const int64_t running_ns = time_running_ns();
  for (size_t i = 0; i < program->count; i++) {
    struct adapter_call *call = call_of(program, i);
    if (call->state == WAITING && running_ns >= call->deadline_ns)
      end_call(program, call, OUTCOME_FAIL, ANSWER_REFUSED, text_of(NO_CLIENT), NULL);
    else if (call->state == SENT && running_ns >= call->deadline_ns)
      time_out(program, now_ns);
  }
  struct error error = {0};
  if (!program->child.running && program->waiting > 0 &&
      now_ns - program->started_ns >= program->restart_delay_ns && start(program, &error) != 0)
    fprintf(stderr, "%s\n", error.message);
}

static void on_tick(uv_timer_t *timer) {
  struct adapter *adapter = timer->data;
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; i < adapter->program_count && !adapter->closing; i++)
    poll_program(&adapter->programs[i], now_ns);
}

/* -- Public functions ------------------------------------------------------------------------------------ */

int adapter_open(uv_loop_t *loop, const struct adapter_options *options, struct adapter **made,
                 struct error *error) {
  struct adapter *adapter = xcalloc(1, sizeof *adapter);
  const size_t each = options->per_program > 0 ? options->per_program : (size_t)options->system->clients,
               needed = (options->clients + each - 1) / each,
               nodes = options->clients < options->address_count ? options->clients : options->address_count;
  *adapter = (struct adapter){.options = *options,
                              .model = model_traits(text_of(options->system->model)),
                              .loop = loop,
                              .program_count = needed > nodes ? needed : nodes,
                              .open = 2};
  adapter->calls = xcalloc(options->clients, sizeof *adapter->calls);
  adapter->nodes = xcalloc(options->address_count, sizeof *adapter->nodes);
  adapter->programs = xcalloc(adapter->program_count, sizeof *adapter->programs);
  uv_timer_init(loop, &adapter->timer);
  adapter->timer.data = adapter;
  uv_timer_start(&adapter->timer, on_tick, TICK_MS, TICK_MS);
  uv_prepare_init(loop, &adapter->prepare);
  adapter->prepare.data = adapter;
  uv_prepare_start(&adapter->prepare, on_prepare);
  int status = 0;
  for (size_t i = 0; i < adapter->program_count && status == 0; i++) {
    struct adapter_program *program = &adapter->programs[i];
    const size_t programs = adapter->program_count;
    *program = (struct adapter_program){.adapter = adapter,
                                        .node = (options->preferred + i) % options->address_count,
                                        .first = i,
                                        .count = (options->clients - i + programs - 1) / programs};
    status = options->addresses[program->node] ? start(program, error) : 0;
  }
  *made = adapter;
  return status;
}

struct adapter *adapter_open_questions(uv_loop_t *loop, const struct system_description *system,
                                       const char *const *addresses, size_t address_count,
                                       int64_t timeout_ns) {
  const struct adapter_options options = {.system = system,
                                          .addresses = addresses,
                                          .address_count = address_count,
                                          .clients = address_count,
                                          .per_program = 1,
                                          .timeout_ns = timeout_ns};
  struct adapter *adapter;
  struct error error = {0};
  if (adapter_open(loop, &options, &adapter, &error) != 0)
    log_warn("%s", error.message);
  return adapter;
}

/* Writes the members of a call, such as "f":"write","key":"k3","value":17. */
static void write_call(struct bytes *line, const struct arguments *args) {
  bytes_append_format(line, "\"f\":\"%.*s\"", (int)args->function.size, args->function.data);
  if (args->key.data)
    bytes_append_format(line, ",\"key\":%.*s", (int)args->key.size, args->key.data);
  if (args->value.data)
    bytes_append_format(line, ",\"value\":%.*s", (int)args->value.size, args->value.data);
}

/* Writes the members of a file system operation, such as "f":"create","op":7,"value":{"path":"/a"}. */
static void write_operation(struct bytes *line, const struct request *request) {
  bytes_append_format(line, "\"f\":\"%s\"", operation_name(request->args.kind));
  if (request->op_id != 0)
    bytes_append_format(line, ",\"op\":%" PRIu64, request->op_id);
  bytes_append_format(line, ",\"value\":");
  arguments_encode(line, &request->args);
}

/* Returns the client's call, with the beginning of its line. */
static struct adapter_call *begin_call(struct adapter *adapter, size_t client) {
  struct adapter_call *call = &adapter->calls[client];
  assert(call->state == IDLE);
  *call = (struct adapter_call){.line = call->line, .ok_submitted_ns = call->ok_submitted_ns};
  bytes_clear(&call->line);
  bytes_append_u8(&call->line, '{');
  return call;
}

/* Ends the line, with the client's index if a program may serve several clients, and queues the call. */
static void queue_call(struct adapter *adapter, size_t client, master_answer_callback *callback,
                       void *context) {
  struct adapter_call *call = &adapter->calls[client];
  if (adapter->options.system->clients > 1)
    bytes_append_format(&call->line, ",\"client\":%zu", client / adapter->program_count);
  bytes_append_format(&call->line, "}\n");
  call->state = WAITING;
  adapter->programs[client % adapter->program_count].waiting++;
  call->submitted_ns = time_monotonic_ns();
  call->deadline_ns = time_running_ns() + adapter->options.timeout_ns;
  call->prompt_until_ns = call->submitted_ns + adapter->options.timeout_ns / PROMPT_FAIL_DIVISOR;
  call->callback = callback;
  call->context = context;
}

void adapter_submit(struct adapter *adapter, size_t client, const struct request *request,
                    master_answer_callback *callback, void *context) {
  assert(request->args.kind <= OPERATION_CALL);
  struct adapter_call *call = begin_call(adapter, client);
  call->args = request->args.kind == OPERATION_CALL ? NULL : &request->args;
  if (call->args)
    write_operation(&call->line, request);
  else
    write_call(&call->line, &request->args);
  if (workload_is_transaction(&request->args))
    call->steps = request->args.value;
  if (family_of(adapter->model)->has_offsets && model_function(adapter->model, request->args.function) >= 0)
    call->log_function = request->args.function;
  call->reads_mount = adapter->options.system->has_mounts && function_answers(request->args.function);
  queue_call(adapter, client, callback, context);
}

void adapter_ask(struct adapter *adapter, size_t client, struct text members,
                 master_answer_callback *callback, void *context) {
  struct adapter_call *call = begin_call(adapter, client);
  call->is_question = true;
  bytes_append(&call->line, members.data, members.size);
  queue_call(adapter, client, callback, context);
}

const struct adapter_node *adapter_node(const struct adapter *adapter, size_t node) {
  return &adapter->nodes[node];
}

size_t adapter_node_of(const struct adapter *adapter, size_t client) {
  return adapter->programs[client % adapter->program_count].node;
}

bool adapter_has_answered(const struct adapter *adapter) {
  return adapter->answered;
}

uint64_t adapter_program(const struct adapter *adapter, size_t client) {
  return adapter->programs[client % adapter->program_count].starts;
}

bool adapter_has_ended(const struct adapter *adapter, size_t client, uint64_t incarnation) {
  const struct adapter_program *program = &adapter->programs[client % adapter->program_count];
  return program->starts != incarnation || program->killed || !program->child.running;
}

static void handle_closed(uv_handle_t *handle) {
  part_closed(handle->data);
}

void adapter_close(struct adapter *adapter) {
  if (!adapter)
    return;
  adapter->closing = true;
  for (size_t i = 0; i < adapter->program_count; i++)
    child_kill(&adapter->programs[i].child);
  uv_close((uv_handle_t *)&adapter->timer, handle_closed);
  uv_close((uv_handle_t *)&adapter->prepare, handle_closed);
}
