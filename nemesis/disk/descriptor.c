#include "nemesis/disk/descriptor.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>

#include "base/base.h"

/* A thread that has sent a request blocks as soon as it runs again. */
#define BLOCKS_WITHIN_NS NS_PER_S
#define POLL_NS 10000

struct expected_sync {
  pid_t thread;
  struct sync_scope scope;
};

struct disk_descriptor {
  struct volume_file *file;
  _Atomic bool has_direct_syncs;
  /* The file's mutex protects the remaining members. */
  uint64_t failures_reported;
  struct expected_sync *expected; /* One for each thread that is in a buffered synchronous write. */
  size_t count, capacity;
};

struct disk_descriptor *descriptor_open(struct volume_file *file) {
  struct disk_descriptor *descriptor = xcalloc(1, sizeof *descriptor);
  descriptor->file = file;
  descriptor->failures_reported = file->failures_reported;
  return descriptor;
}

void descriptor_close(struct disk_descriptor *descriptor) {
  free(descriptor->expected);
  free(descriptor);
}

int descriptor_take_error(struct disk_descriptor *descriptor) {
  struct volume_file *file = descriptor->file;
  pthread_mutex_lock(&file->mutex);
  assert(descriptor->failures_reported <= file->failures);
  const int number = descriptor->failures_reported < file->failures ? file->failure_errno : 0;
  descriptor->failures_reported = file->failures;
  file->failures_reported = descriptor->failures_reported;
  pthread_mutex_unlock(&file->mutex);
  return number;
}

/* ---- Synchronous writes ---- */

static struct expected_sync *find_expected(const struct disk_descriptor *descriptor, pid_t thread) {
  for (size_t i = 0; i < descriptor->count; i++)
    if (descriptor->expected[i].thread == thread)
      return &descriptor->expected[i];
  return NULL;
}

void descriptor_expect_sync(struct disk_descriptor *descriptor, pid_t thread, struct sync_scope write) {
  assert(write.range.from <= write.range.to);
  if (thread == 0)
    return;
  pthread_mutex_lock(&descriptor->file->mutex);
  struct expected_sync *expected = find_expected(descriptor, thread);
  if (!expected) {
    ARRAY_MAKE_ROOM(descriptor->expected, descriptor->count, descriptor->capacity);
    descriptor->expected[descriptor->count++] = (struct expected_sync){thread, write};
  } else if (expected->scope.range.to == write.range.from) {
    expected->scope.range.to = write.range.to;
  } else {
    expected->scope.range = WHOLE_FILE;
  }
  pthread_mutex_unlock(&descriptor->file->mutex);
}

void descriptor_note_direct_sync(struct disk_descriptor *descriptor) {
  descriptor->has_direct_syncs = true;
}

/* Returns the number of the system call in which a thread waits for its request, or -1 if it is unknown. A
 * worker of io_uring shows the call during which it was created, but no stack pointer. */
static long system_call_of(pid_t thread) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/syscall", (int)thread);
  for (const int64_t end_ns = time_monotonic_ns() + BLOCKS_WITHIN_NS; time_monotonic_ns() < end_ns;) {
    char call[24] = "", stack[24] = "";
    FILE *state = fopen(path, "re");
    if (!state)
      return -1;
    const int fields = fscanf(state, "%23s %*s %*s %*s %*s %*s %*s %23s", call, stack);
    fclose(state);
    if (fields == 2 && strcmp(stack, "0x0") != 0)
      return strtol(call, NULL, 10);
    if (strcmp(call, "running") != 0)
      return -1;
    nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
  }
  return -1;
}

/* io_submit() leaves a real sync to a kernel thread. */
static bool is_writing(pid_t thread) {
  const long call = system_call_of(thread);
  return call == SYS_write || call == SYS_writev || call == SYS_pwrite64 || call == SYS_pwritev ||
         call == SYS_pwritev2 || call == SYS_io_submit;
}

bool descriptor_scope_sync(struct disk_descriptor *descriptor, pid_t thread, struct sync_scope *scope) {
  struct volume_file *file = descriptor->file;
  pthread_mutex_lock(&file->mutex);
  struct expected_sync *expected = find_expected(descriptor, thread);
  if (expected && !file->may_skip_syncs)
    *scope = expected->scope;
  if (expected)
    *expected = descriptor->expected[--descriptor->count];
  pthread_mutex_unlock(&file->mutex);
  return expected || !descriptor->has_direct_syncs || !is_writing(thread);
}
