#include "nemesis/disk/file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/file_internal.h"
#include "nemesis/disk/fuse_helper.h"
#include "nemesis/disk/tree_errors.h"

/* Like the kernel, write a file back without a sync once its unsynced state exceeds these limits. */
#define KEPT_LIMIT (32u << 20)
#define EXTENTS_LIMIT 8192

/* Extends a range to whole pages, which are the unit of writeback. */
static struct byte_range pages_of(struct byte_range range) {
  const uint64_t mask = (uint64_t)getpagesize() - 1;
  assert(range.from <= range.to && range.to <= WHOLE_FILE.to);
  return (struct byte_range){range.from & ~mask, (range.to + mask) & ~mask};
}

void file_init(struct volume_file *file, struct orders *orders, uint64_t size) {
  *file = (struct volume_file){.orders = orders, .fd = -1, .size = size, .durable_size = size};
  file->data_end = file->durable_data_end = size;
  /* Like ext4, assume that the running transaction has changed an inode that was not in memory. */
  file->changed_in = file->layout_in = orders->transaction;
  pthread_mutex_init(&file->mutex, NULL);
}

void file_free(struct volume_file *file) {
  sectors_free(&file->sectors);
  ranges_free(&file->reserved);
  ranges_free(&file->durable_reserved);
  ranges_free(&file->allocating);
  ranges_free(&file->continued);
  ranges_free(&file->partial_pages);
  pthread_mutex_destroy(&file->mutex);
}

static bool is_zero(const unsigned char *bytes, size_t size) {
  return size == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}

/* ---- The underlying file ---- */

size_t file_read_tree(const struct volume_file *file, void *buffer, size_t size, uint64_t offset) {
  const ssize_t got = pread(file->fd, buffer, size, (off_t)offset);
  if (got < 0)
    fuse_helper_give_up("read a file");
  return (size_t)got;
}

/* A machine that runs out of space writes a part first, and reports the cause only to the next call. */
int file_write_tree(const struct volume_file *file, const void *data, size_t size, uint64_t offset) {
  for (size_t done = 0; done < size;) {
    const ssize_t written = pwrite(file->fd, (const char *)data + done, size - done, (off_t)(offset + done));
    if (written < 0)
      return tree_error("write a file");
    done += (size_t)written;
  }
  return 0;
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

void file_lose_reserved(struct volume_file *file, uint64_t size) {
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
  if (file->cut) {
    sectors_blank(&file->sectors, file->cut_to);
    file->durable_data_end = least(file->durable_data_end, file->cut_to);
  }
  sectors_clean(&file->sectors, SECTOR_CUT, 0, UINT64_MAX);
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

static void lock_for_change(struct volume_file *file) {
  lock(file);
  if (file->dirtied_ns == 0)
    file->dirtied_ns = time_monotonic_ns();
}

static bool is_clean(const struct volume_file *file) {
  return file->sectors.count == 0 && !file->cut && file->size == file->durable_size &&
         !file->reserved_changed;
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
    if (is_zero(block, file_read_tree(file, block, sizeof block, at)))
      return true;
  }
  return false;
}

/* A mapped page or a direct write is padded to whole blocks, so the zeros at its end are space for the next
 * append. Returns the size without them. */
static size_t unpadded_size(const unsigned char *data, size_t size) {
  size_t end = size;
  while (end > 0 && size - end < (size_t)getpagesize() && data[end - 1] == 0)
    end--;
  return end;
}

static void note_written(struct volume_file *file, uint64_t offset, uint64_t size, uint64_t data_size) {
  if (offset - offset % ALLOCATION_SIZE <= file->written_end && offset + size > file->written_end)
    file->written_end = offset + size;
  file->size = greatest(file->size, offset + size);
  file->data_end = greatest(file->data_end, offset + data_size);
  file_touch(file);
}

/* ---- Writing and syncing ---- */

/* Returns a copy of a range of clean, and so durable, sectors. Returns NULL if they are all zeros. */
static unsigned char *durable_bytes(const struct volume_file *file, uint64_t first, uint64_t count) {
  const uint64_t offset = first * SECTOR_SIZE, size = count * SECTOR_SIZE;
  if (offset >= file->durable_size)
    return NULL;
  unsigned char *bytes = xcalloc(1, size);
  if (!is_zero(bytes, file_read_tree(file, bytes, size, offset)))
    return bytes;
  free(bytes);
  return NULL;
}

/* Saves the durable content of the clean sectors in [from, to), and puts them into `state`. */
static void keep(struct volume_file *file, uint64_t from, uint64_t to, enum sector_state state,
                 uint64_t order) {
  /* Truncating a large file, or punching a large hole, must not load it into memory. */
  file->exceeds_undo = (to - from) * SECTOR_SIZE > KEPT_LIMIT;
  if (file->exceeds_undo)
    return;
  struct extent extent = {.state = state};
  for (uint64_t at = from; sectors_next_clean(&file->sectors, at, to, &extent.first, &extent.count);
       at = extent.first + extent.count) {
    extent.order = order + (extent.first - from);
    extent.kept = durable_bytes(file, extent.first, extent.count);
    sectors_add(&file->sectors, extent);
  }
}

/* Marks the bytes [offset, offset + size) as dirty. Call it before they change. */
static void make_dirty(struct volume_file *file, uint64_t offset, uint64_t size) {
  const uint64_t from = sector_of(offset), to = sectors_up_to(offset + size);
  const uint64_t order = atomic_fetch_add(&file->orders->next, to - from);
  sectors_revive(&file->sectors, from, to, order);
  keep(file, from, to, SECTOR_DIRTY, order);
}

/* Ends the writeback of these pages, with or without success. */
static void forget_writes(struct volume_file *file, struct byte_range pages) {
  ranges_remove(&file->partial_pages, pages.from, pages.to);
  ranges_remove(&file->continued, sector_of(pages.from), sector_of(pages.to) + 1);
}

/* Makes these pages durable, with the size and the blocks that they need. Returns the number of synced bytes.
 */
static uint64_t settle(struct volume_file *file, struct byte_range pages) {
  const uint64_t size = file->resized ? file->resized_to : file->durable_size;
  const uint64_t needed = least(pages.to, file->size);
  make_size_durable(file, needed > size ? needed : size);
  file->durable_data_end = greatest(file->durable_data_end, least(pages.to, file->data_end));
  make_reserved_durable(file);
  if (ranges_next(&file->allocating, pages.from) < pages.to)
    touch_layout(file);
  ranges_remove(&file->allocating, pages.from, pages.to);
  forget_writes(file, pages);
  const uint64_t synced =
      sectors_clean(&file->sectors, SECTOR_DIRTY, sector_of(pages.from), sector_of(pages.to));
  if (is_clean(file))
    file->dirtied_ns = 0;
  else if (sectors_count(&file->sectors, SECTOR_DIRTY) == 0)
    file->dirtied_ns = time_monotonic_ns(); /* Doomed sectors remain, but no writeback takes them. */
  return synced * SECTOR_SIZE;
}

/* Updates `continued` and `partial_pages` for a write. */
static void note_bounds(struct volume_file *file, struct byte_range write, bool is_buffered) {
  const struct byte_range pages = pages_of(write);
  const uint64_t page_size = (uint64_t)getpagesize();
  ranges_add(&file->continued, sector_of(write.from) + 1, sectors_up_to(write.to));
  ranges_remove(&file->partial_pages, pages.from, pages.to);
  if (is_buffered && write.from > pages.from)
    ranges_add(&file->partial_pages, pages.from, pages.from + page_size);
  if (is_buffered && write.to < pages.to)
    ranges_add(&file->partial_pages, pages.to - page_size, pages.to);
}

static uint64_t write_back(struct volume_file *file) {
  const bool has_resize = file->cut || file->resized;
  const uint64_t written = settle(file, WHOLE_FILE);
  if (has_resize)
    file->orders->is_commit_due = true;
  return written;
}

static void unlock_after_change(struct volume_file *file) {
  if (file->exceeds_undo || file->sectors.kept_bytes > KEPT_LIMIT || file->sectors.count > EXTENTS_LIMIT)
    write_back(file);
  file->exceeds_undo = false;
  pthread_mutex_unlock(&file->mutex);
}

int file_write(struct volume_file *file, const void *data, size_t size, uint64_t offset, bool is_buffered) {
  lock_for_change(file);
  make_dirty(file, offset, size);
  if (may_allocate(file, offset, size))
    ranges_add(&file->allocating, offset, offset + size);
  note_bounds(file, (struct byte_range){offset, offset + size}, is_buffered);
  const int status = file_write_tree(file, data, size, offset);
  if (status == 0)
    note_written(file, offset, size, is_buffered ? size : unpadded_size(data, size));
  unlock_after_change(file);
  return status;
}

/* Records a truncation to `size`, and saves any durable content that it removes. */
static void record_truncation(struct volume_file *file, uint64_t size) {
  const uint64_t durable = file->cut ? file->cut_to : file->durable_size;
  const uint64_t end_sector = sectors_up_to(size);
  if (size >= durable && !file->cut) {
    /* Only unsynced growth is removed, so there is nothing to undo. */
    sectors_forget(&file->sectors, end_sector);
    return;
  }
  sectors_cut(&file->sectors, end_sector);
  if (size >= durable)
    return;
  keep(file, sector_of(size), sectors_up_to(durable), SECTOR_CUT, 0);
  if (!file->cut)
    file->cut_order = atomic_fetch_add(&file->orders->next, 1);
  file->cut = true;
  file->cut_to = size;
}

int file_resize(struct volume_file *file, uint64_t size) {
  lock_for_change(file);
  if (size < file->size)
    record_truncation(file, size);
  const int status = ftruncate(file->fd, (off_t)size) == 0 ? 0 : tree_error("resize a file");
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
    file->data_end = least(file->data_end, size);
    ranges_remove(&file->allocating, size, UINT64_MAX);
    ranges_remove(&file->continued, sectors_up_to(size), UINT64_MAX);
  }
  unlock_after_change(file);
  return status;
}

int file_allocate(struct volume_file *file, int mode, uint64_t offset, uint64_t size) {
  const bool clears = (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0;
  if ((mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0)
    return -EOPNOTSUPP;
  lock_for_change(file);
  if (clears && offset < file->size)
    make_dirty(file, offset, least(size, file->size - offset));
  int status = 0;
  if (fallocate(file->fd, mode, (off_t)offset, (off_t)size) != 0) {
    tree_note_lack("fallocate");
    status = tree_error("preallocate a file");
  }
  if (status == 0 && !(mode & FALLOC_FL_KEEP_SIZE) && offset + size > file->size)
    set_size(file, offset + size);
  if (status == 0 && (mode & FALLOC_FL_PUNCH_HOLE))
    release(file, offset, offset + size);
  else if (status == 0)
    reserve(file, offset, offset + size);
  if (clears)
    file->written_end = least(file->written_end, offset);
  touch_layout(file);
  unlock_after_change(file);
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

bool file_has_unwritten_space(const struct volume_file *file) {
  return file->reserved.count > 0 || file->data_end < file->size;
}

void file_restore_space(struct volume_file *file, uint64_t data_end, const struct ranges *reserved) {
  assert(is_clean(file));
  file->data_end = file->durable_data_end = least(data_end, file->size);
  ranges_add_all(&file->reserved, reserved);
  ranges_add_all(&file->durable_reserved, reserved);
}

uint64_t file_sync(struct volume_file *file, struct byte_range range) {
  lock(file);
  /* Hold the lock during the sync, because concurrent writes could not be distinguished from the synced
   * ones. */
  if (fdatasync(file->fd) != 0)
    fuse_helper_give_up("sync a file");
  const uint64_t synced = settle(file, pages_of(range));
  pthread_mutex_unlock(&file->mutex);
  return synced;
}

uint64_t file_write_back(struct volume_file *file) {
  lock(file);
  const uint64_t written = write_back(file);
  pthread_mutex_unlock(&file->mutex);
  return written;
}

void file_doom(struct volume_file *file, struct byte_range range, int number) {
  assert(number > 0);
  const struct byte_range pages = pages_of(range);
  lock(file);
  if (sectors_doom(&file->sectors, sector_of(pages.from), sector_of(pages.to))) {
    file->failure_errno = number;
    file->failures++;
  }
  forget_writes(file, pages);
  pthread_mutex_unlock(&file->mutex);
}

bool file_take_partial_page(struct volume_file *file, struct byte_range range, struct byte_range *page) {
  const struct byte_range pages = pages_of(range);
  lock(file);
  const uint64_t from = ranges_next(&file->partial_pages, pages.from);
  const bool found = from < least(pages.to, file->size);
  if (found) {
    *page = pages_of((struct byte_range){from, from + 1});
    ranges_remove(&file->partial_pages, page->from, page->to);
    page->to = least(page->to, file->size);
  }
  pthread_mutex_unlock(&file->mutex);
  return found;
}

bool file_is_clean(struct volume_file *file) {
  lock(file);
  const bool clean = is_clean(file);
  pthread_mutex_unlock(&file->mutex);
  return clean;
}

bool file_may_be_dirty(const struct volume_file *file) {
  return file->dirtied_ns != 0;
}

uint64_t file_dirty_bytes(struct volume_file *file) {
  lock(file);
  const uint64_t count =
      sectors_count(&file->sectors, SECTOR_DIRTY) + sectors_count(&file->sectors, SECTOR_DOOMED);
  pthread_mutex_unlock(&file->mutex);
  return count * SECTOR_SIZE;
}
