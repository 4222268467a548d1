/* played.h: generates random histories of a queue, a stack or a set, of any size. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAYED_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAYED_H

#include "checker/objects/model.h"

/* The parameters of a random history. The doubles are probabilities. */
struct play {
  const struct object_model *model;
  uint32_t operations, clients;
  uint32_t given;  /* The object initially holds the values 1 to `given` */
  uint32_t lies;   /* Number of falsified results, which may or may not be detectable */
  uint32_t values; /* If not 0, every value is one of 1 to `values` */
  double puts;     /* Chance that an operation inserts a value */
  double lists;    /* Chance that any other operation is a drain, or a read of a set */
  double contains; /* Chance that any remaining operation on a set is `contains` */
  double reports;  /* Chance that an add or a remove returns whether it changed the set */
  double silent;   /* Chance that a drain does not report its items */
  double repeats;  /* Chance that an inserted value is a duplicate */
  double slow;     /* Chance that an operation takes ten times as long; can apply up to four times in a row */
  /* Chance that the client times out: for an insertion, and for any other operation */
  double unknown_puts, unknown_others;
  /* For an operation that timed out: the chance that it has no effect, and the chance that it takes effect
   * much later */
  double lost, late;
};

/* Returns a random history, which is linearizable if `lies` is 0. Free it with history_free(). */
struct history *played(const struct play *play, struct random *random);

#endif
