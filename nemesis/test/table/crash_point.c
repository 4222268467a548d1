/* crash_point.c: verifies that a crash point lets other calls pass, crashes exactly its targets at the named
 * one, and leaves the right bytes. */
#include "nemesis/places/places.h"
#include "nemesis/test/inside.h"
#include "nemesis/test/table/table.h"

#define TIMEOUT_MS 10000

static bool await_trap(struct testbed *testbed, size_t node) {
  const int64_t end_ns = time_monotonic_ns() + TIMEOUT_MS * NS_PER_MS;
  while (testbed->cluster->places->nodes[node].state != TRAP_ARMED && time_monotonic_ns() < end_ns)
    testbed_await_over(testbed, 5);
  return testbed_ask_file(testbed, node, "write other 0 512 C").error == 0 && !testbed->healed;
}

static void measure(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const char *expected = row->proof->of ? "4096B" : "4096A";
  char reply[TESTBED_REPLY_SIZE];
  bool holds = true;
  if (phase == BEFORE) {
    for (size_t i = 0; i < TESTBED_NODES; i++)
      holds &= testbed_ask_file(testbed, i, "write log 0 4096 A").error == 0 &&
               testbed_ask_file(testbed, i, "sync log").error == 0;
    row_found(row, phase, holds, "4096A");
    return;
  }
  const size_t node = testbed_first_target(testbed);
  if (phase == DURING) {
    holds = await_trap(testbed, node);
    const pid_t pid = cluster_node_pid(testbed->cluster, node);
    holds = holds && !testbed_ask(testbed, node, 20, reply, "write log 0 4096 B") &&
            testbed_await_over(testbed, TIMEOUT_MS) && cluster_node_pid(testbed->cluster, node) != pid;
    row_expect(row, "a crash, then %s", expected);
    row_found(row, phase, holds, "%s", holds ? "a crash" : "no crash at the write");
    return;
  }
  for (size_t i = 0; i < TESTBED_NODES; i++)
    holds &= (cluster_node_pid(testbed->cluster, i) != testbed->pids[i]) == testbed_is_target(testbed, i);
  const struct file_answer read = testbed_ask_file(testbed, node, "read log");
  row_found(row, phase, holds && strcmp(read.runs, expected) == 0, "%.60s", read.runs);
}

#define PROBE "bytes of the held write"
#define KILL(suffix, early, numbers)                                                                         \
  {                                                                                                          \
    "crash-point-kill-" suffix, PROBE,                                                                       \
        "\"place\": {\"call\": \"write log\", \"early\": " #early "}, \"numbers\": {" numbers "}", measure,  \
        !(early)                                                                                             \
  }
#define POWER(suffix, numbers)                                                                               \
  {                                                                                                          \
    "crash-point-power-" suffix, PROBE, "\"place\": \"write log\", \"numbers\": {" numbers "\"keeps\": 0}",  \
        measure, false                                                                                       \
  }
#define LAG "\"lag_ms\": 50"

static const struct proof proofs[] = {
    KILL("one", false, ""),
    KILL("all", true, ""),
    KILL("recovery", true, LAG),
    KILL("recovery-all", false, ""),
    KILL("lagging", false, LAG),
    KILL("deposed", true, LAG),
    POWER("one", ""),
    POWER("all", ""),
    POWER("recovery", LAG ","),
    POWER("recovery-all", ""),
    POWER("lagging", LAG ","),
    POWER("deposed", LAG ","),
};
const struct proof_table crash_point_proofs = {proofs, ARRAY_SIZE(proofs)};
