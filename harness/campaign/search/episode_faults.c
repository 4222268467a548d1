#include "harness/campaign/search/episode_faults.h"

#include "harness/judge/kinds.h"

bool episode_suits_one_node(const struct pool_fault *entry) {
  return pool_is_usable(entry) && (entry->fault->aim == aim_at_all || entry->fault->kind == FAULT_UPGRADE);
}

bool episode_find_faults(const struct strategy *strategy, const struct episode *episode, enum variation size,
                         struct episode_faults *found) {
  bool (*const test)(const struct pool_fault *) =
      size == VARIATION_ONE_NODE ? episode_suits_one_node : pool_is_usable;
  const struct fault_pool *pool = &strategy->pool;
  const struct pool_subset partner = pool_select(pool, episode->partner ?: "none", test);
  found->faults = pool_select(pool, episode->faults, test);
  found->strikes = pool_select(pool, episode->strikes ?: "none", test);
  for (size_t i = 0; i < pool->count && !episode->faults; i++)
    if (fault_is_crash_point(pool->faults[i].fault))
      pool_subset_remove(&found->faults, i);
  if (!episode->faults)
    return found->faults.count > 0 || pool_select(pool, NULL, pool_is_allowed).count == 0;
  if (found->faults.count == 0)
    found->faults = pool_select(pool, episode->substitutes, test);
  if (episode->is_of_named && size != VARIATION_ONE_NODE && !strategy->has_given_up_named)
    found->faults = pool_pending_named(pool);
  if (episode->is_of_named && size != VARIATION_ONE_NODE && found->faults.count == 0)
    found->faults = turns_neglected_name(&strategy->turns, pool, strategy->time_ns / 2);
  if (episode->rounds == LONG_ROUND &&
      (strategy->settings->cluster.nodes == 1 || !round_runs_are_allowed(strategy)))
    return false;
  if (found->faults.count == 0 || (episode->partner && partner.count == 0) ||
      (episode->premise && pool_select(pool, episode->premise, test).count == 0) ||
      (episode->strikes && (found->strikes.count == 0 || strategy->settings->paces.count > 0)))
    return false;
  for (size_t i = 0; i < pool->count; i++)
    found->faults.has[i] |= partner.has[i];
  found->faults.count += partner.count;
  return true;
}

static struct pool_subset faults_of_kind(const struct strategy *strategy, struct pool_subset faults,
                                         unsigned kind) {
  const struct pool_subset own = turns_faults(&strategy->pool, kind);
  for (size_t i = 0; i < strategy->pool.count; i++)
    if (!own.has[i])
      pool_subset_remove(&faults, i);
  return faults;
}

size_t episode_of_turn(const struct strategy *strategy, unsigned kinds) {
  size_t named = 0;
  for (size_t i = 0; i < STRATEGY_EPISODES; i++) {
    struct episode_faults found;
    if (episodes[i].is_of_named)
      named = i;
    if (episodes[i].is_turn && __builtin_popcount(kinds) == 1 &&
        episode_find_faults(strategy, &episodes[i], VARIATION_NONE, &found) &&
        faults_of_kind(strategy, found.faults, kinds).count > 0)
      return i;
  }
  return named;
}

/* Returns the faults from which the turn of a kind chooses: those of its episode, or else those that the user
 * has named, or else any. A crash point needs settings of its own, so it is the last resort. */
static struct pool_subset candidates_of_turn(const struct strategy *strategy, unsigned kind) {
  const struct fault_pool *pool = &strategy->pool;
  const struct episode *episode = &episodes[episode_of_turn(strategy, kind)];
  struct episode_faults found;
  if (episode->is_turn && episode_find_faults(strategy, episode, VARIATION_NONE, &found))
    return faults_of_kind(strategy, found.faults, kind);
  struct pool_subset faults = faults_of_kind(strategy, pool_pending_named(pool), kind);
  if (faults.count > 0)
    return faults;
  faults = turns_faults(pool, kind);
  for (size_t i = 0; i < pool->count; i++)
    if (fault_is_crash_point(pool->faults[i].fault))
      pool_subset_remove(&faults, i);
  return faults.count > 0 ? faults : turns_faults(pool, kind);
}

/* The run goes on until each fault of its list has taken effect, so it gets one for each kind. A fault on all
 * nodes cannot miss the one that keeps the data. */
struct pool_subset episode_faults_of_turns(const struct strategy *strategy, struct random *random,
                                           unsigned kinds) {
  struct pool_subset chosen = {0};
  for (size_t bit = 0; bit < KINDS_MAX; bit++) {
    if (!(kinds >> bit & 1))
      continue;
    const struct pool_subset candidates = candidates_of_turn(strategy, 1u << bit);
    size_t best = 0, seen = 0;
    bool hits_all = false;
    for (size_t i = 0; i < strategy->pool.count && !hits_all; i++) {
      hits_all = candidates.has[i] && strategy->pool.faults[i].fault->aim == aim_at_all;
      if (hits_all || (candidates.has[i] && random_below(random, ++seen) == 0))
        best = i;
    }
    assert(candidates.has[best]);
    chosen.has[best] = true;
    chosen.count++;
  }
  return chosen;
}
