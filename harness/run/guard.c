#include "harness/run/guard.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/common/program.h"
#include "harness/settings/target.h"

#define READY "ready "

static int spawn_guard(char *const *command, struct guard *guard, struct error *error) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a socket pair");
  const struct spawn_options options = {command, .streams = {ends[1], ends[1], SPAWN_INHERIT},
                                        .group = SPAWN_NEW_SESSION};
  const int failure = spawn_program(&options, &guard->pid);
  close(ends[1]);
  if (failure != 0) {
    close(ends[0]);
    return error_set(error, ERR_IO, "cannot run %s: %s; build or install all of Assay", command[0],
                     strerror(failure));
  }
  fcntl(ends[0], F_SETFD, 0);
  guard->socket = ends[0];
  return 0;
}

/* Returns the wait status. The guard limits the time of its own requests. */
static int release(struct guard *guard) {
  int wait_status = 0;
  assert(guard->pid > 0);
  send(guard->socket, "\n", 1, MSG_NOSIGNAL);
  close(guard->socket);
  TEMP_FAILURE_RETRY(waitpid(guard->pid, &wait_status, 0));
  guard->pid = 0;
  return wait_status;
}

int guard_start(const struct settings *settings, struct guard *guard, struct error *error) {
  const struct target *target = target_of(settings);
  *guard = (struct guard){0};
  if (!target)
    return 0;
  guard->program = target->guard;
  char line[4096] = "";
  struct words command = {0};
  program_add_own(&command, guard->program, "guard");
  target->prepare(settings, &command);
  const int status = spawn_guard(command.items, guard, error);
  words_free(&command);
  if (status != 0)
    return status;
  const bool has_spoken = TEMP_FAILURE_RETRY(read(guard->socket, line, sizeof line - 1)) > 0;
  char *rest = line;
  strsep(&rest, "\n");

  if (strncmp(line, READY, strlen(READY)) == 0) {
    fprintf(settings->json ? stderr : stdout, "working below %s, which Assay will try to remove afterwards\n",
            line + strlen(READY));
    snprintf(guard->warning, sizeof guard->warning, "%s", rest ?: "");
    if (guard->warning[0])
      fprintf(stderr, "assay run: warning: %s\n", guard->warning);
    return 0;
  }
  const int wait_status = release(guard);
  return error_set(error,
                   WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == EXIT_USAGE ? ERR_BAD_INPUT
                                                                                    : ERR_UNAVAILABLE,
                   "%s: %s", target->flag, has_spoken ? line : "the access check ended without a result");
}

void guard_finish(struct guard *guard) {
  if (guard->pid == 0)
    return;
  fflush(stdout);
  if (release(guard) != 0)
    fprintf(stderr, "assay run: warning: %s was killed, so the test data may remain; see %s --help\n",
            guard->program, guard->program);
}
