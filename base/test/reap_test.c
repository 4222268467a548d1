#include <criterion/criterion.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/reap.h"

Test(reap, returns_the_status_of_a_child_that_exits) {
  const pid_t pid = fork();
  if (pid == 0)
    _exit(7);
  int status = 0;
  cr_assert(reap_by(pid, INT64_MAX, &status));
  cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == 7);
}

Test(reap, gives_up_at_the_deadline_and_leaves_the_child_alone) {
  const pid_t pid = fork();
  if (pid == 0)
    _exit((int)sleep(600));
  cr_expect_not(reap_by(pid, time_monotonic_ns() + 20 * NS_PER_MS, NULL));
  kill(pid, SIGUSR1);
  int status = 0;
  cr_assert(reap_by(pid, INT64_MAX, &status));
  cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGUSR1);
}
