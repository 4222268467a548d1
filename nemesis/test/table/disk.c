/* disk.c: verifies the disk faults. It measures the result and the duration of a write, a sync and a read on
 * each node, and which bytes survive a power loss.
 *
 *   file "log":  AAAA…  synced    BBBB…  written, not synced */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/test/inside.h"
#include "nemesis/test/questions.h"
#include "nemesis/test/table/table.h"

/* -- Failing and slow calls ------------------------------------------------------------------------------ */

struct failing_calls {
  const char *question;
  int error; /* The errno that the targets' disks must return during the fault. */
};

static void measure_error(struct testbed *testbed, enum table_phase phase, struct table_row *row,
                          const struct failing_calls *calls) {
  size_t failed = 0;
  bool holds = true;
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    const struct file_answer answer = testbed_ask_file(testbed, i, calls->question);
    failed += answer.error != 0;
    holds = holds && answer.error == (testbed_is_affected(testbed, i) ? calls->error : 0);
  }
  if (phase == DURING)
    row_expect(row, "%s at %zu", strerrorname_np(calls->error), testbed_targets(testbed));
  row_found(row, phase, holds, "%zu of %d refuse", failed, TESTBED_NODES);
}

/* Creates the test file on every node before the first measurement. */
static void lay_out(struct testbed *testbed, enum table_phase phase) {
  for (size_t i = 0; i < TESTBED_NODES && phase == BEFORE; i++) {
    CHECK(testbed_ask_file(testbed, i, "write log 0 4096 A").error == 0, "node n%zu cannot write", i + 1);
    CHECK(testbed_ask_file(testbed, i, "sync log").error == 0, "node n%zu cannot sync", i + 1);
  }
}

/* Checks that creating a file fails, while overwriting an existing one still works. */
static void measure_new(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const struct failing_calls calls = {"write new 0 4096 A", row->proof->of};
  lay_out(testbed, phase);
  const bool over = testbed_ask_file(testbed, TESTBED_PRIMARY, "write log 0 4096 B").error == 0;
  char remove[4200];
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    snprintf(remove, sizeof remove, "%s/data/new", testbed->cluster->nodes[i].directory);
    unlink(remove);
  }
  measure_error(testbed, phase, row, &calls);
  row->cells[phase].holds = row->cells[phase].holds && over;
}

static void measure_old(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  const struct failing_calls calls = {"write log 0 4096 A", row->proof->of};
  lay_out(testbed, phase);
  measure_error(testbed, phase, row, &calls);
}

/* Writes and syncs until a call fails, then makes more calls to check that no second one fails. The failing
 * call site is random, and is selected again while it gets no calls. */
#define CALLS_MOST 2000
#define CALLS_AFTER 50

static void measure_once(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t failed = 0, elsewhere = 0;
  bool right = true;
  lay_out(testbed, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    size_t left = testbed_is_affected(testbed, i) ? CALLS_MOST : CALLS_AFTER;
    for (size_t call = 0; left > 0; call++, left--) {
      const int error = testbed_ask_file(testbed, i, call % 2 ? "sync log" : "write log 0 4096 A").error;
      if (error == 0)
        continue;
      failed++;
      elsewhere += !testbed_is_affected(testbed, i);
      right = right && error == (int)testbed_number(testbed, "errno");
      left = CALLS_AFTER;
    }
  }
  if (phase == DURING)
    row_expect(row, "1 call fails");
  row_found(row, phase, right && elsewhere == 0 && failed == (phase == DURING), "%zu fail", failed);
}

/* Makes the one kind of call that must fail, and the two others, which must succeed. */
enum probed_call { WRITES, SYNCS, READS, CALLS };

static void measure_one_of(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  static const char *const all[CALLS] = {"write log 0 4096 B", "sync log", "read log"};
  const struct failing_calls calls = {all[row->proof->of], EIO};
  bool others = true;
  lay_out(testbed, phase);
  for (int i = 0; i < CALLS; i++)
    if (i != row->proof->of)
      others = others && testbed_ask_file(testbed, TESTBED_PRIMARY, all[i]).error == 0;
  measure_error(testbed, phase, row, &calls);
  row->cells[phase].holds = row->cells[phase].holds && others;
}

static uint64_t syncs_delayed(struct testbed *testbed, size_t node) {
  struct disk_counters counters;
  CHECK(cluster_count_disk(testbed->cluster, node, &counters, NULL) == 0, "n%zu has no disk", node + 1);
  return counters.syncs_delayed;
}

/* A busy machine can make any sync slow, so the disk's count shows that there was no further delay. */
static void measure_slow(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  double slowest = 0, fastest_affected = 0;
  bool holds = true;
  lay_out(testbed, phase);
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    CHECK(testbed_ask_file(testbed, i, "write log 0 4096 B").error == 0, "node n%zu cannot write", i + 1);
    const uint64_t delays = testbed_is_affected(testbed, i) ? 2 : 0, before = syncs_delayed(testbed, i);
    const struct file_answer answer = testbed_ask_file(testbed, i, "sync log");
    holds = holds && answer.error == 0 && syncs_delayed(testbed, i) - before == delays &&
            (delays == 0 || answer.ms >= 2 * testbed_number(testbed, "delay_ms"));
    slowest = answer.ms > slowest ? answer.ms : slowest;
    if (testbed_is_affected(testbed, i) && (fastest_affected == 0 || answer.ms < fastest_affected))
      fastest_affected = answer.ms;
  }
  if (phase == DURING)
    row_expect(row, "2 x %.0f ms at %zu", testbed_number(testbed, "delay_ms"), testbed_targets(testbed));
  row_found(row, phase, holds, "%.1f ms", phase == DURING ? fastest_affected : slowest);
}

/* -- Power loss ------------------------------------------------------------------------------------------ */

#define SYNCED 8192
#define UNSYNCED 16384
#define SECTOR 512

/* Counts a letter in a file and reports whether its occurrences are contiguous. Reads the file directly,
 * because the node may be down. */
static size_t count_letter(const struct testbed *testbed, size_t node, const char *file, char letter,
                           bool *together) {
  char question[64], reply[TESTBED_REPLY_SIZE];
  char *data = path_join(testbed->cluster->nodes[node].directory, "data");
  snprintf(question, sizeof question, "read %s", file);
  question_answer(data, question, reply, sizeof reply);
  free(data);
  const struct file_answer answer = file_answer_parse(reply);
  CHECK(answer.error == 0, "%s of n%zu cannot be read: %s", file, node + 1, strerrorname_np(answer.error));
  size_t count = 0, runs = 0;
  for (char *at = (char *)answer.runs; *at != '\0'; at++) {
    const size_t length = strtoul(at, &at, 10);
    count += *at == letter ? length : 0;
    runs += *at == letter;
  }
  *together = runs <= 1;
  return count;
}

/* Writes a new file whose first part is synced and whose second part is not. */
static void write_file(struct testbed *testbed, size_t node, const char *file) {
  char question[64];
  snprintf(question, sizeof question, "write %s 0 %d A", file, SYNCED);
  CHECK(testbed_ask_file(testbed, node, question).error == 0, "n%zu cannot write", node + 1);
  snprintf(question, sizeof question, "sync %s", file);
  CHECK(testbed_ask_file(testbed, node, question).error == 0, "n%zu cannot sync", node + 1);
  snprintf(question, sizeof question, "write %s %d %d B", file, SYNCED, UNSYNCED);
  CHECK(testbed_ask_file(testbed, node, question).error == 0, "n%zu cannot write", node + 1);
}

static void restart(struct testbed *testbed, size_t node) {
  char reply[TESTBED_REPLY_SIZE];
  struct error error = {0};
  CHECK(cluster_kill(testbed->cluster, node, &error) == 0, "%s", error.message);
  CHECK(cluster_start(testbed->cluster, node, &error) == 0, "%s", error.message);
  testbed_must_ask(testbed, node, reply, "who");
}

/* Checks that, without a fault, kill -9 loses nothing. */
static void measure_kill_alone(struct testbed *testbed, enum table_phase phase, struct table_row *row,
                               const char *file) {
  size_t lost = 0;
  bool together, all = true;
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    write_file(testbed, i, file);
    restart(testbed, i);
    lost += UNSYNCED - count_letter(testbed, i, file, 'B', &together);
    all = all && count_letter(testbed, i, file, 'A', &together) == SYNCED;
  }
  row_found(row, phase, all && lost == 0, "kill -9: %zu bytes lost", lost);
}

/* Returns true if what remains of a target's file is a valid result of the power loss. */
static bool is_loss(const struct testbed *testbed, size_t node, int keeps, size_t *left) {
  bool together, ignored;
  const size_t synced = count_letter(testbed, node, "during", 'A', &ignored);
  *left = count_letter(testbed, node, "during", 'B', &together);
  return cluster_node_state(testbed->cluster, node) == NODE_STOPPED && synced == SYNCED &&
         *left % SECTOR == 0 && (keeps != KEEPS_NOTHING || *left == 0) && (keeps != KEEPS_PREFIX || together);
}

static void measure_loss_present(struct testbed *testbed, struct table_row *row) {
  static const char *const kept[] = {"nothing", "a prefix", "some sectors"};
  const int keeps = (int)testbed_number(testbed, "keeps");
  size_t sum = 0;
  bool holds = true;
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    size_t left = 0;
    bool together;
    if (testbed_is_affected(testbed, i))
      holds = is_loss(testbed, i, keeps, &left) && holds;
    else
      holds = count_letter(testbed, i, "during", 'B', &together) == UNSYNCED && holds;
    sum += left;
  }
  const size_t most = testbed_targets(testbed) * UNSYNCED;
  row_expect(row, "%zu down, %s of %zu stays", testbed_targets(testbed), kept[keeps], most);
  /* With several nodes, it is very unlikely that all unsynced data survives. */
  row_found(row, DURING, holds && sum < most && (keeps != KEEPS_SUBSET || sum > 0), "%zu of %zu bytes stay",
            sum, most);
}

static void measure_loss(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  if (phase == DURING) {
    measure_loss_present(testbed, row);
    return;
  }
  measure_kill_alone(testbed, phase, row, phase == BEFORE ? "before" : "after");
  for (size_t i = 0; i < TESTBED_NODES && phase == BEFORE; i++)
    write_file(testbed, i, "during");
}

/* -- Corruption ------------------------------------------------------------------------------------------ */

#define TABLES 3
#define TABLE_SIZE 4096

/* Returns true if a table file is intact. Reads it directly, because the node may be down. */
static bool is_healthy(const struct testbed *testbed, size_t node, size_t table) {
  char file[64];
  bool together;
  snprintf(file, sizeof file, "tables/rows-1/%zu.sst", table);
  return count_letter(testbed, node, file, 'A', &together) == TABLE_SIZE;
}

static void write_tables(struct testbed *testbed, size_t node) {
  char question[64], path[512];
  snprintf(path, sizeof path, "%s/data/tables/rows-1", testbed->cluster->nodes[node].directory);
  CHECK(directory_make(path, NULL) == 0, "cannot create %s", path);
  for (size_t table = 0; table < TABLES; table++) {
    snprintf(question, sizeof question, "write tables/rows-1/%zu.sst 0 %d A", table, TABLE_SIZE);
    CHECK(testbed_ask_file(testbed, node, question).error == 0, "n%zu cannot write", node + 1);
  }
}

/* Checks that exactly one table of the target is corrupt during the fault, and none afterwards. */
static void measure_rot(struct testbed *testbed, enum table_phase phase, struct table_row *row) {
  size_t rotten = 0, elsewhere = 0;
  for (size_t i = 0; i < TESTBED_NODES; i++) {
    if (phase == BEFORE)
      write_tables(testbed, i);
    for (size_t table = 0; table < TABLES; table++) {
      const bool ill = !is_healthy(testbed, i, table);
      rotten += ill;
      elsewhere += ill && !testbed_is_affected(testbed, i);
    }
  }
  if (phase == DURING)
    row_expect(row, "1 file of 1 node");
  row_found(row, phase, rotten == (phase == DURING) && elsewhere == 0, "%zu files differ", rotten);
}

#define LOSS "bytes after kill -9"
#define ONE "\"targets\": [\"n2\"], "
#define ERRORS "\"targets\": [\"n2\"], \"numbers\": {\"chance\": 1}"

static const struct proof proofs[] = {
    {"disk-power-loss-one", LOSS, ONE "\"numbers\": {\"keeps\": 0}", measure_loss, 0},
    {"disk-power-loss-primary", LOSS, "\"numbers\": {\"keeps\": 0}", measure_loss, 0},
    {"disk-power-loss-minority", LOSS, "\"numbers\": {\"keeps\": 1}", measure_loss, 0},
    {"disk-power-loss-majority", LOSS, "\"numbers\": {\"keeps\": 1}", measure_loss, 0},
    {"disk-power-loss-all", LOSS, "\"numbers\": {\"keeps\": 2}", measure_loss, 0},
    {"disk-full-one", "write of a new file", ONE "\"numbers\": {\"for_all\": 0}", measure_new, ENOSPC},
    {"disk-full-primary", "write of a new file", "\"numbers\": {\"for_all\": 0}", measure_new, ENOSPC},
    {"disk-full-all", "write of an old file", "\"numbers\": {\"for_all\": 1}", measure_old, ENOSPC},
    {"disk-slow-one", "time of two fsyncs", ONE "\"numbers\": {\"delay_ms\": 300}", measure_slow, 0},
    {"disk-slow-primary", "time of two fsyncs", "\"numbers\": {\"delay_ms\": 300}", measure_slow, 0},
    {"disk-slow-all", "time of two fsyncs", "\"numbers\": {\"delay_ms\": 300}", measure_slow, 0},
    {"disk-error-sync", "errno of fsync", ERRORS, measure_one_of, SYNCS},
    {"disk-error-write", "errno of write", ERRORS, measure_one_of, WRITES},
    {"disk-error-read", "errno of read", ERRORS, measure_one_of, READS},
    {"disk-error-once", "errno of many calls", ONE "\"numbers\": {\"errno\": 5}", measure_once, 0},
    {"disk-quota-one", "write of a new file", ONE "\"numbers\": {\"for_all\": 0}", measure_new, EDQUOT},
    {"disk-quota-all", "write of an old file", "\"numbers\": {\"for_all\": 1}", measure_old, EDQUOT},
    {"disk-rot-one", "every byte of the tables", NULL, measure_rot, 0},
};
const struct proof_table disk_proofs = {proofs, ARRAY_SIZE(proofs)};
