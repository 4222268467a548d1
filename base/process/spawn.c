#include "base/process/spawn.h"

#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/error.h"

static int add_actions(const struct spawn_options *options, posix_spawn_file_actions_t *actions) {
  int failure = 0;
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO && failure == 0; fd++)
    if (options->streams[fd] == SPAWN_DEV_NULL)
      failure = posix_spawn_file_actions_addopen(actions, fd, "/dev/null", O_RDWR, 0);
    else if (options->streams[fd] != SPAWN_INHERIT)
      failure = posix_spawn_file_actions_adddup2(actions, options->streams[fd], fd);
  if (failure == 0 && options->closes_others)
    failure = posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
  if (failure == 0 && options->directory)
    failure = posix_spawn_file_actions_addchdir_np(actions, options->directory);
  return failure;
}

int spawn_program(const struct spawn_options *options, pid_t *pid) {
  static const int group_flags[] = {
      [SPAWN_NEW_GROUP] = POSIX_SPAWN_SETPGROUP, [SPAWN_NEW_SESSION] = POSIX_SPAWN_SETSID};
  assert(options->argv && options->argv[0]);
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(
      &attributes, (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | group_flags[options->group]));
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawn_file_actions_init(&actions);
  int failure = add_actions(options, &actions);
  if (failure == 0)
    failure = posix_spawnp(pid, options->program ?: options->argv[0], &actions, &attributes, options->argv,
                           environ);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  return failure;
}

pid_t spawn_fork(int death_signal) {
  const pid_t parent = getpid(), pid = fork();
  if (pid == 0 && (prctl(PR_SET_PDEATHSIG, death_signal) != 0 || getppid() != parent))
    _exit(EXIT_HARNESS);
  return pid;
}

void spawn_reset_signals(void) {
  for (int number = 1; number < SIGRTMIN; number++)
    if (number != SIGKILL && number != SIGSTOP)
      signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
}
