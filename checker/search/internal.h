/* internal.h: what the files of the search share. search.c lets the passes take turns, walk.c walks the
 * events, choices.c says what may be placed at one of them. */
#ifndef ASSAY_CHECKER_SEARCH_INTERNAL_H
#define ASSAY_CHECKER_SEARCH_INTERNAL_H

#include "checker/search/memo.h"
#include "checker/search/search.h"

enum trail_kind {
  TRAIL_INVOKED,
  TRAIL_PLACED,
  TRAIL_GIVEN_UP, /* a step of unknown outcome that is not reckoned with any more */
};

/* What happened since the start, so that it can be taken back, and is the linearization in the end. */
struct trail_entry {
  enum trail_kind kind;
  uint32_t step;
  uint32_t event;
  uint32_t tree_mark;
};

/* One choice: what may be tried, what was. */
struct search_frame {
  uint32_t event;
  uint32_t trail_mark;
  uint32_t first, count, next; /* candidates */
  uint32_t leaves;             /* which of them means to give its step up; NONE: none does */
  struct memo_reason reason;   /* of the stubborn set, and of the candidates that failed */
};

/* Pending steps that are not placed yet. Those of unknown outcome whose effect nobody saw are never due. */
enum pending_steps { PENDING_OBSERVATIONS, PENDING_MUTATIONS, PENDING_UNKNOWN, PENDING_LISTS };

struct step_link {
  uint32_t next, previous;
};

/* See foresight.c. */
struct foresight {
  const uint32_t *first, *steps;
};

/* What is wrong with the state where a timely pass got stuck. */
struct conflict {
  enum aspect aspect;
  uint32_t path;
  bool more; /* changes must have happened, else fewer; existence: either */
};
#define CONFLICTS_MAX 4u

/* What a timely pass has learnt about a step of unknown outcome. */
enum step_decision { DECIDED_NOTHING, DECIDED_TO_LEAVE, DECIDED_TO_PLACE };

/* A walk gives up behind `states`; and behind `free_states` when it has done more work than `work` and
 * `work_of_event` for each event that it has come past. */
struct walk_limit {
  uint64_t states, free_states;
  uint64_t work, work_of_event;
};

struct search {
  const struct problem *problem;
  struct region region; /* of the arrays that have one entry for each step or class */
  const struct walk_limit *limit;
  struct budget *budget;
  struct check_counters *counters;
  struct search_result *result;
  struct tree tree;
  struct facts_watch watch;
  struct hash_table memo;
  uint32_t memo_event; /* the last that a configuration in the memo is of */
  bool *placed, *given_up;
  struct step_link *links; /* doubly linked lists of pending steps; their heads stand behind the steps */
  struct trail_entry *trail;
  uint32_t trail_count, trail_capacity;
  struct search_frame *frames;
  uint32_t frame_count, frame_capacity;
  uint32_t *candidates;
  uint32_t candidate_count, candidate_capacity;
  uint32_t *stubborn; /* the set being computed, in the order it grew */
  uint32_t stubborn_count, *stubborn_stamp, stamp;
  uint32_t *class_stamp, *class_best, *stubborn_class_stamp;
  /* Of the steps placed in the first `hashed` entries of the trail, less those placed when the memo got its
   * first configuration. */
  struct hash placed_hash;
  uint32_t hashed;
  uint32_t event, due; /* where it stands, and the step that must be placed there */
  uint32_t deepest_event, deepest_stuck;
  struct memo_reason reason; /* why the latest attempt has no future */
  uint64_t states;
  uint64_t progress; /* states when it last came further, or started over */
  uint64_t patience; /* states until it starts over */
  uint32_t restarts; /* since it last came further */
  uint64_t work;     /* events walked and pending steps looked at: what takes time */
  enum search_pass pass;
  bool left_out;          /* possibilities */
  struct key_table tried; /* revisions */
  struct foresight foresight;
  struct conflict conflicts[CONFLICTS_MAX]; /* of the furthest failure */
  uint32_t conflict_count, conflict_event;
  uint8_t *decided; /* by step of unknown outcome: enum step_decision */
};

static inline uint32_t list_head(const struct search *search, enum pending_steps list) {
  return search->problem->step_count + (uint32_t)list;
}

/* ---- search.c ---- */

/* Notes that a search holds so many bytes. True when it must end. */
bool budget_is_spent(struct budget *budget, uint64_t bytes);

/* ---- walk.c ---- */

/* The timely or the exact pass. Returns the work that it has done. */
uint64_t walk_run(const struct problem *problem, enum search_pass pass, const struct walk_limit *limit,
                  struct budget *budget, struct check_counters *counters, struct search_result *result);
void search_undo(struct search *search, uint32_t trail_mark);
/* Whether the step can be placed now; `guard` says what is missing when not. */
enum fit search_try(struct search *search, uint32_t step, struct guard *guard);

/* ---- choices.c ---- */

/* What may be tried for the step that is due, best first, as candidates of the frame. When it is the step
 * alone: how it fits; else FIT_NO. */
enum fit choices_find(struct search *search, uint32_t due, struct search_frame *frame);

void choices_add(struct search *search, uint32_t candidate);

/* ---- timely.c ---- */

/* Whether a step may be placed after all that was given up. */
bool timely_is_lenient(const struct search *search);
/* Whether to try a choice before likelier ones. */
bool timely_is_daring(const struct search *search, uint32_t step);
/* Whether a step that was given up may be placed after all, to change what stands at the path: it only
 * changes an inode, and nobody can tell whether it did so in time. */
bool timely_may_catch_up(struct search *search, uint32_t step, uint32_t path);
/* Whether to try first that an unknown step happened. */
bool timely_expects(struct search *search, uint32_t step);
/* Goes back some way, to decide again from there. False when nothing was decided there. */
bool timely_start_over(struct search *search);

/* ---- revise.c ---- */

/* What is wrong where a timely pass fails; only what comes from its furthest failure is kept. */
void revise_note(struct search *search, struct conflict conflict);
/* The same: all that keeps a step from being placed. */
void revise_note_misfit(struct search *search, uint32_t step);
/* Goes back to a decision that may be to blame, and makes the other one. False when there is none. */
bool revise(struct search *search);

/* ---- foresight.c ---- */

/* Whether those who name what `step` names can still be placed, now that it is placed or given up. */
bool foresight_permits(struct search *search, uint32_t step);

/* When the step was invoked that made what stands at the path, or moved it there; an event of the history. */
uint32_t foresight_arrival(struct search *search, uint32_t path);
/* Whether more speaks for it that an unknown step happened than against it. */
bool foresight_expects(struct search *search, uint32_t step);

#endif
