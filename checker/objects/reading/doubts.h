/* doubts.h: finds other plausible readings of a history.
 *
 * A verdict must not depend on a guess about the recorder. So the history is also checked in each other
 * reading, and is refused if the verdicts differ. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_DOUBTS_H
#define ASSAY_CHECKER_OBJECTS_READING_DOUBTS_H

#include "checker/checker.h"
#include "checker/objects/objects.h"

struct doubt {
  /* The history in the other reading, which the caller frees. NULL if that reading cannot be checked. */
  struct history *other;
  bool is_better;       /* True if the other reading gives the better explanation when both agree */
  struct error refusal; /* Says how to choose a reading */
};

/* The position in the sequence of doubts. It starts zeroed, with the history's key candidates. */
struct doubts {
  const struct key_candidate *candidate;
  bool has_begun;
  size_t kind;
};

/* Finds the next doubt about the verdict on `objects`. Returns false if there is none. */
bool doubts_next(struct doubts *doubts, const struct history *history, const struct objects *objects,
                 enum verdict verdict, struct doubt *doubt);

/* Returns true if the call's result may be a recorder's word for "no value". */
bool doubts_may_mean_empty(const struct objects *objects, const struct call *call);

#endif
