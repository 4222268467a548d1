/* parser_defect.c: reports unparsable lines with their position. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "histories/foreign/resemblance.h"
#include "histories/lines/parser.h"

bool parser_defect(struct parser *parser, const char *format, ...) {
  char text[480];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(text, sizeof text, format, arguments);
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
  const struct text line = text_make(json->begin, (size_t)(json->end - json->begin));
  const char *advice = jscan_is_valid(line.data, line.size) ? "" : conversion_advice(line);
  if (!*advice)
    advice = parser->places ? "; see docs/reference/history-formats.md for the format of an operation"
                            : "; see histories/README.md for the line format";
  if (parser->places)
    return parser_defect(parser, "in \"%.*s\": %s%s", key_size, json->member.data ? json->member.data : "",
                         json->problem, advice);
  if (json->member.data)
    return parser_defect(parser, "column %td, in \"%.*s\": %s%s", column, key_size, json->member.data,
                         json->problem, advice);
  return parser_defect(parser, "column %td: %s%s", column, json->problem, advice);
}

bool parser_is_ours(const struct history *history) {
  return history->header.data || text_equal(history->model, text_of("fs"));
}

uint64_t parser_file_line(const struct parser *parser) {
  return parser->places ? parser->places[parser->line_number - 1].line : parser->line_number;
}
