/* version.h: asks a system for its version, with the key `version` of its description. */
#ifndef ASSAY_HARNESS_CLUSTER_VERSION_H
#define ASSAY_HARNESS_CLUSTER_VERSION_H

#include "harness/settings/cluster.h"

/* Returns the first line that the command prints and the digests of the images, or NULL if there is neither.
 * The caller frees it. There is no line if the nodes run on other hosts, or, after a warning from `program`,
 * if the command fails. */
char *system_version(const struct cluster_settings *settings, const char *program);

/* Returns true if the key `version` prints something else with the variables of --old. */
bool system_has_two_versions(const struct cluster_settings *settings, const char *program);

#endif
