/* node_paths.h: resolves a path "node:PATH" in the mount namespace of the client's node.
 *
 * The client does not join that namespace. It would keep the mounts of a killed node alive, and miss the new
 * ones. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_NODE_PATHS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_NODE_PATHS_H

#include <limits.h>

#include "base/base.h"

bool node_path_is(const char *path);

/* Like open(), for both kinds of path. Fails with ENOENT while the node is down. */
int node_path_open(const char *path, int flags);

/* Writes the name of the file that has the statistics of the mounts in which `path` is resolved. */
void node_path_mountstats(const char *path, char name[PATH_MAX]);

/* Returns true if the node has mounted another file system at or above an ordinary path. */
bool node_path_is_hidden(const char *path);

#endif
