/* index.h: what a history shows about its logs. Operations are named by their positions, or NONE. */
#ifndef ASSAY_CHECKER_LOGS_INDEX_H
#define ASSAY_CHECKER_LOGS_INDEX_H

#include "checker/checker.h"
#include "checker/common/intern.h"
#include "histories/values/log_call.h"

/* An append, one send of several, or a delete that may have changed something. Appends are numbered in the
 * order of their invocations. */
struct log_append {
  struct text value;
  int64_t offset; /* Valid if `has_offset`, which is a proof only if the operation succeeded */
  uint32_t operation, log;
  uint32_t previous; /* The same operation's last earlier send to this log, or NONE */
  bool has_offset, is_delete;
};

/* An offset that is known to be taken. If it has several values, this is the first. */
struct log_entry {
  int64_t offset;
  struct text value;
  uint32_t
      append;    /* The number of the value's append. It has failed only if all appends of the value have. */
  uint32_t poll; /* Of those that returned the entry, the first to complete */
  bool is_acknowledged, is_contested;
  bool is_in_load, is_in_final_read; /* Which polls returned it */
};

/* Where a poll had to continue in one log, and what it returned from there on. */
struct log_span {
  int64_t from, end; /* `end` follows the last entry, and equals `from` if there is none */
  int64_t position;  /* The `from` that `anchor` set. A failed poll may have moved the consumer on. */
  uint32_t count;    /* Of entries */
  uint32_t log, poll;
  uint32_t list;   /* Which of the poll's lists it is, as in `keys` of struct log_reader */
  uint32_t anchor; /* The earlier poll or the assignment that set `position`; NONE if the poll itself did */
  bool is_final;
  bool is_adrift; /* The poll could begin anywhere, so `from` is its first entry */
  bool is_shared; /* It stands for a consumer's poll of all its logs, and `anchor` is the assignment */
};

/* A trim, or a poll's answer that the offsets before `first` are gone. */
struct log_trim {
  int64_t first;
  uint32_t log; /* NONE for a trim without a key, which applies to all */
  uint32_t operation;
};

struct log_trims {
  struct log_trim *all;
  uint32_t count, capacity;
};

struct log {
  struct text key;
  struct log_entry *entries; /* Sorted by offset */
  uint32_t count, capacity;
  int64_t first;        /* The highest offset that a poll has named as the first, or INT64_MIN */
  uint32_t last_append; /* While appends are read */
  uint32_t *deletes;    /* Those that may explain a null at an offset that none has returned */
  uint32_t delete_count, delete_capacity;
  uint32_t acknowledged;    /* While polls are read: the entries that are sorted already */
  struct key_table offsets; /* While polls are read: the other entries */
  struct key_table appends; /* By a hash of the value */
  struct key_table
      ends; /* See log_end_at(): the last empty span of a final poll, unless a retry failed or got further */
};

/* The kinds of violation. The first that a history has is the one to report. */
enum log_flaw {
  LOG_HOLE,
  LOG_CONFLICT,
  LOG_SHORT,
  LOG_DROPPED,
  LOG_UNWRITTEN,
  LOG_FAILED,
  LOG_FUTURE,
  LOG_LATE,
  LOG_SWAPPED,
  LOG_DIVERGED,
  LOG_DUPLICATE,
  LOG_BACK,
  LOG_SKIP,
  LOG_FLAWS
};

/* An operation that shows a value at an offset. */
struct log_observation {
  uint32_t operation;
  int64_t offset;
  struct text value;
};

struct log_finding {
  uint32_t log;
  struct log_observation blamed,
      other;                     /* For a span without entries, `blamed` has its `from` and no value. */
  struct log_observation anchor; /* As in struct log_span, with the offset before `position` */
};

struct log_index {
  const struct history *history;
  bool redelivers, is_stream;
  struct text_table keys;
  struct history *texts; /* Owns the keys that had to be rewritten */
  struct bytes scratch;
  struct log *logs; /* In the order of `keys` */
  uint32_t log_capacity;
  struct log_span *spans;
  uint32_t span_count, span_capacity;
  struct log_append *appends;
  uint32_t append_count, append_capacity;
  struct log_trims requested, reported;
  uint32_t acknowledged, appends_without_offset; /* Of the successful appends */
  uint32_t idle_deletes, deletes; /* The successful ones that changed nothing, and the others */
  uint32_t polls, final_polls;    /* The successful ones */
  bool has_final_read;            /* One was attempted */
  uint32_t first_doubt; /* When the first poll of a consumer began whose result is unknown, as an event */
  bool has_subscriptions, has_steps;
  uint32_t unrecorded_polls; /* They succeeded, but the file lacks their results */
  int64_t first_unrecorded_ns, last_unrecorded_ns;
  uint32_t flaw_counts[LOG_FLAWS];
  struct log_finding findings[LOG_FLAWS]; /* The first of each kind */
};

/* Reads the history, and reports the flaws that need no more than that. The caller sets the first three
 * members, and calls log_index_free() in any case. Returns ERR_BAD_INPUT for an operation of the wrong form.
 */
int log_index_fill(struct log_index *index, struct error *error);
void log_index_free(struct log_index *index);

/* Returns the number of the log with this key, which is JSON. The log is added if it is new. */
uint32_t log_number(struct log_index *index, struct text key);
/* Returns the number of entries before an offset. */
uint32_t log_rank(const struct log *log, int64_t offset);
/* Returns the operation that first proved the entry to be at its offset. */
struct log_observation log_witness(const struct log_index *index, const struct log_entry *entry);

static inline struct log_observation log_anchor(const struct log_span *span) {
  return (struct log_observation){span->anchor, span->position - (span->position > INT64_MIN)};
}

/* Returns the operation of an append, or NONE for NONE. */
static inline uint32_t log_appender(const struct log_index *index, uint32_t append) {
  return append == NONE ? NONE : index->appends[append].operation;
}

static inline const struct operation *log_append_operation(const struct log_index *index, uint32_t append) {
  return &index->history->operations[index->appends[append].operation];
}

/* Returns true if the entry's append has an unknown outcome, and has recorded another offset. */
static inline bool log_is_recorded_elsewhere(const struct log_index *index, const struct log_entry *entry) {
  const struct log_append *append = &index->appends[entry->append];
  return append->has_offset && !append->is_delete && append->offset != entry->offset &&
         log_append_operation(index, entry->append)->outcome == OUTCOME_INFO;
}

static inline uint32_t log_invocation(const struct log_index *index, uint32_t operation) {
  return index->history->operations[operation].invoke_event;
}

static inline uint32_t log_completion(const struct log_index *index, uint32_t operation) {
  return index->history->operations[operation].complete_event;
}

/* Returns the entry of `ends` for a poll from this offset. It is that of the node, and operations that name
 * none share one. In a stream it is that of the subscription, because a new one may get what the old one
 * lacks. */
static inline uint32_t *log_end_at(const struct log_index *index, struct log *log, uint32_t poll,
                                   int64_t from) {
  const struct operation *operation = &index->history->operations[poll];
  const int64_t subscription[] = {operation->process, from};
  return key_table_place(&log->ends, index->is_stream ? checksum(subscription, sizeof subscription)
                                                      : (uint32_t)operation->node);
}

void log_report(struct log_index *index, enum log_flaw flaw, struct log_finding finding);

void log_add_entry(struct log *log, struct log_entry entry);
void log_sort_entries(struct log *log);
/* Reports that `second` shows another value than the entry, unless an earlier operation has. */
void log_report_conflict(struct log_index *index, uint32_t log, struct log_entry *entry,
                         struct log_observation second);
/* Returns the canonical form of JSON. It is valid until the next call. */
struct text log_canonical(struct log_index *index, struct text json);

/* appends.c: takes the operation's first call and all that follow. Returns NULL, or what is wrong. */
const char *log_take_appends(struct log_index *index, uint32_t position, struct log_call *call);
/* Sorts the acknowledged entries. Call it between the appends and the polls. */
void log_settle_appends(struct log_index *index, uint32_t number);
/* Returns the number of a value's append, or NONE. Deletes have no value. */
uint32_t log_find_append(struct log_index *index, const struct log *log, struct text value);
/* Gives the nulls that only polls have shown their deletes. Call it once the entries are sorted. */
void log_match_deletes(struct log_index *index, struct log *log);

/* polls.c: takes all operations but the appends. Returns NULL, or what is wrong with `*failed`. */
const char *log_take_polls(struct log_index *index, uint32_t *failed);

/* result.c: counts the entries, and sets the verdict with its texts and warnings. `places` has the entry at
 * which each append was first found. */
void log_conclude(const struct log_index *index, const uint32_t *places, struct check_result *result);

/* absent.c: returns, for each log, the first event at which an append must have begun to be provably absent,
 * or NONE. That holds for one of unknown outcome that no poll has returned. The caller frees the array. */
uint32_t *log_absent_after(const struct log_index *index);

/* trims.c: reports each answer "trimmed" that covers an entry which had to remain. */
void log_check_trims(struct log_index *index, const uint32_t *places);

/* example.c: sets the names, the counterexample and the explanation for the first finding of a kind. */
void log_explain(struct log_index *index, enum log_flaw flaw, struct check_result *result);

#endif
