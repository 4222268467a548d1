#include "harness/check/focus.h"

#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/check/losses/losses.h"
#include "harness/check/split_brain.h"
#include "workloads/workloads.h"

#define BUDGET_NS (10 * NS_PER_S)
#define RECENT_NS (2 * NS_PER_S)

struct read_filter {
  int64_t since_ns;
  const struct split_brain *split; /* If not NULL: only the reads that its nodes answered during it */
  struct hash_table excluded;      /* Of uint64_t: hashes of keys */
};

static uint64_t key_hash(const struct operation *operation) {
  const struct text key =
      operation->arguments->kind == OPERATION_CALL ? operation->arguments->key : operation->arguments->path;
  return key.data ? checksum(key.data, key.size) : 0;
}

static bool passes(const struct read_filter *filter, const struct operation *read) {
  const struct split_brain *split = filter->split;
  if (read->invoke_time_ns < filter->since_ns ||
      hash_table_find(&filter->excluded, sizeof(uint64_t), key_hash(read)))
    return false;
  return !split || (read->invoke_time_ns <= split->to_ns &&
                    (read->node == split->primaries[0].node || read->node == split->primaries[1].node));
}

/* Checks all writes and some reads. Returns true if one of those reads, or a write as late, is impossible. */
static bool find_violation(const struct history *history, const struct read_filter *filter,
                           struct check_result *found) {
  *found = (struct check_result){0};
  if (!family_of(model_traits(history->model))->has_isolation &&
      (!history->model.data || consistency_check_model((struct consistency){.level = CONSISTENCY_WRITES},
                                                       history->model.data, NULL) != 0))
    return false; /* The reads of a queue, for example, change it. */
  bool *keep = xcalloc(history->count + 1, sizeof *keep);
  for (size_t i = 0; i < history->count; i++)
    keep[i] = workload_is_recorded_write(&history->operations[i]) || passes(filter, &history->operations[i]);
  struct history *fewer = history_subset(history, keep, NULL);
  const struct check_options options = {
      .time_budget_ns = BUDGET_NS, .threads = processor_count(), .minimise = true};
  struct error error;
  const bool is_found = check_history(fewer, &options, found, &error) == 0 && check_result_blamed(found);
  assert(!is_found || found->verdict == VERDICT_INVALID);
  history_free(fewer);
  free(keep);
  return is_found && check_result_blamed(found)->invoke_time_ns >= filter->since_ns;
}

bool focus_find_loss(const struct history *history, const struct timeline *timeline,
                     struct check_result *found) {
  struct read_filter filter = {.since_ns = timeline->final_read.began_ns};
  /* A recent write may only be delayed, so another key is a better example. */
  for (size_t i = history->count;
       i-- > 0 && history->operations[i].invoke_time_ns > filter.since_ns - RECENT_NS;)
    if (workload_is_recorded_write(&history->operations[i]))
      hash_table_add(&filter.excluded, sizeof(uint64_t), key_hash(&history->operations[i]));
  const bool is_found = find_violation(history, &filter, found), has_more = filter.excluded.count > 0;
  hash_table_free(&filter.excluded, sizeof(uint64_t));
  if (is_found || !has_more)
    return is_found;
  check_result_free(found);
  return find_violation(history, &filter, found);
}

bool focus_is_plain_read(const struct timeline *timeline, const struct check_result *check) {
  const struct operation *blamed = check_result_blamed(check);
  if (!blamed || anomaly_is_loss(check->anomaly) ||
      (workload_is_recorded_write(blamed) && !anomaly_is_staleness(check->anomaly)))
    return false;
  for (size_t i = 0; i < timeline->fault_count; i++)
    for (int32_t node = 1; node <= (int32_t)timeline->node_count; node++)
      if (timeline_fault_was_on(&timeline->faults[i], check->counterexample->operations[0].invoke_time_ns,
                                blamed->complete_time_ns) &&
          timeline_fault_effect(timeline, &timeline->faults[i], node))
        return false;
  return true;
}

static bool shows_two_writers(const struct history *history, const struct timeline *timeline,
                              const struct check_result *check) {
  json_t *explanation = explanation_make(&(struct explanation_source){.history = history,
                                                                      .counterexample = check->counterexample,
                                                                      .timeline = timeline,
                                                                      .roles = check->roles});
  const bool shows = explanation_has_two_writers(explanation);
  json_decref(explanation);
  return shows;
}

void focus_on_worst(const struct history *history, const struct timeline *timeline, const json_t *losses,
                    struct check_result *check) {
  const struct operation *blamed = check_result_blamed(check);
  if (!blamed || consistency_is_invariant(check->consistency) || shows_two_writers(history, timeline, check))
    return;
  struct check_result of_split = {0}, of_loss = {0};
  struct split_brain split;
  if (timeline->counts_terms && split_brain_find_writers(history, timeline, &split) &&
      find_violation(history, &(struct read_filter){.since_ns = split.from_ns, .split = &split}, &of_split) &&
      shows_two_writers(history, timeline, &of_split)) {
    if (anomaly_is_loss(of_split.anomaly)) /* The later reads, which were left out, may show the write. */
      of_split.anomaly = NULL;
    check_result_swap_violations(check, &of_split);
  } else if (losses_title(losses, false) && blamed->invoke_time_ns < timeline->final_read.began_ns &&
             focus_is_plain_read(timeline, check) && focus_find_loss(history, timeline, &of_loss)) {
    if (!losses_are_certain(losses) && anomaly_is_loss(of_loss.anomaly))
      of_loss.anomaly = NULL;
    check_result_swap_violations(check, &of_loss);
  }
  check_result_free(&of_split);
  check_result_free(&of_loss);
}
