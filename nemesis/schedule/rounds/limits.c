#include "nemesis/schedule/rounds/limits.h"
#include "base/containers/words.h"

#include <string.h>
#include <sys/param.h>

static const char *const names[ROUND_WORDS][HITS_COUNT] = {
    [WHY_PARTITION] = {"partition-one", "partition-primary", "partition-halves"},
    [WHY_PAUSE] = {"pause-one", "pause-primary", "pause-minority", "pause-majority", "pause-all"},
    [WHY_KILL] = {"kill-one", "kill-primary", "kill-minority", "kill-majority", "kill-all",
                  "crash-point-kill-one"},
    [WHY_STOP] = {"stop-one", "stop-primary"},
    [WHY_POWER_LOSS] = {"disk-power-loss-one", "disk-power-loss-primary", "disk-power-loss-minority",
                        "disk-power-loss-majority", "disk-power-loss-all", "crash-point-power-one"},
};

static size_t role_of_rounds(const char *role, const struct facts *facts) {
  if (role[0])
    return (size_t)facts_find_role(facts, role);
  for (size_t i = 0; i < facts->roles.count; i++)
    if (facts->roles.serves[i])
      return i;
  return 0;
}

struct allowed {
  const struct fault *faults[FAULTS_MAX];
  size_t count;
};

/* Selects the faults of the words that have this role or none. `role` may be NULL. */
static struct allowed allowed_for(const char *list, const char *role) {
  struct words words = words_of_lists((const char *const[]){list, NULL});
  struct bytes suited = {0};
  struct allowed allowed = {0};
  bytes_append_format(&suited, "none");
  for (size_t i = 0; i < words.count; i++) {
    const char *suffix = strchr(words.items[i], '@');
    if (!suffix || (role && strcmp(suffix + 1, role) == 0))
      bytes_append_format(&suited, ",%s", words.items[i]);
  }
  catalogue_select((const char *)suited.data, allowed.faults, &allowed.count, NULL);
  bytes_free(&suited);
  words_free(&words);
  return allowed;
}

static const struct fault *find_usable(const struct allowed *allowed, const char *name,
                                       const struct facts *facts) {
  for (size_t i = 0; name && i < allowed->count; i++)
    if (strcmp(allowed->faults[i]->description.name, name) == 0 &&
        !fault_unsuitable(allowed->faults[i], facts, NULL))
      return allowed->faults[i];
  return NULL;
}

struct round_limits round_limits_of(const char *list, const char *role, const struct facts *facts) {
  const size_t index = role_of_rounds(role, facts), nodes = facts->initial_members ?: facts->nodes;
  const struct allowed anywhere = allowed_for(list, NULL),
                       in_role =
                           facts->roles.count > 0 ? allowed_for(list, facts->roles.names[index]) : anywhere;
  struct round_limits limits = {.slow_disks = find_usable(&anywhere, ROUND_SLOW_DISKS, facts),
                                .slow_links = find_usable(&anywhere, ROUND_SLOW_LINKS, facts)};
  for (size_t i = 0; i < nodes; i++)
    if (facts->roles.of[i] == index) {
      limits.members |= 1u << i;
      limits.nodes++;
    }
  for (enum round_word cause = 0; cause < ROUND_WORDS; cause++)
    for (enum round_hits hits = 0; hits < HITS_COUNT; hits++)
      limits.faults[cause][hits] = find_usable(&in_role, names[cause][hits], facts);
  if (!role[0] && !strchr(list, '@'))
    limits.others = ((1u << nodes) - 1) & ~limits.members;
  return limits;
}

size_t round_minority(size_t nodes) {
  return nodes == 2 ? 1 : (nodes - 1) / 2;
}

static size_t widest(const struct round_limits *limits, enum round_word cause) {
  const struct fault *const *faults = limits->faults[cause];
  if (faults[HITS_ALL])
    return limits->nodes;
  if (faults[HITS_MAJORITY])
    return limits->nodes / 2 + 1;
  if (faults[HITS_MINORITY])
    return round_minority(limits->nodes);
  return faults[HITS_ONE] ? 1 : 0;
}

/* Nodes leave one by one, so each cause needs its fault on one node. */
size_t round_limit_of(const struct round_limits *limits, enum round_word cause) {
  return limits->faults[cause][HITS_ONE] ? MIN(widest(limits, cause), round_minority(limits->nodes)) : 0;
}

bool round_limits_allow_crashes(const struct round_limits *limits, size_t crashed, size_t unpowered) {
  assert(unpowered <= crashed);
  const size_t losses = unpowered > 0 ? widest(limits, WHY_POWER_LOSS) : 0;
  return unpowered <= losses &&
         crashed <= MAX(MAX(widest(limits, WHY_KILL), widest(limits, WHY_STOP)), losses);
}

static enum round_hits hits_of_bounce(const struct round *round) {
  return round_bounces_all(round) ? HITS_ALL : round_has_crash_point(round) ? HITS_POINT : HITS_ONE;
}

const char *round_obstacle(const struct round_limits *limits, const struct round *round) {
  const enum round_word why = round->of[ROUND_WHY], bounce = round_words[round->of[ROUND_BOUNCE]].cause;
  const size_t out = !round_has_leaver(round)              ? 0
                     : round->of[ROUND_WIDTH] == WIDTH_ONE ? 1
                                                           : round_minority(limits->nodes);
  if (round->of[ROUND_OUT] != OUT_NONE && limits->nodes == 1)
    return "needs a second node; a single one can only restart, as in none:+kill";
  if (out > 0 && round_limit_of(limits, why) < out)
    return "takes nodes out in a way that the faults do not allow";
  if (bounce != NO_WORD && !limits->faults[bounce][hits_of_bounce(round)])
    return "has a restart that the faults do not allow";
  /* A node that is paused or down does not restart with the others, which then need the fault on one node. */
  if (round_bounces_all(round) && out > 0 && why != WHY_PARTITION && !limits->faults[bounce][HITS_ONE])
    return "restarts only some nodes, which the faults do not allow";
  const size_t bounced = bounce == NO_WORD ? 0 : round_bounces_all(round) ? limits->nodes - out : 1;
  const size_t crashed = (round_cause_crashes(why) ? out : 0) + bounced;
  const size_t unpowered = (why == WHY_POWER_LOSS ? out : 0) + (bounce == WHY_POWER_LOSS ? bounced : 0);
  if (!round_limits_allow_crashes(limits, crashed, unpowered))
    return "crashes more nodes at once than the faults allow";
  return NULL;
}

int round_plan_check(const struct round_plan *plan, const char *list, const struct facts *facts,
                     struct error *error) {
  if (plan->role[0] && facts_find_role(facts, plan->role) < 0)
    return error_set(error, ERR_BAD_INPUT, "--rounds: the description has no role '%s'", shown(plan->role));
  const struct round_limits limits = round_limits_of(list, plan->role, facts);
  if ((plan->disk_delay_ns > 0 && !limits.slow_disks) || (plan->link_delay_ns > 0 && !limits.slow_links))
    return error_set(error, ERR_BAD_INPUT,
                     "--rounds: slow-disks needs the fault " ROUND_SLOW_DISKS
                     ", and slow-links needs " ROUND_SLOW_LINKS
                     " and two nodes; see --nemesis, or `faults` in the description");
  for (size_t i = 0; i < plan->count; i++) {
    const char *obstacle = round_obstacle(&limits, &plan->rounds[i]);
    if (!obstacle)
      continue;
    struct bytes text = {0};
    round_append(&plan->rounds[i], &text);
    if (strstr(obstacle, "faults"))
      error_set(error, ERR_BAD_INPUT,
                "--rounds: '%s' %s (%s); change --nemesis, or `faults` in the description",
                (const char *)text.data, obstacle, shortened(shown(list), 200));
    else
      error_set(error, ERR_BAD_INPUT, "--rounds: '%s' %s", (const char *)text.data, obstacle);
    bytes_free(&text);
    return ERR_BAD_INPUT;
  }
  return 0;
}
