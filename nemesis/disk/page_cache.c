/* page_cache.c: corrects the kernel's cache where FUSE differs from ext4. FUSE does not cache a page of which
 * only a part was written, and newer kernels do cache the data of a write that the disk refuses.
 *
 * Both corrections wait uninterruptibly for the lock of a page, which a request to this process may hold. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "nemesis/disk/volume.h"

/* The other threads remain to serve the reads that hold such locks. */
#define FILLERS_MAX (DISK_THREADS / 2)
/* A write keeps its last page locked until the reply if that is not cached, and so cannot be read either. */
#define DROP_WAIT_NS (10 * NS_PER_MS)

void page_cache_fill(struct volume_mount *mount, struct disk_inode *inode, struct byte_range range) {
  assert(!mount->is_shared);
  struct byte_range page;
  if (mount->cache_fillers++ < FILLERS_MAX) {
    while (file_take_partial_page(&inode->file, range, &page)) {
      struct fuse_bufvec source = FUSE_BUFVEC_INIT(page.to - page.from);
      source.buf[0].flags = FUSE_BUF_IS_FD | FUSE_BUF_FD_SEEK;
      source.buf[0].fd = inode->fd;
      source.buf[0].pos = (off_t)page.from;
      fuse_lowlevel_notify_store(mount->session, (fuse_ino_t)(uintptr_t)inode, (off_t)page.from, &source,
                                 FUSE_BUF_NO_SPLICE);
    }
  }
  mount->cache_fillers--;
}

struct page_drop {
  uint32_t device; /* The descriptor through which requests arrive. */
  struct {
    struct fuse_out_header header;
    struct fuse_notify_inval_inode_out pages;
  } message;
};

/* This thread keeps only a clone of the device open. If the process is killed before it replies to the write,
 * the device is therefore closed, which ends the write and with it the wait of this thread. */
static void *drop_pages(void *argument) {
  struct page_drop drop = *(struct page_drop *)argument;
  free(argument);
  if (close_range(drop.device + 1, ~0u, CLOSE_RANGE_UNSHARE) != 0)
    return NULL; /* Kernels without this call drop the pages themselves. */
  const int clone = open("/dev/fuse", O_RDWR | O_CLOEXEC);
  if (clone < 0 || ioctl(clone, FUSE_DEV_IOC_CLONE, &drop.device) != 0 ||
      close_range(drop.device, drop.device, 0) != 0 ||
      (write(clone, &drop.message, sizeof drop.message) < 0 && errno != ENOENT))
    log_warn("reads may return the data of a refused write: %s", strerror(errno));
  return NULL; /* The thread's descriptors end with it. */
}

void page_cache_drop_refused(struct volume_mount *mount, fuse_ino_t number, off_t offset, size_t size) {
  assert(!mount->is_shared);
  struct page_drop *drop = xmalloc(sizeof *drop);
  *drop =
      (struct page_drop){.device = (uint32_t)fuse_session_fd(mount->session),
                         .message.header = {.len = sizeof drop->message, .error = FUSE_NOTIFY_INVAL_INODE},
                         .message.pages = {.ino = number, .off = offset, .len = (int64_t)size}};
  const int64_t end_ns = time_wall_ns() + DROP_WAIT_NS;
  const struct timespec end = {.tv_sec = end_ns / NS_PER_S, .tv_nsec = end_ns % NS_PER_S};
  pthread_t thread;
  if (pthread_create(&thread, NULL, drop_pages, drop) != 0)
    free(drop);
  else if (pthread_timedjoin_np(thread, NULL, &end) != 0)
    pthread_detach(thread);
}
