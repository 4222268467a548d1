/* standing.h: chooses the next change of members for a system that cannot report them. Assay knows
 * only how its commands ended, and one that failed may still have had its effect. Does no I/O.
 *
 *   IN ──▶ LEAVING ──removed──▶ OUT ──stopped, removed again──▶ GONE
 *    ▲                                                           │ emptied and started
 *    └──responds── ARRIVING ◀──added── JOINING ◀─────────────────┘
 *
 * Invariants:
 *
 *   - A node loses its data only after its removal has succeeded.
 *   - A node that may be a member runs, unless a fault has killed it.
 *   - At most one node is LEAVING, JOINING or ARRIVING.
 *   - A change is requested only while the other members that run are a majority, both before and after it.
 */
#ifndef ASSAY_NEMESIS_ADMIN_STANDING_H
#define ASSAY_NEMESIS_ADMIN_STANDING_H

#include "nemesis/inject/roster.h"

enum standing {
  STANDING_IN,
  STANDING_LEAVING,
  STANDING_OUT,
  STANDING_GONE,
  STANDING_JOINING,
  STANDING_ARRIVING
};

struct standings {
  enum standing of[CLUSTER_NODES_MAX];
  enum standing before;               /* That of the changing node before its last command */
  int failures;                       /* Commands that have failed in a row */
  bool is_doubted[CLUSTER_NODES_MAX]; /* A command had an unknown outcome, so it could still take effect. */
};

static inline bool standing_is_member(enum standing standing) {
  return standing == STANDING_IN || standing == STANDING_LEAVING || standing == STANDING_ARRIVING;
}

/* Only the first `voters` nodes and the spare one count towards a majority. For ROSTER_START of a node that
 * is GONE, the caller empties it and makes it JOINING. The caller also makes an ARRIVING node IN. */
struct roster_step standings_next(const struct standings *standings, const struct roster *roster,
                                  const struct roster_nodes *nodes, size_t voters);

/* Call these around the command for ROSTER_ADD or ROSTER_REMOVE. Its `status` is ERR_UNAVAILABLE if it
 * certainly had no effect. */
void standings_begin(struct standings *standings, struct roster_step step);
void standings_end(struct standings *standings, struct roster_step step, int status);

/* Makes each doubted node repeat its last command. Call it in the desired state. Returns false if there is
 * none. */
bool standings_resolve_doubts(struct standings *standings);

#endif
