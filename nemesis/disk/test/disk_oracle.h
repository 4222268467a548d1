/* disk_oracle.h: a slow, simple model of what a disk must contain. It keeps complete images of small files,
 * sector by sector. After a power loss it replays the surviving directory changes from the durable state,
 * whereas the disk undoes the lost ones. */
#ifndef ASSAY_NEMESIS_DISK_TEST_DISK_ORACLE_H
#define ASSAY_NEMESIS_DISK_TEST_DISK_ORACLE_H

#include "nemesis/disk/disk.h"

#define ORACLE_SECTORS 16u
#define ORACLE_FILE_SIZE (ORACLE_SECTORS * 512u)
#define ORACLE_OBJECTS 4096 /* Maximum number of files and directories that one oracle creates. */
#define ORACLE_NAMES 6      /* Number of names per directory, numbered from 0. */

enum oracle_state { STATE_CLEAN, STATE_DIRTY, STATE_DOOMED, STATE_CUT };

/* A file or a directory. Object 0 is the root. */
struct oracle_object {
  bool directory;
  int names[ORACLE_NAMES]; /* For a directory: the object that each name currently refers to, or -1. */
  /* The object that each name would refer to after a power loss in which no unsynced change survives, or
   * -1. */
  int durable_names[ORACLE_NAMES];
  size_t size, durable_size;
  size_t least_synced_size; /* The size that any successful sync makes durable. */
  unsigned char bytes[ORACLE_FILE_SIZE], durable[ORACLE_FILE_SIZE];
  enum oracle_state states[ORACLE_SECTORS];
  uint64_t orders[ORACLE_SECTORS];
  bool cut;
  size_t cut_to;
  uint64_t cut_order;
};

/* An atomic change that sets one name, or two for a move, to an object or to nothing. */
struct oracle_change {
  uint64_t order;
  int directory, name, object;
  int to_directory, to_name, to_object; /* The destination of a move; otherwise -1. */
  int taken;                            /* The object that lost a name through this change, or -1. */
  int made, removed;                    /* The directories that were created and removed, or -1. */
  bool lost;
};

struct oracle {
  struct oracle_object *objects;
  int count;
  struct oracle_change *changes; /* Unsynced changes, oldest first. */
  size_t change_count, change_capacity;
  uint64_t next_order;
};

struct oracle *oracle_new(void);
void oracle_free(struct oracle *oracle);
/* Returns the object with that name, or -1. */
int oracle_at(const struct oracle *oracle, int directory, int name);

int oracle_make(struct oracle *oracle, int directory, int name, bool is_directory);
void oracle_link(struct oracle *oracle, int object, int directory, int name);
void oracle_remove(struct oracle *oracle, int directory, int name);
void oracle_move(struct oracle *oracle, int directory, int name, int to_directory, int to_name);
void oracle_write(struct oracle *oracle, int object, const void *data, size_t size, size_t offset);
void oracle_resize(struct oracle *oracle, int object, size_t size);
void oracle_sync(struct oracle *oracle, int object, bool fails);
/* Syncs the pages of a file that overlap a write. */
void oracle_sync_write(struct oracle *oracle, int object, size_t size, size_t offset, bool fails);
/* Drops the file's clean pages from the cache. */
void oracle_evict(struct oracle *oracle, int object);
void oracle_lose_power(struct oracle *oracle, const struct disk_loss *loss);

#endif
