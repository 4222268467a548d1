#include "histories/records/interval.h"

#include <ctype.h>

#include "histories/arena.h"
#include "histories/lines/parsed_line.h"
#include "histories/lines/put.h"

void interval_begin(struct parser *parser, enum event_order order) {
  assert(parser->history->count == 0 && order >= ORDER_OF_RECORDS);
  parser->dialect.members = parser->dialect.functions = (struct name_map){0};
  parser->times.order = order;
  parser->places = &parser->record_place;
  parser->line_number = 1;
}

static bool take_members(struct parser *parser, struct text members, struct parsed_line *line) {
  const size_t size = members.size > 0 ? members.size : 1;
  char *object = put_room(&parser->renamed, size + 2);
  memcpy(object, members.size > 0 ? members.data : ",", size);
  object[0] = '{';
  object[size] = '}';
  object[size + 1] = '\n';
  return line_take(parser, &(struct line_text){.data = object, .size = size + 1}, line);
}

int interval_add(struct parser *parser, const struct timed_operation *operation) {
  static const enum line_type types[] = {
      [OUTCOME_OK] = TYPE_OK, [OUTCOME_FAIL] = TYPE_FAIL, [OUTCOME_INFO] = TYPE_INFO};
  const struct text function = operation->function;
  struct parsed_line invocation;
  assert(parser->places == &parser->record_place);
  clear(&invocation, sizeof invocation);
  invocation.present = LINE_TIME | LINE_PROCESS | LINE_TYPE | (function.data ? LINE_F : 0);
  invocation.f = (struct jscan_string){function, function.data && memchr(function.data, '\\', function.size)};
  invocation.process = NO_PROCESS;
  invocation.node = -1;
  invocation.is_of_record = true;
  parser->record_place = operation->place;
  if (operation->process.data) {
    parser->decoder.json = jscan_make(operation->process.data, operation->process.size);
    line_read_process(parser, &invocation);
  }
  struct parsed_line completion = invocation;
  invocation.type = TYPE_INVOKE;
  invocation.time = operation->call_time;
  completion.type = types[operation->outcome];
  if (operation->outcome != OUTCOME_INFO || operation->may_be_result || operation->call_time.is_duration)
    completion.time = operation->return_time;
  if (parser->error->code == 0 && take_members(parser, operation->invocation, &invocation) &&
      operation->completion.data && take_members(parser, operation->completion, &completion) &&
      completion.state)
    completion.state->phase = PROCESS_IDLE; /* Its next record may be an earlier one. */
  if (operation->may_be_result && completion.operation)
    completion.operation->may_be_result = true;
  return parser->error->code;
}

static struct text interned(struct history *history, struct text json) {
  return spells_null(json) ? (struct text){0} : history_text(history, json.data, json.size);
}

bool interval_add_plain(struct parser *parser, const struct timed_operation *timed, struct text key,
                        struct text argument, struct text result) {
  struct history *history = parser->history;
  struct jscan json = jscan_make(timed->process.data ?: "", timed->process.size);
  int64_t process = NO_PROCESS;
  assert(timed->outcome == OUTCOME_OK);
  /* The first call settles the subject, and leaves `arguments` and `answer` with only the members of a call.
   */
  if (parser->arguments.kind != OPERATION_CALL || history->event_count >= NO_EVENT - 2 ||
      isupper((unsigned char)*timed->function.data) ||
      (timed->process.data && !jscan_signed(&json, &process)))
    return false;
  parser->arguments.function = interned(history, timed->function);
  parser->arguments.key = interned(history, key);
  parser->arguments.value = interned(history, argument);
  parser->answer.code = ANSWER_OK;
  parser->answer.value = interned(history, result);
  const uint32_t owner = 2 * (uint32_t)history->count, line = timed->place.line;
  struct operation *operation = history_add_operation(history, &parser->arguments, process, 0);
  history_end_operation(history, operation, OUTCOME_OK, &parser->answer);
  event_times_add(&parser->times, (struct timed_event){timed->call_time, owner, line});
  event_times_add(&parser->times, (struct timed_event){timed->return_time, owner + 1, line});
  census_add_line(&parser->census, history,
                  &(struct census_line){operation, true, argument.data != NULL, key, line});
  census_add_line(&parser->census, history,
                  &(struct census_line){operation, false, result.data != NULL, .number = line});
  return true;
}

int interval_add_other(struct parser *parser, struct text line, struct text_place place) {
  struct line_source source;
  lines_from_memory(&source, parser->name, line.data, line.size);
  parser->record_place = place;
  if (parser->error->code == 0)
    parser_next(parser, &source);
  lines_close(&source);
  return parser->error->code;
}
