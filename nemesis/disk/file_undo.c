/* file_undo.c: the parts of file.h that go back to a file's durable content: reads after a failed writeback,
 * and power losses. */
#include <assert.h>
#include <errno.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/disk/file_internal.h"

/* Copies the durable content of a sector of `extent`, with zeros from the file offset `end` on. */
static void copy_durable(const struct extent *extent, uint64_t sector, uint64_t end,
                         unsigned char bytes[SECTOR_SIZE]) {
  assert(sector >= extent->first && sector - extent->first < extent->count);
  const uint64_t offset = sector * SECTOR_SIZE;
  memset(bytes, 0, SECTOR_SIZE);
  if (extent->kept && end > offset)
    memcpy(bytes, extent->kept + (sector - extent->first) * SECTOR_SIZE, least(SECTOR_SIZE, end - offset));
}

static int write_exactly(const struct volume_file *file, const void *bytes, size_t size, uint64_t offset) {
  const ssize_t written = pwrite(file->fd, bytes, size, (off_t)offset);
  if (written < 0)
    return -errno;
  return (size_t)written == size ? 0 : -EIO;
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

static ssize_t read_current(const struct volume_file *file, void *buffer, size_t size, uint64_t offset) {
  const ssize_t got = pread(file->fd, buffer, size, (off_t)offset);
  return got < 0 ? -errno : got;
}

ssize_t file_read_uncached(struct volume_file *file, void *buffer, size_t size, uint64_t offset,
                           bool is_direct) {
  if (file->failures == 0) /* No sector is doomed, so the read need not wait for a running sync. */
    return read_current(file, buffer, size, offset);
  pthread_mutex_lock(&file->mutex);
  const ssize_t got = read_current(file, buffer, size, offset);
  int status = 0;
  if (got > 0 && replace_doomed(file, buffer, offset, offset + (uint64_t)got) && !is_direct)
    status = write_exactly(file, buffer, (size_t)got, offset);
  pthread_mutex_unlock(&file->mutex);
  return status != 0 ? status : got;
}

/* ---- Power loss ---- */

static bool survives(const struct volume_file *file, const struct extent *extent, uint64_t sector) {
  return (!file->cut || file->cut_survives) && extent->state == SECTOR_DIRTY && extent->survives &&
         extent->survives[sector - extent->first];
}

static bool is_changed(const struct volume_file *file, const struct extent *extent, uint64_t sector) {
  unsigned char durable[SECTOR_SIZE], written[SECTOR_SIZE] = {0};
  copy_durable(extent, sector, file->cut ? file->cut_to : UINT64_MAX, durable);
  return pread(file->fd, written, SECTOR_SIZE, (off_t)(sector * SECTOR_SIZE)) > 0 &&
         memcmp(durable, written, SECTOR_SIZE) != 0;
}

/* Returns true if the sectors [from, to) end up with neither all their old nor all their new content. */
static bool is_torn(const struct volume_file *file, uint64_t from, uint64_t to) {
  bool has_new = false, has_old = false;
  for (uint64_t sector = from; sector < to && !(has_new && has_old); sector++) {
    const struct extent *extent = sectors_find(&file->sectors, sector);
    if (!extent || extent->state != SECTOR_DIRTY)
      continue;
    bool *has = survives(file, extent, sector) ? &has_new : &has_old;
    *has = *has || is_changed(file, extent, sector);
  }
  return has_new && has_old;
}

int file_lose(struct volume_file *file, uint64_t *lost) {
  const bool cut = file->cut && file->cut_survives;
  uint64_t size = cut ? file->cut_to : file->durable_size;
  int status = 0;
  for (size_t i = 0; i < file->continued.count; i++) {
    assert(file->continued.items[i].from > 0);
    file->writes_torn += is_torn(file, file->continued.items[i].from - 1, file->continued.items[i].to);
  }
  for (size_t i = 0; i < file->sectors.count && status == 0; i++) {
    const struct extent *extent = &file->sectors.extents[i];
    for (uint64_t sector = extent->first; sector < extent->first + extent->count && status == 0; sector++) {
      const uint64_t end = least((sector + 1) * SECTOR_SIZE, file->size);
      unsigned char durable[SECTOR_SIZE];
      if (survives(file, extent, sector)) {
        size = end > size ? end : size;
        continue;
      }
      if (extent->state == SECTOR_CUT && cut)
        continue;
      *lost += extent->state == SECTOR_CUT ? 0 : SECTOR_SIZE;
      copy_durable(extent, sector, cut ? file->cut_to : UINT64_MAX, durable);
      status = write_exactly(file, durable, SECTOR_SIZE, sector * SECTOR_SIZE);
    }
  }
  if (status == 0 && ftruncate(file->fd, (off_t)size) != 0)
    status = -errno;
  file_lose_reserved(file, size);
  return status;
}
