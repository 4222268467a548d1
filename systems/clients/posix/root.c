#include "systems/clients/posix/root.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/containers/words.h"
#include "systems/clients/posix/contents.h"
#include "systems/clients/posix/expendable.h"

#define CACHE_SECONDS 3 /* How long a mount may take to show the changes of another */
#define POLL_US 100000
#define DEPTH_MAX 32
#define TO_LIST (O_RDONLY | O_DIRECTORY | O_NOFOLLOW)

/* ---- The work of one expendable process, whose exit closes its descriptors ---- */

static int refuse(const char *action, const char *mount, struct error *error) {
  const int cause = errno;
  const bool is_missing = cause == ENOENT || cause == ENOTDIR || cause == ELOOP || cause == ENAMETOOLONG,
             is_read_only = cause == EROFS || cause == EACCES || cause == EPERM;
  const char *fix = "check the mount and its servers";
  if (is_missing)
    fix = "name an existing directory of the mounted file system";
  else if (is_read_only)
    fix = "name a directory that this user can write to";
  return error_set(error, is_missing || is_read_only ? ERR_BAD_INPUT : ERR_IO, "cannot %s %s: %s; %s", action,
                   shell_word(mount), strerror(cause), fix);
}

static int check_mount(const char *mount, const char *root, struct error *error) {
  (void)root;
  if (chdir(mount) != 0)
    return refuse("open", mount, error);
  return access(".", W_OK) == 0 ? 0 : refuse("write to", mount, error);
}

static int create(const char *mount, const char *root, struct error *error) {
  return chdir(mount) == 0 && mkdir(root, 0700) == 0 ? 0 : refuse("create a new directory in", mount, error);
}

static int write_probe(const char *mount, const char *root, struct error *error) {
  const int64_t deadline_ns = time_monotonic_ns() + CACHE_SECONDS * NS_PER_S;
  if (chdir(mount) != 0)
    return refuse("open", mount, error);
  int directory;
  while ((directory = open(root, TO_LIST)) < 0 && errno == ENOENT) {
    if (time_monotonic_ns() > deadline_ns)
      return error_set(error, ERR_NOT_FOUND, "the root is missing");
    usleep(POLL_US);
  }
  char name[32];
  snprintf(name, sizeof name, "probe.%d", (int)getpid());
  const int file =
      directory < 0 ? -1 : openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0600);
  return file >= 0 && contents_write(file, 1) && close(file) == 0
             ? 0
             : refuse("write a file below", mount, error);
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

static int remove_tree(const char *mount, const char *root, struct error *error) {
  const int parent = open(mount, O_PATH | O_DIRECTORY);
  for (int second = 0; parent >= 0; second++) {
    if (remove_entry(parent, root, 0))
      return 0;
    if (errno != ENOTEMPTY || second == CACHE_SECONDS)
      break;
    sleep(1);
  }
  return error_set_errno(error, errno == ENOENT ? ERR_BAD_INPUT : ERR_IO, "cannot remove %s from %s", root,
                         shell_word(mount));
}

/* ---- All mounts ---- */

int root_create(const struct root *root, struct error *error) {
  int status = 0;
  assert(root->mount_count > 0);
  for (size_t i = 0; i < root->mount_count && status == 0; i++)
    status = expendable_run(check_mount, root->mounts[i], root->name, error);
  return status ?: expendable_run(create, root->mounts[0], root->name, error);
}

int root_check(const struct root *root, struct error *error) {
  int status = 0;
  for (size_t i = 0; i < root->mount_count && status == 0; i++) {
    status = expendable_run(write_probe, root->mounts[i], root->name, error);
    if (status == ERR_NOT_FOUND)
      status = error_set(
          error, ERR_BAD_INPUT,
          "a directory created in %s did not appear in %s within %d s; each --dir must be the same directory of the same file system",
          shell_word(root->mounts[0]), shell_word(root->mounts[i]), CACHE_SECONDS);
  }
  return status;
}

int root_remove(const struct root *root, struct error *error) {
  const int status = expendable_run(remove_tree, root->mounts[0], root->name, error);
  for (size_t i = 1; i < root->mount_count && status != 0; i++)
    if (expendable_run(remove_tree, root->mounts[i], root->name, NULL) == 0)
      return 0;
  return status;
}
