/* search.c: a depth-first search over the order of the writes, for steps that chains.c cannot decide.
 *
 * - A read that is next in its session and accepts the value is placed at once, because that keeps every
 * later order valid.
 * - A value is never replaced while a step still needs it and no write can restore it.
 * - A write of unknown outcome is placed only if the next step uses its value. Of equivalent ones, only the
 * first is tried.
 * - A configuration is the value and the set of placed steps, and is visited once. */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/sessions/steps.h"

/* A step's node in a circular list of the unplaced steps, from which it is removed and restored in stack
 * order. */
struct step_link {
  uint32_t previous, next;
};

struct search_step {
  uint32_t before, after; /* Its neighbours among the steps of its session that completed, or NONE */
  bool is_placed;
};

struct search_value {
  uint32_t needs, writers; /* Unplaced steps that must find it, and that can write it */
  uint32_t mentions;       /* Unplaced steps whose expectation refers to it */
};

struct search_frame {
  uint32_t placed_count, value;
  size_t first_choice; /* Its untried writes are the top of `choices`, from here on */
};

struct session_search {
  const struct session_steps *steps;
  struct region memory;
  struct search_step *marks;
  struct search_value *values;
  struct step_link *by_completion; /* The steps that completed; the node `steps->count` is the anchor */
  uint32_t *heads;                 /* By session: its first unplaced step that completed, or NONE */
  uint32_t *unknown, *placed;
  uint32_t unknown_count, placed_count, value;
  struct hash placed_hash;
  struct hash_table visited;
  struct search_frame *frames;
  uint32_t depth;
  uint64_t *choices; /* The step in the lower half; the greatest entry is tried first */
  size_t choice_count, choice_capacity;
};

/* `change` is 1 if the step becomes unplaced, and -1 if it is placed. */
static void count_step(struct session_search *search, uint32_t at, int change) {
  const struct session_step *step = &search->steps->all[at];
  search->placed_hash =
      (change < 0 ? hash_sum : hash_difference)(search->placed_hash, hash_with(hash_pair(at, 0), 0));
  search->marks[at].is_placed = change < 0;
  if (step->to != NONE)
    search->values[step->to].writers += (uint32_t)change;
  if (step->expects != EXPECTS_ANY)
    search->values[step->from].mentions += (uint32_t)change;
  if (step->expects == EXPECTS_EQUAL && step->complete != NO_EVENT)
    search->values[step->from].needs += (uint32_t)change;
}

static void place(struct session_search *search, uint32_t at) {
  const struct session_step *step = &search->steps->all[at];
  assert(!search->marks[at].is_placed && step_accepts(step, search->value));
  count_step(search, at, -1);
  search->placed[search->placed_count++] = at;
  search->value = step->to == NONE ? search->value : step->to;
  if (step->complete == NO_EVENT)
    return;
  const struct step_link link = search->by_completion[at];
  search->by_completion[link.previous].next = link.next;
  search->by_completion[link.next].previous = link.previous;
  search->heads[step->session] = search->marks[at].after;
}

static void return_to(struct session_search *search, const struct search_frame *frame) {
  search->value = frame->value;
  while (search->placed_count > frame->placed_count) {
    const uint32_t at = search->placed[--search->placed_count];
    count_step(search, at, 1);
    if (search->steps->all[at].complete == NO_EVENT)
      continue;
    const struct step_link link = search->by_completion[at];
    search->by_completion[link.previous].next = search->by_completion[link.next].previous = at;
    search->heads[search->steps->all[at].session] = at;
  }
}

static void place_reads(struct session_search *search) {
  const struct session_step *all = search->steps->all;
  for (const uint32_t *head = search->heads; head < search->heads + search->steps->session_count; head++)
    while (*head != NONE && all[*head].to == NONE && step_accepts(&all[*head], search->value))
      place(search, *head);
}

/* Returns the unplaced step that completed first, or the number of steps if there is none. */
static uint32_t most_urgent(const struct session_search *search) {
  return search->by_completion[search->steps->count].next;
}

/* Returns true if the last step is a write of unknown outcome, so that the next one must use its value. */
static bool must_use_value(const struct session_search *search) {
  return search->placed_count > 0 &&
         search->steps->all[search->placed[search->placed_count - 1]].complete == NO_EVENT;
}

static bool can_write(const struct session_search *search, uint32_t at) {
  const struct session_step *step = &search->steps->all[at];
  const struct search_step *mark = &search->marks[at];
  const struct search_value *current = &search->values[search->value];
  const uint32_t own_need = step->expects == EXPECTS_EQUAL && step->complete != NO_EVENT;
  if (step->to == NONE || mark->is_placed || (mark->before != NONE && !search->marks[mark->before].is_placed))
    return false;
  if (search->steps->is_ordered && search->steps->all[most_urgent(search)].complete < step->invoke)
    return false;
  if (step->expects == EXPECTS_ANY && must_use_value(search))
    return false;
  return step_accepts(step, search->value) && (current->writers > 0 || current->needs == own_need);
}

static bool has_equivalent_choice(const struct session_search *search, size_t first,
                                  const struct session_step *step) {
  for (size_t i = first; i < search->choice_count; i++) {
    const struct session_step *other = &search->steps->all[(uint32_t)search->choices[i]];
    if (other->expects == step->expects && other->from == step->from &&
        (other->to == step->to ||
         search->values[other->to].mentions + search->values[step->to].mentions == 0))
      return true;
  }
  return false;
}

/* Prefers real-time order. A write of unknown outcome comes last, unless a step needs it. */
static void add_choice(struct session_search *search, uint32_t at) {
  const struct session_step *step = &search->steps->all[at];
  const bool is_needed = search->values[step->to].needs > 0 && search->values[step->to].writers == 1;
  const uint32_t event = step->complete == NO_EVENT && is_needed ? step->invoke : step->complete;
  ARRAY_MAKE_ROOM(search->choices, search->choice_count, search->choice_capacity);
  search->choices[search->choice_count++] = (uint64_t)~event << 32 | at;
}

static bool is_new(struct session_search *search) {
  const struct hash hash =
      hash_with(search->placed_hash, 2 * (uint64_t)search->value + must_use_value(search));
  bool is_added;
  hashes_add(&search->visited, sizeof hash, hash, &is_added);
  return is_added;
}

static void push_frame(struct session_search *search) {
  const size_t first = search->choice_count;
  for (uint32_t i = 0; i < search->unknown_count; i++)
    if (can_write(search, search->unknown[i]) &&
        !has_equivalent_choice(search, first, &search->steps->all[search->unknown[i]]))
      add_choice(search, search->unknown[i]);
  for (uint32_t i = 0; i < search->steps->session_count; i++)
    if (search->heads[i] != NONE && can_write(search, search->heads[i]))
      add_choice(search, search->heads[i]);
  if (search->choice_count == first || !is_new(search)) {
    search->choice_count = first;
    return;
  }
  qsort(search->choices + first, search->choice_count - first, sizeof *search->choices, compare_uint64);
  search->frames[search->depth++] = (struct search_frame){search->placed_count, search->value, first};
}

static enum order_end run(struct session_search *search, struct order_budget *budget) {
  for (place_reads(search); most_urgent(search) != search->steps->count; place_reads(search)) {
    push_frame(search);
    while (search->depth > 0 && search->choice_count == search->frames[search->depth - 1].first_choice)
      search->depth--;
    if (search->depth == 0)
      return ORDER_NONE;
    if (order_budget_is_spent(budget, search->visited.capacity * sizeof(struct hash) +
                                          search->choice_capacity * sizeof *search->choices))
      return ORDER_BUDGET;
    return_to(search, &search->frames[search->depth - 1]);
    place(search, (uint32_t)search->choices[--search->choice_count]);
  }
  return ORDER_FOUND;
}

static void link_steps(struct session_search *search) {
  const struct session_steps *steps = search->steps;
  uint32_t *tails = xmalloc((steps->session_count + (size_t)1) * sizeof *tails), count = 0;
  uint64_t *completions = xmalloc((steps->count + (size_t)1) * sizeof *completions);
  for (uint32_t i = 0; i < steps->session_count; i++)
    search->heads[i] = tails[i] = NONE;
  for (uint32_t i = 0; i < steps->count; i++) {
    const struct session_step *step = &steps->all[i];
    const uint32_t before = tails[step->session];
    search->marks[i] = (struct search_step){.before = before, .after = NONE};
    count_step(search, i, 1);
    if (step->complete == NO_EVENT) {
      search->unknown[search->unknown_count++] = i;
      continue;
    }
    *(before == NONE ? &search->heads[step->session] : &search->marks[before].after) = i;
    tails[step->session] = i;
    completions[count++] = (uint64_t)step->complete << 32 | i;
  }
  qsort(completions, count, sizeof *completions, compare_uint64);
  completions[count] = steps->count;
  for (uint32_t i = 0, previous = steps->count; i <= count; previous = (uint32_t)completions[i++]) {
    search->by_completion[previous].next = (uint32_t)completions[i];
    search->by_completion[(uint32_t)completions[i]].previous = previous;
  }
  free(completions);
  free(tails);
}

enum order_end steps_search(const struct session_steps *steps, struct order_budget *budget,
                            struct order *order) {
  const size_t capacity = steps->count + (size_t)1;
  struct session_search search = {
      .steps = steps, .value = steps->initial, .placed = xmalloc(capacity * sizeof *search.placed)};
  search.marks = region_take(&search.memory, capacity * sizeof *search.marks);
  search.values = region_take(&search.memory, steps->value_count * sizeof *search.values);
  search.by_completion = region_take(&search.memory, capacity * sizeof *search.by_completion);
  search.heads = region_take(&search.memory, capacity * sizeof *search.heads);
  search.unknown = region_take(&search.memory, capacity * sizeof *search.unknown);
  search.frames = region_take(&search.memory, capacity * sizeof *search.frames);
  link_steps(&search);
  const enum order_end end = run(&search, budget);
  for (uint32_t i = 0; i < search.placed_count; i++)
    search.placed[i] = steps->all[search.placed[i]].call;
  if (end == ORDER_FOUND)
    *order = (struct order){.calls = search.placed, .count = search.placed_count};
  else
    free(search.placed);
  hash_table_free(&search.visited, sizeof(struct hash));
  free(search.choices);
  region_free(&search.memory);
  return end;
}
