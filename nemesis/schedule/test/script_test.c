/* Tests scripted faults: when their entries are due, which nodes they target, and the errors for invalid
 * ones. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/schedule/planner.h"
#include "nemesis/schedule/schedule.h"

#define SECOND NS_PER_S

static struct script read_script(const char *faults, size_t nodes) {
  struct script script = {0};
  struct error error = {0};
  struct bytes text = {0};
  bytes_append_format(&text, "{\"schedule\": 1, \"faults\": [%s]}", faults);
  cr_assert_eq(script_read((const char *)text.data, text.size, "s.json", &nodes, &script, &error), 0, "%s",
               error.message);
  bytes_free(&text);
  return script;
}

static struct observed_counts seen(enum counter counter, uint64_t count) {
  struct observed_counts seen = {{0}};
  seen.counts[counter] = count;
  return seen;
}

static struct facts all_well(size_t nodes, int primary) {
  struct facts facts = {.nodes = nodes, .primary = primary, .old_primary = -1};
  for (size_t i = 0; i < nodes; i++)
    facts.free[i] = true;
  return facts;
}

/* -- Timing ---------------------------------------------------------------------------------------------- */

static void expect_missed(const struct script *script, size_t entry, const char *part) {
  struct error why = {0};
  script_explain_missed(script, &script->entries[entry], 9 * SECOND, &why);
  cr_expect_not_null(strstr(why.message, part), "%s", why.message);
}

Test(script, a_missed_entry_reports_what_it_was_waiting_for) {
  struct script script = read_script("{\"fault\": \"kill-all\", \"on\": {\"election\": 3}}, "
                                     "{\"fault\": \"kill-one\", \"at_ms\": 20000, \"optional\": true}, "
                                     "{\"fault\": \"pause-one\", \"on\": {\"term\": 2}, \"after_ms\": 9000}",
                                     3);
  script_begin(&script, SECOND);
  struct observed_counts now = seen(COUNTER_ELECTION, 1);
  now.counts[COUNTER_TERM] = 5;
  script_observe(&script, &now, 2 * SECOND);
  expect_missed(&script, 0, "election 3, but the count was 1");
  expect_missed(&script, 1, "due at 20.0 s, but fault injection ended at 8.0 s");
  expect_missed(&script, 2, "due at 10.0 s");
  cr_expect(script.entries[0].scripted && !script.entries[0].optional && script.entries[1].optional);
  script_free(&script);
}

Test(script, entries_are_due_at_their_times_earliest_first) {
  struct script script = read_script("{\"fault\": \"kill-one\", \"at_ms\": 900}, {\"fault\": \"pause-one\", "
                                     "\"at_ms\": 300}, {\"fault\": \"kill-all\", \"at_ms\": 300}",
                                     3);
  cr_assert_eq(script_when(&script), NEVER, "the script has not begun");
  script_begin(&script, 5 * SECOND);
  cr_assert_eq(script_when(&script), 5 * SECOND + 300 * NS_PER_MS);
  cr_assert_eq(script_due(&script, 5 * SECOND + 299 * NS_PER_MS), script.count);
  cr_assert_eq(script_due(&script, 6 * SECOND), 1,
               "of two entries that are due at once, the first in the script wins");
  script.entries[1].done = true;
  cr_assert_eq(script_due(&script, 6 * SECOND), 2);
  script.entries[2].done = true;
  cr_assert_eq(script_due(&script, 6 * SECOND), 0);
  script_free(&script);
}

Test(script, every_counter_can_trigger_an_entry) {
  for (int i = 0; i < COUNTERS; i++) {
    char text[200];
    snprintf(text, sizeof text, "{\"fault\": \"kill-one\", \"on\": {\"%s\": 5}, \"after_ms\": 20}",
             counter_name((enum counter)i));
    struct script script = read_script(text, 3);
    script_begin(&script, SECOND);
    for (int other = 0; other < COUNTERS; other++) {
      const struct observed_counts far = seen((enum counter)other, other == i ? 4 : 1000);
      script_observe(&script, &far, 2 * SECOND);
    }
    cr_assert_eq(script_when(&script), NEVER, "%s triggered too early", counter_name((enum counter)i));
    const struct observed_counts reached =
        seen((enum counter)i, 7); /* The counts 5 and 6 were missed between two polls. */
    script_observe(&script, &reached, 3 * SECOND);
    cr_assert_eq(script_when(&script), 3 * SECOND + 20 * NS_PER_MS);
    script_observe(&script, &reached, 4 * SECOND);
    cr_assert_eq(script_when(&script), 3 * SECOND + 20 * NS_PER_MS, "the due time must not move");
    script_free(&script);
  }
}

Test(script, an_entry_with_a_time_does_not_wait_for_its_event_forever) {
  struct script script =
      read_script("{\"fault\": \"kill-one\", \"on\": {\"election\": 2}, \"at_ms\": 4000}", 3);
  script_begin(&script, SECOND);
  cr_assert_eq(script_when(&script), 8 * SECOND, "due three seconds after its time");
  const struct observed_counts reached = seen(COUNTER_ELECTION, 2);
  script_observe(&script, &reached, 2 * SECOND);
  cr_assert_eq(script_when(&script), 2 * SECOND, "due at once when the event occurs");
  script_free(&script);
}

Test(script, each_election_triggers_one_waiting_entry) {
  struct script script =
      read_script("{\"fault\": \"kill-one\", \"at_ms\": 1000, \"on\": \"next-election\", \"after_ms\": 10},"
                  "{\"fault\": \"kill-one\", \"at_ms\": 1000, \"on\": \"next-election\", \"after_ms\": 10}",
                  3);
  script_begin(&script, 0);
  const int64_t times[] = {SECOND / 2, 2 * SECOND, 3 * SECOND};
  for (uint64_t i = 0; i < 3; i++) {
    const struct observed_counts elections = seen(COUNTER_ELECTION, i + 1);
    script_observe(&script, &elections, times[i]);
    cr_assert_eq(script_when(&script), i == 0 ? NEVER : times[i] + 10 * NS_PER_MS, "election %d", (int)i + 1);
    if (i > 0)
      script.entries[script_due(&script, NEVER - 1)].done = true;
  }
  cr_assert_eq(script_when(&script), NEVER);
  script_free(&script);
}

Test(script, an_unobservable_trigger_never_fires_and_neither_does_its_successor) {
  struct script script = read_script("{\"fault\": \"kill-one\", \"at_ms\": 1, \"on\": \"next-install\"},"
                                     "{\"fault\": \"kill-one\", \"at_ms\": 1, \"on\": \"previous-fault\"},"
                                     "{\"fault\": \"kill-one\", \"at_ms\": 1, \"on\": {\"snapshot\": 1}}",
                                     3);
  script.blind_to = 1u << COUNTER_SNAPSHOT;
  script_begin(&script, 0);
  const struct observed_counts elections = seen(COUNTER_ELECTION, 5);
  script_observe(&script, &elections, 60 * SECOND);
  cr_assert_eq(script_when(&script), NEVER);
  script_free(&script);
}

Test(script, an_entry_can_follow_the_previous_one) {
  struct script script =
      read_script("{\"fault\": \"kill-one\", \"at_ms\": 1000, \"on\": \"previous-fault\", \"after_ms\": 10},"
                  "{\"fault\": \"pause-one\", \"at_ms\": 1000, \"on\": \"previous-fault\", \"after_ms\": 20}",
                  3);
  const struct observed_counts nothing = {{0}};
  script_begin(&script, 0);
  cr_assert_eq(script_when(&script), NEVER);
  script_observe(&script, &nothing, SECOND);
  cr_assert_eq(script_when(&script), SECOND + 10 * NS_PER_MS);
  script.entries[0].done = true;
  cr_assert_eq(script_when(&script), NEVER);
  script_observe(&script, &nothing, 2 * SECOND);
  cr_assert_eq(script_when(&script), 2 * SECOND + 20 * NS_PER_MS);
  script_free(&script);
}

/* -- Targets --------------------------------------------------------------------------------------------- */

Test(script, voter_and_half_exclude_the_old_primary) {
  struct facts facts = all_well(5, 1);
  facts.old_primary = 0;
  facts.standby[4] = true;
  for (uint64_t seed = 0; seed < 50; seed++) {
    bool half[CLUSTER_NODES_MAX] = {false}, voter[CLUSTER_NODES_MAX] = {false};
    struct random random;
    random_seed(&random, seed);
    cr_assert_eq(planned_fault_find(&(struct planned_fault){.whom = WHOM_HALF}, &facts, &random, half, NULL),
                 0);
    cr_assert(!half[0] && half[1] && half[2] != half[3] && !half[4]);
    cr_assert_eq(
        planned_fault_find(&(struct planned_fault){.whom = WHOM_VOTER}, &facts, &random, voter, NULL), 0);
    cr_assert(!voter[0] && !voter[1] && voter[2] != voter[3] && !voter[4]);
  }
}

Test(script, the_primary_side_has_all_standbys_and_leaves_the_others_a_majority) {
  for (uint64_t seed = 0; seed < 60; seed++) {
    struct facts facts = all_well(5, 1);
    const size_t standbys = seed % 3, voters = 5 - standbys;
    bool side[CLUSTER_NODES_MAX] = {false};
    struct random random;
    random_seed(&random, seed);
    memset(facts.standby + voters, true, standbys);
    cr_assert_eq(
        planned_fault_find(&(struct planned_fault){.whom = WHOM_PRIMARY_SIDE}, &facts, &random, side, NULL),
        0);
    size_t left = 0;
    for (size_t i = 0; i < 5; i++) {
      cr_assert(side[i] || (i != 1 && !facts.standby[i]));
      left += !side[i];
    }
    cr_assert_eq(left, voters / 2 + 1);
  }
}

static struct aim aim_of(const char *entry, size_t nodes, int primary) {
  struct script script = read_script(entry, nodes);
  const struct facts facts = all_well(nodes, primary);
  struct aim aim;
  struct error error = {0};
  cr_assert_eq(planned_fault_aim(&script.entries[0], &facts, &aim, &error), 0, "%s", error.message);
  script_free(&script);
  return aim;
}

Test(script, only_the_listed_targets_are_hit) {
  const struct aim aim =
      aim_of("{\"fault\": \"kill-one\", \"at_ms\": 0, \"targets\": [\"n1\", \"n3\"]}", 4, 1);
  for (size_t i = 0; i < 4; i++)
    cr_assert_eq(aim.targets[i], i == 0 || i == 2);
}

Test(script, a_partition_with_targets_isolates_them_from_the_rest) {
  const struct aim aim =
      aim_of("{\"fault\": \"partition-halves\", \"at_ms\": 0, \"targets\": [\"n1\", \"n2\"]}", 5, 4);
  for (size_t a = 0; a < 5; a++)
    for (size_t b = 0; b < 5; b++)
      cr_assert_eq(aim.hears[a * 5 + b], (a < 2) == (b < 2));
}

Test(script, links_without_targets_target_their_senders) {
  const struct aim aim =
      aim_of("{\"fault\": \"link-loss\", \"at_ms\": 0, \"links\": {\"n2\": [\"n3\"]}}", 5, 0);
  for (size_t i = 0; i < 5; i++)
    cr_assert_eq(aim.targets[i], i == 1);
}

Test(script, recorded_nodes_are_mapped_relative_to_the_primary) {
  /* n2 was primary and dropped the packets from n3. Now n5 is primary, so it drops those from n1. */
  const struct aim aim = aim_of("{\"fault\": \"partition-one-way\", \"at_ms\": 0, \"primary\": \"n2\", "
                                "\"targets\": [\"n2\"], \"grudge\": {\"n2\": [\"n3\"]}}",
                                5, 4);
  for (size_t a = 0; a < 5; a++)
    for (size_t b = 0; b < 5; b++)
      cr_assert_eq(aim.hears[a * 5 + b], !(a == 4 && b == 0), "link to %zu from %zu", a, b);
  for (size_t i = 0; i < 5; i++)
    cr_assert_eq(aim.targets[i], i == 4);
}

Test(script, target_selectors_are_resolved_at_injection_time) {
  struct script script = read_script("{\"fault\": \"kill-one\", \"at_ms\": 0, \"targets\": \"primary\"},"
                                     "{\"fault\": \"kill-one\", \"at_ms\": 0, \"targets\": \"old-primary\"},"
                                     "{\"fault\": \"kill-one\", \"at_ms\": 0, \"targets\": \"follower\"}",
                                     3);
  struct facts facts = all_well(3, 2);
  struct aim aim;
  struct error error = {0};
  cr_assert_eq(planned_fault_aim(&script.entries[0], &facts, &aim, &error), 0);
  cr_assert(aim.targets[2] && !aim.targets[0] && !aim.targets[1]);
  cr_assert_eq(planned_fault_aim(&script.entries[1], &facts, &aim, &error), ERR_UNAVAILABLE,
               "there was no earlier primary");
  facts.old_primary = 1;
  cr_assert_eq(planned_fault_aim(&script.entries[1], &facts, &aim, &error), 0);
  cr_assert(aim.targets[1] && !aim.targets[0] && !aim.targets[2]);
  cr_assert_eq(planned_fault_aim(&script.entries[2], &facts, &aim, &error), 0);
  cr_assert(!aim.targets[2] && aim.targets[0] != aim.targets[1]);
  script_free(&script);
}

/* Tests the old plan format, which predates schedules. */
Test(script, an_entry_in_the_old_plan_format_keeps_its_meaning) {
  static const struct {
    const char *old, *now;
  } cases[] = {
      {"\"fault\": \"crash\", \"target\": \"all\"",
       "\"fault\": \"disk-power-loss-all\", \"targets\": \"all\""},
      {"\"fault\": \"storm\", \"target\": \"all\", \"strength\": 0.5",
       "\"fault\": \"link-mess\", \"targets\": \"all\", \"strength\": 0.5"},
      {"\"fault\": \"partition\", \"target\": \"follower\"",
       "\"fault\": \"partition-one\", \"targets\": \"any-follower\""},
      {"\"fault\": \"pause\", \"target\": \"node\", \"node\": 1, \"at_election\": true",
       "\"fault\": \"pause-one\", \"targets\": [\"n2\"], \"on\": \"next-election\""},
      {"\"fault\": \"clock-jump\", \"target\": \"last\", \"strength\": -2",
       "\"fault\": \"clock-jump-back\", \"targets\": \"last\", \"strength\": -2"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    char *texts[2];
    for (int k = 0; k < 2; k++) {
      char entry[300];
      snprintf(entry, sizeof entry, "{\"plan\": %d, \"faults\": [{%s, \"at_ns\": 5000000}]}", k + 1,
               k == 0 ? cases[i].old : cases[i].now);
      struct script script = {0};
      cr_assert_eq(script_read(entry, strlen(entry), "plan.json", &(size_t){3}, &script, NULL), 0, "%s",
                   entry);
      json_t *written = script_write_entry(&script.entries[0], 3);
      texts[k] = json_dumps(written, JSON_SORT_KEYS);
      json_decref(written);
      script_free(&script);
    }
    cr_expect_str_eq(texts[0], texts[1]);
    free(texts[0]);
    free(texts[1]);
  }
}

Test(script, a_strength_converts_to_parameters_and_back) {
  const char *const entries[] = {"\"link-mess\", \"strength\": 0.25", "\"clock-jump-back\", \"strength\": -3",
                                 "\"clock-drift-slow\", \"strength\": -0.5",
                                 "\"disk-slow-one\", \"strength\": 50"};
  const double strengths[] = {0.25, -3, -0.5, 50};
  for (size_t i = 0; i < ARRAY_SIZE(entries); i++) {
    char entry[200];
    snprintf(entry, sizeof entry, "{\"fault\": %s, \"at_ms\": 0}", entries[i]);
    const struct aim aim = aim_of(entry, 3, 1);
    cr_expect_float_eq(aim_strength(&aim), strengths[i], 1e-9, "%s", entry);
  }
}

Test(script, a_simulator_only_fault_is_rejected_with_a_reason) {
  struct script script =
      read_script("{\"fault\": \"partition-clients\", \"at_ms\": 0, \"targets\": \"all\"}", 3);
  const struct facts facts = all_well(3, 0);
  struct aim aim;
  struct error error = {0};
  cr_assert_eq(planned_fault_aim(&script.entries[0], &facts, &aim, &error), ERR_UNSUPPORTED);
  cr_assert_str_eq(error.message, "only the simulator supports this fault");
  script_free(&script);
}

/* Writes and reads back an aim, for all faults and many seeds. */
Test(script, an_aim_survives_a_round_trip_through_json) {
  struct random random;
  random_seed(&random, 11);
  for (const struct fault_description *each = fault_list(); each->name; each++)
    for (int round = 0; round < 40; round++) {
      const size_t nodes = 3 + (size_t)random_below(&random, CLUSTER_NODES_MAX - 2);
      struct facts facts = all_well(nodes, (int)random_below(&random, nodes));
      const struct fault *fault = catalogue_find(each->name);
      struct aim aim, again;
      struct error error = {0};
      struct planned_fault entry;
      if (fault_aim(fault, &facts, &random, &aim, &error) != 0)
        continue; /* The fault needs something that this virtual cluster lacks. */
      json_t *object = json_pack("{s:s}", "fault", each->name);
      script_write_aim(object, &aim, nodes);
      cr_assert_eq(script_read_entry(object, "s.json", 1, nodes, &entry, &error), 0, "%s", error.message);
      json_decref(object);
      cr_assert_eq(planned_fault_aim(&entry, &facts, &again, &error), 0, "%s: %s", each->name, error.message);
      cr_assert_eq(memcmp(aim.targets, again.targets, sizeof aim.targets), 0, "%s: targets", each->name);
      cr_assert(aim.cuts == again.cuts && aim.shapes == again.shapes);
      for (size_t i = 0; i < nodes * nodes; i++) {
        cr_assert(!aim.cuts || aim.hears[i] == again.hears[i], "%s: links", each->name);
        cr_assert(!aim.shapes || aim.shaped[i] == again.shaped[i], "%s: links", each->name);
      }
      cr_assert_eq(aim.number_count, again.number_count);
      for (size_t i = 0; i < aim.number_count; i++)
        cr_assert_eq(aim.numbers[i].value, aim_get(&again, aim.numbers[i].name), "%s: %s", each->name,
                     aim.numbers[i].name);
    }
}

/* -- Invalid input --------------------------------------------------------------------------------------- */

Test(script, invalid_schedules_are_rejected_with_the_location) {
  static const struct {
    const char *text, *says;
  } wrong[] = {
      {"{", "line 1"},
      {"[]", "not a schedule"},
      {"{\"schedule\": 2, \"faults\": []}", "has a newer format"},
      {"{\"schedule\": 1, \"nodes\": 5, \"faults\": []}", "--nodes 5"},
      {"{\"schedule\": 1, \"faults\": [{\"at_ms\": 1}]}", "fault 1"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\"}]}", "at_ms"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kil-one\", \"at_ms\": 1}]}", "'kil-one'"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at_ms\": -1}]}", "milliseconds"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at_ms\": \"1\"}]}", "milliseconds"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at\": 1}]}", "unknown member 'at'"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"on\": {\"elections\": 1}}]}",
       "\"election\": N"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at_ms\": 1, \"targets\": [\"n5\"]}]}",
       "n1 to n3"},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at_ms\": 1, \"targets\": \"leader\"}]}",
       "not \"leader\""},
      {"{\"schedule\": 1, \"faults\": [{\"fault\": \"kill-one\", \"at_ms\": 1, \"numbers\": {\"x\": \"y\"}}]}",
       "numbers.x"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
    struct script script = {0};
    struct error error = {0};
    cr_assert_eq(script_read(wrong[i].text, strlen(wrong[i].text), "s.json", &(size_t){3}, &script, &error),
                 ERR_BAD_INPUT, "%s", wrong[i].text);
    cr_assert(strstr(error.message, "s.json") && strstr(error.message, wrong[i].says),
              "'%s' does not contain '%s'", error.message, wrong[i].says);
    script_free(&script);
  }
}

/* ---- In a schedule ---- */

static struct schedule begin(const char *faults) {
  struct schedule schedule = {.script = read_script(faults, 3), .next_ns = NEVER};
  const struct facts facts = all_well(3, 0);
  planner_init(&schedule.planner, 1, NULL, 0, &facts, 0, 0);
  schedule_begin(&schedule, SECOND);
  return schedule;
}

/* In a replay, a fault ends at its original time or, if that has passed, as soon as it has taken effect. */
Test(script, a_slower_injection_shortens_the_duration) {
  static const struct { int64_t took_s, stays_s; } cases[] = {{1, 3}, {2, 3}, {4, 1}, {9, 0}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct schedule schedule =
        begin("{\"fault\": \"membership-add\", \"at_ms\": 0, \"took_ms\": 2000, \"for_ms\": 3000}");
    const int64_t held_ns = (1 + cases[i].took_s) * SECOND;
    schedule_began(&schedule, 0, &(struct aim){0}, &(struct fault_observation){0}, SECOND);
    schedule_took_effect(&schedule, 0, held_ns);
    cr_expect_eq(schedule.present[0].heal_ns, held_ns + cases[i].stays_s * SECOND, "%zu", i);
    script_free(&schedule.script);
  }
}

Test(script, a_conflicting_entry_is_retried_for_some_seconds_and_then_skipped) {
  struct schedule schedule = begin("{\"fault\": \"kill-one\", \"at_ms\": 0, \"targets\": [\"n1\"]},"
                                   "{\"fault\": \"pause-one\", \"at_ms\": 10, \"targets\": [\"n1\"]},"
                                   "{\"fault\": \"pause-one\", \"at_ms\": 10, \"targets\": [\"n2\"]}");
  const struct facts facts = all_well(3, 0);
  struct aim aim;
  struct error error = {0};
  size_t which;
  int64_t now_ns = SECOND;
  cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_INSTALL);
  cr_assert_eq(schedule_aim(&schedule, which, &facts, &aim, &error), 0);
  schedule_installed(&schedule, which, &aim, now_ns);
  size_t waited = 0;
  bool other = false;
  while (schedule_when(&schedule) != NEVER) {
    now_ns = schedule_when(&schedule);
    cr_assert_eq(schedule_turn(&schedule, now_ns, &which), TURN_INSTALL);
    const int status = schedule_aim(&schedule, which, &facts, &aim, &error);
    cr_assert_eq(status, which == 1 ? ERR_UNAVAILABLE : 0);
    if (status == 0) {
      schedule_installed(&schedule, which, &aim, now_ns);
      other = true;
    } else {
      cr_assert(strstr(error.message, "the active fault kill-one"), "%s", error.message);
      waited += schedule_skipped(&schedule, which, true, now_ns);
    }
  }
  cr_assert(other && waited >= 15 && now_ns > 5 * SECOND && now_ns < 8 * SECOND, "%zu", waited);
  cr_assert_eq(schedule.present_count, 2);
  cr_assert_eq(schedule.present[0].heal_ns, NEVER, "without for_ms the fault must stay active");
  script_free(&schedule.script);
}

Test(script, an_until_event_heals_the_fault) {
  struct schedule schedule =
      begin("{\"fault\": \"kill-one\", \"at_ms\": 0, \"for_ms\": 9000, \"until\": {\"operation\": 50}}");
  const struct facts facts = all_well(3, 0);
  struct aim aim;
  size_t which;
  cr_assert_eq(schedule_turn(&schedule, SECOND, &which), TURN_INSTALL);
  cr_assert_eq(schedule_aim(&schedule, which, &facts, &aim, NULL), 0);
  schedule_installed(&schedule, which, &aim, SECOND);
  cr_assert_eq(schedule_when(&schedule), 10 * SECOND);
  const struct observed_counts reached = seen(COUNTER_OPERATION, 50);
  schedule_observe(&schedule, &reached, 3 * SECOND);
  cr_assert_eq(schedule_turn(&schedule, 3 * SECOND, &which), TURN_HEAL);
  script_free(&schedule.script);
}

static void install_first(struct schedule *schedule) {
  const struct facts facts = all_well(3, 0);
  struct aim aim;
  cr_assert_eq(schedule_aim(schedule, 0, &facts, &aim, NULL), 0);
  schedule_installed(schedule, 0, &aim, SECOND);
}

Test(script, the_next_election_can_heal_a_fault) {
  struct schedule schedule = begin("{\"fault\": \"kill-one\", \"at_ms\": 0, \"until\": \"next-election\"}");
  const struct observed_counts before = seen(COUNTER_ELECTION, 2), after = seen(COUNTER_ELECTION, 3);
  schedule_observe(&schedule, &before, SECOND);
  install_first(&schedule);
  schedule_observe(&schedule, &before, 2 * SECOND);
  cr_assert_eq(schedule_when(&schedule), NEVER);
  schedule_observe(&schedule, &after, 3 * SECOND);
  cr_assert_eq(schedule_when(&schedule), 3 * SECOND);
  script_free(&schedule.script);
}

Test(script, an_entry_waits_for_a_clock_that_is_returning_to_the_true_time) {
  struct schedule schedule = begin("{\"fault\": \"clock-drift\", \"at_ms\": 0, \"targets\": \"all\"},"
                                   "{\"fault\": \"clock-jump\", \"at_ms\": 10}");
  const struct facts facts = all_well(3, 0);
  struct aim aim;
  install_first(&schedule);
  schedule_ends(&schedule, 0, SECOND);
  for (int64_t now_ns = 2 * SECOND; now_ns < 60 * SECOND; now_ns += SECOND) {
    cr_assert_eq(schedule_aim(&schedule, 1, &facts, &aim, NULL), ERR_UNAVAILABLE);
    cr_assert(schedule_skipped(&schedule, 1, true, now_ns));
  }
  script_free(&schedule.script);
}

/* ---- Mixes, swarm, paces ---- */

Test(mix, every_mix_names_existing_faults) {
  for (const struct fault_mix *mix = fault_mixes(); mix->name; mix++) {
    const struct fault *faults[FAULTS_MAX];
    size_t count;
    struct error error = {0};
    cr_assert_eq(catalogue_select(mix->name, faults, &count, &error), 0, "%s", error.message);
    cr_assert_gt(count, 1);
    cr_assert_eq(catalogue_select(mix->faults, faults, &count, &error), 0, "%s: %s", mix->name,
                 error.message);
  }
}

Test(swarm, subsets_vary_with_the_seed_and_are_reproducible) {
  size_t sizes[200], distinct = 0, smallest = FAULTS_MAX, greatest = 0, all;
  const struct fault *faults[FAULTS_MAX], *again[FAULTS_MAX];
  catalogue_select("all", faults, &all, NULL);
  for (uint64_t seed = 0; seed < 200; seed++) {
    size_t count, count_again;
    struct tempo tempo = {0}, tempo_again = {0};
    cr_assert_eq(catalogue_select("swarm", faults, &count, NULL), 0);
    cr_assert_eq(count, all, "swarm alone must select from all faults");
    swarm_draw(seed, faults, &count, &tempo);
    catalogue_select("all,swarm", again, &count_again, NULL);
    swarm_draw(seed, again, &count_again, &tempo_again);
    cr_assert(count == count_again && memcmp(faults, again, count * sizeof *faults) == 0 &&
              tempo.interval_ns == tempo_again.interval_ns);
    cr_assert(count >= 1 && tempo.interval_ns > 0 && tempo.duration_ns > 0);
    sizes[seed] = count;
    distinct += seed > 0 && sizes[seed] != sizes[seed - 1];
    smallest = count < smallest ? count : smallest;
    greatest = count > greatest ? count : greatest;
  }
  cr_assert(distinct > 100 && smallest < all / 4 && greatest > all / 3, "%zu %zu %zu", distinct, smallest,
            greatest);
}

Test(pace, paced_faults_leave_the_rotation_and_occur_at_their_pace) {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
  struct script script = {0};
  catalogue_select("partition,kill", faults, &count, NULL);
  const char *const texts[] = {"kill=2s", NULL};
  struct paces paces = paces_begin(texts, 5, 0, &(struct facts){.nodes = 3}, faults, &count, &script);
  for (size_t i = 0; i < count; i++)
    cr_assert_str_eq(faults[i]->description.family, "partition");
  size_t in_a_minute = 0;
  int64_t last_ns = 0;
  script_begin(&script, 0);
  while (last_ns < 24 * 3600 * SECOND) {
    const size_t due = script_due(&script, script_when(&script));
    cr_assert_str_eq(script.entries[due].fault->description.family, "kill");
    const int64_t gap_ns = script.entries[due].at_ns - last_ns;
    cr_assert(gap_ns >= SECOND && gap_ns <= 3 * SECOND);
    last_ns = script.entries[due].at_ns;
    in_a_minute += last_ns < 60 * SECOND;
    paces_continue(&paces, &script, last_ns);
    script.entries[due].done = true;
  }
  cr_assert(in_a_minute >= 20 && in_a_minute <= 60);
  cr_assert_eq(script.count, 2, "a day of faults needs the memory of two");
  const int64_t late_ns = last_ns + 60 * SECOND;
  paces_continue(&paces, &script, late_ns);
  script.entries[script_due(&script, late_ns)].done = true;
  cr_assert_gt(script_when(&script), late_ns, "only one of the missed faults is made up");
  paces_free(&paces);
  script_free(&script);
  struct error error = {0};
  const char *const wrong[] = {"kill", "kill=", "kill=x", "=3s", "kills=3s", "kill=1ms"};
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_assert_eq(fault_pace_check(wrong[i], &error), ERR_BAD_INPUT, "%s", wrong[i]);
}
