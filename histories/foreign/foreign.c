#include "histories/foreign/foreign.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "histories/foreign/edn.h"
#include "histories/foreign/etcd/etcd.h"
#include "histories/foreign/resemblance.h"
#include "histories/foreign/translation.h"
#include "histories/lines/parser.h"
#include "histories/records/records.h"

static const char *const names[FORMATS] = {
    [FORMAT_ANY] = "any", [FORMAT_LINES] = "lines", [FORMAT_EDN] = "edn",         [FORMAT_ELLE] = "elle",
    [FORMAT_LOG] = "log", [FORMAT_ETCD] = "etcd",   [FORMAT_RECORDS] = "records",
};

int format_parse(const char *name, enum history_format *format, struct error *error) {
  for (int i = 0; i < FORMATS; i++)
    if (strcmp(names[i], name) == 0) {
      *format = (enum history_format)i;
      return 0;
    }
  return error_set(error, ERR_BAD_INPUT,
                   "unknown format '%s'; the formats are lines, edn, elle, log, etcd, records", name);
}

/* ---- Jepsen's EDN: maps, or vectors of them ---- */

/* Reads an operation in Knossos's old vector form, such as [0 :invoke :write 4]. */
static bool take_vector(struct edn *edn, struct foreign *foreign) {
  struct bytes *lines = &foreign->lines;
  static const char *const members[] = {"{\"process\":", ",\"type\":", ",\"f\":", ",\"value\":"};
  edn->at++;
  for (size_t i = 0; i < ARRAY_SIZE(members) && edn_peek(edn) != ']'; i++) {
    bytes_append(lines, members[i], strlen(members[i]));
    if (!foreign_take_edn(foreign, edn))
      return false;
  }
  const char next = edn_peek(edn);
  if (next != ']' && !edn->problem) {
    edn->problem =
        next ? "an operation in a vector must be [process type f value]; write several values as one "
               "list, [1 2]"
             : "unterminated vector";
    edn->ended = !next;
  }
  bytes_append_u8(lines, '}');
  edn->at += next == ']';
  return next == ']';
}

static void end_operation(struct translation *translation, const char *start, const char *end,
                          bool is_in_vector) {
  translation_end_line(translation, start);
  translation->taken = end;
  translation->foreign->is_in_vector = is_in_vector;
}

static int translate_edn(struct translation *translation, struct error *error) {
  struct edn edn = edn_make(text_make(translation->begin, (size_t)(translation->end - translation->begin)));
  struct bytes *lines = &translation->foreign->lines;
  const char *start = edn.at;
  bool inside = translation->foreign->is_in_vector;
  for (char next; !read_budget_spent(translation->budget) && (next = edn_peek(&edn)) != '\0';) {
    const size_t size = lines->size;
    start = edn.at;
    if (next == '[' && edn_is_operation(edn)) {
      if (!take_vector(&edn, translation->foreign)) {
        lines->size = size;
        break;
      }
      end_operation(translation, start, edn.at, inside);
    } else if (next == (inside ? ']' : '[') || next == (inside ? ')' : '(')) {
      inside = !inside;
      edn.at++;
    } else if (next != '{') {
      return translation_defect(translation, start,
                                "an operation must be a map, {:process 0, :type :invoke, …}", error);
    } else if (foreign_take_edn(translation->foreign, &edn)) {
      end_operation(translation, start, edn.at, inside);
    } else {
      lines->size = size;
      break;
    }
  }
  if (read_budget_check(translation->budget, translation->name, error) != 0)
    return ERR_BUDGET;
  if (!edn.problem && edn.at < edn.end)
    edn.problem = "unexpected zero byte";
  if (!edn.problem && inside) {
    edn.problem = "unterminated vector of operations";
    edn.ended = true;
  }
  const char *word =
      memmem(translation->begin, (size_t)(translation->end - translation->begin), ":process", 8) ? ":process"
                                                                                                 : ":type";
  if (edn.ended)
    return translation_end_torn(translation, start, word, edn.at, edn.problem, error);
  return edn.problem ? translation_defect(translation, edn.at, edn.problem, error) : 0;
}

/* ---- JSON objects, which may span several lines ---- */

/* Translates a sequence of JSON objects. `word` occurs once in each operation. */
static int translate_objects(struct translation *translation, const char *word, struct error *error) {
  static const char *const separators = " \t\r\n,[]";
  for (const char *at = translation->begin;
       at < translation->end && !read_budget_spent(translation->budget);) {
    if (strchr(separators, *at) && *at != '\0') {
      at++;
      continue;
    }
    if (*at != '{')
      return translation_defect(translation, at,
                                "an operation must be an object, {\"process\": 0, \"type\": \"invoke\", …}",
                                error);
    const char *end = translation_take_object(at, translation->end, &translation->foreign->lines);
    if (!end) {
      translation->foreign->lines.size = translation->foreign->line_start;
      return translation_end_torn(translation, at, word, at, "unterminated object", error);
    }
    end_operation(translation, at, end, false);
    at = end;
  }
  return 0;
}

/* ---- Entry point ---- */

/* Strips trailing zeros, which a machine crash may leave after the last write, and the end-of-file byte of
 * DOS. */
static struct text cut_padding(struct text content) {
  while (content.size > 0 &&
         (content.data[content.size - 1] == '\0' || content.data[content.size - 1] == '\x1A'))
    content.size--;
  return content;
}

int foreign_check_beginning(const char *name, struct text beginning, struct error *error) {
  const struct text content = cut_padding(beginning);
  const char *zero = content.size > 0 ? memchr(content.data, '\0', content.size) : beginning.data;
  if (beginning.size == 0 || !zero || memchr(beginning.data, '\n', (size_t)(zero - beginning.data)))
    return 0;
  return error_set(error, ERR_BAD_INPUT, "%s: the first line has zero bytes%s", name,
                   conversion_advice(beginning));
}

static struct translation begin_translation(struct text content, struct foreign *foreign) {
  bytes_clear(&foreign->lines);
  foreign->line_start = 0;
  if (foreign->options->format == FORMAT_ETCD || foreign->options->format == FORMAT_RECORDS)
    foreign->content = foreign->options->format;
  return (struct translation){.name = foreign->parser->name,
                              .dialect = &foreign->options->dialect,
                              .begin = content.data,
                              .end = content.data + content.size,
                              .counted = content.data,
                              .line_start = content.data,
                              .line = foreign->rest.line ?: 1,
                              .foreign = foreign,
                              .first_column = foreign->rest.line ? foreign->rest.column - 1 : 0,
                              .taken = content.data};
}

size_t foreign_translate_piece(struct text content, enum history_format format, struct foreign *foreign) {
  /* The last operation always goes to the rest, which decides whether the file has a torn end. */
  const char *end = memrchr(content.data, '{', content.size);
  content.size = end ? (uint32_t)(end - content.data) : 0;
  struct translation translation = begin_translation(content, foreign);
  struct dialect dialect = *translation.dialect;
  dialect.takes_torn_end = false; /* The end of a piece is not that of the file. */
  translation.dialect = &dialect;
  struct error ignored;
  if (format == FORMAT_EDN)
    translate_edn(&translation, &ignored);
  else if (format == FORMAT_LOG)
    translate_record_lines(&translation);
  else
    translate_objects(&translation, "\"type\"", &ignored);
  foreign->torn_line = 0;
  foreign->has_torn_result = false;
  /* An error may have counted lines beyond the last operation. */
  if (translation.counted > translation.taken) {
    translation.counted = translation.line_start = content.data;
    translation.line = foreign->rest.line ?: 1;
  }
  if (translation.taken > content.data)
    foreign->rest = translation_place(&translation, translation.taken);
  return (size_t)(translation.taken - content.data);
}

int foreign_translate(struct text content, enum history_format format, struct foreign *foreign) {
  struct read_budget *budget = foreign->options->budget;
  struct error *error = foreign->parser->error;
  foreign->format = format;
  content = cut_padding(content);
  struct translation translation = begin_translation(content, foreign);
  translation.budget = budget;
  int result = 0;
  if (content.size == 0 || read_budget_spent(budget))
    result = 0;
  else if (format == FORMAT_EDN)
    result = translate_edn(&translation, error);
  else if (format == FORMAT_LOG)
    result = translate_log(&translation, error);
  else
    result = translate_objects(&translation, format == FORMAT_ETCD ? "\"Input\"" : "\"type\"", error);
  if (result != 0 || error->code != 0)
    return result ?: error->code;
  if (foreign->content == FORMAT_ETCD || foreign->content == FORMAT_RECORDS)
    foreign->format = foreign->content;
  else if (format == FORMAT_ETCD) /* Only the name of a member suggested it. */
    foreign->format = FORMAT_ELLE;
  if (foreign->content == FORMAT_ETCD)
    return etcd_translate(translation.name, foreign->options, foreign, error);
  return foreign->records ? records_finish(foreign->records, foreign) : 0;
}

bool foreign_take_edn(struct foreign *foreign, struct edn *edn) {
  const bool is_taken = edn_take(edn, &foreign->lines);
  foreign->sets |= is_taken ? edn->sets : 0;
  return is_taken;
}

void foreign_take_line(struct foreign *foreign, struct text_place place) {
  struct bytes *lines = &foreign->lines;
  bytes_append(&foreign->places, &place, sizeof place);
  foreign->count++;
  if (foreign->content == FORMAT_ANY)
    foreign->content = records_recognise_line(
        text_make(lines->data + foreign->line_start, lines->size - foreign->line_start - 1),
        &foreign->options->dialect.members, &foreign->fields);
  if (foreign->content == FORMAT_RECORDS) {
    const struct text_place *places = (const struct text_place *)(const void *)foreign->places.data;
    foreign->records = foreign->records ?: records_open(foreign->parser, foreign->options);
    for (size_t at = 0, size; at < lines->size; at += size + 1) {
      size = (size_t)((uint8_t *)rawmemchr(lines->data + at, '\n') - (lines->data + at));
      records_add(foreign->records, text_make(lines->data + at, size), *places++);
    }
    lines->size = foreign->places.size = 0;
  }
  foreign->line_start = lines->size;
}

int foreign_defect(const char *name, struct text_place place, struct error *error, const char *format, ...) {
  char problem[480];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(problem, sizeof problem, format, arguments);
  va_end(arguments);
  return error_set(error, ERR_BAD_INPUT,
                   "%s:%" PRIu32 ":%" PRIu32 ": %s; see docs/reference/history-formats.md for the formats",
                   name, place.line, place.column, problem);
}

void foreign_free(struct foreign *foreign) {
  warnings_free(&foreign->warnings);
  records_close(foreign->records);
  fields_free(&foreign->fields);
  bytes_free(&foreign->lines);
  bytes_free(&foreign->places);
}
