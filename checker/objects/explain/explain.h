/* explain.h: builds a reason: one sentence on why the calls on an object have no linearization, and the
 * operations that prove it.
 *
 * The sentence and its operations are built together: naming a call in the sentence adds its operation. So
 * the counterexample contains exactly what the sentence names, and checking those operations alone gives the
 * same sentence. */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_EXPLAIN_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_EXPLAIN_H

#include "checker/anomaly/anomaly.h"
#include "checker/checker.h"
#include "checker/objects/model.h"

struct named_operation {
  uint32_t operation; /* Position in the history */
  enum reason_role role;
  bool hides_error; /* Its refusal would look like another violation in the counterexample alone */
};

enum reason_kind {
  REASON_BY_SEARCH, /* A search found that the named calls have no linearization */
  REASON_BY_VALUES, /* The calls on a few values have no linearization */
  REASON_BY_FRONT,  /* The named calls remain of a queue after one order of the earlier calls */
  REASON_SHORT, /* A "short reason": the model's `explain` found a direct contradiction without a search */
};

/* What a short reason is about, so that the anomaly is named for the same thing. Unused members are zero. */
struct reason_subject {
  uint32_t value;                  /* Atom of the element, the piece of a string, or the delivered item */
  uint32_t skipped;                /* Atom of the item that was due */
  const struct operation *witness; /* The operation that left a lock in its state, or read a longer string */
  enum anomaly anomaly;            /* Set if the reason is about the tokens of a lock */
};

struct reason {
  const struct object_model *model;
  const struct history *history;
  /* The calls on the object. In this copy, the setup calls have event numbers too, which precede all other
   * events. */
  const struct object_calls *part;
  uint32_t stuck; /* The call that no order got past, or NONE if unknown */
  struct bytes text;
  enum reason_kind kind;
  size_t claim_size; /* For a short reason: length of the text before the supporting calls, in bytes */
  struct reason_subject subject;
  const char *class; /* What a user's model calls the violation, or NULL */
  struct bytes
      initial; /* The state in which the operations start, as JSON, unless it is that of the history */
  struct named_operation *operations; /* In history order once the reason is complete */
  uint32_t count, capacity;
};

/* ---- For the models' `explain` functions ---- */

/* A string of more bytes than this may be the result of many appends. */
#define PLAIN_BYTES 80u

/* Each explain_*() function below describes the first result that contradicts other results, if there is a
 * short reason that holds regardless of the other calls. The sentence includes the results of the calls that
 * it names. The functions return false if there is no such reason. */
bool explain_value(struct reason *reason);   /* Registers and keys */
bool explain_version(struct reason *reason); /* Versioned registers */
bool explain_text(struct reason *reason);    /* Keys with appends */
bool explain_set(struct reason *reason);
bool explain_queue(struct reason *reason); /* Queues, unordered queues and stacks */
bool explain_lock(struct reason *reason);
bool explain_mutex(struct reason *reason);
bool explain_tokens(struct reason *reason); /* Locks and mutexes */

/* The functions below identify a call by its index in the part. */

/* Appends formatted text to the sentence. */
void reason_append(struct reason *reason, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Appends the name of a call, such as "write 3 (index 40)", and adds its operation to the reason. */
void reason_name(struct reason *reason, uint32_t call);
void reason_name_as(struct reason *reason, uint32_t call, enum reason_role role);
/* Names the calls marked in `keep`, as in "write 1 (index 3), write 2 (index 5) and 7 more". `append_detail`,
 * if not NULL, may append more text after each name. */
void reason_name_all(struct reason *reason, const bool *keep,
                     void (*append_detail)(void *context, uint32_t call), void *context);
/* Names a call and appends `done`, as in "write 3 (index 40) had completed". For a setup call, appends "3 was
 * there from the start" instead. */
void reason_name_done(struct reason *reason, uint32_t call, enum reason_role role, const char *done);
/* Names the call whose result is contradicted, with its key, as in "get on "x" (index 78)". */
void reason_name_contradicted(struct reason *reason, uint32_t call);
/* Appends a value as JSON, truncated if it is long. */
void reason_value(struct reason *reason, uint32_t atom);
/* Appends a text that is part of a value, truncated if it is long. */
void reason_text(struct reason *reason, struct text text);
/* Returns the operation of a call, or NULL for a setup call or NO_CALL. */
const struct operation *reason_operation(const struct reason *reason, uint32_t call);
/* Returns true if the call is one of those that a drain was expanded into. */
bool reason_is_drain(const struct reason *reason, uint32_t call);
/* Returns true if the call invokes the function. */
bool reason_is(const struct reason *reason, uint32_t call, const char *function);

/* Returns the process whose hold on the lock a call affects. For a `lapse` call this is the process in its
 * argument, and otherwise the caller. */
int64_t lock_owner(const struct object_calls *part, uint32_t call);

#define NO_TOKEN 0u

/* Returns the rank of the token that an acquire returned or a release carries, or NO_TOKEN. Ranks start at 1
 * for each key, and compare as the tokens do. */
uint32_t lock_token(const struct call *call);
/* Returns the greatest rank of a token among the calls, or NO_TOKEN. */
uint32_t lock_last_token(const struct object_calls *part);

/* Returns true if a release may be refused for its token alone while the lock is held through `grant`. */
static inline bool lock_tokens_may_differ(const struct call *release, const struct call *grant) {
  return lock_token(release) != NO_TOKEN && lock_token(release) != lock_token(grant);
}

/* Reads the version from a versioned register's result. Returns false if it is not a number. */
bool read_version(const struct atoms *atoms, uint32_t atom, uint32_t *version);

/* Sets the version that the call read or replaced. Returns false if it reports none. */
bool version_found(const struct object_calls *part, uint32_t call, uint32_t *version);

/* ---- For check_calls.c and naming/ ---- */

/* Returns a copy of the calls in which each setup call has an invocation event and a completion event. The
 * events of the other calls are shifted to follow them. The caller frees `calls`. */
struct object_calls calls_with_events(const struct object_model *model, const struct object_calls *part);

/* Empties the reason for another attempt. */
void reason_clear(struct reason *reason);

/* Puts the operations of the reason in history order. */
void reason_sort(struct reason *reason);

/* For a queue, stack or set: finds a few values whose calls have no linearization, and names those calls. */
bool explain_by_values(struct reason *reason, int64_t deadline_ns);

/* For a FIFO queue: replaces the reason by one that names the first impossible result and the items in its
 * way. Returns false, and changes nothing, if that fails or takes too long. */
bool explain_by_front(struct reason *reason, uint32_t stuck, int64_t deadline_ns);

/* For a model that accumulates: names the first impossible result and the calls around it. Returns false, and
 * names nothing, if that result is not located in time. */
bool explain_by_window(struct reason *reason, int64_t deadline_ns);

/* Says that the result of `last` cannot be linearized with the other calls of `keep`, from which it is
 * removed. */
void reason_describe(struct reason *reason, uint32_t last, bool *keep);

/* Explains why the part has no linearization, with a short reason or with a few calls that have none. `stuck`
 * comes from order_find(). Runs until `deadline_ns` or slightly longer. Unless the deadline had already
 * passed on entry, the reason is then confirmed against the whole part. Free it with reason_free(). */
void explain_calls(const struct object_model *model, const struct history *history,
                   const struct object_calls *part, uint32_t stuck, int64_t deadline_ns,
                   struct reason *reason);
void reason_free(struct reason *reason);
/* Looks for a short reason, which proves without a full search that the part has no linearization. Returns
 * the index of the call that it contradicts, or NONE if there is no short reason. Stops soon after
 * `deadline_ns`. */
uint32_t explain_refute(const struct object_model *model, const struct history *history,
                        const struct object_calls *part, int64_t deadline_ns);

#endif
