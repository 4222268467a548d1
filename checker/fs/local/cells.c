#include "checker/fs/local/cells.h"

#include <assert.h>
#include <stdlib.h>

#define CARRIED_MORE 4096u /* extra cells allowed in addition to twice the number of problem paths */

/* The combined time range of all renames from one path to another. */
struct renames {
  uint64_t paths; /* source path in the upper 32 bits, destination in the lower */
  struct arrivals when;
};

static uint64_t pair_of(uint32_t first, uint32_t second) {
  return (uint64_t)first << 32 | second;
}

uint32_t cells_child(const struct path_cells *cells, uint32_t parent, uint32_t name) {
  const uint32_t named = path_child(cells->problem, parent, name);
  return named != NONE ? named : key_table_find(&cells->carried, pair_of(parent, name));
}

bool action_moves(const struct problem *problem, const struct action *action) {
  return action->kind == OPERATION_RENAME && action->path != NONE && action->destination != NONE &&
         action->destination != PATH_ROOT && !path_covers(problem, action->path, action->destination);
}

static uint32_t add_cell(struct path_cells *cells, uint32_t parent, uint32_t name, uint32_t depth) {
  ARRAY_MAKE_ROOM(cells->cells, cells->count, cells->capacity);
  cells->cells[cells->count] = (struct path_cell){
      .parent = parent, .name = name, .depth = depth, .first_child = NONE, .next_sibling = NONE};
  return cells->count++;
}

static void adopt(struct path_cells *cells, uint32_t child) {
  struct path_cell *parent = &cells->cells[cells->cells[child].parent];
  cells->cells[child].next_sibling = parent->first_child;
  parent->first_child = child;
}

/* Extends `may` to include `more`. Returns true if it changed. */
static bool widen(struct arrivals *may, struct arrivals more) {
  const struct arrivals before = *may;
  may->first = before.standing == 0 || more.first < may->first ? more.first : may->first;
  may->last = more.last > may->last ? more.last : may->last;
  may->standing |= more.standing;
  return may->standing != before.standing || may->first != before.first || may->last != before.last;
}

static bool allow(struct path_cells *cells, uint32_t cell, struct arrivals more) {
  if (more.standing == 0)
    return false;
  if (cells->cells[cell].may.standing == 0)
    adopt(cells, cell);
  return widen(&cells->cells[cell].may, more);
}

/* Records that the inodes that may be in the subtree `from` may also appear in the subtree `to`, during the
 * event range `when`. Returns true if anything changed. */
static bool carry(struct path_cells *cells, uint32_t from, uint32_t to, struct arrivals when) {
  when.standing = cells->cells[from].may.standing;
  bool changed = allow(cells, to, when);
  for (uint32_t child = cells->cells[from].first_child; child != NONE && when.standing != 0;
       child = cells->cells[child].next_sibling) {
    const uint32_t name = cells->cells[child].name, depth = cells->cells[to].depth + 1;
    if (cells->cells[child].may.first > when.last)
      continue;
    uint32_t target = cells_child(cells, to, name);
    if (target == NONE && depth <= cells->depth_max && cells->count < cells->count_max)
      target = *key_table_place(&cells->carried, pair_of(to, name)) = add_cell(cells, to, name, depth);
    cells->is_cut |= target == NONE;
    if (target != NONE)
      changed |= carry(cells, child, target, when);
  }
  return changed;
}

static void note_action(struct path_cells *cells, struct hash_table *renames, const struct step *step,
                        const struct action *action) {
  struct arrivals when = {STANDS_DIRECTORY, step->invoke, step->deadline};
  if (action_moves(cells->problem, action)) {
    struct renames *same = hash_table_add(renames, sizeof *same, pair_of(action->path, action->destination));
    widen(&same->when, when);
  }
  if ((action->kind != OPERATION_MKDIR && action->kind != OPERATION_CREATE) || action->path == NONE ||
      action->path == PATH_ROOT)
    return;
  for (uint32_t above = action->path; action->parents && above != PATH_ROOT;) {
    above = cells->cells[above].parent;
    allow(cells, above, when);
  }
  when.standing = action->kind == OPERATION_MKDIR ? STANDS_DIRECTORY : STANDS_FILE;
  allow(cells, action->path, when);
}

static void order_children(struct path_cells *cells) {
  uint64_t *order = xmalloc(cells->count * sizeof *order);
  for (uint32_t i = 0; i < cells->count; i++) {
    order[i] = pair_of(cells->cells[i].may.first, i);
    cells->cells[i].first_child = NONE;
  }
  qsort(order, cells->count, sizeof *order, compare_uint64);
  for (uint32_t i = cells->count; i-- > 0;)
    if ((uint32_t)order[i] != PATH_ROOT && cells->cells[(uint32_t)order[i]].may.standing != 0)
      adopt(cells, (uint32_t)order[i]);
  free(order);
}

void cells_make(struct path_cells *cells, const struct problem *problem) {
  *cells = (struct path_cells){.problem = problem, .count_max = 3 * problem->path_count + CARRIED_MORE};
  for (uint32_t i = 0; i < problem->path_count; i++) {
    const struct path *path = &problem->paths[i];
    add_cell(cells, path->parent, path->name, path->depth);
    cells->depth_max = 2 * path->depth > cells->depth_max ? 2 * path->depth : cells->depth_max;
  }
  assert(cells->cells); /* Every problem has the root among its paths. */
  cells->cells[PATH_ROOT].may.standing = STANDS_DIRECTORY;
  struct hash_table renames = {0};
  for (uint32_t i = 0; i < problem->step_count; i++) {
    const struct step *step = &problem->steps[i];
    /* Include failed batches: their earlier items were visible to their later items. */
    for (uint32_t j = 0; (step->role != ROLE_OBSERVATION || step->batch) && j < step->action_count; j++)
      note_action(cells, &renames, step, &step->actions[j]);
  }
  for (bool changed = true; changed;) {
    changed = false;
    for (size_t i = 0; i < hash_table_places(&renames); i++) {
      const struct renames *same = hash_table_at(&renames, sizeof *same, i);
      changed |=
          same != NULL && carry(cells, (uint32_t)(same->paths >> 32), (uint32_t)same->paths, same->when);
    }
  }
  hash_table_free(&renames, sizeof(struct renames));
  order_children(cells);
}

void cells_free(struct path_cells *cells) {
  free(cells->cells);
  key_table_free(&cells->carried);
}
