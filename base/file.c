#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"

#define FILE_MAX_SIZE ((size_t)2 << 30)
#define STREAM_MAX_SIZE ((size_t)256 << 20)
#define READ_SIZE ((size_t)64 << 10)

static int too_large(const char *path, size_t max_size, struct error *error) {
  const bool in_mib = max_size >= 1 << 20;
  return error_set(error, ERR_BAD_INPUT, "%s is too large: the limit is %zu %s", path,
                   in_mib ? max_size >> 20 : max_size, in_mib ? "MiB" : "bytes");
}

/* Works like bytes_reserve(), but a lack of memory is not fatal. */
static bool try_reserve(struct bytes *content, size_t more) {
  if (content->capacity - content->size >= more)
    return true;
  unsigned char *data = realloc(content->data, content->size + more);
  if (!data)
    return false;
  content->data = data;
  content->capacity = content->size + more;
  return true;
}

/* Appends the rest of the file to `content`, and fails if it has more than `max_size` bytes. `size` is the
 * expected size, which is 0 for streams and for files in /proc. */
static int read_to_end(int fd, const char *path, uint64_t size, size_t max_size, struct bytes *content,
                       struct error *error) {
  if (size > max_size)
    return too_large(path, max_size, error);
  for (size_t total = 0; total <= max_size;) {
    const size_t expected = total == 0 ? (size_t)size : total;
    if (content->capacity - content->size < READ_SIZE && !try_reserve(content, expected + READ_SIZE))
      return error_set(error, ERR_NO_MEMORY, "not enough memory to read %s", path);
    const ssize_t got = read(fd, content->data + content->size, READ_SIZE);
    if (got < 0)
      return error_set_errno(error, ERR_IO, "cannot read %s", path);
    if (got == 0)
      return 0;
    content->size += (size_t)got;
    total += (size_t)got;
  }
  return too_large(path, max_size, error);
}

static int read_path(const char *path, bool regular_only, size_t max_size, struct bytes *content,
                     struct error *error) {
  const int fd = open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC | (regular_only ? O_NONBLOCK : 0));
  if (fd < 0)
    return error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "cannot open %s", path);
  struct stat info;
  int status;
  if (fstat(fd, &info) != 0)
    status = error_set_errno(error, ERR_IO, "cannot read %s", path);
  else if (S_ISREG(info.st_mode))
    status = read_to_end(fd, path, (uint64_t)info.st_size, max_size, content, error);
  else if (regular_only)
    status = error_set(error, ERR_BAD_INPUT, "%s is not a regular file", path);
  else
    status = read_to_end(fd, path, 0, STREAM_MAX_SIZE, content, error);
  close(fd);
  return status;
}

int file_read(const char *path, struct bytes *content, struct error *error) {
  return read_path(path, false, FILE_MAX_SIZE, content, error);
}

int file_read_regular(const char *path, size_t max_size, struct bytes *content, struct error *error) {
  return read_path(path, true, max_size, content, error);
}

int file_write_all(int fd, const void *data, size_t size) {
  const unsigned char *at = data;
  while (size > 0) {
    const ssize_t done = write(fd, at, size);
    if (done < 0 && errno == EINTR)
      continue;
    if (done < 0)
      return -1;
    at += done;
    size -= (size_t)done;
  }
  return 0;
}

int directory_sync(const char *path, struct error *error) {
  const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const int status = fd < 0 || fsync(fd) != 0 ? error_set_errno(error, ERR_IO, "cannot sync %s", path) : 0;
  if (fd >= 0)
    close(fd);
  return status;
}

int directory_sync_name(const char *path, struct error *error) {
  struct stat own, above;
  char *whole = realpath(path, NULL);
  if (!whole || stat(whole, &own) != 0) {
    error_set_errno(error, ERR_IO, "cannot sync %s", path);
    free(whole);
    return ERR_IO;
  }
  int status = 0;
  for (char *at = whole; status == 0 && strcmp(at, "/") != 0;) {
    at = dirname(at);
    if (stat(at, &above) != 0 || above.st_dev != own.st_dev || access(at, R_OK | W_OK) != 0)
      break;
    status = directory_sync(at, error);
  }
  free(whole);
  return status;
}

static int sync_directory_of(const char *path, struct error *error) {
  char *copy = xstrdup(path);
  const int status = directory_sync(dirname(copy), error);
  free(copy);
  return status;
}

int file_replace(const char *path, const void *data, size_t size, struct error *error) {
  struct bytes temporary = {0};
  bytes_append_format(&temporary, "%s.tmp%d", path, (int)getpid());
  const char *name = (const char *)temporary.data;
  const int fd = file_create_new(name, 0644);
  int status = 0;
  if (fd < 0)
    status = error_set_errno(error, error_code_of(errno), "cannot create %s", name);
  if (status == 0 && (file_write_all(fd, data, size) != 0 || fsync(fd) != 0))
    status = error_set_errno(error, error_code_of(errno), "cannot write %s", name);
  if (fd >= 0)
    close(fd);
  if (status == 0 && rename(name, path) != 0)
    status = error_set_errno(error, error_code_of(errno), "cannot rename %s to %s", name, path);
  if (status == 0)
    status = sync_directory_of(path, error);
  if (status != 0 && fd >= 0)
    unlink(name);
  bytes_free(&temporary);
  return status;
}

int directory_make(const char *path, struct error *error) {
  char *copy = xstrdup(path);
  int status = 0;
  for (char *slash = copy + 1; status == 0; slash++) {
    if (*slash != '/' && *slash != '\0')
      continue;
    const char kept = *slash;
    *slash = '\0';
    struct stat info;
    const bool is_there = mkdir(copy, 0755) == 0 || errno == EEXIST;
    if (!is_there || stat(copy, &info) != 0)
      status = error_set_errno(error, error_code_of(errno), "cannot create directory %s", copy);
    else if (!S_ISDIR(info.st_mode))
      status = error_set(error, error_code_of(EEXIST),
                         "cannot create directory %s: a file with that name exists; move it or choose "
                         "another path",
                         copy);
    *slash = kept;
    if (kept == '\0')
      break;
  }
  free(copy);
  return status;
}

int directory_make_private(const char *path, struct error *error) {
  struct stat info;
  const int status = directory_make(path, error);
  if (status != 0 || stat(path, &info) != 0 || info.st_uid != geteuid() || (info.st_mode & 0077) == 0)
    return status;
  return chmod(path, info.st_mode & 0700) == 0
             ? 0
             : error_set_errno(error, ERR_IO, "cannot make %s private to its owner", path);
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *where) {
  (void)info;
  (void)kind;
  (void)where;
  return remove(path);
}

int directory_remove(const char *path, struct error *error) {
  if (nftw(path, remove_one, 32, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT)
    return error_set_errno(error, ERR_IO, "cannot remove %s", path);
  return 0;
}

static int remove_inside(const char *path, const struct stat *info, int kind, struct FTW *where) {
  (void)info;
  (void)kind;
  return where->level == 0 ? 0 : remove(path);
}

int directory_clear(const char *path, struct error *error) {
  if (nftw(path, remove_inside, 32, FTW_DEPTH | FTW_PHYS) != 0)
    return error_set_errno(error, ERR_IO, "cannot remove the contents of %s", path);
  return 0;
}

DIR *directory_open_at(int parent, const char *path) {
  const int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR *directory = fd < 0 ? NULL : fdopendir(fd);
  if (fd >= 0 && !directory)
    close(fd);
  return directory;
}

const char *directory_next(DIR *directory, const char *path, int *status, struct error *error) {
  while (*status == 0) {
    errno = 0;
    const struct dirent *entry = readdir(directory);
    if (!entry) {
      *status = errno == 0 ? 0 : error_set_errno(error, ERR_IO, "cannot list %s", path);
      break;
    }
    if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
      return entry->d_name;
  }
  return NULL;
}

unsigned long directory_next_number(DIR *directory) {
  unsigned long number = 0;
  for (const struct dirent *entry; number == 0 && (entry = readdir(directory)) != NULL;)
    number = strtoul(entry->d_name, NULL, 10);
  return number;
}

bool file_is_directory(const char *path) {
  struct stat info;
  return stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

int file_write_setting(const char *path, const char *text) {
  const int fd = open(path, O_WRONLY | O_CLOEXEC);
  if (fd < 0)
    return -1;
  const ssize_t written = write(fd, text, strlen(text));
  const int kept = errno;
  close(fd);
  errno = kept;
  return written == (ssize_t)strlen(text) ? 0 : -1;
}

bool file_exists(const char *path) {
  return access(path, F_OK) == 0;
}

char *path_join(const char *first, const char *second) {
  const size_t a = strlen(first), b = strlen(second);
  char *joined = xmalloc(a + b + 2);
  memcpy(joined, first, a);
  joined[a] = '/';
  memcpy(joined + a + 1, second, b + 1);
  return joined;
}

char *path_absolute(const char *path) {
  char here[PATH_MAX];
  return path[0] == '/' || !getcwd(here, sizeof here) ? xstrdup(path) : path_join(here, path);
}

/* The path is cached. In a chroot, after the process enters new namespaces, /proc/self/exe is relative to the
 * host's root and does not resolve. */
char *program_directory(void) {
  static char path[PATH_MAX];
  if (path[0] == '\0') {
    const ssize_t length = readlink("/proc/self/exe", path, sizeof path - 1);
    path[length > 0 ? length : 0] = '\0';
    char *slash = strrchr(path, '/');
    if (slash)
      *slash = '\0';
  }
  return path[0] != '\0' ? xstrdup(path) : NULL;
}

int file_create(const char *path) {
  if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0)
    return fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
  return open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
}

int file_create_new(const char *path, unsigned mode) {
  const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, fd = open(path, flags, mode);
  if (fd >= 0 || errno != EEXIST || unlink(path) != 0)
    return fd;
  return open(path, flags, mode);
}

#define STALLED_AFTER_MS 500

void file_drop_stalled_output(void) {
  const int kept = errno;
  for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
    if (poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, STALLED_AFTER_MS) != 0)
      continue;
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null < 0)
      break;
    dup2(null, fd);
    close(null);
  }
  errno = kept;
}

bool file_is_same(const char *path, const char *other) {
  struct stat a, b;
  return stat(path, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}
