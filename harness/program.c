#include "harness/program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/stops.h"

char *program_find(const char *name) {
  const char *at = getenv("PATH");
  while (at && *at) {
    const size_t size = strcspn(at, ":");
    char *directory = strndup(at, size);
    char *path = directory ? path_join(directory, name) : NULL;
    free(directory);
    if (path && access(path, X_OK) == 0)
      return path;
    free(path);
    at += size + (at[size] == ':');
  }
  return NULL;
}

static int start(char *const *argv, const char *where, int output, int errors, pid_t *pid,
                 struct error *error) {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO);
  if (where)
    posix_spawn_file_actions_addchdir_np(&actions, where);
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  errno = posix_spawnp(pid, argv[0], &actions, &attributes, argv, environ);
  int status = 0;
  if (errno != 0)
    status = error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "cannot run %s", argv[0]);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  return status;
}

int program_run(char *const *argv, const char *where, int output, int errors, int64_t timeout_ns,
                int *wait_status, struct error *error) {
  pid_t pid;
  const int status = start(argv, where, output, errors, &pid, error);
  if (status != 0)
    return status;
  const enum stops_wait how = stops_reap(pid, timeout_ns, wait_status);
  if (how == WAIT_STOPPED)
    return error_set(error, ERR_UNAVAILABLE, "%s was interrupted", argv[0]);
  if (how == WAIT_TOO_LONG)
    return error_set(error, ERR_TIMEOUT, "%s did not exit within %lld s and was killed", argv[0],
                     (long long)((timeout_ns + NS_PER_S - 1) / NS_PER_S));
  return 0;
}
