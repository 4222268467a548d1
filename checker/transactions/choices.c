#include "checker/transactions/choices.h"

#include <stdlib.h>

/* A nogood is known by its offset in `nogoods`. */
struct nogood {
  uint32_t member_count, premise_count;
  uint32_t next_watcher;
  bool is_learnt, is_traced;
  uint32_t items[]; /* The members, and then the premises */
};

static struct nogood *nogood_at(const struct chain_choices *choices, uint32_t offset) {
  assert(offset < choices->nogoods.count);
  return (struct nogood *)(void *)(choices->nogoods.items + offset);
}

static void add_choice(struct chain_choices *choices, uint32_t first, uint32_t second) {
  ARRAY_MAKE_ROOM(choices->all, choices->count, choices->capacity);
  choices->all[choices->count] =
      (struct chain_choice){first, second, choices->latest[second], NONE, NONE, NONE, false};
  choices->latest[second] = choices->count++;
}

uint32_t chain_choices_find(struct chain_choices *choices, uint32_t first, uint32_t second) {
  /* Both chains list the pair, so the shorter list ends the search. */
  for (uint32_t one = choices->latest[second], other = choices->latest[first]; one != NONE && other != NONE;
       one = choices->all[one].previous, other = choices->all[other].previous) {
    if (choices->all[one].first == first)
      return one;
    if (choices->all[other].first == second)
      return other ^ 1;
  }
  add_choice(choices, first, second);
  add_choice(choices, choices->all[choices->count - 1].second, first);
  return choices->count - 2;
}

/* Returns the greatest depth of the members that are made. */
static uint32_t depth_of(const struct chain_choices *choices, uint32_t offset) {
  const struct nogood *nogood = nogood_at(choices, offset);
  uint32_t greatest = 0;
  for (uint32_t i = 0; i < nogood->member_count; i++) {
    const uint32_t depth = choices->all[nogood->items[i]].depth;
    greatest = depth != NONE && depth > greatest ? depth : greatest;
  }
  return greatest;
}

void chain_choices_make(struct chain_choices *choices, uint32_t choice, uint32_t reason) {
  assert(choices->all[choice].depth == NONE && choices->all[choice ^ 1].depth == NONE);
  choices->all[choice].reason = reason;
  choices->all[choice].depth = reason == NONE ? ++choices->guess_count : depth_of(choices, reason);
  if (choices->all[choice].depth > 0)
    numbers_add(&choices->made, choice);
}

/* ---- Nogoods ---- */

static uint32_t add_nogood(struct chain_choices *choices, bool is_learnt) {
  const uint32_t offset = choices->nogoods.count;
  for (size_t size = 0; size < sizeof(struct nogood); size += sizeof offset)
    numbers_add(&choices->nogoods, 0);
  *nogood_at(choices, offset) =
      (struct nogood){choices->members.count, choices->premises.count, NONE, is_learnt, false};
  for (uint32_t i = 0; i < choices->members.count; i++)
    numbers_add(&choices->nogoods, choices->members.items[i]);
  for (uint32_t i = 0; i < choices->premises.count; i++)
    numbers_add(&choices->nogoods, choices->premises.items[i]);
  choices->members.count = choices->premises.count = 0;
  return offset;
}

uint32_t chain_choices_add_cycle(struct chain_choices *choices) {
  return add_nogood(choices, false);
}

/* Each learnt nogood watches one member that is not made. */
static void watch(struct chain_choices *choices, uint32_t offset, uint32_t member) {
  assert(choices->all[member].depth == NONE);
  nogood_at(choices, offset)->next_watcher = choices->all[member].watcher;
  choices->all[member].watcher = offset;
}

uint32_t chain_choices_find_nogood(struct chain_choices *choices, uint32_t choice) {
  while (choices->all[choice].watcher != NONE) {
    const uint32_t offset = choices->all[choice].watcher;
    const struct nogood *nogood = nogood_at(choices, offset);
    uint32_t i = 0;
    while (i < nogood->member_count &&
           (nogood->items[i] == choice || choices->all[nogood->items[i]].depth != NONE))
      i++;
    if (i == nogood->member_count)
      return offset;
    choices->all[choice].watcher = nogood->next_watcher;
    watch(choices, offset, nogood->items[i]);
  }
  return NONE;
}

/* ---- Conflicts ---- */

/* Makes a nogood a premise of the next. Returns the number of members at `depth` that this marks. */
static uint32_t add_premise(struct chain_choices *choices, uint32_t offset, uint32_t depth) {
  const struct nogood *nogood = nogood_at(choices, offset);
  uint32_t count = 0;
  numbers_add(&choices->premises, offset);
  for (uint32_t i = 0; i < nogood->member_count; i++) {
    struct chain_choice *member = &choices->all[nogood->items[i]];
    if (member->depth == NONE || member->depth == 0 || member->is_marked)
      continue;
    member->is_marked = true;
    count += member->depth == depth;
    if (member->depth < depth)
      numbers_add(&choices->members, nogood->items[i]);
  }
  return count;
}

static void undo(struct chain_choices *choices, uint32_t depth) {
  struct numbers *made = &choices->made;
  uint32_t kept = made->count;
  while (choices->guess_count >= depth)
    choices->guess_count -= choices->all[made->items[--kept]].reason == NONE;
  for (uint32_t i = kept; i < made->count; i++)
    if (choices->all[made->items[i]].depth < depth)
      made->items[kept++] = made->items[i];
    else
      choices->all[made->items[i]].depth = NONE;
  made->count = kept;
}

uint32_t chain_choices_resolve(struct chain_choices *choices, uint32_t one, uint32_t other) {
  const uint32_t depth = depth_of(choices, depth_of(choices, one) > depth_of(choices, other) ? one : other);
  uint32_t open = add_premise(choices, one, depth), culprit = NONE;
  open += add_premise(choices, other, depth);
  if (depth == 0)
    return NONE;
  for (uint32_t at = choices->made.count; open > 0;) {
    assert(at > 0);
    culprit = choices->made.items[--at];
    struct chain_choice *choice = &choices->all[culprit];
    if (!choice->is_marked || choice->depth != depth)
      continue;
    choice->is_marked = false;
    if (--open > 0)
      open += add_premise(choices, choice->reason, depth);
  }
  for (uint32_t i = 0; i < choices->members.count; i++)
    choices->all[choices->members.items[i]].is_marked = false;
  numbers_add(&choices->members, culprit);
  undo(choices, depth);
  watch(choices, add_nogood(choices, true), culprit);
  return culprit;
}

void chain_choices_trace(struct chain_choices *choices, bool *transactions, bool *chains) {
  for (struct numbers *pending = &choices->premises; pending->count > 0;) {
    struct nogood *nogood = nogood_at(choices, pending->items[--pending->count]);
    if (nogood->is_traced)
      continue;
    nogood->is_traced = true;
    for (uint32_t i = 0; i < nogood->member_count; i++) {
      const struct chain_choice *member = &choices->all[nogood->items[i]];
      chains[member->first] = chains[member->second] = true;
      if (member->depth == 0)
        numbers_add(pending, member->reason);
    }
    for (uint32_t i = nogood->member_count; i < nogood->member_count + nogood->premise_count; i++)
      if (nogood->is_learnt)
        numbers_add(pending, nogood->items[i]);
      else
        transactions[nogood->items[i]] = true;
  }
}

uint64_t chain_choices_bytes(const struct chain_choices *choices) {
  return choices->capacity * sizeof *choices->all +
         choices->nogoods.capacity * sizeof *choices->nogoods.items;
}

void chain_choices_free(struct chain_choices *choices) {
  free(choices->all);
  free(choices->latest);
  free(choices->made.items);
  free(choices->nogoods.items);
  free(choices->members.items);
  free(choices->premises.items);
}
