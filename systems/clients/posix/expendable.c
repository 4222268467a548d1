#include "systems/clients/posix/expendable.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOTICE_NS (4 * NS_PER_S)
#define POLL_MS 2

/* The memory that the current child shares with its parent. */
static struct report {
  _Atomic int64_t progress_ns, timeout_ns;
  struct mount_job job;
  struct error error;
} * report;

void expendable_note_progress(void) {
  assert(report);
  report->progress_ns = time_monotonic_ns();
  report->timeout_ns = report->job.timeout_ns;
}

static int await(pid_t child, const struct mount_job *job, struct error *error) {
  struct pollfd input = {.fd = job->is_awaited ? STDIN_FILENO : -1};
  int64_t notice_ns = job->is_awaited ? time_monotonic_ns() + NOTICE_NS : INT64_MAX;
  int wait_status = 0;
  while (waitpid(child, &wait_status, WNOHANG) == 0) {
    if (poll(&input, 1, POLL_MS) > 0 || time_monotonic_ns() - report->progress_ns > report->timeout_ns) {
      kill(child, SIGKILL);
      return error_set(error, ERR_TIMEOUT,
                       "%s did not respond within %.0f s; check the mount and its servers%s",
                       shell_word(job->mount), (double)report->timeout_ns / NS_PER_S,
                       job->is_awaited ? ", or raise --live-within" : "");
    }
    if (time_monotonic_ns() > notice_ns) {
      fprintf(stderr, "waiting for %s, which may have a cache or a server in its grace period\n",
              shell_word(job->mount));
      notice_ns = INT64_MAX;
    }
  }
  if (wait_status == 0)
    return 0;
  if (report->error.code == 0)
    return error_set(error, ERR_IO, "the process that used %s was killed", shell_word(job->mount));
  return error_set(error, report->error.code, "%s", report->error.message);
}

int expendable_run(mount_work *work, struct mount_job *job, struct error *error) {
  report = mmap(NULL, sizeof *report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (report == MAP_FAILED)
    return error_set_errno(error, ERR_IO, "cannot map memory");
  report->job = *job;
  expendable_note_progress();
  const pid_t child = fork();
  if (child == 0) {
    closefrom(0); /* A stuck process must not keep the output of the run open. */
    _exit(work(&report->job, &report->error) != 0);
  }
  const int status =
      child < 0 ? error_set_errno(error, ERR_IO, "cannot start a process") : await(child, job, error);
  job->device = report->job.device;
  munmap(report, sizeof *report);
  report = NULL;
  return status;
}
