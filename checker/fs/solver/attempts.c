#include "checker/fs/solver/attempts.h"

/* The first window reaches back REACH_EVENTS events plus REACH_LENGTHS average operation lengths, and half as
 * far ahead. Shorter windows leave the initial state too unconstrained and take longer to solve. */
#define REACH_EVENTS 128u
#define REACH_LENGTHS 4u
#define PLACES_REACHES 5u /* maximum distance, in reaches, between stuck points that are tried together */
/* If operations last more events than this, the solver's share of the work shrinks in proportion. Its clauses
 * grow with the square of the concurrency, and in such histories the search is often stuck for long even
 * though an order exists. */
#define CROWDED_EVENTS 256u
#define POSSIBLE_MAX 16u
#define WAITING_MAX 6u

struct waiting_window {
  struct solver_window window;
  struct window_solver *solver; /* NULL if the slot is free */
  int64_t work;                 /* work spent on this window */
};

struct attempts {
  const struct problem *problem;
  const struct all_touches *touches;
  uint64_t reach;    /* backward reach of the first window, in events */
  double share;      /* fraction of the offered work that is used */
  uint32_t too_long; /* length in events of the shortest window that was too large for the solver */
  struct solver_window possible[POSSIBLE_MAX]; /* ring buffer of the latest satisfiable windows */
  uint32_t possible_count;                     /* total number of satisfiable windows found */
  struct waiting_window waiting[WAITING_MAX];
  /* State of the current call: */
  struct solver_limit limit;
  struct attempt_result result;
};

static uint32_t length_of(struct solver_window window) {
  return window.until - window.since;
}

/* Returns true if `window` lies within `other`, allowing it to stick out by 1/`part` of its length at each
 * end. That margin is capped so that a stuck point near its end is still covered. */
static bool is_inside(const struct attempts *attempts, struct solver_window window,
                      struct solver_window other, uint32_t part) {
  const uint64_t of_length = length_of(window) / part, ahead = attempts->reach / 2;
  const uint64_t margin = of_length < ahead ? of_length : ahead;
  return window.since + margin >= other.since && window.until <= other.until + margin;
}

/* -- Satisfiable windows --------------------------------------------------------------------------------- */

/* Returns the i-th latest satisfiable window, or NULL. */
static const struct solver_window *possible_at(const struct attempts *attempts, uint32_t i) {
  const uint32_t count = attempts->possible_count;
  return i < count && i < POSSIBLE_MAX ? &attempts->possible[(count - 1 - i) % POSSIBLE_MAX] : NULL;
}

static bool is_possible(const struct attempts *attempts, struct solver_window window) {
  const struct solver_window *other;
  for (uint32_t i = 0; (other = possible_at(attempts, i)) != NULL; i++)
    if (is_inside(attempts, window, *other, 8))
      return true;
  return false;
}

/* -- Suspended windows ----------------------------------------------------------------------------------- */

static void give_up(struct waiting_window *waiting) {
  window_free(waiting->solver);
  *waiting = (struct waiting_window){0};
}

/* Returns the slot of a nearly identical window. Otherwise frees and returns the slot with the least work. */
static struct waiting_window *place_of(struct attempts *attempts, struct solver_window window) {
  struct waiting_window *cheapest = attempts->waiting;
  for (struct waiting_window *one = attempts->waiting; one < attempts->waiting + WAITING_MAX; one++) {
    if (one->solver != NULL && is_inside(attempts, window, one->window, 6) &&
        is_inside(attempts, one->window, window, 6))
      return one;
    cheapest = one->work < cheapest->work ? one : cheapest;
  }
  give_up(cheapest);
  return cheapest;
}

/* Discards other suspended windows, least work first, until they use at most two thirds of the memory.
 * Returns the memory left for this one. */
static uint64_t make_room(struct attempts *attempts, const struct waiting_window *own) {
  while (true) {
    struct waiting_window *cheapest = NULL;
    uint64_t kept = 0;
    for (struct waiting_window *one = attempts->waiting; one < attempts->waiting + WAITING_MAX; one++)
      if (one != own && one->solver != NULL) {
        kept += window_bytes(one->solver);
        cheapest = cheapest == NULL || one->work < cheapest->work ? one : cheapest;
      }
    if (cheapest == NULL || kept <= attempts->limit.bytes / 3 * 2)
      return attempts->limit.bytes - kept;
    give_up(cheapest);
  }
}

/* -- Solving one window ---------------------------------------------------------------------------------- */

static void take_answer(struct attempts *attempts, struct waiting_window *own, enum sat_end end) {
  struct attempt_result *result = &attempts->result;
  if (end == SAT_IMPOSSIBLE) {
    result->core = window_core(own->solver);
  } else {
    attempts->possible[attempts->possible_count++ % POSSIBLE_MAX] = own->window;
    free(result->order);
    result->order = window_order(own->solver, &result->order_count);
  }
  give_up(own);
}

/* Returns the work for one window. A solution is often harder to find than a contradiction in a longer
 * window, so some work is held back for those, and most of it if the shortest window was already too hard. */
static int64_t share_of(const struct attempts *attempts, const struct waiting_window *own) {
  const int64_t work = attempts->limit.work;
  if (own->solver != NULL && own->window.brief)
    return work / 4;
  return work >= 3 * ATTEMPT_WORK_MIN ? work / 3 * 2 : work;
}

static void attempt(struct attempts *attempts, struct solver_window window) {
  if (attempts->result.core != NULL || attempts->limit.work < ATTEMPT_WORK_MIN / 2 ||
      length_of(window) >= attempts->too_long || is_possible(attempts, window) ||
      time_running_ns() > attempts->limit.deadline_ns)
    return;
  struct waiting_window *own = place_of(attempts, window);
  const int64_t share = share_of(attempts, own);
  struct solver_limit limit = {share, attempts->limit.deadline_ns, make_room(attempts, own)};
  if (own->solver == NULL)
    *own = (struct waiting_window){window,
                                   window_begin(attempts->problem, attempts->touches, window, NULL, &limit)};
  const enum sat_end end = own->solver != NULL ? window_continue(own->solver, &limit) : SAT_GOES_ON;
  attempts->limit.work -= share - limit.work;
  const uint64_t bytes =
      attempts->limit.bytes - limit.bytes + (own->solver != NULL ? window_bytes(own->solver) : 0);
  attempts->result.bytes = bytes > attempts->result.bytes ? bytes : attempts->result.bytes;
  if (own->solver == NULL)
    attempts->too_long = length_of(window);
  else if (end == SAT_GOES_ON)
    own->work += share - limit.work;
  else
    take_answer(attempts, own, end);
}

/* ---- Around a step ---- */

static struct solver_window window_around(const struct problem *problem, uint32_t first, uint32_t last,
                                          uint32_t focus, uint64_t reach) {
  const uint64_t until = last + reach / 2;
  return (struct solver_window){reach < first ? first - (uint32_t)reach : 0,
                                until < problem->event_count ? (uint32_t)until : problem->event_count, focus};
}

/* Tries a window that covers several stuck points. Points that are satisfiable separately may need the same
 * unknown-outcome operation, so that the local search alternates between them. The latest point is included
 * regardless of its distance. */
static void attempt_places(struct attempts *attempts, struct solver_window near) {
  uint32_t first = near.focus, last = near.focus;
  const struct solver_window *other;
  for (uint32_t i = 0; is_possible(attempts, near) && (other = possible_at(attempts, i)) != NULL; i++) {
    const uint32_t from = other->focus < first ? other->focus : first,
                   to = other->focus > last ? other->focus : last;
    if (first == last ? other->focus < near.since || other->focus > near.until
                      : to - from <= PLACES_REACHES * attempts->reach) {
      first = from;
      last = to;
    }
  }
  if (first < last)
    attempt(attempts, window_around(attempts->problem, first, last, near.focus, attempts->reach));
}

struct attempt_result attempt_around(struct attempts *attempts, uint32_t step, struct solver_limit limit) {
  const struct problem *problem = attempts->problem;
  const struct step *middle = &problem->steps[step];
  const uint32_t first = middle->invoke, last = middle->role == ROLE_UNKNOWN ? first : middle->deadline;
  limit.work = (int64_t)((double)limit.work * attempts->share);
  limit.work += attempts->limit.work < 0 ? attempts->limit.work : 0;
  attempts->limit = limit;
  attempts->result = (struct attempt_result){0};
  struct solver_window window =
      window_around(problem, first, last, first + (last - first) / 2, attempts->reach);
  window.brief = length_of(window) < problem->event_count;
  attempt(attempts, window);
  attempt_places(attempts, window);
  for (uint64_t reach = 2 * attempts->reach; length_of(window) < problem->event_count; reach *= 2) {
    window = window_around(problem, first, last, window.focus, reach);
    attempt(attempts, window);
  }
  return attempts->result;
}

/* -- Creating and freeing the state ---------------------------------------------------------------------- */

/* Returns the average duration in events of an operation with a known outcome, at least 1. */
static uint64_t usual_length(const struct problem *problem) {
  uint64_t events = 1, count = 1;
  for (uint32_t i = 0; i < problem->step_count; i++)
    if (problem->steps[i].role != ROLE_UNKNOWN) {
      events += problem->steps[i].deadline - problem->steps[i].invoke;
      count++;
    }
  return events / count;
}

struct attempts *attempts_new(const struct problem *problem, const struct all_touches *touches) {
  struct attempts *attempts = xmalloc(sizeof *attempts);
  const uint64_t length = usual_length(problem);
  *attempts = (struct attempts){.problem = problem,
                                .touches = touches,
                                .reach = REACH_EVENTS + REACH_LENGTHS * length,
                                .share = length > CROWDED_EVENTS ? CROWDED_EVENTS / (double)length : 1,
                                .too_long = NONE};
  return attempts;
}

void attempts_free(struct attempts *attempts) {
  for (uint32_t i = 0; attempts != NULL && i < WAITING_MAX; i++)
    give_up(&attempts->waiting[i]);
  free(attempts);
}
