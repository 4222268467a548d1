/* write.c: the streaming writer, and the functions that save a whole history. */
#include <assert.h>
#include <stdlib.h>

#include "histories/arena.h"
#include "histories/dialect/fields.h"
#include "histories/foreign/edn.h"
#include "histories/jscan.h"
#include "histories/lines/encode.h"
#include "histories/lines/output.h"

struct history_writer {
  struct output output;
  uint64_t next_index;
  struct text partial;
  bool is_final;
  struct error failure; /* The first write error; its code is 0 if there was none */
};

int history_writer_open(const char *path, const char *model, const char *header,
                        struct history_writer **writer, struct error *error) {
  struct history_writer *opened = xcalloc(1, sizeof *opened);
  int result = output_open(&opened->output, path, error);
  if (result != 0) {
    free(opened);
    return result;
  }
  result = encode_header(&opened->output.buffer, model, header, error);
  if (result == 0)
    result = output_flush(&opened->output, error);
  if (result != 0) {
    output_abandon(&opened->output);
    free(opened);
    return result;
  }
  *writer = opened;
  return 0;
}

static int still_failed(const struct history_writer *writer, struct error *error) {
  if (error)
    *error = writer->failure;
  return writer->failure.code;
}

/* Writes the buffered line. After a failure, all later writes fail too. */
static int flush_line(struct history_writer *writer, struct error *error) {
  if (output_flush(&writer->output, &writer->failure) != 0)
    return still_failed(writer, error);
  writer->next_index++;
  return 0;
}

int history_write_invoke(struct history_writer *writer, int64_t process, uint64_t op_id,
                         const struct arguments *arguments, int64_t time_ns, struct error *error) {
  if (writer->failure.code)
    return still_failed(writer, error);
  const struct line_head head = {writer->next_index, time_ns, process, op_id};
  if (arguments->kind == OPERATION_CALL) {
    const struct operation call = {
        .arguments = arguments, .process = process, .invoke_index = head.index, .invoke_time_ns = time_ns};
    encode_call(&writer->output.buffer, &call, false);
  } else {
    encode_invoke(&writer->output.buffer, &head, arguments);
  }
  return flush_line(writer, error);
}

int history_write_complete(struct history_writer *writer, int64_t process, uint64_t op_id,
                           enum outcome outcome, enum operation_kind kind, const struct answer *answer,
                           int64_t time_ns, int32_t node, uint64_t term, uint64_t commit,
                           struct error *error) {
  if (writer->failure.code)
    return still_failed(writer, error);
  const struct line_head head = {writer->next_index, time_ns, process, op_id};
  encode_complete(&writer->output.buffer, &head, outcome, kind, answer, node, term, commit);
  return flush_line(writer, error);
}

int history_write_answered_call(struct history_writer *writer, int64_t process,
                                const struct arguments *arguments, enum outcome outcome,
                                const struct answer *answer, int64_t time_ns, int32_t node,
                                struct error *error) {
  if (writer->failure.code)
    return still_failed(writer, error);
  const struct hints hints = {.partial = writer->partial};
  writer->partial = (struct text){0};
  const struct operation call = {.arguments = arguments,
                                 .answer = answer,
                                 .hints = &hints,
                                 .outcome = outcome,
                                 .is_final = writer->is_final,
                                 .node = node,
                                 .process = process,
                                 .complete_index = writer->next_index,
                                 .complete_time_ns = time_ns};
  encode_call(&writer->output.buffer, &call, true);
  return flush_line(writer, error);
}

void history_writer_mark_final(struct history_writer *writer, bool is_final) {
  writer->is_final = is_final;
}

void history_writer_add_partial(struct history_writer *writer, struct text partial) {
  writer->partial = partial;
}

int history_write_nemesis(struct history_writer *writer, bool start, const char *f, const char *value,
                          int64_t time_ns, struct error *error) {
  if (writer->failure.code)
    return still_failed(writer, error);
  struct bytes json = {0};
  const int result = value ? encode_json(&json, value, "the value of a nemesis event", error) : 0;
  if (result == 0) {
    const struct text text = text_make((const char *)json.data, json.size);
    encode_nemesis(&writer->output.buffer, writer->next_index, time_ns, start, text_of(f), text);
  }
  bytes_free(&json);
  return result ? result : flush_line(writer, error);
}

int history_writer_close(struct history_writer *writer, struct error *error) {
  int result;
  if (writer->failure.code) {
    result = still_failed(writer, error);
    output_abandon(&writer->output);
  } else {
    result = output_close(&writer->output, error);
  }
  free(writer);
  return result;
}

static uint64_t event_index(const struct history *history, uint32_t owner) {
  const struct operation *operation = &history->operations[owner / 2];
  return owner % 2 ? operation->complete_index : operation->invoke_index;
}

/* Removes what the reader added to order equal times, which would otherwise count as staleness. */
static int64_t as_recorded(const struct history_clock *clock, int64_t time_ns) {
  return clock->slack_ns < clock->tick_ns && time_ns > 0 ? time_ns - time_ns % clock->tick_ns : time_ns;
}

static void encode_event(struct bytes *out, const struct history *history, uint32_t owner) {
  const struct operation *operation = &history->operations[owner / 2];
  if (operation->arguments->kind == OPERATION_CALL) {
    struct operation call = *operation;
    call.invoke_time_ns = as_recorded(&history->clock, call.invoke_time_ns);
    call.complete_time_ns = as_recorded(&history->clock, call.complete_time_ns);
    encode_call(out, &call, owner % 2 == 1);
    return;
  }
  struct line_head head = {
      .index = event_index(history, owner), .process = operation->process, .op_id = operation->op_id};
  if (owner % 2 == 0) {
    head.time_ns = operation->invoke_time_ns;
    encode_invoke(out, &head, operation->arguments);
  } else {
    head.time_ns = operation->complete_time_ns;
    encode_complete(out, &head, operation->outcome, operation->arguments->kind, operation->answer,
                    operation->node, operation_term(operation), operation_commit(operation));
  }
}

/* When saving a whole history, the buffer is flushed at this size. */
#define FLUSH_SIZE ((size_t)1 << 20)

struct history_saving {
  const struct history *history;
  enum history_format format;
  struct output output;
  struct bytes line; /* The JSON line before its conversion to EDN */
};

/* Encodes the next client or nemesis event in index order. */
static void encode_next(struct history_saving *saving, const uint32_t *owners, uint32_t *event,
                        size_t *nemesis) {
  const struct history *history = saving->history;
  const bool edn = saving->format == FORMAT_EDN;
  struct bytes *buffer = &saving->output.buffer, *line = edn ? &saving->line : buffer;
  if (saving->format == FORMAT_ELLE)
    bytes_append(buffer, *event + *nemesis == 0 ? "[" : ",", 1);
  if (history->lacks_invocations && *event < history->event_count && owners[*event] % 2 == 0)
    ++*event; /* Its completion is the next event. */
  const struct nemesis_event *other = history->nemesis + *nemesis;
  if (*event == history->event_count ||
      (*nemesis < history->nemesis_count && other->index < event_index(history, owners[*event]))) {
    encode_nemesis(line, other->index, other->time_ns, other->start, other->f, other->text);
    ++*nemesis;
  } else {
    encode_event(line, history, owners[(*event)++]);
  }
  if (edn) {
    edn_write(text_make((const char *)line->data, line->size - 1), buffer);
    bytes_append_u8(buffer, '\n');
    bytes_clear(line);
  }
}

static int save_events(struct history_saving *saving, struct error *error) {
  const struct history *history = saving->history;
  uint32_t *owners = history_events(history);
  uint32_t event = 0;
  size_t nemesis = 0;
  int result = 0;
  while (result == 0 && (event < history->event_count || nemesis < history->nemesis_count)) {
    encode_next(saving, owners, &event, &nemesis);
    if (saving->output.buffer.size >= FLUSH_SIZE)
      result = output_flush(&saving->output, error);
  }
  if (saving->format == FORMAT_ELLE)
    bytes_append_format(&saving->output.buffer, event + nemesis == 0 ? "[]\n" : "]\n");
  free(owners);
  return result;
}

/* Appends the members of a header, which may be absent, each after a comma. `omitted` is as for has_word().
 */
static void append_members(struct bytes *out, struct text header, const char *omitted) {
  struct jscan json = jscan_make(header.data, header.size);
  struct jscan_string name;
  struct text value;
  if (header.data && jscan_begin_object(&json))
    while (jscan_next_member(&json, &name) && jscan_skip(&json, &value))
      if (!has_word(omitted, name.raw))
        member_append(out, name.raw, value);
}

static void append_conventions(struct bytes *header, const struct conventions *conventions) {
  const size_t start = header->size;
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++)
    if (conventions->returns[function] != RETURNS_GUESSED)
      bytes_append_format(header, "%s\"%s\":\"%s\"", header->size == start ? ",\"returns\":{" : ",",
                          function_forms[function].name.data, returns_names[conventions->returns[function]]);
  if (header->size > start)
    bytes_append_u8(header, '}');
  if (conventions->empty.data)
    bytes_append_format(header, ",\"empty\":%.*s", (int)conventions->empty.size, conventions->empty.data);
  const struct retention_name retention = retention_name(conventions->retention);
  if (retention.text[0] != '\0')
    bytes_append_format(header, ",\"retention\":\"%s\"", retention.text);
}

void history_rewrite_header(struct history *history, struct text initial) {
  struct bytes header = {0};
  bytes_append_format(&header, "{\"history\":1%s", history->model.data ? ",\"model\":" : "");
  if (history->model.data)
    encode_string(&header, history->model);
  if (history->keys != KEYS_GUESSED)
    bytes_append_format(&header, ",\"keys\":\"%s\"", keys_names[history->keys]);
  append_conventions(&header, &history->conventions);
  member_append(&header, text_of("initial"), initial);
  append_members(&header, history->header, " history model keys initial returns empty retention ");
  bytes_append_u8(&header, '}');
  history->header = history_copy_text(history, (const char *)header.data, header.size);
  bytes_free(&header);
}

/* Appends a header with the history's level. It names the unit if the times were converted. */
static void append_header(struct bytes *out, struct text header, const struct history *history) {
  const bool has_level = history->conventions.consistency.level != CONSISTENCY_UNSPECIFIED,
             has_unit = history->clock.source != UNIT_OF_FORMAT && !clock_is_doubtful(&history->clock);
  assert(out->size == 0);
  if (!has_level && !has_unit) {
    bytes_append(out, header.data, header.size);
    return;
  }
  append_members(out, header, " consistency time_unit ");
  if (has_level)
    bytes_append_format(out, ",\"consistency\":\"%s\"",
                        consistency_name(history->conventions.consistency).text);
  bytes_append_format(out, "%s}\n", has_unit ? ",\"time_unit\":\"ns\"" : "");
  out->data[0] = '{';
}

/* Writes the header. A history of calls that does not name its model gets none. */
static int save_header(struct history_saving *saving, struct error *error) {
  const struct history *history = saving->history;
  struct bytes *buffer = &saving->output.buffer, header = {0};
  static const char *const keys[] = {
      [KEYS_IN_VALUES] = "{\"keys\":\"in-values\"}", [KEYS_NONE] = "{\"keys\":\"none\"}"};
  int status = 0;
  if (history->header.data)
    bytes_append_format(&header, "%.*s\n", (int)history->header.size, history->header.data);
  else if (history->model.data)
    status = encode_header(&header, history->model.data, keys[history->keys], error);
  if (header.size > 0)
    append_header(buffer, text_of_bytes(&header), history);
  bytes_free(&header);
  return status;
}

int history_export(const struct history *history, enum history_format format, const char *path,
                   struct error *error) {
  struct history_saving saving = {.history = history, .format = format};
  int result = output_open(&saving.output, path, error);
  if (result != 0)
    return result;
  if (format == FORMAT_LINES)
    result = save_header(&saving, error);
  if (result == 0)
    result = save_events(&saving, error);
  bytes_free(&saving.line);
  if (result == 0)
    return output_close(&saving.output, error);
  output_abandon(&saving.output);
  return result;
}

int history_save(const struct history *history, const char *path, struct error *error) {
  return history_export(history, FORMAT_LINES, path, error);
}
