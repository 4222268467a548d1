#include "simulator/checks/rows.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "master/namespace/batch.h"

#define CLOCK_ROUNDING_NS 1e6

struct known_row {
  uint64_t key;  /* key_hash() */
  uint64_t hash; /* hash of the key and the value */
  /* Values that must never decrease: an inode's version and mtime, or a client's floor and last-seen time. */
  uint64_t rising[2];
  uint64_t above; /* an inode's parent, or a block's file */
  uint64_t op_id; /* op id of a stored result; otherwise 0 */
};

struct made_rows {
  struct violation_listener listener;
  struct hash_table known; /* struct known_row */
  uint64_t counts[TABLES], detached;
  uint64_t sum; /* sum of the hashes of all rows */
  struct counters counters;
  struct applied_record past; /* the state from which the cluster started */
  uint64_t *states;           /* state hash at each index from past.index on */
  size_t state_count, state_capacity;
  bool lost; /* an entry was skipped, so checks are disabled */
};

static uint64_t next_index(const struct made_rows *rows) {
  return rows->past.index + rows->state_count;
}

static void require_that(const struct made_rows *rows, bool holds, const char *message) {
  if (!holds)
    violate(&rows->listener, "rows-add-up", "in the entry at index %" PRIu64 " %s", next_index(rows),
            message);
}

static const struct known_row *find(const struct made_rows *rows, enum table table, struct row_key key) {
  return hash_table_find(&rows->known, sizeof(struct known_row), key_hash(table, key_text(&key)));
}

static void read_value(const struct batch_row *row, struct known_row *known) {
  struct inode_record inode;
  struct client_record client;
  struct block_record block;
  if (row->table == TABLE_INODES && inode_decode(row->value, &inode)) {
    known->rising[0] = inode.version;
    known->rising[1] = (uint64_t)inode.mtime_ns;
    known->above = inode.parent;
  } else if (row->table == TABLE_BLOCKS && block_decode(row->value, &block)) {
    known->above = block.inode;
  } else if (row->table == TABLE_OPERATIONS && (uint32_t)be64_load(row->key.data) != 0) {
    known->op_id = be64_load(row->key.data);
  } else if (row->table == TABLE_OPERATIONS && client_decode(row->value, &client)) {
    known->rising[0] = client.floor;
    known->rising[1] = client.seen_s;
  }
}

static void take_row(struct made_rows *rows, const struct batch_row *row) {
  const uint64_t key = key_hash(row->table, row->key);
  const size_t count = rows->known.count;
  struct known_row *known = hash_table_add(&rows->known, sizeof *known, key);
  const struct known_row before = *known;
  rows->sum -= before.hash;
  if (row->change == ROW_DELETE) {
    hash_table_remove(&rows->known, sizeof *known, key);
  } else {
    known->hash = value_hash(key, row->value);
    rows->sum += known->hash;
    read_value(row, known);
    require_that(rows, rows->known.count > count || row->change == ROW_PUT,
                 "a row put as new already exists");
    require_that(rows, known->rising[0] >= before.rising[0] && known->rising[1] >= before.rising[1],
                 row->table == TABLE_INODES ? "an inode's version or mtime decreases"
                                            : "a client's floor or time decreases");
  }
  rows->counts[row->table] += rows->known.count - count;
  if (row->table == TABLE_META && row->key.data[0] == DETACHED_PREFIX)
    rows->detached += rows->known.count - count;
}

static void take_counters(struct made_rows *rows, const struct counters *counters) {
  const struct counters *before = &rows->counters;
  require_that(rows,
               counters->next_inode >= before->next_inode && counters->next_client >= before->next_client &&
                   counters->clock_ns >= before->clock_ns,
               "the next inode, the next client or the clock decreases");
  require_that(
      rows, counters->inodes == rows->counts[TABLE_INODES] && counters->blocks == rows->counts[TABLE_BLOCKS],
      "the inode or block counter is wrong");
  require_that(rows, rows->counts[TABLE_INODES] == 1 + rows->counts[TABLE_EDGES] + rows->detached,
               "the inode count differs from the named plus the detached inodes");
  rows->counters = *counters;
}

static void keep_state(struct made_rows *rows, bool changed) {
  ARRAY_MAKE_ROOM(rows->states, rows->state_count, rows->state_capacity);
  rows->states[rows->state_count] =
      changed ? state_hash(rows->sum, &rows->counters) : rows->states[rows->state_count - 1];
  rows->state_count++;
}

struct made_rows *rows_new(invariant_violated *violated, void *context) {
  struct made_rows *rows = xmalloc(sizeof *rows);
  const struct row_key key = inode_key(ROOT_INODE);
  struct bytes root = {0};
  *rows = (struct made_rows){.listener = {violated, context},
                             .counters = {.next_inode = ROOT_INODE + 1, .next_client = 1, .inodes = 1}};
  inode_encode(&root, &(struct inode_record){.version = 1});
  take_row(rows, &(struct batch_row){ROW_PUT, TABLE_INODES, key_text(&key), text_of_bytes(&root)});
  bytes_free(&root);
  keep_state(rows, true);
  return rows;
}

void rows_begin_after(struct made_rows *rows, const struct applied_record *past) {
  assert(rows->state_count == 1);
  rows->past = *past;
  rows->counters = past->counters;
  rows->states[0] = state_hash(rows->sum, &rows->counters);
}

void rows_free(struct made_rows *rows) {
  hash_table_free(&rows->known, sizeof(struct known_row));
  free(rows->states);
  free(rows);
}

void rows_committed(struct made_rows *rows, uint64_t index, const void *data, size_t size) {
  rows->lost |= index > next_index(rows);
  if (rows->lost || index < next_index(rows))
    return;
  struct reader reader = reader_make(data, size);
  struct batch_header header;
  struct batch_row row;
  const bool changes = size > 0 && batch_open(&reader, &header);
  while (changes && batch_next(&reader, &row))
    take_row(rows, &row);
  if (changes && header.counters.next_inode != 0)
    take_counters(rows, &header.counters);
  keep_state(rows, changes);
}

void rows_check_state(const struct made_rows *rows, size_t node, uint64_t index, uint64_t hash) {
  if (index >= rows->past.index && index < next_index(rows) && hash != rows->states[index - rows->past.index])
    violate(&rows->listener, "state-hash",
            "the tables of node %zu at index %" PRIu64 " differ from the result of the committed entries",
            node + 1, index);
}

void rows_check_answers(const struct made_rows *rows, uint64_t most) {
  for (size_t i = 0; i < hash_table_places(&rows->known) && !rows->lost; i++) {
    const struct known_row *known = hash_table_at(&rows->known, sizeof *known, i);
    if (!known || known->op_id == 0)
      continue;
    const uint64_t op_id = known->op_id, sequence = (uint32_t)op_id;
    const struct known_row *client = find(rows, TABLE_OPERATIONS, client_key((uint32_t)(op_id >> 32)));
    const uint64_t floor = client ? client->rising[0] : UINT64_MAX;
    if (sequence >= floor && sequence - floor < most)
      continue;
    const char *why = "along with older results that its client will not request";
    if (!client)
      why = "although its client has expired";
    else if (sequence < floor)
      why = "below its client's floor";
    violate(&rows->listener, "rows-add-up", "the result of operation %" PRIu64 "-%" PRIu64 " is kept %s",
            op_id >> 32, sequence, why);
  }
}

void rows_check_clock(const struct made_rows *rows, double most_ns) {
  most_ns += (double)rows->past.counters.clock_ns;
  if ((double)rows->counters.clock_ns > most_ns + CLOCK_ROUNDING_NS)
    violate(&rows->listener, "clock-keeps-time",
            "the entries' clock shows %.3f s, but the fastest node clock only %.3f s",
            (double)rows->counters.clock_ns / 1e9, most_ns / 1e9);
}

uint32_t rows_first_client(const struct made_rows *rows) {
  for (uint32_t client = 1; client < rows->counters.next_client; client++)
    if (find(rows, TABLE_OPERATIONS, client_key(client)))
      return client;
  return UINT32_MAX;
}

uint64_t rows_detached(const struct made_rows *rows) {
  return rows->lost ? 0 : rows->detached;
}

bool rows_have_block(const struct made_rows *rows, uint64_t block) {
  const struct known_row *at = find(rows, TABLE_BLOCKS, block_key(block));
  for (uint64_t left = rows->counts[TABLE_INODES]; at && at->above != ROOT_INODE && left > 0; left--)
    at = find(rows, TABLE_INODES, inode_key(at->above));
  return at != NULL;
}

uint64_t rows_index(const struct made_rows *rows) {
  return rows->lost ? 0 : next_index(rows) - 1;
}
