/* bench.c: prints the throughput of an armed disk, relative to one without crash points. Small writes and
 * syncs on a tmpfs are the worst case, because nothing else takes time. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/disk/disk.h"
#include "nemesis/places/places.h"
#include "nemesis/test/inside.h"

#define PAIRS 41
#define APPENDS 3000
#define OTHER_PLACES 250

static double seconds_with(struct node_places *places) {
  static const char record[256];
  struct disk *disk;
  struct error error = {0};
  CHECK(disk_open("n1", "/run/data", "/run/hidden", NAMES_OF_JOURNAL, places, &disk, &error) == 0, "%s",
        error.message);
  const int fd = open("/run/data/segment-000017.wal", O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
  const int64_t began_ns = time_monotonic_ns();
  for (int i = 0; i < APPENDS; i++)
    CHECK(write(fd, record, sizeof record) == sizeof record && fsync(fd) == 0, "cannot append");
  const double seconds = time_seconds_since(began_ns);
  close(fd);
  disk_close(disk);
  return seconds;
}

static int by_value(const void *left, const void *right) {
  return COMPARE(*(const double *)left, *(const double *)right);
}

static int measure(void *context) {
  struct places *table = context;
  double ratios[PAIRS];
  table->tick = 1;
  for (int i = 0; i < OTHER_PLACES; i++) {
    char call[40];
    snprintf(call, sizeof call, "create %d/file", i);
    places_meet(table->nodes, call, &(struct place_context){0});
  }
  places_arm(table, &(struct aim){.fault = crash_point_faults.faults,
                                  .targets = {true},
                                  .moment.place.call = "sync other"});
  for (int i = 0; i < PAIRS; i++) {
    const double first = seconds_with(i % 2 ? table->nodes : NULL),
                 second = seconds_with(i % 2 ? NULL : table->nodes);
    ratios[i] = i % 2 ? second / first : first / second;
  }
  qsort(ratios, PAIRS, sizeof *ratios, by_value);
  printf("%.3f (quartiles %.3f and %.3f)\n", ratios[PAIRS / 2], ratios[PAIRS / 4], ratios[3 * PAIRS / 4]);
  return fflush(stdout);
}

int main(void) {
  return run_inside(USER_AS_IS, measure, places_new());
}
