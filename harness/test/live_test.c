#include <criterion/criterion.h>
#include <fcntl.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/live.h"
#include "harness/common/terminal.h"

static const struct live_status facts = {.elapsed_ns = 12300000000,
                                         .rate = 4500,
                                         .ok = 123456,
                                         .fail = 789,
                                         .info = 12,
                                         .primary = "n3",
                                         .term = 4,
                                         .faults = "partition-stalled n1"};

static void expect_line(const struct live_status *shown, size_t columns, const char *expected) {
  char *line = live_text(shown, columns);
  cr_expect_str_eq(line, expected, "%zu columns: '%s'", columns, line);
  free(line);
}

Test(live, counters_are_dropped_first_on_a_narrow_line) {
  expect_line(&facts, 200,
              "  12.3 s  partition-stalled n1  primary n3 term 4  4 500/s  ok 123 456  fail 789  info 12");
  expect_line(&facts, 79, "  12.3 s  partition-stalled n1  primary n3 term 4  4 500/s  ok 123 456");
  expect_line(&facts, 59, "  12.3 s  partition-stalled n1  primary n3 term 4  4 500/s");
  expect_line(&facts, 39, "12.3 s  partition-stalled n1  n3 term 4");
}

Test(live, a_violation_is_shown_first) {
  struct live_status violated = facts;
  violated.violation = true;
  expect_line(&violated, 79, "  12.3 s  NOT LINEARIZABLE  partition-stalled n1  primary n3 term 4  4 500/s");
  expect_line(&violated, 39, "12.3 s  NOT LINEARIZABLE  partition-st…");
  violated.is_weak = true;
  expect_line(&violated, 39, "12.3 s  INVALID  partition-…  n3 term 4");
}

Test(live, a_long_list_of_faults_leaves_room_for_the_primary) {
  struct live_status many = facts;
  many.faults = "kill-one n1, link-delay n2 n3, clock-drift n1 n2 n3, disk-full n2";
  expect_line(&many, 59, "12.3 s  kill-one n1, link-delay n2 n3, clock-dr…  n3 term 4");
}

Test(live, no_line_is_wider_than_the_terminal) {
  static const char *const texts[] = {"", "pause n2", "切断 節点一 と 節点二 の あいだ", "é",
                                      "partition-ring n1 n2 n3 n4 n5"};
  for (size_t columns = 1; columns < 130; columns++)
    for (size_t i = 0; i < ARRAY_SIZE(texts) * 4; i++) {
      struct live_status shown = facts;
      shown.faults = texts[i / 4];
      shown.violation = i % 2 == 1;
      shown.primary = i / 2 % 2 == 1 ? "n3" : NULL;
      char *line = live_text(&shown, columns);
      cr_expect_leq(text_columns(line), columns, "%zu columns: '%s'", columns, line);
      free(line);
    }
}

Test(live, wide_characters_take_two_columns_and_combining_ones_none) {
  cr_expect_eq(text_columns("節点"), 4);
  cr_expect_eq(text_columns("e\xcc\x81"), 1);
  cr_expect_eq(text_fitting("節点", 3), 3);
  cr_expect_eq(text_fitting("e\xcc\x81x", 1), 3);
  cr_expect_eq(text_columns("\xff\xfe"), 2, "invalid UTF-8 takes one column per byte");
}

static void set(const char *name, const char *value) {
  if (value)
    setenv(name, value, 1);
  else
    unsetenv(name);
}

Test(live, colours_follow_the_terminal_and_the_environment) {
  static const struct {
    const char *term, *no_colour, *force;
    bool terminal, file;
  } cases[] = {{"xterm", NULL, NULL, true, false}, {"xterm", "1", NULL, false, false},
               {"xterm", "", NULL, true, false},   {"dumb", NULL, NULL, false, false},
               {"dumb", NULL, "1", true, true},    {"xterm", NULL, "0", true, false},
               {"xterm", "1", "1", false, false}};
  int master, slave;
  cr_assert_eq(openpty(&master, &slave, NULL, NULL, &(struct winsize){.ws_row = 24, .ws_col = 40}), 0);
  FILE *terminal = fdopen(slave, "w"), *file = fopen("/dev/null", "w");
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    set("TERM", cases[i].term);
    set("NO_COLOR", cases[i].no_colour);
    set("CLICOLOR_FORCE", cases[i].force);
    cr_expect_eq(terminal_colours(terminal), cases[i].terminal, "terminal, case %zu", i);
    cr_expect_eq(terminal_colours(file), cases[i].file, "file, case %zu", i);
  }
  cr_expect_eq(terminal_columns(terminal), 40);
  cr_expect_eq(terminal_columns(file), 80);
  fclose(terminal);
  fclose(file);
  close(master);
}

Test(live, a_message_waits_for_a_full_pipe_without_blocking) {
  int ends[2];
  char text[4096] = {0};
  cr_assert_eq(pipe(ends), 0);
  cr_assert_eq(fcntl(ends[1], F_SETPIPE_SZ, sizeof text), sizeof text);
  cr_assert_eq(write(ends[1], text, sizeof text), sizeof text);
  struct live live;
  live_open(&live, fdopen(ends[1], "w"));
  live_print(&live, "first");
  live_print(&live, "second");
  cr_assert_eq(read(ends[0], text, sizeof text), sizeof text);
  live_print(&live, "third");
  cr_assert_gt(read(ends[0], text, sizeof text - 1), 0);
  cr_expect_str_eq(text, "first\nsecond\nthird\n");
  live_close(&live);
  fclose(live.out);
  close(ends[0]);
}
