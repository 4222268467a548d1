#include "harness/run/runner/work.h"

#include <ctype.h>
#include <dirent.h>
#include <fnmatch.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/process/status.h"
#include "harness/store/logs/message.h"

#define DIGITS "0123456789"
#define EPOCH_DIGITS 10
#define LOG_BYTES_PER_LOOK (64 << 10) /* Of a flood, only the end is read. */

/* ---- Processes ---- */

/* The process's own total includes its dead children, so a loop that starts a program would raise it. */
static int64_t read_by_threads(pid_t pid) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
  DIR *threads = opendir(path);
  if (!threads)
    return 0;
  int64_t total = 0;
  for (unsigned long tid; (tid = directory_next_number(threads)) != 0;) {
    snprintf(path, sizeof path, "/proc/%d/task/%lu/io", (int)pid, tid);
    FILE *file = fopen(path, "re");
    long long bytes;
    if (file && fscanf(file, "rchar: %lld", &bytes) == 1)
      total += bytes;
    if (file)
      fclose(file);
  }
  closedir(threads);
  return total;
}

void work_add_process(struct work *work, pid_t pid) {
  work->read_bytes += read_by_threads(pid);
  work->memory_bytes += MAX(process_status_number(pid, "VmHWM"), 0) * 1024;
}

void work_add_network(struct work *work, pid_t pid) {
  char line[512];
  snprintf(line, sizeof line, "/proc/%d/net/dev", (int)pid);
  FILE *devices = fopen(line, "re");
  if (!devices)
    return;
  for (long long bytes; fgets(line, sizeof line, devices);)
    if (sscanf(line, "%*[^:]:%lld", &bytes) == 1)
      work->received_bytes += bytes;
  fclose(devices);
}

/* ---- Files ---- */

/* Returns the length of the time with which the text begins, such as 17:04:05.123 or 1767225600.5, or 0. */
static size_t length_of_time(const char *text) {
  size_t length = strspn(text, DIGITS);
  if (length == 2 && fnmatch(":[0-9][0-9]:[0-9][0-9]*", text + length, 0) == 0)
    length = strlen("17:04:05");
  else if (length < EPOCH_DIGITS)
    return 0;
  if ((text[length] == '.' || text[length] == ',') && isdigit((unsigned char)text[length + 1]))
    length += 1 + strspn(text + length + 1, DIGITS);
  return length;
}

static uint64_t hash_without_times(const char *line) {
  uint64_t hash = 0;
  for (const char *at = line; *at != '\0';) {
    const size_t time = length_of_time(at), word = strspn(at, DIGITS) ?: strcspn(at, DIGITS);
    if (time == 0)
      hash = checksum_fold(hash, at, word);
    at += time ?: word;
  }
  return hash;
}

/* A counter alone may be that of a retry. One that has a goal, as in "17 of 40", "17/40" or "42%", must end.
 */
static uint64_t hash_of_step(const char *line) {
  const struct log_message message = log_message_of(line, 0);
  uint64_t hash = checksum(message.text, strlen(message.text));
  for (const char *at = line + strcspn(line, DIGITS); *at != '\0'; at += strcspn(at, DIGITS)) {
    const size_t digits = strspn(at, DIGITS);
    const char *rest = at + digits;
    if (*rest == '%' || fnmatch("@(/| / | of )[0-9]*", rest, FNM_EXTMATCH) == 0)
      hash = checksum_fold(hash, at, digits);
    at = rest;
  }
  return hash;
}

static void read_log(struct log_reader *log, const char *path, off_t size) {
  if (!log->has_begun)
    *log = (struct log_reader){.has_begun = true, .offset = size};
  /* A line that is cut at its start would always look new. */
  bool is_cut = size - log->offset > LOG_BYTES_PER_LOOK;
  if (is_cut)
    log->offset = size - LOG_BYTES_PER_LOOK;
  FILE *file = fopen(path, "re");
  if (!file)
    return;
  fseeko(file, log->offset, SEEK_SET);
  char *line = nullptr;
  size_t capacity = 0;
  for (ssize_t length; log->offset < size && (length = getline(&line, &capacity, file)) > 0;) {
    if (line[length - 1] != '\n')
      break;
    if (!is_cut) {
      hash_table_add(&log->lines, sizeof(uint64_t), hash_without_times(line));
      hash_table_add(&log->steps, sizeof(uint64_t), hash_of_step(line));
    }
    is_cut = false;
    log->offset += length;
  }
  free(line);
  fclose(file);
}

void work_add_files(struct work *work, const char *directory, struct log_reader *log) {
  char *roots[] = {xstrdup(directory), nullptr};
  FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, nullptr);
  for (const FTSENT *entry; walk && (entry = fts_read(walk));) {
    if (entry->fts_info != FTS_F)
      continue;
    if (entry->fts_level == 1 && strcmp(entry->fts_name, "log") == 0)
      read_log(log, entry->fts_path, entry->fts_statp->st_size);
    else
      work->file_bytes += entry->fts_statp->st_size;
  }
  work->log_lines = (int64_t)log->lines.count;
  work->log_steps = (int64_t)log->steps.count;
  if (walk)
    fts_close(walk);
  free(roots[0]);
}

void log_reader_free(struct log_reader *log) {
  hash_table_free(&log->lines, sizeof(uint64_t));
  hash_table_free(&log->steps, sizeof(uint64_t));
}
