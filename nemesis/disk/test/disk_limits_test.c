/* Tests that the limits of the test machine never reach a node, and what the disk does as time passes. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "base/process/status.h"
#include "nemesis/disk/test/disk_fixture.h"

TestSuite(disk_limits, .init = disk_setup, .fini = disk_teardown);
TestSuite(disk_large, .init = disk_setup, .fini = disk_teardown);

#define MIB (1 << 20)

static const char *numbered(const char *prefix, int number) {
  static char name[64];
  snprintf(name, sizeof name, "%s%d", prefix, number);
  return name;
}

/* ---- Descriptors ---- */

static const char *nested(int number) {
  static char name[64];
  snprintf(name, sizeof name, "d%d/f%d", number / 10, number);
  return name;
}

/* Creates `count` files in directories of ten, changes them without a sync, and loses power. */
static void check_many_files(int count) {
  struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
  struct error error = {0};
  for (int i = 0; i < count; i++) {
    CHECK(i % 10 > 0 || mkdir(on_disk(numbered("d", i / 10)), 0755) == 0, "%s", strerror(errno));
    write_content(nested(i), "old", false);
  }
  CHECK(disk_write_back(disk, 0, &error) == 0, "%s", error.message);
  for (int i = 0; i < count; i++) {
    const int fd = must_open(on_disk(nested(i)), O_WRONLY);
    CHECK(write(fd, "new", 3) == 3 && close(fd) == 0, "%s", strerror(errno));
  }
  lose_all(disk);
  expect_content(nested(count - 1), "old");
  for (int i = 0; i < count; i++)
    CHECK(access(on_disk(nested(i)), F_OK) == 0, "%s: %s", nested(i), strerror(errno));
  disk_unmake(disk);
}

TEST_WITH_FUSE(disk_limits, a_node_has_more_files_than_the_disk_has_descriptors) {
  limit_descriptors(64);
  check_many_files(600);
}

TEST_WITH_FUSE(disk_large, a_node_has_200000_files) {
  limit_descriptors(1024);
  check_many_files(200000);
}

/* The processes of a node can together hold more files than one process may. */
TEST_WITH_FUSE(disk_limits, open_files_without_names_need_no_descriptors_of_the_disk) {
  limit_descriptors(64);
  struct disk *disk = disk_make();
  pid_t children[4];
  int ready[2], finish[2], fds[40];
  char byte;
  CHECK(pipe(ready) == 0 && pipe(finish) == 0, "%s", strerror(errno));
  for (size_t child = 0; child < ARRAY_SIZE(children); child++) {
    children[child] = fork();
    if (children[child] != 0) {
      CHECK(read(ready[0], &byte, 1) == 1, "child %zu failed", child);
      continue;
    }
    close(finish[1]);
    for (int i = 0; i < (int)ARRAY_SIZE(fds); i++) {
      fds[i] = i % 2 ? must_open(on_disk("f"), O_CREAT | O_EXCL | O_RDWR)
                     : must_open(on_disk(""), O_TMPFILE | O_RDWR);
      unlink(on_disk("f"));
      CHECK(write(fds[i], &i, sizeof i) == sizeof i, "%s", strerror(errno));
    }
    sync_names("");
    CHECK(write(ready[1], "r", 1) == 1 && read(finish[0], &byte, 1) == 0, "%s", strerror(errno));
    for (int i = 0, found; i < (int)ARRAY_SIZE(fds); i++) {
      struct stat info;
      CHECK(posix_fadvise(fds[i], 0, 0, POSIX_FADV_DONTNEED) == 0 && fsync(fds[i]) == 0, "%s",
            strerror(errno));
      CHECK(pread(fds[i], &found, sizeof found, 0) == sizeof found && found == i, "file %d", i);
      CHECK(fstat(fds[i], &info) == 0 && info.st_nlink == 0, "file %d has a link", i);
    }
    _exit(0);
  }
  close(finish[1]);
  for (size_t child = 0; child < ARRAY_SIZE(children); child++) {
    int status;
    CHECK(waitpid(children[child], &status, 0) > 0 && status == 0, "child %zu failed", child);
  }
  disk_unmake(disk);
}

/* After a restart, the disk knows only the link that the node has looked up. */
DISK_TEST(disk_limits, unsynced_data_is_lost_from_a_link_that_was_never_looked_up) {
  write_content("a", "old", true);
  CHECK(link(on_disk("a"), on_disk("b")) == 0, "%s", strerror(errno));
  sync_names("");
  lose_all(disk);
  write_content("a", "new", false);
  CHECK(unlink(on_disk("a")) == 0, "%s", strerror(errno));
  sync_names("");
  lose_all(disk);
  expect_content("b", "old");
}

/* ---- The underlying file system ---- */

/* Creates a disk on a new file system, which ends with the sandbox. */
static struct disk *disk_make_on(const char *type, const char *options) {
  char *parent = xstrdup(disk_mount_point());
  *strrchr(parent, '/') = '\0';
  CHECK(mount("none", parent, type, 0, options) == 0, "%s", strerror(errno));
  free(parent);
  return disk_make();
}

static void fill_space(void) {
  static const char block[MIB] = "data";
  const int fd = must_open(on_disk("f"), O_CREAT | O_WRONLY);
  while (write(fd, block, sizeof block) == sizeof block)
    continue;
}

static void fill_inodes(void) {
  for (int i = 0; mkdir(on_disk(numbered("d", i)), 0755) == 0; i++)
    continue;
}

static void preallocate_too_much(void) {
  fallocate(must_open(on_disk("f"), O_CREAT | O_WRONLY), 0, 0, 100 * MIB);
}

/* Overwriting many files in turn makes the disk keep their old content. */
static void fill_memory(void) {
  static char block[MIB];
  memset(block, 'x', sizeof block);
  for (int i = 0; i < 500; i++) {
    const int fd = must_open(on_disk(numbered("f", i)), O_CREAT | O_WRONLY);
    if (write(fd, block, MIB) != MIB || fsync(fd) != 0 || pwrite(fd, block, MIB, 0) != MIB || close(fd) != 0)
      return;
  }
}

static void expect_failure(struct disk *disk, void (*exhaust)(void), enum error_code code, const char *text) {
  struct error error = {0};
  const pid_t node = fork();
  if (node == 0) {
    exhaust();
    _exit(0);
  }
  while (disk_check(disk, &error) == 0) {
    CHECK(waitpid(node, NULL, WNOHANG) == 0, "the node received the error");
    poll(NULL, 0, 1);
  }
  CHECK(error.code == code && strstr(error.message, text), "%s", error.message);
  CHECK(disk_lose_power(disk, &(struct disk_loss){0}, NULL) == (int)code, "the failure was forgotten");
  disk_close(disk);
  waitpid(node, NULL, 0);
}

TEST_WITH_FUSE(disk_limits, a_full_machine_stops_the_call_and_is_reported_to_the_owner) {
  void (*const exhaust[])(void) = {fill_space, fill_inodes, preallocate_too_much};
  for (size_t i = 0; i < ARRAY_SIZE(exhaust); i++)
    expect_failure(disk_make_on("tmpfs", "size=4m,nr_inodes=50"), exhaust[i], ERR_NO_SPACE, "--store");
}

static void open_file(void) {
  write_content("f", "data", false);
}

TEST_WITH_FUSE(disk_limits, so_does_a_lack_of_descriptors) {
  struct disk *disk = disk_make();
  CHECK(prlimit(disk_process(disk), RLIMIT_NOFILE, &(struct rlimit){0, 0}, NULL) == 0, "%s", strerror(errno));
  expect_failure(disk, open_file, ERR_IO, "ulimit -n");
}

TEST_WITH_FUSE(disk_large, a_lack_of_memory_stops_the_call_and_is_reported_to_the_owner) {
  struct disk *disk = disk_make();
  const rlim_t limit = (rlim_t)process_status_number(disk_process(disk), "VmData") * 1024 + 64 * MIB;
  CHECK(prlimit(disk_process(disk), RLIMIT_DATA, &(struct rlimit){limit, limit}, NULL) == 0, "%s",
        strerror(errno));
  expect_failure(disk, fill_memory, ERR_IO, "memory");
}

TEST_WITH_FUSE(disk_limits, a_call_that_the_machine_lacks_is_reported_once_a_node_uses_it) {
  static const char *const calls[] = {"fallocate", "setxattr"};
  for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
    struct disk *disk = disk_make_on("ramfs", NULL);
    const int fd = must_open(on_disk("f"), O_CREAT | O_WRONLY);
    CHECK(fallocate(fd, FALLOC_FL_COLLAPSE_RANGE, 0, 4096) != 0, "the disk collapses ranges");
    CHECK(!disk_lacking_call(disk), "%s", disk_lacking_call(disk));
    const int result = i == 0 ? fallocate(fd, 0, 0, 4096) : fsetxattr(fd, "user.a", "1", 1, 0);
    CHECK(result != 0 && errno == EOPNOTSUPP, "ramfs has %s", calls[i]);
    close(fd);
    lose_all(disk);
    CHECK(strcmp(disk_lacking_call(disk) ?: "", calls[i]) == 0, "%s was not reported", calls[i]);
    disk_close(disk);
  }
}

/* ---- Writeback ---- */

DISK_TEST(disk_limits, only_old_changes_are_written_back) {
  struct error error = {0};
  write_content("old", "old", false);
  poll(NULL, 0, 1000);
  const int64_t between_ns = time_monotonic_ns();
  poll(NULL, 0, 1000);
  write_content("new", "new", false);
  CHECK(disk_write_back(disk, time_monotonic_ns() - between_ns, &error) == 0, "%s", error.message);
  lose_all(disk);
  expect_content("old", "old");
  expect_content("new", NULL);
}

DISK_TEST(disk_large, changes_are_written_back_after_30_seconds) {
  write_content("old", "old", false);
  poll(NULL, 0, 20000);
  write_content("new", "new", false);
  poll(NULL, 0, 15000);
  lose_all(disk);
  expect_content("old", "old");
  expect_content("new", NULL);
}

DISK_TEST(disk_limits, a_writeback_does_not_save_the_data_of_a_failed_sync) {
  struct error error = {0};
  write_content("f", "old", true);
  const int fd = must_open(on_disk("f"), O_WRONLY);
  set_fault(disk, &(struct disk_fault){.sync_error = 1});
  CHECK(write(fd, "new", 3) == 3 && fsync(fd) != 0, "the sync succeeded");
  close(fd);
  CHECK(disk_write_back(disk, 0, &error) == 0, "%s", error.message);
  lose_all(disk);
  expect_content("f", "old");
}

/* ext4 logs the truncation after the rename, so a server need not sync the directory between the two. */
TEST_WITH_FUSE(disk_limits, a_truncation_that_is_written_back_takes_earlier_names_with_it) {
  struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
  write_content("log", "", true);
  CHECK(truncate(on_disk("log"), (off_t)1 << 40) == 0, "%s", strerror(errno));
  write_content("snapshot.new", "state", true);
  CHECK(rename(on_disk("snapshot.new"), on_disk("snapshot")) == 0, "%s", strerror(errno));
  CHECK(truncate(on_disk("log"), 0) == 0, "%s", strerror(errno));
  lose_all(disk);
  expect_content("log", "");
  expect_content("snapshot", "state");
  disk_unmake(disk);
}

/* ---- Large power losses ---- */

TEST_WITH_FUSE(disk_large, a_power_loss_undoes_two_gibibytes) {
  static char block[MIB];
  memset(block, 'x', sizeof block);
  for (enum disk_keeps keeps = KEEPS_NOTHING; keeps <= KEEPS_GAPLESS_SUBSET; keeps++) {
    struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
    struct disk_counters counters;
    struct error error = {0};
    write_content("f", "", true);
    const int fd = must_open(on_disk("f"), O_WRONLY);
    for (int i = 0; i < 2048; i++)
      CHECK(write(fd, block, sizeof block) == sizeof block, "%s", strerror(errno));
    close(fd);
    CHECK(disk_lose_power(disk, &(struct disk_loss){keeps, 1}, &error) == 0, "%s", error.message);
    CHECK(disk_read_counters(disk, &counters, &error) == 0 && counters.bytes_lost > MIB, "%s", error.message);
    disk_unmake(disk);
  }
}
