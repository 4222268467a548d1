/* mounts.h: the workload of a run on mounts, and what it leaves out. `probe` is the event of
 * harness/settings/probe.h, or NULL. */
#ifndef ASSAY_HARNESS_SETTINGS_MOUNTS_H
#define ASSAY_HARNESS_SETTINGS_MOUNTS_H

#include "base/operations/mounts.h"
#include "harness/settings/settings.h"

/* Returns true for --dir, and for a description with the built-in client posix. */
bool mounts_have_workloads(const struct settings *settings);

/* Validates --workload, and gives the system its model. */
int mounts_select_workload(const struct settings *settings, struct error *error);

/* Returns MOUNT_WORKLOADS for another system. */
enum mount_workload mounts_workload(const struct settings *settings);

/* Returns the bit set of the parts and functions that the load does without. */
unsigned mounts_omitted(const struct settings *settings, const json_t *probe);

/* Returns false only if a mount supports too little of the workload. */
bool mounts_can_run(const struct settings *settings, const json_t *probe);

/* Returns the bit set of the workloads that a search goes through, or 0 if the run has only its own. */
unsigned mounts_searched_workloads(const struct settings *settings);

bool mounts_list_pages(const struct settings *settings);

/* Appends NAME=VALUE for the probe and the clients. */
void mounts_add_variables(const struct settings *settings, struct words *variables);

#endif
