/* dumps.h: asks each node for its data with the query `dump`, and stores the answers in the run (STORE_DUMP).
 */
#ifndef ASSAY_HARNESS_CLUSTER_DESCRIBED_DUMPS_H
#define ASSAY_HARNESS_CLUSTER_DESCRIBED_DUMPS_H

#include <jansson.h>

#include "harness/cluster/node_operations.h"

struct dumps;

/* Emits the event "replicas" once all nodes have answered. Each of its "nodes" then has "dump": true, or the
 * reason why there is none. Takes ownership of `event`. The other arguments must outlive the dumps. */
struct dumps *dumps_collect(const struct node_options *options, const char *const *addresses, json_t *event);

/* Accepts NULL. An event that is still due is not emitted. */
void dumps_close(struct dumps *dumps);

#endif
