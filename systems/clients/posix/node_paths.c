#include "systems/clients/posix/node_paths.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/process/node_links.h"

static const char *node_name(void) {
  return getenv("ASSAY_NAME") ?: "";
}

bool node_path_is(const char *path) {
  return *node_name() && text_begins(text_of(path), text_of(NODE_PATH_PREFIX));
}

static int open_in_node(const char *path, int flags) {
  const struct open_how how = {.flags = (unsigned)flags, .resolve = RESOLVE_IN_ROOT};
  char link[PATH_MAX], directory[PATH_MAX] = "/";
  snprintf(link, sizeof link, NODE_DIRECTORY_LINK, node_name());
  if (*path != '/' && readlink(link, directory, sizeof directory - 1) < 0)
    return -1;
  snprintf(link, sizeof link, NODE_PROCESS_LINK "/root", node_name());
  const int root = open(link, O_PATH | O_DIRECTORY);
  if (root < 0)
    return -1;
  char *absolute = path_join(directory, path);
  const int file = (int)syscall(SYS_openat2, root, absolute, &how, sizeof how), cause = errno;
  free(absolute);
  close(root);
  errno = cause;
  return file;
}

int node_path_open(const char *path, int flags) {
  return node_path_is(path) ? open_in_node(path + strlen(NODE_PATH_PREFIX), flags) : open(path, flags);
}

void node_path_mountstats(const char *path, char name[PATH_MAX]) {
  if (node_path_is(path))
    snprintf(name, PATH_MAX, NODE_PROCESS_LINK "/mountstats", node_name());
  else
    snprintf(name, PATH_MAX, "/proc/self/mountstats");
}

/* Closes `file`. Returns 0 after an error. */
static dev_t device_of(int file) {
  struct statx status = {0};
  if (file < 0)
    return 0;
  statx(file, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &status);
  close(file);
  return makedev(status.stx_dev_major, status.stx_dev_minor);
}

/* A node's private /tmp is Assay's own mount. */
bool node_path_is_hidden(const char *path) {
  const dev_t theirs = *path == '/' ? device_of(open_in_node(path, O_PATH)) : 0;
  return theirs != 0 && theirs != device_of(open(path, O_PATH)) &&
         theirs != device_of(open_in_node("/tmp", O_PATH)) &&
         theirs != device_of(open_in_node("/dev/shm", O_PATH));
}
