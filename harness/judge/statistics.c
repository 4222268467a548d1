#include "harness/judge/statistics.h"

#include <stdlib.h>

/* Returns the element at index floor(fraction * count) of `count` sorted values, or the last one. `fraction`
 * is between 0 and 1. */
static int64_t percentile(const int64_t *values, size_t count, double fraction) {
  const size_t rank = (size_t)(fraction * (double)count);
  return values[rank < count ? rank : count - 1];
}

static struct text name_of(const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  return arguments->kind == OPERATION_CALL ? arguments->function : text_of(operation_name(arguments->kind));
}

/* Returns each operation's index in statistics->kinds. A history interns its strings, so names can be
 * compared by pointer. */
static uint8_t *find_kinds(const struct history *history, struct statistics *statistics) {
  uint8_t *kinds = xmalloc(history->count + 1);
  for (size_t i = 0; i < history->count; i++) {
    kinds[i] = STATISTICS_KINDS;
    if (history->operations[i].process < 0)
      continue; /* synthetic operation, not from a client (workloads/leases.h) */
    statistics->operations++;
    const struct text name = name_of(&history->operations[i]);
    size_t kind = 0;
    while (kind < statistics->kind_count && statistics->kinds[kind].name.data != name.data)
      kind++;
    if (kind == statistics->kind_count && kind < STATISTICS_KINDS)
      statistics->kinds[statistics->kind_count++].name = name;
    kinds[i] = (uint8_t)kind;
  }
  return kinds;
}

static void count_kind(const struct history *history, const uint8_t *kinds, size_t kind, int64_t *latencies,
                       struct operation_statistics *out) {
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (kinds[i] != kind)
      continue;
    out->ok += operation->outcome == OUTCOME_OK;
    out->fail += operation->outcome == OUTCOME_FAIL;
    out->info += operation->outcome == OUTCOME_INFO;
    out->unknown_since_ok =
        operation->outcome == OUTCOME_OK ? 0 : out->unknown_since_ok + (operation->outcome == OUTCOME_INFO);
    const struct answer *answer = operation->answer;
    const struct text value = operation_output(operation);
    out->unsupported += operation->arguments->kind == OPERATION_CALL
                            ? text_equal(value, text_of("\"unsupported\""))
                            : answer->code == ANSWER_UNSUPPORTED;
    if (operation->outcome == OUTCOME_OK)
      latencies[count++] = operation->complete_time_ns - operation->invoke_time_ns;
  }
  if (count == 0)
    return;
  qsort(latencies, count, sizeof *latencies, compare_int64);
  out->p50_ns = percentile(latencies, count, 0.50);
  out->p99_ns = percentile(latencies, count, 0.99);
  out->max_ns = latencies[count - 1];
}

/* Finds the longest gap between successful completions. It ignores the time after the clients were asked to
 * stop sending, in which they only wait for their last responses. */
static void find_gap(const struct timeline *timeline, struct statistics *statistics) {
  int64_t last_ns = timeline->load_began_ns != 0 ? timeline->load_began_ns : statistics->began_ns,
          end_ns = statistics->ended_ns;
  if (timeline->drained_ns != 0 && timeline->drained_ns < end_ns)
    end_ns = timeline->drained_ns;
  statistics->longest_gap_at_ns = last_ns;
  for (int64_t i = 0; i <= statistics->ok; i++) {
    const int64_t next_ns =
        i < statistics->ok && statistics->ok_times_ns[i] < end_ns ? statistics->ok_times_ns[i] : end_ns;
    if (next_ns - last_ns > statistics->longest_gap_ns) {
      statistics->longest_gap_ns = next_ns - last_ns;
      statistics->longest_gap_at_ns = last_ns;
    }
    if (next_ns > last_ns)
      last_ns = next_ns;
  }
}

/* Returns the time of the first ok at or after `time_ns`, or the end of the history if there is none. */
static int64_t first_ok_after(const struct statistics *statistics, int64_t time_ns) {
  const int64_t earlier = COUNT_WHILE(i, statistics->ok, statistics->ok_times_ns[i] < time_ns);
  return earlier < statistics->ok ? statistics->ok_times_ns[earlier] : statistics->ended_ns;
}

static void find_recovery(const struct timeline *timeline, struct statistics *statistics) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (fault->skipped || fault->healed_ns == 0)
      continue;
    const int64_t ok_ns = first_ok_after(statistics, fault->healed_ns);
    if (ok_ns - fault->healed_ns > statistics->longest_recovery_ns)
      statistics->longest_recovery_ns = ok_ns - fault->healed_ns;
  }
}

void statistics_make(const struct history *history, const struct timeline *timeline,
                     struct statistics *statistics) {
  *statistics = (struct statistics){0};
  int64_t *scratch = xcalloc(history->count + 1, sizeof *scratch);
  uint8_t *kinds = find_kinds(history, statistics);
  for (size_t kind = 0; kind < statistics->kind_count; kind++) {
    struct operation_statistics *out = &statistics->kinds[kind];
    count_kind(history, kinds, kind, scratch, out);
    statistics->ok += out->ok;
    statistics->fail += out->fail;
    statistics->info += out->info;
  }
  free(scratch);
  statistics->ok_times_ns = xcalloc((size_t)statistics->ok + 1, sizeof *statistics->ok_times_ns);
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (i == 0)
      statistics->began_ns = operation->invoke_time_ns;
    const int64_t last_ns =
        operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
    if (last_ns > statistics->ended_ns)
      statistics->ended_ns = last_ns;
    if (operation->outcome == OUTCOME_OK && kinds[i] < STATISTICS_KINDS)
      statistics->ok_times_ns[count++] = operation->complete_time_ns;
  }
  assert(count == (size_t)statistics->ok);
  free(kinds);
  if (count > 1)
    qsort(statistics->ok_times_ns, count, sizeof *statistics->ok_times_ns, compare_int64);
  find_gap(timeline, statistics);
  find_recovery(timeline, statistics);
}

void statistics_free(struct statistics *statistics) {
  free(statistics->ok_times_ns);
  statistics->ok_times_ns = NULL;
}
