/* polls.c: follows each consumer through its assignments and polls, and collects what they show. */
#include <stdlib.h>

#include "checker/logs/index.h"
#include "histories/canonical.h"

/* A process from one assignment to the next. */
struct consumer {
  uint32_t rewind;     /* The assignment with which it began a final read, or NONE */
  uint32_t empty_poll; /* Its last successful poll, if that returned nothing at all */
  bool is_subscribed;
};

/* A consumer's position in one log. */
struct cursor {
  int64_t next;
  uint32_t consumer, log;
  uint32_t anchor; /* NONE if the position is unknown */
  int64_t
      reach; /* The end of what failed polls have returned since. The consumer may be anywhere up to it. */
};

struct indexing {
  struct log_index *index;
  struct key_table consumer_of; /* By process */
  struct key_table cursor_of;   /* By consumer and log */
  struct consumer *consumers;
  struct cursor *cursors;
  uint32_t consumer_count, consumer_capacity, cursor_count, cursor_capacity;
};

/* ---- Consumers ---- */

static uint32_t begin_consumer(struct indexing *work, int64_t process, uint32_t rewind, bool is_subscribed) {
  ARRAY_MAKE_ROOM(work->consumers, work->consumer_count, work->consumer_capacity);
  work->consumers[work->consumer_count] = (struct consumer){rewind, NONE, is_subscribed};
  *key_table_place(&work->consumer_of, (uint64_t)process) = work->consumer_count;
  return work->consumer_count++;
}

static uint32_t consumer_of(struct indexing *work, int64_t process) {
  const uint32_t known = key_table_find(&work->consumer_of, (uint64_t)process);
  assert(known == NONE || work->consumers);
  return known != NONE ? known : begin_consumer(work, process, NONE, false);
}

/* The pointer is valid until the next call. */
static struct cursor *cursor_of(struct indexing *work, uint32_t consumer, uint32_t log) {
  uint32_t *place = key_table_place(&work->cursor_of, (uint64_t)consumer << 32 | log);
  if (*place == NONE) {
    ARRAY_MAKE_ROOM(work->cursors, work->cursor_count, work->cursor_capacity);
    *place = work->cursor_count++;
    work->cursors[*place] = (struct cursor){0, consumer, log, NONE, INT64_MIN};
  }
  return &work->cursors[*place];
}

/* A consumer keeps its position in the logs that it keeps. In the others it resumes at a committed offset,
 * which the history does not show. The reader marks an assignment that seeks to the beginning as final. */
static void take_assignment(struct indexing *work, uint32_t position, const struct log_call *call) {
  struct log_index *index = work->index;
  const struct operation *operation = &index->history->operations[position];
  const bool rewinds = operation->is_final && call->function == LOG_ASSIGN,
             is_final = rewinds &&
                        (index->append_count == 0 || log_appender(index, index->append_count - 1) < position);
  index->has_final_read |= is_final;
  if (operation->outcome == OUTCOME_FAIL)
    return;
  index->has_subscriptions |= call->function == LOG_SUBSCRIBE;
  const uint32_t before = consumer_of(work, operation->process),
                 after = begin_consumer(work, operation->process,
                                        is_final && operation->outcome == OUTCOME_OK ? position : NONE,
                                        call->function == LOG_SUBSCRIBE);
  struct jscan keys = jscan_make(call->value.data, call->value.size);
  struct text key;
  jscan_begin_array(&keys);
  while (operation->outcome == OUTCOME_OK && call->function == LOG_ASSIGN && jscan_next_element(&keys) &&
         jscan_skip(&keys, &key)) {
    const uint32_t log = log_number(index, key);
    const struct cursor old = *cursor_of(work, before, log);
    *cursor_of(work, after, log) =
        (struct cursor){rewinds ? INT64_MIN : old.next, after, log, rewinds ? position : old.anchor,
                        rewinds ? INT64_MIN : old.reach};
  }
}

/* ---- Polls ---- */

static uint32_t add_span(struct log_index *index, struct log_span span) {
  ARRAY_MAKE_ROOM(index->spans, index->span_count, index->span_capacity);
  index->spans[index->span_count] = span;
  return index->span_count++;
}

/* `guess` is where the entry is if it follows the previous one. */
static struct log_entry *entry_at(struct log_index *index, struct log *log, const struct log_reader *reader,
                                  uint32_t guess) {
  if (guess >= log->count || log->entries[guess].offset != reader->offset)
    guess = COUNT_WHILE(i, log->acknowledged, log->entries[i].offset < reader->offset);
  if (guess < log->count && log->entries[guess].offset == reader->offset)
    return &log->entries[guess];
  uint32_t *place = key_table_place(&log->offsets, (uint64_t)reader->offset);
  if (*place == NONE) {
    *place = log->count;
    log_add_entry(log, (struct log_entry){reader->offset, reader->value,
                                          log_find_append(index, log, reader->value), NONE});
  }
  return &log->entries[*place];
}

/* An empty final poll has not shown the end of the log if a later one at its node gets as far as `next`. */
static void pass_end(struct log_index *index, uint32_t *end, int64_t next) {
  if (end && *end != NONE && next > index->spans[*end].from)
    *end = NONE;
}

/* Reads the entries of one log into a span that is still empty. Returns false if there are none. */
static bool take_entries(struct log_index *index, struct log_reader *reader, int64_t reach,
                         struct log_span *span) {
  struct log *log = &index->logs[span->log];
  struct log_observation previous = log_anchor(span);
  bool went_back = index->redelivers;
  uint32_t guess = NONE, *end = span->is_final ? log_end_at(index, log, span->poll, span->from) : NULL;
  while (log_next_entry(reader)) {
    const struct log_observation seen = {span->poll, reader->offset, reader->value};
    struct log_entry *entry = entry_at(index, log, reader, guess);
    guess = (uint32_t)(entry - log->entries) + 1;
    if (text_equal(entry->value, seen.value) || canonical_equal(entry->value, seen.value)) {
      if (entry->poll == NONE || log_completion(index, span->poll) < log_completion(index, entry->poll))
        entry->poll = span->poll;
      *(span->is_final ? &entry->is_in_final_read : &entry->is_in_load) = true;
    } else {
      log_report_conflict(index, span->log, entry, seen);
    }
    pass_end(index, end, seen.offset + 1);
    if (span->count == 0 && span->is_adrift)
      span->from = span->end = seen.offset;
    else if (span->count == 0 && seen.offset > span->from && reach > span->from)
      span->from = span->end = seen.offset < reach ? seen.offset : reach;
    if (seen.offset >= span->end) {
      span->end = seen.offset + 1;
      span->count++;
      previous = seen;
    } else if (!went_back) {
      log_report(index, LOG_BACK, (struct log_finding){span->log, seen, previous, {NONE}});
      went_back = true;
    }
  }
  return guess != NONE;
}

static void add_trim(struct log_trims *trims, struct log_trim trim) {
  ARRAY_MAKE_ROOM(trims->all, trims->count, trims->capacity);
  trims->all[trims->count++] = trim;
}

/* Moves the end of an empty span to the first offset that remains. Returns false if the poll had asked for
 * that offset or a later one: the answer then says no more than an empty list. */
static bool take_trimmed(struct log_index *index, int64_t first, struct log_span *span) {
  struct log *log = &index->logs[span->log];
  add_trim(&index->reported, (struct log_trim){first, span->log, span->poll});
  log->first = first > log->first ? first : log->first;
  if (!span->is_adrift && first <= span->from)
    return false;
  span->end = first;
  if (span->is_final)
    pass_end(index, log_end_at(index, log, span->poll, span->from), first);
  return true;
}

/* Takes what a poll has returned for one key. Returns false if that is nothing. */
static bool take_list(struct indexing *work, uint32_t position, const struct log_call *call,
                      struct log_reader *reader) {
  struct log_index *index = work->index;
  const struct operation *poll = &index->history->operations[position];
  const uint32_t number = consumer_of(work, poll->process), log = log_number(index, reader->key);
  const struct consumer *consumer = &work->consumers[number];
  struct cursor *cursor = cursor_of(work, number, log);
  const struct cursor start =
      call->has_offset ? (struct cursor){call->offset, number, log, NONE, INT64_MIN} : *cursor;
  struct log_span span = {.from = start.next,
                          .end = start.next,
                          .position = start.next,
                          .log = log,
                          .poll = position,
                          .list = reader->keys,
                          .anchor = start.anchor,
                          .is_final = poll->is_final || consumer->rewind != NONE,
                          .is_adrift = !call->has_offset && start.anchor == NONE};
  const bool is_ok = poll->outcome == OUTCOME_OK,
             has_skipped = reader->is_trimmed && take_trimmed(index, reader->first, &span),
             has_result = has_skipped || take_entries(index, reader, start.reach, &span),
             has_moved = has_skipped || span.count > 0;
  if (span.count > 0)
    add_span(index, span);
  else if (is_ok && span.is_final && !has_result && !call->is_step && !span.is_adrift)
    *log_end_at(index, &index->logs[log], position, span.from) = add_span(index, span);
  if (is_ok && has_moved)
    *cursor = (struct cursor){span.end, number, log, consumer->is_subscribed ? NONE : position, INT64_MIN};
  else if (is_ok && call->has_offset)
    cursor->anchor = NONE;
  else if (has_moved && span.end > cursor->reach)
    cursor->reach = span.end;
  return has_result;
}

/* A lagging node that stops answering has not shown that it lacks anything. */
static void take_poll_without_result(struct indexing *work, uint32_t position, const struct log_call *call) {
  struct log_index *index = work->index;
  const struct operation *poll = &index->history->operations[position];
  if (call->has_offset) {
    const uint32_t number = log_number(index, call->key);
    uint32_t *end = log_end_at(index, &index->logs[number], position, call->offset);
    if (*end != NONE && index->spans[*end].from == call->offset)
      *end = NONE;
  } else if (poll->outcome != OUTCOME_FAIL) {
    const uint32_t before = consumer_of(work, poll->process);
    begin_consumer(work, poll->process, NONE, work->consumers[before].is_subscribed);
    index->first_doubt = index->first_doubt == NONE ? poll->invoke_event : index->first_doubt;
  }
}

static const char *take_poll(struct indexing *work, uint32_t position, const struct log_call *call) {
  struct log_index *index = work->index;
  const struct operation *poll = &index->history->operations[position];
  index->has_final_read |= poll->is_final;
  /* Maelstrom writes its final polls to the file without their results. */
  const bool is_unrecorded = poll->outcome == OUTCOME_OK && call->is_step && !call->value.data;
  if (is_unrecorded && index->unrecorded_polls++ == 0)
    index->first_unrecorded_ns = poll->invoke_time_ns;
  if (is_unrecorded)
    index->last_unrecorded_ns = poll->invoke_time_ns;
  struct log_reader reader = log_reader_make(call);
  bool has_result = false;
  while (log_next_key(&reader))
    has_result |= take_list(work, position, call, &reader);
  if (poll->outcome != OUTCOME_OK || is_unrecorded) {
    take_poll_without_result(work, position, call);
    return NULL;
  }
  const uint32_t number = consumer_of(work, poll->process);
  struct consumer *consumer = &work->consumers[number];
  index->polls++;
  index->final_polls += poll->is_final || consumer->rewind != NONE;
  consumer->empty_poll = call->is_step && !has_result ? position : NONE;
  return reader.json.problem ? LOG_ENTRIES_FORM : NULL;
}

/* A consumer's empty poll is an empty span of each log that it was assigned. */
static void add_consumers_ends(struct indexing *work) {
  for (const struct cursor *at = work->cursors; at < work->cursors + work->cursor_count; at++) {
    const struct consumer *consumer = &work->consumers[at->consumer];
    const int64_t from = at->reach > at->next ? at->reach : at->next;
    if (consumer->rewind != NONE && consumer->empty_poll != NONE && at->anchor != NONE)
      add_span(work->index, (struct log_span){.from = from,
                                              .end = from,
                                              .position = at->next,
                                              .log = at->log,
                                              .poll = consumer->empty_poll,
                                              .anchor = consumer->rewind,
                                              .is_final = true,
                                              .is_shared = true});
  }
}

static void take_trim(struct log_index *index, uint32_t position, const struct log_call *call) {
  const struct operation *trim = &index->history->operations[position];
  const uint32_t log = trim->arguments->key.data ? log_number(index, call->key) : NONE;
  if (trim->outcome != OUTCOME_FAIL)
    add_trim(&index->requested, (struct log_trim){call->offset, log, position});
}

static const char *take_call(struct indexing *work, uint32_t position) {
  const struct operation *operation = &work->index->history->operations[position];
  const enum log_function function = log_function_of(operation);
  if (function == LOG_APPEND || function == LOG_DELETE)
    return NULL;
  struct log_call call;
  const char *problem = log_call_read(operation, &call);
  work->index->has_steps |= call.is_step;
  if (problem || function == LOG_IGNORED)
    return problem;
  if (function == LOG_POLL)
    return take_poll(work, position, &call);
  if (function == LOG_TRIM)
    take_trim(work->index, position, &call);
  else
    take_assignment(work, position, &call);
  return NULL;
}

const char *log_take_polls(struct log_index *index, uint32_t *failed) {
  struct indexing work = {index};
  const char *problem = NULL;
  for (uint32_t i = 0; i < index->history->count && !problem; i++) {
    problem = take_call(&work, i);
    *failed = i;
  }
  add_consumers_ends(&work);
  key_table_free(&work.consumer_of);
  key_table_free(&work.cursor_of);
  free(work.consumers);
  free(work.cursors);
  return problem;
}
