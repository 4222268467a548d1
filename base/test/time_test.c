#include <criterion/criterion.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/time.h"

#define STALL_NS (3 * TIME_STALL_NS)

/* Waits for a deadline that would pass during the stall, and exits with 0 if the stall did not count. */
[[noreturn]] static void wait_through_stall(void) {
  time_watch_stalls();
  const int64_t began_ns = time_monotonic_ns(), deadline_ns = time_running_ns() + 2 * TIME_STALL_NS;
  raise(SIGSTOP);
  const bool has_time_left = time_running_ns() < deadline_ns;
  const int ready = time_poll_until(nullptr, 0, deadline_ns);
  _exit(!has_time_left || ready != 0 || time_monotonic_ns() - began_ns < STALL_NS + TIME_STALL_NS);
}

Test(time, a_stall_does_not_count_towards_a_deadline) {
  const pid_t child = fork();
  if (child == 0)
    wait_through_stall();
  int status;
  cr_assert_eq(waitpid(child, &status, WUNTRACED), child);
  usleep(STALL_NS / NS_PER_US);
  kill(child, SIGCONT);
  cr_assert_eq(waitpid(child, &status, 0), child);
  cr_expect_eq(status, 0);
}

Test(time, the_clock_goes_on_in_a_child_without_the_thread) {
  time_watch_stalls();
  const pid_t child = fork();
  if (child == 0) {
    const int64_t began_ns = time_running_ns();
    usleep(2 * TIME_STALL_NS / NS_PER_US);
    _exit(time_running_ns() - began_ns < 2 * TIME_STALL_NS);
  }
  int status;
  cr_assert_eq(waitpid(child, &status, 0), child);
  cr_expect_eq(status, 0);
}
