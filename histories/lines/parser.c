/* parser.c: parses the lines of a history.
 *
 * Each line is scanned once, and its members may be in any order. `value` and `error` can be decoded only
 * when `process`, `type` and `f` are known. If they come earlier, which Assay's writer never does, their
 * positions are saved and they are decoded at the end of the line. Arguments and results are decoded directly
 * into their final storage.
 *
 * Other formats are first translated into these lines (foreign.h). */
#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "histories/arena.h"
#include "histories/canonical.h"
#include "histories/foreign/recorders.h"
#include "histories/lines/parsed_line.h"

static const struct json_member line_members[] = {
    MEMBER("index", LINE_INDEX),   MEMBER("time", LINE_TIME),     MEMBER("process", LINE_PROCESS),
    MEMBER("type", LINE_TYPE),     MEMBER("f", LINE_F),           MEMBER("op", LINE_OP),
    MEMBER("value", LINE_VALUE),   MEMBER("error", LINE_ERROR),   MEMBER("node", LINE_NODE),
    MEMBER("term", LINE_TERM),     MEMBER("commit", LINE_COMMIT), MEMBER("key", LINE_KEY),
    MEMBER("client", LINE_CLIENT),
};

#define FIRST_AFTER_HEAD 6 /* Index of "value" in line_members */

/* ---- The members of a line ---- */

static bool read_type(struct parser *parser, struct parsed_line *line) {
  static const struct text names[] = {
      [TYPE_INVOKE] = TEXT("invoke"),
      [TYPE_OK] = TEXT("ok"),
      [TYPE_FAIL] = TEXT("fail"),
      [TYPE_INFO] = TEXT("info"),
  };
  struct jscan_string word;
  if (!jscan_take_string(&parser->decoder.json, &word))
    return false;
  char room[32];
  const struct text name = jscan_resolve(&word, room, sizeof room);
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (name.size == names[i].size && strncasecmp(name.data, names[i].data, name.size) == 0) {
      line->type = (enum line_type)i;
      line->is_uppercase = name.size > 0 && name.data[0] == toupper(names[i].data[0]);
      return true;
    }
  return parser_defect(parser, "unknown type \"%.*s\"; expected invoke, ok, fail or info",
                       (int)(word.raw.size > 40 ? 40 : word.raw.size), word.raw.data);
}

/* Skips the number at `at`, which is not in Assay's format, and saves the error. Whether it matters is
 * decided at the end of the line. */
static bool skip_odd(struct jscan *json, const char *at, struct parsed_line *line, unsigned member,
                     struct text *span) {
  if (!line->odd) {
    line->odd = json->problem;
    line->odd_at = json->at;
    line->odd_member = json->member;
  }
  json->problem = NULL;
  json->at = at;
  line->present &= ~member;
  return jscan_skip(json, span);
}

static void read_number(struct jscan *json, struct parsed_line *line, unsigned member, uint64_t *value) {
  const char *at = json->at;
  if (!jscan_unsigned(json, value)) {
    *value = 0;
    skip_odd(json, at, line, member, NULL);
  }
}

static void read_time(struct parser *parser, struct parsed_line *line) {
  struct jscan *json = &parser->decoder.json;
  const char *at = json->at;
  struct text span;
  int64_t number;
  if (jscan_signed(json, &number))
    line->time = time_of_integer(number, parser->renamed_unit);
  else if (skip_odd(json, at, line, LINE_TIME, &span))
    line->time = time_read(span, parser->renamed_unit);
}

bool line_read_process(struct parser *parser, struct parsed_line *line) {
  struct jscan *json = &parser->decoder.json;
  const char *at = json->at;
  struct jscan_string word = {0};
  if (jscan_peek(json) == '"') {
    if (!jscan_take_string(json, &word))
      return false;
    line->nemesis = is_nemesis(word.raw) || jscan_string_is(&word, "nemesis");
  } else if (!jscan_signed(json, &line->process)) {
    json->problem = NULL;
    json->at = at;
    if (!jscan_skip(json, &word.raw))
      return false;
  } else {
    return true;
  }
  if (!line->nemesis && parser->is_later_part)
    return parser_defect(parser, "the process is not an integer, and names cannot be resolved in this "
                                 "part of the file");
  line->name = word.raw;
  if (!line->nemesis)
    line->process =
        recorded_process(parser->history, word.escaped ? decode_string(&parser->decoder, &word) : word.raw);
  return true;
}

/* Reads "term" or "commit". Ignores a value that is not an unsigned integer, as other systems may write. */
static void read_hint(struct jscan *json, uint64_t *value) {
  const char *at = json->at;
  if (jscan_unsigned(json, value))
    return;
  json->problem = NULL;
  json->at = at;
  jscan_skip(json, NULL);
}

/* Reads a call's argument, result or error as uninterpreted JSON text. */
static void read_call(struct parser *parser, struct parsed_line *line, unsigned member) {
  struct text span = {0};
  if (!jscan_skip(&parser->decoder.json, &span))
    return;
  if (member == LINE_VALUE && line->type != TYPE_INVOKE && line->type != TYPE_OK) {
    line_take_attempt(parser, line, span);
    return;
  }
  /* A write often returns its argument, which saves a lookup. */
  const struct text input = line->operation ? operation_input(line->operation) : (struct text){0};
  span = text_equal(span, input) ? input : history_text(parser->history, span.data, span.size);
  if (line->type == TYPE_INVOKE && member == LINE_VALUE)
    parser->arguments.value = span;
  else if (line->type != TYPE_INVOKE && member == (line->type == TYPE_OK ? LINE_VALUE : LINE_ERROR))
    parser->answer.value = span;
}

/* Decodes `value` or `error` at the scanner's position. If `process`, `type` and `f` have not all been read
 * yet, only saves its text. */
static void read_content(struct parser *parser, struct parsed_line *line, unsigned member) {
  struct jscan *json = &parser->decoder.json;
  const unsigned needed = LINE_PROCESS | LINE_TYPE | LINE_F;
  if ((line->present & needed) != needed || line->nemesis) {
    jscan_skip(json, member == LINE_VALUE ? &line->value : &line->error);
    return;
  }
  if (!line->state && !line_find_operation(parser, line, member == LINE_VALUE ? jscan_peek(json) : 0))
    return;
  assert(line->state);
  if (line->type != TYPE_INVOKE && !line->operation)
    jscan_skip(json, NULL);
  else if (parser->subject == SUBJECT_CALLS)
    read_call(parser, line, member);
  else if (member == LINE_VALUE && line->type == TYPE_INVOKE)
    decode_arguments(&parser->decoder, parser->arguments.kind, &parser->arguments);
  else if (member == LINE_VALUE && line->type == TYPE_OK)
    decode_answer(&parser->decoder, line->state->kind, line->operation->arguments, &parser->answer);
  else if (member == LINE_ERROR && (line->type == TYPE_FAIL || line->type == TYPE_INFO))
    decode_error(&parser->decoder, &parser->answer);
  else
    jscan_skip(json, NULL);
}

static void read_member(struct parser *parser, struct parsed_line *line, unsigned member) {
  struct jscan *json = &parser->decoder.json;
  struct text node;
  switch (member) {
  case LINE_INDEX:
    read_number(json, line, member, &line->index);
    break;
  case LINE_TIME:
    read_time(parser, line);
    break;
  case LINE_PROCESS:
    line_read_process(parser, line);
    break;
  case LINE_TYPE:
    read_type(parser, line);
    break;
  case LINE_F:
    jscan_take_string(json, &line->f);
    break;
  case LINE_OP:
    read_number(json, line, member, &line->op_id);
    break;
  case LINE_NODE:
    if (jscan_skip(json, &node))
      line->node = recorded_node(parser->history, node);
    break;
  case LINE_TERM:
    read_hint(json, &line->term);
    break;
  case LINE_COMMIT:
    read_hint(json, &line->commit);
    break;
  case LINE_KEY:
  case LINE_CLIENT:
    jscan_skip(json, member == LINE_KEY ? &line->key : &line->client);
    break;
  default:
    read_content(parser, line, member);
    break;
  }
}

/* ---- Finishing a line ---- */

static bool is_strict(const struct parser *parser, const struct parsed_line *line) {
  return parser_is_strict(parser) && !(line->nemesis && parser->subject == SUBJECT_UNDECIDED);
}

static bool missing_member(struct parser *parser, const struct parsed_line *line) {
  const unsigned present = line->present;
  const char *name = "time";
  if (!(present & LINE_PROCESS))
    name = "process";
  else if (!(present & LINE_TYPE))
    name = "type";
  else if (!(present & LINE_F))
    name = "f";
  struct bytes flags = {0};
  parser_suggest_members(parser, &flags);
  if (flags.size == 0)
    bytes_append_format(&flags, " --member NAME=%s", name);
  parser_defect(parser,
                "\"%s\" is missing; every line except the header needs %s\"process\", "
                "\"type\" and \"f\"; for other names, pass%s",
                name, parser->subject == SUBJECT_FILE_SYSTEM && !parser->places ? "\"time\", " : "",
                (const char *)flags.data);
  bytes_free(&flags);
  return false;
}

static bool finish_nemesis(struct parser *parser, struct parsed_line *line) {
  if (line->type != TYPE_INVOKE && line->type != TYPE_INFO && is_strict(parser, line))
    return parser_defect(parser, "a nemesis line must have the type invoke (before it acts) or info (after)");
  struct nemesis_event *event = history_next_nemesis(parser->history);
  event->time_ns = line->time.whole;
  event->index = line->index;
  event->start = line->type == TYPE_INVOKE;
  event->f = decode_string(&parser->decoder, &line->f);
  event->text = history_copy_text(parser->history, line->value.data, line->value.size);
  parser->history->nemesis_count++;
  return true;
}

static bool finish_invocation(struct parser *parser, struct parsed_line *line) {
  struct arguments *arguments = &parser->arguments;
  struct history *history = parser->history;
  if (arguments->kind == OPERATION_CALL) {
    arguments->function = decode_string(&parser->decoder, &line->f);
    arguments->key = history_text(history, line->key.data, line->key.size);
  } else if (!(line->present & LINE_VALUE)) {
    return parser_defect(parser, "\"value\" is missing: it must hold the operation's arguments");
  }
  if (line->op_id && operation_is_mutation(arguments->kind) && !id_set_add(&parser->op_ids, line->op_id))
    return parser_defect(
        parser, "op id %" PRIu64 " was already used by an earlier operation; every mutation needs its own",
        line->op_id);
  struct operation *operation = history_add_operation(history, arguments, line->process, line->op_id);
  operation->invoke_time_ns = line->time.whole;
  operation->invoke_index = line->index;
  if (arguments->kind == OPERATION_CALL)
    operation->node = (int32_t)line->node;
  line->state->phase = PROCESS_OPEN;
  line->state->kind = arguments->kind;
  line->state->op_id = line->op_id;
  line->state->operation = history->count - 1;
  return true;
}

/* Checks that the error code fits the type. A fail needs a code that rules out any effect, and an info one
 * that leaves the outcome open, such as "timeout". */
static bool check_failure(struct parser *parser, struct parsed_line *line) {
  struct answer *failure = &parser->answer;
  if (line->type == TYPE_FAIL && failure->code == ANSWER_OK)
    return parser_defect(
        parser, "a fail needs an \"error\" with a \"code\"; record a failure of unknown cause as info");
  if (line->type == TYPE_FAIL && failure->code == ANSWER_OTHER)
    return parser_defect(parser, "this fail has an unknown code, so its outcome is uncertain; record it "
                                 "as info");
  if (line->type == TYPE_FAIL && answer_is_indefinite(failure->code))
    return parser_defect(parser, "a fail with code %s may still take effect; record it as info",
                         answer_name(failure->code));
  if (line->type == TYPE_INFO && failure->code == ANSWER_OK)
    failure->code = ANSWER_OTHER;
  if (line->type == TYPE_INFO && !answer_is_indefinite(failure->code))
    return parser_defect(parser, "an info with code %s has a certain outcome; record it as fail",
                         answer_name(failure->code));
  return true;
}

/* Saves a completion whose invocation is in an earlier part. Its result cannot be decoded without the
 * arguments. */
static void defer_completion(struct parser *parser, struct parsed_line *line) {
  const struct jscan *json = &parser->decoder.json;
  struct history *history = parser->history;
  const struct leftover leftover = {
      .line = history_copy_text(history, json->begin, (size_t)(json->end - json->begin)),
      .event = history->event_count++,
      .text_count = history->text_count};
  bytes_append(&parser->leftovers, &leftover, sizeof leftover);
  line->state->phase = line->type == TYPE_INFO ? PROCESS_ENDED : PROCESS_IDLE;
}

static bool finish_completion(struct parser *parser, struct parsed_line *line) {
  static const enum outcome outcomes[] = {
      [TYPE_OK] = OUTCOME_OK, [TYPE_FAIL] = OUTCOME_FAIL, [TYPE_INFO] = OUTCOME_INFO};
  struct operation *operation = line->operation;
  if (!operation) {
    defer_completion(parser, line);
    return true;
  }
  const uint64_t op_id = line->state->op_id;
  if (line->op_id && op_id && line->op_id != op_id)
    return parser_defect(parser,
                         "the completion has op id %" PRIu64 ", but its invocation has op id %" PRIu64,
                         line->op_id, op_id);
  const struct text key = operation->arguments->key;
  if (line->state->kind == OPERATION_CALL && line->type == TYPE_OK && key.data && !spells_zero(line->key) &&
      !text_equal(line->key, key) && !canonical_equal(line->key, key))
    return parser_defect(
        parser,
        "the completion has the key %s, but its invocation has %s; both must name the same key, "
        "or pass --member key=" NAME_IGNORED,
        excerpt_of(line->key).text, excerpt_of(key).text);
  if (line->type != TYPE_OK && line->state->kind == OPERATION_CALL) {
    parser->answer.code = line->type == TYPE_FAIL ? ANSWER_REFUSED : ANSWER_OTHER;
  } else if (line->type != TYPE_OK) {
    if (!check_failure(parser, line))
      return false;
    decode_drop_unrelated(&parser->answer, line->state->kind);
  }
  history_end_operation(parser->history, operation, outcomes[line->type], &parser->answer);
  if (line->node != NO_NODE)
    operation->node = (int32_t)line->node;
  history_set_hints(parser->history, operation, (struct hints){line->commit, line->term, line->partial});
  operation->complete_time_ns = line->time.whole;
  operation->complete_index = line->index;
  if (parser->history->lacks_invocations)
    operation->invoke_index = line->index;
  line->state->phase = line->type == TYPE_INFO ? PROCESS_ENDED : PROCESS_IDLE;
  return true;
}

/* Decodes the members that came before `process`, `type` and `f` were known. */
static bool read_deferred(struct parser *parser, struct parsed_line *line) {
  struct jscan *json = &parser->decoder.json;
  if (!line->state && !line_find_operation(parser, line, line->value.data ? *line->value.data : 0))
    return false;
  if (line->value.data) {
    json->at = line->value.data;
    read_content(parser, line, LINE_VALUE);
  }
  if (line->error.data && !json->problem) {
    json->at = line->error.data;
    read_content(parser, line, LINE_ERROR);
  }
  return !json->problem;
}

static bool finish_line(struct parser *parser, struct parsed_line *line) {
  struct jscan *json = &parser->decoder.json;
  if (line->client.data && !(line->present & LINE_PROCESS) && parser->subject != SUBJECT_FILE_SYSTEM) {
    json->at = line->client.data;
    line->present |= line_read_process(parser, line) ? LINE_PROCESS : 0;
  }
  if (!line_supply_members(parser, line))
    return false;
  const bool names_operation = line->type == TYPE_INVOKE || line->nemesis || !(line->present & LINE_TYPE);
  const unsigned required = LINE_PROCESS | LINE_TYPE | (names_operation ? LINE_F : 0);
  const bool known = (line->present & required) == required;
  if (known && !line->nemesis && !read_deferred(parser, line))
    return false;
  /* Many recorders call the function "op". */
  const bool has_other_names =
      line->odd && !known && parser->subject == SUBJECT_UNDECIDED && *line->odd_at == '"';
  if (line->odd && is_strict(parser, line) && !has_other_names) {
    json->at = line->odd_at;
    json->member = line->odd_member;
    return jscan_fail(json, line->odd);
  }
  if (!known || (!(line->present & LINE_TIME) && is_strict(parser, line)))
    return missing_member(parser, line);
  parser->is_timeless |= !(line->present & LINE_TIME);
  if (!line_take_time(parser, line, is_strict(parser, line)))
    return false;
  if (line->nemesis)
    return finish_nemesis(parser, line);
  if (parser->history->event_count >= NO_EVENT - 1)
    return parser_defect(parser, "a history can have at most %u events; split it", NO_EVENT - 1);
  return line->type == TYPE_INVOKE ? finish_invocation(parser, line) : finish_completion(parser, line);
}

/* Fast path for the members before the value. It has the same effect as reading them one by one. */
static bool read_head(struct jscan *json, struct parsed_line *line, struct json_members *members) {
  struct quick_head head;
  if (!quick_head(&json->at, &head))
    return false;
  line->type = head.type;
  line->f.raw = head.f;
  line->index = head.numbers.index;
  if (head.has_time)
    line->time = time_of_integer(head.numbers.time_ns, UNIT_NONE);
  line->process = head.numbers.process;
  line->op_id = head.numbers.op_id;
  line->present = LINE_PROCESS | LINE_TYPE | LINE_F | (head.has_index ? LINE_INDEX : 0) |
                  (head.has_time ? LINE_TIME : 0) | (line->op_id ? LINE_OP : 0);
  members->present = line->present;
  members->expected = FIRST_AFTER_HEAD;
  return true;
}

/* Fast path for the members after the value. */
static void read_tail(struct jscan *json, struct parsed_line *line) {
  struct line_tail tail;
  if ((line->present & (LINE_NODE | LINE_TERM | LINE_COMMIT)) != 0 || !quick_tail(&json->at, &tail))
    return;
  line->node = tail.node;
  line->term = tail.term;
  line->commit = tail.commit;
}

bool is_line_member(const struct jscan_string *key) {
  char room[64];
  const struct text name = jscan_resolve(key, room, sizeof room);
  for (size_t i = 0; i < ARRAY_SIZE(line_members); i++)
    if (text_equal(name, text_make(line_members[i].quoted + 1, line_members[i].size - (size_t)3)))
      return true;
  return false;
}

static void take_census(struct parser *parser, const struct line_text *text, const struct parsed_line *line,
                        const struct json_members *members) {
  struct history *history = parser->history;
  assert(line->state);
  const struct census_line counted = {.operation = &history->operations[line->state->operation],
                                      .is_invocation = line->type == TYPE_INVOKE,
                                      .has_value = ((line->present | members->nulls) & LINE_VALUE) != 0,
                                      .key = line->key,
                                      .number = parser_file_line(parser)};
  census_add_line(&parser->census, history, &counted);
  const bool has_stray_error = line->type == TYPE_OK && (line->present & LINE_ERROR);
  if (members->has_unknown || has_stray_error)
    parser_count_members(parser, text, &counted, has_stray_error);
}

bool line_take(struct parser *parser, const struct line_text *text, struct parsed_line *line) {
  struct jscan *json = &parser->decoder.json;
  struct json_members members = MEMBERS(line_members, ~0u);
  if (line->is_of_record) {
    members.present = line->present;
    members.expected = FIRST_AFTER_HEAD;
  }
  *json = jscan_make(text->data, text->size);
  json->padded = text->padded;
  if (!text->padded || !read_head(json, line, &members))
    jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;) {
    line->present |= member;
    read_member(parser, line, member);
    if (json->padded && *json->at == ',')
      read_tail(json, line);
  }
  if (json->problem && json->padded && !parser->error->code) {
    const struct line_text again = {.data = text->data, .size = text->size};
    return parser_take(parser, &again); /* The slow path locates the error more precisely. */
  }
  if (!json->problem)
    json->member = (struct text){0};
  line->has_unknown_members = members.has_unknown;
  if (!jscan_end(json) || !finish_line(parser, line))
    return parser_defect_of_json(parser);
  if (parser->subject == SUBJECT_CALLS && !line->nemesis)
    take_census(parser, text, line, &members);
  return true;
}

bool parser_take(struct parser *parser, const struct line_text *text) {
  struct parsed_line line;
  clear(&line, sizeof line);
  line.node = -1;
  return line_take(parser, text, &line);
}
