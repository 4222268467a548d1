/* Tests the timeline of `assay logs` on made-up runs. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/report/logs/logs.h"
#include "harness/store/logs/ending.h"
#include "harness/store/logs/message.h"
#include "harness/test/scratch.h"

#define ZERO_NS (1000 * NS_PER_S)
#define NODES 2

TestSuite(logs, SCRATCH);

struct made_run {
  struct bytes logs[NODES], sizes;
};

static void note_sizes(struct made_run *run, int64_t at_ms) {
  bytes_append_format(&run->sizes, "{\"time_ns\":%lld,\"bytes\":[%zu,%zu]}\n",
                      (long long)(ZERO_NS + at_ms * NS_PER_MS), run->logs[0].size, run->logs[1].size);
}

static void store(struct made_run *run) {
  scratch_write("nodes/n1/log", (const char *)run->logs[0].data ?: "");
  scratch_write("nodes/n2/log", (const char *)run->logs[1].data ?: "");
  if (run->sizes.size > 0)
    scratch_write("logs/sizes.jsonl", (const char *)run->sizes.data);
  bytes_free(&run->logs[0]);
  bytes_free(&run->logs[1]);
  bytes_free(&run->sizes);
}

struct printed {
  struct bytes text;
  int64_t lines, omitted, last_ns;
};

static bool take(void *context, const struct logs_row *row) {
  struct printed *printed = context;
  bytes_append_format(&printed->text, "n%d %s\n", row->node, row->text);
  printed->lines += row->kind == LOGS_LINE;
  for (const char *at = row->text; row->kind == LOGS_OMITTED && (at = strstr(at, " of n")); at++) {
    int64_t count = 0, unit = 1;
    for (const char *digit = at; digit[-1] != ':' && digit[-1] != ','; digit--)
      if (*digit >= '0' && *digit <= '9') {
        count += unit * (*digit - '0');
        unit *= 10;
      }
    printed->omitted += count;
  }
  if (row->kind != LOGS_OMITTED) {
    cr_assert_geq(row->time_ns, printed->last_ns);
    printed->last_ns = row->time_ns;
  }
  return true;
}

/* The violation is a read of the key k0-7 at 50 s, which misses a write at 20 s. */
static struct printed merge(struct logs_request request) {
  struct history *example = history_new();
  const struct arguments write = {
      .kind = OPERATION_CALL, .function = TEXT("write"), .key = TEXT("\"k0-7\""), .value = TEXT("1")};
  history_complete(example, history_invoke(example, 0, 0, &write, ZERO_NS + 20 * NS_PER_S), OUTCOME_OK,
                   &(struct answer){}, ZERO_NS + 20 * NS_PER_S + 1);
  const struct arguments call = {.kind = OPERATION_CALL, .function = TEXT("read"), .key = TEXT("\"k0-7\"")};
  history_complete(example, history_invoke(example, 0, 2, &call, ZERO_NS + 50 * NS_PER_S), OUTCOME_OK,
                   &(struct answer){}, ZERO_NS + 50 * NS_PER_S + 1);
  json_t *result = json_pack("{s:s, s:s}", "verdict", "invalid", "violation", "history");
  const struct timeline timeline = {.load_began_ns = ZERO_NS, .drained_ns = ZERO_NS + 60 * NS_PER_S};
  struct printed printed = {};
  logs_merge(&(struct logs_source){scratch, &timeline, result, example, ZERO_NS}, &request, take, &printed);
  json_decref(result);
  history_free(example);
  return printed;
}

static bool has(const struct printed *printed, const char *text) {
  return strstr((const char *)printed->text.data, text) != NULL;
}

Test(logs, a_flood_hides_neither_a_key_nor_a_rare_line_and_every_line_is_counted) {
  struct made_run run = {};
  int64_t total = 0;
  for (int ms = 100; ms <= 60000; ms += 100) {
    for (int i = 0; i < 100; i++, total += NODES)
      for (size_t node = 0; node < NODES; node++)
        bytes_append_format(&run.logs[node], "applied %s at index %d\n",
                            ms == 9000 && i == 50 ? "k0-7" : "k0-70", 100 * ms + i);
    const char *line = ms == 7600    ? "restored a snapshot"
                       : ms == 49000 ? "\033[31mpassword=a-long-secret-word\033[0m"
                                     : NULL;
    if (line)
      bytes_append_format(&run.logs[1], "%s\n", line);
    total += line != NULL;
    note_sizes(&run, ms);
  }
  store(&run);
  struct printed printed = merge((struct logs_request){});
  cr_expect(has(&printed, "n1 applied k0-7 at") && has(&printed, "n2 applied k0-7 at"));
  cr_expect(has(&printed, "n2 restored a snapshot\n"));
  cr_expect(has(&printed, "n2 password=X") && !has(&printed, "secret-word"), "%s", printed.text.data);
  cr_expect(has(&printed, "[2] done: read on \"k0-7\""));
  cr_expect_lt(printed.lines, 50);
  cr_expect_eq(printed.lines + printed.omitted, total);
  bytes_free(&printed.text);
}

Test(logs, a_busy_key_keeps_the_line_of_the_write_that_was_missed) {
  struct made_run run = {};
  for (int ms = 10; ms <= 60000; ms += 10) {
    bytes_append_format(&run.logs[0], "put k0-7 at %d ms\n", ms);
    note_sizes(&run, ms);
  }
  store(&run);
  struct printed printed = merge((struct logs_request){});
  cr_expect(has(&printed, "put k0-7 at 20000 ms") && has(&printed, "put k0-7 at 50000 ms"));
  cr_expect(!has(&printed, "put k0-7 at 35000 ms"));
  bytes_free(&printed.text);
}

Test(logs, a_range_has_exactly_the_lines_that_began_in_it) {
  struct random random;
  random_seed(&random, 3);
  struct made_run run = {};
  int64_t began[101] = {};
  for (int ms = 1; ms <= 100; ms++) {
    for (size_t node = 0; node < NODES; node++)
      for (uint64_t left = random_below(&random, 4); left > 0; left--) {
        struct bytes *log = &run.logs[node];
        began[ms] += log->size == 0 || log->data[log->size - 1] == '\n';
        bytes_append_format(log, "%0*d%s", (int)random_below(&random, 9000), ms,
                            random_chance(&random, 0.7) ? "\n" : "");
      }
    note_sizes(&run, ms);
  }
  store(&run);
  for (int round = 0; round < 50; round++) {
    const int64_t from = 1 + (int64_t)random_below(&random, 100),
                  to = from + (int64_t)random_below(&random, (uint64_t)(101 - from));
    int64_t expected = 0;
    for (int64_t ms = from; ms <= to; ms++)
      expected += began[ms];
    struct printed printed = merge((struct logs_request){true, from * NS_PER_MS, to * NS_PER_MS});
    cr_assert_eq(printed.lines, expected);
    bytes_free(&printed.text);
  }
}

Test(logs, a_log_without_times_shows_its_end) {
  struct made_run run = {};
  for (int i = 0; i < 26 * 26; i++)
    bytes_append_format(&run.logs[0], "word %c%c\n", 'a' + i / 26, 'a' + i % 26);
  store(&run);
  struct printed printed = merge((struct logs_request){});
  cr_expect(has(&printed, "word zz") && !has(&printed, "word aa"));
  bytes_free(&printed.text);
}

Test(logs, the_last_lines_begin_with_the_message_of_a_panic) {
  char *path = scratch_path("log");
  scratch_write(
      "log",
      "started\npanic: index out of range\n\ngoroutine 1 [running]:\nmain.a()\n\ta.go:1\nmain.b()\n\tb.go:2\n");
  char *lines = log_last_lines(path, 0, INT64_MAX, 2);
  cr_expect_str_eq(lines, "  panic: index out of range\n  …\n  main.b()\n  \\tb.go:2\n");
  free(lines);
  free(path);
}

Test(logs, a_cut_panic_has_a_mark_and_keeps_its_class) {
  struct bytes text = {};
  bytes_append_format(&text, "panic:");
  for (int i = 0; i < 100; i++)
    bytes_append_format(&text, " word%c", 'a' + i % 26);
  char *unmarked = strndup((const char *)text.data, PANIC_LINE_BYTES);
  const struct log_ending ending = log_ending_in((char *)text.data);
  cr_expect_str_eq(ending.line + PANIC_LINE_BYTES, CUT_MARK);
  const struct log_message now = log_message_of(ending.line, 0), stored = log_message_of(unmarked, 0);
  cr_expect_str_eq(now.text, stored.text);
  free(unmarked);
  bytes_free(&text);
}

Test(logs, a_cut_text_is_whole_characters_and_a_mark) {
  const char *const whole = "aé€😀aé€😀aé€😀";
  for (size_t size = sizeof CUT_MARK; size <= strlen(whole); size++) {
    char copies[3][40];
    text_copy(copies[0], size, text_of(whole));
    text_format(copies[1], size, "%s", whole);
    shown_copy(copies[2], size, whole, false);
    for (size_t i = 0; i < ARRAY_SIZE(copies); i++) {
      const size_t length = strlen(copies[i]), kept = length - strlen(CUT_MARK);
      cr_assert(length < size && is_printable(copies[i], length));
      cr_assert(strncmp(copies[i], whole, kept) == 0 && strcmp(copies[i] + kept, CUT_MARK) == 0);
    }
  }
  cr_expect_str_eq(shortened(whole, 4), "aé" CUT_MARK);
  cr_expect_eq(shortened(whole, strlen(whole)), whole);
}
