/* node_links.h: how a client in a sandbox finds the mounts of its node. */
#ifndef ASSAY_BASE_PROCESS_NODE_LINKS_H
#define ASSAY_BASE_PROCESS_NODE_LINKS_H

/* In a system description, the prefix of a path that is resolved as the node would resolve it. */
#define NODE_PATH_PREFIX "node:"

/* Two symbolic links for each node that runs, by its name: to /proc/PID of its command, and to its directory.
 */
#define NODE_PROCESS_LINK "/run/assay-%s.process"
#define NODE_DIRECTORY_LINK "/run/assay-%s.directory"

#endif
