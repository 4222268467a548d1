/* log.c: extracts operations from other text. Usually that is the log that Jepsen prints while it runs:
 *
 *   INFO  jepsen.util - 3   :invoke :write  4        an optional fifth column describes an error
 *
 * If no line has such columns, maps.c looks for EDN maps and JSON objects. Other
 * text is skipped, unless it resembles an operation. */
#include <stdio.h>
#include <string.h>

#include "histories/foreign/edn.h"
#include "histories/foreign/envelopes.h"
#include "histories/foreign/resemblance.h"
#include "histories/foreign/rows.h"
#include "histories/foreign/translation.h"

/* ---- Columns ---- */

/* The positions of an operation's columns in its line. */
struct place_in_log {
  const char *process, *type, *f, *end;
  bool prefixed; /* True if other text precedes the process */
};

static bool is_blank(char byte) {
  return byte == ' ' || byte == '\t';
}

static const char *skip_blanks(const char *at, const char *end) {
  while (at < end && is_blank(*at))
    at++;
  return at;
}

static const char *skip_word(const char *at, const char *end) {
  while (at < end && !is_blank(*at) && *at != '\r')
    at++;
  return at;
}

/* Returns the length of the type keyword at `at`, or 0. */
static size_t type_size(const char *at, const char *end) {
  static const struct text types[] = {TEXT(":invoke"), TEXT(":ok"), TEXT(":fail"), TEXT(":info")};
  for (size_t i = 0; i < ARRAY_SIZE(types); i++)
    if ((size_t)(end - at) > types[i].size && memcmp(at, types[i].data, types[i].size) == 0 &&
        is_blank(at[types[i].size]))
      return types[i].size;
  return 0;
}

/* Returns true for a number or a keyword such as :nemesis. */
static bool is_process(const char *at, const char *end) {
  if (*at == ':')
    return true;
  at += *at == '-';
  for (const char *digit = at; digit < end; digit++)
    if (*digit < '0' || *digit > '9')
      return false;
  return at < end;
}

/* Skips the line number and optional file name that `grep -n` puts before the process. Returns NULL if there
 * is none. A time of day looks similar, but does not increase on every line. */
static const char *skip_line_number(const char *at, const char *end, uint64_t *last) {
  for (const char *colon; (colon = memchr(at, ':', (size_t)(end - at))) != NULL && colon > at;
       at = colon + 1) {
    uint64_t number = 0;
    const char *digit = at;
    for (; digit < colon && *digit >= '0' && *digit <= '9' && number < UINT32_MAX; digit++)
      number = number * 10 + (uint64_t)(*digit - '0');
    if (digit == colon && number > *last && is_process(colon + 1, end)) {
      *last = number;
      return colon + 1;
    }
  }
  return NULL;
}

/* State carried over from earlier lines. */
struct log_context {
  uint64_t line_number;   /* The last line number that `grep -n` wrote */
  struct bytes functions; /* Array of struct text: the functions invoked so far */
};

static bool is_function(const struct log_context *context, struct text f) {
  const struct text *functions = (const struct text *)(const void *)context->functions.data;
  size_t i = 0;
  while (i < context->functions.size / sizeof f && !text_equal(functions[i], f))
    i++;
  return i < context->functions.size / sizeof f;
}

/* Returns true if the columns are an operation, not prose such as "node n1 answered :ok for key 3". A type
 * between tabs is always an operation. */
static bool is_operation(struct log_context *context, const struct place_in_log *place, size_t type_size) {
  const char *process_end = skip_word(place->process, place->end);
  const struct text f = text_make(place->f, (size_t)(skip_word(place->f, place->end) - place->f));
  const bool tabs = place->type[-1] == '\t' && place->type[type_size] == '\t',
             invocation = type_size == strlen(":invoke");
  if (tabs)
    return true;
  /* A map without commas has the same words: {:type :ok :f :read} */
  const struct text process = text_make(place->process, (size_t)(process_end - place->process));
  if (f.size == 0 || *f.data != ':' || has_word(" :type {:type ", process))
    return false;
  if (invocation && !is_function(context, f))
    bytes_append(&context->functions, &f, sizeof f);
  return invocation || is_process(place->process, process_end) || is_function(context, f);
}

/* Returns true if `at` is in a string of a map or an object, such as the value of an operation. */
static bool is_in_string(const char *line, const char *at) {
  bool is_inside = false;
  for (const char *byte = memchr(line, '{', (size_t)(at - line)); byte && byte < at; byte++)
    if (*byte == '\\')
      byte++;
    else
      is_inside ^= *byte == '"';
  return is_inside;
}

static bool find_columns(const char *line, const char *end, struct log_context *context,
                         struct place_in_log *found) {
  for (const char *at = line; (at = memchr(at, ':', (size_t)(end - at))) != NULL; at++) {
    const size_t size = type_size(at, end);
    if (size == 0 || at == line || !is_blank(at[-1]) || is_in_string(line, at))
      continue;
    const char *process_end = at;
    while (process_end > line && is_blank(process_end[-1]))
      process_end--;
    const char *process = process_end;
    while (process > line && !is_blank(process[-1]))
      process--;
    *found = (struct place_in_log){process, at, skip_blanks(at + size, end), end, process > line};
    /* A file name from grep may contain blanks. */
    const bool begins_line = !found->prefixed || memchr(process, '.', (size_t)(process_end - process));
    if (begins_line && process < process_end && !is_process(process, process_end)) {
      const char *after = skip_line_number(process, process_end, &context->line_number);
      found->process = after ? after : process;
    }
    if (process < process_end && is_operation(context, found, size))
      return true;
  }
  return false;
}

/* Splits the text after the function into the value and an error description. */
static void split_rest(struct text rest, bool tabs, struct text_row *row) {
  const char *end = rest.data + rest.size, *tab = tabs ? memchr(rest.data, '\t', rest.size) : NULL;
  struct bytes ignored = {0};
  struct edn edn = edn_make(rest);
  const bool taken = rest.size > 0 && edn_take(&edn, &ignored);
  const char *comment = skip_blanks(edn.at, end);
  bytes_free(&ignored);
  if (taken && comment > edn.at && comment < end && *comment == ';')
    end = edn.at;
  else if (tabs)
    edn.at = tab ? tab : end;
  else if (!taken)
    edn.at = end;
  row->cells[COLUMN_VALUE] = trim(text_make(rest.data, (size_t)(edn.at - rest.data)));
  row->cells[COLUMN_ERROR] = trim(text_make(edn.at, (size_t)(end - edn.at)));
  if (tabs && is_missing(row->cells[COLUMN_VALUE]))
    row->cells[COLUMN_VALUE] = text_of("nil");
}

/* Appends the operation. Returns an error message, or NULL on success. */
static const char *append_columns(const struct place_in_log *place, struct foreign *foreign, char *room,
                                  size_t size) {
  struct text_row row = {0};
  const char *process_end = skip_word(place->process, place->end),
             *type_end = skip_word(place->type, place->end), *f_end = skip_word(place->f, place->end),
             *rest = skip_blanks(f_end, place->end);
  const bool tabs = f_end < place->end && *f_end == '\t';
  row.cells[COLUMN_PROCESS] = text_make(place->process, (size_t)(process_end - place->process));
  row.cells[COLUMN_TYPE] = text_make(place->type, (size_t)(type_end - place->type));
  row.cells[COLUMN_F] = text_make(place->f, (size_t)(f_end - place->f));
  split_rest(text_make(rest, (size_t)(place->end - rest)), tabs, &row);
  /* A colour would become a part of the process or the value, unless it is in a string. */
  const struct text value = row.cells[COLUMN_VALUE];
  if (memchr(place->process, '\x1B', (size_t)(f_end - place->process)) ||
      (memchr(value.data, '\x1B', value.size) && !strchr("\"]}", value.data[value.size - 1])))
    return UNREADABLE_OPERATION;
  const char *problem = row_append(&row, foreign);
  const bool answers = place->type[1] == 'o' || type_end - place->type == strlen(":invoke");
  const struct text after = row.cells[COLUMN_ERROR];
  if (problem || !answers || tabs || after.size == 0)
    return problem;
  snprintf(room, size,
           "unexpected \"%.*s\" after the value; write several values as [1 2], text in quotes, "
           "and a comment after \" ;\"",
           (int)(after.size > 40 ? 40 : after.size), after.data);
  return room;
}

/* ---- A history that is printed twice ---- */

/* Until 2015, Jepsen began its report of a violation with these words. The report repeats a part of the
 * history and its possible outcomes in the same columns. */
static const char report[] = "Linearizable prefix was:";

static bool same_operation(const struct place_in_log *a, const struct place_in_log *b) {
  const size_t size = (size_t)(skip_word(a->f, a->end) - a->process);
  return size == (size_t)(skip_word(b->f, b->end) - b->process) && memcmp(a->process, b->process, size) == 0;
}

/* Returns the number of operations to use. That is `count` / 2 if the second half repeats the first without
 * the log's line prefixes, and `count` otherwise. */
static size_t count_once(const struct place_in_log *places, size_t count) {
  const size_t half = count / 2;
  for (size_t i = 0; i < half; i++)
    if (!places[i].prefixed || places[half + i].prefixed || !same_operation(&places[i], &places[half + i]))
      return count;
  return count % 2 == 0 ? half : count;
}

/* Returns the first other line that may be an operation too, or NULL. Maps and their lines do not count,
 * because Jepsen repeats operations in those of its analysis. */
static const char *find_places(const struct translation *translation, struct bytes *places) {
  struct place_in_log place;
  const char *unread = NULL;
  struct log_context context = {0};
  for (const char *line = translation->begin, *end;
       line < translation->end && !read_budget_spent(translation->budget); line = end + 1) {
    end = memchr(line, '\n', (size_t)(translation->end - line));
    if (!end)
      end = translation->end;
    const struct text text = text_make(line, (size_t)(end - line));
    if (find_columns(line, end, &context, &place))
      bytes_append(places, &place, sizeof place);
    else if (!unread && !holds(line, end, "{:") &&
             (holds(line, end, " :") ? resembles_columns(text)
                                     : resembles_operation(text, &translation->dialect->members)))
      unread = line;
  }
  bytes_free(&context.functions);
  return unread;
}

static bool has_value(const struct place_in_log *place) {
  return skip_blanks(skip_word(place->f, place->end), place->end) < place->end;
}

static int translate_places(struct translation *translation, const struct place_in_log *places, size_t count,
                            struct error *error) {
  struct bytes *lines = &translation->foreign->lines;
  const char *report_at =
      memmem(translation->begin, (size_t)(translation->end - translation->begin), report, strlen(report));
  if (report_at && places[0].process > report_at)
    return translation_defect(translation, report_at,
                              "this is a report with only a part of the history; use the test's "
                              "log, history.txt or history.edn",
                              error);
  count = count_once(places, count);
  for (size_t i = 0; i < count && !read_budget_spent(translation->budget); i++) {
    const struct place_in_log *place = &places[i];
    if (report_at && place->process > report_at && !place->prefixed)
      continue;
    const size_t size = lines->size;
    char room[200];
    const char *problem = append_columns(place, translation->foreign, room, sizeof room);
    const bool torn =
        i > 0 && place->end == translation->end && (problem || has_value(place) < has_value(place - 1));
    if (problem || torn)
      lines->size = size;
    if (torn)
      return translation_end_torn(translation, place->process, NULL, place->process, problem, error);
    if (problem)
      return translation_defect(translation, place->process, problem, error);
    translation_end_logged_line(translation, translation->begin, place->process);
  }
  return 0;
}

/* ---- Entry point ---- */

static int report_no_operations(const struct translation *translation, struct error *error) {
  const struct text all =
      trim(text_make(translation->begin, (size_t)(translation->end - translation->begin)));
  if (all.size == 0)
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "%s: this is not a history: it contains no operation, such as {\"process\": 0, \"type\": "
      "\"invoke\", \"f\": \"read\"} or 0 :invoke :read nil%s; see docs/reference/history-formats.md for the formats",
      translation->name, conversion_advice(all));
}

static int translate_operations(struct translation *translation, struct error *error) {
  struct bytes places = {0};
  const char *unread = find_places(translation, &places);
  const size_t count = places.size / sizeof(struct place_in_log);
  int result = 0;
  if (count == 0)
    result = translate_maps(translation, error);
  else if (unread)
    result = translation_defect(translation, unread, UNREADABLE_OPERATION, error);
  else
    result =
        translate_places(translation, (const struct place_in_log *)(const void *)places.data, count, error);
  bytes_free(&places);
  if (result == 0 && translation->foreign->count == 0 && !read_budget_spent(translation->budget))
    result = report_no_operations(translation, error);
  return result;
}

/* Opens any envelopes first. They may be nested, as when a container's runtime logs what a logger wrote. Each
 * layer is shorter. */
static int translate_enclosed(struct translation *translation, struct error *error) {
  struct bytes contents = {0};
  int result = envelopes_open(translation, &contents, error);
  struct translation inner = *translation;
  inner.begin = inner.counted = inner.line_start = inner.taken = (const char *)contents.data;
  inner.end = contents.size > 0 ? inner.begin + contents.size : NULL;
  if (result == 0)
    result = contents.size > 0 ? translate_log(&inner, error) : translate_operations(translation, error);
  bytes_free(&contents);
  return result;
}

int translate_log(struct translation *translation, struct error *error) {
  const struct text all = text_make(translation->begin, (size_t)(translation->end - translation->begin));
  const char *zero = memchr(all.data, '\0', all.size);
  if (zero)
    return translation_defect(translation, zero,
                              "unexpected zero byte, as a crash can leave in place of operations", error);
  if (translation->foreign->records) /* The rest after translate_record_lines() */
    return translate_maps(translation, error);
  bool is_done = false;
  int result = translate_fastlin(translation, &is_done, error);
  if (!is_done)
    result = translate_table(translation, &is_done, error);
  if (is_done)
    return result;
  return translate_enclosed(translation, error);
}
