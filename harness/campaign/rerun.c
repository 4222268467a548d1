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
#include "harness/common/crowd.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

#define ERROR_LINES 5

void rerun_start(struct rerun *child, char *const *words, int text, int member) {
  *child = (struct rerun){.words = words, .pid = -1, .output = -1, .errors = -1};
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return;
  char *directory = program_directory(), *program = path_join(directory ? directory : ".", "assay");
  if (text < 0)
    text = child->errors = memfd_create("errors", MFD_CLOEXEC);
  fflush(NULL);
  child->pid = spawn_fork(SIGTERM);
  if (child->pid == 0) {
    setsid(); /* Ctrl-C in the terminal must reach the child only through this process. */
    const int nothing = open("/dev/null", O_RDWR);
    dup2(nothing, STDIN_FILENO);
    dup2(text >= 0 ? text : nothing, STDERR_FILENO);
    dup2(ends[1], STDOUT_FILENO);
    crowd_bequeath(member);
    execv(program, words);
    _exit(EXIT_HARNESS);
  }
  close(ends[1]);
  child->output = ends[0];
  free(directory);
  free(program);
}

static void read_output(struct rerun *child) {
  const ssize_t got = read(child->output, bytes_reserve(&child->captured, 4096), 4096);
  if (got > 0) {
    child->captured.size += (size_t)got;
  } else if (got == 0 || errno != EINTR) {
    close(child->output);
    child->output = -1;
  }
}

/* Every stop request is forwarded, because a child treats the first differently from later ones. */
void rerun_poll(struct rerun *const *children, size_t count) {
  struct pollfd *outputs = xcalloc(count + 1, sizeof *outputs);
  for (size_t i = 0; i < count; i++)
    outputs[i] = (struct pollfd){.fd = children[i]->output, .events = POLLIN};
  const int ready = poll(outputs, count, 200);
  for (size_t i = 0; i < count; i++) {
    struct rerun *child = children[i];
    if (ready > 0 && outputs[i].revents != 0)
      read_output(child);
    if (child->pid > 0 && child->forwarded < stops_count()) {
      child->forwarded = stops_count();
      kill(child->pid, SIGTERM);
    }
  }
  free(outputs);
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
    error_set(error, ERR_IO, "%s ended without a result", shortened((const char *)line.data, 500));
    bytes_free(&line);
  }
  free(tail);
}

json_t *rerun_finish(struct rerun *child, struct error *error) {
  while (child->output >= 0)
    rerun_poll(&child, 1);
  while (child->pid > 0 && waitpid(child->pid, NULL, 0) < 0 && errno == EINTR)
    continue;
  json_t *result = last_object(&child->captured);
  if (!result && stops_count() > 0)
    error_set(error, ERR_UNAVAILABLE, "interrupted");
  else if (!result)
    explain_missing_result(child->words, child->errors, error);
  if (child->errors >= 0)
    close(child->errors);
  bytes_free(&child->captured);
  return result;
}

json_t *rerun(char *const *words, struct error *error) {
  struct rerun child;
  rerun_start(&child, words, -1, -1);
  return rerun_finish(&child, error);
}
