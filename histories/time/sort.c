/* sort.c: orders the events of a history by their times, in place.
 *
 * At equal times, invocations come before completions, so that no order is made up. A process that goes on to
 * its next operation within one tick of the clock then overlaps itself. Its events form a *chain*, which can
 * stand between the invocations and the completions of all others. That is exact for one chain at a time, but
 * a second one follows the first without evidence. A process has one operation at a time, so one that still
 * overlaps gets a spare process. */
#include <inttypes.h>
#include <stdlib.h>

#include "histories/arena.h"
#include "histories/time/event_times.h"

/* The order of events with the same time. It is kept in `billionths`, which the conversion has used up. */
enum { RANK_EARLY_COMPLETION, RANK_INVOCATION, RANK_CHAIN, RANK_COMPLETION };

struct process_use {
  uint64_t process;
  int64_t last_ns;  /* Of its last invocation in the file */
  bool is_unsorted; /* One was earlier than the previous one. */
  bool is_known, is_busy;
};

struct event_sorter {
  struct event_times *times;
  struct hash_table processes; /* Table of struct process_use */
  struct bytes scratch;
  int64_t first_spare;
  size_t most_chains; /* At one time */
};

static struct process_use *use_of(struct event_sorter *sorter, const struct timed_event *event) {
  return hash_table_add(&sorter->processes, sizeof(struct process_use),
                        (uint64_t)event_operation(sorter->times, event)->process);
}

/* ---- Sorting ---- */

static void rank_invocation(struct event_sorter *sorter, struct timed_event *event) {
  struct history *history = sorter->times->history;
  struct operation *operation = event_operation(sorter->times, event);
  struct process_use *use = use_of(sorter, event);
  use->is_unsorted |= use->is_known && event->time.whole < use->last_ns;
  if (sorter->times->order == ORDER_OF_MERGED_LINES && use->is_unsorted && history->sessionless_line == 0) {
    history->sessionless_line = event->line;
    warnings_add(
        &history->warnings, WARNING_DOUBTFUL_ORDER,
        "%s:%" PRIu32
        ": the time of this process goes back, so another client's log is taken to begin here; if the clock was set back instead, the verdict means nothing",
        sorter->times->name, event->line);
  }
  use->is_known = true;
  use->last_ns = operation->invoke_time_ns = event->time.whole;
  operation->complete_time_ns = INT64_MAX;
  if (operation->process >= sorter->first_spare && operation->process < INT32_MAX)
    sorter->first_spare = operation->process + 1;
}

static int rank_completion(const struct event_times *times, struct timed_event *event) {
  struct operation *operation = event_operation(times, event);
  if (operation->outcome == OUTCOME_INFO &&
      (!time_has_value(&event->time) || event->time.whole < operation->invoke_time_ns ||
       (event->time.whole == operation->invoke_time_ns && !operation->may_be_result))) {
    event->time = time_of_integer(operation->invoke_time_ns, UNIT_NS);
    event->time.billionths =
        RANK_INVOCATION; /* It leaves the operation open, but lets its process continue. */
  } else if (event->time.whole < operation->invoke_time_ns) {
    return event_times_defect(
        times, event,
        "the operation returns before it is called; take both times from one monotonic clock, or give a duration its role with --member NAME=duration");
  } else {
    const bool is_early =
        (operation->outcome == OUTCOME_INFO && !operation->may_be_result) ||
        (times->order == ORDER_OF_HALF_OPEN_RECORDS && event->time.whole > operation->invoke_time_ns);
    event->time.billionths = is_early ? RANK_EARLY_COMPLETION : RANK_COMPLETION;
  }
  operation->complete_time_ns = event->time.whole;
  return 0;
}

static int rank_events(struct event_sorter *sorter) {
  const struct event_times *times = sorter->times;
  struct nemesis_event *nemesis = times->history->nemesis;
  for (struct timed_event *event = times->all; event < times->all + times->count; event++) {
    event->time.billionths = RANK_INVOCATION;
    if (event->owner == OF_NEMESIS) {
      if (!time_has_value(&event->time))
        event->time.whole = event > times->all ? event[-1].time.whole : INT64_MIN;
      nemesis++->time_ns = event->time.whole;
    } else if (!time_has_value(&event->time) && event_needs_time(times, event)) {
      return event_times_defect(
          times, event,
          "--merge-by-time needs a readable time on this line; name its member with --member NAME=time, or see docs/reference/times.md for the spellings");
    } else if (event_is_invocation(event)) {
      rank_invocation(sorter, event);
    } else if (rank_completion(times, event) != 0) {
      return ERR_BAD_INPUT;
    }
  }
  return 0;
}

static bool is_before(const struct timed_event *a, const struct timed_event *b) {
  return a->time.whole < b->time.whole ||
         (a->time.whole == b->time.whole && a->time.billionths < b->time.billionths);
}

/* A stable merge sort that moves only the events where the halves overlap. Files are nearly sorted, so it
 * needs a fraction of the time and memory of qsort(). */
static void sort_events(struct timed_event *events, size_t count, struct bytes *scratch) {
  if (count <= 32) {
    for (size_t i = 1, at; i < count; i++) {
      const struct timed_event event = events[i];
      for (at = i; at > 0 && is_before(&event, &events[at - 1]); at--)
        events[at] = events[at - 1];
      events[at] = event;
    }
    return;
  }
  struct timed_event *right = events + count / 2, *to = right;
  sort_events(events, count / 2, scratch);
  sort_events(right, count - count / 2, scratch);
  while (to > events && is_before(right, to - 1))
    to--;
  const size_t size = (size_t)(right - to) * sizeof *to;
  const struct timed_event *left = memcpy(bytes_reserve(scratch, size + 1), to, size);
  while (to < right)
    *to++ = right < events + count && is_before(right, left) ? *right++ : *left++;
}

/* ---- Chains ---- */

static int64_t process_of(const struct event_times *times, const struct timed_event *event) {
  return event->owner == OF_NEMESIS ? NO_PROCESS : event_operation(times, event)->process;
}

static int compare_in_process(const void *a, const void *b, void *times) {
  const struct timed_event *x = a, *y = b;
  if (process_of(times, x) != process_of(times, y) || process_of(times, x) == NO_PROCESS)
    return COMPARE(process_of(times, x), process_of(times, y)) ?: COMPARE(x->owner, y->owner);
  const struct operation *of_x = event_operation(times, x), *of_y = event_operation(times, y);
  return COMPARE(of_x->invoke_time_ns, of_y->invoke_time_ns) ?: COMPARE(of_x->complete_time_ns, of_y->complete_time_ns) ?: COMPARE(x->owner, y->owner);
}

/* Returns true if the events of one process at one time have a known order, with a completion before an
 * invocation. */
static bool is_chain(struct event_sorter *sorter, const struct timed_event *begin,
                     const struct timed_event *end) {
  size_t instant = 0; /* Only the order of the file can order two operations that take no time. */
  bool goes_on = false;
  if (process_of(sorter->times, begin) == NO_PROCESS)
    return false;
  for (const struct timed_event *event = begin + 1; event < end; event++) {
    if (event_is_invocation(event) == event_is_invocation(event - 1))
      return false;
    instant += !event_is_invocation(event);
    goes_on |= event[-1].time.billionths == RANK_COMPLETION;
  }
  return goes_on && (instant <= 1 || !use_of(sorter, begin)->is_unsorted);
}

static int compare_owners(const void *a, const void *b) {
  const struct timed_event *x = a, *y = b;
  return COMPARE(x->owner, y->owner);
}

/* Reorders the events of one time. */
static void order_chains(struct event_sorter *sorter, struct timed_event *events, size_t count) {
  struct history_clock *clock = &sorter->times->history->clock;
  size_t chains = 0;
  qsort_r(events, count, sizeof *events, compare_in_process, sorter->times);
  for (size_t begin = 0, end = 0; begin < count && chains < sorter->most_chains; begin = end) {
    while (end < count &&
           process_of(sorter->times, &events[end]) == process_of(sorter->times, &events[begin]))
      end++;
    if (!is_chain(sorter, events + begin, events + end))
      continue;
    if (++chains > 1 && clock->tied_line == 0)
      clock->tied_line = events[begin].line;
    for (size_t i = begin; i < end; i++)
      events[i].time.billionths = RANK_CHAIN;
  }
  if (chains == 0) /* Keep the order of the file, because certificates name the indexes. */
    qsort(events, count, sizeof *events, compare_owners);
  sort_events(events, count, &sorter->scratch);
}

/* Records of objects are concurrent when they touch, as in Porcupine, unless the level needs the order of
 * each process.
 */
static size_t most_chains(const struct event_times *times) {
  if (consistency_needs_processes(times->history->conventions.consistency))
    return SIZE_MAX;
  return times->order == ORDER_OF_MERGED_LINES || family_traits[history_family(times->history)].has_isolation;
}

/* ---- The history in its new order ---- */

static int compare_nemesis(const void *a, const void *b) {
  const struct nemesis_event *x = a, *y = b;
  return COMPARE(x->time_ns, y->time_ns) ?: COMPARE(x->index, y->index);
}

static void swap_operations(struct history *history, size_t a, size_t b) {
  const struct operation operation = history->operations[a];
  history->operations[a] = history->operations[b];
  history->operations[b] = operation;
  for (const struct member_candidate *candidate = history->candidates; candidate;
       candidate = candidate->next) {
    const struct text value = candidate->values[a];
    candidate->values[a] = candidate->values[b];
    candidate->values[b] = value;
  }
}

/* Numbers the events, and moves the operations into the order of their invocations. */
static void renumber(const struct event_times *times) {
  struct history *history = times->history;
  uint32_t *places = xcalloc(history->count + 1, sizeof *places), invocations = 0, nemesis = 0;
  if (history->nemesis_count > 0)
    qsort(history->nemesis, history->nemesis_count, sizeof *history->nemesis, compare_nemesis);
  for (uint32_t index = 0; index < times->count; index++) {
    struct timed_event *event = &times->all[index];
    if (event->owner == OF_NEMESIS) {
      history->nemesis[nemesis++].index = index;
      continue;
    }
    struct operation *operation = event_operation(times, event);
    if (event_is_invocation(event)) {
      places[event->owner / 2] = invocations++;
      operation->invoke_index = index;
      operation->invoke_event = index - nemesis;
      operation->complete_time_ns = 0;
    } else {
      operation->complete_index = index;
      operation->complete_event = index - nemesis;
    }
    event->owner = 2 * places[event->owner / 2] + event->owner % 2;
  }
  assert(invocations == history->count);
  history->arena->next_index = times->count;
  for (uint32_t i = 0; i < history->count; i++)
    for (uint32_t place; (place = places[i]) != i;) {
      swap_operations(history, i, place);
      places[i] = places[place];
      places[place] = place;
    }
  free(places);
}

/* A process that waits for each response has its operations in order, even within one tick. */
static void keep_process_order(const struct event_times *times, const struct timed_event *overlap) {
  struct history *history = times->history;
  struct error refusal;
  error_set(
      &refusal, ERR_BAD_INPUT,
      "line %" PRIu32
      ": this operation begins when another one of its process ends, and the history is invalid if "
      "they happened in that order, as --consistency ordered-sequential shows; record finer times, or give the "
      "process the role " NAME_IGNORED " with --member if they may be concurrent",
      overlap->line);
  struct other_times *order = event_times_recorded(times, refusal.message);
  int64_t *processes = history_allocate(history, history->count * sizeof *processes);
  for (size_t i = 0; i < history->count; i++)
    processes[i] = history->operations[i].process;
  order->processes = processes;
  history->process_order = order;
}

static int assign_spares(struct event_sorter *sorter) {
  const struct event_times *times = sorter->times;
  const struct timed_event *overlap = NULL, *of_lock = NULL;
  struct bytes *idle = &sorter->scratch; /* A stack of spare processes */
  int64_t next_spare = sorter->first_spare;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    if (event->owner == OF_NEMESIS)
      continue;
    struct operation *operation = event_operation(times, event);
    struct process_use *use = use_of(sorter, event);
    assert(operation->invoke_event < operation->complete_event);
    if (!event_is_invocation(event)) {
      /* In a file system, an info ends its process. */
      use->is_busy = operation->outcome == OUTCOME_INFO && operation->arguments->kind != OPERATION_CALL;
      if (!use->is_busy && !use->is_known)
        bytes_append(idle, &operation->process, sizeof operation->process);
    } else if (operation->process != NO_PROCESS && !use->is_busy) {
      use->is_busy = true;
    } else {
      if (!overlap && operation->process != NO_PROCESS) {
        overlap = event;
        if (times->order == ORDER_OF_RECORDS && sorter->most_chains == 0 && times->rounding_ns <= 1 &&
            times->history->format != FORMAT_ETCD)
          keep_process_order(times, overlap);
      }
      if (!of_lock && operation->arguments->kind == OPERATION_CALL &&
          has_word(" acquire release ", operation->arguments->function))
        of_lock = event;
      times->history->sessionless_line = times->history->sessionless_line ?: event->line;
      if (idle->size > 0)
        memcpy(&operation->process, idle->data + (idle->size -= sizeof next_spare), sizeof next_spare);
      else
        operation->process = next_spare++;
    }
  }
  times->history->clock.has_overlaps = overlap != NULL;
  if (overlap && times->history->format != FORMAT_ETCD)
    warnings_add(
        &times->history->warnings, WARNING_OVERLAPPING_PROCESS,
        "%s:%" PRIu32
        ": this operation touches or overlaps another one of its process, and was taken to be concurrent with it; a finer clock would order them",
        times->name, overlap->line);
  if (!of_lock || model_traits(times->history->model)->is_ownerless ||
      model_is_program(times->history->model))
    return 0;
  return event_times_defect(
      times, of_lock,
      "the holder of the lock is unclear, because this operation has no process or overlaps another one of its process; pass --model mutex to check without holders");
}

int event_times_sort(struct event_times *times) {
  struct event_sorter sorter = {.times = times, .most_chains = most_chains(times)};
  int status = rank_events(&sorter);
  if (status == 0) {
    sort_events(times->all, times->count, &sorter.scratch);
    for (size_t begin = 0, end = 0; sorter.most_chains > 0 && begin < times->count; begin = end) {
      while (end < times->count && times->all[end].time.whole == times->all[begin].time.whole)
        end++;
      if (end - begin > 1)
        order_chains(&sorter, times->all + begin, end - begin);
    }
    renumber(times);
    status = assign_spares(&sorter);
  }
  hash_table_free(&sorter.processes, sizeof(struct process_use));
  bytes_free(&sorter.scratch);
  return status;
}
