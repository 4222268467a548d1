/* appends.c: collects the appends and deletes of a history, and finds the one behind an entry. */
#include "checker/logs/index.h"
#include "histories/canonical.h"

/* Returns the hash under which the value's append is stored, or would be. */
static uint64_t place_of(struct log_index *index, const struct log *log, struct text value) {
  const struct text canonical = log_canonical(index, value);
  for (uint64_t hash = checksum(canonical.data, canonical.size);; hash++) {
    const uint32_t append = key_table_find(&log->appends, hash);
    if (append == NONE || canonical_equal(index->appends[append].value, value))
      return hash;
  }
}

uint32_t log_find_append(struct log_index *index, const struct log *log, struct text value) {
  return key_table_find(&log->appends, place_of(index, log, value));
}

static const char *name_by_value(struct log_index *index, struct log *log, uint32_t append) {
  uint32_t *known = key_table_place(&log->appends, place_of(index, log, index->appends[append].value));
  if (*known == NONE || log_append_operation(index, *known)->outcome == OUTCOME_FAIL)
    *known = append;
  else if (log_append_operation(index, append)->outcome != OUTCOME_FAIL)
    return "this entry was appended to its log before, so a duplicate would not show; give each append a "
           "new value";
  return NULL;
}

static const char *take_append(struct log_index *index, uint32_t position, const struct log_call *call) {
  const enum outcome outcome = index->history->operations[position].outcome;
  const uint32_t number = log_number(index, call->key), append = index->append_count;
  const bool is_delete = call->function == LOG_DELETE, is_ok = outcome == OUTCOME_OK;
  struct log *log = &index->logs[number];
  ARRAY_MAKE_ROOM(index->appends, index->append_count, index->append_capacity);
  index->appends[index->append_count++] = (struct log_append){
      .value = call->value,
      .offset = call->offset,
      .operation = position,
      .log = number,
      .previous = log_appender(index, log->last_append) == position ? log->last_append : NONE,
      .has_offset = call->has_offset,
      .is_delete = is_delete};
  log->last_append = append;
  index->acknowledged += is_ok;
  index->deletes += is_ok && is_delete;
  index->appends_without_offset += is_ok && !call->has_offset;
  if (is_ok && call->has_offset)
    log_add_entry(log, (struct log_entry){call->offset, call->value, append, NONE, .is_acknowledged = true});
  if (is_delete && outcome != OUTCOME_FAIL && (!is_ok || !call->has_offset || index->redelivers)) {
    ARRAY_MAKE_ROOM(log->deletes, log->delete_count, log->delete_capacity);
    log->deletes[log->delete_count++] = append;
  }
  return is_delete ? NULL : name_by_value(index, log, append);
}

const char *log_take_appends(struct log_index *index, uint32_t position, struct log_call *call) {
  index->idle_deletes += call->is_idle;
  const char *problem = call->is_idle ? NULL : take_append(index, position, call);
  while (!problem && call->has_more)
    problem = log_call_next(call) ?: take_append(index, position, call);
  return problem;
}

void log_settle_appends(struct log_index *index, uint32_t number) {
  struct log *log = &index->logs[number];
  log_sort_entries(log);
  for (const struct log_entry *entry = log->entries; entry < log->entries + log->count; entry++)
    if (log->acknowledged > 0 && log->entries[log->acknowledged - 1].offset == entry->offset)
      log_report_conflict(index, number, &log->entries[log->acknowledged - 1], log_witness(index, entry));
    else
      log->entries[log->acknowledged++] = *entry;
  log->count = log->acknowledged;
}

/* Every rule only demands that an entry's delete began early enough, and earlier for a lower offset. So if
 * any matching is legal, that of the offsets and the invocations in their order is. With copies, the first
 * delete explains all. */
void log_match_deletes(struct log_index *index, struct log *log) {
  uint32_t used = 0;
  for (struct log_entry *entry = log->entries; entry < log->entries + log->count && used < log->delete_count;
       entry++)
    if (entry->append == NONE && spells_null(entry->value))
      entry->append = log->deletes[index->redelivers ? 0 : used++];
}
