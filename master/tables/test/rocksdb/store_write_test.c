/* Tests writes of the RocksDB store at the level of files: new rows are written only once, and each write is
 * atomic. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "master/tables/store.h"

#define NEW_ROWS 3000 /* new rows per write and table; enough for separate files */
#define VALUE_SIZE 32
static const enum table grown[] = {TABLE_INODES, TABLE_EDGES, TABLE_BLOCKS};

static struct row_store *open_store(const char *path) {
  struct row_store *store = NULL;
  struct error error;
  return rocksdb_store_open(path, NULL, &store, &error) == 0 ? store : NULL;
}

/* Generates the incompressible value that a round writes to a row. */
static void make_value(uint64_t id, uint64_t round, unsigned char *value) {
  struct random random;
  random_seed(&random, id);
  be64_store(value, round);
  for (size_t at = 8; at < VALUE_SIZE; at += 8)
    be64_store(value + at, random_next(&random));
}

static struct store_row *make_row(enum table table, uint64_t id, uint64_t round) {
  struct store_row *row = xmalloc(sizeof *row + 8 + VALUE_SIZE);
  *row = (struct store_row){.table = (uint8_t)table, .key_size = 8, .value_size = VALUE_SIZE};
  be64_store(row->bytes, id);
  make_value(id, round, row->bytes + 8);
  return row;
}

enum write_outcome { PENDING, WRITTEN, FAILED };

static void written(void *context, int status, const struct error *error) {
  (void)error;
  *(enum write_outcome *)context = status == 0 ? WRITTEN : FAILED;
}

/* Returns the round that last wrote row 0 of a table, or 0. */
static uint64_t newest_round(struct row_store *store, enum table table) {
  const unsigned char key[8] = {0};
  struct bytes value = {0};
  struct error error;
  const bool found = store->functions->get(store, table, text_make(key, sizeof key), &value, &error) == 0;
  const uint64_t round = found ? be64_load(value.data) : 0;
  bytes_free(&value);
  return round;
}

/* Reads the tables one after the other, and returns true if none is older than one read before it. */
static bool shows_whole_writes(struct row_store *store) {
  uint64_t earlier = 0;
  for (size_t i = 0; i < ARRAY_SIZE(grown); i++) {
    const uint64_t round = newest_round(store, grown[i]);
    if (round < earlier)
      return false;
    earlier = round;
  }
  return true;
}

/* Writes one round (from 1): in every table it rewrites row 0 and adds new rows after all others. Returns
 * false if the write failed or was visible in part. It has no assertions because a child process also calls
 * it. */
static bool write_round(struct row_store *store, uint64_t round) {
  const struct store_row *rows[ARRAY_SIZE(grown) * (NEW_ROWS + 1)];
  size_t count = 0;
  for (size_t i = 0; i < ARRAY_SIZE(grown); i++) {
    rows[count++] = make_row(grown[i], 0, round);
    for (uint64_t id = (round - 1) * NEW_ROWS + 1; id <= round * NEW_ROWS; id++)
      rows[count++] = make_row(grown[i], id, round);
  }
  enum write_outcome outcome = PENDING;
  bool whole = true;
  store->functions->write(store, rows, count, written, &outcome);
  while (outcome == PENDING) {
    whole = whole && shows_whole_writes(store);
    row_store_poll(store);
  }
  for (size_t i = 0; i < count; i++)
    free((void *)(uintptr_t)rows[i]);
  return outcome == WRITTEN && whole;
}

struct counted {
  uint64_t rows, first_round, last_round;
};

static bool count_row(void *context, struct text key, struct text value) {
  struct counted *counted = context;
  cr_assert_eq(key.size, 8);
  cr_assert_eq(value.size, VALUE_SIZE);
  cr_assert_eq(be64_load(key.data), counted->rows);
  counted->last_round = be64_load(value.data);
  if (counted->rows++ == 0)
    counted->first_round = counted->last_round;
  return true;
}

static struct counted count_rows(struct row_store *store, enum table table) {
  struct counted counted = {0};
  struct error error;
  cr_assert_eq(
      store->functions->scan(store, table, (struct text){0}, (struct text){0}, count_row, &counted, &error),
      0);
  return counted;
}

/* -- files -- */

struct taken {
  struct store_checkpoint *checkpoint;
};

static void take(void *context, struct store_checkpoint *checkpoint, const struct error *error) {
  cr_assert(checkpoint, "%s", error ? error->message : "");
  ((struct taken *)context)->checkpoint = checkpoint;
}

/* Lists the files that hold the new rows of a round, which are larger than all other files. */
static size_t large_files(struct row_store *store, char names[][64], size_t limit) {
  struct taken taken = {0};
  store->functions->checkpoint(store, take, &taken);
  while (!taken.checkpoint) {
    usleep(1000);
    row_store_poll(store);
  }
  size_t count = 0;
  for (size_t i = 0; i < taken.checkpoint->file_count; i++) {
    const struct snapshot_file *file = &taken.checkpoint->files[i];
    if (file->size < NEW_ROWS * VALUE_SIZE / 2)
      continue;
    cr_assert_lt(count, limit);
    snprintf(names[count++], sizeof names[0], "%s", file->name);
  }
  store->functions->checkpoint_close(store, taken.checkpoint);
  return count;
}

Test(store_write, new_rows_are_written_once) {
  enum { ROUNDS = 20 };
  char *directory = scratch_directory_make();
  struct row_store *store = open_store(directory);
  cr_assert(store);
  char before[ARRAY_SIZE(grown) * ROUNDS][64], now[ARRAY_SIZE(grown) * ROUNDS][64];
  size_t count = 0;
  for (uint64_t round = 1; round <= ROUNDS; round++) {
    cr_assert(write_round(store, round));
    const size_t kept = count;
    count = large_files(store, now, ARRAY_SIZE(now));
    cr_assert_eq(count, round * ARRAY_SIZE(grown));
    for (size_t i = 0; i < kept; i++)
      cr_assert_str_eq(now[i], before[i], "a file of new rows was written again");
    memcpy(before, now, sizeof now);
  }
  for (size_t i = 0; i < ARRAY_SIZE(grown); i++) {
    const struct counted counted = count_rows(store, grown[i]);
    cr_assert_eq(counted.rows, ROUNDS * NEW_ROWS + 1);
    cr_assert_eq(counted.first_round, ROUNDS);
  }
  row_store_close(store);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

/* -- Killing the process --------------------------------------------------------------------------------- */

/* Reads its first round from the socket. Writes rounds until it is killed, and reports each durable one. */
static void write_for_ever(const char *directory, int fd) {
  uint64_t round;
  struct row_store *store = read(fd, &round, sizeof round) == sizeof round ? open_store(directory) : NULL;
  while (store && write_round(store, round) && write(fd, &round, sizeof round) == sizeof round)
    round++;
  _exit(1);
}

struct writer {
  pid_t pid;
  int fd;
};

/* Call this before opening any store: a child would inherit RocksDB's thread pool without its threads. */
static struct writer fork_writer(const char *directory) {
  int ends[2];
  cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const pid_t child = fork();
  cr_assert_geq(child, 0);
  close(ends[child != 0]);
  if (child == 0)
    write_for_ever(directory, ends[1]);
  return (struct writer){child, ends[0]};
}

static uint64_t kill_in_a_write(struct writer writer, uint64_t round, useconds_t later) {
  cr_assert_eq(write(writer.fd, &round, sizeof round), sizeof round);
  cr_assert_eq(read(writer.fd, &round, sizeof round), sizeof round);
  usleep(later);
  kill(writer.pid, SIGKILL);
  waitpid(writer.pid, NULL, 0);
  for (uint64_t next; read(writer.fd, &next, sizeof next) == sizeof next;)
    round = next;
  close(writer.fd);
  return round;
}

Test(store_write, killed_anywhere_it_shows_whole_writes) {
  char *directory = scratch_directory_make();
  struct writer writers[12];
  for (size_t i = 0; i < ARRAY_SIZE(writers); i++)
    writers[i] = fork_writer(directory);
  uint64_t round = 0;
  for (useconds_t later = 0; later < ARRAY_SIZE(writers); later++) {
    const uint64_t durable = kill_in_a_write(writers[later], round + 1, later * 1700);
    struct row_store *store = open_store(directory);
    cr_assert(store);
    round = count_rows(store, grown[0]).first_round;
    cr_assert_geq(round, durable);
    for (size_t i = 0; i < ARRAY_SIZE(grown); i++) {
      const struct counted counted = count_rows(store, grown[i]);
      cr_assert_eq(counted.rows, round * NEW_ROWS + 1);
      cr_assert_eq(counted.first_round, round);
      cr_assert_eq(counted.last_round, round);
    }
    row_store_close(store);
  }
  cr_assert_eq(scratch_directory_remove(directory), 0);
}
