#include "harness/check/model_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"
#include "nemesis/nemesis.h"

#define TIMEOUT_NS (10 * NS_PER_S)
#define EXIT_TIME_NS NS_PER_S /* How long a model may run after the end of its input or output */
#define LINE_MAX_MIB 16u
#define READ_BYTES 65536u

struct model_process {
  pid_t pid;
  bool is_reaped;
  /* Pipes. The reading end of `input` stays open here, so that writing to a dead model raises no SIGPIPE. */
  int input[2], output[2];
  int64_t timeout_ns;
  const char *timeout_name; /* What the user can raise */
  struct bytes received;
  struct bytes declaration; /* Its first line, which each reading of the history asks for */
};

/* ---- Exchanging lines ---- */

/* Writes `request` while it reads, until a newline arrives. Returns ERR_TIMEOUT, ERR_UNAVAILABLE at the end
 * of the output, or ERR_BUDGET if the line is too long. */
static int transfer(struct model_process *model, struct text *request, int64_t deadline_ns) {
  bytes_clear(&model->received);
  while (model->received.size <= LINE_MAX_MIB << 20) {
    const ssize_t written = request->size > 0 ? write(model->input[1], request->data, request->size) : 0;
    if (written > 0)
      *request = text_make(request->data + written, request->size - (size_t)written);
    struct pollfd pipes[] = {{model->output[0], POLLIN, 0}, {model->input[1], POLLOUT, 0}};
    const int64_t left_ns = deadline_ns - time_running_ns();
    if (left_ns <= 0)
      return ERR_TIMEOUT;
    if (poll(pipes, request->size > 0 ? 2 : 1, (int)(left_ns / NS_PER_MS) + 1) <= 0 || pipes[0].revents == 0)
      continue;
    unsigned char *space = bytes_reserve(&model->received, READ_BYTES);
    const ssize_t size = read(model->output[0], space, READ_BYTES);
    if (size <= 0)
      return ERR_UNAVAILABLE;
    model->received.size += (size_t)size;
    if (memchr(space, '\n', (size_t)size))
      return 0;
  }
  return ERR_BUDGET;
}

static int report_end(struct model_process *model, struct error *error) {
  int wait_status;
  char how[64];
  model->is_reaped = reap_by(model->pid, time_running_ns() + EXIT_TIME_NS, &wait_status);
  if (!model->is_reaped)
    return error_set(error, ERR_BAD_INPUT, "the model closed its standard output without answering");
  process_describe_end(wait_status, how, sizeof how);
  return error_set(error, ERR_BAD_INPUT, "the model ended without answering (%s)", how);
}

static int report_extra(const struct model_process *model, struct error *error) {
  return error_set(
      error, ERR_BAD_INPUT,
      "the model printed more than one line for each request: '%s'; print anything else to standard error",
      excerpt_of(text_of_bytes(&model->received)).text);
}

static int exchange(void *context, struct text request, struct text *response, struct error *error) {
  struct model_process *model = context;
  *response = text_of_bytes(&model->declaration);
  if (!request.data && response->size > 0)
    return 0;
  const int status = transfer(model, &request, time_running_ns() + model->timeout_ns);
  if (status == ERR_TIMEOUT)
    return error_set(error, status,
                     "the model printed no line within %g s; flush its output after each line, or raise %s",
                     (double)model->timeout_ns / (double)NS_PER_S, model->timeout_name);
  if (status == ERR_BUDGET)
    return error_set(error, ERR_BAD_INPUT,
                     "the model printed a line of more than %u MiB; keep its state smaller", LINE_MAX_MIB);
  if (status != 0)
    return report_end(model, error);
  assert(model->received.size > 0);
  *response = text_make(model->received.data, model->received.size - 1);
  if (!request.data)
    bytes_append_format(&model->declaration, "%.*s", (int)response->size, response->data);
  return request.size > 0 || memchr(response->data, '\n', response->size) ? report_extra(model, error) : 0;
}

/* A line that is left over means that answers were matched with the wrong requests. */
static int expect_no_more(struct model_process *model, struct error *error) {
  close(model->input[1]);
  model->input[1] = -1;
  transfer(model, &(struct text){0}, time_running_ns() + EXIT_TIME_NS);
  return model->received.size > 0 ? report_extra(model, error) : 0;
}

/* ---- The process ---- */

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

/* Call stop() even after an error. */
static int start(struct model_process *model, const struct model_command *command, struct error *error) {
  *model = (struct model_process){.input = {-1, -1},
                                  .output = {-1, -1},
                                  .timeout_ns = command->timeout_ns ?: TIMEOUT_NS,
                                  .timeout_name = command->directory ? "time-scale in the description"
                                                                     : "--model-timeout"};
  if (pipe2(model->input, O_CLOEXEC) != 0 || pipe2(model->output, O_CLOEXEC) != 0 ||
      fcntl(model->input[1], F_SETFL, O_NONBLOCK) != 0)
    return error_set(error, ERR_IO, "cannot create a pipe for the model: %s", strerror(errno));
  const int log =
      command->log ? open(command->log, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0666) : -1;
  const char *const arguments[] = {"sh", "-c", command->command, NULL};
  const struct spawn_options options = {
      (char *const *)(uintptr_t)arguments, "/bin/sh", command->directory,
      .streams = {model->input[0], model->output[1], log >= 0 ? log : SPAWN_INHERIT},
      .group = SPAWN_NEW_GROUP};
  const int problem = spawn_program(&options, &model->pid);
  if (log >= 0)
    close(log);
  if (problem != 0)
    return error_set(error, ERR_IO, "cannot start /bin/sh for the model in %s: %s", command->directory ?: ".",
                     strerror(problem));
  close(model->output[1]);
  model->output[1] = -1;
  running_group = model->pid;
  replace_stop_handlers(SIG_DFL, on_stop);
  return 0;
}

static void stop(struct model_process *model) {
  if (model->pid > 0)
    kill(-model->pid, SIGKILL);
  replace_stop_handlers(on_stop, SIG_DFL);
  if (model->pid > 0 && !model->is_reaped)
    kill_and_reap(model->pid, NULL);
  const int pipes[] = {model->input[0], model->input[1], model->output[0], model->output[1]};
  for (size_t i = 0; i < ARRAY_SIZE(pipes); i++)
    if (pipes[i] >= 0)
      close(pipes[i]);
  bytes_free(&model->received);
  bytes_free(&model->declaration);
}

struct model_command model_command_of(const struct system_description *system) {
  if (!model_is_program(text_of(system->model)))
    return (struct model_command){0};
  return (struct model_command){system->model_command, system->directory,
                                system_scale_ns(system, TIMEOUT_NS)};
}

int model_process_check(const struct model_command *command, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error) {
  if (!command->command)
    return check_history(history, options, result, error);
  struct model_process model;
  struct check_options with_program = *options;
  with_program.program = &(struct model_program){exchange, &model};
  *result = (struct check_result){0};
  int status = start(&model, command, error);
  if (status == 0)
    status = check_history(history, &with_program, result, error) ?: expect_no_more(&model, error);
  if (status != 0)
    check_result_free(result);
  stop(&model);
  return status;
}

int model_process_declare(const struct model_command *command, struct declaration *declaration,
                          struct error *error) {
  if (!command->command)
    return 0;
  struct model_process model;
  const int status =
      start(&model, command, error)
          ?: model_program_declare(&(struct model_program){exchange, &model}, declaration, error);
  stop(&model);
  return status;
}
