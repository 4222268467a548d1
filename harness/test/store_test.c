#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/report/pack/pack_readme.h"
#include "harness/store/store.h"
#include "harness/test/scratch.h"

TestSuite(store, SCRATCH);

static char *new_run(const char *test) {
  char *run = NULL;
  struct error error = {0};
  cr_assert_eq(store_run_new(scratch, test, &run, &error), 0, "%s", error.message);
  return run;
}

Test(store, runs_in_the_same_second_get_separate_directories) {
  char *runs[20];
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++)
    runs[i] = new_run("mixed");
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++) {
    cr_expect_eq(runs[i][0], '/');
    for (size_t j = 0; j < i; j++)
      cr_expect_str_neq(runs[i], runs[j]);
    char *parts = path_join(runs[i], "parts");
    cr_expect(file_exists(parts));
    free(parts);
  }
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++)
    free(runs[i]);
}

Test(store, latest_points_at_the_newest_run_and_is_found_by_name) {
  free(new_run("first"));
  char *run = new_run("second"), *found = NULL;
  scratch_write_json(run, "test.json", json_object());
  cr_assert_eq(store_run_find(scratch, "latest", &found, NULL), 0);
  cr_expect_str_eq(found, run);
  free(found);
  cr_assert_eq(store_run_find(scratch, run, &found, NULL), 0);
  cr_expect_str_eq(found, run);
  free(found);
  free(run);
}

static void write_in(const char *run, const char *name, const char *text) {
  char *path = path_join(run, name);
  scratch_write(path, text);
  free(path);
}

/* Checks that `name` resolves to the history file `below` in the directory `run`. */
static void expect_history(const char *name, const char *run, const char *below) {
  char *expected = path_join(run, below), *found = NULL;
  struct error error = {0};
  cr_assert_eq(store_history_find(scratch, name, &found, &error), 0, "%s: %s", name, error.message);
  cr_expect_str_eq(found, expected, "%s resolves to %s", name, found);
  free(found);
  free(expected);
}

static void expect_no_history(const char *name, const char *hint) {
  char *found = NULL;
  struct error error = {0};
  cr_expect_neq(store_history_find(scratch, name, &found, &error), 0, "%s resolves to %s", name, found);
  cr_expect_not_null(strstr(error.message, hint), "%s: %s", name, error.message);
  free(found);
}

Test(store, every_name_of_a_run_resolves_to_it_and_to_its_history) {
  expect_no_history("latest", "assay run creates one");
  char *old = new_run("one"), *newer = new_run("one"), *other = new_run("two"), *found = NULL;
  char *const runs[] = {old, newer, other};
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++) {
    scratch_write_json(runs[i], "test.json", json_object());
    write_in(runs[i], "history.jsonl", "");
    expect_history(runs[i], runs[i], "history.jsonl");
    /* the name TEST/TIME */
    expect_history(strstr(runs[i], i == 2 ? "two/" : "one/"), runs[i], "history.jsonl");
  }
  expect_history("latest", other, "history.jsonl");
  expect_history("one/latest", newer, "history.jsonl");
  cr_assert_eq(store_run_find(scratch, "one/latest", &found, NULL), 0);
  cr_expect_str_eq(found, newer);
  expect_no_history("one", "one/latest");
  expect_no_history("three", "assay list");
  expect_no_history("two/latest.jsonl", "no such file");
  free(found);
  for (size_t i = 0; i < ARRAY_SIZE(runs); i++)
    free(runs[i]);
}

Test(store, files_and_directories_from_other_tools_are_histories) {
  char *file = path_join(scratch, "a.edn"), *path = path_join(scratch, "jepsen");
  scratch_write("a.edn", "");
  cr_assert_eq(directory_make(path, NULL), 0);
  expect_no_history(path, "contains no history");
  write_in(path, "history.edn", "");
  expect_history(path, path, "history.edn");
  expect_history(file, scratch, "a.edn");
  free(file);
  free(path);
}

Test(store, a_killed_run_gets_a_history_and_a_live_run_is_refused) {
  static const char call[] = "{\"index\":0,\"time\":1,\"process\":0,\"type\":\"invoke\",\"f\":\"mkdir\","
                             "\"value\":{\"path\":\"/a\"},\"op\":4294967297}\n";
  char *run = new_run("killed");
  scratch_write_json(run, "test.json", json_object());
  expect_no_history(run, "nothing was recorded");
  write_in(run, "parts/client-0.jsonl", call);
  const int lock = store_run_lock(run);
  cr_assert_geq(lock, 0);
  expect_no_history(run, "is still running");
  close(lock);
  expect_history(run, run, "history.jsonl");
  expect_history("killed/latest", run, "history.jsonl");
  free(run);
}

Test(store, an_unknown_run_is_refused_with_a_hint) {
  char *found = NULL;
  struct error error = {0};
  cr_expect_eq(store_run_find(scratch, "nothing", &found, &error), ERR_NOT_FOUND);
  cr_expect_not_null(strstr(error.message, "assay list"));
}

Test(store, unsuitable_test_names_are_refused) {
  static const char *const bad[] = {"", ".", "..", ".x", "a/b", "latest", "cluster", "a b", "ä"};
  static const char *const good[] = {"mixed", "a", "bug-local-reads", "v1.2_x"};
  for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
    cr_expect_not(store_name_valid(bad[i]), "%s", bad[i]);
  for (size_t i = 0; i < ARRAY_SIZE(good); i++)
    cr_expect(store_name_valid(good[i]), "%s", good[i]);
}

Test(store, the_list_is_sorted_by_time_and_skips_other_directories) {
  char *first = new_run("b"), *second = new_run("a"), *third = new_run("c");
  scratch_write_json(first, "test.json", json_pack("{s:i}", "seed", 7));
  scratch_write_json(first, "result.json", json_pack("{s:s}", "verdict", "valid"));
  scratch_write_json(second, "test.json", json_pack("{s:i}", "seed", 8));
  struct store_run *runs;
  size_t count;
  cr_assert_eq(store_list(scratch, &runs, &count, NULL), 0);
  cr_assert_eq(count, 2);
  for (size_t i = 1; i < count; i++)
    cr_expect(strcmp(runs[i - 1].time, runs[i].time) <= 0);
  for (size_t i = 0; i < count; i++)
    if (strcmp(runs[i].test, "b") == 0)
      cr_expect_str_eq(document_string(runs[i].result, "verdict", ""), "valid");
    else
      cr_expect_null(runs[i].result);
  store_list_free(runs, count);
  free(first);
  free(second);
  free(third);
}

Test(store, a_missing_store_is_an_error_with_a_hint) {
  struct store_run *runs;
  size_t count;
  struct error error = {0};
  cr_expect_eq(store_list("/nowhere/at/all", &runs, &count, &error), ERR_NOT_FOUND);
  cr_expect_not_null(strstr(error.message, "--store"));
}

Test(store, the_tail_of_a_log_is_its_last_lines) {
  char *path = path_join(scratch, "log");
  FILE *file = fopen(path, "w");
  for (int i = 0; i < 5000; i++)
    fprintf(file, "line %d\n", i);
  fclose(file);
  char *tail = file_tail(path, 2, "> ");
  cr_expect_str_eq(tail, "> line 4998\n> line 4999\n");
  free(tail);
  tail = file_tail("/nowhere", 2, "");
  cr_expect_str_eq(tail, "");
  free(tail);
  free(path);
}

Test(store, formats_counts_and_durations) {
  char text[COUNT_TEXT_SIZE];
  cr_expect_str_eq(count_text(0, text), "0");
  cr_expect_str_eq(count_text(999, text), "999");
  cr_expect_str_eq(count_text(1000, text), "1 000");
  cr_expect_str_eq(count_text(1234567, text), "1 234 567");
  cr_expect_str_eq(count_text(-1234, text), "-1 234");
  cr_expect_str_eq(duration_text(0, text), "0 ns");
  cr_expect_str_eq(duration_text(830000, text), "830 µs");
  cr_expect_str_eq(duration_text(4210000, text), "4.21 ms");
  cr_expect_str_eq(duration_text(12340000000, text), "12.3 s");
}

/* -- The README in a pack -------------------------------------------------------------------------------- */

TestSuite(pack_readme, SCRATCH);

static char *page(bool with_data) {
  struct bytes text = {0};
  pack_readme(scratch, with_data, &text);
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

Test(pack_readme, lists_the_result_the_command_and_the_files) {
  scratch_write_json(scratch, "test.json",
                     json_pack("{s:s, s:s, s:{s:s}, s:{s:s, s:s, s:i}}", "command", "assay run --seed 7",
                               "began", "2026-11-30T17:00:00Z", "versions", "assay", "9.8", "machine",
                               "kernel", "6.1", "architecture", "x86_64", "processors", 2));
  scratch_write_json(scratch, "result.json", json_pack("{s:s}", "sentence", "Not linearizable: no."));
  scratch_write_json(scratch, "counterexample.jsonl", json_object());
  char *text = page(false);
  static const char *const expected[] = {"Result    Not linearizable: no.\n",
                                         "Again     assay run --seed 7\n",
                                         "Began     2026-11-30T17:00:00Z\n",
                                         "assay 9.8, Linux 6.1 on x86_64, 2",
                                         "\ncounterexample.jsonl  ",
                                         "\ntest.json  ",
                                         "--with-data"};
  for (size_t i = 0; i < ARRAY_SIZE(expected); i++)
    cr_expect_not_null(strstr(text, expected[i]), "'%s' is missing in:\n%s", expected[i], text);
  cr_expect_null(strstr(text, "\ncertificate "),
                 "a missing file must not be listed:\n"
                 "%s",
                 text);
  free(text);
}

Test(pack_readme, an_empty_run_gets_a_readme_too) {
  char *text = page(true);
  cr_expect_not_null(strstr(text, "did not produce one"), "%s", text);
  cr_expect_null(strstr(text, "--with-data"), "%s", text);
  free(text);
}
