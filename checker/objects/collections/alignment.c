/* alignment.c: finds the pairs of a FIFO queue with repeated values, by a best-first search over cuts.
 *
 * Calls of unknown outcome are the insertions and deletions of an alignment between the puts and the takes.
 * They never expire, so of two cuts with the same definite calls, one that has used fewer of them is better.
 * Counting the spares of each value would make exponentially many cuts incomparable. So only their total is
 * limited at first, and a value gets a counter once a solution has used more of its spares than there are. */
#include <stdlib.h>

#include "checker/objects/collections/cuts.h"

/* The most definite calls that the search takes back before it uses one more call of unknown outcome. */
#define PENALTY_MAX 32u

/* A visited cut. Nodes are numbered from 1, and 0 ends a list. */
struct cut_node {
  struct cut cut;
  struct cut_move move; /* The move from `parent` */
  uint32_t parent;
  uint32_t rank;       /* The definite calls that remain, plus a penalty for each unknown outcome used */
  uint32_t next_open;  /* The next node of the same rank whose moves were not tried yet */
  uint32_t next_equal; /* The next node with the same definite calls */
  bool is_superseded;
};

struct equal_cuts {
  struct hash calls;
  uint32_t first;
};

struct alignment {
  struct cuts *cuts;
  uint32_t penalty;
  struct region memory; /* The arrays of the cuts */
  struct cut_node *nodes;
  uint32_t node_count, node_capacity;
  struct hash_table visited; /* Table of struct equal_cuts */
  uint32_t *open;            /* Indexed by rank: the newest node whose moves were not tried yet */
  uint32_t rank_capacity, best_rank;
  uint32_t furthest; /* The latest horizon of the takes */
};

/* Returns true if `cut` has every unknown outcome left that `than` has. Their definite calls are the same, so
 * the number of blind takes also determines that of the spares. */
static bool is_as_good(const struct cuts *cuts, const struct cut *cut, const struct cut *than) {
  assert(cut->blinds - cut->spares == than->blinds - than->spares);
  if (cut->blinds > than->blinds)
    return false;
  for (uint32_t i = 0; cut->used != than->used && i < cuts->counter_count; i++)
    if (cut->used[i] > than->used[i])
      return false;
  return true;
}

static struct hash hash_of_calls(const struct cut *cut) {
  struct hash hash = hash_pair(cut->horizons[SIDE_PUTS], cut->horizons[SIDE_TAKES]);
  for (uint32_t i = 0; i < cut->early_count; i++)
    hash = hash_sum(hash, hash_pair(cut->early[i], NO_MOMENT));
  return hash;
}

static const uint32_t *keep_array(struct alignment *search, const uint32_t *array, uint32_t count) {
  static const uint32_t empty[1];
  return count > 0 ? region_grow(&search->memory, array, count * sizeof *array, count * sizeof *array)
                   : empty;
}

/* Opens a node. Returns false, instead, if a visited one is as good. */
static bool visit(struct alignment *search, struct cut_node node) {
  bool is_new;
  struct equal_cuts *equals = hashes_add(&search->visited, sizeof *equals, hash_of_calls(&node.cut), &is_new);
  for (uint32_t *link = &equals->first; *link != 0;) {
    struct cut_node *other = &search->nodes[*link];
    if (is_as_good(search->cuts, &other->cut, &node.cut))
      return false;
    other->is_superseded = is_as_good(search->cuts, &node.cut, &other->cut);
    if (other->is_superseded)
      *link = other->next_equal;
    else
      link = &other->next_equal;
  }
  node.cut.early = keep_array(search, node.cut.early, node.cut.early_count);
  if (node.cut.used == search->cuts->used)
    node.cut.used = keep_array(search, node.cut.used, search->cuts->counter_count);
  ARRAY_REACH(search->open, node.rank, search->rank_capacity);
  node.next_open = search->open[node.rank];
  node.next_equal = equals->first;
  ARRAY_MAKE_ROOM(search->nodes, search->node_count, search->node_capacity);
  search->open[node.rank] = equals->first = search->node_count;
  search->nodes[search->node_count++] = node;
  search->best_rank = earlier_of(search->best_rank, node.rank);
  return true;
}

/* Returns the best node whose moves were not tried yet, or 0. */
static uint32_t take_best(struct alignment *search) {
  while (search->best_rank < search->rank_capacity) {
    const uint32_t best = search->open[search->best_rank];
    if (best == 0) {
      search->best_rank++;
      continue;
    }
    search->open[search->best_rank] = search->nodes[best].next_open;
    if (!search->nodes[best].is_superseded)
      return best;
  }
  return 0;
}

static void try_moves(struct alignment *search, uint32_t parent, struct order_budget *budget) {
  const struct cut_node from = search->nodes[parent];
  const uint32_t count = cuts_list_moves(search->cuts, &from.cut);
  budget->branches += count > 1;
  for (uint32_t i = 0; i < count; i++) {
    const struct cut_move move = search->cuts->moves[i];
    const struct cut cut = cuts_move(search->cuts, &from.cut, move);
    const uint32_t unknown = cut.blinds - from.cut.blinds + cut.spares - from.cut.spares,
                   definite = (move.put == NO_CALL ? 1u : 2u) - unknown;
    assert(from.rank >= definite);
    const uint32_t rank = from.rank - definite + unknown * search->penalty;
    budget->seen +=
        !visit(search, (struct cut_node){.cut = cut, .move = move, .parent = parent, .rank = rank});
  }
}

static uint64_t bytes_used(const struct alignment *search) {
  return search->memory.bytes + search->node_capacity * sizeof *search->nodes +
         search->visited.capacity * sizeof(struct equal_cuts) + search->rank_capacity * sizeof *search->open;
}

/* Searches for a node that has all definite takes, and stores its number in `goal`. */
static enum order_end run(struct alignment *search, struct order_budget *budget, uint32_t *goal) {
  struct cuts *cuts = search->cuts;
  memset(cuts->used, 0, cuts->counter_count * sizeof *cuts->used);
  struct cut_node root = {.cut.used = cuts->used, .rank = cuts->pairs->moments.end};
  memcpy(root.cut.horizons, cuts->first_horizons, sizeof root.cut.horizons);
  ARRAY_MAKE_ROOM(search->nodes, search->node_count, search->node_capacity);
  search->node_count = 1;
  visit(search, root);
  while ((*goal = take_best(search)) != 0) {
    const uint32_t horizon = search->nodes[*goal].cut.horizons[SIDE_TAKES];
    if (horizon == cuts->pairs->moments.end)
      return ORDER_FOUND;
    search->furthest = later_of(search->furthest, horizon);
    if (order_budget_is_spent(budget, bytes_used(search)) || search->node_count > NONE / 4)
      return ORDER_BUDGET;
    try_moves(search, *goal, budget);
  }
  return ORDER_NONE;
}

/* Chooses the spares on the way to `goal`. Returns false, and counts the values, if some have too few. */
static bool choose_spares(struct alignment *search, uint32_t goal) {
  struct cuts *cuts = search->cuts;
  const uint32_t *value_of = cuts->pairs->value_of, counted = cuts->counter_count;
  uint32_t *used = xcalloc(cuts->pairs->value_count + (size_t)1, sizeof *used);
  for (uint32_t at = goal; search->nodes[at].parent != 0; at = search->nodes[at].parent)
    if (search->nodes[at].move.put == SPARE_PUT)
      used[value_of[search->nodes[at].move.take]]++;
  for (uint32_t at = goal; search->nodes[at].parent != 0; at = search->nodes[at].parent) {
    struct cut_node *node = &search->nodes[at];
    if (node->move.put != SPARE_PUT)
      continue;
    const uint32_t value = value_of[node->move.take];
    node->move.put = cuts_find_spare(cuts, &search->nodes[node->parent].cut, value, --used[value]);
    assert(node->move.put != NO_CALL || cuts->counters[value] >= counted);
    if (node->move.put == NO_CALL && cuts->counters[value] == NONE)
      cuts->counters[value] = cuts->counter_count++;
  }
  free(used);
  return cuts->counter_count == counted;
}

static void store_pairs(const struct alignment *search, uint32_t goal, struct pairs *pairs) {
  for (uint32_t call = 0; call < pairs->part->count; call++)
    if (pairs->role[call] == PAIR_LEFTOVER && pairs->moments.windows[call].last == NO_MOMENT)
      pairs->role[call] = PAIR_IGNORED;
  for (uint32_t at = goal; search->nodes[at].parent != 0; at = search->nodes[at].parent) {
    const struct cut_move move = search->nodes[at].move;
    if (pairs->role[move.take] == PAIR_TAKE)
      pairs_join(pairs, move.put, move.take);
  }
}

/* Returns a penalty at which a solution that needs every unknown outcome still gains rank on its way. */
static uint32_t choose_penalty(const struct cuts *cuts) {
  const uint32_t unknown = cuts->blind_count + cuts->spare_count;
  return earlier_of(PENALTY_MAX, 2 + cuts->pairs->moments.end / (unknown + 1));
}

/* Searches until a solution has enough spares of every value. Stores its pairs if `stores` is set. */
static enum order_end align(struct pairs *pairs, bool stores, struct order_budget *budget, uint32_t *stuck) {
  struct region memory = {0};
  struct cuts cuts = cuts_make(&memory, pairs);
  enum order_end end = ORDER_FOUND;
  for (bool is_solved = false; end == ORDER_FOUND && !is_solved;) {
    struct alignment search = {.cuts = &cuts, .penalty = choose_penalty(&cuts), .best_rank = NONE};
    uint32_t goal;
    end = run(&search, budget, &goal);
    is_solved = end == ORDER_FOUND && choose_spares(&search, goal);
    if (is_solved && stores)
      store_pairs(&search, goal, pairs);
    *stuck = pairs->moments.due[search.furthest];
    order_budget_note(budget, memory.bytes + bytes_used(&search));
    region_free(&search.memory);
    free(search.nodes);
    free(search.open);
    hash_table_free(&search.visited, sizeof(struct equal_cuts));
  }
  groups_free(&cuts.spares_by_value);
  region_free(&memory);
  return end;
}

/* Returns true if the calls have no order even if all values are equal. This needs almost no choices, whereas
 * a refutation with the real values must try every use of the unknown outcomes. */
static bool has_wrong_length(const struct pairs *pairs, struct order_budget *budget, uint32_t *stuck) {
  struct pairs equal = *pairs;
  equal.value_of = xcalloc(pairs->part->count + (size_t)1, sizeof *equal.value_of);
  const enum order_end end = align(&equal, false, budget, stuck);
  free(equal.value_of);
  return end == ORDER_NONE;
}

enum order_end pairs_align(struct pairs *pairs, struct order_budget *budget, uint32_t *stuck) {
  const uint32_t count = pairs->part->count;
  for (uint32_t call = 0; call < count; call++)
    if (pairs->part->calls[call].function == DRAIN && pairs->moments.windows[call].last != NO_MOMENT)
      return ORDER_BUDGET;
  if (pairs_next(pairs, 0, PAIR_BLIND) < count && has_wrong_length(pairs, budget, stuck))
    return ORDER_NONE;
  return align(pairs, true, budget, stuck);
}
