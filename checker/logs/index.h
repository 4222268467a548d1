/* index.h: what a history shows about its logs. Operations are named by their positions, or NONE. */
#ifndef ASSAY_CHECKER_LOGS_INDEX_H
#define ASSAY_CHECKER_LOGS_INDEX_H

#include "checker/checker.h"
#include "checker/common/intern.h"
#include "histories/values/log_call.h"

/* An offset that is known to be taken. If it has several values, this is the first. */
struct log_entry {
  int64_t offset;
  struct text value;
  uint32_t append; /* Of the value. It has failed only if all appends of the value have. */
  uint32_t poll;   /* Of those that returned the entry, the first to complete */
  bool is_acknowledged, is_contested;
  bool is_in_load, is_in_final_read; /* Which polls returned it */
};

/* Where a poll had to continue in one log, and what it returned from there on. */
struct log_span {
  int64_t from, end; /* `end` follows the last entry, and equals `from` if there is none */
  uint32_t count;    /* Of entries */
  uint32_t log, poll;
  uint32_t anchor; /* The earlier poll or the assignment that set `from`; NONE if the poll itself did */
  bool is_final;
  bool is_adrift; /* The poll could begin anywhere, so `from` is its first entry */
  bool is_shared; /* It stands for a consumer's poll of all its logs, and `anchor` is the assignment */
};

struct log {
  struct text key;
  struct log_entry *entries; /* Sorted by offset */
  uint32_t count, capacity;
  uint32_t acknowledged;    /* While polls are read: the entries that are sorted already */
  struct key_table offsets; /* While polls are read: the other entries */
  struct key_table appends; /* By a hash of the value */
  struct key_table
      ends; /* By node: its last empty span of a final poll, unless a retry failed or got further */
};

/* The kinds of violation. The first that a history has is the one to report. */
enum log_flaw {
  LOG_HOLE,
  LOG_CONFLICT,
  LOG_SHORT,
  LOG_UNWRITTEN,
  LOG_FAILED,
  LOG_FUTURE,
  LOG_LATE,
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
  struct log_observation anchor; /* As in struct log_span, with the offset before `from` */
};

struct log_index {
  const struct history *history;
  bool redelivers;
  struct text_table keys;
  struct history *texts; /* Owns the keys that had to be rewritten */
  struct bytes scratch;
  struct log *logs; /* In the order of `keys` */
  uint32_t log_capacity;
  struct log_span *spans;
  uint32_t span_count, span_capacity;
  uint32_t appends, appends_without_offset; /* The acknowledged ones */
  uint32_t polls, final_polls;              /* The successful ones */
  bool has_final_read;                      /* One was attempted */
  uint32_t first_doubt; /* When the first poll of a consumer began whose result is unknown, as an event */
  bool has_subscriptions, has_steps;
  uint32_t unrecorded_polls; /* They succeeded, but the file lacks their results */
  int64_t first_unrecorded_ns, last_unrecorded_ns;
  uint32_t flaw_counts[LOG_FLAWS];
  struct log_finding findings[LOG_FLAWS]; /* The first of each kind */
};

/* Reads the history, and reports the flaws that need no more than that. The caller sets the first two
 * members, and calls log_index_free() in any case. Returns ERR_BAD_INPUT for an operation of the wrong form.
 */
int log_index_fill(struct log_index *index, struct error *error);
void log_index_free(struct log_index *index);

/* Returns the number of the log with this key, which is JSON. The log is added if it is new. */
uint32_t log_number(struct log_index *index, struct text key);
uint32_t log_find_append(struct log_index *index, const struct log *log, struct text value);
/* Returns the number of entries before an offset. */
uint32_t log_rank(const struct log *log, int64_t offset);
/* Returns the operation that first proved the entry to be at its offset. */
struct log_observation log_witness(const struct log_index *index, const struct log_entry *entry);

static inline struct log_observation log_anchor(const struct log_span *span) {
  return (struct log_observation){span->anchor, span->from - (span->from > INT64_MIN)};
}

/* Returns the node's entry of `ends`. Operations that name no node share one. */
static inline uint32_t *log_end_at(struct log *log, const struct operation *poll) {
  return key_table_place(&log->ends, (uint32_t)poll->node);
}

void log_report(struct log_index *index, enum log_flaw flaw, struct log_finding finding);

/* example.c: sets the names, the counterexample and the explanation for the first finding of a kind. */
void log_explain(struct log_index *index, enum log_flaw flaw, struct check_result *result);

#endif
