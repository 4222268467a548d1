#include "nemesis/disk/fuse_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"

#define ANSWER_TIMEOUT_MS 5000

void fuse_helper_stop(struct fuse_helper *helper) {
  if (helper->control >= 0)
    close(helper->control);
  if (helper->pid > 0 && !kill_and_reap(helper->pid, NULL))
    log_warn("the %s (process %d) did not exit after SIGKILL", helper->what, (int)helper->pid);
  helper->control = -1;
  helper->pid = -1;
}

/* Runs in the child. Closes all inherited descriptors, which would otherwise keep the sockets of other
 * helpers open after their owner exits. */
__attribute__((noreturn)) static void child_main(const struct fuse_helper *helper, int control,
                                                 void (*run)(int control, const void *context),
                                                 const void *context) {
  prctl(PR_SET_NAME, helper->name);
  log_open(helper->name, log_level());
  spawn_reset_signals();
  setsid();
  const int null = open("/dev/null", O_RDWR);
  dup2(null, STDIN_FILENO);
  dup2(null, STDOUT_FILENO);
  dup2(control, STDERR_FILENO + 1);
  syscall(SYS_close_range, (unsigned)STDERR_FILENO + 2, ~0u, 0u);
  run(STDERR_FILENO + 1, context);
  _exit(0);
}

static int lost_contact(const struct fuse_helper *helper, struct error *error, enum error_code code,
                        const char *how) {
  return error_set(error, code,
                   "the %s (process %d) %s: see its messages in the run's log, then stop this "
                   "run (nothing stays mounted) and start it again",
                   helper->what, (int)helper->pid, how);
}

static int await_answer(struct fuse_helper *helper, void *answer, size_t size, struct error *error) {
  const int64_t end_ns = time_monotonic_ns() + ANSWER_TIMEOUT_MS * NS_PER_MS;
  struct pollfd polls = {.fd = helper->control, .events = POLLIN};
  for (int ready = 0; ready == 0 || (ready < 0 && errno == EINTR);) {
    const int64_t left_ms = (end_ns - time_monotonic_ns()) / NS_PER_MS;
    if (left_ms <= 0)
      return lost_contact(helper, error, ERR_TIMEOUT, "is not responding");
    ready = poll(&polls, 1, (int)left_ms);
  }
  if (recv(helper->control, answer, size, MSG_DONTWAIT) != (ssize_t)size)
    return lost_contact(helper, error, ERR_IO, "has exited");
  const struct fuse_helper_answer *head = answer;
  if (head->number == 0)
    return 0;
  errno = head->number;
  return error_set_errno(error, error_code_of(head->number), "the %s cannot %s", helper->what, head->what);
}

int fuse_helper_check(const struct fuse_helper *helper, struct error *error) {
  struct pollfd state = {.fd = helper->control};
  return poll(&state, 1, 0) > 0 ? lost_contact(helper, error, ERR_IO, "has exited") : 0;
}

int fuse_helper_call(struct fuse_helper *helper, const void *question, size_t question_size, void *answer,
                     size_t answer_size, struct error *error) {
  if (helper->control < 0)
    return error_set(error, ERR_IO, "the %s is not running", helper->what);
  if (send(helper->control, question, question_size, MSG_NOSIGNAL | MSG_DONTWAIT) != (ssize_t)question_size)
    return lost_contact(helper, error, ERR_IO, "has exited");
  return await_answer(helper, answer, answer_size, error);
}

int fuse_helper_start(struct fuse_helper *helper, void (*run)(int control, const void *context),
                      const void *context, void *answer, size_t size, struct error *error) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a socket for the %s", helper->what);
  /* Block signals, so that no handler of this process runs in the child. */
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  fflush(NULL);
  helper->pid = fork();
  if (helper->pid == 0)
    child_main(helper, ends[1], run, context);
  const int kept = errno;
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  close(ends[1]);
  helper->control = ends[0];
  errno = kept;
  const int status = helper->pid < 0
                         ? error_set_errno(error, ERR_IO, "cannot start a process for the %s", helper->what)
                         : await_answer(helper, answer, size, error);
  if (status != 0)
    fuse_helper_stop(helper);
  return status;
}
