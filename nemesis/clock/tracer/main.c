/* main.c: assay-clock-tracer, which skews the clocks of programs that the shim cannot reach: Go, static and
 * musl programs, and those that have lost LD_PRELOAD.
 *
 *   assay-clock-tracer PAGE [SHIM]   serves one node, which joins through the socket on standard input
 *   assay-clock-tracer               prints why this machine cannot run the tracer, if so
 *
 * The tracer follows a node's processes with ptrace(2). At each exec it leaves the program to the shim, or
 * replaces its vDSO and installs a seccomp filter (exec.c). The filter stops the program at timed waits
 * (waits.c), timers (timers.c) and system calls that read a clock (readers.c). A program with the shim is
 * followed only until it turns out to be the server. No program notices these stops (interruptions.c).
 *
 * The tracer is outside the node's namespaces and process group, so pauses and kills do not affect it. It
 * never blocks on one thread: each stop advances that thread's `phase`. */
#include <assert.h>
#include <fcntl.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "nemesis/clock/tracer/tracer.h"
#include "nemesis/clock/tracing.h"

/* Without a tracer, the calls that the filter stops would fail, so the node dies with it. */
#define OPTIONS                                                                                              \
  (PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC |                  \
   PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE)
#define SYSCALL_STOP (SIGTRAP | 0x80)
#define TICK_US 10000
#define RELEASE_DELAY_NS (2 * SECOND_NS)

struct tracer tracer;
struct clock_page *skew_page;

/* A wait that begins before the first fault follows it too. */
bool skew_is_active(void) {
  return true;
}

int64_t skew_true_ns(clockid_t clock) {
  struct timespec now = {0};
  clock_gettime(clock, &now);
  return skew_nanoseconds(&now);
}

/* The callers know the thread, and use readers_note(). */
void skew_note_drift(void) {}

/* ---- Threads ---- */

static struct thread *add_thread(pid_t tid) {
  struct thread *thread = hash_table_add(&tracer.threads, sizeof *thread, (uint64_t)tid);
  *thread =
      (struct thread){.key = (uint64_t)tid,
                      .tid = tid,
                      .process = (pid_t)process_status_number(tid, "Tgid"),
                      .is_filtered = process_status_number(tid, "Seccomp_filters") > tracer.first_filters,
                      .born_ns = time_monotonic_ns()};
  const struct thread *leader = thread_find(thread->process);
  thread->is_leaving = !thread->is_filtered && (!leader || leader->is_leaving);
  return thread;
}

static void remove_thread(pid_t tid) {
  hash_table_remove(&tracer.threads, sizeof(struct thread), (uint64_t)tid);
}

static bool has_filtered_child(pid_t process) {
  const struct thread *thread;
  for (size_t place = 0; (thread = thread_next(&place));)
    if (thread->is_filtered && thread->tid == thread->process &&
        process_status_number(thread->tid, "PPid") == process)
      return true;
  return false;
}

/* A supervisor or a proxy holds the port too, but soon starts the server, and may do so again. */
static bool is_server(struct thread *leader, int64_t now_ns) {
  const bool may_be = readers_classify(leader->tid) == READERS_ALL && !has_filtered_child(leader->tid);
  leader->serving_ns = may_be ? leader->serving_ns ?: now_ns : 0;
  return may_be && now_ns - leader->serving_ns >= RELEASE_DELAY_NS;
}

static void release(pid_t process) {
  struct thread *thread;
  for (size_t place = 0; (thread = thread_next(&place));)
    if (thread->process == process && !thread->is_filtered) {
      thread->is_leaving = true;
      trace(PTRACE_INTERRUPT, thread->tid, 0, 0);
    }
}

/* Lets go of a server that has the shim, so that it runs at full speed and a debugger can attach. */
static void release_servers(void) {
  const int64_t now_ns = time_monotonic_ns();
  struct thread *leader;
  for (size_t place = 0; (leader = thread_next(&place));) {
    if (leader->tid != leader->process || leader->is_filtered || leader->is_leaving ||
        leader->phase != PHASE_NONE || now_ns < leader->look_ns)
      continue;
    leader->look_ns = now_ns + (now_ns - leader->born_ns) / 4; /* An old process is rarely inspected. */
    if (is_server(leader, now_ns))
      release(leader->tid);
  }
}

/* ---- Stops ---- */

static void at_filter(struct thread *thread, struct call *call) {
  if (call->number == SYS_restart_syscall || timed_call_find(call->number))
    waits_begin(thread, call);
  else if (call->number == SYS_clock_gettime || call->number == SYS_gettimeofday || call->number == SYS_time)
    readers_answer(thread, call);
  else if (call->number == SYS_io_uring_enter)
    rings_inspect(thread, call);
  else if (timers_is_call(call->number))
    timers_begin(thread, call);
}

static void at_end_of_call(struct thread *thread, struct call *call) {
  const enum phase phase = thread->phase;
  if (phase == PHASE_SETUP) {
    exec_continue(thread, call);
    return;
  }
  thread->phase = PHASE_NONE;
  if (phase == PHASE_WAIT) {
    waits_end(thread, call);
    if (call->result ==
        -ERESTART_RESTARTBLOCK) /* The kernel restarts a call only when it looks for signals. */
      trace(PTRACE_INTERRUPT, thread->tid, 0, 0);
  } else if (phase == PHASE_TIMER) {
    timers_end(thread, call);
  } else if (phase == PHASE_REARM) {
    call_repeat(thread, thread->saved);
  } else if (thread->transfer.is_active) {
    transfers_continue(thread, call);
  }
}

static void at_syscall(struct thread *thread, struct call *call) {
  uint8_t operation = PTRACE_SYSCALL_INFO_EXIT; /* The first member of struct ptrace_syscall_info */
  if (thread->phase == PHASE_NONE || thread->phase == PHASE_SETUP)
    trace(PTRACE_GET_SYSCALL_INFO, thread->tid, sizeof operation, (long)&operation);
  if (operation == PTRACE_SYSCALL_INFO_EXIT)
    at_end_of_call(thread, call);
  else if (operation == PTRACE_SYSCALL_INFO_ENTRY && thread->has_stale_timer && thread->phase == PHASE_NONE)
    timers_begin_rearming(thread, call);
}

static void at_stop(pid_t tid, int wait_status) {
  const int event = wait_status >> 16, number = WSTOPSIG(wait_status);
  const bool is_signal = event == 0 && number != SYSCALL_STOP;
  const bool is_pause = event == PTRACE_EVENT_STOP && number != SIGTRAP;
  unsigned long former = 0;
  if (event == PTRACE_EVENT_EXEC && trace(PTRACE_GETEVENTMSG, tid, 0, (long)&former) == 0)
    remove_thread((pid_t)former); /* Any thread may exec, and takes the id of its process. */
  struct thread *thread = thread_find(tid);
  if (!thread || event == PTRACE_EVENT_EXEC)
    thread = add_thread(tid);
  struct call call;
  if (!call_get(thread, &call))
    return;
  if (event == PTRACE_EVENT_EXEC)
    exec_begin(thread, &call);
  else if (event == PTRACE_EVENT_SECCOMP && thread->is_filtered && thread->phase == PHASE_NONE)
    at_filter(thread, &call);
  else if (number == SYSCALL_STOP)
    at_syscall(thread, &call);
  else if (is_pause)
    interruptions_show_pause(thread, &call);
  else if (is_signal || event == PTRACE_EVENT_STOP)
    interruptions_hide(thread, &call, is_signal ? number : 0);

  const bool stops_at_calls =
      thread->phase != PHASE_NONE || thread->has_stale_timer || thread->transfer.is_active;
  if (thread->is_leaving && !thread->transfer.is_active) {
    assert(!thread->is_filtered && !stops_at_calls);
    trace(PTRACE_DETACH, tid, 0, is_signal ? number : 0);
    remove_thread(tid);
  } else if (is_pause) { /* Only SIGCONT ends it. */
    trace(PTRACE_LISTEN, tid, 0, 0);
  } else {
    trace(stops_at_calls ? PTRACE_SYSCALL : PTRACE_CONT, tid, 0, is_signal ? number : 0);
  }
}

/* ---- Serving a node ---- */

/* Returns 0 or an errno value. */
static int admit(pid_t pid) {
  tracer.first_filters = process_status_number(pid, "Seccomp_filters");
  if (trace(PTRACE_SEIZE, pid, 0, OPTIONS) != 0)
    return errno;
  add_thread(pid);
  return 0;
}

/* The tracer ends once this process has left. An earlier end would kill that process. */
static pid_t leaving_process;

static bool has_left(pid_t process) {
  const struct thread *thread;
  for (size_t place = 0; (thread = thread_next(&place));)
    if (thread->process == process)
      return false;
  return true;
}

/* Answers an enum tracer_request, if there is one. Returns false if the nemesis has closed the socket. */
static bool answer(void) {
  _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct ucred))];
  char request;
  struct msghdr message = {.msg_iov = &(struct iovec){&request, 1},
                           .msg_iovlen = 1,
                           .msg_control = control,
                           .msg_controllen = sizeof control};
  const ssize_t size = recvmsg(STDIN_FILENO, &message, MSG_DONTWAIT);
  if (size != 1 || !CMSG_FIRSTHDR(&message))
    return size < 0 && errno == EAGAIN;
  struct ucred sender;
  memcpy(&sender, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof sender);
  if (request == TRACER_EXPECT_DRIFT)
    waits_expect_drift();
  if (request == TRACER_LEAVE) {
    leaving_process = sender.pid;
    release(sender.pid);
    return true;
  }
  const int failure = request == TRACER_JOIN ? admit(sender.pid) : 0;
  return send(STDIN_FILENO, &failure, sizeof failure, MSG_NOSIGNAL) == sizeof failure;
}

static volatile sig_atomic_t is_tick;

static void tick(int number) {
  (void)number;
  is_tick = true;
}

/* A blocking waitpid() is the cheapest way to get a stop. Signals interrupt it for the ticks and for
 * requests. */
static void start_ticks(void) {
  sigset_t blocked; /* The nodes may outlive an interrupt of the run. */
  sigfillset(&blocked);
  sigdelset(&blocked, SIGALRM);
  sigdelset(&blocked, SIGIO);
  sigprocmask(SIG_SETMASK, &blocked, NULL);
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = tick}, NULL);
  sigaction(SIGIO, &(struct sigaction){.sa_handler = tick}, NULL);
  sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP}, NULL);
  fcntl(STDIN_FILENO, F_SETOWN, getpid());
  fcntl(STDIN_FILENO, F_SETFL, O_ASYNC);
  setitimer(ITIMER_REAL, &(struct itimerval){{.tv_usec = TICK_US}, {.tv_usec = TICK_US}}, NULL);
}

static void serve(void) {
  start_ticks();
  for (;;) {
    int wait_status;
    const pid_t tid = waitpid(-1, &wait_status, __WALL);
    if (tid > 0 && WIFSTOPPED(wait_status))
      at_stop(tid, wait_status);
    else if (tid > 0)
      remove_thread(tid);
    else if (errno == ECHILD && !is_tick)
      pause();
    if (!is_tick)
      continue;
    is_tick = false;
    if (!answer() || (leaving_process != 0 && has_left(leaving_process)))
      return;
    waits_follow_rate();
    timers_follow_rate();
    if (skew_page->port != CLOCK_NO_SERVER)
      release_servers();
  }
}

/* Returns why the tracer cannot work here, or NULL. */
static const char *probe(void) {
  struct sock_filter rules[FILTER_RULES_MAX];
  const struct sock_fprog program = {filter_build(rules), rules};
  if (!exec_find_kernel_vdso())
    return "the kernel provides no vDSO: boot without vdso=0";
  if (process_status_number(getpid(), "Seccomp_filters") < 0)
    return "it needs Linux 5.9 or later, with seccomp filters";
  const pid_t child = fork();
  if (child == 0)
    for (;;)
      pause();
  const bool can_trace = child > 0 && trace(PTRACE_SEIZE, child, 0, OPTIONS) == 0;
  if (child > 0) {
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
  }
  if (!can_trace)
    return "ptrace is forbidden here: set kernel.yama.ptrace_scope to 0 or 1, allow ptrace in the container's seccomp profile, and do not run Assay under a debugger";
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) != 0)
    return "seccomp filters are forbidden here: allow seccomp(2) in the container's profile";
  return NULL;
}

int main(int argc, char **argv) {
  if (argc == 1) {
    const char *problem = probe();
    fputs(problem ? problem : "", stdout);
    return problem != NULL;
  }
  tracer = (struct tracer){.page_path = argv[1], .shim = argv[2]};
  const int fd = open(tracer.page_path, O_RDWR | O_CLOEXEC);
  skew_page = mmap(NULL, sizeof *skew_page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (skew_page == MAP_FAILED || skew_page->magic != CLOCK_PAGE_MAGIC || !exec_find_kernel_vdso()) {
    fprintf(stderr, "assay-clock-tracer: %s is not a clock page of this build\n", tracer.page_path);
    return 3;
  }
  close(fd);
  serve();
  return 0;
}
