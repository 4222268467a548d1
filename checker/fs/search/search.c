/* search.c: schedules the passes. The timely pass runs first, as long as it advances fast enough to be the
 * quickest. Then the local search runs. Whenever its time stuck in one region doubles, there may be no order
 * at all, so the solver and the refuter examine that region, and the exact pass gets as much work as the
 * region has used. */
#include <stdlib.h>

#include "checker/fs/local/local.h"
#include "checker/fs/search/internal.h"
#include "checker/fs/solver/attempts.h"

/* Minimum pace of the timely pass. It may always visit FREE_STATES states, which decides small problems.
 * After that, its work (see struct search) may be at most PACE_WORK plus PACE_WORK_OF_EVENT per event
 * passed. */
#define FREE_STATES 3000u
#define PACE_WORK 500000u
#define PACE_WORK_OF_EVENT 200u
#define BRIEF_WORK_MAX 4000000u /* work limit for the first turn of the exact pass */

#define FAR_EVENTS 1000u
#define BUDGET_CHECK_TRIES 2048u /* local search moves between two checks of the budget */
#define WORK_OF_TRY 40u          /* work that the exact pass does in the time of one local search move */
#define LOCAL_BYTES_MAX (UINT64_C(1) << 32) /* used if the budget has no memory limit */
#define NS_OF_WORK 10u
/* The local search may spend this much work per step of the problem on one region before the other passes get
 * a turn, because their cost grows with the number of steps. */
#define STUCK_WORK_OF_STEP 64u
#define SOLVER_WORK_OF_WORK 8u

struct pass_turns {
  const struct problem *problem;
  struct budget *budget;
  struct check_counters *counters;
  struct search_result *result;
  struct local_search *local; /* NULL once the local search has ended */
  struct local_progress progress;
  uint64_t state_limit;
  uint64_t walk_work, refuted_work; /* work of the latest walk and of the latest refutation */
  struct attempts *attempts;        /* solver state; exists as long as `local` */
  uint32_t proved;
};

static void note_bytes(struct budget *budget, uint64_t bytes) {
  budget->bytes_peak = bytes > budget->bytes_peak ? bytes : budget->bytes_peak;
}

bool budget_is_spent(struct budget *budget, uint64_t bytes) {
  note_bytes(budget, bytes);
  return time_running_ns() > budget->deadline_ns ||
         (budget->memory_limit > 0 && bytes > budget->memory_limit) ||
         (budget->first_failed != NULL && *budget->first_failed < budget->number);
}

static bool is_over(struct pass_turns *turns) {
  turns->proved = turns->result->proved > turns->proved ? turns->result->proved : turns->proved;
  turns->result->proved = turns->proved;
  return turns->result->end != SEARCH_LIMIT;
}

/* Runs a depth-first pass. Like the other *_turn() functions, returns true if there is a verdict or the
 * budget has run out. */
static bool walk_turn(struct pass_turns *turns, enum search_pass pass, uint64_t work) {
  const struct walk_limit limit = {turns->state_limit, FREE_STATES, work,
                                   pass == PASS_TIMELY ? PACE_WORK_OF_EVENT : 0};
  search_result_free(turns->result);
  turns->walk_work = walk_run(turns->problem, pass, &limit, turns->budget, turns->counters, turns->result);
  return is_over(turns);
}

/* Runs the refuter for the time equivalent of `work`, unless `work` has not doubled since its last turn. */
static bool refutation_turn(struct pass_turns *turns, uint64_t work) {
  if (turns->budget->refutes == NULL || work < 2 * turns->refuted_work)
    return false;
  const int64_t left_ns = turns->budget->deadline_ns - time_running_ns(),
                time_ns = (int64_t)(work * NS_OF_WORK);
  turns->refuted_work = work;
  if (turns->budget->refutes(turns->problem, turns->result, time_ns < left_ns ? time_ns : left_ns))
    turns->result->end = SEARCH_REFUTED;
  return is_over(turns);
}

/* Runs the solver where the local search is stuck. If it finds an order, the local search continues from
 * that. */
static bool solver_turn(struct pass_turns *turns, int64_t work) {
  const struct budget *budget = turns->budget;
  if (budget->refutes == NULL || work < ATTEMPT_WORK_MIN)
    return false;
  const uint64_t bytes = budget->memory_limit > 0 && budget->memory_limit / 2 < SOLVER_BYTES_MAX
                             ? budget->memory_limit / 2
                             : SOLVER_BYTES_MAX;
  struct search_result *result = turns->result;
  const struct attempt_result found =
      attempt_around(turns->attempts, result->stuck, (struct solver_limit){work, budget->deadline_ns, bytes});
  note_bytes(turns->budget, turns->problem->bytes + turns->progress.bytes + found.bytes);
  result->core = found.core;
  if (found.core != NULL)
    result->end = SEARCH_REFUTED;
  else if (found.order != NULL)
    local_follow(turns->local, found.order, found.order_count);
  free(found.order);
  return is_over(turns);
}

static void end_local(struct pass_turns *turns) {
  attempts_free(turns->attempts);
  local_free(turns->local);
  turns->attempts = NULL;
  turns->local = NULL;
}

/* Fills in the result with the valid prefix of the local search's current order. */
static void report_local(struct pass_turns *turns, enum search_end end) {
  const size_t size = (turns->problem->step_count + (size_t)1) * sizeof(uint32_t);
  struct search_result *result = turns->result;
  search_result_free(result);
  result->pass = PASS_LOCAL;
  result->order = xmalloc(size);
  result->order_events = xmalloc(size);
  result->order_count =
      local_confirm(turns->local, result->order, result->order_events, &result->event, &result->stuck);
  result->proved = result->event;
  result->end = result->stuck == NONE ? SEARCH_LINEARIZABLE : end;
}

static void report_suspects(struct pass_turns *turns) {
  const struct suspect *suspects = turns->progress.suspects;
  struct search_result *result = turns->result;
  result->stuck = suspects[0].step;
  result->event = turns->problem->steps[result->stuck].invoke;
  for (uint32_t i = 0; i < turns->progress.suspect_count && i < OBSTACLES_MAX; i++)
    result->obstacles[result->obstacle_count++] =
        (struct obstacle){.step = suspects[i].step,
                          .guard = {GUARD_INODE, suspects[i].path, NONE, NONE},
                          .maker = suspects[i].maker};
}

/* Returns the effort that the local search has spent in the stuck region, in the work units of the exact
 * pass. */
static uint64_t stuck_work(const struct pass_turns *turns) {
  return WORK_OF_TRY * turns->progress.stuck_tries;
}

static bool is_long_stuck(const struct pass_turns *turns) {
  return stuck_work(turns) > STUCK_WORK_OF_STEP * (uint64_t)turns->problem->step_count;
}

static bool local_turn(struct pass_turns *turns) {
  enum local_end end = LOCAL_GOES_ON;
  bool spent = false;
  while (end == LOCAL_GOES_ON && !spent && turns->progress.tries <= turns->state_limit) {
    end = local_run(turns->local, BUDGET_CHECK_TRIES, &turns->progress);
    spent = budget_is_spent(turns->budget, turns->problem->bytes + turns->progress.bytes);
  }
  if (end == LOCAL_STUCK && !spent &&
      is_long_stuck(turns)) { /* save the order before the restart discards it */
    report_local(turns, SEARCH_LIMIT);
    if (is_over(turns))
      return true;
  }
  search_result_free(turns->result);
  turns->result->end = SEARCH_LIMIT;
  turns->result->pass = PASS_LOCAL;
  turns->result->obstacle_count = 0;
  if (end == LOCAL_STUCK && !spent) {
    report_suspects(turns);
  } else {
    /* The local search has found an order or reached a limit. The model may still reject that order, because
     * of a mistake that the touches do not show. */
    report_local(turns, spent ? SEARCH_BUDGET : SEARCH_LIMIT);
    end_local(turns);
  }
  return is_over(turns);
}

/* Alternates between the local search and the other passes. Returns false if the local search ends without a
 * verdict. */
static bool take_turns(struct pass_turns *turns) {
  const uint64_t memory_limit = turns->budget->memory_limit;
  turns->local = local_new(turns->problem, memory_limit > 0 ? memory_limit / 2 : LOCAL_BYTES_MAX);
  turns->attempts = turns->local != NULL ? attempts_new(turns->problem, local_touches(turns->local)) : NULL;
  while (turns->local != NULL) {
    if (local_turn(turns))
      return true;
    const uint64_t work = stuck_work(turns);
    if (turns->local != NULL && is_long_stuck(turns) &&
        (solver_turn(turns, (int64_t)(SOLVER_WORK_OF_WORK * work)) || refutation_turn(turns, work) ||
         (work > 2 * turns->walk_work && walk_turn(turns, PASS_EXACT, work))))
      return true;
  }
  return false;
}

/* Runs the exact pass up to its limit, with growing amounts of work and a refutation attempt in between. */
static void finish(struct pass_turns *turns) {
  uint64_t work;
  do
    work = turns->budget->refutes == NULL ? UINT64_MAX : 4 * turns->walk_work + PACE_WORK;
  while (!walk_turn(turns, PASS_EXACT, work) && !refutation_turn(turns, turns->walk_work) &&
         turns->walk_work > work);
}

/* Returns true if the local search has used up the state limit of a search that will be repeated without a
 * limit. The exact pass would need ten times as long for as many states. */
static bool is_put_off(const struct pass_turns *turns) {
  return turns->budget->refutes != NULL && turns->progress.tries > turns->state_limit;
}

/* Returns true if most steps name a path that was last named long before. Contradictions then appear too long
 * after their cause for backtracking to find it. */
static bool is_sparse(const struct problem *problem) {
  uint32_t *latest = xcalloc(problem->path_count, sizeof *latest);
  uint32_t far = 0;
  for (uint32_t i = 0; i < problem->step_count; i++) {
    const struct step *step = &problem->steps[i];
    if (step->actions[0].path != NONE) {
      far += step->invoke > latest[step->actions[0].path] + FAR_EVENTS;
      latest[step->actions[0].path] = step->invoke;
    }
  }
  free(latest);
  return far > problem->step_count / 2;
}

/* Returns the work for the first exact turn. With known outcomes, the exact pass proves a violation with
 * about as much work as the timely pass used. */
static uint64_t brief_work(const struct pass_turns *turns) {
  return 2 * turns->walk_work < BRIEF_WORK_MAX ? 2 * turns->walk_work : BRIEF_WORK_MAX;
}

void search_run(const struct problem *problem, struct budget *budget, struct check_counters *counters,
                struct search_result *result) {
  *result = (struct search_result){.pass = PASS_EXACT, .stuck = NONE};
  if (problem->facts->impossible != NONE) {
    result->end = SEARCH_IMPOSSIBLE;
    result->stuck = problem->facts->impossible;
    result->event = problem->steps[result->stuck].deadline;
    return;
  }
  struct pass_turns turns = {.problem = problem,
                             .budget = budget,
                             .counters = counters,
                             .result = result,
                             .state_limit = budget->state_limit > 0 ? budget->state_limit : UINT64_MAX};
  const bool is_decided = !is_sparse(problem) && (walk_turn(&turns, PASS_TIMELY, PACE_WORK) ||
                                                  walk_turn(&turns, PASS_EXACT, brief_work(&turns)));
  if (!is_decided && (turns.state_limit <= FREE_STATES || (!take_turns(&turns) && !is_put_off(&turns))))
    finish(&turns);
  /* If the budget ran out, report the local search's order, which usually got furthest. */
  if (result->end == SEARCH_BUDGET && turns.local != NULL) {
    report_local(&turns, SEARCH_BUDGET);
    is_over(&turns);
  }
  counters->states += turns.progress.tries;
  end_local(&turns);
}

void search_result_free(struct search_result *result) {
  free(result->order);
  free(result->order_events);
  free(result->core);
  result->order = result->order_events = NULL;
  result->core = NULL;
  result->order_count = 0;
}
