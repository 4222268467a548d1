#include "harness/common/stops.h"

#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "base/base.h"
#include "base/process/reap.h"

static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
static struct sigaction before[ARRAY_SIZE(numbers)];
static int catch_depth;
static volatile sig_atomic_t stopped; /* number of stop signals received */

static void on_stop(int number) {
  (void)number;
  stopped++;
  file_drop_stalled_output();
}

void stops_catch(void) {
  const struct sigaction action = {.sa_handler = on_stop, .sa_flags = SA_RESTART};
  if (catch_depth++ > 0)
    return;
  stops_ignore_sigpipe();
  stopped = 0;
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
    if (sigaction(numbers[i], NULL, &before[i]) == 0 && before[i].sa_handler != SIG_IGN)
      sigaction(numbers[i], &action, NULL);
}

void stops_release(void) {
  if (--catch_depth > 0)
    return;
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
    sigaction(numbers[i], &before[i], NULL);
}

int stops_count(void) {
  return stopped;
}

static bool is_stopped(void) {
  return catch_depth > 0 && stopped;
}

/* Stop signals are unblocked only inside ppoll(), so none can be lost between testing `stopped` and
 * waiting. */
enum stops_wait stops_wait_for(int fd, int64_t timeout_ns) {
  const int64_t end_ns = time_running_ns() + timeout_ns;
  struct pollfd ended = {.fd = fd, .events = POLLIN};
  enum stops_wait result = WAIT_ENDED;
  sigset_t stops, mask;
  sigemptyset(&stops);
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
    sigaddset(&stops, numbers[i]);
  sigprocmask(SIG_BLOCK, &stops, &mask);
  for (;;) {
    const int64_t left_ns = end_ns - time_running_ns();
    const struct timespec timeout = {left_ns > 0 ? left_ns / NS_PER_S : 0,
                                     left_ns > 0 ? left_ns % NS_PER_S : 0};
    if (ppoll(&ended, 1, is_stopped() ? &(struct timespec){0} : &timeout, &mask) > 0)
      break;
    if (is_stopped() || left_ns <= 0) {
      result = is_stopped() ? WAIT_STOPPED : WAIT_TOO_LONG;
      break;
    }
  }
  sigprocmask(SIG_SETMASK, &mask, NULL);
  return result;
}

enum stops_wait stops_reap(pid_t child, int64_t timeout_ns, int *wait_status) {
  const int64_t deadline_ns = time_running_ns() + timeout_ns;
  const int process = pidfd_open(child, 0);
  enum stops_wait result = WAIT_ENDED;
  if (process >= 0) {
    result = stops_wait_for(process, timeout_ns);
    close(process);
  }
  if (result == WAIT_ENDED && !reap_by(child, deadline_ns, wait_status))
    result = WAIT_TOO_LONG;
  if (result != WAIT_ENDED)
    kill_and_reap(child, wait_status);
  return result;
}

void stops_ignore_sigpipe(void) {
  signal(SIGPIPE, SIG_IGN);
}

bool stops_has_reader(int output) {
  struct pollfd reader = {.fd = output, .events = POLLOUT};
  return poll(&reader, 1, 0) < 0 || (reader.revents & (POLLERR | POLLHUP)) == 0;
}
