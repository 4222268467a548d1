/* draft.h: each step has a time; the touches of each cell stand in a list by time, with what they found.
 *
 *   /a/f   nothing ─ create ─ stat ─ list ─ rename ─ list (mistaken) ─ create
 *   /b/g   nothing ─ stat ───────────────── rename ─ set ─ stat
 *
 * When a step moves, only what comes behind its touches is computed again, as far as anything changes. That
 * takes less than a microsecond, and can be taken back. */
#ifndef ASSAY_CHECKER_LOCAL_DRAFT_H
#define ASSAY_CHECKER_LOCAL_DRAFT_H

#include "checker/common/groups.h"
#include "checker/local/compile.h"

/* The time of a step that does not take place. Others are not negative (lookup.h). */
#define NEVER (-1.0)

/* How a touch was before a move. */
struct touch_before {
  uint32_t touch;
  uint32_t previous; /* NONE: it has not moved, but was computed again */
  union {
    double time;
    struct {
      struct cell_content left;
      uint16_t mistake;
    };
  };
};

struct draft {
  struct all_touches all;
  struct groups anchors; /* by cell: touches that never leave its list, in their first order */
  uint64_t *mistaken;    /* a bit for each touch whose test fails, as it was kept last */
  uint32_t mistaken_count;
  uint32_t right; /* no touch before this one is mistaken */
  uint64_t work;  /* touches that were moved, passed or computed */
  /* Since draft_keep(): */
  int64_t change; /* of the sum of all mistakes times their weights */
  struct touch_before *log;
  uint32_t log_count, log_capacity;
  /* While a step moves: touches that must be computed again. */
  uint32_t *stale, stale_count, stale_capacity;
};

/* Takes over `touches`. `times` are by step; those that are not NEVER never become so. */
void draft_make(struct draft *draft, const struct all_touches *touches, const double *times,
                uint32_t step_count);
void draft_free(struct draft *draft);

/* The steps that have a time, by it: `*count` of them. To be freed. */
uint32_t *steps_by_time(const double *times, uint32_t step_count, uint32_t *count);

static inline double draft_time(const struct draft *draft, uint32_t step) {
  return draft->all.touches[draft->all.first[step]].time;
}

/* Whether it is no touch of a step, but stands before or behind all of a cell. */
static inline bool draft_is_end(const struct draft *draft, uint32_t touch) {
  return touch <= draft->all.cell_count;
}

/* To a time, or to NEVER. False when it is plain before the end that `change` will be more than `change_max`:
 * then the move is half done, and must be taken back. */
bool draft_move(struct draft *draft, uint32_t step, double time, int64_t change_max);
void draft_keep(struct draft *draft);
/* Moves a step whatever that spoils, and keeps it. */
void draft_put(struct draft *draft, uint32_t step, double time);
/* All moves since the log had so many entries. */
void draft_take_back(struct draft *draft, uint32_t log_count);

/* Of a step whose answer has several readings, with nothing in the log: draws one, and lets it count if it
 * fits much better than that which did. True when it does. */
bool draft_read_anew(struct draft *draft, uint32_t step, struct random *random);

/* The first mistaken touch from `touch` on; NONE when there is none before `end`. */
uint32_t draft_next_mistaken(const struct draft *draft, uint32_t touch, uint32_t end);

#endif
