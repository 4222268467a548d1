/* links.c: the names of inodes. A name changes in the tree and in the table under one lock, so that no thread
 * opens an inode by a name that is out of date. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/inodes/internal.h"
#include "nemesis/disk/tree_errors.h"

/* Returns the pointer to this link, or to the end of the list if the inode does not have it. */
static struct inode_link **find_link(struct disk_inode *inode, const struct disk_inode *directory,
                                     const char *name) {
  struct inode_link **link = &inode->links;
  while (*link && ((*link)->directory != directory || strcmp((*link)->name, name) != 0))
    link = &(*link)->next;
  return link;
}

void links_add(struct disk_inode *inode, struct disk_inode *directory, const char *name) {
  struct inode_link **link = find_link(inode, directory, name);
  if (*link)
    return;
  *link = xmalloc(sizeof **link);
  **link = (struct inode_link){.directory = directory, .name = xstrdup(name)};
  directory->pins++;
}

/* The caller uses the directory, so losing this pin cannot free it. */
static void remove_link(struct disk_inode *inode, struct disk_inode *directory, const char *name) {
  assert(directory->users > 0);
  struct inode_link **place = find_link(inode, directory, name), *link = *place;
  if (!link)
    return;
  *place = link->next;
  directory->pins--;
  free(link->name);
  free(link);
}

/* Returns the inode that has this name, or NULL if there is none in the table. */
static struct disk_inode *inode_named(const struct inodes *inodes, const struct disk_inode *directory,
                                      const char *name) {
  struct stat info;
  if (fstatat(directory->fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0)
    return table_find(inodes, info.st_ino);
  tree_error("look up a name");
  return NULL;
}

static int rename_locked(struct inodes *inodes, struct disk_inode *directory, const char *name,
                         struct disk_inode *to_directory, const char *to_name, unsigned flags) {
  struct disk_inode *moved = inode_named(inodes, directory, name);
  struct disk_inode *other = flags & RENAME_EXCHANGE ? inode_named(inodes, to_directory, to_name) : NULL;
  if (renameat2(directory->fd, name, to_directory->fd, to_name, flags) != 0)
    return tree_error("rename a file");
  if (moved)
    remove_link(moved, directory, name);
  if (other)
    remove_link(other, to_directory, to_name);
  if (moved)
    links_add(moved, to_directory, to_name);
  if (other)
    links_add(other, directory, name);
  inode_touch(moved);
  inode_touch(other);
  return 0;
}

int inodes_rename(struct inodes *inodes, struct disk_inode *directory, const char *name,
                  struct disk_inode *to_directory, const char *to_name, unsigned flags) {
  inodes_use(inodes, directory);
  inodes_use(inodes, to_directory);
  pthread_mutex_lock(&inodes->mutex);
  const int status = rename_locked(inodes, directory, name, to_directory, to_name, flags);
  pthread_mutex_unlock(&inodes->mutex);
  inodes_leave(inodes, to_directory);
  inodes_leave(inodes, directory);
  return status;
}

void inodes_drop_hidden(struct inodes *inodes, struct disk_inode *inode, const char *name) {
  pthread_mutex_lock(&inodes->mutex);
  assert(*find_link(inode, inodes->hidden, name));
  if (inode->links->next) {
    if (unlinkat(inodes->hidden->fd, name, 0) != 0)
      tree_error("remove a file");
    remove_link(inode, inodes->hidden, name);
  } else {
    inode->anchor = inode->links;
  }
  pthread_mutex_unlock(&inodes->mutex);
}

/* Does not open the inode, so that a walk through a large tree leaves the cache of descriptors alone. */
static int stat_locked(struct inodes *inodes, const struct disk_inode *inode, struct stat *info) {
  if (inode->fd >= 0)
    return fstat(inode->fd, info) == 0 ? 0 : tree_error("read the status of a file");
  const struct inode_link *link = inode->links;
  const int directory = descriptors_acquire(inodes, link->directory);
  const bool failed = fstatat(directory, link->name, info, AT_SYMLINK_NOFOLLOW) != 0;
  const int status = failed ? tree_error("read the status of a file") : 0;
  descriptors_release(inodes, link->directory);
  return status;
}

int inode_stat(struct inodes *inodes, struct disk_inode *inode, struct stat *info) {
  pthread_mutex_lock(&inodes->mutex);
  const int status = stat_locked(inodes, inode, info);
  for (const struct inode_link *link = inode->links; link && status == 0; link = link->next)
    if (link->directory == inodes->hidden)
      info->st_nlink = inode->directory ? 0 : info->st_nlink - 1;
  pthread_mutex_unlock(&inodes->mutex);
  return status;
}

/* A file may have a hard link that has not been looked up, so only its link count is conclusive. */
bool links_reach(struct inodes *inodes, struct disk_inode *inode) {
  assert(!inode->directory);
  struct stat info;
  return !inode->anchor || (stat_locked(inodes, inode, &info) == 0 && info.st_nlink > 1);
}

bool inode_is_reachable(struct inodes *inodes, struct disk_inode *inode) {
  pthread_mutex_lock(&inodes->mutex);
  const bool is_reachable = links_reach(inodes, inode);
  pthread_mutex_unlock(&inodes->mutex);
  return is_reachable;
}

/* Builds the path that ends with `link` backwards from the end of the buffer. */
static const char *path_of_link(const struct inodes *inodes, const struct inode_link *link,
                                char buffer[PATH_MAX]) {
  char *start = buffer + PATH_MAX - 1;
  *start = '\0';
  for (; link; link = link->directory->links) {
    const size_t size = strlen(link->name);
    if (link->directory == inodes->hidden || size >= (size_t)(start - buffer))
      return NULL;
    start -= size;
    memcpy(start, link->name, size);
    *--start = '/';
  }
  return start;
}

const char *inode_path(struct inodes *inodes, const struct disk_inode *inode, char buffer[PATH_MAX]) {
  const char *path = inode == inodes->root ? "" : NULL;
  pthread_mutex_lock(&inodes->mutex);
  for (const struct inode_link *link = inode->links; link && !path; link = link->next)
    path = path_of_link(inodes, link, buffer);
  pthread_mutex_unlock(&inodes->mutex);
  return path;
}
