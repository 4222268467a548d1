/* matching.c: matches a line to its process and its operation. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/arena.h"
#include "histories/lines/parsed_line.h"
#include "histories/transaction.h"
#include "histories/values/log_call.h"

/* Formats the line's process for a message. */
static const char *process_text(const struct parsed_line *line, char *room, size_t size) {
  if (line->name.data)
    snprintf(room, size, "%.*s", (int)line->name.size, line->name.data);
  else
    snprintf(room, size, "%" PRId64, line->process);
  return room;
}

static bool find_invocation(struct parser *parser, struct parsed_line *line, enum operation_kind kind) {
  const struct history *history = parser->history;
  char name[40];
  const size_t last = line->state->operation;
  /* An invocation in an earlier part is unknown here. The file is then read again by one thread, which
   * reports the error correctly. */
  const uint64_t last_index = last < history->count ? history->operations[last].invoke_index : 0;
  if (history->lacks_invocations)
    return parser_defect(parser, "the transactions before this invocation have none; record all invocations, "
                                 "and begin the file with one");
  if (line->state->phase == PROCESS_OPEN)
    return parser_defect(parser,
                         "process %s invokes while its operation of index %" PRIu64
                         " is open; a process can have only one operation at a time",
                         process_text(line, name, sizeof name), last_index);
  /* Other tools reuse the number of a client whose operation timed out, so only file systems are strict
   * here. */
  if (line->state->phase == PROCESS_ENDED && parser->subject == SUBJECT_FILE_SYSTEM)
    return parser_defect(parser,
                         "process %s invokes after its operation of index %" PRIu64
                         " ended in info; continue with a new process number",
                         process_text(line, name, sizeof name), last_index);
  if (line->state->phase == PROCESS_FOREIGN)
    line->state->was_idle = true;
  if (kind == OPERATION_CALL && parser->arguments.kind == OPERATION_CALL)
    parser->arguments.value = (struct text){0}; /* finish_invocation() sets the other members of a call. */
  else
    clear(&parser->arguments, sizeof parser->arguments);
  parser->arguments.kind = kind;
  return true;
}

bool parser_sees_transaction(const struct parser *parser, struct text function, struct text value) {
  const struct history *history = parser->history;
  if (!value.data || *value.data != '[' || parser->subject == SUBJECT_FILE_SYSTEM)
    return false;
  if (is_transaction(value) || family_of(model_traits(history->model))->has_steps)
    return true;
  if (history->count > 0)
    return operation_is_transaction(&history->operations[0]);
  return function.data ? text_equal(function, text_of(TRANSACTION_FUNCTION))
                       : text_equal(value, text_of("[]"));
}

/* Makes up the invocation of a transaction in a file that has only completions, as Elle's examples do. */
static void supply_invocation(struct parser *parser, struct parsed_line *line) {
  struct history *history = parser->history;
  struct jscan json = parser->decoder.json;
  struct text value = line->value;
  if (parser->subject != SUBJECT_CALLS || (history->count > 0 && !history->lacks_invocations) ||
      (!value.data && !jscan_skip(&json, &value)) || !parser_sees_transaction(parser, line->f.raw, value))
    return;
  const struct arguments arguments = {.kind = OPERATION_CALL,
                                      .function = decode_string(&parser->decoder, &line->f),
                                      .value = history_text(history, value.data, value.size)};
  history_add_operation(history, &arguments, line->process, 0);
  history->lacks_invocations = true;
  line->state->phase = PROCESS_OPEN;
  line->state->kind = OPERATION_CALL;
  line->state->operation = history->count - 1;
}

static bool find_completion(struct parser *parser, struct parsed_line *line, enum operation_kind kind) {
  char name[40];
  if (line->state->phase == PROCESS_FOREIGN)
    return true;
  if (line->state->phase != PROCESS_OPEN && (line->present & LINE_F))
    supply_invocation(parser, line);
  if (line->state->phase != PROCESS_OPEN)
    return parser_defect(
        parser,
        "process %s completes an operation that it has not invoked; the "
        "invocation must come first, and tac reverses a log that begins with its newest line",
        process_text(line, name, sizeof name));
  line->operation = &parser->history->operations[line->state->operation];
  clear(&parser->answer, sizeof parser->answer);
  if (!(line->present & LINE_F) || (line->state->kind == kind && kind != OPERATION_CALL))
    return true;
  const struct arguments *arguments = line->operation->arguments;
  if (arguments->kind == OPERATION_CALL &&
      text_equal(arguments->function,
                 line->f.escaped ? decode_string(&parser->decoder, &line->f) : line->f.raw))
    return true;
  if (arguments->kind == OPERATION_CALL)
    return parser_defect(parser,
                         "process %s completes %.*s, but its invocation (index %" PRIu64
                         ") is %s; both lines of an operation must have the same \"f\"",
                         process_text(line, name, sizeof name),
                         (int)(line->f.raw.size > 40 ? 40 : line->f.raw.size), line->f.raw.data,
                         line->operation->invoke_index, shortened(arguments->function.data, 40));
  return parser_defect(parser,
                       "process %s completes %s, but its invocation (index %" PRIu64
                       ") is %s; both lines of an operation must have the same \"f\"",
                       process_text(line, name, sizeof name), operation_name(kind),
                       line->operation->invoke_index, operation_name(arguments->kind));
}

/* Lowercases "f": a tool that writes INVOKE also writes READ. */
static void lower_name(struct parser *parser, struct parsed_line *line) {
  struct text name = decode_string(&parser->decoder, &line->f);
  char *lower = xmalloc(name.size + (size_t)1);
  for (size_t i = 0; i < name.size; i++)
    lower[i] = (char)tolower((unsigned char)name.data[i]);
  line->f = (struct jscan_string){.raw = history_text(parser->history, lower, name.size)};
  line->is_uppercase = false;
  free(lower);
}

bool line_find_operation(struct parser *parser, struct parsed_line *line, char value) {
  char room[32];
  if ((line->present & LINE_F) &&
      (line->is_uppercase ||
       (parser->dialect.folds_case && parser->subject != SUBJECT_FILE_SYSTEM && line->f.raw.data &&
        isupper((unsigned char)*line->f.raw.data) && function_named(line->f.raw) != FUNCTION_OTHER)))
    lower_name(parser, line);
  if (!(line->present & LINE_F)) {
    line->state = process_find(&parser->processes, line->process);
    const bool found = find_completion(parser, line, OPERATION_KINDS);
    line->present |= LINE_F; /* The invocation supplies "f". */
    return found;
  }
  int kind = OPERATION_CALL;
  if (parser->subject != SUBJECT_CALLS)
    kind = operation_kind_of(jscan_resolve(&line->f, room, sizeof room));
  if (parser->subject == SUBJECT_UNDECIDED) {
    /* The arguments of a file-system operation are always an object. Translated calls may have its name, and
     * so may exported ones, which have indexes but no header. */
    const bool may_be_call =
        has_word(" delete exists set ", line->f.raw) ||
        (value != 0 && (parser->places || (!parser->history->header.data && (line->present & LINE_INDEX))));
    const bool call = (line->present & LINE_KEY) || kind < 0 || (may_be_call && value != '{');
    parser->subject = call ? SUBJECT_CALLS : SUBJECT_FILE_SYSTEM;
    if (parser->subject == SUBJECT_CALLS)
      parser->history->model = (struct text){0};
  }
  if (parser->subject == SUBJECT_CALLS)
    kind = OPERATION_CALL;
  if (kind < 0)
    return parser_defect(
        parser,
        "unknown operation \"%.*s\"; the operations are mkdir, create, complete, delete, rename, "
        "set, add-block, commit-block, stat, list, exists, blocks, batch",
        (int)(line->f.raw.size > 40 ? 40 : line->f.raw.size), line->f.raw.data);
  line->state = process_find(&parser->processes, line->process);
  return line->type == TYPE_INVOKE ? find_invocation(parser, line, (enum operation_kind)kind)
                                   : find_completion(parser, line, (enum operation_kind)kind);
}

bool line_supply_members(struct parser *parser, struct parsed_line *line) {
  struct history *history = parser->history;
  const unsigned members = LINE_PROCESS | LINE_F;
  if ((line->present & members) == members || !(line->present & LINE_TYPE) || line->nemesis)
    return true;
  const bool is_new = line->type == TYPE_INVOKE || history->count == 0 || history->lacks_invocations,
             is_open =
                 history->count > 0 && history->operations[history->count - 1].complete_event == NO_EVENT;
  if (is_new && !parser_sees_transaction(parser, line->f.raw, line->value))
    return true;
  if (is_new && !(line->present & LINE_F)) {
    line->f = (struct jscan_string){.raw = text_of(TRANSACTION_FUNCTION)};
    line->present |= LINE_F;
  }
  if ((line->present & LINE_PROCESS) || (history->count > 0 && history->sessionless_line == 0))
    return true;
  if (is_new == is_open)
    return parser_defect(
        parser,
        "without \"process\", each invocation must be followed by its completion; record the processes");
  line->process = (int64_t)history->count - !is_new; /* Each transaction gets one of its own. */
  line->present |= LINE_PROCESS;
  history->sessionless_line = history->sessionless_line ?: (uint32_t)parser_file_line(parser);
  return true;
}

void line_take_attempt(struct parser *parser, struct parsed_line *line, struct text value) {
  struct history *history = parser->history;
  const struct text input = operation_input(line->operation);
  if (!text_equal(value, input) && log_may_be_partial(history, line->operation, value))
    line->partial = value;
  if (text_equal(value, input) ||
      (history->model.data && !family_of(model_traits(history->model))->has_steps) || !is_transaction(value))
    return;
  const struct text steps = transaction_attempted(input, history_text(history, value.data, value.size));
  if (steps.data && !text_equal(steps, input))
    history_change_arguments(history, line->state->operation)->value = steps;
  else if (!steps.data && line->type == TYPE_INFO)
    parser_defect(
        parser,
        "this info and its invocation list different appends; one of them must list all that were sent");
}
