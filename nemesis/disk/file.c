#include "nemesis/disk/file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"

/* Like the kernel, write a file back without a sync once its unsynced state exceeds these limits. */
#define KEPT_LIMIT (32u << 20)
#define EXTENTS_LIMIT 8192
/* The unit of allocation in bytes, as on ext4. */
#define ALLOCATION_SIZE 4096u

static uint64_t sector_of(uint64_t offset) {
  return offset / SECTOR_SIZE;
}

static uint64_t sectors_up_to(uint64_t offset) {
  return (offset + SECTOR_SIZE - 1) / SECTOR_SIZE;
}

static uint64_t least(uint64_t a, uint64_t b) {
  return a < b ? a : b;
}

void file_init(struct volume_file *file, struct orders *orders, int fd, uint64_t size) {
  *file = (struct volume_file){
      .orders = orders, .fd = fd, .size = size, .durable_size = size, .allocates_from = UINT64_MAX};
  /* Like ext4, assume that the running transaction has changed an inode that was not in memory. */
  file->changed_in = file->layout_in = orders->transaction;
  pthread_mutex_init(&file->mutex, NULL);
}

void file_free(struct volume_file *file) {
  sectors_free(&file->sectors);
  ranges_free(&file->reserved);
  ranges_free(&file->durable_reserved);
  pthread_mutex_destroy(&file->mutex);
}

static bool is_zero(const unsigned char *bytes, size_t size) {
  return size == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}

/* ---- Preallocated space ---- */

static uint64_t round_down_to_block(uint64_t offset) {
  return offset - offset % ALLOCATION_SIZE;
}

static uint64_t round_up_to_block(uint64_t offset) {
  return round_down_to_block(offset + ALLOCATION_SIZE - 1);
}

static void touch_reserved(struct volume_file *file) {
  file->reserved_changed = true;
  file->reserved_in = file->orders->transaction;
}

/* Reserves every block that overlaps [from, to). */
static void reserve(struct volume_file *file, uint64_t from, uint64_t to) {
  ranges_add(&file->reserved, round_down_to_block(from), round_up_to_block(to));
  touch_reserved(file);
}

/* Releases every block that lies entirely in [from, to). */
static void release(struct volume_file *file, uint64_t from, uint64_t to) {
  if (file->reserved.count == 0)
    return;
  ranges_remove(&file->reserved, round_up_to_block(from), round_down_to_block(to));
  touch_reserved(file);
}

static void make_reserved_durable(struct volume_file *file) {
  if (!file->reserved_changed)
    return;
  ranges_free(&file->durable_reserved);
  ranges_add_all(&file->durable_reserved, &file->reserved);
  file->reserved_changed = false;
}

/* Applies a power loss that leaves `size` bytes. An unsynced reservation survives below that size, because a
 * program may conclude from the size that its fallocate() has survived. */
static void lose_reserved(struct volume_file *file, uint64_t size) {
  if (file->cut && file->cut_survives)
    ranges_remove(&file->durable_reserved, round_up_to_block(file->cut_to), UINT64_MAX);
  release(file, size, UINT64_MAX);
  ranges_add_all(&file->reserved, &file->durable_reserved);
}

/* ---- The journal ---- */

/* Callers hold different locks, so the loop keeps an older number from replacing a newer one. */
void file_touch(struct volume_file *file) {
  const uint64_t running = file->orders->transaction;
  uint64_t seen = file->changed_in;
  while (seen < running && !atomic_compare_exchange_weak(&file->changed_in, &seen, running))
    continue;
}

static void touch_layout(struct volume_file *file) {
  file->layout_in = file->orders->transaction;
  file_touch(file);
}

bool file_needs_commit(const struct volume_file *file, bool data_only) {
  return (data_only ? file->layout_in : file->changed_in) == file->orders->transaction;
}

/* Records the size that ftruncate() or fallocate() has set. */
static void set_size(struct volume_file *file, uint64_t size) {
  file->size = file->resized_to = size;
  file->resized_in = file->orders->transaction;
  file->resized = true;
}

static void make_size_durable(struct volume_file *file, uint64_t size) {
  if (file->cut)
    sectors_blank(&file->sectors, file->cut_to);
  sectors_clean(&file->sectors, SECTOR_CUT);
  file->durable_size = size;
  file->cut = file->resized = false;
}

/* Locks the file. If the journal has committed the file's last resize or reservation, makes it durable now,
 * so that a commit need not visit any file. */
static void lock(struct volume_file *file) {
  pthread_mutex_lock(&file->mutex);
  if (file->resized && file->resized_in != file->orders->transaction)
    make_size_durable(file, file->resized_to);
  if (file->reserved_in != file->orders->transaction)
    make_reserved_durable(file);
}

/* Returns false only if every block of the range has been written before. The underlying file system cannot
 * distinguish written zeros from preallocated space reliably, so zeros after `written_end` count as
 * unwritten. */
static bool may_allocate(const struct volume_file *file, uint64_t offset, uint64_t size) {
  unsigned char block[ALLOCATION_SIZE];
  if (offset + size > file->size)
    return true;
  for (uint64_t at = offset - offset % sizeof block; at < offset + size; at += sizeof block) {
    if (at < file->written_end)
      continue;
    const ssize_t got = pread(file->fd, block, sizeof block, (off_t)at);
    if (got < 0 || is_zero(block, (size_t)got))
      return true;
  }
  return false;
}

static void note_written(struct volume_file *file, uint64_t offset, uint64_t size) {
  if (offset - offset % ALLOCATION_SIZE <= file->written_end && offset + size > file->written_end)
    file->written_end = offset + size;
  file_touch(file);
}

/* ---- Writing and syncing ---- */

/* Returns a copy of a range of clean, and so durable, sectors. Returns NULL if they are all zeros. */
static unsigned char *durable_bytes(const struct volume_file *file, uint64_t first, uint64_t count,
                                    int *status) {
  const uint64_t offset = first * SECTOR_SIZE, size = count * SECTOR_SIZE;
  if (offset >= file->durable_size)
    return NULL;
  unsigned char *bytes = xcalloc(1, size);
  const ssize_t got = pread(file->fd, bytes, size, (off_t)offset);
  if (got < 0)
    *status = -errno;
  if (got > 0 && !is_zero(bytes, size))
    return bytes;
  free(bytes);
  return NULL;
}

/* Saves the durable content of the clean sectors in [from, to), and puts them into `state`. */
static int keep(struct volume_file *file, uint64_t from, uint64_t to, enum sector_state state,
                uint64_t order) {
  struct extent extent = {.state = state};
  int status = 0;
  for (uint64_t at = from;
       status == 0 && sectors_next_clean(&file->sectors, at, to, &extent.first, &extent.count);
       at = extent.first + extent.count) {
    extent.order = order + (extent.first - from);
    extent.kept = durable_bytes(file, extent.first, extent.count, &status);
    if (status == 0)
      sectors_add(&file->sectors, extent);
  }
  return status;
}

/* Marks the bytes [offset, offset + size) as dirty. Call it before they change. */
static int make_dirty(struct volume_file *file, uint64_t offset, uint64_t size) {
  const uint64_t from = sector_of(offset), to = sectors_up_to(offset + size);
  const uint64_t order = atomic_fetch_add(&file->orders->next, to - from);
  sectors_revive(&file->sectors, from, to, order);
  return keep(file, from, to, SECTOR_DIRTY, order);
}

static uint64_t settle(struct volume_file *file) {
  make_size_durable(file, file->size);
  make_reserved_durable(file);
  if (file->allocates_from != UINT64_MAX)
    touch_layout(file);
  file->allocates_from = UINT64_MAX;
  return sectors_clean(&file->sectors, SECTOR_DIRTY) * SECTOR_SIZE;
}

static void write_back(struct volume_file *file) {
  if (file->sectors.kept_bytes > KEPT_LIMIT || file->sectors.count > EXTENTS_LIMIT)
    settle(file);
}

ssize_t file_write(struct volume_file *file, const void *data, size_t size, uint64_t offset) {
  lock(file);
  ssize_t written = make_dirty(file, offset, size);
  if (written == 0) {
    if (offset < file->allocates_from && may_allocate(file, offset, size))
      file->allocates_from = offset;
    written = pwrite(file->fd, data, size, (off_t)offset);
    if (written < 0)
      written = -errno;
    else if (offset + (uint64_t)written > file->size)
      file->size = offset + (uint64_t)written;
    if (written > 0)
      note_written(file, offset, (uint64_t)written);
    write_back(file);
  }
  pthread_mutex_unlock(&file->mutex);
  return written;
}

/* Records a truncation to `size`, and saves any durable content that it removes. */
static int record_truncation(struct volume_file *file, uint64_t size) {
  const uint64_t durable = file->cut ? file->cut_to : file->durable_size;
  const uint64_t end_sector = sectors_up_to(size);
  if (size >= durable && !file->cut) {
    /* Only unsynced growth is removed, so there is nothing to undo. */
    sectors_forget(&file->sectors, end_sector);
    return 0;
  }
  sectors_cut(&file->sectors, end_sector);
  if (size >= durable)
    return 0;
  const int status = keep(file, sector_of(size), sectors_up_to(durable), SECTOR_CUT, 0);
  if (status != 0)
    return status;
  if (!file->cut)
    file->cut_order = atomic_fetch_add(&file->orders->next, 1);
  file->cut = true;
  file->cut_to = size;
  return 0;
}

int file_resize(struct volume_file *file, uint64_t size) {
  lock(file);
  int status = size < file->size ? record_truncation(file, size) : 0;
  if (status == 0 && ftruncate(file->fd, (off_t)size) != 0)
    status = -errno;
  if (status == 0) {
    /* Dropping an unsynced append leaves the size in the journal as it was. */
    if (size < file->size && size == (file->resized ? file->resized_to : file->durable_size))
      file_touch(file);
    else
      touch_layout(file);
    /* As on ext4, a truncation to the current size also releases the space beyond it. */
    if (size <= file->size)
      release(file, size, UINT64_MAX);
    set_size(file, size);
    file->written_end = least(file->written_end, size);
    if (size <= file->allocates_from)
      file->allocates_from = UINT64_MAX;
  }
  write_back(file);
  pthread_mutex_unlock(&file->mutex);
  return status;
}

int file_allocate(struct volume_file *file, int mode, uint64_t offset, uint64_t size) {
  const bool clears = (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0;
  if ((mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0)
    return -EOPNOTSUPP;
  lock(file);
  int status = 0;
  if (clears && offset < file->size)
    status = make_dirty(file, offset, least(size, file->size - offset));
  if (status == 0 && fallocate(file->fd, mode, (off_t)offset, (off_t)size) != 0)
    status = -errno;
  if (status == 0 && !(mode & FALLOC_FL_KEEP_SIZE) && offset + size > file->size)
    set_size(file, offset + size);
  if (status == 0 && (mode & FALLOC_FL_PUNCH_HOLE))
    release(file, offset, offset + size);
  else if (status == 0)
    reserve(file, offset, offset + size);
  if (clears)
    file->written_end = least(file->written_end, offset);
  touch_layout(file);
  pthread_mutex_unlock(&file->mutex);
  return status;
}

static bool has_hole(const struct volume_file *file, struct byte_range range) {
  const off_t hole = lseek(file->fd, (off_t)range.from, SEEK_HOLE);
  return hole >= 0 && (uint64_t)hole < range.to;
}

bool file_needs_space(struct volume_file *file, uint64_t offset, uint64_t size) {
  struct byte_range gap = {.to = offset};
  bool needs = false;
  lock(file);
  while (!needs && ranges_next_gap(&file->reserved, gap.to, offset + size, &gap))
    needs = gap.to > file->size || has_hole(file, gap);
  pthread_mutex_unlock(&file->mutex);
  return needs;
}

void file_restore_reserved(struct volume_file *file, struct byte_range range) {
  assert(!file->reserved_changed);
  ranges_add(&file->reserved, range.from, range.to);
  ranges_add(&file->durable_reserved, range.from, range.to);
}

int file_sync(struct volume_file *file, uint64_t *synced) {
  lock(file);
  /* Hold the lock during the sync, because concurrent writes could not be distinguished from the synced
   * ones. */
  const int status = fdatasync(file->fd) == 0 ? 0 : -errno;
  if (status == 0)
    *synced = settle(file);
  pthread_mutex_unlock(&file->mutex);
  return status;
}

void file_doom(struct volume_file *file) {
  lock(file);
  sectors_turn(&file->sectors, SECTOR_DIRTY, SECTOR_DOOMED);
  pthread_mutex_unlock(&file->mutex);
}

void file_doom_unreported(struct volume_file *file) {
  lock(file);
  if (sectors_count(&file->sectors, SECTOR_DIRTY) > 0)
    file->unreported_failure = true;
  sectors_turn(&file->sectors, SECTOR_DIRTY, SECTOR_DOOMED);
  pthread_mutex_unlock(&file->mutex);
}

bool file_is_clean(struct volume_file *file) {
  lock(file);
  const bool clean =
      file->sectors.count == 0 && !file->cut && file->size == file->durable_size && !file->reserved_changed;
  pthread_mutex_unlock(&file->mutex);
  return clean;
}

uint64_t file_dirty_bytes(struct volume_file *file) {
  lock(file);
  const uint64_t count =
      sectors_count(&file->sectors, SECTOR_DIRTY) + sectors_count(&file->sectors, SECTOR_DOOMED);
  pthread_mutex_unlock(&file->mutex);
  return count * SECTOR_SIZE;
}

/* -- Power loss ------------------------------------------------------------------------------------------ */

/* Restores the durable content of one sector, with zeros from offset `end` on. */
static int restore(const struct volume_file *file, const struct extent *extent, uint64_t i, uint64_t end) {
  static const unsigned char zeros[SECTOR_SIZE];
  unsigned char bytes[SECTOR_SIZE];
  const uint64_t offset = (extent->first + i) * SECTOR_SIZE;
  memcpy(bytes, extent->kept ? extent->kept + i * SECTOR_SIZE : zeros, SECTOR_SIZE);
  if (end < offset + SECTOR_SIZE) {
    const uint64_t left = end > offset ? end - offset : 0;
    memset(bytes + left, 0, SECTOR_SIZE - left);
  }
  if (pwrite(file->fd, bytes, SECTOR_SIZE, (off_t)offset) == SECTOR_SIZE)
    return 0;
  return errno ? -errno : -EIO;
}

int file_lose(struct volume_file *file, uint64_t *lost) {
  const bool cut = file->cut && file->cut_survives, whole = !file->cut || cut;
  const uint64_t end = cut ? file->cut_to : UINT64_MAX;
  uint64_t size = cut ? file->cut_to : file->durable_size;
  int status = 0;
  for (size_t e = 0; e < file->sectors.count && status == 0; e++) {
    const struct extent *extent = &file->sectors.extents[e];
    for (uint64_t i = 0; i < extent->count && status == 0; i++) {
      const uint64_t sector_end = (extent->first + i + 1) * SECTOR_SIZE;
      if (whole && extent->state == SECTOR_DIRTY && extent->survives && extent->survives[i]) {
        if (least(sector_end, file->size) > size)
          size = least(sector_end, file->size);
        continue;
      }
      *lost += extent->state == SECTOR_CUT ? 0 : SECTOR_SIZE;
      if (extent->state != SECTOR_CUT || !cut)
        status = restore(file, extent, i, end);
    }
  }
  if (status == 0 && ftruncate(file->fd, (off_t)size) != 0)
    status = -errno;
  lose_reserved(file, size);
  return status;
}
