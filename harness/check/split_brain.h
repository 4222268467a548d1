/* split_brain.h: finds two nodes that served as the primary at once, in a system that has no terms in its
 * history.
 *
 * Claiming the role is not enough: a deposed leader of a correct system does so until it notices. Serving is
 * not enough either, because most followers forward requests. A successful operation shows a primary only if
 * its node claimed the role both before and after it, or if it is a write in a system whose other nodes
 * refuse writes. A read shows nothing if followers answer reads too. */
#ifndef ASSAY_HARNESS_CHECK_SPLIT_BRAIN_H
#define ASSAY_HARNESS_CHECK_SPLIT_BRAIN_H

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

struct split_brain {
  struct serving_primary {
    int32_t node;
    int64_t since_ns;
    int64_t writes; /* Acknowledged from `from_ns` to `to_ns` */
  } primaries[2];   /* The one that began to serve first, and the other */
  int64_t from_ns, to_ns;
  const char *group; /* NULL unless the system has shards */
};

/* Looks for a split brain that can have caused a violation: it lies between `since_ns` and the impossible
 * result `wrong`, and one of its nodes answered an operation of the counterexample. With shards both must
 * have, which ties its keys to their group. Returns false if there is none. */
bool split_brain_find(const struct history *history, const struct timeline *timeline,
                      const struct history *counterexample, int64_t since_ns, const struct operation *wrong,
                      struct split_brain *found);

/* Looks for the first split brain of the run in which both nodes acknowledged writes. */
bool split_brain_find_writers(const struct history *history, const struct timeline *timeline,
                              struct split_brain *found);

#endif
