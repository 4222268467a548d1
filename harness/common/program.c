#include "harness/common/program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "harness/common/stops.h"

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

void program_add_own(struct words *words, const char *name, const char *command) {
  char *directory = program_directory();
  words_add(words, "%s/%s", directory ? directory : ".", name);
  if (command)
    words_add(words, "%s", command);
  free(directory);
}

int program_run(char *const *argv, const char *where, int output, int errors, int64_t timeout_ns,
                int *wait_status, struct error *error) {
  pid_t pid;
  const struct spawn_options options = {argv, .directory = where,
                                        .streams = {SPAWN_DEV_NULL, output, errors}};
  errno = spawn_program(&options, &pid);
  if (errno != 0)
    return error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "cannot run %s", argv[0]);
  const enum stops_wait how = stops_reap(pid, timeout_ns, wait_status);
  if (how == WAIT_STOPPED)
    return error_set(error, ERR_UNAVAILABLE, "%s was interrupted", argv[0]);
  if (how == WAIT_TOO_LONG)
    return error_set(error, ERR_TIMEOUT, "%s did not exit within %lld s and was killed", argv[0],
                     (long long)((timeout_ns + NS_PER_S - 1) / NS_PER_S));
  return 0;
}
