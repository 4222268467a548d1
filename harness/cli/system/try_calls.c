/* try_calls.c: the requests that `assay system try` sends for every model but fs. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cli/system/trial.h"
#include "histories/meaning/meaning.h"
#include "histories/values/log_call.h"

/* One request of the smoke test. `expected` is its result as JSON, or NULL if any ok is correct. */
struct smoke_request {
  const char *model; /* the model that the request applies to, such as "queue" */
  const char *function, *key, *value, *expected;
  bool everywhere; /* send the request to every node, not only the first */
};

/* A model's first request is repeated until the cluster serves, so it uses "k3" if repetitions would show. */
static const struct smoke_request requests[] = {
    {"register", "write", "\"k1\"", "1", NULL, false},
    {"register", "read", "\"k1\"", NULL, "1", true},
    {"register", "read", "\"k2\"", NULL, "null", true},
    {"cas-register", "write", "\"k1\"", "1", NULL, false},
    {"cas-register", "read", "\"k1\"", NULL, "1", true},
    {"cas-register", "cas", "\"k1\"", "[1,2]", NULL, false},
    {"cas-register", "read", "\"k1\"", NULL, "2", true},
    {"cas-register", "read", "\"k2\"", NULL, "null", true},
    {"key-value", "put", "\"k1\"", "1", NULL, false},
    {"key-value", "get", "\"k1\"", NULL, "1", true},
    {"key-value", "exists", "\"k1\"", NULL, "true", true},
    {"key-value", "get", "\"k2\"", NULL, "null", true},
    {"key-value", "delete", "\"k1\"", NULL, NULL, false},
    {"key-value", "get", "\"k1\"", NULL, "null", true},
    {"set", "add", "\"k1\"", "1", NULL, false},
    {"set", "contains", "\"k1\"", "1", "true", true},
    {"set", "read", "\"k1\"", NULL, "[1]", true},
    {"queue", "enqueue", "\"k1\"", "1", NULL, false},
    {"queue", "enqueue", "\"k1\"", "2", NULL, false},
    {"queue", "dequeue", "\"k1\"", NULL, "1", false},
    {"queue", "dequeue", "\"k1\"", NULL, "2", false},
    {"unordered-queue", "enqueue", "\"k1\"", "1", NULL, false},
    {"unordered-queue", "dequeue", "\"k1\"", NULL, "1", false},
    {"at-least-once-queue", "enqueue", "\"k1\"", "1", NULL, false},
    {"at-least-once-queue", "dequeue", "\"k1\"", NULL, "1", false},
    {"counter", "add", "\"k3\"", "1", NULL, false},
    {"counter", "add", "\"k1\"", "2", NULL, false},
    {"counter", "add", "\"k1\"", "1", NULL, false},
    {"counter", "read", "\"k1\"", NULL, "3", true},
    {"versioned-key-value", "put", "\"k3\"", "6", NULL, false},
    {"versioned-key-value", "cas", "\"k1\"", "[0,7]", NULL, false},
    {"versioned-key-value", "get", "\"k1\"", NULL, "[1,7]", true},
    {"versioned-key-value", "cas", "\"k1\"", "[1,8]", NULL, false},
    {"versioned-key-value", "get", "\"k1\"", NULL, "[2,8]", true},
    {"versioned-key-value", "get", "\"k2\"", NULL, "null", true},
    {"s3", "put", "\"k1\"", "1", NULL, false},
    {"s3", "get", "\"k1\"", NULL, "1", true},
    {"s3", "cas", "\"k1\"", "[1,2]", NULL, false},
    {"s3", "get", "\"k1\"", NULL, "2", true},
    {"s3", "cas", "\"k3\"", "[null,3]", NULL, false},
    {"s3", "delete", "\"k1\"", NULL, NULL, false},
    {"s3", "head", "\"k1\"", NULL, "null", true},
    {"s3", "list", "\"k1\"", NULL, "null", true},
    {"s3", "get", "\"k2\"", NULL, "null", true},
    {"posix", "replace", "\"k1\"", "[\"a/x\",1]", NULL, false},
    {"posix", "readfile", "\"k1\"", "\"a/x\"", "1", true},
    {"posix", "create", "\"k1\"", "\"b/x\"", NULL, false},
    {"posix", "rename", "\"k1\"", "[\"a/x\",\"b/x\"]", NULL, false},
    {"posix", "readfile", "\"k1\"", "\"b/x\"", "1", true},
    {"posix", "readdir", "\"k1\"", "\"a/x\"", "false", true},
    {"posix", "link", "\"k1\"", "[\"a/y\",2]", NULL, false},
    {"posix", "unlink", "\"k1\"", "\"b/x\"", NULL, false},
    {"posix", "mkdir", "\"k1\"", "\"b/y\"", NULL, false},
    {"posix", "lstat", "\"k1\"", "\"b/y\"", "\"directory\"", true},
    {"posix", "rmdir", "\"k1\"", "\"b/y\"", NULL, false},
    {"list-append", "txn", NULL, "[[\"append\",\"k3\",1]]", NULL, false},
    {"list-append", "txn", NULL, "[[\"r\",\"k1\",null],[\"append\",\"k1\",1]]", NULL, false},
    {"list-append", "txn", NULL, "[[\"append\",\"k1\",2],[\"r\",\"k1\",null],[\"append\",\"k2\",3]]",
     "[[\"append\",\"k1\",2],[\"r\",\"k1\",[1,2]],[\"append\",\"k2\",3]]", false},
    {"list-append", "txn", NULL, "[[\"r\",\"k1\",null],[\"r\",\"k2\",null]]",
     "[[\"r\",\"k1\",[1,2]],[\"r\",\"k2\",[3]]]", true},
    {"rw-register", "txn", NULL, "[[\"w\",\"k3\",1]]", NULL, false},
    {"rw-register", "txn", NULL, "[[\"r\",\"k1\",null],[\"w\",\"k1\",1]]", NULL, false},
    {"rw-register", "txn", NULL, "[[\"w\",\"k1\",2],[\"r\",\"k1\",null],[\"w\",\"k2\",3]]",
     "[[\"w\",\"k1\",2],[\"r\",\"k1\",2],[\"w\",\"k2\",3]]", false},
    {"rw-register", "txn", NULL, "[[\"r\",\"k1\",null],[\"r\",\"k2\",null],[\"r\",\"k4\",null]]",
     "[[\"r\",\"k1\",2],[\"r\",\"k2\",3],[\"r\",\"k4\",null]]", true},
    {"log", "append", "\"k3\"", "6", NULL, false},
    {"log", "poll", "\"k2\"", "0", "[]", true},
    {"change-stream", "put", "\"k3\"", "6", NULL, false},
    {"change-stream", "poll", "\"k2\"", "0", "[]", true},
    {"stack", "push", "\"k1\"", "1", NULL, false},
    {"stack", "push", "\"k1\"", "2", NULL, false},
    {"stack", "pop", "\"k1\"", NULL, "2", false},
    {"stack", "pop", "\"k1\"", NULL, "1", false},
    {"lock", "acquire", "\"k1\"", NULL, NULL, false},
    {"lock", "release", "\"k1\"", NULL, NULL, false},
    {"lock", "acquire", "\"k1\"", NULL, NULL, false},
};

static struct arguments call_of(const struct smoke_request *question) {
  return (struct arguments){.kind = OPERATION_CALL,
                            .function = text_of(question->function),
                            .key = text_of(question->key),
                            .value = text_of(question->value)};
}

/* Returns the value or the error of a call, as JSON. */
static const char *answer_of(const struct operation *call) {
  return operation_output(call).data ? operation_output(call).data : "null";
}

/* Compares two JSON values. Numbers are compared by value, so 1 equals 1.0. */
static bool same(const char *answer, const char *expected) {
  json_t *one = json_loads(answer, JSON_DECODE_ANY, NULL),
         *other = json_loads(expected, JSON_DECODE_ANY, NULL);
  const bool equal =
      one && other &&
      (json_is_number(one) && json_is_number(other) ? json_number_value(one) == json_number_value(other)
                                                    : json_equal(one, other) != 0);
  json_decref(one);
  json_decref(other);
  return equal;
}

/* A poll may return only the first of the expected entries. */
static bool is_first_entry(const char *answer, const char *expected) {
  json_t *some = json_loads(answer, 0, NULL), *all = json_loads(expected, 0, NULL);
  const bool is_first =
      json_array_size(all) > 0
          ? json_array_size(some) == 1 && json_equal(json_array_get(some, 0), json_array_get(all, 0))
          : json_array_size(some) == 0;
  json_decref(some);
  json_decref(all);
  return is_first;
}

/* Returns true if a result is acceptable. A replica may refuse a read, but must not return a wrong value. */
static bool is_right(const struct operation *call, size_t node, const struct smoke_request *question) {
  if (question->everywhere && node > 0 && call->outcome == OUTCOME_FAIL)
    return true;
  return call->outcome == OUTCOME_OK &&
         (!question->expected || same(answer_of(call), question->expected) ||
          (strcmp(question->function, "poll") == 0 && is_first_entry(answer_of(call), question->expected)));
}

/* Repeats a request until the result is correct or `within_ns` has passed, and prints the outcome. Returns
 * false if the client does not support the function. */
static bool try_request(struct trial *trial, size_t node, const struct smoke_request *question,
                        int64_t within_ns) {
  const int64_t began_ns = time_monotonic_ns();
  const struct arguments args = call_of(question);
  const struct operation *call;
  do
    call = trial_call(trial, node, &args);
  while (!trial->failure[0] && !is_right(call, node, question) && call->answer->code != ANSWER_UNSUPPORTED &&
         time_monotonic_ns() - began_ns < within_ns);
  if (strcmp(question->function, "acquire") == 0 && call->outcome == OUTCOME_OK &&
      spells_token(operation_output(call)))
    snprintf(trial->token, sizeof trial->token, "%s", answer_of(call));
  const bool supported = call->answer->code != ANSWER_UNSUPPORTED,
             right = is_right(call, node, question) || !supported;
  const bool shows_value =
      question->expected || family_of(model_traits(text_of(question->model)))->has_offsets ||
      (strcmp(question->function, "acquire") == 0 && trial->token[0]) || call->outcome != OUTCOME_OK;
  printf("%-6s n%d  %s %s%s%s -> %s %s", right ? "right" : "WRONG", call->node, question->function,
         question->key ?: "", question->key && question->value ? " " : "",
         question->value ? question->value : "", trial_outcomes[call->outcome],
         shortened(shows_value ? shown(answer_of(call)) : "", 300));
  if (!right)
    printf("   expected: ok %s", question->expected ? question->expected : "");
  else if (!supported)
    printf("   runs will not use it");
  else if (call->outcome != OUTCOME_OK)
    printf("   allowed, because a follower may refuse reads; check that the error says so");
  printf("\n");
  fflush(stdout);
  trial->wrong += !right;
  trial->supported += supported && !question->everywhere;
  return supported;
}

/* Returns false if the client does not support the request. */
static bool try_at_nodes(struct trial *trial, const struct smoke_request *question, bool is_first) {
  bool is_supported = true;
  for (size_t node = 0; node < (question->everywhere ? trial->nodes : 1) && !trial->failure[0]; node++)
    is_supported &= try_request(trial, node, question, trial_time_limit_ns(trial, is_first));
  return is_supported;
}

static char *only_step(const json_t *steps, size_t index) {
  json_t *one = json_pack("[O]", json_array_get(steps, index));
  char *text = one ? json_dumps(one, JSON_COMPACT) : NULL;
  json_decref(one);
  return text;
}

/* Sends each step of an unsupported transaction alone, so that the later requests find what they expect. */
static void try_steps(struct trial *trial, const struct smoke_request *question) {
  json_t *steps = json_loads(question->value, 0, NULL),
         *results = json_loads(question->expected ?: "", 0, NULL);
  bool is_supported = json_array_size(steps) > 1;
  for (size_t i = 0; i < json_array_size(steps) && is_supported; i++) {
    char *step = only_step(steps, i), *result = only_step(results, i);
    is_supported = try_at_nodes(trial,
                                &(struct smoke_request){question->model, question->function, NULL, step,
                                                        result, question->everywhere},
                                false);
    free(step);
    free(result);
  }
  if (!is_supported && !trial->failure[0])
    snprintf(trial->failure, sizeof trial->failure,
             "the model %s needs its transactions of one step, but the client does not support them",
             question->model);
  json_decref(steps);
  json_decref(results);
}

/* Both models of logs have the same requests. */
static bool is_for(const struct smoke_request *question, const char *model) {
  const enum model_id named = model_named(text_of(model));
  return model_named(text_of(question->model)) == (named == MODEL_AT_LEAST_ONCE_LOG ? MODEL_LOG : named);
}

/* Returns the model's last read that is sent to every node, or NULL if the model has none. */
static const struct smoke_request *last_read(const char *model) {
  const struct smoke_request *read = NULL;
  for (size_t i = 0; i < ARRAY_SIZE(requests); i++)
    if (requests[i].everywhere && is_for(&requests[i], model))
      read = &requests[i];
  return read;
}

/* Sends the model's requests. `replace` is called for each that the client does not support, and may be NULL.
 */
static void try_requests(struct trial *trial, void (*replace)(struct trial *, const struct smoke_request *)) {
  const struct system_description *system = trial->settings.system;
  const struct smoke_request *read = last_read(system->model);
  if (read) {
    const struct arguments call = call_of(read);
    trial_await_replicas(trial, &call);
  }
  /* `changed` becomes false once a write turns out to be unsupported. Later requests for "k1" then accept any
   * value. */
  bool first = true, changed = true;
  for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
    struct smoke_request asked = requests[i], *question = &asked;
    if (!is_for(question, system->model))
      continue;
    if (!changed && question->key && strcmp(question->key, "\"k1\"") == 0)
      question->expected = NULL;
    if (strcmp(question->function, "release") == 0 && trial->token[0])
      question->value = trial->token;
    const bool is_supported = try_at_nodes(trial, question, first);
    changed &= is_supported || question->everywhere;
    if (!is_supported && replace)
      replace(trial, question);
    if (first)
      trial_end_unless_served(trial);
    first = false;
  }
}

static void require_write(struct trial *trial) {
  if (trial->supported == 0 && !trial->failure[0])
    snprintf(trial->failure, sizeof trial->failure,
             "the client supports no function of the model %s that changes data",
             trial->settings.system->model);
}

void try_objects(struct trial *trial) {
  try_requests(trial, NULL);
  require_write(trial);
}

void try_transactions(struct trial *trial) {
  try_requests(trial, try_steps);
  require_write(trial);
}

/* Returns the offset after the entry that the call has made, or at most 0 if it has made none. */
static int64_t try_change(struct trial *trial, const char *function, const char *value) {
  const char *model = trial->settings.system->model;
  if (!try_at_nodes(trial, &(struct smoke_request){model, function, "\"k1\"", value}, false))
    return 0;
  const struct operation *call = &trial->history->operations[trial->history->count - 1];
  const int64_t end =
      call->outcome == OUTCOME_OK ? log_end_of(text_of(function), operation_output(call)) : -1;
  if (end == 0) {
    printf("WRONG  the key existed, so its delete must return the offset of the change\n");
    trial->wrong++;
  }
  return end;
}

static void try_poll(struct trial *trial, int64_t from, const char *expected, bool is_first) {
  char offset[24];
  snprintf(offset, sizeof offset, "%" PRId64, from);
  try_at_nodes(
      trial, &(struct smoke_request){trial->settings.system->model, "poll", "\"k1\"", offset, expected, true},
      is_first);
}

/* Trims up to a new entry. A server may drop less than a trim allows, so only that entry is certain. */
static void try_trim(struct trial *trial, const char *write) {
  const int64_t first = try_change(trial, write, "9") - 1;
  char offset[24], rest[48];
  snprintf(offset, sizeof offset, "%" PRId64, first);
  snprintf(rest, sizeof rest, "[[%s,9]]", offset);
  if (first >= 0 &&
      try_at_nodes(trial, &(struct smoke_request){trial->settings.system->model, "trim", "\"k1\"", offset},
                   false))
    try_poll(trial, first, rest, false);
}

/* Makes two entries, and polls before, between and after their offsets. In a change stream, the second is a
 * delete. */
static void try_offsets(struct trial *trial) {
  const struct system_description *system = trial->settings.system;
  const bool is_stream = model_traits(text_of(system->model))->has_subscriptions;
  const char *write = is_stream ? "put" : "append";
  const int64_t first_end = try_change(trial, write, "7"),
                delete_end = is_stream ? try_change(trial, "delete", NULL) : 0,
                second_end = delete_end > 0 ? delete_end : try_change(trial, write, "8");
  char both[96], second[48];
  if (first_end <= 0 || second_end <= 0)
    return;
  snprintf(second, sizeof second, "[[%" PRId64 ",%s]]", second_end - 1, delete_end > 0 ? "null" : "8");
  snprintf(both, sizeof both, "[[%" PRId64 ",7],%s", first_end - 1, second + 1);
  /* A log that keeps one entry has trimmed the first. A replica may lag for the whole start-up. */
  const bool has_both = system->retention.kept != 1;
  if (has_both)
    try_poll(trial, 0, both, true);
  try_poll(trial, has_both ? first_end : second_end - 1, second, !has_both);
  try_poll(trial, second_end, "[]", false);
  if (system->retention.is_requested)
    try_trim(trial, write);
}

void try_logs(struct trial *trial) {
  try_requests(trial, NULL);
  if (!trial->failure[0])
    try_offsets(trial);
  require_write(trial);
}

/* Sends the model's first request, which is a write, and its last one while all nodes are down. A client that
 * succeeds now is fabricating results. */
void try_functions_without_nodes(struct trial *trial) {
  const struct smoke_request *asked[2] = {NULL, NULL};
  for (size_t i = 0; i < ARRAY_SIZE(requests); i++)
    if (is_for(&requests[i], trial->settings.system->model))
      asked[asked[0] != NULL] = &requests[i];
  assert(asked[1]);
  for (size_t i = 0; i < ARRAY_SIZE(asked); i++) {
    const struct arguments call = call_of(asked[i]);
    trial_call_without_nodes(trial, &call);
  }
}
