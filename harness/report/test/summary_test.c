#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/report/summary.h"

static char text[4096];

/* Summarises a passing result after `changes` has replaced some of its members. */
static const char *summarise(json_t *changes, bool is_verbose) {
  json_t *result =
      json_pack("{s:s, s:s, s:s, s:s, s:i, s:i, s:i, s:i, s:i, s:{s:i, s:i, s:i}, s:{s:i}}", "verdict",
                "valid", "sentence", "The verdict.", "run", "store/x", "command", "assay run", "operations",
                1203, "longest_gap_ms", 500, "ok", 1200, "fail", 2, "info", 1, "final_read", "items", 1,
                "acknowledged", 9, "lost", 0, "evidence", "faults", 0);
  if (changes)
    json_object_update_new(result, changes);
  FILE *out = fmemopen(text, sizeof text, "w");
  summary_print(out, result, is_verbose);
  fclose(out);
  json_decref(result);
  cr_expect_str_eq(strstr(text, "The verdict."), "The verdict.\n");
  return text;
}

Test(summary, of_a_pass_is_short) {
  cr_expect_str_eq(summarise(NULL, false),
                   "\nload     1 203 operations: 1 200 succeeded, 2 had no effect, 1 had an unknown outcome\n"
                   "data     the final read found no lost write\n"
                   "run      store/x\n"
                   "again    assay run\n"
                   "\nThe verdict.\n");
}

Test(summary, has_tables_on_request_or_without_a_pass) {
  cr_expect_not_null(strstr(summarise(NULL, true), "safety"));
  cr_expect_not_null(strstr(summarise(json_pack("{s:s}", "verdict", "vacuous"), false), "safety"));
}

Test(summary, lost_data_is_not_safe) {
  summarise(json_pack("{s:s, s:s, s:s}", "verdict", "invalid", "violation", "final-read", "history_verdict",
                      "valid"),
            false);
  cr_expect_not_null(strstr(text, "safety invalid"), "%s", text);
}

Test(summary, of_a_pass_hides_no_doubt) {
  summarise(json_pack("{s:{s:i, s:i}, s:{s:i}, s:{s:[{s:s, s:i}]}}", "final_read", "items", 5, "unread", 3,
                      "evidence", "faults", 2, "crashes", "nodes", "node", "n2", "at_ms", -1486),
            false);
  static const char *const parts[] = {"unread 3", "no failover was counted", "n2 at 1.486 s before the load"};
  for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
    cr_expect_not_null(strstr(text, parts[i]), "%s", text);
}

Test(summary, has_no_negative_times) {
  char time[EXPLANATION_TIME_SIZE];
  cr_expect_str_eq(explanation_span(-2 * NS_PER_S, -NS_PER_S, time), "2.000 s to 1.000 s before the load");
  cr_expect_str_eq(explanation_span(-NS_PER_S, NS_PER_S, time), "1.000 s before the load to 1.000 s");
  cr_expect_str_eq(explanation_span(-NS_PER_S - 1, -NS_PER_S, time), "1.000 s before the load");
  cr_expect_str_eq(explanation_time_cell(-NS_PER_S, time), "start-up");
  cr_expect_str_eq(explanation_time(-1, time), "0.000 s");
}

Test(summary, does_not_blame_a_fault_for_a_crash_at_start_up) {
  json_t *changes = json_pack("{s:{s:i, s:i, s:[{s:s, s:b}]}}", "crashes", "count", 1, "without_fault", 0,
                              "nodes", "node", "n1", "at_start", true);
  cr_expect(strstr(summarise(changes, true), "crashes 1 in all: 1 at start-up\n"), "%s", text);
}
