/* uv_shared_store.c: see uv_shared_store.h.
 *
 *   DIR/slots-0/maker     reserves the name permanently: rename() cannot replace a non-empty directory
 *   DIR/slots-0/files/    the content of the directory
 *   DIR/.old-TIME-NAME    the content of a retired directory
 *
 * Retired files are kept for a while, so that a client with a stale directory cache still finds their names
 * taken. Retiring a directory deletes those that are old enough. */
#include "master/shared/uv_shared_store.h"

#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE 320
#define TEMPORARY_SIZE 64
#define FILES "files"
#define TEMPORARY ".new-"
#define RETIRED ".old-"
#define RETIRED_KEPT_NS (600 * NS_PER_S)

enum request_kind {
  REQUEST_MAKE_DIRECTORY,
  REQUEST_RETIRE_DIRECTORY,
  REQUEST_LIST,
  REQUEST_READ,
  REQUEST_OPEN,
  REQUEST_CLOSE,
  REQUEST_PUT,
  REQUEST_RENAME,
  REQUEST_REMOVE,
  REQUEST_WRITE,
};

struct shared_file {
  struct uv_shared_store *store;
  int descriptor;
};

struct store_request {
  struct store_request *next;
  enum request_kind kind;
  struct shared_file *file;
  char *directory, *name, *to;
  enum shared_open how;
  uint64_t offset;
  size_t most;
  struct iovec *vectors; /* private copy */
  size_t vector_count;
  /* The result. */
  int status;
  struct bytes data;
  char **names;
  size_t name_count;
  union {
    shared_done *done;
    shared_file_opened *opened;
    shared_listed *listed;
    shared_read *read;
  };
  void *owner;
};

struct uv_shared_store {
  struct shared_store interface;
  uv_loop_t *loop;
  uv_work_t work;
  char *path;
  int root;
  /* the root is setgid and writable by `group`, which then gets access to everything in it */
  bool is_for_group;
  gid_t group;
  bool is_closing;
  struct store_request *first, **end; /* queue of requests; the first one is in progress */
};

/* -- Code that runs on the thread pool ------------------------------------------------------------------- */

static int status_of(int error_number) {
  if (error_number == ENOENT || error_number == ESTALE)
    return ERR_NOT_FOUND;
  return error_number == EEXIST || error_number == ENOTEMPTY ? ERR_EXISTS : (int)error_code_of(error_number);
}

static int result(int returned) {
  return returned == 0 ? 0 : status_of(errno);
}

static void make_temporary_name(char name[TEMPORARY_SIZE]) {
  snprintf(name, TEMPORARY_SIZE, TEMPORARY "%d-%llx", (int)getpid(), (unsigned long long)time_monotonic_ns());
}

static void join(char path[PATH_SIZE], const char *directory, const char *name) {
  snprintf(path, PATH_SIZE, "%s/%s", directory, name);
}

/* Opens the `files` subdirectory of the request's directory. Returns a descriptor, or -1 with errno set. */
static int open_files(const struct uv_shared_store *store, const struct store_request *request) {
  char path[PATH_SIZE];
  join(path, request->directory, FILES);
  return openat(store->root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static mode_t file_mode(const struct uv_shared_store *store) {
  return store->is_for_group ? 0660 : 0600;
}

/* Gives the store's group access to a file or directory of this user, whatever the umask. It sets the group
 * explicitly, because systemd's DynamicUser= forbids setting the setgid bit. */
static int share_with_group(const struct uv_shared_store *store, int descriptor) {
  struct stat info;
  if (!store->is_for_group)
    return 0;
  if (fstat(descriptor, &info) != 0)
    return status_of(errno);
  if (info.st_uid != geteuid())
    return 0;
  if (info.st_gid != store->group && fchown(descriptor, (uid_t)-1, store->group) != 0)
    return status_of(errno);
  return result(fchmod(descriptor, S_ISDIR(info.st_mode) ? 0770 : 0660));
}

static int create_directory(const struct uv_shared_store *store, const char *path) {
  if (mkdirat(store->root, path, 0700) != 0)
    return status_of(errno);
  const int descriptor = openat(store->root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0)
    return status_of(errno);
  const int status = share_with_group(store, descriptor);
  close(descriptor);
  return status;
}

/* Syncs a directory directly under the root. */
static int sync_directory(const struct uv_shared_store *store, const char *name) {
  const int descriptor = openat(store->root, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0)
    return status_of(errno);
  const int status = result(fsync(descriptor));
  close(descriptor);
  return status;
}

static int make_directory_whole(const struct uv_shared_store *store, const struct store_request *request) {
  char made[TEMPORARY_SIZE], path[PATH_SIZE];
  make_temporary_name(made);
  int status = create_directory(store, made);
  join(path, made, FILES);
  if (status == 0)
    status = create_directory(store, path);
  join(path, made, "maker");
  const int maker =
      status == 0 ? openat(store->root, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
  if (maker < 0)
    return status ? status : status_of(errno);
  status = result(fsync(maker));
  close(maker);
  if (status == 0)
    status = sync_directory(store, made);
  if (status == 0)
    status = result(renameat(store->root, made, store->root, request->directory));
  if (status == 0)
    return result(fsync(store->root));
  unlinkat(store->root, path, 0);
  join(path, made, FILES);
  unlinkat(store->root, path, AT_REMOVEDIR);
  unlinkat(store->root, made, AT_REMOVEDIR);
  return status;
}

static void remove_retired(const struct uv_shared_store *store) {
  const int descriptor = openat(store->root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR *directory = descriptor < 0 ? NULL : fdopendir(descriptor);
  struct error error;
  for (struct dirent *entry; directory && (entry = readdir(directory));) {
    if (strncmp(entry->d_name, RETIRED, sizeof RETIRED - 1) != 0 ||
        time_wall_ns() - strtoll(entry->d_name + sizeof RETIRED - 1, NULL, 16) < RETIRED_KEPT_NS)
      continue;
    char *path = path_join(store->path, entry->d_name);
    if (directory_remove(path, &error) != 0)
      log_warn("%s", error.message);
    free(path);
  }
  if (directory)
    closedir(directory);
}

static int retire_files(const struct uv_shared_store *store, const struct store_request *request) {
  char path[PATH_SIZE], retired[PATH_SIZE];
  join(path, request->directory, FILES);
  snprintf(retired, sizeof retired, RETIRED "%llx-%s", (unsigned long long)time_wall_ns(),
           request->directory);
  int status = result(renameat(store->root, path, store->root, retired));
  if (status == 0)
    status = sync_directory(store, request->directory);
  remove_retired(store);
  return status == 0 ? result(fsync(store->root)) : status;
}

static int list_names(int files, struct store_request *request) {
  DIR *directory = directory_open_at(files, ".");
  size_t capacity = 0;
  if (!directory)
    return status_of(errno);
  int status = 0;
  for (const char *name; (name = directory_next(directory, request->directory, &status, NULL));) {
    if (name[0] == '.')
      continue;
    ARRAY_MAKE_ROOM(request->names, request->name_count, capacity);
    request->names[request->name_count++] = xstrdup(name);
  }
  closedir(directory);
  return status;
}

static int read_some(int files, struct store_request *request) {
  const int descriptor = openat(files, request->name, O_RDONLY | O_CLOEXEC);
  if (descriptor < 0)
    return status_of(errno);
  unsigned char *to = bytes_reserve(&request->data, request->most);
  ssize_t got = 1;
  while (got != 0 && request->data.size < request->most) {
    got = pread(descriptor, to + request->data.size, request->most - request->data.size,
                (off_t)(request->offset + request->data.size));
    if (got < 0 && errno != EINTR)
      break;
    request->data.size += got > 0 ? (size_t)got : 0;
  }
  const int status = got < 0 ? status_of(errno) : 0;
  close(descriptor);
  return status;
}

static int open_named_file(const struct uv_shared_store *store, int files, struct store_request *request) {
  int flags = 0;
  if (request->how == SHARED_NEW)
    flags = O_EXCL;
  else if (request->how == SHARED_EMPTY)
    flags = O_TRUNC;
  const int descriptor =
      openat(files, request->name, O_WRONLY | O_CREAT | O_CLOEXEC | flags, file_mode(store));
  if (descriptor < 0)
    return status_of(errno);
  int status = share_with_group(store, descriptor);
  if (status == 0)
    status = result(fsync(files));
  if (status != 0) {
    close(descriptor);
    return status;
  }
  request->file = xmalloc(sizeof *request->file);
  request->file->descriptor = descriptor;
  return 0;
}

static int write_all(int descriptor, uint64_t offset, struct iovec *vectors, size_t count) {
  while (count > 0) {
    const ssize_t written =
        pwritev(descriptor, vectors, count < IOV_MAX ? (int)count : IOV_MAX, (off_t)offset);
    if (written < 0 && errno != EINTR)
      return status_of(errno);
    size_t left = written > 0 ? (size_t)written : 0;
    offset += left;
    while (count > 0 && left >= vectors->iov_len) {
      left -= vectors->iov_len;
      vectors++;
      count--;
    }
    if (left > 0) {
      vectors->iov_base = (char *)vectors->iov_base + left;
      vectors->iov_len -= left;
    }
  }
  return result(fdatasync(descriptor));
}

/* Creates a hard link exactly once. If a reply is lost, NFS retransmits the request and gets EEXIST for its
 * own link, so the link count decides. */
static int link_once(int files, int descriptor, const char *from, const char *to) {
  struct stat info;
  const int status = result(linkat(files, from, files, to, 0));
  return status == ERR_EXISTS && fstat(descriptor, &info) == 0 && info.st_nlink > 1 ? 0 : status;
}

static int put_file(const struct uv_shared_store *store, int files, const struct store_request *request) {
  char temporary[TEMPORARY_SIZE];
  make_temporary_name(temporary);
  const int descriptor = openat(files, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0)
    return status_of(errno);
  int status = share_with_group(store, descriptor);
  if (status == 0)
    status = write_all(descriptor, 0, request->vectors, request->vector_count);
  if (status == 0)
    status = link_once(files, descriptor, temporary, request->name);
  unlinkat(files, temporary, 0);
  close(descriptor);
  return status == 0 ? result(fsync(files)) : status;
}

static int change_name(int files, const struct store_request *request) {
  const int status =
      result(request->kind == REQUEST_RENAME ? renameat(files, request->name, files, request->to)
                                             : unlinkat(files, request->name, 0));
  return status == 0 ? result(fsync(files)) : status;
}

static int carry_out_in_directory(const struct uv_shared_store *store, int files,
                                  struct store_request *request) {
  switch (request->kind) {
  case REQUEST_LIST:
    return list_names(files, request);
  case REQUEST_READ:
    return read_some(files, request);
  case REQUEST_OPEN:
    return open_named_file(store, files, request);
  case REQUEST_PUT:
    return put_file(store, files, request);
  default:
    return change_name(files, request);
  }
}

static int carry_out(const struct uv_shared_store *store, struct store_request *request) {
  switch (request->kind) {
  case REQUEST_MAKE_DIRECTORY:
    return make_directory_whole(store, request);
  case REQUEST_RETIRE_DIRECTORY:
    return retire_files(store, request);
  case REQUEST_WRITE:
    return write_all(request->file->descriptor, request->offset, request->vectors, request->vector_count);
  case REQUEST_CLOSE:
    return result(close(request->file->descriptor));
  default:
    break;
  }
  const int files = open_files(store, request);
  if (files < 0)
    return status_of(errno);
  const int status = carry_out_in_directory(store, files, request);
  close(files);
  return status;
}

static void work(uv_work_t *work_of) {
  const struct uv_shared_store *store = work_of->data;
  store->first->status = carry_out(store, store->first);
}

/* -- Code that runs on the event loop -------------------------------------------------------------------- */

static void free_request(struct store_request *request) {
  for (size_t i = 0; i < request->name_count; i++)
    free(request->names[i]);
  free(request->names);
  free(request->directory);
  free(request->name);
  free(request->to);
  free(request->vectors);
  bytes_free(&request->data);
  free(request);
}

static void answer(struct uv_shared_store *store, struct store_request *request) {
  const int status = request->status;
  void *owner = request->owner;
  switch (request->kind) {
  case REQUEST_OPEN:
    if (request->file)
      request->file->store = store;
    request->opened(owner, status, request->file);
    break;
  case REQUEST_CLOSE:
    free(request->file);
    break;
  case REQUEST_LIST:
    request->listed(owner, status, (const char *const *)request->names, request->name_count);
    break;
  case REQUEST_READ:
    request->read(owner, status, request->data.data, request->data.size);
    break;
  default:
    request->done(owner, status);
  }
  free_request(request);
}

static void free_store(struct uv_shared_store *store) {
  close(store->root);
  free(store->path);
  free(store);
}

static void start_first(struct uv_shared_store *store);

static void worked(uv_work_t *work_of, int cancelled) {
  struct uv_shared_store *store = work_of->data;
  struct store_request *request = store->first;
  (void)cancelled;
  store->first = request->next;
  if (store->first)
    start_first(store);
  else
    store->end = &store->first;
  answer(store, request);
  if (store->is_closing && !store->first)
    free_store(store);
}

static void start_first(struct uv_shared_store *store) {
  const int status = uv_queue_work(store->loop, &store->work, work, worked);
  assert(status == 0);
}

static void submit(struct uv_shared_store *store, const struct store_request *prototype) {
  struct store_request *request = xmalloc(sizeof *request);
  *request = *prototype;
  const bool idle = !store->first;
  *store->end = request;
  store->end = &request->next;
  if (idle)
    start_first(store);
}

static struct store_request new_request(enum request_kind kind, const char *directory, const char *name,
                                        void *owner) {
  return (struct store_request){
      .kind = kind, .directory = xstrdup(directory), .name = name ? xstrdup(name) : NULL, .owner = owner};
}

static void copy_vectors(struct store_request *request, const struct iovec *vectors, size_t count) {
  request->vectors = xcalloc(count + 1, sizeof *vectors);
  request->vector_count = count;
  if (count > 0)
    memcpy(request->vectors, vectors, count * sizeof *vectors);
}

static void make_directory(void *context, const char *directory, shared_done *done, void *owner) {
  struct store_request request = new_request(REQUEST_MAKE_DIRECTORY, directory, NULL, owner);
  request.done = done;
  submit(context, &request);
}

static void retire_directory(void *context, const char *directory, shared_done *done, void *owner) {
  struct store_request request = new_request(REQUEST_RETIRE_DIRECTORY, directory, NULL, owner);
  request.done = done;
  submit(context, &request);
}

static void list(void *context, const char *directory, shared_listed *done, void *owner) {
  struct store_request request = new_request(REQUEST_LIST, directory, NULL, owner);
  request.listed = done;
  submit(context, &request);
}

static void read_named(void *context, const char *directory, const char *name, uint64_t offset, size_t most,
                       shared_read *done, void *owner) {
  struct store_request request = new_request(REQUEST_READ, directory, name, owner);
  request.offset = offset;
  request.most = most;
  request.read = done;
  submit(context, &request);
}

static void open_named(void *context, const char *directory, const char *name, enum shared_open how,
                       shared_file_opened *done, void *owner) {
  struct store_request request = new_request(REQUEST_OPEN, directory, name, owner);
  request.how = how;
  request.opened = done;
  submit(context, &request);
}

static void put(void *context, const char *directory, const char *name, const struct iovec *vectors,
                size_t vector_count, shared_done *done, void *owner) {
  struct store_request request = new_request(REQUEST_PUT, directory, name, owner);
  copy_vectors(&request, vectors, vector_count);
  request.done = done;
  submit(context, &request);
}

static void rename_named(void *context, const char *directory, const char *from, const char *to,
                         shared_done *done, void *owner) {
  struct store_request request = new_request(REQUEST_RENAME, directory, from, owner);
  request.to = xstrdup(to);
  request.done = done;
  submit(context, &request);
}

static void remove_named(void *context, const char *directory, const char *name, shared_done *done,
                         void *owner) {
  struct store_request request = new_request(REQUEST_REMOVE, directory, name, owner);
  request.done = done;
  submit(context, &request);
}

static void write_file(struct shared_file *file, uint64_t offset, const struct iovec *vectors,
                       size_t vector_count, shared_done *done, void *owner) {
  struct store_request request = {
      .kind = REQUEST_WRITE, .file = file, .offset = offset, .done = done, .owner = owner};
  copy_vectors(&request, vectors, vector_count);
  submit(file->store, &request);
}

static void close_file(struct shared_file *file) {
  submit(file->store, &(struct store_request){.kind = REQUEST_CLOSE, .file = file});
}

int uv_shared_store_open(uv_loop_t *loop, const char *path, struct uv_shared_store **store,
                         struct error *error) {
  /* Group write permission alone may be an accident of the umask, so the setgid bit is required too. */
  struct stat info = {0};
  const bool is_for_group = stat(path, &info) == 0 && (info.st_mode & S_IWGRP) && (info.st_mode & S_ISGID);
  int status = is_for_group ? 0 : directory_make_private(path, error);
  if (status == 0)
    status = directory_sync_name(path, error);
  if (status != 0)
    return status;
  const int root = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (root < 0)
    return error_set_errno(error, ERR_IO, "cannot open the shared store %s", path);
  struct uv_shared_store *opened = xcalloc(1, sizeof *opened);
  opened->loop = loop;
  opened->path = xstrdup(path);
  opened->root = root;
  opened->is_for_group = is_for_group;
  opened->group = info.st_gid;
  opened->end = &opened->first;
  opened->work.data = opened;
  opened->interface =
      (struct shared_store){opened, make_directory, retire_directory, list,       read_named, open_named,
                            put,    rename_named,   remove_named,     write_file, close_file};
  *store = opened;
  return 0;
}

const struct shared_store *uv_shared_store_interface(struct uv_shared_store *store) {
  return &store->interface;
}

void uv_shared_store_close(struct uv_shared_store *store) {
  store->is_closing = true;
  if (!store->first)
    free_store(store);
}
