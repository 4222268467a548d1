/* rocksdb_snapshot.c: checkpoints of the RocksDB store.
 *
 * The writer thread creates a checkpoint's hard links, in order with the writes. The checksum thread then
 * computes the checksums, only once for each table file because those are immutable. The transfer thread
 * reads and deletes checkpoints.
 *
 * Known checksums are stored in <path>/sums, so a large database is not read again after a restart. It also
 * means that the receiver detects a file that was corrupted since, instead of accepting it. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "master/tables/rocksdb_store.h"

/* -- Taking a checkpoint --------------------------------------------------------------------------------- */

struct rocksdb_checkpoint {
  struct store_checkpoint checkpoint;
  struct snapshot_file *files;
  char *path;
  int fd; /* the file read last, or -1; used only by the transfer thread */
  size_t fd_file;
  struct store_job closing;
};

struct checkpoint_job {
  struct store_job job;
  store_checkpoint_done *done;
  void *context;
  uint64_t generation;
  struct rocksdb_checkpoint *taken;
};

static void run_sums(struct rocksdb_store *store, struct store_job *job);

static int order_of_files(const void *a, const void *b) {
  return strcmp(((const struct snapshot_file *)a)->name, ((const struct snapshot_file *)b)->name);
}

static int list_files(struct rocksdb_checkpoint *taken, struct error *error) {
  DIR *directory = opendir(taken->path);
  if (!directory)
    return error_set_errno(error, ERR_IO, "cannot open %s", taken->path);
  size_t count = 0, capacity = 0;
  int status = 0;
  for (const char *name; (name = directory_next(directory, taken->path, &status, error));) {
    struct stat info;
    if (fstatat(dirfd(directory), name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
      status = error_set_errno(error, ERR_IO, "cannot stat %s/%s", taken->path, name);
    } else if (!S_ISREG(info.st_mode)) {
      continue;
    } else if (strlen(name) >= sizeof taken->files->name) {
      status = error_set(error, ERR_UNSUPPORTED, "the name %s is too long", name);
    } else {
      ARRAY_MAKE_ROOM(taken->files, count, capacity);
      struct snapshot_file *file = &taken->files[count++];
      *file = (struct snapshot_file){.size = (uint64_t)info.st_size};
      memcpy(file->name, name, strlen(name) + 1);
    }
  }
  closedir(directory);
  if (count > 0)
    qsort(taken->files, count, sizeof *taken->files, order_of_files);
  taken->checkpoint = (struct store_checkpoint){.files = taken->files, .file_count = count};
  return status;
}

/* Creates the checkpoint's hard links. Runs on the writer thread, in order with the writes. */
static void run_checkpoint(struct rocksdb_store *store, struct store_job *job) {
  struct checkpoint_job *request = CONTAINER_OF(job, struct checkpoint_job, job);
  struct rocksdb_checkpoint *taken = xcalloc(1, sizeof *taken);
  request->taken = taken;
  request->generation = store->generation;
  taken->fd = -1;
  taken->path = rocksdb_store_path(store, "checkpoint", ++store->next_checkpoint);
  char *text = NULL;
  rocksdb_checkpoint_t *maker = rocksdb_checkpoint_object_create(store->database, &text);
  if (!text)
    rocksdb_checkpoint_create(maker, taken->path, 0, &text);
  if (maker)
    rocksdb_checkpoint_object_destroy(maker);
  job->status =
      text ? rocksdb_take_error(text, &job->error, "make", taken->path) : list_files(taken, &job->error);
  if (job->status != 0) {
    rocksdb_store_finished(store, job);
    return;
  }
  job->run = run_sums;
  rocksdb_store_linked(store, job);
  worker_give(&store->checksum_worker, job);
}

/* -- Known checksums (guarded by the mutex) -------------------------------------------------------------- */

bool rocksdb_is_table_file(const struct snapshot_file *file) {
  const size_t size = strlen(file->name), suffix = strlen(TABLE_FILE_SUFFIX);
  return size > suffix && strcmp(file->name + size - suffix, TABLE_FILE_SUFFIX) == 0;
}

static bool find_known(struct rocksdb_store *store, uint64_t generation, struct snapshot_file *file) {
  bool found = false;
  pthread_mutex_lock(&store->mutex);
  for (size_t i = 0; i < store->known_count && !found && store->known_generation == generation; i++) {
    const struct snapshot_file *known = &store->known[i];
    found = known->size == file->size && strcmp(known->name, file->name) == 0;
    if (found)
      file->checksum = known->checksum;
  }
  pthread_mutex_unlock(&store->mutex);
  return found;
}

bool rocksdb_known_name(struct rocksdb_store *store, const struct snapshot_file *file, char *name) {
  bool found = false;
  pthread_mutex_lock(&store->mutex);
  for (size_t i = 0; i < store->known_count && !found && store->known_generation == store->generation; i++) {
    const struct snapshot_file *known = &store->known[i];
    found = known->size == file->size && known->checksum == file->checksum;
    if (found)
      memcpy(name, known->name, sizeof known->name);
  }
  pthread_mutex_unlock(&store->mutex);
  return found;
}

void rocksdb_known_replace(struct rocksdb_store *store, uint64_t generation,
                           const struct snapshot_file *files, size_t count) {
  struct snapshot_file *known = xcalloc(count + 1, sizeof *known);
  size_t known_count = 0;
  for (size_t i = 0; i < count; i++)
    if (rocksdb_is_table_file(&files[i]))
      known[known_count++] = files[i];
  pthread_mutex_lock(&store->mutex);
  /* Ignore the checksums of a database that has been replaced in the meantime. */
  if (generation >= store->known_generation) {
    free(store->known);
    store->known = known;
    store->known_count = known_count;
    store->known_generation = generation;
    known = NULL;
  }
  pthread_mutex_unlock(&store->mutex);
  free(known);
}

void rocksdb_known_forget(struct rocksdb_store *store) {
  pthread_mutex_lock(&store->mutex);
  store->known_count = 0;
  pthread_mutex_unlock(&store->mutex);
}

static char *sums_path(const struct rocksdb_store *store) {
  return path_join(store->path, "sums");
}

void rocksdb_known_write(struct rocksdb_store *store) {
  pthread_mutex_lock(&store->mutex);
  const size_t count = store->known_count;
  const uint64_t generation = store->known_generation;
  struct snapshot_file *known = xcalloc(count + 1, sizeof *known);
  if (count)
    memcpy(known, store->known, count * sizeof *known);
  pthread_mutex_unlock(&store->mutex);
  char *path = sums_path(store);
  struct error error;
  if (rocksdb_list_write(path, generation, 0, known, count, &error) != 0)
    log_warn("%s; checksums are computed again after a restart", error.message);
  free(path);
  free(known);
}

void rocksdb_known_load(struct rocksdb_store *store) {
  char *path = sums_path(store);
  uint64_t index;
  if (rocksdb_list_read(path, store->generation, &index, &store->known, &store->known_count))
    store->known_generation = store->generation;
  free(path);
}

static int sum_file(const char *directory, struct snapshot_file *file, struct error *error) {
  char *path = path_join(directory, file->name);
  const int fd = open(path, O_RDONLY | O_CLOEXEC);
  int status = fd < 0 ? error_set_errno(error, ERR_IO, "cannot open %s", path) : 0;
  unsigned char *chunk = xmalloc(SNAPSHOT_CHUNK);
  for (uint64_t at = 0; status == 0 && at < file->size;) {
    const size_t size = file->size - at < SNAPSHOT_CHUNK ? (size_t)(file->size - at) : SNAPSHOT_CHUNK;
    if (pread(fd, chunk, size, (off_t)at) != (ssize_t)size)
      status = error_set_errno(error, ERR_IO, "cannot read %s", path);
    file->checksum = checksum_fold(file->checksum, chunk, size);
    at += size;
  }
  free(chunk);
  if (fd >= 0)
    close(fd);
  free(path);
  return status;
}

/* Computes the checksums of a checkpoint's files, on the checksum thread. Known files that are not in this
 * checkpoint have been compacted away and are dropped from the list. */
static void run_sums(struct rocksdb_store *store, struct store_job *job) {
  struct checkpoint_job *request = CONTAINER_OF(job, struct checkpoint_job, job);
  const struct rocksdb_checkpoint *taken = request->taken;
  size_t computed = 0;
  for (size_t i = 0; i < taken->checkpoint.file_count && job->status == 0; i++) {
    struct snapshot_file *file = &taken->files[i];
    const bool is_table = rocksdb_is_table_file(file);
    if (is_table && find_known(store, request->generation, file))
      continue;
    job->status = sum_file(taken->path, file, &job->error);
    computed += is_table;
  }
  if (job->status == 0 && computed > 0) {
    rocksdb_known_replace(store, request->generation, taken->files, taken->checkpoint.file_count);
    rocksdb_known_write(store);
  }
  rocksdb_store_finished(store, job);
}

/* Deletes a checkpoint. Runs on the transfer thread, because deleting large files can be slow. */
static void run_close(struct rocksdb_store *store, struct store_job *job) {
  const struct rocksdb_checkpoint *taken = CONTAINER_OF(job, struct rocksdb_checkpoint, closing);
  struct error error;
  if (taken->fd >= 0)
    close(taken->fd);
  if (directory_remove(taken->path, &error) != 0)
    log_warn("%s; it will be removed when the store is next opened", error.message);
  rocksdb_store_finished(store, job);
}

static void finish_close(struct rocksdb_store *store, struct store_job *job) {
  (void)store;
  struct rocksdb_checkpoint *taken = CONTAINER_OF(job, struct rocksdb_checkpoint, closing);
  free(taken->files);
  free(taken->path);
  free(taken);
}

void rocksdb_checkpoint_close(struct row_store *base, struct store_checkpoint *checkpoint) {
  struct rocksdb_checkpoint *taken = CONTAINER_OF(checkpoint, struct rocksdb_checkpoint, checkpoint);
  taken->closing = (struct store_job){.kind = JOB_TRANSFER, .run = run_close, .finish = finish_close};
  rocksdb_store_submit_transfer(rocksdb_store_of(base), &taken->closing);
}

static void finish_checkpoint(struct rocksdb_store *store, struct store_job *job) {
  struct checkpoint_job *request = CONTAINER_OF(job, struct checkpoint_job, job);
  if (job->status == 0) {
    request->done(request->context, &request->taken->checkpoint, NULL);
  } else {
    rocksdb_checkpoint_close(&store->store, &request->taken->checkpoint);
    request->done(request->context, NULL, &job->error);
  }
  free(request);
}

void rocksdb_checkpoint(struct row_store *base, store_checkpoint_done *done, void *context) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  struct checkpoint_job *request = xcalloc(1, sizeof *request);
  request->job = (struct store_job){.run = run_checkpoint, .finish = finish_checkpoint, .kind = JOB_WRITE};
  request->done = done;
  request->context = context;
  rocksdb_store_begin(store, &store->writer, &request->job);
}

/* -- reading -- */

struct snapshot_read_job {
  struct store_job job;
  struct rocksdb_checkpoint *taken;
  size_t file;
  uint64_t offset;
  void *buffer;
  size_t size;
  snapshot_read_done *done;
  void *owner;
};

static int read_chunk(struct rocksdb_checkpoint *taken, const struct snapshot_read_job *request,
                      struct error *error) {
  const size_t file = request->file;
  if (file >= taken->checkpoint.file_count || request->offset > taken->files[file].size ||
      request->size > taken->files[file].size - request->offset)
    return error_set(error, ERR_BAD_INPUT, "read past the end of a snapshot file");
  if (taken->fd < 0 || taken->fd_file != file) {
    if (taken->fd >= 0)
      close(taken->fd);
    char *path = path_join(taken->path, taken->files[file].name);
    taken->fd = open(path, O_RDONLY | O_CLOEXEC);
    taken->fd_file = file;
    const int status = taken->fd < 0 ? error_set_errno(error, ERR_IO, "cannot open %s", path) : 0;
    free(path);
    if (status != 0)
      return status;
    posix_fadvise(taken->fd, 0, 0, POSIX_FADV_SEQUENTIAL);
  }
  if (pread(taken->fd, request->buffer, request->size, (off_t)request->offset) != (ssize_t)request->size)
    return error_set_errno(error, ERR_IO, "cannot read %s/%s", taken->path, taken->files[file].name);
  return 0;
}

static void run_read(struct rocksdb_store *store, struct store_job *job) {
  const struct snapshot_read_job *request = CONTAINER_OF(job, struct snapshot_read_job, job);
  job->status = read_chunk(request->taken, request, &job->error);
  rocksdb_store_finished(store, job);
}

static void finish_read(struct rocksdb_store *store, struct store_job *job) {
  (void)store;
  struct snapshot_read_job *request = CONTAINER_OF(job, struct snapshot_read_job, job);
  request->done(request->owner, job->status, job->status ? &job->error : NULL);
  free(request);
}

void rocksdb_checkpoint_read(struct row_store *base, struct store_checkpoint *checkpoint, size_t file,
                             uint64_t offset, void *buffer, size_t size, snapshot_read_done *done,
                             void *owner) {
  struct snapshot_read_job *request = xcalloc(1, sizeof *request);
  *request =
      (struct snapshot_read_job){.job = {.kind = JOB_TRANSFER, .run = run_read, .finish = finish_read},
                                 .taken = CONTAINER_OF(checkpoint, struct rocksdb_checkpoint, checkpoint),
                                 .file = file,
                                 .offset = offset,
                                 .buffer = buffer,
                                 .size = size,
                                 .done = done,
                                 .owner = owner};
  rocksdb_store_submit_transfer(rocksdb_store_of(base), &request->job);
}
