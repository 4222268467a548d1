/* clock_waits.c: waits in every way that Linux offers, each in a process of its own, and checks that no wait
 * ends before its deadline by the process's own clock and that each one ends at all.
 *
 *   assay-clock-waits MILLISECONDS all|timers|calls|restarted
 *
 * `restarted` selects the calls that go on after a pause. The others then fail with EINTR.
 *
 * Prints "waiting" once all processes are blocked. Exits with 1 and names the ways that failed on stderr. */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS INT64_C(1000000000)
#define GIVE_UP_S 100
#define EXIT_UNSUPPORTED 77
#define NR_EPOLL_PWAIT2 441
#define NR_FUTEX_WAITV 449
#define NR_FUTEX_WAIT 455
#define FUTEX_32_BITS 2

int __poll_chk(struct pollfd *fds, nfds_t count, int timeout_ms, size_t size);

/* This process's wait, in the forms that the calls need. */
static clockid_t clock_id;
static struct timespec duration, deadline;
static int duration_ms;
static sigset_t alarm_signal;

static int64_t now_ns(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return now.tv_sec * SECOND_NS + now.tv_nsec;
}

static struct timespec timespec_of(int64_t time_ns) {
  return (struct timespec){time_ns / SECOND_NS, time_ns % SECOND_NS};
}

/* Exits with EXIT_UNSUPPORTED if the call failed because the kernel or a container's policy does not allow
 * it. */
static long supported(long status) {
  if (status < 0 && (errno == ENOSYS || errno == EPERM))
    _exit(EXIT_UNSUPPORTED);
  return status;
}

static bool fails_with(int code, long status) {
  return supported(status) < 0 && errno == code;
}

/* Each by_*() function returns true if its call timed out. `v` selects among similar calls. */

static bool by_sleep(int v) {
  switch (v) {
  case 0:
    return nanosleep(&duration, NULL) == 0;
  case 1:
    return usleep((useconds_t)duration_ms * 1000) == 0;
  case 2:
    return sleep((unsigned)(duration_ms + 999) / 1000) == 0;
  case 3:
    return thrd_sleep(&duration, NULL) == 0;
  case 4:
    return clock_nanosleep(clock_id, 0, &duration, NULL) == 0;
  case 5:
    return clock_nanosleep(clock_id, TIMER_ABSTIME, &deadline, NULL) == 0;
  case 6:
    return syscall(SYS_nanosleep, &duration, NULL) == 0;
  default:
    syscall(SYS_clock_gettime, clock_id, &deadline);
    deadline = timespec_of(deadline.tv_sec * SECOND_NS + deadline.tv_nsec + duration_ms * INT64_C(1000000));
    return syscall(SYS_clock_nanosleep, clock_id, TIMER_ABSTIME, &deadline, NULL) == 0;
  }
}

static bool by_poll(int v) {
  struct epoll_event event;
  struct timeval time = {duration.tv_sec, duration.tv_nsec / 1000};
  const int epoll = epoll_create1(0);
  switch (v) {
  case 0:
    return poll(NULL, 0, duration_ms) == 0;
  case 1:
    return __poll_chk(NULL, 0, duration_ms, 0) == 0;
  case 2:
    return ppoll(NULL, 0, &duration, NULL) == 0;
  case 3:
    return select(0, NULL, NULL, NULL, &time) == 0 && !timerisset(&time);
  case 4:
    return pselect(0, NULL, NULL, NULL, &duration, NULL) == 0;
  case 5:
    return epoll_wait(epoll, &event, 1, duration_ms) == 0;
  case 6:
    return syscall(SYS_epoll_pwait, epoll, &event, 1, duration_ms, NULL, 8) == 0;
  case 7:
    return supported(syscall(NR_EPOLL_PWAIT2, epoll, &event, 1, &duration, NULL, 8)) == 0;
  case 8:
    return syscall(SYS_ppoll, NULL, 0, &duration, NULL, 8) == 0 && duration.tv_nsec == 0;
  case 9:
    return syscall(SYS_pselect6, 0, NULL, NULL, NULL, &duration, NULL) == 0 && duration.tv_nsec == 0;
  default:
#if __GLIBC_PREREQ(2, 35)
    return supported(epoll_pwait2(epoll, &event, 1, &duration, NULL)) == 0;
#else
    _exit(EXIT_UNSUPPORTED);
#endif
  }
}

static bool by_condition(int v) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition;
  pthread_condattr_t attributes;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, clock_id);
  pthread_cond_init(&condition, &attributes);
  pthread_mutex_lock(&mutex);
  int status = 0;
  while (status == 0)
    status = v == 0 ? pthread_cond_timedwait(&condition, &mutex, &deadline)
                    : pthread_cond_clockwait(&condition, &mutex, clock_id, &deadline);
  return status == ETIMEDOUT;
}

static bool by_c11(int v) {
  mtx_t mutex;
  cnd_t condition;
  mtx_init(&mutex, mtx_timed);
  cnd_init(&condition);
  mtx_lock(&mutex);
  int status = thrd_success;
  while (status == thrd_success)
    status = v == 0 ? cnd_timedwait(&condition, &mutex, &deadline) : mtx_timedlock(&mutex, &deadline);
  return status == thrd_timedout;
}

static pthread_mutex_t held_mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t held_rwlock = PTHREAD_RWLOCK_INITIALIZER;
static sem_t locks_held;

static void *hold_locks(void *unused) {
  pthread_mutex_lock(&held_mutex);
  pthread_rwlock_wrlock(&held_rwlock);
  sem_post(&locks_held);
  pause();
  return unused;
}

/* If `v` is below 5, the call uses the wall clock; otherwise it takes the clock as an argument. */
static bool by_lock(int v) {
  pthread_t thread;
  sem_init(&locks_held, 0, 0);
  pthread_create(&thread, NULL, hold_locks, NULL);
  sem_wait(&locks_held);
  switch (v) {
  case 0:
    return pthread_mutex_timedlock(&held_mutex, &deadline) == ETIMEDOUT;
  case 1:
    return pthread_rwlock_timedrdlock(&held_rwlock, &deadline) == ETIMEDOUT;
  case 2:
    return pthread_rwlock_timedwrlock(&held_rwlock, &deadline) == ETIMEDOUT;
  case 3:
    return pthread_timedjoin_np(thread, NULL, &deadline) == ETIMEDOUT;
  case 4:
    return fails_with(ETIMEDOUT, sem_timedwait(&locks_held, &deadline));
  case 5:
    return pthread_mutex_clocklock(&held_mutex, clock_id, &deadline) == ETIMEDOUT;
  case 6:
    return pthread_rwlock_clockrdlock(&held_rwlock, clock_id, &deadline) == ETIMEDOUT;
  case 7:
    return pthread_rwlock_clockwrlock(&held_rwlock, clock_id, &deadline) == ETIMEDOUT;
  case 8:
    return pthread_clockjoin_np(thread, NULL, clock_id, &deadline) == ETIMEDOUT;
  default:
    return fails_with(ETIMEDOUT, sem_clockwait(&locks_held, clock_id, &deadline));
  }
}

static bool by_futex(int v) {
  uint32_t word = 0;
  const int flag = clock_id == CLOCK_REALTIME ? FUTEX_CLOCK_REALTIME : 0;
  const uint64_t waiter[] = {0, (uintptr_t)&word, FUTEX_32_BITS};
  switch (v) {
  case 0:
    return fails_with(ETIMEDOUT, syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &duration));
  case 1:
    return fails_with(ETIMEDOUT,
                      syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE | flag, 0, &deadline, NULL, ~0U));
  case 2:
    return fails_with(ETIMEDOUT, syscall(NR_FUTEX_WAITV, waiter, 1, 0, &deadline, clock_id));
  default:
    return fails_with(
        ETIMEDOUT, syscall(NR_FUTEX_WAIT, &word, 0L, (long)UINT32_MAX, FUTEX_32_BITS, &deadline, clock_id));
  }
}

static bool by_queue(int v) {
  char name[32], byte = 0;
  snprintf(name, sizeof name, "/assay-%d", getpid());
  const mqd_t queue = (mqd_t)supported(
      mq_open(name, O_RDWR | O_CREAT, 0600, &(struct mq_attr){.mq_maxmsg = 1, .mq_msgsize = 1}));
  mq_unlink(name);
  if (v == 0)
    return fails_with(ETIMEDOUT, mq_timedreceive(queue, &byte, 1, NULL, &deadline));
  if (v == 1)
    return fails_with(ETIMEDOUT, syscall(SYS_mq_timedreceive, queue, &byte, 1L, NULL, &deadline));
  return mq_send(queue, &byte, 1, 0) == 0 &&
         fails_with(ETIMEDOUT, mq_timedsend(queue, &byte, 1, 0, &deadline));
}

static bool by_semaphore_set(int v) {
  const int set = (int)supported(semget(IPC_PRIVATE, 1, 0600));
  struct sembuf down = {.sem_op = -1};
  const bool timed_out = fails_with(EAGAIN, v == 0 ? semtimedop(set, &down, 1, &duration)
                                                   : syscall(SYS_semtimedop, set, &down, 1L, &duration));
  semctl(set, 0, IPC_RMID);
  return timed_out;
}

static bool by_signal(int v) {
  return fails_with(EAGAIN, v == 0 ? sigtimedwait(&alarm_signal, NULL, &duration)
                                   : syscall(SYS_rt_sigtimedwait, &alarm_signal, NULL, &duration, 8L));
}

/* Returns the timer setting for variant `v`: 0 is relative, 1 absolute, 2 absolute through syscall(), and 3
 * is two periods of half the time. */
static struct itimerspec timer_value(int v, int *flags) {
  const struct timespec half = timespec_of(duration_ms * INT64_C(500000));
  *flags = v == 1 || v == 2 ? TIMER_ABSTIME : 0;
  if (v == 3)
    return (struct itimerspec){half, half};
  return (struct itimerspec){.it_value = *flags ? deadline : duration};
}

static bool by_timerfd(int v) {
  int flags;
  const struct itimerspec value = timer_value(v, &flags);
  const int fd = v == 2 ? (int)syscall(SYS_timerfd_create, clock_id, 0) : timerfd_create(clock_id, 0);
  uint64_t count;
  return (v == 2 ? syscall(SYS_timerfd_settime, fd, flags, &value, NULL)
                 : timerfd_settime(fd, flags, &value, NULL)) == 0 &&
         read(fd, &count, sizeof count) > 0 && (v != 3 || count > 1 || read(fd, &count, sizeof count) > 0);
}

static bool await_alarms(int count) {
  while (count > 0)
    if (sigwaitinfo(&alarm_signal, NULL) == SIGALRM)
      count--;
    else if (errno != EINTR) /* Rearming a timer can withdraw its pending signal. */
      return false;
  return true;
}

static bool by_posix_timer(int v) {
  int flags, id;
  timer_t timer;
  const struct itimerspec value = timer_value(v, &flags);
  if (v == 2)
    return syscall(SYS_timer_create, clock_id, NULL, &id) == 0 &&
           syscall(SYS_timer_settime, id, flags, &value, NULL) == 0 && await_alarms(1);
  return timer_create(clock_id, NULL, &timer) == 0 && timer_settime(timer, flags, &value, NULL) == 0 &&
         await_alarms(v == 3 ? 2 : 1);
}

static bool by_alarm(int v) {
  const struct timeval half = {duration_ms / 2000, duration_ms % 2000 * 500};
  if (v == 0)
    return alarm((unsigned)(duration_ms + 999) / 1000) == 0 && await_alarms(1);
  return setitimer(ITIMER_REAL, &(struct itimerval){half, half}, NULL) == 0 && await_alarms(2);
}

#define WALL (1 << CLOCK_REALTIME)
#define BOTH (WALL | 1 << CLOCK_MONOTONIC)
#define ALL (BOTH | 1 << CLOCK_BOOTTIME | 1 << CLOCK_TAI)

static const struct way {
  const char *name;
  bool (*wait)(int v);
  int first, last; /* Range of variants. */
  int clocks;
  bool is_timer, ends_at_pause;
} ways[] = {
    {"by_sleep", by_sleep, 0, 3, WALL, false},
    {"by_sleep", by_sleep, 4, 7, ALL, false},
    {"by_poll", by_poll, 0, 4, WALL, false},
    {"by_poll", by_poll, 5, 7, WALL, false, true},
    {"by_poll", by_poll, 8, 9, WALL, false},
    {"by_poll", by_poll, 10, 10, WALL, false, true},
    {"by_condition", by_condition, 0, 1, BOTH, false},
    {"by_c11", by_c11, 0, 1, WALL, false},
    {"by_lock", by_lock, 0, 4, WALL, false},
    {"by_lock", by_lock, 5, 9, BOTH, false},
    {"by_futex", by_futex, 0, 3, BOTH, false},
    {"by_queue", by_queue, 0, 2, WALL, false},
    {"by_semaphore_set", by_semaphore_set, 0, 1, WALL, false, true},
    {"by_signal", by_signal, 0, 1, WALL, false, true},
    {"by_timerfd", by_timerfd, 0, 3, BOTH | 1 << CLOCK_BOOTTIME, true},
    {"by_posix_timer", by_posix_timer, 0, 3, ALL, true},
    {"by_alarm", by_alarm, 0, 1, WALL, true},
};

static struct child {
  pid_t pid;
  char name[64];
} children[256];
static size_t child_count;

static void start(const struct way *way, int v, clockid_t clock) {
  struct child *child = &children[child_count++];
  snprintf(child->name, sizeof child->name, "%s(%d) on clock %d", way->name, v, clock);
  child->pid = fork();
  if (child->pid < 0)
    exit(3);
  if (child->pid > 0)
    return;
  const int64_t duration_ns = duration_ms * INT64_C(1000000), end_ns = now_ns(clock) + duration_ns;
  clock_id = clock;
  duration = timespec_of(duration_ns);
  deadline = timespec_of(end_ns);
  const bool timed_out = way->wait(v);
  const int64_t left_ns = end_ns - now_ns(clock);
  if (!timed_out || left_ns > 0)
    fprintf(stderr, "%s %s with %lld ns left\n", child->name, timed_out ? "timed out" : "failed",
            (long long)left_ns);
  _exit(!timed_out || left_ns > 0);
}

/* Returns true once the child is sleeping or has exited. */
static bool is_blocked(pid_t pid) {
  char path[32], state = 'S';
  snprintf(path, sizeof path, "/proc/%d/stat", pid);
  FILE *file = fopen(path, "r");
  if (!file || fscanf(file, "%*d %*s %c", &state) != 1)
    exit(3);
  fclose(file);
  return state == 'S' || state == 'Z';
}

static bool is_selected(const struct way *way, const char *selection) {
  if (strcmp(selection, "restarted") == 0)
    return !way->is_timer && !way->ends_at_pause;
  return strcmp(selection, way->is_timer ? "calls" : "timers") != 0;
}

int main(int argc, char **argv) {
  int sockets[2];
  if (argc != 3 || socketpair(AF_UNIX, SOCK_STREAM, 0, sockets) != 0)
    return 64;
  duration_ms = (int)strtol(argv[1], NULL, 10);
  sigaddset(&alarm_signal, SIGALRM);
  sigprocmask(SIG_BLOCK, &alarm_signal, NULL);
  for (const struct way *way = ways; way < ways + sizeof ways / sizeof *ways; way++)
    for (int v = way->first; v <= way->last; v++)
      for (clockid_t clock = 0; clock <= CLOCK_TAI; clock++)
        if (way->clocks & 1 << clock && is_selected(way, argv[2]))
          start(way, v, clock);
  for (size_t i = 0; i < child_count; i++)
    while (!is_blocked(children[i].pid))
      sched_yield();
  puts("waiting");
  fflush(stdout);

  /* The socket closes when the last child exits. Its timeout runs on true time. */
  char byte;
  close(sockets[1]);
  setsockopt(sockets[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = GIVE_UP_S},
             sizeof(struct timeval));
  const bool all_ended = TEMP_FAILURE_RETRY(read(sockets[0], &byte, 1)) == 0;
  bool failed = false;
  for (size_t i = 0; i < child_count; i++) {
    int status = 0;
    if (!all_ended)
      kill(children[i].pid, SIGKILL);
    waitpid(children[i].pid, &status, 0);
    if (!WIFEXITED(status))
      fprintf(stderr, "%s did not exit by itself\n", children[i].name);
    failed =
        failed || !WIFEXITED(status) || (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != EXIT_UNSUPPORTED);
  }
  return failed;
}
