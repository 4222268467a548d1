/* recovery_limit.h: decides how much longer than the default a recovery may take, from the signs of progress
 * that its nodes give. The caller supplies the time. docs/internals/judging.md has the rules. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_RECOVERY_LIMIT_H
#define ASSAY_HARNESS_RUN_RUNNER_RECOVERY_LIMIT_H

#include "harness/run/runner/work.h"
#include "nemesis/schedule/faults.h"

/* One look at a node for which the recovery waits. */
struct recovery_limit_look {
  size_t node;      /* From 0 */
  bool is_starting; /* A fault has restarted it, and it has neither served nor crashed since. */
  bool is_closed;   /* It does not listen yet. */
  struct work work;
};

/* The caller sets the first two members, and the rest to zero. */
struct recovery_limit {
  int64_t began_ns, period_ns; /* The start of the recovery, and its default time */
  struct recovery_limit_node {
    bool is_known;
    struct work marks;       /* What counted as progress last */
    int64_t most_file_bytes; /* Ever seen */
    int64_t most_read_bytes, received_bytes;
    int64_t loaded_bytes; /* What it has read beyond its traffic, since that last counted */
  } nodes[CLUSTER_NODES_MAX];
  int64_t until_ns; /* The deadline that the signs justify; 0 if there were none */
  size_t node;      /* The node that justifies it */
  const char *sign; /* What that node does, as in "is still starting" */
};

void recovery_limit_note(struct recovery_limit *limit, const struct recovery_limit_look *look,
                         int64_t now_ns);

#endif
