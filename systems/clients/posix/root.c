#include "systems/clients/posix/root.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/containers/words.h"
#include "systems/clients/posix/contents.h"
#include "systems/clients/posix/expendable.h"
#include "systems/clients/posix/nfs.h"
#include "systems/clients/posix/node_paths.h"

#define CACHE_MARGIN_NS (3 * NS_PER_S)
#define TIMEOUT_NS (10 * NS_PER_S)
#define POLL_US 100000
#define DEPTH_MAX 32
#define TO_LIST (O_RDONLY | O_DIRECTORY | O_NOFOLLOW)

/* ---- The work of one expendable process, whose exit closes its descriptors ---- */

static int refuse(const char *action, const char *mount, struct error *error) {
  const int cause = errno;
  const bool is_missing = cause == ENOENT || cause == ENOTDIR || cause == ELOOP || cause == ENAMETOOLONG,
             is_read_only = cause == EROFS || cause == EACCES || cause == EPERM;
  const char *fix = "check the mount and its servers";
  if (is_missing && getenv("ASSAY_NAME") && !node_path_is(mount))
    fix = "name an existing directory, or write node:DIR if the node mounts it";
  else if (is_missing)

    fix = "name an existing directory of the mounted file system";
  else if (is_read_only)
    fix = "name a directory that this user can write to";
  return error_set(error, is_missing || is_read_only ? ERR_BAD_INPUT : ERR_IO, "cannot %s %s: %s; %s", action,
                   shell_word(mount), strerror(cause), fix);
}

/* A node creates its mount point before it mounts, and a run must not work in the plain directory. */
static int enter_node_mount(const char *mount, struct error *error) {
  const int directory = node_path_open(mount, O_PATH | O_DIRECTORY);
  struct statx status;
  if (directory < 0 || statx(directory, "", AT_EMPTY_PATH, 0, &status) != 0 || fchdir(directory) != 0)
    return refuse("open", mount, error);
  if (status.stx_attributes & STATX_ATTR_MOUNT_ROOT)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "%s is not a mount point; name the directory that the node mounts, and see its log",
                   shell_word(mount));
}

/* An NFS server that responds at all gets the time of its grace period too. */
static int enter(struct mount_job *job, struct error *error) {
  if (node_path_is(job->mount) && enter_node_mount(job->mount, error) != 0)
    return error->code;
  if (!node_path_is(job->mount) && chdir(job->mount) != 0)
    return refuse("open", job->mount, error);
  if (nfs_holds(open(".", O_PATH)) > 0)
    job->timeout_ns += NFS_GRACE_NS;
  expendable_note_progress();
  return 0;
}

static int check_mount(struct mount_job *job, struct error *error) {
  return enter(job, error) ?: (access(".", W_OK) == 0 ? 0 : refuse("write to", job->mount, error));
}

static int create(struct mount_job *job, struct error *error) {
  return enter(job, error)
             ?: (mkdir(job->root->name, 0700) == 0 ? 0
                                                   : refuse("create a new directory in", job->mount, error));
}

static int write_probe(struct mount_job *job, struct error *error) {
  const struct root *root = job->root;
  if (enter(job, error) != 0)
    return error->code;
  const int64_t wait_ns = root->cache_ns + CACHE_MARGIN_NS, deadline_ns = time_monotonic_ns() + wait_ns;
  int directory;
  while ((directory = open(root->name, TO_LIST)) < 0 && errno == ENOENT) {
    if (time_monotonic_ns() > deadline_ns)
      return error_set(
          error, ERR_BAD_INPUT,
          "a directory created in %s did not appear in %s within %.0f s; each --dir must be the same directory of the same file system, and a cache needs --consistency stale:TIMEOUT",
          shell_word(root->mounts[0]), shell_word(job->mount), (double)wait_ns / NS_PER_S);
    expendable_note_progress();
    usleep(POLL_US);
  }
  char name[32];
  struct stat status;
  snprintf(name, sizeof name, "probe.%d", (int)getpid());
  const int file =
      directory < 0 ? -1 : openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0600);
  if (file < 0 || !contents_write(file, 1) || close(file) != 0 || fstat(directory, &status) != 0)
    return refuse("write a file below", job->mount, error);
  job->device = status.st_dev;
  return 0;
}

static bool remove_entry(int parent, const char *name, int depth);

/* Lists all names first, because some file systems skip entries if others are removed meanwhile. Closes
 * `directory`. */
static void remove_children(int directory, int depth) {
  DIR *listing = fdopendir(directory);
  if (!listing) {
    close(directory);
    return;
  }
  struct words names = {0};
  for (const struct dirent *entry; (entry = readdir(listing));)
    if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
      words_add(&names, "%s", entry->d_name);
  for (size_t i = 0; i < names.count; i++)
    remove_entry(directory, names.items[i], depth + 1);
  words_free(&names);
  closedir(listing);
}

/* Only a directory that refuses to go because it has entries is entered. A mount point gives EBUSY instead.
 */
static bool remove_entry(int parent, const char *name, int depth) {
  expendable_note_progress();
  if (unlinkat(parent, name, 0) == 0 || unlinkat(parent, name, AT_REMOVEDIR) == 0)
    return true;
  const int directory =
      (errno == ENOTEMPTY || errno == EEXIST) && depth < DEPTH_MAX ? openat(parent, name, TO_LIST) : -1;
  if (directory < 0)
    return false;
  remove_children(directory, depth);
  return unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

static int remove_tree(struct mount_job *job, struct error *error) {
  const struct root *root = job->root;
  const int parent = open(job->mount, O_PATH | O_DIRECTORY);
  for (int64_t waited_ns = 0; parent >= 0; waited_ns += NS_PER_S) {
    if (remove_entry(parent, root->name, 0))
      return 0;
    if (errno != ENOTEMPTY || waited_ns >= root->cache_ns + CACHE_MARGIN_NS)
      break;
    sleep(1);
  }
  return error_set_errno(error, errno == ENOENT ? ERR_BAD_INPUT : ERR_IO, "cannot remove %s from %s",
                         root->name, shell_word(job->mount));
}

/* ---- All mounts ---- */

static int prepare(mount_work *work, const struct root *root, size_t mount, dev_t *device,
                   struct error *error) {
  assert(mount < root->mount_count);
  struct mount_job job = {root, root->mounts[mount],
                          root->timeout_ns > TIMEOUT_NS ? root->timeout_ns : TIMEOUT_NS,
                          root->timeout_ns > 0};
  const int status = expendable_run(work, &job, error);
  if (device)
    *device = job.device;
  return status;
}

int root_create(const struct root *root, struct error *error) {
  int status = 0;
  for (size_t i = 0; i < root->mount_count && status == 0; i++)
    status = prepare(check_mount, root, i, NULL, error);
  return status ?: prepare(create, root, 0, NULL, error);
}

static void compare_mounts(const struct root *root, const dev_t *devices, size_t one, size_t other,
                           struct error *warning) {
  const char *first = shell_word(root->mounts[one]), *second = shell_word(root->mounts[other]);
  if (devices[one] == devices[other])
    error_set(
        warning, ERR_UNSUPPORTED,
        "%s and %s share one cache, so the run cannot compare them; mount the file system once for each (NFS: nosharecache)",
        first, second);
  else if (nfs_is_one_client("/proc/self/mountinfo", devices[one], devices[other]))
    error_set(
        warning, ERR_UNSUPPORTED,
        "%s and %s are one NFS 4 client, so the server recalls no delegation, and reads can be stale without its fault; see docs/how-to/file-system.md",
        first, second);
}

int root_check(const struct root *root, struct error *warning, struct error *error) {
  dev_t *devices = xcalloc(root->mount_count, sizeof *devices);
  int status = 0;
  for (size_t i = 0; i < root->mount_count && status == 0; i++) {
    status = prepare(write_probe, root, i, &devices[i], error);
    for (size_t earlier = 0; earlier < i && status == 0 && warning->code == 0; earlier++)
      compare_mounts(root, devices, earlier, i, warning);
  }
  free(devices);
  return status;
}

int root_remove(const struct root *root, struct error *error) {
  const int status =
      expendable_run(remove_tree, &(struct mount_job){root, root->mounts[0], TIMEOUT_NS}, error);
  for (size_t i = 1; i < root->mount_count && status != 0; i++)
    if (expendable_run(remove_tree, &(struct mount_job){root, root->mounts[i], TIMEOUT_NS}, NULL) == 0)
      return 0;
  return status;
}
