/* classes.h: three kinds of work that a checker finds hard in three ways.
 *
 *   hot      all clients in two directories: every operation may conflict with every other
 *   wide     256 directories, renames between any two of them: little conflicts, nothing falls apart
 *   tenant   256 directories in groups of four, renames inside a group: 64 histories in one
 *
 * Directories stand at the top. Now and then one goes with all it holds, and is made again. */
#ifndef ASSAY_CHECKER_BENCH_CLASSES_H
#define ASSAY_CHECKER_BENCH_CLASSES_H

#include "checker/test/simulator.h"

enum work_class { WORK_HOT, WORK_WIDE, WORK_TENANT, WORK_CLASSES };

/* Where a class works. */
struct work_shape {
  const char *name;
  uint64_t directories, files; /* files: names in each directory */
  uint64_t group;              /* directories that renames stay within */
  double removal;              /* chance of a delete to take a whole directory */
  uint64_t rotation;           /* operations until work moves to new directories; 0: it never does */
};
extern const struct work_shape work_shapes[WORK_CLASSES];

/* Draws the operations of one history. Lives as long as `source` is used, and stays where it is. */
struct class_source {
  struct workload_source source;
  struct work_shape shape;
  struct random random;
  uint64_t drawn;
  char path[64], destination[64], value[32];
};

void class_source_init(struct class_source *source, const struct work_shape *shape, uint64_t seed);

struct kind_share {
  enum operation_kind kind;
  uint64_t share; /* of 1000 operations */
};

/* The shares of `mix` add up to 1000. */
enum operation_kind work_draw_kind(struct random *random, const struct kind_share *mix);

#endif
