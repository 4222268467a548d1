#include "harness/search/rotation.h"

#include "harness/document.h"
#include "harness/features/features.h"
#include "harness/situations/situations.h"

struct rotation rotation_begin(const struct settings *settings) {
  return (struct rotation){.usable = mounts_searched_workloads(settings)};
}

bool rotation_has_tried_all(const struct rotation *rotation) {
  for (enum mount_workload workload = 0; workload < MOUNT_WORKLOADS; workload++)
    if (rotation->usable >> workload & 1 && rotation->runs[workload] == 0)
      return false;
  return true;
}

void rotation_choose(const struct rotation *rotation, size_t episode, struct settings *settings) {
  assert(episode < STRATEGY_EPISODES);
  enum mount_workload best = MOUNT_WORKLOADS;
  for (enum mount_workload next = 0; next < MOUNT_WORKLOADS; next++)
    if (rotation->usable >> next & 1 &&
        (best == MOUNT_WORKLOADS ||
         (COMPARE(rotation->runs_in_episode[next][episode], rotation->runs_in_episode[best][episode])
              ?: COMPARE(rotation->runs[next], rotation->runs[best])) < 0))
      best = next;
  if (best == MOUNT_WORKLOADS)
    return;
  settings->workload = mount_workloads[best].name;
  struct flag_list *left_out = &settings->leave_out;
  if (rotation->has_broken_locks && best > MOUNT_LOCK && left_out->count + 1 < ARRAY_SIZE(left_out->items))
    left_out->items[left_out->count++] = "fcntl";
}

bool rotation_drop_unsupported(struct rotation *rotation, const struct settings *settings,
                               const json_t *result) {
  const unsigned own = 1u << mounts_workload(settings);
  if (!(rotation->usable & ~own) || !document_boolean(result, "unsupported", false) ||
      rotation->runs[mounts_workload(settings)] > 0)
    return false;
  rotation->usable &= ~own;
  return true;
}

void rotation_record(struct rotation *rotation, size_t episode, const struct settings *settings,
                     const json_t *result, bool is_conclusive) {
  const enum mount_workload workload = mounts_workload(settings);
  if (rotation->usable == 0)
    return;
  assert(workload < MOUNT_WORKLOADS);
  rotation->runs[workload]++;
  rotation->runs_in_episode[workload][episode]++;
  rotation->conclusive |= (unsigned)is_conclusive << workload;
  const json_t *locks = situations_find(json_object_get(result, "features"), FEATURE_OF_FCNTL);
  rotation->has_broken_locks |= strcmp(document_string(locks, "result", ""), "violated") == 0 &&
                                json_object_size(json_object_get(result, "faults")) == 0;
}

const char *rotation_doubtful_workload(const struct rotation *rotation) {
  for (enum mount_workload workload = 0; workload < MOUNT_WORKLOADS; workload++)
    if (rotation->runs[workload] > 0 && !(rotation->conclusive >> workload & 1))
      return mount_workloads[workload].name;
  return NULL;
}
