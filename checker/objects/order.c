#include "checker/objects/order.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "checker/common/records.h"
#include "checker/objects/forecast.h"

/* ---- Visited configurations ---- */

/* At this size the table overwrites entries instead of growing. That costs time but never changes the
 * verdict. */
#define SEEN_MAX (UINT64_C(1) << 26)

struct seen_states {
  struct hash *slots; /* Open addressing; {0, 0} marks a free slot */
  uint64_t count, capacity, most;
};

/* Adds a configuration to the table. Returns false if it was already there. */
static bool seen_add(struct seen_states *seen, struct hash key) {
  const bool full = 2 * (seen->count + 1) > seen->capacity;
  if (full && seen->capacity < seen->most) {
    const struct seen_states old = *seen;
    *seen = (struct seen_states){.capacity = old.capacity ? 2 * old.capacity : 256, .most = old.most};
    seen->slots = xcalloc(seen->capacity, sizeof *seen->slots);
    for (uint64_t i = 0; i < old.capacity; i++)
      if (old.slots[i].a | old.slots[i].b)
        seen_add(seen, old.slots[i]);
    free(old.slots);
    return seen_add(seen, key);
  }
  uint64_t at = key.a & (seen->capacity - 1);
  for (; seen->slots[at].a | seen->slots[at].b; at = (at + 1) & (seen->capacity - 1))
    if (hash_equal(seen->slots[at], key))
      return false;
  if (full)
    at = key.a & (seen->capacity - 1);
  else
    seen->count++;
  seen->slots[at] = key;
  return true;
}

/* ---- The search ---- */

#define NOTHING UINT32_MAX
#define LOOKAHEAD_CALLS 16u /* Calls after the pending ones that are tested with is_outdated() */
/* For forecasts: the states without progress after which the search counts as stalled, and how many changes
 * they look ahead before and after that. */
#define STALLED_BRIEFLY 2u
#define DEPTH_AHEAD 4u
#define DEPTH_STALLED 1u
/* The stall limits of a timely pass and of the relaxed pass. */
#define STALLED_STATES 50000u
#define STALLED_STATES_PER_CALL 2000u

/* A node in a list of unplaced calls, in invocation order. Calls of unknown outcome have a separate list. */
struct call_link {
  uint32_t next, previous;
};

/* A call's position in the linearization. With RANK_EFFECT, the call is state change number `effect`. With
 * RANK_NO_CHANGE, it comes just before that state change. RANK_OMITTED is for an optional call without
 * effect. */
enum rank { RANK_NO_CHANGE, RANK_EFFECT, RANK_OMITTED };
struct effect_spot {
  uint32_t effect;
  enum rank rank;
};

/* The values that backtracking restores, in addition to the object's state. */
struct order_progress {
  uint32_t due;        /* Index in order_search.due of the next call to complete */
  uint32_t placed;     /* Number of placed calls */
  uint32_t noop_count; /* Number of calls in `noops` */
  uint32_t effects;    /* Number of calls that changed the state */
  /* Sum of the hashes of the placed calls and of the unplaced calls that are marked as possible no-ops */
  struct hash set;
};

/* The alternatives at the completion of an unplaced call, in the order tried: place it as an earlier no-op,
 * apply it now, apply another call first, or omit it if it is optional. */
enum choice_phase { PHASE_NOOP, PHASE_OWN, PHASE_OTHERS, PHASE_OMITTED };

struct order_choice {
  struct order_progress progress;
  size_t undo;
  enum choice_phase phase;
  uint32_t candidate; /* The last call tried in PHASE_OTHERS */
};

/* How one search treats the calls of unknown outcome. */
struct order_pass {
  uint32_t horizon;     /* They take effect within this many completions; NOTHING for any number */
  bool repeats;         /* They may take effect any number of times */
  uint64_t stall_limit; /* The search ends after this many states without progress */
};

struct order_search {
  struct region memory;
  const struct object_model *model;
  const struct object_calls *part;
  struct object_state state;
  struct call_link *links; /* One list node for each call, followed by the heads of the two lists */
  /* Indices in `links` of the list heads: for the calls with a known outcome, and for those with an unknown
   * one */
  uint32_t definite, unknown;
  uint32_t *due; /* Calls with a known outcome, in completion order */
  uint32_t due_count, furthest;
  uint64_t stalled; /* States since `furthest` last grew */
  struct order_pass pass;
  uint32_t *twins; /* For each call of unknown outcome: the previous equal call, or NOTHING */
  bool *is_placed, *is_noop;
  struct effect_spot *spots, *noop_spots; /* Positions of placed calls and of no-ops */
  struct hash *names;                     /* Hash of each call; equal calls of unknown outcome share one */
  uint32_t *placed, *noops;
  struct order_progress now;
  struct order_choice *choices;
  uint32_t choice_count, choice_capacity;
  struct seen_states seen;
};

static struct hash noop_hash(const struct order_search *search, uint32_t call) {
  return hash_with(search->names[call], 1);
}

static void place(struct order_search *search, uint32_t call, struct effect_spot spot) {
  const struct call_link link = search->links[call];
  search->links[link.previous].next = link.next;
  search->links[link.next].previous = link.previous;
  search->is_placed[call] = true;
  search->spots[call] = spot;
  search->now.set = hash_sum(search->now.set, search->names[call]);
  if (search->is_noop[call])
    search->now.set = hash_difference(search->now.set, noop_hash(search, call));
  search->placed[search->now.placed++] = call;
}

static void mark_noop(struct order_search *search, uint32_t call) {
  search->is_noop[call] = true;
  search->noop_spots[call] = (struct effect_spot){search->now.effects, RANK_NO_CHANGE};
  search->now.set = hash_sum(search->now.set, noop_hash(search, call));
  search->noops[search->now.noop_count++] = call;
}

/* Restores the search to a choice point. Calls are unplaced in reverse order, so that their saved list
 * neighbours are valid again. */
static void backtrack(struct order_search *search, const struct order_choice *choice) {
  while (search->now.placed > choice->progress.placed) {
    const uint32_t call = search->placed[--search->now.placed];
    const struct call_link link = search->links[call];
    search->links[link.previous].next = search->links[link.next].previous = call;
    search->is_placed[call] = false;
  }
  while (search->now.noop_count > choice->progress.noop_count)
    search->is_noop[search->noops[--search->now.noop_count]] = false;
  state_roll_back(&search->state, choice->undo);
  search->now = choice->progress;
}

enum call_fit { FIT_NOT, FIT_NO_CHANGE, FIT_CHANGE };

/* Returns true if an earlier call of the same operation is not placed yet. The calls of one operation are
 * adjacent and must take effect in order. */
static bool must_wait(const struct order_search *search, uint32_t call) {
  const struct call *calls = search->part->calls;
  return call > search->part->given && calls[call - 1].operation == calls[call].operation &&
         calls[call - 1].complete != NO_EVENT && !search->is_placed[call - 1];
}

/* Returns true for a call that is not tested for being a no-op. The search branches on it instead. */
static bool is_left_untested(const struct order_search *search, uint32_t call) {
  const struct object_model *model = search->model;
  return model->guess_change && model->guess_change(model, &search->part->calls[call]) == CHANGES_ALWAYS;
}

/* Has the model answer the call, together with those that will probably follow. */
static void prefetch(const struct order_search *search, uint32_t wanted) {
  const struct call *calls = search->part->calls;
  struct lookahead lookahead = {.is_stalled = search->stalled >= STALLED_BRIEFLY,
                                .limit = calls[search->due[MAX(search->furthest, search->now.due)]].complete};
  if (search->model->follows_changes)
    lookahead.depth = lookahead.is_stalled ? DEPTH_STALLED : DEPTH_AHEAD;
  for (uint32_t call = search->links[search->definite].next;
       call != search->definite && lookahead.count < FORECAST_CALLS; call = search->links[call].next) {
    if (search->is_noop[call])
      continue;
    const enum change_guess guess = search->model->guess_change(search->model, &calls[call]);
    lookahead.changes |= (uint32_t)(guess != CHANGES_SELDOM) << lookahead.count;
    lookahead.untested |= (uint32_t)(guess == CHANGES_ALWAYS) << lookahead.count;
    lookahead.calls[lookahead.count++] = &calls[call];
  }
  struct forecast forecast;
  forecast.count = 0;
  forecast_add(&forecast, &calls[wanted], 0);
  forecast_extend(&forecast, &lookahead);
  search->model->prefetch(&search->state, &forecast);
}

static enum call_fit apply(struct order_search *search, uint32_t call) {
  const size_t mark = search->state.undo.bytes.size;
  if (must_wait(search, call))
    return FIT_NOT;
  if (search->model->has_answer && !search->model->has_answer(&search->state, &search->part->calls[call]))
    prefetch(search, call);
  if (search->model->apply(&search->state, &search->part->calls[call]))
    return search->state.undo.bytes.size > mark ? FIT_CHANGE : FIT_NO_CHANGE;
  state_roll_back(&search->state, mark);
  return FIT_NOT;
}

static uint32_t own_call(const struct order_search *search) {
  return search->due[search->now.due];
}

/* Places the pending read-only calls that fit the state, and marks the other calls that would change nothing
 * as no-ops. Returns false if all calls with a known outcome are placed. */
static bool place_unchanging(struct order_search *search, struct order_budget *budget) {
  const struct call *calls = search->part->calls;
  uint32_t call = search->links[search->definite].next;
  for (;;) {
    while (search->now.due < search->due_count && search->is_placed[own_call(search)])
      search->now.due++;
    if (search->now.due == search->due_count)
      return false;
    if (call == search->definite || calls[call].invoke > calls[own_call(search)].complete)
      return true;
    const uint32_t next = search->links[call].next;
    const size_t mark = search->state.undo.bytes.size;
    const bool is_skipped = search->is_noop[call] || is_left_untested(search, call);
    const enum call_fit fit = is_skipped ? FIT_NOT : apply(search, call);
    if (fit == FIT_CHANGE) {
      state_roll_back(&search->state, mark);
    } else if (fit == FIT_NO_CHANGE && calls[call].effect == EFFECT_NONE) {
      place(search, call, (struct effect_spot){search->now.effects, RANK_NO_CHANGE});
      budget->absorbed++;
    } else if (fit == FIT_NO_CHANGE) {
      mark_noop(search, call);
    }
    call = next;
  }
}

/* Returns true if a pending call, or one of the next, can never be placed. */
static bool is_dead_end(const struct order_search *search) {
  const struct call *calls = search->part->calls;
  uint32_t call = search->links[search->definite].next, later = 0;
  for (; search->model->is_outdated && call != search->definite && later < LOOKAHEAD_CALLS;
       call = search->links[call].next) {
    if (!search->is_noop[call] && search->model->is_outdated(&search->state, &calls[call]))
      return true;
    later += calls[call].invoke > calls[own_call(search)].complete;
  }
  return false;
}

static bool is_expired(const struct order_search *search, uint32_t call) {
  const struct call *calls = search->part->calls;
  return search->now.due >= search->pass.horizon && calls[call].complete == NO_EVENT &&
         calls[call].invoke < calls[search->due[search->now.due - search->pass.horizon]].complete;
}

/* A commuting call can wait if no pending call observes the state, or if an equal one completes first. */
static bool can_wait(const struct order_search *search, const struct call *call) {
  const struct call *calls = search->part->calls;
  bool is_observed = false;
  for (uint32_t i = search->links[search->definite].next;
       i != search->definite && calls[i].invoke < calls[own_call(search)].complete; i = search->links[i].next)
    if (calls[i].effect != EFFECT_BLIND)
      is_observed = true;
    else if (calls[i].function == call->function && calls[i].input.atom == call->input.atom &&
             calls[i].complete < call->complete)
      return true;
  return !is_observed;
}

/* Returns true if the search must try this pending call before the completing one. */
static bool is_alternative(const struct order_search *search, uint32_t at) {
  const struct object_model *model = search->model;
  const struct call *call = &search->part->calls[at];
  const uint32_t twin = search->twins[at];
  if (is_expired(search, at) || (twin != NOTHING && !search->is_placed[twin] && !is_expired(search, twin)))
    return false;
  if (model->commutes && call->effect == EFFECT_BLIND && can_wait(search, call))
    return false;
  return !model->is_of_use || model->is_of_use(&search->part->calls[own_call(search)], call);
}

/* Returns the next call after choice->candidate that is pending at the current completion, or NOTHING. Skips
 * the completing call itself. Calls with a known outcome come first. */
static uint32_t next_other(const struct order_search *search, struct order_choice *choice) {
  const struct call *calls = search->part->calls;
  const uint32_t own = own_call(search);
  for (uint32_t call = choice->candidate;;) {
    call = search->links[call].next;
    if (call == search->unknown)
      return NOTHING;
    if (call == search->definite || calls[call].invoke > calls[own].complete) {
      if (call != search->definite && calls[call].complete == NO_EVENT)
        return NOTHING;
      call = search->unknown;
    } else if (call != own && is_alternative(search, call)) {
      choice->candidate = call;
      return call;
    }
  }
}

static void open_choice(struct order_search *search) {
  ARRAY_MAKE_ROOM(search->choices, search->choice_count, search->choice_capacity);
  search->choices[search->choice_count++] = (struct order_choice){
      .progress = search->now,
      .undo = search->state.undo.bytes.size,
      .candidate = search->definite,
  };
}

/* Applies and places a call. Returns false if the call does not fit the state or would not change it. */
static bool try_effect(struct order_search *search, uint32_t call) {
  const size_t mark = search->state.undo.bytes.size;
  const enum call_fit fit = apply(search, call);
  /* A call that place_unchanging() left untested has no other way to be placed as a no-op. */
  const bool is_unmarked_noop = fit == FIT_NO_CHANGE && search->model->guess_change &&
                                !search->is_noop[call] && search->part->calls[call].complete != NO_EVENT;
  if (fit != FIT_CHANGE && !is_unmarked_noop) {
    state_roll_back(&search->state, mark);
    return false;
  }
  if (!search->pass.repeats || search->part->calls[call].complete != NO_EVENT)
    place(search, call, (struct effect_spot){search->now.effects, RANK_EFFECT});
  search->now.effects++;
  return true;
}

/* Tries the next alternative of a choice point. Returns false if none is left. */
static bool try_alternative(struct order_search *search, struct order_choice *choice) {
  const uint32_t own = own_call(search);
  if (choice->phase == PHASE_NOOP) {
    choice->phase = PHASE_OWN;
    if (search->is_noop[own]) {
      place(search, own, search->noop_spots[own]);
      return true;
    }
  }
  if (choice->phase == PHASE_OWN) {
    choice->phase = PHASE_OTHERS;
    if (try_effect(search, own))
      return true;
  }
  if (choice->phase == PHASE_OMITTED)
    return false;
  for (uint32_t call; (call = next_other(search, choice)) != NOTHING;)
    if (try_effect(search, call))
      return true;
  if (!search->part->calls[own].is_optional ||
      !search->model->may_omit(&search->state, &search->part->calls[own]))
    return false;
  choice->phase = PHASE_OMITTED;
  place(search, own, (struct effect_spot){NOTHING, RANK_OMITTED});
  return true;
}

/* Backtracks to the newest choice point that has an alternative left, and takes it. Returns false if there is
 * none, which means that no linearization exists. */
static bool advance(struct order_search *search) {
  for (; search->choice_count > 0; search->choice_count--) {
    struct order_choice *choice = &search->choices[search->choice_count - 1];
    backtrack(search, choice);
    if (try_alternative(search, choice))
      return true;
  }
  return false;
}

static struct hash configuration(const struct order_search *search) {
  const unsigned char *memory = search->state.memory;
  struct hash hash = hash_with(search->now.set, search->now.due);
  for (size_t i = 0; i < search->model->compared; i += sizeof(uint64_t)) {
    uint64_t word = 0;
    const size_t left = search->model->compared - i;
    memcpy(&word, memory + i, left < sizeof word ? left : sizeof word);
    hash = hash_with(hash, word);
  }
  return hash;
}

static uint64_t bytes_used(const struct order_search *search) {
  return search->seen.capacity * sizeof *search->seen.slots + search->state.undo.bytes.capacity +
         search->choice_capacity * sizeof *search->choices;
}

/* Number of states between two checks of the budget, each of which reads the clock. */
#define STATES_PER_BUDGET_CHECK 1024u

void order_budget_note(struct order_budget *budget, uint64_t bytes) {
  budget->peak_bytes = bytes > budget->peak_bytes ? bytes : budget->peak_bytes;
}

bool order_budget_is_spent(struct order_budget *budget, uint64_t bytes) {
  if (++budget->states % STATES_PER_BUDGET_CHECK != 0)
    return false;
  order_budget_note(budget, bytes);
  return bytes > budget->memory_limit || (budget->state_limit > 0 && budget->states > budget->state_limit) ||
         time_running_ns() > budget->deadline_ns ||
         (budget->first_failed && atomic_load(budget->first_failed) != UINT32_MAX);
}

static enum order_end run(struct order_search *search, struct order_budget *budget) {
  for (;; search->stalled++) {
    if (!place_unchanging(search, budget))
      return ORDER_FOUND;
    if (search->now.due > search->furthest) {
      search->furthest = search->now.due;
      search->stalled = 0;
    }
    if (order_budget_is_spent(budget, bytes_used(search)) || search->state.is_abandoned ||
        search->stalled > search->pass.stall_limit)
      return ORDER_BUDGET;
    if (search->now.effects / 2 > search->part->count) /* Nothing bounds the repetitions of a relaxed pass. */
      return ORDER_BUDGET;
    if (!is_dead_end(search) && seen_add(&search->seen, configuration(search)))
      open_choice(search);
    else
      budget->seen++;
    if (!advance(search))
      return search->state.is_abandoned ? ORDER_BUDGET : ORDER_NONE;
  }
}

/* ---- Setup and result ---- */

void sort_by_completion(const struct object_calls *part, uint32_t *calls, uint32_t count) {
  numbers_sort(calls, count, &part->calls->complete, sizeof *part->calls);
}

uint32_t *calls_by_completion(const struct object_calls *part, uint32_t *count) {
  uint32_t *calls = xmalloc((part->count + (size_t)1) * sizeof *calls);
  *count = 0;
  for (uint32_t i = part->given; i < part->count; i++)
    if (part->calls[i].complete != NO_EVENT)
      calls[(*count)++] = i;
  sort_by_completion(part, calls, *count);
  return calls;
}

/* Orders calls by position. Calls at the same position need only respect real time, so they are ordered by
 * invocation. */
static int compare_spots(const void *a, const void *b, void *spots) {
  const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
  const struct effect_spot *of = spots;
  if (of[x].effect != of[y].effect)
    return COMPARE(of[x].effect, of[y].effect);
  return COMPARE(of[x].rank, of[y].rank) ?: COMPARE(x, y);
}

static void link_last(struct order_search *search, uint32_t head, uint32_t call) {
  const uint32_t last = search->links[head].previous;
  search->links[call] = (struct call_link){.next = head, .previous = last};
  search->links[last].next = search->links[head].previous = call;
}

/* Links a call of unknown outcome to the previous equal one. Such calls are interchangeable. */
static void find_twin(struct order_search *search, struct key_table *classes, uint32_t position) {
  const struct call *call = &search->part->calls[position];
  const struct hash arguments = search->model->class_of
                                    ? hash_with(search->model->class_of(search->part, call), call->function)
                                    : hash_pair(call->function, call->input.atom);
  const struct hash class = hash_with(arguments, search->model->by_process ? (uint64_t)call->process : 0);
  uint32_t *last = key_table_place(classes, class.a);
  search->twins[position] = *last;
  search->names[position] = class;
  *last = position;
}

static void search_make(struct order_search *search, const struct object_model *model,
                        struct object_calls *part, const struct order_budget *budget) {
  const uint32_t count = part->count;
  *search = (struct order_search){.model = model, .part = part, .definite = count, .unknown = count + 1};
  search->state = state_make(model, part, budget);
  search->links = region_take(&search->memory, (count + (size_t)2) * sizeof *search->links);
  search->links[count] = (struct call_link){count, count};
  search->links[count + 1] = (struct call_link){count + 1, count + 1};
  search->due = region_take(&search->memory, count * sizeof *search->due);
  search->twins = region_take(&search->memory, count * sizeof *search->twins);
  search->placed = region_take(&search->memory, count * sizeof *search->placed);
  search->noops = region_take(&search->memory, count * sizeof *search->noops);
  search->spots = region_take(&search->memory, count * sizeof *search->spots);
  search->noop_spots = region_take(&search->memory, count * sizeof *search->noop_spots);
  search->is_placed = region_take(&search->memory, count * sizeof *search->is_placed);
  search->is_noop = region_take(&search->memory, count * sizeof *search->is_noop);
  search->names = region_take(&search->memory, count * sizeof *search->names);
  struct key_table classes = {0};
  for (uint32_t i = part->given; i < count; i++) {
    const bool definite = part->calls[i].complete != NO_EVENT;
    if (!definite && part->calls[i].effect == EFFECT_NONE)
      continue; /* It changes nothing, and so cannot be the twin of a call that does. */
    link_last(search, definite ? search->definite : search->unknown, i);
    search->twins[i] = NOTHING;
    search->names[i] = hash_pair(i, 0);
    if (definite)
      search->due[search->due_count++] = i;
    else
      find_twin(search, &classes, i);
  }
  key_table_free(&classes);
  sort_by_completion(part, search->due, search->due_count);
}

static void search_free(struct order_search *search) {
  free(search->choices);
  free(search->seen.slots);
  region_free(&search->memory);
}

static enum order_end search_within(const struct object_model *model, struct object_calls *part,
                                    struct order_pass pass, struct order_budget *budget,
                                    struct order *order) {
  struct order_search search;
  search_make(&search, model, part, budget);
  search.pass = pass;
  search.seen.most = 256;
  while (search.seen.most < SEEN_MAX &&
         8 * search.seen.most * sizeof *search.seen.slots < budget->memory_limit)
    search.seen.most *= 2;
  const enum order_end end = run(&search, budget);
  order_budget_note(budget, bytes_used(&search));
  if (end == ORDER_FOUND && !pass.repeats) {
    qsort_r(search.placed, search.now.placed, sizeof *search.placed, compare_spots, search.spots);
    order->count = COUNT_WHILE(i, search.now.placed, search.spots[search.placed[i]].rank != RANK_OMITTED);
    order->calls = xmalloc((order->count + (size_t)1) * sizeof *order->calls);
    memcpy(order->calls, search.placed, order->count * sizeof *order->calls);
  } else if (end != ORDER_FOUND) {
    order->stuck = search.due[search.furthest];
  }
  search_free(&search);
  state_free(&search.state, part);
  return end;
}

/* Returns the number of calls from the first change of unknown outcome on. */
static uint32_t calls_since_unknown(const struct object_calls *part) {
  uint32_t first = part->given;
  while (first < part->count &&
         (part->calls[first].complete != NO_EVENT || part->calls[first].effect == EFFECT_NONE))
    first++;
  return part->count - first;
}

enum order_end order_find(const struct object_model *model, struct object_calls *part,
                          struct order_budget *budget, struct order *order) {
  static const uint32_t horizons[] = {16, 64, 256, 2048};
  if (model->find_order && !(model->needs_apply && model->needs_apply(part)))
    return model->find_order(part, budget, order);
  *order = (struct order){.stuck = NO_CALL};
  if (model->decide && model->decide(part, budget, order)) {
    order->is_direct = !order->has_searched;
    return order->calls ? ORDER_FOUND : ORDER_NONE;
  }
  const uint32_t uncertain = model->accumulates ? calls_since_unknown(part) : 0;
  uint32_t furthest = NO_CALL;
  for (size_t i = 0; i < ARRAY_SIZE(horizons) && 2 * horizons[i] < uncertain; i++) {
    if (search_within(model, part, (struct order_pass){horizons[i], false, STALLED_STATES}, budget, order) ==
        ORDER_FOUND)
      return ORDER_FOUND;
    if (furthest == NO_CALL || part->calls[order->stuck].complete > part->calls[furthest].complete)
      furthest = order->stuck;
  }
  const struct order_pass relaxed = {NOTHING, true, (uint64_t)STALLED_STATES_PER_CALL * part->count};
  if (uncertain > 0 && model->is_outdated && search_within(model, part, relaxed, budget, order) == ORDER_NONE)
    return ORDER_NONE;
  const enum order_end end =
      search_within(model, part, (struct order_pass){NOTHING, false, UINT64_MAX}, budget, order);
  if (end == ORDER_BUDGET && furthest != NO_CALL &&
      part->calls[furthest].complete > part->calls[order->stuck].complete)
    order->stuck = furthest;
  return end;
}
