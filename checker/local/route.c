/* An inode is seen at one path and later at another, and no single move makes that better: the renames that
 * took it there may all be optional, or stand in the wrong order.
 *
 *   list /a shows it at /a/f ─ rename /a/f to /b/g (unknown) ─ rename /b/g to /b/h ─ stat /b/h wants it
 *   origin                     hop                             hop                   the mistaken touch
 *
 * The hops are searched backwards, breadth first, and then all get times in this order. */
#include <math.h>

#include "checker/local/moves.h"

#define HOPS_MAX 256u
#define SIGHTS_MAX 2000u /* what is seen more often lies still */
#define WRITERS_MAX 400u
/* Chances that make one route differ from the last: */
#define FROM_MAKER 0.15 /* it begins where the inode was made, though it was seen since */
#define LONGER 0.25     /* the search goes on when it has one */
#define SKIP_CERTAIN 0.15
#define SKIP_OPTIONAL 0.4

struct hop {
  uint32_t step;
  uint32_t cell;   /* from which it takes the inode */
  uint32_t next;   /* hop; NONE for the mistaken touch */
  uint32_t left;   /* hops behind it */
  uint32_t latest; /* time that it and those behind it allow */
};

/* A step of the route, and the times that are left to it. */
struct stop {
  uint32_t step;
  double earliest, latest;
  bool fixed;
};

/* The key in lookup->sights of what a touch misses; 0: none. */
static uint32_t key_missed(const struct mover *mover, const struct touch *touch) {
  const struct cell_content *found = &mover->draft.all.touches[touch->previous].left;
  if ((touch->fields & FIELD_CREATOR) && found->creator != touch->given.creator)
    return touch->given.creator;
  const bool value =
      (touch->fields & FIELD_VALUE) && found->value != touch->given.value && touch->given.value != 0;
  return value ? mover->problem->creator_count + touch->given.value : 0;
}

/* Who has last seen it rightly, or one who makes it; NULL. */
static const struct touch *find_origin(struct mover *mover, const struct touch *wanting, uint32_t key) {
  const struct groups *sights = &mover->lookup.sights;
  const struct step_window *windows = mover->lookup.windows;
  const struct touch *seer = NULL, *maker = NULL;
  for (uint32_t i = sights->first[key], makers = 0; i < sights->first[key + 1]; i++) {
    const struct touch *touch = &mover->draft.all.touches[sights->items[i]];
    if (!touch_writes(touch)) {
      if (touch->mistake == 0 && touch->time != NEVER && touch->time < wanting->time &&
          (!seer || touch->time > seer->time))
        seer = touch;
    } else if (windows[touch->step].earliest < windows[wanting->step].latest &&
               random_below(&mover->random, ++makers) == 0) {
      maker = touch;
    }
  }
  mover->draft.work += groups_count(sights, key);
  return seer == NULL || random_chance(&mover->random, FROM_MAKER) ? maker : seer;
}

/* Adds the renames that may bring something to the cell of one hop, behind a time. Returns the new count. */
static uint32_t add_hops(struct mover *mover, struct hop *hops, uint32_t count, uint32_t next, bool optional,
                         double earliest) {
  const struct touch *touches = mover->draft.all.touches;
  const struct hop *behind = &hops[next];
  struct writer_walk writers =
      writers_between(&mover->lookup, touches, behind->cell, optional, earliest, behind->latest);
  for (uint32_t i = 0, index; i < WRITERS_MAX && count < HOPS_MAX && (index = writers_next(&writers)) != NONE;
       i++) {
    const struct touch *writer = &touches[index];
    const uint32_t from = touches[writer->source].cell, latest = mover->lookup.windows[writer->step].latest;
    mover->draft.work++;
    if (writer->effect == TOUCH_MOVE && from != writer->cell && writer->step != behind->step &&
        !random_chance(&mover->random, optional ? SKIP_OPTIONAL : SKIP_CERTAIN))
      hops[count++] = (struct hop){writer->step, from, next, behind->left + 1,
                                   latest < behind->latest ? latest : behind->latest};
  }
  return count;
}

/* The steps from the origin to the touch. Returns how many; 0: there is no way. */
static uint32_t find_stops(struct mover *mover, const struct touch *origin, const struct touch *wanting,
                           struct stop stops[MOVE_STEPS_MAX]) {
  const struct step_window *windows = mover->lookup.windows;
  struct hop hops[HOPS_MAX];
  uint32_t count = 1, first = NONE;
  hops[0] = (struct hop){wanting->step, wanting->cell, NONE, 0, windows[wanting->step].latest};
  for (uint32_t i = 0; i < count; i++) {
    first = hops[i].cell == origin->cell ? i : first;
    if (first == i && !random_chance(&mover->random, LONGER))
      break;
    for (int optional = 0; optional <= 1 && hops[i].left + 2 < MOVE_STEPS_MAX; optional++)
      count = add_hops(mover, hops, count, i, optional, windows[origin->step].earliest);
  }
  if (first == NONE)
    return 0;
  uint32_t stop_count = 0;
  stops[stop_count++].step = origin->step;
  for (uint32_t i = first; i != NONE; i = hops[i].next)
    if (hops[i].step != stops[stop_count - 1].step)
      stops[stop_count++].step = hops[i].step;
  return stop_count;
}

static void narrow(struct stop *stops, uint32_t count) {
  for (uint32_t i = 1; i < count; i++) {
    stops[i].earliest = fmax(stops[i].earliest, stops[i - 1].earliest);
    stops[count - 1 - i].latest = fmin(stops[count - 1 - i].latest, stops[count - i].latest);
  }
}

/* Near where it was; one that did not take place near the next stop, or anywhere. */
static double draw_time(struct mover *mover, const struct stop *stop, double before) {
  const double unit = random_unit(&mover->random), width = stop->latest - stop->earliest;
  const double far =
      width * (before != NEVER || random_chance(&mover->random, 0.5) ? unit * unit * unit : unit);
  return before != NEVER && before <= stop->earliest ? stop->earliest + far : stop->latest - far;
}

bool moves_route(struct mover *mover, uint32_t touch, struct step_moves *move) {
  const struct touch *wanting = &mover->draft.all.touches[touch];
  const uint32_t key = key_missed(mover, wanting);
  const struct touch *origin = key != 0 && groups_count(&mover->lookup.sights, key) <= SIGHTS_MAX
                                   ? find_origin(mover, wanting, key)
                                   : NULL;
  struct stop stops[MOVE_STEPS_MAX];
  uint32_t order[MOVE_STEPS_MAX];
  const uint32_t count = origin ? find_stops(mover, origin, wanting, stops) : 0;
  for (uint32_t i = 0; i < count; i++) {
    const struct step_window *window = &mover->lookup.windows[stops[i].step];
    stops[i] = (struct stop){stops[i].step, window->earliest, window->latest, false};
    order[i] = i;
  }
  random_shuffle(&mover->random, order, count, sizeof *order);
  /* Those that can stay do, in a first round; the others move in a second. */
  for (uint32_t i = 0; i < 2 * count; i++) {
    narrow(stops, count);
    struct stop *stop = &stops[order[i % count]];
    double time = draft_time(&mover->draft, stop->step);
    const bool stays = time > stop->earliest && time < stop->latest;
    if (stop->fixed || (!stays && i < count))
      continue;
    if (!stays) {
      time = draw_time(mover, stop, time);
      move_add(move, stop->step, time);
    }
    if (time <= stop->earliest || time >= stop->latest)
      return false;
    *stop = (struct stop){stop->step, time, time, true};
  }
  if (count > 1 &&
      move->count == 0) { /* all is in order, so somebody is in the way: the origin may pass him */
    const struct step_window *window = &mover->lookup.windows[origin->step];
    const double latest = fmin(window->latest, stops[1].earliest);
    move_add(move, origin->step, latest - (latest - window->earliest) * random_unit(&mover->random));
    return move->times[0] < latest;
  }
  return move->count > 0;
}
