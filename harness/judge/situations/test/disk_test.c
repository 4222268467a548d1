/* Counts the situations of disk faults in given timelines. */
#include <criterion/criterion.h>

#include "harness/judge/situations/internal.h"

#define UNLISTED (-1)
#define LOSS .name = "disk-power-loss-one", .family = "disk"
#define ERROR .name = "disk-error-sync", .family = "disk"

static int64_t count(situation_counter *counter, struct timeline_fault first, struct timeline_fault second) {
  struct timeline_fault faults[] = {first, second};
  const struct timeline timeline = {.faults = faults, .fault_count = ARRAY_SIZE(faults), .node_count = 3};
  struct census census = {&(struct run_evidence){.timeline = &timeline},
                          &(struct settings){0},
                          .strict = &(struct strictness){0},
                          .name = "name",
                          .description = "",
                          .rows = json_array()};
  counter(&census);
  const int64_t found = document_integer(json_array_get(census.rows, 0), "count", UNLISTED);
  json_decref(census.rows);
  return found;
}

static const struct timeline_fault loss = {LOSS, .targets = "n1"}, error = {ERROR, .targets = "n1"};

Test(disk_situations, tears_are_listed_only_if_they_had_a_chance) {
  const struct timeline_fault skipped = {LOSS, .skipped = true}, unsynced = {LOSS, .writes_torn = 2},
                              syncing = {LOSS, .writes_torn = 1, .syncs_torn = 1};
  cr_expect_eq(count(count_torn_writes, error, skipped), UNLISTED);
  cr_expect_eq(count(count_torn_writes, error, loss), 0);
  cr_expect_eq(count(count_torn_writes, unsynced, syncing), 3);
  cr_expect_eq(count(count_torn_syncs, loss, loss), UNLISTED);
  cr_expect_eq(count(count_torn_syncs, loss, unsynced), 0);
  cr_expect_eq(count(count_torn_syncs, unsynced, syncing), 1);
}

Test(disk_situations, a_power_loss_must_follow_a_failed_sync_of_the_same_node) {
  const struct timeline_fault idle = {ERROR, .targets = "n1", .idle = true}, other = {LOSS, .targets = "n2"};
  cr_expect_eq(count(count_failed_sync_losses, error, loss), 1);
  cr_expect_eq(count(count_failed_sync_losses, loss, error), 0);
  cr_expect_eq(count(count_failed_sync_losses, error, other), 0);
  cr_expect_eq(count(count_failed_sync_losses, idle, loss), UNLISTED);
}
