#include "checker/solver/stretch.h"

#include <math.h>

#include "checker/solver/closure.h"
#include "checker/solver/formula.h"

#define WORK_BETWEEN_LOOKS 500000u /* at the limit */
#define CLAUSE_WORK_MAX 64000000u
#define BYTES_OF_CLAUSE_WORK 4u
#define MINIMISE_WORK 30000000u /* for one try */
/* How far back the first stretch reaches: so many events and lengths of an operation. It reaches half as far
 * ahead. Shorter ones leave too much open of how they begin, and take longer. */
#define REACH_EVENTS 128u
#define REACH_LENGTHS 4u

struct stretch_solver {
  struct stretch stretch;
  struct sat *sat;
  uint32_t steps[NODES_MAX]; /* by node */
  bool required[NODES_MAX];
  double times[NODES_MAX]; /* that is expected; INFINITY: the node is expected to take no part */
  uint32_t count;
};

/* ---- Nodes ---- */

/* What changes nothing may always be left out. A commit-block changes nothing that the clauses speak of. */
static bool is_put_in_clauses(const struct step *step, const struct touch *first, bool required) {
  return step->role == ROLE_OBSERVATION ? required && !step->batch && !step->dynamic && first->reading == 0
                                        : !step->dynamic || step->batch;
}

/* False when there are too many. */
static bool find_nodes(struct stretch_solver *solver, const struct problem *problem,
                       const struct all_touches *all, const bool *required) {
  const struct stretch stretch = solver->stretch;
  for (uint32_t i = 0; i < problem->step_count && problem->steps[i].invoke <= stretch.until; i++) {
    const struct step *step = &problem->steps[i];
    const bool is_required = step->role != ROLE_UNKNOWN && step->invoke >= stretch.since &&
                             step->deadline <= stretch.until && (required == NULL || required[i]);
    if (step->deadline < stretch.since || !is_put_in_clauses(step, &all->touches[all->first[i]], is_required))
      continue;
    if (solver->count == NODES_MAX)
      return false;
    solver->required[solver->count] = is_required;
    solver->steps[solver->count++] = i;
  }
  return true;
}

static double urgency_of(const struct stretch *stretch, const struct step *step) {
  const uint32_t away = step->invoke > stretch->focus     ? step->invoke - stretch->focus
                        : step->deadline < stretch->focus ? stretch->focus - step->deadline
                                                          : 0;
  return step->deadline == NONE ? 0.1 : 1 / (1 + 10.0 * away / (stretch->until - stretch->since + 1));
}

/* Those of the touches where they have any. Who stands before or behind all that are required is not in the
 * stretch. */
static void expect_times(struct stretch_solver *solver, const struct problem *problem,
                         const struct all_touches *all) {
  double begins = INFINITY, ends = 0;
  for (uint32_t node = 0; node < solver->count; node++) {
    const struct step *step = &problem->steps[solver->steps[node]];
    const double given = all->touches[all->first[solver->steps[node]]].time;
    solver->times[node] = given != 0               ? given
                          : step->deadline != NONE ? (step->invoke + step->deadline) / 2.0
                                                   : -1;
    begins = solver->required[node] ? fmin(begins, solver->times[node]) : begins;
    ends = solver->required[node] ? fmax(ends, solver->times[node]) : ends;
  }
  for (uint32_t node = 0; node < solver->count; node++)
    if (solver->times[node] < begins || solver->times[node] > ends)
      solver->times[node] = INFINITY;
}

static void make_nodes(struct stretch_solver *solver, const struct problem *problem) {
  uint32_t begins[NODES_MAX] = {0}, ends[NODES_MAX] = {0};
  for (uint32_t node = 0; node < solver->count; node++) {
    begins[node] = problem->steps[solver->steps[node]].invoke;
    ends[node] = problem->steps[solver->steps[node]].deadline;
  }
  solver->sat = sat_new(begins, ends, solver->count);
  for (uint32_t node = 0; node < solver->count; node++) {
    sat_expect(solver->sat, node, solver->times[node],
               urgency_of(&solver->stretch, &problem->steps[solver->steps[node]]));
    if (solver->required[node])
      sat_require(solver->sat, node);
  }
}

/* ---- Their touches ---- */

static void take_touches(struct formula *formula, const struct stretch_solver *solver,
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
    }
  }
  for (groups_begin(&formula->at_cell, all->cell_count); groups_next_pass(&formula->at_cell);)
    for (uint32_t i = 0; i < formula->touch_count; i++)
      groups_add(&formula->at_cell, formula->touches[i].touch->cell, i);
}

static bool add_clauses(const struct stretch_solver *solver, const struct problem *problem,
                        const struct all_touches *all, uint64_t work_max) {
  struct formula formula = {
      .problem = problem, .sat = solver->sat, .counted = xcalloc(all->cell_count, sizeof(bool))};
  take_touches(&formula, solver, all);
  const bool fits = formula_add_origins(&formula, solver->stretch.since, work_max) &&
                    formula_add_versions(&formula, work_max);
  groups_free(&formula.at_cell);
  free(formula.touches);
  free(formula.counted);
  return fits;
}

/* ---- One stretch ---- */

static struct core *take_core(const struct stretch_solver *solver) {
  bool needed[NODES_MAX];
  struct core *core = xmalloc(sizeof *core + solver->count * sizeof *core->steps);
  *core = (struct core){.stretch = solver->stretch};
  sat_core(solver->sat, needed);
  for (uint32_t node = 0; node < solver->count; node++)
    if (needed[node])
      core->steps[core->count++] = solver->steps[node];
  return core;
}

static uint64_t least(uint64_t a, uint64_t b) {
  return a < b ? a : b;
}

static enum sat_end solve(struct sat *sat, const struct solver_limit *limit) {
  enum sat_end end = SAT_GOES_ON;
  while (end == SAT_GOES_ON && sat_work(sat) < limit->work && sat_bytes(sat) <= limit->bytes &&
         time_monotonic_ns() <= limit->deadline_ns)
    end = sat_solve(sat, least(sat_work(sat) + WORK_BETWEEN_LOOKS, limit->work));
  return end;
}

struct stretch_result stretch_solve(const struct problem *problem, const struct all_touches *touches,
                                    struct stretch stretch, const bool *required,
                                    struct solver_limit *limit) {
  struct stretch_solver solver = {.stretch = stretch};
  if (!touches->complete || !find_nodes(&solver, problem, touches, required))
    return (struct stretch_result){0};
  expect_times(&solver, problem, touches);
  make_nodes(&solver, problem);
  const uint64_t for_clauses =
      least(least(limit->work, CLAUSE_WORK_MAX), limit->bytes / BYTES_OF_CLAUSE_WORK);
  const enum sat_end end =
      add_clauses(&solver, problem, touches, for_clauses) ? solve(solver.sat, limit) : SAT_GOES_ON;
  const struct stretch_result result = {end == SAT_IMPOSSIBLE ? take_core(&solver) : NULL,
                                        end == SAT_POSSIBLE};
  limit->work -= least(limit->work, sat_work(solver.sat));
  sat_free(solver.sat);
  return result;
}

/* ---- Around a step ---- */

/* Events that an operation with an answer lasts, on average; one at least. */
static uint64_t usual_length(const struct problem *problem) {
  uint64_t events = 1, count = 1;
  for (uint32_t i = 0; i < problem->step_count; i++)
    if (problem->steps[i].role != ROLE_UNKNOWN) {
      events += problem->steps[i].deadline - problem->steps[i].invoke;
      count++;
    }
  return events / count;
}

struct attempts {
  const struct problem *problem;
  const struct all_touches *touches;
  struct solver_limit limit;
  struct possible_stretches *possible;
};

/* The i-th latest. */
static const struct stretch *possible_at(const struct possible_stretches *possible, uint32_t i) {
  const size_t room = ARRAY_SIZE(possible->items);
  return i < possible->count && i < room ? &possible->items[(possible->count - 1 - i) % room] : NULL;
}

/* Whether it reaches hardly further than one of them, if at all. */
static bool is_inside(struct stretch stretch, const struct possible_stretches *possible) {
  const uint32_t margin = (stretch.until - stretch.since) / 8;
  const struct stretch *other;
  for (uint32_t i = 0; (other = possible_at(possible, i)) != NULL; i++)
    if (stretch.since + margin >= other->since && stretch.until <= other->until + margin)
      return true;
  return false;
}

static struct core *attempt(struct attempts *attempts, struct stretch stretch) {
  struct solver_limit *limit = &attempts->limit;
  struct possible_stretches *possible = attempts->possible;
  if (limit->work < STRETCH_WORK_MIN || is_inside(stretch, possible))
    return NULL;
  /* A solution is often harder to find than the contradiction of a longer stretch, so some is kept for that.
   */
  const uint64_t kept = limit->work >= 3 * STRETCH_WORK_MIN ? limit->work / 3 : 0;
  limit->work -= kept;
  const struct stretch_result result =
      stretch_solve(attempts->problem, attempts->touches, stretch, NULL, limit);
  limit->work += kept;
  if (result.possible)
    possible->items[possible->count++ % ARRAY_SIZE(possible->items)] = stretch;
  return result.core;
}

static struct stretch stretch_around(const struct problem *problem, uint32_t first, uint32_t last,
                                     uint32_t focus, uint64_t reach) {
  return (struct stretch){first - (uint32_t)least(reach, first),
                          (uint32_t)least(last + reach / 2, problem->event_count), focus};
}

/* Two places that are possible by themselves may need the same operation of unknown outcome: the local search
 * is then stuck now at the one, now at the other. */
static struct core *attempt_two_places(struct attempts *attempts, struct stretch near, uint64_t reach) {
  const struct stretch *other;
  for (uint32_t i = 0;
       is_inside(near, attempts->possible) && (other = possible_at(attempts->possible, i)) != NULL; i++)
    if (other->focus < near.since)
      return attempt(attempts,
                     stretch_around(attempts->problem, other->focus, near.focus, near.focus, reach));
    else if (other->focus > near.until)
      return attempt(attempts,
                     stretch_around(attempts->problem, near.focus, other->focus, near.focus, reach));
  return NULL;
}

struct core *stretch_refute_around(const struct problem *problem, const struct all_touches *touches,
                                   uint32_t step, struct solver_limit limit,
                                   struct possible_stretches *possible) {
  struct attempts attempts = {problem, touches, limit, possible};
  const struct step *middle = &problem->steps[step];
  const uint32_t first = middle->invoke, last = middle->role == ROLE_UNKNOWN ? first : middle->deadline;
  uint64_t reach = REACH_EVENTS + REACH_LENGTHS * usual_length(problem);
  struct stretch stretch = stretch_around(problem, first, last, first + (last - first) / 2, reach);
  struct core *core = attempt(&attempts, stretch);
  core = core != NULL ? core : attempt_two_places(&attempts, stretch, reach);
  while (core == NULL && (stretch.since > 0 || stretch.until < problem->event_count)) {
    reach *= 2;
    stretch = stretch_around(problem, first, last, stretch.focus, reach);
    core = attempt(&attempts, stretch);
  }
  return core;
}

/* ---- Fewer answers ---- */

static struct core *copy_core(const struct core *core) {
  const size_t size = sizeof *core + core->count * sizeof *core->steps;
  return memcpy(xmalloc(size), core, size);
}

/* The latest first: a proof that does without one often does without others too. */
struct core *core_minimise(const struct problem *problem, const struct core *core, int64_t deadline_ns) {
  struct core *smallest = copy_core(core);
  struct all_touches touches;
  if (!touches_make(&touches, problem, UINT64_MAX))
    return smallest;
  bool *required = xmalloc(problem->step_count * sizeof *required);
  for (uint32_t i = core->count; i-- > 0 && time_monotonic_ns() <= deadline_ns;) {
    memset(required, false, problem->step_count * sizeof *required);
    for (uint32_t j = 0; j < smallest->count; j++)
      required[smallest->steps[j]] = true;
    if (!required[core->steps[i]])
      continue;
    required[core->steps[i]] = false;
    struct solver_limit limit = {MINIMISE_WORK, deadline_ns, UINT64_MAX};
    const struct stretch_result result = stretch_solve(problem, &touches, core->stretch, required, &limit);
    if (result.core != NULL) {
      free(smallest);
      smallest = result.core;
    }
  }
  free(required);
  touches_free(&touches);
  return smallest;
}
