/* accesses.h: represents the calls on one register or key as reads and writes of numbered values.
 *
 * Registers, cas-registers and keys are all decided in the same steps once their calls are accesses:
 *
 *      accesses.c   derives constraints that hold in every order, and merges indistinguishable values
 *      zones.c      finds an order, or proves there is none, if each observed value has one writer
 *      supply.c     checks that the other values have enough writers
 *      search.c     searches in all remaining cases
 *
 * docs/internals/checker-objects.md explains why each step preserves the verdict. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_ACCESSES_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_ACCESSES_H

#include "checker/common/records.h"
#include "checker/objects/order.h"

/* Represents all values that no result depends on. */
#define VALUE_OTHER 0u

enum access_kind {
  /* The value was `from` or `to`. They differ only for a read of "", which matches a missing key and an empty
   * one. */
  ACCESS_READ,
  ACCESS_REFUSAL, /* The value was not `from` */
  ACCESS_WRITE,   /* The value became `to` */
  ACCESS_CAS,     /* The value was `from` and became `to` */
  /* Appends the piece with number `from`. The new value is that of the matching struct extension, or
   * VALUE_OTHER if there is none. */
  ACCESS_APPEND,
};

/* An access holds the index of its call in 29 bits. */
#define ACCESS_CALLS_MAX ((UINT32_C(1) << 29) - 1)

struct access {
  enum access_kind kind : 3;
  uint32_t call : 29; /* Index of the call in the part */
  uint32_t from, to;
  /* The events between which the access took effect. `complete` is NO_EVENT if it may take effect at any
   * later time, or never. */
  uint32_t invoke, complete;
};

/* States that appending `piece` to the value `from` gives the value `to`. */
struct extension {
  uint32_t piece, from, to;
};

struct accesses {
  struct access *all; /* In invocation order; owned */
  uint32_t count;
  struct extension *extensions; /* Owned */
  uint32_t extension_count;
  uint32_t value_count, piece_count; /* Exclusive upper bounds of the value and piece numbers */
  uint32_t initial;                  /* The initial value */
};

/* Returns the access that finds `from` and leaves `to`. */
static inline struct access access_of_swap(uint32_t from, uint32_t to) {
  return (struct access){.kind = from == to ? ACCESS_READ : ACCESS_CAS, .from = from, .to = to};
}

static inline bool access_is_definite(const struct access *access) {
  return access->complete != NO_EVENT;
}

/* Returns true if the access shows that the value was exactly `from`. */
static inline bool access_saw(const struct access *access) {
  return access_is_definite(access) &&
         (access->kind == ACCESS_CAS || (access->kind == ACCESS_READ && access->from == access->to));
}

/* Returns true if the access may change the value to `to`. */
static inline bool access_writes(const struct access *access) {
  return access->kind == ACCESS_WRITE || access->kind == ACCESS_CAS;
}

/* Allocates space for the accesses of `call_count` calls. The caller may raise `value_count` later. */
struct accesses accesses_make(uint32_t call_count, uint32_t initial, uint32_t value_count);
/* Appends the access for a call; `access` supplies its kind and values. Calls must be added in order. A setup
 * call sets `initial` instead. */
void accesses_add(struct accesses *accesses, const struct object_calls *part, uint32_t call,
                  struct access access);
/* Works like order_find() on the accesses of all calls of the part, and frees the accesses. */
enum order_end accesses_order(struct accesses *accesses, const struct object_calls *part,
                              struct order_budget *budget, struct order *order);

/* ---- The steps of accesses_order() ---- */

/* The result of one step. */
struct access_order {
  /* Indices in `all` in linearization order, or NULL if none was found. The caller frees it. */
  uint32_t *accesses;
  uint32_t count;
  /* If no order was found: the event number of a completion at or near the first contradiction */
  uint32_t stuck;
};

/* Returns the indices of the definite (completed) accesses in completion order. The caller frees them. */
uint32_t *accesses_by_completion(const struct accesses *accesses, uint32_t *count);
/* Checks an order against real time. Returns the completion event of the first access found that is ordered
 * before an access which completed before it began. Returns NO_EVENT if the order respects real time. */
uint32_t accesses_find_late(const struct accesses *accesses, const uint32_t *order, uint32_t count);
/* Converts an order of accesses into an order of calls. Takes ownership of `found.accesses`. */
struct order accesses_as_calls(const struct accesses *accesses, const struct object_calls *part,
                               struct access_order found);

/* Rewrites the accesses into fewer and stricter ones that have the same linearizations. Returns false if
 * there is none, because a value was observed before it can have been written. */
bool accesses_simplify(struct accesses *accesses, struct access_order *order);
void accesses_free(struct accesses *accesses);

/* Decides simplified accesses in O(n log n). Returns false if the zones are inconclusive. */
bool zones_decide(const struct accesses *accesses, struct access_order *order);
/* Narrows the intervals in which the writers of simplified accesses can take effect. Returns false if an
 * observed value has no writer left. */
bool supply_suffices(struct accesses *accesses, struct access_order *order);
/* Searches for a linearization of simplified accesses. */
enum order_end accesses_search(const struct accesses *accesses, struct order_budget *budget,
                               struct access_order *order);

#endif
