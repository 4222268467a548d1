#include "harness/run/fault_commands.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "nemesis/admin/job.h"

struct executor {
  const struct settings *settings;
  const char *run;
  int requests, lifeline;
  struct system_action active; /* Its `undo` is NULL unless that is still due. */
};

/* ---- The executing process ---- */

static void export_target(const struct settings *settings, size_t node) {
  const struct words *addresses = &settings->cluster.system->addresses;
  struct words variables = {0};
  words_add(&variables, "NAME=n%zu", node + 1);
  if (node < settings->directories.count)
    words_add(&variables, "DIR=%s", settings->directories.items[node]);
  if (node < addresses->count) {
    const char *address = addresses->items[node], *port = strrchr(address, ':');
    words_add(&variables, "HOST=%.*s", (int)(port - address), address);
    words_add(&variables, "PORT=%s", port + 1);
  }
  for (size_t i = 0; i < variables.count; i++) {
    char *value = variables.items[i];
    const char *name = strsep(&value, "=");
    setenv(name, value, true);
  }
  words_free(&variables);
}

static int execute(const struct executor *executor, bool undoes, struct error *error) {
  const struct system_action *action = &executor->active;
  struct job job = job_of_action(executor->settings->cluster.system, action, undoes);
  struct words words = {0};
  job.node = getenv("NAME");
  job.run = executor->run;
  words_add_all(&words,
                (const char *const[]){"/bin/sh", "-c", "--", undoes ? action->undo : action->command, NULL});
  const int status = job_start(&job, words.items, error) ?: job_poll(&job, true, error);
  words_free(&words);
  return status;
}

static void heal(struct executor *executor, struct error *error) {
  if (executor->active.undo && execute(executor, true, error) == 0)
    executor->active.undo = NULL;
}

/* A command that fails may have done part of its work, so its undo is due too. */
static void inject(struct executor *executor, const struct fault_command_request *request,
                   struct error *error) {
  const struct settings *settings = executor->settings;
  assert(!executor->active.undo && request->action <= settings->cluster.system->action_count);
  executor->active = request->action > 0
                         ? settings->cluster.system->actions[request->action - 1]
                         : (struct system_action){.command = settings->inject, .undo = settings->heal};
  export_target(settings, request->node);
  execute(executor, false, error);
}

static void serve(struct executor *executor) {
  struct pollfd inputs[] = {{executor->requests, POLLIN}, {executor->lifeline, POLLIN}};
  struct fault_command_request request;
  while (TEMP_FAILURE_RETRY(poll(inputs, ARRAY_SIZE(inputs), -1)) > 0 && inputs[1].revents == 0 &&
         recv(executor->requests, &request, sizeof request, 0) == sizeof request) {
    struct error error = {0};
    if (request.heals)
      heal(executor, &error);
    else
      inject(executor, &request, &error);
    send(executor->requests, &error, sizeof error, MSG_NOSIGNAL);
  }
}

static void run_executor(struct executor *executor) {
  static const int stops[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
  setsid();
  for (size_t i = 0; i < ARRAY_SIZE(stops); i++)
    signal(stops[i], SIG_IGN);
  signal(SIGCHLD, SIG_DFL);
  serve(executor);
  struct error error = {0};
  heal(executor, &error);
  if (executor->active.undo)
    fprintf(stderr, "assay run: warning: the fault on %s may still be active, so heal it by hand: %s\n",
            getenv("NAME"), error.message);
}

/* ---- The run ---- */

int fault_commands_start(const struct settings *settings, const char *run, struct fault_commands *commands,
                         struct error *error) {
  *commands = (struct fault_commands){0};
  unsetenv(FAULT_COMMANDS_SOCKET);
  const struct system_description *system = settings->cluster.system;
  if (!system->external || (!settings->inject && system->action_count == 0))
    return 0;
  assert(settings->cluster.provider == PROVIDER_HOST);
  int requests[2], lifeline[2];
  const bool is_ready =
      socketpair(AF_UNIX, SOCK_SEQPACKET, 0, requests) == 0 && pipe2(lifeline, O_CLOEXEC) == 0;
  const pid_t pid = is_ready ? fork() : -1;
  if (pid < 0)
    return error_set_errno(error, ERR_IO, "cannot prepare --inject and --heal");
  if (pid == 0) {
    close(requests[1]);
    close(lifeline[1]);
    run_executor(&(struct executor){settings, run, requests[0], lifeline[0]});
    _exit(0);
  }
  close(requests[0]);
  close(lifeline[0]);
  char number[16];
  snprintf(number, sizeof number, "%d", requests[1]);
  setenv(FAULT_COMMANDS_SOCKET, number, true);
  *commands = (struct fault_commands){pid, requests[1], lifeline[1]};
  return 0;
}

void fault_commands_finish(struct fault_commands *commands) {
  if (commands->pid == 0)
    return;
  int wait_status = 0;
  close(commands->lifeline);
  close(commands->requests);
  TEMP_FAILURE_RETRY(waitpid(commands->pid, &wait_status, 0));
  if (wait_status != 0)
    fprintf(stderr,
            "assay run: warning: the process that runs --heal was killed, so run that command by hand\n");
  commands->pid = 0;
}
