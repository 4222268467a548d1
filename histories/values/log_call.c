#include "histories/values/log_call.h"

#include "histories/canonical.h"

#define NO_TRANSACTIONS                                                                                      \
  "this is a Kafka transaction, which the model log does not check; record one send or poll in each "        \
  "operation, or use Jepsen's own checker"

enum log_function log_function_of(const struct operation *operation) {
  static const struct {
    struct text name;
    enum log_function function;
  } names[] = {{TEXT("append"), LOG_APPEND},
               {TEXT("poll"), LOG_POLL},
               {TEXT("send"), LOG_APPEND},
               {TEXT("assign"), LOG_ASSIGN},
               {TEXT("subscribe"), LOG_SUBSCRIBE},
               {TEXT("crash"), LOG_IGNORED},
               {TEXT("debug-topic-partitions"), LOG_IGNORED}};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (text_equal(operation->arguments->function, names[i].name))
      return names[i].function;
  return LOG_UNKNOWN;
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

bool history_suggests_log(const struct history *history) {
  unsigned seen = 0;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (has_steps(operation_input(at)))
      return true;
    const enum log_function function = log_function_of(at);
    if (function == LOG_UNKNOWN)
      return false;
    seen |= 1u << function;
  }
  return (seen & ~(1u << LOG_APPEND | 1u << LOG_IGNORED)) != 0;
}

/* The largest integer is no offset, so each offset has a successor. */
static bool take_offset(struct jscan *json, int64_t *offset) {
  return jscan_signed(json, offset) && (*offset < INT64_MAX || jscan_fail(json, "the offset is too large"));
}

static bool read_offset(struct text json, int64_t *offset) {
  struct jscan scan = jscan_make(json.data, json.size);
  return json.data && take_offset(&scan, offset) && jscan_end(&scan);
}

/* Stores the up to three items of the only step, and returns their number. Returns 0 for any other value. */
static size_t split_step(struct text steps, struct text name, struct text items[3]) {
  struct text step;
  const size_t count = steps.data && jscan_items(steps, &step, 1) == 1 ? jscan_items(step, items, 3) : 0;
  return count > 0 && text_equal(without_quotes(items[0]), name) ? count : 0;
}

static const char *read_send(struct text input, struct text output, struct log_call *call) {
  static const char form[] =
      "a send must be [[\"send\", key, entry]], and return [[\"send\", key, [offset, entry]]]";
  struct text sent[3], returned[3], pair[2];
  if (split_step(input, text_of("send"), sent) != 3)
    return form;
  call->key = sent[1];
  call->value = sent[2];
  if (!output.data)
    return NULL;
  if (split_step(output, text_of("send"), returned) != 3 || !canonical_equal(sent[1], returned[1]))
    return form;
  if (text_equal(sent[2], returned[2]))
    return NULL;
  if (jscan_items(returned[2], pair, 2) != 2 || !canonical_equal(sent[2], pair[1]))
    return form;
  call->has_offset = !spells_null(pair[0]);
  return !call->has_offset || read_offset(pair[0], &call->offset) ? NULL : LOG_OFFSET_FORM;
}

static const char *read_step(const struct operation *operation, struct text output, struct log_call *call) {
  const struct text input = operation_input(operation);
  struct text items[3] = {0};
  if (call->function > LOG_POLL || jscan_items(input, items, 1) > 1)
    return NO_TRANSACTIONS;
  if (call->function == LOG_APPEND)
    return read_send(input, output, call);
  const size_t count = split_step(operation->outcome == OUTCOME_OK ? output : input, text_of("poll"), items);
  if (count == 0 || count > 2 || (count == 2 && *items[1].data != '{' && !spells_null(items[1])))
    return "a poll must be [[\"poll\"]], and return [[\"poll\", {key: [[offset, entry], …]}]]";
  call->value = count == 2 && output.data ? items[1] : (struct text){0};
  return NULL;
}

static const char *read_call(const struct operation *operation, struct log_call *call) {
  const struct text input = operation_input(operation), key = operation->arguments->key,
                    output =
                        operation->outcome == OUTCOME_OK ? operation_output(operation) : (struct text){0};
  *call = (struct log_call){.function = log_function_of(operation), .is_step = !key.data && has_steps(input)};
  if (call->is_step)
    return read_step(operation, output, call);
  if (call->function == LOG_UNKNOWN)
    return "the model log has only append, poll, assign and subscribe; --function NAME=F renames a function";
  call->key = key.data ? key : text_of("null");
  call->value = call->function == LOG_POLL ? output : input;
  if (call->function == LOG_IGNORED)
    return NULL;
  if (call->function > LOG_POLL)
    return input.data && *input.data == '[' ? NULL : "an assignment must be a list of keys";
  if (call->function == LOG_APPEND && !input.data)
    return "an append needs its entry as \"value\"";
  const struct text offset = call->function == LOG_POLL ? input : output;
  call->has_offset = !spells_null(offset);
  if (!call->has_offset || read_offset(offset, &call->offset))
    return NULL;
  return call->function == LOG_APPEND
             ? LOG_OFFSET_FORM
             : "the argument of a poll must be the integer offset at which it begins, or null";
}

const char *log_call_read(const struct operation *operation, struct log_call *call) {
  const char *problem = read_call(operation, call);
  call->has_offset &= call->function != LOG_APPEND || call->offset != -1; /* Kafka's "unknown" */
  return problem;
}

struct log_reader log_reader_make(const struct log_call *poll) {
  assert(poll->function == LOG_POLL);
  const struct text result = spells_null(poll->value) ? text_of(poll->is_step ? "{}" : "[]") : poll->value;
  struct log_reader reader = {jscan_make(result.data, result.size), poll->is_step, .key = poll->key};
  if (poll->is_step)
    jscan_begin_object(&reader.json);
  return reader;
}

bool log_next_key(struct log_reader *reader) {
  struct jscan_string name;
  if (reader->is_step ? !jscan_next_member(&reader->json, &name) : reader->is_done)
    return false;
  if (reader->is_step)
    reader->key = text_make(name.raw.data - 1, name.raw.size + (size_t)2);
  reader->is_done = true;
  return jscan_begin_array(&reader->json);
}

bool log_next_entry(struct log_reader *reader) {
  struct jscan *json = &reader->json;
  if (!jscan_next_element(json))
    return false;
  return (jscan_begin_array(json) && jscan_next_element(json) && take_offset(json, &reader->offset) &&
          jscan_next_element(json) && jscan_skip(json, &reader->value) && !jscan_next_element(json)) ||
         jscan_fail(json, LOG_ENTRIES_FORM);
}

int64_t log_end_of(struct text function, struct text result) {
  int64_t end = 0;
  if (!text_equal(function, text_of("poll")))
    return read_offset(result, &end) && end >= 0 ? end + 1 : -1;
  struct log_reader reader = log_reader_make(&(struct log_call){LOG_POLL, .value = result});
  while (log_next_key(&reader))
    while (log_next_entry(&reader)) {
      if (reader.offset < 0)
        return -1;
      end = reader.offset < end ? end : reader.offset + 1;
    }
  return reader.json.problem ? -1 : end;
}
