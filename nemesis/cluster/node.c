/* node.c: starts and controls a node's process. See node.h.
 *
 * uv_spawn() cannot join a namespace between fork and exec, so this file calls them directly. The caller may
 * have threads, so only async-signal-safe functions are called between the two. */
#include "nemesis/cluster/node.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "base/process/assertions.h"
#include "base/process/reap.h"
#include "base/process/spawn.h"
#include "nemesis/cluster/tree.h"
#include "nemesis/disk/sync/sync_filter.h"
#include "nemesis/nemesis.h"

#define BOOT_ID "/proc/sys/kernel/random/boot_id"

enum start_step {
  STEP_NETWORK,
  STEP_HOST_NAME,
  STEP_MOUNTS,
  STEP_FILTER,
  STEP_OUTPUT,
  STEP_DIRECTORY,
  STEP_BOOT_ID,
  STEP_TRACER,
  STEP_RUN
};

struct start_failure {
  enum start_step step;
  int number; /* The errno value. */
};

struct process_start {
  const struct process_options *options;
  char **environment; /* The complete environment. */
  const struct node_output *output;
  int failures;
  pid_t parent;
  enum process_reach reach;
};

__attribute__((noreturn)) static void child_fail(const struct process_start *start, enum start_step step) {
  const struct start_failure failure = {step, errno};
  const ssize_t written = write(start->failures, &failure, sizeof failure);
  _exit(written == sizeof failure ? 127 : 126);
}

/* Raises the core file size limit to the hard limit, but not above CORE_BYTES_MAX. */
static void allow_core(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_CORE, &limit) != 0)
    return;
  limit.rlim_cur = limit.rlim_max < CORE_BYTES_MAX ? limit.rlim_max : CORE_BYTES_MAX;
  setrlimit(RLIMIT_CORE, &limit);
}

static bool mount_binds(char *const *binds) {
  if (unshare(CLONE_NEWNS) != 0)
    return false;
  for (; *binds; binds += 2)
    if (mount(binds[0], binds[1], NULL, MS_BIND | MS_REC, NULL) != 0)
      return false;
  return true;
}

/* Runs between fork and exec, with all signals blocked. */
__attribute__((noreturn)) static void child_main(const struct process_start *start) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (start->reach != REACH_NAMESPACE && getppid() != start->parent)
    /* The parent died before PR_SET_PDEATHSIG was set. This cannot be detected in a new pid namespace. */
    _exit(126);
  setsid();
  const struct process_options *options = start->options;
  if (options->network >= 0 && setns(options->network, CLONE_NEWNET) != 0)
    child_fail(start, STEP_NETWORK);
  const char *name = options->host_name;
  if (name && (unshare(CLONE_NEWUTS) != 0 || sethostname(name, strlen(name)) != 0))
    child_fail(start, STEP_HOST_NAME);
  if (options->binds && !mount_binds(options->binds))
    child_fail(start, STEP_MOUNTS);
  if (options->sync_listener && !sync_filter_install(*options->sync_listener))
    child_fail(start, STEP_FILTER);
  const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(start->output->pipe, STDOUT_FILENO) < 0 ||
      dup2(start->output->pipe, STDERR_FILENO) < 0)
    child_fail(start, STEP_OUTPUT);
  if (chdir(options->directory) != 0)
    child_fail(start, STEP_DIRECTORY);
  /* Any other process shares the mounts of its parent, and must go on seeing them. */
  if (options->binds || start->reach == REACH_NAMESPACE)
    node_output_cover_log(start->output);
  allow_core();
  spawn_reset_signals();
  if (start->reach == REACH_NAMESPACE)
    tree_run();
  /* This must follow tree_run(), which mounts a new /proc. */
  if (options->boot_id && mount(options->boot_id, BOOT_ID, NULL, MS_BIND, NULL) != 0)
    child_fail(start, STEP_BOOT_ID);
  if (options->clock_tracer && !clock_tracer_join(options->clock_tracer))
    child_fail(start, STEP_TRACER);
  /* Do not let the node inherit any other descriptors. */
  syscall(SYS_close_range, 3u, ~0u, 4u /* CLOSE_RANGE_CLOEXEC */);
  execve(options->argv[0], options->argv, start->environment);
  child_fail(start, STEP_RUN);
}

static int explain(const struct start_failure *failure, const struct process_start *start,
                   struct error *error) {
  errno = failure->number;
  switch (failure->step) {
  case STEP_NETWORK:
    return error_set_errno(error, ERR_IO, "cannot join a node's network namespace");
  case STEP_HOST_NAME:
    return error_set_errno(error, ERR_IO, "cannot set the host name of a node");
  case STEP_MOUNTS:
    return error_set_errno(error, ERR_IO, "cannot mount a node's private /tmp ('tmp shared' avoids this)");
  case STEP_FILTER:
    return error_set_errno(error, ERR_IO, "cannot intercept a node's sync(2) and syncfs(2)");
  case STEP_OUTPUT:
    return error_set_errno(error, ERR_IO, "cannot redirect a node's input and output");
  case STEP_DIRECTORY:
    return error_set_errno(error, ERR_IO, "cannot change to the directory %s", start->options->directory);
  case STEP_BOOT_ID:
    return error_set_errno(error, ERR_IO, "cannot mount a node's new boot id over " BOOT_ID);
  case STEP_TRACER:
    return error_set_errno(error, ERR_IO, "the clock tracer cannot follow a node ('clock shim' avoids this)");
  case STEP_RUN:
    return error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "cannot run %s",
                           start->options->argv[0]);
  }
  return ERR_IO;
}

static pid_t fork_child(struct process_start *start) {
  /* Block signals, because libuv's handler would write to the parent's signal pipe if it ran in the child. */
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  start->parent = getpid();
  start->reach = start->options->tree ? REACH_NAMESPACE : REACH_ONE;
  pid_t pid = start->options->tree ? (pid_t)syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0, 0, 0, 0) : fork();
  if (pid < 0 && start->options->tree && errno == EPERM) {
    start->reach = REACH_GROUP;
    pid = fork();
  }
  if (pid == 0)
    child_main(start);
  const int kept = errno;
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  errno = kept;
  return pid;
}

static bool is_replaced(const char *entry, char *const *by) {
  const size_t name_size = strcspn(entry, "=") + 1;
  for (; by && *by; by++)
    if (strncmp(entry, *by, name_size) == 0)
      return true;
  return false;
}

/* Returns the child's environment, without copying the strings. It is built before the fork, because the
 * child must not allocate memory. */
static char **environment_with(char *const *additions) {
  size_t count = 0, kept = 0;
  while (environ[count])
    count++;
  for (size_t i = 0; additions && additions[i]; i++)
    count++;
  char **environment = xcalloc(count + 1, sizeof *environment);
  for (char **entry = environ; *entry; entry++)
    if (!is_replaced(*entry, additions))
      environment[kept++] = *entry;
  for (size_t i = 0; additions && additions[i]; i++)
    environment[kept++] = additions[i];
  return environment;
}

static int run_program(struct process *process, const struct process_options *options, struct error *error) {
  struct process_start start = {.options = options, .output = &process->output};
  int failures[2];
  if (pipe2(failures, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a pipe");
  start.failures = failures[1];
  struct words additions = {0};
  words_add_all(&additions, (const char *const *)options->environment);
  if (process->output.spool.directory)
    words_add(&additions, SDK_OUTPUT "=%s/" SPOOL_LINK, process->output.spool.directory);
  start.environment = environment_with(additions.items);
  const pid_t pid = fork_child(&start);
  int status =
      pid < 0 ? error_set_errno(error, ERR_IO, "cannot start a process for %s", options->argv[0]) : 0;
  free((void *)start.environment);
  words_free(&additions);
  close(failures[1]);
  struct start_failure failure;
  ssize_t got = 0;
  while (pid > 0 && (got = read(failures[0], &failure, sizeof failure)) < 0 && errno == EINTR)
    ;
  close(failures[0]);
  if (pid > 0 && got == sizeof failure)
    status = explain(&failure, &start, error);
  if (pid > 0 && status == 0) {
    process->pid = pid;
    process->reach = start.reach;
    process->pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (process->pidfd < 0)
      status =
          error_set_errno(error, ERR_UNSUPPORTED, "cannot watch process %d; Linux >= 5.8 is needed", pid);
  }
  if (pid > 0 && status != 0) {
    kill_and_reap(pid, NULL);
    process->pid = -1;
  }
  return status;
}

int process_start(struct process *process, const struct process_options *options, struct error *error) {
  *process = (struct process){.pid = -1, .pidfd = -1};
  int status = node_output_open(&process->output, options->directory, options->log_roots, error);
  if (status != 0)
    return status;
  status = run_program(process, options, error);
  node_output_follow(&process->output, options->directory, process->pid);
  if (status != 0)
    node_output_close(&process->output, 0);
  return status;
}

pid_t process_command(const struct process *process) {
  return process->reach == REACH_NAMESPACE ? tree_command(process->pid) : process->pid;
}

/* Sends a signal to all processes that `reach` covers. In a pid namespace, SIGSTOP and SIGCONT are sent to
 * each process. Other signals go only to the first process, which forwards SIGTERM and whose death kills the
 * rest. */
static int send_to_all(const struct process *process, int number) {
  if (process->reach == REACH_GROUP)
    return kill(-process->pid, number);
  if (process->reach == REACH_NAMESPACE && (number == SIGSTOP || number == SIGCONT)) {
    errno = tree_signal(process->pidfd, number);
    if (errno != 0)
      return -1;
  }
  return (int)syscall(SYS_pidfd_send_signal, process->pidfd, number, NULL, 0);
}

int process_signal(struct process *process, int number, struct error *error) {
  if (number == SIGKILL && process->killed_ns == 0)
    process->killed_ns = time_running_ns();
  if (send_to_all(process, number) == 0)
    return 0;
  return error_set_errno(error, errno == ESRCH ? ERR_NOT_FOUND : ERR_IO,
                         "cannot send signal %d to process %d", number, (int)process->pid);
}

int process_await_stopped(const struct process *process, int timeout_ms, struct error *error) {
  /* Poll every 1 ms. The kernel announces a stop only through SIGCHLD, which the event loop handles. */
  const int64_t deadline_ns = time_running_ns() + timeout_ms * NS_PER_MS;
  do {
    siginfo_t info = {0};
    if (waitid(P_PID, (id_t)process->pid, &info, WSTOPPED | WEXITED | WNOHANG | WNOWAIT) != 0)
      return error_set_errno(error, ERR_IO, "cannot wait for process %d", (int)process->pid);
    if (info.si_pid != 0 && info.si_code == CLD_STOPPED)
      return 0;
    if (info.si_pid != 0)
      return error_set(error, ERR_NOT_FOUND, "process %d exited before it was stopped", (int)process->pid);
    nanosleep(&(struct timespec){.tv_nsec = NS_PER_MS}, NULL);
  } while (time_running_ns() < deadline_ns);
  return error_set(error, ERR_TIMEOUT, "process %d did not stop within %d ms", (int)process->pid, timeout_ms);
}

int process_await_end(const struct process *process, int timeout_ms, struct error *error) {
  struct pollfd ended = {.fd = process->pidfd, .events = POLLIN};
  if (time_poll_until(&ended, 1, time_running_ns() + timeout_ms * NS_PER_MS) > 0)
    return 0;
  return error_set(error, ERR_TIMEOUT, "process %d did not exit within %d ms", (int)process->pid, timeout_ms);
}

int process_reap(struct process *process) {
  int wait_status = 0;
  const int64_t since_ns = process->killed_ns != 0 ? process->killed_ns : time_running_ns();
  if (!reap_by(process->pid, since_ns + KILL_TIMEOUT_NS, &wait_status))
    log_warn("process %d has not exited and is left behind", (int)process->pid);
  if (process->reach == REACH_NAMESPACE && WIFEXITED(wait_status) && WEXITSTATUS(wait_status) > 128 &&
      WEXITSTATUS(wait_status) <= 128 + SIGRTMAX)
    /* Exit code 128 + N means that signal N killed the command. */
    wait_status = WEXITSTATUS(wait_status) - 128;
  node_output_close(&process->output, wait_status);
  close(process->pidfd);
  *process = (struct process){.pid = -1, .pidfd = -1};
  return wait_status;
}

void process_describe_end(int wait_status, char *out, size_t size) {
  if (WIFSIGNALED(wait_status))
    snprintf(out, size, "signal %d (%s)", WTERMSIG(wait_status), strsignal(WTERMSIG(wait_status)));
  else
    snprintf(out, size, "exit status %d", WEXITSTATUS(wait_status));
}
