/* table.c: adds inodes to the table, and frees those that nothing refers to. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/inodes/internal.h"
#include "nemesis/disk/tree_errors.h"

struct table_slot {
  uint64_t number;
  struct disk_inode *inode;
};

struct disk_inode *table_find(const struct inodes *inodes, uint64_t number) {
  const struct table_slot *slot = hash_table_find(&inodes->by_number, sizeof *slot, number);
  return slot ? slot->inode : NULL;
}

static struct disk_inode *add_inode(struct inodes *inodes, const struct stat *info) {
  struct disk_inode *inode = xmalloc(sizeof *inode);
  *inode = (struct disk_inode){.number = info->st_ino, .directory = S_ISDIR(info->st_mode), .fd = -1};
  inode->special = !inode->directory && !S_ISREG(info->st_mode);
  if (!inode->directory)
    file_init(&inode->file, inodes->orders, (uint64_t)info->st_size);
  struct table_slot *slot = hash_table_add(&inodes->by_number, sizeof *slot, inode->number);
  slot->inode = inode;
  return inode;
}

/* Adds a directory that has no link, and therefore a user that never leaves. */
static int add_top(struct inodes *inodes, const char *path, struct disk_inode **inode) {
  struct stat info;
  const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 || fstat(fd, &info) != 0)
    return -errno;
  *inode = add_inode(inodes, &info);
  (*inode)->fd = fd;
  (*inode)->users = 1;
  return 0;
}

int inodes_init(struct inodes *inodes, struct orders *orders, const char *root, const char *hidden) {
  *inodes = (struct inodes){.orders = orders, .idle_max = descriptors_idle_max()};
  pthread_mutex_init(&inodes->mutex, NULL);
  TAILQ_INIT(&inodes->idle);
  return add_top(inodes, root, &inodes->root) ?: add_top(inodes, hidden, &inodes->hidden);
}

int inodes_find(struct inodes *inodes, struct disk_inode *directory, const char *name,
                struct disk_inode **inode) {
  struct stat info;
  int status = 0;
  pthread_mutex_lock(&inodes->mutex);
  if (fstatat(descriptors_acquire(inodes, directory), name, &info, AT_SYMLINK_NOFOLLOW) == 0) {
    *inode = table_find(inodes, info.st_ino) ?: add_inode(inodes, &info);
    links_add(*inode, directory, name);
    (*inode)->lookups++;
  } else {
    status = tree_error("look up a name");
  }
  descriptors_release(inodes, directory);
  pthread_mutex_unlock(&inodes->mutex);
  return status;
}

void inode_touch(struct disk_inode *inode) {
  if (inode && !inode->directory)
    file_touch(&inode->file);
}

/* ---- Freeing ---- */

static bool is_needed(struct inodes *inodes, struct disk_inode *inode) {
  if (inode->lookups > 0 || inode->pins > 0 || inode->users > 0)
    return true;
  /* Only the table knows what a power loss must undo, and which space is preallocated. */
  const bool has_state =
      !inode->directory && (!file_is_clean(&inode->file) || file_has_unwritten_space(&inode->file));
  return has_state && links_reach(inodes, inode);
}

/* Unlocks the table, and frees the inode if nothing needs it. */
static void unlock_and_collect(struct inodes *inodes, struct disk_inode *inode) {
  if (is_needed(inodes, inode)) {
    pthread_mutex_unlock(&inodes->mutex);
    return;
  }
  /* Freeing the blocks of a large file is slow. An open descriptor postpones that until the table is
   * unlocked. */
  if (inode->anchor) {
    descriptors_acquire(inodes, inode);
    unlinkat(inodes->hidden->fd, inode->anchor->name, inode->directory ? AT_REMOVEDIR : 0);
    descriptors_release(inodes, inode);
  }
  const int fd = descriptors_detach(inodes, inode);
  hash_table_remove(&inodes->by_number, sizeof(struct table_slot), inode->number);
  pthread_mutex_unlock(&inodes->mutex);
  if (fd >= 0)
    close(fd);
  for (struct inode_link *link = inode->links, *next; link; link = next) {
    next = link->next;
    inodes_unpin(inodes, link->directory);
    free(link->name);
    free(link);
  }
  if (!inode->directory)
    file_free(&inode->file);
  free(inode);
}

void inodes_forget(struct inodes *inodes, struct disk_inode *inode, uint64_t lookups) {
  pthread_mutex_lock(&inodes->mutex);
  inode->lookups -= lookups < inode->lookups ? lookups : inode->lookups;
  unlock_and_collect(inodes, inode);
}

void inodes_pin(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  inode->pins++;
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_unpin(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  assert(inode->pins > 0);
  inode->pins--;
  unlock_and_collect(inodes, inode);
}

void inodes_use(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  descriptors_acquire(inodes, inode);
  pthread_mutex_unlock(&inodes->mutex);
}

void inodes_leave(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  descriptors_release(inodes, inode);
  unlock_and_collect(inodes, inode);
}

/* ---- Lists ---- */

struct inode_list inodes_select(struct inodes *inodes, bool (*is_wanted)(const struct volume_file *file)) {
  struct inode_list list = {0};
  pthread_mutex_lock(&inodes->mutex);
  for (size_t i = 0; i < hash_table_places(&inodes->by_number); i++) {
    const struct table_slot *slot = hash_table_at(&inodes->by_number, sizeof *slot, i);
    if (!slot || slot->inode->directory || !is_wanted(&slot->inode->file))
      continue;
    slot->inode->pins++;
    ARRAY_MAKE_ROOM(list.items, list.count, list.capacity);
    list.items[list.count++] = slot->inode;
  }
  pthread_mutex_unlock(&inodes->mutex);
  return list;
}

void inodes_release(struct inodes *inodes, struct inode_list *list) {
  for (size_t i = 0; i < list->count; i++)
    inodes_unpin(inodes, list->items[i]);
  free((void *)list->items);
  *list = (struct inode_list){0};
}
