#include "checker/bench/reference.h"

#include <stdlib.h>
#include <string.h>

#include "checker/fs/model/model.h"
#include "checker/fs/model/step.h"
#include "checker/fs/model/tree.h"

/* An entry in the linked list of invocations and completions of operations that are not linearized yet. */
struct reference_moment {
  uint32_t next, previous;
  uint32_t step;
  /* for an invocation, the index of its completion; otherwise, or if the outcome is unknown, NONE */
  uint32_t partner;
  bool invocation;
};

struct reference_choice {
  uint32_t moment;
  uint32_t tree_mark;
};

/* A configuration that has been visited. */
struct entered {
  struct entered *next;
  struct hash state;
  uint64_t linearized[];
};

/* The list of visited configurations that share a hash. */
struct entered_list {
  uint64_t hash;
  struct entered *first;
};

struct reference {
  struct problem *problem;
  struct tree tree;
  struct reference_moment *moments; /* moments[0] is the list head */
  struct reference_choice *choices;
  uint32_t choice_count;
  uint32_t due; /* number of completed operations that are not linearized yet */
  bool *placed;
  uint64_t *linearized;
  size_t words;
  struct hash linearized_hash;
  struct hash_table entered; /* elements are struct entered_list */
  size_t entered_count;
  uint64_t bytes;
};

/* -- The event list -------------------------------------------------------------------------------------- */

static void build_moments(struct reference *reference) {
  const struct problem *problem = reference->problem;
  uint32_t *invocations = xmalloc((problem->step_count + (size_t)1) * sizeof *invocations);
  uint32_t count = 1;
  reference->moments = xmalloc((problem->event_count + (size_t)1) * sizeof *reference->moments);
  struct reference_moment *moments = reference->moments;
  moments[0] = (struct reference_moment){.step = NONE, .partner = NONE};
  for (uint32_t i = 0; i < problem->event_count; i++) {
    const struct event *event = &problem->events[i];
    const bool invocation = event->kind == EVENT_INVOKE;
    if (!invocation && problem->steps[event->step].role == ROLE_UNKNOWN)
      continue; /* this event is an inferred deadline, not a recorded completion */
    moments[count] = (struct reference_moment){
        .previous = count - 1, .step = event->step, .partner = NONE, .invocation = invocation};
    moments[count - 1].next = count;
    if (invocation) {
      invocations[event->step] = count;
    } else {
      moments[invocations[event->step]].partner = count;
      reference->due++;
    }
    count++;
  }
  moments[count - 1].next = 0;
  moments[0].previous = count - 1;
  free(invocations);
}

static void take_out(struct reference_moment *moments, uint32_t at) {
  moments[moments[at].previous].next = moments[at].next;
  moments[moments[at].next].previous = moments[at].previous;
}

static void put_back(struct reference_moment *moments, uint32_t at) {
  moments[moments[at].previous].next = at;
  moments[moments[at].next].previous = at;
}

static void mark(struct reference *reference, uint32_t step, bool linearized) {
  const struct hash key = step_key(reference->problem, step);
  reference->placed[step] = linearized;
  reference->linearized[step / 64] ^= UINT64_C(1) << step % 64;
  reference->linearized_hash = linearized ? hash_sum(reference->linearized_hash, key)
                                          : hash_difference(reference->linearized_hash, key);
}

/* ---- The memo ---- */

/* Records the current configuration. Returns false if it was visited before. */
static bool enter(struct reference *reference) {
  const struct hash state = tree_hash(&reference->tree);
  /* The hash only selects the list; the sets are then compared exactly. */
  struct entered_list *list =
      hash_table_add(&reference->entered, sizeof *list, state.b ^ reference->linearized_hash.a);
  const size_t size = reference->words * sizeof(uint64_t);
  for (const struct entered *at = list->first; at; at = at->next)
    if (at->state.a == state.a && at->state.b == state.b &&
        memcmp(at->linearized, reference->linearized, size) == 0)
      return false;
  struct entered *entered = xmalloc(sizeof *entered + size);
  entered->next = list->first;
  entered->state = state;
  memcpy(entered->linearized, reference->linearized, size);
  list->first = entered;
  reference->entered_count++;
  reference->bytes += sizeof *entered + size;
  return true;
}

/* ---- The search ---- */

/* Linearizes the operation of an invocation if its result matches the state and the new configuration has not
 * been visited. */
static bool linearize(struct reference *reference, uint32_t at) {
  const struct reference_moment *moment = &reference->moments[at];
  const struct step *step = &reference->problem->steps[moment->step];
  struct guard guard;
  const enum fit fit = model_try(&reference->tree, step, reference->placed, &guard);
  if (fit == FIT_NO || (fit == FIT_QUIET && step->role == ROLE_UNKNOWN))
    return false;
  const struct reference_choice choice = {at, tree_mark(&reference->tree)};
  mark(reference, moment->step, true);
  if (fit == FIT_CHANGE)
    model_apply(&reference->tree, step, reference->placed);
  if (!enter(reference)) {
    tree_undo(&reference->tree, choice.tree_mark);
    mark(reference, moment->step, false);
    return false;
  }
  reference->choices[reference->choice_count++] = choice;
  take_out(reference->moments, at);
  if (moment->partner != NONE) {
    take_out(reference->moments, moment->partner);
    reference->due--;
  }
  return true;
}

/* Undoes the last choice and returns its position in the event list. */
static uint32_t take_back(struct reference *reference) {
  const struct reference_choice choice = reference->choices[--reference->choice_count];
  const struct reference_moment *moment = &reference->moments[choice.moment];
  if (moment->partner != NONE) {
    put_back(reference->moments, moment->partner);
    reference->due++;
  }
  put_back(reference->moments, choice.moment);
  tree_undo(&reference->tree, choice.tree_mark);
  mark(reference, moment->step, false);
  return choice.moment;
}

#define LOOK_INTERVAL 1024 /* iterations between two checks of the deadline */

static enum verdict walk(struct reference *reference, int64_t deadline_ns, uint64_t memory_budget,
                         struct reference_result *result) {
  uint32_t at = reference->moments[0].next;
  for (uint64_t looked = 0; reference->due > 0; looked++) {
    if (looked % LOOK_INTERVAL == 0 && time_running_ns() > deadline_ns)
      return VERDICT_UNKNOWN;
    if (reference->bytes + tree_bytes(&reference->tree) > memory_budget) {
      result->out_of_memory = true;
      return VERDICT_UNKNOWN;
    }
    if (at != 0 && reference->moments[at].invocation)
      at = linearize(reference, at) ? reference->moments[0].next : reference->moments[at].next;
    else if (reference->choice_count == 0)
      return VERDICT_INVALID;
    else
      at = reference->moments[take_back(reference)].next;
  }
  return VERDICT_VALID;
}

static void close_reference(struct reference *reference) {
  for (size_t i = 0; i < hash_table_places(&reference->entered); i++) {
    const struct entered_list *list = hash_table_at(&reference->entered, sizeof *list, i);
    for (struct entered *at = list ? list->first : NULL, *next; at; at = next) {
      next = at->next;
      free(at);
    }
  }
  hash_table_free(&reference->entered, sizeof(struct entered_list));
  free(reference->linearized);
  free(reference->placed);
  free(reference->choices);
  free(reference->moments);
  tree_free(&reference->tree);
  problem_free(reference->problem);
}

void reference_check(const struct history *history, int64_t time_budget_ns, uint64_t memory_budget,
                     struct reference_result *result) {
  *result = (struct reference_result){0};
  const int64_t began_ns = time_running_ns();
  uint32_t *positions = xmalloc((history->count + 1) * sizeof *positions);
  for (size_t i = 0; i < history->count; i++)
    positions[i] = (uint32_t)i;
  struct reference reference = {.problem =
                                    problem_new(history, positions, (uint32_t)history->count, NULL, true)};
  free(positions);
  const uint32_t steps = reference.problem->step_count;
  tree_init(&reference.tree, reference.problem);
  build_moments(&reference);
  reference.words = steps / 64 + 1;
  reference.linearized = xcalloc(reference.words, sizeof *reference.linearized);
  reference.placed = xcalloc(steps + (size_t)1, sizeof *reference.placed);
  reference.choices = xmalloc((steps + (size_t)1) * sizeof *reference.choices);
  reference.bytes = reference.problem->bytes +
                    steps * (2 * sizeof(struct reference_moment) + sizeof(struct reference_choice));
  result->verdict = walk(&reference, began_ns + time_budget_ns, memory_budget, result);
  result->seconds = (double)(time_running_ns() - began_ns) / (double)NS_PER_S;
  result->states = reference.entered_count;
  result->peak_bytes = reference.bytes + tree_bytes(&reference.tree) +
                       reference.entered.capacity * sizeof(struct entered_list);
  close_reference(&reference);
}
