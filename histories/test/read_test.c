/* Tests the reader: it accepts any JSON that is a history, and has a specific message for every error. */
#include <criterion/criterion.h>
#include <sys/stat.h>
#include <unistd.h>

#include "histories/test/parsed.h"
#include "histories/test/random_history.h"

static struct history *parse(const char *text) {
  struct error warning;
  struct history *history = parsed_bytes(text, strlen(text), &warning);
  cr_assert_eq(warning.code, 0, "%s", warning.message);
  return history;
}

#define INVOKE "{\"time\":1,\"process\":1,\"type\":\"invoke\",\"f\":\"stat\",\"value\":{\"path\":\"/\"}}\n"
#define HEADER "{\"history\":1}\n"
#define AT(time, process, rest) "{\"time\":" #time ",\"process\":" #process "," rest "}\n"
#define DO(f, value) "\"type\":\"invoke\",\"f\":\"" f "\",\"value\":" value
#define OK(f, value) "\"type\":\"ok\",\"f\":\"" f "\",\"value\":" value

Test(read, members_in_any_order_with_escapes_and_unknown_keys) {
  struct history *history = parse(
      " {\"value\" : {\"x\":[[],{}, -1.5e+3 ,true,null,\"\\u0000\"], \"dst\":\"\\u00e4\\ud83d\\ude00\\n\\\"\" ,"
      "\"src\":\"\\/a\"}, \"\\u0066\":\"ren\\u0061me\",\"type\" : \"invoke\",\"op\":18446744073709551615,"
      "\"process\":-5, \"time\":-9223372036854775808}\r\n\n"
      "{\"error\":{\"why\":1,\"at\":3,\"code\":\"version-mismatch\",\"version\":8},\"time\":0,\"type\":\"fail\","
      "\"f\":\"rename\",\"process\":-5,\"index\":7,\"node\":\"n1\",\"term\":3,\"commit\":null}");
  cr_assert_eq(history->count, 1);
  const struct operation *operation = &history->operations[0];
  cr_assert_str_eq(operation->arguments->path.data, "/a");
  cr_assert_str_eq(operation->arguments->destination.data, "\u00e4\U0001F600\n\"");
  cr_assert_eq(operation->op_id, UINT64_MAX);
  cr_assert_eq(operation->process, -5);
  cr_assert_eq(operation->invoke_time_ns, INT64_MIN);
  cr_assert_eq(operation->invoke_index, 0);
  cr_assert_eq(operation->complete_index, 7);
  cr_assert_eq(operation->outcome, OUTCOME_FAIL);
  cr_assert_eq(operation->answer->code, ANSWER_VERSION_MISMATCH);
  /* "at" applies only to batches. */
  cr_assert_eq(operation->answer->seen, SEEN_VERSION);
  cr_assert(operation->answer->version == 8 && operation->answer->at == 0);
  cr_assert(operation->node == 1 && operation_term(operation) == 3 && operation_commit(operation) == 0);
  history_free(history);
}

Test(read, omitted_members_of_a_result_are_not_seen) {
  struct history *history =
      parse(AT(1, 1, DO("stat", "{\"path\":\"/\"}")) AT(2, 1, OK("stat", "{\"version\":4,\"value\":null}"))
                AT(3, 1, DO("list", "{\"path\":\"/\"}")) AT(4, 1, OK("list", "null"))
                    AT(5, 1, DO("exists", "{\"path\":\"/\"}")) AT(6, 1, "\"type\":\"ok\",\"f\":\"exists\""));
  cr_assert_eq(history->operations[0].answer->seen, SEEN_VERSION);
  cr_assert_eq(history->operations[1].answer->seen, 0);
  cr_assert_eq(history->operations[2].answer->seen, 0);
  history_free(history);
}

Test(read, unknown_outcomes) {
  struct history *history = parse(
      INVOKE AT(1, 2, DO("stat", "{\"path\":\"/\"}")) AT(1, 3, DO("stat", "{\"path\":\"/\"}")) AT(
          1, 4, DO("stat", "{\"path\":\"/\"}")) AT(2, 1,
                                                   "\"type\":\"info\",\"f\":\"stat\",\"error\":\"timeout\"")
          AT(3, 2, "\"type\":\"info\",\"f\":\"stat\",\"error\":[\"indeterminate\", 5]")
              AT(3, 3,
                 "\"type\":\"info\",\"f\":\"stat\",\"value\":{\"path\":\"/\"},\"error\":{\"code\":\"odd\"}"));
  static const enum answer_code codes[] = {ANSWER_TIMEOUT, ANSWER_OTHER, ANSWER_OTHER, ANSWER_OTHER};
  for (size_t i = 0; i < 4; i++) {
    cr_assert_eq(history->operations[i].outcome, OUTCOME_INFO);
    cr_assert_eq(history->operations[i].answer->code, codes[i]);
    cr_assert_eq(history->operations[i].complete_event == NO_EVENT, i == 3);
  }
  history_free(history);
}

Test(read, a_torn_tail_is_dropped_with_a_warning) {
  static const char text[] = INVOKE AT(2, 1, OK("stat", "{}")) INVOKE;
  const size_t whole = sizeof INVOKE AT(2, 1, OK("stat", "{}")) - 1;
  for (size_t size = whole + 1; size < sizeof text - 2; size++) {
    struct history *history;
    struct error error, warning;
    cr_assert_eq(history_parse("h", text, size, &history, &warning, &error), 0, "%s", error.message);
    cr_assert_eq(warning.code, ERR_CORRUPT);
    cr_assert(strncmp(warning.message, "h:3: ", 5) == 0, "%s", warning.message);
    cr_assert_eq(history->count, 1);
    history_free(history);
  }
}

Test(read, a_last_line_without_a_newline_counts_when_it_is_whole) {
  struct history *history = parse("{\"history\":1,\"model\":\"r\\u0065g\"}");
  cr_assert_str_eq(history->model.data, "reg");
  cr_assert_eq(history->count, 0);
  history_free(history);
  history = parse("");
  cr_assert_eq(history->count, 0);
  history_free(history);
}

#define BATCH(operations) AT(1, 1, DO("batch", "{\"operations\":" operations "}"))
#define ANSWERED(answers) AT(2, 1, OK("batch", "{\"answers\":" answers "}"))

/* Malformed inputs, each with a part of the expected message. */
static const struct {
  const char *text, *message;
} defects[] = {
    {INVOKE "hello\n", "h:2: column 1: expected an object"},
    {INVOKE "[1]\n", "h:2: column 1: expected an object"},
    {"{\"time\":1,}\n", "h:1: column 11"},
    {"{\"time\":1 \"process\":1}\n", "expected a comma or the end of the object"},
    {"{\"time\" 1}\n", "expected a colon"},
    {"{\"a\":01}\n", "a number has a leading zero"},
    {"{\"a\":1.}\n", "expected a digit after the decimal point"},
    {"{\"a\":1e}\n", "expected a digit in the exponent"},
    {"{\"a\":nul}\n", "expected a JSON value"},
    {"{\"a\":[1,]}\n", "expected a JSON value"},
    {"{\"a\":[1 2]}\n", "a comma or the end of the list"},
    {"{\"a\":\"b\n", "or unterminated string"},
    {"{\"a\":\"\t\"}\n", "control character in a string"},
    {"{\"a\":\"\\x\"}\n", "malformed escape"},
    {"{\"a\":\"\\u12g4\"}\n", "malformed escape"},
    {"{\"a\":\"\\ud800\"}\n", "unpaired surrogate"},
    {"{\"a\":\"\\udc00\"}\n", "unpaired surrogate"},
    {"{\"a\":\"\\ud800\\u0041\"}\n", "unpaired surrogate"},
    {HEADER "{\"a\":\"\xC0\x80\"}\n", "invalid UTF-8"},
    {HEADER "{\"a\":\"\xED\xA0\x80\"}\n", "invalid UTF-8"},
    {HEADER "{\"a\":\"\xF4\x90\x80\x80\"}\n", "invalid UTF-8"},
    {"{} {}\n", "unexpected text after the end of the object"},
    {"{\"history\":2}\n", "the history has format 2, but this program reads format 1"},
    {"{\"history\":\"x\"}\n", "h:1: column 12, in \"history\": expected an integer"},
    {INVOKE "{\"history\":1}\n", "h:2: \"process\" is missing"},
    {"{\"process\":1}\n", "\"type\" is missing"},
    {"{\"process\":1,\"type\":\"invoke\"}\n", "\"f\" is missing"},
    {HEADER "{\"process\":1,\"type\":\"invoke\",\"f\":\"stat\"}\n", "\"time\" is missing"},
    {"{\"process\":0,\"time\":1.5}\n", "in \"time\": expected an integer"},
    {"{\"time\":9223372036854775808}\n", "in \"time\": expected an integer"},
    {"{\"time\":1,\"time\":1}\n", "in \"time\": duplicate key"},
    {"{\"index\":-1}\n", "in \"index\": expected an integer"},
    {"{\"op\":18446744073709551616}\n", "in \"op\": expected an integer"},
    {"{\"type\":\"done\"}\n", "unknown type \"done\"; expected invoke, ok, fail or info"},
    {INVOKE AT(2, 2, DO("chmod", "{}")), "unknown operation \"chmod\"; the operations are mkdir,"},
    {AT(1, 1, "\"type\":\"invoke\",\"f\":\"stat\""), "\"value\" is missing"},
    {AT(1, 1, "\"type\":\"invoke\",\"f\":\"stat\",\"value\":null"), "\"value\" is missing"},
    {AT(1, 1, DO("stat", "{}")), "\"path\" is missing"},
    {AT(1, 1, DO("stat", "[]")), "expected an object"},
    {AT(1, 1, DO("stat", "{\"path\":7}")), "in \"path\": expected a string"},
    {AT(1, 1, DO("stat", "{\"path\":\"a\",\"path\":\"b\"}")), "duplicate key"},
    {AT(1, 1, DO("rename", "{\"src\":\"/a\"}")), "\"dst\" is missing"},
    {AT(1, 1, DO("rename", "{\"path\":\"/a\",\"dst\":\"/b\"}")), "\"src\" is missing"},
    {AT(1, 1, DO("set", "{\"path\":\"/a\"}")), "\"value\" is missing"},
    {AT(1, 1, DO("set", "{\"path\":\"/a\",\"value\":\"\",\"if_version\":\"1\"}")), "in \"if_version\""},
    {AT(1, 1, DO("mkdir", "{\"path\":\"/a\",\"parents\":1}")), "expected true or false"},
    {AT(1, 1, DO("complete", "{\"path\":\"/a\"}")), "\"length\" is missing"},
    {AT(1, 1, DO("commit-block", "{\"length\":1}")), "\"block\" is missing"},
    {AT(1, 1, DO("batch", "{}")), "\"operations\" is missing"},
    {BATCH("[{\"f\":\"stat\",\"value\":{\"path\":\"/\"}}]"), "a mutation other than add-block or batch"},
    {BATCH("[{\"f\":\"add-block\",\"value\":{\"path\":\"/\"}}]"), "a mutation other than add-block or batch"},
    {BATCH("[{\"f\":\"batch\",\"value\":{\"operations\":[]}}]"), "a mutation other than add-block or batch"},
    {BATCH("[{\"value\":{}}]"), "needs an \"f\""},
    {BATCH("[{\"f\":\"mkdir\"}]"), "lacks its \"value\""},
    {BATCH("[{\"f\":\"mkdir\",\"value\":{\"path\":\"/a\"}}]") ANSWERED("[]"),
     "as many answers as operations"},
    {BATCH("[]") ANSWERED("[{}]"), "as many answers as operations"},
    {INVOKE AT(2, 1, OK("stat", "{\"kind\":\"link\"}")),
     "h:2: column 68, in \"kind\": expected \"dir\" or \"file\""},
    {INVOKE AT(2, 1, OK("stat", "{\"blocks\":[]}")), "in \"blocks\": expected an integer"},
    {INVOKE AT(2, 1, OK("stat", "7")), "expected an object"},
    {AT(1, 1, DO("list", "{\"path\":\"/\"}")) AT(2, 1, OK("list", "{\"entries\":[{}]}")),
     "an entry lacks its \"name\""},
    {AT(1, 1, DO("list", "{\"path\":\"/\"}")) AT(2, 1, OK("list", "{\"entries\":{}}")), "expected a list"},
    {AT(1, 1, DO("blocks", "{\"path\":\"/\"}")) AT(2, 1, OK("blocks", "{\"blocks\":[{}]}")),
     "lacks its \"block\""},
    {AT(1, 1, OK("stat", "{}")), "process 1 completes an operation that it has not invoked"},
    {INVOKE AT(2, 1, OK("list", "{}")), "completes list, but its invocation (index 0) is stat"},
    {INVOKE AT(2, 1, OK("stat", "{}")) AT(3, 1, OK("stat", "{}")), "h:3: process 1 completes"},
    {INVOKE INVOKE, "h:2: process 1 invokes while its operation of index 0 is open"},
    {INVOKE AT(2, 1, "\"type\":\"info\",\"f\":\"stat\"") AT(3, 1, DO("stat", "{\"path\":\"/\"}")),
     "h:3: process 1 invokes after its operation of index 0 ended in info"},
    {INVOKE AT(0, 2, DO("stat", "{\"path\":\"/\"}")), "time 0 comes after time 1; sort the lines"},
    {INVOKE AT(2, 1, OK("stat", "{}")) AT(2, 2, DO("stat", "{\"path\":\"/\"}")),
     "after a completion with the same time 2"},
    {"{\"index\":4,\"time\":1,\"process\":1,\"type\":\"invoke\",\"f\":\"stat\",\"value\":{\"path\":\"/\"}}\n"
     "{\"index\":4,\"time\":2,\"process\":1,\"type\":\"ok\",\"f\":\"stat\"}\n",
     "index 4 where at least 5 is expected"},
    {INVOKE AT(2, 1, "\"type\":\"fail\",\"f\":\"stat\""), "a fail needs an \"error\" with a \"code\""},
    {INVOKE AT(2, 1, "\"type\":\"fail\",\"f\":\"stat\",\"error\":{}"),
     "a fail needs an \"error\" with a \"code\""},
    {INVOKE AT(2, 1, "\"type\":\"fail\",\"f\":\"stat\",\"error\":\"odd\""),
     "unknown code, so its outcome is uncertain"},
    {INVOKE AT(2, 1, "\"type\":\"fail\",\"f\":\"stat\",\"error\":\"timeout\""), "record it as info"},
    {INVOKE AT(2, 1, "\"type\":\"info\",\"f\":\"stat\",\"error\":\"exists\""), "record it as fail"},
    {AT(1, 1, "\"op\":5," DO("delete", "{\"path\":\"/a\"}"))
         AT(2, 2, "\"op\":5," DO("delete", "{\"path\":\"/a\"}")),
     "op id 5 was already used by an earlier operation"},
    {AT(1, 1, "\"op\":5," DO("delete", "{\"path\":\"/a\"}")) AT(2, 1, "\"op\":6," OK("delete", "{}")),
     "the completion has op id 6, but its invocation has op id 5"},
    {"{\"history\":1,\"model\":\"fs\"}\n{\"time\":1,\"process\":\"nemesis\",\"type\":\"ok\",\"f\":\"heal\"}\n",
     "a nemesis line must have the type invoke"},
};

Test(read, every_error_has_its_message) {
  for (size_t i = 0; i < ARRAY_SIZE(defects); i++)
    assert_refused_as(defects[i].text, strlen(defects[i].text), defects[i].message);
}

Test(read, nesting_has_a_bound) {
  struct bytes text = {0};
  bytes_append_format(&text, "{\"x\":");
  for (int i = 0; i < 100000; i++)
    bytes_append(&text, "[", 1);
  bytes_append(&text, "\n", 1);
  bytes_append_u8(&text, 0);
  assert_refused_as((const char *)text.data, text.size - 1, "more than 64 deep");
  bytes_free(&text);
}

/* The documented nesting limit is exact, whatever the innermost level contains. */
Test(read, the_nesting_limit_is_exact) {
  static const struct {
    const char *before, *after;
  } forms[] = {{"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":", "}\n"},
               {"{:process 0, :type :invoke, :f :write, :value ", "}\n"},
               {"[\n{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":", "}\n]\n"}};
  for (size_t form = 0; form < ARRAY_SIZE(forms); form++)
    for (int deep = 64; deep <= 65; deep++)
      for (int full = 0; full < 2; full++) {
        struct bytes text = {0};
        bytes_append_format(&text, "%s", forms[form].before);
        for (int i = 0; i < deep; i++)
          bytes_append_format(&text, "[");
        bytes_append_format(&text, full ? "1" : "");
        for (int i = 0; i < deep; i++)
          bytes_append_format(&text, "]");
        bytes_append_format(&text, "%s", forms[form].after);
        struct history *history = NULL;
        struct error error = {0};
        const int result = history_parse("h", (char *)text.data, text.size, &history, NULL, &error);
        cr_expect_eq(result == 0, deep == 64, "form %zu, %d deep: %s", form, deep, error.message);
        if (result == 0)
          history_free(history);
        bytes_free(&text);
      }
}

Test(read, files_that_cannot_be_read) {
  struct history *history;
  struct error error;
  cr_assert_eq(history_read("/no/such/file", &history, NULL, &error), ERR_NOT_FOUND);
  cr_assert(strstr(error.message, "/no/such/file"), "%s", error.message);
  cr_assert_eq(history_read("/", &history, NULL, &error), ERR_IO);
  cr_assert(strstr(error.message, "cannot read /"), "%s", error.message);
}

/* Tests lines that span the chunks in which a file is read. */
Test(read, a_file_is_read_in_chunks) {
  const char *path = temporary_path("pieces.jsonl");
  struct history *history = history_new(), *read;
  struct error error;
  struct bytes name = {0};
  for (size_t i = 0; i < 3000; i++) {
    bytes_append_format(&name, "/%zu", i);
    struct arguments exists = {.kind = OPERATION_EXISTS, .path = text_make((char *)name.data, name.size)};
    struct answer answer = {.seen = SEEN_EXISTS, .exists = i % 2};
    history_complete(history, history_invoke(history, 1, 0, &exists, 0), OUTCOME_OK, &answer, 0);
  }
  cr_assert_eq(history_save(history, path, &error), 0);
  cr_assert_eq(history_read(path, &read, NULL, &error), 0, "%s", error.message);
  assert_histories_equal(history, read);
  bytes_free(&name);
  history_free(history);
  history_free(read);
  unlink(path);
}

Test(read, the_corpus) {
  struct bytes list = {0}, path = {0};
  struct error error;
  const char *source = getenv("ASSAY_SOURCE");
  cr_assert_not_null(source, "run by ctest, or set ASSAY_SOURCE to the root of the sources");
  bytes_append_format(&path, "%s/histories/corpus/verdicts.tsv", source);
  bytes_append(&path, "", 1);
  cr_assert_eq(file_read((char *)path.data, &list, &error), 0, "%s", error.message);
  bytes_append(&list, "", 1);
  size_t count = 0;
  for (char *line = strtok((char *)list.data, "\n"); line; line = strtok(NULL, "\n")) {
    if (line[0] == '#')
      continue;
    struct history *history;
    line[strcspn(line, "\t")] = '\0';
    bytes_clear(&path);
    bytes_append_format(&path, "%s/histories/corpus/%s", source, line);
    bytes_append(&path, "", 1);
    struct error warning;
    cr_assert_eq(history_read((char *)path.data, &history, &warning, &error), 0, "%s", error.message);
    cr_assert_eq(warning.code, 0);
    history_free(history);
    count++;
  }
  cr_assert_geq(count, 16);
  bytes_free(&list);
  bytes_free(&path);
}

Test(read, operations_of_a_batch_are_parsed_strictly) {
  static const char good[] = "{\"value\": {\"path\": \"/a\\u001b\", \"parents\": null}, \"f\": \"create\"}\n"
                             "{\"f\":\"rename\",\"value\":{\"src\":\"/a\",\"dst\":\"/b\"}}";
  static const struct {
    const char *line, *message;
  } bad[] = {
      {"{\"f\":\"delete\",\"value\":{\"path\":\"/a\",\"recursiv\":true}}",
       "column 47, in \"recursiv\": unknown key"},
      {"{\"f\":\"delete\",\"value\":{\"path\":\"/a\",\"parents\":true}}",
       "column 46, in \"parents\": unknown key"},
      {"{\"f\":\"delete\",\"value\":{\"path\":\"/a\"},\"at\":1}", "in \"at\": unknown key"},
      {"{\"f\":\"delete\",\"value\":{\"path\":\"/a\",\"path\":\"/b\"}}", "in \"path\": duplicate key"},
      {"{\"f\":\"mkdir\",\"f\":\"delete\",\"value\":{\"path\":\"/a\"}}", "in \"f\": duplicate key"},
      {"{\"f\":\"mkdir\",\"value\":{\"path\":\"/a\"}},{}", "column 36: unexpected text after"},
      {"{\"f\":\"stat\",\"value\":{\"path\":\"/a\"}}", "a mutation other than"},
      {"{\"f\":\"mkdir\"}", "lacks its \"value\""},
      {"", "expected an object"},
  };
  struct history *batch = NULL;
  struct error error = {0};
  cr_assert_eq(history_parse_batch("b", good, strlen(good), &batch, &error), 0, "%s", error.message);
  const struct arguments *args = batch->operations->arguments;
  cr_assert(args->kind == OPERATION_BATCH && args->item_count == 2);
  cr_assert(args->items[0].kind == OPERATION_CREATE && text_equal(args->items[0].path, text_of("/a\x1b")));
  cr_assert(text_equal(args->items[1].destination, text_of("/b")));
  history_free(batch);
  for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
    char text[200];
    snprintf(text, sizeof text, "{\"f\":\"mkdir\",\"value\":{\"path\":\"/c\"}}\n%s\n", bad[i].line);
    cr_assert_eq(history_parse_batch("b", text, strlen(text), &batch, &error), ERR_BAD_INPUT, "%s", text);
    cr_assert(!batch && strncmp(error.message, "b:2: ", 5) == 0 && strstr(error.message, bad[i].message),
              "%s", error.message);
  }
}
