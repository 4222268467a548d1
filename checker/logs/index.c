#include "checker/logs/index.h"

#include <inttypes.h>
#include <stdlib.h>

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
};

struct indexing {
  struct log_index *index;
  struct key_table consumer_of; /* By process */
  struct key_table cursor_of;   /* By consumer and log */
  struct consumer *consumers;
  struct cursor *cursors;
  uint32_t consumer_count, consumer_capacity, cursor_count, cursor_capacity;
  uint32_t last_append;
};

/* ---- Logs and entries ---- */

static struct text canonical_of(struct log_index *index, struct text json) {
  if (canonical_is(json))
    return json;
  bytes_clear(&index->scratch);
  canonical_append(json, &index->scratch);
  return text_of_bytes(&index->scratch);
}

/* JSON turns the key 7 into "7" where it names a member, so both are one log. */
uint32_t log_number(struct log_index *index, struct text key) {
  struct text name = canonical_of(index, key);
  if (name.data != key.data)
    name = history_text(index->texts, name.data, name.size);
  name = without_quotes(name);
  name.number = key.number;
  const uint32_t known = index->keys.count, number = text_table_add(&index->keys, name);
  if (number == known) {
    ARRAY_MAKE_ROOM(index->logs, known, index->log_capacity);
    index->logs[number] = (struct log){.key = key};
  }
  return number;
}

/* Returns the hash under which the value's append is stored, or would be. */
static uint64_t place_of(struct log_index *index, const struct log *log, struct text value) {
  const struct text canonical = canonical_of(index, value);
  for (uint64_t hash = checksum(canonical.data, canonical.size);; hash++) {
    const uint32_t append = key_table_find(&log->appends, hash);
    struct log_call call;
    if (append == NONE ||
        (!log_call_read(&index->history->operations[append], &call) && canonical_equal(call.value, value)))
      return hash;
  }
}

uint32_t log_find_append(struct log_index *index, const struct log *log, struct text value) {
  return key_table_find(&log->appends, place_of(index, log, value));
}

uint32_t log_rank(const struct log *log, int64_t offset) {
  return COUNT_WHILE(i, log->count, log->entries[i].offset < offset);
}

struct log_observation log_witness(const struct log_index *index, const struct log_entry *entry) {
  const struct operation *operations = index->history->operations;
  assert(entry->is_acknowledged || entry->poll != NONE);
  const bool is_append = entry->is_acknowledged &&
                         (entry->poll == NONE ||
                          operations[entry->append].complete_event < operations[entry->poll].complete_event);
  return (struct log_observation){is_append ? entry->append : entry->poll, entry->offset, entry->value};
}

void log_report(struct log_index *index, enum log_flaw flaw, struct log_finding finding) {
  if (index->flaw_counts[flaw]++ == 0)
    index->findings[flaw] = finding;
}

static void report_conflict(struct log_index *index, uint32_t log, struct log_entry *entry,
                            struct log_observation second) {
  if (!entry->is_contested)
    log_report(index, LOG_CONFLICT, (struct log_finding){log, second, log_witness(index, entry), {NONE}});
  entry->is_contested = true;
}

static void add_entry(struct log *log, struct log_entry entry) {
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
static void sort_entries(struct log *log) {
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

/* ---- Appends ---- */

static const char *take_append(struct log_index *index, uint32_t position, const struct log_call *call) {
  const struct operation *operations = index->history->operations;
  const uint32_t number = log_number(index, call->key);
  struct log *log = &index->logs[number];
  uint32_t *append = key_table_place(&log->appends, place_of(index, log, call->value));
  if (*append == NONE || operations[*append].outcome == OUTCOME_FAIL)
    *append = position;
  else if (operations[position].outcome != OUTCOME_FAIL)
    return "this entry was appended to its log before, so a duplicate would not show; give each append a "
           "new value";
  index->appends += operations[position].outcome == OUTCOME_OK;
  index->appends_without_offset += operations[position].outcome == OUTCOME_OK && !call->has_offset;
  if (call->has_offset)
    add_entry(log, (struct log_entry){call->offset, call->value, position, NONE, .is_acknowledged = true});
  return NULL;
}

static void settle_appends(struct log_index *index, uint32_t number) {
  struct log *log = &index->logs[number];
  sort_entries(log);
  for (const struct log_entry *entry = log->entries; entry < log->entries + log->count; entry++)
    if (log->acknowledged > 0 && log->entries[log->acknowledged - 1].offset == entry->offset)
      report_conflict(index, number, &log->entries[log->acknowledged - 1], log_witness(index, entry));
    else
      log->entries[log->acknowledged++] = *entry;
  log->count = log->acknowledged;
}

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
    work->cursors[*place] = (struct cursor){0, consumer, log, NONE};
  }
  return &work->cursors[*place];
}

/* A consumer keeps its position in the logs that it keeps. In the others it resumes at a committed offset,
 * which the history does not show. The reader marks an assignment that seeks to the beginning as final. */
static void take_assignment(struct indexing *work, uint32_t position, const struct log_call *call) {
  struct log_index *index = work->index;
  const struct operation *operation = &index->history->operations[position];
  const bool rewinds = operation->is_final && call->function == LOG_ASSIGN,
             is_final = rewinds && (work->last_append == NONE || work->last_append < position);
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
        (struct cursor){rewinds ? INT64_MIN : old.next, after, log, rewinds ? position : old.anchor};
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
    add_entry(log, (struct log_entry){reader->offset, reader->value,
                                      log_find_append(index, log, reader->value), NONE});
  }
  return &log->entries[*place];
}

/* Reads the entries of one log into a span that is still empty. Returns false if there are none. */
static bool take_entries(struct log_index *index, struct log_reader *reader, struct log_span *span) {
  const struct operation *operations = index->history->operations;
  struct log *log = &index->logs[span->log];
  struct log_observation previous = log_anchor(span);
  bool went_back = index->redelivers;
  uint32_t guess = NONE, *end = span->is_final ? log_end_at(log, &operations[span->poll]) : NULL;
  while (log_next_entry(reader)) {
    const struct log_observation seen = {span->poll, reader->offset, reader->value};
    struct log_entry *entry = entry_at(index, log, reader, guess);
    guess = (uint32_t)(entry - log->entries) + 1;
    if (text_equal(entry->value, seen.value) || canonical_equal(entry->value, seen.value)) {
      if (entry->poll == NONE ||
          operations[span->poll].complete_event < operations[entry->poll].complete_event)
        entry->poll = span->poll;
      *(span->is_final ? &entry->is_in_final_read : &entry->is_in_load) = true;
    } else {
      report_conflict(index, span->log, entry, seen);
    }
    if (end && *end != NONE && seen.offset >= index->spans[*end].from)
      *end = NONE;
    if (span->is_adrift && span->count == 0)
      span->from = span->end = seen.offset;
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

/* A lagging node that stops answering has not shown that it lacks anything. */
static void take_poll_without_result(struct indexing *work, const struct operation *poll,
                                     const struct log_call *call) {
  struct log_index *index = work->index;
  if (call->has_offset) {
    const uint32_t number = log_number(index, call->key);
    uint32_t *end = log_end_at(&index->logs[number], poll);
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
  if (poll->outcome != OUTCOME_OK || is_unrecorded) {
    take_poll_without_result(work, poll, call);
    return NULL;
  }
  const uint32_t number = consumer_of(work, poll->process);
  struct consumer *consumer = &work->consumers[number];
  const bool is_final = poll->is_final || consumer->rewind != NONE;
  index->polls++;
  index->final_polls += is_final;
  consumer->empty_poll = call->is_step ? position : NONE;
  struct log_reader reader = log_reader_make(call);
  while (log_next_key(&reader)) {
    const uint32_t log = log_number(index, reader.key);
    struct cursor *cursor = cursor_of(work, number, log);
    struct log_span span = {cursor->next, cursor->next,   0,        log,
                            position,     cursor->anchor, is_final, cursor->anchor == NONE};
    if (call->has_offset)
      span = (struct log_span){call->offset, call->offset, 0, log, position, NONE, is_final};
    const bool has_entries = take_entries(index, &reader, &span);
    consumer->empty_poll = has_entries ? NONE : consumer->empty_poll;
    if (span.count == 0) {
      if (is_final && !has_entries && !call->is_step && !span.is_adrift)
        *log_end_at(&index->logs[log], poll) = add_span(index, span);
      cursor->anchor = call->has_offset ? NONE : cursor->anchor;
      continue;
    }
    add_span(index, span);
    *cursor = (struct cursor){span.end, number, log, consumer->is_subscribed ? NONE : position};
  }
  return reader.json.problem ? LOG_ENTRIES_FORM : NULL;
}

/* A consumer's empty poll is an empty span of each log that it was assigned. */
static void add_consumers_ends(struct indexing *work) {
  for (const struct cursor *at = work->cursors; at < work->cursors + work->cursor_count; at++) {
    const struct consumer *consumer = &work->consumers[at->consumer];
    if (consumer->rewind != NONE && consumer->empty_poll != NONE && at->anchor != NONE)
      add_span(work->index, (struct log_span){at->next, at->next, 0, at->log, consumer->empty_poll,
                                              consumer->rewind, true, .is_shared = true});
  }
}

/* ---- The history ---- */

/* Takes either the appends, or all other operations. */
static int take_calls(struct indexing *work, bool takes_appends, struct error *error) {
  const struct history *history = work->index->history;
  for (uint32_t i = 0; i < history->count; i++) {
    const enum log_function function = log_function_of(&history->operations[i]);
    if ((function == LOG_APPEND || function == LOG_UNKNOWN) != takes_appends)
      continue;
    struct log_call call;
    const char *problem = log_call_read(&history->operations[i], &call);
    work->index->has_steps |= call.is_step;
    work->last_append = takes_appends ? i : work->last_append;
    if (!problem && function == LOG_APPEND)
      problem = take_append(work->index, i, &call);
    else if (!problem && function == LOG_POLL)
      problem = take_poll(work, i, &call);
    else if (!problem && function != LOG_IGNORED)
      take_assignment(work, i, &call);
    if (problem)
      return error_set(error, ERR_BAD_INPUT, "index %" PRIu64 ": %s", history->operations[i].invoke_index,
                       problem);
  }
  return 0;
}

int log_index_fill(struct log_index *index, struct error *error) {
  struct indexing work = {index, .last_append = NONE};
  index->first_doubt = NONE;
  index->texts = history_new();
  int status = take_calls(&work, true, error);
  for (uint32_t i = 0; i < index->keys.count; i++)
    settle_appends(index, i);
  status = status ?: take_calls(&work, false, error);
  add_consumers_ends(&work);
  index->has_final_read &= index->final_polls > 0 || index->unrecorded_polls == 0;
  for (struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    key_table_free(&log->offsets);
    if (log->count > log->acknowledged)
      sort_entries(log);
  }
  key_table_free(&work.consumer_of);
  key_table_free(&work.cursor_of);
  free(work.consumers);
  free(work.cursors);
  return status;
}

void log_index_free(struct log_index *index) {
  for (struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    free(log->entries);
    key_table_free(&log->appends);
    key_table_free(&log->ends);
  }
  free(index->logs);
  free(index->spans);
  text_table_free(&index->keys);
  history_free(index->texts);
  bytes_free(&index->scratch);
}
