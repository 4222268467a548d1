/* moments.c: chooses the times at which a violation showed, and those at which it may have arisen. */
#include <stdlib.h>
#include <sys/param.h>

#include "harness/check/keys.h"
#include "harness/common/document.h"
#include "harness/judge/assertions.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/reader.h"
#include "harness/report/logs/internal.h"

#define LAST_OPERATIONS 3 /* The last ones of a counterexample usually contradict each other. */
#define FIRST_ENTRIES 2   /* Of those in which replicas differ */
#define LAST_FAULTS 3     /* Of those that hit a node which is wrong in the end */
#define QUOTE_BYTES 200

static void add(struct moments *moments, int64_t time_ns) {
  if (time_ns > 0 && moments->count < MOMENTS_MAX)
    moments->times_ns[moments->count++] = time_ns;
}

/* ---- Where the violation shows ---- */

static void add_operations(struct moments *moments, const struct logs_source *source) {
  const struct history *example = source->counterexample;
  const json_t *story = json_object_get(source->result, "story"), *events = json_object_get(story, "events");
  const size_t wrong = (size_t)document_integer(json_object_get(story, "answer"), "operation", 0);
  for (size_t i = example ? example->count : 0; i-- > 0;) {
    const struct operation *operation = &example->operations[i];
    keys_add_of_operation(&moments->keys, operation);
    if (i + LAST_OPERATIONS >= example->count || i + 1 == wrong)
      add(moments,
          operation->complete_event != NO_EVENT ? operation->complete_time_ns : operation->invoke_time_ns);
  }
  for (size_t i = json_array_size(events); !example && i-- > 0 && moments->count < LAST_OPERATIONS;)
    if (document_is(json_array_get(events, i), "event", "answer"))
      add(moments, logs_time_of(source, json_array_get(events, i), "at_ns", 1));
}

static void add_differences(struct moments *moments, const struct logs_source *source) {
  const json_t *entry;
  size_t i;
  json_array_foreach(json_object_get(json_object_get(source->result, REPLICA_DIFFERENCES), "entries"), i,
                     entry) {
    const json_t *operations = json_object_get(entry, "operations"), *key;
    size_t k;
    json_array_foreach(json_object_get(entry, "keys"), k, key) {
      if (json_string_length(key) > 0 && !words_have(&moments->keys, json_string_value(key)))
        words_add(&moments->keys, "%s", json_string_value(key));
    }
    if (i < FIRST_ENTRIES)
      add(moments,
          logs_time_of(source, json_array_get(operations, json_array_size(operations) - 1), "at_ns", 1));
  }
}

/* The result has the line that matched `log-errors`, but not its time. */
static void add_log_error(struct moments *moments, const struct logs_source *source,
                          struct dated_logs *logs) {
  const json_t *error = json_array_get(json_object_get(source->result, "log_errors"), 0);
  const char *quote = document_string(error, "line", "");
  const size_t node = (size_t)node_number_of(document_string(error, "node", "")) - 1;
  if (quote[0] == '\0' || node >= CLUSTER_NODES_MAX)
    return;
  struct bytes text = {};
  struct log_line line;
  for (dated_log_seek(&logs->of[node], INT64_MIN);
       dated_log_next(&logs->of[node], &line) && line.time_ns != LOG_UNDATED;) {
    dated_log_quote(&logs->of[node], &line, &text);
    if (text.size > 0 &&
        strncmp((const char *)text.data, quote, MIN(strcspn(quote, "\t"), QUOTE_BYTES)) == 0) {
      add(moments, line.time_ns);
      break;
    }
  }
  bytes_free(&text);
}

static void add_failures(struct moments *moments, const struct logs_source *source, struct dated_logs *logs) {
  const json_t *result = source->result;
  if (result_violates(result, CHECK_CRASH) ||
      (result_violates(result, CHECK_LIVENESS) && !source->counterexample))
    add(moments,
        logs_time_of(source, json_array_get(json_object_get(json_object_get(result, "crashes"), "nodes"), 0),
                     "at_ms", NS_PER_MS));
  if (result_violates(result, CHECK_ASSERTION))
    add(moments, logs_time_of(source, json_array_get(assertions_listed(result), 0), "at_ms", NS_PER_MS));
  add_log_error(moments, source, logs);
}

/* ---- Where it may have arisen ---- */

static void add_fault(struct moments *moments, const struct timeline_fault *fault) {
  if (!fault)
    return;
  add(moments, timeline_fault_began_ns(fault));
  add(moments, fault->healed_ns);
}

/* Adds the first change of primary after a time. With long timeouts, that is far from both ends of the fault.
 */
static void add_election(struct moments *moments, const struct timeline *timeline, int64_t after_ns) {
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    if (primary->node[0] && primary->time_ns > after_ns && primary->time_ns <= moments->violation_ns) {
      add(moments, primary->time_ns);
      return;
    }
  }
}

static bool hits_suspect(const struct logs_source *source, const struct timeline_fault *fault) {
  for (int number = 1; number <= CLUSTER_NODES_MAX && !fault->skipped; number++)
    if (result_suspects_node(source->result, number) && timeline_fault_hits(source->timeline, fault, number))
      return true;
  return false;
}

/* A replica goes wrong in the fault during which it misses a write, or in the next one, from which it
 * recovers badly. Without such a write, the last faults are the best guess. */
static void add_faults_of_suspects(struct moments *moments, const struct logs_source *source) {
  const struct timeline *timeline = source->timeline;
  const json_t *entry = json_array_get(
                   json_object_get(json_object_get(source->result, REPLICA_DIFFERENCES), "entries"), 0),
               *operations = json_object_get(entry, "operations");
  const int64_t write_ns =
      logs_time_of(source, json_array_get(operations, json_array_size(operations) - 1), "at_ns", 1);
  for (size_t i = 0; write_ns != 0 && i < timeline->fault_count; i++)
    if (timeline->faults[i].healed_ns >= write_ns && hits_suspect(source, &timeline->faults[i])) {
      add_fault(moments, &timeline->faults[i]);
      return;
    }
  for (size_t i = timeline->fault_count, left = LAST_FAULTS; i-- > 0 && left > 0;)
    if (hits_suspect(source, &timeline->faults[i])) {
      add_fault(moments, &timeline->faults[i]);
      left--;
    }
}

struct moments moments_of(const struct logs_source *source, struct dated_logs *logs) {
  const struct timeline *timeline = source->timeline;
  struct moments moments = {};
  if (!result_is_invalid(source->result))
    return moments;
  add_operations(&moments, source);
  add_differences(&moments, source);
  add_failures(&moments, source, logs);
  if (moments.count == 0)
    add(&moments, timeline->drained_ns);
  int64_t first_ns = INT64_MAX;
  for (size_t i = 0; i < moments.count; i++) {
    first_ns = MIN(first_ns, moments.times_ns[i]);
    moments.violation_ns = MAX(moments.violation_ns, moments.times_ns[i]);
  }
  const struct timeline_fault *last = timeline_last_fault(timeline, moments.violation_ns),
                              *first = timeline_next_fault(timeline, first_ns);
  add_fault(&moments, last);
  if (first && last && first < last) /* A write is usually lost in the fault next to it. */
    add_fault(&moments, first);
  const json_t *second =
      json_array_get(json_object_get(json_object_get(source->result, "story"), "primaries"), 1);
  if (second)
    add(&moments, logs_time_of(source, second, "since_ns", 1));
  else if (last)
    add_election(&moments, timeline, last->installed_ns);
  add_faults_of_suspects(&moments, source);
  return moments;
}

int64_t moments_distance_ns(const struct moments *moments, int64_t time_ns) {
  assert(time_ns >= 0);
  int64_t nearest_ns = moments->count > 0 ? INT64_MAX : 0;
  for (size_t i = 0; i < moments->count; i++)
    nearest_ns = MIN(nearest_ns, llabs(time_ns - moments->times_ns[i]));
  return nearest_ns;
}

bool moments_have_key_in(const struct moments *moments, struct text line) {
  for (size_t i = 0; i < moments->keys.count; i++)
    if (text_names_key(line, moments->keys.items[i]))
      return true;
  return false;
}
