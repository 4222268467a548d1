/* elements.h: the calls on a set, element by element.
 *
 * An element that is added once is absent, then present, then absent for good; one that nobody removes never
 * gets that far, however often it is added. It is present for certain between the moment by which it must
 * have been added and the first in which it can have been removed, and nobody may miss it in between. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_ELEMENTS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_ELEMENTS_H

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/moments.h"

enum set_act {
  ACT_NOTHING, /* a read or `contains` without an answer */
  ACT_ADD,
  ACT_REMOVE,
  ACT_FIND, /* `contains` answered true */
  ACT_MISS, /* false */
  ACT_READ,
};

struct element {
  uint32_t *calls; /* that name it, in the order of their invocations */
  uint32_t *reads; /* that show it, in the order of their completions */
  uint32_t call_count, read_count;
  uint32_t atom;
  uint32_t removes;     /* how many calls do */
  uint32_t add;         /* the first call that adds it; NO_CALL: none */
  uint32_t needed;      /* it cannot be removed before that moment: it is yet to be added, or seen */
  bool returns;         /* it may come back: it is removed, and added more than once */
  bool is_contradicted; /* some answer about it is wrong, whatever other elements did */
};

struct set_calls {
  const struct object_calls *part;
  struct moments moments;
  enum set_act *acts; /* by call */
  /* By call: its elements are those from `named[starts[call]]` to before `named[starts[call + 1]]`. */
  uint32_t *named, *starts;
  struct element *elements;
  uint32_t element_count;
  uint32_t *reads; /* in the order of their completions */
  uint32_t read_count;
  bool returns; /* some element does */
  /* The first answer that is wrong if one looks at a single element; NO_CALL: none. */
  uint32_t impossible;
  struct {
    uint32_t read, atom; /* the first that shows an element twice; `read` is NO_CALL when none does */
  } doubled;
};

/* They live as long as `memory`. */
struct set_calls set_calls_make(struct region *memory, const struct object_calls *part);

/* The first moment in which the element can be removed, NO_MOMENT if there is none. `is_placed`, by call,
 * tells the removes that are used up; NULL: none is. */
uint32_t element_first_removal(const struct set_calls *set, const struct element *element,
                               const bool *is_placed);

/* The first read that lacks the element and lies within `between`, both ends apart; NO_CALL when there is
 * none. With `is_placed`, any that has no place yet and completes there. */
uint32_t element_first_missing(const struct set_calls *set, const struct element *element,
                               struct window between, const bool *is_placed);

#endif
