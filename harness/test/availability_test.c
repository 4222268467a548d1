/* Tests the fault-free period of a run, the exemptions for a slow machine, and the detection of stalls. */
#include <criterion/criterion.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/judge/bounds.h"
#include "harness/run/runner/watch.h"
#include "harness/test/scratch.h"

TestSuite(availability, SCRATCH);

/* Event lines, with times in ms. The load begins at 1 000, the cluster is live again at 20 000, and the
 * clients finish at 30 000. */
#define AT(ms) "\"time_ns\":" #ms "000000}\n"
#define BEGAN(ms) "\"began_ns\":" #ms "000000,"
#define PRIMARY(term, ms) "{\"event\":\"primary\",\"node\":\"n1\",\"term\":" #term "," AT(ms)
#define FAULT(name, phase) "{\"event\":\"fault\",\"fault\":\"" name "\",\"phase\":\"" phase "\","
#define KILL FAULT("kill-one", "installed") AT(3000)
#define TRANSFER(from, to) FAULT("membership-transfer", "installed") BEGAN(from) AT(to)
#define STALL(from, to) "{\"event\":\"stall\",\"of\":\"disk\"," BEGAN(from) AT(to)
#define BEGINNING PRIMARY(1, 500) "{\"event\":\"phase\",\"phase\":\"running\"," AT(1000)
#define LIVE "{\"event\":\"live\",\"live\":true," AT(20000)
#define FINISH(ms) "{\"event\":\"phase\",\"phase\":\"clients finish\"," AT(ms)
#define RUN(events) BEGINNING events LIVE FINISH(30000)
#define ONE_NODE(process, node) "{\"event\":\"one-node\",\"process\":" #process ",\"node\":" #node "," AT(900)

struct timed_operation {
  int64_t from_ms, to_ms;
  enum outcome outcome;
  int32_t node;
  bool continues; /* It belongs to the process of the previous one. */
};

/* Checks the bounds for the given events and operations. The operations belong to processes 0, 1, … in
 * order. */
static json_t *judge(const char *events, const struct timed_operation *operations, size_t count) {
  static const struct availability_bounds bounds = {.answer_ns = NS_PER_S, .transfer_ns = NS_PER_S};
  const struct arguments stat = {.kind = OPERATION_STAT, .path = text_of("/a")};
  struct history *history = history_new();
  for (size_t i = 0; i < count; i++) {
    static const enum answer_code codes[] = {
        [OUTCOME_OK] = ANSWER_OK, [OUTCOME_FAIL] = ANSWER_REFUSED, [OUTCOME_INFO] = ANSWER_TIMEOUT};
    history_complete(history,
                     history_invoke(history, (int64_t)i - operations[i].continues, 0, &stat,
                                    operations[i].from_ms * NS_PER_MS),
                     operations[i].outcome, &(struct answer){.code = codes[operations[i].outcome]},
                     operations[i].to_ms * NS_PER_MS);
    history->operations[i].node = operations[i].node;
  }
  struct timeline timeline;
  char *path = scratch_path("events.jsonl");
  scratch_write("events.jsonl", events);
  cr_assert_eq(timeline_read(path, &timeline, NULL), 0);
  json_t *availability = bounds_check(history, &timeline, &bounds, true);
  free(path);
  timeline_free(&timeline);
  history_free(history);
  return availability;
}

Test(availability, an_operation_is_checked_only_in_the_fault_free_period) {
  static const struct {
    const char *what, *events;
    struct timed_operation operation;
    const char *expected; /* the first bound that is exceeded, or else the verdict */
  } cases[] = {
      {"in time", RUN(""), {5000, 6000, OUTCOME_OK}, "kept"},
      {"late", RUN(""), {5000, 6001, OUTCOME_OK}, "answer-time"},
      {"unknown", RUN(""), {5000, 5001, OUTCOME_INFO}, "errors"},
      {"while clients begin", RUN(""), {1999, 4000, OUTCOME_INFO}, "not judged"},
      {"while clients finish", RUN(""), {29999, 31500, OUTCOME_OK}, "answer-time"},
      {"among faults", RUN(KILL), {10000, 12000, OUTCOME_INFO}, "not judged"},
      {"just after the faults", RUN(KILL), {20999, 23000, OUTCOME_INFO}, "not judged"},
      {"after the faults", RUN(KILL), {21000, 21001, OUTCOME_INFO}, "errors"},
      {"a partly injected fault",
       RUN(FAULT("kill-one", "skipped") AT(3000)),
       {5000, 5001, OUTCOME_INFO},
       "not judged"},
      {"an unavailable fault",
       RUN(FAULT("kill-one", "skipped") "\"lacking\":true," AT(3000)),
       {5000, 5001, OUTCOME_INFO},
       "errors"},
      {"slow during a transfer",
       RUN(PRIMARY(2, 5150) TRANSFER(5100, 5200)),
       {5000, 7000, OUTCOME_OK},
       "kept"},
      {"unknown during a transfer",
       RUN(PRIMARY(2, 5150) TRANSFER(5100, 5200)),
       {5000, 5101, OUTCOME_INFO},
       "hand-over"},
      {"unknown after a transfer",
       RUN(TRANSFER(5100, 5200) PRIMARY(2, 5300)),
       {5400, 5401, OUTCOME_INFO},
       "errors"},
      {"after an early transfer",
       RUN(TRANSFER(1700, 1800) PRIMARY(2, 1800)),
       {2000, 2001, OUTCOME_INFO},
       "errors"},
      {"at an election", RUN(PRIMARY(2, 5300)), {5000, 7000, OUTCOME_INFO}, "not judged"},
      {"long after an election", RUN(PRIMARY(2, 5300)), {6301, 6302, OUTCOME_INFO}, "errors"},
      {"in a stall", RUN(STALL(5500, 5700)), {5000, 7000, OUTCOME_INFO}, "not judged"},
      {"just after a stall", RUN(STALL(5500, 5700)), {5900, 7000, OUTCOME_INFO}, "not judged"},
      {"long after a stall", RUN(STALL(5500, 5700)), {5901, 7000, OUTCOME_OK}, "answer-time"},
      {"a client of a standby",
       RUN(ONE_NODE(9, 1) ONE_NODE(4, 1) ONE_NODE(0, 2)),
       {5000, 7000, OUTCOME_INFO},
       "not judged"},
      {"a client of the primary", RUN(ONE_NODE(0, 1)), {5000, 7000, OUTCOME_OK}, "answer-time"},
      {"a client of a primary that transfers leadership",
       RUN(ONE_NODE(0, 1) TRANSFER(6900, 7100)),
       {5000, 7000, OUTCOME_INFO},
       "not judged"},
      {"a client of all nodes", RUN(ONE_NODE(9, 2) ONE_NODE(4, 2)), {5000, 7000, OUTCOME_OK}, "answer-time"},
      {"interrupted", RUN("{\"event\":\"interrupted\"," AT(5500)), {5000, 7000, OUTCOME_INFO}, "kept"},
      {"never live", BEGINNING FINISH(30000), {5000, 7000, OUTCOME_INFO}, "not judged"},
      {"a short final phase", BEGINNING KILL LIVE FINISH(20500), {20400, 22400, OUTCOME_INFO}, "not judged"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    json_t *availability = judge(cases[i].events, &cases[i].operation, 1);
    const json_t *first = json_array_get(json_object_get(availability, "broken"), 0);
    const char *found = document_string(first, "promise", document_string(availability, "verdict", ""));
    cr_expect_str_eq(found, cases[i].expected, "%s: %s", cases[i].what, found);
    cr_expect_eq(document_is(availability, "verdict", "broken"), first != NULL, "%s", cases[i].what);
    json_decref(availability);
  }
}

Test(availability, standbys_may_refuse_only_if_they_never_served) {
  static const struct {
    const char *what;
    struct timed_operation operations[2];
    const char *expected;
  } cases[] = {
      {"only the primary serves",
       {{4000, 4001, OUTCOME_OK, 1}, {25000, 25001, OUTCOME_FAIL, 2}},
       "not judged"},
      {"a standby served before", {{2000, 2001, OUTCOME_OK, 3}, {25000, 25001, OUTCOME_FAIL, 2}}, "broken"},
      {"another node served only under a fault",
       {{4000, 4001, OUTCOME_OK, 3}, {25000, 25001, OUTCOME_FAIL, 2}},
       "not judged"},
      {"a client that fails over",
       {{4000, 4001, OUTCOME_OK, 1}, {25000, 25001, OUTCOME_FAIL, 2, true}},
       "broken"},
      {"the primary refuses", {{4000, 4001, OUTCOME_OK, 1}, {25000, 25001, OUTCOME_FAIL, 1}}, "broken"},
      {"a slow refusal", {{4000, 4001, OUTCOME_OK, 1}, {25000, 26001, OUTCOME_FAIL, 2}}, "broken"},
      {"no answer", {{4000, 4001, OUTCOME_OK, 1}, {25000, 25001, OUTCOME_INFO, 2}}, "broken"},
      {"a refusal beside service", {{24000, 24001, OUTCOME_OK, 1}, {25000, 25001, OUTCOME_FAIL, 2}}, "kept"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    json_t *availability = judge(RUN(KILL), cases[i].operations, 2);
    cr_expect_str_eq(document_string(availability, "verdict", ""), cases[i].expected, "%s", cases[i].what);
    json_decref(availability);
  }
}

Test(availability, stalls_in_any_order_exempt_exactly_the_overlapping_operations) {
  for (uint64_t seed = 1; seed <= 200; seed++) {
    struct random random;
    struct timed_operation operations[100];
    bool met[ARRAY_SIZE(operations)] = {false};
    struct bytes events = {0};
    random_seed(&random, seed);
    for (int64_t i = 0; i < (int64_t)ARRAY_SIZE(operations); i++)
      operations[i] = (struct timed_operation){
          3000 + 20 * i, 3000 + 20 * i + (int64_t)random_below(&random, 20), OUTCOME_OK};
    bytes_append_format(&events, "%s", RUN(""));
    for (uint64_t n = random_below(&random, 12); n > 0; n--) {
      const int from = 3000 + (int)random_below(&random, 2000), length = (int)random_below(&random, 150);
      bytes_append_format(&events, "{\"event\":\"stall\",\"began_ns\":%d000000,\"time_ns\":%d000000}\n", from,
                          from + length);
      for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
        met[i] = met[i] || (operations[i].from_ms <= from + 2 * length && from <= operations[i].to_ms);
    }
    int64_t expected = 0;
    for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
      expected += met[i];
    json_t *availability = judge((const char *)events.data, operations, ARRAY_SIZE(operations));
    cr_assert_eq(document_integer(availability, "excused", -1), expected, "seed %d", (int)seed);
    cr_assert_eq(document_integer(availability, "judged", -1), (int64_t)ARRAY_SIZE(operations) - expected);
    json_decref(availability);
    bytes_free(&events);
  }
}

struct watched {
  struct watch watch;
  struct availability_span held; /* the period in which the loop was blocked */
  bool processors;
};

static void on_stall(void *context, const char *of, int64_t from_ns, int64_t to_ns) {
  struct watched *watched = context;
  if (strcmp(of, "disk") == 0)
    watch_stop(&watched->watch);
  else if (from_ns <= watched->held.from_ns && to_ns >= watched->held.to_ns)
    watched->processors = true;
}

/* With a threshold of 0 every fsync counts as a stall, and the first one stops the watch. */
Test(availability, the_watch_reports_a_blocked_loop_and_a_slow_disk_and_leaves_no_file, .timeout = 30) {
  uv_loop_t loop;
  struct watched watched = {0};
  uv_loop_init(&loop);
  watch_start(&watched.watch, &loop, scratch, 0, on_stall, &watched);
  watched.held.from_ns = time_monotonic_ns();
  uv_sleep(10);
  watched.held.to_ns = time_monotonic_ns();
  uv_run(&loop, UV_RUN_DEFAULT);
  cr_expect(watched.processors);
  cr_expect_eq(uv_loop_close(&loop), 0);
  DIR *directory = opendir(scratch);
  for (const struct dirent *entry; (entry = readdir(directory));)
    cr_expect_null(strstr(entry->d_name, "watch"));
  closedir(directory);
}
