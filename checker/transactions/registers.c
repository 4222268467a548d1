/* registers.c: the dependencies between transactions on registers that hold in every order of the writes, and
 * the chains whose order writers.c must find. */
#include <string.h>

#include "checker/transactions/graph.h"

/* What is known about a step. One more entry belongs to the initial value of the current key. */
struct register_step {
  uint32_t readers; /* For a write, its latest read by another transaction. For such a read, the one before
                       it. Or NONE */
  uint32_t update;  /* For a write: the first read of it by a transaction that then writes the key, or NONE */
  uint32_t last_write; /* The last write of the step's transaction to its key, or NONE */
  uint32_t follows;    /* For a write: the write whose `update` it completes, or NONE */
};

struct register_key {
  struct dependencies *graph;
  struct lists *lists;
  const uint32_t *begin, *end; /* The steps on the key */
  struct register_step *known;
};

static uint32_t owner_of(const struct register_key *key, uint32_t step) {
  return key->lists->steps[step].transaction;
}

/* Returns true for the write that a committed transaction leaves in the key. */
static bool is_version(const struct register_key *key, uint32_t step) {
  return key->known[step].last_write == step && lists_has_committed(key->lists, owner_of(key, step));
}

static void find_last_writes(struct register_key *key) {
  uint32_t write = NONE;
  for (const uint32_t *step = key->end; step > key->begin; step--) {
    if (write == NONE || owner_of(key, write) != owner_of(key, step[-1]))
      write = key->lists->steps[step[-1]].is_append ? step[-1] : NONE;
    key->known[step[-1]].last_write = write;
  }
}

/* Checks each read against the steps of its own transaction and of its writer. */
static void check_reads(struct register_key *key) {
  struct lists *lists = key->lists;
  uint32_t earlier = NONE;
  for (const uint32_t *step = key->begin; step < key->end; step++) {
    const struct list_step *read = &lists->steps[*step];
    const uint32_t source = read->position;
    if (read->is_append) {
      earlier = *step;
    } else if (earlier != NONE && owner_of(key, earlier) == read->transaction) {
      if (source != earlier)
        lists_break_key(lists, FLAW_OWN_APPEND_UNSEEN, (struct flaw){0, *step, earlier, NONE, source, {0}});
    } else if (source != NONE && owner_of(key, source) == read->transaction) {
      lists_break_key(lists, FLAW_FUTURE_READ, (struct flaw){0, *step, source, NONE, NONE, {0}});
    } else if (source != NONE && key->known[source].last_write != source && !lists->allows_dirty_reads) {
      lists_break_key(lists, FLAW_INTERMEDIATE_READ, (struct flaw){0, *step, source, NONE, NONE, {0}});
    }
  }
}

/* A transaction that overwrites what it has read must be the next writer. A second one refutes snapshot
 * isolation. */
static void add_update(struct register_key *key, uint32_t read, uint32_t version) {
  struct dependencies *graph = key->graph;
  struct register_step *write = &key->known[key->known[read].last_write];
  const uint32_t first = key->known[version].update;
  if (first == NONE && (write->follows == NONE || version == key->lists->step_count)) {
    key->known[version].update = read;
    write->follows = version == key->lists->step_count ? write->follows : version;
  } else if (first != NONE && owner_of(key, first) != owner_of(key, read)) {
    dependencies_link(graph, owner_of(key, first), owner_of(key, read), EDGE_RW, first);
    dependencies_link(graph, owner_of(key, read), owner_of(key, first), EDGE_RW, read);
    graph->lost_update = graph->lost_update == NONE ? graph->edge_count - 2 : graph->lost_update;
  }
}

static void link_read(struct register_key *key, uint32_t read) {
  const struct lists *lists = key->lists;
  const uint32_t source = lists->steps[read].position, version = source == NONE ? lists->step_count : source;
  const bool writes = key->known[read].last_write != NONE;
  if (source != NONE &&
      (owner_of(key, source) == owner_of(key, read) || !lists_has_committed(lists, owner_of(key, source))))
    return;
  if (source != NONE && (writes || !lists->allows_dirty_reads))
    dependencies_link(key->graph, owner_of(key, source), owner_of(key, read), EDGE_WR, read);
  if (writes)
    add_update(key, read, version);
  key->known[read].readers = key->known[version].readers;
  key->known[version].readers = read;
}

/* Puts the readers of a version before the transaction that updates it, and returns that transaction's write,
 * or NONE. */
static uint32_t precede_update(struct register_key *key, uint32_t version) {
  const uint32_t update = key->known[version].update;
  if (update == NONE)
    return NONE;
  for (uint32_t read = key->known[version].readers; read != NONE; read = key->known[read].readers)
    dependencies_link(key->graph, owner_of(key, read), owner_of(key, update), EDGE_RW, read);
  return key->known[update].last_write;
}

/* Puts the readers of the initial value before all writers, as precede_unseen() in graph.c does. */
static void precede_writers(struct register_key *key) {
  const uint32_t initial = key->lists->step_count, first = precede_update(key, initial);
  if (key->known[initial].readers == NONE)
    return;
  const uint32_t node = key->graph->node_count++;
  for (uint32_t read = key->known[initial].readers; read != NONE; read = key->known[read].readers)
    if (key->known[read].last_write == NONE || key->known[read].last_write == first)
      dependencies_link(key->graph, owner_of(key, read), node, EDGE_RW, read);
  for (const uint32_t *step = key->begin; step < key->end; step++)
    if (is_version(key, *step) && *step != first)
      dependencies_link(key->graph, node, owner_of(key, *step), EDGE_UNSEEN, *step);
}

static void add_chain(struct register_key *key, uint32_t version) {
  dependencies_begin_chain(key->graph, version);
  for (uint32_t next = precede_update(key, version); next != NONE; next = precede_update(key, version)) {
    dependencies_extend_chain(key->graph, next);
    version = next;
  }
  for (uint32_t read = key->known[version].readers; read != NONE; read = key->known[read].readers)
    dependencies_extend_chain(key->graph, read);
}

static void link_key(struct register_key *key) {
  key->known[key->lists->step_count] = (struct register_step){NONE, NONE, NONE, NONE};
  for (const uint32_t *step = key->begin; step < key->end; step++)
    if (!key->lists->steps[*step].is_append)
      link_read(key, *step);
  if (key->lists->allows_dirty_reads)
    return;
  precede_writers(key);
  for (const uint32_t *step = key->begin; step < key->end; step++)
    if (is_version(key, *step) && key->known[*step].follows == NONE)
      add_chain(key, *step);
}

void dependencies_link_registers(struct dependencies *graph) {
  struct lists *lists = &graph->lists;
  assert(lists->are_registers);
  const size_t size = (lists->step_count + (size_t)1) * sizeof(struct register_step);
  struct register_key key = {.graph = graph, .lists = lists, .known = memset(xmalloc(size), 0xFF, size)};
  for (uint32_t number = 0; number < lists->key_count; number++) {
    key.begin = lists->steps_of_key.items + lists->steps_of_key.first[number];
    key.end = key.begin + groups_count(&lists->steps_of_key, number);
    find_last_writes(&key);
    check_reads(&key);
    if (!lists->keys[number].is_broken)
      link_key(&key);
  }
  free(key.known);
}
