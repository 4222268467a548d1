/* failing_files.c: see failing_files.h.
 *
 * After a simulated power loss, a file has the content of its last sync, and a name that was created or
 * changed since the last sync of its directory is reverted. Overwriting is not modelled, because the files
 * under test only grow. */
#include "failing_files.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

static struct failing_files failing;
static _Atomic uint64_t counts[FILE_CALLS];
static _Atomic int64_t full_until_ns;

/* -- Tracking unsynced state ----------------------------------------------------------------------------- */

/* The size of a file at its last sync. */
struct synced_content {
  struct synced_content *next;
  ino_t inode;
  int fd;
  off_t durable_size;
};

/* A name that was made or replaced since the last sync of its directory. */
struct unsynced_name {
  struct unsynced_name *next;
  char *path, *from, *before; /* `from` is NULL for a creation; `before` is NULL if nothing was replaced */
};

static struct synced_content *contents;
static struct unsynced_name *changes;
static pthread_mutex_t unsynced_mutex = PTHREAD_MUTEX_INITIALIZER;

static void note_content(int fd, bool is_synced) {
  struct stat info;
  if (!failing.loses_power || fstat(fd, &info) != 0 || !S_ISREG(info.st_mode))
    return;
  pthread_mutex_lock(&unsynced_mutex);
  struct synced_content *content = contents;
  while (content && content->inode != info.st_ino)
    content = content->next;
  if (!content) {
    content = xcalloc(1, sizeof *content);
    *content = (struct synced_content){
        .next = contents, .inode = info.st_ino, .fd = dup(fd), .durable_size = info.st_size};
    contents = content;
  }
  if (is_synced)
    content->durable_size = info.st_size;
  pthread_mutex_unlock(&unsynced_mutex);
}

static void note_change(const char *path, const char *from, const char *before) {
  pthread_mutex_lock(&unsynced_mutex);
  struct unsynced_name *change = xcalloc(1, sizeof *change);
  *change = (struct unsynced_name){.next = changes,
                                   .path = xstrdup(path),
                                   .from = from ? xstrdup(from) : NULL,
                                   .before = before ? xstrdup(before) : NULL};
  changes = change;
  pthread_mutex_unlock(&unsynced_mutex);
}

static bool is_inside(const char *path, const char *directory) {
  const char *slash = strrchr(path, '/');
  return slash && (size_t)(slash - path) == strlen(directory) &&
         strncmp(path, directory, (size_t)(slash - path)) == 0;
}

static void note_directory_sync(const char *directory) {
  pthread_mutex_lock(&unsynced_mutex);
  for (struct unsynced_name **at = &changes; *at;)
    if (is_inside((*at)->path, directory))
      *at = (*at)->next;
    else
      at = &(*at)->next;
  pthread_mutex_unlock(&unsynced_mutex);
}

/* Simulates a power loss. Names are reverted newest first, so that a name that changed twice gets its
 * original file back. */
static void lose_power(void) {
  pthread_mutex_lock(&unsynced_mutex);
  for (const struct unsynced_name *change = changes; change; change = change->next) {
    if (change->from)
      REAL(rename)(change->path, change->from);
    else
      unlink(change->path);
    if (change->before)
      REAL(rename)(change->before, change->path);
  }
  for (const struct synced_content *content = contents; content; content = content->next)
    if (REAL(ftruncate)(content->fd, content->durable_size) != 0)
      abort();
  _exit(0);
}

/* ---- Which call fails ---- */

void failing_files_begin(const struct failing_files *next) {
  failing = *next;
  for (size_t call = 0; call < FILE_CALLS; call++)
    counts[call] = 0;
  full_until_ns = 0;
}

uint64_t failing_files_count(enum file_call call) {
  return counts[call];
}

static bool is_watched(const char *path) {
  return failing.directory && strncmp(path, failing.directory, strlen(failing.directory)) == 0;
}

static bool path_of(int fd, char *path) {
  char link[64];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const ssize_t size = readlink(link, path, PATH_MAX - 1);
  path[size > 0 ? size : 0] = '\0';
  return size > 0 && is_watched(path);
}

/* Returns true, and sets errno, if this call must fail. */
static bool fails(enum file_call call, const char *path) {
  const uint64_t number = atomic_fetch_add(&counts[call], 1) + 1;
  const bool here = call == failing.call && number == failing.at;
  if (here) {
    full_until_ns = failing.for_ns > 0 ? time_monotonic_ns() + failing.for_ns : 0;
    if (failing.loses_power)
      lose_power();
  }
  const bool full = full_until_ns > 0 && (call == CALL_CREATE || call == CALL_WRITE) &&
                    time_monotonic_ns() < full_until_ns &&
                    !(failing.probe_succeeds && strstr(path, "/.room-"));
  if (here || full)
    errno = failing.error;
  return here || full;
}

static bool fails_at(enum file_call call, int fd) {
  char path[PATH_MAX];
  if (!failing.directory || !path_of(fd, path))
    return false;
  if (fails(call, path))
    return true;
  if (call == CALL_WRITE)
    note_content(fd, false);
  return false;
}

static int sync_with(int (*sync)(int fd), int fd) {
  char path[PATH_MAX];
  if (fails_at(CALL_SYNC, fd))
    return -1;
  const int result = sync(fd);
  if (result == 0 && failing.loses_power && path_of(fd, path)) {
    note_content(fd, true);
    note_directory_sync(path);
  }
  return result;
}

/* -- The overridden calls -------------------------------------------------------------------------------- */

ssize_t write(int fd, const void *data, size_t size) {
  return fails_at(CALL_WRITE, fd) ? -1 : REAL(write)(fd, data, size);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
  return fails_at(CALL_WRITE, fd) ? -1 : REAL(pwrite)(fd, data, size, offset);
}

ssize_t pwrite64(int fd, const void *data, size_t size, off_t offset) {
  return pwrite(fd, data, size, offset);
}

int fallocate(int fd, int mode, off_t offset, off_t size) {
  return fails_at(CALL_WRITE, fd) ? -1 : REAL(fallocate)(fd, mode, offset, size);
}

int posix_fallocate(int fd, off_t offset, off_t size) {
  return fails_at(CALL_WRITE, fd) ? errno : REAL(posix_fallocate)(fd, offset, size);
}

int ftruncate(int fd, off_t size) {
  return fails_at(CALL_WRITE, fd) ? -1 : REAL(ftruncate)(fd, size);
}

int fsync(int fd) {
  return sync_with(REAL(fsync), fd);
}

int fdatasync(int fd) {
  return sync_with(REAL(fdatasync), fd);
}

struct dirent *readdir(DIR *directory) {
  return fails_at(CALL_LIST, dirfd(directory)) ? NULL : REAL(readdir)(directory);
}

int rename(const char *from, const char *to) {
  if (is_watched(to) && fails(CALL_RENAME, to))
    return -1;
  char before[PATH_MAX];
  static _Atomic unsigned number;
  snprintf(before, sizeof before, "%s/before-%u", failing.directory, atomic_fetch_add(&number, 1));
  const bool noted = failing.loses_power && is_watched(to), replaces = noted && REAL(link)(to, before) == 0;
  const int result = REAL(rename)(from, to);
  if (result == 0 && noted)
    note_change(to, from, replaces ? before : NULL);
  return result;
}

int link(const char *from, const char *to) {
  if (is_watched(to) && fails(CALL_RENAME, to))
    return -1;
  const int result = REAL(link)(from, to);
  if (result == 0 && failing.loses_power && is_watched(to))
    note_change(to, NULL, NULL);
  return result;
}

int open(const char *path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = (flags & (O_CREAT | O_TMPFILE)) ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  const bool may_create = (flags & O_CREAT) && is_watched(path),
             is_new = may_create && access(path, F_OK) != 0;
  if (may_create && fails(CALL_CREATE, path))
    return -1;
  const int fd = REAL(open)(path, flags, mode);
  if (fd >= 0 && is_new && failing.loses_power)
    note_change(path, NULL, NULL);
  return fd;
}

int open64(const char *path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = (flags & (O_CREAT | O_TMPFILE)) ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  return open(path, flags, mode);
}
