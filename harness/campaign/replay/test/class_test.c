/* Results of one bug must share a class, and those of different bugs must not. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "base/base.h"
#include "harness/judge/class.h"

#define HISTORY(anomaly) "'violation': 'history', 'anomaly': '" anomaly "'"
#define READ(members) ", 'final_read': {" members "}"
#define CRASH(reason, fault) ", 'crashes': {'nodes': [{'reason': '" reason "', 'fault': " fault "}]}"
#define LOG(messages) ", 'log_errors': [{'line': '12:01 ERROR late', 'messages': [" messages "]}]"
#define NOT_LIVE(state)                                                                                      \
  "'violation': 'liveness', 'liveness': 'not live', 'not_recovered': [{'state': '" state "'}]"

static json_t *invalid(const char *members) {
  char text[1000];
  snprintf(text, sizeof text, "{'verdict': 'invalid', %s}", members);
  for (char *quote = text; (quote = strchr(quote, '\''));)
    *quote = '"';
  json_t *result = json_loads(text, 0, NULL);
  cr_assert(result, "%s", text);
  return result;
}

static bool recurs(const char *original, const char *replay) {
  json_t *first = invalid(original), *second = invalid(replay);
  const bool same = class_recurs(first, second);
  json_decref(first);
  json_decref(second);
  return same;
}

Test(class, results_match_exactly_within_their_group) {
  static const struct {
    int group;
    const char *members;
  } results[] = {
      {1, HISTORY("lost write") READ("'lost': 3")},
      {1, HISTORY("lost write") READ("'lost': 0")},
      {1, HISTORY("stale read") READ("'lost': 97")},
      {1, "'violation': 'final-read'" READ("'lost': 1")},
      {2, HISTORY("stale read") READ("'lost': 0")},
      {2, HISTORY("non-monotonic read") READ("'lost': 2, 'may_be_delayed': true")},
      {3, HISTORY("read of a value that was never written") READ("'lost': 0")},
      {3, "'violation': 'final-read'" READ("'unexpected': 1")},
      {4, "'violation': 'crash'" CRASH("signal 11", "null")},
      {4, "'violation': 'crash'" CRASH("signal 11", "'pause-all'")},
      {5, "'violation': 'crash'" CRASH("signal 6", "null")},
      {6, "'violation': 'log'" LOG("'ERROR cannot sync table users'")},
      {13, "'violation': 'log'" LOG("'ERROR cannot sync table orders'")},
      {7, "'violation': 'log'" LOG("'FATAL cannot sync table users'")},
      {8, "'violation': 'log'" LOG("'ERROR cannot reach the leader'")},
      {9, NOT_LIVE("crashing")},
      {10, NOT_LIVE("not serving")},
      {11, "'violation': 'replicas', 'replicas': 'diverged'"},
      {12, "'violation': 'calm'"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(results); i++)
    for (size_t k = 0; k < ARRAY_SIZE(results); k++)
      cr_expect_eq(recurs(results[i].members, results[k].members), results[i].group == results[k].group,
                   "%s\n%s", results[i].members, results[k].members);
}

Test(class, a_worse_violation_does_not_hide_the_original) {
  const char *crash = "'violation': 'crash'" CRASH("signal 6", "null");
  cr_expect(recurs(crash, HISTORY("stale read") CRASH("signal 6", "null")));
  cr_expect_not(recurs(crash, HISTORY("stale read") CRASH("signal 6", "'disk-full-all'")));
  cr_expect(
      recurs("'violation': 'log'" LOG("'ERROR late'"), HISTORY("stale read") LOG("'FATAL', 'ERROR late'")));
}

Test(class, a_run_without_a_final_read_may_hide_a_loss) {
  const char *loss = HISTORY("stale read") READ("'lost': 9");
  cr_expect(recurs(HISTORY("stale read"), loss));
  cr_expect_not(recurs(loss, HISTORY("stale read")));
  cr_expect(recurs(loss, HISTORY("stale read") ", 'story': {'primaries': [{'writes': 5}, {'writes': 2}]}"));
}

Test(class, a_log_error_of_a_release_is_compared_by_its_line) {
  const char *replay = "'violation': 'log'" LOG("'ERROR late'");
  cr_expect(recurs("'violation': 'log', 'log_errors': [{'line': '09:30 ERROR late'}]", replay));
  cr_expect_not(recurs("'violation': 'log', 'log_errors': [{'line': '09:30 ERROR full'}]", replay));
}

Test(class, a_log_error_of_a_release_with_messages_is_compared_by_its_words) {
  const char *replay = "'violation': 'log', 'log_errors': [{'messages': ['sync failed'],"
                       "'details': {'sync failed': {'words': ['failed']}}}]";
  cr_expect(recurs("'violation': 'log'" LOG("'failed'"), replay));
  cr_expect_not(recurs(
      "'violation': 'log', 'log_errors': [{'messages': ['failed'], 'details': {'failed': {'words': []}}}]",
      replay));
}

static void expect_split(const char *members, unsigned exempt, const char *expected) {
  json_t *result = invalid(members), *parts = class_split(result, exempt);
  struct bytes names = {0};
  for (size_t i = 0; i < json_array_size(parts); i++) {
    const json_t *part = json_array_get(parts, i);
    bytes_append_format(&names, "%s;", class_name(part).text);
    cr_expect(class_recurs(part, result) && class_exists(class_name(part).text), "%s",
              (const char *)names.data);
  }
  cr_expect_str_eq((const char *)names.data, expected);
  bytes_free(&names);
  json_decref(parts);
  json_decref(result);
}

Test(class, the_worst_violation_hides_no_other) {
  const char *all =
      HISTORY("lost write") READ("'lost': 1") CRASH("SIGSEGV", "null") LOG("'ERROR late', 'PANIC now'");
  expect_split(all, 0, "lost data;crash: SIGSEGV;log error: ERROR late;log error: PANIC now;");
  expect_split(all, 1u << CHECK_CRASH, "lost data;log error: ERROR late;log error: PANIC now;");
  expect_split("'violation': 'log'" LOG("'ERROR no peer a', 'ERROR no peer b', 'PANIC'"), 0,
               "log error: ERROR no peer a;log error: ERROR no peer b;log error: PANIC;");
  expect_split(NOT_LIVE("crashing") CRASH("exit status 1", "'kill-one'"), 0, "failed restart;");
  expect_split(NOT_LIVE("crashing") CRASH("SIGSEGV", "null"), 0, "failed restart;crash: SIGSEGV;");
  expect_split(HISTORY("stale read") READ("'unexpected': 1"), 0, "stale read;unexpected data;");
  expect_split(
      HISTORY("lost write") ", 'workload': 'append', 'features': [{'name': 'appends', 'result': 'violated'}]",
      0, "lost data: appends;");
  expect_split(HISTORY("write skew") ", 'phenomenon': 'G2-item', 'liveness': 'not live'", 0,
               "inconsistent responses: G2-item;no recovery;");
  expect_split("'violation': 'probe', 'features': [{'name': 'list', 'result': 'violated'},"
               "{'name': 'put', 'result': 'holds'}, {'name': 'If-Match', 'result': 'ignored'}]",
               0, "broken feature: list;broken feature: If-Match;");
}

Test(class, only_data_that_did_not_come_back_is_lost) {
  const char *stale = "stale read;", *lost = "lost data;";
  expect_split(HISTORY("stale read") READ("'lost': 3, 'lost_at_some_nodes': 3"), 0, stale);
  expect_split(HISTORY("lost write") READ("'lost': 3, 'lost_at_some_nodes': 3"), 0, stale);
  expect_split(HISTORY("stale read") READ("'lost': 3, 'may_be_delayed': true"), 0, stale);
  expect_split(HISTORY("stale read") READ("'lost': 4, 'lost_at_some_nodes': 3"), 0, lost);
  expect_split(HISTORY("stale read") READ("'lost': 3, 'lost_at_some_nodes': 3, 'gap_at': 'n1'"), 0, lost);
  expect_split(HISTORY("stale read") READ("'lost': 3, 'reads_lagged': true"), 0, lost);
  expect_split(HISTORY("stale read") ", 'weaker': {'writes': false}", 0, "inconsistent responses;");
}

#define SUSPECT(class, call, guessed)                                                                        \
  ", 'crash_points': {'suspects': {'" class "': {'place': {'call': '" call "'}, 'guessed': " #guessed "}}}"
#define LOSS HISTORY("lost write") READ("'lost': 3")

Test(class, damage_after_a_crash_at_one_call_recurs_in_any_form) {
  const char *restart = NOT_LIVE("crashing") SUSPECT("failed restart", "remove log", false);
  cr_expect(recurs(restart, LOSS SUSPECT("lost data", "remove log", false)));
  cr_expect(recurs(LOSS SUSPECT("lost data", "remove log", true), restart));
  cr_expect_not(recurs(restart, LOSS SUSPECT("lost data", "remove log", true)));
  cr_expect_not(recurs(restart, LOSS SUSPECT("lost data", "sync log", false)));
  cr_expect_not(recurs(restart, HISTORY("stale read") READ("'lost': 0")
                                    SUSPECT("inconsistent responses", "remove log", false)));
}
