#include "checker/objects/invariants/finals.h"

#include <stdlib.h>

/* Jepsen binds each process to one node, so a process represents its node if that is not recorded. */
static uint64_t reader_of(const struct history *history, const struct operation *operation) {
  if (operation->node != NO_NODE)
    return UINT64_C(1) << 62 | (uint32_t)operation->node;
  return history->sessionless_line != 0 ? 0 : (uint64_t)operation->process;
}

struct final_reads final_reads_make(const struct history *history) {
  struct final_reads finals = {.are_marked = history->conventions.is_of_run,
                               .has_durations = history_is_timed(history) && !history->clock.defect};
  struct key_table answered = {0}; /* By reader and object. Only the last try counts. */
  for (size_t i = history->count; i-- > 0;) {
    const struct operation *at = &history->operations[i];
    if (!at->is_final || !function_answers(at->arguments->function))
      continue;
    finals.are_marked = true;
    const struct text key = at->arguments->key.data ? at->arguments->key : operation_input(at);
    uint32_t *later = key_table_place(&answered, checksum_fold(reader_of(history, at), key.data, key.size));
    /* A run reports the reads that stay unanswered. */
    finals.failed += *later == NONE && at->outcome != OUTCOME_OK && !history->conventions.is_of_run;
    *later = 0;
  }
  key_table_free(&answered);
  struct key_table seen = {0};
  for (uint32_t i = finals.are_marked ? 0 : (uint32_t)history->count;
       i-- > 0 && function_answers(history->operations[i].arguments->function);) {
    const uint64_t reader = reader_of(history, &history->operations[i]);
    uint32_t *last = key_table_place(&seen, reader);
    if (*last == NONE && history->operations[i].outcome != OUTCOME_OK) {
      *key_table_place(&finals.failed_readers, reader) = i;
      finals.failed++;
    }
    *last = i;
  }
  /* A node whose reads failed from early on has no final read either. */
  for (uint32_t i = finals.are_marked ? 0 : (uint32_t)history->count; i-- > 0;) {
    const struct operation *at = &history->operations[i];
    if (at->node == NO_NODE || !function_answers(at->arguments->function))
      continue;
    uint32_t *last = key_table_place(&seen, reader_of(history, at));
    finals.failed += *last == NONE && at->outcome != OUTCOME_OK;
    *last = i;
  }
  key_table_free(&seen);
  return finals;
}

static void add_final(struct final_reads *finals, uint32_t call) {
  ARRAY_MAKE_ROOM(finals->calls, finals->count, finals->capacity);
  finals->calls[finals->count++] = call;
}

/* Returns the first call after all writes have begun and the acknowledged ones have completed. */
static uint32_t find_quiet_start(struct final_reads *finals, const struct history *history,
                                 const struct object_calls *part) {
  const struct call *last = NULL;
  uint32_t last_event = 0;
  for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++) {
    const uint32_t event = call->outcome == OUTCOME_OK ? call->complete : call->invoke;
    if (call->effect != EFFECT_NONE && event >= last_event) {
      last = call;
      last_event = event;
    }
  }
  const struct operation *write = &history->operations[(last ?: &part->calls[part->given])->operation];
  finals->quiet_since_ns = write->outcome == OUTCOME_OK ? write->complete_time_ns : write->invoke_time_ns;
  return last ? COUNT_WHILE(i, part->count, part->calls[i].invoke <= last_event) : part->given;
}

/* The load may end with a read. If the test then waits and reads elsewhere, that one was not final. With a
 * doubtful unit, any time that may be a pause is one: a missing final read is a gap, and not a false alarm.
 */
static bool precedes_pause(const struct final_reads *finals, const struct history *history, int64_t read_ns,
                           int64_t end_ns) {
  return finals->has_durations &&
         clock_longest_ns(&history->clock, (double)(end_ns - read_ns)) >= (double)FINAL_PAUSE_NS &&
         read_ns - finals->quiet_since_ns < (end_ns - finals->quiet_since_ns) / 10;
}

static bool was_tried_again(const struct final_reads *finals, const struct history *history,
                            const struct operation *read) {
  const uint32_t failed = key_table_find(&finals->failed_readers, reader_of(history, read));
  return failed != NONE && text_equal(history->operations[failed].arguments->key, read->arguments->key) &&
         text_equal(operation_input(&history->operations[failed]), operation_input(read));
}

static void infer(struct final_reads *finals, const struct history *history, const struct objects *objects,
                  const struct object_calls *part) {
  const uint32_t start = find_quiet_start(finals, history, part);
  const int64_t end_ns = history->operations[part->calls[part->count - 1].operation].invoke_time_ns;
  struct key_table last_reads = {0};
  for (uint32_t i = start; i < part->count; i++)
    if (objects_function(objects, &part->calls[i]) == FUNCTION_READ)
      *key_table_place(&last_reads, reader_of(history, &history->operations[part->calls[i].operation])) = i;
  for (uint32_t i = start; i < part->count; i++) {
    const struct operation *read = &history->operations[part->calls[i].operation];
    if (read->outcome == OUTCOME_OK && key_table_find(&last_reads, reader_of(history, read)) == i &&
        !was_tried_again(finals, history, read) &&
        !precedes_pause(finals, history, read->invoke_time_ns, end_ns))
      add_final(finals, i);
  }
  key_table_free(&last_reads);
}

void final_reads_find(struct final_reads *finals, const struct history *history,
                      const struct objects *objects, const struct object_calls *part) {
  assert(part->count > part->given);
  finals->count = 0;
  if (!finals->are_marked) {
    infer(finals, history, objects, part);
    return;
  }
  for (uint32_t i = part->given; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (call->effect == EFFECT_NONE && call->outcome == OUTCOME_OK &&
        history->operations[call->operation].is_final)
      add_final(finals, i);
  }
}

bool final_reads_omit_reader(const struct final_reads *finals, const struct history *history,
                             const struct object_calls *part) {
  struct key_table awaited = {0}; /* For each reader: 0 while it lacks a final read */
  uint32_t lacking = 0;
  /* Where the final reads name their nodes, a process does not stand for one. */
  const bool names_nodes =
      finals->count > 0 && history->operations[part->calls[finals->calls[0]].operation].node != NO_NODE;
  for (uint32_t i = part->given, next_final = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    const struct operation *operation = &history->operations[call->operation];
    const bool is_final = next_final < finals->count && finals->calls[next_final] == i,
               has_node = operation->node != NO_NODE;
    next_final += is_final;
    /* Jepsen replaces a process after an unknown outcome, and a test that marks its reads may open new ones.
     */
    const bool is_done = is_final || (!has_node && call->outcome == OUTCOME_INFO),
               needs_final = call->effect == EFFECT_NONE && call->outcome == OUTCOME_OK &&
                             (has_node || !(finals->are_marked || names_nodes));
    if (!is_done && !needs_final)
      continue;
    uint32_t *state = key_table_place(&awaited, reader_of(history, operation));
    lacking -= *state == 0;
    *state = is_done || *state == 1;
    lacking += *state == 0;
  }
  key_table_free(&awaited);
  return lacking > 0;
}

void final_reads_free(struct final_reads *finals) {
  key_table_free(&finals->failed_readers);
  free(finals->calls);
}
