/* cuts.h: the configurations and moves of the search for a FIFO queue's pairs (alignment.c).
 *
 * The k-th put of a linearization belongs to the k-th take that removes a value. So a linearization can be
 * built pair by pair, without the contents of the queue (Lee and Mathur, "Fixed parameter tractable
 * linearizability monitoring", PLDI 2026). A cut is the set of calls that are placed so far.
 *
 *      puts    1  2 │ 1  3        The puts lag behind the takes by the length of the queue. Each side has a
 *      takes      1  2 │ 1  3     horizon: the last moment of its most urgent call that is not placed.
 *
 * A cut has all calls that end before the horizon of their side, and some that span it. With k clients there
 * are thus O(4^k n) cuts if all outcomes are known. docs/internals/checker-objects.md justifies the moves. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_CUTS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_CUTS_H

#include "checker/common/groups.h"
#include "checker/objects/collections/pairs.h"

enum side { SIDE_PUTS, SIDE_TAKES, SIDES };

struct cut {
  uint32_t horizons[SIDES]; /* moments.end if all calls of the side are placed */
  uint32_t now;             /* The latest first moment of a placed take */
  uint32_t blinds, spares;  /* Numbers of placed takes and puts of unknown outcome */
  uint32_t early_count;
  /* The placed calls that span their horizon. The last placed call of a drain stands for its others. */
  const uint32_t *early;
  const uint32_t *used; /* Number of placed spares for each counted value */
};

/* Stands for a spare: a put of unknown outcome with the value of the take. */
#define SPARE_PUT (NO_CALL - 1)

/* Places a put and the take that removes its value. `put` is NO_CALL if the take finds the queue empty. */
struct cut_move {
  uint32_t put, take;
};

/* The links of a call with a known outcome. A run is a single call, or the calls of one drain. */
struct call_links {
  uint32_t head, tail;   /* The first and the last call of its run */
  uint32_t next_horizon; /* The next moment at which a call of its side ends, or moments.end */
  /* For a head: the previous head of its side, and the nearest earlier one whose run ends later; or NO_CALL
   */
  uint32_t previous, outlasting;
};

struct cuts {
  const struct pairs *pairs;
  struct call_links *links;
  uint32_t *latest[SIDES]; /* Indexed by moment: the last head that has begun, or NO_CALL */
  uint32_t first_horizons[SIDES];
  uint32_t *blinds, blind_count; /* In invocation order; a drain of unknown outcome fills the rest */
  uint32_t *spares, spare_count; /* In invocation order, without those whose value no take returns */
  struct groups spares_by_value;
  /* Indexed by value: its index in the `used` of a cut, or NONE. The spares of the other values are limited
   * only in total, which allows more than the queue does. */
  uint32_t *counters, counter_count;
  /* Buffers for the results of the functions below, and for the calls that may be placed next */
  struct cut_move *moves;
  uint32_t *early, *used, *ready[SIDES];
  bool *is_early;
};

/* Indexes calls that have their initial roles. A PAIR_DRAIN must not complete. The caller frees `memory` and
 * `spares_by_value`. */
struct cuts cuts_make(struct region *memory, const struct pairs *pairs);

/* Stores moves in cuts->moves, and returns their number. If the cut can be completed to a linearization, one
 * of these moves keeps that possible. */
uint32_t cuts_list_moves(struct cuts *cuts, const struct cut *cut);

/* Returns the cut after a move. Its `early` is valid until the next call, and so is its `used` unless that is
 * the one of `cut`. */
struct cut cuts_move(struct cuts *cuts, const struct cut *cut, struct cut_move move);

/* Returns the spare of a value that follows `used` others, or NO_CALL if it cannot be placed in this cut. */
uint32_t cuts_find_spare(const struct cuts *cuts, const struct cut *cut, uint32_t value, uint32_t used);

#endif
