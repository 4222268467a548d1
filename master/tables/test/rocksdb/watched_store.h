/* watched_store.h: one RocksDB store in a directory of its own, under watched_calls.h and watched_locks.h.
 *
 * Its clock is virtual, and a thread that has finished a job stands still until the loop has seen to it. What
 * returns an int has waited for the store, and returns its status. */
#ifndef ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_STORE_H
#define ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_STORE_H

#include <criterion/criterion.h>

#include "master/tables/rocksdb_store.h"
#include "watched_calls.h"
#include "watched_locks.h"

#define MANY 2048 /* new rows that are worth a file of their own */
#define VALUE_SIZE 100

extern struct store_fixture {
  char top[40], directory[50];
  struct row_store *store;
  size_t descriptors; /* before it was opened */
  int status;         /* of the last call; 1: it is to come */
  struct error error;
  struct snapshot_range missing;
  struct store_checkpoint *checkpoint;
  struct snapshot_file files[RECEIVED_MAX + 2]; /* that are offered */
  struct bytes contents[RECEIVED_MAX + 2];
  size_t count;
} f;

/* Of a suite. */
void begin_store(void);
void end_store(void);

int open_store(void);
/* If it is open. Nothing of it may stay so. */
void close_store(void);
void reopen(void);
/* Closes it, and empties its directory. */
void begin_empty(void);

/* -- what it has done -- */

/* Begins the transcript anew. */
void watch(void);
/* … and the next calls that begin so (NULL: any) fail. */
void fail_times(const char *call, unsigned times, int error);

#define CALLED(times, text)                                                                                  \
  cr_assert_eq(watched_count(text), times, "not %d times \"%s\" in:\n%s", (int)(times), text,                \
               watched_transcript())
#define IN_ORDER(...) expect_order((const char *[]){__VA_ARGS__, NULL})
void expect_order(const char *const *texts);

/* Files in its directory that a pattern of the shell finds. */
size_t matches(const char *pattern);
size_t open_descriptors(void);

/* -- calls -- */

/* Callbacks that note in `f` what they are told. */
store_write_done ended;
store_checkpoint_done taken;
/* Polls whenever the store asks for it, until it has nothing left to do. */
void settle(void);
/* … which a call with such a callback is part of. */
int await(void);

/* Inodes from `first` on, and with `old` inode 0. Their values compress well. */
int write_rows(uint64_t first, size_t count, bool old);
bool has_row(uint64_t inode);

/* Takes a checkpoint, reads each file of it in two pieces as what is offered from now on, and closes it. */
int copy_snapshot(void);
/* The store is a new one with inode 7; a snapshot of inodes 1 and 2 is offered. */
void meet_snapshot(void);
/* One more table file is offered. */
void make_file(size_t size);
int offer(void);
/* The next one that is missing. */
int give_piece(void);
/* Offers, and gives all that is missing. */
int receive(void);
void expect_received(void);
int prepare(void);
/* Prepares, too. */
int install(void);
void forget(void);

#endif
