#include "base/operations/mounts.h"

#include "base/base.h"

const struct mount_workload_entry mount_workloads[MOUNT_WORKLOADS] = {
    [MOUNT_POSIX] = {"posix", MODEL_POSIX, 1u << POSIX_REPLACE | 1u << POSIX_LINK | 1u << POSIX_CREATE},
    [MOUNT_LOCK] = {"lock", MODEL_LOCK, PART_FCNTL | PART_FLOCK},
    [MOUNT_APPEND] = {"append", MODEL_SET, PART_APPEND},
    [MOUNT_OVERWRITE] = {"overwrite", MODEL_REGISTER, PART_OVERWRITE},
    [MOUNT_UNLOCKED_APPEND] = {"unlocked-append", MODEL_SET, PART_APPEND},
};

enum mount_workload mount_workload_named(const char *name) {
  enum mount_workload workload = 0;
  while (workload < MOUNT_WORKLOADS && strcmp(mount_workloads[workload].name, name ?: "") != 0)
    workload++;
  return workload;
}

bool mount_workload_can_run(enum mount_workload workload, unsigned omitted) {
  assert(workload < MOUNT_WORKLOADS);
  return (mount_workloads[workload].needs & ~omitted) != 0;
}

static unsigned part_named(struct text name) {
  static const struct {
    const char *name;
    unsigned parts;
  } names[] = {{"fcntl", PART_FCNTL},        {"flock", PART_FLOCK},         {"lock", PART_FCNTL | PART_FLOCK},
               {"fstat", PART_FSTAT},        {"readdir:pages", PART_PAGES}, {"append", PART_APPEND},
               {"overwrite", PART_OVERWRITE}};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (text_equal(name, text_of(names[i].name)))
      return names[i].parts;
  const int function = model_function(&model_table[MODEL_POSIX], name);
  return function < 0 ? 0 : 1u << function;
}

unsigned mount_parts_named(const char *list) {
  unsigned parts = 0;
  for (; *list; list += strcspn(list, ",")) {
    list += strspn(list, ", ");
    parts |= part_named(text_make(list, strcspn(list, ",")));
  }
  return parts;
}

bool mount_uses_flock(struct text file) {
  return memmem(file.data, file.size, "flock", strlen("flock")) != NULL;
}
