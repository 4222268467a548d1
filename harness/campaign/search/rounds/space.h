/* space.h: the rounds that a search may plan for one kind of run. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_SPACE_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_SPACE_H

#include "nemesis/schedule/rounds/limits.h"

/* What is the same in all rounds of a run. A run has one size, one load and one background. */
enum round_setting {
  SETTING_ONE_NODE,
  SETTING_FEW_NODES,
  SETTING_MANY_NODES, /* Five or more, of which two can be out */
  SETTING_LOW_LOAD,
  SETTING_HIGH_LOAD,
  SETTING_NOTHING_SLOW,
  SETTING_SLOW_DISKS,
  SETTING_SLOW_LINKS,
  ROUND_SETTINGS
};

struct round_space {
  struct round_limits limits;
  unsigned settings; /* A bit for each enum round_setting of the run */
  bool has_primary;
  bool
      has_quick_snapshots; /* An absent node has needed one so soon that an ordinary round can wait for it. */
};

static inline bool round_space_is(const struct round_space *space, enum round_setting setting) {
  return space->settings >> setting & 1;
}

enum round_setting round_setting_of_size(size_t nodes);

/* Returns true if the round is allowed, and differs from the others of the space. */
bool round_space_has(const struct round_space *space, const struct round *round);

/* Returns true if the round can come directly after the other. That depends only on who is out in `before`,
 * and why. */
bool round_space_may_follow(const struct round_space *space, const struct round *before,
                            const struct round *round);

/* Steps through all rounds of the space, beginning with a `cursor` of 0. Returns false after the last. */
bool round_space_next(const struct round_space *space, size_t *cursor, struct round *round);

#endif
