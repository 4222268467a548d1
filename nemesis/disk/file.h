/* file.h: one file of the disk. The underlying tree holds the bytes that the node sees, and this struct
 * records how to undo the unsynced changes.
 *
 *   durable size        size          truncated (`cut_to`) and extended again, without a sync:
 *        │               │            │
 *   ─────┴──■■■──────■■■─┘       ─────┴✕✕✕■■■✕✕✕─┘   the truncation can be lost too; then all
 *                                                     other changes to the file are lost as well
 *
 * After a power loss, surviving sectors have the data last written to them, and all others have the data last
 * synced. The file ends after the last surviving sector, or at its durable size.
 *
 * A write is an append if it lies after all durable data, also in space that ftruncate() or fallocate() has
 * added. ext4 writes such data in order, so a power loss leaves no gap in it:
 *
 *   sectors that were drawn to survive   ─────┴■■□■□■□     `durable_data_end` is at ┴
 *   the file without gaps                ─────┴■■0000 */
#ifndef ASSAY_NEMESIS_DISK_FILE_H
#define ASSAY_NEMESIS_DISK_FILE_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "nemesis/disk/ranges.h"
#include "nemesis/disk/sectors.h"

/* The unit of allocation in bytes, as on ext4. */
#define ALLOCATION_SIZE 4096u
#define WHOLE_FILE ((struct byte_range){0, UINT64_C(1) << 63})

/* Assigns sequence numbers to unsynced changes, of both files and directories, in the order of writing. */
struct orders {
  _Atomic uint64_t next;
  /* Number of journal commits. With NAMES_OF_DIRECTORY, only sync(2) and syncfs(2) commit. */
  _Atomic uint64_t transaction;
  /* A writeback has made a resize durable. A journal is written in order, so the earlier changes of names
   * must follow; see volume_commit_if_due(). */
  _Atomic bool is_commit_due;
};

struct volume_file {
  struct orders *orders;
  /* The file in the underlying tree. Not owned. A function that transfers data or changes the tree needs it,
   * so its caller must use the inode (inodes_use()). */
  int fd;
  pthread_mutex_t mutex;
  uint64_t size, durable_size;
  /* Nothing but padding has been written from `data_end` on, or from `durable_data_end` on as of the last
   * sync. */
  uint64_t data_end, durable_data_end;
  _Atomic int64_t
      dirtied_ns;    /* Monotonic time of the oldest unsynced change. 0 implies that there is none. */
  bool exceeds_undo; /* The running call removes too much data to keep a copy of it. */
  _Atomic uint64_t short_write_setting; /* The fault setting under which a write was last cut short. */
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
  struct ranges allocating; /* The unsynced writes that need new blocks. */
  uint64_t written_end;     /* All blocks before this offset are known to be allocated and written. */
  bool resized;             /* The size `resized_to` becomes durable when transaction `resized_in` commits. */
  uint64_t resized_to, resized_in;
  /* The blocks that fallocate() has reserved, now and as of the last sync. They may lie beyond `size`. */
  struct ranges reserved, durable_reserved;
  bool reserved_changed; /* `reserved` becomes durable when transaction `reserved_in` commits. */
  uint64_t reserved_in;
  /* The number of failed writebacks, and how many of them some descriptor has reported. */
  _Atomic uint64_t failures, failures_reported;
  _Atomic int failure_errno;
  /* A write from a mapping has failed. The kernel reports that itself, and then omits an FSYNC request. */
  _Atomic bool may_skip_syncs;
  struct ranges partial_pages; /* Dirty pages of which the last write() covered only a part. */
  struct ranges
      continued; /* Numbers of the sectors into which an unsynced write continues from the one before. */
  _Atomic uint32_t mappable_opens; /* Open descriptors through which a mapping can change the file. */
  _Atomic bool sync_interrupted;   /* The power failed during a sync of the file. */
  uint64_t writes_torn;            /* Set by file_lose(). Writes that share a sector count as one. */
};

void file_init(struct volume_file *file, struct orders *orders, uint64_t size);
void file_free(struct volume_file *file);

/* Like pread(). SECTOR_DOOMED sectors give their durable content. Unless the
 * read is direct, the cache has dropped their lost data, so a later write to a part of them does not bring it
 * back. */
size_t file_read_uncached(struct volume_file *file, void *buffer, size_t size, uint64_t offset,
                          bool is_direct);
/* Like pwrite(), ftruncate() and fallocate(), but return 0 or -errno. A write is buffered unless it is
 * direct or comes from a mapping. */
int file_write(struct volume_file *file, const void *data, size_t size, uint64_t offset, bool is_buffered);
int file_resize(struct volume_file *file, uint64_t size);
int file_allocate(struct volume_file *file, int mode, uint64_t offset, uint64_t size);
/* Returns true if a write to this range would allocate new blocks. */
bool file_needs_space(struct volume_file *file, uint64_t offset, uint64_t size);
/* Returns true if the file has reserved space, or ends in space that was never written. No other thread may
 * be changing the file. */
bool file_has_unwritten_space(const struct volume_file *file);
/* Takes over `data_end` and the reservations from an earlier process of the disk. */
void file_restore_space(struct volume_file *file, uint64_t data_end, const struct ranges *reserved);

/* Makes the pages that overlap `range` durable, except SECTOR_DOOMED sectors, and with them all truncations
 * and reservations. Returns the number of synced bytes. */
uint64_t file_sync(struct volume_file *file, struct byte_range range);
/* Like file_sync() of the whole file, but does not wait for the machine's own disk. */
uint64_t file_write_back(struct volume_file *file);
/* Records a change of metadata that fdatasync() does not cover: times, mode, links, attributes. */
void file_touch(struct volume_file *file);
/* Returns true if the sync that file_sync() has just done must also commit the journal. */
bool file_needs_commit(const struct volume_file *file, bool data_only);
/* Fails the writeback of the pages that overlap `range` with the errno `number`. Their dirty sectors become
 * SECTOR_DOOMED. Counts a failure if there were any. */
void file_doom(struct volume_file *file, struct byte_range range, int number);
/* Removes the first of `partial_pages` that overlaps `range`, and stores its part within the file. Returns
 * false if there is none. */
bool file_take_partial_page(struct volume_file *file, struct byte_range range, struct byte_range *page);
/* Returns true if the file has no unsynced changes. Also applies a committed resize, so call it before
 * reading the fields of a file directly. */
bool file_is_clean(struct volume_file *file);
/* Returns false only if the file is clean. Takes no lock. */
bool file_may_be_dirty(const struct volume_file *file);
uint64_t file_dirty_bytes(struct volume_file *file);

/* Applies a power loss. The caller has set `cut_survives` and each dirty extent's `survives` (NULL if no
 * sector survives). Unless `allows_gaps`, an append ends in zeros from its first lost sector on. Returns the
 * number of discarded bytes. */
uint64_t file_lose(struct volume_file *file, bool allows_gaps);

#endif
