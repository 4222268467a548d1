/* Tests other tools' formats: reading, writing and error messages. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "histories/test/parsed.h"
#include "histories/test/random_history.h"

static void expect(const char *text, const char *first, const char *last) {
  char words[200];
  struct history *history = parsed(text);
  operation_print(&history->operations[0], words, sizeof words);
  cr_assert_str_eq(words, first);
  operation_print(&history->operations[history->count - 1], words, sizeof words);
  cr_assert_str_eq(words, last);
  history_free(history);
}

Test(foreign, edn) {
  expect("{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0 :type :ok :f :read :value 3N}\n",
         "read -> ok 3", "read -> ok 3");
  expect("; Jepsen's\n[{:process 0 :type :invoke :f :cas :value [1 +2]} #_{:x 1}\n"
         " #jepsen.history.Op{:process 0, :type :fail, :f :cas, :value (1 2), :error [:no \\a \"b\nc\"]}]",
         "cas [1,2] -> fail [\"no\",\"a\",\"b\\u000ac\"]", "cas [1,2] -> fail [\"no\",\"a\",\"b\\u000ac\"]");
  expect("{:process :nemesis :type :info :f :start :value {0 #{1}}}\n"
         "{:process 1 :type :invoke :f :mkdir :value {:path \"/a\" :parents true}}",
         "mkdir /a with parents -> unknown", "mkdir /a with parents -> unknown");
}

Test(foreign, logs_of_jepsen) {
  expect("INFO  jepsen.core - Running\nINFO  jepsen.util - 0\t:invoke\t:write\t4\n"
         "2015-01-01 10:00:00 INFO  jepsen.util - 1   :invoke :read   nil\n0\t:info\t:write\t:timed-out\n",
         "write 4 -> unknown \"timed-out\"", "read -> unknown");
}

Test(foreign, comments_after_values) {
  expect("0\t:invoke\t:write\t4 ; first\n0\t:ok\t:write\t4\t; fine\n", "write 4 -> ok 4", "write 4 -> ok 4");
  expect("0 :invoke :read nil ; first\n0 :ok :read 4   ; fine\n", "read -> ok 4", "read -> ok 4");
}

Test(foreign, vectors_of_knossos) {
  expect("[0 :invoke :write 4]\n[0 :ok :write 4] ; fine\n[1 :invoke :read nil] [1 :ok :read [5 6]]",
         "write 4 -> ok 4", "read -> ok [5,6]");
  expect("[[0 :invoke :read nil]\n [:nemesis :info :start nil]\n [0 :ok :read 5]]", "read -> ok 5",
         "read -> ok 5");
}

Test(foreign, missing_values_in_tables) {
  static const char *const missing[] = {"", "NULL", "null", "None", "NA", "nil", "NaN", "\\N"};
  char text[200];
  for (size_t i = 0; i < ARRAY_SIZE(missing); i++) {
    snprintf(text, sizeof text, "process,type,f,value\n0,invoke,read,%s\n0,ok,read,%s\n```\n", missing[i],
             missing[i]);
    expect(text, "read -> ok null", "read -> ok null");
  }
  expect("0\t:invoke\t:read\tNULL\n0\t:ok\t:read\tNA\n", "read -> ok null", "read -> ok null");
  expect("process,type,f,value\n0,invoke,write,\"NULL\"\n0,ok,write,\"NA\"\n", "write \"NULL\" -> ok \"NA\"",
         "write \"NULL\" -> ok \"NA\"");
}

Test(foreign, arrays_of_elle) {
  expect(
      "[{\"process\":0,\"type\":\"invoke\",\n \"f\":\"add\",\"value\":\"\\\"}\"}\n,{\"process\":0,\"type\":\"ok\",\"f\":\"add\"}]",
      "add \"\\\"}\" -> ok", "add \"\\\"}\" -> ok");
  struct history *empty = parsed("[]");
  cr_assert_eq(empty->count, 0);
  history_free(empty);
}

#define ETCD(input, output)                                                                                  \
  "{\"ClientId\":3,\"Input\":{" input "},\"Call\":10,\"Output\":{" output "},\"Return\":20}\n"

Test(foreign, operations_of_etcd) {
  expect(ETCD("\"Range\":{\"Start\":\"k\"}", "\"Range\":{\"KVs\":[]}"), "get on \"k\" -> ok null",
         "get on \"k\" -> ok null");
  expect(
      ETCD(
          "\"Range\":{\"Start\":\"a\",\"End\":\"z\"}",
          "\"Range\":{\"KVs\":[{\"Key\":\"b\",\"Value\":{\"Value\":\"1\"}},{\"Key\":\"c\",\"Value\":{\"Hash\":77}}]}"),
      "get on \"b\" -> ok \"1\"", "get on \"c\" -> ok 77");
  expect(
      ETCD("\"Txn\":{\"OperationsOnSuccess\":[{\"Type\":\"put-operation\",\"Put\":{\"Key\":\"k\",\"Value\":"
           "{\"Value\":\"v\"},\"LeaseID\":4}}]}",
           "\"Txn\":{\"Results\":[{}]}"),
      "put \"v\" on \"k\" -> ok", "delete on \"k\" -> unknown");
  expect(
      ETCD(
          "\"Txn\":{\"OperationsOnSuccess\":[],\"OperationsOnFailure\":[{\"Type\":\"delete-operation\",\"Delete\":"
          "{\"Key\":\"k\"}}]}",
          "\"Error\":\"timed out\""),
      "delete on \"k\" -> unknown", "delete on \"k\" -> unknown");
  expect(ETCD("\"Range\":{\"Start\":\"a\",\"End\":\"z\",\"KeysOnly\":true}",
              "\"Range\":{\"KVs\":[{\"Key\":\"b\"},{\"Key\":\"c\",\"Value\":{}}],\"Count\":3}"),
         "exists on \"b\" -> ok true", "exists on \"c\" -> ok true");
  expect(ETCD("\"Range\":{\"Start\":\"k\"}", "\"Range\":{\"KVs\":null,\"Count\":1}"),
         "exists on \"k\" -> ok true", "exists on \"k\" -> ok true");
}

/* Malformed inputs with the position and text of their errors. */
static const struct {
  const char *text, *message;
} defects[] = {
    {"{:process 0 :type :invoke\n :f \"read}", "h:2:5: unterminated string"},
    {"{:process 0 :type :invoke", "h:1:26: unterminated list or map"},
    {"{:process 0 :type :invoke :f \"read}\n{:process 0 :type :ok}\n{:process 1}",
     "h:1:30: unterminated string"},
    {"{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f \"read}\n{:process 1}",
     "h:2:26: unterminated string"},
    {"[{:process 0}\n 7]", "h:2:2: an operation must be a map"},
    {"{:process 0 :type :invoke :f :read}\n\n  {:process 0 :type :invoke :f :read}",
     "h:3:3: process 0 invokes while its operation"},
    {"{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :write}",
     "h:1:37: process 0 completes write"},
    {"{:type :invoke :f :read}", "h:1:1: \"process\" is missing"},
    {"{:process 0 :type :invoke :f :mkdir :value {:path 7}}", "h:1:1: in \"path\": expected a string"},
    {"[{\"process\":0 \"type\":1}]", "h:1:2: in \"process\": expected a comma"},
    {"[{\"process\":0}, x]", "h:1:17: an operation must be an object"},
    {"[{\"process\":0,\"type\":\"invoke\"},{\"type\":\"ok\n{\"type\":\"ok\"}]",
     "h:1:32: unterminated object"},
    {"0\t:invoke\t:read\tnil\n0\t:ok\t:read\t\"x\n", "h:2:1: unterminated string"},
    {"0 :invoke :write 1 2\n", "h:1:1: unexpected \"2\" after the value"},
    {"10:00:01 :invoke :read nil\n10:00:02 :ok :read 1\n", "h:2:1: process 10:00:02"},
    {"0,:invoke,:write,1\n0,:ok,\"write,1\n", "h:2:1: unterminated quoted cell"},
    {"process,type,f\n,ok,read\n", "h:2:1: \"process\" is missing"},
    {"words\n{\"history\":1,\"model\":\"fs\"}\n", "h:1: this line is not an operation"},
    {"Linearizable prefix was:\n0\t:invoke\t:read\tnil\n", "h:1:1: this is a report"},
    {"{\"ClientId\":1,\"Input\":{\"Type\":\"txn\"}}", "h:1:1: this is not an operation of etcd"},
    {"{\"Call\":1,\"Return\":2,\"Input\":{\"X\":1}}", "h:1:1: the operation has no function"},
    {"{\"Call\":3,\"Return\":2,\"Input\":{\"Range\":{\"Start\":\"k\"}},\"Output\":{\"Revision\":1}}",
     "h:1:1: Return is earlier"},
};

Test(foreign, every_error_has_its_position) {
  for (size_t i = 0; i < ARRAY_SIZE(defects); i++)
    assert_refused_as(defects[i].text, strlen(defects[i].text), defects[i].message);
}

/* Torn inputs with their last operation and the line of the dropped one. */
static const struct {
  const char *text, *last, *warning;
} torn[] = {
    {"{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f \"re", "read -> unknown", "h:2: "},
    {"[{:process 0 :type :invoke :f :read}", "read -> unknown", "h:1: "},
    {"[{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"},\n{\"process\":", "read -> unknown", "h:2: "},
    {"0\t:invoke\t:read\tnil\n0\t:ok\t:read\t[\"x", "read -> unknown", "h:2: "},
    {"0\t:invoke\t:read\tnil\n0\t:ok\t:re", "read -> unknown", "h:2: "},
    {"process,type,f,value\n0,invoke,read,\n0,ok,re", "read -> unknown", "h:3: "},
    {"process,type,f,value\n0,invoke,read,\n0,ok,read,\"x", "read -> unknown", "h:3: "},
    {"[0 :invoke :read nil]\n[0 :ok :re", "read -> unknown", "h:2: "},
};

Test(foreign, a_torn_last_operation_is_dropped_with_a_warning) {
  for (size_t i = 0; i < ARRAY_SIZE(torn); i++) {
    struct history *history = NULL;
    struct error error = {0}, warning = {0};
    char words[200];
    cr_assert_eq(history_parse("h", torn[i].text, strlen(torn[i].text), &history, &warning, &error), 0, "%s",
                 error.message);
    cr_assert(warning.code == ERR_CORRUPT && strncmp(warning.message, torn[i].warning, 5) == 0,
              "%s\nsays: %s", torn[i].text, warning.message);
    operation_print(&history->operations[history->count - 1], words, sizeof words);
    cr_assert_str_eq(words, torn[i].last);
    history_free(history);
  }
}

Test(foreign, an_exported_history_reads_back) {
  const char *path = temporary_path("export");
  for (uint64_t seed = 0; seed < 200; seed++) {
    struct history *history = random_history(seed, 20), *read = NULL;
    struct error error = {0};
    cr_assert_eq(history_export(history, seed % 2 ? FORMAT_EDN : FORMAT_ELLE, path, &error), 0);
    cr_assert_eq(history_read(path, &read, NULL, &error), 0, "seed %d: %s", (int)seed, error.message);
    read->header = history->header;
    assert_histories_equal(history, read);
    history_free(history);
    history_free(read);
  }
  unlink(path);
}

/* ---- Compressed files ---- */

#define LINES 40000

static struct bytes many_lines(void) {
  struct bytes text = {0};
  for (int i = 0; i < LINES; i++)
    bytes_append_format(&text,
                        "{\"time\":%d,\"process\":%d,\"type\":\"invoke\",\"f\":\"write\",\"value\":%d}\n", i,
                        i, i * 7);
  return text;
}

static void expect_lines(const char *path) {
  struct history *history = NULL;
  struct error error = {0};
  cr_assert_eq(history_read(path, &history, NULL, &error), 0, "%s", error.message);
  cr_assert_eq(history->count, LINES);
  history_free(history);
}

static void expect_damage(const char *path, struct bytes *packed, size_t size) {
  struct history *history = NULL;
  struct error error = {0};
  cr_assert_eq(file_replace(path, packed->data, size, &error), 0);
  cr_assert_eq(history_read(path, &history, NULL, &error), ERR_BAD_INPUT);
  cr_assert(strstr(error.message, "the compressed data is corrupt"), "%s", error.message);
}

Test(foreign, files_of_gzip) {
  const char *path = temporary_path("gzip");
  struct bytes text = many_lines(), packed = {0};
  struct error error;
  /* Two concatenated members form one file. */
  for (int half = 0; half < 2; half++) {
    gzFile file = gzopen(path, half ? "ab" : "wb");
    const size_t middle = text.size / 2, size = half ? text.size - middle : middle;
    cr_assert_eq(gzwrite(file, text.data + (half ? middle : 0), (unsigned)size), (int)size);
    gzclose(file);
  }
  expect_lines(path);
  cr_assert_eq(file_read(path, &packed, &error), 0);
  memset(bytes_reserve(&packed, 512), 0, 512);
  cr_assert_eq(file_replace(path, packed.data, packed.size + 512, &error), 0);
  expect_lines(path);
  expect_damage(path, &packed, packed.size - 20);
  packed.data[packed.size / 2] ^= 0x55;
  expect_damage(path, &packed, packed.size);
  unlink(path);
  bytes_free(&text);
  bytes_free(&packed);
}

Test(foreign, files_of_zstd) {
  const char *path = temporary_path("zstd");
  struct bytes text = many_lines(), packed = {0};
  struct error error;
  const size_t size = ZSTD_compress(bytes_reserve(&packed, ZSTD_compressBound(text.size)),
                                    ZSTD_compressBound(text.size), text.data, text.size, 3);
  cr_assert(!ZSTD_isError(size));
  cr_assert_eq(file_replace(path, packed.data, size, &error), 0);
  expect_lines(path);
  /* pzstd puts a skippable frame with the size before each frame. Other tools may put such frames
   * anywhere. */
  struct bytes framed = {0};
  for (uint32_t i = 0; i < 3; i++) {
    bytes_append_le32(&framed, 0x184D2A50 + 7 * i);
    bytes_append_le32(&framed, 4);
    bytes_append_le32(&framed, (uint32_t)size);
    if (i == 1)
      bytes_append(&framed, packed.data, size);
  }
  cr_assert_eq(file_replace(path, framed.data, framed.size, &error), 0);
  expect_lines(path);
  /* lz4 has skippable frames too. */
  framed.size = 12;
  bytes_append_le32(&framed, 0x184D2204);
  struct history *history = NULL;
  cr_assert_eq(file_replace(path, framed.data, framed.size, &error), 0);
  cr_assert_eq(history_read(path, &history, NULL, &error), ERR_BAD_INPUT);
  cr_assert(strstr(error.message, "lz4 -d"), "%s", error.message);
  bytes_free(&framed);
  expect_damage(path, &packed, size - 20);
  packed.data[4] ^= 0x08; /* A reserved bit of the frame header */
  expect_damage(path, &packed, size);
  unlink(path);
  bytes_free(&text);
  bytes_free(&packed);
}

/* These files are translated in several pieces, whose ends fall at many different places. */
Test(foreign, large_files) {
  static const struct {
    const char *head, *pair, *tail;
    unsigned lines; /* Of a pair */
  } forms[] = {
      {"", "; {\n{:process 0 :type :invoke :f :write :value {:a \"}{%u\"}}\n#_{} #op{:process 0 :type :ok}\n",
       "", 3},
      {"[", "{:process 0 :type :invoke :f :write :value {:a \"é{%u\"}} {:process 0 :type :ok}", "]", 0},
      {"[",
       "{\"process\":0,\n\"type\":\"invoke\",\"f\":\"write\",\"value\":{\"a\":\"\\\"{%u\"}},{\"process\":0,\"type\":\"ok\"},",
       "]", 1},
  };
  const unsigned count = 40000;
  for (size_t form = 0; form < ARRAY_SIZE(forms); form++) {
    struct bytes text = {0}, place = {0};
    size_t middle = 0;
    bytes_append_format(&text, "%s", forms[form].head);
    for (unsigned i = 0; i < count; i++) {
      const char *number = strstr(forms[form].pair, "%u");
      middle = i == count / 2 ? text.size : middle;
      bytes_append_format(&text, "%.*s%u%s", (int)(number - forms[form].pair), forms[form].pair, i,
                          number + 2);
    }
    struct error warning;
    struct history *history = parsed_bytes(text.data, text.size - 10, &warning);
    cr_assert(history->count == count && strstr(warning.message, "incomplete"), "form %zu", form);
    history_free(history);
    bytes_append_format(&text, "%s", forms[form].tail);
    history = parsed_bytes(text.data, text.size, &warning);
    cr_assert(history->count == count && history->event_count == 2 * count && warning.code == 0);
    for (unsigned i = 0; i < count; i++)
      if (strtoul(strrchr(operation_input(&history->operations[i]).data, '{') + 1, NULL, 10) != i)
        cr_assert_fail("form %zu, operation %u", form, i);
    history_free(history);

    /* An operation that is damaged in the middle of the file is an error at its own place. */
    char *all = (char *)text.data, *open = strchr(all + middle + (form == 0 ? 3 : 0), '{');
    const char *newline = memrchr(all, '\n', (size_t)(open - all));
    bytes_append_format(&place, "h:%u:%td:", 1 + count / 2 * forms[form].lines + (form == 0),
                        open - (newline ?: all - 1));
    strstr(open, "invoke")[1] = 'x';
    struct error error;
    cr_assert_eq(history_parse("h", all, text.size, &history, NULL, &error), ERR_BAD_INPUT);
    cr_assert(strstr(error.message, (const char *)place.data), "form %zu: %s", form, error.message);
    strstr(open, "ixvoke")[1] = 'n';
    strstr(open, "\"}}")[2] = ' ';
    cr_assert_eq(history_parse("h", all, text.size, &history, NULL, &error), ERR_BAD_INPUT, "form %zu", form);
    bytes_free(&text);
    bytes_free(&place);
  }
}
