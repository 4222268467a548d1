/* inodes.h: the table of files and directories that the kernel or an unsynced change still refers to.
 *
 * A node may have more files than a process can open, so descriptors are only a cache. To open an inode
 * again, the table records its links, and every inode keeps at least one:
 *
 *   root ◀── "journal" ── directory ◀── "log-7" ── file
 *   hidden ◀── "12" ── file             removed, but a power loss may restore it, or the node has it open
 *
 * Every change of a name must therefore go through this module. Unless stated otherwise, a function that
 * fails returns -errno. */
#ifndef ASSAY_NEMESIS_DISK_INODES_H
#define ASSAY_NEMESIS_DISK_INODES_H

#include <limits.h>
#include <sys/queue.h>
#include <sys/stat.h>

#include "base/containers/hash_table.h"
#include "nemesis/disk/file.h"
#include "nemesis/places/places.h"

struct inode_link;

struct disk_inode {
  uint64_t number; /* Inode number in the underlying tree. */
  bool directory;
  bool special; /* A symbolic link, FIFO or socket. `fd` is O_PATH, and `file` stays clean. */
  /* The names that have been looked up or created. NULL only for the root and the hidden directory. */
  struct inode_link *links;
  /* The link in the hidden directory that remains after the last name is durably removed, or NULL. */
  struct inode_link *anchor;
  int fd;                       /* Valid between inodes_use() and inodes_leave(). -1 if it is closed. */
  uint32_t users;               /* Number of callers that need the descriptor. */
  TAILQ_ENTRY(disk_inode) idle; /* Used while the descriptor is open and has no users. */
  uint64_t lookups;             /* Number of lookups that the kernel has not forgotten yet. */
  uint32_t pins; /* Number of unsynced directory changes, lists and links that refer to the inode. */
  struct place_context context; /* The table of places guards it. */
  bool marked;                  /* Temporary mark, used while directory changes are synced or lost. */
  struct volume_file file;      /* Unused for a directory. */
};

struct inodes {
  pthread_mutex_t mutex;
  struct orders *orders;
  struct hash_table by_number;
  struct disk_inode *root, *hidden; /* Their descriptors are always open. */
  TAILQ_HEAD(, disk_inode) idle;    /* The least recently used inode is first. */
  size_t idle_count, idle_max;
};

/* Opens the directories `root` and `hidden`. */
int inodes_init(struct inodes *inodes, struct orders *orders, const char *root, const char *hidden);

/* ---- table.c: lifetimes ---- */

/* Finds `name` in `directory` and counts one lookup. Does not follow a symbolic link. */
int inodes_find(struct inodes *inodes, struct disk_inode *directory, const char *name,
                struct disk_inode **inode);
void inodes_forget(struct inodes *inodes, struct disk_inode *inode, uint64_t lookups);
void inodes_pin(struct inodes *inodes, struct disk_inode *inode);
void inodes_unpin(struct inodes *inodes, struct disk_inode *inode);
/* Opens the inode's descriptor if necessary, and keeps it open until inodes_leave(). */
void inodes_use(struct inodes *inodes, struct disk_inode *inode);
void inodes_leave(struct inodes *inodes, struct disk_inode *inode);

/* Calls file_touch() unless `inode` is NULL or a directory. */
void inode_touch(struct disk_inode *inode);

struct inode_list {
  struct disk_inode **items;
  size_t count, capacity;
};

/* Lists and pins the inodes other than directories for which `is_wanted` returns true. The table is locked
 * meanwhile, so `is_wanted` must not block. */
struct inode_list inodes_select(struct inodes *inodes, bool (*is_wanted)(const struct volume_file *file));
/* Unpins the inodes and frees the list. */
void inodes_release(struct inodes *inodes, struct inode_list *list);

/* ---- links.c: names ---- */

/* Like renameat2(), but `to_name` must not exist unless `flags` has RENAME_EXCHANGE or RENAME_NOREPLACE. */
int inodes_rename(struct inodes *inodes, struct disk_inode *directory, const char *name,
                  struct disk_inode *to_directory, const char *to_name, unsigned flags);
/* Deletes the inode's link `name` in the hidden directory. The last link lasts as long as the inode. */
void inodes_drop_hidden(struct inodes *inodes, struct disk_inode *inode, const char *name);
/* Like fstat(), but does not count hidden links. */
int inode_stat(struct inodes *inodes, struct disk_inode *inode, struct stat *info);
/* Returns false if the inode has no name, and no power loss can give it one. */
bool inode_is_reachable(struct inodes *inodes, struct disk_inode *inode);
/* Returns the inode's path below the root, with a leading '/', as a pointer into `buffer`. Returns "" for the
 * root itself, and NULL if the inode has no such path or the path is too long. */
const char *inode_path(struct inodes *inodes, const struct disk_inode *inode, char buffer[PATH_MAX]);

/* ---- descriptors.c ---- */

/* A path that leads to an open file, also if the descriptor is O_PATH. */
struct descriptor_link {
  char path[32];
};
struct descriptor_link descriptor_link(int fd);

#endif
