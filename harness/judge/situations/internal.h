/* internal.h: the functions that count the situations of the table in situations.c. */
#ifndef ASSAY_HARNESS_JUDGE_SITUATIONS_INTERNAL_H
#define ASSAY_HARNESS_JUDGE_SITUATIONS_INTERNAL_H

#include "harness/judge/situations/situations.h"

struct census {
  const struct run_evidence *evidence;
  const struct settings *settings;
  const struct checked *checked; /* Replaces those two for a recorded history */
  struct words required;
  const struct strictness *strict;
  const char *name, *description; /* Of the situation that is being counted */
  json_t *rows;
};

struct situation_row {
  int64_t count, minimum;
  bool is_essential;
  const char *part; /* Follows the name after a colon, as the node in "data-read:n2"; may be NULL */
  bool is_optional; /* `--require all` does not select it. */
  const char *code; /* A code (base/codes.h) by which --allow accepts all such rows; may be NULL */
};

/* Adds a row, unless it exists. The format says why the situation was missed, if it was, and what would help.
 */
void census_add(struct census *census, struct situation_row row, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds, as missed, the rows of a situation that --require names and that do not exist yet. */
void census_add_required(struct census *census, const char *situation, const char *reason);

/* Each adds the rows of one situation, or none if the run gave it no chance. */
typedef void situation_counter(struct census *census);

/* load.c */
situation_counter count_operations, count_writes, count_exposed_writes, count_checked, count_shapes,
    count_paged_listings, count_removals, count_non_idempotent, count_shared_keys, count_overlaps,
    count_second_writes, count_shared_writes, count_shared_reads, count_data_reads, count_replicated_reads,
    count_final_read, count_file_data;

/* chosen.c */
situation_counter count_chosen_calls, count_declared_errors, count_read_keys, count_strict_model;

/* asserted.c */
situation_counter count_assertions;

/* faults.c */
situation_counter count_faults, count_required_faults, count_failovers, count_fault_reads, count_fault_writes,
    count_restart_reads, count_follow_ups, count_rounds, count_far_behind, count_disk_data,
    count_crash_places, count_compactions, count_torn_writes, count_torn_syncs, count_failed_sync_losses;

/* recorded.c */
situation_counter count_recorded_writes, count_recorded_reads, count_recorded_results,
    count_recorded_final_read;

/* admin.c */
situation_counter count_upgrades, count_old_reads, count_mixed_writes, count_rejoins, count_spare_leads;

#endif
