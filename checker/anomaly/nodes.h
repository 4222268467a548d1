/* nodes.h: what a history records about the nodes that served it. A lagging replica can explain a missing
 * write unless every node misses it. */
#ifndef ASSAY_CHECKER_ANOMALY_NODES_H
#define ASSAY_CHECKER_ANOMALY_NODES_H

#include "checker/common/intern.h"

struct serving_nodes {
  bool are_all_listed;
  bool is_holder_retired; /* The node that received the write */
};

/* Compares the nodes in service with `listed`, whose keys are nodes. A node that has served any operation, or
 * received `write` (which may be NULL), is in service, unless it is retired: its last result precedes `read`
 * and many results of other nodes. */
struct serving_nodes nodes_compare(const struct history *history, const struct operation *read,
                                   const struct operation *write, const struct key_table *listed);

/* Returns true if the nemesis killed or restarted a node, or cut its power, between the two times. */
bool nodes_crashed_between(const struct history *history, int64_t from_ns, int64_t to_ns);

#endif
