/* Tests the handling of crashes and the strength of a pass, on small recorded runs. */
#include <criterion/criterion.h>

#include "harness/common/document.h"
#include "harness/judge/places/places.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/effects.h"
#include "harness/judge/verdict/internal.h"
#include "harness/judge/verdict/strength.h"
#include "harness/store/logs/ending.h"
#include "harness/test/scratch.h"

#define MS(n) ((int64_t)(n)*NS_PER_MS)

TestSuite(evidence, SCRATCH);

/* Adds `count` calls at `node`, one per millisecond. */
static void add(struct history *history, int count, int from_ms, int node, const char *function,
                enum outcome outcome, const char *answer) {
  const struct arguments call = {
      .kind = OPERATION_CALL, .function = text_of(function), .key = text_of("\"k\"")};
  static const enum answer_code codes[] = {
      [OUTCOME_OK] = ANSWER_OK, [OUTCOME_FAIL] = ANSWER_REFUSED, [OUTCOME_INFO] = ANSWER_OTHER};
  for (int i = 0; i < count; i++) {
    const size_t at = history_invoke(history, (int64_t)history->count, 0, &call, MS(from_ms + i));
    history_complete(history, at, outcome, &(struct answer){.code = codes[outcome], .value = text_of(answer)},
                     MS(from_ms + i) + 1);
    history->operations[at].node = node;
  }
}

/* Returns a timeline in which the load begins at 1 s and n2 is down from 5 s to 7 s. */
static struct timeline one_kill(void) {
  static struct timeline_fault kill = {
      .name = "kill-one", .family = "kill", .targets = "n2", .installed_ns = MS(5000), .healed_ns = MS(7000)};
  return (struct timeline){.faults = &kill, .fault_count = 1, .node_count = 3, .load_began_ns = MS(1000)};
}

static int count_violations(json_t *crashes, enum crash_policy policy) {
  struct judgement judgement = {.check = CHECK_CRASH};
  json_t *result = json_pack("{s:O}", "crashes", crashes);
  int count = 0;
  judge_crashes(&(struct run_evidence){&(struct settings){.crashes = policy}, .result = result}, &judgement);
  FOR_EACH_ENTRY (entry, &judgement)
    count += entry->status == IS_VIOLATED;
  judgement_free(&judgement);
  json_decref(result);
  return count;
}

Test(crashes, a_crash_loop_hides_no_later_class) {
  const struct settings settings = {.cluster.system = system_own()};
  struct timeline timeline = {.load_began_ns = 1, .notices = json_array()};
  for (int i = 0; i < 300; i++)
    json_array_append_new(timeline.notices,
                          json_pack("{s:b, s:s, s:s, s:i}", "crash", true, "node", "n1", "reason",
                                    i == 250 ? "signal 11" : "exit 1", "time_ns", 2 + i));
  json_t *crashes = crashes_find(&settings, &timeline, NULL, NULL);
  cr_expect_eq(json_array_size(json_object_get(crashes, "nodes")), 101);
  cr_expect_eq(count_violations(crashes, CRASHES_WITHOUT_FAULT), 2);
  json_decref(crashes);
  json_decref(timeline.notices);
}

Test(crashes, an_action_explains_only_a_shutdown) {
  static const struct {
    const char *reason;
    int violations;
  } cases[] = {{"exit status 0", 0},
               {"signal 15 (Terminated)", 0},
               {"exit status 137", 0},
               {"exit status 1", 1},
               {"signal 11 (Segmentation fault)", 1}};
  const struct settings settings = {.live_within_ns = MS(5000), .cluster.system = system_own()};
  struct timeline_fault action = {.name = "action-compact",
                                  .family = ACTION,
                                  .targets = "n2",
                                  .work_began_ns = MS(4000),
                                  .installed_ns = MS(5000),
                                  .healed_ns = MS(7000)};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const struct timeline timeline = {.faults = &action,
                                      .fault_count = 1,
                                      .node_count = 3,
                                      .load_began_ns = MS(1000),
                                      .notices = json_pack("[{s:b, s:s, s:s, s:I}]", "crash", true, "node",
                                                           "n2", "reason", cases[i].reason, "time_ns",
                                                           (json_int_t)MS(4100))};
    json_t *crashes = crashes_find(&settings, &timeline, NULL, NULL);
    cr_expect_eq(count_violations(crashes, CRASHES_WITHOUT_FAULT), cases[i].violations, "%s",
                 cases[i].reason);
    json_decref(crashes);
    json_decref(timeline.notices);
  }
}

/* Returns the number of violations for an exit of n2, whose process has run since the start. */
static int count_for_exit(struct timeline timeline, const char *reason, int at_ms, json_t *more) {
  const struct settings settings = {.live_within_ns = MS(5000), .cluster.system = system_own()};
  timeline.notices = json_pack("[{s:b, s:s, s:s, s:i, s:I}]", "crash", true, "node", "n2", "reason", reason,
                               "started_ns", 1, "time_ns", (json_int_t)MS(at_ms));
  json_object_update_new(json_array_get(timeline.notices, 0), more);
  json_t *crashes = crashes_find(&settings, &timeline, NULL, NULL);
  const int count = count_violations(crashes, CRASHES_PANIC);
  json_decref(crashes);
  json_decref(timeline.notices);
  return count;
}

Test(crashes, a_long_stall_of_the_machine_explains_an_exit_but_no_panic) {
  struct timeline_stall stall = {.from_ns = MS(5000), .to_ns = MS(25000), .of = "processors"};
  const struct timeline timeline = {
      .stalls = &stall, .stall_count = 1, .node_count = 3, .load_began_ns = MS(1000)};
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 25100, json_object()), 0);
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 4900, json_object()), 1);
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 31000, json_object()), 1);
  cr_expect_eq(count_for_exit(timeline, "signal 11 (Segmentation fault)", 25100, json_object()), 1);
  stall.from_ns = MS(24400);
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 25100, json_object()), 1);
}

Test(crashes, a_fault_explains_nothing_before_its_installation_began) {
  struct timeline_fault kill = *one_kill().faults;
  struct timeline timeline = one_kill();
  kill.event = json_pack("{s:I}", "install_began_ns", (json_int_t)MS(4990));
  timeline.faults = &kill;
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 4900, NULL), 1);
  cr_expect_eq(count_for_exit(timeline, "exit status 1", 4995, NULL), 0);
  json_decref(kill.event);
}

Test(crashes, only_failed_calls_and_damaged_files_explain_a_panic) {
  static const struct {
    struct timeline_fault fault;
    int violations;
  } cases[] = {{{.name = "partition-one", .targets = "n2"}, 1}, {{.name = "pause-one", .targets = "n2"}, 1},
               {{.name = "disk-slow-one", .targets = "n2"}, 1}, {{.name = "stop-one", .targets = "n2"}, 1},
               {{.name = "disk-full-one", .targets = "n1"}, 1}, {{.name = "disk-full-one", .targets = "n2"}},
               {{.name = "disk-error-write", .targets = "n2"}}, {{.name = "disk-rot-one", .targets = "n1"}}};
  const struct settings settings = {.live_within_ns = MS(5000), .cluster.system = system_own()};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct timeline_fault fault = cases[i].fault;
    struct timeline timeline = one_kill();
    fault.installed_ns = MS(5000);
    fault.healed_ns = MS(7000);
    timeline.faults = &fault;
    const int expected = cases[i].violations;
    cr_expect_eq(count_for_exit(timeline, "exit status 1", 6000, NULL), 0, "case %zu", i);
    cr_expect_eq(count_for_exit(timeline, "signal 11", 6000, NULL), expected, "case %zu", i);
    cr_expect_eq(count_for_exit(timeline, "exit status 2", 6000, json_pack("{s:b}", "panic", true)),
                 expected);
    cr_expect_eq(count_for_exit(timeline, "signal 6", 6000, json_pack("{s:b}", "forced", true)), expected);
    /* The second panic was logged long after the fault. */
    for (int at_ms = 6000; at_ms <= 16000; at_ms += 10000) {
      json_t *logged = json_pack("[{s:s, s:s, s:I}]", "node", "n2", "line", "panic: gap", "time_ns",
                                 (json_int_t)MS(at_ms));
      json_t *crashes = crashes_find(&settings, &timeline, NULL, logged);
      cr_expect_eq(count_violations(crashes, CRASHES_PANIC), at_ms == 6000 ? expected : 1, "case %zu", i);
      json_decref(crashes);
      json_decref(logged);
    }
  }
}

Test(crashes, a_start_may_be_retried_but_not_after_a_panic) {
  cr_expect_eq(count_for_exit(one_kill(), "exit status 2", 500, NULL), 0);
  cr_expect_eq(count_for_exit(one_kill(), "exit status 2", 500, json_pack("{s:b}", "panic", true)), 1);
}

Test(evidence, a_fault_explains_a_crash_loop_until_recovery_is_confirmed) {
  const struct settings settings = {.live_within_ns = MS(5000), .cluster = {.system = system_own()}};
  struct timeline timeline = one_kill();
  timeline.notices = json_array();
  for (int at_ms = 8000; at_ms <= 30000; at_ms += 1000)
    json_array_append_new(timeline.notices, json_pack("{s:b, s:s, s:I}", "crash", true, "node", "n2",
                                                      "time_ns", (json_int_t)MS(at_ms)));
  for (int confirmed = 0; confirmed < 2; confirmed++) {
    timeline.recovered_ns = confirmed ? MS(9500) : 0;
    json_t *crashes = crashes_find(&settings, &timeline, NULL, NULL);
    cr_expect_eq(document_integer(crashes, "without_fault", -1), confirmed ? 21 : 0);
    json_decref(crashes);
  }
  json_decref(timeline.notices);
}

Test(evidence, a_crash_fails_the_run_unless_a_fault_explains_it) {
  static const struct {
    const char *node, *reason;
    int at_ms;
    bool fails;
  } cases[] = {
      {"n1", "exit status 1", 500, false},  {"n1", "signal 11", 500, true},
      {"n2", "signal 6", 4950, false},      {"n1", "signal 6", 4950, true},
      {"n1", "exit status 1", 2000, true},  {"n1", "signal 6", 6000, false},
      {"n1", "signal 6", 7500, false},      {"n1", "signal 6", 9000, true},
      {"n2", "exit status 1", 9000, false}, {"n2", "exit status 1", 40000, true},
      {"n3", "signal 6", 7500, false},      {"n3", "signal 6", 9000, true},
  };
  const struct settings settings = {.live_within_ns = MS(30000), .cluster = {.system = system_own()}};
  struct history *history = history_new();
  add(history, 5, 7100, 1, "write", OUTCOME_OK, NULL); /* n1 serves after the heal; n2 never does. */
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct timeline timeline = one_kill();
    timeline.notices =
        json_pack("[{s:s}, {s:b, s:s, s:s, s:I}]", "message", "other", "crash", true, "node", cases[i].node,
                  "reason", cases[i].reason, "time_ns", (json_int_t)MS(cases[i].at_ms));
    json_t *crashes = crashes_find(&settings, &timeline, history, NULL);
    cr_expect_eq(document_integer(crashes, "count", 0), 1);
    cr_expect_eq(document_integer(crashes, "without_fault", -1), cases[i].fails, "case %zu", i);
    cr_expect_eq(count_violations(crashes, CRASHES_WITHOUT_FAULT), cases[i].fails, "case %zu", i);
    cr_expect_eq(count_violations(crashes, CRASHES_FAIL), 1);
    cr_expect_eq(count_violations(crashes, CRASHES_IGNORE), 0);
    json_decref(crashes);
    json_decref(timeline.notices);
  }
  history_free(history);
}

Test(evidence, a_fault_explains_an_abort_that_began_during_it) {
  static const struct {
    const char *fault, *target;
    int started_ms, responded_ms, crash_ms;
    int request_ms; /* n2 gets requests at this time. */
    enum outcome outcome;
    bool is_explained;
  } cases[] = {
      {"pause-one", "n2", 100, 4990, 22000, 15000, OUTCOME_INFO, true},
      {"pause-one", "n2", 100, 7500, 22000, 15000, OUTCOME_FAIL, true},
      {"disk-full-primary", "n2", 100, 18000, 22000, 15000, OUTCOME_FAIL, true},
      {"disk-error-sync", "n2", 100, 0, 22000, 0, OUTCOME_FAIL, true},
      {"disk-full-primary", "n2", 100, 15000, 22000, 15000, OUTCOME_OK, false}, /* It served again. */
      {"disk-full-primary", "n1", 100, 6000, 22000, 15000, OUTCOME_INFO, false},
      {"disk-full-primary", "n2", 100, 39000, 40000, 15000, OUTCOME_FAIL, false},
      {"pause-one", "n2", 100, 18000, 22000, 15000, OUTCOME_FAIL, false}, /* It responded again. */
      {"pause-one", "n2", 100, 2000, 22000, 15000, OUTCOME_INFO, false},  /* It hung before. */
      {"pause-one", "n2", 100, 0, 22000, 15000, OUTCOME_INFO, false},     /* It never responds. */
      {"pause-one", "n2", 100, 7500, 22000, 21990, OUTCOME_INFO, false},  /* It was only idle. */
      {"pause-one", "n2", 100, 4990, 70000, 15000, OUTCOME_INFO, false},
      {"kill-one", "n2", 6990, 4990, 22000, 15000, OUTCOME_INFO, false}, /* It is a new process. */
  };
  const struct settings settings = {.live_within_ns = MS(30000), .cluster = {.system = system_own()}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct timeline timeline = one_kill();
    struct timeline_fault fault = timeline.faults[0];
    struct history *history = history_new();
    snprintf(fault.name, sizeof fault.name, "%s", cases[i].fault);
    snprintf(fault.targets, sizeof fault.targets, "%s", cases[i].target);
    add(history, 3, cases[i].request_ms, 2, "write", cases[i].outcome, NULL);
    timeline.faults = &fault;
    timeline.recovered_ns = MS(9000);
    timeline.notices =
        json_pack("[{s:b, s:s, s:I, s:I, s:I}]", "crash", true, "node", "n2", "time_ns",
                  (json_int_t)MS(cases[i].crash_ms), "started_ns", (json_int_t)MS(cases[i].started_ms),
                  "responded_ns", (json_int_t)MS(cases[i].responded_ms));
    json_t *crashes = crashes_find(&settings, &timeline, history, NULL);
    cr_expect_eq(document_integer(crashes, "without_fault", -1), !cases[i].is_explained, "case %zu", i);
    json_decref(crashes);
    json_decref(timeline.notices);
    history_free(history);
  }
}

Test(evidence, only_checked_results_count_and_the_final_read_does_not) {
  struct timeline timeline = one_kill();
  struct history *history = history_new();
  timeline.final_read.began_ns = MS(9000);
  add(history, 30, 2000, 2, "write", OUTCOME_OK, NULL);
  add(history, 3, 3000, 2, "cas", OUTCOME_FAIL, "\"mismatch\"");
  add(history, 100, 4000, 1, "write", OUTCOME_FAIL, "\"not the leader\"");
  add(history, 7, 6000, 1, "write", OUTCOME_OK, NULL);
  add(history, 2, 6500, 2, "write", OUTCOME_INFO, "\"client-ended\"");
  add(history, 11, 8000, 1, "write", OUTCOME_OK, NULL);
  add(history, 1, 8500, 3, "read", OUTCOME_FAIL, "\"refused\"");
  add(history, 5, 9000, 1, "read", OUTCOME_OK, "1");
  const struct strength strength = strength_measure(history, &timeline);
  cr_expect_eq(strength.checked, 51);
  cr_expect_eq(strength.checked_total, 56);
  cr_expect_eq(strength.writes_ok, 48);
  cr_expect_eq(strength.writes_ok_during_faults, 7);
  cr_expect_eq(strength.writes_ok_exposed, 37);
  cr_expect_eq(strength.writes_amid_faults, 7);
  cr_expect_eq(strength.reads_amid_faults, 0);
  cr_expect_eq(strength.client_exits, 2);
  cr_expect_eq(strength.contacted_nodes & ~strength.serving_nodes, 1 << 3,
               "only n3 serves nothing after the heal");
  cr_expect_eq(strength.faults_on_leader, 1, "n2 acknowledged all writes before it was killed");
  history_free(history);
}

Test(evidence, the_leader_is_unknown_where_several_nodes_acknowledge_writes) {
  const struct timeline timeline = one_kill();
  struct history *history = history_new();
  for (int i = 0; i < 10; i++)
    add(history, 5, 2000 + 10 * i, 1 + i % 3, "write", OUTCOME_OK, NULL);
  cr_expect_eq(strength_measure(history, &timeline).faults_on_leader, -1);
  history_free(history);
}

Test(evidence, without_the_query_primary_a_write_at_another_node_shows_a_failover) {
  const struct timeline timeline = one_kill();
  for (int next = 1; next <= 2; next++) {
    struct history *history = history_new();
    add(history, 30, 2000, 2, "write", OUTCOME_OK, NULL);
    add(history, 30, 6000, 1, "write", OUTCOME_FAIL, "\"not the leader\"");
    add(history, 30, 9000, next, "write", OUTCOME_OK, NULL);
    const struct failovers failovers = strength_measure(history, &timeline).failovers;
    cr_expect_eq(failovers.removals, 1);
    cr_expect_eq(failovers.count, next != 2);
    struct timeline_fault all = {0, "kill-all", "kill", "n1 n2 n3", "", MS(5000), MS(7000)};
    const struct timeline outage = {.faults = &all, .fault_count = 1, .node_count = 3};
    cr_expect_eq(strength_measure(history, &outage).failovers.count, 0);
    history_free(history);
  }
}

Test(evidence, a_write_at_a_killed_node_refutes_the_kill_or_leaves_it_unconfirmed) {
  for (unsigned bits = 0; bits < 8; bits++) {
    const bool is_named = bits & 1, are_all_down = bits & 2, is_write = bits & 4;
    struct timeline timeline = one_kill();
    struct timeline_fault kill = *timeline.faults;
    struct history *history = history_new();
    add(history, 1, 6500, 2, is_write ? "write" : "read", OUTCOME_OK, "1");
    snprintf(kill.targets, sizeof kill.targets, "%s", are_all_down ? "n1 n2 n3" : "n2");
    kill.heal_began_ns = kill.healed_ns;
    timeline.faults = &kill;
    timeline.oks = 1;
    timeline.named_oks = is_named;
    effects_review(history, &timeline);
    cr_expect_eq(kill.idle, is_write, "case %u", bits);
    cr_expect_eq(strstr(kill.reason, "went on writing") != NULL, is_write && !is_named && !are_all_down,
                 "case %u: %s", bits, kill.reason);
    history_free(history);
  }
}

Test(evidence, an_old_build_that_serves_nothing_counts_only_at_a_standby) {
  for (unsigned bits = 0; bits < 4; bits++) {
    const bool current_serves = bits & 1, old_serves = bits & 2;
    struct timeline timeline = one_kill();
    struct timeline_fault old = *timeline.faults;
    struct history *history = history_new();
    struct judgement judgement = {0};
    add(history, current_serves, 2000, 2, "read", OUTCOME_OK, "1");
    add(history, old_serves, 6000, 2, "read", OUTCOME_OK, "1");
    add(history, current_serves, 8000, 2, "read", OUTCOME_OK, "1");
    snprintf(old.name, sizeof old.name, "old-build");
    old.heal_began_ns = old.healed_ns;
    old.evidence = json_pack("{s:i}", "programs_unchanged", 0);
    timeline.faults = &old;
    effects_review(history, &timeline);
    effects_add_caveats(&timeline, false, &judgement);
    cr_expect_eq(old.idle, current_serves && !old_serves, "case %u", bits);
    cr_expect_eq(judgement.count, old.idle, "case %u", bits);
    judgement_free(&judgement);
    json_decref(old.evidence);
    history_free(history);
  }
}

Test(evidence, refusals_during_start_up_do_not_count) {
  const struct timeline timeline = one_kill();
  struct history *history = history_new();
  add(history, 1500, 0, 1, "write", OUTCOME_FAIL, "\"refused\"");
  add(history, 10, 2000, 1, "write", OUTCOME_OK, "1");
  add(history, 5, 3000, 1, "write", OUTCOME_FAIL, "\"refused\"");
  cr_expect_eq(strength_measure(history, &timeline).operations, 15);
  history_free(history);
}

Test(evidence, a_kill_explains_no_fatal_signal_of_the_next_process) {
  static const struct {
    const char *node, *reason;
    int started_ms, violations;
  } cases[] = {{"n2", "signal 6", 6999, 1},
               {"n2", "exit status 139", 6999, 1},
               {"n2", "exit status 6", 6999},
               {"n2", "signal 9", 6999},
               {"n1", "signal 6", 1, 1}};
  const struct settings settings = {.cluster.system = system_own(), .live_within_ns = MS(30000)};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct timeline timeline = one_kill();
    timeline.notices = json_pack("[{s:b, s:s, s:s, s:I, s:I}]", "crash", true, "node", cases[i].node,
                                 "reason", cases[i].reason, "time_ns", (json_int_t)MS(7100), "started_ns",
                                 (json_int_t)MS(cases[i].started_ms));
    json_t *crashes = crashes_find(&settings, &timeline, NULL, NULL);
    cr_expect_eq(count_violations(crashes, CRASHES_PANIC), cases[i].violations, "case %zu", i);
    cr_expect_eq(count_violations(crashes, CRASHES_WITHOUT_FAULT), 0);
    json_decref(crashes);
    json_decref(timeline.notices);
  }
}

Test(evidence, nodes_that_cannot_restart_for_one_reason_share_a_quote) {
  const struct settings settings = {.cluster.system = system_own(), .live_within_ns = MS(30000)};
  json_t *nodes = json_array(), *event = json_pack("{s:o}", "nodes", nodes);
  struct timeline timeline = {.liveness_known = true, .notices = json_array(), .not_live = event};
  struct judgement judgement = {.check = CHECK_LIVENESS};
  for (int node = 1; node <= 3; node++) {
    json_array_append_new(nodes,
                          json_pack("{s:o, s:s}", "node", json_sprintf("n%d", node), "state", "crashing"));
    json_array_append_new(timeline.notices,
                          json_pack("{s:b, s:o, s:s, s:o}", "crash", true, "node", json_sprintf("n%d", node),
                                    "reason", "exit status 1", "line",
                                    json_sprintf(node == 2 ? "bad term %d" : "no file /n%d/a", node)));
  }
  judge_recovery(&(struct run_evidence){&settings, .timeline = &timeline}, &judgement);
  cr_assert_eq(judgement.count, 1);
  const char *text = judgement.entries->text;
  cr_expect(strstr(text, "n1, n3 cannot restart (exit status 1; n1 logged \"no file /n1/a\"); n2 cannot"),
            "%s", text);
  judgement_free(&judgement);
  json_decref(timeline.notices);
  json_decref(event);
}

Test(evidence, the_quoted_line_is_that_of_the_start_that_failed) {
  static const struct {
    const char *log, *line;
    bool is_panic;
  } cases[] = {
      {"ERROR exiting\nIOException: no checkpoint\n\tat Main\nINFO shut down\n",
       "IOException: no checkpoint"},
      {"panic: bad index\n\ngoroutine 1:\nmain.f()\n\tf.go:3\n", "panic: bad index", true},
      {"thread 'a' panicked at a.rs:1:2:\ngap\nnote: more\n", "thread 'a' panicked at a.rs:1:2: gap", true},
      {"db: f: Assertion `a' failed.\n", "db: f: Assertion `a' failed.", true},
      {"LOG: it was terminated by signal 6: Aborted\nLOG: down\n",
       "LOG: it was terminated by signal 6: Aborted", true},
      {"LOG: it was terminated by signal 9: Killed\nLOG: down\n", "LOG: down"},
      {"fatal error: no quorum\n", "fatal error: no quorum"},
      {"recovered from panic: x\nno peers\n", "no peers"},
      {"java.io.EOFException\n\tat a.b\nERROR Exiting JVM with code 1\n", "java.io.EOFException"},
      {"IOException: empty\nINFO Stopping\nERROR exception while stopping\nIllegalState: not running\n",
       "IOException: empty"},
      {"ERROR no peer\nINFO Stopping the election\nFATAL bad index\n", "FATAL bad index"},
      {"ERROR Failed to stop a timer\nFATAL bad index\n", "FATAL bad index"},
      {"ERROR no peer\nerror during shutdown\npanic: nil\n", "panic: nil", true},
      {"INFO up\nexiting with status 1\n", "exiting with status 1"},
      {"", ""}};
  char *run = scratch_path("run"), *node = path_join(run, "nodes/n1"), *path = path_join(node, "log");
  cr_assert_eq(directory_make(node, NULL), 0);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const int64_t from = strlen("panic: earlier\n");
    char log[200];
    snprintf(log, sizeof log, "panic: earlier\n%sthe next start\n", cases[i].log);
    scratch_write(path, log);
    const struct log_ending ending = log_ending_of(run, "n1", from, from + (int64_t)strlen(cases[i].log));
    cr_expect_str_eq(ending.line, cases[i].line);
    cr_expect_eq(ending.is_panic, cases[i].is_panic, "case %zu", i);
  }
  free(run);
  free(node);
  free(path);
}

/* Returns the time of the crash that is blamed for a write at n1 and a later read at n2, or 0. */
static int64_t blamed_ms(int write_ms, int read_ms) {
  static const char *const targets[] = {"n1 n2 n3", "n1", "n2", "n1 n2 n3", "n1 n2 n3"};
  struct timeline_fault faults[ARRAY_SIZE(targets)];
  for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
    faults[i] =
        (struct timeline_fault){.name = "crash-point-kill-one",
                                .crash = json_pack("{s:{s:o}}", "place", "call", json_sprintf("sync %zu", i)),
                                .crashed_ns = MS(1000 * (i + 1))};
    snprintf(faults[i].targets, sizeof faults[i].targets, "%s", targets[i]);
  }
  struct history *shown = history_new();
  add(shown, 1, 0, 1, "write", OUTCOME_OK, "0");
  add(shown, 1, write_ms, 1, "write", OUTCOME_OK, "1");
  add(shown, 1, read_ms, 2, "read", OUTCOME_OK, "null");
  const struct timeline timeline = {.faults = faults, .fault_count = ARRAY_SIZE(faults), .node_count = 3};
  json_t *result = json_pack("{s:{s:{}}}", CRASH_POINTS, "suspects");
  struct judgement judgement = {.check = CHECK_HISTORY};
  judgement_add(&judgement, IS_VIOLATED, CLASS_LOST);
  crash_points_blame(&(struct run_evidence){&(struct settings){0}, .timeline = &timeline, .result = result,
                                            .check = &(struct check_result){.counterexample = shown}},
                     &judgement);
  const json_t *suspect = crash_points_suspect(result, CLASS_LOST);
  cr_expect(document_boolean(suspect, "guessed", true));
  const int64_t at_ms = document_integer(suspect, "at_ms", 0);
  for (size_t i = 0; i < ARRAY_SIZE(faults); i++)
    json_decref(faults[i].crash);
  judgement_free(&judgement);
  json_decref(result);
  history_free(shown);
  return at_ms;
}

Test(evidence, wrong_data_points_to_a_crash_during_its_counterexample) {
  cr_expect_eq(blamed_ms(1500, 1600), 0);
  cr_expect_eq(blamed_ms(1500, 2500), 2000);
  cr_expect_eq(blamed_ms(1500, 3500), 3000);
  cr_expect_eq(blamed_ms(1500, 9000), 4000);
}

Test(evidence, a_client_that_chooses_its_node_shows_a_leader_only_if_another_node_refuses) {
  struct timeline timeline = one_kill();
  timeline.named_oks = 1;
  for (int refusals = 0; refusals < 2; refusals++) {
    struct history *history = history_new();
    add(history, 30, 2000, 2, "write", OUTCOME_OK, NULL);
    add(history, refusals, 4000, 3, "write", OUTCOME_FAIL, "\"not the leader\"");
    add(history, 30, 6000, 1, "write", OUTCOME_OK, NULL);
    const struct strength strength = strength_measure(history, &timeline);
    cr_expect_eq(strength.has_doubtful_leader, refusals == 0);
    cr_expect_eq(strength.longest_failover_ns, refusals * MS(1000));
    history_free(history);
  }
}
