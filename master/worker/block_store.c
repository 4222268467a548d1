#include "master/worker/block_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "master/worker/block_file.h"

#define DIRECTORIES 256

struct stored_block {
  uint64_t block; /* hash key; never 0 */
  uint64_t length;
};

struct block_store {
  char *path, *blocks, *writing, *corrupt;
  int lock;
  uint64_t cluster, worker;
  uint64_t capacity, stored, reserved;
  uint64_t writes;        /* counter that makes temporary names unique */
  struct hash_table list; /* struct stored_block */
};

/* ---- the list ---- */

bool block_store_has(const struct block_store *store, uint64_t block) {
  return hash_table_find(&store->list, sizeof(struct stored_block), block) != NULL;
}

void block_store_added(struct block_store *store, uint64_t block, uint64_t length) {
  if (block == 0)
    return;
  block_store_removed(store, block);
  struct stored_block *stored = hash_table_add(&store->list, sizeof *stored, block);
  stored->length = length;
  store->stored += block_file_size(length);
}

bool block_store_removed(struct block_store *store, uint64_t block) {
  const struct stored_block *stored = hash_table_find(&store->list, sizeof *stored, block);
  if (!stored)
    return false;
  store->stored -= block_file_size(stored->length);
  hash_table_remove(&store->list, sizeof *stored, block);
  return true;
}

size_t block_store_scan(const struct block_store *store, size_t *at, uint64_t *blocks, size_t room) {
  size_t count = 0;
  for (; *at < hash_table_places(&store->list); ++*at) {
    const struct stored_block *stored = hash_table_at(&store->list, sizeof *stored, *at);
    if (!stored)
      continue;
    if (count == room)
      return count;
    blocks[count++] = stored->block;
  }
  *at = 0;
  return count;
}

size_t block_store_count(const struct block_store *store) {
  return store->list.count;
}

/* -- capacity -------------------------------------------------------------------------------------------- */

static uint64_t disk_free(const struct block_store *store) {
  struct statvfs disk;
  return statvfs(store->path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
}

uint64_t block_store_stored(const struct block_store *store) {
  return store->stored;
}

uint64_t block_store_capacity(const struct block_store *store) {
  return store->capacity ? store->capacity : store->stored + disk_free(store);
}

uint64_t block_store_free(const struct block_store *store) {
  const uint64_t disk = disk_free(store), used = store->stored + store->reserved;
  if (store->capacity == 0)
    return disk;
  const uint64_t allowed = used < store->capacity ? store->capacity - used : 0;
  return allowed < disk ? allowed : disk;
}

bool block_store_reserve(struct block_store *store, uint64_t size) {
  if (store->capacity > 0 && store->stored + store->reserved + size > store->capacity)
    return false;
  store->reserved += size;
  return true;
}

void block_store_unreserve(struct block_store *store, uint64_t size) {
  store->reserved -= size < store->reserved ? size : store->reserved;
}

/* ---- paths ---- */

static char *join(const char *directory, const char *format, uint64_t a, uint64_t b) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s/", directory);
  bytes_append_format(&text, format, a, b);
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

char *block_store_path(const struct block_store *store, uint64_t block) {
  return join(store->blocks, "%02" PRIx64 "/%" PRIu64, block % DIRECTORIES, block);
}

char *block_store_temporary(struct block_store *store, uint64_t block) {
  return join(store->writing, "%" PRIu64 ".%" PRIu64, block, ++store->writes);
}

char *block_store_corrupt(const struct block_store *store, uint64_t block) {
  return join(store->corrupt, "%" PRIu64, block, 0);
}

/* ---- opening ---- */

static int take_lock(struct block_store *store, struct error *error) {
  char *name = path_join(store->path, "lock");
  store->lock = open(name, O_CREAT | O_RDWR | O_CLOEXEC, 0644);
  free(name);
  if (store->lock < 0)
    return error_set_errno(error, ERR_IO, "cannot write to %s: give a writable --data directory",
                           store->path);
  if (flock(store->lock, LOCK_EX | LOCK_NB) == 0)
    return 0;
  return error_set(error, ERR_OVERLOADED,
                   "%s is in use by another assay-worker: stop that one, or give this one another --data "
                   "directory",
                   store->path);
}

static int read_identity(struct block_store *store, struct error *error) {
  char *name = path_join(store->path, "identity");
  struct bytes content = {0};
  int status = 0;
  if (file_exists(name)) {
    status = file_read(name, &content, error);
    bytes_append_u8(&content, 0);
    if (status == 0 && sscanf((const char *)content.data, "cluster %" SCNu64 " worker %" SCNu64,
                              &store->cluster, &store->worker) != 2)
      status = error_set(error, ERR_CORRUPT,
                         "%s is corrupt: restore it, or remove it to give the worker a new id", name);
  }
  bytes_free(&content);
  free(name);
  return status;
}

void block_store_identity(const struct block_store *store, uint64_t *cluster, uint64_t *worker) {
  *cluster = store->cluster;
  *worker = store->worker;
}

int block_store_set_identity(struct block_store *store, uint64_t cluster, uint64_t worker,
                             struct error *error) {
  char *name = path_join(store->path, "identity");
  struct bytes content = {0};
  bytes_append_format(&content, "cluster %" PRIu64 " worker %" PRIu64 "\n", cluster, worker);
  const int status = file_replace(name, content.data, content.size, error);
  if (status == 0) {
    store->cluster = cluster;
    store->worker = worker;
  }
  bytes_free(&content);
  free(name);
  return status;
}

bool block_store_set_aside(struct block_store *store, uint64_t block, const char *path,
                           const struct error *why) {
  char *aside = block_store_corrupt(store, block);
  log_error("block %" PRIu64 " is no longer served: %s; %s", block, why->message,
            rename(path, aside) == 0 ? "moved it to corrupt/" : "cannot move it to corrupt/");
  free(aside);
  return block_store_removed(store, block);
}

/* Reads a block's header. Retries once after an I/O error, which may be transient. */
static int stat_block(const char *path, uint64_t block, uint64_t *length, struct error *error) {
  uint64_t sum;
  const int status = block_file_stat(path, block, length, &sum, error);
  return status == ERR_IO ? block_file_stat(path, block, length, &sum, error) : status;
}

static void take_file(struct block_store *store, const char *directory, const char *name) {
  char *end, *path = path_join(directory, name);
  struct error error;
  uint64_t length;
  errno = 0;
  const uint64_t block = strtoull(name, &end, 10);
  if (errno != 0 || *end != '\0' || block == 0)
    log_warn("ignoring %s: it is not a block file", path);
  else if (stat_block(path, block, &length, &error) == 0)
    block_store_added(store, block, length);
  else if (error.code == ERR_CORRUPT)
    block_store_set_aside(store, block, path, &error);
  else
    log_error("block %" PRIu64 " is not served until the worker restarts: %s", block, error.message);
  free(path);
}

static int take_directory(struct block_store *store, const char *path, struct error *error) {
  DIR *directory = opendir(path);
  if (!directory)
    return error_set_errno(error, ERR_IO, "cannot read %s", path);
  int status = 0;
  for (const char *name; (name = directory_next(directory, path, &status, error));)
    if (name[0] != '.')
      take_file(store, path, name);
  closedir(directory);
  return status;
}

static int take_blocks(struct block_store *store, struct error *error) {
  int status = 0;
  for (uint64_t i = 0; i < DIRECTORIES && status == 0; i++) {
    char *path = join(store->blocks, "%02" PRIx64, i, 0);
    status = directory_make(path, error);
    if (status == 0)
      status = take_directory(store, path, error);
    free(path);
  }
  return status == 0 ? directory_sync(store->blocks, error) : status;
}

static int make_directories(struct block_store *store, struct error *error) {
  int status = directory_remove(store->writing, error);
  if (status == 0)
    status = directory_make(store->writing, error);
  if (status == 0)
    status = directory_make(store->blocks, error);
  if (status == 0)
    status = directory_make(store->corrupt, error);
  return status == 0 ? directory_sync(store->path, error) : status;
}

int block_store_open(const char *directory, uint64_t capacity, struct block_store **result,
                     struct error *error) {
  int status = directory_make_private(directory, error);
  if (status == 0)
    status = directory_sync_name(directory, error);
  if (status != 0)
    return status;
  struct block_store *store = xcalloc(1, sizeof *store);
  store->lock = -1;
  store->path = xstrdup(directory);
  store->blocks = path_join(directory, "blocks");
  store->writing = path_join(directory, "writing");
  store->corrupt = path_join(directory, "corrupt");
  store->capacity = capacity;
  status = take_lock(store, error);
  if (status == 0)
    status = read_identity(store, error);
  if (status == 0)
    status = make_directories(store, error);
  if (status == 0)
    status = take_blocks(store, error);
  if (status == 0)
    *result = store;
  else
    block_store_close(store);
  return status;
}

void block_store_close(struct block_store *store) {
  if (store->lock >= 0)
    close(store->lock);
  free(store->path);
  free(store->blocks);
  free(store->writing);
  free(store->corrupt);
  hash_table_free(&store->list, sizeof(struct stored_block));
  free(store);
}
