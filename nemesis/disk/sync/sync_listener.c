/* sync_listener.c: the process that executes a node's sync(2) and syncfs(2) on the node's disk.
 *
 *   node ── sync() ──▶ seccomp ──▶ listener ── DISK_SYNC_ALL ──▶ FUSE ──▶ disk process
 *
 * The listener uses the mount like any other program. It is not a thread of the disk's process, because a
 * process that waits for its own mount cannot be killed. Each start of the node adds a filter. One thread
 * receives the calls of each filter, and one thread executes each call. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/containers/hash_table.h"
#include "nemesis/disk/control.h"
#include "nemesis/disk/sync/sync_filter.h"

/* The number of failed syncs that syncfs() has reported on one descriptor of one process. */
struct reported_failures {
  uint64_t key;
  int count;
};

struct sync_listener {
  int root; /* The root directory of the mount. */
  dev_t device;
  pthread_mutex_t mutex;      /* Protects `reported`, and changes of `reported_to_any`. */
  struct hash_table reported; /* Its elements are struct reported_failures. */
  _Atomic int reported_to_any;
};

/* The argument of a thread, which owns it and its descriptor. */
struct sync_job {
  struct sync_listener *listener;
  int filter;
  struct seccomp_notif call;
};

/* ---- Syncing the disk ---- */

/* Sends the dirty pages of shared mappings to the disk. Returns 0 or the errno of a failed write. On FUSE,
 * syncfs() starts these writes but may not wait for them, whereas close() waits for those of its file. */
static int flush_mappings(const struct sync_listener *listener) {
  int number = syncfs(listener->root) == 0 ? 0 : errno;
  struct mappable_files files = {0};
  /* The list fails only if the disk is gone, which DISK_SYNC_ALL then shows. */
  while (ioctl(listener->root, DISK_LIST_MAPPABLE, &files) == 0 && files.size > 0) {
    for (const char *path = files.paths; path < files.paths + files.size; path += strlen(path) + 1) {
      const int fd = openat(listener->root, path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
      if (fd < 0 && (errno == EMFILE || errno == ENFILE))
        fuse_helper_give_up("open a file");
      if (fd >= 0 && close(fd) != 0)
        number = errno;
    }
  }
  /* Collect the errors of the completed writes, or the next call would report them again. */
  return syncfs(listener->root) == 0 ? number : errno;
}

/* ---- The descriptor of a syncfs() ---- */

/* Returns false if the descriptor is invalid or belongs to another file system. Sends no request to that file
 * system, which may be stalled. */
static bool is_on_disk(const struct sync_job *job) {
  char path[64];
  struct stat link;
  struct statx file;
  snprintf(path, sizeof path, "/proc/%u/fd/%d", job->call.pid, (int)job->call.data.args[0]);
  if (lstat(path, &link) != 0 || statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, 0, &file) != 0)
    return errno != ENOENT; /* If in doubt, sync: an early writeback is always allowed. */
  const bool path_only = (link.st_mode & (S_IRUSR | S_IWUSR)) == 0;
  return !path_only && makedev(file.stx_dev_major, file.stx_dev_minor) == job->listener->device;
}

static uint32_t process_of(uint32_t thread) {
  char path[64], line[128];
  uint32_t process = thread;
  snprintf(path, sizeof path, "/proc/%u/status", thread);
  FILE *status = fopen(path, "re");
  if (!status)
    return thread;
  while (fgets(line, sizeof line, status) && sscanf(line, "Tgid: %u", &process) != 1)
    continue;
  fclose(status);
  return process;
}

/* Returns true if the call must report one of the disk's `failures`. As on Linux, each descriptor reports a
 * failure once, even that of another call, which may have lost this caller's data. A descriptor that is used
 * for the first time skips the failures that had been reported before the call. */
static bool report_failure(const struct sync_job *job, int reported_before, int failures) {
  struct sync_listener *listener = job->listener;
  const uint64_t key = (uint64_t)process_of(job->call.pid) << 32 | (uint32_t)job->call.data.args[0];
  pthread_mutex_lock(&listener->mutex);
  struct reported_failures *reported = hash_table_find(&listener->reported, sizeof *reported, key);
  if (!reported) {
    reported = hash_table_add(&listener->reported, sizeof *reported, key);
    reported->count = reported_before;
  }
  const bool fails = failures > reported->count || failures > reported_before;
  if (failures > reported->count)
    reported->count = failures;
  if (failures > listener->reported_to_any)
    listener->reported_to_any = failures;
  pthread_mutex_unlock(&listener->mutex);
  return fails;
}

/* ---- Threads ---- */

/* Returns false if the power is off. The caller has then been killed, and must not see its sync() return. */
static bool execute(const struct sync_job *job, struct seccomp_notif_resp *response) {
  const bool is_syncfs = sync_filter_is_syncfs(&job->call.data);
  if (is_syncfs && !is_on_disk(job)) {
    response->flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    return true;
  }
  const int reported_before = job->listener->reported_to_any;
  const int write_error = flush_mappings(job->listener);
  const int failures = ioctl(job->listener->root, DISK_SYNC_ALL);
  if (failures < 0 && errno != ESHUTDOWN && errno != ENOTCONN && errno != ECONNABORTED)
    fuse_helper_give_up("sync the disk");
  if (failures >= 0 && is_syncfs)
    response->error = report_failure(job, reported_before, failures) ? -EIO : -write_error;
  return failures >= 0;
}

static void start_job(void *(*run)(void *job), struct sync_job job) {
  pthread_t thread;
  struct sync_job *copy = xmalloc(sizeof *copy);
  *copy = job;
  errno = pthread_create(&thread, NULL, run, copy);
  if (errno != 0)
    fuse_helper_give_up("start a thread");
  pthread_detach(thread);
}

static void *end_job(struct sync_job *job) {
  close(job->filter);
  free(job);
  return NULL;
}

static void *serve_call(void *argument) {
  struct sync_job *job = argument;
  struct seccomp_notif_resp response = {.id = job->call.id};
  /* ENOENT means that the caller no longer waits. */
  if (execute(job, &response) && ioctl(job->filter, SECCOMP_IOCTL_NOTIF_SEND, &response) != 0 &&
      errno != ENOENT)
    fuse_helper_give_up("respond to a sync");
  return end_job(job);
}

static bool has_processes(int filter) {
  struct pollfd state = {.fd = filter};
  return poll(&state, 1, 0) <= 0 || !(state.revents & POLLHUP);
}

/* A signal can interrupt a call until it is received, so this thread does nothing slow. An interrupted call
 * appears as ENOENT, which poll() would not show. It is executed as a sync(), because the caller of sync()
 * cannot see EINTR. On older kernels, the thread stays blocked after the node has exited. */
static void *serve_filter(void *argument) {
  struct sync_job *job = argument;
  for (;;) {
    struct sync_job next = {.listener = job->listener};
    if (TEMP_FAILURE_RETRY(ioctl(job->filter, SECCOMP_IOCTL_NOTIF_RECV, &next.call)) != 0 && errno != ENOENT)
      fuse_helper_give_up("receive a sync");
    if (!has_processes(job->filter))
      return end_job(job);
    next.filter = dup(job->filter);
    if (next.filter < 0)
      fuse_helper_give_up("duplicate a descriptor");
    start_job(serve_call, next);
  }
}

void sync_listener_run(int control, const char *data) {
  struct sync_listener listener = {.mutex = PTHREAD_MUTEX_INITIALIZER};
  struct fuse_helper_answer answer = {.what = "open the data directory"};
  struct stat info = {0};
  listener.root = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (listener.root < 0 || fstat(listener.root, &info) != 0)
    answer.number = errno;
  listener.device = info.st_dev;
  if (send(control, &answer, sizeof answer, MSG_NOSIGNAL) != sizeof answer || answer.number != 0)
    _exit(1);
  for (int filter; (filter = sync_filter_receive(control)) >= 0;)
    start_job(serve_filter, (struct sync_job){.listener = &listener, .filter = filter});
  _exit(0);
}
