#include "nemesis/disk/names.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/fuse_helper.h"
#include "nemesis/disk/tree_errors.h"

/* Maximum number of unsynced changes. Beyond it the oldest become durable, as when a file system's journal
 * fills up. */
#define CHANGES_LIMIT 4096

struct hidden_name {
  char text[24];
};

static struct hidden_name hidden_name(uint64_t hidden) {
  struct hidden_name name;
  snprintf(name.text, sizeof name.text, "%" PRIu64, hidden);
  return name;
}

void names_init(struct names *names, struct orders *orders, struct inodes *inodes) {
  *names = (struct names){.orders = orders, .inodes = inodes};
  pthread_mutex_init(&names->mutex, NULL);
}

/* -- The list of changes (the mutex must be held) -------------------------------------------------------- */

static void forget_change(struct names *names, struct name_change *change) {
  *(change->before ? &change->before->after : &names->oldest) = change->after;
  *(change->after ? &change->after->before : &names->newest) = change->before;
  names->count--;
  struct disk_inode *const pinned[] = {change->directory, change->to_directory, change->inode};
  for (size_t i = 0; i < ARRAY_SIZE(pinned); i++)
    if (pinned[i])
      inodes_unpin(names->inodes, pinned[i]);
  free(change->name);
  free(change->to_name);
  free(change->old_value);
  free(change);
}

static void make_durable(struct names *names, struct name_change *change) {
  if (change->hidden != 0)
    inodes_drop_hidden(names->inodes, change->inode, hidden_name(change->hidden).text);
  forget_change(names, change);
}

/* Appends a copy of `noted` to the log, which takes over `old_value`. */
static void note(struct names *names, const struct name_change *noted) {
  struct name_change *change = xmalloc(sizeof *change);
  *change = *noted;
  change->order = atomic_fetch_add(&names->orders->next, 1);
  change->made_ns = time_monotonic_ns();
  change->name = xstrdup(noted->name);
  change->to_name = noted->to_name ? xstrdup(noted->to_name) : NULL;
  struct disk_inode *const pinned[] = {change->directory, change->to_directory, change->inode};
  for (size_t i = 0; i < ARRAY_SIZE(pinned); i++)
    if (pinned[i])
      inodes_pin(names->inodes, pinned[i]);
  inode_touch(change->directory);
  inode_touch(change->inode);
  change->before = names->newest;
  change->after = NULL;
  *(names->newest ? &names->newest->after : &names->oldest) = change;
  names->newest = change;
  if (++names->count > CHANGES_LIMIT)
    while (names->count > CHANGES_LIMIT / 2)
      make_durable(names, names->oldest);
}

/* -- Applying changes ------------------------------------------------------------------------------------ */

/* Logs a new entry. `result` is the return value of the system call that created it. */
static int add(struct names *names, struct disk_inode *directory, const char *name, int result,
               struct disk_inode **inode) {
  const int status =
      result != 0 ? tree_error("create a name") : inodes_find(names->inodes, directory, name, inode);
  if (status == 0)
    note(names, &(struct name_change){
                    .kind = NAME_ADDED, .directory = directory, .name = (char *)name, .inode = *inode});
  return status;
}

int names_look_up(struct names *names, struct disk_inode *directory, const char *name,
                  struct disk_inode **inode) {
  pthread_mutex_lock(&names->mutex);
  const int status = inodes_find(names->inodes, directory, name, inode);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_create(struct names *names, struct disk_inode *directory, const char *name, mode_t mode,
                 struct disk_inode **inode) {
  pthread_mutex_lock(&names->mutex);
  const int result = mknodat(directory->fd, name, mode, 0);
  if (result != 0)
    tree_note_lack("mknod");
  const int status = add(names, directory, name, result, inode);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_make_directory(struct names *names, struct disk_inode *directory, const char *name, mode_t mode,
                         struct disk_inode **inode) {
  pthread_mutex_lock(&names->mutex);
  const int status = add(names, directory, name, mkdirat(directory->fd, name, mode), inode);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_make_symlink(struct names *names, struct disk_inode *directory, const char *name,
                       const char *target, struct disk_inode **inode) {
  pthread_mutex_lock(&names->mutex);
  const int result = symlinkat(target, directory->fd, name);
  if (result != 0)
    tree_note_lack("symlink");
  const int status = add(names, directory, name, result, inode);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_link(struct names *names, struct disk_inode *inode, struct disk_inode *directory,
               const char *name) {
  const struct descriptor_link file = descriptor_link(inode->fd);
  pthread_mutex_lock(&names->mutex);
  const int result = linkat(AT_FDCWD, file.path, directory->fd, name, AT_SYMLINK_FOLLOW);
  if (result != 0)
    tree_note_lack("link");
  const int status = add(names, directory, name, result, &inode);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_create_unnamed(struct names *names, mode_t mode, struct disk_inode **inode) {
  struct disk_inode *directory = names->inodes->hidden;
  pthread_mutex_lock(&names->mutex);
  const struct hidden_name hidden = hidden_name(++names->next_hidden);
  const int status = mknodat(directory->fd, hidden.text, mode, 0) != 0
                         ? tree_error("create a name")
                         : inodes_find(names->inodes, directory, hidden.text, inode);
  if (status == 0)
    inodes_drop_hidden(names->inodes, *inode, hidden.text);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

/* Returns 0 if the directory `name` is empty, or else -errno. */
static int check_empty(const struct disk_inode *parent, const char *name) {
  DIR *stream = directory_open_at(parent->fd, name);
  if (!stream)
    return tree_error("list a directory");
  size_t entries = 0;
  while (entries < 3 && readdir(stream))
    entries++;
  closedir(stream);
  return entries < 3 ? 0 : -ENOTEMPTY; /* An empty one has only "." and "..". */
}

/* Moves an entry to the hidden directory, where its number is then `next_hidden`. */
static int move_to_hidden(struct names *names, struct disk_inode *directory, const char *name) {
  const struct hidden_name hidden = hidden_name(++names->next_hidden);
  return inodes_rename(names->inodes, directory, name, names->inodes->hidden, hidden.text, 0);
}

/* Moves `name`, if it exists, to the hidden directory. Sets the change's `hidden` and `inode`, and counts one
 * lookup of that inode. */
static int hide(struct names *names, struct disk_inode *directory, const char *name,
                struct name_change *change) {
  struct disk_inode *inode;
  int status = inodes_find(names->inodes, directory, name, &inode);
  if (status != 0)
    return status;
  if (inode->directory)
    status = check_empty(directory, name);
  if (status == 0)
    status = move_to_hidden(names, directory, name);
  if (status != 0) {
    inodes_forget(names->inodes, inode, 1);
    return status;
  }
  change->inode = inode;
  change->hidden = names->next_hidden;
  return 0;
}

/* Moves an entry that hide() has hidden back to `name`. */
static int unhide(struct names *names, struct disk_inode *directory, const char *name,
                  const struct name_change *change) {
  const struct hidden_name hidden = hidden_name(change->hidden);
  return inodes_rename(names->inodes, names->inodes->hidden, hidden.text, directory, name, 0);
}

int names_remove(struct names *names, struct disk_inode *directory, const char *name) {
  struct name_change change = {.kind = NAME_REMOVED, .directory = directory, .name = (char *)name};
  pthread_mutex_lock(&names->mutex);
  const int status = hide(names, directory, name, &change);
  if (status == 0) {
    note(names, &change);
    inodes_forget(names->inodes, change.inode, 1);
  }
  pthread_mutex_unlock(&names->mutex);
  return status;
}

int names_move(struct names *names, struct disk_inode *directory, const char *name,
               struct disk_inode *to_directory, const char *to_name, unsigned flags) {
  struct name_change change = {.kind = flags == RENAME_EXCHANGE ? NAME_EXCHANGED : NAME_MOVED,
                               .directory = directory,
                               .name = (char *)name,
                               .to_directory = to_directory,
                               .to_name = (char *)to_name};
  if ((flags & ~(unsigned)(RENAME_NOREPLACE | RENAME_EXCHANGE)) != 0)
    return -EINVAL;
  pthread_mutex_lock(&names->mutex);
  int status = flags == 0 ? hide(names, to_directory, to_name, &change) : 0;
  if (status == 0 || status == -ENOENT)
    status = inodes_rename(names->inodes, directory, name, to_directory, to_name, flags);
  /* The kernel refuses an invalid rename itself, so EINVAL means that the tree does not know the flag. */
  if (status == -EINVAL && flags != 0)
    fuse_helper_report_lack(flags == RENAME_EXCHANGE ? "RENAME_EXCHANGE" : "RENAME_NOREPLACE");
  if (status == 0)
    note(names, &change);
  else if (change.hidden)
    unhide(names, to_directory, to_name, &change);
  if (change.hidden)
    inodes_forget(names->inodes, change.inode, 1);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

/* ENOSPC here usually means that the value does not fit into the inode, so the node receives it. */
static int write_attribute(struct names *names, struct disk_inode *inode, const char *name, const char *value,
                           size_t size, int flags) {
  inodes_use(names->inodes, inode);
  const struct descriptor_link file = descriptor_link(inode->fd);
  const int result = value ? setxattr(file.path, name, value, size, flags) : removexattr(file.path, name);
  const int status = result == 0 ? 0 : -errno;
  inodes_leave(names->inodes, inode);
  return status;
}

int names_set_attribute(struct names *names, struct disk_inode *inode, const char *name, const char *value,
                        size_t size, int flags) {
  struct name_change change = {.kind = NAME_ATTRIBUTE, .directory = inode, .name = (char *)name};
  const struct descriptor_link file = descriptor_link(inode->fd);
  pthread_mutex_lock(&names->mutex);
  const ssize_t old_size = getxattr(file.path, name, NULL, 0);
  int status = old_size >= 0 || errno == ENODATA ? 0 : -errno;
  if (old_size >= 0) {
    change.old_size = (size_t)old_size;
    change.old_value = xmalloc(change.old_size + 1);
    if (getxattr(file.path, name, change.old_value, change.old_size) < 0)
      status = -errno;
  }
  if (status == 0)
    status = write_attribute(names, inode, name, value, size, flags);
  /* Every file system refuses some other namespaces. */
  if (status == -EOPNOTSUPP && text_begins(text_of(name), text_of("user.")))
    fuse_helper_report_lack("setxattr");
  if (status == 0)
    note(names, &change);
  else
    free(change.old_value);
  pthread_mutex_unlock(&names->mutex);
  return status;
}

/* -- Syncing and losing changes -------------------------------------------------------------------------- */

/* Returns the directory that the change removed or replaced, or NULL. Removing a directory depends on the
 * earlier changes inside it; adding one does not. */
static struct disk_inode *directory_removed(const struct name_change *change) {
  return change->kind != NAME_ADDED && change->inode && change->inode->directory ? change->inode : NULL;
}

static bool touches_marked(const struct name_change *change) {
  const struct disk_inode *removed = directory_removed(change);
  return change->directory->marked || (change->to_directory && change->to_directory->marked) ||
         (removed && removed->marked);
}

static void mark(const struct name_change *change, bool marked) {
  struct disk_inode *removed = directory_removed(change);
  change->directory->marked = marked;
  if (change->to_directory)
    change->to_directory->marked = marked;
  if (removed)
    removed->marked = marked;
}

void names_sync(struct names *names, struct disk_inode *inode) {
  pthread_mutex_lock(&names->mutex);
  for (struct name_change *change = names->newest; change; change = change->before)
    mark(change, false);
  inode->marked = true;
  for (struct name_change *change = names->newest, *before; change; change = before) {
    before = change->before;
    if (!touches_marked(change))
      continue;
    mark(change, true);
    make_durable(names, change);
  }
  pthread_mutex_unlock(&names->mutex);
}

void names_commit(struct names *names) {
  pthread_mutex_lock(&names->mutex);
  while (names->oldest)
    make_durable(names, names->oldest);
  names->orders->transaction++;
  pthread_mutex_unlock(&names->mutex);
}

void names_write_back(struct names *names, int64_t before_ns) {
  pthread_mutex_lock(&names->mutex);
  while (names->oldest && names->oldest->made_ns <= before_ns)
    make_durable(names, names->oldest);
  pthread_mutex_unlock(&names->mutex);
}

static int move_back(struct names *names, const struct name_change *change) {
  int status =
      inodes_rename(names->inodes, change->to_directory, change->to_name, change->directory, change->name, 0);
  /* EINVAL: a later move has survived, and each directory would now be inside the other. Both become
   * unreachable. */
  if (status == -EINVAL)
    status = move_to_hidden(names, change->to_directory, change->to_name);
  if (status == 0 && change->hidden)
    status = unhide(names, change->to_directory, change->to_name, change);
  return status;
}

static int exchange_back(struct names *names, const struct name_change *change) {
  const int status = inodes_rename(names->inodes, change->directory, change->name, change->to_directory,
                                   change->to_name, RENAME_EXCHANGE);
  /* EINVAL: a surviving move has put one entry below the other, so the exchange has to survive too. */
  return status == -EINVAL ? 0 : status;
}

static int undo(struct names *names, const struct name_change *change) {
  switch (change->kind) {
  case NAME_ADDED:
    /* The entry is not deleted, because undoing an earlier change may have to move something out of it. */
    return move_to_hidden(names, change->directory, change->name);
  case NAME_REMOVED:
    return unhide(names, change->directory, change->name, change);
  case NAME_MOVED:
    return move_back(names, change);
  case NAME_EXCHANGED:
    return exchange_back(names, change);
  case NAME_ATTRIBUTE:
    return write_attribute(names, change->directory, change->name, change->old_value, change->old_size, 0);
  }
  return -EINVAL;
}

/* Marks every change as lost that depends on a lost one: a later change in the same directory, or a change in
 * a directory whose creation was lost. */
static void propagate_loss(const struct names *names) {
  for (struct name_change *change = names->oldest; change; change = change->after) {
    mark(change, false);
    if (change->inode)
      change->inode->marked = false;
  }
  for (struct name_change *change = names->oldest; change; change = change->after) {
    change->lost = change->lost || touches_marked(change);
    if (!change->lost)
      continue;
    mark(change, true);
    if (change->kind == NAME_ADDED && change->inode)
      change->inode->marked = true;
  }
}

int names_lose(struct names *names, uint64_t *lost) {
  int status = 0;
  pthread_mutex_lock(&names->mutex);
  propagate_loss(names);
  for (struct name_change *change = names->newest, *before; change && status == 0; change = before) {
    before = change->before;
    if (change->lost)
      status = undo(names, change);
    *lost += change->lost;
    forget_change(names, change);
  }
  pthread_mutex_unlock(&names->mutex);
  return status;
}
