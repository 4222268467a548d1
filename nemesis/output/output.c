/* output.c: starts and stops the helper processes. See output.h. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "nemesis/output/internal.h"

/* Holds a burst while the collector waits for a processor. An ordinary user has 64 MiB for all pipes. */
#define PIPE_BYTES (256 << 10)
#define HELPER_TIMEOUT_MS 3000
#define SPOOL_WAITS 10 /* Each takes that long. */
#define MARK_BYTES 64

struct file_mark file_mark_at(int fd, int64_t offset) {
  char before[MARK_BYTES];
  const int64_t size = offset < MARK_BYTES ? offset : MARK_BYTES;
  const bool is_whole = pread(fd, before, (size_t)size, offset - size) == size;
  return (struct file_mark){offset, is_whole && size > 0 ? checksum(before, (size_t)size) : 0};
}

bool file_mark_holds(struct file_mark mark, int fd) {
  return file_mark_at(fd, mark.offset).checksum == mark.checksum;
}

/* ---- Helpers ---- */

/* A helper must not keep the pipes and sockets of its parent open. */
static void close_all_but(int first, int second, int third) {
  int highest = first > second ? first : second;
  highest = third > highest ? third : highest;
  for (int fd = 0; fd < highest; fd++)
    if (fd != first && fd != second && fd != third)
      close(fd);
  syscall(SYS_close_range, (unsigned)highest + 1, ~0u, 0u);
}

/* Returns 0 in the helper, which keeps only its control socket and two more descriptors. It ignores signals,
 * so that it records the node's last words after Ctrl-C too. */
static pid_t fork_helper(struct output_helper *helper, const char *name, int pipe, int file) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return -1;
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = fork();
  if (pid == 0) {
    prctl(PR_SET_NAME, name);
    setsid();
    close_all_but(ends[1], pipe, file);
    helper->control = ends[1];
    return 0;
  }
  const int number = errno;
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  close(ends[1]);
  if (pid > 0)
    *helper = (struct output_helper){pid, ends[0]};
  else
    close(ends[0]);
  errno = number;
  return pid;
}

static void send_number(const struct output_helper *helper, int number) {
  send(helper->control, &number, sizeof number, MSG_NOSIGNAL);
}

/* Returns the byte that the helper sends, 0 if it exits instead, or -1 after a timeout. */
static int await_byte(const struct output_helper *helper) {
  struct pollfd readable = {.fd = helper->control, .events = POLLIN};
  uint8_t byte = 0;
  if (TEMP_FAILURE_RETRY(poll(&readable, 1, HELPER_TIMEOUT_MS)) <= 0)
    return -1;
  recv(helper->control, &byte, sizeof byte, MSG_DONTWAIT);
  return byte;
}

/* ---- Assertions ---- */

int sdk_spool_open(struct sdk_spool *spool, const char *directory, const char *log, struct error *error) {
  *spool = (struct sdk_spool){0};
  /* A full disk must not keep a node from starting. The run reports that disk. */
  if (mkdir(directory, 0777) != 0 && errno != EEXIST)
    return errno == ENOSPC || errno == EDQUOT ? 0
                                              : error_set_errno(error, ERR_IO, "cannot create %s", directory);
  chmod(directory, 0777); /* A server may change its user. */
  const pid_t pid = fork_helper(&spool->helper, "assay-spool", -1, -1);
  if (pid == 0) {
    spool_run(spool->helper.control, directory, log);
    _exit(0);
  }
  if (pid < 0)
    return error_set_errno(error, ERR_IO, "cannot start a process for %s", directory);
  spool->directory = realpath(directory, NULL) ?: xstrdup(directory);
  return 0;
}

void sdk_spool_close(struct sdk_spool *spool) {
  if (spool->helper.pid == 0)
    return;
  send_number(&spool->helper, 0);
  /* It may be far behind a flood, at whose end is a failure. */
  for (int waits = 0; waits < SPOOL_WAITS && await_byte(&spool->helper) < 0; waits++)
    log_warn("still reading the assertions in %s", spool->directory);
  kill_and_reap(spool->helper.pid, NULL);
  close(spool->helper.control);
  directory_remove(spool->directory, NULL);
  free(spool->directory);
  *spool = (struct sdk_spool){0};
}

/* ---- Starting ---- */

static int start_spool(struct node_output *output, const char *directory, struct error *error) {
  char *spool = path_join(directory, SPOOL_NAME), *log = path_join(directory, LOG_NAME),
       *link = path_join(spool, SPOOL_LINK);
  const int status = sdk_spool_open(&output->spool, spool, log, error);
  if (status == 0 && symlink("shared", link) != 0 && errno != EEXIST)
    log_debug("cannot create %s, so the node's processes share that file", link);
  free(link);
  free(spool);
  free(log);
  return status;
}

static int start_collector(struct node_output *output, const char *directory, int pipe, struct error *error) {
  char *path = path_join(directory, LOG_NAME);
  struct collector collector = {
      .pipe = pipe, .log = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644), .path = path};
  if (collector.log < 0) {
    const int status = error_set_errno(error, error_code_of(errno), "cannot open %s", path);
    free(path);
    return status;
  }
  collector.end = file_mark_at(collector.log, lseek(collector.log, 0, SEEK_END));
  const pid_t pid = fork_helper(&output->collector, "assay-log", pipe, collector.log);
  if (pid == 0) {
    collector.control = output->collector.control;
    collector_run(&collector);
    _exit(0);
  }
  const int status = pid < 0 ? error_set_errno(error, ERR_IO, "cannot start a process for %s", path) : 0;
  close(collector.log);
  free(path);
  return status;
}

static int start_witness(struct node_output *output, const char *directory, char *const *log_roots,
                         struct error *error) {
  char *path = path_join(directory, COVER_NAME);
  const int cover = open(path, O_RDONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
  const pid_t pid = cover < 0 ? -1 : fork_helper(&output->witness, "assay-witness", output->pipe, cover);
  if (pid == 0) {
    witness_run(&(struct witness){output->witness.control, output->pipe, cover, directory, log_roots});
    _exit(0);
  }
  const int status = pid < 0 ? error_set_errno(error, ERR_IO, "cannot begin to watch %s", directory) : 0;
  if (pid > 0)
    await_byte(&output->witness);
  if (cover >= 0)
    close(cover);
  free(path);
  return status;
}

int node_output_open(struct node_output *output, const char *directory, char *const *log_roots,
                     struct error *error) {
  int ends[2];
  *output = (struct node_output){0};
  if (pipe2(ends, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a pipe");
  fcntl(ends[0], F_SETFL, O_NONBLOCK);
  fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES);
  fchmod(ends[0], 0222); /* A server that has changed its user can still open /dev/stderr. */
  output->pipe = ends[1];
  int status = start_collector(output, directory, ends[0], error);
  close(ends[0]);
  if (status == 0 && log_roots)
    status = start_witness(output, directory, log_roots, error);
  if (status == 0 && log_roots)
    status = start_spool(output, directory, error);
  if (status != 0) {
    node_output_follow(output, directory, -1);
    node_output_close(output, 0);
  }
  return status;
}

/* The link /proc/self points to the pid of whoever follows it. Mounted over the spool's link, it gives each
 * process its own file in the spool, even if several start at once. */
static void separate_spool_writers(void) {
  const int self = (int)syscall(SYS_open_tree, AT_FDCWD, "/proc/self", OPEN_TREE_CLONE | AT_SYMLINK_NOFOLLOW);
  if (self < 0)
    return;
  syscall(SYS_move_mount, self, "", AT_FDCWD, SPOOL_NAME "/" SPOOL_LINK, MOVE_MOUNT_F_EMPTY_PATH);
  close(self);
}

void node_output_cover_log(const struct node_output *output) {
  /* Without the second step, the mounts could appear in the namespace of the parent. */
  if (output->witness.pid == 0 || unshare(CLONE_NEWNS) != 0 ||
      mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0)
    return;
  mount(COVER_NAME, LOG_NAME, NULL, MS_BIND, NULL);
  separate_spool_writers();
}

void node_output_follow(struct node_output *output, const char *directory, pid_t pid) {
  close(output->pipe);
  output->pipe = -1;
  if (output->witness.pid == 0)
    return;
  char *cover = path_join(directory, COVER_NAME);
  unlink(cover);
  free(cover);
  send_number(&output->witness, pid);
}

/* ---- Stopping ---- */

void node_output_close(struct node_output *output, int wait_status) {
  sdk_spool_close(&output->spool);
  /* The witness writes to the pipe, so it must end first. */
  if (output->witness.pid != 0) {
    send_number(&output->witness, wait_status);
    if (await_byte(&output->witness) < 0)
      log_warn("a node's own log files were not searched for panics within %d ms", HELPER_TIMEOUT_MS);
    kill_and_reap(output->witness.pid, NULL);
    close(output->witness.control);
  }
  if (output->collector.pid != 0) {
    send_number(&output->collector, wait_status);
    if (await_byte(&output->collector) == true)
      kill_and_reap(output->collector.pid, NULL);
    close(output->collector.control);
  }
  *output = (struct node_output){0};
}
