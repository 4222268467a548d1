/* A preloaded library that gives the client a defective file system. DEFECT selects the defect. */
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* If DEFECT_WHILE is set, the defect is present only while that file exists. */
static bool has_defect(const char *name) {
  const char *flag = getenv("DEFECT_WHILE");
  return strcmp(getenv("DEFECT") ?: "", name) == 0 &&
         strcmp(program_invocation_short_name, "assay-posix") == 0 && (!flag || access(flag, F_OK) == 0);
}

static bool is_read_only(void) {
  return has_defect("read-only-n2") && strcmp(getenv("NAME") ?: "", "n2") == 0;
}

static int fail(int number) {
  errno = number;
  return -1;
}

static int real_stat(int directory, const char *name, struct stat *status, int flags) {
  return (int)syscall(SYS_newfstatat, directory, name, status, flags);
}

int renameat(int from, const char *old, int to, const char *new) {
  if (has_defect("two-step-rename") && strchr(old, '.')) /* The private file of a replace */
    unlinkat(to, new, 0);
  if (is_read_only())
    return fail(EROFS);
  if (has_defect("object-store"))
    return fail(ENOSYS);
  if (has_defect("refused-rename"))
    return fail(ENOENT);
  if (has_defect("hang"))
    pause();
  const bool is_unknown = has_defect("unknown-outcome");
  if (is_unknown && random() % 2 == 0)
    return fail(EIO);
  const int result = (int)syscall(SYS_renameat2, from, old, to, new, 0);
  if (has_defect("repeated") && result == 0 && strchr(old, '.') && random() % 2 == 1)
    return fail(ENOENT);
  return is_unknown ? fail(EIO) : result;
}

int mkdirat(int directory, const char *name, mode_t mode) {
  return is_read_only() ? fail(EROFS) : (int)syscall(SYS_mkdirat, directory, name, mode);
}

int unlinkat(int directory, const char *name, int flags) {
  return is_read_only() ? fail(EROFS) : (int)syscall(SYS_unlinkat, directory, name, flags);
}

int linkat(int from, const char *old, int to, const char *new, int flags) {
  const int result = has_defect("no-links") || has_defect("object-store")
                         ? fail(EPERM)
                         : (int)syscall(SYS_linkat, from, old, to, new, flags);
  if (has_defect("repeated") && result == 0)
    return fail(EEXIST);
  return result != 0 && errno == EEXIST && has_defect("vague-links") ? fail(EPERM) : result;
}

int openat(int directory, const char *name, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = flags & O_CREAT ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  if (has_defect("corrupt-once") && flags == (O_RDONLY | O_NOFOLLOW) &&
      mkdirat(directory, "../../done", 0700) == 0)
    name = "/proc/version";
  char own[300];
  if ((has_defect("local-fcntl") && strstr(name, "fcntl-")) ||
      (has_defect("local-flock") && strstr(name, "flock-"))) {
    snprintf(own, sizeof own, "%s.%s", name, getenv("NAME") ?: "");
    name = own;
  }
  if (has_defect("object-store") && (flags & O_APPEND))
    return fail(EPERM);
  if (has_defect("ignored-excl"))
    flags &= ~O_EXCL;
  if ((has_defect("read-only") || is_read_only()) && (flags & O_CREAT))
    return fail(EROFS);
  while (has_defect("dead") && (flags & O_CREAT))
    usleep(10000);
  if (has_defect("hidden-parent") && (flags & O_PATH))
    return fail(ENOENT);
  return (int)syscall(SYS_openat, directory, name, flags, mode);
}

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  if (strncmp(path, "assay-", strlen("assay-")) == 0 && has_defect("hidden-root"))
    return fail(ENOENT);
  return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

/* The defect caches the last result. */
int fstatat(int directory, const char *name, struct stat *status, int flags) {
  static struct {
    ino_t directory;
    char letter;
    int error;
    struct stat status;
  } last;
  struct stat parent;
  if (!has_defect("stale-lookup") || fstat(directory, &parent) != 0)
    return real_stat(directory, name, status, flags);
  if (last.directory != parent.st_ino || last.letter != name[0])
    last.error = real_stat(directory, name, &last.status, flags) == 0 ? 0 : errno;
  last.directory = parent.st_ino;
  last.letter = name[0];
  *status = last.status;
  return last.error == 0 ? 0 : fail(last.error);
}

/* ---- Contents, locks and listings ---- */

static bool is_due(const char *defect) {
  static unsigned chances;
  return has_defect(defect) && ++chances % 5 == 0;
}

ssize_t write(int file, const void *bytes, size_t size) {
  if (is_due("lost-append"))
    return (ssize_t)size;
  if (has_defect("racy-append") && lseek(file, 0, SEEK_END) >= 0 && fcntl(file, F_SETFL, 0L) == 0)
    usleep(100);
  if (is_due("torn-write")) {
    syscall(SYS_write, file, bytes, (size_t)random() % 2 * size / 2);
    return fail(EIO);
  }
  return syscall(SYS_write, file, bytes, is_due("silent-tear") ? size / 2 : size) < 0 ? -1 : (ssize_t)size;
}

/* The defect returns the size that this process saw first. */
int fstat(int file, struct stat *status) {
  static struct stat cached;
  const int result = real_stat(file, "", status, AT_EMPTY_PATH);
  if (result == 0 && has_defect("stale-size")) {
    if (cached.st_ino != status->st_ino)
      cached = *status;
    status->st_size = cached.st_size;
  }
  return result;
}

int fcntl(int file, int command, ...) {
  va_list rest;
  va_start(rest, command);
  const long argument = va_arg(rest, long);
  va_end(rest);
  if (has_defect("object-store") && (command == F_SETLK || command == F_SETLKW))
    return fail(ENOLCK);
  if (has_defect("local-fcntl") && command == F_SETLKW)
    return 0;
  return (int)syscall(SYS_fcntl, file, command, argument);
}

int flock(int file, int operation) {
  if (has_defect("object-store") || has_defect("no-flock") ||
      (has_defect("no-flock-n2") && strcmp(getenv("NAME") ?: "", "n2") == 0))
    return fail(ENOSYS);
  if (has_defect("stuck-lock") && operation == LOCK_UN)
    return dup(file) < 0 ? -1 : 0;
  return (int)syscall(SYS_flock, file, operation);
}

/* Both defects need a second page. */
struct dirent *readdir(DIR *listing) {
  static struct dirent *(*next)(DIR *), *last;
  static unsigned position;
  if (!next)
    *(void **)&next = dlsym(RTLD_NEXT, "readdir");
  const bool is_client = getenv("TIMEOUT") != NULL;
  if (is_client && ++position == 200 && has_defect("duplicate-entry")) {
    position = 0;
    return last;
  }
  if (position == 200 && has_defect("omitted-entry"))
    next(listing);
  struct dirent *entry = next(listing);
  if (is_client && !(last = entry))
    position = 0;
  return entry;
}
