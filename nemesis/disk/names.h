/* names.h: the log of changes to directory entries and extended attributes that are not durable yet.
 *
 *   order   change                        directories
 *    11     add     journal/log-7         journal
 *    12     move    tables/a → tables/b   tables
 *    13     move    tables/b → journal/b  tables, journal
 *    14     remove  tables/c              tables
 *
 * names_sync(journal) makes 11 and 13 durable, and 12 because 13 depends on it. 14 stays in the log.
 *
 * Each change is applied to the tree at once. A removed file is kept in the hidden directory until its
 * removal is durable and the node has closed it. A power loss undoes the lost changes, newest first. Within a
 * directory, a change never survives an earlier one that is lost. */
#ifndef ASSAY_NEMESIS_DISK_NAMES_H
#define ASSAY_NEMESIS_DISK_NAMES_H

#include "nemesis/disk/inodes/inodes.h"

enum name_kind { NAME_ADDED, NAME_REMOVED, NAME_MOVED, NAME_EXCHANGED, NAME_ATTRIBUTE };

struct name_change {
  struct name_change *before, *after;
  enum name_kind kind;
  uint64_t order;
  int64_t made_ns; /* Monotonic time of the change. */
  /* The changed directory. For NAME_ATTRIBUTE, the inode that has the attribute. */
  struct disk_inode *directory;
  struct disk_inode *to_directory; /* The second directory of a move or an exchange, or NULL. */
  /* The inode that was added, removed, or replaced by a move. NULL if a move replaced nothing. */
  struct disk_inode *inode;
  char *name, *to_name;
  char *old_value; /* The previous value of the attribute; NULL if it did not exist. */
  size_t old_size;
  uint64_t hidden; /* The number under which `inode` is kept in the hidden directory; 0 if it is not there. */
  bool lost;       /* The change does not survive. Valid only during a power loss. */
};

struct names {
  pthread_mutex_t mutex;
  struct orders *orders;
  struct inodes *inodes;
  struct name_change *oldest, *newest;
  size_t count;
  uint64_t next_hidden;
};

void names_init(struct names *names, struct orders *orders, struct inodes *inodes);

/* Like inodes_find(), but atomic with respect to renames, because other mounts may use the same directory. */
int names_look_up(struct names *names, struct disk_inode *directory, const char *name,
                  struct disk_inode **inode);
/* These work like mknod, mkdir, symlink, link, unlink or rmdir, and renameat2, and return 0 or -errno. Those
 * that create a name count one lookup of its inode. The caller must use the inodes that it passes. For
 * names_create(), a `mode` without a file type creates a regular file. */
int names_create(struct names *names, struct disk_inode *directory, const char *name, mode_t mode,
                 struct disk_inode **inode);
int names_make_directory(struct names *names, struct disk_inode *directory, const char *name, mode_t mode,
                         struct disk_inode **inode);
int names_make_symlink(struct names *names, struct disk_inode *directory, const char *name,
                       const char *target, struct disk_inode **inode);
int names_link(struct names *names, struct disk_inode *inode, struct disk_inode *directory, const char *name);
int names_remove(struct names *names, struct disk_inode *directory, const char *name);
int names_move(struct names *names, struct disk_inode *directory, const char *name,
               struct disk_inode *to_directory, const char *to_name, unsigned flags);
/* Creates a regular file without a name, as O_TMPFILE does, and counts one lookup of it. */
int names_create_unnamed(struct names *names, mode_t mode, struct disk_inode **inode);
/* As setxattr, or as removexattr if `value` is NULL. Returns 0 or -errno. */
int names_set_attribute(struct names *names, struct disk_inode *inode, const char *name, const char *value,
                        size_t size, int flags);

/* Makes the entries and the attributes of an inode durable, with the changes that they depend on. */
void names_sync(struct names *names, struct disk_inode *inode);
/* Commits the journal: makes all logged changes durable, and all sizes set by ftruncate() or fallocate(). */
void names_commit(struct names *names);
/* Makes the changes durable that were made until the monotonic time `before_ns`. */
void names_write_back(struct names *names, int64_t before_ns);

/* Undoes the changes that are marked `lost` and those that depend on them; the others become durable. Adds
 * the number of undone changes to `*lost`. Returns 0 or -errno. No request may be in progress. */
int names_lose(struct names *names, uint64_t *lost);

#endif
