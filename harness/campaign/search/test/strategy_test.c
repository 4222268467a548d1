/* Draws many runs, and checks them against what the user allowed. */
#include <criterion/criterion.h>
#include <string.h>

#include "harness/campaign/search/strategy.h"
#include "harness/judge/kinds.h"
#include "nemesis/nemesis.h"

#define HOUR_NS (3600 * NS_PER_S)

static struct system_description description;
static struct settings settings;
static struct strategy strategy;

static void set_up(void) {
  description = (struct system_description){
      .time_scale = 1, .role_count = 1, .roles = {{.nodes = 3, .serves = true}}, .reports_primary = true};
  settings = settings_defaults(&description);
  settings.cluster.system = &description;
  settings.cluster.nodes = 3;
  settings.clients = 24;
  settings.search_ns = HOUR_NS;
}

static void tear_down(void) {
  strategy_free(&strategy);
}

TestSuite(strategy, .init = set_up, .fini = tear_down);

static struct pool_subset faults_of(const struct planned_run *run) {
  const char *pace = run->settings.paces.count > 0 ? run->settings.paces.items[0] : "none";
  struct bytes list = {0};
  bytes_append_format(&list, "%s,%s,%.*s", run->settings.nemesis, run->settings.follow_ups ?: "none",
                      (int)strcspn(pace, "="), pace);
  const struct pool_subset faults = pool_select(&strategy.pool, (const char *)list.data, NULL);
  bytes_free(&list);
  return faults;
}

/* The faults of this family never have an effect. */
static const char *idle_family = "";

static void record(struct planned_run *run, json_t *result) {
  const struct pool_subset faults = faults_of(run);
  strategy_reserve(&strategy, run);
  strategy_release(&strategy, run);
  for (struct pool_fault *at = strategy.pool.faults; at < strategy.pool.faults + strategy.pool.count; at++)
    at->count +=
        faults.has[at - strategy.pool.faults] && strcmp(at->fault->description.family, idle_family) != 0;
  strategy_record(&strategy, run, result, true);
  json_decref(result);
  planned_run_free(run);
}

static void finish(struct planned_run *run, bool has_failover) {
  record(run, json_pack("{s:s, s:[{s:s, s:b}]}", "verdict", "valid", "situations", "name",
                        "failover:partition", "reached", has_failover));
}

static void begin(int64_t seed) {
  settings.seed = seed;
  strategy_free(&strategy);
  strategy_init(&strategy, &settings);
}

static void finish_turns(void) {
  for (int64_t seed = 0; strategy_has_turns(&strategy); seed++) {
    struct planned_run run;
    cr_assert(seed < 2 * KINDS_MAX && strategy_draw(&strategy, seed, HOUR_NS, &run));
    finish(&run, true);
  }
}

/* Returns a bit for each size of the cluster that was drawn. */
static unsigned expect_all_and_only(const char *list) {
  strategy_free(&strategy);
  strategy_init(&strategy, &settings);
  const struct pool_subset allowed = pool_select(&strategy.pool, list, NULL);
  struct pool_subset used = {0};
  unsigned sizes = 0;
  for (int64_t seed = 0; seed < 400; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    const struct pool_subset faults = faults_of(&run);
    cr_assert_gt(faults.count, 0);
    for (size_t i = 0; i < FAULTS_MAX; i++)
      used.has[i] |= faults.has[i];
    sizes |= 1u << run.settings.cluster.nodes;
    finish(&run, true);
  }
  for (size_t i = 0; i < strategy.pool.count; i++)
    cr_expect_eq(used.has[i], allowed.has[i], "%s in %s", strategy.pool.faults[i].fault->description.name,
                 list);
  return sizes;
}

Test(strategy, uses_exactly_the_allowed_faults_and_sizes) {
  description.can_transfer = true;
  cr_expect_eq(expect_all_and_only("survivable,crash-point"), 1u << 1 | 1u << 3 | 1u << 5);
  cr_expect_eq(pool_select(&strategy.pool, "clock,disk-full-one,disk-error-sync,disk-rot-one,link-corrupt",
                           pool_is_allowed)
                   .count,
               0);
  description.nodes_line = 1;
  settings.nemesis_given = true;
  settings.nemesis = "swarm,clock,pause";
  cr_expect_eq(expect_all_and_only("clock,pause"), 1u << 1 | 1u << 3);
  settings.nemesis = "kill-one,partition";
  cr_expect_eq(expect_all_and_only(settings.nemesis), 1u << 3, "with one node, kill-one would kill all");
}

Test(strategy, crash_points_stay_within_the_faults_that_the_system_survives) {
  description.faults = "kill-one,pause-one";
  settings.nemesis = description.faults;
  expect_all_and_only("kill-one,pause-one,crash-point-kill-one,crash-point-kill-recovery");
  settings.nemesis = description.faults = "disk-power-loss-one,partition-one";
  expect_all_and_only("disk-power-loss-one,partition-one,crash-point-power-one,crash-point-power-recovery,"
                      "crash-point-power-lagging,crash-point-power-deposed");
}

Test(strategy, a_shared_journal_gets_a_slow_store_instead_of_slow_disks) {
  settings.cluster.journal.is_shared = true;
  begin(0);
  cr_expect(!(strategy.turns.asked & kinds_named("disk-slow")) &&
            (strategy.turns.asked & kinds_named("store")));
}

Test(strategy, keeps_given_settings) {
  settings.given = (struct given_flags){true, true, true, true, true, true, true};
  settings.fault_duration_given = true;
  strategy_init(&strategy, &settings);
  for (int64_t seed = 0; seed < 100; seed++) {
    struct planned_run run;
    const struct settings *drawn = &run.settings;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    cr_assert(drawn->cluster.nodes == 3 && drawn->clients == 24 && drawn->rate == 0 &&
              drawn->time_ns == settings.time_ns);
    cr_assert(drawn->request_timeout_ns == settings.request_timeout_ns && drawn->fault_duration_ns == 0 &&
              drawn->fault_interval_ns == 0);
    finish(&run, false);
  }
}

/* Returns the time for which the run's faults on the leader last at least, unless it is replaced. */
static int64_t least_hold_ns(const struct settings *drawn) {
  const int64_t planned_ns = drawn->fault_duration_ns / 2;
  return drawn->until_failover_ns > planned_ns ? drawn->until_failover_ns : planned_ns;
}

/* Ends a run on a system with this election timeout, and returns true if it had a failover. */
static bool finish_with_timeout(struct planned_run *run, int64_t timeout_ns, int isolated_writes) {
  const bool has_failover = least_hold_ns(&run->settings) >= timeout_ns && run->settings.time_ns > timeout_ns;
  json_t *result = json_pack("{s:s, s:[], s:{s:I, s:i}}", "verdict", "valid", "situations", "evidence",
                             "longest_failover_ms", (json_int_t)(has_failover ? timeout_ns / NS_PER_MS : 0),
                             "isolated_writes_without_failover", has_failover ? 0 : isolated_writes);
  for (const char *const *name =
           (const char *const[]){"failover:partition", "failover:kill", "failover:pause", NULL};
       *name; name++)
    json_array_append_new(json_object_get(result, "situations"),
                          json_pack("{s:s, s:b}", "name", *name, "reached", has_failover));
  record(run, result);
  return has_failover;
}

Test(strategy, every_kind_has_a_turn_before_any_has_a_second_in_an_order_that_varies) {
  unsigned firsts = 0;
  for (int64_t search = 0; search < 60; search++) {
    begin(search);
    for (unsigned had = 0; had != strategy.turns.asked;) {
      struct planned_run run;
      cr_assert(strategy_draw(&strategy, search, search % 2 ? HOUR_NS : 60 * NS_PER_S, &run));
      const struct pool_subset faults = faults_of(&run);
      cr_assert(run.turns != 0 && !(run.turns & had), "search %d, %s", (int)search, run.settings.nemesis);
      cr_assert(kinds_include(pool_kinds(&strategy.pool, &faults), run.turns), "%s", run.settings.nemesis);
      firsts |= had == 0 ? run.turns : 0;
      had |= run.turns;
      finish(&run, true);
    }
    cr_assert_not(strategy_has_turns(&strategy));
  }
  cr_expect_eq(firsts, strategy.turns.asked);
}

Test(strategy, a_kind_without_effect_gets_a_second_turn_and_no_third) {
  idle_family = "pause";
  begin(0);
  int turns = 0;
  for (int64_t seed = 0; seed < 50; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    turns += run.turns == kinds_named("pause");
    finish(&run, true);
  }
  cr_expect_eq(turns, TURN_TRIES);
}

static bool needs_failover(const struct planned_run *run) {
  return run->settings.cluster.nodes > 1 && strcmp(run->name, "isolation") == 0;
}

Test(strategy, runs_after_the_first_failover_exceed_its_timeout) {
  settings.search_ns = 600 * NS_PER_S;
  for (int variant = 0; variant < 8; variant++) {
    const int64_t timeout_ns = (variant % 4 * (variant < 4 ? 14 : 2) + 1) * NS_PER_S;
    description.reports_primary = variant < 4;
    begin(variant);
    int runs_after_turns = 0;
    for (int64_t seed = 0; seed < 60; seed++) {
      struct planned_run run;
      const bool knows_timeout = strategy.pacing.failover_ns == timeout_ns;
      cr_assert(knows_timeout || runs_after_turns < 2, "variant %d", variant);
      runs_after_turns += !strategy_has_turns(&strategy);
      cr_assert(strategy_draw(&strategy, seed, settings.search_ns, &run));
      const bool is_needed = knows_timeout && needs_failover(&run);
      cr_assert(finish_with_timeout(&run, timeout_ns, 0) || !is_needed, "variant %d, %s", variant, run.name);
    }
  }
}

Test(strategy, a_system_without_failover_gets_one_early_probe) {
  settings.search_ns = 600 * NS_PER_S;
  begin(0);
  int probes = 0;
  for (int64_t seed = 0; seed < 20; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, settings.search_ns, &run));
    probes += run.settings.time_ns > 60 * NS_PER_S;
    finish_with_timeout(&run, HOUR_NS, strstr(run.settings.nemesis, "partition-primary") != NULL);
  }
  cr_expect_eq(probes, 1);
}

Test(strategy, partitions_are_held_for_an_isolated_writer_until_that_was_in_vain) {
  settings.given.speed = true; /* Otherwise the first one only measures. */
  begin(0);
  for (int partitions = 0, seed = 0; partitions < 3; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    const bool cuts = strstr(run.settings.nemesis, "partition") && !run.settings.rounds;
    cr_assert(!cuts || (run.settings.hold_isolated_ns > 0) == (partitions < 2), "run %d", seed);
    partitions += cuts;
    record(&run, json_pack("{s:s, s:{s:i}}", "verdict", "valid", "evidence", "awaited_failover_ms",
                           cuts && partitions == 2 ? 60000 : 0));
  }
}

Test(strategy, a_named_fault_gets_a_fair_share_and_does_not_take_over) {
  static const char *const names[] = {"disk-error-sync", "clock-strobe", "link-loss", "disk-full-one"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
    char list[60];
    snprintf(list, sizeof list, "survivable,%s", names[i]);
    settings.nemesis = list;
    settings.nemesis_given = true;
    begin((int64_t)i);
    finish_turns();
    double named_ns = 0, all_ns = 0;
    for (int64_t seed = 0; seed < 100; seed++) {
      struct planned_run run;
      cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
      named_ns += strcmp(run.settings.nemesis, names[i]) == 0 ? (double)run.settings.time_ns : 0;
      all_ns += (double)run.settings.time_ns;
      finish(&run, true);
    }
    const double fair = 1.0 / (__builtin_popcount(strategy.turns.asked) + 1);
    cr_expect(named_ns / all_ns > fair / 2 && named_ns / all_ns < 2 * fair, "%s has %.3f, not %.3f", list,
              named_ns / all_ns, fair);
  }
}

Test(strategy, leases_are_attacked_early_and_only_with_clock_faults) {
  const struct {
    const char *nemesis;
    bool reports_primary;
    int attacks;
  } cases[] = {{"survivable", true, 0}, {"survivable,clock", true, 1}, {"survivable,clock", false, 3}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    description.reports_primary = cases[i].reports_primary;
    settings.nemesis = cases[i].nemesis;
    settings.nemesis_given = true;
    begin(0);
    int attacks = 0;
    for (int64_t seed = 0, after_turns = 0; after_turns < 5; seed++) {
      after_turns += !strategy_has_turns(&strategy);
      struct planned_run run;
      cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
      if (strcmp(run.name, "lease") == 0 && strstr(run.settings.follow_ups, "clock-drift-slow"))
        attacks += (int)(run.settings.time_ns / (3 * strategy.time_ns)); /* A run may be stretched. */
      cr_expect(seed != 1 || attacks == (cases[i].attacks > 0), "case %zu", i);
      finish(&run, true);
    }
    cr_expect_eq(attacks > 3 ? 3 : attacks, cases[i].attacks, "case %zu has %d", i, attacks);
  }
}

Test(strategy, half_of_a_short_search_has_rounds_with_each_kind_of_setting) {
  int64_t rounds_ns = 0, all_ns = 0;
  unsigned seen = 0;
  bool has_absence = false;
  settings.search_ns = 900 * NS_PER_S;
  begin(1);
  for (int64_t seed = 0; all_ns < settings.search_ns; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, settings.search_ns - all_ns, &run));
    seen |= run.round_settings;
    has_absence |=
        strcmp(run.name, "absence") == 0 && strstr(run.settings.rounds, ":20s") && run.settings.rate == 0;
    rounds_ns += strcmp(run.name, "rounds") == 0 ? run.settings.time_ns : 0;
    all_ns += run.settings.time_ns;
    finish(&run, true);
  }
  cr_expect(has_absence);
  cr_expect_eq(seen, (1u << ROUND_SETTINGS) - 1, "%x", seen);
  cr_expect(100 * rounds_ns >= 45 * all_ns && 100 * rounds_ns <= 55 * all_ns, "%ld of %ld", rounds_ns,
            all_ns);
}

/* A run whose rounds go beyond its list of faults would be refused. */
Test(strategy, every_plan_is_accepted_by_its_run) {
  static const char *const lists[] = {"survivable",
                                      "kill-all",
                                      "stop-one,disk-power-loss-all",
                                      "pause-one,kill-primary",
                                      "partition,pause,disk-power-loss-one",
                                      "stop-one,kill-one,disk-power-loss-majority"};
  for (size_t i = 0; i < 3 * ARRAY_SIZE(lists); i++) {
    settings.nemesis = description.faults = (char *)lists[i / 3];
    settings.cluster.nodes = description.roles[0].nodes = 1 + 2 * (int64_t)(i % 3);
    begin((int64_t)i);
    for (int64_t seed = 0; seed < 40; seed++) {
      struct planned_run run;
      struct error error = {0};
      cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
      const struct nemesis_options options = {.families = run.settings.nemesis,
                                              .rounds = run.settings.rounds};
      cr_assert_eq(nemesis_check_roles(&description, (size_t)run.settings.cluster.nodes, &options, &error), 0,
                   "%s: %s", lists[i / 3], error.message);
      finish(&run, true);
    }
  }
}

Test(strategy, an_absence_without_a_snapshot_is_repeated_in_fast_time) {
  int absences = 0;
  begin(1);
  for (int64_t seed = 0; absences < 2; seed++) {
    const int64_t speed = speeds_begin_aging_trial(&strategy.speeds);
    strategy.speeds.is_on_trial = speed > 0;
    if (speed > 0)
      speeds_record_trial(&strategy.speeds, speed, true);
    struct planned_run run;
    cr_assert(seed < 20 && strategy_draw(&strategy, seed, HOUR_NS, &run));
    const bool is_absence = strcmp(run.name, "absence") == 0;
    cr_assert_eq(run.settings.speed, is_absence && absences == 1 ? 8 : 1);
    absences += is_absence;
    finish(&run, true);
  }
}

Test(strategy, each_episode_takes_each_model_in_turn) {
  words_add_all(&description.models, (const char *const[]){"key-value", "counter", NULL});
  description.model = description.models.items[0];
  settings.leave_out = (struct flag_list){{"exists"}, 1};
  cr_assert_eq(rotation_check(&settings, NULL), 0);
  strategy_init(&strategy, &settings);
  int lead[STRATEGY_EPISODES] = {0};
  for (int64_t seed = 0; seed < 200; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    const bool is_counter = strcmp(run.settings.workload, "counter") == 0;
    cr_assert_eq(run.settings.leave_out.count, !is_counter);
    lead[run.episode] += is_counter ? 1 : -1;
    cr_assert(lead[run.episode] >= -1 && lead[run.episode] <= 1);
    finish(&run, true);
  }
  struct error error = {0};
  settings.leave_out.items[0] = "add";
  cr_expect(rotation_check(&settings, &error) == ERR_BAD_INPUT && strstr(error.message, "counter"));
  settings.leave_out.items[0] = "enqueue";
  cr_expect_eq(rotation_check(&settings, NULL), ERR_BAD_INPUT);
  words_free(&description.models);
}

Test(strategy, most_runs_avoid_a_known_finding) {
  int kills[2] = {0};
  for (size_t known = 0; known < 2; known++) {
    strategy_free(&strategy);
    strategy_init(&strategy, &settings);
    strategy.hiding[0] = kinds_named("kill");
    strategy.hiding_count = known;
    for (int64_t seed = 0; seed < 300; seed++) {
      struct planned_run run;
      cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
      kills[known] += strstr(run.settings.nemesis, "kill") || strstr(run.settings.nemesis, "power");
      finish(&run, true);
    }
  }
  cr_expect(kills[1] > 10 && kills[1] < kills[0] * 2 / 3, "%d and %d", kills[0], kills[1]);
}

Test(strategy, two_thirds_of_a_long_search_are_under_load) {
  for (int64_t overhead_ns = NS_PER_S; overhead_ns <= 45 * NS_PER_S; overhead_ns += 4 * NS_PER_S) {
    int64_t load_ns = 0, total_ns = 0;
    strategy_free(&strategy);
    strategy_init(&strategy, &settings);
    for (int64_t seed = 0; total_ns < HOUR_NS; seed++) {
      struct planned_run run;
      cr_assert(strategy_draw(&strategy, seed, HOUR_NS - total_ns, &run));
      load_ns += run.settings.time_ns;
      total_ns += run.settings.time_ns + overhead_ns;
      finish(&run, true);
      strategy_note_overhead(&strategy, overhead_ns);
    }
    cr_expect_geq(3 * load_ns, 2 * total_ns, "with %d s of overhead", (int)(overhead_ns / NS_PER_S));
  }
}

/* Returns how many of 120 runs have a wrong clock, if only those reach the assertion `reached`. */
static int count_clocks(const char *reached) {
  int clocks = 0;
  settings.nemesis = "kill,partition,pause,link,clock,disk-power-loss-all";
  settings.nemesis_given = true;
  begin(1);
  for (int64_t seed = 0; seed < 120; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    cr_assert_eq(run.settings.seed, seed);
    const bool has_clock = strstr(run.settings.nemesis, "clock") != NULL;
    clocks += has_clock;
    record(&run, json_pack("{s:s, s:[{s:s, s:b}], s:{s:[{s:s, s:i}, {s:s, s:i}]}}", "verdict", "valid",
                           "situations", "name", "failover:partition", "reached", true, "assertions", "list",
                           "name", "common", "reached", 1, "name", reached, "reached", has_clock));
  }
  return clocks;
}

Test(strategy, the_faults_that_reach_a_rare_assertion_get_more_runs_but_not_all) {
  const int usual = count_clocks("common"), guided = count_clocks("rare");
  cr_expect_gt(usual, 0);
  cr_expect_gt(guided, usual + 10, "%d against %d", guided, usual);
  cr_expect_lt(guided, 60);
}

/* ---- Fast time ---- */

static json_t *result_with_failover(const struct planned_run *run, int64_t failover_ms) {
  return json_pack("{s:s, s:I, s:{s:I}, s:[{s:s, s:b}]}", "verdict", "valid", "speed",
                   (json_int_t)run->settings.speed, "evidence", "longest_failover_ms",
                   (json_int_t)(failover_ms / run->settings.speed), "situations", "name",
                   "failover:partition", "reached", true);
}

/* Simulates a search of a system that serves steadily up to the speed `tolerated`. Returns the percentage of
 * its load that was in fast time. */
static int64_t search_with_speeds(int64_t failover_ms, int64_t tolerated) {
  int64_t fast_ns = 0, all_ns = 0;
  begin(1);
  for (int64_t seed = 0; seed < 100; seed++) {
    for (int64_t speed; (speed = speeds_next_trial(&strategy.speeds, strategy.pacing.failover_ns));) {
      strategy.speeds.is_on_trial = true;
      speeds_record_trial(&strategy.speeds, speed, speed <= tolerated);
    }
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    cr_assert_leq(run.settings.speed, tolerated);
    cr_assert(run.settings.speed == 1 || run.settings.rate > 0 || strcmp(run.name, "absence") == 0);
    fast_ns += run.settings.speed > 1 ? run.settings.time_ns : 0;
    all_ns += run.settings.time_ns;
    record(&run, result_with_failover(&run, failover_ms));
  }
  return 100 * fast_ns / all_ns;
}

Test(strategy, slow_failovers_lead_to_the_highest_useful_speed_that_is_tolerated) {
  static const struct {
    int64_t failover_ms, tolerated, speed;
  } cases[] = {{900, 64, 1}, {1500, 64, 3}, {5000, 64, 10}, {30000, 64, 16}, {30000, 5, 4}, {30000, 1, 1}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const int64_t fast_percent = search_with_speeds(cases[i].failover_ms, cases[i].tolerated);
    cr_expect_eq(strategy.speeds.current, cases[i].speed, "case %zu", i);
    cr_expect(cases[i].speed == 1 ? fast_percent == 0 : fast_percent > 50 && fast_percent < 88,
              "case %zu: %ld", i, fast_percent);
  }
}

Test(strategy, locks_bounds_on_staleness_and_given_times_keep_the_true_rate) {
  const struct settings usual = settings;
  settings.workload = "lock";
  cr_expect_eq(search_with_speeds(30000, 64), 0);
  settings = usual;
  settings.consistency = (struct consistency){.level = CONSISTENCY_STALE, .bound_ns = NS_PER_S};
  cr_expect_eq(search_with_speeds(30000, 64), 0);
  settings = usual;
  settings.given.time = true;
  cr_expect_eq(search_with_speeds(30000, 64), 0);
  settings = usual;
  settings.given.speed = true;
  cr_expect_eq(search_with_speeds(30000, 64), 0);
}

Test(strategy, an_inconclusive_fast_run_lowers_the_speed_only_if_the_true_rate_does_better) {
  search_with_speeds(30000, 64);
  for (size_t episode = 0; episode < 2; episode++) {
    const bool is_conclusive = episode == 1;
    strategy.speeds.episodes[episode].suspected = 16;
    cr_expect_eq(speeds_allowed(&strategy.speeds, episode, &settings), 1);
    speeds_record(&strategy.speeds, episode, &settings, NULL, is_conclusive);
    cr_expect_eq(strategy.speeds.current, is_conclusive ? 8 : 16);
    cr_expect_eq(speeds_allowed(&strategy.speeds, episode, &settings), is_conclusive ? 8 : 1);
  }
}

Test(strategy, an_episode_that_keeps_being_inconclusive_loses_its_time) {
  int recoveries = 0, journals = 0;
  begin(1);
  for (int64_t seed = 0; seed < 400; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, HOUR_NS, &run));
    journals += strcmp(run.name, "journal") == 0;
    if (strcmp(run.name, "recovery") != 0) {
      finish(&run, true);
      continue;
    }
    recoveries++;
    json_t *result = json_pack("{s:s}", "verdict", "vacuous");
    strategy_record(&strategy, &run, result, false);
    json_decref(result);
    planned_run_free(&run);
  }
  cr_expect(recoveries >= 2 && recoveries <= 4 && journals > 2 * recoveries, "%d and %d", recoveries,
            journals);
}

Test(strategy, a_first_partition_without_a_failover_is_repeated_and_then_held) {
  struct planned_run run;
  begin(1);
  cr_assert(strategy_draw(&strategy, 1, HOUR_NS, &run) && run.is_measurement);
  record(&run, json_pack("{s:s, s:{s:i, s:i}, s:[{s:s, s:b}]}", "verdict", "valid", "evidence",
                         "awaited_failover_ms", 3000, "faults_on_leader", 1, "situations", "name", "failover",
                         "reached", false));
  cr_expect_eq(speeds_next_trial(&strategy.speeds, 0), 12);
  cr_assert(strategy_draw(&strategy, 2, HOUR_NS, &run));
  cr_expect_str_eq(run.name, "isolation");
  cr_expect(run.settings.until_failover_ns > 0 && run.settings.hold_isolated_ns == 60 * NS_PER_S);
  planned_run_free(&run);
}
