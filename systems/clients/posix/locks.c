#include "systems/clients/posix/locks.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/operations/mounts.h"

#define HELD_MAX 10 /* The name of a file ends in a digit. */
#define POLL_US 200

/* The first attempt lacks O_CREAT, with which the kernel serializes all opens in a directory. */
int open_or_create(int directory, const char *name, int flags) {
  const int file = openat(directory, name, flags | O_NOFOLLOW);
  return file >= 0 || errno != ENOENT ? file : openat(directory, name, flags | O_NOFOLLOW | O_CREAT, 0600);
}

/* ---- The workload lock ---- */

/* Closing any descriptor of a file drops a fcntl lock, so a process has at most one. 0 stands for none. */
static int held[HELD_MAX];
static char held_set[NAME_MAX];

static int *descriptor_of(const char *name) {
  return &held[(unsigned char)name[strlen(name) - 1] % HELD_MAX];
}

static void drop(int *file) {
  if (*file > 0)
    close(*file);
  *file = 0;
}

static void drop_all(void) {
  for (size_t i = 0; i < HELD_MAX; i++)
    drop(&held[i]);
}

/* The history continues with a new process, which holds no lock. */
static struct response give_up(const char *step) {
  const struct response response = step_unknown(step);
  drop_all();
  return response;
}

bool lock_try(int file, const char *name) {
  return (mount_uses_flock(text_of(name)) ? flock(file, LOCK_EX | LOCK_NB)
                                          : fcntl(file, F_SETLK, &(struct flock){.l_type = F_WRLCK})) == 0;
}

struct response lock_acquire(const char *set, int directory, const char *name) {
  int *file = descriptor_of(name);
  if (strcmp(set, held_set) != 0)
    drop_all();
  snprintf(held_set, sizeof held_set, "%s", set);
  drop(file);
  *file = open_or_create(directory, name, O_RDWR);
  if (*file < 0)
    return step_failure("open: ");
  if (lock_try(*file, name))
    return ok("null");
  if (errno != EAGAIN && errno != EACCES)
    return give_up("lock: ");
  drop(file);
  return (struct response){"fail", "\"held\""};
}

/* The unlock is explicit, because FUSE passes on that of close() only later. */
struct response lock_release(const char *name) {
  int *file = descriptor_of(name);
  errno = EBADF;
  if (*file <= 0 ||
      (mount_uses_flock(text_of(name)) ? flock(*file, LOCK_UN)
                                       : fcntl(*file, F_SETLK, &(struct flock){.l_type = F_UNLCK})) != 0)
    return give_up("unlock: ");
  drop(file);
  return ok("null");
}

/* ---- Waiting. A call that gives up in time is a certain failure, which hides less than an unknown outcome.
 * ---- */

static int64_t wait_limit_ns(void) {
  return (int64_t)(strtod(getenv("TIMEOUT") ?: "2", NULL) * NS_PER_S / 2);
}

static void interrupt(int number) {
  (void)number;
}

bool lock_wait(int file, bool is_exclusive) {
  const int64_t wait_ns = wait_limit_ns();
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = interrupt}, NULL);
  setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {wait_ns / NS_PER_S, wait_ns % NS_PER_S / 1000}},
            NULL);
  const int result = fcntl(file, F_SETLKW, &(struct flock){.l_type = is_exclusive ? F_WRLCK : F_RDLCK}),
            cause = errno;
  setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
  errno = cause == EINTR ? ETIMEDOUT : cause;
  return result == 0;
}

/* The lock is the name of an abstract socket, which vanishes with its process. */
int lock_wait_locally(const char *set, const char *name) {
  const int64_t deadline_ns = time_monotonic_ns() + wait_limit_ns();
  struct sockaddr_un address = {AF_UNIX};
  snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "assay/%.60s/%.30s", set, name);
  const int lock = socket(AF_UNIX, SOCK_STREAM, 0);
  while (lock >= 0 && bind(lock, (struct sockaddr *)&address, sizeof address) != 0) {
    const int cause = errno;
    if (cause != EADDRINUSE || time_monotonic_ns() > deadline_ns) {
      close(lock);
      errno = cause == EADDRINUSE ? ETIMEDOUT : cause;
      return -1;
    }
    usleep(POLL_US);
  }
  return lock;
}
