#include "checker/fs/replay/replay.h"

#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "checker/common/events.h"
#include "checker/common/names.h"
#include "checker/fs/replay/conflicts.h"
#include "checker/fs/replay/guesses.h"

#define DEPTH_MAX 3u                      /* maximum length of a chain of prerequisite operations */
#define SPACING 32u                       /* events between two checkpoints */
#define CERTAIN_AFTER (UINT32_C(1) << 16) /* decisions older than this many events may be made final */
/* maximum number of wasted executions allowed in addition to half the useful ones */
#define SPARE (UINT32_C(1) << 15)
#define LOOKS_A_TRY 64u             /* this many relevance tests cost as much as one execution */
#define ORIGINS_WITHIN 4096u        /* number of recent operations that are searched for renames */
#define AHEAD 8u                    /* prefetch distance, in operations */
#define BYTES_EACH UINT64_C(400)    /* upper bound on the memory per operation */
#define DEADLINE_CHECK_EVENTS 4096u /* events between two checks of the deadline */

/* An operation that has been invoked but not replayed yet. */
struct waiting_operation {
  uint32_t operation;
  uint32_t invoked; /* event of its invocation */
  bool observes;    /* it changes nothing */
  bool is_next;     /* it is being placed, after its prerequisites */
  struct reach reach;
};

struct pending_operations {
  struct waiting_operation *items;
  uint32_t count, capacity;
};

/* The state needed to resume replay from an event. */
struct checkpoint {
  uint32_t placed, lost;
  uint32_t oldest; /* invocation event of the oldest pending operation */
  uint64_t mark;
};

struct replay_run {
  const struct history *history;
  const uint32_t *events; /* the events, in the order to replay */
  uint32_t event_count;
  struct fs *fs;
  struct lookahead *lookahead;       /* created on first use */
  uint32_t event;                    /* index of the current event */
  uint32_t due;                      /* history event at which the current operation completed */
  struct pending_operations pending; /* operations with a known outcome, in invocation order */
  struct pending_operations lost;    /* operations with an unknown outcome */
  bool *placed;
  uint32_t *order, order_count;
  struct checkpoint *checkpoints;
  bool yielding; /* place the operation even if that makes a pending one impossible */
  uint64_t tries;
  struct guesses guesses;
  uint32_t farthest; /* furthest event at which replay got stuck */
  uint32_t changed;  /* event of the guess that is being changed, or UINT32_MAX */
  uint32_t certain;  /* decisions before this event are final */
};

static const struct operation *operation_of(const struct replay_run *run, uint32_t position) {
  return &run->history->operations[position];
}

static bool is_done(const struct replay_run *run, const struct waiting_operation *one) {
  return run->placed[one->operation];
}

/* ---- Replaying ---- */

static bool take(struct replay_run *run, const struct waiting_operation *one) {
  run->tries++;
  if (!fs_take(run->fs, operation_of(run, one->operation)))
    return false;
  run->placed[one->operation] = true;
  run->order[run->order_count++] = one->operation;
  return true;
}

/* Replays the pending reads that depend on `changed` and now match. */
static void absorb(struct replay_run *run, uint64_t changed) {
  for (uint32_t i = 0; i < run->pending.count; i++) {
    const struct waiting_operation *one = &run->pending.items[i];
    if ((one->reach.sees & changed) && one->observes && !is_done(run, one))
      take(run, one);
  }
}

static void return_to(struct replay_run *run, uint64_t mark, uint32_t placed) {
  while (run->order_count > placed)
    run->placed[run->order[--run->order_count]] = false;
  fs_return(run->fs, mark);
}

/* Returns the position of the first operation invoked after the current one completed. */
static uint32_t next_invoked(const struct replay_run *run) {
  return COUNT_WHILE(i, (uint32_t)run->history->count, operation_of(run, i)->invoke_event < run->due);
}

/* Returns the lookahead, creating it on first use. */
static struct lookahead *lookahead_of(struct replay_run *run) {
  if (!run->lookahead)
    run->lookahead = lookahead_new(run->history, run->fs);
  return run->lookahead;
}

/* Guesses whether the operation comes after the change that would make it impossible. */
static bool comes_late(struct replay_run *run, const struct waiting_operation *one, uint64_t changes) {
  const uint32_t id = GUESS_KINDS * one->operation + GUESS_LATE;
  return guesses_make(&run->guesses, run->event, id, 1, changes) > 0;
}

/* -- Pending operations ---------------------------------------------------------------------------------- */

static bool observes(const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  const struct answer *answer = operation->answer;
  return operation->outcome == OUTCOME_FAIL || !operation_is_mutation(args->kind) ||
         (args->kind == OPERATION_RENAME && text_equal(args->path, args->destination)) ||
         (args->kind == OPERATION_MKDIR && operation->outcome == OUTCOME_OK &&
          (answer->seen & SEEN_CREATOR) && answer->creator != operation->op_id);
}

static void wait_in(struct replay_run *run, struct pending_operations *pending, uint32_t position,
                    uint32_t event) {
  ARRAY_MAKE_ROOM(pending->items, pending->count, pending->capacity);
  const struct operation *operation = operation_of(run, position);
  pending->items[pending->count++] = (struct waiting_operation){.operation = position,
                                                                .invoked = event,
                                                                .observes = observes(operation),
                                                                .reach = reach_of(run->fs, operation)};
}

/* -- Operations that must come first --------------------------------------------------------------------- */

static bool place(struct replay_run *run, struct waiting_operation *one, unsigned depth);
static bool help(struct replay_run *run, struct waiting_operation *one, unsigned depth);

static bool is_open(const struct replay_run *run, const struct waiting_operation *one,
                    const struct waiting_operation *other) {
  return other != one && !other->is_next && !is_done(run, other);
}

static struct waiting_operation *find(const struct replay_run *run, uint32_t operation) {
  struct waiting_operation *one = run->pending.items;
  while (one->operation != operation)
    one++;
  return one;
}

/* Orders the operations that conflict with `one` and places those that come before it. Returns false if one
 * of them cannot be placed. */
static bool place_conflicts_first(struct replay_run *run, struct waiting_operation *one, unsigned depth,
                                  struct conflict_set *conflicts) {
  const uint32_t id = GUESS_KINDS * one->operation + GUESS_ORDER;
  if (one->observes || operation_of(run, one->operation)->outcome == OUTCOME_INFO)
    return true;
  uint64_t names = one->reach.names;
  for (uint32_t i = 0; i < run->pending.count; i++) {
    const struct waiting_operation *other = &run->pending.items[i];
    if (!(other->reach.names & names) || other->observes || !is_open(run, one, other) ||
        conflicts_include(conflicts, other->operation))
      continue;
    if (conflicts->count == 0)
      conflicts_add(conflicts, one->operation);
    if (conflicts_add(conflicts, other->operation) && (other->reach.names & ~names)) {
      names |= other->reach.names;
      i = UINT32_MAX; /* restart: earlier operations may conflict on the newly added name */
    }
  }
  if (conflicts->count <= 1 || !conflicts_order(conflicts, run->fs, lookahead_of(run), next_invoked(run),
                                                guesses_way(&run->guesses, id))) {
    conflicts->count = 0;
    return true;
  }
  if (conflicts->ways > 1)
    guesses_make(&run->guesses, run->event, id, conflicts->ways, one->reach.changes);
  for (uint32_t i = 0; i < conflicts->count; i++)
    find(run, conflicts->members[i])->is_next = true;
  bool good = true;
  for (uint32_t i = 0; conflicts->members[i] != one->operation && good; i++) {
    struct waiting_operation *member = find(run, conflicts->members[i]);
    if (!comes_late(run, member, member->reach.changes) && !is_done(run, member))
      good = (depth > 0 && place(run, member, depth - 1)) || run->yielding;
  }
  for (uint32_t i = 0; i < conflicts->count; i++)
    find(run, conflicts->members[i])->is_next = conflicts->members[i] == one->operation;
  return good;
}

/* Places a delete of an ancestor directory first, if the guess says that it came first. */
static bool place_removals_first(struct replay_run *run, const struct waiting_operation *one,
                                 unsigned depth) {
  const struct operation *operation = operation_of(run, one->operation);
  for (uint32_t i = 0; i < run->pending.count && operation->outcome == OUTCOME_OK; i++) {
    struct waiting_operation *other = &run->pending.items[i];
    const struct arguments *args = operation_of(run, other->operation)->arguments;
    if ((other->reach.changes & one->reach.sees) && !other->observes && args->kind == OPERATION_DELETE &&
        is_open(run, one, other) && path_is_below(operation->arguments->path, args->path) &&
        comes_late(run, one, other->reach.changes) && !place(run, other, depth - 1))
      return false;
  }
  return true;
}

static uint64_t version_at(struct replay_run *run, const struct operation *operation) {
  return reach_look(run->fs, operation->arguments->path).version;
}

/* Returns true if the name is about to change again, so that a listing of a later version need not show this
 * change. */
static bool is_passing(struct replay_run *run, const struct waiting_operation *one,
                       const struct operation *list) {
  const struct arguments *args = operation_of(run, one->operation)->arguments;
  bool passing = false;
  for (uint32_t i = 0; i < run->pending.count && !passing; i++) {
    const struct waiting_operation *other = &run->pending.items[i];
    passing = other != one && other->is_next && !other->observes && !is_done(run, other) &&
              (other->reach.changes & one->reach.changes) &&
              conflicts_share_path(args, operation_of(run, other->operation)->arguments);
  }
  return passing && version_at(run, list) + 2 <= list->answer->version;
}

/* Places all operations that must come before `one`. Returns false if that is impossible. */
static bool place_predecessors(struct replay_run *run, struct waiting_operation *one, unsigned depth) {
  const struct operation *operation = operation_of(run, one->operation);
  struct conflict_set conflicts = {.history = run->history};
  if (!place_conflicts_first(run, one, depth, &conflicts) ||
      (depth > 0 && !place_removals_first(run, one, depth)))
    return false;
  for (uint32_t i = 0; i < run->pending.count && !one->observes && !is_done(run, one); i++) {
    struct waiting_operation *other = &run->pending.items[i];
    const struct operation *later = operation_of(run, other->operation);
    if (!(other->reach.sees & one->reach.changes) || !is_open(run, one, other) ||
        conflicts_include(&conflicts, other->operation) || !reach_spoils(run->fs, operation, later) ||
        comes_late(run, other, one->reach.changes) ||
        (later->arguments->kind == OPERATION_LIST && is_passing(run, one, later)))
      continue;
    if (depth == 0 || (!place(run, other, depth - 1) && !run->yielding))
      return false;
  }
  return true;
}

/* -- Prerequisites --------------------------------------------------------------------------------------- */

/* Returns true if `other` is still pending and changes something that `one` depends on. */
static bool can_help(const struct replay_run *run, const struct waiting_operation *one,
                     const struct waiting_operation *other) {
  return (other->reach.changes & one->reach.sees) && !other->observes && is_open(run, one, other) &&
         arguments_related(operation_of(run, other->operation)->arguments,
                           operation_of(run, one->operation)->arguments);
}

/* Places one pending operation that brings the directory closer to the listing. With `any`, accepts any
 * change of the directory that does not contradict the listing. */
static bool approach(struct replay_run *run, const struct waiting_operation *one,
                     const struct pending_operations *pending, bool any, unsigned depth) {
  const struct operation *list = operation_of(run, one->operation);
  for (uint32_t i = 0; i < pending->count; i++) {
    struct waiting_operation *other = &pending->items[i];
    const struct operation *operation = operation_of(run, other->operation);
    const enum operation_kind kind = operation->arguments->kind;
    if (can_help(run, one, other) && kind != OPERATION_SET && kind != OPERATION_COMPLETE &&
        (any ? !reach_spoils(run->fs, operation, list) : reach_serves(run->fs, operation, list)) &&
        place(run, other, depth - 1))
      return true;
  }
  return false;
}

/* Advances the directory to the version that the listing shows, then replays the listing. */
static bool arrive(struct replay_run *run, const struct waiting_operation *one, unsigned depth) {
  const struct operation *list = operation_of(run, one->operation);
  while (!is_done(run, one) && version_at(run, list) < list->answer->version)
    if (!approach(run, one, &run->pending, false, depth) && !approach(run, one, &run->lost, false, depth) &&
        !approach(run, one, &run->pending, true, depth))
      return false;
  return is_done(run, one) || take(run, one);
}

/* Tries to make `one` fit by placing `other` and up to `depth` - 1 more operations first. */
static bool helps(struct replay_run *run, struct waiting_operation *one, struct waiting_operation *other,
                  unsigned depth) {
  const uint64_t mark = fs_mark(run->fs);
  const uint32_t placed = run->order_count;
  if (!can_help(run, one, other) ||
      reach_spoils(run->fs, operation_of(run, other->operation), operation_of(run, one->operation)))
    return false;
  if (place(run, other, depth - 1) &&
      (is_done(run, one) ||
       (place_predecessors(run, one, depth - 1) && (is_done(run, one) || take(run, one))) ||
       (depth > 1 && help(run, one, depth - 1))))
    return true;
  return_to(run, mark, placed);
  return false;
}

/* Tries to make `one` fit by placing up to `depth` other operations first. */
static bool help(struct replay_run *run, struct waiting_operation *one, unsigned depth) {
  const struct operation *operation = operation_of(run, one->operation);
  if (operation->arguments->kind == OPERATION_LIST && operation->outcome == OUTCOME_OK)
    return arrive(run, one, depth);
  for (uint32_t i = 0; i < run->pending.count; i++)
    if (helps(run, one, &run->pending.items[i], depth))
      return true;
  run->tries += run->lost.count / LOOKS_A_TRY;
  for (uint32_t i = run->lost.count; i-- > 0;)
    if (helps(run, one, &run->lost.items[i], depth))
      return true;
  return false;
}

/* Returns true if so many executions were wasted that the search should take over. The allowance is half the
 * number of placed operations, plus the smaller of SPARE and a third of the history's length. */
static bool is_hopeless(const struct replay_run *run) {
  const size_t third = run->history->count / 3;
  return run->tries > run->order_count + run->order_count / 2 + (third < SPARE ? third : SPARE);
}

/* Replays the operation now, preceded by whatever it needs. On failure, undoes everything and returns
 * false. */
static bool place(struct replay_run *run, struct waiting_operation *one, unsigned depth) {
  const uint64_t mark = fs_mark(run->fs);
  const uint32_t placed = run->order_count;
  one->is_next = true;
  bool fits = place_predecessors(run, one, depth);
  if (!fits)
    return_to(run, mark, placed);
  fits = fits && (is_done(run, one) || take(run, one));
  for (unsigned helpers = 1; helpers <= depth && !fits && !is_hopeless(run); helpers++) {
    fits = help(run, one, helpers);
    if (!fits)
      return_to(run, mark, placed);
  }
  one->is_next = false;
  if (fits)
    absorb(run, one->reach.changes);
  else
    return_to(run, mark, placed);
  return fits;
}

/* -- Backtracking ---------------------------------------------------------------------------------------- */

/* Rolls back to the last checkpoint at or before `event`. */
static void go_back(struct replay_run *run, uint32_t event) {
  const struct checkpoint *checkpoint = &run->checkpoints[event / SPACING];
  run->event = event / SPACING * SPACING;
  return_to(run, checkpoint->mark, checkpoint->placed);
  guesses_forget(&run->guesses, run->event);
  run->pending.count = 0;
  run->lost.count = checkpoint->lost;
  for (uint32_t i = checkpoint->oldest; i < run->event; i++) {
    const uint32_t position = run->events[i] / 2;
    const struct operation *operation = operation_of(run, position);
    if (run->events[i] % 2 == 0 && operation->outcome != OUTCOME_INFO && operation_matters(operation) &&
        !run->placed[position])
      wait_in(run, &run->pending, position, i);
  }
}

/* Returns the state that keeps the operation from fitting, including the paths from which that state was
 * renamed. */
static uint64_t defects_of(struct replay_run *run, uint32_t position) {
  const uint32_t count = run->order_count, first = count > ORIGINS_WITHIN ? count - ORIGINS_WITHIN : 0;
  uint64_t defects = reach_of_defects(run->fs, operation_of(run, position));
  for (uint32_t i = count; i-- > first;)
    defects = reach_of_origin(run->fs, operation_of(run, run->order[i]), defects);
  return defects;
}

/* Handles an operation that does not fit by changing a guess and going back to it. Returns false to give
 * up. */
static bool recover(struct replay_run *run, uint32_t position) {
  if (run->event > run->farthest) {
    run->farthest = run->event;
    run->changed = UINT32_MAX; /* replay got further, so keep the last change */
    guesses_suspect(&run->guesses, run->history, position, defects_of(run, position),
                    reach_of(run->fs, operation_of(run, position)).sees);
  }
  const struct guess *guess;
  do
    guess = is_hopeless(run) ? NULL : guesses_change(&run->guesses);
  while (guess && guess->event < run->certain);
  if (!guess || run->changed < run->certain)
    return false;
  go_back(run, guess->event < run->changed ? guess->event : run->changed);
  run->changed = guess->event;
  return true;
}

/* -- The main loop --------------------------------------------------------------------------------------- */

static void begin(struct replay_run *run, uint32_t position) {
  const struct operation *operation = operation_of(run, position);
  if (position + AHEAD < run->history->count) {
    __builtin_prefetch(operation[AHEAD].arguments);
    __builtin_prefetch(operation[AHEAD].answer);
  }
  if (!operation_matters(operation))
    return;
  if (operation->outcome == OUTCOME_INFO)
    wait_in(run, &run->lost, position, run->event);
  else if (!observes(operation) || !take(run, &(struct waiting_operation){.operation = position}))
    wait_in(run, &run->pending, position, run->event);
}

/* Returns true if later operations match better with the effect that this operation would have now than
 * without it. */
static bool was_seen(struct replay_run *run, const struct waiting_operation *one) {
  const struct arguments *args = operation_of(run, one->operation)->arguments;
  const uint32_t ended = operation_of(run, one->operation)->complete_event;
  const struct text names[] = {args->path, args->destination};
  struct standing without[ARRAY_SIZE(names)], with[ARRAY_SIZE(names)];
  const uint64_t mark = fs_mark(run->fs);
  const uint32_t placed = run->order_count;
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    without[i] = reach_look(run->fs, names[i]);
  if (!take(run, one))
    return false;
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    with[i] = reach_look(run->fs, names[i]);
  return_to(run, mark, placed);
  int preference = 0;
  for (size_t i = 0; i < ARRAY_SIZE(names) && preference == 0; i++)
    if (with[i].creator != without[i].creator || with[i].version != without[i].version)
      preference =
          lookahead_choose(lookahead_of(run), next_invoked(run), ended, names[i], &with[i], &without[i]);
  return preference > 0;
}

/* Handles the completion of an operation with an unknown outcome. If it took effect, it most likely did so by
 * now. */
static void lose(struct replay_run *run, uint32_t position) {
  uint32_t i = run->lost.count;
  while (i > 0 && run->lost.items[i - 1].operation != position)
    i--;
  if (i == 0 || run->placed[position])
    return;
  struct waiting_operation *one = &run->lost.items[i - 1];
  const uint32_t id = GUESS_KINDS * position + GUESS_ORDER;
  const bool otherwise = guesses_make(&run->guesses, run->event, id, 1, one->reach.changes) > 0;
  if (was_seen(run, one) != otherwise)
    place(run, one, DEPTH_MAX);
}

/* Handles a completion. Returns false if the operation cannot be replayed. */
static bool end(struct replay_run *run, uint32_t position) {
  struct pending_operations *pending = &run->pending;
  run->due = operation_of(run, position)->complete_event;
  if (operation_of(run, position)->outcome == OUTCOME_INFO) {
    lose(run, position);
    return true;
  }
  uint32_t i = 0;
  while (i < pending->count && pending->items[i].operation != position)
    i++;
  if (i == pending->count)
    return true; /* the checker ignores the operation, or it has already been replayed */
  if (!run->placed[position] && !place(run, &pending->items[i], DEPTH_MAX)) {
    run->yielding = true;
    const bool fits = place(run, &pending->items[i], DEPTH_MAX);
    run->yielding = false;
    if (!fits)
      return false;
  }
  pending->count--;
  memmove(&pending->items[i], &pending->items[i + 1], (pending->count - i) * sizeof *pending->items);
  return true;
}

static void note_checkpoint(struct replay_run *run) {
  const struct checkpoint checkpoint = {.placed = run->order_count,
                                        .lost = run->lost.count,
                                        .oldest =
                                            run->pending.count ? run->pending.items[0].invoked : run->event,
                                        .mark = fs_mark(run->fs)};
  run->checkpoints[run->event / SPACING] = checkpoint;
}

/* Makes old decisions final and frees their undo log. */
static void make_certain(struct replay_run *run) {
  if (run->event < run->certain + 2 * CERTAIN_AFTER)
    return;
  run->certain = run->event - CERTAIN_AFTER;
  fs_make_certain(run->fs, run->checkpoints[run->certain / SPACING].mark);
}

static bool follow(struct replay_run *run, int64_t deadline_ns) {
  while (run->event < run->event_count) {
    if (run->event % SPACING == 0)
      note_checkpoint(run);
    if (run->event % DEADLINE_CHECK_EVENTS == 0) {
      if (time_running_ns() > deadline_ns)
        return false;
      make_certain(run);
    }
    const uint32_t position = run->events[run->event] / 2;
    if (run->events[run->event] % 2 == 0) {
      begin(run, position);
    } else if (!end(run, position)) {
      if (!recover(run, position))
        return false;
      continue;
    }
    run->event++;
  }
  return true;
}

/* Returns true if every required operation was placed, which makes the order a linearization. */
static bool is_complete(const struct replay_run *run) {
  bool complete = true;
  for (uint32_t i = 0; i < run->history->count && complete; i++) {
    const struct operation *operation = operation_of(run, i);
    complete = run->placed[i] || operation->outcome == OUTCOME_INFO || !operation_matters(operation);
  }
  return complete;
}

void replay_history(const struct history *history, const uint32_t *events, uint32_t event_count,
                    int64_t deadline_ns, uint64_t memory_limit, struct replay_result *result) {
  *result = (struct replay_result){0};
  if (history->count * BYTES_EACH > memory_limit)
    return;
  const size_t checkpoint_count = event_count / SPACING + 1;
  struct replay_run run = {
      .history = history, .events = events, .event_count = event_count, .fs = fs_new(history)};
  run.placed = xcalloc(history->count + 1, sizeof *run.placed);
  run.order = xmalloc((history->count + 1) * sizeof *run.order);
  run.checkpoints = xmalloc(checkpoint_count * sizeof *run.checkpoints);
  if (follow(&run, deadline_ns) && is_complete(&run)) {
    result->order = run.order;
    result->order_count = run.order_count;
    run.order = NULL;
  }
  result->replayed = run.tries;
  result->peak_bytes = fs_bytes(run.fs) + lookahead_bytes(run.lookahead) +
                       history->count * (sizeof *run.placed + sizeof *run.order) +
                       checkpoint_count * sizeof *run.checkpoints;
  lookahead_free(run.lookahead);
  fs_free(run.fs);
  free(run.placed);
  free(run.order);
  free(run.checkpoints);
  free(run.pending.items);
  free(run.lost.items);
  guesses_free(&run.guesses);
}
