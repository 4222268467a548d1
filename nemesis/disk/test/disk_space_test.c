/* Tests which calls a full disk accepts after fallocate(). */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "nemesis/disk/ranges.h"
#include "nemesis/disk/test/disk_fixture.h"

#define BLOCK ((off_t)4096)
#define PUNCH (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE)

TestSuite(disk_space, .init = disk_setup, .fini = disk_teardown);

/* Writes to each block of a file on a full disk. `expected` has 'y' for a write that must succeed, 'n' for
 * one that must fail, and '-' for a block to skip. */
static void expect_space(struct disk *disk, const char *name, const char *expected) {
  static const char block[BLOCK] = "data";
  const int fd = must_open(on_disk(name), O_RDWR);
  for (int i = 0; expected[i]; i++) {
    if (expected[i] == '-')
      continue;
    const bool quota = i % 2;
    set_fault(disk, &(struct disk_fault){.full = true, .quota = quota});
    const bool written = pwrite(fd, block, BLOCK, i * BLOCK) == BLOCK;
    CHECK(written == (expected[i] == 'y'), "%s: block %d of %s", name, i, expected);
    CHECK(written || errno == (quota ? EDQUOT : ENOSPC), "%s", strerror(errno));
  }
  set_fault(disk, NULL);
  close(fd);
}

static int create_with_four_blocks(const char *name, int mode) {
  const int fd = must_open(on_disk(name), O_CREAT | O_RDWR);
  sync_names("");
  CHECK(fallocate(fd, mode, 0, 4 * BLOCK) == 0, "%s", strerror(errno));
  return fd;
}

DISK_TEST(disk_space, every_mode_reserves_its_range) {
  const int modes[] = {0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_ZERO_RANGE,
                       FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE};
  for (size_t i = 0; i < ARRAY_SIZE(modes); i++) {
    const int fd = must_open(on_disk("f"), O_CREAT | O_TRUNC | O_RDWR);
    expect_space(disk, "f", "nnnn");
    if (fallocate(fd, modes[i], BLOCK, 2 * BLOCK) == 0)
      expect_space(disk, "f", "nyyn");
    else /* tmpfs has no ZERO_RANGE. */
      CHECK(errno == EOPNOTSUPP && (modes[i] & FALLOC_FL_ZERO_RANGE), "%s", strerror(errno));
    close(fd);
  }
}

DISK_TEST(disk_space, holes_and_released_ranges_need_space) {
  const int fd = must_open(on_disk("f"), O_CREAT | O_RDWR);
  CHECK(posix_fallocate(fd, 0, 6 * BLOCK) == 0, "cannot preallocate");
  set_fault(disk, &(struct disk_fault){.full = true});
  CHECK(posix_fallocate(fd, 0, 6 * BLOCK) == 0, "allocated space was refused");
  CHECK(posix_fallocate(fd, 0, 7 * BLOCK) == ENOSPC, "new space was allocated");
  CHECK(fallocate(fd, PUNCH, BLOCK / 2, 2 * BLOCK) == 0, "%s", strerror(errno));
  CHECK(ftruncate(fd, 4 * BLOCK) == 0 && ftruncate(fd, 8 * BLOCK) == 0, "%s", strerror(errno));
  set_fault(disk, &(struct disk_fault){.full = true, .full_for_all = true});
  CHECK(pwrite(fd, "x", 1, 0) < 0 && errno == ENOSPC, "a copy-on-write disk accepted a write");
  close(fd);
  expect_space(disk, "f", "ynyynnnn");
}

DISK_TEST(disk_space, synced_space_survives_renames_and_power_losses) {
  for (int mode = 0; mode <= FALLOC_FL_KEEP_SIZE; mode++) {
    const int fd = create_with_four_blocks("new", mode);
    CHECK(fdatasync(fd) == 0 && rename(on_disk("new"), on_disk("f")) == 0, "%s", strerror(errno));
    close(fd);
    sync_names("");
    expect_space(disk, "f", "y---n");
    lose_all(disk);
    lose_all(disk);
    expect_space(disk, "f", "-y--n");
    CHECK(truncate(on_disk("f"), 0) == 0, "%s", strerror(errno));
    lose_all(disk);
    expect_space(disk, "f", "yyyyn");
  }
}

TEST_WITH_FUSE(disk_space, space_is_lost_unless_the_journal_commits_it) {
  for (int mode = 0; mode <= FALLOC_FL_KEEP_SIZE; mode++) {
    struct disk *disk = disk_make_with(NAMES_OF_JOURNAL);
    close(create_with_four_blocks("committed", mode));
    close(create_with_four_blocks("lost", mode));
    lose_all(disk);
    expect_space(disk, "committed", "yyyyn");
    expect_space(disk, "lost", "nnnnn");
    disk_unmake(disk);
  }
}

Test(disk_space, ranges_match_a_bitmap) {
  struct ranges ranges = {0};
  struct random random;
  uint64_t bits = 0;
  random_seed(&random, 1);
  for (int step = 0; step < 5000; step++) {
    const uint64_t from = random_below(&random, 48), to = from + random_below(&random, 12);
    const uint64_t mask = (UINT64_C(1) << to) - (UINT64_C(1) << from);
    uint64_t gaps = 0;
    for (struct byte_range gap = {.to = from}; ranges_next_gap(&ranges, gap.to, to, &gap);)
      gaps |= (UINT64_C(1) << gap.to) - (UINT64_C(1) << gap.from);
    cr_assert_eq(gaps, mask & ~bits, "step %d", step);
    if (random_chance(&random, 0.5)) {
      ranges_add(&ranges, from, to);
      bits |= mask;
    } else {
      ranges_remove(&ranges, from, to);
      bits &= ~mask;
    }
  }
  ranges_free(&ranges);
}
