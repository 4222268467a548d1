#include <criterion/criterion.h>
#include <sys/param.h>
#include <unistd.h>

#include "harness/run/runner/recovery.h"
#include "harness/run/runner/recovery_limit.h"
#include "harness/test/scratch.h"

#define PERIOD_S 30
#define MIB (1 << 20)
#define FOR_EVER 10000

TestSuite(work, SCRATCH);

/* Returns the second at which Assay gives up on a node that does `step` each second, for `seconds`. */
static int64_t gives_up_at(struct recovery_limit_look look, struct work step, int seconds) {
  struct recovery_limit limit = {.began_ns = 0, .period_ns = PERIOD_S * NS_PER_S};
  int64_t now_s = 5;
  for (; now_s < MAX(PERIOD_S, limit.until_ns / NS_PER_S); now_s++) {
    const int64_t steps = MIN(now_s, seconds);
    look.work = (struct work){steps * step.read_bytes, steps * step.received_bytes, steps * step.memory_bytes,
                              steps * step.file_bytes, steps * step.log_lines,      steps * step.log_steps};
    recovery_limit_note(&limit, &look, now_s * NS_PER_S);
  }
  return now_s;
}

static const struct recovery_limit_look loading = {.is_starting = true, .is_closed = true},
                                        refusing = {.is_starting = true}, lagging = {};

Test(recovery_limit, a_node_without_signs_gets_little_more_time) {
  cr_expect_eq(gives_up_at(lagging, (struct work){}, FOR_EVER), PERIOD_S);
  cr_expect_eq(gives_up_at(loading, (struct work){}, FOR_EVER), 45);
  cr_expect_eq(gives_up_at(loading, (struct work){.read_bytes = 4096}, FOR_EVER), 45, "it polls a file");
}

Test(recovery_limit, progress_counts_until_it_stops_and_not_for_ever) {
  const struct work steps[] = {
      {.read_bytes = MIB}, {.memory_bytes = MIB}, {.file_bytes = MIB}, {.log_lines = 1, .log_steps = 1}};
  for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
    cr_expect_eq(gives_up_at(loading, steps[i], 100), 100 + PERIOD_S / 2, "%zu", i);
    cr_expect_eq(gives_up_at(loading, steps[i], FOR_EVER), 6 * PERIOD_S, "%zu", i);
  }
  const struct work replay = {.read_bytes = 2 * MIB, .received_bytes = MIB};
  cr_expect_eq(gives_up_at(refusing, replay, 100), 100 + PERIOD_S / 2, "it listens while it loads");
  cr_expect_eq(gives_up_at(lagging, (struct work){.file_bytes = MIB}, 100), 100 + PERIOD_S / 2,
               "it gets a snapshot");
}

Test(recovery_limit, refusals_and_elections_buy_little_time) {
  const struct work refusals = {.read_bytes = MIB,
                                .received_bytes = MIB + 9000,
                                .memory_bytes = MIB,
                                .log_lines = 300},
                    elections = {.file_bytes = 30, .log_lines = 1};
  cr_expect_eq(gives_up_at(lagging, refusals, FOR_EVER), PERIOD_S);
  cr_expect_eq(gives_up_at(refusing, refusals, FOR_EVER), 2 * PERIOD_S);
  cr_expect_eq(gives_up_at(loading, (struct work){.log_lines = 1}, FOR_EVER), 2 * PERIOD_S,
               "it counts its attempts");
  cr_expect_eq(gives_up_at(refusing, elections, FOR_EVER), 2 * PERIOD_S);
}

Test(recovery_limit, a_healthy_follower_buys_no_time_for_a_dead_node) {
  struct recovery recovery;
  recovery_init(&recovery, 1);
  recovery_note_last_heal(&recovery, 10);
  for (const char *const *name = (const char *const[]){"n1", "n2", "n3", nullptr}; *name; name++) {
    recovery_note_answer(&recovery, *name, 5, 5, "");
    recovery_note_restart(&recovery, *name, 9);
  }
  recovery_note_crash(&recovery, "n3", 11);
  cr_expect(recovery_awaits(&recovery, "n2", 12), "no node serves, so any may be the cause");
  cr_expect(recovery_is_starting(&recovery, "n2"));
  cr_expect_not(recovery_is_starting(&recovery, "n3"));
  recovery_note_answer(&recovery, "n1", 13, 13, "");
  cr_expect_not(recovery_is_starting(&recovery, "n1"));
  cr_expect_not(recovery_awaits(&recovery, "n2", 14));
  cr_expect(recovery_awaits(&recovery, "n3", 14));
}

/* Appends to the log in the scratch directory, and returns its number of different lines. */
static int64_t lines_after(struct log_reader *reader, const char *text) {
  char *path = scratch_path("log");
  FILE *log = fopen(path, "ae");
  fputs(text, log);
  fclose(log);
  free(path);
  struct work work = {};
  work_add_files(&work, scratch, reader);
  cr_expect_eq(work.file_bytes, 0);
  return work.log_lines;
}

Test(work, a_line_is_new_only_if_more_than_its_time_differs) {
  struct log_reader reader = {};
  cr_expect_eq(lines_after(&reader, "before the first look\n"), 0);
  cr_expect_eq(lines_after(&reader, "2027-01-08T17:04:05.123Z waiting\n2027-01-08T17:05:06.9Z waiting\n"), 1);
  cr_expect_eq(lines_after(&reader, "17:04:05,001 waiting\n17:04:06,002 waiting\n"), 2);
  cr_expect_eq(lines_after(&reader, "{\"ts\":1767225600.5,\"m\":1}\n{\"ts\":1767225601.75,\"m\":1}\n"), 3);
  cr_expect_eq(lines_after(&reader, "replayed 17 of 40\nreplayed 18 of 40\nreplayed 19"), 5);
  cr_expect_eq(lines_after(&reader, " of 40\nreplayed 19 of 40\n"), 6);
  log_reader_free(&reader);
}

Test(work, a_counter_is_a_step_only_if_it_has_a_goal) {
  struct log_reader reader = {};
  lines_after(&reader, "");
  lines_after(&reader,
              "17:04:05 retry 1 after 12 ms\n17:04:06 retry 2 after 15 ms\n17:04:07 retry 3 after 9 ms\n");
  cr_expect_eq(reader.steps.count, 1);
  lines_after(&reader,
              "loaded 1 of 9\nloaded 2 of 9\nsegment 1/9\nsegment 2/9\ndone: 10%\ndone: 20%\ndone: 20%\n");
  cr_expect_eq(reader.steps.count, 7);
  log_reader_free(&reader);
}

Test(work, a_process_shows_what_it_reads_and_allocates) {
  struct work before = {}, after = {};
  work_add_process(&before, getpid());
  const size_t size = (size_t)before.memory_bytes + MIB;
  char *memory = xmalloc(size);
  FILE *zeros = fopen("/dev/zero", "re");
  cr_assert_eq(fread(memory, 1, size, zeros), size);
  work_add_process(&after, getpid());
  cr_expect_geq(after.read_bytes - before.read_bytes, (int64_t)size);
  cr_expect_geq(after.memory_bytes - before.memory_bytes, MIB);
  fclose(zeros);
  free(memory);
}
