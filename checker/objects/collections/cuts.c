#include "checker/objects/collections/cuts.h"

static struct window window_of(const struct cuts *cuts, uint32_t call) {
  return cuts->pairs->moments.windows[call];
}

static enum side side_of(const struct cuts *cuts, uint32_t call) {
  return cuts->pairs->role[call] == PAIR_LEFTOVER ? SIDE_PUTS : SIDE_TAKES;
}

static bool is_definite(const struct cuts *cuts, uint32_t call) {
  return cuts->pairs->role[call] != PAIR_IGNORED && window_of(cuts, call).last != NO_MOMENT;
}

static uint32_t run_end(const struct cuts *cuts, uint32_t call) {
  return window_of(cuts, cuts->links[call].tail).last;
}

/* ---- Indexing the calls ---- */

static void link_runs(struct cuts *cuts) {
  const struct pairs *pairs = cuts->pairs;
  const struct object_calls *part = pairs->part;
  for (uint32_t call = 0; call < part->count; call++) {
    const bool follows = call > part->given && is_definite(cuts, call) &&
                         pairs->role[call - 1] == PAIR_TAKE &&
                         part->calls[call - 1].operation == part->calls[call].operation;
    cuts->links[call].head = follows ? cuts->links[call - 1].head : call;
    cuts->links[cuts->links[call].head].tail = call;
  }
  for (uint32_t call = 0; call < part->count; call++)
    cuts->links[call].tail = cuts->links[cuts->links[call].head].tail;
}

static void link_heads(struct cuts *cuts) {
  const struct pairs *pairs = cuts->pairs;
  uint32_t latest[SIDES] = {NO_CALL, NO_CALL}, call = 0;
  for (uint32_t moment = 1; moment <= pairs->moments.end; moment++) {
    for (; call < pairs->part->count && window_of(cuts, call).first <= moment; call++) {
      struct call_links *links = &cuts->links[call];
      if (!is_definite(cuts, call) || links->head != call)
        continue;
      links->previous = links->outlasting = latest[side_of(cuts, call)];
      while (links->outlasting != NO_CALL && run_end(cuts, links->outlasting) < run_end(cuts, call))
        links->outlasting = cuts->links[links->outlasting].outlasting;
      latest[side_of(cuts, call)] = call;
    }
    for (enum side side = 0; side < SIDES; side++)
      cuts->latest[side][moment] = latest[side];
  }
}

static void link_horizons(struct cuts *cuts) {
  const struct moments *moments = &cuts->pairs->moments;
  cuts->first_horizons[SIDE_PUTS] = cuts->first_horizons[SIDE_TAKES] = moments->end;
  for (uint32_t moment = moments->end - 1; moment > 0; moment--) {
    const uint32_t call = moments->due[moment];
    if (!is_definite(cuts, call))
      continue;
    cuts->links[call].next_horizon = cuts->first_horizons[side_of(cuts, call)];
    cuts->first_horizons[side_of(cuts, call)] = moment;
  }
}

static void list_unknown(struct region *memory, struct cuts *cuts) {
  const struct pairs *pairs = cuts->pairs;
  bool *is_taken = region_take(memory, pairs->value_count);
  for (uint32_t call = 0; call < pairs->part->count; call++)
    if (pairs->role[call] == PAIR_TAKE)
      is_taken[pairs->value_of[call]] = true;
  for (uint32_t call = 0; call < pairs->part->count; call++) {
    assert(pairs->role[call] != PAIR_PUT && !(pairs->role[call] == PAIR_DRAIN && is_definite(cuts, call)));
    if (pairs->role[call] == PAIR_BLIND && cuts->blind_count < pairs->part->count)
      cuts->blinds[cuts->blind_count++] = call;
    while (pairs->role[call] == PAIR_DRAIN && cuts->blind_count < pairs->part->count)
      cuts->blinds[cuts->blind_count++] = call;
    if (pairs->role[call] == PAIR_LEFTOVER && !is_definite(cuts, call) && is_taken[pairs->value_of[call]])
      cuts->spares[cuts->spare_count++] = call;
  }
  for (groups_begin(&cuts->spares_by_value, pairs->value_count); groups_next_pass(&cuts->spares_by_value);)
    for (uint32_t i = 0; i < cuts->spare_count; i++)
      groups_add(&cuts->spares_by_value, pairs->value_of[cuts->spares[i]], cuts->spares[i]);
}

struct cuts cuts_make(struct region *memory, const struct pairs *pairs) {
  const size_t calls = pairs->part->count + (size_t)2, numbers = calls * sizeof(uint32_t);
  struct cuts cuts = {.pairs = pairs,
                      .links = region_take(memory, calls * sizeof *cuts.links),
                      .latest = {region_take(memory, numbers), region_take(memory, numbers)},
                      .blinds = region_take(memory, numbers),
                      .spares = region_take(memory, numbers),
                      .counters = region_take(memory, numbers),
                      .moves = region_take(memory, calls * sizeof *cuts.moves),
                      .early = region_take(memory, numbers),
                      .used = region_take(memory, numbers),
                      .ready = {region_take(memory, numbers), region_take(memory, numbers)},
                      .is_early = region_take(memory, calls)};
  for (uint32_t value = 0; value < pairs->value_count; value++)
    cuts.counters[value] = NONE;
  link_runs(&cuts);
  link_heads(&cuts);
  link_horizons(&cuts);
  list_unknown(memory, &cuts);
  return cuts;
}

/* ---- The calls that may be placed next ---- */

/* Returns the moment by which a call must have begun to be placed now. A put precedes the remaining takes. */
static uint32_t limit_of(const struct cut *cut, enum side side) {
  return earlier_of(cut->horizons[side], cut->horizons[SIDE_TAKES]);
}

/* Returns the first call of a run that is not placed, or NO_CALL. The run must not end before its horizon. */
static uint32_t next_of_run(const struct cuts *cuts, const struct cut *cut, enum side side, uint32_t head) {
  const uint32_t tail = cuts->links[head].tail;
  if (window_of(cuts, head).last <= cut->horizons[side])
    return cuts->pairs->moments.due[cut->horizons[side]]; /* The calls of a run end at consecutive moments. */
  if (!cuts->is_early[head])
    return head;
  for (uint32_t i = 0; head != tail && i < cut->early_count; i++)
    if (cut->early[i] >= head && cut->early[i] < tail)
      return cut->early[i] + 1;
  return NO_CALL;
}

static uint32_t list_ready(struct cuts *cuts, const struct cut *cut, enum side side) {
  uint32_t count = 0;
  for (uint32_t head = cuts->latest[side][limit_of(cut, side)]; head != NO_CALL;) {
    if (run_end(cuts, head) < cut->horizons[side]) {
      head = cuts->links[head].outlasting;
      continue;
    }
    const uint32_t call = next_of_run(cuts, cut, side, head);
    if (call != NO_CALL)
      cuts->ready[side][count++] = call;
    head = cuts->links[head].previous;
  }
  return count;
}

uint32_t cuts_find_spare(const struct cuts *cuts, const struct cut *cut, uint32_t value, uint32_t used) {
  const struct groups *spares = &cuts->spares_by_value;
  if (used >= groups_count(spares, value))
    return NO_CALL;
  const uint32_t spare = spares->items[spares->first[value] + used];
  return window_of(cuts, spare).first <= limit_of(cut, SIDE_PUTS) ? spare : NO_CALL;
}

/* ---- Listing the moves ---- */

struct move_list {
  struct cuts *cuts;
  const struct cut *cut;
  uint32_t ready_counts[SIDES], count;
  /* Placing a take that has begun by this moment cannot keep another from finding the queue empty. */
  uint32_t harmless;
};

static bool has_follower(const struct cuts *cuts, uint32_t take) {
  return cuts->links[take].tail != take;
}

/* Returns true if other takes may have to wait for this one. */
static bool is_urgent(const struct move_list *list, uint32_t take) {
  return window_of(list->cuts, take).last == list->cut->horizons[SIDE_TAKES] ||
         has_follower(list->cuts, take);
}

static bool has_spare(const struct move_list *list, uint32_t value) {
  const struct cuts *cuts = list->cuts;
  const struct cut *cut = list->cut;
  const uint32_t counter = cuts->counters[value];
  return cut->spares < cuts->spare_count &&
         window_of(cuts, cuts->spares[cut->spares]).first <= limit_of(cut, SIDE_PUTS) &&
         cuts_find_spare(cuts, cut, value, counter == NONE ? 0 : cut->used[counter]) != NO_CALL;
}

/* Pairs a take with the most urgent put of its value, or else with a spare. */
static void supply_take(struct move_list *list, uint32_t take) {
  const struct cuts *cuts = list->cuts;
  const uint32_t *value_of = cuts->pairs->value_of;
  uint32_t best = SPARE_PUT;
  for (uint32_t i = 0; i < list->ready_counts[SIDE_PUTS]; i++) {
    const uint32_t put = cuts->ready[SIDE_PUTS][i];
    if (value_of[put] == value_of[take] &&
        (best == SPARE_PUT || window_of(cuts, put).last < window_of(cuts, best).last))
      best = put;
  }
  if (best != SPARE_PUT || has_spare(list, value_of[take]))
    cuts->moves[list->count++] = (struct cut_move){best, take};
}

static bool returns_value_of(const struct cuts *cuts, uint32_t take, uint32_t put) {
  return cuts->pairs->role[take] == PAIR_TAKE && cuts->pairs->value_of[take] == cuts->pairs->value_of[put];
}

/* Returns true if a more urgent take of the put's value is at least as good a partner as `take`. */
static bool is_outranked(const struct move_list *list, uint32_t put, uint32_t take) {
  const struct cuts *cuts = list->cuts;
  const struct window window = window_of(cuts, take);
  for (uint32_t i = 0; i < list->ready_counts[SIDE_TAKES]; i++) {
    const uint32_t other = cuts->ready[SIDE_TAKES][i];
    if (returns_value_of(cuts, other, put) && window_of(cuts, other).last < window.last &&
        window_of(cuts, other).first <= later_of(window.first, list->harmless))
      return true;
  }
  return false;
}

/* Pairs the most urgent put with the takes that supply_take() has not covered. */
static void remove_put(struct move_list *list, uint32_t put) {
  const struct cuts *cuts = list->cuts;
  for (uint32_t i = 0; i < list->ready_counts[SIDE_TAKES]; i++) {
    const uint32_t take = cuts->ready[SIDE_TAKES][i];
    if (returns_value_of(cuts, take, put) && !is_urgent(list, take) && !is_outranked(list, put, take))
      cuts->moves[list->count++] = (struct cut_move){put, take};
  }
  if (list->cut->blinds == cuts->blind_count)
    return;
  const uint32_t blind = cuts->blinds[list->cut->blinds];
  if (window_of(cuts, blind).first <= list->cut->horizons[SIDE_TAKES] && !is_outranked(list, put, blind))
    cuts->moves[list->count++] = (struct cut_move){put, blind};
}

uint32_t cuts_list_moves(struct cuts *cuts, const struct cut *cut) {
  const struct pairs *pairs = cuts->pairs;
  const uint32_t horizon = cut->horizons[SIDE_PUTS];
  struct move_list list = {.cuts = cuts, .cut = cut};
  assert(cut->horizons[SIDE_TAKES] < pairs->moments.end);
  for (uint32_t i = 0; i < cut->early_count; i++)
    cuts->is_early[cuts->links[cut->early[i]].head] = true;
  for (enum side side = 0; side < SIDES; side++)
    list.ready_counts[side] = list_ready(cuts, cut, side);
  for (uint32_t i = 0; i < cut->early_count; i++)
    cuts->is_early[cuts->links[cut->early[i]].head] = false;

  uint32_t first_empty = NO_MOMENT;
  for (uint32_t i = 0; i < list.ready_counts[SIDE_TAKES]; i++) {
    const uint32_t take = cuts->ready[SIDE_TAKES][i], first = window_of(cuts, take).first;
    if (pairs->role[take] == PAIR_EMPTY && later_of(cut->now, first) <= horizon) {
      cuts->moves[0] = (struct cut_move){NO_CALL, take};
      return 1;
    }
    if (pairs->role[cuts->links[take].tail] == PAIR_EMPTY)
      first_empty = earlier_of(first_empty, first);
  }
  list.harmless = later_of(first_empty, later_of(cut->now, horizon));

  if (horizon < pairs->moments.end &&
      window_of(cuts, pairs->moments.due[horizon]).first <= limit_of(cut, SIDE_PUTS))
    remove_put(&list, pairs->moments.due[horizon]);
  for (uint32_t i = 0; i < list.ready_counts[SIDE_TAKES]; i++) {
    const uint32_t take = cuts->ready[SIDE_TAKES][i];
    if (pairs->role[take] == PAIR_TAKE && is_urgent(&list, take))
      supply_take(&list, take);
  }
  return list.count;
}

/* ---- Making a move ---- */

/* Removes and returns the entry of `early` for the run of a call. Returns NO_CALL if there is none. */
static uint32_t remove_early(struct cuts *cuts, struct cut *cut, uint32_t call) {
  const struct call_links *links = &cuts->links[call];
  for (uint32_t i = 0; i < cut->early_count; i++) {
    const uint32_t early = cuts->early[i];
    if (early >= links->head && early <= links->tail) {
      cuts->early[i] = cuts->early[--cut->early_count];
      return early;
    }
  }
  return NO_CALL;
}

static void place(struct cuts *cuts, struct cut *cut, uint32_t call) {
  const struct moments *moments = &cuts->pairs->moments;
  uint32_t *horizon = &cut->horizons[side_of(cuts, call)];
  assert(window_of(cuts, call).first <= *horizon && *horizon <= window_of(cuts, call).last);
  if (window_of(cuts, call).last > *horizon) {
    if (cuts->links[call].head != call)
      remove_early(cuts, cut, call);
    cuts->early[cut->early_count++] = call;
    return;
  }
  while (call != NO_CALL) {
    *horizon = cuts->links[call].next_horizon;
    call = *horizon < moments->end ? remove_early(cuts, cut, moments->due[*horizon]) : NO_CALL;
  }
}

struct cut cuts_move(struct cuts *cuts, const struct cut *cut, struct cut_move move) {
  struct cut next = *cut;
  next.early = memcpy(cuts->early, cut->early, cut->early_count * sizeof *cut->early);
  next.now = later_of(cut->now, window_of(cuts, move.take).first);
  if (!is_definite(cuts, move.take))
    next.blinds++;
  else
    place(cuts, &next, move.take);
  if (move.put == SPARE_PUT) {
    const uint32_t counter = cuts->counters[cuts->pairs->value_of[move.take]];
    next.spares++;
    if (counter != NONE) {
      next.used = memcpy(cuts->used, cut->used, cuts->counter_count * sizeof *cut->used);
      cuts->used[counter]++;
    }
  } else if (move.put != NO_CALL) {
    place(cuts, &next, move.put);
  }
  return next;
}
