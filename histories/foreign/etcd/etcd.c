#include "histories/foreign/etcd/etcd.h"

#include <string.h>

#include "histories/foreign/etcd/record.h"
#include "histories/jscan.h"

static int refuse(const struct etcd *etcd, const char *name, const char *problem, struct error *error) {
  return foreign_defect(name, etcd->calls.place, error, "%s", problem);
}

static bool is_request(struct text input) {
  return has_word(" range txn leaseGrant leaseRevoke defragment compact ",
                  without_quotes(etcd_member(input, "Type"))) ||
         (input.data && (memmem(input.data, input.size, "\"Txn\"", 5) || etcd_member(input, "Range").data));
}

bool etcd_is_operation(struct text object) {
  return is_request(etcd_member(object, "Input"));
}

static int read_record(struct etcd *etcd, const char *name, struct text object, struct etcd_record *record,
                       struct error *error) {
  enum { INPUT, CALL, OUTPUT, RETURN, CLIENT, MEMBERS };
  static const struct text members[] = {[INPUT] = TEXT("Input"),
                                        [CALL] = TEXT("Call"),
                                        [OUTPUT] = TEXT("Output"),
                                        [RETURN] = TEXT("Return"),
                                        [CLIENT] = TEXT("ClientId")};
  static const struct text inner[] = {[ETCD_RANGE] = TEXT("Range"),
                                      [ETCD_TXN] = TEXT("Txn"),
                                      [ETCD_ERROR] = TEXT("Error"),
                                      [ETCD_CLIENT_ERROR] = TEXT("ClientError"),
                                      [ETCD_REVISION] = TEXT("Revision"),
                                      [ETCD_PERSISTED] = TEXT("Persisted"),
                                      [ETCD_PERSISTED_REVISION] = TEXT("PersistedRevision")};
  static const char not_an_operation[] =
      "this is not an operation of etcd's robustness tests, which must have ClientId, Input (a "
      "range or a transaction), Call, Output and Return";
  struct text fields[MEMBERS], *request = record->request, *response = record->response;
  etcd_members(object, members, MEMBERS, fields);
  if (!jscan_is_valid(object.data, object.size) || !fields[INPUT].data || !fields[CALL].data)
    return refuse(etcd, name, not_an_operation, error);
  etcd_members(fields[INPUT], inner, ARRAY_SIZE(record->request), request);
  etcd_members(fields[OUTPUT], inner, ETCD_MEMBERS, response);
  if (!request[ETCD_RANGE].data && !request[ETCD_TXN].data && !is_request(fields[INPUT]))
    return refuse(etcd, name, not_an_operation, error);
  const bool unknown = etcd_is_given(response[ETCD_ERROR]) || !fields[OUTPUT].data || !fields[RETURN].data;
  etcd->calls.interval = (struct interval){etcd_number(fields[CALL]), etcd_number(fields[RETURN]), unknown};
  if (!unknown && etcd->calls.interval.return_ns < etcd->calls.interval.call_ns)
    return refuse(etcd, name, "Return is earlier than Call", error);
  record->client = fields[CLIENT];
  record->input = fields[INPUT];
  return 0;
}

static int add_all(struct etcd *etcd, void (*add)(struct etcd *etcd, const struct etcd_record *record),
                   const char *name, struct read_budget *budget, const struct foreign *foreign,
                   struct error *error) {
  const struct text_place *places = (const struct text_place *)(const void *)foreign->places.data;
  const char *at = (const char *)foreign->lines.data, *end = at + foreign->lines.size;
  int result = 0;
  for (size_t i = 0; at < end && result == 0; i++) {
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    struct etcd_record record;
    etcd->calls.place = places[i];
    result = read_budget_check(budget, name, error)
                 ?: read_record(etcd, name, text_make(at, (size_t)(newline - at)), &record, error);
    if (result == 0)
      add(etcd, &record);
    result = result ?: etcd->calls.parser->error->code;
    at = newline + 1;
  }
  return result;
}

/* Returns why the model etcd would misjudge the file, or NULL. */
static const char *find_obstacle(const struct etcd *etcd) {
  if (etcd->lacks_revision || etcd->lowest_revision == 0)
    return "responses lack their Revision, so ";
  if (etcd->lowest_revision > 2 + etcd->unknown_count)
    return "the store was not empty at the start (--model etcd --initial gives its state), so ";
  return NULL;
}

static bool mentions(const struct foreign *foreign, const char *name) {
  return foreign->lines.size > 0 && memmem(foreign->lines.data, foreign->lines.size, name, strlen(name));
}

/* Discards the calls so far. */
static void begin_calls(struct etcd *etcd, struct parser *parser, const struct read_options *options) {
  history_free(parser_close(parser));
  parser_open_as(parser, parser->name, options, parser->error);
  interval_begin(parser, ORDER_OF_RECORDS);
  etcd_calls_free(&etcd->calls);
  etcd->calls = (struct etcd_calls){.parser = parser};
}

int etcd_translate(const char *name, const struct read_options *options, struct foreign *foreign,
                   struct error *error) {
  const bool is_recent = mentions(foreign, "\"KeysOnly\":") && mentions(foreign, "\"Metadata\":");
  struct etcd etcd = {.records_mod_revisions = is_recent || mentions(foreign, "\"ModRevision\":"),
                      .records_versions = is_recent || mentions(foreign, "\"Version\":")};
  const bool is_named = model_named(text_of(options->model)) == MODEL_ETCD;
  const char *obstacle = !is_named && (options->model || options->splits_etcd) ? "" : NULL;
  begin_calls(&etcd, foreign->parser, options);
  parser_choose_model(foreign->parser, text_of(model_table[MODEL_ETCD].name));
  int result = obstacle ? 0 : add_all(&etcd, etcd_add_whole, name, options->budget, foreign, error);
  if (!obstacle && !is_named)
    obstacle = find_obstacle(&etcd);
  if (result == 0 && obstacle) {
    begin_calls(&etcd, foreign->parser, options);
    warnings_add(&foreign->warnings, WARNING_PARTIAL_CHECK, "%s: %s" ETCD_UNCHECKED, name, obstacle);
    result = add_all(&etcd, etcd_add_by_key, name, options->budget, foreign, error);
    if (result == 0)
      etcd_calls_add_absences(&etcd.calls);
  }
  bytes_free(&foreign->lines);
  etcd_calls_free(&etcd.calls);
  bytes_free(&etcd.value);
  return result;
}
