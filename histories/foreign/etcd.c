#include "histories/foreign/etcd.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "histories/foreign/etcd_calls.h"
#include "histories/jscan.h"

#define MOST_MEMBERS 6

/* Looks up several members of a JSON object, which may be absent. A member that is missing or null is
 * returned as absent. */
static void find_members(struct text object, const struct text *names, size_t count, struct text *found) {
  struct jscan json = jscan_make(object.data, object.size);
  struct jscan_string key;
  struct text span;
  bool met[MOST_MEMBERS] = {false};
  size_t missing = count;
  assert(count <= MOST_MEMBERS);
  memset(found, 0, count * sizeof *found);
  if (!object.data || jscan_peek(&json) != '{')
    return;
  jscan_begin_object(&json);
  while (missing > 0 && jscan_next_member(&json, &key) && jscan_skip(&json, &span)) {
    char room[64];
    const struct text name = jscan_resolve(&key, room, sizeof room);
    for (size_t i = 0; i < count; i++)
      if (!met[i] && text_equal(name, names[i])) {
        met[i] = true;
        missing--;
        found[i] = *span.data == 'n' ? (struct text){0} : span;
      }
  }
}

static struct text member(struct text object, const char *name) {
  const struct text wanted = text_of(name);
  struct text found;
  find_members(object, &wanted, 1, &found);
  return found;
}

static int64_t number(struct text span) {
  struct jscan json = jscan_make(span.data, span.size);
  int64_t value = 0;
  return span.data && jscan_signed(&json, &value) ? value : 0;
}

/* Returns true for a non-empty JSON string. etcd treats absent, null and "" alike. */
static bool is_given(struct text string) {
  return string.size > 2;
}

static struct text list_of(struct text list) {
  return list.data && *list.data == '[' ? list : text_of("[]");
}

struct etcd {
  struct etcd_calls calls;
  struct bytes value;
  char hash[16];
};

/* etcd records a value of at least this many bytes as its hash. */
#define HASHED_SIZE 20

/* Returns the 32-bit FNV-1a hash of a long value, or an absent text for a short one. */
static struct text hash_value(struct etcd *etcd, const struct jscan_string *value) {
  bytes_clear(&etcd->value);
  char *plain = (char *)bytes_reserve(&etcd->value, value->raw.size);
  const size_t size = jscan_unescape(value, plain);
  if (size < HASHED_SIZE)
    return (struct text){0};
  uint32_t hash = 2166136261;
  for (size_t i = 0; i < size; i++)
    hash = (hash ^ (unsigned char)plain[i]) * 16777619;
  return text_make(etcd->hash, (size_t)snprintf(etcd->hash, sizeof etcd->hash, "%" PRIu32, hash));
}

/* Returns an object's value, valid until the next call. etcd records a long value in full when a transaction
 * writes it but as a hash when it is read, so long values are hashed here. */
static struct text value_of(struct etcd *etcd, struct text object) {
  const struct text value = member(object, "Value"), text = member(value, "Value"),
                    hash = member(value, "Hash");
  if (!is_given(text))
    return hash.data && number(hash) != 0 ? hash : text_of("\"\"");
  struct jscan json = jscan_make(text.data, text.size);
  struct jscan_string string;
  const struct text hashed = text.size > HASHED_SIZE && jscan_take_string(&json, &string)
                                 ? hash_value(etcd, &string)
                                 : (struct text){0};
  return hashed.data ? hashed : text;
}

/* ---- Ranges ---- */

static bool is_true(struct text span) {
  return text_equal(span, text_of("true"));
}

/* Adds a call for a key that a range returned. If `hides_values` is set, the response may omit values, so an
 * empty value shows only that the key exists. */
static void add_found(struct etcd *etcd, struct text pair, bool hides_values) {
  const struct text value = value_of(etcd, pair);
  if (hides_values && text_equal(value, text_of("\"\"")))
    etcd_calls_add(&etcd->calls, "exists", member(pair, "Key"), (struct text){0}, text_of("true"));
  else
    etcd_calls_add(&etcd->calls, "get", member(pair, "Key"), (struct text){0}, value);
}

/* Adds the calls for a range. It may list fewer keys than exist, if the request had a limit or asked only for
 * the count. */
static void add_range(struct etcd *etcd, struct text request, struct text response, bool hides_values) {
  const struct text found = list_of(member(response, "KVs")), start = member(request, "Start"),
                    end = member(request, "End"), there = member(response, "Count");
  struct jscan json = jscan_make(found.data, found.size);
  struct text pair;
  int64_t shown = 0;
  jscan_begin_array(&json);
  for (; jscan_next_element(&json) && jscan_skip(&json, &pair); shown++)
    add_found(etcd, pair, hides_values);
  if (is_given(end) && start.data && there.data && number(there) == shown)
    etcd_calls_add_list(&etcd->calls, start, end, found);
  else if (!is_given(end) && shown == 0 && number(there) > 0)
    etcd_calls_add(&etcd->calls, "exists", start, (struct text){0}, text_of("true"));
  else if (!is_given(end) && shown == 0)
    etcd_calls_add(&etcd->calls, "get", start, (struct text){0}, (struct text){0});
}

/* Adds a standalone range request, unless it read an old revision or was serializable, which any replica may
 * serve. */
static void add_read(struct etcd *etcd, struct text request, struct text response, int64_t revision) {
  const int64_t wanted = number(member(request, "Revision"));
  if (!etcd->calls.interval.unknown && response.data && (wanted == 0 || wanted == revision) &&
      !is_true(member(request, "Serializable")))
    add_range(etcd, request, response, is_true(member(request, "KeysOnly")));
}

/* ---- Transactions ---- */

static void add_put(struct etcd *etcd, struct text put) {
  const struct text key = member(put, "Key");
  struct interval *interval = &etcd->calls.interval;
  etcd_calls_add(&etcd->calls, "put", key, value_of(etcd, put), (struct text){0});
  /* The key is deleted when its lease expires, and etcd's tests do not record that. */
  if (number(member(put, "LeaseID")) != 0) {
    const bool unknown = interval->unknown;
    interval->unknown = true;
    etcd_calls_add(&etcd->calls, "delete", key, (struct text){0}, (struct text){0});
    interval->unknown = unknown;
  }
}

static void add_branch(struct etcd *etcd, struct text operations, struct text results) {
  struct jscan request = jscan_make(operations.data, operations.size),
               responses = jscan_make(results.data, results.size);
  struct text operation, result;
  jscan_begin_array(&request);
  jscan_begin_array(&responses);
  while (jscan_next_element(&request) && jscan_skip(&request, &operation)) {
    const struct text type = member(operation, "Type");
    if (!jscan_next_element(&responses) || !jscan_skip(&responses, &result))
      result = (struct text){0};
    if (text_equal(type, text_of("\"put-operation\"")))
      add_put(etcd, member(operation, "Put"));
    else if (text_equal(type, text_of("\"delete-operation\"")))
      etcd_calls_add(&etcd->calls, "delete", member(member(operation, "Delete"), "Key"), (struct text){0},
                     (struct text){0});
    /* Inside a transaction, the keys-only option is not recorded. */
    else if (result.data && !etcd->calls.interval.unknown)
      add_range(etcd, member(operation, "Range"), result, true);
  }
}

/* Adds the calls of a transaction. Without a response, it may have executed either branch or none. */
static void add_transaction(struct etcd *etcd, struct text request, struct text response) {
  const struct text results = list_of(member(response, "Results"));
  const bool failed = is_true(member(response, "Failure"));
  struct interval *interval = &etcd->calls.interval;
  interval->unknown |= !response.data;
  if (interval->unknown || !failed)
    add_branch(etcd, list_of(member(request, "OperationsOnSuccess")), results);
  if (interval->unknown || failed)
    add_branch(etcd, list_of(member(request, "OperationsOnFailure")), results);
}

/* ---- Operations ---- */

static int refuse(const struct etcd *etcd, const char *name, const char *problem, struct error *error) {
  return foreign_defect(name, etcd->calls.place, error, "%s", problem);
}

static bool is_request(struct text input) {
  return has_word(" range txn leaseGrant leaseRevoke defragment compact ",
                  without_quotes(member(input, "Type"))) ||
         (input.data && (memmem(input.data, input.size, "\"Txn\"", 5) || member(input, "Range").data));
}

bool etcd_is_operation(struct text object) {
  return is_request(member(object, "Input"));
}

static int add_operation(struct etcd *etcd, const char *name, struct text object, struct error *error) {
  enum { INPUT, CALL, OUTPUT, RETURN, MEMBERS };
  enum { RANGE, TXN, INPUT_MEMBERS, ERROR = INPUT_MEMBERS, CLIENT_ERROR, REVISION, OUTPUT_MEMBERS };
  static const struct text members[] = {
      [INPUT] = TEXT("Input"), [CALL] = TEXT("Call"), [OUTPUT] = TEXT("Output"), [RETURN] = TEXT("Return")};
  static const struct text inner[] = {[RANGE] = TEXT("Range"),
                                      [TXN] = TEXT("Txn"),
                                      [ERROR] = TEXT("Error"),
                                      [CLIENT_ERROR] = TEXT("ClientError"),
                                      [REVISION] = TEXT("Revision")};
  static const char not_an_operation[] =
      "this is not an operation of etcd's robustness tests, which must have ClientId, Input (a "
      "range or a transaction), Call, Output and Return";
  struct text fields[MEMBERS], request[INPUT_MEMBERS], response[OUTPUT_MEMBERS];
  find_members(object, members, MEMBERS, fields);
  if (!jscan_is_valid(object.data, object.size) || !fields[INPUT].data || !fields[CALL].data)
    return refuse(etcd, name, not_an_operation, error);
  find_members(fields[INPUT], inner, INPUT_MEMBERS, request);
  find_members(fields[OUTPUT], inner, OUTPUT_MEMBERS, response);
  if (!request[RANGE].data && !request[TXN].data && !is_request(fields[INPUT]))
    return refuse(etcd, name, not_an_operation, error);
  const bool unknown = is_given(response[ERROR]) || !fields[OUTPUT].data || !fields[RETURN].data;
  etcd->calls.interval = (struct interval){number(fields[CALL]), number(fields[RETURN]), unknown};
  if (!unknown && etcd->calls.interval.return_ns < etcd->calls.interval.call_ns)
    return refuse(etcd, name, "Return is earlier than Call", error);
  /* Skip a rejected request, and a read from a possibly stale replica, which etcd marks with revision -1. */
  if (is_given(response[CLIENT_ERROR]) || number(response[REVISION]) == -1)
    return 0;
  add_read(etcd, request[RANGE], response[RANGE], number(response[REVISION]));
  add_transaction(etcd, request[TXN], response[TXN]);
  return 0;
}

int etcd_translate(const char *name, struct read_budget *budget, struct foreign *foreign,
                   struct error *error) {
  struct etcd etcd = {0};
  const struct text_place *places = (const struct text_place *)(const void *)foreign->places.data;
  const char *at = (const char *)foreign->lines.data, *end = at + foreign->lines.size;
  int result = 0;
  for (size_t i = 0; at < end && result == 0; i++) {
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    etcd.calls.place = places[i];
    result = read_budget_check(budget, name, error);
    if (result == 0)
      result = add_operation(&etcd, name, text_make(at, (size_t)(newline - at)), error);
    at = newline + 1;
  }
  if (result == 0) {
    etcd_calls_add_absences(&etcd.calls);
    etcd_calls_write(&etcd.calls, foreign);
  }
  etcd_calls_free(&etcd.calls);
  bytes_free(&etcd.value);
  return result;
}
