/* internal.h: the helper processes of output.h, and their parts. */
#ifndef ASSAY_NEMESIS_OUTPUT_INTERNAL_H
#define ASSAY_NEMESIS_OUTPUT_INTERNAL_H

#include <poll.h>

#include "nemesis/output/output.h"

#define LOG_NAME "log"
#define SPOOL_NAME ".assertions"
#define COVER_NAME ".log" /* What the node sees as LOG_NAME. The name exists only while the node starts. */

/* A position in a file that notices if the bytes before it are truncated or overwritten. */
struct file_mark {
  int64_t offset;
  uint64_t checksum;
};
struct file_mark file_mark_at(int fd, int64_t offset);
bool file_mark_holds(struct file_mark mark, int fd);

/* ---- collector.c ---- */

struct collector {
  int control, pipe, log;
  const char *path;     /* Of the log */
  struct file_mark end; /* After the last bytes that it wrote, or that were there before */
  bool was_erased, ends_in_line;
};

/* Copies the pipe to the log until all writers have closed it. When the control socket becomes readable, it
 * copies what is pending, and then sends a bool that is true if it is about to return. */
void collector_run(struct collector *collector);

/* ---- witness.c ---- */

struct witness {
  int control, pipe, cover;
  const char *directory;
  char *const *log_roots;
};

/* Sends a byte once the node may start. It then expects two ints: the node's pid, and at its end its wait()
 * status. It returns after the second. */
void witness_run(const struct witness *witness);

/* ---- spool.c ---- */

/* Adds the assertions in the files of `directory` to the file `log`. When `control` becomes readable, it
 * reads them a last time, sends a byte and returns. SIGIO must be blocked. */
void spool_run(int control, const char *directory, const char *log);

/* ---- sdk_lines.c ---- */

enum sdk_kind { SDK_DECLARED, SDK_REACHED, SDK_FAILED, SDK_UNREADABLE, SDK_KINDS };

struct sdk_lines {
  const char *log;
  struct hash_table seen[SDK_KINDS]; /* Of uint64_t: checksums of ids */
  bool is_truncated;
};

/* Logs what a line says, if that is new. `client` is "" for a node. An incomplete line may be unreadable. */
void sdk_lines_take(struct sdk_lines *lines, const char *client, struct text line, bool is_complete);

/* ---- descendants.c: the processes below a node's first one ---- */

struct descendants {
  pid_t root;
  int pipe;               /* Gets a line for each fatal signal. */
  struct hash_table seen; /* Of uint64_t: all pids at the last search */
  struct descendant {
    pid_t pid;
    int pidfd;
  } * items;
  size_t count, capacity;
};

/* Begins to watch the processes that have appeared since the last call. */
void descendants_search(struct descendants *descendants);
/* Waits until `control` is readable, a watched process ends or the time has passed, and reports the ends. */
void descendants_await(struct descendants *descendants, struct pollfd *control, int timeout_ms);

/* ---- log_files.c: the log files that a node writes itself ---- */

struct log_files {
  int pipe; /* Gets a line for each panic. */
  const char *directory;
  char *const *other_roots;
  int view; /* Of `directory`, from the first search on */
  struct hash_table files;
};

enum log_search {
  LOGS_BEFORE_START, /* Only notes what is already there. */
  LOGS_WHILE_RUNNING,
  LOGS_AFTER_END,
  LOGS_AFTER_FAILURE, /* The node has exited with an error status, which the last lines may explain. */
};
void log_files_search(struct log_files *logs, enum log_search when);

#endif
