/* mounted.h: directories of an under-store that are mounted, used and unmounted beside any workload.
 *
 * The specification knows no mounts: one is a batch that makes its directories and completes its files, and
 * an unmount a recursive delete (docs/mounts.md). So that is what the history says, and the checker sees to
 * it that nobody can tell when the names came in. Nothing else makes or moves a mount's own directory, and no
 * rename leaves one: those are refused for reasons that a history has no words for. */
#ifndef ASSAY_SIMULATOR_REQUESTS_MOUNTED_H
#define ASSAY_SIMULATOR_REQUESTS_MOUNTED_H

#include "master/mounts/memory_under_store.h"

struct mounted;

struct mounted *mounted_new(void);
void mounted_free(struct mounted *mounted);
/* What the nodes' under-stores show. */
const struct under_tree *mounted_tree(const struct mounted *mounted);

/* A mount, an unmount, or an operation below one; its text is valid until the next call. */
struct arguments mounted_draw(struct mounted *mounted, struct random *random);
/* An operation of any kind, and its answer, as a history has them. */
struct arguments mounted_as_specified(struct mounted *mounted, const struct arguments *asked);
struct answer mounted_answer_as_specified(const struct arguments *asked, const struct answer *answer);

#define MOUNTS 2

/* Of one of them: where it is mounted, a file that it has at first, and a path in its directory that is free.
 */
struct mounted_sample {
  struct text place, file, copy;
};
struct mounted_sample mounted_sample(const struct mounted *mounted, size_t mount);

#endif
