/* file.h: one file of the disk. The underlying tree holds the bytes that the node sees, and this struct
 * records how to undo the unsynced changes.
 *
 *   durable size        size          truncated (`cut_to`) and extended again, without a sync:
 *        │               │            │
 *   ─────┴──■■■──────■■■─┘       ─────┴✕✕✕■■■✕✕✕─┘   the truncation can be lost too; then all
 *                                                     other changes to the file are lost as well
 *
 * After a power loss, surviving sectors have the data last written to them, and all others have the data last
 * synced. The file ends after the last surviving sector, or at its durable size. */
#ifndef ASSAY_NEMESIS_DISK_FILE_H
#define ASSAY_NEMESIS_DISK_FILE_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "nemesis/disk/ranges.h"
#include "nemesis/disk/sectors.h"

/* Assigns sequence numbers to unsynced changes, of both files and directories, in the order of writing. */
struct orders {
  _Atomic uint64_t next;
  /* Number of journal commits. With NAMES_OF_DIRECTORY, only sync(2) and syncfs(2) commit. */
  _Atomic uint64_t transaction;
};

struct volume_file {
  struct orders *orders;
  int fd; /* The file in the underlying tree, open for reading and writing. Not owned. */
  pthread_mutex_t mutex;
  uint64_t size, durable_size;
  bool cut; /* Since the last sync, the file was truncated below its durable size, to `cut_to`. */
  uint64_t cut_to, cut_order;
  bool cut_survives; /* Whether that truncation survives. Valid only during a power loss. */
  struct sectors sectors;
  /* The journal of NAMES_OF_JOURNAL, modelled on ext4. Fields that end in `_in` are transaction numbers. */
  /* Transaction of the last change of any metadata. fsync() commits that transaction. */
  _Atomic uint64_t changed_in;
  /* Transaction of the last change of the size or the allocation. Both fsync() and fdatasync() commit that
   * transaction. */
  _Atomic uint64_t layout_in;
  /* Lowest offset of an unsynced write that needs new blocks; UINT64_MAX if there is none. */
  uint64_t allocates_from;
  uint64_t written_end; /* All blocks before this offset are known to be allocated and written. */
  bool resized;         /* The size `resized_to` becomes durable when transaction `resized_in` commits. */
  uint64_t resized_to, resized_in;
  /* The blocks that fallocate() has reserved, now and as of the last sync. They may lie beyond `size`. */
  struct ranges reserved, durable_reserved;
  bool reserved_changed; /* `reserved` becomes durable when transaction `reserved_in` commits. */
  uint64_t reserved_in;
  _Atomic bool unreported_failure; /* The next fsync() of the file must fail. */
};

void file_init(struct volume_file *file, struct orders *orders, int fd, uint64_t size);
void file_free(struct volume_file *file);

/* Like pwrite(), ftruncate() and fallocate(), but return -errno on failure. */
ssize_t file_write(struct volume_file *file, const void *data, size_t size, uint64_t offset);
int file_resize(struct volume_file *file, uint64_t size);
int file_allocate(struct volume_file *file, int mode, uint64_t offset, uint64_t size);
/* Returns true if a write to this range would allocate new blocks. */
bool file_needs_space(struct volume_file *file, uint64_t offset, uint64_t size);
/* Records a durable reservation that an earlier process of the disk has made. */
void file_restore_reserved(struct volume_file *file, struct byte_range range);

/* Makes all changes durable, except SECTOR_DOOMED sectors. Stores the number of synced bytes in `*synced`. */
int file_sync(struct volume_file *file, uint64_t *synced);
/* Records a change of metadata that fdatasync() does not cover: times, mode, links, attributes. */
void file_touch(struct volume_file *file);
/* Returns true if the sync that file_sync() has just done must also commit the journal. */
bool file_needs_commit(const struct volume_file *file, bool data_only);
/* Simulates a failed sync. Reads still return the dirty sectors, but they will be lost at the next power
 * loss. */
void file_doom(struct volume_file *file);
/* Like file_doom(), for a failed sync of the whole disk. Sets `unreported_failure` if the file loses data. */
void file_doom_unreported(struct volume_file *file);
/* Returns true if the file has no unsynced changes. Also applies a committed resize, so call it before
 * reading the fields of a file directly. */
bool file_is_clean(struct volume_file *file);
uint64_t file_dirty_bytes(struct volume_file *file);

/* Applies a power loss. The caller has set `cut_survives` and each dirty extent's `survives` (NULL if no
 * sector survives). Adds the number of discarded bytes to `*lost`. Returns 0 or -errno. */
int file_lose(struct volume_file *file, uint64_t *lost);

#endif
