#include "checker/transactions/warnings.h"

#include <inttypes.h>
#include <sys/param.h>

#include "checker/common/example.h"

static bool is_shown(const struct lists *lists, const struct list_step *append) {
  const uint32_t longest = lists->keys[append->key].longest;
  return longest != NONE && append->position < lists->steps[longest].position;
}

/* The last reads of a key may lag. A miss is a gap if it lasts, or if it is common. */
static enum warning_code code_of_misses(const struct lists *lists, uint32_t misses, uint32_t most_reads) {
  uint32_t writes = 0;
  for (const struct list_step *step = lists->steps; step < lists->steps + lists->step_count; step++)
    writes += step->is_append && lists_has_committed(lists, step->transaction);
  return warning_gap_if(most_reads >= MANY_TRIES || (misses >= MANY_TRIES && is_much_of(misses, writes)),
                        WARNING_MISSED_WRITES);
}

/* A level that ignores real time can order an append after all reads, and so cannot refute its loss. */
static void warn_of_unseen_appends(const struct lists *lists, struct warnings *warnings) {
  const struct operation *operations = lists->history->operations;
  /* For each key: the last invocation of a read, or of an append that was read */
  uint32_t *observed_at = xcalloc(lists->key_count + 1, sizeof *observed_at);
  const struct list_step **last_reads = xcalloc(lists->key_count + 1, sizeof(const struct list_step *));
  /* For each key: its missed append that committed first, and when */
  struct miss {
    const struct list_step *append;
    uint32_t committed_at, reads;
  } *misses = xcalloc(lists->key_count + 1, sizeof *misses);
  uint32_t count = 0, first = NONE, most_reads = 0;
  for (const struct list_step *step = lists->steps; step < lists->steps + lists->step_count; step++)
    if (step->is_append ? is_shown(lists, step) : operations[step->transaction].outcome == OUTCOME_OK) {
      observed_at[step->key] = operations[step->transaction].invoke_event;
      last_reads[step->key] = step->is_append ? NULL : step;
    }
  for (uint32_t i = 0; i < lists->step_count; i++) {
    const struct list_step *step = &lists->steps[i], *last = last_reads[step->key];
    if (!step->is_append || !lists_has_committed(lists, step->transaction) ||
        (is_shown(lists, step) && (!last || step->position < last->position)))
      continue;
    const struct operation *writer = &operations[step->transaction];
    const uint32_t committed_at =
        writer->outcome == OUTCOME_OK
            ? writer->complete_event
            : operations[lists->steps[lists->seen_by[step->transaction]].transaction].invoke_event;
    if (committed_at > observed_at[step->key])
      continue;
    if (count++ == 0)
      first = i;
    if (!misses[step->key].append || committed_at < misses[step->key].committed_at)
      misses[step->key] = (struct miss){step, committed_at};
  }
  for (const struct list_step *step = lists->steps; count > 0 && step < lists->steps + lists->step_count;
       step++) {
    const struct operation *reader = &operations[step->transaction];
    struct miss *miss = &misses[step->key];
    if (step->is_append || !miss->append || reader->outcome != OUTCOME_OK ||
        reader->invoke_event < miss->committed_at)
      continue;
    const bool has_append = is_shown(lists, miss->append) && miss->append->position < step->position;
    miss->reads = has_append ? 0 : miss->reads + 1;
    most_reads = MAX(most_reads, miss->reads);
  }
  free(misses);
  free(observed_at);
  free(last_reads);
  if (count == 0)
    return;
  const struct step_words words = lists_step_words(lists, first);
  warnings_add(warnings, code_of_misses(lists, count, most_reads),
               "index %" PRIu64
               ": the append of %s to key %s committed, but the last read lacks it, so it may be lost "
               "(%" PRIu32 " in all); this level allows that",
               operations[lists->steps[first].transaction].invoke_index, words.element.text, words.key.text,
               count);
}

/* Returns an acknowledged write that the last read of a register should have seen in place of an older value,
 * or NONE. */
static uint32_t find_missed_write(const struct lists *lists, uint32_t key) {
  const struct operation *operations = lists->history->operations;
  const uint32_t *begin = lists->steps_of_key.items + lists->steps_of_key.first[key],
                 *end = begin + groups_count(&lists->steps_of_key, key);
  while (end > begin && (lists->steps[end[-1]].is_append ||
                         (lists_source(lists, end[-1]) != NONE && !lists_has_foreign_source(lists, end[-1]))))
    end--;
  if (end == begin)
    return NONE;
  const uint32_t source = lists_source(lists, end[-1]);
  const struct operation *reader = &operations[lists->steps[end[-1]].transaction],
                         *older = source == NONE ? NULL : &operations[lists->steps[source].transaction];
  for (const uint32_t *step = begin; step < end; step++) {
    const struct operation *writer = &operations[lists->steps[*step].transaction];
    if (lists->steps[*step].is_append && writer->outcome == OUTCOME_OK &&
        writer->complete_event < reader->invoke_event &&
        (!older || (older->outcome == OUTCOME_OK && older->complete_event < writer->invoke_event)))
      return *step;
  }
  return NONE;
}

/* Returns the number of reads that began after the write, and show nothing or a value that it had replaced.
 */
static uint32_t count_older_reads(const struct lists *lists, uint32_t write) {
  const struct operation *operations = lists->history->operations,
                         *writer = &operations[lists->steps[write].transaction];
  const uint32_t key = lists->steps[write].key,
                 *steps = lists->steps_of_key.items + lists->steps_of_key.first[key];
  uint32_t count = 0;
  for (uint32_t i = 0; i < groups_count(&lists->steps_of_key, key); i++) {
    const struct list_step *read = &lists->steps[steps[i]];
    if (read->is_append || operations[read->transaction].invoke_event < writer->complete_event)
      continue;
    const uint32_t source = lists_source(lists, steps[i]);
    count +=
        source == NONE || operations[lists->steps[source].transaction].complete_event < writer->invoke_event;
  }
  return count;
}

static void warn_of_missed_writes(const struct lists *lists, struct warnings *warnings) {
  uint32_t count = 0, first = NONE, most_reads = 0;
  for (uint32_t key = 0; key < lists->key_count; key++) {
    const uint32_t write = find_missed_write(lists, key);
    if (write == NONE)
      continue;
    count++;
    const uint32_t reads = count_older_reads(lists, write);
    most_reads = MAX(most_reads, reads);
    first = write < first ? write : first;
  }
  if (count == 0)
    return;
  const struct step_words words = lists_step_words(lists, first);
  warnings_add(
      warnings, code_of_misses(lists, count, most_reads),
      "index %" PRIu64
      ": the write of %s to key %s committed, but the last read shows an older value, so it may be lost (%" PRIu32
      " in all); this level allows that",
      lists->history->operations[lists->steps[first].transaction].invoke_index, words.element.text,
      words.key.text, count);
}

/* Each key leaves its last few writes unread, which is not worth a warning. */
static void warn_of_unread_writes(const struct lists *lists, struct warnings *warnings) {
  const struct operation *operations = lists->history->operations;
  const struct list_step *const end = lists->steps + lists->step_count;
  uint32_t *read_until = xcalloc(lists->key_count + 1, sizeof *read_until), writes = 0, unread = 0;
  for (const struct list_step *step = lists->steps; step < end; step++)
    if (!step->is_append && operations[step->transaction].outcome == OUTCOME_OK)
      read_until[step->key] = MAX(read_until[step->key], operations[step->transaction].complete_event);
  for (const struct list_step *step = lists->steps; step < end; step++)
    if (step->is_append && operations[step->transaction].outcome == OUTCOME_OK) {
      writes++;
      unread += operations[step->transaction].invoke_event >= read_until[step->key];
    }
  free(read_until);
  if (unread >= MANY_TRIES && 2 * (uint64_t)unread > writes)
    warnings_add(warnings, WARNING_UNREAD_WRITES,
                 "no successful read follows %" PRIu32 " of the %" PRIu32
                 " committed writes, so their loss would not show; read each key after its writes",
                 unread, writes);
}

/* Returns true if a write to a register, or a list's first element was read by another transaction than its
 * own. */
static bool reads_another_transaction(const struct lists *lists) {
  uint32_t *first_writers = xcalloc(lists->key_count + 1, sizeof *first_writers);
  const struct list_step *const end = lists->steps + lists->step_count;
  bool is_found = false;
  for (const struct list_step *step = lists->steps; step < end; step++)
    if (step->is_append && step->position == 0)
      first_writers[step->key] = step->transaction;
  for (const struct list_step *step = lists->steps; step < end && !is_found; step++)
    is_found = lists->are_registers ? lists_has_foreign_source(lists, (uint32_t)(step - lists->steps))
                                    : !step->is_append && step->value != 0 && step->position > 0 &&
                                          step->transaction != first_writers[step->key];
  free(first_writers);
  return is_found;
}

void transactions_add_warnings(const struct lists *lists, struct check_result *result) {
  const struct history *history = lists->history;
  if (history->lacks_invocations && history->conventions.consistency.level == CONSISTENCY_UNSPECIFIED)
    warnings_add(&result->warnings, WARNING_NO_REAL_TIME,
                 "the history has no invocations, so real time cannot be checked; the level is %s",
                 consistency_name(result->consistency).text);
  if (history->lacks_invocations && history->sessionless_line != 0 &&
      history->conventions.consistency.level == CONSISTENCY_UNSPECIFIED)
    warnings_add(&result->warnings, WARNING_NO_SESSIONS,
                 "the history has no processes, so sessions cannot be checked; if another member names them, "
                 "pass --member NAME=process");
  bool has_append = false;
  for (uint32_t i = 0; i < lists->step_count && !has_append; i++)
    has_append = lists->steps[i].is_append && lists_has_committed(lists, lists->steps[i].transaction);
  if (result->verdict != VERDICT_VALID || history->count == 0)
    return;
  if (!history->lacks_invocations)
    (lists->are_registers ? warn_of_missed_writes : warn_of_unseen_appends)(lists, &result->warnings);
  const char *write = lists->are_registers ? "write" : "append";
  const enum warning_code code = warning_gap_if(!history_is_example(history), WARNING_NOTHING_OBSERVED);
  if (!has_append)
    warnings_add(&result->warnings, code, "no %s committed, so the verdict says little", write);
  else if (!reads_another_transaction(lists))
    warnings_add(
        &result->warnings, code,
        "no read shows any %s of another transaction, so the verdict says little; read each key after its %ss",
        write, write);
  else if (!history->lacks_invocations)
    warn_of_unread_writes(lists, &result->warnings);
}
