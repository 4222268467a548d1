/* node_links.h: how the processes of a sandbox find the mounts of a node. */
#ifndef ASSAY_BASE_PROCESS_NODE_LINKS_H
#define ASSAY_BASE_PROCESS_NODE_LINKS_H

/* In a system description, the prefix of a path that is resolved as the node would resolve it. */
#define NODE_PATH_PREFIX "node:"

/* Two symbolic links for each node that runs, by its name: to /proc/PID of its command, and to its directory.
 */
#define NODE_PROCESS_LINK "/run/assay-%s.process"
#define NODE_DIRECTORY_LINK "/run/assay-%s.directory"

/* A link to a directory in memory that has a folder for each node in an image. The files that the node has
 * changed outside its volumes are in NODE_CHANGES/N/ of that folder, for any N, under their paths in the
 * image. */
#define NODE_LAYERS_LINK "/run/assay-layers"
#define NODE_CHANGES "changes"
/* Where a node in an image finds its clock page. */
#define NODE_IMAGE_CLOCK "/.assay/clock"

#endif
