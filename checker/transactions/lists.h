/* lists.h: the steps of all transactions, and the order of each list as the reads show it.
 *
 * A register is stored like a list: a write is an append, and a read shows only the last element.
 *
 * A transaction's number is its position in the history. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_LISTS_H
#define ASSAY_CHECKER_TRANSACTIONS_LISTS_H

#include "checker/common/groups.h"
#include "checker/common/intern.h"
#include "histories/transaction.h"

#define STEP_BITS 29

struct list_step {
  uint32_t transaction;
  uint32_t key : 31;
  uint32_t is_append : 1;
  /* For an append, the number of its element. For a read, the offset of its list in the operation's result,
   * or 0 for null; for a read of a register, the number of its value. */
  uint32_t value;
  /* For an append, its index in the list, or NONE if no read shows it. For a read, the length of the list;
   * for a read of a register, the write that it shows, or NONE. */
  uint32_t position;
};

/* The violations that one key shows without a graph, in the order in which they are preferred as examples.
 * All but the last refute every level. */
enum flaw_kind {
  FLAW_ABORTED_READ,
  FLAW_GARBAGE,
  FLAW_DUPLICATE,
  FLAW_OWN_APPEND_UNSEEN,
  FLAW_FUTURE_READ,
  FLAW_REORDERED,
  FLAW_INTERMEDIATE_READ,
  FLAW_INTERLEAVED,
  /* Two reads diverge. In the first and the last of these three, the earlier list never returns: it had an
     acknowledged append, or only some of unknown outcome. */
  FLAW_ROLLBACK,
  FLAW_DIVERGENCE,
  FLAW_UNCOMMITTED_READ,
  FLAW_LOST_APPEND, /* Refutes the levels that respect real time */
  FLAW_KINDS
};

/* The first example of a kind. The members are steps, or NONE if the kind has no use for them. */
struct flaw {
  uint32_t count;
  uint32_t read, append;
  uint32_t other_read, other_append;
  struct text element; /* For FLAW_GARBAGE */
};

struct list_key {
  uint32_t longest; /* The step that read the longest list, or NONE */
  bool is_broken;   /* The reads show no single order of the appends */
};

struct lists {
  const struct history *history;
  bool are_registers;
  bool allows_dirty_reads; /* For read uncommitted: only an ok counts as committed, and reads of other appends
                              are ignored */
  uint32_t initial;        /* The number of the registers' initial value */
  uint32_t *shown_by;      /* With dirty reads, for each ignored append: 1 + the latest read that shows it */
  struct list_step *steps;
  uint32_t step_count, key_count;
  uint32_t *first_step; /* For each transaction, and for one more */
  uint32_t *seen_by;    /* For each transaction: a read that shows one of its appends, or NONE */
  struct list_key *keys;
  struct groups steps_of_key;   /* In the order of the history, without the reads that have no result */
  struct groups appends_of_key; /* Sorted by element */
  struct history *names;        /* Interns the keys and elements that are not small numbers */
  struct bytes canonical;       /* Scratch buffer */
  struct flaw flaws[FLAW_KINDS];
};

/* Returns ERR_BAD_INPUT for a malformed transaction or a repeated element. Free `lists` in any case. */
int lists_read(const struct history *history, enum isolation isolation, struct lists *lists,
               struct error *error);
void lists_free(struct lists *lists);

/* Counts a flaw, and keeps it if it is the first of its kind. */
void lists_add_flaw(struct lists *lists, enum flaw_kind kind, struct flaw flaw);
/* Also marks the key of its read as broken. */
void lists_break_key(struct lists *lists, enum flaw_kind kind, struct flaw flaw);

/* Returns the flaw of a kind. A cut has less evidence than its history, so any divergence stands for the
 * others. */
const struct flaw *lists_flaw(const struct lists *lists, enum flaw_kind kind);

/* Returns the step that represents a transaction in the order of a key: its first append, or its last write
 * to a register. Or NONE. */
uint32_t lists_version(const struct lists *lists, uint32_t transaction, uint32_t key);

/* Returns a transaction's read of this write to a register, or NONE. */
uint32_t lists_find_read(const struct lists *lists, uint32_t transaction, uint32_t write);

/* Returns the write that a read of a register shows. Returns NONE for the initial value, and for any other
 * step. */
static inline uint32_t lists_source(const struct lists *lists, uint32_t step) {
  return lists->are_registers ? lists->steps[step].position : NONE;
}

static inline bool lists_has_foreign_source(const struct lists *lists, uint32_t step) {
  const uint32_t source = lists_source(lists, step);
  return source != NONE && lists->steps[source].transaction != lists->steps[step].transaction;
}

/* Returns true for an ok, and for a transaction of unknown outcome that some read shows. Any other one can be
 * assumed to have had no effect. */
static inline bool lists_has_committed(const struct lists *lists, uint32_t transaction) {
  const enum outcome outcome = lists->history->operations[transaction].outcome;
  return outcome == OUTCOME_OK || (outcome == OUTCOME_INFO && lists->seen_by[transaction] != NONE);
}

/* Iterates over the list that a read returned. */
struct list_elements {
  const char *at, *end;
  struct text json; /* The current element */
  uint32_t number;  /* Equal elements have the same number */
};

struct list_elements lists_elements(const struct lists *lists, uint32_t read);
/* Returns false after the last element. */
bool lists_next_element(struct lists *lists, struct list_elements *elements);
/* Returns the step that appended the element to the key, or NONE. */
uint32_t lists_find_append(const struct lists *lists, uint32_t key, uint32_t element);

/* A step's key and element, escaped for a message. */
struct step_words {
  struct excerpt key, element;
};
struct step_words lists_step_words(const struct lists *lists, uint32_t step);

#endif
