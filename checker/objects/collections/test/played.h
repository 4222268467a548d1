/* played.h: random histories of a queue, a stack or a set, of any size. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAYED_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAYED_H

#include "checker/objects/model.h"

/* What is not a count is a probability. */
struct play {
  const struct object_model *model;
  uint32_t operations, clients;
  uint32_t given;                      /* it holds the values from 1 to that at first */
  uint32_t lies;                       /* so many answers are made up, which need not be noticeable */
  double puts;                         /* that an operation puts in */
  double lists;                        /* that another one is a drain, or a read of a set */
  double contains;                     /* that one that is neither asks for an element of a set */
  double silent;                       /* that a drain does not tell what it took */
  double repeats;                      /* that a value is put in which has been before */
  double slow;                         /* that an operation takes ten times as long, and that again */
  double unknown_puts, unknown_others; /* that the client gives up */
  double lost, late; /* that an operation which is given up has no effect; that it has it much later */
};

/* Linearizable if nobody lies. To be freed with history_free(). */
struct history *played(const struct play *play, struct random *random);

#endif
