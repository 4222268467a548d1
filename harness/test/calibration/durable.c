/* durable.c: the ways that Linux offers to make a write durable. AIO and io_uring use raw system calls. */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/filter.h>
#include <linux/io_uring.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "harness/test/calibration/calibration.h"

/* Interprets the result of an asynchronous request, which is a count or a negated errno. */
static bool completed(int64_t result, size_t size) {
  errno = result < 0 ? (int)-result : EIO;
  return result == (int64_t)size;
}

/* ---- Blocking calls ---- */

static bool write_plain(int fd, const void *data, size_t size, off_t offset) {
  return pwrite(fd, data, size, offset) == (ssize_t)size;
}

static bool write_fsync(int fd, const void *data, size_t size, off_t offset) {
  return write_plain(fd, data, size, offset) && fsync(fd) == 0;
}

static bool write_fdatasync(int fd, const void *data, size_t size, off_t offset) {
  return write_plain(fd, data, size, offset) && fdatasync(fd) == 0;
}

static bool write_rwf_dsync(int fd, const void *data, size_t size, off_t offset) {
  return pwritev2(fd, &(struct iovec){(void *)data, size}, 1, offset, RWF_DSYNC) == (ssize_t)size;
}

static bool write_rwf_sync(int fd, const void *data, size_t size, off_t offset) {
  return pwritev2(fd, &(struct iovec){(void *)data, size}, 1, offset, RWF_SYNC) == (ssize_t)size;
}

/* Needs LAYOUT=fixed, because a mapping cannot extend its file. */
static bool write_msync(int fd, const void *data, size_t size, off_t offset) {
  const size_t page = (size_t)sysconf(_SC_PAGESIZE), within = (size_t)offset % page;
  char *map = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, offset - (off_t)within);
  if (map == MAP_FAILED)
    return false;
  memcpy(map + within, data, size);
  return msync(map, page, MS_SYNC) == 0 && munmap(map, page) == 0;
}

/* ---- Whole file systems ---- */

/* Adds a seccomp listener of the kind that Assay needs. Fails with EBUSY if the process already has one. */
static bool add_listener(void) {
  const unsigned long wait_killable_recv = 1UL << 5; /* Headers before Linux 5.19 lack this flag. */
  struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER | wait_killable_recv,
                 &(struct sock_fprog){1, &allow}) >= 0;
}

/* Keeps the node from syncing the file systems of the machine. */
static void require_interception(void) {
  static bool checked;
  if (!checked && (add_listener() || errno != EBUSY))
    stop(EXIT_USAGE, "sync(2) and syncfs(2) are not intercepted: select a disk fault");
  checked = true;
}

static bool write_sync(int fd, const void *data, size_t size, off_t offset) {
  require_interception();
  if (!write_plain(fd, data, size, offset))
    return false;
  sync();
  return true;
}

static bool write_syncfs(int fd, const void *data, size_t size, off_t offset) {
  require_interception();
  return write_plain(fd, data, size, offset) && syncfs(fd) == 0;
}

static bool write_syncfs_other(int fd, const void *data, size_t size, off_t offset) {
  const int other = open("/proc", O_RDONLY | O_DIRECTORY);
  return other >= 0 && write_plain(fd, data, size, offset) && syncfs(other) == 0 && close(other) == 0;
}

/* ---- AIO ---- */

static aio_context_t aio;

static bool aio_available(void) {
  return aio != 0 || syscall(SYS_io_setup, 1, &aio) == 0;
}

static bool aio_execute(struct iocb request) {
  struct iocb *requests[] = {&request};
  struct io_event event;
  if (!aio_available() || syscall(SYS_io_submit, aio, 1, requests) != 1)
    return false;
  while (syscall(SYS_io_getevents, aio, 1, 1, &event, NULL) != 1)
    if (errno != EINTR)
      return false;
  return completed(event.res, request.aio_nbytes);
}

static bool aio_write_with(uint8_t flags, int fd, const void *data, size_t size, off_t offset) {
  return aio_execute((struct iocb){.aio_lio_opcode = IOCB_CMD_PWRITE,
                                   .aio_rw_flags = flags,
                                   .aio_fildes = (uint32_t)fd,
                                   .aio_buf = (uintptr_t)data,
                                   .aio_nbytes = size,
                                   .aio_offset = offset});
}

static bool write_aio(int fd, const void *data, size_t size, off_t offset) {
  return aio_write_with(0, fd, data, size, offset);
}

static bool write_aio_rwf_dsync(int fd, const void *data, size_t size, off_t offset) {
  return aio_write_with(RWF_DSYNC, fd, data, size, offset);
}

static bool write_aio_fdsync(int fd, const void *data, size_t size, off_t offset) {
  return write_aio(fd, data, size, offset) &&
         aio_execute((struct iocb){.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = (uint32_t)fd});
}

/* ---- io_uring ---- */

/* A ring with one submission entry. The index array is all zero and therefore always names that entry. */
static struct {
  int fd;
  struct io_uring_params layout;
  char *queues;
  struct io_uring_sqe *entry;
} ring;

static bool uring_available(void) {
  if (ring.entry)
    return true;
  ring.fd = (int)syscall(SYS_io_uring_setup, 1, &ring.layout);
  if (ring.fd < 0)
    return false;
  /* Since Linux 5.4 one mapping holds both queues, and one page is enough for a ring of this size. */
  const size_t page = (size_t)sysconf(_SC_PAGESIZE);
  ring.queues = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ring.fd, IORING_OFF_SQ_RING);
  ring.entry = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ring.fd, IORING_OFF_SQES);
  return ring.queues != MAP_FAILED && ring.entry != MAP_FAILED;
}

static _Atomic uint32_t *ring_counter(uint32_t offset) {
  return (_Atomic uint32_t *)(void *)(ring.queues + offset);
}

static bool uring_execute(struct io_uring_sqe request) {
  if (!uring_available())
    return false;
  _Atomic uint32_t *head = ring_counter(ring.layout.cq_off.head),
                   *tail = ring_counter(ring.layout.cq_off.tail);
  *ring.entry = request;
  ++*ring_counter(ring.layout.sq_off.tail);
  while (*head == *tail)
    if (syscall(SYS_io_uring_enter, ring.fd, 1, 0, 0, NULL, 0) < 0 ||
        (syscall(SYS_io_uring_enter, ring.fd, 0, 1, IORING_ENTER_GETEVENTS, NULL, 0) < 0 && errno != EINTR))
      return false;
  const struct io_uring_cqe *completions = (const void *)(ring.queues + ring.layout.cq_off.cqes);
  const int result = completions[*head % ring.layout.cq_entries].res;
  ++*head;
  return completed(result, request.len);
}

static bool uring_write_with(uint8_t flags, int fd, const void *data, size_t size, off_t offset) {
  return uring_execute((struct io_uring_sqe){.opcode = IORING_OP_WRITE,
                                             .rw_flags = flags,
                                             .fd = fd,
                                             .addr = (uintptr_t)data,
                                             .len = (uint32_t)size,
                                             .off = (uint64_t)offset});
}

static bool write_uring(int fd, const void *data, size_t size, off_t offset) {
  return uring_write_with(0, fd, data, size, offset);
}

static bool write_uring_rwf_dsync(int fd, const void *data, size_t size, off_t offset) {
  return uring_write_with(RWF_DSYNC, fd, data, size, offset);
}

static bool write_uring_fsync(int fd, const void *data, size_t size, off_t offset) {
  return write_uring(fd, data, size, offset) &&
         uring_execute((struct io_uring_sqe){.opcode = IORING_OP_FSYNC, .fd = fd});
}

/* ---- All methods ---- */

static const struct durable_method methods[] = {
    {"fsync", 0, write_fsync},
    {"fdatasync", 0, write_fdatasync},
    {"o-sync", O_SYNC, write_plain},
    {"o-dsync", O_DSYNC, write_plain},
    {"direct-dsync", O_DIRECT | O_DSYNC, write_plain},
    {"direct-fdatasync", O_DIRECT, write_fdatasync},
    {"rwf-sync", 0, write_rwf_sync},
    {"rwf-dsync", 0, write_rwf_dsync},
    {"msync", 0, write_msync},
    {"rename", 0, NULL},
    {"aio-dsync", O_DIRECT | O_DSYNC, write_aio, aio_available},
    {"aio-rwf-dsync", O_DIRECT, write_aio_rwf_dsync, aio_available},
    {"aio-fdsync", O_DIRECT, write_aio_fdsync, aio_available},
    {"uring-dsync", O_DIRECT | O_DSYNC, write_uring, uring_available},
    {"uring-rwf-dsync", O_DIRECT, write_uring_rwf_dsync, uring_available},
    {"uring-fsync", 0, write_uring_fsync, uring_available},
    {"sync", 0, write_sync, add_listener},
    {"syncfs", 0, write_syncfs, add_listener},
    /* For cases without disk faults whose timing must not depend on the host's disk. */
    {"none", 0, write_plain},
    /* This is a planted bug: it syncs a file system that does not hold the log. */
    {"syncfs-other", 0, write_syncfs_other},
    /* These two are planted bugs: O_DIRECT bypasses the page cache, but not the cache of the device. */
    {"direct-only", O_DIRECT, write_plain},
    {"aio-only", O_DIRECT, write_aio, aio_available},
};

const struct durable_method *durable_method(void) {
  const char *name = setting("SYNC", "fdatasync");
  for (size_t i = 0; i < ARRAY_SIZE(methods); i++)
    if (strcmp(methods[i].name, name) == 0)
      return &methods[i];
  stop(EXIT_USAGE, "SYNC=%s is not a method of durable.c", name);
}
