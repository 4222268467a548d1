/* moves.c: a workload that renames directories into each other.
 *
 * Four "home" directories stay in place. Six movable directories, each containing a file, are renamed between
 * the homes and into each other. Two concurrent moves must not create a cycle, lose a directory or show one
 * twice.
 *
 *   /w0-0-0/h0/m3/m1/f     m1 is in m3, which is in home h0
 *
 * The clients infer each directory's location from their responses. The workload's errors come from locations
 * that another client has changed since. */
#include <assert.h>
#include <string.h>

#include "workloads/generator.h"

#define HOMES 4
#define MOVABLES 6
#define DEPTH_MAX 4 /* Maximum nesting depth that generated paths follow. */

static const struct setup_step setup[] = {
    {OPERATION_CREATE, "h0/m0/f"}, {OPERATION_CREATE, "h1/m1/f"}, {OPERATION_CREATE, "h2/m2/f"},
    {OPERATION_CREATE, "h3/m3/f"}, {OPERATION_CREATE, "h0/m4/f"}, {OPERATION_CREATE, "h1/m5/f"},
};
_Static_assert(ARRAY_SIZE(setup) == MOVABLES, "the setup must create every movable directory");

static const struct weight weights[] = {
    {OPERATION_RENAME, 45},
    {OPERATION_LIST, 22},
    {OPERATION_STAT, 20},
    {OPERATION_EXISTS, 13},
};

/* Returns the index of a movable directory. The homes have the first indexes, and the movable directories
 * follow. */
static int movable(size_t number) {
  return HOMES + (int)number;
}

static void begin_moves(struct working_set *set) {
  for (size_t i = 0; i < MOVABLES; i++)
    set->parents[movable(i)] = (int)(i % HOMES);
}

/* Appends the believed path of a directory, such as "h1/m2/m5". If the believed parents nest too deeply or
 * form a cycle, the path starts at an arbitrary home. */
static char *append_place(const struct working_set *set, int place, int depth, char *at) {
  if (depth == DEPTH_MAX)
    place %= HOMES;
  if (place >= HOMES) {
    at = append_place(set, set->parents[place], depth + 1, at);
    *at++ = '/';
  }
  *at++ = place < HOMES ? 'h' : 'm';
  *at++ = (char)('0' + (place < HOMES ? place : place - HOMES));
  *at = '\0';
  return at;
}

/* Returns the movable directory with that name, or -1. */
static int movable_named(const struct working_set *set, struct text name) {
  for (size_t number = 0; number < MOVABLES; number++)
    if (is_name_of(set, name, (const char[]){'m', (char)('0' + number), '\0'}))
      return movable(number);
  return -1;
}

static int any_movable(struct draw *draw) {
  return movable(random_below(draw->random, MOVABLES));
}

/* Returns a destination: usually a home, otherwise a movable directory, which is rarely `not_this`. */
static int any_target(struct draw *draw, int not_this) {
  const int target = any_movable(draw);
  if (random_chance(draw->random, 0.6) || (target == not_this && random_chance(draw->random, 0.8)))
    return (int)random_below(draw->random, HOMES);
  return target;
}

/* Returns the movable directory that is `up` components before the end of a path, or -1. */
static int movable_in(const struct working_set *set, struct text path, size_t up) {
  struct text name = {0};
  for (size_t i = 0; i <= up && path.size > 0; i++) {
    const char *slash = memrchr(path.data, '/', path.size);
    name = text_make(slash + 1, (size_t)(path.data + path.size - slash - 1));
    path = text_make(path.data, (size_t)(slash - path.data));
  }
  return movable_named(set, name);
}

/* If the operation to race with moves A into B, moves B into A half of the time. */
static bool draw_crossing(struct draw *draw, int *target) {
  const struct arguments *other = draw->against;
  const int host = other ? movable_in(draw->set, other->destination, 1) : -1;
  if (host < 0 || !random_chance(draw->random, 0.5))
    return false;
  draw->note->object = host;
  *target = movable_in(draw->set, other->destination, 0);
  return true;
}

static void draw_move(struct draw *draw, char *path) {
  int target;
  if (!draw_crossing(draw, &target))
    target = any_target(draw, draw->note->object);
  const int moved = draw->note->object;
  draw->note->other = target;
  append_place(draw->set, moved, 0, path);
  draw_path(draw, path);
  char *end = append_place(draw->set, target, 0, path);
  *end++ = '/';
  *end++ = 'm';
  *end++ = (char)('0' + moved - HOMES);
  *end = '\0';
  draw_destination(draw, path);
}

static void draw_moves(struct draw *draw) {
  char path[PATH_CAPACITY / 2];
  struct arguments *arguments = draw->arguments;
  arguments->kind = draw_kind(draw->random, weights, ARRAY_SIZE(weights));
  draw->note->object = any_movable(draw);
  if (arguments->kind == OPERATION_RENAME) {
    draw_move(draw, path);
    return;
  }
  if (arguments->kind == OPERATION_LIST && random_chance(draw->random, 0.7))
    draw->note->object = (int)random_below(draw->random, HOMES);
  char *end = append_place(draw->set, draw->note->object, 0, path);
  if (arguments->kind != OPERATION_LIST && random_chance(draw->random, 0.3)) {
    memcpy(end, "/f", 3);
    draw->note->object = -1;
  }
  draw_path(draw, path);
}

static void learn_moves(struct working_set *set, const struct note *note, const struct arguments *arguments,
                        enum outcome outcome, const struct answer *answer) {
  if (note->object < 0)
    return;
  if (arguments->kind == OPERATION_RENAME && outcome == OUTCOME_OK)
    set->parents[note->object] = note->other;
  if (arguments->kind != OPERATION_LIST || outcome != OUTCOME_OK)
    return;
  for (size_t i = 0; i < answer->entry_count; i++) {
    const int listed = movable_named(set, answer->entries[i].name);
    if (listed >= 0)
      set->parents[listed] = note->object;
  }
}

const struct workload workload_moves = {
    .description = {"moves", "chains of directories renamed between directories, with list, stat and exists"},
    .setup = setup,
    .setup_count = ARRAY_SIZE(setup),
    .directories = {"h0", "h1", "h2", "h3", "m0", "m1", "m2", "m3", "m4", "m5"},
    .files = {"f"},
    .begin = begin_moves,
    .shapes = {"mkdir", "create", "create:parents", "rename", "stat", "list", "exists"},
    .conditional_shape = "rename",
    .draw = draw_moves,
    .learn = learn_moves,
};
