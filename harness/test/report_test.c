#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/report/report.h"
#include "harness/test/scratch.h"

Test(html, markup_in_text_is_escaped) {
  struct bytes page = {0};
  html_text(&page, "<b a=\"x\">&'\n\x01\xe2\x80\xae\xff"
                   "é");
  bytes_append_u8(&page, 0);
  cr_expect_str_eq((char *)page.data, "&lt;b a=&quot;x&quot;&gt;&amp;&#39;\n\\x01\\u202e\xef\xbf\xbdé");
  bytes_free(&page);
}

/* Random bytes never yield a "<", an unescaped quote, or anything that is not UTF-8. */
Test(html, random_bytes_stay_text) {
  struct random random;
  random_seed(&random, 3);
  for (int round = 0; round < 20000; round++) {
    char text[16];
    const size_t size = (size_t)random_below(&random, sizeof text);
    for (size_t i = 0; i < size; i++)
      text[i] = (char)random_between(&random, 1, 255);
    text[size] = '\0';
    struct bytes page = {0};
    html_text(&page, text);
    bytes_append_u8(&page, 0);
    cr_assert_null(strpbrk((char *)page.data, "<>\"'"));
    json_t *utf8 = json_string((char *)page.data);
    cr_assert_not_null(utf8, "not UTF-8");
    json_decref(utf8);
    bytes_free(&page);
  }
}

TestSuite(report, SCRATCH);

static char *render(const struct history *history) {
  struct error error = {0};
  cr_assert_eq(report_write(scratch, history, &error), 0, "%s", error.message);
  return scratch_read("report.html");
}

static struct history *hostile_history(size_t count) {
  struct history *history = history_new();
  for (size_t i = 0; i < count; i++) {
    const struct arguments arguments = {.kind = OPERATION_STAT,
                                        .path = text_of("/</script><script>alert(1)")};
    const struct answer answer = {.code = i % 3 == 0 ? ANSWER_OK : ANSWER_NOT_FOUND};
    const int64_t now_ns = (int64_t)i * 1000000;
    const size_t position = history_invoke(history, (int64_t)i, i + 1, &arguments, now_ns);
    if (i % 3 != 2)
      history_complete(history, position, i % 3 == 0 ? OUTCOME_OK : OUTCOME_FAIL, &answer, now_ns + 500000);
  }
  return history;
}

Test(report, nothing_hostile_becomes_markup_and_nothing_is_fetched) {
  struct history *history = hostile_history(50);
  char *path = scratch_path("counterexample.jsonl");
  cr_assert_eq(history_save(history, path, NULL), 0);
  free(path);
  scratch_write("test.json", "{\"name\":\"</script><script>alert(1)\",\"command\":\"<script>alert(1)\"}");
  scratch_write("result.json", "{\"verdict\":\"invalid\",\"sentence\":\"<script>alert(1)\",\"explanation\":"
                               "\"<script>alert(1)\",\"history_verdict\":\"invalid\"}");
  scratch_write(
      "events.jsonl",
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"</script><script>alert(1)\",\"family\":\"x\","
      "\"targets\":[\"<script>alert(1)\"],\"time_ns\":1000}\n"
      "{\"event\":\"primary\",\"node\":\"<script>alert(1)\",\"term\":1,\"time_ns\":0}\n");
  char *page = render(history);
  cr_expect_null(strstr(page, "<script>alert"));
  cr_expect_not_null(strstr(page, "default-src 'none'"), "the page must not use the network");
  cr_expect_null(strstr(page, "sourceMappingURL"));
  cr_expect_not_null(strstr(page, "&lt;script&gt;alert(1)"));
  free(page);
  history_free(history);
}

Test(report, an_empty_run_still_gets_a_page) {
  char *page = render(NULL);
  cr_expect_not_null(strstr(page, "ended without a result"));
  free(page);
}

Test(report, a_history_that_cannot_be_read_is_named) {
  scratch_write("history.jsonl", "{\"history\":1}\n{\"type\":\"ok\",\"process\":0,\"f\":\"stat\"}\n");
  char *page = render(NULL);
  cr_expect_not_null(strstr(page, "history.jsonl:2: "));
  free(page);
}

/* The history compresses as badly as a real one can: 64 clients, six functions, three nodes and noisy
 * timestamps. */
Test(report, a_million_operations_fit_in_five_megabytes) {
  enum { COUNT = 1000000, CLIENTS = 64 };
  struct history *history = history_new();
  struct random random;
  size_t open[CLIENTS] = {0}; /* each client's open operation, as its position + 1 */
  random_seed(&random, 1);
  for (int64_t now_ns = 0; history->count < COUNT; now_ns += (int64_t)random_below(&random, 100000)) {
    const size_t client = (size_t)random_below(&random, CLIENTS);
    char path[32];
    snprintf(path, sizeof path, "/d/%u", (unsigned)random_below(&random, 50000));
    const struct arguments arguments = {.kind = (enum operation_kind)random_below(&random, 6),
                                        .path = text_of(path)};
    const struct answer answer = {.code = random_below(&random, 2) ? ANSWER_OK : ANSWER_NOT_FOUND};
    if (open[client] == 0) {
      open[client] = history_invoke(history, (int64_t)client, history->count + 1, &arguments, now_ns) + 1;
      continue;
    }
    history_complete(history, open[client] - 1, answer.code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL, &answer,
                     now_ns);
    history->operations[open[client] - 1].node = 1 + (int32_t)random_below(&random, 3);
    open[client] = 0;
  }
  char *page = render(history);
  cr_expect_leq(strlen(page), 5000000);
  cr_expect_not_null(strstr(page, "\"total\":1000000"));
  cr_expect_not_null(strstr(page, "\"lines\":"), "the operation texts did not fit");
  free(page);
  history_free(history);
}

/* Returns a history of reads of one file, each by its own process. n1 serves them in term 3, except that n2
 * serves the last one in term 4. */
static struct history *read_history(const char *path, const int64_t (*times)[2], size_t count) {
  struct history *history = history_new();
  for (size_t i = 0; i < count; i++) {
    const struct arguments arguments = {.kind = OPERATION_STAT, .path = text_of(path)};
    const struct answer answer = {.code = ANSWER_OK};
    const size_t at = history_invoke(history, (int64_t)i, i + 1, &arguments, times[i][0]);
    history_complete(history, at, OUTCOME_OK, &answer, times[i][1]);
    history->operations[at].node = i + 1 < count ? 1 : 2;
    history_set_hints(history, &history->operations[at], (struct hints){.term = i + 1 < count ? 3 : 4});
  }
  return history;
}

static void save_counterexample(const struct history *history) {
  char *path = scratch_path("counterexample.jsonl");
  cr_assert_eq(history_save(history, path, NULL), 0);
  free(path);
  scratch_write("result.json", "{\"verdict\":\"invalid\",\"history_verdict\":\"invalid\"}");
}

Test(report, a_violation_is_shown_in_full_with_node_term_and_time, .timeout = 20) {
  char path[300] = "/";
  memset(path + 1, 'x', sizeof path - 2);
  static const int64_t times[][2] = {{1000000000, 2000000000}, {3000000000, 4000000000}};
  struct history *history = read_history(path, times, 2);
  save_counterexample(history);
  scratch_write(
      "events.jsonl",
      "{\"event\":\"primary\",\"node\":\"n1\",\"term\":3,\"time_ns\":500000000}\n"
      "{\"event\":\"fault\",\"phase\":\"installed\",\"fault\":\"kill-one\",\"family\":\"kill\",\"number\":1,"
      "\"targets\":[\"n1\"],\"time_ns\":2500000000}\n"
      "{\"event\":\"primary\",\"node\":\"n2\",\"term\":4,\"time_ns\":2800000000}\n");
  char *page = render(history);
  cr_expect_not_null(strstr(page, path), "the label was truncated");
  cr_expect_not_null(strstr(page, "n2, term 4 · 2.000 s to 3.000 s"));
  cr_expect_not_null(strstr(page, "n2 primary of term 4"));
  cr_expect_not_null(strstr(page, "kill-one n1"));
  cr_expect_not_null(strstr(page, "\"counterexample\":[{\"position\":1,"), "the charts must mark it");
  free(page);
  history_free(history);
}

Test(report, histories_of_any_length_have_a_time_axis, .timeout = 20) {
  static const int64_t cases[][2][2] = {{{5, 5}, {5, 5}},
                                        {{5, 6}, {7, 8}},
                                        {{1000, 400000}, {2000, 900000}},
                                        {{0, 1}, {4000000000000000000, 4100000000000000000}}};
  for (size_t i = 0; i < 2 * ARRAY_SIZE(cases) + 1; i++) {
    struct history *history = read_history("/a", cases[i / 2 % ARRAY_SIZE(cases)], i == 0 ? 0 : 1 + i % 2);
    save_counterexample(history);
    char *page = render(history);
    cr_expect_eq(strstr(page, "\"blocks\":[{") != NULL, history->count > 0);
    cr_expect_null(strstr(page, "\"nan\""));
    cr_expect_null(strstr(page, "\"inf\""));
    cr_expect_lt(strlen(page), 400000);
    free(page);
    history_free(history);
    scratch_remove();
    scratch_make();
  }
}

static void expect_text(const char *page, const char *text) {
  cr_expect_not_null(strstr(page, text), "the page lacks %s", text);
}

/* Writes a history of reads that fail with `errors`, one a second from 1 s on, alternately at n1 and n2. */
static void write_failed_reads(const char *const *errors, size_t count) {
  struct bytes lines = {0};
  for (size_t i = 0; i < count; i++)
    bytes_append_format(&lines,
                        "{\"type\":\"invoke\",\"process\":%zu,\"f\":\"read\",\"time\":%zu000000000}\n"
                        "{\"type\":\"fail\",\"process\":%zu,\"f\":\"read\",\"time\":%zu500000000,"
                        "\"error\":\"%s\",\"node\":%zu}\n",
                        2097153 + i, i + 1, 2097153 + i, i + 1, errors[i], 1 + i % 2);
  scratch_write("history.jsonl", (const char *)lines.data);
  bytes_free(&lines);
}

Test(report, errors_are_counted_by_text_and_come_first_if_the_run_is_not_live) {
  write_failed_reads((const char *const[]){"<rare>", "locked", "locked", "locked"}, 4);
  scratch_write("result.json", "{\"verdict\":\"invalid\",\"live\":false}");
  char *page = render(NULL);
  expect_text(
      page, ">locked</td><td class=\"text\">3</td><td class=\"text\">n1 n2</td><td class=\"text\">3.500 s<");
  expect_text(page, ">&lt;rare&gt;</td><td class=\"text\">1</td><td class=\"text\">n1<");
  cr_expect_lt(strstr(page, ">locked<"), strstr(page, "&lt;rare"));
  cr_expect_lt(strstr(page, "id=\"errors\""), strstr(page, "id=\"explorer\""));
  expect_text(page, "\"aliases\":{\"2097153\":1,\"2097154\":2,");
  free(page);
  scratch_write("result.json", "{\"verdict\":\"valid\",\"live\":true}");
  page = render(NULL);
  cr_expect_gt(strstr(page, "id=\"errors\""), strstr(page, "id=\"explorer\""));
  free(page);
}

Test(report, findings_of_the_result_are_shown_as_text) {
  scratch_write(
      "result.json",
      "{\"verdict\":\"invalid\",\"sentence\":\"Not linearizable.\","
      "\"findings\":[{\"status\":\"violated\"},{\"status\":\"caveat\",\"text\":\"stale <read>\"}],"
      "\"system\":\"toy\",\"elections\":0,\"calm\":{\"verdict\":\"broken\",\"required\":false},"
      "\"crashes\":{\"count\":1,\"without_fault\":1,\"nodes\":[{\"node\":\"n1\",\"at_ms\":1500,"
      "\"reason\":\"<signal>\",\"fault\":null}]},\"log_errors\":[{\"node\":\"n2\",\"line\":\"<panic>\",\"count\":2}],"
      "\"evidence\":{\"checked\":1234,\"faults_on_leader\":null},\"final_read\":{\"lost\":7}}");
  char *page = render(NULL);
  static const char *const texts[] = {"Not linearizable.</h1>",
                                      "Note: stale &lt;read&gt;",
                                      "1.500 s</td><td class=\"text\">&lt;signal&gt;",
                                      "&lt;panic&gt;",
                                      "checked</td><td>1 234<",
                                      "leader</td><td>unknown<",
                                      "lost</td><td>7<",
                                      "bounds exceeded (reported only)"};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    expect_text(page, texts[i]);
  cr_expect_null(strstr(page, "<td>elections"));
  cr_expect_null(strstr(page, "<td>duplicated"));
  free(page);
}

Test(report, the_name_of_an_event_is_escaped) {
  scratch_write("result.json",
                "{\"verdict\":\"invalid\",\"story\":{\"events\":[{\"event\":\"<img>\",\"node\":1}]}}");
  char *page = render(NULL);
  expect_text(page, "&lt;img&gt;");
  free(page);
}
