/* Compares the online check with brute force, on random histories that several clients are still writing. */
#include <criterion/criterion.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checker/bench/simulator.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"
#include "harness/check/recheck.h"
#include "harness/test/scratch.h"

#define CLIENTS 3

TestSuite(recheck, SCRATCH);

struct recording {
  char *paths[CLIENTS];
  int64_t written_ns[CLIENTS];
  struct bytes lines;
  struct recheck recheck;
};

static int64_t number_after(const char *line, size_t size, const char *key) {
  return strtoll((const char *)memmem(line, size, key, strlen(key)) + strlen(key), NULL, 10);
}

/* Gives event N the time N + 1. Returns false if JSON lines cannot represent the history. */
static bool record(struct history *history, struct recording *recording) {
  *recording = (struct recording){
      .recheck = {recording->paths, CLIENTS, .memory_budget = 1 << 30, .written_ns = recording->written_ns}};
  for (size_t i = 0; i < history->count; i++) {
    history->operations[i].invoke_time_ns = history->operations[i].invoke_event + 1;
    history->operations[i].complete_time_ns = (int64_t)history->operations[i].complete_event + 1;
  }
  for (int client = 0; client < CLIENTS; client++)
    cr_assert_gt(asprintf(&recording->paths[client], "%s/%d.jsonl", scratch, client), 0);
  cr_assert_eq(history_save(history, recording->paths[0], NULL), 0);
  cr_assert_eq(file_read(recording->paths[0], &recording->lines, NULL), 0);
  struct history *again = NULL;
  const bool is_readable = history_read(recording->paths[0], &again, NULL, NULL) == 0;
  history_free(again);
  bytes_append_u8(&recording->lines, 0);
  return is_readable;
}

/* Writes the client's lines up to that time, and half of its next line. */
static void write_until(struct recording *recording, int client, int64_t until_ns) {
  FILE *file = fopen(recording->paths[client], "we");
  const char *line = (const char *)recording->lines.data;
  for (size_t size; *line; line += size) {
    size = (size_t)((const char *)rawmemchr(line, '\n') - line) + 1;
    const bool is_header = line == (const char *)recording->lines.data;
    if (!is_header && number_after(line, size, "\"process\":") % CLIENTS != client)
      continue;
    const bool is_late = !is_header && number_after(line, size, "\"time\":") > until_ns;
    fwrite(line, 1, is_late ? size / 2 : size, file);
    if (is_late)
      break;
  }
  fclose(file);
  recording->written_ns[client] = until_ns;
}

static enum verdict look(struct recording *recording) {
  struct culprit culprit = {0};
  struct error error = {0};
  const bool was_invalid = recording->recheck.verdict == VERDICT_INVALID && recording->recheck.is_over;
  cr_assert_eq(recheck_look(&recording->recheck, true, &culprit, &error), 0, "%s", error.message);
  cr_assert_eq(*culprit.text != 0, recording->recheck.verdict == VERDICT_INVALID && !was_invalid);
  return recording->recheck.verdict;
}

static enum verdict look_at_all(struct recording *recording) {
  for (int client = 0; client < CLIENTS; client++)
    write_until(recording, client, INT64_MAX);
  return look(recording);
}

static void recording_free(struct recording *recording) {
  for (int client = 0; client < CLIENTS; client++)
    free(recording->paths[client]);
  bytes_free(&recording->lines);
}

Test(recheck, a_growing_history_gets_the_verdict_of_brute_force) {
  int valid = 0, early = 0;
  for (uint64_t seed = 1; seed <= 300; seed++) {
    struct history *history = random_history(seed);
    struct recording recording;
    struct random random;
    random_seed(&random, seed);
    if (record(history, &recording)) {
      const enum verdict expected = naive_linearizable(history) ? VERDICT_VALID : VERDICT_INVALID;
      const uint32_t half = history->event_count / 2;
      for (int client = 0; client < CLIENTS; client++)
        write_until(&recording, client, (int64_t)(half + random_below(&random, half + 1)));
      early += look(&recording) == VERDICT_INVALID;
      cr_expect_eq(look_at_all(&recording), expected, "seed %d", (int)seed);
      valid += expected == VERDICT_VALID;
    }
    recording_free(&recording);
    history_free(history);
  }
  cr_expect_gt(valid, 30);
  cr_expect_gt(early, 10);
}

Test(recheck, a_history_beyond_the_memory_is_left_to_the_final_check) {
  struct history *history = simulate_history(&(struct history_simulation){
      .seed = 1, .clients = 8, .operations = 100000, .rotation = 1000, .files = 8});
  struct recording recording;
  cr_assert(record(history, &recording));
  recording.recheck.memory_budget = 1;
  cr_expect_eq(look_at_all(&recording), VERDICT_UNKNOWN);
  recording_free(&recording);
  history_free(history);
}
