#include "checker/local/local.h"

#include <assert.h>
#include <math.h>

#include "checker/local/restart.h"
#include "checker/model/model.h"

#define SEED 1u
/* From the first mistaken one on: later ones wait, and stay out of the cache. */
#define SWEEP_TOUCHES 30000u
#define DRAWS_OF_TRY 4u
#define APART 1e-5 /* slots between steps that are put in order */

/* Fitted like the chances of moves.c. Of a turn: */
#define TRIES 2u
#define THOROUGH_WEIGHT 4u /* from this on, moves have several steps and are followed up */
#define FOLLOW_UPS 5u
#define FOLLOW_UP_TRIES 2u
#define WEIGHT_MAX 1000u
/* Costs, in mistakes of weight 1: */
#define OPTIONAL_COST 1.0  /* of an optional step that takes place */
#define OPTIONAL_SHARE 0.2 /* and more for each of the weight that it is to mend */
#define HARM_MAX 7.0       /* a move that costs more is not finished */
#define HARM_OF_WEIGHT 2.0 /* the same */
#define MENDS_BONUS 0.1
#define TEMPERATURE 0.5 /* a move that costs so much is kept with a chance of 1/e */
/* Of beginning anew: */
#define REACH_SLOTS 6.0
#define REACH_SPANS 0.5
#define PATIENCE 30.0        /* turns for each slot of the reach */
#define PATIENCE_OF_SPAN 0.1 /* and more for each slot of the span */
#define ANEW_ALL 0.8         /* chance */
/* So near to its cause nothing is recalled: what seemed right there may be to blame. */
#define OWN_SPOTS 0.65
#define RECALLS_OF_PATIENCE 4u /* so often it is asked whether a place was right before */

/* Some spans of time, in which all mistakes count as one difficulty. */
struct trouble_spot {
  uint32_t turns; /* since it was last begun anew */
  uint32_t restarts;
  uint64_t tries;
  bool may_recall; /* once after each new beginning that reaches it */
};

struct local_search {
  struct mover mover;
  struct restarts restarts;
  struct trouble_spot *spots;
  uint32_t *heavy, heavy_count, heavy_capacity; /* touches whose weight is more than 1 */
  uint32_t sweep_end, next;                     /* touches */
  uint64_t tries;
  double stuck_time, stuck_reach; /* where it is to begin anew when it goes on; reach 0: nowhere */
  double put_off_reach; /* of a new beginning that local_follow() has prevented: the next one has it */
};

/* The attempts to mend one touch. */
struct turn {
  struct local_search *local;
  struct draft *draft;
  uint16_t weight;    /* of that touch */
  int64_t change_max; /* a move that does more harm is not worth finishing */
};

/* The best of some moves. */
struct best_move {
  struct step_moves move;
  double cost;
};

/* ---- Moves ---- */

/* Returns what it costs that optional steps take place: without that they would patch every mistake of order.
 * INFINITY: the move was not finished. */
static double make_move(const struct turn *turn, const struct step_moves *move, int64_t change_max) {
  int more = 0;
  turn->local->tries++;
  for (uint32_t i = 0; i < move->count; i++) {
    more += (move->times[i] != NEVER) - (draft_time(turn->draft, move->steps[i]) != NEVER);
    if (!draft_move(turn->draft, move->steps[i], move->times[i],
                    i + 1 < move->count ? INT64_MAX : change_max))
      return INFINITY;
  }
  return more * (OPTIONAL_COST + OPTIONAL_SHARE * turn->weight);
}

/* False when `*draws` are used up. */
static bool draw_move(const struct turn *turn, uint32_t touch, uint32_t *draws, struct step_moves *move) {
  while (*draws > 0) {
    --*draws;
    if (moves_draw(&turn->local->mover, touch, turn->weight >= THOROUGH_WEIGHT, move))
      return true;
  }
  return false;
}

/* One of the touches that the moves in the log have made worse, the heavier the likelier; NONE. */
static uint32_t draw_spoiled(const struct turn *turn) {
  const struct draft *draft = turn->draft;
  uint32_t chosen = NONE;
  uint64_t sum = 0;
  for (const struct touch_before *before = draft->log; before < draft->log + draft->log_count; before++) {
    const struct touch *touch = &draft->all.touches[before->touch];
    if (before->previous != NONE || touch->mistake <= before->mistake || touch->weight == 0)
      continue;
    sum += touch->weight;
    chosen = random_below(&turn->local->mover.random, sum) < touch->weight ? before->touch : chosen;
  }
  return chosen;
}

static bool is_among(uint32_t step, const uint32_t *steps, uint32_t count) {
  while (count > 0 && steps[count - 1] != step)
    count--;
  return count > 0;
}

/* A move has mended its touch and spoiled others: one of these is mended, then one that this has spoiled, and
 * so on (an ejection chain). True when all of them together are a gain. `cost` is what make_move() returned.
 */
static bool follow_up(const struct turn *turn, uint32_t step, double cost) {
  struct draft *draft = turn->draft;
  uint32_t moved[FOLLOW_UPS + 1] = {step};
  for (uint32_t depth = 1; depth <= FOLLOW_UPS; depth++) {
    const uint32_t touch = draw_spoiled(turn), mark = draft->log_count;
    if (touch == NONE)
      return false;
    const uint16_t before = draft->all.touches[touch].mistake;
    struct best_move best = {.cost = INFINITY};
    struct step_moves move;
    for (uint32_t i = 0, draws = DRAWS_OF_TRY * FOLLOW_UP_TRIES;
         i < FOLLOW_UP_TRIES && draw_move(turn, touch, &draws, &move); i++) {
      if (is_among(move.steps[0], moved, depth))
        continue;
      const double more = make_move(turn, &move, turn->change_max), all = cost + more + (double)draft->change;
      if (all < 0)
        return true;
      if (draft->all.touches[touch].mistake < before && all < best.cost)
        best = (struct best_move){move, all};
      draft_take_back(draft, mark);
    }
    if (best.cost == INFINITY)
      return false;
    cost += make_move(turn, &best.move, INT64_MAX);
    moved[depth] = best.move.steps[0];
  }
  return false;
}

/* ---- Weights ---- */

/* When one weight has become large, all are halved: what was learned long ago fades. */
static void weigh_more(struct local_search *local, uint32_t index) {
  struct touch *touches = local->mover.draft.all.touches;
  if (touches[index].weight++ == 1) {
    ARRAY_MAKE_ROOM(local->heavy, local->heavy_count, local->heavy_capacity);
    local->heavy[local->heavy_count++] = index;
  }
  if (touches[index].weight < WEIGHT_MAX)
    return;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < local->heavy_count; i++) {
    struct touch *touch = &touches[local->heavy[i]];
    touch->weight = (uint16_t)((touch->weight + 1) / 2);
    if (touch->weight > 1)
      local->heavy[kept++] = local->heavy[i];
  }
  local->heavy_count = kept;
}

/* Keeps the first move that is a gain. If there is none: the best, when it costs nothing, and seldom else. */
static void mend(struct local_search *local, uint32_t index) {
  struct draft *draft = &local->mover.draft;
  const struct touch *touch = &draft->all.touches[index];
  if (touch->reading != 0 && draft_read_anew(draft, touch->step, &local->mover.random))
    return;
  const uint16_t before = touch->mistake;
  const struct turn turn = {local, draft, touch->weight,
                            (int64_t)(HARM_MAX + HARM_OF_WEIGHT * touch->weight)};
  struct best_move best = {.cost = INFINITY};
  struct step_moves move;
  for (uint32_t i = 0, draws = DRAWS_OF_TRY * TRIES; i < TRIES && draw_move(&turn, index, &draws, &move);
       i++) {
    const double more = make_move(&turn, &move, turn.change_max), cost = more + (double)draft->change;
    const bool mends = touch->mistake < before && cost < INFINITY;
    if (cost < 0 || (mends && turn.weight >= THOROUGH_WEIGHT && follow_up(&turn, move.steps[0], more))) {
      draft_keep(draft);
      return;
    }
    if (cost - (mends ? MENDS_BONUS : 0) < best.cost)
      best = (struct best_move){move, cost - (mends ? MENDS_BONUS : 0)};
    draft_take_back(draft, 0);
  }
  if (best.cost <= 0 || random_unit(&local->mover.random) < exp(-best.cost / TEMPERATURE)) {
    make_move(&turn, &best.move, INT64_MAX);
    draft_keep(draft);
  }
  weigh_more(local, index);
}

/* ---- Beginning anew ---- */

/* In slots: 1, 2, 1, 4, 1, 2, 1, 8, … times a span or so. */
static double reach_of(const struct local_search *local, const struct trouble_spot *spot) {
  const uint32_t number = spot->restarts + 1;
  return (REACH_SLOTS + REACH_SPANS * local->mover.lookup.span) * (number & -number);
}

/* In turns. The more steps are pending at once, the longer it takes to mend each. */
static double patience_of(const struct local_search *local, const struct trouble_spot *spot) {
  return reach_of(local, spot) * (PATIENCE + PATIENCE_OF_SPAN * local->mover.lookup.span);
}

/* In slots. */
static double width_of_spot(const struct local_search *local) {
  return 2 * (local->mover.lookup.span + REACH_SLOTS);
}

static uint32_t spot_of(const struct local_search *local, double time) {
  return (uint32_t)(time / width_of_spot(local));
}

/* The steps around a time are where they were at first; now and then only those of unknown outcome. */
static void begin_anew(struct local_search *local, double time, double reach) {
  struct mover *mover = &local->mover;
  reach *= 0.25 + random_unit(&mover->random);
  const struct time_range range = {fmax(time - reach, 0), fmin(time + reach / 2, mover->lookup.slot_count)};
  restart_from_guess(&local->restarts, range, random_unit(&mover->random) < ANEW_ALL);
  for (uint32_t i = spot_of(local, range.earliest); i <= spot_of(local, range.latest); i++) {
    local->spots[i].turns = 0;
    local->spots[i].may_recall = fabs(i + 0.5 - time / width_of_spot(local)) > OWN_SPOTS;
  }
  for (uint32_t i = 0; i < local->heavy_count; i++) {
    struct touch *touch = &mover->draft.all.touches[local->heavy[i]];
    touch->weight = fabs(touch->time - time) < 2 * reach && touch->weight > 2 ? 2 : touch->weight;
  }
}

/* True when the mistakes that a new beginning has left at this time gave way to what was right before it. */
static bool recall(struct local_search *local, struct trouble_spot *spot, double time) {
  if (!spot->may_recall)
    return false;
  const uint32_t patience = (uint32_t)patience_of(local, &(struct trouble_spot){0});
  if (spot->turns % (patience / RECALLS_OF_PATIENCE) != 0 || !restart_from_settled(&local->restarts, time))
    return false;
  spot->may_recall = false;
  spot->turns = 0;
  return true;
}

/* ---- An order from outside ---- */

/* A commit-block stays: whoever made the order does not know of blocks. */
static void drop_others(struct local_search *local, const uint32_t *order, uint32_t count) {
  struct mover *mover = &local->mover;
  const double from = draft_time(&mover->draft, order[0]), to = draft_time(&mover->draft, order[count - 1]);
  for (uint32_t i = 0; i < local->restarts.unknown_count; i++) {
    const uint32_t step = local->restarts.steps[i];
    const double time = draft_time(&mover->draft, step);
    if (time > from && time < to && mover->lookup.windows[step].optional &&
        !mover->problem->steps[step].dynamic && !is_among(step, order, count))
      draft_put(&mover->draft, step, NEVER);
  }
}

void local_follow(struct local_search *local, const uint32_t *order, uint32_t count) {
  struct draft *draft = &local->mover.draft;
  const struct step_window *windows = local->mover.lookup.windows;
  double *latest = xmalloc((count + (size_t)1) * sizeof *latest), time = 0;
  latest[count] = INFINITY;
  for (uint32_t i = count; i-- > 0;)
    latest[i] = fmin(latest[i + 1], windows[order[i]].latest) - 2 * APART;
  for (uint32_t i = 0; i < count; i++) {
    const struct step_window *window = &windows[order[i]];
    const double present = draft_time(draft, order[i]);
    /* An optional one that stands far behind its place would push all others to the ends of their windows. */
    const double wanted = window->optional && present > latest[i] ? time : fmin(present, latest[i]);
    time = fmax(fmax(time, window->invoked) + APART, wanted);
    if (time > window->earliest && time < window->latest)
      draft_put(draft, order[i], time);
  }
  free(latest);
  if (count > 0)
    drop_others(local, order, count);
  local->put_off_reach = local->stuck_reach;
  local->stuck_reach = 0;
}

/* ---- Turns ---- */

/* The mistaken touches near the first, round and round. */
static uint32_t next_mistaken(struct local_search *local) {
  struct draft *draft = &local->mover.draft;
  uint32_t touch = draft_next_mistaken(draft, local->next, local->sweep_end);
  if (touch == NONE) {
    touch = draft->right = draft_next_mistaken(draft, draft->right, draft->all.count);
    local->sweep_end = draft->all.count - touch > SWEEP_TOUCHES ? touch + SWEEP_TOUCHES : draft->all.count;
  }
  local->next = touch + 1;
  return touch;
}

static bool is_suspect(const struct local_progress *progress, uint32_t path) {
  uint32_t i = 0;
  while (i < progress->suspect_count && progress->suspects[i].path != path)
    i++;
  return i < progress->suspect_count;
}

/* The heaviest touches around a mistaken one. */
static void name_suspects(const struct local_search *local, uint32_t mistaken,
                          struct local_progress *progress) {
  const struct problem *problem = local->mover.problem;
  const struct touch *touches = local->mover.draft.all.touches;
  const double near = width_of_spot(local);
  progress->suspect_count = 0;
  for (const struct touch *worst = &touches[mistaken]; progress->suspect_count < SUSPECTS_MAX; worst = NULL) {
    for (uint32_t i = 0; i < local->heavy_count; i++) {
      const struct touch *touch = &touches[local->heavy[i]];
      if (touch->time != NEVER && fabs(touch->time - touches[mistaken].time) < near &&
          touch->cell < problem->path_count && (worst == NULL || touch->weight > worst->weight) &&
          !is_suspect(progress, touch->cell))
        worst = touch;
    }
    if (worst == NULL)
      return;
    progress->suspects[progress->suspect_count++] =
        (struct suspect){worst->step, worst->cell < problem->path_count ? worst->cell : NONE,
                         problem->creator_step[touches[worst->previous].left.creator]};
  }
}

static uint64_t bytes_of(const struct local_search *local) {
  const uint64_t of_touch = sizeof(struct touch) + 3 * sizeof(uint32_t);
  const uint64_t of_step = sizeof(struct step_window) + 2 * sizeof(double) + 3 * sizeof(uint32_t);
  return local->mover.draft.all.count * of_touch + local->mover.problem->step_count * of_step;
}

enum local_end local_run(struct local_search *local, uint64_t tries, struct local_progress *progress) {
  const struct draft *draft = &local->mover.draft;
  enum local_end end = LOCAL_GOES_ON;
  *progress = (struct local_progress){.bytes = bytes_of(local)};
  for (const uint64_t last = local->tries + tries;
       draft->mistaken_count > 0 && local->tries < last && end == LOCAL_GOES_ON;) {
    if (local->stuck_reach > 0) { /* not sooner: who is told of the place sees the best that was found */
      begin_anew(local, local->stuck_time, local->stuck_reach);
      local->stuck_reach = 0;
      continue;
    }
    const uint32_t touch = next_mistaken(local);
    const double time = draft->all.touches[touch].time;
    struct trouble_spot *spot = &local->spots[spot_of(local, time)];
    const uint64_t before = local->tries++; /* a turn counts though no move may be left to try */
    if (++spot->turns > patience_of(local, spot)) {
      name_suspects(local, touch, progress);
      progress->stuck_tries = spot->tries;
      local->stuck_time = time;
      local->stuck_reach = fmax(reach_of(local, spot), local->put_off_reach);
      local->put_off_reach = 0;
      spot->turns = 0;
      spot->restarts++;
      end = (spot->restarts & (spot->restarts - 1)) == 0 ? LOCAL_STUCK : end;
    } else if (!recall(local, spot, time)) {
      mend(local, touch);
    }
    spot->tries += local->tries - before;
  }
  progress->tries = local->tries;
  return draft->mistaken_count == 0 ? LOCAL_MENDED : end;
}

/* ---- In and out ---- */

const struct all_touches *local_touches(const struct local_search *local) {
  return &local->mover.draft.all;
}

uint32_t local_confirm(const struct local_search *local, uint32_t *order, uint32_t *events, uint32_t *proved,
                       uint32_t *misfit) {
  const struct problem *problem = local->mover.problem;
  double *times = xmalloc((problem->step_count + (size_t)1) * sizeof *times);
  bool *placed = xcalloc(problem->step_count + (size_t)1, sizeof *placed);
  for (uint32_t step = 0; step < problem->step_count; step++)
    times[step] = draft_time(&local->mover.draft, step);
  uint32_t count, placed_count = 0, *steps = steps_by_time(times, problem->step_count, &count);
  struct tree tree;
  tree_init(&tree, problem);
  *proved = problem->event_count;
  *misfit = NONE;
  for (uint32_t i = 0; i < count && *misfit == NONE; i++) {
    const struct step *step = &problem->steps[steps[i]];
    const uint32_t event = local->mover.lookup.slot_events[(uint32_t)times[steps[i]]];
    assert(step->invoke < event && event <= step->deadline);
    struct guard guard;
    const enum fit fit = model_try(&tree, step, placed, &guard);
    if (fit == FIT_NO && step->role != ROLE_UNKNOWN) {
      *proved = event;
      *misfit = steps[i];
    } else if (fit == FIT_CHANGE || step->role != ROLE_UNKNOWN) {
      placed[steps[i]] = true;
      order[placed_count] = steps[i];
      events[placed_count++] = event;
      if (fit == FIT_CHANGE)
        model_apply(&tree, step, placed);
    }
  }
  tree_free(&tree);
  free(steps);
  free(placed);
  free(times);
  return placed_count;
}

struct local_search *local_new(const struct problem *problem, uint64_t bytes_max) {
  struct all_touches touches;
  if (!touches_make(&touches, problem, bytes_max))
    return NULL;
  struct local_search *local = xcalloc(1, sizeof *local);
  struct mover *mover = &local->mover;
  mover->problem = problem;
  random_seed(&mover->random, SEED);
  lookup_make(&mover->lookup, problem, &touches);
  restarts_make(&local->restarts, mover, &touches);
  draft_make(&mover->draft, &touches, local->restarts.guessed, problem->step_count);
  local->spots = xcalloc(spot_of(local, mover->lookup.slot_count) + (size_t)1, sizeof *local->spots);
  return local;
}

void local_free(struct local_search *local) {
  if (local == NULL)
    return;
  lookup_free(&local->mover.lookup);
  draft_free(&local->mover.draft);
  restarts_free(&local->restarts);
  free(local->spots);
  free(local->heavy);
  free(local);
}
