/* descriptors.c: the cache of open descriptors. */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "nemesis/disk/fuse_helper.h"
#include "nemesis/disk/inodes/internal.h"

#define IDLE_MAX 4096u

struct descriptor_link descriptor_link(int fd) {
  struct descriptor_link link;
  snprintf(link.path, sizeof link.path, "/proc/self/fd/%d", fd);
  return link;
}

/* Most of the limit remains for the requests in progress, which need up to four descriptors each. */
size_t descriptors_idle_max(void) {
  struct rlimit files = {0};
  getrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_cur / 4 < IDLE_MAX ? files.rlim_cur / 4 : IDLE_MAX;
}

static void set_descriptor(struct disk_inode *inode, int fd) {
  inode->fd = fd;
  inode->file.fd = fd;
}

static void stop_idling(struct inodes *inodes, struct disk_inode *inode) {
  assert(inode->fd >= 0 && inode->users == 0);
  TAILQ_REMOVE(&inodes->idle, inode, idle);
  inodes->idle_count--;
}

static int flags_of(const struct disk_inode *inode) {
  if (inode->directory)
    return O_RDONLY | O_DIRECTORY;
  return inode->special ? O_PATH : O_RDWR;
}

/* Opens the closed directories of the path from the top, so that a deep tree needs only two descriptors. */
static void open_by_link(struct inodes *inodes, struct disk_inode *inode) {
  const struct inode_link *link = inode->links;
  assert(link);
  const int directory = descriptors_acquire(inodes, link->directory);
  const int fd = openat(directory, link->name, flags_of(inode) | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0)
    fuse_helper_give_up("open a file");
  set_descriptor(inode, fd);
  descriptors_release(inodes, link->directory);
}

int descriptors_acquire(struct inodes *inodes, struct disk_inode *inode) {
  if (inode->fd < 0)
    open_by_link(inodes, inode);
  else if (inode->users == 0)
    stop_idling(inodes, inode);
  inode->users++;
  return inode->fd;
}

void descriptors_release(struct inodes *inodes, struct disk_inode *inode) {
  assert(inode->users > 0);
  if (--inode->users > 0)
    return;
  TAILQ_INSERT_TAIL(&inodes->idle, inode, idle);
  if (++inodes->idle_count > inodes->idle_max)
    close(descriptors_detach(inodes, TAILQ_FIRST(&inodes->idle)));
}

int descriptors_detach(struct inodes *inodes, struct disk_inode *inode) {
  const int fd = inode->fd;
  if (fd >= 0)
    stop_idling(inodes, inode);
  set_descriptor(inode, -1);
  return fd;
}
