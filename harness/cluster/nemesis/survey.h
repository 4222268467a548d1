/* survey.h: finds out which faults this machine and user can inject, before any test.
 *
 * A probe sets up a cluster with the code that a run uses, starts no node, and asks the nemesis what it would
 * skip. With the netns provider this happens in a sandbox, on the sandbox's own tmpfs. With the host provider
 * it happens in a temporary directory. */
#ifndef ASSAY_HARNESS_CLUSTER_NEMESIS_SURVEY_H
#define ASSAY_HARNESS_CLUSTER_NEMESIS_SURVEY_H

#include <jansson.h>

#include "harness/settings/cluster.h"

/* The capabilities that depend on the machine, under the names that `assay doctor` uses. */
#define MACHINE_CAPABILITIES 4
extern const struct machine_capability {
  const char *name;
  enum capability capability;
  bool needs_namespaces;
} machine_capabilities[MACHINE_CAPABILITIES];

/* Probes a cluster that is set up for a list of faults. Returns what is unavailable as {"faults": {FAULT:
 * reason}, "machine": {NAME: reason}, "link"}, or {"error"} if the cluster cannot be set up. Returns NULL
 * with an error if the probe itself fails. */
json_t *survey_machine(const struct cluster_settings *settings, const char *faults, struct error *error);

#endif
