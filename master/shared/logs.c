/* logs.c: stores entries in a sequence of append-only log files.
 *
 *   reading       list ─▶ find the log with the next entry ─▶ read it ─▶ list …, until no entry is left
 *   taking over   write a marker (FENCE_LOOK) ─▶ read all logs, including the open one
 *                 ─▶ record its end in a file name ─▶ start a new log */
#include "master/shared/journal_internal.h"

#include <inttypes.h>
#include <stdio.h>

#include "master/bugs.h"

#define LOGS "logs"
#define EPOCHS "epochs"

static bool has_epochs(const struct shared_journal *journal) {
  return journal->options.fence == FENCE_EPOCH || journal->options.fence == FENCE_LOOK;
}

static bool has_ranges(const struct shared_journal *journal) {
  return journal->options.fence == FENCE_NAMES || journal->options.fence == FENCE_QUIET;
}

static void logs_leave(struct shared_journal *journal) {
  if (journal->logs.file)
    store_of(journal)->close(journal->logs.file);
  journal->logs.file = NULL;
}

/* ---- Reading ---- */

static void find_next(struct shared_journal *journal);

/* Returns true if this pass also reads the log that is still being written. */
static bool reads_all(const struct shared_journal *journal) {
  return journal->elected_term != 0 && (journal->options.fence != FENCE_QUIET || journal->logs.is_quiet);
}

/* Finishes a pass over the logs. With FENCE_QUIET, an elected node first waits for a period in which no log
 * is completed, and restarts that period if one is. */
static void end_pass(struct shared_journal *journal) {
  struct logs *logs = &journal->logs;
  if (journal->elected_term == 0 || reads_all(journal)) {
    journal_read(journal);
    return;
  }
  logs->is_quiet = logs->quiet_from == journal->next_index;
  logs->quiet_from = journal->next_index;
  if (logs->is_quiet)
    find_next(journal);
  else
    journal_wait(journal, journal->options.quiet_ns);
}

/* Handles a complete log that ends early. This node cannot skip the missing entries, because other nodes may
 * have applied them, so it keeps retrying. */
static void handle_short_log(struct shared_journal *journal) {
  const struct log_place *place = &journal->reading.place;
  log_warn("the shared log %s ends before entry %" PRIu64, place->name, journal->next_index);
  journal_wait(journal, journal->options.poll_ns);
}

static void read_on(struct shared_journal *journal);

static void on_read(void *owner, int status, const void *data, size_t size) {
  struct shared_journal *journal = owner;
  struct reading *reading = &journal->reading;
  if (!journal_end_request(journal))
    return;
  if (status == ERR_NOT_FOUND) { /* the log was renamed or deleted after the listing */
    find_next(journal);
    return;
  }
  if (status != 0) {
    journal_wait(journal, journal->options.poll_ns);
    return;
  }
  bytes_append(&reading->bytes, data, size);
  reading->offset += size;
  if (!journal_apply_read(journal))
    return;
  if (journal->next_index >= reading->place.end)
    find_next(journal);
  else if (size == journal->options.limits->shared_read_bytes)
    read_on(journal);
  else if (reading->place.end == LOG_OPEN)
    end_pass(journal);
  else
    handle_short_log(journal);
}

static void read_on(struct shared_journal *journal) {
  const struct reading *reading = &journal->reading;
  journal_begin_store_request(journal);
  store_of(journal)->read(store_of(journal)->context, LOGS, reading->place.name, reading->offset,
                          journal->options.limits->shared_read_bytes, on_read, journal);
}

static void on_listed(void *owner, int status, const char *const *names, size_t count) {
  struct shared_journal *journal = owner;
  struct reading *reading = &journal->reading;
  if (!journal_end_request(journal))
    return;
  bytes_clear(&reading->bytes);
  reading->offset = 0;
  if (status != 0)
    journal_wait(journal, journal->options.poll_ns);
  else if (log_find(journal->options.fence, names, count, journal->next_index, reads_all(journal),
                    &reading->place))
    read_on(journal);
  else
    end_pass(journal);
}

static void find_next(struct shared_journal *journal) {
  journal_begin_store_request(journal);
  store_of(journal)->list(store_of(journal)->context, LOGS, on_listed, journal);
}

/* Continues after the marker is written. An old primary checks for markers after each write, so it either
 * sees this one or finished its write before this node reads the logs. */
static void on_marked(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status != 0) {
    journal_yield(journal, "cannot write the marker for this term");
    return;
  }
  journal->logs.marked_term = journal->elected_term;
  find_next(journal);
}

static void logs_read(struct shared_journal *journal) {
  const struct shared_store *store = journal->world->shared_store;
  char name[24];
  if (journal->elected_term == 0 || journal->options.fence != FENCE_LOOK ||
      journal->logs.marked_term == journal->elected_term) {
    find_next(journal);
    return;
  }
  snprintf(name, sizeof name, "%" PRIu64, journal->elected_term);
  journal_begin_store_request(journal);
  store->put(store->context, EPOCHS, name, NULL, 0, on_marked, journal);
}

/* -- Checking for a newer primary ------------------------------------------------------------------------ */

static bool is_newer_term(const struct shared_journal *journal, const char *const *names, size_t count) {
  uint64_t term;
  for (size_t i = 0; i < count; i++)
    if (sscanf(names[i], "%" SCNu64, &term) == 1 && term > journal->elected_term)
      return true;
  return false;
}

/* -- Taking over, and starting a new log ----------------------------------------------------------------- */

static void on_new_log(void *owner, int status, struct shared_file *file) {
  struct shared_journal *journal = owner;
  struct logs *logs = &journal->logs;
  if (!journal_end_request(journal)) {
    if (file)
      store_of(journal)->close(file);
    return;
  }
  if (status != 0) {
    journal_yield(journal, "cannot create a log");
    return;
  }
  logs->file = file;
  if (!journal->is_primary)
    journal_lead(journal);
  else if (journal->writing.count > 0)
    logs_layout.write(journal);
  else
    journal_rested(journal);
}

/* Returns the index of the first entry of the next log, which is the first unwritten entry. */
static uint64_t next_start(const struct shared_journal *journal) {
  if (journal->writing.count > 0)
    return journal->writing.entries[0].index;
  return journal->waiting.count > 0 ? journal->waiting.entries[0].index : journal->next_index;
}

static void begin_log(struct shared_journal *journal, uint64_t before) {
  struct logs *logs = &journal->logs;
  const enum shared_fence fence = journal->options.fence;
  enum shared_open how = SHARED_EMPTY; /* like Alluxio, ignore that another node may have the file open */
  logs_leave(journal);
  logs->start = next_start(journal);
  logs->offset = 0;
  if (has_epochs(journal)) {
    log_name_epoch(journal->elected_term, before, logs->start, logs->name);
    how = SHARED_NEW;
  } else if (fence == FENCE_NONE) {
    snprintf(logs->name, sizeof logs->name, "log");
    logs->offset = journal->reading.offset - journal->reading.bytes.size;
    how = SHARED_AS_IS;
  } else {
    log_name_range(logs->start, LOG_OPEN, logs->name);
  }
  journal_begin_store_request(journal);
  store_of(journal)->open(store_of(journal)->context, LOGS, logs->name, how, on_new_log, journal);
}

static void on_completed(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status == 0)
    begin_log(journal, 0);
  else
    journal_wait(journal, journal->options.poll_ns); /* another node may have renamed the log; retry later */
}

/* Completes the open log, whichever node is writing it, by renaming it to include its end index. */
static void complete(struct shared_journal *journal, const struct log_place *open) {
  char name[LOG_NAME_SIZE];
  const uint64_t end = next_start(journal);
  if (open->start == end) {
    begin_log(journal, 0); /* the log is empty */
    return;
  }
  log_name_range(open->start, end, name);
  journal_begin_store_request(journal);
  store_of(journal)->rename(store_of(journal)->context, LOGS, open->name, name, on_completed, journal);
}

static void on_last_listed(void *owner, int status, const char *const *names, size_t count) {
  struct shared_journal *journal = owner;
  struct log_place last;
  if (!journal_end_request(journal))
    return;
  if (status != 0)
    journal_yield(journal, "cannot list the logs");
  else if (has_epochs(journal) && log_newest_term(names, count) > journal->elected_term)
    journal_yield(journal, "a newer primary has taken over");
  else if (has_epochs(journal))
    begin_log(journal, log_newest_term(names, count));
  else if (has_ranges(journal) && log_find(journal->options.fence, names, count, UINT64_MAX, true, &last))
    complete(journal, &last);
  else
    begin_log(journal, 0);
}

static void logs_take_over(struct shared_journal *journal) {
  journal_begin_store_request(journal);
  store_of(journal)->list(store_of(journal)->context, LOGS, on_last_listed, journal);
}

/* Ends the primary's current log and starts its next one. */
static void rotate(struct shared_journal *journal) {
  struct log_place own = {.start = journal->logs.start, .end = LOG_OPEN};
  snprintf(own.name, sizeof own.name, "%s", journal->logs.name);
  if (has_epochs(journal))
    begin_log(journal, journal->elected_term);
  else
    complete(journal, &own);
}

/* Rotates a non-empty log if nothing was written for one poll interval, so that standbys can read its
 * entries. FENCE_NONE never rotates. */
static void logs_rest(struct shared_journal *journal) {
  const bool is_idle = journal_now_ns(journal) - journal->logs.written_ns >= journal->options.poll_ns;
  if (is_idle && journal->logs.offset > 0 && journal->options.fence != FENCE_NONE)
    rotate(journal);
  else
    journal_rested(journal);
}

/* ---- Writing ---- */

static void on_looked(void *owner, int status, const char *const *names, size_t count) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status != 0)
    journal_yield(journal, "cannot check for a newer primary");
  else if (is_newer_term(journal, names, count) &&
           !(bug_active(BUG_LATE_ANSWER) && journal->writing.count > 0))
    journal_yield(journal, "a newer primary has taken over");
  else if (journal->writing.count > 0)
    journal_written(journal, 0);
  else
    journal_looked(journal);
}

static void logs_look(struct shared_journal *journal) {
  journal_begin_store_request(journal);
  store_of(journal)->list(store_of(journal)->context, EPOCHS, on_looked, journal);
}

static void on_written(void *owner, int status) {
  struct shared_journal *journal = owner;
  struct logs *logs = &journal->logs;
  if (!journal_end_request(journal))
    return;
  const bool failed = status != 0 && status != ERR_NO_SPACE;
  if (status == 0 || (failed && bug_active(BUG_OUT_OF_STEP))) {
    logs->offset += journal->writing.records.size;
    logs->written_ns = journal_now_ns(journal);
  }
  if (status == 0 && journal->options.fence == FENCE_LOOK)
    logs_look(journal);
  else if (failed && bug_active(BUG_OUT_OF_STEP))
    logs_layout.write(journal);
  else if (failed && bug_active(BUG_GAP_AFTER_ERROR))
    begin_log(journal, 0);
  else if (failed && has_ranges(journal))
    logs_take_over(journal); /* like Alluxio, complete the open log even if it is another node's by now */
  else
    journal_written(journal, status);
}

static void logs_write(struct shared_journal *journal) {
  struct logs *logs = &journal->logs;
  const struct bytes *records = &journal->writing.records;
  const struct iovec vector = {records->data, records->size};
  if (logs->offset > journal->options.log_size && journal->options.fence != FENCE_NONE) {
    rotate(journal);
    return;
  }
  journal_begin_store_request(journal);
  store_of(journal)->write(logs->file, logs->offset, &vector, 1, on_written, journal);
}

/* -- Garbage collection ---------------------------------------------------------------------------------- */

static void logs_collect(struct shared_journal *journal);

static void on_removed(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status == 0 || status == ERR_NOT_FOUND)
    logs_collect(journal);
  else
    journal_collected(journal);
}

static void on_old_listed(void *owner, int status, const char *const *names, size_t count) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  const char *covered =
      status == 0 ? log_find_covered(journal->options.fence, names, count, journal->kept.index) : NULL;
  if (!covered) {
    journal_collected(journal);
    return;
  }
  journal_begin_store_request(journal);
  store_of(journal)->remove(store_of(journal)->context, LOGS, covered, on_removed, journal);
}

static void logs_collect(struct shared_journal *journal) {
  journal_begin_store_request(journal);
  store_of(journal)->list(store_of(journal)->context, LOGS, on_old_listed, journal);
}

static const char *const directories[] = {LOGS, EPOCHS, CHECKPOINTS, NULL};

const struct log_layout logs_layout = {.directories = directories,
                                       .read = logs_read,
                                       .take_over = logs_take_over,
                                       .write = logs_write,
                                       .look = logs_look,
                                       .rest = logs_rest,
                                       .collect = logs_collect,
                                       .leave = logs_leave};
