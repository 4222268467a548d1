/* accesses.h: the calls on one register or key, as reads and writes of numbered values.
 *
 * A register, a cas-register and a key are decided in the same way once their calls are accesses:
 *
 *      accesses.c   what every order has in common; values that nobody can tell apart become one
 *      zones.c      the order, or that there is none, as far as each value that was seen has one writer
 *      supply.c     whether the other values have enough writers
 *      search.c     all else
 *
 * docs/checker-registers.md says why each step loses nothing. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_ACCESSES_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_ACCESSES_H

#include "checker/common/records.h"
#include "checker/objects/order.h"

/* Stands for all values that no answer tells of. */
#define VALUE_OTHER 0u

enum access_kind {
  ACCESS_READ,    /* the value was `from` or `to`, which mostly are the same */
  ACCESS_REFUSAL, /* it was not `from` */
  ACCESS_WRITE,   /* it became `to` */
  ACCESS_CAS,     /* it was `from`, and became `to` */
  ACCESS_APPEND,  /* it became what an extension by the piece `from` says, or else VALUE_OTHER */
};

struct access {
  enum access_kind kind;
  uint32_t from, to;
  /* Events between which it took effect. `complete` is NO_EVENT when it may do so at any later time, or
   * never. */
  uint32_t invoke, complete;
  uint32_t call; /* its place in the part */
};

/* The value `from` with a piece appended is the value `to`. */
struct extension {
  uint32_t piece, from, to;
};

struct accesses {
  struct access *all; /* in the order of their invocations; owned */
  uint32_t count;
  struct extension *extensions; /* owned */
  uint32_t extension_count;
  uint32_t value_count, piece_count; /* values and pieces are less than these */
  uint32_t initial;                  /* the value at first */
};

static inline bool access_is_definite(const struct access *access) {
  return access->complete != NO_EVENT;
}

/* Whether it says that the value was `from`, and no other. */
static inline bool access_saw(const struct access *access) {
  return access_is_definite(access) &&
         (access->kind == ACCESS_CAS || (access->kind == ACCESS_READ && access->from == access->to));
}

/* Whether it leaves `to` where another value may have been. */
static inline bool access_writes(const struct access *access) {
  return access->kind == ACCESS_WRITE || access->kind == ACCESS_CAS;
}

/* Room for the calls of a part. The caller may raise `value_count` later. */
struct accesses accesses_make(const struct object_calls *part, uint32_t initial, uint32_t value_count);
/* Adds the call at a place of the part, behind those before it; `access` has its kind and values. One that
 * makes what the object holds at first sets `initial`. */
void accesses_add(struct accesses *accesses, const struct object_calls *part, uint32_t call,
                  struct access access);
/* As order_find(), of the accesses that were made of all calls of the part. Frees them. */
enum order_end accesses_order(struct accesses *accesses, const struct object_calls *part,
                              struct order_budget *budget, struct order *order);

/* ---- The steps of accesses_order() ---- */

/* What a step found. */
struct access_order {
  uint32_t *accesses; /* found: places in `all`, in linearization order; else NULL. free() */
  uint32_t count;
  uint32_t stuck; /* not found: a completion at or near which the answers stop making sense */
};

/* The numbers of records of one group, by key, then number. Frees `records`; the caller frees the numbers. */
uint32_t *numbers_by_key(struct sort_record *records, uint32_t count);
/* The places of the definite ones, by their completions. The caller frees them. */
uint32_t *accesses_by_completion(const struct accesses *accesses, uint32_t *count);
/* The completion of the first access that stands before one which had returned when it began; NO_EVENT. */
uint32_t accesses_find_late(const struct accesses *accesses, const uint32_t *order, uint32_t count);
/* What was found, in terms of the calls. Takes over what it owns. */
struct order accesses_as_calls(const struct accesses *accesses, const struct object_calls *part,
                               struct access_order found);

/* Rewrites them to fewer and stricter ones that have an order if these have, and then the same. False: they
 * have none, because somebody saw what nobody can have written by then. */
bool accesses_simplify(struct accesses *accesses, struct access_order *order);
void accesses_free(struct accesses *accesses);

/* Of simplified accesses, in O(n log n). False: that does not decide them. */
bool zones_decide(const struct accesses *accesses, struct access_order *order);
/* Of simplified accesses. Narrows when writers can have taken effect. False: somebody saw a value for which
 * no writer is left. */
bool supply_suffices(struct accesses *accesses, struct access_order *order);
/* Of simplified accesses. */
enum order_end accesses_search(const struct accesses *accesses, struct order_budget *budget,
                               struct access_order *order);

#endif
