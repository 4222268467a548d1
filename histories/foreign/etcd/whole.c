/* whole.c: writes an operation in the form of docs/reference/etcd-model.md. What it cannot translate becomes
 * null, which the model refuses. */
#include <inttypes.h>

#include "histories/foreign/etcd/record.h"
#include "histories/jscan.h"

static void append(struct etcd *etcd, const char *before, struct text json) {
  bytes_append(&etcd->calls.members, before, strlen(before));
  json = json.data ? json : text_of("null");
  bytes_append(&etcd->calls.members, json.data, json.size);
}

static void append_text(struct etcd *etcd, const char *text) {
  append(etcd, text, text_of(""));
}

static void append_unless_zero(struct etcd *etcd, const char *before, struct text json) {
  if (!spells_zero(json))
    append(etcd, before, json);
}

/* Appends a comma, unless a list or an object has just begun. */
static void separate(struct etcd *etcd) {
  const struct bytes *out = &etcd->calls.members;
  append_text(etcd, strchr("[{", out->data[out->size - 1]) ? "" : ",");
}

static struct jscan items_of(struct text object, const char *name) {
  const struct text list = etcd_list(etcd_member(object, name));
  struct jscan json = jscan_make(list.data, list.size);
  jscan_begin_array(&json);
  return json;
}

static bool next_item(struct jscan *json, struct text *item) {
  return jscan_next_element(json) && jscan_skip(json, item);
}

static bool has_type(struct text object, const char *type) {
  return text_equal(without_quotes(etcd_member(object, "Type")), text_of(type));
}

static struct text member_or(struct text object, const char *name, const char *otherwise) {
  const struct text json = etcd_member(object, name);
  return json.data ? json : text_of(otherwise);
}

/* ---- Requests ---- */

static void append_get(struct etcd *etcd, struct text range) {
  append(etcd, "\"get\":", member_or(range, "Start", "\"\""));
  append_unless_zero(etcd, ",\"end\":", etcd_member(range, "End"));
  append_unless_zero(etcd, ",\"limit\":", etcd_member(range, "Limit"));
  if (etcd_number(etcd_member(range, "Revision")) > 0)
    append(etcd, ",\"revision\":", etcd_member(range, "Revision"));
}

static void append_step(struct etcd *etcd, struct text step) {
  const struct text put = etcd_member(step, "Put");
  if (has_type(step, "put-operation")) {
    append(etcd, "\"put\":", etcd_member(put, "Key"));
    append(etcd, ",\"value\":", etcd_value(etcd, put));
    append_unless_zero(etcd, ",\"lease\":", etcd_member(put, "LeaseID"));
  } else if (has_type(step, "delete-operation")) {
    append(etcd, "\"delete\":", etcd_member(etcd_member(step, "Delete"), "Key"));
  } else if (has_type(step, "range-operation")) {
    append_get(etcd, etcd_member(step, "Range"));
  }
}

static void append_condition(struct etcd *etcd, struct text condition) {
  const struct text version = etcd_member(condition, "ExpectedVersion");
  append(etcd, "\"key\":", etcd_member(condition, "Key"));
  if (etcd_number(version) > 0)
    append(etcd, ",\"version\":", version);
  else
    append(etcd, ",\"mod_revision\":", member_or(condition, "ExpectedRevision", "0"));
}

/* Appends a member that is a list of objects, unless the list is empty. */
static void append_objects(struct etcd *etcd, const char *name, struct jscan items,
                           void (*append_members)(struct etcd *etcd, struct text item)) {
  size_t count = 0;
  for (struct text item; next_item(&items, &item); count++) {
    separate(etcd);
    if (count == 0)
      bytes_append_format(&etcd->calls.members, "\"%s\":[", name);
    append_text(etcd, "{");
    append_members(etcd, item);
    append_text(etcd, "}");
  }
  append_text(etcd, count > 0 ? "]" : "");
}

/* Returns false for a request that the model does not have, such as a defragmentation. */
static bool append_request(struct etcd *etcd, const struct etcd_record *record) {
  static const struct {
    const char *theirs, *argument, *ours;
  } simple[] = {{"LeaseGrant", "LeaseID", "grant"},
                {"LeaseRevoke", "LeaseID", "revoke"},
                {"Compact", "Revision", "compact"}};
  const struct text range = record->request[ETCD_RANGE], txn = record->request[ETCD_TXN];
  if (range.data || txn.data) {
    bytes_append_format(&etcd->calls.members, ",\"f\":\"%s\",\"value\":{", range.data ? "range" : "txn");
    if (range.data)
      append_get(etcd, range);
    append_objects(etcd, "if", items_of(txn, "Conditions"), append_condition);
    append_objects(etcd, "then", items_of(txn, "OperationsOnSuccess"), append_step);
    append_objects(etcd, "else", items_of(txn, "OperationsOnFailure"), append_step);
    append_text(etcd, "}");
    return true;
  }
  for (size_t i = 0; i < ARRAY_SIZE(simple); i++) {
    const struct text request = etcd_member(record->input, simple[i].theirs);
    if (request.data) {
      bytes_append_format(&etcd->calls.members, ",\"f\":\"%s\"", simple[i].ours);
      append(etcd, ",\"value\":", member_or(request, simple[i].argument, "0"));
      return true;
    }
  }
  return false;
}

/* ---- Responses ---- */

/* Go omits a number that is zero, so a missing one is unchecked only if the recorder never writes it. */
static void append_found(struct etcd *etcd, struct text response, bool is_keys_only) {
  struct jscan pairs = items_of(response, "KVs");
  separate(etcd);
  append(etcd, "\"count\":", etcd_member(response, "Count"));
  append_text(etcd, ",\"kvs\":[");
  for (struct text pair; next_item(&pairs, &pair);) {
    struct text value = etcd_value(etcd, pair);
    if (is_keys_only) /* A stored value of this length would be hashed, so the text matches none. */
      value = text_of(spells_zero(value) ? NULL : "\"(a value despite KeysOnly)\"");
    separate(etcd);
    append(etcd, "[", etcd_member(pair, "Key"));
    append(etcd, ",", value);
    append(etcd, ",", member_or(pair, "ModRevision", etcd->records_mod_revisions ? "0" : NULL));
    if (etcd->records_versions)
      append(etcd, ",", member_or(pair, "Version", "0"));
    append_text(etcd, "]");
  }
  append_text(etcd, "]");
}

static bool asks_for_keys_only(struct text range) {
  return etcd_is_true(etcd_member(range, "KeysOnly"));
}

/* Also appends the parts that the step cannot have, unless they are empty, so that the model refutes them. */
static void append_result(struct etcd *etcd, struct text step, struct text result) {
  struct jscan pairs = items_of(result, "KVs");
  if (has_type(step, "delete-operation") || !spells_zero(etcd_member(result, "Deleted")))
    append(etcd, "\"deleted\":", etcd_member(result, "Deleted"));
  if (has_type(step, "range-operation") || jscan_peek(&pairs) != ']' ||
      !spells_zero(etcd_member(result, "Count")))
    append_found(etcd, result, asks_for_keys_only(etcd_member(step, "Range")));
}

static void append_results(struct etcd *etcd, struct text request, struct text response) {
  const bool failed = etcd_is_true(etcd_member(response, "Failure"));
  struct jscan steps = items_of(request, failed ? "OperationsOnFailure" : "OperationsOnSuccess"),
               results = items_of(response, "Results");
  bytes_append_format(&etcd->calls.members, "%s,\"results\":[", failed ? ",\"succeeded\":false" : "");
  for (struct text step, result; next_item(&results, &result);) {
    if (!next_item(&steps, &step))
      step = (struct text){0};
    separate(etcd);
    append_text(etcd, "{");
    append_result(etcd, step, result);
    append_text(etcd, "}");
  }
  append_text(etcd, "]");
}

static void append_error(struct etcd *etcd, struct text error) {
  if (memmem(error.data, error.size, "compacted", strlen("compacted")))
    error = text_of("\"compacted\"");
  else if (memmem(error.data, error.size, "future rev", strlen("future rev")))
    error = text_of("\"future-revision\"");
  append(etcd, ",\"error\":", error);
}

static void append_response(struct etcd *etcd, const struct etcd_record *record, struct text revision) {
  const struct text *request = record->request, *response = record->response;
  const int64_t number = etcd_number(revision);
  const bool has_keys = request[ETCD_RANGE].data || request[ETCD_TXN].data;
  if (!has_keys && (etcd_member(record->input, "Compact").data ||
                    (number <= 0 && etcd_member(record->input, "LeaseGrant").data)))
    return;
  etcd->lacks_revision |= !revision.data || number < 0;
  if (number > 0 && (etcd->lowest_revision == 0 || number < etcd->lowest_revision))
    etcd->lowest_revision = number;
  append(etcd, ",\"value\":{\"revision\":", revision);
  if (request[ETCD_RANGE].data && response[ETCD_RANGE].data)
    append_found(etcd, response[ETCD_RANGE], asks_for_keys_only(request[ETCD_RANGE]));
  else if (request[ETCD_TXN].data && response[ETCD_TXN].data)
    append_results(etcd, request[ETCD_TXN], response[ETCD_TXN]);
  append_text(etcd, "}");
}

void etcd_add_whole(struct etcd *etcd, const struct etcd_record *record) {
  struct etcd_calls *calls = &etcd->calls;
  const struct text *response = record->response, range = record->request[ETCD_RANGE];
  const struct text revision =
      response[spells_zero(response[ETCD_PERSISTED_REVISION]) ? ETCD_REVISION : ETCD_PERSISTED_REVISION];
  /* Any replica may serve a serializable read. */
  if (range.data && (etcd_number(revision) == -1 || etcd_is_true(etcd_member(range, "Serializable"))))
    return;
  bytes_clear(&calls->members);
  if (!append_request(etcd, record))
    return;
  const size_t size = calls->members.size;
  struct timed_operation operation = {.call_time = time_of_integer(calls->interval.call_ns, UNIT_NS),
                                      .return_time = time_of_integer(calls->interval.return_ns, UNIT_NS),
                                      .process = record->client,
                                      .place = calls->place};
  if (calls->interval.unknown || (spells_zero(revision) && etcd_is_true(response[ETCD_PERSISTED]))) {
    operation.outcome = OUTCOME_INFO;
    etcd->unknown_count++;
    append(etcd, ",\"error\":", response[ETCD_ERROR]);
  } else if (etcd_is_given(response[ETCD_CLIENT_ERROR])) {
    operation.outcome = OUTCOME_FAIL;
    append_error(etcd, response[ETCD_CLIENT_ERROR]);
  } else {
    append_response(etcd, record, revision);
  }
  operation.invocation = text_make(calls->members.data, size);
  operation.completion = text_make(calls->members.data + size, calls->members.size - size);
  interval_add(calls->parser, &operation);
}
