#include "nemesis/teardown/sandbox_init.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "nemesis/cluster/sandbox.h"
#include "nemesis/nemesis.h"

#define TICK_MS 100
/* The guard rests for this multiple of its processor time, so that it is cheap among many processes too. */
#define GUARD_REST_FACTOR 50
/* Without namespaces, the children of a killed body get this long to clean up the host. */
#define CLEANUP_NS NS_PER_S

/* Reaps the children that have exited. Returns true if others remain. */
static bool reap_children(struct sandbox_init *init) {
  int wait_status;
  pid_t pid;
  while ((pid = waitpid(-1, &wait_status, WNOHANG | __WALL)) > 0)
    if (pid == init->body) {
      init->body = 0;
      init->exit_code = exit_code_of(wait_status);
    }
  return pid == 0;
}

/* Waits for a signal for one tick at most, and forwards it. Returns false if `lifeline` has hung up. */
static bool tick(const struct sandbox_init *init, int lifeline) {
  struct pollfd polls[] = {{.fd = init->signals, .events = POLLIN}, {.fd = lifeline}};
  struct signalfd_siginfo info;
  poll(polls, ARRAY_SIZE(polls), TICK_MS);
  if ((polls[0].revents & POLLIN) && read(init->signals, &info, sizeof info) == sizeof info &&
      info.ssi_signo != SIGCHLD && init->body != 0)
    kill(init->body, (int)info.ssi_signo);
  return polls[1].revents == 0;
}

void sandbox_init_supervise(struct sandbox_init *init) {
  assert(init->body > 0);
  init->exit_code = SANDBOX_KILLED;
  int64_t guard_due_ns = 0;
  while (tick(init, init->lifeline) && reap_children(init) && init->body != 0) {
    if (time_monotonic_ns() < guard_due_ns)
      continue;
    const int64_t before_ns = time_processor_ns();
    fuse_guard_poll(init->guard);
    guard_due_ns = time_monotonic_ns() + GUARD_REST_FACTOR * (time_processor_ns() - before_ns);
  }
  if (init->body != 0)
    kill(init->body, SIGKILL);
}

/* Returns true if all children have exited within `timeout_ns`. */
static bool await_children(struct sandbox_init *init, int64_t timeout_ns) {
  const int64_t deadline_ns = time_monotonic_ns() + timeout_ns;
  while (reap_children(init)) {
    if (time_monotonic_ns() >= deadline_ns)
      return false;
    tick(init, -1);
  }
  return true;
}

/* Replaces `names` by those of the dying processes. Then kills all processes if `kill_all` is set. */
static void find_dying(const struct sandbox_init *init, bool kill_all, struct bytes *names) {
  const struct descendants list = descendants_list(init->host_proc);
  bytes_clear(names);
  descendants_describe_dying(&list, names);
  if (kill_all)
    descendants_kill(&list);
  free(list.items);
}

int sandbox_init_tear_down(struct sandbox_init *init, struct error *error) {
  const bool kill_all = init->isolated || init->exit_code > 128;
  if (init->isolated && getpid() == 1) /* In any other process, this would reach beyond the sandbox. */
    kill(-1, SIGKILL);
  else if (kill_all)
    await_children(init, CLEANUP_NS);
  const int64_t deadline_ns = time_monotonic_ns() + TEARDOWN_TIMEOUT_NS;
  struct bytes names = {0};
  int status = 0;
  while (status == 0 && !await_children(init, TICK_MS * NS_PER_MS)) {
    const bool expired = time_monotonic_ns() >= deadline_ns;
    find_dying(init, kill_all, &names);
    if (names.size == 0 && (!kill_all || expired))
      break;
    fuse_guard_abort_all(init->guard);
    if (expired) {
      bytes_append_format(&names, ". ");
      fuse_guard_append_remedy(init->guard, &names);
      status =
          error_set(error, ERR_TIMEOUT, "SIGKILL did not end these processes: %s", (const char *)names.data);
    }
  }
  bytes_free(&names);
  return status;
}
