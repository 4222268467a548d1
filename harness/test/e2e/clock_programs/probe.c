/* probe.c: listens on $PORT, and waits for 100 ms again and again: one thread sleeps, and one has deadlines.
 * A line has the true and the monotonic time before and after a wait, and then the wall clock. The program
 * crashes if the file `crash` exists. */
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define WAIT_NS 100000000
#define SECOND_NS 1000000000

static double now(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / SECOND_NS;
}

static void report(const char *way, double began, double true_began) {
  printf("%s %f %f %f %f %f\n", way, true_began, now(CLOCK_MONOTONIC_RAW), began, now(CLOCK_MONOTONIC),
         now(CLOCK_REALTIME));
  fflush(stdout);
}

static void *await_deadlines(void *unused) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition;
  pthread_condattr_t attributes;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
  pthread_cond_init(&condition, &attributes);
  pthread_mutex_lock(&mutex);
  while (access("crash", F_OK) != 0) {
    const double true_began = now(CLOCK_MONOTONIC_RAW), began = now(CLOCK_MONOTONIC),
                 end = began + (double)WAIT_NS / SECOND_NS;
    const struct timespec deadline = {(time_t)end, (long)((end - (double)(time_t)end) * SECOND_NS)};
    while (pthread_cond_timedwait(&condition, &mutex, &deadline) == 0)
      continue;
    report("deadline", began, true_began);
  }
  abort();
  return unused;
}

int main(void) {
  const struct sockaddr_in address = {
      AF_INET, htons((uint16_t)strtol(getenv("PORT"), NULL, 10)), {htonl(INADDR_LOOPBACK)}};
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  pthread_t thread;
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
      bind(fd, (const struct sockaddr *)&address, sizeof address) != 0 || listen(fd, 1) != 0 ||
      pthread_create(&thread, NULL, await_deadlines, NULL) != 0)
    return 1;
  for (;;) {
    const double true_began = now(CLOCK_MONOTONIC_RAW), began = now(CLOCK_MONOTONIC);
    nanosleep(&(struct timespec){.tv_nsec = WAIT_NS}, NULL);
    report("sleep", began, true_began);
  }
}
