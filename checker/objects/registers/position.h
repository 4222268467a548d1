/* position.h: where the search for an order of accesses stands, the moves that lead on, and the way back.
 *
 * An order is a row of blocks: a write, then the cas, appends and reads that build on it. The search walks
 * from completion to completion, and moves only when the access that is due has no place yet. Its block then
 * is the last one, or begins now, or is inserted whole into the gap before the last one:
 *
 *                                gap             now
 *      … write 1  read 1          ▼  write 2      ▼        read 3 is due
 *                          write 3  read 3                 inserted: the value stays 2
 *                                           write 3  read 3      appended
 *
 * So no write is placed ahead of need: whichever could have stood before the last block still can. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_POSITION_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_POSITION_H

#include "checker/objects/registers/graph.h"

enum move_kind {
  MOVE_STEP,   /* a cas or an append continues the block */
  MOVE_BEGIN,  /* a write begins a block at the end of the order */
  MOVE_INSERT, /* or in the gap */
  MOVE_RETURN, /* the inserted block ends */
};

struct move {
  enum move_kind kind;
  uint32_t action, to;
  uint32_t access; /* NONE: one of unknown outcome */
  uint64_t rank;   /* the lowest is tried first */
};

enum block_phase {
  BLOCK_ANY,      /* any move may come next */
  BLOCK_BEGUN,    /* only steps: the last block was begun for the access that is due */
  BLOCK_INSERTED, /* only steps, and the return once that access has its place */
};

/* What a move changes, beside the lists. */
struct progress {
  uint32_t due;         /* the next completion, in `due` */
  uint32_t placed;      /* so many accesses */
  uint32_t value, kept; /* at the end of the block that is being built; while inserting, of the last one */
  uint32_t gap;         /* the event at which the last block began; 0: it has always been there */
  enum block_phase phase;
  bool is_idle;       /* the last move used an unknown outcome, and no answer has seen that yet */
  struct hash set;    /* of the definite accesses that are placed */
  struct hash recent; /* of the steps of unknown outcome since the gap, with their events */
};

/* A doubly linked list of definite accesses that have no place; heads stand behind the accesses. */
struct access_link {
  uint32_t next, previous;
};

/* Something failed because so many unknown outcomes of an action were used up, or more. */
struct shortage {
  uint32_t action, used;
};

struct position {
  const struct accesses *accesses;
  struct value_graph graph;
  uint32_t *due; /* the definite accesses, by completion */
  uint32_t due_count;
  struct access_link *waiting;   /* one list, by invocation */
  struct access_link *by_action; /* a list for each action, by invocation */
  struct access_link *seers;     /* a list for each value of those that saw it, by completion */
  bool *is_placed;               /* by definite access */
  uint32_t *used;                /* by action: how many of its unknown outcomes are placed */
  uint32_t *uses;                /* as graph.unknown: the events at which they are, ascending */
  struct placed_access *placed;
  struct progress now;
  /* What was asked for and used up. Those from `first_shortage` on name each action once. */
  struct shortage *shortages;
  uint32_t first_shortage, shortage_count, shortage_capacity;
};

/* At the first completion that needs a move. It lives in `memory` until position_free(). */
void position_make(struct position *position, const struct accesses *accesses, struct region *memory);
void position_free(struct position *position);

static inline bool position_is_final(const struct position *position) {
  return position->now.due == position->due_count;
}

static inline const struct access *position_due(const struct position *position) {
  return &position->accesses->all[position->due[position->now.due]];
}

/* The event before which an access must have been invoked to continue the block. */
static inline uint32_t position_horizon(const struct position *position) {
  return position->now.phase == BLOCK_INSERTED ? position->now.gap : position_due(position)->complete;
}

/* The gap, or 0 when nothing that is still to be placed fits there. */
uint32_t position_gap(const struct position *position);
/* Equal for positions that differ only in their gaps and in how many unknown outcomes they have used. */
struct hash position_hash(const struct position *position);

/* Of the action's definite accesses that have no place, and were invoked from the event `since` to before
 * `until`: the one that is due first, or NONE. */
uint32_t position_pick(const struct position *position, uint32_t action, uint32_t since, uint32_t until);
/* Whether one more unknown outcome of the action can take effect at the event. Notes a shortage if not. */
bool position_has_unknown(struct position *position, uint32_t action, uint32_t event);
/* The same, or a definite one. */
bool position_has_any(struct position *position, uint32_t action, uint32_t event);
void position_note_shortage(struct position *position, struct shortage shortage);
/* The first completion of an access without a place that saw the value and was invoked from the event `since`
 * on; NO_EVENT. */
uint32_t position_next_seen(const struct position *position, uint32_t value, uint32_t since);
/* The completion of the next access that saw the value, if nobody is left to write it by then; NO_EVENT. */
uint32_t position_find_starved(struct position *position, uint32_t value);

/* Makes the move, and places all reads and refusals that fit, up to the next completion that needs one. */
void position_move(struct position *position, const struct move *move);
/* Back to what `now` was before one or more moves. */
void position_go_back(struct position *position, const struct progress *progress);
/* Of a final position. */
struct access_order position_order(struct position *position);

#endif
