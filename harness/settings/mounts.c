#include "harness/settings/mounts.h"

#include <inttypes.h>

#include "harness/settings/probe.h"

bool mounts_have_workloads(const struct settings *settings) {
  return settings->cluster.system->has_mounts && settings->cluster.system->probe;
}

enum mount_workload mounts_workload(const struct settings *settings) {
  return mounts_have_workloads(settings) ? mount_workload_named(settings->workload) : MOUNT_WORKLOADS;
}

int mounts_select_workload(const struct settings *settings, struct error *error) {
  if (mounts_workload(settings) == MOUNT_WORKLOADS)
    return error_set(error, ERR_BAD_INPUT,
                     "--workload: a mount has no workload '%s'; use " MOUNT_WORKLOAD_NAMES,
                     shortened(shown(settings->workload), 60));
  system_use_workload(settings->cluster.system, settings->workload);
  return 0;
}

/* At a weaker level, a size and the contents may have different ages. */
unsigned mounts_omitted(const struct settings *settings, const json_t *probe) {
  unsigned omitted = consistency_is_weak(settings->consistency) ? PART_FSTAT : 0;
  struct probe_finding finding;
  for (size_t i = 0; i < settings->leave_out.count; i++)
    omitted |= mount_parts_named(settings->leave_out.items[i]);
  for (size_t i = 0; probe_finding(probe, i, &finding); i++)
    omitted |= mount_parts_named(finding.leave_out);
  return omitted;
}

bool mounts_can_run(const struct settings *settings, const json_t *probe) {
  return !mounts_have_workloads(settings) ||
         mount_workload_can_run(mounts_workload(settings), mounts_omitted(settings, probe));
}

unsigned mounts_searched_workloads(const struct settings *settings) {
  unsigned found = 0;
  if (!mounts_have_workloads(settings) || settings->search_ns == 0 || settings->given.workload)
    return 0;
  for (enum mount_workload workload = 0; workload < MOUNT_SEARCHED; workload++)
    found |= (unsigned)mount_workload_can_run(workload, mounts_omitted(settings, NULL)) << workload;
  return found;
}

bool mounts_list_pages(const struct settings *settings) {
  return mounts_workload(settings) == MOUNT_POSIX &&
         !(mounts_omitted(settings, NULL) & (PART_PAGES | 1u << POSIX_READDIR));
}

void mounts_add_variables(const struct settings *settings, struct words *variables) {
  if (!mounts_have_workloads(settings))
    return;
  words_add(variables, MOUNT_WORKLOAD_VARIABLE "=%s", settings->workload);
  words_add(variables, MOUNT_OMITTED_VARIABLE "=%u", mounts_omitted(settings, NULL));
  words_add(variables, MOUNT_SETTLE_VARIABLE "=%" PRId64, settings_settle_ns(settings));
}
