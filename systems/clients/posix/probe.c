#include "systems/clients/posix/probe.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/operations/mounts.h"
#include "systems/clients/posix/expendable.h"
#include "systems/clients/posix/listings.h"
#include "systems/clients/posix/locks.h"
#include "systems/clients/posix/node_paths.h"

#define TIMEOUT_NS (20 * NS_PER_S)
#define FILLING_NS (10 * NS_PER_S)
#define TO_SEARCH (O_PATH | O_DIRECTORY | O_NOFOLLOW)

static bool create(int directory, const char *name, bool has_contents) {
  const int file = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0600);
  return file >= 0 && (!has_contents || contents_write(file, 1)) && close(file) == 0;
}

/* ---- The trials. Each gets a new file, and returns false with errno. ---- */

static bool try_rename(int root, const char *name) {
  return renameat(root, name, root, "renamed") == 0;
}

static bool try_lock(int root, const char *name) {
  const int file = open_or_create(root, name, O_RDWR);
  return file >= 0 && lock_try(file, name);
}

static bool try_append(int root, const char *name) {
  const int file = open_or_create(root, name, O_WRONLY | O_APPEND);
  return file >= 0 && records_append(file, 1) && close(file) == 0;
}

static bool try_overwrite(int root, const char *name) {
  const int file = open_or_create(root, name, O_WRONLY);
  return file >= 0 && contents_write(file, 2) && ftruncate(file, 1) == 0 && close(file) == 0;
}

#define APPENDS (1u << MOUNT_APPEND | 1u << MOUNT_UNLOCKED_APPEND)

/* The second rename replaces the file of the first. */
static const struct trial {
  const char *part, *shape, *phrase;
  unsigned workloads;
  bool (*works)(int root, const char *name);
} trials[] = {
    {"rename", "rename", "rename", 1u << MOUNT_POSIX, try_rename},
    {"replace", "replace", "a rename onto a file", 1u << MOUNT_POSIX, try_rename},
    {"fcntl", "acquire:fcntl", "fcntl locks", 1u << MOUNT_LOCK | 1u << MOUNT_APPEND | 1u << MOUNT_OVERWRITE,
     try_lock},
    {"flock", "acquire:flock", "flock locks", 1u << MOUNT_LOCK, try_lock},
    {"append", "add", "appends", APPENDS, try_append},
    {"overwrite", "write", "overwrites", 1u << MOUNT_OVERWRITE, try_overwrite},
};

/* Shared with the expendable process. */
static struct probe {
  enum mount_workload workload;
  unsigned omitted, fixed_count;
  int refusals[ARRAY_SIZE(trials)]; /* errno, or 0 */
} * probe;

static bool means_unsupported(int cause) {
  return cause == ENOSYS || cause == ENOTSUP || cause == ENOLCK || cause == EPERM || cause == EINVAL ||
         cause == EXDEV || cause == ESPIPE;
}

static void fill_large_directory(int root) {
  const int64_t deadline_ns = time_monotonic_ns() + FILLING_NS;
  const int large = mkdirat(root, LARGE_DIRECTORY, 0700) == 0 ? openat(root, LARGE_DIRECTORY, TO_SEARCH) : -1;
  while (large >= 0 && probe->fixed_count < FIXED_ENTRIES && time_monotonic_ns() < deadline_ns &&
         create(large, fixed_name(probe->fixed_count).text, false))
    probe->fixed_count++;
}

/* The exit of the process closes the descriptors. */
static int work(struct mount_job *job, struct error *error) {
  (void)error;
  char *path = path_join(job->mount, job->root->name);
  const int root = node_path_open(path, TO_SEARCH);
  free(path);
  if (probe->workload == MOUNT_POSIX && !(probe->omitted & (PART_PAGES | 1u << POSIX_READDIR)))
    fill_large_directory(root);
  for (size_t i = 0; i < ARRAY_SIZE(trials); i++) {
    const struct trial *trial = &trials[i];
    expendable_note_progress();
    if (trial->workloads >> probe->workload & 1 && !(probe->omitted & mount_parts_named(trial->part)) &&
        create(root, trial->part, true) && !trial->works(root, trial->part) && means_unsupported(errno))
      probe->refusals[i] = errno;
  }
  return 0;
}

static void print_event(void) {
  const char *separator = "";
  printf("{\"event\":\"probe\",\"findings\":[");
  for (size_t i = 0; i < ARRAY_SIZE(trials); i++) {
    if (probe->refusals[i] == 0)
      continue;
    printf(
        "%s{\"shape\":\"%s\",\"result\":\"unsupported\",\"message\":\"the mount refuses %s with %s\",\"leave_out\":\"%s\"}",
        separator, trials[i].shape, trials[i].phrase, strerrorname_np(probe->refusals[i]), trials[i].part);
    probe->omitted |= mount_parts_named(trials[i].part);
    separator = ",";
  }
  printf("],\"variables\":{\"" MOUNT_OMITTED_VARIABLE "\":\"%u\",\"" FIXED_VARIABLE "\":\"%u %" PRId64
         "\"}}\n",
         probe->omitted, probe->fixed_count,
         time_monotonic_ns() + (int64_t)strtoll(getenv(MOUNT_SETTLE_VARIABLE) ?: "", NULL, 10));
}

int probe_mount(const struct root *root, struct error *error) {
  probe = mmap(NULL, sizeof *probe, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (probe == MAP_FAILED)
    return error_set_errno(error, ERR_IO, "cannot map memory");
  probe->workload = mount_workload_named(getenv(MOUNT_WORKLOAD_VARIABLE));
  probe->omitted = (unsigned)strtoul(getenv(MOUNT_OMITTED_VARIABLE) ?: "", NULL, 10);
  if (expendable_run(work, &(struct mount_job){root, root->mounts[0], TIMEOUT_NS}, error) != 0)
    fprintf(stderr, "assay-posix: warning: %s\n", error->message);
  print_event();
  munmap(probe, sizeof *probe);
  return 0;
}
