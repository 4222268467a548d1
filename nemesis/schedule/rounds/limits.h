/* limits.h: how far rounds may go, given the list of the faults that a system survives.
 *
 * A system that survives only `kill-one` may keep its data in the memory of the other nodes. So the widest
 * fault of a cause limits how many nodes have crashed and not yet caught up, and not only how many are down.
 */
#ifndef ASSAY_NEMESIS_SCHEDULE_ROUNDS_LIMITS_H
#define ASSAY_NEMESIS_SCHEDULE_ROUNDS_LIMITS_H

#include "nemesis/schedule/rounds/round.h"

enum round_hits { HITS_ONE, HITS_PRIMARY, HITS_MINORITY, HITS_MAJORITY, HITS_ALL, HITS_POINT, HITS_COUNT };

struct round_limits {
  unsigned members; /* The nodes that take part; bit 0 is the first node. */
  size_t nodes;     /* Their number */
  unsigned others;  /* The nodes of other roles, if they restart when all members do */
  const struct fault *faults[ROUND_WORDS][HITS_COUNT]; /* For each WHY_ word; NULL if it is not allowed */
  const struct fault *slow_disks, *slow_links;
};

/* Considers the faults of a valid list that suit the cluster and the role, which is as in struct round_plan.
 */
struct round_limits round_limits_of(const char *list, const char *role, const struct facts *facts);

/* Returns the size of a set of nodes. */
static inline size_t round_count(unsigned nodes) {
  return (size_t)__builtin_popcount(nodes);
}

/* Returns how many nodes are out when the largest minority is. One of two nodes counts as a minority. */
size_t round_minority(size_t nodes);

/* Returns how many nodes may be out for this cause at the same time. */
size_t round_limit_of(const struct round_limits *limits, enum round_word cause);

/* Returns true if so many nodes may have lost their memory, and so many of those their unsynced data. */
bool round_limits_allow_crashes(const struct round_limits *limits, size_t crashed, size_t unpowered);

/* Returns why the round is impossible even if all nodes have caught up, or NULL. */
const char *round_obstacle(const struct round_limits *limits, const struct round *round);

/* Returns ERR_BAD_INPUT if the role does not exist, or a round or a setting is impossible. */
int round_plan_check(const struct round_plan *plan, const char *list, const struct facts *facts,
                     struct error *error);

#endif
