/* snapshots.c: orders the appends that no read shows.
 *
 * Under snapshot isolation, of two writers of a key one commits before the other takes its snapshot. The
 * graph has that edge only if a read shows their order. This search adds one for each other pair that
 * overlaps in the current order, and repairs the order (Marchetti-Spaccamela, Nanni and Rohnert, "Maintaining
 * a topological order under edge insertions", 1996). If both directions close a cycle, it jumps back to the
 * latest choice on those cycles (Prosser, "Hybrid algorithms for the constraint satisfaction problem", 1993).
 */
#include <string.h>

#include "checker/common/records.h"
#include "checker/transactions/graph.h"

/* A set of the transactions and choices that lie on some cycles. Choice i has the number of transactions + i.
 */
struct causes {
  uint32_t *all;
  uint32_t count, capacity;
};

/* `first` commits before `second` takes its snapshot. */
struct choice {
  uint32_t first, second;
  uint32_t previous; /* The previous choice with the same `second`, or NONE */
  bool is_reversed;
  struct causes causes; /* If reversed: why the original direction is impossible */
};

/* How the search for a cycle reached a vertex. */
struct mark {
  uint32_t successor; /* NONE if it was not reached */
  uint32_t choice;    /* The choice that leads to `successor`, or NONE */
};

struct separation {
  const struct view *view;
  uint32_t transaction_count;
  uint32_t *order, *position;
  struct choice *choices;
  uint32_t choice_count, choice_capacity;
  uint32_t *latest_choice; /* For each transaction: the latest choice with it as `second`, or NONE */
  struct mark *marks;
  uint32_t *reached;
  uint32_t reached_count, reached_capacity;
  struct causes conflict;
  int64_t deadline_ns;
};

static void causes_add(struct causes *causes, uint32_t cause) {
  const uint32_t at = COUNT_WHILE(i, causes->count, causes->all[i] < cause);
  if (at < causes->count && causes->all[at] == cause)
    return;
  ARRAY_MAKE_ROOM(causes->all, causes->count, causes->capacity);
  memmove(causes->all + at + 1, causes->all + at, (causes->count++ - at) * sizeof cause);
  causes->all[at] = cause;
}

/* ---- Adding an edge ---- */

static void reach(struct separation *search, uint32_t vertex, uint32_t lowest, struct mark mark) {
  if (vertex == NONE || search->position[vertex] < lowest || search->marks[vertex].successor != NONE)
    return;
  search->marks[vertex] = mark;
  ARRAY_MAKE_ROOM(search->reached, search->reached_count, search->reached_capacity);
  search->reached[search->reached_count++] = vertex;
}

/* Marks `from` and its predecessors that are not before `to` in the order. Returns true if `to` is one. */
static bool mark_predecessors(struct separation *search, uint32_t from, uint32_t to) {
  const struct view *view = search->view;
  const uint32_t lowest = search->position[to];
  reach(search, from, lowest, (struct mark){from, NONE});
  for (uint32_t head = 0; head < search->reached_count && search->marks[to].successor == NONE; head++) {
    const uint32_t vertex = search->reached[head];
    for (uint32_t slot = view_first_slot(view, vertex); slot <= view_last_slot(view, vertex); slot++)
      reach(search, view_predecessor(view, vertex, slot), lowest, (struct mark){vertex, NONE});
    if (vertex % 2 == 0 && vertex / 2 < search->transaction_count)
      for (uint32_t i = search->latest_choice[vertex / 2]; i != NONE; i = search->choices[i].previous)
        reach(search, 2 * search->choices[i].first + 1, lowest, (struct mark){vertex, i});
  }
  return search->marks[to].successor != NONE;
}

/* Moves the marked vertices before the others that lie between `to` and `from`. */
static void move_marked(struct separation *search, uint32_t from, uint32_t to) {
  const uint32_t lowest = search->position[to], highest = search->position[from];
  uint32_t free_place = highest + 1, marked = search->reached_count;
  for (uint32_t place = highest + 1; place-- > lowest;) {
    const uint32_t vertex = search->order[place];
    if (search->marks[vertex].successor == NONE)
      search->order[--free_place] = vertex;
    else
      search->reached[--marked] = vertex;
  }
  assert(marked == 0 && lowest + search->reached_count == free_place);
  memcpy(search->order + lowest, search->reached, search->reached_count * sizeof *search->order);
  for (uint32_t place = lowest; place <= highest; place++)
    search->position[search->order[place]] = place;
}

static void note_cycle(struct separation *search, uint32_t from, uint32_t to) {
  for (uint32_t vertex = to;; vertex = search->marks[vertex].successor) {
    if (vertex / 2 < search->transaction_count)
      causes_add(&search->conflict, vertex / 2);
    if (vertex == from)
      return;
    if (search->marks[vertex].choice != NONE)
      causes_add(&search->conflict, search->transaction_count + search->marks[vertex].choice);
  }
}

/* Adds a choice, unless it closes a cycle. Then adds that cycle to the conflict, and returns false. */
static bool push_choice(struct separation *search, struct choice choice) {
  const uint32_t from = 2 * choice.first + 1, to = 2 * choice.second;
  const bool closes = mark_predecessors(search, from, to);
  if (closes)
    note_cycle(search, from, to);
  else if (search->reached_count > 0)
    move_marked(search, from, to);
  while (search->reached_count > 0)
    search->marks[search->reached[--search->reached_count]].successor = NONE;
  if (closes)
    return false;
  assert(search->position[from] < search->position[to]);
  choice.previous = search->latest_choice[choice.second];
  search->latest_choice[choice.second] = search->choice_count;
  ARRAY_MAKE_ROOM(search->choices, search->choice_count, search->choice_capacity);
  search->choices[search->choice_count++] = choice;
  return true;
}

/* The order stays topological without the edge. The caller frees the causes. */
static struct choice pop_choice(struct separation *search) {
  const struct choice choice = search->choices[--search->choice_count];
  search->latest_choice[choice.second] = choice.previous;
  return choice;
}

/* ---- Choosing ---- */

/* Separates two transactions, or reverses an earlier choice that prevents it. Returns false if there is none.
 */
static bool separate(struct separation *search, uint32_t first, uint32_t second) {
  struct causes *conflict = &search->conflict;
  assert(conflict->count == 0);
  if (push_choice(search, (struct choice){.first = first, .second = second}))
    return true;
  for (struct choice failed = {.first = first, .second = second};;) {
    if (!failed.is_reversed &&
        push_choice(search, (struct choice){failed.second, failed.first, NONE, true, *conflict})) {
      *conflict = (struct causes){0};
      return true;
    }
    assert(conflict->count > 0);
    if (conflict->all[conflict->count - 1] < search->transaction_count)
      return false;
    const uint32_t latest = conflict->all[--conflict->count] - search->transaction_count;
    while (search->choice_count > latest + 1)
      free(pop_choice(search).causes.all);
    failed = pop_choice(search);
    for (uint32_t i = 0; i < failed.causes.count; i++)
      causes_add(conflict, failed.causes.all[i]);
    free(failed.causes.all);
  }
}

/* Servers mostly commit in the order in which the transactions complete. */
static uint32_t likely_commit(const struct separation *search, uint32_t transaction) {
  const struct operation *operation = &search->view->graph->lists.history->operations[transaction];
  return operation->outcome == OUTCOME_OK ? operation->complete_event : operation->invoke_event;
}

/* Separates the neighbours among the unseen writers of one key. Sets `has_changed` if any overlapped. */
static enum guarantee separate_writers(struct separation *search, uint32_t *writers, uint32_t count,
                                       bool *has_changed) {
  numbers_sort(writers, count, search->position, 2 * sizeof *search->position);
  for (uint32_t i = 1; i < count; i++) {
    const uint32_t one = writers[i - 1], other = writers[i];
    if (search->position[2 * one + 1] < search->position[2 * (size_t)other])
      continue;
    *has_changed = true;
    if (search->position[2 * other + 1] < search->position[2 * (size_t)one])
      continue; /* They changed places after the sorting. */
    if (time_monotonic_ns() >= search->deadline_ns)
      return GUARANTEE_UNDECIDED;
    const bool is_in_order = likely_commit(search, one) < likely_commit(search, other);
    if (!separate(search, is_in_order ? one : other, is_in_order ? other : one))
      return GUARANTEE_FAILS;
  }
  return GUARANTEE_HOLDS;
}

static enum guarantee separate_all(struct separation *search) {
  const struct dependencies *graph = search->view->graph;
  const struct list_step *steps = graph->lists.steps;
  uint32_t *writers = xmalloc(graph->unseen_count * sizeof *writers);
  for (uint32_t i = 0; i < graph->unseen_count; i++)
    writers[i] = steps[graph->unseen[i]].transaction;
  enum guarantee found = GUARANTEE_HOLDS;
  for (bool has_changed = true; has_changed && found == GUARANTEE_HOLDS;) {
    has_changed = false;
    for (uint32_t first = 0, end = 0; first < graph->unseen_count && found == GUARANTEE_HOLDS; first = end) {
      while (end < graph->unseen_count && steps[graph->unseen[end]].key == steps[graph->unseen[first]].key)
        end++;
      found = separate_writers(search, writers + first, end - first, &has_changed);
    }
  }
  free(writers);
  return found;
}

static void *make_nones(size_t size) {
  return memset(xmalloc(size), 0xFF, size);
}

enum guarantee snapshots_separate(const struct view *view, struct sorting *sorting, int64_t deadline_ns,
                                  bool *involved) {
  assert(view->split && sorting->cyclic_count == 0);
  if (view->graph->unseen_count < 2)
    return GUARANTEE_HOLDS;
  const uint32_t transaction_count = (uint32_t)view->graph->lists.history->count;
  struct separation search = {.view = view,
                              .transaction_count = transaction_count,
                              .order = sorting->order,
                              .position = sorting->component, /* Without cycles it has no other use. */
                              .latest_choice = make_nones(transaction_count * sizeof(uint32_t)),
                              .marks = make_nones(view->vertex_count * sizeof(struct mark)),
                              .deadline_ns = deadline_ns};
  for (uint32_t place = 0; place < sorting->count; place++)
    search.position[sorting->order[place]] = place;
  const enum guarantee found = separate_all(&search);
  for (uint32_t i = 0; involved && found == GUARANTEE_FAILS && i < search.conflict.count; i++)
    involved[search.conflict.all[i]] = true;
  while (search.choice_count > 0)
    free(pop_choice(&search).causes.all);
  free(search.choices);
  free(search.latest_choice);
  free(search.marks);
  free(search.reached);
  free(search.conflict.all);
  return found;
}
