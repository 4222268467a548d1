#include "watched_locks.h"

#include <assert.h>
#include <errno.h>

#include "master/tables/rocksdb_store.h"

#define STORES 8 /* open at one time */

struct watched_locks watched_locks;

/* -- what a thread holds -- */

static _Thread_local const void *held[4];

/* NULL: a free place. Returns NULL if there is none such. */
static const void **place_of(const void *lock) {
  for (size_t i = 0; i < ARRAY_SIZE(held); i++)
    if (held[i] == lock)
      return &held[i];
  return NULL;
}

static void note_taken(const void *lock) {
  const void **place = place_of(NULL);
  assert(place && !place_of(lock) && "a lock is taken twice");
  *place = lock;
}

static void note_given(const void *lock) {
  const void **place = place_of(lock);
  assert(place && "a lock is given back that was not taken");
  *place = NULL;
}

/* -- what the mutex of a store guards -- */

static struct watched_store {
  struct rocksdb_store *_Atomic store; /* NULL: a free place */
  uint64_t guarded;                    /* when the mutex was given back last; 0: never */
} stores[STORES];

static struct watched_store *store_of(const pthread_mutex_t *mutex) {
  for (size_t i = 0; i < STORES; i++) {
    const struct rocksdb_store *store = stores[i].store;
    if (store && &store->mutex == mutex)
      return &stores[i];
  }
  return NULL;
}

#define FOLD(sum, member) ((sum) = checksum_fold(sum, &(member), sizeof(member)))

static uint64_t sum_of_guarded(const struct rocksdb_store *store) {
  const struct store_worker *workers[] = {&store->writer, &store->summer, &store->carrier, &store->readers[0],
                                          &store->readers[READERS - 1]};
  uint64_t sum = 0;
  for (size_t i = 0; i < ARRAY_SIZE(workers); i++) {
    FOLD(sum, workers[i]->jobs);
    FOLD(sum, workers[i]->stop);
  }
  FOLD(sum, store->finished);
  FOLD(sum, store->finished_end);
  FOLD(sum, store->unfinished);
  FOLD(sum, store->ending);
  FOLD(sum, store->known);
  FOLD(sum, store->known_count);
  FOLD(sum, store->known_generation);
  return sum | 1;
}

static void mutex_taken(const pthread_mutex_t *mutex) {
  const struct watched_store *watched = store_of(mutex);
  assert((!watched || watched->guarded == 0 || watched->guarded == sum_of_guarded(watched->store)) &&
         "what the mutex guards has changed without it");
}

static void mutex_goes(const pthread_mutex_t *mutex) {
  struct watched_store *watched = store_of(mutex);
  assert(place_of(mutex) && "the mutex is not held");
  if (watched)
    watched->guarded = sum_of_guarded(watched->store);
}

/* -- making and destroying -- */

/* Nobody but a store has such a lock. */
WRAP(int, pthread_rwlock_init, pthread_rwlock_t *lock, const pthread_rwlockattr_t *attributes) {
  struct watched_store *watched = stores;
  while (watched->store)
    watched++;
  watched->guarded = 0;
  watched->store = CONTAINER_OF(lock, struct rocksdb_store, in_use);
  watched_locks.open++;
  return __real_pthread_rwlock_init(lock, attributes);
}

WRAP(int, pthread_rwlock_destroy, pthread_rwlock_t *lock) {
  store_of(&CONTAINER_OF(lock, struct rocksdb_store, in_use)->mutex)->store = NULL;
  watched_locks.open--;
  return __real_pthread_rwlock_destroy(lock);
}

WRAP(int, pthread_mutex_init, pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes) {
  watched_locks.open++;
  return __real_pthread_mutex_init(mutex, attributes);
}

WRAP(int, pthread_mutex_destroy, pthread_mutex_t *mutex) {
  watched_locks.open--;
  return __real_pthread_mutex_destroy(mutex);
}

WRAP(int, pthread_create, pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
     void *argument) {
  if (watched_locks.failing_thread > 0 && --watched_locks.failing_thread == 0)
    return EAGAIN;
  watched_locks.open++;
  return __real_pthread_create(thread, attributes, run, argument);
}

WRAP(int, pthread_join, pthread_t thread, void **result) {
  watched_locks.open--;
  return __real_pthread_join(thread, result);
}

/* -- taking and giving back -- */

WRAP(int, pthread_mutex_lock, pthread_mutex_t *mutex) {
  note_taken(mutex);
  const int status = __real_pthread_mutex_lock(mutex);
  mutex_taken(mutex);
  return status;
}

WRAP(int, pthread_mutex_unlock, pthread_mutex_t *mutex) {
  mutex_goes(mutex);
  note_given(mutex);
  return __real_pthread_mutex_unlock(mutex);
}

WRAP(int, pthread_cond_wait, pthread_cond_t *condition, pthread_mutex_t *mutex) {
  mutex_goes(mutex);
  const int status = __real_pthread_cond_wait(condition, mutex);
  mutex_taken(mutex);
  return status;
}

WRAP(int, pthread_cond_timedwait, pthread_cond_t *condition, pthread_mutex_t *mutex,
     const struct timespec *until) {
  const int64_t until_ns = until->tv_sec * NS_PER_S + until->tv_nsec;
  assert(until->tv_nsec >= 0 && until->tv_nsec < NS_PER_S && until_ns < time_monotonic_ns() + NS_PER_S);
  watched_locks.pauses++;
  mutex_goes(mutex);
  const int status = __real_pthread_cond_timedwait(
      condition, mutex, watched_locks.pauses_end_at_once ? &(struct timespec){0} : until);
  assert((status == 0 || watched_locks.pauses_end_at_once || time_monotonic_ns() >= until_ns) &&
         "the condition goes by another clock");
  mutex_taken(mutex);
  return status;
}

WRAP(int, pthread_rwlock_rdlock, pthread_rwlock_t *lock) {
  note_taken(lock);
  return __real_pthread_rwlock_rdlock(lock);
}

WRAP(int, pthread_rwlock_wrlock, pthread_rwlock_t *lock) {
  note_taken(lock);
  return __real_pthread_rwlock_wrlock(lock);
}

WRAP(int, pthread_rwlock_unlock, pthread_rwlock_t *lock) {
  note_given(lock);
  return __real_pthread_rwlock_unlock(lock);
}

/* -- readers of the database -- */

static void expect_reader(void) {
  bool reads = false;
  for (size_t i = 0; i < STORES; i++) {
    const struct rocksdb_store *store = stores[i].store;
    reads = reads || (store && place_of(&store->in_use));
  }
  assert(reads && "the database may be opened again under this read");
}

WRAP(void, rocksdb_pinnableslice_destroy, rocksdb_pinnableslice_t *slice) {
  expect_reader();
  __real_rocksdb_pinnableslice_destroy(slice);
}

WRAP(void, rocksdb_iter_destroy, rocksdb_iterator_t *iterator) {
  expect_reader();
  __real_rocksdb_iter_destroy(iterator);
}
