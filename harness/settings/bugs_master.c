#include <fcntl.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "harness/common/program.h"
#include "harness/settings/bugs.h"

#define TIMEOUT_NS (10 * NS_PER_S)

int bugs_check_master(const char *name, const char *master, struct error *error) {
  if (!master)
    return bugs_find(name, error);
  char program[4096], flag[300], help[] = "--help";
  snprintf(program, sizeof program, "%s", master);
  snprintf(flag, sizeof flag, "--bug=%s", name);
  char *const words[] = {program, flag, help, NULL};
  const int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
  int ended = 0;
  int status = program_run(words, NULL, nothing, nothing, TIMEOUT_NS, &ended, error);
  close(nothing);
  if (status == 0 && ended != 0)
    status = error_set(error, ERR_BAD_INPUT,
                       "--bug %s: %s has no defects; run ci/build bugs programs in a source checkout and use "
                       "build/bugs/bin/assay-master",
                       name, master);
  return status;
}
