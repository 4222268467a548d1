/* moves.c: if a touch finds the wrong content, then the touch is misplaced, or the writer before it (the
 * *cause*) is, or another writer is missing between the two:
 *
 *   … ─ list ─ create ─ stat ─ list ─ list ─ list ─ delete ─ …
 *              cause           ╰── mistaken ───╯
 *
 * The cause may also be placed correctly and only pass on an earlier error, from another cell if it is a
 * rename. A directory's counters (version and size) have many causes: all changes since they were last
 * observed.
 *
 * The probabilities below were fitted to generated histories of all kinds (docs/internals/checker.md). */
#include "checker/fs/local/moves.h"

#include <math.h>

#define PASSED_MAX 200u /* maximum number of touches or writers that one scan visits */
#define OPTIONAL_DRAWS 6u
#define NEXT_TO 1e-6 /* distance in slots between two exchanged steps */

/* Probabilities of the kinds of move: */
#define ROUTE 0.2
#define EXCHANGE 0.08
#define ITSELF 0.35        /* move the mistaken touch */
#define CAUSE 0.4          /* if not ITSELF, move the cause away instead of bringing in a writer */
#define COUNTER_ITSELF 0.2 /* this and COUNTER_CAUSE replace ITSELF and CAUSE for wrong counters */
#define COUNTER_CAUSE 0.25
#define AS_COUNTED 0.85  /* add a change if one is missing, or remove one if there are too many */
#define ALL_OPTIONAL 0.5 /* exclude most optional changes at once */
#define OPTIONAL 0.25    /* bring in an optional writer instead of a mandatory one */
/* Probabilities for choosing the cause: */
#define PLACES 0.7         /* for a wrong inode, consider only writers that add or remove an inode */
#define UPSTREAM 0.12      /* go one writer further back */
#define PASSED_ON 0.55     /* go further back past a rename, after simpler moves have failed */
#define EARLIER_COUNTS 0.5 /* for counters, go back past another observer */
#define AIMED 0.8          /* consider only writers that leave the expected content */
/* Probabilities for choosing a step's new time: */
#define ASTRAY 0.15      /* move the mistaken touch at random, not to where it would fit */
#define BY_COUNT 0.8     /* move by as many touches as there are missing changes */
#define CAUSE_ASTRAY 0.4 /* move the cause at random */
/* if not CAUSE_ASTRAY, move the cause after the mistaken touches, not before the previous writer */
#define CAUSE_LATER 0.65
#define LEAVE_OUT 0.5     /* in a random move, exclude an optional step */
#define NEARBY 0.3        /* in a random move that keeps the step, move it only a few touches away */
#define FURTHER 0.3       /* go one touch further */
#define LARGE 0.1         /* accept a mutation with many touches anyway, after simpler moves have failed */
#define SMALL_TOUCHES 4.0 /* mutations with more touches than this are moved less often */

/* The part of a cell's list in which the cause of a mistake is sought. */
struct cause_range {
  uint32_t touch;      /* the touch whose input must change */
  uint32_t begin, end; /* first and last of the adjacent mistaken touches */
  uint32_t cause;      /* previous writer, or last observer for counters; may be the cell's sentinel */
  bool aimed;          /* consider only writers that leave the content that `touch` expects */
};

static bool chance(struct mover *mover, double probability) {
  return random_unit(&mover->random) < probability;
}

static const struct touch *touch_at(const struct mover *mover, uint32_t index) {
  return &mover->draft.all.touches[index];
}

static const struct cell_content *found_by(const struct mover *mover, const struct touch *touch) {
  return &touch_at(mover, touch->previous)->left;
}

static const struct step_window *window_of(const struct mover *mover, uint32_t touch) {
  return &mover->lookup.windows[touch_at(mover, touch)->step];
}

static bool is_end(const struct mover *mover, uint32_t touch) {
  return draft_is_end(&mover->draft, touch);
}

static uint32_t beside(const struct mover *mover, uint32_t touch, bool later) {
  return later ? touch_at(mover, touch)->next : touch_at(mover, touch)->previous;
}

/* Reservoir sampling: returns true if the next candidate should replace the current choice, so that all are
 * equally likely. */
static bool takes_over(struct mover *mover, uint32_t *seen) {
  return random_below(&mover->random, ++*seen) == 0;
}

/* ---- New times ---- */

/* Moves a touch's step to a random time between `from` and `to`. Returns false if its window does not overlap
 * that range. */
static bool put_between(struct mover *mover, uint32_t touch, double from, double to,
                        struct step_moves *move) {
  const struct step_window *window = window_of(mover, touch);
  from = from > window->earliest ? from : window->earliest;
  to = to < window->latest ? to : window->latest;
  const double time = from + (to - from) * random_unit(&mover->random);
  move_add(move, touch_at(mover, touch)->step, time);
  return time > from && time < to;
}

/* Moves a touch directly after (`later`) or before another touch. */
static bool put_beside(struct mover *mover, uint32_t touch, uint32_t other, bool later,
                       struct step_moves *move) {
  const double near = touch_at(mover, other)->time, far = touch_at(mover, beside(mover, other, later))->time;
  return put_between(mover, touch, later ? near : far, later ? far : near, move);
}

/* Works like put_beside(), but may go a few touches further. */
static bool put_beyond(struct mover *mover, uint32_t touch, uint32_t other, bool later,
                       struct step_moves *move) {
  if (is_end(mover, other))
    return false;
  while (!is_end(mover, beside(mover, other, later)) && chance(mover, FURTHER))
    other = beside(mover, other, later);
  return put_beside(mover, touch, other, later, move);
}

static bool is_in_window(const struct mover *mover, uint32_t touch, uint32_t other) {
  const double time = touch_at(mover, other)->time;
  return time > window_of(mover, touch)->earliest && time < window_of(mover, touch)->latest;
}

/* Moves a touch past `count` touches of its cell and possibly a few more, as far as its window allows. */
static bool shift(struct mover *mover, uint32_t touch, bool later, uint32_t count, struct step_moves *move) {
  uint32_t at = touch;
  for (uint32_t i = 0;
       (i < count || chance(mover, FURTHER)) && is_in_window(mover, touch, beside(mover, at, later)); i++)
    at = beside(mover, at, later);
  return at != touch && put_beside(mover, touch, at, later, move);
}

/* Moves a touch to a random time, or excludes its step if it is optional. */
static bool displace(struct mover *mover, uint32_t touch, struct step_moves *move) {
  const uint32_t step = touch_at(mover, touch)->step;
  if (window_of(mover, touch)->optional && chance(mover, LEAVE_OUT)) {
    move_add(move, step, NEVER);
    return true;
  }
  if (mover->problem->steps[step].role == ROLE_UNKNOWN || chance(mover, NEARBY)) {
    const uint32_t distance = 1 + (uint32_t)random_below(&mover->random, 3);
    return shift(mover, touch, chance(mover, 0.5), distance, move);
  }
  return put_between(mover, touch, NEVER, INFINITY, move);
}

/* -- Moving the mistaken touch --------------------------------------------------------------------------- */

/* Returns true if the touch found a different inode than it expects, or none. */
static bool is_misplaced(const struct mover *mover, const struct touch *touch) {
  const struct cell_content *found = found_by(mover, touch);
  return !(found->standing & touch->wants) ||
         ((touch->fields & FIELD_CREATOR) && found->creator != touch->given.creator);
}

/* Returns true if the touch found the right directory with the wrong version or size. */
static bool is_miscounted(const struct mover *mover, const struct touch *touch) {
  const struct cell_content *found = found_by(mover, touch);
  return found->standing == STANDS_DIRECTORY && !is_misplaced(mover, touch) &&
         (touch->differs || ((touch->fields & FIELD_VERSION) && found->version != touch->given.version) ||
          ((touch->fields & FIELD_SIZE) && found->size != touch->given.size));
}

/* Returns the expected version minus the version found, or 0 if the touch expects no particular version. */
static int32_t changes_missing(const struct mover *mover, const struct touch *touch) {
  const bool has_version = (touch->fields & FIELD_VERSION) && !touch->differs;
  return has_version ? (int32_t)(touch->given.version - found_by(mover, touch)->version) : 0;
}

/* Moves a touch to one of the nearest positions in the given direction at which its mistake is smaller. */
static bool seek_better(struct mover *mover, uint32_t index, bool later, struct step_moves *move) {
  const struct touch *touch = touch_at(mover, index);
  uint32_t best = NONE, at = beside(mover, index, later);
  for (uint32_t i = 0; i < PASSED_MAX && is_in_window(mover, index, at); i++, at = beside(mover, at, later)) {
    const struct touch *passed = touch_at(mover, at);
    mover->draft.work++;
    if (touch_mistake(touch, later ? &passed->left : found_by(mover, passed)) >= touch->mistake)
      continue;
    best = at;
    if (!chance(mover, FURTHER))
      break;
  }
  return best != NONE && put_beside(mover, index, best, later, move);
}

static bool move_itself(struct mover *mover, uint32_t index, struct step_moves *move) {
  const struct touch *touch = touch_at(mover, index);
  if (chance(mover, ASTRAY))
    return displace(mover, index, move);
  const int32_t missing = is_miscounted(mover, touch) ? changes_missing(mover, touch) : 0;
  /* randomize the distance: not every touch passed is a change */
  if (missing != 0 && chance(mover, BY_COUNT))
    return shift(mover, index, missing > 0,
                 1 + (uint32_t)(fabs((double)missing) * (0.5 + random_unit(&mover->random))), move);
  const bool later = chance(mover, 0.5);
  return seek_better(mover, index, later, move) ||
         (move->count == 0 && seek_better(mover, index, !later, move));
}

/* -- Finding the cause ----------------------------------------------------------------------------------- */

/* Returns the previous writer in the cell's list. With `places`, only writers that add or remove an inode
 * count. */
static uint32_t writer_before(struct mover *mover, uint32_t index, bool places) {
  for (uint32_t i = 0; i < PASSED_MAX; i++, mover->draft.work++) {
    index = touch_at(mover, index)->previous;
    const enum touch_effect effect = touch_at(mover, index)->effect;
    if (is_end(mover, index) || effect == TOUCH_PUT || effect == TOUCH_MOVE ||
        (effect > TOUCH_MOVE && !places))
      break;
  }
  return index;
}

/* Returns the last mistaken touch of a run in the given direction. The run ends at a writer, or at random at
 * a correct touch. */
static uint32_t end_of_run(struct mover *mover, uint32_t index, bool later) {
  uint32_t at = beside(mover, index, later);
  for (uint32_t i = 0; i < PASSED_MAX && !is_end(mover, at) && touch_at(mover, at)->effect <= TOUCH_COUNT;
       i++) {
    if (touch_at(mover, at)->mistake > 0)
      index = at;
    else if (chance(mover, 0.5))
      break;
    at = beside(mover, at, later);
    mover->draft.work++;
  }
  return index;
}

/* Decides at random whether to look further back than a cause. This is more likely for block cells, which
 * hold little information, and for renames, which only pass content on. */
static bool goes_upstream(struct mover *mover, uint32_t cause, bool thorough) {
  const enum touch_effect effect = touch_at(mover, cause)->effect;
  const bool passes_on = effect >= TOUCH_OWN || (effect == TOUCH_MOVE && thorough);
  return !is_end(mover, cause) && chance(mover, passes_on ? PASSED_ON : UPSTREAM);
}

static struct cause_range range_of_inode(struct mover *mover, uint32_t index, bool thorough) {
  const uint32_t source = touch_at(mover, index)->source;
  struct cause_range range = {.touch = source != index && chance(mover, 0.5) ? source : index};
  const bool places = is_misplaced(mover, touch_at(mover, index)) && chance(mover, PLACES);
  range.cause = writer_before(mover, range.touch, places);
  while (goes_upstream(mover, range.cause, thorough)) {
    range.touch = chance(mover, 0.7) ? touch_at(mover, range.cause)->source : range.cause;
    range.cause = writer_before(mover, range.touch, places);
  }
  range.aimed = range.touch == index && chance(mover, AIMED);
  range.begin = range.aimed ? end_of_run(mover, index, false) : range.touch;
  range.end = range.aimed && touch_at(mover, index)->effect <= TOUCH_COUNT ? end_of_run(mover, index, true)
                                                                           : range.touch;
  return range;
}

/* Returns the range back to the last observer of the directory's counters, or to a slightly earlier one. */
static struct cause_range range_of_counters(struct mover *mover, uint32_t index) {
  struct cause_range range = {.touch = index, .begin = index, .end = index, .cause = index};
  for (uint32_t i = 0; i < PASSED_MAX; i++, mover->draft.work++) {
    range.cause = touch_at(mover, range.cause)->previous;
    const struct touch *cause = touch_at(mover, range.cause);
    const bool counts = cause->effect == TOUCH_COUNT || cause->effect == TOUCH_LOOK;
    if (is_end(mover, range.cause) || (!counts && !chance(mover, EARLIER_COUNTS)))
      break;
  }
  return range;
}

/* -- Bringing in a writer -------------------------------------------------------------------------------- */

static bool may_help(const struct mover *mover, const struct cause_range *range, uint32_t index) {
  const struct touch *touch = touch_at(mover, range->touch), *writer = touch_at(mover, index);
  if (!range->aimed || writer->step == touch->step)
    return writer->step != touch->step;
  if (writer->effect == TOUCH_COUNT)
    return false;
  if (writer->effect == TOUCH_MOVE)
    return touch->wants != STANDS_NOTHING;
  const struct cell_content *left = writer->effect == TOUCH_PUT ? &writer->given : found_by(mover, touch);
  return (left->standing & touch->wants) &&
         (!(touch->fields & FIELD_CREATOR) || left->creator == touch->given.creator);
}

/* Picks a random mandatory writer whose window overlaps the time range. Returns NONE if there is none. */
static uint32_t draw_certain(struct mover *mover, const struct cause_range *range, double from, double to) {
  struct writer_walk writers = writers_between(&mover->lookup, mover->draft.all.touches,
                                               touch_at(mover, range->touch)->cell, false, from, to);
  uint32_t chosen = NONE, seen = 0;
  for (uint32_t i = 0, writer; i < 2 * PASSED_MAX && (writer = writers_next(&writers)) != NONE; i++) {
    chosen = may_help(mover, range, writer) && takes_over(mover, &seen) ? writer : chosen;
    mover->draft.work++;
  }
  return chosen;
}

/* Picks a random optional writer invoked before `to`, or NONE. The probability of the n-th latest is roughly
 * proportional to 1/n, because most unknown-outcome operations take effect soon, but any may be late. */
static uint32_t draw_optional(struct mover *mover, const struct cause_range *range, double to) {
  const struct writer_walk writers = writers_between(&mover->lookup, mover->draft.all.touches,
                                                     touch_at(mover, range->touch)->cell, true, NEVER, to);
  const uint32_t count = writers.end - writers.first;
  for (uint32_t i = 0; i < OPTIONAL_DRAWS && i < count; i++) {
    const uint32_t back = (uint32_t)pow(count + 1, random_unit(&mover->random));
    const uint32_t writer = mover->lookup.writers.items[writers.end - (back < count ? back : count)];
    if (may_help(mover, range, writer))
      return writer;
  }
  return NONE;
}

static bool bring_writer(struct mover *mover, const struct cause_range *range, struct step_moves *move) {
  uint32_t first = touch_at(mover, range->begin)->previous;
  while (first != range->cause && !is_end(mover, first) && chance(mover, FURTHER))
    first = touch_at(mover, first)->previous;
  const bool near = range->aimed || chance(mover, 0.5);
  const double from = touch_at(mover, near ? first : range->cause)->time,
               to = touch_at(mover, range->begin)->time;
  const uint32_t writer =
      chance(mover, OPTIONAL) ? draw_optional(mover, range, to) : draw_certain(mover, range, from, to);
  return writer != NONE && put_between(mover, writer, from, to, move);
}

/* Swaps a touch and a writer of its cell at a time within both windows. Moving only one of them may not be
 * enough to pass the other. */
static bool exchange(struct mover *mover, uint32_t index, struct step_moves *move) {
  if (is_end(mover, index) || window_of(mover, index)->optional)
    return false;
  const struct step_window *mine = window_of(mover, index);
  const uint32_t other =
      draw_certain(mover, &(struct cause_range){.touch = index}, mine->earliest, mine->latest);
  if (other == NONE ||
      !put_between(mover, index, window_of(mover, other)->earliest, window_of(mover, other)->latest, move))
    return false;
  const double time = move->times[0],
               step = touch_at(mover, other)->time < touch_at(mover, index)->time ? NEXT_TO : -NEXT_TO;
  return put_between(mover, other, fmin(time, time + step), fmax(time, time + step), move);
}

/* -- Removing a writer ----------------------------------------------------------------------------------- */

static bool remove_cause(struct mover *mover, const struct cause_range *range, struct step_moves *move) {
  if (is_end(mover, range->cause))
    return false;
  if (chance(mover, CAUSE_ASTRAY))
    return displace(mover, range->cause, move);
  if (chance(mover, CAUSE_LATER))
    return put_beyond(mover, range->cause, range->end, true, move);
  return put_beyond(mover, range->cause, writer_before(mover, range->cause, false), false, move);
}

/* Moves one of the counted changes out of the range, or excludes most optional changes at once. The latter is
 * needed because a superfluous create and delete can be removed only together. */
static bool remove_change(struct mover *mover, const struct cause_range *range, struct step_moves *move) {
  const bool optional = chance(mover, ALL_OPTIONAL);
  uint32_t chosen = NONE, seen = 0;
  for (uint32_t at = touch_at(mover, range->touch)->previous; at != range->cause;
       at = touch_at(mover, at)->previous) {
    if (optional && window_of(mover, at)->optional && move->count < MOVE_STEPS_MAX && chance(mover, 0.85))
      move_add(move, touch_at(mover, at)->step, NEVER);
    chosen = touch_writes(touch_at(mover, at)) && takes_over(mover, &seen) ? at : chosen;
  }
  if (move->count > 0 || chosen == NONE)
    return move->count > 0;
  if (window_of(mover, chosen)->optional && chance(mover, 0.5))
    return displace(mover, chosen, move);
  const bool later = chance(mover, 0.5);
  return put_beyond(mover, chosen, later ? range->touch : range->cause, later, move);
}

/* -- Choosing a move ------------------------------------------------------------------------------------- */

static bool draw_for_counters(struct mover *mover, uint32_t index, bool thorough, struct step_moves *move) {
  if (chance(mover, COUNTER_ITSELF))
    return move_itself(mover, index, move);
  struct cause_range range = range_of_counters(mover, index);
  while (touch_at(mover, range.cause)->effect == TOUCH_MOVE && goes_upstream(mover, range.cause, thorough))
    range = range_of_counters(mover, touch_at(mover, range.cause)->source);
  if (thorough && chance(mover, EXCHANGE))
    return exchange(mover, chance(mover, 0.5) ? index : range.cause, move);
  if (chance(mover, COUNTER_CAUSE))
    return remove_cause(mover, &range, move);
  const int32_t missing = changes_missing(mover, touch_at(mover, index));
  double probability = 0.5;
  if (missing != 0)
    probability = missing > 0 ? AS_COUNTED : 1 - AS_COUNTED;
  const bool comes = chance(mover, probability);
  return comes ? bring_writer(mover, &range, move) : remove_change(mover, &range, move);
}

static bool draw_for_inode(struct mover *mover, uint32_t index, bool thorough, struct step_moves *move) {
  if (chance(mover, ITSELF))
    return move_itself(mover, index, move);
  const struct cause_range range = range_of_inode(mover, index, thorough);
  if (thorough && chance(mover, EXCHANGE))
    return exchange(mover, chance(mover, 0.5) ? range.touch : range.cause, move);
  return chance(mover, CAUSE) ? remove_cause(mover, &range, move) : bring_writer(mover, &range, move);
}

bool moves_draw(struct mover *mover, uint32_t touch, bool thorough, struct step_moves *move) {
  move->count = 0;
  if (thorough && chance(mover, ROUTE) && moves_route(mover, touch, move))
    return true;
  move->count = 0;
  const bool counters = is_miscounted(mover, touch_at(mover, touch));
  if (!(counters ? draw_for_counters : draw_for_inode)(mover, touch, thorough, move))
    return false;
  /* Moving the removal of a whole directory is expensive and rarely helps a single file, so large mutations
   * are often rejected. */
  const uint32_t *first = &mover->draft.all.first[move->steps[0]];
  return mover->problem->steps[move->steps[0]].role == ROLE_OBSERVATION ||
         chance(mover, SMALL_TOUCHES / (first[1] - first[0])) || (thorough && chance(mover, LARGE));
}
