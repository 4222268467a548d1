/* header.c: opens and closes a parser, and parses the optional header, the first line of a history. */
#include <inttypes.h>
#include <string.h>

#include "histories/arena.h"
#include "histories/lines/parser.h"

const char *const keys_names[KEYS_NONE + 1] = {[KEYS_IN_VALUES] = "in-values", [KEYS_NONE] = "none"};

int keys_parse(const char *name, enum keys *keys, struct error *error) {
  for (*keys = KEYS_IN_VALUES; *keys <= KEYS_NONE; ++*keys)
    if (strcmp(keys_names[*keys], name) == 0)
      return 0;
  *keys = KEYS_GUESSED;
  return error_set(error, ERR_BAD_INPUT, "unknown key format '%s'; expected in-values or none", name);
}

void parser_choose_model(struct parser *parser, struct text model) {
  if (!model.data)
    return;
  parser->history->model = history_copy_text(parser->history, model.data, model.size);
  parser->subject = text_equal(model, text_of("fs")) ? SUBJECT_FILE_SYSTEM : SUBJECT_CALLS;
  if (model_is_program(model)) /* It needs the exact names. */
    parser->dialect.folds_case = false;
}

static int take_returns(struct parser *parser, struct jscan *json) {
  struct jscan_string function;
  struct text meaning;
  struct error problem;
  jscan_begin_object(json);
  while (jscan_next_member(json, &function) && jscan_skip(json, &meaning))
    if (conventions_set_returns(&parser->history->conventions, function.raw, without_quotes(meaning),
                                &problem) != 0) {
      parser_defect(parser, "in \"returns\": %s", problem.message);
      return ERR_BAD_INPUT;
    }
  return 0;
}

static int take_consistency(struct parser *parser, struct text name) {
  struct consistency *consistency = &parser->history->conventions.consistency;
  struct error problem;
  if (spells_null(name) || consistency->level != CONSISTENCY_UNSPECIFIED ||
      consistency_parse("in \"consistency\"", without_quotes(name), consistency, &problem) == 0)
    return 0;
  parser_defect(parser, "%s, or override it with --consistency", problem.message);
  return ERR_BAD_INPUT;
}

static int take_retention(struct parser *parser, struct text words) {
  struct retention *retention = &parser->history->conventions.retention;
  struct error problem;
  if (spells_null(words) || retention_name(*retention).text[0] != '\0' ||
      retention_parse("\"retention\"", without_quotes(words), retention, &problem) == 0)
    return 0;
  *retention = (struct retention){0};
  /* Unless the header names a log, the member may be the recorder's own. */
  if (!family_of(model_traits(parser->history->model))->has_offsets)
    return 0;
  parser_defect(parser, "%s; or override it with --retention", problem.message);
  return ERR_BAD_INPUT;
}

/* Reads the conventions of the header that the read options have not set. */
static int take_conventions(struct parser *parser) {
  struct conventions *conventions = &parser->history->conventions;
  struct jscan json = jscan_make(parser->history->header.data, parser->history->header.size);
  struct jscan_string key;
  struct text consistency = {0}, unit = {0}, retention = {0};
  int of_run = 0, of_part = 0; /* The members that `assay run` writes to a run's history and to its parts */
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &key)) {
    of_run += has_word(" test nodes seed ", key.raw);
    of_part += has_word(" shard clients seed ", key.raw);
    if (jscan_string_is(&key, "consistency"))
      jscan_skip(&json, &consistency);
    else if (jscan_string_is(&key, "retention"))
      jscan_skip(&json, &retention);
    else if (jscan_string_is(&key, "time_unit"))
      jscan_skip(&json, &unit);
    else if (!jscan_string_is(&key, "returns") || jscan_peek(&json) != '{')
      jscan_skip(&json,
                 jscan_string_is(&key, "empty") && !conventions->empty.data ? &conventions->empty : NULL);
    else if (take_returns(parser, &json) != 0)
      return ERR_BAD_INPUT;
  }
  conventions->is_of_run |= of_run == 3 || of_part == 3;
  parser->times.given_unit = parser->times.given_unit ?: time_unit_named(without_quotes(unit));
  return take_consistency(parser, consistency) ?: take_retention(parser, retention);
}

int parser_take_header(struct parser *parser, const struct line_text *text) {
  struct jscan *json = &parser->decoder.json;
  struct jscan_string key, model = {0}, keys = {0};
  char room[64];
  uint64_t format = 0;
  bool is_header = false;
  *json = jscan_make(text->data, text->size);
  jscan_begin_object(json);
  while (jscan_next_member(json, &key))
    if (jscan_string_is(&key, "history")) {
      is_header = true;
      jscan_unsigned(json, &format);
    } else if (jscan_string_is(&key, "model"))
      jscan_take_string(json, &model);
    else if (jscan_string_is(&key, "keys") && jscan_peek(json) == '"')
      jscan_take_string(json, &keys);
    else
      jscan_skip(json, NULL);
  if (!is_header)
    return 0;
  if (jscan_end(json) && format != 1)
    parser_defect(parser,
                  "the history has format %" PRIu64 ", but this program reads format 1; use a newer version",
                  format);
  if (json->problem) {
    parser_defect_of_json(parser);
    return ERR_BAD_INPUT;
  }
  if (parser->subject == SUBJECT_UNDECIDED && model.raw.data) /* Otherwise the first operation decides. */
    parser_choose_model(parser, jscan_resolve(&model, room, sizeof room));
  char word[16] = "";
  if (parser->history->keys == KEYS_GUESSED && keys.raw.size < sizeof word) {
    memcpy(word, keys.raw.data ? keys.raw.data : "", keys.raw.size);
    /* Ignore an unknown word, which another tool may have written. */
    keys_parse(word, &parser->history->keys, NULL);
  }
  parser->history->header = history_copy_text(parser->history, text->data, text->size);
  return take_conventions(parser) ?: 1;
}

void parser_open(struct parser *parser, const char *name, const char *model, struct error *error) {
  struct history *history = history_new();
  *parser = (struct parser){.name = name, .history = history, .decoder.history = history, .error = error};
  parser->times = (struct event_times){.name = name, .history = history, .error = error};
  parser_choose_model(parser, text_of(model));
}

void parser_open_as(struct parser *parser, const char *name, const struct read_options *options,
                    struct error *error) {
  parser_open(parser, name, options->model, error);
  parser->history->keys = options->keys;
  parser->times.given_unit = options->time_unit;
  parser->times.order = options->merges_by_time ? ORDER_OF_MERGED_LINES : ORDER_OF_LINES;
  parser->dialect = options->dialect;
  struct conventions *conventions = &parser->history->conventions;
  *conventions = options->dialect.conventions;
  conventions->empty = history_copy_text(parser->history, conventions->empty.data, conventions->empty.size);
}

struct history *parser_close(struct parser *parser) {
  struct history *history = parser->history;
  hash_table_free(&parser->processes.states, sizeof(struct process_state));
  id_set_free(&parser->op_ids);
  bytes_free(&parser->leftovers);
  bytes_free(&parser->renamed);
  fields_free(&parser->fields);
  event_times_free(&parser->times);
  census_free(&parser->census);
  bytes_free(&parser->decoder.scratch);
  bytes_free(&parser->decoder.string);
  numbered_texts_trim(&history->arena->texts);
  return history;
}
