#include "base/time.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define BEAT_NS (100 * NS_PER_MS)

/* ThreadSanitizer cannot check the child of a process with threads, and the nemesis forks each disk. */
#ifdef __SANITIZE_THREAD__
#define MAY_WATCH false
#else
#define MAY_WATCH true
#endif

static int64_t read_clock(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

int64_t time_monotonic_ns(void) {
  return read_clock(CLOCK_MONOTONIC);
}

int64_t time_wall_ns(void) {
  return read_clock(CLOCK_REALTIME);
}

int64_t time_processor_ns(void) {
  return read_clock(CLOCK_PROCESS_CPUTIME_ID);
}

/* ---- Stalls ---- */

/* The running time may not pass `limit_ns` before the next beat, so it is right even if another thread
 * wakes first after a stall. Only the beating thread changes these, and it stores the limit last. */
static _Atomic int64_t stalled_ns, limit_ns = INT64_MAX;
static _Atomic pid_t watched_process;

static int64_t running_at(int64_t *now_ns) {
  const int64_t at_most_ns = limit_ns;
  const int64_t lost_ns = stalled_ns;
  *now_ns = time_monotonic_ns();
  return *now_ns - lost_ns > at_most_ns && watched_process == getpid() ? at_most_ns : *now_ns - lost_ns;
}

int64_t time_running_ns(void) {
  return running_at(&(int64_t){0});
}

int64_t time_stalled_ns(void) {
  int64_t now_ns;
  const int64_t running_ns = running_at(&now_ns);
  return now_ns - running_ns;
}

[[noreturn]] static void *beat(void *) {
  for (;;) {
    const int64_t now_ns = time_monotonic_ns(), running_ns = MIN(now_ns - stalled_ns, limit_ns);
    stalled_ns = now_ns - running_ns;
    limit_ns = running_ns + TIME_STALL_NS;
    nanosleep(&(struct timespec){.tv_nsec = BEAT_NS}, nullptr);
  }
}

void time_watch_stalls(void) {
  if (watched_process == getpid() || !MAY_WATCH)
    return;
  limit_ns = time_running_ns() + TIME_STALL_NS;
  sigset_t all, usual; /* Signals must still interrupt the calls of the other threads. */
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &usual);
  pthread_t thread;
  if (pthread_create(&thread, nullptr, beat, nullptr) == 0) {
    pthread_detach(thread);
    watched_process = getpid();
  }
  pthread_sigmask(SIG_SETMASK, &usual, nullptr);
}

int time_poll_until(struct pollfd *descriptors, unsigned count, int64_t deadline_ns) {
  for (;;) {
    const int64_t left_ns = MAX(deadline_ns - time_running_ns(), 0);
    const int ready = poll(descriptors, count, (int)MIN((left_ns + NS_PER_MS - 1) / NS_PER_MS, INT_MAX));
    if (ready > 0 || (ready == 0 && left_ns == 0) || (ready < 0 && errno != EINTR))
      return ready;
  }
}
