/* step.h: operations as the search sees them.
 *
 * A `struct problem` is one part of a history (a component, or what the minimiser has left of it) compiled:
 * texts are numbers, paths are nodes of a static trie, events are counted within the problem. Each kept
 * operation is one `struct step`.
 *
 *   history operation      step
 *   ok or observing error  what it asked (action), what it saw (expectation), due at its completion
 *   outcome unknown        what it asked; due never, or before the first one that saw its effect
 *   says nothing           none: refused operations, reads without an answer */
#ifndef ASSAY_CHECKER_MODEL_STEP_H
#define ASSAY_CHECKER_MODEL_STEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"
#include "checker/common/hash.h"
#include "checker/common/intern.h"
#include "histories/histories.h"

#define PATH_ROOT 0u
#define ROOT_CREATOR 0u /* dense number of op id 0 */

/* What an operation depends on and changes, as (path, aspect). Existence also stands for everything below. */
enum aspect {
  ASPECT_EXISTENCE,
  ASPECT_ATTRIBUTES,
  ASPECT_MEMBERS, /* of a directory: its children, and with them its version; writes of it commute */
  ASPECTS
};

/* Sets of (path, aspect). Bits are given out in turn, so sets over up to 128 keys are exact; beyond, keys
 * share bits and sets are larger than they need be, which is safe. */
typedef unsigned __int128 mask;
#define MASK_BITS 128u
#define MASK_ALL (~(mask)0)

struct expectation;

/* A node of the trie of all paths a problem mentions. */
struct path {
  const struct expectation *listed; /* while steps are compiled: its latest list */
  uint32_t parent;                  /* NONE for the root */
  uint32_t name;
  uint32_t depth;
  uint32_t first,
      last; /* preorder numbers of the subtree: q is at or above p iff q.first <= p.first <= q.last */
  uint8_t bits[ASPECTS]; /* of masks, from 1; 0: not given out yet */
};

struct listed_entry {
  uint32_t name;
  uint32_t path;
  uint32_t creator; /* NONE: unobserved */
  uint8_t kind;
  bool has_kind, has_creator;
};

/* What an answer said, in dense numbers. There is one for each operation, so it is kept small. */
struct expectation {
  enum answer_code code : 8;
  enum inode_kind kind : 8;
  bool completed, exists;
  bool entries_complete; /* every entry has kind and creator */
  bool impossible;       /* no state gives this answer */
  uint16_t seen;         /* of enum answer_member */
  uint32_t creator;      /* dense */
  union {
    uint32_t value;
    uint32_t block; /* of add-block; dense */
  };
  uint64_t version;
  union { /* by kind of operation */
    struct {
      uint64_t length;
      uint32_t block_count, child_count;
    };
    struct {
      struct listed_entry *entries;
      uint64_t entries_hash; /* of all entries when entries_complete, see tree.h */
    };
    struct {
      const struct block_entry *blocks;
      uint32_t *block_ids; /* dense, one for each of `blocks` */
    };
    uint64_t at; /* of a batch that failed */
  };
  uint32_t entry_count, block_entry_count; /* 0 when the answer shows none */
};

struct action {
  enum operation_kind kind : 8;
  bool parents, exist_ok, overwrite, recursive, has_if_version;
  bool expects;  /* false: any successful outcome will do (outcome unknown) */
  uint32_t path; /* NONE: not a valid path */
  uint32_t destination;
  uint32_t value;
  uint32_t block; /* dense, of add-block and commit-block */
  union {
    uint64_t if_version; /* set */
    uint64_t length;     /* complete, commit-block */
  };
  struct expectation expected;
};

enum role {
  ROLE_OBSERVATION, /* can only be placed where it changes nothing */
  ROLE_MUTATION,
  ROLE_UNKNOWN, /* may be placed where it changes something, or never */
};

struct access {
  uint32_t path;
  uint32_t if_missing; /* only while this path does not resolve (parents=true); NONE: always */
  uint8_t aspect;
  bool write;
};

/* What steps of the same kind on the same paths have in common. */
struct footprint {
  mask reads, writes; /* what they depend on and change, a bit for each key */
  mask dooms; /* what decides whether facts permit them: all about the inodes whose versions they raise */
  uint32_t access_first, access_count;
};

struct step {
  struct action *actions;            /* one, or the items of a batch */
  const struct footprint *footprint; /* ask footprint_of() */
  uint32_t action_count;
  bool batch;
  bool dynamic; /* commit-block: its path is where the block is */
  enum role role : 8;
  uint32_t operation;                /* position in the history */
  uint32_t invoked_at, completed_at; /* events of the history */
  uint32_t creator;                  /* dense: what it makes carries this */
  uint32_t invoke;                   /* event of the problem */
  uint32_t deadline;                 /* event by which it must be placed; NONE: never */
  uint32_t subject; /* set: dense creator of the inode that its value was seen on, NONE: not known */
  uint32_t class;   /* ask class_of() */
  uint32_t life;    /* first of the lives it may begin, see facts.h; NONE: a batch or no creation */
  uint32_t group;   /* the fact it observes, see facts.h */
};

enum event_kind {
  EVENT_INVOKE,
  EVENT_DUE,
  EVENT_GIVEN_UP, /* the client of a step of unknown outcome waited no longer */
};

struct event {
  uint32_t step;
  enum event_kind kind;
  uint32_t original; /* position in the history's client events */
};

struct problem {
  const struct history *history;
  bool versions;
  struct text_table names, values;
  struct key_table path_table, creator_table, block_table;
  struct path *paths;
  uint32_t path_count, path_capacity;
  struct key_table path_numbers; /* while steps are compiled: numbers of whole texts to paths */
  struct step *steps;
  uint32_t step_count;
  struct action *single_actions; /* by step, but for batches */
  uint32_t *mutations;           /* steps that may change something */
  uint32_t mutation_count;
  uint32_t *due;                 /* by step: the history's event by which it must be placed, NONE for never */
  struct footprints *footprints; /* see footprint.h */
  /* Never-due steps by what they write: idle_writers[idle_first[place] … idle_first[place + 1] - 1], in the
   * order they were invoked. idle_place() tells the place; those whose path depends on the state stand last.
   */
  uint32_t *idle_first, *idle_writers;
  struct event *events;
  uint32_t event_count;
  uint32_t creator_count, block_count;
  uint32_t *creator_step; /* dense creator to step, NONE for the root's and for strangers */
  uint32_t *block_step;   /* dense block to the step that adds it */
  bool *creator_public;   /* somebody else saw it; others are all alike */
  bool *value_public;
  bool versions_matter;     /* somebody saw a version */
  uint64_t promoted;        /* unknown steps that somebody saw the effect of */
  uint64_t dropped;         /* unknown operations that cannot change anything */
  struct fact_table *facts; /* see facts.h */
  struct region *region;    /* memory that lives as long as the problem */
  uint64_t bytes;
};

static inline bool path_covers(const struct problem *problem, uint32_t above, uint32_t path) {
  uint32_t at = problem->paths[path].first;
  return problem->paths[above].first <= at && at <= problem->paths[above].last;
}

/* Existence apart from the rest: what is in a directory changes much more often than whether it is there. */
static inline uint32_t idle_place(uint32_t path, enum aspect aspect) {
  return 2 * path + (aspect != ASPECT_EXISTENCE);
}

/* Whether the step may make, move or take away names. */
static inline bool step_moves_names(const struct step *step) {
  const enum operation_kind kind = step->actions[0].kind;
  return step->role != ROLE_OBSERVATION &&
         (step->batch || kind == OPERATION_MKDIR || kind == OPERATION_CREATE || kind == OPERATION_DELETE ||
          kind == OPERATION_RENAME);
}

/* The index of its invocation, by which people are told of it. */
static inline uint64_t index_of_step(const struct problem *problem, uint32_t step) {
  return problem->history->operations[problem->steps[step].operation].invoke_index;
}

/* What a step adds to the hash of a set of steps. */
static inline struct hash step_key(const struct problem *problem, uint32_t step) {
  return hash_pair(step + HASH_B, problem->steps[step].operation + HASH_A);
}

/* The trie node of child `name` of `parent`, NONE when nobody mentions it. */
uint32_t path_child(const struct problem *problem, uint32_t parent, uint32_t name);

/* What the minimiser does to an operation. */
enum treatment {
  TREAT_KEEP,
  TREAT_DROP,
  TREAT_UNKNOWN, /* as if its answer had been lost */
  TREAT_ANYTIME, /* as if it had been asked first and answered last of all */
};

/* Compiles the operations at `positions` (ascending). `treatments` (one for each of them, or NULL) leaves out
 * or weakens. `versions` false: as if no answer had shown a version and no set had asked for one. Never
 * fails: the history was screened before (check.c). */
struct problem *problem_new(const struct history *history, const uint32_t *positions, uint32_t count,
                            const uint8_t *treatments, bool versions);
/* The same of all operations as they are. */
struct problem *problem_of_history(const struct history *history);
void problem_free(struct problem *problem);

#endif
