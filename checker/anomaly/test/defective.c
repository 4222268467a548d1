#include "checker/anomaly/test/defective.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "checker/verify/specification.h"

#define CLIENTS 4
#define NODES 3
#define OPERATIONS_OF_LOAD 48
#define ITEMS_MAX (2 * OPERATIONS_OF_LOAD + 8)
#define LAG_MAX 4 /* In writes */

static const struct {
  const char *name;
  const char *functions[6]; /* The first writes and the second reads. */
} models[STORE_MODELS] = {
    {"register", {"write", "read", "write", "read", "read", "read"}},
    {"cas-register", {"write", "read", "cas", "read", "cas", "read"}},
    {"versioned-register", {"write", "read", "cas", "read", "write", "read"}},
    {"key-value", {"put", "get", "append", "get", "append", "exists"}},
    {"set", {"add", "read", "add", "contains", "add", "remove"}},
    {"queue", {"enqueue", "dequeue", "enqueue", "dequeue", "enqueue", "dequeue"}},
    {"unordered-queue", {"enqueue", "dequeue", "enqueue", "dequeue", "enqueue", "dequeue"}},
    {"at-least-once-queue", {"enqueue", "drain", "enqueue", "dequeue", "enqueue", "dequeue"}},
    {"stack", {"push", "pop", "push", "pop", "push", "pop"}},
    {"lock", {"acquire", "release", "acquire", "release", "acquire", "release"}},
    {"mutex", {"acquire", "release", "acquire", "release", "acquire", "release"}},
    {"fs", {"create", "stat", "set", "stat", "delete", "list"}},
};

/* A register has at most one item, a key the pieces of its string, and a lock its holder. */
struct store_state {
  int items[ITEMS_MAX], count, version;
  struct specification *tree;
};

struct request {
  enum { IDLE, SENT, EXECUTED } phase;
  int process, node, value, expected;
  const char *function;
  struct arguments arguments;
  uint64_t op_id;
  size_t position;
  enum outcome outcome;
  struct answer answer;
};

struct store_run {
  const struct defective_store *store;
  struct history *history;
  struct random random;
  struct store_state states[LAG_MAX + 1]; /* Newest first */
  int last_value;
  bool has_nodes, has_versions, has_errors, is_loaded;
};

static bool is(const struct request *request, const char *functions) {
  return has_word(functions, text_of(request->function));
}

static bool holds_items(const struct store_run *run) {
  return run->store->model >= STORE_QUEUE && run->store->model <= STORE_STACK;
}

static int below(struct store_run *run, int bound) {
  return (int)random_below(&run->random, (uint64_t)bound);
}

__attribute__((format(printf, 2, 3))) static struct text printed(struct store_run *run, const char *format,
                                                                 ...) {
  char text[8 * ITEMS_MAX];
  va_list list;
  va_start(list, format);
  vsnprintf(text, sizeof text, format, list);
  va_end(list);
  return history_text(run->history, text, strlen(text));
}

/* ---- A correct store ---- */

static void copy_state(struct store_state *to, const struct store_state *from) {
  struct specification *tree = to->tree;
  *to = *from;
  to->tree = tree;
  specification_become(tree, from->tree);
}

static int find_item(const struct store_state *state, int item) {
  int at = state->count - 1;
  while (at >= 0 && state->items[at] != item)
    at--;
  return at;
}

static void remove_item(struct store_state *state, int at) {
  if (at >= 0)
    memmove(state->items + at, state->items + at + 1, (size_t)(--state->count - at) * sizeof(int));
}

static struct text contents_of(struct store_run *run, const struct store_state *state) {
  const enum store_model model = run->store->model;
  char list[6 * ITEMS_MAX] = "";
  int size = 0;
  for (int i = 0; i < state->count; i++)
    size += snprintf(list + size, sizeof list - (size_t)size, "%d,", state->items[i]);
  if (model == STORE_KEY_VALUE)
    return size > 0 ? printed(run, "\"%s\"", list) : (struct text){0};
  list[size - (size > 0)] = 0;
  if (model == STORE_VERSIONED_REGISTER)
    return printed(run, "[%d,%s]", state->version, size > 0 ? list : "null");
  if (model >= STORE_SET)
    return printed(run, "[%s]", list);
  return size > 0 ? printed(run, "%s", list) : (struct text){0};
}

static struct answer refusal(const char *error) {
  return (struct answer){.code = ANSWER_REFUSED, .value = text_of(error)};
}

static struct answer take(struct store_run *run, struct store_state *state) {
  if (state->count == 0)
    return (struct answer){0};
  int at = run->store->model == STORE_STACK ? state->count - 1 : 0;
  if (run->store->model == STORE_UNORDERED_QUEUE)
    at = below(run, state->count);
  const struct text item = printed(run, "%d", state->items[at]);
  remove_item(state, at);
  return (struct answer){.value = item};
}

static struct answer turn_lock(const struct store_run *run, struct store_state *state,
                               const struct request *request) {
  const int owner = run->store->model == STORE_LOCK ? request->process : 0;
  if (is(request, " acquire ") ? state->count > 0 : find_item(state, owner) < 0)
    return refusal("\"held\"");
  state->items[0] = owner;
  state->count = !state->count;
  return (struct answer){0};
}

static struct answer change(struct store_run *run, struct store_state *state, const struct request *request) {
  if (is(request, " cas ") && find_item(state, request->expected) < 0)
    return refusal("\"mismatch\"");
  if (is(request, " write put cas "))
    state->count = 0;
  if (is(request, " add remove "))
    remove_item(state, find_item(state, request->value));
  assert(state->count < ITEMS_MAX);
  if (!is(request, " remove "))
    state->items[state->count++] = request->value;
  state->version++;
  return (struct answer){.value = run->store->model == STORE_VERSIONED_REGISTER ? contents_of(run, state)
                                                                                : (struct text){0}};
}

static struct answer execute(struct store_run *run, struct store_state *state,
                             const struct request *request) {
  struct answer answer = {0};
  if (run->store->model == STORE_FS) {
    specification_execute(state->tree, &request->arguments, request->op_id, &answer);
    answer.seen &= run->has_versions ? ~0u : ~(unsigned)SEEN_VERSION;
  } else if (is(request, " read get drain ")) {
    answer.value = contents_of(run, state);
    state->count = is(request, " drain ") ? 0 : state->count;
  } else if (is(request, " exists contains ")) {
    const bool found = is(request, " exists ") ? state->count > 0 : find_item(state, request->value) >= 0;
    answer.value = text_of(found ? "true" : "false");
  } else if (is(request, " dequeue pop ")) {
    answer = take(run, state);
  } else {
    answer = is(request, " acquire release ") ? turn_lock(run, state, request) : change(run, state, request);
  }
  return answer;
}

/* ---- Flaws ---- */

static struct answer execute_on_copy(struct store_run *run, int age, const struct request *request) {
  struct store_state copy = {.tree = specification_new()};
  copy_state(&copy, &run->states[age]);
  const struct answer answer = execute(run, &copy, request);
  specification_free(copy.tree);
  return answer;
}

static bool reads(const struct request *request) {
  return is(request, " read get exists contains stat list dequeue pop drain ");
}

/* A replica answers reads and refusals by itself. It also chooses the item to deliver, which n1 then removes.
 */
static bool serve_at_replica(struct store_run *run, struct request *request) {
  request->answer = execute_on_copy(run, 1 + below(run, LAG_MAX), request);
  if (is(request, " dequeue pop ") && request->answer.value.data)
    remove_item(run->states, find_item(run->states, (int)strtol(request->answer.value.data, NULL, 10)));
  if (reads(request) || request->answer.code != ANSWER_OK)
    return true;
  specification_answer_free(&request->answer);
  return false;
}

static void replace_by_error(struct request *request, enum outcome outcome) {
  specification_answer_free(&request->answer);
  request->outcome = outcome;
  request->answer = (struct answer){.code = outcome == OUTCOME_FAIL ? ANSWER_REFUSED : ANSWER_OTHER};
}

static void serve_at_primary(struct store_run *run, struct request *request, enum flaw flaw) {
  for (int age = LAG_MAX; age > 0 && (!reads(request) || holds_items(run)); age--)
    copy_state(&run->states[age], &run->states[age - 1]);
  request->answer =
      flaw == FLAW_LOST_WRITE ? execute_on_copy(run, 0, request) : execute(run, run->states, request);
  if (flaw == FLAW_DUPLICATE) {
    struct answer again = execute(run, run->states, request);
    specification_answer_free(&again);
  }
}

static void serve(struct store_run *run, struct request *request) {
  const bool strikes = run->is_loaded && below(run, 6) == 0,
             errs = run->is_loaded && run->has_errors && below(run, 12) == 0;
  const enum flaw flaw = strikes && !reads(request) ? run->store->flaw : FLAW_NONE;
  const bool lags =
      run->store->flaw == FLAW_LAG && request->node > 1 && !is(request, " drain ") && below(run, 2) == 0;
  request->answer = (struct answer){0};
  request->phase = EXECUTED;
  if (errs && below(run, 3) > 0) {
    replace_by_error(request, below(run, 2) ? OUTCOME_FAIL : OUTCOME_INFO);
    return;
  }
  if (!lags || !serve_at_replica(run, request))
    serve_at_primary(run, request, flaw);
  request->outcome = request->answer.code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
  if (errs || flaw == FLAW_FAILED_WRITE)
    replace_by_error(request, errs ? OUTCOME_INFO : OUTCOME_FAIL);
}

/* ---- Clients ---- */

static struct arguments file_arguments(struct store_run *run, const struct request *request, int file) {
  struct arguments arguments = {.kind = (enum operation_kind)operation_kind_of(text_of(request->function)),
                                .path = printed(run, "/%u/%d", run->store->key, file)};
  if (is(request, " mkdir list "))
    arguments.path = printed(run, "/%u", run->store->key);
  if (is(request, " set "))
    arguments.value = printed(run, "%u-%d", run->store->key, request->value);
  if (is(request, " delete ") && below(run, 3) == 0) {
    arguments.kind = OPERATION_RENAME;
    arguments.destination = printed(run, "/%u/%d", run->store->key, !file);
  }
  return arguments;
}

static struct arguments call_arguments(struct store_run *run, const struct request *request) {
  struct arguments arguments = {.kind = OPERATION_CALL,
                                .function = text_of(request->function),
                                .key = printed(run, "%u", run->store->key)};
  if (is(request, " cas "))
    arguments.value = printed(run, "[%d,%d]", request->expected, request->value);
  else if (is(request, " put append "))
    arguments.value = printed(run, "\"%d,\"", request->value);
  else if (is(request, " write add remove contains enqueue push "))
    arguments.value = printed(run, "%d", request->value);
  if (run->store->model == STORE_VERSIONED_REGISTER)
    arguments.value = printed(run, "[null,%s]", arguments.value.data ?: "null");
  return arguments;
}

static void prepare(struct store_run *run, struct request *request, const char *function, int file) {
  request->function = function;
  request->expected = run->states[below(run, 2)].items[0];
  if (run->store->repeats_values)
    request->value = below(run, 5);
  else
    request->value =
        reads(request) || is(request, " remove ") ? run->last_value - below(run, 3) : ++run->last_value;
  const bool is_fs = run->store->model == STORE_FS;
  request->arguments = is_fs ? file_arguments(run, request, file) : call_arguments(run, request);
  request->op_id = is_fs && !reads(request) ? run->history->count + 1 : 0;
}

static void invoke(struct store_run *run, struct request *request, const char *function, int file) {
  prepare(run, request, function, file);
  request->position = history_invoke(run->history, request->process, request->op_id, &request->arguments,
                                     run->history->event_count);
  request->phase = SENT;
}

static void complete(struct store_run *run, struct request *request) {
  history_complete(run->history, request->position, request->outcome, &request->answer,
                   run->history->event_count);
  run->history->operations[request->position].node = run->has_nodes ? request->node : -1;
  specification_answer_free(&request->answer);
  request->process += request->outcome == OUTCOME_INFO ? CLIENTS : 0;
  request->phase = IDLE;
}

/* Runs one operation alone. Returns true if it returned a value. */
static bool call(struct store_run *run, int node, const char *function, int file) {
  struct request request = {.node = node};
  invoke(run, &request, function, file);
  serve(run, &request);
  const bool has_value = request.answer.value.data != NULL;
  complete(run, &request);
  return has_value;
}

static void load(struct store_run *run) {
  /* Repeated items need a search, which is slow to minimise. */
  const int count =
      holds_items(run) && run->store->repeats_values ? OPERATIONS_OF_LOAD / 2 : OPERATIONS_OF_LOAD;
  struct request requests[CLIENTS];
  for (int i = 0; i < CLIENTS; i++)
    requests[i] = (struct request){.process = 1000 * (int)run->store->key + i, .node = 1 + i % NODES};
  run->is_loaded = true;
  for (int invoked = 0, completed = 0; completed < count;) {
    struct request *request = &requests[below(run, CLIENTS)];
    if (request->phase == SENT) {
      serve(run, request);
    } else if (request->phase == EXECUTED) {
      complete(run, request);
      completed++;
    } else if (invoked++ < count) {
      const char *function = models[run->store->model].functions[below(run, 6)];
      invoke(run, request, strcmp(function, "drain") == 0 ? "dequeue" : function, below(run, 2));
    }
  }
  run->is_loaded = false;
}

static void read_everything(struct store_run *run) {
  const enum store_model model = run->store->model;
  for (int node = 1; node <= NODES; node++)
    for (int file = 0; file <= (model == STORE_FS); file++)
      for (int i = 0; call(run, node, models[model].functions[1], file) && i < ITEMS_MAX; i++)
        if (!holds_items(run) || model == STORE_AT_LEAST_ONCE_QUEUE)
          break;
}

static void leave_earlier_data(struct store_run *run) {
  struct request request = {0};
  static const char *const on_files[] = {"mkdir", "create", "set"};
  run->last_value = 900;
  for (size_t i = 0; i < ARRAY_SIZE(on_files); i++) {
    prepare(run, &request,
            run->store->model == STORE_FS ? on_files[i] : models[run->store->model].functions[0], 0);
    request.op_id += 900000;
    struct answer answer = execute(run, run->states, &request);
    specification_answer_free(&answer);
  }
  run->last_value = 0;
}

void defective_run(const struct defective_store *store, struct history *history) {
  struct store_run run = {.store = store, .history = history};
  random_seed(&run.random, store->seed);
  run.has_nodes = below(&run, 3) > 0;
  run.has_versions = below(&run, 2) > 0;
  run.has_errors = below(&run, 2) > 0;
  history->model = text_of(models[store->model].name);
  history->keys = KEYS_NONE;
  for (int age = 0; age <= LAG_MAX; age++)
    run.states[age].tree = specification_new();
  if (store->flaw == FLAW_INITIAL)
    leave_earlier_data(&run);
  else if (store->model == STORE_FS)
    call(&run, 1, "mkdir", 0);
  load(&run);
  /* Otherwise a lag at the very end would give the same history as a loss. */
  if (!run.has_nodes || holds_items(&run) || below(&run, 2) > 0)
    read_everything(&run);
  for (int age = 0; age <= LAG_MAX; age++)
    specification_free(run.states[age].tree);
}
