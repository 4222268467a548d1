/* Tests that a history is still read after a terminal, logger, spreadsheet or web page has wrapped it. */
#include "histories/lines/encode.h"
#include "histories/test/parsed.h"

static const char *const texts[] = {
    "{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[\"a, b\", 2]}\n"
    "{\"process\":0,\"type\":\"ok\",\"f\":\"cas\",\"value\":[\"a, b\", 2]}\n",
    "[\n  {\n    \"process\": 0,\n    \"type\": \"invoke\",\n    \"f\": \"cas\",\n    \"value\": [\n      \"a, b\",\n"
    "      2\n    ]\n  },\n  {\n    \"process\": 0,\n    \"type\": \"ok\",\n    \"f\": \"cas\"\n  }\n]\n",
    "{:process 0, :type :invoke, :f :cas, :value [\"a, b\" 2]}\n{:process 0, :type :ok, :f :cas, :value nil}\n",
    "{:process 0,\n :type :invoke,\n :f :cas,\n :value [\"a, b\" 2]}\n{:process 0,\n :type :ok,\n :f :cas}\n",
    "0\t:invoke\t:cas\t[\"a, b\" 2]\n0\t:ok\t:cas\tnil\n",
    "process,type,f,value\n0,invoke,cas,[\"a, b\" 2]\n0,ok,cas,NULL\n",
};

/* ---- Wrappers of single lines ---- */

typedef void wrap_line(struct bytes *out, size_t number, struct text line);

static void number_with_tab(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "%6zu\t%.*s", number, (int)line.size, line.data);
}

static void number_with_colon(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "%zu:%.*s", number, (int)line.size, line.data);
}

static void name_and_number(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "my runs/history.txt:%zu:%.*s", number, (int)line.size, line.data);
}

static void added_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "%s+%.*s", number == 1 ? "--- /dev/null\n+++ b/history\n@@ -0,0 +1,2 @@\n" : "",
                      (int)line.size, line.data);
}

static void journal_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "May 01 10:%02zu:07 host-1 jepsen[1234]: %.*s", number, (int)line.size, line.data);
}

static void pod_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "[pod/jepsen-0/control] 2024-05-01T10:00:%02zu.123%zuZ %.*s", number, number * 37,
                      (int)line.size, line.data);
}

static void coloured_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "\x1B[1;3%zum%.*s\x1B[0m", number % 8, (int)line.size, line.data);
}

static void docker_line(struct bytes *out, size_t number, struct text line) {
  struct bytes log = {0};
  bytes_append(&log, line.data, line.size);
  bytes_append_u8(&log, '\n');
  bytes_append_format(out, "{\"log\":");
  encode_string(out, text_make((const char *)log.data, log.size));
  bytes_append_format(out, ",\"stream\":\"stdout\",\"time\":\"2024-05-01T10:00:%02zuZ\"}", number);
  bytes_free(&log);
}

static void journal_object(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "{\"PRIORITY\":\"6\",\"__CURSOR\":\"s=%zu\",\"MESSAGE\":", number);
  encode_string(out, line);
  bytes_append_u8(out, '}');
}

static void json_string(struct bytes *out, size_t number, struct text line) {
  (void)number;
  encode_string(out, line);
}

static void cell(struct bytes *out, size_t number, struct text line) {
  (void)number;
  bytes_append_u8(out, '"');
  for (size_t i = 0; i < line.size; i++)
    bytes_append(out, line.data[i] == '"' ? "\"\"" : line.data + i, line.data[i] == '"' ? 2 : 1);
  bytes_append_format(out, "\",,");
}

static void respell(struct bytes *out, struct text line, char from, const char *const to[2]) {
  size_t met = 0;
  for (size_t i = 0; i < line.size; i++)
    if (line.data[i] == from)
      bytes_append(out, to[met % 2], strlen(to[met % 2])), met++;
    else
      bytes_append(out, line.data + i, 1);
}

static void typographic_quotes(struct bytes *out, size_t number, struct text line) {
  (void)number;
  respell(out, line, '"', (const char *const[2]){"\u201C", "\u201D"});
}

static void entities(struct bytes *out, size_t number, struct text line) {
  (void)number;
  respell(out, line, '"', (const char *const[2]){"&quot;", "&#34;"});
}

static wrap_line *const wraps[] = {
    number_with_tab, number_with_colon, name_and_number, added_line,     journal_line, pod_line,
    coloured_line,   docker_line,       json_string,     journal_object, cell,         typographic_quotes,
    entities};

static struct bytes wrap(struct text text, wrap_line *around) {
  struct bytes out = {0};
  const char *at = text.data, *end = at + text.size;
  for (size_t number = 1; at < end; number++) {
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    around(&out, number, text_make(at, (size_t)(newline - at)));
    bytes_append_u8(&out, '\n');
    at = newline + 1;
  }
  return out;
}

static void expect_history(const struct bytes *text) {
  struct history *history = parsed_bytes(text->data, text->size, NULL);
  char words[100];
  cr_assert_eq(history->count, 1, "%.*s", (int)text->size, (const char *)text->data);
  operation_print(&history->operations[0], words, sizeof words);
  cr_assert(strstr(words, "\"a, b\",") && strstr(words, "-> ok"), "%s\n%.*s", words, (int)text->size,
            (const char *)text->data);
  history_free(history);
}

Test(wrapping, is_removed) {
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    for (size_t j = 0; j < ARRAY_SIZE(wraps); j++) {
      struct bytes text = wrap(text_of(texts[i]), wraps[j]);
      expect_history(&text);
      bytes_free(&text);
    }
}

Test(wrapping, is_removed_layer_by_layer) {
  static wrap_line *const inner[] = {number_with_tab, coloured_line, journal_line, docker_line};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    for (size_t j = 0; j < ARRAY_SIZE(inner); j++) {
      struct bytes once = wrap(text_of(texts[i]), inner[j]),
                   twice = wrap(text_make((const char *)once.data, once.size), docker_line);
      expect_history(&twice);
      bytes_free(&once);
      bytes_free(&twice);
    }
}

Test(wrapping, lists_in_an_object) {
  static const char *const objects[] = {
      "{\"valid\": [], \"history\":[{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[\"a, b\",2]},"
      "{\"process\":0,\"type\":\"ok\",\"f\":\"cas\",\"value\":\"]\"}],\"more\":[{\"process\":1}]}",
      "{\n \"name\": \"x\",\n \"ops\": [\n  {\n   \"f\": \"cas\",\n   \"process\": 0,\n   \"type\": \"invoke\",\n"
      "   \"value\": [\"a, b\", 2]\n  },\n  {\n   \"type\": \"ok\",\n   \"process\": 0\n  }\n ]\n}\n",
  };
  for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
    struct bytes text = {0};
    bytes_append(&text, objects[i], strlen(objects[i]));
    expect_history(&text);
    bytes_free(&text);
  }
}

/* These values look like wrappings, but must be kept. */
Test(wrapping, leaves_values_alone) {
  static const char *const values[] = {"\"a\u00A0b\"", "\"\u201Ca\u201D\"", "\"&quot;\"",
                                       "\"\\\"process\\\"\"", "\"x: [1, 2\""};
  for (size_t i = 0; i < ARRAY_SIZE(values); i++) {
    struct bytes text = {0};
    bytes_append_format(&text, "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":%s}\n",
                        values[i]);
    struct history *history = parsed_bytes(text.data, text.size, NULL);
    cr_assert(text_equal(operation_input(&history->operations[0]), text_of(values[i])), "%s", values[i]);
    history_free(history);
    bytes_free(&text);
  }
}
