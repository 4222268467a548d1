#include "checker/fs/solver/window.h"

#include <math.h>

#include "checker/fs/solver/closure.h"
#include "checker/fs/solver/formula.h"
#include "checker/fs/solver/sum.h"

#define LIMIT_CHECK_WORK 500000u /* solver work between two checks of the limits */
#define CLAUSE_WORK_MAX 64000000u
#define BYTES_OF_CLAUSE_WORK 4u
#define MINIMISE_WORK 40000000 /* solver work limit for each attempt to drop a step from a core */

struct window_solver {
  struct solver_window window;
  struct sat *sat;
  uint32_t steps[NODES_MAX]; /* step of each node */
  bool required[NODES_MAX];
  double times[NODES_MAX]; /* expected time; INFINITY if the node is expected not to take part */
  uint32_t count;
};

/* ---- Nodes ---- */

/* Returns true if the step is encoded. A read may always be omitted, and a commit-block changes nothing that
 * the clauses describe. */
static bool is_put_in_clauses(const struct step *step, const struct touch *first, bool required) {
  return step->role == ROLE_OBSERVATION ? required && !step->batch && !step->dynamic && first->reading == 0
                                        : !step->dynamic || step->batch;
}

/* Collects the nodes of the window. Returns false if there are too many. */
static bool find_nodes(struct window_solver *solver, const struct problem *problem,
                       const struct all_touches *all, const bool *required) {
  const struct solver_window window = solver->window;
  for (uint32_t i = 0; i < problem->step_count && problem->steps[i].invoke <= window.until; i++) {
    const struct step *step = &problem->steps[i];
    const bool is_required = step->role != ROLE_UNKNOWN && step->invoke >= window.since &&
                             step->deadline <= window.until && (required == NULL || required[i]);
    if (step->deadline < window.since || !is_put_in_clauses(step, &all->touches[all->first[i]], is_required))
      continue;
    if (solver->count == NODES_MAX)
      return false;
    solver->required[solver->count] = is_required;
    solver->steps[solver->count++] = i;
  }
  return true;
}

static double urgency_of(const struct solver_window *window, const struct step *step) {
  uint32_t away = 0;
  if (step->invoke > window->focus)
    away = step->invoke - window->focus;
  else if (step->deadline < window->focus)
    away = window->focus - step->deadline;
  return step->deadline == NONE ? 0.1 : 1 / (1 + 10.0 * away / (window->until - window->since + 1));
}

/* Sets the expected times, from the touches if they have any. A node whose time is before or after all
 * required nodes is expected not to take part. */
static void expect_times(struct window_solver *solver, const struct problem *problem,
                         const struct all_touches *all) {
  double begins = INFINITY, ends = 0;
  for (uint32_t node = 0; node < solver->count; node++) {
    const struct step *step = &problem->steps[solver->steps[node]];
    const double given = all->touches[all->first[solver->steps[node]]].time;
    if (given != 0)
      solver->times[node] = given;
    else
      solver->times[node] = step->deadline != NONE ? (step->invoke + step->deadline) / 2.0 : -1;
    begins = solver->required[node] ? fmin(begins, solver->times[node]) : begins;
    ends = solver->required[node] ? fmax(ends, solver->times[node]) : ends;
  }
  for (uint32_t node = 0; node < solver->count; node++)
    if (solver->times[node] < begins || solver->times[node] > ends)
      solver->times[node] = INFINITY;
}

static void make_nodes(struct window_solver *solver, const struct problem *problem) {
  uint32_t begins[NODES_MAX] = {0}, ends[NODES_MAX] = {0};
  for (uint32_t node = 0; node < solver->count; node++) {
    begins[node] = problem->steps[solver->steps[node]].invoke;
    ends[node] = problem->steps[solver->steps[node]].deadline;
  }
  solver->sat = sat_new(begins, ends, solver->count);
  for (uint32_t node = 0; node < solver->count; node++) {
    sat_expect(solver->sat, node, solver->times[node],
               urgency_of(&solver->window, &problem->steps[solver->steps[node]]));
    if (solver->required[node])
      sat_require(solver->sat, node);
  }
}

/* -- Touches of the nodes -------------------------------------------------------------------------------- */

/* If the latest touch tests a directory's size (stat or not-empty), appends a touch for each possible child.
 * A listing has those already. */
static void look_below(struct formula *formula, uint32_t *capacity, const struct all_touches *all) {
  const uint32_t index = formula->touch_count - 1;
  struct node_touch look = formula->touches[index];
  const uint32_t cell = look.touch->cell, count = groups_count(&all->children, cell);
  if (look.step->actions[0].kind == OPERATION_LIST || !(look.touch->fields & FIELD_SIZE) ||
      look.touch->wants != STANDS_DIRECTORY || count > SUM_MAX)
    return;
  formula->touches[index].children = count;
  for (uint32_t i = 0; i < count; i++) {
    look.touch = &all->touches[all->children.items[all->children.first[cell] + i]];
    look.source = formula->touch_count;
    ARRAY_MAKE_ROOM(formula->touches, formula->touch_count, *capacity);
    formula->touches[formula->touch_count++] = look;
  }
}

static void take_touches(struct formula *formula, const struct window_solver *solver,
                         const struct all_touches *all) {
  uint32_t capacity = 0;
  for (uint32_t node = 0; node < solver->count; node++) {
    const uint32_t step = solver->steps[node];
    for (uint32_t i = all->first[step]; i < all->first[step + 1]; i++) {
      const struct touch *touch = &all->touches[i];
      ARRAY_MAKE_ROOM(formula->touches, formula->touch_count, capacity);
      formula->touches[formula->touch_count] =
          (struct node_touch){.touch = touch,
                              .step = &formula->problem->steps[step],
                              .node = node,
                              .source = formula->touch_count - (i - touch->source),
                              .certain = solver->required[node] && touch->when == STANDS_WHATEVER,
                              .active = sat_takes_part(solver->sat, node)};
      formula->touch_count++;
      formula->counted[touch->cell] |= touch_counts(touch);
      formula->renamed[touch->cell] |= touch->effect == TOUCH_MOVE;
      formula->renamed[all->touches[touch->source].cell] |= touch->effect == TOUCH_MOVE;
    }
    if (!formula->brief)
      look_below(formula, &capacity, all);
  }
  for (groups_begin(&formula->at_cell, all->cell_count); groups_next_pass(&formula->at_cell);)
    for (uint32_t i = 0; i < formula->touch_count; i++)
      groups_add(&formula->at_cell, formula->touches[i].touch->cell, i);
}

static bool add_clauses(const struct window_solver *solver, const struct problem *problem,
                        const struct all_touches *all, uint64_t work_max) {
  struct formula formula = {.problem = problem,
                            .sat = solver->sat,
                            .brief = solver->window.brief,
                            .counted = xcalloc(all->cell_count, sizeof(bool)),
                            .renamed = xcalloc(all->cell_count, sizeof(bool))};
  take_touches(&formula, solver, all);
  const bool fits = formula_add_origins(&formula, solver->window.since, work_max) &&
                    formula_add_versions(&formula, work_max);
  groups_free(&formula.at_cell);
  free(formula.touches);
  free(formula.counted);
  free(formula.renamed);
  return fits;
}

/* -- Solving one window ---------------------------------------------------------------------------------- */

static uint64_t least(uint64_t a, uint64_t b) {
  return a < b ? a : b;
}

struct window_solver *window_begin(const struct problem *problem, const struct all_touches *touches,
                                   struct solver_window window, const bool *required,
                                   struct solver_limit *limit) {
  struct window_solver *solver = xcalloc(1, sizeof *solver);
  solver->window = window;
  if (touches->complete && find_nodes(solver, problem, touches, required)) {
    expect_times(solver, problem, touches);
    make_nodes(solver, problem);
    const bool fits =
        add_clauses(solver, problem, touches, least(CLAUSE_WORK_MAX, limit->bytes / BYTES_OF_CLAUSE_WORK));
    limit->work -= (int64_t)sat_work(solver->sat);
    if (fits)
      return solver;
  }
  window_free(solver);
  return NULL;
}

enum sat_end window_continue(struct window_solver *solver, struct solver_limit *limit) {
  enum sat_end end = SAT_GOES_ON;
  while (end == SAT_GOES_ON && limit->work > 0 && sat_bytes(solver->sat) <= limit->bytes &&
         time_running_ns() <= limit->deadline_ns) {
    const uint64_t before = sat_work(solver->sat);
    end = sat_solve(solver->sat, before + LIMIT_CHECK_WORK);
    limit->work -= (int64_t)(sat_work(solver->sat) - before);
  }
  return end;
}

struct core *window_core(struct window_solver *solver) {
  bool needed[NODES_MAX];
  struct core *core = xmalloc(sizeof *core + solver->count * sizeof *core->steps);
  *core = (struct core){.window = solver->window};
  sat_core(solver->sat, needed);
  for (uint32_t node = 0; node < solver->count; node++)
    if (needed[node])
      core->steps[core->count++] = solver->steps[node];
  return core;
}

uint32_t *window_order(const struct window_solver *solver, uint32_t *count) {
  uint32_t *order = xmalloc((solver->count + (size_t)1) * sizeof *order);
  *count = sat_order(solver->sat, order);
  for (uint32_t i = 0; i < *count; i++)
    order[i] = solver->steps[order[i]];
  return order;
}

uint64_t window_bytes(const struct window_solver *solver) {
  return sat_bytes(solver->sat);
}

void window_free(struct window_solver *solver) {
  if (solver != NULL)
    sat_free(solver->sat);
  free(solver);
}

struct window_result window_solve(const struct problem *problem, const struct all_touches *touches,
                                  struct solver_window window, const bool *required,
                                  struct solver_limit limit) {
  struct window_solver *solver = window_begin(problem, touches, window, required, &limit);
  const enum sat_end end = solver != NULL ? window_continue(solver, &limit) : SAT_GOES_ON;
  const struct window_result result = {end == SAT_IMPOSSIBLE ? window_core(solver) : NULL,
                                       end == SAT_POSSIBLE};
  window_free(solver);
  return result;
}

/* -- Minimising a core ----------------------------------------------------------------------------------- */

static struct core *copy_core(const struct core *core) {
  const size_t size = sizeof *core + core->count * sizeof *core->steps;
  return memcpy(xmalloc(size), core, size);
}

/* Tries to drop the latest steps first. A proof without one step often omits others too. */
struct core *core_minimise(const struct problem *problem, const struct core *core, int64_t deadline_ns) {
  struct core *smallest = copy_core(core);
  struct all_touches touches;
  if (!touches_make(&touches, problem, UINT64_MAX))
    return smallest;
  bool *required = xmalloc(problem->step_count * sizeof *required);
  for (uint32_t i = core->count; i-- > 0 && time_running_ns() <= deadline_ns;) {
    memset(required, false, problem->step_count * sizeof *required);
    for (uint32_t j = 0; j < smallest->count; j++)
      required[smallest->steps[j]] = true;
    if (!required[core->steps[i]])
      continue;
    required[core->steps[i]] = false;
    const struct solver_limit limit = {MINIMISE_WORK, deadline_ns, UINT64_MAX};
    const struct window_result result = window_solve(problem, &touches, core->window, required, limit);
    if (result.core != NULL) {
      free(smallest);
      smallest = result.core;
    }
  }
  free(required);
  touches_free(&touches);
  return smallest;
}
