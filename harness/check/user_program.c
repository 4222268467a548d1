#include "harness/check/user_program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"
#include "nemesis/nemesis.h"

#define READ_BYTES 65536u

/* ---- Lines ---- */

struct text user_program_untaken(const struct user_program *program) {
  return text_make((const char *)program->received.data + program->taken,
                   program->received.size - program->taken);
}

/* Returns 0 once `received` has an untaken line. */
static int transfer(struct user_program *program, int64_t timeout_ns) {
  const struct text rest = user_program_untaken(program);
  if (rest.size > 0 && memchr(rest.data, '\n', rest.size))
    return 0;
  if (rest.size > 0)
    memmove(program->received.data, rest.data, rest.size);
  program->received.size = rest.size;
  program->taken = 0;
  const int64_t deadline_ns = time_running_ns() + timeout_ns;
  struct text *unsent = &program->unsent;
  while (program->received.size <= PROGRAM_LINE_MAX_MIB << 20) {
    if (unsent->size == 0 && program->refill && program->input[1] >= 0)
      program->refill(program);
    const ssize_t written = unsent->size > 0 ? write(program->input[1], unsent->data, unsent->size) : 0;
    if (written > 0)
      *unsent = text_make(unsent->data + written, unsent->size - (size_t)written);
    struct pollfd pipes[] = {{program->output[0], POLLIN, 0}, {program->input[1], POLLOUT, 0}};
    const int64_t left_ns = deadline_ns - time_running_ns();
    if (left_ns <= 0)
      return ERR_TIMEOUT;
    const bool has_input = unsent->size > 0 || (program->refill && program->input[1] >= 0);
    if (poll(pipes, has_input ? 2 : 1, (int)(left_ns / NS_PER_MS) + 1) <= 0 || pipes[0].revents == 0)
      continue;
    unsigned char *space = bytes_reserve(&program->received, READ_BYTES);
    const ssize_t size = read(program->output[0], space, READ_BYTES);
    if (size <= 0)
      return ERR_UNAVAILABLE;
    program->received.size += (size_t)size;
    if (memchr(space, '\n', (size_t)size))
      return 0;
  }
  return ERR_BUDGET;
}

int user_program_read_line(struct user_program *program, int64_t timeout_ns, struct text *line) {
  const int status = transfer(program, timeout_ns);
  if (status != 0)
    return status;
  const struct text rest = user_program_untaken(program);
  const char *newline = memchr(rest.data, '\n', rest.size);
  assert(newline);
  *line = text_make(rest.data, (size_t)(newline - rest.data));
  program->taken += line->size + 1;
  return 0;
}

void user_program_close_input(struct user_program *program) {
  close(program->input[1]);
  program->input[1] = -1;
}

/* ---- The process ---- */

int user_program_report_end(struct user_program *program, struct error *error) {
  char how[64];
  program->is_reaped = reap_by(program->pid, time_running_ns() + PROGRAM_EXIT_NS, &program->wait_status);
  if (!program->is_reaped)
    return error_set(error, ERR_BAD_INPUT, "%s closed its standard output without answering", program->name);
  process_describe_end(program->wait_status, how, sizeof how);
  return error_set(error, ERR_BAD_INPUT, "%s ended without answering (%s)", program->name, how);
}

static volatile sig_atomic_t running_group;

static void on_stop(int number) {
  kill(-running_group, SIGKILL);
  signal(number, SIG_DFL);
  raise(number);
}

static void replace_stop_handlers(void (*old)(int), void (*new)(int)) {
  static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
  struct sigaction action;
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
    if (sigaction(numbers[i], NULL, &action) == 0 && action.sa_handler == old)
      signal(numbers[i], new);
}

int user_program_start(struct user_program *program, const char *name, const struct model_command *command,
                       struct error *error) {
  *program = (struct user_program){name, .input = {-1, -1}, .output = {-1, -1}};
  if (pipe2(program->input, O_CLOEXEC) != 0 || pipe2(program->output, O_CLOEXEC) != 0 ||
      fcntl(program->input[1], F_SETFL, O_NONBLOCK) != 0)
    return error_set(error, ERR_IO, "cannot create a pipe for %s: %s", name, strerror(errno));
  const int log =
      command->log ? open(command->log, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0666) : -1;
  const char *const arguments[] = {"sh", "-c", command->command, NULL};
  const struct spawn_options options = {
      (char *const *)(uintptr_t)arguments, "/bin/sh", command->directory,
      .streams = {program->input[0], program->output[1], log >= 0 ? log : SPAWN_INHERIT},
      .group = SPAWN_NEW_GROUP};
  const int problem = spawn_program(&options, &program->pid);
  if (log >= 0)
    close(log);
  if (problem != 0)
    return error_set(error, ERR_IO, "cannot start /bin/sh for %s in %s: %s", name, command->directory ?: ".",
                     strerror(problem));
  close(program->output[1]);
  program->output[1] = -1;
  running_group = program->pid;
  replace_stop_handlers(SIG_DFL, on_stop);
  return 0;
}

void user_program_stop(struct user_program *program) {
  if (program->pid > 0)
    kill(-program->pid, SIGKILL);
  replace_stop_handlers(on_stop, SIG_DFL);
  if (program->pid > 0 && !program->is_reaped)
    kill_and_reap(program->pid, NULL);
  const int pipes[] = {program->input[0], program->input[1], program->output[0], program->output[1]};
  for (size_t i = 0; i < ARRAY_SIZE(pipes); i++)
    if (pipes[i] >= 0)
      close(pipes[i]);
  bytes_free(&program->received);
}
