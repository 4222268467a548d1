/* model.h: the sequential specification of an object. Each model is a struct of functions in its own file.
 *
 * A model decides whether a call can return its recorded result in a given state, and computes the next
 * state. A model never undoes a change: it calls state_change() before each write, and the search rolls the
 * write back. docs/internals/contributing.md describes how to add a model. */
#ifndef ASSAY_CHECKER_OBJECTS_MODEL_H
#define ASSAY_CHECKER_OBJECTS_MODEL_H

#include "checker/common/hash.h"
#include "checker/objects/atoms.h"
#include "histories/declaration.h"

/* What the result of a write says about the state before it. */
enum report {
  REPORT_NONE,
  REPORT_PREVIOUS,  /* The output is the previous value */
  REPORT_NEW,       /* The output is the new total or version */
  REPORT_CHANGED,   /* An add found its element absent, or a remove or delete found it present */
  REPORT_UNCHANGED, /* The opposite */
};

#define NO_OPERATION UINT32_MAX

/* The `error` of a call whose function does not list that error. */
#define ERROR_UNLISTED 7u
static_assert(FUNCTION_ERRORS_MAX <= ERROR_UNLISTED, "the index of an error has three bits");

/* One operation as its model sees it. A failed call is included only if the object's state caused the
 * failure. */
struct call {
  /* Position in the history; NO_OPERATION for a setup call that creates the initial value */
  uint32_t operation;
  uint32_t invoke, complete; /* Event numbers; `complete` is NO_EVENT if the outcome is unknown */
  struct value input, output;
  uint32_t client;          /* Equal for the calls of one process */
  uint16_t function;        /* Index in the model's `functions` */
  enum outcome outcome : 2; /* OUTCOME_FAIL means that the state caused the failure */
  enum effect effect : 2;   /* Of the function; EFFECT_NONE if the call failed, EFFECT_ANY with a report */
  enum report report : 3;
  unsigned error : 3;   /* For a checked failure: the index in its function's `errors` */
  bool is_optional : 1; /* It succeeded, but the level allows that it had no effect. An order may omit it. */
  bool reveals : 1; /* A read of a user's model that may change the model's state, and so has EFFECT_ANY */
  /* The remaining fields are private to the model and set by its decode() or prepare(). */
  bool watched : 1, leads : 1;
  bool shows_presence : 1; /* An S3 head or list that found an object, but does not say which */
  bool is_unordered : 1;   /* The token of a lock's call only has to be unique */
  uint32_t slot;
  union {
    int64_t process; /* Set for every call if model_needs_process() */
    struct hash hash;
    struct {
      uint32_t invoke, complete; /* Events of the call that removes this value */
      uint32_t rank;             /* The position of `complete` among those of all takers */
    } taker;                     /* Queue and stack */
    struct {
      union {
        int64_t amount, expected;
      };
      int64_t observed;
    } numbers; /* Counter and versioned key */
    const struct etcd_operation *etcd;
    struct posix_call {
      uint32_t name, target; /* Atoms, which differ only in a rename */
      uint32_t entry;        /* What the call leaves at `name`, or what a read shows of it */
      uint32_t
          end; /* The event of its recorded completion, even as info; 0 unless the level allows a cache */
    } posix;
  };
};

static_assert(sizeof(struct call) == 48, "the calls are a quarter of the memory that a large history needs");

/* Returns the call's report, unless its outcome was removed. */
static inline enum report call_report(const struct call *call) {
  return call->outcome == OUTCOME_OK ? call->report : REPORT_NONE;
}

/* Returns true for a failure that shows nothing about the state. No search sees such calls. */
static inline bool call_is_void(const struct call *call) {
  return call->outcome == OUTCOME_FAIL && call->complete == NO_EVENT;
}

/* A call index that refers to no call. */
#define NO_CALL UINT32_MAX

/* The calls on one object (a "part" of the history), in invocation order. */
struct object_calls {
  struct call *calls;
  uint32_t count;
  /* Number of setup calls at the start of `calls`. They are not in the history and create the initial
   * value. */
  uint32_t given;
  uint32_t key; /* Atom of the key that identifies the object */
  const struct atoms *atoms;
  void *knowledge; /* Data that the model's prepare() computes and its forget() frees */
};

/* The previous contents of changed bytes, newest last. */
struct undo_log {
  struct bytes bytes;
};

/* Sorts an array of call indices by the completion of the calls. */
void sort_by_completion(const struct object_calls *part, uint32_t *calls, uint32_t count);
/* Returns the indices of the calls with a known outcome, without setup calls, in that order. The caller frees
 * them. */
uint32_t *calls_by_completion(const struct object_calls *part, uint32_t *count);

enum order_end { ORDER_FOUND, ORDER_NONE, ORDER_BUDGET };

struct object_model;
struct order;
struct order_budget;
struct reason;

struct object_state {
  const struct object_model *model;
  void *memory;
  const struct atoms *atoms;
  const void *knowledge;
  struct undo_log undo;
  const struct order_budget *budget;
  /* Set by an apply() that cannot answer within the budget. The search then ends without a verdict. */
  bool is_abandoned;
};

/* Prepares the calls of `part`, and returns the state after its setup calls. */
struct object_state state_make(const struct object_model *model, struct object_calls *part,
                               const struct order_budget *budget);
void state_free(struct object_state *state, struct object_calls *part);
/* Undoes the changes since the undo log had `mark` bytes. */
void state_roll_back(struct object_state *state, size_t mark);
/* Returns true if the call is possible in the state, which stays as it is. */
bool state_allows(struct object_state *state, const struct call *call);

/* Saves `size` bytes at `at`, in the state's memory, in the undo log. Call this before changing them. */
void state_change(struct object_state *state, void *at, size_t size);

/* The JSON format of an object's initial value. */
enum contents {
  CONTENTS_NONE,      /* The model accepts no initial value */
  CONTENTS_VALUE,     /* One value; null means empty */
  CONTENTS_VERSIONED, /* [version, value] */
  CONTENTS_TEXT,      /* One string; null means empty */
  CONTENTS_LIST,      /* A list of values in insertion order */
  CONTENTS_PROCESS,   /* The process that holds the lock; null means free */
  CONTENTS_FLAG,      /* true or false */
  CONTENTS_STATE,     /* What write_state() writes; decode() validates it as the input of a setup call */
};

/* Why a user's model rejects a call. */
struct rejection {
  struct bytes why;  /* Empty if the model does not say */
  const char *class; /* Lives as long as the process. NULL if the model does not say. */
};

struct forecast;

/* How often a call changes a state that allows it. */
enum change_guess { CHANGES_SELDOM, CHANGES_MOSTLY, CHANGES_ALWAYS };

struct object_model {
  /* The name and the functions. If there is no list, functions have EFFECT_ANY and are numbered in order of
   * appearance. */
  const struct model_entry *entry;
  const struct declaration *declaration; /* For a user's model. Optional. */
  /* Indices in `functions`; `drain` is 0 if the model has no drain. A drain calls the function `drained`
   * until the object is empty and returns the list of results. It is expanded into those calls. A drain that
   * does not report its items becomes two calls of `drain` instead: one of unknown outcome that starts
   * removing items and, if the drain completed, one that finds the object empty and stops. */
  uint16_t drain, drained;
  enum contents contents;
  uint16_t filling; /* Index in `functions` of the function that setup calls use to insert a value */
  /* Announces the history whose calls follow. Their atoms are new. Optional. */
  void (*begin)(const struct object_model *model, const struct history *history);
  /* Announces the calls of a search. Optional. */
  void (*enter)(const struct object_model *model, const struct object_calls *part);
  /* Validates a call's arguments and result, and may set its private fields, which its copies keep. Returns a
   * message that describes the expected format, or NULL if the call is well formed. Optional. */
  const char *(*decode)(struct atoms *atoms, struct call *call);
  /* Returns a call that the model cannot combine with the others and sets `fault`, or returns NULL. Optional.
   */
  const struct call *(*find_misfit)(const struct object_calls *part, const char **fault);
  /* Marks what else the levels stale and writes allow, besides earlier or omitted observers. Optional. */
  void (*relax)(const struct history *history, struct object_calls *part);
  /* Returns true if an optional call may have no effect in this state. Required with relax(). */
  bool (*may_omit)(const struct object_state *state, const struct call *call);
  /* Returns a warning about a part of the call that the model does not check, or NULL. Optional. */
  const char *(*find_unchecked)(const struct call *call);
  /* Returns the size of the state, which starts as zeros. May set `knowledge` and the model's private fields
   * of the calls. Optional: the default size is `compared`. */
  size_t (*prepare)(struct object_calls *part);
  void (*forget)(struct object_calls *part); /* Frees `knowledge`. Optional. */
  /* Number of bytes at the start of the state's memory that the search compares. Two states that agree in
   * these bytes count as the same state. */
  size_t compared;
  bool by_process; /* True if the effect of a call depends on the calling process */
  /* True if a state depends on all earlier changes, as a counter's does. This selects the timely passes of
   * the search (order.h) and explanations by a window (explain/window.c). */
  bool accumulates;
  bool commutes; /* True if the order of EFFECT_BLIND calls does not matter */
  /* Appends the atoms of the values that the call's result shows the object to have held. Optional. */
  void (*find_seen)(const struct object_calls *part, const struct call *call, struct bytes *atoms);
  /* Decides special cases that need no search (order.h). Returns true if it decided: `order` then has a
   * linearization, or `calls` is NULL and `stuck` is set. Returns false if the search must decide.
   * Optional. */
  bool (*decide)(struct object_calls *part, struct order_budget *budget, struct order *order);
  /* Replaces order_find() for a model that has its own search. Optional. */
  enum order_end (*find_order)(const struct object_calls *part, struct order_budget *budget,
                               struct order *order);
  /* Returns true for calls that `find_order` cannot decide, so that the general search must. Optional. */
  bool (*needs_apply)(const struct object_calls *part);
  /* Returns true if linearizing `other` before `call`, rather than later, can help `call` or any other call.
   * Optional: the default is always true. */
  bool (*is_of_use)(const struct call *call, const struct call *other);
  /* Returns equal hashes for calls of one function and unknown outcome that no result tells apart. Optional:
   * by default, their arguments must be equal. */
  struct hash (*class_of)(const struct object_calls *part, const struct call *call);
  /* Returns true if the call's result is impossible in this state and in every later one. Optional. */
  bool (*is_outdated)(const struct object_state *state, const struct call *call);
  /* Applies a call to the state. Returns false if the call's result is impossible in this state; the search
   * then rolls back any changes. A call of unknown outcome takes effect as it would in this state. */
  bool (*apply)(struct object_state *state, const struct call *call);
  /* For a model that must ask another program: returns false if apply() would have to wait. Optional. */
  bool (*has_answer)(const struct object_state *state, const struct call *call);
  /* Gets the answers to a forecast that begins in this state. Required with has_answer(). */
  void (*prefetch)(const struct object_state *state, const struct forecast *forecast);
  bool follows_changes; /* True if prefetch() can use the steps that follow another. */
  /* Guesses from the earlier answers. A wrong guess only costs time. Optional, but required with
   * has_answer(). */
  enum change_guess (*guess_change)(const struct object_model *model, const struct call *call);
  /* Explains a simple contradiction among calls that have no linearization (explain.h). Optional. */
  bool (*explain)(struct reason *reason);
  /* Appends the state as an initial value. Required for CONTENTS_STATE. */
  void (*write_state)(const struct object_state *state, struct bytes *json);
  /* Appends a clause on why the result is impossible in this state. Optional; needs is_outdated(). */
  void (*describe_conflict)(struct object_state *state, const struct call *call, struct bytes *words);
  /* Asks a user's model why the result is impossible in this state. Optional; needs write_state(). */
  void (*give_reason)(const struct object_state *state, const struct call *call, struct rejection *rejection);
  /* Returns false if two calls use disjoint parts of the state. This makes a window smaller. Optional. */
  bool (*overlap)(const struct call *one, const struct call *other);
  /* Returns the call that wrote what `reader` returned, which a window should show, or NO_CALL. Optional. */
  uint32_t (*find_origin)(const struct object_calls *part, uint32_t reader);
  /* Appends lines on what the first `earliest` calls of `order` leave for the culprit of a window. Optional.
   */
  void (*trace)(struct reason *reason, uint32_t culprit, const struct order *order, uint32_t earliest);
};

static inline bool model_needs_process(const struct object_model *model) {
  return model->by_process || model->contents == CONTENTS_FLAG;
}

/* Returns true for a read or a checked failure, which the weaker levels relax. */
static inline bool call_observes(const struct object_model *model, const struct call *call) {
  const struct function *functions = model->entry->functions;
  return call->outcome == OUTCOME_FAIL || call->reveals ||
         (functions ? functions[call->function].effect : call->effect) == EFFECT_NONE;
}

/* Returns true if the error of a failed operation observes the state. */
bool model_checks_failure(const struct object_model *model, const struct operation *operation);

/* Returns the value that the call writes, appends or inserts if it takes effect, or ATOM_NULL. */
uint32_t call_written(const struct object_model *model, const struct object_calls *part, uint32_t call);

/* Returns true if a value is written again after a write of it that succeeded, which is not a retry. */
bool calls_repeat_values(const struct object_model *model, const struct object_calls *part);

extern const struct object_model register_model, cas_register_model, versioned_register_model,
    key_value_model, set_model, queue_model, unordered_queue_model, at_least_once_queue_model, stack_model,
    lock_model, mutex_model, counter_model, versioned_key_value_model, etcd_model, s3_model, posix_model,
    bank_model, unique_ids_model;

#endif
