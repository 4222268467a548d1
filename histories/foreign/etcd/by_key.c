/* by_key.c: splits an operation into calls on single keys. This drops information (atomicity across keys,
 * revisions, conditions) but adds none: if the converted history is not linearizable, neither is the
 * original. */
#include "histories/foreign/etcd/record.h"
#include "histories/jscan.h"

/* ---- Ranges ---- */

/* Adds a call for a key that a range returned. If `hides_values` is set, the response may omit values, so an
 * empty value shows only that the key exists. */
static void add_found(struct etcd *etcd, struct text pair, bool hides_values) {
  const struct text value = etcd_value(etcd, pair);
  if (hides_values && text_equal(value, text_of("\"\"")))
    etcd_calls_add(&etcd->calls, "exists", etcd_member(pair, "Key"), (struct text){0}, text_of("true"));
  else
    etcd_calls_add(&etcd->calls, "get", etcd_member(pair, "Key"), (struct text){0}, value);
}

/* Adds the calls for a range. It may list fewer keys than exist, if the request had a limit or asked only for
 * the count. */
static void add_range(struct etcd *etcd, struct text request, struct text response, bool hides_values) {
  const struct text found = etcd_list(etcd_member(response, "KVs")), start = etcd_member(request, "Start"),
                    end = etcd_member(request, "End"), there = etcd_member(response, "Count");
  struct jscan json = jscan_make(found.data, found.size);
  struct text pair;
  int64_t shown = 0;
  jscan_begin_array(&json);
  for (; jscan_next_element(&json) && jscan_skip(&json, &pair); shown++)
    add_found(etcd, pair, hides_values);
  if (etcd_is_given(end) && start.data && there.data && etcd_number(there) == shown)
    etcd_calls_add_list(&etcd->calls, start, end, found);
  else if (!etcd_is_given(end) && shown == 0 && etcd_number(there) > 0)
    etcd_calls_add(&etcd->calls, "exists", start, (struct text){0}, text_of("true"));
  else if (!etcd_is_given(end) && shown == 0)
    etcd_calls_add(&etcd->calls, "get", start, (struct text){0}, (struct text){0});
}

/* Adds a standalone range request, unless it read an old revision or was serializable, which any replica may
 * serve. */
static void add_read(struct etcd *etcd, struct text request, struct text response, int64_t revision) {
  const int64_t wanted = etcd_number(etcd_member(request, "Revision"));
  if (!etcd->calls.interval.unknown && response.data && (wanted == 0 || wanted == revision) &&
      !etcd_is_true(etcd_member(request, "Serializable")))
    add_range(etcd, request, response, etcd_is_true(etcd_member(request, "KeysOnly")));
}

/* ---- Transactions ---- */

static void add_put(struct etcd *etcd, struct text put) {
  const struct text key = etcd_member(put, "Key");
  struct interval *interval = &etcd->calls.interval;
  etcd_calls_add(&etcd->calls, "put", key, etcd_value(etcd, put), (struct text){0});
  /* The key is deleted when its lease expires, and etcd's tests do not record that. */
  if (etcd_number(etcd_member(put, "LeaseID")) != 0) {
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
    const struct text type = etcd_member(operation, "Type");
    if (!jscan_next_element(&responses) || !jscan_skip(&responses, &result))
      result = (struct text){0};
    if (text_equal(type, text_of("\"put-operation\"")))
      add_put(etcd, etcd_member(operation, "Put"));
    else if (text_equal(type, text_of("\"delete-operation\"")))
      etcd_calls_add(&etcd->calls, "delete", etcd_member(etcd_member(operation, "Delete"), "Key"),
                     (struct text){0}, (struct text){0});
    /* Inside a transaction, the keys-only option is not recorded. */
    else if (result.data && !etcd->calls.interval.unknown)
      add_range(etcd, etcd_member(operation, "Range"), result, true);
  }
}

/* Adds the calls of a transaction. Without a response, it may have executed either branch or none. */
static void add_transaction(struct etcd *etcd, struct text request, struct text response) {
  const struct text results = etcd_list(etcd_member(response, "Results"));
  const bool failed = etcd_is_true(etcd_member(response, "Failure"));
  struct interval *interval = &etcd->calls.interval;
  interval->unknown |= !response.data;
  if (interval->unknown || !failed)
    add_branch(etcd, etcd_list(etcd_member(request, "OperationsOnSuccess")), results);
  if (interval->unknown || failed)
    add_branch(etcd, etcd_list(etcd_member(request, "OperationsOnFailure")), results);
}

void etcd_add_by_key(struct etcd *etcd, const struct etcd_record *record) {
  const int64_t revision = etcd_number(record->response[ETCD_REVISION]);
  /* Skip a rejected request, and a read from a possibly stale replica, which etcd marks with revision -1. */
  if (etcd_is_given(record->response[ETCD_CLIENT_ERROR]) || revision == -1)
    return;
  add_read(etcd, record->request[ETCD_RANGE], record->response[ETCD_RANGE], revision);
  add_transaction(etcd, record->request[ETCD_TXN], record->response[ETCD_TXN]);
}
