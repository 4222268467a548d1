/* groups.h: the leaders of a system with shards (docs/reference/shards.md). A group is a set of replicas with
 * one leader at a time. Leaders of different groups neither compete nor replace each other. */
#ifndef ASSAY_HARNESS_STORE_TIMELINE_GROUPS_H
#define ASSAY_HARNESS_STORE_TIMELINE_GROUPS_H

#include "harness/store/timeline/timeline.h"

#define HOW_TO_NAME_GROUPS                                                                                   \
  "answer `primary` with the groups that a node leads, as in [\"shard-1\"] (docs/reference/shards.md)"

/* Sets `has_unnamed_groups`. If there are groups, derives `primaries` and `elections` from the leaderships.
 */
void groups_derive(struct timeline *timeline);

/* Returns the leaders of all named groups at a time. Bit N stands for node N. */
unsigned groups_leaders_at(const struct timeline *timeline, int64_t at_ns);

/* Returns true if two nodes ever claimed the group at once. */
bool groups_is_contested(const struct timeline *timeline, const char *group);

/* Finds the first two nodes that led one group in one term. Returns false if there are none. */
bool groups_find_shared_term(const struct timeline *timeline, const struct timeline_leadership *pair[2]);

#endif
