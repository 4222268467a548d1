/* fastlin.c: reads the text files of the checkers fastlin and fptlin. A first line such as "# queue" names
 * the object, and each further line is an operation:
 *
 *   enq 5 1 2        fastlin: method, value, call time, return time
 *   0 1 2 ENQ 5      fptlin: process, call time, return time, method, values */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/foreign/rows.h"
#include "histories/foreign/translation.h"
#include "histories/records/interval.h"

#define NUMBERS_MAX 5u
#define EMPTY_VALUE (-1)

struct fastlin_row {
  struct text method;
  bool has_process;
  int64_t process, call_time, return_time, values[2];
  size_t value_count;
};

/* Returns the next line that is not blank, or an empty text at the end. */
static struct text next_line(const char **at, const char *end) {
  struct text line = text_of("");
  while (line.size == 0 && *at < end) {
    const char *newline = memchr(*at, '\n', (size_t)(end - *at));
    line = trim(text_make(*at, (size_t)((newline ? newline : end) - *at)));
    *at = newline ? newline + 1 : end;
  }
  return line;
}

static bool parse_integer(struct text word, int64_t *number) {
  char copy[24] = "", *end;
  if (word.size >= sizeof copy)
    return false;
  memcpy(copy, word.data, word.size);
  errno = 0;
  *number = strtoll(copy, &end, 10);
  return errno == 0 && end == copy + word.size;
}

static bool parse_row(struct text line, struct fastlin_row *row) {
  int64_t numbers[NUMBERS_MAX + 1] = {0};
  size_t count = 0, before_method = 0;
  struct text method = {0};
  while (line.size > 0 && count <= NUMBERS_MAX) {
    size_t size = 0;
    while (size < line.size && line.data[size] != ' ' && line.data[size] != '\t')
      size++;
    if (parse_integer(text_make(line.data, size), &numbers[count])) {
      count++;
    } else if (method.data) {
      return false;
    } else {
      method = text_make(line.data, size);
      before_method = count;
    }
    line = trim(text_make(line.data + size, line.size - size));
  }
  if (method.data && before_method == 0 && count == 3)
    *row = (struct fastlin_row){method, false, 0, numbers[1], numbers[2], {numbers[0]}, 1};
  else if (before_method == 3 && count > 3 && count <= NUMBERS_MAX)
    *row = (struct fastlin_row){method,   true, numbers[0], numbers[1], numbers[2], {numbers[3], numbers[4]},
                                count - 3};
  else
    return false;
  return true;
}

static const struct fastlin_method {
  const char *names, *function;
} methods[] = {
    {" enq enqueue ", "enqueue"},
    {" deq dequeue ", "dequeue"},
    {" push ", "push"},
    {" pop ", "pop"},
    {" insert add ", "add"},
    {" remove ", "remove"},
    {" contains contains_true contains_false ", "contains"},
    {" read_modify_write ", "cas"},
};

static enum known_function function_of(struct text method) {
  for (size_t i = 0; i < ARRAY_SIZE(methods); i++)
    if (has_word(methods[i].names, method))
      return function_named(text_of(methods[i].function));
  return function_named(method);
}

static int add_row(struct parser *parser, const struct fastlin_row *row, enum known_function function,
                   struct text_place place) {
  const struct function_form *form = &function_forms[function];
  char process[24], value[48], invocation[96], completion[64];
  snprintf(process, sizeof process, "%" PRId64, row->process);
  if (function == FUNCTION_CAS)
    snprintf(value, sizeof value, "[%" PRId64 ",%" PRId64 "]", row->values[0], row->values[1]);
  else
    snprintf(value, sizeof value, "%" PRId64, row->values[0]);
  const char *result = "null";
  if (form->result == RESULT_VALUE && row->values[0] != EMPTY_VALUE)
    result = value;
  else if (has_word(" add remove contains ", form->name))
    result = has_word(" contains_false ", row->method) || (row->value_count == 2 && row->values[1] == 0)
                 ? "false"
                 : "true";
  snprintf(invocation, sizeof invocation, ",\"f\":\"%s\",\"value\":%s", form->name.data,
           form->takes_value ? value : "null");
  snprintf(completion, sizeof completion, ",\"value\":%s", result);
  return interval_add(parser,
                      &(struct timed_operation){.call_time = time_of_integer(row->call_time, UNIT_NONE),
                                                .return_time = time_of_integer(row->return_time, UNIT_NONE),
                                                .process = text_of(row->has_process ? process : NULL),
                                                .invocation = text_of(invocation),
                                                .completion = text_of(completion),
                                                .outcome = OUTCOME_OK,
                                                .place = place});
}

static int add_line(struct translation *translation, struct text line, struct error *error) {
  const struct text_place place = translation_place(translation, line.data);
  struct fastlin_row row;
  if (!parse_row(line, &row))
    return foreign_defect(
        translation->name, place, error,
        "an operation must be METHOD VALUE CALL RETURN, or PROCESS CALL RETURN METHOD VALUE…, with integers");
  if (row.return_time < row.call_time)
    return foreign_defect(translation->name, place, error, "the operation returns before it is called");
  const struct text renamed = name_map_find(&translation->dialect->functions, row.method);
  if (text_equal(renamed, text_of(NAME_IGNORED)))
    return 0;
  const enum known_function function = function_of(renamed.data ? renamed : row.method);
  if (function == FUNCTION_OTHER)
    return foreign_defect(
        translation->name, place, error,
        "no model has the function \"%s\"; if it changes nothing, --function %s=" NAME_IGNORED
        " checks the other operations",
        excerpt_of(row.method).text, shell_word(excerpt_of(row.method).text));
  if (row.value_count < 2 && (function == FUNCTION_CAS || has_word(" contains ", row.method)))
    return foreign_defect(translation->name, place, error, "this method needs two values");
  return add_row(translation->foreign->parser, &row, function, place);
}

static const char *header_for(struct text object) {
  static const char *const headers[][2] = {
      {" queue ", "{\"history\":1,\"model\":\"queue\"}"},
      {" stack ", "{\"history\":1,\"model\":\"stack\"}"},
      {" set ", "{\"history\":1,\"model\":\"set\",\"returns\":{\"add\":\"changed\",\"remove\":\"changed\"}}"},
      {" rmw ", "{\"history\":1,\"model\":\"cas-register\",\"initial\":0}"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(headers); i++)
    if (has_word(headers[i][0], object))
      return headers[i][1];
  return NULL;
}

int translate_fastlin(struct translation *translation, bool *is_fastlin, struct error *error) {
  const char *at = translation->begin;
  const struct text title = next_line(&at, translation->end);
  struct text line = next_line(&at, translation->end);
  while (line.size > 0 && *line.data == '#')
    line = next_line(&at, translation->end);
  struct fastlin_row first;
  *is_fastlin = title.size > 0 && *title.data == '#' && parse_row(line, &first);
  if (!*is_fastlin)
    return 0;
  const struct text object = trim(text_make(title.data + 1, title.size - (size_t)1));
  const struct text_place place = translation_place(translation, title.data);
  if (!header_for(object))
    return foreign_defect(
        translation->name, place, error,
        "no model supports a \"%s\"; the first line must be # queue, # stack, # set or # rmw",
        excerpt_of(object).text);
  struct parser *parser = translation->foreign->parser;
  translation->foreign->format = FORMAT_RECORDS;
  /* Both tools order a return before a call with the same time, except that fastlin does not for sets. */
  interval_begin(parser, first.has_process || !has_word(" set ", object) ? ORDER_OF_HALF_OPEN_RECORDS
                                                                         : ORDER_OF_RECORDS);
  int result = interval_add_other(parser, text_of(header_for(object)), place);
  for (; result == 0 && line.size > 0; line = next_line(&at, translation->end))
    if (*line.data != '#')
      result = read_budget_check(translation->budget, translation->name, error)
                   ?: add_line(translation, line, error);
  return result;
}
