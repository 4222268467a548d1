/* result.c: counts what the polls have confirmed, and decides whether that is enough for a pass. */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/logs/index.h"

/* Maelstrom polls until it has seen every entry, for at most 10 s. */
#define MAELSTROM_GIVES_UP_NS (9 * NS_PER_S)

/* Of the acknowledged entries */
struct coverage {
  uint32_t trimmed;        /* Polls have reported them as gone. */
  uint32_t trimmed_unread; /* Of those: no poll had returned them. */
  uint32_t in_final_read;
  uint32_t missed; /* They remain, but the final read has not returned them. */
};

static struct coverage count_entries(const struct log_index *index, const uint32_t *places,
                                     struct read_counts *counts) {
  enum { POLLED = 1, IN_FINAL_READ = 2, TRIMMED = 4 };
  uint8_t *marks = xcalloc(index->append_count + (size_t)1, sizeof *marks); /* By append */
  struct coverage coverage = {0};
  *counts = (struct read_counts){
      .reads = index->polls, .final_reads = index->final_polls, .elements = index->acknowledged};
  for (const struct log *log = index->logs; log < index->logs + index->keys.count; log++) {
    bool is_read = false;
    for (uint32_t i = 0; i < log->count; i++) {
      const struct log_entry *entry = &log->entries[i];
      is_read |= entry->poll != NONE || entry->offset < log->first;
      if (entry->append == NONE)
        continue;
      counts->duplicated += places[entry->append] != i || log_is_recorded_elsewhere(index, entry);
      marks[entry->append] |= (entry->poll != NONE ? POLLED : 0) |
                              (entry->is_in_final_read ? IN_FINAL_READ : 0) |
                              (entry->offset < log->first ? TRIMMED : 0);
    }
    counts->unread_keys += log->count > 0 && !is_read;
  }
  for (uint32_t i = 0; i < index->append_count; i++) {
    if (log_append_operation(index, i)->outcome != OUTCOME_OK)
      continue;
    counts->unconfirmed += marks[i] == 0;
    coverage.trimmed += (marks[i] & TRIMMED) != 0;
    coverage.trimmed_unread += marks[i] == TRIMMED;
    coverage.in_final_read += (marks[i] & IN_FINAL_READ) != 0;
    coverage.missed += !(marks[i] & (IN_FINAL_READ | TRIMMED));
  }
  free(marks);
  return coverage;
}

static void describe(const struct log_index *index, const struct coverage *coverage,
                     struct check_result *result) {
  const struct read_counts *counts = &result->counts;
  const uint32_t *flaws = index->flaw_counts;
  uint32_t others = 0;
  for (enum log_flaw flaw = 0; flaw < LOG_FLAWS; flaw++)
    others += flaw != LOG_DUPLICATE && flaw != LOG_BACK ? flaws[flaw] : 0;
  struct bytes text = {0};
  bytes_append_format(
      &text, "Of %" PRIu32 " acknowledged entr%s: %" PRIu32 " never polled, %" PRIu32 " duplicated.",
      counts->elements, counts->elements == 1 ? "y" : "ies", counts->unconfirmed, counts->duplicated);
  if (coverage->trimmed > 0)
    bytes_append_format(&text, " Trimmed: %" PRIu32 ", and %" PRIu32 " of those before any poll.",
                        coverage->trimmed, coverage->trimmed_unread);
  if (result->verdict == VERDICT_INVALID && others == 0 && !index->is_stream)
    bytes_append_format(&text, " The model at-least-once-log allows such repetitions.");
  else if (result->verdict == VERDICT_VALID)
    bytes_append_format(&text, " Polls may lag.%s",
                        index->has_final_read
                            ? ""
                            : " No final read is recorded, so a loss at the end of a log would not show.");
  check_result_set_findings(result, (const char *)text.data);
  bytes_free(&text);
}

static void add_warnings(const struct log_index *index, const struct coverage *coverage,
                         struct check_result *result) {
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
  /* A log that drops nearly all entries unread could lose any of them. */
  if (coverage->trimmed_unread >= MANY_TRIES &&
      !is_much_of(counts->elements - coverage->trimmed_unread, counts->elements))
    warnings_add(&result->warnings, warning_gap_if(true, WARNING_UNREAD_WRITES),
                 "%" PRIu32
                 " of the acknowledged entries were trimmed before any poll returned them; keep more",
                 coverage->trimmed_unread);
  if (index->has_final_read && coverage->missed > 0)
    warnings_add(&result->warnings,
                 warning_gap_if(is_much_of(coverage->missed, coverage->missed + coverage->in_final_read),
                                WARNING_UNREAD_WRITES),
                 "the final read did not reach %" PRIu32
                 " of the acknowledged entries, so they may have been lost after they were polled",
                 coverage->missed);
  if (index->appends_without_offset > 0)
    warnings_add(&result->warnings, WARNING_UNCHECKED_RESULTS,
                 "%" PRIu32 " of the acknowledged appends returned no offset, so a poll could skip them",
                 index->appends_without_offset);
  if (index->idle_deletes >= MANY_TRIES && index->deletes == 0)
    warnings_add(&result->warnings, warning_gap_if(true, WARNING_UNREAD_WRITES),
                 "all %" PRIu32
                 " deletes returned null, so no poll had to show one; return the offset of each change",
                 index->idle_deletes);
  if (index->redelivers && index->history->conventions.retention.kept > 0 && coverage->trimmed > 0)
    warnings_add(&result->warnings, WARNING_PARTIAL_CHECK,
                 "copies take up places in a log, so the number of entries that it keeps was not checked");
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
static char *why_vacuous(const struct log_index *index, const struct coverage *coverage,
                         const struct read_counts *counts) {
  struct bytes why = {0};
  if (index->has_final_read && counts->unconfirmed > 0)
    bytes_append_format(&why,
                        "no poll returned %" PRIu32
                        " of the acknowledged entries, and the final read does not prove them lost",
                        counts->unconfirmed);
  else if (counts->unconfirmed + coverage->trimmed_unread == counts->elements)
    bytes_append_format(&why, "nothing to check: no poll%s returned an acknowledged entry",
                        index->unrecorded_polls > 0 ? " whose result is in the file" : "");
  else if (index->has_final_read && coverage->in_final_read == 0 && coverage->missed == 0)
    bytes_append_format(&why, "all entries were trimmed before the final read; keep them for longer");
  else if (index->has_final_read && coverage->in_final_read == 0)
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

void log_conclude(const struct log_index *index, const uint32_t *places, struct check_result *result) {
  const struct coverage coverage = count_entries(index, places, &result->counts);
  for (enum log_flaw flaw = 0; flaw < LOG_FLAWS; flaw++)
    if (index->flaw_counts[flaw] > 0)
      result->verdict = VERDICT_INVALID;
  if (result->verdict == VERDICT_VALID &&
      (result->explanation = why_vacuous(index, &coverage, &result->counts)))
    result->verdict = VERDICT_VACUOUS;
  else
    describe(index, &coverage, result);
  if (result->verdict == VERDICT_VALID)
    add_warnings(index, &coverage, result);
}
