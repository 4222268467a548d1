/* readers.c: answers the system calls that read a clock, and records in the page what kind of process has
 * read it. It follows the rules of shim_reader.c, but must look at the process from outside. */
#include <assert.h>
#include <dirent.h>
#include <unistd.h>

#include "base/process/sockets.h"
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

static unsigned flags_of(const struct socket_entry *socket) {
  if (socket->kind != SOCKET_UNIX && socket->port == skew_page->port)
    return READERS_ALL;
  return socket->kind == SOCKET_LISTENER || socket->has_name ? READER_LISTENS : 0;
}

unsigned readers_classify(pid_t tid) {
  /* The node waits for the tracer, so the cheapest query, which finds most servers, comes first. */
  static const unsigned queries[] = {SOCKET_LISTENER, SOCKET_CONNECTION | SOCKET_UDP | SOCKET_UNIX};
  struct hash_table held = {0};
  find_sockets(tid, &held);
  assert(held.count == 0 || held.slots);
  unsigned found = held.count > 0 ? READER_HAS_SOCKET : 0;
  for (size_t i = 0; i < ARRAY_SIZE(queries) && found != 0 && found != READERS_ALL; i++) {
    const struct sockets sockets = sockets_near_process(tid, queries[i]);
    for (size_t k = 0; k < sockets.count; k++)
      if (hash_table_find(&held, sizeof(uint64_t), sockets.items[k].inode))
        found |= flags_of(&sockets.items[k]);
    free(sockets.items);
  }
  hash_table_free(&held, sizeof(uint64_t));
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
  if (call->number != SYS_clock_gettime || clock_is_skewed((clockid_t)call->arguments[0])) {
    skew_page->seen = skew_page->sequence + 1;
    readers_note(thread);
  }
  call->result = write_time(thread, call);
  call->number = NO_CALL;
  call_set(thread, call);
}
