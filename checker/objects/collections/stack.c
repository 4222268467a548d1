/* stack.c: builds a linearization of a stack's calls from the outside in.
 *
 * A value is certainly on the stack from the last moment of its push to the first moment of its pop.
 * Overlapping spans of this kind form a block, and one value must be at the bottom throughout the block:
 *
 *      a   ├─ push ─┤━━━━━━━━━━━━━├───── pop ──────────┤         a can be pushed when the block begins and
 *      b                ├ push ┤━━━━━━━━━━━━━━├ pop ┤            popped when it ends; without a, the rest
 *                   └─────────── block ───────┘                  splits into smaller blocks
 *
 * A pop that finds the stack empty is treated as the pop of a value that was pushed before everything else. A
 * leftover whose push is inside a block must be gone when the block ends, so the block lasts until enough
 * blind pops have begun.
 *
 * Blocks compete for blind pops, and the block that can end first is not always the one that should. So there
 * are two ways to count when a block's leftovers use their blind pops. Late counting uses the last moment at
 * which the bottom could be popped, which gives a necessary condition. Early counting uses the moment at
 * which it is popped, which gives a linearization. If only late counting succeeds, the window of one pop is
 * split and both halves are tried. */
#include <assert.h>
#include <stdlib.h>

#include "checker/objects/collections/pairs.h"
#include "checker/objects/collections/trees.h"

/* A value that was certainly on the stack for some time. `push` is NO_CALL for a pop that found it empty. */
struct span {
  uint32_t push, pop;
  uint32_t begin;    /* The last moment of the push */
  struct window off; /* The window of the pop, which starts after `begin` */
};

struct stack_spans {
  const struct pairs *pairs;
  struct span *spans; /* Sorted by `begin` */
  uint32_t count;
  uint32_t *span_of; /* The span of each push, or NONE */
};

struct block {
  uint32_t bottom; /* The span at the bottom */
  uint32_t end;    /* The moment at which the block ends */
  /* Last moment at which this block's bottom can be popped, given the pop windows of this bottom and the
   * bottoms below it */
  uint32_t latest;
  uint32_t leftovers; /* Number of leftovers directly on top of its bottom */
};

/* A moment at which more blind pops were used than had begun. `span` is the bottom of a block that used one
 * and could have ended later. */
struct shortfall {
  uint32_t moment, span;
};

/* The phases within one moment, in order. */
enum stack_phase { BLOCKS_END, BETWEEN_BLOCKS, BLOCKS_BEGIN, STACK_PHASES };

struct stack_walk {
  struct region memory;
  const struct stack_spans *all;
  const struct pairs *pairs;
  bool counts_late;
  /* Its prefix sum at a moment is the number of spans that cover the moment and are not yet the bottom of a
   * block */
  struct running_sum held;
  /* Its prefix sum at a moment is the number of blind pops used minus the number of blind pops begun */
  struct running_sum deficit;
  struct tournament bottoms;   /* Spans without a block whose push has begun; the latest pop wins */
  struct tournament deferrers; /* Bottoms of ended blocks that had leftovers; the latest pop wins */
  bool *has_block;             /* Indexed by span: true once the span is the bottom of a block */
  struct block *open;          /* The open blocks, outermost first */
  uint32_t depth;
  uint32_t begun, next_span, blind; /* The next call, span and blind pop to process */
  struct placement *placements;     /* Keyed by moment and phase */
  uint32_t placement_count;
  struct shortfall *shortfalls; /* Sorted by moment */
  uint32_t shortfall_count;
  uint32_t stuck; /* The span that could not be a bottom */
};

/* ---- One pass over the moments ---- */

static void place(struct stack_walk *walk, uint32_t call, uint32_t moment, enum stack_phase phase) {
  if (call != NO_CALL)
    walk->placements[walk->placement_count++] = (struct placement){moment * STACK_PHASES + phase, call};
}

static void end_blocks(struct stack_walk *walk, uint32_t now) {
  const struct pairs *pairs = walk->pairs;
  bool is_short = false;
  while (walk->depth > 0 && walk->open[walk->depth - 1].end == now) {
    const struct block *block = &walk->open[--walk->depth];
    for (uint32_t i = 0; i < block->leftovers; i++) {
      const bool is_left = walk->blind < pairs->part->count;
      is_short |= !is_left || pairs->moments.windows[walk->blind].first > now;
      if (is_left) {
        place(walk, walk->blind, now, BLOCKS_END);
        walk->blind = pairs_next(pairs, walk->blind + 1, PAIR_BLIND);
      }
    }
    place(walk, walk->all->spans[block->bottom].pop, now, BLOCKS_END);
    if (block->leftovers > 0)
      tournament_enter(&walk->deferrers, block->bottom, ~block->latest);
  }
  if (is_short)
    walk->shortfalls[walk->shortfall_count++] = (struct shortfall){now, tournament_winner(&walk->deferrers)};
}

/* Pushes a leftover as low on the stack as possible: after the blocks that end within its window, onto the
 * next open block. */
static void push_leftover(struct stack_walk *walk, uint32_t push) {
  const struct window window = walk->pairs->moments.windows[push];
  const uint32_t below = COUNT_WHILE(i, walk->depth, walk->open[i].end > window.last);
  place(walk, push, below < walk->depth ? walk->open[below].end : window.first, BETWEEN_BLOCKS);
  running_sum_add(&walk->deficit, window.last + 1, -1);
  if (below == 0)
    return;
  struct block *block = &walk->open[below - 1];
  block->leftovers++;
  running_sum_add(&walk->deficit, walk->counts_late ? block->latest : block->end, 1);
}

static void offer_bottom(struct stack_walk *walk, uint32_t span) {
  tournament_enter(&walk->bottoms, span, ~walk->all->spans[span].off.last);
}

static void begin_pushes(struct stack_walk *walk, uint32_t now) {
  const struct pairs *pairs = walk->pairs;
  const struct window *windows = pairs->moments.windows;
  for (; walk->begun < pairs->part->count && windows[walk->begun].first <= now; walk->begun++) {
    const uint32_t push = walk->begun, pop = pairs->partners[push];
    if (pairs->role[push] == PAIR_LEFTOVER) {
      push_leftover(walk, push);
    } else if (pairs->role[push] == PAIR_PUT && walk->all->span_of[push] != NONE) {
      offer_bottom(walk, walk->all->span_of[push]);
    } else if (pairs->role[push] == PAIR_PUT) { /* The value is popped at once, so it blocks nothing. */
      place(walk, push, later_of(now, windows[pop].first), BETWEEN_BLOCKS);
      place(walk, pop, later_of(now, windows[pop].first), BETWEEN_BLOCKS);
    }
  }
}

static void hold(struct stack_walk *walk, const struct span *span, int32_t more) {
  running_sum_add(&walk->held, span->begin + 1, more);
  running_sum_add(&walk->held, span->off.first, -more);
}

/* Returns the best candidate for a bottom among the spans that begin before `end`. */
static uint32_t best_bottom(const struct stack_walk *walk, uint32_t end) {
  const struct span *spans = walk->all->spans;
  return tournament_winner_before(&walk->bottoms, COUNT_WHILE(i, walk->all->count, spans[i].begin < end));
}

/* Opens the shortest block that begins now. Returns false if no value can be its bottom. */
static bool begin_block(struct stack_walk *walk, uint32_t now) {
  uint32_t end, balanced = now + 1;
  do {
    end = running_sum_find(&walk->held, balanced);
    balanced = running_sum_find(&walk->deficit, end);
  } while (balanced != end && balanced != NONE);
  const uint32_t bottom = best_bottom(walk, balanced == NONE ? end : balanced);
  const struct span *span = &walk->all->spans[bottom];
  if (span->off.last < balanced) {
    walk->stuck = bottom;
    return false;
  }
  const uint32_t below = walk->depth > 0 ? walk->open[walk->depth - 1].latest : NO_MOMENT;
  walk->open[walk->depth++] = (struct block){bottom, end, earlier_of(span->off.last, below), 0};
  walk->has_block[bottom] = true;
  tournament_leave(&walk->bottoms, bottom);
  hold(walk, span, -1);
  place(walk, span->push, now, BLOCKS_BEGIN);
  return true;
}

static bool walk_through(struct stack_walk *walk) {
  const struct stack_spans *all = walk->all;
  for (uint32_t now = 0; now <= walk->pairs->moments.end; now++) {
    end_blocks(walk, now);
    begin_pushes(walk, now);
    for (; walk->next_span < all->count && all->spans[walk->next_span].begin == now; walk->next_span++)
      while (!walk->has_block[walk->next_span])
        if (!begin_block(walk, now))
          return false;
  }
  return true;
}

/* Initialises the running sums. Until its push begins, a leftover counts against every block that would end
 * after its last moment. */
static void count_all(struct stack_walk *walk) {
  const struct pairs *pairs = walk->pairs;
  const uint32_t count = pairs->moments.end + 1;
  int32_t *held = xcalloc(count, sizeof *held), *deficit = xcalloc(count, sizeof *deficit);
  for (uint32_t i = 0; i < walk->all->count; i++) {
    held[walk->all->spans[i].begin + 1]++;
    held[walk->all->spans[i].off.first]--;
  }
  for (uint32_t i = 0; i < pairs->part->count; i++)
    if (pairs->role[i] == PAIR_LEFTOVER)
      deficit[pairs->moments.windows[i].last + 1]++;
    else if (pairs->role[i] == PAIR_BLIND)
      deficit[pairs->moments.windows[i].first]--;
  walk->held = running_sum_make(&walk->memory, held, count);
  walk->deficit = running_sum_make(&walk->memory, deficit, count);
  free(held);
  free(deficit);
}

/* Runs one pass. Returns true if every block has a bottom, and sets `order` if the result is also a valid
 * linearization. The caller frees `walk->memory`. */
static bool try_walk(struct stack_walk *walk, const struct stack_spans *all, bool counts_late,
                     struct order *order) {
  const struct pairs *pairs = all->pairs;
  *walk = (struct stack_walk){
      .all = all, .pairs = pairs, .counts_late = counts_late, .blind = pairs_next(pairs, 0, PAIR_BLIND)};
  walk->bottoms = tournament_make(&walk->memory, all->count);
  walk->deferrers = tournament_make(&walk->memory, all->count);
  walk->has_block = region_take(&walk->memory, all->count * sizeof *walk->has_block);
  walk->open = region_take(&walk->memory, all->count * sizeof *walk->open);
  walk->shortfalls = region_take(&walk->memory, all->count * sizeof *walk->shortfalls);
  walk->placements = region_take(&walk->memory, pairs->part->count * sizeof *walk->placements);
  count_all(walk);
  for (uint32_t i = 0; i < all->count && all->spans[i].push == NO_CALL; i++)
    offer_bottom(walk, i);
  const bool through = walk_through(walk);
  if (through && walk->shortfall_count == 0)
    *order = order_of_placements(pairs->part, walk->placements, walk->placement_count,
                                 (pairs->moments.end + 1) * STACK_PHASES);
  return through;
}

/* ---- Combining late and early counting ---- */

/* Tries late counting and then, if necessary, early counting. Returns false if they disagree; `cut` is then
 * the shortfall that most likely caused the disagreement. */
static bool try_both(const struct stack_spans *all, struct order *order, struct shortfall *cut) {
  struct stack_walk late, early = {0};
  *order = (struct order){0};
  const bool possible = try_walk(&late, all, true, order);
  if (!possible)
    order->stuck = all->spans[late.stuck].pop;
  const bool is_decided = !possible || order->calls || try_walk(&early, all, false, order);
  if (!is_decided) {
    const uint32_t failed = all->spans[early.stuck].off.last;
    const uint32_t before = COUNT_WHILE(i, late.shortfall_count, late.shortfalls[i].moment <= failed);
    *cut = late.shortfalls[before > 0 ? before - 1 : 0];
  }
  region_free(&late.memory);
  region_free(&early.memory);
  return is_decided;
}

static enum order_end nest(struct stack_spans *all, struct order_budget *budget, struct order *order) {
  struct shortfall cut;
  if (try_both(all, order, &cut))
    return order->calls ? ORDER_FOUND : ORDER_NONE;
  budget->branches++;
  if (order_budget_is_spent(budget, 0) || time_running_ns() > budget->deadline_ns)
    return ORDER_BUDGET;
  struct window *off = &all->spans[cut.span].off;
  const struct window whole = *off;
  assert(whole.first <= cut.moment && cut.moment < whole.last);
  *off = (struct window){cut.moment + 1, whole.last};
  enum order_end end = nest(all, budget, order);
  *off = (struct window){whole.first, cut.moment};
  if (end == ORDER_NONE)
    end = nest(all, budget, order);
  *off = whole;
  return end;
}

static void add_span(struct stack_spans *all, uint32_t push, uint32_t pop, uint32_t begin) {
  all->spans[all->count++] = (struct span){push, pop, begin, all->pairs->moments.windows[pop]};
}

static enum order_end arrange(const struct pairs *pairs, struct order_budget *budget, struct order *order) {
  const uint32_t count = pairs->part->count;
  struct stack_spans all = {.pairs = pairs,
                            .spans = xmalloc((count + (size_t)1) * sizeof *all.spans),
                            .span_of = xmalloc((count + (size_t)1) * sizeof *all.span_of)};
  for (uint32_t call = 0; call < count; call++) {
    all.span_of[call] = NONE;
    if (pairs->role[call] == PAIR_EMPTY)
      add_span(&all, NO_CALL, call, 0);
  }
  for (uint32_t moment = 1; moment < pairs->moments.end; moment++) {
    const uint32_t push = pairs->moments.due[moment];
    if (pairs->role[push] != PAIR_PUT || pairs->moments.windows[pairs->partners[push]].first <= moment)
      continue;
    all.span_of[push] = all.count;
    add_span(&all, push, pairs->partners[push], moment);
  }
  const enum order_end end = nest(&all, budget, order);
  free(all.spans);
  free(all.span_of);
  return end;
}

bool decide_stack(struct object_calls *part, struct order_budget *budget, struct order *order) {
  return pairs_decide(part, (struct pairs_method){true, arrange}, budget, order);
}
