/* Tables that are sound pass their audit, and each thing that is spoilt in them is named. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "master/tables/tables_internal.h"

static struct row_store *store;
static struct tables *tables;
static struct cached_row *written, *changed;

static struct cached_row *put(const char *name, const char *value) {
  const struct row_key key = edge_key(ROOT_INODE, text_of(name));
  tables_put(tables, TABLE_EDGES, key_text(&key), text_of(value), false);
  return row_cache_find(&tables->cache, TABLE_EDGES, key_text(&key), row_hash(TABLE_EDGES, key_text(&key)));
}

/* A complete group of a row that is written, and one that has changed since. */
static void begin(void) {
  store = memory_store_new(NULL);
  cr_assert_eq(tables_open(&(struct tables_options){.store = store, .cache_size = 1 << 20}, &tables, NULL),
               0);
  written = put("a", "1");
  put("b", "1");
  tables_freeze(tables);
  cr_assert_str_eq(tables_busy_with(tables), "a write of its store");
  store->functions->drain(store, false);
  changed = put("b", "2");
  tables_complete_group(tables, TABLE_EDGES, inode_key(ROOT_INODE).bytes);
  cr_assert_null(tables_busy_with(tables));
  cr_assert_eq(tables_audit(tables, NULL), 0);
}

static void end(void) {
  tables_close(tables);
  row_store_close(store);
}

TestSuite(audit, .init = begin, .fini = end);

static void expect(const char *words) {
  struct error error;
  cr_assert_eq(tables_audit(tables, &error), ERR_CORRUPT);
  cr_assert(strstr(error.message, words), "%s", error.message);
}

Test(audit, counts) {
  tables->dirty_bytes++;
  expect("other bytes to be written");
  tables->cache.memory++;
  expect("other bytes than it has");
  tables->cache.count++;
  expect("other rows than it has");
}

Test(audit, a_change_that_will_not_be_written) {
  tables->dirty[changed->dirty_slot] = NULL;
  expect("not among those that will be written");
}

Test(audit, a_stale_row) {
  written->content.bytes[written->content.key_size]++;
  expect("another one in the store");
}

Test(audit, a_row_that_was_never_written) {
  const struct row_key key = inode_key(7);
  row_cache_insert(&tables->cache, TABLE_INODES, key_text(&key), row_hash(TABLE_INODES, key_text(&key)),
                   text_of("1"), false);
  expect("is not in the store");
}

Test(audit, a_row_that_would_be_deleted_without_a_tombstone) {
  changed->unstored = true;
  expect("counts as never written");
}

Test(audit, a_group_that_lacks_a_row) {
  row_cache_remove(&tables->cache, written);
  free(written);
  expect("lacks a row of the store");
}

Test(audit, a_cache_that_does_not_shrink) {
  struct pin pin;
  tables->options.cache_size = 1;
  row_cache_pin(&tables->cache, &pin);
  written->stamp = tables->cache.epoch;
  written->leaf->group->stamp = tables->cache.epoch;
  expect("does not shrink");
  row_cache_unpin(&tables->cache, &pin);
  cr_assert_eq(tables_audit(tables, NULL), 0);
  cr_assert_gt(tables->cache.evicted, 0);
}

Test(audit, a_pin_that_stays) {
  struct pin pin;
  row_cache_pin(&tables->cache, &pin);
  cr_assert_str_eq(tables_busy_with(tables), "a pin on its cache");
  row_cache_unpin(&tables->cache, &pin);
}
