#include "harness/campaign/search/strategy.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "harness/campaign/search/episode_faults.h"
#include "harness/campaign/search/strategy_parts.h"
#include "harness/common/document.h"
#include "harness/judge/kinds.h"
#include "harness/judge/situations/situations.h"
#include "nemesis/schedule/schedule.h"

/* These times are multiplied by the system's `time-scale`. */
#define LOAD_MS 15000
#define LOAD_MIN_MS 5000
#define POINTS_MS 25000 /* A shorter run of crash points seldom gets past the commonest places. */
#define TRIAL_MS 2000
#define LEARNING_MIN_MS 60000 /* A shorter search ends before it gains from fast time. */
#define TURN_MS 4000          /* About two faults, for each kind in a turn that several share */
#define UNHELD_MS                                                                                            \
  3000 /* The least duration of a fault that should cause a failover, without the query `primary` */

#define TURNS_SHARED_MAX 3
#define STRETCH_STEP 3
#define STRETCH_MAX 9
#define RUNS_MIN 5    /* No load is stretched beyond this part of the budget. */
#define RUNS_USUAL 40 /* With loads of this part of the budget, each episode gets a run. */
#define FOLLOW_UP_CHANCE 0.4
#define FAST_FAILOVERS_WEIGHT 3
/* The lead that a long run reaches. With it, a short trial shows whether the system compares its clock with
 * true times. */
#define TRIAL_LEAD_NS (600 * NS_PER_S)
#define FAST_MIN_NS (200 * NS_PER_MS) /* A shorter fault would end before the clients have felt it. */
#define PENALTY_DOUBLINGS_MAX 12

int64_t strategy_scaled_ns(const struct strategy *strategy, int64_t time_ms) {
  return (int64_t)ceil((double)time_ms * strategy->settings->cluster.system->time_scale) * NS_PER_MS;
}

/* Converts a time on the nodes' clocks to the true time of a run. */
static int64_t faster_ns(int64_t time_ns, int64_t speed) {
  return MAX(time_ns / speed, MIN(time_ns, FAST_MIN_NS));
}

int64_t load_between(int64_t low_ns, int64_t wanted_ns, int64_t high_ns) {
  const double load_ns = fmax((double)low_ns, fmin((double)wanted_ns, (double)high_ns));
  return (int64_t)fmax(load_ns / 1e9, 1) * NS_PER_S;
}

/* A replay at the true rate may have to follow, which should not take more than twice the budget. */
int64_t strategy_longest_load_ns(const struct settings *settings, int64_t left_ns) {
  return MIN(MIN(settings->search_ns / RUNS_MIN, 2 * settings->search_ns / settings->speed), left_ns);
}

static int64_t usual_load_ns(const struct strategy *strategy, int64_t runs) {
  return load_between(strategy_scaled_ns(strategy, LOAD_MIN_MS), strategy_scaled_ns(strategy, LOAD_MS),
                      strategy->jobs * strategy->settings->search_ns / runs);
}

/* A partition of the primary shows whether the other turns should run in fast time. */
static bool begins_with_measurement(const struct strategy *strategy) {
  const struct settings *settings = strategy->settings;
  return strategy->speeds.limit > strategy->speeds.current && settings->cluster.system->reports_primary &&
         settings->search_ns >= strategy_scaled_ns(strategy, LEARNING_MIN_MS);
}

void strategy_init(struct strategy *strategy, const struct settings *settings) {
  *strategy = (struct strategy){.settings = settings,
                                .rotation = rotation_begin(settings),
                                .speeds = speeds_begin(settings),
                                .jobs = MAX(settings->jobs, 1),
                                .time_ns = settings->time_ns};
  fault_pool_init(&strategy->pool, settings);
  turns_init(&strategy->turns, &strategy->pool,
             settings->seeds ? settings->first_seed : (uint64_t)settings->seed);
  if (begins_with_measurement(strategy))
    turns_put_first(&strategy->turns, kinds_named("partition"));
  if (!pacing_has_fixed_load(settings))
    strategy->time_ns = usual_load_ns(strategy, RUNS_USUAL);
  for (enum variation i = 0; i < VARIATIONS; i++)
    strategy->variations[i] = variation_needs_trial(i) ? VARIATION_UNTRIED : VARIATION_WORKS;
}

void strategy_free(struct strategy *strategy) {
  fault_pool_free(&strategy->pool);
  rotation_free(&strategy->rotation);
  turns_free(&strategy->turns);
  rarities_free(&strategy->rarities);
  round_coverage_free(&strategy->rounds.coverage);
}

void planned_run_free(struct planned_run *run) {
  bytes_free(&run->faults);
  bytes_free(&run->pace);
  bytes_free(&run->follow_ups);
  bytes_free(&run->rounds);
}

static int64_t planned_ns(const struct strategy *strategy, size_t episode) {
  return strategy->episodes[episode].spent_ns + strategy->episodes[episode].running_ns;
}

static bool is_first_run(const struct strategy *strategy, size_t episode) {
  const struct episode_state *state = &strategy->episodes[episode];
  return episodes[episode].faults && planned_ns(strategy, episode) + state->covered_ns == 0 &&
         !state->is_foreign;
}

/* Failovers are what fast time makes cheap, so such runs are longer, and count as if they were not. A turn
 * stays short, because the rounds wait for it. */
static int64_t weight_of(const struct planned_run *run) {
  return run->settings.speed > 1 && episodes[run->episode].goal && run->turns == 0 ? FAST_FAILOVERS_WEIGHT
                                                                                   : 1;
}

/* ---- Faults ---- */

static bool repeats_finding(const struct strategy *strategy, unsigned kinds) {
  for (size_t i = 0; i < strategy->hiding_count; i++)
    if (kinds_include(kinds, strategy->hiding[i]))
      return true;
  return false;
}

void strategy_avoid_findings(const struct strategy *strategy, struct random *random,
                             struct pool_subset *faults) {
  struct pool_subset rest = *faults;
  const size_t first = (size_t)random_below(random, strategy->pool.count);
  unsigned kept = 0;
  for (size_t turn = 0; turn < strategy->pool.count; turn++) {
    const size_t i = (first + turn) % strategy->pool.count;
    const unsigned own = kinds_of_fault(strategy->pool.faults[i].fault->description.name);
    if (rest.has[i] && !repeats_finding(strategy, kept | own))
      kept |= own;
    else
      pool_subset_remove(&rest, i);
  }
  if (rest.count > 0)
    *faults = rest;
}

static void draw_swarm(const struct strategy *strategy, struct random *random, int64_t speed,
                       struct pool_subset *faults, struct tempo *tempo) {
  const struct fault_pool *pool = &strategy->pool;
  if (random_chance(random, 0.8))
    strategy_avoid_findings(strategy, random, faults);
  struct pool_subset fresh = *faults;
  for (size_t i = 0; i < pool->count; i++)
    if (pool_was_injected(&pool->faults[i]))
      pool_subset_remove(&fresh, i);
  struct pool_subset never = fresh;
  for (size_t i = 0; i < pool->count; i++)
    if (pool->faults[i].was_tested_before)
      pool_subset_remove(&never, i);
  /* A few faults that never take effect must not fill a run. */
  if (fresh.count > 3 && random_chance(random, 0.7))
    *faults = never.count > 3 && (never.count == fresh.count || random_chance(random, 0.5)) ? never : fresh;
  const struct fault *drawn[FAULTS_MAX];
  size_t count = 0;
  for (size_t i = 0; i < pool->count; i++)
    if (faults->has[i])
      drawn[count++] = pool->faults[i].fault;
  *tempo = (struct tempo){strategy_scaled_ns(strategy, 800), strategy_scaled_ns(strategy, 1600)};
  swarm_draw(random_next(random), drawn, &count, tempo);
  *tempo = (struct tempo){faster_ns(tempo->interval_ns, speed), faster_ns(tempo->duration_ns, speed)};
  for (size_t i = 0, next = 0; i < pool->count; i++)
    if (next < count && drawn[next] == pool->faults[i].fault)
      next++;
    else
      pool_subset_remove(faults, i);
}

static void set_follow_ups(const struct strategy *strategy, struct random *random, struct planned_run *run) {
  const struct episode *episode = &episodes[run->episode];
  const struct fault_pool *pool = &strategy->pool;
  const bool is_first = is_first_run(strategy, run->episode);
  /* A follow-up is of another kind, so in a turn only the user's own faults get one. */
  const bool is_usual_turn =
      run->turns != 0 && pool_select(pool, run->settings.nemesis, pool_is_named).count == 0;
  if (run->settings.follow_ups || run->has_crash_points || episode->strikes || is_usual_turn ||
      (!episode->follow_ups && (is_first || !random_chance(random, FOLLOW_UP_CHANCE))))
    return;
  struct pool_subset faults = pool_select(pool, episode->follow_ups ?: FOLLOW_UPS_USUAL, pool_is_usable);
  if (faults.count == 0 || run->size == VARIATION_ONE_NODE)
    faults = pool_select(pool, "kill-all,disk-power-loss-all", pool_is_usable);
  for (size_t i = 0; i < pool->count; i++)
    if (repeats_finding(strategy, kinds_of_fault(pool->faults[i].fault->description.name)))
      pool_subset_remove(&faults, i);
  if (faults.count == 0)
    return;
  pool_append_list(pool, &faults, &run->follow_ups);
  run->settings.follow_ups = (const char *)run->follow_ups.data;
}

static bool needs_failovers(const struct strategy *strategy, struct random *random,
                            const struct episode *episode, const struct episode_faults *found) {
  const unsigned removing = kinds_named("partition") | kinds_named("pause");
  if (!episode->faults)
    return (pool_kinds(&strategy->pool, &found->faults) & removing) && random_chance(random, 0.5);
  return episode->goal != NULL;
}

/* Returns the least duration of the run's faults, or 0. */
static int64_t await_failovers(const struct strategy *strategy, int64_t duration_ns, int64_t left_ns,
                               struct planned_run *run) {
  const struct episode *episode = &episodes[run->episode];
  const struct pacing_request request = {
      .goal = episode->goal ? &strategy->episodes[episode_first_of_goal(run->episode)].goal : NULL,
      .can_hold =
          run->settings.cluster.system->reports_primary && !episode->strikes && !run->has_crash_points,
      .duration_ns = duration_ns,
      .left_ns = left_ns};
  run->is_probe = request.goal && goal_needs_probe(request.goal);
  return pacing_apply(&strategy->pacing, &request, &run->settings);
}

void strategy_allow_missed_faults(struct settings *settings) {
  struct flag_list *allowed = &settings->strict.allowed;
  if (allowed->count < FLAG_LIST_MAX)
    allowed->items[allowed->count++] = "missed-faults";
}

static void set_faults(const struct strategy *strategy, struct random *random, int64_t stretch,
                       int64_t left_ns, struct planned_run *run) {
  const struct episode *episode = &episodes[run->episode];
  struct settings *settings = &run->settings;
  struct episode_faults found = {0};
  if (run->turns != 0) {
    found.faults = episode_faults_of_turns(strategy, random, run->turns);
  } else {
    const bool is_possible = episode_find_faults(strategy, episode, run->size, &found);
    assert(is_possible);
  }
  for (size_t i = 0; i < strategy->pool.count; i++)
    run->has_crash_points |= found.faults.has[i] && fault_is_crash_point(strategy->pool.faults[i].fault);
  if (found.faults.count == 0) {
    run->name = settings->schedule ? "schedule" : "load";
    return;
  }
  struct tempo tempo = {faster_ns(strategy_scaled_ns(strategy, episode->interval_ms), settings->speed),
                        faster_ns(strategy_scaled_ns(strategy, episode->duration_ms), settings->speed)};
  if (!episode->faults)
    draw_swarm(strategy, random, settings->speed, &found.faults, &tempo);
  if (episode->goal && !settings->cluster.system->reports_primary && episode->duration_ms < UNHELD_MS)
    tempo.duration_ns = faster_ns(strategy_scaled_ns(strategy, UNHELD_MS), settings->speed);
  /* A longer run has either longer faults or more of them. */
  if (run->has_crash_points) /* A follower may have to lag for long to need a snapshot. */
    tempo.duration_ns *= stretch;
  else if (episode->goal || (episode->length == 0 && !episode->strikes && random_chance(random, 0.5)))
    tempo = (struct tempo){tempo.interval_ns * stretch, tempo.duration_ns * stretch};
  const int64_t least_ns = needs_failovers(strategy, random, episode, &found)
                               ? await_failovers(strategy, tempo.duration_ns, left_ns, run)
                               : 0;
  const double time_ms = (double)settings->time_ns / 1e6;
  if (!settings->given.fault_interval)
    settings->fault_interval_ns =
        (int64_t)fmax(fmin((double)tempo.interval_ns / 1e6, time_ms / 5), 10) * NS_PER_MS;
  if (!settings->fault_duration_given)
    settings->fault_duration_ns =
        (int64_t)fmax(fmin((double)tempo.duration_ns / 1e6, time_ms / 3), 10) * NS_PER_MS;
  if (least_ns > settings->fault_duration_ns)
    settings->fault_duration_ns = least_ns / NS_PER_MS * NS_PER_MS;
  pool_append_list(&strategy->pool, &found.faults, &run->faults);
  settings->nemesis = (const char *)run->faults.data;
  set_follow_ups(strategy, random, run);
  struct settings asked = *strategy->settings;
  asked.speed = settings->speed;
  if (pool_kinds(&strategy->pool, &found.faults) & kinds_named("partition"))
    settings->hold_isolated_ns =
        strategy->pacing.has_waited_in_vain || run->is_measurement ? 0 : settings_hold_isolated_ns(&asked);
  /* The search as a whole must inject each kind, so only a turn waits for its faults. */
  if (run->turns == 0 && !episode->is_of_named)
    strategy_allow_missed_faults(settings);
  settings->nemesis_given = settings->fault_duration_given = true;
  if (!episode->strikes)
    return;
  pool_append_list(&strategy->pool, &found.strikes, &run->pace);
  /* A restart is no faster in fast time, so these come at most three times as often. */
  const int64_t every_ns =
      faster_ns(strategy_scaled_ns(strategy, episode->strike_every_ms), MIN(settings->speed, 3));
  bytes_append_format(&run->pace, "=%.0fms", fmin((double)every_ns / 1e6, time_ms / 2));
  settings->paces = (struct flag_list){{(const char *)run->pace.data}, 1};
}

/* ---- The choice of a run ---- */

/* Without the query `primary`, one random target in three is the primary, so the first turn has three runs.
 */
static bool may_have_missed_primary(const struct strategy *strategy, size_t episode) {
  return episodes[episode].needs_primary && !strategy->settings->cluster.system->reports_primary &&
         planned_ns(strategy, episode) < 3 * episodes[episode].length * strategy->time_ns;
}

/* Apart from the turns, rounds get as much time as all other episodes together. Returns what to compare with
 * the time of another. */
static int64_t rank_of_rounds(const struct strategy *strategy, size_t rounds) {
  int64_t lead_ns = 0;
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    lead_ns += (i == rounds ? 1 : -1) * (planned_ns(strategy, i) - strategy->episodes[i].turns_ns);
  return lead_ns <= 0 || strategy->rounds.mixed == 0 ? 0 : INT64_MAX / 2;
}

/* The other episodes have equal shares. One that awaits a probe, or that still covers new places, gets
 * more, and one that would repeat a finding gets less. Returns STRATEGY_EPISODES if none is possible. */
static size_t choose_episode(const struct strategy *strategy) {
  size_t best = STRATEGY_EPISODES;
  int64_t least_ns = INT64_MAX;
  for (size_t i = 0; i < STRATEGY_EPISODES; i++) {
    const struct episode_state *state = &strategy->episodes[i];
    struct episode_faults found;
    int64_t spent_ns = planned_ns(strategy, i) / (episodes[i].shares ?: 1);
    const bool is_idle = state->running_ns == 0; /* Otherwise its next result may change what it needs. */
    if (!episode_find_faults(strategy, &episodes[i], VARIATION_NONE, &found) ||
        (episodes[i].is_of_named && !is_idle))
      continue;
    if (is_idle && (state->has_advanced || goal_needs_probe(&state->goal)))
      spent_ns /= 4;
    if (episodes[i].is_of_named || may_have_missed_primary(strategy, i))
      spent_ns = 0;
    if (episodes[i].faults && repeats_finding(strategy, pool_kinds(&strategy->pool, &found.faults) |
                                                            pool_kinds(&strategy->pool, &found.strikes)))
      spent_ns *= 3;
    if (episodes[i].rounds == LONG_ROUND && round_runs_await_fast_absence(strategy) &&
        !strategy->speeds.episodes[i].stays_true)
      spent_ns = 0;
    if (episodes[i].rounds == MIXED_ROUNDS && round_runs_are_allowed(strategy))
      spent_ns = rank_of_rounds(strategy, i);
    if (is_idle && (state->needs_replacement || pacing_is_urgent(&strategy->pacing, &state->goal)))
      return i;
    /* It takes long, so a short search would have no time for it later. */
    if (episodes[i].rounds == LONG_ROUND && is_first_run(strategy, i) && strategy->rounds.mixed > 0)
      return i;
    if (spent_ns + state->turn < least_ns) {
      least_ns = spent_ns + state->turn;
      best = i;
    }
  }
  return best;
}

static int64_t earlier_ns(const struct strategy *strategy, size_t episode) {
  return strategy->episodes[episode].covered_ns + strategy->episodes[episode].guide_ns;
}

/* Every shard begins with isolation if it must still measure the time of a failover. */
void strategy_order_episodes(struct strategy *strategy) {
  const struct settings *settings = strategy->settings;
  const int64_t shards = settings->shards ?: 1, own = (settings->shard ?: 1) - 1;
  turns_deal(&strategy->turns, &strategy->pool, own + 1, shards);
  pairs_add_foreign(&strategy->rounds.coverage.tried.pairs, own + 1, shards);
  bool is_dealt[STRATEGY_EPISODES];
  for (size_t i = 0; i < STRATEGY_EPISODES; i++) {
    struct episode_faults found;
    is_dealt[i] = !episodes[i].is_of_named && episodes[i].rounds != MIXED_ROUNDS &&
                  (i > 0 || strategy->pacing.failover_ns > 0) &&
                  episode_find_faults(strategy, &episodes[i], VARIATION_NONE, &found);
  }
  for (size_t i = 0; i < STRATEGY_EPISODES; i++) {
    int64_t rank = 0;
    for (size_t k = 0; k < STRATEGY_EPISODES; k++)
      rank += is_dealt[k] && (COMPARE(earlier_ns(strategy, k), earlier_ns(strategy, i)) ?: COMPARE(k, i)) < 0;
    const int64_t distance = (rank - own + shards) % shards;
    strategy->episodes[i].turn = is_dealt[i] ? 1 + distance * STRATEGY_EPISODES + rank : 0;
    strategy->episodes[i].is_foreign = is_dealt[i] && distance > 0;
  }
}

static bool is_untried(const struct strategy *strategy, size_t episode) {
  struct episode_faults found;
  return strategy->episodes[episode].spent_ns + strategy->episodes[episode].covered_ns == 0 &&
         episode_find_faults(strategy, &episodes[episode], VARIATION_NONE, &found);
}

bool strategy_has_tried_all(const struct strategy *strategy) {
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    if (is_untried(strategy, i))
      return false;
  return true;
}

void strategy_append_untried(const struct strategy *strategy, struct bytes *text) {
  const size_t start = text->size;
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    if (episodes[i].faults && !episodes[i].is_of_named && is_untried(strategy, i))
      bytes_append_format(text, "%s %s", text->size == start ? " Episodes without a run:" : ",",
                          episodes[i].name);
  if (text->size > start)
    bytes_append_format(text, ".");
}

bool strategy_needs_replacement(const struct strategy *strategy) {
  const size_t next = choose_episode(strategy);
  return !strategy_has_turns(strategy) && next < STRATEGY_EPISODES &&
         strategy->episodes[next].needs_replacement;
}

const char *strategy_doubtful_episode(const struct strategy *strategy) {
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    if (strategy->episodes[i].doubts > 1 && strategy->episodes[i].doubts > strategy->episodes[i].conclusive)
      return episodes[i].name;
  return NULL;
}

static bool is_available(const struct strategy *strategy, enum variation variation) {
  return strategy->variations[variation] == VARIATION_UNTRIED ||
         strategy->variations[variation] == VARIATION_WORKS;
}

enum variation strategy_draw_load(struct random *random) {
  static const enum variation loads[6] = {VARIATION_FEW_CLIENTS, VARIATION_MANY_CLIENTS,
                                          VARIATION_SHORT_TIMEOUT, VARIATION_LONG_TIMEOUT};
  return loads[random_below(random, ARRAY_SIZE(loads))];
}

void strategy_vary_load(const struct strategy *strategy, enum variation load, struct planned_run *run) {
  /* Fast time is a heavy load and a short timeout in itself. Both still get their trials. */
  if (run->settings.speed > 1 && !strategy->speeds.is_given && variation_needs_trial(load) &&
      strategy->variations[load] != VARIATION_UNTRIED)
    return;
  if (run->turns != 0 && strategy->variations[load] == VARIATION_UNTRIED) /* The turns wait for no trial. */
    return;
  /* The trials were made one by one, so two variations that needed one are not combined. */
  if (is_available(strategy, load) && !(run->size != VARIATION_NONE && variation_needs_trial(load)) &&
      variation_apply(load, &run->settings))
    run->load = load;
}

static void vary(const struct strategy *strategy, struct random *random, struct planned_run *run) {
  static const enum variation sizes[5] = {VARIATION_ONE_NODE, VARIATION_OTHER_SIZE};
  const struct episode *episode = &episodes[run->episode];
  const bool is_first = is_first_run(strategy, run->episode);
  enum variation size = is_first ? VARIATION_NONE : sizes[random_below(random, ARRAY_SIZE(sizes))];
  enum variation load = is_first ? VARIATION_NONE : strategy_draw_load(random);
  if (episode->suits != VARIATION_NONE && (is_first || random_chance(random, 0.7)))
    *(variation_is_of_size(episode->suits) ? &size : &load) = episode->suits;
  struct episode_faults found;
  if (run->turns == 0 && is_available(strategy, size) &&
      episode_find_faults(strategy, episode, size, &found) && variation_apply(size, &run->settings))
    run->size = size;
  strategy_vary_load(strategy, load, run);
}

/* The default rate of a target such as --s3 limits the cost, so it stays. */
void strategy_set_rate(struct settings *settings, double rate) {
  if (!settings->given.rate && settings->rate == 0 && rate > 0)
    settings->rate = fmax(rate, ceil(10 * (double)settings->floor / ((double)settings->time_ns / 1e9)));
}

bool strategy_has_turns(const struct strategy *strategy) {
  return turns_next(&strategy->turns, &strategy->pool, 1) != 0;
}

/* Until a run has ended, it is assumed to take as long again as its load. */
static int64_t usual_run_ns(const struct strategy *strategy) {
  return strategy->time_ns + (strategy->overhead_ns ?: strategy->time_ns);
}

int64_t strategy_sufficient_budget_ns(const struct strategy *strategy) {
  const int64_t step_ns = 30 * NS_PER_S,
                turns_ns = __builtin_popcount(strategy->turns.asked) * usual_run_ns(strategy);
  return (MAX(turns_ns, strategy->settings->search_ns) / step_ns + 1) * step_ns;
}

/* Chooses the kinds whose turn it is. If the time is short, several share a run. A third of it stays in
 * reserve, for a turn that must be repeated. */
static void take_turns(const struct strategy *strategy, int64_t left_ns, struct planned_run *run) {
  const int64_t waiting = __builtin_popcount(turns_next(&strategy->turns, &strategy->pool, KINDS_MAX)),
                runs = strategy->jobs * (left_ns / usual_run_ns(strategy) + 1),
                usable_runs = MAX(2 * runs / 3, 1),
                fitting = MAX(left_ns / strategy_scaled_ns(strategy, TURN_MS), 1);
  const int64_t shared = MIN((waiting + usable_runs - 1) / usable_runs, MIN(fitting, TURNS_SHARED_MAX));
  run->turns = turns_next(&strategy->turns, &strategy->pool, (size_t)shared);
  run->is_hurried = run->turns != 0 && runs < 3 * waiting;
}

/* The user has named the faults of such an episode for its sake, so it need not wait for the other turns.
 * Returns STRATEGY_EPISODES if there is none. */
static size_t find_requested_episode(const struct strategy *strategy) {
  struct episode_faults found;
  size_t i = 0;
  while (i < STRATEGY_EPISODES && !(episodes[i].premise && is_first_run(strategy, i) &&
                                    episode_find_faults(strategy, &episodes[i], VARIATION_NONE, &found)))
    i++;
  return i;
}

static void choose_turns_or_episode(const struct strategy *strategy, int64_t left_ns,
                                    struct planned_run *run) {
  take_turns(strategy, left_ns, run);
  run->episode =
      strategy->runs > 0 && !run->is_hurried ? find_requested_episode(strategy) : STRATEGY_EPISODES;
  if (run->turns != 0 && run->episode < STRATEGY_EPISODES)
    run->turns = 0;
  else
    run->episode = run->turns != 0 ? episode_of_turn(strategy, run->turns) : choose_episode(strategy);
}

/* The turns come first, and so does the replacement of an inconclusive run. */
static bool repeat_rare_run(const struct strategy *strategy, int64_t seed, int64_t left_ns,
                            struct planned_run *run) {
  if (strategy_has_turns(strategy) || strategy_needs_replacement(strategy) ||
      !rarities_draw(&strategy->rarities, run))
    return false;
  if (run->settings.speed > speeds_allowed(&strategy->speeds, run->episode, &run->settings)) {
    planned_run_free(run);
    return false;
  }
  run->name = "rare";
  run->turns = 0;
  run->is_probe = run->is_measurement = false;
  run->settings.seed = seed;
  run->settings.synced_start |= strategy->has_power_finding;
  if (!pacing_has_fixed_load(&run->settings))
    run->settings.time_ns = load_between(strategy->time_ns, run->settings.time_ns, left_ns);
  return true;
}

bool strategy_draw(const struct strategy *strategy, int64_t seed, int64_t left_ns, struct planned_run *run) {
  static const double rates[] = {0, 0, 1000, 500, 200};
  if (repeat_rare_run(strategy, seed, left_ns, run))
    return true;
  struct random random;
  random_seed(&random, (uint64_t)seed ^ 0x736561726368);
  *run = (struct planned_run){.settings = *strategy->settings};
  choose_turns_or_episode(strategy, left_ns, run);
  if (run->episode == STRATEGY_EPISODES)
    return false;
  const struct episode_state *state = &strategy->episodes[run->episode];
  struct settings *settings = &run->settings;
  run->name = run->turns != 0 && episodes[run->episode].is_of_named ? "turn" : episodes[run->episode].name;
  settings->seed = seed;
  run->has_crash_points = text_begins(text_of(episodes[run->episode].faults ?: ""), text_of(CRASH_POINT));
  /* An unsynced file of the first start is one finding, at no place, and would hide all others. */
  settings->synced_start |=
      strategy->has_power_finding ||
      (run->has_crash_points &&
       pool_select(&strategy->pool, "disk-power-loss-one,disk-power-loss-all", pool_is_usable).count > 0);
  rotation_choose(&strategy->rotation, run->episode, episodes[run->episode].rounds == LONG_ROUND, settings);
  /* What rounds do to a node shows only in the entries from before them. */
  rotation_alternate_trims(&strategy->rotation, run->episode, episodes[run->episode].rounds != NO_ROUNDS,
                           settings);
  const bool is_new_workload = !rotation_has_tried_all(&strategy->rotation);
  run->is_measurement = strategy->runs == 0 && (run->turns & kinds_named("partition")) &&
                        begins_with_measurement(strategy) && speeds_suit_workload(settings) &&
                        strategy->pacing.failover_ns == 0 && !settings->hold_isolated_ns;
  /* A run at the true rate that must wait for slow failovers would take most of a short search. */
  const bool may_be_slow =
      run->turns == 0 && !goal_needs_probe(&state->goal) && !is_first_run(strategy, run->episode);
  settings->speed = speeds_choose(&strategy->speeds, run->episode, settings, may_be_slow);
  /* The first run of a workload and a replacement show whether the system works as it is described. */
  const bool may_vary = strategy->runs > 0 && !is_new_workload && !state->needs_replacement &&
                        !run->is_hurried && !goal_needs_probe(&state->goal) &&
                        !episodes[run->episode].is_of_named;
  if (episodes[run->episode].rounds != NO_ROUNDS) {
    if (round_run_plan(strategy, &random, left_ns, may_vary, run))
      return true;
    run->name = run->turns != 0 ? "turn" : SWARM;
  }
  if (may_vary)
    vary(strategy, &random, run);

  /* Some bugs need a long fault or much data, whatever the situations say. */
  const int64_t length = run->is_hurried || run->is_measurement ? 1 : episodes[run->episode].length ?: 1;
  int64_t stretch = state->is_blind ? STRETCH_STEP : 1;
  while (state->spent_ns >= strategy->time_ns * length * stretch &&
         length * stretch * STRETCH_STEP <= STRETCH_MAX && random_chance(&random, 0.25))
    stretch *= STRETCH_STEP;
  int64_t wanted_ns = strategy->time_ns * length * MAX(stretch, weight_of(run));
  if (run->has_crash_points && length > 1 && wanted_ns < strategy_scaled_ns(strategy, POINTS_MS))
    wanted_ns = strategy_scaled_ns(strategy, POINTS_MS);
  const int64_t least_ns =
      MAX(strategy->time_ns, __builtin_popcount(run->turns) * strategy_scaled_ns(strategy, TURN_MS));
  if (!pacing_has_fixed_load(settings))
    settings->time_ns = load_between(least_ns, wanted_ns, strategy_longest_load_ns(settings, left_ns));

  set_faults(strategy, &random, stretch, left_ns, run);
  double rate = episodes[run->episode].rate == FULL_RATE || is_new_workload
                    ? 0
                    : rates[random_below(&random, ARRAY_SIZE(rates))];
  if (episodes[run->episode].rate == LOW_RATE)
    rate = SLOW_RATE * (double)(state->spent_ns == 0 ? 1 : 1 + random_below(&random, 3));
  if (run->load == VARIATION_MANY_CLIENTS) /* Idle clients keep asking while others wait for a response. */
    rate = 1000;
  else if (rate == 0 && (settings->time_ns > strategy->time_ns ||
                         (!pacing_has_fixed_load(settings) &&
                          settings->time_ns > 4 * strategy_scaled_ns(strategy, LOAD_MS))))
    rate = LONG_RUN_RATE;
  if (settings->speed > 1 && episodes[run->episode].rate != FULL_RATE && (rate == 0 || rate > FAST_RATE))
    rate = FAST_RATE;
  strategy_set_rate(settings, rate);
  return true;
}

struct settings strategy_trial(const struct strategy *strategy, enum variation variation, int64_t seed) {
  struct settings settings = settings_with_only(strategy->settings, NULL);
  const bool applies = variation_apply(variation, &settings);
  assert(applies);
  rotation_choose(&strategy->rotation, 0, false, &settings);
  settings.seed = seed;
  settings.time_ns = load_between(0, strategy_scaled_ns(strategy, TRIAL_MS), strategy->time_ns);
  settings.floor /= 10;
  return settings;
}

struct settings strategy_speed_trial(const struct strategy *strategy, int64_t speed, int64_t seed) {
  struct settings settings = strategy_trial(strategy, VARIATION_NONE, seed);
  for (size_t i = 0; i < strategy->rotation.count && !speeds_suit_workload(&settings); i++)
    rotation_apply(&strategy->rotation, i, &settings);
  settings.speed = speed;
  settings.lead_ns = TRIAL_LEAD_NS;
  strategy_set_rate(&settings, FAST_RATE);
  return settings;
}

/* ---- Results ---- */

void strategy_reserve(struct strategy *strategy, const struct planned_run *run) {
  strategy->episodes[run->episode].running_ns += run->settings.time_ns;
  strategy->runs++;
  strategy->turns.running |= run->turns;
  strategy->episodes[run->episode].turns_ns += run->turns != 0 ? run->settings.time_ns : 0;
  speeds_reserve(&strategy->speeds, run->episode, &run->settings);
  round_run_reserve(strategy, run);
  strategy->rarities.repeated_ns += run->rarity ? run->settings.time_ns : 0;
  rotation_count(&strategy->rotation, run->episode, &run->settings, 1);
}

void strategy_release(struct strategy *strategy, const struct planned_run *run) {
  assert(strategy->episodes[run->episode].running_ns >= run->settings.time_ns);
  strategy->episodes[run->episode].running_ns -= run->settings.time_ns;
  strategy->runs--;
  strategy->turns.running &= ~run->turns;
  rotation_count(&strategy->rotation, run->episode, &run->settings, -1);
}

static bool has_missed(const json_t *result, const char *situation) {
  return !document_boolean(situations_find(json_object_get(result, "situations"), situation), "reached",
                           true);
}

void strategy_record(struct strategy *strategy, const struct planned_run *run, const json_t *result,
                     bool is_conclusive) {
  const struct settings *settings = strategy->settings;
  const char *goal = episodes[run->episode].goal;
  struct episode_state *state = &strategy->episodes[run->episode];
  const int exit_code = verdict_result_exit_code(result);
  strategy->runs++;
  rotation_record(&strategy->rotation, run->episode, &run->settings, result, is_conclusive);
  /* A measurement that was too short for a failover is repeated, in fast time if that is possible. */
  const unsigned repeated =
      run->is_measurement && has_missed(result, "failover") ? kinds_named("partition") : 0;
  turns_record(&strategy->turns, &strategy->pool, run->turns & ~repeated, &run->settings, result);
  rarities_record(&strategy->rarities, run, result);
  round_run_record(strategy, run, result, is_conclusive);
  strategy->pacing.has_waited_in_vain |=
      repeated == 0 && document_integer(json_object_get(result, "evidence"), "awaited_failover_ms", 0) > 0;
  speeds_record(&strategy->speeds, run->episode, &run->settings, result, is_conclusive);
  /* An episode that keeps being inconclusive loses its time: such loads count 2, 8, 32 … times. */
  state->inconclusive_in_row = is_conclusive ? 0 : state->inconclusive_in_row + 1;
  const int doublings = is_conclusive ? 0 : MIN(2 * state->inconclusive_in_row - 1, PENALTY_DOUBLINGS_MAX);
  state->spent_ns += run->settings.time_ns / weight_of(run) << doublings;
  const bool is_doubt = !is_conclusive && episodes[run->episode].faults && !has_missed(result, "fault") &&
                        !has_missed(result, "disk-data");
  /* Rounds have many faults, so the other runs of their episode would hide one that breaks the system. */
  if (episodes[run->episode].rounds != NO_ROUNDS && (is_conclusive || is_doubt))
    pool_count_run(&strategy->pool, result, is_conclusive);
  state->conclusive += is_conclusive;
  state->covered_ns += is_conclusive ? run->settings.time_ns : 0;
  state->doubts += is_doubt;
  /* A turn has its own second try. */
  state->needs_replacement = is_doubt && state->inconclusive_in_row == 1 && run->turns == 0;
  if (exit_code == EXIT_UNKNOWN && !pacing_has_fixed_load(settings) &&
      strategy->time_ns < 4 * strategy_scaled_ns(strategy, LOAD_MS) &&
      (has_missed(result, "operations") || has_missed(result, "writes")))
    strategy->time_ns =
        load_between(strategy->time_ns, 2 * strategy->time_ns, settings->search_ns / RUNS_MIN);
  if (episodes[run->episode].is_of_named && run->turns == 0) {
    const size_t pending = pool_pending_named(&strategy->pool).count;
    strategy->has_given_up_named = pending == strategy->pending_named;
    strategy->pending_named = pending;
  }
  if (!goal || run->settings.cluster.nodes == 1 || repeated != 0)
    return;
  state->is_blind = !state->is_blind && !situations_find(json_object_get(result, "situations"), goal);
  pacing_record(&strategy->pacing, &strategy->episodes[episode_first_of_goal(run->episode)].goal, settings,
                result, goal, run->is_probe);
}

/* A short search must still reach many episodes. In a long one, loads take two thirds of the time. */
void strategy_note_overhead(struct strategy *strategy, int64_t overhead_ns) {
  strategy->overhead_ns = overhead_ns;
  if (pacing_has_fixed_load(strategy->settings))
    return;
  strategy->time_ns = load_between(strategy->time_ns, overhead_ns, usual_load_ns(strategy, RUNS_USUAL / 2));
  strategy->time_ns =
      load_between(strategy->time_ns, 2 * overhead_ns + NS_PER_S, strategy->settings->search_ns / RUNS_USUAL);
}
