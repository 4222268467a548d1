/* watched_locks.h: the locks and threads of the RocksDB store, held to their rules at every call.
 *
 * A program that is linked with master-test-watched-locks aborts when the store gives back or waits with a
 * lock that it does not hold, reads the database without its lock, or has changed what the mutex guards while
 * nobody held it, or without waking who waits for that. No two threads need to meet for that, as they must
 * for the thread sanitizer. */
#ifndef ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_LOCKS_H
#define ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_LOCKS_H

#include <stdbool.h>
#include <stdint.h>

/* Defines what the linker (--wrap) calls in the place of `name`; __real_`name` is the function itself. */
#define WRAP(type, name, ...)                                                                                \
  type __real_##name(__VA_ARGS__);                                                                           \
  type __wrap_##name(__VA_ARGS__);                                                                           \
  type __wrap_##name(__VA_ARGS__)

extern struct watched_locks {
  _Atomic int open;       /* locks, conditions and threads that were made and not destroyed or joined */
  _Atomic int pauses;     /* waits with a time limit */
  _Atomic int64_t now_ns; /* if not 0: the monotonic clock, which pauses and sleeps move instead of waiting */
  _Atomic unsigned rests; /* how often the loop has begun to wait for a thread of the store */
  int failing_thread;     /* the one of the next threads that cannot be started, from 1 on; 0: none */
} watched_locks;

/* If not NULL: called once, as soon as this thread has given back a store's mutex. */
extern _Thread_local void (*watched_overtake)(void);

/* The loop is about to wait in a way of the test's own. */
void watched_rest(void);
/* Of a store's thread: returns when the loop has begun more rests than these. */
void watched_await_rest(unsigned rests);
/* Of a store's thread that has finished a job: returns when the loop has made all it can of that, and rests
 * again. What the thread does too late is then late in every run. */
void watched_stand_still(void);

#endif
