/* Tests that each disk fault is visible to a program while it is set, and has no effect after it is
 * cleared. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "nemesis/disk/rot.h"
#include "nemesis/disk/test/disk_fixture.h"

TestSuite(disk_faults, .init = disk_setup, .fini = disk_teardown);

static struct disk_counters counters_of(struct disk *disk) {
  struct disk_counters counters;
  struct error error = {0};
  CHECK(disk_read_counters(disk, &counters, &error) == 0, "%s", error.message);
  return counters;
}

/* ---- Errors ---- */

DISK_TEST(disk_faults, reads_writes_and_syncs_fail_while_they_are_set_to) {
  char byte;
  write_content("f", "abc", true);
  const int fd = must_open(on_disk("f"), O_RDWR);
  CHECK(pread(fd, &byte, 1, 0) == 1, "%s", strerror(errno));
  set_fault(disk, &(struct disk_fault){.read_error = 1});
  CHECK(pread(fd, &byte, 1, 0) < 0 && errno == EIO, "the read was served from the page cache");
  CHECK(pwrite(fd, "x", 1, 0) == 1 && fsync(fd) == 0, "%s", strerror(errno));
  set_fault(disk, &(struct disk_fault){.write_error = 1});
  CHECK(pread(fd, &byte, 1, 0) == 1 && byte == 'x', "%s", strerror(errno));
  CHECK(pwrite(fd, "y", 1, 0) < 0 && errno == EIO, "the write succeeded");
  set_fault(disk, &(struct disk_fault){.sync_error = 1});
  CHECK(pwrite(fd, "z", 1, 0) == 1, "%s", strerror(errno));
  CHECK(fsync(fd) < 0 && errno == EIO && fdatasync(fd) < 0 && errno == EIO, "the sync succeeded");
  const int directory = must_open(on_disk(""), O_RDONLY | O_DIRECTORY);
  CHECK(fsync(directory) < 0 && errno == EIO, "the sync succeeded");
  set_fault(disk, NULL);
  CHECK(fsync(directory) == 0 && fsync(fd) == 0 && pwrite(fd, "w", 1, 1) == 1, "%s", strerror(errno));
  close(directory);
  close(fd);
  const struct disk_counters counters = counters_of(disk);
  CHECK(counters.read_errors >= 1 && counters.write_errors == 1 && counters.sync_errors == 3,
        "%zu, %zu, %zu errors", (size_t)counters.read_errors, (size_t)counters.write_errors,
        (size_t)counters.sync_errors);
}

DISK_TEST(disk_faults, error_rates_are_accurate_and_seeded) {
  int failures[2] = {0};
  for (int round = 0; round < 2; round++) {
    const int fd = must_open(on_disk("f"), O_CREAT | O_RDWR);
    set_fault(disk, &(struct disk_fault){.write_error = 0.25, .draw = 7});
    for (int i = 0; i < 1000; i++)
      failures[round] += pwrite(fd, "x", 1, i) < 0;
    close(fd);
  }
  CHECK(failures[0] > 150 && failures[0] < 350, "%d of 1000", failures[0]);
  CHECK(failures[0] == failures[1], "the same seed gave %d and %d failures", failures[0], failures[1]);
}

/* PostgreSQL's "fsyncgate" of 2018: a successful sync after a failed one does not make the earlier data
 * durable, unless it was written again. */
DISK_TEST(disk_faults, a_later_sync_does_not_cover_what_a_failed_one_lost) {
  struct error error = {0};
  char *content;
  write_content("f", "old", true);
  const int directory = must_open(on_disk(""), O_RDONLY | O_DIRECTORY);
  CHECK(fsync(directory) == 0, "%s", strerror(errno));
  close(directory);
  for (int written_again = 0; written_again < 2; written_again++) {
    const int fd = must_open(on_disk("f"), O_RDWR);
    CHECK(pwrite(fd, "new", 3, 0) == 3, "%s", strerror(errno));
    set_fault(disk, &(struct disk_fault){.sync_error = 1});
    CHECK(fsync(fd) < 0 && errno == EIO, "the sync succeeded");
    set_fault(disk, NULL);
    CHECK(!written_again || pwrite(fd, "new", 3, 0) == 3, "%s", strerror(errno));
    CHECK(fsync(fd) == 0, "%s", strerror(errno));
    close(fd);
    content = content_of("f");
    CHECK(strcmp(content, "new") == 0, "before the loss: %s", content);
    free(content);
    CHECK(disk_lose_power(disk, &(struct disk_loss){.keeps = KEEPS_NOTHING}, &error) == 0, "%s",
          error.message);
    content = content_of("f");
    CHECK(strcmp(content, written_again ? "new" : "old") == 0, "after the loss: %s", content);
    free(content);
  }
  CHECK(counters_of(disk).bytes_lost == 512, "%zu bytes lost", (size_t)counters_of(disk).bytes_lost);
}

DISK_TEST(disk_faults, a_full_disk_rejects_calls_that_need_space) {
  struct statvfs space;
  write_content("f", "abc", true);
  const int fd = must_open(on_disk("f"), O_RDWR);
  set_fault(disk, &(struct disk_fault){.full = true});
  CHECK(pwrite(fd, "x", 1, 0) == 1 && fsync(fd) == 0, "an overwrite needs no space: %s", strerror(errno));
  CHECK(pwrite(fd, "x", 1, 3) < 0 && errno == ENOSPC, "the file grew");
  CHECK(fallocate(fd, 0, 0, 1 << 20) != 0 && errno == ENOSPC, "space was allocated");
  CHECK(open(on_disk("g"), O_CREAT | O_WRONLY, 0644) < 0 && errno == ENOSPC, "a file was created");
  CHECK(mkdir(on_disk("d"), 0755) != 0 && errno == ENOSPC, "a directory was created");
  CHECK(statvfs(on_disk(""), &space) == 0 && space.f_bavail == 0, "statvfs reports free space");
  set_fault(disk, &(struct disk_fault){.full = true, .full_for_all = true});
  CHECK(pwrite(fd, "x", 1, 0) < 0 && errno == ENOSPC, "the overwrite succeeded");
  set_fault(disk, NULL);
  CHECK(pwrite(fd, "x", 1, 3) == 1 && fsync(fd) == 0, "%s", strerror(errno));
  CHECK(counters_of(disk).no_space == 5, "%zu refusals", (size_t)counters_of(disk).no_space);
  close(fd);
}

/* ---- One call ---- */

static uint64_t calls_at(struct disk *disk, enum disk_call call, const char *files) {
  static struct disk_places places;
  struct error error = {0};
  CHECK(disk_read_places(disk, &places, &error) == 0, "%s", error.message);
  for (size_t i = 0; i < places.count; i++)
    if (places.places[i].call == call && strcmp(places.places[i].files, files) == 0)
      return places.calls[i];
  return 0;
}

DISK_TEST(disk_faults, one_call_fails_on_one_kind_of_file) {
  struct disk_fault fault = {
      .once = {.at = 2, .place = {.call = CALL_SYNC, .files = "logs/log-*"}, .number = EIO}};
  CHECK(mkdir(on_disk("logs"), 0755) == 0, "%s", strerror(errno));
  write_content("logs/log-1", "abc", true);
  write_content("logs/new", "abc", false);
  CHECK(rename(on_disk("logs/new"), on_disk("logs/log-22")) == 0, "%s", strerror(errno));
  CHECK(calls_at(disk, CALL_CREATE, "logs/log-*") == 1 && calls_at(disk, CALL_RENAME, "logs/log-*") == 1 &&
            calls_at(disk, CALL_SYNC, "logs/log-*") == 1 && calls_at(disk, CALL_SYNC, "logs/") == 0,
        "the call sites are not distinguished");
  const int first = must_open(on_disk("logs/log-1"), O_RDWR),
            second = must_open(on_disk("logs/log-22"), O_RDWR),
            other = must_open(on_disk("other"), O_CREAT | O_RDWR);
  set_fault(disk, &fault);
  CHECK(fsync(other) == 0 && fsync(first) == 0, "%s", strerror(errno));
  CHECK(fsync(second) < 0 && errno == EIO, "the second sync succeeded");
  CHECK(fsync(second) == 0 && fsync(first) == 0, "%s", strerror(errno));

  /* Fail a removal, and keep the quota exhausted afterwards. */
  fault.quota = true;
  fault.once = (struct disk_once){.at = 1,
                                  .place = {.call = CALL_REMOVE, .files = "logs/log-*"},
                                  .number = EDQUOT,
                                  .for_ns = 3600 * NS_PER_S};
  set_fault(disk, &fault);
  CHECK(pwrite(other, "abc", 3, 0) == 3, "%s", strerror(errno));
  CHECK(unlink(on_disk("logs/log-1")) != 0 && errno == EDQUOT, "the file was removed");
  CHECK(pwrite(other, "a", 1, 3) < 0 && errno == EDQUOT, "the write succeeded");
  CHECK(file_replace(on_disk("new"), "abc", 3, NULL) == ERR_NO_SPACE,
        "an exhausted quota must be ERR_NO_SPACE");
  set_fault(disk, NULL);
  CHECK(pwrite(other, "abc", 3, 3) == 3 && unlink(on_disk("logs/log-1")) == 0, "%s", strerror(errno));
  CHECK(counters_of(disk).once == 2, "%zu calls", (size_t)counters_of(disk).once);
  close(first);
  close(second);
  close(other);
}

/* A random call site is eventually hit, although most of the sites seen so far are never called again. */
DISK_TEST(disk_faults, a_random_call_site_is_eventually_hit) {
  for (const char *letter = "abcdefghijklmnopqrst"; *letter; letter++)
    write_content((const char[]){*letter, '\0'}, "abc", true);
  const int fd = must_open(on_disk("log"), O_CREAT | O_RDWR);
  set_fault(disk, &(struct disk_fault){.once = {.at = 1, .anywhere = true, .number = EIO}, .draw = 1});
  int failed = 0;
  const int64_t end_ns = time_monotonic_ns() + 30 * NS_PER_S;
  while (failed == 0 && time_monotonic_ns() < end_ns) {
    failed += pwrite(fd, "x", 1, 0) < 0 || fsync(fd) < 0;
    poll(NULL, 0, 1);
  }
  for (int i = 0; i < 1000; i++)
    failed += pwrite(fd, "x", 1, 0) < 0;
  CHECK(failed == 1 && counters_of(disk).once == 1, "%d calls failed", failed);
  close(fd);
}

/* ---- A slow sync ---- */

struct syncing {
  int fd, error;
  _Atomic bool over;
  int64_t took_ns;
};

static void *sync_it(void *argument) {
  struct syncing *syncing = argument;
  const int64_t began_ns = time_monotonic_ns();
  const int number = fsync(syncing->fd) == 0 ? 0 : errno;
  CHECK(number == syncing->error, "%s", strerror(number));
  syncing->took_ns = time_monotonic_ns() - began_ns;
  syncing->over = true;
  return NULL;
}

DISK_TEST(disk_faults, a_slow_sync_blocks_no_other_call) {
  pthread_t thread;
  char byte;
  write_content("f", "abc", false);
  write_content("g", "abc", false);
  struct syncing syncing = {.fd = must_open(on_disk("f"), O_RDWR)};
  set_fault(disk, &(struct disk_fault){.sync_delay_ns = 50 * NS_PER_MS});
  sync_it(&syncing);
  CHECK(syncing.took_ns >= 50 * NS_PER_MS, "%zu ns", (size_t)syncing.took_ns);

  /* A one-minute sync blocks no other call, and returns when the fault is cleared. */
  syncing.over = false;
  set_fault(disk, &(struct disk_fault){.sync_delay_ns = 60 * NS_PER_S});
  CHECK(pthread_create(&thread, NULL, sync_it, &syncing) == 0, "no thread");
  while (counters_of(disk).syncs_delayed < 2)
    poll(NULL, 0, 1);
  const int fd = must_open(on_disk("g"), O_RDWR);
  CHECK(pread(fd, &byte, 1, 0) == 1 && pwrite(fd, "x", 1, 0) == 1, "%s", strerror(errno));
  CHECK(pread(syncing.fd, &byte, 1, 0) == 1, "%s", strerror(errno));
  CHECK(!syncing.over, "the sync has already returned");
  set_fault(disk, NULL);
  pthread_join(thread, NULL);
  close(fd);
  close(syncing.fd);
}

DISK_TEST(disk_faults, a_sync_interrupted_by_power_loss_keeps_nothing) {
  struct error error = {0};
  pthread_t thread;
  write_content("f", "abc", true);
  const int directory = must_open(on_disk(""), O_RDONLY | O_DIRECTORY);
  CHECK(fsync(directory) == 0, "%s", strerror(errno));
  close(directory);
  struct syncing syncing = {.fd = must_open(on_disk("f"), O_RDWR), .error = EIO};
  CHECK(pwrite(syncing.fd, "x", 1, 0) == 1, "%s", strerror(errno));
  set_fault(disk, &(struct disk_fault){.sync_delay_ns = 60 * NS_PER_S});
  CHECK(pthread_create(&thread, NULL, sync_it, &syncing) == 0, "no thread");
  while (counters_of(disk).syncs_delayed < 1)
    poll(NULL, 0, 1);
  set_fault(disk, &(struct disk_fault){.off = true});
  pthread_join(thread, NULL);
  close(syncing.fd);
  CHECK(disk_lose_power(disk, &(struct disk_loss){.keeps = KEEPS_NOTHING}, &error) == 0, "%s", error.message);
  char *content = content_of("f");
  CHECK(content && strcmp(content, "abc") == 0, "%s", content);
  free(content);

  /* The sync delay survives the power loss. */
  syncing = (struct syncing){.fd = must_open(on_disk("f"), O_RDWR)};
  CHECK(pthread_create(&thread, NULL, sync_it, &syncing) == 0, "no thread");
  while (counters_of(disk).syncs_delayed < 2)
    poll(NULL, 0, 1);
  set_fault(disk, NULL);
  pthread_join(thread, NULL);
  close(syncing.fd);
}

/* -- Corruption ------------------------------------------------------------------------------------------ */

static void expect_rot(const struct disk_rotten *rotten, const char *healthy) {
  char *content = content_of(rotten->path);
  const size_t size = strlen(healthy);
  if (rotten->cut) {
    CHECK(strlen(content) == rotten->offset && rotten->offset + rotten->size == size, "%s: %s", rotten->path,
          content);
  } else {
    for (size_t i = 0; i < size; i++) {
      const int flipped = __builtin_popcount((unsigned)(content[i] ^ healthy[i]) & 0xffu);
      CHECK(flipped == (i == rotten->offset), "%d bits of byte %zu of %s", flipped, i, rotten->path);
    }
  }
  free(content);
}

TEST_WITH_FUSE(disk_faults, corruption_is_reported_exactly_and_can_be_undone) {
  static const char healthy[] = "a text that is long enough to be hit somewhere";
  struct disk *disk = disk_make();
  struct error error = {0};
  CHECK(mkdir(on_disk("journal"), 0755) == 0, "%s", strerror(errno));
  for (int i = 0; i < 5; i++) {
    char name[32];
    snprintf(name, sizeof name, "journal/log-%d", i);
    write_content(name, healthy, i % 2);
  }
  for (uint64_t draw = 0; draw < 20; draw++) {
    const struct disk_rot wanted = {.pattern = "journal/log-*", .share = 0.5, .cut = draw % 2, .draw = draw};
    struct disk_rotten rotten;
    CHECK(disk_rot(disk, &wanted, &rotten, &error) == 0, "%s", error.message);
    CHECK(rotten.cut || rotten.offset < sizeof healthy / 2, "offset %zu is outside the allowed share",
          (size_t)rotten.offset);
    expect_rot(&rotten, healthy);
    CHECK(disk_restore(disk, &rotten, &error) == 0, "%s", error.message);
    char *content = content_of(rotten.path);
    CHECK(strcmp(content, healthy) == 0, "%s: %s", rotten.path, content);
    free(content);
  }
  const struct disk_rot nothing = {.pattern = "journal/log-*", .least = sizeof healthy};
  struct disk_rotten rotten;
  CHECK(disk_rot(disk, &nothing, &rotten, &error) == ERR_UNAVAILABLE, "%s", error.message);
  char *content = content_of("journal/log-4");
  CHECK(content && strcmp(content, healthy) == 0, "the corruption discarded unsynced data");
  free(content);
  disk_unmake(disk);
}

/* Corrupts with many seeds, and checks that exactly the files in the comma-separated list are hit. */
static void expect_targets(const char *pattern, const char *expected) {
  static const char *const files[] = {".meta", "db/deep/table", "db/index", "wal-1", "wal-2"};
  bool hit[ARRAY_SIZE(files)] = {false};
  struct bytes found = {0};
  struct error error = {0};
  for (uint64_t draw = 0; draw < 30; draw++) {
    struct disk_rotten rotten;
    const struct disk_rot rot = {.pattern = pattern, .cut = draw % 2, .draw = draw};
    CHECK(rot_tree(disk_mount_point(), &rot, &rotten, &error) == 0, "%s", error.message);
    CHECK(strstr(expected, rotten.path), "'%s' hit %s", pattern, rotten.path);
    CHECK(rot_restore(disk_mount_point(), &rotten, &error) == 0, "%s", error.message);
    expect_content(rotten.path, "content");
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
      hit[i] = hit[i] || strcmp(files[i], rotten.path) == 0;
  }
  for (size_t i = 0; i < ARRAY_SIZE(files); i++)
    if (hit[i])
      bytes_append_format(&found, "%s,", files[i]);
  CHECK(strcmp((char *)found.data, expected) == 0, "'%s' hit only %s", pattern, (char *)found.data);
  bytes_free(&found);
}

DISK_TEST(disk_faults, corruption_hits_only_matching_regular_files_below_the_data) {
  static const char *const files[] = {".meta", "db/deep/table", "db/index", "wal-1", "wal-2", "../outside"};
  static const char *const no_targets[] = {"link",      "parent/outside", "../outside",
                                           "wal-empty", "fifo",           "index"};
  CHECK(directory_make(on_disk("db/deep"), NULL) == 0 && mkfifo(on_disk("fifo"), 0600) == 0, "%s",
        strerror(errno));
  CHECK(symlink("../outside", on_disk("link")) == 0 && symlink("..", on_disk("parent")) == 0, "%s",
        strerror(errno));
  for (size_t i = 0; i < ARRAY_SIZE(files); i++)
    write_content(files[i], "content", false);
  write_content("wal-empty", "", false);
  expect_targets("*", ".meta,db/deep/table,db/index,wal-1,wal-2,");
  expect_targets("db", "db/deep/table,db/index,");
  expect_targets("wal-*  */index", "db/index,wal-1,wal-2,");
  for (size_t i = 0; i < ARRAY_SIZE(no_targets); i++)
    CHECK(!disk_can_rot(disk, &(struct disk_rot){.pattern = no_targets[i]}, NULL), "%s", no_targets[i]);
}

DISK_TEST(disk_faults, restoring_follows_a_rename_and_leaves_rewritten_data_alone) {
  const struct disk_rot rot = {.pattern = "*"};
  struct disk_rotten rotten;
  struct error error = {0};
  write_content("open", "content", true);
  CHECK(disk_rot(disk, &rot, &rotten, &error) == 0, "%s", error.message);
  CHECK(rename(on_disk("open"), on_disk("closed")) == 0, "%s", strerror(errno));
  CHECK(disk_restore(disk, &rotten, &error) == 0, "%s", error.message);
  expect_content("closed", "content");

  /* The node writes new data that happens to have the corrupted value at the corrupted offset. */
  CHECK(disk_rot(disk, &rot, &rotten, &error) == 0, "%s", error.message);
  char *corrupted = content_of("closed"), rewritten[] = "rewrite";
  rewritten[rotten.offset] = corrupted[rotten.offset];
  write_content("closed", rewritten, true);
  CHECK(disk_restore(disk, &rotten, &error) == 0, "%s", error.message);
  expect_content("closed", rewritten);
  free(corrupted);
}
