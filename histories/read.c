/* read.c: reads a whole history file in any format. */
#include <inttypes.h>

#include "histories/arena.h"
#include "histories/declaration.h"
#include "histories/foreign/envelopes.h"
#include "histories/foreign/recognise.h"
#include "histories/lines/parser.h"
#include "histories/lines/parts.h"
#include "histories/records/records.h"

/* Minimum number of bytes that justifies another reader thread. */
#define SIZE_PER_THREAD ((uint64_t)32 << 20)

static void warn_of_torn_end(const char *name, uint64_t line, const char *what, struct history *history) {
  warnings_add(&history->warnings, warning_gap_if(false, WARNING_TORN_END),
               "%s:%" PRIu64
               ": the last %s is incomplete and was dropped: its writer was stopped in the middle",
               name, line, what);
}

/* Returns the number of reader threads. Only large file-system histories in Assay's own format are read in
 * parallel. */
static size_t choose_threads(const struct parser *parser, const struct line_source *source, size_t threads) {
  const uint64_t size = packed_file_size(source->file);
  if (parser->subject != SUBJECT_FILE_SYSTEM || !parser_is_strict(parser) || size == 0 ||
      parser->dialect.members.count + parser->dialect.functions.count > 0)
    return 1;
  if (threads > 0)
    return threads;
  const size_t processors = processor_count(), most = (size_t)(size / SIZE_PER_THREAD);
  if (most < 2)
    return 1;
  return most < processors ? most : processors;
}

static int parse_source(struct line_source *source, const struct read_options *options,
                        struct history **history, struct error *error);

/* Parses the file again from the start, with one thread. */
static int parse_again(struct line_source *source, const struct read_options *options,
                       struct history **history, struct error *error) {
  struct read_options one_thread = *options;
  one_thread.threads = 1;
  const char *path = source->name;
  lines_close(source);
  int result = lines_open(source, path, options->budget, error);
  if (result == 0)
    result = lines_look(source, error);
  return result != 0 ? result : parse_source(source, &one_thread, history, error);
}

/* `result` is that of the last line. */
static int end_parsing(struct parser *parser, int result, struct history **history, struct error *error) {
  if (result == 0)
    result = parser_conclude(parser);
  if (parser->torn)
    warn_of_torn_end(parser->name, parser->line_number, "line", parser->history);
  struct history *parsed = parser_close(parser);
  if (result == 0)
    *history = parsed;
  else
    history_free(parsed);
  if (result != 0 && result != PARTS_UNSURE && error)
    *error = *parser->error;
  return result;
}

static int parse_source(struct line_source *source, const struct read_options *options,
                        struct history **history, struct error *error) {
  struct error own = {0};
  struct parser parser;
  parser_open_as(&parser, source->name, options, &own);
  int result = parser_next(&parser, source);
  const size_t threads = result > 0 ? choose_threads(&parser, source, options->threads) : 1;
  if (threads > 1)
    result = parts_read(&parser, source, threads);
  while (result == 1)
    result = parser_next(&parser, source);
  result = end_parsing(&parser, result, history, error);
  return result == PARTS_UNSURE ? parse_again(source, options, history, error) : result;
}

/* Rejects a line that is not an operation in a history that Assay wrote. Other tools' histories may contain
 * other text. */
static int check_text(const char *name, const struct foreign *foreign, const struct history *history,
                      struct error *error) {
  if (foreign->text_line == 0 || !parser_is_ours(history))
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "%s:%" PRIu32
      ": this line is not an operation; remove it, or see histories/README.md for the line format",
      name, foreign->text_line);
}

/* Parses the lines that were translated last. */
static int parse_translation(struct parser *parser, const struct foreign *foreign,
                             struct read_budget *budget) {
  struct line_source lines;
  if (parser->times.order >= ORDER_OF_RECORDS) /* The parser has them already. */
    return parser->error->code;
  lines_from_memory(&lines, parser->name, (const char *)foreign->lines.data, foreign->lines.size);
  lines.budget = budget;
  lines.number = parser->line_number;
  parser->places = (const struct text_place *)(const void *)foreign->places.data;
  int result = 1;
  while (result == 1)
    result = parser_next(parser, &lines);
  lines_close(&lines);
  return result;
}

/* Parses as much as possible piece by piece, so that neither the file nor its translation is in memory as a
 * whole. */
static int parse_pieces(struct parser *parser, struct line_source *source, enum history_format format,
                        const struct read_options *options, struct foreign *foreign) {
  if (format == FORMAT_LOG &&
      records_recognise(lines_beginning(source), &options->dialect.members) != FORMAT_RECORDS)
    return 0;
  int result = lines_advance(source, 0, parser->error);
  while (result == 1) {
    const size_t size = foreign_translate_piece(lines_beginning(source), format, foreign);
    if (!foreign->records && (foreign->content != FORMAT_LINES || format == FORMAT_LOG)) {
      foreign_free(foreign);
      *foreign = (struct foreign){.options = options, .parser = parser};
      return 0;
    }
    if (size == 0)
      return 0;
    source->number = foreign->rest.line - 1;
    result =
        parse_translation(parser, foreign, options->budget) ?: lines_advance(source, size, parser->error);
  }
  return result;
}

static int read_foreign(struct line_source *source, enum history_format format,
                        const struct read_options *options, struct history **history, struct error *error) {
  struct error own = {0};
  struct parser parser;
  struct foreign foreign = {.options = options, .parser = &parser};
  parser_open_as(&parser, source->name, options, &own);
  int result = parse_pieces(&parser, source, format, options, &foreign) ?: lines_look_at_all(source, &own);
  if (result == 0)
    result = foreign_translate(text_make(source->at, source->left), format, &foreign);
  bytes_free(&source->buffer);
  parser.history->format = foreign.format;
  parser.history->has_torn_result = foreign.has_torn_result;
  parser.history->unordered_line = foreign.unordered_line;
  result = result ?: parse_translation(&parser, &foreign, options->budget);
  /* Any program may write a list of objects. That of elle-cli has Jepsen's indexes. */
  parser.times.has_format_unit =
      foreign.format == FORMAT_EDN || (foreign.format == FORMAT_ELLE && parser.times.has_indexes);
  result = end_parsing(&parser, result, history, error);
  if (result == 0 && (result = check_text(source->name, &foreign, *history, error)) != 0) {
    history_free(*history);
    *history = NULL;
  }
  if (result == 0)
    warnings_add_all(&(*history)->warnings, &foreign.warnings, NULL);
  if (result == 0 && foreign.torn_line != 0)
    warn_of_torn_end(source->name, foreign.torn_line, "operation", *history);
  foreign_free(&foreign);
  return result;
}

/* Reads text in any format. */
static int read_text(struct line_source *source, const struct read_options *options, struct history **history,
                     struct error *error) {
  enum history_format format = options->format;
  if (format == FORMAT_ANY || format == FORMAT_RECORDS) {
    format = recognise_format(lines_beginning(source));
    const enum history_format content =
        options->format ?: records_recognise(lines_beginning(source), &options->dialect.members);
    if (format == FORMAT_LINES && (content == FORMAT_RECORDS || content == FORMAT_ETCD))
      format = FORMAT_LOG;
  }
  /* A logger's objects may look like any JSON format. An operation that is read as it stands prevails. */
  if (format != FORMAT_EDN && format != FORMAT_LOG && envelopes_come_first(lines_beginning(source), options))
    format = FORMAT_LOG;
  if (format == FORMAT_LOG && foreign_check_beginning(source->name, lines_beginning(source), error) != 0)
    return ERR_BAD_INPUT;
  if (format != FORMAT_LINES)
    return read_foreign(source, format, options, history, error);
  const int result = parse_source(source, options, history, error);
  if (result == 0)
    (*history)->format = format;
  return result;
}

static int read_source(struct line_source *source, const struct read_options *options,
                       struct history **history, struct error *error) {
  const int status = lines_look(source, error) ?: lines_take_carriage_returns(source, error) ?: read_text(source, options, history, error);
  if (status == 0)
    declaration_apply_header(*history);
  return status;
}

static void copy_last_warning(const struct history *history, struct error *warning) {
  if (warning)
    *warning = (struct error){0};
  if (history && history->warnings.count > 0)
    error_set(warning, ERR_CORRUPT, "%s", history->warnings.all[history->warnings.count - 1]);
}

int history_read_as(const char *path, const struct read_options *options, struct history **history,
                    struct error *warning, struct error *error) {
  struct line_source source;
  int result = lines_open(&source, path, options->budget, error);
  if (result != 0)
    return result;
  struct history *read = NULL;
  result = read_source(&source, options, &read, error);
  copy_last_warning(read, warning);
  lines_close(&source);
  if (read_budget_check(options->budget, path, error) != 0) {
    history_free(read); /* It may lack operations. */
    return ERR_BUDGET;
  }
  if (result == 0)
    *history = read;
  return result;
}

int history_read(const char *path, struct history **history, struct error *warning, struct error *error) {
  return history_read_as(path, &(struct read_options){0}, history, warning, error);
}

int history_parse(const char *name, const char *data, size_t size, struct history **history,
                  struct error *warning, struct error *error) {
  struct line_source source;
  lines_from_memory(&source, name, data, size);
  const int result = read_source(&source, &(struct read_options){0}, history, error);
  copy_last_warning(result == 0 ? *history : NULL, warning);
  lines_close(&source);
  return result;
}
