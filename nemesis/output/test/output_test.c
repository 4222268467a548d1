/* Tests that a node's log keeps all that the node wrote, and gets the panics that it wrote elsewhere. */
#include <criterion/criterion.h>
#include <sys/stat.h>

#include "base/process/assertions.h"
#include "base/process/panics.h"
#include "nemesis/cluster/node.h"
#include "nemesis/test/inside.h"

TestSuite(output, .init = scratch_setup, .fini = scratch_teardown);

static bool has_namespaces;

/* Runs a script as a node until it exits. */
static void run(const char *script) {
  static char shell[] = "/bin/sh", flag[] = "-c", *no_roots[] = {NULL};
  char *command = xstrdup(script), *argv[] = {shell, flag, command, NULL};
  const struct process_options options = {
      .argv = argv, .directory = scratch, .log_roots = no_roots, .network = -1, .tree = has_namespaces};
  struct process process;
  struct error error = {0};
  CHECK(process_start(&process, &options, &error) == 0, "%s", error.message);
  CHECK(process_await_end(&process, 60000, &error) == 0, "%s", error.message);
  process_reap(&process);
  free(command);
}

static size_t count_in_log(const char *text) {
  char *path = path_join(scratch, "log");
  struct bytes log = {0};
  CHECK(file_read(path, &log, NULL) == 0, "there is no log");
  bytes_append_u8(&log, 0);
  size_t count = 0;
  for (const char *at = (const char *)log.data; (at = strstr(at, text)); at++)
    count++;
  bytes_free(&log);
  free(path);
  return count;
}

Test(output, reopening_it_erases_nothing) {
  run("printf 'first, unfinished'");
  run("echo second >/dev/stderr; echo third >/proc/self/fd/1");
  cr_expect_eq(count_in_log("first, unfinished\nsecond\nthird\n"), 1);
  cr_expect_eq(count_in_log("assay"), 0);
}

/* The caller does nothing until the node has exited. */
Test(output, a_flood_does_not_wait_for_the_caller) {
  run("head -c 50000000 /dev/zero | tr '\\0' '\\n'; echo last");
  char *path = path_join(scratch, "log");
  struct stat info;
  cr_assert_eq(stat(path, &info), 0);
  cr_expect_eq(info.st_size, 50000005);
  free(path);
}

TEST_INSIDE(output, a_node_in_a_namespace_cannot_reach_the_file, USER_AS_IS) {
  has_namespaces = true;
  run("echo first");
  run("echo second >log; rm -f log 2>/dev/null; grep -q second log && echo third >>log");
  CHECK(count_in_log("first\nsecond\nthird\n") == 1, "the log lacks a line");
  CHECK(count_in_log(LOGGED_ERASURE) == 0, "the log counts as erased");
}

Test(output, another_node_is_caught_when_it_changes_the_file) {
  run("echo first");
  run("echo a longer second line >log");
  cr_expect_eq(count_in_log(LOGGED_ERASURE), 1);
  run("rm log");
  cr_expect_eq(count_in_log(LOGGED_ERASURE), 1);
}

Test(output, a_panic_in_a_log_file_is_copied_once) {
  run("mkdir -p data/logs; echo 'panic: one' >data/logs/a; echo 'panic: quoted' | tee logs.py >outbox");
  run("mv data/logs/a data/logs/b; echo 'panic: two' >data/logs/a");
  run("echo 'panic: six' >data/logs/a");
  run("echo started >>data/logs/a; exit 1");
  cr_expect_eq(count_in_log(LOGGED_PANIC "data/logs/a: panic: one\n"), 1);
  cr_expect_eq(count_in_log("panic: two") + count_in_log("panic: six"), 2);
  cr_expect_eq(count_in_log(LOGGED_PANIC), 3);
}

Test(output, a_log_file_may_begin_with_a_hole) {
  run("truncate -s 100000 server.out; echo 'panic: gap' >>server.out; printf 'a\\0\\npanic: data\\n' >wal.log");
  cr_expect_eq(count_in_log(LOGGED_PANIC "server.out: panic: gap\n"), 1);
  cr_expect_eq(count_in_log(LOGGED_PANIC), 1);
}

Test(output, vaguer_words_count_only_before_a_failure) {
  run("echo 'assert on a failed' >>server.err");
  run("echo 'no quorum' >>server.err; exit 1");
  cr_expect_eq(count_in_log(LOGGED_PANIC), 0);
  run("echo 'assert on b failed' >>server.err; exit 1");
  cr_expect_eq(count_in_log(LOGGED_PANIC "server.err: assert on b failed\n"), 1);
}

/* The parent does not reap its children, so the test needs no recent kernel. */
Test(output, a_fatal_signal_below_a_silent_parent_is_logged) {
  run("ulimit -c 0; exec /usr/bin/python3 -Sc 'import os, signal, time\n"
      "for number in signal.SIGTERM, signal.SIGBUS:\n"
      "    if os.fork() == 0: os.kill(os.getpid(), number)\n"
      "while os.path.getsize(\"log\") == 0: time.sleep(0.01)'");
  cr_expect_eq(count_in_log(LOGGED_SIGNAL "signal 7 "), 1);
  cr_expect_eq(count_in_log(LOGGED_SIGNAL), 1);
}

/* ---- Assertions ---- */

/* Defines `say ID TYPE MUST_HIT HIT CONDITION`, which prints a line as an SDK does. */
#define SAY                                                                                                          \
  "out=$ANTITHESIS_SDK_LOCAL_OUTPUT; say() { printf '{\"antithesis_assert\": {\"id\":\"%s\",\"assert_type\":\"%s\"," \
  "\"must_hit\":%s,\"hit\":%s,\"condition\":%s,\"details\":{\"n\":18446744073709551615}}}\\n' \"$@\"; }; "

Test(output, each_type_of_assertion_has_its_state) {
  run(SAY
      "{ say a always true true false; say b always true true true; say c always true false false;"
      "say d sometimes true true false; say e sometimes true true true; say f reachability true true true;"
      "say g reachability false true false; say h reachability false false false; echo '{\"antithesis_sdk\":{}}';"
      "say 'Go application under test compiled with CGO enabled' always true true false; } >$out");
  static const char *const expected[][2] = {{"a", "failed"},   {"b", "reached"}, {"c", "declared"},
                                            {"d", "declared"}, {"e", "reached"}, {"f", "reached"},
                                            {"g", "failed"},   {"h", "declared"}};
  for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
    char record[64];
    snprintf(record, sizeof record, "\"state\":\"%s\",\"name\":\"%s\"", expected[i][1], expected[i][0]);
    cr_expect_eq(count_in_log(record), 1, "%s", record);
  }
  cr_expect_eq(count_in_log(LOGGED_ASSERTION), ARRAY_SIZE(expected));
  cr_expect_eq(count_in_log("18446744073709551615"), 2);
}

Test(output, a_second_writer_and_a_kill_erase_no_assertion) {
  run(SAY
      "taken() { while [ -e $out ]; do sleep 0.01; done; }; exec 3>$out; say early always true true false >&3; taken;"
      "say second always true true false >$out; taken; : >$out; say late always true true false | tr -d '\\n' >&3;"
      "kill -KILL $$");
  cr_expect_eq(count_in_log("\"failed\""), 3);
}

TEST_INSIDE(output, writers_that_start_together_do_not_overwrite_each_other, USER_AS_IS) {
  has_namespaces = true;
  run(SAY "for i in $(seq 90); do (exec 3>$out; say $i always true true false >&3) & done; wait");
  CHECK(count_in_log("\"failed\"") == 90, "only %zu failures were logged", count_in_log("\"failed\""));
}

Test(output, a_flood_of_assertions_is_bounded_and_hides_no_failure) {
  run(SAY
      "{ yes \"$(say same sometimes true true true)\" | head -n 100000; "
      "seq 6000 | while read -r i; do say $i sometimes true true true; done; say last always true true false; } >>$out");
  cr_expect_eq(count_in_log("\"reached\""), 5000);
  cr_expect_eq(count_in_log("\"truncated\""), 1);
  cr_expect_eq(count_in_log("\"failed\",\"name\":\"last\""), 1);
}

Test(output, a_malformed_assertion_is_reported_unless_a_kill_cut_it) {
  run(SAY "say cut always true true false | head -c 40 >$out");
  cr_expect_eq(count_in_log(LOGGED_ASSERTION), 0);
  run(SAY "say wrong always true true False >$out");
  cr_expect_eq(count_in_log("\"unreadable\""), 1);
}
