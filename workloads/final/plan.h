/* plan.h: chooses the operations of the final read. This module does no I/O.
 *
 * The data that a load may have written is divided into items, which are numbered from 0:
 *
 *   model             item                       reading it
 *   register, …       a key                      one read, get or exists
 *   set               a key                      one read
 *   set without read  an element that was added  one contains
 *   queue, stack      a key                      dequeue or pop until it is empty
 *   log               a key                      poll from offset 0 until nothing follows
 *   transactions      a working set              one transaction that reads its keys
 *   … of few shapes   a key                      one transaction that reads it
 *   fs                a working set              stat, list and blocks of the whole tree
 *   lock              none
 *   chosen calls      a key that got a write     the calls that the client chooses */
#ifndef ASSAY_WORKLOADS_FINAL_PLAN_H
#define ASSAY_WORKLOADS_FINAL_PLAN_H

#include "workloads/chosen/choices.h"

struct read_plan;

/* `generator` must outlive the plan. */
struct read_plan *read_plan_new(const struct generator *generator);
/* Returns the plan for clients that choose their calls. Its operations have only a key. `choices` must
 * outlive it. */
struct read_plan *read_plan_of_choices(const struct choices *choices);
void read_plan_free(struct read_plan *plan);

/* Records a completed operation of the load. */
void read_plan_learn(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                     const struct answer *answer);

/* Completes the plan after the load has ended, and returns the number of items. */
size_t read_plan_finish(struct read_plan *plan);

/* Returns true if the client is known to support the operations of the plan. */
bool read_plan_is_supported(const struct read_plan *plan);

/* Returns true if reading removes data, so that an unknown outcome can hide a loss. */
bool read_plan_drains(const struct read_plan *plan);

/* Returns true if a client answers the polls from subscriptions of its own. */
bool read_plan_subscribes(const struct read_plan *plan);

/* Returns the offset after the last entry of a log that the load has seen, or 0. */
int64_t read_plan_end_of(const struct read_plan *plan, struct text key);

/* The progress of reading one item at one node. All zero is valid before reading_begin(). */
struct reading {
  const struct read_plan *plan;
  size_t item;
  struct bytes steps; /* Array of struct step: the operations found to be necessary so far. */
  size_t done;        /* Number of steps that have been answered. */
  uint64_t drained;   /* Number of elements removed from a queue or stack, or of polls, so far. */
  int64_t offset;     /* Where the next poll of a log begins. The caller may set it after reading_begin(). */
  bool has_more; /* The client wants to choose another call. The caller sets it before reading_learn(). */
  struct drawn_text text;
};

enum reading_state {
  READING_CONTINUES,
  READING_COMPLETE,
  READING_BEHIND,  /* The log ends before an entry that the load has seen, so the node may still catch up. */
  READING_ENDLESS, /* The node returns more data than the load can have written. */
};

void reading_begin(struct reading *reading, const struct read_plan *plan, size_t item);
void reading_free(struct reading *reading);

/* Returns the next operation. Its text is valid until the next call on `reading`. */
struct arguments reading_next(struct reading *reading);

/* Returns a read that tests a connection, if possible of a key that the load never uses. It puts no element
 * of a queue at risk. Its answer is not passed to reading_learn(). */
struct arguments reading_probe(struct reading *reading);

/* Returns true if the outcome of `arguments` reports the state: an ok, or an error such as "not-found". */
bool reading_is_answer(const struct arguments *arguments, enum outcome outcome, const struct answer *answer);

/* Returns true if this successful poll would leave the reading as READING_BEHIND. */
bool reading_is_behind(const struct reading *reading, const struct arguments *poll,
                       const struct answer *answer);

/* Records the result of the operation from reading_next(). reading_is_answer() must hold for it. */
enum reading_state reading_learn(struct reading *reading, enum outcome outcome, const struct answer *answer);

#endif
