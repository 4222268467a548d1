/* Draws many runs, and checks them against what the user allowed. */
#include <criterion/criterion.h>
#include <string.h>

#include "harness/search/kinds.h"
#include "harness/search/strategy.h"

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

static void finish(struct planned_run *run, bool has_failover) {
  json_t *result = json_pack("{s:s, s:[{s:s, s:b}]}", "verdict", "valid", "situations", "name",
                             "failover:partition", "reached", has_failover);
  strategy_record(&strategy, run, result, true);
  json_decref(result);
  planned_run_free(run);
}

static struct pool_subset faults_of(const struct planned_run *run) {
  const char *pace = run->settings.paces.count > 0 ? run->settings.paces.items[0] : "none";
  struct bytes list = {0};
  bytes_append_format(&list, "%s,%.*s", run->settings.nemesis, (int)strcspn(pace, "="), pace);
  const struct pool_subset faults = pool_select(&strategy.pool, (const char *)list.data, NULL);
  bytes_free(&list);
  return faults;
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

Test(strategy, faults_exceed_an_election_timeout_of_30_s_within_ten_minutes) {
  settings.search_ns = 600 * NS_PER_S;
  strategy_init(&strategy, &settings);
  bool has_failover = false;
  for (int64_t seed = 0, left_ns = settings.search_ns; left_ns > 0 && !has_failover; seed++) {
    struct planned_run run;
    cr_assert(strategy_draw(&strategy, seed, left_ns, &run));
    has_failover = strcmp(run.name, "isolation") == 0 && run.settings.fault_duration_ns > 30 * NS_PER_S;
    left_ns -= run.settings.time_ns;
    finish(&run, has_failover);
  }
  cr_expect(has_failover);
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
