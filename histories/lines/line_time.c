/* line_time.c: finds the time of a line. A strict history is checked at once; other times are collected. */
#include <inttypes.h>

#include "histories/arena.h"
#include "histories/lines/parsed_line.h"

/* Checks that lines are sorted by time, with invocations before completions at equal times, and by index. */
static bool check_order(struct parser *parser, struct parsed_line *line) {
  struct history_arena *arena = parser->history->arena;
  const bool event = !line->nemesis, invocation = event && line->type == TYPE_INVOKE;
  const bool same_time = line->time.whole == arena->last_time_ns;
  if (line->time.whole < arena->last_time_ns)
    return parser_defect(
        parser,
        "time %" PRId64 " comes after time %" PRId64
        "; sort the lines by \"time\", or pass --merge-by-time if all clients read one clock",
        line->time.whole, arena->last_time_ns);
  if (same_time && invocation && arena->last_was_completion)
    return parser_defect(parser,
                         "an invocation comes after a completion with the same time %" PRId64
                         "; nothing shows that it happened later, so put it first",
                         line->time.whole);
  if (!(line->present & LINE_INDEX) && parser->is_later_part)
    return parser_defect(
        parser, "\"index\" is missing, and the number of earlier lines is unknown in this part of the file");
  if (!(line->present & LINE_INDEX))
    line->index = arena->next_index;
  if (line->index < arena->next_index || line->index == UINT64_MAX)
    return parser_defect(parser,
                         "index %" PRIu64 " where at least %" PRIu64
                         " is expected; number the lines in ascending order, or omit \"index\"",
                         line->index, arena->next_index);
  arena->last_was_completion = (same_time && arena->last_was_completion) || (event && !invocation);
  arena->last_time_ns = line->time.whole;
  arena->next_index = line->index + 1;
  return true;
}

/* Takes the first readable member with a name such as "timestamp", or else with one such as "start". */
static void guess_time(struct parser *parser, struct parsed_line *line) {
  const struct jscan *json = &parser->decoder.json;
  struct fields *fields = &parser->fields;
  const enum field_role roles[] = {FIELD_TIME, line->type == TYPE_INVOKE ? FIELD_CALL : FIELD_RETURN};
  fields_read(fields, text_make(json->begin, (size_t)(json->end - json->begin)), &(struct name_map){0},
              NAMES_OF_LINES);
  for (size_t i = 0; i < ARRAY_SIZE(roles); i++)
    for (const struct field *field = fields->all; field < fields->all + fields->count; field++) {
      if (field->name.guessed_role != roles[i] || spells_null(field->json) ||
          has_word(" return ", field->path))
        continue;
      const struct written_time time = time_read(field->json, field->name.unit);
      if (!time_has_value(&time) && roles[i] != FIELD_TIME)
        continue;
      line->time = time;
      line->time.is_guessed = true;
      if (time_has_value(&time)) {
        parser->times.member = field->path.data;
        return;
      }
    }
}

bool line_take_time(struct parser *parser, struct parsed_line *line, bool is_strict) {
  struct history *history = parser->history;
  struct event_times *times = &parser->times;
  if (is_strict)
    return check_order(parser, line);
  if (!time_has_value(&line->time) && line->has_unknown_members && !line->is_of_record)
    guess_time(parser, line);
  times->has_indexes |= (line->present & LINE_INDEX) != 0;
  if (!(line->present & LINE_INDEX) || line->index < history->arena->next_index || line->index == UINT64_MAX)
    line->index = history->arena->next_index;
  history->arena->next_index = line->index + 1;
  history->arena->last_time_ns = line->time.whole; /* Strict lines may follow those of a nemesis. */
  uint32_t owner = OF_NEMESIS;
  if (!line->nemesis)
    owner = (uint32_t)(line->type == TYPE_INVOKE ? 2 * history->count : 2 * line->state->operation + 1);
  event_times_add(times, (struct timed_event){line->time, owner, (uint32_t)parser_file_line(parser)});
  return true;
}
