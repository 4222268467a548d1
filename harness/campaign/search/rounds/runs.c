#include "harness/campaign/search/rounds/runs.h"

#include <string.h>
#include <sys/param.h>

#include "harness/campaign/search/episode_faults.h"
#include "harness/campaign/search/rounds/plans.h"
#include "harness/campaign/search/strategy_parts.h"
#include "nemesis/nemesis.h"

/* These times are multiplied by the system's `time-scale`. */
#define MIXED_LOAD_MS 20000
#define ABSENCE_MS 20000
#define AFTER_ABSENCE_MS 5000
#define WAIT_MS 8000 /* Even if failovers are quick, a restart may take this long. */
#define QUICK_SNAPSHOT_MS 5000

#define DELAY_MAX_MS 300
#define DELAY_MIN_MS 10
#define ABSENCE_PART 4 /* The first absence lasts at most this part of the budget. */
#define ABSENCE_GROWTH 3
#define FIRST_ABSENCE_SPEED 4
#define KIND_CYCLE 5 /* See choose_kind(). */
#define PLANNED_MIN 4
#define PLANNED_MAX 20 /* A longer run repeats its plan. */

#define POINTS CRASH_POINT "-kill-one," CRASH_POINT "-power-one"
#define LOSSES "disk-power-loss-minority,disk-power-loss-majority,disk-power-loss-primary"
#define CAUSES "partition,pause,kill," LOSSES "," ROUND_EPISODE_FAULTS

bool round_runs_are_allowed(const struct strategy *strategy) {
  const struct settings *settings = strategy->settings;
  return !settings->fault_duration_given && !settings->given.fault_interval &&
         settings->until_failover_ns == 0 && settings->paces.count == 0 && !settings->follow_ups &&
         !settings->schedule && !settings->inject;
}

/* ---- The space ---- */

/* A system without files never reaches a crash point, so those join once their own episodes have reached one.
 */
static struct pool_subset usable_faults(const struct strategy *strategy, enum variation size) {
  const struct fault_pool *pool = &strategy->pool;
  struct pool_subset faults =
      pool_select(pool, CAUSES "," POINTS "," ROUND_SLOW_DISKS "," ROUND_SLOW_LINKS,
                  size == VARIATION_ONE_NODE ? episode_suits_one_node : pool_is_usable);
  for (size_t i = 0; i < pool->count; i++)
    if (fault_is_crash_point(pool->faults[i].fault) && !pool_was_injected(&pool->faults[i]))
      pool_subset_remove(&faults, i);
  return faults;
}

static void keep_only(const struct fault_pool *pool, struct pool_subset *faults, struct pool_subset kept) {
  for (size_t i = 0; i < pool->count; i++)
    if (!kept.has[i])
      pool_subset_remove(faults, i);
}

/* Its settings have only the size. */
static struct round_space space_of(const struct strategy *strategy, const struct settings *settings,
                                   const struct pool_subset *faults, const char *role) {
  const struct system_description *system = settings->cluster.system;
  const size_t nodes = (size_t)settings->cluster.nodes;
  const struct facts facts = {
      .nodes = nodes, .leaderless = !system->reports_primary, .roles = nemesis_roles_of(system, nodes)};
  const int64_t snapshot_ns = strategy->rounds.coverage.snapshot_ms * NS_PER_MS;
  struct bytes list = {0};
  pool_append_list(&strategy->pool, faults, &list);
  struct round_space space = {
      .limits = round_limits_of(faults->count > 0 ? (const char *)list.data : "none", role, &facts),
      .has_primary = system->reports_primary,
      .has_quick_snapshots =
          snapshot_ns > 0 && snapshot_ns <= strategy_scaled_ns(strategy, QUICK_SNAPSHOT_MS)};
  space.settings = 1u << round_setting_of_size(space.limits.nodes);
  bytes_free(&list);
  return space;
}

static enum round_setting load_of_rate(double rate) {
  return rate > 0 && rate <= 2 * SLOW_RATE ? SETTING_LOW_LOAD : SETTING_HIGH_LOAD;
}

/* One size, load and background. */
struct run_kind {
  enum variation size;
  struct round_space space;
  int changes; /* How many of the three differ from those of a plain run. A single node counts twice. */
};
#define RUN_KINDS_MAX 18

static size_t add_kinds_of_size(const struct settings *settings, struct run_kind usual,
                                struct run_kind *kinds) {
  const bool has_fixed_rate = settings->given.rate || settings->rate != 0;
  const bool allows[] = {[SETTING_NOTHING_SLOW] = true,
                         [SETTING_SLOW_DISKS] = usual.space.limits.slow_disks != NULL,
                         [SETTING_SLOW_LINKS] = usual.space.limits.slow_links != NULL};
  size_t count = 0;
  for (enum round_setting load = SETTING_LOW_LOAD; load <= SETTING_HIGH_LOAD; load++)
    for (enum round_setting slow = SETTING_NOTHING_SLOW; slow <= SETTING_SLOW_LINKS; slow++) {
      if (!allows[slow] || (has_fixed_rate && load != load_of_rate(settings->rate)))
        continue;
      kinds[count] = usual;
      kinds[count].space.settings |= 1u << load | 1u << slow;
      kinds[count++].changes +=
          (!has_fixed_rate && load == SETTING_HIGH_LOAD) + (slow != SETTING_NOTHING_SLOW);
    }
  return count;
}

/* The plain kind comes first, if the faults make rounds with the usual size. */
static size_t list_kinds(const struct strategy *strategy, const struct pool_subset *allowed, const char *role,
                         bool may_resize, struct run_kind kinds[RUN_KINDS_MAX]) {
  static const enum variation sizes[] = {VARIATION_NONE, VARIATION_OTHER_SIZE, VARIATION_ONE_NODE};
  size_t count = 0;
  for (size_t i = 0; i < (may_resize ? ARRAY_SIZE(sizes) : 1); i++) {
    struct settings settings = *strategy->settings;
    struct pool_subset faults = usable_faults(strategy, sizes[i]);
    keep_only(&strategy->pool, &faults, *allowed);
    if (strategy->variations[sizes[i]] == VARIATION_FAILS || !variation_apply(sizes[i], &settings))
      continue;
    const struct run_kind usual = {sizes[i], space_of(strategy, &settings, &faults, role), (int)i};
    if (round_space_has_faults(&usual.space))
      count += add_kinds_of_size(&settings, usual, kinds + count);
  }
  assert(count <= RUN_KINDS_MAX);
  return count;
}

struct pairs round_runs_possible_pairs(const struct strategy *strategy) {
  const struct pool_subset faults = usable_faults(strategy, VARIATION_NONE);
  struct run_kind kinds[RUN_KINDS_MAX];
  struct pairs pairs = {0};
  for (size_t i = list_kinds(strategy, &faults, "", true, kinds); i-- > 0;)
    pairs_add_space(&pairs, &kinds[i].space);
  return pairs;
}

/* One run in five is plain, and two are plain but for the size of the cluster: only among five nodes can one
 * stay out while the others come and go. Of the rest, those with one change come first, so that a short
 * search has each. */
static const struct run_kind *choose_kind(const struct strategy *strategy, const struct run_kind *kinds,
                                          size_t count, struct random *random) {
  /* With one node, the turns have already been plain runs. */
  const int64_t offset = (strategy->settings->shard ?: 1) - 1 + (strategy->settings->cluster.nodes == 1),
                turn = (strategy->rounds.mixed + offset) % KIND_CYCLE;
  const struct run_kind *best = NULL;
  double best_worth = -1;
  if (turn == 0)
    return kinds;
  for (const struct run_kind *kind = kinds; turn % 2 == 1 && kind < kinds + count; kind++)
    if (kind->size == VARIATION_OTHER_SIZE && strategy->variations[kind->size] != VARIATION_ON_TRIAL)
      return kind;
  for (const struct run_kind *kind = kinds; kind < kinds + count; kind++) {
    const double worth = pairs_open_share(&strategy->rounds.coverage.tried.pairs, &kind->space) /
                         ((1 + kind->changes) * (1 + kind->changes));
    if (worth > best_worth && strategy->variations[kind->size] != VARIATION_ON_TRIAL) {
      best = kind;
      best_worth = worth;
    }
  }
  const struct run_kind *any = &kinds[random_below(random, count)];
  return best_worth > 0 ? best : strategy->variations[any->size] != VARIATION_ON_TRIAL ? any : kinds;
}

/* ---- Times ---- */

/* Returns the true time of a failover in this run, or 0 while it is unknown. */
static int64_t failover_ns_of(const struct strategy *strategy, const struct planned_run *run) {
  if (run->settings.cluster.nodes == 1)
    return 0;
  return MAX(strategy->pacing.failover_ns, strategy->speeds.failover_ns) / run->settings.speed;
}

/* A cluster stops electing if a sync or a round trip takes much of its election timeout. Delays are in the
 * nodes' time. */
static int64_t delay_ns_of(const struct strategy *strategy, const struct planned_run *run, int64_t part,
                           struct random *random) {
  const int64_t failover_ns = run->settings.cluster.nodes > 1 ? strategy->pacing.failover_ns : 0;
  int64_t delay_ms =
      failover_ns > 0 ? MIN(failover_ns / NS_PER_MS / part, DELAY_MAX_MS) : DELAY_MAX_MS * 6 / part;
  if (strategy->rounds.mixed > KIND_CYCLE && random_chance(random, 0.5))
    delay_ms /= 3;
  return MAX(delay_ms >> MIN(strategy->rounds.slow_failures, 8), DELAY_MIN_MS) * NS_PER_MS;
}

static void set_load(const struct strategy *strategy, int64_t wanted_ns, int64_t left_ns,
                     struct planned_run *run) {
  if (!pacing_has_fixed_load(&run->settings))
    run->settings.time_ns =
        load_between(strategy->time_ns, wanted_ns, strategy_longest_load_ns(&run->settings, left_ns));
}

static void set_rate_of(const struct round_space *space, struct settings *settings) {
  if (round_space_is(space, SETTING_LOW_LOAD))
    strategy_set_rate(settings, SLOW_RATE);
  else if (settings->speed > 1)
    strategy_set_rate(settings, FAST_RATE);
}

/* ---- Plans ---- */

static void add_if_possible(struct round_plan *plan, const struct round_space *space, struct round round) {
  if (!round_obstacle(&space->limits, &round))
    plan->rounds[plan->count++] = round;
}

/* A turn begins with the worst of its kind, because it may have time for little else. A leader that resumes
 * answers the requests that have waited for it. */
static void begin_turn(struct round_plan *plan, const struct round_space *space, unsigned kind) {
  const enum round_word all = kind == kinds_named("kill") ? BOUNCE_KILL_ALL : BOUNCE_POWER_LOSS_ALL;
  for (int i = 0; i < 2; i++)
    if (kind == kinds_named("pause"))
      add_if_possible(plan, space,
                      (struct round){{OUT_LEADER, WHY_PAUSE, WIDTH_ONE, BOUNCE_NONE, END_CAUGHT_UP}});
    else
      add_if_possible(plan, space, (struct round){{OUT_NONE, NO_WORD, NO_WORD, all, END_WRITES}});
}

static void plan_mixed(const struct strategy *strategy, const struct round_space *space,
                       struct random *random, int64_t left_ns, struct planned_run *run,
                       struct round_plan *plan) {
  const struct round_coverage *coverage = &strategy->rounds.coverage;
  const int64_t failover_ns = failover_ns_of(strategy, run);
  if (run->turns != 0) {
    set_load(strategy, run->is_hurried ? 0 : 2 * failover_ns, left_ns, run);
    begin_turn(plan, space, run->turns);
  } else {
    set_load(strategy,
             MAX(MAX(2 * strategy->time_ns, strategy_scaled_ns(strategy, MIXED_LOAD_MS)), 5 * failover_ns),
             left_ns, run);
  }
  const int64_t fitting = run->settings.time_ns / NS_PER_MS / MAX(coverage->mean_ms, 700) + 1;
  round_plan_extend(plan, (size_t)MIN(MAX(fitting, PLANNED_MIN), PLANNED_MAX), space, coverage, random);
  if (round_space_is(space, SETTING_SLOW_DISKS))
    plan->disk_delay_ns = delay_ns_of(strategy, run, 6, random);
  if (round_space_is(space, SETTING_SLOW_LINKS))
    plan->link_delay_ns = delay_ns_of(strategy, run, 12, random);
  if (!round_space_is(space, SETTING_NOTHING_SLOW))
    run->settings.floor /= 10;
  set_rate_of(space, &run->settings);
}

/* Nothing shows every system's snapshots, and a compaction may have another cause, so this round has a time.
 * The absent node then returns, and two changes later the others depend on it. No node restarts, which could
 * repair it. */
static bool plan_absence(const struct strategy *strategy, const struct round_space *space, int64_t left_ns,
                         struct planned_run *run, struct round_plan *plan) {
  static const enum round_word preferred[] = {WHY_PARTITION, WHY_KILL, WHY_PAUSE, WHY_STOP, WHY_POWER_LOSS};
  const int64_t *absences = strategy->rounds.absences;
  struct settings *settings = &run->settings;
  enum round_word causes[ARRAY_SIZE(preferred)];
  size_t count = 0;
  for (size_t i = 0; i < ARRAY_SIZE(preferred); i++)
    if (round_limit_of(&space->limits, preferred[i]) > 0)
      causes[count++] = preferred[i];
  if (count == 0)
    return false;
  /* Fast time adds age to volume. The first absence is only a little faster, in case it needs a replay. */
  const bool is_first = absences[0] + absences[1] == 0;
  if (is_first || absences[1] < absences[0] || strategy->speeds.is_given)
    settings->speed = speeds_for_aging(&strategy->speeds, run->episode, settings);
  if (is_first && !strategy->speeds.is_given)
    settings->speed = MIN(settings->speed, FIRST_ABSENCE_SPEED);
  const int64_t earlier = absences[settings->speed > 1];
  int64_t for_ns = MIN(strategy_scaled_ns(strategy, ABSENCE_MS), settings->search_ns / ABSENCE_PART);
  const int64_t after_ns = MAX(MIN(strategy_scaled_ns(strategy, AFTER_ABSENCE_MS), for_ns / 2),
                               failover_ns_of(strategy, run)),
                longest_ns =
                    MAX(strategy_longest_load_ns(settings, left_ns), MIN(for_ns + after_ns, left_ns));
  for_ns /= settings->speed > FIRST_ABSENCE_SPEED ? 2 : 1;
  for (int64_t i = 0; i < earlier && for_ns < longest_ns; i++)
    for_ns *= ABSENCE_GROWTH;
  if (!pacing_has_fixed_load(settings))
    settings->time_ns = load_between(strategy->time_ns, for_ns + after_ns, longest_ns);
  for_ns = load_between(settings->time_ns / 2, settings->time_ns - after_ns, settings->time_ns);
  plan->rounds[plan->count++] = (struct round){
      {OUT_FOLLOWER, causes[(size_t)earlier % count], WIDTH_ONE, BOUNCE_NONE, NO_WORD}, for_ns};
  plan->rounds[plan->count++] = round_of_rest();
  for (int i = 0; i < 3; i++)
    plan->rounds[plan->count++] = (struct round){{OUT_AHEAD, causes[0], WIDTH_ONE, BOUNCE_NONE, END_WRITES}};
  if (settings->time_ns > 3 * strategy_scaled_ns(strategy, ABSENCE_MS))
    strategy_set_rate(settings, LONG_RUN_RATE);
  return true;
}

/* The list has the faults of the plan. For an absence, a disk fault in it lets the nemesis see compactions.
 */
static void set_plan(const struct strategy *strategy, const struct round_plan *plan,
                     struct pool_subset faults, struct planned_run *run) {
  struct settings *settings = &run->settings;
  struct bytes used = {0};
  round_plan_append_faults(plan, &used);
  if (round_plan_awaits_snapshots(plan))
    bytes_append_format(&used, ",disk-power-loss-one," ROUND_SLOW_DISKS);
  keep_only(&strategy->pool, &faults, pool_select(&strategy->pool, (const char *)used.data, NULL));
  bytes_free(&used);
  pool_append_list(&strategy->pool, &faults, &run->faults);
  round_plan_append(plan, &run->rounds);
  settings->nemesis = (const char *)run->faults.data;
  settings->rounds = (const char *)run->rounds.data;
  const int64_t wait_ns =
      MAX(strategy_scaled_ns(strategy, WAIT_MS) / MIN(settings->speed, 2), 3 * failover_ns_of(strategy, run));
  settings->fault_duration_ns = load_between(0, plan->disk_delay_ns > 0 ? 2 * wait_ns : wait_ns, INT64_MAX);
  settings->nemesis_given = settings->fault_duration_given = true;
  settings->fault_interval_ns = settings->hold_isolated_ns = 0;
  strategy_allow_missed_faults(settings);
  for (size_t i = 0; i < plan->count; i++)
    run->has_crash_points |= round_has_crash_point(&plan->rounds[i]);
  settings->synced_start |= run->has_crash_points;
}

/* Each role has a quorum of its own. Without a role, a restart of all nodes includes the other roles. */
static void choose_role(const struct settings *settings, struct random *random, char role[ROLE_NAME_SIZE]) {
  const struct roles roles = nemesis_roles_of(settings->cluster.system, (size_t)settings->cluster.nodes);
  if (roles.count > 1 && random_chance(random, 0.5))
    snprintf(role, ROLE_NAME_SIZE, "%s", roles.names[random_below(random, roles.count)]);
}

static struct pool_subset faults_of_run(const struct strategy *strategy, const struct planned_run *run,
                                        struct random *random) {
  struct pool_subset faults = usable_faults(strategy, VARIATION_NONE);
  if (run->turns != 0)
    keep_only(&strategy->pool, &faults, turns_faults(&strategy->pool, run->turns));
  else if (random_chance(random, 0.8))
    strategy_avoid_findings(strategy, random, &faults);
  return faults;
}

bool round_run_plan(const struct strategy *strategy, struct random *random, int64_t left_ns, bool may_vary,
                    struct planned_run *run) {
  const bool is_absence = episodes[run->episode].rounds == LONG_ROUND,
             is_mixed = !is_absence && run->turns == 0;
  struct round_plan plan = {0};
  struct run_kind kinds[RUN_KINDS_MAX];
  /* The second turn of a kind has random faults, which go on until one has taken effect. */
  if (!round_runs_are_allowed(strategy) ||
      (run->turns != 0 && turns_have_begun(&strategy->turns, run->turns)))
    return false;
  if (run->turns == 0)
    choose_role(&run->settings, random, plan.role);
  struct pool_subset faults = faults_of_run(strategy, run, random);
  const size_t count = list_kinds(strategy, &faults, plan.role, is_mixed && may_vary, kinds);
  if (count == 0 || kinds[0].size != VARIATION_NONE)
    return false;
  struct run_kind kind = is_mixed && may_vary ? *choose_kind(strategy, kinds, count, random) : kinds[0];
  /* The first run of a workload shows whether the system bears the full load. */
  if (is_absence || !rotation_has_tried_all(&strategy->rotation))
    for (size_t i = 0; i < count; i++)
      if (kinds[i].size == VARIATION_NONE && round_space_is(&kinds[i].space, SETTING_NOTHING_SLOW))
        kind = kinds[i];
  struct planned_run planned = *run;
  variation_apply(planned.size = kind.size, &planned.settings);
  keep_only(&strategy->pool, &faults, usable_faults(strategy, kind.size));
  if (may_vary && run->turns == kinds_named("pause"))
    strategy_vary_load(strategy, VARIATION_LONG_TIMEOUT, &planned);
  else if (may_vary && is_mixed && strategy->rounds.mixed > 0 &&
           round_space_is(&kind.space, SETTING_NOTHING_SLOW))
    strategy_vary_load(strategy, strategy_draw_load(random), &planned);
  if (is_absence) {
    planned.settings.speed = 1;
    if (!plan_absence(strategy, &kind.space, left_ns, &planned, &plan))
      return false;
  } else {
    plan_mixed(strategy, &kind.space, random, left_ns, &planned, &plan);
  }
  planned.round_settings = kind.space.settings;
  set_plan(strategy, &plan, faults, &planned);
  *run = planned;
  return true;
}

/* ---- Results ---- */

void round_run_reserve(struct strategy *strategy, const struct planned_run *run) {
  struct round_runs *runs = &strategy->rounds;
  struct round_plan plan;
  runs->mixed += episodes[run->episode].rounds == MIXED_ROUNDS && run->turns == 0;
  if (!run->settings.rounds || round_plan_parse(run->settings.rounds, &plan, NULL) != 0)
    return;
  round_coverage_reserve(&runs->coverage, run->round_settings, &plan);
  if (episodes[run->episode].rounds == LONG_ROUND)
    runs->absences[run->settings.speed > 1]++;
}

void round_run_record(struct strategy *strategy, const struct planned_run *run, const json_t *result,
                      bool is_conclusive) {
  struct round_runs *runs = &strategy->rounds;
  if (!run->settings.rounds)
    return;
  const int64_t mean_ms = runs->coverage.mean_ms;
  if (is_conclusive)
    round_coverage_record(&runs->coverage, run->round_settings, result);
  else
    runs->slow_failures += !(run->round_settings >> SETTING_NOTHING_SLOW & 1);
  if (episodes[run->episode].rounds == LONG_ROUND) {
    runs->coverage.mean_ms = mean_ms;
    strategy->speeds.wants_aging = runs->coverage.snapshot_ms == 0;
  }
}

bool round_runs_await_fast_absence(const struct strategy *strategy) {
  return strategy->speeds.wants_aging && strategy->speeds.tolerated > 1 && strategy->rounds.absences[1] == 0;
}
