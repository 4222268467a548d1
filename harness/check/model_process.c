#include "harness/check/model_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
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

/* The scheduling of the calling thread before it began to share a CPU. */
struct shared_cpu {
  bool is_shared;
  cpu_set_t allowed;
  int policy;
};

struct model_process {
  pid_t pid;
  bool is_reaped;
  /* Pipes. The reading end of `input` stays open here, so that writing to a dead model raises no SIGPIPE. */
  int input[2], output[2];
  int64_t timeout_ns;
  const char *timeout_name; /* What the user can raise */
  struct text unsent;       /* The end of the latest batch of requests */
  size_t awaited;           /* Lines that it has yet to answer */
  struct bytes received;
  size_t taken; /* Bytes of `received` that were returned as lines */
  enum { BATCHES_UNTRIED, BATCH_ON_TRIAL, BATCHES_WORK } batches;
  struct shared_cpu cpu;
  struct bytes declaration; /* Its first line, which each reading of the history asks for */
};

/* ---- Exchanging lines ---- */

static struct text untaken(const struct model_process *model) {
  return text_make((const char *)model->received.data + model->taken, model->received.size - model->taken);
}

/* Writes what is unsent while it reads, until `received` has an untaken line. Returns ERR_TIMEOUT,
 * ERR_UNAVAILABLE at the end of the output, or ERR_BUDGET if the line is too long. */
static int transfer(struct model_process *model, int64_t timeout_ns) {
  const struct text rest = untaken(model);
  if (rest.size > 0 && memchr(rest.data, '\n', rest.size))
    return 0;
  if (rest.size > 0)
    memmove(model->received.data, rest.data, rest.size);
  model->received.size = rest.size;
  model->taken = 0;
  const int64_t deadline_ns = time_running_ns() + timeout_ns;
  struct text *unsent = &model->unsent;
  while (model->received.size <= LINE_MAX_MIB << 20) {
    const ssize_t written = unsent->size > 0 ? write(model->input[1], unsent->data, unsent->size) : 0;
    if (written > 0)
      *unsent = text_make(unsent->data + written, unsent->size - (size_t)written);
    struct pollfd pipes[] = {{model->output[0], POLLIN, 0}, {model->input[1], POLLOUT, 0}};
    const int64_t left_ns = deadline_ns - time_running_ns();
    if (left_ns <= 0)
      return ERR_TIMEOUT;
    if (poll(pipes, unsent->size > 0 ? 2 : 1, (int)(left_ns / NS_PER_MS) + 1) <= 0 || pipes[0].revents == 0)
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

static void begin_batch(struct model_process *model, struct text requests) {
  assert(model->awaited == 0 && requests.data[requests.size - 1] == '\n');
  model->unsent = requests;
  for (size_t i = 0; i < requests.size; i++)
    model->awaited += requests.data[i] == '\n';
  if (model->batches == BATCH_ON_TRIAL)
    model->batches = BATCHES_WORK;
  else if (model->batches == BATCHES_UNTRIED && model->awaited > 1)
    model->batches = BATCH_ON_TRIAL;
}

static int exchange(void *context, struct text requests, struct text *response, struct error *error) {
  struct model_process *model = context;
  *response = text_of_bytes(&model->declaration);
  if (!requests.data && response->size > 0)
    return 0;
  if (!requests.data)
    model->awaited = 1;
  else if (requests.size > 0)
    begin_batch(model, requests);
  const int status = transfer(model, model->timeout_ns);
  if (status == ERR_TIMEOUT)
    return error_set(error, status,
                     "the model printed no line within %g s; flush its output after each line, or raise %s",
                     (double)model->timeout_ns / (double)NS_PER_S, model->timeout_name);
  if (status == ERR_BUDGET)
    return error_set(error, ERR_BAD_INPUT,
                     "the model printed a line of more than %u MiB; keep its state smaller", LINE_MAX_MIB);
  if (status != 0)
    return report_end(model, error);
  const struct text rest = untaken(model);
  const char *newline = memchr(rest.data, '\n', rest.size);
  assert(newline && model->awaited > 0);
  *response = text_make(rest.data, (size_t)(newline - rest.data));
  model->taken += response->size + 1;
  model->awaited--;
  if (!requests.data)
    bytes_append_format(&model->declaration, "%.*s", (int)response->size, response->data);
  const bool is_ahead = model->unsent.size > 0 || untaken(model).size > 0;
  return model->awaited == 0 && is_ahead ? report_extra(model, error) : 0;
}

/* A line that is left over means that answers were matched with the wrong requests. */
static int expect_no_more(struct model_process *model, struct error *error) {
  close(model->input[1]);
  model->input[1] = -1;
  transfer(model, EXIT_TIME_NS);
  return model->received.size > 0 ? report_extra(model, error) : 0;
}

/* ---- The process ---- */

/* The checker and the model take turns. On two CPUs, each turn would wake an idle one, which takes longer
 * than an answer. As a batch task, the checker also lets the model finish its batch. The model inherits both.
 */
static void share_cpu(struct shared_cpu *cpu) {
  cpu_set_t current = {};
  const int number = sched_getcpu();
  cpu->policy = sched_getscheduler(0);
  if (number < 0 || cpu->policy != SCHED_OTHER ||
      sched_getaffinity(0, sizeof cpu->allowed, &cpu->allowed) != 0)
    return;
  CPU_SET((size_t)number, &current);
  cpu->is_shared = sched_setaffinity(0, sizeof current, &current) == 0;
  if (cpu->is_shared)
    sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

static void unshare_cpu(const struct shared_cpu *cpu) {
  if (!cpu->is_shared)
    return;
  sched_setaffinity(0, sizeof cpu->allowed, &cpu->allowed);
  sched_setscheduler(0, cpu->policy, &(struct sched_param){0});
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
  share_cpu(&model->cpu);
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
  unshare_cpu(&model->cpu);
  bytes_free(&model->received);
  bytes_free(&model->declaration);
}

struct model_command model_command_of(const struct system_description *system) {
  if (!model_is_program(text_of(system->model)))
    return (struct model_command){0};
  return (struct model_command){system->model_command, system->directory,
                                system_scale_ns(system, TIMEOUT_NS)};
}

/* Sets `*uses_batches` to false if the program fails on its first batch. */
static int check_once(const struct model_command *command, const struct history *history,
                      struct check_options options, bool *uses_batches, struct check_result *result,
                      struct error *error) {
  struct model_process model;
  options.program = &(struct model_program){exchange, &model, !*uses_batches};
  *result = (struct check_result){0};
  int status = start(&model, command, error);
  if (status == 0)
    status = check_history(history, &options, result, error) ?: expect_no_more(&model, error);
  if (status != 0)
    check_result_free(result);
  if (status != 0 && model.batches == BATCH_ON_TRIAL)
    *uses_batches = false;
  stop(&model);
  return status;
}

int model_process_check(const struct model_command *command, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error) {
  if (!command->command)
    return check_history(history, options, result, error);
  bool uses_batches = true;
  const int status = check_once(command, history, *options, &uses_batches, result, error);
  /* A program may take whatever one read returns for one request, as a `data` handler of Node.js does. */
  return uses_batches ? status : check_once(command, history, *options, &uses_batches, result, error);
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
