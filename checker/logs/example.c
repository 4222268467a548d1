/* example.c: turns a finding into a counterexample. Its polls keep only the entries at the offsets that the
 * finding names, and each of those brings its append. */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/anomaly/anomaly.h"
#include "checker/logs/index.h"
#include "histories/canonical.h"

/* The second name is Jepsen's, where it differs. Jepsen has no trims. */
static const struct {
  enum anomaly anomaly;
  const char *phenomenon;
} names[LOG_FLAWS] = {
    [LOG_HOLE] = {ANOMALY_LOST_WRITE},
    [LOG_CONFLICT] = {ANOMALY_OFFSET_CONFLICT, "inconsistent-offsets"},
    [LOG_SHORT] = {ANOMALY_LOST_WRITE, "unseen"},
    [LOG_DROPPED] = {ANOMALY_LOST_WRITE, "trimmed"},
    [LOG_UNWRITTEN] = {ANOMALY_UNWRITTEN_VALUE},
    [LOG_FAILED] = {ANOMALY_DIRTY_READ, "G1a"},
    [LOG_FUTURE] = {ANOMALY_FUTURE_READ},
    [LOG_LATE] = {ANOMALY_REORDERED_WRITES, "nonmonotonic-send"},
    [LOG_SWAPPED] = {ANOMALY_REORDERED_WRITES, "int-nonmonotonic-send"},
    [LOG_DIVERGED] = {ANOMALY_DIVERGENCE},
    [LOG_DUPLICATE] = {ANOMALY_DUPLICATE_WRITE},
    [LOG_BACK] = {ANOMALY_REPEATED_POLL, "nonmonotonic-poll"},
    [LOG_SKIP] = {ANOMALY_SKIPPED_ENTRY, "poll-skip"},
};

struct example {
  struct log_index *index;
  enum log_flaw flaw;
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

/* Keeps the append of a value that a poll shows. */
static void keep_source(struct example *example, int64_t offset, struct text value) {
  struct log_index *index = example->index;
  const struct log *log = &index->logs[example->finding->log];
  const struct log_entry *entry = &log->entries[log_rank(log, offset)];
  assert(entry->offset == offset);
  const uint32_t append =
      canonical_equal(entry->value, value) ? entry->append : log_find_append(index, log, value);
  if (append != NONE)
    example->keep[log_appender(index, append)] = true;
}

/* Appends what remains of the reader's current list. Returns false, and appends nothing, if no
 * entry remains. */
static bool keep_list(struct example *example, uint32_t poll, struct log_reader *reader, struct bytes *json) {
  const struct log_finding *finding = example->finding;
  const bool is_own = log_number(example->index, reader->key) == finding->log;
  /* Any other answer "trimmed" could move a consumer that the example shows without its earlier polls. */
  const struct log_observation *needed = example->flaw == LOG_DROPPED ? &finding->blamed
                                         : example->flaw == LOG_BACK  ? &finding->other
                                                                      : &finding->anchor;
  if (is_own && reader->is_trimmed && poll == needed->operation) {
    bytes_append_format(json, "{\"trimmed\":%" PRId64 "}", reader->first);
    return true;
  }
  size_t count = 0;
  while (log_next_entry(reader)) {
    if (!is_own || !(is_named(&finding->blamed, reader->offset) ||
                     is_named(&finding->other, reader->offset) || is_named(&finding->anchor, reader->offset)))
      continue;
    bytes_append_format(json, "%s[%" PRId64 ",%.*s]", count++ > 0 ? "," : "[", reader->offset,
                        (int)reader->value.size, reader->value.data);
    keep_source(example, reader->offset, reader->value);
  }
  if (count > 0)
    bytes_append_u8(json, ']');
  return count > 0;
}

/* Keeps the operation, and returns what remains of a poll's result or an assignment's keys; otherwise
 * nothing. */
static struct bytes keep_part(struct example *example, uint32_t operation) {
  const struct text key = example->index->logs[example->finding->log].key;
  struct bytes json = {0}, list = {0};
  struct log_call call;
  example->keep[operation] = true;
  log_call_read(&example->index->history->operations[operation], &call);
  if (call.function == LOG_ASSIGN)
    bytes_append_format(&json, "[%.*s]", (int)key.size, key.data);
  if (call.function != LOG_POLL)
    return json;
  struct log_reader reader = log_reader_make(&call);
  while (log_next_key(&reader))
    if (keep_list(example, operation, &reader, call.is_step ? &list : &json) && call.is_step) {
      bytes_append_format(&json, "%s[\"poll\",{%.*s:%.*s}]", json.size > 0 ? "," : "[", (int)reader.key.size,
                          reader.key.data, (int)list.size, (const char *)list.data);
      bytes_clear(&list);
    }
  if (call.is_step)
    bytes_append_format(&json, "%s", json.size > 0 ? "]" : "[[\"poll\",{}]]");
  else if (json.size == 0)
    bytes_append_format(&json, "[]");
  bytes_free(&list);
  return json;
}

/* Puts what keep_part() has returned in its place. Returns true if a poll loses entries. */
static bool replace_part(struct history *subset, size_t position, const struct bytes *json) {
  struct operation *operation = &subset->operations[position];
  const struct text part = history_text(subset, (const char *)json->data, json->size);
  const bool is_ok = operation->outcome == OUTCOME_OK, is_poll = log_function_of(operation) == LOG_POLL,
             is_cut = is_poll && !canonical_equal(part, is_ok ? operation_output(operation)
                                                              : operation_partial(operation));
  if (!is_poll)
    history_change_arguments(subset, position)->value = part;
  if (is_ok)
    history_change_answer(subset, position)->value = part;
  else
    history_set_hints(subset, operation, (struct hints){.partial = part});
  return is_cut;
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

static bool may_trim(const struct log_index *index) {
  return index->requested.count > 0 || retention_name(index->history->conventions.retention).text[0] != '\0';
}

static void explain_trim(const struct example *example, struct bytes *text) {
  const struct log_index *index = example->index;
  const struct log_finding *finding = example->finding;
  const struct retention retention = index->history->conventions.retention;
  const struct log *log = &index->logs[finding->log];
  const uint32_t append = log_appender(index, log->entries[log_rank(log, finding->other.offset)].append);
  if (log_completion(index, finding->blamed.operation) < log_invocation(index, append))
    bytes_append_format(text, "\nThat entry was appended only afterwards.");
  else if (retention.kept > 0)
    bytes_append_format(text, "\nFewer than %" PRIu32 " entries had followed it, so the retention keeps it.",
                        retention.kept);
  else if (finding->anchor.operation != NONE)
    bytes_append_format(text, "\nThe furthest trim, %s, keeps the entries from offset %" PRId64 ".",
                        label_of(example, finding->anchor.operation).text, finding->anchor.offset);
  else
    bytes_append_format(text, "\nNo trim had been requested.");
  if (!retention.is_any && retention.kept == 0)
    bytes_append_format(text, "\nIf the log may drop entries by itself, declare its retention.");
  if (!retention.is_any && !retention.is_shared && (retention.kept > 0 || index->requested.count > 0))
    bytes_append_format(text, "\nIf the keys are stored in one log, add the word shared to the retention.");
}

static char *explanation_of(const struct example *example, bool is_cut) {
  const enum log_flaw flaw = example->flaw;
  const struct log_finding *finding = example->finding;
  const struct log_observation *blamed = &finding->blamed, *other = &finding->other;
  const struct operation_label one = label_of(example, blamed->operation),
                               two = label_of(example, other->operation);
  const struct excerpt value = excerpt_of(blamed->value), other_value = excerpt_of(other->value);
  struct bytes text = {0};
  if (blamed->value.data)
    bytes_append_format(&text, "%s has %s at offset %" PRId64 ", ", one.text, value.text, blamed->offset);
  else if (flaw == LOG_DROPPED)
    bytes_append_format(&text, "%s says that the offsets before %" PRId64 " were trimmed, ", one.text,
                        blamed->offset);
  else
    bytes_append_format(&text, "the final poll %s found no further entry, ", one.text);
  if (flaw == LOG_UNWRITTEN && spells_null(blamed->value))
    bytes_append_format(&text,
                        "but each delete of this key has failed, changed nothing or has another offset");
  else if (flaw == LOG_UNWRITTEN)
    bytes_append_format(&text, "but no operation appended that to this log");
  else if (flaw == LOG_FAILED || flaw == LOG_FUTURE)
    bytes_append_format(&text, "but its append %s had %s", two.text,
                        flaw == LOG_FAILED ? "failed" : "not begun");
  else if (flaw == LOG_LATE)
    bytes_append_format(&text, "but its append began after %s had put %s at the later offset %" PRId64,
                        two.text, other_value.text, other->offset);
  else if (flaw == LOG_SWAPPED)
    bytes_append_format(&text, "but its operation sent %s first, which %s has at the later offset %" PRId64,
                        other_value.text, two.text, other->offset);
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
  else if (flaw == LOG_DROPPED)
    explain_trim(example, &text);
  else if (flaw == LOG_DIVERGED && example->index->is_stream)
    bytes_append_format(&text,
                        "\nAnother poll returned that entry, so this subscription or its node has stopped.");
  else if (flaw == LOG_DIVERGED)
    bytes_append_format(&text, "\nAnother final poll returned that entry, so a replica has not caught up.");
  if (flaw == LOG_HOLE && may_trim(example->index))
    bytes_append_format(&text,
                        "\nIf it was trimmed, the poll must say so and name the first offset that remains.");
  if (is_cut)
    bytes_append_format(&text, "\nThe polls are shown without their other entries.");
  return (char *)text.data;
}

static bool changes_log(const struct operation *operation) {
  const enum log_function function = log_function_of(operation);
  return function == LOG_APPEND || function == LOG_DELETE || function == LOG_TRIM;
}

void log_explain(struct log_index *index, enum log_flaw flaw, struct check_result *result) {
  const struct history *history = index->history;
  struct example example = {index, flaw, &index->findings[flaw], xcalloc(history->count, sizeof(bool))};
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
    if (parts[i].size > 0)
      is_cut |= replace_part(subset, position_of(&example, operations[i]), &parts[i]);
    bytes_free(&parts[i]);
  }
  if (flaw != LOG_BACK)
    separate_witness(&example, subset);
  subset->model = text_of(model_traits(history->model.data ? history->model : text_of("log"))->name);
  history_rewrite_header(subset, (struct text){0});
  result->counterexample = subset;
  result->roles = xmalloc(subset->count * sizeof *result->roles);
  for (size_t i = 0; i < subset->count; i++)
    result->roles[i] = changes_log(&subset->operations[i]) ? REASON_CHANGED : REASON_SHOWED;
  result->roles[position_of(&example, operations[0])] = REASON_CONTRADICTED;
  result->anomaly = anomaly_name(names[flaw].anomaly);
  result->phenomenon = names[flaw].phenomenon;
  result->explanation = explanation_of(&example, is_cut);
  free(example.keep);
}
