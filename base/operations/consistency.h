/* consistency.h: the names of the guarantees that a history can be checked against
 * (docs/how-to/weaker-guarantees.md).
 *
 * It holds no semantics: the checker and the verifier each implement those on their own. */
#ifndef ASSAY_BASE_OPERATIONS_CONSISTENCY_H
#define ASSAY_BASE_OPERATIONS_CONSISTENCY_H

#include "base/base.h"
#include "base/containers/words.h"

enum consistency_level {
  CONSISTENCY_UNSPECIFIED, /* Means linearizable, unless a header or a description says otherwise */
  CONSISTENCY_LINEARIZABLE,
  CONSISTENCY_STALE,
  CONSISTENCY_WRITES,
  CONSISTENCY_ORDERED_SEQUENTIAL,
  CONSISTENCY_SEQUENTIAL,
  CONSISTENCY_EVENTUAL,
  CONSISTENCY_BOUNDS,
  CONSISTENCY_BALANCES,
  CONSISTENCY_TOTALS,
  CONSISTENCY_UNIQUE_IDS,
  CONSISTENCY_RULES,           /* Only a user's own check judges the calls. */
  CONSISTENCY_LOG,             /* The only level of logs */
  CONSISTENCY_OF_TRANSACTIONS, /* The first of the TRANSACTION_LEVELS; see consistency_of_transactions() */
};

/* A level of transactions is an isolation with an order (docs/how-to/check-transactions.md). In both lists,
 * an entry implies those before it. */
enum isolation {
  ISOLATION_READ_UNCOMMITTED,
  ISOLATION_READ_COMMITTED,
  ISOLATION_SNAPSHOT,
  ISOLATION_SERIALIZABLE,
  ISOLATIONS
};
enum transaction_order { ORDER_FREE, ORDER_OF_SESSIONS, ORDER_OF_TIME };
constexpr int TRANSACTION_ORDERS = ORDER_OF_TIME + 1;
#define TRANSACTION_LEVELS (ISOLATIONS * TRANSACTION_ORDERS)

struct consistency {
  enum consistency_level level;
  int64_t bound_ns; /* Positive for CONSISTENCY_STALE, and otherwise 0 */
};

#define ISOLATION_NAMES                                                                                                   \
  "read-uncommitted, read-committed, snapshot-isolation or serializable, each also after strong-session- or strong-, or " \
  "strict-serializable"
#define CONSISTENCY_NAMES_OF_RUNS                                                                                             \
  "linearizable, stale:TIME, writes, ordered-sequential or sequential; for sets and counters eventual; for counters bounds; " \
  "for banks balances or totals; for logs log; for transactions " ISOLATION_NAMES
#define CONSISTENCY_NAMES CONSISTENCY_NAMES_OF_RUNS "; for banks balances or totals; for ids unique-ids"
#define STALE_BOUND_MAX_NS (86400 * NS_PER_S)

static inline bool consistency_is_weak(struct consistency consistency) {
  return consistency.level > CONSISTENCY_LINEARIZABLE;
}

/* Returns true for the levels that keep the order of each process, and are checked key by key. */
static inline bool consistency_has_sessions(struct consistency consistency) {
  return consistency.level == CONSISTENCY_ORDERED_SEQUENTIAL || consistency.level == CONSISTENCY_SEQUENTIAL;
}

/* Returns true for the levels that judge reads by a rule, and ask for no order
 * (docs/reference/invariants.md). */
static inline bool consistency_is_invariant(struct consistency consistency) {
  return consistency.level >= CONSISTENCY_EVENTUAL && consistency.level <= CONSISTENCY_LOG;
}

static inline bool consistency_is_of_transactions(struct consistency consistency) {
  return consistency.level >= CONSISTENCY_OF_TRANSACTIONS;
}

static inline struct consistency consistency_of_transactions(enum isolation isolation,
                                                             enum transaction_order order) {
  return (struct consistency){.level = CONSISTENCY_OF_TRANSACTIONS + isolation * TRANSACTION_ORDERS + order};
}

/* The levels of transactions have the ranks 0 to TRANSACTION_LEVELS - 1, each above those that it implies. */
static inline struct consistency consistency_at_rank(int rank) {
  return (struct consistency){.level = (enum consistency_level)(CONSISTENCY_OF_TRANSACTIONS + rank)};
}

static inline int consistency_rank(struct consistency consistency) {
  return (int)consistency.level - CONSISTENCY_OF_TRANSACTIONS;
}

/* These take a level of transactions apart. */
enum isolation consistency_isolation(struct consistency consistency);
enum transaction_order consistency_order(struct consistency consistency);

/* Returns true for the levels with sessions, both of objects and of transactions. */
static inline bool consistency_needs_processes(struct consistency level) {
  return consistency_is_of_transactions(level) ? consistency_order(level) == ORDER_OF_SESSIONS
                                               : consistency_has_sessions(level);
}

/* Returns true if a read may miss a write that completed before it began, so that a final read must
 * begin late. That of a log waits for each entry instead. */
bool consistency_allows_stale_reads(struct consistency consistency);

/* Parses a name such as "stale:2s". An error starts with `source`, which is the flag, key or member. */
int consistency_parse(const char *source, struct text name, struct consistency *consistency,
                      struct error *error);

/* Returns ERR_BAD_INPUT if the level is not defined for the model of this name. */
int consistency_check_model(struct consistency consistency, const char *model, struct error *error);
/* Likewise for the models of one system. A log among others keeps its own level. */
int consistency_check_models(struct consistency consistency, const struct words *models, struct error *error);

struct consistency_text {
  char text[80];
};

/* Returns the name that consistency_parse() accepts. */
struct consistency_text consistency_name(struct consistency consistency);
/* Returns the bound for a sentence, such as "1.5 s". */
struct consistency_text consistency_bound(int64_t bound_ns);
/* Returns the words that complete "The history is …" or "The history is not …". */
struct consistency_text consistency_phrase(struct consistency consistency);
/* Returns the same words with a capital letter. */
struct consistency_text consistency_headline(struct consistency consistency);

#endif
