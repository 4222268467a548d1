/* log_files.c: copies the panics in a node's own log files to its output. */
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/mount.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/process/panics.h"
#include "nemesis/output/internal.h"

/* A node may have very many files, and its data or scripts may quote a panic. The short words must stand
 * alone, as they do not in "outbox". */
#define LOG_PATHS                                                                                            \
  "@(*@(log|error|stderr|stdout|output|trace|crash|panic|fatal|messages)*|*[./_-]@(err|out|txt)?([./_-]*))"
#define PROGRAM_PATHS "*.@(py|rb|pl|js|sh|java|go|rs|c|cc|h|md|html)"
#define DEPTH_MAX 8
#define HEAD_BYTES 8192 /* More than the zeros between a hole and the text */
#define TEXT_BYTES 256
#define PANICS_MAX 20 /* From one file in one search */

struct log_file {
  uint64_t key;
  int64_t old_size; /* The bytes before this offset are from an earlier process. */
  int64_t size, changed_ns;
  struct file_mark searched;
  bool has_panic;
};

struct walk {
  struct log_files *logs;
  enum log_search when;
  struct bytes path; /* Below the root, with a NUL */
  size_t panics;     /* In the current file */
};

/* ---- One file ---- */

static void copy_line(struct walk *walk, const char *line) {
  if (walk->panics++ < PANICS_MAX)
    dprintf(walk->logs->pipe, LOGGED_PANIC "%s: %s\n", shortened((const char *)walk->path.data + 1, 200),
            line);
}

static void on_panic(void *context, const struct panic *panic) {
  copy_line(context, panic->line);
}

/* A write-ahead log often has such a name too, and is too large to search. A text file begins with a hole if
 * it was truncated behind the back of its writer. */
static bool is_binary(int fd) {
  char head[HEAD_BYTES];
  const ssize_t got = pread(fd, head, sizeof head, lseek(fd, 0, SEEK_DATA));
  ssize_t start = 0;
  while (start < got && head[start] == '\0')
    start++;
  return start >= got ||
         memchr(head + start, 0, (size_t)(got - start < TEXT_BYTES ? got - start : TEXT_BYTES));
}

static void search_ending(struct walk *walk, const struct log_file *file, int fd) {
  char *text = log_ending_read(fd, file->old_size, file->size);
  const struct log_ending ending = log_ending_in(text);
  if (ending.is_panic)
    copy_line(walk, ending.line);
  free(text);
}

static void search_file(struct walk *walk, struct log_file *file, int fd) {
  if (walk->when == LOGS_BEFORE_START) {
    file->old_size = file->size;
    file->searched = file_mark_at(fd, file->size);
    return;
  }
  /* The node has truncated the file, or another one has got its inode. */
  if (!file_mark_holds(file->searched, fd)) {
    file->old_size = 0;
    file->searched = (struct file_mark){0};
  }
  if (is_binary(fd))
    return;
  struct panic_search search = {fd, file->searched.offset, walk->when != LOGS_WHILE_RUNNING, on_panic, walk};
  walk->panics = 0;
  panics_search(&search);
  file->searched = file_mark_at(fd, search.offset);
  file->has_panic |= walk->panics > 0;
  if (walk->when == LOGS_AFTER_FAILURE && !file->has_panic)
    search_ending(walk, file, fd);
}

/* ---- The walk ---- */

/* Never enters another file system, because one that the node itself serves may be paused. */
static int open_entry(int directory, const char *name, int flags) {
  struct open_how how = {.flags = (unsigned)(flags | O_RDONLY | O_NONBLOCK | O_CLOEXEC),
                         .resolve = RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS};
  return (int)syscall(SYS_openat2, directory, name, &how, sizeof how);
}

static void visit_file(struct walk *walk, int directory, const char *name) {
  struct stat info;
  if (fstatat(directory, name, &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(info.st_mode))
    return;
  /* A rotated file keeps its inode, and so is not searched twice. */
  struct log_file *file =
      hash_table_add(&walk->logs->files, sizeof *file, hash_word(info.st_dev) ^ info.st_ino);
  const int64_t changed_ns = info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec;
  const bool has_changed = info.st_size != file->size || changed_ns != file->changed_ns;
  const bool has_last_lines = walk->when >= LOGS_AFTER_END && info.st_size > file->old_size;
  file->size = info.st_size;
  file->changed_ns = changed_ns;
  const int fd = has_changed || has_last_lines ? open_entry(directory, name, 0) : -1;
  if (fd < 0)
    return;
  search_file(walk, file, fd);
  close(fd);
}

static bool is_log_path(const char *path) {
  return fnmatch(LOG_PATHS, path, FNM_EXTMATCH | FNM_CASEFOLD) == 0 &&
         fnmatch(PROGRAM_PATHS, path, FNM_EXTMATCH) != 0;
}

/* Closes `fd`, which may be -1. `skipped` is the name of an entry to leave out. */
static void visit_directory(struct walk *walk, int fd, int depth, const char *skipped) {
  DIR *entries = fd >= 0 ? fdopendir(fd) : NULL;
  const size_t size = walk->path.size;
  for (const struct dirent *entry; entries && (entry = readdir(entries));) {
    const char *name = entry->d_name;
    if (name[0] == '.' || strcmp(name, skipped) == 0)
      continue;
    walk->path.size = size;
    bytes_append_format(&walk->path, "/%s", name);
    /* Some file systems do not state the type of an entry. */
    const bool is_untyped = entry->d_type == DT_UNKNOWN;
    if ((entry->d_type == DT_REG || is_untyped) && is_log_path((const char *)walk->path.data))
      visit_file(walk, fd, name);
    if ((entry->d_type == DT_DIR || is_untyped) && depth < DEPTH_MAX)
      visit_directory(walk, open_entry(fd, name, O_DIRECTORY), depth + 1, "");
  }
  walk->path.size = size;
  if (entries)
    closedir(entries);
}

/* Opens a view of the directory without the mounts below it. It shows the files behind a simulated disk,
 * whose faults and counters must not meet this search. Where that is not allowed, there is no such disk. */
static int open_below_mounts(const char *path) {
  const int tree = (int)syscall(SYS_open_tree, AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  return tree >= 0 ? tree : open(path, O_PATH | O_CLOEXEC);
}

void log_files_search(struct log_files *logs, enum log_search when) {
  struct walk walk = {logs, when};
  if (when == LOGS_BEFORE_START)
    logs->view = open_below_mounts(logs->directory);
  visit_directory(&walk, open_entry(logs->view, ".", O_DIRECTORY), 0, LOG_NAME);
  for (char *const *root = logs->other_roots; *root; root++)
    visit_directory(&walk, open(*root, O_RDONLY | O_DIRECTORY | O_CLOEXEC), 0, "");
  bytes_free(&walk.path);
}
