/* Tests that operations are read after a prefix and inside an envelope, and that nothing else alters them. */
#include "histories/lines/encode.h"
#include "histories/test/parsed.h"

/* Each has one operation on each line. */
static const char *const texts[] = {
    "{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[\"a, b\", 2]}\n"
    "{\"process\":0,\"type\":\"ok\",\"f\":\"cas\",\"value\":[\"a, b\", 2]}\n",
    "{\"history\":1,\"model\":\"cas-register\"}\n"
    "{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[\"a, b\", 2]}\n{\"process\":0,\"type\":\"ok\"}\n",
    "{\"thread\":0,\"op\":\"cas\",\"arg\":[\"a, b\", 2],\"start\":1,\"end\":2}\n",
    "{:process 0, :type :invoke, :f :cas, :value [\"a, b\" 2]}\n{:process 0, :type :ok, :f :cas, :value nil}\n",
    "0\t:invoke\t:cas\t[\"a, b\" 2]\n0\t:ok\t:cas\tnil\n",
};

/* In these, a line means nothing by itself. */
static const char *const longer_texts[] = {
    ("[\n  {\n    \"process\": 0,\n    \"type\": \"invoke\",\n    \"f\": \"cas\",\n    \"value\": [\n      \"a, b\",\n"
     "      2\n    ]\n  },\n  {\n    \"process\": 0,\n    \"type\": \"ok\",\n    \"f\": \"cas\"\n  }\n]\n"),
    "{:process 0,\n :type :invoke,\n :f :cas,\n :value [\"a, b\" 2]}\n{:process 0,\n :type :ok,\n :f :cas}\n",
    "{:process 0, :type :invoke, :f :cas, :value [\"a, b\"\n 2]}\n{:process 0, :type :ok, :f :cas}\n",
    "process,type,f,value\n0,invoke,cas,[\"a, b\" 2]\n0,ok,cas,NULL\n",
    "value,process,type,f\n[\"a, b\" 2],0,invoke,cas\nNULL,0,ok,cas\n",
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

static void context_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "10:00:00 INFO {request=%zu} {} %.*s", number, (int)line.size, line.data);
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

/* Its other members have the names of an operation's, and the envelope is in another one. */
static void unknown_logger(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "{\"type\":\"info\",\"process\":\"db\",\"time\":%zu,\"body\":{\"text\":", number);
  encode_string(out, line);
  bytes_append_format(out, "}}");
}

static void logfmt_line(struct bytes *out, size_t number, struct text line) {
  bytes_append_format(out, "level=info said=");
  encode_string(out, line);
  bytes_append_format(out, " n=%zu", number);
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

static wrap_line *const wraps[] = {context_line, number_with_tab, number_with_colon, name_and_number,
                                   added_line,   journal_line,    pod_line,          docker_line,
                                   json_string,  journal_object,  unknown_logger,    logfmt_line};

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

/* Returns true if the text is refused with this advice. Otherwise it must be read correctly. */
static bool is_refused(const struct bytes *text, const char *advice) {
  struct history *history = NULL;
  struct error error = {0};
  if (history_parse("h", (const char *)text->data, text->size, &history, NULL, &error) == 0) {
    history_free(history);
    expect_history(text);
    return false;
  }
  cr_assert(strstr(error.message, advice), "%s\n%.*s", error.message, (int)text->size,
            (const char *)text->data);
  return true;
}

Test(envelopes, and_prefixes_are_removed) {
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    for (size_t j = 0; j < ARRAY_SIZE(wraps); j++) {
      /* A history with a header may have no other lines, such as those that diff begins with. */
      if (wraps[j] == added_line && strstr(texts[i], "history"))
        continue;
      struct bytes once = wrap(text_of(texts[i]), wraps[j]), twice = wrap(text_of_bytes(&once), docker_line);
      expect_history(&once);
      expect_history(&twice);
      bytes_free(&once);
      bytes_free(&twice);
    }
}

Test(envelopes, longer_operations_are_read_or_refused) {
  for (size_t i = 0; i < ARRAY_SIZE(longer_texts); i++)
    for (size_t j = 0; j < ARRAY_SIZE(wraps); j++) {
      struct bytes text = wrap(text_of(longer_texts[i]), wraps[j]);
      is_refused(&text, "");
      bytes_free(&text);
    }
}

Test(envelopes, rewritten_text_is_refused_with_its_cause) {
  static const struct {
    wrap_line *wrap;
    const char *advice;
  } cases[] = {
      {cell, "cell of CSV"}, {typographic_quotes, "typographic quotes"}, {entities, "HTML entities"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct bytes text = wrap(text_of(texts[0]), cases[i].wrap);
    cr_assert(is_refused(&text, cases[i].advice), "%s", cases[i].advice);
    bytes_free(&text);
  }
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
    struct bytes text = wrap(text_of(texts[i]), coloured_line);
    cr_assert_eq(is_refused(&text, "terminal colours"), strchr(texts[i], '\t') != NULL);
    bytes_free(&text);
  }
}

/* The last operation of each file is hard to read, and skipping it would hide a stale read. */
Test(envelopes, no_operation_is_skipped) {
  static const char *const beginnings[] = {
      "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n",
      "INFO {\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n",
      "INFO {:process 0, :type :invoke, :f :read}\n",
      "{\"thread\":0,\"op\":\"read\",\"result\":1,\"start\":1,\"end\":2}\n",
      "0\t:invoke\t:read\tnil\n",
  };
  static const char *const endings[] = {
      "{\"log\":\"{\\\"process\\\":0,\\\"type\\\":\\\"ok\\\",\\\"f\\\":\\\"read\\\",\\\"value\\\":1}\"}\n",
      "{\"thread\" 0,\"op\":\"read\",\"result\":1,\"start\":3,\"end\":4,\"type\":\"ok\"}\n",
      "{'process': 0, 'type': 'ok', 'f': 'read', 'value': 1}\n",
      "{\u201Cprocess\u201D:0,\u201Ctype\u201D:\u201Cok\u201D,\u201Cf\u201D:\u201Cread\u201D}\n",
      "ss\":0,\"type\":\"ok\",\"f\":\"read\",\"value\":1}\n",
      "ype\":\"ok\",\"f\":\"read\",\"value\":1}\n",
      "INFO process=0 type=ok f=read value=1\n",
      "0\u00A0:ok\u00A0:read\u00A01\n",
  };
  for (size_t i = 0; i < ARRAY_SIZE(beginnings); i++)
    for (size_t j = 0; j <= ARRAY_SIZE(endings); j++) {
      struct bytes text = {0};
      bytes_append_format(&text, "%s", beginnings[i]);
      if (j < ARRAY_SIZE(endings))
        bytes_append_format(&text, "%s", endings[j]);
      else
        bytes_append(&text, "\0\0\0\0\nshutting down\n", 19);
      assert_refused_as((const char *)text.data, text.size, "h:2");
      bytes_free(&text);
    }
}

Test(envelopes, several_members_with_operations_are_refused) {
  static const char text[] =
      "{\"writes\":[{\"thread\":0,\"op\":\"write\",\"arg\":1,\"start\":1,\"end\":2}],"
      "\"reads\":[{\"thread\":0,\"op\":\"read\",\"result\":2,\"start\":3,\"end\":4}]}\n";
  assert_refused_as(text, strlen(text), "both \"writes\" and \"reads\"");
}

Test(envelopes, a_list_may_be_longer_than_the_beginning_of_the_file) {
  struct bytes text = {0};
  bytes_append_format(&text, "{\"history\":[");
  for (int i = 0; i < 10000; i++)
    bytes_append_format(&text, "%s{\"process\":%d,\"type\":\"invoke\",\"f\":\"read\"}", i > 0 ? "," : "", i);
  bytes_append_format(&text, "]}");
  struct history *history = parsed_bytes(text.data, text.size, NULL);
  cr_assert_eq(history->count, 10000);
  history_free(history);
  bytes_free(&text);
}

Test(envelopes, lists_in_an_object) {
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

/* These values look like something that a tool added, in a member that a logger might have. */
Test(envelopes, an_operation_is_read_as_it_stands) {
  static const char *const values[] = {
      "\"a\u00A0b\"",
      "\"\u201Ca\u201D\"",
      "\"&quot;\"",
      "\"\\u001b[0m\"",
      "\"x: [1, 2\"",
      "\"1 :invoke :read nil\"",
      "\"{\\\"process\\\":1,\\\"type\\\":\\\"invoke\\\",\\\"f\\\":\\\"read\\\"}\""};
  static const char *const forms[][3] = {
      {"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":", ",\"msg\":", "}\n"},
      {"INFO {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":", ",\"log\":", "}\n"},
      {"{\"thread\":0,\"op\":\"write\",\"start\":1,\"end\":2,\"arg\":", ",\"message\":", "}\n"},
      {"{:process 0, :type :invoke, :f :write, :value ", ", :msg ", "}\n"},
      {"INFO {:process 0, :type :invoke, :f :write, :value ", ", :msg ", "}\n"},
      {"0\t:invoke\t:write\t", "\t", "\n"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(values); i++)
    for (size_t j = 0; j < ARRAY_SIZE(forms); j++) {
      struct bytes text = {0};
      bytes_append_format(&text, "%s%s%s%s%s", forms[j][0], values[i], forms[j][1], values[i], forms[j][2]);
      struct history *history = parsed_bytes(text.data, text.size, NULL);
      cr_assert(history->count == 1 &&
                    text_equal(operation_input(&history->operations[0]), text_of(values[i])),
                "%s", (const char *)text.data);
      history_free(history);
      bytes_free(&text);
    }
}

Test(envelopes, different_cells_stay_different) {
  static const char *const cells[] = {"a",       "\"a \"",  "\" a\"", "\"a,\"", "\",a\"",
                                      "\"a;b\"", "a\u00A0", "7",      "007",    "\x1B[1ma"};
  struct bytes text = {0};
  bytes_append_format(&text, "process,type,value,f\r\n");
  for (size_t i = 0; i < ARRAY_SIZE(cells); i++)
    bytes_append_format(&text, "%zu,invoke,%s,write\r\n", i, cells[i]);
  struct history *history = parsed_bytes(text.data, text.size, NULL);
  for (size_t i = 0; i < ARRAY_SIZE(cells); i++)
    for (size_t j = 0; j < i; j++)
      cr_assert(
          !text_equal(operation_input(&history->operations[i]), operation_input(&history->operations[j])),
          "%s and %s", cells[i], cells[j]);
  history_free(history);
  bytes_free(&text);
}

/* The second operation was logged before the first one, so the file joins two logs. */
Test(envelopes, the_nearest_time_orders_an_operation) {
  static const char *const forms[][3] = {
      {"{\"level\":30,\"time\":179946002900", ",\"op\":", "}\n"},
      {"{\"__REALTIME_TIMESTAMP\":\"179946002900000", "\",\"op\":", "}\n"},
      {"179946002900", " INFO ", "\n"},
      {"store/20260101T090000Z/a.log:2026-01-01 10:00:0", ",000 INFO ", "\n"},
  };
  static const int times[] = {7, 8, 1, 2};
  for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
    struct bytes text = {0};
    for (int line = 0; line < 4; line++)
      bytes_append_format(&text, "%s%d%s{\"process\":%d,\"type\":\"%s\",\"f\":\"read\"}%s", forms[i][0],
                          times[line], forms[i][1], line / 2, line % 2 ? "ok" : "invoke", forms[i][2]);
    assert_refused_as((const char *)text.data, text.size, "--merge-by-time");
    bytes_free(&text);
  }
}
