#include "systems/clients/posix/expendable.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define SILENCE_SECONDS 10
#define POLL_US 2000

/* The memory that the current child shares with its parent. */
static struct report {
  _Atomic int64_t progress_ns;
  struct error error;
} * report;

void expendable_note_progress(void) {
  assert(report);
  report->progress_ns = time_monotonic_ns();
}

static int await(pid_t child, const char *mount, struct error *error) {
  int wait_status = 0;
  while (waitpid(child, &wait_status, WNOHANG) == 0) {
    if (time_monotonic_ns() - report->progress_ns > SILENCE_SECONDS * NS_PER_S) {
      kill(child, SIGKILL);
      return error_set(error, ERR_TIMEOUT, "%s did not respond within %d s; check the mount and its servers",
                       shell_word(mount), SILENCE_SECONDS);
    }
    usleep(POLL_US);
  }
  if (wait_status == 0)
    return 0;
  if (report->error.code == 0)
    return error_set(error, ERR_IO, "the process that used %s was killed", shell_word(mount));
  return error_set(error, report->error.code, "%s", report->error.message);
}

int expendable_run(mount_work *work, const char *mount, const char *root, struct error *error) {
  report = mmap(NULL, sizeof *report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (report == MAP_FAILED)
    return error_set_errno(error, ERR_IO, "cannot map memory");
  expendable_note_progress();
  const pid_t child = fork();
  if (child == 0) {
    closefrom(0); /* A stuck process must not keep the output of the run open. */
    _exit(work(mount, root, &report->error) != 0);
  }
  const int status =
      child < 0 ? error_set_errno(error, ERR_IO, "cannot start a process") : await(child, mount, error);
  munmap(report, sizeof *report);
  report = NULL;
  return status;
}
