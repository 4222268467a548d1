/* local_requests.c: descriptors, symbolic links, O_TMPFILE, extended attributes and ioctls. The local
 * disk of a node serves these requests; the shared store, which only the reference master uses, does not. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "nemesis/disk/control.h"
#include "nemesis/disk/volume.h"

static bool is_mappable(const struct fuse_file_info *file) {
  return (file->flags & O_ACCMODE) == O_RDWR;
}

static void attach_descriptor(struct volume *volume, struct disk_inode *inode, struct fuse_file_info *file) {
  inodes_pin(&volume->inodes, inode);
  inode->file.mappable_opens += is_mappable(file);
  file->fh = (uintptr_t)descriptor_open(&inode->file);
  file->keep_cache = 1;
}

static void detach_descriptor(struct volume *volume, struct disk_inode *inode, struct fuse_file_info *file) {
  descriptor_close(descriptor_of(file));
  inode->file.mappable_opens -= is_mappable(file);
  inodes_unpin(&volume->inodes, inode);
}

/* If the reply to an open fails, the kernel will not release the file. */
static void open_file(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  struct volume *volume = mount_of(request)->volume;
  struct disk_inode *inode = inode_with_id(volume, number);
  attach_descriptor(volume, inode, file);
  if (fuse_reply_open(request, file) != 0)
    detach_descriptor(volume, inode, file);
}

static void release_file(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  struct volume *volume = mount_of(request)->volume;
  detach_descriptor(volume, inode_with_id(volume, number), file);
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
  if (status == 0)
    status = names_create_unnamed(&mount->volume->names, mode & 07777, &inode);
  if (status == 0)
    status = volume_entry(mount, 0, inode, &entry);
  if (status != 0) {
    fuse_reply_err(request, -status);
    return;
  }
  attach_descriptor(mount->volume, inode, file);
  if (fuse_reply_create(request, &entry, file) != 0)
    detach_descriptor(mount->volume, inode, file);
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

static void reply_sync_all(fuse_req_t request) {
  const int result = volume_sync_all(mount_of(request));
  if (result < 0)
    fuse_reply_err(request, -result);
  else
    fuse_reply_ioctl(request, result, NULL, 0);
}

static void reply_mappable(fuse_req_t request, const struct mappable_files *previous) {
  struct mappable_files files = {.last_number = previous->last_number};
  volume_list_mappable(mount_of(request)->volume, &files);
  fuse_reply_ioctl(request, 0, &files, sizeof files);
}

static void serve_ioctl(fuse_req_t request, fuse_ino_t number, unsigned command, void *,
                        struct fuse_file_info *, unsigned, const void *input, size_t, size_t) {
  if (number == FUSE_ROOT_ID && command == DISK_SYNC_ALL)
    reply_sync_all(request);
  else if (number == FUSE_ROOT_ID && command == DISK_LIST_MAPPABLE)
    reply_mappable(request, input);
  else
    fuse_reply_err(request, ENOTTY);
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
