/* Tests the shapes in which a write can be incomplete: after a power loss, and on a full disk. */
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "nemesis/disk/test/disk_fixture.h"

TestSuite(disk_append, .init = disk_setup, .fini = disk_teardown);

#define DURABLE 700
#define WRITTEN 3000
#define CAPACITY 8192
#define DRAWS 16

/* ---- Power losses ---- */

enum layout {
  LAYOUT_GROWS,
  LAYOUT_PREALLOCATED,
  LAYOUT_SPARSE,
  LAYOUT_MAPPED,
  LAYOUT_TRUNCATED,
  LAYOUT_ZERO_FILLED,
  LAYOUTS
};

struct shapes {
  int gaps, zeroed_ends, prefixes;
};

static void write_letters(int fd, char letter, size_t size, off_t offset) {
  char bytes[CAPACITY];
  memset(bytes, letter, size);
  CHECK(pwrite(fd, bytes, size, offset) == (ssize_t)size, "%s", strerror(errno));
}

static void create_log(enum layout layout) {
  const int fd = must_open(on_disk("log"), O_CREAT | O_TRUNC | O_RDWR);
  if (layout == LAYOUT_PREALLOCATED)
    CHECK(fallocate(fd, 0, 0, CAPACITY) == 0, "%s", strerror(errno));
  else if (layout == LAYOUT_SPARSE || layout == LAYOUT_MAPPED)
    CHECK(ftruncate(fd, CAPACITY) == 0, "%s", strerror(errno));
  else if (layout != LAYOUT_GROWS)
    write_letters(fd, layout == LAYOUT_TRUNCATED ? 'o' : 0, CAPACITY, 0);
  if (layout == LAYOUT_MAPPED) {
    char *map = mmap(NULL, CAPACITY, PROT_WRITE, MAP_SHARED, fd, 0);
    CHECK(map != MAP_FAILED && munmap(memset(map, 'd', DURABLE), CAPACITY) == 0, "%s", strerror(errno));
  } else {
    write_letters(fd, 'd', DURABLE, 0);
  }
  CHECK(fsync(fd) == 0, "%s", strerror(errno));
  close(fd);
  sync_names("");
}

static void add_shape(struct shapes *shapes) {
  struct bytes content = {0};
  CHECK(file_read(on_disk("log"), &content, NULL) == 0, "the log is gone");
  const size_t size = content.size;
  bytes_append_u8(&content, 0);
  const char *text = (const char *)content.data;
  CHECK(strspn(text, "d") == DURABLE, "durable data was lost");
  const size_t end = DURABLE + strspn(text + DURABLE, "w");
  const bool has_gap = memchr(text + end, 'w', size - end) != NULL;
  shapes->gaps += has_gap;
  shapes->zeroed_ends += !has_gap && end < size && text[end] == 0;
  shapes->prefixes += !has_gap && end > DURABLE && end < DURABLE + WRITTEN;
  bytes_free(&content);
}

static struct shapes shapes_of(enum disk_names names, enum disk_keeps keeps, enum layout layout) {
  struct disk *disk = disk_make_with(names);
  struct shapes shapes = {0};
  for (uint64_t draw = 0; draw < DRAWS; draw++) {
    struct error error = {0};
    create_log(layout);
    if (draw % 2) /* The next process of the disk must know the layout too. */
      lose_all(disk);
    const int fd = must_open(on_disk("log"), O_WRONLY);
    CHECK(layout != LAYOUT_TRUNCATED || ftruncate(fd, DURABLE) == 0, "%s", strerror(errno));
    write_letters(fd, 'w', WRITTEN / 3, DURABLE);
    write_letters(fd, 'w', WRITTEN - WRITTEN / 3, DURABLE + WRITTEN / 3);
    close(fd);
    CHECK(disk_lose_power(disk, &(struct disk_loss){keeps, draw}, &error) == 0, "%s", error.message);
    add_shape(&shapes);
  }
  disk_unmake(disk);
  return shapes;
}

TEST_WITH_FUSE(disk_append, an_append_keeps_a_prefix_and_perhaps_zeros) {
  for (enum layout layout = LAYOUT_GROWS; layout < LAYOUT_ZERO_FILLED; layout++) {
    const struct shapes shapes = shapes_of(NAMES_OF_JOURNAL, KEEPS_GAPLESS_SUBSET, layout);
    CHECK(shapes.gaps == 0 && shapes.zeroed_ends > 0 && shapes.prefixes > 0,
          "layout %d: %d gaps, %d zeroed ends, %d prefixes", (int)layout, shapes.gaps, shapes.zeroed_ends,
          shapes.prefixes);
  }
}

TEST_WITH_FUSE(disk_append, gaps_remain_for_overwrites_posix_and_explicit_subsets) {
  CHECK(shapes_of(NAMES_OF_JOURNAL, KEEPS_GAPLESS_SUBSET, LAYOUT_ZERO_FILLED).gaps > 0, "an overwrite");
  CHECK(shapes_of(NAMES_OF_DIRECTORY, KEEPS_GAPLESS_SUBSET, LAYOUT_GROWS).gaps > 0, "disk posix");
  CHECK(shapes_of(NAMES_OF_JOURNAL, KEEPS_SUBSET, LAYOUT_GROWS).gaps > 0, "keeps 2");
}

/* ---- A full disk ---- */

static void check_short_writes(struct disk *disk, bool is_cached) {
  static const struct {
    size_t offset, size;
    ssize_t accepted;
  } cases[] = {{100, 6000, 3996}, {0, 8192, 4096}, {100, 50, 25}, {128, 64, -1},
               {4096, 4096, -1},  {0, 50, -1},     {100, 1, -1}};
  char bytes[CAPACITY];
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const off_t offset = (off_t)cases[i].offset;
    const int fd = must_open(on_disk("f"), O_CREAT | O_TRUNC | O_RDWR);
    write_letters(fd, 'd', cases[i].offset, 0);
    /* The kernel splits a write differently if its first page is cached. */
    CHECK(!is_cached || pread(fd, bytes, sizeof bytes, 0) == offset, "%s", strerror(errno));
    set_fault(disk, &(struct disk_fault){.full = true});
    memset(bytes, 'w', sizeof bytes);
    const ssize_t accepted = pwrite(fd, bytes, cases[i].size, offset);
    CHECK(accepted == cases[i].accepted, "case %zu: %zd bytes", i, accepted);
    const off_t end = offset + (accepted > 0 ? accepted : 0);
    CHECK(pwrite(fd, bytes, cases[i].size, end) < 0 && errno == ENOSPC, "case %zu: a second write fit", i);
    set_fault(disk, NULL);
    /* The refused part must not remain in the page cache. */
    CHECK(pwrite(fd, "e", 1, CAPACITY - 1) == 1, "%s", strerror(errno));
    CHECK(pread(fd, bytes, CAPACITY, 0) == CAPACITY, "%s", strerror(errno));
    CHECK(!memchr(bytes + end, 'w', (size_t)(CAPACITY - end)) && (accepted < 0 || bytes[end - 1] == 'w'),
          "case %zu: wrong content", i);
    close(fd);
  }
}

DISK_TEST(disk_append, a_full_disk_accepts_the_part_that_ext4_could) {
  check_short_writes(disk, true);
  check_short_writes(disk, false);
}

DISK_TEST(disk_append, each_file_gets_a_short_write_unless_it_is_direct) {
  static _Alignas(4096) char bytes[CAPACITY];
  const int fds[] = {must_open(on_disk("a"), O_CREAT | O_WRONLY),
                     must_open(on_disk("b"), O_CREAT | O_WRONLY | O_DSYNC),
                     must_open(on_disk("c"), O_CREAT | O_WRONLY | O_DIRECT)};
  set_fault(disk, &(struct disk_fault){.full = true, .quota = true});
  CHECK(write(fds[0], bytes, CAPACITY) == 4096 && write(fds[1], bytes, CAPACITY) == 4096, "no short write");
  CHECK(write(fds[2], bytes, CAPACITY) < 0 && errno == EDQUOT, "a direct write was accepted");
  for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
    close(fds[i]);
}
