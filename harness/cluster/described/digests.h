/* digests.h: compares the data of the nodes of a described system, using the digest that the system's client
 * reports for each node. */
#ifndef ASSAY_HARNESS_CLUSTER_DESCRIBED_DIGESTS_H
#define ASSAY_HARNESS_CLUSTER_DESCRIBED_DIGESTS_H

#include <uv.h>

#include "nemesis/nemesis.h"
#include "systems/description.h"

struct digests_report {
  bool comparable; /* every node returned a digest in the last round, and none merely lags */
  bool equal;
  const char *digests[CLUSTER_NODES_MAX]; /* NULL for a node that returned none */
  bool stuck[CLUSTER_NODES_MAX];          /* the node neither accepts nor applies writes */
  const char *failure;                    /* set if the client does not support digests; else NULL */
};

struct digests;

/* Queries all nodes repeatedly until their digests are equal or `timeout_ns` expires. If they still differ,
 * writes new data to find the nodes that no longer apply writes. Calls `done` once, from
 * the loop; the report is valid only during that call. `addresses` must outlive the comparison. */
struct digests *digests_compare(uv_loop_t *loop, const struct system_description *system,
                                const char *const *addresses, size_t count, int64_t timeout_ns,
                                void (*done)(void *context, const struct digests_report *report),
                                void *context);

/* Gives replicas that differ more time, unless the comparison has already given up. */
void digests_extend(struct digests *digests);

/* Ends the comparison without calling `done`. The memory is freed on a later loop iteration. `digests` may be
 * NULL. */
void digests_close(struct digests *digests);

#endif
