/* feed.c: feeds the lines of a file to the parser. Renames their members, and accounts for the lines and
 * members that the parser does not take. */
#include <inttypes.h>

#include "histories/arena.h"
#include "histories/dialect/errors.h"
#include "histories/foreign/resemblance.h"
#include "histories/foreign/torn.h"
#include "histories/lines/parser.h"

static bool contains(const struct line_text *line, const char *word) {
  return memmem(line->data, line->size, word, strlen(word)) != NULL;
}

/* Returns true if a line that is not a JSON object is other output, and not a damaged operation. */
static bool is_text(const struct parser *parser, const struct line_text *line) {
  const struct name_map *members = &parser->dialect.members;
  if (parser->places || parser->history->header.data ||
      (parser->subject != SUBJECT_CALLS && parser->skipped_count == 0))
    return false;
  /* A crash can leave zeros in place of operations. */
  if (memchr(line->data, '\0', line->size) || resembles_operation(text_make(line->data, line->size), members))
    return false;
  return !contains(line, "\"process\"") && !contains(line, "\"type\"") && !contains(line, "\"f\"") &&
         (members->count == 0 || !contains(line, "\":"));
}

/* The function of a custom model is recognised if one of this many latest operations has it. */
#define RECENT_OPERATIONS 64u

static bool is_function(const struct parser *parser, struct text name) {
  const struct history *history = parser->history;
  for (size_t back = 1; back <= history->count && back <= RECENT_OPERATIONS; back++)
    if (text_equal(history->operations[history->count - back].arguments->function, name))
      return true;
  return function_named(name) != FUNCTION_OTHER ||
         (parser->subject == SUBJECT_UNDECIDED && name.data && operation_kind_of(name) >= 0);
}

/* Returns true if the JSON object in `parser->fields`, which the parser rejected, is a remark on the run. */
static bool is_remark(const struct parser *parser) {
  const struct fields *fields = &parser->fields;
  const struct text type = without_quotes(fields_get(fields, FIELD_TYPE)),
                    f = without_quotes(fields_get(fields, FIELD_F));
  struct text process = fields_get(fields, FIELD_PROCESS);
  for (size_t i = 0; i < fields->count; i++) {
    if (text_equal(fields->all[i].path, text_of("history")))
      return false; /* Another history begins here. */
    if (spells_null(process) && field_role_guessed(fields->all[i].path) == FIELD_PROCESS)
      process = fields->all[i].json;
  }
  if (is_nemesis(without_quotes(process)))
    return true;
  if (parser_sees_transaction(parser, f, fields_get(fields, FIELD_VALUE)))
    return false;
  if (has_word(" info ", type)) /* A write without an invocation may still have taken effect. */
    return !is_function(parser, f) || function_answers(f);
  if (is_function(parser, f))
    return spells_null(process) && type.data && !has_word(" invoke ok fail ", type);
  const bool has_value = !spells_null(fields_get(fields, FIELD_VALUE));
  if (has_word(" invoke ok fail ", type))
    return spells_null(process) && (!spells_null(f) || !has_value);
  return spells_null(process) || !spells_null(f) || !has_value;
}

static bool skip(struct parser *parser, const struct line_text *line) {
  if (parser->subject == SUBJECT_FILE_SYSTEM)
    return false;
  const bool is_object =
      fields_read(&parser->fields, text_make(line->data, line->size), &(struct name_map){0}, NAMES_OF_LINES);
  if (is_object ? parser->history->conventions.is_of_run || !is_remark(parser) : !is_text(parser, line))
    return false;
  if (is_object && !fields_are_operation(&parser->fields) &&
      fields_hold_operation(&parser->fields, &parser->dialect.members)) {
    *parser->error = (struct error){0};
    return parser_defect(parser, ENCLOSED_OPERATION);
  }
  if (parser->skipped_count++ == 0)
    parser->skipped_line = parser_file_line(parser);
  /* If the file turns out to have no operation, the error should be about a line that looks like one. */
  if (parser->skipped_count == 1 || (!parser->has_skipped_invocation && contains(line, "\"invoke\"")))
    parser->skipped_error = *parser->error;
  parser->has_skipped_invocation |= contains(line, "\"invoke\"");
  *parser->error = (struct error){0};
  return true;
}

/* Fails for a line that may be a damaged operation. */
static bool take_or_skip(struct parser *parser, struct line_text line) {
  const struct dialect *dialect = &parser->dialect;
  if (dialect->members.count + dialect->functions.count > 0 &&
      fields_read(&parser->fields, text_make(line.data, line.size), &dialect->members, NAMES_OF_LINES)) {
    const struct field *time = fields_find(&parser->fields, FIELD_TIME);
    parser->renamed_unit = time ? time->name.unit : UNIT_NONE;
    parser->times.member = time ? time->path.data : parser->times.member;
    bytes_clear(&parser->renamed);
    if (!fields_write_line(&parser->fields, dialect, &parser->renamed))
      return true;
    line = (struct line_text){.data = (const char *)parser->renamed.data, .size = parser->renamed.size};
  }
  const enum history_subject subject = parser->subject;
  const struct text model = parser->history->model;
  const size_t timed = parser->times.count;
  if (parser_take(parser, &line))
    return true;
  parser->times.count = timed;
  parser->subject = subject;
  parser->history->model = model;
  return skip(parser, &line);
}

int parser_conclude(struct parser *parser) {
  struct history *history = parser->history;
  const bool is_strict = parser->subject == SUBJECT_FILE_SYSTEM && !parser->places;
  if (parser->skipped_count > 0 && (history->count == 0 || is_strict)) {
    *parser->error = parser->skipped_error;
    return ERR_BAD_INPUT;
  }
  if (parser->skipped_count == 1)
    warnings_add(&history->warnings, WARNING_SKIPPED_LINES,
                 "%s:%" PRIu64 ": this line is not an operation and was skipped", parser->name,
                 parser->skipped_line);
  else if (parser->skipped_count > 1)
    warnings_add(&history->warnings, WARNING_SKIPPED_LINES,
                 "%s:%" PRIu64 ": this line is not an operation and was skipped, like %" PRIu64 " more",
                 parser->name, parser->skipped_line, parser->skipped_count - 1);
  enum omission omission = OMISSION_UNEXPLAINED;
  if (parser->dialect.conventions.missing_is_null)
    omission = OMISSION_NULL;
  else if (history->header.data && !parser->is_timeless)
    omission = OMISSION_LIKELY_NULL;
  for (size_t i = 0; i < parser->dialect.members.count; i++)
    parser->census.is_key_named |= field_role_named(parser->dialect.members.all[i].ours) == FIELD_KEY;
  census_conclude(&parser->census, history, parser->name, omission);
  if (parser->subject == SUBJECT_CALLS && !history->conventions.is_of_run &&
      !model_is_program(history->model))
    errors_conclude(history, &parser->dialect.errors);
  if (parser->subject == SUBJECT_FILE_SYSTEM && parser_is_strict(parser))
    return 0;
  parser->times.must_not_decrease = !parser->places && !parser->is_timeless;
  return event_times_apply(&parser->times);
}

void parser_suggest_members(struct parser *parser, struct bytes *flags) {
  const struct jscan *json = &parser->decoder.json;
  struct fields *fields = &parser->fields;
  fields_read(fields, text_make(json->begin, (size_t)(json->end - json->begin)), &(struct name_map){0},
              NAMES_OF_LINES);
  for (size_t i = 0; i < fields->count; i++) {
    struct field *field = &fields->all[i];
    enum field_role role = field_role_guessed(field->path);
    if (has_word(" invoke ok fail info ", without_quotes(field->json)))
      role = FIELD_TYPE;
    if (field->role != FIELD_OTHER || role == FIELD_OTHER || role > FIELD_VALUE ||
        !spells_null(fields_get(fields, role)))
      continue;
    field->role = role;
    bytes_append_format(flags, " --member %s=%s", shell_word(field->path.data), field_role_name(role));
  }
}

void parser_count_members(struct parser *parser, const struct line_text *text, const struct census_line *line,
                          bool has_stray_error) {
  struct jscan json = jscan_make(text->data, text->size);
  struct jscan_string key;
  struct text value;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &key) && jscan_skip(&json, &value))
    if (!is_line_member(&key) || (has_stray_error && jscan_string_is(&key, "error") && !spells_zero(value)))
      census_add_member(&parser->census, parser->history, line, key.raw, value);
}

/* ---- Whole files ---- */

/* Returns true if an unterminated line looks like the remains of a stopped writer: other lines precede it, or
 * its first member is one that a history's lines have. */
static bool is_torn_line(const struct parser *parser, const struct line_text *text) {
  struct jscan json = jscan_make(text->data, text->size);
  struct jscan_string key;
  if (parser->is_later_part || parser->history->header.data || parser->history->arena->next_index > 0)
    return true;
  if (!jscan_begin_object(&json) || !jscan_next_member(&json, &key))
    return false;
  return is_line_member(&key) || jscan_string_is(&key, "history");
}

/* A stored run has its own rule for a history that was cut short. */
static int end_torn(struct parser *parser, const struct line_text *line) {
  struct bytes closed = {0};
  parser->history->has_torn_result =
      !parser->history->conventions.is_of_run && !parser->is_later_part &&
      torn_close(text_make(line->data, line->size), &parser->dialect.members, &closed);
  const bool is_read = !parser->history->has_torn_result || !parser->dialect.takes_torn_end ||
                       take_or_skip(parser, (struct line_text){(const char *)closed.data, closed.size});
  bytes_free(&closed);
  return is_read ? 0 : ERR_BAD_INPUT;
}

int parser_next(struct parser *parser, struct line_source *source) {
  struct line_text line;
  const int result = lines_next(source, &line, parser->error);
  if (result <= 0)
    return result;
  parser->line_number = source->number;
  parser->torn = !line.finished && !jscan_is_valid(line.data, line.size);
  if (parser->torn && !is_torn_line(parser, &line)) {
    parser->torn = false;
    parser_defect(
        parser,
        "this line is incomplete and is not an operation; see docs/reference/history-formats.md for the formats");
    return ERR_BAD_INPUT;
  }
  if (parser->torn)
    return end_torn(parser, &line);
  if (line_is_blank(&line))
    return 1;
  if (parser->history->arena->next_index == 0 && !parser->history->header.data && !parser->is_later_part) {
    const int header = parser_take_header(parser, &line);
    if (header != 0)
      return header;
  }
  if (text_equal(text_make(line.data, line.size), parser->history->header)) {
    if (parser->times.order != ORDER_OF_LINES)
      return 1;
    parser_defect(
        parser,
        "another history begins here; if the file joins the logs of clients that read one clock, pass --merge-by-time");
    return ERR_BAD_INPUT;
  }
  return take_or_skip(parser, line) ? 1 : ERR_BAD_INPUT;
}
