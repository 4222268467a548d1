#include "checker/objects/registers/position.h"

#include <stdlib.h>
#include <string.h>

struct placed_access {
  /* NONE for an access of unknown outcome; position_order() later picks one of the action's accesses */
  uint32_t access;
  uint32_t action;
  uint32_t event;   /* The event at which it takes effect */
  uint32_t gap;     /* The event at which the last block had begun when this access was placed */
  bool is_inserted; /* True if the access was inserted into the gap before the last block */
};

/* ---- Lists ---- */

static struct access_link *lists_make(struct region *memory, uint32_t accesses, uint32_t lists) {
  struct access_link *links = region_take(memory, ((size_t)accesses + lists) * sizeof *links);
  for (uint32_t head = accesses; head < accesses + lists; head++)
    links[head] = (struct access_link){head, head};
  return links;
}

/* Links a node in. Also restores the most recently unlinked node (Knuth's dancing links). */
static void link_in(struct access_link *links, uint32_t access) {
  links[links[access].previous].next = links[links[access].next].previous = access;
}

static void link_last(struct access_link *links, uint32_t head, uint32_t access) {
  links[access] = (struct access_link){.next = head, .previous = links[head].previous};
  link_in(links, access);
}

static void link_out(struct access_link *links, uint32_t access) {
  links[links[access].previous].next = links[access].next;
  links[links[access].next].previous = links[access].previous;
}

static uint32_t first_of(const struct position *position, const struct access_link *links, uint32_t list) {
  return links[position->accesses->count + list].next;
}

/* Returns true if the list node is an access, not a head, and was invoked before the event. */
static bool began_before(const struct position *position, uint32_t at, uint32_t event) {
  return at < position->accesses->count && position->accesses->all[at].invoke < event;
}

/* ---- Queries about unplaced accesses ---- */

uint32_t position_pick(const struct position *position, uint32_t action, uint32_t since, uint32_t until) {
  const struct access *all = position->accesses->all;
  uint32_t best = NONE;
  for (uint32_t at = first_of(position, position->by_action, action); began_before(position, at, until);
       at = position->by_action[at].next)
    if (all[at].invoke >= since && (best == NONE || all[at].complete < all[best].complete))
      best = at;
  return best;
}

void position_note_shortage(struct position *position, struct shortage shortage) {
  for (uint32_t i = position->first_shortage; i < position->shortage_count; i++) {
    struct shortage *known = &position->shortages[i];
    if (known->action == shortage.action) {
      known->used = shortage.used > known->used ? shortage.used : known->used;
      return;
    }
  }
  ARRAY_MAKE_ROOM(position->shortages, position->shortage_count, position->shortage_capacity);
  position->shortages[position->shortage_count++] = shortage;
}

/* An action's n-th use in event order gets its n-th access of unknown outcome in invocation order. So a new
 * use in the gap shifts the later uses by one. */
bool position_has_unknown(struct position *position, uint32_t action, uint32_t event) {
  const struct action *self = &position->graph.actions[action];
  const uint32_t *unknown = position->graph.unknown + self->first_unknown;
  const uint32_t *uses = position->uses + self->first_unknown;
  uint32_t n = position->used[action];
  if (self->unknown_count == 0 || !began_before(position, unknown[0], event))
    return false;
  if (n < self->unknown_count) {
    while (n > 0 && uses[n - 1] > event && began_before(position, unknown[n], uses[n - 1]))
      n--;
    if (began_before(position, unknown[n], event))
      return true;
  }
  position_note_shortage(position, (struct shortage){action, position->used[action]});
  return false;
}

bool position_has_any(struct position *position, uint32_t action, uint32_t event) {
  return began_before(position, first_of(position, position->by_action, action), event) ||
         position_has_unknown(position, action, event);
}

uint32_t position_next_seen(const struct position *position, uint32_t value, uint32_t since) {
  uint32_t reader = first_of(position, position->readers, value);
  while (began_before(position, reader, since))
    reader = position->readers[reader].next;
  return reader < position->accesses->count ? position->accesses->all[reader].complete : NO_EVENT;
}

uint32_t position_find_starved(struct position *position, uint32_t value) {
  const struct value_graph *graph = &position->graph;
  const uint32_t event = position_next_seen(position, value, 0);
  if (event == NO_EVENT)
    return NO_EVENT;
  for (const struct edge *edge = edges_first(&graph->in, value); edge < edges_end(&graph->in, value); edge++)
    if (began_before(position, first_of(position, position->by_action, edge->action), event))
      return NO_EVENT;
  for (const struct edge *edge = edges_first(&graph->in, value); edge < edges_end(&graph->in, value); edge++)
    if (position_has_unknown(position, edge->action, event))
      return NO_EVENT;
  return event;
}

uint32_t position_gap(const struct position *position) {
  const struct progress *now = &position->now;
  const bool is_open = now->phase == BLOCK_INSERTED ||
                       began_before(position, first_of(position, position->waiting, 0), now->gap);
  return is_open ? now->gap : 0;
}

static uint64_t value_as_seen(const struct position *position, uint32_t value) {
  return position->graph.expires[value] < position_due(position)->complete ? VALUE_OTHER : value;
}

struct hash position_hash(const struct position *position) {
  const struct progress *now = &position->now;
  const struct hash set = position_gap(position) > 0 ? hash_sum(now->set, now->recent) : now->set;
  return hash_with(hash_with(set, (uint64_t)now->due << 32 | now->phase),
                   value_as_seen(position, now->value) << 32 | value_as_seen(position, now->kept));
}

/* ---- Making moves ---- */

static void add_placed(struct position *position, uint32_t access, uint32_t action) {
  struct progress *now = &position->now;
  position->placed[now->placed++] = (struct placed_access){access, action, position_horizon(position),
                                                           now->gap, now->phase == BLOCK_INSERTED};
}

static void place(struct position *position, uint32_t access) {
  position->is_placed[access] = true;
  link_out(position->waiting, access);
  link_out(position->by_action, access);
  if (access_saw(&position->accesses->all[access]))
    link_out(position->readers, access);
  position->now.set = hash_sum(position->now.set, hash_pair(access, NO_EVENT));
  position->now.is_idle = false;
  add_placed(position, access, NONE);
}

static void place_unknown(struct position *position, uint32_t action) {
  struct progress *now = &position->now;
  const uint32_t event = position_horizon(position);
  uint32_t *uses = position->uses + position->graph.actions[action].first_unknown;
  uint32_t n = position->used[action]++;
  for (; n > 0 && uses[n - 1] > event; n--)
    uses[n] = uses[n - 1];
  uses[n] = event;
  if (event > now->gap)
    now->recent = hash_sum(now->recent, hash_pair(action, event));
  now->is_idle = true;
  add_placed(position, NONE, action);
}

static void absorb(struct position *position) {
  const struct value_graph *graph = &position->graph;
  const uint32_t horizon = position_horizon(position), value = position->now.value;
  for (const struct edge *edge = edges_first(&graph->reads, value); edge < edges_end(&graph->reads, value);
       edge++)
    for (uint32_t at;
         began_before(position, at = first_of(position, position->by_action, edge->action), horizon);)
      place(position, at);
  for (uint32_t at = first_of(position, position->by_action, ACTION_REFUSE);
       began_before(position, at, horizon); at = position->by_action[at].next)
    if (position->accesses->all[at].from != value)
      place(position, at);
}

static void settle(struct position *position) {
  struct progress *now = &position->now;
  while (!position_is_final(position)) {
    absorb(position);
    if (now->phase == BLOCK_INSERTED || !position->is_placed[position->due[now->due]])
      return;
    now->phase = BLOCK_ANY;
    while (!position_is_final(position) && position->is_placed[position->due[now->due]])
      now->due++;
  }
}

void position_move(struct position *position, const struct move *move) {
  struct progress *now = &position->now;
  if (move->kind == MOVE_BEGIN) {
    now->phase = BLOCK_BEGUN;
    now->gap = position_due(position)->complete;
    now->recent = (struct hash){0};
  } else if (move->kind == MOVE_INSERT) {
    now->phase = BLOCK_INSERTED;
    now->kept = now->value;
  } else if (move->kind == MOVE_RETURN) {
    now->phase = BLOCK_ANY;
    now->kept = VALUE_OTHER;
  }
  now->value = move->to;
  if (move->access != NONE)
    place(position, move->access);
  else if (move->kind != MOVE_RETURN)
    place_unknown(position, move->action);
  settle(position);
}

/* ---- Undoing moves ---- */

static void unplace(struct position *position, const struct placed_access *placed) {
  if (placed->access == NONE) {
    uint32_t *uses = position->uses + position->graph.actions[placed->action].first_unknown;
    const uint32_t last = --position->used[placed->action];
    uint32_t n = last;
    while (uses[n] != placed->event)
      n--;
    memmove(uses + n, uses + n + 1, (last - n) * sizeof *uses);
    return;
  }
  position->is_placed[placed->access] = false;
  link_in(position->waiting, placed->access);
  link_in(position->by_action, placed->access);
  if (access_saw(&position->accesses->all[placed->access]))
    link_in(position->readers, placed->access);
}

void position_go_back(struct position *position, const struct progress *progress) {
  while (position->now.placed > progress->placed)
    unplace(position, &position->placed[--position->now.placed]);
  position->now = *progress;
}

/* ---- Setup and result ---- */

void position_make(struct position *position, const struct accesses *accesses, struct region *memory) {
  const uint32_t count = accesses->count;
  const struct value_graph graph = graph_make(accesses, memory);
  *position = (struct position){
      .accesses = accesses,
      .graph = graph,
      .waiting = lists_make(memory, count, 1),
      .by_action = lists_make(memory, count, graph.action_count),
      .readers = lists_make(memory, count, accesses->value_count),
      .is_placed = region_take(memory, count * sizeof *position->is_placed),
      .used = region_take(memory, graph.action_count * sizeof *position->used),
      .uses = region_take(memory, count * sizeof *position->uses),
      .placed = region_take(memory, count * sizeof *position->placed),
      .now.value = accesses->initial,
  };
  position->due = accesses_by_completion(accesses, &position->due_count);
  for (uint32_t i = 0; i < count; i++)
    if (access_is_definite(&accesses->all[i])) {
      link_last(position->waiting, count, i);
      link_last(position->by_action, count + graph.action_of[i], i);
    }
  for (uint32_t i = 0; i < position->due_count; i++)
    if (access_saw(&accesses->all[position->due[i]]))
      link_last(position->readers, count + accesses->all[position->due[i]].from, position->due[i]);
  settle(position);
}

void position_free(struct position *position) {
  free(position->due);
  free(position->shortages);
}

struct access_order position_order(struct position *position) {
  const uint32_t count = position->now.placed;
  uint32_t *keys = xmalloc((count + (size_t)1) * sizeof *keys);
  for (uint32_t i = 0; i < count; i++)
    keys[i] = 2 * (position->placed[i].gap < INT32_MAX ? position->placed[i].gap : INT32_MAX) +
              !position->placed[i].is_inserted;
  uint32_t *order = numbers_by_key(keys, count);
  free(keys);
  for (uint32_t i = count; i-- > 0;) {
    const struct placed_access *placed = &position->placed[order[i]];
    order[i] = placed->access;
    if (placed->access == NONE)
      order[i] = position->graph.unknown[position->graph.actions[placed->action].first_unknown +
                                         --position->used[placed->action]];
  }
  return (struct access_order){.accesses = order, .count = count};
}
