/* cells.h: the paths at which something may ever stand, as a tree.
 *
 * They are the paths of the problem, under the same numbers, and those to which a rename of a directory may
 * carry what is below it. */
#ifndef ASSAY_CHECKER_LOCAL_CELLS_H
#define ASSAY_CHECKER_LOCAL_CELLS_H

#include "checker/model/step.h"

/* What stands at a path; as a set where there are several possibilities. */
enum cell_standing {
  STANDS_NOTHING = 1 << 0,
  STANDS_FILE = 1 << 1,
  STANDS_DIRECTORY = 1 << 2,
  STANDS_SOMETHING = STANDS_FILE | STANDS_DIRECTORY,
  STANDS_WHATEVER = STANDS_NOTHING | STANDS_SOMETHING,
};

/* What may come to stand at a path, and between which events of the problem. */
struct arrivals {
  uint8_t standing;     /* files, directories: of enum cell_standing; 0: nothing may */
  uint32_t first, last; /* `last` NONE: at any later time */
};

struct path_cell {
  uint32_t parent, name, depth;
  /* Those to which something may come, in the order of their first arrivals. NONE: no more. */
  uint32_t first_child, next_sibling;
  struct arrivals may;
};

struct path_cells {
  const struct problem *problem;
  struct path_cell *cells;
  uint32_t count, capacity;
  uint32_t depth_max, count_max; /* renames may carry a directory deeper and deeper: no further than this */
  bool is_cut;                   /* they would */
  struct key_table carried;      /* (parent, name) to those that the problem does not name */
};

/* The problem must outlive them. */
void cells_make(struct path_cells *cells, const struct problem *problem);
void cells_free(struct path_cells *cells);

/* NONE when there is no such cell. */
uint32_t cells_child(const struct path_cells *cells, uint32_t parent, uint32_t name);

/* Whether it is a rename that changes something when it succeeds. */
bool action_moves(const struct problem *problem, const struct action *action);

#endif
