#include "harness/cluster/stacks.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "harness/common/program.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

#define TOTAL_TIMEOUT_NS (10 * NS_PER_S)
#define PROC_ONLY_NS (500 * NS_PER_MS) /* How long nodes are still dumped from /proc after the deadline */
#define PROCESS_TIMEOUT_NS (5 * NS_PER_S)
#define THREADS_MAX 200

struct stacks stacks_begin(const char *run, const char *why) {
  struct stacks stacks = {.why = why, .deadline_ns = time_monotonic_ns() + TOTAL_TIMEOUT_NS};
  if (!realpath(run, stacks.run))
    snprintf(stacks.run, sizeof stacks.run, "%s", run);
  return stacks;
}

/* -- Information from /proc ------------------------------------------------------------------------------ */

/* Reads the first line of a small /proc file into `out`, or the error message if it cannot be read. */
static void read_line(const char *directory, const char *file, char *out, size_t size) {
  char *path = path_join(directory, file);
  const int fd = open(path, O_RDONLY | O_CLOEXEC);
  const ssize_t got = fd < 0 ? -1 : read(fd, out, size - 1);
  if (got < 0)
    snprintf(out, size, "(%s)", strerror(errno));
  else
    out[got] = '\0';
  if (fd >= 0)
    close(fd);
  out[strcspn(out, "\n")] = '\0';
  free(path);
}

/* Reads the value of the line in /proc/…/status that begins with `member`. */
static void read_member(const char *directory, const char *member, char *out, size_t size) {
  struct bytes content = {0};
  char *path = path_join(directory, "status");
  snprintf(out, size, "?");
  const bool read = file_read(path, &content, NULL) == 0;
  bytes_append_u8(&content, 0);
  const char *at = read ? strstr((const char *)content.data, member) : NULL;
  if (at) {
    at += strlen(member);
    at += strspn(at, "\t ");
    snprintf(out, size, "%.*s", (int)strcspn(at, "\n"), at);
  }
  bytes_free(&content);
  free(path);
}

/* Prints the thread's kernel stack, if this user may read it. */
static void print_kernel_stack(FILE *out, const char *directory) {
  struct bytes content = {0};
  char *path = path_join(directory, "stack");
  if (file_read(path, &content, NULL) == 0) {
    bytes_append_u8(&content, 0);
    char *rest = (char *)content.data;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;)
      if (line[0] != '\0')
        fprintf(out, "    kernel %s\n", line);
  }
  bytes_free(&content);
  free(path);
}

static void print_thread(FILE *out, const char *directory, const char *number) {
  char name[64], state[64], channel[128], call[256];
  read_line(directory, "comm", name, sizeof name);
  read_member(directory, "State:", state, sizeof state);
  read_line(directory, "wchan", channel, sizeof channel);
  read_line(directory, "syscall", call, sizeof call);
  fprintf(out, "  thread %s %s: %s, waits in %s, system call %s\n", number, name, state,
          strcmp(channel, "0") == 0 ? "nothing" : channel, call);
  print_kernel_stack(out, directory);
}

static void print_threads(FILE *out, pid_t pid) {
  char path[64];
  struct words threads = {0};
  snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
  if (directory_list(path, versionsort, &threads) != 0) {
    fprintf(out, "  the process has exited: cannot read %s: %s\n", path, strerror(errno));
    return;
  }
  for (size_t i = 0; i < threads.count && i < THREADS_MAX; i++)
    print_thread(out, threads.items[i], basename(threads.items[i]));
  if (threads.count > THREADS_MAX)
    fprintf(out, "  and %zu more threads\n", threads.count - THREADS_MAX);
  words_free(&threads);
}

/* ---- Call stacks ---- */

static void print_call_stacks(FILE *out, const struct stacks *stacks, pid_t pid) {
  const int64_t left_ns = stacks->deadline_ns - time_monotonic_ns();
  if (left_ns <= 0 || stops_count() > 0) {
    fprintf(out, "no call stacks: %s\n",
            left_ns <= 0 ? "the other processes used up the time limit" : "interrupted");
    return;
  }
  char number[16], program[] = "eu-stack", flags[] = "-s", of[] = "-p";
  char *argv[] = {program, flags, of, number, NULL};
  struct error error = {0};
  int wait_status = 0;
  snprintf(number, sizeof number, "%d", (int)pid);
  /* Keep eu-stack from downloading debug information. */
  unsetenv("DEBUGINFOD_URLS");
  fflush(out);
  const int64_t timeout_ns = left_ns < PROCESS_TIMEOUT_NS ? left_ns : PROCESS_TIMEOUT_NS;
  const int status = program_run(argv, NULL, fileno(out), fileno(out), timeout_ns, &wait_status, &error);
  if (status == ERR_NOT_FOUND)
    fprintf(out, "no call stacks: %s; install elfutils\n", error.message);
  else if (status != 0)
    fprintf(out, "the call stacks are incomplete: %s\n", error.message);
  else if (!WIFEXITED(wait_status) || WEXITSTATUS(wait_status) > 1)
    fprintf(out,
            "eu-stack could not read all stacks: only root may trace processes that are not its children\n");
}

/* ---- Processes ---- */

static FILE *open_file(const struct stacks *stacks, const char *name) {
  struct error error = {0};
  struct bytes path = {0};
  bytes_append_format(&path, "%s/logs", stacks->run);
  FILE *out = NULL;
  if (directory_make((const char *)path.data, &error) == 0) {
    bytes_append_format(&path, "/stacks-%s.txt", name);
    out = fopen((const char *)path.data, "ae");
    if (!out)
      error_set_errno(&error, ERR_IO, "cannot open %s", (const char *)path.data);
  }
  if (!out)
    log_warn("cannot save the stacks of %s: %s", name, error.message);
  bytes_free(&path);
  return out;
}

void stacks_write(const struct stacks *stacks, const char *name, pid_t pid) {
  char stamp[32];
  FILE *out = open_file(stacks, name);
  if (!out)
    return;
  const time_t now = time(NULL);
  struct tm utc;
  gmtime_r(&now, &utc);
  strftime(stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%SZ", &utc);
  fprintf(out, "=== %s  %s, process %d: %s\n", stamp, name, (int)pid, stacks->why);
  print_threads(out, pid);
  print_call_stacks(out, stacks, pid);
  fputc('\n', out);
  if (fclose(out) != 0)
    log_warn("cannot write the stacks of %s: %s", name, strerror(errno));
}

/* Returns the name of the node whose directory is the working directory of `pid`, or NULL if it is not a
 * master of this run. */
static const char *master_name(const struct stacks *stacks, const char *pid, char *where, size_t size) {
  char link[300];
  const size_t run_length = strlen(stacks->run);
  static const char subdirectory[] = "/nodes/";
  snprintf(link, sizeof link, "/proc/%s/cwd", pid);
  const ssize_t length = readlink(link, where, size - 1);
  if (length <= 0)
    return NULL;
  where[length] = '\0';
  if (strncmp(where, stacks->run, run_length) != 0 ||
      strncmp(where + run_length, subdirectory, sizeof subdirectory - 1) != 0)
    return NULL;
  const char *name = where + run_length + sizeof subdirectory - 1;
  return strchr(name, '/') ? NULL : name;
}

void stacks_write_masters(const struct stacks *stacks, const char *wanted) {
  struct words paths = {0};
  directory_list("/proc", versionsort, &paths);
  for (size_t i = 0; i < paths.count; i++) {
    const char *pid = basename(paths.items[i]);
    if (!isdigit((unsigned char)pid[0]))
      continue;
    char where[PATH_MAX];
    const bool has_time = stops_count() == 0 && time_monotonic_ns() < stacks->deadline_ns + PROC_ONLY_NS;
    const char *name = has_time ? master_name(stacks, pid, where, sizeof where) : NULL;
    if (name && (!wanted || strcmp(name, wanted) == 0))
      stacks_write(stacks, name, (pid_t)atoi(pid));
  }
  words_free(&paths);
}
