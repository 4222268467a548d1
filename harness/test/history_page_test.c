/* Tests the HTML page that `assay report FILE` writes for a history. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/report/history_page.h"
#include "harness/test/scratch.h"

TestSuite(history_page, SCRATCH);

/* Writes the lines to a file, checks that history, and returns its page. */
static char *render(const char *lines) {
  char *file = scratch_path("h.jsonl"), *path = scratch_path("h.html");
  struct checked checked;
  struct error error = {0};
  scratch_write(file, lines);
  struct check_flags flags = check_flags_default();
  cr_assert_eq(checked_open("test", "store", file, &flags, &checked, &error), 0);
  cr_assert_eq(history_page_write(path, &checked, NULL, &error), 0, "%s", error.message);
  checked_close(&checked);
  free(file);
  free(path);
  return scratch_read("h.html");
}

static size_t count(const char *page, const char *text) {
  size_t found = 0;
  for (const char *at = page; (at = strstr(at, text)); at++)
    found++;
  return found;
}

#define LINE(type, process, f, value, time)                                                                  \
  "{\"type\":\"" type "\",\"process\":" process ",\"f\":\"" f "\",\"value\":" value ",\"time\":" time "}\n"

static const char stale[] = LINE("invoke", "0", "write", "\"<b>1\"", "1000000")
    LINE("ok", "0", "write", "\"<b>1\"", "2000000") LINE("invoke", "1", "write", "2", "3000000")
        LINE("ok", "1", "write", "2", "4000000") LINE("invoke", "7", "read", "null", "5000000")
            LINE("ok", "7", "read", "2", "6000000") LINE("invoke", "2", "read", "null", "15000000")
                LINE("ok", "2", "read", "\"<b>1\"", "16000000");

Test(history_page, shows_the_conflicting_operations) {
  char *page = render(stale);
  cr_expect_not_null(strstr(page, "3 of 4 operations are enough"));
  cr_expect_not_null(strstr(page, "which is stale"));
  cr_expect_eq(count(page, "<div class=\"row\">"), 2, "one row per operation");
  cr_expect_eq(count(page, "<div class=\"row impossible\">"), 1);
  cr_expect_not_null(strstr(page, "\"stuck\":{\"position\":3,"));
  cr_expect_null(strstr(page, "<b>1"), "text from the history must be escaped");
  cr_expect_not_null(strstr(page, "0.015 s"));
  free(page);
}

Test(history_page, a_history_without_times_has_an_order_only) {
  char *page = render("{\"type\":\"invoke\",\"process\":0,\"f\":\"read\"}\n"
                      "{\"type\":\"ok\",\"process\":0,\"f\":\"read\",\"value\":9}\n");
  cr_expect_not_null(strstr(page, "no operation ever wrote 9"));
  cr_expect_null(strstr(page, " s ·"));
  cr_expect_null(strstr(page, " ns ·"));
  cr_expect_not_null(strstr(page, "\"timed\":false"));
  free(page);
}

Test(history_page, a_null_result_is_shown) {
  char *page = render("{\"type\":\"invoke\",\"process\":0,\"f\":\"write\",\"value\":9}\n"
                      "{\"type\":\"ok\",\"process\":0,\"f\":\"write\"}\n"
                      "{\"type\":\"invoke\",\"process\":0,\"f\":\"read\"}\n"
                      "{\"type\":\"ok\",\"process\":0,\"f\":\"read\",\"value\":null}\n");
  cr_expect_not_null(strstr(page, "<code>write 9 -&gt; ok</code>"));
  cr_expect_not_null(strstr(page, "<code>read -&gt; ok null</code>"));
  free(page);
}

Test(history_page, a_valid_history_shows_its_order) {
  char *page = render("{\"type\":\"invoke\",\"process\":0,\"f\":\"write\",\"value\":9}\n"
                      "{\"type\":\"invoke\",\"process\":1,\"f\":\"read\"}\n"
                      "{\"type\":\"ok\",\"process\":1,\"f\":\"read\",\"value\":9}\n"
                      "{\"type\":\"info\",\"process\":0,\"f\":\"write\",\"value\":9}\n");
  cr_expect_not_null(strstr(page, "\"counterexample\":[],\"order\":{\"count\":2}"));
  free(page);
}

#define NEMESIS(f, time) LINE("info", "\"nemesis\"", f, "null", time)

/* Jepsen logs each nemesis action twice, and the meaning of "start" depends on the preceding lines. */
Test(history_page, a_fault_lasts_from_its_nemesis_line_until_it_is_healed) {
  char *page =
      render(LINE("invoke", "0", "write", "1", "1000") NEMESIS("start-partition", "2000")
                 NEMESIS("start-partition", "2500") NEMESIS("kill", "3000") NEMESIS("stop-partition", "4000")
                     NEMESIS("stop-partition", "4500") NEMESIS("start", "5000") NEMESIS("start", "5500")
                         NEMESIS("pause", "6000") LINE("ok", "0", "write", "1", "7000"));
  cr_expect_eq(count(page, "\"family\":"), 3);
  cr_expect_not_null(strstr(page, "{\"from\":1000,\"name\":\"start-partition\",\"family\":\"partition\""));
  cr_expect_not_null(strstr(page, "\"to\":3000},{\"from\":2000,\"name\":\"kill\""));
  cr_expect_not_null(strstr(page, "\"to\":4000},{\"from\":5000,\"name\":\"pause\""));
  free(page);
}
