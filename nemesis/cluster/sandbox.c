/* sandbox.c: runs a function in namespaces from which nothing can leak.
 *
 *   caller ──clone──▶ init, pid 1 ──fork──▶ body ──▶ nemesis, clients, nodes …
 *     ▲                 │  ▲
 *     └── lifeline ─────┘  └─ reaps all orphans in the sandbox
 *
 * The caller keeps the terminal. Init leads a new session, so Ctrl-C reaches only the caller, which forwards
 * it exactly once. The lifeline is a pipe whose write end only the caller holds. When it hangs up or the body
 * exits, init kills all other processes (sandbox_init.h), reports the result and exits. The kernel then
 * releases the namespaces.
 *
 * Requires Linux >= 5.8 (pidfds) and a single-threaded caller. */
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "nemesis/cluster/sandbox.h"
#include "nemesis/nemesis.h"
#include "nemesis/teardown/output_relay.h"
#include "nemesis/teardown/sandbox_init.h"

/* A SIGINT, SIGTERM or SIGHUP that arrives this soon after the first one is ignored as a duplicate.
 * timeout(1) signals the process and then its whole group, and terminals and wrappers do the same. */
#define FORCE_AFTER_NS NS_PER_S
/* How long init may take to report after the lifeline was closed, and to exit after its report. */
#define INIT_TIMEOUT_NS (2 * TEARDOWN_TIMEOUT_NS)

#define NAMESPACES (CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID)

/* The arguments of init. Both pipes are closed on exec. */
struct sandbox_start {
  int (*body)(void *context);
  void *context;
  sigset_t mask;   /* The caller's signal mask, which the body inherits. */
  int lifeline[2]; /* Never written to. */
  int report[2];   /* Init writes a struct init_report when the body has started, and another at the end. */
  struct output_relay relays[OUTPUT_RELAYS];
  bool unisolated; /* Run without namespaces. */
  bool new_user;
  uid_t uid; /* The caller's user id outside the sandbox. */
  gid_t gid;
};

struct init_report {
  struct error error;
  int exit_code;
};

int sandbox_map_user(uid_t inside_uid, gid_t inside_gid, uid_t outside_uid, gid_t outside_gid) {
  char uid_line[32], gid_line[32];
  snprintf(uid_line, sizeof uid_line, "%u %u 1", (unsigned)inside_uid, (unsigned)outside_uid);
  snprintf(gid_line, sizeof gid_line, "%u %u 1", (unsigned)inside_gid, (unsigned)outside_gid);
  if (file_write_setting("/proc/self/uid_map", uid_line) != 0 ||
      file_write_setting("/proc/self/setgroups", "deny") != 0)
    return -1;
  return file_write_setting("/proc/self/gid_map", gid_line);
}

/* Stops mounts from propagating to the host. In a chroot, "/" may not be a mount point, so this works at the
 * real root of the namespace, which it reaches by re-joining the current mount namespace. */
static int make_mounts_private(void) {
  int status = -1;
  const int self = (int)syscall(SYS_pidfd_open, getpid(), 0);
  const int root = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
  const int here = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (self >= 0 && root >= 0 && setns(self, CLONE_NEWNS) == 0 &&
      mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 && fchdir(root) == 0 && chroot(".") == 0)
    status = here < 0 ? chdir("/") : fchdir(here);
  const int kept = errno;
  for (size_t i = 0; i < 3; i++)
    if ((const int[]){self, root, here}[i] >= 0)
      close((const int[]){self, root, here}[i]);
  errno = kept;
  return status;
}

static int loopback_up(void) {
  struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP | IFF_RUNNING};
  const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const int status = fd < 0 ? -1 : ioctl(fd, SIOCSIFFLAGS, &request);
  const int kept = errno;
  if (fd >= 0)
    close(fd);
  errno = kept;
  return status;
}

static int set_up_namespaces(const struct sandbox_start *start, struct error *error) {
  const unsigned long safe_flags = MS_NOSUID | MS_NODEV;
  if (start->new_user && sandbox_map_user(0, 0, start->uid, start->gid) != 0)
    return sandbox_explain(error, errno, start->uid, "cannot map the user in a new user namespace");
  if (make_mounts_private() != 0)
    return sandbox_explain(error, errno, start->uid, "cannot make the mounts of a new namespace private");
  if (mount("proc", "/proc", "proc", safe_flags | MS_NOEXEC, NULL) != 0)
    return sandbox_explain(error, errno, start->uid, "cannot mount /proc in a new namespace");
  if (mount("tmpfs", "/run", "tmpfs", safe_flags, "mode=0755,size=16m") != 0)
    return sandbox_explain(error, errno, start->uid, "cannot mount a tmpfs on /run in a new namespace");
  const int marker = open(SANDBOX_MARKER, O_WRONLY | O_CREAT | O_CLOEXEC, 0444);
  if (marker < 0)
    return sandbox_explain(error, errno, start->uid, "cannot create " SANDBOX_MARKER);
  close(marker);
  if (loopback_up() != 0)
    return sandbox_explain(error, errno, start->uid,
                           "cannot bring up the loopback of a new network namespace");
  return 0;
}

int exit_code_of(int wait_status) {
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
}

static int body_main(const struct sandbox_start *start) {
  for (int number = 1; number < SIGRTMIN; number++)
    if (number != SIGKILL && number != SIGSTOP && number != SIGPIPE)
      signal(number, SIG_DFL);
  sigprocmask(SIG_SETMASK, &start->mask, NULL);
  const int status = start->body(start->context);
  fflush(NULL);
  return status;
}

static int open_proc(void) {
  return open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int start_body(const struct sandbox_start *start, struct sandbox_init *init, struct error *error) {
  sigset_t watched;
  sigemptyset(&watched);
  sigaddset(&watched, SIGCHLD);
  sigaddset(&watched, SIGINT);
  sigaddset(&watched, SIGTERM);
  sigprocmask(SIG_BLOCK, &watched, NULL);
  init->signals = signalfd(-1, &watched, SFD_CLOEXEC);
  if (init->signals < 0)
    return error_set_errno(error, ERR_IO, "cannot watch signals in the sandbox");
  if (init->isolated && set_up_namespaces(start, error) != 0)
    return error->code;
  init->guard = fuse_guard_new(open_proc(), !init->isolated);
  /* Use fork(), not a raw clone() as for init: libc caches the thread id and updates it only in fork(). */
  init->body = fork();
  if (init->body == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(start->report[1]);
    close(init->lifeline);
    close(init->signals);
    _exit(body_main(start));
  }
  return init->body < 0 ? error_set_errno(error, ERR_IO, "cannot start a process in the sandbox") : 0;
}

__attribute__((noreturn)) static void init_main(struct sandbox_start *start) {
  close(start->lifeline[1]);
  close(start->report[0]);
  output_relays_enter(start->relays);
  setsid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  struct sandbox_init init = {
      .isolated = !start->unisolated, .host_proc = open_proc(), .lifeline = start->lifeline[0]};
  struct init_report report = {.exit_code = EXIT_HARNESS};
  const int status = start_body(start, &init, &report.error);
  signal(SIGPIPE, SIG_IGN); /* The teardown must happen even if the caller is gone. */
  file_write_all(start->report[1], &report, sizeof report);
  if (status == 0) {
    sandbox_init_supervise(&init);
    sandbox_init_tear_down(&init, &report.error);
    report.exit_code = init.exit_code;
    file_write_all(start->report[1], &report, sizeof report);
  }
  _exit(0);
}

/* Creates init. Root first tries without a user namespace, because it needs none and the kernel refuses one
 * inside a chroot. It then tries with one, which root needs without CAP_SYS_ADMIN (in containers). */
static pid_t clone_init(struct sandbox_start *start) {
  start->uid = geteuid();
  start->gid = getegid();
  fflush(NULL);
  if (start->unisolated) {
    const pid_t pid = fork();
    if (pid == 0)
      init_main(start);
    return pid;
  }
  for (int attempt = start->uid == 0 ? 0 : 1; attempt < 2; attempt++) {
    start->new_user = attempt == 1;
    const unsigned long flags = NAMESPACES | (start->new_user ? CLONE_NEWUSER : 0);
    const long pid = syscall(SYS_clone, flags | SIGCHLD, NULL, NULL, NULL, NULL);
    if (pid == 0)
      init_main(start);
    if (pid > 0 || errno != EPERM)
      return (pid_t)pid;
  }
  return -1;
}

/* Relays the output until init reports or exits. Forwards the first SIGINT, SIGTERM or SIGHUP (SIGHUP as
 * SIGTERM), and closes the lifeline if another arrives at least FORCE_AFTER_NS later. Returns false if init
 * does not react to that. */
static bool caller_wait(struct sandbox_start *start, pid_t pid, int signals) {
  int64_t first_signal_ns = 0, deadline_ns = INT64_MAX;
  while (time_running_ns() < deadline_ns) {
    struct pollfd polls[2 + OUTPUT_RELAYS] = {{.fd = signals, .events = POLLIN},
                                              {.fd = start->report[0], .events = POLLIN}};
    for (size_t i = 0; i < OUTPUT_RELAYS; i++)
      polls[2 + i] = output_relay_poll(&start->relays[i]);
    poll(polls, ARRAY_SIZE(polls), deadline_ns == INT64_MAX ? -1 : 100);
    if (polls[1].revents != 0)
      return true;
    for (size_t i = 0; i < OUTPUT_RELAYS; i++)
      if (polls[2 + i].revents != 0)
        output_relay_step(&start->relays[i]);
    struct signalfd_siginfo info;
    if (!(polls[0].revents & POLLIN) || read(signals, &info, sizeof info) != sizeof info)
      continue;
    if (first_signal_ns == 0) {
      first_signal_ns = time_running_ns();
      kill(pid, info.ssi_signo == SIGHUP ? SIGTERM : (int)info.ssi_signo);
      file_drop_stalled_output();
    } else if (time_running_ns() - first_signal_ns >= FORCE_AFTER_NS && start->lifeline[1] >= 0) {
      close(start->lifeline[1]);
      start->lifeline[1] = -1;
      deadline_ns = time_running_ns() + INIT_TIMEOUT_NS;
    }
  }
  return false;
}

/* Returns false if init has exited without a report. */
static bool read_report(const struct sandbox_start *start, struct init_report *report) {
  return TEMP_FAILURE_RETRY(read(start->report[0], report, sizeof *report)) == sizeof *report;
}

/* Fills `set` with SIGINT, SIGTERM and SIGHUP, except those that this process ignores (as under nohup or in a
 * shell's background job). */
static void stop_signals(sigset_t *set) {
  const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
  sigemptyset(set);
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
    struct sigaction now;
    if (sigaction(numbers[i], NULL, &now) == 0 && now.sa_handler != SIG_IGN)
      sigaddset(set, numbers[i]);
  }
}

static int run_started(struct sandbox_start *start, int signals, void (*on_started)(void *context, pid_t pid),
                       int *status, struct error *error) {
  const pid_t pid = clone_init(start);
  if (pid < 0)
    return sandbox_explain(error, errno, start->uid, "cannot create namespaces");
  signal(SIGPIPE, SIG_IGN);
  close(start->report[1]);
  start->report[1] = -1;
  struct init_report report = {.exit_code = EXIT_HARNESS};
  if (!read_report(start, &report))
    error_set(&report.error, ERR_IO, "the sandbox's first process exited before it started anything");
  if (report.error.code == 0 && on_started)
    on_started(start->context, pid);
  if (report.error.code == 0 && !(caller_wait(start, pid, signals) && read_report(start, &report))) {
    report.exit_code = SANDBOX_KILLED;
    kill(pid, SIGKILL);
  }
  /* The first process of a pid namespace cannot be reaped while another one is stuck. */
  if (report.error.code != ERR_TIMEOUT && !reap_by(pid, time_running_ns() + INIT_TIMEOUT_NS, NULL))
    error_set(&report.error, ERR_TIMEOUT, "SIGKILL did not end the sandbox; pstree -p %d lists its processes",
              (int)pid);
  *status = report.exit_code;
  return report.error.code == 0 ? 0 : error_set(error, report.error.code, "%s", report.error.message);
}

static int nothing(void *context) {
  (void)context;
  return 0;
}

static int run_detached(bool unisolated, int (*body)(void *context), void *context,
                        void (*on_started)(void *context, pid_t pid), int *status, struct error *error) {
  struct sandbox_start start = {.body = body,
                                .context = context,
                                .lifeline = {-1, -1},
                                .report = {-1, -1},
                                .unisolated = unisolated,
                                .uid = 0,
                                .gid = 0};
  if (pipe2(start.lifeline, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a pipe");
  int result = ERR_IO;
  sigset_t stops;
  sigemptyset(&stops);
  if (body != nothing) /* The probe of sandbox_supported() must not swallow a signal. */
    stop_signals(&stops);
  sigprocmask(SIG_BLOCK, &stops, &start.mask);
  struct sigaction children, broken_pipe, defaults = {.sa_handler = SIG_DFL};
  sigaction(SIGCHLD, &defaults, &children);
  sigaction(SIGPIPE, NULL, &broken_pipe);
  const int signals = signalfd(-1, &stops, SFD_CLOEXEC | SFD_NONBLOCK);
  if (!output_relays_open(start.relays) || signals < 0 || pipe2(start.report, O_CLOEXEC) != 0)
    error_set_errno(error, ERR_IO, "cannot prepare a sandbox");
  else
    result = run_started(&start, signals, on_started, status, error);
  /* Discard any pending SIGINT, SIGTERM or SIGHUP. They were meant for the sandbox, which has now ended. */
  struct signalfd_siginfo info;
  while (signals >= 0 && read(signals, &info, sizeof info) == sizeof info)
    ;
  sigaction(SIGCHLD, &children, NULL);
  sigprocmask(SIG_SETMASK, &start.mask, NULL);
  output_relays_close(start.relays);
  sigaction(SIGPIPE, &broken_pipe, NULL);
  const int fds[] = {start.lifeline[0], start.lifeline[1], start.report[0], start.report[1], signals};
  for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
    if (fds[i] >= 0)
      close(fds[i]);
  return result;
}

int sandbox_run(int (*body)(void *context), void *context, void (*on_started)(void *context, pid_t pid),
                int *status, struct error *error) {
  return run_detached(false, body, context, on_started, status, error);
}

int sandbox_run_unisolated(int (*body)(void *context), void *context, int *status, struct error *error) {
  return run_detached(true, body, context, NULL, status, error);
}

/* Returns true if `pid` is in a different user namespace than the caller. */
static bool other_user_namespace(pid_t pid) {
  char path[64];
  struct stat theirs, ours;
  snprintf(path, sizeof path, "/proc/%d/ns/user", (int)pid);
  return stat(path, &theirs) == 0 && stat("/proc/self/ns/user", &ours) == 0 && theirs.st_ino != ours.st_ino;
}

/* Explains `errno`. A process that has begun to exit still has its pid, but no root and no namespaces. */
static int cannot_join(pid_t pid, struct error *error) {
  if (errno == ESRCH || errno == ENOENT)
    return error_set(error, ERR_NOT_FOUND, "the sandbox of process %d no longer exists; start it again",
                     (int)pid);
  return error_set_errno(error, ERR_UNSUPPORTED,
                         "cannot join the sandbox of process %d; run as the user who started it", (int)pid);
}

int sandbox_join(pid_t pid, struct error *error) {
  /* Remember the joined pid. Inside the sandbox, /proc shows other processes, so that pid cannot be looked up
   * again. */
  static pid_t joined;
  if (joined == pid)
    return 0;
  char path[64], here[4096];
  snprintf(path, sizeof path, "/proc/%d/root", (int)pid);
  const bool know_here = getcwd(here, sizeof here) != NULL;
  const int flags = CLONE_NEWNET | CLONE_NEWNS | (other_user_namespace(pid) ? CLONE_NEWUSER : 0);
  const int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
  if (pidfd < 0)
    return cannot_join(pid, error);
  int status = 0;
  const int root = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (root < 0 || setns(pidfd, flags) != 0 || fchdir(root) != 0 || chroot(".") != 0)
    status = cannot_join(pid, error);
  else if (!know_here || chdir(here) != 0)
    status = chdir("/") == 0 ? 0 : error_set_errno(error, ERR_IO, "cannot enter the sandbox's /");
  if (root >= 0)
    close(root);
  close(pidfd);
  if (status == 0)
    joined = pid;
  return status;
}

int sandbox_supported(struct error *error) {
  int status = 0;
  return sandbox_run(nothing, NULL, NULL, &status, error);
}

bool sandbox_inside(void) {
  return access(SANDBOX_MARKER, F_OK) == 0;
}

const char *sandbox_temporary_directory(void) {
  return sandbox_inside() ? "/run" : getenv("TMPDIR");
}
