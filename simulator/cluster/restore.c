/* restore.c: gives nodes the state of a backup, as assay-master --restore does. A cluster that starts old is
 * restored from an empty namespace with high counters. */
#include <assert.h>
#include <stdlib.h>

#include "simulator/cluster/service.h"

struct table_copy {
  struct sim_backup *backup;
  enum table table;
};

static void add_row(struct sim_backup *backup, enum table table, struct text key, struct text value) {
  struct store_row *row = xmalloc(sizeof *row + key.size + value.size);
  *row = (struct store_row){
      .table = (uint8_t)table, .key_size = (uint16_t)key.size, .value_size = (uint32_t)value.size};
  memcpy(row->bytes, key.data, key.size);
  if (value.size > 0)
    memcpy(row->bytes + key.size, value.data, value.size);
  ARRAY_MAKE_ROOM(backup->rows, backup->count, backup->capacity);
  backup->rows[backup->count++] = row;
}

static bool copy_row(void *context, struct text key, struct text value) {
  const struct table_copy *copy = context;
  add_row(copy->backup, copy->table, key, value);
  return true;
}

void sim_backup_copy_rows(struct sim_backup *backup, const struct sim_node *node) {
  struct row_store *store = sim_durable_rows(node->cluster->world, node->number);
  for (struct table_copy copy = {backup, 0}; copy.table < TABLES; copy.table++) {
    const int status =
        store->functions->scan(store, copy.table, text_of(""), text_of(""), copy_row, &copy, NULL);
    assert(status == 0);
  }
}

void sim_backup_free(struct sim_backup *backup) {
  for (size_t i = 0; i < backup->count; i++)
    free((void *)(uintptr_t)backup->rows[i]);
  free(backup->rows);
}

static void written(void *context, int status, const struct error *error) {
  (void)context, (void)error;
  assert(status == 0);
}

void cluster_restore(struct sim_cluster *cluster, const struct sim_backup *backup, size_t members) {
  for (size_t i = 0; i < members; i++) {
    assert(!cluster->nodes[i].up && !sim_file_name(cluster->world, i, 0));
    const struct raft_journal_options options = cluster_journal_options(cluster, i, members);
    raft_journal_encode_beginning(&options, backup->index, backup->term,
                                  sim_make_file(cluster->world, i, RAFT_JOURNAL_FIRST_FILE));
    struct row_store *store = sim_durable_rows(cluster->world, i);
    store->functions->write(store, backup->rows, backup->count, written, NULL);
    row_store_poll(store);
  }
}

void cluster_start_old(struct sim_cluster *cluster) {
  const struct plan *plan = cluster->plan;
  if ((plan->past_entries | plan->past_terms | plan->past_inodes | plan->past_clients | plan->past_ms) == 0)
    return;
  /* A cluster that has served has at least two entries: its members, and the first of a leader. */
  const struct applied_record past = {.index = 1 + (plan->past_entries ? plan->past_entries : 1),
                                      .term = 1 + plan->past_terms,
                                      .counters = {.next_inode = ROOT_INODE + 1 + plan->past_inodes,
                                                   .next_client = 1 + plan->past_clients,
                                                   .inodes = 1,
                                                   .clock_ns = plan->past_ms * NS_PER_MS}};
  struct sim_backup backup = {.index = past.index, .term = past.term};
  struct bytes applied = {0}, root = {0};
  const struct row_key root_key = inode_key(ROOT_INODE);
  applied_encode(&applied, &past);
  inode_encode(&root, &(struct inode_record){.version = 1});
  add_row(&backup, TABLE_META, text_make(&(char){APPLIED_PREFIX}, 1), text_of_bytes(&applied));
  add_row(&backup, TABLE_INODES, key_text(&root_key), text_of_bytes(&root));
  cluster_restore(cluster, &backup, plan->members);
  invariants_begin_after(cluster->invariants, &past);
  rows_begin_after(cluster->rows, &past);
  sim_backup_free(&backup);
  bytes_free(&applied);
  bytes_free(&root);
}
