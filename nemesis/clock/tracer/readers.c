/* readers.c: answers the system calls that read a clock, and records in the page what kind of process has
 * read it. It follows the rules of shim_reader.c, but must look at the process from outside. */
#include <assert.h>
#include <dirent.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "nemesis/clock/tracer/tracer.h"
#include "nemesis/clock/tracer/vdso.h"

#define DESCRIPTORS_SEARCHED 1024

/* Adds the inode of each socket to a set. Links are not followed, because a hung disk would block that. */
static void find_sockets(pid_t tid, struct hash_table *sockets) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/fd", (int)tid);
  DIR *descriptors = opendir(path);
  if (!descriptors)
    return;
  const struct dirent *entry;
  for (int i = 0; i < DESCRIPTORS_SEARCHED && (entry = readdir(descriptors)); i++) {
    char target[32] = {0};
    unsigned long inode;
    if (readlinkat(dirfd(descriptors), entry->d_name, target, sizeof target - 1) > 0 &&
        sscanf(target, "socket:[%lu]", &inode) == 1)
      hash_table_add(sockets, sizeof(uint64_t), inode);
  }
  closedir(descriptors);
}

/* Returns the flags that a line of /proc/net/TABLE gives to the socket whose inode it stores. */
static unsigned classify_line(const char *line, unsigned long *inode) {
  unsigned port, state;
  char name;
  if (sscanf(line, "%*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %x %*s %*s %*s %*s %*s %lu", &port, &state, inode) ==
      3) {
    if ((int)port == skew_page->port)
      return READERS_ALL;
    return state == TCP_LISTEN ? READER_LISTENS : 0;
  }
  /* A Unix socket has a name if it listens or was accepted. */
  return sscanf(line, "%*x: %*x %*x %*x %*x %*x %lu %c", inode, &name) == 2 ? READER_LISTENS : 0;
}

unsigned readers_classify(pid_t tid) {
  static const char *const tables[] = {"tcp", "tcp6", "udp", "udp6", "unix"};
  struct hash_table sockets = {0};
  find_sockets(tid, &sockets);
  assert(sockets.count == 0 || sockets.slots);
  unsigned found = sockets.count > 0 ? READER_HAS_SOCKET : 0;
  for (size_t i = 0; i < ARRAY_SIZE(tables) && found != 0 && found != READERS_ALL; i++) {
    char line[512];
    snprintf(line, sizeof line, "/proc/%d/net/%s", (int)tid, tables[i]);
    FILE *file = fopen(line, "re");
    while (file && found != READERS_ALL && fgets(line, sizeof line, file)) {
      unsigned long inode = 0;
      const unsigned flags = classify_line(line, &inode);
      if (hash_table_find(&sockets, sizeof(uint64_t), inode))
        found |= flags;
    }
    if (file)
      fclose(file);
  }
  hash_table_free(&sockets, sizeof(uint64_t));
  return found;
}

void readers_note(struct thread *thread) {
  struct thread *leader = thread_find(thread->process);
  if (skew_page->readers == READERS_ALL || skew_page->sequence == 0 || !leader ||
      time_monotonic_ns() < leader->report_ns)
    return;
  const unsigned found = readers_classify(thread->tid);
  leader->report_ns = found == READERS_ALL ? 0 : time_monotonic_ns() + VDSO_REPORT_INTERVAL_NS / 2;
  atomic_fetch_or(&skew_page->readers, found);
}

/* Returns the result of the call. */
static long write_time(const struct thread *thread, const struct call *call) {
  const long first = call->arguments[0], second = call->arguments[1];
  if (call->number == SYS_clock_gettime) {
    const struct timespec now = skew_timespec(skew_own_ns((clockid_t)first));
    return second != 0 && tracee_write(thread, second, &now, sizeof now) ? 0 : -EFAULT;
  }
  const struct timespec now = skew_timespec(skew_own_ns(CLOCK_REALTIME));
  const struct timeval day = {now.tv_sec, now.tv_nsec / 1000};
  if (call->number == SYS_time)
    return first == 0 || tracee_write(thread, first, &now.tv_sec, sizeof now.tv_sec) ? now.tv_sec : -EFAULT;
  if (second != 0 && !tracee_write(thread, second, &(struct timezone){0}, sizeof(struct timezone)))
    return -EFAULT;
  return first == 0 || tracee_write(thread, first, &day, sizeof day) ? 0 : -EFAULT;
}

void readers_answer(struct thread *thread, struct call *call) {
  /* The kernel answers for the replacement vDSO, and if the tracer cannot reach the memory. */
  struct timespec before = {0};
  const long to = call->arguments[call->number == SYS_clock_gettime];
  if (to != 0 && !tracee_read(thread, to, &before, call->number == SYS_time ? sizeof(time_t) : sizeof before))
    return;
  if (call->number == SYS_clock_gettime && before.tv_nsec == VDSO_WANTS_TRUE_TIME)
    return;
  skew_page->seen = skew_page->sequence + 1;
  readers_note(thread);
  call->result = write_time(thread, call);
  call->number = -1; /* The kernel skips the call. */
  call_set(thread, call);
}
