/* layers.h: finds the files that nodes in images change under load outside their volumes, where disk faults
 * miss them.
 *
 * A preallocated file changes without growing, and a mapped one without a new time stamp, so the contents
 * count too. What a process writes before it listens does not count, because entry points write their
 * configuration at every start. */
#ifndef ASSAY_NEMESIS_INJECT_LAYERS_H
#define ASSAY_NEMESIS_INJECT_LAYERS_H

#include <jansson.h>

#include "nemesis/cluster/cluster.h"

/* Starts as zeros. */
struct layers {
  struct {
    int64_t started_ns; /* The start of the last process that was seen under load */
    int64_t since_ns;   /* When that was, on the wall clock */
    bool listens;
    json_t *hashes; /* Of the files then, by their paths on the host */
  } of[CLUSTER_NODES_MAX];
  json_t *files; /* The largest size of each path, or NULL */
};

/* Call this when the load begins, and whenever more operations have succeeded. */
void layers_note_load(struct layers *layers, const struct cluster *cluster);

/* Adds to `files`. Call this before a fault may restart the node, and after the load. */
void layers_inspect(struct layers *layers, const struct cluster *cluster, size_t node);

void layers_free(struct layers *layers);

#endif
