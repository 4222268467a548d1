#include "simulator/checks/invariants.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define TERMS_LIMIT (1u << 20) /* leaders are tracked only for this many terms */

/* A committed entry, as seen by the first replica that applied it. */
struct committed_slot {
  uint64_t term, hash, state_hash;
  /* Term of the first replica when it applied the entry. The entry was committed in that term or earlier. */
  uint64_t known_in;
  bool known, state_known;
  /* Ids (index + 1) of the nodes that first reported the entry and the state hash. */
  uint8_t first, state_first;
};

struct observed_replica {
  uint64_t applied, durable, term;
};

/* A configuration that some node has used. */
struct observed_membership {
  uint64_t index, term, hash;
  size_t node;
};

struct committed_operation {
  uint64_t op_id;
  uint64_t index;     /* index of the entry with its result or effects; 0 if none */
  uint64_t forgotten; /* index of the entry that raised its client's floor above it; 0 if none */
};

struct committed_client {
  uint64_t base;     /* the client's op id with sequence number 0 */
  uint64_t below;    /* the client's retry floor minus one, as a sequence number */
  uint64_t active_s; /* lower bound on the time of its last operation, by the tables' clock; 0 if none */
};

struct invariants {
  struct violation_listener listener;
  size_t nodes;
  struct observed_replica replicas[SIMULATOR_NODES_MAX];
  uint64_t first_index, first_term; /* the state from which the cluster started */
  struct committed_slot *slots;     /* see slot_at() */
  size_t slot_capacity;
  uint64_t highest, acknowledged;
  uint8_t *leaders; /* indexed by term - first_term: id of the leader (index + 1), or 0 if none */
  size_t leader_capacity;
  uint64_t elections;
  uint64_t client_idle_s, clock_s; /* the idle limit, and the tables' clock after the latest entry */
  uint64_t inodes_given;           /* highest inode id in a committed entry */
  struct hash_table operations;    /* struct committed_operation */
  struct hash_table clients;       /* struct committed_client */
  struct observed_membership *memberships;
  size_t membership_count;
};

struct invariants *invariants_new(size_t nodes, uint64_t client_idle_s, invariant_violated *violated,
                                  void *context) {
  assert(nodes <= SIMULATOR_NODES_MAX);
  struct invariants *invariants = xcalloc(1, sizeof *invariants);
  invariants->nodes = nodes;
  invariants->client_idle_s = client_idle_s;
  invariants->listener = (struct violation_listener){violated, context};
  return invariants;
}

void invariants_free(struct invariants *invariants) {
  hash_table_free(&invariants->clients, sizeof(struct committed_client));
  hash_table_free(&invariants->operations, sizeof(struct committed_operation));
  free(invariants->memberships);
  free(invariants->slots);
  free(invariants->leaders);
  free(invariants);
}

void violate(const struct violation_listener *listener, const char *invariant, const char *format, ...) {
  char text[384];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  listener->violated(listener->context, invariant, text);
}

/* The indexes before first_index share one slot: only an empty node is at such an index. */
static struct committed_slot *slot_at(struct invariants *invariants, uint64_t index) {
  const uint64_t place = index < invariants->first_index ? 0 : index - invariants->first_index + 1;
  ARRAY_REACH(invariants->slots, place, invariants->slot_capacity);
  return &invariants->slots[place];
}

/* -- starts and wipes ------------------------------------------------------------------------------------ */

void invariants_begin_after(struct invariants *invariants, const struct applied_record *past) {
  assert(!invariants->slots && !invariants->leaders);
  invariants->first_index = invariants->highest = past->index;
  invariants->first_term = past->term;
  invariants->inodes_given = past->counters.next_inode - 1;
  invariants->clock_s = past->counters.clock_ns / (uint64_t)NS_PER_S;
}

void invariants_forget_leaders(struct invariants *invariants) {
  for (size_t i = 0; i < invariants->leader_capacity; i++)
    invariants->leaders[i] = 0;
  invariants->membership_count = 0;
}

void invariants_started(struct invariants *invariants, size_t node, uint64_t index) {
  struct observed_replica *replica = &invariants->replicas[node];
  if (index < replica->durable)
    violate(&invariants->listener, "commit-monotonic",
            "node %zu starts with tables up to index %" PRIu64 ", but they had been durable up to %" PRIu64,
            node + 1, index, replica->durable);
  *replica = (struct observed_replica){.applied = index, .durable = index};
}

void invariants_wiped(struct invariants *invariants, size_t node) {
  invariants->replicas[node] = (struct observed_replica){0};
}

void invariants_durable(struct invariants *invariants, size_t node, uint64_t index) {
  struct observed_replica *replica = &invariants->replicas[node];
  if (index < replica->durable || index > replica->applied)
    violate(&invariants->listener, "commit-monotonic",
            "node %zu reports tables durable up to index %" PRIu64 ", after reporting %" PRIu64
            ", with %" PRIu64 " applied",
            node + 1, index, replica->durable, replica->applied);
  replica->durable = index;
}

/* -- elections ------------------------------------------------------------------------------------------ */

/* Checks that a new leader has all entries committed in earlier terms. It need not have those of later terms:
 * its term may already be over when its last vote arrives. */
static void check_completeness(struct invariants *invariants, size_t node, uint64_t term,
                               uint64_t last_index) {
  uint64_t index = invariants->highest;
  while (index > invariants->first_index &&
         (!slot_at(invariants, index)->known || slot_at(invariants, index)->known_in >= term))
    index--;
  if (last_index < index)
    violate(&invariants->listener, "leader-completeness",
            "node %zu leads term %" PRIu64 " with a log up to index %" PRIu64 ", but index %" PRIu64
            " was committed in term %" PRIu64 " or before",
            node + 1, term, last_index, index, slot_at(invariants, index)->known_in);
}

void invariants_role(struct invariants *invariants, size_t node, enum journal_role role, uint64_t term,
                     uint64_t last_index) {
  struct observed_replica *replica = &invariants->replicas[node];
  if (term < replica->term)
    violate(&invariants->listener, "election-safety",
            "node %zu goes back from term %" PRIu64 " to term %" PRIu64, node + 1, replica->term, term);
  replica->term = term;
  if (role != JOURNAL_LEADER)
    return;
  invariants->elections++;
  const uint64_t place = term - invariants->first_term;
  if (place < TERMS_LIMIT) {
    ARRAY_REACH(invariants->leaders, place, invariants->leader_capacity);
    uint8_t *leader = &invariants->leaders[place];
    if (*leader != 0 && *leader != node + 1)
      violate(&invariants->listener, "election-safety",
              "term %" PRIu64 " has two leaders: node %u and node %zu", term, *leader, node + 1);
    *leader = (uint8_t)(node + 1);
  }
  check_completeness(invariants, node, term, last_index);
}

/* Configurations are matched by index and term, because two leaders may each write an entry at one index. */
void invariants_membership(struct invariants *invariants, size_t node, uint64_t index, uint64_t term,
                           uint64_t hash) {
  if (index == 0)
    return;
  for (size_t i = invariants->membership_count; i-- > 0;) {
    const struct observed_membership *known = &invariants->memberships[i];
    if (known->index != index || known->term != term)
      continue;
    if (known->hash != hash)
      violate(&invariants->listener, "membership",
              "node %zu and node %zu disagree on the members of the configuration at index %" PRIu64
              " of term %" PRIu64,
              node + 1, known->node + 1, index, term);
    return;
  }
  invariants->memberships =
      xrealloc(invariants->memberships, (invariants->membership_count + 1) * sizeof *invariants->memberships);
  invariants->memberships[invariants->membership_count++] =
      (struct observed_membership){index, term, hash, node};
}

/* -- commits -------------------------------------------------------------------------------------------- */

static void note_operation(struct invariants *invariants, uint64_t op_id, uint64_t index) {
  struct committed_operation *operation = hash_table_add(&invariants->operations, sizeof *operation, op_id);
  if (operation->index == 0)
    operation->index = index;
  if (operation->index != index)
    violate(&invariants->listener, "at-most-once",
            "operation %" PRIu64 "-%" PRIu64 " was executed at index %" PRIu64 " and again at %" PRIu64,
            op_id >> 32, op_id & UINT32_MAX, operation->index, index);
}

/* Records that a client's retry floor rose. An operation that the floor passes in its own entry leaves no
 * result row, so any operation between the old and the new floor may belong to this entry. */
static void note_floor(struct invariants *invariants, const struct batch_row *row, uint64_t index) {
  struct client_record record;
  const uint64_t base = be64_load(row->key.data);
  if (!client_decode(row->value, &record))
    return;
  struct committed_client *client = hash_table_add(&invariants->clients, sizeof *client, base);
  for (; client->below + 1 < record.floor; client->below++) {
    struct committed_operation *operation =
        hash_table_add(&invariants->operations, sizeof *operation, base | (client->below + 1));
    operation->forgotten = index;
  }
}

/* Tracks client activity from a row that stores a result or deletes a client. The master records activity
 * only to within 1/60 of the idle limit, so the check allows that much slack. */
static void note_activity(struct invariants *invariants, const struct batch_row *row, uint64_t clock_s,
                          uint64_t index) {
  const uint64_t op_id = be64_load(row->key.data), limit_s = invariants->client_idle_s;
  const bool is_client = (uint32_t)op_id == 0;
  if (is_client != (row->change == ROW_DELETE))
    return;
  struct committed_client *client = hash_table_add(&invariants->clients, sizeof *client, op_id >> 32 << 32);
  if (!is_client)
    client->active_s = invariants->clock_s;
  else if (client->active_s > 0 && clock_s + limit_s / 60 < client->active_s + limit_s)
    violate(&invariants->listener, "forgotten-when-idle",
            "client %" PRIu64 " is forgotten at index %" PRIu64 ", at most %" PRIu64
            " s after its latest operation, but the limit is %" PRIu64 " s",
            op_id >> 32, index, clock_s - client->active_s, limit_s);
}

static void note_new_inode(struct invariants *invariants, const struct batch_row *row, uint64_t given_before,
                           uint64_t index) {
  struct inode_record record;
  const uint64_t inode = be64_load(row->key.data);
  if (inode <= given_before)
    violate(&invariants->listener, "unique-ids", "inode %" PRIu64 " is issued again at index %" PRIu64, inode,
            index);
  if (inode > invariants->inodes_given)
    invariants->inodes_given = inode;
  if (inode_decode(row->value, &record) && record.creator != 0 && record.source.size == 0)
    note_operation(invariants, record.creator, index);
}

/* Checks the rows of a committed batch. An operation counts as executed in the entry that first stores its
 * result, or that adds an inode with the operation as its creator. Inodes from the under-store do not count,
 * because they are loaded after their mount operation. */
static void read_batch(struct invariants *invariants, uint64_t index, uint64_t term, const void *data,
                       size_t size) {
  struct reader reader = reader_make(data, size);
  struct batch_header header;
  struct batch_row row;
  if (!batch_open(&reader, &header))
    return; /* not a violation: the replicas reject such an entry */
  if (header.term != term)
    violate(&invariants->listener, "log-matching",
            "the entry at index %" PRIu64 " of term %" PRIu64 " was created by a primary of term %" PRIu64,
            index, term, header.term);
  const uint64_t given_before = invariants->inodes_given;
  const uint64_t clock_s =
      header.counters.next_inode != 0 ? header.counters.clock_ns / (uint64_t)NS_PER_S : invariants->clock_s;
  while (batch_next(&reader, &row)) {
    if (row.table == TABLE_OPERATIONS && row.key.size == 8)
      note_activity(invariants, &row, clock_s, index);
    if (row.change == ROW_DELETE || row.key.size != 8)
      continue;
    if (row.table == TABLE_OPERATIONS && (uint32_t)be64_load(row.key.data) != 0)
      note_operation(invariants, be64_load(row.key.data), index);
    else if (row.table == TABLE_OPERATIONS)
      note_floor(invariants, &row, index);
    else if (row.table == TABLE_INODES && row.change != ROW_PUT)
      note_new_inode(invariants, &row, given_before, index);
  }
  invariants->clock_s = clock_s;
}

static void first_commit(struct invariants *invariants, size_t node, uint64_t index, uint64_t term,
                         const void *data, size_t size) {
  struct committed_slot *slot = slot_at(invariants, index);
  const struct committed_slot *before = slot_at(invariants, index - 1);
  *slot = (struct committed_slot){.known = true,
                                  .first = (uint8_t)(node + 1),
                                  .term = term,
                                  .hash = checksum(data, size),
                                  .known_in = invariants->replicas[node].term};
  if (slot->known_in < term)
    slot->known_in = term;
  if (index > invariants->highest)
    invariants->highest = index;
  if (before->known && before->term > term)
    violate(&invariants->listener, "log-matching",
            "node %zu has index %" PRIu64 " of term %" PRIu64 " after an entry of term %" PRIu64, node + 1,
            index, term, before->term);
  read_batch(invariants, index, term, data, size);
}

void invariants_committed(struct invariants *invariants, size_t node, uint64_t index, uint64_t term,
                          const void *data, size_t size) {
  struct observed_replica *replica = &invariants->replicas[node];
  if (index != replica->applied + 1) {
    violate(&invariants->listener, "commit-monotonic",
            "node %zu applies index %" PRIu64 ", but its last applied index is %" PRIu64, node + 1, index,
            replica->applied);
    return;
  }
  replica->applied = index;
  const struct committed_slot *slot = slot_at(invariants, index);
  if (!slot->known) {
    first_commit(invariants, node, index, term, data, size);
    return;
  }
  if (slot->term != term || slot->hash != checksum(data, size))
    violate(&invariants->listener, "state-machine-safety",
            "node %zu has different content at index %" PRIu64 " (term %" PRIu64
            ") than node %u had (term %" PRIu64 ")",
            node + 1, index, term, slot->first, slot->term);
}

void invariants_installed(struct invariants *invariants, size_t node, uint64_t index, uint64_t term) {
  struct observed_replica *replica = &invariants->replicas[node];
  if (index <= replica->applied)
    violate(&invariants->listener, "commit-monotonic",
            "node %zu installs a snapshot of index %" PRIu64 ", but it has applied up to %" PRIu64, node + 1,
            index, replica->applied);
  const struct committed_slot *slot = slot_at(invariants, index);
  if (slot->known && slot->term != term)
    violate(&invariants->listener, "state-machine-safety",
            "node %zu installs a snapshot of index %" PRIu64 " in term %" PRIu64
            ", but node %u had that index in term %" PRIu64,
            node + 1, index, term, slot->first, slot->term);
  replica->applied = index;
  replica->durable = index;
}

void invariants_state(struct invariants *invariants, size_t node, uint64_t hash) {
  const uint64_t index = invariants->replicas[node].applied;
  struct committed_slot *slot = slot_at(invariants, index);
  if (!slot->state_known) {
    slot->state_known = true;
    slot->state_hash = hash;
    slot->state_first = (uint8_t)(node + 1);
    return;
  }
  if (slot->state_hash != hash)
    violate(&invariants->listener, "state-hash",
            "node %zu has different tables at index %" PRIu64 " than node %u had", node + 1, index,
            slot->state_first);
}

/* -- responses ------------------------------------------------------------------------------------------- */

void invariants_answered(struct invariants *invariants, size_t node, uint64_t op_id, uint64_t index) {
  const struct committed_operation *operation =
      hash_table_find(&invariants->operations, sizeof *operation, op_id);
  uint64_t committed = 0;
  if (operation)
    committed = operation->index ? operation->index : operation->forgotten;
  if (committed == 0 || (index != 0 && index != committed)) {
    violate(&invariants->listener, "answered-committed",
            "node %zu answers operation %" PRIu64 "-%" PRIu64 " as of index %" PRIu64
            ", but it is committed %s%" PRIu64,
            node + 1, op_id >> 32, op_id & UINT32_MAX, index, committed ? "at " : "nowhere; the highest is ",
            committed ? committed : invariants->highest);
    return;
  }
  if (committed > invariants->acknowledged)
    invariants->acknowledged = committed;
}

void invariants_read(struct invariants *invariants, size_t node, uint64_t index) {
  if (index > invariants->replicas[node].applied)
    violate(&invariants->listener, "answered-committed",
            "node %zu answers a read as of index %" PRIu64 ", but it has applied up to %" PRIu64, node + 1,
            index, invariants->replicas[node].applied);
}

void invariants_settled(struct invariants *invariants, uint64_t index) {
  if (index < invariants->acknowledged)
    violate(&invariants->listener, "acknowledged-durable",
            "index %" PRIu64 " was acknowledged, but the replicas end at index %" PRIu64,
            invariants->acknowledged, index);
}

uint64_t invariants_highest(const struct invariants *invariants) {
  return invariants->highest;
}

uint64_t invariants_applied(const struct invariants *invariants, size_t node) {
  return invariants->replicas[node].applied;
}

uint64_t invariants_elections(const struct invariants *invariants) {
  return invariants->elections;
}
