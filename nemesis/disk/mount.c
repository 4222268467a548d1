/* mount.c: opens a volume's tree, mounts it, and runs the threads that serve its FUSE requests. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "nemesis/disk/volume.h"

static bool failed(struct fuse_helper_answer *answer, const char *what) {
  answer->number = errno;
  snprintf(answer->what, sizeof answer->what, "%s", what);
  return true;
}

static void raise_descriptor_limit(void) {
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
}

static bool open_root(struct volume *volume, const char *data, const char *hidden,
                      struct fuse_helper_answer *answer) {
  umask(0);
  raise_descriptor_limit();
  if (directory_make_private(data, NULL) != 0 || directory_remove(hidden, NULL) != 0 ||
      directory_make_private(hidden, NULL) != 0)
    return failed(answer, "create its directories");
  errno = -inodes_init(&volume->inodes, &volume->orders, data, hidden);
  if (errno != 0)
    return failed(answer, "open its directories");
  names_init(&volume->names, &volume->orders, &volume->inodes);
  return false;
}

bool volume_open(struct volume *volume, const char *data, const char *hidden,
                 struct fuse_helper_answer *answer) {
  struct bytes saved = {0};
  errno = -reservations_read(hidden, &saved); /* open_root() empties the hidden directory. */
  const bool lacking =
      errno != 0 ? failed(answer, "read the preallocated ranges") : open_root(volume, data, hidden, answer);
  if (!lacking)
    reservations_restore(volume, &saved);
  bytes_free(&saved);
  return lacking;
}

/* Reads the next request. While the mount hangs, requests are left in the kernel's queue, where a process
 * that waits for one can still be killed. */
static int receive(struct volume_mount *mount, struct fuse_buf *request) {
  if (!mount->is_shared)
    return fuse_session_receive_buf(mount->session, request);
  struct pollfd ready = {.fd = fuse_session_fd(mount->session), .events = POLLIN};
  pthread_mutex_lock(&mount->next);
  poll(&ready, 1, -1);
  switch_wait_while_hung(mount);
  const int got = fuse_session_receive_buf(mount->session, request);
  pthread_mutex_unlock(&mount->next);
  return got;
}

static void *serve(void *argument) {
  struct volume_mount *mount = argument;
  struct fuse_buf request = {0};
  while (!fuse_session_exited(mount->session)) {
    const int got = receive(mount, &request);
    if (got > 0) {
      fuse_session_process_buf(mount->session, &request);
      request_finish(mount->volume);
    } else if (got != -EINTR && got != -EAGAIN) {
      break; /* The file system was unmounted. */
    }
  }
  free(request.mem);
  return NULL;
}

/* Wraps mount(), which is shadowed in functions that have a parameter named `mount`. */
static int mount_fuse(const char *place, const char *options) {
  return mount("assay-disk", place, "fuse", MS_NOSUID | MS_NODEV, options);
}

bool volume_mount_open(struct volume_mount *mount, struct volume *volume, const char *place, bool is_shared,
                       const struct fuse_lowlevel_ops *requests, size_t threads,
                       struct fuse_helper_answer *answer) {
  char *arguments[] = {"assay-disk", NULL}, options[128];
  struct fuse_args args = FUSE_ARGS_INIT(1, arguments);
  *mount = (struct volume_mount){
      .volume = volume, .is_shared = is_shared, .kept_ns = is_shared ? 0 : KEPT_FOR_EVER};
  pthread_mutex_init(&mount->next, NULL);
  switch_init(&mount->faults);
  calls_init(&mount->calls);
  mount->session = fuse_session_new(&args, requests, sizeof *requests, mount);
  const int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC | (is_shared ? O_NONBLOCK : 0));
  if (!mount->session || fd < 0)
    return failed(answer, "open /dev/fuse");
  snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=%u,group_id=%u", fd, (unsigned)S_IFDIR,
           getuid(), getgid());
  if (mount_fuse(place, options) != 0)
    return failed(answer, "mount its FUSE file system");
  mount->place = place;
  errno = -fuse_session_custom_io(mount->session, &device_io, fd);
  if (errno != 0)
    return failed(answer, "serve its FUSE file system");
  for (size_t i = 0; i < threads; i++) {
    pthread_t thread;
    errno = pthread_create(&thread, NULL, serve, mount);
    if (errno != 0)
      return failed(answer, "start a thread");
  }
  return false;
}

void volume_mount_close(struct volume_mount *mount) {
  if (mount->place)
    umount2(mount->place, MNT_DETACH);
  mount->place = NULL;
}

void volume_mount_count(const struct volume_mount *mount, struct disk_counters *counters) {
  const struct disk_tally *tally = &mount->tally;
  *counters = (struct disk_counters){.bytes_written = tally->bytes_written,
                                     .bytes_synced = tally->bytes_synced,
                                     .syncs = tally->syncs,
                                     .syncs_delayed = tally->syncs_delayed,
                                     .read_errors = tally->read_errors,
                                     .write_errors = tally->write_errors,
                                     .sync_errors = tally->sync_errors,
                                     .no_space = tally->no_space,
                                     .once = tally->once,
                                     .reads_delayed = tally->reads_delayed,
                                     .held = tally->held,
                                     .kept = tally->kept};
}
