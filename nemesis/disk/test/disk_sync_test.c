/* Tests sync(2) and syncfs(2). A test calls them only after it has installed the filter, so that they never
 * reach the machine's file systems. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "nemesis/cluster/node.h"
#include "nemesis/disk/sync/sync_filter.h"
#include "nemesis/disk/test/disk_fixture.h"

TestSuite(disk_sync, .init = disk_setup, .fini = disk_teardown);

static int probe(void *context) {
  (void)context;
  return sync_filter_supported(NULL) != 0;
}

static const struct skip *missing_filter(void) {
  static const struct skip filter = {"sync(2) cannot be intercepted",
                                     "use Linux 5.19 or later, with seccomp"};
  const struct skip *missing = missing_fuse_sandbox(USER_ORDINARY);
  if (missing)
    return missing;
  return run_inside(USER_ORDINARY, probe, NULL) == 0 ? NULL : &filter;
}

/* Defines a test that runs as an ordinary user with a new, empty disk. */
#define SYNC_TEST(name)                                                                                      \
  static void name(struct disk *disk);                                                                       \
  static int run_##name(void *context) {                                                                     \
    (void)context;                                                                                           \
    struct disk *disk = disk_make();                                                                         \
    name(disk);                                                                                              \
    disk_unmake(disk);                                                                                       \
    return 0;                                                                                                \
  }                                                                                                          \
  Test(disk_sync, name) {                                                                                    \
    SKIP_IF(missing_filter());                                                                               \
    cr_assert_eq(run_with_fuse(run_##name, NULL), 0);                                                        \
  }                                                                                                          \
  static void name(struct disk *disk)

static int listener_of(struct disk *disk) {
  struct error error = {0};
  int socket;
  CHECK(disk_sync_listener(disk, &socket, &error) == 0, "%s", error.message);
  return socket;
}

/* Intercepts the calls of this process, until the next power loss. */
static void intercept(struct disk *disk) {
  CHECK(sync_filter_install(listener_of(disk)), "%s", strerror(errno));
}

static struct process start_node(struct disk *disk, const char *script) {
  const int socket = listener_of(disk);
  char *const argv[] = {"/bin/sh", "-ec", (char *)script, NULL};
  const struct process_options options = {
      .argv = argv, .directory = disk_mount_point(), .network = -1, .tree = true, .sync_listener = &socket};
  struct process node;
  struct error error = {0};
  CHECK(process_start(&node, &options, &error) == 0, "%s", error.message);
  return node;
}

static void run_node(struct disk *disk, const char *script) {
  struct process node = start_node(disk, script);
  CHECK(process_reap(&node) == 0, "%s: %s", script, content_of("log"));
}

SYNC_TEST(child_processes_sync_data_and_names) {
  run_node(disk, "mkdir d; printf a >d/new; mv d/new d/a; printf b >b; sync; printf lost >>d/a");
  lose_all(disk);
  expect_content("d/a", "a");
  run_node(disk, "rm b; printf c >c");
  run_node(disk, "sync -f d/a");
  run_node(disk, "printf e >e; sync -f /proc");
  lose_all(disk);
  expect_content("b", NULL);
  expect_content("c", "c");
  expect_content("e", NULL);
}

SYNC_TEST(other_disks_and_invalid_descriptors_sync_nothing) {
  struct disk *other;
  CHECK(disk_open("n2", "/run/data", "/run/hidden", NAMES_OF_JOURNAL, NULL, &other, NULL) == 0,
        "no second disk");
  write_content("f", "lost", false);
  run_node(other, "sync");
  disk_close(other);
  const int no_new_privs = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0), path = must_open(on_disk("f"), O_PATH);
  intercept(disk);
  CHECK(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == no_new_privs, "no_new_privs was set");
  CHECK(syncfs(path) != 0 && errno == EBADF && syncfs(-1) != 0 && errno == EBADF, "%s", strerror(errno));
  close(path);
  lose_all(disk);
  expect_content("f", NULL);
}

SYNC_TEST(a_raw_system_call_syncs_mapped_pages) {
  const size_t size = 4 << 20, step = 8192;
  const int fd = must_open(on_disk("f"), O_CREAT | O_RDWR);
  intercept(disk);
  CHECK(ftruncate(fd, (off_t)size) == 0, "%s", strerror(errno));
  char *map = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  CHECK(map != MAP_FAILED, "%s", strerror(errno));
  for (size_t at = 0; at < size; at += step)
    map[at] = 'x';
  CHECK(syscall(SYS_sync) == 0, "%s", strerror(errno));
  munmap(map, size);
  close(fd);
  lose_all(disk);
  char *content = content_of("f");
  for (size_t at = 0; at < size; at += step)
    CHECK(content && content[at] == 'x', "byte %zu is lost", at);
  free(content);
}

/* The names are long, so that the listener gets them in several parts. */
SYNC_TEST(a_sync_finds_every_mapping_even_of_a_closed_descriptor) {
  char *maps[100], name[201];
  intercept(disk);
  for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
    snprintf(name, sizeof name, "%0200zu", i);
    const int fd = must_open(on_disk(name), O_CREAT | O_RDWR);
    CHECK(ftruncate(fd, 1) == 0, "%s", strerror(errno));
    maps[i] = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    CHECK(maps[i] != MAP_FAILED && close(fd) == 0, "%s", strerror(errno));
    *maps[i] = 'x';
  }
  CHECK(syscall(SYS_sync) == 0, "%s", strerror(errno));
  for (size_t i = 0; i < ARRAY_SIZE(maps); i++)
    munmap(maps[i], 1);
  lose_all(disk);
  for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
    snprintf(name, sizeof name, "%0200zu", i);
    expect_content(name, "x");
  }
}

SYNC_TEST(a_failure_loses_data_and_is_reported_once_on_each_descriptor) {
  write_content("f", "old", false);
  const int file = must_open(on_disk("f"), O_RDWR), root = must_open(on_disk(""), O_RDONLY);
  intercept(disk);
  CHECK(syncfs(root) == 0 && pwrite(file, "new", 3, 0) == 3, "%s", strerror(errno));
  set_fault(disk, &(struct disk_fault){.sync_error = 1});
  CHECK(syncfs(file) != 0 && errno == EIO, "the sync succeeded");
  CHECK(syscall(SYS_sync) == 0, "sync(2) never fails");
  set_fault(disk, NULL);
  CHECK(syncfs(file) != 0 && syncfs(root) != 0 && fsync(file) != 0, "the failure was not reported");
  CHECK(syncfs(file) == 0 && syncfs(root) == 0 && fsync(file) == 0, "the failure was reported twice");
  close(file);
  close(root);
  lose_all(disk);
  expect_content("f", "old");
}

static void ignore(int number) {
  (void)number;
}

SYNC_TEST(a_signal_does_not_end_a_slow_sync) {
  const int64_t delay_ns = 1200 * NS_PER_MS, began_ns = time_monotonic_ns();
  intercept(disk);
  set_fault(disk, &(struct disk_fault){.sync_delay_ns = delay_ns});
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, NULL);
  alarm(1);
  CHECK(syscall(SYS_sync) == 0, "%s", strerror(errno));
  CHECK(time_monotonic_ns() - began_ns >= delay_ns, "the sync was not delayed");
}

SYNC_TEST(a_sync_during_a_power_loss_never_returns) {
  set_fault(disk, &(struct disk_fault){.fades = true});
  struct process node = start_node(disk, "printf lost >f; sync");
  struct disk_counters counters;
  while (disk_read_counters(disk, &counters, NULL) == 0 && counters.syncs == 0)
    CHECK(process_await_end(&node, 5, NULL) == ERR_TIMEOUT, "the sync was not held");
  set_fault(disk, &(struct disk_fault){.off = true});
  CHECK(process_await_end(&node, 100, NULL) == ERR_TIMEOUT, "the sync returned");
  CHECK(process_signal(&node, SIGKILL, NULL) == 0 && process_reap(&node) == SIGKILL, "the node is stuck");
  lose_all(disk);
  expect_content("f", NULL);
}
