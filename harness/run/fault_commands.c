#include "harness/run/fault_commands.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"

#define LOG "logs/commands.log"

struct executor {
  const struct settings *settings;
  int requests, lifeline, log;
  bool is_injected;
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

/* A server that the command starts outlives the run, so it must inherit none of its descriptors. Returns an
 * errno. */
static int spawn_shell(const char *command, int log, pid_t *pid) {
  struct words words = {0};
  words_add_all(&words, (const char *const[]){"/bin/sh", "-c", "--", command, NULL});
  const struct spawn_options options = {words.items, .streams = {SPAWN_DEV_NULL, log, log},
                                        .group = SPAWN_NEW_SESSION, .closes_others = true};
  const int failure = spawn_program(&options, pid);
  words_free(&words);
  return failure;
}

static int execute(const struct executor *executor, const char *flag, const char *command,
                   struct error *error) {
  pid_t pid;
  int wait_status;
  dprintf(executor->log, "%s for %s\n", flag, getenv("NAME"));
  errno = spawn_shell(command, executor->log, &pid);
  if (errno != 0)
    return error_set_errno(error, ERR_IO, "cannot run the %s command", flag);
  if (!reap_by(pid, time_monotonic_ns() + FAULT_COMMAND_SECONDS * NS_PER_S, &wait_status)) {
    kill(-pid, SIGKILL);
    kill_and_reap(pid, NULL);
    return error_set(error, ERR_TIMEOUT,
                     "the %s command was killed after %d s; run slow work in the background", flag,
                     FAULT_COMMAND_SECONDS);
  }
  if (WIFSIGNALED(wait_status))
    return error_set(error, ERR_IO, "the %s command got signal %d; see " LOG, flag, WTERMSIG(wait_status));
  if (wait_status != 0)
    return error_set(error, ERR_IO, "the %s command exited with code %d; see " LOG, flag,
                     WEXITSTATUS(wait_status));
  return 0;
}

static void heal(struct executor *executor, struct error *error) {
  if (executor->is_injected && execute(executor, "--heal", executor->settings->heal, error) == 0)
    executor->is_injected = false;
}

static void serve(struct executor *executor) {
  struct pollfd inputs[] = {{executor->requests, POLLIN}, {executor->lifeline, POLLIN}};
  struct fault_command_request request;
  while (TEMP_FAILURE_RETRY(poll(inputs, ARRAY_SIZE(inputs), -1)) > 0 && inputs[1].revents == 0 &&
         recv(executor->requests, &request, sizeof request, 0) == sizeof request) {
    struct error error = {0};
    if (request.heals) {
      heal(executor, &error);
    } else {
      executor->is_injected = true; /* A command that fails may have done part of its work. */
      export_target(executor->settings, request.node);
      execute(executor, "--inject", executor->settings->inject, &error);
    }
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
  if (executor->is_injected)
    fprintf(stderr, "assay run: warning: the fault on %s may still be active, so heal it by hand: %s\n",
            getenv("NAME"), error.message);
}

/* ---- The run ---- */

static int open_log(const char *run) {
  char *path = path_join(run, LOG);
  const int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  free(path);
  return log;
}

int fault_commands_start(const struct settings *settings, const char *run, struct fault_commands *commands,
                         struct error *error) {
  *commands = (struct fault_commands){0};
  unsetenv(FAULT_COMMANDS_SOCKET);
  if (!settings->inject)
    return 0;
  assert(settings->heal && settings->cluster.provider == PROVIDER_HOST);
  int requests[2], lifeline[2];
  const int log = open_log(run);
  const bool is_ready =
      log >= 0 && socketpair(AF_UNIX, SOCK_SEQPACKET, 0, requests) == 0 && pipe2(lifeline, O_CLOEXEC) == 0;
  const pid_t pid = is_ready ? fork() : -1;
  if (pid < 0)
    return error_set_errno(error, ERR_IO, "cannot prepare --inject and --heal");
  if (pid == 0) {
    close(requests[1]);
    close(lifeline[1]);
    run_executor(&(struct executor){settings, requests[0], lifeline[0], log});
    _exit(0);
  }
  close(requests[0]);
  close(lifeline[0]);
  close(log);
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
