#include "base/process/reap.h"

#include <assert.h>
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define KILLED_WITHIN_NS (2 * NS_PER_S)
#define POLL_MS 10

bool reap_by(pid_t pid, int64_t deadline_ns, int *wait_status) {
  assert(pid > 0);
  struct pollfd exited = {.fd = pidfd_open(pid, 0), .events = POLLIN}; /* poll() ignores -1. */
  int status = W_EXITCODE(0, SIGKILL);
  pid_t reaped;
  while ((reaped = waitpid(pid, &status, WNOHANG)) == 0 && time_running_ns() < deadline_ns)
    poll(&exited, 1, POLL_MS);
  if (exited.fd >= 0)
    close(exited.fd);
  if (wait_status)
    *wait_status = status;
  return reaped != 0;
}

bool kill_and_reap(pid_t pid, int *wait_status) {
  assert(pid > 0);
  kill(pid, SIGKILL);
  return reap_by(pid, time_running_ns() + KILLED_WITHIN_NS, wait_status);
}
