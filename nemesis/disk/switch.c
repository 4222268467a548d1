#include <errno.h>
#include <linux/falloc.h>
#include <time.h>

#include "nemesis/disk/volume.h"

void switch_init(struct fault_switch *faults) {
  pthread_condattr_t monotonic;
  pthread_condattr_init(&monotonic);
  pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
  pthread_mutex_init(&faults->mutex, NULL);
  pthread_cond_init(&faults->changed, &monotonic);
  pthread_condattr_destroy(&monotonic);
}

void switch_set(struct volume_mount *mount, const struct disk_fault *fault) {
  struct fault_switch *faults = &mount->faults;
  pthread_mutex_lock(&faults->mutex);
  faults->fault = *fault;
  faults->setting++;
  random_seed(&faults->random, fault->draw);
  if (mount->is_shared)
    mount->kept_ns = fault->late_ns;
  pthread_cond_broadcast(&faults->changed);
  pthread_mutex_unlock(&faults->mutex);
  calls_set(&mount->calls, fault);
}

static int draw(struct volume_mount *mount, double chance, _Atomic uint64_t *errors) {
  if (chance <= 0 || (chance < 1 && !random_chance(&mount->faults.random, chance)))
    return 0;
  atomic_fetch_add(errors, 1);
  return EIO;
}

/* Waits until the delay has passed or the fault setting changes. */
static void wait_out(struct fault_switch *faults, int64_t delay_ns, _Atomic uint64_t *delayed) {
  if (delay_ns <= 0)
    return;
  const int64_t end_ns = time_monotonic_ns() + delay_ns;
  const struct timespec end = {.tv_sec = end_ns / NS_PER_S, .tv_nsec = end_ns % NS_PER_S};
  const uint64_t setting = faults->setting;
  atomic_fetch_add(delayed, 1);
  while (faults->setting == setting &&
         pthread_cond_timedwait(&faults->changed, &faults->mutex, &end) != ETIMEDOUT)
    continue;
}

void switch_wait_while_hung(struct volume_mount *mount) {
  struct fault_switch *faults = &mount->faults;
  pthread_mutex_lock(&faults->mutex);
  if (faults->fault.hangs)
    atomic_fetch_add(&mount->tally.held, 1);
  while (faults->fault.hangs)
    pthread_cond_wait(&faults->changed, &faults->mutex);
  pthread_mutex_unlock(&faults->mutex);
}

void switch_list(struct volume_mount *mount) {
  pthread_mutex_lock(&mount->faults.mutex);
  wait_out(&mount->faults, mount->faults.fault.read_delay_ns, &mount->tally.reads_delayed);
  pthread_mutex_unlock(&mount->faults.mutex);
}

int switch_read(struct volume_mount *mount) {
  pthread_mutex_lock(&mount->faults.mutex);
  wait_out(&mount->faults, mount->faults.fault.read_delay_ns, &mount->tally.reads_delayed);
  const int number = draw(mount, mount->faults.fault.read_error, &mount->tally.read_errors);
  pthread_mutex_unlock(&mount->faults.mutex);
  return number;
}

static int no_space(struct volume_mount *mount, const struct disk_fault *fault) {
  atomic_fetch_add(&mount->tally.no_space, 1);
  return fault->quota ? EDQUOT : ENOSPC;
}

static struct disk_fault present_fault(struct volume_mount *mount) {
  pthread_mutex_lock(&mount->faults.mutex);
  struct disk_fault fault = mount->faults.fault;
  pthread_mutex_unlock(&mount->faults.mutex);
  fault.full = fault.full || time_monotonic_ns() < mount->calls.full_until_ns;
  return fault;
}

/* Returns how many bytes of a write a full disk accepts, or 0. ext4 fills the last block that it has, so a
 * write that crosses a block boundary ends there. The kernel may already have split the write at that
 * boundary, and then stops at the second request. */
static size_t part_that_fits(uint64_t offset, size_t size) {
  const size_t used = offset % ALLOCATION_SIZE;
  if (used + size > ALLOCATION_SIZE || (used > 0 && used + size == ALLOCATION_SIZE))
    return ALLOCATION_SIZE - used;
  /* A log of small records would cross a boundary a little later, but here it cannot grow that far. Aligned
   * records never cross one, and neither does the first write to a block. */
  const bool is_aligned = ALLOCATION_SIZE % size == 0 && used % size == 0;
  return used == 0 || is_aligned ? 0 : size / 2;
}

/* Cuts the first write to each file short that does not fit. Returns false if nothing is accepted. */
static bool cut_short(struct volume_mount *mount, struct volume_file *file, uint64_t offset, size_t *size) {
  pthread_mutex_lock(&mount->faults.mutex);
  const uint64_t setting = mount->faults.setting;
  pthread_mutex_unlock(&mount->faults.mutex);
  const size_t part = part_that_fits(offset, *size);
  if (part == 0 || atomic_exchange(&file->short_write_setting, setting) == setting)
    return false;
  *size = part;
  return true;
}

int switch_write(struct volume_mount *mount, struct disk_inode *inode, uint64_t offset, size_t *size,
                 enum write_origin origin) {
  int number = origin == WRITE_FROM_MAPPING ? calls_record_writeback(mount, inode)
                                            : calls_record(mount, CALL_WRITE, inode, NULL);
  if (number != 0)
    return number;
  pthread_mutex_lock(&mount->faults.mutex);
  number = draw(mount, mount->faults.fault.write_error, &mount->tally.write_errors);
  pthread_mutex_unlock(&mount->faults.mutex);
  const struct disk_fault fault = present_fault(mount);
  if (number != 0 || !fault.full)
    return number;
  if (!fault.full_for_all && !file_needs_space(&inode->file, offset, *size))
    return 0;
  number = no_space(mount, &fault);
  return origin == WRITE_BUFFERED && cut_short(mount, &inode->file, offset, size) ? 0 : number;
}

int switch_allocate(struct volume_mount *mount, struct disk_inode *inode, int mode, uint64_t offset,
                    uint64_t size) {
  const int number = calls_record(mount, CALL_RESIZE, inode, NULL);
  const struct disk_fault fault = present_fault(mount);
  if (number != 0 || !fault.full)
    return number;
  const bool allocates = !(mode & FALLOC_FL_PUNCH_HOLE) && file_needs_space(&inode->file, offset, size);
  return fault.full_for_all || allocates ? no_space(mount, &fault) : 0;
}

bool switch_is_off(struct volume_mount *mount) {
  return present_fault(mount).off;
}

bool switch_loses_power(struct volume_mount *mount) {
  const struct disk_fault fault = present_fault(mount);
  return fault.fades || fault.off;
}

/* The kernel truncates a direct append that fails, which must not remove one that a power loss interrupts. */
int switch_resize(struct volume_mount *mount, struct disk_inode *inode) {
  return switch_is_off(mount) ? EIO : calls_record(mount, CALL_RESIZE, inode, NULL);
}

bool switch_reports_full(struct volume_mount *mount) {
  const struct disk_fault fault = present_fault(mount);
  return fault.full && !fault.quota;
}

int switch_grow(struct volume_mount *mount, enum disk_call call, struct disk_inode *inode, const char *name) {
  const int number = calls_record(mount, call, inode, name);
  const struct disk_fault fault = present_fault(mount);
  return number == 0 && fault.full ? no_space(mount, &fault) : number;
}

int switch_sync(struct volume_mount *mount, struct disk_inode *inode) {
  struct fault_switch *faults = &mount->faults;
  atomic_fetch_add(&mount->tally.syncs, 1);
  pthread_mutex_lock(&faults->mutex);
  wait_out(faults, faults->fault.sync_delay_ns, &mount->tally.syncs_delayed);
  while (faults->fault.fades)
    pthread_cond_wait(&faults->changed, &faults->mutex);
  const int number =
      faults->fault.off ? EIO : draw(mount, faults->fault.sync_error, &mount->tally.sync_errors);
  pthread_mutex_unlock(&faults->mutex);
  return number != 0 ? number : calls_record(mount, CALL_SYNC, inode, NULL);
}
