#include "checker/logs/logs.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/anomaly/survey.h"
#include "checker/logs/index.h"

/* Maelstrom polls until it has seen every entry, for at most 10 s. */
#define MAELSTROM_GIVES_UP_NS (9 * NS_PER_S)

static uint32_t invocation_of(const struct log_index *index, uint32_t operation) {
  return index->history->operations[operation].invoke_event;
}

static uint32_t completion_of(const struct log_index *index, uint32_t operation) {
  return index->history->operations[operation].complete_event;
}

/* ---- Entries ---- */

/* `places` has the entry at which each append was first found. */
static void check_sources(struct log_index *index, uint32_t number, uint32_t *places) {
  const struct log *log = &index->logs[number];
  for (uint32_t i = 0; i < log->count; i++) {
    const struct log_entry *entry = &log->entries[i];
    struct log_finding finding = {
        number, {entry->poll, entry->offset, entry->value}, {entry->append, entry->offset}, {NONE}};
    if (entry->append == NONE) {
      log_report(index, LOG_UNWRITTEN, finding);
    } else if (index->history->operations[entry->append].outcome == OUTCOME_FAIL) {
      log_report(index, LOG_FAILED, finding);
    } else if (entry->poll != NONE &&
               completion_of(index, entry->poll) < invocation_of(index, entry->append)) {
      log_report(index, LOG_FUTURE, finding);
    } else if (places[entry->append] != NONE && !index->redelivers) {
      const struct log_entry *first = &log->entries[places[entry->append]];
      finding.blamed = log_witness(index, entry->is_acknowledged ? first : entry);
      finding.other = log_witness(index, entry->is_acknowledged ? entry : first);
      log_report(index, LOG_DUPLICATE, finding);
    }
    if (entry->append != NONE && places[entry->append] == NONE)
      places[entry->append] = i;
  }
}

/* An append that returned no offset has still ended, and without duplicates a poll shows where. */
static struct log_observation first_proof(const struct log_index *index, const struct log_entry *entry,
                                          struct log_observation witness) {
  struct log_observation proof = witness;
  struct log_call call;
  if (!entry->is_acknowledged && entry->append != NONE && !index->redelivers &&
      index->history->operations[entry->append].outcome == OUTCOME_OK &&
      completion_of(index, entry->append) < completion_of(index, proof.operation) &&
      !log_call_read(&index->history->operations[entry->append], &call) && !call.has_offset)
    proof.operation = entry->append;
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
    if (entry->append != NONE && oldest_event != NONE && oldest_event < invocation_of(index, entry->append))
      log_report(index, LOG_LATE, (struct log_finding){number, witness, oldest, oldest_place});
    if (completion_of(index, proof.operation) < oldest_event) {
      oldest_event = completion_of(index, proof.operation);
      oldest = proof;
      oldest_place = witness;
    }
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
    for (const bool is_own = log_number(index, reader.key) == span->log; log_next_entry(&reader);) {
      if (!is_own || reader.offset < due->offset)
        continue;
      if (reader.offset == due->offset) {
        finding.anchor = (struct log_observation){span->poll, (due++)->offset};
        continue;
      }
      finding.blamed = (struct log_observation){span->poll, reader.offset, reader.value};
      finding.other = log_witness(index, due);
      const bool is_gone = due->poll == NONE || (span->is_final && !due->is_in_final_read);
      /* An append that began after the poll is reported as out of order. */
      if (due->append == NONE || invocation_of(index, due->append) < completion_of(index, span->poll))
        log_report(index, is_gone ? LOG_HOLE : LOG_SKIP, finding);
      return;
    }
  abort(); /* The span has fewer entries than its range, so one is missing. */
}

/* A consumer may begin anywhere, but some poll must have returned what it passes over. `unread` is the log's
 * first entry that none has. */
static void check_start(struct log_index *index, const struct log_span *span,
                        const struct log_entry *unread) {
  const struct log *log = &index->logs[span->log];
  if (unread && unread->offset < span->from &&
      invocation_of(index, unread->append) < completion_of(index, span->poll))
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
                      : *log_end_at(log, &index->history->operations[span->poll]) != span - index->spans)
    return;
  for (const struct log_entry *due = log->entries + log_rank(log, span->from);
       due < log->entries + log->count; due++) {
    const struct log_observation witness = log_witness(index, due);
    if ((due->is_acknowledged || due->is_in_load) &&
        completion_of(index, witness.operation) < invocation_of(index, span->poll)) {
      log_report(index, due->is_in_final_read ? LOG_DIVERGED : LOG_SHORT,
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
      if (entry->poll == NONE && !marks[i].unread && !entry->is_contested)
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
        completion_of(index, span->poll) < index->first_doubt)
      check_start(index, span, marks[span->log].unread);
  }
  free(marks);
}

/* ---- The result ---- */

/* Returns the number of acknowledged entries that the final read has not returned. */
static uint32_t count_entries(const struct log_index *index, const uint32_t *places,
                              struct read_counts *counts) {
  enum { POLLED = 1, IN_FINAL_READ = 2 };
  uint8_t *marks = xcalloc(index->history->count + 1, sizeof *marks); /* By append */
  uint32_t missed = index->appends;
  *counts = (struct read_counts){.reads = index->polls,
                                 .final_reads = index->final_polls,
                                 .elements = index->appends,
                                 .unconfirmed = index->appends};
  for (const struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    bool is_read = false;
    for (uint32_t i = 0; i < log->count; i++) {
      const struct log_entry *entry = &log->entries[i];
      is_read |= entry->poll != NONE;
      if (entry->append == NONE)
        continue;
      counts->duplicated += places[entry->append] != i;
      marks[entry->append] |=
          (entry->poll != NONE ? POLLED : 0) | (entry->is_in_final_read ? IN_FINAL_READ : 0);
    }
    counts->unread_keys += log->count > 0 && !is_read;
  }
  for (size_t i = 0; i < index->history->count; i++)
    if (index->history->operations[i].outcome == OUTCOME_OK) {
      counts->unconfirmed -= (marks[i] & POLLED) != 0;
      missed -= (marks[i] & IN_FINAL_READ) != 0;
    }
  free(marks);
  return missed;
}

static void describe(const struct log_index *index, struct check_result *result) {
  const struct read_counts *counts = &result->counts;
  const uint32_t *flaws = index->flaw_counts;
  uint32_t others = 0;
  for (enum log_flaw flaw = 0; flaw < LOG_FLAWS; flaw++)
    others += flaw != LOG_DUPLICATE && flaw != LOG_BACK ? flaws[flaw] : 0;
  struct bytes text = {0};
  bytes_append_format(
      &text, "Of %" PRIu32 " acknowledged entr%s: %" PRIu32 " never polled, %" PRIu32 " duplicated.",
      counts->elements, counts->elements == 1 ? "y" : "ies", counts->unconfirmed, counts->duplicated);
  if (result->verdict == VERDICT_INVALID && others == 0)
    bytes_append_format(&text, " The model at-least-once-log allows such repetitions.");
  else if (result->verdict == VERDICT_VALID)
    bytes_append_format(&text, " Polls may lag.%s",
                        index->has_final_read
                            ? ""
                            : " No final read is recorded, so a loss at the end of a log would not show.");
  check_result_set_findings(result, (const char *)text.data);
  bytes_free(&text);
}

static void add_warnings(const struct log_index *index, uint32_t missed, struct check_result *result) {
  const struct read_counts *counts = &result->counts;
  /* Maelstrom polls until it has seen every entry, but leaves those results out of its file. why_vacuous()
   * has the case in which it gave up. */
  const bool lacks_polls = index->unrecorded_polls == 0 && counts->unconfirmed >= MANY_TRIES &&
                           is_much_of(counts->unconfirmed, counts->elements);
  if (result->counts.unconfirmed > 0)
    warnings_add(&result->warnings, warning_gap_if(lacks_polls, WARNING_UNREAD_WRITES),
                 "no poll returned %" PRIu32
                 " of the acknowledged entries, so they may be lost; record a final read",
                 result->counts.unconfirmed);
  if (index->has_final_read && missed > 0)
    warnings_add(&result->warnings,
                 warning_gap_if(is_much_of(missed, counts->elements), WARNING_UNREAD_WRITES),
                 "the final read did not reach %" PRIu32
                 " of the acknowledged entries, so they may have been lost after they were polled",
                 missed);
  if (index->appends_without_offset > 0)
    warnings_add(&result->warnings, WARNING_UNCHECKED_RESULTS,
                 "%" PRIu32 " of the acknowledged appends returned no offset, so a poll could skip them",
                 index->appends_without_offset);
  if (index->unrecorded_polls > 0)
    warnings_add(&result->warnings, warning_gap_if(false, WARNING_UNREAD_WRITES),
                 "the file lacks the results of %" PRIu32
                 " of the successful polls, as Maelstrom's do for the final ones; its history.txt has them",
                 index->unrecorded_polls);
  if (index->has_subscriptions)
    warnings_add(&result->warnings, WARNING_PARTIAL_CHECK,
                 "a rebalance may move a subscriber, so its polls were not compared with each other");
}

/* Returns why a history without a violation proves too little, or NULL. The caller frees the text. */
static char *why_vacuous(const struct log_index *index, uint32_t missed, const struct read_counts *counts) {
  struct bytes why = {0};
  if (index->has_final_read && counts->unconfirmed > 0)
    bytes_append_format(&why,
                        "no poll returned %" PRIu32
                        " of the acknowledged entries, and the final read does not prove them lost",
                        counts->unconfirmed);
  else if (counts->unconfirmed == counts->elements)
    bytes_append_format(&why, "nothing to check: no poll%s returned an acknowledged entry",
                        index->unrecorded_polls > 0 ? " whose result is in the file" : "");
  else if (index->has_final_read && missed == counts->elements)
    bytes_append_format(&why,
                        "the final read returned no acknowledged entry, and did not show the end of a log");
  else if (counts->unconfirmed > 0 &&
           index->first_unrecorded_ns < index->last_unrecorded_ns - MAELSTROM_GIVES_UP_NS)
    bytes_append_format(
        &why,
        "no poll shows %" PRIu32
        " of the acknowledged entries; the final polls ran until Maelstrom's time limit, and the file lacks their results",
        counts->unconfirmed);
  return (char *)why.data;
}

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
  uint32_t *places = xmalloc((index->history->count + 1) * sizeof *places);
  memset(places, 0xff, index->history->count * sizeof *places);
  for (uint32_t i = 0; i < index->keys.count; i++) {
    check_sources(index, i, places);
    check_real_time(index, i);
    result->peak_bytes += index->logs[i].count * (sizeof(struct log_entry) + 2 * sizeof(struct key_value));
  }
  check_spans(index);
  const uint32_t missed = count_entries(index, places, &result->counts);
  free(places);
  result->peak_bytes += index->span_count * sizeof *index->spans;
  result->key_count = index->keys.count;
  for (enum log_flaw flaw = 0; flaw < LOG_FLAWS; flaw++)
    if (index->flaw_counts[flaw] > 0)
      result->verdict = VERDICT_INVALID;
  if (result->verdict == VERDICT_VALID && (result->explanation = why_vacuous(index, missed, &result->counts)))
    result->verdict = VERDICT_VACUOUS;
  else
    describe(index, result);
  if (result->verdict == VERDICT_VALID)
    add_warnings(index, missed, result);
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
  struct log_index index = {history, model->redelivers};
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
