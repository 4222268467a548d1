#include "base/process/spawn.h"

#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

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
