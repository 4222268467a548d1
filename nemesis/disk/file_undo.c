/* file_undo.c: the parts of file.h that go back to a file's durable content: reads after a failed writeback,
 * and power losses. */
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/file_internal.h"
#include "nemesis/disk/fuse_helper.h"

/* A power loss restores this many sectors with one write. */
#define CHUNK_SECTORS 2048u

/* Copies the durable content of a sector of `extent`, with zeros from the file offset `end` on. */
static void copy_durable(const struct extent *extent, uint64_t sector, uint64_t end,
                         unsigned char bytes[SECTOR_SIZE]) {
  assert(sector >= extent->first && sector - extent->first < extent->count);
  const uint64_t offset = sector * SECTOR_SIZE;
  memset(bytes, 0, SECTOR_SIZE);
  if (extent->kept && end > offset)
    memcpy(bytes, extent->kept + (sector - extent->first) * SECTOR_SIZE, least(SECTOR_SIZE, end - offset));
}

static void write_durable(const struct volume_file *file, const void *bytes, size_t size, uint64_t offset) {
  if (file_write_tree(file, bytes, size, offset) != 0)
    fuse_helper_give_up("discard unsynced data");
}

/* ---- Reads ---- */

/* Replaces the doomed sectors in `buffer`, which holds the bytes [from, to). Returns false if there are none.
 */
static bool replace_doomed(const struct volume_file *file, unsigned char *buffer, uint64_t from,
                           uint64_t to) {
  bool any = false;
  for (uint64_t at = from, end; at < to; at = end) {
    const uint64_t sector = at / SECTOR_SIZE;
    const struct extent *extent = sectors_find(&file->sectors, sector);
    unsigned char durable[SECTOR_SIZE];
    end = least(to, (sector + 1) * SECTOR_SIZE);
    if (!extent || extent->state != SECTOR_DOOMED)
      continue;
    copy_durable(extent, sector, file->cut ? file->cut_to : UINT64_MAX, durable);
    memcpy(buffer + (at - from), durable + at % SECTOR_SIZE, end - at);
    any = true;
  }
  return any;
}

size_t file_read_uncached(struct volume_file *file, void *buffer, size_t size, uint64_t offset,
                          bool is_direct) {
  if (file->failures == 0) /* No sector is doomed, so the read need not wait for a running sync. */
    return file_read_tree(file, buffer, size, offset);
  pthread_mutex_lock(&file->mutex);
  const size_t got = file_read_tree(file, buffer, size, offset);
  if (replace_doomed(file, buffer, offset, offset + got) && !is_direct)
    write_durable(file, buffer, got, offset);
  pthread_mutex_unlock(&file->mutex);
  return got;
}

/* ---- Power loss ---- */

static bool survives(const struct volume_file *file, const struct extent *extent, uint64_t sector) {
  return (!file->cut || file->cut_survives) && extent->state == SECTOR_DIRTY && extent->survives &&
         extent->survives[sector - extent->first];
}

static bool is_changed(const struct volume_file *file, const struct extent *extent, uint64_t sector) {
  unsigned char durable[SECTOR_SIZE], written[SECTOR_SIZE] = {0};
  copy_durable(extent, sector, file->cut ? file->cut_to : UINT64_MAX, durable);
  return file_read_tree(file, written, SECTOR_SIZE, sector * SECTOR_SIZE) > 0 &&
         memcmp(durable, written, SECTOR_SIZE) != 0;
}

/* Returns true if a write has changed one of the sectors [from, to) that survive, or that are lost. */
static bool has_change(const struct volume_file *file, uint64_t from, uint64_t to, bool is_surviving) {
  for (uint64_t sector = from; sector < to; sector++) {
    const struct extent *extent = sectors_find(&file->sectors, sector);
    if (!extent || extent->state != SECTOR_DIRTY || survives(file, extent, sector) != is_surviving)
      continue;
    if (is_changed(file, extent, sector))
      return true;
  }
  return false;
}

/* Counts the writes that end up with neither all their old nor all their new content. */
static void count_torn(struct volume_file *file) {
  for (size_t i = 0; i < file->continued.count; i++) {
    const struct byte_range *continued = &file->continued.items[i];
    assert(continued->from > 0);
    file->writes_torn += has_change(file, continued->from - 1, continued->to, true) &&
                         has_change(file, continued->from - 1, continued->to, false);
  }
}

/* Returns the offset at which the last surviving sector ends, or 0 if none survives. */
static uint64_t surviving_end(const struct volume_file *file) {
  for (size_t i = file->sectors.count; i-- > 0;) {
    const struct extent *extent = &file->sectors.extents[i];
    for (uint64_t sector = extent->first + extent->count; extent->survives && sector-- > extent->first;)
      if (survives(file, extent, sector))
        return least((sector + 1) * SECTOR_SIZE, file->size);
  }
  return 0;
}

/* Marks every appended sector as lost that follows a lost one. */
static void close_gaps(struct volume_file *file, uint64_t append_offset) {
  bool has_ended = false;
  for (size_t i = 0; i < file->sectors.count; i++) {
    const struct extent *extent = &file->sectors.extents[i];
    if (extent->state != SECTOR_DIRTY || !extent->survives)
      continue;
    for (uint64_t sector = greatest(extent->first, sector_of(append_offset));
         sector < extent->first + extent->count; sector++) {
      bool *survivor = &extent->survives[sector - extent->first];
      has_ended = has_ended || !*survivor;
      *survivor = !has_ended;
    }
  }
}

static uint64_t count_lost(const struct volume_file *file, const struct extent *extent, uint64_t from,
                           uint64_t to) {
  uint64_t count = 0;
  for (uint64_t sector = from; sector < to; sector++)
    count += !survives(file, extent, sector);
  return count;
}

/* Gives the lost ones of the extent's sectors [from, to) their durable content. */
static void restore_chunk(const struct volume_file *file, const struct extent *extent, uint64_t from,
                          uint64_t to) {
  const uint64_t lost = count_lost(file, extent, from, to), size = (to - from) * SECTOR_SIZE;
  if (lost == 0)
    return;
  const uint64_t end = file->cut && file->cut_survives ? file->cut_to : UINT64_MAX;
  unsigned char *bytes = xcalloc(1, size);
  if (lost < to - from)
    file_read_tree(file, bytes, size, from * SECTOR_SIZE);
  for (uint64_t sector = from; sector < to; sector++)
    if (!survives(file, extent, sector))
      copy_durable(extent, sector, end, bytes + (sector - from) * SECTOR_SIZE);
  write_durable(file, bytes, size, from * SECTOR_SIZE);
  free(bytes);
}

/* Restores the lost sectors before the offset `end`. Returns the number of all discarded bytes. */
static uint64_t restore(const struct volume_file *file, uint64_t end) {
  uint64_t lost = 0;
  for (size_t i = 0; i < file->sectors.count; i++) {
    const struct extent *extent = &file->sectors.extents[i];
    const uint64_t to = least(extent->first + extent->count, sectors_up_to(end));
    if (extent->state == SECTOR_CUT && file->cut_survives)
      continue;
    if (extent->state != SECTOR_CUT)
      lost += count_lost(file, extent, extent->first, extent->first + extent->count);
    for (uint64_t from = extent->first; from < to; from += CHUNK_SECTORS)
      restore_chunk(file, extent, from, least(from + CHUNK_SECTORS, to));
  }
  return lost * SECTOR_SIZE;
}

uint64_t file_lose(struct volume_file *file, bool allows_gaps) {
  const bool cut = file->cut && file->cut_survives;
  const uint64_t old_size = cut ? file->cut_to : file->durable_size;
  const uint64_t old_data_end = least(file->durable_data_end, old_size);
  const uint64_t size = greatest(old_size, surviving_end(file));
  if (!allows_gaps)
    close_gaps(file, old_data_end);
  count_torn(file);
  /* All bytes after `end` are zeros, which a truncation produces at once however many there are. */
  const uint64_t new_data_end = surviving_end(file), end = greatest(old_size, new_data_end);
  const uint64_t lost = restore(file, end);
  if (ftruncate(file->fd, (off_t)end) != 0 || (size > end && ftruncate(file->fd, (off_t)size) != 0))
    fuse_helper_give_up("discard unsynced data");
  file_lose_reserved(file, size);
  file->size = size;
  file->data_end = greatest(old_data_end, least(new_data_end, file->data_end));
  return lost;
}
