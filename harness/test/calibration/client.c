/* client.c: the client of all servers. It speaks Assay's line protocol
 * (docs/reference/client-protocol.md) and executes one operation at a time. It has no time-out of its own:
 * Assay replaces a client that hangs. */
#include <fnmatch.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/test/calibration/calibration.h"

/* The quorum system has no leader. So that faults can target one, this register names a node as leader. It
 * holds the node's number minus one. */
#define LEADER_KEY 0

enum result { RESULT_NONE, RESULT_VALUE, RESULT_PRESENT, RESULT_LIST, RESULT_IS_LEADER };

static const struct operation {
  const char *name;
  enum function function;
  enum result result;
} operations[] = {
    {"read", CALL_READ, RESULT_VALUE},
    {"get", CALL_READ, RESULT_VALUE},
    {"exists", CALL_READ, RESULT_PRESENT},
    {"contains", CALL_CONTAINS, RESULT_PRESENT},
    {"write", CALL_WRITE},
    {"put", CALL_WRITE},
    {"cas", CALL_CAS},
    {"delete", CALL_DELETE},
    {"add", CALL_APPEND},
    {"enqueue", CALL_APPEND},
    {"push", CALL_APPEND},
    {"dequeue", CALL_TAKE, RESULT_VALUE},
    {"pop", CALL_TAKE, RESULT_VALUE},
    {"acquire", CALL_ACQUIRE},
    {"release", CALL_RELEASE},
    {"txn", CALL_TRANSACTION},
    {"primary", CALL_READ, RESULT_IS_LEADER},
    {"digest", CALL_DIGEST, RESULT_VALUE},
    {"transfer", CALL_WRITE},
};

static const char *const errors[] = {
    [STATUS_UNKNOWN] = "no response",
    [STATUS_MISMATCH] = "mismatch",
    [STATUS_EMPTY] = "empty",
    [STATUS_HELD] = "held",
    [STATUS_UNREACHABLE] = "unreachable",
    [STATUS_NOT_LEADER] = "not the leader",
    [STATUS_NO_QUORUM] = "no quorum",
    [STATUS_REFUSED] = "refused",
};

static struct sockaddr_in node;
static int connection = -1;

static const struct operation *find_operation(const char *name) {
  static const struct operation read_set = {"read", CALL_READ, RESULT_LIST};
  if (strcmp(name, "read") == 0 && setting_is("MODEL", "set"))
    return &read_set;
  for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
    if (strcmp(operations[i].name, name) == 0)
      return &operations[i];
  return NULL;
}

/* Returns the zero-based index for a node name: 0 for "n1". */
static uint64_t node_index(const char *name) {
  return strtoull(name + 1, NULL, 10) - 1;
}

static uint64_t key_number(const char *key) {
  return (uint64_t)checksum(key, strlen(key)) << 1 |
         (fnmatch("*-0-0-[0-3]", key, 0) == 0 ? KEY_IN_FIRST_SET : 0);
}

static struct call make_call(const struct operation *operation, const json_t *request) {
  const char *key = json_string_value(json_object_get(request, "key"));
  const json_t *value = json_object_get(request, "value");
  struct call call = {.function = operation->function, .key = key ? key_number(key) : LEADER_KEY};
  for (size_t i = 0; call.function == CALL_TRANSACTION && i < json_array_size(value) && i < STEPS_MAX; i++) {
    const json_t *step = json_array_get(value, i);
    call.steps[call.step_count++] = (struct step){key_number(json_string_value(json_array_get(step, 1))),
                                                  (uint64_t)json_integer_value(json_array_get(step, 2))};
  }
  if (json_is_array(value)) {
    call.expected = (uint64_t)json_integer_value(json_array_get(value, 0));
    value = json_array_get(value, 1);
  }
  call.value =
      json_is_string(value) ? node_index(json_string_value(value)) : (uint64_t)json_integer_value(value);
  return call;
}

static json_t *make_result(enum result result, const struct bytes *values) {
  const uint64_t first = values->size > 0 ? le64_load(values->data) : 0;
  uint64_t sum = 0, last = 0;
  for (size_t at = 0; at < values->size; at += sizeof(uint64_t)) {
    last = le64_load(values->data + at);
    sum += last;
  }
  if (result == RESULT_VALUE && setting_is("MODEL", "counter"))
    return json_integer((json_int_t)sum);
  if (result == RESULT_VALUE && values->size > 0 && setting_is("MODEL", "versioned-key-value"))
    return json_pack("[II]", (json_int_t)(values->size / sizeof last), (json_int_t)last);
  if (result == RESULT_VALUE && values->size > 0 && setting_is("ASSAY_WORKLOAD", "rw-register"))
    return json_integer((json_int_t)last);
  if (result == RESULT_PRESENT)
    return json_boolean(values->size > 0);
  if (result == RESULT_IS_LEADER)
    return json_boolean(first == node_index(setting("NAME", "n1")));
  if (result != RESULT_LIST)
    return values->size > 0 ? json_integer((json_int_t)first) : json_null();
  json_t *list = json_array();
  for (size_t at = 0; at < values->size; at += sizeof(uint64_t))
    json_array_append_new(list, json_integer((json_int_t)le64_load(values->data + at)));
  return list;
}

/* Stores the lists of a transaction's result in its reads, and returns `steps`. */
static json_t *fill_reads(json_t *steps, const struct bytes *values) {
  for (size_t i = 0, at = 0; at < values->size; i++) {
    json_t *step = json_array_get(steps, i);
    if (!json_is_null(json_array_get(step, 2)))
      continue;
    const struct bytes list = {.data = values->data + at + sizeof(uint64_t),
                               .size = le64_load(values->data + at) * sizeof(uint64_t)};
    json_array_set_new(
        step, 2,
        make_result(setting_is("ASSAY_WORKLOAD", "rw-register") ? RESULT_VALUE : RESULT_LIST, &list));
    at += sizeof(uint64_t) + list.size;
  }
  return steps;
}

static json_t *execute(const json_t *request) {
  const char *name = json_string_value(json_object_get(request, "f"));
  const struct operation *operation = name ? find_operation(name) : NULL;
  if (!operation)
    return json_pack("{s:s}", "type", "unsupported");
  const struct call call = make_call(operation, request);
  struct bytes values = {0};
  if (connection < 0)
    sleep_ms(setting_number("CONNECT_MS"));
  const enum status status = call_node(&connection, &node, &call, &values);
  /* A client's locks end with its connection, so the client of a lock service must end too. */
  if (connection < 0 && (setting_is("ON_DISCONNECT", "exit") || setting_is("MODEL", "lock")))
    stop(1, "lost the connection");
  json_t *response;
  if (status != STATUS_OK)
    response =
        json_pack("{s:s, s:s}", "type", status == STATUS_UNKNOWN ? "info" : "fail", "error", errors[status]);
  else if (call.function == CALL_TRANSACTION)
    response = json_pack("{s:s, s:O}", "type", "ok", "value",
                         fill_reads(json_object_get(request, "value"), &values));
  else if (operation->result == RESULT_NONE)
    response = json_pack("{s:s}", "type", "ok");
  else
    response = json_pack("{s:s, s:o}", "type", "ok", "value", make_result(operation->result, &values));
  bytes_free(&values);
  return response;
}

static void respond(json_t *response) {
  json_dumpf(response, stdout, JSON_COMPACT);
  putchar('\n');
  fflush(stdout);
  json_decref(response);
}

int client_main(void) {
  node = address_make(setting("HOST", ""), setting_number("PORT"));
  sleep_ms(setting_number("CLIENT_START_MS"));
  char *line = NULL;
  for (size_t capacity = 0; getline(&line, &capacity, stdin) > 0;) {
    json_t *request = json_loads(line, 0, NULL), *response = execute(request);
    json_t *client = json_object_get(request, "client");
    if (client)
      json_object_set(response, "client", client);
    respond(response);
    json_decref(request);
  }
  free(line);
  return 0;
}
