#include "harness/campaign/search/rounds/coverage.h"

#include <sys/param.h>

#include "harness/common/document.h"

void round_coverage_free(struct round_coverage *coverage) {
  json_decref(coverage->records);
}

void round_coverage_reserve(struct round_coverage *coverage, unsigned settings,
                            const struct round_plan *plan) {
  for (size_t i = 0; i < plan->count; i++)
    combinations_add(&coverage->tried,
                     round_values(settings, i > 0 ? &plan->rounds[i - 1] : NULL, &plan->rounds[i]));
}

static void cover(struct round_coverage *coverage, uint64_t values) {
  combinations_add(&coverage->tried, values);
  if (!combinations_add(&coverage->covered, values))
    return;
  coverage->records = coverage->records ?: json_array();
  json_array_append_new(coverage->records, round_values_json(values));
}

static void note_snapshot(struct round_coverage *coverage, int64_t snapshot_ms) {
  if (snapshot_ms > 0 && (coverage->snapshot_ms == 0 || snapshot_ms < coverage->snapshot_ms))
    coverage->snapshot_ms = snapshot_ms;
}

void round_coverage_record(struct round_coverage *coverage, unsigned settings, const json_t *result) {
  const json_t *rows = json_object_get(result, "rounds"), *row;
  struct round before = round_of_rest();
  struct round_plan played;
  int64_t sum_ms = 0;
  size_t i;
  json_array_foreach(rows, i, row) {
    if (round_plan_parse(document_string(row, "round", ""), &played, NULL) != 0)
      continue;
    const int64_t for_ms = document_integer(row, "for_ms", 0);
    cover(coverage, round_values(settings, i > 0 ? &before : NULL, &played.rounds[0]));
    before = played.rounds[0];
    coverage->played++;
    sum_ms += for_ms;
    if (before.of[ROUND_OUT] != OUT_NONE)
      coverage->longest_absence_ms =
          MAX(coverage->longest_absence_ms, for_ms * document_integer(result, "speed", 1));
    note_snapshot(coverage, document_integer(row, "snapshot_ms", 0));
  }
  if (json_array_size(rows) > 0)
    coverage->mean_ms = sum_ms / (int64_t)json_array_size(rows);
}

json_t *round_coverage_json(const struct round_coverage *coverage, const struct pairs *possible) {
  if (!coverage->records)
    return NULL;
  json_t *member = json_object();
  document_set(member, "played", coverage->played);
  document_set(member, "pairs", pairs_count(&coverage->covered.pairs, NULL));
  document_set(member, "pairs_possible",
               MAX(pairs_count(&coverage->covered.pairs, possible), coverage->pairs_possible));
  document_set(member, "triples", combinations_count_triples(&coverage->covered));
  document_set(member, "longest_absence_ms", coverage->longest_absence_ms);
  if (coverage->snapshot_ms > 0)
    document_set(member, "snapshot_ms", coverage->snapshot_ms);
  json_object_set(member, "covered", coverage->records);
  return member;
}

void round_coverage_absorb(struct round_coverage *coverage, const json_t *member, bool counts) {
  const json_t *record;
  size_t i;
  json_array_foreach(json_object_get(member, "covered"), i, record) {
    const uint64_t values = round_values_read(json_string_value(record) ?: "");
    if (counts)
      cover(coverage, values);
    else
      combinations_add(&coverage->tried, values);
  }
  if (!counts)
    return;
  coverage->played += document_integer(member, "played", 0);
  coverage->pairs_possible = MAX(coverage->pairs_possible, document_integer(member, "pairs_possible", 0));
  coverage->longest_absence_ms =
      MAX(coverage->longest_absence_ms, document_integer(member, "longest_absence_ms", 0));
  note_snapshot(coverage, document_integer(member, "snapshot_ms", 0));
}
