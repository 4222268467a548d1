/* daemon.c: a disk's process. Several threads serve FUSE requests, and one serves the owner's commands.
 *
 * A slow fsync occupies a thread. The tested programs sync from three or four threads, so eight are enough to
 * keep serving reads. A write to a file that is being synced has to wait, because the kernel serializes the
 * two for FUSE. */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nemesis/disk/control.h"
#include "nemesis/disk/volume.h"

struct daemon {
  struct volume volume;
  struct volume_mount mount;
};

/* -- Handling commands ----------------------------------------------------------------------------------- */

static void count(struct daemon *daemon, struct disk_counters *counters) {
  volume_mount_count(&daemon->mount, counters);
  counters->bytes_lost = daemon->volume.bytes_lost;
  counters->names_lost = daemon->volume.names_lost;
  counters->writes_torn = daemon->volume.writes_torn;
  counters->syncs_torn = daemon->volume.syncs_torn;
  struct inode_list files = inodes_select(&daemon->volume.inodes, file_may_be_dirty);
  for (size_t i = 0; i < files.count; i++)
    counters->bytes_dirty += file_dirty_bytes(&files.items[i]->file);
  inodes_release(&daemon->volume.inodes, &files);
}

static bool is_any(const struct volume_file *) {
  return true;
}

/* An invalidation waits, uninterruptibly, until all reads of the file are answered. The table must not be
 * locked meanwhile, because the threads that would answer may all be waiting for it. The kernel ignores the
 * id of a file that it has forgotten. */
static void drop_pages(struct daemon *daemon) {
  struct inode_list files = inodes_select(&daemon->volume.inodes, is_any);
  for (size_t i = 0; i < files.count; i++)
    fuse_lowlevel_notify_inval_inode(daemon->mount.session, (fuse_ino_t)(uintptr_t)files.items[i], 0, 0);
  inodes_release(&daemon->volume.inodes, &files);
}

static bool is_final(enum disk_command command) {
  return command == COMMAND_LOSE || command == COMMAND_SETTLE;
}

static struct disk_answer answer_to(struct daemon *daemon, const struct disk_question *question) {
  struct volume *volume = &daemon->volume;
  struct disk_answer answer = {0};
  switch (question->command) {
  case COMMAND_SET:
    switch_set(&daemon->mount, &question->fault);
    /* Drop the page cache, or cached reads would bypass the fault. */
    if (question->fault.read_error > 0)
      drop_pages(daemon);
    break;
  case COMMAND_LOSE:
    answer.done.number = -volume_lose(volume, &question->loss);
    snprintf(answer.done.what, sizeof answer.done.what, "discard unsynced data");
    break;
  case COMMAND_SETTLE:
    names_commit(&volume->names);
    break;
  case COMMAND_WRITE_BACK:
    volume_write_back(volume, question->age_ns);
    break;
  case COMMAND_COUNT:
  case COMMAND_NONE:
    break;
  }
  if (is_final(question->command) && answer.done.number == 0) {
    answer.done.number = -reservations_save(volume);
    snprintf(answer.done.what, sizeof answer.done.what, "save the preallocated ranges");
  }
  count(daemon, &answer.counters);
  calls_copy(&daemon->mount.calls, &answer.places);
  return answer;
}

void daemon_run(int control, const char *data, const char *hidden, enum disk_names names,
                struct node_places *places) {
  struct daemon *daemon = xcalloc(1, sizeof *daemon);
  struct disk_answer answer = {0};
  struct disk_question question;
  const struct fuse_lowlevel_ops requests = local_disk_requests();
  daemon->volume.durable_names = names;
  daemon->volume.places = places;
  const bool lacking =
      volume_open(&daemon->volume, data, hidden, &answer.done) ||
      volume_mount_open(&daemon->mount, &daemon->volume, data, false, &requests, DISK_THREADS, &answer.done);
  ssize_t sent = send(control, &answer, sizeof answer, MSG_NOSIGNAL);
  while (!lacking && sent == sizeof answer &&
         volume_await_command(&daemon->mount, control, &question, sizeof question) == sizeof question) {
    answer = answer_to(daemon, &question);
    const bool is_last = is_final(question.command);
    if (is_last)
      volume_mount_close(&daemon->mount);
    sent = send(control, &answer, sizeof answer, MSG_NOSIGNAL);
    if (is_last)
      break;
  }
  /* The volume is still mounted if the owner exited without a final command. */
  volume_mount_close(&daemon->mount);
  _exit(0);
}
