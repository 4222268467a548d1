/* Tests the names and the coverage of places on a simulated node. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "nemesis/places/places.h"

static void expect_kind(const char *path, const char *expected) {
  char kind[80];
  places_generalize(path, kind, sizeof kind);
  cr_assert_str_eq(kind, expected, "%s became %s", path, kind);
}

Test(places, files_of_one_kind_have_one_name) {
  static const char *const kinds[][3] = {{"wal/0000000000000001-", ".wal", "wal/*.wal"},
                                         {"version-2/log.", "", "version-*/log.*"},
                                         {"MANIFEST-", "", "MANIFEST-*"},
                                         {"snap/", ".snap.db", "snap/*.snap.db"},
                                         {"beef-12-", "-ABCD/meta", "*/meta"}};
  struct random random;
  char path[200];
  random_seed(&random, 1);
  for (size_t i = 0; i < 5000; i++) {
    const char *const *kind = kinds[i % ARRAY_SIZE(kinds)];
    const unsigned long long number = 256 + (random_next(&random) >> (1 + i % 63));
    snprintf(path, sizeof path, i % 2 ? "%s%llx%s" : "%s%llu%s", kind[0], number, kind[1]);
    expect_kind(path, kind[2]);
  }
  expect_kind("currentEpoch.tmp", "currentEpoch.tmp");
  expect_kind("state.tmp17", "state.tmp*");
  expect_kind("state.qXzrTw", "state.*");
  expect_kind("tmpk_zxqwvy.snap", "tmp*.snap");
  expect_kind("x\n\xff", "x??");
  memset(path, 'x', sizeof path);
  memcpy(path + 190, ".log", sizeof ".log");
  char cut[20];
  places_generalize(path, cut, sizeof cut);
  cr_assert_str_eq(cut, "xxxxxxxx...xxxx.log");
}

/* One thread appends to a log, and another writes snapshots. */
#define JOURNAL_PLACES 7
struct journal {
  struct random random;
  struct place_context log, directory, snapshot;
  size_t appends, steps;
};

static bool advance(struct journal *journal, struct node_places *node) {
  static const char *const steps[] = {"create new", "write new", "sync new", "rename new -> state",
                                      "sync ./"};
  if (random_chance(&journal->random, 0.9))
    return places_meet(node, journal->appends++ % 2 ? "sync log" : "write log", &journal->log);
  const size_t step = journal->steps++ % ARRAY_SIZE(steps);
  if (step == 0)
    journal->snapshot = (struct place_context){0};
  return places_meet(node, steps[step], step == 1 || step == 2 ? &journal->snapshot : &journal->directory);
}

static struct places *serving_table(struct journal *journal) {
  struct places *table = places_new();
  for (int i = 0; i < 1000; i++) {
    table->tick = i > 100;
    cr_assert_not(advance(journal, table->nodes));
  }
  cr_assert_eq(table->count, JOURNAL_PLACES);
  return table;
}

static struct crash_moment crash(struct journal *journal, struct places *table, struct crash_moment named) {
  const struct aim aim = {
      .fault = catalogue_find("crash-point-kill-one"), .targets = {true}, .moment = named};
  struct crash_moment moment;
  places_arm(table, &aim);
  for (int i = 0; !advance(journal, table->nodes); i++)
    cr_assert_lt(i, 10000);
  json_decref(places_count_crash(table->nodes, aim.fault, &moment));
  places_release(table);
  return moment;
}

Test(places, no_place_is_repeated_or_left_out_across_runs) {
  for (uint64_t seed = 0; seed < 50; seed++) {
    struct journal journal = {0};
    random_seed(&journal.random, seed);
    struct places *first = serving_table(&journal), *second = serving_table(&journal);
    for (size_t i = 0; i < seed % JOURNAL_PLACES; i++)
      crash(&journal, first, (struct crash_moment){0});
    json_t *rows = places_json(first);
    places_load(second, rows);
    for (size_t i = seed % JOURNAL_PLACES; i < JOURNAL_PLACES; i++)
      cr_assert_not(crash(&journal, second, (struct crash_moment){0}).is_early);
    for (size_t i = 0; i < second->count; i++)
      cr_assert_eq(second->rows[i].own.crashes[0] + second->rows[i].earlier.crashes[0], 1);
    second->rows[0].is_avoided = true;
    for (int i = 0; i < 50; i++) {
      const struct crash_moment moment = crash(&journal, second, (struct crash_moment){0});
      cr_assert_not(crash_moment_matches(&moment, &second->rows[0].place));
      json_t *recorded = crash_moment_json(&moment);
      struct crash_moment read;
      cr_assert_eq(crash_moment_read(recorded, &read, NULL), 0);
      read = crash(&journal, first, read);
      json_t *replayed = crash_moment_json(&read);
      cr_assert(json_equal(recorded, replayed));
      json_decref(recorded);
      json_decref(replayed);
    }
    json_decref(rows);
    places_free(first);
    places_free(second);
  }
}

Test(places, names_that_are_data_leave_room_for_others) {
  struct journal journal = {0};
  random_seed(&journal.random, 1);
  struct places *table = serving_table(&journal);
  for (int i = 0; i < 5000; i++) {
    char call[40];
    snprintf(call, sizeof call, "create objects/%d", i);
    places_meet(table->nodes, call, &(struct place_context){0});
  }
  cr_assert_lt(table->count, 100);
  places_note_start(table->nodes);
  places_meet(table->nodes, "resize log", &journal.log);
  const struct crash_moment last = {.place = {"resize log", "", true}};
  cr_assert(crash_moment_matches(&last, &table->rows[table->count - 1].place));
  places_free(table);
}

/* Restarts a node whose recovery removes a new file if the crash has left one. Returns true if it is held. */
static bool recover(struct journal *journal, struct places *table) {
  const bool has_remains = journal->steps % 5 != 0;
  journal->steps = 0;
  places_note_start(table->nodes);
  return (has_remains && places_meet(table->nodes, "remove new", &journal->directory)) ||
         places_meet(table->nodes, "create epoch", &journal->directory);
}

Test(places, a_cleanup_is_reached_by_repeating_the_crash_before_it) {
  const struct fault *kill = catalogue_find("crash-point-kill-recovery");
  struct journal journal = {0};
  random_seed(&journal.random, 1);
  struct places *table = serving_table(&journal), *later = places_new();
  const struct crash_moment first =
      crash(&journal, table, (struct crash_moment){{"sync new", "write new"}, .occurrence = 1});
  cr_assert_not(recover(&journal, table));
  const struct crash_moment unchosen = places_choose_first(table, kill);
  cr_assert_str_empty(unchosen.place.call, "an ordinary kill may do");

  for (int i = 0; i < 2; i++) {
    places_arm(table, &(struct aim){.fault = kill, .targets = {true}});
    cr_assert_eq(recover(&journal, table), i == 0);
    if (i == 0)
      json_decref(places_count_crash(table->nodes, kill, &(struct crash_moment){0}));
    else
      places_widen(table, kill);
    places_release(table);
  }
  json_t *rows = places_json(table);
  places_load(later, rows);
  const struct crash_moment chosen = places_choose_first(later, kill);
  cr_expect(crash_moment_matches(&chosen, &first.place));
  const struct crash_moment other_fault =
      places_choose_first(later, catalogue_find("crash-point-power-recovery"));
  cr_expect_str_empty(other_fault.place.call);
  places_row(later, first.place)->is_avoided = true;
  const struct crash_moment avoided = places_choose_first(later, kill);
  cr_expect_str_empty(avoided.place.call);
  json_decref(rows);
  places_free(table);
  places_free(later);
}

Test(places, neither_a_recovery_nor_a_vote_counts_as_service_or_compaction) {
  struct journal journal = {0};
  random_seed(&journal.random, 1);
  struct places *table = serving_table(&journal);
  const char *call = "rename new -> state";
  const struct place_row *row = places_row(table, (struct crash_place){"rename new -> state"});
  places_note_size(table->nodes, call, 16);
  places_note_start(table->nodes);
  places_arm(table, &(struct aim){.fault = catalogue_find("crash-point-kill-one"),
                                  .targets = {true},
                                  .moment.place.call = "sync other"});
  for (int i = 0; i < 1000; i++)
    cr_assert_not(advance(&journal, table->nodes));
  places_note_size(table->nodes, call, 4096);
  cr_expect(table->has_called && !table->is_steady && !row->compacts);
  table->tick += 2;
  cr_assert_not(advance(&journal, table->nodes));
  places_note_size(table->nodes, call, 4096);
  cr_expect(table->is_steady && row->compacts);
  places_free(table);
}

Test(places, a_lagging_node_crashes_at_the_rare_places_first) {
  const struct aim aim = {.fault = catalogue_find("crash-point-kill-lagging"), .targets = {true}};
  struct journal journal = {0};
  random_seed(&journal.random, 1);
  struct places *table = serving_table(&journal);
  int crashes_in_log = 0;
  for (int i = 0; i < 2 * JOURNAL_PLACES; i++) {
    struct crash_moment moment;
    places_arm(table, &aim);
    for (int k = 0; !advance(&journal, table->nodes); k++)
      cr_assert_lt(k, 10000);
    json_decref(places_count_crash(table->nodes, aim.fault, &moment));
    places_release(table);
    crashes_in_log += strstr(moment.place.call, " log") != NULL;
    cr_assert(i >= JOURNAL_PLACES - 2 || crashes_in_log == 0);
  }
  cr_expect_geq(crashes_in_log, 2);
  places_free(table);
}
