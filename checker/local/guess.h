/* guess.h: the times with which the local search begins.
 *
 * Answers tell much of the order: an inode is made before it is seen, listings of a directory follow each
 * other by its versions, and what one shows first was made since the one before. Each step is put in the
 * middle of what that and its window leave. Optional steps do not take place. All of it may be wrong. */
#ifndef ASSAY_CHECKER_LOCAL_GUESS_H
#define ASSAY_CHECKER_LOCAL_GUESS_H

#include "checker/local/lookup.h"

/* By step; to be freed. */
double *guess_times(const struct problem *problem, const struct all_touches *touches,
                    const struct lookup *lookup, struct random *random);

#endif
