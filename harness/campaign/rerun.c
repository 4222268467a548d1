#include "harness/campaign/rerun.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

#define ERROR_LINES 5

static pid_t start(const char *program, char *const *words, int errors, int *output) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return -1;
  fflush(NULL);
  const pid_t pid = spawn_fork(SIGTERM);
  if (pid == 0) {
    setsid(); /* Ctrl-C in the terminal must reach the child only through this process. */
    const int nothing = open("/dev/null", O_RDWR);
    dup2(nothing, STDIN_FILENO);
    dup2(errors >= 0 ? errors : nothing, STDERR_FILENO);
    dup2(ends[1], STDOUT_FILENO);
    execv(program, words);
    _exit(EXIT_HARNESS);
  }
  close(ends[1]);
  *output = ends[0];
  return pid;
}

/* Collects the child's output until it ends. Forwards every stop request, because the child treats the first
 * differently from later ones. */
static void collect_output(pid_t pid, int output, struct bytes *captured) {
  int forwarded = 0;
  for (;;) {
    struct pollfd waiting = {.fd = output, .events = POLLIN};
    const int ready = poll(&waiting, 1, 200);
    if (ready > 0) {
      const ssize_t got = read(output, bytes_reserve(captured, 4096), 4096);
      if (got == 0 || (got < 0 && errno != EINTR))
        return;
      captured->size += got > 0 ? (size_t)got : 0;
    }
    if (forwarded < stops_count()) {
      forwarded = stops_count();
      kill(pid, SIGTERM);
    }
  }
}

static json_t *last_object(const struct bytes *captured) {
  size_t end = captured->size;
  while (end > 0 && captured->data[end - 1] == '\n')
    end--;
  size_t begin = end;
  while (begin > 0 && captured->data[begin - 1] != '\n')
    begin--;
  return end > begin ? json_loadb((const char *)captured->data + begin, end - begin, 0, NULL) : NULL;
}

json_t *rerun(char *const *words, struct error *error) {
  const int errors = memfd_create("errors", MFD_CLOEXEC);
  json_t *result = rerun_with_errors(words, errors, error);
  if (errors >= 0)
    close(errors);
  return result;
}

/* Reports the end of the child's standard error, or its command line if it wrote nothing there. */
static void explain_missing_result(char *const *words, int errors, struct error *error) {
  char path[40];
  snprintf(path, sizeof path, "/proc/self/fd/%d", errors);
  char *tail = file_tail(path, ERROR_LINES, "  ");
  if (tail[0] != '\0') {
    error_set(error, ERR_IO, "the run ended without a result:\n%.*s", (int)strlen(tail) - 1, tail);
  } else {
    struct bytes line = {0};
    for (char *const *word = words; *word; word++)
      bytes_append_format(&line, "%s%s", word == words ? "" : " ", *word);
    error_set(error, ERR_IO, "%.500s ended without a result", (const char *)line.data);
    bytes_free(&line);
  }
  free(tail);
}

json_t *rerun_with_errors(char *const *words, int errors, struct error *error) {
  struct bytes captured = {0};
  int output = -1, ended = 0;
  char *directory = program_directory(), *program = path_join(directory ? directory : ".", "assay");
  const pid_t pid = start(program, words, errors, &output);
  json_t *result = NULL;
  if (pid > 0) {
    collect_output(pid, output, &captured);
    close(output);
    while (waitpid(pid, &ended, 0) < 0 && errno == EINTR)
      continue;
    result = last_object(&captured);
  }
  if (!result && stops_count() > 0)
    error_set(error, ERR_UNAVAILABLE, "interrupted");
  else if (!result && error)
    explain_missing_result(words, errors, error);
  free(directory);
  free(program);
  bytes_free(&captured);
  return result;
}
