#include "checker/logs/logs.h"

#include <stdlib.h>

#include "checker/anomaly/survey.h"
#include "checker/logs/index.h"
#include "histories/canonical.h"

/* ---- Entries ---- */

/* An append of unknown outcome may have recorded an offset. That counts once a poll proves that the append
 * took effect. With copies, it may differ from the polled one, but no other entry may have it. */
static void check_recorded_offset(struct log_index *index, uint32_t number, const struct log_entry *entry) {
  const struct log *log = &index->logs[number];
  const struct log_append *append = &index->appends[entry->append];
  if (!log_is_recorded_elsewhere(index, entry))
    return;
  const struct log_observation polled = {entry->poll, entry->offset, entry->value},
                               recorded = {append->operation, append->offset, append->value};
  const uint32_t rank = log_rank(log, append->offset);
  const struct log_entry *there = &log->entries[rank];
  if (!index->redelivers)
    log_report(index, LOG_DUPLICATE, (struct log_finding){number, polled, recorded, {NONE}});
  else if (rank < log->count && there->offset == append->offset &&
           !canonical_equal(there->value, entry->value))
    log_report(index, LOG_CONFLICT,
               (struct log_finding){number, recorded, log_witness(index, there), polled});
}

/* `places` has the entry at which each append was first found. */
static void check_sources(struct log_index *index, uint32_t number, uint32_t *places) {
  const struct log *log = &index->logs[number];
  for (uint32_t i = 0; i < log->count; i++) {
    const struct log_entry *entry = &log->entries[i];
    const uint32_t append = log_appender(index, entry->append);
    struct log_finding finding = {
        number, {entry->poll, entry->offset, entry->value}, {append, entry->offset}, {NONE}};
    if (append == NONE) {
      log_report(index, LOG_UNWRITTEN, finding);
    } else if (index->history->operations[append].outcome == OUTCOME_FAIL) {
      log_report(index, LOG_FAILED, finding);
    } else if (entry->poll != NONE && log_completion(index, entry->poll) < log_invocation(index, append)) {
      log_report(index, LOG_FUTURE, finding);
    } else if (places[entry->append] != NONE && !index->redelivers) {
      const struct log_entry *first = &log->entries[places[entry->append]];
      finding.blamed = log_witness(index, entry->is_acknowledged ? first : entry);
      finding.other = log_witness(index, entry->is_acknowledged ? entry : first);
      log_report(index, LOG_DUPLICATE, finding);
    } else {
      check_recorded_offset(index, number, entry);
    }
    if (append != NONE && places[entry->append] == NONE)
      places[entry->append] = i;
  }
}

/* An append that returned no offset has still ended, and without duplicates a poll shows where. A null does
 * not show which delete it is of. */
static struct log_observation first_proof(const struct log_index *index, const struct log_entry *entry,
                                          struct log_observation witness) {
  struct log_observation proof = witness;
  if (entry->append == NONE || index->redelivers)
    return proof;
  const struct log_append *append = &index->appends[entry->append];
  if (!append->has_offset && !append->is_delete &&
      log_append_operation(index, entry->append)->outcome == OUTCOME_OK &&
      log_completion(index, append->operation) < log_completion(index, proof.operation))
    proof.operation = append->operation;
  return proof;
}

/* An entry must not precede one that existed before its append began. */
static void check_real_time(struct log_index *index, uint32_t number) {
  const struct log *log = &index->logs[number];
  struct log_observation oldest = {NONE}, oldest_place = {NONE};
  for (uint32_t i = log->count, oldest_event = NONE; i-- > 0;) {
    const struct log_entry *entry = &log->entries[i];
    const struct log_observation witness = log_witness(index, entry),
                                 proof = first_proof(index, entry, witness);
    if (entry->append != NONE && oldest_event < log_append_operation(index, entry->append)->invoke_event)
      log_report(index, LOG_LATE, (struct log_finding){number, witness, oldest, oldest_place});
    if (log_completion(index, proof.operation) < oldest_event) {
      oldest_event = log_completion(index, proof.operation);
      oldest = proof;
      oldest_place = witness;
    }
  }
}

/* The sends of one operation keep their order. A producer that may store copies may also repeat the first
 * send after the second. */
static void check_batches(struct log_index *index, const uint32_t *places) {
  for (uint32_t later = 0; later < index->append_count && !index->redelivers; later++) {
    const uint32_t number = index->appends[later].log;
    uint32_t earlier = places[later] != NONE ? index->appends[later].previous : NONE;
    while (earlier != NONE && places[earlier] == NONE)
      earlier = index->appends[earlier].previous;
    if (earlier == NONE || places[earlier] < places[later])
      continue;
    const struct log_entry *entries = index->logs[number].entries;
    log_report(index, LOG_SWAPPED,
               (struct log_finding){number,
                                    log_witness(index, &entries[places[later]]),
                                    log_witness(index, &entries[places[earlier]]),
                                    {NONE}});
  }
}

/* ---- Polls ---- */

/* Reports the first entry of the span's range that its poll does not have. */
static void report_omission(struct log_index *index, const struct log_span *span,
                            const struct log_entry *due) {
  struct log_call call;
  log_call_read(&index->history->operations[span->poll], &call);
  struct log_reader reader = log_reader_make(&call);
  struct log_finding finding = {span->log, .anchor = log_anchor(span)};
  while (log_next_key(&reader))
    while (log_next_entry(&reader)) {
      if (reader.keys != span->list || reader.offset < due->offset)
        continue;
      if (reader.offset == due->offset) {
        finding.anchor = (struct log_observation){span->poll, (due++)->offset};
        continue;
      }
      finding.blamed = (struct log_observation){span->poll, reader.offset, reader.value};
      finding.other = log_witness(index, due);
      const bool is_gone = due->poll == NONE || (span->is_final && !due->is_in_final_read);
      /* An append that began after the poll is reported as out of order. */
      if (due->append == NONE ||
          log_append_operation(index, due->append)->invoke_event < log_completion(index, span->poll))
        log_report(index, is_gone ? LOG_HOLE : LOG_SKIP, finding);
      return;
    }
  abort(); /* The span has fewer entries than its range, so one is missing. */
}

/* A consumer may begin anywhere, but some poll must have returned what it passes over. `unread` is the log's
 * first entry that none has, and that was not trimmed. */
static void check_start(struct log_index *index, const struct log_span *span,
                        const struct log_entry *unread) {
  const struct log *log = &index->logs[span->log];
  if (unread && unread->offset < span->from &&
      log_append_operation(index, unread->append)->invoke_event < log_completion(index, span->poll))
    log_report(index, LOG_HOLE,
               (struct log_finding){span->log,
                                    {span->poll, span->from, log->entries[log_rank(log, span->from)].value},
                                    log_witness(index, unread),
                                    {NONE}});
}

/* Returns a final poll that has the entry. Only the first divergence needs one. */
static struct log_observation final_observation(const struct log_index *index, uint32_t log,
                                                const struct log_entry *entry) {
  for (uint32_t i = 0; i < index->span_count && index->flaw_counts[LOG_DIVERGED] == 0; i++) {
    const struct log_span *span = &index->spans[i];
    if (span->is_final && span->log == log && span->from <= entry->offset && entry->offset < span->end)
      return (struct log_observation){span->poll, entry->offset};
  }
  return (struct log_observation){NONE};
}

/* Checks a final poll that returned nothing. An entry is due if the load had shown it. */
static void check_end(struct log_index *index, const struct log_span *span, int64_t furthest) {
  struct log *log = &index->logs[span->log];
  /* Jepsen's consumers may lag until its time limit, so only one that got furthest counts. */
  if (span->is_shared ? span->from < furthest
                      : *log_end_at(index, log, span->poll, span->from) != span - index->spans)
    return;
  for (const struct log_entry *due = log->entries + log_rank(log, span->from);
       due < log->entries + log->count; due++) {
    const struct log_observation witness = log_witness(index, due);
    if ((due->is_acknowledged || due->is_in_load) &&
        log_completion(index, witness.operation) < log_invocation(index, span->poll)) {
      /* What a subscription has missed may have been trimmed while it waited. */
      const bool is_elsewhere =
          due->is_in_final_read || (index->is_stream && due->offset < log->first && due->poll != NONE);
      log_report(index, is_elsewhere ? LOG_DIVERGED : LOG_SHORT,
                 (struct log_finding){span->log,
                                      {span->poll, span->from},
                                      witness,
                                      due->is_in_final_read ? final_observation(index, span->log, due)
                                                            : log_anchor(span)});
      return;
    }
  }
}

static void check_spans(struct log_index *index) {
  struct marks {
    const struct log_entry *unread;
    int64_t furthest; /* The offset after the last entry of any final poll */
  } *marks = xcalloc(index->keys.count + (size_t)1, sizeof *marks);
  for (uint32_t i = 0; i < index->keys.count; i++) {
    const struct log *log = &index->logs[i];
    marks[i].furthest = INT64_MIN;
    for (const struct log_entry *entry = log->entries; entry < log->entries + log->count; entry++) {
      if (entry->poll == NONE && !marks[i].unread && !entry->is_contested && entry->offset >= log->first)
        marks[i].unread = entry;
      if (entry->is_in_final_read)
        marks[i].furthest = entry->offset + 1;
    }
  }
  for (const struct log_span *span = index->spans; span < index->spans + index->span_count; span++) {
    const struct log *log = &index->logs[span->log];
    if (span->count == 0) {
      check_end(index, span, marks[span->log].furthest);
      continue;
    }
    const uint32_t first = log_rank(log, span->from);
    assert(first + span->count <= log->count);
    if (log->entries[first + span->count - 1].offset != span->end - 1)
      report_omission(index, span, &log->entries[first]);
    /* A poll without a result may have returned the entries, and committed offsets past them. */
    if (span->is_adrift && index->unrecorded_polls == 0 &&
        log_completion(index, span->poll) < index->first_doubt)
      check_start(index, span, marks[span->log].unread);
  }
  free(marks);
}

/* ---- The result ---- */

static void explain(struct log_index *index, bool surveys, struct check_result *result) {
  for (enum log_flaw flaw = 0; flaw < LOG_FLAWS && (surveys || !result->counterexample); flaw++) {
    struct check_result example = {0};
    if (index->flaw_counts[flaw] == 0)
      continue;
    log_explain(index, flaw, &example);
    if (surveys)
      survey_add(&result->survey, &example, index->flaw_counts[flaw]);
    if (!result->counterexample)
      check_result_swap_violations(result, &example);
    check_result_free(&example);
  }
}

static void decide(struct log_index *index, struct check_result *result) {
  uint32_t *places = xmalloc((index->append_count + (size_t)1) * sizeof *places);
  memset(places, 0xff, index->append_count * sizeof *places);
  for (uint32_t i = 0; i < index->keys.count; i++) {
    check_sources(index, i, places);
    check_real_time(index, i);
    result->peak_bytes += index->logs[i].count * (sizeof(struct log_entry) + 2 * sizeof(struct key_value));
  }
  check_batches(index, places);
  check_spans(index);
  log_check_trims(index, places);
  log_conclude(index, places, result);
  free(places);
  result->peak_bytes +=
      index->span_count * sizeof *index->spans + index->append_count * sizeof *index->appends;
  result->key_count = index->keys.count;
}

int check_logs(const struct history *history, const struct check_options *options,
               struct check_result *result, struct error *error) {
  const int64_t start_ns = time_running_ns();
  const struct model_entry *model =
      history->model.data ? model_traits(history->model) : &model_table[MODEL_LOG];
  if (options->initial || !spells_null(history_initial(history)))
    return error_set(error, ERR_BAD_INPUT,
                     "logs start empty; instead of an initial value, begin the history with its appends");
  if (history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  if (consistency_check_model(history->conventions.consistency, model->name, error) != 0)
    return ERR_BAD_INPUT;
  struct log_index index = {history, model->redelivers, model->has_subscriptions};
  int status = log_index_fill(&index, error);
  *result = (struct check_result){{CONSISTENCY_LOG}, VERDICT_VALID, "direct", .model = model->name};
  if (status == 0)
    decide(&index, result);
  result->seconds = time_seconds_since(start_ns);
  /* An unused member may hold the offsets, or tell apart logs that were taken for one. */
  for (const struct member_candidate *at = history->candidates; at && status == 0; at = at->next)
    if (!index.has_steps && (at->kind == CANDIDATE_RESULT || result->verdict == VERDICT_INVALID))
      status = error_set(error, ERR_BAD_INPUT, "%s", at->refusal);
  if (status != 0) {
    check_result_free(result);
  } else if (result->verdict == VERDICT_INVALID) {
    explain(&index, options->surveys, result);
    result->minimise_seconds = time_seconds_since(start_ns) - result->seconds;
  }
  log_index_free(&index);
  return status;
}
