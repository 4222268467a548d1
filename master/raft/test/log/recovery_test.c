/* Tests the startup of the write-ahead log: what it reads, rewrites, removes and logs, where it detects
 * corruption, and what it does first afterwards. */
#include <inttypes.h>

#include "master/raft/test/fixture_internal.h"
#include "master/raft/wal_format.h"
#include "written_log.h"

#define RECORD_CALL(...) bytes_append_format(&calls, __VA_ARGS__)

static struct bytes calls;
static struct disk_file *files[8]; /* indexed by segment number */
static struct wal_options options;
static struct wal *wal;
static struct error error;
static long blocks;

static int number_of_name(const char *name) {
  return name[strlen(name) - 1] - '0';
}

static int number_of(const struct disk_file *file) {
  int number = ARRAY_SIZE(files) - 1;
  while (files[number] != file)
    number--;
  return number;
}

static int disk_read(void *context, const char *name, struct bytes *content, struct error *its_error) {
  RECORD_CALL("read %d, ", number_of_name(name));
  cr_assert_eq(content->size, 0);
  return fixture_world.disk_read(context, name, content, its_error);
}

static int disk_open(void *context, const char *name, struct disk_file **file, struct error *its_error) {
  RECORD_CALL("open %d, ", number_of_name(name));
  const int status = fixture_world.disk_open(context, name, file, its_error);
  files[number_of_name(name)] = status == 0 ? *file : NULL;
  return status;
}

static int disk_settle(struct disk_file *file, uint64_t offset, const void *data, uint64_t size,
                       struct error *its_error) {
  RECORD_CALL("%s %d %" PRIu64 "-%" PRIu64 ", ", data ? "rewrite" : "zero", number_of(file), offset,
              offset + size);
  char name[WAL_NAME_SIZE];
  wal_segment_name((uint64_t)number_of(file), name);
  cr_assert(!data || memcmp(data, fixture_file(name)->data + offset, size) == 0);
  return fixture_world.disk_settle(file, offset, data, size, its_error);
}

static void disk_remove(void *context, const char *name) {
  RECORD_CALL("remove %d, ", number_of_name(name));
  fixture_world.disk_remove(context, name);
}

static void disk_create(void *context, const char *name, uint64_t reserve,
                        void (*done)(void *owner, int status, struct disk_file *file), void *owner) {
  RECORD_CALL("create %d, ", number_of_name(name));
  fixture_world.disk_create(context, name, reserve, done, owner);
}

/* Returns the recorded calls, without the trailing comma. */
static const char *calls_made(void) {
  bytes_reserve(&calls, 1);
  calls.data[calls.size > 0 ? calls.size - 2 : 0] = '\0';
  return (const char *)calls.data;
}

static void ignore(void *owner) {
  (void)owner;
}

static void ignore_index(void *owner, uint64_t index) {
  (void)owner;
  (void)index;
}

static void begin(void) {
  static struct world world;
  world = fixture_world;
  world.disk_read = disk_read;
  world.disk_open = disk_open;
  world.disk_settle = disk_settle;
  world.disk_remove = disk_remove;
  world.disk_create = disk_create;
  blocks = fixture_blocks();
  fixture_new();
  memset(files, 0, sizeof files);
  options = (struct wal_options){&world,
                                 FIXTURE_CLUSTER,
                                 1,
                                 FIXTURE_SEGMENT_SIZE,
                                 1000,
                                 .observer = {NULL, ignore_index, ignore},
                                 .durable_index = 5,
                                 .durable_term = 2};
}

static void end(void) {
  if (wal)
    wal_close(wal, ignore, NULL);
  wal = NULL;
  fixture_run(0);
  bytes_free(&calls);
  fixture_free();
  cr_assert_eq(fixture_blocks(), blocks);
}

TestSuite(recovery, .init = begin, .fini = end);

static int open_log(const struct step *steps) {
  write_log(steps);
  return wal_open(&options, &wal, &error);
}

/* Fails each disk call in turn, and checks that exactly the calls up to it were made. */
static void fail_each_call(const struct step *steps, const char *all_calls) {
  const unsigned count = fixture.disk_calls - (strstr(all_calls, "create") != NULL);
  for (unsigned call = 1; call <= count; call++) {
    end();
    begin();
    fixture.failing_disk_call = call;
    cr_assert_eq(open_log(steps), ERR_IO, "call %u of: %s", call, all_calls);
    const char *made = calls_made(), *last = strrchr(made, ',');
    cr_assert(fixture.disk_calls == call && text_begins(text_of(all_calls), text_of(made)) &&
                  !strstr(last ? last : made, "remove"),
              "call %u: %s", call, made);
    cr_assert_str_eq(error.message, "the disk is broken");
  }
}

Test(recovery, an_inconsistent_log_is_refused_with_place_and_reason_and_left_unchanged) {
  static const struct {
    struct step steps[6];
    const char *reason, *calls;
  } logs[] = {
      {{FIRST, {TERM, 0, 2}}, "01 at offset 264: the term decreases", "read 1, open 1"},
      {{FIRST, {OPEN, 5, 2, 2, 0}}, "02 at offset 0: the term decreases", "read 1, open 1, read 2"},
      {{FIRST, {OPEN, 4, 2, 2, 0}}, "02 at offset 0: the term decreases", "read 1, open 1, read 2"},
      {{FIRST, {TERM, 3, 3}}, "01 at offset 264: two votes", "read 1, open 1"},
      {{{OPEN, 5, 2, 3, 1}, {TERM, 0, 3}}, "01 at offset 264: two votes", "read 1, open 1"},
      {{{OPEN, 2, 1, 3, 2}, {RESET, 5, 2, 3, 3}}, "02 at offset 0: two votes", "read 1, open 1, read 2"},
      {{FIRST, {ENTRY, 7, 3}, {SPARE}}, "01 at offset 264: an entry is missing", "read 1, open 1"},
      {{FIRST, {ENTRY, 5, 3}}, "01 at offset 264: an entry is missing", "read 1, open 1"},
      {{FIRST, {ENTRY, 6, 3}, {ENTRY, 6, 3}}, "01 at offset 336: an entry is replaced", "read 1, open 1"},
      {{FIRST, {ENTRY, 6, 1}}, "01 at offset 264: the term of an entry is out of order", "read 1, open 1"},
      {{FIRST, {ENTRY, 6, 4}}, "01 at offset 264: the term of an entry is out of order", "read 1, open 1"},
      {{FIRST, {TORN, 6, 3}, {ENTRY, 7, 3}, {SPARE}},
       "01 at offset 192: a frame is corrupt and valid frames",
       "read 1, open 1"},
      {{FIRST, {SPARE}, {TORN, 6, 3}, {ENTRY, 7, 3}},
       "02 at offset 0: a frame is corrupt and valid frames",
       "read 1, open 1, read 2"},
      {{FIRST, {TORN, 6, 3}, FIRST, {SPARE}},
       "01 at offset 192: a frame is corrupt and another segment",
       "read 1, open 1, read 2"},
      {{FIRST, {TORN, 6, 3}, {SPARE}, FIRST, {SPARE}},
       "01 at offset 192: a frame is corrupt and another segment",
       "read 1, open 1, read 2, read 3"},
      {{FIRST, {STRAY}}, "01 at offset 264: unexpected record type", "read 1, open 1"},
      {{FIRST, {SKIP_FRAME}, {ENTRY, 6, 3}}, "01 at offset 192: a frame is missing", "read 1, open 1"},
      {{FIRST, {OPEN, 6, 2, 3, 2}}, "02 at offset 0: entries are missing between", "read 1, open 1, read 2"},
      {{FIRST, {OPEN, 6, 0, 3, 2}}, "02 at offset 0: entries are missing between", "read 1, open 1, read 2"},
      {{FIRST, {OPEN, 5, 3, 3, 2}}, "02 at offset 0: entries are missing between", "read 1, open 1, read 2"},
      {{FIRST, {REMOVED}, {OPEN, 6, 2, 3, 2}},
       "03 at offset 0: entries are missing between",
       "read 1, open 1, read 3"},
      {{FIRST, {REMOVED}, {OPEN, 6, 2, 3, 2}, {OPEN, 6, 2, 3, 2}},
       "03 at offset 0: entries are missing between",
       "read 1, open 1, read 3, read 4"},
      {{FIRST, {SPARE}, FIRST}, "02 at offset 0: it is empty", "read 1, open 1, read 2, read 3"},
      {{FIRST, {SPARE}, {TORN, 6, 3}, FIRST},
       "02 at offset 0: it is empty",
       "read 1, open 1, read 2, read 3"},
      {{FIRST, {SHORT_SPARE}, {SPARE}}, "02 at offset 0: it is empty", "read 1, open 1, read 2, read 3"},
      {{FIRST, {RESET, 9, 3, 3, 2}, {ENTRY, 10, 3}},
       "02 at offset 192: the log continues after a snapshot",
       "read 1, open 1, read 2"},
      {{{OPEN, 6, 2, 3, 2}}, "up to 5, but the log begins after 6", "read 1, open 1"},
      {{{OPEN, 4, 2, 3, 2}, {SPARE, 1}}, "up to 5, but the log ends at 4", "read 1, open 1, read 3, open 3"},
      {{{OPEN, 5, 1, 3, 2}}, "entry 5 has term 2 in the state but term 1", "read 1, open 1"}};
  for (size_t i = 0; i < ARRAY_SIZE(logs); i++, end(), begin()) {
    cr_assert_eq(open_log(logs[i].steps), ERR_CORRUPT, "log %zu", i);
    cr_assert(strstr(error.message, logs[i].reason) &&
                  strstr(error.message, "wipe this node's data directory"),
              "log %zu: %s", i, error.message);
    cr_assert_str_eq(calls_made(), logs[i].calls, "log %zu: %s", i, calls_made());
    EXPECT_COUNT(0, "warns");
    fail_each_call(logs[i].steps, logs[i].calls);
  }
}

Test(recovery, unused_files_are_removed_and_the_last_segment_is_rewritten) {
  static const struct {
    struct step steps[6];
    const char *calls, *warning;
  } logs[] = {
      {{FIRST}, "read 1, open 1, read 1, rewrite 1 0-192, create 2"},
      {{FIRST, {SPARE}}, "read 1, open 1, read 2, open 2, zero 2 0-0, read 1, rewrite 1 0-192"},
      {{FIRST, FIRST, {ENTRY, 6, 3}}, "read 1, open 1, read 2, open 2, read 2, rewrite 2 0-264, create 3"},
      {{FIRST, {SPARE, 1}},
       "read 1, open 1, read 3, open 3, zero 3 0-0, read 1, rewrite 1 0-192",
       "the log has no log-0000000000000002, and ends at entry 5"},
      {{FIRST, FIRST, {SPARE, 1}},
       "read 1, open 1, read 2, open 2, read 4, open 4, zero 4 0-0, read 2, rewrite 2 0-192",
       "the log has no log-0000000000000003"},
      {{FIRST, {TORN, 6, 3}},
       "read 1, open 1, read 1, zero 1 192-4096, rewrite 1 0-192, create 2",
       "log-0000000000000001: the last write, at offset 192,"},
      {{FIRST, {TORN, 6, 3}, {SPARE}},
       "read 1, open 1, read 2, read 2, open 2, zero 2 0-0, read 1, zero 1 192-4096, rewrite 1 0-192",
       "log-0000000000000001: the last write, at offset 192,"},
      {{FIRST, {SHORT_SPARE}}, "read 1, open 1, read 2, remove 2, read 1, rewrite 1 0-192, create 2"},
      {{FIRST, {SPARE}, {SPARE}},
       "read 1, open 1, read 2, read 3, open 2, read 3, remove 3, zero 2 0-0, read 1, rewrite 1 0-192"},
      {{FIRST, {SPARE}, {TORN, 6, 3}, {SPARE}},
       "read 1, open 1, read 2, read 3, read 3, remove 2, read 3, remove 3, read 1, rewrite 1 0-192, create 2",
       "log-0000000000000002: the last write, at offset 0,"},
      {{FIRST, {RESET, 9, 3, 3, 2}, {SPARE}},
       "read 1, open 1, read 2, remove 2, read 3, remove 3, read 1, rewrite 1 0-192, create 2"},
      {{{OPEN, 2, 1, 3, 2}, {RESET, 5, 2, 2, 0}, {SPARE}},
       "read 1, open 1, read 2, remove 1, open 2, read 3, open 3, zero 3 0-0, read 2, rewrite 2 0-192"}};
  for (size_t i = 0; i < ARRAY_SIZE(logs); i++, end(), begin()) {
    cr_assert_eq(open_log(logs[i].steps), 0, "log %zu: %s", i, error.message);
    cr_assert_str_eq(calls_made(), logs[i].calls, "log %zu: %s", i, calls_made());
    cr_assert(wal_term(wal) == 3 && wal_vote(wal) == 2 && wal_base_index(wal) == 5, "log %zu", i);
    EXPECT_COUNT(logs[i].warning != NULL, "warns");
    EXPECT_COUNT(logs[i].warning != NULL, logs[i].warning ? logs[i].warning : "warns");
    fail_each_call(logs[i].steps, logs[i].calls);
  }
}

Test(recovery, a_segment_whose_removal_failed_is_ignored_and_removed) {
  static const struct step logs[][6] = {
      /* segment 1 ends before the base of the next segment */
      {{OPEN, 0, 0, 1, 1}, {ENTRY, 1, 1}, {REMOVED}, FIRST},
      {{OPEN, 4, 1, 1, 1}, {ENTRY, 5, 1}, {REMOVED}, FIRST}, /* the last entry of segment 1 was replaced */
      /* The last entry of segment 1 was replaced, and later arrived again in a snapshot. */
      {{OPEN, 4, 2, 2, 1}, {ENTRY, 5, 2}, {REMOVED}, {RESET, 5, 2, 3, 2}},
      /* Segment 1 is an abandoned attempt to install the same snapshot. */
      {{RESET, 5, 2, 2, 1}, {RESET, 5, 2, 3, 2}},
      {{RESET, 5, 2, 3, 0}, {RESET, 5, 2, 3, 0}, {TERM, 2, 3}}};
  for (size_t i = 0; i < ARRAY_SIZE(logs); i++, end(), begin()) {
    cr_assert_eq(open_log(logs[i]), 0, "log %zu: %s", i, error.message);
    cr_assert(wal_term(wal) == 3 && wal_vote(wal) == 2, "log %zu", i);
    cr_assert(wal_base_index(wal) == 5 && wal_last_index(wal) == 5, "log %zu", i);
    cr_assert(strstr(calls_made(), "remove 1"), "log %zu: %s", i, calls_made());
  }
}

Test(recovery, a_spare_alone_is_an_empty_log) {
  options.durable_index = options.durable_term = 0;
  const struct step steps[] = {{SPARE, 2}, {END}};
  cr_assert_eq(open_log(steps), 0);
  cr_assert(wal_is_empty(wal));
  EXPECT_COUNT(0, "warns");
  wal_set_term(wal, 1, 0);
  wal_flush(wal);
  cr_assert_str_eq(calls_made(), "read 3, open 3, zero 3 0-0, create 4");
}

Test(recovery, a_spare_of_another_size_is_recreated_and_a_segment_keeps_its_size) {
  options.segment_size = 256;
  cr_assert_eq(open_log((struct step[]){FIRST, {ENTRY, 6, 3}, {SPARE}, {END}}), 0);
  cr_assert_str_eq(calls_made(), "read 1, open 1, read 2, remove 2, read 1, rewrite 1 0-264, create 2");
  fixture_run(0);
  wal_set_term(wal, 4, 0);
  wal_flush(wal);
  EXPECT_COUNT(1, "writes term 4");
}

Test(recovery, the_state_has_the_term_of_the_log_also_at_the_first_entry) {
  options.durable_index = 1;
  cr_assert_eq(open_log((struct step[]){{OPEN, 0, 0, 3, 2}, {ENTRY, 1, 1}, {END}}), ERR_CORRUPT);
}

Test(recovery, a_reset_is_void_if_the_log_has_its_entry_though_the_state_is_further) {
  cr_assert_eq(open_log((struct step[]){{OPEN, 4, 2, 3, 2}, {RESET, 4, 2, 3, 2}, {END}}), ERR_CORRUPT);
  cr_assert_str_eq(calls_made(), "read 1, open 1, read 2, remove 2");
}

Test(recovery, the_log_of_another_node_or_cluster_is_refused_with_both_names) {
  for (int other_node = 0; other_node < 2; other_node++, end(), begin()) {
    ++*(other_node ? &options.node : &options.cluster);
    cr_assert_eq(open_log((struct step[]){FIRST, {END}}), ERR_BAD_INPUT);
    cr_assert(strstr(error.message, other_node ? "node 1 of cluster 42, not to node 2 of cluster 42"
                                               : "node 1 of cluster 42, not to node 1 of cluster 43"));
    cr_assert_str_eq(calls_made(), "read 1");
  }
}

Test(recovery, a_truncated_segment_is_not_opened) {
  write_log((struct step[]){FIRST, {END}});
  fixture_file(RAFT_JOURNAL_FIRST_FILE)->size--;
  cr_assert_eq(wal_open(&options, &wal, &error), ERR_CORRUPT);
  cr_assert(strstr(error.message, "01 at offset 4095: the file is truncated"));
  cr_assert_str_eq(calls_made(), "read 1");
}

Test(recovery, a_corrupt_opening_with_one_frame_after_it_is_not_a_torn_write) {
  write_log((struct step[]){FIRST, {ENTRY, 6, 3}, {END}});
  fixture_file(RAFT_JOURNAL_FIRST_FILE)->data[0] ^= 1;
  cr_assert_eq(wal_open(&options, &wal, &error), ERR_CORRUPT);
  cr_assert(strstr(error.message, "01 at offset 0: a frame is corrupt and valid frames"), "%s",
            error.message);
}

/* This uses the first segment of a restored state, which has no preallocated space. */
Test(recovery, a_single_byte_after_the_end_is_wiped) {
  raft_journal_encode_beginning(&fixture.options, 5, 2, fixture_file(RAFT_JOURNAL_FIRST_FILE));
  bytes_append_u8(fixture_file(RAFT_JOURNAL_FIRST_FILE), 1);
  cr_assert_eq(wal_open(&options, &wal, &error), 0);
  cr_assert_str_eq(calls_made(), "read 1, open 1, read 1, zero 1 192-193, rewrite 1 0-192, create 2");
}

/* Adds a record without a payload to the first frame of a segment. */
static void add_to_first_frame(uint64_t segment, struct wal_record record) {
  char name[WAL_NAME_SIZE];
  wal_segment_name(segment, name);
  struct bytes *file = fixture_file(name);
  struct wal_frame frame;
  cr_assert(wal_read_frame(file, 0, segment, &frame));
  unsigned char *at = file->data + frame.size;
  record.checksum = checksum(NULL, 0);
  wal_encode_record(at, &record);
  frame.record_count++;
  frame.size += WAL_RECORD_HEADER;
  wal_encode_frame(file->data, &frame, checksum_fold(le64_load(file->data + 32), at, WAL_RECORD_HEADER));
}

Test(recovery, an_invalid_record_is_not_masked_by_the_next_of_its_frame) {
  static const struct wal_record records[] = {
      {WAL_SEGMENT}, {0}, {WAL_ENTRY + 1}, {WAL_TERM, .term = 2}, {WAL_ENTRY, .index = 7, .term = 3}};
  for (size_t i = 0; i < ARRAY_SIZE(records); i++, end(), begin()) {
    write_log((struct step[]){FIRST, {END}});
    add_to_first_frame(1, records[i]);
    add_to_first_frame(1, (struct wal_record){WAL_TERM, .term = 4});
    cr_assert_eq(wal_open(&options, &wal, &error), ERR_CORRUPT, "record %zu", i);
    cr_assert(strstr(error.message, "01 at offset 224: "), "%s", error.message);
  }
}

Test(recovery, the_term_in_the_frame_of_a_reset_may_be_stale) {
  write_log((struct step[]){{OPEN, 2, 1, 3, 2}, {RESET, 5, 2, 2, 0}, {END}});
  add_to_first_frame(2, (struct wal_record){WAL_TERM, .term = 2});
  cr_assert_eq(wal_open(&options, &wal, &error), 0, "%s", error.message);
  cr_assert(wal_base_index(wal) == 5 && wal_term(wal) == 3 && wal_vote(wal) == 2);
}

Test(recovery, the_last_segment_is_written_on_whatever_was_replaced_in_it) {
  static const struct step logs[][6] = {
      {FIRST, {ENTRY, 6, 2}, {ENTRY, 6, 3}},
      {FIRST, {ENTRY, 6, 2}, {OPEN, 6, 2, 3, 2}, {ENTRY, 6, 3}},
      {FIRST, {ENTRY, 6, 2}, {ENTRY, 7, 2}, {OPEN, 7, 2, 3, 2}, {OPEN, 6, 2, 3, 2}}};
  for (size_t i = 0; i < ARRAY_SIZE(logs); i++, end(), begin()) {
    cr_assert_eq(open_log(logs[i]), 0);
    cr_assert(wal_last_index(wal) == 6 && wal_persisted_index(wal) == 6);
    wal_set_term(wal, 4, 0);
    wal_flush(wal);
    EXPECT_COUNT(1, "writes term 4, vote 0, entries 0 to 0");
  }
}

Test(recovery, a_segment_that_begins_after_the_last_entry_does_not_become_the_first) {
  cr_assert_eq(open_log((struct step[]){
                   FIRST, {ENTRY, 6, 2}, {ENTRY, 7, 2}, {OPEN, 7, 2, 3, 2}, {ENTRY, 6, 3}, {END}}),
               0);
  wal_compact(wal, UINT64_MAX);
  cr_assert(wal_base_index(wal) == 5 && wal_term_at(wal, 6) == 3);
  EXPECT_COUNT(0, "removes");
}

Test(recovery, unapplied_payloads_are_cached_however_small) {
  options.durable_index = 6;
  cr_assert_eq(
      open_log((struct step[]){
          FIRST, {ENTRY, 6, 2, .size = 9}, {ENTRY, 7, 2, .size = 1}, {ENTRY, 8, 2, .size = 0}, {END}}),
      0);
  cr_assert(!wal_entry(wal, 6)->batch && wal_entry(wal, 7)->batch && !wal_entry(wal, 8)->batch);
  cr_assert_eq(wal_entry(wal, 7)->data[0], 1);
}
