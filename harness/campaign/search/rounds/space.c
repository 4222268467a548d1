#include "harness/campaign/search/rounds/space.h"

enum round_setting round_setting_of_size(size_t nodes) {
  return nodes == 1 ? SETTING_ONE_NODE : round_minority(nodes) == 1 ? SETTING_FEW_NODES : SETTING_MANY_NODES;
}

static bool has_useful_end(const struct round_space *space, const struct round *round) {
  const bool has_absence = round->of[ROUND_OUT] != OUT_NONE;
  switch (round->of[ROUND_END]) {
  case END_NOW:
    return round_has_leaver(round) || round->of[ROUND_BOUNCE] != BOUNCE_NONE;
  case END_ELECTED:
    return space->has_primary && space->limits.nodes > 1 &&
           (round->of[ROUND_OUT] == OUT_LEADER || round_bounces_all(round));
  case END_SNAPSHOT:
    return has_absence && space->has_quick_snapshots && round_space_is(space, SETTING_HIGH_LOAD);
  default:
    return true;
  }
}

/* With a single node, the fault on one node is the same as that on all. */
static bool is_duplicate_bounce(const struct round_space *space, const struct round *round) {
  const enum round_word bounce = round->of[ROUND_BOUNCE];
  return space->limits.nodes == 1 && (bounce == BOUNCE_KILL || bounce == BOUNCE_POWER_LOSS) &&
         space->limits.faults[round_words[bounce].cause][HITS_ALL];
}

static bool can_take_out(const struct round_space *space) {
  bool can = false;
  for (enum round_word cause = WHY_PARTITION; cause <= WHY_POWER_LOSS; cause++)
    can |= round_limit_of(&space->limits, cause) > 0;
  return can;
}

bool round_space_has(const struct round_space *space, const struct round *round) {
  const enum round_word out = round->of[ROUND_OUT];
  if (out == OUT_SAME && !can_take_out(space))
    return false;
  if ((out == OUT_LEADER || out == OUT_FOLLOWER) && !space->has_primary)
    return false;
  if (round_has_leaver(round) && round->of[ROUND_WIDTH] != WIDTH_ONE &&
      !round_space_is(space, SETTING_MANY_NODES))
    return false;
  return has_useful_end(space, round) && !is_duplicate_bounce(space, round) &&
         !round_obstacle(&space->limits, round);
}

static size_t count_out(const struct round_space *space, const struct round *round) {
  if (!round_has_leaver(round))
    return 0;
  return round->of[ROUND_WIDTH] == WIDTH_ONE ? 1 : round_minority(space->limits.nodes);
}

bool round_space_may_follow(const struct round_space *space, const struct round *before,
                            const struct round *round) {
  const bool keeps = round->of[ROUND_OUT] == OUT_SAME || round->of[ROUND_WIDTH] == WIDTH_OVERLAP;
  if (keeps && before->of[ROUND_OUT] == OUT_NONE)
    return false;
  /* A node that is down cannot catch up before the change, so the player would have to insert a rest. */
  const enum round_word causes[] = {before->of[ROUND_WHY], round->of[ROUND_WHY],
                                    round_words[round->of[ROUND_BOUNCE]].cause};
  const size_t counts[] = {count_out(space, before), count_out(space, round), 1};
  size_t crashed = 0, unpowered = 0;
  for (size_t i = 0; i < ARRAY_SIZE(causes); i++) {
    crashed += round_cause_crashes(causes[i]) ? counts[i] : 0;
    unpowered += causes[i] == WHY_POWER_LOSS ? counts[i] : 0;
  }
  const size_t nodes = space->limits.nodes;
  return round_limits_allow_crashes(&space->limits, crashed < nodes ? crashed : nodes,
                                    unpowered < nodes ? unpowered : nodes);
}

bool round_space_next(const struct round_space *space, size_t *cursor, struct round *round) {
  static const enum round_word firsts[ROUND_PARAMETERS + 1] = {OUT_NONE,    WHY_PARTITION, WIDTH_ONE,
                                                               BOUNCE_NONE, END_WRITES,    ROUND_WORDS};
  while (true) {
    size_t rest = (*cursor)++;
    *round = (struct round){0};
    for (enum round_parameter i = 0; i < ROUND_PARAMETERS; i++) {
      const size_t count = firsts[i + 1] - firsts[i];
      round->of[i] = (enum round_word)(firsts[i] + rest % count);
      rest /= count;
    }
    if (rest > 0)
      return false;
    if (!round_has_leaver(round)) {
      if (round->of[ROUND_WHY] != WHY_PARTITION || round->of[ROUND_WIDTH] != WIDTH_ONE)
        continue;
      round->of[ROUND_WHY] = round->of[ROUND_WIDTH] = NO_WORD;
    }
    if (round_space_has(space, round))
      return true;
  }
}
