/* lifecycle.c: verifies the lifecycle faults by checking each node's pid, its program, and whether it
 * responds. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "nemesis/test/inside.h"
#include "nemesis/test/table/table.h"

#define SILENCE_MS 100
#define ANSWER_MS 5000
#define ACTS_MS 15000

static bool answers_within(struct testbed *testbed, size_t node, int timeout_ms, pid_t *pid) {
  char reply[TESTBED_REPLY_SIZE];
  const bool answers = testbed_ask(testbed, node, timeout_ms, reply, "who");
  *pid = answers ? (pid_t)strtol(reply, NULL, 10) : -1;
  return answers;
}

/* Counts the nodes that respond, and those among them that still have their original pid. */
static void call(struct testbed *testbed, size_t *answer, size_t *same) {
  *answer = *same = 0;
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    pid_t pid;
    const bool silent =
        testbed->installed && !testbed->healed && cluster_node_state(testbed->cluster, i) != NODE_RUNNING;
    *answer += answers_within(testbed, i, silent ? SILENCE_MS : ANSWER_MS, &pid);
    *same += pid == testbed->pids[i];
  }
}

/* Checks that one node is silent during the fault and responds afterwards, with a new or the same pid as
 * expected. */
static void measure_silence(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const size_t same_after = (size_t)row->proof->of;
  size_t answer, same;
  call(testbed, &answer, &same);
  if (phase == DURING) {
    pid_t pid;
    const bool target_answers = answers_within(testbed, testbed_first_target(testbed), SILENCE_MS, &pid);
    row_expect(row, "1 silent; then %zu the same", same_after);
    row_found(row, phase, testbed_targets(testbed) == 1 && !target_answers && same == TESTBED_NODES - 1,
              "%zu answer, %zu the same", answer, same);
  } else {
    const size_t expected = phase == BEFORE ? TESTBED_NODES : same_after;
    row_found(row, phase, answer == TESTBED_NODES && same == expected, "%zu answer, %zu the same", answer,
              same);
  }
}

/* Checks that every node is restarted, with at most one down at a time. */
static void measure_rolling(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t answer, same, least = TESTBED_NODES;
  for (size_t acts = 1; phase == DURING && acts < 2 * TESTBED_NODES; acts++) {
    CHECK(testbed_await_acts(testbed, acts, ACTS_MS), "no further action after %zu", testbed->acts);
    size_t running = 0;
    for (size_t i = 0; i < TESTBED_NODES; i++)
      running += cluster_node_state(testbed->cluster, i) == NODE_RUNNING;
    least = running < least ? running : least;
  }
  call(testbed, &answer, &same);
  if (phase == DURING) {
    row_expect(row, "%d new, at most one down at a time", TESTBED_NODES);
    row_found(row, phase, answer == TESTBED_NODES && same == 0 && least == TESTBED_NODES - 1,
              "%zu new, %zu down at once", TESTBED_NODES - same, TESTBED_NODES - least);
  } else {
    row_found(row, phase, answer == TESTBED_NODES && same == (phase == BEFORE ? TESTBED_NODES : 0),
              "%zu answer, %zu the same", answer, same);
  }
}

/* Checks that the node is killed each time it responds, so that its pid changes with every reported
 * action. */
static void measure_loop(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t answer, same;
  if (phase == DURING) {
    const size_t node = testbed_first_target(testbed);
    pid_t last = testbed->pids[node];
    size_t processes = 0;
    for (size_t acts = 1; acts <= 4; acts++) {
      CHECK(testbed_await_acts(testbed, acts, ACTS_MS), "no further action after %zu", testbed->acts);
      while (cluster_node_state(testbed->cluster, node) != NODE_RUNNING)
        testbed_turn(testbed);
      const pid_t pid = cluster_node_pid(testbed->cluster, node);
      processes += pid != last;
      last = pid;
    }
    row_expect(row, "a process after each of 4 kills");
    row_found(row, phase, processes == 4, "%zu processes", processes);
    return;
  }
  call(testbed, &answer, &same);
  const size_t expected = phase == BEFORE ? TESTBED_NODES : TESTBED_NODES - 1;
  row_found(row, phase, answer == TESTBED_NODES && same == expected, "%zu answer, %zu the same", answer,
            same);
}

static bool runs_old(const struct testbed *testbed, size_t node) {
  char link[64], program[PATH_MAX];
  snprintf(link, sizeof link, "/proc/%d/exe", (int)cluster_node_pid(testbed->cluster, node));
  const ssize_t size = readlink(link, program, sizeof program - 1);
  CHECK(size > 0, "node %zu has no program", node);
  program[size] = '\0';
  return strstr(program, TESTBED_OLD_PROGRAM) != NULL;
}

static void measure_old(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t old = 0, answer, same;
  bool aimed = true;
  call(testbed, &answer, &same);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    const bool is_old = runs_old(testbed, i);
    old += is_old;
    aimed = aimed && is_old == (phase == DURING && testbed_is_target(testbed, i));
  }
  if (phase == DURING)
    row_expect(row, "1 runs the old program");
  row_found(row, phase, aimed && answer == TESTBED_NODES && old == (phase == DURING), "%zu old, %zu answer",
            old, answer);
}

static void measure_upgrade(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t current = 0, answer, same;
  bool aimed = true;
  call(testbed, &answer, &same);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    current += !runs_old(testbed, i);
    aimed = aimed && runs_old(testbed, i) != (phase != BEFORE && testbed_is_target(testbed, i));
  }
  if (phase == DURING)
    row_expect(row, "1 runs the current program");
  row_found(row, phase, aimed && answer == TESTBED_NODES && current == (phase != BEFORE),
            "%zu current, %zu answer", current, answer);
}

#define WHO "responses and pids"

static const struct proof proofs[] = {
    {"stop-primary", WHO, NULL, measure_silence, TESTBED_NODES - 1},
    {"stop-one", WHO, NULL, measure_silence, TESTBED_NODES - 1},
    {"pause-long", WHO, NULL, measure_silence, TESTBED_NODES},
    {"kill-rolling", WHO, NULL, measure_rolling, 0},
    {"kill-loop", WHO, NULL, measure_loop, 0},
    {"old-build", "/proc/PID/exe", NULL, measure_old, 0},
    {"upgrade", "/proc/PID/exe", "\"for_ms\": 600000", measure_upgrade, 0},
};
const struct proof_table lifecycle_proofs = {proofs, ARRAY_SIZE(proofs)};
