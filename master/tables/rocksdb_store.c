/* rocksdb_store.c: a row store in RocksDB.
 *
 *   <path>/lock             locked while the store is open
 *   <path>/current          names the current database: "rows-3"
 *   <path>/rows-3/          the database
 *   <path>/rows-4/          a snapshot being received; unused until `current` names it
 *   <path>/incoming         lists the files of that snapshot (rocksdb_receive.c)
 *   <path>/checkpoint-7/    a snapshot being sent, as hard links
 *   <path>/sums             checksums of table files, computed for earlier snapshots
 *
 * A write is sorted into table files, which are ingested atomically. RocksDB's log and memtable are not used,
 * because the layers above already provide both. This takes a quarter of the CPU time of writing through the
 * memtable and flushing it. All tables share one column family and are distinguished by the first byte of the
 * key, because RocksDB's C API can neither ingest into nor flush several families atomically.
 *
 * Threads: the writer performs writes and takes checkpoints, in order. The checksum thread computes the
 * checksums of checkpoint files, which can be slow. The transfer thread reads checkpoints for sending and
 * stores received ones. The readers fetch rows after cache misses. */
#include "master/tables/rocksdb_store.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#define BLOCK_CACHE_SIZE (32u << 20)
#define BLOOM_BITS_PER_KEY 10
#define ROCKSDB_LOG_HEADER 5 /* InfoLogLevel's HEADER_LEVEL */

struct rocksdb_store *rocksdb_store_of(struct row_store *store) {
  return CONTAINER_OF(store, struct rocksdb_store, store);
}

char *rocksdb_store_path(const struct rocksdb_store *store, const char *kind, uint64_t number) {
  char name[64];
  snprintf(name, sizeof name, "%s-%llu", kind, (unsigned long long)number);
  return path_join(store->path, name);
}

int rocksdb_take_error(char *text, struct error *error, const char *what, const char *path) {
  /* RocksDB has no status code for an exceeded quota, so match the text. */
  const bool full = strstr(text, "No space left") || strstr(text, "Disk quota exceeded");
  error_set(error, full ? ERR_NO_SPACE : ERR_IO, "cannot %s %s: %s", what, path, text);
  rocksdb_free(text);
  return full ? ERR_NO_SPACE : ERR_IO;
}

/* -- workers -- */

void worker_give(struct store_worker *worker, struct store_job *job) {
  struct rocksdb_store *store = worker->store;
  pthread_mutex_lock(&store->mutex);
  job->next = NULL;
  *worker->jobs_end = job;
  worker->jobs_end = &job->next;
  pthread_cond_signal(&worker->wanted);
  pthread_mutex_unlock(&store->mutex);
}

void rocksdb_store_begin(struct rocksdb_store *store, struct store_worker *worker, struct store_job *job) {
  pthread_mutex_lock(&store->mutex);
  store->unfinished[job->kind]++;
  pthread_mutex_unlock(&store->mutex);
  worker_give(worker, job);
}

void rocksdb_store_submit_transfer(struct rocksdb_store *store, struct store_job *job) {
  assert(job->kind == JOB_TRANSFER);
  rocksdb_store_begin(store, &store->transfer_worker, job);
}

void rocksdb_store_linked(struct rocksdb_store *store, struct store_job *job) {
  pthread_mutex_lock(&store->mutex);
  assert(job->kind == JOB_WRITE);
  job->kind = JOB_CHECKPOINT;
  store->unfinished[JOB_WRITE]--;
  store->unfinished[JOB_CHECKPOINT]++;
  pthread_cond_broadcast(&store->changed);
  pthread_mutex_unlock(&store->mutex);
}

void rocksdb_store_finished(struct rocksdb_store *store, struct store_job *job) {
  pthread_mutex_lock(&store->mutex);
  job->next = NULL;
  *store->finished_end = job;
  store->finished_end = &job->next;
  store->unfinished[job->kind]--;
  pthread_cond_broadcast(&store->changed);
  pthread_mutex_unlock(&store->mutex);
  if (store->wake.wake)
    store->wake.wake(store->wake.context);
}

static void *work(void *argument) {
  struct store_worker *worker = argument;
  struct rocksdb_store *store = worker->store;
  pthread_mutex_lock(&store->mutex);
  for (;;) {
    struct store_job *job = worker->jobs;
    if (job) {
      worker->jobs = job->next;
      if (!worker->jobs)
        worker->jobs_end = &worker->jobs;
      pthread_mutex_unlock(&store->mutex);
      job->run(store, job);
      pthread_mutex_lock(&store->mutex);
    } else if (worker->stop) {
      break;
    } else {
      pthread_cond_wait(&worker->wanted, &store->mutex);
    }
  }
  pthread_mutex_unlock(&store->mutex);
  return NULL;
}

static int worker_start(struct store_worker *worker, struct rocksdb_store *store, struct error *error) {
  worker->store = store;
  worker->jobs_end = &worker->jobs;
  pthread_cond_init(&worker->wanted, NULL);
  const int status = pthread_create(&worker->thread, NULL, work, worker);
  if (status == 0)
    return 0;
  pthread_cond_destroy(&worker->wanted);
  errno = status;
  worker->store = NULL;
  return error_set_errno(error, ERR_NO_MEMORY, "cannot start a thread for %s", store->path);
}

/* Stops a worker thread after it has finished its queued jobs. */
static void worker_stop(struct store_worker *worker) {
  if (!worker->store)
    return;
  pthread_mutex_lock(&worker->store->mutex);
  worker->stop = true;
  pthread_cond_broadcast(&worker->wanted);
  pthread_mutex_unlock(&worker->store->mutex);
  pthread_join(worker->thread, NULL);
  pthread_cond_destroy(&worker->wanted);
}

static void store_poll(struct row_store *base) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  pthread_mutex_lock(&store->mutex);
  struct store_job *due = store->finished;
  store->finished = NULL;
  store->finished_end = &store->finished;
  pthread_mutex_unlock(&store->mutex);
  while (due) {
    struct store_job *job = due;
    due = job->next;
    job->finish(store, job);
  }
}

static bool is_busy(const struct rocksdb_store *store, bool with_all) {
  size_t jobs = store->unfinished[JOB_WRITE];
  for (size_t kind = 0; with_all && kind < JOB_KINDS; kind++)
    jobs += store->unfinished[kind];
  return jobs > 0;
}

void rocksdb_store_drain(struct row_store *base, bool ending) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  for (;;) {
    pthread_mutex_lock(&store->mutex);
    if (ending) {
      store->ending = true;
      pthread_cond_broadcast(&store->changed);
    }
    while (!store->finished && is_busy(store, ending))
      pthread_cond_wait(&store->changed, &store->mutex);
    const bool done = !store->finished;
    pthread_mutex_unlock(&store->mutex);
    if (done)
      return;
    store_poll(base);
  }
}

/* This loops because a callback may start further reads. */
void rocksdb_store_finish_reads(struct rocksdb_store *store) {
  for (;;) {
    pthread_mutex_lock(&store->mutex);
    while (store->unfinished[JOB_READ] > 0 && !store->finished)
      pthread_cond_wait(&store->changed, &store->mutex);
    const bool done = store->unfinished[JOB_READ] == 0 && !store->finished;
    pthread_mutex_unlock(&store->mutex);
    if (done)
      return;
    store_poll(&store->store);
  }
}

/* -- reading -- */

static int store_get(struct row_store *base, enum table table, struct text key, struct bytes *value,
                     struct error *error) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  char full[1 + STORE_KEY_LIMIT];
  assert(key.size <= STORE_KEY_LIMIT);
  full[0] = (char)table;
  memcpy(full + 1, key.data, key.size);
  char *text = NULL;
  pthread_rwlock_rdlock(&store->in_use);
  rocksdb_pinnableslice_t *found =
      rocksdb_get_pinned(store->database, store->read_options, full, key.size + 1u, &text);
  if (found) {
    size_t size;
    const char *data = rocksdb_pinnableslice_value(found, &size);
    bytes_append(value, data, size);
    rocksdb_pinnableslice_destroy(found);
  }
  pthread_rwlock_unlock(&store->in_use);
  if (text)
    return rocksdb_take_error(text, error, "read", store->path);
  return found ? 0 : ERR_NOT_FOUND;
}

struct rows_read_job {
  struct store_job job;
  store_read_run *run;
  store_read_done *done;
  void *context;
};

static void run_read(struct rocksdb_store *store, struct store_job *job) {
  const struct rows_read_job *read = CONTAINER_OF(job, struct rows_read_job, job);
  read->run(read->context, &store->store);
  rocksdb_store_finished(store, job);
}

static void finish_read(struct rocksdb_store *store, struct store_job *job) {
  (void)store;
  struct rows_read_job *read = CONTAINER_OF(job, struct rows_read_job, job);
  read->done(read->context);
  free(read);
}

static void store_read(struct row_store *base, store_read_run *run, store_read_done *done, void *context) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  struct rows_read_job *read = xmalloc(sizeof *read);
  *read = (struct rows_read_job){.job = {.run = run_read, .finish = finish_read, .kind = JOB_READ},
                                 .run = run,
                                 .done = done,
                                 .context = context};
  rocksdb_store_begin(store, &store->readers[store->next_reader++ % READERS], &read->job);
}

/* Turns a prefix, in place, into the smallest key greater than all keys with that prefix. Returns its
 * size. */
static size_t prefix_upper_bound(char *key, size_t size) {
  while (size > 0 && (unsigned char)key[size - 1] == 0xff)
    size--;
  assert(size > 0);
  key[size - 1]++;
  return size;
}

static int store_scan(struct row_store *base, enum table table, struct text prefix, struct text from,
                      store_row_found *found, void *context, struct error *error) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  char first[1 + STORE_KEY_LIMIT], end[1 + STORE_KEY_LIMIT];
  const struct text start = from.size ? from : prefix;
  assert(prefix.size <= STORE_KEY_LIMIT && start.size <= STORE_KEY_LIMIT);
  first[0] = end[0] = (char)table;
  if (prefix.size)
    memcpy(end + 1, prefix.data, prefix.size);
  if (start.size)
    memcpy(first + 1, start.data, start.size);
  rocksdb_readoptions_t *options = rocksdb_readoptions_create();
  rocksdb_readoptions_set_iterate_upper_bound(options, end, prefix_upper_bound(end, prefix.size + 1u));
  pthread_rwlock_rdlock(&store->in_use);
  rocksdb_iterator_t *at = rocksdb_create_iterator(store->database, options);
  bool more = true;
  for (rocksdb_iter_seek(at, first, start.size + 1u); more && rocksdb_iter_valid(at); rocksdb_iter_next(at)) {
    size_t key_size, value_size;
    const char *key = rocksdb_iter_key(at, &key_size), *value = rocksdb_iter_value(at, &value_size);
    more = found(context, text_make(key + 1, key_size - 1), text_make(value, value_size));
  }
  char *text = NULL;
  rocksdb_iter_get_error(at, &text);
  rocksdb_iter_destroy(at);
  pthread_rwlock_unlock(&store->in_use);
  rocksdb_readoptions_destroy(options);
  return text ? rocksdb_take_error(text, error, "read", store->path) : 0;
}

/* -- opening, closing -- */

static void make_options(struct rocksdb_store *store) {
  store->options = rocksdb_options_create();
  rocksdb_options_set_create_if_missing(store->options, 1);
  /* Use Snappy, not LZ4. RocksDB 7.8 passes LZ4 a buffer without checking that the allocation succeeded, and
   * crashes. Snappy allocates through C++, where failure is handled. */
  rocksdb_options_set_compression(store->options, rocksdb_snappy_compression);
  rocksdb_options_set_min_level_to_compress(store->options, 2);
  rocksdb_options_set_max_background_jobs(store->options, 4);
  /* Most files bypass level 0 (rocksdb_write.c), so it receives little data and the next levels are small.
   * Compaction runs at a lower CPU priority than anything that a client waits for. */
  rocksdb_options_set_level0_file_num_compaction_trigger(store->options,
                                                         (int)master_limits(NULL)->level0_files);
  rocksdb_options_set_max_bytes_for_level_base(store->options, master_limits(NULL)->level1_bytes);
  rocksdb_env_t *environment = rocksdb_create_default_env();
  rocksdb_env_lower_thread_pool_cpu_priority(environment);
  rocksdb_options_set_env(store->options, environment);
  rocksdb_env_destroy(environment);
  rocksdb_options_set_max_open_files(store->options, 512);
  /* RocksDB 7.8 fails an assertion if it writes to its info log again after an error, such as a full disk. So
   * log nothing after opening; important events are returned as errors anyway. */
  rocksdb_options_set_info_log_level(store->options, ROCKSDB_LOG_HEADER);
  rocksdb_options_set_keep_log_file_num(store->options, 2);
  store->table_options = rocksdb_block_based_options_create();
  store->block_cache = rocksdb_cache_create_lru(BLOCK_CACHE_SIZE);
  rocksdb_block_based_options_set_block_cache(store->table_options, store->block_cache);
  rocksdb_block_based_options_set_filter_policy(store->table_options,
                                                rocksdb_filterpolicy_create_bloom_full(BLOOM_BITS_PER_KEY));
  rocksdb_options_set_block_based_table_factory(store->options, store->table_options);
  store->read_options = rocksdb_readoptions_create();
  /* Do not compress ingested files that will soon be compacted, because they would be compressed twice. */
  store->file_options = rocksdb_options_create_copy(store->options);
  rocksdb_options_set_bottommost_compression(store->file_options, rocksdb_no_compression);
}

static int point(const struct rocksdb_store *store, uint64_t generation, struct error *error) {
  char line[64];
  const int size = snprintf(line, sizeof line, "rows-%llu\n", (unsigned long long)generation);
  char *path = path_join(store->path, "current");
  const int status = file_replace(path, line, (size_t)size, error);
  free(path);
  return status;
}

int rocksdb_store_point(const struct rocksdb_store *store, uint64_t generation, struct error *error) {
  const int status = point(store, generation, error);
  struct error again;
  if (status != 0 && generation > 1 && point(store, generation - 1, &again) != 0) {
    log_error("%s, and it is unknown which database a restart will open: %s", error->message, again.message);
    _exit(EXIT_HARNESS);
  }
  return status;
}

static int lock_store(struct rocksdb_store *store, struct error *error) {
  char *path = path_join(store->path, "lock");
  store->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  int status = 0;
  if (store->lock_fd < 0)
    status = error_set_errno(error, ERR_IO, "cannot open %s", path);
  else if (flock(store->lock_fd, LOCK_EX | LOCK_NB) != 0)
    status = error_set(error, ERR_IO, "%s is in use by another process: stop that one first", store->path);
  free(path);
  return status;
}

/* Sets store->generation from the file `current`, or leaves it 0 if the file does not exist. */
static int read_pointer(struct rocksdb_store *store, struct error *error) {
  char *path = path_join(store->path, "current");
  struct bytes content = {0};
  int status = file_read(path, &content, error);
  if (status == ERR_NOT_FOUND) {
    status = 0;
  } else if (status == 0) {
    bytes_append_u8(&content, '\0');
    char *end;
    if (strncmp((const char *)content.data, "rows-", 5) == 0)
      store->generation = strtoull((const char *)content.data + 5, &end, 10);
    if (store->generation == 0)
      status = error_set(error, ERR_CORRUPT,
                         "%s does not name a database: remove this node's data directory and let it catch up "
                         "from the others",
                         path);
  }
  bytes_free(&content);
  free(path);
  return status;
}

/* Deletes the directories that a crash left, except the current database and a transfer that can be
 * resumed. */
static int clear_leftovers(const struct rocksdb_store *store, struct error *error) {
  char kept[64], incoming[64];
  snprintf(kept, sizeof kept, "rows-%llu", (unsigned long long)store->generation);
  snprintf(incoming, sizeof incoming, "rows-%llu", (unsigned long long)store->generation + 1);
  DIR *directory = opendir(store->path);
  if (!directory)
    return error_set_errno(error, ERR_IO, "cannot open %s", store->path);
  int status = 0;
  for (const char *name; (name = directory_next(directory, store->path, &status, error));) {
    if (strcmp(name, kept) == 0 || (store->incoming.is_there && strcmp(name, incoming) == 0) ||
        (strncmp(name, "rows-", 5) != 0 && strncmp(name, "checkpoint-", 11) != 0))
      continue;
    char *path = path_join(store->path, name);
    status = directory_remove(path, error);
    free(path);
  }
  closedir(directory);
  return status;
}

static int open_content(struct rocksdb_store *store, struct error *error) {
  int status = directory_make(store->path, error);
  if (status == 0)
    status = lock_store(store, error);
  if (status == 0)
    status = read_pointer(store, error);
  /* The file `current` may not be durable yet, if the previous process was killed before its fsync. */
  if (status == 0)
    status = directory_sync(store->path, error);
  const bool is_new = store->generation == 0;
  if (is_new)
    store->generation = 1;
  if (status == 0 && !is_new) {
    rocksdb_incoming_load(store);
    rocksdb_known_load(store);
  }
  if (status == 0)
    status = clear_leftovers(store, error);
  if (status != 0)
    return status;
  make_options(store);
  status = rocksdb_store_open_database(store, error);
  if (status == 0 && is_new)
    status = rocksdb_store_point(store, store->generation, error);
  return status;
}

static void store_close(struct row_store *base) {
  struct rocksdb_store *store = rocksdb_store_of(base);
  rocksdb_store_drain(base, true);
  worker_stop(&store->writer);
  worker_stop(&store->checksum_worker);
  for (size_t i = 0; i < READERS; i++)
    worker_stop(&store->readers[i]);
  worker_stop(&store->transfer_worker);
  rocksdb_incoming_close(store);
  rocksdb_store_close_database(store);
  if (store->options) {
    rocksdb_options_destroy(store->options);
    rocksdb_options_destroy(store->file_options);
    rocksdb_block_based_options_destroy(store->table_options);
    rocksdb_cache_destroy(store->block_cache);
    rocksdb_readoptions_destroy(store->read_options);
  }
  if (store->lock_fd >= 0)
    close(store->lock_fd);
  pthread_cond_destroy(&store->changed);
  pthread_mutex_destroy(&store->mutex);
  pthread_rwlock_destroy(&store->in_use);
  free(store->known);
  free(store->path);
  free(store);
}

static const struct row_store_functions rocksdb_functions = {
    .write = rocksdb_write_rows,
    .drain = rocksdb_store_drain,
    .get = store_get,
    .scan = store_scan,
    .read = store_read,
    .checkpoint = rocksdb_checkpoint,
    .checkpoint_read = rocksdb_checkpoint_read,
    .checkpoint_close = rocksdb_checkpoint_close,
    .receive_begin = rocksdb_receive_begin,
    .receive_write = rocksdb_receive_write,
    .receive_prepare = rocksdb_receive_prepare,
    .receive_install = rocksdb_receive_install,
    .receive_forget = rocksdb_receive_forget,
    .poll = store_poll,
    .close = store_close,
};

int rocksdb_store_open(const char *path, const struct store_wake *wake, struct row_store **result,
                       struct error *error) {
  struct rocksdb_store *store = xcalloc(1, sizeof *store);
  store->store.functions = &rocksdb_functions;
  if (wake)
    store->wake = *wake;
  store->path = xstrdup(path);
  store->lock_fd = -1;
  store->incoming.fd = -1;
  store->finished_end = &store->finished;
  pthread_mutex_init(&store->mutex, NULL);
  pthread_rwlock_init(&store->in_use, NULL);
  pthread_condattr_t monotonic;
  pthread_condattr_init(&monotonic);
  pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
  pthread_cond_init(&store->changed, &monotonic);
  pthread_condattr_destroy(&monotonic);
  int status = open_content(store, error);
  if (status == 0)
    status = worker_start(&store->writer, store, error);
  if (status == 0)
    status = worker_start(&store->checksum_worker, store, error);
  for (size_t i = 0; i < READERS && status == 0; i++)
    status = worker_start(&store->readers[i], store, error);
  if (status == 0)
    status = worker_start(&store->transfer_worker, store, error);
  if (status != 0) {
    store_close(&store->store);
    return status;
  }
  *result = &store->store;
  return 0;
}
