/* local_requests.c: descriptors, symbolic links, O_TMPFILE, extended attributes and DISK_SYNC_ALL. The local
 * disk of a node serves these requests; the shared store, which only the reference master uses, does not. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "nemesis/disk/control.h"
#include "nemesis/disk/volume.h"

static void attach_descriptor(struct disk_inode *inode, struct fuse_file_info *file) {
  file->fh = (uintptr_t)descriptor_open(&inode->file);
  file->keep_cache = 1;
}

/* If the reply to an open fails, the kernel will not release the file. */
static void open_file(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  attach_descriptor(inode_of(request, number), file);
  if (fuse_reply_open(request, file) != 0)
    descriptor_close(descriptor_of(file));
}

static void release_file(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  (void)number;
  descriptor_close(descriptor_of(file));
  fuse_reply_err(request, 0);
}

static void make_symlink(fuse_req_t request, const char *target, fuse_ino_t parent, const char *name) {
  struct volume_mount *mount = mount_of(request);
  struct disk_inode *directory = inode_of(request, parent), *inode = NULL;
  int status = -switch_grow(mount, CALL_CREATE, directory, name);
  if (status == 0)
    status = names_make_symlink(&mount->volume->names, directory, name, target, &inode);
  reply_entry(request, status, inode);
}

static void read_symlink(fuse_req_t request, fuse_ino_t number) {
  char target[PATH_MAX] = {0};
  if (readlinkat(inode_of(request, number)->fd, "", target, sizeof target - 1) < 0)
    fuse_reply_err(request, errno);
  else
    fuse_reply_readlink(request, target);
}

/* Serves TMPFILE, which device.c passes on as CREATE. After ENOSYS for a real CREATE, the kernel uses MKNOD.
 */
static void create_unnamed(fuse_req_t request, fuse_ino_t parent, const char *name, mode_t mode,
                           struct fuse_file_info *file) {
  (void)name;
  struct volume_mount *mount = mount_of(request);
  struct disk_inode *directory = inode_of(request, parent), *inode = NULL;
  struct fuse_entry_param entry;
  int status = -ENOSYS;
  if ((file->flags & O_TMPFILE) == O_TMPFILE)
    status = -switch_grow(mount, CALL_CREATE, directory, NULL);
  if (status == 0) {
    const int fd = openat(directory->fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, mode & 07777);
    status = fd < 0 ? -errno : inodes_take(&mount->volume->inodes, fd, &inode);
  }
  if (status == 0)
    status = volume_entry(mount, 0, inode, &entry);
  if (status != 0) {
    fuse_reply_err(request, -status);
    return;
  }
  attach_descriptor(inode, file);
  if (fuse_reply_create(request, &entry, file) != 0)
    descriptor_close(descriptor_of(file));
}

static void set_attribute(fuse_req_t request, fuse_ino_t number, const char *name, const char *value,
                          size_t size, int flags) {
  struct volume_mount *mount = mount_of(request);
  struct disk_inode *inode = inode_of(request, number);
  int status = -switch_grow(mount, CALL_WRITE, inode, NULL);
  if (status == 0)
    status = names_set_attribute(&mount->volume->names, inode, name, value, size, flags);
  fuse_reply_err(request, -status);
}

static void remove_attribute(fuse_req_t request, fuse_ino_t number, const char *name) {
  struct volume_mount *mount = mount_of(request);
  struct disk_inode *inode = inode_of(request, number);
  int status = -calls_record(mount, CALL_WRITE, inode, NULL);
  if (status == 0)
    status = names_set_attribute(&mount->volume->names, inode, name, NULL, 0, 0);
  fuse_reply_err(request, -status);
}

/* Replies with the value of an attribute, or with all names if `name` is NULL. A `capacity` of 0 requests
 * only the size. */
static void get_attribute(fuse_req_t request, fuse_ino_t number, const char *name, size_t capacity) {
  const struct descriptor_link file = descriptor_link(inode_of(request, number)->fd);
  char *buffer = xmalloc(capacity + 1);
  const ssize_t size =
      name ? getxattr(file.path, name, buffer, capacity) : listxattr(file.path, buffer, capacity);
  if (size < 0)
    fuse_reply_err(request, errno);
  else if (capacity == 0)
    fuse_reply_xattr(request, (size_t)size);
  else
    fuse_reply_buf(request, buffer, (size_t)size);
  free(buffer);
}

static void list_attributes(fuse_req_t request, fuse_ino_t number, size_t capacity) {
  get_attribute(request, number, NULL, capacity);
}

static void serve_ioctl(fuse_req_t request, fuse_ino_t number, unsigned command, void *argument,
                        struct fuse_file_info *file, unsigned flags, const void *input, size_t input_size,
                        size_t output_size) {
  (void)argument, (void)file, (void)flags, (void)input, (void)input_size, (void)output_size;
  const int result =
      number == FUSE_ROOT_ID && command == DISK_SYNC_ALL ? volume_sync_all(mount_of(request)) : -ENOTTY;
  if (result < 0)
    fuse_reply_err(request, -result);
  else
    fuse_reply_ioctl(request, result, NULL, 0);
}

struct fuse_lowlevel_ops local_disk_requests(void) {
  struct fuse_lowlevel_ops requests = volume_requests;
  requests.open = open_file;
  requests.release = release_file;
  requests.symlink = make_symlink;
  requests.readlink = read_symlink;
  requests.create = create_unnamed;
  requests.setxattr = set_attribute;
  requests.removexattr = remove_attribute;
  requests.getxattr = get_attribute;
  requests.listxattr = list_attributes;
  requests.ioctl = serve_ioctl;
  return requests;
}
