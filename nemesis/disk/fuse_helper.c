#include "nemesis/disk/fuse_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"

#define POLL_MS 100
/* A suspended job resumes its processes one after another, so a helper may be stopped for a moment. */
#define STOPPED_POLLS_MAX 50
/* An owner that is itself waiting for the mount continues only when the helper exits. */
#define GIVE_UP_WAIT_S 5

struct fuse_helper_report {
  _Atomic int failed_errno; /* Set before `failed_action`. */
  _Atomic(const char *) failed_action, lacking_call;
};

/* ---- In the helper's process ---- */

static struct fuse_helper_report *own_report;

void fuse_helper_give_up(const char *action) {
  int none = 0;
  assert(errno != 0);
  if (atomic_compare_exchange_strong(&own_report->failed_errno, &none, errno))
    own_report->failed_action = action;
  sleep(GIVE_UP_WAIT_S);
  _exit(1);
}

static void give_up_for_memory(void) {
  errno = ENOMEM;
  fuse_helper_give_up("keep its records of unsynced changes");
}

void fuse_helper_report_lack(const char *call) {
  const char *none = NULL;
  atomic_compare_exchange_strong(&own_report->lacking_call, &none, call);
}

/* ---- In the owner ---- */

void fuse_helper_stop(struct fuse_helper *helper) {
  if (helper->control >= 0)
    close(helper->control);
  if (helper->pid > 0 && !kill_and_reap(helper->pid, NULL))
    log_warn("the %s (process %d) did not exit after SIGKILL", helper->what, (int)helper->pid);
  helper->control = -1;
  helper->pid = -1;
}

void fuse_helper_close(struct fuse_helper *helper) {
  fuse_helper_stop(helper);
  if (helper->report)
    munmap(helper->report, sizeof *helper->report);
  helper->report = NULL;
}

/* Runs in the child. Closes all inherited descriptors, which would otherwise keep the sockets of other
 * helpers open after their owner exits. */
__attribute__((noreturn)) static void child_main(const struct fuse_helper *helper, int control,
                                                 void (*run)(int control, const void *context),
                                                 const void *context) {
  own_report = helper->report;
  on_allocation_failure(give_up_for_memory);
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

/* Copies the helper's failure to `error` and returns its code, which is 0 if there was none. */
static int failure_of(const struct fuse_helper *helper, struct error *error) {
  if (error && helper->failure.code != 0)
    *error = helper->failure;
  return (int)helper->failure.code;
}

static void note_cause(struct fuse_helper *helper, int number, const char *action) {
  const char *fix = "";
  if (number == EMFILE)
    fix = " (raise `ulimit -n`)";
  else if (error_code_of(number) == ERR_NO_SPACE)
    fix = " (free some space, or use another --store)";
  errno = number;
  error_set_errno(&helper->failure, error_code_of(number), "the %s cannot %s on this machine%s", helper->what,
                  action, fix);
}

/* Returns true if the helper has failed. */
static bool read_report(struct fuse_helper *helper) {
  if (helper->failure.code == 0 && helper->report && helper->report->failed_action)
    note_cause(helper, helper->report->failed_errno, helper->report->failed_action);
  return helper->failure.code != 0;
}

static int lose_contact(struct fuse_helper *helper, struct error *error, enum error_code code,
                        const char *how) {
  if (!read_report(helper))
    error_set(&helper->failure, code,
              "the %s (process %d) %s: see its messages in the run's log, then stop this "
              "run (nothing stays mounted) and start it again",
              helper->what, (int)helper->pid, how);
  return failure_of(helper, error);
}

static bool is_stopped(const struct fuse_helper *helper) {
  siginfo_t state = {0};
  return waitid(P_PID, (id_t)helper->pid, &state, WSTOPPED | WNOHANG | WNOWAIT) == 0 && state.si_pid != 0;
}

/* The work of a power loss grows with the node's data, and the file system under the store may be slow, so no
 * fixed time can limit it. */
static int await_answer(struct fuse_helper *helper, void *answer, size_t size, struct error *error) {
  struct pollfd polls = {.fd = helper->control, .events = POLLIN};
  for (int stopped_polls = 0; poll(&polls, 1, POLL_MS) <= 0;) {
    stopped_polls = is_stopped(helper) ? stopped_polls + 1 : 0;
    if (read_report(helper) || stopped_polls == STOPPED_POLLS_MAX)
      return lose_contact(helper, error, ERR_TIMEOUT, "is not responding");
  }
  if (recv(helper->control, answer, size, MSG_DONTWAIT) != (ssize_t)size)
    return lose_contact(helper, error, ERR_IO, "has exited");
  const struct fuse_helper_answer *head = answer;
  if (head->number != 0)
    note_cause(helper, head->number, head->what);
  return failure_of(helper, error);
}

int fuse_helper_check(struct fuse_helper *helper, struct error *error) {
  struct pollfd state = {.fd = helper->control};
  if (read_report(helper) || poll(&state, 1, 0) > 0)
    return lose_contact(helper, error, ERR_IO, "has exited");
  return 0;
}

const char *fuse_helper_lack(const struct fuse_helper *helper) {
  return helper->report ? helper->report->lacking_call : NULL;
}

int fuse_helper_call(struct fuse_helper *helper, const void *question, size_t question_size, void *answer,
                     size_t answer_size, struct error *error) {
  if (read_report(helper))
    return failure_of(helper, error);
  if (helper->control < 0)
    return error_set(error, ERR_IO, "the %s is not running", helper->what);
  if (send(helper->control, question, question_size, MSG_NOSIGNAL | MSG_DONTWAIT) != (ssize_t)question_size)
    return lose_contact(helper, error, ERR_IO, "has exited");
  return await_answer(helper, answer, answer_size, error);
}

static int fail_to_start(struct fuse_helper *helper, const char *action, struct error *error) {
  note_cause(helper, errno, action);
  return failure_of(helper, error);
}

int fuse_helper_start(struct fuse_helper *helper, void (*run)(int control, const void *context),
                      const void *context, void *answer, size_t size, struct error *error) {
  int ends[2];
  if (read_report(helper))
    return failure_of(helper, error);
  if (!helper->report) {
    void *page =
        mmap(NULL, sizeof *helper->report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED)
      return fail_to_start(helper, "map memory", error);
    helper->report = page;
  }
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return fail_to_start(helper, "create a socket", error);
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
  const int status = helper->pid < 0 ? fail_to_start(helper, "start a process", error)
                                     : await_answer(helper, answer, size, error);
  if (status != 0)
    fuse_helper_stop(helper);
  return status;
}
