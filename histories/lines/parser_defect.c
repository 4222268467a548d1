/* parser_defect.c: reports unparsable lines with their position. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "histories/lines/parser.h"

bool parser_defect(struct parser *parser, const char *format, ...) {
  char text[480];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  if (parser->places) {
    const struct text_place *place = &parser->places[parser->line_number - 1];
    error_set(parser->error, ERR_BAD_INPUT, "%s:%" PRIu32 ":%" PRIu32 ": %s", parser->name, place->line,
              place->column, text);
  } else {
    error_set(parser->error, ERR_BAD_INPUT, "%s:%" PRIu64 ": %s", parser->name, parser->line_number, text);
  }
  return jscan_fail(&parser->decoder.json, "");
}

bool parser_defect_of_json(struct parser *parser) {
  const struct jscan *json = &parser->decoder.json;
  if (parser->error->code)
    return false;
  const ptrdiff_t column = json->at - json->begin + 1;
  const int key_size = json->member.size > 40 ? 40 : (int)json->member.size;
  if (parser->places)
    return parser_defect(
        parser, "in \"%.*s\": %s; see docs/reference/history-formats.md for the format of an operation",
        key_size, json->member.data ? json->member.data : "", json->problem);
  if (json->member.data)
    return parser_defect(parser, "column %td, in \"%.*s\": %s; see histories/README.md for the line format",
                         column, key_size, json->member.data, json->problem);
  return parser_defect(parser, "column %td: %s; see histories/README.md for the line format", column,
                       json->problem);
}

bool parser_is_ours(const struct history *history) {
  return history->header.data || text_equal(history->model, text_of("fs"));
}

uint64_t parser_file_line(const struct parser *parser) {
  return parser->places ? parser->places[parser->line_number - 1].line : parser->line_number;
}
