/* requests.c: the FUSE handlers that a shared store needs in addition to those of a disk. Reads and writes
 * bypass the kernel's page cache. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "nemesis/share/share_internal.h"

static struct share_mount *share_mount_of(fuse_req_t request) {
  return CONTAINER_OF(mount_of(request), struct share_mount, mount);
}

/* ---- Files ---- */

/* Disables FLUSH on close. A killed process cannot be interrupted while it waits for that response, so it
 * could not exit during a hang. */
static void describe_open(struct fuse_file_info *file) {
  file->direct_io = 1;
  file->noflush = 1;
}

static void open_file(fuse_req_t request, fuse_ino_t, struct fuse_file_info *file) {
  describe_open(file);
  fuse_reply_open(request, file);
}

static int empty_file(fuse_req_t request, struct disk_inode *inode) {
  return inode->directory ? -EISDIR : file_resize(&inode_of(request, (uintptr_t)inode)->file, 0);
}

/* Works like open(O_CREAT), even if another mount creates the same name concurrently. */
static int open_or_make(fuse_req_t request, struct disk_inode *parent, const char *name, mode_t mode,
                        int flags, struct disk_inode **inode) {
  struct volume_mount *mount = mount_of(request);
  struct names *names = &mount->volume->names;
  int status = -EEXIST;
  for (int tries = 0; tries < 100 && status == -EEXIST; tries++) {
    status = (flags & O_EXCL) != 0 ? -ENOENT : names_look_up(names, parent, name, inode);
    if (status == 0 && (flags & O_TRUNC) != 0)
      status = empty_file(request, *inode);
    if (status != -ENOENT)
      return status;
    status = -switch_grow(mount, CALL_CREATE, parent, name);
    if (status == 0)
      status = names_create(names, parent, name, mode & 07777, inode);
    if ((flags & O_EXCL) != 0)
      return status;
  }
  return status;
}

static void create(fuse_req_t request, fuse_ino_t parent, const char *name, mode_t mode,
                   struct fuse_file_info *file) {
  struct disk_inode *directory = inode_of(request, parent), *inode = NULL;
  struct fuse_entry_param entry;
  int status = open_or_make(request, directory, name, mode, file->flags, &inode);
  listings_forget(share_mount_of(request), directory);
  if (status == 0)
    status = volume_entry(mount_of(request), 0, inode, &entry);
  describe_open(file);
  if (status != 0)
    fuse_reply_err(request, -status);
  else
    fuse_reply_create(request, &entry, file);
}

/* -- Names: a mount sees its own directory changes at once ----------------------------------------------- */

static void make_directory(fuse_req_t request, fuse_ino_t parent, const char *name, mode_t mode) {
  listings_forget(share_mount_of(request), inode_of(request, parent));
  volume_requests.mkdir(request, parent, name, mode);
}

static void link_to(fuse_req_t request, fuse_ino_t number, fuse_ino_t parent, const char *name) {
  listings_forget(share_mount_of(request), inode_of(request, parent));
  volume_requests.link(request, number, parent, name);
}

static void remove_name(fuse_req_t request, fuse_ino_t parent, const char *name) {
  listings_forget(share_mount_of(request), inode_of(request, parent));
  volume_requests.unlink(request, parent, name);
}

static void move(fuse_req_t request, fuse_ino_t parent, const char *name, fuse_ino_t to_parent,
                 const char *to_name, unsigned flags) {
  listings_forget(share_mount_of(request), inode_of(request, parent));
  listings_forget(share_mount_of(request), inode_of(request, to_parent));
  volume_requests.rename(request, parent, name, to_parent, to_name, flags);
}

/* ---- Listings ---- */

static struct listing_reader *reader_of(const struct fuse_file_info *file) {
  return (struct listing_reader *)(uintptr_t)file->fh;
}

static void open_directory(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  struct listing_reader *reader = listing_open();
  (void)number;
  file->fh = (uint64_t)(uintptr_t)reader;
  if (fuse_reply_open(request, file) != 0)
    listing_close(share_mount_of(request), reader);
}

static void close_directory(fuse_req_t request, fuse_ino_t number, struct fuse_file_info *file) {
  (void)number;
  listing_close(share_mount_of(request), reader_of(file));
  fuse_reply_err(request, 0);
}

static void list(fuse_req_t request, fuse_ino_t number, size_t size, off_t from,
                 struct fuse_file_info *file) {
  char *buffer = xmalloc(size);
  if (from == 0)
    switch_list(mount_of(request));
  const ssize_t used = listing_read(request, share_mount_of(request), reader_of(file),
                                    inode_of(request, number), from, buffer, size);
  if (used < 0)
    fuse_reply_err(request, (int)-used);
  else
    fuse_reply_buf(request, buffer, (size_t)used);
  free(buffer);
}

struct fuse_lowlevel_ops share_requests(void) {
  struct fuse_lowlevel_ops requests = volume_requests;
  requests.open = open_file;
  requests.create = create;
  requests.mkdir = make_directory;
  requests.link = link_to;
  requests.unlink = remove_name;
  requests.rmdir = remove_name;
  requests.rename = move;
  requests.opendir = open_directory;
  requests.releasedir = close_directory;
  requests.readdir = list;
  return requests;
}
