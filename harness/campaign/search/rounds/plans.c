#include "harness/campaign/search/rounds/plans.h"

#include <stdlib.h>
#include <sys/param.h>

#define CANDIDATES_MIN 1
#define CANDIDATES_MAX 200
#define ROUNDS_PER_CANDIDATE 50 /* One more is compared after so many rounds. */
#define WEIGHTED_CANDIDATES 4   /* Further ones have all words equally often. */
#define DRAWS_MAX 1000
#define PAIR_WORTH 1000 /* More than the triples of a round */
#define UNCOVERED_WORTH 20

/* Most bugs need writes in each majority. One that lacks the node with all data depends on the others' logs,
 * and a power loss takes the most from those. A node that stays out misses whole terms. */
/* clang-format off */
static const uint64_t weights[ROUND_WORDS] = {
    [OUT_NONE] = 2, [OUT_SAME] = 6, [OUT_AHEAD] = 10, [OUT_LEADER] = 4, [OUT_FOLLOWER] = 2, [OUT_RETURNED] = 3,
    [WHY_PARTITION] = 5, [WHY_PAUSE] = 3, [WHY_KILL] = 4, [WHY_STOP] = 1, [WHY_POWER_LOSS] = 1,
    [WIDTH_ONE] = 1, [WIDTH_MOST] = 3, [WIDTH_OVERLAP] = 5,
    [BOUNCE_NONE] = 20, [BOUNCE_KILL] = 5, [BOUNCE_STOP] = 1, [BOUNCE_POWER_LOSS] = 14, [BOUNCE_KILL_ALL] = 1,
    [BOUNCE_POWER_LOSS_ALL] = 1, [BOUNCE_KILL_POINT] = 1, [BOUNCE_POWER_POINT] = 1,
    [END_WRITES] = 14, [END_NOW] = 1, [END_ELECTED] = 2, [END_CAUGHT_UP] = 3, [END_SNAPSHOT] = 3,
};
/* clang-format on */

static bool has_fault(const struct round *round) {
  return round_has_leaver(round) || round->of[ROUND_BOUNCE] != BOUNCE_NONE;
}

/* Returns false if the space has no round that can be the first of a plan. */
static bool find_opening(const struct round_space *space, struct round *round) {
  const struct round rest = round_of_rest();
  for (size_t cursor = 0; round_space_next(space, &cursor, round);)
    if (has_fault(round) && round_space_may_follow(space, &rest, round))
      return true;
  return false;
}

bool round_space_has_faults(const struct round_space *space) {
  return find_opening(space, &(struct round){0});
}

static struct round draw_words(const struct round_space *space, bool is_weighted, struct random *random) {
  struct round round = {0};
  uint64_t sums[ROUND_PARAMETERS] = {0};
  for (enum round_word word = 0; word < ROUND_WORDS; word++) {
    const enum round_parameter parameter = round_words[word].parameter;
    const uint64_t weight = is_weighted ? weights[word] : 1;
    sums[parameter] += weight;
    if (random_below(random, sums[parameter]) < weight)
      round.of[parameter] = word;
  }
  if (!round_space_is(space, SETTING_MANY_NODES))
    round.of[ROUND_WIDTH] = WIDTH_ONE;
  if (!round_has_leaver(&round))
    round.of[ROUND_WHY] = round.of[ROUND_WIDTH] = NO_WORD;
  return round;
}

/* A round without a fault is likely only if it lets absent nodes return. A rest can follow anything. */
static struct round draw_candidate(const struct round_space *space, const struct round *before,
                                   bool is_weighted, struct random *random) {
  struct round round = round_of_rest();
  for (int i = 0; i < DRAWS_MAX; i++) {
    const struct round drawn = draw_words(space, is_weighted, random);
    const bool is_idle = is_weighted && !has_fault(&drawn) &&
                         (drawn.of[ROUND_OUT] == OUT_SAME || before->of[ROUND_OUT] == OUT_NONE);
    if (!is_idle && round_space_has(space, &drawn) && round_space_may_follow(space, before, &drawn))
      return drawn;
  }
  if (!has_fault(before))
    find_opening(space, &round);
  return round;
}

void round_plan_extend(struct round_plan *plan, size_t count, const struct round_space *space,
                       const struct round_coverage *coverage, struct random *random) {
  assert(count <= ROUNDS_MAX && round_space_has_faults(space));
  const int64_t candidates = MIN(CANDIDATES_MIN + coverage->played / ROUNDS_PER_CANDIDATE, CANDIDATES_MAX);
  const struct round rest = round_of_rest();
  struct combinations *tried = xmalloc(sizeof *tried);
  *tried = coverage->tried;
  for (; plan->count < count; plan->count++) {
    const struct round *before = plan->count > 0 ? &plan->rounds[plan->count - 1] : NULL;
    uint64_t best_values = 0;
    int best_worth = -1;
    for (int64_t i = 0; i < candidates; i++) {
      const struct round round = draw_candidate(space, before ?: &rest, i < WEIGHTED_CANDIDATES, random);
      const uint64_t values = round_values(space->settings, before, &round);
      const int worth = PAIR_WORTH * pairs_count_new(&tried->pairs, values) +
                        UNCOVERED_WORTH * pairs_count_new(&coverage->covered.pairs, values) +
                        combinations_count_new_triples(tried, values);
      if (worth <= best_worth || (!before && !has_fault(&round)))
        continue;
      plan->rounds[plan->count] = round;
      best_values = values;
      best_worth = worth;
    }
    assert(best_worth >= 0);
    combinations_add(tried, best_values);
  }
  free(tried);
}
