/* merge.c: merges the histories of several processes into one.
 *
 * Each input is already sorted by time, so the merge holds only the next line of each. Lines are copied
 * unchanged except for their `index`; history_read() validates their meaning later. */
#include <inttypes.h>
#include <stdlib.h>

#include "histories/lines/decode.h"
#include "histories/lines/encode.h"
#include "histories/lines/lines.h"
#include "histories/lines/output.h"

#define FLUSH_SIZE ((size_t)1 << 20)

/* One input and its next unwritten line. */
struct input {
  struct line_source source;
  bool present; /* False at the end of the input */
  struct line_text line;
  int64_t time_ns;
  bool completion; /* True unless it is an invocation; sorts later at equal times */
  /* The new index replaces the bytes from offset `before` up to `after`. The two are equal if the line has no
   * index. */
  size_t before, after;
};

static int bad_line(const struct input *input, const struct jscan *json, struct error *error) {
  return error_set(error, ERR_BAD_INPUT,
                   "%s:%" PRIu64 ": column %td: %s; see histories/README.md for the line format",
                   input->source.name, input->source.number, json->at - json->begin + 1, json->problem);
}

/* Extracts the line's time and type, and the position of its index. */
static int scan_line(struct input *input, struct error *error) {
  struct jscan json = jscan_make(input->line.data, input->line.size);
  struct jscan_string key, type = {0};
  struct text index = {0};
  bool timed = false;
  jscan_begin_object(&json);
  const char *inside = json.at;
  while (jscan_next_member(&json, &key))
    if (jscan_string_is(&key, "index"))
      jscan_skip(&json, &index);
    else if (jscan_string_is(&key, "time"))
      timed = jscan_signed(&json, &input->time_ns);
    else if (jscan_string_is(&key, "type"))
      jscan_take_string(&json, &type);
    else
      jscan_skip(&json, NULL);
  if (jscan_end(&json) && !timed)
    jscan_fail(&json, "\"time\" is missing");
  if (json.problem)
    return bad_line(input, &json, error);
  input->completion = !type.raw.data || !jscan_string_is(&type, "invoke");
  const char *start = index.data ? index.data : inside;
  input->before = (size_t)(start - input->line.data);
  input->after = input->before + index.size;
  return 0;
}

/* Returns true if the line is a header, which has the member "history". Sets `model` if the header names
 * one. */
static bool is_header(const struct line_text *line, struct bytes *model) {
  struct jscan json = jscan_make(line->data, line->size);
  struct jscan_string key, name = {0};
  bool header = false;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &key)) {
    header |= jscan_string_is(&key, "history");
    if (jscan_string_is(&key, "model") && jscan_peek(&json) == '"')
      jscan_take_string(&json, &name);
    else
      jscan_skip(&json, NULL);
  }
  if (!header || !name.raw.data)
    return header;
  bytes_clear(model);
  unsigned char *at = bytes_reserve(model, name.raw.size + 1);
  model->size = jscan_unescape(&name, (char *)at);
  at[model->size] = '\0';
  return true;
}

/* Reads the input's next line, skipping the header and blank lines. A torn tail ends the input. */
static int advance(struct input *input, struct bytes *model, struct error *error) {
  const int64_t last_ns = input->time_ns;
  const bool first = !input->present, completion = input->completion;
  for (;;) {
    const int result = lines_next(&input->source, &input->line, error);
    input->present = result > 0;
    if (result <= 0)
      return result;
    if (!input->line.finished && !jscan_is_valid(input->line.data, input->line.size)) {
      input->present = false;
      return 0;
    }
    if (!line_is_blank(&input->line) && !(input->source.number == 1 && is_header(&input->line, model)))
      break;
  }
  const int result = scan_line(input, error);
  if (result != 0 || first)
    return result;
  if (input->time_ns < last_ns || (input->time_ns == last_ns && completion && !input->completion))
    return error_set(error, ERR_BAD_INPUT,
                     "%s:%" PRIu64
                     ": this line is earlier than the previous one; sort the lines by \"time\", "
                     "with invocations first at equal times",
                     input->source.name, input->source.number);
  return 0;
}

static bool comes_first(const struct input *a, const struct input *b) {
  if (a->time_ns != b->time_ns)
    return a->time_ns < b->time_ns;
  return !a->completion && b->completion;
}

/* Returns the input whose line comes next, or NULL if all have ended. There are few inputs, so a linear
 * search is enough. */
static struct input *choose(struct input *inputs, size_t count) {
  struct input *chosen = NULL;
  for (size_t i = 0; i < count; i++)
    if (inputs[i].present && (!chosen || comes_first(&inputs[i], chosen)))
      chosen = &inputs[i];
  return chosen;
}

static void write_line(struct bytes *out, const struct input *input, uint64_t index) {
  const char *data = input->line.data;
  bytes_append(out, data, input->before);
  if (input->before == input->after)
    bytes_append(out, "\"index\":", 8);
  encode_unsigned(out, index);
  if (input->before == input->after)
    bytes_append(out, ",", 1);
  bytes_append(out, data + input->after, input->line.size - input->after);
  bytes_append(out, "\n", 1);
}

static int merge_lines(struct input *inputs, size_t count, struct output *output, struct bytes *model,
                       struct error *error) {
  uint64_t index = 0;
  for (struct input *next; (next = choose(inputs, count));) {
    write_line(&output->buffer, next, index++);
    int result = output->buffer.size >= FLUSH_SIZE ? output_flush(output, error) : 0;
    if (result == 0)
      result = advance(next, model, error);
    if (result != 0)
      return result;
  }
  return 0;
}

/* Opens every input and reads its first line. All inputs must have the same model. */
static int open_inputs(const char *const *paths, struct input *inputs, size_t count, struct bytes *model,
                       struct error *error) {
  struct bytes other = {0};
  int result = 0;
  for (size_t i = 0; i < count && result == 0; i++) {
    result = lines_open(&inputs[i].source, paths[i], NULL, error);
    if (result == 0)
      result = advance(&inputs[i], &other, error);
    if (result != 0 || other.size == 0)
      continue;
    if (model->size == 0)
      bytes_append(model, other.data, other.size + 1);
    else if (strcmp((char *)model->data, (char *)other.data) != 0)
      result = error_set(error, ERR_BAD_INPUT,
                         "%s has the model \"%s\", but %s has \"%s\"; only histories of the same "
                         "model can be merged",
                         paths[0], (char *)model->data, paths[i], (char *)other.data);
  }
  if (result == 0 && model->size == 0)
    bytes_append(model, "fs", 3);
  bytes_free(&other);
  return result;
}

int history_merge(const char *const *inputs, size_t input_count, const char *output, const char *header,
                  struct error *error) {
  struct input *opened = xcalloc(input_count + 1, sizeof *opened);
  struct bytes model = {0};
  struct output out;
  int result = open_inputs(inputs, opened, input_count, &model, error);
  if (result == 0)
    result = output_open(&out, output, error);
  if (result == 0) {
    result = encode_header(&out.buffer, (char *)model.data, header, error);
    if (result == 0)
      result = merge_lines(opened, input_count, &out, &model, error);
    if (result == 0)
      result = output_close(&out, error);
    else
      output_abandon(&out);
  }
  for (size_t i = 0; i < input_count; i++)
    lines_close(&opened[i].source);
  free(opened);
  bytes_free(&model);
  return result;
}
