/* example.c: turns a finding into a counterexample. Its polls keep only the entries at the offsets that the
 * finding names, and each of those brings its append. */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/anomaly/anomaly.h"
#include "checker/logs/index.h"
#include "histories/canonical.h"

/* The second name is Jepsen's, where it differs. */
static const struct {
  enum anomaly anomaly;
  const char *phenomenon;
} names[LOG_FLAWS] = {
    [LOG_HOLE] = {ANOMALY_LOST_WRITE},
    [LOG_CONFLICT] = {ANOMALY_OFFSET_CONFLICT, "inconsistent-offsets"},
    [LOG_SHORT] = {ANOMALY_LOST_WRITE, "unseen"},
    [LOG_UNWRITTEN] = {ANOMALY_UNWRITTEN_VALUE},
    [LOG_FAILED] = {ANOMALY_DIRTY_READ, "G1a"},
    [LOG_FUTURE] = {ANOMALY_FUTURE_READ},
    [LOG_LATE] = {ANOMALY_REORDERED_WRITES, "nonmonotonic-send"},
    [LOG_DIVERGED] = {ANOMALY_DIVERGENCE},
    [LOG_DUPLICATE] = {ANOMALY_DUPLICATE_WRITE},
    [LOG_BACK] = {ANOMALY_REPEATED_POLL, "nonmonotonic-poll"},
    [LOG_SKIP] = {ANOMALY_SKIPPED_ENTRY, "poll-skip"},
};

struct example {
  struct log_index *index;
  const struct log_finding *finding;
  bool *keep; /* By operation */
};

static bool is_named(const struct log_observation *observation, int64_t offset) {
  return observation->operation != NONE && observation->offset == offset;
}

/* Returns the position of an operation in the counterexample. */
static size_t position_of(const struct example *example, uint32_t operation) {
  size_t position = 0;
  assert(example->keep[operation]);
  for (uint32_t i = 0; i < operation; i++)
    position += example->keep[i];
  return position;
}

/* Keeps the operation, and returns what remains of a poll's result or an assignment's keys; otherwise
 * nothing. */
static struct bytes keep_part(struct example *example, uint32_t operation) {
  struct log_index *index = example->index;
  const struct log_finding *finding = example->finding;
  const struct text key = index->logs[finding->log].key;
  struct bytes json = {0};
  struct log_call call;
  example->keep[operation] = true;
  log_call_read(&index->history->operations[operation], &call);
  if (call.function == LOG_ASSIGN)
    bytes_append_format(&json, "[%.*s]", (int)key.size, key.data);
  if (call.function != LOG_POLL)
    return json;
  struct log_reader reader = log_reader_make(&call);
  bytes_append_format(&json, "%s", call.is_step ? "[[\"poll\",{" : "[");
  size_t count = 0;
  while (log_next_key(&reader))
    for (const bool is_own = log_number(index, reader.key) == finding->log; log_next_entry(&reader);) {
      if (!is_own || !(is_named(&finding->blamed, reader.offset) ||
                       is_named(&finding->other, reader.offset) || is_named(&finding->anchor, reader.offset)))
        continue;
      if (count == 0 && call.is_step)
        bytes_append_format(&json, "%.*s:[", (int)reader.key.size, reader.key.data);
      bytes_append_format(&json, "%s[%" PRId64 ",%.*s]", count++ > 0 ? "," : "", reader.offset,
                          (int)reader.value.size, reader.value.data);
      const uint32_t append = log_find_append(index, &index->logs[finding->log], reader.value);
      if (append != NONE)
        example->keep[append] = true;
    }
  bytes_append_format(&json, "%s%s", count > 0 || !call.is_step ? "]" : "", call.is_step ? "}]]" : "");
  return json;
}

/* A consumer's poll that only shows an entry gets a process of its own if the blamed one has the same.
 * Otherwise the latter would seem to continue it. */
static void separate_witness(const struct example *example, struct history *subset) {
  const struct log_finding *finding = example->finding;
  const uint32_t witness = finding->other.operation;
  if (witness == NONE || witness == finding->blamed.operation || witness == finding->anchor.operation)
    return;
  struct operation *poll = &subset->operations[position_of(example, witness)];
  struct log_call call;
  log_call_read(poll, &call);
  if (call.function != LOG_POLL || call.has_offset ||
      poll->process != example->index->history->operations[finding->blamed.operation].process)
    return;
  uint64_t taken = 0;
  for (const struct operation *at = subset->operations; at < subset->operations + subset->count; at++)
    taken |= (uint64_t)at->process < 63 ? UINT64_C(1) << at->process : 0;
  poll->process = __builtin_ctzll(~taken);
}

static struct operation_label label_of(const struct example *example, uint32_t operation) {
  return operation == NONE ? (struct operation_label){""}
                           : operation_label(false, position_of(example, operation));
}

static char *explanation_of(const struct example *example, enum log_flaw flaw, bool is_cut) {
  const struct log_finding *finding = example->finding;
  const struct log_observation *blamed = &finding->blamed, *other = &finding->other;
  const struct operation_label one = label_of(example, blamed->operation),
                               two = label_of(example, other->operation);
  const struct excerpt value = excerpt_of(blamed->value), other_value = excerpt_of(other->value);
  struct bytes text = {0};
  if (blamed->value.data)
    bytes_append_format(&text, "%s has %s at offset %" PRId64 ", ", one.text, value.text, blamed->offset);
  else
    bytes_append_format(&text, "the final poll %s found no further entry, ", one.text);
  if (flaw == LOG_UNWRITTEN)
    bytes_append_format(&text, "but no operation appended that to this log");
  else if (flaw == LOG_FAILED || flaw == LOG_FUTURE)
    bytes_append_format(&text, "but its append %s had %s", two.text,
                        flaw == LOG_FAILED ? "failed" : "not begun");
  else if (flaw == LOG_LATE)
    bytes_append_format(&text, "but its append began after %s had put %s at the later offset %" PRId64,
                        two.text, other_value.text, other->offset);
  else if (flaw == LOG_BACK && other->operation == NONE)
    bytes_append_format(&text, "but it asked for later offsets");
  else if (flaw == LOG_BACK)
    bytes_append_format(&text, "after %s had already returned offset %" PRId64, two.text, other->offset);
  else
    bytes_append_format(&text, "but %s%s has %s at offset %" PRId64,
                        flaw == LOG_HOLE || flaw == LOG_SKIP ? "passes over an entry: " : "", two.text,
                        other_value.text, other->offset);
  if (flaw == LOG_HOLE || flaw == LOG_SHORT)
    bytes_append_format(&text, "\nNo %spoll returned that entry.",
                        example->index->has_final_read ? "final " : "");
  else if (flaw == LOG_DIVERGED)
    bytes_append_format(&text, "\nAnother final poll returned that entry, so a replica has not caught up.");
  if (is_cut)
    bytes_append_format(&text, "\nThe polls are shown without their other entries.");
  return (char *)text.data;
}

void log_explain(struct log_index *index, enum log_flaw flaw, struct check_result *result) {
  const struct history *history = index->history;
  struct example example = {index, &index->findings[flaw], xcalloc(history->count, sizeof(bool))};
  const uint32_t operations[] = {example.finding->blamed.operation, example.finding->other.operation,
                                 example.finding->anchor.operation};
  struct bytes parts[ARRAY_SIZE(operations)] = {0};
  assert(index->flaw_counts[flaw] > 0 && operations[0] != NONE);
  for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
    if (operations[i] != NONE)
      parts[i] = keep_part(&example, operations[i]);
  struct history *subset = history_subset(history, example.keep, NULL);
  bool is_cut = false;
  for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
    if (parts[i].size == 0)
      continue;
    const size_t position = position_of(&example, operations[i]);
    const struct text part = history_text(subset, (const char *)parts[i].data, parts[i].size);
    if (log_function_of(&subset->operations[position]) == LOG_ASSIGN)
      history_change_arguments(subset, position)->value = part;
    else
      is_cut |= !canonical_equal(part, operation_output(&subset->operations[position]));
    history_change_answer(subset, position)->value = part;
    bytes_free(&parts[i]);
  }
  if (flaw != LOG_BACK)
    separate_witness(&example, subset);
  subset->model = text_of(model_table[index->redelivers ? MODEL_AT_LEAST_ONCE_LOG : MODEL_LOG].name);
  history_rewrite_header(subset, (struct text){0});
  result->counterexample = subset;
  result->roles = xmalloc(subset->count * sizeof *result->roles);
  for (size_t i = 0; i < subset->count; i++)
    result->roles[i] = log_function_of(&subset->operations[i]) == LOG_APPEND ? REASON_CHANGED : REASON_SHOWED;
  result->roles[position_of(&example, operations[0])] = REASON_CONTRADICTED;
  result->anomaly = anomaly_name(names[flaw].anomaly);
  result->phenomenon = names[flaw].phenomenon;
  result->explanation = explanation_of(&example, flaw, is_cut);
  free(example.keep);
}
