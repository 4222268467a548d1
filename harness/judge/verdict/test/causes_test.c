/* Analyses the records of simulated runs whose flaw is known, and tests their headlines and reports. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/check/checked.h"
#include "harness/common/document.h"
#include "harness/judge/verdict/test/printed.h"
#include "harness/run/analysis.h"
#include "harness/store/store.h"
#include "harness/test/scratch.h"

TestSuite(causes, SCRATCH);

/* The load runs from 0 to 20 s on three nodes, of which n1 is the primary. A fault hits it from 2 to 4 s. */
#define NS(ms) ((1000LL + (ms)) * NS_PER_MS)
#define FINAL_MS 20000

static struct bytes lines, events;
static int operations;
static json_t *result;

static void event(int ms, const char *members) {
  bytes_append_format(&events, "{%s,\"time_ns\":%lld}\n", members, NS(ms));
}

static void role(int ms, int node, const char *name) {
  bytes_append_format(
      &events, "{\"event\":\"role\",\"node\":\"n%d\",\"role\":\"%s\",\"before_ns\":%lld,\"time_ns\":%lld}\n",
      node, name, NS(ms - 250), NS(ms));
  if (strcmp(name, "primary") == 0)
    bytes_append_format(&events, "{\"event\":\"primary\",\"node\":\"n%d\",\"term\":%d,\"time_ns\":%lld}\n",
                        node, node, NS(ms));
}

static void begin(const char *fault) {
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"register\"}\n");
  event(0, "\"event\":\"phase\",\"phase\":\"running\"");
  event(0, "\"event\":\"wall-clock\",\"unix_ns\":1767225600000000000,\"utc_offset_seconds\":-12600");
  for (int i = 0; i < 2; i++)
    bytes_append_format(
        &events,
        "{\"event\":\"fault\",\"phase\":\"%s\",\"fault\":\"%s\",\"targets\":[\"n1\"],\"time_ns\":%lld}\n",
        i ? "healed" : "installed", fault, NS(i ? 4000 : 2000));
  event(FINAL_MS, "\"event\":\"phase\",\"phase\":\"final read\"");
}

/* The value 0 stands for null. */
static void line(int ms, int node, const char *type, const char *f, int key, int value) {
  bytes_append_format(
      &lines,
      "{\"index\":%d,\"time\":%lld,\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",\"key\":%d,\"node\":%d,\"value\":",
      operations++, NS(ms), node, type, f, key, node);
  bytes_append_format(&lines, value ? "%d}\n" : "null}\n", value);
}

static void write_at(int ms, int node, int key, int value) {
  line(ms, node, "invoke", "write", key, value);
  line(ms + 1, node, "ok", "write", key, value);
}

static void read_at(int ms, int node, int key, int value) {
  line(ms, node, "invoke", "read", key, 0);
  line(ms + 1, node, "ok", "read", key, value);
}

/* Sends writes to the nodes in turn. `states` says for each whether it accepts (y), refuses (n) or is silent
 * (-). */
static void load(int from_ms, int to_ms, const char *states) {
  for (int ms = from_ms, node = 1; ms < to_ms; ms += 20, node = node % 3 + 1)
    if (states[node - 1] != '-') {
      line(ms, node, "invoke", "write", 99, ms + 1);
      line(ms + 1, node, states[node - 1] == 'y' ? "ok" : "fail", "write", 99, ms + 1);
    }
}

/* One node misses the write of another, which still has it afterwards. */
static void stale_read(int ms, int writer, int reader) {
  write_at(ms, writer, 1, 1);
  read_at(ms + 10, reader, 1, 0);
  read_at(ms + 20, writer, 1, 1);
}

static const char *headline(void) {
  const struct system_description system = {.name = "store", .model = "register", .time_scale = 1};
  const struct settings settings = {.name = "t",
                                    .workload = "register",
                                    .nemesis = "none",
                                    .no_compress = true,
                                    .time_budget_ns = 60 * NS_PER_S,
                                    .cluster = {.system = &system, .nodes = 3}};
  scratch_write("parts/client-0.jsonl", (const char *)lines.data);
  scratch_write("events.jsonl", (const char *)events.data);
  result = analyse_run(&(struct run_evidence){&settings, scratch, "assay run",
                                              &(struct runner_outcome){.ending = RUNNER_FINISHED}});
  cr_assert_str_eq(document_string(result, "verdict", ""), "invalid", "%s", printed(result));
  return printed(result);
}

static const char *diagnosis(void) {
  return document_string(json_object_get(result, "story"), "sentence", "");
}

static void begins(const char *text, const char *words) {
  cr_expect(strstr(text, words) == text, "%s: %s", words, text);
}

static void has(const char *text, const char *words) {
  cr_expect(strstr(text, words), "no %s: %.900s", words, text);
}

static void lacks(const char *text, const char *words) {
  cr_expect(!strstr(text, words), "%.200s", strstr(text, words) ?: "");
}

/* ---- Two primaries ---- */

static void two_claims(void) {
  begin("partition-primary");
  role(0, 1, "primary");
  role(3000, 2, "primary");
  role(6000, 1, "standby");
  load(0, 2000, "yyy");
}

Test(causes, two_nodes_that_claim_the_role_and_serve_are_a_split_brain) {
  two_claims();
  load(3000, 4200, "yyy");
  stale_read(4300, 1, 2);
  const char *text = headline();
  begins(text, "Split brain: n1 and n2 both served as primary · Not linearizable: stale read among");
  lacks(text, "Writes are");
  has(diagnosis(), "The last fault was partition-primary n1, from 2.000 s to 4.000 s");
  char *json = scratch_read("result.json"), *page = scratch_read("report.html");
  lacks(json, "term");
  lacks(page, "of term 1");
  lacks(page, "of term 2");
  has(json, "2025-12-31T20:30:04.311-03:30");
  has(page, "2025-12-31T20:30:04.311-03:30");
  free(json);
  free(page);
}

Test(causes, the_picture_has_a_primary_from_its_first_write_and_not_from_the_next_poll) {
  begin("partition-primary");
  role(0, 1, "primary");
  role(3500, 2, "primary");
  role(6000, 1, "standby");
  load(0, 1900, "ynn");
  write_at(1950, 1, 1, 1);
  load(2000, 3000, "ynn");
  load(3000, 3100, "yyn");
  read_at(3100, 2, 1, 0);
  read_at(3110, 1, 1, 1);
  load(3120, 4200, "yyn");
  begins(headline(), "Split brain: n1 and n2");
  has(diagnosis(),
      "after n1 had answered [1] (write 1 on 1 -> ok 1) at 1.951 s, and was under partition-primary from 2.000 s on");
  char *page = scratch_read("report.html");
  has(page, "\"split\":{\"from\":3020000000,");
  has(page, "{\"from\":3020000000,\"node\":2,");
  has(page, "This run has no logs of its nodes.");
  free(page);
}

Test(causes, a_deposed_leader_that_serves_nothing_is_no_split_brain) {
  two_claims();
  load(3000, 4200, "nyy");
  stale_read(4300, 2, 3);
  load(5800, 7000, "yyy");
  begins(headline(), "Not linearizable: stale read among");
}

Test(causes, a_split_brain_long_before_the_violation_is_not_its_cause) {
  two_claims();
  load(3000, 12000, "yyy");
  stale_read(12000, 2, 1);
  begins(headline(), "Not linearizable: stale read among");
}

Test(causes, a_deposed_leader_that_reads_like_any_follower_is_no_split_brain) {
  two_claims();
  load(3000, 4200, "nyy");
  stale_read(4300, 2, 1);
  load(4400, 5000, "nyy");
  begins(headline(), "Not linearizable: stale read among");
}

Test(causes, a_lagging_follower_does_not_hide_a_split_brain) {
  begin("partition-primary");
  stale_read(0, 1, 3);
  load(100, 3000, "ynn");
  load(3000, 3500, "yyn");
  write_at(3500, 1, 2, 7);
  read_at(3510, 2, 2, 0);
  load(3600, 4000, "yyn");
  begins(headline(), "Split brain: n1 and n2");
  has(diagnosis(), "write 7");
}

static const char *without_claims(const char *before, const char *during, const char *after) {
  begin("partition-one");
  load(0, 3000, before);
  load(3000, 3500, during);
  stale_read(3500, 2, 1);
  load(3600, 6000, after);
  return headline();
}

Test(causes, two_writers_are_a_split_brain_if_followers_refuse_writes) {
  begins(without_claims("ynn", "yyn", "nyn"), "Split brain: n1 and n2");
}

Test(causes, a_failover_and_its_reversal_are_no_split_brain) {
  begins(without_claims("ynn", "nyn", "ynn"), "Not linearizable");
}

Test(causes, followers_that_forward_writes_are_no_split_brain) {
  begins(without_claims("yyy", "yyn", "yyn"), "Not linearizable");
}

Test(causes, followers_that_start_late_are_no_split_brain) {
  begins(without_claims("ynn", "yyn", "yyy"), "Not linearizable");
}

static const char *after_a_pause(int reader) {
  begin("pause-primary");
  role(0, 1, "primary");
  role(3000, 2, "primary");
  role(3100, 1, "unknown");
  load(0, 1900, "yyy");
  line(1990, 1, "invoke", "write", 1, 1);
  load(3000, 4000, "-yy");
  line(4010, 1, "ok", "write", 1, 1);
  load(4020, 5000, "nyy");
  read_at(5000, reader, 1, 0);
  return headline();
}

Test(causes, a_write_of_a_resumed_primary_that_its_successor_lacks_is_a_split_brain) {
  begins(after_a_pause(2), "Split brain: n2 and n1");
}

Test(causes, a_late_response_and_a_stale_follower_are_no_split_brain) {
  begins(after_a_pause(3), "Not linearizable");
}

/* ---- Losses ---- */

/* After a harmless stale read, the final read finds a write of the given time at only the first `holders`
 * nodes. */
static const char *with_missing_write(int ms, int holders) {
  begin("link-delay");
  stale_read(1000, 1, 2);
  write_at(ms, 1, 2, 7);
  for (int node = 1; node <= 3; node++)
    read_at(FINAL_MS + 10 * node, node, 2, node <= holders ? 7 : 0);
  return headline();
}

Test(causes, a_loss_leads_the_headline_and_no_level_holds) {
  const char *text = with_missing_write(1500, 0);
  begins(text, "Lost data · Not linearizable: lost write");
  has(diagnosis(), "write 7");
  lacks(text, "stale");
  lacks(text, "Writes are");
  cr_expect(json_is_null(json_object_get(json_object_get(result, "weaker"), "stale_ns")));
  char *page = scratch_read("report.html"), *path = scratch_path(STORE_HISTORY);
  has(page, "The final read lacks 1 of 2");
  struct checked again;
  struct check_flags flags = check_flags_default();
  cr_assert_eq(checked_open("", "", path, &flags, &again, NULL), 0);
  has(again.result.weaker.sentence, "final read lacks");
  checked_close(&again);
  free(page);
  free(path);
}

Test(causes, a_loss_at_a_weaker_level_is_explained) {
  scratch_write_json(scratch, "test.json", json_pack("{s:s}", "consistency", "writes"));
  begins(with_missing_write(1500, 0), "Lost or unexpected data");
  has(diagnosis(), "write 7");
}

Test(causes, the_example_of_a_loss_is_not_a_write_that_may_still_arrive) {
  begin("link-delay");
  stale_read(1000, 1, 2);
  write_at(1500, 1, 2, 7);
  write_at(FINAL_MS - 10, 1, 1, 8);
  read_at(FINAL_MS, 2, 1, 1);
  read_at(FINAL_MS + 10, 2, 2, 0);
  begins(headline(), "Lost data · ");
  has(diagnosis(), "write 7");
}

Test(causes, without_a_final_read_no_loss_is_certain) {
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"register\"}\n");
  event(0, "\"event\":\"phase\",\"phase\":\"running\"");
  write_at(1500, 1, 2, 7);
  for (int node = 1; node <= 3; node++)
    read_at(FINAL_MS * node, node, 2, 0);
  const char *text = headline();
  begins(text, "Lost or delayed data · ");
  lacks(text, "No weaker guarantee");
}

Test(causes, a_long_lag_is_not_a_certain_loss) {
  begins(with_missing_write(FINAL_MS - 8000, 0), "Lost or delayed data · ");
  cr_expect(json_is_null(json_object_get(json_object_get(result, "weaker"), "writes")));
}

Test(causes, data_that_one_node_still_has_may_only_be_delayed) {
  const char *text = with_missing_write(1500, 1);
  begins(text, "Lost or delayed data · ");
  has(text, "--settle");
  lacks(text, "Writes are");
}

Test(causes, a_lagging_store_that_misses_its_last_write_has_lost_nothing) {
  const char *text = with_missing_write(FINAL_MS - 100, 0);
  begins(text, "Not linearizable: stale read among");
  has(text, "Writes are linearizable");
  lacks(text, "lost");
}

/* ---- Logs ---- */

static struct bytes node_log, sizes;

static void logged(int ms, const char *text) {
  bytes_append_format(&node_log, "%s", text);
  bytes_append_format(&sizes, "{\"time_ns\":%lld,\"bytes\":[%zu]}\n", NS(ms), node_log.size);
  scratch_write("nodes/n1/log", (const char *)node_log.data);
  scratch_write(STORE_LOG_SIZES, (const char *)sizes.data);
}

static char *report(void) {
  begin("partition-primary");
  stale_read(15000, 1, 2);
  headline();
  return scratch_read("report.html");
}

Test(causes, the_report_shows_the_lines_around_the_fault_and_the_violation_as_text) {
  logged(2500, "\033[31m</pre><script>alert(1)</script>\033[0m \xff\r\nhalf a ");
  logged(2750, "line\n");
  logged(9000, "request 9999 served\n");
  for (int i = 0; i < 5000; i++)
    bytes_append_format(&node_log, "request %d served\n", i);
  logged(16000, "+switch-master\n");
  for (int i = 0; i < 5000; i++)
    bytes_append_format(&node_log, "%c%c%c\n", 'a' + i % 26, 'a' + i / 26 % 26, 'a' + i / 676);
  logged(17000, "Rollback begins\n");
  logged(19000, "request 8888 served\n");
  char *page = report();
  has(page, ">&lt;/pre&gt;&lt;script&gt;alert(1)&lt;/script&gt; \uFFFD</pre>");
  has(page, ">half a line<");
  lacks(page, "request 3 served");
  has(page, "+switch-master");
  has(page, "… left out: ");
  has(page, "Rollback begins");
  lacks(page, "request 9999");
  lacks(page, "request 8888");
  free(page);
}

Test(causes, a_hole_in_a_log_is_not_shown) {
  scratch_write("nodes/n1/log", "the first words\n");
  scratch_write(STORE_LOG_SIZES, "[]\n{\"time_ns\":16000000000,\"bytes\":[4000000000,-1]}\n{\"time");
  char *path = scratch_path("nodes/n1/log");
  cr_assert_eq(truncate(path, 4000000000), 0);
  char *page = report();
  has(page, "the first words");
  cr_expect_lt(strlen(page), 1 << 20);
  free(page);
  free(path);
}

Test(causes, the_report_shows_no_log_that_a_pack_would_omit) {
  scratch_write("nodes/n1/log", "an undated line\n");
  scratch_write("nodes/n2/log", "-----BEGIN PRIVATE KEY-----\nconfidential\n");
  scratch_write("elsewhere/log", "confidential\n");
  char *link = scratch_path("nodes/n3");
  cr_assert_eq(symlink("../elsewhere", link), 0);
  char *page = report();
  has(page, "an undated line");
  lacks(page, "confidential");
  free(page);
  free(link);
}
