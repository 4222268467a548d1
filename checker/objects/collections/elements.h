/* elements.h: groups the calls on a set by element.
 *
 * An element that is added once is absent, then present, then absent forever. An element that is never
 * removed stays present, however often it is added. An element is certainly present between the moment by
 * which it must have been added and the first moment at which it can have been removed. No call in that
 * interval may find it absent. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_ELEMENTS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_ELEMENTS_H

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/moments.h"

enum set_act {
  ACT_NOTHING, /* A read or `contains` that did not succeed */
  ACT_ADD,
  ACT_REMOVE,
  ACT_FIND, /* `contains` returned true */
  ACT_MISS, /* `contains` returned false */
  ACT_READ,
};

struct element {
  uint32_t *calls; /* Calls with this element as argument, in invocation order */
  uint32_t *reads; /* Reads that return this element, in completion order */
  uint32_t call_count, read_count;
  uint32_t atom;
  uint32_t removes; /* Number of calls that remove it */
  uint32_t add;     /* First call that adds it, or NO_CALL */
  /* Earliest moment at which the element can be removed: the latest start of its first add and of the calls
   * that observed it */
  uint32_t needed;
  bool reappears; /* True if it may reappear: it is removed, and added more than once */
  /* True if the calls on this element contradict each other, regardless of other elements */
  bool is_contradicted;
};

struct set_calls {
  const struct object_calls *part;
  struct moments moments;
  enum set_act *acts; /* Indexed by call */
  /* The elements of a call are named[starts[call]] up to, but not including, named[starts[call + 1]]. */
  uint32_t *named, *starts;
  struct element *elements;
  uint32_t element_count;
  uint32_t *reads; /* All reads, in completion order */
  uint32_t read_count;
  bool reappears; /* True if any element may reappear */
  /* The first call whose result is wrong when a single element is considered, or NO_CALL. */
  uint32_t impossible;
  struct {
    /* The first read that returns an element twice (NO_CALL if there is none), and that element */
    uint32_t read, atom;
  } doubled;
};

static inline bool set_result_is(const struct object_calls *part, const struct call *call, const char *json) {
  return text_equal(atoms_json(part->atoms, call->output.atom), text_of(json));
}

/* Groups the calls by element. The result is allocated in `memory`. */
struct set_calls set_calls_make(struct region *memory, const struct object_calls *part);

/* Returns the first moment at which the element can be removed, or NO_MOMENT. `is_placed`, indexed by call,
 * marks the removes that are already used; NULL means none. */
uint32_t element_first_removal(const struct set_calls *set, const struct element *element,
                               const bool *is_placed);

/* Returns the first read that lacks the element and both begins and completes strictly within `between`, or
 * NO_CALL. If `is_placed` is not NULL, the read may begin at any time but must not be marked in
 * `is_placed`. */
uint32_t element_first_missing(const struct set_calls *set, const struct element *element,
                               struct window between, const bool *is_placed);

#endif
