/* tracing.c: see tracing.h. */
#include "nemesis/clock/tracing.h"

#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"
#include "nemesis/clock/page.h"

#define ANSWER_TIMEOUT_S 10

static char *find_tracer(void) {
  char *directory = program_directory(),
       *path = path_join(directory ? directory : ".", "../lib/assay/assay-clock-tracer");
  free(directory);
  return path;
}

static int run_probe(char *program, struct error *error) {
  int output[2];
  if (pipe2(output, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_UNSUPPORTED, "cannot create a pipe for the clock tracer");
  pid_t pid = 0;
  const struct spawn_options options = {.argv = (char *[]){program, NULL},
                                        .streams = {SPAWN_DEV_NULL, output[1], SPAWN_INHERIT}};
  const int failure = spawn_program(&options, &pid);
  close(output[1]);
  char problem[256] = {0};
  int wait_status = -1;
  if (failure == 0 && !reap_by(pid, time_monotonic_ns() + ANSWER_TIMEOUT_S * NS_PER_S, &wait_status))
    kill_and_reap(pid, NULL);
  const bool has_problem = read(output[0], problem, sizeof problem - 1) > 0;
  close(output[0]);
  errno = failure;
  if (failure != 0)
    return error_set_errno(
        error, ERR_UNSUPPORTED,
        "cannot run the clock tracer %s (build the target assay-clock-tracer, or reinstall Assay)", program);
  if (wait_status != 0)
    return error_set(error, ERR_UNSUPPORTED, "the clock tracer cannot run: %s",
                     has_problem ? problem
                                 : "its probe was killed; allow ptrace(2) and seccomp(2) for Assay");
  return 0;
}

int clock_tracer_supported(struct error *error) {
#ifdef __x86_64__
  const bool is_built = true;
#else
  const bool is_built = false;
#endif
  if (!is_built)
    return error_set(error, ERR_UNSUPPORTED,
                     "the clock tracer needs an x86-64 processor: use dedicated hosts with --clocks own");
  char *program = find_tracer();
  const int status = run_probe(program, error);
  free(program);
  return status;
}

int clock_tracer_start(struct clock_tracer *tracer, const char *page_path, const char *shim,
                       struct error *error) {
  assert(page_path[0] == '/');
  int pair[2];
  *tracer = (struct clock_tracer){0};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a socket for the clock tracer");
  /* The kernel passes on the pid of each sender, translated from the namespace of the node. */
  setsockopt(pair[1], SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int));
  setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = ANSWER_TIMEOUT_S},
             sizeof(struct timeval));
  char *program = find_tracer();
  const pid_t pid = spawn_fork(SIGKILL);
  if (pid == 0) {
    spawn_reset_signals();
    setsid();
    dup2(pair[1], STDIN_FILENO);
    close_range(STDERR_FILENO + 1, ~0u, 0);
    execl(program, program, page_path, shim, (char *)NULL);
    _exit(EXIT_HARNESS);
  }
  const int status = pid < 0 ? error_set_errno(error, ERR_IO, "cannot start %s", program) : 0;
  free(program);
  close(pair[1]);
  if (status == 0)
    *tracer = (struct clock_tracer){pid, pair[0]};
  else
    close(pair[0]);
  return status;
}

void clock_tracer_stop(struct clock_tracer *tracer) {
  if (tracer->pid == 0)
    return;
  kill_and_reap(tracer->pid, NULL);
  close(tracer->socket);
  *tracer = (struct clock_tracer){0};
}

/* Returns false with errno set. After a timeout the socket is shut, because a late answer would be mistaken
 * for the next one. */
static bool ask(const struct clock_tracer *tracer, enum tracer_request request) {
  assert(tracer->pid > 0);
  int failure = EPIPE;
  if (send(tracer->socket, &(char){(char)request}, 1, MSG_NOSIGNAL) < 0 ||
      TEMP_FAILURE_RETRY(recv(tracer->socket, &failure, sizeof failure, 0)) < 0) {
    failure = errno == EAGAIN ? ETIMEDOUT : errno;
    shutdown(tracer->socket, SHUT_RD);
  }
  errno = failure;
  return failure == 0;
}

bool clock_tracer_join(const struct clock_tracer *tracer) {
  /* Yama otherwise lets only an ancestor attach, and the tracer may have no pid in this namespace. */
  prctl(PR_SET_PTRACER, PR_SET_PTRACER_ANY, 0, 0, 0);
  if (!ask(tracer, TRACER_JOIN))
    return false;
  prctl(PR_SET_PTRACER, 0, 0, 0, 0);
  return true;
}

void clock_tracer_leave(struct clock_tracer *tracer) {
  if (tracer->pid == 0)
    return;
  send(tracer->socket, &(char){TRACER_LEAVE}, 1, MSG_NOSIGNAL);
  if (!reap_by(tracer->pid, time_monotonic_ns() + ANSWER_TIMEOUT_S * NS_PER_S, &(int){0}))
    kill_and_reap(tracer->pid, NULL);
  close(tracer->socket);
  *tracer = (struct clock_tracer){0};
}

int clock_tracer_expect_drift(const struct clock_tracer *tracer, struct error *error) {
  return ask(tracer, TRACER_EXPECT_DRIFT)
             ? 0
             : error_set_errno(error, ERR_IO, "the clock tracer does not answer");
}

const char *clock_tracer_refusal(const struct clock_page *page) {
  switch (atomic_load(&page->refusal)) {
  case REFUSAL_IO_URING:
    return "it may wait through io_uring, whose timeouts the clock tracer cannot convert: turn io_uring off in the server";
  case REFUSAL_MEMORY:
    return "it hides its memory from the clock tracer (PR_SET_DUMPABLE): use the netns provider, or run as root";
  case REFUSAL_FILTER:
    return "its own seccomp filter forbids that of the clock tracer: turn it off in the server";
  case REFUSAL_TIMER:
    return "it uses POSIX timers, whose clocks this kernel does not show: use one with CONFIG_CHECKPOINT_RESTORE";
  default:
    return NULL;
  }
}
