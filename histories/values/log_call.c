#include "histories/values/log_call.h"

#include "histories/canonical.h"

#define NO_TRANSACTIONS                                                                                      \
  "this is a Kafka transaction, which the model log does not check; record only sends or only polls in "     \
  "each operation, or use Jepsen's own checker"
#define UNKNOWN_OFFSET (-1) /* As Kafka reports it */
#define SEND_FORM                                                                                            \
  "a send must be [[\"send\", key, entry], …], and return [[\"send\", key, [offset, entry]], …] with the same keys and entries, in the same order"
#define POLL_FORM "a poll must be [[\"poll\"], …], and return [[\"poll\", {key: [[offset, entry], …]}], …]"

static enum log_function function_of(struct text name) {
  static const struct {
    struct text name;
    enum log_function function;
  } names[] = {{TEXT("append"), LOG_APPEND}, {TEXT("poll"), LOG_POLL},
               {TEXT("send"), LOG_APPEND},   {TEXT("put"), LOG_APPEND},
               {TEXT("delete"), LOG_DELETE}, {TEXT("trim"), LOG_TRIM},
               {TEXT("assign"), LOG_ASSIGN}, {TEXT("subscribe"), LOG_SUBSCRIBE},
               {TEXT("crash"), LOG_IGNORED}, {TEXT("debug-topic-partitions"), LOG_IGNORED}};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (text_equal(name, names[i].name))
      return names[i].function;
  return LOG_UNKNOWN;
}

enum log_function log_function_of(const struct operation *operation) {
  return function_of(operation->arguments->function);
}

/* Returns true for a list that begins with a step of Jepsen's, such as ["send", …]. */
static bool has_steps(struct text json) {
  if (!json.data || *json.data != '[')
    return false;
  struct jscan scan = jscan_make(json.data, json.size);
  struct jscan_string name;
  return jscan_begin_array(&scan) && jscan_next_element(&scan) && jscan_begin_array(&scan) &&
         jscan_next_element(&scan) && jscan_take_string(&scan, &name) &&
         (jscan_string_is(&name, "send") || jscan_string_is(&name, "poll"));
}

/* A store has puts and deletes too, and a queue may have put and poll. So only a poll that has returned an
 * offset makes those a change stream. */
bool history_suggests_log(const struct history *history) {
  const struct operation *end = history->operations + history->count;
  bool has_changes = false, has_consumers = false;
  for (const struct operation *at = history->operations; at < end; at++) {
    if (has_steps(operation_input(at)))
      return true;
    const enum log_function function = log_function_of(at);
    if (function == LOG_UNKNOWN)
      return false;
    has_changes |= function == LOG_DELETE || text_equal(at->arguments->function, text_of("put"));
    has_consumers |= function == LOG_POLL || function == LOG_ASSIGN || function == LOG_SUBSCRIBE;
  }
  for (const struct operation *at = history->operations; has_changes && has_consumers && at < end; at++)
    if (log_function_of(at) == LOG_POLL && log_has_entries(operation_output(at)))
      return true;
  return has_consumers && !has_changes;
}

bool log_has_entries(struct text result) {
  return result.data && *result.data == '[' && log_end_of(text_of("poll"), result) > 0;
}

/* A recorder in Go writes 0 for the offset that it did not get. */
bool log_may_be_partial(const struct history *history, const struct operation *call, struct text value) {
  return !spells_zero(value) && log_function_of(call) <= LOG_DELETE &&
         (!history->model.data || family_of(model_traits(history->model))->has_offsets);
}

/* The largest integer is no offset, so each offset has a successor. */
static bool take_offset(struct jscan *json, int64_t *offset) {
  return jscan_signed(json, offset) && (*offset < INT64_MAX || jscan_fail(json, "the offset is too large"));
}

static bool read_offset(struct text json, int64_t *offset) {
  struct jscan scan = jscan_make(json.data, json.size);
  return json.data && take_offset(&scan, offset) && jscan_end(&scan);
}

/* ---- Jepsen's form ---- */

struct step {
  struct text items[3]; /* The first is its name, without quotes. */
  size_t count;         /* 0 if it is no list */
};

/* Begins a list of steps, which may be absent. */
static struct jscan steps_of(struct text list) {
  struct jscan steps = list.data ? jscan_make(list.data, list.size) : jscan_make("[]", 2);
  jscan_begin_array(&steps);
  return steps;
}

/* Reads the step at which jscan_next_element() has arrived. */
static struct step take_step(struct jscan *steps) {
  struct step step = {0};
  struct text list;
  if (jscan_skip(steps, &list))
    step.count = jscan_items(list, step.items, ARRAY_SIZE(step.items));
  if (step.count > 0)
    step.items[0] = without_quotes(step.items[0]);
  return step;
}

static bool is_named(const struct step *step, const char *name) {
  return step->count > 0 && text_equal(step->items[0], text_of(name));
}

static const char *take_sent_offset(struct log_call *call) {
  const struct step step =
      jscan_next_element(&call->returned) ? take_step(&call->returned) : (struct step){0};
  struct text pair[2];
  if (!is_named(&step, "send") || step.count != 3 || !canonical_equal(call->key, step.items[1]))
    return SEND_FORM;
  if (text_equal(call->value, step.items[2]))
    return NULL;
  if (jscan_items(step.items[2], pair, 2) != 2 || !canonical_equal(call->value, pair[1]))
    return SEND_FORM;
  if (spells_null(pair[0]))
    return NULL;
  if (!read_offset(pair[0], &call->offset))
    return LOG_OFFSET_FORM;
  call->has_offset = call->offset != UNKNOWN_OFFSET;
  return NULL;
}

const char *log_call_next(struct log_call *call) {
  assert(call->has_more);
  const struct step step = take_step(&call->sent);
  call->has_more = jscan_next_element(&call->sent);
  call->has_offset = false;
  if (!is_named(&step, "send") || step.count != 3)
    return is_named(&step, "poll") ? NO_TRANSACTIONS : SEND_FORM;
  call->key = step.items[1];
  call->value = step.items[2];
  if (!call->returned.begin)
    return NULL;
  const char *problem = take_sent_offset(call);
  if (!problem && !call->has_more && jscan_next_element(&call->returned))
    problem = SEND_FORM;
  if (problem)
    call->returned = (struct jscan){0};
  return call->is_lenient ? NULL : problem;
}

/* Sets `has_results` if some step has one. */
static const char *check_polls(struct text list, bool *has_results) {
  struct jscan steps = steps_of(list);
  size_t count = 0;
  for (; jscan_next_element(&steps); count++) {
    const struct step step = take_step(&steps);
    if (!is_named(&step, "poll") || step.count > 2)
      return is_named(&step, "send") ? NO_TRANSACTIONS : POLL_FORM;
    if (step.count == 2 && *step.items[1].data != '{' && !spells_null(step.items[1]))
      return POLL_FORM;
    *has_results |= step.count == 2;
  }
  return count > 0 ? NULL : POLL_FORM;
}

static const char *read_steps(struct text input, struct text output, struct log_call *call) {
  if (call->function == LOG_APPEND) {
    call->sent = steps_of(input);
    call->returned = output.data ? steps_of(output) : (struct jscan){0};
    call->has_more = jscan_next_element(&call->sent);
    return log_call_next(call);
  }
  if (call->function != LOG_POLL)
    return NO_TRANSACTIONS;
  bool has_results = false;
  const char *of_input = check_polls(input, &(bool){false}), *of_output = check_polls(output, &has_results);
  call->value = has_results && !of_output ? output : (struct text){0};
  return of_input ?: call->is_lenient ? NULL : of_output;
}

/* ---- Assay's form ---- */

static const char *read_change(struct text input, struct text output, struct log_call *call) {
  call->value = call->function == LOG_DELETE ? text_of("null") : input;
  call->is_idle = call->function == LOG_DELETE && !call->is_lenient && spells_null(output);
  if (!call->value.data)
    return "an append needs its entry as \"value\"";
  if (spells_null(output))
    return NULL;
  if (!read_offset(output, &call->offset))
    return call->is_lenient ? NULL : call->function == LOG_DELETE ? LOG_CHANGE_FORM : LOG_OFFSET_FORM;
  call->has_offset = call->offset != UNKNOWN_OFFSET;
  return NULL;
}

static const char *read_plain(struct text input, struct text output, struct log_call *call) {
  switch (call->function) {
  case LOG_APPEND:
  case LOG_DELETE:
    return read_change(input, output, call);
  case LOG_POLL:
    call->value = output;
    call->has_offset = !spells_null(input);
    return !call->has_offset || read_offset(input, &call->offset)
               ? NULL
               : "the argument of a poll must be the integer offset at which it begins, or null";
  case LOG_TRIM:
    call->has_offset = read_offset(input, &call->offset);
    return call->has_offset
               ? NULL
               : "the argument of a trim must be the first offset that has to remain, as in \"key\": \"k\", \"value\": 4";
  case LOG_ASSIGN:
  case LOG_SUBSCRIBE:
    call->value = input;
    return input.data && *input.data == '[' ? NULL : "an assignment must be a list of keys";
  case LOG_IGNORED:
    return NULL;
  case LOG_UNKNOWN:
    break;
  }
  return "the model log has only append, put, delete, poll, trim, assign and subscribe; --function NAME=F "
         "renames a function";
}

static bool is_well_formed(const struct log_call *poll) {
  struct log_reader reader = log_reader_make(poll);
  while (log_next_key(&reader))
    while (log_next_entry(&reader))
      continue;
  return !reader.json.problem;
}

const char *log_call_read(const struct operation *operation, struct log_call *call) {
  const bool is_ok = operation->outcome == OUTCOME_OK;
  const struct text input = operation_input(operation), key = operation->arguments->key,
                    output = is_ok ? operation_output(operation) : operation_partial(operation);
  *call = (struct log_call){
      .function = log_function_of(operation), .is_step = !key.data && has_steps(input), .is_lenient = !is_ok};
  if (!call->is_step)
    call->key = key.data ? key : text_of("null");
  const char *problem = call->is_step ? read_steps(input, output, call) : read_plain(input, output, call);
  if (!is_ok && call->function == LOG_POLL && call->value.data && !is_well_formed(call))
    call->value = (struct text){0};
  return problem;
}

/* ---- The entries of a poll ---- */

struct log_reader log_reader_make(const struct log_call *poll) {
  assert(poll->function == LOG_POLL);
  const struct text list = poll->value.data ? poll->value : text_of("[]");
  return (struct log_reader){poll->is_step ? steps_of(list) : jscan_make(list.data, list.size), poll->is_step,
                             .key = poll->key};
}

/* Moves to the next member of any step's result. check_polls() has accepted the steps. */
static bool next_member(struct log_reader *reader, struct jscan_string *name) {
  struct jscan *json = &reader->json;
  while (!json->problem) {
    if (reader->is_in_step && jscan_next_member(json, name))
      return true;
    if (reader->is_in_step)
      jscan_next_element(json); /* The end of the step */
    reader->is_in_step = false;
    if (json->problem || !jscan_next_element(json))
      return false;
    const bool has_result = jscan_begin_array(json) && jscan_next_element(json) && jscan_skip(json, NULL) &&
                            jscan_next_element(json);
    if (has_result && jscan_null(json))
      jscan_next_element(json);
    else if (has_result)
      reader->is_in_step = jscan_begin_object(json);
  }
  return false;
}

static bool take_trimmed(struct log_reader *reader) {
  struct jscan *json = &reader->json;
  struct jscan_string name;
  reader->is_trimmed = jscan_begin_object(json) && jscan_next_member(json, &name) &&
                       jscan_string_is(&name, "trimmed") && take_offset(json, &reader->first) &&
                       !jscan_next_member(json, &name);
  return reader->is_trimmed || jscan_fail(json, LOG_ENTRIES_FORM);
}

bool log_next_key(struct log_reader *reader) {
  struct jscan_string name;
  if (reader->is_step ? !next_member(reader, &name) : reader->keys > 0)
    return false;
  if (reader->is_step)
    reader->key = text_make(name.raw.data - 1, name.raw.size + (size_t)2);
  reader->keys++;
  reader->is_trimmed = reader->is_in_list = false;
  if (jscan_null(&reader->json)) /* Go writes that for an empty list. */
    return true;
  if (jscan_peek(&reader->json) == '{')
    return take_trimmed(reader);
  reader->is_in_list = jscan_begin_array(&reader->json);
  return reader->is_in_list;
}

bool log_next_entry(struct log_reader *reader) {
  struct jscan *json = &reader->json;
  reader->is_in_list = reader->is_in_list && jscan_next_element(json);
  if (!reader->is_in_list)
    return false;
  return (jscan_begin_array(json) && jscan_next_element(json) && take_offset(json, &reader->offset) &&
          jscan_next_element(json) && jscan_skip(json, &reader->value) && !jscan_next_element(json)) ||
         jscan_fail(json, LOG_ENTRIES_FORM);
}

int64_t log_end_of(struct text name, struct text result) {
  const enum log_function function = function_of(name);
  int64_t end = 0;
  if (function == LOG_TRIM || (function == LOG_DELETE && spells_null(result)))
    return 0;
  if (function != LOG_POLL)
    return read_offset(result, &end) && end >= 0 ? end + 1 : -1;
  struct log_reader reader = log_reader_make(&(struct log_call){LOG_POLL, .value = result});
  if (log_next_key(&reader) && reader.is_trimmed)
    end = reader.first;
  while (end >= 0 && log_next_entry(&reader))
    end = reader.offset < 0 ? -1 : reader.offset < end ? end : reader.offset + 1;
  return reader.json.problem || end < 0 ? -1 : end;
}
