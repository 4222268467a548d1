/* A preloaded library that gives the client a defective file system. DEFECT selects the defect. */
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
  const int result =
      has_defect("no-links") ? fail(EPERM) : (int)syscall(SYS_linkat, from, old, to, new, flags);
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
