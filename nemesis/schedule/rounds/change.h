/* change.h: chooses the nodes for a change of round, and schedules its faults and heals. */
#ifndef ASSAY_NEMESIS_SCHEDULE_ROUNDS_CHANGE_H
#define ASSAY_NEMESIS_SCHEDULE_ROUNDS_CHANGE_H

#include "nemesis/schedule/rounds/player.h"

struct round_change {
  struct round round; /* Its words are replaced where the cluster's state does not allow them. */
  unsigned leaving, staying, bounced;
  unsigned crashed, unpowered; /* Those of the player, after the change */
};

struct round_change round_change_choose(struct round_player *player, const struct round *round,
                                        const struct facts *facts);

/* Makes everything due, in its order, as the player's current round. */
void round_change_schedule(struct round_player *player, const struct round_change *change,
                           struct schedule *schedule, const struct facts *facts, int64_t now_ns);

/* Adds the slow disks and links, which last until the end. */
void round_change_schedule_background(struct round_player *player, struct schedule *schedule, int64_t now_ns);

#endif
