/* writers.c: orders the writers of each key where no read shows their order.
 *
 * Of two chains of a key, one comes first: its last writer commits before the other's first writer takes its
 * snapshot, and its readers take their snapshots before that writer commits. The search looks only at pairs
 * that the current topological order does not separate like that. It chooses a direction that closes no
 * cycle, and repairs the order (Marchetti-Spaccamela, Nanni and Rohnert, "Maintaining a topological order
 * under edge insertions", 1996). If there is none, choices.c undoes an earlier choice. */
#include <string.h>

#include "checker/common/records.h"
#include "checker/transactions/choices.h"
#include "checker/transactions/graph.h"

/* Before it guesses, the search compares each chain with this many earlier ones. */
#define NEIGHBOURS 8u
/* The offsets of the nogoods have 32 bits. */
#define CHOICES_BYTES_MAX (UINT64_C(1) << 32)

/* How the search for a cycle reached a vertex. */
struct mark {
  uint32_t successor; /* NONE if it was not reached, and the vertex itself if the search began there */
  uint32_t choice;    /* The choice that leads to `successor`, or NONE */
};

struct separation {
  const struct view *view;
  const struct write_chain *chains;
  const uint32_t *members;
  uint32_t transaction_count, chain_count;
  struct groups begun_by;     /* The chains of which a transaction is the first writer */
  uint32_t *order, *position; /* Of the vertices */
  uint32_t *sorted, *rank;    /* Of the chains: by key, and then by the position of their first commit */
  uint32_t *first_rank;       /* Before any choice */
  uint32_t *next_rank;        /* For each key; NONE outside rank_chains() */
  struct numbers ranked;
  struct numbers pending; /* The chains that may overlap the one before them */
  bool *is_pending;
  struct mark *marks;
  struct numbers reached;
  struct chain_choices choices;
  struct search_budget budget;
};

static uint32_t snapshot_of(const struct separation *search, uint32_t member) {
  return search->members[member] << search->view->split;
}

static uint32_t commit_of(const struct separation *search, uint32_t member) {
  return snapshot_of(search, member) + search->view->split;
}

/* ---- The chains in the current order ---- */

static uint32_t start_of(const struct separation *search, uint32_t chain) {
  return search->position[commit_of(search, search->chains[chain].begin)];
}

static bool is_before(const struct separation *search, uint32_t first, uint32_t second) {
  const struct write_chain *chain = &search->chains[first];
  const uint32_t start = start_of(search, second);
  for (uint32_t reader = chain->end; reader-- > chain->readers;)
    if (search->position[snapshot_of(search, reader)] >= start)
      return false;
  return search->position[commit_of(search, chain->readers - 1)] <
         search->position[snapshot_of(search, search->chains[second].begin)];
}

/* Returns the chain of the same key that is `distance` ranks later, or NONE. */
static uint32_t neighbour_of(const struct separation *search, uint32_t chain, int distance) {
  const uint32_t rank = search->rank[chain] + (uint32_t)distance;
  return rank < search->chain_count && search->chains[rank].key == search->chains[chain].key
             ? search->sorted[rank]
             : NONE;
}

static void add_pending(struct separation *search, uint32_t chain) {
  if (chain == NONE || search->is_pending[chain])
    return;
  search->is_pending[chain] = true;
  numbers_add(&search->pending, chain);
}

/* Returns the chains that the vertex's transaction begins, and sets `end`. */
static const uint32_t *chains_at(const struct separation *search, uint32_t vertex, const uint32_t **end) {
  const uint32_t *first = search->begun_by.first + (vertex >> search->view->split);
  *end = search->begun_by.items + first[1];
  return search->begun_by.items + first[0];
}

/* Redistributes the ranks among the chains that start in this part of the order. */
static void rank_chains(struct separation *search, uint32_t first_place, uint32_t end_place) {
  struct numbers *ranked = &search->ranked;
  for (uint32_t place = first_place; place < end_place; place++) {
    if ((search->order[place] & search->view->split) != search->view->split)
      continue;
    for (const uint32_t *end, *chain = chains_at(search, search->order[place], &end); chain < end; chain++) {
      uint32_t *next = &search->next_rank[search->chains[*chain].key];
      *next = search->rank[*chain] < *next ? search->rank[*chain] : *next;
      numbers_add(ranked, *chain);
    }
  }
  for (uint32_t i = 0; i < ranked->count; i++) {
    const uint32_t chain = ranked->items[i];
    search->rank[chain] = search->next_rank[search->chains[chain].key]++;
    search->sorted[search->rank[chain]] = chain;
  }
  while (ranked->count > 0)
    search->next_rank[search->chains[ranked->items[--ranked->count]].key] = NONE;
}

/* ---- Adding the edges of a choice ---- */

static void reach(struct separation *search, uint32_t vertex, uint32_t lowest, struct mark mark) {
  if (vertex == NONE || search->position[vertex] < lowest || search->marks[vertex].successor != NONE)
    return;
  search->marks[vertex] = (struct mark){mark.successor == NONE ? vertex : mark.successor, mark.choice};
  numbers_add(&search->reached, vertex);
}

/* Reaches the vertices that the mark's choice puts directly before `target`, a vertex of the writer that
 * begins its second chain. */
static void reach_chosen(struct separation *search, uint32_t target, uint32_t lowest, struct mark mark) {
  const struct write_chain *first = &search->chains[search->choices.all[mark.choice].first];
  const unsigned split = search->view->split;
  if ((target & split) == 0)
    reach(search, commit_of(search, first->readers - 1), lowest, mark);
  for (uint32_t reader = first->readers; (target & split) == split && reader < first->end; reader++)
    reach(search, snapshot_of(search, reader), lowest, mark);
}

/* Marks the vertices that the choice would move before `target`. Returns true if `target` is one. */
static bool mark_predecessors(struct separation *search, uint32_t choice, uint32_t target) {
  const struct view *view = search->view;
  const struct chain_choice *choices = search->choices.all;
  const uint32_t lowest = search->position[target];
  while (search->reached.count > 0)
    search->marks[search->reached.items[--search->reached.count]].successor = NONE;
  reach_chosen(search, target, lowest, (struct mark){NONE, choice});
  for (uint32_t head = 0; head < search->reached.count && search->marks[target].successor == NONE; head++) {
    const uint32_t vertex = search->reached.items[head], *end;
    for (uint32_t slot = view_first_slot(view, vertex); slot <= view_last_slot(view, vertex); slot++)
      reach(search, view_predecessor(view, vertex, slot), lowest, (struct mark){vertex, NONE});
    for (const uint32_t *chain = chains_at(search, vertex, &end); chain < end; chain++)
      for (uint32_t i = search->choices.latest[*chain]; i != NONE; i = choices[i].previous)
        if (choices[i].depth != NONE)
          reach_chosen(search, vertex, lowest, (struct mark){vertex, i});
  }
  return search->marks[target].successor != NONE;
}

/* A move to an earlier position makes chains overlap only if it concerns a first writer. Returns true if one
 * is marked. */
static bool disturb_marked(struct separation *search) {
  bool has_writer = false;
  for (uint32_t i = search->reached.count; i-- > 0;)
    for (const uint32_t *end, *chain = chains_at(search, search->reached.items[i], &end); chain < end;
         chain++) {
      add_pending(search, neighbour_of(search, *chain, 1));
      add_pending(search, *chain);
      has_writer = true;
    }
  return has_writer;
}

/* Moves the marked vertices directly before `target`. */
static void move_marked(struct separation *search, uint32_t target) {
  const struct numbers *moved = &search->reached;
  numbers_sort(moved->items, moved->count, search->position, sizeof *search->position);
  const uint32_t lowest = search->position[target],
                 highest = search->position[moved->items[moved->count - 1]];
  uint32_t free_place = highest + 1;
  for (uint32_t place = highest + 1; place-- > lowest;)
    if (search->marks[search->order[place]].successor == NONE)
      search->order[--free_place] = search->order[place];
  assert(lowest + moved->count == free_place);
  memcpy(search->order + lowest, moved->items, moved->count * sizeof *search->order);
  for (uint32_t place = lowest; place <= highest; place++)
    search->position[search->order[place]] = place;
  if (!disturb_marked(search))
    return;
  rank_chains(search, lowest, highest + 1);
  disturb_marked(search);
}

static uint32_t note_cycle(struct separation *search, uint32_t target) {
  for (uint32_t vertex = target, last = NONE; vertex != last; vertex = search->marks[vertex].successor) {
    if (vertex >> search->view->split < search->transaction_count)
      numbers_add(&search->choices.premises, vertex >> search->view->split);
    if (search->marks[vertex].choice != NONE)
      numbers_add(&search->choices.members, search->marks[vertex].choice);
    last = vertex;
  }
  return chain_choices_add_cycle(&search->choices);
}

/* Returns a nogood that excludes the choice, or NONE. A cycle through its edges into both a snapshot and that
 * commit contains one through the first alone, so they can be tried separately. */
static uint32_t refute(struct separation *search, uint32_t choice) {
  const uint32_t writer = search->chains[search->choices.all[choice].second].begin;
  uint32_t nogood = chain_choices_find_nogood(&search->choices, choice);
  for (uint32_t target = snapshot_of(search, writer); target <= commit_of(search, writer) && nogood == NONE;
       target++)
    if (mark_predecessors(search, choice, target))
      nogood = note_cycle(search, target);
  return nogood;
}

static void apply(struct separation *search, uint32_t choice, uint32_t reason) {
  const struct chain_choice *chosen = &search->choices.all[choice];
  const uint32_t writer = search->chains[chosen->second].begin;
  for (uint32_t target = snapshot_of(search, writer); target <= commit_of(search, writer); target++)
    if (!mark_predecessors(search, choice, target) && search->reached.count > 0)
      move_marked(search, target);
  assert(is_before(search, chosen->first, chosen->second));
  chain_choices_make(&search->choices, choice, reason);
}

/* ---- Choosing ---- */

/* Separates a chain from an earlier one, or reverses a choice that prevents it. Without `guesses`, does
 * nothing if both directions are possible.
 *
 * A guess follows the first order, not the current one. Repairs move whole groups of vertices, and guesses
 * that follow them cause ever more conflicts. */
static enum guarantee separate(struct separation *search, uint32_t before, uint32_t chain, bool guesses) {
  uint32_t choice = chain_choices_find(&search->choices, before, chain) ^
                    (search->first_rank[before] > search->first_rank[chain]);
  while (choice != NONE) {
    if (time_running_ns() >= search->budget.deadline_ns ||
        chain_choices_bytes(&search->choices) > search->budget.bytes)
      return GUARANTEE_UNDECIDED;
    const uint32_t against = refute(search, choice), in_favour = refute(search, choice ^ 1);
    if (against == NONE && in_favour == NONE && !guesses)
      return GUARANTEE_HOLDS;
    add_pending(search, chain);
    if (against == NONE || in_favour == NONE) {
      apply(search, against == NONE ? choice : choice ^ 1, against == NONE ? in_favour : against);
      return GUARANTEE_HOLDS;
    }
    choice = chain_choices_resolve(&search->choices, against, in_favour);
  }
  return GUARANTEE_FAILS;
}

/* Goes through the chains from the earliest, and returns at once to those that a choice has disturbed. */
static enum guarantee separate_all(struct separation *search, const struct sorting *sorting, bool guesses) {
  for (uint32_t place = sorting->count; place-- > 0;)
    for (const uint32_t *end, *chain = chains_at(search, search->order[place], &end); chain < end; chain++)
      add_pending(search, *chain);
  enum guarantee found = GUARANTEE_HOLDS;
  while (search->pending.count > 0 && found == GUARANTEE_HOLDS) {
    const uint32_t chain = search->pending.items[--search->pending.count];
    search->is_pending[chain] = false;
    for (int distance = 1; distance <= (guesses ? 1 : (int)NEIGHBOURS) && found == GUARANTEE_HOLDS &&
                           !search->is_pending[chain];
         distance++) {
      const uint32_t before = neighbour_of(search, chain, -distance);
      if (before != NONE && !is_before(search, before, chain))
        found = separate(search, before, chain, guesses);
    }
  }
  return found;
}

static void index_chains(struct separation *search, const struct sorting *sorting) {
  for (groups_begin(&search->begun_by, search->view->graph->node_count); groups_next_pass(&search->begun_by);)
    for (uint32_t i = 0; i < search->chain_count; i++)
      groups_add(&search->begun_by, search->members[search->chains[i].begin], i);
  for (uint32_t i = 0; i < search->chain_count; i++)
    search->rank[i] = i;
  rank_chains(search, 0, sorting->count);
  memcpy(search->first_rank, search->rank, search->chain_count * sizeof *search->rank);
}

static void find_involved(struct separation *search, bool *involved) {
  bool *is_used = xcalloc(search->chain_count, sizeof *is_used);
  chain_choices_trace(&search->choices, involved, is_used);
  for (uint32_t i = 0; i < search->chain_count; i++)
    for (uint32_t writer = search->chains[i].begin; is_used[i] && writer < search->chains[i].readers;
         writer++)
      involved[search->members[writer]] = true;
  free(is_used);
}

static void *make_nones(size_t size) {
  return memset(xmalloc(size), 0xFF, size);
}

enum guarantee writers_separate(const struct view *view, struct sorting *sorting, struct search_budget budget,
                                bool *involved) {
  assert(sorting->cyclic_count == 0);
  const struct dependencies *graph = view->graph;
  if (graph->chain_count < 2)
    return GUARANTEE_HOLDS;
  const size_t size = graph->chain_count * sizeof(uint32_t);
  budget.bytes = budget.bytes < CHOICES_BYTES_MAX ? budget.bytes : CHOICES_BYTES_MAX;
  struct separation search = {.view = view,
                              .chains = graph->chains,
                              .members = graph->members,
                              .transaction_count = (uint32_t)graph->lists.history->count,
                              .chain_count = graph->chain_count,
                              .order = sorting->order,
                              .position = sorting->component, /* Without cycles it has no other use. */
                              .sorted = make_nones(size),
                              .rank = make_nones(size),
                              .first_rank = make_nones(size),
                              .next_rank = make_nones(graph->lists.key_count * sizeof(uint32_t)),
                              .is_pending = xcalloc(graph->chain_count, sizeof(bool)),
                              .marks = make_nones(view->vertex_count * sizeof(struct mark)),
                              .choices = {.latest = make_nones(size)},
                              .budget = budget};
  for (uint32_t place = 0; place < sorting->count; place++)
    search.position[sorting->order[place]] = place;
  index_chains(&search, sorting);
  enum guarantee found = separate_all(&search, sorting, false);
  if (found == GUARANTEE_HOLDS)
    found = separate_all(&search, sorting, true);
  for (uint32_t i = 0; i < search.chain_count && found == GUARANTEE_HOLDS; i++)
    assert(neighbour_of(&search, i, 1) == NONE || is_before(&search, i, neighbour_of(&search, i, 1)));
  if (involved && found == GUARANTEE_FAILS)
    find_involved(&search, involved);
  chain_choices_free(&search.choices);
  groups_free(&search.begun_by);
  free(search.sorted);
  free(search.rank);
  free(search.next_rank);
  free(search.ranked.items);
  free(search.first_rank);
  free(search.pending.items);
  free(search.is_pending);
  free(search.marks);
  free(search.reached.items);
  return found;
}
