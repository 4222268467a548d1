/* Compares the disk in the mode NAMES_OF_JOURNAL with ext4.
 *
 * The suite disk_journal checks the disk against a table of outcomes observed on ext4. The suite disk_ext4
 * needs root: it confirms the table on a real ext4, and runs random scripts on both file systems. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "nemesis/disk/test/disk_fixture.h"

TestSuite(disk_journal, .init = disk_setup, .fini = disk_teardown);
TestSuite(disk_ext4, .init = disk_setup, .fini = disk_teardown);

#define BLOCK 4096
#define MISSING (-1)
#define RANDOM_SCRIPTS 300

/* ---- Scripts ---- */

/* Makes sure that the next write changes the modification time, which has the resolution of a timer tick. */
static void await_tick(void) {
  struct timespec start, now;
  clock_gettime(CLOCK_REALTIME, &start);
  do {
    usleep(500);
    clock_gettime(CLOCK_REALTIME_COARSE, &now);
  } while (now.tv_sec * NS_PER_S + now.tv_nsec <= start.tv_sec * NS_PER_S + start.tv_nsec);
}

static int write_block(int fd, off_t offset, int byte, int flags) {
  char block[BLOCK];
  memset(block, byte, sizeof block);
  await_tick();
  return pwritev2(fd, &(struct iovec){block, sizeof block}, 1, offset, flags) == BLOCK ? 0 : -1;
}

static int run_on_descriptor(int fd, const char *verb, int byte) {
  const off_t size = lseek(fd, 0, SEEK_END);
  if (strcmp(verb, "append") == 0)
    return write_block(fd, size, byte, 0);
  if (strcmp(verb, "append-zeros") == 0)
    return write_block(fd, size, 0, 0);
  if (strcmp(verb, "overwrite") == 0)
    return write_block(fd, 0, byte, 0);
  if (strcmp(verb, "append-dsync") == 0)
    return write_block(fd, size, byte, RWF_DSYNC);
  if (strcmp(verb, "overwrite-dsync") == 0)
    return write_block(fd, 0, byte, RWF_DSYNC);
  if (strcmp(verb, "overwrite-sync") == 0)
    return write_block(fd, 0, byte, RWF_SYNC);
  if (strcmp(verb, "allocate") == 0)
    return fallocate(fd, 0, size, BLOCK);
  if (strcmp(verb, "extend") == 0)
    return ftruncate(fd, size + BLOCK);
  if (strcmp(verb, "shrink") == 0)
    return ftruncate(fd, size - BLOCK);
  if (strcmp(verb, "chmod") == 0)
    return fchmod(fd, 0600);
  if (strcmp(verb, "setxattr") == 0)
    return fsetxattr(fd, "user.tag", &(char){(char)byte}, 1, 0);
  if (strcmp(verb, "fsync") == 0)
    return fsync(fd);
  CHECK(strcmp(verb, "fdatasync") == 0, "unknown step %s", verb);
  return fdatasync(fd);
}

/* Runs "VERB NAME [OTHER]" in the directory `root`. A step that writes fills its block with `byte`. */
static int run_step(int root, const char *step, int byte) {
  char verb[16], name[16], other[16] = "";
  CHECK(sscanf(step, "%15s %15s %15s", verb, name, other) >= 2, "%s", step);
  if (strcmp(verb, "create") == 0)
    return mknodat(root, name, S_IFREG | 0644, 0);
  if (strcmp(verb, "mkdir") == 0)
    return mkdirat(root, name, 0755);
  if (strcmp(verb, "unlink") == 0)
    return unlinkat(root, name, 0);
  if (strcmp(verb, "link") == 0)
    return linkat(root, name, root, other, 0);
  if (strcmp(verb, "rename") == 0)
    return renameat(root, name, root, other);
  if (strcmp(verb, "exchange") == 0)
    return renameat2(root, name, root, other, RENAME_EXCHANGE);
  int fd = openat(root, name, O_RDWR | O_CLOEXEC);
  if (fd < 0 && errno == EISDIR)
    fd = openat(root, name, O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return -1;
  const int result = run_on_descriptor(fd, verb, byte);
  close(fd);
  return result;
}

/* Runs steps that are separated by commas. If `strict` is false, a step may fail. */
static void run_script(const char *directory, const char *script, bool strict) {
  const int root = must_open(directory, O_RDONLY | O_DIRECTORY);
  char *copy = xstrdup(script), *rest = copy;
  int byte = strict ? 'A' : 'a';
  for (const char *step; (step = strsep(&rest, ","));)
    CHECK(run_step(root, step, byte++) == 0 || !strict, "%s: %s", step, strerror(errno));
  free(copy);
  close(root);
}

/* Creates a directory with the durable files that every script starts from. */
static void prepare(const char *directory) {
  CHECK(mkdir(directory, 0755) == 0, "%s: %s", directory, strerror(errno));
  run_script(directory,
             "mkdir dir, create old, create log, append log, fsync log, create zeroed, append-zeros zeroed, "
             "fsync zeroed, create reserved, allocate reserved, create sparse, extend sparse, fsync .",
             true);
}

static off_t size_of(const char *directory, const char *name) {
  struct stat info;
  char *path = path_join(directory, name);
  const off_t size = stat(path, &info) == 0 ? info.st_size : MISSING;
  free(path);
  return size;
}

/* ---- Outcomes observed on ext4 ---- */

static const struct scenario {
  const char *script, *file;
  off_t size; /* Size of `file` in bytes after a power loss, or MISSING. */
} scenarios[] = {
    {"rename old new", "new", MISSING},
    {"rename old new, fsync .", "new", 0},
    {"rename old new, fdatasync dir", "new", 0},
    {"rename old new, fsync log", "new", MISSING},
    {"rename old new, fsync new", "new", 0},
    {"rename old new, fdatasync new", "new", MISSING},
    {"rename old new, overwrite log, fdatasync log", "new", MISSING},
    {"rename old new, overwrite log, fsync log", "new", 0},
    {"rename old new, overwrite zeroed, fdatasync zeroed", "new", MISSING},
    {"rename old new, overwrite reserved, fdatasync reserved", "new", 0},
    {"rename old new, overwrite sparse, fdatasync sparse", "new", 0},
    {"rename old new, append log, fdatasync log", "new", 0},
    {"rename old new, allocate log, fdatasync log", "new", 0},
    {"rename old new, extend log, fdatasync log", "new", 0},
    {"rename old new, shrink log, fdatasync log", "new", 0},
    {"rename old new, chmod log, fdatasync log", "new", MISSING},
    {"rename old new, chmod log, fsync log", "new", 0},
    {"rename old new, setxattr log, fsync log", "new", 0},
    {"overwrite log, fsync ., rename old new, fsync log", "new", MISSING},
    {"append log, fsync ., rename old new, fdatasync log", "new", 0},
    {"append log, fdatasync log, rename old new, fdatasync log", "new", MISSING},
    {"overwrite reserved, fsync reserved, rename old new, overwrite reserved, fdatasync reserved", "new",
     MISSING},
    {"rename old new, append log, shrink log, fdatasync log", "new", MISSING},
    {"create new, fsync new", "new", 0},
    {"create new, fdatasync new", "new", 0},
    {"mkdir sub, create sub/new, append sub/new, fdatasync sub/new", "sub/new", BLOCK},
    {"create new, append new, fsync .", "new", 0},
    {"link log new, fsync log", "new", BLOCK},
    {"link log new, fdatasync log", "new", MISSING},
    {"link log new, fsync ., unlink new, fsync log", "new", MISSING},
    {"exchange log old, fsync log", "log", 0},
    {"exchange log old, fsync old", "log", 0},
    {"shrink log", "log", BLOCK},
    {"shrink log, fsync .", "log", 0},
    {"shrink log, append log, fsync .", "log", 0},
    {"allocate old, append log, fdatasync log", "old", BLOCK},
    {"append log, overwrite-dsync log", "log", BLOCK},
    {"append log, overwrite-sync log", "log", BLOCK},
    {"append log, append-dsync log", "log", (off_t)3 * BLOCK},
    {"extend log, overwrite-dsync log", "log", (off_t)2 * BLOCK},
    {"rename old new, append log, overwrite-dsync log", "new", MISSING},
    {"rename old new, overwrite-sync log", "new", 0},
    {"rename old new, append-dsync log", "new", 0},
};

/* Runs each scenario in a directory of its own below `mount_point`. */
static void check_scenarios(const char *mount_point, void (*crash)(void *context), void *context) {
  for (size_t i = 0; i < ARRAY_SIZE(scenarios); i++) {
    const struct scenario *scenario = &scenarios[i];
    char directory[PATH_MAX];
    snprintf(directory, sizeof directory, "%s/scenario-%zu", mount_point, i);
    prepare(directory);
    run_script(directory, scenario->script, true);
    crash(context);
    const off_t size = size_of(directory, scenario->file);
    CHECK(size == scenario->size, "after '%s' the size of %s is %lld", scenario->script, scenario->file,
          (long long)size);
  }
}

static void crash_disk(void *disk) {
  lose_all(disk);
}

TEST_WITH_FUSE(disk_journal, the_disk_has_the_outcomes_observed_on_ext4) {
  struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
  check_scenarios(disk_mount_point(), crash_disk, disk);
  disk_unmake(disk);
}

/* A journal is written in order, so the entries that survive are a prefix, whatever their directories. */
TEST_WITH_FUSE(disk_journal, entries_survive_in_order_across_directories) {
  struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
  size_t partial = 0;
  run_script(disk_mount_point(), "mkdir a, mkdir b, mkdir c, fsync .", true);
  for (uint64_t draw = 0; draw < 20; draw++) {
    struct error error = {0};
    run_script(disk_mount_point(), "create a/f, create b/f, create c/f", true);
    CHECK(disk_lose_power(disk, &(struct disk_loss){KEEPS_SUBSET, draw}, &error) == 0, "%s", error.message);
    const bool a = unlink(on_disk("a/f")) == 0, b = unlink(on_disk("b/f")) == 0,
               c = unlink(on_disk("c/f")) == 0;
    CHECK(a >= b && b >= c, "draw %d kept %d %d %d", (int)draw, a, b, c);
    partial += a && !c;
    sync_names("");
  }
  CHECK(partial > 0, "every loss kept all entries or none");
  disk_unmake(disk);
}

/* ---- A failed writeback ---- */

static char first_byte(const char *path, int flags) {
  static _Alignas(BLOCK) char block[BLOCK];
  const int fd = must_open(path, O_RDONLY | flags);
  CHECK(read(fd, block, BLOCK) == BLOCK, "%s", strerror(errno));
  close(fd);
  return block[0];
}

/* `set_failing` makes the writeback of the first block of `fd`, which holds zeros, fail or work again. */
static void check_failed_writeback(const char *directory,
                                   void (*set_failing)(void *context, int fd, bool fails), void *context) {
  char *path = path_join(directory, "f");
  run_script(directory, "create f, append-zeros f, fsync f", true);
  const int writer = must_open(path, O_RDWR), other = must_open(path, O_RDONLY), copy = dup(other);
  set_failing(context, writer, true);
  CHECK(posix_fadvise(writer, 0, 0, POSIX_FADV_DONTNEED) == 0 && write(writer, "x", 1) == 1, "%s",
        strerror(errno));
  CHECK(fdatasync(other) != 0, "the sync succeeded");
  set_failing(context, writer, false);
  const int later = must_open(path, O_RDWR);
  CHECK(fdatasync(copy) == 0 && fdatasync(later) == 0,
        "a duplicate or a later descriptor reports the failure");
  CHECK(fdatasync(writer) != 0, "the writer's descriptor misses the failure");
  CHECK(fdatasync(writer) == 0, "the failure is reported twice");
  CHECK(first_byte(path, O_DIRECT) == 0, "a direct read returns the lost byte");
  CHECK(first_byte(path, 0) == 'x', "the cache lacks the lost byte");
  CHECK(posix_fadvise(writer, 0, 0, POSIX_FADV_DONTNEED) == 0, "%s", path);
  CHECK(first_byte(path, 0) == 0, "the lost byte outlives the cache");
  close(later);
  close(copy);
  close(other);
  close(writer);
  free(path);
}

static void fail_disk(void *disk, int fd, bool fails) {
  (void)fd;
  set_fault(disk, &(struct disk_fault){.sync_error = fails});
}

DISK_TEST(disk_journal, a_failed_writeback_has_the_effects_observed_on_ext4) {
  check_failed_writeback(disk_mount_point(), fail_disk, disk);
}

/* ---- A real ext4 ---- */

/* From fs/ext4/ext4.h; older kernel headers do not export them. */
#define EXT4_SHUTDOWN _IOR('X', 125, uint32_t)
#define EXT4_SHUTDOWN_WITHOUT_FLUSH 2

#define BLOCK_OF_FILE _IO(0, 1) /* FIBMAP, whose header conflicts with <sys/mount.h>. */

/* The image is alone on a tmpfs. */
static char ext4_device[PATH_MAX], ext4_image[PATH_MAX + 8], ext4_root[PATH_MAX];

static bool run_program(char *const *arguments) {
  pid_t pid;
  int status;
  return posix_spawnp(&pid, arguments[0], NULL, NULL, arguments, environ) == 0 &&
         waitpid(pid, &status, 0) == pid && status == 0;
}

/* Mounts the image. The options turn off ext4's periodic commits, and its writeback at a rename or
 * truncation. */
static void ext4_mount(void) {
  CHECK(run_program((char *[]){"mount", "-o", "loop,commit=3000,noauto_da_alloc,noatime", ext4_image,
                               ext4_root, NULL}),
        "cannot mount %s", ext4_image);
}

static void ext4_crash(void *unused) {
  (void)unused;
  const int root = must_open(ext4_root, O_RDONLY | O_DIRECTORY);
  CHECK(ioctl(root, EXT4_SHUTDOWN, &(uint32_t){EXT4_SHUTDOWN_WITHOUT_FLUSH}) == 0, "%s", strerror(errno));
  close(root);
  CHECK(umount(ext4_root) == 0, "%s", strerror(errno));
  ext4_mount();
}

/* Mounts a new ext4 in a mount namespace that ends with this process. */
static void ext4_create(void) {
  snprintf(ext4_device, sizeof ext4_device, "%s.device", disk_mount_point());
  snprintf(ext4_image, sizeof ext4_image, "%s/image", ext4_device);
  snprintf(ext4_root, sizeof ext4_root, "%s.ext4", disk_mount_point());
  CHECK(unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0, "%s",
        strerror(errno));
  CHECK(mkdir(ext4_device, 0755) == 0 && mount("tmpfs", ext4_device, "tmpfs", 0, "size=128m") == 0, "%s",
        strerror(errno));
  close(must_open(ext4_image, O_CREAT | O_WRONLY));
  CHECK(mkdir(ext4_root, 0755) == 0, "%s", strerror(errno));
  CHECK(run_program((char *[]){"/sbin/mkfs.ext4", "-q", "-b", "4096", "-O", "^fast_commit", "-E",
                               "lazy_itable_init=0", ext4_image, "128M", NULL}),
        "cannot create %s", ext4_image);
  ext4_mount();
}

static const struct skip *missing_ext4(void) {
  static const struct skip root = {"only root can mount an ext4 image", "sudo ci/test --all"};
  static const struct skip loop = {"there is no loop device", "sudo modprobe loop"};
  static const struct skip mkfs = {"mkfs.ext4 is not installed", "sudo apt-get install e2fsprogs"};
  if (geteuid() != 0)
    return &root;
  if (access("/sbin/mkfs.ext4", X_OK) != 0)
    return &mkfs;
  return missing_device("/dev/loop-control", &loop, &root);
}

TEST_BY(disk_ext4, ext4_has_the_outcomes_in_the_table, run_as, USER_AS_IS, missing_ext4()) {
  ext4_create();
  check_scenarios(ext4_root, ext4_crash, NULL);
}

/* Turns the block into the only hole of the image, and leaves no space to fill it. */
static void fail_ext4(void *unused, int fd, bool fails) {
  (void)unused;
  char *filler = path_join(ext4_device, "filler");
  const int image = must_open(ext4_image, O_RDWR), rest = must_open(filler, O_CREAT | O_TRUNC | O_WRONLY);
  int block = 0;
  if (fails) {
    CHECK(ioctl(fd, BLOCK_OF_FILE, &block) == 0 && block > 0, "%s", strerror(errno));
    CHECK(fallocate(image, 0, 0, lseek(image, 0, SEEK_END)) == 0 &&
              fallocate(image, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)block * BLOCK, BLOCK) ==
                  0 &&
              fallocate(rest, 0, 0, BLOCK) == 0,
          "%s", strerror(errno));
  }
  close(rest);
  close(image);
  free(filler);
}

TEST_BY(disk_ext4, ext4_has_those_effects_of_a_failed_writeback, run_as, USER_AS_IS, missing_ext4()) {
  ext4_create();
  check_failed_writeback(ext4_root, fail_ext4, NULL);
}

static const char *const file_names[] = {"old", "log", "zeroed", "reserved", "sparse", "new", "dir/new"};

static char *random_script(uint64_t seed) {
  static const char *const verbs[] = {
      "create",       "unlink",          "link",          "rename",    "rename",    "exchange",
      "append",       "overwrite",       "overwrite",     "allocate",  "extend",    "shrink",
      "setxattr",     "chmod",           "fsync",         "fdatasync", "fdatasync", "fdatasync",
      "append-dsync", "overwrite-dsync", "overwrite-sync"};
  struct bytes script = {0};
  struct random random;
  random_seed(&random, seed);
  for (uint64_t steps = 4 + random_below(&random, 20); steps > 0; steps--) {
    const char *verb = verbs[random_below(&random, ARRAY_SIZE(verbs))];
    const char *name = file_names[random_below(&random, ARRAY_SIZE(file_names))];
    const char *other = file_names[random_below(&random, ARRAY_SIZE(file_names))];
    if (random_chance(&random, 0.04))
      bytes_append_format(&script, "fsync dir, ");
    bytes_append_format(&script, "%s %s %s%s", verb, name, other, steps > 1 ? ", " : "");
  }
  return (char *)script.data;
}

/* Returns each file's name, attribute and the first byte of each block. The caller frees the text. */
static char *describe(const char *directory) {
  struct bytes text = {0};
  for (size_t i = 0; i < ARRAY_SIZE(file_names); i++) {
    struct bytes content = {0};
    char *path = path_join(directory, file_names[i]), tag = '-';
    const bool exists = file_read(path, &content, NULL) == 0;
    getxattr(path, "user.tag", &tag, 1);
    bytes_append_format(&text, " %s%s:%c:", exists ? "" : "!", file_names[i], tag);
    for (size_t at = 0; at < content.size; at += BLOCK)
      bytes_append_format(&text, "%c", content.data[at] ? content.data[at] : '0');
    bytes_free(&content);
    free(path);
  }
  return (char *)text.data;
}

static char *outcome_of(const char *script, uint64_t seed, const char *mount_point,
                        void (*crash)(void *context), void *context) {
  char directory[PATH_MAX + 32];
  snprintf(directory, sizeof directory, "%s/seed-%d", mount_point, (int)seed);
  prepare(directory);
  run_script(directory, script, false);
  crash(context);
  return describe(directory);
}

static const struct skip *missing_ext4_or_fuse(void) {
  return missing_ext4() ? missing_ext4() : missing_fuse();
}

TEST_BY(disk_ext4, random_scripts_leave_the_same_files_on_both, run_as, USER_AS_IS, missing_ext4_or_fuse()) {
  ext4_create();
  struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
  size_t differences = 0;
  for (uint64_t seed = 1; seed <= RANDOM_SCRIPTS; seed++) {
    char *script = random_script(seed);
    char *expected = outcome_of(script, seed, ext4_root, ext4_crash, NULL);
    char *found = outcome_of(script, seed, disk_mount_point(), crash_disk, disk);
    if (strcmp(expected, found) != 0) {
      fprintf(stderr, "seed %d: %s\n  ext4:%s\n  disk:%s\n", (int)seed, script, expected, found);
      differences++;
    }
    free(found);
    free(expected);
    free(script);
  }
  CHECK(differences == 0, "%zu scripts left different files", differences);
  disk_unmake(disk);
}
