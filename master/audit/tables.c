/* tables.c: is what the tables have in memory what they say it is, and what the store has? A wrong count or a
 * stale row does no harm until much is evicted, or the node starts again. */
#include "master/tables/tables_internal.h"

struct cache_audit {
  struct tables *tables;
  const char *wrong; /* NULL: nothing so far */
  enum table table;  /* that is being read from the store */
  size_t clean_rows; /* not deleted, and not yet met in the store */
};

static void demand(struct cache_audit *audit, bool holds, const char *otherwise) {
  if (!holds && !audit->wrong)
    audit->wrong = otherwise;
}

static bool is_clean(const struct row_cache *cache, const struct cached_row *row) {
  return !row_is_dirty(cache, row) && !row_is_frozen(cache, row);
}

static void count_rows(struct cache_audit *audit) {
  const struct tables *tables = audit->tables;
  const struct row_cache *cache = &tables->cache;
  size_t count = 0, memory = 0, dirty_bytes = 0, frozen_bytes = 0;
  for (size_t i = 0; i <= cache->mask; i++)
    for (const struct cached_row *row = cache->buckets[i]; row; row = row->next) {
      const bool dirty = row_is_dirty(cache, row);
      count++;
      memory += row_memory(row);
      dirty_bytes += dirty ? row_memory(row) : 0;
      frozen_bytes += row_is_frozen(cache, row) ? row_memory(row) : 0;
      audit->clean_rows += is_clean(cache, row) && !row->content.deleted;
      demand(audit,
             !dirty || (row->dirty_slot < tables->dirty_count && tables->dirty[row->dirty_slot] == row),
             "a changed row is not among those that will be written");
    }
  for (size_t i = 0; i <= cache->group_mask; i++)
    for (const struct group *group = cache->groups[i]; group; group = group->next)
      memory += group_memory(group);
  demand(audit, count == cache->count, "the cache counts other rows than it has");
  demand(audit, memory == cache->memory, "the cache counts other bytes than it has");
  demand(audit, dirty_bytes == tables->dirty_bytes && frozen_bytes == tables->frozen_bytes,
         "the tables count other bytes to be written than there are");
}

static bool compare_stored(void *context, struct text key, struct text value) {
  struct cache_audit *audit = context;
  struct row_cache *cache = &audit->tables->cache;
  const enum table table = audit->table;
  const struct cached_row *row = row_cache_find(cache, table, key, row_hash(table, key));
  if (!row && group_prefix_size(table) > 0) {
    const struct group *group = row_cache_group(cache, table, group_prefix(table, key.data), false);
    demand(audit, !group || !group->complete, "a group that counts as complete lacks a row of the store");
  } else if (row && is_clean(cache, row)) {
    demand(audit, !row->content.deleted && text_equal(row_value_of(row), value),
           "a row that counts as written is another one in the store");
    audit->clean_rows--;
  } else if (row && row_is_dirty(cache, row)) {
    demand(audit, !row->unstored, "a row that counts as never written is in the store");
  }
  return !audit->wrong;
}

static bool is_too_large(const struct tables *tables) {
  return tables->cache.memory > tables->dirty_bytes + tables->frozen_bytes + tables->options.cache_size;
}

/* The hand takes a row the second time that it comes by. After a round in vain it rests until a quarter of
 * the rows are new; and groups stay with their changed rows. */
static bool shrinks(struct tables *tables) {
  const struct row_cache *cache = &tables->cache;
  size_t clean_rows = 0;
  for (size_t passed = 0; passed < 3 * (cache->mask + 1) && is_too_large(tables);
       passed += tables->limits->evict_buckets)
    tables_trim(tables);
  if (!is_too_large(tables))
    return true;
  for (size_t i = 0; i <= cache->mask; i++)
    for (const struct cached_row *row = cache->buckets[i]; row; row = row->next)
      clean_rows += is_clean(cache, row);
  return clean_rows <= cache->count / 4;
}

int tables_audit(struct tables *tables, struct error *error) {
  struct cache_audit audit = {.tables = tables};
  struct row_store *store = tables->store;
  count_rows(&audit);
  for (; audit.table < TABLES; audit.table++) {
    const int status = store->functions->scan(store, audit.table, (struct text){0}, (struct text){0},
                                              compare_stored, &audit, error);
    if (status != 0)
      return status;
  }
  demand(&audit, audit.clean_rows == 0, "a row that counts as written is not in the store");
  demand(&audit, audit.wrong || shrinks(tables), "the cache does not shrink to its size");
  return audit.wrong ? error_set(error, ERR_CORRUPT, "%s", audit.wrong) : 0;
}

const char *tables_busy_with(const struct tables *tables) {
  const struct loads *loads = &tables->loads;
  if (loads->reads_open > 0 || loads->queued)
    return "a read of its store";
  if (tables->cache.oldest_pin)
    return "a pin on its cache";
  if (tables->writing || tables->write_wanted)
    return "a write of its store";
  if (tables->checkpoints || tables->checkpoints_open > 0)
    return "a checkpoint of its store";
  if (tables->dirty_bytes >= tables->options.write_size && tables->applied.index > tables->durable_index)
    return "enough changed rows for a write";
  if (tables->applied_bytes >= tables->limits->replay_bytes)
    return "more entries to replay than its limit";
  return NULL;
}
