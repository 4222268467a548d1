/* checker.h: decides whether a history is linearizable.
 *
 * A history is linearizable (Herlihy and Wing, 1990) if every operation can be assigned a point between its
 * invocation and its completion such that executing the operations in that order on the sequential
 * specification gives the recorded results. An operation with an unknown outcome may take effect at any point
 * after its invocation, or never. `conventions.consistency` of the history can select a weaker guarantee. */
#ifndef ASSAY_CHECKER_H
#define ASSAY_CHECKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/base.h"
#include "histories/declaration.h"
#include "histories/histories.h"

enum verdict { VERDICT_VALID, VERDICT_INVALID, VERDICT_UNKNOWN, VERDICT_VACUOUS };

const char *verdict_name(enum verdict verdict); /* returns "valid", "invalid" and so on */
int verdict_exit_code(enum verdict verdict);    /* returns EXIT_VALID, EXIT_INVALID or EXIT_UNKNOWN */

enum check_engine {
  ENGINE_AUTO,   /* try the commit indices, then replay, then the search */
  ENGINE_SEARCH, /* use only the search */
};

/* The connection to a model that another program implements. */
struct model_program {
  /* Receives the next line, or the first line again if `requests` is absent. `requests` has any number of
   * lines to send; it must be empty, and the earlier ones must stay valid, until those are answered.
   * `response` excludes the newline that follows it, and is valid until the next call. */
  int (*exchange)(void *context, struct text requests, struct text *response, struct error *error);
  void *context;
  bool needs_single_requests; /* It gets a request only after it has answered the previous one. */
};

/* Reads the program's first line. Call declaration_free() even after an error. */
int model_program_declare(const struct model_program *program, struct declaration *declaration,
                          struct error *error);

#define OWN_CLASS_MAX 48u
#define BROKEN_RULE "broken rule" /* The anomaly that a user's check finds, and the title of its class */

/* These take the JSON values of the members "class" and "why". */
bool own_class_is_valid(struct text json);
/* Returns the name as a static string, which may outlive the check. */
const char *own_class_keep(struct text json);
void own_reason_append(struct text json, struct bytes *out);

static inline bool anomaly_is_rule(const char *anomaly) {
  return anomaly && strcmp(anomaly, BROKEN_RULE) == 0;
}

struct check_options {
  enum check_engine engine;
  int64_t time_budget_ns; /* 0 for the default of 60 s */
  uint64_t memory_budget; /* in bytes; 0 for the default of half of memory_limit() */
  bool minimise;          /* if the history is invalid, find and explain a minimal counterexample */
  bool surveys; /* with `minimise`: continue past the first violation, and fill in the result's survey */
  /* model for a history of calls; NULL to use the one that the history names */
  const struct object_model *object_model;
  const struct model_program *program; /* if not NULL, it replaces the model */
  const char *initial; /* initial value of the objects as JSON; NULL to use the history's, if any */
  bool in_program;     /* called as a library: explanations must not suggest command-line flags */
  bool ignore_hints;   /* do not use the commit indices in the results to find an order */
  unsigned threads;    /* number of threads for checking independent components or keys; 0 means 1 */
  /* Time limit for each minimisation method. 0 selects the default, which is 0.3 to 4 s depending on the
   * history's length. */
  int64_t minimise_time_ns;
  int64_t weaker_budget_ns; /* time limit for the result's `weaker`, within `time_budget_ns`; 0 omits it */
};

#define WEAKER_BUDGET_NS (2 * NS_PER_S)

/* Returns `options` with the default in place of each budget that is 0. */
struct check_options check_options_with_defaults(const struct check_options *options);

struct check_counters {
  uint64_t states;   /* configurations visited by the search */
  uint64_t branches; /* visited configurations with more than one alternative */
  uint64_t absorbed; /* reads linearized without branching */
  uint64_t memo_hits;
  uint64_t components;       /* independent parts of the history, which are searched separately */
  uint64_t unknown_dropped;  /* unknown-outcome operations proved irrelevant before the search */
  uint64_t unknown_promoted; /* unknown-outcome operations proved to have taken effect */
};

/* The role of an operation in a counterexample. */
enum reason_role {
  /* Its result is impossible given the other results. Each counterexample has one such operation. */
  REASON_CONTRADICTED,
  REASON_MADE,    /* it created the inode that the contradicted result is about, or took its name */
  REASON_FREED,   /* it deleted the inode of the contradicted result or renamed it away */
  REASON_CHANGED, /* it overwrote the inode of the contradicted result or increased its version */
  REASON_SHOWED,  /* it observed the inode of the contradicted result without changing it */
};

/* The violations that have one name, and the first of them. The members are as in struct check_result. */
struct anomaly_kind {
  const char *anomaly, *phenomenon;
  uint32_t count;
  struct history *counterexample;
  char *explanation;
};

/* One violation from each independent part of a history that has any: a key, or a component of a file system.
 * Transactions have no parts, and get one example of each kind.
 */
struct survey {
  struct anomaly_kind *kinds; /* the first is that of the result itself */
  uint32_t count;
  uint32_t parts, undecided;
};

enum guarantee { GUARANTEE_UNDECIDED, GUARANTEE_HOLDS, GUARANTEE_FAILS };

/* The other levels of an invalid history. */
struct weaker {
  enum guarantee writes, stale, ordered_sequential, sequential; /* `stale` refers to any bound */
  enum guarantee eventual, bounds;
  int64_t stale_ns, exceeded_ns; /* the least bound that held and the greatest that failed; 0 for none */
  bool is_least;                 /* `stale_ns` is the least possible bound, rounded up to two digits */
  bool has_loss;                 /* Acknowledged data is gone, so the text names no level */
  /* The text with and without the verdict before it; NULL if there is nothing to report. Owned. */
  char *sentence, *findings;
};

/* What a level of invariants found. docs/reference/invariants.md defines the members. */
struct read_counts {
  uint32_t reads, final_reads, unread_keys;
  uint32_t wrong_reads;                                                          /* of counters and banks */
  uint32_t elements, lost, stale, diverged, duplicated, unexpected, unconfirmed; /* of sets */
  int64_t longest_delay_ns;                                                      /* 0 if none was measured */
};

/* An edge of a cycle of transactions: `from` must precede `to`. Both are positions in the counterexample. */
struct dependency {
  uint32_t from, to;
  const char *kind; /* "ww", "wr", "rw", "process" or "realtime"; static */
  char *reason;     /* owned */
};

struct check_result {
  struct consistency consistency; /* the level that was checked */
  enum verdict verdict;           /* at a level with an order, only the harness assigns VERDICT_VACUOUS */
  const char *method; /* static name of the deciding method: "search", "witness", "direct", "refutation", … */
  /* For the method "search", the last pass that was needed: "timely", "local" or "exact". Otherwise NULL.
   * Static. */
  const char *pass;
  double seconds; /* time taken to reach the verdict, without minimisation */
  double minimise_seconds;
  uint64_t peak_bytes; /* peak memory use of the checker */
  struct check_counters counters;
  /* If valid at a level with an order: indexes into history->operations, in linearization order. */
  uint32_t *linearization;
  size_t linearization_count;
  /* Like `linearization`, but a multi-step operation (a drain, or a transaction with an early snapshot)
   * appears once for each step; `linearization` lists it only at its first step. NULL if no operation has
   * more than one step. */
  uint32_t *steps;
  size_t step_count;
  /* If invalid: a subset of the operations that is also not linearizable; otherwise NULL. With
   * options.minimise it is the smallest subset found (docs/how-to/inspect-and-reproduce.md), and without it
   * the whole failing component. Results are copied unchanged, except that versions (and the if_version of
   * sets) are removed if the contradiction does not need them. An omitted member imposes no constraint.
   * Transactions lose the steps that it does not need, and their lists the elements of those steps. */
  struct history *counterexample;
  /* Role of each operation of the counterexample. NULL if there is no counterexample or the model does not
   * assign roles. Owned. */
  enum reason_role *roles;
  /* Human-readable text: why the history is invalid, or for an unknown verdict how far the check got. Further
   * lines give advice or refer to operations that the contradiction does not need. Owned. */
  char *explanation;
  /* If invalid and options.minimise is set: the usual name of the violation, in lower case, such as "stale
   * read" or "lost write". NULL if the history does not prove a specific anomaly. Static. */
  const char *anomaly;
  /* For transactions: Adya's or Elle's name of it, such as "G2-item". For a user's model: the class that it
   * gave. Otherwise NULL. Static. */
  const char *phenomenon;
  struct dependency *cycle; /* for transactions, if the violation is a cycle */
  size_t cycle_length;
  /* For transactions: each level by consistency_rank(), and as a bit set those that hold
   * and that no other one implies. They are complete if options.minimise or options.weaker_budget_ns is set.
   */
  enum guarantee levels[TRANSACTION_LEVELS];
  unsigned strongest_levels;
  struct weaker
      weaker; /* if options.weaker_budget_ns is set, and the history is invalid or of transactions */
  struct read_counts counts; /* at a level of invariants; the texts of `weaker` then describe them */
  struct survey survey;      /* if invalid and options.surveys is set */
  /* Message that is set if the history is valid but contradicts its own commit indices, which indicates a bug
   * in the system under test. Otherwise NULL. Owned. */
  char *hints;
  size_t proved_events;     /* for an unknown verdict: number of leading client events proved linearizable */
  const char *model;        /* name of the model that was used */
  size_t key_count;         /* number of keys; 0 if the operations have none */
  size_t omitted_count;     /* successful renames that the linearization omits (objects/posix/cache.h) */
  struct warnings warnings; /* for a valid history: recorded evidence that the model did not use */
};

/* Returns a static human-readable phrase for a result's method, such as "by replay" or "without a search". */
const char *method_words(const char *method);

struct anomaly_title {
  char text[96];
};
/* Returns both names of a violation, as in "write skew (G2-item)". `phenomenon` may be NULL. */
struct anomaly_title anomaly_title(const char *anomaly, const char *phenomenon);

/* Return true if the name, which may be NULL, says that acknowledged data is gone, or only that a read missed
 * it. */
bool anomaly_is_loss(const char *anomaly);
bool anomaly_is_staleness(const char *anomaly);
/* Returns the name that an anomaly has if the data is known to have come back. */
const char *anomaly_without_loss(const char *anomaly);
/* Returns true if it says that a result has data which was never written. */
bool anomaly_is_unwritten(const char *anomaly);

/* Checks a history. The history is not modified and may be freed before the result. Returns 0 for every
 * verdict, and an error only if the history cannot be checked at all, for example because its model is
 * unknown or its verdict depends on how it is read. */
int check_history(const struct history *history, const struct check_options *options,
                  struct check_result *result, struct error *error);
void check_result_free(struct check_result *result);

/* Returns the operation of the counterexample whose result is impossible, or NULL if there are no roles. */
const struct operation *check_result_blamed(const struct check_result *result);
/* Exchanges the counterexamples of two results, with their names, explanations, roles and cycles. */
void check_result_swap_violations(struct check_result *one, struct check_result *other);

/* Replaces the text on the other levels with a copy of `findings`. */
void check_result_set_findings(struct check_result *result, const char *findings);
/* A history alone cannot refute that a write would have appeared after its end, but no level means to allow
 * that. */
#define NO_LEVEL_FOR_LOSS "No weaker guarantee allows a loss."

/* An explanation begins with these words if it gives no reason. */
#define NO_SHORT_REASON "no short reason was confirmed on the whole history"

/* Returns true if the explanation says that the counterexample is an unsatisfiable core from the solver. Such
 * a counterexample is also invalid on its own, but usually for a simpler reason
 * (docs/how-to/inspect-and-reproduce.md). */
bool explanation_is_of_core(const char *explanation);

/* Returns the length of the part of an explanation that the counterexample also gives on its own. Only the
 * whole history can tell the rest: further lines, and that an unacknowledged write is the only source of a
 * value. */
size_t explanation_reason_size(const char *explanation);

/* Appends the certificate of a valid result: the `index` of each invocation, one per line. */
void certificate_print(const struct history *history, const struct check_result *result, struct bytes *out);
/* Writes the certificate to a file. Returns ERR_BAD_INPUT if the result is not valid, or ERR_IO. */
int certificate_write(const struct history *history, const struct check_result *result, const char *path,
                      struct error *error);

#endif
