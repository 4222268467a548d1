#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/judge/verdict/test/printed.h"
#include "harness/judge/verdict/verdict.h"

/* A run in which everything went well. Each test changes one thing. */
struct fixture {
  struct settings settings;
  struct runner_outcome outcome;
  struct timeline_fault faults[2];
  struct timeline timeline;
  struct statistics statistics;
  struct strength strength;
  struct traffic traffic;
  struct check_result check;
  struct history *history;
  struct run_evidence evidence;
};

static struct fixture *fixture_new(void) {
  struct fixture *fixture = xcalloc(1, sizeof *fixture);
  fixture->settings = (struct settings){.name = "t",
                                        .nemesis = "partition,kill",
                                        .floor = 10,
                                        .seed = 5,
                                        .cluster = {.system = system_own(), .nodes = 1}};
  fixture->outcome.ending = RUNNER_FINISHED;
  fixture->faults[0] = (struct timeline_fault){
      .name = "partition-halves", .family = "partition", .installed_ns = 1, .healed_ns = 2};
  fixture->faults[1] =
      (struct timeline_fault){.name = "kill-one", .family = "kill", .installed_ns = 3, .healed_ns = 4};
  fixture->timeline = (struct timeline){.faults = fixture->faults,
                                        .fault_count = 2,
                                        .liveness_known = true,
                                        .live = true,
                                        .replicas = REPLICAS_EQUAL};
  fixture->statistics = (struct statistics){.operations = 1000, .ok = 900, .fail = 100};
  fixture->strength = (struct strength){.checked_total = 900, .writes_ok = 400};
  fixture->traffic.data_reads[0].count = 400;
  fixture->check = (struct check_result){.verdict = VERDICT_VALID, .method = "search"};
  fixture->history = history_new();
  fixture->evidence = (struct run_evidence){.settings = &fixture->settings,
                                            .run = "/run",
                                            .command = "assay run",
                                            .outcome = &fixture->outcome,
                                            .timeline = &fixture->timeline,
                                            .history = fixture->history,
                                            .statistics = &fixture->statistics,
                                            .strength = &fixture->strength,
                                            .traffic = &fixture->traffic,
                                            .check = &fixture->check};
  return fixture;
}

static void expect(struct fixture *fixture, const char *verdict, int exit_code, const char *part) {
  json_t *result = verdict_result(&fixture->evidence);
  const char *found = document_string(result, "verdict", "none");
  const char *sentence = printed(result);
  cr_expect_str_eq(found, verdict, "%s: %s", found, sentence);
  cr_expect_eq(verdict_result_exit_code(result), exit_code);
  cr_expect_not_null(strstr(sentence, part), "%s", sentence);
  static const char *const contract[] = {"verdict",        "run",           "operations",    "ok",
                                         "fail",           "info",          "faults",        "elections",
                                         "longest_gap_ms", "check_seconds", "counterexample"};
  for (size_t i = 0; i < ARRAY_SIZE(contract); i++)
    cr_expect_not_null(json_object_get(result, contract[i]), "%s", contract[i]);
  json_decref(result);
  history_free(fixture->history);
  free(fixture);
}

Test(verdict, valid_names_the_faults_that_happened) {
  expect(fixture_new(), "valid", EXIT_VALID, "with 1 partition and 1 kill");
}

static struct fixture *fixture_with_data(struct timeline_data data) {
  struct fixture *fixture = fixture_new();
  fixture->settings.workload = "data";
  fixture->settings.client_processes = 2;
  fixture->timeline.data = data;
  return fixture;
}

Test(verdict, file_data_is_valid_only_if_all_of_it_was_read_back) {
  expect(fixture_with_data((struct timeline_data){.clients = 2, .intact = 9}), "valid", EXIT_VALID,
         "9 intact");
  expect(fixture_with_data((struct timeline_data){.clients = 2}), "vacuous", EXIT_UNKNOWN, "no file data");
  expect(fixture_with_data((struct timeline_data){.clients = 1, .intact = 9}), "vacuous", EXIT_UNKNOWN,
         "did not finish");
  expect(
      fixture_with_data((struct timeline_data){.clients = 2, .intact = 9, .unread = 1, .error = "block 7"}),
      "vacuous", EXIT_UNKNOWN, "block 7");
}

Test(verdict, lost_file_data_is_invalid_without_a_final_read) {
  expect(fixture_with_data((struct timeline_data){.loss = "block 7"}), "invalid", EXIT_INVALID, "block 7");
}

Test(verdict, an_invalid_history_takes_precedence) {
  struct fixture *fixture = fixture_new();
  fixture->check.verdict = VERDICT_INVALID;
  fixture->timeline.replicas = REPLICAS_DIVERGED;
  fixture->statistics.ok = 0;
  fixture->outcome.ending = RUNNER_FAILED;
  snprintf(fixture->outcome.message, sizeof fixture->outcome.message, "n2 died");
  expect(fixture, "invalid", EXIT_INVALID, "n2 died");
}

Test(verdict, a_failed_harness_gives_no_verdict) {
  struct fixture *fixture = fixture_new();
  fixture->outcome.ending = RUNNER_FAILED;
  snprintf(fixture->outcome.message, sizeof fixture->outcome.message, "client-0 died");
  expect(fixture, "none", EXIT_HARNESS, "client-0 died");
}

Test(verdict, a_killed_runner_or_a_failed_analysis_gives_no_verdict) {
  struct fixture *fixture = fixture_new();
  fixture->outcome.ending = RUNNER_RUNNING;
  expect(fixture, "none", EXIT_HARNESS, "killed before it could report a reason");
  fixture = fixture_new();
  fixture->evidence.error = "disk full";
  fixture->evidence.check = NULL;
  expect(fixture, "none", EXIT_HARNESS, "disk full");
}

Test(verdict, an_interrupted_run_is_checked_as_far_as_it_got) {
  struct fixture *fixture = fixture_new();
  fixture->outcome.ending = RUNNER_INTERRUPTED;
  fixture->outcome.interrupted = true;
  fixture->timeline.load_began_ns = 10 * NS_PER_S;
  fixture->timeline.interrupted_ns = 15 * NS_PER_S;
  fixture->settings.time_ns = 60 * NS_PER_S;
  expect(fixture, "unknown", EXIT_UNKNOWN, "Interrupted after 5.00 s of 60.0 s");
}

Test(verdict, an_interruption_is_mentioned_with_any_verdict) {
  struct fixture *fixture = fixture_new();
  fixture->outcome.interrupted = true;
  fixture->outcome.ending = RUNNER_RUNNING; /* a second interrupt killed the runner */
  expect(fixture, "unknown", EXIT_UNKNOWN, "Interrupted before the load began");
  fixture = fixture_new();
  fixture->outcome.interrupted = true;
  fixture->evidence.check = NULL;
  fixture->evidence.statistics = NULL;
  expect(fixture, "unknown", EXIT_UNKNOWN, "nothing was tested");
  fixture = fixture_new();
  fixture->outcome.interrupted = true;
  fixture->check.verdict = VERDICT_INVALID;
  expect(fixture, "invalid", EXIT_INVALID, "Interrupted");
  fixture = fixture_new();
  fixture->outcome.interrupted = true;
  fixture->timeline.live = false;
  expect(fixture, "invalid", EXIT_INVALID, "Interrupted");
  fixture = fixture_new();
  fixture->timeline.load_began_ns = 1;
  fixture->timeline.interrupted_ns = 9 * NS_PER_S;
  fixture->settings.time_ns = 8 * NS_PER_S;
  expect(fixture, "unknown", EXIT_UNKNOWN, "after the 8.00 s load phase");
  json_t *result = verdict_failure("/run", "assay run", 3, NULL);
  cr_expect_eq(verdict_result_exit_code(result), EXIT_UNKNOWN);
  cr_expect(document_boolean(result, "interrupted", false));
  json_decref(result);
}

static void skip_fault(struct timeline_fault *fault, const char *reason) {
  fault->skipped = true;
  fault->healed_ns = 0;
  snprintf(fault->reason, sizeof fault->reason, "%s", reason);
}

Test(verdict, if_no_fault_took_effect_each_kind_has_its_reason) {
  struct fixture *fixture = fixture_new();
  fixture->settings.nemesis = "partition,kill";
  skip_fault(&fixture->faults[0], "no links here");
  skip_fault(&fixture->faults[1], "no target");
  expect(fixture, "vacuous", EXIT_UNKNOWN, "took effect: partition (no links here), kill (no target).");
  fixture = fixture_new();
  fixture->settings.nemesis = "partition,kill";
  skip_fault(&fixture->faults[0], "the run ended before");
  skip_fault(&fixture->faults[1], "the run ended before");
  expect(fixture, "vacuous", EXIT_UNKNOWN, ") took effect: the run ended before.");
}

Test(verdict, every_scripted_fault_is_required) {
  struct fixture *fixture = fixture_new();
  fixture->settings.nemesis = "none";
  fixture->settings.schedule = "scripted.json";
  fixture->faults[0].schedule_entry = 1;
  fixture->faults[1].schedule_entry = 2;
  expect(fixture, "valid", EXIT_VALID, "with 1 partition and 1 kill.");
  fixture = fixture_new();
  fixture->settings.schedule = "scripted.json";
  fixture->faults[0].schedule_entry = 1;
  fixture->faults[1].schedule_entry = 2;
  skip_fault(&fixture->faults[1], "no target");
  json_t *result = verdict_result(&fixture->evidence), *unmet = json_object_get(result, "faults_owed");
  cr_assert_eq(json_array_size(unmet), 1);
  cr_expect_eq(document_integer(json_array_get(unmet, 0), "entry", 0), 2);
  json_decref(result);
  expect(fixture, "vacuous", EXIT_UNKNOWN,
         "took effect: kill-one (no target).\nHeld: The 900 checked operations");
  fixture = fixture_new();
  fixture->settings.schedule = "scripted.json";
  fixture->faults[0].schedule_entry = 1;
  fixture->faults[1].schedule_entry = 2;
  fixture->faults[1].optional = true;
  skip_fault(&fixture->faults[1], "no target");
  expect(fixture, "valid", EXIT_VALID, "with 1 partition");
  fixture = fixture_new();
  fixture->faults[0].schedule_entry = 1;
  fixture->faults[0].partial = true;
  snprintf(fixture->faults[0].reason, sizeof fixture->faults[0].reason, "its second step failed");
  expect(fixture, "vacuous", EXIT_UNKNOWN, "its second step failed");
}

Test(verdict, a_random_fault_is_required_if_it_was_named_and_is_unavailable) {
  struct fixture *fixture = fixture_new();
  skip_fault(&fixture->faults[0], "no packet filter");
  expect(
      fixture, "valid", EXIT_VALID,
      "with 1 kill; not exercised: fault:partition.\nNot exercised: fault:partition (no partition occurred");
  fixture = fixture_new();
  skip_fault(&fixture->faults[0], "no packet filter");
  fixture->faults[0].lacking = true;
  expect(
      fixture, "valid", EXIT_VALID,
      "with 1 kill; not exercised: fault:partition.\nNot exercised: fault:partition (no partition occurred");
  fixture = fixture_new();
  skip_fault(&fixture->faults[0], "no packet filter");
  fixture->faults[0].lacking = true;
  fixture->settings.nemesis_given = true;
  expect(fixture, "vacuous", EXIT_UNKNOWN, "partition (no packet filter)");
  fixture = fixture_new();
  skip_fault(&fixture->faults[0], "no packet filter");
  fixture->faults[0].lacking = true;
  fixture->settings.nemesis_given = true;
  fixture->settings.nemesis = "standard";
  expect(fixture, "valid", EXIT_VALID, "no packet filter).\nNot exercised: fault:pause (no pause occurred");
}

Test(verdict, diverged_replicas_and_a_dead_cluster_are_findings) {
  struct fixture *fixture = fixture_new();
  fixture->timeline.replicas = REPLICAS_DIVERGED;
  expect(fixture, "invalid", EXIT_INVALID, "diverged");
  fixture = fixture_new();
  fixture->timeline.replicas = REPLICAS_DIVERGED;
  fixture->timeline.replica_nodes =
      json_pack("[{s:s, s:s}, {s:s, s:s}, {s:s}, {s:s, s:s}]", "node", "n1", "hash", "a", "node", "n2",
                "hash", "b", "node", "n3", "node", "n4", "hash", "b");
  expect(fixture, "invalid", EXIT_INVALID, "diverged: n1, n3 differ from n2, n4, although");
  fixture = fixture_new();
  fixture->timeline.replicas = REPLICAS_DIVERGED;
  fixture->timeline.replica_nodes = json_pack("[{s:s, s:s}, {s:s, s:s}, {s:s, s:s}]", "node", "n1", "hash",
                                              "a", "node", "n2", "hash", "b", "node", "n3", "hash", "c");
  expect(fixture, "invalid", EXIT_INVALID, "diverged: no two of the 3 have the same state, although");
  fixture = fixture_new();
  snprintf(fixture->timeline.members, sizeof fixture->timeline.members, "n1 reports one list, n2 another");
  expect(fixture, "invalid", EXIT_INVALID, "disagree on the membership: n1 reports one list");
  fixture = fixture_new();
  fixture->timeline.live = false;
  expect(fixture, "invalid", EXIT_INVALID, "Not live");
  fixture = fixture_new();
  fixture->timeline.replicas = REPLICAS_NOT_COMPARABLE;
  expect(fixture, "invalid", EXIT_INVALID, "did not catch up");
}

static void expect_liveness(enum replicas_verdict replicas, bool known, bool live, const char *expected) {
  struct fixture *fixture = fixture_new();
  fixture->timeline.replicas = replicas;
  fixture->timeline.liveness_known = known;
  fixture->timeline.live = live;
  json_t *result = verdict_result(&fixture->evidence);
  cr_expect_str_eq(document_string(result, "liveness", ""), expected);
  cr_expect_str_eq(document_string(result, "history_verdict", ""), "valid", "safety is checked separately");
  json_decref(result);
  history_free(fixture->history);
  free(fixture);
}

Test(verdict, liveness_has_its_own_verdict) {
  expect_liveness(REPLICAS_EQUAL, true, true, "live");
  expect_liveness(REPLICAS_DIVERGED, true, true, "live");
  expect_liveness(REPLICAS_EQUAL, true, false, "not live");
  expect_liveness(REPLICAS_NOT_COMPARABLE, true, true, "not live");
  expect_liveness(REPLICAS_NOT_COMPARED, true, true, "unknown");
  expect_liveness(REPLICAS_NOT_COMPARED, false, false, "unknown");
}

Test(verdict, a_mix_is_expanded_into_its_families) {
  struct fixture *fixture = fixture_new();
  fixture->settings.nemesis = "standard";
  fixture->settings.paces = (struct flag_list){{"kill-all=3s"}, 1};
  json_t *result = verdict_result(&fixture->evidence);
  const json_t *missing = json_object_get(result, "faults_missing");
  cr_expect_eq(json_object_size(missing), 2, "pause and kill-all");
  cr_expect(json_object_get(missing, "pause") && json_object_get(missing, "kill-all"));
  json_decref(result);
  history_free(fixture->history);
  free(fixture);
}

Test(verdict, a_spent_budget_is_unknown) {
  struct fixture *fixture = fixture_new();
  fixture->check.verdict = VERDICT_UNKNOWN;
  expect(fixture, "unknown", EXIT_UNKNOWN, "budget");
}

Test(verdict, too_few_successes_or_no_fault_at_all_is_vacuous) {
  struct fixture *fixture = fixture_new();
  fixture->statistics.ok = 9;
  expect(fixture, "vacuous", EXIT_UNKNOWN, "floor");
  fixture = fixture_new();
  fixture->faults[0].skipped = fixture->faults[1].skipped = true;
  snprintf(fixture->faults[0].reason, sizeof fixture->faults[0].reason, "no packet filter");
  expect(fixture, "vacuous", EXIT_UNKNOWN, "no packet filter");
  fixture = fixture_new();
  fixture->settings.nemesis = "none";
  fixture->timeline.fault_count = 0;
  expect(fixture, "valid", EXIT_VALID, "with no fault");
}

Test(verdict, requested_faults_that_never_occurred_are_listed) {
  struct fixture *fixture = fixture_new();
  fixture->faults[0].skipped = true;
  snprintf(fixture->faults[0].reason, sizeof fixture->faults[0].reason, "no packet filter");
  json_t *result = verdict_result(&fixture->evidence);
  const json_t *missing = json_object_get(result, "faults_missing");
  cr_expect_eq(json_object_size(missing), 1);
  cr_expect_str_eq(document_string(missing, "partition", ""), "no packet filter");
  const json_t *fault = json_object_get(json_object_get(result, "faults"), "partition-halves");
  cr_expect_eq(document_integer(fault, "skipped", 0), 1);
  cr_expect_eq(document_integer(fault, "installed", 9), 0);
  json_decref(result);
  history_free(fixture->history);
  free(fixture);
}

Test(verdict, a_failure_before_the_analysis_still_gives_a_complete_result) {
  json_t *result = verdict_failure("/run", "assay run", 3, "no room");
  cr_assert_not_null(result);
  cr_expect(json_is_null(json_object_get(result, "verdict")));
  cr_expect_eq(verdict_result_exit_code(result), EXIT_HARNESS);
  json_decref(result);
}

Test(verdict, an_exceeded_availability_bound_counts_only_if_required) {
  for (int required = 0; required < 2; required++) {
    struct fixture *fixture = fixture_new();
    json_t *availability = json_pack("{s:s, s:b, s:[{s:s}]}", "verdict", "broken", "required", required,
                                     "broken", "sentence", "it waited");
    fixture->evidence.availability = availability;
    if (required)
      expect(fixture, "invalid", EXIT_INVALID,
             "An availability bound was exceeded: it waited.\nHeld: The 900 checked operations");
    else
      expect(fixture, "valid", EXIT_VALID, "Linearizable");
    json_decref(availability);
  }
}

Test(verdict, a_pass_needs_writes_that_faults_could_have_lost) {
  static const struct {
    struct strength strength;
    bool too_low;
  } cases[] = {
      {{.operations = 400, .checked = 300, .writes_ok = 150, .writes_ok_exposed = 60, .faults = 2}, false},
      {{.operations = 400, .checked = 400, .writes_ok = 40}, true},
      {{.operations = 400, .checked = 300, .writes_ok = 150, .writes_ok_exposed = 2, .faults = 2}, true},
      {{.operations = 9000, .checked = 400, .writes_ok = 200, .writes_ok_exposed = 150, .faults = 2}, true},
      {{.operations = 90000, .checked = 4000, .writes_ok = 2000, .writes_ok_exposed = 1500, .faults = 2},
       false},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    for (int floor = 0; floor <= 100; floor += 100) {
      struct fixture *fixture = fixture_new();
      fixture->settings.floor = floor;
      fixture->strength = cases[i].strength;
      if (cases[i].too_low && floor > 0)
        expect(fixture, "vacuous", EXIT_UNKNOWN, "writes succeeded");
      else
        expect(fixture, "valid", EXIT_VALID, "Linearizable");
    }
}

/* n1 leads, is paused from 1 s to 3 s, and is killed from 5 s to 7 s. `next` leads from `elected_s` on. */
static struct fixture *fixture_with_election(const char *next, int elected_s, const char *required) {
  static struct timeline_primary primaries[2] = {{.node = "n1", .term = 1}, {.term = 2}};
  struct fixture *fixture = fixture_new();
  primaries[1].time_ns = elected_s * NS_PER_S;
  snprintf(primaries[1].node, sizeof primaries[1].node, "%s", next);
  fixture->faults[0] = (struct timeline_fault){0, "pause-primary", "pause", "n1", "", NS_PER_S, 3 * NS_PER_S};
  fixture->faults[1] = (struct timeline_fault){0, "kill-one", "kill", "n1", "", 5 * NS_PER_S, 7 * NS_PER_S};
  fixture->timeline.primaries = primaries;
  fixture->timeline.primary_count = 2;
  fixture->timeline.node_count = 3;
  fixture->settings.cluster.nodes = 3;
  fixture->settings.nemesis = "pause,kill";
  fixture->settings.floor = 0;
  fixture->settings.fault_duration_given = true;
  fixture->settings.required = (struct flag_list){{required}, required != NULL};
  fixture->strength = strength_measure(fixture->history, &fixture->timeline);
  return fixture;
}

Test(verdict, a_pass_says_which_faults_caused_no_failover) {
  static const char none[] =
      "Not exercised: failover (2 faults stopped or isolated the leader for up to 2.00 s, but caused no "
      "failover; try --fault-duration 9s and a longer --time).\nNot exercised: fault-write (no write succeeded";
  expect(fixture_with_election("n1", 6, NULL), "valid", EXIT_VALID, none);
  expect(fixture_with_election("n2", 20, NULL), "valid", EXIT_VALID, none);
  expect(fixture_with_election("n2", 6, "failover"), "valid", EXIT_VALID,
         "Not exercised: failover:pause (1 fault");
  expect(fixture_with_election("n2", 2, "failover:pause"), "valid", EXIT_VALID, "Linearizable");
}

Test(verdict, a_required_situation_must_be_reached) {
  expect(fixture_with_election("n1", 6, "failover"), "vacuous", EXIT_UNKNOWN, "failover is required");
  expect(fixture_with_election("n2", 6, "all"), "vacuous", EXIT_UNKNOWN, "failover:pause is required");
  expect(fixture_with_election("n2", 2, "failover:kill"), "vacuous", EXIT_UNKNOWN, "no chance");
  expect(fixture_with_election("n2", 2, "failover,fault:kill-all"), "vacuous", EXIT_UNKNOWN,
         "no kill-all occurred");
  struct fixture *fixture = fixture_with_election("n2", 2, "failover");
  fixture->strength = (struct strength){.faults_on_leader = -1};
  expect(fixture, "vacuous", EXIT_UNKNOWN, "the leader is unknown");
}

static void plant(struct fixture *fixture, enum check check) {
  struct run_evidence *evidence = &fixture->evidence;
  if (check == CHECK_HISTORY)
    fixture->check.verdict = VERDICT_INVALID;
  if (check == CHECK_FINAL_READ) {
    fixture->timeline.final_read.began_ns = 1;
    evidence->losses = json_pack("{s:i}", "unexpected", 1);
  }
  if (check == CHECK_REPLICAS)
    fixture->timeline.replicas = REPLICAS_DIVERGED;
  if (check == CHECK_DATA)
    fixture->timeline.data.loss[0] = 'x';
  if (check == CHECK_IDS)
    fixture->timeline.duplicate_id[0] = 'x';
  if (check == CHECK_MEMBERS)
    fixture->timeline.members[0] = 'x';
  if (check == CHECK_LEADERS) {
    static struct timeline_leadership both[] = {{"n1"}, {"n2"}};
    fixture->timeline.groups = json_pack("{s:b}", "a", true);
    both[0].group = both[1].group = json_object_iter_key(json_object_iter(fixture->timeline.groups));
    fixture->timeline.leaderships = both;
    fixture->timeline.leadership_count = 2;
  }
  if (check == CHECK_LIVENESS)
    fixture->timeline.live = false;
  if (check == CHECK_CRASH)
    evidence->crashes = json_pack("{s:[{s:s}]}", "nodes", "reason", "signal 11");
  if (check == CHECK_LOG)
    evidence->log_errors = json_pack("[{s:[s]}]", "messages", "PANIC");
  if (check == CHECK_CALM)
    evidence->availability = json_pack("{s:s, s:b}", "verdict", "broken", "required", true);
}

Test(verdict, no_violation_hides_another) {
  for (unsigned planted = 1 << CHECK_HISTORY; planted < 2 << CHECK_CALM; planted += 1 << CHECK_HISTORY) {
    struct fixture *fixture = fixture_new();
    for (enum check check = 0; check < CHECKS; check++)
      if (planted >> check & 1)
        plant(fixture, check);
    json_t *result = verdict_result(&fixture->evidence);
    for (enum check check = 0; check < CHECKS; check++)
      cr_assert_eq(result_violates(result, check), planted >> check & 1, "%s: %s", check_names[check],
                   printed(result));
    cr_assert(document_is(result, "violation", check_names[__builtin_ctz(planted)]));
    json_t *const made[] = {result,
                            fixture->timeline.groups,
                            fixture->evidence.losses,
                            fixture->evidence.crashes,
                            fixture->evidence.log_errors,
                            fixture->evidence.availability};
    for (size_t i = 0; i < ARRAY_SIZE(made); i++)
      json_decref(made[i]);
    history_free(fixture->history);
    free(fixture);
  }
}

Test(verdict, a_violation_beside_a_failed_harness_is_undecided_but_shown) {
  struct fixture *fixture = fixture_new();
  plant(fixture, CHECK_LIVENESS);
  fixture->evidence.error = "disk full";
  expect(fixture, "none", EXIT_HARNESS, "Gap: Not live");
}

Test(verdict, a_violation_after_scattered_sectors_says_how_to_rule_them_out) {
  struct fixture *fixture = fixture_new();
  json_t *event = json_pack("{s:{s:i}}", "numbers", "keeps", 2);
  plant(fixture, CHECK_LIVENESS);
  struct system_description journal = *system_own();
  journal.posix_names = false;
  fixture->settings.cluster.system = &journal;
  fixture->faults[1].event = event;
  fixture->faults[1].writes_torn = 1;
  expect(fixture, "invalid", EXIT_INVALID, "with `keeps` 3");
  json_decref(event);
}

/* A run whose history is wrong at `wrong_ns`, with a notice about its disks and a fault at 3 ns. */
static struct fixture *fixture_with_disk_limit(const char *member, const char *fault, int64_t wrong_ns) {
  static json_t *notices;
  struct fixture *fixture = fixture_new();
  json_decref(notices);
  fixture->timeline.notices = notices = json_pack("[{s:s, s:s}]", "event", "notice", member, "fallocate");
  snprintf(fixture->faults[1].name, sizeof fixture->faults[1].name, "%s", fault);
  snprintf(fixture->faults[1].family, sizeof fixture->faults[1].family, "%.4s", fault);
  const struct arguments call = {.kind = OPERATION_CALL, .function = text_of("read")};
  const size_t at = history_invoke(fixture->history, 0, 0, &call, 1);
  history_complete(fixture->history, at, OUTCOME_OK, &(struct answer){.value = text_of("1")}, wrong_ns);
  fixture->check.counterexample = fixture->history;
  fixture->check.verdict = VERDICT_INVALID;
  return fixture;
}

Test(verdict, a_violation_that_a_limit_of_the_disk_may_explain_is_a_gap) {
  static const char *const limits[][2] = {{"disk_warning", "unseen-sync"},
                                          {"lacking_call", "unsupported-call"}};
  for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
    const char *member = limits[i][0], *code = limits[i][1];
    expect(fixture_with_disk_limit(member, "disk-power-loss-all", 9), "unknown", EXIT_UNKNOWN, code);
    expect(fixture_with_disk_limit(member, "disk-power-loss-all", 2), "invalid", EXIT_INVALID, code);
    expect(fixture_with_disk_limit(member, "kill-one", 9), "invalid", EXIT_INVALID, code);
    struct fixture *fixture = fixture_with_disk_limit(member, "disk-power-loss-all", 9);
    fixture->settings.strict = (struct strictness){false, {{code}, 1}};
    expect(fixture, "invalid", EXIT_INVALID, "Not linearizable");
    fixture = fixture_with_disk_limit(member, "disk-power-loss-all", 9);
    fixture->check = (struct check_result){.verdict = VERDICT_VALID, .method = "search"};
    expect(fixture, "valid", EXIT_VALID, code);
  }
}

Test(verdict, a_simulated_disk_that_has_failed_leaves_no_verdict) {
  struct fixture *fixture = fixture_new();
  fixture->check.verdict = VERDICT_INVALID;
  fixture->evidence.error = "the disk of node n1 has exited";
  fixture->timeline.had_disk_failure = true;
  expect(fixture, "none", EXIT_HARNESS, "has exited");
}

static struct fixture *fixture_with_gap(const char *allowed) {
  struct fixture *fixture = fixture_new();
  fixture->settings.strict = (struct strictness){false, {{allowed}, allowed != NULL}};
  static json_t *evidence;
  evidence = evidence ?: json_pack("{s:i}", "programs_unchanged", 1);
  fixture->faults[1].evidence = evidence;
  return fixture;
}

Test(verdict, a_gap_rejects_a_pass_unless_it_is_allowed_and_never_hides_a_violation) {
  expect(fixture_with_gap(NULL), "vacuous", EXIT_UNKNOWN, "--allow unconfirmed-builds");
  expect(fixture_with_gap("torn-end,unconfirmed-builds"), "valid", EXIT_VALID, "[unconfirmed-builds]");
  struct fixture *fixture = fixture_with_gap(NULL);
  fixture->check.verdict = VERDICT_INVALID;
  expect(fixture, "invalid", EXIT_INVALID, "Not linearizable");
}

Test(verdict, a_note_leaves_even_a_strict_pass) {
  struct fixture *fixture = fixture_new();
  fixture->settings.strict = (struct strictness){true};
  fixture->settings.leave_out = (struct flag_list){{"list"}, 1};
  expect(fixture, "valid", EXIT_VALID, "[left-out]");
}
