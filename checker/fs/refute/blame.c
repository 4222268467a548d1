#include "checker/fs/refute/refute.h"

#include <stdlib.h>
#include <string.h>

/* A refutation with at most this many results is not reduced further. */
#define SMALLEST 2
/* An occupant refutation is preferred to a smaller one of another kind only up to this size. */
#define FEW 6
/* Maximum number of inodes to try to refute for each path, most recently created first. */
#define MAKERS_MAX 4
/* If a problem has at most this many paths, an occupant refutation is tried for every path. */
#define PATHS_MAX 64
/* Maximum number of entries of a listing for which an occupant refutation is tried. */
#define ENTRIES_MAX 16
/* Smallest and largest number of events before and after a step that are examined in isolation. */
#define NEAR_FIRST 64u
#define NEAR_LAST 2048u
#define ALONE_STATES 100000u
#define FIRST_WINDOW                                                                                         \
  16 /* initial number of steps examined around the stuck step; grows by a factor of four */

struct blame {
  struct region memory;
  struct refuter *refuter;
  struct refutation *best;
  bool found;
  bool *names;           /* for each path, whether a refutation of its name was tried */
  bool *makers;          /* for each step, whether a refutation of the inode that it creates was tried */
  bool *occupants;       /* for each path, whether a refutation of its occupant was tried */
  bool occupied;         /* `best` is an occupant refutation */
  uint32_t *latest;      /* for each path, the last step that creates an inode there */
  uint32_t *before_that; /* for each creating step, the previous one at the same path */
};

static bool is_over(const struct blame *blame) {
  return (blame->found && blame->best->count <= SMALLEST) || refuter_is_over(blame->refuter);
}

static void follow(struct blame *blame, const struct subject *subject) {
  struct refutation refutation;
  if (!refute(blame->refuter, subject, &refutation))
    return;
  if (blame->found && blame->best->count <= refutation.count) {
    refutation_free(&refutation);
    return;
  }
  if (blame->found)
    refutation_free(blame->best);
  *blame->best = refutation;
  blame->found = true;
}

static void follow_maker(struct blame *blame, uint32_t step) {
  struct subject subject;
  if (step != NONE && !blame->makers[step] && !is_over(blame)) {
    blame->makers[step] = true;
    if (subject_of_maker(refuter_problem(blame->refuter), step, &subject))
      follow(blame, &subject);
  }
}

/* Tries to refute the name, and the inodes most recently created there before history event `event`. */
static void follow_path(struct blame *blame, uint32_t path, uint32_t event) {
  if (path == NONE || path == PATH_ROOT || is_over(blame))
    return;
  if (!blame->names[path]) {
    blame->names[path] = true;
    const struct subject name = subject_of_name(path);
    follow(blame, &name);
  }
  uint32_t followed = 0;
  for (uint32_t maker = blame->latest[path]; maker != NONE && followed < MAKERS_MAX;
       maker = blame->before_that[maker]) {
    if (refuter_problem(blame->refuter)->steps[maker].invoked_at < event) {
      follow_maker(blame, maker);
      followed++;
    }
  }
}

static void follow_creator(struct blame *blame, uint32_t creator) {
  follow_maker(blame, refuter_problem(blame->refuter)->creator_step[creator]);
}

/* Calls follow_path() for the path and its ancestors, nearest first. */
static void follow_way(struct blame *blame, uint32_t path, uint32_t event) {
  for (; path != NONE && path != PATH_ROOT; path = refuter_problem(blame->refuter)->paths[path].parent)
    follow_path(blame, path, event);
}

/* Tries to refute every path and inode that appears in a step's arguments or result. */
static void examine(struct blame *blame, uint32_t index) {
  if (index == NONE)
    return;
  const struct step *step = &refuter_problem(blame->refuter)->steps[index];
  for (uint32_t i = 0; i < step->action_count; i++) {
    const struct action *action = &step->actions[i];
    const struct expectation *expected = &action->expected;
    if (action->expects && (expected->seen & SEEN_CREATOR))
      follow_creator(blame, expected->creator);
    follow_way(blame, action->path, step->completed_at);
    follow_way(blame, action->destination, step->completed_at);
    for (uint32_t j = 0; j < expected->entry_count; j++) {
      if (expected->entries[j].has_creator)
        follow_creator(blame, expected->entries[j].creator);
      follow_path(blame, expected->entries[j].path, step->completed_at);
    }
  }
}

static void examine_obstacles(struct blame *blame, const struct search_result *found) {
  for (uint32_t i = 0; i < found->obstacle_count; i++) {
    const struct obstacle *obstacle = &found->obstacles[i];
    if (obstacle->doomed)
      examine(blame, obstacle->objection.observer);
    examine(blame, obstacle->step);
    if (!obstacle->doomed) {
      follow_maker(blame, obstacle->maker);
      const struct step *step = &refuter_problem(blame->refuter)->steps[obstacle->step];
      follow_path(blame, obstacle->guard.path, step->completed_at);
    }
  }
}

/* Examines the steps of the best refutation, because their paths and inodes may yield a smaller one. */
static void examine_refutation(struct blame *blame) {
  for (uint32_t i = 0; blame->found && i < blame->best->count && !is_over(blame); i++)
    examine(blame, blame->best->steps[i]);
}

/* Refutes the occupant of a name with the single trait that gives the smallest refutation, or else with all
 * traits. A single trait may succeed where all traits together produce too many states. */
static bool refute_occupant(struct refuter *refuter, struct subject subject, struct refutation *refutation) {
  bool refuted = refute(refuter, &subject, refutation);
  if (!refuted && !refuter_was_lost(refuter))
    return false;
  for (enum trait trait = TRAIT_PRESENCE; trait < TRAITS; trait++) {
    if (refuted && refutation->count <= SMALLEST && refutation->subject.trait != TRAITS)
      break;
    struct refutation narrower;
    subject.trait = trait;
    if (!refute(refuter, &subject, &narrower))
      continue;
    const bool better = !refuted || narrower.count < refutation->count ||
                        (narrower.count == refutation->count && refutation->subject.trait == TRAITS);
    if (better && refuted)
      refutation_free(refutation);
    if (better) {
      *refutation = narrower;
      refuted = true;
    } else {
      refutation_free(&narrower);
    }
  }
  return refuted;
}

/* Tries to refute the occupant of a path, unless that was already tried. */
static void follow_occupant(struct blame *blame, uint32_t path) {
  if (path == NONE || path == PATH_ROOT || blame->occupants[path] ||
      (blame->occupied && blame->best->count <= SMALLEST))
    return;
  blame->occupants[path] = true;
  struct refutation refutation;
  if (!refute_occupant(blame->refuter, subject_of_occupant(path, TRAITS), &refutation))
    return;
  if (blame->found && blame->best->count <= refutation.count && (blame->occupied || refutation.count > FEW)) {
    refutation_free(&refutation);
    return;
  }
  if (blame->found)
    refutation_free(blame->best);
  *blame->best = refutation;
  blame->found = blame->occupied = true;
}

static void follow_occupants_of(struct blame *blame, uint32_t index) {
  if (index == NONE)
    return;
  const struct step *step = &refuter_problem(blame->refuter)->steps[index];
  for (uint32_t i = 0; i < step->action_count; i++) {
    const struct action *action = &step->actions[i];
    follow_occupant(blame, action->path);
    follow_occupant(blame, action->destination);
    for (uint32_t j = 0; j < action->expected.entry_count && j < ENTRIES_MAX; j++)
      follow_occupant(blame, action->expected.entries[j].path);
  }
}

/* Looks for an occupant refutation to replace the best one. Results that contradict each other in any initial
 * state are more informative than a result that lacks a cause, and they stay contradictory when other
 * operations are left out. */
static void prefer_occupants(struct blame *blame, const struct search_result *found) {
  const struct problem *problem = refuter_problem(blame->refuter);
  const uint32_t count = blame->found ? blame->best->count : 0;
  uint32_t *steps = xmalloc((count + (size_t)1) * sizeof *steps);
  if (count > 0)
    memcpy(steps, blame->best->steps, count * sizeof *steps);
  for (uint32_t i = count; i-- > 0;)
    follow_occupants_of(blame, steps[i]);
  if (count == 0)
    follow_occupants_of(blame, found->stuck);
  for (uint32_t i = 0; i < problem->path_count && problem->path_count <= PATHS_MAX; i++)
    follow_occupant(blame, i);
  free(steps);
}

/* Tries to refute the occupant of a path in growing windows around a step. If it started at the beginning of
 * the history, unknown outcomes could produce too many possible states. */
static void follow_near(struct blame *blame, uint32_t path, uint32_t index) {
  const struct problem *problem = refuter_problem(blame->refuter);
  const struct step *step = &problem->steps[index];
  const uint32_t end = step->role == ROLE_UNKNOWN ? step->invoked_at : step->completed_at;
  struct subject subject = subject_of_occupant(path, TRAITS);
  for (uint32_t reach = NEAR_FIRST;
       reach <= NEAR_LAST && reach < step->invoked_at && path != NONE && !blame->found && !is_over(blame);
       reach *= 2) {
    subject.since = step->invoked_at - reach;
    subject.until = end + reach;
    blame->found = blame->occupied = refute_occupant(blame->refuter, subject, blame->best);
  }
}

static void examine_near(struct blame *blame, const struct search_result *found) {
  for (uint32_t i = 0; i < found->obstacle_count; i++)
    if (!found->obstacles[i].doomed)
      follow_near(blame, found->obstacles[i].guard.path, found->obstacles[i].step);
}

static void index_makers(struct blame *blame) {
  const struct problem *problem = refuter_problem(blame->refuter);
  blame->latest = region_take(&blame->memory, problem->path_count * sizeof *blame->latest);
  blame->before_that = region_take(&blame->memory, problem->step_count * sizeof *blame->before_that);
  memset(blame->latest, 0xff, problem->path_count * sizeof *blame->latest);
  for (uint32_t i = 0; i < problem->step_count; i++) {
    const struct step *step = &problem->steps[i];
    const struct action *action = &step->actions[0];
    const bool makes = action->kind == OPERATION_CREATE || action->kind == OPERATION_MKDIR;
    if (makes && step->role != ROLE_OBSERVATION && action->path != NONE) {
      blame->before_that[i] = blame->latest[action->path];
      blame->latest[action->path] = i;
    }
  }
}

/* Examines the steps around the stuck one, nearest first. The search explained all earlier steps together, so
 * a contradiction ends at or after the stuck step, although it may start earlier. */
static void examine_around(struct blame *blame, uint32_t stuck) {
  const uint32_t count = refuter_problem(blame->refuter)->step_count;
  const uint32_t middle = stuck == NONE ? count : stuck;
  uint32_t first = middle, end = middle;
  for (uint32_t window = FIRST_WINDOW; !blame->found && !is_over(blame); window *= 4) {
    while (end < count && end < middle + window)
      examine(blame, end++);
    while (first > 0 && first + window > middle)
      examine(blame, --first);
    if (first == 0 && end == count)
      return;
  }
}

bool blame_find(struct refuter *refuter, const struct search_result *found, struct refutation *refutation) {
  const struct problem *problem = refuter_problem(refuter);
  struct blame blame = {.refuter = refuter, .best = refutation};
  blame.names = region_take(&blame.memory, problem->path_count * sizeof *blame.names);
  blame.makers = region_take(&blame.memory, problem->step_count * sizeof *blame.makers);
  blame.occupants = region_take(&blame.memory, problem->path_count * sizeof *blame.occupants);
  index_makers(&blame);
  examine_obstacles(&blame, found);
  examine(&blame, found->stuck);
  if (found->pass == PASS_LOCAL)
    examine_near(&blame, found);
  examine_around(&blame, found->stuck);
  examine_refutation(&blame);
  prefer_occupants(&blame, found);
  region_free(&blame.memory);
  return blame.found;
}

bool steps_fail_alone(const struct problem *problem, const uint32_t *steps, uint32_t count) {
  uint32_t *positions = xmalloc((count + (size_t)1) * sizeof *positions);
  for (uint32_t i = 0; i < count; i++)
    positions[i] = problem->steps[steps[i]].operation;
  struct problem *alone = problem_new(problem->history, positions, count, NULL, problem->versions);
  struct budget budget = {.deadline_ns = INT64_MAX, .state_limit = ALONE_STATES};
  struct check_counters counters = {0};
  struct search_result found;
  search_run(alone, &budget, &counters, &found);
  const bool fails = found.end == SEARCH_IMPOSSIBLE;
  search_result_free(&found);
  problem_free(alone);
  free(positions);
  return fails;
}

bool refute_single_inode(const struct problem *problem, const struct search_result *found, int64_t time_ns) {
  struct refuter *refuter = refuter_new(problem, time_running_ns() + time_ns);
  struct refutation refutation;
  bool refuted = false;
  if (blame_find(refuter, found, &refutation)) {
    /* Cross-check the refutation with a search on the full specification. */
    refuted = steps_fail_alone(problem, refutation.steps, refutation.count);
    refutation_free(&refutation);
  }
  refuter_free(refuter);
  return refuted;
}
