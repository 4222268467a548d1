/* threads.c: the threads of a process as the kernel and eu-stack show them. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>

#include "harness/cluster/stacks/internal.h"
#include "harness/common/program.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

#define TOTAL_TIMEOUT_NS (10 * NS_PER_S)
/* eu-stack must stop a process to read it, and one that waits for a dead disk cannot be stopped at all. */
#define PROCESS_TIMEOUT_NS (5 * NS_PER_S)
#define THREADS_MAX 200

/* ---- The file ---- */

FILE *stacks_open(const char *run, const char *name) {
  struct error error = {0};
  struct bytes path = {0};
  bytes_append_format(&path, "%s/logs", run);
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

void stacks_close(FILE *out, const char *name) {
  fputc('\n', out);
  if (fclose(out) != 0)
    log_warn("cannot write the stacks of %s: %s", name, strerror(errno));
}

void stacks_print_title(FILE *out, const char *name, pid_t pid, const char *why) {
  char stamp[32];
  strftime(stamp, sizeof stamp, "%FT%TZ", gmtime_r(&(time_t){time(NULL)}, &(struct tm){}));
  fprintf(out, "=== %s  %s, process %d: %s\n", stamp, name, (int)pid, why);
}

/* ---- Information from /proc ---- */

/* Prints the thread's kernel stack, if this user may read it. */
static void print_kernel_stack(FILE *out, pid_t thread) {
  struct bytes content = {0};
  if (file_read(process_path(thread, "stack").text, &content, NULL) == 0) {
    bytes_append_u8(&content, 0);
    char *rest = (char *)content.data;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;)
      if (line[0] != '\0')
        fprintf(out, "    kernel %s\n", line);
  }
  bytes_free(&content);
}

void stacks_print_threads(FILE *out, pid_t pid, bool all) {
  DIR *threads = opendir(process_path(pid, "task").text);
  if (!threads) {
    fprintf(out, "  the process has exited\n");
    return;
  }
  size_t count = 0;
  for (pid_t thread; (thread = (pid_t)directory_next_number(threads)) != 0;) {
    const struct process_text state = process_member(thread, "status", "State");
    if ((!all && state.text[0] == 'S') || ++count > THREADS_MAX)
      continue;
    const struct process_text channel = process_line(thread, "wchan");
    fprintf(out, "  thread %d %s: %s, waits in %s, system call %s\n", (int)thread,
            process_line(thread, "comm").text, state.text,
            strcmp(channel.text, "0") == 0 ? "nothing" : channel.text, process_line(thread, "syscall").text);
    print_kernel_stack(out, thread);
  }
  if (count > THREADS_MAX)
    fprintf(out, "  and %zu more threads\n", count - THREADS_MAX);
  closedir(threads);
}

/* ---- Call stacks ---- */

void stacks_print_native(FILE *out, pid_t pid, int64_t deadline_ns) {
  const int64_t left_ns = deadline_ns - time_monotonic_ns();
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
  const int status = program_run(argv, NULL, fileno(out), fileno(out), MIN(left_ns, PROCESS_TIMEOUT_NS),
                                 &wait_status, &error);
  if (status == ERR_NOT_FOUND)
    fprintf(out, "no call stacks: %s; install elfutils\n", error.message);
  else if (status != 0)
    fprintf(out, "the call stacks are incomplete: %s\n", error.message);
  else if (!WIFEXITED(wait_status) || WEXITSTATUS(wait_status) > 1)
    fprintf(out,
            "eu-stack could not read all stacks: only root may trace processes that are not its children\n");
}

/* ---- One process ---- */

struct stacks stacks_begin(const char *run, const char *why) {
  return (struct stacks){run, why, time_monotonic_ns() + TOTAL_TIMEOUT_NS};
}

void stacks_write(const struct stacks *stacks, const char *name, pid_t pid) {
  FILE *out = stacks_open(stacks->run, name);
  if (!out)
    return;
  stacks_print_title(out, name, pid, stacks->why);
  stacks_print_threads(out, pid, true);
  stacks_print_native(out, pid, stacks->deadline_ns);
  stacks_close(out, name);
}
