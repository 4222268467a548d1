/* watched_locks.h: the locks and threads of the RocksDB store, held to their rules at every call.
 *
 * A program that is linked with master-test-watched-locks aborts when the store gives back or waits with a
 * lock that it does not hold, reads the database without its lock, or has changed what the mutex guards while
 * nobody held it. No two threads need to meet for that, as they must for the thread sanitizer. */
#ifndef ASSAY_MASTER_TABLES_TEST_WATCHED_LOCKS_H
#define ASSAY_MASTER_TABLES_TEST_WATCHED_LOCKS_H

#include <stdbool.h>

/* Defines what the linker (--wrap) calls in the place of `name`; __real_`name` is the function itself. */
#define WRAP(type, name, ...)                                                                                \
  type __real_##name(__VA_ARGS__);                                                                           \
  type __wrap_##name(__VA_ARGS__);                                                                           \
  type __wrap_##name(__VA_ARGS__)

extern struct watched_locks {
  _Atomic int open;        /* locks and threads that were made and not destroyed or joined */
  _Atomic int pauses;      /* waits with a time limit */
  bool pauses_end_at_once; /* set before there are threads */
  int failing_thread;      /* the one of the next threads that cannot be started, from 1 on; 0: none */
} watched_locks;

#endif
