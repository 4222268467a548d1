#include "checker/anomaly/reads.h"

#include <stdlib.h>

#include "checker/anomaly/nodes.h"

/* If no nodes are recorded, fewer reads than this may all have gone to replicas that lag. */
#define USUAL_NODES 5u

static const struct observation *observed(const struct read_case *read, uint32_t at) {
  assert(at < read->cell.count);
  return &read->cell.observations[at];
}

static const struct operation *operation_of(const struct read_case *read, uint32_t at) {
  return at == NOT_ANY ? NULL : read->provenances[at].operation;
}

/* Returns true if the value gives the result of `reader`. */
static bool fits(const struct observation *reader, uint32_t value) {
  return value != NOT_ANY && (reader->seen != NOT_ANY ? value == reader->seen : value != reader->refused);
}

/* Returns the last write that began before the event and fits the result of `reader`, or NOT_ANY. */
static uint32_t last_source(const struct read_case *read, uint32_t reader, uint32_t event) {
  for (uint32_t i = read->cell.count; i-- > 0;)
    if (i != reader && observed(read, i)->invoke < event &&
        fits(observed(read, reader), observed(read, i)->written))
      return i;
  return NOT_ANY;
}

/* Returns the last observation that showed or left another value before the reader began, or NOT_ANY. */
static uint32_t last_objection(const struct read_case *read) {
  const struct observation *reader = observed(read, read->reader);
  for (uint32_t i = read->reader; i-- > 0;) {
    const uint32_t value = observation_value_after(observed(read, i));
    if (observed(read, i)->complete < reader->invoke && value != NOT_ANY && !fits(reader, value))
      return i;
  }
  return NOT_ANY;
}

/* ---- Failed writes ---- */

/* Returns true if the client had a response for `first`, of any kind, before `second` began. */
static bool ended_before(const struct read_case *read, uint32_t first, uint32_t second) {
  const struct operation *a = operation_of(read, first), *b = operation_of(read, second);
  return b && (!a || a->complete_event < b->invoke_event);
}

/* Returns true if a write of the value, even a failed one, can have run after `since` began and before the
 * event. With `is_late`, that includes a write that had timed out earlier. */
static bool may_be_written(const struct read_case *read, uint32_t value, uint32_t since, uint32_t event,
                           bool is_late) {
  for (uint32_t i = 0; i < read->cell.count && observed(read, i)->invoke < event; i++) {
    const struct observation *write = observed(read, i);
    if ((write->written == value || write->attempted == value) &&
        (!ended_before(read, i, since) ||
         (is_late && write->written == value && write->complete == NO_EVENT)))
      return true;
  }
  return false;
}

/* Returns true if the history rules out that the failed write replaced the value of `objection`: it came too
 * early, its condition did not hold, or that value was still there afterwards. */
static bool had_no_effect(const struct read_case *read, uint32_t failed, uint32_t objection) {
  if (objection == NOT_ANY)
    return false;
  const uint32_t value = observation_value_after(observed(read, objection)),
                 expected = observed(read, failed)->expected, end = observed(read, read->reader)->complete;
  if (ended_before(read, failed, objection) ||
      (expected != NOT_ANY && expected != value && !may_be_written(read, expected, objection, end, false)))
    return true;
  for (uint32_t i = read->reader; i < read->cell.count; i++)
    if (observed(read, i)->invoke > end && observed(read, i)->seen == value)
      return !may_be_written(read, value, failed, observed(read, i)->complete, true);
  return false;
}

/* Returns the last failed or half-done write that would explain the result, or NOT_ANY. */
static uint32_t find_attempt(const struct read_case *read, uint32_t objection) {
  const struct observation *reader = observed(read, read->reader);
  for (uint32_t i = read->cell.count; i-- > 0;) {
    const struct observation *attempt = observed(read, i);
    const bool is_done = attempt->written != NOT_ANY && attempt->complete < reader->invoke;
    if (i != read->reader && attempt->invoke < reader->complete && fits(reader, attempt->attempted) &&
        !is_done && !had_no_effect(read, i, objection))
      return i;
  }
  return NOT_ANY;
}

/* Like find_attempt(), but also for the calls that the clash assumes to have seen the same write as the
 * reader. */
static uint32_t find_attempt_in(const struct read_case *read, const struct clash *clash) {
  const uint32_t readers[] = {read->reader, clash->kind == CLASH_TAKEN_TWICE ? clash->witness : clash->proof};
  struct read_case one = *read;
  uint32_t attempt = NOT_ANY;
  for (size_t i = 0; i < ARRAY_SIZE(readers) && attempt == NOT_ANY && readers[i] != NOT_ANY; i++) {
    one.reader = readers[i];
    attempt = find_attempt(&one, last_objection(&one));
  }
  return attempt;
}

/* Returns true if the reader is a refused write whose value is the next thing to be read, as after a hidden
 * retry. */
static bool took_effect_itself(const struct read_case *read) {
  const struct observation *reader = observed(read, read->reader);
  for (uint32_t i = read->reader; i < read->cell.count && reader->written == NOT_ANY; i++)
    if (observed(read, i)->invoke > reader->complete && observed(read, i)->seen != NOT_ANY)
      return observed(read, i)->seen == reader->attempted;
  return false;
}

/* ---- Whether a missed write is gone ---- */

static uint32_t missed_write(const struct read_case *read, const struct clash *clash) {
  return observed(read, clash->witness)->written != NOT_ANY ? clash->witness : clash->source;
}

/* What the operations from the reader on show. */
struct aftermath {
  uint32_t misses;        /* Results like the reader's that no later write explains */
  struct key_table nodes; /* The nodes that gave them */
  bool survives;          /* The write left a trace, or the misses went on after a newer write */
  bool is_extended;       /* A later write was applied to the old state */
  bool is_final;          /* All results are misses */
};

/* For each value: the invocation of the first write of it that may follow the missed one, or NO_EVENT. A
 * write that needs the missed value does not count. */
static uint32_t *find_rewrites(const struct read_case *read, const struct clash *clash) {
  const struct observation *reader = observed(read, read->reader), *witness = observed(read, clash->witness);
  const uint32_t missed = observation_value_after(witness);
  uint32_t *first = xmalloc(read->cell.value_count * sizeof *first);
  for (uint32_t value = 0; value < read->cell.value_count; value++)
    first[value] = NO_EVENT;
  for (uint32_t i = read->cell.count; i-- > 0;) {
    const struct observation *write = observed(read, i);
    if (write->written != NOT_ANY && write->invoke > witness->complete && write->complete > reader->invoke &&
        (fits(reader, write->written) || (write->seen != missed && write->expected != missed)))
      first[write->written] = write->invoke;
  }
  return first;
}

static struct aftermath follow(const struct read_case *read, const struct clash *clash) {
  const struct observation *reader = observed(read, read->reader), *witness = observed(read, clash->witness);
  uint32_t *rewrites = find_rewrites(read, clash), first_change = NO_EVENT, overwritten = NO_EVENT;
  for (uint32_t value = 0; value < read->cell.value_count; value++)
    first_change = rewrites[value] < first_change ? rewrites[value] : first_change;
  struct aftermath after = {.is_final = true};
  for (uint32_t i = 0; i < read->cell.count; i++) {
    const struct observation *one = observed(read, i);
    if (one->complete < reader->invoke || one->complete == NO_EVENT)
      continue;
    const bool is_old = one->seen != NOT_ANY && rewrites[one->seen] > one->complete;
    if (i == read->reader || (is_old && fits(reader, one->seen) && one->invoke > witness->complete)) {
      after.misses++;
      after.survives |= one->invoke > overwritten;
      after.is_extended |= read->provenances[i].extended > witness->complete;
      *key_table_place(&after.nodes, (uint32_t)operation_of(read, i)->node) = 0;
    } else {
      after.survives |= is_old && !fits(reader, one->seen);
      after.survives |=
          one->refused != NOT_ANY && one->refused == reader->seen && first_change > one->complete;
      after.is_final &= one->written == NOT_ANY && (one->seen == NOT_ANY || is_old);
    }
    if (one->written != NOT_ANY && i > read->reader && one->complete < overwritten)
      overwritten = one->complete;
  }
  free(rewrites);
  return after;
}

static bool was_read(const struct read_case *read, uint32_t witness) {
  const struct observation *write = observed(read, witness);
  for (uint32_t i = 0; i < read->reader; i++)
    if (observed(read, i)->complete > write->invoke &&
        observed(read, i)->seen == observation_value_after(write))
      return true;
  return false;
}

/* Returns true if the misses are more than a lagging replica or a single bad read. */
static bool is_missed_everywhere(const struct read_case *read, const struct clash *clash,
                                 const struct aftermath *after) {
  const struct operation *reader = operation_of(read, read->reader),
                         *witness = operation_of(read, clash->witness);
  const bool ends_empty = after->is_final && observed(read, read->reader)->seen == read->cell.initial;
  const bool has_crashed = witness && nodes_crashed_between(read->history, witness->invoke_time_ns,
                                                            reader->complete_time_ns),
             is_lasting = after->misses > 1 || ends_empty || has_crashed;
  if (reader->node < 0)
    return after->is_final && is_lasting &&
           (has_crashed || after->misses >= USUAL_NODES || !was_read(read, clash->witness));
  const struct serving_nodes nodes =
      nodes_compare(read->history, reader, operation_of(read, missed_write(read, clash)), &after->nodes);
  return nodes.are_all_listed && (is_lasting || nodes.is_holder_retired);
}

/* Returns true if the witness read a newer write than the reader did, even if the witness's own result was
 * stale. */
static bool is_newer(const struct read_case *read, const struct clash *clash) {
  const struct observation *source = observed(read, clash->source);
  const uint32_t older = clash->proof != NOT_ANY ? clash->proof : clash->writer;
  return clash->kind == CLASH_OVERWRITTEN &&
         (older == NOT_ANY || observed(read, older)->complete < source->invoke) &&
         source->written != read->cell.initial &&
         last_source(read, clash->witness, source->invoke) == NOT_ANY;
}

static bool is_gone(const struct read_case *read, const struct clash *clash) {
  struct aftermath after = follow(read, clash);
  assert(after.misses > 0);
  const bool gone = !after.survives && (after.is_extended || is_missed_everywhere(read, clash, &after));
  key_table_free(&after.nodes);
  return gone;
}

/* ---- The names ---- */

/* Names a result that is not the initial value, and that no write can have produced in time. */
static enum anomaly name_unwritten(const struct read_case *read, struct diagnosis *diagnosis) {
  const uint32_t objection = last_objection(read), likely = find_attempt(read, objection),
                 failed = likely != NOT_ANY ? likely : find_attempt(read, NOT_ANY);
  if (failed != NOT_ANY) {
    const bool is_certain = !read->provenances[failed].is_vague;
    diagnosis_remark(diagnosis, is_certain ? REMARK_FAILED : REMARK_SUSPECT, operation_of(read, failed));
    return is_certain ? ANOMALY_DIRTY_READ : ANOMALY_NONE;
  }
  if (observed(read, read->reader)->seen == NOT_ANY)
    return ANOMALY_NONE;
  if (last_source(read, read->reader, NO_EVENT) == NOT_ANY)
    return ANOMALY_UNWRITTEN_VALUE;
  return read->is_initial_known || objection != NOT_ANY ? ANOMALY_FUTURE_READ : ANOMALY_NONE;
}

/* Names a result that shows a state which had been replaced. */
static enum anomaly name_outdated(const struct read_case *read, const struct clash *clash,
                                  struct diagnosis *diagnosis) {
  const struct observation *reader = observed(read, read->reader), *witness = observed(read, clash->witness);
  const struct operation *attempt = operation_of(read, find_attempt_in(read, clash));
  if (attempt)
    diagnosis_remark(diagnosis, attempt->outcome == OUTCOME_FAIL ? REMARK_SUSPECT : REMARK_UNFINISHED,
                     attempt);
  if (attempt || took_effect_itself(read))
    return ANOMALY_NONE;
  diagnosis->witness = operation_of(read, clash->witness);
  if (reader->written != NOT_ANY && witness->written != NOT_ANY && reader->seen != NOT_ANY &&
      reader->seen == witness->seen)
    return ANOMALY_LOST_UPDATE;
  const uint32_t missed = missed_write(read, clash);
  if (missed == NOT_ANY)
    return ANOMALY_NON_MONOTONIC_READ;
  const struct operation *write = operation_of(read, missed);
  const bool is_unacknowledged = write && write->outcome == OUTCOME_INFO;
  if (is_unacknowledged)
    diagnosis_remark(diagnosis, REMARK_UNACKNOWLEDGED, write);
  if ((missed == clash->witness || is_newer(read, clash)) && is_gone(read, clash))
    return is_unacknowledged ? ANOMALY_DIRTY_READ : ANOMALY_LOST_WRITE;
  const bool follows_read = missed != clash->witness && clash->kind == CLASH_OVERWRITTEN;
  return !follows_read && observed(read, missed)->complete < reader->invoke ? ANOMALY_STALE_READ
                                                                            : ANOMALY_NON_MONOTONIC_READ;
}

/* Adds the write that a read of the counterexample saw, unless it has one. */
static void remark_source(const struct read_case *read, uint32_t reader, struct diagnosis *diagnosis) {
  const struct observation *one = observed(read, reader);
  for (uint32_t i = 0; i < read->cell.count; i++)
    if (read->provenances[i].is_shown && observed(read, i)->written == one->seen)
      return;
  const uint32_t source = last_source(read, reader, one->complete);
  if (operation_of(read, source) && !read->provenances[source].is_vague &&
      (diagnosis->is_contradicted || operation_of(read, source)->outcome == OUTCOME_INFO))
    diagnosis_remark(diagnosis, REMARK_SOURCE, operation_of(read, source));
}

struct diagnosis read_diagnose(const struct read_case *read) {
  const struct observation *reader = observed(read, read->reader);
  struct diagnosis diagnosis = {0};
  if (reader->complete == NO_EVENT || (reader->seen == NOT_ANY && reader->refused == NOT_ANY))
    return diagnosis;
  const struct clash clash = cell_examine(&read->cell, read->reader);
  const bool is_unwritten =
      !fits(reader, read->cell.initial) && last_source(read, read->reader, reader->complete) == NOT_ANY;
  diagnosis.is_contradicted = is_unwritten || clash.witness != NOT_ANY;
  if (diagnosis.is_contradicted)
    diagnosis.anomaly =
        is_unwritten ? name_unwritten(read, &diagnosis) : name_outdated(read, &clash, &diagnosis);
  for (uint32_t i = 0, tried = 0; i < read->cell.count && tried < REMARKS_MAX; i++)
    if (read->provenances[i].is_shown && observed(read, i)->seen != NOT_ANY &&
        observed(read, i)->seen != read->cell.initial) {
      remark_source(read, i, &diagnosis);
      tried++;
    }
  return diagnosis;
}
