/* Tests the RocksDB store on failing disks. The n-th call of each kind, on any file, fails, hits a full disk
 * or quota, or is the last before a power loss. The store is then reopened on a healthy disk and must have
 * everything that was reported as written.
 *
 * With ASSAY_PLACES=all every call is tried; otherwise only a sample. */
#include <criterion/criterion.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "master/tables/store.h"
#include "master/tables/test/failing_files.h"

#define ROUNDS 5
#define NEW_ROWS 2100 /* new rows per round; enough for a separate file */
#define SAMPLE 6      /* calls tried per kind and fault, without ASSAY_PLACES=all */
#define FULL_NS (150 * NS_PER_MS)

enum { ENDED_WELL = 0, WRITE_FAILED = 1, NOT_OPENED = 2 };

static struct row_store *open_store(const char *path, struct error *error) {
  struct row_store *store = NULL;
  return rocksdb_store_open(path, NULL, &store, error) == 0 ? store : NULL;
}

static struct store_row *make_row(enum table table, uint64_t id, uint64_t round) {
  struct store_row *row = xmalloc(sizeof *row + 16);
  *row = (struct store_row){.table = (uint8_t)table, .key_size = 8, .value_size = 8};
  be64_store(row->bytes, id);
  be64_store(row->bytes + 8, round);
  return row;
}

static void written(void *context, int status, const struct error *error) {
  (void)error;
  *(int *)context = status == 0 ? 1 : -1;
}

/* Writes one round: row 0 gets the round number, and new rows are added after all others. */
static bool write_round(struct row_store *store, uint64_t round) {
  static const enum table tables[] = {TABLE_INODES, TABLE_EDGES};
  const struct store_row *rows[ARRAY_SIZE(tables) * (NEW_ROWS + 1)];
  size_t count = 0;
  for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
    rows[count++] = make_row(tables[i], 0, round);
    for (uint64_t id = (round - 1) * NEW_ROWS + 1; id <= round * NEW_ROWS; id++)
      rows[count++] = make_row(tables[i], id, round);
  }
  int outcome = 0;
  store->functions->write(store, rows, count, written, &outcome);
  while (outcome == 0)
    store->functions->drain(store, false);
  for (size_t i = 0; i < count; i++)
    free((void *)(uintptr_t)rows[i]);
  return outcome > 0;
}

/* The child process sends this after each durable round, and at the end with its call counts. */
struct child_report {
  uint64_t round, calls[FILE_CALLS];
};

static void child_main(const struct failing_files *failing, uint64_t round, int to) {
  struct error error;
  struct child_report report = {0};
  failing_files_begin(failing);
  struct row_store *store = open_store(failing->directory, &error);
  bool well = store;
  if (store) { /* an earlier read must not block reopening the database */
    store->functions->scan(store, TABLE_META, (struct text){0}, (struct text){0}, NULL, NULL, &error);
    store->functions->get(store, TABLE_META, text_of("none"), &(struct bytes){0}, &error);
  }
  for (uint64_t last = round + ROUNDS; well && round < last;) {
    well = write_round(store, ++round);
    report.round = round;
    if (well && write(to, &report, sizeof report) != sizeof report)
      _exit(99);
  }
  if (store)
    row_store_close(store);
  for (enum file_call call = 0; call < FILE_CALLS; call++)
    report.calls[call] = failing_files_count(call);
  if (well && write(to, &report, sizeof report) != sizeof report)
    _exit(99);
  if (well)
    _exit(ENDED_WELL);
  _exit(store ? WRITE_FAILED : NOT_OPENED);
}

/* Runs the store in a child process. Returns the status from waitpid(). */
static int run_child(const struct failing_files *failing, uint64_t round, struct child_report *report) {
  int ends[2], status = 0;
  cr_assert_eq(pipe(ends), 0);
  const pid_t child = fork();
  cr_assert_geq(child, 0);
  if (child == 0) {
    close(ends[0]);
    child_main(failing, round, ends[1]);
  }
  close(ends[1]);
  for (struct child_report next; read(ends[0], &next, sizeof next) == sizeof next;)
    *report = next;
  close(ends[0]);
  waitpid(child, &status, 0);
  return status;
}

static bool last_row(void *context, struct text key, struct text value) {
  uint64_t *rows = context;
  rows[1] = rows[0]++ == 0 ? be64_load(value.data) : rows[1];
  return be64_load(key.data) == rows[0] - 1;
}

/* Checks that the store holds only complete rounds, and returns the last one. */
static uint64_t check_content(const char *directory, const char *what) {
  struct error error;
  struct row_store *store = open_store(directory, &error);
  cr_assert(store, "%s: the store does not open: %s", what, error.message);
  uint64_t inodes[2] = {0}, edges[2] = {0};
  cr_assert_eq(store->functions->scan(store, TABLE_INODES, (struct text){0}, (struct text){0}, last_row,
                                      inodes, &error),
               0);
  cr_assert_eq(
      store->functions->scan(store, TABLE_EDGES, (struct text){0}, (struct text){0}, last_row, edges, &error),
      0);
  row_store_close(store);
  cr_assert_eq(inodes[0], inodes[0] ? inodes[1] * NEW_ROWS + 1 : 0, "%s: a write is only partly there", what);
  cr_assert(inodes[0] == edges[0] && inodes[1] == edges[1], "%s: one table is behind the other", what);
  return inodes[1];
}

static const struct {
  const char *name;
  int error;
  int64_t for_ns;
  bool loses_power;
} faults[] = {
    {"fails", EIO, 0, false},
    {"meets a full disk", ENOSPC, FULL_NS, false},
    {"meets a full quota", EDQUOT, FULL_NS, false},
    {"is the last before a loss of power", 0, 0, true},
};
static const char *const calls[FILE_CALLS] = {"create", "write", "sync", "rename", "list"};

static void try_place(enum file_call call, uint64_t at, size_t fault) {
  char *directory = scratch_directory_make();
  char what[100];
  snprintf(what, sizeof what, "%s %llu %s", calls[call], (unsigned long long)at, faults[fault].name);
  struct child_report report = {0};
  const struct failing_files failing = {.directory = directory,
                                        .call = call,
                                        .at = at,
                                        .error = faults[fault].error,
                                        .for_ns = faults[fault].for_ns,
                                        .loses_power = faults[fault].loses_power},
                             sound = {.directory = directory};
  const int status = run_child(&failing, 0, &report);
  cr_assert(WIFEXITED(status), "%s: killed by signal %d", what, WTERMSIG(status));
  cr_assert_leq(WEXITSTATUS(status), EXIT_HARNESS, "%s: exited with %d", what, WEXITSTATUS(status));
  uint64_t round = check_content(directory, what);
  cr_assert_geq(round, report.round, "%s: round %llu was durable, but the store has round %llu", what,
                (unsigned long long)report.round, (unsigned long long)round);
  cr_assert_eq(run_child(&sound, round, &report), 0, "%s: the next run of the store failed", what);
  cr_assert_eq(check_content(directory, what), round + ROUNDS);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

static void count_places(uint64_t *counts) {
  char *directory = scratch_directory_make();
  struct child_report report = {0};
  const struct failing_files sound = {.directory = directory};
  cr_assert_eq(run_child(&sound, 0, &report), 0);
  memcpy(counts, report.calls, sizeof report.calls);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

Test(store_faults, nothing_durable_is_lost_and_every_start_succeeds) {
  const char *wanted = getenv("ASSAY_PLACES");
  const bool all = wanted && strcmp(wanted, "all") == 0;
  uint64_t counts[FILE_CALLS], tried = 0;
  struct random random;
  random_seed(&random, 1);
  count_places(counts);
  for (enum file_call call = 0; call < FILE_CALLS; call++) {
    cr_assert_gt(counts[call], 0);
    for (size_t fault = 0; fault < ARRAY_SIZE(faults); fault++) {
      const uint64_t step = all || counts[call] < SAMPLE ? 1 : counts[call] / SAMPLE;
      for (uint64_t at = 1 + (step > 1 ? random_below(&random, step) : 0); at <= counts[call];
           at += step, tried++)
        try_place(call, at, fault);
    }
  }
  printf("%llu places tried\n", (unsigned long long)tried);
}

Test(store_faults, a_disk_that_is_full_for_more_than_a_second_is_waited_for) {
  char *directory = scratch_directory_make();
  struct row_store *store = open_store(directory, &(struct error){0});
  cr_assert(write_round(store, 1));
  failing_files_begin(&(struct failing_files){directory, CALL_CREATE, 1, ENOSPC, 8 * FULL_NS});
  cr_assert(write_round(store, 2) && write_round(store, 3));
  row_store_close(store);
  cr_assert_eq(check_content(directory, "full"), 3);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

/* Many new rows get a separate file, and the remaining rows of adjacent tables share one. */
Test(store_faults, rows_are_all_there_whichever_tables_have_many_new_ones) {
  static const enum table tables[] = {TABLE_INODES, TABLE_EDGES, TABLE_BLOCKS};
  static const struct store_row *rows[ARRAY_SIZE(tables) * (NEW_ROWS + 1)];
  char *directory = scratch_directory_make();
  uint64_t last[ARRAY_SIZE(tables)] = {0};
  struct error error;
  struct row_store *store = open_store(directory, &error);
  for (uint64_t round = 0; round < 1 << ARRAY_SIZE(tables); round++) {
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
      rows[count++] = make_row(tables[i], 0, round);
      for (size_t left = round >> i & 1 ? NEW_ROWS : 1; left > 0; left--)
        rows[count++] = make_row(tables[i], ++last[i], round);
    }
    store->functions->write(store, rows, count, written, &(int){0});
    store->functions->drain(store, false);
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
      uint64_t seen[2] = {0};
      store->functions->scan(store, tables[i], (struct text){0}, (struct text){0}, last_row, seen, &error);
      cr_assert(seen[0] == last[i] + 1 && seen[1] == round);
    }
    while (count > 0)
      free((void *)(uintptr_t)rows[--count]);
  }
  row_store_close(store);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

/* Simulates another program that takes the free space between the probe and the reopening. */
Test(store_faults, a_disk_that_is_full_again_during_reopening_is_not_fatal) {
  uint64_t counts[FILE_CALLS];
  count_places(counts);
  for (uint64_t at = 1; at <= counts[CALL_RENAME]; at++) {
    char *directory = scratch_directory_make();
    struct child_report report = {0};
    const struct failing_files failing = {.directory = directory,
                                          .call = CALL_RENAME,
                                          .at = at,
                                          .error = ENOSPC,
                                          .for_ns = 4 * FULL_NS,
                                          .probe_succeeds = true};
    const int status = run_child(&failing, 0, &report);
    cr_assert(WIFEXITED(status) && WEXITSTATUS(status) != EXIT_HARNESS,
              "the process exited at link or rename %llu", (unsigned long long)at);
    cr_assert_geq(check_content(directory, "full again"), report.round);
    cr_assert_eq(scratch_directory_remove(directory), 0);
  }
}

/* -- Receiving a snapshot -------------------------------------------------------------------------------- */

enum { INSTALLED = 0, NOT_INSTALLED = 1 };

static struct {
  int status; /* 1 while the call is pending */
  struct snapshot_range missing;
  struct store_checkpoint *checkpoint;
} reply;

static void was_taken(void *context, struct store_checkpoint *checkpoint, const struct error *error) {
  (void)context;
  reply.checkpoint = checkpoint;
  reply.status = error ? error->code : 0;
}

static void was_read(void *owner, int status, const struct error *error) {
  (void)owner;
  (void)error;
  reply.status = status;
}

static void was_received(void *owner, int status, const struct snapshot_range *missing,
                         const struct error *error) {
  reply.missing = *missing;
  was_read(owner, status, error);
}

static bool went_well(struct row_store *store) {
  for (reply.status = 1; reply.status == 1;)
    store->functions->drain(store, true);
  return reply.status == 0;
}

/* Runs in a child process: writes round 1, then enables the faults and installs the snapshot of a store with
 * round 2. */
static _Noreturn void install(const struct failing_files *failing, const char *sender, int to) {
  static unsigned char chunk[SNAPSHOT_CHUNK];
  struct error error;
  struct row_store *from = open_store(sender, &error), *store = open_store(failing->directory, &error);
  from->functions->checkpoint(from, was_taken, NULL);
  if (!went_well(from) || !write_round(store, 1))
    _exit(99);
  const struct store_checkpoint *checkpoint = reply.checkpoint;
  failing_files_begin(failing);
  store->functions->receive_begin(store, 1, checkpoint->files, checkpoint->file_count, was_received, NULL);
  bool well = went_well(store);
  while (well && reply.missing.file < checkpoint->file_count) {
    const uint64_t file = reply.missing.file, at = reply.missing.offset,
                   left = checkpoint->files[file].size - at;
    const size_t size = left < sizeof chunk ? left : sizeof chunk;
    from->functions->checkpoint_read(from, reply.checkpoint, file, at, chunk, size, was_read, NULL);
    went_well(from);
    store->functions->receive_write(store, file, at, chunk, size, was_received, NULL);
    well = went_well(store);
  }
  if (well)
    store->functions->receive_prepare(store, was_received, NULL);
  well = well && went_well(store) && store->functions->receive_install(store, &error) == 0;
  const uint64_t calls_made = failing_files_count(failing->call);
  if (write(to, &calls_made, sizeof calls_made) < 0)
    _exit(99);
  _exit(well ? INSTALLED : NOT_INSTALLED);
}

/* Tests an installation in which call `at` fails. Returns false if it made fewer calls than that. */
static bool try_install(const char *sender, enum file_call call, uint64_t at, int64_t for_ns) {
  char *directory = scratch_directory_make();
  char what[100];
  int ends[2], status;
  uint64_t calls_made = at;
  cr_assert(pipe(ends) == 0);
  snprintf(what, sizeof what, "%s %llu%s", calls[call], (unsigned long long)at, for_ns ? ", full" : "");
  const pid_t child = fork();
  if (child == 0)
    install(&(struct failing_files){directory, call, at, for_ns ? ENOSPC : EIO, for_ns}, sender, ends[1]);
  close(ends[1]);
  const bool report = read(ends[0], &calls_made, sizeof calls_made) > 0;
  close(ends[0]);
  cr_assert(waitpid(child, &status, 0) == child && WIFEXITED(status), "%s", what);
  const uint64_t round = check_content(directory, what);
  if (report)
    cr_assert_eq(round, WEXITSTATUS(status) == INSTALLED ? 2 : 1, "%s", what);
  else
    cr_assert(for_ns > 0 && WEXITSTATUS(status) == EXIT_HARNESS && round > 0, "%s", what);
  cr_assert(calls_made >= at || round == 2, "%s", what);
  cr_assert_eq(scratch_directory_remove(directory), 0);
  return calls_made >= at;
}

Test(store_faults, a_restart_finds_a_snapshot_if_and_only_if_it_was_reported_as_installed) {
  char *sender = scratch_directory_make();
  const pid_t child = fork();
  if (child == 0) {
    struct row_store *store = open_store(sender, &(struct error){0});
    _exit(!write_round(store, 1) || !write_round(store, 2));
  }
  int status;
  cr_assert(waitpid(child, &status, 0) == child && status == 0);
  uint64_t syncs = 0;
  while (try_install(sender, CALL_SYNC, syncs + 1, 0))
    syncs++;
  /* the syncs of the commit point, which then cannot be reverted */
  for (uint64_t at = syncs - 2; at <= syncs; at++)
    try_install(sender, CALL_SYNC, at, 100 * NS_PER_S);
  for (uint64_t at = 1; try_install(sender, CALL_RENAME, at, 0); at++)
    continue;
  for (uint64_t at = 1; try_install(sender, CALL_LIST, at, 0); at++)
    continue;
  cr_assert_eq(scratch_directory_remove(sender), 0);
}

Test(store_faults, a_checkpoint_has_all_its_files_or_fails) {
  char *directory = scratch_directory_make();
  struct row_store *store = open_store(directory, &(struct error){0});
  cr_assert(write_round(store, 1));
  failing_files_begin(&(struct failing_files){.directory = directory});
  store->functions->checkpoint(store, was_taken, NULL);
  cr_assert(went_well(store));
  const uint64_t files = reply.checkpoint->file_count, listed = failing_files_count(CALL_LIST);
  store->functions->checkpoint_close(store, reply.checkpoint);
  cr_assert_gt(listed, files);
  for (uint64_t at = 1; at <= listed; at++) {
    store->functions->drain(store, true);
    failing_files_begin(&(struct failing_files){directory, CALL_LIST, at, EIO});
    store->functions->checkpoint(store, was_taken, NULL);
    if (went_well(store)) {
      cr_assert_eq(reply.checkpoint->file_count, files, "list %llu", (unsigned long long)at);
      store->functions->checkpoint_close(store, reply.checkpoint);
    }
  }
  row_store_close(store);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}
