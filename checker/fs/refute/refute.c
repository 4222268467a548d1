#include "checker/fs/refute/refute.h"

#include <stdlib.h>
#include <string.h>

#include "checker/common/groups.h"

/* With more worlds than this, the subject has too many concurrent operations and the refuter gives up. */
#define WORLDS_MAX 512
/* Replaces WORLDS_MAX if the subject is limited to a window of the history. */
#define WINDOW_WORLDS_MAX 4096
/* The deadline is checked only above this many worlds, where the cost is negligible. */
#define MANY_WORLDS 32
/* An occupant refutation that needs more results than this is too long to be useful. */
#define LATEST_MAX 256
#define FEW 2 /* a refutation with at most this many results is not reduced further */

/* How a step takes part in a refutation. */
enum step_part {
  PART_NONE,
  PART_POSSIBLE, /* it may take effect, and its result is ignored */
  PART_DEFINITE, /* its result must be explained */
};

/* One possible execution so far. The masks have a bit for each running step that needs one. */
struct refute_world {
  mask explained; /* steps whose result has matched at some point */
  /* Steps that took effect and changed the view. A step that is only explained may still take effect later
   * instead. */
  mask changed;
  struct projection_view view;
  uint32_t alike; /* previous world in the same bucket, or NONE */
  bool covered;   /* subsumed by a later world, so it is not extended */
};

/* The worlds that share a view. Only these can subsume each other. */
struct world_bucket {
  uint64_t hash;
  uint32_t last; /* one plus the index of the last world */
};

/* A step between its invocation and its completion. */
struct running {
  uint32_t step;
  bool definite;
  bool stirs; /* the step has changed some world */
  /* The step's bit in the masks of the worlds. It is 0 until the step changes a world or, if its result must
   * be explained, does not match in some world. */
  mask bit;
};

struct refuter {
  struct region memory;
  const struct problem *problem;
  int64_t deadline_ns;
  /* Invocations (2 * step) and completions (2 * step + 1) in history order. */
  uint32_t *events;
  uint32_t event_count;
  struct groups observers; /* for each dense creator, the steps whose results show it */
  /* The part of the history that concerns the current subject. */
  const struct subject *subject;
  bool *mentions; /* for each step, whether its result shows the subject's creator */
  uint32_t *order;
  uint32_t order_count;
  uint32_t last_mention; /* index in `order` of the last event of a step marked in `mentions` */
  uint32_t *members;     /* the subject's steps, ascending */
  uint32_t member_count;
  uint8_t *parts, *tried; /* enum step_part of each step; valid only for `members` */
  uint32_t *list;
  /* State of one walk through the subject's events. */
  struct refute_world *worlds;
  uint32_t capacity;
  struct hash_table buckets; /* elements are struct world_bucket */
  uint32_t count, ended;     /* `ended` is the number of worlds before the latest completion */
  struct running *running;
  uint32_t running_count, stirring;
  mask bits;     /* mask bits in use */
  bool *matters; /* for each step, whether it changed or contradicted a view */
  bool overflow;
};

/* ---- Worlds ---- */

static bool views_equal(const struct projection_view *x, const struct projection_view *y) {
  return x->place == y->place && x->value == y->value && x->tenants == y->tenants &&
         x->completed == y->completed && x->creator == y->creator;
}

/* Returns true if x subsumes y: every continuation of y is also possible from x. */
static bool covers(const struct refuter *refuter, const struct refute_world *x,
                   const struct refute_world *y) {
  const bool exact = refuter->subject->occupant ? x->view.exact : refuter->subject->versions;
  return views_equal(&x->view, &y->view) &&
         (exact ? x->view.version == y->view.version && x->view.exact == y->view.exact
                : x->view.version <= y->view.version) &&
         (y->explained & ~x->explained) == 0 && (x->changed & ~y->changed) == 0;
}

/* Works like covers(), but also allows y to have a narrower set of occupant kinds than x. */
static bool includes(const struct refuter *refuter, const struct refute_world *x,
                     const struct refute_world *y) {
  const struct projection_view *wide = &x->view;
  struct refute_world widened = *y;
  if (refuter->subject->occupant && (y->view.tenants & ~wide->tenants) == 0)
    widened.view.tenants = wide->tenants;
  return covers(refuter, x, &widened);
}

static uint64_t hash_of(const struct projection_view *view) {
  const uint64_t where = hash_word((uint64_t)view->place << 32 | view->creator);
  return hash_word(where ^ ((uint64_t)view->value << 32 | (uint64_t)view->tenants << 8 | view->completed));
}

static void add_world(struct refuter *refuter, struct refute_world world) {
  struct world_bucket *bucket = hash_table_add(&refuter->buckets, sizeof *bucket, hash_of(&world.view));
  uint32_t first = bucket->last - 1;
  for (uint32_t *link = &first; *link != NONE;) {
    struct refute_world *other = &refuter->worlds[*link];
    if (covers(refuter, other, &world)) {
      bucket->last = first + 1;
      return;
    }
    other->covered = covers(refuter, &world, other);
    if (other->covered)
      *link = other->alike;
    else
      link = &other->alike;
  }
  refuter->overflow |= refuter->count == (refuter->subject->until != 0 ? WINDOW_WORLDS_MAX : WORLDS_MAX);
  if (!refuter->overflow) {
    ARRAY_MAKE_ROOM(refuter->worlds, refuter->count, refuter->capacity);
    world.alike = first;
    refuter->worlds[refuter->count++] = world;
    bucket->last = refuter->count;
  }
}

static void forget_worlds(struct refuter *refuter) {
  refuter->count = 0;
  hash_table_clear(&refuter->buckets, sizeof(struct world_bucket));
}

/* Assigns a mask bit to a step. If its result must be explained (`definite`), marks it as explained in the
 * first `explained` worlds. */
static void take_bit(struct refuter *refuter, struct running *running, uint32_t explained) {
  if (running->bit != 0)
    return;
  running->bit = ~refuter->bits & (refuter->bits + 1);
  refuter->bits |= running->bit;
  refuter->overflow |= running->bit == 0;
  for (uint32_t i = 0; i < explained && running->definite; i++)
    refuter->worlds[i].explained |= running->bit;
}

/* Applies a running step to world `at` if it fits. If the step has no bit yet, its result has matched in the
 * first `explained` worlds. */
static void apply_step(struct refuter *refuter, uint32_t at, struct running *running, uint32_t explained) {
  if ((refuter->worlds[at].changed & running->bit) || refuter->worlds[at].covered)
    return;
  struct projection_view view = refuter->worlds[at].view;
  const enum transition transition =
      subject_passes(refuter->problem, refuter->subject, running->step, running->definite, &view);
  if (transition == TRANSITION_SAME) {
    refuter->worlds[at].explained |= running->bit;
    return;
  }
  refuter->matters[running->step] = true;
  struct refute_world next = refuter->worlds[at];
  next.view = view;
  if (!running->definite && (transition == TRANSITION_NO || includes(refuter, &refuter->worlds[at], &next)))
    /* Add no world for an optional step that does not fit or adds no possibility, as when it only raises a
     * lower bound. It then needs no mask bit, so thousands of such steps can be running. */
    return;
  if (transition == TRANSITION_CHANGED || (running->definite && explained <= at))
    take_bit(refuter, running, explained);
  if (transition == TRANSITION_CHANGED) {
    refuter->stirring += !running->stirs;
    running->stirs = true;
    next.explained = refuter->worlds[at].explained | running->bit;
    next.changed |= running->bit;
    add_world(refuter, next);
  }
}

/* Retries the state-changing steps in a world, because they may also come after the steps that were explained
 * in it since. */
static void stir_again(struct refuter *refuter, uint32_t at) {
  for (uint32_t i = 0; i < refuter->running_count; i++)
    if (refuter->running[i].stirs)
      apply_step(refuter, at, &refuter->running[i], refuter->count);
}

static void develop_new(struct refuter *refuter, uint32_t at) {
  const mask explained = refuter->worlds[at].explained;
  for (uint32_t i = 0; i < refuter->running_count; i++)
    apply_step(refuter, at, &refuter->running[i], refuter->count);
  if (refuter->worlds[at].explained != explained)
    stir_again(refuter, at);
}

/* ---- Events ---- */

static void begin(struct refuter *refuter, uint32_t step, bool definite) {
  struct running *running = &refuter->running[refuter->running_count++];
  *running = (struct running){.step = step, .definite = definite};
  const uint32_t before = refuter->count;
  for (uint32_t i = 0; i < before; i++)
    apply_step(refuter, i, running, i);
  for (uint32_t i = 0; i < before && refuter->stirring > 0 && running->bit != 0; i++)
    if (refuter->worlds[i].explained & running->bit)
      stir_again(refuter, i);
  for (uint32_t i = before; i < refuter->count && !refuter->overflow; i++)
    develop_new(refuter, i);
}

/* Handles the completion of a step. If it is PART_DEFINITE, discards the worlds in which its result never
 * matched. */
static void end(struct refuter *refuter, uint32_t step) {
  uint32_t at = 0;
  while (refuter->running[at].step != step)
    at++;
  const struct running running = refuter->running[at];
  refuter->stirring -= running.stirs;
  refuter->running[at] = refuter->running[--refuter->running_count];
  if (running.bit == 0)
    return;
  refuter->bits &= ~running.bit;
  refuter->ended = refuter->count;
  forget_worlds(refuter);
  for (uint32_t i = 0; i < refuter->ended; i++) {
    struct refute_world world = refuter->worlds[i];
    if (!world.covered && (!running.definite || (world.explained & running.bit))) {
      world.explained &= ~running.bit;
      world.changed &= ~running.bit;
      add_world(refuter, world);
    }
  }
}

/* ---- Walks ---- */

/* Returns true if the inode is deleted in every world and no later result shows it. */
static bool is_settled(const struct refuter *refuter, uint32_t position) {
  return position > refuter->last_mention && refuter->count == 1 &&
         refuter->worlds[0].view.place == PLACE_GONE;
}

/* Processes the subject's events with the given parts. Returns the step at whose completion no world is left,
 * and truncates the events there for later walks. Returns NONE if some world survives or, if `hurried` is
 * set, when time runs out. */
static uint32_t walk_on(struct refuter *refuter, const uint8_t *parts, bool hurried) {
  refuter->running_count = refuter->stirring = 0;
  refuter->bits = 0;
  refuter->overflow = false;
  forget_worlds(refuter);
  add_world(refuter, (struct refute_world){.view = subject_begins(refuter->subject)});
  for (uint32_t i = 0; i < refuter->order_count && !refuter->overflow && !is_settled(refuter, i); i++) {
    const uint32_t step = refuter->order[i] / 2;
    if (parts[step] == PART_NONE)
      continue;
    if (hurried && refuter->count > MANY_WORLDS && refuter_is_over(refuter))
      return NONE;
    if (refuter->order[i] % 2 == 0) {
      begin(refuter, step, parts[step] == PART_DEFINITE);
      continue;
    }
    end(refuter, step);
    if (refuter->count == 0) {
      refuter->order_count = i + 1;
      return step;
    }
  }
  return NONE;
}

static uint32_t walk(struct refuter *refuter, const uint8_t *parts) {
  return walk_on(refuter, parts, false);
}

/* -- Minimising a refutation ----------------------------------------------------------------------------- */

static uint8_t loosened(const struct refuter *refuter, uint32_t step) {
  return refuter->problem->steps[step].role == ROLE_OBSERVATION ? PART_NONE : PART_POSSIBLE;
}

static void copy_parts(const struct refuter *refuter, uint8_t *to, const uint8_t *from) {
  for (uint32_t i = 0; i < refuter->member_count; i++)
    to[refuter->members[i]] = from[refuter->members[i]];
}

/* Adopts the parts in `tried` and returns true if they are also refuted. Otherwise resets `tried`. */
static bool take_if_refuted(struct refuter *refuter) {
  const bool refuted = !refuter_is_over(refuter) && walk(refuter, refuter->tried) != NONE;
  copy_parts(refuter, refuted ? refuter->parts : refuter->tried, refuted ? refuter->tried : refuter->parts);
  return refuted;
}

static uint32_t list_parts(struct refuter *refuter, enum step_part part) {
  uint32_t count = 0;
  for (uint32_t i = 0; i < refuter->member_count; i++)
    if (refuter->parts[refuter->members[i]] == part)
      refuter->list[count++] = refuter->members[i];
  return count;
}

/* Tries to keep only the most recent results, ignoring those of all earlier steps. Returns false if an
 * occupant needs more than LATEST_MAX of them. */
static bool drop_old(struct refuter *refuter) {
  const uint32_t count = list_parts(refuter, PART_DEFINITE);
  const uint32_t most = refuter->subject->occupant ? LATEST_MAX : count;
  for (uint32_t window = 16; window < count && window <= most; window *= 4) {
    for (uint32_t i = 0; i < count - window; i++)
      refuter->tried[refuter->list[i]] = loosened(refuter, refuter->list[i]);
    if (take_if_refuted(refuter))
      return true;
  }
  return count <= most;
}

/* Drops the steps that completed before history event `begin` or were invoked after `end`. */
static void cut(struct refuter *refuter, uint32_t begin, uint32_t end) {
  const struct step *steps = refuter->problem->steps;
  uint32_t kept = 0;
  for (uint32_t i = 0; i < refuter->member_count; i++) {
    const uint32_t step = refuter->members[i];
    if (steps[step].invoked_at <= end &&
        (steps[step].role == ROLE_UNKNOWN || steps[step].completed_at >= begin))
      refuter->members[kept++] = step;
    else
      refuter->parts[step] = refuter->tried[step] = PART_NONE;
  }
  refuter->member_count = kept;
  kept = 0;
  for (uint32_t i = 0; i < refuter->order_count; i++)
    if (refuter->parts[refuter->order[i] / 2] != PART_NONE)
      refuter->order[kept++] = refuter->order[i];
  refuter->order_count = kept;
}

/* For an occupant, drops the steps that completed before the first PART_DEFINITE step was invoked. This is
 * safe because its initial state is unknown anyway. */
static void cut_past(struct refuter *refuter) {
  if (refuter->subject->occupant && list_parts(refuter, PART_DEFINITE) > 0)
    cut(refuter, refuter->problem->steps[refuter->list[0]].invoked_at, UINT32_MAX);
}

/* Tries to ignore the results of all steps that neither changed nor contradicted a view. */
static void drop_bystanders(struct refuter *refuter) {
  const uint32_t count = list_parts(refuter, PART_DEFINITE);
  for (uint32_t i = 0; i < count; i++)
    if (!refuter->matters[refuter->list[i]])
      refuter->tried[refuter->list[i]] = loosened(refuter, refuter->list[i]);
  take_if_refuted(refuter);
}

/* Tries to ignore the results of all reads if `observations` is set, otherwise those of all mutations. The
 * culprit's result is always kept. */
static void drop_kind(struct refuter *refuter, uint32_t culprit, bool observations) {
  const uint32_t count = list_parts(refuter, PART_DEFINITE);
  for (uint32_t i = 0; i < count; i++) {
    const uint32_t step = refuter->list[i];
    const bool observation = refuter->problem->steps[step].role == ROLE_OBSERVATION;
    if (step != culprit && observation == observations)
      refuter->tried[step] = loosened(refuter, step);
  }
  take_if_refuted(refuter);
}

static uint32_t list_definite(void *context) {
  return list_parts(context, PART_DEFINITE);
}

static bool loosen_some(void *context, uint32_t first, uint32_t end) {
  struct refuter *refuter = context;
  for (uint32_t i = first; i < end; i++)
    refuter->tried[refuter->list[i]] = loosened(refuter, refuter->list[i]);
  return take_if_refuted(refuter);
}

static bool reduce(struct refuter *refuter, uint32_t culprit, bool observations) {
  copy_parts(refuter, refuter->tried, refuter->parts);
  if (!drop_old(refuter))
    return false;
  cut_past(refuter);
  drop_bystanders(refuter);
  drop_kind(refuter, culprit, observations);
  ddmin(&(struct ddmin_ops){list_definite, loosen_some}, refuter);
  return true;
}

/* ---- Subjects ---- */

/* Returns how a step takes part for this subject. The result of a step invoked before the window is ignored,
 * because it may reflect operations that ended before the window. */
static uint8_t part_of(const struct refuter *refuter, const struct subject *subject, uint32_t index) {
  const struct step *step = &refuter->problem->steps[index];
  const bool is_outside = (subject->until != 0 && step->invoked_at > subject->until) ||
                          (step->role != ROLE_UNKNOWN && step->completed_at < subject->since);
  if (is_outside || !subject_concerns(refuter->problem, subject, index))
    return PART_NONE;
  const bool is_inside =
      step->invoked_at >= subject->since && (subject->until == 0 || step->completed_at <= subject->until);
  return is_inside && step->role != ROLE_UNKNOWN ? PART_DEFINITE : loosened(refuter, index);
}

/* Switches to a new subject and collects its steps and events. */
static void select_subject(struct refuter *refuter, const struct subject *subject) {
  const struct problem *problem = refuter->problem;
  memset(refuter->mentions, false, problem->step_count * sizeof *refuter->mentions);
  if (subject->maker != NONE)
    for (uint32_t i = refuter->observers.first[subject->creator];
         i < refuter->observers.first[subject->creator + 1]; i++)
      refuter->mentions[refuter->observers.items[i]] = true;
  refuter->member_count = 0;
  for (uint32_t i = 0; i < problem->step_count; i++) {
    refuter->matters[i] = false;
    refuter->parts[i] = part_of(refuter, subject, i);
    if (refuter->parts[i] != PART_NONE)
      refuter->members[refuter->member_count++] = i;
  }
  refuter->order_count = refuter->last_mention = 0;
  for (uint32_t i = 0; i < refuter->event_count; i++) {
    const uint32_t step = refuter->events[i] / 2;
    if (refuter->parts[step] != PART_NONE) {
      refuter->last_mention = refuter->mentions[step] ? refuter->order_count : refuter->last_mention;
      refuter->order[refuter->order_count++] = refuter->events[i];
    }
  }
  refuter->subject = subject;
}

/* Saves the views from just before the latest walk failed at `culprit`. */
static void keep_views(const struct refuter *refuter, uint32_t culprit, struct refutation *refutation) {
  refutation->culprit = culprit;
  refutation->view_count = refuter->ended < REFUTATION_VIEWS ? refuter->ended : REFUTATION_VIEWS;
  for (uint32_t i = 0; i < refutation->view_count; i++)
    refutation->views[i] = refuter->worlds[i].view;
}

/* Finds and minimises a refutation. Tries to drop the reads first if `observations` is set, otherwise the
 * mutations. */
static bool refute_one_way(struct refuter *refuter, const struct subject *subject, bool observations,
                           struct refutation *refutation) {
  *refutation = (struct refutation){.subject = *subject};
  refutation->subject.mentions = refuter->mentions;
  select_subject(refuter, &refutation->subject);
  const uint32_t first = walk_on(refuter, refuter->parts, true);
  if (first == NONE)
    return false;
  keep_views(refuter, first, refutation);
  cut(refuter, 0, refuter->problem->steps[first].completed_at);
  if (!reduce(refuter, first, observations))
    return false;
  refutation->count = list_parts(refuter, PART_DEFINITE);
  refutation->steps = xmalloc((refutation->count + (size_t)1) * sizeof *refutation->steps);
  memcpy(refutation->steps, refuter->list, refutation->count * sizeof *refutation->steps);
  keep_views(refuter, walk(refuter, refuter->parts), refutation);
  return true;
}

bool refute(struct refuter *refuter, const struct subject *subject, struct refutation *refutation) {
  /* Prefer mutations, which explain more than reads. But one read may replace many mutations that raised a
   * version, so also try the other way. */
  struct refutation other;
  if (!refute_one_way(refuter, subject, true, refutation))
    return false;
  if (refutation->count > FEW && refute_one_way(refuter, subject, false, &other)) {
    const bool fewer = other.count < refutation->count;
    refutation_free(fewer ? refutation : &other);
    *refutation = fewer ? other : *refutation;
  }
  return true;
}

/* -- Checking a given set of results --------------------------------------------------------------------- */

/* Returns true unless a walk with these parts ends in a contradiction. Unlike walk(), it does not truncate
 * the events. */
static bool is_explained(struct refuter *refuter, const uint8_t *parts) {
  const uint32_t order_count = refuter->order_count;
  const bool explained = walk(refuter, parts) == NONE;
  refuter->order_count = order_count;
  return explained;
}

static uint32_t list_helpers(void *context) {
  return list_parts(context, PART_POSSIBLE);
}

/* Drops a range of PART_POSSIBLE steps if the results of the PART_DEFINITE steps can be explained without
 * them. */
static bool drop_helpers(void *context, uint32_t first, uint32_t end) {
  struct refuter *refuter = context;
  if (refuter_is_over(refuter))
    return false;
  copy_parts(refuter, refuter->tried, refuter->parts);
  for (uint32_t i = first; i < end; i++)
    refuter->tried[refuter->list[i]] = PART_NONE;
  const bool explained = is_explained(refuter, refuter->tried);
  if (explained)
    copy_parts(refuter, refuter->parts, refuter->tried);
  return explained;
}

bool refute_given(struct refuter *refuter, const struct subject *subject, const bool *definite,
                  bool *helpers) {
  struct subject followed = *subject;
  followed.mentions = refuter->mentions;
  select_subject(refuter, &followed);
  for (uint32_t i = 0; i < refuter->member_count; i++) {
    const uint32_t step = refuter->members[i];
    if (refuter->parts[step] == PART_DEFINITE && !definite[step])
      refuter->parts[step] = loosened(refuter, step);
  }
  cut_past(refuter);
  if (!is_explained(refuter, refuter->parts))
    return true;
  ddmin(&(struct ddmin_ops){list_helpers, drop_helpers}, refuter);
  memset(helpers, false, refuter->problem->step_count * sizeof *helpers);
  for (uint32_t i = list_parts(refuter, PART_POSSIBLE); i-- > 0;)
    helpers[refuter->list[i]] = true;
  return false;
}

void refutation_free(struct refutation *refutation) {
  free(refutation->steps);
}

/* -- Creating and freeing a refuter ---------------------------------------------------------------------- */

/* Builds the event list. History events are numbered densely, so no sorting is needed. */
static void order_events(struct refuter *refuter) {
  const struct problem *problem = refuter->problem;
  const uint32_t events = problem->history->event_count;
  refuter->events = region_take(&refuter->memory, events * sizeof *refuter->events);
  memset(refuter->events, 0xff, events * sizeof *refuter->events);
  for (uint32_t i = 0; i < problem->step_count; i++) {
    const struct step *step = &problem->steps[i];
    refuter->events[step->invoked_at] = 2 * i;
    if (step->role != ROLE_UNKNOWN)
      refuter->events[step->completed_at] = 2 * i + 1;
  }
  for (uint32_t i = 0; i < events; i++)
    if (refuter->events[i] != NONE)
      refuter->events[refuter->event_count++] = refuter->events[i];
}

static void index_observers(struct refuter *refuter) {
  const struct problem *problem = refuter->problem;
  for (uint32_t i = 0; i < problem->step_count; i++) {
    for (uint32_t j = 0; j < problem->steps[i].action_count; j++) {
      const struct action *action = &problem->steps[i].actions[j];
      const struct expectation *expected = &action->expected;
      if (!action->expects || expected->code != ANSWER_OK)
        continue;
      if (expected->seen & SEEN_CREATOR)
        groups_add(&refuter->observers, expected->creator, i);
      for (uint32_t k = 0; k < expected->entry_count; k++)
        if (expected->entries[k].has_creator)
          groups_add(&refuter->observers, expected->entries[k].creator, i);
    }
  }
}

struct refuter *refuter_new(const struct problem *problem, int64_t deadline_ns) {
  const size_t steps = problem->step_count;
  struct refuter *refuter = xcalloc(1, sizeof *refuter);
  refuter->problem = problem;
  refuter->deadline_ns = deadline_ns;
  order_events(refuter);
  for (groups_begin(&refuter->observers, problem->creator_count); groups_next_pass(&refuter->observers);)
    index_observers(refuter);
  refuter->order = region_take(&refuter->memory, refuter->event_count * sizeof *refuter->order);
  refuter->mentions = region_take(&refuter->memory, steps * sizeof *refuter->mentions);
  refuter->matters = region_take(&refuter->memory, steps * sizeof *refuter->matters);
  refuter->members = region_take(&refuter->memory, steps * sizeof *refuter->members);
  refuter->parts = region_take(&refuter->memory, steps);
  refuter->tried = region_take(&refuter->memory, steps);
  refuter->list = region_take(&refuter->memory, steps * sizeof *refuter->list);
  refuter->running = region_take(&refuter->memory, steps * sizeof *refuter->running);
  return refuter;
}

void refuter_free(struct refuter *refuter) {
  region_free(&refuter->memory);
  groups_free(&refuter->observers);
  free(refuter->worlds);
  hash_table_free(&refuter->buckets, sizeof(struct world_bucket));
  free(refuter);
}

const struct problem *refuter_problem(const struct refuter *refuter) {
  return refuter->problem;
}

bool refuter_was_lost(const struct refuter *refuter) {
  return refuter->overflow;
}

bool refuter_is_over(const struct refuter *refuter) {
  return time_running_ns() > refuter->deadline_ns;
}
