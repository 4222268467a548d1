/* inodes.h: the table of files and directories that the kernel or an unsynced change still refers to. */
#ifndef ASSAY_NEMESIS_DISK_INODES_H
#define ASSAY_NEMESIS_DISK_INODES_H

#include <limits.h>
#include <sys/stat.h>

#include "nemesis/disk/file.h"
#include "nemesis/places/places.h"

struct disk_inode {
  struct disk_inode *next; /* Next inode in the same hash bucket. */
  uint64_t number;         /* Inode number in the underlying tree. */
  bool directory;
  bool special;     /* A symbolic link, FIFO or socket. `fd` is O_PATH, and `file` stays clean. */
  int fd;           /* -1 while the inode is idle and its descriptor is closed. */
  char *path;       /* Path for reopening an idle inode. */
  uint32_t users;   /* Number of users that need the descriptor open. */
  uint64_t lookups; /* Number of lookups that the kernel has not forgotten yet. */
  uint32_t pins;    /* Number of unsynced directory changes and running syncs that refer to the inode. */
  /* Number of the inode's links in the hidden directory: names that were removed but that a power loss could
   * restore. */
  uint32_t hidden;
  struct place_context context; /* The table of places guards it. */
  bool marked;                  /* Temporary mark, used while directory changes are synced or lost. */
  struct volume_file file;      /* Unused for a directory. */
};

struct inodes {
  pthread_mutex_t mutex;
  struct orders *orders;
  struct disk_inode *buckets[1024];
};

/* A path that leads to an open file, also if the file has no name or the descriptor is O_PATH. */
struct descriptor_link {
  char path[32];
};
struct descriptor_link descriptor_link(int fd);

/* Stores the path of an open descriptor and returns its length. */
size_t descriptor_path(int fd, char path[PATH_MAX]);
/* Returns the inode's path relative to the directory `root`, with a leading '/', as a pointer into `path`.
 * Returns "" for `root` itself, and NULL if the inode is no longer under it. */
const char *inode_path_below(const struct disk_inode *inode, const char *root, char path[PATH_MAX]);

void inodes_init(struct inodes *inodes, struct orders *orders);

/* Opens `name` in the directory `fd` and counts one lookup. Does not follow a symbolic link. Returns 0 or
 * -errno. */
int inodes_open(struct inodes *inodes, int fd, const char *name, struct disk_inode **inode);
/* Like inodes_open(), for an open descriptor. Takes ownership of `fd`. */
int inodes_take(struct inodes *inodes, int fd, struct disk_inode **inode);
/* Calls file_touch() unless `inode` is NULL or a directory. */
void inode_touch(struct disk_inode *inode);
/* Calls inode_touch() on `name` in the directory `fd`, if that inode is in the table. */
void inodes_touch(struct inodes *inodes, int fd, const char *name);
void inodes_look_up(struct inodes *inodes, struct disk_inode *inode);
void inodes_forget(struct inodes *inodes, struct disk_inode *inode, uint64_t lookups);
void inodes_pin(struct inodes *inodes, struct disk_inode *inode);
void inodes_unpin(struct inodes *inodes, struct disk_inode *inode);
/* The inode's descriptor stays open between inodes_use() and inodes_leave(). On a shared store the kernel
 * reports each open and close, and the descriptor of an unused file is closed, because a store may have more
 * files than a process can open. If the file was unlinked in the meantime, inodes_use() returns -ESTALE, and
 * the kernel looks the name up again. */
int inodes_use(struct inodes *inodes, struct disk_inode *inode);
void inodes_leave(struct inodes *inodes, struct disk_inode *inode);
/* Like fstat(), but does not count hidden links. Returns 0 or -errno. */
int inode_stat(struct inodes *inodes, struct disk_inode *inode, struct stat *info);

/* Calls `visit` for each inode, with the table locked. `visit` must not wait for a FUSE request. */
void inodes_visit(struct inodes *inodes, void (*visit)(void *context, struct disk_inode *inode),
                  void *context);

#endif
