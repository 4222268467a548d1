/* calls.h: interprets the operations of a history of objects: their model, their object and their values.
 *
 * What the file means comes from histories/meaning/, as in the checker. What a call does must stay
 * independent of it.
 */
#ifndef ASSAY_CHECKER_VERIFY_CALLS_H
#define ASSAY_CHECKER_VERIFY_CALLS_H

#include "histories/histories.h"

enum verified_end {
  END_DONE,
  END_REFUSED, /* Failed because of the object's state, as its error shows */
  END_UNKNOWN,
  END_NOTHING, /* Failed for another reason; had no effect and observed nothing */
};

/* One call. Its texts are JSON and point into the history. A text whose `data` is NULL ("absent") means JSON
 * null. */
struct verified_call {
  const struct operation *operation;

  struct text function;
  enum verified_end end;
  int64_t process;
  uint32_t invoke, complete; /* Event numbers */
  struct text key;
  struct text input;    /* The argument; for a cas, the new value */
  struct text expected; /* The value that a cas expects */
  struct text output;   /* The result, if `end` is END_DONE */
  struct text error;    /* If `end` is END_REFUSED */
  struct text version;  /* The version in the result of a versioned register */
  enum returns returns; /* For a write: what `output` means, if it is to be checked */
  struct text token;    /* What an acquire returned or a release carries, if that is a token */
  bool only_confirms;   /* For a write: `output` only repeats or confirms the request */
  bool only_reads;      /* True for a cas that returned a previous value other than the expected one */
};

struct verified_calls {
  enum model_id model;
  bool keys_in_values;
  enum returns grants; /* What the results of acquire mean */
  bool has_keys;       /* True if any call has a key, in its value or in a separate member */
  size_t count;
  struct verified_call *calls; /* One for each operation; the caller frees them, even after an error */
};

/* Reads the calls of a history. Returns ERR_BAD_INPUT if no model has these operations, or if one is
 * malformed; the message then has its index. `initial` is the initial value of the objects, or absent. */
int verified_calls_read(const struct history *history, struct text initial, struct verified_calls *read,
                        struct error *error);

static inline bool verified_call_is(const struct verified_call *call, const char *function) {
  return text_equal(call->function, text_of(function));
}

static inline bool verified_is_list(struct text json) {
  return json.data && *json.data == '[';
}

/* Returns true if `json` is a list of exactly `count` items, and stores them in `items`. A null item is
 * stored as absent. */
bool verified_list_split(struct text json, struct text *items, size_t count);

/* Returns `json`, or an absent text if it is null. */
struct text verified_unless_null(struct text json);

#endif
