#include "nemesis/disk/inodes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"

static struct disk_inode **bucket_of(struct inodes *inodes, uint64_t number) {
  return &inodes->buckets[(number * UINT64_C(0x9e3779b97f4a7c15)) >> 54];
}

struct descriptor_link descriptor_link(int fd) {
  struct descriptor_link link;
  snprintf(link.path, sizeof link.path, "/proc/self/fd/%d", fd);
  return link;
}

size_t descriptor_path(int fd, char path[PATH_MAX]) {
  const ssize_t size = readlink(descriptor_link(fd).path, path, PATH_MAX - 1);
  path[size > 0 ? size : 0] = '\0';
  return strlen(path);
}

const char *inode_path_below(const struct disk_inode *inode, const char *root, char path[PATH_MAX]) {
  const size_t root_size = strlen(root);
  if (descriptor_path(inode->fd, path) < root_size || memcmp(path, root, root_size) != 0)
    return NULL;
  const char *below = path + root_size;
  return *below == '/' || *below == '\0' ? below : NULL;
}

void inodes_init(struct inodes *inodes, struct orders *orders) {
  *inodes = (struct inodes){.orders = orders};
  pthread_mutex_init(&inodes->mutex, NULL);
}

/* -- Closing and reopening idle inodes (the table must be locked) ---------------------------------------- */

/* Resets the inode's file state to use `fd`. Any unsynced changes count as written back. */
static void begin_file(struct inodes *inodes, struct disk_inode *inode, int fd, uint64_t size) {
  file_free(&inode->file);
  file_init(&inode->file, inodes->orders, fd, size);
  inode->fd = fd;
}

static int reopen(struct inodes *inodes, struct disk_inode *inode) {
  struct stat info;
  if (inode->fd >= 0)
    return 0;
  const int fd = open(inode->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
  if (fd >= 0 && fstat(fd, &info) == 0 && info.st_ino == inode->number) {
    begin_file(inodes, inode, fd, (uint64_t)info.st_size);
    return 0;
  }
  if (fd >= 0)
    close(fd);
  return -ESTALE;
}

static void close_if_idle(struct inodes *inodes, struct disk_inode *inode) {
  char path[PATH_MAX];
  if (inode->users > 0 || inode->directory || inode->special || inode->fd < 0)
    return;
  descriptor_path(inode->fd, path);
  free(inode->path);
  inode->path = xstrdup(path);
  close(inode->fd);
  begin_file(inodes, inode, -1, 0);
}

int inodes_use(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  const int status = reopen(inodes, inode);
  inode->users += status == 0;
  pthread_mutex_unlock(&inodes->mutex);
  return status;
}

/* ---- The table ---- */

static struct disk_inode *find(struct inodes *inodes, uint64_t number) {
  struct disk_inode *found = *bucket_of(inodes, number);
  while (found && found->number != number)
    found = found->next;
  return found;
}

void inode_touch(struct disk_inode *inode) {
  if (inode && !inode->directory)
    file_touch(&inode->file);
}

void inodes_touch(struct inodes *inodes, int fd, const char *name) {
  struct stat info;
  if (fstatat(fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return;
  pthread_mutex_lock(&inodes->mutex);
  inode_touch(find(inodes, info.st_ino));
  pthread_mutex_unlock(&inodes->mutex);
}

int inodes_open(struct inodes *inodes, int fd, const char *name, struct disk_inode **inode) {
  struct stat info;
  if (fstatat(fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return -errno;
  int flags = O_PATH;
  if (S_ISREG(info.st_mode))
    flags = O_RDWR;
  else if (S_ISDIR(info.st_mode))
    flags = O_RDONLY | O_DIRECTORY;
  const int opened = openat(fd, name, flags | O_NOFOLLOW | O_CLOEXEC);
  return opened < 0 ? -errno : inodes_take(inodes, opened, inode);
}

int inodes_take(struct inodes *inodes, int fd, struct disk_inode **inode) {
  struct stat info;
  if (fstat(fd, &info) != 0) {
    const int status = -errno;
    close(fd);
    return status;
  }
  pthread_mutex_lock(&inodes->mutex);
  struct disk_inode **bucket = bucket_of(inodes, info.st_ino), *found = find(inodes, info.st_ino);
  if (found && found->fd < 0) {
    begin_file(inodes, found, fd, (uint64_t)info.st_size);
  } else if (found) {
    close(fd);
  } else {
    found = xcalloc(1, sizeof *found);
    *found = (struct disk_inode){
        .next = *bucket, .number = info.st_ino, .directory = S_ISDIR(info.st_mode), .fd = fd};
    found->special = !found->directory && !S_ISREG(info.st_mode);
    if (!found->directory)
      file_init(&found->file, inodes->orders, fd, (uint64_t)info.st_size);
    *bucket = found;
  }
  found->lookups++;
  pthread_mutex_unlock(&inodes->mutex);
  *inode = found;
  return 0;
}

/* Frees the inode if nothing refers to it. A file with unsynced data or preallocated space is kept as long as
 * it has a name. The table must be locked. */
static void free_if_unused(struct inodes *inodes, struct disk_inode *inode) {
  struct stat info;
  if (inode->lookups > 0 || inode->pins > 0 || inode->users > 0)
    return;
  const bool has_state =
      !inode->directory && (!file_is_clean(&inode->file) || inode->file.reserved.count > 0);
  if (has_state && fstat(inode->fd, &info) == 0 && info.st_nlink > 0)
    return;
  struct disk_inode **link = bucket_of(inodes, inode->number);
  while (*link != inode)
    link = &(*link)->next;
  *link = inode->next;
  if (!inode->directory)
    file_free(&inode->file);
  if (inode->fd >= 0)
    close(inode->fd);
  free(inode->path);
  free(inode);
}

void inodes_leave(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  inode->users--;
  close_if_idle(inodes, inode);
  free_if_unused(inodes, inode);
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_look_up(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  inode->lookups++;
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_forget(struct inodes *inodes, struct disk_inode *inode, uint64_t lookups) {
  pthread_mutex_lock(&inodes->mutex);
  inode->lookups -= lookups < inode->lookups ? lookups : inode->lookups;
  free_if_unused(inodes, inode);
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_pin(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  inode->pins++;
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_unpin(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  inode->pins--;
  free_if_unused(inodes, inode);
  pthread_mutex_unlock(&inodes->mutex);
}

int inode_stat(struct inodes *inodes, struct disk_inode *inode, struct stat *info) {
  pthread_mutex_lock(&inodes->mutex);
  int status = reopen(inodes, inode);
  if (status == 0 && fstat(inode->fd, info) != 0)
    status = -errno;
  info->st_nlink -= inode->hidden;
  pthread_mutex_unlock(&inodes->mutex);
  return status;
}

void inodes_visit(struct inodes *inodes, void (*visit)(void *context, struct disk_inode *inode),
                  void *context) {
  pthread_mutex_lock(&inodes->mutex);
  for (size_t i = 0; i < ARRAY_SIZE(inodes->buckets); i++)
    for (struct disk_inode *inode = inodes->buckets[i]; inode; inode = inode->next)
      visit(context, inode);
  pthread_mutex_unlock(&inodes->mutex);
}
