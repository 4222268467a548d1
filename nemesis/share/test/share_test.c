/* Tests what nodes see of a shared store, and what happens to processes that block on it. */
#include <criterion/criterion.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "nemesis/share/share.h"
#include "nemesis/test/inside.h"

#define NODES 3
#define MUST(call) CHECK((call) >= 0, "%s: %s", #call, strerror(errno))

static char *directory, *tree, *hidden, *places[NODES];

static void setup(void) {
  directory = scratch_make();
  tree = path_join(directory, "tree");
  hidden = path_join(directory, "hidden");
  for (size_t i = 0; i < NODES; i++) {
    const char name[] = {'n', (char)('1' + i), '\0'};
    places[i] = path_join(directory, name);
  }
}

static void teardown(void) {
  scratch_remove(directory);
  free(tree);
  free(hidden);
  for (size_t i = 0; i < NODES; i++)
    free(places[i]);
}

TestSuite(share, .init = setup, .fini = teardown);

static struct share *make(void) {
  struct share *share;
  struct error error = {0};
  const char *const wanted[NODES] = {places[0], places[1], places[2]};
  CHECK(share_open(tree, hidden, wanted, NODES, &share, &error) == 0, "%s", error.message);
  return share;
}

static void set(struct share *share, size_t node, const struct disk_fault *fault) {
  struct error error = {0};
  CHECK(share_set(share, node, fault, &error) == 0, "%s", error.message);
}

/* Returns the path of a name in a node's mount. The last four results stay valid. */
static const char *at(size_t node, const char *name) {
  static char paths[4][512];
  static size_t next;
  char *path = paths[next++ % ARRAY_SIZE(paths)];
  snprintf(path, sizeof paths[0], "%s/%s", places[node], name);
  return path;
}

static int make_file(size_t node, const char *name, const char *text) {
  const int fd = open(at(node, name), O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
  CHECK(fd >= 0, "%s: %s", name, strerror(errno));
  CHECK(write(fd, text, strlen(text)) == (ssize_t)strlen(text), "%s", strerror(errno));
  return fd;
}

static bool lists(size_t node, const char *name) {
  DIR *stream = opendir(places[node]);
  bool found = false;
  CHECK(stream, "%s", strerror(errno));
  for (const struct dirent *entry; (entry = readdir(stream));)
    found = found || strcmp(entry->d_name, name) == 0;
  closedir(stream);
  return found;
}

static bool finds(size_t node, const char *name) {
  return access(at(node, name), F_OK) == 0;
}

/* Defines a test that runs in a sandbox with a new, empty store. */
#define SHARE_TEST(name)                                                                                     \
  static void store_##name(struct share *share);                                                             \
  TEST_WITH_FUSE(share, name) {                                                                              \
    struct share *share = make();                                                                            \
    store_##name(share);                                                                                     \
    share_close(share);                                                                                      \
    for (size_t i = 0; i < NODES; i++)                                                                       \
      CHECK(rmdir(places[i]) == 0, "the mount %zu is still there: %s", i, strerror(errno));                  \
  }                                                                                                          \
  static void store_##name(__attribute__((unused)) struct share *share)

SHARE_TEST(one_nodes_changes_are_visible_to_the_others) {
  char text[8] = "";
  CHECK(!finds(1, "log") && !lists(1, "log"), "the file already exists");
  const int fd = make_file(0, "log", "one");
  CHECK(finds(1, "log") && lists(2, "log"), "a new name is not seen");
  const int other = open(at(1, "log"), O_RDWR | O_CLOEXEC);
  CHECK(read(other, text, 3) == 3 && strcmp(text, "one") == 0, "read '%s'", text);
  CHECK(pwrite(fd, "two", 3, 0) == 3 && pread(other, text, 3, 0) == 3, "%s", strerror(errno));
  CHECK(strcmp(text, "two") == 0, "read '%s'", text);
  MUST(rename(at(2, "log"), at(2, "log-1")));
  CHECK(!finds(0, "log") && finds(0, "log-1") && !lists(1, "log"), "a move is not seen");
  CHECK(pwrite(fd, "six", 3, 0) == 3 && pread(other, text, 3, 0) == 3, "%s", strerror(errno));
  CHECK(strcmp(text, "six") == 0, "an open file is unusable after a rename: read '%s'", text);
  MUST(unlink(at(2, "log-1")));
  CHECK(pwrite(fd, "ten", 3, 0) == 3 && pread(other, text, 3, 0) == 3, "%s", strerror(errno));
  CHECK(strcmp(text, "ten") == 0, "an open file is unusable after an unlink: read '%s'", text);
  close(fd);
  close(other);
}

SHARE_TEST(only_one_node_can_create_a_name) {
  /* This lookup gives the kernel a chance to cache a negative entry. */
  CHECK(!finds(1, "slot"), "the file already exists");
  close(make_file(0, "slot", "a"));
  CHECK(open(at(1, "slot"), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600) < 0 && errno == EEXIST, "made");
  close(make_file(1, "new", "b"));
  CHECK(link(at(1, "new"), at(1, "slot")) < 0 && errno == EEXIST, "linked");
  const int fd = open(at(2, "slot"), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
  struct stat info;
  CHECK(fd >= 0, "%s", strerror(errno));
  CHECK(stat(at(0, "slot"), &info) == 0 && info.st_size == 0, "the file was not truncated");
  close(fd);
  MUST(mkdir(at(0, "block"), 0700));
  MUST(mkdir(at(1, "made"), 0700));
  close(make_file(2, "block/maker", ""));
  CHECK(rename(at(1, "made"), at(1, "block")) < 0 && errno == ENOTEMPTY, "%s", strerror(errno));
}

#define LATE_MS 400

/* Waits until the node sees the name, and returns the elapsed time in ms. */
static double await_ms(bool (*is_seen)(size_t node, const char *name), size_t node, const char *name) {
  const int64_t begun_ns = time_monotonic_ns();
  while (!is_seen(node, name))
    CHECK(time_monotonic_ns() - begun_ns < 10 * NS_PER_S, "%s is never seen", name);
  return (double)(time_monotonic_ns() - begun_ns) / (double)NS_PER_MS;
}

SHARE_TEST(a_late_mount_returns_cached_metadata) {
  struct disk_counters counters;
  int64_t until_ns;
  struct error error = {0};
  set(share, 1, &(struct disk_fault){.late_ns = LATE_MS * NS_PER_MS});
  CHECK(!finds(1, "marker") && !lists(1, "marker"), "the file already exists");
  close(make_file(0, "marker", ""));
  CHECK(finds(2, "marker") && lists(2, "marker"), "another node also has a stale view");
  CHECK(!lists(1, "marker") && !finds(1, "marker"), "the view is not stale");
  CHECK(open(at(1, "marker"), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600) < 0 && errno == EEXIST,
        "exclusive creation used the stale view");
  close(make_file(1, "own", ""));
  CHECK(finds(1, "own") && lists(1, "own"), "the node does not see its own changes");
  CHECK(!finds(1, "second") && !lists(1, "second"), "the file already exists");
  close(make_file(0, "second", ""));
  const double found_ms = await_ms(finds, 1, "second"), listed_ms = await_ms(lists, 1, "second");
  CHECK(found_ms > LATE_MS / 4. && found_ms + listed_ms < 20. * LATE_MS, "found after %.0f ms", found_ms);
  set(share, 1, NULL);
  CHECK(share_inspect(share, 1, &counters, &until_ns, &error) == 0, "%s", error.message);
  CHECK(counters.kept > 0 && until_ns > 0, "the counters do not show the cached responses");
}

SHARE_TEST(a_fault_affects_only_its_mount) {
  const int one = make_file(0, "one", "1"), two = make_file(1, "two", "2");
  set(share, 0, &(struct disk_fault){.write_error = 1});
  CHECK(pwrite(one, "x", 1, 0) < 0 && errno == EIO, "the write succeeded");
  CHECK(pwrite(two, "x", 1, 0) == 1, "%s", strerror(errno));
  set(share, 0, &(struct disk_fault){.full = true});
  CHECK(pwrite(one, "xxxx", 4, 4096) < 0 && errno == ENOSPC, "the write did not fail with ENOSPC");
  CHECK(mkdir(at(0, "new"), 0700) < 0 && errno == ENOSPC, "mkdir did not fail with ENOSPC");
  set(share, 0, &(struct disk_fault){.sync_delay_ns = 100 * NS_PER_MS, .read_delay_ns = 50 * NS_PER_MS});
  const int64_t begun_ns = time_monotonic_ns();
  char letter;
  CHECK(fsync(one) == 0 && pread(one, &letter, 1, 0) == 1, "%s", strerror(errno));
  CHECK(time_monotonic_ns() - begun_ns >= 150 * NS_PER_MS, "the calls were not delayed");
  set(share, 0, NULL);
  CHECK(pwrite(one, "xxxx", 4, 4096) == 4, "%s", strerror(errno));
  close(one);
  close(two);
}

/* ---- Hanging ---- */

/* Starts a process that writes, syncs, lists and creates files until it is killed. It exits with 1 if a call
 * fails. The parent opens the file: a child that starts late might find the plain directory below the mount.
 */
static pid_t start_worker(size_t node) {
  const int fd = open(at(node, "work"), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  MUST(fd);
  const pid_t pid = fork();
  if (pid != 0) {
    close(fd);
    return pid;
  }
  char name[32];

  for (int i = 0;; i++) {
    snprintf(name, sizeof name, "work-%zu-%d", node, i);
    const int made = open(at(node, name), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
    if (made < 0 || pwrite(fd, name, 8, 0) != 8 || fsync(fd) != 0 || unlink(at(node, name)) != 0)
      _exit(1);
    close(made);
  }
}

static void await_held(struct share *share, size_t node) {
  struct disk_counters counters = {0};
  int64_t ignored;
  struct error error = {0};
  while (counters.held == 0)
    CHECK(share_inspect(share, node, &counters, &ignored, &error) == 0, "%s", error.message);
}

static void must_end(pid_t pid) {
  const int64_t give_up_ns = time_monotonic_ns() + 10 * NS_PER_S;
  while (waitpid(pid, NULL, WNOHANG) == 0)
    CHECK(time_monotonic_ns() < give_up_ns, "process %d does not exit", (int)pid);
}

SHARE_TEST(a_process_blocked_on_a_hung_store_can_be_killed) {
  for (int round = 0; round < 10; round++) {
    const pid_t pids[] = {start_worker(0), start_worker(0)};
    await_ms(finds, 1, "work");
    set(share, 0, &(struct disk_fault){.hangs = true});
    CHECK(!lists(1, "nothing"), "listed");
    for (size_t i = 0; i < ARRAY_SIZE(pids); i++)
      kill(pids[i], SIGKILL);
    for (size_t i = 0; i < ARRAY_SIZE(pids); i++)
      must_end(pids[i]);
    set(share, 0, NULL);
    CHECK(finds(0, "work"), "the store still hangs");
  }
}

TEST_WITH_FUSE(share, closing_the_store_releases_blocked_processes) {
  struct share *share = make();
  const pid_t pids[] = {start_worker(0), start_worker(1)};
  set(share, 0, &(struct disk_fault){.hangs = true});
  await_held(share, 0);
  share_close(share);
  for (size_t i = 0; i < ARRAY_SIZE(pids); i++)
    must_end(pids[i]);
}

/* ---- More files than descriptors ---- */

#define DESCRIPTORS 200
#define FILES (3 * DESCRIPTORS)

TEST_WITH_FUSE(share, more_files_than_a_process_can_open) {
  char name[32], letter;
  MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, DESCRIPTORS}));
  struct share *share = make();
  for (int i = 0; i < FILES; i++) {
    snprintf(name, sizeof name, "slot-%d", i);
    close(make_file((size_t)i % NODES, name, "a"));
  }
  for (int i = 0; i < FILES; i++) {
    snprintf(name, sizeof name, "slot-%d", i);
    const int fd = open(at(((size_t)i + 1) % NODES, name), O_RDONLY | O_CLOEXEC);
    CHECK(fd >= 0 && read(fd, &letter, 1) == 1 && letter == 'a', "%s: %s", name, strerror(errno));
    close(fd);
  }
  share_close(share);
}
