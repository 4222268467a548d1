/* mounted.h: mounts, uses and unmounts under-store directories, in addition to any workload.
 *
 * The specification has no mounts. A mount is equivalent to a batch that creates its directories and
 * completed files, and an unmount to a recursive delete (docs/master/workers-and-mounts.md). The history
 * records them that way, so the checker verifies that lazy loading is invisible. No other operation creates
 * or moves a mount point or renames out of a mount, because a history cannot express the resulting errors. */
#ifndef ASSAY_SIMULATOR_SCENARIOS_REQUESTS_MOUNTED_H
#define ASSAY_SIMULATOR_SCENARIOS_REQUESTS_MOUNTED_H

#include "master/mounts/memory_under_store.h"

struct mounted;

struct mounted *mounted_new(void);
void mounted_free(struct mounted *mounted);
/* Returns the tree that the nodes' under-stores serve. */
const struct under_tree *mounted_tree(const struct mounted *mounted);

/* Generates a mount, an unmount or an operation below a mount. Its strings are valid until the next call. */
struct arguments mounted_draw(struct mounted *mounted, struct random *random);
/* These two functions translate any operation, and its result, into the form that the history records. */
struct arguments mounted_as_specified(struct mounted *mounted, const struct arguments *args);
struct answer mounted_answer_as_specified(const struct arguments *args, const struct answer *answer);

#define MOUNTS 2

/* Sample paths of one mount: its mount point, a file that it starts with, and an unused under-store path. */
struct mounted_sample {
  struct text place, file, copy;
};
struct mounted_sample mounted_sample(const struct mounted *mounted, size_t mount);

#endif
