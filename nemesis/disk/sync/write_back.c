/* write_back.c: makes old changes durable without a sync, as the flusher threads of Linux do. */
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nemesis/disk/volume.h"

#define INTERVAL_MS 1000

void volume_commit_if_due(struct volume *volume) {
  /* A power loss must also wait for a commit that another thread has begun. */
  static pthread_mutex_t committing = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&committing);
  if (volume->orders.is_commit_due) {
    volume->orders.is_commit_due = false;
    if (volume->durable_names == NAMES_OF_JOURNAL)
      names_commit(&volume->names);
  }
  pthread_mutex_unlock(&committing);
}

void volume_write_back(struct volume *volume, int64_t age_ns) {
  const int64_t before_ns = time_monotonic_ns() - age_ns;
  struct inode_list files = inodes_select(&volume->inodes, file_may_be_dirty);
  for (size_t i = 0; i < files.count; i++)
    if (files.items[i]->file.dirtied_ns <= before_ns)
      file_write_back(&files.items[i]->file);
  inodes_release(&volume->inodes, &files);
  names_write_back(&volume->names, before_ns);
  volume_commit_if_due(volume);
}

/* The thread that executes commands does the writeback, so that none is in progress during a power loss. */
ssize_t volume_await_command(struct volume_mount *mount, int control, void *command, size_t size) {
  struct pollfd commands = {.fd = control, .events = POLLIN};
  do {
    if (time_monotonic_ns() < mount->write_back_ns || switch_loses_power(mount))
      continue;
    volume_write_back(mount->volume, DIRTY_EXPIRE_NS);
    mount->write_back_ns = time_monotonic_ns() + INTERVAL_MS * NS_PER_MS;
  } while (TEMP_FAILURE_RETRY(poll(&commands, 1, INTERVAL_MS)) == 0);
  return recv(control, command, size, 0);
}
