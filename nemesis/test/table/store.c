/* store.c: verifies the store faults. For each node it measures the result of a write, the duration of a read
 * and a sync, and how soon it sees a file that another node has created. */
#include <errno.h>
#include <string.h>

#include "nemesis/test/inside.h"
#include "nemesis/test/table/table.h"

/* Creates a file in the store for every node before the first measurement. */
static void lay_out(struct testbed *testbed, enum table_phase phase) {
  char question[64];
  for (size_t i = 0; i < TESTBED_NODES && phase == BEFORE; i++) {
    snprintf(question, sizeof question, "write %s%zu 0 4096 A", TESTBED_STORE, i);
    CHECK(testbed_ask_file(testbed, i, question).error == 0, "node n%zu cannot write", i + 1);
  }
}

/* -- Failing, hanging and slow calls --------------------------------------------------------------------- */

/* Extends each node's file, so that the write needs new space. */
static void measure_error(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t failed = 0;
  bool holds = true;
  char question[64];
  lay_out(testbed, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    snprintf(question, sizeof question, "write %s%zu %d 4096 A", TESTBED_STORE, i, 4096 * (phase + 1));
    const int error = testbed_ask_file(testbed, i, question).error;
    failed += error != 0;
    holds = holds && error == (testbed_is_affected(testbed, i) ? row->proof->of : 0);
  }
  if (phase == DURING)
    row_expect(row, "%s at %zu", strerrorname_np(row->proof->of), testbed_targets(testbed));
  row_found(row, phase, holds, "%zu of %d refuse", failed, TESTBED_NODES);
}

#define TIMEOUT_MS 500

static void measure_hang(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t silent = 0;
  bool holds = true;
  char reply[TESTBED_REPLY_SIZE];
  lay_out(testbed, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    const bool is_affected = testbed_is_affected(testbed, i);
    const bool answers =
        testbed_ask(testbed, i, is_affected ? TIMEOUT_MS : 10000, reply, "read %s%zu", TESTBED_STORE, i) &&
        file_answer_parse(reply).error == 0;
    silent += !answers;
    holds = holds && answers == !is_affected;
  }
  if (phase == DURING)
    row_expect(row, "%zu blocked", testbed_targets(testbed));
  row_found(row, phase, holds, "%zu of %d blocked", silent, TESTBED_NODES);
}

static uint64_t syncs_delayed(struct testbed *testbed, size_t node) {
  struct disk_counters counters;
  bool is_late;
  CHECK(cluster_inspect_store(testbed->cluster, node, &counters, &is_late, NULL) == 0, "n%zu has no store",
        node + 1);
  return counters.syncs_delayed;
}

/* A busy machine can make any sync slow, so the store's count shows that there was no further delay. */
static void measure_slow(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  double slowest = 0, fastest_affected = 0;
  bool holds = true;
  char question[64];
  lay_out(testbed, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    snprintf(question, sizeof question, "sync %s%zu", TESTBED_STORE, i);
    const bool is_affected = testbed_is_affected(testbed, i);
    const uint64_t before = syncs_delayed(testbed, i);
    const struct file_answer answer = testbed_ask_file(testbed, i, question);
    holds = holds && answer.error == 0 && (syncs_delayed(testbed, i) > before) == is_affected &&
            (!is_affected || answer.ms >= testbed_number(testbed, "delay_ms"));
    slowest = answer.ms > slowest ? answer.ms : slowest;
    if (testbed_is_affected(testbed, i) && (fastest_affected == 0 || answer.ms < fastest_affected))
      fastest_affected = answer.ms;
  }
  if (phase == DURING)
    row_expect(row, "%.0f ms at %zu", testbed_number(testbed, "delay_ms"), testbed_targets(testbed));
  row_found(row, phase, holds, "%.1f ms", phase == DURING ? fastest_affected : slowest);
}

/* ---- Names ---- */

/* Returns true if the node finds the file and lists the expected number of names. */
static bool sees(struct testbed *testbed, size_t node, const char *name, size_t names) {
  char question[64], expected[16];
  snprintf(question, sizeof question, "read %s", name);
  snprintf(expected, sizeof expected, "%zu", names);
  const bool finds = testbed_ask_file(testbed, node, question).error == 0;
  return strcmp(testbed_ask_file(testbed, node, "names " TESTBED_STORE).runs, expected) == 0 && finds;
}

/* Every node looks up a missing name. A node with a fresh view then creates it, and every node looks
 * again. */
static void measure_late(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const size_t maker = 0, names = TESTBED_NODES + (size_t)phase + 1;
  char name[32], question[64];
  size_t late = 0;
  bool holds = true;
  lay_out(testbed, phase);
  snprintf(name, sizeof name, "%snew-%d", TESTBED_STORE, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    snprintf(question, sizeof question, "read %s", name);
    CHECK(testbed_ask_file(testbed, i, question).error == ENOENT, "%s already exists", name);
    testbed_ask_file(testbed, i, "names " TESTBED_STORE);
  }
  const int64_t made_ns = time_monotonic_ns();
  snprintf(question, sizeof question, "write %s 0 1 A", name);
  CHECK(testbed_ask_file(testbed, maker, question).error == 0, "n%zu cannot write", maker + 1);
  bool is_late[TESTBED_NODES];
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    is_late[i] = !sees(testbed, i, name, names);
    late += is_late[i];
    holds = holds && is_late[i] == (i != maker && testbed_is_affected(testbed, i));
  }
  for (size_t i = 0; i < TESTBED_NODES; i++)
    while (is_late[i] && !sees(testbed, i, name, names))
      CHECK(time_monotonic_ns() - made_ns < 20 * NS_PER_S, "n%zu never sees %s", i + 1, name);
  const double seen_ms = late > 0 ? (double)(time_monotonic_ns() - made_ns) / (double)NS_PER_MS : 0;
  if (phase == DURING)
    holds = holds && seen_ms < 2 * testbed_number(testbed, "late_ms");
  if (phase == DURING)
    row_expect(row, "%.0f ms at %zu", testbed_number(testbed, "late_ms"),
               testbed_targets(testbed) - testbed_is_target(testbed, maker));
  row_found(row, phase, holds, "%.0f ms at %zu", seen_ms, late);
}

#define ONE "\"targets\": [\"n2\"]"
#define DELAY "\"numbers\": {\"delay_ms\": 300}"
#define CHANCE "\"numbers\": {\"chance\": 1}"
#define LATE "\"numbers\": {\"late_ms\": 2000}"

static const struct proof proofs[] = {
    {"store-slow-primary", "time of an fsync", DELAY, measure_slow, 0},
    {"store-slow-all", "time of an fsync", DELAY, measure_slow, 0},
    {"store-hang-primary", "whether a read returns", NULL, measure_hang, 0},
    {"store-hang-one", "whether a read returns", ONE, measure_hang, 0},
    {"store-hang-all", "whether a read returns", NULL, measure_hang, 0},
    {"store-error-primary", "errno of write", CHANCE, measure_error, EIO},
    {"store-error-all", "errno of write", CHANCE, measure_error, EIO},
    {"store-full", "errno of write", NULL, measure_error, ENOSPC},
    {"store-late-one", "delay until new names appear", ONE ", " LATE, measure_late, 0},
    {"store-late-all", "delay until new names appear", LATE, measure_late, 0},
};
const struct proof_table store_proofs = {proofs, ARRAY_SIZE(proofs)};
