#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/store/store.h"
#include "harness/test/scratch.h"

static void begin(void) {
  scratch_make();
  cr_assert_not_null(freopen("/dev/null", "w", stdout));
}

TestSuite(prune, .init = begin, .fini = scratch_remove);

/* Creates the run "TEST/TIME" and returns its path. It has a result unless `verdict` is NULL. */
static char *run(const char *name, const char *verdict) {
  char *path = scratch_path(name);
  cr_assert_eq(directory_make(path, NULL), 0);
  scratch_write_json(path, "test.json", json_pack("{s:i}", "seed", 1));
  scratch_write_json(path, "history.jsonl", json_object());
  if (verdict)
    scratch_write_json(path, "result.json", json_pack("{s:s}", "verdict", verdict));
  return path;
}

static int prune(const char *first, const char *second, const char *third) {
  char program[] = "prune", flag[] = "--store";
  char *argv[] = {program, flag, scratch, (char *)first, (char *)second, (char *)third, NULL};
  int argc = 3;
  while (argv[argc])
    argc++;
  return prune_command(argc, argv);
}

/* Checks which runs remain. `names` lists them in order, each followed by a space. */
static void expect_left(const char *names) {
  struct store_run *runs;
  size_t count;
  struct bytes found = {0};
  cr_assert_eq(store_list(scratch, &runs, &count, NULL), 0);
  for (size_t i = 0; i < count; i++)
    bytes_append_format(&found, "%s/%s ", runs[i].test, runs[i].time);
  bytes_append_u8(&found, 0);
  cr_expect_str_eq((const char *)found.data, names);
  bytes_free(&found);
  store_list_free(runs, count);
}

Test(prune, keeps_the_newest_runs) {
  free(run("a/20260101T000000Z", "valid"));
  free(run("b/20260102T000000Z", "invalid"));
  free(run("a/20260103T000000Z", "valid"));
  free(run("a/20260103T000000Z-2", "valid"));
  cr_expect_eq(prune(NULL, NULL, NULL), EXIT_USAGE, "no selection was given");
  cr_expect_eq(prune("--keep=1", "--dry-run", NULL), 0);
  expect_left("a/20260101T000000Z b/20260102T000000Z a/20260103T000000Z a/20260103T000000Z-2 ");
  cr_expect_eq(prune("--keep=1", "--name=a", NULL), 0);
  expect_left("b/20260102T000000Z a/20260103T000000Z-2 ");
  cr_expect_eq(prune("--keep=0", "--verdict=valid", NULL), 0);
  expect_left("b/20260102T000000Z ");
}

Test(prune, removes_only_older_runs) {
  char young[64];
  const time_t hour_ago = time(NULL) - 3600;
  strftime(young, sizeof young, "a/%Y%m%dT%H%M%SZ", gmtime(&hour_ago));
  free(run("a/20260101T000000Z", "valid"));
  free(run(young, "valid"));
  char left[sizeof young + 1];
  snprintf(left, sizeof left, "%s ", young);
  cr_expect_eq(prune("--older=1d", NULL, NULL), 0);
  expect_left(left);
  cr_expect_eq(prune("--older=30m", "--keep=1", NULL), 0);
  expect_left(left);
  cr_expect_eq(prune("--older=30m", NULL, NULL), 0);
  expect_left("");
}

Test(prune, removes_only_the_given_verdicts) {
  free(run("a/20260101T000000Z", "valid"));
  free(run("a/20260102T000000Z", "invalid"));
  free(run("a/20260103T000000Z", "vacuous"));
  free(run("a/20260104T000000Z", NULL));
  free(run("a/20260105T000000Z", "unknown"));
  free(run("a/20260106T000000Z", "valid"));
  static const char *const wrong[] = {"--verdict=", "--verdict=valid,", "--verdict=val", "--verdict=running"};
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_expect_eq(prune(wrong[i], "--keep=0", NULL), EXIT_USAGE, "%s", wrong[i]);
  cr_expect_eq(prune("--verdict=valid,unfinished", "--keep=1", "--older=1s"), 0);
  expect_left("a/20260102T000000Z a/20260103T000000Z a/20260105T000000Z a/20260106T000000Z ");
  cr_expect_eq(prune("--verdict=vacuous", "--verdict=unknown", "--verdict=valid"), 0);
  expect_left("a/20260102T000000Z ");
}

Test(prune, removes_a_damaged_run_only_on_request) {
  static const char *const damage[][2] = {{"a/20260101T000000Z/result.json", "{bad"},
                                          {"a/20260102T000000Z/test.json", ""},
                                          {"a/20260103T000000Z/result.json", "{\"verdixt\": \"invalid\"}"}};
  free(run("a/20260101T000000Z", "invalid"));
  free(run("a/20260102T000000Z", "valid"));
  free(run("a/20260103T000000Z", "invalid"));
  scratch_write("a/20260104T000000Z/events.jsonl", "");
  free(run("a/20260105T000000Z", NULL));
  for (size_t i = 0; i < ARRAY_SIZE(damage); i++)
    scratch_write(damage[i][0], damage[i][1]);
  static const char *const others[] = {"--verdict=unfinished,failed,valid", "--keep=0", "--older=1s"};
  for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
    cr_expect_eq(prune(others[i], NULL, NULL), 0);
    expect_left("a/20260101T000000Z a/20260102T000000Z a/20260103T000000Z a/20260104T000000Z ");
  }
  free(run("a/20260106T000000Z", "valid"));
  cr_expect_eq(prune("--verdict=damaged", NULL, NULL), 0);
  expect_left("a/20260106T000000Z ");
}

Test(prune, an_age_needs_its_unit) {
  static const char *const wrong[] = {"--older=30", "--older=0",  "--older=1.5",
                                      "--older=",   "--older=3w", "--older=-1d"};
  free(run("a/20260101T000000Z", "valid"));
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_expect_eq(prune(wrong[i], "--keep=0", NULL), EXIT_USAGE, "%s", wrong[i]);
  cr_expect_eq(prune("--older=36500d", NULL, NULL), 0);
  expect_left("a/20260101T000000Z ");
  cr_expect_eq(prune("--older=30s", NULL, NULL), 0);
  expect_left("");
}

Test(prune, can_remove_only_the_nodes_data) {
  char *link = scratch_path("a/20260101T000000Z/nodes/n2");
  free(run("a/20260101T000000Z", "invalid"));
  free(run("a/20260102T000000Z", "invalid"));
  scratch_write("a/20260101T000000Z/nodes/n1/data/table", "x");
  scratch_write("a/20260101T000000Z/nodes/n1/log", "x");
  scratch_write("a/20260102T000000Z/nodes/n1/data/table", "x");
  cr_assert_eq(symlink("../../20260102T000000Z/nodes/n1", link), 0);
  cr_expect_eq(prune("--only-data", "--keep=1", "--dry-run"), 0);
  cr_expect(scratch_has("a/20260101T000000Z/nodes/n1/data/table"));
  cr_expect_eq(prune("--only-data", "--keep=1", NULL), 0);
  expect_left("a/20260101T000000Z a/20260102T000000Z ");
  cr_expect_not(scratch_has("a/20260101T000000Z/nodes/n1/data"));
  cr_expect(scratch_has("a/20260101T000000Z/nodes/n1/log"));
  cr_expect(scratch_has("a/20260102T000000Z/nodes/n1/data/table"));
  free(link);
}

Test(prune, keeps_pinned_live_and_linked_runs_and_other_directories) {
  char *pinned = run("a/20260101T000000Z", "valid"), *live = run("a/20260102T000000Z", NULL),
       *named = run("a/20260103T000000Z", "valid"), *other = scratch_path("a/notes"),
       *link = scratch_path("a/good"), *killed = run("a/20260104T000000Z", NULL);
  scratch_write("a/20260101T000000Z/pinned", "");
  cr_assert_eq(directory_make(other, NULL), 0);
  cr_assert_eq(symlink(named, link), 0);
  free(run("a/copied", "valid"));
  const int lock = store_run_lock(live);
  cr_expect_eq(prune("--keep=0", NULL, NULL), 0);
  close(lock);
  expect_left("a/20260101T000000Z a/20260102T000000Z a/20260103T000000Z a/copied a/good ");
  cr_expect(file_exists(other));
  cr_expect_not(file_exists(killed));
  free(pinned);
  free(live);
  free(named);
  free(other);
  free(link);
  free(killed);
}

Test(prune, keeps_the_runs_that_a_running_command_holds) {
  free(run("a/20260101T000000Z", "invalid"));
  char *continued = run("a/20260102T000000Z", "invalid");
  free(run("a/20260103T000000Z", "invalid"));
  free(run("a/29990101T000000Z", "invalid"));
  free(run("b/29990101T000000Z", "invalid"));
  store_hold_new_runs(scratch, "a");
  store_hold_run(continued);
  cr_expect_eq(prune("--keep=0", NULL, NULL), 0);
  expect_left("a/20260102T000000Z a/29990101T000000Z ");
  free(continued);
}

Test(prune, latest_points_to_a_run_or_is_removed) {
  char *found = NULL, *old = run("a/20260101T000000Z", "invalid"), *link = scratch_path("latest");
  free(run("a/20260102T000000Z", "valid"));
  cr_assert_eq(symlink("a/20260102T000000Z", link), 0);
  cr_expect_eq(prune("--verdict=valid", NULL, NULL), 0);
  cr_assert_eq(store_run_find(scratch, "latest", &found, NULL), 0);
  cr_expect_not_null(strstr(found, "20260101T000000Z"));
  cr_expect_eq(prune("--keep=0", NULL, NULL), 0);
  struct stat info;
  cr_expect_neq(lstat(link, &info), 0);
  free(found);
  free(old);
  free(link);
}

Test(prune, the_state_of_a_run_follows_from_its_result) {
  static const struct {
    const char *result, *state;
  } cases[] = {{"{\"verdict\":\"valid\"}", "valid"},
               {"{\"verdict\":\"valid\",\"interrupted\":false}", "valid"},
               {"{\"verdict\":\"valid\",\"interrupted\":true}", "interrupted"},
               {"{\"verdict\":\"unknown\",\"interrupted\":true}", "interrupted"},
               {"{\"verdict\":\"invalid\",\"interrupted\":true}", "invalid"},
               {"{\"verdict\":null}", "failed"}};
  char *path = run("a/20260101T000000Z", NULL);
  struct store_run one = {.directory = path, .parameters = json_object()};
  cr_expect_str_eq(store_run_state(&one), "unfinished");
  const int lock = store_run_lock(path);
  cr_expect_str_eq(store_run_state(&one), "running");
  close(lock);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    one.has_result = true;
    one.result = json_loads(cases[i].result, 0, NULL);
    cr_expect_str_eq(store_run_state(&one), cases[i].state, "%s", cases[i].result);
    json_decref(one.result);
  }
  json_decref(one.parameters);
  free(path);
}
