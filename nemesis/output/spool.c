/* spool.c: the process that reads the files which Antithesis's SDKs create in a directory.
 *
 * Most SDKs truncate their file when they start, and some refuse a pipe. So each file is unlinked as soon as
 * it appears, and read through its descriptor. The next process then creates another. */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "nemesis/output/internal.h"

#define FILES_MAX 512
#define TICK_MS 200            /* For a file system without notifications, and to close finished files */
#define SMALL_BYTES (64 << 10) /* A file up to this size is read from its start when it changes. */
#define PAUSE_NS (10 * NS_PER_MS)
#define LINE_BYTES (4 << 20)

struct spooled_file {
  int fd;
  char client[16];
  int64_t offset, size; /* The start of its last line, and its size then */
  int64_t changed_ns, taken_ns;
};

struct spool {
  struct sdk_lines lines;
  DIR *directory;
  struct spooled_file files[FILES_MAX];
  size_t count;
  bool has_flood; /* A large file has grown since the last pause. */
};

/* A flood must not fill the disk. */
static void free_read_part(const struct spooled_file *file) {
  char path[40];
  snprintf(path, sizeof path, "/proc/self/fd/%d", file->fd);
  const int writable = open(path, O_WRONLY | O_CLOEXEC);
  if (writable < 0)
    return;
  fallocate(writable, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, file->offset);
  close(writable);
}

/* Without namespaces, two processes that start together share a file, and may overwrite earlier lines. */
static void read_file(struct spool *spool, struct spooled_file *file) {
  static char buffer[LINE_BYTES + 1];
  struct stat info = {0};
  fstat(file->fd, &info);
  const int64_t size = info.st_size, changed_ns = info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec;
  if (size == file->size && (size > SMALL_BYTES || changed_ns == file->changed_ns))
    return;
  file->changed_ns = changed_ns;
  spool->has_flood |= size > SMALL_BYTES;
  if (file->size <= SMALL_BYTES || size < file->offset)
    file->offset = 0;
  file->size = size;
  for (bool has_more = true; has_more;) {
    const ssize_t got = pread(file->fd, buffer, (size_t)MIN(LINE_BYTES, size - file->offset), file->offset);
    const char *at = buffer, *end = buffer + MAX(got, 0);
    buffer[MAX(got, 0)] = '\0';
    for (const char *newline; (newline = memchr(at, '\n', (size_t)(end - at))); at = newline + 1)
      sdk_lines_take(&spool->lines, file->client, text_make(at, (size_t)(newline - at)), true);
    /* A kill may come before the newline. A line that fills the buffer is reported as unreadable. */
    const bool is_too_long = at == buffer && got == LINE_BYTES;
    sdk_lines_take(&spool->lines, file->client, text_make(at, (size_t)(end - at)), is_too_long);
    file->offset += is_too_long ? got : at - buffer;
    has_more = got == LINE_BYTES;
  }
  if (size > LINE_BYTES)
    free_read_part(file);
}

static void close_file(struct spool *spool, size_t index) {
  read_file(spool, &spool->files[index]);
  close(spool->files[index].fd);
  spool->files[index] = spool->files[--spool->count];
}

/* A client's file is named NODE.SOMETHING, and a node's has no dot. */
static void take_new_files(struct spool *spool) {
  rewinddir(spool->directory);
  for (const struct dirent *entry; (entry = readdir(spool->directory));) {
    struct stat info;
    const int fd =
        openat(dirfd(spool->directory), entry->d_name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
      continue;
    if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
      close(fd);
      continue;
    }
    unlinkat(dirfd(spool->directory), entry->d_name, 0);
    /* So many files come from short-lived writers, whose end could not be seen. */
    if (spool->count == FILES_MAX)
      close_file(spool, FILES_MAX - 1);
    struct spooled_file *file = &spool->files[spool->count++];
    *file = (struct spooled_file){fd, .taken_ns = time_monotonic_ns()};
    const char *dot = strchr(entry->d_name, '.');
    snprintf(file->client, sizeof file->client, "%.*s", dot ? (int)(dot - entry->d_name) : 0, entry->d_name);
  }
}

/* The kernel grants a lease only on a file without writers. A new file's may still be opening it. */
static bool is_finished(const struct spooled_file *file) {
  return time_monotonic_ns() - file->taken_ns > TICK_MS * NS_PER_MS &&
         fcntl(file->fd, F_SETLEASE, F_RDLCK) == 0 && fcntl(file->fd, F_SETLEASE, F_UNLCK) == 0;
}

static void read_files(struct spool *spool) {
  take_new_files(spool);
  for (size_t i = spool->count; i-- > 0;)
    if (is_finished(&spool->files[i]))
      close_file(spool, i);
    else
      read_file(spool, &spool->files[i]);
}

void spool_run(int control, const char *directory, const char *log) {
  static struct spool spool;
  spool = (struct spool){.lines.log = log, .directory = opendir(directory)};
  if (!spool.directory)
    return;
  /* Unlike inotify, this has no limit for each user, and costs nothing at the exit. */
  sigset_t notification;
  sigemptyset(&notification);
  sigaddset(&notification, SIGIO);
  struct pollfd inputs[] = {{control, POLLIN}, {signalfd(-1, &notification, SFD_NONBLOCK), POLLIN}};
  fcntl(dirfd(spool.directory), F_NOTIFY, DN_CREATE | DN_MODIFY | DN_MULTISHOT);
  while (inputs[0].revents == 0) {
    read_files(&spool);
    /* Each line of a flood would wake this process. */
    if (spool.has_flood)
      nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    spool.has_flood = false;
    poll(inputs, ARRAY_SIZE(inputs), TICK_MS);
    sigtimedwait(&notification, NULL, &(struct timespec){0});
  }
  read_files(&spool);
  send(control, "", 1, MSG_NOSIGNAL);
}
