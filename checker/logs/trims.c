/* trims.c: decides whether a log was allowed to drop what its polls report as trimmed.
 *
 * A log drops its entries from the start, so the last entry before the first remaining offset decides. The
 * scope of a trim or a count is its log, or all logs if they share one. */
#include <stdlib.h>

#include "checker/logs/index.h"

/* An event of a scope, as a number that sorts by scope and then by time. */
typedef uint64_t scoped_event;

struct scoped_events {
  scoped_event *all; /* Sorted */
  uint32_t count;
};

/* A trim, together with all earlier ones of its scope. */
struct request {
  scoped_event invoked;
  struct log_trim furthest;
};

struct trimming {
  struct log_index *index;
  struct retention retention;
  struct request *requests; /* Sorted */
  struct scoped_events begun,
      ended; /* Of the appends that may have had an effect, and of those that succeeded */
};

static scoped_event event_in(const struct trimming *work, uint32_t log, uint32_t event) {
  return (uint64_t)(work->retention.is_shared ? NONE : log) << 32 | event;
}

static bool share_scope(scoped_event a, scoped_event b) {
  return a >> 32 == b >> 32;
}

/* It also sorts requests, which begin with their event. */
static int compare_events(const void *a, const void *b) {
  return COMPARE(*(const scoped_event *)a, *(const scoped_event *)b);
}

/* ---- Trims that were requested ---- */

static void sort_requests(struct trimming *work) {
  const struct log_trims *trims = &work->index->requested;
  struct request *requests = work->requests = xcalloc(trims->count + (size_t)1, sizeof *requests);
  for (uint32_t i = 0; i < trims->count; i++)
    requests[i] = (struct request){
        event_in(work, trims->all[i].log, log_invocation(work->index, trims->all[i].operation)),
        trims->all[i]};
  qsort(requests, trims->count, sizeof *requests, compare_events);
  for (uint32_t i = 1; i < trims->count; i++)
    if (share_scope(requests[i - 1].invoked, requests[i].invoked) &&
        requests[i - 1].furthest.first > requests[i].furthest.first)
      requests[i].furthest = requests[i - 1].furthest;
}

/* Returns the furthest trim that began before an event of its scope. Without one, its operation is NONE. */
static struct log_trim request_before(const struct trimming *work, scoped_event event) {
  const uint32_t rank = COUNT_WHILE(i, work->index->requested.count, work->requests[i].invoked < event);
  if (rank > 0 && share_scope(work->requests[rank - 1].invoked, event))
    return work->requests[rank - 1].furthest;
  return (struct log_trim){INT64_MIN, NONE, NONE};
}

/* ---- The number of entries that a log keeps ---- */

static void sort_appends(struct trimming *work, const uint32_t *places) {
  const struct log_index *index = work->index;
  struct scoped_events *begun = &work->begun, *ended = &work->ended;
  uint32_t *absent_after = log_absent_after(index);
  begun->all = xcalloc(index->append_count + (size_t)1, sizeof *begun->all);
  ended->all = xcalloc(index->append_count + (size_t)1, sizeof *ended->all);
  for (uint32_t i = 0; i < index->append_count; i++) {
    const struct operation *append = log_append_operation(index, i);
    /* An outage leaves many unknown outcomes, just when a restart may drop too much. */
    const bool is_absent = append->outcome == OUTCOME_INFO && places[i] == NONE &&
                           append->invoke_event >= absent_after[index->appends[i].log];
    if (append->outcome != OUTCOME_FAIL && !is_absent)
      begun->all[begun->count++] = event_in(work, index->appends[i].log, append->invoke_event);
    if (append->outcome == OUTCOME_OK)
      ended->all[ended->count++] = event_in(work, index->appends[i].log, append->complete_event);
  }
  free(absent_after);
  qsort(begun->all, begun->count, sizeof *begun->all, compare_events);
  qsort(ended->all, ended->count, sizeof *ended->all, compare_events);
}

static uint32_t count_before(const struct trimming *work, const struct scoped_events *events, uint32_t log,
                             uint32_t event) {
  const scoped_event from = event_in(work, log, 0), to = event_in(work, log, event);
  return COUNT_WHILE(i, events->count, events->all[i] < to) -
         COUNT_WHILE(i, events->count, events->all[i] < from);
}

/* Returns true if enough appends may have come between this one and the end of the poll. */
static bool may_be_displaced(const struct trimming *work, const struct log_trim *answer, uint32_t append) {
  const uint32_t begun = count_before(work, &work->begun, answer->log,
                                      log_completion(work->index, answer->operation)),
                 earlier = count_before(work, &work->ended, answer->log, log_invocation(work->index, append));
  assert(earlier <= begun);
  /* The difference includes the append itself. Copies displace entries too, and cannot be counted. */
  return work->index->redelivers || begun - earlier > work->retention.kept;
}

/* ---- Answers ---- */

static void check_answer(const struct trimming *work, const struct log_trim *answer) {
  struct log_index *index = work->index;
  const struct log *log = &index->logs[answer->log];
  const uint32_t rank = log_rank(log, answer->first), answered = log_completion(index, answer->operation);
  /* An entry without an append is reported as such. */
  if (rank == 0 || log->entries[rank - 1].append == NONE)
    return;
  const struct log_entry *last = &log->entries[rank - 1];
  const struct log_trim own = request_before(work, event_in(work, answer->log, answered)),
                        of_all = request_before(work, event_in(work, NONE, answered)),
                        request = own.first > of_all.first ? own : of_all;
  const uint32_t append = log_appender(index, last->append);
  const bool has_expired =
      log_invocation(index, append) < answered &&
      (work->retention.is_any || (work->retention.kept > 0 && may_be_displaced(work, answer, append)));
  if (last->offset >= request.first && !has_expired)
    log_report(index, LOG_DROPPED,
               (struct log_finding){answer->log,
                                    {answer->operation, answer->first},
                                    log_witness(index, last),
                                    {request.operation, request.first}});
}

void log_check_trims(struct log_index *index, const uint32_t *places) {
  struct trimming work = {index, index->history->conventions.retention};
  if (index->reported.count == 0)
    return;
  sort_requests(&work);
  if (work.retention.kept > 0)
    sort_appends(&work, places);
  for (uint32_t i = 0; i < index->reported.count; i++)
    check_answer(&work, &index->reported.all[i]);
  free(work.requests);
  free(work.begun.all);
  free(work.ended.all);
}
