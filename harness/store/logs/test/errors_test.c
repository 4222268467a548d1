/* Tests which lines of a log count as the same error. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "harness/common/document.h"
#include "harness/store/logs/errors.h"
#include "harness/store/logs/message.h"
#include "harness/test/scratch.h"

TestSuite(log_errors, SCRATCH);

/* Returns the entry of a node with this log, in which apostrophes stand for quotes. Frees the log. */
static json_t *search(struct bytes *log, const char *pattern) {
  for (char *quote = (char *)log->data; (quote = strchr(quote, '\''));)
    *quote = '"';
  scratch_write("nodes/n1/log", (const char *)log->data);
  bytes_free(log);
  json_t *found = log_errors_find(scratch, pattern, NULL), *node = json_incref(json_array_get(found, 0));
  json_decref(found);
  return node;
}

Test(log_errors, log_lines_that_match_are_counted_per_node) {
  scratch_write("nodes/n1/log", "fine\n");
  scratch_write("nodes/n3/log", "no panic\npanic: \xff\r\nfine\nFATAL");
  json_t *found = log_errors_find(scratch, "^panic|FATAL$", NULL);
  cr_assert_eq(json_array_size(found), 1);
  cr_expect_str_eq(document_string(json_array_get(found, 0), "node", ""), "n3");
  cr_expect_eq(strncmp(document_string(json_array_get(found, 0), "line", ""), "panic: ", 7), 0);
  cr_expect_eq(document_integer(json_array_get(found, 0), "count", 0), 2);
  json_decref(found);
}

Test(log_errors, only_the_message_counts_in_every_format) {
  static const char *const formats[][3] = {
      /* The message replaces the ~. */
      {"\"error\"", "{'level':'error','ts':1.5,'caller':'a.go:8','msg':'~','node':'alpha','term':4}",
       "{'level':'error','ts':2.5,'caller':'b.go:9','msg':'~','node':'beta','index':7}"},
      {"ERROR", "{'message': '~', 'traceId': 'aZk', 'level': 'ERROR'}",
       "{'message': '~', 'traceId': 'bQ', 'level': 'ERROR'}"},
      {"level=error", "level=error msg='it failed' err='~' peer=alpha",
       "level=error msg='it failed' err='~' peer=beta"},
      {"ERROR", "Fri Jan 1 10:00 CET [main] ERROR o.a.Store - ~",
       "Sat Jul 3 11:00 CEST [sync] ERROR o.a.Store - ~"},
      {"^E[0-9]", "E0102 10:00:00.1 71 a.cc:8] ~ in /a/b after 3µs",
       "E0203 10:00:00.2 72 a.cc:9] ~ in /c after 12ms"},
      {"aborting", "\033[31m~, aborting", "~, aborting"},
      {"ERROR", "[2027/01/02] [ERROR] ['~'] [region=4]", "[2027/01/03] [ERROR] ['~'] [region=5]"},
      {"Traceback", "Traceback (most recent call last):\n  File a\nOSError: ~",
       "Traceback (most recent call last):\n  File b\nOSError: ~"},
      {"error", "error n1 ~", "error n2 ~"},
      {"ASSERTION", "1:M 02 Jan # === ASSERTION FAILED ===\n1:M 02 Jan # ==> ~",
       "2:M 03 Feb # === ASSERTION FAILED ===\n2:M 03 Feb # ==> ~"},
      {"panicked", "thread panicked at a.rs:1:2:\n~", "thread panicked at a.rs:3:4:\n~"},
      {"ERROR", "ERROR Unexpected\njava.io.IOException: ~\n\tat a",
       "ERROR Unexpected\njava.io.IOException: ~\n\tat b"}};
  char first[400], second[400];
  snprintf(first, sizeof first, "%300s one", "");
  for (size_t i = 0; i < 300; i += 2)
    first[i] = 'w';
  snprintf(second, sizeof second, "%.300s two", first);
  const char *const messages[] = {"could not connect to server",
                                  "could not write to file",
                                  "bad page",
                                  "bad checksum",
                                  "page bad",
                                  "errno 5",
                                  "errno 28",
                                  "os error 5",
                                  "os error 28",
                                  "ORA-00600",
                                  "ORA-01555",
                                  "HTTP 500",
                                  "HTTP 503",
                                  "S3Timeout",
                                  "CRC32Mismatch",
                                  "I/O failure",
                                  "failure",
                                  "节点1不可达",
                                  "节点1数据损坏",
                                  first,
                                  second};
  for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
    struct bytes log = {0};
    for (size_t k = 0; k < 2 * ARRAY_SIZE(messages); k++) {
      const char *format = formats[i][1 + k % 2], *place = strchr(format, '~');
      bytes_append_format(&log, "%.*s%s%s\n", (int)(place - format), format, messages[k / 2], place + 1);
    }
    json_t *node = search(&log, formats[i][0]);
    cr_expect_eq(json_array_size(json_object_get(node, "messages")), ARRAY_SIZE(messages), "%s",
                 formats[i][1]);
    json_decref(node);
  }
}

Test(log_errors, a_field_may_have_an_error_code) {
  const struct log_message message = log_message_of("{\"msg\":\"failed\",\"term\":3,\"error\":28}", 0);
  cr_expect_str_eq(message.text, "failed error 28");
}

Test(log_errors, variants_crowd_out_nothing_and_an_overflow_is_stated) {
  for (int has_variants = 0; has_variants < 2; has_variants++) {
    struct bytes log = {0};
    for (int i = 0; i < 600; i++) {
      const char name[] = {(char)('a' + i % 26), (char)('a' + i / 26), '\0'};
      bytes_append_format(&log, "ERROR %s %s\n", has_variants ? "cannot reach" : name, name);
    }
    bytes_append_format(&log, "ERROR data corrupted\n");
    json_t *node = search(&log, "ERROR");
    cr_expect_eq(log_error_line(node, "ERROR data corrupted") && log_error_line(node, "ERROR cannot reach *"),
                 has_variants);
    cr_expect_eq(document_boolean(node, "truncated", false), !has_variants);
    json_decref(node);
  }
}

/* Each character is a word. */
static bool matches_simply(const char *pattern, const char *message) {
  if (*pattern == '*' && matches_simply(pattern + 1, message))
    return true;
  if (!*pattern || !*message)
    return *pattern == *message;
  return (*pattern == '*' || *pattern == *message) && matches_simply(pattern + 1, message + 1);
}

Test(log_errors, a_star_stands_for_at_most_one_word) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 20000; round++) {
    char plain[2][8] = {{0}}, spaced[2][16] = {{0}};
    for (size_t k = 0; k < 2; k++)
      for (size_t i = 0, count = random_below(&random, 6); i < count; i++) {
        spaced[k][2 * i] = plain[k][i] = "ab*"[random_below(&random, 3)];
        spaced[k][2 * i + 1] = i + 1 < count ? ' ' : '\0';
      }
    cr_assert_eq(log_message_matches(spaced[0], spaced[1]), matches_simply(plain[0], plain[1]), "%s, %s",
                 plain[0], plain[1]);
  }
}
