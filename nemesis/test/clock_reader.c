/* clock_reader.c: a program that prints its clocks and is unaware of the shim. Its commands are:
 *
 *   read           prints the clocks of `clocks[]` on one line, in nanoseconds
 *   spin MS CLOCK  reads the clock of that number for that long, then prints how often it went backwards
 *   interrupt      lets a signal end a sleep of an hour, and prints the seconds left, or -1
 *   timer          arms a timer for an hour, and prints the seconds left
 *   listen         listens on a port of the loopback interface, and prints it
 *   hide           makes the process undumpable, and prints 1 after a success
 *
 * It takes the true time from CLOCK_MONOTONIC_RAW, which no clock fault changes. */
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS INT64_C(1000000000)

static int64_t ns(struct timespec time) {
  return (int64_t)time.tv_sec * SECOND_NS + time.tv_nsec;
}

static int64_t now_ns(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return ns(now);
}

static void read_clocks(void) {
  struct timeval day;
  struct timespec utc;
  gettimeofday(&day, NULL);
  timespec_get(&utc, TIME_UTC);
  printf("%lld %lld %lld %lld %lld %lld %lld %lld\n", (long long)now_ns(CLOCK_REALTIME),
         (long long)day.tv_sec * SECOND_NS + day.tv_usec * 1000, (long long)ns(utc),
         (long long)now_ns(CLOCK_REALTIME_COARSE), (long long)time(NULL) * SECOND_NS,
         (long long)now_ns(CLOCK_MONOTONIC), (long long)now_ns(CLOCK_BOOTTIME),
         (long long)now_ns(CLOCK_MONOTONIC_COARSE));
}

static long count_steps_back(int64_t duration_ns, clockid_t clock) {
  long back = 0;
  const int64_t end_ns = now_ns(CLOCK_MONOTONIC_RAW) + duration_ns;
  for (int64_t last = now_ns(clock); now_ns(CLOCK_MONOTONIC_RAW) < end_ns;) {
    const int64_t now = now_ns(clock);
    back += now < last;
    last = now;
  }
  return back;
}

static void ignore(int number) {
  (void)number;
}

static long interrupt_sleep(void) {
  struct timespec left = {0};
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore, .sa_flags = SA_RESTART}, NULL);
  ualarm(1000, 1000);
  const int status = nanosleep(&(struct timespec){.tv_sec = 3600}, &left), cause = errno;
  ualarm(0, 0);
  return status != 0 && cause == EINTR ? left.tv_sec : -1;
}

static int listen_anywhere(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t size = sizeof address;
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0 || bind(fd, (struct sockaddr *)&address, size) != 0 || listen(fd, 1) != 0 ||
      getsockname(fd, (struct sockaddr *)&address, &size) != 0)
    return -1;
  return ntohs(address.sin_port);
}

int main(void) {
  char line[64];
  long long duration_ms;
  clockid_t clock;
  setvbuf(stdout, NULL, _IOLBF, 0);
  while (fgets(line, sizeof line, stdin))
    if (strcmp(line, "read\n") == 0)
      read_clocks();
    else if (sscanf(line, "spin %lld %d", &duration_ms, &clock) == 2)
      printf("%ld\n", count_steps_back(duration_ms * 1000000, clock));
    else if (strcmp(line, "interrupt\n") == 0)
      printf("%ld\n", interrupt_sleep());
    else if (strcmp(line, "timer\n") == 0)
      printf("%u\n", alarm(3600) == 0 ? alarm(0) : 0);
    else if (strcmp(line, "listen\n") == 0)
      printf("%d\n", listen_anywhere());
    else if (strcmp(line, "hide\n") == 0)
      printf("%d\n", prctl(PR_SET_DUMPABLE, 0) == 0);
    else
      return 64;
  return 0;
}
