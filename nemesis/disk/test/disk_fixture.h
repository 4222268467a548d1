/* disk_fixture.h: creates a disk inside a sandbox, for the tests that need one. */
#ifndef ASSAY_NEMESIS_DISK_TEST_DISK_FIXTURE_H
#define ASSAY_NEMESIS_DISK_TEST_DISK_FIXTURE_H

#include "nemesis/disk/disk.h"
#include "nemesis/test/inside.h"

void disk_setup(void);
void disk_teardown(void);

/* Runs `body` in the sandbox of an ordinary user who can open /dev/fuse, whatever its mode on this
 * machine. */
int run_with_fuse(int (*body)(void *context), void *context);

/* Creates an empty disk. Call it inside the sandbox. */
struct disk *disk_make(void);
struct disk *disk_make_with(enum disk_names names);
void disk_unmake(struct disk *disk);
const char *disk_mount_point(void);

/* Lowers the limit of this process, and of the disks that it creates. */
void limit_descriptors(unsigned count);

int must_open(const char *path, int flags);
/* Returns the path of a name on the disk, in a static buffer. */
const char *on_disk(const char *name);
/* Returns a file's content as text, or NULL if it does not exist. The caller frees it. */
char *content_of(const char *name);
void write_content(const char *name, const char *text, bool synced);
/* Checks the content of a file, or that the file does not exist if `text` is NULL. */
void expect_content(const char *name, const char *text);
/* Calls fsync() on a directory of the disk. */
void sync_names(const char *name);
/* Calls disk_set(), which must succeed. */
void set_fault(struct disk *disk, const struct disk_fault *fault);
/* Simulates a power loss that keeps nothing unsynced. */
void lose_all(struct disk *disk);

/* Defines a test that runs in a sandbox with a new, empty disk. */
#define DISK_TEST(suite, name)                                                                               \
  static void disk_##name(struct disk *disk);                                                                \
  TEST_WITH_FUSE(suite, name) {                                                                              \
    struct disk *disk = disk_make();                                                                         \
    disk_##name(disk);                                                                                       \
    disk_unmake(disk);                                                                                       \
  }                                                                                                          \
  static void disk_##name(__attribute__((unused)) struct disk *disk)

#endif
