/* internal.h: what the files of the inode table share. The table must be locked for every function. */
#ifndef ASSAY_NEMESIS_DISK_INODES_INTERNAL_H
#define ASSAY_NEMESIS_DISK_INODES_INTERNAL_H

#include "nemesis/disk/inodes/inodes.h"

/* One name of an inode. It pins its directory. */
struct inode_link {
  struct inode_link *next;
  struct disk_inode *directory;
  char *name;
};

/* Returns the inode with this number, or NULL if it is not in the table. */
struct disk_inode *table_find(const struct inodes *inodes, uint64_t number);

/* Records a name of the inode, unless it is known. */
void links_add(struct disk_inode *inode, struct disk_inode *directory, const char *name);
/* Implements inode_is_reachable(). */
bool links_reach(struct inodes *inodes, struct disk_inode *inode);

/* Returns how many descriptors may stay open without a user. */
size_t descriptors_idle_max(void);
/* Opens the inode if necessary, adds a user, and returns the descriptor. Gives up if that fails. */
int descriptors_acquire(struct inodes *inodes, struct disk_inode *inode);
/* Removes a user, and closes the least recently used descriptor if too many are idle. */
void descriptors_release(struct inodes *inodes, struct disk_inode *inode);
/* Takes the descriptor away from an inode without users, and returns it. Returns -1 if there is none. */
int descriptors_detach(struct inodes *inodes, struct disk_inode *inode);

#endif
