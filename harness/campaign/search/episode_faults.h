/* episode_faults.h: selects the faults of an episode or a turn from those that a search may inject. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODE_FAULTS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODE_FAULTS_H

#include "harness/campaign/search/strategy.h"

struct episode_faults {
  struct pool_subset faults, strikes;
};

/* A system may rely on a node that stays up. If it is reduced to one node, it therefore gets only the faults
 * that are allowed to hit all nodes. */
bool episode_suits_one_node(const struct pool_fault *entry);

/* Returns false if the episode is impossible. */
bool episode_find_faults(const struct strategy *strategy, const struct episode *episode, enum variation size,
                         struct episode_faults *found);

/* Returns the episode that is made for the turn of one kind, or else that of the named faults. */
size_t episode_of_turn(const struct strategy *strategy, unsigned kinds);

/* Returns one fault for each of the kinds. */
struct pool_subset episode_faults_of_turns(const struct strategy *strategy, struct random *random,
                                           unsigned kinds);

#endif
