/* Tables that hold a row of every kind: their bytes, and what comes of damage to any one of them. A damaged
 * row fails the tables or changes no answer, and the audit finds whatever breaks the tree. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "counted_memory.h"
#include "master/bugs.h"
#include "master/namespace/namespace_internal.h"
#include "master/primary/primary_internal.h"

#define CLIENT 1
#define OP(sequence) ((uint64_t)CLIENT << 32 | (sequence))
#define AT(operation, at) .asked.kind = OPERATION_##operation, .asked.path = TEXT(at)

static const uint64_t held[] = {OP(4), OP(5), OP(9)};
static struct arguments items[] = {{.kind = OPERATION_MKDIR, .path = TEXT("/b")},
                                   {.kind = OPERATION_SET, .path = TEXT("/b"), .value = TEXT("v")}};

/* The op id of each is its place. */
static const struct request history[] = {
    {.asked.kind = OPERATION_RESERVE_CLIENTS, .count = 3},
    {.asked.kind = OPERATION_REGISTER_WORKER, .registration = {2, TEXT("worker:1"), 1000, 77}},
    {AT(MKDIR, "/d/e"), .asked.parents = true},
    {AT(CREATE, "/d/f")},
    {AT(ADD_BLOCK, "/d/f")},
    {AT(ADD_BLOCK, "/d/f")},
    {.asked.kind = OPERATION_COMMIT_BLOCK, .asked.block = OP(4), .asked.length = 300},
    {.asked.kind = OPERATION_BATCH, .asked.items = items, .asked.item_count = 2},
    {AT(CREATE, "/gone/below/f"), .asked.parents = true},
    {AT(ADD_BLOCK, "/gone/below/f")},
    {AT(DELETE, "/gone"), .asked.recursive = true},
    {AT(MOUNT, "/m"), .asked.destination = TEXT("/under")},
    {AT(CREATE, "/done")},
    {AT(COMPLETE, "/done"), .asked.length = 5}};

/* Together with reclaiming and expiry they look at every row. */
static const struct request questions[] = {
    {AT(STAT, "/d/f")},
    {AT(STAT, "/d/e")},
    {AT(STAT, "/m/x")},
    {AT(LIST, "/d/e")},
    {AT(EXISTS, "/b")},
    {AT(LIST, "/")},
    {AT(LIST, "/d")},
    {AT(BLOCKS, "/d/f")},
    {.asked.kind = OPERATION_MOUNTS},
    {.asked.kind = OPERATION_WORKERS},
    {.asked.kind = OPERATION_WORKER_REPORT, .report = {.held = held, .held_count = 3}},
    {.asked.kind = OPERATION_REGISTER_WORKER, .registration = {2, TEXT("worker:1"), 1000, 77}},
    {AT(CREATE, "/d/f"), .op_id = OP(3)},
    {.asked.kind = OPERATION_BATCH, .asked.items = items, .asked.item_count = 2, .op_id = OP(7)},
    {AT(CREATE, "/d/f"), .asked.overwrite = true, .op_id = OP(50)},
    {AT(ADD_BLOCK, "/d/f"), .op_id = OP(50)},
    {.asked.kind = OPERATION_COMMIT_BLOCK, .asked.block = OP(5), .asked.length = 1, .op_id = OP(50)},
    {AT(COMPLETE, "/done"), .op_id = OP(50)},
    {AT(SET, "/b"), .asked.value = TEXT("w"), .op_id = OP(50)},
    {AT(RENAME, "/b"), .asked.destination = TEXT("/d/e/b"), .op_id = OP(50)},
    {AT(DELETE, "/d/e"), .op_id = OP(50)},
    {AT(MOUNT, "/n"), .asked.destination = TEXT("/under/x"), .op_id = OP(50)},
    {AT(UNMOUNT, "/m"), .op_id = OP(50)}};
enum { RECLAIM = ARRAY_SIZE(questions), EXPIRE, QUESTIONS };

static struct scene {
  struct row_store *store;
  struct tables *tables;
  struct overlay *overlay;
  struct namespace space;
  struct bytes entry; /* that makes all of it */
  struct batch_row rows[64];
  size_t row_count, entry_rows; /* without and with those that delete */
  uint64_t index;
  size_t blocks;      /* of memory, at the beginning */
  struct error error; /* of the last audit */
} s;

static bool allows_all(const struct under_store *store, struct text directory) {
  (void)store;
  (void)directory;
  return true;
}

static void open_empty(void) {
  static const struct under_store_functions functions = {.allows = allows_all};
  static const struct under_store under_store = {.functions = &functions};
  s.store = memory_store_new(NULL);
  cr_assert_eq(tables_open(&(struct tables_options){.store = s.store}, &s.tables, NULL), 0);
  s.overlay = overlay_new();
  s.index = 0;
  namespace_init(&s.space, s.tables, s.overlay);
  s.space.under_store = &under_store;
  s.space.wall_ns = 1000;
}

static void close_tables(void) {
  namespace_free(&s.space);
  overlay_free(s.overlay);
  tables_close(s.tables);
  row_store_close(s.store);
}

/* Applies the entry with `row` in the place of row `at`, or with these counters. */
static void open_with(size_t at, const struct batch_row *row, const struct counters *counters) {
  struct reader reader = reader_make(s.entry.data, s.entry.size);
  struct batch_header header;
  struct bytes entry = {0};
  batch_open(&reader, &header);
  if (counters)
    header.counters = *counters;
  batch_begin(&entry, &header);
  for (size_t i = 0; i < s.row_count; i++)
    if (i != at || row)
      batch_append(&entry, i == at ? row : &s.rows[i]);
  open_empty();
  cr_assert_eq(tables_apply(s.tables, ++s.index, 1, entry.data, entry.size, NULL), 0);
  namespace_reset(&s.space);
  bytes_free(&entry);
}

static void open_whole(void) {
  open_with(SIZE_MAX, NULL, NULL);
}

static void begin(void) {
  s.blocks = counted_memory().blocks;
  open_empty();
  for (size_t i = 0; i < ARRAY_SIZE(history); i++) {
    struct request request = history[i];
    struct namespace_outcome outcome = {.numbers = (uint64_t[2]){0}};
    request.op_id = i < 2 ? 0 : OP(i);
    namespace_evaluate(&s.space, &request, &outcome);
    cr_assert_eq(outcome.status, ANSWER_OK, "request %zu", i);
  }
  batch_begin(&s.entry, &(struct batch_header){.term = 1, .wall_ns = 1000, .counters = s.space.counters});
  overlay_seal(s.overlay, &s.entry);
  close_tables();
  struct reader reader = reader_make(s.entry.data, s.entry.size);
  cr_assert(batch_open(&reader, &(struct batch_header){0}));
  for (; batch_next(&reader, &s.rows[s.row_count]); s.entry_rows++)
    s.row_count += s.rows[s.row_count].change != ROW_DELETE;
}

static void end(void) {
  bytes_free(&s.entry);
  cr_assert_eq(counted_memory().blocks, s.blocks, "memory is left");
}

TestSuite(damage, .init = begin, .fini = end);

static void commit(void) {
  struct bytes entry = {0};
  batch_begin(&entry, &(struct batch_header){.term = 1, .counters = s.space.counters});
  overlay_seal(s.overlay, &entry);
  cr_assert(s.index < 10 && tables_apply(s.tables, ++s.index, 1, entry.data, entry.size, NULL) == 0);
  overlay_release(s.overlay);
  bytes_free(&entry);
}

static void reclaim_all(void) {
  while (namespace_reclaim(&s.space) && !tables_failed(s.tables))
    commit();
}

/* A digest of the answer and of the effects; 0 when the tables have failed. Closes them. */
static uint64_t answer_to(size_t question) {
  struct listing listing = {0};
  struct reply reply = {0};
  uint64_t numbers[2] = {0};
  struct namespace_outcome outcome = {.numbers = numbers};
  if (question == RECLAIM) {
    reclaim_all();
  } else if (question == EXPIRE) {
    s.space.counters.clock_ns = UINT64_MAX / 2;
    namespace_expire(&s.space);
  } else if (operation_is_mutation(questions[question].asked.kind)) {
    namespace_evaluate(&s.space, &questions[question], &outcome);
  } else {
    namespace_read(s.tables, &questions[question], &reply, &listing);
  }
  const struct answer *answer = &reply.answer;
  const uint64_t told[] = {answer->code,
                           answer->exists,
                           answer->creator,
                           answer->version,
                           answer->entry_count,
                           answer->block_entry_count,
                           reply.mount_count,
                           reply.worker_count,
                           reply.gone_count,
                           outcome.status,
                           outcome.creator,
                           outcome.version,
                           numbers[0],
                           numbers[1],
                           s.space.counters.inodes,
                           s.space.counters.blocks};
  struct bytes effects = {0};
  bytes_append(&effects, told, sizeof told);
  for (size_t i = 0; i < answer->entry_count; i++)
    bytes_append_le64(&effects, answer->entries[i].creator);
  overlay_seal(s.overlay, &effects);
  const struct error *failed = tables_failed(s.tables);
  if (failed && (failed->code != ERR_CORRUPT || !strstr(failed->message, "cannot be read from the tables")))
    cr_assert_fail("%s", failed->message);
  const uint64_t digest = failed ? 0 : checksum(effects.data, effects.size);
  bytes_free(&effects);
  listing_free(&listing);
  close_tables();
  return digest;
}

static bool is_of_the_tree(const struct batch_row *row) {
  return row->table == TABLE_INODES || row->table == TABLE_EDGES || row->table == TABLE_BLOCKS;
}

Test(damage, a_row_that_is_cut_fails_the_tables_or_changes_no_answer) {
  for (size_t question = 0; question < QUESTIONS; question++) {
    open_whole();
    const uint64_t healthy = answer_to(question);
    cr_assert_neq(healthy, 0);
    size_t noticed = 0;
    for (size_t i = 0; i < s.row_count; i++) {
      struct batch_row cut = s.rows[i];
      cut.value.size = cut.value.size > 0;
      open_with(i, &cut, NULL);
      const uint64_t answer = answer_to(question);
      cr_expect(answer == 0 || answer == healthy, "question %zu, row %zu of table %d", question, i,
                cut.table);
      noticed += answer == 0;
    }
    cr_expect_gt(noticed, 0, "question %zu", question);
  }
}

/* Whether an answer may follow from its absence: a block that a worker or a client names may be gone, and
 * without its row the root is that of empty tables. */
static bool may_be_gone(size_t question, const struct batch_row *row) {
  const enum operation_kind kind = question < RECLAIM ? questions[question].asked.kind : OPERATION_STAT;
  return (row->table != TABLE_INODES && row->table != TABLE_BLOCKS) ||
         be64_load(row->key.data) == ROOT_INODE || kind == OPERATION_WORKER_REPORT ||
         kind == OPERATION_COMMIT_BLOCK;
}

Test(damage, an_inode_or_a_block_that_is_missing_fails_the_tables_or_changes_no_answer) {
  for (size_t question = 0; question < QUESTIONS; question++) {
    open_whole();
    const uint64_t healthy = answer_to(question);
    for (size_t i = 0; i < s.row_count; i++) {
      if (may_be_gone(question, &s.rows[i]))
        continue;
      open_with(i, NULL, NULL);
      const uint64_t answer = answer_to(question);
      cr_expect(answer == 0 || answer == healthy, "question %zu, row %zu", question, i);
    }
  }
}

/* Closes the tables. */
static int audit(void) {
  const int status = primary_audit(&(struct primary){.tables = s.tables}, &s.error);
  close_tables();
  return status;
}

Test(damage, the_audit_passes_what_is_whole_or_empty) {
  open_whole();
  cr_assert_eq(audit(), 0);
  open_empty();
  cr_assert_eq(audit(), 0);
}

Test(damage, the_audit_and_the_hash_notice_every_row_that_is_cut_or_missing) {
  open_whole();
  const uint64_t healthy = tables_hash(s.tables);
  close_tables();
  for (size_t i = 0; i < 2 * s.row_count; i++) {
    struct batch_row cut = s.rows[i / 2];
    const bool missing = i % 2 || cut.value.size == 0;
    cut.value.size = 1;
    open_with(i / 2, missing ? NULL : &cut, NULL);
    cr_expect_neq(tables_hash(s.tables), healthy, "row %zu", i / 2);
    const bool matters =
        is_of_the_tree(&cut) || (cut.table == TABLE_META && cut.key.data[0] == DETACHED_PREFIX);
    cr_expect_eq(audit(), matters ? ERR_CORRUPT : 0, "row %zu", i / 2);
  }
}

/* The row with the `which`th of its numbers that others rely on one higher; false: it has no more. */
static bool misplace(const struct batch_row *row, size_t which, struct bytes *value) {
  struct inode_record inode = {0};
  struct edge_record edge = {0};
  struct block_record block = {0};
  bytes_clear(value);
  if (row->table == TABLE_EDGES && which == 0 && edge_decode(row->value, &edge)) {
    edge.child++;
    edge_encode(value, &edge);
  } else if (row->table == TABLE_BLOCKS && which < 3 && block_decode(row->value, &block)) {
    ++*(uint64_t *[]){&block.inode, &block.next, &block.length}[which];
    block_encode(value, &block);
  } else if (row->table == TABLE_INODES && inode_decode(row->value, &inode) &&
             which < (inode.blocks.count > 0 ? 6u
                      : inode.is_file        ? 1u
                                             : 2u)) {
    struct block_chain *chain = &inode.blocks;
    ++*(uint64_t *[]){&inode.parent,       inode.is_file ? &chain->count : &inode.child_count,
                      &chain->first,       &chain->last,
                      &chain->uncommitted, &chain->length}[which];
    inode_encode(value, &inode);
  }
  return value->size > 0;
}

/* What is deleted and not reclaimed yet need not be counted right. */
static bool is_deleted(const struct batch_row *row) {
  struct inode_record inode;
  if (row->table == TABLE_BLOCKS)
    return be64_load(row->key.data) == OP(9);
  return row->table == TABLE_INODES && inode_decode(row->value, &inode) && inode.creator == OP(8);
}

Test(damage, the_audit_notices_every_number_that_is_wrong) {
  struct bytes value = {0};
  size_t tried = 0;
  for (size_t i = 0; i < s.row_count; i++)
    for (size_t which = 0; !is_deleted(&s.rows[i]) && misplace(&s.rows[i], which, &value); which++, tried++) {
      struct batch_row row = s.rows[i];
      row.value = text_of_bytes(&value);
      open_with(i, &row, NULL);
      cr_expect_eq(audit(), ERR_CORRUPT, "number %zu of row %zu", which, i);
    }
  cr_assert_gt(tried, 25);
  bytes_free(&value);
  for (size_t which = 0; which < 2; which++) {
    open_whole();
    struct counters counters = s.space.counters;
    close_tables();
    ++*(which ? &counters.inodes : &counters.blocks);
    open_with(SIZE_MAX, NULL, &counters);
    cr_expect_eq(audit(), ERR_CORRUPT);
  }
}

enum { D = 2, E, F, B, GONE, BELOW, GONE_FILE }; /* inodes, in the order of the history */

static void put_row(enum table table, struct row_key key, struct text value) {
  overlay_put(s.overlay, table, &key, ROW_PUT, value);
}

static void put_block(uint64_t block, struct block_record record) {
  bytes_clear(&s.space.scratch);
  block_encode(&s.space.scratch, &record);
  put_row(TABLE_BLOCKS, block_key(block), text_of_bytes(&s.space.scratch));
}

/* Returns what the audit is to say of it; NULL: there are no more ways. */
static const char *break_the_tree(size_t way) {
  struct inode_record inode;
  switch (way) {
  case 0:
    put_row(TABLE_EDGES, edge_key(D, text_of("f")), text_of("?"));
    return "an edge cannot be read: inode 0, below directory 2";
  case 1:
    namespace_put_edge(&s.space, D, text_of("f"), &(struct edge_record){.child = E});
    return "an inode has two names: inode 3, below directory 2";
  case 2:
    namespace_put_edge(&s.space, E, text_of("up"), &(struct edge_record){.child = ROOT_INODE});
    return "an inode has two names: inode 1, below directory 3";
  case 3:
    put_row(TABLE_META, detached_key(E), text_of(""));
    return "waits to be reclaimed has a name: inode 3";
  case 4:
    namespace_delete_inode(&s.space, GONE_FILE);
    return "has no row: inode 8";
  case 5:
    put_block(OP(5), (struct block_record){.inode = GONE_FILE});
    return "belongs to another one: inode 4";
  case 6:
    put_block(OP(9), (struct block_record){.inode = GONE_FILE, .next = OP(9)});
    return "a file counts other blocks than it has: inode 8";
  case 7:
    namespace_change_directory(&s.space, E, 1);
    return "a directory counts other children than it has: inode 3";
  case 8:
    namespace_load_inode(&s.space, B, &inode);
    inode.parent = D;
    namespace_put_inode(&s.space, B, &inode, ROW_PUT);
    return "than the one that names it: inode 5";
  case 9:
    namespace_delete_edge(&s.space, D, text_of("f"));
    namespace_change_directory(&s.space, D, -1);
    return "10 inodes are counted, but 9 can be reached";
  case 10:
    s.space.counters.blocks++;
    return "4 blocks are counted, but the files have 3";
  case 11:
    namespace_make(&s.space, &(struct path_place){.parent = B, .name = TEXT("f")}, true, OP(50), false);
    namespace_delete_edge(&s.space, B, text_of("f"));
    namespace_change_directory(&s.space, B, -1);
    namespace_put_edge(&s.space, GONE_FILE, text_of("f"),
                       &(struct edge_record){.child = s.space.counters.next_inode - 1});
    return "11 inodes are counted, but 10 can be reached"; /* nothing is below a file */
  default:
    return NULL;
  }
}

Test(damage, the_audit_names_the_first_thing_that_is_wrong) {
  const char *words;
  for (size_t way = 0; open_whole(), (words = break_the_tree(way)); way++) {
    commit();
    cr_expect(audit() == ERR_CORRUPT && strstr(s.error.message, words), "%s", s.error.message);
  }
  close_tables();
}

/* Opens the tables with a row that no encoder made. */
static void open_spoiled(enum table table, struct row_key key) {
  open_whole();
  put_row(table, key, text_of("\1"));
  commit();
}

static void close_failed(void) {
  cr_expect(tables_failed(s.tables) && overlay_open_size(s.overlay) == 0);
  close_tables();
}

Test(damage, nothing_is_taken_away_or_told_because_of_a_row_that_cannot_be_read) {
  open_spoiled(TABLE_EDGES, edge_key(GONE, text_of("a"))); /* before a sound one */
  namespace_reclaim(&s.space);
  close_failed();
  open_spoiled(TABLE_OPERATIONS, client_key(CLIENT));
  s.space.counters = (struct counters){.next_client = CLIENT + 1, .clock_ns = UINT64_MAX / 2};
  namespace_expire(&s.space);
  close_failed();
  struct listing listing = {0};
  struct reply reply;
  open_spoiled(TABLE_BLOCKS, block_key(held[0]));
  namespace_read(s.tables,
                 &(struct request){AT(WORKER_REPORT, ""), .report = {.held = held, .held_count = 1}}, &reply,
                 &listing);
  cr_expect_eq(reply.gone_count, 0);
  close_failed();
  open_spoiled(TABLE_WORKERS, worker_key(2));
  namespace_read(s.tables, &(struct request){AT(WORKERS, "")}, &reply, &listing);
  cr_expect_eq(reply.worker_count, 0);
  close_failed();
  listing_free(&listing);
}

/* Its floor says what must never be done again. */
Test(damage, an_operation_of_a_client_whose_row_cannot_be_read_fails_the_tables) {
  open_spoiled(TABLE_OPERATIONS, client_key(CLIENT));
  namespace_evaluate(&s.space, &(struct request){AT(SET, "/b"), .op_id = OP(50)},
                     &(struct namespace_outcome){0});
  cr_expect(tables_failed(s.tables));
  close_tables();
}

Test(damage, a_report_does_not_go_up_from_an_inode_that_cannot_be_read, .timeout = 60) {
  open_whole();
  namespace_put_inode(
      &s.space, D, &(struct inode_record){.version = 1, .parent = D, .unloaded = true, .source = TEXT("/u")},
      ROW_PUT);
  s.space.scratch.size--;
  put_row(TABLE_INODES, inode_key(D), text_of_bytes(&s.space.scratch));
  commit();
  struct listing listing = {0};
  namespace_read(s.tables,
                 &(struct request){AT(WORKER_REPORT, ""), .report = {.held = held, .held_count = 1}},
                 &(struct reply){0}, &listing);
  close_failed();
}

Test(damage, where_entries_may_contradict_a_file_is_reclaimed_without_a_block_that_is_missing) {
  journal_may_contradict = true;
  open_whole();
  const struct row_key key = block_key(OP(9));
  namespace_delete(&s.space, TABLE_BLOCKS, &key);
  s.space.counters.blocks--;
  commit();
  reclaim_all();
  cr_expect(!tables_failed(s.tables) && s.space.counters.blocks == 2);
  cr_expect_eq(audit(), 0, "%s", s.error.message);
  journal_may_contradict = false;
}

Test(damage, the_audit_passes_a_wide_directory_and_what_is_half_reclaimed) {
  open_whole();
  for (uint32_t i = 0; i < 300; i++) {
    char path[16];
    snprintf(path, sizeof path, "/b/%u", i);
    const struct request create = {.asked = {.kind = OPERATION_CREATE, .path = text_of(path)},
                                   .op_id = OP(50 + i)};
    namespace_evaluate(&s.space, &create, &(struct namespace_outcome){0});
  }
  commit();
  cr_assert(namespace_reclaim(&s.space));
  commit();
  cr_assert_eq(audit(), 0, "%s", s.error.message);
}

Test(damage, an_entry_that_is_cut_is_refused_unless_it_ends_with_a_row) {
  size_t taken = 0;
  for (size_t size = 1; size <= s.entry.size; size++) {
    struct reader reader = reader_make(s.entry.data, size);
    struct batch_row row;
    const bool opens = batch_open(&reader, &(struct batch_header){0});
    while (opens && batch_next(&reader, &row))
      continue;
    taken += opens && !reader.failed;
  }
  cr_assert_eq(taken, 1 + s.entry_rows);
}

Test(damage, a_row_of_an_entry_has_a_table_and_a_key) {
  static const unsigned char key[STORE_KEY_LIMIT + 1];
  static const struct {
    unsigned table;
    size_t key_size;
    bool sound;
  } cases[] = {{TABLES - 1, 1, true},
               {TABLES, 1, false},
               {0, 0, false},
               {0, STORE_KEY_LIMIT, true},
               {0, sizeof key, false}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct bytes row = {0};
    bytes_append_u8(&row, (uint8_t)(cases[i].table << 2 | ROW_DELETE));
    bytes_append_string(&row, key, cases[i].key_size);
    struct reader reader = reader_make(row.data, row.size);
    cr_expect_eq(batch_next(&reader, &(struct batch_row){0}), cases[i].sound, "case %zu", i);
    cr_expect_neq(reader.failed, cases[i].sound);
    bytes_free(&row);
  }
}

/* Data directories outlive programs, and replicas of two versions must have equal tables. */
Test(damage, rows_have_the_bytes_that_they_always_had) {
  uint64_t sum = 0;
  for (size_t i = 0; i < s.row_count; i++)
    sum += checksum_fold(checksum_fold(s.rows[i].table, s.rows[i].key.data, s.rows[i].key.size),
                         s.rows[i].value.data, s.rows[i].value.size);
  cr_assert_eq(sum, 0x5409723adbf0574f,
               "rows of another format cannot be read from older data directories: %#llx",
               (unsigned long long)sum);
}
