#include <criterion/criterion.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "nemesis/test/inside.h"

/* The namespaces that the body reports to the test. */
struct sandbox_report {
  ino_t pid_namespace, net_namespace, mount_namespace;
};

static int pipe_ends[2];

static struct sandbox_report look_around(void) {
  return (struct sandbox_report){.pid_namespace = namespace_of("self", "pid"),
                                 .net_namespace = namespace_of("self", "net"),
                                 .mount_namespace = namespace_of("self", "mnt")};
}

static void send_report(void) {
  const struct sandbox_report report = look_around();
  CHECK(write(pipe_ends[1], &report, sizeof report) == sizeof report, "cannot write to the pipe");
}

static struct sandbox_report receive_report(void) {
  struct sandbox_report report = {0};
  cr_assert_eq(read(pipe_ends[0], &report, sizeof report), (ssize_t)sizeof report, "the body did not report");
  return report;
}

static int looks_right(void *context) {
  (void)context;
  struct stat root;
  CHECK(geteuid() == 0 && getegid() == 0, "uid %d", (int)geteuid());
  CHECK(getppid() == 1, "the body's parent is %d", (int)getppid());
  CHECK(processes_in(namespace_of("self", "pid")) == 2, "only init and the body must be visible");
  CHECK(stat("/run", &root) == 0, "no /run");
  CHECK(access("/run/lock", F_OK) != 0, "the host's /run is visible");
  FILE *made = fopen("/run/something", "w");
  CHECK(made && fclose(made) == 0, "cannot write on /run");
  struct if_nameindex *interfaces = if_nameindex();
  CHECK(interfaces && interfaces[0].if_name && !interfaces[1].if_name,
        "there are interfaces other than the loopback");
  if_freenameindex(interfaces);
  struct error error = {0};
  CHECK(sandbox_supported(&error) == 0, "a sandbox inside a sandbox: %s", error.message);
  return 42;
}

Test(sandbox, the_body_runs_isolated_as_root_and_its_exit_code_is_returned) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  for (enum user user = 0; user < USERS; user++)
    cr_assert_eq(run_inside(user, looks_right, NULL), 42);
  cr_assert(access("/run/something", F_OK) != 0, "it leaked to the host's /run");
}

static int killed_by_itself(void *context) {
  (void)context;
  raise(SIGUSR1);
  return 0;
}

Test(sandbox, a_signal_that_kills_the_body_is_reported) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  cr_assert_eq(run_inside(USER_AS_IS, killed_by_itself, NULL), 128 + SIGUSR1);
}

/* An orphan two levels down must be reaped: it must vanish, not stay a zombie of pid 1. */
TEST_INSIDE(sandbox, orphans_are_reaped, USER_ORDINARY) {
  int orphan_pid[2], go[2];
  CHECK(pipe(orphan_pid) == 0 && pipe(go) == 0, "no pipe");
  const pid_t middle = fork();
  if (middle == 0) {
    const pid_t orphan = fork();
    if (orphan == 0) {
      char byte;
      close(go[1]);
      _exit(read(go[0], &byte, 1) == 0 ? 0 : 1);
    }
    _exit(write(orphan_pid[1], &orphan, sizeof orphan) == sizeof orphan ? 0 : 1);
  }
  pid_t orphan;
  CHECK(read(orphan_pid[0], &orphan, sizeof orphan) == sizeof orphan, "no orphan");
  CHECK(waitpid(middle, NULL, 0) == middle, "no middle");
  close(go[0]);
  close(go[1]);
  for (int i = 0; i < 5000 && kill(orphan, 0) == 0; i++)
    usleep(1000);
  CHECK(kill(orphan, 0) != 0, "the orphan is still there");
}

/* -- Termination ----------------------------------------------------------------------------------------- */

static int ends_with_children_left(void *context) {
  (void)context;
  for (int i = 0; i < 3; i++)
    if (fork() == 0) {
      setsid();
      signal(SIGTERM, SIG_IGN);
      for (;;)
        pause();
    }
  send_report();
  return 0;
}

Test(sandbox, nothing_is_left_when_the_body_ends) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  cr_assert_eq(pipe(pipe_ends), 0);
  for (enum user user = 0; user < USERS; user++) {
    cr_assert_eq(run_inside(user, ends_with_children_left, NULL), 0);
    cr_assert_eq(processes_in(receive_report().pid_namespace), 0);
  }
}

static int never_ends(void *context) {
  ends_with_children_left(context);
  while (pause() != 0)
    ;
  return 0;
}

static pid_t init_pid;
static int pid_ends[2];

static void note_pid(void *context, pid_t pid) {
  (void)context;
  CHECK(write(pid_ends[1], &pid, sizeof pid) == sizeof pid, "cannot write to the pipe");
}

static int (*present_body)(void *context);

static int runs_body(void *context) {
  struct error error = {0};
  int status;
  CHECK(sandbox_run(present_body, context, note_pid, &status, &error) == 0, "%s", error.message);
  return status;
}

static int leads_a_group(void *context) {
  CHECK(setpgid(0, 0) == 0, "no group");
  return runs_body(context);
}

/* Starts a process that runs the body in a sandbox. Returns its pid, and sets init_pid and `*report`. */
static pid_t start(int (*function)(void *), int (*body)(void *), struct sandbox_report *report) {
  present_body = body;
  cr_assert(pipe(pipe_ends) == 0 && pipe(pid_ends) == 0);
  const pid_t outer = fork();
  if (outer == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    _exit(run_as(USER_AS_IS, function, NULL));
  }
  cr_assert_eq(read(pid_ends[0], &init_pid, sizeof init_pid), (ssize_t)sizeof init_pid);
  *report = receive_report();
  return outer;
}

static size_t mount_count(void) {
  FILE *file = fopen("/proc/self/mountinfo", "r");
  size_t count = 0;
  for (int c; (c = fgetc(file)) != EOF;)
    count += c == '\n';
  fclose(file);
  return count;
}

Test(sandbox, kill_9_of_the_caller_leaves_nothing) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  const size_t mounts = mount_count();
  struct sandbox_report report;
  prctl(PR_SET_CHILD_SUBREAPER, 1); /* Become the reaper of the orphaned init. */
  const pid_t outer = start(runs_body, never_ends, &report);
  cr_assert_geq(processes_in(report.pid_namespace), 4);
  const int ended = (int)syscall(SYS_pidfd_open, init_pid, 0);
  cr_assert_geq(ended, 0);
  const pid_t caller = process_parent(init_pid);
  cr_assert(caller > 1 && process_parent(caller) == outer);
  cr_assert_eq(kill(caller, SIGKILL), 0);
  struct pollfd ready = {.fd = ended, .events = POLLIN};
  cr_assert_eq(poll(&ready, 1, 10000), 1, "init outlives its caller");
  waitpid(outer, NULL, 0);
  cr_assert_eq(waitpid(init_pid, NULL, 0), init_pid);
  cr_assert_eq(processes_in(report.pid_namespace), 0);
  cr_assert_eq(mount_count(), mounts);
  close(ended);
}

/* ---- Output ---- */

#define OUTPUT_NUMBERS 100000 /* More than the pipes can buffer. */

static int writes_numbers(void *context) {
  const struct stat *callers_pipe = context;
  for (int fd = 0; fd < 1024; fd++) {
    struct stat info;
    if (fstat(fd, &info) == 0 && S_ISFIFO(info.st_mode) && info.st_ino == callers_pipe->st_ino)
      return 2;
  }
  for (int i = 0; i < OUTPUT_NUMBERS; i++)
    if (file_write_all(i % 2 ? STDOUT_FILENO : STDERR_FILENO, &i, sizeof i) != 0)
      return 3;
  return 0;
}

Test(sandbox, all_output_arrives_in_order_although_the_body_lacks_the_callers_pipe) {
  struct stat info;
  int status = 1, count = 0;
  cr_assert(pipe(pipe_ends) == 0 && fstat(pipe_ends[1], &info) == 0);
  const pid_t caller = fork();
  if (caller == 0) {
    close(pipe_ends[0]);
    dup2(pipe_ends[1], STDOUT_FILENO);
    dup2(pipe_ends[1], STDERR_FILENO);
    _exit(sandbox_run_unisolated(writes_numbers, &info, &status, NULL) == 0 ? status : 1);
  }
  close(pipe_ends[1]);
  FILE *output = fdopen(pipe_ends[0], "r");
  for (int number; fread(&number, sizeof number, 1, output) == 1 && number == count;)
    count++;
  fclose(output);
  cr_assert_eq(waitpid(caller, &status, 0), caller);
  cr_expect_eq(status, 0, "status %x", status);
  cr_expect_eq(count, OUTPUT_NUMBERS);
}

/* ---- Stop signals ---- */

static volatile sig_atomic_t stops_seen;

static void count_stop(int number) {
  (void)number;
  stops_seen = stops_seen + 1;
}

/* Takes a while to stop after the first signal, and fails if a second one arrives meanwhile. */
static int stops_cleanly(void *context) {
  (void)context;
  struct sigaction action = {.sa_handler = count_stop};
  sigaction(SIGTERM, &action, NULL);
  sigaction(SIGINT, &action, NULL);
  send_report();
  while (stops_seen == 0)
    poll(NULL, 0, 1);
  for (int i = 0; i < 100; i++)
    poll(NULL, 0, 3);
  return stops_seen == 1 ? 7 : 8;
}

static void expect_exit(pid_t outer, int code) {
  int status;
  waitpid(outer, &status, 0);
  cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == code, "status %x", status);
}

Test(sandbox, stop_signals_reach_the_body_once) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
    struct sandbox_report report;
    const pid_t outer = start(runs_body, stops_cleanly, &report);
    const pid_t caller = process_parent(init_pid);
    kill(caller, numbers[i]);
    poll(NULL, 0, 50); /* Within a second, the next signal counts as a duplicate. */
    kill(caller, numbers[i]);
    expect_exit(outer, 7);
  }
}

static int ignores_stop(void *context) {
  signal(SIGTERM, SIG_IGN);
  signal(SIGINT, SIG_IGN);
  return never_ends(context);
}

Test(sandbox, ctrl_c_in_the_terminal_reaches_the_body_once) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  struct sandbox_report report;
  const pid_t outer = start(leads_a_group, stops_cleanly, &report);
  /* Signal the whole foreground group, as a terminal does. */
  cr_assert_eq(kill(-process_parent(init_pid), SIGINT), 0);
  expect_exit(outer, 7);
}

Test(sandbox, a_second_stop_signal_kills_the_sandbox) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  struct sandbox_report report;
  const pid_t outer = start(runs_body, ignores_stop, &report);
  const pid_t caller = process_parent(init_pid);
  kill(caller, SIGINT);
  poll(NULL, 0, 1100);
  cr_assert_gt(processes_in(report.pid_namespace), 0, "the first signal must not kill the sandbox");
  kill(caller, SIGINT);
  expect_exit(outer, 128 + SIGKILL);
  cr_assert_eq(processes_in(report.pid_namespace), 0);
}

/* ---- Joining ---- */

static int joins(void *context) {
  const struct sandbox_report *report = context;
  struct error error = {0};
  char before[4096], after[4096];
  CHECK(chdir("/tmp") == 0 && getcwd(before, sizeof before), "no /tmp");
  CHECK(sandbox_join(init_pid, &error) == 0, "%s", error.message);
  CHECK(getcwd(after, sizeof after) && strcmp(before, after) == 0, "the working directory moved to %s",
        after);
  /* The sandbox's /proc belongs to another pid namespace, so "self" does not exist in it. */
  CHECK(namespace_of("1", "net") == report->net_namespace, "/proc is not the sandbox's");
  struct if_nameindex *interfaces = if_nameindex();
  CHECK(interfaces && interfaces[0].if_name && !interfaces[1].if_name,
        "there are interfaces other than the loopback");
  CHECK(sandbox_join(init_pid, &error) == 0, "cannot join a second time: %s", error.message);
  return 0;
}

static int joins_missing_sandbox(void *context) {
  (void)context;
  struct error error = {0};
  CHECK(sandbox_join(999999999, &error) == ERR_NOT_FOUND, "%s", error.message);
  const pid_t zombie = fork();
  if (zombie == 0)
    _exit(0);
  siginfo_t info;
  CHECK(waitid(P_PID, (id_t)zombie, &info, WEXITED | WNOWAIT) == 0, "%s", strerror(errno));
  CHECK(sandbox_join(zombie, &error) == ERR_NOT_FOUND, "%s", error.message);
  return 0;
}

Test(sandbox, others_join_by_pid) {
  SKIP_IF(missing_sandbox(USER_AS_IS));
  struct sandbox_report report;
  const pid_t outer = start(runs_body, never_ends, &report);
  cr_assert_eq(run_as(USER_AS_IS, joins, &report), 0);
  cr_assert_eq(run_as(USER_AS_IS, joins_missing_sandbox, NULL), 0);
  kill(init_pid, SIGKILL);
  waitpid(outer, NULL, 0);
}

/* ---- Refusals ---- */

TEST_INSIDE(sandbox, a_refusal_names_the_fix, USER_ORDINARY) {
  /* The sandbox's user namespace has its own limits, which can be set to 0. */
  FILE *limit = fopen("/proc/sys/user/max_user_namespaces", "w");
  CHECK(limit && fputs("0", limit) >= 0 && fclose(limit) == 0, "cannot set the limit");
  limit = fopen("/proc/sys/user/max_net_namespaces", "w");
  CHECK(limit && fputs("0", limit) >= 0 && fclose(limit) == 0, "cannot set the limit");
  struct error error = {0};
  CHECK(sandbox_supported(&error) == ERR_UNSUPPORTED, "%s", error.message);
  CHECK(strstr(error.message, "sysctl -w user.max_"), "%s", error.message);
}

static void write_setting(const char *path, const char *text) {
  FILE *file = fopen(path, "w");
  CHECK(file && fputs(text, file) >= 0 && fclose(file) == 0, "cannot write %s", path);
}

/* Becomes user 1000 through a user namespace, which works even if the sandbox maps only one user. */
static int ordinary_user_in_chroot(void *context) {
  (void)context;
  struct error error = {0};
  CHECK(unshare(CLONE_NEWUSER) == 0, "no user namespace");
  write_setting("/proc/self/uid_map", "1000 0 1");
  write_setting("/proc/self/setgroups", "deny");
  write_setting("/proc/self/gid_map", "1000 0 1");
  CHECK(chroot(".") == 0, "no chroot");
  drop_capabilities();
  CHECK(sandbox_supported(&error) == ERR_UNSUPPORTED, "the kernel allows it");
  CHECK(strstr(error.message, "leave the chroot"), "%s", error.message);
  return 0;
}

/* Uses a chroot whose root is not a mount point, where the kernel refuses user namespaces. */
static int in_chroot(void *context) {
  (void)context;
  struct error error = {0};
  CHECK(chdir(scratch) == 0 && mkdir("proc", 0755) == 0 && mkdir("run", 0755) == 0, "no directories");
  CHECK(mount("proc", "proc", "proc", 0, NULL) == 0, "no /proc");
  CHECK(run_as(USER_AS_IS, ordinary_user_in_chroot, NULL) == 0, "an ordinary user gets no explanation");
  CHECK(chroot(".") == 0, "no chroot");
  CHECK(sandbox_supported(&error) == 0, "root needs no user namespace: %s", error.message);
  CHECK(access("/run/lock", F_OK) != 0, "it left the chroot");
  return 0;
}

Test(sandbox, works_for_root_in_a_chroot_and_explains_the_failure_to_others) {
  SKIP_IF(missing_sandbox(USER_ORDINARY));
  scratch_setup();
  for (enum user user = 0; user < USERS; user++) {
    cr_assert_eq(run_inside(user, in_chroot, NULL), 0);
    char *proc = path_join(scratch, "proc"), *run = path_join(scratch, "run");
    cr_assert(rmdir(proc) == 0 && rmdir(run) == 0);
    free(proc);
    free(run);
  }
  scratch_teardown();
}
