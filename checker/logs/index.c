#include "checker/logs/index.h"

#include <inttypes.h>
#include <stdlib.h>

#include "histories/canonical.h"

struct text log_canonical(struct log_index *index, struct text json) {
  if (canonical_is(json))
    return json;
  bytes_clear(&index->scratch);
  canonical_append(json, &index->scratch);
  return text_of_bytes(&index->scratch);
}

/* JSON turns the key 7 into "7" where it names a member, so both are one log. */
uint32_t log_number(struct log_index *index, struct text key) {
  struct text name = log_canonical(index, key);
  if (name.data != key.data)
    name = history_text(index->texts, name.data, name.size);
  name = without_quotes(name);
  name.number = key.number;
  const uint32_t known = index->keys.count, number = text_table_add(&index->keys, name);
  if (number == known) {
    ARRAY_MAKE_ROOM(index->logs, known, index->log_capacity);
    index->logs[number] = (struct log){.key = key, .first = INT64_MIN, .last_append = NONE};
  }
  return number;
}

uint32_t log_rank(const struct log *log, int64_t offset) {
  return COUNT_WHILE(i, log->count, log->entries[i].offset < offset);
}

struct log_observation log_witness(const struct log_index *index, const struct log_entry *entry) {
  assert(entry->is_acknowledged || entry->poll != NONE);
  const uint32_t append = log_appender(index, entry->append);
  const bool is_append =
      entry->is_acknowledged &&
      (entry->poll == NONE || log_completion(index, append) < log_completion(index, entry->poll));
  return (struct log_observation){is_append ? append : entry->poll, entry->offset, entry->value};
}

void log_report(struct log_index *index, enum log_flaw flaw, struct log_finding finding) {
  if (index->flaw_counts[flaw]++ == 0)
    index->findings[flaw] = finding;
}

void log_report_conflict(struct log_index *index, uint32_t log, struct log_entry *entry,
                         struct log_observation second) {
  if (!entry->is_contested)
    log_report(index, LOG_CONFLICT, (struct log_finding){log, second, log_witness(index, entry), {NONE}});
  entry->is_contested = true;
}

void log_add_entry(struct log *log, struct log_entry entry) {
  ARRAY_MAKE_ROOM(log->entries, log->count, log->capacity);
  log->entries[log->count++] = entry;
}

static bool precedes(const struct log_entry *a, const struct log_entry *b) {
  return a->offset < b->offset || (a->offset == b->offset && a->append < b->append);
}

static int compare_entries(const void *a, const void *b) {
  return precedes(b, a) - precedes(a, b);
}

/* Only concurrent appends are usually out of order, so insertion is fastest. It gives up after linear work.
 */
void log_sort_entries(struct log *log) {
  uint64_t moves = 0;
  for (uint32_t i = 1; i < log->count; i++) {
    const struct log_entry entry = log->entries[i];
    uint32_t at = i;
    for (; at > 0 && precedes(&entry, &log->entries[at - 1]); at--, moves++)
      log->entries[at] = log->entries[at - 1];
    log->entries[at] = entry;
    if (moves > 16 * (uint64_t)log->count) {
      qsort(log->entries, log->count, sizeof entry, compare_entries);
      return;
    }
  }
}

/* ---- The history ---- */

static const char *take_all_appends(struct log_index *index, uint32_t *failed) {
  const struct history *history = index->history;
  for (*failed = 0; *failed < history->count; ++*failed) {
    const enum log_function function = log_function_of(&history->operations[*failed]);
    if (function != LOG_APPEND && function != LOG_DELETE && function != LOG_UNKNOWN)
      continue;
    struct log_call call;
    const char *problem =
        log_call_read(&history->operations[*failed], &call) ?: log_take_appends(index, *failed, &call);
    index->has_steps |= call.is_step;
    if (problem)
      return problem;
  }
  for (uint32_t i = 0; i < index->keys.count; i++)
    log_settle_appends(index, i);
  return NULL;
}

int log_index_fill(struct log_index *index, struct error *error) {
  uint32_t failed;
  index->first_doubt = NONE;
  index->texts = history_new();
  const char *problem = take_all_appends(index, &failed) ?: log_take_polls(index, &failed);
  if (problem)
    return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s",
                     index->history->operations[failed].invoke_index, problem);
  index->has_final_read &= index->final_polls > 0 || index->unrecorded_polls == 0;
  for (struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    key_table_free(&log->offsets);
    if (log->count > log->acknowledged)
      log_sort_entries(log);
    log_match_deletes(index, log);
  }
  return 0;
}

void log_index_free(struct log_index *index) {
  for (struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    free(log->entries);
    free(log->deletes);
    key_table_free(&log->offsets);
    key_table_free(&log->appends);
    key_table_free(&log->ends);
  }
  free(index->logs);
  free(index->spans);
  free(index->appends);
  free(index->requested.all);
  free(index->reported.all);
  text_table_free(&index->keys);
  history_free(index->texts);
  bytes_free(&index->scratch);
}
