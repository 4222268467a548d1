/* Follows every parameter of every fault from a schedule to the calls on the cluster. JSON is written with
 * single quotes here. */
#include <criterion/criterion.h>
#include <fnmatch.h>
#include <stdio.h>

#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/test/recording_cluster.h"
#include "nemesis/places/places.h"
#include "nemesis/schedule/schedule.h"

#define N2(numbers) "'targets': ['n2'], 'numbers': {" numbers "}"
#define LINK(numbers) "'links': {'n2': ['n3']}, 'numbers': {" numbers "}"

static const struct row {
  const char *faults; /* A pattern for the names. */
  const char *members;
  const char *calls; /* A pattern for the record. */
  int64_t for_ms;    /* The time in which further actions are performed. */
} rows[] = {
    {"partition-[!s]*", "'grudge': {'n1': ['n2']}", "cut 2>1; "},
    {"partition-one", N2(""), "cut 1>2 2>1 2>3 3>2; "},
    {"partition-one-way", N2(""), "cut @(1>2 3>2|2>1 2>3); "},
    {"partition-bridge", N2(""), "cut 1>3 3>1; "},
    {"partition-ring", "'targets': 'all'", "cut 1>? 2>? 3>?; "},
    {"partition-stalled", N2(""), "pause n2; cut 1>2 2>1 2>3 3>2; 800 ms: resume n2; ", 900},
    {"link-delay", LINK("'delay_ms': 20.5, 'jitter_ms': 3"), "shape 2>3; delay 20.5; jitter 3; "},
    {"link-delay", N2("'delay_ms': 5"), "shape 1>2 2>1 2>3 3>2; delay 5; ?(jitter [1-5]; )"},
    {"link-loss", LINK("'loss_percent': 7"), "shape 2>3; loss 0.07; "},
    {"link-duplicate", LINK("'duplicate_percent': 7"), "shape 2>3; duplicate 0.07; "},
    {"link-corrupt", LINK("'corrupt_percent': 7"), "shape 2>3; corrupt 0.07; "},
    {"link-reorder", LINK("'reorder_percent': 17, 'delay_ms': 9"), "shape 2>3; delay 9; reorder 0.17; "},
    {"link-rate", LINK("'rate_kb_per_s': 2.5"), "shape 2>3; bytes/s 2500; "},
    {"link-slow-close", LINK("'rate_kb_per_s': 8"),
     "shape 2>3; bytes/s 8000; 250 ms: shape 2>3; bytes/s 2000; ", 300},
    {"link-flap", LINK("'down_ms': 100, 'up_ms': 250"),
     "shape 2>3; loss 1; 100 ms: shape nothing; loss 1; 350 ms: shape 2>3; loss 1; ", 400},
    {"link-mess",
     LINK("'delay_ms': 6, 'jitter_ms': 5, 'loss_percent': 4, 'duplicate_percent': 3, "
          "'reorder_percent': 2, 'corrupt_percent': 1"),
     "shape 2>3; delay 6; jitter 5; loss 0.04; duplicate 0.03; reorder 0.02; corrupt 0.01; "},
    {"link-clients-delay", N2("'delay_ms': 900"), "shape 2>2; delay 900; "},
    {"link-clients-rate", N2("'rate_kb_per_s': 2.5"), "shape 2>2; bytes/s 2500; "},
    {"link-clients-cut", N2(""), "shape 2>2; loss 1; "},
    {"kill-rolling", "'numbers': {'first_node': 3}", "kill n3; 400 ms: start n3; 800 ms: kill n1; ", 900},
    {"kill-rolling", N2(""), "kill n2; 400 ms: start n2; ", 900},
    {"clock-jump-forward", N2("'offset_ms': 70"), "clock n2 +70 ms rate 1; "},
    {"clock-jump-back", N2("'offset_ms': 70"), "clock n2 -70 ms rate 1; "},
    {"clock-jump-back", N2("'offset_ms': -70"), "clock n2 -70 ms rate 1; "},
    {"clock-strobe", N2("'offset_ms': 70, 'every_ms': 25"),
     "clock n2 +70 ms rate 1; 30 ms: clock n2 -70 ms rate 1; 50 ms: clock n2 +70 ms rate 1; ", 60},
    {"clock-drift-fast", N2("'rate': 4"), "clock n2 +0 ms rate 4; "},
    {"clock-drift-slow", N2("'rate': 4"), "clock n2 +0 ms rate 0.25; "},
    {"clock-drift-slow", N2("'rate': 0.25"), "clock n2 +0 ms rate 0.25; "},
    {"clock-drift-slow", "'targets': ['n2'], 'strength': -0.75", "clock n2 +0 ms rate 0.25; "},
    {"disk-power-loss-*", N2("'keeps': 0, 'draw': 9"), "power off n2; keep nothing; draw 9; "},
    {"disk-power-loss-*", N2("'keeps': 1, 'draw': 9"), "power off n2; keep a prefix; draw 9; "},
    {"disk-power-loss-*", N2("'keeps': 2, 'draw': 9"), "power off n2; keep a subset; draw 9; "},
    {"disk-full-*", N2("'for_all': 0"), "disk n2 full; "},
    {"disk-full-*", N2("'for_all': 1"), "disk n2 full for all; "},
    {"disk-quota-*", N2("'for_all': 1"), "disk n2 full quota for all; "},
    {"disk-slow-*", N2("'delay_ms': 0.5"), "disk n2; sync delay 0.5; "},
    {"disk-error-sync", N2("'chance': 0.3, 'draw': 9"), "disk n2; sync errors 0.3; draw 9; "},
    {"disk-error-write", N2("'chance': 0.3, 'draw': 9"), "disk n2; write errors 0.3; draw 9; "},
    {"disk-error-read", N2("'chance': 0.3, 'draw': 9"), "disk n2; read errors 0.3; draw 9; "},
    {"disk-error-once", N2("'errno': 28, 'draw': 9"), "disk n2; errno 28; draw 9; "},
    {"disk-rot-one", N2("'cut': 1, 'of_log': 0, 'draw': 9"), "truncate n2 tables/*; draw 9; start n2; "},
    {"disk-rot-one", N2("'cut': 0, 'of_log': 1, 'draw': 9"), "flip n2 journal/*; draw 9; start n2; "},
    {"snapshot-*-@(sending|installing)", "'numbers': {'lagging_node': 3}", "kill n3; "},
    {"snapshot-*-installing", N2(""), "kill n2; "},
    {"snapshot-lag*", "'numbers': {'lagging_node': 3}", "cut 1>3 2>3 3>1 3>2; "},
    {"resource-descriptors", N2("'spare_descriptors': 3"), "n2 gets 3 descriptors; "},
    {"resource-memory", N2("'spare_kib': 5"), "n2 gets 5120 bytes; "},
    {"resource-processor", N2("'share_percent': 25"),
     "pause n2; 80 ms: resume n2; 100 ms: pause n2; 170 ms: resume n2; ", 190},
    {"membership-transfer", "'numbers': {'to_node': 3}", "leader n3; "},
    {"membership-transfer", "'primary': 'n2', " N2("'to_node': 3"), "leader n2; "},
    {"membership-add", "'numbers': {'votes': 1, 'keeps_data': 0}", "wipe n4; voter n4; "},
    {"membership-add", "'numbers': {'votes': 0, 'keeps_data': 1}", "standby n4; "},
    {"membership-replace", N2("'keeps_data': 1"), "remove n2; stop n2; voter n4; "},
    {"membership-cut", "'numbers': {'demoted_node': 2, 'again': 0}", "cut *; n1 demotes n2; ", 2000},
    {"membership-cut", "'numbers': {'demoted_node': 3, 'again': 1}",
     "cut 1>2 1>3 2>1 3>1; n1 demotes n3; 1500 ms: standby n1; ", 2000},
    {"store-slow-*", N2("'delay_ms': 12.5"), "store n2; sync delay 12.5; read delay 12.5; "},
    {"store-error-*", N2("'chance': 0.3, 'draw': 9"), "store n2; write errors 0.3; draw 9; "},
    {"store-late-*", N2("'late_ms': 700"), "store n2; late 700; "},
    {"crash-point-kill-recovery", N2("'lag_ms': 60000"), "kill n2; 60000 ms: start n2; kill held n2; "},
    {"crash-point-kill-@(lagging|deposed)", N2("'lag_ms': 60000"),
     "cut 1>2 2>1 2>3 3>2; 60000 ms: cut nothing; kill held n2; "},
    {"crash-point-power-*", "'numbers': {'keeps': 1, 'draw': 9}", "*power off n?; keep a prefix; draw 9; "},
    {"crash-point-power-@(recovery|lagging|deposed)", N2("'lag_ms': 60000, 'keeps': 2"),
     "*; 60000 ms: @(start n2|cut nothing); power off n2; keep a subset; draw *; "},
};

/* n1 is the primary. */
static const struct facts facts = {.has_commands = true,
                                   .nodes = RECORDING_MEMBERS + 1,
                                   .initial_members = RECORDING_MEMBERS,
                                   .old_primary = -1,
                                   .free = {true, true, true},
                                   .outside = {[RECORDING_MEMBERS] = true}};

static int read_schedule(const char *top, const char *fault, const char *members, int draw,
                         struct script *script, struct error *error) {
  char text[500];
  snprintf(text, sizeof text, "{'schedule': 1, %s 'faults': [{'fault': '%s', 'at_ms': 0, 'draw': %d, %s}]}",
           top, fault, draw, members);
  for (char *quote = text; (quote = strchr(quote, '\''));)
    *quote = '"';
  return script_read(text, strlen(text), "s.json", &(size_t){RECORDING_MEMBERS}, script, error);
}

/* A crash point follows the real clock. Skips its lag, of which whole minutes are recorded, and lets each
 * node make a call. */
static void reach_crash_point(struct cluster *cluster, const struct aim *aim, int64_t began_ns) {
  const struct fault_ops *ops = fault_ops_of(aim->fault);
  struct facts staged = facts;
  staged.stage = &(int){0};
  cluster->size = RECORDING_MEMBERS;
  cluster->places->tick = 1;
  recording_set_time((cluster->crash.stage_ends_ns - began_ns) / (60 * NS_PER_S) * 60000);
  cluster->crash.stage_ends_ns = 0;
  cr_assert_geq(ops->act(cluster, &staged, aim, 0, NULL), 0);
  for (size_t i = 0; i < RECORDING_MEMBERS; i++)
    places_meet(&cluster->places->nodes[i], "write log", &(struct place_context){0});
  cr_assert_eq(ops->act(cluster, &staged, aim, 1, NULL), ACT_OVER);
  json_decref(cluster->crash.report);
  cluster->crash.report = NULL;
}

static void expect_calls(const char *name, const struct row *row, int draw) {
  struct schedule schedule = {0};
  struct error error = {0};
  struct aim aim;
  cr_assert_eq(read_schedule("", name, row->members, draw, &schedule.script, &error), 0, "%s", error.message);
  cr_assert_eq(schedule_aim(&schedule, 0, &facts, &aim, &error), 0, "%s: %s", name, error.message);
  struct cluster *cluster = recording_reset();
  const struct fault_ops *ops = fault_ops_of(aim.fault);
  cluster->places = places_new();
  const int64_t began_ns = time_monotonic_ns();
  cr_assert_geq(ops->install(cluster, &aim, &error), 0, "%s: %s", name, error.message);
  if (fault_is_crash_point(aim.fault))
    reach_crash_point(cluster, &aim, began_ns);
  schedule_installed(&schedule, 0, &aim, 0);
  for (const struct present *present = schedule.present; present->act_ns <= row->for_ms * NS_PER_MS;) {
    recording_set_time(present->act_ns / NS_PER_MS);
    const int status = ops->act(cluster, &facts, &aim, present->acts, &error);
    schedule_act_done(&schedule, 0, status == ACT_OVER, present->act_ns);
  }
  cr_expect_eq(fnmatch(row->calls, recording_text(), FNM_EXTMATCH), 0, "%s with %s: %s", name, row->members,
               recording_text());
  places_free(cluster->places);
  script_free(&schedule.script);
}

Test(parameters, every_parameter_of_every_fault_is_injected_as_given) {
  bool used[ARRAY_SIZE(rows)] = {false};
  for (const struct fault_description *fault = fault_list(); fault->name; fault++) {
    struct bytes covered = {0};
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
      if (fnmatch(rows[i].faults, fault->name, FNM_EXTMATCH) != 0)
        continue;
      for (int draw = 0; draw < 10; draw++)
        expect_calls(fault->name, &rows[i], draw);
      bytes_append_format(&covered, "%s", rows[i].members);
      used[i] = true;
    }
    struct random random;
    struct aim aim;
    random_seed(&random, 1);
    cr_assert_eq(fault_aim(catalogue_find(fault->name), &facts, &random, &aim, NULL), 0, "%s", fault->name);
    for (size_t i = 0; i < aim.number_count; i++)
      cr_expect(covered.data && strstr((const char *)covered.data, aim.numbers[i].name),
                "no row sets %s of %s", aim.numbers[i].name, fault->name);
    bytes_free(&covered);
  }
  cr_expect_null(memchr(used, false, sizeof used), "a row matches no fault");
}

Test(parameters, a_name_without_a_direction_takes_it_from_the_parameter) {
  expect_calls("clock-drift", &(struct row){NULL, N2("'rate': 0.5"), "clock n2 +0 ms rate 0.5; "}, 1);
  expect_calls("clock-jump", &(struct row){NULL, N2("'offset_ms': -9"), "clock n2 -9 ms rate 1; "}, 1);
}

static void expect_refusal(const char *top, const char *fault, const char *members, const char *part) {
  struct script script = {0};
  struct error error = {0};
  cr_expect_eq(read_schedule(top, fault, members, 1, &script, &error), ERR_BAD_INPUT, "%s with %s", fault,
               members);
  cr_expect(strstr(error.message, "s.json: ") && strstr(error.message, part), "%s lacks %s", error.message,
            part);
  script_free(&script);
}

Test(parameters, an_unknown_or_inapplicable_member_is_refused_by_name) {
  static const char *const wrong[][3] = {
      {"link-delay", N2("'DELAY_MS': 20"), "numbers.DELAY_MS: link-delay takes delay_ms, jitter_ms"},
      {"link-loss", N2("'loss_percent': 101"), "numbers.loss_percent"},
      {"link-loss", "'grudge': {'n1': ['n2']}", "'grudge'"},
      {"link-loss", "'strength': 0.5", "'strength'"},
      {"partition-one", LINK(""), "'links'"},
      {"partition-ring", N2(""), "'targets'"},
      {"membership-demote", "'targets': ['n1', 'n2']", "'targets'"},
      {"kill-one", "'after_ms': 5", "'after_ms'"},
      {"kill-one", "'node': 1", "'node'"},
      {"kill-one", "'primary': 'n1'", "'primary'"},
      {"pause-one", "'for_ms': 0", "for_ms is 0"},
      {"kill-one", "'at_ns': 5", "at_ms and at_ns"},
      {"kill-rolling", N2("'first_node': 0"), "numbers.first_node"},
      {"disk-power-loss", N2("'keeps': 0.5"), "numbers.keeps"},
      {"disk-slow", "'strength': 5, " N2("'delay_ms': 9"), "strength and numbers.delay_ms"},
      {"clock-drift-fast", N2("'rate': 0.5"), "numbers.rate"},
      {"clock-drift-slow", "'strength': 0.5", "strength"},
      {"clock-jump-forward", N2("'offset_ms': -5"), "numbers.offset_ms"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    expect_refusal("", wrong[i][0], wrong[i][1], wrong[i][2]);
  for (const struct fault_description *fault = fault_list(); fault->name; fault++)
    expect_refusal("", fault->name, "'numbers': {'delay': 20}", "numbers.delay:");
  expect_refusal("'Nodes': 5,", "kill", N2(""), "'Nodes'");
  expect_refusal("'nodes': '3',", "kill", N2(""), "nodes must be");
  cr_expect_eq(fault_list_check("pause kill", NULL), ERR_BAD_INPUT);
}

Test(parameters, a_fault_without_effect_is_refused_or_in_a_recording_skipped) {
  static const char *const idle[][3] = {
      {"partition", "'targets': 'all'", "no link"},
      {"partition", "'targets': ['n1', 'n2', 'n3']", "no link"},
      {"partition", "'grudge': {}", "no link"},
      {"link-loss", "'links': {'n1': ['n1']}", "no link"},
      {"kill", "'targets': []", "no node"},
      {"link-delay", N2("'delay_ms': 0"), "delay_ms is 0"},
      {"clock-drift-slow", N2("'rate': 1"), "rate is 1"},
      {"disk-error-sync", N2("'chance': 0"), "chance is 0"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(idle); i++) {
    struct schedule schedule = {0};
    struct aim aim;
    expect_refusal("", idle[i][0], idle[i][1], idle[i][2]);
    cr_assert_eq(read_schedule("'_recorded': {},", idle[i][0], idle[i][1], 1, &schedule.script, NULL), 0);
    cr_expect_eq(schedule_aim(&schedule, 0, &facts, &aim, NULL), ERR_UNAVAILABLE);
    script_free(&schedule.script);
  }
}
