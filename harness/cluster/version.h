/* version.h: asks a system for its version, with the key `version` of its description. */
#ifndef ASSAY_HARNESS_CLUSTER_VERSION_H
#define ASSAY_HARNESS_CLUSTER_VERSION_H

#include "harness/settings/cluster.h"

/* Returns the first line that the command prints, which the caller frees. Returns NULL if there is no such
 * key or the nodes run on other hosts, and also, after a warning from `program`, if the command fails. */
char *system_version(const struct cluster_settings *settings, const char *program);

#endif
