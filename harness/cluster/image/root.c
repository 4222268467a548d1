/* root.c: see root.h. The image is the lower layer of an overlay. The upper one is in memory, outside the
 * reach of disk faults, and lasts until the node is wiped or gets another image, as with a container. */
#include "harness/cluster/image/root.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/process/assertions.h"
#include "base/process/node_links.h"
#include "harness/common/document.h"

/* The named volumes as tasks have left them */
#define TASK_VOLUMES NODE_LAYERS_LINK "/volumes"

/* ---- Paths ---- */

enum missing { MISSING_STAYS, MISSING_DIRECTORY, MISSING_FILE };

static char *resolve(const struct root *root, const char *path, enum missing missing) {
  if (chroot(root->path) != 0 || chdir("/") != 0)
    return NULL;
  char *parent =
      strndup(path, missing == MISSING_FILE ? (size_t)(strrchr(path, '/') - path) + 1 : strlen(path));
  if (missing != MISSING_STAYS && !file_exists(path) && directory_make(parent, NULL) == 0 &&
      missing == MISSING_FILE)
    close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  char *inside = realpath(path, NULL), *found = inside ? path_join(root->path, inside) : NULL;
  const int kept = errno;
  if (fchdir(root->outside) != 0 || chroot(".") != 0)
    abort();
  free(inside);
  free(parent);
  errno = kept;
  return found;
}

char *root_find(const struct root *root, const char *path) {
  return resolve(root, path, MISSING_STAYS);
}

/* Copies regular files, directories and links with their modes, and syncs them. `to` must not exist. */
static int copy(const char *from, const char *to, struct error *error) {
  struct stat file;
  struct bytes content = {0};
  char link[PATH_MAX] = "";
  if (lstat(from, &file) != 0 ||
      (S_ISLNK(file.st_mode) && (readlink(from, link, sizeof link - 1) < 0 || symlink(link, to) != 0)))
    return error_set_errno(error, ERR_IO, "cannot copy %s", from);
  if (!S_ISDIR(file.st_mode) && !S_ISREG(file.st_mode))
    return 0;
  int status = S_ISDIR(file.st_mode) ? directory_make(to, error)
                                     : file_read(from, &content, error) ?: file_replace(to, content.data, content.size, error);
  bytes_free(&content);
  DIR *entries = S_ISDIR(file.st_mode) ? opendir(from) : NULL;
  for (const char *name; entries && (name = directory_next(entries, from, &status, error));) {
    char *source = path_join(from, name), *target = path_join(to, name);
    status = copy(source, target, error);
    free(source);
    free(target);
  }
  if (entries)
    closedir(entries);
  const int fd = status == 0 ? open(to, O_RDONLY | O_CLOEXEC) : -1;
  if (status == 0 && (fchmod(fd, file.st_mode & 0777) != 0 || fsync(fd) != 0))
    status = error_set_errno(error, ERR_IO, "cannot write %s", to);
  close(fd);
  return status;
}

/* ---- Mounts ---- */

static int mount_at(const struct root *root, const char *source, const char *target, const char *type,
                    const char *options, struct error *error) {
  char *point = resolve(root, target, type || file_is_directory(source) ? MISSING_DIRECTORY : MISSING_FILE);
  const int status =
      point && mount(source, point, type, type ? 0 : MS_BIND | MS_REC, options) == 0
          ? 0
          : error_set_errno(error, ERR_IO, "cannot mount %s at %s in the image", source, target);
  free(point);
  return status;
}

/* Returns where the changes below `target` are kept, and creates its parent. The caller frees it. */
static char *next_changes(struct root *root, const char *target) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s/" NODE_CHANGES "/%d%s", root->layer, root->overlays++, target);
  char *parent = strndup((char *)path.data, (size_t)(strrchr((char *)path.data, '/') - (char *)path.data));
  directory_make(parent, NULL);
  free(parent);
  return (char *)path.data;
}

/* The options name descriptors, because they cannot hold every path. */
static int mount_overlay(struct root *root, const char *source, const char *target, struct error *error) {
  char *changes = next_changes(root, target), work[PATH_MAX], options[160];
  snprintf(work, sizeof work, "%s/work-%d", root->layer, root->overlays);
  int status = directory_make(changes, error) ?: directory_make(work, error);
  const int fds[] = {open(source, O_PATH | O_CLOEXEC), open(changes, O_PATH | O_CLOEXEC),
                     open(work, O_PATH | O_CLOEXEC)};
  snprintf(options, sizeof options,
           "lowerdir=/proc/self/fd/%d,upperdir=/proc/self/fd/%d,workdir=/proc/self/fd/%d,userxattr", fds[0],
           fds[1], fds[2]);
  if (status == 0 && *target)
    status = mount_at(root, source, target, "overlay", options, error);
  else if (status == 0 && mount("image", root->path, "overlay", 0, options) != 0)
    status = error_set_errno(error, ERR_UNSUPPORTED,
                             "cannot mount the image; that needs overlayfs and Linux 5.11");
  for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
    close(fds[i]);
  free(changes);
  return status;
}

/* The node may change the files, but only its own copy. */
static int mount_files(struct root *root, const char *source, const char *target, struct error *error) {
  if (file_is_directory(source))
    return mount_overlay(root, source, target, error);
  char *own = next_changes(root, target), *real = realpath(source, NULL);
  const int status = (file_exists(own) ? 0 : copy(real ?: source, own, error))
                         ?: mount_at(root, own, target, NULL, NULL, error);
  free(real);
  free(own);
  return status;
}

/* A new volume starts with what a task has left in it, or else with what the image has there. It appears in
 * one durable step, so a power loss cannot remove it or leave a part of it. */
static int mount_data(const struct root *root, const struct system_volume *volume, struct error *error) {
  const char *parent = root->group->nodes > 0 ? getenv("ASSAY_DATA") : TASK_VOLUMES;
  char unfinished[64];
  snprintf(unfinished, sizeof unfinished, ".new-%s", root->name);
  struct bytes folder = {0};
  bytes_append_format(&folder, "%s%s", volume->source ?: volume->target + 1, volume->source ? ".named" : "");
  char *name = (char *)folder.data;
  for (char *slash; (slash = strchr(name, '/'));)
    *slash = '+';
  char *path = path_join(parent, name), *partial = path_join(parent, unfinished),
       *seed = path_join(TASK_VOLUMES, name),
       *initial = volume->source && file_exists(seed) ? xstrdup(seed)
                                                      : resolve(root, volume->target, MISSING_DIRECTORY);
  int status = 0;
  if (!initial || !file_is_directory(initial))
    status = error_set(error, ERR_BAD_INPUT, "the volume %s is not a directory in the image", volume->target);
  else if (!file_exists(path))
    status = directory_remove(partial, error) ?: copy(initial, partial, error) ?:
             rename(partial, path) != 0 ? error_set_errno(error, ERR_IO, "cannot create %s", path) : directory_sync(parent, error);
  status = status ?: mount_at(root, path, volume->target, NULL, NULL, error);
  char *const texts[] = {name, path, partial, seed, initial};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
  return status;
}

static int by_depth(const void *first, const void *second) {
  const struct system_volume *a = first, *b = second;
  return strcmp(a->target, b->target) ?: a->line - b->line;
}

/* Mounts the volumes of the description, and those that only the image declares. Of several at one path, the
 * last line wins. */
static int mount_volumes(struct root *root, struct error *error) {
  const struct system_container *own = &root->group->container;
  json_t *declared = json_object_get(root->config, "Volumes"), *unused;
  struct system_volume *volumes =
      xcalloc(own->volume_count + json_object_size(declared) + 1, sizeof *volumes);
  struct words targets = {0};
  size_t count = 0;
  const char *path;
  json_object_foreach(declared, path, unused) {
    const int size = (int)strlen(path);
    words_add(&targets, "%.*s", size - (size > 0 && path[size - 1] == '/'), path);
    if (*path == '/' && size > 1)
      volumes[count++] = (struct system_volume){.target = targets.items[targets.count - 1]};
  }
  for (size_t i = 0; i < own->volume_count; i++)
    if (!own->volumes[i].host || strcmp(own->volumes[i].host, root->host) == 0)
      volumes[count++] = own->volumes[i];
  qsort(volumes, count, sizeof *volumes, by_depth);
  int status = 0;
  for (const struct system_volume *volume = volumes; volume < volumes + count && status == 0; volume++)
    if (volume + 1 < volumes + count && strcmp(volume->target, volume[1].target) == 0)
      continue;
    else if (volume->kind == VOLUME_MEMORY)
      status = mount_at(root, "tmpfs", volume->target, "tmpfs", NULL, error);
    else if (volume->kind == VOLUME_FILES)
      status = mount_files(root, volume->source, volume->target, error);
    else if (volume->kind == VOLUME_NAMED || root->group->nodes > 0)
      status = mount_data(root, volume, error);
  words_free(&targets);
  free(volumes);
  return status;
}

static int mount_shell(struct root *root, struct error *error) {
  Dl_info loader;
  char *path = dladdr((void *)getauxval(AT_BASE), &loader) != 0 ? realpath(loader.dli_fname, NULL) : NULL;
  if (!path)
    return error_set(error, ERR_UNSUPPORTED, "cannot find the dynamic loader of this machine");
  int status = mount_files(root, "/bin/sh", ROOT_SHELL, error) ?: mount_files(root, "/usr/bin/env", ROOT_ENV, error) ?: mount_files(root, path, ROOT_LOADER, error);
  *strrchr(path, '/') = '\0';
  status = status ?: mount_files(root, path, ROOT_LIBRARIES, error);
  free(path);
  return status;
}

static int mount_machine(struct root *root, struct error *error) {
  const bool is_node = root->group->nodes > 0;
  char *spool = xstrdup(getenv(SDK_OUTPUT) ?: "");
  *(strrchr(spool, '/') ?: spool) = '\0';
  const char *const binds[][2] = {{"/proc", "/proc"},
                                  {spool, ROOT_SPOOL},
                                  {"/dev", "/dev"},
                                  {"/sys", "/sys"},
                                  {is_node ? getenv("ASSAY_DATA") : NULL, ROOT_DATA},
                                  {is_node ? getenv("ASSAY_SHARED") : NULL, ROOT_SHARED},
                                  {getenv("ASSAY_CLOCK_PAGE"), NODE_IMAGE_CLOCK}};
  char *hostname = path_join(root->layer, "hostname");
  struct bytes line = {0};
  bytes_append_format(&line, "%s\n", root->host);
  int status = file_replace(hostname, line.data, line.size, error) ?: mount_at(root, hostname, "/etc/hostname", NULL, NULL, error)
               ?: mount_files(root, "/etc/hosts", "/etc/hosts", error) ?: mount_files(root, root->system->directory, ROOT_FOLDER, error);
  for (size_t i = 0; i < ARRAY_SIZE(binds) && status == 0; i++)
    if (binds[i][0] && file_exists(binds[i][0]))
      status = mount_at(root, binds[i][0], binds[i][1], NULL, NULL, error);
  bytes_free(&line);
  free(hostname);
  free(spool);
  return status;
}

/* Empties the layer if it belongs to another image. */
static int prepare_layer(const struct root *root, struct error *error) {
  char *mark = path_join(root->layer, root->digest);
  const int status = file_exists(mark) ? 0
                                       : directory_remove(root->layer, error) ?: directory_make(root->path, error)
                                             ?: directory_make(TASK_VOLUMES, error) ?: directory_make(mark, error);
  free(mark);
  return status;
}

int root_mount(struct root *root, struct error *error) {
  assert(root->digest && !root->path);
  char *image = system_image_directory(root->digest), *files = path_join(image, "rootfs");
  const json_t *document = document_read_in(image, "config.json", error);
  root->config = json_object_get(document, "config");
  root->layer = path_join(NODE_LAYERS_LINK, root->name);
  root->path = path_join(root->layer, "root");
  int status = document ? prepare_layer(root, error) : ERR_NOT_FOUND;
  if (status == 0 && (unshare(CLONE_NEWNS) != 0 || (root->outside = open("/", O_PATH | O_CLOEXEC)) < 0))
    status = error_set_errno(error, ERR_UNSUPPORTED, "cannot create a mount namespace for the image");
  status = status ?: mount_overlay(root, files, "", error) ?: mount_machine(root, error) ?: mount_shell(root, error)
           ?: mount_volumes(root, error);
  free(files);
  free(image);
  return status;
}
