/* disk.c: the owner's side of a disk. It sends commands to the disk's process, and restarts that process
 * after every power loss.
 *
 * The process holds the undo records of unsynced changes, so it plays the role of the machine's volatile
 * memory. */
#include "nemesis/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <unistd.h>

#include "nemesis/disk/control.h"
#include "nemesis/disk/rot.h"

struct disk {
  char *data, *hidden;
  enum disk_names names;
  struct node_places *places;
  struct fuse_helper helper;
  struct fuse_helper listener; /* Serves sync(2) and syncfs(2). It is started on demand. */
  struct disk_counters past;   /* Counters of the disk's earlier processes. */
  int64_t sync_delay_ns;       /* Kept here because it survives a power loss. */
};

int disk_supported(struct error *error) {
  const int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC);
  if (fd >= 0) {
    close(fd);
    return 0;
  }
  const char *fix = "run as root, or allow the device in this container";
  if (errno == ENOENT)
    fix = "modprobe fuse, or start the container with --device /dev/fuse";
  else if (errno == EACCES)
    fix = "chmod 0666 /dev/fuse, as udev does, or run as root";
  return error_set_errno(error, ERR_UNSUPPORTED, "cannot open /dev/fuse (%s)", fix);
}

/* ---- The process ---- */

static void stop_process(struct disk *disk) {
  fuse_helper_stop(&disk->helper);
  fuse_helper_stop(&disk->listener); /* It may have been waiting for the disk's process. */
  umount2(disk->data, MNT_DETACH);
}

static void run(int control, const void *context) {
  const struct disk *disk = context;
  daemon_run(control, disk->data, disk->hidden, disk->names, disk->places);
}

static int send_command(struct disk *disk, const struct disk_question *question, struct disk_answer *answer,
                        struct error *error) {
  return fuse_helper_call(&disk->helper, question, sizeof *question, answer, sizeof *answer, error);
}

static int start_process(struct disk *disk, struct error *error) {
  struct disk_answer answer;
  const int status = fuse_helper_start(&disk->helper, run, disk, &answer, sizeof answer, error);
  if (status != 0)
    stop_process(disk);
  return status;
}

static void run_listener(int control, const void *data) {
  sync_listener_run(control, data);
}

/* Ends the syncs that the listener still executes for a killed node, without effect, and stops the listener.
 */
static int stop_listener(struct disk *disk, struct error *error) {
  if (disk->listener.pid < 0)
    return 0;
  int status = fuse_helper_check(&disk->listener, error);
  if (status == 0)
    status = disk_set(disk, &(struct disk_fault){.off = true}, error);
  if (status == 0)
    fuse_helper_stop(&disk->listener);
  return status;
}

/* Sends a final command, adds the process's counters to `past`, and stops the process. */
static int stop_process_with(struct disk *disk, const struct disk_question *question, struct error *error) {
  struct disk_answer answer = {0};
  int status = stop_listener(disk, error);
  if (status == 0)
    status = send_command(disk, question, &answer, error);
  if (status == 0)
    disk->past = disk_counters_sum(&disk->past, &answer.counters);
  disk->past.bytes_dirty = 0;
  stop_process(disk);
  return status;
}

/* -- Public functions ------------------------------------------------------------------------------------ */

int disk_open(const char *name, const char *data, const char *hidden, enum disk_names names,
              struct node_places *places, struct disk **disk, struct error *error) {
  int status = disk_supported(error);
  if (status != 0)
    return status;
  struct disk *made = xcalloc(1, sizeof *made);
  *made = (struct disk){.data = xstrdup(data),
                        .hidden = xstrdup(hidden),
                        .names = names,
                        .places = places,
                        .helper = {.pid = -1, .control = -1},
                        .listener = {.pid = -1, .control = -1}};
  snprintf(made->helper.what, sizeof made->helper.what, "disk of node %s", name);
  snprintf(made->helper.name, sizeof made->helper.name, "assay-disk-%s", name);
  snprintf(made->listener.what, sizeof made->listener.what, "sync listener of node %s", name);
  snprintf(made->listener.name, sizeof made->listener.name, "assay-sync-%s", name);
  status = start_process(made, error);
  if (status != 0) {
    disk_close(made);
    return status;
  }
  *disk = made;
  return 0;
}

void disk_close(struct disk *disk) {
  if (!disk)
    return;
  stop_process(disk);
  fuse_helper_close(&disk->helper);
  fuse_helper_close(&disk->listener);
  directory_remove(disk->hidden, NULL);
  free(disk->data);
  free(disk->hidden);
  free(disk);
}

int disk_sync_listener(struct disk *disk, int *socket, struct error *error) {
  struct fuse_helper_answer answer;
  int status = fuse_helper_check(&disk->listener, error);
  if (disk->listener.pid < 0)
    status = fuse_helper_start(&disk->listener, run_listener, disk->data, &answer, sizeof answer, error);
  *socket = disk->listener.control;
  return status;
}

int disk_set(struct disk *disk, const struct disk_fault *fault, struct error *error) {
  struct disk_question question = {.command = COMMAND_SET};
  struct disk_answer answer;
  if (fault)
    question.fault = *fault;
  if (!question.fault.off && !question.fault.fades)
    disk->sync_delay_ns = question.fault.sync_delay_ns;
  return send_command(disk, &question, &answer, error);
}

int disk_write_back(struct disk *disk, int64_t age_ns, struct error *error) {
  const struct disk_question question = {.command = COMMAND_WRITE_BACK, .age_ns = age_ns};
  struct disk_answer answer;
  return send_command(disk, &question, &answer, error);
}

int disk_check(struct disk *disk, struct error *error) {
  return fuse_helper_check(&disk->helper, error) ?: fuse_helper_check(&disk->listener, error);
}

const char *disk_lacking_call(const struct disk *disk) {
  return fuse_helper_lack(&disk->helper);
}

int disk_read_counters(struct disk *disk, struct disk_counters *counters, struct error *error) {
  const struct disk_question question = {.command = COMMAND_COUNT};
  struct disk_answer answer = {0};
  const int status = send_command(disk, &question, &answer, error);
  if (status == 0)
    *counters = disk_counters_sum(&disk->past, &answer.counters);
  return status;
}

int disk_read_places(struct disk *disk, struct disk_places *places, struct error *error) {
  const struct disk_question question = {.command = COMMAND_COUNT};
  struct disk_answer answer = {0};
  const int status = send_command(disk, &question, &answer, error);
  if (status == 0)
    *places = answer.places;
  return status;
}

int disk_lose_power(struct disk *disk, const struct disk_loss *loss, struct error *error) {
  const struct disk_fault slow = {.sync_delay_ns = disk->sync_delay_ns};
  int status =
      stop_process_with(disk, &(struct disk_question){.command = COMMAND_LOSE, .loss = *loss}, error);
  if (status == 0)
    status = start_process(disk, error);
  return status != 0 ? status : disk_set(disk, &slow, error);
}

/* Corrupts a file or, if `rot` is NULL, restores it. The disk's process is stopped meanwhile, so that no
 * cache holds the old content. */
static int modify_offline(struct disk *disk, const struct disk_rot *rot, struct disk_rotten *rotten,
                          struct error *error) {
  int status = stop_process_with(disk, &(struct disk_question){.command = COMMAND_SETTLE}, error);
  if (status != 0)
    return status;
  status = rot ? rot_tree(disk->data, rot, rotten, error) : rot_restore(disk->data, rotten, error);
  if (status == 0)
    disk->past.bytes_rotten += rot ? rotten->size : -rotten->size;
  const int begun = start_process(disk, status == 0 ? error : NULL);
  return status != 0 ? status : begun;
}

bool disk_can_rot(const struct disk *disk, const struct disk_rot *rot, struct error *error) {
  return rot_possible(disk->data, rot, error);
}

int disk_rot(struct disk *disk, const struct disk_rot *rot, struct disk_rotten *rotten, struct error *error) {
  return modify_offline(disk, rot, rotten, error);
}

int disk_restore(struct disk *disk, struct disk_rotten *rotten, struct error *error) {
  return modify_offline(disk, NULL, rotten, error);
}

pid_t disk_process(const struct disk *disk) {
  return disk->helper.pid;
}
